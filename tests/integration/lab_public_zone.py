# SPDX-License-Identifier: Apache-2.0
"""The surroundings of one dnsd that serves a public zone: its configuration, its store and its clients."""
import socket

from dnslib import A, LIMIT, Message, query, read_framed, send_framed
from fake_raftd import FakeRaftd, Store
from ports import free_port
from waiting import wait_for

ZONE, ADDRESS = "edge.example.com", "127.0.0.11"


class PublicZone:
    def __init__(self, root):
        self.port, self.store = free_port(), Store()
        self.arguments = ["--root", str(root), "--port", str(self.port)]
        (root / "jacod.yaml").write_text("node_name: n1\ndns: {public_addresses: [%s], forwarders: ['127.0.0.1:%d']}\n"
                                         % (ADDRESS, free_port()))
        self.raftd = FakeRaftd(str(root / "run"), "n1", self.store, roles=("dnsd",))
        self.put_node(1)
        self.store.put("/obs/node/n1/ingress", {"generation": 1, "listeners": ["0.0.0.0:80"]})
        self.turn_on()

    def turn_on(self):
        self.store.put("/cluster/domain", {"name": ZONE, "serial": 7})

    def put_node(self, number, intent="active"):
        self.store.put("/node/n%d" % number, {"host": "n%d" % number, "raft_id": number, "intent": intent})

    def put_peer(self, number, **report):
        address = "127.0.0.%d" % (10 + number)
        self.put_node(number)
        self.store.put("/obs/node/n%d/edge" % number, dict(report, generation=1, addresses=[address], serving=True))
        return address

    def report(self):
        return self.store.get("/obs/node/n1/edge") or {}

    def connect(self, kind):
        sock = socket.socket(socket.AF_INET, kind)
        sock.settimeout(LIMIT)
        sock.connect((ADDRESS, self.port))
        return sock

    def ask_udp(self, message):
        with self.connect(socket.SOCK_DGRAM) as sock:
            sock.send(message)
            return Message(sock.recv(4096))

    def ask(self, name=ZONE, qtype=A):
        with self.connect(socket.SOCK_STREAM) as sock:
            send_framed(sock, query(name, qtype))
            return read_framed(sock)

    def wait_for_answer(self, *addresses):
        wait_for("the answer", lambda: (got := self.ask()) and set(got.addresses) == set(addresses), LIMIT,
                 not_yet=(ConnectionError,), log=self.report)
