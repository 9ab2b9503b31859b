# SPDX-License-Identifier: Apache-2.0
"""The command line and a raftd that goes away in the middle of an answer."""
import json
import os
import socket
import subprocess

import msgpack
import pytest

from fake_raftd import FakeRaftd, Store
from lab_daemon import BUILD
from levels import LEVEL, PREVIOUS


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


def test_version_prints_the_release_of_the_server_apart_from_its_build(tmp_path):
    """Scripts compare the field server with the field version."""
    class Snapshot(FakeRaftd):
        def answer(self, send, mid, method, req):
            send([1, mid, None, {"name": "raftd", "version": "1.2.3+45.gabcdef0"}])

    printed = json.loads(ask(tmp_path, Snapshot, ["version", "-o", "json"]).stdout)
    assert printed["server"] == "1.2.3" and printed["server_build"] == "1.2.3+45.gabcdef0"


@pytest.mark.parametrize("distance", [1, 2])
def test_command_changes_only_a_cluster_of_this_release_or_the_previous_one(tmp_path, distance):
    asked = []

    class Older(FakeRaftd):
        def answer(self, send, mid, method, req):
            node = msgpack.packb({"host": "n1", "raft_id": 1, "intent": "active", "knows": LEVEL - distance})
            asked.append(method)
            send([1, mid, None, {"hello": {"name": "raftd", "version": "0.2.0"},
                                 "kv.range": {"revision": 1, "entries": [
                                     {"key": "/node/n1", "value": node, "revision": 1}]}
                                 }.get(method, {"revision": 1})])

    done = ask(tmp_path, Older, ["token", "revoke", "ci"])
    assert ("token.revoke" in asked) == (done.returncode == 0) == (distance == 1), done
    assert ("Install " + PREVIOUS in done.stderr) == (distance == 2)


class Restarting(FakeRaftd):
    """Runs the job app/slow.  Its container starts a second time, as after a copy of its data."""
    RUN = {"replica": "app-slow-1", "host": "n1", "started": 1}

    def __init__(self, *args, **options):
        super().__init__(*args, **options)
        self.store.put("/deployment/app", {"name": "app", "revision": 1, "updated": 1, "services": [{
            "name": "slow", "spec_hash": "x", "replicas": 1, "placement": "spread",
            "job": {"schedule": "0 0 29 2 *", "timezone": "UTC", "overlap": "skip"}}]})

    def report(self, state, started):
        return self.store.change({
            "/cron/app/slow": {"deployment": "app", "job": "slow", "clock": "x", "asked": 1,
                               "runs": [dict(self.RUN, state=state)]},
            "/obs/replica/app-slow-1@n1": {
                "id": "app-slow-1", "deployment": "app", "service": "slow", "host": "n1", "generations": [
                    {"generation": 1, "state": "running", "since": 1, "healthy": True, "started": started}]}})

    def answer(self, send, mid, method, req):
        if method == "job.run":
            send([1, mid, None, {"revision": self.report("running", 1000)}])
        elif method == "logs.stream":
            is_second = req.get("since") == 2000
            line = {"replica": "app-slow-1", "host": "n1", "text": "second" if is_second else "first"}
            send([2, method, [{"id": mid, "event": line}]])
            send([1, mid, None, {}])
            self.report("succeeded" if is_second else "running", 2000)
        else:
            super().answer(send, mid, method, req)


def test_run_prints_the_output_of_a_container_that_starts_again(tmp_path):
    done = ask(tmp_path, Restarting, ["run", "app/slow"])
    assert (done.returncode, done.stdout) == (0, "first\nsecond\n"), done.stderr
