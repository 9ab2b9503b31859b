# SPDX-License-Identifier: Apache-2.0
"""Faults that no HTTP request shows, with real containers.  The rules are tested in tests/unit/cli/test_causes.c."""
import json

import pytest

from lab import one_node, wait_for, write_manifest

IDLE = "exec busybox sleep 900"
ASK = "while :; do busybox nslookup %s. >/dev/null 2>&1; busybox sleep 1; done"
LISTEN = "busybox httpd -p 8080; busybox httpd -f -p 8081 & echo $$! >/pid; " + IDLE
SHARED = {"default": {"name": "common"}}


def service(script, **keys):
    return {"image": "jaco/test:1", "entrypoint": ["/bin/sh", "-c"], "command": [script], "stop_grace_period": "1s",
            **keys}


def apply(host, name, networks=None, **services):
    compose = json.dumps({"services": services, "networks": networks or {}})
    host.do("apply", write_manifest(host, name, compose, "deployment: %s\n" % name), "--wait")


@pytest.fixture(scope="module")
def host():
    """The faults take a while to count, so all begin here."""
    with one_node("test") as made:
        apply(made, "ports", web=service(LISTEN, ports=["7080:8080", "7081:8081", "7082:8082"]))
        apply(made, "data", SHARED, db=service(IDLE))
        apply(made, "user", {"default": {"name": "common", "external": True}}, worker=service(ASK % "db"))
        made.do("delete", "data", "--yes")
        apply(made, "mailer", worker=service(ASK % "redis"), redis=service(IDLE))
        apply(made, "mailer", worker=service(ASK % "redis"), valkey=service(IDLE))
        made.do("exec", "ports/web", "--", "sh", "-c", "read pid </pid; kill $pid")
        yield made


def test_port_that_was_open_is_named_and_one_that_never_was_is_not(host):
    wait_for("the note", lambda: host.condition("port_silent", "ports"), 120)
    assert [(row["name"], row["is_note"]) for row in host.get("status", "ports")["conditions"]
            if row["code"] == "port_silent"] == [("TCP port 7081 of ports/web", True)]


def test_worker_that_asks_for_a_deleted_neighbour_is_an_alarm(host):
    wait_for("the end of data", lambda: host.jaco("status", "data").returncode)
    row = wait_for("the alarm", lambda: host.condition("name_removed", "user"), 120)
    assert row["is_fault"] and " data" in row["cause"]


def test_worker_that_asks_for_a_removed_name_is_an_alarm_until_an_alias_has_it(host):
    row = wait_for("the alarm", lambda: host.condition("name_removed", "mailer"), 120)
    assert row["is_fault"] and row["name"] == "mailer/worker"
    apply(host, "mailer", worker=service(ASK % "redis"),
          valkey=service(IDLE, networks={"default": {"aliases": ["redis"]}}))
    assert not host.condition("name_removed", "mailer")
