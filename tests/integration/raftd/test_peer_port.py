# SPDX-License-Identifier: Apache-2.0
"""Strangers at the port where members meet."""
import os
import resource
import socket
import ssl
import time

import pytest

from lab_raftds import Peer, cluster, put, wait  # noqa: F401


def test_connections_wait_during_descriptor_exhaustion_and_are_then_accepted(cluster):
    cluster.grow(2)
    one, two = cluster.nodes
    wait(lambda: put(two, "before", 1)["succeeded"])
    rpc = one.rpc()
    assert rpc.call("cluster.status")["initialised"]  # accepted, before there is no descriptor left
    pid = one.process.pid
    before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE,
                     (len(os.listdir("/proc/%d/fd" % pid)), before[1]))
    host, port = one.address.split(":")
    waiting = [socket.create_connection((host, int(port)), timeout=60) for _ in range(8)]
    for _ in range(20):  # it goes on with what it has
        assert rpc.call("cluster.status")["initialised"]
    resource.prlimit(pid, resource.RLIMIT_NOFILE, before)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    for plain in waiting:  # the ones that came then, not new ones
        with context.wrap_socket(plain) as tls:
            assert tls.version() == "TLSv1.3"
    wait(lambda: put(two, "after", 1)["succeeded"])


def test_idle_unauthenticated_connections_do_not_block_the_peer_port(cluster):
    cluster.grow(2)
    one, two = cluster.nodes
    wait(lambda: put(two, "before", 1)["succeeded"])
    host, port = one.address.split(":")
    held = [socket.create_connection((host, int(port)), timeout=60) for _ in range(300)]
    two.kill()
    two.start()
    wait(lambda: two.rpc().call("cluster.status")["initialised"])
    wait(lambda: put(two, "through", 1)["succeeded"])
    peer = Peer(one)
    peer.hello()
    assert peer.recv()[1] == "raft.hello"
    for plain in held:
        plain.close()


def test_response_uses_the_connection_of_the_request(cluster):
    """Right after a network returns it may be the only one that has connected again."""
    cluster.grow(2)
    one, two = cluster.nodes
    two.kill()
    peer = Peer(one, two)
    peer.hello(host="n2", cluster_id=one.status()["cluster_id"])
    ask = {"id": 7, "method": "exec.open", "identity": "x", "params": b"\x80"}
    peer.send([2, "raft.ask", [{"id": 0, "event": ask}]])
    while (message := peer.recv())[1] != "raft.told":
        pass
    told = message[2][0]["event"]
    assert told["id"] == 7 and told["end"] and "runtimed is not running" in told["error"]


def test_unauthenticated_peer_is_limited_to_one_small_request(cluster):
    cluster.grow(1)
    one = cluster.nodes[0]
    peer = Peer(one)
    peer.hello()
    assert peer.recv()[1] == "raft.hello"
    peer.send(*[[0, n, "raft.join", [{
        "host": "x", "secret": "0" * 64, "request": "none", "version": "0.1.0",
        "clock": int(time.time() * 1000), "peer_addr": "127.0.0.9:7001"}]] for n in range(50)])
    answers = []
    while (answer := peer.recv()) is not None:
        answers.append(answer)
    assert len(answers) == 1 and answers[0][2]["code"] == "token_invalid", answers
    peer = Peer(one)
    with pytest.raises((ConnectionError, ssl.SSLError)):
        # a frame of 5 MB whose end never comes
        peer.sock.sendall(b"\x93\x02\xaaraft.hello\x91\xc6\x00\x50\x00\x00" + b"x" * 5000000)
        while peer.sock.recv(1):
            pass
        pytest.fail("all of it was taken")
