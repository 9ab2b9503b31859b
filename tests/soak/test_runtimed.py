# SPDX-License-Identifier: Apache-2.0
"""jaco-runtimed between an engine that is late, wrong or silent and a store that says anything, under rude callers and
a clock that jumps; ipamd and imaged are real.  It does not end, and runs what it should once all behave again."""
import os
import signal
import subprocess
import sys

import msgpack
import pytest
from soaklib import HERE, NETWORK, SECONDS, SEED, Crowd, Watched, choices, jump, set_clock, wait_for

from jacorpc import Rpc
from rude_replicas import pause
from rude_store import Messages, RudeRaftd, World

GROWTH_KIB = 24 * 1024  # between half of the time and its end
ALL_APPLIED = 1 << 40
SERVICES = ["web", "db", "job"]
COMPOSE = """
services:
  web:
    image: e/web:%(n)d
    expose: ["8080"]
    stop_grace_period: 1s
    healthcheck: {test: "true", interval: 1s, timeout: 1s}
    networks: [front, back]
  db:
    image: e/db:%(n)d
    restart: always
    volumes: ["data:/data", "/cache"]
    depends_on: [web]
  job:
    image: e/job:%(n)d
    network_mode: host
    restart: "no"
networks: {front: {}, back: {internal: true}}
volumes: {data: {}}
"""


class Apps(World):
    """Applications whose replicas come, change and go on this node."""

    def settle(self):
        super().settle()
        for n in (1, 2):
            self.store.put("/revision/shop/%d" % n, {
                "deployment": "shop", "number": n, "author": "soak", "time": 1, "jaco": b"deployment: shop\n",
                "compose": (COMPOSE % {"n": n}).encode()})
        self.store.put("/obs/node/n1/firewall", {"generation": ALL_APPLIED, "ready": True})
        self.store.put("/obs/node/n1/dns", {"generation": ALL_APPLIED})
        self.want("web", 0, 1, "run")

    def want(self, service, index, generation, intent):
        self.store.put("/replica/shop/%s/%d" % (service, index), {
            "id": "shop-%s-%d" % (service, index), "deployment": "shop", "service": service, "index": index,
            "generations": [{"generation": g, "host": "n1", "intent": intent if g == generation else "drain",
                             "revision": 1 + g % 2, "spec_hash": "h%d" % (g % 2),
                             "image": "e/%s:%d" % (service, 1 + g % 2)}
                            for g in range(max(1, generation - 1), generation + 1)]})

    def change(self, choose):
        if choose.random() < 0.2:
            return super().change(choose)
        pause(choose, 0.5)
        service, index = choose.choice(SERVICES), choose.randrange(3)
        if choose.random() < 0.2:
            self.store.delete("/replica/shop/%s/%d" % (service, index))
        else:
            self.want(service, index, choose.randrange(1, 9), choose.choice(["run", "run", "run", "drain", "prepare"]))
        return "change"


class Node:
    def __init__(self, tmp_path):
        self.tmp_path, self.dir, self.root = tmp_path, str(tmp_path), str(tmp_path / "j")
        os.makedirs(self.root)
        with open(self.root + "/jacod.yaml", "w") as f:
            f.write("node_name: n1\nipam_pool: 10.203.0.0/16\nengine_socket: %s/engine.sock\n" % self.dir)
        self.messages = Messages()
        self.world = Apps(self.messages)
        self.engines, self.engine, self.raftd = 0, None, None
        self.start_engine("0.15")
        self.start_raftd()
        self.network = subprocess.Popen(["unshare", "-n", "sh", "-c", NETWORK, "sh", "sleep", "infinity"])
        wait_for("network", lambda: subprocess.run(
            ["nsenter", "--net=/proc/%d/ns/net" % self.network.pid, "ip", "addr", "show", "cable"], check=False,
            capture_output=True).returncode == 0)
        self.ipamd, self.imaged, self.runtimed = [Watched(name, tmp_path, "--root", self.root, inside=self.network.pid)
                                                  for name in ("ipamd", "imaged", "runtimed")]

    def start_engine(self, trouble):
        self.engines += 1
        with open(self.dir + "/engine.log", "a") as log:
            self.engine = subprocess.Popen([sys.executable, HERE + "/rude_engine.py", self.dir + "/engine.sock",
                                            "%d-%d" % (SEED, self.engines), trouble], stdout=log, stderr=log)

    def end_engine(self):
        self.engine.kill()
        self.engine.wait()

    def start_raftd(self, trouble=True):
        self.raftd = RudeRaftd(self.root + "/run", self.world, ["ipamd", "imaged", "runtimed"])
        self.raftd.trouble = trouble

    def check(self):
        self.runtimed.check()
        self.imaged.check()
        self.ipamd.check()

    def close(self):
        self.runtimed.kill()
        self.imaged.kill()
        self.ipamd.kill()
        self.raftd.close()
        self.end_engine()
        self.network.kill()
        self.network.wait()


class Callers:
    def __init__(self, node):
        self.node = node

    def act(self, choose):
        pause(choose, 0.3)
        daemon = choose.choice(["imaged", "runtimed", "runtimed"])
        rpc = Rpc("%s/run/%s/%s.sock" % (self.node.root, daemon, daemon), choose.choice([0.2, 2]))
        try:
            for _ in range(choose.randrange(1, 9)):
                method, params = self.node.messages.question(choose, daemon)
                if choose.random() < 0.1:
                    rpc.send(msgpack.packb([0, 1, method, [params]])[:choose.randrange(1, 9)])
                elif choose.random() < 0.6:
                    rpc.request(method, **params)
                else:
                    rpc.request("logs.stream", deployment="shop", follow=choose.random() < 0.7)
                for _ in range(choose.randrange(9)):
                    rpc.recv()
            pause(choose, 1)
        finally:
            rpc.close()
        return "call"


class Sessions:
    """People who leave while the engine is at whatever it does for them."""

    def __init__(self, node):
        self.node = node

    def act(self, choose):
        method, more = choose.choice([
            ("exec.open", {"command": ["sh"]}), ("exec.open", {"command": ["sh"], "once": True}),
            ("exec.open", {"command": ["sh"], "once": True, "terminal": True}), ("exec.open", {"path": "/data"}),
            ("exec.open", {"port": 80}), ("volume.open", {"deployment": "shop", "volume": "shop_data"}),
            ("volume.open", {"deployment": "shop", "volume": "shop_new", "into": True}),
            ("volume.users", {"volume": "shop_data"}), ("logs.stream", {"deployment": "shop", "follow": True})])
        if method.endswith("open"):
            more = dict(more, session="%x" % choose.getrandbits(128))
        rpc = Rpc(self.node.root + "/run/runtimed/runtimed.sock", 2)
        try:
            rpc.request(method, node="n1", replica="shop-web-0", **more)
            for _ in range(choose.randrange(4)):
                rpc.recv()
            pause(choose, 0.3)
        finally:
            rpc.close()
        return method


class Nemesis:
    def __init__(self, node):
        self.node = node

    def raftd_goes(self, choose):
        self.node.raftd.close()
        pause(choose, 3)
        if choose.random() < 0.3:
            self.node.world.begin(choose)
        self.node.start_raftd()

    def engine_goes(self, choose):
        self.node.end_engine()
        pause(choose, 3)
        self.node.start_engine(choose.choice(["0.05", "0.15", "0.5"]))

    def reload(self, _):
        self.node.runtimed.process.send_signal(signal.SIGHUP)

    def clock(self, choose):
        jump(self.node.tmp_path, choose)

    def act(self, choose):
        pause(choose, 5)
        what = choose.choice([self.raftd_goes, self.engine_goes, self.reload, self.clock])
        what(choose)
        return what.__name__


@pytest.fixture
def node(tmp_path):
    made = Node(tmp_path)
    yield made
    made.close()


def is_running(node):
    node.check()
    seen = node.world.store.get("/obs/replica/shop-web-0@n1") or {"generations": []}
    return any(g["generation"] == 1 and g["state"] == "running" for g in seen["generations"])


def test_runtimed_survives_a_misbehaving_engine(node):
    wait_for("start", lambda: node.check() or os.path.exists(node.root + "/run/runtimed/runtimed.sock"))
    crowd, callers, nemesis = Crowd(), Callers(node), Nemesis(node)

    def come():
        for i in range(6):
            crowd.add(callers.act, "caller", i)
        crowd.add(lambda choose: node.world.change(choose), "world")
        crowd.add(nemesis.act, "nemesis")
        crowd.watch(node, SECONDS * 0.4)
        crowd.go_home()
        wait_for("end of all connections", lambda: node.check() or node.runtimed.descriptors() < 60)
        return node.runtimed.memory_kib()

    half, end = come(), come()
    print("seed %d: %s, %d KiB, then %d" % (SEED, crowd.counts, half, end))
    assert crowd.counts.get("call") and end < half + GROWTH_KIB
    set_clock(node.tmp_path, 0)
    node.raftd.close()
    node.end_engine()
    node.start_engine("0")
    node.world.begin(choices("last"))
    node.start_raftd(trouble=False)
    wait_for("container", lambda: is_running(node))
    node.runtimed.stop()
    node.imaged.stop()
    node.ipamd.stop()


def change_cluster(node, choose, ids):
    pause(choose, 2)
    meta = node.world.store.get("/cluster/meta")
    node.world.store.put("/cluster/meta", dict(meta, id=choose.choice(ids)))
    return "cluster"


def hold(node, choose):
    """What happens meanwhile reaches the daemon at once."""
    node.runtimed.process.send_signal(signal.SIGSTOP)
    pause(choose, 0.1)
    node.runtimed.process.send_signal(signal.SIGCONT)
    pause(choose, 0.1)
    return "hold"


def test_sessions_are_released_when_interrupted_in_any_state(node):
    node.raftd.close()
    node.start_raftd(trouble=False)
    node.end_engine()
    node.start_engine("0.02")
    wait_for("container", lambda: is_running(node))
    crowd, sessions = Crowd(), Sessions(node)
    ids = [node.world.store.get("/cluster/meta")["id"], "b" * 32]
    for i in range(8):
        crowd.add(sessions.act, "session", i)
    crowd.add(lambda choose: hold(node, choose), "hold")
    crowd.add(lambda choose: change_cluster(node, choose, ids), "cluster")
    crowd.watch(node, min(SECONDS, 12))
    crowd.go_home()
    print("seed %d: %s" % (SEED, crowd.counts))
    wait_for("end of all connections", lambda: node.check() or node.runtimed.descriptors() < 60)
    wait_for("container", lambda: is_running(node))
    node.runtimed.stop()
    node.imaged.stop()
    node.ipamd.stop()
