# SPDX-License-Identifier: Apache-2.0
"""Members catch up with the leader, and their daemons see no state until they have."""
import os
import shutil
import subprocess
import threading
import time

import msgpack
import pytest

from conditions import commands
from jacorpc import RpcError
from lab_raftds import (JACO, cluster, commit, condition, fails, get, hold_the_same, jaco, put,  # noqa: F401
                        three_voters, voters, wait)


class Watcher:
    """Follows /counter/ as schedd would, over reconnections, and keeps all that it was told."""

    def __init__(self, node):
        self.node, self.seen, self.synced = node, set(), threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        try:
            for event in self.node.rpc("schedd").stream("kv.watch", prefixes=["/counter/"]):
                self.seen.update((e["key"], msgpack.unpackb(e["value"])["next"])
                                 for e in event.get("entries", []) if e.get("value"))
                if event["kind"] == "synced" and self.node.status()["initialised"]:
                    self.synced.set()
        except (RpcError, OSError, EOFError):
            pass


def ghost(node, number):
    rpc = node.rpc("schedd")
    key = "/counter/d/ghost%d" % number
    commit(rpc, puts=[{"key": key, "value": msgpack.packb({"next": 1})}])
    commit(rpc, deletes=[key])
    rpc.close()


def test_rejoined_node_exposes_no_historical_state(cluster):
    one, two, three = cluster.grow(3).nodes
    wait(lambda: voters(one) == ["n1", "n2", "n3"])
    for number in range(20):
        ghost(one, number)
    put(one, "real", 7)
    leader = cluster.leader()
    gone = next(n for n in (three, two) if n is not leader)
    leader.rpc().call("node.remove", host=gone.name, force=True)
    wait(lambda: gone.status().get("removed"))
    watcher = Watcher(gone)
    watcher.seen.clear()
    gone.join(leader.token())
    wait(lambda: ("/counter/d/real", 7) in watcher.seen)
    assert not [key for key, _ in watcher.seen if "ghost" in key]


def test_restarted_node_exposes_no_intermediate_state(cluster):
    one, two, three = cluster.grow(3).nodes
    wait(lambda: voters(one) == ["n1", "n2", "n3"])
    leader = cluster.leader()
    away = next(n for n in (three, two) if n is not leader)
    put(leader, "real", 1)
    wait(lambda: get(away, "real") == 1)
    away.kill()
    for number in range(2, 30):
        put(leader, "real", number)
    away.start()
    watcher = Watcher(away)
    wait(lambda: ("/counter/d/real", 29) in watcher.seen)
    assert watcher.seen == {("/counter/d/real", 29)}, "every step between is history"


def log_of(node):
    with open(node.root + "/raftd.log") as file:
        return file.read()


def test_members_that_join_after_a_compaction_each_get_a_snapshot(cluster):
    # the log keeps more than the joins write, so the first offer does not expire
    one = cluster.add(env={"JACO_FAULT": "set40:keep_entries"})
    one.rpc().call("cluster.init", name="test")
    for number in range(100):
        put(one, "real", number)
    list(one.rpc().stream("backup.take"))  # saves the state, which compacts the log
    for _ in range(2):
        node = cluster.add()
        node.join(one.token())
        assert get(node, "real") == 99
        assert "state replaced by the leader's snapshot" in log_of(node)


def test_member_that_receives_a_snapshot_slowly_is_not_reported(cluster):
    one = cluster.add(env={"JACO_FAULT": "set10:keep_entries"})
    one.rpc().call("cluster.init", name="test")
    two = cluster.add()
    two.join(one.token())
    two.stop()
    rpc, record = one.rpc("schedd"), msgpack.packb({"count": 1, "since": 1, "reason": "x" * 1000})
    for batch in range(45):  # 18 chunks
        commit(rpc, puts=[{"key": "/restart/d-s%d-%d" % (batch, i), "value": record} for i in range(100)])
    put(one, "real", 1)
    list(one.rpc().stream("backup.take"))
    two.start({"JACO_FAULT": "sleep400:snapshot_write"})
    wait(lambda: "state replaced by the leader's snapshot" in log_of(two), 180)
    assert "does not receive changes" not in log_of(two)


def test_member_with_a_restored_disk_catches_up(cluster):
    nodes = three_voters(cluster)
    leader = cluster.leader()
    restored = next(n for n in nodes if n is not leader)
    restored.kill()
    shutil.copytree(restored.root + "/lib", restored.root + "/image")
    restored.start()
    put(leader, "real", 1)
    wait(lambda: get(restored, "real") == 1)
    restored.kill()
    shutil.rmtree(restored.root + "/lib")
    os.rename(restored.root + "/image", restored.root + "/lib")
    restored.start()
    wait(lambda: hold_the_same(nodes))
    assert get(restored, "real") == 1


@pytest.mark.parametrize("name", ["n1", "n4"])
def test_member_that_was_away_while_the_leader_joined_catches_up(cluster, name):
    one, two, away = three_voters(cluster)
    wait(lambda: hold_the_same(cluster.nodes))
    away.kill()
    shutil.copytree(away.root + "/lib", away.root + "/image")
    away.start()
    lead(two)
    two.rpc().call("node.remove", host="n1", force=True)
    wait(lambda: one.status().get("removed"))
    new = one if name == "n1" else cluster.add()
    new.join(two.token())
    wait(lambda: voters(two) == sorted(["n2", "n3", name]))
    away.kill()
    lead(new)
    put(new, "real", 1)
    shutil.rmtree(away.root + "/lib")
    os.rename(away.root + "/image", away.root + "/lib")
    away.start()
    wait(lambda: hold_the_same([new, two, away]))
    assert get(away, "real") == 1


def lead(node):
    def ask():
        try:
            node.rpc().call("cluster.leader_transfer", to=node.name)
        except RpcError:
            return False
        return node.status().get("is_leader")
    wait(ask)


def fail_release_on(node, host, deployment):
    """The error of `jaco apply` when schedd gives up a rollout on @host.  A replica is on n2."""
    for name, text in (("jaco.yaml", "deployment: %s\n" % deployment),
                       ("compose.yaml", "services: {web: {image: 'web:1'}}\n")):
        with open(node.root + "/" + name, "w") as file:
            file.write(text)
    apply = subprocess.Popen([JACO, "--socket", node.path(), "apply", "--wait"], cwd=node.root,
                             stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    rpc, service = node.rpc("schedd"), {"deployment": deployment, "service": "web"}
    generation = {"generation": 1, "host": "n2", "revision": 1, "spec_hash": "s", "image": "web:1",
                  "intent": "run"}

    def give_up():
        replica = dict(service, id=deployment + "-web-0", generations=[generation])
        rollout = dict(service, state="paused", to_revision=1, done=0, total=2, started=1,
                       updated=int(time.time() * 1000), host=host,
                       reason="%s-web-1 on %s: not healthy in time" % (deployment, host))
        records = {"/replica/%s/web/0" % deployment: replica, "/rollout/%s/web" % deployment: rollout}
        commit(rpc, puts=[{"key": k, "value": msgpack.packb(v)} for k, v in records.items()])
        return apply.poll() is not None

    wait(lambda: "entry" in rpc.call("kv.get", key="/deployment/" + deployment))
    wait(give_up)
    return " ".join(apply.stderr.read().split())


def test_member_that_stays_behind_is_reported_and_gets_no_vote(cluster):
    one, two = cluster.grow(2).nodes
    two.stop()
    three = cluster.add()
    three.join(one.token())
    one.stop()
    one.start({"JACO_FAULT": "set10:keep_entries,fail:snapshot_offer*1000"})
    for number in range(30):
        put(one, "real", number)
        wait(lambda: get(three, "real") == number)
    list(one.rpc().stream("backup.take"))
    row = next(line.split() for line in jaco(one, "cluster", "status").splitlines() if line.startswith("n2 "))
    assert row[4:6] == ["-", "-"], "its lag and its clock are unknown"
    fails("node_not_found", "n2 is not a voter", one.rpc().call, "cluster.leader_transfer", to="n2")
    two.start()

    behind = wait(lambda: (row := condition(one, "node_behind", node="n2", is_fault=True)) and
                  commands(row) == ["systemctl restart jaco-raftd"] and row)
    assert "n1" in behind["cause"] and "n1" in behind["remedy"], "the leader"
    alarm = "%(effect)s: %(cause)s; %(remedy)s" % behind
    assert "ALARM: " + alarm in " ".join(jaco(one, "status").split())
    assert one.members()["n2"]["lag"] >= 30
    assert voters(one) == ["n1"]
    fails("unavailable", "n2 is behind the cluster; the change was made", put, two, "late", 1)
    assert "%(cause)s; %(remedy)s" % behind in " ".join(jaco(two, "status", code=124).split())
    assert alarm in fail_release_on(one, "n2", "shop")
    said = fail_release_on(one, "n1", "blog")
    assert "and run `jaco apply` again" in said and alarm not in said, said

    one.stop()
    one.start()
    wait(lambda: get(two, "late") == 1 and voters(one) == ["n1", "n2", "n3"])
    wait(lambda: not condition(one, "node_behind") and not condition(two, "node_behind"))


def test_only_voter_with_a_restored_disk_is_reported_with_a_remedy(cluster):
    one, two = cluster.grow(2).nodes
    one.stop()
    shutil.copytree(one.root + "/lib", one.root + "/image")
    one.start()
    for number in range(30):
        put(one, "lost", number)
    wait(lambda: get(two, "lost") == 29)
    one.stop()
    shutil.rmtree(one.root + "/lib")
    os.rename(one.root + "/image", one.root + "/lib")
    one.start()
    wait(lambda: "its disk is older than that of n2; run `jaco node remove n2 --force` on n1"
         in " ".join(jaco(one, "status").split()))
    jaco(one, "node", "remove", "n2", "--force")
    wait(lambda: two.status().get("removed"))
    two.join(one.token())
    wait(lambda: hold_the_same([one, two]) and not condition(one, "node_behind"))
