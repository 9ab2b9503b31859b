# SPDX-License-Identifier: Apache-2.0
"""A restore does not get in the way of a standby, and says what it changes."""
import base64
import json
import pathlib
import re

import msgpack
import pytest

from generated_life import LOSS_S, SETTLE_S
from generated_shapes import app
from test_hourly import site  # noqa: F401 - the fixture
from test_needs import declare_files


def apply_with_backups(site, overlay="", **volume):
    site.save({"web": app("files:/data")}, "protect: true\n" + overlay)
    declare_files(site, **volume)
    path = pathlib.Path(site.cluster.directory, "jaco.yaml")
    path.write_text(path.read_text().replace("backup: off", "backup: {drill: off}"))
    site.jaco("apply", "--wait")
    site.runs(SETTLE_S)


def lose_primary(site, is_copy_stuck):
    apply_with_backups(site, "services: [{name: web, failover: stay}]")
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


def request_restore(site, **more):
    request = {"deployment": "gen", "kind": "restore", "part": "files", **more}
    return site.jaco("rpc", "operation.submit", json.dumps(request))


def test_standby_takes_over_if_the_server_fails_during_a_restore(site):
    apply_with_backups(site)
    standby, = site.status()["standbys"]
    site.cluster.power(standby["primary"], False)
    assert "questions" not in request_restore(site)
    site.runs(60)
    assert site.rows()["files"]["node"] == standby["node"]
    assert "the restore of gen/files failed" in site.jaco("status")


@pytest.mark.parametrize("more, parts", [("protect: true", ""), ("", ", volumes: [files]")])
def test_separate_copies_do_not_count_as_backed_up(site, more, parts):
    site.save({"web": app("files:/data", deploy={"mode": "global"})}, more)
    path = pathlib.Path(site.cluster.directory, "jaco.yaml")
    path.write_text(path.read_text().replace("backup: off", "backup: {drill: off%s}" % parts))
    site.jaco("apply", "--wait")
    site.ask_for_run()
    site.runs(SETTLE_S)
    assert site.rows()["files"]["loss"] == "everything" and "only one is backed up" in site.rows()["files"]["note"]
    cause, = (row["cause"] for row in site.status()["conditions"] if row["code"] == "data_unprotected")
    saved, = {run["host"] for run in site.history()}
    assert set(re.findall(r"\bn\d\b", cause)) == {"n1", "n2", "n3"} - {saved}


def test_restore_names_another_deployment_that_switches_too(site):
    apply_with_backups(site)
    site.save({"web": app("files:/data:ro")}, "")
    declare_files(site, external=True, name="jaco_gen_files")
    pathlib.Path(site.cluster.directory, "jaco.yaml").write_text("deployment: reader\n")
    site.jaco("apply", "--wait")
    assert "reader/web uses this data too" in json.loads(request_restore(site, interactive=True))["questions"][0]
    errors = site.cluster.jaco("backup", "restore", "gen/files")[2]
    assert "Warning: reader/web uses this data too" in errors
    assert "was not restored" in errors     # it ran, but has no storage
    assert json.loads(request_restore(site))["id"], "a script on the socket needs no confirmation either"


@pytest.mark.parametrize("is_copied", [False, True])
@pytest.mark.parametrize("old, new", [("./files", "uploads"), ("files", "./uploads")])
def test_backups_follow_data_that_was_copied(site, old, new, is_copied):
    site.deploy(old + ":/data")
    site.ask_for_run()
    site.runs(SETTLE_S)
    if is_copied:
        place = site.cluster.directory + new[1:] if new[0] == "." else "jaco_gen_" + new
        site.cluster.put_files(json.loads(site.jaco("get", "replicas", "gen/web", "-o", "json"))[0]["node"], place)
    site.deploy(new + ":/data", options=["--no-adopt"])
    site.jaco("rpc", "job.run", '{"deployment": "gen", "service": "backup-uploads"}')
    site.runs(SETTLE_S)
    entry = json.loads(site.jaco("rpc", "kv.get", '{"key": "/expected/gen/uploads"}'))["entry"]
    record = msgpack.unpackb(base64.b64decode(entry["value"]["base64"]))
    assert record.get("former", []) == ["files"] * is_copied
