#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a standby of files loses, and what it costs MariaDB.  Records, asserts nothing.

Two MariaDB servers with InnoDB's default settings run on one node.  One has a standby on a second node, which also
covers 10,000 uploads of 100 kB.  That server gets four rows and an upload each second, and then nothing.  At last,
one client commits rows as fast as it can, to both servers in turns.

`loss` is the greatest age of the copy.  `frozen` is from runtimed's log, and includes the search for the processes.
`cpu` is the share of one core that JACO's daemons and helpers use on both nodes.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/standby_copy.py [SECONDS [ROUNDS]]"""
import contextlib
import itertools
import json
import os
import re
import statistics
import subprocess
import sys
import time

import msgpack

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/../e2e")
import lab_databases  # noqa: E402
from lab import wait_for, write_manifest  # noqa: E402
from lab_cluster import Cluster  # noqa: E402

SECONDS, ROUNDS = [int(word) for word in sys.argv[1:]] + [30, 2][len(sys.argv) - 1:]
SERVER = ["mariadbd", "--innodb-flush-method=O_DIRECT", "--innodb-log-file-size=96M", "--innodb-buffer-pool-size=128M"]
INSERT = "insert into orders (note) values (repeat('x', 200))"


def deploy(cluster, has_standby):
    def server(*volumes):
        return {"image": "mariadb:test", "command": SERVER, "volumes": volumes,
                "environment": {"MARIADB_ROOT_PASSWORD": "x", "MYSQL_DATABASE": "shop"}}
    compose = {"services": {"copied": server("copied:/var/lib/mysql", "uploads:/uploads"),
                            "plain": server("plain:/var/lib/mysql")},
               "volumes": {"copied": {}, "plain": {}, "uploads": {}}}
    overlay = {"deployment": "bench", "acme": "off", "services": [
        {"name": "copied", "standby": has_standby, "placement": "hosts", "hosts": ["n1", "n2"][:1 + has_standby]},
        {"name": "plain", "placement": "hosts", "hosts": ["n1"]}]}
    for service in overlay["services"]:
        service["rollout"] = {"monitor": "0s"}
    cluster.n1.apply(write_manifest(cluster.n1, "bench", json.dumps(compose), json.dumps(overlay)))


def fill(uploads):
    os.chmod(uploads, 0o777)
    for n in range(10_000):
        os.makedirs("%s/%d" % (uploads, n // 100), exist_ok=True)
        with open("%s/%d/%d.jpg" % (uploads, n // 100, n), "wb") as file:
            file.write(os.urandom(100_000))


def connect(cluster, service):
    """A function that runs a statement and returns its seconds.  The client is outside of the frozen container."""
    host, container = cluster.container("bench-%s-0" % service)
    pid = host.api.call("GET", "/containers/%s/json" % container)["State"]["Pid"]
    wait_for("the server", lambda: host.exec(container, "mariadb", "-h127.0.0.1", "-px", "-e", "do 0")[0] == 0)
    client = subprocess.Popen(["mariadb", "-S", "/proc/%d/root/tmp/mysql.sock" % pid, "-uroot", "-px", "-nN", "shop"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def run(statement):
        start = time.monotonic()
        print(statement + "; select 1;", file=client.stdin, flush=True)
        assert client.stdout.readline(), "the client has ended"
        return time.monotonic() - start
    run("create table orders (id serial, note text)")
    return run


def read_report(cluster):
    entry = cluster.n2.call("kv.get", key="/obs/node/n2/standbys").get("entry")
    return msgpack.unpackb(entry["value"])["standbys"][0] if entry else {}


def read_freezes(cluster):
    return [int(ms) for ms in re.findall(r"writers resumed.* ms=(\d+)", cluster.n1.log("runtimed"))]


def count_log_lines(cluster):
    return sum("debug" not in line.lower() for host in cluster for daemon in host.pids()
               for line in host.log(daemon).splitlines())


def cpu_seconds(cluster):
    pids = [pid for host in cluster for pid in host.pids().values()]
    pids += [c["State"]["Pid"] for host in cluster for c in host.api.inspected()
             if c["State"]["Pid"] and "jaco.replica_id" not in c["Config"]["Labels"]]
    return {pid: time.clock_gettime(~pid << 3 | 2) for pid in pids}


@contextlib.contextmanager
def observe(cluster, name):
    """Yields a function that samples the age of the copy."""
    samples, n_freezes, n_lines = [], len(read_freezes(cluster)), count_log_lines(cluster)
    cpu, start = cpu_seconds(cluster), time.monotonic()
    yield lambda: samples.append((read_report(cluster), time.time()))
    seconds, freezes = time.monotonic() - start, read_freezes(cluster)[n_freezes:]
    used = sum(now - cpu.get(pid, 0) for pid, now in cpu_seconds(cluster).items())
    print("RESULT bench=%s passes=%d loss=%.1fs reported=%.1fs freezes_ms=%s frozen=%.2f%% cpu=%.1f%% log_lines=%d "
          "load=%.1f" % (name, len({report["copied"] for report, _ in samples}) - 1,
                         max(now - report["copied"] / 1000 for report, now in samples),
                         max(report["lag_ms"] for report, _ in samples) / 1000, ",".join(map(str, freezes)) or "none",
                         sum(freezes) / 10 / seconds, 100 * used / seconds, count_log_lines(cluster) - n_lines,
                         os.getloadavg()[0]), flush=True)


def ticks(seconds, pause):
    end = time.monotonic() + seconds
    for n in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
        yield n
        time.sleep(pause)


def await_pass(cluster):
    now_ms = time.time() * 1000
    wait_for("a pass", lambda: read_report(cluster).get("copied", 0) > now_ms)


def measure_loss(cluster, run):
    with observe(cluster, "ordinary") as sample:
        for n in ticks(SECONDS, 0.25):
            sample()
            run(INSERT if n % 4 else INSERT + "; select repeat('x', 100000) into dumpfile '/uploads/%d.jpg'" % n)
    await_pass(cluster)
    with observe(cluster, "idle") as sample:
        for _ in ticks(SECONDS / 2, 0.25):
            sample()


def compare_throughput(cluster, clients):
    rates, worst = {name: [] for name in clients}, dict.fromkeys(clients, 0)
    with observe(cluster, "busy") as sample:
        for i in range(ROUNDS):
            for name in sorted(clients, reverse=i % 2 == 0):
                times = []
                for _ in ticks(SECONDS / 3, 0):
                    sample()
                    times += [clients[name](INSERT) for _ in range(200)]
                rates[name].append(len(times) / sum(times))
                worst[name] = max(worst[name], *times)
    ratios = [ours / theirs for ours, theirs in zip(rates["copied"], rates["plain"])]
    print("RESULT bench=mariadb standby=%.0f/s without=%.0f/s ratio=%.2f range=%.2f..%.2f worst_standby=%.0fms "
          "worst_without=%.0fms" % (statistics.median(rates["copied"]), statistics.median(rates["plain"]),
                                    statistics.median(ratios), min(ratios), max(ratios), worst["copied"] * 1000,
                                    worst["plain"] * 1000))


with Cluster(2, config="log_level: debug\n") as c:
    c.each(lambda host: lab_databases.make_image(host.socket, "mariadb"))
    deploy(c, False)
    fill(c.mounted("bench-copied-0", "/uploads")[1])
    deploy(c, True)
    servers = {name: connect(c, name) for name in ("copied", "plain")}
    wait_for("the first copy", lambda: read_report(c).get("complete"))
    await_pass(c)
    measure_loss(c, servers["copied"])
    compare_throughput(c, servers)
