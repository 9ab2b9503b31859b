# SPDX-License-Identifier: Apache-2.0
"""Replicas that go to another node: never two of a single one, though the network is cut, and a fair share for a
node that joined."""
import os
import signal

import msgpack
import pytest

from lab import wait_for, write_manifest
from lab_cluster import Cluster
from jacorpc import Rpc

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


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and engines")
    with Cluster(config="unreachable_after: 3s\nreschedule_after: 16s\n") as c:
        yield c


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


WEB = "services: {web: {image: 'jaco/test:1'}}\n"
THREE = "deployment: even\nservices: [{name: web, replicas: 3, rollout: {monitor: 0s}}]\n"


def test_rebalance_moves_replicas_to_an_uncordoned_node(cluster):
    cluster.n1.do("node", "cordon", "n3")
    cluster.n1.apply(write_manifest(cluster.n1, "even", WEB, THREE))
    before = cluster.where("even")
    cluster.n1.do("node", "uncordon", "n3")
    wait_for("n3 to count again", lambda: cluster.n1.get("rebalance", "--plan")["moves"])
    assert cluster.where("even") == before
    moves = cluster.n2.get("rebalance")["moves"]
    assert moves and all(m["to"] == "n3" and m["replica"].startswith("even-web-") for m in moves)
    wanted = dict(before, **{m["replica"]: "n3" for m in moves})
    wait_for("them to have moved", lambda: cluster.where("even") == wanted)
    assert "nothing to move" in cluster.n1.do("rebalance")
    cluster.n1.delete("even")


def another(cluster, name):
    return next(h for h in cluster if h.name != name)


def has_heard_of_its_fence(host, key):
    """Does the scheduler know that the node knows?"""
    rpc = Rpc(host.root + "/run/jaco.sock")
    record = msgpack.unpackb(rpc.call("kv.get", key=key)["entry"]["value"])
    rpc.close()
    return record["generations"] and not any("fence_before" in g for g in record["generations"])


def test_single_replica_never_runs_twice_when_its_node_has_a_stale_view(cluster, tmp_path):
    log = str(tmp_path / "log")
    os.chmod(tmp_path, 0o777)
    cluster.n1.apply(write_manifest(cluster.n1, "late", (APP % tmp_path).replace("one:", "late:"),
                                    "deployment: late\nacme: off\nservices: [{name: late, failover: reschedule}]\n"))
    wait_for("a writer", lambda: lives(log))
    home = cluster.n1.replicas("late/late")[0]["node"]
    other = another(cluster, home)
    cluster.wire.cut(home)
    other.do("apply", "--no-wait", write_manifest(
        other, "late", (APP % tmp_path).replace("one:", "late:"),
        "deployment: late\nacme: off\nservices: [{name: late, single: true, failover: reschedule}]\n"))
    row = wait_for("it to be missed", lambda: [
        r for r in other.replicas("late/late") if r.get("code") == "home_unreachable"])[0]
    assert home in row["message"] and row["node"] == home
    cluster.wire.mend()
    wait_for("it to be known", lambda: has_heard_of_its_fence(other, "/replica/late/late/0"))
    assert len(lives(log)) == 1, "it went on"
    cluster.wire.cut(home)      # which has heard of it by now
    wait_for("another writer", lambda: len(lives(log)) > 1)
    assert_one_at_a_time(log)
    cluster.wire.mend()
    wait_for("the cluster to be whole", lambda: all(n["state"] == "ready" for n in other.get("get", "nodes")))
    wait_for("one replica", lambda: other.running("late/late", 1))
    assert_one_at_a_time(log)
    other.delete("late")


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
    wait_for("more than reschedule_after", lambda: list(lives(logs[0]).values())[0][1] > began + 20)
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
