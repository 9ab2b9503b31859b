# SPDX-License-Identifier: Apache-2.0
"""The client of contrib/package --client works where nothing else is installed."""
import os
import subprocess

import pytest

from jacorpc import BUILD
from lab_build import private_build
from lab_raftds import cluster  # noqa: F401
from lab_remote import api, deploy, issue

PACKAGE = os.path.join(os.path.dirname(__file__), "../../../contrib/package")


@pytest.fixture(scope="module", name="client")
def fixture_client(tmp_path_factory):
    """An empty root directory with the client, for jaco(1) in it."""
    where = tmp_path_factory.mktemp("client")
    with private_build() as prefix:
        subprocess.run([*prefix, PACKAGE, "--client", "--build", BUILD, "--output", where], check=True, timeout=600)
    (where / "root/etc").mkdir(parents=True)
    subprocess.run("tar -xzf jaco-client_*.tar.gz -C root", shell=True, cwd=where, check=True)
    return where / "root"


def run(root, *argv):
    return subprocess.run(["/usr/sbin/chroot", root, "/jaco", *argv], capture_output=True, text=True, timeout=60,
                          env={"HOME": "/"}, check=False)


def test_client_without_a_cluster_suggests_jaco_token(client):
    got = run(client, "status")
    assert got.returncode == 69 and "set JACO_TOKEN" in got.stderr, got


def test_client_resolves_names_and_uses_tls_without_system_libraries(client, cluster):  # noqa: F811
    (client / "etc/hosts").write_text("127.0.0.1 cluster.test\n", encoding="ascii")
    (client / "etc/nsswitch.conf").write_text("passwd: systemd files\nhosts: resolve mymachines files\n",
                                              encoding="ascii")
    node = cluster.grow(1).nodes[0]
    deploy(node, "shop")
    (client / "token").write_text(issue(node, "runner"), encoding="ascii")
    with open(node.root + "/lib/raftd/ca.crt", encoding="ascii") as file:
        (client / "ca").write_text(file.read(), encoding="ascii")
    got = run(client, "context", "add", "far", "--server", "cluster.test:" + api(node).split(":")[1],
              "--token-file", "/token", "--ca-cert", "/ca")
    assert got.returncode == 0, got.stderr
    got = run(client, "get", "deployments")
    assert "shop" in got.stdout, got.stderr
