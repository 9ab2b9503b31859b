#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""How long a standby takes to be current again, and what one new row in a database costs.  Records, asserts nothing.

A volume has FILES files of FILE_KB each, in directories of 1,000.  Before each new session, 100 files are added, and
the copy's file system is mounted again, which empties its cache.  After the switch, the two sides have swapped roles.
The database is a SQLite file of 1 GiB.  Each further PROGRAM is a jaco-copy without marks, to compare.

usage: sudo JACO_BUILD=build tests/bench/standby_resume.py [FILES [FILE_KB [PROGRAM...]]]"""
import contextlib
import os
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
import standby_pair  # noqa: E402
from trees import write  # noqa: E402

FILES, FILE_KB = [int(word) for word in sys.argv[1:3]] + [300_000, 8][len(sys.argv) - 1:]
PROGRAMS = [standby_pair.PROGRAM] + sys.argv[3:]


class Disk:
    """The volumes of one node.  Deleting them file by file would take minutes."""

    def __init__(self, stack):
        self.image = stack.enter_context(tempfile.NamedTemporaryFile(dir="/var/tmp"))
        self.mount_point = stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp"))
        self.top, self.boot = self.mount_point + "/volumes", os.urandom(8).hex()
        self.image.truncate(FILES * (FILE_KB + 8) * 2048 + (4 << 30))
        subprocess.check_call(["mkfs.ext4", "-q", "-N", str(2 * FILES + 20_000), self.image.name])
        self.mount()
        stack.callback(subprocess.check_call, ["umount", "--lazy", self.mount_point])
        os.makedirs(self.top + "/0")

    def mount(self):
        subprocess.check_call(["mount", "-o", "loop,noatime,noinit_itable", self.image.name, self.mount_point])

    def restart(self):
        subprocess.check_call(["umount", self.mount_point])
        os.fsync(self.image.fileno())
        os.posix_fadvise(self.image.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        self.boot = os.urandom(8).hex()
        self.mount()


class Session:
    def __init__(self, source, target, origin):
        has_marks = standby_pair.PROGRAM == PROGRAMS[0]
        self.receiver = standby_pair.start("follow", target.top, *([origin or "-", target.boot] if has_marks else
                                                                   [origin] * bool(origin)))
        self.sender = standby_pair.Sender(source.top, target.top, boot=has_marks and source.boot)

    def commit(self):
        self.sender.ask("c")
        feeder = threading.Thread(target=standby_pair.tell, args=(self.receiver, self.sender.take()))
        feeder.start()
        assert any(line.startswith(b"done") for line in self.receiver.stdout)
        feeder.join()

    def run_pass(self):
        """Returns the seconds of its freeze."""
        is_quiet, start = self.sender.ask("w") == "quiet", time.monotonic()
        assert is_quiet or self.sender.ask("f") == "still"
        seconds = time.monotonic() - start
        self.commit()
        return seconds

    def count_read(self):
        with open("/proc/%d/io" % self.sender.process.pid) as file:
            return int(file.readline().split()[1])

    def close(self):
        self.sender.close()
        standby_pair.finish(self.receiver)


def add_files(disk, n):
    for number in range(n):
        if number % 1000 == 0:
            directory = tempfile.mkdtemp(dir=disk.top + "/0")
        write("%s/%d" % (directory, number), os.urandom(FILE_KB << 10))
    subprocess.check_call(["sync", "-f", disk.top])
    time.sleep(2.1)     # until their timestamps are trusted


def resume(case, source, target, origin):
    add_files(source, 100)
    target.restart()
    start, cpu = time.monotonic(), sum(os.times()[2:4])
    with contextlib.closing(Session(source, target, origin)) as session:
        session.run_pass()
        seconds, read = time.monotonic() - start, session.count_read() + session.sender.described_bytes
    print("RESULT bench=standby_resume case=%s files=%d seconds=%.1f cpu_seconds=%.1f read_mb=%.0f load=%.1f %s" % (
        case, FILES, seconds, sum(os.times()[2:4]) - cpu, read / 1e6, os.getloadavg()[0], standby_pair.PROGRAM),
        flush=True)


def measure_files(one, two):
    add_files(one, FILES)
    with contextlib.closing(Session(one, two, None)) as session:
        session.run_pass()
    resume("restart", one, two, session.sender.origin)
    resume("switch", two, one, session.sender.origin)
    for standby_pair.PROGRAM in PROGRAMS[1:]:
        resume("restart", two, one, standby_pair.identify(two.top))


def measure_database(one, two):
    def add_row():
        database.execute("insert into rows values (randomblob(100))")
        before = session.count_read()
        return session.run_pass(), session.count_read() - before

    with contextlib.closing(sqlite3.connect(one.top + "/0/db", isolation_level=None)) as database:
        database.execute("create table rows as with recursive n(i) as (select 1 union all select i + 1 from n "
                         "limit 1024) select randomblob(1 << 20) from n")
        for standby_pair.PROGRAM in PROGRAMS:
            with contextlib.closing(Session(one, two, None)) as session:
                freezes, reads = zip(*[add_row() for _ in range(11)][2:])
            print("RESULT bench=standby_resume case=row read_gib=%.2f freeze_ms=%.0f load=%.1f %s" % (
                max(reads) / (1 << 30), 1000 * statistics.median(freezes), os.getloadavg()[0], standby_pair.PROGRAM),
                flush=True)


for measure in [measure_database] + [measure_files] * bool(FILES):
    standby_pair.PROGRAM = PROGRAMS[0]
    with contextlib.ExitStack() as cleanup:
        measure(Disk(cleanup), Disk(cleanup))
