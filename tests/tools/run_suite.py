#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Selects the jobs of contrib/check, runs them and reports.  contrib/check describes the arguments."""
import argparse
import contextlib
import os
import queue
import re
import signal
import subprocess
import sys
import threading
import time
import traceback

import suite_jobs
from suite_budget import BUDGETS_CPU_S, TOLERANCE, weigh
from suite_jobs import Job, Kind
from suite_machine import CpuClock, LoadMeter
from suite_queue import Queue
from suite_worker import Result, Worker, say

HEARTBEAT_S, TICK_S = 60, 0.25
OUTPUT_LINES = 60
LISTED_LINES = 40
NOISE = re.compile(r".* OK +[0-9.]+s|\[\d+/\d+\] ")  # meson's passed tests and ninja's progress
CHANGED_FILES = """base=$(git merge-base HEAD main) &&
{ git diff --name-only "$base"; git ls-files --others --exclude-standard; } | tests/tools/changed-tests"""


class CannotRun(Exception):
    pass


def select(options: argparse.Namespace, jobs: dict[str, Job]) -> list[Job]:
    subjects = options.subjects
    if options.fast:
        subjects += ["source", "unit", "golden", "sim", "lint", "fuzz-replay"]
    if options.changed:
        changed = subprocess.run(CHANGED_FILES, shell=True, stdout=subprocess.PIPE, text=True)
        if changed.returncode != 0:
            raise CannotRun("cannot compare this tree with the branch main")
        subjects += ["source", "unit", "golden", *changed.stdout.split()]
    if not subjects:
        options.run = options.run or "short"
        return suite_jobs.select_run(options.run, jobs)
    if options.run:
        raise CannotRun("--%s selects its own jobs, and cannot be combined with others" % options.run)
    chosen = []
    for subject in subjects:
        found = [job for job in jobs.values() if (job.subject + "/").startswith(os.path.relpath(subject) + "/")]
        if not found:
            raise CannotRun("%s is not a test file, a directory with tests or a job of tests/durations" % subject)
        chosen += found
    return suite_jobs.add_needs(list(dict.fromkeys(chosen)), jobs)


def can_count_cpu(is_required: bool) -> bool:
    """It needs root, and a container may forbid it."""
    try:
        CpuClock().stop()
    except OSError:
        if is_required:
            raise
        return False
    return True


def clock_time(seconds: float) -> str:
    return "%d:%02d" % divmod(round(seconds), 60)


class Run:
    def __init__(self, jobs: list[Job], worker: Worker) -> None:
        self.worker, self.total, self.began = worker, len(jobs), time.monotonic()
        self.queue = Queue(jobs, suite_jobs.CORES)
        self.shown_at = self.began
        self.results: dict[Job, Result] = {}
        self.ended: queue.SimpleQueue[tuple[Job, Result]] = queue.SimpleQueue()

    def work(self, job: Job, number: int) -> None:
        try:
            result = self.worker.run(job, number)
        except Exception as error:  # or the run would wait for this job forever
            traceback.print_exc()
            result = Result(failed=1, listed=["failed: %s: %r" % (job.name, error)])
        self.ended.put((job, result))

    def show_progress(self, text: str) -> None:
        now = self.shown_at = time.monotonic()
        say("[%s, %s left, %d/%d] %s" % (clock_time(now - self.began), clock_time(self.queue.seconds_left(now)),
                                         len(self.results), self.total, text))

    def finish(self, job: Job, result: Result) -> None:
        self.results[job] = result
        dropped = self.queue.finish(job, result.failed > 0)
        log = self.worker.log_of(job)
        if result.failed and log.exists() and not self.worker.is_interrupted.is_set():
            lines = [line for line in log.read_text(errors="replace").splitlines() if not NOISE.match(line)]
            say("\n".join(["--- the end of %s" % log, *lines[-OUTPUT_LINES:], "---"]))
        if dropped:
            result.listed.append("not run: %d jobs that need %s" % (len(dropped), job.name))
        cpu = "" if result.cpu_s is None else ", %.0f s of CPU" % result.cpu_s
        self.show_progress("%s %s (%.0f s%s)" % ("FAILED" if result.failed else "ok", job.name, result.wall_s, cpu))

    def run_jobs(self) -> None:
        self.show_progress("the output of each job is in %s" % self.worker.logs)
        meter = LoadMeter()
        while True:
            while not self.worker.is_interrupted.is_set() and (job := self.queue.start_next(time.monotonic())):
                threading.Thread(target=self.work, args=(job, self.total - len(self.queue.waiting))).start()
            if not self.queue.running:
                return
            with contextlib.suppress(queue.Empty):
                self.finish(*self.ended.get(timeout=TICK_S))
            self.queue.observe(*meter.read())
            if time.monotonic() > self.shown_at + HEARTBEAT_S:
                self.show_progress("running: " + ", ".join(os.path.basename(job.name) for job in self.queue.running))

    def record(self) -> None:
        """Only complete runs of a file count.  What a build or a download costs depends on the caches."""
        suite_jobs.record({job: (result.wall_s, result.cpu_s) for job, result in self.results.items()
                           if job.kind != Kind.PREPARE and result.cpu_s is not None
                           and not (result.listed or result.skipped)})

    def repeat_command(self, jobs: list[Job]) -> str:
        settings = {name: seed for job in jobs for name, seed in self.worker.seed_of(job).items()}
        if self.worker.logs.parent.name != "build-check":
            settings["BUILD_DIR"] = str(self.worker.logs.parent)
        return " ".join(["sudo"] * (os.geteuid() == 0) + ["%s=%s" % pair for pair in settings.items()]
                        + ["contrib/check", *dict.fromkeys(job.subject for job in jobs)])

    def fits_budget(self, name: str | None) -> bool:
        """A run with failures says nothing about the cost of its tests."""
        if name is None or name not in BUDGETS_CPU_S or self.queue.waiting or any(
                result.listed or result.cpu_s is None for result in self.results.values()):
            return True
        cost = weigh({job: result.cpu_s or 0 for job, result in self.results.items()})
        say("the tests took %.0f of their %d CPU seconds; this machine needs %.2f times as long"
            % (cost.cpu_s, BUDGETS_CPU_S[name], cost.slowness))
        if cost.cpu_s <= BUDGETS_CPU_S[name] * TOLERANCE:
            return True
        say("failed: the run is over its budget. Make a test cheaper, or delete one. These have grown the most: "
            + ", ".join(job.name for job in cost.grown))
        return False

    def report(self, name: str | None, may_skip: bool) -> bool:
        """Has the run succeeded?  @name: None for a list of jobs."""
        results = self.results.values()
        passed, failed, skipped, optional = (sum(getattr(result, count) for result in results)
                                             for count in ("passed", "failed", "skipped", "optional"))
        cpu = ", and %.0f s of CPU" % sum(result.cpu_s or 0 for result in results) if self.worker.counts_cpu else ""
        say("%d jobs took %s%s; for %s, the machine was too busy for more jobs" % (
            len(results), clock_time(time.monotonic() - self.began), cpu, clock_time(self.queue.limited_s)))
        failed += not self.fits_budget(name)
        if self.worker.temp.exists():
            say("the files of the failed tests are kept in %s" % self.worker.temp)
        if optional:
            say("%d tests were skipped: install micromamba to test MySQL, MongoDB, Valkey and Gitea" % optional)
        for line in [line for result in results for line in result.listed][:LISTED_LINES]:
            say(line)
        incomplete = [job for job, result in self.results.items()
                      if not may_skip and result.skipped > (0 if name == "all" else result.optional)]
        bad = [job for job, result in self.results.items() if result.failed or job in incomplete]
        if incomplete:
            say("a test that must run here was skipped")
        if self.worker.is_interrupted.is_set():
            say("interrupted: %d jobs did not start" % len(self.queue.waiting))
        elif bad:
            say("to repeat: " + self.repeat_command(bad))
        say("%d passed, %d failed, %d skipped" % (passed, failed, skipped))
        has_tests = any(job.kind != Kind.PREPARE for job in self.results)
        return not (bad or failed) and (passed > 0 or not has_tests) and not self.worker.is_interrupted.is_set()


def main() -> int:
    parser = argparse.ArgumentParser(prog="contrib/check", allow_abbrev=False)
    runs = parser.add_mutually_exclusive_group()
    for name in "all", "long", "extra":
        runs.add_argument("--" + name, dest="run", action="store_const", const=name)
    for flag in "--fast", "--changed", "--once", "--dry-run":
        parser.add_argument(flag, action="store_true")
    parser.add_argument("subjects", nargs="*", metavar="JOB")
    options = parser.parse_intermixed_args()
    build = os.path.normpath(os.environ.get("BUILD_DIR") or ("build" if options.changed else "build-check"))
    is_recording = os.environ.get("JACO_RECORD_DURATIONS") == "1"
    try:
        jobs = select(options, suite_jobs.list_jobs(build))
        if os.geteuid() != 0 and any(job.kind == Kind.PYTEST for job in jobs):
            raise CannotRun("these tests need root. Use sudo, or run contrib/check --fast")
        counts_cpu = can_count_cpu(is_required=is_recording)
    except (CannotRun, OSError) as error:
        say("%s\n0 passed, 1 failed, 0 skipped" % error)
        return 1
    if options.dry_run:
        return 0
    worker = Worker(build, options.once, counts_cpu)
    for signo in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        if signo != signal.SIGHUP or signal.getsignal(signo) != signal.SIG_IGN:  # nohup
            signal.signal(signo, lambda *_: worker.is_interrupted.set())
    run = Run(jobs, worker)
    try:
        run.run_jobs()
    except BaseException:
        worker.is_interrupted.set()
        raise
    finally:
        worker.close()
    if is_recording:
        run.record()
    return 0 if run.report(options.run, may_skip=options.fast) else 1


if __name__ == "__main__":
    sys.exit(main())
