#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the passes of a standby cost, beside rsync over the same data.  Records, asserts nothing.

One volume has NAMES files and directories: photos, each with a preview eight directories deep, as in Nextcloud.
Another has a binary log of LOG_MB, and a third a database of that size.  "freeze" is the walk for which the writers
would be stopped.  Each further PROGRAM is a jaco-copy to compare, such as that of an earlier release.

usage: sudo JACO_BUILD=build tests/bench/standby_pass.py [NAMES [LOG_MB [PROGRAM...]]]"""
import contextlib
import hashlib
import os
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import standby_pair  # noqa: E402
from trees import write  # noqa: E402

NAMES, LOG_MB = [int(word) for word in sys.argv[1:3]] + [100_000, 1024][len(sys.argv) - 1:]
PROGRAMS = [standby_pair.PROGRAM] + sys.argv[3:]
RSYNC = ["rsync", "-aH", "--delete", "--inplace", "--no-whole-file"]
ROUNDS = 5
ROW = "%10s %10s %10s %10s %10s  %s"


@contextlib.contextmanager
def photos(volume):
    def upload():
        """Returns the number of new names."""
        name, n = hashlib.md5(os.urandom(8)).hexdigest(), 2
        for parts in (["files", name[:2]], ["preview", *name[:7], name[7:13]]):
            path = volume
            for part in parts:
                path += "/" + part
                with contextlib.suppress(FileExistsError):
                    os.mkdir(path)
                    n += 1
            write("%s/IMG_%s.jpg" % (path, name[:15]), bytes(1000))
        return n

    n_names = 0
    while n_names < NAMES:
        n_names += upload()
    yield upload


@contextlib.contextmanager
def growing(volume, magic):
    with open(volume + "/busy", "wb", buffering=0) as file:
        file.write(magic)
        file.writelines(os.urandom(1 << 20) for _ in range(LOG_MB))
        yield lambda: file.write(os.urandom(500))


def timed(run, *args):
    start = time.monotonic()
    run(*args)
    return time.monotonic() - start


def median(seconds):
    return "%.0f ms" % (1000 * statistics.median(seconds))


def measure_program(source, target, change):
    def commit():
        sender.ask("c")
        standby_pair.tell(receiver, sender.take())
        assert any(line.startswith(b"done") for line in receiver.stdout)

    def busy_pass():
        for _ in range(20):
            change()
        warm = timed(sender.ask, "w")
        change()
        freeze, receive = timed(sender.ask, "f"), timed(commit)
        return freeze, receive, warm + freeze + receive

    sender = standby_pair.Sender(source, target)
    receiver = standby_pair.start("follow", target, sender.origin)
    while sender.ask("w") != "quiet":
        time.sleep(1)
    commit()
    idle = [timed(sender.ask, "w") for _ in range(ROUNDS)]
    busy = [busy_pass() for _ in range(ROUNDS)]
    with open("/proc/%d/status" % sender.process.pid) as status:
        memory = int(next(line for line in status if "VmHWM" in line).split()[1]) * 1024
    sender.close()
    standby_pair.finish(receiver)
    print(ROW % (median(idle), *map(median, zip(*busy)), "%.0f MB" % (memory / 1e6), standby_pair.PROGRAM),
          *sender.remarks, flush=True)


def measure_rsync(source, target, change):
    def run(n_changes):
        for _ in range(n_changes):
            change()
        return timed(subprocess.check_call, RSYNC + [source + "/", target])

    run(0)
    os.sync()
    idle, busy = [median([run(n)]) for n in (0, 21)]    # once each: a million names take minutes
    print(ROW % (idle, "-", "-", busy, "-", "rsync"), flush=True)


def measure(title, fill, *args):
    print("\n%s\n" % title + ROW % ("idle pass", "freeze", "receiver", "busy pass", "sender", ""))
    with tempfile.TemporaryDirectory(dir="/var/tmp") as top:
        os.makedirs(top + "/from/0")
        with fill(top + "/from/0", *args) as change:
            measure_rsync(top + "/from", top + "/to", change)
            for standby_pair.PROGRAM in PROGRAMS:
                measure_program(top + "/from", top + "/to", change)


if NAMES:
    measure("%d files and directories" % NAMES, photos)
if LOG_MB:
    measure("a binary log of %d MiB" % LOG_MB, growing, b"\xfebin")
    measure("a database of %d MiB" % LOG_MB, growing, b"SQLite format 3\0")
