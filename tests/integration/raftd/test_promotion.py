# SPDX-License-Identifier: Apache-2.0
"""What raftd decides about a promotion and a restore, and for whom.  The tests write the standbys and the reports."""
import json
import re

import msgpack
import pytest

import lab_raftds
from lab_raftds import commit, fails, jaco, voters, wait
from lab_remote import Remote, issue

COMPOSE = b"services: {db: {image: busybox, volumes: ['data:/data']}}\nvolumes: {data: {}}\n"
OVERLAY = "{deployment: %s, services: [{name: db, standby: true}], backup: {volumes: [data]}}"


class PatientNode(lab_raftds.Node):
    """On a busy machine, a node would be unreachable now and then, which changes every decision."""

    def configure(self):
        super().configure()
        with open(self.root + "/jacod.yaml", "r+", encoding="ascii") as file:
            text = file.read().replace("unreachable_after: 2s", "unreachable_after: 60s")
            file.seek(0)
            file.write(text)


@pytest.fixture(scope="module")
def two(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(lab_raftds, "Node", PatientNode)
        made = lab_raftds.Cluster(tmp_path_factory.mktemp("two")).grow(2)
    assert voters(made.nodes[0]) == ["n1"]
    made.nodes[0].rpc().call("backup.setup", env={"RESTIC_REPOSITORY": "/storage", "RESTIC_PASSWORD": "x"})
    yield made
    made.stop()


class Shop:
    """A deployment with its data on n1, and a complete standby on n2."""

    def __init__(self, cluster, name, **standby):
        self.cluster, self.node, self.name = cluster, cluster.nodes[0], name
        self.node.rpc().call("deploy.apply", jaco=(OVERLAY % name).encode(), compose=COMPOSE)
        volume = "jaco_%s_data" % name
        record = {"deployment": name, "service": "db", "id": 1, "kind": "copy", "from_node": "n1", "node": "n2",
                  "volumes": [{"name": "data", "from": volume, "to": volume + ".0.1"}], "complete": True,
                  "created": self.get("/deployment/" + name)["created"], "started": 1, "round": 1, **standby}
        commit(self.node.rpc("schedd"), puts=[{"key": "/standby/%s/1" % name, "value": msgpack.packb(record)}])
        self.report("/obs/node/n1/engine", state="ready")
        self.report("/obs/node/n1/volumes", named=[volume])

    def get(self, key):
        return msgpack.unpackb(self.node.rpc().call("kv.get", key=key)["entry"]["value"])

    def report(self, key, **record):
        """n1 leads: n2 has no vote in a cluster of two."""
        self.node.rpc("runtimed").call("obs.put", key=key, value=msgpack.packb(record))

    def lose_original(self):
        self.report("/obs/replica/%s-db-0@n1" % self.name, id=self.name + "-db-0", deployment=self.name, service="db",
                    host="n1", generations=[{"generation": 1, "state": "pending", "since": 1, "code": "data_missing"}])

    def lose_engine(self):
        self.report("/obs/node/n1/engine", state="engine_unavailable")

    def submit(self, kind, rpc=None, **more):
        return (rpc or self.node.rpc()).call("operation.submit", deployment=self.name, kind=kind,
                                             part="data" if kind == "restore" else "db", **more)

    def plan(self, rpc=None, kind="promotion", **more):
        return (rpc or self.node.rpc()).call("operation.plan", deployment=self.name, kind=kind, part="db", **more)

    def promote(self, rpc=None, **more):
        """The record of the operation."""
        return self.get("/operation/%s/%d" % (self.name, self.submit("promotion", rpc, **more)["id"]))


@pytest.mark.parametrize("name, lose, cause", [("gone", Shop.lose_original, "n1 no longer has the original data"),
                                               ("down", Shop.lose_engine, "n1 has no responding container engine")])
def test_promotion_without_the_original_asks_first_and_a_restore_names_the_standby(two, name, lose, cause):
    shop = Shop(two, name)
    assert "would lose nothing" in jaco(shop.node, "promote", name + "/db", "--dry-run")
    lose(shop)
    wait(lambda: "would lose the last changes" in jaco(shop.node, "promote", name + "/db", "--dry-run"))
    assert "`jaco promote %s/db`" % name in shop.submit("restore")["questions"][-1]
    assert cause in shop.submit("promotion")["questions"][0]
    assert cause in jaco(shop.node, "promote", name + "/db", code=65)
    operation = shop.promote(confirmed=True)
    assert operation["abandons"] and not operation.get("lossless")


def test_plan_tells_the_cost_of_a_node_without_fanotify(two, tmp_path):
    shop = Shop(two, "unwatched")
    (tmp_path / "jaco.yaml").write_text(OVERLAY % "planned")
    (tmp_path / "compose.yaml").write_bytes(COMPOSE)
    for engine in ({"unwatched": "ZFS"}, {}):
        shop.report("/obs/node/n1/engine", state="ready", **engine)
        wait(lambda: ("(ZFS)" in jaco(shop.node, "apply", str(tmp_path), "--dry-run")) == bool(engine))


def test_plan_names_the_kind_of_standby_and_advice_covers_every_volume(two, tmp_path):
    (tmp_path / "jaco.yaml").write_text("deployment: kinds\nservices: [{name: a, standby: on}, {name: b, standby: on}]")
    (tmp_path / "compose.yaml").write_text("""services:
  a: {image: supabase/postgres, volumes: ["a:/var/lib/postgresql/data", "keys:/etc/postgresql-custom"]}
  b: {image: bitnami/postgresql, volumes: ["b:/bitnami"]}
  c: {image: bitnami/mongodb, volumes: ["/srv/c:/bitnami/mongodb"]}
volumes: {a: {}, b: {}, keys: {}}
""")
    node = two.nodes[0]
    node.rpc().call("deploy.apply", jaco=b"deployment: jaco-backup", compose=b"services: {a: {image: a}}")
    said = jaco(node, "apply", str(tmp_path), "--no-wait")
    assert re.search("service a .*standby by replication.*service b .*standby by a copy", said, re.S), said
    with open(tmp_path / "jaco.yaml", "a") as f:
        print("\n" + re.search("hide this message:\n(.*)", said)[1], file=f)
    said = jaco(node, "apply", str(tmp_path), "--dry-run", "-v")
    assert sorted(re.findall(r"ADDED +job backup-(\S+)", said)) == ["a", "b", "keys", "srv-c"], said
    assert re.search("/srv/c .*no standby: it is made once there are three servers", said), said


def test_dry_runs_refuse_what_raftd_refuses_and_change_nothing(two):
    shop = Shop(two, "dry")
    replica = {"id": "dry-db-0", "deployment": "dry", "service": "db", "index": 0, "phase": "settled", "since": 1,
               "generations": [{"generation": 1, "host": "n1", "revision": 1, "spec_hash": "a", "intent": "run"}]}
    commit(shop.node.rpc("schedd"), puts=[{"key": "/replica/dry/db/0", "value": msgpack.packb(replica)}])

    def drain():
        plan = shop.node.rpc().call("node.drain_plan", host="n1")
        said = jaco(shop.node, "node", "drain", "n1", "--dry-run")
        shown = json.loads(jaco(shop.node, "node", "drain", "n1", "--dry-run", "-o", "json"))
        assert shown.get("refusal") == plan.get("refusal")
        assert len(shown.get("standbys", [])) == len(plan.get("standbys", []))
        promotes = "dry" in [one["deployment"] for one in plan.get("standbys", [])]
        assert ("dry/db " in said) == promotes and ("dry-db-0" in said) == ("dry-db-0" in plan.get("refusal", ""))
        return promotes, "refusal" in plan

    def set_engine(state):
        two.nodes[1].rpc("runtimed").call("obs.put", key="/obs/node/n2/engine", value=msgpack.packb({"state": state}))
        wait(lambda: "entry" in shop.node.rpc().call("kv.get", key="/obs/node/n2/engine")
             and shop.get("/obs/node/n2/engine")["state"] == state)

    plan = shop.plan()
    assert (plan["from_node"], plan["node"], plan.get("abandons", False)) == ("n1", "n2", False)
    assert shop.plan(abandon=True, confirmed=True)["abandons"]
    assert (plan["phase"], shop.plan(abandon=True)["phase"]) == ("fill", "hold")
    assert drain() == (True, False)
    set_engine("engine_unavailable")
    try:
        refusal = jaco(shop.node, "promote", "dry/db", code=69)
        assert jaco(shop.node, "promote", "dry/db", "--dry-run", code=69) == refusal
        assert drain() == (False, True)
        fails("conflict", "dry-db-0", shop.node.rpc().call, "node.drain", host="n1")
    finally:
        set_engine("ready")
    assert not shop.node.rpc().call("kv.range", prefix="/operation/dry/").get("entries")
    assert "operation" not in shop.get("/standby/dry/1") and shop.get("/node/n1")["intent"] == "active"


def test_synchronous_standby_takes_over_from_a_missing_original_without_a_question(two):
    shop = Shop(two, "sync", synchronous=True)
    shop.lose_original()
    operation = shop.promote()
    assert operation["abandons"] and operation["lossless"]


@pytest.mark.parametrize("name, is_reused", [("planned", True), ("lossy", False), ("shared", True)])
def test_old_volume_becomes_the_standby_unless_it_has_lost_changes(two, name, is_reused):
    shop, old = Shop(two, name), "jaco_%s_data" % name
    if name == "shared":
        shop.node.rpc().call("deploy.apply", jaco=b"deployment: sharer",
                             compose=COMPOSE.replace(b"data: {}", b"data: {name: %s}" % old.encode()))
        confined = Remote(shop.node, issue(shop.node, "half", deployments=[name]))
        fails("permission_denied", "another deployment also uses", shop.promote, confined)
    operation = shop.promote(abandon=name == "lossy", confirmed=True)
    schedd, key = shop.node.rpc("schedd"), "/operation/%s/%d" % (name, operation["id"])
    commit(schedd, puts=[{"key": key, "value": msgpack.packb({**operation, "phase": "switch"})}])
    schedd.call("operation.switch", deployment=name, id=operation["id"])
    assert shop.get(key)["switched"]
    assert shop.get("/deployment/" + name)["revision"] == 1
    found = shop.node.rpc().call("kv.range", prefix="/standby/%s/" % name).get("entries", [])
    records = [msgpack.unpackb(entry["value"]) for entry in found]
    assert [(one["node"], one["volumes"][0]["to"], one["reuses"]) for one in records] == [
        ("n1", old, operation["id"])] * is_reused
    if name == "shared":
        assert shop.get("/deployment/sharer")["services"][0]["volumes"] == [old + ".0.1"]


def test_copy_of_a_standby_is_neither_offered_nor_mounted(two, tmp_path):
    shop, copy, old = Shop(two, "live"), "jaco_live_data.0.1", "jaco_live_data.1766370000"
    shop.report("/obs/node/n1/volumes", volumes=[{"name": name, "deployment": "live"} for name in (copy, old)])
    (tmp_path / "jaco.yaml").write_text("deployment: staging\n")
    (tmp_path / "compose.yaml").write_bytes(COMPOSE)
    said = jaco(shop.node, "apply", str(tmp_path), "--no-wait")
    assert "volume data" in said and old not in said and copy not in said       # live has newer data than both

    def mount(deployment, name):
        shop.node.rpc().call("deploy.apply", jaco=b"deployment: " + deployment,
                             compose=COMPOSE.replace(b"data: {}", b"data: {name: %s}" % name.encode()))

    for deployment in b"staging", b"live":
        fails("conflict", "standby of live/db", mount, deployment, copy)
    mount(b"staging", old)


def test_directory_of_a_standby_is_not_mounted(two):
    shop = Shop(two, "files", volumes=[{"name": "./data", "from": "/srv/data", "to": "/srv/.data.standby-1"}])

    def mount(path):
        shop.node.rpc().call("deploy.apply", jaco=b"deployment: reader",
                             compose=b"services: {db: {image: busybox, volumes: ['%s:/data']}}" % path)

    for path in b"/srv/.data.standby-1", b"/srv/.data.standby-1/pgdata":
        fails("conflict", "standby of files/db", mount, path)
    mount(b"/srv/.data.standby-12")


def test_restore_over_an_intact_original_does_not_ask_about_the_standby(two):
    assert Shop(two, "intact").submit("restore")["id"]


def test_restore_of_a_database_names_the_standby_before_it_asks_for_yes(two):
    compose = COMPOSE.replace(b"busybox", b"mariadb").replace(b":/data", b":/var/lib/mysql")
    two.nodes[0].rpc().call("deploy.apply", compose=compose,
                            jaco=(OVERLAY % "dump").replace("volumes: [data]", "databases: [db]").encode())
    asked = jaco(two.nodes[0], "backup", "restore", "dump/db", code=65)
    assert "`jaco promote dump/db --dry-run`" in asked and "add --yes" in asked


def test_only_a_token_that_may_change_the_deployment_promotes_it_and_reads_its_problems(two):
    shop = Shop(two, "mine")
    shop.report("/obs/node/n1/standbys", standbys=[{"deployment": "mine", "id": 1, "problem": "last words"}])
    other, reader, own = (Remote(shop.node, issue(shop.node, name, **rights)) for name, rights in (
        ("other", {"deployments": ["theirs"]}), ("reader", {"deployments": ["mine"], "read_only": True}),
        ("own", {"deployments": ["mine"]})))
    for rpc in other, reader:
        fails("permission_denied", "", shop.submit, "promotion", rpc, abandon=True, confirmed=True)
    fails("permission_denied", "does not cover", shop.plan, other)
    fails("validation_failed", "", shop.plan, reader, "restore")
    assert shop.plan(reader)["node"] == "n2"
    assert "mine" in [one["deployment"] for one in reader.call("node.drain_plan", host="n1")["standbys"]]
    assert [b"last words" in rpc.call("kv.get", key="/obs/node/n1/standbys")["entry"]["value"]
            for rpc in (other, own)] == [False, True]
    shop.report("/obs/node/n1/volumes", sizes=[{"place": "/srv/measured", "deployment": "mine", "bytes": 1}])
    assert [b"measured" in rpc.call("kv.get", key="/obs/node/n1/volumes")["entry"]["value"]
            for rpc in (other, own)] == [False, True]
    operation = shop.promote(own)
    assert not operation.get("abandons")
    fails("permission_denied", "does not cover", other.call, "operation.cancel", deployment="mine", id=operation["id"])
    for rpc in other, reader:
        fails("permission_denied", "", rpc.call, "loss.dismiss", deployment="mine", id=operation["id"])
    fails("path_not_found", "no such loss", own.call, "loss.dismiss", deployment="mine", id=operation["id"])


def test_apply_warns_on_two_servers_and_a_rollback_that_it_removes_a_standby(two):
    rpc = two.nodes[0].rpc()
    rpc.call("deploy.apply", jaco=b"{deployment: duo, services: [{name: db}]}", compose=COMPOSE)
    applied = rpc.call("deploy.apply", jaco=(OVERLAY % "duo").encode(), compose=COMPOSE)
    assert [one for one in applied["findings"] if "jaco server add" in one.get("remedy", "")]
    undone = rpc.call("deploy.rollback", deployment="duo", to=1)
    assert [one for one in undone["findings"] if "has no standby" in one["message"]]
