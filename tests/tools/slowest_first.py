# SPDX-License-Identifier: Apache-2.0
"""A plugin of pytest that starts the slowest files first: one that starts last would keep the other workers waiting.

The file tests/durations has the seconds of each test file.  With JACO_RECORD_DURATIONS=1, a run updates the rows of
the files in which no test failed."""
import collections
import fcntl
import os
import pathlib

import pytest

TABLE = pathlib.Path("tests/durations")  # below the current directory, like the paths in it
UNKNOWN_S = 60
MARK = "newer_engine"  # these tests of a file run in another suite than the rest

measured: dict[str, float] = collections.defaultdict(float)
failed = set()


def parse(text):
    return {row: int(seconds) for seconds, row in (line.split(None, 1) for line in text.splitlines())}


def row_of(path, keywords):
    return os.path.relpath(path) + (" " + MARK) * (MARK in keywords)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    known = parse(TABLE.read_text()) if TABLE.exists() else {}
    totals = collections.Counter()
    for path, row in {(item.path, row_of(item.path, item.keywords)) for item in items}:
        totals[path] += known.get(row, UNKNOWN_S)
    items.sort(key=lambda item: -totals[item.path])


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    (yield).get_result().row = row_of(item.path, item.keywords)


def pytest_runtest_logreport(report):
    row = getattr(report, "row", None)  # the report of a crashed worker has none
    if row:
        measured[row] += report.duration
        if report.failed:
            failed.add(row)


def pytest_sessionfinish(session):
    if os.environ.get("JACO_RECORD_DURATIONS") != "1" or hasattr(session.config, "workerinput") or not TABLE.exists():
        return
    with TABLE.open("r+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)  # suites run side by side
        table = {**parse(file.read()), **{row: round(measured[row]) for row in measured.keys() - failed}}
        file.seek(0)
        file.writelines("%4d %s\n" % (table[row], row) for row in sorted(table) if os.path.exists(row.split()[0]))
        file.truncate()
