# SPDX-License-Identifier: Apache-2.0
"""A restore survives the loss of its data, and can be taken back.  The tests share one database, and run in order."""
import os
import re
import subprocess

import pytest

from lab import wait_for, write_manifest
from lab_cluster import Cluster
from lab_log import LOGIN, Shop, format_time, now
from test_backup_storage import leave_lock
from test_expected_data import COMPOSE, OVERLAY, remove_volume
from test_point_in_time import snapshots

pytestmark = pytest.mark.newer_engine


@pytest.fixture(scope="module")
def shop():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=1) as cluster:
        shop = Shop(cluster)
        shop.apply(backup="point_in_time: 7d, drill: off")
        shop.wait_saved(1)
        yield shop


def restore_missing(host, name):
    host.do("start", name)
    wait_for("the alarm", lambda: host.condition("data_missing", name))
    host.do("backup", "restore", "--missing", name, "--yes", "--wait")


def test_undo_has_every_row_that_the_replaced_database_acknowledged(shop):
    shop.write()
    early, before = shop.tokens(), now()
    container, = shop.by.containers(jaco__replica_id="shop-db-0")
    client = subprocess.Popen(
        ["docker", "-H", "unix://" + shop.by.socket, "exec", "-i", container["Id"], *LOGIN, "psql", "-qAt"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    client.stdin.write("insert into rows(filler) values ('late') returning token \\watch 0.05\n")
    client.stdin.flush()
    assert "no record of one" in shop.by.jaco("backup", "restore", "shop/db", "--undo", "--yes").stderr
    said = shop.by.do("backup", "restore", "shop/db", "--at", format_time(before), "--yes", "--wait")
    late = set(client.communicate()[0].split())
    assert shop.tokens() == early and "jaco backup restore shop/db --undo" in said
    shop.by.do("backup", "restore", "shop/db", "--undo", "--yes", "--wait")
    assert late and early | late <= shop.tokens()


def test_dropped_table_stays_restored_without_the_next_base_backup(shop):
    shop.wait_saved(1)
    expected, before, bases = shop.tokens(), now(), snapshots(shop, "shop/db:base")
    shop.sql("drop table rows")
    shop.by.do("backup", "restore", "shop/db", "--at", format_time(before), "--yes", "--no-wait")
    assert len(snapshots(shop, "shop/db.restored")) == 3
    assert shop.tokens() == expected
    remove_volume(shop.by, "shop")
    for base in snapshots(shop, "shop/db:base")[len(bases):]:
        os.remove(shop.storage + "/snapshots/" + base["id"])
    restore_missing(shop.by, "shop")
    assert shop.tokens() == expected


def test_offered_time_has_a_file_for_each_row_also_after_new_backups(shop):
    def upload():
        shop.write(2)
        shop.by.do("exec", "shop/web", "--", "touch", *("/data/" + token for token in shop.tokens()))

    def files():
        return set(shop.by.do("exec", "shop/web", "--", "ls", "/data").split())
    shop.compose = shop.compose.replace("volumes: {data: {}}", (
        "  web: {image: 'jaco/test:1', entrypoint: [], command: [kit, pause], volumes: ['uploads:/data']}\n"
        "volumes: {data: {}, uploads: {}}"))
    shop.apply(backup="point_in_time: 7d, drill: off, volumes: [uploads]")
    shop.sql("drop table if exists rows")
    shop.save_now()
    upload()
    expected = shop.tokens()
    shop.by.do("backup", "run", "shop/uploads")
    upload()
    said = shop.by.do("backup", "restore", "shop", "--at", "now", "--yes", "--wait")
    assert "shop/db: data of" in said and "shop/uploads: data of" in said and shop.tokens() > files()
    shop.by.do("backup", "run", "shop")
    said = shop.by.do(*said.split("run: jaco ")[-1].split(), "--yes", "--wait")
    assert shop.tokens() == files() == expected and "differ in age" not in said


def test_update_is_taken_back_with_its_rows_and_files(shop):
    def read():
        return shop.tokens(), set(shop.by.do("exec", "shop/web", "--", "ls", "/data").split())
    shop.wait_saved(1)
    shop.write(2)
    shop.by.do("backup", "run", "shop/uploads")
    before = read()
    shop.by.api.call("POST", "/images/postgres:test/tag?repo=postgres&tag=next")
    shop.compose = shop.compose.replace("jaco/test:1", "jaco/test:2").replace("postgres:test", "postgres:next")
    shop.apply(backup="point_in_time: 7d, drill: off, volumes: [uploads]")
    shop.sql("alter table rows add column converted text")
    shop.write(2)
    shop.by.do("exec", "shop/web", "--", "touch", "/data/converted")
    said = shop.by.do("rollback", "shop", "--with-data", "--yes", "--wait")
    assert read() == before and "converted" not in shop.sql("\\d rows") and "(its log)" in said


def remove_locks(shop):
    for name in os.listdir(shop.storage + "/locks"):
        os.unlink(shop.storage + "/locks/" + name)


def test_shared_lock_neither_delays_nor_clutters_a_backup_with_stop(shop):
    shop.wait_saved(1)      # the restore has begun a new log
    shop.by.do("stop", "shop", "--wait")
    shop.by.apply(write_manifest(shop.by, "still", COMPOSE % "data", OVERLAY % ("still", "{name: data, stop: true}")))
    leave_lock(shop.by, shop.recovery, 0, exclusive=False)
    said = shop.by.do("backup", "run", "still")
    remove_locks(shop)
    assert "lock" not in said


def test_restore_from_storage_with_an_exclusive_lock_warns_is_recorded_later_and_taken_back_as_advised(shop):
    shop.by.do("exec", "still/db", "--", "touch", "/data/later")
    leave_lock(shop.by, shop.recovery, 0)
    said = shop.by.do("backup", "restore", "still", "--wait")     # a script is not asked
    assert "no record of this restore" in said and "unlock" not in said
    assert shop.by.condition("restore_unrecorded", "still")
    remove_locks(shop)
    wait_for("the record", lambda: not shop.by.condition("restore_unrecorded", "still"))
    assert snapshots(shop, "still/data.restored")

    assert "write its name as name:" in shop.by.jaco("loss", "open", "--as", "old", "still/data").stderr
    kept = re.search(r"jaco volume remove (\S+)", said)[1]
    compose = (COMPOSE % "data").replace("data: {}", "data: {name: %s}" % kept)
    shop.by.apply(write_manifest(shop.by, "still", compose, OVERLAY % ("still", "data")))
    assert "later" in shop.by.do("exec", "still/db", "--", "ls", "/data")
