# SPDX-License-Identifier: Apache-2.0
"""Planned switches and a power cut, for JACO, Swarm and Patroni on the same three nodes.

n1 has every service and primary.  It is lost once as the leader of JACO and Swarm, and once, in a new cluster, as a
follower.  n2 has the standbys, and n3 the clients.  These use libpq's defaults, and write ten times a second on a
connection that they keep.  An outage is the longest gap between answers.
Swarm's ends when its container runs, since it has no ingress here.  Swarm cannot move data, so the same container is
the peer of the service with files.  During JACO's switches, users also post rows to an application behind its ingress.
"""
import collections
import contextlib
import json
import pathlib
import statistics
import tempfile
import threading
import time

import lab_databases
import patroni
from lab import TOP, sh, wait_for, write_manifest
from lab_cluster import Cluster
from measure import format_row, server, wait
from timeline import Timeline

ROLES = "follower", "leader"
LOST = "seconds that a lost %s stops "
LOGINS = {"jaco": "host=db user=postgres", "patroni": patroni.LOGIN}
INSERT = "insert into rows values (extract(epoch from now())) returning at"
# Each prints the time of every answer.  $0 is a connection string or a domain.
WRITER = r"""while sleep 0.1; do printf '%%s\n' '%s \watch 0.1' | psql -qAt "$0"; done 2>/dev/null""" % INSERT
VISITOR = """while sleep 0.1; do curl -sf -m 1 -o /dev/null -H "Host: $0" 127.0.0.1 && date +%s.%N; done"""
POST = ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "-d", "x", "-H", "Host: app.test"]
PAGE = {"image": "jaco/test:1", "command": ["http"]}
COMPOSE = {"volumes": {"db": {}, "files": {}}, "services": {
    "page": PAGE, "files": {**PAGE, "volumes": ["files:/data"]},
    "db": {"image": "postgres:test", "command": ["postgres", "-c", "fsync=on", "-c", "shared_buffers=128MB"],
           "volumes": ["db:/var/lib/postgresql/data"], "expose": [5432], "environment": {"POSTGRES_PASSWORD": "x"}},
    "app": {"image": "app:test", "init": True, "command": ["serve"],
            "environment": {"STORE": "postgres", "PGHOST": "db", "PGUSER": "postgres", "PGPASSWORD": "x"}},
    "client": {"image": "postgres:test", "entrypoint": ["sleep", "86400"], "environment": {"PGPASSWORD": "x"}}}}


def docker(host, *argv):
    return sh(*host.enter("docker", "-H", "unix://" + host.socket, *argv)).strip()


def deploy(cluster, hosts):
    places = {"placement": "hosts", "hosts": hosts}
    overlay = {"deployment": "bench", "acme": "off",
               "routes": [{"domain": name + ".test", "service": name, "port": 8080}
                          for name in ("page", "files", "app")],
               "services": [{"name": "page", **places}, {"name": "db", "standby": len(hosts) > 1, **places},
                            {"name": "files", **places,
                             **({"standby": True, "failover": "reschedule"} if len(hosts) > 1 else {})},
                            *({"name": name, "placement": "hosts", "hosts": ["n3"]} for name in ("app", "client"))]}
    cluster.n3.apply(write_manifest(cluster.n3, "bench", json.dumps(COMPOSE), json.dumps(overlay)))


def start_swarm(cluster, leader):
    """The other nodes are paused until the container runs on n1."""
    def set_others(availability):
        for host in cluster.n2, cluster.n3:
            node = docker(host, "info", "-f{{.Swarm.NodeID}}")
            docker(leader, "node", "update", "--availability", availability, node)

    docker(leader, "swarm", "init", "--advertise-addr", leader.address)
    token = docker(leader, "swarm", "join-token", "-q", "manager")
    for host in cluster:
        if host is not leader:
            docker(host, "swarm", "join", "--token", token, "--advertise-addr", host.address, leader.address)
    set_others("pause")
    docker(leader, "service", "create", "--name=page", "--detach", "--no-resolve-image", PAGE["image"], "http")
    wait_for("Swarm's container", lambda: has_task(cluster.n1))
    set_others("active")


def confirm_leader(cluster, leader):
    if cluster.leader() is not leader:
        cluster.n3.do("cluster", "leader", "transfer", leader.name)
        time.sleep(10)      # so that the election is no part of the outage
    leads_swarm = docker(leader, "node", "inspect", "-f{{.ManagerStatus.Leader}}", "self") == "true"
    if not leads_swarm or cluster.leader() is not leader:
        raise RuntimeError("%s does not lead both clusters" % leader.name)


def has_task(host):
    return any("com.docker.swarm.task" in one["Labels"] for one in host.api.call("GET", "/containers/json"))


def wait_standbys(host, states=("current", "synchronous")):
    wait_for("the standbys", lambda: sorted(row["state"] for row in host.get("status", "bench")["standbys"])
             == list(states), 120)


def is_on(host):
    return lambda record: any(one["host"] == host.name for one in record["generations"])


def find_steps(timeline, service, host):
    """Of a service that moves to @host."""
    def find_phase(phase):
        return timeline.find("/operation/bench/", lambda one: one.get("part") == service and one["phase"] == phase)

    return {"detection": timeline.find("/obs/node/n1/liveness", lambda seen: seen["state"] == "unreachable"),
            "standby prepared" if find_phase("fill") else "takeover decided": find_phase("hold"),
            "standby promoted": find_phase("switch"),
            "replica placed": timeline.find("/replica/bench/%s/" % service, is_on(host)),
            "container healthy": timeline.find("/obs/replica/bench-" + service, lambda seen: seen["host"] == host.name
                                               and any(one.get("healthy") for one in seen["generations"]))}


class Clients:
    """Each prints the times of its answers to a file in self.directory."""

    def read_times(self, name):
        return sorted(map(float, pathlib.Path(self.directory, name).read_text().rpartition("\n")[0].split()))

    def find_gap(self, name, since):
        """(its length, its end), once the client works again."""
        now = time.time()
        wait(name + " does not answer", lambda: len([at for at in self.read_times(name) if at > now]) > 3, 180, 0.5)
        times = [at for at in self.read_times(name) if at > since - 1]
        return max((b - a, b - since) for a, b in zip(times, times[1:]))


class Scene(Clients):
    def __init__(self, cluster, directory, role):
        self.role, self.leader = role, cluster.n1 if role == "leader" else cluster.n2
        self.cluster, self.directory, self.figures = cluster, directory, {}
        lab_databases.make_image(cluster.n1.socket, "postgres")
        pathlib.Path(directory, "app").mkdir()
        sh(TOP + "/tests/life/store/image", directory + "/app")
        sh("sh", "-c", 'tar -C "$0" -c . | docker -H "unix://$1" import - app:test', directory + "/app",
           cluster.n3.socket)
        patroni.start_all(cluster, directory)
        start_swarm(cluster, self.leader)
        for hosts in ["n1"], ["n1", "n2"]:
            deploy(cluster, hosts)
        wait_standbys(cluster.n3)
        patroni.wait_ready(cluster, cluster.n1, cluster.n2)
        self.inside = {"jaco": ["docker", "-H", "unix://" + cluster.n3.socket, "exec",
                                cluster.container("bench-client-0")[1]], "patroni": []}
        wait_for("the table of posts", lambda: cluster.n3.http("app.test", "/cgi-bin/store?first")[0] == 200)
        for name, login in LOGINS.items():
            self.run(name, "psql", "-c", "create table rows(at numeric)")
            self.run(name, "pgbench", "-i", "-s", "2")
            patroni.start(cluster.n3, directory + "/" + name, *self.inside[name], "sh", "-c", WRITER, login)

    def command(self, name, *argv):
        return self.cluster.n3.enter(*self.inside[name], *argv, LOGINS[name])

    def run(self, name, *argv):
        return sh(*self.command(name, *argv))

    @contextlib.contextmanager
    def posting(self):
        """Yields a counter of the statuses."""
        statuses, over = collections.Counter(), threading.Event()

        def post():
            while not over.wait(0.1):
                statuses[sh(*self.cluster.n3.enter(*POST, "127.0.0.1/cgi-bin/store?%f" % time.time()))] += 1
        users = [threading.Thread(target=post) for _ in range(2)]
        for user in users:
            user.start()
        try:
            yield statuses
        finally:
            over.set()
            for user in users:
                user.join()

    def load(self, name, state):
        if state == "idle":
            return contextlib.nullcontext()
        return server(*self.command(name, "pgbench", "-c", "4", "-T", "30"))

    def switch(self, state, old, new):
        with self.load("patroni", state):
            time.sleep(3)
            began = time.time()
            patroni.switch(old, new)
            theirs, _ = self.find_gap("patroni", began)
        patroni.wait_ready(self.cluster, new, old)
        with self.load("jaco", state), self.posting() as statuses, Timeline(self.cluster.n3) as timeline:
            time.sleep(2)
            timeline.begin()
            self.cluster.n3.do("promote", "bench/db")
            ours, end = self.find_gap("jaco", timeline.began)
            timeline.note("planned switch, " + state, {**find_steps(timeline, "db", new), "last write": end - ours,
                                                       "first write": end})
        wait_standbys(self.cluster.n3)
        self.figures["seconds without writes in a planned switch of PostgreSQL, " + state, "Patroni"] = theirs, ours
        self.figures["rows that users posted meanwhile and JACO stored, " + state, "all posts"] = (
            sum(statuses.values()), statuses["200"])

    def cut_power(self):
        cluster = self.cluster
        confirm_leader(cluster, self.leader)
        for name in "page", "files":
            patroni.start(cluster.n3, self.directory + "/" + name, "sh", "-c", VISITOR, name + ".test")
            wait_for("a visitor", lambda: self.read_times(name))
        with Timeline(cluster.n3) as timeline:
            timeline.begin()
            cluster.wire.cut("n1")
            cluster.n1.power_cut()
            wait("Swarm does not recover", lambda: has_task(cluster.n2) or has_task(cluster.n3), 180, 0.1)
            swarm = time.time() - timeline.began
            theirs, _ = self.find_gap("patroni", timeline.began)
            for title, service, client, peer, figure in (
                    ("a service without data", "page", "page", "Swarm", swarm),
                    ("PostgreSQL with a standby", "db", "jaco", "Patroni", theirs),
                    ("a service with a standby of files", "files", "files", "Swarm, without its data", swarm)):
                ours, end = self.find_gap(client, timeline.began)
                self.figures[LOST % self.role + title, peer] = figure, ours
                timeline.note("lost %s: %s" % (self.role, title),
                              {**find_steps(timeline, service, cluster.n2), "first answer": end})
        acknowledged = set(self.read_times("jaco"))
        kept = acknowledged & set(map(float, self.run("jaco", "psql", "-qAt", "-c", "table rows").split()))
        self.figures["acknowledged rows that JACO's PostgreSQL has kept, lost " + self.role, "all rows"] = (
            len(acknowledged), len(kept))


def play(role):
    with tempfile.TemporaryDirectory() as directory, Cluster(3, config="", engine={"bridge": ""}) as cluster:
        scene = Scene(cluster, directory, role)
        if role == "leader":
            scene.switch("idle", cluster.n1, cluster.n2)
            scene.switch("under pgbench", cluster.n2, cluster.n1)
        scene.cut_power()
        return scene.figures


def format_worse(pairs, title, peer):
    """The row of the case that is less favourable to JACO."""
    ratio, role = max((statistics.median(ours / theirs for theirs, ours in pairs[LOST % role + title, peer]), role)
                      for role in ROLES)
    winner = "JACO" if ratio < 1 else peer.partition(",")[0]
    return format_row("less favourable for %s: a lost %s; %s is better" % (title, role, winner), peer,
                      pairs[LOST % role + title, peer])


def rows(rounds):
    pairs = {}
    for role in ROLES:
        played = [play(role) for _ in range(rounds)]
        for key in played[0]:
            pairs[key] = [figures[key] for figures in played]
            yield format_row(*key, pairs[key])
    for title, peer in pairs:
        if title.startswith(LOST % "leader"):
            yield format_worse(pairs, title.removeprefix(LOST % "leader"), peer)
