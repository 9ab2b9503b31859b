# SPDX-License-Identifier: Apache-2.0
"""One command gives running deployments their backups."""
import pathlib
import tempfile

import pytest

import lab
import lab_backup
from lab_cluster import Cluster

pytestmark = pytest.mark.newer_engine


@pytest.fixture
def site():
    """protect leaves out /tmp."""
    with tempfile.TemporaryDirectory(prefix="jaco-", dir="/opt") as top:
        yield pathlib.Path(top, "site")


def test_replicas_of_an_imported_directory_spread_although_it_has_a_backup(site):
    (site / "public").mkdir(parents=True)
    (site / "public/index.html").write_text("hello\n")
    (site / "compose.yaml").write_text(
        "services: {web: {image: 'jaco/test:1', stop_signal: SIGKILL, volumes: ['./public:/public:ro']}}\n")
    with Cluster(2) as cluster:
        n1 = cluster.n1

        def inside(*argv):
            return lab.sh(*n1.enter("env", "-C", str(site), "DOCKER_HOST=unix://" + n1.socket, *argv))
        lab_backup.make_image(n1)
        inside("docker", "compose", "up", "-d")
        inside(lab.JACO, "--root", n1.root, "import", "site", "--yes", "--wait")
        lab_backup.set_up_storage(n1, saves_state=False, options=["--protect-all"])
        said = inside(lab.JACO, "--root", n1.root, "apply", "--wait", "-v")
        assert "backup-" in said, said
        (site / "jaco.yaml").write_text("deployment: site\nservices: [{name: web, replicas: 2}]\n")
        said = inside(lab.JACO, "--root", n1.root, "apply", "--wait")
        assert sorted(replica["node"] for replica in n1.replicas("site/web")) == ["n1", "n2"], said


def test_single_file_gets_a_backup_and_comes_back_in_its_place(tmp_path):
    site = tmp_path / "site"
    site.mkdir()
    (site / "app.db").write_text("saved\n")
    (site / "compose.yaml").write_text(
        "services: {web: {image: 'jaco/test:1', stop_signal: SIGKILL, volumes: ['./app.db:/app.db']}}\n")
    (site / "jaco.yaml").write_text("deployment: site\nprotect: true\n")
    with Cluster(1) as cluster:
        n1 = cluster.n1

        def inside(script):
            return n1.do("exec", "site/web", "--", "sh", "-c", script)
        lab_backup.make_image(n1)
        lab_backup.set_up_storage(n1, saves_state=False)
        n1.do("apply", str(site / "jaco.yaml"), "--wait")
        n1.do("backup", "run", "site")
        inside("echo mistake >/app.db")
        part, = {row["part"] for row in n1.get("backup", "list", "site")}
        n1.do("backup", "restore", part, "--yes", "--wait")
        assert inside("cat /app.db; echo later >>/app.db") == "saved\n"
        assert (site / "app.db").read_text() == "saved\nlater\n"
        n1.do("backup", "restore", part, "--undo", "--yes", "--wait")
        assert inside("cat /app.db") == "mistake\n"
