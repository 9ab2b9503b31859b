# SPDX-License-Identifier: Apache-2.0
"""`jaco status` reports failing requests first, with the cause that real containers give.  The thresholds are tested in
tests/unit/cli/test_requests.c."""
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
