# SPDX-License-Identifier: Apache-2.0
"""Compressed responses, to clients that take them."""
import gzip
import os
import threading
import zlib

from lab_http2 import asked
from lab_proxy import LIMIT, lab  # noqa: F401 - the fixture
from test_proxy_http2 import h2  # noqa: F401 - the fixture

TEXT = b"".join(b"%d lines of text\n" % i for i in range(60000)) + os.urandom(40000)
ASK = "GET %s HTTP/1.1\r\nHost: a.test\r\nAccept-Encoding: gzip, deflate, br\r\n\r\n"


def serve(peer, n):
    while True:
        path = peer.head().split()[1]
        head = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nETag: \"x\"\r\nAccept-Ranges: bytes\r\n"
        if path == "/chunked":
            peer.send(head + "Transfer-Encoding: chunked\r\n\r\n")
            for at in range(0, len(TEXT), 50000):
                part = TEXT[at:at + 50000]
                peer.send(b"%x\r\n%s\r\n" % (len(part), part))
            peer.send("0\r\n\r\n")
        elif path == "/close":
            peer.send((head + "\r\n").encode() + TEXT)
            return
        else:
            body = TEXT[:1000] if path == "/short" else TEXT
            peer.send((head + "Content-Length: %d\r\n\r\n" % len(body)).encode() + body)


def test_text_is_compressed_with_any_upstream_framing(lab):  # noqa: F811
    replica = lab.replica(serve)
    peer = lab.proxy(replica, workers=1, route={"compress": True}).connect()
    for path in ("/length", "/chunked", "/length", "/close"):
        peer.send(ASK % path)
        status, head, body = peer.response()
        assert status == 200 and gzip.decompress(body) == TEXT and len(body) < len(TEXT) / 3
        assert "Content-Encoding: gzip\r\n" in head and "Vary: Accept-Encoding\r\n" in head
        assert 'ETag: W/"x"\r\n' in head and "Accept-Ranges" not in head and "Content-Length" not in head
    assert replica.count == 1  # it was kept
    peer.send(ASK % "/short")
    status, head, body = peer.response()
    assert body == TEXT[:1000] and "Content-Encoding" not in head and "Vary: Accept-Encoding\r\n" in head
    peer.send("GET /length HTTP/1.1\r\nHost: a.test\r\n\r\n")
    assert peer.response()[2] == TEXT
    peer.send("GET /length HTTP/1.1\r\nHost: a.test\r\nAccept-Encoding: gzip, zstd\r\n\r\n")
    status, head, body = peer.response()
    assert "Content-Encoding: zstd\r\n" in head and body[:4] == b"\x28\xb5\x2f\xfd" and len(body) < len(TEXT) / 3


def test_text_is_compressed_over_http2(lab, h2):  # noqa: F811
    c = h2(lab.replica(serve), route={"compress": True}).join()
    streams = [c.ask(asked(path=path, more=[("accept-encoding", "gzip")]))
               for path in ("/length", "/chunked", "/close")]
    for answer in map(c.answer, streams):
        assert answer.field("content-encoding") == "gzip" and gzip.decompress(answer.body) == TEXT


def test_compressed_data_is_flushed_while_the_replica_pauses(lab):  # noqa: F811
    go_on = threading.Event()

    def slow(peer, n):
        peer.head()
        peer.send("HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n\r\nfirst\n")
        assert go_on.wait(LIMIT)
        peer.send("second\n")

    peer = lab.proxy(lab.replica(slow), route={"compress": True}).connect()
    peer.send(ASK % "/")
    peer.head()
    unpack, text = zlib.decompressobj(31), b""
    while text != b"first\n":
        text += unpack.decompress(peer.take(int(peer.until(b"\r\n"), 16)))
        peer.take(2)
    go_on.set()
    assert unpack.decompress(peer.chunked()[0]) == b"second\n" and unpack.eof
