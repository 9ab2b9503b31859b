# SPDX-License-Identifier: Apache-2.0
"""Which applies make a deployment a member of a shared network, and which must not."""
import json
import subprocess

import msgpack
import pytest

from lab_raftds import JACO, Cluster, audit, cluster, fails, jaco, wait  # noqa: F401 - one is a fixture
from lab_remote import Remote, issue


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    made = Cluster(tmp_path_factory.mktemp("one")).grow(1)
    yield made.nodes[0]
    made.stop()


def compose(network, image="x:1"):
    """@network: the keys of its only network; None: it has only the default one."""
    return ("{services: {web: {image: '%s', secrets: [key]%s}}, secrets: {key: {content: one}}, networks: {%s}}" % (
        (image, "", "") if network is None else (image, ", networks: [net]", "net: {%s}" % network))).encode()


def apply(rpc, name, network, image="x:1", overlay="", **more):
    return rpc.call("deploy.apply", jaco=("deployment: %s\n%s" % (name, overlay)).encode(),
                    compose=compose(network, image), **more)


def joins(name):
    return "name: %s, external: true" % name


def record(node, name):
    return msgpack.unpackb(node.rpc().call("kv.get", key="/deployment/" + name)["entry"]["value"])


def shared(node, name):
    return record(node, name)["networks"][0].get("shared")


def effects(answer):
    return [change["effect"] for change in answer.get("changes", ()) if change["object"] == "network net" and
            "effect" in change]


def warnings(answer):
    return " ".join("%s; %s" % (f["message"], f.get("remedy")) for f in answer.get("findings", ()))


def members(node):
    return {row["shared"]: sorted(row.get("members", ())) for row in json.loads(jaco(node, "net", "-o", "json"))
            if "shared" in row}


def test_only_an_apply_whose_plan_says_so_joins_a_network_that_appears_later(node):
    rpc = node.rpc()
    assert "run jaco net create late" in warnings(apply(rpc, "early", joins("late")))
    apply(rpc, "early", joins("late"), "x:2")
    jaco(node, "net", "create", "late")
    rpc.call("deploy.rollback", deployment="early", to=1)
    rpc.call("secret.set", deployment="early", name="key", value=b"two")
    assert shared(node, "early") is None and members(node)["late"] == []

    apply(rpc, "early", joins("late"), dry_run=True)
    assert shared(node, "early") is None
    before = record(node, "early")
    answer = apply(rpc, "early", joins("late"))
    assert answer["changed"] and not warnings(answer)
    assert effects(answer) == ["joins the shared network late: its members can reach each other"]
    assert members(node)["late"] == ["early"] and record(node, "early")["services"] == before["services"]
    assert audit(node, "apply")[-1]["payload"]["shared_networks"] == "late"
    again = apply(rpc, "early", joins("late"))
    assert not again["changed"] and again["revision"] == answer["revision"] and shared(node, "early") == "late"


def test_a_plan_from_before_the_network_existed_is_refused(node):
    rpc = node.rpc()
    plan = apply(rpc, "planned", joins("meanwhile"), dry_run=True)["plan"]
    jaco(node, "net", "create", "meanwhile")
    fails("conflict", "not the current plan", apply, rpc, "planned", joins("meanwhile"), plan=plan)


def test_a_rollback_keeps_restores_or_ends_a_membership_as_its_files_say(node):
    rpc = node.rpc()
    apply(rpc, "undo", None)
    apply(rpc, "undo", joins("history"))
    jaco(node, "net", "create", "history")
    apply(rpc, "undo", joins("history"), "x:2")
    rpc.call("deploy.rollback", deployment="undo", to=2)
    assert shared(node, "undo") == "history"
    assert effects(rpc.call("deploy.rollback", deployment="undo", to=1)) == ["leaves the shared network history"]
    assert members(node)["history"] == []
    assert "joins" in effects(rpc.call("deploy.rollback", deployment="undo", to=3))[0]
    assert members(node)["history"] == ["undo"]


def test_old_containers_stay_members_when_the_files_drop_the_network_but_not_when_it_becomes_private(node):
    rpc = node.rpc()
    jaco(node, "net", "create", "slow")
    apply(rpc, "mover", joins("slow"))
    node.rpc("ipamd").call("kv.txn", puts=[{"key": "/subnet/mover/net/n1", "value": msgpack.packb(
        {"deployment": "mover", "network": "net", "host": "n1", "cidr": "10.244.9.0/24", "gateway": "10.244.9.1",
         "bridge": "jaco-x", "scope": 9})}])
    for image in "x:2", "x:3":
        apply(rpc, "mover", None, image)
        assert [network["shared"] for network in record(node, "mover")["former_networks"]] == ["slow"]
    assert members(node)["slow"] == [], "it has no container there"
    for network in "", None:
        apply(rpc, "mover", network)
        assert not record(node, "mover").get("former_networks")


def test_a_declared_network_lives_as_long_as_it_has_members(node):
    rpc = node.rpc()
    assert "declares the shared network lives" in effects(apply(rpc, "owner", "name: lives"))[0]
    apply(rpc, "first", joins("lives"))
    assert members(node)["lives"] == ["first", "owner"]
    rpc.call("deploy.delete", deployment="owner")
    assert not warnings(apply(rpc, "first", joins("lives"), "x:2"))
    apply(rpc, "second", joins("lives"))
    apply(rpc, "owner", "name: lives")
    assert members(node)["lives"] == ["first", "owner", "second"]
    for name in "owner", "first", "second":
        apply(rpc, name, None)
    assert "lives" not in members(node)
    assert "does not exist" in warnings(apply(rpc, "first", joins("lives")))


def test_a_created_network_is_removed_only_without_members(node):
    for _ in range(2):
        jaco(node, "net", "create", "made")
    apply(node.rpc(), "user", joins("made"))
    fails("conflict", "user is a member", node.rpc().call, "network.remove", name="made")
    node.rpc().call("deploy.delete", deployment="user")
    jaco(node, "net", "remove", "made")
    assert "made" not in members(node)
    fails("unknown_network", "made", node.rpc().call, "network.remove", name="made")
    for name in "host", "a/b", "":
        fails("validation_failed", "network", node.rpc().call, "network.create", name=name)
    assert [event["type"] for event in audit(node, "network_create", "network_remove")
            if event["payload"]["network"] == "made"] == ["network_create", "network_remove"]


def test_a_copy_of_the_declaring_files_stays_private_even_with_strict(node, tmp_path):
    (tmp_path / "compose.yaml").write_text("{services: {web: {image: 'x:1'}}, networks: {default: {name: backend}}}")
    (tmp_path / "jaco.yaml").write_text("deployment: production\n")
    for name in "production", "staging":
        jaco(node, "apply", str(tmp_path), "--name", name, "--strict", "--no-wait")
    assert members(node)["backend"] == ["production"]
    assert "production declares it; to join it, add external" in warnings(apply(node.rpc(), "copy", "name: backend"))


def test_the_original_gets_its_network_after_a_copy_has_declared_it(node):
    rpc = node.rpc()
    assert "as a copy" in effects(apply(rpc, "trial", "name: inner", renamed=True))[0]
    assert not warnings(apply(rpc, "real", "name: inner", renamed=False))
    assert effects(apply(rpc, "trial", "name: inner", renamed=True)) == ["leaves the shared network inner"]
    assert members(node)["inner"] == ["real"]


def test_the_plan_says_who_gets_a_name_and_who_loses_it(node):
    def names(deployment, service, network=joins("names"), **more):
        answer = node.rpc().call("deploy.apply", jaco=b"deployment: " + deployment.encode(),
                                 compose=compose(network).replace(b"web:", service.encode() + b":"), **more)
        return {c["object"]: c["effect"] for c in answer.get("changes", ()) if c["object"].startswith("name ")}

    jaco(node, "net", "create", "names")
    assert names("front", "nginx") == names("beta", "api", renamed=True) == names("first", "api") == {}
    assert names("second", "api") == {"name api": "in network names it stays with first; this one is api.second"}
    assert names("first", "rest") == {
        "name api": "in network names it moves from first to second; used by beta, front, second"}
    assert names("second", "api", None) == {
        "name api": "beta, first, front can no longer reach api.second in network names"}


def test_stop_delete_and_apply_name_the_deployments_that_use_a_service(node):
    def warned(*argv):
        return subprocess.run([JACO, "--socket", node.path(), *argv], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=120, check=True).stderr

    rpc = node.rpc()
    apply(rpc, "sso", "name: login")
    rpc.call("deploy.apply", jaco=b"deployment: crm\n", compose=compose(joins("login")).replace(b"web:", b"app:"))
    apply(rpc, "docs", None, overlay="routes: [{domain: docs.test, service: web, port: 80, "
                                     "forward_auth: {url: 'http://web.sso:9091/'}}]")
    plan = rpc.call("deploy.apply", jaco=b"deployment: sso\n", dry_run=True,
                    compose=compose("name: login").replace(b"web:", b"auth:"))
    effect = {change["object"]: change.get("effect") for change in plan["changes"]}
    assert "crm can no longer reach web.sso" in effect["name web"] and "routes of docs" in effect["login service web"]
    for argv in ("stop", "sso"), ("delete", "sso", "--yes"):
        said = warned(*argv)
        assert "crm will no longer reach web of sso in network login" in said and "routes of docs" in said, said
    assert "warning" not in warned("stop", "docs")
    assert "network sites created" in jaco(node, "net", "create", "sites")
    assert "network sites already exists" in jaco(node, "net", "create", "sites")
    for name in "c1", "c2":
        apply(rpc, name, joins("sites"), overlay="routes: [{domain: %s.test, service: web, port: 80}]" % name)
    assert "warning" not in warned("delete", "c2", "--yes")


def test_only_an_administrator_shares_a_network_under_its_compose_name(node):
    rpc = node.rpc()
    apply(rpc, "private", "")
    apply(rpc, "prowler", "name: private_net")
    assert not apply(rpc, "private", "")["changed"]
    apply(rpc, "quiet", "")
    jaco(node, "net", "create", "quiet_net")
    assert not apply(rpc, "quiet", "")["changed"]
    apply(rpc, "owner", "", networks=["owner_net"])
    apply(rpc, "guest", joins("owner_net"))
    assert not apply(rpc, "owner", "")["changed"] and members(node)["owner_net"] == ["guest", "owner"]
    confined = Remote(node, issue(node, "lodger", deployments=["lodger"]))
    apply(confined, "lodger", "", networks=["lodger_net"])
    assert "lodger_net" not in members(node)


def test_a_preview_neither_joins_nor_declares(node, tmp_path):
    (tmp_path / "compose.yaml").write_text("{services: {web: {image: 'x:1', networks: [live, own]}}, "
                                           "networks: {live: {external: true}, own: {name: own}}}")
    (tmp_path / "jaco.yaml").write_text("deployment: site\npreview: {domain: preview.test}\n")
    jaco(node, "net", "create", "live")
    said = json.loads(jaco(node, "apply", str(tmp_path), "--preview", "pr-1", "--no-wait", "-o", "json"))
    assert "previews never join" in warnings(said)
    assert members(node)["live"] == [] and "own" not in members(node)


def test_a_new_member_gets_ipv6_and_is_warned_that_internal_is_its_own(node):
    rpc = node.rpc()
    apply(rpc, "vault", "name: six, enable_ipv6: true, internal: true")
    assert "web can connect to the outside" in warnings(apply(rpc, "open", joins("six")))
    assert record(node, "open")["networks"][0]["ipv6"]
    assert not apply(rpc, "open", joins("six"))["changed"]
    assert not warnings(apply(rpc, "closed", joins("six") + ", internal: true"))


def test_a_confined_token_needs_the_right_to_join_to_apply_and_to_exec(node):
    rpc = node.rpc()
    without = Remote(node, issue(node, "plain", deployments=["tenant"]))
    allowed = Remote(node, issue(node, "allowed", deployments=["tenant"], networks=["guarded"]))
    apply(without, "tenant", "name: guarded")
    assert "guarded" not in members(node), "a token without the right reserved a name"
    assert "does not exist" in warnings(apply(without, "tenant", joins("guarded")))
    fails("permission_denied", "its deployments", allowed.call, "network.create", name="guarded")
    jaco(node, "net", "create", "guarded")
    assert "may not use it" in warnings(apply(without, "tenant", "name: guarded"))
    fails("permission_denied", "--network guarded", apply, without, "tenant", joins("guarded"))
    assert members(node)["guarded"] == []

    revision = apply(allowed, "tenant", joins("guarded"))["revision"]
    assert members(node)["guarded"] == ["tenant"]
    fails("permission_denied", "--network guarded", apply, without, "tenant", "name: guarded", "x:2")
    fails("permission_denied", "--network guarded", without.call, "secret.set", deployment="tenant", name="key",
          value=b"two")
    node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/tenant/web/0", "value": msgpack.packb(
        {"id": "tenant-web-0", "deployment": "tenant", "service": "web", "generations": [
            {"generation": 1, "host": node.name, "revision": revision, "spec_hash": "0", "intent": "run"}]})}])
    for far, code, words in (without, "permission_denied", "--network guarded"), (allowed, "unavailable", "runtimed"):
        fails(code, words, far.call, "exec.open", node=node.name, replica="tenant-web-0", session="s", command=["id"])
    apply(without, "tenant", None)
    fails("permission_denied", "--network guarded", without.call, "deploy.rollback", deployment="tenant", to=revision)
    fails("validation_failed", "needs --deployment", rpc.call, "token.issue", identity="all", networks=["guarded"])


def test_a_token_without_the_right_keeps_a_declared_network_until_another_deployment_joins(node):
    far = Remote(node, issue(node, "pipeline", deployments=["alone"]))
    apply(node.rpc(), "alone", "name: lonely")
    apply(far, "alone", "name: lonely", "x:2")
    apply(node.rpc(), "visitor", joins("lonely"))
    assert members(node)["lonely"] == ["alone", "visitor"]
    fails("permission_denied", "--network lonely", apply, far, "alone", "name: lonely", "x:3")
