# SPDX-License-Identifier: Apache-2.0
"""Members of different versions on the observed plane: what one does not know does not hurt it."""
import collections
import socket
import ssl
import threading
import time

import msgpack
import pytest

from lab_raftds import Cluster, Peer, voters, wait
from levels import LEVEL


class StandIn:
    """Takes the place of a member that was stopped, with its key, at its address; keeps what it hears of whom."""

    def __init__(self, node):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.load_cert_chain(node.root + "/lib/raftd/node.crt", node.root + "/lib/raftd/node.key")
        host, port = node.address.split(":")
        self.hello = {"protocol": 1, "version": "9", "host": node.name, "knows": LEVEL + 1}
        self.listener = context.wrap_socket(socket.create_server((host, int(port))), server_side=True)
        self.heard, self.socks = collections.defaultdict(set), [self.listener]
        self.is_closed = False
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while not self.is_closed:
            try:
                sock = self.listener.accept()[0]
            except OSError:     # who called has hung up before a word
                continue
            threading.Thread(target=self.listen, args=(sock,), daemon=True).start()

    def listen(self, sock):
        self.socks.append(sock)
        if self.is_closed:      # meanwhile; its caller would stay with this one
            sock.close()
            return
        unpacker = msgpack.Unpacker(raw=False, max_buffer_size=1 << 26)
        event, host = dict(self.hello, clock=int(time.time() * 1000)), None
        sock.sendall(msgpack.packb([2, "raft.hello", [{"id": 0, "event": event}]]))
        try:
            for data in iter(lambda: sock.recv(65536), b""):
                unpacker.feed(data)
                for message in unpacker:
                    if message[0] != 2:     # a question
                        continue
                    if message[1] == "raft.hello":
                        host = message[2][0]["event"]["host"]
                    elif message[1] == "raft.gossip":
                        self.heard[host].update(r["key"] for r in message[2][0]["event"]["records"])
        except OSError:
            pass

    def close(self):
        self.is_closed = True
        for sock in self.socks:
            try:
                sock.shutdown(socket.SHUT_RDWR)     # wakes who waits for it
            except OSError:
                pass
            sock.close()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    made = Cluster(tmp_path_factory.mktemp("versions")).grow(3)
    wait(lambda: voters(made.nodes[0]) == ["n1", "n2", "n3"])
    made.nodes[2].stop()
    yield made
    made.stop()


def test_unknown_record_kinds_are_forwarded_silently(cluster):
    one, two, three = cluster.nodes
    member = StandIn(three)
    told, asked = [Peer(node, three) for node in (one, two)]
    for peer in (told, asked):
        peer.hello(host="n3", cluster_id=one.status()["cluster_id"])
    told.send([2, "raft.gossip", [{"id": 0, "event": {"records": [
        {"key": "/obs/node/n3/weather", "owner": "n3", "incarnation": 1 << 50, "sequence": 1, "value": b"rain"}]}}]])

    def has_two():
        """It answers who has nothing with all it has."""
        asked.send([2, "raft.digest", [{"id": 0, "event": {"answer": True}}]])
        return "/obs/node/n3/weather" in member.heard["n2"]
    try:
        wait(has_two)
    finally:
        member.close()
    for node in (one, two):
        entries = node.rpc("hookd").call("kv.range", prefix="/obs/node/n3/").get("entries", [])
        assert not any("weather" in entry["key"] for entry in entries)
        with open(node.root + "/raftd.log", encoding="utf-8") as log:
            assert "observed record rejected" not in log.read()
