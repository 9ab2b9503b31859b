# SPDX-License-Identifier: Apache-2.0
"""The receiver of jaco-files, with a real MariaDB that rotates its log and crashes."""
import contextlib
import os
import re
import shutil
import subprocess

import pytest

from ports import free_port
from test_tail import PROGRAM
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, for the server's user")
WAITING = ["--rpl-semi-sync-master-enabled=1", "--rpl-semi-sync-master-wait-point=after_sync",
           "--rpl-semi-sync-master-timeout=4294967295"]


def sql(data, text):
    return subprocess.run(["mariadb", "--no-defaults", "-uroot", "-S", data / "socket", "-e", text],
                          capture_output=True, timeout=120).returncode == 0


@contextlib.contextmanager
def server(data, port, *options):
    """It ends with a crash."""
    with subprocess.Popen(["/usr/sbin/mariadbd", "--no-defaults", "--user=root", "--datadir=%s" % data,
                           "--socket=%s/socket" % data, "--bind-address=127.0.0.1", "--port=%d" % port, "--log-bin=log",
                           "--sync-binlog=1", "--binlog-format=row", "--max-binlog-size=20K",
                           "--innodb-log-file-size=8M", *options], stderr=subprocess.DEVNULL) as process:
        try:
            wait_for("the server", lambda: sql(data, "do 0"))
            yield
        finally:
            process.kill()


def test_only_flushed_events_are_acknowledged_and_the_tail_has_them_all(tmp_path):
    data, copy, trace, port = tmp_path / "data", tmp_path / "copy", tmp_path / "trace", free_port()
    subprocess.run(["mariadb-install-db", "--no-defaults", "--datadir=%s" % data, "--innodb-log-file-size=8M",
                    "--auth-root-authentication-method=normal", "--skip-test-db"], check=True, capture_output=True)
    with server(data, port):
        assert sql(data, "create user jaco_standby identified by 'p'; grant replication slave on *.* to jaco_standby;"
                         "create database shop; create table shop.orders(item text)")
    shutil.copytree(data, copy, ignore=shutil.ignore_patterns("socket"))
    (copy / "jaco-series").write_text("standby token build log\n")
    with subprocess.Popen(["strace", "-xo", trace, "-e", "trace=pwrite64,fdatasync,sendto", PROGRAM, "receive", copy,
                           "standby"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as receiver:
        try:
            receiver.stdin.write(b"127.0.0.1 %d p\n" % port)
            receiver.stdin.close()
            for _ in range(2):
                with server(data, port, *WAITING):
                    assert sql(data, "insert into shop.orders values (repeat('x', 2000));" * 30)
        finally:    # a seal ends the receiver
            table = subprocess.check_output([PROGRAM, "seal", copy, PROGRAM, "tail", "standby", "relay"], timeout=60)
    assert len(table.splitlines()) == 60
    calls = "".join("w" if line.startswith("pwrite") else "f" if line.startswith("fdatasync") else
                    "a" * (r"\x00\x00\x00\xef" in line) for line in trace.read_text().splitlines())
    assert calls.count("a") == 60 and not re.search("wa|aa", calls)
