# SPDX-License-Identifier: Apache-2.0
"""The public zone between Knot, Unbound and Pebble, on nodes without an engine.  The tests build on each other."""
import contextlib
import json
import os

import pytest

import conditions
from lab import BUILD, JACO, sh, wait_for
from lab_machine import Place
from lab_provider import Provider
from lab_world import BUNDLE, GATEWAY, NETWORK, World

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

PARENT = "jaco-tutorial.com"      # only the world's DNS is ever queried
ZONE = "edge." + PARENT


class Node(Place):
    def __init__(self, world, number):
        super().__init__(world.wire, "n%d" % number, NETWORK + str(9 + number))
        world.stack.callback(self.close)
        sh("ip", "-n", self.ns, "route", "add", "default", "via", GATEWAY)
        world.write(self.dir + "/jacod.yaml", "node_name: {0}\ncluster_addr: {1}:7001\nlisten_addr: {1}:7000\n".format(
            self.name, self.address))
        self.world = world
        self.start()

    def start(self):
        script = 'mount --bind resolv.conf /etc/resolv.conf && mount --bind bundle /%s && exec "$@"' % BUNDLE
        self.daemons = [self.world.start(
            "nsenter", "--net=/run/netns/" + self.ns, "unshare", "--mount", "sh", "-c", script, "sh",
            os.path.abspath("%s/daemons/%s/jaco-%s" % (BUILD, name, name)), "--root", self.dir)
            for name in ("raftd", "deployd", "schedd", "dnsd", "certd", "proxyd")]
        wait_for("raftd of " + self.name, lambda: self.jaco("rpc", "cluster.status"))

    def jaco(self, *args):
        return sh("nsenter", "--net=/run/netns/" + self.ns, JACO, "--root", self.dir, *args)

    def get(self, line):
        return json.loads(self.jaco(*line.split(), "-o", "json"))


@pytest.fixture(scope="module")
def world():
    with contextlib.closing(World()) as made:
        made.provider, made.nodes = Provider(made, PARENT), [Node(made, number) for number in (1, 2, 3)]
        made.nodes[0].jaco("rpc", "cluster.init", '{"name": "test"}')
        for node in made.nodes[1:]:
            node.jaco("rpc", "node.join", json.dumps({"token": made.nodes[0].get("node issue-join-token")["token"]}))
        yield made


def correct_delegation(world, code):
    node = world.nodes[0]
    row = wait_for(code, lambda: conditions.find(node.get("status"), code))
    check = conditions.advised(row, "jaco cluster domain")[1:]
    world.provider.enter(node.jaco(*check))
    wait_for("the delegation", lambda: node.get(" ".join(check))["state"] == "delegated")
    wait_for("the end of " + code, lambda: not conditions.find(node.get("status"), code))


def test_the_printed_records_delegate_the_name(world):
    world.nodes[0].jaco("cluster", "domain", ZONE)
    correct_delegation(world, "delegation_missing")
    wait_for("the answer", lambda: set(world.provider.dig(GATEWAY, ZONE)) == {node.address for node in world.nodes})
    assert world.nodes[0].jaco("net", "exposure").count(":53/") == 6


def test_one_cname_validates_a_wildcard_and_a_name_without_port_80(world):
    """Names in the zone need none."""
    node, domains = world.nodes[0], ["*.apps." + PARENT, "apps." + PARENT, "*.team." + ZONE]
    assert "no record is needed" in node.jaco("cert", "dns", domains[2])
    world.provider.enter(node.jaco("cert", "dns", domains[0]))
    world.write("compose.yaml", "services: {web: {image: 'web:1'}}")
    world.write("jaco.yaml", json.dumps({"deployment": "shop", "routes": [
        {"domain": domain, "service": "web", "port": 80, "tls": "auto"} for domain in domains]}))
    node.jaco("apply", world.dir + "/jaco.yaml", "--no-wait")
    wait_for("the certificates", lambda: [row["state"] for row in node.get("cert list")] == ["valid"] * 3)
    assert set(world.provider.dig(GATEWAY, "a.team." + ZONE)) == {node.address for node in world.nodes}


def test_a_removed_node_has_left_the_caches_and_its_records_are_stale(world):
    gone = world.nodes[2]
    wait_for("its address in the cache", lambda: gone.address in world.provider.dig(GATEWAY, ZONE))
    world.nodes[0].jaco("node", "remove", gone.name)
    assert gone.address not in world.provider.dig(GATEWAY, ZONE)
    correct_delegation(world, "delegation_stale")
