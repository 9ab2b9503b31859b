# SPDX-License-Identifier: Apache-2.0
"""A whole node, all its daemons with sanitizers, with an engine that has bad days: applies, restarts, deletes, rude
callers, and daemons that are killed, stopped and paused."""
import contextlib
import glob
import os
import signal
import subprocess
import sys

import msgpack
import pytest
from soaklib import (BUILD, HERE, LIMIT, NETWORK, SECONDS, SEED, Crowd, daemon, end_wireguard, environment, findings,
                     jump, wait_for)

from jacorpc import Rpc
from rude_replicas import pause

JACO = os.path.join(BUILD, "cli", "jaco")
ROLES = ["deployd", "schedd", "ipamd", "meshd", "fwd-nft", "dnsd", "proxyd", "certd", "imaged", "runtimed", "hookd"]
GROWTH_KIB = 64 * 1024  # of one daemon, between half of the time and its end
MESH = "jsk%d" % (os.getpid() % 100000)  # the interface; its wireguard-go outlives meshd
CONFIG = """node_name: n1
engine_socket: %s
wg_interface: %s
dns:
  forwarders: ["127.0.0.1:5399"]
"""


class Node:
    def __init__(self, tmp_path):
        self.tmp_path, self.dir, self.root = tmp_path, str(tmp_path), str(tmp_path / "j")
        os.makedirs(self.root)
        self.env, self.engines = environment(tmp_path), 0
        with open(self.root + "/jacod.yaml", "w") as f:
            f.write(CONFIG % (self.dir + "/engine.sock", MESH))
        self.engine = None
        self.start_engine()
        log = open(self.dir + "/supervise.log", "w")
        self.supervisor = subprocess.Popen(
            ["unshare", "-n", "sh", "-c", NETWORK, "sh", JACO, "supervise", "--root", self.root],
            stdout=log, stderr=log, env=self.env)

    def start_engine(self):
        self.engines += 1
        log = open(self.dir + "/engine.log", "a")
        self.engine = subprocess.Popen([sys.executable, HERE + "/rude_engine.py", self.dir + "/engine.sock",
                                        "%d-%d" % (SEED, self.engines), "0.15"], stdout=log, stderr=log)

    def jaco(self, *argv, seconds=LIMIT):
        return subprocess.run([JACO, "--root", self.root, *argv], capture_output=True, text=True, timeout=seconds,
                              env=self.env, stdin=subprocess.DEVNULL)

    def pids(self):
        out = {}
        for path in glob.glob("/proc/[0-9]*/cmdline"):
            try:
                with open(path) as f:
                    argv = f.read().split("\0")
            except OSError:
                continue
            name = os.path.basename(argv[0])
            if self.root in argv and name.startswith("jaco-"):
                out[name[5:]] = int(path.split("/")[2])
        return out

    def check(self):
        assert self.supervisor.poll() is None, "seed %d: the supervisor ended" % SEED
        self.read_logs()

    def read_logs(self):
        for path in glob.glob(self.root + "/log/*.log") + [self.dir + "/supervise.log"]:
            with open(path, errors="replace") as f:
                found = findings(f.read())
            assert not found, "seed %d, %s\n%s" % (SEED, os.path.basename(path), found)

    def memory_kib(self):
        out = {}
        for name, pid in self.pids().items():
            with contextlib.suppress(OSError), open("/proc/%d/status" % pid) as f:     # it may be exiting
                out.update((name, int(line.split()[1])) for line in f if line.startswith("VmRSS:"))
        return out

    def stop(self):
        self.supervisor.send_signal(signal.SIGTERM)
        self.supervisor.wait(LIMIT)

    def close(self):
        for process in (self.supervisor, self.engine):
            if process.poll() is None:
                process.send_signal(signal.SIGTERM)
                process.wait(LIMIT)
        end_wireguard(MESH)


class People:
    """Applications that come and go, and every command at any time."""

    def __init__(self, node):
        self.node, self.apps = node, []
        for i, services in enumerate((["web"], ["web", "db"], ["job"], ["api", "db", "web"])):
            self.apps.append(self.write(i, services))

    def write(self, i, services):
        path = "%s/app%d" % (self.node.dir, i)
        os.makedirs(path)
        with open(path + "/compose.yaml", "w") as f:
            f.write("services:\n")
            for k, service in enumerate(services):
                f.write("  %s:\n    image: e/%s:%d\n" % (service, service, i))
                if (i + k) % 2:
                    f.write("    network_mode: host\n")
        with open(path + "/jaco.yaml", "w") as f:
            f.write("deployment: shop%d\nservices:\n  - {name: %s, replicas: %d}\n" % (i % 3, services[0], i + 1))
            f.write("routes:\n  - {domain: a%d.test, service: %s, port: 80}\n" % (i, services[0]))
        return path

    def command(self, choose):
        name = "shop%d" % choose.randrange(3)
        token = "t%d" % choose.randrange(5)
        return choose.choice([["apply", choose.choice(self.apps)]] * 6 + [
            ["status"], ["status", name], ["get", "replicas"], ["get", "subnets"], ["get", "volumes"], ["mesh"],
            ["scale", name + "/web", str(choose.randrange(6))], ["restart", name], ["rollback", name],
            ["history", name], ["delete", name, "--yes"], ["delete", name, "--yes", "--wait", "--timeout", "5s"],
            ["node", "cordon", "n1"], ["node", "uncordon", "n1"], ["node", "rotate-key", "n1"], ["net", "exposure"],
            ["token", "issue", "--identity", token], ["token", "revoke", token], ["audit"], ["daemons"],
            ["backup", "--output", "%s/b%s" % (self.node.dir, token)], ["logs", name], ["cluster", "status"],
            ["diff", choose.choice(self.apps)], ["rpc", "metrics"], ["nonsense"]])

    def act(self, choose):
        pause(choose, 0.5)
        argv = self.command(choose)
        try:
            done = self.node.jaco(*argv, seconds=choose.choice([0.3, 3, LIMIT, LIMIT, LIMIT]))
        except subprocess.TimeoutExpired:
            return "cut off"
        assert done.returncode >= 0 and not findings(done.stderr), "jaco %s: %s" % (argv, done.stderr)
        return "well" if done.returncode == 0 else "told"


class Callers:
    def __init__(self, node):
        self.run = node.root + "/run/"

    def act(self, choose):
        pause(choose, 0.3)
        role = choose.choice(ROLES)
        rpc = Rpc(self.run + choose.choice(["jaco.sock", "raftd/%s.sock" % role, "%s/%s.sock" % (role, role)]), 1)
        for _ in range(choose.randrange(1, 12)):
            what = choose.random()
            if what < 0.4:
                rpc.request("kv.watch", prefixes=choose.sample(["/", "/obs/", "/node/", "/replica/", "/audit/"], 2))
            elif what < 0.6:
                rpc.request(choose.choice(["logs.stream", "audit.list", "backup.take", "status", "metrics", "no.such"]),
                            **choose.choice([{}, {"follow": True}, {"deployment": "shop1", "follow": True}]))
            elif what < 0.7:
                rpc.send(choose.randbytes(choose.randrange(1, 400)))
            elif what < 0.8:
                rpc.send(msgpack.packb([0, 1, choose.choice(["kv.txn", "lease", "kv.watch"]),
                                        [choose.choice([{}, [], 5, {"puts": [1]}, {"prefixes": ["x" * 5000]}])]]))
            else:
                rpc.recv()
        rpc.close()
        return "call"


class Nemesis:
    def __init__(self, node):
        self.node = node

    def act(self, choose):
        pause(choose, 8)
        if choose.random() < 0.2:
            return jump(self.node.tmp_path, choose)
        if choose.random() < 0.1:
            self.node.engine.kill()
            self.node.engine.wait()
            pause(choose, 3)
            self.node.start_engine()
            return "engine"
        pids = self.node.pids()
        pid = pids[choose.choice(sorted(pids))]
        signo = choose.choice([signal.SIGKILL] * 3 + [signal.SIGTERM] * 4 + [signal.SIGHUP, signal.SIGSTOP])
        os.kill(pid, signo)
        if signo == signal.SIGSTOP:
            pause(choose, 4)
            os.kill(pid, signal.SIGCONT)
        return signo.name


@pytest.fixture
def node(tmp_path):
    daemon("raftd")  # or there is nothing to run
    made = Node(tmp_path)
    yield made
    made.close()


def test_node_survives_random_operations_and_faults(node):
    wait_for("start", lambda: node.jaco("cluster", "status").returncode == 0)
    assert node.jaco("cluster", "init", "--no-systemd-enable").returncode == 0
    crowd, people, callers, nemesis = Crowd(), People(node), Callers(node), Nemesis(node)

    def come():
        for i in range(2):
            crowd.add(people.act, "people", i)
            crowd.add(callers.act, "caller", i)
        crowd.add(nemesis.act, "nemesis")
        crowd.watch(node, SECONDS / 2)
        crowd.go_home()
        wait_for("all daemons", lambda: node.check() or len(node.pids()) >= 8)
        return node.memory_kib()

    half, end = come(), come()
    print("seed %d: %s, %s, then %s" % (SEED, crowd.counts, half, end))
    assert crowd.counts.get("well")
    assert all(end[name] < half.get(name, end[name]) + GROWTH_KIB for name in end)
    wait_for("an answer at the end", lambda: node.jaco("get", "nodes").returncode == 0)
    node.stop()
    node.read_logs()
