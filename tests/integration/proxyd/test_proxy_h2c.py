# SPDX-License-Identifier: Apache-2.0
"""Replicas that speak HTTP/2 without TLS (h2c: true), for clients of either version; so does gRPC."""
import struct
import threading

import pytest
from lab_http2 import (END_HEADERS, END_STREAM, GOAWAY, H2, HEADERS, INTERNAL_ERROR, PREFACE, RST, asked, frame,
                       rss_kib)
from lab_proxy import GET, LIMIT, lab  # noqa: F401
from test_proxy_http2 import h2  # noqa: F401

GRPC = [("content-type", "application/grpc"), ("te", "trailers")]


def serving(answer):
    """A replica: answer(connection, stream, its state) for every request whose head has come."""
    def serve(peer, n):
        assert peer.take(len(PREFACE)) == PREFACE
        c = H2(peer.sock, is_client=False)
        c.buf, c.n = peer.buf, n
        while True:
            kind, _, stream, _ = c.frame()
            if kind == HEADERS and c.streams[stream].trailers is None:
                answer(c, stream, c.streams[stream])
    return serve


def mirror(c, stream, s):
    c.until(lambda: s.is_done)
    fields = "".join("%s: %s\n" % pair for pair in s.fields + (s.trailers or []))
    c.headers(stream, [(":status", "200"), ("x-conn", str(c.n))])
    c.data(stream, fields.encode() + s.body, END_STREAM)


@pytest.fixture
def proxy(lab, h2):  # noqa: F811
    return lambda answer, **doc: h2(lab.replica(serving(answer)), route={"h2c": True, "tls": "off"}, **doc)


def test_http1_request_is_forwarded_as_h2c(proxy):
    p = proxy(mirror)
    peer = p.connect()
    for _ in range(3):
        peer.send(b"POST /x?y HTTP/1.1\r\nHost: a.test\r\nX-Own: v\r\nTransfer-Encoding: chunked\r\n\r\n"
                  b"4\r\nbody\r\n0\r\nx-sum: 7\r\n\r\n")
        status, head, body = peer.response()
        lines = body.decode().split("\n")
        assert status == 200 and "x-conn: 1" in head  # one connection for all
        assert lines[:4] == [":method: POST", ":scheme: http", ":authority: a.test", ":path: /x?y"]
        assert "x-own: v" in lines and lines[-2:] == ["x-sum: 7", "body"]
    assert p.ask(GET)[0] == 200
    assert p.ask(GET.replace(b"GET", b"HEAD"), "HEAD")[2] == b""


def test_upgrade_header_is_not_forwarded(proxy):
    p = proxy(mirror)
    status, _, body = p.ask(b"GET / HTTP/1.1\r\nHost: a.test\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
    assert status == 200 and b":path: /" in body and b"upgrade" not in body


def test_bidirectional_grpc_call_returns_its_status_in_trailers(proxy):
    def serve(c, stream, s):
        assert dict(s.fields)["te"] == "trailers"
        c.headers(stream, [(":status", "200"), GRPC[0]])
        seen = 0
        while not s.is_done:
            if len(s.body) > seen:
                c.data(stream, s.body[seen:][::-1])
                seen = len(s.body)
            c.frame()
        c.headers(stream, [("grpc-status", "0"), ("grpc-message", "fine")], END_STREAM)

    c = proxy(serve).join()
    stream = c.ask(asked("POST", more=GRPC), more=True)
    s = c.streams[stream]
    for word in (b"abc", b"hello"):
        c.data(stream, word)
        c.until(lambda: s.body.endswith(word[::-1]))
    c.data(stream, b"", END_STREAM)
    assert c.answer(stream).trailers == [("grpc-status", "0"), ("grpc-message", "fine")]


def test_trailers_only_grpc_response_is_forwarded(proxy):
    def serve(c, stream, s):
        c.headers(stream, [(":status", "200"), GRPC[0], ("grpc-status", "12")], END_STREAM)

    c = proxy(serve).join()
    c.ask(asked("POST", more=GRPC), body=b"x")
    kind, flags = None, 0
    while kind != HEADERS:
        kind, flags, _, _ = c.frame()
    assert flags & END_STREAM and c.streams[1].field("grpc-status") == "12"


def test_not_modified_response_has_no_content_length(proxy):
    def serve(c, stream, s):
        c.headers(stream, [(":status", "304"), ("etag", '"1"')], END_STREAM)

    status, head, _ = proxy(serve).ask(GET)
    assert status == 304 and 'etag: "1"' in head and "content-length" not in head.lower()


def test_large_bodies_are_forwarded_intact(proxy):
    def serve(c, stream, s):
        c.until(lambda: s.is_done)
        c.headers(stream, [(":status", "200")])
        c.data(stream, s.body[::-1], END_STREAM)

    c = proxy(serve).join()
    body = bytes(range(256)) * 2000
    streams = [c.ask(asked("POST"), body=body) for _ in range(2)]
    assert all(c.answer(s).body == body[::-1] for s in streams)


def test_response_window_grows_for_a_fast_reader(proxy):
    """What is on its way at a time limits who is far away."""
    def serve(c, stream, s):
        c.headers(stream, [(":status", "200")])
        sent = 0
        while c.credit.get(stream, 0) < 4 * c.settings[4] and sent < 8 << 20:
            c.data(stream, b"x" * 16384)
            sent += 16384
        c.data(stream, b"", END_STREAM)

    c = proxy(serve).join()
    for _ in range(2):  # each response begins anew
        assert 0 < len(c.get().body) < 8 << 20


def test_total_size_of_enlarged_windows_is_bounded(proxy):
    """What is on its way stays here when its reader stops."""
    over = threading.Event()

    def serve(c, stream, s):
        c.headers(stream, [(":status", "200")])
        sent = 0
        while c.credit.get(stream, 0) < 8 * c.settings[4] and sent < 4 << 20:
            c.data(stream, b"x" * 16384)
            sent += 16384
        c.data(stream, b"wide" if sent < 4 << 20 else b"narrow")
        over.wait(LIMIT)
        c.data(stream, b"", END_STREAM)

    c = proxy(serve).join()
    streams = [c.streams[c.ask()] for _ in range(1)]
    while len(streams) < 45:
        c.until(lambda: streams[-1].body.endswith((b"wide", b"narrow")))
        streams.append(c.streams[c.ask()])
    c.until(lambda: streams[-1].body.endswith((b"wide", b"narrow")))
    assert {s.body.endswith(b"wide") for s in streams} == {True, False}
    over.set()
    c.until(lambda: all(s.is_done for s in streams))
    assert c.get().body.endswith(b"wide")  # there is room again


def test_replica_reset_close_and_goaway_are_handled(proxy):
    def serve(c, stream, s):
        if "/reset" in str(s.fields):
            c.send(frame(RST, 0, stream, struct.pack(">I", 2)))
        elif "/half" in str(s.fields):
            c.headers(stream, [(":status", "200")])
            c.data(stream, b"half")
            c.sock.close()
        elif "/last" in str(s.fields):
            c.send(frame(GOAWAY, 0, 0, struct.pack(">II", stream, 0)))
            mirror(c, stream, s)
        else:
            mirror(c, stream, s)

    c = proxy(serve).join()
    assert c.get(asked(path="/reset")).status == 502
    assert c.get(asked(path="/half")).reset == INTERNAL_ERROR
    assert [c.get(asked(path="/last")).status for _ in range(3)] == [200] * 3
    assert c.get().status == 200


def test_http1_only_replica_causes_502(lab, h2):  # noqa: F811
    def serve(peer, n):
        peer.take(len(PREFACE))
        peer.send(b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n")
        peer.rest()  # and keeps the connection

    assert h2(lab.replica(serve), route={"h2c": True, "tls": "off"}).ask(GET)[0] == 502


def test_endless_interim_responses_cause_502_with_bounded_memory(proxy):
    """Each is 29 bytes on the wire and 60,000 in words."""
    def serve(c, stream, s):
        early = b"\x08\x03103"
        c.send(frame(HEADERS, END_HEADERS, stream, early + b"\x40\x01x\x7f\xa1\x1e" + b"v" * 4000))
        c.send(frame(HEADERS, END_HEADERS, stream, early + b"\xbe" * 15) * 3000)
        c.goes_away()

    p = proxy(serve)
    assert p.join().get().status == 502
    assert rss_kib(p.process.pid, "VmHWM") < 64 << 10


def test_cancelled_call_is_cancelled_at_the_replica(proxy):
    begun, gone = threading.Event(), threading.Event()

    def serve(c, stream, s):
        begun.set()
        c.goes_away()
        gone.set()

    c = proxy(serve).join()
    stream = c.ask(asked("POST", more=GRPC), more=True)
    assert begun.wait(LIMIT)
    c.send(frame(RST, 0, stream, struct.pack(">I", 8)))
    assert gone.wait(LIMIT)
