# SPDX-License-Identifier: Apache-2.0
"""Backups of databases and volumes, with the real restic.  Later tests use the backups of earlier ones."""
import contextlib
import itertools
import json
import mmap
import os
import pathlib
import re
import signal
import sqlite3
import subprocess
import time

import pytest

import lab
import lab_backup
from conditions import is_shown
from lab_backup import backups, list_stored
from lab_terminal import Terminal

pytestmark = pytest.mark.newer_engine

APP = """services:
  db:
    image: jaco/test:1
    volumes: ["data:/data/"]
    secrets: [key]
  web:
    image: jaco/test:1
    volumes: ["uploads:/srv"]
volumes: {data: {}, uploads: {}}
secrets: {key: {content: hunter2}}
"""
OVERLAY = """deployment: shop
acme: off
backup:
  schedule: "0 0 29 2 *"
  retries: 0
  databases:
    - {service: db, dump: "cat /data/dump", load: "cat > /data/dump",
       check: "grep -qx 1000 /proc/1/oom_score_adj && grep -v bad /data/dump"}
  volumes: [uploads]
services:
  - {name: db, rollout: {monitor: 0s}}
  - {name: web, rollout: {monitor: 0s}}
"""


@pytest.fixture(scope="module")
def host():
    with lab_backup.running_host() as h:
        lab_backup.set_up_storage(h, saves_state=False)
        h.apply(lab.write_manifest(h, "shop", APP, OVERLAY))
        yield h


def inside(host, service, script):
    return host.do("exec", "shop/" + service, "--", "sh", "-c", script)


def leftovers(host):
    """Volumes, and containers that belong to no job."""
    volumes = host.api.call("GET", "/volumes")["Volumes"] or []
    return (sorted(v["Name"] for v in volumes),
            sorted(c["Names"][0] for c in host.containers() if c["Labels"].get("jaco.service") in ("db", "web")))


def test_a_drill_follows_the_first_backup(host):
    """It comes first, so that these drills disturb no other test."""
    def drills(part):
        return [run["state"] for run in host.get("job", "history", "shop/drill-" + part)]

    inside(host, "db", "echo first > /data/dump")
    inside(host, "web", "echo one > /srv/a; mkdir /srv/deep; echo two > /srv/deep/b; chmod 700 /srv; chown 33 /srv; "
           "head -c 300000 /dev/urandom > /srv/deep/big")
    host.do("backup", "run", "shop")
    lab.wait_for("the first drills", lambda: drills("db") == drills("uploads") == ["succeeded"], 180)
    assert "check passed: first" in host.do("logs", "shop/drill-db")
    said = host.do("logs", "shop/drill-uploads")
    assert "read 1 of 1 MB back" in said and "SQLite" not in said


def test_terminal_is_asked_before_files_are_replaced_or_services_removed(host):
    def decline(question, *argv):
        terminal = Terminal(host, *argv)
        terminal.expect(question + r".*\[y/N\]")
        terminal.type("n\n")
        assert terminal.exit_status() != 0 and len(host.get("history", "shop")) == revisions

    def write(name):
        return lab.write_manifest(host, "fewer", json.dumps({"services": {name: {"image": "jaco/test:1"}}}),
                                  "deployment: shop\n")
    revisions = len(host.get("history", "shop"))
    decline("replaces the data of shop/uploads", "backup", "restore", "shop/uploads")
    decline("that have data: db", "apply", write("web"))
    decline("removes all services", "apply", write("other"))


def test_volume_is_restored(host):
    """A script is not asked."""
    inside(host, "web", "rm -r /srv/a /srv/deep; echo new > /srv/c")
    said = host.do("backup", "restore", "shop/uploads", "--wait")
    assert "restored on n1" in said and "the previous data is kept" in said
    assert inside(host, "web", "cat /srv/a /srv/deep/b; ls /srv; stat -c '%a %u' /srv") \
        == "one\ntwo\na\ndeep\n700 33\n"


def test_one_file_is_listed_downloaded_and_restored_in_place(host):
    name = "new [1]*/é $HOME\\.txt"
    write = "cd /srv; mkdir 'new [1]*'; printf one >'%s'; chown -R 33:34 new*; chmod 640 new*/*" % name
    inside(host, "web", write)
    host.do("backup", "run", "shop/uploads")
    inside(host, "web", "rm -r /srv/new*")
    host.do("backup", "run", "shop/uploads")
    before = leftovers(host)
    saved, = host.get("backup", "list", "shop/uploads", "--path", "/srv/" + name)
    assert saved["bytes"] == 3 and saved["id"] == list_stored(host, "shop/uploads")[1]
    assert re.search(saved["id"] + r" .* \d{4}-\d\d-\d\d \d\d:\d\d", host.do("backup", "list", "shop/uploads"))
    row, = host.get("backup", "files", "shop/uploads", "new [1]*")
    assert (row["path"], row["mode"], row["owner"], row["backup"]) == (name, "-rw-r-----", "33:34", saved["id"])
    assert re.search(r"293.0KiB .* big", host.do("backup", "files", "shop/uploads", "deep"))

    restore = "backup", "restore", "shop/uploads", "--path"
    assert host.do(*restore, name, "--output", "-") == "one"
    host.do(*restore, "deep", "--output", host.dir + "/deep.tar")
    assert lab.sh("tar", "-tf", host.dir + "/deep.tar").split() == ["deep/b", "deep/big"]
    assert "restored 1 file on n1" in host.do(*restore, name)
    assert inside(host, "web", "cd /srv; stat -c '%a %u:%g' new* new*/*; cat new*/*") == "755 33:34\n640 33:34\none"

    inside(host, "web", "rm -r /srv/new* /srv/deep/big; echo changed >/srv/deep/b")
    terminal = Terminal(host, *restore, "/srv/deep")
    terminal.expect(r"deep/b differs .*\[y/N\]")
    assert inside(host, "web", "cat /srv/deep/b; wc -c </srv/deep/big") == "changed\n300000\n"
    terminal.type("y\n")
    assert terminal.exit_status() == 0 and inside(host, "web", "cat /srv/deep/b") == "two\n"
    assert leftovers(host) == before and "replace_path" in host.do("audit", "-o", "json")

    for status, why, *argv in ((66, "no backup of shop/uploads has d*", *restore, "d*"), (65, '".."', *restore, "../a"),
                               (65, "add --as NAME", "backup", "files", "shop/db")):
        refused = host.jaco(*argv)
        assert refused.returncode == status and why in refused.stderr, refused


def test_an_sqlite_database_is_its_file_and_its_log(host, tmp_path):
    name, restore = "deep/-[a] db", ("backup", "restore", "shop/uploads", "--path")
    with contextlib.closing(sqlite3.connect(tmp_path / "db")) as db:
        db.executescript("pragma journal_mode = wal; create table notes as select 'saved'")
        os.utime(tmp_path / "db", (1e9, 1e9))
        (tmp_path / "sealed").write_bytes(os.urandom(4096))
        for source, target in ("db", name), ("db-wal", name + "-wal"), ("sealed", "s"), ("db-wal", "s-wal"):
            host.do("cp", str(tmp_path / source), "shop/web:/srv/" + target)
    host.do("backup", "run", "shop/uploads")
    files = host.get("backup", "files", "shop/uploads", name)
    assert [row["path"] for row in files] == [name, name + "-wal"]
    saved, = host.get("backup", "list", "shop/uploads", "--path", name)
    assert saved["bytes"] == sum(row["bytes"] for row in files) and saved["modified"][:4] == files[1]["modified"][:4]
    host.do(*restore, name, "--output", str(tmp_path / "got"))
    with contextlib.closing(sqlite3.connect(tmp_path / "got")) as db:
        assert db.execute("select * from notes").fetchall() == [("saved",)]
    assert "as a tar archive" in host.do(*restore, "s", "--output", str(tmp_path / "tar"))
    assert lab.sh("tar", "-tf", str(tmp_path / "tar")).split() == ["./s", "./s-wal"]
    inside(host, "web", "echo commit >>'/srv/%s-wal'" % name)
    refused = host.jaco(*restore, name, "--yes")
    assert refused.returncode != 0 and "is an SQLite database" in refused.stderr, refused
    inside(host, "web", "rm /srv/deep/-* /srv/s /srv/s-wal")


def test_a_drill_finds_a_damaged_sqlite_database(host, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "notes")) as db:
        db.executescript("create table notes as select zeroblob(50000)")
    host.do("cp", str(tmp_path / "notes"), "shop/web:/srv/[my] $notes")
    inside(host, "web", "dd if=/dev/zero of='/srv/[my] $notes' bs=4096 seek=5 count=1 conv=notrunc")
    host.do("backup", "run", "shop/uploads")
    failed = host.jaco("backup", "drill", "shop/uploads")
    assert failed.returncode != 0 and "[my] $notes is damaged" in failed.stdout + failed.stderr, failed
    host.do("cp", str(tmp_path / "notes"), "shop/web:/srv/[my] $notes")
    host.do("backup", "run", "shop/uploads")
    assert "checked 1 SQLite database" in host.do("backup", "drill", "shop/uploads")


def test_latest_and_older_dumps_can_be_restored(host):
    inside(host, "db", "echo good > /data/dump")
    host.do("backup", "run", "shop/db")
    rows = backups(host, "shop/db")
    assert [r["part"] for r in rows] == ["shop/db"] * 2 and rows[0]["bytes"] == 5
    assert host.do("backup", "restore", "shop/db", "--output", "-") == "good\n"
    assert host.do("backup", "restore", "shop/db", "--output", "-", "--id", rows[1]["id"]) == "first\n"
    r = host.jaco("backup", "restore", "shop/uploads", "--output", "-", "--id", rows[1]["id"])
    assert r.returncode != 0 and "shop/uploads has no backup" in r.stderr
    r = host.jaco("backup", "restore", "shop/db", "--output", host.dir)
    assert r.returncode != 0 and "File exists. Choose another file" in r.stderr


def test_a_dump_is_loaded_into_a_new_volume(host):
    inside(host, "db", "echo bad > /data/dump; touch /data/more")
    assert "restored, check passed" in host.do("backup", "restore", "shop/db", "--yes")
    assert inside(host, "db", "cat /data/dump; ls /data") == "good\ndump\n"


def test_older_dump_is_restored_as_a_separate_deployment(host, monkeypatch):
    monkeypatch.setenv("TZ", "NOON%+d" % (time.gmtime().tm_hour - 12))     # so that all backups are of today
    inside(host, "db", "echo new > /data/dump")
    day = lab.sh("date", "+%F").strip()
    said = host.do("backup", "restore", "shop/db", "--at", day, "--as", "shop-old")
    assert "shop-old/db: restored, check passed" in said and "jaco delete shop-old --volumes" in said
    assert host.do("exec", "shop-old/db", "--", "cat", "/data/dump", "/run/secrets/key") == "good\nhunter2"
    assert inside(host, "db", "cat /data/dump") == "new\n"
    r = host.jaco("backup", "restore", "shop/db", "--as", "shop-old")
    assert r.returncode != 0 and "replaces the data of shop-old/db" in r.stderr, r
    host.do("exec", "shop-old/db", "--", "sh", "-c", "echo changed > /data/dump")
    host.do("backup", "restore", "shop/db", "--as", "shop-old", "--yes", "--wait")
    assert host.do("exec", "shop-old/db", "--", "cat", "/data/dump") == "good\n"
    r = host.jaco("backup", "restore", "shop/db", "--at", time.strftime("%F %T UTC", time.gmtime(time.time() + 600)))
    assert r.returncode != 0 and "is in the future" in r.stderr, r
    for when in "yesterday", time.strftime("%FT%TZ", time.gmtime(time.time() - 7200)):
        r = host.jaco("backup", "restore", "shop/db", "--at", when)
        assert r.returncode != 0 and "shop/db has no backup that old" in r.stderr, r
    host.do("delete", "shop-old", "--yes", "--wait")
    r = host.jaco("backup", "restore", "shop/db", "--as", "shop-old")
    assert r.returncode != 0 and "volumes of an earlier deployment shop-old exist" in r.stderr, r
    host.do("delete", "shop-old", "--volumes", "--yes")


def test_older_volume_is_restored_as_a_separate_deployment(host):
    inside(host, "web", "echo new > /srv/a")
    r = host.jaco("backup", "restore", "shop/uploads", "--as", "../shop")
    assert r.returncode != 0 and "--as: " in r.stderr, r
    said = host.do("backup", "restore", "shop/uploads", "--as", "shop-old")
    assert "jaco exec shop-old/web -- ls /srv" in said
    assert host.do("exec", "shop-old/web", "--", "cat", "/srv/a") == "one\n"
    assert inside(host, "web", "cat /srv/a") == "new\n"
    host.do("delete", "shop-old", "--volumes", "--yes", "--wait")


def test_volumes_with_a_device_are_restored_there(host):
    disk = pathlib.Path(host.dir, "disk")
    compose = APP
    for name in "data", "uploads":
        (disk / name).mkdir(parents=True)
        (disk / name / "dump").write_text("old\n")
        compose = compose.replace(name + ": {}", "%s: {driver_opts: {type: none, o: bind, device: %s}}"
                                  % (name, disk / name))
    overlay = OVERLAY.replace("shop", "bound").replace("retries: 0", "drill: off")
    host.apply(lab.write_manifest(host, "bound", compose, overlay))
    host.do("backup", "run", "bound")
    (disk / "uploads/dump").unlink()
    host.do("backup", "restore", "bound/uploads", "--path", "dump")
    assert (disk / "uploads/dump").read_text() == "old\n"
    for path in disk.glob("*/dump"):
        path.write_text("new\n")
    host.do("backup", "restore", "bound", "--wait", "--yes")
    for service, path in ("db", "/data/dump"), ("web", "/srv/dump"):
        assert host.do("exec", "bound/" + service, "--", "cat", path) == "old\n"
    assert [path.read_text() for path in sorted(disk.glob("*/dump"))] == ["old\n", "new\n"] * 2
    host.do("delete", "bound", "--volumes", "--yes", "--wait")


def test_host_directory_is_exchanged_for_its_backup_and_kept(host):
    path = host.dir + "/files"
    part = "files/" + re.sub("[^a-zA-Z0-9]", "-", path[1:])
    os.makedirs(path)
    host.apply(lab.write_manifest(
        host, "files", "services: {web: {image: 'jaco/test:1', volumes: ['%s:/srv']}}\n" % path,
        "deployment: files\nbackup: {schedule: '0 0 29 2 *', drill: off, volumes: [%s]}\n"
        "services: [{name: web, rollout: {monitor: 0s}}]\n" % path))

    def run(script):
        return host.do("exec", "files/web", "--", "sh", "-c", script)
    run("echo old > /srv/a; chown 7:8 /srv; chmod 750 /srv")
    host.do("backup", "run", part)
    run("echo new > /srv/a")
    host.do("backup", "restore", part, "--yes", "--wait")
    before, = pathlib.Path(host.dir).glob("files.before-*")
    assert run("cat /srv/a; stat -c '%a %u %g' /srv") == "old\n750 7 8\n" and (before / "a").read_text() == "new\n"
    run("rm /srv/a; mkdir /srv/lost+found; chown 0:0 /srv")
    os.makedirs(host.dir + "/.files.jaco", exist_ok=True)
    with subprocess.Popen(["flock", host.dir + "/.files.jaco", "cat"], stdin=subprocess.PIPE) as other:
        lab.wait_for("the lock", lambda: subprocess.run(["flock", "-n", host.dir + "/.files.jaco", "true"]).returncode)
        r = host.jaco("backup", "restore", part)
        other.stdin.close()
    assert r.returncode != 0 and "another restore of %s is in progress" % path in r.stderr, r
    assert "restored to %s on n1" % path in host.do("backup", "restore", part)
    assert run("cat /srv/a; stat -c '%a %u %g' /srv") == "old\n750 7 8\n"
    os.rename(path, path + "-real")
    os.symlink("/dev/shm", path)        # an empty directory of each container
    beside = host.do("backup", "restore", part).split(" restored to ")[1].split()[0]
    assert open(beside + "/a", encoding="ascii").read() == "old\n"
    os.unlink(path)
    os.rename(path + "-real", path)
    run("head -c 200000 /dev/urandom > /srv/b")
    host.do("backup", "run", part)
    with open(host.dir + "/pid", encoding="ascii") as file:
        engine = file.read().strip()
    subprocess.run(["nsenter", "-m", "-t", engine, "mount", "-t", "tmpfs", "-o", "size=100k", "none", path], check=True)
    r = host.jaco("backup", "restore", part, "--path", "/srv/b")
    assert r.returncode != 0 and "No space left" in r.stderr, r
    host.do(*r.stderr.split("run: jaco ")[1].replace("FILE", host.dir + "/b").split())
    assert os.path.getsize(host.dir + "/b") == 200000
    r = host.jaco("backup", "restore", part)
    assert r.returncode != 0 and path + " is incomplete: " in r.stderr and "No space left" in r.stderr, r
    assert "`jaco backup restore %s --path PATH`" % part in r.stderr
    subprocess.run(["nsenter", "-m", "-t", engine, "umount", path], check=True)
    host.do("delete", "files", "--yes", "--wait")


def test_drill_loads_the_latest_dump_into_a_temporary_copy(host):
    inside(host, "db", "echo bad > /data/dump")
    before = leftovers(host)
    assert "check passed: good" in host.do("backup", "drill", "shop/db")
    assert inside(host, "db", "cat /data/dump") == "bad\n"
    host.do("backup", "run", "shop/db")
    r = host.jaco("backup", "drill", "shop/db")
    assert r.returncode != 0 and "check exited with status 1" in r.stderr, r
    assert "shop/drill-db" in host.do("status") and "check exited with status 1" in host.do("status")
    lab.wait_for("the end of the copies", lambda: leftovers(host) == before)


def test_a_failed_restore_keeps_the_data_and_leaves_no_deployment(host):
    """The latest dump fails its check."""
    inside(host, "db", "echo good > /data/dump")
    r = host.jaco("backup", "restore", "shop/db", "--yes")
    assert r.returncode != 0 and "has its previous data: check" in r.stderr, r
    assert inside(host, "db", "cat /data/dump") == "good\n"
    r = host.jaco("backup", "restore", "shop/db", "--as", "shop-bad")
    assert r.returncode != 0 and "check" in r.stderr, r
    lab.wait_for("the end of shop-bad",
                 lambda: "shop-bad" not in [d["name"] for d in host.get("get", "deployments")])
    assert "shop-bad" not in json.dumps(host.get("volume", "list"))


def test_backup_job_does_not_expose_storage_credentials(host):
    host.do("backup", "run", "shop/db")
    replica = json.loads(host.do("job", "history", "shop/backup-db", "-o", "json"))[0]["replica"]
    for words in (["run"], ["exec"]):
        r = host.jaco(*words, replica, "--", "cat", "/jaco/storage")
        assert r.returncode != 0 and "RESTIC" not in r.stdout, r
    with open(host.dir + "/recovery") as f:
        password = [line for line in f if line.startswith("RESTIC_PASSWORD")][0].split("'")[1]
    assert password not in host.do("rpc", "kv.range", '{"prefix": "/revision/"}')


@pytest.mark.parametrize("mounts,why", [
    ('"data:/other", "/data"', "the data went to /data"),
    ('"data:/other", "%s/stays:/data"', "writes to /data, which cannot be replaced"),
])
def test_dump_loaded_outside_the_volume_fails_restore_and_drill(host, mounts, why):
    host.apply(lab.write_manifest(host, "shop", APP.replace('"data:/data/"', mounts.replace("%s", host.dir)), OVERLAY))
    results = [host.jaco("backup", "restore", "shop/db", "--yes"), host.jaco("backup", "drill", "shop/db")]
    host.apply(lab.write_manifest(host, "shop", APP, OVERLAY))
    assert all(r.returncode != 0 and why in r.stderr for r in results), results


@pytest.mark.parametrize("dump,why", [
    ("echo half; echo no space >&2; exit 3", "exited with status 3: no space"),
    ("true", "the dump is empty"),
])
def test_failed_dump_creates_no_backup(host, dump, why):
    before = list_stored(host, "shop/db")
    host.apply(lab.write_manifest(host, "shop", APP, OVERLAY.replace("cat /data/dump", dump, 1)))
    r = host.jaco("backup", "run", "shop/db")
    assert r.returncode != 0 and "the backup of shop/db failed" in r.stderr, r
    assert why in host.do("job", "history", "shop/backup-db")
    status, missing = host.do("status", "shop"), host.condition("backup_missing", "shop", name="shop/db")
    assert " since 20" in missing["effect"] and is_shown(missing, status) and why in status
    assert list_stored(host, "shop/db") == before


WRITER = """services:
  web:
    image: jaco/test:1
    entrypoint: ["sh", "-c"]
    command:
    - |
      end() { head -c 100000000 /dev/urandom > /srv/big; echo stopped > /srv/state; exit; }
      trap end TERM
      echo running > /srv/state
      while :; do sleep 0.1; done
    stop_grace_period: 2m
    volumes: ["files:/srv"]
volumes: {files: {}}
"""
WRITER_OVERLAY = """deployment: writer
backup: {schedule: "0 0 29 2 *", retries: 0, drill: off, volumes: [{name: files, stop: true}]}
services: [{name: web, rollout: {monitor: 0s}}]
"""


def test_the_writer_is_stopped_while_changes_are_copied(host):
    def state():
        return host.jaco("exec", "writer/web", "--", "cat", "/srv/state").stdout
    host.apply(lab.write_manifest(host, "writer", WRITER, WRITER_OVERLAY))
    volume, = (v["Mountpoint"] for v in host.api.call("GET", "/volumes")["Volumes"] if "writer" in v["Name"])
    snapshots = pathlib.Path(host.dir, "storage/snapshots")
    pathlib.Path(volume, "[m]apped").write_bytes(bytes(9))
    with open(volume + "/[m]apped", "r+b") as file, mmap.mmap(file.fileno(), 9) as mapped:
        known = set(snapshots.iterdir())
        run = lab.begin(*host.enter(lab.JACO, "--root", host.root, "backup", "run", "writer/files"))
        for n in itertools.takewhile(lambda _: set(snapshots.iterdir()) <= known and run.poll() is None,
                                     itertools.count()):
            mapped[:] = b"%09d" % n     # this seldom changes the file's time
            time.sleep(0.005)
        assert run.wait(120) == 0
    assert host.do("backup", "restore", "writer/files", "--path", "[m]apped", "--output", "-") == "%09d" % n
    lab.wait_for("the writer", lambda: state() == "running\n")
    host.do("backup", "restore", "writer/files", "--output", host.dir + "/files.tar")
    assert subprocess.run(["tar", "-xOf", host.dir + "/files.tar", "--wildcards", "*state"],
                          capture_output=True, text=True).stdout == "stopped\n"
    before = list_stored(host, "writer/files")
    assert len(before) == 1
    run = subprocess.Popen(host.enter(lab.JACO, "--root", host.root, "backup", "run", "writer/files"),
                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    web = {"jaco.deployment": "writer", "jaco.service": "web"}
    lab.wait_for("the writer's end", lambda: all(c["State"] != "running" for c in host.containers(**web)))
    host.kill("runtimed")
    assert run.wait(60) != 0
    lab.wait_for("the writer", lambda: state() == "running\n")
    assert list_stored(host, "writer/files") == before
    host.do("delete", "writer", "--volumes", "--yes")


def test_backup_run_follows_a_dump_that_a_restart_of_runtimed_has_cut(host):
    dump = "echo rows; [ -e /tmp/begun ] || { touch /tmp/begun; sleep 100; }"
    overlay = OVERLAY.replace("shop", "cut").replace("retries: 0", "drill: off").replace("cat /data/dump", dump, 1)
    host.apply(lab.write_manifest(host, "cut", APP, overlay))
    run = subprocess.Popen(host.enter(lab.JACO, "--root", host.root, "backup", "run", "cut/db"))
    lab.wait_for("the dump", lambda: host.do("exec", "cut/db", "--", "ls", "/tmp/begun"))
    host.kill("runtimed", signal.SIGTERM)
    assert run.wait(120) == 0 and len(list_stored(host, "cut/db")) == 1
    host.do("delete", "cut", "--volumes", "--yes")


def test_runtimed_crash_during_a_dump_creates_no_backup(host):
    before, sleep = list_stored(host, "shop/db"), "sleep 1%d" % os.getpid()    # nobody else's
    host.apply(lab.write_manifest(host, "shop", APP, OVERLAY.replace("cat /data/dump", "echo half; " + sleep, 1)))
    run = subprocess.Popen(host.enter(lab.JACO, "--root", host.root, "backup", "run", "shop/db"),
                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    lab.wait_for("the dump", lambda: any(sleep in line for line in subprocess.run(
        ["ps", "-eo", "args"], capture_output=True, text=True, check=True).stdout.splitlines()))
    host.kill("runtimed")
    assert run.wait(60) != 0
    assert list_stored(host, "shop/db") == before


def test_copy_of_a_service_with_a_certificate_gets_one_of_its_own(host):
    key, chain = host.dir + "/key.pem", host.dir + "/chain.pem"
    lab.sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "300", "-subj", "/CN=db.example.com",
           "-addext", "subjectAltName=DNS:db.example.com", "-keyout", key, "-out", chain)
    host.do("cert", "import", "db.example.com", "--cert", chain, "--key", key)
    host.apply(lab.write_manifest(host, "tls", APP, OVERLAY.replace(": shop", ": tls").replace(
        "name: db,", "name: db, certificates: [{domain: db.example.com, target: /run/tls, uid: 70, mode: 0600}],")))
    host.do("exec", "tls/db", "--", "sh", "-c", "echo rows >/data/dump")
    host.do("backup", "run", "tls/db")
    host.do("backup", "restore", "tls/db", "--as", "tls-old", "--wait")
    found = host.do("exec", "tls-old/db", "--", "sh", "-c", "cd /run/tls; stat -c '%a %u' privkey.pem; cat privkey.pem")
    assert found.startswith("600 70\n-----BEGIN") and lab.sh("cat", key) not in found
