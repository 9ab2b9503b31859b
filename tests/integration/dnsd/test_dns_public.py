# SPDX-License-Identifier: Apache-2.0
"""jaco-dnsd as a name server of the public zone."""
import base64
import contextlib
import hashlib
import socket

import pytest

from dnslib import AAAA, DNSD, LIMIT, NOERROR, NS, REFUSED, SOA, TXT, query
from lab_manager import ServiceManager
from lab_public_zone import ADDRESS, ZONE, PublicZone
from ports import free_port
from waiting import wait_for

AXFR, RECURSION_AVAILABLE = 252, 0x80


@pytest.fixture
def zone(tmp_path):
    made = PublicZone(tmp_path)
    made.manager = ServiceManager(str(tmp_path))
    made.start = lambda: made.manager.start([DNSD, *made.arguments], str(tmp_path / "log"))
    made.process = made.start()
    try:
        made.wait_for_answer(ADDRESS)
        yield made
    finally:
        made.process.terminate()
        made.raftd.close()
    assert made.process.wait(LIMIT) == 0


def test_it_serves_its_zone_and_nothing_else(zone):
    got = zone.ask_udp(query(ZONE.upper(), edns=1232))
    assert got.aa and got.addresses == [ADDRESS] and got.answers[0].ttl == 10 and not got.flags & RECURSION_AVAILABLE
    assert zone.ask(qtype=NS).answers[0].data.startswith(b"\7n1-edge")
    for got in zone.ask(qtype=AAAA), zone.ask("www." + ZONE, NS), zone.ask("www." + ZONE, TXT):
        assert (got.rcode, got.answers, got.authority[0].type, got.authority[0].name) == (NOERROR, [], SOA, ZONE)
    for name in "app." + ZONE, "a.b.c." + ZONE:
        got = zone.ask(name)
        assert got.aa and got.addresses == [ADDRESS] and got.answers[0].name == name
    for name in "example.com", "n1-" + ZONE, "web.shop.jaco.internal", "":
        assert zone.ask(name).rcode == REFUSED
    assert zone.ask(qtype=AXFR).rcode == REFUSED


def test_it_serves_the_challenges_of_its_zone(zone):
    revision = zone.store.change({"/acme/challenge/" + answer: {"answer": answer, "created": 1, "name": name}
                                  for answer, name in (("ours", "a.b." + ZONE), ("theirs", "a.b.example.org"))})
    zone.store.wait(lambda: zone.report().get("generation", 0) >= revision)
    assert [record.data[1:] for record in zone.ask("a.b." + ZONE, TXT).answers] == [
        base64.urlsafe_b64encode(hashlib.sha256(b"ours").digest()).rstrip(b"=")]
    assert not zone.ask("a." + ZONE, TXT).answers and not zone.ask("b." + ZONE, TXT).answers


def test_a_busy_client_gets_no_more_bytes_than_it_sends(zone):
    asked = query(ZONE, SOA)
    got = wait_for("a truncated reply", lambda: (reply := zone.ask_udp(asked)).tc and reply, LIMIT, pause=0)
    assert len(got.raw) <= len(asked)
    with contextlib.ExitStack() as idle:
        for _ in range(200):
            idle.enter_context(zone.connect(socket.SOCK_STREAM))
        assert zone.ask().addresses == [ADDRESS]


def test_a_hung_ingress_and_a_closed_port_leave_the_answer(zone):
    port = free_port()
    with socket.create_server(("127.0.0.12", port)):
        with socket.create_server(("127.0.0.13", port)):
            peers = [zone.put_peer(number, http_port=port) for number in (2, 3)]
            zone.store.put("/obs/node/n1/daemons", {"silent": [{"name": "proxyd", "since": 1}]})
            zone.wait_for_answer(*peers)
        zone.raftd.close()      # it needs no raftd for this, even after a restart
        zone.process.terminate()
        zone.process.wait(LIMIT)
        zone.process = zone.start()
        zone.wait_for_answer(peers[0])


def test_a_leaving_node_is_released_once_no_node_lists_it(zone):
    peer = zone.put_peer(2, answer=[ADDRESS])
    zone.put_node(1, "draining")
    zone.store.wait(lambda: zone.report().get("answer") == [peer])
    assert not zone.report().get("released")
    zone.put_peer(2, answer=[peer])
    zone.store.wait(lambda: zone.report().get("released"), 2 * LIMIT)


def test_it_needs_the_port_only_at_its_own_address(zone):
    wait_for("the sockets in the store", lambda: len(zone.manager.kept) == 2 and zone.report())
    zone.store.delete("/cluster/domain")
    wait_for("their release", lambda: not zone.manager.kept and not zone.report())
    with socket.create_server(("127.0.0.53", zone.port)):       # as systemd-resolved does
        with wait_for("a free port", lambda: socket.create_server((ADDRESS, zone.port)), not_yet=(OSError,)):
            zone.turn_on()
            zone.store.wait(lambda: ADDRESS in zone.report().get("message", ""))
        zone.wait_for_answer(ADDRESS)
