# SPDX-License-Identifier: Apache-2.0
"""With the default timeouts, a server that is down is replaced sooner than one whose daemons are silent."""
import glob
import os
import signal
import time

import msgpack
import pytest

from conditions import find_advised
from lab import JACO, begin, sh, wait_for, write_manifest
from lab_cluster import Cluster
from lab_load import Load

# Docker calls a paused container unhealthy until its next check.
FILES = """services:
  web: {image: 'jaco/test:1', expose: [8080], volumes: ['data:/data'], healthcheck: {test: 'true', interval: 10m}}
volumes: {data: {}}
"""
OVERLAY = "deployment: {0}\nacme: off\nroutes: [{{domain: {0}.test, service: web, port: 8080}}]\n"


def build_page(host):
    """The host that builds the image also runs its only replica."""
    path = write_manifest(host, "page", "services: {web: {build: ., expose: [8080]}}\n", OVERLAY.format("page"))
    with open(os.path.dirname(path) + "/Dockerfile", "w") as f:
        f.write("FROM jaco/test:1\nENV NAME=built\n")
    for node in "n1", "n3":
        host.do("node", "cordon", node)
    sh(*host.enter("env", "DOCKER_HOST=unix://" + host.socket, JACO, "--root", host.root,
                   "apply", "--build", "--wait", path))
    for node in "n1", "n3":
        host.do("node", "uncordon", node)


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(config="") as c:
        build_page(c.n2)
        wait_for("three voters", lambda: all(row.get("voter") for row in c.members().values()))
        yield c


def find_sides(cluster, name):
    """The host of a deployment's replica, and the others."""
    home = wait_for("a container", lambda: cluster.container(name + "-web-0"))[0]
    return home, [host for host in cluster if host is not home]


def read(host, key):
    return msgpack.unpackb(host.call("kv.get", key=key)["entry"]["value"])


def wait_liveness(others, host, state):
    def look():
        seen = [read(other, "/obs/node/%s/liveness" % host.name) for other in others]
        return all(one["state"] == state for one in seen) and seen
    return wait_for("%s to be %s" % (host.name, state), look)


def count_audit(host, kind):
    return len(host.do("audit", "--type", kind, "-o", "json").splitlines())


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and an engine")
def test_a_server_is_down_although_its_own_connection_has_not_timed_out_yet():
    """On a LAN, ARP fails new connections at once.  Its old one must not make it a server behind NAT."""
    with Cluster(config="") as c:
        wait_for("three voters", lambda: all(row.get("voter") for row in c.members().values()))
        wait_liveness([c.n1, c.n2], c.n3, "alive")
        c.wire.cut("n3")
        for host in c.n1, c.n2:
            sh(*host.enter("ip", "route", "add", "unreachable", c.n3.address))
        wait_for("n3 to be down", lambda: all(
            seen.get("down") for seen in wait_liveness([c.n1, c.n2], c.n3, "unreachable")))


def test_a_server_whose_daemons_are_silent_keeps_its_replica(cluster):
    home, others = find_sides(cluster, "page")
    pid = home.pid("raftd")
    for silence, cure in ((lambda: os.kill(pid, signal.SIGSTOP), lambda: os.kill(pid, signal.SIGCONT)),
                          (home.stop, home.start)):
        silence()
        try:
            assert not any(seen.get("down") for seen in wait_liveness(others, home, "unreachable"))
        finally:
            cure()
        wait_liveness(others, home, "alive")
    cluster.settle()
    assert count_audit(others[0], "replica_rescheduled") == 0


def test_a_server_that_comes_and_goes_causes_one_move_and_its_return_fails_no_request(cluster):
    home, others = find_sides(cluster, "page")
    for _ in range(2):
        cluster.wire.cut(home.name)
        wait_liveness(others, home, "unreachable")
        for host in others:
            wait_for("the page elsewhere", lambda: host.http("page.test", timeout=2)[0] == 200)
        assert count_audit(others[0], "node_lost") == 0, "it has waited for reschedule_after"
        loads = [Load(host, "page.test") for host in others]
        cluster.wire.mend()
        wait_liveness(others, home, "alive")
        wait_for("the end of the old container", lambda: not home.containers(jaco__service="web"))
        assert [load.finish()[1] for load in loads] == [[], []]
        wait_for("the page through that server", lambda: home.http("page.test", timeout=2)[0] == 200)
    assert count_audit(others[0], "replica_rescheduled") == 1


def deploy_files(cluster, name, keys):
    """On n3."""
    for node in "n1", "n2":
        cluster.n1.do("node", "cordon", node)
    cluster.n1.apply(write_manifest(cluster.n1, name, FILES, OVERLAY.format(name) +
                                    "services: [{name: web, standby: true, %s}]" % keys))
    for node in "n1", "n2":
        cluster.n1.do("node", "uncordon", node)
    wait_for("a copy", lambda: cluster.n1.get("status", name)["standbys"][0]["state"] == "current")


def inspect(host, name):
    container, = host.containers(jaco__replica_id=name + "-web-0")
    return host.api.call("GET", "/containers/%s/json" % container["Id"])


def assert_continues(cluster, name, before):
    wait_for("the service", lambda: cluster.n1.http(name + ".test")[0] == 200)
    wait_for("its health", lambda: cluster.n3.replicas(name)[0]["state"] == "running")
    assert inspect(cluster.n3, name)["State"]["StartedAt"] == before["State"]["StartedAt"]
    assert not cluster.n1.call("kv.range", prefix="/operation/%s/" % name).get("entries")


def test_a_writer_that_is_cut_off_pauses_and_continues_when_its_fence_is_cancelled(cluster):
    deploy_files(cluster, "files", "failover: reschedule")
    before = inspect(cluster.n3, "files")
    cluster.wire.cut("n3")
    wait_for("the fence", lambda: read(cluster.n1, "/replica/files/web/0")["generations"][0]["intent"] != "run")
    wait_for("the pause", lambda: inspect(cluster.n3, "files")["State"]["Paused"])
    cluster.wire.mend()
    assert_continues(cluster, "files", before)


def test_a_pause_outlasts_the_watchdog_and_runtimed_and_only_a_takeover_ends_the_writer(cluster):
    deploy_files(cluster, "kept", "failover: stay, max_loss: 10m")
    wait_for("a copy", lambda: cluster.n1.get("status", "files")["standbys"][0]["state"] == "current")
    before = inspect(cluster.n3, "kept")
    network, = inspect(cluster.n3, "files")["NetworkSettings"]["Networks"].values()
    cluster.wire.cut("n3")
    wait_for("the pauses", lambda: all(inspect(cluster.n3, name)["State"]["Paused"] for name in ("files", "kept")))
    late = begin(*cluster.n3.enter("curl", "-sf", "http://%s:8080/" % network["IPAddress"]))
    cluster.n3.kill("runtimed")
    wait_for("the takeover", lambda: cluster.n1.http("files.test", timeout=2)[0] == 200, seconds=180)
    assert inspect(cluster.n3, "kept")["State"]["Paused"] and late.poll() is None
    cluster.wire.mend()
    wait_for("the end of the old writer", lambda: not cluster.n3.containers(jaco__replica_id="files-web-0"))
    assert late.wait(60) != 0
    assert_continues(cluster, "kept", before)


def test_a_hung_raftd_pauses_no_writer_while_its_copy_is_within_max_loss(cluster):
    before = inspect(cluster.n3, "kept")
    pid, end = cluster.n3.pause("raftd"), time.monotonic() + 12
    try:
        wait_for("twice the time until a pause", lambda: time.monotonic() > end)
        assert not inspect(cluster.n3, "kept")["State"]["Paused"]
    finally:
        os.kill(pid, signal.SIGCONT)
    assert_continues(cluster, "kept", before)


def test_a_paused_site_answers_503_and_never_runs_when_docker_stops_until_its_owner_resumes_it(cluster):
    home = cluster.n3
    network, = inspect(home, "kept")["NetworkSettings"]["Networks"].values()
    cluster.wire.cut("n3")
    wait_for("the watchdog's signal", lambda: glob.glob(home.root + "/run/runtimed/permits/kept-*.stopped"))
    late = begin(*home.enter("curl", "-sfm", "100", "http://%s:8080/" % network["IPAddress"]))
    wait_for("an answer", lambda: home.http("kept.test", timeout=40)[0] == 503)
    home.stop_engine()
    assert late.poll() != 0
    late.kill()
    home.start_engine()
    home.do(*wait_for("the advice", lambda: find_advised(home.condition("quorum_lost"), "jaco node resume"))[1:])
    wait_for("the site", lambda: home.http("kept.test", timeout=2)[0] == 200)
    cluster.wire.mend()
    wait_for("the audit record", lambda: "resume" in cluster.n1.do("audit", "--type", "operation"))
    assert "no service there is waiting" in wait_for("its end", lambda: home.jaco("node", "resume", "n3").stderr)
