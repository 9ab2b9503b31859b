# SPDX-License-Identifier: Apache-2.0
"""Replicas that mount a volume share its data, as with docker compose."""
import os

import pytest

from lab import wait_for, write_manifest
from lab_cluster import Cluster

COMPOSE = """services:
  web: {image: jaco/test:1, entrypoint: [sleep, "100000"], stop_signal: KILL, volumes: ["html:%s"]}
volumes: {html: {}}
"""
OVERLAY = "deployment: %s\nacme: off\nservices: [{name: web, rollout: {monitor: 0s}%s}]\n"


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and engines")
    with Cluster(2) as made:
        yield made


def write(cluster, name, keys="", target="/html"):
    return write_manifest(cluster.n1, name, COMPOSE % target, OVERLAY % (name, keys))


def nodes(cluster, name):
    return sorted(cluster.where(name).values())


def effects(cluster, path):
    return " ".join(change.get("effect", "") for change in cluster.n1.get("diff", path)["changes"])


def read_everywhere(cluster, name):
    return [cluster.n1.do("exec", "%s/web/%s" % (name, replica.rsplit("-", 1)[1]), "--", "cat", "/html/photo")
            for replica in cluster.where(name)]


def test_replicas_share_their_volume_and_move_with_it(cluster):
    host = cluster.n1
    host.apply(write(cluster, "shop"))
    host.do("exec", "shop/web", "--", "sh", "-c", "echo cat >/html/photo")
    home, = nodes(cluster, "shop")
    assert "all run on the node of html" in effects(cluster, write(cluster, "shop", ", replicas: 2"))
    assert "run on the node of their data" in host.do("scale", "shop/web", "3", "--wait")
    assert nodes(cluster, "shop") == [home] * 3

    other = "n2" if home == "n1" else "n1"

    def drain_suggests_move():
        done = host.jaco("node", "drain", home, "--dry-run")
        return "jaco volume move shop/html " + other in done.stdout + done.stderr
    wait_for("the command that moves the volume", drain_suggests_move)
    host.do("volume", "move", "shop/html", other)
    wait_for("all replicas", lambda: nodes(cluster, "shop") == [other] * 3 and
             read_everywhere(cluster, "shop") == ["cat\n"] * 3)
    host.delete("shop")


def test_several_copies_stay_until_one_is_left(cluster):
    host = cluster.n1
    host.apply(write(cluster, "split", ", replicas: 2, placement: spread"))
    assert nodes(cluster, "split") == ["n1", "n2"]
    path = write(cluster, "split", ", replicas: 2")
    assert "each node has its own copy of html" in effects(cluster, path)
    host.apply(path)
    host.do("stop", "split", "--wait")
    host.do("start", "split", "--wait")
    assert nodes(cluster, "split") == ["n1", "n2"]
    host.do("scale", "split/web", "1", "--wait")
    home, = wait_for("one replica", lambda: len(host.get("get", "replicas", "split")) == 1 and nodes(cluster, "split"))
    host.do("scale", "split/web", "--reset", "--wait")
    assert nodes(cluster, "split") == [home] * 2
    host.delete("split")


def test_a_database_is_not_scaled_by_default(cluster):
    cluster.n1.apply(write(cluster, "db", target="/var/lib/mysql"))
    done = cluster.n1.jaco("scale", "db/web", "2")
    assert done.returncode != 0 and "placement: spread" in done.stderr, done
    assert len(nodes(cluster, "db")) == 1
