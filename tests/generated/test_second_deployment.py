# SPDX-License-Identifier: Apache-2.0
"""Two deployments that mount one volume find the same data after each kind of switch."""
import contextlib
import json
import pathlib
import random

import pytest

from generated_data import add_guest, import_piece, release_and_roll_back, restore_piece
from generated_deployment import Deployment, server
from generated_failures import lose
from generated_life import LOSS_S, NODES, Life
from generated_project import Project, Service
from generated_simulator import Simulated

SWITCHES = {
    "restore": lambda life: restore_piece(life, "v1"),
    "import": lambda life: import_piece(life, "v1"),
    "move": lambda life: life.must("volume", "move", "gen/v1", min(set(NODES) - life.ledger.nodes_of("db")), "--yes"),
    "promotion": lambda life: life.must("promote", "gen/db", "--yes"),
    "takeover": lambda life: lose(life, random.Random(0))}


@pytest.mark.parametrize("is_writer", [False, True])
@pytest.mark.parametrize("switch", SWITCHES)
def test_both_follow_a_switch(switch, is_writer):
    with contextlib.closing(Simulated()) as cluster:
        life = Life(cluster)
        life.apply(Project((Service("db", writes=("v1",), standby="failover"),)))
        volume = add_guest(life, "v1", is_writer)
        life.recover()
        SWITCHES[switch](life)
        life.recover()
        release_and_roll_back(life, volume)
        life.recover()
        assert life.ledger.find_source("v1") != volume


@pytest.fixture
def site():
    with contextlib.closing(Simulated()) as cluster:
        site = Deployment(cluster)
        site.apply({"db": server(volumes=["files:/data"])}, "protect: true\nbackup: off\n")
        yield site


def apply_scanner(site):
    """It shares the volume of gen, and has one of its own with the same name."""
    service = server(volumes=["shared:/data", "files:/data/own"])
    service["environment"]["SERVICE"] = "scan"
    directory = pathlib.Path(site.cluster.home, "scanner")
    directory.mkdir()
    (directory / "jaco.yaml").write_text("deployment: scanner\n")
    (directory / "compose.yaml").write_text(json.dumps({
        "services": {"scan": service},
        "volumes": {"shared": {"external": True, "name": "jaco_gen_files"}, "files": {}}}))
    site.run("apply", str(directory), "--wait")
    site.settle()
    return site.running("scan")[0]


def check_scanner(site, before):
    site.settle()
    (db,), (scan,) = site.running("db"), site.running("scan")
    assert db["node"] == scan["node"] != before["node"]
    assert db["mounts"]["/data"]["source"] == scan["mounts"]["/data"]["source"]
    assert before["mark"] in scan["found"]["/data/own"] and before["mark"] in scan["found"]["/data"]


def test_move_takes_the_other_data_of_a_second_deployment(site):
    before = apply_scanner(site)
    assert "scanner/scan uses this data too" in site.run(
        "volume", "move", "gen/files", min(set(NODES) - {before["node"]}))
    check_scanner(site, before)


def test_data_that_only_a_second_deployment_has_is_named_and_can_follow_a_promotion(site):
    before = apply_scanner(site)
    assert "scanner/scan has data in jaco_scanner_files" in site.cluster.jaco("status", "gen")[1]
    assert "scanner/scan has data" in site.refuse("promote", "gen/db", "--yes")
    site.cluster.power(before["node"], False)
    site.cluster.settle(LOSS_S, None)
    assert not site.running("db")
    assert "scanner/scan does not run on the new data" in site.run("promote", "gen/db", "--yes", "--timeout", "5m")
    site.cluster.power(before["node"], True)
    site.settle()
    assert not site.running("scan")
    site.follow([line.replace("HOST", *site.nodes("db")) for line in site.advice("scanner")[:3]], "scanner")
    check_scanner(site, before)


def test_standby_covers_the_data_of_a_second_deployment_once_its_service_mounts_it(site):
    before = apply_scanner(site)
    assert "mount that volume in gen/db too" in " ".join(site.cluster.jaco("status", "gen")[1].split())
    compose = pathlib.Path(site.cluster.directory, "compose.yaml")
    content = json.loads(compose.read_text())
    content["services"]["db"]["volumes"].append("scans:/data/scans")
    content["volumes"]["scans"] = {"external": True, "name": "jaco_scanner_files"}
    compose.write_text(json.dumps(content))
    site.run("apply", "--wait")
    site.settle()
    site.run("promote", "gen/db", "--yes")
    check_scanner(site, before)


def test_chain_of_volumes_is_on_one_node_and_moves_as_one(site):
    site.apply({"db": server(volumes=["files:/data"]), "a": server(volumes=["v1:/data"]),
                "b": server(volumes=["v3:/data"]), "c": server(volumes=["v1:/data/1", "v2:/data/2"]),
                "d": server(volumes=["v2:/data/2", "v3:/data/3"])}, "protect: true\nbackup: off\n")
    (home,) = {node for name in "abcd" for node in site.nodes(name)}
    target, db = min(set(NODES) - {home}), site.running("db")
    site.run("volume", "move", "gen/v1", target)
    site.settle()
    assert [node for name in "abcd" for node in site.nodes(name)] == [target] * 4 and site.running("db") == db


def test_new_deployment_finds_a_volume_by_its_name_in_the_files_of_its_owner(site):
    site.run("promote", "gen/db", "--yes")
    assert apply_scanner(site)["mounts"]["/data"]["source"] == site.running("db")[0]["mounts"]["/data"]["source"]


FILES = {"files": {}}
NAMED = {"files": {"name": "pg"}}
BORROWED = {"shared": {"external": True, "name": "jaco_shop_files"}}


def deploy(site, name, volumes, overlay=""):
    """A deployment with one service, which has the first of @volumes in /data."""
    service = server(volumes=[key + ":" + path for key, path in zip(volumes, ["/data", "/data/own"])])
    service["environment"]["SERVICE"] = name
    directory = pathlib.Path(site.cluster.home, name)
    directory.mkdir(exist_ok=True)
    (directory / "jaco.yaml").write_text("deployment: %s\n" % name + overlay)
    (directory / "compose.yaml").write_text(json.dumps({"services": {"app": service}, "volumes": volumes}))
    site.run("apply", str(directory), "--wait")
    return str(directory)


def source(site, name):
    site.settle()
    return site.running(name)[0]["mounts"]["/data"]["source"]


def replace(site, name, volume="files"):
    site.cluster.offer_archive([9001])
    site.run("volume", "import", name + "/" + volume, "--wait")
    return source(site, name)


def test_copy_may_not_write_to_the_switched_volume_of_its_original(site):
    directory = deploy(site, "shop", NAMED)
    replace(site, "shop")
    assert "as shop does" in site.refuse("apply", directory, "--name", "staging")


def test_guest_that_changes_to_the_name_in_the_files_of_the_owner_switches_nothing(site):
    deploy(site, "shop", FILES)
    current = replace(site, "shop")
    deploy(site, "guest", {"shared": {"external": True, "name": current}})
    deploy(site, "guest", BORROWED)
    assert source(site, "shop") == source(site, "guest") == current


@pytest.mark.parametrize("volumes, name", [(NAMED, "pg"), (FILES, "jaco_shop_files")])
def test_volume_that_keeps_its_name_under_another_key_keeps_its_current_copy(site, volumes, name):
    deploy(site, "shop", volumes)
    current = replace(site, "shop")
    deploy(site, "shop", {"data": {"name": name}})
    assert source(site, "shop") == current


def test_successor_of_a_deleted_deployment_finds_the_current_copy(site):
    deploy(site, "shop", FILES)
    current = replace(site, "shop")
    site.run("delete", "shop", "--yes")
    site.settle()
    deploy(site, "guest", BORROWED)
    assert source(site, "guest") == current


def test_move_leaves_a_volume_alone_that_has_the_name_of_a_guests_on_another_node(site):
    deploy(site, "shop", FILES)
    deploy(site, "guest", {**BORROWED, **NAMED})
    elsewhere = min(set(NODES) - set(site.nodes("shop")))
    deploy(site, "third", NAMED, "services: [{name: app, placement: hosts, hosts: [%s]}]\n" % elsewhere)
    site.run("volume", "move", "shop/files", elsewhere)
    assert source(site, "third") == "pg" and site.nodes("guest") == [elsewhere]


def test_guest_does_not_delete_the_data_that_a_deleted_owner_has_kept(site):
    deploy(site, "shop", FILES)
    deploy(site, "guest", BORROWED)
    replace(site, "guest", "shared")
    site.run("delete", "shop", "--yes")
    assert "the data of shop/files" in site.refuse("delete", "guest", "--volumes", "--yes")
    deploy(site, "shop", FILES)
    assert 9001 in site.running("shop")[0]["found"]["/data"]


def test_deleted_guest_forgets_a_copy_that_was_deleted_with_its_owner(site):
    deploy(site, "shop", FILES)
    deploy(site, "guest", BORROWED)
    replace(site, "shop")
    site.run("delete", "guest", "--yes")
    site.run("delete", "shop", "--volumes", "--yes")
    deploy(site, "shop", FILES)
    deploy(site, "guest", BORROWED)
    assert source(site, "shop") == source(site, "guest")


def test_owner_that_returns_finds_the_copy_to_which_its_guest_has_switched(site):
    deploy(site, "shop", FILES)
    deploy(site, "guest", BORROWED)
    site.run("delete", "shop", "--yes")
    site.settle()
    current = replace(site, "guest", "shared")
    deploy(site, "shop", FILES)
    assert source(site, "shop") == current


def test_deployment_that_returns_keeps_its_own_volume_of_the_same_name(site):
    for name, node in ("shop", "n3"), ("other", "n2"):
        deploy(site, name, NAMED, "services: [{name: app, placement: hosts, hosts: [%s]}]\n" % node)
        site.settle()
    site.run("delete", "other", "--yes")
    site.cluster.offer_archive([9001])
    site.run("volume", "import", "shop/files", "--node", "n3", "--wait")
    deploy(site, "other", NAMED)
    assert source(site, "other") == "pg" and site.nodes("other") == ["n2"]


def test_writer_on_every_node_refuses_a_move_but_blocks_no_takeover(site):
    node, = site.nodes("db")
    deploy(site, "agent", {"files": {"name": "jaco_gen_files"}}, "services: [{name: app, placement: global}]\n")
    site.settle()
    assert "on several nodes" in site.refuse("volume", "move", "gen/files", min(set(NODES) - {node}))
    site.cluster.power(node, False)
    site.cluster.settle(LOSS_S, None)
    assert site.running("db") and source(site, "agent") == "jaco_gen_files"
