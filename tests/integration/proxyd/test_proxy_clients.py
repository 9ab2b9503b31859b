# SPDX-License-Identifier: Apache-2.0
"""The client address that a container behind a published port sees: jaco-proxyd connects, and the answers return by
the routing of jaco-fwd-nft."""
import hashlib
import selectors
import socket
import threading
import time

import pytest

from fake_raftd import FakeRaftd
from fwd_lab import Netns
from lab_daemon import Daemon
from lab_proxy import LIMIT
from test_proxy_auth import metric
from test_proxy_daemon import node, put_replica  # noqa: F401 - the fixture
from test_proxy_ports import LAN, host  # noqa: F401 - the fixture

PORT, TARGET = 8053, 53
CLIENT, CLIENT6 = "192.0.2.99", "fd00::99"
INSIDE, INSIDE6 = "172.28.1.7", "fd5c::107"  # as written in a manifest, outside the pool
CLUSTER = "6a9f4b0e-7a43-4c1e-9a38-0d8f4b1c2d3e"
GATEWAYS = ["172.28.1.1", "fd5c::101"]


class Seen(threading.Thread):
    """Answers TCP and UDP in a network namespace with the address of who asks."""

    def __init__(self, ns, address):
        super().__init__(daemon=True)
        self.sel, self.is_over = selectors.DefaultSelector(), threading.Event()
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            with ns:
                sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.bind((address, TARGET))
            if kind == socket.SOCK_STREAM:
                sock.listen()
            self.sel.register(sock, selectors.EVENT_READ, kind)
        self.start()

    def run(self):
        while not self.is_over.is_set():
            for key, _ in self.sel.select(0.1):
                if key.data == socket.SOCK_STREAM:
                    sock, who = key.fileobj.accept()
                    sock.recv(9)
                    sock.send(who[0].encode())
                    sock.close()
                else:
                    _, who = key.fileobj.recvfrom(100)
                    key.fileobj.sendto(who[0].encode(), who)
        for key in list(self.sel.get_map().values()):
            key.fileobj.close()

    def close(self):
        self.is_over.set()
        self.join()


def attach(host, bridge, name, addresses, gateways=()):
    """A machine, or a container, at a bridge of the host."""
    ns = Netns(name)
    host.ip("link", "add", "v" + name, "type", "veth", "peer", "name", "eth0", "netns", ns.name)
    host.ip("link", "set", "v" + name, "master", bridge, "up")
    ns.ip("link", "set", "eth0", "up")
    for address in addresses:
        ns.ip("address", "add", address, "dev", "eth0", *["nodad"] * (":" in address))
    for gateway in gateways:
        ns.ip("route", "add", "default", "via", gateway)
    return ns


@pytest.fixture
def world(host, node):  # noqa: F811
    """A client in the host's LAN, a published port and the container behind it, with the real firewall."""
    store, made = node.store, []
    host.sysctl("net/ipv6/conf/default/accept_dad", 0)  # its addresses are ready at once
    host.ip("link", "add", "jaco-t", "type", "bridge")
    host.ip("link", "set", "jaco-t", "up")
    for gateway in GATEWAYS:
        host.ip("address", "add", gateway + ("/120" if ":" in gateway else "/24"), "dev", "jaco-t")
    made.append(attach(host, "lan0", "o", [CLIENT + "/24", CLIENT6 + "/64"]))
    made.append(attach(host, "jaco-t", "c", [INSIDE + "/24", INSIDE6 + "/120"], GATEWAYS))
    store.put("/cluster/meta", {"id": CLUSTER, "name": "c", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    store.put("/subnet/shop/default/n1", {
        "deployment": "shop", "network": "default", "host": "n1", "cidr": "172.28.1.0/24", "gateway": "172.28.1.1",
        "bridge": "jaco-t", "scope": 1, "cidr6": "fd5c::100/120"})
    for protocol in ("udp", "tcp"):
        store.put("/tcproute/%d/%s" % (PORT, protocol), {
            "port": PORT, "protocol": protocol, "deployment": "shop", "service": "web", "target_port": TARGET})
    raftd = FakeRaftd(node.raftd.run, "n1", store, roles=("fwd-nft",))
    firewall = Daemon("fwd-nft", node.root, config=None).start()
    try:
        store.wait(lambda: (store.get("/obs/node/n1/firewall") or {}).get("clients"), why="the way back")
        yield made
    finally:
        firewall.kill()
        raftd.close()
        for ns in made:
            ns.close()


def put_container(node, address6=INSIDE6):  # noqa: F811
    put_replica(node.store, 0, INSIDE)
    replica = node.store.get("/obs/replica/shop-web-0@n1")
    replica["generations"][0]["addresses"][0]["address6"] = address6
    node.store.put("/obs/replica/shop-web-0@n1", replica)


def ask(ns, kind, address, source=None):
    """Whom a container sees; "": no container is asked."""
    with ns:
        sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
    with sock:
        sock.settimeout(LIMIT)
        if source:
            sock.bind((source, 0))
        try:
            sock.connect((address, PORT))
            sock.send(b"x")
            return sock.recv(100).decode()
        except ConnectionError:
            return ""


KINDS = (socket.SOCK_STREAM, socket.SOCK_DGRAM)


def test_a_container_sees_clients_of_both_families(world, node):  # noqa: F811
    client, container = world
    put_container(node)
    server = Seen(container, "::")
    node.daemon.wait(lambda: ask(client, KINDS[0], LAN[2]) == CLIENT6, LIMIT, "the client's IPv6 address")
    for kind in KINDS:
        assert {ask(client, kind, LAN[2]) for _ in range(20)} == {CLIENT6}
        assert ask(client, kind, LAN[0]) == "::ffff:" + CLIENT
    server.close()


def test_a_program_that_listens_on_ipv4_only_answers_ipv6_clients(world, node):  # noqa: F811
    """From an address of the node; and the client's own once the program listens on IPv6 as well."""
    client, container = world
    put_container(node)
    server = Seen(container, INSIDE)
    node.daemon.wait(lambda: ask(client, KINDS[0], LAN[2]), LIMIT, "an answer")
    for kind in KINDS:
        assert {ask(client, kind, LAN[2]) for _ in range(20)} == {"172.28.1.1"}
        assert ask(client, kind, LAN[0]) == CLIENT
    server.close()
    with client:
        waiting = [socket.create_connection((LAN[0], PORT)) for _ in range(20)]
    for sock in waiting:
        sock.send(b"x")     # the server reads from one connection at a time
    node.daemon.wait(lambda: metric(node, "waiting") == 20, LIMIT, "each worker finds that nobody listens")
    server = Seen(container, "::")
    assert {ask(client, KINDS[0], LAN[2]) for _ in range(20)} == {CLIENT6}
    for sock in waiting:
        sock.close()
    server.close()


def test_a_container_without_ipv6_answers_ipv6_clients(world, node):  # noqa: F811
    client, container = world
    put_replica(node.store, 0, INSIDE)
    server = Seen(container, "::")
    node.daemon.wait(lambda: ask(client, KINDS[0], LAN[2]), LIMIT, "an answer")
    for kind in KINDS:
        assert {ask(client, kind, LAN[2]) for _ in range(20)} == {"::ffff:172.28.1.1"}
    server.close()


def test_dropped_container_ipv6_falls_back_to_ipv4_after_one_attempt(world, node):  # noqa: F811
    client, container = world
    container.do("nft", "add table ip6 t; add chain ip6 t in { type filter hook input priority 0; policy drop; }")
    put_container(node)
    server = Seen(container, "::")
    node.daemon.wait(lambda: ask(client, KINDS[0], LAN[0]) == "::ffff:" + CLIENT, LIMIT, "an answer")
    begin = time.monotonic()
    assert {ask(client, KINDS[0], LAN[2]) for _ in range(20)} == {"::ffff:172.28.1.1"}
    assert time.monotonic() - begin < 5  # each worker tries it once
    server.close()


def test_published_port_is_reachable_from_the_same_container_network(host, world, node):  # noqa: F811
    """By way of the node: they would not know an answer that comes from the container itself."""
    neighbour = attach(host, "jaco-t", "n", ["172.28.1.8/24", "fd5c::108/120"], GATEWAYS)
    put_container(node)
    server = Seen(world[1], "::")
    node.daemon.wait(lambda: ask(world[0], KINDS[0], LAN[2]) == CLIENT6, LIMIT, "an answer")
    for kind in KINDS:
        assert [ask(neighbour, kind, gateway) for gateway in GATEWAYS] == ["::ffff:172.28.1.1"] * 2
    server.close()
    neighbour.close()


def test_containers_of_other_nodes_appear_with_the_gateway_address(host, world, node):  # noqa: F811
    """They are known by the prefix of the cluster."""
    prefix = "fd" + hashlib.sha256(CLUSTER.encode()).hexdigest()[:10]
    far = "%s:%s:%s::af4:909" % (prefix[:4], prefix[4:8], prefix[8:])
    world[0].ip("address", "add", far, "dev", "eth0", "nodad")
    host.ip("route", "add", far, "dev", "lan0")
    put_container(node)
    server = Seen(world[1], "::")
    node.daemon.wait(lambda: ask(world[0], KINDS[0], LAN[2]) == CLIENT6, LIMIT, "the client's address")
    assert {ask(world[0], KINDS[0], LAN[2], far) for _ in range(20)} == {"::ffff:172.28.1.1"}
    server.close()


def test_ipv6_routing_rules_exist_only_while_containers_have_ipv6(host, world, node):  # noqa: F811
    assert all("fwmark 0x4a414343" in host.ip(family, "rule") for family in ("-4", "-6"))
    subnet = node.store.get("/subnet/shop/default/n1")
    del subnet["cidr6"]
    node.store.put("/subnet/shop/default/n1", subnet)
    node.daemon.wait(lambda: "fwmark" not in host.ip("-6", "rule"), LIMIT, "the rule is removed")
    assert "fwmark 0x4a414343" in host.ip("-4", "rule")
    assert host.ip("-6", "route", "show", "table", str(0x4a414343)) == ""
