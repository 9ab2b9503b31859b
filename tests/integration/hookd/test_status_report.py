# SPDX-License-Identifier: Apache-2.0
"""status.report with real raftd and hookd: what it returns, to whom, and `jaco status` without it."""
import json
import os
import signal

import msgpack
import pytest

from conditions import find
from lab_daemon import Daemon
from lab_raftds import fails, jaco, led, three, wait  # noqa: F401
from lab_remote import COMPOSE, Remote, issue


@pytest.fixture(scope="module", name="hookd")
def fixture_hookd(three):
    node = three.nodes[0]
    made = Daemon("hookd", node.root, config=None).start()
    for name in "shop", "blog":
        overlay = "deployment: %s\nroutes: [{domain: %s.test, service: web, port: 80, tls: off}]\n" % (name, name)
        led(lambda: node.rpc().call("deploy.apply", jaco=overlay.encode(), compose=COMPOSE.encode()))
    wait(lambda: made.call("status").get("revision"))
    yield made
    made.kill()


def alarms_of(node):
    return "\n".join(node.rpc().call("status.report").get("alarms", ()))


def rows(report):
    return [(row["name"], row["status"], row.get("reason")) for row in report["deployments"]]


def shown(node, *words):
    return json.loads(jaco(node, "status", "-o", "json", *words))


def test_status_report_matches_jaco_status(three, hookd):
    node = three.nodes[0]
    report = node.rpc().call("status.report")
    assert [row[0] for row in rows(report)] == ["blog", "shop"] and len(report["routes"]) == 2

    def is_same():
        """The words change with time, and with the liveness of the nodes."""
        whole, printed = node.rpc().call("status.report"), shown(node)
        return (rows(whole) == rows(printed) and whole["summary"] == printed["summary"] and
                rows(node.rpc().call("status.report", deployment="shop")) == rows(shown(node, "shop"))
                == rows(whole)[1:])
    wait(is_same)
    fails("deployment_not_found", "nope", node.rpc().call, "status.report", deployment="nope")


def test_only_the_status_of_one_deployment_prints_its_routes(three, hookd):
    assert "shop.test" not in jaco(three.nodes[0], "status")
    assert "shop.test" in jaco(three.nodes[0], "status", "shop")


def test_a_confined_token_gets_only_its_deployments(three, hookd):
    node = three.nodes[0]
    far = Remote(node, issue(node, "tenant", deployments=["shop"], read_only=True))
    for params in {}, {"deployments": ["blog"]}:
        report = far.call("status.report", **params)
        assert [row[0] for row in rows(report)] == ["shop"] and "blog" not in str(report)
    fails("permission_denied", "blog", far.call, "status.report", deployment="blog")
    fails("permission_denied", "all deployments", far.call, "daemon.call", daemon="hookd", method="status.report",
          params=msgpack.packb({}))


def test_status_works_while_hookd_is_missing_or_hangs(three, hookd):
    node, other = three.nodes[:2]

    def is_same_without_hookd():
        expected = rows(shown(node))
        hookd.process.send_signal(signal.SIGSTOP)
        try:
            return rows(shown(node)) == expected
        finally:
            hookd.process.send_signal(signal.SIGCONT)
    fails("unavailable", "hookd", other.rpc().call, "status.report")
    wait(lambda: len(shown(other).get("deployments", ())) == 2)
    wait(lambda: rows(shown(other)) == rows(shown(node)))
    wait(is_same_without_hookd)


def test_an_invalid_jacod_yaml_is_an_alarm_without_its_values(three, hookd):
    node, other = three.nodes[:2]
    path = other.root + "/jacod.yaml"
    size = os.path.getsize(path)
    with open(path, "a", encoding="ascii") as file:
        file.write("reschedule_after: hunter2\n")
    alarms = wait(lambda: "reschedule_after has an invalid value" in (text := alarms_of(node)) and text)
    report = node.rpc().call("status.report")
    assert find(report, "config_invalid", node="n2", is_fault=True) and "hunter2" not in alarms + str(report)
    os.truncate(path, size)
    wait(lambda: not find(node.rpc().call("status.report"), "config_invalid"))


def test_cert_list_has_the_file_that_expires_first(three):
    for node, ends in zip(three.nodes, (5 << 40, 4 << 40, 6 << 40)):
        file = {"domain": "own.test", "state": "file", "since": 1, "ends": ends}
        node.rpc("proxyd").call("obs.put", key="/obs/node/%s/ingress" % node.name,
                                value=msgpack.packb({"generation": 1, "files": [file]}))
    row = {"domain": "own.test", "not_after": 4 << 40, "issued": 1, "environment": "file", "state": "valid"}
    wait(lambda: three.nodes[2].rpc().call("cert.list").get("items") == [row])


def test_status_report_works_without_a_majority(three, hookd):
    for node in three.nodes[1:]:
        node.kill()
    wait(lambda: [row.get("code") for row in three.nodes[0].rpc().call("status.report").get("conditions", ())][:1] ==
         ["quorum_lost"])
