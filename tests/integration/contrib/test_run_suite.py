# SPDX-License-Identifier: Apache-2.0
"""contrib/check in a miniature project: which jobs run and when, which failures stand, and how they are counted.
SIGSTOP plays the pause of the machine."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import pytest

from waiting import wait_for

TOP = pathlib.Path(__file__).resolve().parents[3]
TOOLS = TOP / "tests/tools"
sys.path.append(str(TOOLS))
from suite_budget import weigh  # noqa: E402
from suite_jobs import Job, Kind, Row  # noqa: E402
from suite_machine import LoadMeter  # noqa: E402
from suite_queue import MAX_JOBS, Queue  # noqa: E402

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, as contrib/check does")

IT = "tests/integration/test_it.py"
MESON = """project('small')
foreach suite : ['source', 'unit', 'golden', 'sim', 'fuzz-replay']
    test('the ' + suite, find_program('sh'), args: ['-c', '! test -e ../break-' + suite], suite: suite)
endforeach
run_target('fuzz-targets', command: 'true')
run_target('programs', command: 'true')
"""
# `once(fail)` fails in the first run only, so any rerun would hide the failure.
PRELUDE = """
import os, pathlib, signal, time
import pytest

def pause():
    runner = int(pathlib.Path("lock").read_text().split()[-1].rstrip(")"))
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


class Project:
    """The real contrib/check, .ci/run and runner, with a lock of their own."""

    def __init__(self, top):
        self.top = top
        for name in "contrib/check", ".ci/run", "tests/tools/run_suite.py":
            self.write(name, (TOP / name).read_text())
        for module in TOOLS.glob("suite_*.py"):
            shutil.copy(module, top / "tests/tools")
        self.write("meson.build", MESON)
        self.write("meson_options.txt", "option('faults', type: 'boolean')\noption('fuzz', type: 'boolean')\n")
        self.write("contrib/packages", "")
        self.write("contrib/lint", "#!/bin/sh\necho 3 passed, 0 failed\n")
        self.write("tests/tools/with-engines", '#!/bin/sh\nshift\nENGINE=new exec "$@"\n')
        self.write("tests/durations", "")
        self.env = {"PATH": os.environ["PATH"], "JACO_CHECK_LOCK": str(top / "lock")}
        self.kept = []

    def write(self, name, text):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text)
        (self.top / name).chmod(0o755)

    def start(self, command):
        return subprocess.Popen("exec env " + command, shell=True, cwd=self.top, env=self.env, stdout=subprocess.PIPE,
                                text=True)

    def finish(self, process):
        """The exit status and the lines of output."""
        output = process.communicate(timeout=300)[0]
        self.kept += map(pathlib.Path, re.findall(r"^the files .* are kept in (/tmp/jc\w+)$", output, re.M))
        return process.returncode, output.splitlines()

    def run(self, command):
        return self.finish(self.start(command))

    def check(self, source, options=""):
        self.write(IT, PRELUDE + source)
        return self.run("contrib/check %s %s" % (options, IT))


@pytest.fixture
def project(tmp_path):
    made = Project(tmp_path)
    yield made
    for directory in made.kept:
        shutil.rmtree(directory)

# --- failures ---


def test_timeout_during_a_pause_is_rerun_and_listed_but_not_counted_as_passed(project):
    status, lines = project.check(PAUSED + "def test_b(): pass\n")
    assert (status, lines[-1]) == (0, "1 passed, 0 failed, 0 skipped"), lines
    assert lines[-2].startswith("rerun: %s::test_a timed out while the machine was paused for " % IT)
    assert "AssertionError: it did not happen" in (project.top / "build-check/logs/integration-test_it.log").read_text()
    assert len(list(project.kept[0].glob("*/*/test_a0/log"))) == 2


def test_fixture_that_times_out_during_a_pause_is_rerun_with_all_its_tests(project):
    status, lines = project.check("@pytest.fixture(scope='module')\ndef host(): once(pause, time_out)\n"
                                  "def test_a(host): pass\ndef test_b(host): pass\ndef test_c(): pass\n")
    assert (status, lines[-1]) == (0, "1 passed, 0 failed, 0 skipped"), lines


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
def test_any_other_failure_fails_the_run(project, source, failed):
    status, lines = project.check(source)
    assert status == 1 and lines[-1].endswith(" passed, %d failed, 0 skipped" % failed), lines


def test_once_disables_the_rerun(project):
    status, lines = project.check(PAUSED, "--once")
    assert (status, lines[-1]) == (1, "0 passed, 1 failed, 0 skipped"), lines


@pytest.mark.parametrize("reason, expected", [("micromamba is missing", 0), ("needs something", 1)])
def test_only_micromamba_excuses_a_skip_and_expected_failures_are_not_counted(project, reason, expected):
    status, lines = project.check("@pytest.mark.xfail\ndef test_a(): lose_write()\ndef test_b(): pytest.xfail()\n"
                                  "def test_c(): pytest.skip(%r)\ndef test_d(): pass\n" % reason)
    assert (status, lines[-1]) == (expected, "1 passed, 0 failed, 1 skipped"), lines


def test_failures_end_with_one_command_that_repeats_them_with_their_seed(project):
    project.write("break-unit", "")
    status, lines = project.check("def test_a(): assert not os.environ['JACO_%s']\n" % "IT_SEED", "unit golden")
    assert (status, lines[-1]) == (1, "1 passed, 2 failed, 0 skipped") and "failed: unit: the unit" in lines, lines
    status, again = project.run(lines[-2].removeprefix("to repeat: sudo "))
    assert (status, again[-1]) == (1, "0 passed, 2 failed, 0 skipped"), again
    assert {line for line in again if line.startswith("failed: ")} <= set(lines)


def test_failed_preparation_fails_the_run_and_stops_only_the_jobs_that_need_it(project):
    project.write("tests/tools/with-engines", "#!/bin/sh\nexit 3\n")
    status, lines = project.check("pytestmark = pytest.mark.%s\ndef test_a(): pass\n" % "newer_engine", "unit")
    assert (status, lines[-1]) == (1, "1 passed, 1 failed, 0 skipped"), lines
    assert "not run: 1 jobs that need engines" in lines


def test_failure_is_named_at_once_a_second_run_waits_and_an_interrupt_tears_down(project):
    project.write(IT, PRELUDE + "@pytest.fixture\ndef host():\n    open('up', 'w')\n    yield\n    open('down', 'w')\n"
                  "def test_a(): lose_write()\ndef test_b(host): time.sleep(120)\n")
    first = project.start("contrib/check " + IT)
    assert any(line.startswith("failed: %s::test_a: " % IT) for line in first.stdout)
    wait_for("the second test", (project.top / "up").exists)
    status, lines = project.run("contrib/check unti")
    assert status == 1 and lines[0].startswith("unti is not a test file")
    second = project.start("contrib/check unit")
    assert re.match(r"waiting .*: contrib/check %s in .*\(pid %d\)" % (IT, first.pid), second.stdout.readline())
    assert not (project.top / "down").exists() and not (project.top / "build-check/logs/unit.log").exists()
    first.send_signal(signal.SIGTERM)
    assert project.finish(first)[0] == 1 and (project.top / "down").exists()
    assert project.finish(second)[0] == 0

# --- the runs and their table ---


def test_the_runs_share_all_tests_and_ci_runs_them_in_one_queue(project):
    def note(name):
        return "def test_%s(): print('%s', os.environ.get('ENGINE', 'old'), file=open('ran', 'a'))\n" % (name, name)

    mark = "pytest.mark.%s\n" % "newer_engine"
    project.write("tests/e2e/a/test_mixed.py", PRELUDE + note("plain") + "@" + mark + note("marked"))
    project.write("tests/e2e/a/test_no_row.py", PRELUDE + "pytestmark = " + mark + note("no_row"))
    project.write("tests/e2e/a/test_off.py", PRELUDE + "__test__ = False\n" + note("off"))
    project.write("tests/life/test_life.py", PRELUDE + note("life"))
    project.write("tests/durations", "short 1 1 unit\nshort 1 1 tests/e2e/a/test_mixed.py\nextra 1 1 sim\n")
    project.write("break-unit", "")
    assert [project.run("contrib/check " + run)[1][-1] for run in ("", "--long", "--extra")] == [
        "1 passed, 1 failed, 0 skipped", "9 passed, 0 failed, 0 skipped", "1 passed, 0 failed, 0 skipped"]
    short, *long = (project.top / "ran").read_text().splitlines()
    assert (short, sorted(long)) == ("plain old", ["life new", "marked new", "no_row new"])
    status, lines = project.run("SECONDS=4000 .ci/run")
    assert status == 1 and [line for line in lines if re.match(r"\d+ passed.* skipped", line)] == [
        "11 passed, 1 failed, 0 skipped"], lines


def test_nothing_excuses_a_skip_in_ci(project):
    project.write(IT, PRELUDE + "def test_a(): pytest.skip('micromamba is missing')\n")
    status, lines = project.run(".ci/run")
    assert (status, lines[-1]) == (1, "8 passed, 0 failed, 1 skipped"), lines


def test_run_that_measures_more_than_its_budget_fails_whatever_its_rows_say(project):
    with open(project.top / "tests/tools/suite_budget.py", "a") as budget:
        budget.write("BUDGETS_CPU_S['short'] = 2\n")
    project.write("tests/durations", "short 1 1 " + IT)
    project.write(IT, PRELUDE + "def test_a():\n    while time.process_time() < 2.5: pass\n")
    status, lines = project.run("contrib/check")
    assert (status, lines[-1]) == (1, "1 passed, 1 failed, 0 skipped"), lines
    assert "over its budget" in lines[-2] and IT in lines[-2]


def test_slow_machine_and_cold_build_cost_no_budget_but_a_grown_test_does():
    a, b, grown, build = (make_job(name, 100, 10) for name in ("a", "b", "grown", "build"))
    build.kind = Kind.PREPARE
    assert weigh({a: 20, b: 20, grown: 100, build: 900}) == (70, 2, [grown])


def test_recording_counts_the_cpu_time_of_orphans_and_keeps_the_rows_of_failures_and_builds(project):
    burn = "import time\nwhile time.process_time() < 3: pass"
    project.write(IT, "import subprocess, sys\ndef test_a():\n    subprocess.run(['setsid', '--fork', sys.executable, "
                  "'-c', %r], capture_output=True)\n" % burn)
    project.write("tests/e2e/test_waits.py", "import time\ndef test_a(): time.sleep(5)\n")
    project.write("break-unit", "")
    kept = ["# a comment", "short  300  600 build", "short   50   40 unit"]
    project.write("tests/durations", "\n".join(kept + ["short 900 900 " + IT]))
    project.run("JACO_RECORD_DURATIONS=1 contrib/check unit tests")
    *same, waits, burns = (project.top / "tests/durations").read_text().splitlines()
    assert same == kept
    assert re.fullmatch(r"long +([6-9]|\d\d) +[123] tests/e2e/test_waits.py", waits)
    assert re.fullmatch(r"short +\d+ +[456] " + IT, burns)

# --- the queue ---


def make_job(name, wall_s, cpu_s, *needs):
    return Job(name, Kind.PYTEST, [], needs, row=Row("long", wall_s, cpu_s))


def start_all(queue):
    return [job.name for job in iter(lambda: queue.start_next(0), None)]


def test_longest_jobs_start_until_their_cpu_shares_fill_the_cores():
    jobs = [make_job(str(seconds), seconds, seconds * 3 // 4) for seconds in (100, 400, 200, 300)]
    queue = Queue(jobs, 2)
    assert start_all(queue) == ["400", "300", "200"]
    assert (queue.seconds_left(0), queue.seconds_left(350)) == (400, 100)
    queue.finish(jobs[2], False)
    queue.observe(0.75, 60)
    assert start_all(queue) == ["100"]


def test_only_one_heavy_test_runs_for_each_core():
    jobs = [make_job(str(seconds), seconds, seconds // 2) for seconds in (700, 600, 500, 100)]
    queue = Queue(jobs, 2)
    assert start_all(queue) == ["700", "600", "100"]
    queue.finish(jobs[1], False)
    assert start_all(queue) == ["500"]


def test_background_job_takes_no_room_and_a_busy_job_outweighs_a_light_one():
    busy, lint, light = jobs = [make_job("busy", 300, 270), make_job("lint", 101, 199), make_job("light", 100, 10)]
    lint.is_background = True
    assert start_all(Queue(jobs, 2)) == ["busy", "lint", "light"]
    assert start_all(Queue(jobs, 1)) == ["busy", "lint"]
    assert busy.weight > light.weight > lint.weight


def test_measured_load_decides_how_many_jobs_start():
    queue = Queue([make_job(str(number), 100, 30) for number in range(12)], 2)
    queue.observe(1, 60)
    assert len(start_all(queue)) == 3
    queue.observe(0.3, 0.25)
    assert start_all(queue) == []
    queue.observe(0.3, 60)
    assert len(start_all(queue)) == 4
    assert queue.limited_s == 60.25


def test_load_meter_sees_busy_cores():
    with contextlib.ExitStack() as stack:
        for core in os.sched_getaffinity(0):
            stack.callback(stack.enter_context(subprocess.Popen(
                ["taskset", "-c", str(core), "nice", "-19", "sh", "-c", "while :; do :; done"])).kill)
        meter = LoadMeter()
        assert meter.read_idle_s() > 0
        wait_for("a full load", lambda: (found := meter.read())[1] > 0.2 and 0.95 < found[0] < 1.05, pause=0.3)


def test_real_applications_start_first():
    queue = Queue([make_job("long", 900, 1), make_job("tests/apps/test_apps.py", 100, 1)], 2)
    assert start_all(queue) == ["tests/apps/test_apps.py", "long"]


def test_jobs_that_only_wait_are_limited_in_number():
    assert len(start_all(Queue([make_job(str(number), 100, 1) for number in range(50)], 2))) == MAX_JOBS


def test_job_waits_for_its_needs_which_start_before_longer_jobs():
    build, _, _ = jobs = [make_job("build", 10, 20), make_job("soak", 100, 1, "build"), make_job("other", 50, 1)]
    queue = Queue(jobs, 4)
    assert start_all(queue) == ["build", "other"]
    queue.finish(build, False)
    assert start_all(queue) == ["soak"]

# --- what a change selects ---


def changed_tests(*paths):
    return subprocess.run([TOOLS / "changed-tests"], input="".join("%s\n" % path for path in paths),
                          capture_output=True, text=True, check=True).stdout.split()


def test_change_of_a_daemon_selects_its_files_only():
    assert changed_tests("daemons/schedd/main.c", "HACKING.md", "tests/integration/dnsd/test_dns.py",
                         "tests/integration/dnsd/test_deleted.py") == [
        "tests/generated/test_generated.py", "tests/integration/dnsd/test_dns.py",
        "tests/integration/schedd/test_schedd.py"]


def test_change_of_a_subject_selects_its_long_files_too():
    folders = {os.path.dirname(file) for file in changed_tests("daemons/imaged/transfer/pull.c")}
    assert folders == {"tests/e2e/images", "tests/generated", "tests/integration/runtimed", "tests/soak"}


def test_change_of_a_rig_selects_the_files_that_import_it():
    assert changed_tests("tests/integration/dns_peers.py") == ["tests/integration/dnsd/test_dns_peers.py"]


def test_every_directory_of_the_product_selects_files_and_every_subject_is_selected():
    selected = set()
    for directory in {path.parent for part in ("daemons", "cli", "libjaco") for path in (TOP / part).rglob("*.c")}:
        files = changed_tests(directory.relative_to(TOP) / "any.c")
        assert files and all((TOP / file).exists() for file in files), (directory, files)
        selected.update(TOP / file for file in files)
    assert selected >= set(TOP.glob("tests/e2e/*/test_*.py"))
