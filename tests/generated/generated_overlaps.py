# SPDX-License-Identifier: Apache-2.0
"""The step of a history in which a server fails just before or after a command.  That must not delay a takeover."""
import generated_project
from generated_commands import choose_volume, list_standbys
from generated_failures import choose_primary, cut_power, list_promised, restore_power
from generated_life import LOSS_S, NODES, WAIT
from generated_project import NAME
from generated_rules import Violation

TAKEOVER_S = 60


def choose_command(life, dice):
    """It returns before its work is done.  The cluster may refuse it."""
    service = dice.choice([row["service"] for row in list_standbys(life)] or [s.name for s in life.project.active])
    volume = choose_volume(life, dice)
    return dice.choice([
        *[("apply", "--no-wait", *["--build"] * bool(life.cluster.judge))] * 3,
        ("restart", NAME, "--no-wait"),
        ("promote", "%s/%s" % (NAME, service), "--timeout", "1s"),
        ("node", "cordon", dice.choice(NODES)),
        *[("node", "drain", dice.choice(NODES), "--no-wait")] * 2,
        *[("volume", "move", volume, dice.choice(NODES), "--detach")] * bool(volume)])


def begin_command(life, dice, words):
    project = life.project
    if words[0] == "apply":
        project, loss_s = generated_project.release(dice, project), life.find_revision().loss_s
        life.save(project)
        life.applied[-1].loss_s = loss_s
    if life.jaco(*words)[0] == 0:
        life.use(project)


def may_wait(project, service, promised):
    """A new container waits for its dependencies, and only those that take over with a standby are certain to run."""
    covered = {piece for name in promised for piece in project.joined_pieces(project.find(name))}
    return any(not project.joined_pieces(project.find(name)) & covered or may_wait(project, name, promised)
               for name, _ in project.find(service).depends)


def fail_meanwhile(life, dice):
    """What `status --without` promised must still happen."""
    def check():
        for service in sorted(promised - {one["env"]["SERVICE"] for one in life.ledger.started[n_started:]}):
            if not life.ledger.releases_of(service):
                raise Violation("overlap", "%s is still down, and status says: %s" % (
                    service, life.cluster.jaco("status", NAME)[1]))
    node, words = choose_primary(life, dice), choose_command(life, dice)
    is_command_first = dice.random() < 0.7
    if is_command_first:
        begin_command(life, dice, words)
        life.wait(dice.choice((0, 1, 2, 3, 5, 10, 20)))
    promised = {row["service"] for row in list_promised(life, node) if row.get("code") == "standby"}
    if words[0] in ("apply", "restart"):
        promised -= {name for name in promised if may_wait(life.project, name, promised)}
    n_started = len(life.ledger.started)
    cut_power(life, node)
    if not is_command_first:
        life.wait(dice.choice((1, 5, 15, 35)))
        begin_command(life, dice, words)
    due = life.failures[-1].began + TAKEOVER_S + sum(s.start_s for s in life.project.active)
    life.is_releasing = words[0] == "apply"
    life.settle(LOSS_S if life.cluster.judge else max(1, round(due - life.cluster.now)), check)
    life.is_releasing = False
    restore_power(life, node)
    life.failures.clear()   # the command has an outage of its own
    if words[0] == "node":
        life.must("node", "uncordon", words[2])
    life.wait(30)
    for alarm in life.list_alarms():
        for command in alarm.get("commands", ()):
            if "--cancel" in command["words"]:
                life.must(*command["words"][1:])
    may_have_failed = any(s.depends for s in life.project.active)   # while a dependency was down
    if words[0] == "apply" and (may_have_failed or life.find_current() != life.project):
        life.apply(life.project)
    if words[0] == "restart" and may_have_failed:
        life.must("restart", NAME, *WAIT)
