#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL with `standby: true` beside a hand-made synchronous standby and Patroni.  Records, asserts nothing.

Three nodes on one machine, with JACO's default timeouts.  Every primary is on one node, every standby on the second,
and every client on the third.  First pgbench runs against the two synchronous pairs in turns.  Then Patroni starts on
the same nodes, with its defaults, an etcd on each and HAProxy on the third.  One power cut hits both primaries.  Each
has two clients with libpq's defaults: one keeps its connection, and one opens a new connection for each row.  The
longest gap between a client's acknowledged rows is its time without writes.  One that has not resumed after two minutes
is reported as `hangs`.

It installs the missing packages as `compare` does.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/failover.py [ROUNDS [SECONDS]]"""
import glob
import json
import os
import re
import runpy
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
runpy.run_path(HERE + "/compare")["install"]()
sys.path.insert(0, HERE + "/../e2e")
import lab_databases  # noqa: E402
from lab import sh, wait_for, write_manifest  # noqa: E402
from lab_cluster import Cluster  # noqa: E402

ROUNDS, SECONDS = [int(word) for word in sys.argv[1:]] + [15, 4][len(sys.argv) - 1:]
BIN = sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1]
SERVER = ["postgres", "-c", "fsync=on", "-c", "shared_buffers=128MB"]
OUTAGE_S = 120
INSERT = "insert into rows values (extract(epoch from now())) returning at"
# $0: the connection string.  They print the time of each acknowledged row.
WRITERS = {
    "kept": r"""while sleep 0.1; do printf '%%s\n' '%s \watch 0.1' | psql -qAt "$0"; done 2>/dev/null""" % INSERT,
    "new": """while sleep 0.5; do psql -qAt "$0" -c '%s' & done 2>/dev/null""" % INSERT}
# The haproxy.cfg that Patroni ships.
HAPROXY = """defaults
    mode tcp
    retries 2
    timeout client 30m
    timeout connect 4s
    timeout server 30m
    timeout check 5s
listen primary
    bind 127.0.0.1:5000
    option httpchk
    http-check expect status 200
    default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
"""
FOLLOW = 'until pg_basebackup -h primary -U postgres -D $$PGDATA -R -c fast; do sleep 1; done; exec entrypoint "$$@"'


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
    """(the node of the primaries, that of the standbys)"""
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
    return first, second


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


def start(host, log, *argv):
    """Closing the host ends it."""
    with open(log, "a") as out:
        subprocess.Popen(host.enter(*argv), stdout=out, stderr=out, cwd="/")


def start_patroni(cluster, host, directory):
    """The defaults are ttl 30, loop_wait 10 and retry_timeout 10, with asynchronous replication."""
    path = "%s/%s" % (directory, host.name)
    with open(path + ".yaml", "w") as out:
        json.dump({"scope": "bench", "name": host.name, "etcd3": {"hosts": [h.address + ":2379" for h in cluster]},
                   "restapi": {"listen": host.address + ":8008", "connect_address": host.address + ":8008"},
                   "watchdog": {"mode": "off"},     # it would reset this machine
                   "bootstrap": {"dcs": {"ttl": 30},
                                 "pg_hba": ["host all all all trust", "host replication all all trust"]},
                   "postgresql": {"listen": host.address + ":5432", "connect_address": host.address + ":5432",
                                  "data_dir": path, "bin_dir": BIN, "pgpass": path + ".pgpass",
                                  "parameters": {"unix_socket_directories": ""},
                                  "authentication": {"superuser": {"username": "postgres"},
                                                     "replication": {"username": "replicator"}}}}, out)
    start(host, path + ".log", "setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "env",
          "HOME=" + directory, "patroni", path + ".yaml")


def start_haproxy(host, servers, directory):
    with open(directory + "/haproxy.cfg", "w") as out:
        out.write(HAPROXY + "".join("    server %s %s:5432 check port 8008\n" % (h.name, h.address) for h in servers))
    start(host, directory + "/haproxy.log", "haproxy", "-f", directory + "/haproxy.cfg")


def read_times(path):
    with open(path) as file:
        return [line.strip() for line in file if line.endswith("\n")]


def measure_gaps(paths):
    """The power has just been cut.  {path: the longest gap between its rows}, of the clients that resume in time."""
    before, end = {path: len(read_times(path)) for path in paths}, time.monotonic() + OUTAGE_S
    resumed = []
    while len(resumed) < len(paths) and time.monotonic() < end:
        time.sleep(1)
        resumed = [path for path in paths if len(read_times(path)) > before[path] + 10]
    times = {path: sorted(map(float, read_times(path))) for path in resumed}
    return {path: max(b - a for a, b in zip(row, row[1:])) for path, row in times.items()}


def compare_failover(cluster, first, second, directory):
    login = {"jaco": "host=db user=postgres", "patroni": "host=127.0.0.1 port=5000 user=postgres"}
    paths = {(name, writer): "%s/%s-%s" % (directory, name, writer) for name in login for writer in WRITERS}
    inside = {"jaco": ["docker", "-H", "unix://" + cluster.n3.socket, "exec", cluster.container("bench-client-0")[1]],
              "patroni": []}

    def ask(name, statement):
        command = cluster.n3.enter(*inside[name], "psql", "-qAt", login[name], "-c", statement)
        return wait_for(name, lambda: [sh("timeout", "30", *command)])[0]

    def lost(name):
        acknowledged = {row for writer in WRITERS for row in read_times(paths[name, writer])}
        return len(acknowledged - set(ask(name, "table rows").split()))

    for host in cluster:
        peer, client = "http://%s:2380" % host.address, "http://%s:2379" % host.address
        start(host, directory + "/etcd.log", "etcd", "--name", host.name, "--data-dir", host.dir + "/etcd",
              "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--listen-client-urls", client,
              "--advertise-client-urls", client,
              "--initial-cluster", ",".join("%s=http://%s:2380" % (h.name, h.address) for h in cluster))
    start_patroni(cluster, first, directory)
    start_haproxy(cluster.n3, (first, second), directory)
    for name in login:
        ask(name, "create table rows(at numeric)")
        for writer, script in WRITERS.items():
            start(cluster.n3, paths[name, writer], *inside[name], "sh", "-c", script, login[name])
    start_patroni(cluster, second, directory)
    wait_for("Patroni's replica", lambda: sh(*second.enter("curl", "-sf", "http://%s:8008/replica" % second.address)))
    wait_for("its replication", lambda: "streaming" in ask("patroni", "table pg_stat_replication"))
    wait_for("a synchronous standby", lambda: "synchronous" in cluster.n3.do("status", "bench"))
    cluster.wire.cut(first.name)
    first.power_cut()
    gaps = measure_gaps(paths.values())
    for writer in WRITERS:
        ours, theirs = (gaps.get(paths[name, writer]) for name in login)
        print("RESULT bench=failover connection=%s jaco=%s patroni=%s ratio=%s load=%.1f" % (
            writer, *("%.1f" % gap if gap else "hangs" for gap in (ours, theirs)),
            "%.2f" % (ours / theirs) if ours and theirs else "none", os.getloadavg()[0]), flush=True)
    print("RESULT bench=lost_rows jaco=%s patroni=%s" % tuple(
        lost(name) if paths[name, "new"] in gaps else "unknown" for name in login))


with tempfile.TemporaryDirectory() as scratch, Cluster(3, config="") as c:
    shutil.chown(scratch, "postgres")
    lab_databases.make_image(c.n1.socket, "postgres")
    nodes = set_up(c)
    if ROUNDS:
        compare_throughput(c)
    compare_failover(c, *nodes, scratch)
