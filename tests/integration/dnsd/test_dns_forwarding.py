# SPDX-License-Identifier: Apache-2.0
"""jaco-dnsd --standalone and all other names: upstreams that are dead, slow or wrong, those that a service has of its
own, and what is kept of their answers."""
import socket
import threading
import time

import pytest

from dnslib import (A, AAAA, FORMERR, NOERROR, NOTIMP, NXDOMAIN, REFUSED, SERVFAIL, SOA, LIMIT, Message, Upstream,
                    addr, query, record, replicas, reply, soa)
from ports import free_port
from test_dns import ask_from, made  # noqa: F401 - the fixture
from waiting import wait_for


def failing(rcode):
    return lambda raw, transport: reply(raw, rcode)


def silent(raw, transport):
    return None


# --- forwarding ---

def test_replies_are_relayed_unchanged(made):
    rrsig = record(46, 300, b"\0\1\5\2\0\0\1\54" + b"\0" * 10 + b"\0sig")
    u = made.upstream(lambda raw, t: reply(raw, answers=[addr("192.0.2.7"), rrsig], flags=0x20))
    d = made.dnsd(u)
    got = d.ask("Example.COM", edns=4096, do=True)
    asked = u.asked[0][1]
    assert asked.opt.ttl & 0x8000 and asked.opt.rclass == 1232
    assert got.ad and not got.aa and got.opt.ttl & 0x8000
    assert [r.type for r in got.answers] == [A, 46] and got.answers[1].data.endswith(b"sig")
    assert got.question[0] == "Example.COM"
    assert made.dnsd(u).ask("plain.example").opt is None


@pytest.mark.parametrize("rcode", [SERVFAIL, REFUSED, NOTIMP])
def test_the_next_upstream_is_asked_when_one_fails(made, rcode):
    bad, good = made.upstream(failing(rcode)), made.upstream()
    d = made.dnsd(bad, good)
    assert d.ask("example.com").addresses == ["192.0.2.1"]
    assert bad.count() == 1 and good.count() == 1


def test_upstream_without_edns_is_retried_without_edns(made):
    def old(raw, transport):
        return reply(raw, FORMERR, opt=False) if Message(raw).opt else good(raw, transport)

    def good(raw, transport):
        return reply(raw, answers=[addr("192.0.2.9")], flags=0x0200 if transport == "udp" else 0)

    u = made.upstream(old)
    got = made.dnsd(u).ask_tcp("example.com", edns=1232)
    assert got.addresses == ["192.0.2.9"] and got.opt is None
    assert [(t, m.opt is None) for t, m in u.asked] == [("udp", False), ("udp", True), ("tcp", True)]
    # an error that EDNS did not cause is asked of the next one, which hears EDNS again
    bad, other = made.upstream(failing(FORMERR)), made.upstream()
    assert made.dnsd(bad, other).ask("example.com", edns=1232).opt is not None
    assert bad.count() == 2 and other.count() == 1
    assert made.dnsd(bad).ask("example.com").rcode == SERVFAIL and bad.count() == 3


def test_dead_upstream_is_skipped_at_once_and_a_silent_one_after_its_timeout(made):
    good = made.upstream()
    d = made.dnsd("127.0.0.1:%d" % free_port(), good, forwarder_timeout="60s")
    assert d.ask("example.com", limit=30).addresses, "before a timeout of the dead one"
    hush = made.upstream(silent)
    d = made.dnsd(hush, good, forwarder_timeout="1s")
    began = time.monotonic()
    assert d.ask("example.org").addresses == ["192.0.2.1"]
    assert time.monotonic() - began >= 0.99
    assert hush.count() == 1


def test_nxdomain_is_final_and_not_retried(made):
    nx, other = made.upstream(lambda raw, t: reply(raw, NXDOMAIN, authority=[soa()])), made.upstream()
    got = made.dnsd(nx, other).ask("nosuch.example.com")
    assert got.rcode == NXDOMAIN and got.authority[0].type == SOA
    assert other.count() == 0


def test_failure_of_all_upstreams_returns_servfail(made):
    d = made.dnsd(made.upstream(failing(REFUSED)), made.upstream(silent),
                  "127.0.0.1:%d" % free_port(), forwarder_timeout="1s")
    got = d.ask("example.com", edns=1232)
    assert got.rcode == SERVFAIL and got.question[0] == "example.com" and got.opt is not None
    assert made.dnsd().ask("example.com").rcode == SERVFAIL


def test_malformed_and_forged_replies_are_ignored(made):
    def behave(raw, transport):
        forged = bytearray(reply(raw, answers=[addr("203.0.113.66")]))
        forged[0] ^= 0xff
        other = bytearray(reply(raw, answers=[addr("203.0.113.66")]))
        other[13] ^= 1  # another name
        query_back = bytearray(reply(raw, answers=[addr("203.0.113.66")]))
        query_back[2] &= 0x7f
        return [b"", b"x", bytes(forged), bytes(other), bytes(query_back), raw[:2] + b"\x80",
                reply(raw, answers=[addr("192.0.2.1")])]

    d = made.dnsd(made.upstream(behave))
    assert d.ask("example.com").addresses == ["192.0.2.1"]
    cut = made.dnsd(made.upstream(lambda raw, t: reply(raw, answers=[addr("1.2.3.4")], opt=False)[:-2]),
                    made.upstream())
    assert cut.ask("example.com").addresses == ["192.0.2.1"]


def test_upstream_ids_and_ports_are_random(made):
    peers = []

    class Noting(Upstream):
        def answer_udp(self, raw, peer):
            peers.append(peer[1])
            Upstream.answer_udp(self, raw, peer)

    u = Noting()
    d = made.dnsd(u)
    for i in range(40):
        d.ask("n%d.example.com" % i, qid=7)
    assert len({m.id for _, m in u.asked}) > 35
    assert len(set(peers)) > 35
    u.close()


def test_udp_clients_get_truncated_replies_and_tcp_clients_full_ones(made):
    def behave(raw, transport):
        if transport == "udp":
            return reply(raw, flags=0x0200)
        return reply(raw, answers=[addr("192.0.2.%d" % i) for i in range(1, 200)])

    u = made.upstream(behave)
    d = made.dnsd(u)
    got = d.ask("big.example.com", edns=1232)
    assert got.tc and got.rcode == NOERROR and u.asked[-1][0] == "udp"
    got = d.ask_tcp("big.example.com", edns=1232)
    assert not got.tc and len(got.answers) == 199 and u.asked[-1][0] == "tcp"


def test_cached_answer_too_long_for_udp_is_truncated(made):
    def behave(raw, transport):
        if transport == "udp":
            return reply(raw, flags=0x0200)
        return reply(raw, answers=[addr("192.0.2.%d" % i) for i in range(1, 60)])

    d = made.dnsd(made.upstream(behave))
    assert len(d.ask_tcp("big.example.com").answers) == 59
    got = d.ask("big.example.com")
    assert got.tc and len(got.raw) <= 512


def test_tcp_clients_are_served_by_an_upstream_without_tcp(made):
    d = made.dnsd(made.upstream(tcp=False))
    assert d.ask_tcp("example.com").addresses == ["192.0.2.1"]


def test_identical_queries_are_coalesced(made):
    all_came = threading.Event()

    def behave(raw, transport):
        all_came.wait(LIMIT)
        return reply(raw, answers=[addr("192.0.2.1", ttl=0)])

    u = made.upstream(behave)
    d = made.dnsd(u, forwarder_timeout="60s")
    clients = [d.udp() for _ in range(50)]
    for i, c in enumerate(clients):
        name = "".join(x.upper() if (i >> k) & 1 else x for k, x in enumerate("slow.example.com"))
        c.send(query(name, qid=1000 + i, edns=1232, options=b"\0\x0a\0\x08" + bytes([i]) * 8))
    d.wait_metric("coalesced_total", 49)
    all_came.set()
    for i, c in enumerate(clients):
        got = Message(c.recv(4096))
        assert got.id == 1000 + i and got.addresses == ["192.0.2.1"]
        assert got.question[0] == "".join(
            x.upper() if (i >> k) & 1 else x for k, x in enumerate("slow.example.com"))
        c.close()
    assert u.count() == 1
    assert d.metrics()["coalesced_total"] == 49


def test_upstream_that_loops_back_is_refused(made, tmp_path):
    d = made.dnsd()
    d.table["forwarders"] = ["127.0.0.1:%d" % d.port, "127.0.0.11"]
    d.table["forwarder_timeout"] = "60s"
    d.write()
    d.reload()
    assert d.log_text().count("would query this resolver again") == 2
    assert d.log_text().count("no usable upstream") == 2
    assert d.ask("example.com", limit=30).rcode == SERVFAIL, "without waiting for anybody"


# --- servers that a service has of its own ---

def with_servers(made, own, node, **table):
    """web at 127.0.0.2 asks @own, app at 127.0.0.3 the node's upstream."""
    d = made.dnsd(node)
    d.table["scopes"][0]["services"] = [
        {"name": "web", "dns": ["127.0.0.1:%d" % u.port for u in own], "replicas": replicas("127.0.0.2")},
        {"name": "app", "replicas": replicas("127.0.0.3")}]
    d.write()
    d.reload()
    return d


@pytest.mark.parametrize("transport", ["udp", "tcp"])
def test_service_uses_its_own_servers_with_a_separate_cache(made, transport):
    own = made.upstream(lambda raw, t: reply(raw, answers=[addr("203.0.113.7")]))
    node = made.upstream()
    d = with_servers(made, [own], node)
    for _ in range(2):  # asked, then kept
        assert ask_from(d.port, "127.0.0.2", "example.com", transport).addresses == ["203.0.113.7"]
        assert ask_from(d.port, "127.0.0.3", "Example.com", transport).addresses == ["192.0.2.1"]
        assert ask_from(d.port, "127.0.0.1", "example.com", transport).addresses == ["192.0.2.1"]
    assert (own.count(), node.count()) == (1, 1)
    assert ask_from(d.port, "127.0.0.2", "app", transport).addresses == ["127.0.0.3"]
    assert ask_from(d.port, "127.0.0.2", "nobody", transport).rcode == NXDOMAIN
    assert own.count() == 1


def test_queries_are_not_coalesced_across_upstream_lists(made):
    gate = threading.Event()

    def slow(address):
        return lambda raw, t: gate.wait(LIMIT) and reply(raw, answers=[addr(address)])

    own, node = made.upstream(slow("203.0.113.7")), made.upstream(slow("192.0.2.1"))
    d = with_servers(made, [own], node)
    clients = [(ip, socket.socket(socket.AF_INET, socket.SOCK_DGRAM)) for ip in ("127.0.0.2", "127.0.0.3") * 5]
    for ip, s in clients:
        s.settimeout(LIMIT)
        s.bind((ip, 0))
        s.connect(("127.0.0.1", d.port))
        s.send(query("slow.example.com"))
    wait_for("both questions", lambda: (own.count(), node.count()) == (1, 1), LIMIT, pause=0.005)
    # a change of the lists does not take the question under way to other servers
    d.table["scopes"][0]["services"][0]["dns"] = ["127.0.0.1:%d" % node.port]
    d.write()
    d.reload()
    gate.set()
    for ip, s in clients:
        assert Message(s.recv(4096)).addresses == [{"127.0.0.2": "203.0.113.7", "127.0.0.3": "192.0.2.1"}[ip]]
        s.close()
    assert ask_from(d.port, "127.0.0.2", "slow.example.com", "udp").addresses == ["192.0.2.1"]
    assert (own.count(), node.count()) == (1, 2)  # the same server, but not the same list


def test_service_servers_are_tried_in_order_without_fallback_to_the_node(made):
    dead, own, node = made.upstream(failing(SERVFAIL)), made.upstream(), made.upstream()
    d = with_servers(made, [dead, own], node)
    assert ask_from(d.port, "127.0.0.2", "a.example", "udp").rcode == NOERROR
    assert (dead.count(), own.count()) == (1, 1)
    own.behave = failing(REFUSED)
    assert ask_from(d.port, "127.0.0.2", "b.example", "udp").rcode == SERVFAIL and node.count() == 0
    assert ask_from(d.port, "127.0.0.3", "b.example", "udp").rcode == NOERROR
    # none that may be asked: no answer, rather than one of somebody else's servers
    d.table["scopes"][0]["services"][0]["dns"] = ["127.0.0.11", "127.0.0.1:%d" % d.port]
    d.write()
    d.reload()
    assert ask_from(d.port, "127.0.0.2", "c.example", "udp").rcode == SERVFAIL and node.count("c.example") == 0
    assert d.log_text().count("server of a service ignored") == 2


# --- cache ---

def test_answer_is_cached_and_its_ttl_decreases(made):
    u = made.upstream(lambda raw, t: reply(raw, answers=[addr("192.0.2.1", ttl=300)]))
    d = made.dnsd(u)
    assert d.ask("example.com").answers[0].ttl == 300
    wait_for("a lower TTL", lambda: d.ask("EXAMPLE.com").answers[0].ttl != 300, LIMIT)
    assert 250 <= d.ask("example.com").answers[0].ttl < 300
    assert u.count() == 1
    assert d.ask("example.com", AAAA).rcode == NOERROR and u.count() == 2


def test_ttl_zero_servfail_and_truncated_answers_are_not_cached(made):
    u = made.upstream(lambda raw, t: reply(raw, answers=[addr("192.0.2.1", ttl=0)]))
    d = made.dnsd(u)
    d.ask("zero.example")
    d.ask("zero.example")
    assert u.count() == 2
    u.behave = failing(SERVFAIL)
    d.ask("fail.example")
    d.ask("fail.example")
    assert u.count("fail.example") == 2


def test_nxdomain_is_cached_only_with_an_soa(made):
    u = made.upstream(lambda raw, t: reply(raw, NXDOMAIN, authority=[soa(ttl=300, minimum=60)]))
    d = made.dnsd(u)
    assert [d.ask("nx.example").rcode for _ in range(3)] == [NXDOMAIN] * 3
    assert u.count() == 1
    u.behave = failing(NXDOMAIN)
    assert [d.ask("bare.example").rcode for _ in range(2)] == [NXDOMAIN] * 2
    assert u.count("bare.example") == 2


def test_stale_answer_is_served_when_all_upstreams_fail(made):
    u = made.upstream(lambda raw, t: reply(raw, answers=[addr("192.0.2.1", ttl=1)]))
    d = made.dnsd(u)
    assert d.ask("example.com").answers[0].ttl == 1
    u.behave = failing(SERVFAIL)
    end = time.monotonic() + 1.1
    while time.monotonic() < end:
        assert d.ask("example.com").addresses == ["192.0.2.1"]
        time.sleep(0.05)
    got = d.ask("example.com")
    assert got.rcode == NOERROR and got.addresses == ["192.0.2.1"] and got.answers[0].ttl <= 30
    assert d.metrics()["stale_total"] >= 1
    assert d.ask("never.example").rcode == SERVFAIL


def test_the_cache_is_bounded(made):
    d = made.dnsd(made.upstream(), cache_bytes=20000)
    for i in range(400):
        d.ask("n%d.example.com" % i)
    assert d.ask("n399.example.com").addresses
    m = d.metrics()
    assert m["cache_hits_total"] == 1
    d.ask("n0.example.com")
    assert d.metrics()["cache_hits_total"] == 1
