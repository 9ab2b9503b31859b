# SPDX-License-Identifier: Apache-2.0
"""Runs one job and counts its outcomes.

A failure stands, with one exception: every failed test of the file ran into a timeout while the machine was measurably
paused, and none has a sanitizer report.  The file then runs again.  A test that passes there is listed, and counts
neither as passed nor as failed."""
import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable

from suite_jobs import Job, Kind
from suite_machine import PAUSE_S, CpuClock, CpuGroups, Pauses, in_memory

LIMIT_S = 900       # for a job, beyond three times its recorded time
TEARDOWN_S = 60     # after the limit or an interrupt
POLL_S = 0.2
PYTEST = ["-p", "suite_plugin", "-p", "no:cacheprovider", "--rootdir=.", "-q", "-rfEs", "--durations=20",
          "--durations-min=10"]
MESON_COUNT = re.compile(r"^([A-Za-z ]+): +(\d+) *$", re.M)
MESON_FAILURE = re.compile(r"^ *\d+/\d+ (?:\S+ / )?(.*?) +(?:FAIL|TIMEOUT|ERROR|UNEXPECTEDPASS) ", re.M)
NO_TESTS = 5  # pytest's status for a file whose tests are off by default
# Docker runs its own program about four times for each container, and each run collects garbage while it starts.
# Collecting less often saves a tenth of the CPU time of a test with containers.
# On busy cores, further threads of a Go program mostly wake each other.
GO_SETTINGS = {"GOGC": "400", "GOMAXPROCS": "1"}


def say(text: str) -> None:
    """In one write, since threads share the output."""
    sys.stdout.write(text + "\n")
    sys.stdout.flush()


@dataclasses.dataclass
class Outcome:
    """A line of suite_plugin.py."""
    test: str
    outcome: str = "failed"
    reason: str = "see its output"
    began: float = 0
    ended: float = 0
    is_timeout: bool = False
    has_sanitizer_report: bool = False

    def describe(self) -> str:
        return "failed: %s: %s" % (self.test, self.reason)


@dataclasses.dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    optional: int = 0  # the skipped tests that need servers which Debian 12 lacks
    listed: list[str] = dataclasses.field(default_factory=list)  # the tests that failed or ran again
    wall_s: float = 0
    cpu_s: float | None = None


class Worker:
    """run() may be called by several threads at a time."""

    def __init__(self, build: str, is_once: bool, counts_cpu: bool) -> None:
        self.is_once, self.counts_cpu = is_once, counts_cpu
        self.logs = pathlib.Path(build, "logs")
        self.logs.mkdir(parents=True, exist_ok=True)
        self.temp = pathlib.Path(tempfile.mkdtemp(prefix="jc", dir="/tmp"))  # short: a socket's path has 107 bytes
        self.cache = tempfile.TemporaryDirectory(prefix="jaco-check-")  # for files that several jobs would build
        self.seed = str(random.randrange(1 << 32))
        self.groups, self.pauses = CpuGroups(), Pauses()
        self.is_interrupted = threading.Event()

    def close(self) -> None:
        self.groups.remove()
        self.cache.cleanup()
        if not any(self.temp.iterdir()):
            self.temp.rmdir()

    def log_of(self, job: Job) -> pathlib.Path:
        return self.logs / (re.sub(r"^tests/|\.py\b", "", job.name).replace("/", "-").replace(" ", "-") + ".log")

    def seed_of(self, job: Job) -> dict[str, str]:
        return {job.seed_variable: os.environ.get(job.seed_variable) or self.seed} if job.seed_variable else {}

    def environment_of(self, job: Job) -> dict[str, str]:
        if job.kind != Kind.PYTEST:
            return dict(os.environ)
        path = os.pathsep.join(filter(None, [os.path.dirname(os.path.abspath(__file__)), os.environ.get("PYTHONPATH")]))
        env = dict(os.environ, PYTHONPATH=path, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", **GO_SETTINGS, **self.seed_of(job))
        env["JACO_RUN_CACHE"] = self.cache.name
        env.pop("CI", None)  # the tests have terminals
        env.pop("PYTHONDONTWRITEBYTECODE", None)  # or each job would compile the rigs again
        return env

    def execute(self, job: Job, options: list[str], poll: Callable[[], None] = lambda: None) -> int:
        """The exit status.  timeout(1) makes a process group, and passes signals on to it."""
        log = self.log_of(job)
        limit_s = 0 if job.is_background else LIMIT_S + 3 * job.row.wall_s  # 0: none
        limit = ["timeout", "--verbose", "-s", "INT", "-k", str(TEARDOWN_S), str(limit_s)]
        with log.open("a") as output:
            process = subprocess.Popen(self.groups.launcher(log.stem, job.weight) + limit + job.command + options,
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                       env=self.environment_of(job))
        while process.poll() is None:
            if self.is_interrupted.wait(POLL_S):
                process.send_signal(signal.SIGINT)
                process.wait()
            poll()
        return process.returncode

    def run_command(self, job: Job) -> Result:
        status = self.execute(job, [])
        text, result = self.log_of(job).read_text(errors="replace"), Result()
        is_counted = job.kind == Kind.PREPARE
        if job.kind == Kind.MESON:
            counts = collections.Counter({word: int(number) for word, number in MESON_COUNT.findall(text)})
            is_counted = "Ok" in counts
            result = Result(counts["Ok"] + counts["Expected Fail"],
                            counts["Fail"] + counts["Unexpected Pass"] + counts["Timeout"], counts["Skipped"])
            result.listed = ["failed: %s: %s" % (job.name, name) for name in dict.fromkeys(MESON_FAILURE.findall(text))]
        elif job.kind == Kind.LINT and (last := re.search(r"^(\d+) passed, (\d+) failed\n\Z", text, re.M)):
            is_counted, result = True, Result(int(last[1]), int(last[2]))
        if status != 0 or not is_counted:
            result.failed = result.failed or 1
            result.listed = result.listed or [Outcome(job.name, reason="ended with status %d" % status).describe()]
        for line in result.listed:
            say(line)
        return result

    def run_pytest_once(self, job: Job, temp: pathlib.Path) -> list[Outcome]:
        """If pytest itself fails, that is a failure too."""
        outcomes: list[Outcome] = []

        def add(outcome: Outcome) -> None:
            outcomes.append(outcome)
            if outcome.outcome == "failed":
                say(outcome.describe())

        with tempfile.NamedTemporaryFile() as file:
            def read_new_lines() -> None:
                file.seek(0)
                for line in file.read().split(b"\n")[len(outcomes):-1]:
                    add(Outcome(**json.loads(line)))

            status = self.execute(job, [*PYTEST, "--outcomes=" + file.name, "--basetemp=%s" % temp], read_new_lines)
            read_new_lines()
        kinds = {outcome.outcome for outcome in outcomes}
        if "finished" not in kinds or status not in ((1,) if "failed" in kinds else (0, NO_TESTS)):
            add(Outcome(job.name, reason="pytest ended with status %d" % status))
        return outcomes

    def paused_s(self, failure: Outcome) -> float:
        return self.pauses.seconds_between(failure.began, failure.ended)

    def is_due_to_pause(self, failure: Outcome) -> bool:
        return failure.is_timeout and not failure.has_sanitizer_report and self.paused_s(failure) >= PAUSE_S

    def run_pytest(self, job: Job, temp: pathlib.Path) -> Result:
        first = self.run_pytest_once(job, temp / "1")
        failures = [outcome for outcome in first if outcome.outcome == "failed"]
        skips = [outcome for outcome in first if outcome.outcome == "skipped"]
        failed = {failure.test for failure in failures}
        result = Result(len(tests_with("passed", first) - failed), len(failures), len(skips),  # a teardown may fail
                        sum("micromamba is missing" in skip.reason for skip in skips))
        if failures and job.may_rerun and not self.is_once and all(map(self.is_due_to_pause, failures)):
            say("running %s again: the machine was paused" % job.name)
            again = self.run_pytest_once(job, temp / "2")
            result.failed = len((failed - tests_with("passed", again)) | tests_with("failed", again))
            result.listed = ["rerun: %s timed out while the machine was paused for %.0f s"
                             % (failure.test, self.paused_s(failure)) for failure in failures]
        if result.failed:
            result.listed += [failure.describe() for failure in failures]
        result.listed += ["skipped: %s: %s" % (skip.test, skip.reason)
                          for skip in skips if "micromamba is missing" not in skip.reason]
        if not failures:
            shutil.rmtree(temp / "1", ignore_errors=True)
        return result

    def run_file(self, job: Job, temp: pathlib.Path) -> Result:
        temp.mkdir()
        with in_memory(temp) if job.is_in_memory else contextlib.nullcontext():
            result = self.run_pytest(job, temp)
        if not any(temp.iterdir()):
            temp.rmdir()
        return result

    def run(self, job: Job, number: int) -> Result:
        self.log_of(job).write_text("")
        began, clock = time.monotonic(), CpuClock() if self.counts_cpu else None
        result = self.run_file(job, self.temp / str(number)) if job.kind == Kind.PYTEST else self.run_command(job)
        result.wall_s, result.cpu_s = time.monotonic() - began, clock.stop() if clock else None
        return result


def tests_with(outcome: str, outcomes: list[Outcome]) -> set[str]:
    return {each.test for each in outcomes if each.outcome == outcome}
