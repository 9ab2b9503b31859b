# SPDX-License-Identifier: Apache-2.0
"""A new major version in the tag of a real PostgreSQL.  The tests share one database, which has a standby and backups.

A client inserts rows all the time, and appends each acknowledged one to a file.  JACO_ALL_POSTGRES=1 adds the versions
13 to 17, a host directory and the loss of a node."""
import json
import os
import subprocess

import msgpack
import pytest

import lab
import lab_backup
import lab_databases
import lab_log
import waiting
from lab import wait_for, write_manifest
from lab_cluster import Cluster
from lab_log import format_time, now

pytestmark = pytest.mark.newer_engine
IS_LONG = bool(os.environ.get("JACO_ALL_POSTGRES"))

COMPOSE = """services:
  db:
    image: postgres:%(major)d
    command: %(command)s
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    volumes: ["%(mount)s"]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1h}
  client:
    image: postgres:15
    stop_signal: SIGKILL
    environment: {PGPASSWORD: lion}
    volumes: ["%(acks)s:/acks"]
    entrypoint:
      - sh
      - -c
      - |
        while sleep 1; do
          printf '%%s\\n' "insert into rows default values returning token \\watch 0.2" |
            psql -qAt "host=db dbname=shop user=client connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1
              keepalives_interval=1" >>/acks/rows
        done 2>/dev/null
secrets: {password: {file: ./password}}
volumes: {data: {}}
"""
OVERLAY = """deployment: %s
acme: off
services:
  - {name: db, standby: %s, rollout: {monitor: 0s}}
  - {name: client, placement: hosts, hosts: [n1], rollout: {monitor: 0s}}
"""
BACKUP = 'backup: {schedule: "0 0 29 2 *", drill: off, databases: [db], point_in_time: 7d}\n'
OLD_MOUNT, NEW_MOUNT = "data:/var/lib/postgresql/data", "data:/var/lib/postgresql"
SCHEMA = ("create role client login password 'lion'", "create extension citext",
          "create table rows(token uuid primary key default gen_random_uuid(), note citext default 'a')",
          "grant all on rows to client", "alter system set work_mem = '7MB'",
          "create role admin superuser", "create role staff", "grant staff to client granted by admin")


class Shop:
    def __init__(self, cluster, name="shop", is_protected=True, command=("postgres",)):
        self.cluster, self.by, self.name, self.command = cluster, cluster.n1, name, json.dumps(command)
        self.acks = "%s/acks-%s" % (self.by.dir, name)
        self.overlay = OVERLAY % (name, str(is_protected).lower()) + BACKUP * is_protected
        os.mkdir(self.acks)

    def write(self, major, mount=OLD_MOUNT):
        compose = COMPOSE % {"major": major, "mount": mount, "acks": self.acks, "command": self.command}
        path = write_manifest(self.by, self.name, compose, self.overlay)
        with open(os.path.dirname(path) + "/password", "w") as f:
            f.write("tiger")
        return path

    def create(self, major, mount=OLD_MOUNT):
        self.by.apply(self.write(major, mount))
        self.sql(*SCHEMA)
        self.assert_complete(major)

    def upgrade(self, major, mount=OLD_MOUNT):
        return self.by.persist("apply", self.write(major, mount), "--yes", "--wait")

    def begin_upgrade(self, major):
        """Returns the command and the node of the database, while both versions run there."""
        host = self.host()
        command = lab.begin(*self.by.enter(lab.JACO, "--root", self.by.root, "apply", self.write(major), "--yes",
                                           "--wait"), stdout=subprocess.DEVNULL)
        waiting.wait_for("the conversion", lambda: [c["State"] for c in self.copies(host)] == ["running"] * 2,
                         lab.WAIT_S, pause=0.05, not_yet=lab.NOT_YET)
        return command, host

    def copies(self, host):
        return [c for c in host.containers(jaco__service="db", jaco__deployment=self.name)
                if c["Labels"]["jaco.replica_id"].startswith(self.name + "-db-run-")]

    def host(self):
        return wait_for("the database", lambda: self.cluster.container(self.name + "-db-0")[0])

    def records(self, kind):
        found = self.by.call("kv.range", prefix="/%s/%s/" % (kind, self.name))
        return [msgpack.unpackb(entry["value"]) for entry in found.get("entries", [])]

    def last_operation(self):
        return max((one for one in self.records("operation") if one["kind"] == "upgrade"), key=lambda one: one["id"])

    def sql(self, *statements):
        return wait_for("the answer of the database", lambda: [self.by.do(
            "exec", self.name + "/db", "--", "psql", "-qAt", "-U", "shop", "-v", "ON_ERROR_STOP=1",
            *(word for statement in statements for word in ("-c", statement)))])[0].strip()

    def acknowledged(self):
        with open(self.acks + "/rows") as f:
            return {line.strip() for line in f if len(line) == 37}

    def assert_complete(self, major):
        """That version takes new rows, and has all that were acknowledged."""
        wait_for("version %d" % major, lambda: self.sql("show server_version_num")[:2] == str(major))
        earlier = set(self.sql("select token from rows").split())
        wait_for("commits", lambda: os.path.exists(self.acks + "/rows") and self.acknowledged() - earlier)
        assert not self.acknowledged() - set(self.sql("select token from rows").split())

    def wait_standby(self):
        wait_for("a synchronous standby", lambda: any(
            one.get("synchronous") and not one.get("retired") for one in self.records("standby"))
            and self.sql("select sync_state from pg_stat_replication") == "sync")

    def wait_spans(self, count):
        lab_log.wait_spans(self.by, lambda spans: len(spans) >= count)

    def restore_copy(self, ms):
        """Returns what the command said, and the rows."""
        said = self.by.do("backup", "restore", self.name + "/db", "--at", format_time(ms), "--as", "copy", "--wait")
        rows = self.by.do("exec", "copy/db", "--", "psql", "-qAt", "-U", "shop", "-c", "select token from rows")
        self.by.do("delete", "copy", "--volumes", "--yes", "--wait")
        return said, set(rows.split())

    def volumes(self, host):
        return {one["Name"] for one in host.api.call("GET", "/volumes")["Volumes"]
                if one["Name"].startswith("jaco_%s_data" % self.name)}


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(3 if IS_LONG else 2, config="unreachable_after: 3s\n") as made:
        for major in range(13, 19) if IS_LONG else (15, 18):
            lab_databases.make_image(made.n1.socket, "postgres", major)
        made.each(lab_backup.make_image)
        lab_backup.set_up_storage(made.n1, saves_state=False)
        yield made


@pytest.fixture(scope="module")
def shop(cluster):
    made = Shop(cluster)
    made.create(15)
    made.wait_standby()
    made.wait_spans(1)
    made.dumped = made.acknowledged()
    made.by.do("backup", "run", "shop")
    made.before = now()
    return made


def test_nothing_changes_until_the_user_agrees(shop):
    container, path = shop.cluster.container("shop-db-0"), shop.write(18)
    plan = shop.by.get("diff", path)["upgrade"]
    assert (plan["service"], plan["from"], plan["to"], plan["node"]) == ("db", 15, 18, container[0].name)
    refused = shop.by.jaco("apply", path, "--wait")
    assert refused.returncode != 0 and "`jaco apply --yes`" in refused.stderr, refused
    assert "needs about " in refused.stdout
    assert not shop.records("operation") and shop.cluster.container("shop-db-0") == container


def test_old_database_continues_if_the_new_version_lacks_something(shop):
    shop.sql("create view checkpoints as select checkpoints_timed from pg_stat_bgwriter")
    host = shop.host()
    volumes = shop.volumes(host)
    failed = shop.upgrade(18)
    assert failed.returncode != 0 and "view public.checkpoints" in failed.stderr, failed
    shop.assert_complete(15)
    wait_for("the removal of the new volume", lambda: shop.volumes(host) == volumes)
    assert [row["number"] for row in shop.by.get("history", "shop")] == [1]
    shop.sql("drop view checkpoints")


def test_upgrade_survives_its_command_and_runtimed_and_loses_no_row(shop):
    command, host = shop.begin_upgrade(18)
    command.kill()
    host.end("runtimed")
    other = shop.by.persist("apply", shop.write(15))
    assert other.returncode != 0 and "`jaco apply shop/db --cancel`" in other.stderr, other
    shop.by.apply(shop.write(18))      # follows the upgrade, without asking again
    shop.assert_complete(18)
    assert shop.last_operation()["attempt"] == 2
    assert shop.by.get("get", "deployment", "shop")["previous"] == 1
    assert shop.sql("show work_mem", "select last_analyze is not null from pg_stat_user_tables") == "7MB\nt"
    assert "jaco_shop_data" in shop.volumes(host)


def test_standby_and_backups_follow_and_both_mounts_mean_the_same(shop):
    shop.wait_standby()
    container = shop.cluster.container("shop-db-0")
    shop.by.apply(shop.write(18, NEW_MOUNT))
    assert shop.cluster.container("shop-db-0") == container
    shop.by.do("backup", "run", "shop")
    assert "Dumped from database version 18" in shop.by.do("backup", "restore", "shop/db", "--output", "-")
    if IS_LONG:
        shop.by.do("promote", "shop/db", "--yes")
        shop.assert_complete(18)
        assert shop.host() is not container[0]


def test_log_continues_with_a_new_base_and_earlier_times_get_the_old_version(shop):
    shop.wait_spans(2)
    expected = shop.acknowledged()
    said, rows = shop.restore_copy(now())
    assert "restored to" in said and expected <= rows, said
    said, rows = shop.restore_copy(shop.before)
    assert "the copy gets PostgreSQL 15" in said and "restored to" in said and shop.dumped <= rows, said


def test_only_a_confirmed_rollback_returns_to_the_old_data(shop):
    outdated = shop.by.jaco("apply", shop.write(15), "--yes")
    assert outdated.returncode != 0 and "`jaco rollback shop --to 1`" in outdated.stderr, outdated
    unconfirmed = shop.by.jaco("rollback", "shop", "--to", "1")
    assert unconfirmed.returncode != 0 and "--yes" in unconfirmed.stderr, unconfirmed
    shop.assert_complete(18)
    rows = shop.sql("select token from rows").split()
    shop.by.do("rollback", "shop", "--to", "1", "--yes", "--wait")
    assert shop.sql("show server_version_num")[:2] == "15"
    kept = set(shop.sql("select token from rows").split())
    assert rows[0] in kept and rows[-1] not in kept
    os.truncate(shop.acks + "/rows", 0)
    shop.assert_complete(15)


if IS_LONG:
    def test_cancelled_upgrade_changes_nothing(shop):
        shop.wait_standby()
        command, _ = shop.begin_upgrade(17)
        shop.by.do("apply", "shop/db", "--cancel")
        assert command.wait(lab.WAIT_S) != 0
        shop.assert_complete(15)

    def test_upgrade_starts_again_after_a_power_cut(shop):
        if shop.host() is shop.by:
            shop.wait_standby()
            shop.by.do("promote", "shop/db", "--yes")
        shop.wait_standby()
        command, host = shop.begin_upgrade(16)
        host.power_cut()
        host.power_on()
        if command.wait(lab.COMMAND_S) != 0:    # its standby took over first
            shop.assert_complete(15)
            assert shop.upgrade(16).returncode == 0
        shop.assert_complete(16)

    def test_standby_takes_over_if_the_node_is_lost_during_an_upgrade(shop):
        shop.wait_standby()
        while shop.host() is shop.by:
            shop.by.do("promote", "shop/db", "--yes")
            shop.wait_standby()
        command, host = shop.begin_upgrade(17)
        host.power_cut()
        assert command.wait(lab.COMMAND_S) != 0
        shop.assert_complete(16)
        host.power_on()
        done = shop.upgrade(17)
        assert done.returncode == 0, done
        shop.assert_complete(17)

    def test_every_version_from_a_host_directory_to_the_new_mount(cluster):
        shop = Shop(cluster, "years", is_protected=False)
        directory = shop.by.dir + "/pgdata:/var/lib/postgresql/data"
        shop.create(13, directory)
        refused = shop.upgrade(14, directory)
        assert refused.returncode != 0 and "named volume" in refused.stderr, refused
        for major in range(14, 19):
            done = shop.upgrade(major, OLD_MOUNT if major < 18 else NEW_MOUNT)
            assert done.returncode == 0, done
            print(done.stdout)
            shop.assert_complete(major)
        shop.sql("set role client", "create table made_as_in_version_13()")
