# SPDX-License-Identifier: Apache-2.0
"""jaco-dnsd --standalone when one asks for more than there is room: the others are answered."""
import socket
import threading

import pytest

from dnslib import LIMIT, SERVFAIL, Message, addr, query, read_framed, reply, send_framed
from ports import free_port
from test_dns import ask_from, made  # noqa: F401 - the fixture


def two_networks(made, behave, **table):
    """shop and blog have a listener each.  Returns dnsd and the ports."""
    d, blog = made.dnsd(made.upstream(behave), forwarder_timeout="60s", **table), free_port()
    d.table["listeners"].append({"address": "127.0.0.1:%d" % blog, "scope": "blog"})
    d.write()
    d.reload()
    return d, d.port, blog


def crowded(made, **table):
    """Two networks whose upstream meets names that begin with dead with silence."""
    def behave(raw, transport):
        return None if Message(raw).question[0].startswith("dead") else reply(raw, answers=[addr("192.0.2.1")])

    return two_networks(made, behave, **table)


def flood(d, sources, names):
    """Ask from the @sources in turn, as fast as it is taken, and read no answer."""
    sockets = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in sources]
    for s, source in zip(sockets, sources):
        s.settimeout(LIMIT)
        s.bind((source, 0))
        s.connect(("127.0.0.1", d.port))
    for i, name in enumerate(names, 1):
        sockets[i % len(sockets)].send(query(name))
        if i % 100 == 0:
            d.wait_metric('queries_total{transport="udp"}', i)
    return sockets


@pytest.mark.parametrize("sources,names", [
    (["127.0.0.2"], ["dead%d.example.com" % i for i in range(1500)]),
    (["127.0.1.%d" % i for i in range(1, 60)], ["dead%d.example.com" % i for i in range(1500)]),
    (["127.0.0.2"], ["dead.example.com"] * 9000)], ids=["container", "network", "one name"])
def test_flood_of_unanswered_queries_does_not_starve_other_clients(made, sources, names):
    d, shop, blog = crowded(made)
    sockets = flood(d, sources, names)
    assert Message(sockets[0].recv(4096)).rcode == SERVFAIL, "at once, and not after a minute"
    for port, source in ((blog, "127.0.0.63"), (shop, "127.0.0.63")):
        for i in range(20):
            for transport in ("udp", "tcp"):
                name = "%s%d-%d.example.com" % (transport, i, port)
                assert ask_from(port, source, name, transport).addresses == ["192.0.2.1"], name
    assert d.metrics()["shed_total"] > 0
    for s in sockets:
        s.close()


def hold(d, conns):
    """One connection more to dnsd that waits for an answer."""
    before = d.metrics()["forwarded_total"]
    conns.append(d.tcp())
    send_framed(conns[-1], query("dead%d.example.com" % len(conns)))
    d.wait_metric("forwarded_total", before + 1)


def is_refused(d):
    with d.tcp() as conn:
        return read_framed(conn) is None


def test_client_with_all_tcp_connections_loses_some_to_other_clients(made):
    d, shop, blog = crowded(made, tcp_connections=8)
    conns = []
    for _ in range(8):
        hold(d, conns)
    for port in (blog, shop):
        name = "for%d.example.com" % port
        assert ask_from(port, "127.0.0.9", name, "tcp").addresses == ["192.0.2.1"]
        hold(d, conns)
    assert is_refused(d), "no more for who has most"
    for conn in conns:
        conn.close()


def test_single_idle_connection_is_not_evicted_by_a_greedy_client(made):
    d, _, blog = crowded(made, tcp_connections=8)
    with socket.create_connection(("127.0.0.1", blog), timeout=LIMIT) as idle:
        send_framed(idle, query("first.example.com"))
        assert read_framed(idle).addresses == ["192.0.2.1"]
        conns = []
        for _ in range(7):
            hold(d, conns)
        assert is_refused(d)
        send_framed(idle, query("second.example.com"))
        assert read_framed(idle).addresses == ["192.0.2.1"]
        for conn in conns:
            conn.close()


def test_coalesced_query_survives_removal_of_the_first_network(made):
    go = threading.Event()

    def behave(raw, transport):
        go.wait(LIMIT)
        return reply(raw, answers=[addr("192.0.2.1")])

    d, shop, blog = two_networks(made, behave)
    udp, tcp, asked = socket.SOCK_DGRAM, socket.SOCK_STREAM, {}
    for n, kind in enumerate((udp, tcp), 1):
        for port, counter in ((blog, "forwarded_total"), (shop, "coalesced_total")):
            s = asked[port, kind] = socket.socket(socket.AF_INET, kind)
            s.settimeout(LIMIT)
            s.connect(("127.0.0.1", port))
            if kind == udp:
                s.send(query("slow.example.com"))
            else:
                send_framed(s, query("slow.example.com"))
            d.wait_metric(counter, n)
    d.table["listeners"].pop()
    d.write()
    d.reload()
    assert read_framed(asked[blog, tcp]) is None, "its connections are closed"
    go.set()
    assert Message(asked[shop, udp].recv(512)).addresses == ["192.0.2.1"]
    assert read_framed(asked[shop, tcp]).addresses == ["192.0.2.1"]
    for s in asked.values():
        s.close()


def test_two_hundred_concurrent_upstream_queries_are_answered(made):
    u = made.upstream()
    d = made.dnsd(u, forwarder_timeout="60s")
    clients = [d.udp() for _ in range(200)]
    for i, c in enumerate(clients):
        c.send(query("n%d.example.com" % i, qid=i))
    for i, c in enumerate(clients):
        got = Message(c.recv(4096))
        assert got.id == i and got.addresses == ["192.0.2.1"]
        c.close()
    assert u.count() == 200
