# SPDX-License-Identifier: Apache-2.0
"""`jaco hooks add` with real raftd and hookd: who gets the URL, and when it is still called."""
import json
import os
import sys
import time

import msgpack
import pytest

from lab_daemon import Daemon
from lab_raftds import audit, cluster, commit, fails, jaco, led, wait  # noqa: F401
from lab_remote import Remote, fixture_person, issue  # noqa: F401

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "lib"))
from receiver import Receiver  # noqa: E402

SECRET = "/hunter2"


class Chat(Receiver):
    def __init__(self):
        self.calls = []
        super().__init__()

    def take(self, request, body):
        self.calls.append((request.headers["Content-Type"], body.decode()))
        return self.status, {"path": request.path, "text": "x" * 5000}

    def tests(self):
        return [call for call in self.calls if "this is a test" in call[1]]

    def wait_for(self, part):
        return wait(lambda: [json.loads(body) for _, body in self.calls if part in body])


@pytest.fixture
def chat():
    made = Chat()
    yield made
    made.close()


@pytest.fixture
def hookd():
    started = []

    def start(node, more=""):
        with open(node.root + "/jacod.yaml", "a", encoding="ascii") as file:
            file.write("hooks: {settle: 200ms%s}\n" % more)
        started.append(Daemon("hookd", node.root, config=None).start())
        wait(lambda: started[-1].call("status").get("revision"))
        return started[-1]
    yield start
    for daemon in started:
        daemon.kill()


def add(node, url):
    led(lambda: node.rpc().call("hooks.change", url=url))


def test_a_url_is_stored_sealed_and_shown_to_nobody(cluster, hookd, chat, person):  # noqa: F811
    node = cluster.grow(1).nodes[0]
    daemon, url = hookd(node), chat.url + SECRET
    assert "jaco hooks add" in jaco(node, "hooks", "test", code=65)
    for _ in range(2):
        person.ok("--root", node.root, "hooks", "add", stdin=url + "\n")
    assert json.loads(jaco(node, "hooks", "list", "-o", "json")) == [{"id": 1, "hook": chat.url + "/..."}]
    jaco(node, "hooks", "test")     # a reply of any usual length counts as success
    assert len(chat.tests()) == 1

    reader, tenant = (Remote(node, issue(node, name, **rights)) for name, rights in (
        ("reader", {"read_only": True}), ("tenant", {"deployments": ["shop"]})))
    fails("permission_denied", "", reader.call, "hooks.change", id=1)
    fails("permission_denied", "", tenant.call, "hooks.change", url=url)
    fails("permission_denied", "", tenant.call, "hooks.list")
    for token in (reader, tenant):      # an administrator's machine would log in there
        fails("permission_denied", "", token.call, "node.address", ssh="root@elsewhere")
    fails("permission_denied", "", node.rpc("proxyd").call, "hooks.list")
    fails("permission_denied", "", node.rpc().call, "kv.get", key="/secret/hooks")
    assert SECRET not in str([reader.call("hooks.list"), audit(node), daemon.log()])
    for directory, _, names in os.walk(node.root + "/lib/raftd"):
        for name in names:
            with open(os.path.join(directory, name), "rb") as file:
                assert SECRET.encode() not in file.read()

    jaco(node, "hooks", "remove", "1")
    jaco(node, "hooks", "remove", "1", code=66)
    assert json.loads(jaco(node, "hooks", "list", "-o", "json")) == []
    jaco(node, "hooks", "test", code=65)
    assert [list(event["payload"]) for event in audit(node, "hooks")] == [["add"], ["add"], ["remove"]]


def test_a_new_hook_gets_no_past_events(cluster, hookd, chat):  # noqa: F811
    def release(name):
        now = int(time.time() * 1000)
        node.rpc().call("deploy.apply", jaco=b"deployment: %s\n" % name.encode(),
                        compose=b"services: {web: {image: x, scale: 0}}")
        commit(node.rpc("schedd"), puts=[{"key": "/rollout/%s/web" % name, "value": msgpack.packb({
            "deployment": name, "service": "web", "state": "completed", "to_revision": 1, "done": 0, "total": 0,
            "started": now, "updated": now})}])

    node = cluster.grow(1).nodes[0]
    release("before")
    daemon = hookd(node)
    add(node, chat.url)
    daemon.call("hooks.test")
    daemon.wait_status("n1 calls")
    release("later")
    chat.wait_for("later: revision 1 is running")
    assert "before: revision" not in str(chat.calls)


def test_only_ten_urls_are_accepted(cluster):  # noqa: F811
    node = cluster.grow(1).nodes[0]
    for url in "/bin/true", "", "file:///etc/passwd", "https://a.test/a b":
        fails("validation_failed", "https://", add, node, url)
    for number in range(10):
        add(node, "https://a.test/%d" % number + "x" * 2000)
    add(node, "\u200bhttps://a.test/0" + "x" * 2000 + "\u00a0\u00a0")     # the first one, as pasted from a page
    fails("limit_exceeded", "10 hooks", add, node, "https://a.test/")
    jaco(node, "hooks", "remove", "3")
    add(node, "https://a.test/")
    assert [item["id"] for item in node.rpc().call("hooks.list")["items"]] == [1, 2, 4, 5, 6, 7, 8, 9, 10, 11]


def test_a_url_that_is_also_in_jacod_yaml_is_called_once(cluster, hookd, chat):  # noqa: F811
    node = cluster.grow(1).nodes[0]
    daemon = hookd(node, ", url: ['%s']" % chat.url)
    add(node, chat.url)
    assert len(daemon.call("hooks.test")["results"]) == len(chat.tests()) == 1


def test_hooks_test_prints_a_refusal_and_ntfy_gets_plain_text(cluster, hookd, chat):  # noqa: F811
    node = cluster.grow(1).nodes[0]
    daemon, chat.status = hookd(node), 400
    add(node, "http://ntfy.localhost:%d/ops" % chat.server_address[1])
    result, = daemon.call("hooks.test")["results"]
    assert result["message"].startswith('it returned status 400: {"path": "/ops"') and len(result["message"]) < 200
    assert chat.tests() == [("text/plain; charset=utf-8", "this is a test of the hooks of n1")]


def test_a_new_node_alerts_without_a_majority_and_a_removed_one_does_not(cluster, hookd, chat):  # noqa: F811
    first = cluster.grow(1).nodes[0]
    add(first, chat.url)
    for _ in range(2):
        token = first.token()
        cluster.add().join(token)
    _, last, removed = cluster.nodes
    daemon = hookd(removed)
    daemon.wait_status("n3 calls")
    led(lambda: first.rpc().call("node.remove", host="n3", force=True))
    daemon.wait_status("no hooks", 60)
    token = first.token()
    cluster.add().join(token)
    wait(lambda: [member["voter"] for member in last.members().values()] == [True] * 3)
    for node in cluster.nodes:
        node.kill()
    last.start()
    hookd(last)
    assert chat.wait_for("majority")[0]["node"] == "n2"


def test_a_single_node_reports_a_raftd_that_does_not_start(cluster, hookd, chat):  # noqa: F811
    node = cluster.grow(1).nodes[0]
    add(node, chat.url)
    daemon = hookd(node)
    daemon.wait_status("n1 calls")
    daemon.wait_saved("/node/n1")
    daemon.kill()
    node.kill()
    daemon.start()
    chat.wait_for("daemon raftd of n1")
