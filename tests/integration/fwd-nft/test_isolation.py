# SPDX-License-Identifier: Apache-2.0
"""Real packets through the real jaco-fwd-nft, in both families.

Two hosts joined by a cable that plays the mesh.  Scopes: shop/web on both hosts, shop/db and
blog/default on n1 only (blog is another deployment, db another network of the same), vault/default
internal, zoo/default on n2."""
import os
import re
import socket

import pytest

from fwd_lab import (CLUSTER, EVENT_S, Host, Lab, Netns, TOOL, management, ping_passes, send_spoofed, six,
                     tcp_passes, udp_passes)
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

FAIL_S = 0.15  # a dropped packet stays away; everything here is local and takes microseconds


def passes_one(ns, to, timeout=EVENT_S):
    return tcp_passes(ns, to, 7, timeout), udp_passes(ns, to, 7, timeout), ping_passes(ns, to, timeout)


def passes(ns, to, timeout=EVENT_S):
    """By IPv4 address @to and by the IPv6 address of the same container or host."""
    return passes_one(ns, to, timeout) + passes_one(ns, six(to), timeout)


YES, NO = (True,) * 6, (False,) * 6


class Net:
    """The cluster all tests look at."""

    def __init__(self):
        lab = self.lab = Lab(ipv6=True)
        n1, n2 = self.n1, self.n2 = Host(lab, "n1"), Host(lab, "n2")
        lab.wire(n1, n2)
        n1.bridge("jaco-web", "10.210.0.1")
        n1.bridge("jaco-db", "10.210.2.1")
        n1.bridge("jaco-blog", "10.210.3.1")
        n1.bridge("jaco-vault", "10.210.4.1")
        n2.bridge("jaco-web", "10.210.1.1")
        n2.bridge("jaco-zoo", "10.210.5.1")
        self.web1 = n1.container("jaco-web", "10.210.0.2")
        self.web1b = n1.container("jaco-web", "10.210.0.3")
        self.db1 = n1.container("jaco-db", "10.210.2.2")
        self.blog1 = n1.container("jaco-blog", "10.210.3.2")
        self.vault1 = n1.container("jaco-vault", "10.210.4.2")
        self.web2 = n2.container("jaco-web", "10.210.1.2")
        self.zoo2 = n2.container("jaco-zoo", "10.210.5.2")
        lab.route(n1, 2, "10.210.1", "10.210.5")
        lab.route(n2, 1, "10.210.0", "10.210.2", "10.210.3", "10.210.4")
        # the world: a host beyond n1 that has no route back into the pool
        self.world = Netns("world")
        lab.closers.append(self.world)
        n1.ns.ip("link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns",
                 self.world.name)
        lab.address(n1.ns, "eth0", "192.0.2.1")
        lab.address(self.world, "eth0", "192.0.2.9")
        self.records = dict([
            ("/cluster/meta", CLUSTER),
            lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web"),
            lab.subnet("shop", "web", "n2", "10.210.1", "jaco-web"),
            lab.subnet("shop", "db", "n1", "10.210.2", "jaco-db"),
            lab.subnet("blog", "default", "n1", "10.210.3", "jaco-blog"),
            lab.subnet("vault", "default", "n1", "10.210.4", "jaco-vault", internal=True),
            lab.subnet("zoo", "default", "n2", "10.210.5", "jaco-zoo"),
        ])
        for i, name in enumerate(("n1", "n2"), 1):
            self.records["/node/" + name] = {"host": name, "raft_id": i, "intent": "active",
                                             "mesh_addr": "10.210.255.%d" % i}
        for host in (n1, n2):
            host.store.change(self.records)

    def start(self):
        self.n1.start()
        self.n2.start()


@pytest.fixture(scope="module")
def net():
    net = Net()
    try:
        net.start()
        yield net
    finally:
        net.lab.close()


@pytest.fixture
def lab():
    lab = Lab()
    yield lab
    lab.close()


# --- packets ---

def test_same_scope_passes_on_one_node_and_across(net):
    assert passes(net.web1, "10.210.0.3") == YES
    assert passes(net.web1, "10.210.1.2") == YES
    assert passes(net.web2, "10.210.0.2") == YES


@pytest.mark.parametrize("source,to", [
    ("web1", "10.210.3.2"), ("blog1", "10.210.0.2"),  # another deployment, one node
    ("web1", "10.210.2.2"), ("db1", "10.210.0.3"),    # another network of the same deployment
    ("web1", "10.210.5.2"), ("zoo2", "10.210.0.2"),   # another deployment, across
    ("zoo2", "10.210.1.2"), ("web2", "10.210.2.2"),
    ("web1", "10.210.4.2"), ("vault1", "10.210.0.2"),
])
def test_cross_scope_fails(net, source, to):
    assert passes(getattr(net, source), to, timeout=FAIL_S) == NO


def test_a_gateway_answers_only_its_own_scope(net):
    assert passes(net.web1, "10.210.0.1") == YES
    assert passes(net.web2, "10.210.0.1") == YES
    for other in ("10.210.2.1", "10.210.3.1", "10.210.4.1"):
        assert passes(net.web1, other, timeout=FAIL_S) == NO
        assert passes(net.web2, other, timeout=FAIL_S) == NO


def test_spoofed_sources_are_dropped(net):
    """What is sent before must have come before, if it came at all."""
    assert passes(net.web1, "10.210.0.3") == YES
    for of in (str, six):
        def send(ns, source, to, data):
            send_spoofed(ns, of(source), of(to), data)
        send(net.blog1, "10.210.0.2", "10.210.0.3", b"blog as web, same node")
        send(net.blog1, "10.210.1.2", "10.210.0.3", b"blog as web of n2")
        send(net.web1, "10.210.1.2", "10.210.2.2", b"web as web of n2 to db")
        send(net.blog1, "192.0.2.9", "10.210.0.3", b"blog as the world")
        send(net.db1, "10.210.255.2", "10.210.0.3", b"db as the mesh")
        send(net.web1, "10.210.0.2", "10.210.0.3", b"honest %d" % os.getpid())
        came = net.lab.echo.wait((of("10.210.0.3"), 7), b"honest %d" % os.getpid())
        assert {d for _, d in came if b" as " in d} == set()


def test_a_link_local_source_reaches_no_address_of_another_link(net):
    """It belongs to no scope: vault is internal, and blog's gateway is not web's."""
    for ns, own, others in ((net.vault1, "10.210.4.1", ("192.0.2.1", "10.210.3.1")),
                            (net.web1, "10.210.0.1", ("10.210.3.1",))):
        for to in others + (own,):
            send_spoofed(ns, "fe80::7", six(to), b"link to " + to.encode())
        net.lab.echo.wait((six(own), 7), b"link to " + own.encode())
        for to in others:
            assert b"link to " + to.encode() not in [d for _, d in net.lab.echo.got.get((six(to), 7), [])]


def test_the_world_is_masqueraded_and_the_pool_is_not(net):
    got = net.lab.echo.got
    for of in (str, six):
        assert udp_passes(net.web1, of("192.0.2.9"))
        assert got[(of("192.0.2.9"), 7)][-1][0] == of("192.0.2.1")
        assert udp_passes(net.web1, of("10.210.1.2"))
        assert got[(of("10.210.1.2"), 7)][-1][0] == of("10.210.0.2")


def test_a_neighbour_with_a_route_reaches_no_container(net):
    """Not even over a connection that it opened while the rules were missing, or with a forged source."""
    n1, echo = net.n1, net.lab.echo
    for of in (str, six):
        net.world.ip("route", "add", of("10.210.0.0/16"), "via", of("192.0.2.1"))
    n1.kill()
    n1.forget_said()
    n1.ns.do("nft", "flush chain inet jaco forward")
    with net.world:
        early = socket.create_connection(("10.210.0.3", 7), EVENT_S)
    n1.start()
    with early, pytest.raises(TimeoutError):
        early.settimeout(FAIL_S)
        early.sendall(b"early")
        early.recv(16)
    for to in ("10.210.0.3", "10.210.4.2", "10.210.1.2", "10.210.0.1"):
        assert passes(net.world, to, timeout=FAIL_S) == NO
    for of in (str, six):
        for to in ("10.210.0.3", "10.210.1.2"):
            for source in ("10.210.0.2", "10.210.1.9", "10.210.255.2"):
                send_spoofed(net.world, of(source), of(to), b"from outside")
            assert udp_passes(net.web1, of(to))
            assert b"from outside" not in [data for _, data in echo.got[(of(to), 7)]]
        net.world.ip("route", "del", of("10.210.0.0/16"))
    assert passes(net.web1, "192.0.2.9") == YES


def test_an_internal_network_answers_but_does_not_ask(net):
    assert passes(net.vault1, "192.0.2.9", timeout=FAIL_S) == NO
    assert passes(net.vault1, "192.0.2.1", timeout=FAIL_S) == NO
    assert passes(net.vault1, "10.210.4.1") == YES
    assert passes(net.n1.ns, "10.210.4.2") == YES  # the node itself: ingress, health


def test_a_node_reaches_containers_of_the_other_node(net):
    """proxyd on n2 to a replica on n1: from the mesh address, which is no container's, and always over IPv4."""
    assert passes_one(net.n2.ns, "10.210.0.2") == YES[:3]
    assert passes_one(net.n2.ns, "10.210.4.2") == YES[:3]


def test_only_nodes_reach_management_addresses(net):
    assert passes_one(net.n1.ns, management(2)) == passes_one(net.n2.ns, management(1)) == YES[:3]
    assert passes_one(net.n1.ns, management(1)) == YES[:3]
    assert passes_one(net.n2.ns, six("10.210.0.2")) == YES[:3], "a container responds to a node"
    net.world.ip("route", "replace", management(0) + "/64", "via", six("192.0.2.1"))
    for source in (net.web1, net.world):
        for node in (1, 2):
            assert passes_one(source, management(node), timeout=FAIL_S) == NO[:3], (source.name, node)
    for node in (1, 2):
        send_spoofed(net.world, management(7), management(node), b"forged")
        assert udp_passes(net.n1.ns, management(node))
        assert b"forged" not in [data for _, data in net.lab.echo.got[(management(node), 7)]]


def test_traffic_of_the_host_is_untouched(net):
    other = Netns("lan")  # a second network n1 routes for
    net.lab.closers.append(other)
    net.n1.ns.ip("link", "add", "eth1", "type", "veth", "peer", "name", "eth0", "netns", other.name)
    net.lab.address(net.n1.ns, "eth1", "198.51.100.1")
    net.lab.address(other, "eth0", "198.51.100.9")
    for of in (str, six):
        other.ip("route", "add", "default", "via", of("198.51.100.1"))
        net.world.ip("route", "replace", of("198.51.100.0/24"), "via", of("192.0.2.1"))
    assert passes(net.world, "198.51.100.9") == YES
    for of in (str, six):
        assert net.lab.echo.got[(of("198.51.100.9"), 7)][-1][0] == of("192.0.2.9")


def test_forwarding_between_two_networks_of_one_container(net):
    """A container on two networks does not become a bridge between them: web1 routes for db1, and
    still db's packets do not come out of web's bridge."""
    for of in (str, six):
        send_spoofed(net.web1, of("10.210.2.2"), of("10.210.0.3"), b"db as forwarded")
        send_spoofed(net.web1, of("10.210.2.2"), of("10.210.1.2"), b"db as forwarded far")
        assert udp_passes(net.web1, of("10.210.1.2"))
        assert not [d for _, d in net.lab.echo.got[(of("10.210.1.2"), 7)] if b"forwarded" in d]


def test_a_container_of_two_networks_reaches_both_on_the_other_node(net):
    """Its default route leads through front; its neighbour there does not reach back."""
    n1, n2, lab = net.n1, net.n2, net.lab
    n1.bridge("jaco-front", "10.210.10.1")
    n1.bridge("jaco-back", "10.210.11.1")
    n2.bridge("jaco-back", "10.210.12.1")
    both, front = n1.container("jaco-front", "10.210.10.2"), n1.container("jaco-front", "10.210.10.3")
    n1.attach(both, "eth1", "jaco-back", "10.210.11.2")
    back = n2.container("jaco-back", "10.210.12.2")
    lab.route(n1, 2, "10.210.12")
    lab.route(n2, 1, "10.210.10", "10.210.11")
    records = dict([
        lab.subnet("duo", "front", "n1", "10.210.10", "jaco-front"),
        lab.subnet("duo", "back", "n1", "10.210.11", "jaco-back"),
        lab.subnet("duo", "back", "n2", "10.210.12", "jaco-back"),
        ("/obs/replica/duo-both-0@n1", {
            "id": "duo-both-0", "deployment": "duo", "service": "both", "host": "n1", "generations": [
                {"generation": 1, "state": "running", "since": 1, "addresses": [
                    {"network": network, "address": address, "address6": six(address)}
                    for network, address in (("front", "10.210.10.2"), ("back", "10.210.11.2"))]}]})])
    for host in (n1, n2):
        host.wait_applied(host.store.change(records))
    assert passes(both, "10.210.12.2") == YES
    assert [lab.echo.got[(of("10.210.12.2"), 7)][-1][0] for of in (str, six)] == ["10.210.11.2", six("10.210.11.2")]
    assert passes(back, "10.210.11.2") == YES
    assert passes(front, "10.210.12.2", timeout=FAIL_S) == NO
    for host in (n1, n2):
        host.wait_applied(host.store.change({key: None for key in records}))


# --- the kernel's table ---

def test_nft_prints_what_was_meant_and_loads_it_again(net):
    text = net.n1.table()
    assert "ip saddr & 255.255.255.0 . ip daddr & 255.255.255.0 @same_scope accept" in text
    assert "@same_scope6 accept" in text
    assert "shop/web@n2" in text
    err, ours = net.n1.call("fwd.ruleset")
    assert err is None

    def lines(t):  # elements are printed in any order and wrapped; rules must match exactly
        return sorted(w for line in t.splitlines() for w in re.split(r",\s*|\{ | \}", line.strip())
                      if w)
    assert lines(text) == lines(ours["text"])
    other = Netns("reload")
    net.lab.closers.append(other)
    path = os.path.join(net.lab.dir, "saved.nft")
    with open(path, "w") as f:
        f.write(text)
    other.do("nft", "-f", path)
    assert lines(other.do("nft", "-s", "list", "table", "inet", "jaco")) == lines(text)


def test_can_answers_from_the_kernels_rules(net):
    err, yes = net.n1.call("fwd.can", {"from": "10.210.0.2", "to": "10.210.1.2", "port": 80})
    assert err is None and yes["allowed"] and yes["here"]
    assert yes["from"] == "shop/web@n1" and yes["to"] == "shop/web@n2"
    assert "@same_scope accept" in yes["rule"] and yes["chain"] == "forward"
    err, no = net.n1.call("fwd.can", {"from": "10.210.0.2", "to": "10.210.3.1", "port": 53})
    assert err is None and not no["allowed"] and no["chain"] == "input"
    assert "another scope" in no["sentence"] and "blog/default@n1" in no["sentence"]
    err, yes = net.n1.call("fwd.can", {"from": six("10.210.0.2"), "to": six("10.210.1.2"), "port": 80})
    assert err is None and yes["allowed"] and "@same_scope6 accept" in yes["rule"]
    err, no = net.n1.call("fwd.can", {"from": six("10.210.0.2"), "to": six("10.210.3.1"), "port": 53})
    assert err is None and not no["allowed"] and no["chain"] == "input" and "blog/default@n1" in no["sentence"]
    for source, allowed in (("192.0.2.9", False), ("192.0.2.1", True), ("10.210.255.2", True)):
        assert net.n1.call("fwd.can", {"from": source, "to": "10.210.0.2"})[1]["allowed"] == allowed
    err, _ = net.n1.call("fwd.can", {"from": "10.210.0.2", "to": six("10.210.0.2")})
    assert err["code"] == "validation_failed" and "not both IPv4" in err["message"]
    err, _ = net.n1.call("fwd.can", {"from": "nonsense", "to": "10.210.0.2"})
    assert err["code"] == "validation_failed" and "nonsense" in err["message"]


def test_status_and_metrics(net):
    err, status = net.n1.call("status")
    assert err is None and status["state"] == "ready"
    assert status["facts"]["local_subnets"] == "4"
    err, metrics = net.n1.call("metrics")
    assert "jaco_fwd_ready 1" in metrics["text"]
    dropped = re.search(r'dropped_packets_total\{chain="forward"\} (\d+)', metrics["text"])
    assert int(dropped.group(1)) > 0


# --- changes ---

def test_a_scope_comes_and_goes_in_one_increment_each(net):
    n1, lab = net.n1, net.lab
    n1.bridge("jaco-new", "10.210.9.1")
    new = n1.container("jaco-new", "10.210.9.2")
    loads = metric(n1, "table_loads_total")
    assert passes(new, "10.210.0.2", timeout=FAIL_S) == NO  # unknown to the firewall: still not let in
    key, value = lab.subnet("new", "default", "n1", "10.210.9", "jaco-new")
    n1.wait_applied(n1.store.change({key: value}))
    assert passes(new, "10.210.9.1") == YES
    assert passes(new, "10.210.0.2", timeout=FAIL_S) == NO
    assert passes(new, "192.0.2.9") == YES
    n1.wait_applied(n1.store.change({key: None}))
    assert "10.210.9.0" not in n1.table()
    assert metric(n1, "table_loads_total") == loads
    assert passes(net.web1, "10.210.1.2") == YES


def metric(host, name):
    _, metrics = host.call("metrics")
    return int(re.search(r"^jaco_fwd_%s (\d+)" % name, metrics["text"], re.M).group(1))


@pytest.mark.parametrize("command", [
    "flush ruleset",
    "delete table inet jaco",
    "flush chain inet jaco forward",
    "insert rule inet jaco forward accept",
    "chain inet jaco forward { policy drop; }",
    "delete element inet jaco same_scope { 10.210.0.0 . 10.210.1.0 }",
    "add element inet jaco same_scope { 10.210.0.0 . 10.210.3.0 }",
    "add element inet jaco nodes { 10.210.3.2 }",
    "flush set inet jaco port",
    "flush set inet jaco same_scope6",
    "add chain inet jaco extra",
])
def test_foreign_changes_are_undone_and_audited(net, command):
    n1 = net.n1
    before, audits = n1.table(), len(n1.store.audits)
    repairs = n1.firewall().get("repairs", 0)
    n1.ns.do("nft", command)
    n1.wait(lambda: n1.firewall().get("repairs", 0) > repairs, "a repair")
    n1.wait(lambda: len(n1.store.audits) > audits, "an audit record")
    assert sorted(n1.table().split()) == sorted(before.split())
    assert n1.store.audits[-1]["type"] == "isolation_ruleset_reconciled"
    assert len(n1.store.audits[-1]["payload"]["diff"]) > 10
    assert passes(net.web1, "10.210.1.2") == YES
    assert passes(net.web1, "10.210.3.2", timeout=FAIL_S) == NO


def test_foreign_change_is_audited_after_a_report_that_causes_no_pass(net):
    n1 = net.n1
    repairs = n1.firewall().get("repairs", 0)
    revision = n1.store.change({"/obs/replica/zoo-a-0@n2": {
        "id": "zoo-a-0", "deployment": "zoo", "service": "a", "host": "n2", "generations": []}})
    wait_until(lambda: n1.call("hello")[1]["revision"] >= revision, n1)
    n1.ns.do("nft", "add chain inet jaco extra")
    n1.wait(lambda: n1.firewall().get("repairs", 0) > repairs, "a repair")
    n1.wait_applied(n1.store.change({"/deployment/none": None}))     # later tests count on a generation this new


def test_other_tables_are_byte_identical(net):
    n1 = net.n1
    n1.ns.do("nft", "table inet admin { set s { type ipv4_addr; elements = { 192.0.2.77 }; }; "
             "chain input { type filter hook input priority 0; policy accept; "
             "ip saddr @s counter drop; }; }")

    def others():
        rules = re.sub(r"table inet jaco \{.*?\n\}\n", "", n1.ns.do("nft", "-a", "list", "ruleset"),
                       flags=re.S)
        # the two for our containers' names, in a chain of the input hook that drops something
        return "".join(line for line in rules.splitlines(True) if '"jaco: names"' not in line)
    before = others()
    assert "192.0.2.77" in before
    key, value = net.lab.subnet("tmp", "default", "n1", "10.210.20", "jaco-tmp")
    n1.wait_applied(n1.store.change({key: value}))
    n1.kill()
    n1.start()
    n1.wait_applied(n1.store.change({key: None}))
    assert others() == before
    n1.ns.do("nft", "delete", "table", "inet", "admin")


def test_a_restart_adopts_the_table_and_traffic_never_stops(net):
    n1 = net.n1
    handles = re.findall(r"# handle (\d+)", n1.ns.do("nft", "-a", "list", "chain", "inet", "jaco",
                                                     "forward"))
    n1.kill()
    assert passes(net.web1, "10.210.1.2") == YES  # without the daemon
    assert passes(net.web1, "10.210.3.2", timeout=FAIL_S) == NO
    n1.forget_said()
    n1.start()
    assert re.findall(r"# handle (\d+)", n1.ns.do("nft", "-a", "list", "chain", "inet", "jaco",
                                                  "forward")) == handles
    assert metric(n1, "table_loads_total") == 0


def test_without_raftd_the_saved_view_serves(lab):
    host = Host(lab, "n1")
    host.store.change(dict([lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web")]))
    host.start()
    cache = os.path.join(host.root, "cache", "fwd-nft", "view")
    host.kill("terminate")
    assert os.path.exists(cache)
    host.raftd.close()
    host.ns.do("nft", "flush", "ruleset")
    host.start(wait=False)
    wait_until(lambda: "shop/web@n1" in host.table(), host)


def wait_until(condition, host):
    wait_for("the condition", condition, EVENT_S, pause=0.05, log=host.text_of_log)


def test_a_table_that_cannot_be_loaded_is_told(lab):
    """Two records that overlap: nothing sensible can be loaded; what is loaded stays."""
    host = Host(lab, "n1")
    good = lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web")
    host.store.change(dict([good]))
    host.start()
    before = host.table()
    key, value = lab.subnet("evil", "x", "n2", "10.210.0", "b")
    host.store.change({key: value})
    host.wait(lambda: host.firewall().get("code") == "isolation_unavailable", "the failure")
    assert host.firewall()["ready"] is False and "overlap" in host.firewall()["message"]
    assert host.store.audits[-1]["type"] == "isolation_unavailable"
    assert host.table() == before
    _, status = host.call("status")
    assert status["state"] == "degraded" and "overlap" in status["message"]
    host.wait_applied(host.store.change({key: None}))


def test_deleted_routing_rule_returns_before_the_next_full_pass(lab):
    host = Host(lab, "n1")
    host.store.change(dict([lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web"), ("/tcproute/99/tcp", {
        "port": 99, "protocol": "tcp", "deployment": "shop", "service": "web", "target_port": 99})]))
    host.start()
    for _ in range(5):      # the start causes some passes too
        host.ns.ip("rule", "del", "priority", "7401")
        wait_for("the rule", lambda: "fwmark 0x4a414343" in host.ns.ip("rule"), EVENT_S)


def test_remove_leaves_nothing(lab):
    host = Host(lab, "n1")
    host.ns.do("nft", "table inet admin { chain c { }; }")
    before = host.ns.do("nft", "-a", "list", "ruleset"), host.ns.ip("rule")
    host.store.change(dict([lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web"), ("/tcproute/99/tcp", {
        "port": 99, "protocol": "tcp", "deployment": "shop", "service": "web", "target_port": 99})]))
    host.start()
    host.kill("terminate")
    rules = host.ns.do("nft", "list", "ruleset")
    assert "table inet jaco " in rules and "socket transparent 1 meta mark set 0x4a414343" in rules
    assert "fwmark 0x4a414343" in host.ns.ip("rule")
    from fwd_lab import DAEMON
    host.ns.do(DAEMON, "--root", host.root, "--remove")
    assert (host.ns.do("nft", "-a", "list", "ruleset"), host.ns.ip("rule")) == before


def test_a_released_address_is_forgotten(net):
    """conntrack and neighbour entries of a container that left its node."""
    n1 = net.n1
    awaited = {"/deployment/gone": None}  # what is observed alone is no generation
    replica = {"id": "shop-web-1", "deployment": "shop", "service": "web", "host": "n1",
               "generations": [{"generation": 1, "state": "running", "since": 1,
                                "addresses": [{"network": "web", "address": "10.210.0.3",
                                               "address6": six("10.210.0.3")}]}]}
    n1.wait_applied(n1.store.change({"/obs/replica/shop-web-1@n1": replica, **awaited}))
    assert passes(net.web1b, "192.0.2.9") == YES
    assert passes(n1.ns, "10.210.0.3") == YES

    def known(of):
        return (of("10.210.0.3") in n1.ns.do("conntrack", "-L", "-f", "ipv6" if of is six else "ipv4"),
                bool(re.search("^%s .*(REACHABLE|STALE|DELAY)" % of("10.210.0.3"), n1.ns.ip("neigh"), re.M)))
    assert known(str) == known(six) == (True, True)
    replica["generations"][0]["addresses"] = []
    n1.wait_applied(n1.store.change({"/obs/replica/shop-web-1@n1": replica, **awaited}))
    assert known(str) == known(six) == (False, False)
    assert passes(net.web1b, "192.0.2.9") == YES
    for of in (str, six):
        err, flushed = n1.call("fwd.flush", {"addresses": [of("10.210.0.3")]})
        assert err is None and flushed["connections"] > 0


def test_four_thousand_scopes_load_and_one_more_is_an_increment():
    ns = Netns("many")
    try:
        assert "replacements=1" in ns.do(TOOL, "replace", 4000)
        assert re.search(r"increments=1 elements=7 ", ns.do(TOOL, "add", 4000))
    finally:
        ns.close()
