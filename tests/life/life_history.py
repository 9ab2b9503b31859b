# SPDX-License-Identifier: Apache-2.0
"""Histories as text, the choice of the next step, the pairs that were covered, and shrinking.  No I/O.

A history is a list of words such as "move_db cut:2& restore_db!1".  :N selects a server or a daemon.  !N kills the
step's command after it has printed N lines.  & starts the next step without waiting for this one."""
import collections
import re
from random import Random

KILL_SHARE, OVERLAP_SHARE = 0.15, 0.15


class Entry(collections.namedtuple("Entry", "name choice kill_after overlaps", defaults=(0, None, False))):
    def __str__(self):
        return "".join((self.name, ":%d" % self.choice if self.choice else "",
                        "" if self.kill_after is None else "!%d" % self.kill_after, "&" * self.overlaps))


def parse(text):
    history = []
    for word in text.split():
        found = re.fullmatch(r"([a-z_]+)(?::(\d+))?(?:!(\d+))?(&?)", word)
        if not found:
            raise ValueError("%r is not a step; write NAME[:N][!N][&]" % word)
        history.append(Entry(found[1], int(found[2] or 0), found[3] and int(found[3]), bool(found[4])))
    return history


def show(history):
    return " ".join(map(str, history))


class Coverage:
    """Ordered pairs of steps: the second one ran later in the same life.  Also counts those that ran back to back."""

    def __init__(self, names):
        self.names = sorted(names)
        self.steps, self.pairs, self.neighbours = set(), set(), set()

    def add(self, before, name):
        self.steps.add(name)
        self.pairs.update((entry.name, name) for entry in before)
        self.neighbours.update((entry.name, name) for entry in before[-1:])

    def gain(self, before, name):
        """A step that never ran comes first."""
        return (len({(entry.name, name) for entry in before} - self.pairs) +
                sum((entry.name, name) not in self.neighbours for entry in before[-1:]) +
                len(self.names) * (name not in self.steps))

    def missing(self):
        """First step -> the steps that never followed it."""
        rows = {first: [then for then in self.names if (first, then) not in self.pairs] for first in self.names}
        return {first: row for first, row in rows.items() if row}


def choose(random, steps, before, coverage, is_avoided=lambda history: False):
    """The next entry, from @steps; a step is likelier the more new pairs it covers.  None if all are avoided.

    Each step draws its own lot, so a step that is added to the test changes a seed's history only where it wins."""
    draw = random.random()

    def lot(step):
        weight = step.weight * (1 + coverage.gain(before, step.name)) ** 2
        return Random("%r %s" % (draw, step.name)).expovariate(weight)
    for step in sorted(steps, key=lot):
        entry = Entry(step.name, random.randrange(1, 60) if step.has_choice else 0,
                      random.randrange(4) if step.has_command and random.random() < KILL_SHARE else None,
                      step.may_overlap and not (before and before[-1].overlaps) and random.random() < OVERLAP_SHARE)
        for form in (entry, Entry(entry.name, entry.choice)):
            if not is_avoided(before + [form]):
                return form
    return None


def shrink(history, fails):
    """The shortest history found for which fails() holds.  A trial is slow, and most faults need one or two steps, so
    those come first.  Then ever smaller parts are removed, and finally kills and overlaps."""
    tried = {show(history): True}

    def attempt(candidate):
        if show(candidate) not in tried:
            tried[show(candidate)] = fails(candidate)
        return tried[show(candidate)]

    last_round = 2 if len(history) > 1 and history[-2].overlaps else 1
    if attempt(history[-last_round:]):
        history = history[-last_round:]
    size = max(1, (len(history) - 1) // 2)
    while size:
        start = 0
        while start < len(history) - 1:
            candidate = history[:start] + history[min(start + size, len(history) - 1):]
            if attempt(candidate):
                history = candidate
            else:
                start += size
        size //= 2
    if len(history) == 2 and history[0].overlaps and attempt([history[0]._replace(overlaps=False)]):
        history = [history[0]._replace(overlaps=False)]
    for i in range(len(history)):
        for change in ({"kill_after": None}, {"overlaps": False}):
            candidate = history[:i] + [history[i]._replace(**change)] + history[i + 1:]
            if attempt(candidate):
                history = candidate
    return history
