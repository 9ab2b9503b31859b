# SPDX-License-Identifier: Apache-2.0
"""Imports, restores and resets give services other files, and each has a way back."""
import contextlib
import json
import os
import pathlib
import re
import shlex

import pytest

from generated_data import STORAGE
from generated_deployment import Deployment, server
from generated_simulator import Simulated

GOOD, BAD = 9001, 9002
DEVICE = "/mnt/disk/data"
BACKUP = "backup: {drill: off, schedule: '0 0 29 2 *', volumes: [%s]}\n"


@pytest.fixture
def gen():
    with contextlib.closing(Simulated()) as cluster:
        yield Deployment(cluster)


def picky(*mounts, **settings):
    service = server(volumes=list(mounts), restart="always")
    service["environment"].update(BAD_MARK=BAD, **settings)
    return service


def deploy(gen, kind, overlay="", more=None, **settings):
    """Starts db on n1, with its data in a volume, a directory, or a volume that has a device."""
    gen.save({"db": picky("./data:/data" if kind == "directory" else "data:/data", **settings), **(more or {})},
             overlay)
    if kind == "device":
        path = pathlib.Path(gen.cluster.directory, "compose.yaml")
        volumes = {"data": {"driver_opts": {"type": "none", "o": "bind", "device": DEVICE}}}
        path.write_text(json.dumps({**json.loads(path.read_text()), "volumes": volumes}))
        gen.cluster.put_files("n1", DEVICE)
    for node in "n2", "n3":
        gen.run("node", "cordon", node)
    gen.run("apply", "--wait")
    for node in "n2", "n3":
        gen.run("node", "uncordon", node)
    return marks(gen)


def marks(gen, service="db"):
    """What the one running container of @service has in /data.  It then adds a mark."""
    gen.settle()
    assert len(gen.running(service)) == 1
    gen.cluster.write()
    return set(gen.events("write", service)[-1]["found"]["/data"])


def source(gen):
    return gen.running("db")[0]["mounts"]["/data"]["source"]


def import_marks(gen, mark, *options, status=0):
    gen.cluster.offer_archive([mark])
    return gen.run("volume", "import", "gen/data", *options, status=status)


@pytest.mark.parametrize("kind", ["volume", "device"])
def test_import_reaches_every_user_after_the_job_for_older_data(gen, kind):
    before = deploy(gen, kind, "jobs: [{name: fix, service: db, schedule: '@older-data', command: [task]}]\n",
                    {"web": server(volumes=["data:/data:ro"])})
    assert "the previous data is kept" in import_marks(gen, GOOD, "--wait")
    for service in "db", "web":
        found = marks(gen, service)
        assert GOOD in found and not before & found
    assert [start["env"]["ROLE"] for start in gen.events("start", "db")] == ["server", "task", "server"]
    assert (source(gen) == "jaco_gen_data") == (kind == "device")
    gen.run("status", "--exit-code")


def test_import_of_a_broken_archive_leaves_nothing(gen):
    before = deploy(gen, "volume")
    gen.cluster.offer_archive([GOOD, GOOD])
    os.truncate(gen.cluster.home + "/import.tar", 700)
    assert "gen/data is unchanged" in gen.refuse("volume", "import", "gen/data")
    assert before <= marks(gen) and len(gen.get("volume", "list")) == 1
    assert not gen.condition("operation_failed")


def test_import_starts_a_stopped_deployment(gen):
    deploy(gen, "volume")
    gen.run("stop", "gen", "--wait")
    import_marks(gen, GOOD, "--wait")
    assert GOOD in marks(gen)


@pytest.mark.parametrize("kind", ["volume", "device"])
def test_import_switches_back_if_the_service_does_not_start(gen, kind):
    before = deploy(gen, kind)
    gen.cluster.offer_archive([BAD])
    assert "returns to its previous data" in gen.refuse("volume", "import", "gen/data", "--wait")
    assert before <= marks(gen) and gen.condition("operation_failed")
    gen.run("volume", "import", "gen/data", "--cancel")
    assert not gen.condition("operation_failed")
    gen.run("status", "--exit-code")


def test_import_that_has_exited_0_is_not_taken_back(gen):
    deploy(gen, "volume")
    import_marks(gen, BAD, "--no-wait")
    gen.settle()
    assert BAD in gen.events("start", "db")[-1]["found"]["/data"]


@pytest.mark.parametrize("kind", ["volume", "directory"])
def test_move_switches_back_without_its_command(gen, kind):
    before = deploy(gen, kind, BAD_NODE="n2")
    gen.run("volume", "move", "gen/data", "n2", "--detach")
    assert before <= marks(gen) and gen.nodes("db") == ["n1"]
    assert "n2" in [start["node"] for start in gen.events("start")] and gen.condition("operation_failed")
    assert "does not run on n2 and returns to n1" in gen.refuse("volume", "move", "gen/data", "n2")
    assert before <= marks(gen) and gen.nodes("db") == ["n1"]


def test_move_of_a_deployment_takes_all_its_data(gen):
    before = deploy(gen, "volume", more={"web": server(volumes=["./files:/data", "more:/more"]), "plain": server()})
    assert "the volumes of gen are on n2" in gen.run("volume", "move", "gen", "n2")
    assert before <= marks(gen) and gen.nodes("db") == gen.nodes("web") == ["n2"]
    assert "copying" not in gen.run("volume", "move", "gen", "n2")


def test_kept_volumes_are_told_apart_and_a_removal_names_the_undo_that_it_ends(gen):
    deploy(gen, "volume")
    for _ in range(2):
        import_marks(gen, GOOD, "--wait")
        gen.settle()
    first, second = [row for row in gen.get("volume", "list") if "kept" in row]
    assert re.fullmatch(r"data, imported \w+ ago", first["kept"]) and first["kept"] in gen.run("volume", "list")
    assert "--undo" not in gen.run("volume", "remove", first["volume"])
    assert "gen/data --undo can no longer" in gen.run("volume", "remove", second["volume"])


def test_move_stays_while_a_writer_runs_on_the_new_data(gen):
    deploy(gen, "volume", more={"web": server(volumes=["data:/data"])}, BAD_NODE="n2")
    assert "jaco volume move gen/data n1" in gen.refuse("volume", "move", "gen/data", "n2")
    written = marks(gen, "web")
    assert gen.nodes("web") == ["n2"]
    gen.run("volume", "move", "gen/data", "n1")
    assert written <= marks(gen)


def back_up(gen, kind, **more):
    """Returns the marks of the backup, and those that were written after it."""
    gen.run("rpc", "backup.setup", STORAGE)
    deploy(gen, kind, BACKUP % ("./data" if kind == "directory" else "data"), **more)
    gen.run("backup", "run", "gen")
    saved = marks(gen)
    return saved, marks(gen) - saved


def test_restore_keeps_a_volume_on_its_device(gen):
    saved, later = back_up(gen, "device")
    assert "kept in " + DEVICE + ".before-" in gen.run("backup", "restore", "gen/data", "--wait")
    found = marks(gen)
    assert saved <= found and not later & found and source(gen) == "jaco_gen_data"


def test_device_that_an_existing_volume_ignores_is_left_alone(gen):
    deploy(gen, "volume")
    deploy(gen, "device")
    import_marks(gen, GOOD, "--wait")
    assert GOOD in marks(gen)


def undo(gen, said):
    return gen.run(*re.search(r"run: jaco (.* --undo)", said)[1].split(), "--yes", "--wait")


@pytest.mark.parametrize("kind", ["volume", "directory", "device"])
def test_undo_returns_to_the_data_from_before_the_restore(gen, kind):
    _, later = back_up(gen, kind)
    assert "no record of one" in gen.refuse("backup", "restore", "gen", "--undo", "--yes")
    said = gen.run("backup", "restore", "gen/data", "--wait")
    restored = marks(gen)
    assert "--yes" in gen.refuse("backup", "restore", "gen/data", "--undo") and gen.condition("writes_lost")
    said = undo(gen, said)
    assert later <= marks(gen)
    gen.run("status", "--exit-code")
    undo(gen, said)
    assert restored <= marks(gen)


def test_undo_needs_the_previous_volume(gen):
    deploy(gen, "volume")
    said = import_marks(gen, GOOD, "--wait")
    gen.run(*re.search(r"jaco (volume remove .*)", said)[1].split())
    assert "no longer exists" in gen.refuse("backup", "restore", "gen/data", "--undo", "--yes")
    assert GOOD in marks(gen)


def test_undo_that_is_cancelled_keeps_the_previous_volume_also_after_a_move(gen):
    before = deploy(gen, "volume")
    said = import_marks(gen, GOOD, "--wait")
    gen.run("volume", "move", "gen/data", "n2")
    gen.run("backup", "restore", "gen/data", "--undo", "--yes", "--detach")
    gen.run("backup", "restore", "gen/data", "--cancel")
    assert GOOD in marks(gen)
    undo(gen, said)
    assert before <= marks(gen) and gen.nodes("db") == ["n1"]


@pytest.mark.parametrize("overlay", ["", "protect: true\nbackup: off\n"])
def test_undo_reaches_a_node_that_was_drained_since(gen, overlay):
    before = deploy(gen, "volume", overlay, {"web": server(volumes=["data:/data"])})
    said = import_marks(gen, GOOD, "--wait")
    gen.settle()
    if not overlay:
        gen.run("volume", "move", "gen/data", "n2")
    gen.run("node", "drain", "n1")
    assert "is back on n1, which is cordoned" in undo(gen, said)
    assert before <= marks(gen) and before <= marks(gen, "web")


def test_undo_does_not_part_a_service_from_its_other_data(gen):
    before = deploy(gen, "volume", more={"web": server(volumes=["data:/data", "own:/data/own"])})
    said = import_marks(gen, GOOD, "--wait")
    gen.run("volume", "move", "gen/data", "n2")
    refusal = gen.refuse("backup", "restore", "gen/data", "--undo", "--yes")
    gen.run(*re.search("jaco (volume move .*)", refusal)[1].split())
    undo(gen, said)
    assert before <= marks(gen, "web")


def marks_of_copy(gen, service):
    gen.settle()
    start, = (one for one in gen.running(service) if "copy" in one["mounts"]["/data"]["source"])
    return set(start["found"]["/data"])


@pytest.mark.parametrize("kind", ["directory", "device"])
def test_files_of_the_host_are_restored_as_another_deployment(gen, kind):
    saved, later = back_up(gen, kind)
    original, = gen.running("db")
    assert "jaco exec copy/db -- ls /data" in gen.run("backup", "restore", "gen/data", "--as", "copy")
    assert marks_of_copy(gen, "db") == saved and original in gen.running("db")


def test_application_is_restored_as_another_deployment(gen):
    gen.run("rpc", "backup.setup", STORAGE)
    deploy(gen, "volume", BACKUP % "data, ./files",
           {"web": server(volumes=["./files:/data"], depends_on=["db", "cache"]), "cache": server()})
    gen.run("backup", "run", "gen")
    saved = {one["part"]: set(one["marks"]) for one in gen.events("saved")}
    for options in [], ["--yes"]:
        gen.run("backup", "restore", "gen", "--as", "copy", "--wait", *options)
        assert marks_of_copy(gen, "db") == saved["gen/data"] and marks_of_copy(gen, "web") == saved["gen/files"]
        assert "replaces the data of copy/data, copy/files" in gen.refuse("backup", "restore", "gen", "--as", "copy")
    assert len(gen.replicas("copy")) == 3
    gen.cluster.settle(7200, None)
    gen.run("backup", "run", "gen/data")
    said = gen.run("backup", "restore", "gen", "--as", "copy", "--yes")
    originals = [one for one in gen.running("db") if "copy" not in str(one["mounts"])]
    gen.run(*shlex.split(re.search("later changes, run: jaco (.*)", said)[1]), "--yes")
    assert marks_of_copy(gen, "db") == saved["gen/data"] and originals[0] in gen.running("db")


def test_staging_gets_the_files_only_in_a_directory_of_its_own(gen):
    gen.run("rpc", "backup.setup", STORAGE)
    for name, path in ("gen", "/srv/data"), ("same", "/srv/data"), ("copy", "/srv/copy/data"):
        gen.save({"db": server(volumes=[path + ":/data"])})
        pathlib.Path(gen.cluster.directory, "jaco.yaml").write_text("deployment: %s\n" % name + BACKUP % path)
        gen.run("apply", "--wait")
    gen.run("backup", "run", "gen")
    saved = [one for one in gen.events("saved") if one["part"].startswith("gen/")][-1]
    assert "both use /srv/data" in gen.refuse("backup", "restore", "gen", "--as", "same", "--yes")
    gen.run("backup", "restore", "gen", "--as", "copy", "--yes")
    assert marks_of_copy(gen, "db") == set(saved["marks"])


@pytest.mark.parametrize("kind,name,overlay", [
    ("volume", "db", "services: [{name: db, standby: true}]\n"), ("volume", "data", ""), ("device", "db", ""),
    ("directory", "db", "services: [{name: db, standby: true}]\n"), ("directory", "./data", "")])
def test_one_command_empties_data_and_keeps_the_old_copy(gen, kind, name, overlay):
    before = deploy(gen, kind, overlay, {"web": server(volumes=["files:/data"])})
    assert "is missing" in gen.run("start", "gen", "--empty", "--yes", status=1)
    assert "add --yes" in gen.run("start", "gen/" + name, "--empty", status=65)
    assert json.loads(gen.run("rpc", "operation.submit", json.dumps(
        {"deployment": "gen", "kind": "reset", "part": name})))["questions"]
    assert before <= marks(gen)
    said = gen.run("start", "gen/" + name, "--empty", "--yes", "--wait")
    assert not before & marks(gen) and len(gen.events("start", "web")) == 1
    gen.run("status", "--exit-code")
    undo(gen, said)
    assert before <= marks(gen)
    if overlay:
        gen.run("promote", "gen/db")
        assert before <= marks(gen)
