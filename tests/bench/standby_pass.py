#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the passes of a standby cost, beside rsync over the same data.  Records, asserts nothing.

One volume has NAMES files and directories: photos, each with a preview eight directories deep, as in Nextcloud.
Another has a binary log of LOG_MB, and a third a database of that size.  "freeze" is the walk for which the writers
would be stopped.  "age" is how old the copy gets, calculated from the busy pass; for rsync, it is that of runs without
a pause.  Each further PROGRAM is a jaco-copy to compare, such as that of an earlier release.

All programs share one original and one copy.  These are on a loop device, since deleting them would take minutes.  For
the photos, its ext4 has blocks of 1 KiB.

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
ROUNDS, ROUNDS_S = 5, 10    # no round begins after that time
ROW = "%10s %10s %10s %10s %10s %10s  %s"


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


def repeat(run, *args):
    end = time.monotonic() + ROUNDS_S
    return [run(*args) for _ in range(ROUNDS) if time.monotonic() < end]


def describe_age(freeze, whole):
    """With the intervals of libjaco/rules/standby.c, and the default max_loss."""
    interval = max(7, min(max(min(5 * whole, 60), 100 * freeze), max(16 - whole, 1.5 * whole)))
    return "no copy" if freeze > 0.95 else "%.1f s" % (interval + whole)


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
    receiver = standby_pair.start("follow", target)
    while sender.ask("w") != "quiet":
        time.sleep(1)
    commit()
    idle = repeat(timed, sender.ask, "w")
    busy = repeat(busy_pass)
    freeze, _, whole = map(statistics.median, zip(*busy))
    with open("/proc/%d/status" % sender.process.pid) as status:
        memory = int(next(line for line in status if "VmHWM" in line).split()[1]) * 1024
    sender.close()
    standby_pair.finish(receiver)
    print(ROW % (median(idle), *map(median, zip(*busy)), describe_age(freeze, whole), "%.0f MB" % (memory / 1e6),
                 standby_pair.PROGRAM), *sender.remarks, flush=True)


def measure_rsync(source, target, change):
    """One run.  The memory is that of its largest process, and at least that of this script."""
    for _ in range(21):
        change()
    start = time.monotonic()
    _, status, usage = os.wait4(os.spawnvp(os.P_NOWAIT, "rsync", RSYNC + [source + "/", target]), 0)
    seconds, kb = time.monotonic() - start, usage.ru_maxrss
    assert status == 0
    print(ROW % ("-", "-", "-", median([seconds]), "%.1f s" % (2 * seconds), "%.0f MB" % (kb * 1024 / 1e6), "rsync"),
          flush=True)


@contextlib.contextmanager
def file_system(block_bytes):
    with tempfile.NamedTemporaryFile(dir="/var/tmp") as image, tempfile.TemporaryDirectory(dir="/var/tmp") as top:
        image.truncate(NAMES * 8192 + ((4 * LOG_MB + 1024) << 20))
        subprocess.check_call(["mkfs.ext4", "-q", "-b", str(block_bytes), "-N", str(3 * NAMES + 20_000), "-J",
                               "size=256", image.name])
        subprocess.check_call(["mount", "-o", "loop,noatime,noinit_itable", image.name, top])
        try:
            yield top
        finally:
            subprocess.check_call(["umount", "--lazy", top])


def measure(title, block_bytes, fill, *args):
    print("\n%s\n" % title + ROW % ("idle pass", "freeze", "receiver", "busy pass", "age", "sender", ""), flush=True)
    with file_system(block_bytes) as top:
        for side in "/from/0", "/to/0":
            os.makedirs(top + side)
        with fill(top + "/from/0", *args) as change:
            subprocess.check_call(["sync", "-f", top])
            for standby_pair.PROGRAM in PROGRAMS:
                measure_program(top + "/from", top + "/to", change)
            measure_rsync(top + "/from", top + "/to", change)


if NAMES:
    measure("%d files and directories" % NAMES, 1024, photos)
if LOG_MB:
    measure("a binary log of %d MiB" % LOG_MB, 4096, growing, b"\xfebin")
    measure("a database of %d MiB" % LOG_MB, 4096, growing, b"SQLite format 3\0")
