# SPDX-License-Identifier: Apache-2.0
"""Which backup a restore takes, on which node it puts the data, and what follows it."""
import base64
import json

import msgpack
import pytest

from conditions import advised
from generated_data import STORAGE
from generated_deployment import after, server, task
from generated_life import LOSS_S
from test_data_places import keeper
from test_replaced_data import BACKUP, back_up, deploy, gen, marks, picky  # noqa: F401 - the fixture

JOB = "jobs: [{name: fix, service: db, schedule: '@older-data', command: [task]}]\n"


def list_ids(gen, part="gen/data"):
    """Newest first."""
    return [row["id"] for row in gen.get("backup", "list", part)]


def restore_after_a_loss(gen):
    node, = gen.nodes("db")
    gen.cluster.power(node, False)
    gen.cluster.settle(LOSS_S, None)
    gen.run("node", "remove", node, "--force")
    gen.run("backup", "restore", "--missing", "gen", "--yes", "--wait")
    gen.cluster.install(node)
    gen.cluster.power(node, True)
    return marks(gen)


def test_earlier_backup_stays_restored_until_the_next_backup(gen):
    saved, rejected = back_up(gen, "volume")
    good, = gen.get("backup", "list", "gen/data")
    gen.run("backup", "run", "gen")
    gen.run("backup", "restore", "gen/data", "--id", good["id"], "--yes", "--wait")
    alarm = gen.condition("writes_lost")
    assert alarm["is_fault"] and good["time"][11:19] in alarm["cause"]
    gen.run(*advised(alarm, "jaco loss dismiss")[1:])
    assert not gen.condition("writes_lost")
    found = restore_after_a_loss(gen)
    assert saved <= found and not rejected & found
    gen.run("backup", "run", "gen")
    assert found <= restore_after_a_loss(gen)


@pytest.mark.parametrize("kind, source", [("volume", "data"), ("directory", "./data")])
def test_job_for_older_data_runs_on_the_restored_files(gen, kind, source):
    gen.run("rpc", "backup.setup", STORAGE)
    deploy(gen, kind, BACKUP % source + JOB)
    gen.run("backup", "run", "gen")
    marks(gen)
    gen.run("backup", "restore", "gen", "--yes", "--wait")
    _, job, service = gen.events("start", "db")
    assert job["env"]["ROLE"] == "task" and job["found"]["/data"] == gen.events("saved")[-1]["marks"]
    assert job["mark"] in service["found"]["/data"] and gen.condition("writes_lost")


def test_backups_of_deleted_volumes_are_offered(gen):
    saved, _ = back_up(gen, "volume")
    good, = list_ids(gen)
    gen.run("delete", "gen", "--volumes", "--yes", "--wait")
    assert list_ids(gen, "gen") == [good]
    assert "jaco backup restore --missing gen" in gen.run("apply", "--wait")
    new = marks(gen)
    gen.run("backup", "run", "gen")
    offer = "jaco backup restore gen/data --id " + good
    assert offer in gen.run("backup", "restore", "--missing", "gen", "--yes")
    assert new <= marks(gen) and not saved & marks(gen)
    assert offer in gen.run("backup", "restore", "gen/data", "--yes", "--wait")
    gen.run(*offer.split()[1:], "--yes", "--wait")
    assert saved <= marks(gen)
    assert offer not in gen.run("backup", "restore", "--missing", "gen", "--yes")


def test_restore_needs_a_node_only_while_several_copies_are_in_use(gen):
    gen.run("rpc", "backup.setup", STORAGE)
    deploy(gen, "volume", BACKUP % "data" + "services: [{name: db, placement: spread}]\n")
    gen.run("backup", "run", "gen")
    saved = marks(gen)
    gen.run("scale", "gen/db", "2", "--wait")
    gen.settle()
    assert "--node" in gen.refuse("backup", "restore", "gen/data", "--yes")
    gen.run("scale", "gen/db", "1", "--no-wait")
    node = gen.replicas("gen/db")[0]["node"]
    assert "jaco_gen_data --node " + node in gen.run("backup", "restore", "gen/data", "--yes", "--wait")
    assert saved <= marks(gen)


def test_data_of_a_lost_server_is_missing_only_after_its_removal(gen):
    gen.run("rpc", "backup.setup", STORAGE)
    gen.save({"db": server(volumes=["data:/data"]), "web": server(volumes=["files:/data"])}, BACKUP % "data, files")
    for verb, words in ("cordon", ["apply", "--wait"]), ("uncordon", ["backup", "run", "gen"]):
        for node in "n2", "n3":
            gen.run("node", verb, node)
        gen.run(*words)
    gen.cluster.power("n1", False)
    gen.cluster.settle(LOSS_S, None)
    assert gen.condition("data_unreachable", key="node of the data of gen/data", node="n1", is_note=True)
    assert "its last backup is" in gen.condition("data_unreachable", name="gen/data")["cause"]
    assert "jaco node remove" in gen.refuse("start", "gen/data", "--empty")
    assert "nothing is missing" not in gen.run("backup", "restore", "--missing", "gen", "--yes", "--detach", status=1)
    gen.run("node", "remove", "n1", "--force")
    gen.settle()
    assert gen.condition("data_missing", name="gen/data")
    gen.run("backup", "restore", "gen", "--yes", "--wait")
    saved = {one["part"]: set(one["marks"]) for one in gen.events("saved")}
    assert saved["gen/data"] <= marks(gen) and saved["gen/files"] <= marks(gen, "web")


@pytest.mark.parametrize("kind, source, disk", [("volume", "data", "engine"), ("directory", "./data", "directories")])
@pytest.mark.parametrize("need", ["db", "migrate"])
def test_rollout_outlasts_the_restore_of_a_dependency(gen, need, kind, source, disk):
    """The data vanishes before the new container of web starts.  With its data back, db needs 90 s to start."""
    def list_others(release):
        healthy = {"db": {"condition": "service_healthy"}}
        return {"migrate": task(depends_on=healthy),
                "web": server(release, expose=[80], depends_on=healthy if need == "db" else after("migrate"))}
    gen.run("rpc", "backup.setup", STORAGE)
    deploy(gen, kind, BACKUP % source, list_others(1), START_DELAY_MS=90000)
    gen.run("backup", "run", "gen")
    gen.save({"db": picky(source + ":/data", START_DELAY_MS=90000), **list_others(2)}, BACKUP % source)
    gen.run("apply", "--no-wait")
    gen.cluster.power("n1", False)
    gen.cluster.unmount("n1", disk)
    gen.cluster.power("n1", True)
    gen.cluster.settle(LOSS_S, None)
    assert gen.condition("data_missing") and gen.rollouts()["web"] == "in_progress"
    gen.run("backup", "restore", "--missing", "gen", "--yes", "--wait")
    gen.settle()
    assert gen.rollouts()["web"] == "completed" and gen.releases("web") == [2]


def test_backups_follow_a_volume_to_its_new_name(gen):
    gen.run("rpc", "backup.setup", STORAGE)
    for name, former in ("data", []), ("files", ["data"]), ("data", ["files"]):
        gen.save({"db": keeper(name + ":/data")}, BACKUP % name)
        gen.run("apply", "--adopt", "--wait")
        gen.run("backup", "run", "gen")
        gen.settle()
        entry = json.loads(gen.run("rpc", "kv.get", json.dumps({"key": "/expected/gen/" + name})))["entry"]
        assert msgpack.unpackb(base64.b64decode(entry["value"]["base64"])).get("former", []) == former


def test_state_is_saved_after_a_scheduled_first_backup(gen):
    def list_runs():
        gen.settle()
        return gen.get("job", "history", "jaco-backup/backup-state")
    gen.run("backup", "setup", "rest:http://storage.test/", "--recovery", gen.cluster.home + "/keys")
    deploy(gen, "volume", BACKUP % "data")
    before = list_runs()
    gen.run("rpc", "job.run", '{"deployment": "gen", "service": "backup-data"}')
    new, = (run for run in list_runs() if run not in before)
    assert new["state"] == "succeeded"


def test_new_image_of_a_database_gets_a_drill(gen):
    def count_drills():
        gen.cluster.settle(600, None)
        return [len(gen.get("job", "history", "gen/drill-" + part)) for part in ("db", "files")]

    def apply(tag):
        gen.apply({"db": server(image="example/app:" + tag, volumes=["data:/data"]),
                   "web": server(volumes=["files:/data"])},
                  "backup: {schedule: '0 0 29 2 *', retries: 0, volumes: [files],\n"
                  "  databases: [{service: db, dump: cat /data/dump, load: cat >/data/dump}]}\n")
    gen.run("rpc", "backup.setup", STORAGE)
    apply("1")
    assert count_drills() == [0, 0]
    gen.run("backup", "run", "gen")
    assert count_drills() == [1, 1]
    apply("2")
    assert count_drills() == [2, 1]
