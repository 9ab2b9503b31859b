# SPDX-License-Identifier: Apache-2.0
"""IPv6 for containers: networks with enable_ipv6, and addresses in the compose file."""
import os
import subprocess
from ipaddress import ip_address

import msgpack
import pytest

from conditions import advised
from jacorpc import Rpc
from lab import JACO, Host, sh, wait_for, write_manifest
from lab_cluster import Cluster

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and an engine")

LAN = """services:
  dns:
    image: jaco/test:1
    networks:
      lan: {ipv4_address: 10.42.42.53, ipv6_address: "fd12:3456:789a::53"}
  web: {image: "jaco/test:1", networks: [lan]}
networks:
  lan:
    enable_ipv6: true
    ipam: {config: [{subnet: 10.42.42.0/24}, {subnet: "fd12:3456:789a::/64"}]}
"""
SILENT = """services:
  web: {image: "jaco/test:1"}
  db: {image: "jaco/test:1", networks: [inner]}
networks: {inner: {internal: true}}
"""
OUTSIDE, PREFIX = "2001:db8:f::1", "2001:db8:a::"
PLAIN = """services:
  web: {image: "jaco/test:1"}
  old: {image: "jaco/test:1", networks: [v4]}
networks: {default: {enable_ipv6: true}, v4: {}}
"""


@pytest.fixture(scope="module")
def alone():
    h = Host("alone")     # n1 is the other one
    try:
        h.start()
        h.init()
        yield h
    finally:
        h.close()


@pytest.fixture(scope="module")
def ipv6_only():
    """A node with an IPv6 default route from a router's advertisement, and none of IPv4."""
    with Cluster(count=1, join=False) as c:
        for ns, dev, address in ((c.wire.ns, "br0", PREFIX + "ff/64"), (c.wire.ns, "br0", OUTSIDE + "/128"),
                                 (c.n1.ns, "eth0", PREFIX + "1/64")):
            sh("ip", "-n", ns, "addr", "add", address, "dev", dev, "nodad")
        c.wire.advertise()
        wait_for("the default route", lambda: default_route(c.n1))
        c.n1.init()
        yield c


def default_route(host):
    return sh("ip", "-n", host.ns, "-6", "route", "show", "default")


def within(host, replica, *argv):
    """A program of this machine in the container's network."""
    (container,) = host.api.inspected(jaco__replica_id=replica)
    return subprocess.run(["nsenter", "--net=/proc/%d/ns/net" % container["State"]["Pid"], *argv], capture_output=True,
                          text=True)


def reaches(host, replica, address):
    return within(host, replica, "ping", "-c1", "-W2", address).returncode == 0


def fix(host, words=("doctor", "--fix")):
    """Without a trace on this machine, and as if the engine had no network yet."""
    script = ('mount -t tmpfs jaco /etc/sysctl.d; v4=/proc/sys/net/ipv4/ip_forward; before=$(cat $v4); echo 0 >$v4; '
              '"$@" >&2; echo $before >$v4; cat /etc/sysctl.d/*')
    said = sh(*host.enter("unshare", "-m", "sh", "-c", script, "sh", JACO, "--root", host.root, *words))
    assert said == "net/ipv6/conf/eth0/accept_ra = 2\n"


def record(host, key):
    rpc = Rpc(host.root + "/run/jaco.sock")
    try:
        return msgpack.unpackb(rpc.call("kv.get", key=key)["entry"]["value"])
    finally:
        rpc.close()


def addresses(host, replica):
    """(IPv4, IPv6) as the cluster knows them, the second one None without; the engine says the same."""
    (known,) = record(host, "/obs/replica/%s@%s" % (replica, host.name))["generations"][-1]["addresses"]
    (inside,) = host.api.containers(jaco__replica_id=replica)[0]["NetworkSettings"]["Networks"].values()
    assert (inside["IPAddress"], inside["GlobalIPv6Address"]) == (known["address"], known.get("address6", ""))
    return known["address"], known.get("address6")


def test_static_addresses_are_kept_on_a_single_node(alone):
    said = alone.apply(write_manifest(alone, "lan", LAN, "deployment: lan\n"))
    assert "ipv6" not in said
    assert addresses(alone, "lan-dns-0") == ("10.42.42.53", "fd12:3456:789a::53")
    assert addresses(alone, "lan-web-0") == ("10.42.42.2", "fd12:3456:789a::a2a:2a02")
    wait_for("an answer", lambda: reaches(alone, "lan-web-0", "fd12:3456:789a::53"))


def test_network_has_ipv6_only_when_enabled(alone):
    alone.apply(write_manifest(alone, "plain", PLAIN, "deployment: plain\n"))
    subnet = record(alone, "/subnet/plain/_default/alone")
    ipv4, ipv6 = addresses(alone, "plain-web-0")
    assert ipv6.startswith("fd") and int(ip_address(ipv6)) % 2**32 == int(ip_address(ipv4))
    assert subnet["cidr6"].endswith("/120")
    assert "cidr6" not in record(alone, "/subnet/plain/v4/alone")
    assert addresses(alone, "plain-old-0")[1] is None


def test_default_route_from_router_advertisement_is_kept(ipv6_only):
    """Linux ignores advertisements once an engine has switched on forwarding, unless it is told not to."""
    n1 = ipv6_only.n1
    n1.apply(write_manifest(n1, "silent", SILENT, "deployment: silent\n"))
    assert addresses(n1, "silent-web-0")[1] is None
    alarm = wait_for("the alarm", lambda: n1.condition("address_clash", node="n1"))
    fix(n1, advised(alarm, "jaco doctor")[1:])
    n1.do(*advised(alarm, "jaco stop")[1:])
    n1.do(*advised(alarm, "jaco start")[1:])
    assert addresses(n1, "silent-web-0")[1] and default_route(n1)
    wait_for("the end of the alarm", lambda: not n1.condition("address_clash"))


def test_containers_on_an_ipv6_only_node_reach_external_hosts(ipv6_only):
    """But not from an internal network."""
    wait_for("an answer", lambda: reaches(ipv6_only.n1, "silent-web-0", OUTSIDE))
    assert not reaches(ipv6_only.n1, "silent-db-0", OUTSIDE)
    ipv6_only.wire.advertise(lifetime_s=0)
    wait_for("the router to be believed", lambda: not default_route(ipv6_only.n1))
