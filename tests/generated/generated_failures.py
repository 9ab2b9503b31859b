# SPDX-License-Identifier: Apache-2.0
"""The steps of a history in which something happens to a node.  Each takes a Life and dice.

A node that is away is silent, and the cluster has its default timers.  The other nodes keep their majority."""
import generated_advice
from generated_commands import choose_node, list_standbys
from generated_life import LOSS_S, MANUAL_LOSS_S
from generated_outage import Failure
from generated_project import NAME
from generated_rules import Violation

RESTART_S = 60


def allow_takeover(life, is_automatic=True):
    pieces = life.project.standby_pieces(is_automatic)
    life.ledger.allow_takeover(pieces, life.find_revision().loss_s if life.project.is_protected else MANUAL_LOSS_S)


def begin_failure(life, kind, node):
    allow_takeover(life)
    life.failures.append(Failure(kind, node, life.cluster.now))
    life.failed_nodes.append(node)


def cut_power(life, node):
    life.say("# %s loses power" % node)
    begin_failure(life, "power", node)
    life.cluster.power(node, False)
    life.read_events()


def restore_power(life, node):
    life.say("# %s boots" % node)
    life.failures[-1].ended = life.cluster.now
    life.cluster.power(node, True)


def restart_node(life, node, seconds):
    cut_power(life, node)
    life.wait(seconds)
    restore_power(life, node)


def isolate(life, node, seconds):
    """Its containers keep writing, for the clients on their side."""
    life.say("# %s loses its network" % node)
    begin_failure(life, "network", node)
    life.cluster.network(node, False)
    life.wait(seconds)
    life.say("# %s has its network again" % node)
    life.failures[-1].ended = life.cluster.now
    life.cluster.network(node, True)


def reboot(life, dice):
    restart_node(life, choose_node(life, dice), dice.choice((5, 30, RESTART_S)))


def blip(life, dice):
    """It costs most where a service is slow to start."""
    slow = sorted({node for s in life.project.active if s.is_slow for node in life.ledger.nodes_of(s.name)})
    isolate(life, dice.choice(slow) if slow else choose_node(life, dice), dice.choice((5, 10, 10, 20, 30, 45, 70)))


def partition(life, dice):
    isolate(life, choose_node(life, dice), LOSS_S // 2)


def list_predicted(life, node):
    """The rows of its servers."""
    return [row for row in life.get("status", "--without", node).get("replicas", ())
            if (life.project.find(row["service"]) or life.guest).role == "server"]


def list_promised(life, node):
    """The servers that would continue on another node."""
    return [row for row in list_predicted(life, node) if row.get("to")]


def lose(life, dice):
    """The node returns in the end."""
    def check():
        for name in sorted({row["service"] for row in rows}):
            n = (life.project.find(name) or life.guest).replicas
            n -= sum(row["service"] == name and not row.get("to") for row in rows)
            if len(life.ledger.releases_of(name)) != n:
                raise Violation("prediction", "%s has not the %d replicas that status --without %s predicted: %s" % (
                    name, n, node, [row for row in rows if row["service"] == name]))
        life.check_outage_is_reported()
    node = choose_node(life, dice)
    rows = list_predicted(life, node)
    cut_power(life, node)
    life.settle(LOSS_S, check)
    for s in [s for s in life.project.active if s.standby == "manual" and not life.ledger.releases_of(s.name)][:1]:
        if dice.randrange(2):
            allow_takeover(life, is_automatic=False)
            life.jaco("promote", "%s/%s" % (NAME, s.name), "--yes")
    restore_power(life, node)


def choose_primary(life, dice):
    """The node of a service with a standby, if there is one."""
    rows = list_standbys(life)
    return dice.choice(rows)["primary"] if rows else choose_node(life, dice)


def fail_twice(life, dice):
    """The second failure comes before the standbys have caught up."""
    first = choose_primary(life, dice)
    restart_node(life, first, dice.choice((30, RESTART_S)))
    life.wait(dice.choice((2, 10, 25)))
    others = {one["node"] for one in life.ledger.running.values()} - {first}
    dice.choice((restart_node, isolate))(life, dice.choice(sorted(others) or [first]), RESTART_S)


def fill_standby(life, dice):
    """Then the server of its primary restarts."""
    rows = list_standbys(life)
    if rows:
        row = dice.choice(rows)
        life.say("# the disk of %s is full" % row["node"])
        life.full_nodes.add(row["node"])
        life.cluster.fill_disk(row["node"], True)
        life.wait(100)
        restart_node(life, row["primary"], RESTART_S)
        life.wait(10)
        life.say("# %s has room again" % row["node"])
        life.cluster.fill_disk(row["node"], False)


def stall_standby(life, dice):
    """Its copy gets old, although its node has no fault.  Then the server of its primary restarts."""
    rows = list_standbys(life)
    if rows:
        row = dice.choice(rows)
        life.say("# copies to %s stand still" % row["node"])
        life.cluster.stall_copies(row["node"], True)
        life.wait(dice.choice((10, 40, 100)))
        restart_node(life, row["primary"], RESTART_S)
        life.say("# they continue")
        life.cluster.stall_copies(row["node"], False)


def reboot_as_planned(life, dice):
    """The cluster may refuse.  Otherwise nothing is lost."""
    node = choose_primary(life, dice)
    if life.jaco("node", "handover", node=node)[0] == 0:
        cut_power(life, node)
        life.ledger.may_lose.clear()
        life.wait(RESTART_S)
        restore_power(life, node)


def boot_twice(life, node, disk):
    """At first the node finds older volumes of the same names, or new empty directories."""
    cut_power(life, node)
    life.say("# %s boots without the disk of its %s" % (node, disk))
    life.cluster.unmount(node, disk)
    life.cluster.power(node, True)
    life.settle(RESTART_S, life.check_outage_is_reported)
    life.cluster.power(node, False)
    life.cluster.mount(node)
    restore_power(life, node)


def boot_without_disk(life, dice):
    boot_twice(life, choose_node(life, dice), dice.choice(("engine", "directories")))


def rename_host(life, dice):
    node = choose_node(life, dice)
    cut_power(life, node)
    life.say("# its host name becomes web-%s" % node)
    life.cluster.rename(node, "web-" + node)
    restore_power(life, node)


def remove_node(life, node):
    life.cluster.power(node, False)
    life.wait(30)
    life.must("node", "remove", node, "--force")


def add_node(life, node):
    life.say("# %s is installed, and joins" % node)
    life.cluster.install(node)
    life.cluster.power(node, True)


def reinstall(life, dice):
    """Its data is gone, so the history ends.  Returns the node."""
    node = choose_node(life, dice)
    life.say("# %s loses power" % node)
    allow_takeover(life)
    remove_node(life, node)
    add_node(life, node)
    life.settle(LOSS_S, life.check_outage_is_reported)
    life.is_over = True
    return node


def reinstall_and_recover(life, dice):
    """The advice brings every service back, unless that needs something from the user."""
    began = life.cluster.now
    node = reinstall(life, dice)
    if not life.project.has_local_needs and not life.cluster.judge:
        allow_takeover(life, is_automatic=False)
        generated_advice.recover_lost_data(life, node, began)


def leave_two(life):
    """Before the first apply of a history that begins with join."""
    life.say("# the cluster has only n1 and n2")
    remove_node(life, "n3")


def join(life, dice):
    """The same files give the same standbys, whenever they were applied."""
    add_node(life, "n3")
    life.recover()
    before = {row["service"] for row in life.get("status").get("standbys", ())}
    life.apply(life.project)
    for service in sorted({row["service"] for row in life.get("status").get("standbys", ())} - before)[:1]:
        raise Violation("standby", "%s gets its standby only with another apply" % service)


WEIGHTS = {reboot: 2, blip: 4, partition: 2, lose: 5, fail_twice: 3, fill_standby: 2, reboot_as_planned: 3,
           boot_without_disk: 3, rename_host: 0.3, reinstall_and_recover: 1}
