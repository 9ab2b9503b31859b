# SPDX-License-Identifier: Apache-2.0
"""The ways between hosts as providers have them: an address that changes, packets that may not be large, and
nobody who says so."""
import contextlib
import os

import pytest
from lab import Host, sh, wait_for, write_manifest
from lab_cluster import Cluster
from lab_net import boxes, expect_matrix, verdicts

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

COMPOSE = "services: {a: {image: 'jaco/test:1', expose: ['8080']}}\n"


@pytest.fixture(scope="module")
def pair():
    with Cluster(2) as c:
        c.n1.apply(write_manifest(c.n1, "shop", COMPOSE, "deployment: shop\nservices: [{name: a, replicas: 2}]\n"))
        yield c


FAR = """services:
  web: {image: "jaco/hello:1", expose: ["8080"]}
  db: {image: "jaco/test:1", volumes: ["data:/data"]}
volumes: {data: {}}
"""
FAR_JACO = ("deployment: far\nacme: off\nservices: [{name: web, replicas: 2}]\n"
            "routes: [{domain: far.localhost, service: web, port: 8080}]\n")


def test_traffic_passes_a_path_mtu_black_hole(pair):
    """Nobody says so.  What passes: an image, the data of a service, and answers to visitors of the other node;
    those also where the interfaces themselves take no more than 1280 bytes."""
    pair.wire.hole(1400, "n1", "n2")
    pair.n1.images("hello")
    pair.n1.apply(write_manifest(pair.n1, "far", FAR, FAR_JACO))
    assert set(pair.where("far/web").values()) == {"n1", "n2"}
    host, db = pair.container("far-db-0")
    host.exec(db, "sh", "-c", "head -c 3000000 /dev/urandom >/data/f")
    written = host.exec(db, "md5sum", "/data/f")
    pair.n1.do("volume", "move", "far/data", "n2" if host is pair.n1 else "n1")
    now, db = pair.container("far-db-0")
    assert now is not host and now.exec(db, "md5sum", "/data/f") == written
    for mtu in (1500, 1280):
        for host in pair:
            sh("ip", "-n", host.ns, "link", "set", "dev", "eth0", "mtu", str(mtu))
        for host in list(pair) * 4:
            wait_for("a large answer", lambda: len(host.http("far.localhost", "/bytes?n=300000")[1]) == 300000)


def readdress(host, new, *old):
    for address in old:
        sh("ip", "-n", host.ns, "addr", "del", address + "/24", "dev", "eth0")
    if new:
        sh("ip", "-n", host.ns, "addr", "add", new + "/24", "dev", "eth0")


def test_node_address_change_restarts_no_container(pair):
    """Another lease of DHCP, then none, then one again."""
    every = boxes(pair, "shop")
    started = [b.host.api.inspect(b.container)["State"]["StartedAt"] for b in every]

    def settled(address):
        wait_for("the new address", lambda: pair.members()["n2"]["peer_addr"] == address + ":7001")
        pair.wait_state("n2", "ready")
        wait_for("the mesh", lambda: {r["verdict"] for r in verdicts(pair).values()} <= {"ok", "lossy"})
        expect_matrix(every, every)
        for host in pair:
            wait_for("all to be well", lambda: "all is well" in host.do("status"))
    readdress(pair.n2, "10.99.0.22", "10.99.0.2")
    settled("10.99.0.22")
    readdress(pair.n2, None, "10.99.0.22")
    wait_for("n2 to tell what is missing", lambda: "no longer has the address 10.99.0.22" in
             pair.n2.jaco("status").stdout)
    wait_for("n1 to miss it", lambda: pair.n1.condition("node_unreachable", node="n2"))
    readdress(pair.n2, "10.99.0.23")
    settled("10.99.0.23")
    # one that is written, and comes later than the daemons
    pair.n2.stop()
    with open(pair.n2.root + "/jacod.yaml", "a") as f:
        f.write("cluster_addr: 10.99.0.24:7001\n")
    pair.n2.start()
    wait_for("n2 to tell what is missing", lambda: "no longer has the address 10.99.0.24; set cluster_addr" in
             pair.n2.jaco("status").stdout)
    readdress(pair.n2, "10.99.0.24", "10.99.0.23")
    settled("10.99.0.24")
    assert [b.host.api.inspect(b.container)["State"]["StartedAt"] for b in every] == started


@pytest.fixture
def newcomer(pair):
    """A server without IPv4."""
    with contextlib.closing(Host("n3", "10.99.0.3", (), 'cluster_addr: "[fd00:99::3]:7001"\n', pair.wire)) as host:
        readdress(host, None, host.address)
        sh("ip", "-n", host.ns, "addr", "add", "fd00:99::3/64", "dev", "eth0", "nodad")
        host.start()
        yield host


def test_members_move_to_ipv6_one_after_the_other(pair, newcomer):
    """Only then can a server join that has nothing else; no container notices."""
    refused = newcomer.jaco("node", "join", pair.n1.do("node", "issue-join-token", "-o", "name").strip())
    assert refused.returncode and "Set cluster_addr to the same address family" in refused.stderr, refused
    every = boxes(pair, "shop")
    started = [b.host.api.inspect(b.container)["State"]["StartedAt"] for b in every]
    for i, host in enumerate(pair, 1):
        sh("ip", "-n", host.ns, "addr", "add", "fd00:99::%d/64" % i, "dev", "eth0", "nodad")
    for i, host in enumerate(pair, 1):
        host.stop()
        with open(host.root + "/jacod.yaml") as f:
            lines = [line for line in f if not line.startswith("cluster_addr:")]
        with open(host.root + "/jacod.yaml", "w") as f:
            f.write("".join(lines) + 'cluster_addr: "[fd00:99::%d]:7001"\n' % i)
        host.start()
        wait_for("the new address", lambda: pair.members()[host.name]["peer_addr"] == "[fd00:99::%d]:7001" % i)
        pair.wait_state(host.name, "ready")
        wait_for("the mesh", lambda: {r["verdict"] for r in verdicts(pair).values()} <= {"ok", "lossy"})
        expect_matrix(every, every)
    assert [b.host.api.inspect(b.container)["State"]["StartedAt"] for b in every] == started
    wait_for("WireGuard to use IPv6", lambda: all(
        r["endpoint"].startswith("[fd00:99::") for r in verdicts(pair).values()))
    for host in pair:  # larger packets are lost over IPv4 only
        sh("ip", "-n", pair.wire.ns, "link", "set", "dev", host.name, "mtu", "1700")
        sh("ip", "-n", host.ns, "link", "set", "dev", "eth0", "mtu", "1700")
    wait_for("the larger packets of this path", lambda: {r["mtu"] for r in verdicts(pair).values()} == {1620})
    pair.join(newcomer)
    wait_for("its paths", lambda: [r["verdict"] in ("ok", "lossy") for r in verdicts(pair).values()] == [True] * 6)
