# SPDX-License-Identifier: Apache-2.0
"""Disks that somebody has filled, the engine's and JACO's own: what is said, that nothing is lost, and that all
goes on by itself when there is room."""
import os

import pytest
import waiting
from conditions import advised, commands, is_shown
from lab import DATA, NOT_YET, STATE, WAIT_S, Host, sh, wait_for, write_manifest
from lab_cluster import SWIFT, Cluster
from test_images import docker

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

COMPOSE = "services: {a: {image: 'jaco/test:1', volumes: ['data:/data']}}\nvolumes: {data: {}}\n"


def apply(host, name, replicas=1):
    overlay = "deployment: %s\nservices: [{name: a, replicas: %d}]\n" % (name, replicas)
    return write_manifest(host, name, COMPOSE, overlay)


def is_told(host, *words, about=()):
    said = host.do("status", *about)
    return all(word in said for word in words) and "all is well" not in said


def wait_for_disk_check(what, probe, log=str):
    """runtimed checks the disks only when it lists the containers, so frequent queries would only cost CPU time."""
    return waiting.wait_for(what, probe, WAIT_S, pause=2, not_yet=NOT_YET, log=log)


def wait_full(host, node, cause=""):
    """The condition, once `jaco status` shows that @node has a full disk."""
    def look():
        full = host.condition("disk_full", node=node, is_fault=True)
        return full and cause in full["cause"] and is_shown(full, host.do("status"), "effect", "remedy") and full
    return wait_for_disk_check("it to be told by " + host.name, look)


def to_do(host, about):
    return host.jaco("explain", about).stdout.partition("To do: ")[2]


def is_well(host):
    return "all is well" in host.do("status")


def check_disks(host):
    """Spares the wait for the next listing."""
    host.do("node", "disk", host.name)


def refusal(host):
    """Changes are taken as long as the log has room.  What the first is told that is not."""
    def look():
        path = write_manifest(host, "large", "services: {a: {image: 'jaco/test:1', environment: [X=%s]}}"
                              % os.urandom(40000).hex(), "deployment: large\nservices: [{name: a, replicas: 0}]\n")
        r = host.jaco("apply", path, "--no-wait")
        return r.stderr if r.returncode != 0 else None
    return wait_for("a refusal", look)


def test_full_state_disk_on_the_leader_transfers_leadership():
    """The others have room, so the cluster goes on."""
    with Cluster(config=SWIFT, disks={"n1": {STATE: "48m"}}) as c:
        assert c.leader().name == "n1"
        c.n1.fill(STATE)
        refusal(c.n1)
        wait_for("another leader", lambda: c.leader().name != "n1")
        for host in c:
            wait_for("it to be told by " + host.name, lambda: is_told(
                host, "it cannot store changes, its disk is full"))
            wait_full(host, "n1")
        assert "n1 is behind the cluster because its disk is full" in refusal(c.n1)
        for host in (c.n2, c.n3):
            host.apply(apply(host, "by-" + host.name, 0))
        c.n1.make_room(STATE)
        c.n1.apply(apply(c.n1, "by-n1"))
        wait_for_disk_check("all to be well", lambda: all(is_well(host) for host in c))
        for host in c:
            assert {d["name"] for d in host.get("get", "deployments")} >= {"by-n1", "by-n2", "by-n3"}


def build(host, image, mib):
    """One that does not compress."""
    path = host.dir + "/random"
    with open(path, "wb") as f:
        f.write(os.urandom(mib << 20))
    made = docker(host, "create", "jaco/test:1")
    docker(host, "cp", path, made + ":/data/file")
    docker(host, "commit", made, image)
    docker(host, "rm", made)


def test_old_images_are_pruned_for_space_and_an_oversized_image_fails_the_rollout():
    """Those of old revisions make way.  One that is too large fails the rollout, also under the name of before."""
    compose = "services: {web: {image: 'shop/web:%d'}}\n"
    app = ("deployment: shop\nacme: off\n"
           "services: [{name: web, placement: hosts, hosts: [n2], rollout: {timeout: 60s}}]\n")
    with Cluster(count=2, disks={"n2": {DATA: "80m"}}) as c:
        for i in range(1, 4):
            build(c.n1, "shop/web:%d" % i, 20)
            path = write_manifest(c.n1, "shop", compose % i, app)
            c.n1.apply(path)
        assert "shop/web:1" not in docker(c.n2, "image", "ls", "--format", "{{.Repository}}:{{.Tag}}").split()
        before = [x["Id"] for x in c.n2.containers(jaco__deployment="shop")]
        build(c.n1, "shop/web:3", 74)
        said = c.n1.jaco("apply", path, "--wait")
        for text in said.stderr, c.n1.do("status"):
            assert "no room for image" in text or "disk is full" in text, text
        assert said.returncode != 0
        assert [x["Id"] for x in c.n2.containers(jaco__deployment="shop")] == before


@pytest.fixture(scope="module")
def host():
    """Its tests come last, so that it does not run idle beside the clusters above."""
    h = Host("n9", disks={DATA: "160m", STATE: "48m"})
    try:
        h.start()
        h.init()
        h.apply(apply(h, "first"))
        yield h
    finally:
        h.close()


def find_part(host, part, name=None):
    rows = host.get("node", "disk", host.name)["parts"]
    return next((row for row in rows if (row["part"], row.get("name")) == (part, name)), None)


def test_nearly_full_disk_is_announced_and_divided_and_the_printed_commands_free_it(host):
    """`jaco node disk` checks the disks, which spares the waits for the next listing."""
    path = host.dir + "/" + DATA
    host.apply(apply(host, "grows"))
    host.exec("grows-a-0", "sh", "-c", "head -c 2097152 /dev/zero >/data/f")
    docker(host, "run", "--name", "chatty", "--network", "none", "--log-driver", "json-file", "--entrypoint", "sh",
           "jaco/test:1", "-c", "head -c 500000 /dev/zero")
    assert is_well(host)
    used, free = map(int, sh(*host.enter("df", "-B1", "--output=used,avail", path)).split()[-2:])
    host.exec("grows-a-0", "sh", "-c", "head -c %d /dev/zero >/tmp/app.log" % (free - (used + free) * 8 // 100))
    assert find_part(host, "data", "jaco_grows_data")["size_bytes"] >> 20 == 2
    alarm = wait_full(host, "n9", "% full")
    assert "build cache" in host.do(*advised(alarm, "jaco node disk")[1:])
    for disks in host.get("get", "nodes")[0]["disks"], host.get("top")["disks"]:
        assert [(disk["path"], disk["used_permille"] >= 900) for disk in disks] == [
            (path, True), (host.dir + "/" + STATE, False)]

    sh(*host.enter(*advised(find_part(host, "logs", "chatty"), "truncate")))
    assert not find_part(host, "logs", "chatty")
    docker(host, "rm", "chatty")
    host.do(*advised(find_part(host, "images"), "jaco image prune")[1:])
    host.do(*advised(find_part(host, "containers", "grows/a"), "jaco restart")[1:])
    wait_for_disk_check("all to be well", lambda: not find_part(host, "containers", "grows/a")
                        and host.running("grows", 1) and is_well(host))
    wait_for_disk_check("its size", lambda: host.get("volume", "list", "grows")[0].get("size_bytes", 0) >> 20 == 2)
    host.do("delete", "grows", "--volumes", "--yes", "--wait")


def test_full_engine_disk_is_reported_and_containers_keep_running(host):
    """What runs goes on, and starts again when there is room, should it end meanwhile."""
    host.apply(apply(host, "ends"))
    host.apply(apply(host, "gone"))
    host.do("delete", "gone", "--volumes", "--yes", "--wait")
    before = [c["Id"] for c in host.containers(jaco__deployment="first")]
    host.exec("first-a-0", "sh", "-c", "echo precious >/data/f")
    host.fill(DATA)
    full = wait_full(host, "n9", "the engine's disk is full")
    assert [(n["state"], n["message"].split(":")[0]) for n in host.get("get", "nodes")] == [
        ("ready", "the engine's disk is full")]
    host.do("apply", apply(host, "second"), "--no-wait")
    wait_for("why not", lambda: is_told(host, "with a full disk", about=["second"]))
    assert is_shown(full, to_do(host, "second"), "remedy")
    host.api.call("POST", "/containers/ends-a-0/kill", ok=(204, 500))
    wait_for("why it does not start", lambda: is_told(host, "no space left", about=["ends"]))
    assert "To do: free disk space for the engine on n9" in host.jaco("explain", "ends").stdout
    wait_for_disk_check("the release of its subnet", lambda: "subnet freed deployment=gone" in host.log("ipamd"))
    assert "jaco_gone__default" in docker(host, "network", "ls"), "a failed removal would block the subnet"
    host.make_room(DATA)
    wait_for_disk_check("all to be well", lambda:
                        host.running("second", 1) and host.running("ends", 1) and is_well(host))
    wait_for_disk_check("the removal", lambda: "jaco_gone__default" not in docker(host, "network", "ls"))
    assert [c["Id"] for c in host.containers(jaco__deployment="first")] == before
    assert host.exec("first-a-0", "cat", "/data/f") == (0, "precious\n")


def test_container_that_fills_the_disk_is_named_and_the_remedy_frees_it(host):
    host.exec("first-a-0", "sh", "-c", "echo precious >/data/f; cat /dev/zero >/tmp/app.log")
    for words in commands(wait_full(host, "n9", "first-a-0")):
        docker(host, *words.split()[1:])
    check_disks(host)
    wait_for_disk_check("all to be well", lambda: host.running("first", 1) and is_well(host))
    assert host.exec("first-a-0", "cat", "/data/f") == (0, "precious\n")


def test_volume_that_fills_the_disk_is_named_with_its_container(host):
    host.exec("first-a-0", "sh", "-c", "cat /dev/zero >/data/large")
    full = wait_full(host, "n9", "jaco_first_data")
    assert "first-a-0" in docker(host, *advised(full, "docker ps")[1:])
    assert host.exec("first-a-0", "rm", "/data/large") == (0, "")
    check_disks(host)
    wait_for_disk_check("all to be well", lambda: is_well(host))


def test_build_cache_that_fills_the_disk_is_named_and_the_remedy_frees_it(host, tmp_path):
    """The cache outlasts the image.  Debian's docker has BuildKit without a plugin."""
    (tmp_path / "large").write_bytes(os.urandom(40 << 20))
    (tmp_path / "Dockerfile").write_text("FROM scratch\nCOPY large /\n")
    sh("env", "DOCKER_BUILDKIT=1", "/usr/bin/docker", "-H", "unix://" + host.socket, "build", "-t", "old", tmp_path)
    docker(host, "rmi", "old")
    host.fill(DATA)
    docker(host, *advised(wait_full(host, "n9", "build cache"), "docker builder prune")[1:])
    check_disks(host)
    wait_for_disk_check("all to be well", lambda: is_well(host))
    host.make_room(DATA)


def test_full_state_disk_on_a_single_node_is_reported_and_recovers(host):
    before = [c["Id"] for c in host.containers(jaco__deployment="first")]
    host.fill(STATE)
    wait_for("it to be told", lambda: is_told(host, "new containers get no address, its disk is full; free up"))
    full = wait_full(host, "n9", "JACO's own disk is full")
    host.do("apply", apply(host, "third"), "--no-wait")
    wait_for("why not", lambda: is_told(host, "with a full disk", about=["third"]))
    assert is_shown(full, to_do(host, "third"), "remedy")
    said = refusal(host)
    assert "no room to write" in said or "state: committing" in said, said
    wait_for("it to be told", lambda: is_told(host, "nothing can be changed, its disk is full; free up"))
    host.kill("raftd")
    host.kill("ipamd")
    wait_for("it to be told", lambda: is_told(host, "nothing can be changed") and host.running("first", 1))
    host.make_room(STATE)
    wait_for("writes", lambda: host.jaco("apply", apply(host, "third"), "--no-wait").returncode == 0)
    wait_for_disk_check("all to be well", lambda: host.running("third", 1) and is_well(host),
                        lambda: host.jaco("status").stdout + host.jaco("get", "replicas").stdout)
    assert [c["Id"] for c in host.containers(jaco__deployment="first")] == before
