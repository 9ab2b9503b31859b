# SPDX-License-Identifier: Apache-2.0
"""schedd, ipamd, meshd and fwd-nft of one node, together: rude callers, a store that says anything, goes away and comes
back as another cluster's, a network that others change, a clock that jumps.  None ends, and all work again after it."""
import os
import signal
import subprocess

import msgpack
import pytest
from soaklib import (LIMIT, NETWORK, SECONDS, SEED, Crowd, Watched, choices, end_wireguard, jump, set_clock,
                     wait_for)

from jacorpc import Rpc, RpcError
from rude_replicas import pause
from rude_store import Messages, RudeRaftd, World

NAMES = ["schedd", "ipamd", "meshd", "fwd-nft"]
GROWTH_KIB = 24 * 1024  # of one daemon, between half of the time and its end
MESH = "jss%d" % (os.getpid() % 100000)
CONFIG = "node_name: n1\nipam_pool: 10.203.0.0/16\nwg_interface: %s\n" % MESH


class Node:
    def __init__(self, tmp_path):
        self.tmp_path, self.root = tmp_path, str(tmp_path / "j")
        os.makedirs(self.root)
        with open(self.root + "/jacod.yaml", "w") as f:
            f.write(CONFIG)
        self.messages = Messages()
        self.world = World(self.messages)
        self.raftd = None
        self.start_raftd()
        self.daemons = []
        self.network = subprocess.Popen(["unshare", "-n", "sh", "-c", NETWORK, "sh", "sleep", "infinity"])
        wait_for("network", lambda: self.do("ip", "addr", "show", "cable"))
        for name in NAMES:
            self.daemons.append(Watched(name, tmp_path, "--root", self.root, inside=self.network.pid))

    def do(self, *argv):
        """In the node's network; whether it worked."""
        return subprocess.run(["nsenter", "--net=/proc/%d/ns/net" % self.network.pid, *argv], check=False,
                              capture_output=True).returncode == 0

    def start_raftd(self, trouble=True):
        self.raftd = RudeRaftd(self.root + "/run", self.world, NAMES)
        self.raftd.trouble = trouble

    def path(self, name):
        return "%s/run/%s/%s.sock" % (self.root, name, name)

    def ask(self, name, method, **params):
        rpc = Rpc(self.path(name), LIMIT)
        try:
            return rpc.call(method, **params)
        finally:
            rpc.close()

    def check(self):
        for one in self.daemons:
            one.check()

    def is_calm(self):
        self.check()
        return all(one.descriptors() < 40 for one in self.daemons)

    def close(self):
        for one in self.daemons:
            one.kill()
        self.raftd.close()
        end_wireguard(MESH)
        self.network.kill()
        self.network.wait()


class Callers:
    def __init__(self, node):
        self.node = node

    def act(self, choose):
        pause(choose, 0.1)
        name = choose.choice(NAMES)
        rpc = Rpc(self.node.path(name), choose.choice([0.05, 0.3]))
        try:
            for _ in range(choose.randrange(1, 30)):
                method, params = self.node.messages.question(choose, name.split("-")[0])
                what = choose.random()
                if what < 0.7:
                    rpc.request(method, **params)
                elif what < 0.75:
                    rpc.send(choose.randbytes(choose.randrange(1, 400)))
                elif what < 0.8:
                    rpc.send(msgpack.packb([0, 1, method, [choose.choice([[], 5, {"x": params}])]])[:-1])
                else:
                    rpc.recv()
        finally:
            rpc.close()
        return "call"


class Nemesis:
    def __init__(self, node):
        self.node = node

    def raftd_goes(self, choose):
        self.node.raftd.close()
        pause(choose, 3)
        if choose.random() < 0.3:
            self.node.world.begin(choose)
        self.node.start_raftd()

    def reload(self, choose):
        choose.choice(self.node.daemons).process.send_signal(signal.SIGHUP)

    def clock(self, choose):
        jump(self.node.tmp_path, choose)

    def network(self, choose):
        self.node.do(*choose.choice([["nft", "flush", "ruleset"], ["nft", "delete", "table", "inet", "jaco"],
                                     ["ip", "link", "del", MESH], ["ip", "addr", "flush", "dev", MESH]]))

    def act(self, choose):
        pause(choose, 2)
        what = choose.choice([self.raftd_goes, self.raftd_goes, self.reload, self.clock, self.clock, self.network])
        what(choose)
        return what.__name__


@pytest.fixture
def node(tmp_path):
    made = Node(tmp_path)
    yield made
    made.close()


def works(node):
    """What each is there for, with a store that is in its senses."""
    def is_placed():
        node.check()
        return len(node.world.store.keys("/replica/shop/web/")) == 2

    def has_lease():
        node.check()
        try:
            return node.ask("ipamd", "ipamd.lease", deployment="shop", replica="shop-web-0", generation=1,
                            networks=[{"name": "front"}])["items"][0]["address"]
        except RpcError:
            return False

    def has_applied(topic):
        """What the store has now; not what another cluster's had, which could be more."""
        seen = node.world.store.get("/obs/node/n1/" + topic) or {}
        return seen.get("ready", seen.get("state") == "ready") and \
            subnet <= seen.get("generation", 0) <= node.world.store.revision
    wait_for("replicas", is_placed)
    wait_for("address", has_lease)
    subnet = node.world.store.data["/subnet/shop/front/n1"][1]
    for topic in ("firewall", "mesh"):
        wait_for(topic, lambda it=topic: node.check() or has_applied(it))


def test_small_daemons_survive_misbehaving_clients_and_store(node):
    wait_for("start", lambda: node.check() or all(os.path.exists(node.path(name)) for name in NAMES))
    crowd, callers, nemesis = Crowd(), Callers(node), Nemesis(node)

    def come():
        for i in range(5):
            crowd.add(callers.act, "caller", i)
        for i in range(4):
            crowd.add(lambda choose: node.world.change(choose), "world", i)
        crowd.add(nemesis.act, "nemesis")
        crowd.watch(node, SECONDS * 0.4)
        crowd.go_home()
        wait_for("end of all connections", node.is_calm)
        return {one.name: one.memory_kib() for one in node.daemons}

    half, end = come(), come()
    print("seed %d: %s, %s, then %s" % (SEED, crowd.counts, half, end))
    assert crowd.counts.get("call") and all(end[name] < half[name] + GROWTH_KIB for name in end)
    set_clock(node.tmp_path, 0)
    node.raftd.close()
    node.world.begin(choices("last"))
    node.start_raftd(trouble=False)
    works(node)
    for one in node.daemons:
        one.stop()
