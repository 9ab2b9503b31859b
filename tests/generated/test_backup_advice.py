# SPDX-License-Identifier: Apache-2.0
"""A command offers a backup only if one exists, and nothing newer does."""
import pathlib
import re

import pytest

from generated_life import LOSS_S, SETTLE_S
from generated_shapes import app
from test_hourly import site  # noqa: F401 - the fixture


def release(site, shape, standby):
    site.save(shape, "protect: true\nservices: [{name: web, standby: %s}]" % standby)
    path = pathlib.Path(site.cluster.directory, "jaco.yaml")
    path.write_text(path.read_text().replace("backup: off", "backup: {drill: off}"))
    site.jaco("apply", "--wait")
    site.runs(SETTLE_S)


@pytest.mark.parametrize("has_backup", [False, True])
def test_rollback_over_a_migration_advises_a_restore_if_there_is_a_backup(site, has_backup):
    for image in "example/app:1", "example/app:2":
        release(site, {"web": app("files:/data", after=["migrate"], image=image),
                       "migrate": app("files:/data", task=True, image=image)}, "false")
        if has_backup:
            site.ask_for_run()
            site.runs(SETTLE_S)
    errors = site.cluster.jaco("rollback", "gen")[2]
    assert "may have migrated" in errors and ("jaco backup restore" in errors) == has_backup


@pytest.mark.parametrize("is_removed", [False, True])
def test_restore_of_missing_data_points_to_its_standby(site, is_removed):
    release(site, {"web": app("files:/data")}, "true, failover: stay")
    site.ask_for_run()
    site.runs(SETTLE_S)
    primary = site.status()["standbys"][0]["primary"]
    site.cluster.power(primary, False)
    site.runs(LOSS_S)
    if is_removed:
        site.jaco("node", "remove", primary, "--force")
    status, output, errors = site.cluster.jaco("backup", "restore", "gen", "--missing", "--yes")
    advice = re.search(r"run: jaco (promote .*)", output)
    assert status != 0 and advice, output + errors
    site.jaco(*advice[1].split(), "--yes")
    assert site.rows()["files"]["node"] != primary
