# SPDX-License-Identifier: Apache-2.0
"""The sender of a standby visits only what has changed, and its copy still equals a full scan of the original.

JACO_COPY_SEEDS=N runs more random histories, and JACO_COPY_SEED repeats one."""
import contextlib
import hashlib
import mmap
import os
import random
import signal
import subprocess
import threading

import pytest

from standby_pair import Sender, finish, start, tell
from test_copy import change
from test_copy_standby import Pair
from trees import describe, write
from unreported import silent_writer, write_by_aio
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for fanotify")
SEEDS = [int(os.environ["JACO_COPY_SEED"])] if "JACO_COPY_SEED" in os.environ else range(
    int(os.environ.get("JACO_COPY_SEEDS", 2)))
IS_BTRFS = os.environ.get("JACO_COPY_FS") == "btrfs"
LOG_BYTES = 16 << 20


def scan(top):
    """By bytes instead of extents: where a hole ends within a block, the copy may have zeros."""
    def digest(path):
        with open(path, "rb") as file:
            return hashlib.sha256(file.read()).hexdigest()
    return [describe(os.path.join(top, volume), digest) for volume in "01"]


class Session(Pair):
    """One sender and one receiver for all passes."""

    def begin(self, *through):
        self.out, self.receiver = Sender(self.source, self.target, through), start("follow", self.target)
        self.settle()

    def commit(self):
        assert self.out.ask("c") == "commit"
        tell(self.receiver, self.out.take())
        assert any(line.startswith(b"done") for line in self.receiver.stdout), finish(self.receiver)

    def settle(self):
        """Until no file is visited just because it is young."""
        wait_for("a quiet pass", lambda: self.out.ask("w") == "quiet", 120, pause=0.3)
        self.commit()

    def compare(self):
        """This opens every file, which makes it due.  The walk ends that, so that it hides no missed change."""
        for copy, original in zip(scan(self.target), scan(self.source)):
            for path in copy | original:
                assert copy.get(path) == original.get(path), path
        self.out.ask("w")

    def check(self, letter="f"):
        """Returns the bytes that the snapshot has read."""
        before = self.out.bytes_read()
        assert self.out.ask(letter) == "still"
        n = self.out.bytes_read() - before
        self.commit()
        self.compare()
        return n

    def await_miss(self, path):
        wait_for("the slow scan", lambda: self.out.ask("w") and self.out.remarks, 120, pause=0.01)
        assert self.out.remarks.pop(0) == ("missed", path)

    @contextlib.contextmanager
    def losing_events(self):
        """The kernel's queue is full meanwhile."""
        self.out.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.out.process.pid, os.WSTOPPED)
        try:
            with open("/proc/sys/fs/fanotify/max_queued_events") as limit:
                write(self.source + ".0", b"")
                for n in range(int(limit.read())):
                    os.rename("%s.%d" % (self.source, n), "%s.%d" % (self.source, n + 1))
            yield
        finally:
            self.out.process.send_signal(signal.SIGCONT)


@pytest.fixture
def session(tmp_path):
    """On a file system of its own, so that other tests cannot overflow the queue.  JACO_COPY_FS chooses its type.
    On Btrfs, the files are in a subvolume."""
    image, top = tmp_path / "image", tmp_path / "top"
    write(image, b"\0", (512 << 20) - 1)
    top.mkdir()
    subprocess.run(["mkfs." + os.environ.get("JACO_COPY_FS", "ext4"), "-q", image], check=True)
    subprocess.run(["mount", "-o", "loop", image, top], check=True)
    image.unlink()
    try:
        if IS_BTRFS:
            subprocess.run(["btrfs", "subvolume", "create", top / "sub"], check=True)
        made = Session(top / "sub" if IS_BTRFS else top)
        yield made
        made.out.close()
        assert (finish(made.receiver), made.out.remarks) == ("", [])
    finally:
        subprocess.run(["umount", "--lazy", top], check=True)


def map_file(path):
    with open(path, "r+b") as file:
        return mmap.mmap(file.fileno(), 0)


def test_freeze_visits_only_the_changed_names(session, tmp_path):
    for n in range(50):
        os.makedirs(session.at("0/idle-%d/idle" % n))
        write(session.at("0/idle-%d.jpg" % n), b"photo")
    os.makedirs(session.at("0/a/b"))
    write(session.at("0/a/b/busy"), b"old")
    trace = tmp_path / "trace"
    session.begin("strace", "-o", trace, "-e", "trace=%file")
    before = len(trace.read_text())
    write(session.at("0/a/b/busy"), b"new")
    write(session.at("0/new"), b"new")
    assert session.out.ask("f") == "still"
    calls = trace.read_text()[before:]
    assert "busy" in calls and "idle" not in calls
    session.check()


def test_writes_without_an_event_are_in_the_next_copy(session):
    for name in ("early", "late", "unmapped", "aio"):
        write(session.at("0/" + name), bytes(8192))
    os.mkfifo(session.at("0/fifo"))
    early, fifo = map_file(session.at("0/early")), os.open(session.at("0/fifo"), os.O_RDWR)
    session.begin()
    late, unmapped = map_file(session.at("0/late")), map_file(session.at("0/unmapped"))
    with early, late, open(session.at("0/aio"), "r+b") as file:
        for n in (1, 2):
            session.settle()
            early[0] = late[0] = unmapped[0] = n
            write_by_aio(file.fileno(), bytes([n]), 0)
            os.write(fifo, b"x")
            if n == 2:
                unmapped.close()
            session.check()
    os.close(fifo)


def test_hard_links_follow_changes_that_name_only_one_of_them(session):
    for name in ("moved", "replaced", "outside"):
        os.mkdir(session.at("0/" + name))
        write(session.at("0/%s/file" % name), name.encode())
        os.link(session.at("0/%s/file" % name), session.at("0/z-" + name))
    os.link(session.at("0/z-outside"), session.source + ".link")
    session.begin()
    write(session.source + ".link", b"changed")
    os.rename(session.at("0/moved"), session.at("0/elsewhere"))
    os.rename(session.at("0/replaced"), session.source + ".gone")
    os.mkdir(session.at("0/replaced"))
    write(session.at("0/replaced/file"), b"another file")
    session.check()


def test_overflow_loses_neither_a_change_nor_a_new_mapping(session):
    write(session.at("0/db"), b"old")
    session.begin()
    with session.losing_events():
        os.mkdir(session.at("1/new"))
        memory = map_file(session.at("0/db"))
    assert session.out.ask("f") == "still"
    memory[0] = 1
    session.check()


def test_mount_in_a_volume_is_noticed(session):
    os.makedirs(session.at("0/below"))
    session.begin()
    subprocess.run(["nsenter", "-m", "-t", str(session.out.process.pid), "sh", "-c",
                    'mount -t tmpfs jaco "$0" && touch "$0/new"', session.at("0/below")], check=True)
    assert session.out.ask("f") == "still"
    session.commit()
    assert os.listdir(session.target + "/0/below") == ["new"]
    assert session.out.remarks.pop() == ("unwatched", "tmpfs")


@pytest.mark.parametrize("capability", ["sys_admin", "lease"])
def test_without_fanotify_every_file_is_visited(session, capability):
    write(session.at("0/db"), b"old")
    os.chown(session.at("0/db"), 999, 999)
    with silent_writer(session.at("0/db")) as overwrite:
        session.begin("setpriv", "--bounding-set", "-" + capability)
        overwrite(b"new")
    session.check()
    assert session.out.remarks.pop()[0] == "unwatched"


def test_slow_scan_reports_and_repairs_missed_changes_and_then_gives_up_fanotify(session):
    for n in range(3000):   # more than one step
        os.mkdir(session.at("0/%d" % n))
    with contextlib.ExitStack() as stack:
        writers = {}
        for name in ("1/a", "1/b", "1/c", "1/last"):
            write(session.at(name), b"old")
            writers[name] = stack.enter_context(silent_writer(session.at(name)))
        session.begin()
        writers.pop("1/last")(b"new")
        session.check("l")      # before a planned switch
        for name, overwrite in writers.items():
            overwrite(b"new")
            session.await_miss(name)
            session.check()
    assert session.out.remarks.pop()[0] == "unwatched"


def test_scan_before_a_switch_finds_a_missed_change_and_the_last_pass_then_visits_every_file(session):
    for n in range(5000):   # more than two steps
        os.mkdir(session.at("0/%d" % n))
    for name in ("1/before", "1/after"):
        write(session.at(name), b"old")
    with silent_writer(session.at("1/before")) as before, silent_writer(session.at("1/after")) as after:
        session.begin()
        before(b"new")
        session.out.ask("aw")
        assert session.out.remarks.pop() == ("missed", "1/before")
        after(b"new")
        session.check("tl")


@pytest.fixture
def log(session):
    with open(session.at("0/log"), "wb", buffering=0) as file:
        file.write(b"\xfebin" + os.urandom(LOG_BYTES))
        session.begin()
        file.write(b"first")
        session.check()
        yield file


def test_trust_in_a_scan_lasts_for_one_pass(session):
    write(session.at("1/db"), b"old")
    with silent_writer(session.at("1/db")) as overwrite:
        session.begin()
        assert session.out.ask("atl") == "still"
        overwrite(b"new")
        session.check("l")


def test_last_pass_after_a_clean_scan_reads_only_what_is_due(session, log):
    write(session.at("1/db"), bytes(4096))
    with map_file(session.at("1/db")) as memory:
        session.settle()
        session.out.ask("aw")
        memory[0] = 1
    write(session.at("1/upload"), b"new")
    assert session.check("tl") < LOG_BYTES / 8


def test_only_the_header_and_the_end_of_a_binary_log_are_read(session, log):
    for _ in range(3):
        log.write(os.urandom(100_000))
        os.pwrite(log.fileno(), os.urandom(1), 21)      # the flag that it is in use
        assert session.check() < 1 << 20


def test_log_is_read_whole_if_it_is_edited_rewritten_or_of_another_format(session, log):
    write(log.name, b"by another program", 5 << 20)
    session.check()
    log.truncate(log.seek(LOG_BYTES // 2))
    log.write(os.urandom(LOG_BYTES))
    session.check()
    for offset in (0, 6 << 20):
        os.pwrite(log.fileno(), b"SQLite format 3", offset)
        log.write(b"more")
        session.check()


def test_slow_scan_finds_a_change_in_the_middle_of_a_log(session, log):
    os.pwrite(log.fileno(), b"against the format", 13 << 20)
    session.await_miss("0/log")
    session.check()


class History:
    """Random changes in many small trees, so that most of them are old and not due."""

    def __init__(self, session, seed):
        self.rng, self.maps = random.Random(seed), []
        self.trees = [session.at("%d/%d" % (n % 2, n)) for n in range(24)] + [session.source + ".outside"]
        for tree in self.trees:
            os.mkdir(tree)

    def pick(self):
        return os.path.join(self.rng.choice(self.trees), *self.rng.choices("abc", k=self.rng.randint(1, 2)))

    def write_mapped(self):
        memory = self.rng.choice(self.maps)
        memory[self.rng.randrange(min(len(memory), memory.size()))] = self.rng.randrange(256)

    def exchange(self):
        a, b = self.rng.sample(self.trees, 2)
        for old, new in ((a, a + "~"), (b, a), (a + "~", b)):
            os.rename(old, new)

    def run(self, n):
        steps = [lambda: change(self.rng.choice(self.trees), self.rng, "/nonexistent/link")] * 8 + [
            lambda: os.link(self.pick(), self.pick(), follow_symlinks=False)] * 4 + [
            lambda: os.rename(self.pick(), self.pick()), lambda: os.chmod(self.pick(), self.rng.randrange(0o777)),
            lambda: os.utime(self.pick()), lambda: self.maps.append(map_file(self.pick())),
            self.write_mapped, self.write_mapped, self.exchange]
        for _ in range(n):
            with contextlib.suppress(OSError, ValueError, IndexError):
                self.rng.choice(steps)()
            if len(self.maps) > 6:
                self.maps.pop(0).close()


@pytest.mark.parametrize("seed", SEEDS)
def test_each_copy_of_a_random_history_equals_a_full_scan(session, seed):
    history = History(session, seed)
    history.run(1000)
    session.begin()
    for n in range(1, 31):
        way = history.rng.choices(["frozen", "during walks", "overflow"], [10, 4, 1])[0]
        if way == "during walks":
            writer = threading.Thread(target=history.run, args=[60])
            writer.start()
            while writer.is_alive():
                session.out.ask("w")
        else:
            with session.losing_events() if way == "overflow" else contextlib.nullcontext():
                history.run(15)
        session.check()
        if n % 6 == 0:
            history.run(15)
            session.settle()
            session.compare()
