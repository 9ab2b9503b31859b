# SPDX-License-Identifier: Apache-2.0
"""Why something is as it is, and what it costs: by a real engine, real daemons and what they write.
The whole table of faults, over recorded state, is tests/unit/cli/test_explain.c."""
import os
import re
import subprocess
import termios

import pytest

from lab import BUILD, DAEMONS, JACO, Host, begin, sh, wait_for, write_manifest
from lab_load import Load
from lab_terminal import Terminal

WEB = "services:\n  web:\n    image: jaco/test:1\n"

OVERLAY = "deployment: %s\nacme: off\nservices: [{name: web, rollout: {timeout: 10s}}]\n"

# name: (the compose file, what is asked, the root's code, of the root, of what is to do)
FAULTS = {
    "missing": ("services:\n  web:\n    image: jaco/never:9\n    pull_policy: never\n", "missing",
                "image_not_found", "pull_policy is never", "jaco image push jaco/never:9"),
    "ends": (WEB + "    command: [exit, '3', '100']\n    restart: on-failure:1\n", "ends/web",
             "restart_exhausted", "exiting with 3", "jaco logs ends-web-0"),
    "typo": (WEB + "    entrypoint: [/bin/sreve]\n", "typo", "docker_error", "/bin/sreve", "jaco apply"),
    "deaf": (WEB + "    command: [sh, -c, 'sleep 600']\n    entrypoint: [busybox]\n    expose: ['8080']\n"
             "    healthcheck: {test: [CMD, nc, -z, 127.0.0.1, '8080'], interval: 1s, retries: 1}\n", "deaf",
             "health_gate_failed", "unhealthy", "jaco apply"),
    "choosy": (WEB + "    deploy: {placement: {constraints: [node.labels.disk == ssd]}}\n", "choosy",
               "constraint", "does not meet node.labels.disk == ssd", "jaco node label n1 disk=ssd"),
    "greedy": (WEB + "    deploy: {resources: {reservations: {memory: 9000g}}}\n", "greedy",
               "reservation", "pending", "lower the reservations of web"),
    "migrate": (WEB + "    depends_on: {seed: {condition: service_completed_successfully}}\n"
                "  seed:\n    image: jaco/test:1\n    command: [exit, '4', '100']\n    restart: 'no'\n", "migrate/web",
                "container_exited", "exiting with 4", "jaco logs migrate-seed-0"),
    "endless": (WEB + "    depends_on: {db: {condition: service_completed_successfully}}\n"
                "  db:\n    image: jaco/test:1\n", "endless/web",
                "depends_on_unmet", "endless/db is still running and has not exited", "service_healthy"),
}


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    h = Host()
    try:
        h.start()
        h.init()
        for name, row in FAULTS.items():
            h.do("apply", write_manifest(h, name, row[0], OVERLAY % name), "--no-wait")
        yield h
    finally:
        h.close()


def explained(host, name, code, is_right=lambda told: True):
    """The explanation, once its root is @code and it is right; what came last, when it never is."""
    last = []

    def look():
        last[:] = [host.get("explain", name)]
        return last[0] if last[0].get("code") == code and is_right(last[0]) else None
    try:
        return wait_for("%s to be %s" % (name, code), look)
    except AssertionError as e:
        raise AssertionError("%s: %s" % (e, last)) from None


@pytest.mark.parametrize("name", FAULTS)
def test_explain_and_status_name_the_root_cause_of_a_fault(host, name):
    _, asked, code, root, remedy = FAULTS[name]

    def is_right(told):
        """A replica that is tried again passes through other states, and the two commands may see different ones."""
        what = told["chain"][0]["what"]
        row, = host.get("status", name)["deployments"]
        return root in what and (what.partition(": ")[2] or what) in row.get("reason", "")
    told = explained(host, asked, code, is_right)
    assert remedy in told["remedy"], told
    if name in ("typo", "deaf"):    # their starts and checks would continue during all other tests
        host.delete(name)


def test_migration_that_is_running_is_no_alarm(host):
    wait_for("the wait for the migration", lambda: host.get("explain", "endless/web").get("remedy"))
    assert not host.get("status", "endless").get("needs_action")


def test_explain_reports_a_published_port_in_use(host):
    begin(*host.enter("python3", "-m", "http.server", "16001"))
    wait_for("the other program", lambda: "16001" in sh(*host.enter("ss", "-ltn")))
    host.do("apply", write_manifest(host, "port", WEB + "    ports: ['16001:8080']\n", "deployment: port\nacme: off\n"),
            "--no-wait")
    told = explained(host, "port", "port_in_use")
    assert "port 16001/tcp" in told["chain"][0]["what"] and "16001" in told["remedy"]


@pytest.fixture(scope="module")
def fine(host):
    host.apply(write_manifest(host, "fine", WEB, "deployment: fine\nacme: off\nroutes:\n"
                              "  - {domain: fine.localhost, service: web, port: 8080}\n"))


def metrics(host):
    return sh(*host.enter("curl", "-s", "-m", "20", "http://127.0.0.1:7002/metrics"))


def test_metrics_cover_all_daemons_and_are_documented(host, fine):
    wait_for("the route", lambda: host.http("fine.localhost")[0] == 200)
    text = metrics(host)
    assert re.findall(r'^jaco_raftd_daemon_up\{daemon="([\w-]+)"\} 1$', text, re.M) == DAEMONS
    with open(os.path.join(BUILD, "man", "jaco-metrics.7")) as f:
        page = f.read()
    every = "resident_memory_bytes|cpu_seconds_total|open_fds|calls_total|call_errors_total"
    names = {re.sub("_(bucket|sum|count)$", "", name) for name in re.findall(r"^(jaco_\w+)", text, re.M)}
    missing = {name for name in names
               if not re.fullmatch("jaco_[a-z]+_(%s)" % every, name) and ".It Cm %s " % name not in page}
    assert len(names) > 100 and not missing, missing
    checked = subprocess.run(["promtool", "check", "metrics"], input=text + "\n", capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr


def test_top_shows_route_traffic_and_container_usage(host, fine):
    def seen():
        host.http("fine.localhost")
        report = host.get("top")
        node, = report["nodes"]
        assert node["node"] == "n1" and node["memory_used_bytes"] < node["memory_bytes"] and "silent" not in node
        mine = [r for r in report["replicas"] if r["replica"] == "fine-web-0"]
        return mine and mine[0].get("memory_bytes") and "cpu_permille" in mine[0] and [
            r for r in report["routes"] if r["route"] == "fine.localhost"]
    wait_for("the replica and the route", seen)
    assert re.search(r"^fine-web-0 +n1 +[\d.]+% ", host.do("top"), re.M)


def test_events_are_listed_in_time_order(host, fine):
    explained(host, "ends/web", "restart_exhausted")
    told = host.do("events", "ends", "--since", "1h")
    assert "fine" not in told and re.search(r"(?s)replica ends-web-0@n1 .*status 3.*failed", told), told
    times = [line[:19] for line in told.splitlines()]
    assert times == sorted(times)
    assert not host.do("events", "ends", "--until", "2026-01-01")
    assert "not a time" in host.jaco("events", "--since", "tomorrow").stderr


def test_events_of_a_deployment_leave_out_one_with_a_longer_name(host, fine):
    argv = host.enter(JACO, "--root", host.root, "events", "fine", "--since", "1h", "--follow")
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as live:
        try:
            host.apply(write_manifest(host, "fine-staging", "services: {web: {image: 'jaco/test:1'}}\n",
                                      "deployment: fine-staging\n"))
            host.do("delete", "fine-staging", "--yes", "--wait")
            wait_for("the end of its replica", lambda: re.search(
                r"replica fine-staging-web-0@n1 +gone", host.do("events", "fine-staging", "--since", "1h")))
        finally:
            live.terminate()
        assert "staging" not in live.stdout.read()
    told = host.do("events", "fine", "--since", "1h")
    assert "replica fine-web-0@n1" in told and "staging" not in told, told


def test_deployment_token_reads_only_its_own_events(host, fine):
    explained(host, "ends/web", "restart_exhausted")
    token = host.get("token", "issue", "--name", "past", "--deployment", "fine", "--context")["context"]
    told = subprocess.run(host.enter(JACO, "events", "--since", "1h"), capture_output=True, text=True, timeout=120,
                          env=dict(os.environ, JACO_TOKEN=token), check=True).stdout
    assert "replica fine-web-0@n1" in told and "deployment fine" in told and "ends" not in told, told


def test_long_event_log_is_listed_completely_and_torn_lines_are_skipped(host):
    lines = ["%d\treplica old-web-%d\trunning\n" % (1000 + i // 7, i) for i in range(10000)]
    with open(host.root + "/lib/hookd/events.old", "w") as f:
        f.writelines(lines[:5000] + ["12\ttorn\n", "\n"] + lines[5000:])
    told = host.do("events", "old", "--since", "1970-01-01T00:00:01Z", "--until", "1971-01-01")
    assert [line.split()[-2] for line in told.splitlines()] == ["old-web-%d" % i for i in range(10000)]


def test_event_log_is_rotated_at_its_size_limit(host):
    path = host.root + "/lib/hookd/events"
    with open(path, "a") as f:
        f.write("x" * (8 << 20) + "\n")
    host.do("rpc", "--daemon", "hookd", "hello")
    host.do("scale", "fine/web", "1", "--no-wait")
    host.do("restart", "fine/web", "--wait")
    wait_for("a new file", lambda: os.path.getsize(path) < 1 << 20 < os.path.getsize(path + ".old"))


def test_status_fits_in_a_small_terminal_and_scrolls(host, fine):
    explained(host, "missing", "image_not_found")
    terminal = Terminal(host, "status", "--watch", rows=6, columns=80)
    shown = terminal.expect(r"(?s)\x1b\[\?1049h.*?arrows scroll").group()
    lines = [re.sub(r"\x1b\[[?\d;]*[a-zA-Z]", "", line) for line in shown.split("\r\n")]
    assert max(map(len, lines)) <= 80 and len(lines) == 6, lines
    assert "DEPLOYMENT" in shown and "fine.localhost" not in shown
    terminal.type("G")
    terminal.expect("jaco explain")         # the last line
    terminal.type("q")
    terminal.expect(r"\x1b\[\?1049l")       # the normal screen
    assert terminal.exit_status() == 0
    assert termios.tcgetattr(terminal.slave)[3] & termios.ECHO


def test_help_fits_in_a_small_terminal(host):
    shown = Terminal(host, "apply", "--help", columns=80).expect("(?s).*Manual: man jaco").group()
    assert max(map(len, shown.split("\r\n"))) <= 80, shown


def test_top_sorts_by_key(host, fine):
    terminal = Terminal(host, "top", rows=50, columns=120)
    terminal.expect("REPLICA.*\r\n")
    terminal.type("ss")                     # by CPU, by name
    terminal.expect(r"REPLICA.*\r\n.*endless-db-0")
    terminal.type("\x1b[Bsq")                # keys that arrive together
    assert terminal.exit_status() == 0


def test_apply_updates_a_line_for_each_service(host):
    path = write_manifest(host, "live", WEB, "deployment: live\nacme: off\n")
    terminal = Terminal(host, "apply", path, columns=80)
    terminal.expect(r"live/web +\d+s  0 of 1 ready")
    terminal.expect(r"(?s)\x1b\[1A\x1b\[J.*live/web +\d+s  1 ready.*live: all replicas are running")
    assert terminal.exit_status() == 0


@pytest.mark.parametrize("words, offered, others", [
    ("node drain", ["n1"], ["fine"]),
    ("logs", ["fine", "fine/web", "fine-web-0"], ["n1"]),
    ("stop", ["fine"], ["fine/web", "n1"]),
    ("get route", ["fine.localhost"], ["fine"]),
    ("volume move --timeout 5m x/y", ["n1"], ["fine"]),
    ("node", ["drain", "list"], ["n1"]),
])
def test_completion_offers_the_arguments_of_the_command(host, fine, words, offered, others):
    found = host.do("complete", "--", *words.split()).split()
    assert set(offered) <= set(found) and not set(others) & set(found), found
    assert "--context" in host.do("complete", "--current", "-", "--", *words.split()).split()


def test_apply_reports_the_requests_during_the_rollout(host, fine):
    path = write_manifest(host, "fine", WEB + "    environment: [NEW=1]\n", "deployment: fine\nacme: off\nroutes:\n"
                          "  - {domain: fine.localhost, service: web, port: 8080}\n")
    load = Load(host, "fine.localhost")
    said = host.do("apply", path, "--wait")
    good, bad = load.finish()
    told = re.search(r"fine: (\d+) requests, 0 failed, 95 % within \d+ ms.* during the rollout", said)
    assert told and 10 < int(told.group(1)) <= good and not bad, said
    assert told.group(1) + " requests, 0 failed" in host.do("history", "fine").splitlines()[1]
    assert host.get("history", "fine")[0]["traffic"]["requests"] == int(told.group(1))
    assert "all replicas are running" in host.do("rollback", "fine", "--wait")


def test_oom_killed_worker_process_is_reported(host):
    """Its container keeps running, and answers."""
    host.apply(write_manifest(host, "small", WEB + "    mem_limit: 32m\n", "deployment: small\nacme: off\n"))
    assert host.exec("small-web-0", "sh", "-c", "x=aaaaaaaa; while :; do x=$x$x; done")[0] == 137
    told = explained(host, "small", "out_of_memory")
    killed = host.condition("out_of_memory", "small", name="small-web-0")
    assert killed["effect"] in told["chain"][0]["what"] and told["remedy"] == killed["remedy"]
    assert host.running("small/web", 1) and "small needs attention" in host.do("status", "small")


def test_status_without_the_only_node_predicts_quorum_loss(host, fine):
    report = host.get("status", "--without", "n1")
    row, = [r for r in report["replicas"] if r["id"] == "fine-web-0"]
    assert row["code"] == "quorum_lost" and "to" not in row
    assert host.jaco("status", "--without", "n9").returncode == 66


def test_explain_reports_a_paused_container_and_a_stopped_engine(host, fine):
    assert host.get("explain", "fine")["well"] and host.get("explain", "fine.localhost")["well"]
    container, = host.containers(jaco__deployment="fine")
    subprocess.run(["docker", "-H", "unix://" + host.socket, "pause", container["Id"]], check=True,
                   capture_output=True)
    told = explained(host, "fine.localhost", "docker_error")
    assert "paused by docker pause" in told["chain"][0]["what"] and "docker unpause" in told["remedy"]
    subprocess.run(["docker", "-H", "unix://" + host.socket, "unpause", container["Id"]], check=True,
                   capture_output=True)
    wait_for("it to be well", lambda: host.get("explain", "fine")["well"])
    assert "fine-web-0 is running" in host.do("explain", "fine-web-0")
    host.stop_engine()
    told = explained(host, "n1", "engine_unavailable")
    assert "systemctl start docker" in told["remedy"]
    assert "To do: " + told["remedy"] in " ".join(host.do("explain", "node", "n1").split())
    host.start_engine()
    wait_for("the node to be well", lambda: host.get("explain", "n1")["well"])


def test_explain_rejects_an_unknown_name(host):
    r = host.jaco("explain", "nobody")
    assert r.returncode == 66 and "no deployment, service, replica, node or domain" in r.stderr
    assert host.jaco("explain", "node", "nobody").returncode == 66
