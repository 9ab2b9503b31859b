# SPDX-License-Identifier: Apache-2.0
"""Checks that nobody wrote: the ports of an image, what a program sees of them, and what they may restart."""
import os
import subprocess

import pytest

from lab_runtimed import ALL_APPLIED, engine, lab  # noqa: F401 - two are fixtures

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")

IMAGE = "jaco/exposing:1"
SHORT = "services: [{name: db, rollout: {timeout: 6s}}]\n"  # so a port of the image gets three seconds
SERVE = "busybox httpd -f -p 5432 & echo $! >/tmp/pid"


def release(lab, revision, script, more="", jaco=SHORT, old="drain"):
    """The script is in the environment, so that all revisions have the same command."""
    if revision == 1:
        made = lab.api.call("POST", "/containers/create",
                            {"Image": "jaco/test:1", "ExposedPorts": {"22/tcp": {}, "5432/tcp": {}}})["Id"]
        lab.api.call("POST", "/commit?container=%s&repo=jaco/exposing&tag=1" % made, {})
        lab.api.call("DELETE", "/containers/" + made)
    lab.apply("""services:
  db: {image: '%s', entrypoint: [/bin/sh, -c, 'eval "$SCRIPT"; exec busybox sleep 900'], stop_signal: SIGKILL,
       environment: {SCRIPT: '%s'}%s}
volumes: {data: {}}
""" % (IMAGE, script, more), revision=revision, jaco=jaco)
    return lab.want("db", image=IMAGE, generations=[(n, "run" if n == revision else old, n)
                                                    for n in range(1, revision + 1)])


def inside(lab, rid, script):
    return subprocess.run(["docker", "-H", "unix://" + lab.engine.socket, "exec", lab.seen(rid)["container_id"],
                           "/bin/sh", "-c", script], check=True, capture_output=True, text=True).stdout


def tcp_counter(lab, rid, name, *generation):
    with open("/proc/%d/net/snmp" % lab.api.inspect(lab.seen(rid, *generation)["container_id"])["State"]["Pid"]) as f:
        names, values = (line.split() for line in f if line.startswith("Tcp:"))
    return int(values[names.index(name)])


def test_database_is_healthy_when_it_listens_and_sees_no_connection(lab):
    rid = release(lab, 1, "sleep 2; " + SERVE, jaco="")
    seen = lab.wait_healthy(rid)
    assert seen["image_port"] == 5432 and not seen.get("unchecked")
    assert tcp_counter(lab, rid, "PassiveOpens") == 0


def test_successor_of_a_site_must_accept_one_connection(lab):
    route = "routes: [{domain: db.test, service: db, port: 5432, tls: off}]\n"
    rid = release(lab, 1, SERVE, jaco=route)
    lab.wait_healthy(rid)
    assert tcp_counter(lab, rid, "PassiveOpens") == 0
    release(lab, 2, ": second; " + SERVE, jaco=route, old="run")
    lab.wait_told(rid, lambda g: g["generation"] == 2 and g.get("healthy"), "is healthy")
    assert tcp_counter(lab, rid, "PassiveOpens", 2) == 1


def test_written_tcp_check_connects(lab):
    rid = release(lab, 1, SERVE, jaco="services: [{name: db, health: {tcp: 5432}}]\n")
    lab.wait_healthy(rid)
    assert tcp_counter(lab, rid, "PassiveOpens") > 0


def test_port_that_never_opens_delays_only_the_first_container(lab):
    rid = release(lab, 1, ": first")
    seen = lab.wait_healthy(rid)
    assert seen["image_port"] == 0 and seen["unchecked"] and seen["since"] - seen["started"] >= 3000
    release(lab, 2, ": second", jaco="")
    seen = lab.wait_told(rid, lambda g: g["generation"] == 2 and g.get("healthy"), "is healthy")
    assert seen["since"] - seen["started"] < 15000


def test_port_that_the_predecessor_opened_must_open_again(lab):
    rid = release(lab, 1, SERVE, jaco="")
    lab.wait(lambda: lab.seen(rid).get("image_port") == 5432, "it listens")
    lab.applied(0)  # as with stop-first, the new container starts only when the old one is gone
    release(lab, 2, ": slow", jaco="")
    lab.wait(lambda: lab.seen(rid, 2).get("code") == "isolation_pending", "it is prepared")
    lab.want("db", image=IMAGE, generations=[(2, "run", 2)])
    lab.wait(lambda: not lab.seen(rid, 1), "the old one is gone")
    lab.applied(ALL_APPLIED)
    lab.wait_told(rid, lambda g: g["generation"] == 2 and g.get("fault", {}).get("code") == "image_port",
                  "says what it waits for")
    inside(lab, rid, "busybox httpd -p 5432")
    seen = lab.wait_told(rid, lambda g: g["generation"] == 2 and g.get("healthy"), "is healthy")
    assert seen["image_port"] == 5432


@pytest.mark.parametrize("has_data", [True, False])
def test_closed_port_ends_traffic_but_not_the_program(lab, has_data):
    rid = release(lab, 1, SERVE, ", expose: [5432]" + (", volumes: ['data:/data']" if has_data else ""))
    before = lab.wait_healthy(rid)
    inside(lab, rid, "kill $(cat /tmp/pid)")
    closed = lab.wait_state(rid, "degraded")
    assert closed["fault"]["code"] == "port_closed" and not closed.get("healthy") and not closed.get("failures")
    if has_data:
        assert not closed.get("retry_at")
    else:
        assert closed["retry_at"] - closed["since"] > 590_000
    inside(lab, rid, "busybox httpd -p 5432")
    assert lab.wait_healthy(rid)["started"] == before["started"]
