# SPDX-License-Identifier: Apache-2.0
"""Decides which job starts next, and estimates the time left.  It reads no clock and starts nothing."""
from suite_jobs import Job

MAX_JOBS = 10  # jobs that mostly wait still need memory and ports, and all may wake up at once
MAX_LOAD = 0.8  # of the cores.  Shares are averages, and a cluster that lacks CPU time at its peaks runs into timeouts


class Queue:
    """The longest job starts first: one that started last would leave the other cores idle."""

    def __init__(self, jobs: list[Job], cores: int) -> None:
        self.cores = cores
        self.dependents = {job: [other for other in jobs if job.name in other.needs] for job in jobs}
        self.waiting = sorted(jobs, key=lambda job: -job.row.wall_s - self.seconds_after(job))
        self.running: dict[Job, float] = {}  # with the time of its start
        self.succeeded: set[str] = set()

    def seconds_after(self, job: Job) -> int:
        """The longest chain of jobs that wait for this one."""
        return max((other.row.wall_s + self.seconds_after(other) for other in self.dependents[job]), default=0)

    def start_next(self, now: float) -> Job | None:
        """A job starts while the recorded CPU shares of the running ones leave room.  Background jobs need none."""
        shares = [job.row.share for job in self.running if not job.is_background]
        has_room = sum(shares) < MAX_LOAD * self.cores and len(shares) < MAX_JOBS
        for job in self.waiting:
            if self.succeeded.issuperset(job.needs) and (has_room or job.is_background):
                self.waiting.remove(job)
                self.running[job] = now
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
