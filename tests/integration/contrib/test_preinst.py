# SPDX-License-Identifier: Apache-2.0
"""The package's preinst prints the notes between two versions, or refuses.  jaco(1) is a table of members.
tests/e2e/servers/test_upgrades.py has real packages."""
import base64
import json
import pathlib
import subprocess

import msgpack
import pytest

from lab_daemon import BUILD
from levels import LEVEL, PREVIOUS

TOP = pathlib.Path(__file__).parents[3]
NEW, NEWER, OLD = "9.0+1.gabc~deb12", "9.0+2.gdef~deb12", "0.2.0+2874.gf68b9e0~deb12"


@pytest.fixture
def preinst(tmp_path):
    def run(installed, version, *levels):
        """The label must not be taken for the level."""
        nodes = [{"host": "n%d" % i, **({"knows": level} if level else {}), "labels": {"knows": "x"}}
                 for i, level in enumerate(levels, 1)]
        (tmp_path / "answer").write_text(json.dumps({"entries": [
            {"key": "/node/" + node["host"], "value": {"base64": base64.b64encode(msgpack.packb(node)).decode()}}
            for node in nodes]}, indent=2))
        (tmp_path / "jaco").write_text("#!/bin/sh\ncat %s/answer; exit %d\n" % (tmp_path, not levels))
        (tmp_path / "jaco").chmod(0o755)
        return subprocess.run(["sh", BUILD + "/cli/preinst.sh", "upgrade", installed, version], capture_output=True,
                              text=True, env={"PATH": "%s:/usr/bin:/bin" % tmp_path}, timeout=60)
    return run


def titles(done):
    assert done.returncode == 0 and not done.stderr, done
    return [line for line in done.stdout.splitlines() if line.startswith("JACO ")]


@pytest.mark.parametrize("levels", [(LEVEL - 1,) * 3, (LEVEL, LEVEL - 1), ()], ids=["first", "second", "raftd_is_down"])
def test_upgrade_from_the_previous_release_prints_only_the_steps_of_this_one(preinst, levels):
    done = preinst(PREVIOUS + "~deb12", NEW, *levels)
    assert len(titles(done)) == 1 and "Upgrade steps:" in done.stdout and "Going back:" in done.stdout


def test_upgrade_within_a_release_prints_nothing(preinst):
    assert titles(preinst(NEW, NEWER, LEVEL, LEVEL)) == titles(preinst(NEWER, NEW, LEVEL, LEVEL)) == []


def test_single_server_skips_a_release_and_gets_the_notes_of_both_in_order(preinst):
    done = preinst(OLD, NEW, 51)
    assert titles(done)[0] == "JACO 0.2.0+3337.gedfa5f5" and len(titles(done)) == LEVEL - 57
    assert "This upgrade is final" in done.stdout


@pytest.mark.parametrize("installed, levels", [(OLD, (51, 51)), (PREVIOUS, (51, 58)), (OLD, (0, 0))])
def test_cluster_that_would_skip_a_release_is_refused_with_that_release(preinst, installed, levels):
    done = preinst(installed, NEW, *levels)
    assert done.returncode == 1 and not done.stdout
    assert done.stderr.startswith("n1 runs") and done.stderr.endswith("upgrade all servers to 0.2.0+3337.gedfa5f5\n")


def test_final_upgrade_can_be_taken_back_only_until_all_members_have_it(preinst):
    assert titles(preinst(PREVIOUS, OLD, 58, 51)) == []
    done = preinst(PREVIOUS, OLD, 58, 58)
    assert done.returncode == 1 and "is final" in done.stderr


def test_changelog_has_each_release_of_the_page():
    text = subprocess.check_output([TOP / "man/news.py", "changelog", NEW, "A <a@example.org>", "1900000000"])
    parsed = subprocess.run(["dpkg-parsechangelog", "-l-", "--all", "--format", "rfc822", "-S", "Version"], input=text,
                            capture_output=True, check=True)
    assert parsed.stdout.decode().split()[:2] == [NEW, PREVIOUS] and not parsed.stderr
