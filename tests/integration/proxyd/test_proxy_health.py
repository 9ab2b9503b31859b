# SPDX-License-Identifier: Apache-2.0
"""Active checks of a route: requests go to the replicas that pass, and to all of them when none does."""
import time

from lab_proxy import GET, LIMIT, lab, ok  # noqa: F401
from waiting import wait_for

HEALTH = {"health": {"path": "/up", "interval": "50ms", "timeout": "2s", "expect": "200-299"}}


class Patient:
    """A replica that answers requests with its name and checks as it is told."""

    def __init__(self, name):
        self.name, self.state, self.checks = name, b"200 OK", 0

    def __call__(self, peer, n):
        while True:
            if "GET /up " not in peer.head():
                peer.send(ok(self.name))
                continue
            self.checks += 1
            if self.state == b"silent":
                peer.rest()
            peer.send(b"HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n" % self.state)


def until(p, names):
    """Ask until only @names answer, many times in a row."""
    wait_for(names, lambda: {p.ask(GET)[2] for _ in range(20)} == names, LIMIT, pause=0, log=p.text)


def test_requests_go_only_to_healthy_replicas(lab):  # noqa: F811
    a, b = Patient(b"a"), Patient(b"b")
    p = lab.proxy(lab.replica(a), lab.replica(b), route=HEALTH)
    until(p, {b"a", b"b"})
    a.state = b"503 Service Unavailable"
    until(p, {b"b"})
    p.reload()  # what is known outlives the table
    assert {p.ask(GET)[2] for _ in range(20)} == {b"b"}
    b.state = b"302 Found"
    until(p, {b"a", b"b"})
    b.state = b"204 No Content"
    until(p, {b"b"})
    a.state = b"200 OK"
    until(p, {b"a", b"b"})


def test_health_check_fails_on_timeout(lab):  # noqa: F811
    a, b = Patient(b"a"), Patient(b"b")
    a.state = b"silent"
    p = lab.proxy(lab.replica(a), lab.replica(b), route={"health": dict(HEALTH["health"], timeout="100ms")})
    until(p, {b"b"})


def test_health_checks_stop_when_removed_from_the_route(lab):  # noqa: F811
    a = Patient(b"a")
    p = lab.proxy(lab.replica(a), route=HEALTH)
    end = time.monotonic() + LIMIT
    while a.checks < 2:
        assert time.monotonic() < end
        p.ask(GET)
    del p.doc["routes"][0]["health"]
    p.reload()
    p.ask(GET)
    before = a.checks
    time.sleep(0.3)
    assert a.checks <= before + 1  # one may have been under way
