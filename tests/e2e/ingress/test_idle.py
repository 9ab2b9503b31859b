# SPDX-License-Identifier: Apache-2.0
"""A service with idle stops when it has no requests, and the next request waits until it has started."""
import json
import subprocess
import sys

import pytest

import lab
import lab_transfers
from conditions import is_shown

COMPOSE = """services:
  web: {image: "jaco/hello:1", expose: ["8080"], volumes: ["data:/data"]}
  game: {image: "jaco/hello:1", ports: ["9000:8080"]}
  wiki: {image: "jaco/hello:1", ports: ["9001:8080"]}
  chat: {image: "jaco/test:1", entrypoint: [sh, -c, %s], expose: ["9101"]}
  main: {image: "jaco/hello:1", ports: ["80:8080"]}
  db: {image: "jaco/hello:1"}
volumes: {data: {}}
""" % json.dumps(lab_transfers.UPGRADE)
OVERLAY = """deployment: nap
default_backend: on
services: [%s]
routes:
  - {domain: nap.localhost, service: web, port: 8080}
  - {domain: nap.localhost, path: /up, strip_path: true, service: web, port: 8080, wake: false}
  - {domain: chat.localhost, service: chat, port: 9101}
""" % ", ".join("{name: %s, idle: 1m}" % name for name in ("web", "game", "wiki", "chat", "main"))
WIKI = """services:
  wiki: {image: "jaco/test:1", expose: ["8080"], depends_on: {migrate: {condition: service_completed_successfully},
                                                              db: {condition: service_healthy}}}
  migrate: {image: "jaco/test:1", command: [exit, "0"], depends_on: [db]}
  db: {image: "jaco/test:1", expose: ["8080"], environment: {START_DELAY_MS: 1500}}
"""
WIKI_OVERLAY = """deployment: wiki
services: [{name: wiki, idle: 1m}, {name: db, idle: 1m}]
routes: [{domain: wiki.localhost, service: wiki, port: 8080}]
"""
HOLD = r"""
import socket, time
tcp = socket.create_connection(("127.0.0.1", 9001))
chat = socket.create_connection(("127.0.0.1", 80))
chat.sendall(b"GET / HTTP/1.1\r\nHost: chat.localhost\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
print(chat.recv(99), flush=True)
time.sleep(600)
"""


@pytest.fixture(scope="module")
def alone():
    with lab.one_node("hello", "test") as h:
        h.apply(lab.write_manifest(h, "nap", COMPOSE, OVERLAY))
        h.apply(lab.write_manifest(h, "wiki", WIKI, WIKI_OVERLAY))
        yield h


def up(host, deployment="nap"):
    return {c["Labels"]["jaco.service"] for c in host.containers(jaco__deployment=deployment)
            if c["State"] == "running"}


def test_idle_services_stop_and_start_on_demand(alone):
    """By a request, by a connection to a port and by restart.  An open connection keeps its service up, and
    a monitor's route does not."""
    def is_asleep_under_monitor():
        assert alone.http("nap.localhost", "/up")[0] == 200
        return up(alone) == {"wiki", "chat", "db"}

    client = lab.begin(*alone.enter(sys.executable, "-c", HOLD), stdout=subprocess.PIPE)
    assert b" 101 " in client.stdout.readline()
    assert alone.http("nap.localhost")[0] == 200
    alone.exec("nap-web-0", "/bin/sh", "-c", "echo kept >/data/f")
    lab.wait_for("the sleep of three", is_asleep_under_monitor, seconds=180)
    lab.wait_for("the end of its replica", lambda: not alone.replicas("nap/web"))
    assert alone.http("nap.localhost", "/up") == (200, "asleep\n")
    said = alone.jaco("status").stdout
    note = alone.condition("asleep", name="nap/web")
    assert is_shown(note, said) and "nap/chat" not in said, said
    assert "nap/web is stopped until" in alone.jaco("explain", "nap/web").stdout
    assert "jaco restart nap/web" in alone.jaco("exec", "nap/web", "id").stderr
    assert "nap/web is stopped until" in alone.jaco("logs", "nap/web").stderr
    assert alone.http("nap.localhost")[0] == 200
    assert "kept" in alone.exec("nap-web-0", "cat", "/data/f")[1]
    assert alone.http("other.localhost")[0] == 200
    assert "HTTP/1.1" in lab.talk(alone, 9000, "GET / HTTP/1.0\r\n\r\n")
    assert not alone.condition("asleep", "nap")
    client.kill()
    lab.wait_for("the sleep of the others", lambda: not {"wiki", "chat"} & up(alone), seconds=180)
    alone.do("restart", "nap/wiki")
    lab.wait_for("its start", lambda: "wiki" in up(alone))


def test_a_database_sleeps_and_wakes_with_its_application(alone):
    lab.wait_for("the sleep of both", lambda: not up(alone, "wiki"), seconds=180)
    lab.wait_for("its report", lambda: alone.condition("asleep", "wiki", "--exit-code", name="wiki/db"))
    assert alone.http("wiki.localhost")[0] == 200
    assert alone.probe("wiki-wiki-0", "http", "db", "8080", "/health").startswith("200")
