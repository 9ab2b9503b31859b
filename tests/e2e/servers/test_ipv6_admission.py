# SPDX-License-Identifier: Apache-2.0
"""A running IPv4 cluster moves to IPv6, one member after the other, and takes in a server without IPv4."""
import json
import os

import pytest

from lab import sh, wait_for
from test_server import Fleet

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

NET, NET4 = "2001:db8:a::", "10.98.0."
COMPOSE = "services:\n  web:\n    image: jaco/test:1\n    ports: ['9000:8080']\n"
OVERLAY = "deployment: hello\nservices: [{name: web, placement: global}]\n"


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    made = Fleet(str(tmp_path_factory.mktemp("dist")), NET)
    try:
        for place, number in ((made.machines[0], "1"), (made.machines[1], "2"), (made.laptop, "100")):
            sh("ip", "-n", place.ns, "addr", "add", NET4 + number + "/24", "dev", "eth0")
        for machine in made.machines:
            machine.boot()
        yield made
    finally:
        made.close()


def members(fleet):
    return sorted(m["peer_addr"] for m in json.loads(fleet.laptop.must("cluster", "status", "-o", "json"))["members"])


def containers(fleet):
    """Who runs, and since when."""
    return [m.run("docker ps -q --no-trunc | xargs -r docker inspect -f '{{.Id}} {{.State.StartedAt}}'")
            for m in fleet.machines[:2]]


def test_a_server_without_ipv4_joins_after_the_members_have_moved(fleet):
    old = ["root@%s%d" % (NET4, i) for i in (1, 2)]
    new = "root@[%s3]" % NET
    fleet.laptop.must("server", "add", "--package", fleet.where, *old)
    assert members(fleet) == [NET4 + "1:7001", NET4 + "2:7001"]
    fleet.push("jaco/test:1")
    fleet.laptop.must("apply", fleet.write("hello", COMPOSE, OVERLAY), "--wait")
    before = containers(fleet)
    assert all(before)
    status, said = fleet.laptop.jaco("server", "add", "--package", fleet.where, new)
    assert status != 0 and "cluster_addr" in said, said
    for i, machine in enumerate(fleet.machines[:2], 1):
        machine.run("sed -i '/^cluster_addr:/d' /etc/jaco/jacod.yaml && "
                    "echo 'cluster_addr: \"[%s%d]:7001\"' >>/etc/jaco/jacod.yaml && systemctl restart jaco-raftd"
                    % (NET, i))
        wait_for("the new address", lambda: "[%s%d]:7001" % (NET, i) in members(fleet))
        wait_for("both", lambda: fleet.nodes() == {"m1": "ready", "m2": "ready"})
    fleet.laptop.must("server", "add", "--package", fleet.where, new)
    wait_for("all", lambda: fleet.nodes() == {"m1": "ready", "m2": "ready", "m3": "ready"})
    assert containers(fleet) == before
    wait_for("the mesh", lambda: {r["verdict"] for r in json.loads(fleet.laptop.must("mesh", "-o", "json"))} == {"ok"})
