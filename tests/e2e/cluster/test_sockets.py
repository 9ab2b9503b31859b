# SPDX-License-Identifier: Apache-2.0
"""Scripts on the control socket, and rude callers on every socket of a node."""
import os
import socket
import subprocess

import pytest

from lab import DAEMONS, JACO, TOP, WAIT_S, one_node, wait_for, write_manifest

RUDE = {
    "not msgpack": b"GET / HTTP/1.1\r\n\r\n",
    "not rpc": b"\x81\xa1a\x01",
    "wrong arity": b"\x93\x00\x01\xa1x",
    "a length of 4 GiB": b"\x94\x00\x01\xdb\xff\xff\xff\xff",
    "an array of 4 G": b"\xdd\xff\xff\xff\xff",
    "nested too deep": b"\x91" * 100000,
    "larger than a message may be": b"\x94\x00\x01\xa6status\xdb\x00\x20\x00\x00" + b"x" * 2097152,
    "unknown method": b"\x94\x00\x01\xa4nope\x90",
    "params of another type": b"\x94\x00\x01\xa6status\x91\x01",
    "nothing": b"",
}


@pytest.fixture(scope="module")
def host():
    with one_node("test") as h:
        h.apply(write_manifest(h, "hello", "services: {web: {image: 'jaco/test:1'}}", "deployment: hello\n"))
        yield h


def paths(host):
    run = host.root + "/run"
    yield run + "/jaco.sock"
    for name in DAEMONS:
        yield "%s/%s/%s.sock" % (run, name, name)
        role = "%s/raftd/%s.sock" % (run, name)
        if name != "raftd" and os.path.exists(role):
            yield role


@pytest.mark.parametrize("what", sorted(RUDE))
def test_a_rude_caller_is_answered_or_dropped_and_nobody_dies(host, what):
    before = host.pids()
    for path in paths(host):
        with socket.socket(socket.AF_UNIX) as s:
            s.settimeout(WAIT_S)
            s.connect(path)
            try:
                s.sendall(RUDE[what])
                s.shutdown(socket.SHUT_WR)
                while s.recv(65536):
                    pass
            except (BrokenPipeError, ConnectionResetError):
                pass
    assert host.pids() == before
    for daemon in DAEMONS:
        assert host.ask(daemon).returncode == 0, daemon


@pytest.mark.parametrize("script,argument", [("replicas.py", "run/jaco.sock"), ("replicas.sh", "")])
def test_a_script_lists_replicas_and_follows_them(host, script, argument):
    seen = os.path.join(host.dir, script + ".out")
    argv = ["/usr/bin/python3"] if script.endswith(".py") else []
    with open(seen, "w") as out:
        p = subprocess.Popen(argv + [os.path.join(TOP, "contrib", "scripts", script),
                                     os.path.join(host.root, argument).rstrip("/")],
                             stdout=out, env=dict(os.environ, JACO=JACO), start_new_session=True)
    try:
        wait_for("the list", lambda: "hello-web-0@n1" in open(seen).read())
        host.do("scale", "hello/web", "2")
        wait_for("the second", lambda: len(host.replicas("hello/web")) == 2)
        new = max(host.replicas("hello/web"), key=lambda r: int(r["id"].rsplit("-", 1)[1]))["id"]
        wait_for("the new one to run",
                 lambda: any(new in line and "running" in line for line in open(seen)))
        host.do("scale", "hello/web", "--reset")
    finally:
        os.killpg(p.pid, 15)
        p.wait(WAIT_S)
    wait_for("one replica", lambda: host.running("hello/web", 1))


def test_rpc_speaks_every_method_of_a_shell(host):
    assert host.get("rpc", "cluster.status")["quorum"] is True
    r = host.jaco("rpc", "kv.txn", '{"puts": [{"key": "/node/x", "value": "y"}]}')
    assert r.returncode == 77 and "permission_denied" in r.stderr
    r = host.jaco("rpc", "kv.gte")
    assert r.returncode == 69 and "did you mean \"kv.get\"" in r.stderr
    r = host.jaco("rpc", "kv.get", '{"kee": 1}')
    assert r.returncode == 65 and "no field \"kee\"" in r.stderr
