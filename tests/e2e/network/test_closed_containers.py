# SPDX-License-Identifier: Apache-2.0
"""Containers beside a real engine: closed to the server's network, and checked with packets."""
import json
import os
import subprocess
import sys

import pytest

import conditions
from lab import JACO, sh, wait_for, write_manifest
from lab_cluster import NET, Cluster

NEIGHBOUR = NET + "200"
NO_REPLY = 9  # dig's exit status
MAC = "02:42:ac:11:65:43"
COMPOSE = """services:
  db: {image: "jaco/test:1", networks: [back]}
  web: {image: "jaco/test:1", ports: ["8000:8080"], networks: {back: {}, front: {mac_address: "%s"}}}
  peer: {image: "jaco/test:1", networks: [front]}
networks: {back: {internal: true}, front: {}}
""" % MAC
CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 2)"


@pytest.fixture(name="node", scope="module")
def fixture_node():
    """One node, whose neighbour routes the pool to it."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=1) as cluster:
        node = cluster.n1
        node.neighbour = ["nsenter", "--net=/run/netns/" + cluster.wire.ns]
        done = node.try_apply(write_manifest(node, "shop", COMPOSE, "deployment: shop\nacme: off\n"))
        assert done.returncode == 0, done.stderr
        node.applied = done.stdout + done.stderr
        sh(*node.neighbour, "ip", "addr", "add", NEIGHBOUR + "/24", "dev", "br0")
        for service in ("db", "peer"):
            subnet = address_of(node, service).rpartition(".")[0] + ".0/24"
            sh(*node.neighbour, "ip", "route", "add", subnet, "via", node.address)
        yield node


def address_of(node, service):
    return node.replicas("shop/" + service)[0]["address"]


def connects(prefix, address, port):
    return subprocess.run([*prefix, sys.executable, "-c", CONNECT, address, str(port)], capture_output=True,
                          check=False).returncode == 0


def forwarding(node, at_boot="net.ipv4.ip_forward = 1"):
    """The row of jaco doctor, on a machine with that line in /etc/sysctl.d."""
    script = 'mount -t tmpfs jaco /etc/sysctl.d; echo "$0" >/etc/sysctl.d/own.conf; "$@"; true'
    rows = sh(*node.enter("unshare", "-m", "sh", "-c", script, at_boot, JACO, "--root", node.root, "doctor",
                          "-o", "json"))
    return next(row for row in json.loads(rows) if row["check"] == "forwarding")


def test_only_published_ports_are_open_although_the_engine_accepts_everything(node):
    """As in the networks that earlier releases made on Docker 28."""
    for chain in ("ip filter DOCKER-USER", "ip docker-bridges filter-FORWARD"):
        subprocess.run(node.enter("nft", "insert rule %s oifname jaco-* accept" % chain), capture_output=True,
                       check=False)
    for service in ("db", "peer"):
        address = address_of(node, service)
        wait_for(service, lambda address=address: connects(node.enter(), address, 8080))
        assert not connects(node.neighbour, address, 8080)
        assert node.jaco("net", "can", NEIGHBOUR, "shop/" + service).returncode == 1
        assert node.jaco("net", "can", node.address, "shop/" + service).returncode == 0
    assert connects(node.neighbour, node.address, 8000)
    node.probe("shop-peer-0", "ping", NEIGHBOUR)
    assert forwarding(node)["result"] == "ok" and "test packets" in forwarding(node)["message"]


def test_gateway_resolves_no_name_for_other_machines(node):
    gateway = address_of(node, "db").rpartition(".")[0] + ".1"
    done = subprocess.run([*node.neighbour, "dig", "+short", "+time=1", "+tries=1", "@" + gateway, "db"],
                          capture_output=True, text=True, check=False)
    assert done.returncode == NO_REPLY
    assert address_of(node, "db") in node.probe("shop-web-0", "dns", "db")


def test_mac_address_of_a_further_network_is_set_or_warned_of(node):
    networks = node.api.inspect("shop-web-0")["NetworkSettings"]["Networks"].values()
    assert (MAC in [network["MacAddress"] for network in networks]) != ("networks.mac_address" in node.applied)


def test_container_of_docker_itself_reaches_a_published_port(node):
    """Docker 28 drops what another bridge sends to it, so the replica must not see its address."""
    docker = ["docker", "-H", "unix://" + node.socket]
    sh(*docker, "network", "create", "--subnet", "172.30.0.0/24", "theirs")
    sh(*docker, "run", "-d", "--name", "plain", "--network", "theirs", "--stop-timeout", "0", "jaco/test:1")
    wait_for("the node's address as the client",
             lambda: "172.30." not in node.probe("plain", "http", node.address, "8000", "/"))
    sh(*docker, "rm", "-f", "plain")


def test_network_that_lost_its_bridge_is_recreated(node):
    node.do("stop", "shop", "--wait")
    for link in json.loads(sh(*node.enter("ip", "-j", "link", "show", "type", "bridge"))):
        if link["ifname"].startswith("jaco-"):
            sh(*node.enter("ip", "link", "del", link["ifname"]))
    node.do("start", "shop", "--wait", "--timeout", "2m")
    node.probe("shop-web-0", "http", "db", "8080", "/")


def test_leftovers_of_the_iptables_backend_are_found_and_the_advice_cures(node):
    """A switch to the nftables backend leaves the policy and one jump.  Before Docker 29, the test does that."""
    sh(*node.enter("sh", "-ec", "iptables -P FORWARD DROP; iptables -N DOCKER-USER || iptables -F DOCKER-USER"))
    if int(node.api.call("GET", "/version")["Version"].split(".")[0]) >= 29:
        node.stop_engine()
        node.engine_settings["firewall-backend"] = "nftables"
        node.start_engine()
        wait_for("the containers", lambda: len(node.api.call("GET", "/containers/json")) >= 3)
        assert "no sysctl file" in forwarding(node, at_boot="#net.ipv4.ip_forward=1")["message"]
    else:
        sh(*node.enter("sh", "-ec", "iptables -F FORWARD; iptables -A FORWARD -j DOCKER-USER"))
    node.probe("shop-web-0", "http", "db", "8080", "/")
    alarm = wait_for("the alarm", lambda: node.condition("host_setting"))
    assert node.exec("shop-peer-0", "/bin/kit", "probe", "ping", NEIGHBOUR)[0] != 0
    assert forwarding(node)["result"] == "failed"
    assert "iptables -P FORWARD ACCEPT" in forwarding(node)["remedy"]
    assert conditions.is_shown(alarm, forwarding(node)["message"])
    sh(*node.enter(*alarm["commands"][0]["words"]))
    node.probe("shop-peer-0", "ping", NEIGHBOUR)
    assert not connects(node.neighbour, address_of(node, "db"), 8080)
    wait_for("the end of the alarm", lambda: not node.condition("host_setting"))
    assert forwarding(node)["result"] == "ok"
