# SPDX-License-Identifier: Apache-2.0
"""jaco-runtimed and an engine of its own: raftd is the fake one, ipamd and imaged are real, firewall and DNS are
records that the test writes."""
import os
import socket
import subprocess
import threading

import msgpack
import pytest

from fake_raftd import FakeRaftd, Store
from lab_daemon import Daemon
from lab_engine import Engine

CLUSTER = "c1a5ter0-0000-4000-8000-%012d" % os.getpid()
CONFIG = "node_name: n1\nipam_pool: 10.203.0.0/16\nengine_socket: %s\nlog_level: debug\n"
ALL_APPLIED = 1 << 40
WAIT_S = 25     # less than the 30 s after which runtimed looks at everything again

WEB = """
services:
  web:
    image: jaco/test:1
    expose: ["8080"]
    stop_grace_period: 2s
    restart: always
"""


@pytest.fixture(scope="module")
def engine():
    made = Engine()
    yield made
    made.close()


class Answering:
    """A daemon's socket that only knows `status`: the firewall and dnsd of a node without raftd."""

    def __init__(self, root, name, revision):
        self.revision = revision
        path = os.path.join(root, "run", name)
        os.makedirs(path, exist_ok=True)
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.bind(os.path.join(path, name + ".sock"))
        self.sock.listen(4)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                conn, _ = self.sock.accept()
            except OSError:
                return
            threading.Thread(target=self.serve, args=(conn,), daemon=True).start()

    def serve(self, conn):
        unpacker = msgpack.Unpacker(raw=False)
        try:
            while data := conn.recv(4096):
                unpacker.feed(data)
                for _, mid, _, _ in unpacker:
                    conn.sendall(msgpack.packb([1, mid, None, {
                        "name": "x", "state": "ready", "revision": self.revision}]))
        except OSError:
            pass  # killed in between

    def close(self):
        self.sock.shutdown(socket.SHUT_RDWR)
        self.sock.close()


class Lab:
    def __init__(self, engine, root):
        self.engine, self.root, self.api = engine, str(root), engine.api
        self.store = Store()
        self.others = []
        self.serve()
        self.store.put("/cluster/meta", {"id": CLUSTER, "name": "t", "ca_cert": "x", "created": 1,
                                         "cluster_epoch": 1})
        self.store.put("/node/n1", {"host": "n1", "raft_id": 1, "intent": "active"})
        self.applied(ALL_APPLIED)
        config = CONFIG % engine.socket
        self.ipamd = Daemon("ipamd", root, config, netns=engine.name).start()
        self.imaged = Daemon("imaged", root, config, netns=engine.name).start()
        self.runtimed = Daemon("runtimed", root, config, netns=engine.name).start()

    def serve(self):
        self.raftd = FakeRaftd(self.root + "/run", "n1", self.store, roles=("ipamd", "imaged", "runtimed"))

    def restart_imaged(self, socket_path, **more):
        self.imaged.stop()
        self.imaged = Daemon("imaged", self.root, CONFIG % socket_path, netns=self.engine.name, **more).start()
        self.imaged.wait_status("ready")

    def applied(self, firewall, dns=None):
        self.store.put("/obs/node/n1/firewall", {"generation": firewall, "ready": True})
        self.store.put("/obs/node/n1/dns", {"generation": firewall if dns is None else dns})

    def apply(self, compose, revision=1, deployment="shop", jaco="", jobs=()):
        """jobs: services that others wait for until they are done, with the spec that want() gives."""
        self.store.put("/deployment/" + deployment, {
            "name": deployment, "revision": revision, "updated": 1,
            "services": [{"name": j, "spec_hash": "hash-%d" % revision, "replicas": 1, "placement": "spread"}
                         for j in jobs],
            "networks": [{"name": n} for n in ("_default", "front", "back")]})
        self.store.put("/revision/%s/%d" % (deployment, revision), {
            "deployment": deployment, "number": revision, "author": "test", "time": 1,
            "jaco": ("deployment: %s\n%s" % (deployment, jaco)).encode(),
            "compose": compose.encode()})

    def want(self, service, index=0, generations=((1, "run"),), deployment="shop", image="jaco/test:1",
             revision=None, **fields):
        """generations: (number, intent) or (number, intent, revision).  Each gets the @fields."""
        rid = "%s-%s-%d" % (deployment, service, index)
        self.store.put("/replica/%s/%s/%d" % (deployment, service, index), {
            "id": rid, "deployment": deployment, "service": service, "index": index,
            "generations": [{"generation": g[0], "host": "n1", "intent": g[1], "image": image,
                             "revision": g[2] if len(g) > 2 else (revision or 1),
                             "spec_hash": "hash-%d" % g[0], **fields} for g in generations]})
        return rid

    def unwant(self, service, index=0, deployment="shop"):
        self.store.delete("/replica/%s/%s/%d" % (deployment, service, index))

    def seen(self, rid, generation=None):
        record = self.store.get("/obs/replica/%s@n1" % rid)
        if not record:
            return {}
        gens = record["generations"]
        if generation is None:
            return gens[-1]
        return next((g for g in gens if g["generation"] == generation), {})

    def wait(self, what, why, seconds=WAIT_S):
        def log():
            return "%s\n%s" % ({k: self.store.get(k) for k in self.store.keys("/obs/replica/")},
                               self.runtimed.log()[-4000:])
        self.store.wait(what, seconds, why, process=self.runtimed.process, log=log)

    def wait_state(self, rid, state, seconds=WAIT_S, generation=None):
        self.wait(lambda: self.seen(rid, generation).get("state") == state,
                  "%s is %s" % (rid, state), seconds)
        return self.seen(rid, generation)

    def wait_healthy(self, rid, seconds=WAIT_S, generation=None, other_than=None):
        self.wait(lambda: self.seen(rid, generation).get("healthy") and
                  self.seen(rid, generation).get("container_id") != other_than,
                  "%s is healthy" % rid, seconds)
        return self.seen(rid, generation)

    def wait_told(self, rid, what, why, seconds=WAIT_S, since=0):
        """The first record of a replica for which @what holds of its newest generation, which may have been
        true for a moment only; looked for among those after the first @since."""
        found = []

        def look():
            found.extend(g for g in (r["generations"][-1] for r in self.history(rid)[since:]) if what(g))
            return found
        self.wait(look, "%s %s" % (rid, why), seconds)
        return found[0]

    def get(self, rid, path):
        """A request to the replica itself, from its host."""
        address = self.seen(rid)["addresses"][0]["address"]
        return subprocess.run(
            ["nsenter", "--net=/run/netns/" + self.engine.name, "curl", "-s", "-m", "30",
             "http://%s:8080%s" % (address, path)], capture_output=True, text=True).stdout

    def history(self, rid):
        """Every published record of a replica, oldest first."""
        key = "/obs/replica/%s@n1" % rid
        with self.store.lock:
            return [msgpack.unpackb(v) for _, changes in self.store.log
                    for k, v in changes if k == key and v]

    def close(self):
        self.runtimed.kill()
        self.imaged.kill()
        self.ipamd.kill()
        self.raftd.close()
        for other in self.others:
            other.close()
        self.engine.tidy()


@pytest.fixture
def lab(engine, tmp_path):
    made = Lab(engine, tmp_path)
    try:
        yield made
    finally:
        made.close()


def sh(lab, name, command):
    done = subprocess.run(["docker", "-H", "unix://" + lab.engine.socket, "exec", name,
                           "/bin/sh", "-c", command], capture_output=True, text=True)
    assert done.returncode == 0, done
    return done.stdout
