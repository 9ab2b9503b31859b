# SPDX-License-Identifier: Apache-2.0
"""protect: true with data that only the nodes can see: the volume of an image, and a single file."""
import json
import os

import pytest

from lab import sh, wait_for, write_manifest
from lab_cluster import Cluster
from lab_log import Shop

pytestmark = pytest.mark.newer_engine
OVERLAY = 'deployment: shop\nprotect: true\nbackup: {schedule: "0 0 29 2 *", drill: off}\n'


def wait_for_standby(host):
    wait_for("the standby", lambda: [row["state"] for row in json.loads(
        host.jaco("status", "shop", "-o", "json").stdout).get("standbys", ())] == ["synchronous"])


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=3, config="", disks={name: {"private": "1m"} for name in ("n1", "n2", "n3")}) as made:
        yield made


def test_database_without_a_named_volume_is_backed_up_switched_and_restored(cluster):
    shop, n1 = Shop(cluster), cluster.n1
    compose = "".join(line for line in shop.compose.splitlines(True) if "volumes:" not in line)
    n1.apply(write_manifest(n1, "shop", compose, OVERLAY))
    shop.sql("create table orders as select 1 as id")
    home, started = shop.host(), shop.sql("select pg_postmaster_start_time()")
    wait_for_standby(n1)
    n1.do("backup", "run", "shop")
    assert shop.sql("select pg_postmaster_start_time()") == started
    shop.sql("insert into orders values (2)")
    n1.do("promote", "shop/db")
    assert shop.host() is not home and shop.sql("table orders").split() == ["1", "2"]
    n1.do("backup", "restore", "shop/db", "--yes", "--wait")
    assert shop.sql("table orders").split() == ["1"]


def test_empty_file_of_one_node_never_becomes_a_directory(cluster):
    n1, private = cluster.n1, cluster.n3.dir + "/private"
    sh(*cluster.n3.enter("touch", private + "/read", private + "/written"))
    compose = {"services": {
        "reader": {"image": "jaco/test:1", "volumes": [private + "/read:/file:ro"], "deploy": {"replicas": 2}},
        "writer": {"image": "jaco/test:1", "volumes": [private + "/written:/file"]}}}
    n1.apply(write_manifest(n1, "files", json.dumps(compose), "deployment: files\nprotect: true\n"))
    assert set(cluster.where("files").values()) == {"n3"}
    n1.do("exec", "files/writer", "--", "test", "-f", "/file")
    assert not n1.get("status", "files").get("standbys")


def test_plan_has_no_standby_for_a_service_that_reads_a_path_of_one_node(cluster):
    n1, path = cluster.n1, cluster.n2.dir + "/private/settings"
    sh(*cluster.n2.enter("cp", "/etc/passwd", path))
    compose = {"services": {"web": {"image": "jaco/test:1", "volumes": ["data:/data", path + ":/settings:ro"]}},
               "volumes": {"data": {}}}
    plan = n1.do("diff", write_manifest(n1, "reader", json.dumps(compose), "deployment: reader\nprotect: true\n"))
    assert "not covered: web needs the content of " + path in plan
