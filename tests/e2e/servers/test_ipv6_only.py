# SPDX-License-Identifier: Apache-2.0
"""A cluster of IPv6-only servers and one with both families: joining, serving an application, losing the leader."""
import json
import os
import subprocess

import pytest

from lab import sh, wait_for
from test_server import Fleet

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

NET = "2001:db8:a::"
COMPOSE = "services:\n  web:\n    image: jaco/test:1\n    expose: ['8080']\n    ports: ['9000:8080']\n"
OVERLAY = """deployment: hello
services: [{name: web, replicas: 3}]
routes:
  - {domain: hello.localhost, service: web, port: 8080, tls: off, allow: ["%s/64"]}
  - {domain: closed.localhost, service: web, port: 8080, tls: off, allow: ["fd00::/8", 0.0.0.0/0]}
""" % NET

FAR = """services:
  web: {image: "jaco/far:1"}
  db: {image: "jaco/test:1", volumes: ["data:/data"]}
volumes: {data: {}}
"""
FAR_OVERLAY = """deployment: far
services: [{name: web, placement: global}, {name: db}]
"""


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    made = Fleet(str(tmp_path_factory.mktemp("dist")), NET)
    try:
        # it would prefer IPv4, but the other servers have none
        sh("ip", "-n", made.machines[0].ns, "addr", "add", "10.98.0.1/24", "dev", "eth0")
        for machine in made.machines:
            sh("ip", "-n", machine.ns, "-6", "route", "del", "default")
        made.wire.advertise()
        for machine in made.machines:
            machine.boot()
        made.targets[1] = "root@[%s]" % made.machines[1].address
        yield made
    finally:
        made.close()


def get(fleet, machine, domain="hello.localhost", port=80):
    """Returns the HTTP status."""
    r = subprocess.run(fleet.laptop.enter("curl", "-s", "-m", "10", "-w", "%{http_code}", "-H", "Host: " + domain,
                                          "http://[%s]:%d/" % (machine.address, port)), capture_output=True, text=True)
    return r.stdout[-3:]


def test_three_servers_become_a_cluster(fleet):
    fleet.laptop.must("server", "add", "--package", fleet.where, *fleet.targets)
    assert fleet.nodes() == {"m1": "ready", "m2": "ready", "m3": "ready"}
    members = json.loads(fleet.laptop.must("cluster", "status", "-o", "json"))["members"]
    assert [m["peer_addr"] for m in members] == ["[%s%d]:7001" % (NET, i) for i in (1, 2, 3)]
    wait_for("the mesh", lambda: {r["verdict"] for r in json.loads(fleet.laptop.must("mesh", "-o", "json"))} == {"ok"})
    said = fleet.laptop.must("server", "exec", "--on", "root@[%s1]" % NET, "--on", "root@%s2" % NET, "--", "hostname")
    assert sorted(said.split()[1::2]) == ["m1", "m2"]
    assert "the same server" not in fleet.laptop.must("server", "add", "--package", fleet.where, "root@%s2" % NET)
    assert len(json.loads(fleet.laptop.must("server", "list", "-o", "json"))) == 3
    assert fleet.machines[0].run("cat /etc/sysctl.d/60-jaco-eth0.conf") == "net/ipv6/conf/eth0/accept_ra = 2\n"


def test_application_is_served_by_every_node(fleet):
    """Nodes without a replica serve it too, and only to the networks in `allow`."""
    fleet.push("jaco/test:1")
    fleet.laptop.must("apply", fleet.write("hello", COMPOSE, OVERLAY), "--wait")
    for machine in fleet.machines:
        for _ in range(3):
            wait_for("the page", lambda: get(fleet, machine) == "200")
        assert get(fleet, machine, "closed.localhost") == "403"
        assert get(fleet, machine, port=9000) == "200"
        assert "GlobalIPv6Address\": \"fd" in machine.run("docker inspect $(docker ps -q)")
        assert "proto ra" in machine.run("ip -6 route show default"), "forwarding does not take the route away"


def test_ssh_and_metrics_are_served_at_management_addresses(fleet):
    first, second = fleet.machines[:2]
    addresses = {row["to"]: row["address6"] for row in json.loads(fleet.laptop.must("mesh", "-o", "json"))}
    assert len(set(addresses.values())) == 3 and addresses["m2"] in fleet.laptop.must("mesh")
    assert first.run("ssh-keyscan -T 60 -t ed25519 " + addresses["m2"]).split()[1] == "ssh-ed25519"
    second.run("echo 'metrics_addr: \"[%s]:7002\"' >>/etc/jaco/jacod.yaml && systemctl restart jaco-raftd"
               % addresses["m2"])
    url = "http://[%s]:7002/metrics" % addresses["m2"]
    wait_for("the metrics", lambda: "jaco_" in first.run("curl -sf -m 10 " + url))
    for machine in (first, second):
        pid = machine.run("docker inspect -f '{{.State.Pid}}' $(docker ps -q)").split()[0]
        assert machine.run("nsenter -t %s -n curl -s -m 1 %s; echo $?" % (pid, url)) == "28\n", "a timeout"


def test_images_and_volumes_are_transferred_between_servers(fleet):
    """An image that one engine has, and the volume of a service that moves."""
    first = fleet.machines[0]
    first.run("docker tag jaco/test:1 jaco/far:1")
    fleet.laptop.must("apply", fleet.write("far", FAR, FAR_OVERLAY), "--wait")
    replicas = json.loads(fleet.laptop.must("get", "replicas", "far/web", "-o", "json"))
    assert {r["node"] for r in replicas} == {"m1", "m2", "m3"}
    (home,) = [r["node"] for r in json.loads(fleet.laptop.must("get", "replicas", "far/db", "-o", "json"))]
    here = [m for m in fleet.machines if m.name == home][0]
    there = [m for m in fleet.machines if m.name != home][0]
    container = "$(docker ps -q --filter label=jaco.replica_id=far-db-0)"
    here.run("docker exec %s sh -c 'echo kept >/data/f'" % container)
    fleet.laptop.must("volume", "move", "far/data", there.name)
    assert there.run("docker exec %s cat /data/f" % container) == "kept\n"


def leader(nodes):
    return [n["host"] for n in json.loads(nodes) if n.get("leader")][0]


def test_a_lost_leader_is_replaced(fleet):
    lost = leader(fleet.laptop.must("get", "nodes", "-o", "json"))
    left = [m for m in fleet.machines if m.name != lost][0]
    fleet.wire.cut(lost)
    wait_for("another leader", lambda: leader(left.run("jaco get nodes -o json")) != lost)
    left.run("jaco scale hello/web 2")
    wait_for("the page", lambda: get(fleet, left) == "200")
    fleet.wire.mend()
    wait_for(lost, lambda: fleet.nodes()[lost] == "ready")


def test_token_context_connects_to_ipv6_addresses(fleet):
    line = fleet.machines[1].run("jaco token issue --name ci --context").split()[-1]
    fleet.laptop.must("context", "import", line, "--name", "ci")
    assert "[%s2]:7000" % NET in fleet.laptop.must("context", "list")
    nodes = wait_for("the token on every node",
                     lambda: fleet.laptop.must("--context", "ci", "get", "nodes", "-o", "json"))
    assert len(json.loads(nodes)) == 3
