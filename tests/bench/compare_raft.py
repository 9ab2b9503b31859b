# SPDX-License-Identifier: Apache-2.0
"""raftd beside etcd: three members on loopback with their defaults, values of 100 bytes, every flush real."""
import contextlib
import functools
import json
import os
import pathlib
import subprocess
import time
import urllib.request

from measure import number, row, run, server, timed, wait

MEMBERS = (1, 2, 3)


class Cluster:
    def __init__(self, work, stack):
        self.work, self.stack = work, stack
        self.members = {i: self.start(i) for i in MEMBERS}
        self.write_at(MEMBERS)

    def failover_ms(self):
        """From the death of the leader's process to the next committed write."""
        leader = wait("no leader", self.leader)
        self.members[leader].kill()
        seconds = timed(lambda: self.write_at([i for i in MEMBERS if i != leader]))
        self.members[leader].wait()
        self.members[leader] = self.start(leader)
        time.sleep(3)  # it catches up
        return seconds * 1000


class Etcd(Cluster):
    """h2load sends one gRPC message again and again, so all writes go to one key."""

    def start(self, i):
        client, peer = "http://127.0.0.1:910%d" % i, "http://127.0.0.1:911%d"
        return self.stack.enter_context(server(
            "etcd", "--name", "m%d" % i, "--data-dir", self.work / ("etcd%d" % i), "--listen-client-urls", client,
            "--advertise-client-urls", client, "--listen-peer-urls", peer % i, "--initial-advertise-peer-urls",
            peer % i, "--initial-cluster", ",".join("m%d=%s" % (j, peer % j) for j in MEMBERS)))

    def call(self, i, path, seconds=5, **fields):
        with contextlib.suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                "http://127.0.0.1:910%d/v3/%s" % (i, path), json.dumps(fields).encode(), seconds) as answer:
            return json.load(answer)

    def leader(self):
        states = {i: self.call(i, "maintenance/status") for i in MEMBERS}
        return next((i for i, s in states.items() if s and s.get("leader") == s["header"]["member_id"]), None)

    def write_at(self, members):
        wait("etcd commits nothing", lambda: any(self.call(i, "kv/put", 0.1, key="aw==") for i in members), pause=0.001)

    def writes_per_second(self, clients):
        leader, put = wait("no leader", self.leader), b"\x0a\x01k\x12\x64" + b"v" * 100
        (self.work / "put").write_bytes(len(put).to_bytes(5, "big") + put)
        before = int(self.call(leader, "maintenance/status")["header"]["revision"])
        run("h2load", "-D2", "-m%d" % clients, "-d", self.work / "put", "-Hcontent-type: application/grpc",
            "-Hte: trailers", "http://127.0.0.1:910%d/etcdserverpb.KV/Put" % leader)
        return (int(self.call(leader, "maintenance/status")["header"]["revision"]) - before) / 2


class Raftd(Cluster):
    """Writes go to 100,000 keys, and the members use TLS."""
    ADAPTER = pathlib.Path(__file__).with_name("raft-ours.sh")

    def environment(self):
        return {**os.environ, "R_DIR": str(self.work / "raftd"), "R_PORT": "9200"}

    def start(self, i):
        return self.stack.enter_context(server(self.ADAPTER, "member", i, env=self.environment()))

    def leader(self):
        with contextlib.suppress(subprocess.CalledProcessError):
            return int(run(self.ADAPTER, "leader", env=self.environment()))

    def write_at(self, members):
        run(self.ADAPTER, "probe", 20000, *members, env=self.environment())

    def writes_per_second(self, clients):
        said = run(self.ADAPTER, "load", clients, 2, env=self.environment())
        return number(r"\bn=(\d+)", said) / number(r"secs=([\d.]+)", said)


def rows(work, rounds):
    with contextlib.ExitStack() as stack:
        both = Etcd(work, stack), Raftd(work, stack)
        for title, clients in (("1 client", 1), ("64 clients", 64)):
            yield row("replicated writes per second, " + title, "etcd", rounds,
                      *[functools.partial(cluster.writes_per_second, clients) for cluster in both])
        yield row("ms without a leader after its crash", "etcd", rounds, *[cluster.failover_ms for cluster in both])
