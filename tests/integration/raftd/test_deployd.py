# SPDX-License-Identifier: Apache-2.0
"""deployd decides, and only raftd commits: its death, absence and work cost neither a change nor an election."""
import json
import os
import signal
import socket

import msgpack

from jacorpc import Rpc
from lab_raftds import audit, cluster, three  # noqa: F401 - two are fixtures
from lab_remote import Remote
from test_raftd import blank, fails, node, put  # noqa: F401 - two are fixtures

FILES = {"jaco": b"deployment: shop\n", "compose": b"services: {web: {image: 'x:1'}}"}


def list_deployments(member):
    return [entry["key"] for entry in member.rpc().call("kv.range", prefix="/deployment/").get("entries", [])]


def apply_frozen(member, rpc):
    """Returns the id of an apply that deployd has got, and not read."""
    member.rpc().call("env.get", deployment="shop")
    member.deployd.send_signal(signal.SIGSTOP)
    asked = rpc.request("deploy.apply", **FILES)
    rpc.call("hello")
    return asked


def test_successor_decides_the_apply_of_a_killed_deployd_once(node):  # noqa: F811
    rpc = node.rpc()
    asked = apply_frozen(node, rpc)
    node.stop_deployd(signal.SIGKILL)
    node.start_deployd()
    answer = rpc.reply(asked)
    assert answer["revision"] == 1 and len(audit(node, "apply")) == 1
    assert answer["store_revision"] == rpc.call("kv.get", key="/deployment/shop")["entry"]["revision"]


def test_request_that_ends_deployd_three_times_is_given_up(node):  # noqa: F811
    node.stop_deployd()
    with socket.socket(socket.AF_UNIX) as doomed:
        doomed.settimeout(30)
        doomed.bind(node.root + "/run/deployd/deployd.sock")
        doomed.listen()
        rpc, n_asked = node.rpc(), 0
        asked = rpc.request("deploy.apply", **FILES)
        while n_asked < 3:
            with doomed.accept()[0] as connection:
                n_asked += b"deployd.decide" in connection.recv(65536)
        fails("unavailable", "nothing was changed: deployd stopped 3 times", rpc.reply, asked)
    assert not list_deployments(node)


def test_without_deployd_changes_fail_and_nodes_still_get_their_secrets(node):  # noqa: F811
    rpc = node.rpc()
    rpc.call("deploy.apply", jaco=FILES["jaco"],
             compose=b"{secrets: {key: {content: hunter2}}, services: {web: {image: 'x:1', secrets: [key]}}}")
    replica = {"id": "shop-web-0", "deployment": "shop", "service": "web", "index": 0, "generations": [
        {"generation": 1, "host": rpc.call("cluster.status")["host"], "revision": 1, "spec_hash": "x",
         "intent": "run"}]}
    node.rpc("schedd").call("kv.txn", puts=[put("/replica/shop/web/0", msgpack.packb(replica))])
    node.stop_deployd()
    fails("unavailable", "nothing was changed: deployd is not running", rpc.call, "deploy.stop", deployment="shop")
    secret, = node.rpc("runtimed").call("deploy.secrets", deployment="shop", service="web", revision=1)["items"]
    assert secret["content"] == b"hunter2"
    node.start_deployd()
    rpc.call("deploy.stop", deployment="shop")


def test_nothing_is_committed_for_a_caller_who_has_left(node):  # noqa: F811
    rpc = node.rpc()
    apply_frozen(node, rpc)
    rpc.close()
    node.rpc().call("hello")
    node.deployd.send_signal(signal.SIGCONT)
    node.rpc().call("network.create", name="later")
    assert not list_deployments(node)


def test_token_that_is_revoked_during_a_decision_changes_nothing(cluster):  # noqa: F811
    member, = cluster.grow(1).nodes
    remote = Remote(member, member.rpc().call("token.issue", identity="ci")["token"])
    asked = apply_frozen(member, remote)
    member.rpc().call("token.revoke", identity="ci")
    member.deployd.send_signal(signal.SIGCONT)
    fails("token_revoked", "ci", remote.reply, asked)
    assert not list_deployments(member)


def test_deployd_reaches_no_credential_and_no_caller_reaches_deployd(node):  # noqa: F811
    own = node.rpc("deployd")
    for key in ("/token/bootstrap", "/jointoken/x", "/secret/ca", "/secret/backup", "/cert/a.example", "/audit/1"):
        fails("permission_denied", "read", own.call, "kv.get", key=key)
        fails("permission_denied", "write", own.call, "kv.txn", deletes=[key])
    fails("permission_denied", "read", own.call, "kv.range", prefix="/secret/")
    fails("permission_denied", "", own.call, "token.issue", identity="mine")
    for role in (None, "schedd", "runtimed"):
        fails("permission_denied", "read", node.rpc(role).call, "kv.range", prefix="/secret/variables/")
        fails("permission_denied", "", node.rpc(role).call, "deploy.basis")
    question = {"method": "env.get", "identity": "root", "role": 256}
    fails("unknown_method", "", node.rpc().call, "deployd.decide", **question)
    fails("unknown_method", "", node.rpc().call, "daemon.call", daemon="deployd", method="deployd.decide",
          params=msgpack.packb(question))


def test_rollback_keeps_its_files_if_their_record_changes_while_a_node_is_asked(node):  # noqa: F811
    rpc, other = node.rpc(), node.rpc()
    for name in b"a", b"b":
        rpc.call("deploy.apply", jaco=FILES["jaco"], confirmed=True,
                 compose=b"services: {web: {image: 'x:1', volumes: ['/srv/%s:/d']}}\n" % name + b"# filler\n" * 3000)
    os.mkdir(node.root + "/run/runtimed")
    with socket.socket(socket.AF_UNIX) as silent:
        silent.settimeout(30)
        silent.bind(node.root + "/run/runtimed/runtimed.sock")
        silent.listen()
        asked, heard = rpc.request("deploy.rollback", deployment="shop", to=1, confirmed=True), []
        while not heard or b"volume.look" not in heard[-1].recv(65536):
            heard.append(silent.accept()[0])
        for n in range(5):
            other.call("deploy.report", deployment="shop", revision=1, traffic={"requests": n, "failures": 0})
            other.call("env.set", deployment="other", set={"FILLER": str(n) * 27000})
    for connection in heard:
        connection.close()
    assert rpc.reply(asked)["revision"] == 3
    assert b"/srv/a" in msgpack.unpackb(rpc.call("kv.get", key="/revision/shop/3")["entry"]["value"])["compose"]


def test_decision_forgets_the_reports_that_a_restarted_raftd_lacks(node):  # noqa: F811
    def plan():
        return str(node.rpc().call("deploy.apply", pull=True, dry_run=True, **FILES))

    host, start_deployd = node.rpc().call("cluster.status")["host"], node.start_deployd
    before = fails("image_pull_failed", "", plan).message
    node.rpc("runtimed").call("obs.put", key="/obs/node/%s/engine" % host, value=msgpack.packb({"state": "ready"}))
    assert fails("image_pull_failed", "", plan).message != before
    node.process.kill()
    node.process.wait()
    node.start_deployd = lambda: None
    node.start().wait_leader()
    node.start_deployd = start_deployd
    assert fails("image_pull_failed", "", plan).message == before


def test_burst_of_requests_waits_its_turn_and_leaves_room_for_schedd(node):  # noqa: F811
    node.rpc().call("deploy.apply", **FILES)
    node.deployd.send_signal(signal.SIGSTOP)
    callers = [node.rpc() for _ in range(8)]
    asked = [(rpc, rpc.request("deploy.history", deployment="shop")) for rpc in callers for _ in range(200)]
    for rpc in callers:
        rpc.call("hello")
    schedd = node.rpc("schedd")
    switch = schedd.request("operation.switch", deployment="shop", id=7)
    schedd.call("hello")
    node.deployd.send_signal(signal.SIGCONT)
    fails("path_not_found", "no operation 7", schedd.reply, switch)
    assert all(rpc.recv()[2] is None for rpc, _ in asked)


def test_decision_sees_the_write_before_it_on_every_member(three):  # noqa: F811
    for member in three.nodes:
        rpc, name = member.rpc(), "own-" + member.name
        for n in range(1, 21):
            rpc.call("deploy.apply", jaco=b"deployment: " + name.encode(),
                     compose=b"services: {s: {image: 'x:%d'}}" % n)
            assert rpc.call("deploy.history", deployment=name)["revisions"][0]["number"] == n


def test_member_that_restarts_without_a_majority_still_shows_history_and_plans(cluster):  # noqa: F811
    first, *others = cluster.grow(3).nodes
    first.rpc().call("deploy.apply", **FILES)
    for member in (*others, first):
        member.stop()
    rpc = first.start().rpc()
    assert len(rpc.call("deploy.history", deployment="shop")["revisions"]) == 1
    assert rpc.call("deploy.apply", dry_run=True, **FILES)["revision"] == 1


def test_apply_of_490_services_causes_no_election(three):  # noqa: F811
    def read_terms():
        return [next(member.rpc("schedd").stream("leader.watch"))["term"] for member in three.nodes]

    leader, before = three.leader(), read_terms()
    for version in (1, 2):
        compose = {"volumes": {"v%d" % i: {} for i in range(490)}, "services": {
            "s%d" % i: {"image": "app:%d" % version, "volumes": ["v%d:/data" % i]} for i in range(490)}}
        answer = Rpc(leader.path(), 120).call("deploy.apply", jaco=b"deployment: large\n",
                                              compose=json.dumps(compose).encode())
        assert answer["revision"] == version
    assert read_terms() == before
