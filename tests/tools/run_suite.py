#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs pytest for contrib/check and counts the outcomes.  The last line is "N passed, N failed, N skipped".

    run_suite.py [--once] TEMP [PYTEST-OPTION...] -- TEST...

A failure stands, with one exception: every failed test ran into a timeout while the machine was measurably paused, and
none is seeded or has a sanitizer report.  Their files then run again, in TEMP-again.  A test that passes there is
listed, and counts neither as passed nor as failed.  --once disables this.

pytest also loads this file as a plugin, which describes the failures."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time

import pytest

SUITE_S = 3900
TICK_S = 0.1
PAUSE_S = 2  # a shorter pause explains no timeout
REASON_CHARS = 600
# Docker runs its own program about four times for each container, and each run collects garbage while it starts.
# Collecting less often saves a tenth of the CPU time of a test with containers.
GOGC = "400"
SEEDED = re.compile(r"\bJACO_\w*SEED\b")
SANITIZER = re.compile(r"Sanitizer|runtime error:")
DEADLINE = re.compile(r"\s*assert [^,]*(time\.(monotonic|time)\(\) <|\.wait_for\()")
WAIT_HELPERS = ("wait", "wait_for")

# --- the plugin ---


def is_timeout(excinfo):
    """Did a wait give up?  An assertion of the condition that it was waiting for is not a timeout."""
    if excinfo.errisinstance((TimeoutError, subprocess.TimeoutExpired)):
        return True
    if not excinfo.errisinstance(AssertionError):
        return False
    last = excinfo.traceback[-1]
    statement = str(last.statement)
    return bool(DEADLINE.match(statement)) or (last.name in WAIT_HELPERS and statement.lstrip().startswith("raise "))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if not report.failed or not call.excinfo:
        return
    # A fixture that failed raises the same exception for each test that uses it.
    now = time.monotonic()
    began, ended = vars(call.excinfo.value).setdefault("failed_during", (now - call.duration, now))
    text = "\n".join([report.longreprtext, *(content for _, content in report.sections)])
    place = next((entry for entry in reversed(call.excinfo.traceback) if entry.path == item.path), None)
    report.facts = {"path": str(item.path), "began": began, "ended": ended, "is_timeout": is_timeout(call.excinfo),
                    "is_seeded": bool(SEEDED.search(item.path.read_text())),
                    "has_sanitizer_report": bool(SANITIZER.search(text)),
                    "reason": ("line %d: " % (place.lineno + 1) if place else "") +
                    " ".join(call.excinfo.exconly().split())[:REASON_CHARS]}


def pytest_addoption(parser):
    parser.addoption("--outcomes", help="write the outcomes to this file, as JSON")


def pytest_terminal_summary(terminalreporter, config):
    if hasattr(config, "workerinput"):
        return
    stats = terminalreporter.stats
    failures = [{"test": report.nodeid, **getattr(report, "facts", {})}
                for report in stats.get("failed", []) + stats.get("error", [])]
    pathlib.Path(config.getoption("outcomes")).write_text(json.dumps({
        "passed": [report.nodeid for report in stats.get("passed", [])], "skipped": len(stats.get("skipped", [])),
        "failures": failures}))

# --- the runner ---


def watch_pauses(pauses):
    """Append (begin, end) for each time that this thread could not run.  Load does not delay a real-time thread."""
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:
        pass  # it sleeps nearly always, so the default scheduler prefers it too
    before = time.monotonic()
    while True:
        time.sleep(TICK_S)
        now = time.monotonic()
        if now - before >= PAUSE_S + TICK_S:
            pauses.append((before, now))
        before = now


def paused_s(failure, pauses):
    return sum(max(0, min(end, failure["ended"]) - max(begin, failure["began"])) for begin, end in pauses)


def may_rerun(failure, pauses):
    return (failure.get("is_timeout", False) and not failure["is_seeded"] and not failure["has_sanitizer_report"] and
            paused_s(failure, pauses) >= PAUSE_S)


def run_pytest(temp, arguments):
    """Its outcomes.  If pytest itself fails, that is a failure too."""
    path = os.pathsep.join(filter(None, [os.path.dirname(os.path.abspath(__file__)), os.environ.get("PYTHONPATH")]))
    with tempfile.NamedTemporaryFile("r") as file:
        status = subprocess.run(
            ["timeout", str(SUITE_S), sys.executable, "-m", "pytest", "-p", "run_suite", "-p", "slowest_first",
             "-p", "no:cacheprovider", "--outcomes=" + file.name, "--basetemp=" + temp, "-q", "-rfEs", "--durations=20",
             "--durations-min=10", *arguments], env=dict(os.environ, PYTHONPATH=path, GOGC=GOGC),
            check=False).returncode
        written = file.read()
    outcomes = json.loads(written) if written else {"passed": [], "skipped": 0, "failures": []}
    if not written or status != (1 if outcomes["failures"] else 0):
        print("pytest ended with status %d" % status)
        outcomes["failures"].append({"test": "pytest"})
    return outcomes


def rerun(temp, options, failures, pauses):
    """The number of failures that remain."""
    tests = {failure["test"] for failure in failures}
    print("running the failed files again; the first run's files stay in %s" % temp, flush=True)
    # whole files: a test may need what an earlier one has made
    again = run_pytest(temp + "-again", options + sorted({failure["path"] for failure in failures}))
    for failure in failures:
        print("rerun: %s timed out while the machine was paused for %.0f s"
              % (failure["test"], paused_s(failure, pauses)))
    return len((tests - set(again["passed"])) | {failure["test"] for failure in again["failures"]})


def main(argv):
    is_once = argv[:1] == ["--once"]
    if "--" not in argv[is_once + 1:]:
        sys.exit(__doc__)
    split = argv.index("--")
    temp, options, tests = argv[is_once], argv[is_once + 1:split], argv[split + 1:]
    pauses = []
    threading.Thread(target=watch_pauses, args=(pauses,), daemon=True).start()
    first = run_pytest(temp, options + tests)
    failures = first["failures"]
    failed = len(failures)
    if failures and not is_once and all(may_rerun(failure, pauses) for failure in failures):
        failed = rerun(temp, options, failures, pauses)
    for failure in failures if failed else []:
        print("failed: %s: %s" % (failure["test"], failure.get("reason", "see above")))
    passed = set(first["passed"]) - {failure["test"] for failure in failures}  # a teardown may fail after a pass
    print("%d passed, %d failed, %d skipped" % (len(passed), failed, first["skipped"]))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
