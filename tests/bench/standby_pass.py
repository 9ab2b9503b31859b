#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a pass of a standby costs the node with the original.  Records, asserts nothing.

The volume has FILES small files in directories of 1,000, files of 100 MB up to GB in all, and one of BUSY_MB.  It is
its own copy, so nothing is transferred.  "freeze" is the time for which the writers would be stopped.

usage: JACO_BUILD=build tests/bench/standby_pass.py [FILES [GB [BUSY_MB]]]"""
import os
import statistics
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from standby_pair import Sender  # noqa: E402
from trees import write  # noqa: E402

FILES, GB, BUSY_MB = [int(word) for word in sys.argv[1:]] + [100_000, 10, 1000][len(sys.argv) - 1:]
ROUNDS = 5


def fill(volume):
    megabyte = os.urandom(1_000_000)
    for n in range(FILES):
        os.makedirs("%s/%d" % (volume, n // 1000), exist_ok=True)
        write("%s/%d/upload-%d.jpg" % (volume, n // 1000, n), megabyte[:1000])
    for name, size in [("large-%d" % n, 100) for n in range((GB * 1000 - BUSY_MB) // 100)] + [("busy", BUSY_MB)]:
        with open(volume + "/" + name, "wb") as file:
            file.writelines([megabyte] * size)
    os.sync()
    time.sleep(2.1)


def cpu_seconds(sender):
    with open("/proc/%d/stat" % sender.process.pid) as file:
        return sum(int(ticks) for ticks in file.read().split()[13:15]) / os.sysconf("SC_CLK_TCK")


def measure(what, sender, letter, expected, before=lambda: None):
    rounds = []
    for _ in range(ROUNDS):
        before()
        cpu, read, start = cpu_seconds(sender), sender.bytes_read(), time.monotonic()
        assert sender.ask(letter) == expected
        rounds.append((time.monotonic() - start, cpu_seconds(sender) - cpu, sender.bytes_read() - read - len(letter)))
    print("%-42s %6.2f s, %.2f s of CPU, %d bytes read" % (what, *map(statistics.median, zip(*rounds))))


with tempfile.TemporaryDirectory(dir="/var/tmp") as top:
    fill(top + "/0")
    begin = time.monotonic()
    sender = Sender(top, top)
    sender.whole_pass()
    print("%-42s %6.2f s, %d bytes of data sent" % ("new session", time.monotonic() - begin, sender.data_bytes))

    def change(name):
        write(top + "/0/" + name, os.urandom(8))
        sender.ask("w")
        write(top + "/0/" + name, os.urandom(8))

    measure("pass without changes", sender, "w", "quiet")
    measure("freeze, a small file is busy", sender, "f", "still", lambda: change("0/upload-0.jpg"))
    measure("freeze, a file of %d MB is busy" % BUSY_MB, sender, "f", "still", lambda: change("busy"))
    with open("/proc/%d/status" % sender.process.pid) as status:
        print("peak memory of the sender:", next(line for line in status if "VmHWM" in line).split(None, 1)[1], end="")
    sender.close()
