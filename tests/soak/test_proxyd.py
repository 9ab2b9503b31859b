# SPDX-License-Identifier: Apache-2.0
"""jaco-proxyd between rude clients and rude replicas, all its timeouts short, its tables changing all the time."""
import base64
import json
import os
import signal
import socket
import ssl

import pytest
from soaklib import SECONDS, SEED, Crowd, Watched, choices, wait_for

import rude_replicas as rude
from lab_http2 import H2, RST, asked, frame
from lab_proxy import Peer, make_cert
from ports import free_port

# openssl passwd -6 -salt saltsalt pw
HASH = "$6$saltsalt$pauPrmdmG4BTE9h2HPmywiw152IFch6BJCEsaY6D.PLTfpV8sqvXwWdyfsgVgozkYH9B80bAip/08R2BPH2xk/"
SHORT = {"connect": "300ms", "response": "400ms", "idle": "500ms", "hold": "300ms"}
PATIENT = {"connect": "60s", "response": "60s", "idle": "60s"}
GROWTH_KIB = 24 * 1024  # between half of the time and its end


class World:
    """The file that proxyd reads, written anew at random, and the ports in it."""

    def __init__(self, tmp_path):
        self.path = str(tmp_path / "proxy.json")
        self.web = [rude.listen(rude.http, "web", i) for i in range(5)]
        self.tcp = [rude.listen(rude.echo, "tcp", i) for i in range(2)]
        self.udp = [rude.udp_echo() for _ in range(2)]
        self.polite = rude.listen(rude.polite_http, "polite")
        self.full = rude.Full()
        self.dead = free_port()
        self.http, self.http2, self.https = free_port(), free_port(), free_port()
        self.l4 = [free_port(), free_port()]
        self.datagrams = free_port()
        self.certificates = [make_cert(tmp_path, name) for name in ("a.test", "b.test")]
        self.write(choices("first"), everything=True)

    def listeners(self, might):
        at = "127.0.0.1:%d"
        out = [{"kind": "http", "address": at % self.http}, {"kind": "https", "address": at % self.https}]
        if might(0.7):
            out.append({"kind": "http", "address": at % self.http2})
        for i, port in enumerate(self.l4):
            if might(0.8):
                out.append({"kind": "tcp", "address": at % port, "service": "a/tcp", "connect": "300ms",
                            "hold": "200ms", "idle": "600ms", "send_proxy": i == 1})
        if might(0.8):
            out.append({"kind": "udp", "address": at % self.datagrams, "service": "a/udp", "idle": "300ms"})
        return out

    def routes(self, choose, might):
        balance = choose.choice(["two", "least", "round", "random", "hash(ip)", "hash(x-k)"])
        out = [{"domain": "polite.test", "service": "a/polite", "timeouts": PATIENT},
               {"domain": "a.test", "service": "a/web", "timeouts": SHORT, "balance": balance,
                "compress": might(0.7)}]
        if might(0.8):
            out.append({"domain": "a.test", "path": "/s", "service": "a/web", "timeouts": SHORT, "max_body": "20k",
                        "sticky": {"cookie": "st", "ttl": "1h"}})
        if might(0.8):
            out.append({"domain": "b.test", "service": "a/two", "timeouts": SHORT,
                        "basic_auth": [{"user": "u", "password_hash": HASH}]})
        if might(0.5):
            out.append({"domain": "*", "service": "a/two", "timeouts": SHORT})
        return out

    def write(self, choose, everything=False):
        def might(share):
            return everything or choose.random() < share

        def replicas(ports, share):
            ports = [p for p in ports if might(share)]
            choose.shuffle(ports)
            return {"replicas": [{"id": "r%d" % p, "address": "127.0.0.1", "port": p} for p in ports]}

        doc = {"workers": 2, "listeners": self.listeners(might), "routes": self.routes(choose, might),
               "services": {"a/web": replicas(self.web + [self.dead, self.full.port], 0.6),
                            "a/two": replicas(self.web, 0.6), "a/tcp": replicas(self.tcp + [self.dead], 0.7),
                            "a/udp": replicas(self.udp, 0.8), "a/polite": replicas([self.polite], 2)},
               "timeouts": {"head": "400ms", "keepalive": "500ms", "body": "400ms", "upstream_idle": "300ms",
                            "linger": "200ms"},
               "certificates": [c for c in self.certificates if might(0.75)],
               "trusted_proxies": ["127.0.0.0/8"] if might(0.5) else []}
        with open(self.path + ".new", "w") as f:
            json.dump(doc, f)
        os.rename(self.path + ".new", self.path)


class Clients:
    """Each method is one visit; what it returns is counted."""

    def __init__(self, world):
        self.world = world

    def connect(self, choose):
        is_tls = choose.random() < 0.35
        sock = socket.socket()
        sock.settimeout(3)
        if choose.random() < 0.1:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        sock.connect(("127.0.0.1", self.world.https if is_tls else
                      choose.choice([self.world.http, self.world.http, self.world.http2])))
        if choose.random() < 0.1:
            sock.sendall(b"PROXY TCP4 10.1.2.3 127.0.0.1 1234 80\r\n")
        if not is_tls:
            return sock
        if choose.random() < 0.1:
            sock.sendall(choose.randbytes(choose.randrange(200)))
            rude.pause(choose, 0.7)
            rude.reset(sock)
            raise EOFError
        context = ssl._create_unverified_context()
        return context.wrap_socket(sock, server_hostname=choose.choice(["a.test", "a.test", "b.test", "c.test"]))

    def head(self, choose, method, fields=""):
        host = choose.choice(["a.test"] * 6 + ["b.test", "b.test", "zz.test"])
        if host == "b.test" and choose.random() < 0.9:
            password = choose.choice(["pw", "pw", str(choose.randrange(99))])
            fields += "Authorization: Basic %s\r\n" % base64.b64encode(b"u:" + password.encode()).decode()
        if choose.random() < 0.07:
            fields += "Connection: close\r\n"
        fields += choose.choice(["", "Accept-Encoding: gzip\r\n"])
        return ("%s %s HTTP/1.%d\r\nHost: %s\r\n%s\r\n" % (
            method, choose.choice(["/", "/s/x", "/s", "/a/../b"]), choose.random() < 0.93, host, fields)).encode()

    def read(self, sock, choose, seconds=0.7):
        """Some of the answer.  False: it was the end."""
        sock.settimeout(seconds)
        try:
            while True:
                data = sock.recv(65536)
                if not data:
                    return False
                if len(data) < 60000 and choose.random() < 0.5:
                    return True
        except socket.timeout:
            return True

    def leave(self, sock, choose):
        how = choose.random()
        if how < 0.3:
            rude.reset(sock)
        elif how < 0.6:
            sock.shutdown(socket.SHUT_WR)
            rude.pause(choose, 0.6)
        sock.close()

    def get(self, choose):
        sock = self.connect(choose)
        for _ in range(choose.randrange(1, 8)):
            asked = self.head(choose, choose.choice(["GET"] * 6 + ["HEAD", "DELETE"]))
            asked *= choose.choice([1] * 8 + [2, 5])
            cut = choose.choice([0] * 9 + [choose.randrange(len(asked))])
            sock.sendall(asked[:cut])
            if cut:
                rude.pause(choose, 0.7)
            sock.sendall(asked[cut:])
            if choose.random() < 0.12 or not self.read(sock, choose):
                break
            if choose.random() < 0.3:
                rude.pause(choose, 0.8)
        self.leave(sock, choose)
        return "get"

    def post(self, choose):
        sock, body = self.connect(choose), b"b" * choose.choice([0, 10, 3000, 30000, 300000])
        is_chunked, waits = choose.random() < 0.5, choose.random() < 0.3
        fields = "Expect: 100-continue\r\n" if waits else ""
        fields += "Transfer-Encoding: chunked\r\n" if is_chunked else "Content-Length: %d\r\n" % len(body)
        sock.sendall(self.head(choose, choose.choice(["POST", "PUT"]), fields))
        if waits:
            self.read(sock, choose, 0.2)
        step = max(1, len(body) // choose.randrange(1, 5))
        for i in range(0, len(body), step):
            piece = body[i:i + step]
            sock.sendall(b"%x\r\n%s\r\n" % (len(piece), piece) if is_chunked else piece)
            if choose.random() < 0.2:
                rude.pause(choose, 0.7)
            if choose.random() < 0.07:
                self.leave(sock, choose)
                return "post broken off"
        if is_chunked:
            sock.sendall(b"0\r\n\r\n")
        if self.read(sock, choose) and choose.random() < 0.5:
            sock.sendall(self.head(choose, "GET"))
            self.read(sock, choose)
        self.leave(sock, choose)
        return "post"

    def websocket(self, choose):
        sock = self.connect(choose)
        sock.sendall(self.head(choose, "GET", "Upgrade: websocket\r\nConnection: Upgrade\r\n") +
                     b"early" * choose.randrange(2))
        self.read(sock, choose)
        for _ in range(choose.randrange(12)):
            sock.sendall(b"m" * choose.choice([1, 100, 60000]))
            self.read(sock, choose, 0.3)
        self.leave(sock, choose)
        return "websocket"

    def http2(self, choose):
        context = ssl._create_unverified_context()
        context.set_alpn_protocols(["h2"])
        sock = socket.create_connection(("127.0.0.1", self.world.https), 2)
        c = H2(context.wrap_socket(sock, server_hostname="a.test"), choose.choice([None, None, None, 0, 500, 65535]))
        for _ in range(choose.randrange(1, 30)):
            c.sock.settimeout(0.5)
            self.http2_step(c, choose)
        self.leave(c.sock, choose)
        return "http2"

    def http2_step(self, c, choose):
        fields = asked(choose.choice(["GET"] * 4 + ["POST", "HEAD"]), choose.choice(["/", "/s", "/s/x", "//"]),
                       choose.choice(["a.test"] * 6 + ["b.test", "zz.test"]),
                       more=choose.choice([[], [("accept-encoding", "gzip")], [("cookie", "a=b")],
                                           [("expect", "100-continue")], [("te", "x")]]))
        act = choose.random()
        if act < 0.4:
            c.ask(fields)
        elif act < 0.6:
            c.data(c.ask(fields, more=True), b"b" * choose.choice([0, 10, 3000, 300000]), choose.randrange(2))
        elif act < 0.7:
            c.send(frame(RST, 0, choose.randrange(1, c.next + 2, 2), b"\0\0\0\x08"))
        elif act < 0.73:
            c.send(frame(choose.randrange(12), choose.randrange(64), choose.randrange(c.next + 2),
                         choose.randbytes(choose.randrange(30))))
        elif act < 0.76:
            c.headers(choose.randrange(1, c.next + 2, 2), [("x-sum", "1")], 1)
        elif act < 0.8:
            rude.pause(choose, 0.9)
        else:
            c.get(fields)

    def silent(self, choose):
        sock = self.connect(choose)
        sock.sendall(self.head(choose, "GET") * choose.randrange(1, 4))
        rude.pause(choose, 1.5)
        self.leave(sock, choose)
        return "silent"

    def nonsense(self, choose):
        sock = self.connect(choose)
        sock.sendall(choose.choice([
            b"\0\1", b"GET / HTTP/1.1\r\n", b"GET / HTTP/9.1\r\nHost: a\r\n\r\n", b"\r\n",
            b"POST / HTTP/1.1\r\nHost: a.test\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
            b"GET / HTTP/1.1\r\nHost: a.test\r\nX: " + b"a" * choose.choice([15000, 17000, 40000])]))
        rude.pause(choose, 0.9)
        self.leave(sock, choose)
        return "nonsense"

    def tcp(self, choose):
        sock = socket.create_connection(("127.0.0.1", choose.choice(self.world.l4)), 2)
        for _ in range(choose.randrange(6)):
            sock.sendall(b"d" * choose.choice([1, 1, 1000, 30000, 500000]))
            self.read(sock, choose, 0.3)
            if choose.random() < 0.2:
                rude.pause(choose, 0.9)
        self.leave(sock, choose)
        return "tcp"

    def udp(self, choose):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.settimeout(0.2)
            sock.connect(("127.0.0.1", self.world.datagrams))
            for _ in range(choose.randrange(1, 5)):
                sock.send(b"u" * choose.choice([0, 1, 1400, 9000]))
                try:
                    sock.recv(65536)
                except socket.timeout:
                    pass
        return "udp"

    def any(self, choose):
        return choose.choice([self.get] * 6 + [self.post] * 3 + [self.websocket] * 2 + [self.silent] * 2 +
                             [self.http2] * 5 + [self.nonsense, self.tcp, self.tcp, self.udp])(choose)

    def polite(self, choose):
        """Whatever goes on: who asks a good replica gets its answer, unless he was too slow himself."""
        rude.pause(choose, 0.1)
        peer = Peer(socket.create_connection(("127.0.0.1", self.world.http), 60))
        peer.send(b"GET / HTTP/1.1\r\nHost: polite.test\r\nConnection: close\r\n\r\n")
        status, _, body = peer.response()
        peer.close()
        assert status == 408 or (status, body) == (200, b"polite"), (status, body)
        return "polite"


@pytest.fixture
def proxyd(tmp_path):
    world = World(tmp_path)
    watched = Watched("proxyd", tmp_path, "--standalone", world.path)
    watched.world = world
    yield watched
    watched.kill()


def test_proxyd_survives_misbehaving_clients_and_replicas(proxyd):
    crowd, clients = Crowd(), Clients(proxyd.world)
    wait_for("start", lambda: proxyd.check() or "serving" in proxyd.text())
    at_first = proxyd.descriptors()
    kept = 2 * 32 * os.cpu_count()  # ends of the pipes that workers keep for their next connections

    def reload(choose):
        rude.pause(choose, 3)
        proxyd.world.write(choose)
        proxyd.process.send_signal(signal.SIGHUP)
        return "reload"

    def come():
        for i in range(12):
            crowd.add(clients.any, "client", i, at_first)
        crowd.add(clients.polite, "polite")
        crowd.add(reload, "reload")
        crowd.watch(proxyd, SECONDS / 2)
        crowd.go_home()
        proxyd.world.write(choices("last"), everything=True)
        proxyd.process.send_signal(signal.SIGHUP)
        wait_for("end of all connections", lambda: proxyd.check() or
                 proxyd.descriptors() - min(proxyd.descriptors("pipe"), kept) <= at_first)
        return proxyd.memory_kib()

    half, end = come(), come()
    print("seed %d: %s, %d KiB, then %d" % (SEED, crowd.counts, half, end))
    assert crowd.counts["polite"] and end < half + GROWTH_KIB
    proxyd.stop()
