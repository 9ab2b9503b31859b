# SPDX-License-Identifier: Apache-2.0
"""A project in a cluster: runs the user's commands, keeps their transcript, and judges the outcome of each step."""
import contextlib
import json
import os
import re
import shlex

from generated_outage import HOLD_S, Availability
from generated_project import (ABSOLUTE, BOUND, DEVICE, NAME, REAL_SETTINGS, SETTINGS, SHARED, Project, image_name,
                               write_files)
from generated_rules import Ledger, Violation

NODES = "n1", "n2", "n3"
SETTLE_S, LOSS_S = 130, 300
WAIT = "--wait", "--timeout", "10m"
NEEDS_ACTION = 10
REFUSALS = "would start with an empty|would leave its data|would no longer find its files|no command moves this data"
LACKS = "this node lacks|no node with its data has"
MANUAL_LOSS_S = 30      # what the manual promises for a standby; only a plan with protect prints a figure
MARGIN_S = 10           # by which an outage may be longer than under docker compose


class Impossible(Exception):
    """No node can run the files, and JACO has said so.  The history ends."""


def read_loss_s(plan):
    """The longest time in the column MOST LOST."""
    table = re.search(r"(?m)^(DATA .*)MOST LOST( +)DOWN FOR.*\n((?:.+\n)+)", plan)
    cells = [line[len(table[1]):][:len("MOST LOST" + table[2])] for line in table[3].splitlines()] if table else []
    return max((60 * int(minutes or 0) + int(seconds or 0) for minutes, seconds in
                re.findall(r"\b(?=\d+[ms])(?:(\d+)m)?(?:(\d+)s)?", " ".join(cells))), default=MANUAL_LOSS_S)


def tells_of_loss(condition):
    return condition.get("code") == "writes_lost"


class Revision:
    """What an apply was given, and what it promised."""

    def __init__(self, project, versions):
        self.project, self.versions, self.loss_s = project, versions, MANUAL_LOSS_S


class Life:
    def __init__(self, cluster):
        self.cluster, self.transcript = cluster, []
        self.ledger, self.availability = Ledger(), Availability()
        self.project, self.applied, self.files = None, [], {}
        self.ended = {}             # the marks of the volumes that are no longer mounted
        self.saved = {}             # by part: the marks of its last backup
        self.guest = None           # the service of a second deployment
        self.values = {}            # of jaco env set
        self.states = {}            # by revision: its project and values
        self.worked = []            # the revisions of the site that were healthy
        self.undone = None          # the states before and after the last step, if that was one good change
        self.output = ""            # of the last command
        self.newest_version = 1     # of the tags in the registry
        self.failed_nodes = []      # once for each failure so far
        self.happened = []          # the names of the steps so far
        self.is_over = False
        self.has_moved_data = self.is_releasing = False
        self.reset_step()

    def reset_step(self):
        self.began, self.before = self.cluster.now, self.project
        self.homes = {s.name: self.ledger.nodes_of(s.name) for s in self.project.active} if self.project else {}
        self.failures, self.full_nodes, self.has_applied = [], set(), False
        self.returned = set()       # the private volumes that a rollback has mounted again
        self.last_checks = []       # for the end of the step

    # --- the user ---

    def say(self, text):
        self.transcript.append(text)

    def read_events(self):
        for event in self.cluster.take_events():
            if event["event"] == "saved":
                self.saved[event["part"]] = set(event["marks"])
            if "env" in event and "SERVICE" not in event["env"]:    # one of JACO's own containers
                continue
            self.availability.take(event)
            if event["event"] != "routes":
                self.ledger.take(event)

    def jaco(self, *words, node=None, on_output=None):
        """The exit status and the output.  @on_output gets that before the ledger learns what has happened."""
        status, output, errors = self.cluster.jaco(*words, node=node)
        self.output = output + errors
        lines = self.output.splitlines()
        self.say("jaco " + shlex.join(words) + " # on %s" % node * bool(node)
                 + "".join("\n#   " + line for line in lines[-6:]) * (status != 0))
        if on_output:
            on_output(self.output)
        self.read_events()
        if status != 0 and not errors.strip():
            raise Violation("command", "jaco %s fails without a reason" % words[0])
        return status, self.output

    def must(self, *words, node=None):
        status, output = self.jaco(*words, node=node)
        if status != 0:
            raise Violation("command", "jaco %s fails: %s" % (words[0], output.strip().splitlines()[-2:]),
                            output=output)

    def get(self, *words):
        return json.loads(self.cluster.jaco(*words, "-o", "json")[1] or "null")

    def choose_versions(self, project, is_pull):
        """Only another image name or a pull changes the image of a service, as under docker compose."""
        current = any(s.image for s in project.services) and self.find_revision()
        pulled = {image_name(s) for s in project.active if s.image == "always" or (s.image and is_pull)}
        kept = {s.name: current.versions[s.name] for s in project.active if current and current.versions.get(s.name)
                and image_name(s) == image_name(current.project.find(s.name)) and image_name(s) not in pulled}
        return {**kept, **{s.name: self.newest_version for s in project.active if s.image and image_name(s) in pulled}}

    def save(self, project, is_pull=False):
        """jaco.yaml is stored as it is, so its comment tells which project a revision has."""
        self.applied.append(Revision(project, self.choose_versions(project, is_pull)))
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

    def find_revision(self):
        number = re.search(r"# project (\d+)", self.cluster.jaco("get", "deployment", NAME)[1])
        return number and self.applied[int(number[1])]

    def find_current(self):
        revision = self.find_revision()
        return revision and revision.project

    def use(self, project):
        """Private volumes end with their service or their mount, as under docker compose.  Returns their marks."""
        ended = set()
        for old in self.project.services if self.project else ():
            new = project.find(old.name)
            for piece in set(old.pieces) - set(SHARED):
                if not new or piece not in new.pieces or (piece == "own" and (old.own, new.own) == ("named", "image")):
                    ended.add("%s of %s" % (piece, old.name))
        if self.project and project.generation != self.project.generation:
            # only a volume that is written keeps its data under a new name
            ended |= {"v1", "v2"} - {piece for s in self.project.active for piece in s.writes}
        self.project = project
        marks = {piece: self.ledger.forget(piece) for piece in ended}
        self.ended.update(marks)
        return marks

    def use_rollback(self):
        """A private volume that returns has the data with which it ended."""
        def list_private(project):
            return {"%s of %s" % (piece, s.name) for s in project.active for piece in set(s.pieces) - set(SHARED)}
        before = self.project
        self.use(self.find_current())
        self.returned = (list_private(self.project) - list_private(before)) & set(self.ended)
        for piece in self.returned:
            self.ledger.marks[piece].update(self.ended.pop(piece))

    def apply(self, project, may_fail=False, is_pull=False):
        """JACO may refuse to leave data behind.  It advises --adopt for a renamed volume, and a move for data on two
        nodes."""
        self.save(project, is_pull)
        self.has_applied = True
        words = ("apply", *WAIT, *["--build"] * bool(self.cluster.judge), *["--pull"] * is_pull,
                 *["--adopt"] * bool(self.project and project.generation != self.project.generation))
        before = self.project
        if before and any(s.is_inactive and before.find(s.name) in before.active for s in project.services):
            words += "--yes",
        ended = self.use(project)
        status, output = self.jaco(*words)
        for _ in SHARED + ("own",) * len(project.services):
            if not (advice := re.search(r"first run: jaco (volume move .*)", output)):
                break
            self.has_moved_data = True
            self.must(*advice[1].split())
            self.ledger.starts.clear()
            status, output = self.jaco(*words)
        self.applied[-1].loss_s = read_loss_s(output)
        if status != 0 and re.search(REFUSALS, output) and self.find_current() != project:
            self.project = before
            self.ledger.remember(ended)
            return False
        if status != 0 and re.search(LACKS, output) and before and any(s.pieces for s in before.active):
            raise Impossible("the data is on one node, and the device or the bound directory on another")
        if status != 0 and not may_fail:
            raise Violation("apply", "it fails: %s" % output.strip().splitlines()[-2:], output=output)
        return True

    def set_visitors(self, are_present):
        """Only the simulator has them."""
        if not self.cluster.judge:
            self.say("# visitors " + ("write to each route" if are_present else "stay away"))
            self.cluster.set_visitors(are_present)

    def put_files(self):
        paths = {"absolute": ABSOLUTE, "bound": BOUND, "settings": REAL_SETTINGS if self.cluster.judge else SETTINGS}
        for piece, path in paths.items():
            self.cluster.put_files("n2", path)
            self.ledger.marks[piece][0] = 0
        self.say("# on n2: mkdir %s, each with a file" % " ".join(paths.values()))
        if not self.cluster.judge:
            self.cluster.put_files("n2", DEVICE)
            self.say("# n2 has " + DEVICE)

    # --- the judge ---

    def settle(self, seconds, check):
        def is_done():
            self.read_events()
            with contextlib.suppress(Violation):
                return check() or True
        self.say("sleep %d" % seconds)
        self.cluster.settle(seconds, is_done)
        self.read_events()
        self.check_images()
        check()
        self.cluster.write()
        self.read_events()

    def wait(self, seconds):
        """The whole time, also with real containers."""
        self.say("sleep %d" % seconds)
        self.cluster.settle(seconds, lambda: False)
        self.read_events()

    def recover(self):
        self.settle(SETTLE_S + sum(s.start_s for s in self.project.active), self.check_well)

    def check_images(self):
        """The containers of a broken or unfinished release and of its predecessor may run side by side."""
        revision = any(one.get("version") for one in self.ledger.running.values()) and self.find_revision()
        if revision and not self.is_releasing and not any(s.fault for s in revision.project.services):
            self.ledger.check_versions(revision.versions)

    def is_true_alarm(self, condition):
        if condition.get("code") in ("standby_missing", "standby_unfit"):
            return self.project.has_local_needs or self.project.may_be_scattered
        if condition.get("code") == "node_flaps":     # real histories skip the quiet minutes
            return self.failed_nodes.count(condition["node"]) >= 4
        has_old_copy = any("open" in command["words"] for command in condition.get("commands", ()))
        return tells_of_loss(condition) and (bool(self.ledger.losses) or not has_old_copy)  # else JACO cannot tell

    def check_well(self):
        self.ledger.check_state(Project(self.project.services + (self.guest,) * bool(self.guest)))
        self.ledger.check_values(self.project, self.values)
        status, output, _ = self.cluster.jaco("status", "--exit-code")
        if status != 0:
            alarms = self.list_alarms()
            if not alarms or not all(map(self.is_true_alarm, alarms)):
                raise Violation("alarm", "all runs, but status says: " + output.split("\n\n")[0], output=output)

    def list_alarms(self):
        return [row for row in self.get("status").get("conditions", ()) if row["is_fault"]]

    def check_outage_is_reported(self):
        down = [s.name for s in self.project.active if s.role == "server" and not self.ledger.releases_of(s.name)]
        if down and self.cluster.jaco("status", "--exit-code")[0] != NEEDS_ACTION:
            raise Violation("silence", "%s is down, and status reports no fault" % down[0])

    def check_loss_is_reported(self, n_before):
        if len(self.ledger.losses) > n_before and not any(map(tells_of_loss, self.list_alarms())):
            raise Violation("unreported", "%s has lost writes, and no alarm says so" % self.ledger.losses[-1])

    def check_outages(self):
        """One server under docker compose is down while it is away, and after a boot until the service has started."""
        for s in self.project.active:
            start_s = s.start_s + self.project.count_wait_s(s)
            back = max((f.ended for f in self.failures), default=self.cluster.now) + start_s + MARGIN_S
            homes = {node for node, ready, _ in self.availability.runs[s.name] if self.began < ready <= back}
            if s.role != "server" or (s.pieces and homes - self.homes[s.name]):
                continue        # its data was taken over before its server was back
            plain_s = sum(f.ended - f.began + start_s * (f.kind == "power") for f in self.failures)
            down_s = self.availability.count_down_s(s, self.began, self.cluster.now, self.failures)
            if down_s > plain_s + MARGIN_S:
                raise Violation("outage", "%s is down for %.0f s, and under docker compose for %.0f s" % (
                    s.name, down_s, plain_s))

    def check_requests(self, domains):
        """Unless two containers may share its data or its device, a service is away while it starts."""
        for s in self.project.active:
            old = self.before and self.before.find(s.name) or s
            has_own = old.own or self.ledger.has_mount(s.name, "/data/own")     # a rollback keeps an image's volume
            is_shared = (s.is_shared and self.before and self.before.find(s.name) and set(s.pieces) == set(old.pieces)
                         and self.before.generation == self.project.generation)
            wait_s = max(HOLD_S, s.start_s + 5 if (s.pieces and not is_shared) or s.has_device or has_own else 0)
            if s.domain in domains and (failed := self.availability.find_failed_requests(
                    s.domain, self.began, self.cluster.now, wait_s)):
                raise Violation("requests", "requests to %s are %s for %.2f s" % (s.domain, *failed))

    def begin_step(self, name):
        self.happened.append(name)
        if name != "follow_advice":
            self.output = ""
        self.begin_part()

    def begin_part(self):
        """Of a step.  Each is judged alone."""
        self.ledger.starts.clear()
        self.ledger.may_lose.clear()
        self.has_moved_data = False
        self.reset_step()
        n_losses = len(self.ledger.losses)
        self.last_checks.append(lambda: self.check_loss_is_reported(n_losses))

    def end_step(self):
        """Only the simulator's clock is exact enough for outages, and only it has traffic."""
        if self.is_over:
            return
        self.recover()
        for check in self.last_checks:
            check()
        if self.cluster.judge:
            migrations = {name for s in self.project.active for name, kind in s.depends if kind == "completed"}
            self.cluster.compare(self.project, migrations if "roll_back" in self.happened else ())  # it runs none
        elif self.failures:
            self.check_outages()
