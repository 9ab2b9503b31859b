# SPDX-License-Identifier: Apache-2.0
"""jaco-copy, with a pipe from its sender to its receiver: what a copy keeps, and what later passes send."""
import contextlib
import ctypes
import mmap
import os
import random
import shutil
import stat
import struct
import subprocess
import threading
import time

import pytest

import trees
from trees import describe, write

PROGRAM = os.path.join(os.environ.get("JACO_BUILD", "build"), "daemons/runtimed/jaco-copy")
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for owners and devices")


class Copy:
    def __init__(self, top):
        self.source, self.target, self.bytes = str(top / "from/data"), str(top / "to/data"), 0
        for path in (self.source, self.target):
            os.makedirs(path, exist_ok=True)
        self.sender = subprocess.Popen([PROGRAM, "send", top / "from"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.receiver = subprocess.Popen([PROGRAM, "receive", top / "to"], stdin=self.sender.stdout,
                                         stdout=subprocess.PIPE, text=True)
        self.sender.stdout.close()

    def at(self, name):
        return os.path.join(self.source, name)

    def run(self, command=b"l"):
        """Returns the bytes of data that were sent."""
        os.write(self.sender.stdin.fileno(), command)
        for line in self.receiver.stdout:
            state, done, _ = line.split()
            if state != "copying":
                sent, self.bytes = int(done) - self.bytes, int(done)
                return sent
        raise AssertionError("the copy failed")

    def check(self):
        sent = self.run()
        assert describe(self.target) == describe(self.source)
        return sent

    def bytes_read(self):
        with open("/proc/%d/io" % self.sender.pid) as file:
            return int(file.readline().split()[1])

    def close(self):
        self.sender.stdin.close()
        assert (self.sender.wait(60), self.receiver.wait(60)) == (0, 0)
        self.receiver.stdout.close()


@pytest.fixture
def copy(tmp_path):
    with contextlib.closing(Copy(tmp_path)) as made:
        yield made


def test_every_kind_of_file_and_attribute_survives_and_replaces_an_earlier_attempt(copy):
    trees.plant(copy.source)
    os.makedirs(copy.target + "/left/over")
    assert copy.check() < 1 << 20
    write(copy.at("dir/later"), b"it must not inherit the ACL on the target")
    os.removexattr(copy.at("dir/later"), "system.posix_acl_access")
    os.removexattr(copy.at("tagged"), "user.checksum")
    copy.check()


def test_a_later_pass_sends_only_the_changed_blocks(copy):
    write(copy.at("db"), os.urandom(8 << 20))
    assert copy.run(b"w") == 8 << 20
    before = os.stat(copy.at("db"))
    write(copy.at("db"), b"changed", 5 << 20)
    os.utime(copy.at("db"), ns=(before.st_atime_ns, before.st_mtime_ns))
    with open(copy.at("db"), "r+b") as file:    # FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE
        assert ctypes.CDLL(None).fallocate(file.fileno(), 3, ctypes.c_long(1 << 20), ctypes.c_long(1 << 20)) == 0
    assert copy.check() == 64 << 10
    assert copy.check() == 0


def test_old_files_are_not_read_again_but_a_write_to_a_dirty_mapped_page_is_noticed(copy):
    write(copy.at("old"), os.urandom(4 << 20))
    write(copy.at("mapped"), bytes(8192))
    with open(copy.at("mapped"), "r+b") as file, mmap.mmap(file.fileno(), 0) as memory:
        memory[0] = 1
        while time.time() < os.stat(copy.at("mapped")).st_ctime + 2.1:     # until its timestamp is trusted
            time.sleep(0.1)
        copy.check()
        memory[0] = 2
        before = copy.bytes_read()
        assert copy.check() == 8192
    kind = subprocess.check_output(["stat", "-f", "-c", "%T", copy.source], text=True).strip()
    assert (copy.bytes_read() - before < 1 << 20) == (kind in ("ext2/ext3", "xfs", "btrfs"))


def change(top, rng, outside):
    """One random change, which may be impossible.  Like a container, it cannot follow a link out of the volume."""
    def pick():
        path = top
        for _ in range(rng.randint(1, 3)):
            if os.path.islink(path):
                break
            path = os.path.join(path, rng.choice("abc"))
        return path

    a, b = pick(), pick()
    changes = [lambda: os.mkdir(a), lambda: os.mkdir(a), lambda: os.rename(a, b), lambda: os.unlink(a),
               lambda: os.link(a, b, follow_symlinks=False), lambda: os.symlink(outside, a)]
    if not os.path.islink(a):
        changes += [lambda: write(a, rng.randbytes(rng.randrange(100_000)), rng.randrange(300_000))] * 3
        changes += [lambda: os.truncate(a, rng.randrange(300_000)), lambda: shutil.rmtree(a),
                    lambda: os.setxattr(a, "user.x", rng.randbytes(4))]
    with contextlib.suppress(OSError):
        rng.choice(changes)()


def test_final_pass_is_exact_despite_changes_during_earlier_passes(copy, tmp_path):
    outside = str(tmp_path / "outside")
    os.mkdir(outside)
    for name in "abc":
        write(os.path.join(outside, name), b"private")
    untouched, rng = describe(outside), random.Random(1)

    def churn():
        for _ in range(300):
            change(copy.source, rng, outside)

    for _ in range(10):
        writer = threading.Thread(target=churn)
        writer.start()
        while writer.is_alive():
            copy.run(b"w")
        copy.check()
    assert describe(outside) == untouched


def record(kind, path, data=b"", a=0, b=0):
    return struct.pack("<BHIQQ", kind, len(path), len(data), a, b) + path + b"\0" + data


@pytest.mark.parametrize("stream, error", [
    (record(3, b"data/../outside/file"), "invalid path"),
    (record(3, b"data/dir/file"), "cannot open its directory"),
    (record(6, b"data/file", b"new"), "not a file"),
    (record(5, b"data/link", b"data/dir/file\0"), "cannot open its directory"),
    (record(4, b"data/new", a=stat.S_IFREG) + record(2, b"", b=1), "lost in transit"),
], ids=["parent", "remove", "write", "link", "gap"])
def test_the_receiver_rejects_a_damaged_stream_and_follows_no_link(tmp_path, stream, error):
    for name in ("data", "outside"):
        (tmp_path / name).mkdir()
    (tmp_path / "outside/file").write_text("private")
    (tmp_path / "data/dir").symlink_to(tmp_path / "outside")
    (tmp_path / "data/file").symlink_to(tmp_path / "outside/file")
    done = subprocess.run([PROGRAM, "receive", tmp_path], input=stream, capture_output=True)
    assert done.returncode != 0 and error in done.stderr.decode()
    assert (tmp_path / "outside/file").read_text() == "private"


def test_jaco_copy_links_only_to_libc():
    needed = subprocess.check_output(["ldd", PROGRAM], text=True)
    assert [line.split()[0] for line in needed.splitlines() if "=>" in line] == ["libc.so.6"]


@pytest.mark.parametrize("is_running", [False, True])
def test_release_frees_postgres_from_one_standby_and_keeps_the_rest(tmp_path, is_running):
    data = tmp_path / "0/db/18/docker"
    for slot in ("jaco_1_2", "jaco_1_23", "mine"):
        (data / "pg_replslot" / slot).mkdir(parents=True)
        (data / "pg_replslot" / slot / "state").touch()
    if is_running:
        (data / "postmaster.pid").touch()
    settings = data / "postgresql.auto.conf"
    text = "# Do not edit\nsynchronous_standby_names = 'jaco_1_2, jaco_round_3'\nwork_mem = '7MB'\n"
    settings.write_text(text)
    os.chown(settings, 70, 71)

    def release(path, standby):
        assert subprocess.check_output([PROGRAM, "release", tmp_path, path, standby], input=b"") == b"placed\n"

    release("missing", "jaco_1_2")
    release("db", "jaco_1")
    assert settings.read_text() == text
    release("db", "jaco_1_2")
    assert settings.read_text() == "# Do not edit\nwork_mem = '7MB'\n"
    assert (settings.stat().st_uid, settings.stat().st_gid) == (70, 71)
    assert sorted(os.listdir(data / "pg_replslot")) == ["jaco_1_2"] * is_running + ["jaco_1_23", "mine"]


# --- the files from Git in a writable directory ---

def send_files(top, files, *edited):
    """Returns the file that the directory keeps.  A value of None is a directory, and "-> x" a link."""
    shutil.rmtree(top / "0", ignore_errors=True)
    os.makedirs(top / "1", exist_ok=True)
    put_files(top / "0/seed", files)
    return subprocess.run([PROGRAM, "seed", top, "%016x" % random.getrandbits(64), *edited], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, text=True, check=True, timeout=60).stdout.strip()


def put_files(top, files):
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        if text is None:
            (top / name).mkdir()
        elif text.startswith("-> "):
            (top / name).symlink_to(text[3:])
        else:
            (top / name).write_text(text)


def list_files(top):
    return {str(path.relative_to(top)): "-> " + os.readlink(path) if path.is_symlink() else path.read_text()
            for path in top.rglob("*") if (path.is_symlink() or path.is_file()) and path.name != ".jaco-sent"}


def test_untouched_files_follow_git_there_and_back(tmp_path):
    old = {"a": "1", "gone/b": "1", "link": "-> a", "was-file": "1", "was-dir/c": "1"}
    new = {"a": "2", "added/deep/d": "2", "link": "-> added", "was-file/e": "2", "was-dir": "2"}
    send_files(tmp_path, old)
    os.chown(tmp_path / "1/a", 33, 33)
    for files in (new, old, new):
        assert send_files(tmp_path, files) == "" and list_files(tmp_path / "1") == files
    assert os.stat(tmp_path / "1/a").st_uid == 33 and not (tmp_path / "1/gone").exists()


def test_what_a_container_wrote_or_deleted_stays(tmp_path):
    send_files(tmp_path, {"db": "1", "install.php": "1", "setup/a": "1", "uploads/logo": "1", "z.conf": "1"})
    written = {"db": "rows", "uploads/photo": "jpeg", "z.conf": "saved", "new": "own"}
    put_files(tmp_path / "1", written)
    (tmp_path / "1/install.php").unlink()
    shutil.rmtree(tmp_path / "1/setup")
    assert send_files(tmp_path, {"db": "1", "install.php": "1", "setup/a": "1", "z.conf": "2"}) == "/z.conf"
    assert send_files(tmp_path, {"install.php": "2", "new": "2", "setup/b": "2", "uploads": "2"}) == "/install.php"
    assert list_files(tmp_path / "1") == written


def test_links_of_a_container_are_not_followed(tmp_path):
    send_files(tmp_path, {"dir/a": "1", "b": "1"})
    os.rename(tmp_path / "1/dir", tmp_path / "outside")
    (tmp_path / "1/b").unlink()
    put_files(tmp_path / "1", {"dir": "-> ../outside", "b": "-> ../outside/a", ".jaco-sent.new": "-> ../outside/a"})
    assert send_files(tmp_path, {"dir/a": "2", "dir/c": "2", "b": "2"}) == "/b"
    assert list_files(tmp_path / "outside") == {"a": "1"}


def test_directory_without_a_record_gets_only_the_files_that_an_edit_adds(tmp_path):
    put_files(tmp_path / "1", {"a": "1"})
    assert send_files(tmp_path, {"a": "2", "b": "2"}) == send_files(tmp_path, {"a": "1"}, "edited") == ""
    assert os.listdir(tmp_path / "1") == ["a"], "a checkout on the node gets no record"
    assert send_files(tmp_path, {"a": "2", "b": "2"}, "edited") == "/a"
    assert list_files(tmp_path / "1") == {"a": "1", "b": "2"}


@pytest.mark.parametrize("left", [{}, {".jaco-seeding": None, "a": "cu"}])
def test_emptied_or_half_filled_directory_is_filled_again(tmp_path, left):
    send_files(tmp_path, {"a": "cut short"})
    (tmp_path / "1/a").unlink()
    put_files(tmp_path / "1", left)
    send_files(tmp_path, {"a": "cut short"})
    assert sorted(os.listdir(tmp_path / "1")) == [".jaco-sent", "a"] and (tmp_path / "1/a").read_text() == "cut short"
