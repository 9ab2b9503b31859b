# SPDX-License-Identifier: Apache-2.0
"""What the runner needs from the kernel: CPU groups, a job's CPU time, a tmpfs, and the machine's load and pauses."""
import contextlib
import ctypes
import os
import pathlib
import re
import struct
import subprocess
import threading
import time
from collections.abc import Iterator

TICK_S = 0.1
PAUSE_S = 2  # a shorter pause explains no timeout
PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
PERF_TYPE_SOFTWARE, PERF_COUNT_SW_TASK_CLOCK, PERF_INHERIT, PERF_FLAG_FD_CLOEXEC = 1, 1, 2, 8


class LoadMeter:
    """Measures idle time.  The number of runnable threads is no measure: newer kernels count some sleeping ones."""

    def __init__(self) -> None:
        self.cores = {"cpu%d" % number for number in os.sched_getaffinity(0)}
        self.idle_s, self.read_at = self.read_idle_s(), time.monotonic()

    def read_idle_s(self) -> float:
        """The average of our cores, with the time in which they wait for a disk."""
        rows = (line.split() for line in pathlib.Path("/proc/stat").read_text().splitlines())
        ticks = sum(int(row[4]) + int(row[5]) for row in rows if row[0] in self.cores)
        return ticks / os.sysconf("SC_CLK_TCK") / len(self.cores)

    def read(self) -> tuple[float, float]:
        """The busy part of the cores since the last call, and the seconds since then."""
        idle_s, now = self.read_idle_s(), time.monotonic()
        seconds = now - self.read_at
        load = 1 - (idle_s - self.idle_s) / seconds
        self.idle_s, self.read_at = idle_s, now
        return load, seconds


@contextlib.contextmanager
def in_memory(directory: pathlib.Path) -> Iterator[None]:
    """Mounts a tmpfs there.  What is left in it at the end moves to the disk."""
    on_disk = os.open(directory, os.O_DIRECTORY)
    try:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "jaco-check", directory], check=True)
        try:
            yield
        finally:
            subprocess.run(["cp", "-ax", "%s/." % directory, "/proc/self/fd/%d/" % on_disk], pass_fds=[on_disk])
            subprocess.run(["umount", "--lazy", directory], check=True)
    finally:
        os.close(on_disk)


class CpuClock:
    """The CPU time of the calling thread, and of all processes that descend from it from now on.

    A cgroup would miss the containers, which the engine moves to groups of its own.  getrusage() would miss daemons and
    killed servers, which no parent waits for."""

    def __init__(self) -> None:
        attr = struct.pack("=IIQ24xQ16x", PERF_TYPE_SOFTWARE, 64, PERF_COUNT_SW_TASK_CLOCK, PERF_INHERIT)
        numbers = map(ctypes.c_long, (0, -1, -1, PERF_FLAG_FD_CLOEXEC))  # this thread, any CPU, no group
        self.fd = ctypes.CDLL(None, use_errno=True).syscall(PERF_EVENT_OPEN[os.uname().machine], attr, *numbers)
        if self.fd < 0:
            raise OSError(ctypes.get_errno(), "cannot count CPU time: " + os.strerror(ctypes.get_errno()))

    def stop(self) -> float:
        with open(self.fd, "rb", buffering=0) as counter:
            return int(struct.unpack("=Q", counter.read(8))[0]) / 1e9


class CpuGroups:
    """A group for each job, so that one with hundreds of processes does not starve the others.

    This needs root and cgroup v1.  In v2, a group that has processes cannot share its CPU time among test servers."""

    def __init__(self) -> None:
        own = re.search(r"[:,]cpu(?:,\w+)*:(.*)", pathlib.Path("/proc/self/cgroup").read_text())
        self.parent = pathlib.Path("/sys/fs/cgroup/cpu" + own[1]) if own else None

    def launcher(self, name: str, weight: float) -> list[str]:
        """The prefix that runs a command in a new group.  An ordinary process has the weight 1."""
        with contextlib.suppress(OSError):
            if self.parent:
                group = self.parent / ("jaco-check-%s-%d" % (name, os.getpid()))
                group.mkdir(exist_ok=True)
                (group / "cpu.shares").write_text("%d" % (1024 * weight / 1.25 ** os.nice(0)))  # nice(1) still counts
                return ["sh", "-c", 'echo $$ >"$0"; exec "$@"', str(group / "cgroup.procs")]
        return ["nice", "-19"] if weight < 1 else []

    def remove(self) -> None:
        """Also those of runs that were killed."""
        for top in self.parent.glob("jaco-check-*") if self.parent else ():
            owner = top.name.rpartition("-")[2]
            if owner == str(os.getpid()) or not os.path.exists("/proc/" + owner):
                for group, _, _ in os.walk(top, topdown=False):
                    with contextlib.suppress(OSError):
                        os.rmdir(group)


class Pauses:
    """The times in which a real-time thread could not run.  Load does not delay such a thread."""

    def __init__(self) -> None:
        self.spans: list[tuple[float, float]] = []
        threading.Thread(target=self.watch, daemon=True).start()

    def watch(self) -> None:
        with contextlib.suppress(PermissionError):  # it sleeps nearly always, so the default scheduler prefers it too
            os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
        before = time.monotonic()
        while True:
            time.sleep(TICK_S)
            now = time.monotonic()
            if now - before >= PAUSE_S + TICK_S:
                self.spans.append((before, now))
            before = now

    def seconds_between(self, began: float, ended: float) -> float:
        return sum(max(0, min(end, ended) - max(begin, began)) for begin, end in self.spans)
