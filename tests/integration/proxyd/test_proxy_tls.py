# SPDX-License-Identifier: Apache-2.0
"""TLS clients of jaco-proxyd whose bytes come in pieces that end anywhere: within a record's header, at its end, after
several of them.  The proxy reads only when the socket has something to say, so what it overlooks stays there."""
import ctypes
import random
import select
import socket
import ssl
import subprocess
import time

import pytest
from lab_http2 import H2, asked
from lab_proxy import LIMIT, Peer, lab, make_cert, ok  # noqa: F401
from ports import free_port

VERSIONS = {"1.2": ssl.TLSVersion.TLSv1_2, "1.3": ssl.TLSVersion.TLSv1_3}
RECORD = 16384 + 5 + 17  # a full one of TLS 1.3


class Cut:
    """A TLS client with the methods of a socket that sends its records in pieces of random sizes."""

    def __init__(self, port, rng, version="1.3", alpn="http/1.1", name="a.test"):
        context = ssl._create_unverified_context()
        context.minimum_version = context.maximum_version = VERSIONS[version]
        context.set_alpn_protocols([alpn])
        self.rng, self.received, self.sent = rng, ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.received, self.sent, server_hostname=name)
        self.sock = socket.create_connection(("127.0.0.1", port), LIMIT)
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.sock.setblocking(False)
        self.until(self.tls.do_handshake)

    def settimeout(self, _):
        """Always LIMIT."""

    def setsockopt(self, *args):
        self.sock.setsockopt(*args)

    def take(self):
        data = self.sock.recv(self.rng.choice((1, 700, 1 << 16)))
        self.received.write(data) if data else self.received.write_eof()

    def until(self, step, *args):
        """Repeat what wants to read until it is done."""
        while True:
            try:
                out = step(*args)
                self.flush()
                return out
            except ssl.SSLWantReadError:
                self.flush()
                assert select.select([self.sock], [], [], LIMIT)[0], "nothing comes"
                self.take()

    def flush(self):
        """What comes meanwhile is taken: the other side may wait for that."""
        data = memoryview(self.sent.read())
        while data:
            size = self.rng.choice((1, 5, self.rng.randint(1, 300), RECORD, self.rng.randint(1, 3 * RECORD), len(data)))
            piece, data = data[:size], data[size:]
            while piece:
                readable, writable, _ = select.select([self.sock], [self.sock], [], LIMIT)
                assert readable or writable, "nothing is taken"
                if writable:
                    piece = piece[self.sock.send(piece):]
                elif readable:
                    self.take()
            if self.rng.random() < 0.2:
                time.sleep(0.0005)  # so that the piece is read by itself

    def sendall(self, data):
        data = memoryview(data)
        while data:
            for _ in range(self.rng.randint(1, 4)):  # records that go together
                size = self.rng.choice((self.rng.randint(1, 200), 16384, 16384))
                if data:
                    data = data[self.tls.write(data[:size]):]
            self.flush()

    def update_keys(self):
        """Python has no word for it.  The SSL is the first thing after the object's head and its owner."""
        update = ctypes.CDLL("libssl.so.3").SSL_key_update
        update.argtypes = [ctypes.c_void_p, ctypes.c_int]
        assert update(ctypes.c_void_p.from_address(id(self.tls._sslobj) + 24), 1) == 1  # and so shall the other side

    def recv(self, n):
        try:
            return self.until(self.tls.read, n)
        except ssl.SSLZeroReturnError:
            return b""

    def close(self):
        self.sock.close()


@pytest.fixture
def https(lab, tmp_path):  # noqa: F811
    def make(replica, curve="P-256"):
        port = free_port()
        lab.proxy(replica, workers=1, certificates=[make_cert(tmp_path, "a.test", curve=curve)],
                  more_listeners=[{"kind": "https", "address": "127.0.0.1:%d" % port}])
        return port
    return make


def mirror(peer, n):
    """Answers with the body alone."""
    while True:
        peer.send(ok(peer.body(peer.head())))


def post(body, rng):
    if rng.random() < 0.5:
        return b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)
    at = rng.randint(1, len(body))
    return b"POST / HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\n" + b"".join(
        b"%x\r\n%s\r\n" % (len(part), part) for part in (body[:at], body[at:]) if part) + b"0\r\n\r\n"


@pytest.mark.parametrize("version", VERSIONS)
def test_pipelined_requests_survive_fragmented_records(lab, https, version):  # noqa: F811
    rng = random.Random(1)
    port = https(lab.replica(mirror))
    for _ in range(5):
        peer = Peer(Cut(port, rng, version))
        for _ in range(10):
            bodies = [rng.randbytes(rng.choice((1, 100, 16384, 50000))) for _ in range(rng.randint(1, 8))]
            peer.send(b"".join(post(body, rng) for body in bodies))
            assert [peer.response()[2] for _ in bodies] == bodies
        peer.close()


@pytest.mark.parametrize("version", VERSIONS)
def test_large_bodies_survive_fragmented_records(lab, https, version):  # noqa: F811
    rng = random.Random(2)
    peer = Peer(Cut(https(lab.replica(mirror)), rng, version))
    for n in (3000000, 1, 5000000):
        body = rng.randbytes(n)
        peer.send(post(body, rng))
        assert peer.response()[2] == body
    peer.close()


@pytest.mark.parametrize("version", VERSIONS)
def test_http2_survives_fragmented_records(lab, https, version):  # noqa: F811
    rng = random.Random(3)
    port = https(lab.replica(mirror))
    for sizes in ((1, 100, 16384, 70000), (2000000, 1000000), (1,) * 50):
        client = H2(Cut(port, rng, version, "h2"))
        bodies = [rng.randbytes(n) for n in sizes]
        streams = [client.ask(asked("POST"), body) for body in bodies]
        assert [client.answer(s).body for s in streams] == bodies
        client.close()


def pass_back(peer, n):
    """Answers with the body while it comes."""
    left = int(peer.head().lower().split("content-length:")[1].split()[0])
    peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % left)
    while left:
        piece = peer.take(min(left, 10000))
        peer.send(piece)
        left -= len(piece)


def test_key_update_works_while_the_socket_is_not_writable(lab, https):  # noqa: F811
    """The client reads only when it can write no more, so that the answer to its KeyUpdate must wait."""
    rng = random.Random(4)
    client = Cut(https(lab.replica(pass_back)), rng)
    peer = Peer(client)
    body = rng.randbytes(6000000)
    peer.send(b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: %d\r\n\r\n" % len(body))
    for at in range(0, len(body), 100000):
        client.update_keys()
        peer.send(body[at:at + 100000])
    assert peer.response()[2] == body
    peer.close()


def test_websocket_survives_fragmented_records(lab, https):  # noqa: F811
    """Bytes both ways at once, whose number nobody has told."""
    def serve(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        while True:
            if not peer.buf:
                peer.more()
            peer.send(peer.take(len(peer.buf)))

    rng = random.Random(5)
    peer = Peer(Cut(https(lab.replica(serve)), rng))
    peer.send(b"GET / HTTP/1.1\r\nHost: a.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
    assert " 101 " in peer.head()
    for n in (1, 200, 16384, 100000, 2000000) * 3:
        data = rng.randbytes(n)
        peer.send(data)
        assert peer.take(n) == data
    peer.close()


@pytest.mark.parametrize("offered, taken", [("P-384:X25519", "X25519"), ("P-384:P-256", "prime256v1"),
                                            ("P-384", "secp384r1")])
def test_p384_is_used_only_when_the_client_offers_nothing_else(lab, https, offered, taken):  # noqa: F811
    port = https(lab.replica(), "P-384")  # TLS 1.2 serves a certificate only to who offers its curve
    for version in ("-tls1_2", "-tls1_3"):
        out = subprocess.run(["openssl", "s_client", "-connect", "127.0.0.1:%d" % port, "-servername", "a.test",
                              "-groups", offered, version], input=b"", capture_output=True, timeout=LIMIT).stdout
        keys = [line for line in out.decode().splitlines() if line.startswith("Server Temp Key")]
        assert len(keys) == 1 and taken in keys[0], out
