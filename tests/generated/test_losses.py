# SPDX-License-Identifier: Apache-2.0
"""What follows a takeover in the simulator: its alarm, the old copy, and the jobs that prepare for older data."""
import json

import pytest

from generated_life import LOSS_S, SETTLE_S
from generated_shapes import app, mariadb, postgres, service
from test_needs import alarms, refusal, site  # noqa: F401 - the fixture
from test_protect import application  # noqa: F401 - the fixture

JOB = 'protect: true\njobs: [{name: fix, schedule: "@older-data", service: web, command: [%s]}]'
COPIED = mariadb(image="mariadb:10.4")     # too old for a tail


def losses(site):
    rows = json.loads(site.jaco("status", "-o", "json")).get("conditions", ())
    return [row for row in rows if row.get("code") == "writes_lost"]


def restart_node_of(site, service):
    node = site.node_of(service)
    site.lose(node)
    site.cluster.power(node, True)
    site.wait(LOSS_S)


def runs(site):
    return [row["state"] for row in json.loads(site.jaco("job", "history", "gen/fix", "-o", "json"))]


def test_alarm_outlasts_releases_and_switches_until_it_is_dismissed(site):
    shape = {"web": app("files:/data"), "db": postgres()}
    site.apply(shape)
    restart_node_of(site, "web")
    first, = losses(site)
    assert "ALARM: " + first["effect"] in site.jaco("status") and " pg " in first["cause"]
    assert "jaco loss dismiss" in site.cluster.jaco("explain", "gen")[1]
    site.apply({**shape, "more": app()})
    for _ in range(12):
        site.jaco("promote", "gen/web")
        site.wait(SETTLE_S)
    restart_node_of(site, "web")
    assert len(losses(site)) == 2
    site.jaco(*first["commands"][-1]["words"][1:])
    second, = losses(site)
    assert second["key"] != first["key"]
    assert "no loss" in refusal(site, "loss", "dismiss", "gen/db")
    site.jaco("loss", "dismiss", "gen")
    assert not alarms(site)


def test_planned_switch_and_synchronous_takeover_lose_nothing(site):
    site.apply({"web": app(needs=["db"]), "db": postgres()}, JOB % "task")
    site.jaco("promote", "gen/db")
    site.wait(SETTLE_S)
    restart_node_of(site, "db")
    assert not alarms(site) and not runs(site)


@pytest.mark.parametrize("mount", ["./dumps:/dumps", "dumps:/dumps", "settings:/etc/mysql/conf.d"])
def test_second_volume_of_mariadb_is_copied_instead_of_its_log(site, mount):
    site.apply({"db": service("mariadb:11", "sql:/var/lib/mysql", mount)})
    assert all(row.get("standby") and "several volumes" in row["note"] for row in site.rows().values())
    assert not site.lose(site.node_of("db"))


@pytest.mark.parametrize("data", ["files", "./files"])
def test_copy_without_a_difference_goes_silently(site, data):
    site.apply({"web": app(data + ":/data")})
    node = site.node_of("web")
    site.jaco("stop", "gen", "--wait")
    site.lose(node)
    site.jaco("start", "gen", "--wait")
    site.cluster.power(node, True)
    site.wait(LOSS_S)
    assert not json.loads(site.jaco("status", "-o", "json")).get("conditions")
    assert all(row.get("used_by") or row.get("standby_of")
               for row in json.loads(site.jaco("volume", "list", "gen", "-o", "json")))


@pytest.mark.parametrize("owner", ["web", "db"])
@pytest.mark.parametrize("commands", ["apply --no-wait; run gen/fix", "stop gen --wait; apply --no-wait; start gen"])
def test_service_does_not_run_on_older_data_until_its_job_succeeds(site, owner, commands):
    shape = {"web": app("files:/data", needs=["db"]), "db": COPIED}
    site.apply(shape, JOB % "crash")
    assert not runs(site) and site.node_of("web") != site.node_of("db")
    restart_node_of(site, owner)
    assert "failed" in runs(site) and "web" not in dict(site.running.values())
    assert "paused" not in site.jaco("get", "rollouts")
    site.save(shape, JOB % "task")
    assert "jaco run gen/fix" in site.cluster.jaco("explain", "gen/web")[1]
    for command in commands.split(";"):
        site.cluster.take_events()
        site.jaco(*command.split())
    site.cluster.settle(LOSS_S, None)
    assert [(event["event"], event["env"]["ROLE"]) for event in site.cluster.take_events()
            if event.get("env", {}).get("SERVICE") == "web"] == [
        ("start", "task"), ("exit", "task"), ("start", "server")]


def test_wait_ends_when_the_job_for_older_data_has_failed(site):
    shape = {"web": app("files:/data")}
    site.apply(shape, JOB % "crash")
    restart_node_of(site, "web")
    began = site.cluster.now
    assert "run: jaco run gen/fix" in refusal(site, "apply", "--wait")
    assert site.cluster.now - began < 60


def test_running_service_stops_for_its_job_and_starts_again(site):
    site.apply({"web": app("files:/data", needs=["db"]), "db": COPIED}, JOB % "task")
    site.cluster.power(site.node_of("db"), False)
    site.cluster.settle(LOSS_S, None)
    assert [(event["event"], event["env"]["ROLE"]) for event in site.cluster.take_events()
            if event.get("env", {}).get("SERVICE") == "web"] == [
        ("exit", "server"), ("start", "task"), ("exit", "task"), ("start", "server")]


@pytest.mark.parametrize("owner", ["web", "db"])
@pytest.mark.parametrize("is_planned", [False, True])
def test_standby_on_a_cordoned_node_takes_over(site, owner, is_planned):
    site.apply({"web": app("files:/data"), "db": postgres()}, JOB % "task")
    standby, = (row for row in json.loads(site.jaco("status", "-o", "json"))["standbys"] if row["service"] == owner)
    site.jaco("node", "cordon", standby["node"])
    if is_planned:
        site.jaco("promote", "gen/" + owner)
    else:
        site.cluster.power(standby["primary"], False)
    site.cluster.settle(LOSS_S, None)
    replica, = json.loads(site.jaco("get", "replicas", "gen/" + owner, "-o", "json"))
    assert (replica["node"], replica["state"]) == (standby["node"], "running")


@pytest.mark.parametrize("is_started_again", [False, True])
def test_takeover_of_a_stopped_service_raises_no_alarm(site, is_started_again):
    site.apply({"web": app("files:/data")})
    node = site.node_of("web")
    site.jaco("stop", "gen", "--wait")
    site.wait(20)
    if is_started_again:
        site.jaco("start", "gen", "--wait")
    site.lose(node)
    site.jaco("start", "gen", "--wait")
    site.wait(1)
    assert site.node_of("web") != node and len(losses(site)) == is_started_again
