# SPDX-License-Identifier: Apache-2.0
"""One life of the company: its steps run one after the other, or two at a time, and the judge has the last word."""
import concurrent.futures
import time

import life_steps_app  # noqa: F401
import life_steps_cluster  # noqa: F401
import life_steps_data  # noqa: F401
import life_steps_faults  # noqa: F401
import life_steps_log  # noqa: F401
import life_steps_migration  # noqa: F401
import life_steps_reboot  # noqa: F401
import life_steps_standby  # noqa: F401
from lab import NOT_YET
from life_history import choose
from life_judge import Judge
from life_step import ALONE, SERVERS, STEPS, Act, Violation

OVERLAP_AFTER_S = 1


def may_overlap(first, second):
    kinds = STEPS[first].kind, STEPS[second].kind
    return ALONE not in kinds and kinds != (SERVERS, SERVERS)


class Life:
    def __init__(self, company):
        self.company, self.history, self.judge = company, [], Judge(company)

    def begin(self):
        """The servers boot, so even this can break a rule."""
        self.company.begin_life()
        self.judge.verdict()

    def act(self, entry, is_alone):
        self.company.say(str(entry))
        try:
            STEPS[entry.name].run(Act(self.company, entry, is_alone))
        except (AssertionError, *NOT_YET) as e:     # of a command that only reads
            raise Violation(5, "%s could not continue: %r" % (entry.name, e)) from e

    def play(self, entries):
        """One step, or two that overlap, and the verdict.  Raises Violation."""
        self.history += entries
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = []
            for entry in entries[:-1]:
                runs.append(pool.submit(self.act, entry, False))
                time.sleep(OVERLAP_AFTER_S)
            self.act(entries[-1], not runs)
            for run in runs:
                run.result()
        self.judge.verdict()

    def replay(self, history):
        """Steps that do not apply are left out: shrinking may have removed what they need."""
        history = list(history)
        while history:
            entries = [history.pop(0)]
            if entries[0].overlaps and history and may_overlap(entries[0].name, history[0].name):
                entries.append(history.pop(0))
            entries = [entry for entry in entries if STEPS[entry.name].applies(self.company)]
            if entries:
                self.play(entries)

    def play_random(self, random, coverage, is_avoided, without=()):
        steps = [step for step in STEPS.values() if step.name not in without and step.applies(self.company)]
        entries = [choose(random, steps, self.history, coverage, is_avoided)]
        if entries[0].overlaps:
            second = choose(random, [step for step in steps if may_overlap(entries[0].name, step.name)],
                            self.history + entries, coverage, is_avoided)
            entries = entries + [second] if second else [entries[0]._replace(overlaps=False)]
        for i, entry in enumerate(entries):
            coverage.add(self.history + entries[:i], entry.name)
        self.play(entries)
