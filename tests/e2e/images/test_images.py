# SPDX-License-Identifier: Apache-2.0
"""Images without a registry: what one node has is enough for all."""
import json
import os
import re
import subprocess

import pytest

from lab import JACO, sh, wait_for, write_manifest
from lab_cluster import Cluster
from lab_stores import PREFERRED, has_containerd_store

COMPOSE = """services:
  web:
    image: %s
    deploy: {replicas: 3}
"""
APP = "deployment: %s\nacme: off\n"
ON_NODES = "services: [{name: web, placement: hosts, hosts: [%s], rollout: {monitor: 0s}}]\n"


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=3, engine=PREFERRED) as c:
        yield c


def docker(host, *argv):
    return sh("docker", "-H", "unix://" + host.socket, *argv).strip()


def change(host, image, *changes, base="jaco/test:1"):
    """Another image, made of @base by @changes of a Dockerfile, that only @host has."""
    made = docker(host, "create", base)
    docker(host, "commit", *[x for c in changes for x in ("--change", c)], made, image)
    docker(host, "rm", made)
    return docker(host, "image", "inspect", "-f", "{{.Id}}", image)


def running(cluster, name):
    """Node -> image id of its newest container that runs.  An older one may still be draining."""
    return {h.name: c["ImageID"] for h in cluster
            for c in reversed(h.containers(jaco__deployment=name)) if c["State"] == "running"}


@pytest.mark.newer_engine
def test_most_recently_tagged_image_wins_over_builds_on_other_nodes(cluster):
    """On the node of the replica, which had taken the one of before from another."""
    change(cluster.n1, "shop/back:1", "ENV NAME=first")
    path = write_manifest(cluster.n1, "back", (COMPOSE % "shop/back:1").replace("3}", "1}"),
                          APP % "back" + ON_NODES % "n2")
    cluster.n1.apply(path)
    first = running(cluster, "back")["n2"]
    here = change(cluster.n2, "shop/back:1", "ENV NAME=second")
    cluster.n1.apply(path)
    assert running(cluster, "back") == {"n2": here}
    docker(cluster.n1, "tag", change(cluster.n1, "shop/back:1", "ENV NAME=third"), "shop/back:1")
    cluster.n1.apply(path)
    assert running(cluster, "back")["n2"] not in (first, here)

    docker(cluster.n2, "tag", first, "shop/back:1")
    for _ in range(2):
        cluster.n1.apply(path)
        assert running(cluster, "back") == {"n2": first}

    newest = change(cluster.n1, "shop/back:1", "ENV NAME=fourth")  # which is there, and called otherwise
    docker(cluster.n1, "tag", newest, "shop/spare:1")
    sh("sh", "-c", "docker -H unix://%s save shop/spare:1 | docker -H unix://%s load"
       % (cluster.n1.socket, cluster.n2.socket))
    cluster.n1.apply(path)
    assert running(cluster, "back") == {"n2": newest}
    cluster.n1.delete("back")

    rebuilt = change(cluster.n1, "shop/back:1", "ENV NAME=fifth")  # while nothing runs
    cluster.n1.apply(path)
    assert running(cluster, "back") == {"n2": rebuilt}
    cluster.n1.delete("back")


@pytest.mark.newer_engine
def test_fixed_image_replaces_a_broken_one_with_the_same_tag(cluster):
    """The first apply takes it, although the node of the replica was about to start the bad one."""
    change(cluster.n1, "shop/mended:1", "ENV NAME=first")
    path = write_manifest(cluster.n1, "mended", (COMPOSE % "shop/mended:1").replace("3}", "1}\n    expose: ['8080']"),
                          APP % "mended" +
                          "services: [{name: web, placement: hosts, hosts: [n2], rollout: {timeout: 25s}}]\n")
    cluster.n1.apply(path)
    change(cluster.n1, "shop/mended:1", 'CMD ["exit", "3", "100"]')
    assert "exiting with 3" in cluster.n1.try_apply(path).stderr
    good = change(cluster.n1, "shop/mended:1", "ENV NAME=third")
    cluster.n1.apply(path)
    assert running(cluster, "mended") == {"n2": good}
    cluster.n1.delete("mended")


def came(cluster, name):
    """Bytes that the wire has brought to a host."""
    rows = json.loads(sh("ip", "-n", cluster.wire.ns, "-j", "-s", "link", "show", name))
    return rows[0]["stats64"]["tx"]["bytes"]


@pytest.mark.newer_engine
def test_image_transfer_resumes_from_another_node_when_the_source_fails(cluster, tmp_path):
    """60 MB that do not compress, on two nodes, over a slow wire to the third: what has come stays."""
    (tmp_path / "data").write_bytes(os.urandom(60 << 20))
    made = docker(cluster.n1, "create", "jaco/test:1")
    docker(cluster.n1, "cp", str(tmp_path / "data"), made + ":/data/file")
    docker(cluster.n1, "commit", made, "shop/large:1")
    docker(cluster.n1, "rm", made)
    sh("sh", "-c", "docker -H unix://%s save shop/large:1 | docker -H unix://%s load"
       % (cluster.n1.socket, cluster.n2.socket))
    cluster.wire.delay("n3", 10)
    before = came(cluster, "n3")
    path = write_manifest(cluster.n3, "two", (COMPOSE % "shop/large:1").replace("3}", "1}"),
                          APP % "two" + ON_NODES % "n3")
    cluster.n3.do("apply", path, "--no-wait")

    def giver():
        """That the replica's node says it comes from, while it comes."""
        message = cluster.n3.replicas("two/web")[0].get("message", "")
        words = message.split()
        return message.startswith("from node ") and int(words[3]) >= 20 and words[2].rstrip(":")
    name = wait_for("a third of an image", giver)
    cluster.wire.cut(name)
    wait_for("the replica", lambda: cluster.n3.running("two/web", 1))
    cluster.wire.mend()
    cluster.wait_state(name, "ready", cluster.n3)
    taken = re.findall(r"copied from another member.*shop/large.* host=(\w+) bytes=(\d+)", cluster.n3.log("imaged"))
    on_wire = came(cluster, "n3") - before
    print("%d bytes of an image that broke off once, %d on the wire" % (int(taken[0][1]), on_wire))
    assert taken[0][0] != name and int(taken[0][1]) < 62 << 20 and on_wire < 78 << 20
    cluster.n3.delete("two")
    for host in cluster:
        docker(host, "image", "rm", "shop/large:1")


def test_image_of_one_node_runs_on_all_and_existing_layers_are_not_sent_again(cluster, tmp_path):
    """With the archives of Debian 12's Docker; test_stores.py has those of newer ones."""
    (tmp_path / "data").write_bytes(os.urandom(2 << 20))
    made = docker(cluster.n2, "create", "jaco/test:1")
    docker(cluster.n2, "cp", str(tmp_path / "data"), made + ":/data/file")
    first = docker(cluster.n2, "commit", made, "shop/thin:1")
    docker(cluster.n2, "rm", made)
    path = write_manifest(cluster.n1, "thin", COMPOSE % "shop/thin:1", APP % "thin" + ON_NODES % "n1, n2, n3")
    cluster.n1.apply(path)
    assert running(cluster, "thin") == {h.name: first for h in cluster}
    configured = change(cluster.n2, "shop/thin:1", "ENV NAME=another", base="shop/thin:1")
    cluster.n1.apply(path)
    wait_for("the configured image everywhere",
             lambda: running(cluster, "thin") == {h.name: configured for h in cluster})
    made = docker(cluster.n2, "create", "shop/thin:1")
    docker(cluster.n2, "cp", os.path.realpath(__file__), made + ":/data/small")
    newer = docker(cluster.n2, "commit", made, "shop/thin:1")
    docker(cluster.n2, "rm", made)
    cluster.n1.apply(path)
    wait_for("the changed image everywhere", lambda: running(cluster, "thin") == {h.name: newer for h in cluster})
    for host in (cluster.n1, cluster.n3):
        taken = re.findall(r"copied from another member.* bytes=(\d+)", host.log("imaged"))
        assert [int(size) < 1 << 20 for size in taken[-3:]] == [False, True, True], taken
    before = [cluster.container("thin-web-%d" % index) for index in range(3)]
    cluster.n1.apply(path)
    assert [cluster.container("thin-web-%d" % index) for index in range(3)] == before
    cluster.n1.delete("thin")


def test_services_with_the_same_layers_fetch_them_once(cluster, tmp_path):
    """As from one build: one image under two names, and one that differs only in a label."""
    (tmp_path / "data").write_bytes(os.urandom(4 << 20))
    made = docker(cluster.n2, "create", "jaco/test:1")
    docker(cluster.n2, "cp", str(tmp_path / "data"), made + ":/data/file")
    docker(cluster.n2, "commit", made, "twins/web:1")
    docker(cluster.n2, "rm", made)
    docker(cluster.n2, "tag", "twins/web:1", "twins/worker:1")
    (tmp_path / "Dockerfile").write_text("FROM twins/web:1\nLABEL service=beat\n")
    sh("env", "DOCKER_BUILDKIT=0", "docker", "-H", "unix://" + cluster.n2.socket, "build", "-t", "twins/beat:1",
       str(tmp_path))
    services = {name: {"image": "twins/%s:1" % name, "network_mode": "none",
                       "deploy": {"placement": {"constraints": ["node.hostname == n3"]}}}
                for name in ("web", "worker", "beat")}
    cluster.n1.apply(write_manifest(cluster.n1, "twins", json.dumps({"services": services}), APP % "twins"))
    taken = re.findall(r"copied from another member.* bytes=(\d+)", "\n".join(
        line for line in cluster.n3.log("imaged").splitlines() if "twins/" in line))
    assert sum(int(size) > 1 << 20 for size in taken) == 1, taken
    assert set(docker(cluster.n3, "images", "--format", "{{.Repository}}", "twins/*").split()) == {
        "twins/" + name for name in services}
    cluster.n1.delete("twins")


def other_store(host, is_classic):
    """Its engine keeps images where those of the others do not."""
    host.stop_engine()
    host.engine_settings = {"features": {"containerd-snapshotter": is_classic}}
    host.start_engine()


@pytest.mark.newer_engine                       # one with two stores
def test_image_pinned_by_id_is_sent_once_to_a_different_image_store(cluster):
    """Where it has another id."""
    is_classic = not has_containerd_store(cluster.n1)
    image = change(cluster.n1, "shop/known:1", "ENV NAME=known")
    other_store(cluster.n3, is_classic)
    try:
        for name in ("first", "second"):        # a container each, by another runtimed
            path = write_manifest(
                cluster.n1, "known", "services: {web: {image: '%s', environment: {A: %s}}}\n" % (image, name),
                APP % "known" + ON_NODES % "n3")
            cluster.n1.apply(path)
            there = running(cluster, "known")
            assert list(there) == ["n3"] and there["n3"] != image
            cluster.n3.kill("imaged")
            cluster.n3.kill("runtimed")
        given = [line for host in cluster for line in host.log("imaged").split("\n")
                 if "image sent" in line and image in line]
        assert len(given) == 1, given
        cluster.n1.delete("known")
    finally:
        other_store(cluster.n3, not is_classic)


BUILT = """services:
  web:
    build: {context: ., args: {SAYS: hello}, labels: {made: here}}
    deploy: {replicas: 2}
  same:
    image: built-web
"""


def build(host, path, engine, *more, **env):
    """jaco apply --build as somebody types it whose engine is that of @engine."""
    r = subprocess.run(host.enter(JACO, "--root", host.root, "apply", path, "--build", "--wait", *more),
                       env=dict(os.environ, DOCKER_HOST="unix://" + engine.socket, **env),
                       capture_output=True, text=True, timeout=300)
    assert r.returncode == 0, r.stdout + r.stderr
    return r.stdout


@pytest.mark.newer_engine
def test_locally_built_image_runs_on_the_cluster(cluster):
    """The name of the job sorts before that of its service."""
    path = write_manifest(cluster.n1, "built", BUILT, APP % "built" +
                          "jobs: [{name: dump, schedule: '0 0 29 2 *', service: web, command: 'echo $SAYS'}]\n")
    with open(os.path.dirname(path) + "/Dockerfile", "w") as f:
        f.write("FROM jaco/test:1\nARG SAYS\nENV SAYS=$SAYS\nCOPY page /data/page\n"
                'ENTRYPOINT []\nCMD ["/bin/kit", "http"]\n')
    page = os.path.dirname(path) + "/page"
    with open(page, "w") as f:
        f.write("one")
    said = build(cluster.n1, path, cluster.n3)
    assert "web: sent to node n1" in said
    first = running(cluster, "built")
    assert len(first) > 1 and len(set(first.values())) == 1
    for service in ("web", "same"):
        replica = cluster.n1.replicas("built/" + service)[0]
        assert replica["image"].startswith("jaco.local/built/web:")
    assert "hello" in cluster.n1.do("run", "built/dump")

    said = build(cluster.n1, path, cluster.n3)
    assert "web: nothing new" in said and "is up to date" in said
    assert running(cluster, "built") == first
    with open(page, "w") as f:
        f.write("two")
    assert "web: sent to node n1" in build(cluster.n1, path, cluster.n3)
    second = running(cluster, "built")
    assert len(set(second.values())) == 1 and set(second.values()) != set(first.values())
    assert cluster.n1.do("audit", "--type", "image_put", "-o", "json").count("jaco.local/built/web:") == 2
    with open(path, "a") as f:
        f.write("services: [{name: same, replicas: 2}]\n")
    assert "the image of the last --build" in cluster.n1.do("diff", path)
    cluster.n1.apply(path)  # without --build, as somebody does who changes a number
    assert set(running(cluster, "built").values()) == set(second.values())
    assert len(cluster.n1.replicas("built/same")) == 2
    cluster.n1.do("rollback", "built", "--to", "1", "--wait")
    assert set(running(cluster, "built").values()) == set(first.values())
    host = getattr(cluster, min(running(cluster, "built")))     # its replica could not leave it without a second copy
    change(host, "jaco.local/built/web:next", "ENV NAME=next")
    subprocess.run(host.enter(JACO, "--root", host.root, "image", "push", "jaco.local/built/web:next"),
                   env=dict(os.environ, DOCKER_HOST="unix://" + host.socket), check=True, timeout=60)
    assert sum(bool(docker(other, "images", "-q", "jaco.local/built/web:next")) for other in cluster) == 2
    cluster.n1.delete("built")


def test_a_token_for_one_deployment_builds_and_deploys_it(cluster):
    """As a pipeline does, whose only secret is JACO_TOKEN."""
    path = write_manifest(cluster.n1, "ci", "services: {web: {build: .}}\n", APP % "ci")
    with open(os.path.dirname(path) + "/Dockerfile", "w") as f:
        f.write("FROM jaco/test:1\nENV SAYS=hello\n")
    secret = cluster.n1.get("token", "issue", "--name", "ci", "--deployment", "ci", "--context")["context"]

    def run(*argv):
        return subprocess.run(cluster.n1.enter(JACO, *argv), capture_output=True, text=True, timeout=300,
                              env=dict(os.environ, DOCKER_HOST="unix://" + cluster.n3.socket, JACO_TOKEN=secret))
    for said in "web: sent to node", "web: nothing new":
        r = run("apply", path, "--build", "--wait")
        assert r.returncode == 0 and said in r.stdout, r
    assert cluster.n1.replicas("ci/web")[0]["image"].startswith("jaco.local/ci/web:")
    r = run("image", "push", "jaco/test:1")
    assert r.returncode and "permission_denied" in r.stderr, r
    other = write_manifest(cluster.n1, "other", "services: {web: {build: %s}}\n" % os.path.dirname(path), APP % "other")
    r = run("apply", other, "--build")
    assert r.returncode and "permission_denied" in r.stderr, r
    cluster.n1.delete("ci")


@pytest.mark.newer_engine
def test_prune_removes_unused_image_copies(cluster):
    mine = change(cluster.n1, "kept/mine:1", "ENV A=1")
    path = write_manifest(cluster.n1, "gone", COMPOSE % "kept/mine:1", APP % "gone")
    cluster.n1.apply(path)
    rows = {r["image"]: r for r in cluster.n1.get("image", "list")}
    assert sorted(rows["kept/mine:1"]["nodes"]) == ["n1", "n2", "n3"]
    assert rows["kept/mine:1"]["used_by"] == ["gone"] and rows["kept/mine:1"]["brought"]
    assert not rows["jaco/test:1"].get("brought")
    assert "kept/mine:1" not in cluster.n1.do("image", "prune")
    cluster.n1.delete("gone")
    said = cluster.n1.do("image", "prune")
    assert "n2: removed kept/mine:1" in said and "n3: removed kept/mine:1" in said and "freed up to" in said
    assert docker(cluster.n1, "image", "inspect", "-f", "{{.Id}}", "kept/mine:1") == mine
    assert [r["nodes"] for r in cluster.n1.get("image", "list") if r["image"] == "kept/mine:1"] == [["n1"]]
    assert "no unused images" in cluster.n1.do("image", "prune")
