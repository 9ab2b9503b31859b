# SPDX-License-Identifier: Apache-2.0
"""Judges the data of a service after the loss of its node, from the writes that were acknowledged.  No I/O."""
import collections

# @writer identifies one start of the server that acknowledged it.
Ack = collections.namedtuple("Ack", "name start end writer")


def find_two_writers(acks):
    """Two servers were in use at once if each got a write after the other had acknowledged one."""
    first_end, last_start = {}, {}
    for ack in acks:
        first_end[ack.writer] = min(ack.end, first_end.get(ack.writer, ack.end))
        last_start[ack.writer] = max(ack.start, last_start.get(ack.writer, ack.start))
    return next(("%s and %s both acknowledged writes" % (a, b) for a in first_end for b in first_end
                 if a < b and last_start[a] > first_end[b] and last_start[b] > first_end[a]), None)


def lost_seconds(acks, found):
    """From the first lost write to the last."""
    lost = [ack for ack in acks if ack.name not in found]
    return max(ack.end for ack in lost) - min(ack.start for ack in lost) if lost else 0


def find_fault(acks, found, most_seconds):
    """Why @found, the names in the data, is wrong; or None."""
    lost = [ack for ack in acks if ack.name not in found]
    if "damaged" in found:
        return "the data is damaged"
    if lost and (not most_seconds or lost_seconds(acks, found) > most_seconds):
        return "%d writes of %.0f s are lost, such as %s" % (len(lost), lost_seconds(acks, found), lost[0].name)
    for gap in lost:
        later = next((ack for ack in acks if ack.writer == gap.writer and ack.start > gap.end and ack.name in found),
                     None)
        if later:
            return "the copy is not of one moment: it has %s, but not the earlier %s" % (later.name, gap.name)
    return find_two_writers(acks)
