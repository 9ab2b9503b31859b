# SPDX-License-Identifier: Apache-2.0
"""A replica that must never run twice, on a node whose daemons or engine cannot stop it."""
import contextlib
import glob
import os
import signal

import pytest

from image_archives import Image, pack
from lab import Rpc, at_end_of_test, wait_for, write_manifest
from lab_cluster import Cluster
from lab_engine import EngineError

FENCE_S = 20
# Shells ignore SIGTERM as the first process of a container: it has to be killed in time.
APP = """services:
  one:
    image: jaco/test:1
    entrypoint: []
    command:
      - sh
      - -c
      - |
        read me </proc/sys/kernel/random/uuid
        while :; do read now rest </proc/uptime; echo "$$me $$now" >>/shared/log; sleep 0.1; done
    volumes: ["%s:/shared"]
"""
SINGLE = """deployment: app
acme: off
services:
  - {name: one, single: true, failover: reschedule}
"""


def lives(path):
    """Container -> when it wrote first and last, in seconds since the start of the machine all nodes share."""
    found = {}
    with open(path) as f:
        for line in f:
            if line.endswith("\n") and len(line.split()) == 2:
                name, now = line.split()
                found.setdefault(name, [float(now), 0])[1] = float(now)
    return found


def assert_one_at_a_time(path):
    spans = sorted(lives(path).values())
    for before, after in zip(spans, spans[1:]):
        assert before[1] < after[0], spans


def another(cluster, name):
    return next(h for h in cluster if h.name != name)


def watchdogs(host):
    return {c["Id"]: c["State"] for c in host.api.call("GET", "/containers/json?all=1")
            if c["Names"][0].startswith("/jaco-copy.watchdog.")}


class Writer:
    """Each of its containers appends the time to one log."""

    def __init__(self, cluster, directory):
        os.chmod(directory, 0o777)
        self.cluster, self.log = cluster, str(directory / "log")
        self.compose = APP % directory + "    stop_grace_period: 10m\n"
        cluster.n1.apply(write_manifest(cluster.n1, "app", self.compose, SINGLE))

    def await_home(self):
        for host in self.cluster:
            self.cluster.wait_state(host.name, "ready", by=self.cluster.n1)

        def look():
            row, = self.cluster.n1.running("app/one", 1) or ()
            home = getattr(self.cluster, row["node"])
            return (list(watchdogs(home).values()) == ["running"] and lives(self.log) and
                    [c["State"] for c in home.containers(jaco__deployment="app")] == ["running"] and home)
        return wait_for("the replica and its watchdog", look)

    def await_writes(self, seconds):
        """The newest container continues for that long."""
        name, (_, last) = max(lives(self.log).items(), key=lambda life: life[1])
        wait_for("%d s of writes" % seconds, lambda: lives(self.log)[name][1] > last + seconds)

    def await_successor(self):
        before = len(lives(self.log))
        wait_for("another writer", lambda: len(lives(self.log)) > before)
        self.await_writes(1)
        assert_one_at_a_time(self.log)


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and engines")
    with Cluster(config="unreachable_after: 3s\nreschedule_after: %ds\n" % FENCE_S) as made:
        yield made


def test_replica_of_a_dead_engine_is_rescheduled_only_after_it_exits(cluster, tmp_path):
    """Nobody can stop a container whose engine was killed; when it has ended by itself the kernel tells,
    also a runtimed that was started since."""
    def homes():
        return {cluster.n1.replicas(name + "/one")[-1]["node"] for name in overlays}
    overlays = {"lone": SINGLE, "free": SINGLE.replace("single: true, ", "")}
    home, logs = cluster.n3, [str(tmp_path / name / "log") for name in overlays]
    for node in "n1", "n2":
        home.do("node", "cordon", node)
    for name, overlay in overlays.items():
        (tmp_path / name).mkdir()
        home.apply(write_manifest(home, name, APP % (tmp_path / name), overlay.replace("app", name)))
    for node in "n1", "n2":
        home.do("node", "uncordon", node)
    pids = [c["State"]["Pid"] for name in overlays for c in home.api.inspected(jaco__deployment=name)]
    home.stop_engine(signal.SIGKILL)
    home.kill("runtimed")
    wait_for("a word of what to do", lambda: cluster.n1.condition("engine_unavailable", node=home.name))
    began = list(lives(logs[0]).values())[0][1]
    wait_for("more than reschedule_after", lambda: list(lives(logs[0]).values())[0][1] > began + FENCE_S + 4)
    assert [len(lives(log)) for log in logs] == [1, 1] and homes() == {home.name}
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    wait_for("other writers", lambda: [len(lives(log)) for log in logs] == [2, 2])
    assert home.name not in homes()
    home.start_engine()
    wait_for("the cluster to be whole", lambda: all(n["state"] == "ready" for n in cluster.n1.get("get", "nodes")))
    for name, log in zip(overlays, logs):
        wait_for("one replica", lambda: cluster.n1.running(name + "/one", 1))
        assert len(lives(log)) == 2
        assert_one_at_a_time(log)
    for name in overlays:
        cluster.n1.delete(name)
    wait_for("the cleanup", lambda: not any(watchdogs(host) for host in cluster))


@pytest.fixture(scope="module")
def writer(cluster, tmp_path_factory):
    return Writer(cluster, tmp_path_factory.mktemp("shared"))


def test_replica_outlasts_a_hung_runtimed_and_an_apply_meanwhile(writer):
    home = writer.await_home()
    first = watchdogs(home)
    home.pause("runtimed")
    try:
        home.do("apply", "--no-wait", write_manifest(
            home, "app", writer.compose + "  none: {image: 'jaco/test:1', deploy: {replicas: 0}}\n", SINGLE))
        writer.await_writes(FENCE_S + 2)
    finally:
        home.kill("runtimed")
    wait_for("the watchdog to be replaced", lambda: list(watchdogs(home).values()) == ["running"] and
             watchdogs(home) != first)


def test_fence_holds_while_imaged_is_stopped_during_an_upload(writer):
    """runtimed keeps renewing the permit, and stops the replica itself when the node is cut off."""
    home = writer.await_home()
    image, before = Image([pack({"file": os.urandom(200000)})]), len(lives(writer.log))
    with contextlib.closing(Rpc(home.socket_of("raftd"))) as rpc:
        rpc.request("image.put", session="s", image=image.name("other"), id=image.id)
        assert rpc.recv()[0] == 2
        rpc.call("image.send", session="s", data=image.archive()[:100000])
        imaged = home.pause("imaged")
        at_end_of_test.append(lambda: os.kill(imaged, signal.SIGCONT))
        writer.await_writes(FENCE_S + 2)
        assert len(lives(writer.log)) == before
        kills = home.log("runtimed").count("killed by the watchdog")
        writer.cluster.wire.cut(home.name)
        writer.await_successor()
        assert home.log("runtimed").count("killed by the watchdog") == kills


def test_replica_ends_before_its_successor_starts_when_jaco_is_stopped(writer):
    home = writer.await_home()
    old, = (c["Id"] for c in home.containers(jaco__deployment="app"))
    permit, = wait_for("the answer to its start", lambda: len(
        files := glob.glob(home.root + "/run/runtimed/permits/*")) == 1 and files)
    home.stop()
    try:
        open(permit + ".starting", "w").close()     # as if the engine still owed the answer to a start
        writer.await_successor()
        os.unlink(permit + ".killed")
        with contextlib.suppress(EngineError):      # usually the kill comes before the program runs
            home.api.call("POST", "/containers/%s/start" % old)
        wait_for("the kill of the late start", lambda: os.path.exists(permit + ".killed"))
        wait_for("its end", lambda: [c["State"] for c in home.containers(jaco__deployment="app")] == ["exited"])
        os.truncate(writer.log, 0)
        os.unlink(permit + ".starting")
        wait_for("the watchdog to exit", lambda: list(watchdogs(home).values()) == ["exited"])
    finally:
        home.start()
    wait_for("the report", lambda: "killed by the watchdog" in home.log("runtimed"))


def test_replica_ends_before_its_successor_starts_when_the_engine_hangs_in_a_partition(writer):
    home = writer.await_home()
    home.engine.send_signal(signal.SIGSTOP)
    at_end_of_test.append(lambda: home.engine.send_signal(signal.SIGCONT))
    writer.cluster.wire.cut(home.name)
    writer.await_successor()


def test_status_reports_a_watchdog_that_keeps_failing(writer):
    home = writer.await_home()
    permits = home.root + "/run/runtimed/permits"
    runtimed = home.pause("runtimed")   # or it might create the directory in between
    os.rename(permits, permits + ".away")
    os.symlink("/dev/null", permits)
    os.kill(runtimed, signal.SIGCONT)
    try:
        wait_for("the alarm", lambda: "the watchdog keeps failing" in home.do("status"))
    finally:
        os.unlink(permits)
    writer.await_home()
    wait_for("its end", lambda: "watchdog" not in home.do("status"))


def test_planned_stop_keeps_its_long_grace_period_until_a_partition(writer):
    home = writer.await_home()
    home.do("restart", "app/one", "--no-wait")
    writer.await_writes(FENCE_S + 2)
    writer.cluster.wire.cut(home.name)
    writer.await_successor()


def test_watchdogs_are_removed_when_the_service_is_no_longer_single(writer):
    other = another(writer.cluster, writer.await_home().name)
    other.apply(write_manifest(other, "app", writer.compose, SINGLE.replace("single: true, ", "")))
    wait_for("the cleanup", lambda: not any(watchdogs(host) for host in writer.cluster))
    wait_for("the replica", lambda: other.running("app/one", 1))
