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


WEB = """services:
  web:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
  db:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    volumes: ["data:/data"]
volumes: {data: }
"""
FOUR = """deployment: even
acme: off
services:
  - {name: web, replicas: 4, rollout: {monitor: 0s}}
"""


def test_rebalance_moves_replicas_to_an_uncordoned_node(cluster):
    cluster.n1.do("node", "cordon", "n3")
    cluster.n1.apply(write_manifest(cluster.n1, "even", WEB, FOUR))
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
    other.delete("late")


def test_failed_replacement_stops_before_the_old_replica_restarts(cluster, tmp_path):
    """Its container needs a while for that, and is never healthy there."""
    log = str(tmp_path / "log")
    os.chmod(tmp_path, 0o777)
    (tmp_path / "well").touch()
    check = ('    healthcheck: {test: [CMD-SHELL, "test -e /shared/well || grep -q $$(cat /tmp/me) /shared/first"], '
             'interval: 1s, retries: 1}\n')
    cluster.n1.apply(write_manifest(
        cluster.n1, "sick", (APP % tmp_path).replace("one:", "sick:").replace(
            "while :;", 'echo "$$me" >/tmp/me; while :;') + check,
        "deployment: sick\nacme: off\n"
        "services: [{name: sick, single: true, failover: reschedule, rollout: {timeout: 4s}}]\n"))
    wait_for("a writer", lambda: lives(log))
    (tmp_path / "first").write_text(next(iter(lives(log))))
    (tmp_path / "well").unlink()
    home = cluster.n1.replicas("sick/sick")[0]["node"]
    cluster.n1.do("node", "drain", home, "--no-wait")
    wait_for("the old one to be back", lambda: len(lives(log)) == 3)
    assert_one_at_a_time(log)
    cluster.n1.do("node", "uncordon", home)
    cluster.n1.delete("sick")


@pytest.mark.parametrize("name,words", [("lone", "name: lone, single: true"), ("free", "name: free")])
def test_replica_of_a_dead_engine_is_rescheduled_only_after_it_exits(cluster, tmp_path, name, words):
    """Nobody can stop a container whose engine was killed; when it has ended by itself the kernel tells,
    also a runtimed that was started since."""
    path, log = "%s/%s" % (name, name), str(tmp_path / "log")
    os.chmod(tmp_path, 0o777)
    cluster.n1.apply(write_manifest(cluster.n1, "lone", (APP % tmp_path).replace("one:", name + ":"),
                                    SINGLE.replace("app", name).replace("name: one, single: true", words)))
    home = next(h for h in cluster if h.name == cluster.n1.replicas(path)[0]["node"])
    container, = home.containers(jaco__deployment=name)
    pid = home.api.call("GET", "/containers/%s/json" % container["Id"])["State"]["Pid"]
    home.stop_engine(signal.SIGKILL)
    home.kill("runtimed")
    wait_for("a word of what to do", lambda: cluster.n1.condition("engine_unavailable", node=home.name))
    began = list(lives(log).values())[0][1]
    wait_for("more than reschedule_after", lambda: list(lives(log).values())[0][1] > began + 20)
    assert len(lives(log)) == 1 and cluster.n1.replicas(path)[0]["node"] == home.name
    os.kill(pid, signal.SIGKILL)
    wait_for("another writer", lambda: len(lives(log)) == 2)
    assert_one_at_a_time(log)
    assert cluster.n1.replicas(path)[-1]["node"] != home.name
    home.start_engine()
    wait_for("the cluster to be whole", lambda: all(n["state"] == "ready" for n in cluster.n1.get("get", "nodes")))
    wait_for("one replica", lambda: cluster.n1.running(path, 1))
    assert len(lives(log)) == 2
    cluster.n1.delete(name)


def test_network_partition_never_causes_two_writers(cluster, tmp_path):
    log = str(tmp_path / "log")
    os.chmod(tmp_path, 0o777)
    cluster.n1.apply(write_manifest(cluster.n1, "app", APP % tmp_path, SINGLE))
    wait_for("a writer", lambda: lives(log))
    for _ in range(2):
        was = len(lives(log))
        home = wait_for("its node", lambda: cluster.n1.replicas("app/one"))[0]["node"]
        cluster.wire.cut(home)
        wait_for("another writer", lambda: len(lives(log)) > was)
        assert_one_at_a_time(log)
        cluster.wire.mend()
        wait_for("the cluster to be whole", lambda: all(
            n["state"] == "ready" for n in cluster.n1.get("get", "nodes")))
        wait_for("one replica", lambda: cluster.n1.running("app/one", 1))
        assert_one_at_a_time(log)
