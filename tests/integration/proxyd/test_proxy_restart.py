# SPDX-License-Identifier: Apache-2.0
"""jaco-proxyd is killed and restarted: its sockets are kept, and nobody who comes meanwhile is refused."""
import os
import select
import signal
import socket
import threading

import pytest

from lab_manager import ServiceManager
from lab_proxy import GET, LIMIT, PROXYD, Peer, lab, ok  # noqa: F401
from ports import free_port
from test_proxy_daemon import ingress, node, publish, put_replica, route  # noqa: F401
from waiting import wait_for

CORES = os.cpu_count()


@pytest.fixture
def kept(node):
    """The node's proxyd, with somebody who keeps its sockets."""
    node.daemon.kill()
    node.manager = ServiceManager(node.daemon.root)
    node.begin = lambda: node.manager.start([PROXYD, "--root", node.daemon.root], node.daemon.log_path)
    node.daemon.process = node.begin()
    yield node
    node.daemon.kill()
    node.manager.release()


def names(*ports):
    return {"%s%d-%s-%d" % (kind, i, address, port) for kind, address, port in ports for i in range(CORES)}


def serve_tcp(peer, n):
    peer.send(peer.rest()[::-1])


def test_connection_made_during_a_restart_is_served_by_the_next_proxyd(kept, lab):
    web, db = lab.replica(), lab.replica(serve_tcp)
    store, port, old = kept.store, free_port(), free_port()
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", web)
    for published in (port, old):
        store.put("/tcproute/%d/tcp" % published, {"port": published, "protocol": "tcp", "deployment": "shop",
                                                   "service": "web", "target_port": db.port})
    http = ("http", "127.0.0.1", kept.port)
    kept.manager.wait_kept(names(http, *[("tcp", at, n) for at in ("0.0.0.0", "[--]") for n in (port, old)]))
    kept.wait_status(200)
    for _ in range(3):
        kept.manager.kill(kept.daemon.process)
        peers = []
        for at in [kept.port] * 8 + [port] * 8:  # as many as reach the sockets of all workers
            peers.append(Peer(socket.create_connection(("127.0.0.1", at), LIMIT)))
            peers[-1].send(GET if at == kept.port else b"abc")
        kept.daemon.process = kept.begin()
        for peer in peers[:8]:
            assert peer.response()[0] == 200
        for peer in peers[8:]:
            peer.sock.shutdown(socket.SHUT_WR)
            assert peer.rest() == b"cba"
    kept.manager.kill(kept.daemon.process)
    store.delete("/tcproute/%d/tcp" % old)  # while nobody looks
    kept.daemon.process = kept.begin()
    store.delete("/tcproute/%d/tcp" % port)  # while somebody does
    kept.manager.wait_kept(names(http))
    for gone in (old, port):
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", gone), LIMIT)


def test_restarts_under_load_fail_no_request(kept, lab):
    """A new connection for each request: whoever comes in the moment of a restart waits for its end."""
    store = kept.store
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", lab.replica())
    kept.wait_status(200)
    stop, done, bad = threading.Event(), [0] * 4, []

    def load(i):
        while not stop.is_set():
            try:
                assert kept.ask(b"GET / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n")[0] == 200
                done[i] += 1
            except (OSError, EOFError, AssertionError) as e:
                bad.append(repr(e))

    threads = [threading.Thread(target=load, args=(i,)) for i in range(len(done))]
    for thread in threads:
        thread.start()
    for _ in range(int(os.environ.get("JACO_RESTARTS", "10"))):
        had = sum(done)
        wait_for("50 more answers", lambda: sum(done) >= had + 50 or bad, 2 * LIMIT, pause=0.002)
        kept.daemon.process.terminate()
        assert kept.daemon.process.wait(LIMIT) == 0
        kept.daemon.process = kept.begin()
    stop.set()
    for thread in threads:
        thread.join()
    assert not bad, bad[:3]


def restart(kept):
    kept.daemon.process.terminate()
    assert kept.daemon.process.wait(LIMIT) == 0
    kept.daemon.process = kept.begin()


class Slow:
    """A replica whose answers are complete when the test says so."""

    def __init__(self, lab):
        self.go = threading.Event()
        self.asked = threading.Semaphore(0)
        self.port = lab.replica(self.serve).port

    def serve(self, peer, n):
        while True:
            head = peer.head()
            if "Upgrade" in head:
                peer.send(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
                serve_tcp(peer, n)
                return
            body = peer.body(head)
            if "/slow" not in head:
                peer.send(ok(body or b"fast"))
                continue
            peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\nhalf")
            self.asked.release()
            assert self.go.wait(LIMIT)
            peer.send(b"full")


def wait_servers(kept, n):
    """Until @n servers are known to the service manager."""
    kept.daemon.wait(lambda: sum(name.startswith("server-") for name in kept.manager.kept) == n, LIMIT,
                     "%d servers" % n)


@pytest.fixture
def slow(kept, lab):
    made = Slow(lab)
    put_replica(kept.store, 0, "127.0.0.1")
    route(kept.store, "a.test", made)
    kept.wait_status(200)
    yield made
    made.go.set()


def connect(kept, data, port=None):
    peer = Peer(socket.create_connection(("127.0.0.1", port or kept.port), LIMIT))
    peer.send(data)
    return peer


def test_open_connections_survive_two_restarts(kept, lab, slow):
    port = free_port()
    publish(kept.store, port, lab.replica(serve_tcp))
    kept.daemon.wait(lambda: "tcp0-0.0.0.0-%d" % port in kept.manager.kept, LIMIT, "the port")
    download = connect(kept, b"GET /slow HTTP/1.1\r\nHost: a.test\r\n\r\n")
    assert slow.asked.acquire(timeout=LIMIT)
    upload = connect(kept, b"POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 6\r\n\r\nabc")
    websocket = connect(kept, b"GET / HTTP/1.1\r\nHost: a.test\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
    assert websocket.head().startswith("HTTP/1.1 101 ")
    tcp, idle = connect(kept, b"ab", port), connect(kept, GET)
    assert idle.response()[0] == 200
    for _ in range(2):
        restart(kept)
        assert kept.ask()[0] == 200
    wait_servers(kept, 2)  # the second had no connection and has ended
    idle.send(GET)
    status, head, _ = idle.response()
    assert status == 200 and "connection: close" in head.lower()
    upload.send(b"def")
    assert upload.response()[2] == b"abcdef"
    slow.go.set()
    assert download.response()[2] == b"halffull"
    download.send(GET)  # the head of that response has allowed another request
    status, head, _ = download.response()
    assert status == 200 and "connection: close" in head.lower()
    for peer in (websocket, tcp):
        peer.send(b"cd")
        peer.sock.shutdown(socket.SHUT_WR)
    assert (websocket.rest(), tcp.rest()) == (b"dc", b"dcba")
    wait_servers(kept, 1)


def test_failed_start_of_the_next_server_interrupts_no_connection(kept, slow):
    download = connect(kept, b"GET /slow HTTP/1.1\r\nHost: a.test\r\n\r\n")
    assert slow.asked.acquire(timeout=LIMIT)
    kept.daemon.process.terminate()
    assert kept.daemon.process.wait(LIMIT) == 0
    for _ in range(2):
        failing = kept.manager.begin([PROXYD, "--root", kept.daemon.root, "--log-level", "none"], kept.daemon.log_path)
        assert failing.wait(LIMIT) not in (0, None)
        assert kept.ask()[0] == 200
    kept.daemon.process = kept.begin()
    slow.go.set()
    assert download.response()[2] == b"halffull"
    download.close()
    wait_servers(kept, 1)


def test_a_rollout_waits_for_requests_of_the_previous_server(kept, slow):
    download = connect(kept, b"GET /slow HTTP/1.1\r\nHost: a.test\r\n\r\n")
    assert slow.asked.acquire(timeout=LIMIT)
    restart(kept)
    kept.store.wait(lambda: [f["connections"] for f in ingress(kept.store).get("finishing", [])] == [1],
                    why="the connection is reported")
    put_replica(kept.store, 1, "127.0.0.1")
    put_replica(kept.store, 0, "127.0.0.1", intent="drain")
    ack = {"replica": "shop-web-0", "generation": 1}
    kept.store.wait(lambda: ingress(kept.store).get("draining") == [{**ack, "in_flight": 1}], why="it is in use")
    slow.go.set()
    assert download.response()[2] == b"halffull"
    kept.store.wait(lambda: ingress(kept.store).get("draining") == [ack], why="it is not in use")


def test_a_stop_ends_all_servers(kept, slow):
    idle = connect(kept, GET)
    assert idle.response()[0] == 200
    restart(kept)
    wait_servers(kept, 2)
    kept.daemon.process.terminate()
    assert kept.daemon.process.wait(LIMIT) == 0
    kept.manager.release()
    assert idle.is_closed()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", kept.port), LIMIT)


def test_a_previous_server_ends_after_the_configured_time(kept, slow):
    with open(os.path.join(kept.daemon.root, "jacod.yaml"), "a") as f:
        f.write("  drain: 1s\n")
    before = {name for name in kept.manager.kept if name.startswith("server-")}
    restart(kept)
    kept.daemon.wait(lambda: not before & set(kept.manager.kept), LIMIT, "a server with that configuration alone")
    idle = connect(kept, GET)
    assert idle.response()[0] == 200
    restart(kept)
    assert idle.is_closed()
    wait_servers(kept, 1)


def test_a_previous_server_that_hangs_is_killed(kept, slow):
    parent = kept.daemon.process
    with open("/proc/%d/task/%d/children" % (parent.pid, parent.pid)) as f:
        server = os.pidfd_open(int(f.read()))
    parent.terminate()
    assert parent.wait(LIMIT) == 0
    signal.pidfd_send_signal(server, signal.SIGSTOP)  # the exit of its parent would continue it
    try:
        kept.daemon.process = kept.begin()
        assert kept.ask()[0] == 200
        assert select.select([server], [], [], 30 + LIMIT)[0]
        wait_servers(kept, 1)
    finally:
        if not select.select([server], [], [], 0)[0]:
            signal.pidfd_send_signal(server, signal.SIGKILL)
        os.close(server)
