# SPDX-License-Identifier: Apache-2.0
"""A switch of data is no release, and the records of older versions are converted without a restart."""
import contextlib
import json

import pytest

from generated_deployment import Deployment, after, server, task
from generated_life import NODES
from generated_simulator import Simulated

PROTECT = "protect: true\nbackup: off\n"
FILES = ["files:/data"]


@pytest.fixture
def site():
    with contextlib.closing(Simulated()) as cluster:
        yield Deployment(cluster)


def keys(site, prefix):
    return [entry["key"] for entry in site.get("rpc", "kv.range", json.dumps({"prefix": prefix})).get("entries", [])]


def find_mount(site, service="db"):
    event, = site.running(service)
    return event["node"], event["mounts"]["/data"]["source"]


def move(site, part="files"):
    before, = site.running("db")
    site.run("volume", "move", "gen/" + part, min(set(NODES) - {before["node"]}), "--yes")
    site.settle()
    assert before["mark"] in site.running("db")[0]["found"]["/data"] and site.nodes("db") != [before["node"]]


@pytest.mark.parametrize("source", ["files", "./files"])
def test_switch_writes_no_revision_and_a_rollback_leaves_its_service_alone(site, source):
    for release in 1, 2:
        site.apply({"db": server(volumes=[source + ":/data"]), "web": server(release)})
    move(site)
    moved = site.running("db")
    site.run("apply", "--wait")
    assert keys(site, "/revision/gen/") == ["/revision/gen/1", "/revision/gen/2"]
    site.run("rollback", "gen", "--wait")
    assert site.releases("web") == [1] and site.running("db") == moved


def test_name_of_a_former_copy_switches_back_for_good(site):
    site.apply({"db": server(volumes=FILES)})
    move(site)
    first = find_mount(site)
    move(site)
    with open(site.cluster.directory + "/compose.yaml", "r+") as file:
        text = file.read().replace('"files": {}', '"files": {"name": "%s"}' % first[1])
        file.seek(0)
        file.write(text)
    site.run("apply", "--wait", "--no-adopt")
    assert find_mount(site) == first
    site.apply({"db": server(2, volumes=FILES)})
    assert find_mount(site) == first


def take_over(site):
    node, _ = find_mount(site)
    site.cluster.power(node, False)
    site.cluster.settle(90, None)


@pytest.mark.parametrize("switch", [move, take_over])
@pytest.mark.parametrize("mounts", [[], FILES])
def test_switch_does_not_continue_a_release_whose_migration_has_failed(site, switch, mounts):
    def save(release, role, status):
        site.apply({"migrate": task(release, role, volumes=mounts),
                    "db": server(release, volumes=FILES, depends_on=after("migrate"))},
                   PROTECT + "services: [{name: migrate, rollout: {on_failure: pause}}]\n", status)
    save(1, "task", 0)
    save(2, "crash", 1)
    runs = len(site.events("start", "migrate"))
    switch(site)
    assert site.releases("db") == [1] and len(site.events("start", "migrate")) == runs


@pytest.mark.parametrize("switch", [move, take_over])
def test_switch_does_not_continue_a_paused_release(site, switch):
    pause = PROTECT + "services: [{name: db, rollout: {on_failure: pause}}]\n"
    site.apply({"db": server(volumes=FILES)}, pause)
    site.apply({"db": server(2, "crash", volumes=FILES)}, pause, status=1)
    assert site.releases("db") == [1]
    switch(site)
    assert site.releases("db") == [1] and site.rollouts() == {"db": "paused"}


def test_deployment_that_an_earlier_release_has_deleted_finds_its_moved_data(site):
    site.apply({"db": server(volumes=FILES)})
    move(site)
    node, copy = find_mount(site)
    site.run("delete", "gen", "--yes")
    site.settle()
    assert site.cluster.ask("store", *keys(site, "/data/"), None)["status"] == 0
    assert site.cluster.ask("store", "/volume/gen/files", {
        "deployment": "gen", "volume": "files", "engine_name": copy, "node": node, "revision": 2})["status"] == 0
    site.cluster.settle(10, None)
    assert len(keys(site, "/data/")) == 1 and not keys(site, "/volume/")
    site.apply({"db": server(volumes=FILES)})
    assert find_mount(site) == (node, copy)
