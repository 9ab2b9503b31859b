# SPDX-License-Identifier: Apache-2.0
"""Judges the CPU seconds of a run's tests, so that a new slow test must displace another.

Machines differ by a factor of two.  The median job tells how slow this one is beside the one that recorded
tests/durations, and the measured seconds are scaled by that.  Builds and downloads depend on caches, and do not count.
"""
import statistics
from typing import NamedTuple

from suite_jobs import Job, Kind

BUDGETS_CPU_S = {"short": 900, "all": 7000}
TOLERANCE = 1.15  # for a measurement: runs vary, and on a fresh machine the tests also build their images
LEAST_CPU_S = 5  # a smaller row is mostly rounding
GROWN_JOBS = 5


class Cost(NamedTuple):
    cpu_s: float  # on the machine of the table
    slowness: float
    grown: list[Job]  # those that exceed their rows the most


def weigh(measured: dict[Job, float]) -> Cost:
    tests = {job: cpu_s for job, cpu_s in measured.items() if job.kind != Kind.PREPARE}
    slowness = statistics.median([cpu_s / job.row.cpu_s for job, cpu_s in tests.items()
                                  if job.row.cpu_s >= LEAST_CPU_S] or [1])
    growth = {job: cpu_s / slowness - job.row.cpu_s for job, cpu_s in tests.items()}
    grown = sorted((job for job in tests if growth[job] >= 1), key=lambda job: -growth[job])
    return Cost(sum(tests.values()) / slowness, slowness, grown[:GROWN_JOBS])
