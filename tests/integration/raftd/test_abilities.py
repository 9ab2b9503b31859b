# SPDX-License-Identifier: Apache-2.0
"""Nodes are upgraded one after the other: what a member of an earlier version would misread is refused until then."""
import os
import subprocess

import msgpack

from lab_daemon import BUILD
from lab_raftds import cluster, fails, jaco, wait  # noqa: F401 - one is a fixture

PLAIN = b"services: {s: {image: 'x:1', ports: ['7070:70']}}"
RANGE = b"services: {s: {image: 'x:1', ports: ['40000-40999:40000-40999']}}"
NAMED = b"services: {s: {image: 'x:1', volumes: ['data:/data']}}\nvolumes: {data: {name: mine}}"


def knows(node, name):
    entry = node.rpc().call("kv.get", key="/node/" + name)["entry"]
    return msgpack.unpackb(entry["value"]).get("knows", 0)


def test_new_features_are_refused_until_older_members_are_upgraded(cluster):  # noqa: F811
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    rpc = one.rpc()

    def apply(name, compose, **more):
        return rpc.call("deploy.apply", jaco=b"deployment: %s\n" % name, compose=compose, **more)

    apply(b"before", RANGE)
    two = cluster.add(env={"JACO_FAULT": "set0:abilities"})
    two.join(one.token())
    before = one.status()["state_hash"]
    for compose, more in ((RANGE.replace(b"40", b"50"), {}), (NAMED, {"volumes": {"data": "jaco_new_data.1"}})):
        for dry_run in (True, False):
            fails("unavailable",
                  "the version of JACO on n2 does not support this. Upgrade this node first, or remove it",
                  apply, b"new", compose, dry_run=dry_run, **more)
    fails("unavailable", "health with restart: false: the version of JACO on n2 does not", rpc.call, "deploy.apply",
          jaco=b"{deployment: new, services: [{name: s, health: {restart: false}}]}", compose=PLAIN)
    fails("unavailable", "jobs: the version of JACO on n2 does not", rpc.call, "deploy.apply", compose=PLAIN,
          jaco=b"{deployment: new, jobs: [{name: j, service: s, schedule: '@daily', command: x}]}")
    fails("unavailable", "pre_stop: the version of JACO on n2 does not", apply, b"new",
          b"services: {s: {image: 'x:1', pre_stop: [{command: x}]}}")
    fails("unavailable", "hold: the version of JACO on n2 does not", rpc.call, "deploy.apply", compose=PLAIN,
          jaco=b"{deployment: new, routes: [{domain: a.test, service: s, port: 70, timeouts: {hold: 0s}}]}")
    fails("unavailable", "allow with IPv6 addresses: the version of JACO on n2 does not", rpc.call, "deploy.apply",
          jaco=b"{deployment: new, routes: [{domain: a.test, service: s, port: 70, allow: ['2001:db8::/32']}]}",
          compose=PLAIN)
    for key, more in (("forward_auth", b"forward_auth: 'http://s/'"), ("https", b"https: on"), ("wake", b"wake: off"),
                      ("same_site", b"sticky: {same_site: none}"), ("network_mode: host", b"")):
        fails("unavailable", key + ": the version of JACO on n2 does not", rpc.call, "deploy.apply",
              jaco=b"{deployment: new, routes: [{domain: a.test, service: s, port: 70, %s}]}" % more,
              compose=PLAIN if more else b"services: {s: {image: 'x:1', network_mode: host}}")
    assert one.status()["state_hash"] == before
    apply(b"new", PLAIN)
    apply(b"new", NAMED)
    apply(b"before", RANGE.replace(b"x:1", b"x:2"))  # nothing that n2 would not have to know already
    apply(b"before", PLAIN)
    rpc.call("deploy.rollback", deployment="before", to=2)  # what was in force comes back

    # nobody stops and no data is copied for what is refused afterwards
    runtimed = one.rpc("runtimed")
    runtimed.call("obs.put", key="/obs/node/n1/volumes",
                  value=msgpack.packb({"volumes": [{"name": "mine", "deployment": "new"}]}))
    for words in (("import", "new/data"), ("move", "new/data", "n2")):
        done = subprocess.run([os.path.join(BUILD, "cli/jaco"), "--socket", one.path(), "volume", *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
        assert done.returncode and "the version of JACO on n2 does not support this" in done.stderr, done

    two.stop()
    two.start()
    wait(lambda: knows(one, "n2") == knows(one, "n1") > 0)
    apply(b"more", RANGE.replace(b"40", b"50"))
    apply(b"new", NAMED, volumes={"data": "jaco_new_data.1"})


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
    two = cluster.add(env={"JACO_FAULT": "set0:abilities"})
    two.join(one.token())
    fails("port_conflict", '"a"', publish, "b", "127.0.0.1:7070:1")
    two.stop()
    two.start()
    wait(lambda: knows(one, "n2") == knows(one, "n1") > 0)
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


def test_recipe_is_refused_until_all_members_support_recipes(cluster):  # noqa: F811
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    cluster.add(env={"JACO_FAULT": "set15:abilities"}).join(one.token())
    compose = b"{services: {db: {image: postgres, volumes: ['data:/data']}}, volumes: {data: {}}}"
    fails("unavailable", "without a dump command: the version of JACO on n2 does not", one.rpc().call, "deploy.apply",
          jaco=b"{deployment: new, backup: {databases: [db]}}", compose=compose)
    one.rpc().call("deploy.apply", jaco=b"{deployment: new, backup: {databases: [{service: db, dump: x}]}}",
                   compose=compose)


def test_secrets_are_encrypted_once_all_members_can_decrypt_them(cluster):  # noqa: F811
    """With the next apply, which replaces no container."""
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    two = cluster.add(env={"JACO_FAULT": "set0:abilities"})
    two.join(one.token())
    rpc = one.rpc()

    def apply():
        return rpc.call("deploy.apply", jaco=b"deployment: safe\n", compose=b"""services:
  s: {image: 'x:1', secrets: [key]}
secrets: {key: {content: hunter2}}
""")["revision"]

    def read(key):
        return msgpack.unpackb(rpc.call("kv.get", key=key)["entry"]["value"])

    assert apply() == apply() == 1
    assert b"hunter2" in read("/revision/safe/1")["compose"] and "specs" not in read("/revision/safe/1")
    spec = read("/deployment/safe")["services"][0]["spec_hash"]
    two.stop()
    two.start()
    wait(lambda: knows(one, "n2") == knows(one, "n1") > 0)
    assert apply() == apply() == 2
    assert read("/deployment/safe")["services"][0]["spec_hash"] == spec
    for number in (1, 2):
        revision = read("/revision/safe/%d" % number)
        assert b"hunter2" not in revision["compose"] and revision["specs"] == {"s": spec}
    assert rpc.call("deploy.rollback", deployment="safe", to=1)["revision"] == 2
    assert read("/deployment/safe")["services"][0]["spec_hash"] == spec
    fails("validation_failed", "cannot decrypt the secrets of this cluster. Install the version of the other nodes",
          cluster.add(env={"JACO_FAULT": "set0:abilities"}).join, one.token())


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


def test_older_members_find_the_volumes_in_the_compose_document(cluster):
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    rpc = one.rpc()
    two = cluster.add(env={"JACO_FAULT": "set0:abilities"})
    two.join(one.token())

    def apply(release, **more):
        return rpc.call("deploy.apply", jaco=b"deployment: shop\n", compose=b"services: {db: {image: 'x:%d', volumes: "
                        b"['data:/data']}}\nvolumes: {data: {}}\n" % release, **more)["revision"]

    def get(key):
        return msgpack.unpackb(rpc.call("kv.get", key=key)["entry"]["value"])

    apply(1)
    apply(2)
    assert apply(2, volumes={"data": "jaco_shop_data.1"}) == 3
    revision = get("/revision/shop/3")
    assert b'"data": "jaco_shop_data.1"' in revision["compose"] and not revision.get("volumes")

    two.stop()
    two.start()
    wait(lambda: knows(one, "n2") == knows(one, "n1") > 0)
    assert apply(2) == 3        # the upgrade replaces nothing
    assert rpc.call("deploy.rollback", deployment="shop")["rolled_back"]["revision"] == 1
    revision = get("/revision/shop/4")
    assert revision["volumes"] == {"data": "jaco_shop_data.1"} and b"jaco_shop_data" not in revision["compose"]
    fails("validation_failed", "would not find the restored or moved volumes",
          cluster.add(env={"JACO_FAULT": "set0:abilities"}).join, one.token())


def test_new_features_are_refused_during_a_trial_upgrade(cluster):  # noqa: F811
    one = cluster.add(env={"JACO_FAULT": "set0:abilities"})
    one.rpc().call("cluster.init", name="test")

    def apply():
        return one.rpc().call("deploy.apply", jaco=b"deployment: new\n", compose=RANGE)

    def restart(env):
        one.stop()
        one.start(env)
        wait(lambda: one.status().get("quorum"))

    restart({"JACO_UPGRADE_TRIAL": "1"})
    fails("unavailable", "the version of JACO on n1 does not support this", apply)
    assert knows(one, "n1") == 0
    restart(None)
    wait(lambda: knows(one, "n1") > 0)
    apply()


def test_an_upgrade_report_cannot_forge_other_audit_events(cluster):  # noqa: F811
    rpc = cluster.grow(1).nodes[0].rpc()
    fails("validation_failed", "use upgrade_succeeded", rpc.call, "node.software", type="apply", to="2",
          **{"from": "1"})


def test_certificates_and_anonymous_volumes_wait_for_all_members(cluster):  # noqa: F811
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    cluster.add(env={"JACO_FAULT": "set20:abilities"}).join(one.token())
    call, compose = one.rpc().call, b"services: {s: {image: 'x:1'}}"
    fails("unavailable", "certificates: the version of JACO on n2", call, "deploy.apply", compose=compose,
          jaco=b"deployment: a\nservices: [{name: s, certificates: [{domain: a.example.com, target: /tls}]}]\n")
    fails("unavailable", "anonymous volumes: the version of JACO on n2", call, "deploy.apply", compose=compose,
          jaco=b"deployment: a\n", volumes={"s-data": "a" * 64}, anonymous={"s-data": "s:/data"})


def test_directories_stay_paths_of_the_node_while_a_member_is_old(cluster, tmp_path):  # noqa: F811
    project = tmp_path / "project"
    for name in "data", "site":
        (project / name).mkdir(parents=True)
        (project / name / "large").write_text("x" * 200000)
    (project / "jaco.yaml").write_text("deployment: a\n")
    (project / "compose.yaml").write_text("services: {s: {image: 'x:1', volumes: ['./data:/a', './site:/b:ro']}}")
    subprocess.run("git init -q && git add data", shell=True, cwd=project, check=True)
    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    cluster.add(env={"JACO_FAULT": "set24:abilities"}).join(one.token())
    jaco(one, "apply", str(project), "--no-wait")
    stored = one.rpc().call("kv.get", key="/revision/a/1")["entry"]["value"]
    assert b"jaco.local" not in stored and b"%s/site:/b:ro" % bytes(project) in stored


def test_a_node_that_would_unpublish_the_dashboard_cannot_join(cluster):  # noqa: F811
    one, two = cluster.grow(2).nodes
    old = cluster.add(env={"JACO_FAULT": "set29:abilities"})
    one.rpc().call("dashboard.publish", domain="jaco.example.com")
    for member in one, two:
        fails("validation_failed", "would unpublish the dashboard", old.join, member.token())
    one.rpc().call("dashboard.unpublish")
    old.join(one.token())


def test_a_database_without_root_is_dumped_once_all_members_can(cluster):  # noqa: F811
    def apply(overlay):
        one.rpc().call("deploy.apply", jaco=b"deployment: a\n" + overlay, compose=b"""volumes: {data: {}}
services: {db: {image: 'mysql:8', volumes: ['data:/var/lib/mysql'], environment: {
  MYSQL_RANDOM_ROOT_PASSWORD: '1', MYSQL_USER: a, MYSQL_PASSWORD: a, MYSQL_DATABASE: a}}}""")
        return jobs()

    def record():
        return msgpack.unpackb(one.rpc().call("kv.get", key="/deployment/a")["entry"]["value"])

    def jobs():
        return [service["name"] for service in record()["services"] if service["name"].startswith("backup-")]

    one = cluster.add()
    one.rpc().call("cluster.init", name="test")
    two = cluster.add(env={"JACO_FAULT": "set49:abilities"})
    two.join(one.token())
    fails("unavailable", "the version of JACO on n2 does not", apply, b"backup: {databases: [db]}")
    assert apply(b"protect: true") == ["backup-data"]
    two.stop()
    two.start()
    wait(lambda: knows(one, "n2") == knows(one, "n1"))
    cluster.add().join(one.token())
    wait(lambda: record().get("expanded"))
    assert jobs() == ["backup-data"]
    assert apply(b"protect: true") == ["backup-db"]
