# SPDX-License-Identifier: Apache-2.0
"""jaco-files: putting restored files into a volume, and checking SQLite databases."""
import contextlib
import json
import os
import shutil
import sqlite3
import subprocess

import pytest

PROGRAM = os.path.join(os.environ.get("JACO_BUILD", "build"), "daemons/runtimed/jaco-files")
PAGE = 4096

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for owners")


def run(*argv):
    return subprocess.run([PROGRAM, *argv], capture_output=True, text=True, timeout=60)


@pytest.fixture
def saved(tmp_path):
    (tmp_path / "saved/a/b").mkdir(parents=True)
    (tmp_path / "saved/a/b/photo").write_text("old")
    return tmp_path / "saved"


@pytest.fixture
def live(tmp_path):
    (tmp_path / "live").mkdir()
    return tmp_path / "live"


def put(saved, live, path, task="put"):
    """The results that are not 0 or empty."""
    done = run(task, saved, live, path)
    assert done.returncode == 0, done.stderr
    assert not list(live.rglob(".jaco-*"))
    return {key: value for key, value in json.loads(done.stdout).items() if value}


def describe(root):
    return {str(path.relative_to(root)): (st.st_mode, st.st_uid, st.st_gid, st.st_mtime_ns, st.st_size)
            for path in root.rglob("*") for st in [path.lstat()]}


def create_database(path, script=""):
    with contextlib.closing(sqlite3.connect(path)) as db:
        db.create_collation("own", lambda a, b: (a < b) - (a > b))
        db.create_function("own", 1, lambda x: 1, deterministic=True)
        db.executescript("""create table rows as
                            with recursive n(i) as (select 1 union select i + 1 from n where i < 999)
                            select i, hex(randomblob(250)) as text from n;""" + script)


def test_missing_files_and_parents_get_their_attributes(saved, live):
    (saved / "a/link").symlink_to("/etc/passwd")
    (saved / "a/sparse").write_bytes(bytes(200000) + b"x" + bytes(200000))
    for number, path in enumerate(saved.rglob("*")):
        os.lchown(path, 30 + number, 40 + number)
    (saved / "a/b/photo").chmod(0o4750)
    assert put(saved, live, "a/b/photo") == {"written": 1} and os.listdir(live / "a") == ["b"]
    assert (live / "a").stat().st_uid == (saved / "a").stat().st_uid
    shutil.rmtree(live / "a")
    assert put(saved, live, ".") == {"written": 3} and describe(live) == describe(saved)
    assert put(saved, live, "a") == {"same": 3}


def test_a_file_that_differs_is_replaced_only_on_request(saved, live):
    put(saved, live, ".")
    (live / "a/b/photo").write_text("new")
    (live / "a/b/later").write_text("stays")
    assert put(saved, live, "a") == {"differ": 1, "first": "a/b/photo"} and (live / "a/b/photo").read_text() == "new"
    assert put(saved, live, "a", "replace") == {"written": 1}
    assert (live / "a/b/photo").read_text() == "old" and (live / "a/b/later").exists()


def test_no_link_in_the_volume_is_followed(saved, live, tmp_path):
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "photo").write_text("private")
    (live / "a").mkdir()
    (live / "a/b").symlink_to(outside)
    assert "a/b is a link" in put(saved, live, "a/b/photo", "replace")["reason"]
    (live / "a/b").unlink()
    (live / "a/b").mkdir()
    (live / "a/b/photo").symlink_to(outside / "photo")
    assert put(saved, live, "a/b/photo", "replace") == {"written": 1}
    assert (outside / "photo").read_text() == "private" and not (live / "a/b/photo").is_symlink()
    assert "leaves the volume" in run("put", saved, live, "../outside").stderr


def test_a_database_is_restored_with_its_journal_or_not_at_all(saved, live):
    create_database(saved / "app.db")
    (saved / "app.db-wal").write_text("saved")
    create_database(live / "app.db")
    assert "SQLite" in put(saved, live, ".", "replace")["reason"]
    assert "SQLite" in put(saved, live, "app.db-wal")["reason"] and not (live / "app.db-wal").exists()
    (live / "app.db").rename(live / "app.db-journal")
    assert put(saved, live, "app.db")["differ"] == 1
    assert put(saved, live, "app.db", "replace") == {"written": 2}
    assert sorted(os.listdir(live)) == ["a", "app.db", "app.db-wal"]


def copy_in_use(source, target, script):
    """Leave in @target what a backup has of a database whose program has run @script."""
    create_database(source / "app.db")
    with contextlib.closing(sqlite3.connect(source / "app.db", isolation_level=None)) as db:
        db.executescript(script)
        for path in source.glob("app.db*"):
            shutil.copy(path, target)


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_a_database_differs_if_its_log_does(saved, live, tmp_path, is_encrypted):
    copy_in_use(tmp_path, saved, "pragma journal_mode = wal; delete from rows where i > 1")
    if is_encrypted:
        (saved / "app.db").write_bytes(os.urandom(PAGE))
    put(saved, live, ".")
    (live / "app.db-shm").write_text("has no data")
    (live / "app.db-journal").touch()
    assert put(saved, live, "app.db") == {"same": 1}
    with open(live / "app.db-wal", "ab") as log:
        log.write(b"a commit")
    assert "app.db is an SQLite database" in put(saved, live, ".", "replace")["reason"]
    assert (live / "app.db-wal").read_bytes().endswith(b"a commit")


@pytest.mark.parametrize("script, count", [
    ("pragma journal_mode = wal; delete from rows where i > 7", 7),
    ("pragma journal_mode = wal; delete from rows where i > 7; pragma cache_size = 1; begin;"
     "insert into rows select i, randomblob(90000) from rows", 7),
    ("pragma cache_size = 1; begin; update rows set text = ''", 999),
    ("pragma journal_mode = persist; delete from rows where i > 7", 7)])
def test_a_database_is_joined_with_its_log(saved, live, tmp_path, script, count):
    copy_in_use(tmp_path, saved, script)
    assert run("join", saved, "app.db").stdout == "whole\n"
    shutil.copy(saved / "app.db", live)
    with contextlib.closing(sqlite3.connect(live / "app.db")) as db:
        assert db.execute("select count(*), min(length(text)) from rows").fetchone() == (count, 500)


def test_joining_needs_no_schema_but_the_pages(saved, live, tmp_path):
    copy_in_use(tmp_path, saved, "pragma journal_mode = wal; pragma writable_schema = on;"
                "update sqlite_master set sql = sql || ' syntax of 2040'")
    shutil.copy(saved / "app.db-wal", live)
    assert run("join", saved, "app.db").stdout == "whole\n" and b"of 2040" in (saved / "app.db").read_bytes()
    (live / "app.db").write_bytes(os.urandom(PAGE))
    assert run("join", live, "app.db").stdout == "apart\n" and (live / "app.db-wal").exists()
    assert run("join", saved / "a/b", "photo").stdout == "whole\n"


@pytest.mark.parametrize("script", [
    "", "pragma auto_vacuum = full; vacuum; pragma journal_mode = wal",
    "create index i on rows(text collate own); create index f on rows(own(i))",
    "create table k(x primary key collate own, y as (own(x)) check (own(x))) without rowid;"
    "insert into k values (1), (2)",
    "create virtual table v using fts5(x); pragma writable_schema = on;"
    "update sqlite_master set sql = replace(sql, 'fts5', 'vec0')",
    "pragma writable_schema = on; update sqlite_master set sql = sql || ' syntax of 2040'",
    "create table lost(x); pragma writable_schema = on; delete from sqlite_master where name = 'lost'"])
def test_only_damaged_pages_fail_the_check(saved, live, script):
    create_database(saved / "a/app", script)
    shutil.copy(saved / "a/app", live / "app")
    assert run("sqlite", saved).stdout == "1 0\n"
    with open(live / "app", "r+b") as f:
        f.seek(20 * PAGE)
        f.write(bytes(PAGE))
    done = run("sqlite", live)
    assert done.returncode == 1 and "the SQLite database app is damaged" in done.stderr, done


def test_a_truncated_database_fails_unless_its_log_has_the_rest(saved, live):
    create_database(saved / "app.db", "pragma journal_mode = wal")
    with contextlib.closing(sqlite3.connect(saved / "app.db")) as db:
        db.executescript("update rows set text = lower(text)")
        os.truncate(saved / "app.db", 100 * PAGE)
        for name in "app.db", "app.db-wal":
            shutil.copy(saved / name, live)
        shutil.copy(saved / "app.db", saved / "a")
    assert run("sqlite", live).stdout == "1 0\n"
    assert run("sqlite", saved / "a").returncode == 1
