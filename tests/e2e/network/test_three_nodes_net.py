# SPDX-License-Identifier: Apache-2.0
"""Containers of three hosts: who reaches whom, while everything around them is restarted
and changed or the wire fails, and what their names and `jaco mesh` say meanwhile.  The last test drains n3."""
import ipaddress
import json
import os
import signal
import socket
import subprocess
import time

import pytest

from lab import sh, talk, wait_for, write_manifest
from lab_net import (BETA, BETA_JACO, LATE_S, Disturbed, Follow, Inside, Places, Seen, Watch, boxes, expect_matrix,
                     first, gateway, iface, load_own, make, on, own_table, public_key, rules_of_others, verdicts,
                     wait_mesh)


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with make() as c:
        yield c


@pytest.fixture(autouse=True)
def whole_wire(cluster):
    wait_mesh(cluster)


@pytest.fixture(scope="module")
def own_rules(cluster):
    return {host.name: rules_of_others(host) for host in cluster}


# --- who reaches whom ---

def test_the_full_matrix_by_address(cluster):
    every = boxes(cluster)
    assert len(every) == 15 and {b.host.name for b in every if b.service == "both"} == {"n1", "n2", "n3"}
    expect_matrix(every, every)


def test_names_of_both_networks_and_of_no_other_scope(cluster):
    every = boxes(cluster)
    for node in ("n1", "n3"):
        box = on(every, "both", node)
        for service in ("front", "back"):
            wanted = {b.addresses[service] for b in every if b.service == service}
            wait_for("all of " + service, lambda: wanted <= set(
                box.host.probe(box.container, "dns", service).split()))
            assert box.host.probe(box.container, "http", service, "8080", "/").startswith("200")
        stranger = on(every, "one", node)
        wait_for("the refusal of a name", lambda: "rcode 3" in stranger.host.exec(
            stranger.container, "/bin/kit", "probe", "dns", "front")[1])


def test_gateway_dns_of_other_scopes_is_refused_here_and_elsewhere(cluster):
    gateways = [s["gateway"] for s in cluster.n1.get("get", "subnets") if s["deployment"] == "alpha"]
    assert len(gateways) == 6
    assert on(boxes(cluster), "one", "n1").reaches(
        [(kind, g, port) for g in gateways for kind, port in (("tcp", 53), ("udp", 53), ("icmp", 0))]) == []


def test_spoofed_sources_are_dropped(cluster):
    every = boxes(cluster)
    attacker, victim, friend = on(every, "one", "n1"), on(every, "front", "n2"), on(every, "front", "n3")
    before = drops(cluster.n1, "prerouting")
    attacker.host.exec(attacker.container, "/bin/kit", "probe", "spoof", friend.addresses["front"],
                       victim.addresses["front"], "8080")
    assert drops(cluster.n1, "prerouting") > before


def test_a_service_on_two_networks_forwards_nothing_between_them(cluster):
    """A container that takes one on both for a router, and one that forwards."""
    every = boxes(cluster)
    front, both = on(every, "front", "n1"), on(every, "both", "n1")
    others = [on(every, "back", n).addresses["back"] for n in ("n1", "n2")]
    sh("nsenter", "--net=/proc/%d/ns/net" % both.pid, "sysctl", "-q", "-w", "net.ipv4.ip_forward=1")
    for address in others:
        sh("nsenter", "--net=/proc/%d/ns/net" % front.pid, "ip", "route", "add", address, "via",
           both.addresses["front"])
    try:
        assert front.reaches([("icmp", both.addresses["front"], 0)])
        assert front.reaches([(kind, a, port) for a in others for kind, port in (("icmp", 0), ("tcp", 8080))]) == []
    finally:
        for address in others:
            sh("nsenter", "--net=/proc/%d/ns/net" % front.pid, "ip", "route", "del", address)


def drops(host, chain):
    table = json.loads(sh(*host.enter("nft", "-j", "list", "chain", "inet", "jaco", chain)))
    return sum(e["counter"]["packets"] for item in table["nftables"] if "rule" in item
               for e in item["rule"]["expr"] if "counter" in e)


def test_net_can_agrees_on_every_node(cluster):
    for host in cluster:
        yes = host.jaco("net", "can", "alpha/both", "alpha/back:8080")
        no = host.jaco("net", "can", "alpha/front", "alpha/back:8080")
        assert (yes.returncode, no.returncode) == (0, 1), (host.name, yes.stdout, no.stdout)


# --- while things happen ---

def test_a_daemon_that_is_killed_disturbs_no_flow(cluster, own_rules):
    with Disturbed(cluster, gap=1.0):
        for daemon in cluster.n1.pids():
            cluster.n1.kill(daemon)
    assert rules_of_others(cluster.n1) == own_rules["n1"]


def test_another_deployment_comes_and_goes(cluster, own_rules):
    with Disturbed(cluster, gap=1.0):
        cluster.n2.apply(write_manifest(cluster.n2, "gamma", BETA, BETA_JACO % ("gamma", 3)))
        expect_matrix(boxes(cluster), [b for b in boxes(cluster, "gamma") if b.host.name == "n1"])
        cluster.n2.delete("gamma")
    assert {h.name: rules_of_others(h) for h in cluster} == own_rules


def test_a_node_without_isolation_says_so_and_gets_nothing(cluster):
    """Somebody holds a table of our name so that no other process may change it (nft's "owner")."""
    with subprocess.Popen(cluster.n3.enter("nft", "-i"), stdin=subprocess.PIPE, text=True,
                          stdout=subprocess.DEVNULL) as holder:
        holder.stdin.write("delete table inet jaco; add table inet jaco { flags owner; }\n")
        holder.stdin.flush()
        for host in cluster:
            wait_for("n3 to be told by " + host.name,
                     lambda: cluster.state("n3", host) == "isolation_unavailable")
        path = write_manifest(cluster.n1, "gamma", BETA, BETA_JACO % ("gamma", 3))
        cluster.n1.apply(path)
        assert set(cluster.where("gamma/one").values()) == {"n1", "n2"}
        assert not cluster.n3.containers(jaco__deployment="gamma")
        cluster.n1.delete("gamma")
        holder.stdin.close()
    cluster.wait_state("n3", "ready")
    expect_matrix(boxes(cluster), [on(boxes(cluster), "one", "n3")])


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


# --- the first packet ---

STARTS = int(os.environ.get("JACO_STARTS", "6"))
STARTERS = """services:
  peer: {image: "jaco/test:1", networks: [front], entrypoint: ["/bin/sh", "-c", "/bin/kit udp & exec /bin/kit http"]}
%snetworks: {front: {}}
"""
STARTERS_JACO = "deployment: starts\nservices:\n  - {name: peer, replicas: 3}\n"


def first_packets(cluster, replica):
    host, container = cluster.container(replica)

    def look():
        text = sh("docker", "-H", "unix://" + host.socket, "logs", container)
        return text if text.endswith("done\n") else None
    rows = [line.split() for line in wait_for("%s to tell" % replica, look).splitlines()[:-1]]
    return {row[1]: tuple(row[2:]) for row in rows if row[0] == "first"}


def test_the_first_packets_of_every_start(cluster):
    """A container's first act is to send to friends on all nodes and to strangers.  JACO_STARTS: how
    many starts; every round is a new service, so every start is a new container at a new address."""
    strangers = [b.addresses["front"] for b in boxes(cluster, "alpha") if b.service in ("both", "udp")]
    cluster.n1.apply(write_manifest(cluster.n1, "starts", STARTERS % "", STARTERS_JACO))
    friends = [b.addresses["front"] for b in boxes(cluster, "starts")]
    assert len(friends) == 3 and len(strangers) == 6
    begun, seen, wrong = 0, set(), []
    while begun < STARTS:
        count = min(60, STARTS - begun)
        name = "first%d" % begun
        service = "  %s: {image: \"jaco/test:1\", networks: [front], command: %s}\n" % (
            name, json.dumps(["first"] + friends + ["-"] + strangers))
        cluster.n1.apply(write_manifest(cluster.n1, "starts", STARTERS % service, STARTERS_JACO +
                                        "  - {name: %s, replicas: %d, rollout: {timeout: 5m}}\n" % (name, count)))
        where = cluster.where("starts/" + name)
        assert len(where) == count
        seen |= set(where.values())
        for replica in where:
            rows = first_packets(cluster, replica)
            want = {a: ("udp=answered", "tcp=connected", "resent=0") for a in friends}
            want.update({a: ("udp=silence", "tcp=silence", "resent=0") for a in strangers})
            wrong += [(replica, where[replica], a, rows.get(a)) for a in want if rows.get(a) != want[a]]
        begun += count
        print("starts: %d, wrong: %d" % (begun, len(wrong)))
    cluster.n1.delete("starts")
    assert seen == {"n1", "n2", "n3"} and not wrong, (len(wrong), wrong[:10])


def test_changed_chains_of_the_engine(cluster):
    """What others do to the chains that the engine made: traffic goes on, what must not pass never does,
    our two rules come back, and what others wrote stays as they wrote it."""
    with Disturbed(cluster, gap=LATE_S):
        for command in ("iptables -P FORWARD DROP", "iptables -A FORWARD -j DROP", "iptables -F DOCKER-USER",
                        "iptables -A DOCKER-USER -s 203.0.113.0/24 -j DROP"):
            sh(*cluster.n1.enter(*command.split()))
        wait_for("our rules", lambda: sh(*cluster.n1.enter("iptables", "-S")).count('--comment "jaco: mesh"') == 2)
        every = boxes(cluster)
        expect_matrix(every, [on(every, s, "n1") for s in ("both", "one")])
    chains = sh(*cluster.n1.enter("iptables", "-S")).splitlines()
    for rule in ("-P FORWARD DROP", "-A FORWARD -j DROP", "-A DOCKER-USER -s 203.0.113.0/24 -j DROP"):
        assert rule in chains, chains


def test_flushed_rules_are_back_at_once(cluster):
    every = boxes(cluster)
    bad = Watch(on(every, "back", "n1"), [on(every, "front", "n1").addresses["front"]])
    sh(*cluster.n1.enter("iptables", "-F"))
    when = time.time()
    sh(*cluster.n1.enter("nft", "flush", "ruleset"))
    wait_for("the table", lambda: subprocess.run(cluster.n1.enter("nft", "list", "table", "inet", "jaco"),
                                                 capture_output=True).returncode == 0)
    print("flushed: the table is back after %.0f ms" % ((time.time() - when) * 1000))
    expect_matrix(every, [on(every, s, "n1") for s in ("both", "back", "one")])
    row = list(bad.end().values())[0]
    assert not row["got"] or row["last"] - when < LATE_S, row
    load_own(cluster.n1)


def test_an_engine_is_restarted(cluster):
    """Its containers end with it.  All run again, at their addresses; meanwhile nobody notices on the other
    nodes, and who must not reach them never does."""
    every = boxes(cluster)
    before = {b.id: b.addresses for b in every}
    one, back, f1 = [on(every, service, "n1") for service in ("one", "back", "front")]
    bad = [Watch(box, [on(every, "front", "n2").addresses["front"], on(every, "both", "n2").addresses["front"]])
           for box in (one, back)]
    good = Watch(f1, [on(every, "front", "n3").addresses["front"]])
    began = time.monotonic()
    cluster.n2.stop_engine()
    wait_for("n2's containers to be missed", lambda: not cluster.n1.running("alpha", 12))
    cluster.n2.start_engine()
    wait_for("all to run again", lambda: cluster.n1.running("alpha", 12) and cluster.n1.running("beta", 3), 180)
    print("engine restart: everything runs after %.1f s" % (time.monotonic() - began))
    every = boxes(cluster)
    assert {b.id: b.addresses for b in every} == before
    expect_matrix(every, [b for b in every if b.host.name == "n2"] + [one])
    for watch in bad:
        assert all(row["sent"] > 10 and row["got"] == 0 for row in watch.end().values())
    assert list(good.end().values())[0]["gap"] < 1.0
    assert "of the administrator" in own_table(cluster.n2)


# --- names ---

def test_names_follow_health_on_all_nodes(cluster):
    every = boxes(cluster)
    victim = on(every, "front", "n2")
    address = victim.addresses["front"]
    followers = [Follow(on(every, "both", n), gateway(cluster, "alpha", "front", n), "front", 8080)
                 for n in ("n1", "n2", "n3")]
    seen = Seen([victim.host], victim.id)
    for follower in followers:
        follower.when("reached", address)
    seen.when(True, address)
    # It stays dead for a second or two, and twice that the next time: on a busy machine a glance may miss it.
    for lives in (1, 2):
        began, before = time.time(), restarts(victim)
        sh("docker", "-H", "unix://" + victim.host.socket, "kill", victim.container)
        wait_for("its next life", lambda: restarts(victim) > before and victim.host.running("alpha/front", 3))
        if all(saw(events, what, address, began) for what, events in
               [(False, seen.changes)] + [("gone", follower.events) for follower in followers]):
            break
    print("seen by all after %d lives" % lives)
    bad = seen.when(False, address, began)
    good = seen.when(True, address, bad)
    for what, known, since in (("gone", bad, began), ("named", good, bad), ("reached", good, bad)):
        late = [follower.when(what, address, since) - known for follower in followers]
        print("%s at n1, n2, n3: %s ms after its node knew" % (what, ", ".join("%.0f" % (x * 1000) for x in late)))
        assert max(late) < LATE_S
    seen.end()
    for follower in followers:
        follower.end()


def restarts(box):
    row, = [r for r in box.host.replicas(box.id.rsplit("-", 1)[0].replace("-", "/", 1)) if r["id"] == box.id]
    return row.get("restarts", 0)


def saw(events, what, address, since):
    try:
        return first(events, what, address, since)
    except IndexError:
        return None


# Says a word to a port and prints all that comes back until then.
SAY = """
import socket, sys
s, heard = socket.create_connection((sys.argv[1], 9009), 20), b""
s.sendall(b"hello")
while not heard.endswith(b"hello"):
    heard += s.recv(4096) or sys.exit("closed after %r" % heard)
sys.stdout.buffer.write(heard)
"""
PROXY = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0"


def test_a_replica_elsewhere_is_told_of_its_client(cluster):
    """The client's own words follow the header that names it."""
    cluster.n1.apply(write_manifest(
        cluster.n1, "told",
        "services: {echo: {image: 'jaco/test:1', command: [tcp, '9000', raw], ports: ['9009:9000']}}",
        "deployment: told\nservices: [{name: echo, placement: hosts, hosts: [n1], proxy_protocol: true}]\n"))
    try:
        for host in cluster:
            heard = subprocess.run(host.enter("/usr/bin/python3", "-c", SAY, host.address), capture_output=True).stdout
            assert heard.startswith(PROXY) and socket.inet_aton(host.address) in heard, (host.name, heard)
    finally:
        cluster.n1.delete("told")


def test_public_clients_of_another_node_keep_an_address_of_their_own(cluster):
    """sshd punishes an address for failed logins, so strangers must not share that of a user."""
    def seen(client):
        argv = ("curl", "-sf", "-m", "20", "--interface", client, "http://%s:9011/" % cluster.n2.address)
        return json.loads(sh(*cluster.n2.enter(*argv)))["peer"].split(":")[0]

    clients = ["198.51.100.%d" % n for n in (1, 2, 3)]
    for client in clients:
        sh(*cluster.n2.enter("ip", "addr", "add", client + "/32", "dev", "lo"))
    cluster.n1.apply(write_manifest(
        cluster.n1, "git", "services: {ssh: {image: 'jaco/test:1', command: [http], ports: ['9011:8080']}}",
        "deployment: git\nservices: [{name: ssh, placement: hosts, hosts: [n1]}]\n"))
    try:
        wait_for("a substitute", lambda: seen(clients[0]).startswith("240."))
        first_time = [seen(client) for client in clients]
        assert len(set(first_time)) > 1 and all(address.startswith("240.") for address in first_time)
        assert [seen(client) for client in clients] == first_time
    finally:
        cluster.n1.delete("git")
        for client in clients:
            sh(*cluster.n2.enter("ip", "addr", "del", client + "/32", "dev", "lo"))


def test_two_deployments_share_a_loopback_port_and_see_listed_proxies(cluster):
    names = "left", "right"
    proxies = ipaddress.ip_network(cluster.n1.do("net", "proxies").strip())
    for name in names:
        cluster.n1.apply(write_manifest(
            cluster.n1, name, "services: {web: {image: 'jaco/test:1', command: [http], "
            "ports: ['127.0.0.1:9010:8080']}}", "deployment: %s\nacme: off\n"
            "routes: [{domain: %s.test, service: web, port: 8080}]\n" % (name, name)))
    homes = {cluster.where(name + "/web")[name + "-web-0"] for name in names}
    assert len(homes) == 2
    for host in cluster:
        if host.name in homes:
            wait_for("the port", lambda: talk(host, 9010, "GET / HTTP/1.0\r\n\r").startswith("HTTP/"))
        answer = wait_for("the route", lambda: (got := host.http("left.test"))[0] == 200 and json.loads(got[1]))
        assert ipaddress.ip_address(answer["peer"].split(":")[0]) in proxies
    for name in names:
        cluster.n1.delete(name)


def test_restarts_of_dnsd_lose_no_query(cluster):
    """`jaco supervise` keeps its sockets."""
    box = on(boxes(cluster), "both", "n1")
    load = Inside(box, "ask", gateway(cluster, "alpha", "front", "n1"), "front")
    for _ in range(4):
        cluster.n1.kill("dnsd", signal.SIGTERM)
    result = load.end()
    print("four restarts of dnsd:", result)
    assert result["lost"] == 0 and result["answered"] > 100


# --- routes across nodes ---

def test_host_network_and_login_service_are_reached_from_every_node(cluster):
    """The application is on the network of n2, and the login service of another deployment on n3."""
    n1, login = cluster.n1, "forward_auth: 'http://login.sso:8080/status?code=%d'"
    n1.apply(write_manifest(n1, "sso", "services: {login: {image: 'jaco/test:1', expose: ['8080']}}", """deployment: sso
services: [{name: login, placement: hosts, hosts: [n3], rollout: {monitor: 0s}}]
"""))
    n1.apply(write_manifest(n1, "home", """services:
  home: {image: "jaco/test:1", network_mode: host, environment: {PORT: "18423"}}
""", """deployment: home
acme: off
services: [{name: home, placement: hosts, hosts: [n2], rollout: {monitor: 0s}}]
routes:
  - {domain: home.test, service: home, port: 18423, %s}
  - {domain: home.test, path: /admin, service: home, port: 18423, %s}
""" % (login % 200, login % 401)))
    for host in cluster:
        wait_for("the application", lambda: "body_sha256" in host.http("home.test")[1])
        wait_for("the refusal", lambda: host.http("home.test", "/admin")[0] == 401)
    n1.do("stop", "sso", "--wait")
    wait_for("the error", lambda: n1.http("home.test")[0] == 503)
    wait_for("its explanation", lambda: "jaco start sso" in n1.jaco("explain", "home.test").stdout)
    n1.delete("home")
    n1.delete("sso")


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
