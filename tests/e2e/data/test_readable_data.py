# SPDX-License-Identifier: Apache-2.0
"""An apply stops before a database gets files that it would not read."""
import json
import os
import re

import pytest

import lab
import lab_cluster
import lab_databases


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with lab_cluster.Cluster(count=1) as cluster:
        yield cluster.n1


def describe(host, name, image, **keys):
    service = {"image": image + ":test", "volumes": ["data:" + lab_databases.IMAGES[image].volumes[0]], **keys}
    return lab.write_manifest(host, name, json.dumps({"services": {"db": service}, "volumes": {"data": {}}}),
                              "deployment: %s\nservices: [{name: db, rollout: {monitor: 0s}}]\n" % name)


def test_redis_keeps_its_keys_when_it_gets_appendonly(host):
    def ask(*words):
        return host.do("exec", "queue/db", "--", "redis-cli", *words).strip()
    lab_databases.make_image(host.socket, "redis")
    host.apply(describe(host, "queue", "redis", expose=[6379], working_dir="/data"))
    assert ask("set", "order", "paid") == "OK"
    path = describe(host, "queue", "redis", expose=[6379], working_dir="/data", command="redis-server --appendonly yes")
    host.do(*re.search("would start empty.*`jaco (.*)`", host.try_apply(path).stderr)[1].split())
    lab.wait_for("the AOF", lambda: host.try_apply(path).returncode == 0)
    assert ask("get", "order") == "paid"


def test_directory_does_not_hide_files_that_were_just_written_to_the_volume_of_an_image(host):
    """The node's last survey has found that volume empty."""
    def write(*volumes):
        service = {"image": "mariadb:test", "entrypoint": ["sleep", "999"], "stop_signal": "SIGKILL",
                   "volumes": volumes, "healthcheck": {"disable": True}}
        return lab.write_manifest(host, "fresh", json.dumps({"services": {"app": service}}),
                                  "deployment: fresh\nservices: [{name: app, rollout: {monitor: 0s}}]\n")
    lab_databases.make_image(host.socket, "mariadb")
    host.apply(write())
    path = write("./files:/var/lib/mysql")
    assert "will stop" not in host.jaco("diff", path).stderr
    host.do("exec", "fresh/app", "--", "sh", "-c", "echo row >/var/lib/mysql/rows")
    assert "leave its data in the anonymous volume" in host.try_apply(path).stderr
    host.delete("fresh")


@pytest.mark.parametrize("old, new", [("mysql", "mariadb"), ("mariadb", "mysql")])
def test_mysql_and_mariadb_do_not_get_each_others_files(host, old, new):
    keys = {"environment": {"MYSQL_ROOT_PASSWORD": "secret"}, "expose": [3306]}
    lab_databases.make_image(host.socket, old)
    host.apply(describe(host, old, old, **keys))
    assert "cannot open the files" in host.try_apply(describe(host, old, new, **keys)).stderr
    assert [row["image"] for row in host.replicas(old)] == [old + ":test"]
    host.delete(old)
