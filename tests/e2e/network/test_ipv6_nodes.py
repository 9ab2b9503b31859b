# SPDX-License-Identifier: Apache-2.0
"""IPv6 between containers on different nodes: their names, and packets through the mesh."""
import os
import subprocess

import pytest

from lab import sh, wait_for, write_manifest
from lab_cluster import Cluster
from lab_net import verdicts

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and engines")

APP = """services:
  web:
    image: jaco/test:1
    deploy: {replicas: 2}
networks: {default: {enable_ipv6: true}}
"""


@pytest.fixture(scope="module")
def cluster():
    with Cluster(count=2) as c:
        for name in ("shop", "blog"):
            c.n1.apply(write_manifest(c.n1, name, APP, "deployment: %s\n" % name))
        yield c


def resolve(cluster, replica, name):
    """The IPv6 addresses that its container gets for @name."""
    host, container = cluster.container(replica)
    _, out = host.exec(container, "/bin/nslookup", "-type=aaaa", name)
    return {line.split()[-1] for line in out.splitlines() if line.startswith("Address") and " fd" in line}


def reaches(cluster, replica, address):
    host, container = cluster.container(replica)
    return host.exec(container, "/bin/ping", "-6", "-c1", "-W2", address)[0] == 0


def test_a_service_is_reached_over_ipv6_on_the_other_node(cluster):
    assert set(cluster.where("shop/web").values()) == {"n1", "n2"}
    wait_for("both replicas", lambda: len(resolve(cluster, "shop-web-0", "web.shop")) == 2)
    (other,) = resolve(cluster, "shop-web-0", "shop-web-1.shop")
    wait_for("an answer", lambda: reaches(cluster, "shop-web-0", other))
    assert resolve(cluster, "blog-web-0", "web.shop") == set()


def test_other_deployments_are_unreachable_over_ipv6(cluster):
    for blog in ("blog-web-0", "blog-web-1"):
        for shop in ("shop-web-0", "shop-web-1"):
            (address,) = resolve(cluster, shop, shop + ".shop")
            assert reaches(cluster, shop, address) and not reaches(cluster, blog, address), (blog, shop)


SINK = """
import socket
server = socket.create_server(("::", 9999), family=socket.AF_INET6)
print("up", flush=True)
connection, n = server.accept()[0], 0
connection.settimeout(60)
while data := connection.recv(65536):
    n += len(data)
print(n)
"""
SIZE = 10 * 1000 * 1000
SOURCE = """
import socket, sys
socket.create_connection((sys.argv[1], 9999), 60).sendall(bytes(%d))
""" % SIZE


def python(cluster, replica, code, *argv):
    """Runs with the network of its container."""
    host, container = cluster.container(replica)
    pid = host.api.call("GET", "/containers/%s/json" % container)["State"]["Pid"]
    return subprocess.Popen(["nsenter", "--net=/proc/%d/ns/net" % pid, "/usr/bin/python3", "-c", code, *argv],
                            stdout=subprocess.PIPE, text=True)


def test_tcp_works_with_an_asymmetric_path_mtu(cluster):
    """1320 bytes leave less in the tunnel than the 1280 that ICMPv6 can tell."""
    where = {node: replica for replica, node in cluster.where("shop/web").items()}
    for host in cluster:    # a veth pair would pass many segments as one large packet
        sh("ip", "-n", host.ns, "link", "set", "dev", "eth0", "gso_max_segs", "1")
    cluster.wire.drop('iifname "n1" oifname "n2" ip length > 1320')
    wait_for("the MTU", lambda: 1200 <= verdicts(cluster)[("n1", "n2")].get("mtu", 0) <= 1260)
    assert verdicts(cluster)[("n2", "n1")]["mtu"] == 1420
    for source, target in (("n1", "n2"), ("n2", "n1")):
        (address,) = resolve(cluster, where[target], where[target] + ".shop")
        sink = python(cluster, where[target], SINK)
        assert sink.stdout.readline() == "up\n"
        sender = python(cluster, where[source], SOURCE, address)
        try:
            assert sink.communicate(timeout=120)[0] == "%d\n" % SIZE, (source, target)
        finally:
            for process in (sink, sender):
                process.kill()
                process.wait()
