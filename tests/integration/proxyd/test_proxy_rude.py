# SPDX-License-Identifier: Apache-2.0
"""Clients that leave in the middle and replicas that do not come to the point: jaco-proxyd and everybody else go on.

What ends in the wrong place shows at once in a build with -Dsanitize=true, and by chance in others."""
import select
import socket
import struct
import threading

import pytest
from lab_proxy import GET, LIMIT, echo, lab, make_cert, ok, tls_connect  # noqa: F401
from ports import free_port

HINT = b"HTTP/1.1 103 Early Hints\r\nLink: <%s>\r\n\r\n"


def reset(sock):
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    sock.close()


@pytest.fixture
def both(lab, tmp_path):  # noqa: F811
    """A proxy with plain HTTP and HTTPS; connect(is_tls) returns a socket."""
    def make(replica, **doc):
        port = free_port()
        p = lab.proxy(replica, workers=1, route={"tls": "off"}, certificates=[make_cert(tmp_path, "a.test")],
                      more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}], **doc)
        p.https = port
        p.join = lambda is_tls: tls_connect(port, "a.test").sock if is_tls else p.connect().sock
        return p
    return make


@pytest.mark.parametrize("is_tls", [False, True])
def test_upload_aborted_before_100_continue_does_not_affect_the_proxy(lab, both, is_tls):  # noqa: F811
    def serve(peer, n):
        peer.send(b"HTTP/1.1 100 Continue\r\n\r\n") if "expect" in peer.head().lower() else peer.send(ok())
        peer.take(3000000)

    p = both(lab.replica(serve))
    for _ in range(100):
        sock = p.join(is_tls)
        sock.sendall(b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 3000000\r\nExpect: 100-continue\r\n\r\n")
        reset(sock)
    assert p.ask(GET)[0] == 200


@pytest.mark.parametrize("is_tls", [False, True])
def test_interim_responses_after_a_disconnect_do_not_affect_the_proxy(lab, both, is_tls):  # noqa: F811
    asked, left, said = threading.Event(), threading.Event(), threading.Event()

    def serve(peer, n):
        peer.head()
        if n == 1:
            asked.set()
            left.wait(LIMIT)
            peer.send(HINT % b"a" * 2)
            said.set()
        peer.send(ok())

    p = both(lab.replica(serve))
    sock = p.join(is_tls)
    sock.sendall(GET)
    assert asked.wait(LIMIT)
    reset(sock)
    left.set()
    assert said.wait(LIMIT) and p.ask(GET)[0] == 200


def test_endless_interim_responses_do_not_block_other_clients(lab):  # noqa: F811
    """The reader of them gets a 502, who does not read costs nothing, and others are served meanwhile."""
    is_ending = threading.Event()

    def serve(peer, n):
        if "/hints" not in peer.head():
            peer.send(ok())
            return
        while not is_ending.is_set():
            peer.send(HINT % (b"a" * 900) * 60)

    p = lab.proxy(lab.replica(serve), workers=1)
    silent = p.connect()
    silent.send(b"GET /hints HTTP/1.1\r\nHost: a.test\r\n\r\n")
    reader = p.connect()
    reader.send(b"GET /hints HTTP/1.1\r\nHost: a.test\r\n\r\n")
    while True:
        status, _, _ = reader.response()
        if status != 103:
            break
        assert p.ask(GET)[0] == 200
    assert status == 502 and p.ask(GET)[0] == 200
    is_ending.set()


def test_large_interim_responses_are_not_buffered_for_a_stalled_client(lab):  # noqa: F811
    fields = b"".join(b"X-%d: %s\r\n" % (i, b"a" * 15000) for i in range(4))
    is_full = threading.Event()

    def serve(peer, n):
        peer.head()
        peer.sock.settimeout(0.5)
        try:
            while n == 1:
                peer.send(b"HTTP/1.1 103 Early Hints\r\n" + fields + b"\r\n")
        except socket.timeout:
            is_full.set()  # nobody takes them any more, and nobody stores them
        peer.send(ok())

    p = lab.proxy(lab.replica(serve), workers=1)
    peer = p.connect()
    peer.send(GET)
    assert is_full.wait(LIMIT) and p.ask(GET)[0] == 200


def test_handshake_after_removal_of_the_last_certificate_is_closed(lab, both):  # noqa: F811
    p = both(lab.replica(), trusted_proxies=["127.0.0.0/8"])
    peer = p.connect(p.https)
    p.doc["certificates"] = []
    p.reload()
    peer.send(b"\x16\x03\x01\x00\x10" + b"x" * 16)
    assert peer.is_closed() and p.ask(GET)[0] == 200


@pytest.mark.parametrize("is_tls", [False, True])
def test_client_disconnect_cancels_the_upstream_request(lab, both, is_tls):  # noqa: F811
    asked, ended = threading.Event(), threading.Event()

    def serve(peer, n):
        peer.head()
        asked.set()
        if peer.is_closed():
            ended.set()

    p = both(lab.replica(serve))
    sock = p.join(is_tls)
    sock.sendall(GET)
    assert asked.wait(LIMIT)
    sock.close()
    assert ended.wait(LIMIT)


def test_slow_request_body_gets_408(lab):  # noqa: F811
    p = lab.proxy(lab.replica(), workers=1, timeouts={"body": "500ms"})
    peer = p.connect()
    peer.send(b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 100000\r\n\r\n")
    while not select.select([peer.sock], [], [], 0.05)[0]:
        peer.send(b"x")
    assert peer.response()[0] == 408
