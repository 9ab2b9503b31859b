# SPDX-License-Identifier: Apache-2.0
"""The cluster runs a restore: whatever is killed, the service has all of its old data or all of the new."""
import contextlib
import json
import os
import shutil
import signal
import subprocess

import msgpack
import pytest

import lab
from jacorpc import Rpc
from lab_backup import list_stored, make_image, set_up_storage
from lab_cluster import Cluster

pytestmark = pytest.mark.newer_engine

# The data is /data/rows.  The load and the check each stop half way until their file is in /gate.
APP = """services:
  db: {image: "jaco/test:1", volumes: ["%s:/data", "%s:/gate:ro"]}
volumes: {data: {}}
"""
OVERLAY = """deployment: %s
acme: off
services: [{name: db, rollout: {monitor: 0s}}]
backup:
  schedule: "0 0 29 2 *"
  drill: off
  databases:
    - service: db
      dump: cat /data/rows
      load: cd /data; cat >in; head -1 in >rows; until [ -e /gate/load ]; do sleep 0.1; done; mv in rows
      check: until [ -e /gate/check ]; do sleep 0.1; done; echo ignored; echo $(wc -l </data/rows) rows
"""
SAVED = "1\n2\n3\n"


class Shop:
    """One deployment, whose backup has SAVED."""

    def __init__(self, cluster, name, source="data"):
        self.cluster, self.host, self.name, self.ref = cluster, cluster.n1, name, name + "/db"
        self.gate = "%s/gate-%s" % (self.host.dir, name)
        os.makedirs(self.gate)
        self.host.apply(lab.write_manifest(self.host, name, APP % (source, self.gate), OVERLAY % name))
        self.run("seq 3 >/data/rows")
        self.host.do("backup", "run", self.ref)

    def run(self, script):
        return lab.wait_for("the database", lambda: [self.host.do("exec", self.ref, "--", "sh", "-c", script)])[0]

    def rows(self):
        return self.run("cat /data/rows")

    def allow(self, *steps):
        for step in ("load", "check"):
            path = os.path.join(self.gate, step)
            if step in steps:
                open(path, "w", encoding="ascii").close()
            elif os.path.exists(path):
                os.unlink(path)

    def begin(self, *argv):
        return lab.begin(*self.host.enter(lab.JACO, "--root", self.host.root, "backup", *argv),
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def await_status(self, text):
        lab.wait_for(text, lambda: text in " ".join(self.host.do("status", self.name).split()))

    def node(self):
        return getattr(self.cluster, self.host.replicas(self.ref)[0]["node"])

    def volumes(self):
        return sorted(volume["Name"] for volume in self.node().api.call("GET", "/volumes")["Volumes"]
                      if volume["Name"].startswith("jaco_%s_" % self.name))

    def record(self):
        """The last operation."""
        with contextlib.closing(Rpc(self.host.root + "/run/jaco.sock")) as store:
            found = store.call("kv.range", prefix="/operation/%s/" % self.name)
        return max((msgpack.unpackb(entry["value"]) for entry in found["entries"]), key=lambda record: record["id"])

    def await_record(self, **fields):
        lab.wait_for("an operation with %r" % fields, lambda: fields.items() <= self.record().items())


@pytest.fixture(scope="module")
def three():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(images=("test", "store")) as cluster:
        cluster.each(make_image)
        set_up_storage(cluster.n1, saves_state=False)
        cluster.n1.do("node", "cordon", "n1")       # it runs the commands, and is never lost
        yield cluster


@pytest.fixture(scope="module")
def shop(three):
    return Shop(three, "shop")


def test_a_restore_survives_kills_in_every_phase(three, shop):
    node = shop.node()
    shop.run("echo old >/data/rows")
    container = three.container("shop-db-0")
    command = shop.begin("restore", shop.ref, "--yes")
    shop.await_status("loading the dump on " + node.name)
    command.kill()
    shop.host.do("rpc", "job.run", json.dumps({"deployment": "shop", "service": "backup-db"}))
    node.kill("runtimed")
    shop.await_record(attempt=2)
    command = shop.begin("restore", shop.ref)       # it only follows, so it does not ask
    assert "already in progress" in command.stdout.readline()
    three.leader().kill("raftd")
    shop.allow("load")
    shop.await_status("checking the data")
    node.kill("runtimed")
    shop.await_record(attempt=3)
    shop.await_status("checking the data")
    assert shop.rows() == "old\n" and three.container("shop-db-0") == container
    assert len(shop.host.get("job", "history", "shop/backup-db")) == 1

    schedulers = [host.pause("schedd") for host in three]       # so that the report of the node is not acted on
    shop.allow("load", "check")
    shop.await_status(node.name + " has the data")
    node.kill("runtimed")
    for pid in schedulers:
        os.kill(pid, signal.SIGCONT)
    lab.wait_for("the switch", lambda: shop.record().get("switched"))
    node.end("runtimed")
    three.leader().kill("raftd")
    said = command.communicate(timeout=lab.COMMAND_S)[0]
    assert command.returncode == 0 and "restored, check passed: 3 rows" in said, said
    assert shop.rows() == SAVED and len(shop.volumes()) == 2
    lab.wait_for("the backup that waited", lambda: len(list_stored(shop.host, shop.ref)) > 1)
    assert shop.host.do("backup", "restore", shop.ref, "--output", "-") == SAVED


def test_a_failed_or_cancelled_restore_changes_nothing(three, shop):
    shop.run("echo old >/data/rows")
    before = shop.volumes(), three.container("shop-db-0")
    r = shop.host.jaco("backup", "restore", shop.ref, "--id", "0123abcd", "--yes")
    assert r.returncode != 0 and "has no backup 0123abcd" in r.stderr, r
    shop.await_status("jaco backup restore shop/db --cancel")
    shop.allow()
    shop.host.do("backup", "restore", shop.ref, "--yes", "--detach")
    shop.await_status("loading the dump")
    assert not shop.host.condition("operation_failed", "shop")
    new, = lab.wait_for("the new volume", lambda: set(shop.volumes()) - set(before[0]))
    lab.wait_for("a refusal", lambda: "is being filled" in shop.host.jaco("volume", "remove", new).stderr)
    shop.host.do("backup", "restore", shop.ref, "--cancel")
    shop.await_record(phase="failed", cleaned=True)
    assert (shop.volumes(), three.container("shop-db-0")) == before and shop.rows() == "old\n"
    assert "restore of" not in shop.host.do("status", "shop")


def test_a_confined_token_reaches_no_other_backup(shop):
    host = shop.host
    token = host.get("token", "issue", "--name", "blog", "--deployment", "blog")["token"]
    app = "services: {db: {image: 'jaco/test:1', volumes: ['data:/data']}}\nvolumes: {data: {}}\n"
    host.do("apply", lab.write_manifest(host, "blog", app, "deployment: blog\nacme: off\n"), "--no-wait")
    for more in ({"deployment": "shop"}, {"deployment": "blog", "backup_of": "shop"}):
        r = subprocess.run(host.enter(lab.JACO, "--server", host.address + ":7000", "--ca-cert",
                                      host.root + "/lib/raftd/ca.crt", "rpc", "operation.submit",
                                      json.dumps({"kind": "restore", "part": "db", **more})),
                           env=dict(os.environ, JACO_TOKEN=token), capture_output=True, text=True)
        assert r.returncode != 0 and "does not cover deployment shop" in r.stderr, r


def test_a_stopped_deployment_is_restored_and_a_deletion_ends_a_restore(shop):
    shop.run("echo old >/data/rows")
    shop.allow("load", "check")
    shop.host.do("stop", "shop", "--wait")
    shop.host.do("backup", "restore", shop.ref, "--yes", "--wait")
    assert shop.host.replicas(shop.ref) == []
    shop.host.do("start", "shop", "--wait")
    assert shop.rows() == SAVED
    shop.allow()
    command = shop.begin("restore", shop.ref, "--yes")
    shop.await_status("loading the dump")
    shop.host.do("delete", "shop", "--yes", "--volumes")
    assert "the deployment was deleted" in command.communicate(timeout=lab.COMMAND_S)[0]
    shop.await_record(cleaned=True)


def test_a_load_waits_for_the_final_server_and_ignores_a_volume_of_the_image(three):
    """Like the official images, this one first runs a server on a loopback address."""
    host = three.n1
    app = """services:
  db:
    image: jaco/store:1
    entrypoint: [sh, -c, "timeout 3 httpd -f -p 127.0.0.1:80; touch /tmp/final; exec httpd -f -p 80"]
    expose: ["80"]
    init: true
    volumes: ["data:/srv"]
volumes: {data: {}}
"""
    host.apply(lab.write_manifest(host, "slow", app, """deployment: slow
acme: off
services: [{name: db, rollout: {monitor: 0s}}]
backup: {schedule: "0 0 29 2 *", drill: off,
         databases: [{service: db, dump: echo saved, load: "ls /tmp/final && cat >/srv/rows"}]}
"""))
    host.do("backup", "run", "slow")
    host.do("backup", "restore", "slow", "--yes")
    assert host.do("exec", "slow/db", "--", "cat", "/srv/rows") == "saved\n"


def test_restore_of_a_folder_continues_after_its_server_has_died(three):
    host = three.n1
    host.apply(lab.write_manifest(
        host, "album", "services: {web: {image: 'jaco/test:1', volumes: ['photos:/srv']}}\nvolumes: {photos: {}}\n",
        "deployment: album\nbackup: {schedule: '0 0 29 2 *', drill: off, volumes: [photos]}\n"
        "services: [{name: web, rollout: {monitor: 0s}}]\n"))
    node, path = three.mounted("album-web-0", "/srv")
    host.do("exec", "album/web", "--", "sh", "-c", "mkdir /srv/a; cd /srv/a; for n in $(seq 3000); do echo >$n; done")
    host.do("backup", "run", "album")
    shutil.rmtree(path + "/a")
    command = lab.begin(*host.enter(lab.JACO, "--root", host.root, "backup", "restore", "album/photos", "--path", "a"),
                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    lab.wait_for("the first file", lambda: os.path.exists(path + "/a/1"))
    node.power_cut()
    assert len(os.listdir(path + "/a")) < 3000
    assert "The restore continues" in command.stdout.readline()
    node.power_on()
    said = command.communicate(timeout=lab.COMMAND_S)[0]
    assert command.returncode == 0 and len(os.listdir(path + "/a")) == 3000, said
    host.delete("album")


def test_data_is_restored_also_after_its_server_is_lost(three):
    """A database in a directory, while the server is away."""
    host = three.n1
    host.do("node", "cordon", "n3")
    path = three.n1.dir + "/wiki/data"
    wiki = Shop(three, "wiki", path)
    wiki.run("echo old >/data/rows; chown 7 /data")
    wiki.allow("load", "check")
    said = wiki.host.do("backup", "restore", wiki.ref, "--yes")
    assert wiki.rows() == SAVED and os.stat(path).st_uid == 7
    with open(said.split(" is kept in ")[1].split()[0] + "/rows", encoding="ascii") as file:
        assert file.read() == "old\n"
    host.do("node", "uncordon", "n3")
    lost = three.n2
    lost.power_cut()
    shutil.rmtree(os.path.dirname(path))
    three.wait_state(lost.name, "unreachable", three.n1)
    wiki.host.do("backup", "restore", wiki.ref, "--yes", "--wait")
    assert wiki.node() is not lost and wiki.rows() == SAVED
