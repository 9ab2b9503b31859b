# SPDX-License-Identifier: Apache-2.0
"""Members of consecutive releases work together.  A larger distance is refused, and changes nothing."""
import msgpack
import pytest

from lab_raftds import cluster, condition, fails, voters, wait  # noqa: F401 - one is a fixture
from levels import LEVEL, PREVIOUS

NAMED = b"services: {s: {image: 'x:1', volumes: ['data:/data']}}\nvolumes: {data: {name: mine}}"
BEFORE, TOO_OLD = ({"JACO_FAULT": "set%d:level" % (LEVEL - distance)} for distance in (1, 2))


def knows(node, name):
    entry = node.rpc().call("kv.get", key="/node/" + name)["entry"]
    return msgpack.unpackb(entry["value"]).get("knows", 0)


def restart(node, env=None):
    node.stop()
    node.start(env)


def apply(node):
    return node.rpc().call("deploy.apply", jaco=b"deployment: shop\n", compose=NAMED)


def test_member_of_the_previous_release_joins_and_is_reported_until_its_upgrade(cluster):  # noqa: F811
    one, two = cluster.grow(1).nodes[0], cluster.add(env=BEFORE)
    two.join(one.token())
    wait(lambda: condition(one, "old_version", name="n2"))
    apply(two)
    restart(two)
    wait(lambda: not condition(one, "old_version"))


@pytest.mark.parametrize("old", ["n1", "n2"])
def test_join_across_two_releases_is_refused(cluster, old):  # noqa: F811
    member, joiner = (cluster.add(env=TOO_OLD if name == old else None) for name in ("n1", "n2"))
    member.rpc().call("cluster.init", name="test")
    token = member.token()
    for words in old + " runs JACO", "Install %s there first" % PREVIOUS:
        fails("validation_failed", words, joiner.join, token)
    assert len(member.status()["members"]) == 1 and not joiner.status()["initialised"]
    restart(member if old == "n1" else joiner, BEFORE)
    wait(lambda: member.status().get("quorum"))
    joiner.join(token)


def test_member_that_is_too_old_gets_no_link_until_it_has_the_previous_release(cluster):  # noqa: F811
    one, _, three = cluster.grow(3).nodes
    wait(lambda: voters(one) == ["n1", "n2", "n3"])
    restart(three, TOO_OLD)
    wait(lambda: condition(one, "node_too_old", node="n3", name=PREVIOUS))
    wait(lambda: one.status().get("quorum"))
    stored = apply(one)["store_revision"]
    assert three.status().get("revision", 0) < stored
    restart(three, BEFORE)
    wait(lambda: three.status().get("revision", 0) >= stored and not condition(one, "node_too_old"))


def test_upgrade_that_can_be_undone_keeps_the_previous_level(cluster):  # noqa: F811
    one = cluster.add(env=BEFORE)
    one.rpc().call("cluster.init", name="test")
    restart(one, {"JACO_UPGRADE_TRIAL": "1"})
    wait(lambda: one.status().get("quorum"))
    apply(one)
    assert knows(one, "n1") == LEVEL - 1
    restart(one)
    wait(lambda: knows(one, "n1") == LEVEL)


def test_single_node_that_skips_a_release_stores_nothing_until_it_keeps_the_upgrade(cluster):  # noqa: F811
    one = cluster.add(env=TOO_OLD)
    one.rpc().call("cluster.init", name="test")
    before = one.status()["state_hash"]
    restart(one, {"JACO_UPGRADE_TRIAL": "1"})
    wait(lambda: one.status().get("quorum"))
    fails("unavailable", "until the upgrade of this node has ended", apply, one)
    assert one.status()["state_hash"] == before
    restart(one)
    wait(lambda: knows(one, "n1") == LEVEL)
    apply(one)


def test_an_upgrade_updates_the_backup_jobs_of_deployments(cluster):  # noqa: F811
    """An earlier version made no drills, and did not mark what makes backups."""
    node = cluster.add()
    node.rpc().call("cluster.init", name="test")
    node.rpc().call("deploy.apply", jaco=b"{deployment: shop, backup: {volumes: [data]}}", compose=NAMED)

    def read():
        return msgpack.unpackb(node.rpc().call("kv.get", key="/deployment/shop")["entry"]["value"])

    record = read()
    old = dict(record, services=[s for s in read()["services"] if s["name"] != "drill-data"])
    for service in old["services"]:
        service.get("job", {}).pop("backup", None)
    assert len(old["services"]) == 2 and old["services"] != record["services"]
    node.rpc("schedd").call("kv.txn", puts=[{"key": "/deployment/shop", "value": msgpack.packb(old)}])
    node.kill()
    node.start()
    wait(lambda: {s["name"]: s for s in read()["services"]} == {s["name"]: s for s in record["services"]})


def test_an_upgrade_report_cannot_forge_other_audit_events(cluster):  # noqa: F811
    rpc = cluster.grow(1).nodes[0].rpc()
    fails("validation_failed", "use upgrade_succeeded", rpc.call, "node.software", type="apply", to="2",
          **{"from": "1"})
