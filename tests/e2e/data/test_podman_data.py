# SPDX-License-Identifier: Apache-2.0
"""A volume moves between a node with Docker and a node with Podman, and data is restored on Podman."""
import fcntl
import json
import os

import pytest

import lab_backup
import lab_cluster
from lab import Host, wait_for, write_manifest
from lab_stores import PodmanHost
from trees import describe, plant, write

COMPOSE = """services:
  db: {image: "jaco/test:1", stop_signal: KILL,
       volumes: ["data:/data", "./own:/own", "./site:/site:ro", "./geo:/geo:ro"]}
volumes: {data: {}}
"""


@pytest.fixture
def cluster(request, monkeypatch):
    """Its parameter lists the kinds of its hosts."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    kinds = iter(request.param)
    monkeypatch.setattr(lab_cluster, "Host", lambda *arguments, **options: next(kinds)(*arguments, **options))
    with open("/run/jaco-test-podman.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with lab_cluster.Cluster(len(request.param), config="") as c:
            yield c


def promote_both_ways(cluster):
    """The volume is busy, so each engine's container is frozen once."""
    script = "trap exit TERM; while sleep 0.1; do cat /proc/uptime >>/data/log; done"
    compose = {"volumes": {"data": {}}, "services": {
        "db": {"image": "jaco/test:1", "entrypoint": ["sh", "-c", script], "volumes": ["data:/data"]}}}
    overlay = {"deployment": "busy", "acme": "off",
               "services": [{"name": "db", "standby": True, "rollout": {"monitor": "0s"}}]}
    cluster.n1.apply(write_manifest(cluster.n1, "busy", json.dumps(compose), json.dumps(overlay)))

    def standbys():
        rows = json.loads(cluster.n1.jaco("status", "busy", "-o", "json").stdout)["standbys"]
        return [(row["state"], row.get("primary")) for row in rows]
    for _ in cluster:
        home, old = cluster.mounted("busy-db-0", "/data")
        wait_for("a copy", lambda: standbys() == [("current", home.name)])
        cluster.n1.do("promote", "busy/db", "--yes")
        host, new = cluster.mounted("busy-db-0", "/data")
        with open(old + "/log") as before, open(new + "/log") as after:
            earlier = before.read()     # first, since it now follows the other
            assert host is not home and after.read().startswith(earlier)
    cluster.n1.delete("busy")


@pytest.mark.parametrize("cluster", [(Host, PodmanHost)], ids=["both"], indirect=True)
def test_data_survives_moves_and_promotions_between_docker_and_podman(cluster, monkeypatch):
    overlay = write_manifest(cluster.n1, "shop", COMPOSE,
                             "deployment: shop\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n")
    project = os.path.dirname(overlay)
    monkeypatch.setenv("XDG_CACHE_HOME", cluster.n1.dir)
    os.mkdir(project + "/site")
    os.symlink("../../../outside", project + "/site/link")
    for name in "site/large", "geo":
        write("%s/%s" % (project, name), bytes(200000))
    cluster.n2.apply(overlay)
    write(project + "/site/new", b"new")
    assert "site: sent 1 changed file" in cluster.n2.apply(overlay)
    home, path = cluster.mounted("shop-db-0", "/data")
    plant(path)
    write(path + "/big", os.urandom(4 << 20))
    original = describe(path)
    for target in (next(host for host in cluster if host is not home), home):
        cluster.n1.do("volume", "move", "shop/data", target.name)
        host, path = cluster.mounted("shop-db-0", "/data")
        assert host is target and describe(path) == original
        assert sorted(os.listdir(cluster.mounted("shop-db-0", "/site")[1])) == ["large", "link", "new"]
        assert os.path.getsize(cluster.mounted("shop-db-0", "/geo")[1]) == 200000
    cluster.n1.delete("shop")
    promote_both_ways(cluster)


@pytest.mark.newer_engine
@pytest.mark.parametrize("cluster", [(PodmanHost,)], ids=["alone"], indirect=True)
def test_volumes_and_databases_are_restored_on_podman(cluster):
    host, names = cluster.n1, ("files", "db", "dir")
    lab_backup.make_image(host)
    lab_backup.set_up_storage(host, saves_state=False)
    mounts = {"files": "uploads", "db": "data", "dir": host.dir + "/dir"}
    compose = {"volumes": {"uploads": {}, "data": {}}, "services": {
        name: {"image": "jaco/test:1", "stop_signal": "KILL", "volumes": [mounts[name] + ":/data"]} for name in names}}
    overlay = {"deployment": "shop", "acme": "off", "backup": {
        "schedule": "0 0 29 2 *", "drill": "off", "volumes": ["uploads"],
        "databases": [{"service": name, "dump": "cat /data/rows", "load": "cat >/data/rows"} for name in names[1:]]}}
    host.apply(write_manifest(host, "shop", json.dumps(compose), json.dumps(overlay)))

    def in_each(script):
        return [host.do("exec", "shop/" + name, "--", "sh", "-c", script) for name in names]
    in_each("echo good >/data/rows")
    run = host.jaco("backup", "run", "shop")
    assert run.returncode == 0 and "cannot be copied" not in run.stderr, run
    in_each("echo bad >/data/rows")
    host.do("backup", "restore", "shop", "--yes", "--wait")
    assert in_each("cat /data/rows") == ["good\n"] * 3
    host.delete("shop")
