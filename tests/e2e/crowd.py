#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""As many nodes as JACO promises, on one machine: python3 tests/e2e/crowd.py [NODES], as root.

Nodes join one after the other; then one runs a deployment, its leader dies, one is removed.  n1 to n3 have an engine
each, all others share one, where nothing runs.  What a join cost is printed: changes of the store, what one node
received, processor time of all nodes by daemon.  50 nodes want 8 GB of memory and, on two processors, half an hour."""
import collections
import concurrent.futures
import glob
import json
import os
import sys
import time

from lab import Host, kill, processes_of, sh, wait_for, write_manifest
from lab_cluster import NET, Wire

WITH_ENGINE = 3
AT_ONCE = 4     # more that start together keep each other from answering in time
SHOWN = {2, 3, 5, 10, 15, 20, 25, 30, 35, 40, 45, 50}
TRIO = """services:
  echo: {image: "jaco/test:1", networks: [n], expose: ["8080"]}
networks: {n: {}}
"""
TRIO_JACO = """deployment: trio
services:
  - {name: echo, replicas: 3, placement: hosts, hosts: [n1, n2, n3], rollout: {timeout: 5m}}
"""
TICK_S = 1 / os.sysconf("SC_CLK_TCK")


def processor_s():
    """Seconds that our processes have had, by program."""
    spent = collections.Counter()
    ours = ("jaco-e2e-%d-" % os.getpid(), "wg%d" % (os.getpid() % 100000))
    for path in glob.glob("/proc/[0-9]*"):
        try:
            with open(path + "/cmdline") as f:
                argv = f.read()
            if not any(mark in argv for mark in ours):
                continue
            with open(path + "/stat") as f:
                fields = f.read().rsplit(")", 1)[1].split()
        except OSError:
            continue
        name = os.path.basename(argv.split("\0")[0]).replace("jaco-", "")
        spent[name] += (int(fields[11]) + int(fields[12])) * TICK_S
    return spent


def received(host):
    """Bytes that came to it from the others."""
    link, = json.loads(sh("ip", "-n", host.ns, "-s", "-j", "link", "show", "eth0"))
    return link["stats64"]["rx"]["bytes"]


def numbers(host):
    """What its raftd counts."""
    text = host.get("rpc", "metrics")["text"]
    return {line.split()[0]: float(line.split()[1]) for line in text.splitlines()
            if line.startswith("jaco_raftd_") and "{" not in line}


class Meter:
    """What happens between two looks."""

    def __init__(self, host):
        self.host = host
        self.look()

    def look(self):
        now = (time.monotonic(), numbers(self.host), received(self.host), processor_s())
        before, self.now = getattr(self, "now", now), now
        self.seconds = now[0] - before[0]
        self.counted = {key: now[1][key] - before[1].get(key, 0) for key in now[1]}
        self.bytes = now[2] - before[2]
        self.spent = now[3] - before[3]
        return self

    def __str__(self):
        return "%5.1f s, %3d changes, %5d observed, %6d to watches, %7.1f kB came to n1; processors %.1f s: %s" % (
            self.seconds, self.counted["jaco_raftd_applied_index"],
            self.counted.get("jaco_raftd_observed_changes_total", 0),
            self.counted.get("jaco_raftd_watch_entries_total", 0), self.bytes / 1e3, sum(self.spent.values()),
            " ".join("%s %.2f" % one for one in self.spent.most_common(8)))


def say(*words):
    print(time.strftime("%H:%M:%S"), *words, flush=True)


def members(host):
    return {m["host"]: m for m in host.get("get", "nodes")}


def all_ready(host, count):
    rows = members(host)
    if len(rows) != count or any(m["state"] != "ready" for m in rows.values()):
        raise ValueError(collections.Counter(m["state"] for m in rows.values()))
    return rows


def leader_of(host):
    """Its name, as @host knows it; None while there is none."""
    return next((name for name, m in members(host).items() if m.get("leader")), None)


class Crowd:
    def __init__(self, count):
        self.wire = Wire()
        self.hosts = []
        for i in range(1, count + 1):
            self.hosts.append(Host("n%d" % i, NET + str(i), (), "", self.wire))
        self.wire.hosts.clear()     # a barrier over all of them would count as the cost of a join

    def start(self):
        own, others = self.hosts[:WITH_ENGINE], self.hosts[WITH_ENGINE:]
        for host in own + others[:1]:
            host.start_engine()
        for host in own:
            host.images("test")
        for host in others[1:]:
            os.symlink(others[0].socket, host.socket)
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(lambda host: host.start(), self.hosts))

    def join(self):
        first = self.hosts[0]
        first.init()
        meter = Meter(first)
        for n, host in enumerate(self.hosts[1:], 2):
            token = first.do("node", "issue-join-token", "-o", "name").strip()
            begin_s = time.monotonic()
            host.do("node", "join", token)
            joined_s = time.monotonic() - begin_s
            wait_for("%s to be ready" % host.name, lambda: members(first)[host.name]["state"] == "ready")
            meter.look()
            if n in SHOWN or n == len(self.hosts):
                say("%d nodes: joined in %.1f s;" % (n, joined_s), meter)

    def idle(self, seconds=30):
        meter = Meter(self.hosts[0])
        time.sleep(seconds)
        meter.look()
        say("idle:", meter)
        say("idle: %.2f %% of a processor for each node" % (
            100 * sum(meter.spent.values()) / meter.seconds / len(self.hosts)))

    def close(self):
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(lambda host: host.close(), reversed(self.hosts)))
        self.wire.close()


def main(count):
    crowd = Crowd(count)
    first, last = crowd.hosts[0], crowd.hosts[-1]
    try:
        crowd.start()
        say("%d nodes are started" % count)
        crowd.join()
        wait_for("all to be ready", lambda: all_ready(first, count), 600)
        print(first.do("status"))
        print(last.do("get", "nodes"))
        crowd.idle()
        say(first.apply(write_manifest(first, "trio", TRIO, TRIO_JACO)).strip().split("\n")[-1])
        name = wait_for("a leader", lambda: leader_of(first))
        leader = next(host for host in crowd.hosts if host.name == name)
        witness = next(host for host in crowd.hosts[WITH_ENGINE:] if host is not leader)
        leader.supervisor.kill()
        leader.supervisor.wait()
        for pid in processes_of(leader.root):
            kill(pid)
        begin_s = time.monotonic()
        wait_for("another leader", lambda: leader_of(witness) not in (None, name))
        say("%s led and died; %s leads after %.1f s" % (name, leader_of(witness), time.monotonic() - begin_s))
        leader.start()
        wait_for("all to be ready again", lambda: all_ready(witness, count), 600)
        say(witness.do("node", "remove", last.name if witness is not last else crowd.hosts[-2].name).strip())
        wait_for("the others to be ready", lambda: all_ready(witness, count - 1), 600)
        print(witness.do("status"))
    finally:
        crowd.close()


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 50)
