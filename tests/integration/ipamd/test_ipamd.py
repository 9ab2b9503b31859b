# SPDX-License-Identifier: Apache-2.0
"""jaco-ipamd as a process: claims through the store, leases on disk, races between hosts."""
import ipaddress
import os
import subprocess
import threading

import pytest

from fake_raftd import FakeRaftd, RpcError, Store
from lab_daemon import Daemon

CONFIG = "node_name: %s\nipam_pool: 10.203.0.0/16\n"


@pytest.fixture
def lab(tmp_path):
    made = []

    class Lab:
        store = Store()

        def host(self, name, config=CONFIG, netns=None):
            root = tmp_path / name
            raftd = FakeRaftd(str(root / "run"), name, self.store)
            daemon = Daemon("ipamd", root, config % name, netns=netns)
            self.store.put("/node/" + name, {"host": name, "raft_id": len(made) + 1,
                                             "intent": "active"})
            daemon.raftd = raftd
            made.append(daemon)
            daemon.start()
            daemon.wait_status("ready")
            return daemon

        def deployment(self, name, networks):
            self.store.put("/deployment/" + name, {
                "name": name, "revision": 1, "updated": 1,
                "networks": [{"name": n} for n in networks]})

    yield Lab()
    for daemon in made:
        daemon.kill()
        daemon.raftd.close()


def lease(daemon, replica, networks, generation=1, deployment="shop"):
    return daemon.call("ipamd.lease", deployment=deployment, replica=replica,
                       generation=generation, networks=[{"name": n} for n in networks])["items"]


def test_lease_claims_the_subnet_and_gives_its_second_address(lab):
    lab.deployment("shop", ["front", "back"])
    n1 = lab.host("n1")
    front, back = lease(n1, "shop-web-0", ["front", "back"])
    assert (front["cidr"], front["gateway"], front["address"]) == (
        "10.203.0.0/24", "10.203.0.1", "10.203.0.2")
    assert back["cidr"] == "10.203.1.0/24"
    assert front["bridge"] != back["bridge"] and front["bridge"].startswith("jaco-")
    record = lab.store.get("/subnet/shop/front/n1")
    assert record["scope"] == 1 and lab.store.get("/subnet/shop/back/n1")["scope"] == 2
    assert front["revision"] == lab.store.data["/subnet/shop/front/n1"][1]
    assert lease(n1, "shop-web-0", ["front"])[0]["address"] == "10.203.0.2"


def test_two_hosts_share_the_scope_number_and_not_the_subnet(lab):
    lab.deployment("shop", ["front"])
    n1, n2 = lab.host("n1"), lab.host("n2")
    one, two = lease(n1, "shop-web-0", ["front"])[0], lease(n2, "shop-web-1", ["front"])[0]
    assert one["cidr"] != two["cidr"]
    assert lab.store.get("/subnet/shop/front/n1")["scope"] == \
        lab.store.get("/subnet/shop/front/n2")["scope"]


def test_a_network_that_becomes_internal_is_so_in_its_records(lab):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1")
    lease(n1, "shop-web-0", ["front"])
    before = lab.store.get("/subnet/shop/front/n1")
    assert not before.get("internal")
    for internal in (True, False):
        lab.store.put("/deployment/shop", {"name": "shop", "revision": 2, "updated": 2,
                                           "networks": [{"name": "front", "internal": internal}]})
        lab.store.wait(lambda: bool(lab.store.get("/subnet/shop/front/n1").get("internal")) == internal,
                       why="internal is %s" % internal)
    after = dict(lab.store.get("/subnet/shop/front/n1"))
    after.pop("internal", None), before.pop("internal", None)
    assert after == before


def written(lab, subnet=None, **addresses):
    """A deployment whose compose file says which addresses its network has."""
    networks = [{"name": "front", **({"subnet": subnet} if subnet else {})}]
    lab.store.put("/deployment/shop", {
        "name": "shop", "revision": 1, "updated": 1, "networks": networks, "services": [
            {"name": name, "image": "x", "spec_hash": "x", "replicas": 1, "placement": "spread", "networks": [
                {"name": "front", **({"address": address} if address else {})}]}
            for name, address in addresses.items()]})
    for name in addresses:
        lab.store.put("/replica/shop/%s/0" % name, {
            "id": "shop-%s-0" % name, "deployment": "shop", "service": name, "index": 0, "generations": [
                {"generation": 1, "host": "n1", "revision": 1, "spec_hash": "x", "intent": "run"}]})


def test_written_subnets_and_addresses_are_kept_on_a_node_alone(lab):
    written(lab, "172.22.1.0/24", web=None, dns="172.22.1.254", db="172.22.1.2")
    n1 = lab.host("n1")
    web, = lease(n1, "shop-web-0", ["front"])
    assert (web["cidr"], web["gateway"], web["address"]) == ("172.22.1.0/24", "172.22.1.1", "172.22.1.3")
    assert lease(n1, "shop-dns-0", ["front"])[0]["address"] == "172.22.1.254"
    assert [lease(n1, "shop-db-0", ["front"], generation=g)[0]["address"] for g in (1, 2, 1)] == ["172.22.1.2"] * 3
    n1.kill()
    n1.start()
    assert lease(n1, "shop-db-0", ["front"], generation=2)[0]["address"] == "172.22.1.2"
    assert not lab.store.get("/obs/node/n1/addresses")


def test_a_written_address_that_is_not_to_be_had_is_told(lab):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1")
    assert lease(n1, "shop-web-0", ["front"])[0]["address"] == "10.203.0.2"
    written(lab, "172.22.1.0/24", web=None, dns="172.22.1.254")
    assert lease(n1, "shop-dns-0", ["front"])[0]["address"] == "10.203.0.3"
    lab.store.wait(lambda: "shop-dns-0 has 10.203.0.3, not 172.22.1.254 as written; run `jaco stop shop --wait" in
                   (lab.store.get("/obs/node/n1/addresses") or {}).get("message", ""), why="it is told")
    n1.kill()
    lab.deployment("shop", ["front"])
    n1.start()
    lab.store.wait(lambda: not lab.store.get("/obs/node/n1/addresses"), why="it is over")


def test_a_subnet_makes_way_for_the_written_one_once_it_is_empty(lab):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1")
    first, = lease(n1, "shop-web-0", ["front"])
    written(lab, "172.22.1.0/24", web="172.22.1.9", dns=None)
    assert lease(n1, "shop-web-0", ["front"], generation=2)[0]["cidr"] == "10.203.0.0/24"
    lab.store.wait(lambda: lab.store.get("/obs/node/n1/addresses"), why="it knows the written ones")
    for generation in 1, 2:
        n1.call("ipamd.release", replica="shop-web-0", generation=generation)
    after, = lease(n1, "shop-web-0", ["front"], generation=3)
    assert (after["cidr"], after["address"], after["bridge"]) == ("172.22.1.0/24", "172.22.1.9", first["bridge"])
    assert lease(n1, "shop-dns-0", ["front"])[0]["address"] == "172.22.1.2"
    assert lab.store.keys("/subnet/") == ["/subnet/shop/front/n1"]


def test_with_several_nodes_written_subnets_are_not_taken(lab):
    written(lab, "172.22.1.0/24", dns="172.22.1.254")
    n1, n2 = lab.host("n1"), lab.host("n2")
    assert lease(n1, "shop-dns-0", ["front"])[0]["address"] == "10.203.0.2"
    assert lease(n2, "shop-dns-0", ["front"])[0]["cidr"].startswith("10.203.")


LAN = "fd12:3456:789a::/64"


@pytest.fixture
def ipv6_only():
    """The namespace of a host with a default route of IPv6 only, which has fd13::/64 on a network of its own."""
    ns = "jaco-ipam6-%d" % os.getpid()
    subprocess.run(["ip", "netns", "add", ns], check=True)
    for command in ("link add e0 type veth peer name e1", "link set e0 up", "link set e1 up",
                    "addr add fd13::1/64 dev e0 nodad", "route add default via fe80::1 dev e0"):
        subprocess.run(["ip", "-n", ns] + command.split(), check=True)
    yield ns
    subprocess.run(["ip", "netns", "del", ns], check=True)


def ask_ipv6(lab, network=None, **addresses):
    """A deployment with a service for each of the written addresses, or None, in network front."""
    written(lab, **dict.fromkeys(addresses))
    record = lab.store.get("/deployment/shop")
    record["networks"][0].update(network or {})
    for service in record["services"]:
        if addresses[service["name"]]:
            service["networks"][0]["address6"] = addresses[service["name"]]
    lab.store.put("/deployment/shop", record)


def test_without_ipv4_containers_get_ipv6(lab, ipv6_only):
    """Others only get it if their network asks for it, and not while one of them runs without."""
    lab.store.put("/cluster/meta", {"id": "c1", "name": "t", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    ask_ipv6(lab, web=None)
    n1 = lab.host("n1", netns=ipv6_only)
    web, = lease(n1, "shop-web-0", ["front"])
    assert (web["cidr6"], web["gateway6"], web["address6"]) == (
        "fdd0:f631:ca1d::acb:0/120", "fdd0:f631:ca1d::acb:1", "fdd0:f631:ca1d::acb:2")
    subprocess.run(["ip", "-n", ipv6_only, "route", "add", "default", "dev", "e0"], check=True)
    lab.deployment("other", ["front"])
    assert "address6" not in lease(n1, "other-web-0", ["front"], deployment="other")[0]
    lab.store.put("/deployment/other", {"name": "other", "revision": 2, "updated": 2,
                                        "networks": [{"name": "front", "ipv6": True}]})
    lab.store.wait(lambda: "network other/front has no IPv6: it was created without it; run `jaco stop other" in
                   (lab.store.get("/obs/node/n1/addresses") or {}).get("message", ""), why="it is told")
    assert "address6" not in lease(n1, "other-web-1", ["front"], deployment="other")[0]
    for i in 0, 1:
        n1.call("ipamd.release", replica="other-web-%d" % i, generation=1)
    assert "address6" in lease(n1, "other-web-0", ["front"], generation=2, deployment="other")[0]


def test_no_ipv6_where_it_is_off(lab, ipv6_only):
    lab.store.put("/cluster/meta", {"id": "c1", "name": "t", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    ask_ipv6(lab, {"ipv6": True}, web=None)
    off = "net.ipv6.conf.default.disable_ipv6=1"
    subprocess.run(["nsenter", "--net=/run/netns/" + ipv6_only, "sysctl", "-qw", off], check=True)
    n1 = lab.host("n1", netns=ipv6_only)
    assert "address6" not in lease(n1, "shop-web-0", ["front"])[0]
    lab.store.wait(lambda: "has no IPv6: IPv6 is disabled on this node" in
                   (lab.store.get("/obs/node/n1/addresses") or {}).get("message", ""), why="it is told")


def test_written_ipv6_addresses_are_kept_if_they_are_free(lab, ipv6_only):
    lab.store.put("/cluster/meta", {"id": "c1", "name": "t", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    ask_ipv6(lab, {"ipv6": True, "subnet6": LAN}, dns="fd12:3456:789a::53", thief="fd12:3456:789a::acb:2")
    n1 = lab.host("n1", netns=ipv6_only)
    dns, = lease(n1, "shop-dns-0", ["front"])
    assert (dns["cidr6"], dns["gateway6"], dns["address6"]) == (LAN, "fd12:3456:789a::1", "fd12:3456:789a::53")
    # 10.203.0.2 is the first one's
    assert lease(n1, "shop-thief-0", ["front"])[0]["address6"] == "fd12:3456:789a::acb:3"
    for replica in "shop-dns-0", "shop-thief-0":
        n1.call("ipamd.release", replica=replica, generation=1)
    ask_ipv6(lab, {"ipv6": True, "subnet6": "fd13::/48"}, dns="fd13::53")
    n1.wait(lambda: n1.call("status")["revision"] >= lab.store.revision)
    dns, = lease(n1, "shop-dns-0", ["front"], generation=2)
    assert dns["cidr6"].startswith("fdd0:") and dns["address6"].startswith("fdd0:")
    lab.store.wait(lambda: "network shop/front has %s, not fd13::/48 as in" % dns["cidr6"] in
                   (lab.store.get("/obs/node/n1/addresses") or {}).get("message", ""), why="it is told")


def test_racing_hosts_never_overlap(lab):
    names = ["net%d" % i for i in range(12)]
    lab.deployment("shop", names)
    hosts = [lab.host("n%d" % i) for i in range(1, 5)]
    errors = []

    def grab(daemon, part):
        try:
            for n in part:
                lease(daemon, "shop-%s-%s" % (daemon.root[-2:], n), [n])
        except Exception as e:      # collected: a thread's failure must fail the test
            errors.append(e)
    threads = [threading.Thread(target=grab, args=(d, names[k::3]))
               for d in hosts for k in range(3)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    assert not errors
    records = [lab.store.get(k) for k in lab.store.keys("/subnet/")]
    assert len(records) == 48
    nets = sorted(ipaddress.ip_network(r["cidr"]) for r in records)
    assert all(not a.overlaps(b) for a, b in zip(nets, nets[1:]))
    scopes = {}
    for r in records:
        scopes.setdefault(r["network"], set()).add(r["scope"])
    assert all(len(s) == 1 for s in scopes.values())
    assert len(set.union(*scopes.values())) == len(names)
    print("conflicts lost and retried:", lab.store.conflicts)


def test_addresses_survive_kill_9_and_a_start_without_raftd(lab):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1")
    before = [lease(n1, "shop-web-%d" % i, ["front"])[0]["address"] for i in range(5)]
    n1.call("ipamd.release", replica="shop-web-1", generation=1)
    n1.wait_saved("/deployment/shop", "/subnet/shop/front/n1")
    n1.kill()
    n1.raftd.close()
    n1.start()
    after = [lease(n1, "shop-web-%d" % i, ["front"])[0]["address"] for i in (0, 2, 3, 4)]
    assert after == [before[0]] + before[2:]
    items = n1.call("ipamd.list")["items"]
    assert [i["address"] for i in items] == before
    assert [bool(i.get("quarantined_until")) for i in items] == [False, True, False, False, False]
    assert lease(n1, "shop-web-9", ["front"])[0]["address"] not in before
    with pytest.raises(RpcError) as e:
        lease(n1, "shop-web-9", ["other"])
    assert e.value.code == "unavailable" and "raftd is not responding" in e.value.message
    assert "waiting for raftd" in n1.call("status")["message"]


def test_exhaustion_has_its_code_and_counts(lab):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1", CONFIG + "ipam_prefix: 28\n")
    for i in range(13):
        lease(n1, "shop-web-%d" % i, ["front"])
    n1.call("ipamd.release", replica="shop-web-3", generation=1)
    with pytest.raises(RpcError) as e:
        lease(n1, "shop-web-13", ["front"])
    assert e.value.code == "address_pool_exhausted"
    assert "13 usable, 12 leased, 1 in quarantine; the next is free in" in e.value.message
    assert e.value.details["leased"] == "12"


def test_a_small_subnet_is_replaced_when_it_is_too_small_and_empty(lab):
    def deploy(replicas):
        lab.store.put("/deployment/shop", {"name": "shop", "revision": 1, "updated": 1, "services": [
            {"name": "web", "spec_hash": "a", "replicas": replicas, "placement": "spread",
             "networks": [{"name": "large"}, {"name": "small"}]}]})

    deploy(2)
    lab.deployment("blog", ["other"])
    n1 = lab.host("n1", "node_name: %s\nipam_pool: 10.203.0.0/20\nipam_prefix: 21\n")
    assert [one["cidr"] for one in lease(n1, "shop-web-0", ["large", "small"])] == [
        "10.203.0.0/21", "10.203.8.0/28"]
    deploy(20)
    lease(n1, "shop-web-1", ["other"], deployment="blog")   # its view has the claim, and so the change before it
    assert lease(n1, "shop-web-2", ["small"])[0]["cidr"] == "10.203.8.0/28"
    for replica in ("shop-web-0", "shop-web-2"):
        n1.call("ipamd.release", replica=replica, generation=1)
    assert lease(n1, "shop-web-0", ["small"], generation=2)[0]["cidr"] == "10.203.8.64/26"
    assert lab.store.get("/subnet/shop/small/n1")["cidr"] == "10.203.8.64/26"


def test_pool_exhaustion_is_told_to_the_caller(lab):
    names = ["net%d" % i for i in range(114)]
    lab.deployment("shop", names[:32])
    n1 = lab.host("n1", "node_name: %s\nipam_pool: 10.203.0.0/20\nipam_prefix: 21\n")
    for at in range(0, 113, 16):    # one /21, then 112 /28 below the addresses of the mesh
        lease(n1, "shop-web-%d" % at, names[at:min(at + 16, 113)])
    with pytest.raises(RpcError) as e:
        lease(n1, "shop-web-0", names[113:])
    assert e.value.code == "subnet_pool_exhausted" and "no free /28" in e.value.message


def test_a_deleted_deployment_frees_its_subnets_once_quarantine_allows(lab):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1")
    lease(n1, "shop-web-0", ["front"])
    lab.store.delete("/deployment/shop")
    lab.store.put("/node/n1", {"host": "n1", "raft_id": 1, "intent": "active"})
    n1.wait(lambda: n1.call("hello")["revision"] == lab.store.revision)
    assert lab.store.keys("/subnet/") == ["/subnet/shop/front/n1"]      # a lease is held
    # a network that never leased here goes at once, its scope number with it
    lab.store.put("/scope/old/x", {"id": 77})
    lab.store.put("/subnet/old/x/n1", {
        "deployment": "old", "network": "x", "host": "n1", "cidr": "10.203.9.0/24",
        "gateway": "10.203.9.1", "bridge": "jaco-0000-0000", "scope": 77})
    lab.store.wait(lambda: not lab.store.keys("/subnet/old/"), why="unused subnet freed")
    assert not lab.store.keys("/scope/old/")


REPLY, EVENT = 1, 2


@pytest.fixture
def late(monkeypatch):
    """late(kind): from the next transaction on, raftd's messages of that kind wait for the function returned."""
    answer, held, kinds, lock = FakeRaftd.answer, [], {"next": None, "now": None}, threading.Lock()

    def delaying(raftd, send, mid, method, req):
        def send_or_hold(message):
            with lock:
                if message[0] == kinds["now"]:
                    held.append((send, message))
                else:
                    send(message)
        if method == "kv.txn":
            kinds["now"] = kinds["next"]
        answer(raftd, send_or_hold, mid, method, req)

    def release():
        with lock:
            kinds.update(next=None, now=None)
            for send, message in held:
                send(message)
    monkeypatch.setattr(FakeRaftd, "answer", delaying)
    return lambda kind: kinds.update(next=kind) or release


def test_change_during_a_write_is_handled_when_the_reply_comes_last(lab, late):
    lab.deployment("shop", ["front"])
    n1 = lab.host("n1")
    release = late(REPLY)
    lease(n1, "shop-web-0", ["front"])
    lab.store.put("/deployment/shop", {"name": "shop", "revision": 2, "updated": 2,
                                       "networks": [{"name": "front", "internal": True}]})
    n1.wait(lambda: n1.call("hello")["revision"] >= lab.store.desired)
    for _ in range(50):     # each takes a pass of its event loop
        n1.call("status")
    release()
    lab.store.wait(lambda: lab.store.get("/subnet/shop/front/n1").get("internal"), 20, "before the periodic pass")


def test_freed_subnet_is_not_leased_while_the_view_still_has_it(lab, late):
    n1 = lab.host("n1")
    release = late(EVENT)
    lab.store.put("/subnet/shop/front/n1", {
        "deployment": "shop", "network": "front", "host": "n1", "cidr": "10.203.9.0/24",
        "gateway": "10.203.9.1", "bridge": "jaco-0000-0000", "scope": 77})
    lab.store.wait(lambda: not lab.store.keys("/subnet/"), why="the unused subnet is freed")
    rpc = n1.rpc()
    rpc.call("status")
    rpc.send("ipamd.lease", deployment="shop", replica="shop-web-0", generation=1, networks=[{"name": "front"}])
    n1.call("status")
    release()
    given, = rpc.receive()[3]["items"]
    rpc.close()
    assert given["cidr"] == (lab.store.get("/subnet/shop/front/n1") or {}).get("cidr")


def test_subnet_that_is_getting_ipv6_is_not_leased_without_it(lab, late, ipv6_only):
    lab.store.put("/cluster/meta", {"id": "c1", "name": "t", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    lab.store.put("/subnet/shop/front/n1", {
        "deployment": "shop", "network": "front", "host": "n1", "cidr": "10.203.0.0/24",
        "gateway": "10.203.0.1", "bridge": "jaco-0000-0000", "scope": 77})
    ask_ipv6(lab, {"ipv6": True}, web=None)
    release = late(EVENT)
    n1 = lab.host("n1", netns=ipv6_only)
    rpcs = [n1.rpc(), n1.rpc()]
    for i, rpc in enumerate(rpcs):
        rpc.send("ipamd.lease", deployment="shop", replica="shop-web-%d" % i, generation=1,
                 networks=[{"name": "front"}])
        lab.store.wait(lambda: "cidr6" in lab.store.get("/subnet/shop/front/n1"), why="the claim")
    n1.call("status")
    release()
    for rpc in rpcs:
        assert "address6" in rpc.receive()[3]["items"][0]
        rpc.close()


def test_subnets_of_a_removed_member_are_freed(lab):
    lab.deployment("shop", ["front"])
    n1, n2 = lab.host("n1"), lab.host("n2")
    lease(n2, "shop-web-0", ["front"])
    n2.kill()
    lab.store.delete("/node/n2")
    lab.store.wait(lambda: not lab.store.keys("/subnet/shop/front/n2"), why="subnet of n2 freed")
    assert n1.process.poll() is None


def test_a_subnet_that_is_none_is_refused(lab):
    n1 = lab.host("n1")
    lab.deployment("shop", ["front"])  # first: a subnet of nobody's is freed
    for cidr in ("10.203.1.7/24", "10.0.0.0/8"):
        lab.store.put("/subnet/shop/front/n1", {"deployment": "shop", "network": "front", "host": "n1", "cidr": cidr,
                                                "gateway": "10.203.1.1", "bridge": "jaco-x", "scope": 1})
        n1.wait(lambda: n1.call("status")["revision"] >= lab.store.revision)
        with pytest.raises(RpcError) as e:
            lease(n1, "shop-web-0", ["front"])
        assert "%s is not a subnet" % cidr in e.value.message


def test_overlap_with_a_route_of_the_host_is_reported(tmp_path):
    ns = "jaco-ipam-%d" % os.getpid()
    subprocess.run(["ip", "netns", "add", ns], check=True)
    try:
        for cmd in ("link add vpn0 type veth peer name vpn1", "link set vpn0 up", "link set vpn1 up",
                    "route add 10.203.7.0/24 dev vpn0"):
            subprocess.run(["ip", "-n", ns] + cmd.split(), check=True)
        daemon = Daemon("ipamd", tmp_path, CONFIG % "n1", netns=ns)
        daemon.start()
        try:
            answer = daemon.call("ipamd.preflight")
            assert not answer["ok"] and "10.203.7.0/24, which this host routes to vpn0" in \
                answer["message"]
            subprocess.run(["ip", "-n", ns, "link", "del", "vpn0"], check=True)
            assert daemon.call("ipamd.preflight")["ok"]
        finally:
            assert daemon.stop() == 0
    finally:
        subprocess.run(["ip", "netns", "del", ns], check=True)


def test_bad_requests_have_typed_errors_and_the_daemon_lives(lab):
    n1 = lab.host("n1")
    for params in ({}, {"deployment": 7, "replica": "r", "generation": 1, "networks": []},
                   {"deployment": "x" * 64, "replica": "r", "generation": 1, "networks": []}):
        with pytest.raises(RpcError) as e:
            n1.call("ipamd.lease", **params)
        assert e.value.code == "validation_failed"
    with pytest.raises(RpcError) as e:
        n1.call("ipamd.nonsense")
    assert e.value.code == "unknown_method"
    assert "jaco_ipamd_leases" in n1.call("metrics")["text"]
    assert n1.stop() == 0
