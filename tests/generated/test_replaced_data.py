# SPDX-License-Identifier: Apache-2.0
"""Imports, restores and resets give services other files, and each has a way back."""
import contextlib
import json
import os
import pathlib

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
