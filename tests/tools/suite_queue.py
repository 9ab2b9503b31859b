# SPDX-License-Identifier: Apache-2.0
"""Decides which job starts next, and estimates the time left.  It reads no clock and starts nothing."""
from suite_jobs import Job, Kind

MAX_JOBS = 12  # jobs that mostly wait still need memory and ports, and all may wake up at once
# Of the cores.  Machines differ by a factor of two, and a cluster that lacks CPU time runs into timeouts.  So recorded
# shares start jobs only up to MIN_LOAD.  Above that, the measured load must be below MAX_LOAD.
MIN_LOAD, MAX_LOAD = 0.4, 0.8
SMOOTHING_S = 8
# A test that needs so much has packaged servers, whose load comes in bursts that its average share hides.
HEAVY_CPU_S = 200


def is_heavy(job: Job) -> bool:
    return job.kind == Kind.PYTEST and job.row.cpu_s >= HEAVY_CPU_S


class Queue:
    """The real applications start first.  Then the longest job does: at the end, it would leave cores idle."""

    def __init__(self, jobs: list[Job], cores: int) -> None:
        self.cores = cores
        self.dependents = {job: [other for other in jobs if job.name in other.needs] for job in jobs}
        self.waiting = sorted(jobs, key=lambda job: (not job.name.startswith("tests/apps/"),
                                                     -job.row.wall_s - self.seconds_after(job)))
        self.running: dict[Job, float] = {}  # with the time of its start
        self.succeeded: set[str] = set()
        self.load = 0.0  # the part of the machine that is busy, on average
        self.limited_s = 0.0  # for how long the load has kept jobs waiting

    def seconds_after(self, job: Job) -> int:
        """The longest chain of jobs that wait for this one."""
        return max((other.row.wall_s + self.seconds_after(other) for other in self.dependents[job]), default=0)

    def observe(self, load: float, seconds: float) -> None:
        """That part of the machine was busy for that long."""
        self.load += (load - self.load) * min(1, seconds / SMOOTHING_S)
        self.limited_s += seconds * (self.load >= MAX_LOAD and bool(self.waiting))

    def start_next(self, now: float) -> Job | None:
        """A job starts while the running ones leave room.  Background jobs need none, nor do preparations: a download
        waits while a build computes."""
        shares = [job.row.share for job in self.running if not job.is_background]
        has_room = (sum(shares) < MIN_LOAD * self.cores or self.load < MAX_LOAD) and len(shares) < MAX_JOBS
        for job in self.waiting:
            if is_heavy(job) and sum(map(is_heavy, self.running)) >= self.cores:
                continue
            if self.succeeded.issuperset(job.needs) and (has_room or job.is_background or job.kind == Kind.PREPARE):
                self.waiting.remove(job)
                self.running[job] = now
                if not job.is_background:
                    # until it shows in the average, which a brief job does only in part
                    self.load += job.row.share / self.cores * min(1, job.row.wall_s / SMOOTHING_S)
                return job
        return None

    def finish(self, job: Job, has_failed: bool) -> list[Job]:
        """Returns the jobs that cannot run because this one failed."""
        del self.running[job]
        if has_failed:
            return self.drop_dependents(job)
        self.succeeded.add(job.name)
        return []

    def drop_dependents(self, job: Job) -> list[Job]:
        dropped = [other for other in self.dependents[job] if other in self.waiting]
        self.waiting = [other for other in self.waiting if other not in dropped]
        return dropped + [indirect for other in dropped for indirect in self.drop_dependents(other)]

    def seconds_left(self, now: float) -> float:
        """The cores, the number of jobs or the longest chain set the limit."""
        left = {job: max(0, job.row.wall_s - (now - self.running.get(job, now)))
                for job in [*self.running, *self.waiting]}
        cpu_s = sum(seconds * job.row.share for job, seconds in left.items())
        return max(cpu_s / self.cores, sum(left.values()) / MAX_JOBS,
                   *(seconds + self.seconds_after(job) for job, seconds in left.items()))
