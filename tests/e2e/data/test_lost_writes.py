# SPDX-License-Identifier: Apache-2.0
"""A takeover drops the last uploads, and the printed commands bring them back.  The tests continue from each other."""
import datetime
import json
import os
import pathlib
import subprocess
import time

import pytest

from conditions import advised
from lab import COMMAND_S, JACO, begin, sh, wait_for, write_manifest
from lab_cluster import Cluster

JOB = {"name": "fix", "schedule": "@older-data", "service": "web", "command": "echo ran >>/uploads/job"}


def apply(host, name, mounts, **more):
    web = {"image": "jaco/test:1", "entrypoint": [], "command": ["kit", "pause"], "volumes": mounts}
    compose = {"services": {"web": web}, "volumes": {"uploads": {}}}
    overlay = {"deployment": name, "acme": "off", **more,
               "services": [{"name": "web", "standby": True, "rollout": {"monitor": "0s"}}]}
    host.apply(write_manifest(host, name, json.dumps(compose), json.dumps(overlay)))
    inside(host, name, "echo old | busybox tee /uploads/early /uploads/edited /pages/early; "
                       "busybox chown 70 /uploads")


def inside(host, name, script):
    return wait_for("a command in " + name, lambda: [host.do("exec", name + "/web", "--", "sh", "-c", script)])[0]


def standby(host, name):
    return host.get("status", name)["standbys"][0]


def lose_writes(c):
    """No pass begins while the runtimed of a standby is paused."""
    written = time.time()
    for name in "shop", "idle":
        wait_for("a copy", lambda: datetime.datetime.fromisoformat(standby(c.n1, name)["copied"]).timestamp() > written)
    container = c.n3.containers(jaco__replica_id="shop-web-0")[0]["Id"]
    wait_for("the next second", lambda: time.time() > written + 1.1)     # archives have times in whole seconds
    assert c.n3.exec(container, "sh", "-c", "busybox mkdir /stash; echo stray >/stash/upload")[0] == 0
    for host in c.n1, c.n2:
        host.pause("runtimed")
    assert c.n3.exec(container, "sh", "-c", "echo new | busybox tee /uploads/late /uploads/edited /pages/late")[0] == 0
    assert c.n3.exec(container, "busybox", "chown", "71", "/uploads/late")[0] == 0
    c.n3.power_cut()
    for host in c.n1, c.n2:
        host.kill("runtimed")
    c.wait_state("n3", "unreachable", by=c.n1)
    promotions = [begin(*c.n1.enter(JACO, "--root", c.n1.root, "promote", name + "/web", "--yes"))
                  for name in ("shop", "idle")]
    for name in "shop", "idle":
        wait_for("the alarm", lambda: c.n1.condition("writes_lost", name))
    c.n3.power_on()
    assert [promotion.wait(COMMAND_S) for promotion in promotions] == [0, 0]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    hook = tmp_path_factory.mktemp("hook") / "hook"
    hook.write_text('#!/bin/sh\n{ echo "$@"; env; cat; } >>$0.log\n')
    hook.chmod(0o755)
    with Cluster(config="unreachable_after: 3s\nhooks: {command: %s}\n" % hook) as c:
        c.hook_log = hook.with_suffix(".log")
        for name in "n1", "n2":
            c.n1.do("node", "cordon", name)
        apply(c.n1, "shop", ["uploads:/uploads", "./pages:/pages"], jobs=[JOB])
        apply(c.n1, "idle", ["uploads:/uploads", "./pages:/pages"])
        for name in "n1", "n2":
            c.n1.do("node", "uncordon", name)
        lose_writes(c)
        yield c


def advice(host, start):
    wait_for("the comparison", lambda: "uploads/late" in host.condition("writes_lost", "shop")["cause"])
    return advised(host.condition("writes_lost", "shop"), start)[1:]


def test_job_has_run_and_the_hook_is_called(cluster):
    assert inside(cluster.n1, "shop", "ls /uploads; cat /uploads/job").split() == ["early", "edited", "job", "ran"]
    wait_for("the hook", lambda: "jaco loss dismiss shop/web" in cluster.hook_log.read_text())


def test_old_copy_is_opened_as_a_deployment(cluster):
    command = advice(cluster.n1, "jaco loss open")
    cluster.n1.do(*command)
    assert inside(cluster.n1, command[-1], "cat /uploads/* /pages/*; rm /uploads/late").split() == [
        "old", "new", "new", "old", "new"]
    assert "already exists" in cluster.n1.jaco(*command).stderr
    cluster.n1.do("delete", command[-1], "--volumes", "--yes", "--wait")


def test_export_brings_the_lost_files_back(cluster):
    host = cluster.n1
    *command, name = advice(host, "jaco loss export")
    host.do(*command, host.dir + "/" + name)
    sh("tar", "-C", host.dir, "-xf", host.dir + "/" + name)
    assert {str(path.relative_to(host.dir)) for top in ("missing", "changed")
            for path in pathlib.Path(host.dir, top).glob("*/*")} == {
        "missing/uploads/late", "missing/pages/late", "changed/uploads/edited"}
    sh("sh", "-c", 'tar -C "$0" -c . | "$@"', host.dir + "/missing/uploads",
       *host.enter(JACO, "--root", host.root, "cp", "-", "shop/web:/uploads"))
    assert inside(host, "shop", "cd /uploads; cat late; busybox stat -c %u . late").split() == ["new", "70", "71"]


def test_files_outside_the_volumes_are_kept_once_the_node_is_back(cluster):
    host = cluster.n1
    note = wait_for("the note", lambda: host.condition("container_files_kept", "shop"))
    *command, name = advised(note, "jaco loss export")[1:]
    host.do(*command, host.dir + "/" + name)
    assert sh("tar", "-xOf", host.dir + "/" + name).split() == ["stray"]
    token = host.get("token", "issue", "--name", "ci", "--context", "--deployment", "shop")["context"]
    refused = subprocess.run(host.enter(JACO, *command, host.dir + "/ci.tar"), capture_output=True, text=True,
                             timeout=COMMAND_S, env={"PATH": os.environ["PATH"], "HOME": host.dir, "JACO_TOKEN": token})
    assert refused.returncode and "--allow-privileged" in refused.stderr


def test_removal_is_advised_only_after_the_dismissal(cluster):
    assert not cluster.n1.condition("previous_data_kept", "shop")
    cluster.n1.do(*advice(cluster.n1, "jaco loss dismiss"))
    assert not cluster.n1.condition("writes_lost", "shop")
    cluster.n1.do(*advised(cluster.n1.condition("previous_data_kept", "shop"), "jaco volume remove")[1:])


def test_copy_without_a_difference_is_removed_silently(cluster):
    """All hosts share one file system, so the directory in use has the path of the old one."""
    wait_for("the removal", lambda: "jaco_idle_uploads" not in [
        row["Name"] for row in cluster.n3.api.call("GET", "/volumes")["Volumes"] or ()])
    assert not list(pathlib.Path(cluster.n1.dir, "app-idle").glob("*.before-*"))
    assert inside(cluster.n1, "idle", "cat /uploads/early /pages/early") == "old\nold\n"
    assert not cluster.n1.condition("writes_lost", "idle") and not cluster.n1.condition("previous_data_kept", "idle")


def test_removal_of_the_node_names_its_kept_files(cluster):
    assert "shop/web" in next(line for line in cluster.n1.do("node", "remove", "n3", "--force").split("\n")
                              if "runtimed/kept" in line)
