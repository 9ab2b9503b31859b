# SPDX-License-Identifier: Apache-2.0
"""`standby: true` for a real PostgreSQL.  The tests share one database, and each leaves it with a synchronous standby.

A client on every node inserts rows all the time, and appends each acknowledged one to a file.
test_postgres_takeover.py has the tests that need a third node."""
import contextlib
import glob
import json
import os
import re
import signal
import time

import msgpack
import pytest

import lab_databases
from lab import COMMAND_S, JACO, Refused, begin, wait_for, write_manifest
from lab_cluster import Cluster

# As little as possible is at its default.  The database has 1 MB segments, and its data in a subdirectory.
# Root may read the data, but may neither change it nor signal the server.
COMPOSE = """services:
  db:
    image: postgres:%s
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_READ_SEARCH, FOWNER, SETGID, SETUID]
    command: [postgres, -c, port=5433, -c, wal_level=logical, -c, archive_mode=on,
              -c, "archive_command=touch $$PGDATA/archived.%%f"]
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD_FILE: /run/secrets/password
      POSTGRES_INITDB_ARGS: --auth=scram-sha-256
      DATA: /var/lib/postgresql/data/pg
      PGDATA: /var/lib/postgresql/data/pg
    secrets: [password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -p, "5433"], interval: 1h}
  client:
    image: postgres:test
    deploy: {mode: global}
    stop_signal: SIGKILL
    environment: {PGPASSWORD: tiger}
    volumes: ["%s:/acks"]
    entrypoint:
      - sh
      - -c
      - |
        while sleep 1; do
          printf '%%s\\n' "insert into rows default values returning server, token \\watch 0.2" |
            psql -qAt -F ' ' "host=db port=5433 user=shop connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1
              keepalives_interval=1" >>/acks/$$(hostname)
        done 2>/dev/null
secrets: {password: {file: ./password}}
volumes: {data: {}}
"""
OVERLAY = """deployment: shop
acme: off
services: [{name: db, standby: %s, rollout: {monitor: 0s}}, {name: client, rollout: {monitor: 0s}}]
"""
PSQL = ("env", "PGPASSWORD=tiger", "psql", "-qAt", "-v", "ON_ERROR_STOP=1", "-p", "5433", "-U", "shop")
STREAM = "select pid, backend_start from pg_stat_replication"


class Shop:
    def __init__(self, cluster):
        self.cluster, self.acks = cluster, cluster.n1.dir + "/acks"
        self.by = cluster.n1    # a node that has a majority
        self.tag = "test"       # of the database's image
        os.mkdir(self.acks)

    def apply(self, standby):
        path = write_manifest(self.by, "shop", COMPOSE % (self.tag, self.acks), OVERLAY % standby)
        with open(os.path.dirname(path) + "/password", "w") as f:
            f.write("tiger")
        self.by.apply(path)

    def records(self):
        found = self.by.call("kv.range", prefix="/standby/shop/")
        return [msgpack.unpackb(entry["value"]) for entry in found.get("entries", [])]

    def wait_record(self, what, holds):
        def look():
            records = [record for record in self.records() if not record.get("retired")]
            if len(records) != 1 or not holds(records[0]):
                raise ValueError(records)
            return records[0]
        try:
            return wait_for(what, look)
        except AssertionError as error:
            raise AssertionError(self.by.jaco("status").stdout) from error

    def wait_synchronous(self, primary=None):
        """(the node of the primary, that of the standby)"""
        record = self.wait_record("a synchronous standby", lambda r: r.get("synchronous") and not r.get("operation")
                                  and (not primary or r["from_node"] == primary.name))
        return getattr(self.cluster, record["from_node"]), getattr(self.cluster, record["node"])

    def container(self, host, is_standby=False):
        return [c for c in host.containers(jaco__service="db")
                if c["State"] == "running" and ("-standby-" in c["Labels"]["jaco.replica_id"]) == is_standby][0]["Id"]

    def run(self, host, *argv):
        def attempt():
            code, out = host.exec(self.container(host), "gosu", "server:server", *argv)
            if code != 0:
                raise Refused(out)
            return [out]
        return wait_for(" ".join(argv), attempt)[0]

    def sql(self, host, *statements):
        return self.run(host, *PSQL, *(word for statement in statements for word in ("-c", statement))).strip()

    def plant_old_cluster(self, host, standby):
        """What an upgrade leaves next to the data directory."""
        assert host.exec(self.container(host), "sh", "-c", "mkdir -p $PGDATA/../old/global && cd $PGDATA/../old && "
                         "touch -t 202001010000 global/pg_control postgresql.auto.conf") == (0, "")
        self.wait_partial(host, standby, True)

    def remove_old_cluster(self, host, standby):
        assert host.exec(self.container(host), "sh", "-c", "rm -r $PGDATA/../old") == (0, "")
        self.wait_partial(host, standby, False)

    def wait_partial(self, host, standby, is_partial):
        """Until @standby reports whether the volume on @host has other files."""
        def look():
            entry = standby.call("kv.get", key="/obs/node/%s/standbys" % standby.name)["entry"]
            return any(report.get("partial") for report in msgpack.unpackb(entry["value"])["standbys"]) == is_partial
        self.sql(host, "select pg_reload_conf()")       # otherwise, JACO looks only once a minute
        wait_for("the report on other files", look, 180)

    def watch_reuse(self, old, new):
        """Call it before a switch.  Returns a check that @old becomes synchronous, with the files that it had."""
        volume = self.wait_record("the record", lambda r: True)["volumes"][0]["from"]
        path = "%s/pg/%s" % (old.api.call("GET", "/volumes/" + volume)["Mountpoint"],
                             self.sql(old, "select pg_relation_filepath('pg_proc')"))
        kept = os.open(path, os.O_RDONLY)     # so that no new file gets its inode
        others = [host for host in self.cluster if host not in (old, new)]
        for host in others:
            self.by.do("node", "cordon", host.name)     # it would get the standby if @old is slow to return

        def check():
            assert self.wait_synchronous(new) == (new, old)
            assert os.path.samestat(os.fstat(kept), os.stat(path)), old.log("runtimed")
            os.close(kept)
            for host in others:
                self.by.do("node", "uncordon", host.name)
        return check

    def acknowledged(self):
        """Token -> address of the server, of every row that a client was told of."""
        rows = {}
        for path in glob.glob(self.acks + "/*"):
            with open(path) as f:
                rows.update(line.split()[::-1] for line in f if line.endswith("\n") and len(line.split()) == 2)
        return rows

    def wait_commits(self, host):
        """Rows that are inserted from now on are acknowledged by the database on @host."""
        earlier = set(self.sql(host, "select token from rows").split())
        networks = host.api.call("GET", "/containers/%s/json" % self.container(host))["NetworkSettings"]["Networks"]
        address = next(iter(networks.values()))["IPAddress"]
        wait_for("commits", lambda: [token for token, server in self.acknowledged().items()
                                     if server == address and token not in earlier])

    def assert_nothing_lost(self, host):
        self.wait_commits(host)
        acknowledged = set(self.acknowledged())
        assert not acknowledged - set(self.sql(host, "select token from rows").split())


@contextlib.contextmanager
def running_shop(nodes):
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(nodes, config="unreachable_after: 3s\n") as cluster:    # a shorter fence would stop the database
        lab_databases.make_image(cluster.n1.socket, "postgres")
        shop = Shop(cluster)
        shop.apply("true")
        shop.sql(getattr(cluster, cluster.where("shop/db")["shop-db-0"]),
                 "create table if not exists rows(token uuid default gen_random_uuid(),"
                 "server text default host(inet_server_addr()))")
        yield shop


@pytest.fixture(scope="module")
def shop():
    with running_shop(2) as made:
        yield made


def test_commits_resume_without_a_dead_standby_which_then_catches_up(shop):
    primary, standby = shop.wait_synchronous()
    before = shop.wait_record("the record", lambda r: True)
    helper = shop.container(standby, is_standby=True)
    runtimed = standby.pause("runtimed")
    try:
        standby.api.call("POST", "/containers/%s/kill" % helper)
        shop.wait_record("a new round", lambda r: r["round"] > before["round"] and not r.get("synchronous"))
        shop.wait_commits(primary)
    finally:
        os.kill(runtimed, signal.SIGKILL)
    shop.wait_record("the same standby", lambda r: r.get("synchronous") and r["id"] == before["id"])


def test_commits_stop_waiting_if_runtimed_loses_its_session_and_cannot_log_in(shop):
    primary, standby = shop.wait_synchronous()
    shop.plant_old_cluster(primary, standby)
    shop.sql(primary, r"\! sed -i '1i local all all reject\nhost all all 127.0.0.1/32 reject' $PGDATA/pg_hba.conf",
             "select pg_reload_conf(), pg_sleep(1)",
             "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'jaco'")
    try:
        shop.run(primary, "sh", "-c", "! grep jaco_round_ $PGDATA/postgresql.auto.conf")
        assert not shop.wait_record("the record", lambda r: True).get("synchronous")
    finally:
        shop.run(primary, "sh", "-c", "sed -i /reject$/d $PGDATA/pg_hba.conf; "
                 "kill -HUP $(head -n 1 $PGDATA/postmaster.pid)")
    shop.remove_old_cluster(primary, standby)


def assert_still_streams(shop, primary, standby, stream):
    """A setting that reaches the standby shows that the new daemons of both nodes have taken over."""
    mark = os.urandom(4).hex()
    shop.sql(primary, "alter system set event_source = 'm%s'" % mark, "select pg_reload_conf()")
    wait_for("the setting on the standby", lambda: mark in standby.exec(
        shop.container(standby, is_standby=True), "sh", "-c", "cat $PGDATA/jaco_standby/*.auto.conf")[1])
    assert shop.sql(primary, STREAM) == stream != ""


def test_restart_of_all_daemons_with_a_late_majority_stops_neither_primary_nor_standby(shop):
    primary, standby = shop.wait_synchronous()
    stream = shop.sql(primary, STREAM)
    others = [pid for host in shop.cluster for daemon, pid in host.pids().items()
              if daemon not in ("raftd", "wireguard-go") and (host, daemon) != (primary, "runtimed")]
    stores = [host.pause("raftd") for host in shop.cluster]
    try:
        primary.end("runtimed", signal.SIGTERM)
        end = time.monotonic() + 7      # without its permit, the primary would stop after 5 s
        for pid in others:
            os.kill(pid, signal.SIGTERM)
        wait_for("the time without a majority", lambda: time.monotonic() > end)
    finally:
        for pid in stores:
            os.kill(pid, signal.SIGKILL)
    assert_still_streams(shop, primary, standby, stream)
    shop.assert_nothing_lost(primary)


def test_adopted_standby_is_started_again_when_its_server_ends(shop):
    """The next test promotes an adopted one."""
    primary, standby = shop.wait_synchronous()
    stream = shop.sql(primary, STREAM)
    top = standby.api.call("GET", "/containers/%s/top" % shop.container(standby, is_standby=True))
    server, = (int(row[top["Titles"].index("PID")]) for row in top["Processes"]
               if re.match(r"\S*postgres -D /", row[-1]))
    os.kill(server, signal.SIGKILL)
    stream = wait_for("a new stream", lambda: (now := shop.sql(primary, STREAM)) != stream and now)
    shop.wait_synchronous()
    standby.kill("runtimed")
    assert_still_streams(shop, primary, standby, stream)


def test_drain_promotes_and_keeps_rows_and_settings_and_archives_a_new_timeline(shop):
    primary, standby = shop.wait_synchronous()
    shop.run(primary, "sh", "-c", "cd $PGDATA; echo key >'new key'; mkdir -p more; echo temp_buffers=9MB >more/a.conf; "
             "touch empty.conf; printf '%s\\n' \"include_dir 'more'\" \"include 'empty.conf'\" >>postgresql.conf")
    shop.sql(primary, "alter system set ssl_key_file = 'new key'", "alter system set work_mem = '7MB'",
             "select pg_reload_conf()")
    wait_for("the setting on the standby", lambda: standby.exec(
        shop.container(standby, is_standby=True), "sh", "-c",
        "cd $PGDATA; grep 7MB jaco_standby/*.auto.conf && grep ^include postgresql.conf && "
        "ls new?key */a.conf empty.conf")[0] == 0)
    assert "to its standby on " + standby.name in shop.by.do("node", "drain", primary.name, "--dry-run")
    assert_reused = shop.watch_reuse(primary, standby)
    shop.by.do("node", "drain", primary.name)
    shop.by.do("node", "uncordon", primary.name)
    assert shop.container(standby)
    shop.assert_nothing_lost(standby)
    assert shop.sql(standby, "show work_mem", "show temp_buffers").split() == ["7MB", "9MB"]
    assert shop.run(standby, "sh", "-c", "cat $PGDATA/new?key") == "key\n"
    shop.run(standby, "sh", "-c", "ls $PGDATA/archived.00000002.history")
    assert_reused()
    assert len([row for row in shop.by.get("get", "volumes", "shop") if "_data" in row["volume"]]) == 2


def test_standby_is_not_synchronous_if_commits_do_not_wait_and_is_still_promoted_without_loss(shop):
    primary, standby = shop.wait_synchronous()
    shop.plant_old_cluster(primary, standby)
    shop.sql(primary, "alter database shop set synchronous_commit = off")
    shop.wait_record("an asynchronous standby", lambda r: not r.get("synchronous"))
    shop.sql(primary, "select pg_terminate_backend(pid) from pg_stat_activity where query like 'insert%'")
    shop.wait_commits(primary)
    assert not shop.wait_record("the record", lambda r: True).get("synchronous")
    said = shop.by.do("promote", "shop/db")
    assert "shop/db is now on " + standby.name in said and "becomes its standby" not in said
    shop.assert_nothing_lost(standby)
    shop.sql(standby, "alter database shop reset synchronous_commit",
             "select pg_terminate_backend(pid) from pg_stat_activity where query like 'insert%'")


def test_standby_follows_a_new_image_and_its_forced_promotion_loses_no_row(shop):
    primary, standby = shop.wait_synchronous()
    before = shop.wait_record("the record", lambda r: True)
    shop.cluster.each(lambda host: host.api.call("POST", "/images/postgres:test/tag?repo=postgres&tag=next"))
    shop.tag = "next"
    shop.apply("true")
    wait_for("the new image", lambda: [c["Image"] for c in standby.containers(jaco__service="db")] == ["postgres:next"])
    shop.wait_commits(primary)
    shop.wait_record("the same standby", lambda r: r.get("synchronous") and r["id"] == before["id"])
    # It asks, and so fails, if a busy machine has made the standby asynchronous.
    wait_for("the promotion", lambda: shop.by.do("promote", "shop/db", "--force"))
    shop.assert_nothing_lost(standby)


def test_standby_keeps_its_copy_when_the_original_is_deleted(shop):
    primary, standby = shop.wait_synchronous()
    original = shop.wait_record("the record", lambda r: True)["volumes"][0]["from"]
    shop.by.do("stop", "shop", "--wait")
    assert [row["volume"] for row in shop.by.get("get", "volumes", "shop") if row.get("data_of") == "db"] == [original]
    primary.api.call("DELETE", "/volumes/" + original)
    shop.by.do("start", "shop")
    wait_for("a detached standby", lambda: "detached" in shop.by.jaco("status", "shop").stdout)
    shop.by.do("promote", "shop/db", "--yes")
    shop.assert_nothing_lost(standby)


def test_standby_takes_over_from_a_crashed_engine_and_no_row_is_lost(shop):
    """The old primary keeps running without its engine."""
    primary, standby = shop.wait_synchronous()
    shop.by = standby
    shop.wait_commits(primary)
    shop.wait_synchronous(primary)
    primary.stop_engine(signal.SIGKILL)
    try:
        wait_for("the takeover", lambda: shop.container(standby), 240)
        shop.assert_nothing_lost(standby)
    finally:
        primary.start_engine()


def test_old_primary_can_be_promoted_before_it_has_caught_up(shop):
    """One runtimed or the other is paused, so that it cannot rejoin."""
    old, new = shop.wait_synchronous()
    shop.wait_commits(old)
    acknowledged = set(shop.acknowledged())
    promotion = begin(*new.enter(JACO, "--root", new.root, "promote", "shop/db"))
    wait_for("the new primary", lambda: [c for c in new.containers(jaco__service="db")
                                         if "-standby-" not in c["Labels"]["jaco.replica_id"]], is_brief=True)
    paused = old.pause("runtimed")
    assert promotion.wait(COMMAND_S) == 0
    paused, resumed = new.pause("runtimed"), paused
    os.kill(resumed, signal.SIGCONT)
    wait_for("the plan", lambda: "would lose" in old.jaco("promote", "shop/db", "--force", "--dry-run").stdout)
    promotion = begin(*old.enter(JACO, "--root", old.root, "promote", "shop/db", "--force", "--yes"))
    shop.wait_record("the promotion", lambda r: r.get("operation") or r["from_node"] == old.name)
    os.kill(paused, signal.SIGCONT)
    assert promotion.wait(COMMAND_S) == 0
    shop.wait_commits(old)
    assert acknowledged <= set(shop.sql(old, "select token from rows").split())
    for path in glob.glob(shop.acks + "/*"):    # the rows of the meantime are lost
        os.truncate(path, 0)


def test_removed_standby_leaves_nothing_in_the_database(shop):
    primary, standby = shop.wait_synchronous()
    copy = shop.wait_record("the record", lambda r: True)["volumes"][0]["to"]
    shop.apply("false")
    wait_for("the end of the records", lambda: not shop.records())
    shop.assert_nothing_lost(primary)
    traces = """select current_setting('synchronous_standby_names'), (select count(*) from pg_replication_slots),
        (select count(*) from pg_file_settings where name = 'wal_log_hints'),
        (select count(*) from pg_roles where rolname ~ 'jaco'),
        (select count(*) from pg_hba_file_rules where user_name::text ~ 'jaco')"""
    wait_for("a database without traces", lambda: shop.sql(primary, traces) == "|0|0|0|0")
    wait_for("the end of the container", lambda: not standby.containers(jaco__service="db"))
    assert copy not in json.dumps(standby.api.call("GET", "/volumes"))
