# SPDX-License-Identifier: Apache-2.0
"""jaco-copy for the copy that a takeover has left behind: comparing, exporting and duplicating it."""
import contextlib
import os
import shutil
import sqlite3
import subprocess
import time

import pytest

import trees
from standby_pair import PROGRAM

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for owners and devices")


def run(task, volume, *more, given=b""):
    return subprocess.run([PROGRAM, task, volume.parent, "files", ".", ".", *more], input=given, check=True,
                          stdout=subprocess.PIPE, timeout=120).stdout


def compare(old, new):
    return run("compare", old, "%d" % (time.time() * 1000), given=run("digests", new)).decode().splitlines()


@pytest.fixture
def old(tmp_path):
    (tmp_path / "old/0/sub").mkdir(parents=True)
    (tmp_path / "old/0/sub/file").write_bytes(b"a" * 70000)
    (tmp_path / "old/0/link").symlink_to("sub")
    return tmp_path / "old/0"


@pytest.fixture
def new(old, tmp_path):
    subprocess.run(["cp", "-a", old.parent, tmp_path / "new"], check=True)
    return tmp_path / "new/0"


@pytest.mark.parametrize("script, counts", [
    ("touch -d tomorrow $NEW/later; touch sub/file .jaco-journal", "0 0 0"),
    ("printf b | dd of=sub/file seek=135 conv=notrunc; touch -r $NEW/sub/file sub/file", "0 1 0"),
    ("chmod 600 sub/file; chown 7 sub; ln -sfn other link", "0 3 0"),
    ("mkdir empty full; touch full/a full/b 'x\ncompared 0 0 0'", "4 0 0"),
    ("rm sub/file", "0 0 1")])
def test_differences_are_counted(old, new, script, counts):
    subprocess.run(["sh", "-ec", script], cwd=old, env={**os.environ, "NEW": new}, check=True)
    assert [line for line in compare(old, new) if not line.startswith("name ")] == ["compared " + counts]


@pytest.mark.parametrize("mark, own", [
    ("ibdata1", "#innodb_redo/#ib_redo84_tmp"), ("aria_log_control", "ib_buffer_pool"), ("PG_VERSION", "pg_wal/01"),
    ("WiredTiger", "journal/log.2"), ("app.db", "app.db-wal"), ("dump.rdb", "appendonlydir/a.2.incr.aof")])
def test_files_of_an_engine_differ_without_being_listed(old, new, mark, own):
    for path in old / "db" / mark, new / "db" / mark, old / "db" / own, old / "sub/upload":
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(b"SQLite format 3\0")
    assert compare(old, new) == ["name files/sub/upload", "compared 1 1 0"]
    listed = subprocess.run(["tar", "-t"], input=run("export", old, given=run("digests", new)), check=True,
                            stdout=subprocess.PIPE).stdout.decode().split()
    assert "changed/files/db/" + own in listed and "missing/files/db" not in listed


@pytest.mark.parametrize("script, top", [
    ("echo more >>app.db-wal", "changed"), ("echo more >>app.db", "changed"), ("rm app.db-wal", "changed"),
    ("rm app.db", "missing"), ("true", None)])
def test_sqlite_database_is_exported_with_its_log(old, new, tmp_path, script, top):
    with contextlib.closing(sqlite3.connect(tmp_path / "app.db")) as db:
        db.executescript("pragma journal_mode = wal; create table notes as select 1")
        for name in "app.db", "app.db-wal":
            shutil.copy(tmp_path / name, old)
            shutil.copy(tmp_path / name, new)
    (old / "travel-journal").touch()
    subprocess.run(["sh", "-ec", script], cwd=new, check=True)
    subprocess.run(["tar", "-x"], cwd=tmp_path, input=run("export", old, given=run("digests", new)), check=True)
    exported = {str(path.relative_to(tmp_path)) for path in tmp_path.glob("*/files/*")}
    assert exported == {"missing/files/travel-journal"} | {top + "/files/app.db" + end for end in ("", "-wal") if top}
    if top:
        with contextlib.closing(sqlite3.connect(tmp_path / top / "files/app.db")) as db:
            assert db.execute("select * from notes").fetchall() == [(1,)]


def test_list_that_is_cut_off_gives_no_result(old, new):
    with pytest.raises(subprocess.CalledProcessError) as failure:
        run("compare", old, "0", given=run("digests", new)[:-1])
    assert not failure.value.stdout


def test_archive_has_only_the_differences(old, new, tmp_path):
    name, edited = "n" * 200, "\0" * 70000 + "edited" + "\0" * 70000
    (old / "sub" / name).write_text("lost")
    os.chown(old / "sub" / name, 3000000, 5)
    for top in old, new:
        os.chown(top, 70, 70)
        os.chown(top / "sub", 71, 71)
    (old / "far").symlink_to("sub/" + name)
    (old / "sub/file").write_text(edited)
    listed = subprocess.run(["tar", "-xv"], cwd=tmp_path, input=run("export", old, given=run("digests", new)),
                            check=True, stdout=subprocess.PIPE).stdout.decode().split()
    listed = [path for path in listed if not (tmp_path / path).is_dir()]
    assert [(tmp_path / "missing/files" / path).stat().st_uid for path in (".", "sub")] == [70, 71]
    assert listed == ["missing/files/far", "changed/files/sub/file", "missing/files/sub/" + name]
    assert [(tmp_path / path).read_text() for path in listed] == ["lost", edited, "lost"]
    assert (tmp_path / listed[2]).stat().st_uid == 3000000


def test_duplicate_has_no_difference(old, tmp_path):
    trees.plant(str(old))
    os.chown(old, 70, 70)
    (old.parent / "1").mkdir()
    (tmp_path / "new").mkdir()
    assert run("duplicate", old) == b"placed\n"
    copy = (old.parent / "1").rename(tmp_path / "new/0")
    assert compare(old, copy) == ["compared 0 0 0"] and copy.stat().st_uid == 70
