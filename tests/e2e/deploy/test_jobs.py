# SPDX-License-Identifier: Apache-2.0
"""Jobs on a real engine: at their times, by hand, with what they wrote and how they ended."""
import os
import subprocess

import pytest

from lab import JACO, Host, wait_for, write_manifest

APP = """services:
  box:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    environment: {NAME: near}
    volumes: ["data:/data"]
volumes: {data: }
"""
JOBS = """deployment: app
acme: off
jobs:
  - {name: backup, schedule: "0 0 29 2 *", service: box,
     command: "echo $NAME; date +%s >> /data/runs; wc -l < /data/runs"}
  - {name: broken, schedule: "0 0 29 2 *", service: box, command: "echo no room >&2; exit 3"}
  - {name: slow, schedule: "0 0 29 2 *", service: box,
     command: "trap 'exit 0' TERM; echo begun; until test -e /data/end; do sleep 1; done; echo over"}
  - {name: often, schedule: "* * * * *", service: box, command: "echo tick"}
"""


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: a network namespace and an engine")
    h = Host()
    try:
        h.start()
        h.init()
        h.apply(write_manifest(h, "app", APP, JOBS))
        yield h
    finally:
        h.close()


def history(host, job):
    return host.get("job", "history", "app/" + job)


def test_manual_run_has_the_environment_and_volumes_of_its_service(host):
    for n in ("1", "2"):
        r = host.jaco("run", "app/backup")
        assert (r.returncode, r.stdout) == (0, "near\n%s\n" % n), r.stderr
    runs = history(host, "backup")
    assert [(r["state"], r["exit"]) for r in runs] == [("succeeded", "0")] * 2
    assert "2" in host.do("logs", runs[0]["replica"])
    assert host.do("logs", "app/backup").count("near") == 2
    wait_for("the service to be the only one who writes", lambda: [
        v["used_by"] for v in host.get("get", "volumes", "app")] == ["app-box-0"])


def test_failed_run_is_reported(host):
    r = host.jaco("run", "app/broken")
    assert r.returncode == 3 and "no room" in r.stderr
    run = history(host, "broken")[0]
    assert (run["state"], run["exit"]) == ("failed", "3")
    row = wait_for("status to tell", lambda: [d for d in host.get("status")["deployments"] if d.get("reason")])[0]
    assert host.condition("container_exited", key="job app/broken")["effect"] in row["reason"]
    assert "no room" in row["reason"] and row["status"] == "active"
    assert "app needs attention" in host.do("status")
    jobs = {j["job"]: j for j in host.get("job", "list")}
    assert jobs["app/broken"]["result"] == "failed" and jobs["app/backup"]["result"] == "succeeded"


def test_run_stopped_for_a_volume_export_is_restarted(host):
    run = subprocess.Popen(host.enter(JACO, "--root", host.root, "run", "app/slow"), stdout=subprocess.PIPE, text=True)
    assert run.stdout.readline() == "begun\n"
    copy = subprocess.run(host.enter(JACO, "--root", host.root, "volume", "export", "app/data"), capture_output=True)
    assert copy.returncode == 0 and b"data/" in copy.stdout, copy.stderr
    assert run.stdout.readline() == "begun\n"
    host.exec(host.containers(jaco__service="box")[0]["Id"], "touch", "/data/end")
    assert run.communicate(timeout=120)[0] == "over\n" and run.returncode == 0
    assert [r["state"] for r in history(host, "slow")] == ["succeeded"]


def test_output_of_a_run_continues_after_a_restart_of_raftd(host):
    box = host.containers(jaco__service="box")[0]["Id"]
    host.exec(box, "rm", "-f", "/data/end")
    run = subprocess.Popen(host.enter(JACO, "--root", host.root, "run", "app/slow"), stdout=subprocess.PIPE, text=True)
    assert run.stdout.readline() == "begun\n"
    host.kill("raftd")
    host.exec(box, "touch", "/data/end")
    assert run.stdout.read() == "over\n" and run.wait(120) == 0


def test_service_commands_reject_jobs_and_run_rejects_services(host):
    for argv in (["scale", "app/often", "2"], ["restart", "app/often"]):
        r = host.jaco(*argv)
        assert r.returncode == 65 and "To run it now: jaco run app/often" in r.stderr
    r = host.jaco("run", "app/box")
    assert r.returncode == 65 and "jaco run app/box -- COMMAND" in r.stderr
    assert host.jaco("run", "app/nothing").returncode == 66


def test_job_runs_on_schedule_and_old_containers_are_removed(host):
    """The last one here: it waits for what began with the deployment."""
    wait_for("two runs by the schedule", lambda: len(history(host, "often")) >= 2, 180)
    runs = history(host, "often")
    assert all(r["due"] for r in runs)
    for _ in range(4):      # one run more than is kept
        assert host.jaco("run", "app/often").stdout == "tick\n"
    wait_for("the older containers to go", lambda: len(
        host.containers(jaco__service="often")) <= 5)
