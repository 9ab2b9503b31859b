# SPDX-License-Identifier: Apache-2.0
"""Who is a member and who is not: recovery, removal, addresses, on real raftd."""
import concurrent.futures
import json
import os
import ssl
import subprocess

import msgpack
import pytest

from conditions import commands
from jacorpc import RpcError
from lab_remote import Person, Remote, api, is_over, issue
from lab_raftds import (JACO, Peer, audit, cluster, condition, fails, get, hold_the_same, jaco,  # noqa: F401
                        put, refused, three_voters, voters, wait)
from ports import free_port


def membership(node):
    """What the daemons of the node are told: the record's sentence, None while it is a member."""
    rpc = node.rpc("runtimed")
    try:
        entry = rpc.call("kv.get", key="/obs/node/%s/membership" % node.name).get("entry")
        return msgpack.unpackb(entry["value"])["message"] if entry else None
    finally:
        rpc.close()


# --- recovery --------------------------------------------------------------------------------


def test_two_of_three_are_lost_and_one_goes_on(cluster):
    one, two, three_ = three_voters(cluster)
    assert put(one, "kept", 7)["succeeded"]
    fails("conflict", "reaches a majority", one.rpc().call, "cluster.recover", confirm=True)
    wait(lambda: get(one, "kept") == 7)
    for i in range(64):  # more alarms than fit must not hide the one that matters
        login = {"registry": "r%d.example.com" % i, "command": "new-password"}
        one.rpc().call("registry.login", user="u", **login)
        one.rpc("hookd").call("registry.renewed", problem="no network", **login)
    watched = os.path.join(one.root, "watched")
    with open(watched, "w") as file:
        watcher = subprocess.Popen([JACO, "--socket", one.path(), "status", "--watch"], stdout=file)
    two.kill()
    three_.kill()
    wait(lambda: refused(one))
    wait(lambda: "ALARM: no majority: n2, n3 cannot be reached" in open(watched).read())
    watcher.terminate()
    watcher.wait()
    asked = one.rpc().call("cluster.recover")
    assert not asked["done"] if "done" in asked else True
    shown = {m["host"]: m for m in asked["members"]}
    assert shown["n1"]["reachable"] and shown["n1"]["last_index"] >= shown["n1"]["applied"] > 0
    assert len(shown["n1"]["state_hash"]) == 64
    assert not shown["n2"]["reachable"] and "last_index" not in shown["n2"]
    assert any("n2 is not responding" in line for line in asked["losses"])
    assert any("n3 is no longer a member" in line for line in asked["losses"])
    assert refused(one), "a question changes nothing"
    assert "states of other nodes may be outdated" in jaco(one, "cluster", "status")
    alarm, *others = [line for line in jaco(one, "status").split("\n") if line.startswith("ALARM")]
    lost, unreachable = condition(one, "quorum_lost"), condition(one, "node_unreachable", node="n2")
    assert alarm == "ALARM: %(effect)s: %(cause)s; %(remedy)s" % lost
    assert commands(lost) == ["jaco cluster recover"] and "n1" in lost["remedy"]
    assert "ALARM: %(effect)s: %(cause)s; %(remedy)s; likewise for n3" % unreachable in others
    assert "node remove" not in " ".join(others)
    assert "add --yes" in jaco(one, "cluster", "recover", code=65)
    assert "n1 is the only member now, cluster epoch 2" in jaco(one, "cluster", "recover", "--yes")
    status = one.status()
    assert status["cluster_epoch"] == 2 and status["quorum"] and status["is_leader"]
    assert [m["host"] for m in status["members"]] == ["n1"] and voters(one) == ["n1"]
    assert get(one, "kept") == 7 and put(one, "alone", 1)["succeeded"]
    event, = audit(one, "cluster_recovered")
    assert event["identity"].startswith("local:") and event["payload"]["cluster_epoch"] == "2"

    # they come back, a majority of what they think the cluster is
    for node in (two, three_):
        node.start()
        wait(lambda: node.status().get("removed"))
        said = "was recovered without %s and is in epoch 2, not 1" % node.name
        assert said in node.status()["removed"] and said in membership(node)
        fails("cluster_uninitialized", said, node.rpc("schedd").call, "kv.txn",
              puts=[{"key": "/counter/d/ghost", "value": msgpack.packb({"next": 1})}])
        assert said in jaco(node, "cluster", "status")
    assert [m["host"] for m in one.members().values()] == ["n1"]

    # what was learned survives, with nobody there to tell it again
    one.kill()
    two.kill()
    two.start()
    assert "epoch 2" in two.status()["removed"] and "epoch 2" in membership(two)
    one.start().wait_leader()

    # and they are taken in again, as new members
    for node in (two, three_):
        node.join(one.token())
        assert membership(node) is None and "removed" not in node.status()
    for node in cluster.nodes:
        wait(lambda: voters(node) == ["n1", "n2", "n3"])
        wait(lambda: get(node, "alone") == 1)
        assert node.status()["cluster_epoch"] == 2
    wait(lambda: hold_the_same(cluster.nodes))
    assert os.path.exists(two.root + "/lib/raftd/former/group"), "what it had is set aside"


def test_a_survivor_that_holds_less_names_the_one_that_holds_more(cluster):
    cluster.grow(5)
    wait(lambda: len(voters(cluster.nodes[0])) == 5)
    leader = cluster.leader()
    others = [n for n in cluster.nodes if n is not leader]
    behind, ahead = others[:2]
    behind.kill()
    assert put(ahead, "more", 1)["succeeded"]
    wait(lambda: get(ahead, "more") == 1)
    for node in others[2:] + [leader]:      # the leader last: a successor would send `behind` what it lacks
        node.kill()
    behind.start()
    wait(lambda: refused(ahead))
    wait(lambda: refused(behind))
    fails("conflict", "%s has newer data than this node" % ahead.name, behind.rpc().call,
          "cluster.recover", confirm=True)
    asked = behind.rpc().call("cluster.recover")
    assert any("recover there instead" in line for line in asked["losses"])
    jaco(ahead, "cluster", "recover", "--yes")
    assert get(ahead, "more") == 1
    wait(lambda: "epoch 2" in (behind.status().get("removed") or ""))


@pytest.mark.parametrize("point", ["takeover_term", "takeover_done"])
def test_a_recovery_that_dies_half_way_is_finished_by_the_next_start(cluster, point):
    one, two, three_ = three_voters(cluster)
    put(one, "kept", 3)
    wait(lambda: get(one, "kept") == 3)
    for node in cluster.nodes:
        node.kill()
    one.start(env={"JACO_FAULT": "exit:" + point})
    wait(lambda: refused(one))
    with pytest.raises((EOFError, ConnectionError)):
        one.rpc().call("cluster.recover", confirm=True)
    assert one.process.wait(60) == 99
    one.start().wait_leader()
    wait(lambda: voters(one) == ["n1"])
    assert one.status()["cluster_epoch"] == 2 and get(one, "kept") == 3
    assert len(audit(one, "cluster_recovered")) == 1
    two.start()
    wait(lambda: "epoch 2" in (two.status().get("removed") or ""))


def test_a_member_joins_the_recovered_cluster_that_it_cannot_find(cluster):
    """All have new addresses: nobody tells the others that the cluster was recovered without them."""
    one, two, three_ = three_voters(cluster)
    assert put(one, "kept", 1)["succeeded"]
    for node in cluster.nodes:
        node.kill()
    for number, node in enumerate(cluster.nodes, 1):
        node.address = "127.0.7.%d:%d" % (number, free_port())
        node.configure()
        node.start()
    wait(lambda: refused(one))
    jaco(one, "cluster", "recover", "--yes")
    for node in (two, three_):
        assert node.status()["cluster_epoch"] == 1 and "removed" not in node.status()
        node.join(one.token())
        assert node.status()["cluster_epoch"] == 2 and membership(node) is None
    for node in cluster.nodes:
        wait(lambda: voters(node) == ["n1", "n2", "n3"] and get(node, "kept") == 1)
    fails("cluster_already_initialized", "belongs to cluster", two.join, one.token())
    other = cluster.add("other")
    other.rpc().call("cluster.init", name="other")
    fails("cluster_already_initialized", "belongs to cluster", other.join, one.token())


# --- removal ---------------------------------------------------------------------------------


def test_a_removed_node_learns_it_and_is_nobody(cluster):
    nodes = three_voters(cluster)
    leader = cluster.leader()
    gone, stays = [n for n in nodes if n is not leader]
    gone.kill()  # it is away while it happens
    leader.rpc().call("node.remove", host=gone.name, force=True)
    wait(lambda: gone.name not in stays.members())
    gone.start()
    wait(lambda: gone.status().get("removed"))
    assert "%s was removed from cluster" % gone.name in membership(gone)
    fails("cluster_uninitialized", "was removed", gone.rpc().call, "node.cordon", host=stays.name)
    gone.kill()
    gone.start()  # from its own disk now: it does not even ask
    assert "was removed" in gone.status()["removed"] and "was removed" in membership(gone)
    peer = Peer(leader, gone)
    peer.hello(host=gone.name, epoch=1)
    peer.send([2, "raft.gossip", [{"id": 0, "event": {"records": []}}]], [0, 7, "raft.read", [{}]])
    assert "was removed" in peer.recv()[2][0]["event"]["refused"]
    peer.hello(host=gone.name, epoch=1)  # it was told: no second answer, no second line in the log
    assert peer.recv() is None
    gone.join(leader.token())
    wait(lambda: voters(leader) == ["n1", "n2", "n3"])
    assert membership(gone) is None


def test_a_node_that_is_removed_while_it_runs_learns_it_too(cluster):
    nodes = three_voters(cluster)
    gone = next(n for n in nodes if n is not cluster.leader())
    cluster.leader().rpc().call("node.remove", host=gone.name)
    wait(lambda: "was removed" in (gone.status().get("removed") or ""))
    wait(lambda: "was removed" in (membership(gone) or ""))


def test_a_removed_node_serves_no_command_line_far_away(cluster, tmp_path):
    """It would hear of no revocation, and tell history as if it were the present."""
    nodes = three_voters(cluster)
    leader = cluster.leader()
    gone = next(n for n in nodes if n is not leader)
    token = issue(leader, "far", allow_privileged=True)
    stands, silent = Remote(gone, token), Remote(gone)
    person = Person(tmp_path / "home").context(gone, "both", token)
    assert '"host": "%s"' % gone.name in person.ok("cluster", "status", "-o", "json")
    person.ok("context", "add", "both", "--server", api(gone), "--server", api(leader), "--token-file",
              person.home + "/both.token", "--ca-cert", leader.root + "/lib/raftd/ca.crt", "--force")
    leader.rpc().call("node.remove", host=gone.name)
    wait(lambda: gone.status().get("removed"))
    assert is_over(stands.sock)
    fails("unavailable", "was removed", silent.call, "auth", token=token)
    wait(lambda: turned_away(gone, token))
    assert '"host": "%s"' % leader.name in person.ok("cluster", "status", "-o", "json"), "the next"
    said = person.run("--socket", gone.path(), "node", "list", "-o", "json")
    assert said.returncode == 0 and "this is the last known state" in said.stderr
    json.loads(said.stdout)
    said = person.ok("--socket", gone.path(), "status")
    assert said.startswith("ALARM: %s was removed" % gone.name) and "all is well" not in said
    assert "removed" in gone.status(), "who is on the machine is told"
    gone.kill()
    gone.start()
    assert turned_away(gone, token)
    gone.join(leader.token())
    wait(lambda: not turned_away(gone, token))


def turned_away(node, token):
    try:
        Remote(node, token).sock.close()
        return False
    except (ConnectionError, ssl.SSLError, EOFError):
        return True


def observe(node):
    """What its daemons would publish once; a node is ready by it."""
    node.rpc("runtimed").call("obs.put", key="/obs/node/%s/engine" % node.name,
                              value=msgpack.packb({"state": "ready", "kind": "docker"}))
    node.rpc("fwd-nft").call("obs.put", key="/obs/node/%s/firewall" % node.name,
                             value=msgpack.packb({"ready": True, "generation": 1}))


def states(node):
    return {name: member["state"] for name, member in node.members().items()}


def test_a_node_that_joins_again_is_heard_by_all_and_hears_all(cluster):
    """Its daemons see nothing new and say nothing again; what all hold of all is there nevertheless,
    also on a node that reads the former life of the others in the log."""
    nodes = three_voters(cluster)
    for node in nodes:
        observe(node)
    everyone = {n.name: "ready" for n in nodes}
    for node in nodes:
        wait(lambda: states(node) == everyone)
    for _ in range(2):
        leader = cluster.leader()
        for gone in [n for n in nodes if n is not leader]:
            leader.rpc().call("node.remove", host=gone.name, force=True)
            wait(lambda: gone.status().get("removed"))
            wait(lambda: gone.name not in states(leader))
            gone.join(leader.token())
            for node in nodes:
                wait(lambda: states(node) == everyone)
            assert "removed" not in gone.status() and membership(gone) is None
    last = cluster.add()
    last.join(nodes[0].token())
    observe(last)
    for node in cluster.nodes:
        wait(lambda: states(node) == dict(everyone, n4="ready"))
    for node in nodes:
        node.kill()
    for node in nodes:
        node.start()
    for node in nodes:
        wait(lambda: node.status()["initialised"])
        assert "removed" not in node.status() and membership(node) is None


def test_members_come_and_go_and_the_voter_table_holds(cluster):
    table = [None, 1, 1, 3, 3, 5]
    cluster.grow(1)
    for n in range(2, 6):
        new = cluster.add()
        new.join(cluster.nodes[0].token())
        for node in cluster.nodes:
            wait(lambda: len(node.members()) == n and len(voters(node)) == table[n])
        assert put(new, "step", n)["succeeded"]
    while len(cluster.nodes) > 1:  # the leader goes each time: the hardest one to let go
        leader = cluster.leader()
        rest = [n for n in cluster.nodes if n is not leader]
        rest[0].rpc().call("node.remove", host=leader.name)
        cluster.nodes = rest
        for node in rest:
            wait(lambda: len(node.members()) == len(rest))
            wait(lambda: len(voters(node)) == table[len(rest)])
        assert put(rest[-1], "step", len(rest))["succeeded"]
        wait(lambda: leader.status().get("removed"))
        leader.stop()
    last, = cluster.nodes
    assert last.status()["is_leader"] and get(last, "step", linearizable=True) == 1
    fails("validation_failed", "is the only member", last.rpc().call, "node.remove", host=last.name)


# --- addresses -------------------------------------------------------------------------------


def test_all_nodes_change_their_address_at_once_and_find_each_other(cluster, tmp_path):
    """By their names: hosts(5) of each node's own mount namespace is what changes with them."""
    nodes = three_voters(cluster)
    assert put(nodes[0], "moved", 1)["succeeded"]
    hosts = tmp_path / "hosts"
    hosts.write_text("127.0.0.1 localhost\n" + "".join(
        "127.0.1.%d %s\n" % (i + 2, n.name) for i, n in enumerate(nodes)))
    for node in nodes:
        node.kill()
    for i, node in enumerate(nodes):
        node.address = "127.0.1.%d:%s" % (i + 2, node.address.split(":")[1])
        node.configure()
        node.enter = ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"',
                      str(hosts)]
    for node in nodes:
        node.start()
    cluster.leader()
    for i, node in enumerate(nodes):
        wait(lambda: put(node, "moved", 2 + i)["succeeded"])
        wait(lambda: all(node.members()[n.name]["peer_addr"] == n.address for n in nodes))
    wait(lambda: hold_the_same(nodes))


def test_members_that_all_moved_are_together_again_when_one_can_name_the_others(cluster, tmp_path):
    """They were off meanwhile, and none knows where another one is."""
    nodes = three_voters(cluster)
    hosts = tmp_path / "hosts"
    hosts.write_text("127.0.0.1 localhost\n")
    for node in nodes:
        node.stop()
    for number, node in enumerate(nodes, 1):
        node.address = "127.0.7.%d:%s" % (number, node.address.split(":")[1])
        node.configure()
    nodes[0].enter = ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]
    for node in nodes:
        node.start()
    wait(lambda: any("no majority" in alarm for alarm in nodes[0].status().get("alarms", [])))
    with hosts.open("a") as file:
        file.writelines("%s %s\n" % (node.address.split(":")[0], node.name) for node in nodes[1:])

    def is_whole(node):
        members = node.members().values()
        return (len(members) == 3 and all(m["state"] != "unreachable" for m in members) and
                {m.get("peer_addr") for m in members} == {n.address for n in nodes})
    wait(lambda: all(is_whole(node) for node in nodes))
    put(nodes[2], "after", 1)


# --- taking turns ----------------------------------------------------------------------------


def test_only_one_of_three_nodes_goes_down_at_the_same_time(cluster):
    def ask(node):
        try:
            node.rpc().call("node.handover", alone=True)
        except RpcError as refusal:
            assert refusal.code == "conflict"
            return False
        return True
    nodes = three_voters(cluster)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        granted = list(pool.map(ask, nodes))
    assert sorted(granted) == [False, False, True]
    assert ask(nodes[granted.index(True)]), "its own absence is no obstacle"
