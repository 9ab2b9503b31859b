# SPDX-License-Identifier: Apache-2.0
"""`jaco status` reports failing requests first, with the cause that real containers give.  The thresholds are tested in
tests/unit/cli/test_requests.c."""
import os
import signal
import time

import pytest

from lab import one_node, wait_for, write_manifest

SHELL = """services:
  web:
    image: jaco/test:1
    stop_grace_period: 1s
    entrypoint: [/bin/sh, -c]
    command: ['%s']
    healthcheck: {test: [CMD, busybox, 'true'], interval: 30s}
"""
API = """services:
  web: {image: 'jaco/test:1', command: [api], environment: {STORE: 'bd:6379'}, stop_grace_period: 1s}
"""
STORE = """services:
  store: {image: 'jaco/test:1', command: [store], environment: {DATA_DIR: /}, expose: [6379], stop_signal: KILL}
  web:
    image: jaco/test:1
    stop_signal: KILL
    depends_on: {store: {condition: service_healthy}}
    entrypoint: [/bin/sh, -c]
    command: ['kit api & %s wait']
"""
# Like many applications, it does not connect again.
ONE_CONNECTION = "busybox nc store 6379 -e busybox cat; kill -9 $$!; wait; STORE=127.0.0.1:1 kit api &"
OVERLAY = "deployment: {0}\nroutes: [{{domain: {0}.localhost, service: web, port: 8080, tls: off}}]\n"
FAULTS = {
    "local": (SHELL % "exec busybox httpd -f -p 127.0.0.1:8080", "local-web-0 listens on 127.0.0.1:8080 only"),
    "deaf": (SHELL % "echo fatal: no licence; echo bye; exec busybox sleep 900",
             "deaf-web-0 listens on no port, and logged: fatal: no licence;"),
    "unchecked": ((SHELL % "exec busybox httpd -f -p 127.0.0.1:8080").partition("    healthcheck")[0],
                  "the program listens on 127.0.0.1:8080 only"),
    "typo": (API, "typo-web-0 asked for the name bd, which does not exist"),
}


@pytest.fixture(scope="module")
def host():
    with one_node("test") as made:
        for name, (compose, _) in FAULTS.items():
            made.do("apply", write_manifest(made, name, compose, OVERLAY.format(name)), "--no-wait")
        for name, script in (("hung", ""), ("again", ONE_CONNECTION)):
            made.do("apply", write_manifest(made, name, STORE % script, OVERLAY.format(name)), "--no-wait")
        yield made


def first_alarm(host, name):
    return (host.get("status", name).get("alarms") or [""])[0]


def test_failing_route_is_the_first_alarm_and_names_the_unknown_name(host):
    wait_for("its replica", lambda: host.running("typo", 1))
    wait_for("the alarm", lambda: host.http("typo.localhost", "/items") and
             FAULTS["typo"][1] in (alarm := first_alarm(host, "typo")) and
             "requests failed in the last minute (503)" in alarm)
    assert host.jaco("status", "typo", "--exit-code").returncode == 10


@pytest.mark.parametrize("name", ["local", "deaf"])
def test_route_without_traffic_is_checked_and_explained(host, name):
    wait_for("the alarm", lambda: FAULTS[name][1] in first_alarm(host, name))


def test_failed_port_probe_says_where_the_program_listens(host):
    wait_for("the cause", lambda: FAULTS["unchecked"][1] in host.jaco("explain", "unchecked").stdout)


def test_overview_does_not_repeat_the_cause_of_an_alarm(host):
    wait_for("the alarm", lambda: FAULTS["local"][1] in first_alarm(host, "local"))
    row, = [line for line in host.jaco("status").stdout.splitlines() if line.startswith("local ")]
    assert "local/web" in row and "127.0.0.1" not in row, row


def follow_restart(host, name, code, service):
    """Clients keep asking.  The alarm has @code, and the restart that it offers, of @service, ends it."""
    def ask():
        return host.http(name + ".localhost", "/items", timeout=5)[0]

    row = wait_for("the alarm", lambda: ask() != 200 and host.condition(code, name), 120)
    words = row["commands"][-1]["words"]
    assert name + "-store-0" in row["cause"] and words == ["jaco", "restart", "%s/%s" % (name, service)], row
    host.do(*words[1:])
    wait_for("the cure", lambda: ask() == 200 and not first_alarm(host, name), 120)


def test_database_that_hangs_is_named_instead_of_its_client(host):
    wait_for("a page that works", lambda: all(host.http("hung.localhost", "/items")[0] == 200 for _ in range(3)))
    store, = host.containers(jaco__replica_id="hung-store-0")
    os.kill(host.api.call("GET", "/containers/%s/json" % store["Id"])["State"]["Pid"], signal.SIGSTOP)
    follow_restart(host, "hung", "replica_hangs", "store")


def test_database_that_was_restarted_is_named_instead_of_its_client(host):
    wait_for("the page", lambda: host.http("again.localhost", "/items")[0] == 200)
    web, = host.containers(jaco__replica_id="again-web-0")
    wait_for("a client that is older than the restart", lambda: time.time() > web["Created"] + 20)
    host.do("restart", "again/store")
    follow_restart(host, "again", "backend_restarted", "web")
