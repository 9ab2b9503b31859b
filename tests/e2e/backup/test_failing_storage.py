# SPDX-License-Identifier: Apache-2.0
"""Storage for backups that fills up or goes away: a backup fails soon, and what is stored stays readable."""
import subprocess

import pytest

import lab
import lab_backup

pytestmark = pytest.mark.newer_engine

APP = """services:
  db: {image: "jaco/test:1", volumes: ["data:/data"]}
volumes: {data: {}}
"""
OVERLAY = """deployment: shop
acme: off
services: [{name: db, rollout: {monitor: 0s}}]
backup: {schedule: "0 0 29 2 *", retries: 0, drill: off, databases: [{service: db, dump: sh /data/dump}]}
"""


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    """A small disk.  An engine sees only what is mounted before it starts."""
    path = str(tmp_path_factory.mktemp("storage"))
    lab.sh("mount", "-t", "tmpfs", "-o", "size=20m", "jaco", path)
    yield path
    lab.sh("umount", "-l", path)


@pytest.fixture(scope="module")
def host(place):
    with lab_backup.running_host() as h:
        h.apply(lab.write_manifest(h, "shop", APP, OVERLAY))
        yield h


def inside(host, script):
    return host.do("exec", "shop/db", "--", "sh", "-c", script)


def failed_backup(host):
    r = subprocess.run(host.enter(lab.JACO, "--root", host.root, "backup", "run", "shop"), capture_output=True,
                       text=True, timeout=400)    # restic alone retries for 15 minutes
    assert r.returncode != 0, r
    return host.get("job", "history", "shop/backup-db")[0]["message"]


def test_full_storage_fails_an_endless_dump_and_stays_readable(host, place):
    """The password comes from a file, too."""
    with open(host.dir + "/password", "w") as password, open(host.dir + "/env", "w") as env:
        password.write("secret\n")
        env.write("RESTIC_PASSWORD_FILE=%s\n" % password.name)
    host.do("backup", "setup", place, "--env-file", env.name, "--recovery", host.dir + "/recovery")
    lab.sh(lab_backup.RESTIC, "--no-cache", "-r", place, "-p", password.name, "cat", "config")
    lab_backup.lower_key_cost(place, host.dir + "/recovery")
    inside(host, "echo echo good >/data/dump")
    host.do("backup", "run", "shop")
    inside(host, "echo 'while head -c 4000000 /dev/urandom; do sleep 0.5; done' >/data/dump")
    assert "no space left" in failed_backup(host)
    subprocess.run(["cp", "/dev/zero", place + "/filler"], capture_output=True)
    assert host.do("backup", "restore", "shop/db", "--output", "-") == "good\n"


def test_unreachable_storage_fails_a_backup_with_its_error(host):
    address = "%s:8081" % host.address
    lab_backup.create_repository(host.dir + "/rest", "rest")
    with open(host.dir + "/env", "w") as env:
        env.write("RESTIC_PASSWORD=rest\n")
    server = lab.begin(*host.enter("rclone", "serve", "restic", "--addr", address, host.dir + "/rest"),
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    lab.wait_for("the server", lambda: host.jaco("backup", "setup", "rest:http://%s/" % address, "--env-file", env.name,
                                                 "--recovery", host.dir + "/rest.recovery", "--yes").returncode == 0)
    server.kill()
    server.wait()
    reason = failed_backup(host)
    assert "the storage failed for " in reason and "connection refused" in reason
