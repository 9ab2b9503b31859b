# SPDX-License-Identifier: Apache-2.0
"""Drills and restores make a second copy of data.  It never takes the room that the original needs."""
import os

import pytest

import lab
import lab_backup
from conditions import advised
from lab_cluster import Cluster

pytestmark = pytest.mark.newer_engine

APP = """services:
  db:
    image: jaco/test:1
    entrypoint: [sleep, "1000000"]
    stop_signal: SIGKILL
    volumes: ["data:/data", "./init:/etc/init:ro"]
    secrets: [key]
volumes: {data: {}}
secrets: {key: {file: init}}
"""
OVERLAY = """deployment: shop
services: [{name: db, rollout: {monitor: 0s}}]
backup: {schedule: "0 0 29 2 *", databases: [{service: db, dump: cat /data/rows, load: "%s"}]}
"""
LOAD = "cmp /etc/init /run/secrets/key && cat >/data/rows"
# restic is still writing the dump when this load is ended.
GROWING_LOAD = "head -c 1 >/dev/null; while head -c 1000000 /dev/zero >>/data/rows; do sleep 0.02; done"
MB = 1 << 20


def leave_free(host, megabytes):
    path = host.dir + "/" + lab.DATA
    used = int(lab.sh(*host.enter("df", "-m", "--output=used", path)).split()[1])
    lab.sh(*host.enter("mount", "-o", "remount,size=%dm" % (used + megabytes), path))


def list_drills(host):
    return [(run["host"], run["state"]) for run in host.get("job", "history", "shop/drill-db")][::-1]


def test_copy_goes_to_a_node_with_room_or_ends_before_the_disk_is_full(tmp_path):
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=2, disks={name: {lab.DATA: "600m"} for name in ("n1", "n2")}) as cluster:
        by = cluster.n1
        cluster.each(lab_backup.make_image)
        lab_backup.set_up_storage(by, tmp_path, saves_state=False)
        path = lab.write_manifest(by, "shop", APP, OVERLAY % LOAD)
        with open(os.path.dirname(path) + "/init", "w") as f:
            f.write("what a drill needs on its node\n")
        by.apply(path)
        home = getattr(cluster, by.replicas("shop/db")[0]["node"])
        other, = (host for host in cluster if host is not home)
        by.do("exec", "shop/db", "--", "sh", "-c", "head -c %d /dev/zero >/data/rows" % (200 * MB))
        by.do("backup", "run", "shop")
        leave_free(home, 100)
        assert "restored in" in by.do("backup", "drill", "shop")
        assert list_drills(by)[0] == (other.name, "succeeded")

        leave_free(other, 150)
        skipped = by.jaco("backup", "drill", "shop")
        assert skipped.returncode != 0 and "no node has room" in skipped.stderr, skipped
        assert list_drills(by)[-2:] == [(other.name, "stopped"), (home.name, "skipped")]
        note = by.condition("drill_skipped", name="shop/db", is_note=True)
        assert " lacks 1" in note["cause"]
        assert not by.condition("container_exited")
        refused = by.jaco("backup", "restore", "shop/db", "--yes")
        assert refused.returncode != 0 and "%s lacks " % home.name in refused.stderr, refused
        assert "`jaco backup restore shop/db --output FILE`" in refused.stderr

        leave_free(home, 300)
        by.apply(lab.write_manifest(by, "shop", APP, OVERLAY % GROWING_LOAD))
        for command in ("restore", "shop/db", "--yes"), ("drill", "shop"):
            ended = by.jaco("backup", *command)
            assert ended.returncode != 0 and "no room for the rest" in ended.stdout + ended.stderr, ended
        lab.wait_for("the end of all locks", lambda: not os.listdir(tmp_path / "storage/locks"))

        by.apply(lab.write_manifest(by, "shop", APP, OVERLAY % LOAD))
        by.do(*advised(note, "jaco backup drill")[1:])
        assert not by.condition("drill_skipped") and list_drills(by)[-1][1] == "succeeded"
