# SPDX-License-Identifier: Apache-2.0
"""The steps of a history in which the user edits the project or runs a command.  Each takes a Life and dice."""
from dataclasses import replace

import generated_advice
import generated_project
from generated_life import LOSS_S, NODES, SETTLE_S, WAIT
from generated_project import LATE_CRASHES, NAME, Project, Service
from generated_rules import Violation

WEIGHTS = {}    # by step


def step(weight):
    def register(function):
        WEIGHTS[function] = weight
        return function
    return register


def list_domains(project):
    return {s.domain for s in project.active if s.domain}


def edit_step(edit):
    """A good release fails no request.  A move that it needs first is a command of its own."""
    def run(life, dice):
        life.apply(edit(dice, life.project))
        for s in life.project.active:
            if life.ledger.starts[s.name] > s.replicas:
                raise Violation("runs", "%s started %d times" % (s.name, life.ledger.starts[s.name]))
        if not life.has_moved_data and not life.cluster.judge:
            life.last_checks.append(lambda: life.check_requests(list_domains(life.before) & list_domains(life.project)))
    run.__name__ = edit.__name__
    return run


for name, weight in {"release": 6, "change": 8, "add": 2, "remove": 2, "rename": 2, "rename_volumes": 1,
                     "change_port": 2, "mount_own": 2, "toggle_protect": 1}.items():
    step(weight)(edit_step(getattr(generated_project, name)))


def move_tags(life, dice):
    """Sometimes the user releases the new versions."""
    life.say("# the registry gets a new version of each tag")
    life.cluster.move_tags()
    life.newest_version += 1
    if any(s.image for s in life.project.active) and dice.random() < 0.3:
        life.apply(life.project, is_pull=True)
        life.end_step()


def check_bad_release(life, service):
    """It is rolled back, or status leads to the rollback.  Without data or a device, the old one keeps serving."""
    status = life.cluster.jaco("status")[1]
    status += life.cluster.jaco("explain", NAME)[1] if "`jaco explain %s`" % NAME in status else ""
    if life.find_current() == life.project and "jaco rollback" not in status:
        raise Violation("trial", "the bad release of %s stays, and status says: %s" % (
            service.name, status.split("\n\n")[0]))
    if service.domain and (service.is_shared or not service.pieces) and not service.has_device \
            and life.project.find(service.name).fault not in LATE_CRASHES and not life.cluster.judge:
        life.check_requests([service.domain])


@step(5)
def break_and_correct(life, dice):
    """The correction is the old files, or a new release.  The advised rollback may come first."""
    good, service = life.project, dice.choice(life.project.active)
    fault = dice.choice(["crash", "crash", *["route"] * 2 * bool(service.domain),
                         *list(LATE_CRASHES) * (service.role == "server")])
    life.apply(good.change(service.name, fault=fault), may_fail=True)
    if fault in LATE_CRASHES:
        life.wait(LOSS_S - SETTLE_S + service.start_s)     # for the third crash
        if life.cluster.judge:      # which does not wait while all is well
            life.wait(LATE_CRASHES[fault] + service.start_s * 2)
    life.settle(SETTLE_S, life.check_outage_is_reported)
    check_bad_release(life, service)
    corrected = good.change(service.name, release=service.release + dice.randrange(2))
    if dice.random() < 0.5 and not life.cluster.judge:
        generated_advice.take_back_release(life, dice, good)
    life.apply(corrected)


def restart_after_pause(life, dice):
    """A migration whose data JACO cannot see keeps the bad release from going back.  The old one serves all along."""
    def has_data(s):        # protect keeps the volume of an earlier image
        return s.pieces or life.ledger.has_mount(s.name, "/data/own")
    sites = [s for s in life.project.active if s.domain and (s.is_shared or not has_data(s)) and not s.has_device]
    if not sites:
        return
    site, task = dice.choice(sites), Service(generated_project.choose_name(dice, life.project), role="task")
    good = replace(life.project, services=(task, *life.project.services)).change(
        site.name, depends=((task.name, "completed"), *site.depends))
    if not life.apply(good):
        return
    life.recover()
    life.reset_step()
    life.apply(good.change(task.name, release=2).change(site.name, release=site.release + 1,
                                                        fault=dice.choice(("crash", "route"))), may_fail=True)
    life.wait(dice.choice((0, 0, 1, 2, 5, 10)))
    life.jaco("restart", dice.choice((NAME, "%s/%s" % (NAME, site.name))), *WAIT)
    life.wait(SETTLE_S + site.start_s * site.replicas)
    if life.ledger.releases_of(site.name).count(str(site.release)) != site.replicas:
        raise Violation("trial", "after the restart, %s runs the releases %s" % (
            site.name, life.ledger.releases_of(site.name)))
    if not life.cluster.judge:
        life.check_requests([site.domain])
    life.apply(good.change(task.name, release=2))


@step(2)
def add_with_wrong_port(life, dice):
    """A first release has nothing to return to."""
    more = generated_project.add(dice, life.project)
    if more != life.project:
        good = more.change(more.services[-1].name, role="server", port="route", is_inactive=False)
        if life.apply(good.change(good.services[-1].name, fault="route"), may_fail=True):
            life.apply(good)


@step(3)
def roll_back(life, dice):
    for _ in range(dice.randint(1, 2)):
        revision = life.get("get", "deployment", NAME)["revision"]
        status, _ = life.jaco("rollback", NAME, "--no-wait")
        if status != 0 and life.get("get", "deployment", NAME)["revision"] == revision:
            return
        life.use_rollback()
        # A release that has served from its data with a new image is the last one that can read it.
        has_converted = life.newest_version > 1 and any(s.pieces and s.image for s in life.project.active)
        for s in life.project.active:
            if s.fault in LATE_CRASHES and has_converted:
                life.apply(life.project.change(s.name, fault=""))
            elif s.fault:
                raise Violation("trial", "the rollback returns to the bad release of " + s.name)
        life.recover()


@step(1)
def restart(life, dice):
    """The jobs of a generated project are JACO's own, so they must go on as before."""
    life.must("job", "disable", NAME)
    life.must("restart", dice.choice([NAME] + ["%s/%s" % (NAME, s.name) for s in life.project.active]), *WAIT)


@step(1)
def stop_and_start(life, dice):
    life.must("stop", NAME, *WAIT)
    life.settle(SETTLE_S, lambda: life.ledger.check_state(Project(())))
    life.must("job", "enable", NAME)
    life.must("start", NAME, *WAIT)


@step(1)
def delete_and_apply(life, dice):
    project = life.project
    life.must("delete", NAME, "--yes", "--wait")
    life.use(Project((), project.generation))
    life.settle(SETTLE_S, lambda: life.ledger.check_state(life.project))
    life.is_over = not life.apply(project)


def choose_volume(life, dice):
    """One that can be moved, or None."""
    parts = life.project.parts
    return "%s/%s" % (NAME, generated_project.part_name(life.project, dice.choice(parts))) if parts else None


@step(4)
def move(life, dice):
    """The cluster may refuse, and it asks before it leaves data behind."""
    if volume := choose_volume(life, dice):
        life.jaco("volume", "move", volume, dice.choice(NODES))


def list_standbys(life):
    """Those that are ready."""
    return [row for row in life.get("status").get("standbys", ()) if row.get("state") == "current"]


@step(3)
def promote(life, dice):
    """Each standby that the files name must be ready, unless only one node can run the services."""
    names = {s.name for s in life.project.active if s.standby and not life.project.has_local_needs}
    unfit = {row["name"].partition("/")[2] for row in life.list_alarms() if row.get("code") == "standby_unfit"}
    names |= {row["service"] for row in list_standbys(life)} - unfit
    if names:
        life.must("promote", "%s/%s" % (NAME, dice.choice(sorted(names))), "--yes")


def choose_node(life, dice):
    return dice.choice(sorted({one["node"] for one in life.ledger.running.values()}) or NODES)


@step(2)
def drain(life, dice):
    """The cluster refuses to leave data behind."""
    node = choose_node(life, dice)
    if life.jaco("node", "drain", node)[0] == 0:
        life.recover()
        if any(one["node"] == node for one in life.ledger.running.values()):
            raise Violation("state", "a container still runs on the drained " + node)
    life.must("node", "uncordon", node)
