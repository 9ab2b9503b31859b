# SPDX-License-Identifier: Apache-2.0
"""A release that passes its health check but does not serve is rolled back, and apply says what became of it."""
import concurrent.futures
import contextlib
import json
import subprocess

import pytest

import lab
import lab_databases

COMPOSE = """services:
  web:
    image: jaco/test:1
    stop_grace_period: 1s
    healthcheck: {test: [CMD, /bin/sh, -c, "%s"]}
    entrypoint: [/bin/sh, -c, "%s"]
"""
OVERLAY = """deployment: %s
routes: [{domain: %s.localhost, service: web, port: 8080, tls: off}]
services: [{name: web, rollout: {%s}}]
"""
SERVE = ("mkdir -p /tmp/cgi-bin; echo '#!/bin/sh' >/tmp/cgi-bin/x; echo 'echo Status: %d x; echo' >>/tmp/cgi-bin/x; "
         "chmod +x /tmp/cgi-bin/x; exec busybox httpd -f -p %s:8080 -h /tmp")
PATH = "/cgi-bin/x"


@pytest.fixture(scope="module")
def alone():
    with lab.one_node("test") as host:
        yield host


def release(host, name, status=200, address="0.0.0.0", check="exit 0", rollout="", folder=None):
    return lab.write_manifest(host, folder or name, COMPOSE % (check, SERVE % (status, address)),
                              OVERLAY % (name, name, rollout))


@contextlib.contextmanager
def clients(host, name):
    url = "http://127.0.0.1%s?[1-10000]" % PATH
    with subprocess.Popen(host.enter("curl", "-s", "--rate", "5/s", "-H", "Host: %s.localhost" % name, url),
                          stdout=subprocess.DEVNULL) as curl:
        try:
            yield
        finally:
            curl.kill()


def test_release_that_fails_requests_is_rolled_back(alone):
    """The long monitor time costs nothing, and gives a slow machine time for the first request."""
    alone.apply(release(alone, "shop"))
    with clients(alone, "shop"):
        r = alone.try_apply(release(alone, "shop", 500, rollout="order: stop-first, monitor: 60s"))
    assert r.returncode == 1 and "requests failed (500)" in r.stderr, r
    assert "revision 2 was rolled back; revision 3 (rollback to revision 1) is serving" in r.stderr, r
    lab.wait_for("the old release", lambda: alone.http("shop.localhost", PATH)[0] == 200)
    alone.delete("shop")


def test_only_replica_of_a_busy_site_serves_until_the_verdict(alone):
    alone.apply(release(alone, "busy"))
    before = alone.running("busy", 1)[0]["generation"]
    for _ in range(30):
        assert alone.http("busy.localhost", PATH)[0] == 200
    with clients(alone, "busy"):
        r = alone.try_apply(release(alone, "busy", 500))
    assert r.returncode == 1 and "requests failed (500)" in r.stderr, r
    assert lab.wait_for("one container", lambda: alone.running("busy", 1))[0]["generation"] == before
    alone.delete("busy")


def test_release_that_listens_on_localhost_is_rolled_back_without_traffic(alone):
    alone.apply(release(alone, "quiet"))
    r = alone.jaco("apply", release(alone, "quiet", address="127.0.0.1", rollout="timeout: 40s, monitor: 60s"),
                   "--wait", "-o", "json")
    assert r.returncode == 1 and "the ingress cannot connect to port 8080" in r.stderr, r
    details = json.loads(r.stdout)["details"]
    assert (details["rolled_back"], details["serving"]) == ("2", "3")
    lab.wait_for("the old release", lambda: alone.http("quiet.localhost", PATH)[0] == 200)
    alone.delete("quiet")


def test_release_that_has_written_to_sqlite_is_judged_by_the_schema(alone):
    """The database belongs to the container's user, so only runtimed's capability can open it."""
    def write(number, statement, end):
        lab.sh("docker", "-H", "unix://" + alone.socket, "commit", container, "notes:%d" % number)
        script = "sqlite3 /srv/notes.db '%s'; chown 7 /srv/*; chmod 600 /srv/*; %s" % (statement, end)
        web = {"image": "notes:%d" % number, "entrypoint": ["sh", "-c", script], "volumes": ["data:/srv"],
               "restart": "no", "stop_grace_period": "0s",
               "healthcheck": {"test": ["CMD", "sh", "-c", "test -e /tmp/ready"], "interval": "1s"}}
        return lab.write_manifest(alone, "notes", json.dumps({"services": {"web": web}, "volumes": {"data": {}}}),
                                  "deployment: notes\nservices: [{name: web, rollout: {monitor: 0s}}]\n")
    lab_databases.make_image(alone.socket, "sqlite")
    container = lab.sh("docker", "-H", "unix://" + alone.socket, "create", "sqlite:test").strip()
    alone.apply(write(1, "pragma journal_mode = wal; create table if not exists notes(t)", ": >/tmp/ready; sleep 999"))
    r = alone.try_apply(write(2, "insert into notes values (1)", "exit 1"))
    assert "revision 2 was rolled back" in r.stderr, r
    r = alone.try_apply(write(3, "alter table notes rename t to text", "exit 1"))
    assert "the schema (table notes) has changed" in r.stderr, r
    alone.delete("notes")


def test_release_that_answers_its_check_with_500_is_rolled_back_long_before_the_timeout(alone):
    """With a new image and uploads, as most web applications have them."""
    def write(image, status):
        compose = (COMPOSE % ("exit 0", SERVE % (status, "0.0.0.0"))).replace("jaco/test:1", image)
        overlay = (OVERLAY % ("check", "check", "order: start-first")).replace(
            "name: web, ", "name: web, health: {http: %s, port: 8080}, " % PATH)
        return lab.write_manifest(alone, "check", compose + "    volumes: [files:/data]\nvolumes: {files: {}}\n",
                                  overlay)
    alone.apply(write("jaco/test:1", 200))
    container = alone.containers(jaco__deployment="check")[0]["Id"]
    alone.api.call("POST", "/commit?container=%s&repo=check&tag=2&pause=0" % container, ok=(201,))
    r = alone.try_apply(write("check:2", 500))
    assert r.returncode == 1 and "HTTP 500" in r.stderr and "revision 2 was rolled back" in r.stderr, r
    assert alone.http("check.localhost", PATH)[0] == 200
    alone.delete("check")


def test_release_that_converts_its_files_may_answer_500_for_longer(alone):
    def write(start):
        script = (SERVE % (500, "0.0.0.0")).replace("exec busybox httpd -f", "busybox httpd")
        script += "; %s; sed -i s/500/200/ /tmp/cgi-bin/x; exec sleep 9999" % start
        overlay = (OVERLAY % ("slow", "slow", "")).replace(
            "name: web, ", "name: web, health: {http: %s, port: 8080}, " % PATH)
        volumes = "    volumes: [files:/data]\nvolumes: {files: {}}\n"
        return lab.write_manifest(alone, "slow", COMPOSE % ("exit 0", script) + volumes, overlay)
    alone.apply(write("echo 1 >/data/rows"))
    r = alone.try_apply(write("for i in 1 2 3 4 5; do echo 2 >>/data/rows; sleep 10; done"))
    assert r.returncode == 0 and "may be at work (deadline: 10m)" in r.stdout + r.stderr, r
    alone.delete("slow")


def test_apply_fails_when_a_later_apply_replaces_its_revision(alone):
    alone.apply(release(alone, "two"))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(alone.try_apply, release(alone, "two", check="exit 1", rollout="timeout: 5m", folder="a"))
        lab.wait_for("its revision", lambda: len(alone.get("history", "two")) == 2)
        alone.apply(release(alone, "two", 204, rollout="monitor: 1s"))
    r = first.result()
    assert r.returncode == 1 and "revision 2 of two was replaced by revision 3" in r.stderr, r
    alone.delete("two")
