# SPDX-License-Identifier: Apache-2.0
"""The standby of a real PostgreSQL takes over from a lost node, and has every row that was acknowledged.

The tests share one database, and run in order."""
import json
import os
import signal
import subprocess

import pytest

from conditions import find_advised
from lab import JACO, at_end_of_test, begin, sh, wait_for
from test_standby_postgres import PSQL, running_shop


@pytest.fixture(scope="module")
def shop():
    with running_shop(3) as made:
        yield made


def test_standby_becomes_synchronous_without_a_restart_and_shows_no_password(shop):
    primary, standby = shop.wait_synchronous()
    shop.wait_commits(primary)
    wait_for("the replication", lambda: shop.sql(primary, "select sync_state from pg_stat_replication") == "sync")
    assert not shop.by.replicas("shop/db")[0].get("restarts")
    helper = shop.container(standby, is_standby=True)
    password = standby.exec(helper, "sh", "-c", "cat $PGDATA/jaco_standby/password")[1].strip().split(":")[-1]
    assert len(password) == 64
    shown = [sh("ps", "axeww"), json.dumps(standby.api.inspected()), standby.log("runtimed"), primary.log("runtimed"),
             shop.by.do("rpc", "kv.range", '{"prefix": "/obs/"}'), json.dumps(shop.records())]
    assert password not in "".join(shown)
    asked = shop.by.jaco("rpc", "standby.source",
                         json.dumps({"node": primary.name, "deployment": "shop", "id": 1, "started": 1}))
    assert "it is for nodes" in asked.stderr
    assert "standby-run" not in shop.by.do("logs", "shop/db")


def test_metric_and_report_on_a_lost_node_show_the_standby(shop):
    primary, standby = shop.wait_synchronous()
    wait_for("the metric", lambda: 'standby_lag_seconds{deployment="shop",service="db"} 0\n' in sh(
        *shop.by.enter("curl", "-s", "-m", "20", "http://127.0.0.1:7002/metrics")) + "\n")
    wait_for("the report", lambda: any(row["service"] == "db" and row.get("to") == standby.name for row in
                                       shop.by.get("status", "--without", primary.name)["replicas"]))


def kill_deployd_during_decision(pids):
    """@pids are those of the paused deployd of each host.  raftd makes a connection for each decision."""
    def count_waiting(host):
        return int(sh(*host.enter("ss", "-xlH", "src", host.root + "/run/deployd/*")).split()[2])

    wait_for("the request for the promotion", lambda: any(map(count_waiting, pids)))
    for pid in pids.values():
        os.kill(pid, signal.SIGKILL)


def test_standby_takes_over_after_a_power_cut_and_a_crash_of_deployd_and_no_row_is_lost(shop):
    primary, standby = shop.wait_synchronous()
    shop.by = standby
    shop.wait_commits(primary)
    shop.sql(primary, "select pg_create_logical_replication_slot('feed', 'pgoutput')")
    shop.cluster.each(lambda host: wait_for("the note", lambda: host.condition("logical_slots_at_risk")))
    assert "logical replication slots" in shop.by.do("promote", "shop/db", "--dry-run")
    shop.wait_synchronous(primary)
    paused = {host: host.pause("deployd") for host in shop.cluster if host is not primary}
    primary.power_cut()
    try:
        kill_deployd_during_decision(paused)
        shop.assert_nothing_lost(standby)
        wait_for("the note on the slot", lambda: shop.by.condition("logical_slots_dropped", name="shop/db"))
    finally:
        primary.power_on()


def test_old_primary_in_a_partition_acknowledges_nothing_that_is_lost(shop):
    """It needs an earlier takeover, since pg_rewind works only after a restart of the primary."""
    primary, standby = shop.wait_synchronous()
    shop.by = standby
    shop.wait_commits(primary)
    shop.wait_synchronous(primary)
    wait_for("the slot for pg_rewind", lambda: shop.sql(primary, "select count(*) from pg_replication_slots") == "2")
    assert_reused = shop.watch_reuse(primary, standby)
    # Without its runtimed and its watchdog, no fence stops the old primary.
    runtimed = primary.pause("runtimed")
    sh("sh", "-c", "rm -f %s/run/runtimed/permits/*" % primary.root)
    shop.cluster.wire.cut(primary.name)
    try:
        shop.wait_commits(standby)
        command = ["docker", "-H", "unix://" + primary.socket, "exec", shop.container(primary), *PSQL, "-c",
                   "/* late */ insert into rows(server) values ('late')"]
        late = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for("the commit to wait", lambda: shop.sql(
            primary, "select pid from pg_stat_activity where wait_event = 'SyncRep' and query like '/* late%'"))
    finally:
        shop.cluster.wire.mend()
        os.kill(runtimed, signal.SIGCONT)
    assert late.wait(120) != 0
    shop.assert_nothing_lost(standby)
    assert_reused()
    # The rewound data is complete, and lacks the rows that only the old primary had.
    assert standby.name + " becomes its standby" in shop.by.do("promote", "shop/db")
    shop.assert_nothing_lost(primary)
    assert shop.sql(primary, "select count(*) from rows where server = 'late'") == "0"


def test_resumed_primary_commits_alone_and_a_takeover_meanwhile_is_a_loss_that_can_be_opened(shop):
    primary, standby = shop.wait_synchronous()
    shop.by = standby
    shop.cluster.wire.cut(primary.name)
    try:
        advice = wait_for("the advice", lambda: find_advised(primary.condition("quorum_lost"), "jaco node resume"))
        primary.do(*advice[1:])
        wait_for("the database", lambda: shop.container(primary))
        shop.sql(primary, "insert into rows(server) values ('alone')")
        shop.wait_commits(standby)
        primary.engine.send_signal(signal.SIGSTOP)  # so the old database still runs when the advice is followed
        at_end_of_test.append(lambda: primary.engine.send_signal(signal.SIGCONT))
    finally:
        shop.cluster.wire.mend()
    command = wait_for("the alarm", lambda: find_advised(standby.condition("writes_lost", "shop"), "jaco loss open"))
    opening = begin(*standby.enter(JACO, "--root", standby.root, *command[1:]), stderr=subprocess.PIPE, text=True)
    assert opening.stderr.readline().startswith("waiting: ")
    primary.engine.send_signal(signal.SIGCONT)
    errors = opening.communicate(timeout=300)[1]
    assert opening.returncode == 0, errors
    query = *PSQL, "-h", "127.0.0.1", "-c", "select count(*) from rows where server = 'alone'"
    assert wait_for("the old copy", lambda: standby.do("exec", command[-1] + "/db", "--", *query)) == "1\n"
    shop.wait_synchronous(standby)
