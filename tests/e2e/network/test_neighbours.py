# SPDX-License-Identifier: Apache-2.0
"""One database for two applications on three nodes, and a deployment that reaches none of them."""
import concurrent.futures
import json
import os
import subprocess

import pytest

from lab import wait_for, write_manifest
from lab_cluster import Cluster
from lab_net import Box

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and an engine")

DATABASE = """services:
  db: {image: "jaco/test:1", networks: [data], expose: ["8080"]}
networks: {data: {name: databases, enable_ipv6: true}}
"""
# Its default route is in its own network, and so is its own db.
SHOP = """services:
  web: {image: "jaco/test:1", networks: [default, databases], expose: ["8080"]}
  db: {image: "jaco/test:1", expose: ["8080"]}
networks: {default: {enable_ipv6: true}, databases: {external: true}}
"""
WIKI = """services:
  web: {image: "jaco/test:1", networks: [net], expose: ["8080"]}
networks: {net: {%s}}
"""
# The same keys as the members have.
STRANGER = """services:
  web: {image: "jaco/test:1", networks: [databases], command: %s}
networks: {databases: {enable_ipv6: true}}
"""
ON = "  - {name: %s, placement: hosts, hosts: [%s], per_host: 1, rollout: {monitor: 1s, timeout: 5m}}\n"


def apply(cluster, name, compose, **hosts):
    overlay = "deployment: %s\nservices:\n" % name + "".join(ON % item for item in hosts.items())
    return cluster.n1.apply(write_manifest(cluster.n1, name, compose, overlay))


@pytest.fixture(scope="module")
def three():
    with Cluster() as cluster:
        apply(cluster, "data", DATABASE, db="n1")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for future in (pool.submit(apply, cluster, "shop", SHOP, web="n1, n2", db="n2"),
                           pool.submit(apply, cluster, "wiki", WIKI % "name: databases, external: true", web="n1, n3")):
                assert "joins the shared network databases" in future.result()
        yield cluster


def boxes(cluster, service):
    """Its running containers; @both has their addresses of both families, by network."""
    def look():
        found = []
        for row in cluster.n1.replicas(service):
            if row["state"] != "running":
                raise ValueError(row)
            found.append(Box(cluster, row))
            found[-1].both = {a["network"]: (a["address"], a["address6"]) for a in row["addresses"]}
        return found
    return wait_for("the containers of " + service, look)


def within(box, *argv):
    return subprocess.run(["nsenter", "--net=/proc/%d/ns/net" % box.pid, *argv], capture_output=True, text=True)


def reached(pairs):
    """Those of the (container, address) @pairs whose ping is answered."""
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        answers = pool.map(lambda pair: within(pair[0], "ping", "-c1", "-W2", pair[1]).returncode == 0, pairs)
        return [(box.id, address) for (box, address), is_answered in zip(pairs, answers) if is_answered]


def resolve(box, name):
    return box.host.exec(box.container, "/bin/kit", "probe", "dns", name)[1].strip()


def expect_name(box, name, *others):
    wanted = {address for other in others for address in other.addresses.values()}
    wait_for("%s in %s" % (name, box.id), lambda: {*resolve(box, name).split()[2:]} & wanted)


def test_members_reach_each_other_on_one_node_and_across_nodes_in_both_families(three):
    members = [(box, network) for service, network in (("data/db", "data"), ("shop/web", "databases"),
                                                       ("wiki/web", "net")) for box in boxes(three, service)]
    pairs = [(box, address) for box, _ in members for other, network in members for address in other.both[network]]
    assert len(pairs) == 50
    wait_for("all answers", lambda: len(reached(pairs)) == len(pairs))
    for box in boxes(three, "shop/web") + boxes(three, "wiki/web"):
        assert box.host.probe(box.container, "http", "db.data", "8080", "/").startswith("200")


def test_own_name_wins_and_the_qualified_name_is_the_neighbours(three):
    (server,), (own,) = boxes(three, "data/db"), boxes(three, "shop/db")
    for box in boxes(three, "shop/web"):
        expect_name(box, "db", own)
        expect_name(box, "db.data", server)
    for box in boxes(three, "wiki/web"):
        expect_name(box, "db", server)
        wait_for("the refusal of a private name", lambda: "rcode 3" in resolve(box, "db.shop"))
    expect_name(server, "web.wiki", *boxes(three, "wiki/web"))


def test_a_neighbours_dns_server_forwards_nothing(three):
    """Else a member whose network is internal would have a way out."""
    gateway, = (row["gateway"] for row in three.n1.get("get", "subnets") if row["deployment"] == "data")
    box = boxes(three, "wiki/web")[0]
    wait_for("the refusal", lambda: "status: REFUSED" in within(box, "dig", "@" + gateway, "outside.test").stdout)


def test_private_networks_of_members_stay_private(three):
    (server,), (own,) = boxes(three, "data/db"), boxes(three, "shop/db")
    private = [address for box in boxes(three, "shop/web") + [own] for address in box.both["_default"]]
    assert reached([(box, address) for box in boxes(three, "wiki/web") + [server] for address in private] +
                   [(own, address) for address in server.both["data"]]) == []


def test_a_third_deployment_reaches_no_member_from_its_first_packet_on(three):
    members = boxes(three, "data/db") + boxes(three, "shop/web") + boxes(three, "wiki/web")
    ipv4, ipv6 = zip(*(pair for box in members for pair in box.both.values()))
    apply(three, "third", STRANGER % json.dumps(["first", "-", *ipv4]), web="n1, n2, n3")
    strangers = boxes(three, "third/web")
    assert len(strangers) == 3
    assert reached([(box, address) for box in strangers for address in ipv4 + ipv6] +
                   [(members[0], address) for box in strangers for address in box.both["databases"]]) == []
    for box in strangers:
        lines = wait_for("the first packets", lambda: "done" in (text := three.n1.do("logs", box.id)) and text)
        assert lines.count("udp=silence tcp=silence") == len(ipv4), lines
        wait_for("the refusal of a name", lambda: "rcode 3" in resolve(box, "db.data"))


def test_net_shows_the_members_and_net_can_knows_them(three):
    rows = [row for row in three.n1.get("net") if row.get("shared") == "databases"]
    assert [(row["deployment"], row["members"]) for row in rows] == [
        (name, ["data", "shop", "wiki"]) for name in ("data", "shop", "wiki")]
    for host in three:
        for source, target, status in (("shop/web", "data/db:8080", 0), ("wiki/web", "shop/web", 0),
                                       ("wiki/web", "shop/db", 1)):
            wait_for("the verdict", lambda: host.jaco("net", "can", source, target).returncode == status)


def test_a_staging_copy_is_reached_only_under_its_qualified_name(three):
    compose = json.dumps({"services": {"api": {"image": "jaco/test:1", "stop_signal": "KILL"}},
                          "networks": {"default": {"name": "databases", "external": True}}})
    path = write_manifest(three.n1, "api", compose, "deployment: live\nservices:\n" + ON % ("api", "n2"))
    client = boxes(three, "wiki/web")[0]
    three.n1.do("apply", path, "--name", "staging", "--wait")
    expect_name(client, "api.staging", *boxes(three, "staging/api"))
    assert "rcode 3" in resolve(client, "api")
    three.n1.apply(path)
    expect_name(client, "api", *boxes(three, "live/api"))
    for name in "staging", "live":
        three.n1.delete(name)


def test_a_member_that_leaves_is_cut_off_and_the_others_outlive_the_declarer(three):
    shop, wiki = boxes(three, "shop/web"), boxes(three, "wiki/web")
    pairs = [(box, address) for box in wiki for other in shop for address in other.both["databases"]]
    three.n1.delete("data")
    wait_for("the end of its name", lambda: "rcode 3" in resolve(wiki[0], "db"))
    wait_for("all answers", lambda: len(reached(pairs)) == len(pairs))

    assert "leaves the shared network databases" in apply(three, "wiki", WIKI % "enable_ipv6: true", web="n1, n3")
    assert [box.container for box in boxes(three, "wiki/web")] == [box.container for box in wiki]
    wait_for("silence", lambda: reached(pairs) == [])
    wait_for("the end of the names", lambda: "rcode 3" in resolve(wiki[0], "web.shop"))
