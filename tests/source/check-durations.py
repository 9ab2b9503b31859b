#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each run of contrib/check fits its budget, so a new slow test must displace another.  Every row of tests/durations
belongs to a job: a renamed file would otherwise leave the short run unnoticed."""
import os
import sys

import source

sys.path.insert(0, str(source.ROOT / "tests/tools"))
import suite_jobs  # noqa: E402
from suite_budget import BUDGETS_CPU_S, weigh  # noqa: E402


def main() -> None:
    os.chdir(source.ROOT)
    verdict, jobs = source.Verdict(), suite_jobs.list_jobs("build")
    for name, row in suite_jobs.read_table().items():
        verdict.checked += 1
        if name not in jobs:
            verdict.wrong(suite_jobs.TABLE, "there is no job '%s'. Rename or delete its row" % name)
        if row.run not in ("short", "long", "extra"):
            verdict.wrong(suite_jobs.TABLE, "the run of '%s' must be short, long or extra" % name)
    for run, budget_s in BUDGETS_CPU_S.items():
        cpu_s = weigh({job: job.row.cpu_s for job in suite_jobs.select_run(run, jobs)}).cpu_s
        print("the run '%s' takes %d of %d CPU seconds" % (run, cpu_s, budget_s))
        if cpu_s > budget_s:
            verdict.wrong(suite_jobs.TABLE, "the run '%s' is over its budget. Make a test cheaper, or delete one" % run)
    verdict.end(least=100)


main()
