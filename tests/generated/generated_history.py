# SPDX-License-Identifier: Apache-2.0
"""A history: a project, and steps that edit it or disturb its cluster.  Plays it, judges each step, and shrinks it."""
import collections
import contextlib
import json
import os
import random
import re
import shlex

import generated_known
import generated_project
from generated_project import ABSOLUTE, EDITS, NAME, SHARED, write_files
from generated_rules import Ledger, Violation

NODES = "n1", "n2", "n3"
SETTLE_S, LOSS_S = 130, 300
WAIT = "--wait", "--timeout", "10m"
NEEDS_ACTION = 10
REFUSALS = "would start with an empty|no command moves this data"

# A step makes its own choices from its seed, so it keeps its meaning when others are left out.
Step = collections.namedtuple("Step", "name seed")
History = collections.namedtuple("History", "project steps")
STEPS = {}      # name: (function of a Life and dice, weight)


def generate(seed, names=None):
    dice = random.Random(seed)
    names = list(names or STEPS)
    chosen = dice.choices(names, [STEPS[name][1] for name in names], k=dice.randint(2, 6))
    return History(generated_project.generate(dice), [Step(name, dice.randrange(1000)) for name in chosen])


class Life:
    def __init__(self, cluster):
        self.cluster, self.ledger, self.transcript = cluster, Ledger(), []
        self.project, self.applied, self.files = None, [], {}
        self.happened = []      # the names of the steps so far
        self.is_over, self.known = False, set()
        self.has_moved_data = False

    # --- the user ---

    def say(self, text):
        self.transcript.append(text)

    def read_events(self):
        for event in self.cluster.take_events():
            self.ledger.take(event)

    def jaco(self, *words):
        """The exit status and the output."""
        status, output, errors = self.cluster.jaco(*words)
        lines = (output + errors).splitlines()
        self.say("jaco " + shlex.join(words) + "".join("\n#   " + line for line in lines[-6:]) * (status != 0))
        self.read_events()
        if status != 0 and not errors.strip():
            raise Violation("command", "jaco %s fails without a reason" % words[0])
        return status, output + errors

    def must(self, *words):
        status, output = self.jaco(*words)
        if status != 0:
            raise Violation("command", "jaco %s fails: %s" % (words[0], output.strip().splitlines()[-2:]),
                            command=words[0], output=output)

    def get(self, *words):
        return json.loads(self.cluster.jaco(*words, "-o", "json")[1] or "null")

    def save(self, project):
        """jaco.yaml is stored as it is, so its comment tells which project a revision has."""
        self.applied.append(project)
        files = write_files(project, self.cluster.judge)
        files["jaco.yaml"] += "# project %d\n" % (len(self.applied) - 1)
        for name, text in files.items():
            if self.files.get(name) != text:
                path = os.path.join(self.cluster.directory, name)
                os.makedirs(os.path.dirname(path), exist_ok=True)
                with open(path, "w") as f:
                    f.write(text)
                self.say("cat >%s <<'END'\n%sEND" % (name, text))
        self.files.update(files)

    def find_current(self):
        number = re.search(r"# project (\d+)", self.cluster.jaco("get", "deployment", NAME)[1])
        return number and self.applied[int(number[1])]

    def use(self, project):
        """Private volumes end with their service or their mount, as under docker compose."""
        for old in self.project.services if self.project else ():
            new = project.find(old.name)
            for piece in set(old.pieces) - set(SHARED):
                if not new or piece not in new.pieces or (piece == "own" and (old.own, new.own) == ("named", "image")):
                    self.ledger.forget("%s of %s" % (piece, old.name))
        if self.project and project.generation != self.project.generation:
            for piece in {"v1", "v2"} - {piece for s in self.project.active for piece in s.writes}:
                self.ledger.forget(piece)       # only a volume that is written keeps its data under a new name
        self.ledger.unbound = {"%s of %s" % (piece, s.name) for s in project.services if s.role != "server"
                               for piece in ("anonymous", *["own"] * (s.own == "image"))}
        self.project = project

    def apply(self, project, may_fail=False):
        """JACO may refuse to leave data behind.  It advises --adopt for a renamed volume, and a move for data on two
        nodes."""
        self.save(project)
        words = ("apply", *WAIT, *["--build"] * bool(self.cluster.judge),
                 *["--adopt"] * bool(self.project and project.generation != self.project.generation))
        before = self.project
        self.use(project)
        status, output = self.jaco(*words)
        for _ in SHARED + ("own",) * len(project.services):
            if not (advice := re.search(r"first run: jaco (volume move .*)", output)):
                break
            self.has_moved_data = True
            self.must(*advice[1].split())
            self.ledger.starts.clear()
            status, output = self.jaco(*words)
        if status != 0 and re.search(REFUSALS, output) and self.find_current() != project:
            self.project = before
            return False
        if status != 0 and not may_fail:
            raise Violation("apply", "it fails: %s" % output.strip().splitlines()[-2:], output=output)
        return True

    # --- the judge ---

    def settle(self, seconds, check):
        def is_done():
            self.read_events()
            with contextlib.suppress(Violation):
                return check() or True
        self.say("sleep %d" % seconds)
        self.cluster.settle(seconds, is_done)
        self.read_events()
        check()
        self.cluster.write()
        self.read_events()

    def check_well(self):
        self.ledger.check_state(self.project)
        status, output, _ = self.cluster.jaco("status", "--exit-code")
        if status != 0:
            raise Violation("alarm", "all runs, but status says: " + output.split("\n\n")[0], output=output)

    def check_outage_is_reported(self):
        down = [s.name for s in self.project.active if s.role == "server" and not self.ledger.releases_of(s.name)]
        if down and self.cluster.jaco("status", "--exit-code")[0] != NEEDS_ACTION:
            raise Violation("silence", "%s is down, and status reports no fault" % down[0], service=down[0])

    def put_files(self):
        self.cluster.put_files("n2", ABSOLUTE)
        self.say("# on n2: mkdir %s, with a file" % ABSOLUTE)
        self.ledger.marks["absolute"][0] = 0

    def play(self, history):
        self.put_files()
        for step in [None, *history.steps]:
            self.ledger.starts.clear()
            self.has_moved_data = False
            if step:
                self.happened.append(step.name)
                STEPS[step.name][0](self, random.Random(step.seed))
            elif not self.apply(history.project):
                return
            if self.is_over:
                return
            self.settle(SETTLE_S, self.check_well)
            if self.cluster.judge:
                self.cluster.compare(self.project)


# --- steps ---


def step(weight):
    def register(function):
        STEPS[function.__name__] = function, weight
        return function
    return register


def edit_step(edit):
    def run(life, dice):
        life.apply(edit(dice, life.project))
        for s in life.project.active:
            if life.ledger.starts[s.name] > s.replicas:
                raise Violation("runs", "%s started %d times" % (s.name, life.ledger.starts[s.name]), service=s.name)
    return run


for name, weight in {"release": 6, "change": 8, "add": 2, "remove": 2, "rename": 2, "rename_volumes": 1}.items():
    STEPS[name] = edit_step(EDITS[name]), weight


@step(3)
def break_and_correct(life, dice):
    """The correction is the old files, or a new release."""
    good, service = life.project, dice.choice(life.project.active)
    fault = dice.choice(("crash", "route") if service.port == "route" else ("crash",))
    life.apply(good.change(service.name, fault=fault), may_fail=True)
    life.settle(SETTLE_S, life.check_outage_is_reported)
    life.apply(good.change(service.name, release=service.release + dice.randrange(2)))


@step(2)
def add_with_wrong_port(life, dice):
    """A first release has nothing to return to."""
    more = EDITS["add"](dice, life.project)
    if more != life.project:
        good = more.change(more.services[-1].name, role="server", port="route", is_inactive=False)
        if life.apply(good.change(good.services[-1].name, fault="route"), may_fail=True):
            life.apply(good)


@step(2)
def roll_back(life, dice):
    for _ in range(dice.randint(1, 2)):
        revision = life.get("get", "deployment", NAME)["revision"]
        status, _ = life.jaco("rollback", NAME, "--no-wait")
        if status != 0 and life.get("get", "deployment", NAME)["revision"] == revision:
            return
        life.use(life.find_current())
        life.settle(SETTLE_S, life.check_well)


@step(1)
def restart(life, dice):
    life.must("restart", dice.choice([NAME] + ["%s/%s" % (NAME, s.name) for s in life.project.active]), *WAIT)


@step(1)
def stop_and_start(life, dice):
    life.must("stop", NAME, *WAIT)
    life.settle(SETTLE_S, lambda: life.ledger.check_state(generated_project.Project(())))
    life.must("start", NAME, *WAIT)


@step(1)
def delete_and_apply(life, dice):
    project = life.project
    life.must("delete", NAME, "--yes", "--wait")
    life.use(generated_project.Project((), project.generation))
    life.settle(SETTLE_S, lambda: life.ledger.check_state(life.project))
    life.is_over = not life.apply(project)


@step(4)
def move(life, dice):
    """The cluster may refuse, and it asks before it leaves data behind."""
    pieces = sorted({piece for s in life.project.active for piece in s.writes} & {"v1", "v2", "relative"})
    if pieces:
        piece = dice.choice(pieces)
        name = piece if piece == "relative" else generated_project.volume_name(life.project, piece)
        life.jaco("volume", "move", "%s/%s" % (NAME, name), dice.choice(NODES))


@step(2)
def promote(life, dice):
    for s in [s for s in life.project.active if s.standby][:1]:
        life.must("promote", "%s/%s" % (NAME, s.name), "--yes")


def choose_node(life, dice):
    return dice.choice(sorted({one["node"] for one in life.ledger.running.values()}) or NODES)


@step(2)
def drain(life, dice):
    """The cluster refuses to leave data behind."""
    node = choose_node(life, dice)
    if life.jaco("node", "drain", node)[0] == 0:
        life.settle(SETTLE_S, life.check_well)
        if any(one["node"] == node for one in life.ledger.running.values()):
            raise Violation("state", "a container still runs on the drained " + node)
    life.must("node", "uncordon", node)


def cut_power(life, node):
    life.say("# %s loses power" % node)
    life.cluster.power(node, False)
    life.read_events()
    for s in life.project.active:
        if s.standby:
            life.ledger.allow_takeover(life.project.joined_pieces(s), life.cluster.now)


def restore_power(life, node):
    life.say("# %s boots" % node)
    life.cluster.power(node, True)


@step(2)
def reboot(life, dice):
    node = choose_node(life, dice)
    cut_power(life, node)
    life.settle(dice.choice((5, 30)), lambda: None)
    restore_power(life, node)


@step(5)
def lose(life, dice):
    """The node returns in the end."""
    def check():
        for row in promised:
            if not life.ledger.releases_of(row["service"]):
                raise Violation("prediction", "status --without %s promised %s on %s" % (
                    node, row["service"], row["to"]), service=row["service"])
        life.check_outage_is_reported()
    node = choose_node(life, dice)
    promised = [row for row in life.get("status", "--without", node).get("replicas", ())
                if row.get("to") and life.project.find(row["service"]).role == "server"]
    cut_power(life, node)
    life.settle(LOSS_S, check)
    for s in [s for s in life.project.active if s.standby == "manual" and not life.ledger.releases_of(s.name)][:1]:
        if dice.randrange(2):
            life.jaco("promote", "%s/%s" % (NAME, s.name), "--yes")
    restore_power(life, node)


@step(1)
def reinstall(life, dice):
    """Its data is gone, so the history ends unless everything runs again."""
    node = choose_node(life, dice)
    cut_power(life, node)
    life.settle(30, lambda: None)
    life.must("node", "remove", node, "--force")
    life.say("# %s is installed again, and joins" % node)
    life.cluster.install(node)
    restore_power(life, node)
    life.settle(LOSS_S, life.check_outage_is_reported)
    life.is_over = True


# --- shrinking ---


def play(history, make_cluster):
    """The life, and the violation that is no known fault, or None."""
    with contextlib.closing(make_cluster()) as cluster:
        life = Life(cluster)
        try:
            life.play(history)
        except Violation as violation:
            name = generated_known.find(life, violation)
            if not name:
                return life, violation
            life.known.add(name)
    return life, None


def shrink(history, fails):
    """The smallest history for which @fails(history) still holds."""
    while True:
        less = [history._replace(steps=history.steps[:i] + history.steps[i + 1:])
                for i in reversed(range(len(history.steps)))]
        less += [history._replace(project=project) for project in generated_project.simpler(history.project)]
        smaller = next((one for one in less if one != history and fails(one)), None)
        if not smaller:
            return history
        history = smaller


def explain(seed, life, violation):
    """The smallest files and commands that break the same rule as the history of @seed did in @life."""
    def fails(history):
        nonlocal life, violation
        other_life, other = play(history, type(life.cluster))
        if other and (other.rule, other.facts.get("piece")) == (violation.rule, violation.facts.get("piece")):
            life, violation = other_life, other
        return violation is other
    history = generate(seed)
    shrink(history._replace(steps=history.steps[:len(life.happened)]), fails)
    return "\n".join(["# seed %d, shrunk" % seed, *life.transcript, "# %s" % violation])
