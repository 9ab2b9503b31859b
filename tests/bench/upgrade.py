#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""How long a major upgrade of PostgreSQL pauses the writes, beside `pg_dump | psql`.  Records, asserts nothing.

One node with pgbench's tables, from version 15 to 18.  A client inserts 20 rows a second; the longest gap between them
is the pause.  The peer pipes the same database between two running containers, and neither counts nor analyzes.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/upgrade.py [ROUNDS [SCALE]], 68 for 1 GB"""
import os
import statistics
import subprocess
import sys
import time

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", path) for path in ("e2e", "e2e/data")]
import lab_databases  # noqa: E402
from lab import sh, wait_for  # noqa: E402
from lab_cluster import Cluster  # noqa: E402
from test_major_upgrade import Shop  # noqa: E402

ROUNDS = int(sys.argv[1]) if len(sys.argv) > 1 else 3
SCALE = sys.argv[2] if len(sys.argv) > 2 else "68"
# The images are tuned for small tests.
DEFAULTS = ["fsync=on", "shared_buffers=128MB", "max_wal_size=1GB"]
LONGEST_GAP = "select max(gap) from (select extract(epoch from at - lag(at) over (order by at)) gap from rows) gaps"


def pipe_dump(shop):
    docker = ["docker", "-H", "unix://" + shop.by.socket]
    sh(*docker, "run", "-d", "--name=peer", "--network=none", "-ePOSTGRES_USER=shop", "-ePOSTGRES_PASSWORD=x",
       "postgres:18", "postgres", *("-c" + setting for setting in DEFAULTS))
    wait_for("the peer", lambda: sh(*docker, "exec", "peer", "pg_isready", "-h", "127.0.0.1"))
    os.sync()
    begin = time.perf_counter()
    subprocess.run("{0} exec {1} pg_dump -x -U shop shop | {0} exec -i peer psql -q -v ON_ERROR_STOP=1 -U shop".format(
        " ".join(docker), shop.cluster.container("shop-db-0")[1]), shell=True, check=True, stdout=subprocess.DEVNULL)
    seconds = time.perf_counter() - begin
    sh(*docker, "rm", "-fv", "peer")
    return seconds


with Cluster(1, config="") as cluster:
    for major in (15, 18):
        lab_databases.make_image(cluster.n1.socket, "postgres", major)
    shop = Shop(cluster, is_protected=False, command=["postgres", *("-c" + setting for setting in DEFAULTS)])
    shop.create(15)
    shop.sql("alter table rows add at timestamptz default clock_timestamp()")
    cluster.n1.do("exec", "shop/db", "--", "pgbench", "-iq", "-s", SCALE, "-U", "shop", "shop")
    size = int(shop.sql("select pg_database_size('shop')"))
    ours, theirs = [], []
    for i in range(ROUNDS):
        theirs.append(pipe_dump(shop))
        shop.sql("truncate rows")
        os.truncate(shop.acks + "/rows", 0)
        shop.assert_complete(15)
        os.sync()
        assert shop.upgrade(18).returncode == 0
        shop.assert_complete(18)
        ours.append(float(shop.sql(LONGEST_GAP)))
        print("R round=%d jaco=%.1f pipe=%.1f load=%.1f" % (i, ours[-1], theirs[-1], os.getloadavg()[0]), flush=True)
        cluster.n1.do("rollback", "shop", "--yes", "--wait")
        for volume in shop.volumes(cluster.n1) - {"jaco_shop_data"}:
            wait_for("the removal", lambda: [cluster.n1.do("volume", "remove", volume, "--node", "n1")])
    print("RESULT bench=upgrade mb=%d jaco=%.1f pipe=%.1f" % (size / 1e6, *map(statistics.median, (ours, theirs))))
