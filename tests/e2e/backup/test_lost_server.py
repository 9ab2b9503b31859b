# SPDX-License-Identifier: Apache-2.0
"""Servers are gone for good, and what they had comes back from backups on others."""
import json
import os
import shutil
import subprocess

import pytest

import lab
from lab_cluster import Cluster
from lab_backup import make_image
from test_backup_storage import restic
from test_images import build, docker
from test_saved_data import APP, OVERLAY, inside

pytestmark = pytest.mark.newer_engine


def test_data_of_a_lost_server_is_restored_on_another():
    with Cluster(count=3) as cluster:
        first = cluster.n1
        for each in (cluster.n1, cluster.n2, cluster.n3):
            make_image(each)
        os.makedirs(first.dir + "/storage")
        first.do("backup", "setup", first.dir + "/storage", "--recovery", first.dir + "/recovery")
        first.do("node", "cordon", "n1")
        first.apply(lab.write_manifest(first, "shop", APP, OVERLAY))
        first.do("node", "uncordon", "n1")
        inside(first, "db", "echo good > /data/dump")
        inside(first, "web", "echo one > /srv/a")
        first.do("backup", "run", "shop")
        lost = first.replicas("shop/db")[0]["node"]
        getattr(cluster, lost).stop()
        lab.wait_for("the note", lambda: first.condition("data_unreachable", key="node of the data of shop/db",
                                                         node=lost, is_note=True))
        assert "its last backup is" in first.condition("data_unreachable", name="shop/db")["cause"]
        assert "jaco node remove" in first.jaco("start", "shop/db", "--empty").stderr
        away = first.jaco("backup", "restore", "--missing", "--yes", "--detach")
        assert away.returncode and "nothing is missing" not in away.stdout + away.stderr, away
        first.do("node", "remove", lost, "--force")
        lab.wait_for("the alarm", lambda: first.condition("data_missing", name="shop/db"))
        first.do("backup", "restore", "shop", "--yes", "--wait")
        assert inside(first, "db", "cat /data/dump") + inside(first, "web", "cat /srv/a") == "good\none\n"


def make_base(host):
    """What contrib/examples/shop is built from, with the program of the tests instead of Python."""
    python = host.dir + "/python3"
    with open(python, "w", encoding="ascii") as file:
        file.write("#!/bin/sh\nexec /bin/kit $3\n")
    os.chmod(python, 0o755)
    container = docker(host, "create", "jaco/web:1")
    docker(host, "cp", python, container + ":/bin/python3")
    docker(host, "commit", "--change", "ENTRYPOINT []", container, "python:3-alpine")
    docker(host, "rm", container)


def items(host):
    return lab.wait_for("the shop", lambda: [body for status, body in [host.http("shop.localhost", "/api/items")]
                                             if status == 200])[0]


def test_application_is_restored_without_its_source_or_registry(tmp_path):
    """All servers are lost, no registry has its image, and there are two new servers."""
    storage, recovery, source = (str(tmp_path / name) for name in ("storage", "recovery", "shop"))
    shutil.copytree(os.path.join(lab.TOP, "contrib", "examples", "shop"), source)
    with open(source + "/jaco.yaml", "a", encoding="ascii") as file:
        file.write("backup: {drill: off, volumes: [data]}\n")
    open(source + "/.env", "w", encoding="ascii").close()
    os.makedirs(storage)
    with Cluster(count=1, images=("test", "web")) as old:
        make_image(old.n1)
        make_base(old.n1)
        old.n1.do("backup", "setup", storage, "--recovery", recovery)
        build(old.n1, source, old.n1)
        inside(old.n1, "store", "echo done 41 > /data/marker")
        old.n1.do("backup", "run", "shop")
        old.n1.do("backup", "run", "shop")     # nothing new
        old.n1.do("backup", "run", "jaco-backup")
        assert len(json.loads(restic(old.n1, recovery, "snapshots", "--json", "--tag", "shop:images").stdout)) == 1
    shutil.rmtree(source)
    with Cluster(count=2, join=False) as new:
        first = new.n1
        new.each(make_image)
        first.stop()
        shutil.rmtree(first.root + "/lib")
        r = subprocess.run(first.enter(lab.JACO, "--root", first.root, "restore", "--recovery", recovery,
                                       "--name", "n1"),
                           env=dict(os.environ, DOCKER_HOST="unix://" + first.socket), capture_output=True, text=True,
                           timeout=120)
        assert r.returncode == 0, r.stderr
        first.start()
        new.join(new.n2)
        said = first.do("backup", "restore", "--missing", "--yes", "--wait")
        assert "image jaco.local/shop/" in said and "shop/data: " in said
        assert inside(first, "store", "cat /data/marker") == "done 41\n"
        assert "api" in items(first)
        assert first.http("shop.localhost", "/")[0] == 200
        assert "nothing is missing" in first.do("backup", "restore", "--missing")
