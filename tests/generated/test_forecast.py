# SPDX-License-Identifier: Apache-2.0
"""What JACO predicts for a failure, a drain or a reboot, beside what then happens."""
import pytest

from generated_deployment import after, server, task
from generated_life import LOSS_S
from test_release_order import gen  # noqa: F401 - the fixture

SSD = {"placement": {"constraints": ["node.labels.disk == ssd"]}}
LARGE = {"resources": {"reservations": {"memory": "3g"}}}
STANDBY = "services: [{name: web, standby: true, failover: reschedule}]"


def apply_on_n1(gen, services, overlay=""):
    gen.run("node", "label", "n1", "disk=ssd")
    for node in "n2", "n3":
        gen.run("node", "cordon", node)
    gen.apply(services, overlay)
    gen.run("node", "uncordon", "n2")
    gen.settle()


def lose_n1(gen):
    """The predicted rows by service, which must come true."""
    rows = {row["service"]: row for row in gen.get("status", "--without", "n1")["replicas"]}
    gen.cluster.power("n1", False)
    gen.cluster.settle(LOSS_S, None)
    for name, row in rows.items():
        assert row.get("code") == "global" or set(gen.nodes(name)) == {row.get("to")} - {None}, row
    return rows


def test_failure_names_the_reason_for_each_missing_replica(gen):
    apply_on_n1(gen, {"db": server(volumes=["db:/data"]), "api": server(), "cache": server(deploy=SSD),
                      "agent": server(deploy={"mode": "global"}), "web": server(volumes=["./files:/data"]),
                      "reader": server(volumes=["./files:/data:ro"])}, STANDBY)
    assert [(name, row.get("code"), row.get("to")) for name, row in lose_n1(gen).items()] == [
        ("agent", "global", None), ("cache", "no_eligible_node", None), ("db", "home_unreachable", None),
        ("api", None, "n2"), ("reader", "standby", "n2"), ("web", "standby", "n2")]


@pytest.mark.parametrize("stays", [False, True])
def test_takeover_waits_behind_two_migrations_whose_database_is_lost(gen, stays):
    files = ["files:/data"]
    apply_on_n1(gen, {"db": server(volumes=["db:/data"] * stays), "first": task(volumes=files, depends_on=["db"]),
                      "second": task(volumes=files, depends_on=after("first")),
                      "web": server(volumes=files, depends_on=after("second"))}, STANDBY)
    row = lose_n1(gen)["web"]
    assert ("to" in row) != stays and ("waits for second" in row["message"]) == stays, row


def test_drain_names_all_that_cannot_leave(gen):
    apply_on_n1(gen, {
        "db": server(volumes=["db:/data"]), "api": server(deploy={"replicas": 12}), "cache": server(deploy=SSD),
        "agent": server(deploy={"mode": "global"}), "pinned": server(), "exporter": server(network_mode="service:db"),
        "web": server(volumes=["files:/data"]), "reader": server(volumes=["files:/data:ro"]),
        "sidecar": server(network_mode="service:web"), "first": server(deploy=LARGE), "second": server(deploy=LARGE)},
        "services: [{name: pinned, placement: hosts, hosts: [n1]}, {name: web, standby: true}]")
    gen.save({"other": server(deploy=LARGE)})
    gen.run("apply", "--name", "other", "--wait")       # it leaves room on n2 for one of the large ones
    text = gen.cluster.jaco("node", "drain", "n1", "--dry-run")[1].partition("block the drain:\n")[2]
    blockers = dict(line[len("  gen/"):].split(": ", 1) for line in text.splitlines() if line.startswith("  gen/"))
    expected = {"cache": "excluded by a constraint", "db": "its data is on that node", "pinned": "on no other node",
                "second": "unreserved cpu or memory", "exporter": "it runs next to db"}
    assert blockers.keys() == expected.keys() and all(expected[name] in blockers[name] for name in expected), text
    reboot = gen.cluster.jaco("node", "handover", "--dry-run", node="n1")[1]
    assert {line.split()[0][len("gen/"):] for line in reboot.splitlines() if "will be down" in line} == set(expected)
    gen.run("node", "drain", "n1", "--force", "--no-wait")
    gen.cluster.settle(2 * LOSS_S, None)
    assert {one["env"]["SERVICE"] for one in gen.running() if one["node"] == "n1"} - {"agent"} == set(expected)


def test_without_a_majority_fenced_replicas_of_other_nodes_are_missing_too(gen):
    apply_on_n1(gen, {"web": server(volumes=["files:/data"]), "api": server()}, STANDBY)
    gen.cluster.power("n3", False)
    gen.settle()
    report = gen.get("status", "--without", "n2")
    assert [row["service"] for row in report["replicas"]] == ["web"] and "no majority: 1 replica" in report["summary"]
