# SPDX-License-Identifier: Apache-2.0
"""jaco-dnsd as a daemon of a node: a fake raftd gives it records, sockets are asked."""
import hashlib
import ipaddress
import os
import signal
import socket
import subprocess
import threading

import msgpack
import pytest

from dnslib import A, AAAA, DNSD, LIMIT, NOERROR, NXDOMAIN, PTR, REFUSED, SERVFAIL, Message, Upstream, query
from fake_raftd import FakeRaftd, Store
from lab_manager import ServiceManager
from ports import free_port
from waiting import wait_for

REPORT = "/obs/node/n1/dns"


class Node:
    def __init__(self, root, forwarders):
        self.root, self.port = str(root), free_port()
        with open(os.path.join(self.root, "jacod.yaml"), "w") as f:
            f.write("node_name: n1\ndns:\n  forwarder_timeout: 10s\n  alias_zone: z.test\n  forwarders:\n")
            f.write("".join('    - "%s"\n' % x for x in forwarders))
        self.store, self.raftd = Store(), None
        self.log = os.path.join(self.root, "dnsd.log")
        self.process = None

    def serve(self):
        self.raftd = FakeRaftd(os.path.join(self.root, "run"), "n1", self.store, roles=("dnsd",))

    def report(self):
        return self.store.get(REPORT) or {}

    def wait_dns(self, revision=0):
        """Its report, once that reflects all desired state, and @revision."""
        revision = max(revision, self.store.desired)
        self.store.wait(lambda: self.report().get("generation", -1) >= revision, LIMIT, "generation %d" % revision,
                        log=self.report)
        return self.report()

    def start(self, **env):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([DNSD, "--root", self.root, "--port", str(self.port)],
                                            stderr=log, stdout=log, env=dict(os.environ, **env))

    def stop(self, sig=signal.SIGTERM):
        if self.process:
            self.process.send_signal(sig)
            code = self.process.wait(LIMIT)
            assert code == (0 if sig == signal.SIGTERM else -sig), open(self.log).read()
        self.process = None

    def ask(self, gateway, name, limit=LIMIT, qtype=A):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.settimeout(limit)
            s.connect((gateway, self.port))
            s.send(query(name, qtype))
            return Message(s.recv(4096))

    def ask_patiently(self, gateway, name, limit=LIMIT):
        """While the listener is not there yet."""
        return wait_for("an answer", lambda: self.ask(gateway, name, 2), limit,
                        not_yet=(ConnectionRefusedError, socket.timeout), log=lambda: open(self.log).read())

    def until(self, gateway, name, test, limit=20):
        """@test holds for the addresses of @name, well before the 30 s after which dnsd looks again in any
        case."""
        wait_for("the addresses", lambda: test(self.ask(gateway, name).addresses), limit, pause=0.005)

    def call(self, method):
        with socket.socket(socket.AF_UNIX) as s:
            s.connect(os.path.join(self.root, "run", "dnsd", "dnsd.sock"))
            s.sendall(msgpack.packb([0, 1, method, [{}]]))
            unpacker = msgpack.Unpacker(raw=False)
            while True:
                unpacker.feed(s.recv(65536))
                for _, _, error, result in unpacker:
                    assert error is None, error
                    return result


@pytest.fixture
def node(tmp_path):
    upstream = Upstream()
    n = Node(tmp_path, ["127.0.0.1:%d" % upstream.port])
    n.upstream = upstream
    n.store.change(cluster())
    n.serve()
    yield n
    if n.process:
        n.stop()
    n.raftd.close()
    upstream.close()


GATE, BACK = "127.210.0.1", "127.210.8.1"


def subnet(deployment, network, host, cidr, gateway, **more):
    return {"deployment": deployment, "network": network, "host": host, "cidr": cidr, "gateway": gateway,
            "bridge": "jaco-test", "scope": 1, **more}


def replica(index, host, generation=1, intent="run"):
    return {"id": "shop-web-%d" % index, "deployment": "shop", "service": "web", "index": index,
            "generations": [{"generation": generation, "host": host, "revision": 1, "spec_hash": "x",
                             "intent": intent}]}


def seen(index, host, address, generation=1, state="running", healthy=True):
    return {"id": "shop-web-%d" % index, "deployment": "shop", "service": "web", "index": index, "host": host,
            "generations": [{"generation": generation, "state": state, "healthy": healthy, "since": 1,
                             "addresses": [{"network": "default", "address": address}]}]}


def service(name, *networks):
    return {"name": name, "spec_hash": "x", "replicas": 2, "placement": "spread",
            "networks": [{"name": n, "aliases": a} for n, a in networks]}


def cluster():
    return {
        "/subnet/shop/default/n1": subnet("shop", "default", "n1", "10.128.0.0/24", GATE),
        "/subnet/shop/default/n2": subnet("shop", "default", "n2", "10.128.1.0/24", "10.128.1.1"),
        "/subnet/blog/default/n2": subnet("blog", "default", "n2", "10.128.2.0/24", "10.128.2.1"),
        "/deployment/shop": {"name": "shop", "revision": 1, "updated": 1,
                             "services": [service("web", ("default", ["www"])), service("idle", ("default", []))]},
        "/deployment/blog": {"name": "blog", "revision": 1, "updated": 1,
                             "services": [service("api", ("default", []))]},
        "/replica/shop/web/0": replica(0, "n1"),
        "/replica/shop/web/1": replica(1, "n2"),
        "/obs/replica/shop-web-0@n1": seen(0, "n1", "10.128.0.2"),
        "/obs/replica/shop-web-1@n2": seen(1, "n2", "10.128.1.2"),
        "/obs/node/n2/liveness": {"state": "alive"},
    }


BOTH = ["10.128.0.2", "10.128.1.2"]


def test_names_follow_the_view_and_the_generation_follows_the_names(node):
    node.start()
    out = node.wait_dns()
    assert out["listeners"] == 1 and not out.get("draining")
    for name in ("web", "www", "web.shop.jaco.internal", "shop-web.z.test"):
        assert sorted(node.ask(GATE, name).addresses) == BOTH
    assert node.ask(GATE, "n2.web.shop.jaco.internal").addresses == ["10.128.1.2"]
    assert node.ask(GATE, "0.web").addresses == ["10.128.0.2"]
    assert node.ask(GATE, "idle").rcode == NOERROR
    assert node.ask(GATE, "api").rcode == NXDOMAIN and node.ask(GATE, "api.blog").rcode == NXDOMAIN
    assert node.ask(GATE, "example.com").addresses == ["192.0.2.1"]
    status = node.call("status")
    assert status["state"] == "ready" and status["facts"]["gateways"] == "1"
    assert 'jaco_dnsd_replies_total{rcode="NXDOMAIN"} 2' in node.call("metrics")["text"]


def test_servers_inside_this_machine_or_the_pool_are_not_asked_for_a_service(node):
    records = cluster()
    records["/deployment/shop"]["services"][0]["dns"] = ["127.0.0.1", "10.244.0.9", "::1"]
    records["/obs/replica/shop-web-0@n1"] = seen(0, "n1", "127.210.0.2")
    node.store.change(records)
    node.start()
    node.wait_dns()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(LIMIT)
        s.bind(("127.210.0.2", 0))
        s.connect((GATE, node.port))
        s.send(query("example.com"))
        assert Message(s.recv(4096)).rcode == SERVFAIL
    assert node.ask(GATE, "example.com").addresses == ["192.0.2.1"]
    assert open(node.log).read().count("server of a service ignored") == 3


def test_the_ipv6_range_of_the_cluster_is_ours(node):
    """Its reverse names are answered here, and an upstream inside it would be one of our containers."""
    prefix = bytes([0xfd]) + hashlib.sha256(b"its-id").digest()[:5] + bytes(6)
    web, nobody = (ipaddress.IPv6Address(prefix + bytes([10, 244, 0, last])) for last in (2, 3))
    record = seen(0, "n1", "10.244.0.2")
    record["generations"][0]["addresses"][0]["address6"] = str(web)
    node.store.change({"/obs/replica/shop-web-0@n1": record, "/cluster/meta": {
        "id": "its-id", "name": "test", "ca_cert": "x", "created": 1, "cluster_epoch": 1}})
    with open(os.path.join(node.root, "jacod.yaml"), "a") as f:
        f.write('    - "[%s]"\n' % nobody)
    node.start()
    node.wait_dns()
    assert [r.data for r in node.ask(GATE, "web", qtype=AAAA).answers] == [web.packed]
    assert node.ask(GATE, web.reverse_pointer, qtype=PTR).rcode == NOERROR
    assert node.ask(GATE, nobody.reverse_pointer, qtype=PTR).rcode == NXDOMAIN
    assert node.upstream.count() == 0
    assert "it would query this resolver again" in open(node.log).read()


@pytest.mark.parametrize("change", [
    {"/obs/replica/shop-web-1@n2": seen(1, "n2", "10.128.1.2", healthy=False)},
    {"/obs/replica/shop-web-1@n2": seen(1, "n2", "10.128.1.2", state="degraded")},
    {"/obs/replica/shop-web-1@n2": seen(1, "n2", "10.128.1.2", state="draining")},
    {"/replica/shop/web/1": replica(1, "n2", intent="drain")},
    {"/replica/shop/web/1": {**replica(1, "n2"), "fails": 1}},
    {"/replica/shop/web/1": None},
    {"/replica/shop/web/1": replica(1, "n1")},
    {"/obs/node/n2/liveness": {"state": "unreachable"}},
])
def test_what_is_not_fit_leaves_at_once_and_returns(node, change):
    node.start()
    node.wait_dns()
    assert sorted(node.ask(GATE, "web").addresses) == BOTH
    node.store.change(change)
    node.until(GATE, "web", lambda a: a == ["10.128.0.2"])
    node.store.change({k: cluster()[k] for k in change})
    node.until(GATE, "web", lambda a: sorted(a) == BOTH)


def test_the_only_replica_of_a_service_keeps_its_name_while_gossip_does_not_reach_its_node(node):
    records = cluster()
    del records["/replica/shop/web/0"]
    records["/obs/replica/shop-web-1@n2"]["generations"][0]["started"] = 1
    records["/obs/node/n2/liveness"] = {"state": "unreachable"}
    node.store.change({"/replica/shop/web/0": None, **records})
    node.start()
    node.wait_dns()
    assert node.ask(GATE, "web").addresses == ["10.128.1.2"]


def test_a_draining_generation_is_acknowledged_once_no_answer_names_it(node):
    node.start()
    node.wait_dns()
    revision = node.store.change({"/replica/shop/web/1": replica(1, "n2", generation=1, intent="drain")})
    out = node.wait_dns(revision)
    assert out["draining"] == [{"replica": "shop-web-1", "generation": 1}]
    assert node.ask(GATE, "web").addresses == ["10.128.0.2"]


def test_gateways_come_and_go_with_subnets(node):
    node.start()
    node.wait_dns()
    more = {"/subnet/shop/back/n1": subnet("shop", "back", "n1", "10.128.9.0/24", BACK, internal=True),
            # not on this machine: bound before its bridge exists
            "/subnet/shop/far/n1": subnet("shop", "far", "n1", "10.128.10.0/24", "198.51.100.77")}
    assert node.wait_dns(node.store.change(more))["listeners"] == 3
    assert node.ask(BACK, "web").rcode == NXDOMAIN
    assert node.ask(BACK, "example.com").rcode == REFUSED, "no way out of an internal network"
    assert node.wait_dns(node.store.change({k: None for k in more}))["listeners"] == 1
    with pytest.raises((ConnectionRefusedError, socket.timeout)):
        node.ask(BACK, "web", 0.3)


def test_a_gateway_that_cannot_be_served_holds_the_generation_back(node):
    squatter = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    squatter.bind((BACK, node.port))
    node.start()
    first = node.wait_dns()["generation"]
    last = node.store.change({"/subnet/shop/back/n1": subnet("shop", "back", "n1", "10.128.9.0/24", BACK)})
    wait_for("the report", lambda: "not served" in node.report().get("message", ""), LIMIT)
    assert node.report()["generation"] == first
    assert node.call("status")["state"] == "degraded"
    squatter.close()
    assert node.wait_dns(last)["listeners"] == 2
    assert node.ask(BACK, "web").rcode == NXDOMAIN


def test_without_raftd_names_stay_also_over_a_restart(node):
    node.start()
    node.wait_dns()
    node.stop()
    assert os.path.exists(os.path.join(node.root, "cache", "dnsd", "view"))
    node.raftd.close()
    for sig in (signal.SIGTERM, signal.SIGKILL):
        node.start()
        assert sorted(node.ask_patiently(GATE, "web").addresses) == BOTH
        assert "saved view" in node.call("status")["message"]
        node.stop(sig)
    node.store.delete(REPORT)
    node.start()
    node.serve()
    node.wait_dns()
    wait_for("readiness", lambda: node.call("status")["state"] == "ready", LIMIT)


def test_a_raftd_that_comes_back_empty_of_observations_takes_no_name_away(node):
    node.start()
    node.wait_dns()
    node.raftd.close()
    revision = node.store.change(dict.fromkeys(node.store.keys("/obs/")))
    node.serve()
    node.wait_dns(revision)
    assert sorted(node.ask(GATE, "web").addresses) == BOTH
    node.store.change({"/obs/replica/shop-web-1@n2": seen(1, "n2", "10.128.1.2", state="failed", healthy=False)})
    node.until(GATE, "web", lambda a: a == ["10.128.0.2"])


def start_kept(manager, node):
    node.process = manager.start([DNSD, "--root", node.root, "--port", str(node.port)], node.log)


def test_no_query_is_lost_over_restarts_under_load(node):
    """The kept sockets queue while no dnsd runs.  (kill -9 can lose what was read and not yet answered:
    a batch at most; it is no restart.)"""
    manager = ServiceManager(node.root)
    start_kept(manager, node)
    node.wait_dns()
    manager.wait_kept({"tcp-%s-%d" % (GATE, node.port), "udp-%s-%d" % (GATE, node.port)})
    stop, lost, n = threading.Event(), [], [0]

    def load():
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.connect((GATE, node.port))
            s.settimeout(LIMIT)
            while not stop.is_set():
                burst = [query("web", qid=(n[0] + i) & 0xffff) for i in range(8)]
                for raw in burst:
                    s.send(raw)
                try:
                    for _ in burst:
                        assert len(Message(s.recv(4096)).addresses) == 2
                        n[0] += 1
                except (OSError, AssertionError) as e:
                    lost.append(repr(e))

    thread = threading.Thread(target=load)
    thread.start()
    restarts = int(os.environ.get("JACO_RESTARTS", "100"))
    for _ in range(restarts):
        had = n[0]
        wait_for("50 more answers", lambda: n[0] >= had + 50 or lost, 2 * LIMIT, pause=0.002)
        node.stop()
        start_kept(manager, node)
    stop.set()
    thread.join()
    print("%d queries over %d restarts, %d lost" % (n[0], restarts, len(lost)))
    assert not lost and n[0] > 50 * restarts
