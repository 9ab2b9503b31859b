# SPDX-License-Identifier: Apache-2.0
"""jaco-dnsd between rude clients and rude upstreams, while scopes, listeners and limits change."""
import json
import os
import signal
import socket
import struct

import pytest
from soaklib import SECONDS, SEED, Crowd, Watched, choices, wait_for

import rude_resolvers
from dnslib import Message, query
from lab_public_zone import ADDRESS, ZONE, PublicZone
from ports import free_port
from rude_replicas import pause, reset

GROWTH_KIB = 16 * 1024  # between half of the time and its end
OURS = ["web", "www.shop", "web.shop.jaco.internal", "db", "0.web", "nope", "1.0.7.10.in-addr.arpa",
        ZONE, "a." + ZONE]


class World:
    def __init__(self, tmp_path):
        self.path = str(tmp_path / "dns.json")
        self.upstreams = [rude_resolvers.upstream("up%d" % i) for i in range(4)]
        self.dead = "127.0.0.1:%d" % free_port()
        self.listeners = ["127.0.0.%d:%d" % (1 + i % 2, free_port()) for i in range(4)]
        self.write(choices("first"))

    def scope(self, choose, deployment):
        web = {"name": "web", "aliases": ["www"],
               "replicas": [{"index": i, "address": "10.7.0.%d" % (i + 1)} for i in range(choose.randrange(70))]}
        db = {"name": "db", "dns": [u for u in self.upstreams if choose.random() < 0.4],
              "replicas": [{"index": 0, "address": "10.7.0.99"}]}
        return {"deployment": deployment, "subnets": ["10.7.0.0/24"], "services": [web, db][:choose.randrange(1, 3)],
                "internal": choose.random() < 0.1}

    def write(self, choose):
        forwarders = [u for u in self.upstreams + [self.dead] if choose.random() < 0.6]
        choose.shuffle(forwarders)
        scopes = [self.scope(choose, d) for d in ("shop", "blog")]
        scopes.append({"deployment": "calm", "subnets": ["10.8.0.0/24"], "services": [
            {"name": "calm", "replicas": [{"index": 0, "address": "10.8.0.7"}]}]})
        doc = {"listeners": [{"address": self.listeners[0], "scope": "calm"}] +
                            [{"address": a, "scope": choose.choice(["shop", "blog"])} for a in self.listeners[1:]
                             if choose.random() < 0.75],
               "scopes": scopes, "forwarders": forwarders, "forwarder_timeout": choose.choice(["50ms", "200ms"]),
               "cache_bytes": choose.choice([0, 2000, 100000]), "tcp_idle_timeout": choose.choice(["200ms", "500ms"]),
               "tcp_connections": choose.choice([3, 10, 256]), "pool": ["10.7.0.0/16"]}
        with open(self.path + ".new", "w") as f:
            json.dump(doc, f)
        os.rename(self.path + ".new", self.path)


def question(choose):
    name = choose.choice(OURS + ["h%d.example" % choose.randrange(40)] * 9)
    message = query(name.upper() if choose.random() < 0.2 else name, choose.choice([1, 1, 1, 28, 33, 12, 255, 16]),
                    edns=choose.choice([None, None, 512, 1232, 4096]))
    if choose.random() < 0.02:
        message = message[:choose.randrange(1, len(message))]
    return choose.randbytes(choose.randrange(1, 80)) if choose.random() < 0.02 else message


class Clients:
    def __init__(self, world):
        self.world = world

    def address(self, choose):
        host, port = choose.choice(self.world.listeners).split(":")
        return host, int(port)

    def udp(self, choose):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.settimeout(choose.choice([0.01, 0.4]))
            sock.connect(self.address(choose))
            for _ in range(choose.choice([1, 1, 5, 60])):
                sock.send(question(choose))
            try:
                while True:
                    sock.recv(65536)
            except socket.timeout:
                pass
        return "udp"

    def tcp(self, choose):
        sock = socket.socket()
        if choose.random() < 0.2:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        sock.settimeout(1.5)
        sock.connect(self.address(choose))
        for _ in range(choose.randrange(5)):
            asked = [question(choose) for _ in range(choose.choice([1, 2, 30, 200]))]
            data = b"".join(struct.pack(">H", len(m)) + m for m in asked)
            cut = choose.choice([0] * 6 + [choose.randrange(len(data))])
            sock.sendall(data[:cut])
            if cut:
                pause(choose, 0.6)
            sock.sendall(data[cut:])
            sock.settimeout(choose.choice([0.05, 0.5]))
            try:
                while sock.recv(65536):
                    pass
            except socket.timeout:
                pass
            sock.settimeout(1.5)
        if choose.random() < 0.3:
            reset(sock)
        elif choose.random() < 0.5:
            sock.shutdown(socket.SHUT_WR)
            pause(choose, 0.6)
        sock.close()
        return "tcp"

    def any(self, choose):
        pause(choose, 0.06)
        return choose.choice([self.udp, self.udp, self.tcp])(choose)

    def answer(self, sock, number):
        """None: it did not come in time.  Others are late ones, for who had this port before."""
        while True:
            try:
                got = Message(sock.recv(65536))
            except socket.timeout:
                return None
            except ConnectionRefusedError as e:
                raise AssertionError("nobody listens") from e
            if got.id == number:
                return got

    def polite(self, choose):
        """Whatever goes on: a name of a scope that stays has its address, at a patient client's second try."""
        pause(choose, 0.1)
        host, port = self.world.listeners[0].split(":")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.settimeout(5)
            sock.connect((host, int(port)))
            for _ in range(12):
                asked = query("calm")
                sock.send(asked)
                got = self.answer(sock, Message(asked).id)
                if got:
                    assert [a.data for a in got.answers] == [bytes([10, 8, 0, 7])], (got.rcode, got.question)
                    return "polite"
        raise AssertionError("no answer to a name of ours")


@pytest.fixture
def dnsd(tmp_path):
    world = World(tmp_path)
    watched = Watched("dnsd", tmp_path, "--standalone", world.path)
    watched.world = world
    yield watched
    watched.kill()


def test_dnsd_survives_misbehaving_clients_and_upstreams(dnsd):
    crowd, clients = Crowd(), Clients(dnsd.world)
    wait_for("start", lambda: dnsd.check() or "serving" in dnsd.text())

    def reload(choose):
        pause(choose, 3)
        dnsd.world.write(choose)
        dnsd.process.send_signal(signal.SIGHUP)
        return "reload"

    def come():
        for i in range(10):
            crowd.add(clients.any, "client", i)
        crowd.add(clients.polite, "polite")
        crowd.add(reload, "reload")
        crowd.watch(dnsd, SECONDS / 2)
        crowd.go_home()
        dnsd.world.write(choices("last"))
        dnsd.process.send_signal(signal.SIGHUP)
        return dnsd.memory_kib()

    half = come()
    wait_for("end of all connections", lambda: dnsd.check() or dnsd.descriptors() < 40)
    end = come()
    wait_for("end of all connections", lambda: dnsd.check() or dnsd.descriptors() < 40)
    print("seed %d: %s, %d KiB, then %d" % (SEED, crowd.counts, half, end))
    assert crowd.counts["polite"] and end < half + GROWTH_KIB
    dnsd.stop()


def test_the_public_listener_survives_misbehaving_clients(tmp_path):
    zone = PublicZone(tmp_path)
    zone.listeners = ["%s:%d" % (ADDRESS, zone.port)]
    crowd, watched = Crowd(), Watched("dnsd", tmp_path, *zone.arguments)

    def change(choose):
        pause(choose, 0.5)
        zone.put_peer(choose.randrange(2, 12), http_port=choose.choice([0, zone.port]))
        zone.store.delete("/node/n%d" % choose.randrange(2, 12))
        zone.store.change({"/acme/challenge/%d" % choose.randrange(40): choose.choice(
            [None, {"answer": "key", "created": 1, "name": "a." + ZONE}])})
        if choose.random() < 0.05:
            zone.store.delete("/cluster/domain")
            pause(choose, 0.3)
            zone.turn_on()
        return "change"

    def come():
        for i in range(20):
            crowd.add(Clients(zone).any, "client", i)
        crowd.add(change, "change")
        crowd.watch(watched, SECONDS / 4)
        crowd.go_home()
        zone.store.change({"/node/n%d" % number: None for number in range(2, 12)})
        zone.wait_for_answer(ADDRESS)
        wait_for("end of all connections", lambda: watched.check() or watched.descriptors("socket") < 12)
        return watched.memory_kib()

    try:
        zone.wait_for_answer(ADDRESS)
        half, end = come(), come()
        print("seed %d: %s, %d KiB, then %d" % (SEED, crowd.counts, half, end))
        assert crowd.counts["udp"] and crowd.counts["tcp"] and end < half + GROWTH_KIB
        watched.stop()
    finally:
        watched.kill()
        zone.raftd.close()
