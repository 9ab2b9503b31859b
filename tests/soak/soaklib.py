# SPDX-License-Identifier: Apache-2.0
"""What soak tests share: how long and by which choices they run, and a daemon that is watched.

    JACO_BUILD=$PWD/build-san python3 -m pytest tests/soak

JACO_SOAK_SECONDS (60) is the time of each test.  JACO_SOAK_SEED repeats the choices of a run, though not how the
kernel mixes them; a failure names its seed.
"""
import glob
import os
import random
import signal
import struct
import subprocess
import sys
import threading
import time

import pytest

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(TOP, "tests", "integration"))
import waiting  # noqa: E402

BUILD = os.environ.setdefault("JACO_BUILD", os.path.join(TOP, "build-san"))  # the labs look there too
SECONDS = float(os.environ.get("JACO_SOAK_SECONDS", 60))
SEED = int(os.environ.get("JACO_SOAK_SEED") or random.randrange(1 << 32))
LIMIT = 60  # seconds for what takes milliseconds on a machine that has time
HERE = os.path.dirname(os.path.abspath(__file__))

# A network of its own for what changes the kernel's: lo, and an address that is not inside the machine.
NETWORK = ("ip link set lo up; ip link add eth0 type veth peer name cable; ip link set cable up; "
           "ip addr add 10.99.0.1/24 dev eth0; ip link set eth0 up; exec \"$@\"")


def choices(*names):
    """Random numbers of one actor: the same in every run of a seed."""
    return random.Random("-".join(map(str, (SEED,) + names)))


def daemon(name):
    path = os.path.join(BUILD, "daemons", name, "jaco-" + name)
    if not os.path.exists(path):
        pytest.skip("no %s: meson setup build-san -Dsanitize=true" % path)
    with open(path, "rb") as f:
        if b"__asan_init" not in f.read():
            pytest.skip("%s has no sanitizers: meson setup build-san -Dsanitize=true" % path)
    return path


def wait_for(what, fn):
    waiting.wait_for("seed %d: %s" % (SEED, what), fn, LIMIT, pause=0.05)


def environment(tmp_path):
    """Of a daemon with sanitizers that tells of leaks at its end, and whose wall clock is set_clock()'s."""
    preload = str(tmp_path / "preload.so")
    if not os.path.exists(preload):
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", preload, HERE + "/preload.c"], check=True)
        set_clock(tmp_path, 0)
    return dict(os.environ, LD_PRELOAD=preload, JACO_SOAK_CLOCK=str(tmp_path / "clock"),
                UBSAN_OPTIONS="print_stacktrace=1",
                ASAN_OPTIONS="verify_asan_link_order=0:detect_leaks=1:quarantine_size_mb=4")


def set_clock(tmp_path, seconds):
    """Wrong by @seconds from now on, for every daemon of the test."""
    fd = os.open(str(tmp_path / "clock"), os.O_RDWR | os.O_CREAT, 0o644)
    os.pwrite(fd, struct.pack("q", seconds), 0)
    os.close(fd)


def jump(tmp_path, choose):
    """Somebody sets the clock: a little, by hours, by years, or right again."""
    set_clock(tmp_path, choose.choice([0, 0, 1, -1]) * choose.choice([1, 40, 3600, 86400, 400 * 86400]))
    return "clock"


def end_wireguard(interface):
    """The userspace implementation outlives the daemon that started it, as it is meant to."""
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            with open(path) as f:
                if f.read().split("\0")[:3] == ["wireguard-go", "-f", interface]:
                    os.kill(int(path.split("/")[2]), signal.SIGTERM)
        except OSError:
            pass


def findings(text):
    """What a sanitizer or an assertion of ours said in a log, or ""."""
    marks = [text.find(m) for m in ("==ERROR: ", "runtime error", "assertion") if m in text]
    return text[max(0, min(marks) - 200):][:8000] if marks else ""


class Watched:
    """A daemon with sanitizers, whose death fails the test.  @inside: the process whose network it shares."""

    def __init__(self, name, tmp_path, *args, inside=None):
        self.name, self.log = name, str(tmp_path / (name + ".log"))
        enter = ["nsenter", "--net=/proc/%d/ns/net" % inside] if inside else []
        with open(self.log, "w") as log:
            self.process = subprocess.Popen([*enter, daemon(name), *args], env=environment(tmp_path), stdout=log,
                                            stderr=log)

    def text(self):
        with open(self.log, errors="replace") as f:
            return f.read()

    def check(self):
        code = self.process.poll()
        assert code is None, "seed %d: %s ended with %d\n%s" % (SEED, self.name, code, self.findings())

    def findings(self):
        return findings(self.text()) or self.text()[-2000:]

    def descriptors(self, kind=""):
        """@kind: "pipe" or "socket"; all by default."""
        found = []
        for path in glob.glob("/proc/%d/fd/*" % self.process.pid):
            try:
                found.append(os.readlink(path))
            except OSError:
                pass  # closed in between
        return sum(name.startswith(kind) for name in found)

    def memory_kib(self):
        with open("/proc/%d/status" % self.process.pid) as f:
            return next(int(line.split()[1]) for line in f if line.startswith("VmRSS:"))

    def stop(self):
        """To its end, where LeakSanitizer speaks."""
        self.check()
        self.process.terminate()
        code = self.process.wait(LIMIT)
        assert code == 0 and "Sanitizer" not in self.text(), \
            "seed %d: %s, exit %d\n%s" % (SEED, self.name, code, self.findings())

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()


class Crowd:
    """Threads that each do one thing again and again until the time is over.

    What an actor asserts fails the test; that the other side is rude to it does not."""

    def __init__(self):
        self.over = threading.Event()
        self.threads, self.failures, self.counts = [], [], {}

    def add(self, act, *names):
        thread = threading.Thread(target=self.run, args=(act, choices(*names), self.over), daemon=True)
        self.threads.append(thread)
        thread.start()

    def run(self, act, choose, over):
        while not over.is_set():
            try:
                did = act(choose)
                self.counts[did] = self.counts.get(did, 0) + 1
            except (OSError, EOFError):
                pass
            except Exception as e:  # pylint: disable=broad-except
                self.failures.append("%s: %r" % (getattr(act, "__name__", act), e))
                return

    def watch(self, watched, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            watched.check()
            assert not self.failures, "seed %d: %s" % (SEED, self.failures[0])
            time.sleep(0.2)

    def go_home(self):
        self.over.set()
        for thread in self.threads:
            thread.join(LIMIT)
        self.threads = []
        assert not self.failures, "seed %d: %s" % (SEED, self.failures[0])
        self.over = threading.Event()   # a thread that is late must not join the next round
