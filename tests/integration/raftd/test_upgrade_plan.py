# SPDX-License-Identifier: Apache-2.0
"""What raftd decides about a new major version of a database, and for whom.  The tests play schedd and the node."""
import time

import msgpack
import pytest

import lab_raftds
from lab_raftds import commit, fails
from lab_remote import Remote, issue

COMPOSE = "services: {db: {image: '%s', volumes: ['%s:/var/lib/postgresql/data']%s}}\nvolumes: {data: {}, other: {}}\n"
STAGED = 2 ** 32 - 1


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    made = lab_raftds.Cluster(tmp_path_factory.mktemp("one")).grow(1)
    made.nodes[0].rpc().call("backup.setup", env={"RESTIC_REPOSITORY": "/storage", "RESTIC_PASSWORD": "x"})
    yield made.nodes[0]
    made.stop()


class Shop:
    def __init__(self, node, name, image="postgres:15", overlay="", **first):
        self.node, self.name, self.overlay = node, name, "deployment: %s\n%s" % (name, overlay)
        self.apply(image, **first)
        node.rpc("runtimed").call("obs.put", key="/obs/node/n1/volumes",
                                  value=msgpack.packb({"named": ["jaco_%s_data" % name]}))

    def apply(self, image, source="data", more="", rpc=None, **options):
        return (rpc or self.node.rpc()).call("deploy.apply", jaco=self.overlay.encode(),
                                             compose=(COMPOSE % (image, source, more)).encode(), **options)

    def get(self, key):
        return msgpack.unpackb(self.node.rpc().call("kv.get", key=key)["entry"]["value"])

    def put(self, key, record):
        commit(self.node.rpc("schedd"), puts=[{"key": key, "value": msgpack.packb(record)}])

    def image(self):
        return self.get("/deployment/" + self.name)["services"][0]["image"]

    def switch(self, started):
        """The record of the operation afterwards."""
        number = started["upgrade"]["operation"]
        key = "/operation/%s/%d" % (self.name, number)
        self.put(key, {**self.get(key), "phase": "switch", "node": "n1", "from_node": "n1"})
        self.node.rpc("schedd").call("operation.switch", deployment=self.name, id=number)
        return self.get(key)


def test_files_take_effect_at_the_switch_in_the_name_of_their_author(node):
    shop = Shop(node, "shop")
    own = Remote(node, issue(node, "pipeline", deployments=["shop"]))
    fails("validation_failed", "--yes", shop.apply, "postgres:17", rpc=own)
    started = shop.apply("postgres:17", rpc=own, upgrade=True)
    assert shop.image() == "postgres:15"
    assert shop.apply("postgres:17")["upgrade"]["operation"] == started["upgrade"]["operation"]
    fails("conflict", "--cancel", shop.apply, "postgres:16", upgrade=True)
    fails("revision_not_found", "", node.rpc().call, "deploy.rollback", deployment="shop", to=STAGED)
    operation = shop.switch(started)
    assert (operation["phase"], operation["switched"], shop.image()) == ("watch", 2, "postgres:17")
    revision = shop.get("/revision/shop/2")
    assert (revision["author"], revision["volumes"]) == ("pipeline", {"data": operation["volumes"][0]["to"]})
    fails("validation_failed", "jaco rollback shop --to 1", node.rpc("schedd").call, "deploy.rollback",
          deployment="shop", undoes=2, discard=True)


def test_switch_that_is_refused_fails_the_operation_and_applies_nothing(node):
    shop = Shop(node, "late")
    started = shop.apply("postgres:17", more=", ports: ['5432:5432']", upgrade=True)
    Shop(node, "rival", more=", ports: ['5432:5432']")
    operation = shop.switch(started)
    assert (operation["phase"], operation.get("switched"), shop.image()) == ("failed", None, "postgres:15")


def test_only_existing_data_is_converted_and_only_by_an_apply(node):
    shop = Shop(node, "moved")
    for image, source in (("postgres:15.9", "data"), ("postgres:17", "other")):
        assert "upgrade" not in shop.apply(image, source, dry_run=True)
    fails("validation_failed", "only an apply",
          lambda: node.rpc().call("operation.submit", deployment="moved", kind="upgrade", part="db"))


def test_host_directory_is_converted_into_a_volume_but_not_by_a_confined_token(node):
    shop = Shop(node, "host", source="/srv/postgres")
    shop.put("/counter/host/db", {"next": 1, "home": "n1"})
    assert shop.apply("postgres:15", "other", dry_run=True)["left"]
    plan = shop.apply("postgres:17", "other", dry_run=True)
    assert plan["upgrade"]["data"] == "/srv/postgres" and not plan.get("left")
    fails("permission_denied", "--allow-privileged", shop.apply, "postgres:17", "other", upgrade=True,
          rpc=Remote(node, issue(node, "confined", deployments=["host"])))


def test_plan_names_the_last_backup_of_a_database_that_upgrades_in_place(node):
    shop = Shop(node, "wiki", "mariadb:10.11", "backup: {databases: [db]}")

    def effect(image):
        changes = shop.apply(image, dry_run=True)["changes"]
        return next(one["effect"] for one in changes if one["object"] == "service db")
    assert "which a rollback cannot undo, and it has no backup; set MARIADB_AUTO_UPGRADE=1" in effect("mariadb:11.4")
    shop.put("/cron/wiki/backup-db", {"deployment": "wiki", "job": "backup-db", "clock": "",
                                      "succeeded": int(time.time() - 3.5 * 3600) * 1000})
    assert "its last backup is 3h old" in effect("mariadb:11.4")
    assert "undo" not in effect("mariadb:10.11.9")


@pytest.mark.parametrize("log, backups", [({"saved": 1}, None), ({}, ["db"]), ({"saved": 1, "gap": True}, ["db"])])
def test_update_needs_no_dump_only_while_the_log_is_saved(node, log, backups):
    shop = Shop(node, "log%d" % len(log), "postgres:15.1", "protect: true")
    node.rpc("runtimed").call("obs.put", key="/obs/node/n1/archives", value=msgpack.packb(
        {"archives": [{"deployment": shop.name, "service": "db", **log}]}))
    assert shop.apply("postgres:15.2").get("backups") == backups
