# SPDX-License-Identifier: Apache-2.0
"""Requests and connections wait for a replica while their service has none."""
import queue
import resource
import select
import socket
import threading
import time

from lab_proxy import GET, LIMIT, Peer, lab, ok  # noqa: F401 - the fixture
from ports import free_port
from test_proxy_daemon import ingress, node, put_replica, route  # noqa: F401 - one is a fixture

HOLD = {"timeouts": {"hold": "20s"}}


def ask_later(p, raw=GET, port=None):
    peer = p.connect(port)
    peer.send(raw)
    return peer


def test_replacing_the_only_replica_under_load_fails_no_request(lab):
    """The next one has another address, and there is none at all in between."""
    done, answers = threading.Event(), []
    p = lab.proxy(lab.replica(), workers=2, route=HOLD)

    def load():
        peer = p.connect()
        while not done.is_set():
            peer.send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 4\r\n\r\nbody")
            answers.append(peer.response())

    threads = [threading.Thread(target=load) for _ in range(8)]
    for thread in threads:
        thread.start()

    def more():
        n, end = len(answers), time.monotonic() + LIMIT
        while len(answers) < n + 50:
            assert time.monotonic() < end and all(thread.is_alive() for thread in threads)
            time.sleep(0.01)

    more()
    p.doc["services"]["a/web"]["replicas"] = []
    p.reload()
    p.doc["services"]["a/web"]["replicas"] = [{"address": "127.0.0.1", "port": free_port()}]
    p.reload()
    lab.replica(port=p.doc["services"]["a/web"]["replicas"][0]["port"])
    more()
    done.set()
    for thread in threads:
        thread.join(LIMIT)
    assert {status for status, _, _ in answers} == {200}
    assert all(body.endswith(b"body") for _, _, body in answers)


def test_thousand_waiting_requests_are_released_a_hundred_at_a_time(lab):
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit[1], limit[1]))
    seen, is_full, go_on = [], threading.Semaphore(0), threading.Event()

    def serve(peer, n):
        while True:
            seen.append(int(peer.head().split()[1][1:]))
            is_full.release()
            assert go_on.wait(LIMIT)
            peer.send(ok())

    port = free_port()
    p = lab.proxy(port, workers=1, route=HOLD)
    peers = [ask_later(p, "GET /%d HTTP/1.1\r\nHost: a.test\r\n\r\n" % i) for i in range(1000)]
    status, head, _ = p.ask(GET)
    assert status == 503 and "Retry-After: " in head
    lab.replica(serve, port)
    for _ in range(100):
        assert is_full.acquire(timeout=LIMIT)
    assert not is_full.acquire(timeout=0.2)
    assert len(seen) == 100 and max(seen) < 500  # some of one moment may be read in another order
    go_on.set()
    assert {peer.response()[0] for peer in peers} == {200}
    resource.setrlimit(resource.RLIMIT_NOFILE, limit)


def test_hold_counts_from_each_request_until_the_outage_is_old(lab, monkeypatch):
    def time_refusal():
        begin = time.monotonic()
        assert p.ask(GET)[0] == 503
        return time.monotonic() - begin

    monkeypatch.setenv("JACO_FAULT", "set5500:hold_outage_ms")
    p = lab.proxy(free_port(), route={"timeouts": {"hold": "3s"}})
    assert time_refusal() >= 2.9 and time_refusal() >= 2.9
    assert time_refusal() < 2.5


def test_connection_to_a_published_port_waits_for_a_replica(lab):
    port, listener = free_port(), free_port()
    p = lab.proxy(port, more_listeners=[{"kind": "tcp", "address": "127.0.0.1:%d" % listener, "service": "a/web",
                                         "hold": "20s"}])
    peer = ask_later(p, GET, listener)
    gone = ask_later(p, GET, listener)
    gone.close()
    lab.replica(port=port)
    assert peer.response()[0] == 200


def test_requests_wait_only_for_a_service_with_desired_replicas(node, lab):  # noqa: F811
    def applied(what=lambda: True):
        store.wait(lambda: ingress(store).get("generation", 0) >= store.desired and what())

    web, store = lab.replica(), node.store
    route(store, "a.test", web)
    node.wait_status(503)
    put_replica(store, 0, "127.0.0.1", state="pulling")
    applied()
    peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT))
    peer.send(GET)
    put_replica(store, 0, "127.0.0.1")
    assert peer.response()[0] == 200
    put_replica(store, 0, "127.0.0.1", state="pulling", generation=2)
    applied(lambda: not ingress(store).get("serving"))
    peer.send(GET)
    put_replica(store, 0, "127.0.0.1", state="pulling", generation=2, intent="drain")  # scaled to 0
    assert peer.response()[0] == 503


def switch(store, phase, deployment="shop", **more):
    """A promotion, and the wait until proxyd has it."""
    store.put("/operation/%s/1" % deployment, {
        "deployment": deployment, "id": 1, "kind": "promotion", "source": "standby", "phase": phase, "part": "db",
        "volumes": [], "created": 1, "started": int(time.time() * 1000), "since": 1, **more})
    put_replica(store, 0, "127.0.0.1")
    store.wait(lambda: ingress(store).get("generation", 0) >= store.desired)


def ask_node(node, raw=GET):  # noqa: F811
    peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT))
    peer.send(raw)
    return peer


def is_silent(peer):
    return not select.select([peer.sock], [], [], 0.5)[0]


POST = "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 4\r\n\r\nbody"


def test_requests_wait_only_for_a_planned_switch_of_their_own_deployment(node, lab):  # noqa: F811
    route(node.store, "a.test", lab.replica())
    switch(node.store, "hold", deployment="blog")
    switch(node.store, "hold", abandons=True)
    assert ask_node(node).response()[0] == 200
    switch(node.store, "fill")
    assert ask_node(node).response()[0] == 200
    switch(node.store, "hold")
    reader, writer = ask_node(node), ask_node(node, POST)
    switch(node.store, "watch")
    assert is_silent(reader) and is_silent(writer)
    switch(node.store, "done")
    assert reader.response()[0] == 200 and writer.response()[2].endswith(b"body")


def test_requests_are_passed_on_if_a_switch_does_not_end(node, lab):  # noqa: F811
    route(node.store, "a.test", lab.replica(), hold_ms=6000)
    switch(node.store, "hold")
    assert ask_node(node).response()[0] == 200


def test_only_a_read_that_fails_around_a_switch_is_sent_again(node, lab):  # noqa: F811
    statuses, arrived = queue.Queue(), queue.Queue()

    def serve(peer, n):
        while True:
            arrived.put(peer.head())
            peer.send("HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % statuses.get(timeout=LIMIT))

    def answer(status):
        arrived.get(timeout=LIMIT)
        statuses.put(status)

    route(node.store, "a.test", lab.replica(serve))
    switch(node.store, "done")
    reader = ask_node(node)
    answer(500)
    assert reader.response()[0] == 500
    reader, writer = ask_node(node), ask_node(node, "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n")
    for _ in range(2):
        arrived.get(timeout=LIMIT)
    switch(node.store, "hold")
    for _ in range(2):
        statuses.put(500)   # the database has stopped under both
    assert writer.response()[0] == 500 and is_silent(reader)
    switch(node.store, "done")
    answer(500)             # a pooled connection to the old one
    answer(200)
    assert reader.response()[0] == 200
