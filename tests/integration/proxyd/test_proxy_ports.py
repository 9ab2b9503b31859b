# SPDX-License-Identifier: Apache-2.0
"""The published ports of jaco-proxyd: TCP and UDP passed on as they are, TLS ended."""
import contextlib
import copy
import os
import re
import select
import socket
import ssl
import subprocess
import threading
import time

import pytest

from fwd_lab import Echo, Netns, sweep
from lab_proxy import GET, LIMIT, Peer, lab, make_cert, tls_connect  # noqa: F401
from ports import free_port

LAN = ["192.0.2.5", "192.0.2.6", "fd00::5", "fd00::6"]


@pytest.fixture
def host():
    """A host with two addresses of each family: the test with its sockets and processes lives in a network
    namespace of its own.  What answers on its port 7 sends back what came."""
    sweep()
    ns, echo = Netns("p"), Echo()
    ns.ip("link", "add", "lan0", "type", "bridge")
    ns.ip("link", "set", "lan0", "up")
    for address in LAN:
        ns.ip("address", "add", address + ("/64" if ":" in address else "/24"), "dev", "lan0",
              *["nodad"] * (":" in address))
    echo.listen(ns, "127.0.0.1")
    with copy.copy(ns):  # the same object does not nest
        yield ns
    echo.close()
    ns.close()


def test_tcp_port_passes_bytes_and_half_closes(lab):
    def serve(peer, n):
        data = peer.rest()
        peer.send(data[::-1])

    r = lab.replica(serve)
    port = free_port()
    p = lab.proxy(r, more_listeners=[{"kind": "tcp", "address": "127.0.0.1:%d" % port, "service": "a/web"}])
    for size in (0, 1, 1000, 5000000):
        peer = p.connect(port)
        data = os.urandom(size)
        peer.send(data)
        peer.sock.shutdown(socket.SHUT_WR)
        assert peer.rest() == data[::-1]


def test_port_of_sshd_is_not_taken_while_no_sshd_listens(host, lab):
    said = subprocess.run(["/usr/sbin/sshd", "-G"], capture_output=True, text=True, check=False).stdout
    ssh = int((re.findall(r"^port (\d+)$", said, re.M) or ["22"])[0])
    socket.create_server(("0.0.0.0", ssh)).close()  # it is free in this namespace
    with pytest.raises(AssertionError, match="port %d belongs to sshd" % ssh):
        lab.proxy(free_port(), more_listeners=[{"kind": "tcp", "address": "0.0.0.0:%d" % ssh, "service": "a/web"}])


def test_tcp_port_with_a_dead_replica_and_with_proxy_header(lab):
    def serve(peer, n):
        peer.send(peer.take(28 + 3))

    port = free_port()
    p = lab.proxy(free_port(), lab.replica(serve), more_listeners=[
        {"kind": "tcp", "address": "127.0.0.1:%d" % port, "service": "a/web", "send_proxy": True}])
    for _ in range(10):
        peer = p.connect(port)
        peer.send("abc")
        got = peer.take(31)
        assert got.startswith(b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x7f\0\0\x01\x7f\0\0\x01") and got.endswith(b"abc")


def test_a_replica_that_swallows_packets_delays_a_connection_briefly(host, lab):
    """Its node has lost its network.  Each port has replicas at addresses of its own, so that none knows of them."""
    host.do("nft", "add table ip t; add chain ip t in { type filter hook input priority 0; }; "
            "add rule ip t in ip daddr 127.0.2.0/24 drop")
    well = lab.replica(lambda peer, n: peer.send(b"hello"), address="0.0.0.0")
    ports = [free_port() for _ in range(8)]
    p = lab.proxy(well, services={"a/web": {"replicas": []}, **{"a/w%d" % i: {"replicas": [
        {"address": "127.0.%d.%d" % (net, i + 1), "port": well.port} for net in (1, 2)]} for i in range(len(ports))}},
        more_listeners=[{"kind": "tcp", "address": "127.0.0.1:%d" % port, "service": "a/w%d" % i}
                        for i, port in enumerate(ports)])
    begin = time.monotonic()
    peers = [p.connect(port) for port in ports]
    assert [peer.take(5) for peer in peers] == [b"hello"] * len(ports)
    assert time.monotonic() - begin < 4


def test_connections_end_when_the_node_of_the_replica_vanishes(host, lab):
    """Idle ones, those that wait for an answer, and those whose client continues to send."""
    port, is_over = free_port(), threading.Event()

    def serve(peer, _):
        peer.send(peer.take(2))
        is_over.wait()

    def chat(peer):
        with contextlib.suppress(OSError):
            while not is_over.wait(1):
                peer.send("and?")
    replica = lab.replica(serve, address="0.0.0.0")
    p = lab.proxy(replica, services={"a/web": {"replicas": []}, "a/db": {"replicas": [
        {"address": "127.0.3.1", "port": replica.port}]}},
        more_listeners=[{"kind": "tcp", "address": "127.0.0.1:%d" % port, "service": "a/db"}])
    peers = [p.connect(port) for _ in range(3)]
    for peer in peers:
        peer.send("hi")
        assert peer.take(2) == b"hi"
    host.do("nft", "add table ip gone; add chain ip gone in { type filter hook input priority 0; }; "
            "add rule ip gone in ip daddr 127.0.3.1 drop; add rule ip gone in ip saddr 127.0.3.1 drop")
    peers[0].send("and?")
    threading.Thread(target=chat, args=[peers[1]], daemon=True).start()
    begin = time.monotonic()
    for peer in peers:
        peer.sock.settimeout(60)
        with contextlib.suppress(ConnectionResetError):
            assert peer.sock.recv(1) == b""
    assert time.monotonic() - begin > 20    # a network that is away for less ends none
    is_over.set()


def test_udp_port_keeps_flows_apart(lab):
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.bind(("127.0.0.1", 0))

    def serve():
        while True:
            try:
                data, who = sock.recvfrom(65536)
            except OSError:
                return
            if data == b"end":
                return
            sock.sendto(data[::-1], who)

    thread = threading.Thread(target=serve, daemon=True)
    thread.start()
    port = free_port()
    lab.proxy(sock.getsockname()[1], more_listeners=[
        {"kind": "udp", "address": "127.0.0.1:%d" % port, "service": "a/web"}])
    clients = []
    for i in range(20):
        c = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        c.settimeout(LIMIT)
        c.connect(("127.0.0.1", port))
        clients.append(c)
    for round_ in range(3):
        for i, c in enumerate(clients):
            c.send(b"%d-%d" % (i, round_))
        for i, c in enumerate(clients):
            assert c.recv(100) == (b"%d-%d" % (i, round_))[::-1]
    clients[0].send(os.urandom(8000))
    assert len(clients[0].recv(65536)) == 8000
    sock.sendto(b"end", sock.getsockname())
    thread.join(LIMIT)
    sock.close()


@pytest.mark.parametrize("family, everywhere, addresses", [
    (socket.AF_INET, "0.0.0.0", LAN[:2] + ["127.0.0.1"]), (socket.AF_INET6, "::", LAN[2:] + ["::1"])])
def test_udp_answers_leave_from_the_address_that_was_asked(host, lab, family, everywhere, addresses):
    port = free_port()
    lab.proxy(7, more_listeners=[
        {"kind": "udp", "address": ("[%s]:%d" if ":" in everywhere else "%s:%d") % (everywhere, port),
         "service": "a/web"}])
    with socket.socket(family, socket.SOCK_DGRAM) as client:
        client.settimeout(LIMIT)
        client.bind((addresses[0], 0))
        for round_ in range(2):
            for address in addresses:
                client.sendto(address.encode(), (address, port))
            got = [client.recvfrom(100) for _ in addresses]
            assert sorted((who[0], data.decode()) for data, who in got) == sorted(zip(addresses, addresses))


def test_a_listener_everywhere_makes_do_with_the_addresses_that_are_free(lab):
    port = free_port()
    with socket.socket() as other:
        other.bind(("127.0.0.2", port))
        other.listen()
        p = lab.proxy(lab.replica(), more_listeners=[{"kind": "http", "address": "0.0.0.0:%d" % port}])
        peer = p.connect(port)
        peer.send(GET)
        assert peer.response()[0] == 200


def test_tls_chooses_certificates_and_redirects(lab, tmp_path):
    port = free_port()
    a, wild = make_cert(tmp_path, "a.test"), make_cert(tmp_path, "*.b.test")
    p = lab.proxy(lab.replica(), certificates=[a, wild], routes=[
        {"domain": "a.test", "service": "a/web"}, {"domain": "x.b.test", "service": "a/web", "tls": "off"},
        {"domain": "c.test", "service": "a/web"}],
        more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}])
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        peer = tls_connect(port, "a.test", ["http/1.1"], version)
        assert b"a.test" in peer.sock.getpeercert(True) and peer.sock.selected_alpn_protocol() == "http/1.1"
        for _ in range(3):
            peer.send(GET)
            status, _, body = peer.response()
            assert status == 200 and b"X-Forwarded-Proto: https\r\n" in body
    big = os.urandom(200000).hex().encode()
    peer.send(b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: %d\r\n\r\n" % len(big) + big)
    assert peer.response()[2].endswith(big)
    peer = tls_connect(port, "x.b.test")
    assert b"*.b.test" in peer.sock.getpeercert(True)
    with pytest.raises(ssl.SSLError) as e:
        tls_connect(port, "unknown.test")
    assert "UNRECOGNIZED_NAME" in str(e.value).upper()
    status, head, _ = p.ask(b"GET /x?y HTTP/1.1\r\nHost: a.test\r\n\r\n")
    assert status == 308 and "Location: https://a.test:%d/x?y\r\n" % port in head
    assert p.ask(b"GET / HTTP/1.1\r\nHost: x.b.test\r\n\r\n")[0] == 200
    assert p.ask(b"GET / HTTP/1.1\r\nHost: c.test\r\n\r\n")[0] == 200  # no certificate yet


def test_certificates_are_swapped_without_dropping(lab, tmp_path):
    port = free_port()
    p = lab.proxy(lab.replica(), certificates=[make_cert(tmp_path, "a.test")],
                  more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}])
    peer = tls_connect(port, "a.test")
    peer.send(GET)
    assert peer.response()[0] == 200
    old = peer.sock.getpeercert(True)
    make_cert(tmp_path, "a.test")
    p.reload()
    assert tls_connect(port, "a.test").sock.getpeercert(True) != old
    peer.send(GET)
    assert peer.response()[0] == 200


def test_every_resumption_of_tls_1_3_brings_the_next_ticket(tls_lab):
    port, _ = tls_lab(("a.test", "DNS"))
    context, session, tickets = ssl._create_unverified_context(), None, set()
    for n in range(5):
        with socket.create_connection(("127.0.0.1", port), LIMIT) as raw:
            peer = Peer(context.wrap_socket(raw, server_hostname="a.test", session=session))
            assert peer.sock.session_reused == (n > 0)
            peer.send(GET)
            assert peer.response()[0] == 200
            session = peer.sock.session
            tickets.add(session.id)
    assert len(tickets) == 5  # a client uses each but once


def test_a_ticket_comes_before_the_first_request(tls_lab):
    """It acknowledges the handshake: without TCP_NODELAY a client waits for that with its request."""
    port, _ = tls_lab(("a.test", "DNS"))
    context = ssl._create_unverified_context()
    with socket.create_connection(("127.0.0.1", port), LIMIT) as raw:
        with context.wrap_socket(raw, server_hostname="a.test") as client:
            assert select.select([client], [], [], LIMIT)[0]


def test_an_address_that_a_certificate_carries_is_served_to_who_names_no_host(tls_lab):
    port, made = tls_lab(("a.test", "DNS"), ("127.0.0.1", "IP"))
    context = ssl.create_default_context(cafile=made[1]["cert"])
    with socket.create_connection(("127.0.0.1", port), LIMIT) as raw:
        peer = Peer(context.wrap_socket(raw, server_hostname="127.0.0.1"))  # checked against the certificate
        peer.send(GET)
        assert peer.response()[0] == 200


@pytest.fixture
def tls_lab(lab, tmp_path):  # noqa: F811
    def make(*names):
        port, made = free_port(), [make_cert(tmp_path, *name) for name in names]
        lab.proxy(lab.replica(), certificates=made,
                  more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}])
        return port, made
    return make


def test_a_client_hello_may_come_with_the_proxy_header(lab, tmp_path):
    """As HAProxy sends them: in one piece."""
    tls_port = free_port()
    lab.proxy(lab.replica(), certificates=[make_cert(tmp_path, "a.test")], trusted_proxies=["127.0.0.0/8"],
              more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % tls_port}])
    context = ssl._create_unverified_context()
    received, sent = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = context.wrap_bio(received, sent, server_hostname="a.test")
    with pytest.raises(ssl.SSLWantReadError):
        tls.do_handshake()
    with socket.create_connection(("127.0.0.1", tls_port), LIMIT) as sock:
        sock.settimeout(LIMIT)
        sock.sendall(b"PROXY TCP4 192.0.2.9 10.0.0.1 1 2\r\n" + sent.read())
        assert sock.recv(1) == b"\x16"  # a handshake record
