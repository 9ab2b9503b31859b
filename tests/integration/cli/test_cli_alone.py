# SPDX-License-Identifier: Apache-2.0
"""The command line and a raftd that goes away in the middle of an answer."""
import os
import socket
import subprocess

import pytest

from fake_raftd import FakeRaftd, Store
from lab_daemon import BUILD


class Leaving(FakeRaftd):
    """Answers questions, and is gone when somebody wants to watch."""

    def serve(self, conn):
        self.conn = conn
        super().serve(conn)

    def answer(self, send, mid, method, req):
        if method == "kv.watch":
            self.close()
        else:
            super().answer(send, mid, method, req)


class Refusing(FakeRaftd):
    """As one of another version that has no such keyspace."""

    def answer(self, send, mid, method, req):
        if method == "kv.watch":
            send([1, mid, {"code": "permission_denied", "message": "/storm/ is no keyspace"}, None])
        else:
            super().answer(send, mid, method, req)


def ask(tmp_path, kind, command):
    """What the command prints when it talks to such a raftd."""
    raftd = kind(str(tmp_path / "run"), "n1", Store(), roles=("any",))
    os.link(str(tmp_path / "run" / "raftd" / "any.sock"), str(tmp_path / "run" / "jaco.sock"))
    try:
        return subprocess.run([os.path.join(BUILD, "cli", "jaco"), "--root", str(tmp_path), *command],
                              capture_output=True, text=True, timeout=60, check=False)
    finally:
        raftd.close()


WATCHERS = [["get", "volumes"], ["get", "replicas"], ["status"], ["status", "--watch"], ["mesh"], ["events"],
            ["dashboard"]]


@pytest.mark.parametrize("command", WATCHERS)
def test_a_refused_watch_ends_the_command_with_the_reason(tmp_path, command):
    done = ask(tmp_path, Refusing, command)
    assert done.returncode == 77 and "/storm/ is no keyspace" in done.stderr, done


@pytest.mark.parametrize("command", WATCHERS)
def test_lost_connection_to_raftd_is_reported(tmp_path, command):
    done = ask(tmp_path, Leaving, command)
    assert done.returncode == 69, done.stderr
    assert "lost the connection to the cluster" in done.stderr and "connection closed" in done.stderr
    assert "Hint: run: systemctl status jaco-raftd" in done.stderr


def test_silent_raftd_is_probed_for_liveness(tmp_path):
    class Silent(FakeRaftd):
        def answer(self, send, mid, method, req):
            if method == "hello":
                self.close()

    Silent(str(tmp_path / "run"), "n1", Store(), roles=("any",))
    os.link(str(tmp_path / "run" / "raftd" / "any.sock"), str(tmp_path / "run" / "jaco.sock"))
    done = subprocess.run([os.path.join(BUILD, "cli", "jaco"), "--root", str(tmp_path), "events"], capture_output=True,
                          text=True, timeout=60, check=False)
    assert done.returncode == 69 and "connection closed" in done.stderr, done.stderr


class Losing(FakeRaftd):
    """A command begins in a container, and what it is told gets lost on the way."""

    def answer(self, send, mid, method, req):
        if method == "exec.open":
            send([2, method, [{"id": mid, "event": {}}]])
        elif method == "exec.send":
            send([1, mid, {"code": "unavailable", "message": "n2: too many concurrent requests"}, None])
        else:
            super().answer(send, mid, method, req)


@pytest.fixture
def losing(tmp_path):
    """jaco with one replica, app-box-0."""
    store, who = Store(), {"id": "app-box-0", "deployment": "app", "service": "box"}
    store.put("/replica/app/box/app-box-0", dict(who, generations=[
        {"generation": 1, "host": "n2", "revision": 1, "spec_hash": "x", "intent": "run"}]))
    store.put("/obs/replica/app-box-0@n2", dict(who, host="n2", generations=[
        {"generation": 1, "state": "running", "since": 1, "healthy": True}]))
    raftd = Losing(str(tmp_path / "run"), "n1", store, roles=("any",))
    os.link(str(tmp_path / "run" / "raftd" / "any.sock"), str(tmp_path / "run" / "jaco.sock"))
    yield [os.path.join(BUILD, "cli", "jaco"), "--root", str(tmp_path)]
    raftd.close()


def test_exec_fails_when_its_input_is_dropped(losing):
    done = subprocess.run(losing + ["exec", "app-box-0", "--", "cat"], input="one", capture_output=True, text=True,
                          timeout=60, check=False)
    assert done.returncode == 69 and "too many concurrent requests" in done.stderr


def test_port_forward_closes_a_connection_that_lost_data(losing):
    forward = subprocess.Popen(losing + ["port-forward", "app-box-0", "0:80"], stdout=subprocess.PIPE, text=True)
    try:
        port = int(forward.stdout.readline().split()[0].rpartition(":")[2])
        with socket.create_connection(("127.0.0.1", port), timeout=60) as program:
            program.sendall(b"GET / HTTP/1.0\r\n\r\n")
            assert program.recv(1) == b""
    finally:
        forward.terminate()
        forward.wait()
