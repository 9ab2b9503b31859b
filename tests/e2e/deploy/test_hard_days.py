# SPDX-License-Identifier: Apache-2.0
"""One node on its hard days: rollouts under load, revisions that never work, images that are not
there, commands in the wrong moment."""
import os
import subprocess
import sys

import pytest

import lab
from lab import begin, sh, wait_for, write_manifest
from lab_load import Load


@pytest.fixture(scope="module")
def host():
    with lab.one_node("test") as h:
        yield h


# --- tools ---

def web(env="", image="jaco/test:1", more=""):
    lines = "".join("      %s\n" % line for line in env.splitlines())
    return ("services:\n  web:\n    image: %s\n    environment:\n      SIGTERM: now\n%s%s"
            % (image, lines, more))


# What shall become healthy gets long for it, on a busy machine.  What never does is given up sooner; what
# ends by itself when its restarts are used up, after 7 s.
UNHEALTHY_S = 8


def overlay(name, rollout="", timeout_s=100):
    return ("deployment: %s\nacme: off\nroutes:\n  - {domain: %s.localhost, service: web, port: 8080}\n"
            "services:\n  - name: web\n"
            "    health: {http: /health, port: 8080, interval: 300ms, timeout: 10s}\n"
            "    rollout: {timeout: %ds, monitor: 500ms, drain: 5s%s}\n"
            % (name, name, timeout_s, rollout))


def deploy(host, name, compose, over):
    return host.apply(write_manifest(host, name, compose, over))


def submit(host, name, compose, over):
    host.do("apply", write_manifest(host, name, compose, over))


def container_env(host, name, service="web"):
    """The environments of the containers that run now."""
    return [c["Config"]["Env"]
            for c in host.api.inspected(jaco__deployment=name, jaco__service=service)
            if c["State"]["Status"] == "running"]


def apply_broken(host, name, compose, over):
    """An apply that ends in a failure; what it said."""
    r = host.try_apply(write_manifest(host, name, compose, over))
    assert r.returncode not in (0, 75), (r.returncode, r.stdout, r.stderr)
    return r.stdout + r.stderr


def only_have(host, name, entry):
    """Exactly one container, with that entry of the environment."""
    return [entry in env for env in container_env(host, name)] == [True]


def drop(host, name):
    """Its containers drain while the next test begins."""
    host.do("delete", name, "--yes")


def serves(host, name):
    return host.http(name + ".localhost")[0] == 200


def rollout_of(host, name):
    return [r for r in host.get("get", "rollouts") if r["deployment"] == name]


def wait_rollout(host, name, state):
    def look():
        seen = rollout_of(host, name)
        if seen[0]["state"] != state:
            raise ValueError(seen)
        return True
    wait_for("the rollout of %s to be %s" % (name, state), look)


def logs(host, ref):
    return host.do("logs", ref, "--tail", "50")


# --- 1: rollouts nobody notices ---

def test_requests_wait_while_the_only_container_is_replaced(host):
    """It stops only once the new image is there."""
    def started():
        return [c["State"]["StartedAt"] for c in host.api.inspected(jaco__deployment="alone")]
    over = overlay("alone", ", order: stop-first")
    deploy(host, "alone", web("COLOR: red"), over)
    load, before = Load(host, "alone.localhost"), started()
    said = apply_broken(host, "alone", web(image="127.0.0.1:5998/no/such:1"),
                        overlay("alone", ", order: stop-first", UNHEALTHY_S))
    assert "no/such" in said, said
    wait_rollout(host, "alone", "rolled_back")
    assert started() == before
    deploy(host, "alone", web("COLOR: blue"), over)
    wait_for("a blue container", lambda: only_have(host, "alone", "COLOR=blue"))
    good, bad = load.finish()
    assert good > 10 and not bad, (good, len(bad), bad[:5])
    drop(host, "alone")


# --- 2: revisions that do not work ---


HOLD_PORT = """import signal, socket, sys
taken = socket.create_server(("", int(sys.argv[1])))
print("mine", flush=True)
signal.pause()
"""


def test_a_port_that_another_program_has_is_a_failure(host):
    compose = web(more="    ports: ['7654:8080']\n")
    holder = begin(*host.enter(sys.executable, "-c", HOLD_PORT, "7654"), stdout=subprocess.PIPE)
    holder.stdout.readline()
    said = apply_broken(host, "taken", compose, overlay("taken"))
    assert "port 7654/tcp is not served" in said and "port_in_use" in said, said
    assert "needs attention" in host.do("status", "taken")
    holder.kill()
    deploy(host, "taken", compose, overlay("taken"))
    wait_for("all is well", lambda: "all is well" in host.do("status", "taken"))
    drop(host, "taken")


def test_a_database_that_exits_in_its_init_script_causes_a_warning(host):
    """Like the images of databases, it runs its scripts only on empty data."""
    compose = web(
        more="""    entrypoint: [sh, -c, "! mkdir /data/base || sh /docker-entrypoint-initdb.d/a && sleep 999"]
    stop_grace_period: 1s
    volumes: ["data:/data"]
    configs: [{source: init, target: /docker-entrypoint-initdb.d/a}]
configs: {init: {content: exit 3}}
volumes: {data: {}}
""")
    r = host.jaco("apply", write_manifest(host, "half", compose, "deployment: half\n"), "--wait")
    assert r.returncode == 0 and "its init scripts may be incomplete" in r.stderr, r
    drop(host, "half")


# --- 3: no such image ---

def test_a_missing_image_says_so_and_a_corrected_apply_recovers(host):
    submit(host, "nopull", web(image="127.0.0.1:5998/no/such:1"), overlay("nopull"))
    row = wait_for("the engine's refusal", lambda: [
        r for r in host.replicas("nopull/web") if r.get("code") == "image_pull_failed"])[0]
    assert "no/such" in row["message"] or "5998" in row["message"], row
    assert row["state"] in ("pending", "pulling", "failed"), row
    # the ports of the ingress may stand in the compose file of who is routed
    deploy(host, "nopull", web(more="    ports: ['80:8080', '443:8443']\n"), overlay("nopull"))
    wait_for("the page", lambda: serves(host, "nopull"))
    drop(host, "nopull")


def test_the_same_apply_asks_for_a_missing_image_again(host):
    """At once, not when the back-off or the next listing comes."""
    for n in range(3):
        image = "127.0.0.1:5998/late:%d" % n
        path = write_manifest(host, "late", web(image=image), overlay("late"))
        assert host.persist("apply", path, "--wait", "--timeout", "5s").returncode != 0
        host.api.call("POST", "/images/jaco%%2Ftest:1/tag?repo=127.0.0.1:5998/late&tag=%d" % n)
        r = host.persist("apply", path, "--wait", "--timeout", "20s")
        assert r.returncode == 0, r
        drop(host, "late")


# --- 4: one-shot services ---

ONCE = """services:
  seed:
    image: jaco/test:1
    command: [exit, "%d", "700"]
    restart: "no"
  web:
    image: jaco/test:1
    depends_on:
      seed:
        condition: service_completed_successfully
"""


def test_a_dependent_starts_after_the_one_shot_service_has_completed(host):
    said = apply_broken(host, "once", ONCE % 4, overlay("once"))
    assert "exiting with 4" in said, said
    row, = host.replicas("once/web")
    assert row["state"] == "pending" and "seed" in row.get("waits_for", ""), row
    assert not container_env(host, "once")
    r = host.persist("restart", "once/seed", "--wait")
    assert r.returncode == 1 and "exiting with 4" in r.stderr, r
    deploy(host, "once", ONCE % 0, overlay("once"))
    seed, = host.replicas("once/seed")
    assert seed["state"] == "completed", seed
    ended = host.api.inspect(seed["container"])["State"]["FinishedAt"]
    began = host.api.inspect(host.replicas("once/web")[0]["container"])["State"]["StartedAt"]
    assert began > ended, (began, ended)
    drop(host, "once")


JOB = """services:
  job:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c]
    command: ['echo %s done']
  worker: {image: jaco/test:1, environment: {SIGTERM: now}}
"""


def only(host, service):
    found, = host.api.inspected(jaco__deployment="job", jaco__service=service)
    return found


def test_a_job_that_says_nothing_of_restart_runs_once(host):
    for word in ("first", "second"):  # a new revision of a job that ends is no failure
        deploy(host, "job", JOB % word, "deployment: job\nacme: off\n")
        job, = host.replicas("job/job")
        assert job["state"] == "completed" and logs(host, "job/job").count(word + " done") == 1, job
    began = only(host, "job")["State"]["StartedAt"]
    host.kill("runtimed")
    wait_for("the worker", lambda: host.running("job/worker", 1))
    assert host.replicas("job/job")[0]["state"] == "completed"
    assert only(host, "job")["State"]["StartedAt"] == began
    # who ends with 0 because somebody stopped it has more to do
    began = only(host, "worker")["State"]["StartedAt"]
    host.api.call("POST", "/containers/%s/stop" % only(host, "worker")["Id"])
    wait_for("the worker's next run", lambda: host.running("job/worker", 1) and
             only(host, "worker")["State"]["StartedAt"] != began)
    drop(host, "job")


def test_files_come_along(host):
    """Beside the compose file, which no node but this one would have.  As it is the only one, what a container
    may write is the file itself."""
    compose = ("services:\n  job:\n    image: jaco/test:1\n    entrypoint: [/bin/sh, -c]\n"
               "    command: ['./start /etc/one; cat /etc/init.d/sub/two; touch /etc/init.d/new 2>/dev/null; "
               "ls -A /etc/init.d; cat /etc/own; echo new >/etc/own; cat /etc/own']\n    working_dir: /\n"
               "    volumes: ['./one:/etc/one:ro', './start:/start:ro', './dir:/etc/init.d:ro', './own:/etc/own']\n")
    path = write_manifest(host, "along", compose, "deployment: along\nacme: off\n")
    here = os.path.dirname(path)
    os.makedirs(here + "/dir/sub")
    for name, text in (("one", b"first\xff\n"), ("start", b"#!/bin/sh\ncat $1\n"), ("dir/sub/two", b"second\n"),
                       ("own", b"sent\n")):
        with open(os.path.join(here, name), "wb") as f:
            f.write(text)
    os.chmod(here + "/start", 0o755)
    host.apply(path)
    lines = logs(host, "along/job").splitlines()
    assert "first" in lines[0] and [line.split()[-1] for line in lines[1:]] == ["second", "sub", "sent", "new"], lines
    with open(here + "/dir/sub/two", "w") as f:
        f.write("changed\n")
    host.apply(path)
    lines = logs(host, "along/job").splitlines()
    assert [line.split()[-1] for line in lines[-4:]] == ["changed", "sub", "new", "new"], lines
    with open(here + "/own") as f:
        assert f.read() == "new\n"
    drop(host, "along")


# --- 5: commands and deaths at the wrong moment ---

def start_rollout(host, name, color):
    """Returns in the middle of a rollout, which lasts until the new container gets the file /tmp/go."""
    gate = "    entrypoint: [sh, -c, 'trap exit TERM; until test -e /tmp/go; do sleep 0.2; done; exec kit http']\n"
    submit(host, name, web("COLOR: " + color, more=gate), overlay(name))
    return wait_for("a new container beside the old one", lambda: [
        c["Id"] for c in host.api.inspected(jaco__deployment=name)
        if c["State"]["Running"] and "COLOR=" + color in c["Config"]["Env"]])[0]


def test_kill_9_in_the_middle_of_a_rollout_converges(host):
    deploy(host, "kill", web("COLOR: red"), overlay("kill"))
    blue = start_rollout(host, "kill", "blue")
    load = Load(host, "kill.localhost")
    for daemon in "schedd", "runtimed":
        host.kill(daemon)
    assert host.exec(blue, "touch", "/tmp/go") == (0, "")
    wait_for("blue alone", lambda: only_have(host, "kill", "COLOR=blue"))
    wait_rollout(host, "kill", "completed")
    good, bad = load.finish()
    assert good > 10 and not bad, (good, bad[:5])


def test_delete_in_the_middle_of_a_rollout_leaves_nothing(host):
    """With the deployment of the test above."""
    start_rollout(host, "kill", "green")
    host.delete("kill")
    wait_for("no container", lambda: not host.containers(jaco__deployment="kill"))
    assert not rollout_of(host, "kill")
    wait_for("the route to be gone", lambda: host.http("kill.localhost")[0] == 404)


# --- 6: scopes ---

# TCP on 8000, and names: every address is 203.0.113.7.
OUTSIDE = r"""
import socket, threading
def names():
    while 1:
        q, peer = udp.recvfrom(4096)
        end = q.index(b"\0", 12) + 5
        ok = q[end-4:end] == b"\0\1\0\1"
        udp.sendto(q[:2] + b"\x81\x80\0\1" + (b"\0\1" if ok else b"\0\0") + b"\0\0\0\0" + q[12:end] +
                   (b"\xc0\x0c\0\1\0\1\0\0\0\x3c\0\4\xcb\0\x71\7" if ok else b""), peer)
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(("", 53))
threading.Thread(target=names, daemon=True).start()
s = socket.create_server(("", 8000))
print("on", flush=True)
while 1:
    s.accept()[0].close()
"""


@pytest.fixture
def outside(host):
    """A machine beyond the host: 10.98.0.2 with OUTSIDE."""
    ns = host.ns + "o"
    sh("ip", "netns", "add", ns)
    try:
        sh("ip", "-n", host.ns, "link", "add", "out0", "type", "veth", "peer", "name", "eth0",
           "netns", ns)
        sh("ip", "-n", host.ns, "addr", "add", "10.98.0.1/24", "dev", "out0")
        sh("ip", "-n", host.ns, "link", "set", "out0", "up")
        sh("ip", "-n", ns, "addr", "add", "10.98.0.2/24", "dev", "eth0")
        sh("ip", "-n", ns, "link", "set", "eth0", "up")
        server = begin("nsenter", "--net=/run/netns/" + ns, sys.executable, "-c", OUTSIDE,
                       stdout=subprocess.PIPE, text=True)
        assert server.stdout.readline() == "on\n"
        yield "10.98.0.2"
    finally:
        # both ends at once; a namespace that a process is still in would keep them for the next test
        subprocess.run(["ip", "-n", host.ns, "link", "del", "out0"], capture_output=True)
        sh("ip", "netns", "del", ns)


def test_a_service_with_servers_of_its_own(host, outside):
    def ask(service, name):
        return host.exec("resolve-%s-0" % service, "/bin/kit", "probe", "dns", name)[1]

    compose = "services:\n  web: {image: jaco/test:1}\n  own: {image: jaco/test:1, dns: [%s]}\n"
    over = "deployment: resolve\nacme: off\n"
    deploy(host, "resolve", compose % outside, over)
    before = [c["Id"] for c in host.containers(jaco__deployment="resolve")]
    wait_for("both names", lambda: "203.0.113.7" in ask("own", "name.outside.test") and "10." in ask("own", "web"))
    assert "203.0.113.7" not in ask("web", "name.outside.test")
    # other servers are another answer for a container that stays as it is
    deploy(host, "resolve", compose % "10.98.0.9", over)
    wait_for("the other server", lambda: "203.0.113.7" not in ask("own", "other.outside.test"))
    assert [c["Id"] for c in host.containers(jaco__deployment="resolve")] == before
    drop(host, "resolve")


def test_internal_networks_and_mode_none_have_no_way_out(host, outside):
    deploy(host, "caged", """services:
  free: {image: jaco/test:1}
  caged: {image: jaco/test:1, networks: [cage]}
  friend: {image: jaco/test:1, networks: [cage]}
  alone: {image: jaco/test:1, command: [pause], network_mode: none}
networks:
  cage: {internal: true}
""", "deployment: caged\nacme: off\n")
    host.probe("caged-free-0", "tcp", outside, "8000")
    out = {name: host.exec("caged-%s-0" % name, "/bin/kit", "probe", "tcp", outside, "8000")[0]
           for name in ("caged", "alone")}
    assert out["caged"] != 0 and out["alone"] != 0, out
    assert host.exec("caged-caged-0", "/bin/ping", "-c1", "-W1", outside)[0] != 0
    host.probe("caged-caged-0", "tcp", "friend", "8080")
    _, links = host.exec("caged-alone-0", "/bin/ip", "-o", "link")
    assert [line.split(":")[1].strip() for line in links.splitlines()] == ["lo"], links
    drop(host, "caged")
