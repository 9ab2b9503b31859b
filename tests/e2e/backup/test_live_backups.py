# SPDX-License-Identifier: Apache-2.0
"""A backup of files holds one moment, and their writer keeps running."""
import glob
import itertools
import os
import shutil
import subprocess
import tarfile
import time

import pytest

import lab
import lab_backup
from lab_clock import Clock
from lab_cluster import Cluster

pytestmark = pytest.mark.newer_engine

# An embedded database that JACO cannot recognize: a commit rewrites the first file, and then the last one.
# It pauses with read, which needs no new process.
WRITER = """services:
  web:
    image: jaco/test:1
    entrypoint: ["sh", "-c"]
    command:
    - |
      cd %(path)s; trap exit TERM; echo >>starts
      [ -e m ] || for name in m n o; do head -c 10000000 /dev/urandom >$$name; done
      chown 7:8 . m
      mkfifo /tmp/silent; exec 3<>/tmp/silent
      while n=$$((n + 1)); do for name in a z; do printf '%%09d\\0' $$n 1<>$$name; done; read -t 0.003 <&3; done
    volumes: ["files:%(path)s"]
volumes: {files: {}}
"""
OVERLAY = """deployment: %s
protect: true
backup: {schedule: "0 0 29 2 *", retries: 0, drill: off}
services: [{name: web, rollout: {monitor: 0s}}]
"""
PATHS = {"unknown": "/srv", "known": "/var/lib/clickhouse"}


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=1, disks={"n1": {lab.DATA: "4g"}}) as cluster:
        lab_backup.make_image(cluster.n1)
        lab_backup.set_up_storage(cluster.n1, tmp_path_factory.mktemp("live"), saves_state=False)
        for name, path in PATHS.items():
            cluster.n1.apply(lab.write_manifest(cluster.n1, name, WRITER % {"path": path}, OVERLAY % name))
            lab.wait_for("a commit", lambda: "z" in inside(cluster.n1, name, "ls"))
        yield cluster.n1


def inside(host, name, script):
    return host.jaco("exec", name + "/web", "--", "sh", "-c", "cd %s; %s" % (PATHS[name], script)).stdout


def count_starts(host, name):
    return len(lab.wait_for("the writer", lambda: inside(host, name, "cat starts")))


def list_copies(host):
    pattern = "%s/%s/volumes/%s/_data/*" % (host.dir, lab.DATA, "?" * 64)
    return lab.sh(*host.enter("sh", "-c", "ls -d %s 2>/dev/null; true" % pattern)).split()


def back_up(host, name):
    """Returns what it printed."""
    before = lab_backup.list_stored(host, name + "/files")
    run = host.jaco("run", name + "/backup-files")
    assert run.returncode == 0, run
    assert len(lab_backup.list_stored(host, name + "/files")) == len(before) + 1 or len(before) >= 3
    assert not list_copies(host)
    return run.stdout + run.stderr


def begin_backup(host, name):
    return subprocess.Popen(host.enter(lab.JACO, "--root", host.root, "run", name + "/backup-files"),
                            stderr=subprocess.PIPE, text=True)


def check_no_warning(run):
    assert "warning" not in run.communicate(timeout=120)[1] and run.returncode == 0


def check_one_moment(host, name):
    path = "%s/%d.tar" % (host.dir, len(glob.glob(host.dir + "/*.tar")))
    host.do("backup", "restore", name + "/files", "--output", path)
    with tarfile.open(path) as tar:
        members = {os.path.basename(member.name): member for member in tar}
        first, last = (int(tar.extractfile(members[file]).read(9)) for file in "az")
    assert first - last in (0, 1)
    assert (members["m"].uid, members["m"].size) == (7, 10000000)


def leave_free(host, megabytes):
    path = host.dir + "/" + lab.DATA
    used = int(lab.sh(*host.enter("df", "-m", "--output=used", path)).split()[1])
    lab.sh(*host.enter("mount", "-o", "remount,size=%dm" % (used + megabytes), path))


@pytest.mark.parametrize("name", PATHS)
def test_database_is_saved_at_one_moment_without_a_stop(host, name):
    assert "warning" not in back_up(host, name)
    check_one_moment(host, name)
    assert count_starts(host, name) == 1


def test_backup_of_a_copy_is_restored_with_its_owners(host):
    inside(host, "unknown", "touch later; chown 1:1 n")
    host.do("backup", "restore", "unknown/files", "--yes")
    assert count_starts(host, "unknown") == 2
    assert inside(host, "unknown", "ls later; stat -c %u n") == "0\n"


def test_killed_job_starts_again_and_leaves_no_copy(host):
    run = begin_backup(host, "unknown")
    lab.wait_for("the copy", lambda: list_copies(host))
    job, = (c for c in host.containers(**{"jaco.service": "backup-files"}) if c["State"] == "running")
    host.api.call("POST", "/containers/%s/kill" % job["Id"])
    check_no_warning(run)
    lab.wait_for("its removal", lambda: not list_copies(host))


def test_copies_that_do_not_fit_together_take_turns(host):
    for name in PATHS:
        inside(host, name, "head -c 200000000 /dev/zero >large")
    leave_free(host, 430)
    for run in [begin_backup(host, name) for name in PATHS]:
        check_no_warning(run)


def check_torn(host):
    run = host.jaco("run", "unknown/backup-files")
    assert run.returncode != 0 and "Write stop: true for it, or allow a copy: n1 lacks" in run.stderr, run


def test_without_room_only_a_recognized_database_stops(host):
    leave_free(host, 200)
    check_torn(host)
    assert count_starts(host, "unknown") == 2
    assert "stop briefly" in back_up(host, "known")
    assert count_starts(host, "known") == 2
    check_one_moment(host, "known")
    inside(host, "unknown", "echo SQLite format 3 >store")
    unprotected = (OVERLAY % "unknown").replace("protect: true\nbackup: {", "backup: {volumes: [%s], ")
    host.apply(lab.write_manifest(host, "unknown", WRITER % {"path": "/srv"},
                                  unprotected % "{name: files, stop: false}"))
    assert "was read while it changed, since it cannot be copied: n1 lacks" in back_up(host, "unknown")
    host.apply(lab.write_manifest(host, "unknown", WRITER % {"path": "/srv"}, unprotected % "files"))
    assert "stop briefly" in back_up(host, "unknown")
    assert count_starts(host, "unknown") == 3
    check_one_moment(host, "unknown")


def test_large_volume_needs_a_copy_only_if_a_binary_file_is_rewritten(host):
    leave_free(host, 1300)
    inside(host, "unknown", "rm store; fallocate -l 1100000000 large; touch -d 2020-01-01 large")
    check_torn(host)
    uploads = WRITER.replace("for name in a z;", "echo line >>log; for name in new$$n;").replace("0.003", "3")
    host.apply(lab.write_manifest(host, "unknown", uploads % {"path": "/srv"}, OVERLAY % "unknown"))
    lab.wait_for("two uploads", lambda: "new2" in inside(host, "unknown", "ls"))
    assert "warning" not in back_up(host, "unknown")


def test_hourly_run_saves_one_moment_skips_unchanged_files_and_never_stops_a_database(host, tmp_path):
    def run_hourly(name="known"):
        def list_hourly():
            return [run for run in host.get("job", "history", name + "/backup-files") if run.get("hourly")]
        before = list_hourly()
        clock.shift(next(hours) * 3700)
        return lab.wait_for("an hourly run", lambda: [
            run["state"] for run in list_hourly() if run not in before and run["state"] != "running"])[0]

    def apply(name, compose):
        at_noon = "timezone: Etc/GMT%+d" % (time.gmtime().tm_hour - 12)
        host.apply(lab.write_manifest(host, name, compose % {"path": PATHS[name]},
                                      (OVERLAY % name).replace('schedule: "0 0 29 2 *"', at_noon)))

    def count_backups():
        return len(lab_backup.list_stored(host, "known/files"))
    host.do("delete", "unknown", "--volumes", "--yes", "--wait")
    clock, hours = Clock(tmp_path), itertools.count(1)
    host.stop()
    host.start("env", *map("=".join, clock.env.items()))
    apply("known", WRITER)
    assert run_hourly() == "succeeded"
    assert lab_backup.backups(host, "known/files")[0]["hourly"]
    check_one_moment(host, "known")
    leave_free(host, 200)
    assert run_hourly() == "skipped"
    assert count_starts(host, "known") == 2 and not host.condition("backup_missing")

    leave_free(host, 1300)
    apply("known", WRITER.replace("while n=", "while read <&3; n="))    # it writes no more
    back_up(host, "known")
    before, keys = count_backups(), os.path.dirname(host.recovery) + "/storage/keys"
    os.rename(keys, keys + ".away")
    assert run_hourly() == "succeeded", "unchanged files need no storage"
    os.rename(keys + ".away", keys)
    shutil.rmtree(host.root + "/cache/runtimed/restic")
    assert run_hourly() == "succeeded" and count_backups() == before + 1
    inside(host, "known", "rm -f m n large")
    assert run_hourly() == "succeeded" and count_backups() == before + 2
    assert host.condition("backup_shrank", "known")
