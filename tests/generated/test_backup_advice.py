# SPDX-License-Identifier: Apache-2.0
"""A restore of missing data takes a backup only if no standby is newer."""
import pathlib
import re

import pytest

from generated_life import LOSS_S, SETTLE_S
from generated_shapes import app
from test_hourly import site  # noqa: F401 - the fixture


def lose_primary(site, is_copy_stuck):
    site.save({"web": app("files:/data")}, "protect: true\nservices: [{name: web, failover: stay}]")
    path = pathlib.Path(site.cluster.directory, "jaco.yaml")
    path.write_text(path.read_text().replace("backup: off", "backup: {drill: off}"))
    site.jaco("apply", "--wait")
    site.runs(SETTLE_S)
    standby, = site.status()["standbys"]
    site.cluster.fill_disk(standby["node"], is_copy_stuck)
    site.ask_for_run()
    site.runs(SETTLE_S)
    site.cluster.power(standby["primary"], False)
    site.cluster.fill_disk(standby["node"], False)
    site.runs(LOSS_S)
    return standby["primary"]


def test_standby_that_is_older_than_the_backup_is_not_advised(site):
    lose_primary(site, is_copy_stuck=True)
    assert "first run: jaco node remove" in site.cluster.jaco("backup", "restore", "gen", "--missing", "--yes")[1]


@pytest.mark.parametrize("is_removed", [False, True])
def test_restore_of_missing_data_points_to_its_standby(site, is_removed):
    primary = lose_primary(site, is_copy_stuck=False)
    if is_removed:
        site.jaco("node", "remove", primary, "--force")
    status, output, errors = site.cluster.jaco("backup", "restore", "gen", "--missing", "--yes")
    advice = re.search(r"run: jaco (promote .*)", output)
    assert status != 0 and advice, output + errors
    site.jaco(*advice[1].split(), "--yes")
    assert site.rows()["files"]["node"] != primary
