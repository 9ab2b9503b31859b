# SPDX-License-Identifier: Apache-2.0
"""Planned switches of services with a standby of files, beside `docker restart` of the same container.

One service is MySQL 8.  The other stores uploads behind the ingress, in a volume of JACO_BENCH_FILES files (50,000).
Each client connects and writes ten times a second, and sets no timeout.  A pause is the longest gap between answers."""
import json
import os
import pathlib
import sys
import time

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("e2e", "integration")]
import lab_databases  # noqa: E402
import outages  # noqa: E402
import patroni  # noqa: E402
import timeline  # noqa: E402
from lab import wait_for, write_manifest  # noqa: E402
from lab_cluster import Cluster  # noqa: E402
from measure import format_row  # noqa: E402

N_FILES = int(os.environ.get("JACO_BENCH_FILES", 50_000))
TITLES = {"db": "MySQL", "uploads": "{:,} uploads".format(N_FILES)}
IMAGE, DATA = "mysql:test", "/var/lib/mysql"
ENVIRONMENT = {"MYSQL_ROOT_PASSWORD": "x", "MYSQL_DATABASE": "shop"}
UPLOADS = r"""mkdir -p /www/cgi-bin %s/new && cd /www
printf '#!/bin/sh\ncat >%s/new/$QUERY_STRING && echo Content-Type: text/plain && echo' >cgi-bin/store
chmod +x cgi-bin/store && exec httpd -f -p 8080""" % (DATA, DATA)
PROGRAMS = {"db": ["docker-entrypoint.sh", "mysqld", "--innodb-flush-method=fsync", "--skip-name-resolve"],
            "uploads": ["sh", "-c", UPLOADS]}
PORTS = {"db": 3306, "uploads": 8080}
# It writes $n to the server $0, and prints the time of every answer.
CLIENT = "n=0; while sleep 0.1; do %s >/dev/null 2>&1 && n=$((n + 1)) && echo $EPOCHREALTIME; done"
WRITES = {"db": 'mysql -h $0 -px shop -e "create table if not exists t(n int key); replace into t values ($n)"',
          "uploads": 'curl -sf -d x -H "Host: uploads.test" "$0/cgi-bin/store?$n"'}


def deploy(cluster, hosts):
    services = {name: {"image": IMAGE, "init": True, "environment": ENVIRONMENT, "volumes": [name + ":" + DATA],
                       "entrypoint": [word.replace("$", "$$") for word in program], "expose": [PORTS[name]]}
                for name, program in PROGRAMS.items()}
    compose = {"volumes": {name: {} for name in services},
               "services": {**services, "client": {"image": IMAGE, "entrypoint": ["sleep", "86400"]}}}
    overlay = {"deployment": "bench", "acme": "off",
               "routes": [{"domain": "uploads.test", "service": "uploads", "port": 8080}],
               "services": [{"name": "client", "placement": "hosts", "hosts": ["n1"]},
                            *({"name": name, "standby": len(hosts) > 1, "placement": "hosts", "hosts": hosts}
                              for name in services)]}
    cluster.n1.apply(write_manifest(cluster.n1, "bench", json.dumps(compose), json.dumps(overlay)))


def fill(volume):
    for n in range(N_FILES):
        path = pathlib.Path(volume, str(n // 100), "%d.jpg" % n)
        path.parent.mkdir(exist_ok=True)
        path.touch()


class Scene(outages.Clients):
    def __init__(self, cluster, directory):
        self.cluster, self.directory = cluster, directory
        cluster.each(lambda host: lab_databases.make_image(host.socket, "mysql"))
        for name, program in PROGRAMS.items():
            outages.docker(cluster.n1, "run", "--detach", "--init", "--name=" + name, "--entrypoint=" + program[0],
                           "--publish=127.0.0.1:{0}:{0}".format(PORTS[name]),
                           *("--env=%s=%s" % pair for pair in ENVIRONMENT.items()), IMAGE, *program[1:])
        deploy(cluster, ["n1"])
        fill(cluster.mounted("bench-uploads-0", DATA)[1])
        deploy(cluster, ["n1", "n2"])
        self.client = cluster.container("bench-client-0")[1]
        docker = ["docker", "-H", "unix://" + cluster.n1.socket]
        self.start_client("db", "jaco", "db", *docker, "exec", self.client, "sh")
        self.start_client("db", "peer", "127.0.0.1", *docker, "run", "--network=host", "--entrypoint=sh", IMAGE)
        self.start_client("uploads", "jaco", "127.0.0.1", "bash")
        self.start_client("uploads", "peer", "127.0.0.1:8080", "bash")

    def start_client(self, service, side, server, *shell):
        patroni.start(self.cluster.n1, self.directory / (side + service), *shell, "-c", CLIENT % WRITES[service],
                      server)
        wait_for("a write of %s to %s" % (side, service), lambda: self.read_times(side + service))

    def find_event(self, action, service, since):
        """Seconds until an engine reported it."""
        return min(int(at) / 1e9 - since for host in self.cluster for at in outages.docker(
            host, "events", "--since=%f" % since, "--until=%f" % time.time(), "--filter=event=" + action,
            "--filter=label=jaco.replica_id=bench-%s-0" % service, "--format={{.TimeNano}}").split())

    def switch(self, service, new):
        """The pauses: (Docker's, JACO's)."""
        host = self.cluster.n1
        outages.wait_standbys(host, ["current", "current"])
        began = time.time()
        outages.docker(host, "restart", service)
        theirs, _ = self.find_gap("peer" + service, began)
        with timeline.Timeline(host) as changes:
            time.sleep(0.5)
            changes.begin()
            host.do("promote", "bench/" + service)
            ours, end = self.find_gap("jaco" + service, changes.began)
            changes.note("planned switch of " + TITLES[service], {
                **outages.find_steps(changes, service, new), "last write": max(end - ours, 0), "first write": end,
                "container stopped": self.find_event("die", service, changes.began),
                "container started": self.find_event("start", service, changes.began)})
        return theirs, ours

    def count_writes(self, service):
        """(acknowledged, kept)"""
        n = len(self.read_times("jaco" + service))
        if service == "db":
            kept = self.cluster.n1.exec(self.client, "sh", "-c", "mysql -h db -px shop -Ne 'table t'")[1].split()
        else:
            kept = os.listdir(self.cluster.mounted("bench-uploads-0", DATA)[1] + "/new")
        return n, len(set(map(str, range(n))) & set(kept))


def measure(work, rounds):
    with Cluster(2, config="", engine={"bridge": ""}) as cluster:
        scene = Scene(cluster, work)
        for service, title in TITLES.items():
            yield format_row("seconds without writes in a planned switch of " + title, "docker restart",
                             [scene.switch(service, (cluster.n2, cluster.n1)[i % 2]) for i in range(rounds)])
            yield format_row("acknowledged writes that it has kept", "all writes", [scene.count_writes(service)])


def rows(work, rounds):
    yield from measure(work, rounds)
    yield from timeline.draw()
