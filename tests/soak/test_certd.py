# SPDX-License-Identifier: Apache-2.0
"""certd with a real raftd and pebble, whose answers come changed, cut or not at all, and whose certificates last a
minute; domains that come and go, a clock that jumps, daemons that are killed.  It never ends by itself, and at last
gets a certificate as if nothing had been."""
import json
import os
import signal
import threading

import pytest
from soaklib import (LIMIT, SECONDS, SEED, Crowd, choices, daemon, environment, findings, jump, set_clock, wait_for)

from jacorpc import Rpc, RpcError
from lab_certs import Lab
from rude_replicas import pause
from rude_store import Messages

GROWTH_KIB = 24 * 1024
PROBLEMS = ["badNonce", "malformed", "serverInternal", "rateLimited", "accountDoesNotExist", "orderNotReady",
            "rejectedIdentifier", "unauthorized", "no such thing"]


class Authority:
    """What pebble said, as a bad day leaves it."""

    def __init__(self):
        self.is_rude, self.n, self.lock = True, 0, threading.Lock()

    def change(self, path, status, body):
        with self.lock:
            self.n += 1
            choose = choices("answer", self.n)
        what = choose.random() if self.is_rude else 1
        if what < 0.04:
            problem = {"type": "urn:ietf:params:acme:error:" + choose.choice(PROBLEMS),
                       "detail": "a \x1b[1mbad day" * 9}
            return choose.choice([400, 403, 429, 500]), json.dumps(problem).encode(), {"Retry-After": choose.choice(
                ["0", "1", "-1", "soon", "99999999999999999999", "Thu, 01 Jan 1970 00:00:00 GMT"])}
        if what < 0.06:
            return status, body[:choose.randrange(len(body) + 1)]
        if what < 0.08:
            return status, choose.choice([b"", b"[]", b"null", b"{", b"x" * 3000000, choose.randbytes(200)])
        if what < 0.12:
            at = choose.randrange(len(body) + 1)
            return status, body[:at] + choose.choice([b'"', b"}", b"\0", b"0", b"https://"]) + body[at + 1:]
        if what < 0.2:
            pause(choose, 2)
        return status, body


class Node:
    def __init__(self, tmp_path):
        self.tmp_path, self.authority, self.messages = tmp_path, Authority(), Messages()
        (tmp_path / "lab").mkdir()
        self.lab = Lab(tmp_path / "lab", n=1, pebble={"seconds": 60, "PEBBLE_VA_ALWAYS_VALID": "1"},
                       env=environment(tmp_path))
        self.node, self.lock, self.ends = self.lab.nodes[0], threading.Lock(), []
        self.lab.stand_between(self.authority.change)
        self.restart(signal.SIGTERM)

    def restart(self, signo):
        with self.lock:
            code = self.node.kill("certd", signo)
            assert code == (-signal.SIGKILL if signo == signal.SIGKILL else 0), self.why(code)
            self.node.configure(acme_skip_staging=True)
            self.node.start("certd")

    def why(self, code):
        text = self.node.log("certd")
        return "certd ended with %d\n%s" % (code, findings(text) or text[-2000:])

    def check(self):
        with self.lock:
            code = self.node.daemons["certd"].poll()
        assert code is None, "seed %d: %s" % (SEED, self.why(code))

    def process(self, what):
        return "/proc/%d/%s" % (self.node.daemons["certd"].pid, what)

    def descriptors(self):
        return len(os.listdir(self.process("fd")))

    def memory_kib(self):
        with open(self.process("status")) as f:
            return next(int(line.split()[1]) for line in f if line.startswith("VmRSS:"))


class Company:
    def __init__(self, node):
        self.node = node

    def deploy(self, choose):
        """Domains of so many owners that no limit of one stops the others."""
        pause(choose, 8)  # some orders come to an end
        names = {"%s.d%d.example" % (choose.choice("ab"), choose.randrange(200))
                 for _ in range(choose.randrange(1, 20))}
        try:
            self.node.lab.deploy(*names, **choose.choice([{}, {}, {"tls": "off"}]))
        except RpcError:
            pass
        return "deploy"

    def call(self, choose):
        pause(choose, 0.2)
        rpc = Rpc("%s/run/certd/certd.sock" % self.node.node.root, choose.choice([0.05, 0.5]))
        try:
            for _ in range(choose.randrange(1, 10)):
                method, params = self.node.messages.question(choose, "common")
                rpc.request(method, **params)
            if choose.random() < 0.1:
                rpc.send(choose.randbytes(choose.randrange(1, 400)))
            rpc.recv()
        finally:
            rpc.close()
        return "call"

    def forget(self, choose):
        """Somebody removes what is known of a domain."""
        rpc = self.node.node.raftd.rpc("certd")
        try:
            for prefix in choose.sample(["/acme/domain/", "/cert/", "/acme/account/"], 2):
                for entry in rpc.call("kv.range", prefix=prefix).get("entries", [])[:20]:
                    rpc.call("kv.txn", deletes=[entry["key"]])
        except RpcError:
            pass
        finally:
            rpc.close()

    def nemesis(self, choose):
        pause(choose, 12)
        what = choose.choice(["clock", "clock", "forget", "kill", "end", "reload", "raftd"])
        if what == "clock":
            jump(self.node.tmp_path, choose)
        elif what == "forget":
            self.forget(choose)
        elif what in ("kill", "end"):
            self.node.restart(signal.SIGKILL if what == "kill" else signal.SIGTERM)
        elif what == "reload":
            self.node.node.daemons["certd"].send_signal(signal.SIGHUP)
        else:
            self.node.node.raftd.kill()
            pause(choose, 2)
            self.node.node.raftd.start()
        return what


@pytest.fixture
def node(tmp_path):
    daemon("certd")  # or skipped: it has no sanitizers
    made = Node(tmp_path)
    yield made
    made.lab.close()


def test_certd_survives_misbehaving_peers(node):
    crowd, company = Crowd(), Company(node)

    def come():
        for i in range(3):
            crowd.add(company.call, "caller", i)
        crowd.add(company.deploy, "deployer")
        crowd.add(company.nemesis, "nemesis")
        crowd.watch(node, SECONDS * 0.4)
        crowd.go_home()
        wait_for("end of all connections", lambda: node.check() or node.descriptors() < 40)
        return node.memory_kib()

    half, end = come(), come()
    print("seed %d: %s, %d answers, %d kB, then %d" % (SEED, crowd.counts, node.authority.n, half, end))
    assert crowd.counts.get("call") and crowd.counts.get("deploy") and end < half + GROWTH_KIB
    node.authority.is_rude = False
    set_clock(node.tmp_path, 0)
    company.forget(choices("last"))
    node.lab.deploy("works.example.net")
    node.lab.wait_served("works.example.net", 2 * LIMIT)
