# SPDX-License-Identifier: Apache-2.0
"""Data is not replaced by an empty volume unnoticed."""
import base64
import json
import os
import re
import shutil
import subprocess
import tempfile

import pytest

import lab
from conditions import advised
from lab_backup import backups, list_stored, running_host, set_up_storage

pytestmark = pytest.mark.newer_engine

COMPOSE = """services:
  db: {image: "jaco/test:1", entrypoint: [sleep, "1000000"], stop_grace_period: 0s, volumes: ["%s:/data"]}
volumes: {data: {}}
"""
OVERLAY = """deployment: %s
acme: off
services: [{name: db, rollout: {monitor: 0s}}]
backup: {schedule: "0 0 29 2 *", retries: 0, drill: off, volumes: [%s]}
"""


@pytest.fixture(scope="module")
def host():
    with running_host() as made:
        set_up_storage(made, saves_state=False)
        yield made


def apply(host, name, data="data"):
    return host.apply(lab.write_manifest(host, name, COMPOSE % data, OVERLAY % (name, data)))


def inside(host, name, script):
    return lab.wait_for("a command in " + name, lambda: [host.do("exec", name + "/db", "--", "sh", "-c", script)])[0]


def wait_until_expected(host, name, volume, part="data"):
    def read(key):
        entry = host.get("rpc", "kv.get", json.dumps({"key": "/expected/%s/%s" % (name, key)})).get("entry")
        return base64.b64decode(entry["value"]["base64"]) if entry else b""
    lab.wait_for("the record of " + volume, lambda: read(part) and volume.encode() in read("-"))


def back_up(host, name):
    host.do("backup", "run", name)
    wait_until_expected(host, name, "jaco_%s_data" % name)


def remove_volume(host, name):
    volume = next(row["volume"] for row in host.get("get", "volumes", name) if row.get("used_by"))
    host.do("stop", name, "--wait")
    lab.wait_for("its containers to go", lambda: not host.containers(jaco__deployment=name))
    host.api.call("DELETE", "/volumes/" + volume)
    return volume


def wait_until_it_waits(host, name):
    lab.wait_for("the replica to wait", lambda: [row.get("code") for row in host.replicas(name + "/db")]
                 == ["data_missing"])
    assert not host.containers(jaco__deployment=name, jaco__service="db")


def test_removed_volume_blocks_start_until_restored_or_started_empty(host):
    apply(host, "shop")
    inside(host, "shop", "echo good > /data/rows")
    back_up(host, "shop")
    volume = remove_volume(host, "shop")
    host.do("get", "volumes")       # the node lists them now, and not in half a minute
    lab.wait_for("the alarm", lambda: host.condition("data_missing", name="shop/data"))
    host.do("start", "shop")
    wait_until_it_waits(host, "shop")
    assert "its data is missing" in host.jaco("run", "shop/db", "--", "true").stderr
    status = host.jaco("status", "--exit-code")
    assert status.returncode and re.search("`(.*?)`", status.stdout)[1] == "jaco backup restore --missing shop", status
    refused = host.jaco("backup", "run", "shop")
    assert refused.returncode and "its data is missing" in refused.stderr
    assert len(list_stored(host, "shop/data")) == 1
    restore = advised(host.condition("data_missing", name="shop/data"), "jaco backup restore")
    assert "previous data" not in host.do(*restore[1:], "--yes", "--wait")
    assert volume not in [row["Name"] for row in host.api.call("GET", "/volumes")["Volumes"]]
    assert inside(host, "shop", "cat /data/rows") == "good\n"
    host.do("loss", "dismiss", "shop")
    lab.wait_for("all to be well", lambda: host.jaco("status", "shop", "--exit-code").returncode == 0)
    assert "no data of shop is missing" in host.jaco("start", "shop", "--empty").stderr

    # The restored volume is expected before its first backup, and a new one of its name is not the data.
    wait_until_expected(host, "shop", "jaco_shop_data.")
    host.api.call("POST", "/volumes/create", {"Name": remove_volume(host, "shop")})
    host.do("start", "shop")
    wait_until_it_waits(host, "shop")
    host.do("start", "shop/data", "--empty", "--wait")
    assert inside(host, "shop", "ls /data") == ""
    assert "nothing is missing" in host.do("backup", "restore", "--missing", "shop")


def test_a_database_does_not_start_on_its_missing_volume_when_it_is_restored(host):
    overlay = (OVERLAY % ("books", "")).replace(
        "volumes: []", "databases: [{service: db, dump: cat /data/dump, load: cat > /data/dump}]")
    compose = "services: {db: {image: 'jaco/test:1', volumes: ['data:/data']}}\nvolumes: {data: {}}\n"
    host.apply(lab.write_manifest(host, "books", compose, overlay))
    assert host.jaco("backup", "run", "books").returncode, "there is nothing to dump yet"
    failed = lab.wait_for("the alarm", lambda: host.condition("backup_missing", name="books/db"))
    inside(host, "books", "echo good > /data/dump")
    host.do(*advised(failed, "jaco backup run")[1:])
    lab.wait_for("the end of the alarm", lambda: not host.condition("backup_missing", name="books/db"))
    wait_until_expected(host, "books", "jaco_books_data", "db")
    volume = remove_volume(host, "books")
    host.do("start", "books")
    wait_until_it_waits(host, "books")
    assert "previous data" not in host.do("backup", "restore", "books", "--yes", "--wait")
    assert volume not in [row["Name"] for row in host.api.call("GET", "/volumes")["Volumes"]]
    assert inside(host, "books", "cat /data/dump") == "good\n"
    host.do("delete", "books", "--volumes", "--yes", "--wait")
    assert [row["id"] for row in backups(host, "books")] == list_stored(host, "books/db") != []


@pytest.fixture
def visible():
    """The sandbox of jaco-runtimed has its own /tmp, so it never calls a path there missing.  The engine sees /run."""
    with tempfile.TemporaryDirectory(prefix="jaco-e2e-", dir="/run") as path:
        yield path


def test_a_directory_that_is_restored_while_stopped_stays_expected(host, visible):
    directory = visible + "/pictures"
    apply(host, "album", directory)
    assert directory + " is a host directory" in host.jaco("volume", "move", "album/pictures", "n1").stderr
    inside(host, "album", "echo good > /data/rows")
    host.do("backup", "run", "album")
    host.do("stop", "album", "--wait")
    host.do("backup", "restore", "album", "--yes", "--wait")
    os.rename(directory, directory + "-away")
    host.do("start", "album")
    wait_until_it_waits(host, "album")
    os.rename(directory + "-away", directory)
    assert inside(host, "album", "cat /data/rows") == "good\n"
    host.do("delete", "album", "--yes", "--wait")


def test_own_token_restores_a_directory_and_the_container_has_it(host):
    token = host.get("token", "issue", "--name", "wiki", "--deployment", "wiki", "--context")["context"]

    def own(*argv, status=0):
        r = subprocess.run(host.enter(lab.JACO, *argv), capture_output=True, text=True, timeout=lab.COMMAND_S,
                           env={"PATH": os.environ["PATH"], "HOME": host.dir, "JACO_TOKEN": token})
        assert r.returncode == status, r
    apply(host, "wiki", "./data")
    inside(host, "wiki", "echo good > /data/rows")
    own("backup", "run", "wiki")
    inside(host, "wiki", "echo bad > /data/rows")
    own("backup", "restore", "wiki", "--yes", "--wait")
    assert inside(host, "wiki", "cat /data/rows") == "good\n"
    shutil.rmtree(host.dir + "/app-wiki/data")      # under the running container
    own("backup", "restore", "wiki", "--yes", "--wait")
    assert inside(host, "wiki", "cat /data/rows") == "good\n"
    host.apply(lab.write_manifest(host, "wiki", COMPOSE % ('%s/other:/other", "./data' % host.dir),
                                  OVERLAY % ("wiki", "./data")))
    own("backup", "restore", "wiki", "--yes", status=77)    # that path is not the deployment's
    host.do("delete", "wiki", "--yes", "--wait")


def test_directory_is_expected_after_restoring_state_older_than_its_backup(host):
    """The last test of the file: the host becomes another cluster."""
    apply(host, "blog")
    inside(host, "blog", "echo good > /data/rows")
    back_up(host, "blog")
    directory = host.dir + "/uploads"
    apply(host, "files", directory)
    inside(host, "files", "echo good > /data/rows")
    host.do("backup", "--output", host.dir + "/state")
    host.do("backup", "run", "files")
    host.stop()
    host.remove_containers()
    shutil.rmtree(host.root + "/lib")
    shutil.rmtree(directory)
    subprocess.run(host.enter(lab.JACO, "--root", host.root, "restore", "--input", host.dir + "/state", "--name", "n1"),
                   check=True, capture_output=True, timeout=lab.COMMAND_S)
    host.start()
    wait_until_it_waits(host, "files")
    assert inside(host, "blog", "cat /data/rows") == "good\n"      # its volume is still there
    said = host.do("backup", "restore", "--missing", "--yes", "--wait")
    assert "files/" in said and "blog/" not in said
    assert inside(host, "files", "cat /data/rows") == "good\n"
