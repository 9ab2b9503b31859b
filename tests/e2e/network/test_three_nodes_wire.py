# SPDX-License-Identifier: Apache-2.0
"""Faults of the wire between three hosts, and of what lies on it: traffic of containers recovers by
itself, and `jaco mesh` names the fault and its direction.  The last test here drains n3."""
import os
import signal
import subprocess

import pytest

from lab import sh, wait_for
from lab_net import (LATE_S, Disturbed, Follow, Places, Seen, Watch, boxes, expect_matrix, gateway, iface, on,
                     public_key, verdicts, wait_mesh)


@pytest.fixture(autouse=True)
def whole_wire(cluster):
    wait_mesh(cluster)


# --- the wire ---

def test_a_cut_and_a_one_way_cut_are_named_and_heal(cluster):
    every = boxes(cluster)
    watch = Watch(on(every, "front", "n1"), [on(every, "front", "n2").addresses["front"],
                                             on(every, "front", "n3").addresses["front"]])
    cluster.wire.drop('iifname "n2" oifname "n1" udp dport 51820')
    wait_for("the direction", lambda: verdicts(cluster)[("n2", "n1")]["verdict"] == "lost")
    seen = verdicts(cluster)
    # what was lost of the round trips is told as well, but not as a break
    assert {seen[p]["verdict"] for p in seen if p != ("n2", "n1")} <= {"ok", "lossy"}, seen
    assert seen[("n2", "n1")]["since"] and "n1 no longer receives packets from n2" in seen[("n2", "n1")]["message"]

    def is_relayed(**path):
        """A path that is lost has the same code, but names no third node."""
        return "n3" in (cluster.n1.condition("mesh_lost", **path) or {}).get("effect", "")
    wait_for("status to tell", lambda: is_relayed(name="n2", node="n1"))
    expect_matrix(every, [on(every, "front", "n1"), on(every, "front", "n2")])
    for host, other in ((cluster.n1, "n2"), (cluster.n2, "n1")):   # as the ingress does, from the node's own address
        sh(*host.enter("ping", "-c", "3", "-W", "10", on(every, "front", other).addresses["front"]))
    cluster.wire.mend()
    wait_mesh(cluster)
    wait_for("the direct way", lambda: not cluster.n1.condition("mesh_lost"))
    cluster.wire.drop('udp dport 51820 iifname "n2"')
    cluster.wire.drop('udp dport 51820 oifname "n2"')
    wait_for("both directions", lambda: {p for p, r in verdicts(cluster).items() if r["verdict"] == "lost"} ==
             {("n1", "n2"), ("n2", "n1"), ("n2", "n3"), ("n3", "n2")})
    cluster.wire.mend()
    wait_mesh(cluster)
    rows = watch.end()
    expect_matrix(every, [on(every, "both", "n1"), on(every, "both", "n2")])
    assert rows[on(every, "front", "n3").addresses["front"]]["gap"] < 1.0, rows


def test_loss_is_told_and_traffic_goes_on(cluster):
    cluster.wire.lose(5)
    cluster.wire.lose(15, "n2", "n3")
    wait_for("a lossy path", lambda: "lossy" in (verdicts(cluster)[("n2", "n3")]["verdict"],
                                                 verdicts(cluster)[("n3", "n2")]["verdict"]))
    every = boxes(cluster)
    expect_matrix(every, [on(every, "front", "n2"), on(every, "one", "n1")], is_lossy=True)


def test_a_path_of_200_ms_each_way_costs_nothing_but_time(cluster):
    """That `jaco mesh` tells it is in tests/integration/meshd/test_mesh.py: it is told every 30 s."""
    every = boxes(cluster)
    target = on(every, "both", "n3")
    cluster.wire.delay("n3", 200)
    took = sh("nsenter", "--net=/proc/%d/ns/net" % on(every, "both", "n1").pid, "curl", "-s", "-m", "120", "-o",
              "/dev/null", "-w", "%{time_connect}", "http://%s:8080/" % target.addresses["front"])
    assert float(took) >= 0.4
    expect_matrix(every, [on(every, "both", "n1"), target])
    wait_mesh(cluster)
    cluster.wait_state("n3", "ready")


def test_large_packets_pass_where_the_path_takes_1400(cluster):
    """The hole is there since the cluster is (lab_net.make)."""
    wait_for("the MTU", lambda: all(1280 <= verdicts(cluster)[p].get("mtu", 0) <= 1340
                                    for p in (("n2", "n3"), ("n3", "n2"))))
    every = boxes(cluster)
    n2, n3 = on(every, "both", "n2"), on(every, "both", "n3")
    for source, target in ((n2, n3), (n3, n2)):
        url = "http://%s:8080/bytes?n=300000" % target.addresses["back"]
        out = sh("nsenter", "--net=/proc/%d/ns/net" % source.pid, "curl", "-s", "-m", "120", "-o", "/dev/null",
                 "-w", "%{size_download}", url)
        assert out == "300000", out


def test_a_node_behind_nat_is_reached(cluster):
    """n3's packets leave with another port, and nothing gets in to n3 by itself."""
    n3 = cluster.n3
    nat = ("table ip nat3 {\n chain out {\n  type nat hook postrouting priority srcnat;\n"
           "  udp sport 51820 masquerade to :61000-61999\n }\n"
           " chain in {\n  type filter hook prerouting priority raw;\n  iifname eth0 udp dport 51820 drop\n }\n}\n")
    with Disturbed(cluster, gap=30.0):
        subprocess.run(n3.enter("nft", "-f", "-"), input=nat, text=True, check=True)
        subprocess.run(n3.enter("conntrack", "-D", "-p", "udp", "--dport", "51820"), capture_output=True)
        wait_for("the way round", lambda: all(verdicts(cluster)[(n, "n3")].get("endpoint", "").startswith(
            "10.99.0.3:61") for n in ("n1", "n2")))
        every = boxes(cluster)
        expect_matrix(every, [on(every, "both", n) for n in ("n1", "n3")])
    sh(*n3.enter("nft", "delete", "table", "ip", "nat3"))
    subprocess.run(n3.enter("conntrack", "-D", "-p", "udp", "--dport", "51820"), capture_output=True)
    for host in (cluster.n1, cluster.n2):
        wait_for("the straight way from " + host.name, lambda: "10.99.0.3:51820" in sh(
            *host.enter("wg", "show", iface(host), "endpoints")).split())


def test_raft_reaches_a_node_behind_nat(cluster):
    """Nobody can connect to n3; it connects to the others.  It gets what they write, and its raftd starts again."""
    def nodes(by):
        return {n["host"]: n["state"] for n in by.get("get", "nodes")}

    ready = {"n1": "ready", "n2": "ready", "n3": "ready"}
    for name in ("n1", "n2"):
        cluster.wire.drop('iifname "%s" oifname "n3" tcp dport 7001' % name)
    log = "reaching a member over its incoming connection peer=n3"
    for host in (cluster.n1, cluster.n2):
        wait_for("the way back from " + host.name, lambda: log in host.log("raftd"))
    wait_for("all", lambda: nodes(cluster.n1) == nodes(cluster.n3) == ready)
    cluster.n1.do("node", "label", "n3", "seen=yes")
    wait_for("the label at n3", lambda: {"seen": "yes"}.items() <= next(
        n for n in cluster.n3.get("get", "nodes") if n["host"] == "n3").get("labels", {}).items())
    cluster.n3.do("node", "label", "n3", "seen-")
    cluster.n3.kill("raftd")
    wait_for("all again", lambda: nodes(cluster.n1) == nodes(cluster.n3) == ready)


def test_a_node_moves_to_a_secondary_address_and_back(cluster):
    """As an administrator does it: the address, the option, a restart of the daemons; containers run on."""
    n3 = cluster.n3
    config = n3.root + "/jacod.yaml"
    with open(config) as f:
        plain = f.read()

    def move(address, text):
        n3.stop()
        with open(config, "w") as f:
            f.write(text)
        n3.start()
        for host in cluster:
            wait_for("n3's address at " + host.name,
                     lambda: cluster.members(host)["n3"]["peer_addr"] == address + ":7001")
        for host in (cluster.n1, cluster.n2):
            wait_for("the endpoint at " + host.name, lambda: address + ":51820" in sh(
                *host.enter("wg", "show", iface(host), "endpoints")).split())
        cluster.wait_state("n3", "ready")
        wait_mesh(cluster)
        expect_matrix(every, [on(every, "both", n) for n in ("n1", "n3")])

    every = boxes(cluster)
    others = Watch(on(every, "front", "n1"), [on(every, "front", "n2").addresses["front"]])
    started = [b.host.api.inspect(b.container)["State"]["StartedAt"] for b in every]
    sh("ip", "-n", n3.ns, "addr", "add", "10.99.0.33/24", "dev", "eth0")
    # nothing may depend on the first address: a provider filters it
    cluster.wire.drop('iifname "n3" ip saddr 10.99.0.3')
    move("10.99.0.33", plain + "cluster_addr: 10.99.0.33:7001\n")
    cluster.wire.mend()
    sh("ip", "-n", n3.ns, "addr", "del", "10.99.0.33/24", "dev", "eth0")
    move("10.99.0.3", plain)
    assert list(others.end().values())[0]["gap"] < 1.0
    assert [b.host.api.inspect(b.container)["State"]["StartedAt"] for b in every] == started


# --- damage ---

def wireguards(host):
    """Those of one host's namespace that run."""
    found = []
    for pid in sh("ip", "netns", "pids", host.ns).split():
        try:
            with open("/proc/%s/cmdline" % pid) as f:
                found += [int(pid)] if "wireguard-go" in f.read() else []
        except OSError:
            pass        # gone since
    return found


def one_only(found):
    return found if len(found) == 1 else None


def test_damage_to_one_node_is_repaired_and_leaves_the_others_alone(cluster):
    every = boxes(cluster)
    f1, f2, f3 = [on(every, "front", n) for n in ("n1", "n2", "n3")]

    def disturb(what):
        mine = Watch(f1, [f2.addresses["front"]])
        others = Watch(f2, [f3.addresses["front"]])
        what()
        wait_for("the path", lambda: f1.reaches([("icmp", f2.addresses["front"], 0)]))
        mine.end()
        row = others.end()[f3.addresses["front"]]
        assert row["got"] and row["gap"] < 1.0, row

    key = sh(*cluster.n1.enter("wg", "show", iface(cluster.n1), "peers")).split()
    disturb(lambda: sh(*cluster.n1.enter("wg", "set", iface(cluster.n1), "peer", key[0], "remove")))
    disturb(lambda: sh("ip", "-n", cluster.n1.ns, "link", "del", iface(cluster.n1)))
    child, = wait_for("one wireguard-go", lambda: one_only(wireguards(cluster.n1)))
    disturb(lambda: os.kill(child, signal.SIGKILL))
    wait_mesh(cluster)


def test_a_rotated_key_breaks_no_flow(cluster):
    # One handshake; WireGuard repeats one that was lost after 5 s and up to 0.33 s.  A second may be lost.
    with Disturbed(cluster, gap=12.0):
        before = [public_key(h) for h in cluster]
        cluster.n3.do("node", "rotate-key", "n1")
        wait_for("the new key", lambda: public_key(cluster.n1) != before[0])
        wait_for("it to be known", lambda: all(public_key(cluster.n1) in sh(
            *h.enter("wg", "show", iface(h), "peers")) for h in (cluster.n2, cluster.n3)))
        expect_matrix(boxes(cluster), [on(boxes(cluster), "both", n) for n in ("n1", "n2")])
    assert [public_key(h) for h in cluster][1:] == before[1:]


# --- what moves ---

def test_a_replica_that_moved_is_reached_where_it_is(cluster):
    every = boxes(cluster)
    old = {a for b in every if b.service == "one" and b.host.name == "n3" for a in b.addresses.values()}
    followers = [Follow(on(every, "one", n), gateway(cluster, "beta", "front", n), "one", 8080) for n in ("n1", "n2")]
    seen, places = Seen([cluster.n1, cluster.n2], "beta-one-"), Places(cluster)
    cluster.n1.do("node", "drain", "n3", "--drain-timeout", "5m")
    wait_for("beta on two nodes", lambda: set(cluster.where("beta/one").values()) == {"n1", "n2"} and
             len(cluster.where("beta/one")) == 3)
    now = {a["address"] for r in cluster.n1.replicas("beta/one") for a in r["addresses"]}
    new = now - {a for b in every for a in b.addresses.values()}
    assert len(now) == 3 and len(new) == 1 and not now & old
    for address in new:
        late = [follower.when("reached", address) - seen.when(True, address) for follower in followers]
        print("moved: reached from n1, n2 %s ms after it could be used" % ", ".join("%.0f" % (x * 1000) for x in late))
        assert max(late) < LATE_S
    for follower in followers:
        for address in old:
            follower.when("gone", address)
        follower.end()
    wait_for("everybody to be moved", lambda: "n3" not in cluster.where().values())
    seen.end()
    places.end()
    cluster.n1.do("node", "uncordon", "n3")
