# SPDX-License-Identifier: Apache-2.0
"""All servers are gone for good, and what they had comes back from backups on others."""
import json
import os
import shutil
import subprocess

import pytest

import lab
from lab_cluster import Cluster
from lab_backup import make_image, set_up_storage
from test_backup_storage import restic
from test_images import build, docker
from test_saved_data import inside

pytestmark = pytest.mark.newer_engine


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


def count_images(host, recovery):
    return len(json.loads(restic(host, recovery, "snapshots", "--no-lock", "--json", "--tag", "shop:images").stdout))


def test_application_is_restored_without_its_source_or_registry(tmp_path):
    """All servers are lost, no registry has its image, and there are two new servers."""
    source = str(tmp_path / "shop")
    shutil.copytree(os.path.join(lab.TOP, "contrib", "examples", "shop"), source)
    overlay = tmp_path / "shop/jaco.yaml"
    overlay.write_text(overlay.read_text().replace("replicas: 2", "replicas: 1")
                       + "backup: {schedule: '0 0 29 2 *', drill: off, volumes: [data]}\n")
    open(source + "/.env", "w", encoding="ascii").close()
    with Cluster(count=1, images=("test", "web")) as old:
        make_image(old.n1)
        make_base(old.n1)
        recovery = set_up_storage(old.n1, tmp_path)
        build(old.n1, source, old.n1)
        inside(old.n1, "store", "echo done 41 > /data/marker")
        lab.wait_for("the state of the first release", lambda: count_images(old.n1, recovery))
        old.n1.do("backup", "run", "shop")     # no new image
        assert count_images(old.n1, recovery) == 1
        with open(source + "/Dockerfile", "a", encoding="ascii") as file:
            file.write("ENV RELEASE=second\n")
        build(old.n1, source, old.n1)          # no backup follows
        lab.wait_for("the state of that release", lambda: count_images(old.n1, recovery) == 2)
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
        assert "api" in items(first) and inside(first, "api", "echo $RELEASE") == "second\n"
        assert first.http("shop.localhost", "/")[0] == 200
        assert "nothing is missing" in first.do("backup", "restore", "--missing")
