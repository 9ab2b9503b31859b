# SPDX-License-Identifier: Apache-2.0
"""HTTP/2 to clients: everything a route can do, as over HTTP/1.1, and what clients may not do."""
import base64
import socket
import struct
import threading

import pytest
from lab_http2 import (CALM, CONTINUATION, DATA, END_HEADERS, END_STREAM, FLOW_CONTROL_ERROR, HEADERS,
                       INTERNAL_ERROR, NO_ERROR, PING, PROTOCOL_ERROR, RST, SETTINGS, WINDOW, asked, connect, frame,
                       rss_kib)
from lab_proxy import LIMIT, lab, make_cert, ok, tls_connect  # noqa: F401
from ports import free_port

# openssl passwd -6 -salt saltsalt pw
HASH = "$6$saltsalt$pauPrmdmG4BTE9h2HPmywiw152IFch6BJCEsaY6D.PLTfpV8sqvXwWdyfsgVgozkYH9B80bAip/08R2BPH2xk/"
GET = asked()


@pytest.fixture
def h2(lab, tmp_path):  # noqa: F811
    """h2(replicas..., route=..., ...) is a proxy; its join() a connection in HTTP/2."""
    def make(*replicas, **doc):
        port = free_port()
        doc.setdefault("workers", 1)
        p = lab.proxy(*replicas, certificates=[make_cert(tmp_path, "a.test")],
                      more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}], **doc)
        p.https = port
        p.join = lambda **kwargs: connect(port, **kwargs)
        return p
    return make


def test_request_is_translated_to_http1(lab, h2):  # noqa: F811
    c = h2(lab.replica()).join()
    s = c.get(asked(path="/x?y", more=[("cookie", "a=1"), ("x-own", "v"), ("cookie", "b=2"), ("te", "trailers")]))
    lines = s.body.decode().split("\r\n")
    assert s.status == 200 and lines[:2] == ["GET /x?y HTTP/1.1", "Host: a.test"]
    assert "Cookie: a=1; b=2" in lines and "x-own: v" in lines and "Via: 2.0 jaco" in lines
    assert "X-Forwarded-Proto: https" in lines and "TE: trailers" in lines
    assert s.field("via") == "1.1 jaco" and s.field("content-length") == str(len(s.body))
    assert "connection" not in dict(s.fields)


def test_connections_to_replicas_are_reused(lab, h2):  # noqa: F811
    replica = lab.replica()
    c = h2(replica).join()
    assert [c.get(GET).status for _ in range(20)] == [200] * 20
    assert replica.count == 1, (replica.count, [h.split()[0] for h in replica.heads])


def test_request_with_a_body_waits_for_a_replica(lab, h2):  # noqa: F811
    port = free_port()
    c = h2(port, route={"timeouts": {"hold": "20s"}}).join()
    given_up, stream = c.ask(GET), c.ask(asked("POST"), b"x" * 30000)
    c.send(frame(RST, 0, given_up, b"\0" * 4))
    assert c.get(asked(host="b.test")).status == 404  # so the others have been looked at
    replica = lab.replica(port=port)
    assert c.answer(stream).body.endswith(b"x" * 30000) and replica.count == 1


def test_responses_generated_by_the_proxy_work_over_http2(lab, h2):  # noqa: F811
    service = {"service": "a/web", "port": 80}
    c = h2(lab.replica(), routes=[
        dict(service, domain="a.test", path="/in", basic_auth=[{"user": "u", "password_hash": HASH}]),
        dict(service, domain="a.test", path="/small", max_body=10),
        {"domain": "a.test", "path": "/old", "redirect": {"to": "https://b.test", "code": 302}}]).join()
    login = ("authorization", "Basic " + base64.b64encode(b"u:pw").decode())
    assert c.get(asked(path="/none")).status == 404
    assert c.get(asked(path="/in")).field("www-authenticate").startswith("Basic realm")
    both = [c.ask(asked(path="/in", more=[login])) for _ in range(2)]
    assert [c.answer(s).status for s in both] == [200, 200]
    assert c.get(asked("POST", "/small", more=[("content-length", "11")]), body=b"12345678901").status == 413
    assert c.get(asked("POST", "/small"), body=b"12345678901").status == 413
    assert c.get(asked(path="/old/x?y")).field("location") == "https://b.test/old/x?y"
    assert c.get(asked("HEAD", "/none")).body == b""
    refused = c.get(asked("HEAD", more=[("x", "a" * 20000)]))
    assert refused.status == 431 and refused.body == b""


def test_bodies_stream_in_both_directions_at_once(lab, h2):  # noqa: F811
    def serve(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        while True:
            size = int(peer.until(b"\r\n"), 16)
            piece = peer.take(size + 2)[:-2]
            peer.send(b"%x\r\n%s\r\n" % (len(piece), piece[::-1]) if piece else b"0\r\nx-sum: 7\r\n\r\n")
            if not piece:
                return

    c = h2(lab.replica(serve)).join()
    stream = c.ask(asked("POST"), more=True)
    for word in (b"abc", b"hello"):
        c.data(stream, word)
        s = c.streams[stream]
        c.until(lambda: s.body.endswith(word[::-1]))
    c.data(stream, b"", END_STREAM)
    assert c.answer(stream).trailers == [("x-sum", "7")] and s.body == b"cbaolleh"


def test_early_response_is_sent_before_the_upload_is_reset(lab, h2):  # noqa: F811
    """In records of their own: curl 7.88 forgets an answer that it reads together with the reset."""
    c = h2(lab.replica(lambda peer, n: peer.send(peer.head() and ok(b"no more")))).join()
    stream = c.ask(asked("PUT", more=[("content-length", "9999")]), more=True)
    reset, records = frame(RST, 0, stream, struct.pack(">I", NO_ERROR)), [b""]
    while not records[-1].endswith(reset):
        records.append(c.sock.recv(65536))
        assert records[-1]
    assert records[-1] == reset and b"no more" in b"".join(records[:-1])


def test_request_trailers_and_interim_responses_are_forwarded(lab, h2):  # noqa: F811
    seen = []

    def serve(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n")
        seen.append(peer.chunked())
        peer.send(ok())

    c = h2(lab.replica(serve)).join()
    stream = c.ask(asked("POST", more=[("expect", "100-continue")]), more=True)
    c.until(lambda: len(c.streams[stream].interims) == 2)
    c.data(stream, b"body")
    c.headers(stream, [("x-sum", "7")], END_STREAM)
    s = c.answer(stream)
    assert s.status == 200 and seen == [(b"body", "x-sum: 7\r\n")]
    assert s.interims == [[(":status", "100")], [(":status", "103"), ("link", "</a>")]]


def test_concurrent_streams_carry_large_bodies(lab, h2):  # noqa: F811
    def serve(peer, n):
        while True:
            head = peer.head()
            peer.send(ok(peer.body(head)[::-1]))

    c = h2(lab.replica(serve)).join()
    bodies = [bytes([65 + i]) * (i * 30011) + b"end" for i in range(12)]
    streams = [c.ask(asked("POST"), body=body) for body in bodies]
    for stream, body in zip(streams, bodies):
        assert c.answer(stream).body == body[::-1]


def test_slow_replica_applies_backpressure_to_an_upload(lab, h2):  # noqa: F811
    go = threading.Event()

    def serve(peer, n):
        head = peer.head()
        if "/slow" in head:
            go.wait(LIMIT)
            for _ in range(size // 16384):
                peer.take(16384)
        peer.send(ok())

    size = 32 << 20
    c = h2(lab.replica(serve)).join()
    stream = c.ask(asked("POST", "/slow", more=[("content-length", str(size))]), more=True)
    c.get()
    sent = 0
    while c.credit.get(stream, 1) > 0 and c.credit.get(0, 1) > 0 and sent < size:
        c.data(stream, b"x" * 16384)
        sent += 16384
        c.get()  # others are served meanwhile
    assert sent < 16 << 20  # the kernel's buffers and one of ours
    go.set()
    c.data(stream, b"x" * (size - sent), END_STREAM)
    assert c.answer(stream).body == b"ok"


def test_bodies_awaiting_a_response_release_the_connection_window(lab, h2):  # noqa: F811
    everybody = threading.Barrier(90)

    def serve(peer, n):
        peer.body(peer.head())
        everybody.wait(LIMIT)
        peer.send(ok())

    c = h2(lab.replica(serve)).join()
    body = b"x" * 16000  # together more than the connection's window
    streams = [c.ask(asked("POST", more=[("content-length", "16000")]), body=body) for _ in range(everybody.parties)]
    assert {c.answer(s).status for s in streams} == {200}


def test_upload_window_grows_for_a_fast_replica(lab, h2):  # noqa: F811
    """What is on its way at a time limits who is far away."""
    def serve(peer, n):
        peer.body(peer.head())
        peer.send(ok())

    c = h2(lab.replica(serve)).join()
    sent, size = 0, 8 << 20
    stream = c.ask(asked("POST", more=[("content-length", str(size))]), more=True)
    while c.credit.get(stream, 0) < 4 * c.settings.get(4, 1 << 20):
        c.data(stream, b"x" * 16384)
        sent += 16384
        c.get(asked(host="b.test"))
        assert sent < size
    c.data(stream, b"x" * (size - sent), END_STREAM)
    assert c.answer(stream).status == 200


def test_stalled_upload_with_a_large_window_does_not_block_other_streams(lab, h2):  # noqa: F811
    """Their bodies need credit of the same connection."""
    stalls, go = threading.Event(), threading.Event()

    def serve(peer, n):
        head = peer.head()
        while "/large" not in head:
            peer.body(head)
            peer.send(ok())
            head = peer.head()
        while not stalls.is_set():
            peer.sock.recv(1 << 16)
        go.wait(LIMIT)

    def room():
        return min(c.credit.get(0, 65535), c.credit.get(large, c.settings[4]), 16384)

    c = h2(lab.replica(serve)).join()
    c.get()
    large = c.ask(asked("POST", "/large"), more=True)
    while c.credit.get(large, 0) < 8 * c.settings[4]:
        c.data(large, b"x" * 16384)
        c.get()
    stalls.set()
    while room() > 0:
        c.data(large, b"x" * room())
        c.get()
    for _ in range(64):
        assert c.get(asked("POST"), body=b"x" * 65536).status == 200
    assert c.streams[large].fields is None  # nobody had to wait for its end
    go.set()


def test_flow_control_violation_resets_the_stream(h2):
    full = socket.create_server(("127.0.0.1", 0), backlog=0)
    waiting = socket.create_connection(full.getsockname(), LIMIT)  # the next ones are not let in
    c = h2(full.getsockname()[1]).join()
    assert c.get(asked(host="b.test")).status == 404  # it knows the window now
    stream = c.ask(asked("POST"), more=True)
    c.send(frame(DATA, 0, stream, b"x" * 16384) * (c.settings[4] // 16384 + 1))
    assert c.answer(stream).reset == FLOW_CONTROL_ERROR
    assert c.get(asked(host="b.test")).status == 404
    waiting.close()
    full.close()


def test_truncated_response_resets_the_stream(lab, h2):  # noqa: F811
    def serve(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf")

    c = h2(lab.replica(serve)).join()
    s = c.get()
    assert s.reset == INTERNAL_ERROR and s.body in (b"", b"half")
    assert c.get(asked(path="/other", host="b.test")).status == 404  # the connection goes on


@pytest.mark.parametrize("fields", [
    asked(path="/a b"), asked(path="x"), asked(path=""), asked(path="/%zz"), asked(path="http://a.test/"),
    asked(host="a.test b"), asked(host="u@a.test"), asked("G T"), asked(scheme="ftp"),
    asked(more=[("host", "b.test")]), asked(more=[("x-a", "1\r\nx-b: 2")]), asked(more=[("x-a", "\0")]),
    asked(more=[("X-A", "1")]), asked(more=[("x a", "1")]), asked(more=[("x:a", "1")]), asked(more=[("", "1")]),
    asked(more=[("connection", "close")]), asked(more=[("transfer-encoding", "chunked")]),
    asked(more=[("te", "gzip")]), asked(more=[("content-length", "1"), ("content-length", "1")]),
    asked(more=[("content-length", "+0")]), asked(more=[("content-length", "5")]), asked(more=[(":path", "/b")]),
    [(":method", "GET"), (":path", "/")], [("x", "y")] + GET, GET[:3], GET + [("x", "1")] + [(":x", "y")],
    asked("CONNECT"), asked(more=[("x%d" % i, "y") for i in range(101)]), asked(more=[("x", "a" * 20000)]),
])
def test_requests_invalid_in_http1_are_rejected(lab, h2, fields):  # noqa: F811
    replica = lab.replica()
    c = h2(replica).join()
    s = c.get(fields)
    assert s.reset == PROTOCOL_ERROR or (s.fields and s.status in (400, 405, 431)), (s.reset, s.fields)
    assert replica.heads == [] and c.get().status == 200


@pytest.mark.parametrize("length", ["0", "00"])
def test_request_of_length_zero_with_data_never_reaches_the_replica(lab, h2, length):  # noqa: F811
    replica = lab.replica()
    c = h2(replica).join()
    empty = asked("POST", "/empty", more=[("content-length", length)])
    assert c.get(empty, body=b"x").reset == PROTOCOL_ERROR
    late = c.ask(empty, more=True)
    assert c.get().status == 200  # proxyd has read the head before the data is sent
    c.data(late, b"x")
    assert c.answer(late).reset == PROTOCOL_ERROR
    assert c.get().status == 200 and len(replica.heads) == 2


def test_request_of_length_zero_with_an_empty_data_frame_is_served(lab, h2):  # noqa: F811
    c = h2(lab.replica()).join()
    empty = asked("POST", more=[("content-length", "0")])
    assert c.get(empty).status == 200 and c.get(empty, body=b"").status == 200


def flood(c, data, times=4000):
    """Send @data again and again, until the other side has had enough."""
    try:
        for _ in range(times):
            c.send(data)
        return c.goes_away()
    except OSError:
        return c.goes_away()


def ping():
    return frame(PING, 0, 0, b"12345678")


@pytest.mark.parametrize("what", [ping() * 10, frame(SETTINGS) * 10, frame(2, 0, 1, b"\0\0\0\0\1") * 10,
                                  frame(WINDOW, 0, 0, b"\0\0\0\1") * 10])
def test_flood_of_useless_frames_closes_the_connection(lab, h2, what):  # noqa: F811
    p = h2(lab.replica())
    c = p.join()
    assert c.get().status == 200
    assert flood(c, what) in (CALM, None)
    assert p.join().get().status == 200


def test_pings_during_a_download_are_not_a_flood(lab, h2):  # noqa: F811
    """So clients of gRPC measure how large a window they need."""
    size = 6000 * 16384
    c = h2(lab.replica(lambda peer, n: (peer.head(), peer.send(ok(b"x" * size))))).join()
    s, got = c.streams[c.ask()], 0
    while not s.is_done:
        if c.frame()[0] == DATA:
            got, s.body = got + len(s.body), b""
            c.send(ping())
    assert got == size


def test_flood_of_empty_data_frames_closes_the_connection(lab, h2):  # noqa: F811
    c = h2(lab.replica()).join()
    stream = c.ask(asked("POST"), more=True)
    assert flood(c, frame(DATA, 0, stream) * 10) in (CALM, None)


def test_rapid_reset_closes_the_connection(lab, h2):  # noqa: F811
    replica = lab.replica()
    p = h2(replica)
    c = p.join()
    try:
        for i in range(5000):
            stream = c.ask()
            c.send(frame(RST, 0, stream, struct.pack(">I", 8)))
    except OSError:
        pass
    assert c.goes_away() in (CALM, INTERNAL_ERROR, None)
    assert replica.count < 1000 and p.join().get().status == 200


def test_continuation_flood_closes_the_connection(lab, h2):  # noqa: F811
    p = h2(lab.replica())
    c = p.join()
    c.send(frame(HEADERS, END_STREAM, 1, c.encoder.encode(GET)))
    assert flood(c, frame(CONTINUATION, 0, 1, b"\x00\x01x\x01y" * 1000)) != NO_ERROR
    assert rss_kib(p.process.pid) < 64 << 10 and p.join().get().status == 200


def test_hpack_bomb_is_rejected_with_bounded_memory(lab, h2):  # noqa: F811
    """HPACK lets one byte stand for 4,000."""
    p = h2(lab.replica())
    c = p.join()
    c.get()
    before = rss_kib(p.process.pid)
    for i in range(50):
        large = b"\x40\x01x\x7f\xa1\x1e" + b"v" * 4000 if i == 0 else b""
        c.send(frame(HEADERS, END_HEADERS | END_STREAM, c.next, c.encoder.encode(GET) + large + b"\xbe" * 12000))
        c.next += 2
    c.until(lambda: c.next - 2 in c.streams and c.streams[c.next - 2].is_done)
    assert all(s.reset or s.status == 431 for n, s in c.streams.items() if n > 1)
    assert rss_kib(p.process.pid) < before + (8 << 10) and p.join().get().status == 200


@pytest.mark.parametrize("size", [100, 4000000])
def test_streams_with_a_zero_window_time_out(lab, h2, size):  # noqa: F811
    p = h2(lab.replica(lambda peer, n: (peer.head(), peer.send(ok(b"x" * size)))),
           route={"timeouts": {"idle": "1s"}})
    c = p.join(window=0)
    streams = [c.ask() for _ in range(100)]
    assert {c.answer(s).reset for s in streams} == {INTERNAL_ERROR}
    assert rss_kib(p.process.pid) < 64 << 10


def test_bodies_of_rejected_requests_do_not_consume_the_window(lab, h2):  # noqa: F811
    c = h2(lab.replica()).join(window=0)  # it reads no answer
    for stream in range(1, 200, 2):
        head = c.encoder.encode(asked("POST", host="b.test"))
        c.send(frame(HEADERS, END_HEADERS, stream, head) + frame(DATA, 0, stream, b"x" * 15000))
    c.until(lambda: len(c.streams) == 100 and all(s.fields for s in c.streams.values()))
    assert {s.status for s in c.streams.values()} == {404} and not c.goaway


def test_unread_error_responses_use_little_memory(lab, h2):  # noqa: F811
    p = h2(lab.replica())
    p.join().get(asked(host="b.test"))
    before = rss_kib(p.process.pid)
    clients = [p.join(window=0) for _ in range(50)]
    for c in clients:
        streams = [c.ask(asked(host="b.test")) for _ in range(100)]
        c.until(lambda: all(c.streams[s].fields for s in streams))
    assert rss_kib(p.process.pid) < before + (16 << 10)


def test_slow_request_body_gets_408(lab, h2):  # noqa: F811
    c = h2(lab.replica(), timeouts={"body": "300ms"}).join()
    assert c.answer(c.ask(asked("POST"), more=True)).status == 408


def test_idle_connection_gets_goaway(lab, h2):  # noqa: F811
    c = h2(lab.replica(), timeouts={"keepalive": "300ms"}).join()
    assert c.get().status == 200 and c.goes_away() == NO_ERROR


def test_http1_request_after_negotiating_h2_is_not_served(lab, h2):  # noqa: F811
    p = h2(lab.replica())
    peer = tls_connect(p.https, "a.test", alpn=["h2"])
    peer.send(b"GET / HTTP/1.1\r\nHost: a.test\r\n\r\n")
    assert b"HTTP/1.1" not in peer.rest()
    assert tls_connect(p.https, "a.test", alpn=["http/1.1"]).sock.selected_alpn_protocol() == "http/1.1"


def test_draining_sends_goaway_and_finishes_open_streams(lab, h2):  # noqa: F811
    asked_for, go = threading.Event(), threading.Event()

    def serve(peer, n):
        peer.head()
        asked_for.set()
        go.wait(LIMIT)
        peer.send(ok())

    p = h2(lab.replica(serve))
    c = p.join()
    stream = c.ask()
    asked_for.wait(LIMIT)
    p.process.terminate()
    c.until(lambda: c.goaway)
    assert c.goaway == (0x7fffffff, NO_ERROR)
    late = c.ask()  # it was on its way
    go.set()
    assert c.answer(stream).status == 200 and c.answer(late).status == 200
    assert c.goes_away() == NO_ERROR
