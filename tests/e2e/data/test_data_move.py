# SPDX-License-Identifier: Apache-2.0
"""jaco volume move: a service goes to another node with its data, or stays where it is."""
import contextlib
import fcntl
import os
import shutil
import signal
import subprocess

import msgpack
import pytest

from lab import JACO, TOP, begin, wait_for, write_manifest
from lab_cluster import Cluster
from engine_relay import Relay
from jacorpc import Rpc
from trees import describe, plant

APP = """services:
  db:
    image: jaco/test:1
    entrypoint: [sleep, "100000"]
    stop_signal: KILL
    volumes: ["data:/data", "more:/more"]
  reader:
    image: jaco/test:1
    volumes: ["data:/data:ro"]
volumes: {data: {}, more: {}}
"""

# It adds rows all the time.  When it is told to stop, it waits for the file `go` and adds a last one.
ROWS = """services:
  db:
    image: jaco/test:1
    entrypoint:
      - sh
      - -c
      - |
        add() { cat /proc/sys/kernel/random/uuid >> /data/rows; }
        trap 'until [ -e /data/go ]; do sleep 0.1; done; add; exit' TERM
        while add; do sleep 0.2; done
    stop_grace_period: 10m
    volumes: ["data:/data"]
volumes: {data: {}}
"""

BOOKS = """services:
  db:
    image: jaco/test:1
    entrypoint: [sleep, "100000"]
    stop_signal: KILL
    volumes: ["data:/data"]
volumes: {data: {name: ledger}}
"""

UNPLACED = """services:
  audit:
    image: jaco/test:1
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.labels.no == where]}}"""


SERVED = """services:
  db:
    image: jaco/test:1
    volumes: ["data:/data", "old:/old"]
  web:
    image: jaco/test:1
    volumes: ["files:/srv/files"]
volumes:
  data: {}
  old: {external: true, name: served}
  files: {driver_opts: {type: nfs, o: addr=127.0.0.1, device: ":/nothing"}}
"""


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=3) as c:
        c.n1.apply(write_manifest(c.n1, "app", APP, "deployment: app\nacme: off\n"))
        yield c


def move(host, *argv):
    return subprocess.run(host.enter(JACO, "--root", host.root, "volume", "move", *argv), stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=300)


def inside(host, script, service="db"):
    return host.do("exec", "app/" + service, "--", "sh", "-c", script)


def places(host):
    return {r["id"]: r["node"] for r in host.replicas("app")}


def elsewhere(cluster):
    """A node without the service that is not n1, where the commands are typed."""
    return next(h for h in (cluster.n2, cluster.n3) if h.name != places(cluster.n1)["app-db-0"])


def volumes(host):
    return {v["Name"] for v in host.api.call("GET", "/volumes")["Volumes"]}


def test_volume_move_also_moves_its_services(cluster):
    n1, target = cluster.n1, elsewhere(cluster)
    inside(n1, "echo one > /data/f; chown 33:34 /data /data/f; echo two > /more/f")
    old = cluster.mounted("app-db-0", "/data")[1]
    plant(old + "/tree")
    r = move(n1, "app/data", target.name)
    assert r.returncode == 0 and "is kept in volume jaco_app_data. " in r.stdout, r.stdout + r.stderr
    assert describe(cluster.mounted("app-db-0", "/data")[1]) == describe(old)
    assert places(n1) == {"app-db-0": target.name, "app-reader-0": target.name}
    assert inside(n1, "cat /data/f /more/f; stat -c %u:%g /data /data/f") == "one\ntwo\n33:34\n33:34\n"
    assert inside(n1, "cat /data/f", "reader") == "one\n"
    again = move(n1, "app/data", target.name)
    assert again.returncode == 0 and "app/data is on " + target.name in again.stdout, again.stderr
    hint = next(line for line in r.stdout.splitlines() if "jaco volume remove jaco_app_data " in line)
    assert "removed" in n1.do(*hint.split("jaco ", 1)[1].split())
    wait_for("nobody to know it", lambda: "jaco_app_data" not in {v["volume"] for v in n1.get("get", "volumes")})
    used = next(v for v in n1.get("get", "volumes") if v["volume"].startswith("jaco_app_data."))
    refused = n1.jaco("volume", "remove", used["volume"])
    assert refused.returncode != 0 and "contains the data of app/" in refused.stderr, refused.stderr


def records(host, prefix):
    with contextlib.closing(Rpc(host.root + "/run/jaco.sock")) as rpc:
        return [msgpack.unpackb(entry["value"]) for entry in rpc.call("kv.range", prefix=prefix).get("entries", [])]


def write_rows(host, compose):
    return write_manifest(host, "rows", compose,
                          "deployment: rows\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n")


class Move:
    """A move of rows/data, which can be stopped in each phase."""

    def __init__(self, cluster):
        self.cluster = cluster
        if not any(row["name"] == "rows" for row in cluster.n1.get("get", "deployments")):
            cluster.n1.apply(write_rows(cluster.n1, ROWS))
        wait_for("all nodes", lambda: all(row["state"] == "ready" for row in cluster.members().values()))
        self.source, self.old = wait_for("the service", self.running)
        self.target, self.third = [host for host in cluster if host is not self.source]
        self.before = volumes(self.target)
        self.earlier = max((record["id"] for record in records(self.third, "/operation/")), default=0)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.old + "/go")

    def running(self):
        with contextlib.suppress(AssertionError):   # it has no container at the moment
            return self.cluster.where("rows") and self.cluster.mounted("rows-db-0", "/data")

    def await_phase(self, *phases):
        return wait_for("phase " + " or ".join(phases), lambda: [
            record for record in records(self.third, "/operation/rows/")
            if record["id"] > self.earlier and record["phase"] in phases])[0]

    def go(self):
        open(self.old + "/go", "w").close()

    @contextlib.contextmanager
    def stopped_in(self, phase):
        """The command is killed by then.  A lease on the last file blocks the sender in the middle of its pass."""
        with open(self.old + "/zz", "w") as last:
            if phase == "fill":
                fcntl.fcntl(last, fcntl.F_SETSIG, signal.SIGURG)
                fcntl.fcntl(last, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            if phase == "watch":
                self.go()
            command = begin(*self.third.enter(JACO, "--root", self.third.root, "volume", "move", "rows/data",
                                              self.target.name), stdout=subprocess.DEVNULL)
            if phase == "fill":
                wait_for("the sender", lambda: fcntl.fcntl(last, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
            else:
                self.await_phase(*(["hold"] if phase == "hold" else ["watch", "done"]))
            command.kill()
            yield
        self.go()

    def rows(self, path):
        with open(path + "/rows") as file:
            return file.read()

    def outcome(self):
        """Whether it has moved.  Either way, the service has every row that was ever written."""
        has_moved = self.await_phase("done", "failed")["phase"] == "done"
        home = self.target if has_moved else self.source
        path, = wait_for("the service", lambda: [at[1] for at in [self.running()] if at and at[0] is home])
        written = self.rows(self.old)
        assert self.rows(path).startswith(written) and (path != self.old) == has_moved
        wait_for("a new row", lambda: len(self.rows(path)) > len(written))
        assert not has_moved or self.rows(self.old) == written
        wait_for("the volumes", lambda: len(volumes(self.target) - self.before) == has_moved)
        wait_for("the end of the helpers", lambda: not any(
            c["Names"][0].startswith("/jaco-copy.") for host in self.cluster
            for c in host.api.call("GET", "/containers/json?all=1")))
        return has_moved


def kill(cluster, one, victim):
    if victim == "leader":
        leader = cluster.leader()
        leader.end("schedd")
        leader.kill("raftd")
    else:
        getattr(one, victim).kill("runtimed")


@pytest.mark.parametrize("phase,victims", [("fill", "leader source"), ("fill", "target"),
                                           ("hold", "source"), ("hold", "leader")])
def test_move_loses_no_row_when_any_participant_is_killed(cluster, phase, victims):
    one = Move(cluster)
    with one.stopped_in(phase):
        for victim in victims.split():
            kill(cluster, one, victim)
    # A stream that breaks in the hold fails the move; the leader may or may not be one of its ends.
    assert one.outcome() or phase == "hold"


def test_a_move_that_is_cancelled_or_loses_its_target_changes_nothing(cluster):
    one = Move(cluster)
    with one.stopped_in("fill"):
        assert "already in progress" in one.third.do("volume", "move", "rows/data", one.target.name, "--detach")
        cluster.wire.cut(one.target.name)
        cluster.wait_state(one.target.name, "unreachable", by=one.third)
        one.third.do("volume", "move", "rows/data", "--cancel")
    cluster.wire.mend()
    assert not one.outcome()


@contextlib.contextmanager
def relayed(host):
    """Puts a relay between the runtimed of @host and its engine."""
    os.rename(host.socket, host.socket + ".real")
    try:
        with contextlib.closing(Relay(host.socket, host.socket + ".real")) as relay:
            host.kill("runtimed")
            yield relay
    finally:
        os.rename(host.socket + ".real", host.socket)


def test_move_that_is_cancelled_while_its_receiver_is_created_leaves_no_volume(cluster):
    one = Move(cluster)
    with relayed(one.target) as relay:
        relay.hold("/containers/create?name=jaco-copy")
        wait_for("the move", lambda: one.third.do("volume", "move", "rows/data", one.target.name, "--detach"))
        relay.wait_asked("/containers/create?name=jaco-copy")
        one.third.do("volume", "move", "rows/data", "--cancel")
        wait_for("the cleanup", lambda: one.await_phase("failed").get("cleaned") or any(
            seen["phase"] == "failed" and seen.get("waits_for")
            for report in records(one.target, "/obs/node/%s/operations" % one.target.name)
            for seen in report["operations"]))
        relay.release()
        relay.wait_asked("/containers/jaco-copy")
        assert not one.outcome()


def test_target_has_the_image_before_the_service_stops_and_may_be_killed_then(cluster):
    one = Move(cluster)
    made = one.source.api.call("POST", "/containers/create", {"Image": "jaco/test:1"})["Id"]
    one.source.api.call("POST", "/commit?repo=rare&tag=1&container=" + made)
    one.source.api.call("DELETE", "/containers/" + made)
    one.go()
    one.third.apply(write_rows(one.third, ROWS.replace("jaco/test:1", "rare:1")))
    one = Move(cluster)
    with one.stopped_in("hold"):
        assert one.target.api.call("GET", "/images/rare:1/json")
        kill(cluster, one, "target")
    assert one.outcome()


def test_volume_added_during_the_copy_fails_the_move(cluster):
    one = Move(cluster)
    with one.stopped_in("hold"):
        more = ROWS.replace('"data:/data"', '"data:/data", "more:/more"').replace("data: {}", "data: {}, more: {}")
        one.third.do("apply", write_rows(one.third, more), "--no-wait")
    assert "volume more came into use" in one.await_phase("done", "failed")["message"]
    assert not one.outcome()
    one.third.apply(write_rows(one.third, ROWS))


def test_source_node_with_stale_state_does_not_write_after_a_power_cut(cluster):
    """Its saved view and raftd's state are from before the move, and it cannot reach the others."""
    one = Move(cluster)
    source, kept = one.source, one.source.dir + "/kept"
    wait_for("a saved view", lambda: os.path.basename(os.path.dirname(one.old)).encode() in open(
        source.root + "/cache/runtimed/view", "rb").read())
    source.stop()
    for path in ("/cache", "/lib/raftd"):
        shutil.copytree(source.root + path, kept + path)
    source.start()
    one = Move(cluster)
    with one.stopped_in("watch"):
        for victim in "source", "leader", "target":
            kill(cluster, one, victim)
    assert one.outcome()
    written = one.rows(one.old)
    source.power_cut()
    cluster.wire.cut(source.name)
    shutil.move(source.root + "/lib/raftd", kept + "/newer")
    for path in ("/cache", "/lib/raftd"):
        shutil.rmtree(source.root + path, ignore_errors=True)
        shutil.copytree(kept + path, source.root + path)
    source.power_on()
    wait_for("the replica to wait", lambda: "its data" in str(records(source, "/obs/replica/rows-db-0@" + source.name))
             or one.rows(one.old) != written)
    assert one.rows(one.old) == written
    source.stop()
    shutil.rmtree(source.root + "/lib/raftd")
    shutil.move(kept + "/newer", source.root + "/lib/raftd")
    cluster.wire.mend()
    source.start()
    cluster.wait_state(source.name, "ready")
    for service in "db", "reader":      # they may be on that node too
        wait_for("app/" + service, lambda: inside(cluster.n1, "cat /data/f", service) and
                 cluster.n1.running("app/" + service, 1))
    wait_for("its volumes", lambda: source.name in {row["node"] for row in cluster.n1.get("get", "volumes")})


@pytest.mark.parametrize("argv,text", [
    (("app/nothing", "n2"), "app has no volume nothing; available: app/data, app/more\n"),
    (("app/data", "n9"), "there is no node n9"),
    (("app", "n9"), "there is no node n9"),
])
def test_impossible_move_is_refused_with_a_reason(cluster, argv, text):
    r = move(cluster.n1, *argv)
    assert r.returncode and text in r.stderr, r.stderr


def test_nfs_volume_is_not_replaced_by_a_local_copy(cluster):
    """Whoever made the volume: the compose file says nothing of one that is external."""
    n1 = cluster.n1
    for host in cluster.hosts:
        host.api.call("POST", "/volumes/create", {"Name": "served", "Driver": "local", "DriverOpts": {
            "type": "nfs", "o": "addr=127.0.0.1", "device": ":/nothing"}})
    n1.do("apply", write_manifest(n1, "far", SERVED, "deployment: far\nacme: off\n"), "--no-wait")
    wait_for("its data", lambda: "there is no node n9" in move(n1, "far/data", "n9").stderr)
    home = n1.replicas("far/db")[0]["node"]
    target = next(h for h in cluster.hosts if h.name != home)
    wait_for("its volumes", lambda: {"jaco_far_data", "jaco_far_files"} <= set().union(*map(volumes, cluster.hosts)))
    before = [volumes(h) for h in cluster.hosts]
    moved = move(n1, "far/data", target.name, "--yes")
    assert moved.returncode == 1 and "volume old is on a server (nfs)" in moved.stderr, moved
    assert "copied" not in moved.stdout + moved.stderr
    for name, way_in in (("old", "far/db:/old"), ("files", "far/web:/srv/files")):
        made = subprocess.run(["tar", "-C", TOP + "/tests/e2e", "-c", "lab.py"], capture_output=True, check=True)
        done = subprocess.run(n1.enter(JACO, "--root", n1.root, "volume", "import", "far/" + name), timeout=60,
                              input=made.stdout, capture_output=True)
        assert done.returncode == 1 and b"is on a server (nfs)" in done.stderr, done
        assert ("jaco cp DIR/. " + way_in).encode() in done.stderr
    wait_for("the volumes as they were", lambda: [volumes(h) for h in cluster.hosts] == before)
    assert n1.get("get", "deployment", "far")["revision"] == 1
    n1.delete("far")


def test_volume_with_an_explicit_name_can_be_moved(cluster):
    n1 = cluster.n1
    overlay = "deployment: books\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n"
    books = write_manifest(n1, "books", BOOKS, overlay)
    n1.apply(books)
    home = next(h for h in cluster.hosts if h.name == n1.replicas("books/db")[0]["node"])
    target = next(h for h in cluster.hosts if h is not home)
    n1.do("exec", "books/db", "--", "sh", "-c", "echo kept > /data/f")

    # who else has a part in it: another deployment, and a container of nobody's
    n1.apply(write_manifest(n1, "audit", BOOKS, "deployment: audit\nacme: off\n"
                            "services: [{name: db, placement: hosts, hosts: [%s]}]\n" % home.name))
    refused = move(n1, "books/data", target.name, "--yes")
    assert refused.returncode and "audit uses this data too, and cannot follow it: db is pinned" in refused.stderr
    n1.delete("audit")
    made = home.api.call("POST", "/containers/create?name=backup", {
        "Image": "jaco/test:1", "Entrypoint": ["sleep", "100000"], "HostConfig": {"Binds": ["ledger:/l"]}})["Id"]
    home.api.call("POST", "/containers/%s/start" % made)
    refused = move(n1, "books/data", target.name, "--yes")
    assert refused.returncode and "backup was not started by JACO" in refused.stderr, refused
    home.api.call("DELETE", "/containers/%s?force=1" % made)

    # a service without a node says nothing of where the data is
    n1.do("apply", write_manifest(n1, "books", BOOKS.replace("services:", UNPLACED), overlay))
    wait_for("it to wait", lambda: [r["node"] for r in n1.replicas("books/audit")] == ["-"])
    assert "kept" in n1.do("volume", "export", "books/data", "--live")
    n1.apply(write_manifest(n1, "books", BOOKS, overlay))

    for there, left in ((target, "ledger"), (home, "jaco_books_data.")):
        moved = move(n1, "books/data", there.name)
        assert moved.returncode == 0 and "the previous data is kept in volume " + left in moved.stdout, moved
        n1.apply(books)     # the same file again changes nothing
        assert [r["node"] for r in n1.replicas("books/db")] == [there.name]
        assert n1.do("exec", "books/db", "--", "cat", "/data/f") == "kept\n"
