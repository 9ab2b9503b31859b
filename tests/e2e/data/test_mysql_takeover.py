# SPDX-License-Identifier: Apache-2.0
"""The standbys of a real MariaDB and MySQL have every row that was acknowledged.

The tests share both databases, and run in order."""
import contextlib
import os
import signal
import subprocess

import pytest

from lab import begin, wait_for
from lab_mysql import running_shop


# The tail alone has these.  The rows of a MEMORY table are in no copy.
LATE = """flush logs; create user late identified by 'x'; update cache set v = 2;
    alter table kept engine = InnoDB; insert into kept values (3)"""


@pytest.fixture(scope="module")
def shop():
    """Without a name, the log gets that of the host, which differs in the replay."""
    with running_shop(options=["--log-bin"]) as made:
        yield made


@contextlib.contextmanager
def without_runtimed(host):
    """No pass runs meanwhile."""
    runtimed = host.pause("runtimed")
    try:
        yield
    finally:
        os.kill(runtimed, signal.SIGCONT)


def test_takeover_after_a_power_cut_loses_no_row_and_reuses_no_key(shop):
    for name in shop.names:
        shop.sql(shop.cluster.n1, name, "create table cache(v int) engine = MEMORY; create table kept like cache;"
                                        "insert into cache values (1)")
    primary, standby = shop.wait_synchronous()
    assert [shop.protection()[name]["loss"] for name in shop.names] == ["nothing"] * 2
    with without_runtimed(standby):
        shop.wait_commits()
        for name in shop.names:
            shop.sql(primary, name, LATE)
        primary.power_cut()
    try:
        shop.assert_nothing_lost(standby)
    finally:
        primary.power_on()
    for name in shop.names:
        assert shop.sql(standby, name, "select user from mysql.user where user = 'late'; select v from kept;"
                                       "show replica status").split() == ["late", "3"]
    assert shop.wait_synchronous(standby) == (standby, primary) and not shop.by.condition("writes_lost")


def test_primary_without_its_standby_acknowledges_nothing_even_as_it_stops(shop):
    """Without their runtimed, the databases get no new round.  The engine stops them as in a reboot."""
    primary, standby = shop.wait_synchronous()
    docker = "docker", "-H", "unix://" + primary.socket
    containers = [shop.container(primary, name) for name in shop.names]
    with without_runtimed(primary):
        shop.cluster.wire.cut(standby.name)
        late = [begin(*docker, "exec", container, *shop.client(name),
                      "insert into orders(token) values ('late'); select 1", stdout=subprocess.PIPE,
                      stderr=subprocess.DEVNULL)
                for name, container in zip(shop.names, containers)]
        for name in shop.names:
            wait_for("the commit to wait", lambda: shop.sql(
                primary, name, "select id from information_schema.processlist where info like 'insert%late%'"))
        subprocess.run([*docker, "stop", "--time", "4", *containers], check=True, stdout=subprocess.DEVNULL)
        assert [one.communicate(timeout=60)[0] for one in late] == [b""] * 2
    shop.wait_records("a new round", lambda record: not record.get("synchronous"))
    shop.wait_commits()
    shop.cluster.wire.mend()
    shop.wait_synchronous(primary)


def test_replay_that_fails_is_a_loss_with_an_alarm_and_keeps_the_tail(shop):
    """MySQL's tail needs a row that was not logged.  MariaDB's is intact, and makes no alarm."""
    primary, standby = shop.wait_synchronous()
    with without_runtimed(standby):
        shop.sql(primary, "mysql", "set sql_log_bin = 0; insert into orders values (-1, 'unlogged');"
                                   "set sql_log_bin = 1; update orders set token = 'logged' where id = -1")
        primary.power_cut()
    alarm = wait_for("the alarm", lambda: shop.by.condition("writes_lost", name="shop/mysql"), 120)
    assert "keys of lost rows may be in use again" in alarm["cause"]
    assert shop.sql(standby, "mysql", "select count(*) from orders where id = -1; show replica status") == "0"
    assert standby.exec(shop.container(standby, "mysql"), "sh", "-c", "grep -q logged $DATA/jaco-unapplied.*")[0] == 0
    assert not shop.lost(standby, "mariadb") and not shop.by.condition("writes_lost", name="shop/mariadb")
