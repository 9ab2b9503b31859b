# SPDX-License-Identifier: Apache-2.0
"""What containers may see and do.  Pure: it reads their reports, and knows nothing about JACO's records.

A container reports the marks that it finds in each mount, and adds one to those that are writable.  So the ledger has
every write, and a container that misses one runs on the wrong data.  In the simulator it also writes between its marks,
and reports the time of the newest write that it finds."""
import collections
import math

from generated_outage import subtract
from generated_project import SHARED

ROUNDING_S = 0.0015     # as in the comparison of simulator/disk.c
LAST = "last"   # among the marks: the last write of a container that has ended

# New data has the marks @least, and none beyond @most.  Both map a mark to its time.
Replacement = collections.namedtuple("Replacement", "least most is_rollback")


class Violation(Exception):
    """@rule and @piece stay the same while a history is shrunk.  @output: that of a command that has failed."""

    def __init__(self, rule, text, piece=None, output=""):
        super().__init__("%s: %s" % (rule, text))
        self.rule, self.piece, self.output = rule, piece, output


def piece_of(event, target):
    name = target.rpartition("/")[2]
    return name if name in SHARED else "%s of %s" % (name, event["env"]["SERVICE"])


def written(event):
    return {piece_of(event, target) for target, mount in event["mounts"].items()
            if mount["is_writable"]} - event.get("forgotten", set())


class Ledger:
    def __init__(self):
        self.marks = collections.defaultdict(dict)      # by piece: the time of each mark
        self.writers = collections.defaultdict(list)    # by piece: the starts of those that have written to it
        self.may_lose = {}                              # by piece: the seconds that a takeover may lose now
        self.losses = []                                # the pieces that have lost writes in a takeover
        self.expected = {}                              # by piece: the Replacement in progress
        self.former = collections.defaultdict(list)     # by piece: when its data was replaced, and its marks then
        self.undone = collections.defaultdict(set)      # by piece: the marks that restores have taken back
        self.given_up = collections.defaultdict(set)    # the same for rollbacks, which another one may take back
        self.now = 0
        self.running = {}                               # by container: its start
        self.started, self.starts, self.completed = [], collections.Counter(), set()

    def forget(self, piece, but=None):
        """Its next container gets another volume, so the running one is no second writer.  Returns the marks."""
        for one in self.running.values():
            if one["id"] != but:
                one["forgotten"] = one.get("forgotten", set()) | {piece}
        return self.marks.pop(piece, {})

    def remember(self, marks):
        """Reverts forget() for each piece of @marks."""
        for piece, earlier in marks.items():
            self.marks[piece].update(earlier)
        for one in self.running.values():
            one["forgotten"] = one.get("forgotten", set()) - set(marks)

    def list_marks(self, piece):
        return set(self.marks[piece]) - {LAST}

    def expect(self, piece, marks):
        """The data is being replaced.  Once a container has found just @marks, none may find the previous data."""
        times = {mark: self.marks[piece].get(mark, 0) for mark in marks}
        self.expected[piece] = Replacement(times, times, False)

    def expect_time(self, piece, time):
        """A rollback has printed that the data returns to @time, in whole seconds."""
        marks = next((marks for ended, marks in self.former[piece] if ended >= time), self.marks[piece])
        least, most = ({mark: written for mark, written in marks.items() if mark != LAST and written < until}
                       for until in (time, time + 1))
        self.expected[piece] = Replacement(least, most, True)

    def expect_former(self, piece):
        """The last replacement is taken back."""
        times = {mark: time for mark, time in self.former[piece][-1][1].items() if mark != LAST}
        self.undone[piece] -= set(times)
        self.expected[piece] = Replacement(times, times, False)

    def rewind(self, piece, but=None):
        if new := self.expected.pop(piece, None):
            gone = self.given_up if new.is_rollback else self.undone
            gone[piece] = (gone[piece] | self.list_marks(piece)) - set(new.most)
            self.given_up[piece] -= set(new.most)
            self.former[piece].append((self.now, self.forget(piece, but)))
            self.marks[piece] = dict(new.least)

    def find_source(self, piece):
        """The volume of the last writer that has started."""
        return self.writers[piece][-1]["mounts"]["/data/" + piece]["source"]

    def allow_takeover(self, pieces, seconds):
        self.may_lose.update(dict.fromkeys(pieces, seconds))

    def count_writing_s(self, piece, since, until):
        """For how long containers have written to it between these times."""
        spans = [(one["time"], one.get("ended", math.inf)) for one in self.writers[piece]]
        return until - since - sum(end - start for start, end in subtract([(since, until)], spans))

    def check_piece(self, event, target):
        """After a takeover, the ledger has what the container found."""
        piece, found = piece_of(event, target), set(event["found"][target])
        new = self.expected.get(piece)
        if event["event"] == "start" and new and set(new.least) <= found <= set(new.most):
            self.rewind(piece, but=event["id"])
            self.marks[piece].update((mark, new.most[mark]) for mark in found)
        if found & self.undone[piece] or found & self.given_up[piece]:
            raise Violation("data", "%s runs on %s with the copy of %s that was replaced" % (
                event["env"]["SERVICE"], event["node"], piece), piece=piece)
        marks, newest = self.marks[piece], event.get("until", {}).get(target)
        lost = [time for mark, time in marks.items()
                if (mark not in found if mark != LAST else newest is not None and time > newest + ROUNDING_S)]
        if not lost:
            return
        self.marks[piece] = {mark: time for mark, time in marks.items() if mark in found}
        seconds = self.count_writing_s(piece, newest or min(lost), max(lost))
        which = "the last %.0f s of" % seconds if self.marks[piece] else "any"
        text = "%s runs on %s without %s writes to %s" % (event["env"]["SERVICE"], event["node"], which, piece)
        if not self.marks[piece] or piece not in self.may_lose:
            raise Violation("data", text, piece=piece)
        self.losses.append(piece)
        if seconds > self.may_lose[piece]:
            raise Violation("loss", "%s; the limit is %d s" % (text, self.may_lose[piece]), piece=piece)

    def check_data(self, event):
        for target, mount in event["mounts"].items():
            self.check_piece(event, target)
            if mount["is_writable"]:
                self.marks[piece_of(event, target)][event["mark"]] = event["time"]
                self.writers[piece_of(event, target)] += [event] * (event["event"] != "write")

    def check_writers(self, event):
        service = event["env"]["SERVICE"]
        for other in self.running.values():
            for piece in written(other) & written(event):
                is_twin = other["env"]["SERVICE"] == service and other["id"] != event["id"]
                may_share = "SHARES" in event["env"] or "SHARES" in other["env"]
                if (is_twin and not may_share) or other["node"] != event["node"]:
                    raise Violation("writers", "%s on %s and %s on %s write to %s" % (
                        service, event["node"], other["env"]["SERVICE"], other["node"], piece), piece=piece)

    def take_upload(self, event):
        """A container that drains still writes to the copy that was replaced."""
        start = self.running[event["id"]]
        for piece in written(event):
            later = [marks for ended, marks in self.former[piece] if ended >= start["time"]]
            for marks in [self.marks[piece]] if piece in written(start) else later[:1]:
                marks[event["mark"]] = event["time"]

    def take(self, event):
        env, self.now = event["env"], event["time"]
        if event["event"] == "refusal":
            return
        if event["event"] == "upload":
            self.take_upload(event)
            return
        if event["event"] in ("exit", "pause"):
            start = self.running.pop(event["id"], None)
            if start:
                start["ended"] = event["time"]
                for piece in written(start):
                    self.marks[piece][LAST] = event["time"]
            if event.get("status") == 0 and env["ROLE"] == "task":
                self.completed.add((env["SERVICE"], env["RELEASE"]))
            return
        if event["event"] in ("start", "resume"):
            self.running[event["id"]] = event
        if event["event"] == "start":
            self.started.append(event)
            self.starts[env["SERVICE"]] += 1
        self.check_data(event)
        self.check_writers(event)

    def releases_of(self, service):
        """Of its running containers."""
        return sorted(one["env"]["RELEASE"] for one in self.running.values() if one["env"]["SERVICE"] == service)

    def has_mount(self, service, target):
        return any(target in one["found"] for one in self.running.values() if one["env"]["SERVICE"] == service)

    def nodes_of(self, service):
        return {one["node"] for one in self.running.values() if one["env"]["SERVICE"] == service}

    def check_versions(self, versions):
        """@versions: by service, that of the current revision.  A new service or image name may get any."""
        for one in self.running.values():
            service = one["env"]["SERVICE"]
            if one.get("version") and versions.setdefault(service, one["version"]) != one["version"]:
                raise Violation("image", "%s runs version %d on %s instead of %d" % (
                    service, one["version"], one["node"], versions[service]))

    def list_running(self, s):
        return [one for one in self.running.values() if one["env"]["SERVICE"] == s.name]

    def check_values(self, project, values):
        """@values: those of `jaco env set`."""
        for s in project.active:
            expected = {name: values.get(name, "") for name in ("KEY", "NOTE") if s.has_keys}
            if s.version:
                expected.update(TAG=values.get("TAG", str(s.version)), MODE="", RELEASE=str(s.release))
            found = [{**one["env"], "TAG": one.get("image_name", "").rpartition(":")[2]}
                     for one in self.list_running(s)]
            # Surplus containers drain: the older ones, or those of a release that was rolled back.
            for env in sorted(found, key=lambda env: expected.items() <= env.items())[-s.replicas:]:
                for name in sorted(name for name in expected if env.get(name) != expected[name]):
                    raise Violation("promise", "%s has %s=%s instead of %r" % (
                        s.name, name, env.get(name), expected[name]))

    def check_state(self, project):
        """Whatever came before, the same files give the same containers."""
        for name in sorted({one["env"]["SERVICE"] for one in self.running.values()} - {s.name for s in project.active}):
            raise Violation("state", "%s still runs" % name)
        for s in project.active:
            wanted = [str(s.release)] * s.replicas * (s.role == "server")
            if self.releases_of(s.name) != wanted:
                raise Violation("state", "%s runs the releases %s instead of %s" % (
                    s.name, self.releases_of(s.name), wanted))
            if s.role == "task" and (s.name, str(s.release)) not in self.completed:
                raise Violation("state", "release %d of the task %s has not run" % (s.release, s.name))
