# SPDX-License-Identifier: Apache-2.0
"""Replicas that speak only HTTPS, with a self-signed certificate (https: true)."""
import os
import ssl
import threading

import pytest
from lab_proxy import GET, LIMIT, Peer, echo, lab, make_cert, ok  # noqa: F401

HTTPS = {"https": True}


@pytest.fixture
def secure(lab, tmp_path):  # noqa: F811
    """secure(handler) is a replica; its `names` are those of the handshakes."""
    def make(handler=echo, version=ssl.TLSVersion.MAXIMUM_SUPPORTED):
        context, files = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), make_cert(tmp_path, "self-signed")
        context.load_cert_chain(files["cert"], files["key"])
        context.maximum_version = version
        context.sni_callback = lambda sock, name, _: replica.names.append(name)

        def serve(peer, n):
            with context.wrap_socket(peer.sock, server_side=True) as sock:
                handler(Peer(sock, replica), n)

        replica = lab.replica(serve)
        replica.names = []
        return replica
    return make


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_large_bodies_pass_both_ways_on_one_connection(lab, secure, version):  # noqa: F811
    replica, body = secure(version=version), os.urandom(8000000)
    p = lab.proxy(replica, route=HTTPS, workers=1)
    assert p.ask(b"PUT / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 8000000\r\n\r\n" + body)[2].endswith(body)
    assert [p.ask(GET)[0] for _ in range(3)] == [200] * 3 and replica.names == ["a.test"]


def test_connection_is_reused_only_for_the_name_of_its_handshake(lab, secure):  # noqa: F811
    replica, to = secure(), {"service": "a/web", "port": 80, **HTTPS}
    p = lab.proxy(replica, workers=1, routes=[
        dict(to, domain="a.test"), dict(to, domain="*.test"),
        dict(to, domain="c.test", headers={"request": {"set": {"Host": "inner:8443"}}})])
    for name in (b"a", b"b", b"c", b"a"):
        assert p.ask(GET.replace(b"a.test", name + b".test"))[0] == 200
    assert replica.names == ["a.test", None, "inner"]


def test_response_may_end_with_the_connection(lab, secure):  # noqa: F811
    p = lab.proxy(secure(lambda peer, n: peer.head() and peer.send(b"HTTP/1.0 200 OK\r\n\r\nall")), route=HTTPS)
    assert [p.ask(GET)[2] for _ in range(3)] == [b"all"] * 3


def test_websocket_passes(lab, secure):  # noqa: F811
    def serve(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
        while True:
            peer.send(peer.take(4)[::-1])

    c = lab.proxy(secure(serve), route=HTTPS).connect()
    c.send(GET[:-2] + b"Connection: upgrade\r\nUpgrade: websocket\r\n\r\n")
    assert c.response()[0] == 101
    for word in (b"ping", b"pong"):
        c.send(word)
        assert c.take(4) == word[::-1]


def test_replica_without_tls_is_a_bad_gateway(lab):  # noqa: F811
    plain = lab.replica(lambda peer, n: peer.send(ok()) or peer.rest())
    assert lab.proxy(plain, route=HTTPS).ask(GET)[0] == 502


def test_health_check_and_login_service_use_tls_too(lab, secure):  # noqa: F811
    is_checked = threading.Event()

    def serve(peer, n):
        while True:
            if peer.head().startswith("GET /up "):
                is_checked.set()
            peer.send(ok())

    replica = secure(serve)
    p = lab.proxy(replica, route={"health": {"path": "/up"}, **HTTPS,
                                  "forward_auth": {"service": "a/web", "path": "/login", **HTTPS}})
    assert p.ask(GET)[0] == 200 and is_checked.wait(LIMIT)
    assert any(head.startswith("GET /login ") for head in replica.heads)
