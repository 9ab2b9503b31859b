# SPDX-License-Identifier: Apache-2.0
"""jaco exec: a command in a container of another node, with pipes and with a terminal."""
import hashlib
import json
import os
import re
import signal
import subprocess
import termios

import pytest

from lab import JACO, begin, sh, wait_for, write_manifest
from lab_cluster import Cluster
from lab_terminal import Terminal

APP = """services:
  box:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
    environment: {NAME: far}
  root:
    image: jaco/test:1
    volumes: ["/tmp:/host"]
"""
TALK = """services:
  web: {image: "jaco/test:1", stop_signal: SIGKILL, entrypoint: [sh, -c, "echo release %d; exec kit pause"]}
"""
KEPT = """services:
  db:
    image: jaco/test:1
    stop_signal: SIGKILL
    entrypoint: [sh, -c]
    command: ["echo first >/data/f; echo own >/scratch/f; echo ready; exec kit pause"]
    environment: {NAME: kept}
    volumes: ["data:/data", /scratch]
    secrets: [key]
volumes: {data: {}}
secrets: {key: {content: "hidden\\n"}}
"""
HOSTS = """deployment: app
acme: off
services:
  - {name: box, placement: hosts, hosts: [n2]}
  - {name: root, placement: hosts, hosts: [n2]}
"""


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=2) as c:
        c.n1.apply(write_manifest(c.n1, "app", APP, HOSTS))
        yield c


def run(host, *argv, stdin=b"", ref="app/box"):
    """A command as a script runs it."""
    return subprocess.run(host.enter(JACO, "--root", host.root, "exec", *argv[:-1], ref, "--", *argv[-1]),
                          input=stdin, capture_output=True, timeout=120)


@pytest.mark.parametrize("node", ["n1", "n2"])
def test_exec_forwards_streams_and_exit_status(cluster, node):
    host = getattr(cluster, node)
    r = run(host, ["sh", "-c", "echo $NAME; echo oops >&2; exit 7"])
    assert (r.returncode, r.stdout, r.stderr) == (7, b"far\n", b"oops\n")
    assert host.do("exec", "-u", "65534", "app/box", "id", "-u") == "65534\n"  # the command's own -u, without --
    data = os.urandom(3 << 20)
    r = run(host, ["sh", "-c", "cat; echo >&2 done"], stdin=data)
    assert r.returncode == 0 and r.stderr == b"done\n"
    assert hashlib.sha256(r.stdout).digest() == hashlib.sha256(data).digest()
    r = run(host, "-u", "33", "-w", "/tmp", "-e", "X=1 2", ["sh", "-c", "id -u; pwd; echo $X"])
    assert r.stdout == b"33\n/tmp\n1 2\n"


def test_exec_applies_backpressure_to_stdin(cluster):
    with open("/dev/zero", "rb") as zero:
        r = subprocess.run(cluster.n1.enter("sh", "-c", "head -c 200000000 | %s --root %s exec app/box -- "
                                            "sh -c 'sleep 1; head -c 5 | wc -c'" % (JACO, cluster.n1.root)),
                           stdin=zero, capture_output=True, timeout=120)
    assert (r.stdout, r.returncode) == (b"5\n", 0)


def test_exec_reports_an_unknown_program_replica_or_service(cluster):
    assert run(cluster.n1, ["/no/such"]).returncode in (126, 127)
    r = run(cluster.n1, ["true"], ref="app/box/7")
    assert r.returncode == 66 and b"no replica app/box/7" in r.stderr
    r = run(cluster.n1, ["true"], ref="app/nothing")
    assert b"unknown_service" in r.stderr


def test_exec_terminal_forwards_size_and_signals(cluster):
    terminal = Terminal(cluster.n1, "exec", "app/box/0", "--", "sh")
    before = termios.tcgetattr(terminal.slave)
    terminal.expect("# ")
    terminal.type("stty() { /bin/busybox stty size; }; stty\n")
    terminal.expect("\n30 90\r")
    terminal.resize(40, 100)
    os.kill(terminal.child.pid, signal.SIGWINCH)
    terminal.type("while [ \"$(stty)\" != '40 100' ]; do stty; sleep 1; done; echo grown $?\n")
    terminal.expect("\ngrown 0\r")
    terminal.type("sh -c 'echo begun; exec sleep 1000'\n")
    terminal.expect("\nbegun\r")  # so the shell is not who gets the signal
    terminal.type("\x03")
    terminal.expect("# ")
    terminal.type("exit 5\n")
    assert terminal.exit_status() == 5
    assert termios.tcgetattr(terminal.slave)[3] & termios.ICANON and before


def test_shell_ends_when_the_client_is_killed(cluster):
    terminal = Terminal(cluster.n1, "exec", "app/box/0", "--", "sh")
    terminal.expect("# ")
    terminal.type("echo pid $$\n")
    pid = terminal.expect(r"\npid (\d+)\r").group(1)
    terminal.child.kill()
    wait_for("the shell to end", lambda: run(cluster.n2, ["test", "-e", "/proc/" + pid]).returncode == 1)


def once(host, *argv, stdin=b"", ref="app/box", **kw):
    return subprocess.run(host.enter(JACO, "--root", host.root, "run", *argv[:-1], ref, "--", *argv[-1]),
                          input=stdin, capture_output=True, timeout=120, **kw)


REPAIRED = """services:
  web:
    image: jaco/test:1
    stop_signal: SIGKILL
    healthcheck: {test: [CMD, sh, -c, "test ! -e /maintenance"], interval: 1s, retries: 2}
"""


def test_failing_check_ends_no_command_but_restarts_the_container_without_one(cluster):
    def find():
        return cluster.n1.replicas("repair/web")[0]

    cluster.n1.apply(write_manifest(cluster.n1, "repair", REPAIRED, "deployment: repair\nacme: off\n"))
    repair = subprocess.Popen(cluster.n1.enter(JACO, "--root", cluster.n1.root, "exec", "repair/web", "--", "sh", "-c",
                                               ": >/maintenance; read go; busybox rm /maintenance"),
                              stdin=subprocess.PIPE)
    wait_for("the reason", lambda: "while jaco exec runs" in find().get("message", ""))
    repair.communicate(b"go\n", timeout=60)
    wait_for("the replica", lambda: find()["healthy"])
    assert repair.returncode == 0 and not find().get("restarts")
    cluster.n1.do("exec", "repair/web", "--", "sh", "-c", ": >/maintenance")
    wait_for("the restart", lambda: find().get("restarts"), 90)
    cluster.n1.delete("repair")


LEAKY = """services:
  web:
    image: jaco/test:1
    entrypoint: [sh, -c, 'echo "cannot use %s $$KEY, $$(cat /run/secrets/token), $$DB_PASSWORD or $$URL" >&2; exit 1']
    environment: {KEY: "${KEY}", DB_PASSWORD: in-the-file, URL: "redis://:in%%the-url@cache"}
    secrets: [token]
secrets: {token: {content: "in-the-secret\\n"}}
"""


def test_only_the_log_repeats_the_secrets_that_a_container_prints(cluster):
    host = cluster.n1
    host.do("env", "set", "leak", "KEY=in-the-cluster", "--yes")
    failed = host.jaco("apply", write_manifest(host, "leak", LEAKY % "any of", "deployment: leak\n"), "--wait")
    said = [failed.stdout + failed.stderr, host.jaco("status").stdout, host.jaco("explain", "leak").stdout,
            host.do("get", "replicas", "leak", "-o", "json")]
    assert all("***, ***, *** or redis://:***@cache" in text and "in-the" not in text for text in said), said
    assert host.do("logs", "leak/web").count("in-the") >= 3
    host.delete("leak")


def test_run_executes_a_command_in_a_one_off_container(cluster):
    made = {c["Id"] for c in cluster.n2.containers()}
    r = once(cluster.n1, "-e", "X=2", ["sh", "-c", "cat; echo $NAME $X; hostname -i; cat /proc/1/comm; exit 7"],
             stdin=b"in\n")
    said = r.stdout.decode().split("\n")
    assert r.returncode == 7 and said[:2] == ["in", "far 2"], r
    replica = cluster.n1.replicas("app/box")[0]
    assert said[2].rpartition(".")[0] in json.dumps(replica) and said[2] not in json.dumps(replica)     # its network
    wait_for("it to be removed", lambda: {c["Id"] for c in cluster.n2.containers()} == made)
    assert [r["id"] for r in cluster.n1.replicas("app/box")] == ["app-box-0"]
    refused = once(cluster.n1, ["/no/such"])
    assert refused.returncode and b"no such file" in refused.stderr, refused.stderr
    wait_for("it to be removed", lambda: {c["Id"] for c in cluster.n2.containers()} == made)


def test_run_finds_the_data_of_a_service_without_replicas_in_its_project_directory(cluster):
    host = cluster.n1
    host.do("node", "cordon", "n1")
    path = write_manifest(host, "kept", KEPT, "deployment: kept\nservices: [{name: db, rollout: {monitor: 0s}}]\n")
    host.apply(path)
    host.do("node", "uncordon", "n1")
    token = host.get("token", "issue", "--name", "kept", "--deployment", "kept")["token"]

    def confined(*argv):
        return subprocess.run(host.enter(JACO, "--server", host.address + ":7000", "--ca-cert",
                                         host.root + "/lib/raftd/ca.crt", *argv), capture_output=True, text=True,
                              timeout=120, input="piped\n", env=dict(os.environ, JACO_TOKEN=token),
                              cwd=os.path.dirname(path))
    wait_for("its line", lambda: "ready" in confined("logs", "db").stdout)
    assert confined("exec", "db", "cat", "/data/f").stdout == "first\n"
    assert "there is no deployment or replica box" in confined("logs", "box").stderr
    wait_for("the record of its anonymous volume", lambda: b"jaco.kept-db-0." in
             host.call("kv.get", key="/expected/kept/-").get("entry", {}).get("value", b""))
    assert confined("scale", "db", "0", "--wait").returncode == 0
    r = confined("run", "db", "cat - /data/f /scratch/f /run/secrets/key; echo $NAME | tee /data/g; hostname -i")
    assert re.fullmatch(r"piped\nfirst\nown\nhidden\nkept\n10\.[\d.]+\n", r.stdout), r
    host.do("stop", "kept", "--wait")
    r = once(cluster.n2, ["cat /data/g /run/secrets/key; exit 7"], ref="kept/db")
    assert (r.returncode, r.stdout) == (7, b"kept\nhidden\n"), r
    wait_for("it to be removed", lambda: not cluster.n2.containers(jaco__deployment="kept"))
    cluster.n2.api.call("DELETE", "/volumes/jaco_kept_data")
    r = confined("run", "db", "echo ran")
    assert r.returncode and "its data is missing" in r.stderr and not r.stdout, r
    assert not any("jaco_kept_data" in str(node.api.call("GET", "/volumes")) for node in (cluster.n1, cluster.n2))
    host.delete("kept")


def test_one_off_container_is_removed_when_the_client_is_killed(cluster):
    made = {c["Id"] for c in cluster.n2.containers()}
    child = begin(*cluster.n1.enter(JACO, "--root", cluster.n1.root, "run", "app/box", "--", "sh", "-c",
                                    "echo runs; exec sleep 1000"), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    assert child.stdout.readline() == b"runs\n"
    child.kill()
    wait_for("it to be removed", lambda: {c["Id"] for c in cluster.n2.containers()} == made)


def test_port_forward_reaches_a_container_on_another_node_and_follows_it(cluster):
    host = cluster.n1
    child = begin(*host.enter(JACO, "--root", host.root, "port-forward", "app/box", "0:8080"), stdout=subprocess.PIPE,
                  text=True)
    port = re.search(r"127.0.0.1:(\d+) forwards to port 8080 of app-box-0 on n2", child.stdout.readline()).group(1)
    for node in "n2", "n1", "n2":
        host.apply(write_manifest(host, "app", APP, HOSTS.replace("n2", node, 1)))
        page = sh(*host.enter("curl", "-s", "-m", "60", "http://127.0.0.1:%s/one" % port))
        assert json.loads(page)["path"] == "/one"
    child.send_signal(signal.SIGINT)
    assert child.wait(60) == 0


def test_exec_checks_token_permissions_and_is_audited(cluster):
    host = cluster.n1
    ca = host.root + "/lib/raftd/ca.crt"

    def as_token(*options, ref="app/box"):
        name = "t%d" % len(host.get("token", "list"))
        token = host.get("token", "issue", "--name", name, *options)["token"]
        return subprocess.run(host.enter(JACO, "--server", host.address + ":7000", "--ca-cert", ca, "exec", ref, "--",
                                         "echo", "in"), capture_output=True, text=True, timeout=60,
                              env=dict(os.environ, JACO_TOKEN=token))
    r = as_token("--deployment", "app")
    assert r.stdout == "in\n", r.stderr
    for refused in (as_token("--read-only"), as_token("--deployment", "other"),
                    as_token("--deployment", "app", ref="app/root")):
        assert "permission_denied" in refused.stderr and not refused.stdout
    assert as_token("--allow-privileged", ref="app/root").stdout == "in\n"
    records = [json.loads(line)["event"] for line in host.do("audit", "--type", "exec", "-o", "json").splitlines()]
    assert records[-1]["payload"] == {"replica": "app-root-0", "node": "n2", "command": "echo"}


def test_followed_log_continues_through_a_release_a_crash_and_scaling_until_the_stop(cluster):
    def apply(release, node):
        overlay = "deployment: talk\nservices: [{name: web, placement: hosts, hosts: [%s], rollout: {monitor: 0s}}]\n"
        cluster.n1.apply(write_manifest(cluster.n1, "talk", TALK % release, overlay % node))

    def wait_lines(*wanted):
        def look():
            lines = re.findall(r"@(n.)\] (\S+) release (.)", open(path).read())
            # after a node's return, the lines of its last second may come again
            seen = [(node, int(release)) for node, _, release in (dict.fromkeys(lines) if wanted[3:] else lines)]
            if seen != list(wanted):
                raise ValueError(open(path).read())
            return True
        wait_for("the lines %s" % (wanted,), look)
    path = cluster.n1.dir + "/followed"
    apply(1, "n1")
    with open(path, "w") as out:
        follower = begin(*cluster.n1.enter(JACO, "--root", cluster.n1.root, "logs", "talk", "-f", "-t"),
                         stdout=out, stderr=out)
    wait_lines(("n1", 1))
    apply(2, "n2")
    wait_lines(("n1", 1), ("n2", 2))
    box, = (c["Id"] for c in cluster.n2.containers(jaco__deployment="talk"))
    os.kill(cluster.n2.api.call("GET", "/containers/%s/json" % box)["State"]["Pid"], signal.SIGKILL)
    wait_lines(("n1", 1), ("n2", 2), ("n2", 2))
    cluster.n1.do("scale", "talk/web", "0", "--wait")
    os.kill(cluster.n2.pause("raftd"), signal.SIGKILL)
    wait_for("the scaling", lambda: cluster.n1.do("scale", "talk/web", "--reset") or True)
    wait_lines(("n1", 1), ("n2", 2), ("n2", 2), ("n2", 2))
    cluster.n1.do("stop", "talk", "--wait")
    assert follower.wait(60) == 0
    cluster.n1.delete("talk")
