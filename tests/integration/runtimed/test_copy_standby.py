# SPDX-License-Identifier: Apache-2.0
"""jaco-copy for standbys: passes that apply whole or not at all, new sessions, and the freezer.

With JACO_COPY_POWER_CUTS=1, the crashes also lose what the file system has not flushed.  That needs a loop device."""
import contextlib
import fcntl
import itertools
import os
import random
import shutil
import signal
import struct
import subprocess
import sys
import time

import pytest

import trees
from standby_pair import PROGRAM, Sender, finish, follow, identify, start, tell
from test_copy import change, record
from trees import describe, write
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for owners, mounts and cgroups")


def wait_until(what, probe):
    wait_for(what, probe, 120, pause=0.002)


def describe_volumes(top):
    return [describe(os.path.join(top, volume)) for volume in "01"]


class Pair:
    def __init__(self, top):
        self.source, self.target, self.origin = str(top / "from"), str(top / "to"), None
        for side, volume in itertools.product((self.source, self.target), "01"):
            os.makedirs(os.path.join(side, volume), exist_ok=True)

    def at(self, name):
        return os.path.join(self.source, name)

    def sender(self):
        return contextlib.closing(Sender(self.source, self.target))

    def update(self):
        """A session of one pass.  Returns the bytes of data that it sent."""
        with self.sender() as sender:
            assert follow(self.target, sender.whole_pass(), self.origin) == (["ready", "done"], "")
        self.origin = sender.origin
        assert describe_volumes(self.target) == describe_volumes(self.source)
        return sender.data_bytes


@pytest.fixture
def pair(tmp_path):
    return Pair(tmp_path)


@contextlib.contextmanager
def mounted(path, *options):
    subprocess.run(["mount", *options, path], check=True)
    try:
        yield
    finally:
        subprocess.run(["umount", path], check=True)


def test_new_session_sends_only_the_blocks_that_differ(pair):
    trees.plant(pair.at("0"))
    write(pair.at("1/db"), os.urandom(12 << 20))
    assert pair.update() > 12 << 20
    assert pair.update() == 0
    write(pair.at("1/db"), b"changed", 5 << 20)
    write(pair.target + "/1/db", b"damaged", 9 << 20)
    assert pair.update() == 128 << 10


def test_frozen_walk_finds_the_changed_blocks_of_a_large_file(pair):
    write(pair.at("0/db"), os.urandom(12 << 20))
    pair.update()
    with pair.sender() as sender:
        sender.ask("w")
        for offset in (0, 7 << 20, (12 << 20) - 1):
            write(pair.at("0/db"), b"changed", offset)
        assert sender.ask("f") == "still"
        assert sender.data_bytes == 0     # all of it waits for the thaw
        sender.ask("c")
        assert follow(pair.target, sender.take(), pair.origin) == (["ready", "done"], "")
    assert sender.data_bytes == (3 * 64 << 10) + 6
    assert describe_volumes(pair.target) == describe_volumes(pair.source)


def test_frozen_walk_with_too_many_changes_gives_up_and_the_next_one_succeeds(pair):
    with pair.sender() as sender:
        write(pair.at("0/db"), bytes(257 << 20))
        assert [sender.ask(letter) for letter in "ffc"] == ["overflow", "still", "commit"]
    assert sender.data_bytes == 257 << 20


def test_random_changes_between_sessions_and_walks_give_an_exact_copy(pair, tmp_path):
    rng = random.Random(2)
    pair.update()
    for _ in range(12):
        with pair.sender() as sender:
            for letter in "wwf":
                for _ in range(40):
                    change(pair.at(rng.choice("01")), rng, str(tmp_path / "outside"))
                sender.ask(letter)
            sender.ask("c")
            assert follow(pair.target, sender.take(), pair.origin) == (["ready", "done"], "")
        assert describe_volumes(pair.target) == describe_volumes(pair.source)


def test_old_files_make_a_quiet_pass_that_reads_nothing(pair):
    write(pair.at("0/old"), os.urandom(4 << 20))
    wait_until("a timestamp that is trusted", lambda: time.time() > os.stat(pair.at("0/old")).st_ctime + 2.1)
    kind = subprocess.check_output(["stat", "-f", "-c", "%T", pair.source], text=True).strip()
    with pair.sender() as sender:
        sender.whole_pass()
        before = sender.bytes_read()
        is_quiet = sender.ask("w") == "quiet"
        assert is_quiet == (sender.bytes_read() - before < 4 << 20) == (kind in ("ext2/ext3", "xfs", "btrfs"))


def test_a_file_system_that_is_read_in_every_pass_is_named(pair):
    with mounted(pair.source + "/0", "-t", "tmpfs", "jaco"):
        write(pair.at("0/old"), b"old")
        wait_until("a timestamp that is old", lambda: time.time() > os.stat(pair.at("0/old")).st_ctime + 2.1)
        with pair.sender() as sender:
            tell(sender.process, b"w")
            assert sender.read() == ("warm", "tmpfs")


def test_write_during_the_last_walk_is_reported(pair):
    """The sender blocks on its full pipe in 0/a, so the write comes before it reaches 1/late."""
    with pair.sender() as sender:
        write(pair.at("0/a"), os.urandom(4 << 20))
        write(pair.at("1/late"), b"old")
        tell(sender.process, b"l")
        sender.process.stdout.peek(1)
        write(pair.at("1/late"), b"new")
        assert sender.read() == ("disturbed", "1/late")


def test_pass_without_a_commit_changes_nothing(pair):
    write(pair.at("0/db"), b"old")
    pair.update()
    old = describe_volumes(pair.target)
    write(pair.at("0/db"), os.urandom(1 << 20))
    with pair.sender() as sender:
        sender.ask("w")
        assert sender.ask("n") == "dropped" and sender.data_bytes == 1 << 20
        assert follow(pair.target, sender.take(), pair.origin) == (["ready"], "")
    assert describe_volumes(pair.target) == old


def test_replaced_original_is_foreign_and_a_deleted_one_is_not_committed(pair):
    write(pair.at("0/db"), b"precious")
    pair.update()
    old = describe_volumes(pair.target)
    os.rename(pair.at("0"), pair.source + ".old")
    os.mkdir(pair.at("0"))
    with pair.sender() as sender:
        assert follow(pair.target, sender.whole_pass(), pair.origin) == (["ready", "foreign"], "")
    assert describe_volumes(pair.target) == old
    with mounted(pair.at("0"), "--bind", pair.source + ".old"):
        sender = Sender(pair.source, pair.target)
        shutil.rmtree(pair.source + ".old")
        sender.ask("w")
        with pytest.raises(EOFError, match="it was deleted"):
            sender.ask("c")
        finish(sender.process)


def test_full_disk_keeps_the_previous_copy(pair):
    """The journal fits, but not a second time."""
    with mounted(pair.target + "/0", "-t", "tmpfs", "-o", "size=32m", "jaco"):
        write(pair.at("0/db"), b"old")
        pair.update()
        old = describe_volumes(pair.target)
        write(pair.at("0/db"), os.urandom(20 << 20))
        with pair.sender() as sender:
            lines, error = follow(pair.target, sender.whole_pass(), pair.origin)
        assert lines == ["ready"] and "its disk is too full" in error
        assert describe_volumes(pair.target) == old
        os.truncate(pair.at("0/db"), 4 << 20)
        pair.update()


@pytest.mark.parametrize("forbidden", [record(3, b"0/.jaco-journal"), record(3, b"0"),
                                       record(5, b"0/link", b"0/.jaco-journal\0")], ids=["name", "volume", "link"])
def test_stream_cannot_reach_the_journal(pair, forbidden):
    origin = identify(pair.source)
    lines, error = follow(pair.target, record(11, b"", origin.encode() + b"\0") + forbidden, origin)
    assert lines == ["ready"] and "unexpected record" in error


def test_file_with_the_name_of_the_journal_is_left_out(pair):
    pair.update()
    write(pair.at("0/.jaco-journal"), b"jacojnl1")
    with pair.sender() as sender:
        assert follow(pair.target, sender.whole_pass(), pair.origin) == (["ready", "done"], "")
    assert os.listdir(pair.target + "/0") == []


def test_busy_database_is_read_once_in_a_pass(pair):
    write(pair.at("0/db"), os.urandom(12 << 20))
    pair.update()
    with pair.sender() as sender:
        sender.whole_pass()

        def reads_once():
            """On an overloaded machine, the write may be old before the walk comes."""
            write(pair.at("0/db"), os.urandom(8), 5 << 20)
            before = sender.bytes_read()
            if sender.ask("w") == "quiet":
                return not sender.ask("c")
            assert sender.bytes_read() - before < 13 << 20
            is_left = sender.bytes_read() - before < 1 << 20
            assert (sender.ask("f"), sender.ask("c")) == ("still", "commit")
            return is_left
        wait_until("a pass that leaves the file to the freeze", reads_once)
        assert sender.data_bytes >= 64 << 10


def test_measure_names_a_large_database_but_no_large_video(tmp_path):
    for name, magic in ("db", b"SQLite format 3\0"), ("video", b"RIFF"):
        (tmp_path / name).mkdir()
        with open(tmp_path / name / "file", "wb") as file:
            file.write(magic)
            os.posix_fallocate(file.fileno(), 0, 1100 << 20)
        os.utime(tmp_path / name / "file", (0, 0))
    lines = subprocess.check_output([PROGRAM, "measure", tmp_path, "db", "video", "gone"], input="", text=True)
    for name in ("db", "video"):
        shutil.rmtree(tmp_path / name)
    assert lines == "{0} {0}\n{0} 0\n\n".format(1100 << 20)


# --- marks ---

PHOTO_BYTES, N_PHOTOS = 200_000, 40


class Marked(Pair):
    """Old photos, and their copy."""

    def __init__(self, top):
        super().__init__(top)
        self.boots = ["first", "second"]     # of the sender's node, and of the receiver's
        trees.plant(self.at("0"))
        for n in range(N_PHOTOS):
            os.makedirs(self.at("1/%d" % n))
            write(self.at("1/%d/photo" % n), os.urandom(PHOTO_BYTES))
            os.utime(self.at("1/%d/photo" % n), (0, 0))
        self.resume()

    def resume(self):
        """A new session.  Returns how many photos each side has read, and how many were sent."""
        young = time.time() + 2.1
        wait_until("timestamps that are trusted", lambda: time.time() > young)
        with contextlib.closing(Sender(self.source, self.target, boot=self.boots[0])) as sender:
            before = sender.bytes_read()
            assert follow(self.target, sender.whole_pass(), self.origin, boot=self.boots[1]) == (["ready", "done"], "")
            counts = sender.bytes_read() - before, sender.described_bytes, sender.data_bytes
        self.origin = sender.origin
        assert describe_volumes(self.target) == describe_volumes(self.source)
        return [n // PHOTO_BYTES for n in counts]


@pytest.fixture
def marked(tmp_path):
    if subprocess.check_output(["stat", "-f", "-c", "%T", tmp_path], text=True).strip() == "tmpfs":
        pytest.skip("the timestamps of tmpfs prove nothing")
    return Marked(tmp_path)


def overwrite_in_secret(path):
    """A mark allows for its own write for 100 ms, in which no container can start on the copy."""
    wait_until("the end of the mark's write", lambda: time.time() > os.stat(path).st_ctime + 0.2)
    write(path, os.urandom(8), 1000)
    os.utime(path, (0, 0))


def test_new_session_reads_only_what_has_changed_even_if_size_and_time_are_kept(marked):
    marked.boots[1] = "restarted"
    overwrite_in_secret(marked.at("1/0/photo"))
    overwrite_in_secret(marked.target + "/1/1/photo")
    for old, new in ("2", "other"), ("3", "2"), ("other", "3"):
        os.rename(marked.at("1/" + old), marked.at("1/" + new))
    assert max(marked.resume()) < N_PHOTOS / 2


def test_everything_is_read_once_after_a_restart_of_the_primary(marked):
    marked.boots[0] = "restarted"
    read, described, sent = marked.resume()
    assert min(read, described) >= N_PHOTOS and sent == 0
    assert max(marked.resume()) < N_PHOTOS / 2


def test_old_primary_follows_without_reading_and_changes_only_by_whole_passes(marked):
    marked.source, marked.target, marked.boots = marked.target, marked.source, ["second", "restarted"]
    old = describe_volumes(marked.target)
    overwrite_in_secret(marked.at("1/0/photo"))
    with contextlib.closing(Sender(marked.source, marked.target, boot="second")) as sender:
        sender.ask("w")
        assert follow(marked.target, sender.take(), marked.origin) == (["ready"], "")
    assert describe_volumes(marked.target) == old
    assert max(marked.resume()) < N_PHOTOS / 2


def test_sender_asks_for_hashes_instead_of_sending_everything_again(marked):
    write(marked.at("1/video"), bytes(300 << 20))
    os.utime(marked.at("1/video"), (0, 0))
    marked.resume()
    os.chown(marked.at("1/video"), 0, 0)
    with contextlib.closing(Sender(marked.source, marked.target, boot="first")) as sender:
        sender.ask("w")
    assert sender.remarks == [("unhashed", "")]


# --- crashes of the receiver ---

def record_two_walks(pair):
    """A pass whose first walk must not be applied after its second one: `b` would overwrite `a`."""
    for name in ("0/a", "0/b", "0/gone", "1/db"):
        write(pair.at(name), name.encode() * 30_000)
    pair.update()
    with pair.sender() as sender:
        for name in ("0/b", "0/gone", "1/db"):
            write(pair.at(name), b"changed")
        sender.ask("w")
        os.unlink(pair.at("0/gone"))
        os.unlink(pair.at("0/b"))
        os.link(pair.at("0/a"), pair.at("0/b"))
        write(pair.at("1/db"), b"again", 100_000)
        assert (sender.ask("f"), sender.ask("c")) == ("still", "commit")
        return sender.take()


def without_root_times(volumes):
    """A crash may come between a change of the journal's name and the reset of this time."""
    volumes[0]["."]["time"] = None
    return volumes


@contextlib.contextmanager
def kill_only(target, run):
    run()
    yield


@contextlib.contextmanager
def power_cut(target, run):
    """EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH drops all that is not on the device."""
    image = target + ".img"
    subprocess.run(["mkfs.ext4", "-qF", "-d", target, image, "64M"], check=True, capture_output=True)
    with mounted(target, "-o", "loop", image):
        os.rmdir(target + "/lost+found")
        subprocess.run("cp -a %s.saved/. %s && sync -f %s" % (target, target, target), shell=True, check=True)
        run()
        fd = os.open(target, os.O_RDONLY)
        fcntl.ioctl(fd, 0x8004587d, struct.pack("I", 2))
        os.close(fd)
    with mounted(target, "-o", "loop", image):
        yield


@pytest.mark.parametrize("crash", [kill_only] + [power_cut] * bool(os.environ.get("JACO_COPY_POWER_CUTS")))
def test_crash_at_any_call_leaves_the_old_or_the_new_copy(pair, crash):
    stream = record_two_walks(pair)
    old, new = (without_root_times(describe_volumes(top)) for top in (pair.target, pair.source))
    os.rename(pair.target, pair.target + ".saved")
    outcomes = set()
    for call in ("write", "pwrite64", "unlinkat", "linkat", "chmod", "fsync", "fdatasync", "syncfs"):
        for n in itertools.count(1):
            subprocess.run(["cp", "-a", pair.target + ".saved", pair.target], check=True)
            killer = ["strace", "-o", "/dev/null", "-e", "inject=%s:signal=KILL:when=%d" % (call, n)]
            lines = []
            with crash(pair.target, lambda: lines.extend(follow(pair.target, stream, pair.origin, killer)[0])):
                assert follow(pair.target, b"", pair.origin) == (["ready"], "")
                found = without_root_times(describe_volumes(pair.target))
            assert found == new or (found == old and "done" not in lines), (call, n)
            outcomes.add((found == new, "done" in lines))
            shutil.rmtree(pair.target)
            if "done" in lines:
                break
    assert outcomes == {(False, False), (True, False), (True, True)}


# --- the freezer ---

# Two threads and new processes write all the time, and each signal is acknowledged.
WRITER = """import os, signal, subprocess, sys, threading, time
fd = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
def spin():
    while os.write(fd, b"t"):
        time.sleep(0.001)
signal.signal(signal.SIGUSR1, lambda *_: os.write(1, b"signal\\n"))
os.write(1, b"ready\\n")
input()
threading.Thread(target=spin).start()
while True:
    subprocess.run(["echo"], stdout=fd)
"""


class Container:
    """Processes in a cgroup with a name like those that engines choose."""

    def __init__(self, group, path):
        self.group, self.path = group, path
        write(path, b"")
        os.mkdir(group)
        self.process = subprocess.Popen([sys.executable, "-c", WRITER, path], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        assert self.process.stdout.readline() == b"ready\n"
        write(group + "/cgroup.procs", b"%d" % self.process.pid)
        tell(self.process, b"\n")
        self.await_write()

    def size(self):
        return os.path.getsize(self.path)

    def await_write(self):
        size = self.size()
        wait_until("a write", lambda: self.size() > size + 20)

    def close(self):
        def remove():
            with contextlib.suppress(OSError):
                os.rmdir(self.group)
            return not os.path.exists(self.group)
        self.process.kill()
        self.process.communicate()
        wait_until("the end of its processes", remove)


@pytest.fixture
def contain(tmp_path):
    """In the hierarchy of version 2 if there is one, unless @controller is mounted as version 1."""
    with contextlib.ExitStack() as stack:
        def make(name, controller="unified"):
            root = next(path for path in ("/sys/fs/cgroup/" + controller, "/sys/fs/cgroup", "/sys/fs/cgroup/pids")
                        if os.path.exists(path + "/cgroup.procs"))
            return stack.enter_context(contextlib.closing(Container(root + "/" + name, str(tmp_path / name))))
        yield make


@pytest.fixture
def freezer():
    process = start("freeze", "-")
    yield process
    process.kill()
    finish(process)


def freeze(freezer, *ids):
    """An overloaded machine may take longer than a freeze lasts."""
    def attempt():
        tell(freezer, " ".join(ids).encode() + b"\n")
        return freezer.stdout.readline() == b"frozen\n"
    wait_until("a freeze", attempt)


def test_freeze_stops_all_threads_of_the_named_containers_and_loses_no_signal(contain, freezer):
    ids = [os.urandom(32).hex() for _ in range(2)]
    writers = [contain("docker-%s.scope" % ids[0]), contain(ids[1], "pids")]
    monitor = contain("libpod-conmon-%s.scope" % ids[0])

    def attempt():
        freeze(freezer, *ids)
        sizes = [writer.size() for writer in writers]
        writers[0].process.send_signal(signal.SIGUSR1)
        monitor.await_write()
        is_still = [writer.size() for writer in writers] == sizes
        tell(freezer, b"\n")
        result = freezer.stdout.readline()
        assert writers[0].process.stdout.readline() == b"signal\n"
        assert is_still or result == b"expired\n"
        return result == b"thawed\n"
    for _ in range(10):
        wait_until("a freeze that does not expire", attempt)


@pytest.mark.parametrize("fault", ["no answer", "stopped", "killed"])
def test_freeze_ends_whatever_happens_to_the_freezer(contain, freezer, fault):
    container_id = os.urandom(32).hex()
    writer = contain("libpod-" + container_id)
    freeze(freezer, container_id)
    with open("/proc/%d/task/%d/children" % (freezer.pid, freezer.pid)) as file:
        pids = [freezer.pid] + [int(pid) for pid in file.read().split()]
    for pid in pids if fault != "no answer" else []:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGSTOP if fault == "stopped" else signal.SIGKILL)
    writer.await_write()
    if fault != "killed":
        freezer.send_signal(signal.SIGCONT)
        assert freezer.stdout.readline() == b"expired\n"


def test_freezes_break_no_login_to_an_ssh_server(contain, freezer, tmp_path):
    """sshd sleeps in its sandbox during each login, and the sandbox forbids the call that resumes a sleep."""
    container_id, key = os.urandom(32).hex(), tmp_path / "key"
    container = contain("libpod-" + container_id)
    container.process.kill()
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    os.makedirs("/run/sshd", exist_ok=True)
    (tmp_path / "config").write_text("HostKey %s\nAuthorizedKeysFile %s.pub\nStrictModes no\n"
                                     "KexAlgorithms curve25519-sha256\nSubsystem sftp internal-sftp\n" % (key, key))
    (tmp_path / "batch").write_text("ls %s\n" % tmp_path)
    server = "echo $$ >%s/cgroup.procs; exec /usr/sbin/sshd -ie -f %s/config" % (container.group, tmp_path)
    for _ in range(15):
        with subprocess.Popen(["sftp", "-F", "none", "-i", key, "-o", "ProxyCommand=sh -c '%s'" % server,
                               "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null",
                               "-b", tmp_path / "batch", "server"], stdout=subprocess.PIPE) as client:
            while client.poll() is None:
                freeze(freezer, container_id)
                tell(freezer, b"\n")
                freezer.stdout.readline()
            assert b"key.pub" in client.stdout.read()


def test_a_promotion_replaces_all_directories_or_none(tmp_path):
    for parent in "01":
        (tmp_path / parent / "new").mkdir(parents=True)
    (tmp_path / "1/data").symlink_to("elsewhere")

    def promote(line="\n"):
        return subprocess.run([PROGRAM, "promote", tmp_path] + ["data", "new", "kept"] * 2, check=True,
                              input=line, capture_output=True, text=True).stdout
    assert "data is a symbolic link" in promote()
    assert os.listdir(tmp_path / "0") == ["new"]
    (tmp_path / "1/data").unlink()
    assert promote("") == "" and os.listdir(tmp_path / "0") == ["new"]
    assert promote() == "placed\n"
    assert os.listdir(tmp_path / "0") == os.listdir(tmp_path / "1") == ["data"]
