# SPDX-License-Identifier: Apache-2.0
"""The tools of contrib/check: which failures stand, how they are counted, and which tests a change selects.
SIGSTOP plays the pause of the machine."""
import pathlib
import subprocess
import sys

import pytest

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
# `once(fail)` fails in the first run only, so any rerun would hide the failure.
PRELUDE = """
import os, pathlib, signal, time
import pytest

def pause():
    runner = int(pathlib.Path("runner").read_text())
    os.kill(runner, signal.SIGSTOP)
    time.sleep(3)
    os.kill(runner, signal.SIGCONT)
    time.sleep(0.5)

def wait_for(probe):
    if not probe():
        raise AssertionError("it did not happen")

def time_out():
    wait_for(lambda: False)

def lose_write():
    assert 1 == 2

def once(*steps):
    mark = pathlib.Path(steps[-1].__name__)
    if not mark.exists():
        mark.touch()
        for step in steps:
            step()
"""
PAUSED = "def test_a(tmp_path):\n    (tmp_path / 'log').touch()\n    once(pause, time_out)\n"


def run(directory, source, *options, once=()):
    """The exit status and the lines of output."""
    (directory / "test_it.py").write_text(PRELUDE + source)
    done = subprocess.run(["sh", "-c", 'echo $$ >runner; exec "$@"', "sh", sys.executable, TOOLS / "run_suite.py",
                           *once, directory / "temp", *options, "--", "test_it.py"],
                          cwd=directory, capture_output=True, text=True, timeout=300, check=False)
    return done.returncode, done.stdout.splitlines()


def test_timeout_during_a_pause_is_rerun_and_listed_but_not_counted_as_passed(tmp_path):
    status, lines = run(tmp_path, PAUSED + "def test_b(): pass\n", "-n", "1")
    assert (status, lines[-1]) == (0, "1 passed, 0 failed, 0 skipped"), lines
    assert lines[-2].startswith("rerun: test_it.py::test_a timed out while the machine was paused for ")
    assert "E           AssertionError: it did not happen" in lines
    assert list((tmp_path / "temp").rglob("log")) and list((tmp_path / "temp-again").rglob("log"))


def test_fixture_that_times_out_during_a_pause_is_rerun_with_all_its_tests(tmp_path):
    status, lines = run(tmp_path, "@pytest.fixture(scope='module')\ndef host(): once(pause, time_out)\n"
                                  "def test_a(host): pass\ndef test_b(host): pass\n")
    assert (status, lines[-1]) == (0, "0 passed, 0 failed, 0 skipped"), lines


@pytest.mark.parametrize("source, failed", [
    pytest.param("def test_a(): pause()\ndef test_b(): once(time_out)\n", 1, id="timeout after the pause"),
    pytest.param("def test_a(): once(pause, lambda: wait_for(lose_write))\n", 1, id="invariant"),
    pytest.param("SEED = os.environ.get('JACO_%s')\n" % "IT_SEED" + PAUSED, 1, id="seeded"),
    pytest.param("def test_a(): once(lambda: print('ERROR: Address' + 'Sanitizer'), pause, time_out)\n", 1,
                 id="sanitizer"),
    pytest.param(PAUSED + "def test_b(): once(lose_write)\n", 2, id="another failure"),
    pytest.param(PAUSED + "    time_out()\n", 1, id="fails again"),
    pytest.param("def test_a(): once(lambda: os._exit(0))\n", 1, id="pytest dies"),
    pytest.param("def test_a(:\n", 2, id="not collected"),
])
def test_any_other_failure_fails_the_run(tmp_path, source, failed):
    status, lines = run(tmp_path, source)
    assert status == 1 and lines[-1].endswith(" passed, %d failed, 0 skipped" % failed), lines


def test_once_disables_the_rerun(tmp_path):
    status, lines = run(tmp_path, PAUSED, once=["--once"])
    assert (status, lines[-1]) == (1, "0 passed, 1 failed, 0 skipped"), lines


def test_expected_failure_is_neither_failed_nor_skipped(tmp_path):
    status, lines = run(tmp_path, "@pytest.mark.xfail\ndef test_a(): lose_write()\ndef test_b(): pytest.xfail()\n"
                                  "def test_c(): pytest.skip()\ndef test_d(): pass\n")
    assert (status, lines[-1]) == (0, "1 passed, 0 failed, 1 skipped"), lines


def test_slowest_files_start_first_and_a_run_records_the_durations(tmp_path, monkeypatch):
    (tmp_path / "tests").mkdir()
    table = tmp_path / "tests/durations"
    table.write_text("  1 test_fast.py\n900 test_slow.py\n 50 test_failing.py\n  7 test_gone.py\n  8 other\n")
    (tmp_path / "other").touch()
    for name, end in (("fast", "time.sleep(1)"), ("slow", ""), ("new", ""), ("failing", "assert 0")):
        (tmp_path / ("test_%s.py" % name)).write_text(
            "import time\ndef test_a():\n    print('%s', file=open('order', 'a'))\n    %s\n" % (name, end))
    monkeypatch.setenv("JACO_RECORD_DURATIONS", "1")
    subprocess.run([TOOLS / "run_suite.py", tmp_path / "temp", "-n", "1", "--dist", "loadfile", "--", "."],
                   cwd=tmp_path, timeout=300, check=False)
    assert (tmp_path / "order").read_text().split() == ["slow", "new", "failing", "fast"]
    seconds = {row: int(number) for number, row in map(str.split, table.read_text().splitlines())}
    assert seconds.pop("test_fast.py") >= 1 and seconds.pop("test_slow.py") < 900 and seconds.pop("test_new.py") >= 0
    assert seconds == {"test_failing.py": 50, "other": 8}


def changed_tests(*paths):
    return subprocess.run([TOOLS / "changed-tests"], input="".join("%s\n" % path for path in paths),
                          capture_output=True, text=True, check=True).stdout.split()


def test_change_of_a_daemon_selects_its_files_only():
    assert changed_tests("daemons/schedd/release/job.c", "README.md", "tests/integration/dnsd/test_dns.py",
                         "tests/integration/dnsd/test_deleted.py") == [
        "tests/integration/dnsd/test_dns.py", "tests/integration/schedd/test_schedd.py"]


def test_change_of_a_rig_selects_the_files_that_import_it():
    assert changed_tests("tests/integration/dns_peers.py") == ["tests/integration/dnsd/test_dns_peers.py"]


def test_every_directory_of_the_product_selects_files_that_exist():
    top = TOOLS.parent.parent
    for directory in {path.parent for part in ("daemons", "cli", "libjaco") for path in (top / part).rglob("*.c")}:
        files = changed_tests(directory.relative_to(top) / "any.c")
        assert files and all((top / file).exists() for file in files), (directory, files)
