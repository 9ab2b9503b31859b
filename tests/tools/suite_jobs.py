# SPDX-License-Identifier: Apache-2.0
"""The jobs of contrib/check, and the table tests/durations, which gives each one its run and its cost."""
import dataclasses
import enum
import math
import os
import pathlib
import re
from typing import NamedTuple

TABLE = pathlib.Path("tests/durations")  # below the current directory, like all paths here
SUITES = "apps", "e2e", "generated", "integration", "life", "soak", "tutorial"
MARK = "newer_engine"
WITH_ENGINES = "tests/tools/with-engines", "trixie"
SEED_VARIABLE = re.compile(r"\bJACO_\w*SEED\b")
CORES = len(os.sched_getaffinity(0))
BACKGROUND_WEIGHT, SMALL_SHARE = 0.1, 0.25
# All checkouts of a machine share ccache's objects, also those that use the precompiled header.
SET_UP_AND_BUILD = """export CCACHE_BASEDIR="$PWD" CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
export CCACHE_SLOPPINESS=pch_defines,time_macros
[ -f "$0/build.ninja" ] || %s || exit; exec ninja -C "$0" "$@"
"""


class Row(NamedTuple):
    run: str
    wall_s: int
    cpu_s: int

    @property
    def share(self) -> float:
        """The cores that the job keeps busy, on average."""
        return self.cpu_s / max(self.wall_s, 1)


UNKNOWN = Row("long", 120, 52)


class Kind(enum.Enum):
    PREPARE = enum.auto()  # has no tests, and runs only if another job needs it
    MESON = enum.auto()
    LINT = enum.auto()
    PYTEST = enum.auto()


@dataclasses.dataclass(eq=False)
class Job:
    name: str
    kind: Kind
    command: list[str]
    needs: tuple[str, ...] = ()
    may_rerun: bool = False
    seed_variable: str = ""
    is_background: bool = False  # nothing in it can time out, so it gets only the CPU time that the others leave
    row: Row = UNKNOWN

    @property
    def subject(self) -> str:
        """The word that selects this job on the command line.  The two jobs of a file share it."""
        return self.name.split()[0]

    @property
    def is_in_memory(self) -> bool:
        """Other jobs can stall the disk for seconds, and a raftd then loses its leadership.  These tests call it
        directly, without the command's retries.  Those of runtimed need a real file system."""
        return self.name.startswith("tests/integration/") and not self.name.startswith("tests/integration/runtimed/")

    @property
    def weight(self) -> float:
        """When CPU time is short, three servers must not get the same as a single daemon."""
        return BACKGROUND_WEIGHT if self.is_background else max(1, self.row.share / SMALL_SHARE)


def read_table() -> dict[str, Row]:
    rows = (line.split(None, 3) for line in TABLE.read_text().splitlines() if line and not line.startswith("#"))
    return {name: Row(run, int(wall_s), int(cpu_s)) for run, wall_s, cpu_s, name in rows}


def record(measured: dict[Job, tuple[float, float]]) -> None:
    """Writes the wall and CPU seconds of these jobs to the table."""
    comments = [line for line in TABLE.read_text().splitlines(True) if line.startswith("#")]
    table = read_table()
    for job, (wall_s, cpu_s) in measured.items():
        table[job.name] = Row(job.row.run, math.ceil(wall_s), math.ceil(cpu_s))
    names = sorted(table, key=lambda name: ("/" in name, name))
    TABLE.write_text("".join(comments + ["%-5s %4d %4d %s\n" % (*table[name], name) for name in names]))


def list_build_jobs(build: str, sanitized: str) -> list[Job]:
    def meson(suite: str, directory: str, need: str) -> Job:
        return Job(suite, Kind.MESON, ["meson", "test", "-C", directory, "--no-rebuild", "--print-errorlogs", "-t", "8",
                                       "--logbase", "testlog-" + suite, "--suite", suite], (need,))

    release = ["sh", "-c", SET_UP_AND_BUILD % 'meson setup "$0" -Dbuildtype=release', build]
    # Sanitizers end a program at its first error.  No fault points, as in a release.  Optimizing the instrumented code
    # would take far longer than all runs of it.  The precompiled header would hide missing includes.  A report
    # needs only line numbers, and gold links faster.  A replay runs each input once, so it needs no coverage.
    tools = 'CC="ccache clang-22" CFLAGS="-gline-tables-only -fno-sanitize=fuzzer-no-link" LDFLAGS=-fuse-ld=gold'
    options = "-Dfuzz=true -Dfaults=false -Doptimization=0 -Ddebug=false -Db_pch=false"
    fuzz = ["sh", "-c", SET_UP_AND_BUILD % (tools + ' meson setup "$0" ' + options), sanitized]
    return [Job("build", Kind.PREPARE, release),
            Job("build-sanitized", Kind.PREPARE, [*fuzz, "-j%d" % CORES, "fuzz-targets", "programs"],
                is_background=True),
            Job("engines", Kind.PREPARE, [*WITH_ENGINES, "true"]),
            Job("lint", Kind.LINT, ["contrib/lint", build], ("build",), is_background=True),
            meson("fuzz-replay", sanitized, "build-sanitized"),
            *(meson(suite, build, "build") for suite in ("source", "unit", "golden", "sim"))]


def list_file_jobs(path: pathlib.Path, build: str, sanitized: str) -> list[Job]:
    """One job, or two if only some of the file's tests need the newer engines."""
    suite, text = path.parts[1], path.read_text()
    seed = SEED_VARIABLE.search(text)
    seed_variable = "JACO_SOAK_SEED" if suite == "soak" else seed[0] if seed else ""
    tested, need = (sanitized, "build-sanitized") if suite == "soak" else (build, "build")

    def pytest(is_newer: bool, *options: str) -> Job:
        command = ["env", "JACO_BUILD=" + os.path.abspath(tested), *WITH_ENGINES * is_newer,
                   "/usr/bin/python3", "-m", "pytest", *options, str(path)]
        return Job(str(path) + (" " + MARK) * is_newer, Kind.PYTEST, command, (need,) + ("engines",) * is_newer,
                   may_rerun=suite != "life" and not seed_variable, seed_variable=seed_variable)

    if suite == "life" or re.search(r"^pytestmark\b.*\bmark\.%s\b" % MARK, text, re.M):
        return [pytest(True)]
    if re.search(r"\bmark\.%s\b" % MARK, text):
        return [pytest(False, "-m", "not " + MARK), pytest(True, "-m", MARK)]
    return [pytest(False)]


def list_jobs(build: str) -> dict[str, Job]:
    """All jobs by name, for that build directory."""
    sanitized = build + "-fuzz"
    jobs = list_build_jobs(build, sanitized)
    for path in sorted(path for suite in SUITES for path in pathlib.Path("tests", suite).rglob("test_*.py")):
        jobs += list_file_jobs(path, build, sanitized)
    table = read_table()
    return {job.name: dataclasses.replace(job, row=table.get(job.name, UNKNOWN)) for job in jobs}


def add_needs(chosen: list[Job], jobs: dict[str, Job]) -> list[Job]:
    needed = [jobs[name] for job in chosen for name in job.needs]
    return list(dict.fromkeys(chosen + add_needs(needed, jobs))) if needed else chosen


def select_run(run: str, jobs: dict[str, Job]) -> list[Job]:
    """The long run has every test that the short and extra runs lack, whatever its row says."""
    return add_needs([job for job in jobs.values() if job.kind != Kind.PREPARE
                      and run in ("all", job.row.run if job.row.run in ("short", "extra") else "long")], jobs)
