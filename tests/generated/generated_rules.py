# SPDX-License-Identifier: Apache-2.0
"""What containers may see and do.  Pure: it reads their reports, and knows nothing about JACO's records.

A container reports the marks that it finds in each mount, and adds one to those that are writable.  So the ledger has
every write, and a container that misses one runs on the wrong data."""
import collections

from generated_project import SHARED

COPY_AGE_S = 130    # a standby of files is copied once a minute in the simulator


class Violation(Exception):
    """@rule stays the same while a history is shrunk.  @facts are for generated_known.py."""

    def __init__(self, rule, text, **facts):
        super().__init__("%s: %s" % (rule, text))
        self.rule, self.facts = rule, facts


def piece_of(event, target):
    name = target.rpartition("/")[2]
    return name if name in SHARED else "%s of %s" % (name, event["env"]["SERVICE"])


class Ledger:
    def __init__(self):
        self.marks = collections.defaultdict(dict)      # by piece: the time of each mark
        self.at_risk = collections.defaultdict(set)     # those that a takeover may lose
        self.unbound, self.homes = set(), {}            # anonymous volumes of tasks, and their last nodes
        self.running = {}                               # by container: its start
        self.starts, self.completed = collections.Counter(), set()

    def forget(self, piece):
        """Its next container gets another volume, so the running one is no second writer."""
        self.marks.pop(piece, None)
        for one in self.running.values():
            one["forgotten"] = one.get("forgotten", set()) | {piece}

    def allow_takeover(self, pieces, lost_at):
        for piece in pieces:
            self.at_risk[piece] |= {mark for mark, time in self.marks[piece].items() if time > lost_at - COPY_AGE_S}

    def check_data(self, event):
        service = event["env"]["SERVICE"]
        for target, found in event["found"].items():
            piece, is_writer = piece_of(event, target), event["mounts"][target]["is_writable"]
            missing = set(self.marks[piece]) - set(found)
            if piece in self.unbound and self.homes.setdefault(piece, event["node"]) != event["node"]:
                self.homes[piece] = event["node"]
                self.at_risk[piece] |= set(self.marks[piece])
            if missing - self.at_risk[piece]:
                raise Violation("data", "%s runs on %s with %d of the %d writes to %s" % (
                    service, event["node"], len(self.marks[piece]) - len(missing), len(self.marks[piece]), piece),
                    service=service, piece=piece, node=event["node"])
            if is_writer:
                self.marks[piece] = {mark: time for mark, time in self.marks[piece].items() if mark not in missing}
                self.marks[piece][event["mark"]] = event["time"]

    def check_writers(self, event):
        def written(one):
            return {piece_of(one, target) for target, mount in one["mounts"].items()
                    if mount["is_writable"]} - one.get("forgotten", set())
        service = event["env"]["SERVICE"]
        for other in self.running.values():
            for piece in written(other) & written(event):
                is_twin = other["env"]["SERVICE"] == service and other["id"] != event["id"]
                if is_twin or other["node"] != event["node"]:
                    raise Violation("writers", "%s on %s and %s on %s write to %s" % (
                        service, event["node"], other["env"]["SERVICE"], other["node"], piece),
                        service=service, piece=piece)

    def take(self, event):
        env = event["env"]
        if event["event"] == "exit":
            self.running.pop(event["id"], None)
            if event["status"] == 0 and env["ROLE"] == "task":
                self.completed.add((env["SERVICE"], env["RELEASE"]))
            return
        if event["event"] == "start":
            self.running[event["id"]] = event
            self.starts[env["SERVICE"]] += 1
        self.check_data(event)
        self.check_writers(event)

    def releases_of(self, service):
        """Of its running containers."""
        return sorted(one["env"]["RELEASE"] for one in self.running.values() if one["env"]["SERVICE"] == service)

    def nodes_of(self, service):
        return {one["node"] for one in self.running.values() if one["env"]["SERVICE"] == service}

    def check_state(self, project):
        """Whatever came before, the same files give the same containers."""
        for name in sorted({one["env"]["SERVICE"] for one in self.running.values()} - {s.name for s in project.active}):
            raise Violation("state", "%s still runs" % name, service=name)
        for s in project.active:
            wanted = [str(s.release)] * s.replicas * (s.role == "server")
            if self.releases_of(s.name) != wanted:
                raise Violation("state", "%s runs the releases %s instead of %s" % (
                    s.name, self.releases_of(s.name), wanted), service=s.name)
            if s.role == "task" and (s.name, str(s.release)) not in self.completed:
                raise Violation("state", "release %d of the task %s has not run" % (s.release, s.name), service=s.name)
