# SPDX-License-Identifier: Apache-2.0
"""deploy.* of raftd: apply, roll back, resume, delete, and what two at once may not both get."""
import os
import pathlib
import subprocess
import threading

import msgpack
import pytest

from jacorpc import RpcError
from lab_raftds import cluster  # noqa: F401 - a fixture
from test_raftd import COMPOSE, JACO, blank, fails, jaco, node  # noqa: F401 - two are fixtures

HERE = os.uname().nodename


def test_apply_to_delete(node):
    rpc = node.rpc()
    dry = rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE, dry_run=True)
    assert {"service web", "route shop.example.com/", "port 6379/tcp"} <= {
        c["object"] for c in dry["changes"]}
    done = rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE, plan=dry["plan"], message="hello")
    assert done["revision"] == 1 and done["changed"]
    fails("conflict", "plan", rpc.call, "deploy.apply", jaco=JACO,
          compose=COMPOSE.replace(b":1", b":2"), plan=dry["plan"])
    assert rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE)["changed"] is False
    rpc.call("deploy.scale", deployment="shop", service="web", replicas=3)
    assert rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE.replace(b":1", b":2"))["revision"] == 2
    record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/shop")["entry"]["value"])
    assert record["services"][0]["replicas"] == 3  # the override holds
    rpc.call("deploy.scale", deployment="shop", service="web", reset=True)
    assert rpc.call("deploy.rollback", deployment="shop")["revision"] == 3
    history = rpc.call("deploy.history", deployment="shop")["revisions"]
    assert [r["number"] for r in history] == [3, 2, 1]
    rpc.call("deploy.delete", deployment="shop")
    for prefix in ("/deployment/", "/revision/", "/route/", "/tcproute/"):
        assert "entries" not in rpc.call("kv.range", prefix=prefix)
    types = [e["event"]["type"] for page in rpc.stream("audit.list") for e in page["events"]]
    assert types == ["cluster_init", "apply", "scale", "apply", "scale", "rollback", "delete"]


def test_changed_first_files_of_a_directory_are_in_the_plan(node):
    def apply(content, image="0", **more):
        return node.rpc().call("deploy.apply", jaco=b"deployment: wiki\n", compose=b"""
services: {web: {image: x, volumes: ["/srv/wiki/data:/data"]}}
x-jaco-directories: {data: {source: ./data, path: /srv/wiki/data, seed: "jaco.local/wiki/files/%s:%s"}}
""" % (content.encode() * 16, image.encode() * 24), **more)

    apply("a")
    assert not apply("a", dry_run=True)["changed"]
    plan = apply("b", dry_run=True)
    assert plan["changed"] and [(c["object"], c["fields"]) for c in plan["changes"]] == [
        ("service web", ["because of ./data"]), ("directory ./data", ["first files"])]
    fails("conflict", "not the current plan", apply, "c", plan=plan["plan"])
    done = apply("b", image="1", plan=plan["plan"])     # the image gets its id only when it is sent
    assert (done["revision"], done["changes"]) == (2, plan["changes"])
    node.rpc().call("deploy.delete", deployment="wiki")


def test_the_scheduler_finishes_a_deletion_and_deletes_nothing_else(node):
    """An apply that arrives while the last replica goes is not lost."""
    rpc, schedd = node.rpc(), node.rpc("schedd")
    rpc.call("deploy.apply", jaco=b"deployment: again\n", compose=COMPOSE)
    schedd.call("kv.txn", puts=[{"key": "/replica/again/web/0", "value": msgpack.packb(
        {"id": "again-web-0", "deployment": "again", "service": "web", "generations": []})}])
    rpc.call("deploy.delete", deployment="again")
    schedd.call("kv.txn", deletes=["/replica/again/web/0"])  # and now it asks for the rest
    assert rpc.call("deploy.apply", jaco=b"deployment: again\n", compose=COMPOSE)["revision"] == 2
    fails("conflict", "applied again", schedd.call, "deploy.delete", deployment="again")
    assert rpc.call("deploy.history", deployment="again")["revisions"][0]["number"] == 2
    rpc.call("deploy.delete", deployment="again")


def test_secrets_are_sealed_and_open_only_where_their_service_runs(node):
    """Neither files nor answers have the content; the stored document can be applied again."""
    rpc, runtimed = node.rpc(), node.rpc("runtimed")
    jaco = b"deployment: safe\n"

    def apply(password, image=b"x:1", **more):
        return rpc.call("deploy.apply", jaco=jaco, compose=b"""services:
  web: {image: '%s', secrets: [key, {source: key, target: again}]}
  db: {image: 'x:1', secrets: [other]}
secrets: {key: {content: %s}, other: {content: hunter2-db}}
""" % (image, password), **more)

    def stored(number):
        return msgpack.unpackb(rpc.call("kv.get", key="/revision/safe/%d" % number)["entry"]["value"])

    def read(service="web", revision=1, who=runtimed):
        return who.call("deploy.secrets", deployment="safe", revision=revision, service=service)["items"]

    assert apply(b"hunter2-old")["revision"] == apply(b"hunter2-old")["revision"] == 1
    fails("permission_denied", "no replica of safe/web is on " + HERE, read)
    node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/safe/web/0", "value": msgpack.packb(
        {"id": "safe-web-0", "deployment": "safe", "service": "web", "generations": [
            {"generation": 1, "host": HERE, "revision": 1, "spec_hash": "x", "intent": "run"}]})}])
    assert read() == [{"name": "key", "content": b"hunter2-old"}]
    for who in (rpc, node.rpc("proxyd"), node.rpc("schedd")):
        fails("permission_denied", "", read, who=who)
    fails("permission_denied", "no replica of safe/db is on " + HERE, read, "db")
    fails("revision_not_found", "revision 7", read, revision=7)

    change, = apply(b"hunter2-new", dry_run=True)["changes"]
    assert change["object"] == "service web" and "hunter2" not in str(change), change
    assert apply(b"hunter2-new")["revision"] == 2
    assert rpc.call("deploy.rollback", deployment="safe", to=1)["revision"] == 3
    assert read(revision=3)[0]["content"] == b"hunter2-old" and read(revision=2)[0]["content"] == b"hunter2-new"
    assert stored(3)["compose"] == stored(1)["compose"] and stored(3)["specs"] == stored(1)["specs"]
    assert rpc.call("deploy.apply", jaco=jaco, compose=stored(3)["compose"])["revision"] == 3
    fails("validation_failed", "secrets.key: the content was encrypted by another cluster", rpc.call, "deploy.apply",
          jaco=b"deployment: thief\n", compose=stored(3)["compose"])
    rpc.call("deploy.apply", jaco=b"deployment: copy\n", compose=stored(3)["compose"], secrets_of="safe")
    # encrypted, the largest documents get longer
    password = b"hunter2-" + b"x" * 510000
    number = apply(password)["revision"]
    assert len(stored(number)["compose"]) > 1 << 19 and read(revision=number)[0]["content"] == password
    assert apply(b"hunter2-new")["revision"] == number + 1
    rpc.call("deploy.rollback", deployment="safe", to=number)
    assert read(revision=number + 2)[0]["content"] == password
    node.stop()
    for path in pathlib.Path(node.root).rglob("*"):
        assert not path.is_file() or b"hunter2" not in path.read_bytes(), path


def test_a_secret_that_was_set_stays_until_its_file_changes(node):
    rpc, runtimed = node.rpc(), node.rpc("runtimed")
    node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/turn/web/0", "value": msgpack.packb(
        {"id": "turn-web-0", "deployment": "turn", "service": "web", "generations": [
            {"generation": 1, "host": HERE, "revision": 1, "spec_hash": "x", "intent": "run"}]})}])

    def apply(value, image="x:1", **more):
        return rpc.call("deploy.apply", jaco=b"deployment: turn\n", compose=(
            "services: {web: {image: '%s', secrets: [key, two]}}\n"
            "secrets: {key: {content: %s}, two: {content: fixed}}\n" % (image, value)).encode(), **more)

    def put(value, name="key"):
        return rpc.call("secret.set", deployment="turn", name=name, value=value)

    def now():
        number = rpc.call("deploy.history", deployment="turn")["revisions"][0]["number"]
        items = runtimed.call("deploy.secrets", deployment="turn", revision=number, service="web")["items"]
        return number, {i["name"]: i["content"] for i in items}["key"]

    fails("deployment_not_found", "no deployment turn", put, b"x")
    apply("hunter2-file")
    fails("validation_failed", "turn has no secret none", put, b"x", "none")
    for value in (b"hunter2-new\n", b"hunter2\0\xff"):
        done = put(value)
        assert done["changed"] and done["changes"][0]["object"] == "service web" and now()[1] == value
    assert put(b"hunter2\0\xff")["changed"] is False and now()[0] == 3
    # the same files change nothing, and say so; a new image keeps the value as well
    assert (apply("hunter2-file")["kept_secrets"], apply("hunter2-file")["revision"]) == (["key"], 3)
    assert apply("hunter2-file", "x:2", dry_run=True)["kept_secrets"] == ["key"]
    assert apply("hunter2-file", "x:2")["kept_secrets"] == ["key"] and now() == (4, b"hunter2\0\xff")
    # another value in the files counts, also when it is taken back later
    assert "kept_secrets" not in apply("hunter2-next") and now() == (5, b"hunter2-next")
    assert "kept_secrets" not in apply("hunter2-file") and now() == (6, b"hunter2-file")
    # a revision has its own value
    put(b"hunter2-bad")
    rpc.call("deploy.rollback", deployment="turn", to=6)
    assert now() == (8, b"hunter2-file") and "kept_secrets" not in apply("hunter2-file")
    # that of the files again
    put(b"hunter2-bad")
    put(b"hunter2-file")
    assert "kept_secrets" not in apply("hunter2-file", "x:3")
    told = str([page for page in rpc.stream("audit.list")]) + str(rpc.call("deploy.history", deployment="turn"))
    assert "secret key changed" in told and "hunter2" not in told


def test_data_takes_the_place_of_a_volume_with_a_name(node):
    """Until somebody writes another name."""
    rpc = node.rpc()

    def apply(volume, **more):
        compose = b"services: {db: {image: 'x:1', volumes: ['data:/data']}}\nvolumes: {data: %s}\n" % volume
        rpc.call("deploy.apply", jaco=b"deployment: shop\n", compose=compose, **more)
        record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/shop")["entry"]["value"])
        return record["services"][0]["volumes"]

    assert apply(b"{name: mine}") == ["mine"]
    assert apply(b"{name: mine}", volumes={"data": "jaco_shop_data.1"}) == ["jaco_shop_data.1"]
    assert apply(b"{name: mine, labels: {a: b}}") == ["jaco_shop_data.1"]
    assert apply(b"{name: other}") == ["other"]
    assert apply(b"{name: mine}") == ["jaco_shop_data.1"]
    assert apply(b"{name: mine}", volumes={"data": "mine"}) == ["mine"]
    assert apply(b"{name: mine, labels: {a: b}}") == ["mine"]
    assert apply(b"{}", volumes={"data": "jaco_shop_data.2"}) == ["jaco_shop_data.2"]
    assert apply(b"{name: mine}") == ["mine"]
    assert apply(b"{}") == ["jaco_shop_data.2"]
    assert apply(b"{name: jaco_shop_data}") == ["jaco_shop_data"]       # the way back to the first volume
    assert apply(b"{}") == ["jaco_shop_data"]
    assert apply(b"{name: jaco_shop_data}") == ["jaco_shop_data"]
    assert apply(b"{name: jaco_shop_data}", volumes={"data": "jaco_shop_data.3"}) == ["jaco_shop_data.3"]
    assert apply(b"{name: jaco_shop_data, labels: {a: b}}") == ["jaco_shop_data.3"]     # it was not written anew


def test_a_rollback_changes_the_release_and_keeps_the_data(node):
    rpc = node.rpc()

    def get(key):
        return msgpack.unpackb(rpc.call("kv.get", key=key)["entry"]["value"])

    def used():
        service = get("/deployment/back")["services"][0]
        return service["image"], service["volumes"]

    def apply(release, **more):
        return rpc.call("deploy.apply", jaco=b"deployment: back\n", compose=b"services: {db: {image: 'x:%d', volumes: "
                        b"['data:/data']}}\nvolumes: {data: {}}\n" % release, **more)["revision"]
    apply(1)
    apply(1, volumes={"data": "jaco_back_data.1"})
    fails("no_previous_revision", "jaco history back", rpc.call, "deploy.rollback", deployment="back")
    apply(2)
    for i in range(2, 25):      # more switches than stored revisions
        last = apply(2, volumes={"data": "jaco_back_data.%d" % i})
    revision = get("/revision/back/%d" % last)
    assert revision["volumes"] == {"data": "jaco_back_data.24"} and b"jaco_back_data" not in revision["compose"]
    assert apply(2) == last
    rpc.call("deploy.rollback", deployment="back")
    assert used() == ("x:1", ["jaco_back_data.24"])
    failed = apply(3, volumes={"data": "jaco_back_data.25"})
    rpc.call("deploy.rollback", deployment="back", to=failed - 1, undoes=failed)
    assert used() == ("x:1", ["jaco_back_data.25"])
    rpc.call("deploy.delete", deployment="back")


def test_who_renames_a_volume_is_told_where_its_data_is(node):
    def apply(volume, **more):
        return node.rpc().call("deploy.apply", jaco=b"deployment: renamed\n", compose=(
            "services: {db: {image: 'x:1', volumes: ['%s:/data']}}\nvolumes: {%s: {}}\n" % (volume, volume)).encode(),
            **more)
    apply("data")
    told = {c["object"]: c.get("effect") for c in apply("pgdata", dry_run=True)["changes"]}
    assert told["volume data"].startswith("its data is kept")
    node.rpc().call("deploy.delete", deployment="renamed")


def end_rollout(node, state, to, **more):
    """What schedd writes when a gate failed."""
    rollout = {"deployment": "shop", "service": "web", "state": state, "to_revision": to, "done": 0, "total": 1,
               "started": 1, "updated": 1, "code": "health_gate_failed", "reason": "exit 1", **more}
    key = "/rollout/%(deployment)s/%(service)s" % rollout
    node.rpc("schedd").call("kv.txn", puts=[{"key": key, "value": msgpack.packb(rollout)}])


def test_a_rollback_returns_to_what_came_up(node):
    rpc = node.rpc()
    host = rpc.call("hello")["host"]

    def apply(tag):
        return rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE.replace(b":1", b":%d" % tag))["revision"]

    def deployment():
        return msgpack.unpackb(rpc.call("kv.get", key="/deployment/shop")["entry"]["value"])

    def runs(spec):
        """What schedd writes of the only replica when it runs with a spec."""
        gen = {"generation": 1, "host": host, "revision": 1, "spec_hash": spec, "image": "x", "intent": "run"}
        node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/shop/web/0", "value": msgpack.packb(
            {"id": "shop-web-0", "deployment": "shop", "service": "web", "generations": [gen]})}])
        return spec

    def spec():
        return deployment()["services"][0]["spec_hash"]

    assert apply(1) == 1
    good = runs(spec())
    assert apply(2) == 2 and deployment()["previous"] == 1
    fails("conflict", "revision 2 of shop is current", rpc.call, "deploy.rollback", deployment="shop", undoes=1)
    assert rpc.call("deploy.rollback", deployment="shop", to=1, undoes=2)["revision"] == 3  # good still runs
    assert deployment()["undoes"] == 2 and spec() == good
    fails("no_previous_revision", "never became healthy", rpc.call, "deploy.rollback", deployment="shop")
    rpc.call("deploy.stop", deployment="shop")
    fails("conflict", "jaco start shop", rpc.call, "deploy.rollback", deployment="shop", to=1)
    assert apply(4) == 4 and (deployment()["previous"], deployment().get("undoes")) == (3, None)
    assert apply(5) == 5 and deployment()["previous"] == 3  # 4 has not come up yet
    runs(spec())
    assert apply(6) == 6 and deployment()["previous"] == 5
    assert rpc.call("deploy.rollback", deployment="shop", to=4)["revision"] == 7
    # the text is that of 4 already, and yet a revision that is taken back gives way to a new one
    assert rpc.call("deploy.rollback", deployment="shop", to=4, undoes=7)["revision"] == 8
    for tag in range(9, 20):  # none comes up, and what can be gone back to is kept
        assert apply(tag) == tag and deployment()["previous"] == 8, tag
    said = jaco(node, "rollback", "shop", "--no-wait", stdout=subprocess.PIPE).stdout
    assert said.endswith("skipped revision 9: the rollout of web did not finish\n"
                         "shop: revision 20 applied: rollback to revision 8\n")
    assert said.count("skipped revision") == 10 and "skipped revision 19" not in said
    rpc.call("deploy.delete", deployment="shop")


def test_a_rollback_names_its_commit(node):
    rpc = node.rpc()
    for tag, commit in (b":1", "be44cc1"), (b":2", "94beb0b"):
        rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE.replace(b":1", tag), provenance={"commit": commit})
    said = jaco(node, "rollback", "shop", "--to", "1", stdout=subprocess.PIPE).stdout
    assert "rollback to revision 1 (commit be44cc1)" in said
    rpc.call("deploy.delete", deployment="shop")


def test_a_second_rollback_does_not_return_to_a_failing_release(node):
    rpc = node.rpc()
    for tag in "1", "2":
        rpc.call("deploy.apply", jaco=b"deployment: twice\n", compose=b"services: {web: {image: 'x:%s'}}" % tag.encode())
    assert rpc.call("deploy.rollback", deployment="twice", to=1, failing=True)["revision"] == 3
    assert not rpc.call("deploy.rollback", deployment="twice", to=1).get("changed")
    again = rpc.call("deploy.rollback", deployment="twice")
    assert again["revision"] == 3 and again["rolled_back"]["repeated"]
    assert rpc.call("deploy.rollback", deployment="twice", to=2)["revision"] == 4
    assert rpc.call("deploy.rollback", deployment="twice")["rolled_back"]["revision"] == 1
    rpc.call("deploy.delete", deployment="twice")


def test_a_rollback_names_a_database_that_it_downgrades(node):
    rpc = node.rpc()
    for tag in "9.6", "17":
        rpc.call("deploy.apply", jaco=b"deployment: pg\nbackup: {volumes: [data]}\n", compose=(
            "services: {db: {image: 'postgres:%s', volumes: ['data:/data']}}\nvolumes: {data: {}}" % tag).encode())
    back = rpc.call("deploy.rollback", deployment="pg", to=1)["rolled_back"]
    assert back["downgraded"] == ["db"] and back["before"]
    assert "downgraded" not in rpc.call("deploy.rollback", deployment="pg", to=2)["rolled_back"]
    rpc.call("deploy.delete", deployment="pg")


def test_a_rollback_names_a_migration_that_it_interrupts(node):
    rpc = node.rpc()
    for tag in "1", "2":
        rpc.call("deploy.apply", jaco=b"deployment: half\n", compose=(
            "services: {migrate: {image: 'x:%s'}, web: {image: 'x:1', depends_on: "
            "{migrate: {condition: service_completed_successfully}}}}" % tag).encode())
    generation = {"generation": 2, "host": "n1", "revision": 2, "spec_hash": "a", "intent": "run"}
    replica = {"id": "half-migrate-0", "deployment": "half", "service": "migrate", "index": 0, "phase": "gating",
               "since": 1, "generations": [generation]}
    node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/half/migrate/0", "value": msgpack.packb(replica)}])
    assert rpc.call("deploy.rollback", deployment="half", to=1)["rolled_back"]["migrated"] == ["migrate"]
    node.rpc("schedd").call("kv.txn", deletes=["/replica/half/migrate/0"])
    rpc.call("deploy.delete", deployment="half")


def test_a_rollback_returns_to_the_last_release_whatever_ran_before_it(node):
    """Finished runs of a job, a replica that is being removed and one on a removed node keep an old spec."""
    rpc, schedd = node.rpc(), node.rpc("schedd")
    jaco_yaml = b"deployment: runs\njobs: [{name: tidy, schedule: '@daily', service: web}]\n"

    def replica(service, index, spec, host=rpc.call("hello")["host"], **more):
        gen = {"generation": 1, "host": host, "revision": 1, "spec_hash": spec, "image": "x", "intent": "run"}
        schedd.call("kv.txn", puts=[{"key": "/replica/runs/%s/%d" % (service, index), "value": msgpack.packb(
            {"id": "runs-%s-%d" % (service, index), "deployment": "runs", "service": service,
             "generations": [gen], "last_generation": 2, **more})}])

    replica("tidy", 0, "old", done=True, phase="leaving")
    replica("web", 1, "old", phase="leaving")
    replica("web", 2, "old", host="off")
    for tag in range(1, 4):
        rpc.call("deploy.apply", jaco=jaco_yaml, compose=b"services: {web: {image: 'x:%d'}}" % tag)
        record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/runs")["entry"]["value"])
        assert record.get("previous", 0) == tag - 1
        replica("web", 0, next(s["spec_hash"] for s in record["services"] if s["name"] == "web"))
    assert rpc.call("deploy.rollback", deployment="runs")["rolled_back"] == {"revision": 2}
    rpc.call("deploy.delete", deployment="runs")
    schedd.call("kv.txn", deletes=["/replica/runs/" + r for r in ("tidy/0", "web/0", "web/1", "web/2")])
    rpc.call("deploy.delete", deployment="runs")


def observe(node, **seen):
    """What runtimed writes of the first container of the only replica."""
    host = node.rpc().call("hello")["host"]
    value = msgpack.packb({"id": "shop-web-0", "deployment": "shop", "service": "web", "host": host,
                           "generations": [{"generation": 1, **seen}]})
    node.rpc("runtimed").call("obs.put", key="/obs/replica/shop-web-0@" + host, value=value)
    return host


def test_a_rollback_never_returns_to_what_never_ran(node):
    rpc = node.rpc()
    hour = 3600000

    def previous_of_next(placed=hour, **seen):
        """Apply, let the first container be like that, apply another; what can be gone back to."""
        rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE)
        record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/shop")["entry"]["value"])
        gen = {"generation": 1, "host": observe(node, **seen), "revision": 1, "image": "x", "intent": "run",
               "spec_hash": record["services"][0]["spec_hash"], "placed": placed}
        node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/shop/web/0", "value": msgpack.packb(
            {"id": "shop-web-0", "deployment": "shop", "service": "web", "last_generation": 1,
             "generations": [gen]})}])
        rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE.replace(b":1", b":2"))
        record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/shop")["entry"]["value"])
        rpc.call("deploy.delete", deployment="shop")
        node.rpc("schedd").call("kv.txn", deletes=["/replica/shop/web/0"])
        rpc.call("deploy.delete", deployment="shop")
        return record.get("previous")

    assert previous_of_next(state="pending", code="image_not_found", since=9 * hour) is None
    looping = {"state": "degraded", "code": "container_exited", "container_id": "c"}
    assert previous_of_next(since=9 * hour, restarts=100, **looping) is None  # it never stayed up
    assert previous_of_next(since=9 * hour, restarts=3, **looping) == 1       # it ran for hours before
    assert previous_of_next(state="running", healthy=True, container_id="c", since=hour) == 1


def test_the_same_apply_once_more_resumes_what_had_stopped(node):
    rpc = node.rpc()
    apply = lambda **more: rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE, **more)
    apply()
    assert "resumed" not in apply()
    end_rollout(node, "paused", 1)
    assert "resumed" not in apply(dry_run=True)
    got = apply()
    assert (got["revision"], got["changed"], got["resumed"]) == (1, False, True)
    assert "entry" not in rpc.call("kv.get", key="/rollout/shop/web")
    assert "resumed" not in apply()
    end_rollout(node, "rolled_back", 1, from_revision=9)  # about to go back: goes on with that
    assert "resumed" not in apply() and "entry" in rpc.call("kv.get", key="/rollout/shop/web")
    end_rollout(node, "rolled_back", 9, from_revision=1)  # it has been taken back, and that was seen
    assert "resumed" not in apply() and "entry" not in rpc.call("kv.get", key="/rollout/shop/web")
    rpc.call("deploy.delete", deployment="shop")


def test_addresses_of_one_port_are_published_each(node):
    rpc = node.rpc()

    def compose(*addresses):
        return b"services:\n" + b"".join(b"  s%d: {image: 'x:1', ports: ['%s:7070:70']}\n" % pair
                                        for pair in enumerate(addresses))

    def published():
        return {e["key"]: msgpack.unpackb(e["value"])["service"]
                for e in rpc.call("kv.range", prefix="/tcproute/").get("entries", [])}
    rpc.call("deploy.apply", jaco=b"deployment: a\n", compose=compose(b"127.0.0.1", b"127.0.0.2", b"[::1]"))
    assert published() == {"/tcproute/7070/tcp/127.0.0.1": "s0", "/tcproute/7070/tcp/127.0.0.2": "s1",
                           "/tcproute/7070/tcp/::1": "s2"}
    for other in (compose(b"127.0.0.1"), b"services: {s: {image: 'x:1', ports: ['7070:70']}}"):
        fails("port_conflict", '"a"', rpc.call, "deploy.apply", jaco=b"deployment: b\n", compose=other)
    rpc.call("deploy.apply", jaco=b"deployment: a\n", compose=compose(b"127.0.0.1"))
    assert published() == {"/tcproute/7070/tcp/127.0.0.1": "s0"}
    rpc.call("deploy.delete", deployment="a")
    assert published() == {}


def test_the_plan_says_which_ports_open_on_every_node(node):
    plan = node.rpc().call("deploy.apply", jaco=b"deployment: a\n", dry_run=True, compose=b"""
services: {web: {image: x, ports: ['7070:1', '127.0.0.1:7071:1', {target: 1, published: 7072, mode: host}]}}""")
    assert {c["object"]: c.get("effect") for c in plan["changes"] if c["object"].startswith("port")} == {
        "port 7070/tcp": "opens on every node", "port 7071/tcp at 127.0.0.1": None, "port 7072/tcp at its node": None}


def test_a_rejected_apply_changes_nothing_and_names_every_finding(node):
    rpc = node.rpc()
    rpc.call("deploy.apply", jaco=JACO, compose=COMPOSE)
    before = rpc.call("cluster.status")["state_hash"]
    error = fails("route_conflict", "shop.example.com", rpc.call, "deploy.apply",
                  jaco=JACO.replace(b"deployment: shop", b"deployment: other"), compose=COMPOSE)
    assert error.details["owner"] == "shop"
    assert "port_conflict" in error.details["finding_2"]
    error = fails("unknown_host", "n9", rpc.call, "deploy.apply",
                  jaco=b"deployment: a\nservices: [{name: web, placement: hosts, hosts: [n9]}]\n",
                  compose=b"services: {web: {image: x}}")
    assert error.details["line"] == "2", "of hosts:"
    assert rpc.call("cluster.status")["state_hash"] == before


def test_two_applies_that_race_for_a_port_cannot_both_win(node):
    results = []

    def run(name):
        try:
            node.rpc().call("deploy.apply", jaco=b"deployment: %s\n" % name,
                            compose=b"services: {a: {image: x, ports: ['7777:1']}}")
            results.append("won")
        except RpcError as error:
            results.append(error.code)

    threads = [threading.Thread(target=run, args=(b"d%d" % i,)) for i in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert sorted(results) == ["port_conflict"] * 7 + ["won"]


@pytest.mark.parametrize("ports", [("10000-20000:10000-20000/udp", "15000:1/udp"),
                                   ("15000:1/udp", "10000-20000:10000-20000/udp"),
                                   ("10000-20000:10000-20000", "20000-30000:20000-30000"),
                                   ("10000-20000:10000-20000", "127.0.0.1:20000-30000:20000-30000"),
                                   ("127.0.0.1:10000-20000:10000-20000", "15000:1"),
                                   ("127.0.0.1:7070:1", "7070:1"), ("7070:1", "127.0.0.1:7070:1"),
                                   ("127.0.0.1:7070:1", "127.0.0.1:7070:1")])
def test_what_shares_a_port_cannot_both_win(node, ports):
    """The second is looked at before the first is committed."""
    calls = [(rpc, rpc.request("deploy.apply", jaco=b"deployment: d%d\n" % i,
                               compose=b"services: {a: {image: x, ports: ['%s']}}" % port.encode()))
             for i, (rpc, port) in enumerate((node.rpc(), port) for port in ports)]
    results = []
    for rpc, request in calls:
        try:
            results.append(rpc.reply(request)["deployment"])
        except RpcError as error:
            results.append(error.code)
    assert results in (["d0", "port_conflict"], ["port_conflict", "d1"])


def test_a_deployment_in_force_keeps_its_volumes(node):
    """As when it is applied again while `jaco delete --volumes` waits for its end; and the record of where they are."""
    rpc = node.rpc()
    compose = b"services: {db: {image: \"x:1\", volumes: [\"data:/data\"]}}\nvolumes: {data: {}}\n"
    rpc.call("deploy.apply", jaco=b"deployment: kept\n", compose=compose, volumes={"data": "old_data"})

    def remove(code="conflict", why="keeps its volumes"):
        fails(code, why, rpc.call, "volumes.remove", deployment="kept")
        return rpc.call("kv.range", prefix="/data/").get("entries")
    assert remove()
    rpc.call("deploy.apply", jaco=b"deployment: kept\n", compose=compose.replace(b":1", b":2"))
    assert msgpack.unpackb(rpc.call("kv.get", key="/revision/kept/2")["entry"]["value"])["volumes"] == {
        "data": "old_data"}
    rpc.call("deploy.delete", deployment="kept")
    assert not remove("unavailable", "runtimed")


def test_follow_tag_moves_all_services_of_the_image_in_one_revision(node):
    rpc, digest = node.rpc(), "c" * 64
    compose = b"""services:
  web: {image: app}
  worker: {image: 'docker.io/library/app:latest', pull_policy: always}
  other: {image: 'app:1'}
"""

    def apply(text):
        return rpc.call("deploy.apply", jaco=b"deployment: one\nservices: [{name: web, follow_tag: 1m}]\n",
                        compose=text)["revision"]

    def record():
        return msgpack.unpackb(rpc.call("kv.get", key="/deployment/one")["entry"]["value"])

    def moved():
        return {service["name"] for service in record()["services"] if service["image"].endswith(digest)}

    apply(compose)
    node.rpc("runtimed").call("deploy.follow", deployment="one", service="web", image="app", digest=digest)
    assert (record()["revision"], record()["continues"], moved()) == (2, 1, {"web", "worker"})
    assert apply(compose) == 2
    assert apply(compose + b"  mailer: {image: app}\n") == 3 and moved() == {"web", "worker", "mailer"}
    assert "continues" not in record()
    rpc.call("deploy.rollback", deployment="one", to=1)
    assert not moved()


def test_a_followed_tag_is_part_of_its_revision(node):
    """Its digest stays through an apply and a rollback, beside sealed secrets and chosen data."""
    rpc, runtimed = node.rpc(), node.rpc("runtimed")
    compose = b"""services:
  web: {image: 'web:1', secrets: [key], volumes: ['data:/data']}
volumes: {data: {}}
secrets: {key: {content: hunter2}}
"""
    old, new = "a" * 64, "b" * 64

    def apply(text=compose, follow=b"15m", **more):
        return rpc.call("deploy.apply", jaco=b"deployment: tag\nservices: [{name: web, follow_tag: %s}]\n" % follow,
                        compose=text, **more)["revision"]

    def follow(digest, image="web:1", who=runtimed):
        return who.call("deploy.follow", deployment="tag", service="web", image=image, digest=digest)["revision"]

    def image():
        record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/tag")["entry"]["value"])
        return record["services"][0]["image"]

    assert apply(volumes={"data": "jaco_tag_data.1"}) == 1 and image() == "web:1"
    fails("permission_denied", "", follow, old, who=rpc)
    fails("validation_failed", "is not a SHA-256", follow, "a: b")
    fails("conflict", "does not run web:2", follow, old, image="web:2")
    assert follow(old) == 2 and image() == "web:1@sha256:" + old
    assert apply() == 2
    end_rollout(node, "in_progress", 2, deployment="tag", service="web")
    fails("conflict", "is being rolled out", follow, new)
    end_rollout(node, "completed", 2, deployment="tag", service="web")
    assert follow(new) == 3 and image() == "web:1@sha256:" + new
    rpc.call("deploy.rollback", deployment="tag", to=2)
    assert image() == "web:1@sha256:" + old
    assert follow(new) == 4 and image() == "web:1@sha256:" + old     # tried before
    stored = msgpack.unpackb(rpc.call("kv.get", key="/revision/tag/4")["entry"]["value"])
    assert stored["volumes"] == {"data": "jaco_tag_data.1"} and b"hunter2" not in stored["compose"]
    assert apply(stored["compose"]) == 4                            # as exported
    assert apply(compose.replace(b"web:1", b"web:2")) == 5 and image() == "web:2"
    fails("validation_failed", "x-jaco-images is set by the cluster", apply,
          compose + b"x-jaco-images: {web: 'sha256:%s'}\n" % old.encode())


def test_deployments_share_a_loopback_port_while_a_node_is_left(cluster):  # noqa: F811
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    rpc = one.rpc()

    def publish(name, *ports):
        rpc.call("deploy.apply", jaco=b"deployment: %s\n" % name.encode(),
                 compose=("services: {web: {image: x, ports: %r}}" % list(ports)).encode())

    def owners():
        return {e["key"][len("/tcproute/7070/tcp/"):]: msgpack.unpackb(e["value"])["deployment"]
                for e in rpc.call("kv.range", prefix="/tcproute/7070/")["entries"]}

    publish("a", "127.0.0.1:7070:1", "192.0.2.1:7070:1")
    publish("other", "127.0.0.2:7070:1")
    fails("port_conflict", "publish: {7070: 7071}", publish, "b", "127.0.0.1:7070:1")
    cluster.add().join(one.token())
    fails("port_conflict", '"a"', publish, "b", "192.0.2.1:7070:1")  # only one node has that address
    fails("port_conflict", '"a"', publish, "other", "127.0.0.1:7070:1")  # it may run on the node of a
    publish("b", "127.0.0.1:7070:1")
    fails("port_conflict", '"b"', publish, "c", "127.0.0.1:7070:1")
    publish("a", "127.0.0.1:7070:2")
    publish("b", "127.0.0.1:7070:2")
    assert owners() == {"127.0.0.1": "a", "127.0.0.1/b": "b", "127.0.0.2": "other"}
    rpc.call("deploy.delete", deployment="a")
    publish("b", "127.0.0.1:7070:3")
    assert owners() == {"127.0.0.1": "b", "127.0.0.2": "other"}
