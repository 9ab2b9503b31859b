#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What point_in_time costs: pgbench with and without it, and the storage and requests of a day.  Asserts nothing.

One node, and a REST server (rclone) on the same machine, whose log has the requests.
pgbench runs as fast as it can for whole rounds.  The day is calculated from some minutes with 10 transactions a second.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/point_in_time.py [PAIRS [MINUTES]]"""
import contextlib
import os
import re
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from lab_cluster import Cluster  # noqa: E402
from lab_log import Shop, now  # noqa: E402

PAIRS = int(sys.argv[1]) if len(sys.argv) > 1 else 3
MINUTES = int(sys.argv[2]) if len(sys.argv) > 2 else 5


def pgbench(shop, *options):
    return float(re.search(r"tps = ([\d.]+)", shop.run("pgbench", "-n", "-c", "4", "-T", "60", *options))[1])


def files(shop):
    return {top + "/" + name: os.path.getsize(top + "/" + name)
            for top, _, names in os.walk(shop.storage) for name in names if "locks" not in top}


def restic_seconds(shop):
    """CPU time of the container that saves the log."""
    container, = (c["Id"] for c in shop.by.containers(jaco__service="backup-db") if c["State"] == "running")
    stats = shop.by.api.call("GET", "/containers/%s/stats?stream=0" % container)
    return stats["cpu_stats"]["cpu_usage"]["total_usage"] / 1e9


def start_log(shop):
    start = now()
    shop.apply()
    shop.wait_saved(start)


def count_requests(shop):
    with open(shop.by.dir + "/requests") as f:
        return len(re.findall(r": (GET|HEAD|POST|DELETE) ", f.read()))


with Cluster(count=1) as cluster, contextlib.ExitStack() as stack:
    n1 = cluster.n1
    server = subprocess.Popen(n1.enter("rclone", "serve", "restic", "-vv", "--log-file", n1.dir + "/requests",
                                       "--addr", n1.address + ":8081", n1.dir + "/storage"))
    stack.callback(server.kill)
    shop = Shop(cluster, initdb="--wal-segsize=16", address="rest:http://%s:8081/" % n1.address)
    shop.compose = shop.compose.replace("port=5433", "port=5433, -c, fsync=on, -c, shared_buffers=128MB")
    shop.apply(backup="")
    shop.run("pgbench", "-i", "-s", "10")
    ratios = []
    for _ in range(PAIRS):
        shop.apply(backup="")
        shop.sql("checkpoint")
        without = pgbench(shop)
        start_log(shop)
        time.sleep(10)  # so that the round comes late in the run, and has most of its log
        shop.sql("checkpoint")
        cpu = restic_seconds(shop)
        saved = pgbench(shop)
        ratios.append(saved / without)
        print("R without=%.0f with=%.0f restic_cpu=%.1f load=%.1f" % (
            without, saved, restic_seconds(shop) - cpu, os.getloadavg()[0]), flush=True)
    start_log(shop)
    shop.wait_saved(now())
    before, requests, start = files(shop), count_requests(shop), shop.sql("select pg_current_wal_lsn()")
    for _ in range(MINUTES):
        pgbench(shop, "-R", "10")
    new = {path: size for path, size in files(shop).items() if path not in before}
    rounds = sum("/snapshots/" in path for path in new)
    log = int(shop.sql("select pg_current_wal_lsn() - '%s'" % start))
    print("RESULT bench=point_in_time ratio=%.2f rounds=%d log_mb_per_day=%.0f stored_mb_per_day=%.0f "
          "requests_per_day=%.0f" % (
              statistics.median(ratios or [0]), rounds, log / MINUTES * 1440 / 1e6,
              sum(new.values()) / rounds * 1440 / 1e6, (count_requests(shop) - requests) / rounds * 1440))
