# SPDX-License-Identifier: Apache-2.0
"""A plugin of pytest that reports each outcome to the runner at once, as a line of JSON in the file --outcomes."""
import json
import re
import subprocess
import time
from collections.abc import Generator
from typing import Any

import pytest

REASON_CHARS = 600
SANITIZER = re.compile(r"Sanitizer|runtime error:")
DEADLINE = re.compile(r"\s*assert [^,]*(time\.(monotonic|time)\(\) <|\.wait_for\()")
WAIT_HELPERS = ("wait", "wait_for")


def is_timeout(excinfo: pytest.ExceptionInfo[BaseException]) -> bool:
    """Did a wait give up?  An assertion of the condition that it was waiting for is not a timeout."""
    if excinfo.errisinstance((TimeoutError, subprocess.TimeoutExpired)):
        return True
    if not excinfo.errisinstance(AssertionError):
        return False
    last = excinfo.traceback[-1]
    statement = str(last.statement)
    return bool(DEADLINE.match(statement)) or (last.name in WAIT_HELPERS and statement.lstrip().startswith("raise "))


class Reporter:
    def __init__(self, path: str) -> None:
        self.path = path

    def write(self, report: pytest.TestReport | pytest.CollectReport) -> None:
        line = {"test": report.nodeid, "outcome": report.outcome, **getattr(report, "facts", {})}
        if report.skipped:
            line["reason"] = str(report.longrepr)
        with open(self.path, "a") as file:
            print(json.dumps(line), file=file)

    @pytest.hookimpl(hookwrapper=True)  # type: ignore[misc]
    def pytest_runtest_makereport(self, item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
        report = (yield).get_result()
        if not report.failed or not call.excinfo:
            return
        # A fixture that failed raises the same exception for each test that uses it.
        now = time.monotonic()
        began, ended = vars(call.excinfo.value).setdefault("failed_during", (now - call.duration, now))
        text = "\n".join([report.longreprtext, *(content for _, content in report.sections)])
        place = next((entry for entry in reversed(call.excinfo.traceback) if entry.path == item.path), None)
        report.facts = {"began": began, "ended": ended, "is_timeout": is_timeout(call.excinfo),
                        "has_sanitizer_report": bool(SANITIZER.search(text)),
                        "reason": ("line %d: " % (place.lineno + 1) if place else "") +
                        " ".join(call.excinfo.exconly().split())[:REASON_CHARS]}

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed or (not hasattr(report, "wasxfail") and (report.skipped or report.when == "call")):
            self.write(report)

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if not report.passed:
            self.write(report)

    def pytest_sessionfinish(self) -> None:
        with open(self.path, "a") as file:
            print(json.dumps({"test": "", "outcome": "finished"}), file=file)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--outcomes", help="append the outcomes to this file")


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Reporter(config.getoption("outcomes")))
