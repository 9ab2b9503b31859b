# SPDX-License-Identifier: Apache-2.0
"""A tag moves in a real registry, and each node still runs the image that the revision records."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest

import lab
from lab_cluster import Cluster
from test_images import change
from test_moved_tag import CONFIG, docker

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and engines")


@pytest.fixture(scope="module")
def cluster():
    """Each host has the registry on its loopback, with one directory for both."""
    with Cluster(2) as c, contextlib.ExitStack() as stack:
        settings = pathlib.Path(c.n1.dir, "registry.yml")
        settings.write_text(CONFIG % c.n1.dir)
        for host in c:
            stack.callback(stack.enter_context(subprocess.Popen(
                host.enter(shutil.which("docker-registry"), "serve", str(settings)), stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL)).kill)
            lab.wait_for("the registry", lambda: ":5000 " in lab.sh(*host.enter("ss", "-ltn")))
        yield c


def publish(cluster, name, version, is_only=False):
    """With @is_only, the registry loses the earlier versions."""
    image = "localhost:5000/" + name
    if is_only:
        shutil.rmtree(cluster.n1.dir + "/registry/docker/registry/v2/repositories/" + name)
    change(cluster.n1, image, "ENV VERSION=%d" % version, "LABEL org.opencontainers.image.version=%d.0" % version)
    docker(cluster.n1, "push", image)
    docker(cluster.n1, "image", "rm", image)


def write(cluster, name):
    compose = {"services": {"web": {"image": "127.0.0.1:5000/" + name, "stop_signal": "KILL", "volumes": ["data:/data"],
                                    "healthcheck": {"test": "true", "interval": "10m"}}}, "volumes": {"data": {}}}
    return lab.write_manifest(cluster.n1, name, json.dumps(compose), "deployment: %s\n" % name)


def read_version(cluster, name):
    return int(cluster.n1.do("exec", name + "/web", "--", "sh", "-c", "echo $VERSION"))


def move(cluster, name):
    [replica] = cluster.n1.replicas(name)
    [other] = {"n1", "n2"} - {replica["node"]}
    cluster.n1.do("volume", "move", name + "/data", other, "--yes")


def test_move_keeps_the_image_and_a_rollback_returns_to_one_that_the_registry_has_lost(cluster):
    n1, path = cluster.n1, write(cluster, "shop")
    publish(cluster, "shop", 1)
    n1.do("apply", path, "--wait")
    publish(cluster, "shop", 2, is_only=True)
    move(cluster, "shop")
    assert read_version(cluster, "shop") == 1
    rows = n1.get("image", "list")
    used = {row["id"] for row in rows if row.get("used_by") == ["shop"]}
    assert used and all(row.get("used_by") for row in rows if row["id"] in used), rows
    plan = n1.do("apply", path, "--pull", "--wait")
    assert "from 1.0" in plan and "to 2.0" in plan and read_version(cluster, "shop") == 2, plan
    said = n1.do("image", "prune", "--all")
    assert "stays for rollbacks" in said and "cannot be pulled again" in said, said
    n1.do("rollback", "shop", "--wait")
    assert "up to date" in n1.do("apply", path, "--wait") and read_version(cluster, "shop") == 1
    n1.delete("shop")


def test_prune_all_removes_what_a_rollback_can_pull_again(cluster):
    n1 = cluster.n1

    def stored():
        return {image for host in cluster for image in docker(host, "images", "-q", "127.0.0.1:5000/blog").split()}
    for version, tag in (1, "blog:1"), (2, "blog:2"), (3, "blog:2"):
        publish(cluster, tag, version)
        compose = {"services": {"web": {"image": "127.0.0.1:5000/" + tag, "stop_signal": "KILL",
                                        "healthcheck": {"test": "true", "interval": "10m"}}}}
        n1.do("apply", lab.write_manifest(n1, "blog", json.dumps(compose), "deployment: blog\n"), "--pull", "--wait")
    n1.do("stop", "blog", "--wait")
    said = lab.wait_for("the old images", lambda: (said := n1.do("image", "prune")).count("/blog") >= 2 and said)
    assert "MB) stays for rollbacks" in said and "run: jaco image prune --all" in said and len(stored()) == 3, said
    assert not re.search("[0-9a-f]{13}", n1.do("image", "list"))
    assert all(len(row["id"]) == 71 for row in n1.get("image", "list"))
    lab.wait_for("their removal", lambda: n1.do("image", "prune", "-a") and len(stored()) == 1)
    n1.do("start", "blog", "--wait")
    assert read_version(cluster, "blog") == 3 and len(stored()) == 1
    for version in 2, 1:
        n1.do("rollback", "blog", "--to", str(version), "--wait")
        assert read_version(cluster, "blog") == version
    n1.delete("blog")


def test_image_that_is_gone_everywhere_is_named_and_the_remedy_cures(cluster):
    n1, path = cluster.n1, write(cluster, "wiki")
    publish(cluster, "wiki", 1)
    n1.do("apply", path, "--wait")
    n1.do("stop", "wiki", "--wait")
    publish(cluster, "wiki", 2, is_only=True)
    for host in cluster:
        lab.wait_for("the container to go", lambda: not host.containers(deployment="wiki"))
        for image in set(docker(host, "images", "-q", "127.0.0.1:5000/wiki").split()):
            docker(host, "image", "rm", "-f", image)
    n1.do("start", "wiki", "--no-wait")
    [command] = lab.wait_for("the alarm", lambda: n1.condition("image_not_found"))["commands"]
    n1.do(*command["words"][1:], path, "--wait")
    assert read_version(cluster, "wiki") == 2
    n1.delete("wiki")


def test_failed_pull_copies_no_tag_between_nodes(cluster):
    """The copy would count as an image that the user has named, and the next apply would release it."""
    path = write(cluster, "blog")
    change(cluster.n1, "127.0.0.1:5000/blog", "ENV VERSION=1")
    assert "cannot pull" in cluster.n1.jaco("apply", path, "--pull").stderr
    assert not docker(cluster.n2, "images", "-q", "127.0.0.1:5000/blog")
