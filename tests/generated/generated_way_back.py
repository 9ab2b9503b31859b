# SPDX-License-Identifier: Apache-2.0
"""The last steps of a history: the user changes a site that has visitors, makes mistakes, and goes back.

Each takes a Life and dice.  The site reads the variables KEY, NOTE and MODE, and TAG chooses its image."""
import collections
from dataclasses import replace

import generated_output
from generated_advice import CHORES, list_advice, run_with_data
from generated_data import STORAGE
from generated_life import LOSS_S, SETTLE_S, WAIT
from generated_project import NAME, OWN_TARGETS, Service, choose_name, part_name
from generated_rules import Violation

KEYS = "KEY", "NOTE"
BAD_MODES = "crash", "errors", "loopback"
ROUNDS = 3              # of advice, after which all must be well
REVISIONS_KEPT = 10
VISIT_S = 15
UNREACHABLE_S = 120     # for which a release that nobody can reach may stop its site

State = collections.namedtuple("State", "project values")


def get_state(life):
    return State(life.project, dict(life.values))


def get_revision(life):
    return life.get("get", "deployment", NAME)["revision"]


def note_state(life):
    """Returns the revision that has it."""
    revision = get_revision(life)
    life.states[revision] = get_state(life)
    return revision


def make_number(life):
    """Higher than all before."""
    return len(life.transcript)


def prepare_site(life, dice):
    """Returns False if JACO refuses that."""
    project = life.project
    if not any(s.role == "server" for s in project.active):
        project = replace(project, services=(*project.services, Service(choose_name(dice, project))))
    servers = [s for s in project.active if s.role == "server"]
    site = dice.choice([s for s in servers if set(s.writes) & set(project.parts)] or servers)
    writes = site.writes or ("v2",) * (dice.random() < 0.5)
    converts = dice.choice(["", *sorted(set(writes) & {"v1", "v2", "relative"}) * 2])
    project = project.change(site.name, port="route", image="", version=1, is_built=dice.random() < 0.4, writes=writes,
                             converts=converts, has_keys=True, is_quiet=dice.random() < 0.6)
    project = project.change(dice.choice(project.services).name, has_keys=True)
    if not project.has_backups and dice.random() < 0.7:
        life.must("rpc", "backup.setup", STORAGE)
        project = replace(project, has_backups=True)
    if not life.apply(project):
        return False
    life.set_visitors(True)
    life.wait(VISIT_S)
    for piece in project.parts if project.has_backups and dice.random() < 0.8 else ():
        life.must("backup", "run", "%s/%s" % (NAME, part_name(project, piece)))
    life.wait(VISIT_S)
    life.set_visitors(project.is_visited)
    life.end_step()
    life.begin_part()
    return True


def site_step(function):
    """The first one prepares the site.  Each begins with a healthy revision, to which a later one may return."""
    def run(life, dice):
        if not life.project.site and not prepare_site(life, dice):
            life.is_over = True
            return
        life.worked.append(note_state(life))
        before, undone, life.undone = get_state(life), life.undone, None
        life.set_visitors(True)
        life.wait(VISIT_S)
        function(life, dice, before, undone if undone and undone[1] == before else None)
        life.set_visitors(life.project.is_visited)      # they take most of the simulator's time
    run.__name__ = function.__name__
    return run


# --- after exit 0, the printed state holds ---


def read_values(life):
    return {row["name"]: life.cluster.jaco("env", "get", NAME, row["name"])[1].strip()
            for row in life.get("env", "list", NAME) if row["origin"] == "set"}


def adopt_state(life):
    """After a failure, JACO says what is in force.  The containers must agree with that in the end."""
    life.use(life.find_current())
    life.values = read_values(life)
    note_state(life)


def check_serves(life):
    """Right after a command with --wait.  The previous containers may still drain."""
    life.ledger.check_values(life.project, life.values)
    site = life.project.site
    if len(life.ledger.list_running(site)) < site.replicas:
        raise Violation("promise", "%s lacks a replica" % site.name)
    if life.availability.routes[-1][1].get(site.domain) != "answered":
        raise Violation("promise", "%s does not answer" % site.domain)


def set_values(life, values, options=WAIT):
    """None unsets a variable.  Returns the exit status and the output."""
    (name, value), = values.items()
    life.values = {key: one for key, one in {**life.values, **values}.items() if one is not None}
    words = ("unset", NAME, name) if value is None else ("set", NAME, "%s=%s" % (name, value))
    status, output = life.jaco("env", *words, *options)
    if status == 0:
        note_state(life)
    return status, output


def set_good_values(life, values):
    status, output = set_values(life, values)
    if status != 0:
        raise Violation("command", "jaco env fails: %s" % output.strip().splitlines()[-2:])
    check_serves(life)


def get_tag(state):
    return state.values.get("TAG", str(state.project.site.version))


def is_converted(life, target):
    """Has an image run that @target may be too old for?"""
    site = target.project.site
    tags = {one["image_name"].rpartition(":")[2] for one in life.ledger.started if "CONVERTS" in one["env"]}
    return bool(site.converts) and max(int(tag.partition("-")[0]) for tag in tags) > int(get_tag(target))


def check_kept(before, target, kept, is_undo):
    """A key may replace a leaked one, so only the rollback of that very change returns it."""
    changed = {name for name in {*before.values, *target.values} if before.values.get(name) != target.values.get(name)}
    if wrong := sorted(set(kept) if is_undo else set(kept) & {"TAG"} | set(kept) - changed):
        raise Violation("promise", "the rollback keeps " + wrong[0])
    if before.project != target.project and (returned := sorted(changed & set(KEYS) - set(kept))):
        raise Violation("promise", "the rollback of a release does not say that it keeps " + returned[0])


def roll_back_to(life, words, target, since=None, is_undo=False):
    """Returns the exit status and the output.  It may fail on converted data, or refuse to return data."""
    before, has_data = get_state(life), "--with-data" in words
    status, output = run_with_data(life, words, since) if has_data else life.jaco(*words, *WAIT)
    if status != 0:
        if has_data and "have returned" not in output and (life.find_current(), read_values(life)) != before:
            raise Violation("promise", "the rollback is refused, but changes the deployment")
        if "have returned" in output if has_data else not is_converted(life, target):
            raise Violation("command", "jaco rollback fails: %s" % output.strip().splitlines()[-2:])
        return status, output
    kept = generated_output.read_kept(output)
    check_kept(before, target, kept, is_undo)
    life.use(target.project)
    life.values = {name: value for name, value in target.values.items() if name not in kept}
    life.values.update((name, before.values[name]) for name in kept if name in before.values)
    check_serves(life)
    note_state(life)
    return status, output


# --- advice ---


def find_state(life, words):
    """That of the revision after --to or --from."""
    number = int(words[words.index("--to" if "--to" in words else "--from") + 1])
    known = max((one for one in life.states if one <= number), default=None)
    if known is None:
        raise Violation("advice", "revision %d is from before the site" % number)
    return life.states[known]


def correct(life):
    """The user removes the mistake, and releases a newer image if one may have converted the data."""
    site = life.project.site
    needs_image = "broken" in get_tag(get_state(life)) or is_converted(life, get_state(life))
    if "MODE" in life.values:
        set_values(life, {"MODE": None}, ["--no-wait"])
    if needs_image and "TAG" in life.values:
        set_values(life, {"TAG": str(make_number(life))}, ["--no-wait"])
    elif needs_image:
        site = replace(site, version=make_number(life))
    life.apply(life.project.change(site.name, fault="", version=site.version))


def restore_values(life, advice):
    earlier = find_state(life, advice.words).values
    life.must(*advice.words, *WAIT)
    for name in advice.words[3:advice.words.index("--from")]:
        life.values.pop(name, None)
        life.values.update({name: earlier[name]} if name in earlier else {})
    check_serves(life)


def follow(life, advice):
    """Returns the error of a command that may fail."""
    words = advice.words
    if words[0] == "rollback":
        status, output = roll_back_to(life, words, find_state(life, words), advice.since)
        if status != 0 and "--with-data" in words:
            raise Violation("advice", "the advised rollback is refused: %s" % output.strip().splitlines()[-2:])
        return output.partition("Error: ")[2]
    if "--from" in words:
        restore_values(life, advice)
    elif words[0] == "apply" or generated_output.has_blank(advice):
        correct(life)
    else:
        life.jaco(*words)
    return ""


def is_well(life):
    try:
        life.check_well()
    except Violation:
        return False
    return True


def recover_by_advice(life, dice, error=""):
    """Any advice will do, but none is followed twice."""
    followed = set()
    for _ in range(ROUNDS + 1):
        life.settle(SETTLE_S + sum(s.start_s for s in life.project.active), life.check_outage_is_reported)
        adopt_state(life)
        if is_well(life):
            return
        choices = [advice for advice in list_advice(life, error) if advice.words not in followed
                   and advice.words[:2] not in CHORES]
        if not choices or len(followed) == ROUNDS:
            break
        advice = dice.choice(choices)
        followed.add(advice.words)
        life.say("# advised: jaco " + " ".join(advice.words))
        error = follow(life, advice)
    raise Violation("advice", "it does not help: " + life.cluster.jaco("explain", NAME)[1])


# --- the steps; @undone: the states before and after the last step, if that was one good change ---


@site_step
def set_key(life, dice, before, undone):
    name = dice.choice(KEYS)
    set_good_values(life, {name: None if name in life.values and dice.random() < 0.3 else "v%d" % make_number(life)})
    life.undone = before, get_state(life)


@site_step
def update_site(life, dice, before, undone):
    """A release of its settings, or a new image by the file or by the variable."""
    site, way = life.project.site, dice.choice(("settings", "file", "variable"))
    if way == "variable" or (way == "file" and "TAG" in life.values):
        set_good_values(life, {"TAG": str(make_number(life))})
    else:
        life.apply(life.project.change(site.name, release=site.release + 1,
                                       version=make_number(life) if way == "file" else site.version))
        check_serves(life)
    life.undone = before, get_state(life)


def may_migrate(life, before):
    """JACO cannot tell what a task has done, nor a service whose files name no place for its data."""
    site = life.project.site
    is_opaque = site.pieces and not (set(site.writes) - {"anonymous"} or site.own in OWN_TARGETS)
    return bool((site.pieces and not site.is_quiet) or is_opaque or is_converted(life, before)
                or any(s.role == "task" for s in life.project.active))


def check_goes_back(life, before, mode):
    """A release that changes only what visitors write has migrated nothing."""
    site = life.project.site
    if get_state(life) != before:
        raise Violation("trial", "the bad release of %s stays, although it has migrated nothing" % site.name)
    down_s = life.availability.count_down_s(site, life.began, life.cluster.now, ())
    if mode == "loopback" and down_s > UNREACHABLE_S + 2 * site.start_s:
        raise Violation("outage", "%s is down for %.0f s" % (site.name, down_s))


@site_step
def make_mistake(life, dice, before, undone):
    """On a quiet site, failing requests show only after the release."""
    site, mode, is_quiet = life.project.site, dice.choice(BAD_MODES), dice.random() < 0.3
    way = dice.choice(("mode", "mode", "tag", "file", "file and image"))
    life.set_visitors(not is_quiet)
    if way in ("mode", "tag"):
        _, output = set_values(life, {"MODE": mode} if way == "mode" else {"TAG": "%d-broken" % make_number(life)})
    else:
        version = make_number(life) if way == "file and image" else site.version
        life.apply(life.project.change(site.name, fault=mode, release=site.release + 1, version=version), may_fail=True)
        output = life.output
    life.wait(SETTLE_S + site.start_s)
    adopt_state(life)
    if not may_migrate(life, before) and not (is_quiet and mode == "errors" and way != "tag"):
        check_goes_back(life, before, mode if way != "tag" else "crash")
    life.set_visitors(True)
    recover_by_advice(life, dice, output.partition("Error: ")[2])


@site_step
def overlap_values(life, dice, before, undone):
    """The second command comes before the first has ended.  A good value stays, or JACO names it."""
    good = [{name: "v%d" % make_number(life)} for name in KEYS]
    first, second = dice.choice((good, [{"MODE": dice.choice(BAD_MODES)}, good[0]], [good[0], {"MODE": "crash"}]))
    status, output = set_values(life, first, ["--no-wait"])
    if status != 0:
        raise Violation("command", "jaco env fails: %s" % output.strip().splitlines()[-2:])
    life.wait(dice.choice((0, 0, 1, 2, 5, 10)))
    if "MODE" not in life.values and "MODE" not in second:
        return set_good_values(life, second)
    status, output = set_values(life, second, dice.choice((WAIT, ["--no-wait"])))
    life.wait(LOSS_S)
    adopt_state(life)
    said = output * (status != 0) + life.cluster.jaco("status")[1] + life.cluster.jaco("explain", NAME)[1]
    if life.values.get("KEY") != good[0]["KEY"] and "KEY" not in said:
        raise Violation("promise", "KEY has its earlier value, and nothing says so")
    recover_by_advice(life, dice, output.partition("Error: ")[2])


def check_repeats(life, words):
    revision, n_started = get_revision(life), len(life.ledger.started)
    life.must(*words, *["--yes"] * ("--with-data" in words), *WAIT)
    if (get_revision(life), len(life.ledger.started)) != (revision, n_started):
        raise Violation("promise", "the same rollback changes the deployment again")


def change_several(life, dice):
    """A key, the image's variable and the files, in any order."""
    site = life.project.site
    for name in dice.sample(("KEY", "TAG", None), 3):
        if name:
            set_good_values(life, {name: str(make_number(life))})
        else:
            life.apply(life.project.change(site.name, release=site.release + 1))
            note_state(life)
        life.recover()


@site_step
def go_back(life, dice, before, undone):
    """Takes the last change back, or chooses a revision.  Then it may follow what the command advises."""
    words = "rollback", NAME
    if dice.random() < 0.2:
        change_several(life, dice)
        words += "--to", str(life.worked[-1])
    elif not undone or dice.random() < 0.3:
        words += "--to", str(dice.choice([one for one in life.worked if one + REVISIONS_KEPT > life.worked[-1]]))
    target = find_state(life, words) if "--to" in words else undone[0]
    forms = [words], [words], [(*words, "--with-data")], [words, (*words, "--with-data")]
    for words in dice.choice(forms if life.project.has_backups else forms[:1]):
        status, output = roll_back_to(life, words, target, is_undo="--to" not in words)
        if status != 0:
            life.wait(SETTLE_S)
            adopt_state(life)
        elif "--to" in words and dice.random() < 0.3:
            check_repeats(life, words)
    if status == 0 and (advised := generated_output.read_advice(output)) and dice.random() < 0.7:
        life.wait(dice.choice((0, 30)))
        if error := follow(life, dice.choice(advised)):
            recover_by_advice(life, dice, error)
    if status != 0:
        recover_by_advice(life, dice, output.partition("Error: ")[2] * ("--with-data" not in words))


WEIGHTS = {set_key: 3, update_site: 4, make_mistake: 4, overlap_values: 2, go_back: 5}
