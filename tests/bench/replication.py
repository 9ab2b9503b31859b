#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""pgbench against PostgreSQL with `standby: true` and against a hand-made synchronous standby, in turns.  Records,
asserts nothing.

Three nodes on one machine.  Both primaries are on one node, both standbys on the second, and the client on the third.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/replication.py [ROUNDS [SECONDS]]"""
import json
import os
import re
import statistics
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/../e2e")
import lab_databases  # noqa: E402
from lab import sh, wait_for, write_manifest  # noqa: E402
from lab_cluster import Cluster  # noqa: E402

ROUNDS, SECONDS = [int(word) for word in sys.argv[1:]] + [15, 4][len(sys.argv) - 1:]
SERVER = ["postgres", "-c", "fsync=on", "-c", "shared_buffers=128MB"]
FOLLOW = ('until pg_basebackup -h primary -U postgres -D $$PGDATA -R -c fast; do sleep 1; done; '
          'exec docker-entrypoint.sh "$$@"')


def database(volume, **more):
    return {"image": "postgres:test", "command": SERVER, "volumes": [volume + ":/var/lib/postgresql/data"],
            "environment": {"POSTGRES_PASSWORD": "x", "PGPASSWORD": "x"}, **more}


def deploy(cluster, places, **services):
    compose = {"services": services, "volumes": {name: {} for name in services if name != "client"}}
    overlay = {"deployment": "bench", "acme": "off",
               "services": [{"name": name, "standby": name == "db", "placement": "hosts", "hosts": places[name],
                             "rollout": {"monitor": "0s"}} for name in services]}
    cluster.n3.apply(write_manifest(cluster.n3, "bench", json.dumps(compose), json.dumps(overlay)))


def run(cluster, replica, *argv):
    host, container = cluster.container("bench-%s-0" % replica)
    return sh("docker", "-H", "unix://" + host.socket, "exec", container, *argv)


def sql(cluster, server, *statements):
    words = [word for statement in statements for word in ("-c", statement)]
    return wait_for(server, lambda: [run(cluster, "client", "psql", "-qAt", "-h", server, "-U", "postgres", *words)])[0]


def wait_synchronous(cluster, server):
    wait_for("a standby of " + server, lambda: "|sync|" in sql(cluster, server, "table pg_stat_replication"))


def set_up(cluster):
    places = {"db": ["n1", "n2"], "client": ["n3"]}
    services = {"db": database("db"), "client": {"image": "postgres:test", "entrypoint": ["sleep", "86400"],
                                                 "environment": {"PGPASSWORD": "x"}, "stop_signal": "SIGKILL"}}
    deploy(cluster, places, **services)
    first = cluster.container("bench-db-0")[0]
    second = cluster.n2 if first is cluster.n1 else cluster.n1
    places.update(primary=[first.name], standby=[second.name])
    services["primary"] = database("primary")
    deploy(cluster, places, **services)
    sql(cluster, "primary", "select")
    run(cluster, "primary", "sh", "-c", "echo host replication all all scram-sha-256 >>$PGDATA/pg_hba.conf")
    sql(cluster, "primary", "select pg_reload_conf()")
    deploy(cluster, places, **services, standby=database("standby", entrypoint=["sh", "-c", FOLLOW, "sh"]))
    sql(cluster, "primary", "alter system set synchronous_standby_names = '*'", "select pg_reload_conf()")
    for server in ("db", "primary"):
        wait_synchronous(cluster, server)


def compare_throughput(cluster):
    def pgbench(server, *options):
        return run(cluster, "client", "pgbench", "-h", server, "-U", "postgres", *options, "postgres")

    rates = {"db": [], "primary": []}
    for server in rates:
        pgbench(server, "-i", "-s", "2")
    for i in range(ROUNDS):
        for server in sorted(rates, reverse=i % 2 == 1):
            wait_synchronous(cluster, server)
            rates[server].append(float(re.search(r"tps = ([\d.]+)", pgbench(server, "-c", "4", "-T", str(SECONDS)))[1]))
    ratios = [ours / theirs for ours, theirs in zip(rates["db"], rates["primary"])]
    print("RESULT bench=pgbench jaco=%.0f by_hand=%.0f ratio=%.2f range=%.2f..%.2f load=%.1f" % (
        statistics.median(rates["db"]), statistics.median(rates["primary"]), statistics.median(ratios), min(ratios),
        max(ratios), os.getloadavg()[0]), flush=True)


with Cluster(3, config="") as c:
    lab_databases.make_image(c.n1.socket, "postgres")
    set_up(c)
    compare_throughput(c)
