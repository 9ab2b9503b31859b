# SPDX-License-Identifier: Apache-2.0
"""Replicas that are gone, come back, die in a word or talk nonsense, as jaco-proxyd's clients see it."""
import select
import socket
import threading
import time

import pytest

from lab_proxy import GET, LIMIT, echo, lab, ok  # noqa: F401
from ports import free_port
from test_proxy_ports import host  # noqa: F401 - the fixture


def test_connections_to_replicas_are_reused(lab):
    r = lab.replica()
    p = lab.proxy(r, workers=1)
    peer = p.connect()
    for _ in range(50):
        peer.send(GET)
        assert peer.response()[0] == 200
    assert r.count == 1


def test_a_script_that_ends_its_lines_as_unix_does_is_served(lab):
    """Behind the httpd of busybox, say: the server writes the first line, the script all others."""
    def script(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: text/plain\nX-More: 1\n\nhello\n")
        peer.close()
    status, head, body = lab.proxy(lab.replica(script)).ask(GET)
    assert (status, body) == (200, b"hello\n") and "X-More: 1\r\n" in head


def test_a_dead_replica_is_skipped_and_nobody_notices(lab):
    dead = free_port()
    r = lab.replica()
    p = lab.proxy(dead, r, dead + 0, route={"balance": "round"})
    for _ in range(60):
        assert p.ask(GET)[0] == 200
    only = lab.proxy(free_port())
    status, head, _ = only.ask(GET)
    assert status == 503 and "Retry-After" in head


def test_hash_of_the_address_is_the_clients_behind_a_trusted_proxy(lab):
    replicas = [lab.replica(lambda peer, n, i=i: [peer.send(ok(b"%d" % i)) for _ in iter(peer.head, None)])
                for i in range(3)]
    p = lab.proxy(*replicas, route={"balance": "hash(ip)"}, trusted_proxies=["127.0.0.1/32"])

    def served_by(client):
        return p.ask(GET.replace(b"\r\n\r\n", b"\r\nX-Forwarded-For: %s\r\n\r\n" % client.encode()))[2]
    clients = ["203.0.113.%d" % i for i in range(40)] + ["2001:db8::%x" % i for i in range(40)]
    first = [served_by(client) for client in clients]
    assert set(first[:40]) == set(first[40:]) == {b"0", b"1", b"2"}
    assert first == [served_by(client) for client in clients]


def test_a_replica_that_comes_back_is_used_at_once(lab):
    port = free_port()
    p = lab.proxy(port)
    assert p.ask(GET)[0] == 503
    lab.replica(port=port)
    assert p.ask(GET)[0] == 200


def test_a_dead_keep_alive_connection_is_retried_only_when_harmless(lab):
    gone = threading.Event()

    def serve(peer, n):
        if n > 1:
            echo(peer, n)
        peer.head()
        peer.send(ok())
        # Takes the next request without a word and closes: it had given up the connection.
        peer.head()
        gone.set()

    r = lab.replica(serve)
    p = lab.proxy(r, workers=1)
    peer = p.connect()
    peer.send(GET)
    assert peer.response()[0] == 200
    peer.send(GET)
    assert peer.response()[0] == 200 and gone.is_set()

    r2 = lab.replica(serve)
    p2 = lab.proxy(r2, workers=1)
    peer = p2.connect()
    peer.send(GET)
    assert peer.response()[0] == 200
    peer.send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n")
    assert peer.response()[0] == 502
    assert r2.count == 1


def test_a_replica_that_dies_in_the_body_breaks_the_response(lab):
    def serve(peer, n):
        path = peer.head().split()[1]
        if path == "/length":
            peer.send("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf")
        else:
            peer.send("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n")

    p = lab.proxy(lab.replica(serve))
    for path in ("/length", "/chunked"):
        peer = p.connect()
        peer.send("GET %s HTTP/1.1\r\nHost: a.test\r\n\r\n" % path)
        head = peer.head()
        assert "200" in head
        with pytest.raises((EOFError, ConnectionResetError)):
            peer.body(head)


def test_nonsense_from_a_replica_is_502(lab):
    answers = [b"garbage\r\n\r\n", b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
               b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
               b"HTTP/1.1 200 OK\r\nA : b\r\n\r\n", b"HTTP/1.1 200 OK\nContent-Length: 0\rA: b\n\n",
               b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n", b"",
               b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"]
    for raw in answers:
        def serve(peer, n):
            peer.head()
            peer.send(raw)
        p = lab.proxy(lab.replica(serve))
        assert p.ask(GET)[0] == 502, raw


def test_the_only_replica_serves_whatever_one_visitor_breaks(lab):
    def serve(peer, n):
        if "/break" not in peer.head():
            peer.send(ok())

    p = lab.proxy(lab.replica(serve), workers=1)
    for _ in range(10):
        assert p.ask(b"GET /break HTTP/1.1\r\nHost: a.test\r\n\r\n")[0] == 502
        assert p.ask(GET)[0] == 200


@pytest.mark.parametrize("announced", ["", "Keep-Alive: timeout=1\r\n"])
def test_a_body_never_meets_the_end_of_a_kept_connection(lab, announced):
    """What comes to a replica that has just decided to close is lost."""
    def serve(peer, n):
        while True:
            peer.body(peer.head())
            peer.send(ok(fields=announced))
            if not select.select([peer.sock], [], [], 0.6)[0]:
                peer.head()
                return

    p = lab.proxy(lab.replica(serve), workers=1)
    peer = p.connect()
    for pause in (0, 0, 0.8, 0, 0.8):
        time.sleep(pause)
        peer.send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 2\r\n\r\nhi")
        assert peer.response()[0] == 200


def test_an_early_answer_to_an_upload(lab):
    def serve(peer, n):
        peer.head()
        peer.send("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
        peer.sock.shutdown(socket.SHUT_WR)
        try:
            while peer.sock.recv(65536):
                pass
        except OSError:
            pass

    p = lab.proxy(lab.replica(serve))
    peer = p.connect()
    peer.send(b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 100000\r\n\r\n" + b"x" * 20000)
    status, head, _ = peer.response()
    assert status == 413 and "Connection: close" in head


def test_a_kept_connection_that_ended_costs_no_attempt(lab):
    """Two of three replicas are gone.  Each path has them at an address of its own, so that none knows of them."""
    def serve(name):
        def handler(peer, n):
            while peer.head() and not (over.is_set() and "gone" in name):
                peer.send(ok(name.encode()))
        return lab.replica(handler, address="0.0.0.0")

    over = threading.Event()
    gone, also_gone, well = serve("gone"), serve("also gone"), serve("well")
    paths = range(8)
    p = lab.proxy(workers=1, services={"a/w%d" % i: {"replicas": [
        {"address": "127.0.1.%d" % i, "port": r.port} for r in (gone, also_gone, well)]} for i in paths},
        routes=[{"domain": "a.test", "path": "/%d" % i, "service": "a/w%d" % i, "port": 80,
                 "sticky": {"cookie": "st"}} for i in paths])
    asks = []
    for i in paths:
        body, get = b"", "GET /%d HTTP/1.1\r\nHost: a.test\r\n" % i
        while body != b"gone":
            _, head, body = p.ask(get + "\r\n")
        asks.append(get + "Cookie: %s\r\n\r\n" % head.split("Set-Cookie: ")[1].split(";")[0])
    over.set()
    gone.close()
    also_gone.close()
    assert [p.ask(ask)[2] for ask in asks] == [b"well"] * len(asks)


@pytest.mark.parametrize("has_arrived", [False, True])
def test_a_request_to_a_node_that_vanishes_is_asked_elsewhere(host, lab, has_arrived):  # noqa: F811
    """Nothing comes back from there any more, no refusal either: before the request, or while it is worked on."""
    arrived, cut = threading.Event(), threading.Event()

    def serve(peer, n):
        while "/slow" not in peer.head():
            peer.send(ok(b"first"))
        arrived.set()
        cut.wait(LIMIT)
        peer.send(ok(b"too late"))

    def vanish():
        host.do("nft", "add table ip t; add chain ip t in { type filter hook input priority 0; }; "
                "add rule ip t in ip saddr 127.0.0.2 drop; add rule ip t in ip daddr 127.0.0.2 drop")

    first = lab.replica(serve, address="127.0.0.2")
    other = lab.replica(lambda peer, n: peer.send(peer.head() and ok(b"other")))
    p = lab.proxy(workers=1, route={"sticky": {"cookie": "st"}}, services={"a/web": {"replicas": [
        {"address": "127.0.0.2", "port": first.port}, {"address": "127.0.0.1", "port": other.port}]}})
    body = b""
    while body != b"first":
        _, head, body = p.ask(GET)
    cookie = head.split("Set-Cookie: ")[1].split(";")[0]
    if not has_arrived:
        vanish()
    peer = p.connect()
    peer.send("GET /slow HTTP/1.1\r\nHost: a.test\r\nCookie: %s\r\n\r\n" % cookie)
    if has_arrived:
        assert arrived.wait(LIMIT)
        vanish()
        cut.set()
    assert peer.response()[2] == b"other"
