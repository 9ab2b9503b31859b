# SPDX-License-Identifier: Apache-2.0
"""The test packets of jaco-fwd-nft agree with real connections, and each command that it suggests cures its fault."""
import os
import shutil

import pytest

from fwd_lab import CLUSTER, Host, Lab, Netns, six, tcp_passes
from test_isolation import FAIL_S

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

CONTAINER, NEIGHBOUR, ROUTER = "10.210.0.2", "10.210.0.3", "198.51.100.9"


class Node:
    """A host with two containers in one network, and a router."""

    def __init__(self, lab):
        self.lab, self.host = lab, Host(lab, "n1")
        self.do = self.host.ns.do
        self.host.bridge("jaco-web", "10.210.0.1")
        self.container = self.host.container("jaco-web", CONTAINER)
        self.host.container("jaco-web", NEIGHBOUR)
        self.router = Netns("router")
        lab.closers.append(self.router)
        self.host.ns.ip("link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", self.router.name)
        lab.address(self.host.ns, "eth0", "198.51.100.1")
        lab.address(self.router, "eth0", ROUTER)
        for of in (str, six):
            self.host.ns.ip("route", "add", "default", "via", of(ROUTER))
        self.host.store.change(dict([
            ("/cluster/meta", CLUSTER), lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web"),
            ("/obs/replica/shop-web-0@n1", {
                "id": "shop-web-0", "deployment": "shop", "service": "web", "host": "n1", "generations": [
                    {"generation": 1, "state": "running", "since": 1,
                     "addresses": [{"network": "web", "address": CONTAINER, "address6": six(CONTAINER)}]}]})]))

    def test(self):
        """The code of the fault and its values."""
        error, result = self.host.call("fwd.test")
        assert error is None and result["bridge"] == "jaco-web"
        fault = result.get("fault", {})
        return fault.get("code"), fault.get("values", {})

    def reaches(self, address):
        return tcp_passes(self.container, address, timeout=10 * FAIL_S)

    def reported(self):
        return self.host.firewall().get("obstacle_fault", {}).get("code")


@pytest.fixture(name="node")
def fixture_node():
    lab = Lab(ipv6=True)
    try:
        yield Node(lab)
    finally:
        lab.close()


def test_packets_reach_nobody_and_leave_nothing(node):
    node.host.ns.ip("link", "set", "eth0", "mtu", "9000")
    for port in node.host.ns.ip("-br", "link", "show", "master", "jaco-web").splitlines():
        node.host.ns.ip("link", "set", port.split("@")[0], "mtu", "9000")
    node.host.start()
    for ns in (node.router, node.container):
        ns.do("nft", "table inet seen { chain every { type filter hook prerouting priority 0; "
                     "tcp dport 443 counter; }; }")
    before = node.host.ns.ip("link"), node.host.ns.ip("route"), node.do("nft", "list", "tables")
    assert node.test() == (None, {})
    assert (node.host.ns.ip("link"), node.host.ns.ip("route"), node.do("nft", "list", "tables")) == before
    assert "dport=443" not in node.do("conntrack", "-L")
    for ns in (node.router, node.container):
        assert "packets 0 " in ns.do("nft", "list", "table", "inet", "seen")


@pytest.mark.parametrize("firewall,of", [
    ("iptables -P FORWARD DROP", str),
    ("ip6tables -P FORWARD DROP", six),
    ("nft 'table inet filter { chain forward { type filter hook forward priority 0; policy drop; }; }'", str),
    ("ufw --force enable", str),
])
def test_dropping_policy_is_reported_until_its_remedy_is_run(node, firewall, of):
    files = shutil.copytree("/etc/ufw", os.path.join(node.lab.dir, "ufw"))

    def run(script):
        node.do("unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/ufw && ' + script, files)
    node.host.start()
    run(firewall)
    assert not node.reaches(of(ROUTER))
    node.host.wait(lambda: node.reported() == "forward_policy", "the report")
    run(node.test()[1]["script"])
    assert node.reaches(of(ROUTER)) and node.reaches(of(NEIGHBOUR))
    node.host.wait(lambda: not node.reported(), "the end of the report")


def test_rule_that_limits_the_way_out_is_shown_but_not_reported(node):
    node.host.start()
    node.do("nft", "table ip own { chain out { type filter hook forward priority 0; oifname eth0 reject; }; }")
    for _ in range(2):
        code, values = node.test()
    assert (code, values["table"], values["chain"]) == ("forward_rule", "own", "out")
    assert node.host.call("fwd.test")[1]["may_be_intended"] and not node.reported()
    node.do("nft", "delete rule ip own out handle " + values["handle"])
    assert node.test() == (None, {})


@pytest.mark.parametrize("firewall,expected", [
    ("nft 'table bridge own { chain every { type filter hook forward priority 0; drop; }; }'", "forward_"),
    ("ip link set jaco-web type bridge nf_call_iptables 1 && iptables-legacy -P FORWARD DROP", "forward_lost"),
])
def test_filter_between_containers_is_reported(node, firewall, expected):
    node.host.start()
    node.do("sh", "-c", firewall)
    assert not node.reaches(NEIGHBOUR)
    code, values = node.test()
    assert code.startswith(expected) and values["whom"] == "each other"
    node.host.store.wait(lambda: node.reported() == code, 90, "the report")     # a missing packet needs ten tests


def test_table_that_admits_the_outside_fails_both_tests(node):
    """It trusts the mesh, so a mesh with the name of the test's device lets the packet in."""
    def start_with_mesh(name, **options):
        with open(node.host.root + "/jacod.yaml", "w", encoding="ascii") as file:
            file.write("node_name: n1\nipam_pool: 10.210.0.0/16\nwg_interface: %s\n" % name)
        node.host.start(**options)
    start_with_mesh("jaco.outside")
    assert node.test()[0] == "containers_open"
    node.host.kill()
    start_with_mesh("jaco-selftest3", wait=False, options=["--selftest=packets"])
    node.host.wait(lambda: node.host.firewall().get("code") == "isolation_self_test_failed", "the failure")


def test_self_test_fails_for_a_blocked_path_but_lets_containers_start(node):
    node.do("iptables", "-P", "FORWARD", "DROP")
    node.host.start(options=["--selftest=packets"])
    assert "self-test failed" in node.host.text_of_log() and "self-test passed" not in node.host.text_of_log()
