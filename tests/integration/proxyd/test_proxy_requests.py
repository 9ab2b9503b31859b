# SPDX-License-Identifier: Apache-2.0
"""What jaco-proxyd reports about requests, and how it treats a replica that hangs."""
import select
import socket
import threading
import time

from lab_proxy import GET, LIMIT, Peer, lab, ok  # noqa: F401 - the fixture
from ports import free_port
from test_proxy_daemon import answering, ingress, node, publish, put_replica, route  # noqa: F401 - the fixture

WAIT_S = 60


def entry(store, kind, **fields):
    listed = (store.get("/obs/node/n1/requests") or {}).get(kind, ())
    return next((one for one in listed if fields.items() <= one.items()), {})


def wait_for_counts(store, kind, fields, **counts):
    store.wait(lambda: counts.items() <= entry(store, kind, **fields).get("counts", {}).items(), WAIT_S,
               why="%s %r with %r" % (kind, fields, counts))


def settle(store):
    store.wait(lambda: ingress(store).get("generation", 0) >= store.desired, why="the tables are applied")


def request(path):
    return "GET %s HTTP/1.1\r\nHost: a.test\r\n\r\n" % path


def begin(node, path="/"):  # noqa: F811
    peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT))
    peer.send(request(path))
    return peer


def test_only_server_errors_count_as_failures(node, lab):  # noqa: F811
    def by_path(peer, n):
        while True:
            peer.send("HTTP/1.1 %s X\r\nContent-Length: 0\r\n\r\n" % peer.head().split()[1][1:])
    store = node.store
    put_replica(store, 0, "127.0.0.1", generation=3)
    route(store, "a.test", lab.replica(by_path))
    settle(store)
    store.wait(lambda: entry(store, "replicas").get("connects"), WAIT_S, why="the check succeeds")
    assert "first" not in entry(store, "replicas")      # a check is no client
    for status in (200, 404, 501, 500, 503):
        assert node.ask(request("/%d" % status))[0] == status
    wait_for_counts(store, "routes", {"domain": "a.test", "deployment": "shop"}, ok=3, failed=2, status=503)
    wait_for_counts(store, "replicas", {"replica": "shop-web-0", "generation": 3, "connects": True}, ok=3, failed=2)
    assert not entry(store, "routes")["counts"].get("recovered")
    replica = entry(store, "replicas")
    assert replica["first"] <= replica["first_ok"] <= replica["counts"]["first_failed"]
    put_replica(store, 0, "127.0.0.1", generation=4)
    wait_for_counts(store, "routes", {"domain": "a.test"}, failed=2, recovered=True)


def test_sample_tells_clients_apart_and_old_faults_from_new_ones(node, lab):  # noqa: F811
    statuses = {"/": 200, "/gone": 200, "/app.1.js": 200, "/bug": 500}

    def by_table(peer, n):
        while True:
            path = peer.head().split()[1]
            peer.send("HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % statuses.get(path, 404))

    def ask(path, source="127.0.0.1"):
        peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT, (source, 0)))
        peer.send(request(path))
        peer.response()
        peer.close()

    def sample():
        return entry(store, "replicas", generation=2).get("sample", {})
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", lab.replica(by_table))
    settle(store)
    for path in statuses:
        ask(path)
    statuses = {"/": 500, "/bug": 500, "/new": 200}
    put_replica(store, 0, "127.0.0.1", generation=2)
    settle(store)
    ask("/")
    store.wait(lambda: sample().get("regressed"), WAIT_S, why="the sample has restarted for the last time")
    for path in ("/", "/bug", "/gone", "/app.1.js", "/unknown"):
        ask(path)
    ask("/new", "127.0.0.2")
    store.wait(lambda: sample().get("served"), WAIT_S, why="the sample is reported")
    got = sample()
    assert [got[key] for key in ("ok", "served", "missing", "failed", "regressed")] == [4, 1, 1, 3, 2]
    assert bin(got["failed_clients"]).count("1") == 1 and got["served_clients"] != got["failed_clients"]


def test_response_that_breaks_off_counts_as_a_failure(node, lab):  # noqa: F811
    def truncating(peer, n):
        peer.head()
        peer.send("HTTP/1.1 200 OK\r\nContent-Length: 50000\r\n\r\nsome")
        has_arrived.wait(WAIT_S)
        peer.close()
    has_arrived = threading.Event()
    put_replica(node.store, 0, "127.0.0.1")
    route(node.store, "a.test", lab.replica(truncating))
    settle(node.store)
    client = begin(node)
    assert " 200 " in client.head()
    has_arrived.set()
    wait_for_counts(node.store, "routes", {"domain": "a.test"}, failed=1)
    wait_for_counts(node.store, "replicas", {"replica": "shop-web-0"}, failed=1)


def test_closed_port_is_reported_without_traffic_and_clients_wait(node, lab):  # noqa: F811
    class Closed:
        port = free_port()
    store, published = node.store, free_port()
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", Closed)
    publish(store, published, Closed)
    store.wait(lambda: entry(store, "replicas").get("unreachable"), WAIT_S, why="the check fails")
    settle(store)
    client = begin(node)
    with socket.create_connection(("127.0.0.1", published), LIMIT):
        wait_for_counts(store, "routes", {"domain": "a.test"}, waiting=1)
        wait_for_counts(store, "routes", {"port": published}, waiting=1)
        lab.replica(answering(b"web"), port=Closed.port)
        assert client.response()[2] == b"web"
        wait_for_counts(store, "routes", {"port": published}, ok=1)
    client.close()
    store.wait(lambda: entry(store, "replicas").get("connects"), WAIT_S, why="the check succeeds")
    wait_for_counts(store, "routes", {"domain": "a.test"}, ok=1)
    assert not entry(store, "routes", domain="a.test")["counts"].get("waiting")


def test_closed_port_is_reported_during_jaco_maintenance(node):  # noqa: F811
    class Closed:
        port = free_port()
    put_replica(node.store, 0, "127.0.0.1")
    route(node.store, "a.test", Closed, maintenance=True, probed=True)
    node.store.wait(lambda: entry(node.store, "replicas").get("unreachable"), WAIT_S, why="the check fails")
    assert node.ask(request("/"))[0] == 503


def test_datagrams_avoid_a_replica_that_refuses_them(node):  # noqa: F811
    store, published = node.store, free_port()
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.2", 0))
        server.settimeout(WAIT_S)
        put_replica(store, 0, "127.0.0.2")
        put_replica(store, 1, "127.0.0.3")
        store.put("/tcproute/%d/udp" % published, {"port": published, "protocol": "udp", "deployment": "shop",
                                                   "service": "web", "target_port": server.getsockname()[1]})
        settle(store)

        def is_refusal_reported():
            with socket.socket(type=socket.SOCK_DGRAM) as client:
                client.settimeout(WAIT_S)
                client.sendto(b"ping", ("127.0.0.1", published))
                server.sendto(*server.recvfrom(9))
                assert client.recv(9) == b"ping"
            return entry(store, "replicas", replica="shop-web-1").get("sample", {}).get("bounced")
        node.daemon.wait(is_refusal_reported, WAIT_S, "the refusal is reported")
    assert entry(store, "replicas", replica="shop-web-0")["sample"]["replies"]
    assert not entry(store, "replicas", replica="shop-web-1")["counts"]


def test_hung_replica_is_skipped_until_it_responds(node, lab):  # noqa: F811
    awake = threading.Event()

    def hanging(peer, n):
        while True:
            peer.head()
            awake.wait()
            peer.send(ok(b"hung"))
    store, hung = node.store, lab.replica(hanging)
    lab.replica(answering(b"well"), port=hung.port, address="127.0.0.2")
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", hung, balance="round")
    settle(store)
    client = begin(node)
    store.wait(lambda: entry(store, "replicas").get("hung"), WAIT_S, why="the hang is reported")
    put_replica(store, 1, "127.0.0.2")
    settle(store)
    assert {node.ask()[2] for _ in range(20)} == {b"well"}
    client.close()
    wait_for_counts(store, "routes", {"domain": "a.test"}, failed=1, timed_out=1)
    assert 'requests_failed_total{domain="a.test",path="/"} 1\n' in node.daemon.call("metrics")["text"]
    awake.set()
    node.daemon.wait(lambda: node.ask()[2] == b"hung", WAIT_S, "it serves again")


def test_port_that_used_to_answer_fails_once_it_closes_every_connection(node, lab):  # noqa: F811
    def serve(peer, n):
        if is_working:
            peer.send(b"!")
        peer.sock.shutdown(socket.SHUT_WR)

    def greet():
        with socket.create_connection(("127.0.0.1", port), LIMIT) as client:
            return client.recv(1)

    def is_reported():
        assert greet() == b""
        return entry(store, "routes", port=port).get("counts", {}).get("failed")
    store, port, is_working = node.store, free_port(), True
    put_replica(store, 0, "127.0.0.1")
    publish(store, port, lab.replica(serve))
    settle(store)
    assert greet() == b"!"
    is_working = False
    node.daemon.wait(is_reported, WAIT_S, "the failures are reported")


def test_port_that_stops_answering_fails_only_for_clients_that_it_has_answered(node, lab):  # noqa: F811
    def serve(peer, n):
        if peer.sock.recv(1) == b"a":
            peer.send(b"!")
        peer.rest()

    def say(data, source):
        client = socket.create_connection(("127.0.0.1", port), LIMIT, (source, 0))
        client.sendall(data)
        return client
    store, port = node.store, free_port()
    put_replica(store, 0, "127.0.0.1")
    publish(store, port, lab.replica(serve))
    settle(store)
    with say(b"a", "127.0.0.1") as client:
        assert client.recv(1) == b"!"
    scanners = [say(b"?", "127.0.0.%d" % n) for n in range(2, 10)]
    with say(b"", "127.0.0.1"), say(b"?", "127.0.0.1"):
        store.wait(lambda: entry(store, "routes", port=port).get("counts", {}).get("timed_out"), WAIT_S,
                   why="the silence is reported")
    counts = entry(store, "routes", port=port)["counts"]
    assert counts["failed"] == counts["timed_out"] < len(scanners)  # two addresses may have the same hash
    for scanner in scanners:
        scanner.close()


def test_slow_site_gets_no_further_probe_after_each_response(node, lab):  # noqa: F811
    probes, turn = [], threading.Semaphore(0)

    def slow(peer, n):
        while True:
            if "/page" not in peer.head():
                probes.append(time.monotonic())
                peer.rest()
                return
            turn.acquire()
            peer.send(ok(b"web"))
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", lab.replica(slow))
    settle(store)
    for visit in range(3):
        client = begin(node, "/page")
        store.wait(lambda: probes, WAIT_S, why="the first probe")
        assert not visit or not select.select([client.sock], [], [], 4.5)[0]
        turn.release()
        client.head()
        client.close()
    assert all(later - earlier > 15 for earlier, later in zip(probes, probes[1:])), probes


def test_long_poll_is_not_treated_as_a_hang(node, lab):  # noqa: F811
    probed = threading.Event()

    def polling(peer, n):
        while True:
            if "/poll" in peer.head():
                peer.rest()
            probed.set()
            peer.send(ok(b"web"))
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", lab.replica(polling))
    settle(store)
    client = begin(node, "/poll")
    assert probed.wait(WAIT_S)
    store.wait(lambda: entry(store, "replicas").get("counts") == {"waiting": 1} and
               not entry(store, "replicas").get("hung"), WAIT_S, why="it only waits")
    client.close()


def test_client_timeout_on_a_live_replica_counts_as_a_failure(node, lab):  # noqa: F811
    """As behind an nginx of the application, which answers the probe itself."""
    def front(peer, n):
        while True:
            if "/page?stuck" in peer.head():
                peer.rest()
            peer.send(ok(b"web"))

    def give_up():
        client = begin(node, "/page?stuck")
        select.select([client.sock], [], [], 4)     # the client's patience
        client.close()
        return entry(store, "routes").get("counts", {}).get("timed_out")
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", lab.replica(front))
    settle(store)
    for _ in range(3):
        node.ask(request("/page"))
    node.daemon.wait(give_up, WAIT_S, "the failure is counted")


def test_abandoned_request_is_no_failure_while_the_replica_serves_others(node, lab):  # noqa: F811
    def exporting(peer, n):
        while True:
            if "/export" in peer.head():
                peer.rest()
            peer.send(ok(b"web"))
    store = node.store
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", lab.replica(exporting))
    settle(store)
    client = begin(node, "/export")
    wait_for_counts(store, "routes", {"domain": "a.test"}, waiting=1)
    select.select([client.sock], [], [], 2)     # the client's patience
    assert node.ask()[2] == b"web"
    client.close()
    store.wait(lambda: entry(store, "routes").get("counts") == {"ok": 1}, WAIT_S, why="only the success is counted")
