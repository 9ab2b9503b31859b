# SPDX-License-Identifier: Apache-2.0
"""Without a limit in its route, a request waits for as long as its replica answers probes."""
import socket
import threading

from lab_proxy import Peer, lab, ok  # noqa: F401 - the fixture
from test_proxy_daemon import node, put_replica, route  # noqa: F401 - one is a fixture
from test_proxy_requests import settle

LONG_S = 90


def test_slow_response_outlasts_the_wait_for_a_replica_that_hangs(node, lab):  # noqa: F811
    done = threading.Event()

    def work(peer, n):
        while True:
            if "/import" in peer.head():
                done.wait(2 * LONG_S)
            peer.send(ok())

    def begin(host):
        peer = Peer(socket.create_connection(("127.0.0.1", node.port)))
        peer.sock.settimeout(LONG_S)
        peer.send("POST /import HTTP/1.1\r\nHost: %s\r\nContent-Length: 0\r\n\r\n" % host)
        return peer

    for service in "web", "hung":
        put_replica(node.store, 0, "127.0.0.1", service=service)
    worker = lab.replica(work)
    route(node.store, "slow.test", worker)
    route(node.store, "limited.test", worker, response_ms=65000)
    route(node.store, "hung.test", lab.replica(lambda peer, n: done.wait(2 * LONG_S)), service="hung")
    settle(node.store)
    slow, limited, hung = map(begin, ("slow.test", "limited.test", "hung.test"))
    try:
        assert [hung.response()[0], limited.response()[0]] == [504, 504]
    finally:
        done.set()
    assert slow.response()[0] == 200
