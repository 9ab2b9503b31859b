#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL with `standby: true` beside a hand-made synchronous standby and Patroni.  Records, asserts nothing.

Three nodes on one machine, with JACO's default timeouts.  Every primary is on one node, every standby on the second,
and every client on the third.  First pgbench runs against the two synchronous pairs in turns.  Then Patroni starts on
the same nodes, with its defaults and an etcd on each, and one power cut hits both primaries.  A client of each inserts
ten rows a second; the longest gap between acknowledged rows is the time without writes.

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

HERE = os.path.dirname(os.path.abspath(__file__))
runpy.run_path(HERE + "/compare")["install"]()
sys.path.insert(0, HERE + "/../e2e")
import lab_databases  # noqa: E402
from lab import sh, wait_for, write_manifest  # noqa: E402
from lab_cluster import Cluster  # noqa: E402

ROUNDS, SECONDS = [int(word) for word in sys.argv[1:]] + [15, 4][len(sys.argv) - 1:]
BIN = sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1]
SERVER = ["postgres", "-c", "fsync=on", "-c", "shared_buffers=128MB"]
PATIENCE = "connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1"
# $0: the connection string.  Prints the time of each acknowledged row.
WRITER = """while sleep 0.1; do
  printf '%s\\n' 'insert into rows values (extract(epoch from now())) returning at \\watch 0.1' | psql -qAt "$0"
done 2>/dev/null"""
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


def read_times(path):
    with open(path) as file:
        return [line.strip() for line in file if line.endswith("\n")]


def compare_failover(cluster, first, second, directory):
    login = {"jaco": "host=db user=postgres " + PATIENCE,
             "patroni": "host=%s,%s user=postgres target_session_attrs=read-write %s" % (
                 second.address, first.address, PATIENCE)}
    inside = {"jaco": ["docker", "-H", "unix://" + cluster.n3.socket, "exec", cluster.container("bench-client-0")[1]],
              "patroni": []}

    def ask(name, statement):
        command = cluster.n3.enter(*inside[name], "psql", "-qAt", login[name], "-c", statement)
        return wait_for(name, lambda: [sh(*command)])[0]

    for host in cluster:
        peer, client = "http://%s:2380" % host.address, "http://%s:2379" % host.address
        start(host, directory + "/etcd.log", "etcd", "--name", host.name, "--data-dir", host.dir + "/etcd",
              "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--listen-client-urls", client,
              "--advertise-client-urls", client,
              "--initial-cluster", ",".join("%s=http://%s:2380" % (h.name, h.address) for h in cluster))
    start_patroni(cluster, first, directory)
    for name in login:
        ask(name, "create table rows(at numeric)")
        start(cluster.n3, directory + "/" + name, *inside[name], "sh", "-c", WRITER, login[name])
    start_patroni(cluster, second, directory)
    wait_for("Patroni's replica", lambda: sh(*second.enter("curl", "-sf", "http://%s:8008/replica" % second.address)))
    wait_for("its replication", lambda: "streaming" in ask("patroni", "table pg_stat_replication"))
    wait_for("a synchronous standby", lambda: "synchronous" in cluster.n3.do("status", "bench"))
    cluster.wire.cut(first.name)
    first.power_cut()
    before = {name: len(read_times(directory + "/" + name)) for name in login}
    gaps, lost = {}, {}
    for name in login:
        wait_for("writes to " + name, lambda: len(read_times(directory + "/" + name)) > before[name] + 10)
    for name in login:
        times = read_times(directory + "/" + name)
        gaps[name] = max(float(b) - float(a) for a, b in zip(times, times[1:]))
        lost[name] = len(set(times) - set(ask(name, "table rows").split()))
    print("RESULT bench=failover jaco=%.1f patroni=%.1f ratio=%.2f jaco_lost=%d patroni_lost=%d load=%.1f" % (
        gaps["jaco"], gaps["patroni"], gaps["jaco"] / gaps["patroni"], lost["jaco"], lost["patroni"],
        os.getloadavg()[0]))


with tempfile.TemporaryDirectory() as scratch, Cluster(3, config="") as c:
    shutil.chown(scratch, "postgres")
    lab_databases.make_image(c.n1.socket, "postgres")
    nodes = set_up(c)
    if ROUNDS:
        compare_throughput(c)
    compare_failover(c, *nodes, scratch)
