# SPDX-License-Identifier: Apache-2.0
"""Three jaco-raftd that are paused, killed, removed and taken in again, under rude callers: none ends by itself, all
hold the same at the end, and what was acknowledged is there."""
import contextlib
import os
import shutil
import signal
import threading

import msgpack
import pytest
from soaklib import LIMIT, SECONDS, SEED, Crowd, environment, findings, wait_for

from jacorpc import Rpc, RpcError
from lab_raftds import Cluster, hold_the_same, voters, wait
from rude_replicas import pause

GROWTH_KIB = 64 * 1024  # between half of the time and its end
PAST = (RpcError, OSError, EOFError, ValueError, AssertionError)  # somebody was away, or is no member


def counter(n):
    return msgpack.packb({"next": n})


class Callers:
    """Each method is one visit to some node; what it returns is counted."""

    def __init__(self, cluster):
        self.nodes = cluster.nodes
        self.lock = threading.Lock()
        self.acknowledged = 0

    def write(self, choose):
        rpc = Rpc(choose.choice(self.nodes).path("schedd"), choose.choice([0.2, 3, 9]))
        records = [{"key": "/restart/r%d" % i, "value": msgpack.packb({"count": 1, "since": 1, "reason": "x" * 1000})}
                   for i in choose.sample(range(900), choose.choice([1, 1, 200]))]
        try:
            for _ in range(choose.randrange(1, 30)):
                rpc.call("kv.txn", puts=records[:50] + [{"key": "/counter/d/k%d" % choose.randrange(300),
                                                         "value": counter(choose.randrange(9))}])
        except RpcError:
            return "write refused"
        finally:
            rpc.close()
        return "write"

    def watch(self, choose):
        rpc = Rpc(choose.choice(self.nodes).path("schedd"), 3)
        rpc.request("kv.watch", prefixes=["/counter/", "/restart/", "/obs/"])
        for _ in range(choose.randrange(8)):
            rpc.recv()
        pause(choose, 1)
        rpc.close()
        return "watch"

    def observe(self, choose):
        node = choose.choice(self.nodes)
        rpc, person = Rpc(node.path("runtimed"), 2), Rpc(node.path(), 3)
        try:
            for i in range(20):
                rpc.call("obs.put", key="/obs/node/%s/engine" % node.name,
                         value=msgpack.packb({"state": "ready", "kind": "k%d" % i}))
        except RpcError:
            return "observe refused"
        person.request(choose.choice(["backup.take", "audit.list"]))
        pause(choose, 2)
        rpc.close()
        person.close()
        return "observe"

    def nonsense(self, choose):
        rpc = Rpc(choose.choice(self.nodes).path(choose.choice(["schedd", "dnsd", "proxyd"])), 1)
        rpc.send(choose.choice([choose.randbytes(choose.randrange(1, 400)), msgpack.packb([0, 1, "status", [5]]),
                                msgpack.packb([0, 1, "kv.txn", [{"puts": [1]}]])[:-1]]))
        pause(choose, 0.5)
        rpc.close()
        return "nonsense"

    def any(self, choose):
        pause(choose, 0.15)
        return choose.choice([self.write] * 3 + [self.watch, self.observe, self.nonsense])(choose)

    def count(self, choose):
        """One number that only grows, by one writer: what was acknowledged is never less."""
        pause(choose, 0.1)
        rpc = Rpc(choose.choice(self.nodes[:3]).path("schedd"), 9)
        try:
            if rpc.call("kv.txn", request_id=os.urandom(16).hex(),
                        puts=[{"key": "/counter/d/grows", "value": counter(self.acknowledged + 1)}])["succeeded"]:
                self.acknowledged += 1
        except RpcError:
            return "count refused"
        finally:
            rpc.close()
        return "count"


class Nemesis:
    def __init__(self, cluster, env):
        self.cluster, self.env, self.joined, self.counts = cluster, env, 0, {}

    def pause(self, node, choose):
        node.process.send_signal(signal.SIGSTOP)
        pause(choose, 6)
        node.process.send_signal(signal.SIGCONT)

    def kill(self, node, choose):
        node.kill()
        pause(choose, 3)
        node.start(self.env)

    def stop(self, node, _):
        node.stop()
        node.start(self.env)

    def hand_over(self, node, _):
        node.rpc().call("cluster.leader_transfer")

    def come_and_go(self, *_):
        """A fourth is taken in, removed, taken in again, and leaves."""
        first = self.cluster.nodes[0]
        self.joined += 1
        guest = self.cluster.add("g%d" % self.joined, self.env)
        try:
            guest.join(first.token(), 30)
            first.rpc().call("node.remove", host=guest.name, force=True)
            wait(lambda: guest.status().get("removed"))
            guest.join(first.token(), 30)
            first.rpc().call("node.remove", host=guest.name, force=True)
        finally:
            self.cluster.nodes.remove(guest)
            guest.stop()
            shutil.rmtree(guest.root)  # the next one comes to the same place

    def act(self, choose):
        pause(choose, 4)
        what = choose.choice([self.pause, self.kill, self.stop, self.hand_over, self.come_and_go])
        try:
            what(choose.choice(self.cluster.nodes[:3]), choose)
        except PAST:
            return what.__name__ + " in vain"
        return what.__name__


class Watch:
    """Whoever is meant to be there, and what they have written."""

    def __init__(self, cluster):
        self.nodes = cluster.nodes

    def check(self):
        for node in list(self.nodes):
            found = None    # a guest that is joining or has left has no log
            with contextlib.suppress(FileNotFoundError), open(node.root + "/raftd.log", errors="replace") as f:
                found = findings(f.read())
            assert not found, "seed %d, %s\n%s" % (SEED, node.name, found)


def memory_kib(node):
    with open("/proc/%d/status" % node.process.pid) as f:
        return next(int(line.split()[1]) for line in f if line.startswith("VmRSS:"))


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path)
    made.env = environment(tmp_path)
    yield made
    made.stop()


def test_raftd_survives_misbehaving_clients_and_member_failures(cluster):
    first = cluster.add(env=cluster.env)
    first.rpc().call("cluster.init", name="soak")
    for _ in range(2):
        cluster.add(env=cluster.env).join(first.token())
    wait_for("three voters", lambda: voters(first) == ["n1", "n2", "n3"])
    crowd, callers, nemesis = Crowd(), Callers(cluster), Nemesis(cluster, cluster.env)
    watch = Watch(cluster)

    def come():
        for i in range(4):
            crowd.add(callers.any, "caller", i)
        crowd.add(callers.count, "count")
        crowd.add(nemesis.act, "nemesis")
        crowd.watch(watch, SECONDS / 2)
        crowd.go_home()
        for node in cluster.nodes:
            assert node.process.poll() is None, "seed %d: %s ended" % (SEED, node.name)
        wait_for("one state", lambda: hold_the_same(cluster.nodes))
        return max(memory_kib(node) for node in cluster.nodes)

    half, end = come(), come()
    print("seed %d: %s, %d KiB, then %d" % (SEED, crowd.counts, half, end))
    assert crowd.counts.get("write") and end < half + GROWTH_KIB
    rpc = Rpc(first.path("schedd"), LIMIT)
    replies = []

    def read():
        """The last fault may have hit the leader."""
        with contextlib.suppress(RpcError):
            replies.append(rpc.call("kv.get", key="/counter/d/grows", linearizable=True))
        return replies
    wait_for("linearizable read", read)
    assert msgpack.unpackb(replies[0]["entry"]["value"])["next"] >= callers.acknowledged
    rpc.close()
    for node in cluster.nodes:
        node.process.terminate()
        assert node.process.wait(LIMIT) == 0, "seed %d: %s" % (SEED, node.name)
    watch.check()
