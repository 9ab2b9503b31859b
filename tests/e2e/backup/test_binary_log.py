# SPDX-License-Identifier: Apache-2.0
"""point_in_time with a real MariaDB and MySQL.  The tests of each share one database, and run in order."""
import contextlib
import json
import re
import subprocess
import time

import msgpack
import pytest

import lab_backup
import lab_databases
from lab import Refused, wait_for, write_manifest
from lab_log import PATIENCE_S, format_time, now

pytestmark = pytest.mark.newer_engine
OVERLAY = """deployment: shop
protect: true
services: [{name: db, rollout: {monitor: 0s}}]
backup: {schedule: "0 0 29 2 *", drill: "0 0 29 2 *"%s}
"""
MIGRATION = """create table t{0}(id int primary key, v text); insert into t{0} values (1, 'a');
    alter table t{0} add w int default {0}; create user u{0} identified by 'x'; grant select on t{0} to u{0};
    insert into orders(item) values ('of {0}'); select {0};\n"""


class Shop:
    def __init__(self, host, image):
        self.host, self.image, self.command, self.variables = host, image, [], {}
        self.client = [image, "-uroot", "-h127.0.0.1", "-NB", "--unbuffered", "shop"]

    def apply(self, backup=""):
        db = {"image": self.image + ":test", "volumes": ["data:/var/lib/mysql"], "environment": {
            "MYSQL_ROOT_PASSWORD": "tiger", "MYSQL_DATABASE": "shop", "MYSQL_USER": "app", "MYSQL_PASSWORD": "old",
            **self.variables},
            "command": ["mariadbd" if self.image == "mariadb" else "mysqld", "--character-set-server=utf8mb4",
                        *self.command]}
        if self.image == "mariadb":     # Debian 13's has spaces
            db["command"].append("--version=10.11.99-MariaDB from Debian")
        compose = json.dumps({"services": {"db": db}, "volumes": {"data": {}}})
        done = self.host.jaco("apply", write_manifest(self.host, "shop", compose, OVERLAY % backup), "--wait")
        assert done.returncode == 0, done
        return done.stderr

    def container(self, deployment="shop"):
        container, = (c["Id"] for c in self.host.containers(jaco__replica_id=deployment + "-db-0")
                      if c["State"] == "running")
        return container

    def sql(self, text, deployment="shop"):
        def run(statements):
            code, out = self.host.exec(self.container(deployment), "env", "MYSQL_PWD=tiger", *self.client,
                                       "-e", statements)
            if code != 0:
                raise Refused(out)
            return [out.strip()]
        wait_for("the server", lambda: run("do 0"), PATIENCE_S)
        return run(text)[0]

    @contextlib.contextmanager
    def writer(self, script):
        """The script's output goes to a client until the block ends.  Yields the lines that the client prints."""
        said = []
        self.sql("do 0")
        process = subprocess.Popen(
            ["docker", "-H", "unix://" + self.host.socket, "exec", "-e", "MYSQL_PWD=tiger", self.container(),
             "sh", "-c", 'rm -f /tmp/end; i=0; until [ -e /tmp/end ]; do echo "$0" | sed "s/{0}/$i/g" || exit; '
             'sleep 0.3; i=$((i + 1)); done | "$@"', script, *self.client], stdout=subprocess.PIPE, text=True)
        said.append(process.stdout.readline().strip())
        yield said
        with contextlib.suppress(ValueError):   # the container may be gone
            self.host.exec(self.container(), "touch", "/tmp/end")
        said += process.communicate()[0].split()

    def state(self, deployment="shop"):
        tables = self.sql("show tables", deployment).split()
        return self.sql("checksum table %s; select user, table_name from mysql.tables_priv order by 1, 2;"
                        "select user from mysql.user order by 1" % ", ".join(tables), deployment)

    def report(self):
        entry = self.host.call("kv.get", key="/obs/node/%s/archives" % self.host.name)["entry"]
        return msgpack.unpackb(entry["value"])["archives"][0]

    def wait_saved(self, ms):
        wait_for("the log to be saved", lambda: self.report().get("saved", 0) >= ms, PATIENCE_S)

    def protection(self):
        row, = self.host.get("status", "shop", "--protection")
        return row


def end_of_second():
    """MariaDB dates a transaction by its second."""
    time.sleep(1.05)
    ms = now()
    time.sleep(1.05)
    return ms


@pytest.fixture(scope="module", params=["mariadb", "mysql"])
def shop(request):
    with lab_backup.running_host() as host:
        lab_databases.make_image(host.socket, request.param)
        lab_backup.set_up_storage(host, saves_state=False)
        yield Shop(host, request.param)


def test_protect_restarts_a_database_once_and_says_so(shop):
    shop.apply(", point_in_time: false")
    shop.sql("create table orders(id int auto_increment primary key, item text)")
    assert shop.protection()["backup"] == "dump"
    plain, shop.variables = shop.container(), {"MYSQL_HOST": "127.0.0.1"}     # as from a shared env_file
    assert "restarts once" in shop.apply()
    logged = shop.container()
    assert "restarts once" not in shop.apply() and plain != logged == shop.container()
    assert shop.protection()["backup"] == "dump and log"


def test_wrong_delete_is_undone_from_a_base_that_was_copied_during_migrations(shop):
    with shop.writer(MIGRATION):
        shop.wait_saved(now())
    shop.sql("flush logs; " * 10 + "insert into orders(item) values (repeat('x', 60000))")
    expected, before = shop.state(), end_of_second()
    shop.sql("delete from orders")
    damaged = shop.state()
    said = shop.host.do("backup", "restore", "shop/db", "--at", format_time(before), "--yes", "--wait")
    assert "does not cover" not in said and shop.state() == expected != damaged, said
    shop.host.do("backup", "restore", "shop/db", "--undo", "--yes", "--wait")
    assert shop.state() == damaged


def test_drill_replays_the_log_and_the_saved_part_is_purged(shop):
    shop.wait_saved(now())
    assert re.search(r"replayed the log in \d+s: 1 database", shop.host.do("backup", "drill", "shop/db"))
    assert len(shop.sql("show binary logs").splitlines()) == 1


def test_deleted_volume_is_restored_with_every_acknowledged_row(shop):
    with shop.writer("insert into orders(item) values ('late'); select last_insert_id();\n") as acknowledged:
        assert "warning" not in shop.host.do("delete", "shop", "--volumes", "--yes", "--wait")
    shop.variables = {}
    shop.apply()
    shop.host.do("backup", "restore", "--missing", "--yes", "--wait")
    assert acknowledged and set(acknowledged) <= set(shop.sql("select id from orders").split())


def test_server_with_its_own_replication_keeps_its_dumps(shop):
    shop.command = ["--server-id=7"]
    shop.apply()
    wait_for("the reason", lambda: "no log: the server has the option server-id" in shop.protection().get("note", ""))
    assert shop.protection()["backup"] == "dump" and not shop.host.condition("log_not_saved")
    assert shop.sql("select @@init_file") == "NULL"
    shop.host.do("backup", "run", "shop/db")
    assert "replayed" not in shop.host.do("backup", "drill", "shop/db")
    shop.apply(", point_in_time: 7d")
    wait_for("the alarm", lambda: shop.host.condition("log_not_saved", name="shop/db"), PATIENCE_S)
