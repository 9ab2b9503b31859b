# SPDX-License-Identifier: Apache-2.0
"""All servers are gone for good, and what they had comes back from backups on others."""
import json
import os
import shutil
import subprocess
import time

import pytest

import lab
from lab_cluster import Cluster
from lab_backup import create_repository, make_image, running_host, set_up_storage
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

        # The old cluster may still run, so its names keep their backups.
        def list_tagged(tag):
            return json.loads(restic(first, recovery, "snapshots", "--no-lock", "--json", "--tag", tag).stdout)
        before = list_tagged("shop/data"), list_tagged("jaco-backup/state")
        for marker in "trial", "later":
            inside(first, "store", "echo %s > /data/marker" % marker)
            first.do("backup", *(["run"] if marker == "trial" else ["restore", "shop/data", "--yes", "--wait"]))
        assert inside(first, "store", "cat /data/marker") == "trial\n"
        assert (list_tagged("shop/data"), list_tagged("jaco-backup/state")) == before
        assert not list_tagged("shop/data.restored")
        assert restic(first, recovery, "backup", "--host", "jaco", "--tag", "shop/data", recovery).returncode == 0
        refused = first.jaco("run", "shop/backup-data")
        assert refused.returncode != 0 and "another copy of this cluster saves here" in refused.stderr, refused


def test_one_copy_of_a_cluster_owns_the_storage(tmp_path):
    """The script runs alone here, since hours must pass."""
    def run(restored, *argv):
        (scripts / "storage").write_text("RESTIC_REPOSITORY=/storage RESTIC_PASSWORD=x CLUSTER=jaco-c1-2- "
                                         "RESTORES=%s\n" % (now - restored * 3600 if restored else ""))
        return subprocess.run(["docker", "-H", "unix://" + host.socket, "run", "--rm", "--network=none", "-v",
                               "%s:/jaco" % scripts, "-v", "%s/storage:/storage" % tmp_path, "restic/restic:0.18.1",
                               "sh", "/jaco/run", *argv], capture_output=True, text=True, timeout=60)

    def direct(*argv, text=""):
        return subprocess.run(["restic", "-r", tmp_path / "storage", "--no-cache", *argv], input=text, text=True,
                              env=dict(os.environ, RESTIC_PASSWORD="x", TZ="UTC"), capture_output=True, check=True)

    def save(tag, hours):
        direct("backup", "--host", "jaco", "--tag", tag, "--stdin", "--stdin-filename", "dump", "--time",
               time.strftime("%F %T", time.gmtime(now - hours * 3600)), text=tag)

    def list_tags():
        return [row["tags"][0] for row in json.loads(direct("snapshots", "--json").stdout)]

    def write(restored):
        """The tags that this adds."""
        n = len(list_tags())
        done = run(restored, "confirm", "a/b")
        assert done.returncode == 0, done
        return list_tags()[n:]

    now, state = int(time.time()), "jaco-backup/state"
    scripts = shutil.copytree(lab.TOP + "/daemons/runtimed/backup", tmp_path / "jaco")
    (scripts / "script.sh").rename(scripts / "run")
    create_repository(str(tmp_path / "storage"), "x")
    with running_host() as host:
        save(state, 30)
        trial = "%s@%d" % (state, now - 20 * 3600)
        save(trial, 19)
        assert run(0, "state", state).stdout == trial
        save("a/b", 10)
        assert run(0, "state", state).stdout == state
        assert write(20) == [] and write(5) == ["a/b@%d.confirmed" % (now - 5 * 3600)]
        assert run(20, "create", state).returncode == 0 and list_tags()[-1] == "jaco.owner.c1"
        assert write(20) == ["a/b.confirmed"] and write(0) == write(5) == []
        assert "wait 75 minutes" in run(0, "create", state).stderr
        direct("rewrite", "--forget", "--new-time", time.strftime("%F %T", time.gmtime(now - 9 * 3600)))
        assert write(7) == ["jaco.owner.c1", "a/b.confirmed"] and write(20) == []

        # An original that returns must not remove what the cluster in use has saved.
        save("a/b@1", 100 * 24)
        (scripts / "tidy.sh").write_text("act() { expire_trials; cat /tmp/expired; }\n")
        oldest = json.loads(direct("snapshots", "--json").stdout)[0]
        assert oldest["tags"] == ["a/b@1"] and run(0, "tidy", state).stdout.split() == [oldest["id"][:16]]
