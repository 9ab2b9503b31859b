# SPDX-License-Identifier: Apache-2.0
"""point_in_time with a real PostgreSQL.  The tests share one database, and run in order.

JACO_LOG_RESTORES=50 adds the long ones, with that many restores to random times (JACO_LOG_SEED)."""
import glob
import json
import os
import random
import re
import shutil
import subprocess
import tempfile

import msgpack
import pytest

import lab
import lab_backup
import waiting
from lab import wait_for
from lab_cluster import Cluster
from lab_dashboard import chromium, click, dialog, go, open_dashboard
from lab_log import LOGIN, PATIENCE_S, Shop, format_time, now, parse_time, wait_spans
from test_backup_storage import restic

pytestmark = pytest.mark.newer_engine
RESTORES = int(os.environ.get("JACO_LOG_RESTORES", "0"))
ARCHIVE = " -c, archive_mode=on,"   # without a command, so nothing is ever archived


@pytest.fixture(scope="module")
def shop():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=3 if RESTORES else 1, config="unreachable_after: 5s\n") as cluster:
        shop = Shop(cluster)
        shop.compose = shop.compose.replace("[postgres,", "[postgres," + ARCHIVE)
        shop.apply()
        shop.wait_saved(1)
        yield shop


def snapshots(shop, tag):
    return json.loads(restic(shop.by, shop.recovery, "snapshots", "--no-lock", "--json", "--tag", tag).stdout)


def test_state_before_a_dropped_database_is_restored_beside_the_current_one(shop):
    shop.write(300)     # several segments
    shop.sql("create database other")
    shop.run("psql", "-d", "other", "-c", "create table kept as select 42")
    shop.sql("create subscription feed connection 'host=/none' publication rows with (connect = false)",
             "alter subscription feed enable")
    expected, before = shop.tokens(), now()
    shop.sql("drop database other")
    shop.write()
    saved = shop.report()["saved"]
    shop.by.kill("runtimed")    # as after a switch, the node has yet to report what is saved
    wait_for("the new report", lambda: (report := shop.report()) and report.get("saved") != saved, PATIENCE_S)
    shop.by.do("backup", "restore", "shop/db", "--at", format_time(before), "--as", "before", "--wait")
    assert shop.tokens("before") == expected < shop.tokens()
    assert shop.run("psql", "-At", "-d", "other", "-c", "table kept", deployment="before") == "42"
    assert shop.sql("show max_slot_wal_keep_size", deployment="before") == "-1"
    assert shop.sql("select subenabled from pg_subscription", "show archive_mode",
                    "select setting from pg_file_settings where name = 'archive_mode'",
                    deployment="before").split() == ["f", "off", "off"]
    shop.sql("alter subscription feed disable")
    shop.by.do("delete", "before", "--volumes", "--yes", "--wait")


def test_log_continues_after_a_restart_and_the_list_shows_the_release(shop):
    shop.write()
    shop.compose = shop.compose.replace("POSTGRES_USER", "RELEASE: second\n      POSTGRES_USER")
    shop.compose = shop.compose.replace(ARCHIVE, "")
    shop.apply()
    wait_spans(shop.by, lambda spans: spans[0]["releases"][-1]["revision"] == 2)
    assert len(shop.spans()) == len(snapshots(shop, "shop/db:base")) == 1
    assert re.search(r"any time from .* to .*\n  .* revision 2", shop.by.do("backup", "list", "shop/db"))
    assert snapshots(shop, "shop/db") == []     # all that older versions look at


def test_log_counts_as_a_backup_before_the_first_dump(shop):
    assert msgpack.unpackb(shop.by.call("kv.get", key="/expected/shop/db")["entry"]["value"])["saved"]


def test_dashboard_lists_the_span_with_its_release(shop):
    with open_dashboard("--root", shop.by.root) as address, chromium() as page:
        go(page, address, "shop/volumes", "database")
        click(page, "Restore shop/db")
        wait_for("the span", lambda: re.search(
            r"jaco backup restore shop/db --at TIME:\s+.*\d:\d\d to .*\d:\d\d\n(.*\n)?.*\d: revision 2", dialog(page)))
        assert "no backup" not in dialog(page)      # it has no dump yet


def test_drill_replays_the_log(shop):
    assert "replayed the log" in shop.by.do("backup", "drill", "shop/db")   # which is all that it has so far
    shop.by.do("backup", "run", "shop/db")
    assert re.search(r"replayed the log in \d+s: 1 database, 1 table", shop.by.do("backup", "drill", "shop/db"))


def test_manual_recovers_with_restic_and_postgresql_alone(shop):
    with open(lab.TOP + "/man/jaco-data.7") as f:
        script = re.search(r"^set -a; \. ~.*?(?=^\.Ed)", f.read(), re.M | re.S)[0].replace("\\e", "\\")
    expected, before = shop.tokens(), now()
    shop.write()
    shop.save_now()
    base = snapshots(shop, "shop/db:base")[-1]
    programs = sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1]
    with tempfile.TemporaryDirectory() as home:
        os.makedirs(home + "/.config/jaco")
        shutil.copytree(shop.storage, home + "/storage")
        shutil.copy(lab_backup.RESTIC, home)
        with open(shop.recovery) as source, open(home + "/.config/jaco/prod.recovery", "w") as f:
            f.write(source.read().replace(shop.storage, home + "/storage"))
        lab.sh("chown", "-R", "nobody", home)
        server = subprocess.Popen(
            ["sh", "-ec", script.replace("postgres -D", "exec postgres -h '' -D").replace("-k /tmp", "-k " + home)],
            cwd=home, user="nobody", env={
                "HOME": home, "PATH": "%s:%s:/usr/bin" % (home, programs), "BASE": base["short_id"],
                "SERIES": next(tag for tag in base["tags"] if "=" in tag), "AT": format_time(before)})
        try:
            assert expected == set(wait_for("the recovery", lambda: subprocess.run(
                [programs + "/psql", "-At", "-h", home, "-U", "shop", "-c", "select token from rows"],
                env={"PGPASSWORD": "tiger"}, capture_output=True, text=True, check=True).stdout).split())
        finally:
            server.terminate()
            server.wait()


def test_failing_storage_is_reported_and_lost_log_starts_a_new_span(shop):
    shop.sql("alter system set max_slot_wal_keep_size = '2MB'", "select pg_reload_conf()")
    os.rename(shop.storage + "/config", shop.storage + "/away")
    shop.host().kill("runtimed")
    wait_for("the fault", lambda: shop.by.condition("log_not_saved", name="shop/db"), PATIENCE_S)
    refused = shop.by.jaco("delete", "shop", "--volumes")
    assert refused.returncode != 0 and "may be in no backup" in refused.stdout + refused.stderr, refused
    lost = now()
    shop.sql("create table large as select md5(g::text) from generate_series(1, 100000) g", "drop table large",
             "checkpoint", "select pg_switch_wal()", "checkpoint", "alter system reset max_slot_wal_keep_size",
             "select pg_reload_conf()")
    os.rename(shop.storage + "/away", shop.storage + "/config")
    waiting.wait_for("the gap", lambda: shop.report().get("gap"), PATIENCE_S, pause=0.05, not_yet=lab.NOT_YET)
    shop.wait_saved(lost)
    new, old = shop.spans()
    assert parse_time(old["until"]) <= lost < parse_time(new["time"]) + 1000
    assert not shop.by.condition("log_not_saved") and not shop.by.condition("log_gap")
    refused = shop.by.jaco("backup", "restore", "shop/db", "--at", format_time(lost))
    assert refused.returncode != 0 and "does not cover" in refused.stdout


def test_lost_volume_is_restored_to_the_end_of_the_log(shop):
    shop.write()
    expected = shop.tokens()
    shop.save_now()
    host = shop.host()
    volume, = (row["volume"] for row in shop.by.get("volume", "list", "shop") if row.get("used_by"))
    shop.by.do("stop", "shop", "--wait")
    wait_for("the removal", lambda: lab.sh("docker", "-H", "unix://" + host.socket, "volume", "rm", volume))
    shop.by.do("start", "shop")
    wait_for("the alarm", lambda: shop.by.condition("data_missing", name="shop/db"))
    shop.by.do("backup", "restore", "--missing", "--yes", "--wait")
    assert shop.tokens() == expected
    wait_spans(shop.by, lambda spans: len(spans) == 3)
    assert not shop.report().get("gap")


def test_deleted_volume_is_restored_from_a_span_that_began_after_the_dump(shop):
    """A client commits until the server goes away, and has written down each row that was acknowledged."""
    shop.wait_saved(1)
    container, = (c for c in shop.by.containers(jaco__replica_id="shop-db-0") if c["State"] == "running")
    client = subprocess.Popen(
        ["docker", "-H", "unix://" + shop.by.socket, "exec", "-i", container["Id"], *LOGIN, "psql", "-qAt"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    client.stdin.write("insert into rows(filler) values ('late') returning token \\watch 0.02\n")
    client.stdin.flush()
    first = client.stdout.readline()
    assert "warning" not in shop.by.do("delete", "shop", "--volumes", "--yes", "--wait")
    expected = set((first + client.communicate()[0]).split())
    shop.apply()
    wait_spans(shop.by, lambda spans: len(spans) == 4)     # the last is that of the empty database
    shop.by.do("backup", "restore", "--missing", "--yes", "--wait")
    assert len(expected) > 10 and expected <= shop.tokens()
    wait_spans(shop.by, lambda spans: len(spans) == 5)


def write_beyond_a_round(shop):
    """Some of the rows are saved, and the last ones are not."""
    start = now()
    wait_for("a round", lambda: shop.write(5) or shop.report().get("saved", 0) > start, PATIENCE_S)
    for _ in range(5):
        shop.write(5)
    print(shop.report(), shop.spans())


def promote_before_the_log_is_saved(shop):
    """The new primary makes a checkpoint while only it has the last segments of the old one."""
    os.rename(shop.storage + "/config", shop.storage + "/away")
    for _ in range(2):
        shop.write(5)
        shop.sql("select pg_switch_wal()")
    shop.by.do("promote", "shop/db")
    shop.sql("checkpoint")
    os.rename(shop.storage + "/away", shop.storage + "/config")
    wait_for("the end of the setting", lambda: shop.sql("show wal_keep_size") == "0", 2 * PATIENCE_S)


if RESTORES:
    def test_idle_database_sends_nothing(shop):
        def files():
            return sorted(glob.glob(shop.storage + "/snapshots/*"))

        def is_quiet():
            before = files()
            shop.wait_saved(now() + 30000)
            return files() == before
        wait_for("a round without a snapshot", is_quiet, 900)

    def test_random_times_across_a_promotion_a_move_and_a_restore(shop):
        seed = int(os.environ.get("JACO_LOG_SEED", random.randrange(10000)))
        print("JACO_LOG_SEED=%d" % seed)
        shop.apply(standby="true")
        wait_for("the standby", lambda: shop.by.get("status", "shop")["standbys"][0]["state"] == "synchronous", 120)
        count, start = len(shop.spans()), now()
        write_beyond_a_round(shop)
        promote_before_the_log_is_saved(shop)
        wait_for("the standby", lambda: shop.by.get("status", "shop")["standbys"][0]["state"] == "synchronous", 120)
        write_beyond_a_round(shop)
        primary = shop.host()
        shop.by = next(host for host in shop.cluster if host is not primary)
        primary.power_cut()
        wait_for("the takeover", lambda: shop.host() is not primary, 120)
        write_beyond_a_round(shop)
        primary.power_on()
        shop.cluster.wait_state(primary.name, "ready")
        shop.apply()
        shop.by.do("volume", "move", "shop/data", next(h.name for h in shop.cluster if h is not shop.host()), "--yes")
        write_beyond_a_round(shop)
        first, end = shop.commits(), now()
        assert len(shop.spans()) == count
        shop.by.do("backup", "restore", "shop/db", "--at", format_time((start + end) // 2), "--yes", "--wait")
        wait_for("a new span", lambda: len(shop.spans()) > count, PATIENCE_S)
        again = now()
        write_beyond_a_round(shop)
        eras, choose = [(start, end, first)] * 2 + [(again, now(), shop.commits())], random.Random(seed)
        for _ in range(RESTORES):
            since, until, commits = choose.choice(eras)
            ms = choose.randint(since, until)
            assert shop.tokens_at(ms) == {token for token, at in commits.items() if at <= ms}, format_time(ms)
            print(format_time(ms), "is exact")


def test_without_any_span_the_time_of_the_dump_is_named(shop):
    shop.by.do("stop", "shop", "--wait")
    for base in snapshots(shop, "shop/db:base"):
        os.remove(shop.storage + "/snapshots/" + base["id"])
    refused = shop.by.jaco("backup", "restore", "shop/db", "--at", format_time(now()))
    assert refused.returncode != 0 and "The latest state before it is of" in refused.stdout, refused


def test_without_the_setting_the_slot_and_the_limit_are_removed(shop):
    """Neither the image nor the path tells that this is PostgreSQL."""
    lab.sh("docker", "-H", "unix://" + shop.by.socket, "tag", "postgres:test", "store:test")
    shop.compose = shop.compose.replace("postgres:test", "store:test").replace("/var/lib/postgresql/data", "/srv")
    shop.database = "{service: db, type: postgres}"
    shop.apply()
    shop.by.do("start", "shop", "--wait")
    assert shop.sql("show max_slot_wal_keep_size") != "-1"
    shop.apply(backup="")
    wait_for("the cleanup", lambda: shop.sql("select count(*) from pg_replication_slots",
                                             "show max_slot_wal_keep_size").split() == ["0", "-1"])
    wait_for("restic's container to go", lambda: not shop.host().containers(jaco__service="backup-db") or all(
        c["State"] != "running" for c in shop.host().containers(jaco__service="backup-db")))
