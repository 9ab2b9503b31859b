# SPDX-License-Identifier: Apache-2.0
"""Moves and standbys between engines with userns-remap.  It needs a cluster of its own: JACO_USERNS=1 runs it."""
import os

from lab import wait_for, write_manifest
from lab_cluster import Cluster

__test__ = bool(os.environ.get("JACO_USERNS"))  # of this module

APP = """services:
  mapped: {image: "jaco/test:1", volumes: [mapped:/data]}
  plain: {image: "jaco/test:1", volumes: [plain:/data], userns_mode: host}
volumes: {mapped: {}, plain: {}}
"""
OVERLAY = """deployment: shop
services: [{name: mapped, rollout: {monitor: 0s}}, {name: plain, rollout: {monitor: 0s}, standby: %s}]
"""


def test_private_files_keep_their_owners_in_a_move_and_a_promotion():
    with Cluster(count=2, engine={"userns-remap": "nobody:nogroup"}) as cluster:
        host = cluster.n1

        def run(service, script):
            return wait_for(service, lambda: [host.do("exec", "shop/" + service, "--", "sh", "-c", script)])[0]

        def node(service):
            return host.replicas("shop/" + service)[0]["node"]

        host.apply(write_manifest(host, "shop", APP, OVERLAY % "false"))
        for service in ("mapped", "plain"):
            run(service, "umask 077; mkdir /data/d; echo row >/data/d/f; busybox chown -R 33:44 /data/d")
            other = "n2" if node(service) == "n1" else "n1"
            host.do("volume", "move", "shop/" + service, other)
            assert node(service) == other
            assert run(service, "stat -c '%u:%g %a' /data/d/f; cat /data/d/f") == "33:44 600\nrow\n"
        host.apply(write_manifest(host, "shop", APP, OVERLAY % "true"))
        before = node("plain")
        wait_for("the promotion", lambda: host.jaco("promote", "shop/plain", "--yes").returncode == 0, 180)
        assert node("plain") != before
        assert run("plain", "stat -c '%u:%g %a' /data/d/f; cat /data/d/f") == "33:44 600\nrow\n"
