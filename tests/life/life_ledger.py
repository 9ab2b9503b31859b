# SPDX-License-Identifier: Apache-2.0
"""What a database or a volume must contain, from the writes that clients recorded and the restores.  No I/O."""
import collections
import math

Write = collections.namedtuple("Write", "name start end is_acknowledged")
Restore = collections.namedtuple("Restore", "content start end may_be_later")


def describe(names, words):
    return "%d %s (%s)" % (len(names), words, ", ".join(sorted(names)[:3])) if names else None


class Ledger:
    def __init__(self, content=()):
        self.content = set(content)     # as it was last read
        self.writes = []                # that were not in it
        self.restores = []              # that may have happened since
        self.is_replaced = False        # one of them certainly has
        self.ends = {}                  # of all writes, by name
        self.at_risk = set()            # that a takeover may have lost since

    def record(self, write):
        self.writes.append(write)
        self.ends[write.name] = write.end

    def allow_loss(self, since, until):
        self.at_risk |= {name for name, end in list(self.ends.items()) if since <= end <= until}

    def begin_restore(self, content, start, may_be_later=False):
        """Until it is confirmed, the data may be all old or all new.  @may_be_later: it replays the WAL too."""
        self.restores.append(Restore(set(content), start, math.inf, may_be_later))
        return len(self.restores) - 1

    def confirm_restore(self, index, end):
        self.restores[index] = self.restores[index]._replace(end=end)
        self.is_replaced = True

    def acknowledged(self, after, before):
        return {w.name for w in list(self.writes) if w.is_acknowledged and w.start > after and w.end < before}

    def fault_if_kept(self, found, read_at):
        expected = (self.content | self.acknowledged(-math.inf, read_at)) - self.at_risk
        return describe(expected - found, "acknowledged writes are lost")

    def fault_if_restored(self, found, read_at, restore):
        older = self.content | {w.name for w in list(self.writes) if w.end < restore.start}
        extra = set() if restore.may_be_later else found & older - restore.content
        return (describe(restore.content - found, "items of the backup are missing") or
                describe(self.acknowledged(restore.end, read_at) - self.at_risk - found,
                         "writes after the restore are lost") or
                describe(extra, "items are not in the backup"))

    def fault_of(self, found, read_at, may_be_kept):
        faults = [self.fault_if_kept(found, read_at)] if may_be_kept else []
        faults += [self.fault_if_restored(found, read_at, restore) for restore in self.restores]
        return "; and ".join(faults) if all(faults) else None

    def fault_of_backup(self, found, started_at):
        """Why a backup that started at that time is incomplete, or None."""
        return self.fault_of(found, started_at, may_be_kept=True)

    def check(self, found, read_at):
        """Why the data that was read is wrong, or None.  Correct data is the base of the next check."""
        fault = self.fault_of(found, read_at, may_be_kept=not self.is_replaced)
        if not fault:
            count = len(self.writes)    # clients append meanwhile
            self.writes[:count] = [w for w in self.writes[:count] if w.end >= read_at]
            self.content, self.restores, self.is_replaced, self.at_risk = set(found), [], False, set()
        return fault
