# SPDX-License-Identifier: Apache-2.0
"""jaco-proxyd as a daemon of a node: it follows what raftd tells and says what it has applied."""
import socket
import threading
import time

import pytest

from fake_raftd import FakeRaftd, RpcError, Store
from lab_daemon import Daemon
from lab_proxy import GET, LIMIT, Peer, lab, ok  # noqa: F401 - the fixture
from ports import free_port


class Node:
    def __init__(self, tmp_path, store, trusted="127.0.9.9/32"):
        self.root = tmp_path / "n1"
        self.port, self.tls_port = free_port(), free_port()
        self.store = store
        self.raftd = FakeRaftd(str(self.root / "run"), "n1", store, roles=("proxyd",))
        self.daemon = Daemon("proxyd", self.root, "node_name: n1\ningress:\n  http_addr: 127.0.0.1:%d\n"
                             "  https_addr: 127.0.0.1:%d\n  trusted_proxies: [%s]\n" %
                             (self.port, self.tls_port, trusted))
        store.put("/node/n1", {"host": "n1", "raft_id": 1, "intent": "active"})
        self.daemon.start()

    def ask(self, raw=GET, port=None):
        peer = Peer(socket.create_connection(("127.0.0.1", port or self.port), LIMIT))
        peer.send(raw)
        out = peer.response()
        peer.close()
        return out

    def wait_status(self, status, seconds=LIMIT):
        def there():
            try:
                return self.ask()[0] == status
            except OSError:
                return False
        self.daemon.wait(there, seconds, "page answers %d" % status)

    def close(self):
        self.daemon.kill()
        if self.raftd:
            self.raftd.close()


def put_replica(store, index, port_ip, state="running", healthy=True, intent="run", generation=1, service="web",
                drain_s=10, fails=0, **gen):
    """What is observed has no revision: it comes first, and whoever has the replica's has both."""
    rid = "shop-%s-%d" % (service, index)
    store.put("/obs/replica/%s@n1" % rid, {
        "id": rid, "deployment": "shop", "service": service, "index": index, "host": "n1", "generations": [
            {"generation": generation, "state": state, "healthy": healthy, "since": 1,
             "addresses": [{"network": "default", "address": port_ip}]}]})
    store.put("/replica/shop/%s/%d" % (service, index), {
        **({"phase": "leaving"} if intent == "drain" else {}),
        **({"fails": fails} if fails else {}),
        "id": rid, "deployment": "shop", "service": service, "index": index, "since": 1000, "generations": [
            {"generation": generation, "host": "n1", "revision": 1, "spec_hash": "x", "intent": intent,
             **({"drain_until": 1000 + drain_s * 1000} if intent == "drain" else {}), **gen}]})


def route(store, domain, replica, **more):
    store.put("/route/%s/" % domain, {"deployment": "shop", "domain": domain, "path": "/", "service": "web",
                                      "port": replica.port, "tls": "off", "revision": 1, **more})


def publish(store, port, replica):
    store.put("/tcproute/%d/tcp" % port, {"port": port, "protocol": "tcp", "deployment": "shop", "service": "web",
                                          "target_port": replica.port})


def answering(body):
    def handler(peer, n):
        while True:
            peer.body(peer.head())
            peer.send(ok(body))
    return handler


@pytest.fixture
def node(tmp_path):
    store = Store()
    made = Node(tmp_path, store)
    yield made
    made.close()


def ingress(store):
    return store.get("/obs/node/n1/ingress") or {}


def test_port_of_another_program_is_taken_only_on_a_command(tmp_path, monkeypatch):
    def is_kept():
        return [one.get("kept") for one in ingress(node.store).get("problems", ())] == [True]

    port, other_port = free_port(), free_port()
    monkeypatch.setitem(globals(), "free_port", iter([port, other_port]).__next__)
    other = socket.create_server(("127.0.0.1", port))
    node = Node(tmp_path, Store())
    try:
        node.store.wait(lambda: ingress(node.store).get("problems"), why="problem published")
        with pytest.raises(RpcError, match="Stop the program"):
            node.daemon.call("ports.take", node="n1")
        other.close()
        node.store.wait(is_kept, why="the look at the free port")
        node.daemon.kill()
        node.store.delete("/obs/node/n1/ingress")
        node.daemon.start()
        node.store.wait(is_kept, why="the look after a restart")
        socket.create_server(("127.0.0.1", port)).close()
        node.daemon.call("ports.take", node="n1")
        assert node.ask()[0] == 404
        node.store.wait(lambda: not ingress(node.store).get("problems"), why="the end of the problem")
    finally:
        node.close()


def test_daemon_follows_routes_and_replicas(node, lab):
    r = lab.replica()
    store = node.store
    node.wait_status(404)
    store.put("/route/a.test/", {"deployment": "shop", "domain": "a.test", "path": "/", "service": "web",
                                 "port": r.port, "tls": "auto", "revision": 1})
    node.wait_status(503)
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)
    store.wait(lambda: ingress(store).get("generation", 0) >= store.desired, why="generation published")
    put_replica(store, 0, "127.0.0.1", intent="drain")
    node.wait_status(503)
    store.wait(lambda: ingress(store).get("draining") == [{"replica": "shop-web-0", "generation": 1}],
               why="drain acknowledged: %r" % ingress(store))
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)
    store.delete("/route/a.test/")
    node.wait_status(404)


def test_a_node_that_gossip_does_not_reach_serves_where_no_other_does(node, lab):
    """Its raftd may have stopped while its containers are well."""
    store, web = node.store, lab.replica(answering(b"web"))
    put_replica(store, 0, "127.0.0.1")
    put_replica(store, 0, "127.0.0.2", service="db")
    route(store, "a.test", web)
    node.wait_status(200)
    store.put("/obs/node/n1/liveness", {"state": "unreachable"})
    store.wait(lambda: ingress(store).get("generation", 0) >= store.desired and not ingress(store).get("serving"),
               why="no replica counts as healthy: %r" % ingress(store))
    assert node.ask()[2] == b"web"


def test_a_replica_that_ends_waits_for_requests_and_not_for_websockets(node, lab):
    go = threading.Event()

    def serve(peer, n):
        if "Upgrade" in peer.head():
            peer.send(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
            peer.rest()
        go.wait(LIMIT)
        peer.send(ok())

    def connect(request):
        peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT))
        peer.send(request)
        return peer

    store = node.store
    route(store, "a.test", lab.replica(serve))
    put_replica(store, 0, "127.0.0.1")
    at = store.desired
    store.wait(lambda: ingress(store).get("generation", 0) >= at, why="the replica is known")
    upgraded = connect(GET.replace(b"\r\n\r\n", b"\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"))
    assert b" 101 " in upgraded.take(30)
    waiting = connect(GET)
    put_replica(store, 0, "127.0.0.1", intent="drain")
    store.wait(lambda: ingress(store).get("draining") == [{"replica": "shop-web-0", "generation": 1, "in_flight": 1}],
               why="the request is waited for: %r" % ingress(store))
    go.set()
    assert waiting.response()[0] == 200
    store.wait(lambda: ingress(store).get("draining") == [{"replica": "shop-web-0", "generation": 1}],
               why="nothing else is: %r" % ingress(store))
    upgraded.close()


def test_connections_are_waited_for_while_another_replica_takes_new_ones(node, lab):
    """Those of brokers and databases last for ever, and without another replica clients find nobody meanwhile."""
    replica, port, store = lab.replica(answering(b"old")), free_port(), node.store
    publish(store, port, replica)
    put_replica(store, 0, "127.0.0.1")
    put_replica(store, 1, "127.0.0.2")

    def draining(*in_flight):
        return [{"replica": "shop-web-0", "generation": 1, **({"in_flight": n} if n else {})} for n in in_flight]

    def connect():
        peer = Peer(socket.create_connection(("127.0.0.1", port), LIMIT))
        peer.send(GET)
        assert peer.response()[2] == b"old"
        return peer

    put_replica(store, 1, "127.0.0.2", intent="drain")
    at = store.desired
    store.wait(lambda: ingress(store).get("generation", 0) >= at, why="the other one is draining")
    peer = connect()
    put_replica(store, 1, "127.0.0.2")
    put_replica(store, 0, "127.0.0.1", intent="drain")
    store.wait(lambda: ingress(store).get("draining") == draining(1), why="waited for: %r" % ingress(store))
    put_replica(store, 1, "127.0.0.2", state="stopped", healthy=False)
    store.wait(lambda: ingress(store).get("draining") == draining(0), why="not waited for: %r" % ingress(store))
    put_replica(store, 0, "127.0.0.1", intent="drain", drain_s=300)
    store.wait(lambda: ingress(store).get("draining") == draining(1), why="drain: 5m was written: %r" % ingress(store))
    put_replica(store, 0, "127.0.0.1", intent="drain")
    store.wait(lambda: ingress(store).get("draining") == draining(0), why="nothing was written: %r" % ingress(store))
    put_replica(store, 0, "127.0.0.1", intent="drain", drain_written=True)
    store.wait(lambda: ingress(store).get("draining") == draining(1), why="drain: 10s was written: %r" % ingress(store))
    peer.send(GET)
    assert peer.response()[2] == b"old"
    peer.close()


def test_a_share_of_the_clients_goes_to_the_canary(node, lab):
    """Each client always to the same side; to the other one while its own has nobody."""
    old, new = lab.replica(answering(b"old")), lab.replica(answering(b"new"))
    store = node.store
    store.put("/route/a.test/", {"deployment": "shop", "domain": "a.test", "path": "/", "service": "web",
                                 "port": old.port, "tls": "off", "revision": 1,
                                 "canary_service": "next", "canary_port": new.port, "canary_weight": 30})
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)

    def sides(proxy=None):
        out = []
        for i in range(200):
            client = "127.0.1.%d" % i
            peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT, source_address=(proxy or client, 0)))
            peer.send(GET.replace(b"\r\n\r\n", b"\r\nX-Forwarded-For: %s\r\n\r\n" % client.encode()))
            out.append(peer.response()[2])
            peer.close()
        return out
    assert set(sides()) == {b"old"}
    put_replica(store, 0, "127.0.0.1", service="next", healthy=False)
    at = store.desired
    store.wait(lambda: ingress(store).get("generation", 0) >= at, why="the sick canary is known")
    assert set(sides()) == {b"old"}
    put_replica(store, 0, "127.0.0.1", service="next")
    node.daemon.wait(lambda: set(sides()) == {b"old", b"new"}, LIMIT, "the canary is asked")
    before = sides()
    assert before == sides() and 40 <= before.count(b"new") <= 80
    assert before == sides("127.0.9.9")  # a trusted proxy is not the client of all
    assert len(set(sides("127.0.9.8"))) == 1
    put_replica(store, 0, "127.0.0.1", service="next", fails=1)
    node.daemon.wait(lambda: set(sides()) == {b"old"}, LIMIT, "the canary that fails requests has no clients")
    put_replica(store, 0, "127.0.0.1", service="next")
    put_replica(store, 0, "127.0.0.1", healthy=False)
    node.daemon.wait(lambda: set(sides()) == {b"new"}, LIMIT, "the canary, which is well, serves all")
    put_replica(store, 0, "127.0.0.1", intent="drain")
    node.daemon.wait(lambda: set(sides()) == {b"new"}, LIMIT, "the canary serves all")


def test_a_canary_that_refuses_connections_costs_nobody_an_answer(node, lab):
    """Observed as well, and yet: nobody listens there, at more replicas than are tried for a request."""
    old, store = lab.replica(answering(b"old")), node.store
    store.put("/route/a.test/", {"deployment": "shop", "domain": "a.test", "path": "/", "service": "web",
                                 "port": old.port, "tls": "off", "revision": 1,
                                 "canary_service": "next", "canary_port": free_port(), "canary_weight": 99})
    for i in range(4):
        put_replica(store, i, "127.0.0.%d" % (i + 1), service="next")
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)
    at = store.desired
    store.wait(lambda: ingress(store).get("generation", 0) >= at, why="all are known")
    assert [node.ask()[2] for _ in range(20)] == [b"old"] * 20


def test_when_no_replica_passes_its_check_those_that_run_serve(node, lab):
    bad = lab.replica(lambda peer, n: peer.send(peer.head() and ok(b"bad")))
    store = node.store
    store.put("/route/a.test/", {"deployment": "shop", "domain": "a.test", "path": "/", "service": "web",
                                 "port": bad.port, "tls": "off", "revision": 1})
    put_replica(store, 0, "127.0.0.1", healthy=False)
    put_replica(store, 1, "127.0.0.3", state="degraded", healthy=False)
    node.wait_status(200)
    store.wait(lambda: ingress(store).get("generation", 0) >= store.desired, why="generation published")
    assert not ingress(store).get("serving")
    lab.replica(lambda peer, n: peer.send(peer.head() and ok(b"good")), port=bad.port, address="127.0.0.2")
    put_replica(store, 2, "127.0.0.2")
    store.wait(lambda: ingress(store).get("serving") == [{"replica": "shop-web-2", "generation": 1}],
               why="the healthy one alone: %r" % ingress(store))
    assert all(node.ask()[2] == b"good" for _ in range(20))


def test_many_replicas_are_all_listed_until_every_member_is_upgraded(node):
    store = node.store
    for index in range(150):
        put_replica(store, index, "127.0.1.%d" % (index + 1))
    store.wait(lambda: ingress(store).get("n_serving") == 150, why="the report is abridged")
    assert len(ingress(store).get("serving", [])) <= 100
    store.delete("/replica/shop/web/149")
    store.wait(lambda: ingress(store).get("draining") == [{"replica": "shop-web-149", "generation": 1}],
               why="a container without a record is confirmed")


def test_daemon_works_from_its_saved_view(node, lab):
    r = lab.replica()
    store = node.store
    store.put("/route/a.test/", {"deployment": "shop", "domain": "a.test", "path": "/", "service": "web",
                                 "port": r.port, "tls": "auto", "revision": 1})
    put_replica(store, 0, "127.0.0.1")
    node.wait_status(200)
    node.daemon.wait_saved("/route/a.test/", "/obs/replica/shop-web-0@n1")
    node.raftd.close()
    node.raftd = None
    assert node.ask()[0] == 200
    node.daemon.kill()
    node.daemon.start()
    node.wait_status(200)
    assert "waiting" in str(node.daemon.call("status"))


def test_a_route_cannot_set_how_messages_are_framed(node, lab):
    replica = lab.replica()
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    framing = {"Transfer-Encoding": "chunked", "content-length": "3", "Connection": "x", "Keep-Alive": "x",
               "Upgrade": "x", "Trailer": "x", "TE": "x", "Proxy-Connection": "x"}
    route(store, "a.test", replica, request_set={"Host": "other.test", "X-Set": "1", **framing},
          response_set={"X-Set": "1", **framing})
    node.wait_status(200)
    peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT))
    for _ in range(2):
        peer.send(GET)
        status, head, body = peer.response()
        sent = body.decode()
        for text in (head, sent):
            names = [line.split(":")[0].lower() for line in text.split("\r\n")[1:] if line]
            assert "x-set" in names
            assert not {name.lower() for name in framing} - {"content-length"} & set(names)
        assert head.lower().count("content-length: ") == 1 and "content-length" not in sent.lower()
        assert [line for line in sent.split("\r\n") if line.startswith("Host: ")] == ["Host: other.test"]
    assert "is set by the proxy only" in node.daemon.log()
