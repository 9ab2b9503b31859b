# SPDX-License-Identifier: Apache-2.0
"""jaco-dnsd --standalone with real sockets: what a name means, what it makes of its file and of hostile input."""
import os
import random
import shutil
import socket
import struct
import subprocess
import threading
import time

import pytest

from dnslib import (A, AAAA, ANY, DNSD, FORMERR, NOERROR, NXDOMAIN, REFUSED, SOA, SRV, TXT, LIMIT, Dnsd, Message,
                    Upstream, addr, query, read_framed, replicas, reply, send_framed)
from ports import free_port


@pytest.fixture
def made(tmp_path):
    """Things to be closed when the test is over."""
    things = []

    class Make:
        def upstream(self, behave=None, **how):
            things.append(Upstream(behave, **how))
            return things[-1]

        def dnsd(self, *upstreams, **how):
            names = [u if isinstance(u, str) else "127.0.0.1:%d" % u.port for u in upstreams]
            things.append(Dnsd(tmp_path, names, **how))
            return things[-1]

    yield Make()
    for thing in reversed(things):
        thing.close()


# --- names of the scope ---

def test_a_service_is_answered_over_both_transports(made):
    d = made.dnsd()
    for got in (d.ask("web"), d.ask_tcp("Web.Shop.Jaco.Internal")):
        assert got.rcode == NOERROR and got.aa and not got.tc
        assert sorted(got.addresses) == ["10.1.0.2", "10.1.0.3"]
        assert all(r.ttl == 5 for r in got.answers)
    assert d.ask_tcp("wEb.shop").question[0] == "wEb.shop"


def test_dig_and_kdig_read_our_answers(made):
    d = made.dnsd()
    ran = 0
    for tool in ("dig", "kdig"):
        if not shutil.which(tool):
            continue
        for extra in ([], ["+tcp"], ["+dnssec"], ["+noedns"]):
            out = subprocess.run([tool, "@127.0.0.1", "-p", str(d.port), "+short", "web.shop", "A"] + extra,
                                 capture_output=True, text=True, timeout=60)
            assert sorted(out.stdout.split()) == ["10.1.0.2", "10.1.0.3"], out
            ran += 1
        full = subprocess.run([tool, "@127.0.0.1", "-p", str(d.port), "nosuch.jaco.internal", "A"],
                              capture_output=True, text=True, timeout=60).stdout
        assert "NXDOMAIN" in full and "SOA" in full
    assert ran >= 4


def test_absence_is_told_at_once_and_never_asked_of_upstreams(made):
    u = made.upstream()
    d = made.dnsd(u, services=[{"name": "idle"}])
    for name in ("nosuch", "api", "api.blog", "0.api.blog", "api.blog.jaco.internal", "x.jaco.internal",
                 "_80._tcp.nosuch"):
        assert d.ask(name).rcode == NXDOMAIN, name
    got = d.ask("idle")
    assert got.rcode == NOERROR and not got.answers
    assert got.authority[0].type == SOA and got.authority[0].ttl <= 5
    assert struct.unpack(">I", got.authority[0].data[-4:])[0] <= 5
    assert u.count() == 0


def test_order_of_answers_changes(made):
    d = made.dnsd(services=[{"name": "web", "replicas": replicas(*["10.1.0.%d" % i for i in range(2, 8)])}])
    assert len({d.ask("web").addresses[0] for _ in range(100)}) == 6


def test_truncation_over_udp_and_the_whole_over_tcp(made):
    many = replicas(*["10.1.%d.%d" % (i // 200, i % 200 + 1) for i in range(100)])
    d = made.dnsd(services=[{"name": "many", "replicas": many}])
    plain, edns, tcp = d.ask("many"), d.ask("many", edns=4096), d.ask_tcp("many")
    assert plain.tc and len(plain.raw) <= 512 and plain.answers
    assert not edns.tc and len(edns.raw) <= 1232 and len(edns.answers) == 64
    assert not tcp.tc and len(tcp.answers) == 64


def ask_from(port, source, name, transport):
    """What the listener at @port says to a client at the address @source."""
    kind = socket.SOCK_DGRAM if transport == "udp" else socket.SOCK_STREAM
    with socket.socket(socket.AF_INET, kind) as s:
        s.settimeout(LIMIT)
        s.bind((source, 0))
        s.connect(("127.0.0.1", port))
        if transport == "tcp":
            send_framed(s, query(name))
            return read_framed(s)
        s.send(query(name))
        return Message(s.recv(4096))


@pytest.mark.parametrize("transport", ["udp", "tcp"])
def test_a_container_on_two_networks_knows_the_names_of_both_at_either_gateway(made, transport):
    u, back = made.upstream(), free_port()

    def app(address, state):
        return {"name": "app", "replicas": [dict(index=0, host="n1", address=address, state=state)]}

    d = made.dnsd(u)
    d.table["listeners"].append({"address": "127.0.0.1:%d" % back, "scope": "shop/back"})
    d.table["scopes"][0]["services"].append(app("127.0.0.2", "starting"))
    d.table["scopes"].append({"deployment": "shop", "network": "back", "internal": True, "services": [
        {"name": "db", "replicas": replicas("10.3.0.2")}, app("127.0.0.3", "starting")]})
    d.write()
    d.reload()
    assert ask_from(d.port, "127.0.0.2", "db", transport).addresses == ["10.3.0.2"]
    assert sorted(ask_from(back, "127.0.0.3", "Web.Shop", transport).addresses) == ["10.1.0.2", "10.1.0.3"]
    assert ask_from(back, "127.0.0.3", "example.com", transport).addresses == ["192.0.2.1"]
    assert u.count() == 1
    for source in ("127.0.0.1", "127.0.0.4"):
        assert ask_from(d.port, source, "db", transport).rcode == NXDOMAIN
        assert ask_from(back, source, "web", transport).rcode == NXDOMAIN
        assert ask_from(back, source, "example.com", transport).rcode == REFUSED
    d.table["scopes"][-1]["services"].pop()
    d.write()
    d.reload()
    assert ask_from(back, "127.0.0.3", "web", transport).rcode == NXDOMAIN


# --- TCP ---

def test_pipelined_queries_are_answered_out_of_order(made):
    gate = threading.Event()

    def behave(raw, transport):
        gate.wait(LIMIT)
        return reply(raw, answers=[addr("192.0.2.1")])

    d = made.dnsd(made.upstream(behave), forwarder_timeout="60s")
    with d.tcp() as s:
        sent = [query("slow%d.example.com" % i, qid=i) for i in range(10)]
        sent += [query("web", qid=100 + i) for i in range(90)]
        send_framed(s, *sent)
        early = [read_framed(s) for _ in range(90)]
        assert sorted(m.id for m in early) == list(range(100, 190))
        gate.set()
        late = [read_framed(s) for _ in range(10)]
        assert sorted(m.id for m in late) == list(range(10))
        assert all(m.addresses == ["192.0.2.1"] for m in late)


def test_a_query_may_come_byte_by_byte_and_the_client_may_close_its_half(made):
    d = made.dnsd()
    with d.tcp() as s:
        raw = query("web", qid=5)
        for b in struct.pack(">H", len(raw)) + raw:
            s.send(bytes([b]))
        assert read_framed(s).id == 5
        send_framed(s, query("web", qid=6), query("web", qid=7))
        s.shutdown(socket.SHUT_WR)
        assert {read_framed(s).id, read_framed(s).id} == {6, 7}
        assert s.recv(1) == b""


def test_two_thousand_pipelined_queries_and_a_reader_that_sleeps(made):
    d = made.dnsd()
    with d.tcp() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        writer = threading.Thread(
            target=lambda: send_framed(s, *[query("web", qid=i) for i in range(2000)]))
        writer.start()
        time.sleep(0.2)
        assert sorted(read_framed(s).id for _ in range(2000)) == list(range(2000))
        writer.join()
        assert d.ask("web").addresses


def test_idle_connections_end_and_the_oldest_makes_room(made):
    d = made.dnsd(tcp_idle_timeout="300ms", tcp_connections=4)
    began = time.monotonic()
    with d.tcp() as s:
        assert s.recv(1) == b""
        assert time.monotonic() - began >= 0.29
    d.table["tcp_idle_timeout"] = "60s"
    d.write()
    d.reload()
    conns = [d.tcp() for _ in range(4)]
    for c in conns:
        send_framed(c, query("web"))
        read_framed(c)
    last = d.tcp()
    send_framed(last, query("web"))
    assert read_framed(last).addresses
    assert conns[0].recv(1) == b""
    send_framed(conns[3], query("web"))
    assert read_framed(conns[3]).addresses
    for c in conns + [last]:
        c.close()


# --- hostile input ---

def test_malformed_packets_get_formerr_or_silence_and_nothing_larger(made):
    d = made.dnsd(made.upstream())
    rng = random.Random(20261121)
    with d.udp(0.05) as s:
        for i in range(3000):
            raw = bytearray(query("web.shop", rng.choice([A, AAAA, SRV, ANY, TXT]), edns=rng.choice([None, 1232])))
            for _ in range(rng.randrange(1, 6)):
                raw[rng.randrange(len(raw))] = rng.randrange(256)
            raw = raw[:rng.randrange(len(raw) + 1)] + bytes(rng.randrange(256) for _ in range(rng.choice([0, 0, 3])))
            s.send(bytes(raw))
            if i % 50 == 0:
                assert d.ask("web").rcode == NOERROR
    with d.udp() as s:
        s.send(b"\x12\x34\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\xc0\x0c\x00\x01\x00\x01")
        got = Message(s.recv(512))
        assert got.rcode == FORMERR and len(got.raw) == 12
        s.settimeout(0.2)
        for quiet in (b"", b"\x12", query("web")[:11], b"\x12\x34\x81\x00" + query("web")[4:]):
            s.send(quiet)
            with pytest.raises(socket.timeout):
                s.recv(512)
    assert d.process.poll() is None


def test_wrong_frames_cost_only_their_connection(made):
    d = made.dnsd()
    with d.tcp() as good:
        for junk in (b"\0\0", b"\0\5hello", b"\xff\xff" + b"x" * 65535, b"\0\x0c" + b"\x80" * 12):
            with d.tcp() as s:
                s.sendall(junk)
                s.shutdown(socket.SHUT_WR)
                while s.recv(4096):
                    pass
        send_framed(good, query("web"))
        assert read_framed(good).addresses


def test_a_datagram_of_64k_is_a_format_error(made):
    d = made.dnsd()
    with d.udp() as s:
        s.send(query("web") + b"\0" * 60000)
        assert Message(s.recv(4096)).rcode == FORMERR


# --- the file ---

def test_reload_changes_names_and_loses_no_query(made):
    d = made.dnsd()
    d.table["scopes"][0]["services"].append({"name": "new", "replicas": replicas("10.1.0.9")})
    stop, lost, n = threading.Event(), [], [0]

    def load():
        while not stop.is_set():
            try:
                assert d.ask("web").addresses
                n[0] += 1
            except (OSError, AssertionError) as e:
                lost.append(repr(e))

    thread = threading.Thread(target=load)
    thread.start()
    assert d.ask("new").rcode == NXDOMAIN
    with d.tcp() as s:
        reloads = 0
        while (reloads < 20 or n[0] <= 20) and not lost:
            d.write()
            d.reload()
            reloads += 1
        send_framed(s, query("new"))
        assert read_framed(s).addresses == ["10.1.0.9"]
    stop.set()
    thread.join()
    assert not lost
    assert d.ask("new").addresses == ["10.1.0.9"]


def test_a_wrong_file_keeps_the_old_tables(made):
    d = made.dnsd()
    with open(d.path, "w") as f:
        f.write('{"listeners": 1}')
    d.reload("reload failed")
    assert "listeners" in d.log_text()
    assert d.ask("web").addresses


def test_listeners_come_and_go_with_the_file(made):
    d = made.dnsd()
    port = free_port()
    d.table["listeners"].append({"address": "127.0.0.1:%d" % port, "scope": "blog"})
    d.write()
    d.reload()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(LIMIT)
        s.connect(("127.0.0.1", port))
        s.send(query("api"))
        assert Message(s.recv(512)).addresses == ["10.2.0.2"]
        s.send(query("web"))
        assert Message(s.recv(512)).rcode == NXDOMAIN
        d.table["listeners"].pop()
        d.write()
        d.reload()
        s.send(query("api"))
        with pytest.raises(ConnectionRefusedError):
            s.recv(512)
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", port), timeout=LIMIT)


def test_check_reads_only(tmp_path):
    path = tmp_path / "bad.json"
    path.write_text('{"listeners": [{"address": "127.0.0.1:1", "scope": "x"}], "scopes": []}')
    out = subprocess.run([DNSD, "--standalone", str(path), "--check"], capture_output=True, text=True)
    assert out.returncode == 65 and "there is no scope x/default" in out.stderr


def test_it_runs_as_nobody(made, tmp_path):
    if os.geteuid() != 0:
        pytest.skip("needs root to become nobody")
    for part in [tmp_path] + list(tmp_path.parents):
        if str(part).startswith("/tmp/"):
            os.chmod(part, 0o755)
    assert made.dnsd(user="nobody").ask("web").addresses
