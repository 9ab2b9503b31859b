# SPDX-License-Identifier: Apache-2.0
"""Backups that a release wrote are restored: repository.tar.xz in tests/released, opened by jaco.recovery.

Where that repository has no backup of the cluster's state, state.tar.xz adds one that the same release wrote."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

import lab
from lab_backup import lower_key_cost, make_image

pytestmark = pytest.mark.newer_engine

RELEASES = sorted(path.parent for path in pathlib.Path(lab.TOP, "tests", "released").glob("*/repository.tar.xz"))
ROWS = "bob\n"  # in the dump of later/db, and in the volume later/data


@pytest.fixture(name="release", params=RELEASES, ids=lambda path: path.name)
def fixture_release(request):
    return request.param


@pytest.fixture(name="empty_host")
def fixture_empty_host(release):
    """A server without a cluster.  In its mount namespace, the repository is where the release has left it."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    path = re.search(r"^RESTIC_REPOSITORY='(.*)'$", (release / "jaco.recovery").read_text(), re.M)[1]
    os.makedirs(path, exist_ok=True)
    host = lab.Host(disks={"repository": "32m"})
    try:
        host.stop_engine()
        lab.sh(*host.enter("mount", "--bind", host.dir + "/repository", path))
        for archive in (release / "repository.tar.xz", *release.glob("state.tar.xz")):
            lab.sh(*host.enter("tar", "-C", path, "-xJf", str(archive)))
        lower_key_cost("/proc/%d/root%s" % (host.mounts.pid, path), release / "jaco.recovery")
        host.start_engine()
        make_image(host)
        yield host
    finally:
        host.close()
        with contextlib.suppress(OSError):
            os.removedirs(path)


def rows(host):
    return host.do("exec", "later/db", "--", "cat", "/data/rows")


def test_state_database_and_volume_of_a_release_are_restored(empty_host, release):
    host = empty_host
    recovery = shutil.copy(release / "jaco.recovery", host.dir)  # the engine does not see the source tree
    done = subprocess.run(host.enter(lab.JACO, "--root", host.root, "restore", "--recovery", recovery, "--name", "n1"),
                          env=dict(os.environ, DOCKER_HOST="unix://" + host.socket), capture_output=True, text=True,
                          timeout=300, check=False)
    assert done.returncode == 0, done.stderr
    host.start()
    runtimed = host.pause("runtimed")   # or it would start the containers of all deployments
    try:
        before = [d["name"] for d in json.loads((release / "expect/get_deployments.json").read_text())]
        assert [d["name"] for d in host.get("get", "deployments")] == before
        later = json.loads((release / "expect/get_deployment_later.json").read_text())
        assert host.get("get", "deployment", "later")["literal"]["compose"] == later["literal"]["compose"]
        for name in set(before) - {"later"}:  # they only cost time here
            host.do("stop", name)
    finally:
        os.kill(runtimed, signal.SIGCONT)
    lab.wait_for("the node's report", lambda: [row for row in host.replicas("later/db")
                                               if row["state"] == "running" or row.get("code") == "data_missing"])

    host.do("backup", "restore", "later/data", "--yes", "--wait")
    assert rows(host) == ROWS
    host.do("exec", "later/db", "--", "sh", "-c", "echo lost > /data/rows")
    host.do("backup", "restore", "later/db", "--yes", "--wait")
    assert rows(host) == ROWS
