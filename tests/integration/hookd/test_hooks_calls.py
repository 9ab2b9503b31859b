# SPDX-License-Identifier: Apache-2.0
"""hooks: of jacod.yaml with a real HTTP server and a real command: who is called, about what, how often."""
import json
import os
import subprocess
import sys
import time

import pytest

from conditions import commands, find, is_shown
from fake_raftd import FakeRaftd, Store
from lab_daemon import BUILD, Daemon

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "lib"))
from receiver import Receiver  # noqa: E402
from waiting import wait_for  # noqa: E402

JACO = os.path.join(BUILD, "cli", "jaco")


class Phone(Receiver):
    """What administrators look at."""

    def __init__(self):
        self.told, self.refused = [], []
        super().__init__()

    @property
    def url(self):
        return super().url + "/secret"

    def texts(self):
        return [call["text"] for call in self.told]

    def take(self, request, body):
        status = self.status
        (self.told if status == 200 else self.refused).append(json.loads(body))
        return status, {}


class Node:
    def __init__(self, root, name, store, hooks, settle="200ms"):
        self.root, self.store = root / name, store
        self.raftd = FakeRaftd(str(self.root / "run"), name, store, roles=("hookd", "any"))
        os.link(str(self.root / "run" / "raftd" / "any.sock"), str(self.root / "run" / "jaco.sock"))
        self.daemon = Daemon("hookd", self.root,
                             "node_name: %s\nhooks:\n  settle: %s\n%s" % (name, settle, hooks)).start()

    def jaco(self, *argv):
        return subprocess.run([JACO, "--root", str(self.root), *argv], capture_output=True, text=True, timeout=60,
                              check=False)

    def close(self):
        self.daemon.kill()
        self.raftd.close()


@pytest.fixture
def phone():
    made = Phone()
    yield made
    made.close()


@pytest.fixture
def store():
    made = Store()
    made.put("/cluster/meta", {"id": "x", "name": "prod", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    for n in (1, 2, 3):
        made.put("/node/n%d" % n, {"host": "n%d" % n, "raft_id": n, "intent": "active"})
    return made


@pytest.fixture
def start(tmp_path, store):
    nodes = []

    def begin(name, hooks, **more):
        nodes.append(Node(tmp_path, name, store, hooks, **more))
        return nodes[-1]
    yield begin
    for node in nodes:
        node.close()


def wait(what, why):
    wait_for("the condition", what, pause=0.05, log=why)


def lose(store, name, state="unreachable"):
    store.put("/obs/node/%s/liveness" % name, {"state": state, "since": int(time.time() * 1000)})


def test_lost_node_notifies_url_and_command_with_the_status_text(start, store, phone, tmp_path):
    script, notes = tmp_path / "call", tmp_path / "notes"
    script.write_text('#!/bin/sh\necho "$JACO_EVENT $JACO_STATE $JACO_CLUSTER $1|$JACO_REMEDY" >> %s\n' % notes)
    script.chmod(0o755)
    node = start("n1", "  command: %s\n  url: %s\n" % (script, phone.url))
    lose(store, "n2")
    wait(lambda: phone.told and notes.exists(), node.daemon.log)
    sentence, = json.loads(node.jaco("status", "-o", "json").stdout)["alarms"]
    call, = phone.told
    assert call["text"] == sentence and call["remedy"] and sentence.endswith("; " + call["remedy"])
    assert [call[key] for key in ("event", "state", "about", "cluster", "node")] == [
        "node", "begun", "node n2", "prod", "n1"]
    assert notes.read_text() == "node begun prod %s|%s\n" % (sentence, call["remedy"])
    lose(store, "n2", "alive")
    wait(lambda: len(phone.told) == 2, node.daemon.log)
    assert phone.told[1]["text"] == "n2 is back" and phone.told[1]["about"] == "node n2"


def run_on(store, site, node, placed):
    name = site + "-web-0"
    store.put("/replica/%s/web/0" % site, {
        "id": name, "deployment": site, "service": "web", "index": 0, "generations": [
            {"generation": 1, "host": node, "revision": 1, "spec_hash": "s", "intent": "run", "placed": placed}]})
    store.put("/obs/replica/%s@%s" % (name, node), {"id": name, "deployment": site, "service": "web", "host": node,
              "generations": [{"generation": 1, "state": "running", "healthy": True, "since": placed}]})


def test_message_about_a_lost_node_does_not_wait_for_a_service_that_was_down(start, store, phone):
    now = int(time.time() * 1000)
    store.put("/obs/node/n2/liveness", {"state": "unreachable", "since": now, "heard": now - 1000})
    for site, before in (("blog", {"state": "running", "healthy": True}), ("shop", {"state": "starting"})):
        store.put("/deployment/" + site, {"name": site, "revision": 1, "created": 1, "updated": 1, "services": [
            {"name": "web", "spec_hash": "s", "replicas": 1, "placement": "spread", "reschedule": True}]})
        run_on(store, site, "n1", now)
        for node, since in (("n2", now - 3600000), ("n1", now)):
            store.put("/obs/replica/%s-web-0@%s" % (site, node), {
                "id": site + "-web-0", "deployment": site, "service": "web", "host": node,
                "generations": [{"generation": 1, "since": since, **before}]})
    node = start("n1", "  url: %s\n" % phone.url, settle="5s")
    wait_for("the message", lambda: phone.told, 15, log=node.daemon.log)
    assert phone.told[0]["text"].startswith("n2 is unreachable. Now on n1: blog. Already down before: shop;")


def test_lost_node_with_four_sites_is_one_message_and_one_end(start, store, phone, tmp_path):
    script, notes = tmp_path / "call", tmp_path / "notes"
    script.write_text('#!/bin/sh\nprintf "%%s\\n" "$JACO_FAULTS" >> %s\n' % notes)
    script.chmod(0o755)
    sites, now = {"blog": "n1", "docs": "n3", "shop": "n1", "wiki": "n3"}, int(time.time() * 1000)
    store.put("/obs/node/n2/liveness", {"state": "unreachable", "since": now, "heard": now - 1000})
    for number, (site, home) in enumerate(sites.items(), 1):
        store.put("/deployment/" + site, {"name": site, "revision": 2, "created": 1, "updated": now, "services": [
            {"name": "web", "spec_hash": "s", "replicas": 1, "placement": "spread"}]})
        run_on(store, site, home, now)
        store.put("/operation/%s/%d" % (site, number), {
            "deployment": site, "id": number, "kind": "promotion", "source": "standby", "phase": "done",
            "part": "web", "volumes": [{"name": "files", "from": "a", "to": "b"}], "node": home, "from_node": "n2",
            "created": 1, "started": now, "since": now, "switched": 2, "abandons": True,
            **({"lossless": True} if site == "shop" else {"copied": now - 7000, "rewound": now})})
    node = start("n1", "  command: %s\n  url: %s\n" % (script, phone.url))
    wait(lambda: phone.told and notes.exists() and notes.read_text(), node.daemon.log)
    call = phone.told[0]
    assert call["text"].startswith("n2 is unreachable. Now on n1: blog, shop. Now on n3: docs, wiki. "
                                   "May be lost: about the last 12s of writes of blog, docs, wiki; ")
    assert len(call["text"]) <= 300 and json.loads(notes.read_text().splitlines()[0]) == call["faults"]
    assert [fault["about"].split()[0] for fault in call["faults"]] == ["node", "loss", "loss", "loss", "switch"]
    assert "jaco loss dismiss blog/web" in call["faults"][1]["remedy"]
    lose(store, "n2", "alive")
    wait(lambda: len(phone.told) > 1, node.daemon.log)
    assert phone.told[1]["text"].startswith("n2 is back. blog, docs, wiki may have lost writes")
    for number, site in enumerate(sites, 1):
        store.delete("/operation/%s/%d" % (site, number))
    store.wait(lambda: all(one.get("over") or one.get("once") for one in store.get("/obs/node/n1/hooks")["told"]),
               why="the losses have ended")
    assert [call["state"] for call in phone.told] == ["begun", "over"]


def test_node_that_was_cut_off_does_not_report_its_side_of_the_outage_later(start, store, phone):
    phone.status = 503
    node = start("n1", "  url: %s\n" % phone.url)
    lose(store, "n2")
    wait(lambda: "status 503" in node.daemon.log(), node.daemon.log)
    lose(store, "n2", "alive")
    store.wait(lambda: "hooks" in (store.get("/obs/node/n1/hooks") or {}), why="the id of the hook")
    store.put("/obs/node/n3/hooks", {"told": [
        {"about": "node n1", "event": "node", "text": "n1 is unreachable", "time": int(time.time() * 1000),
         "hooks": store.get("/obs/node/n1/hooks")["hooks"]}]})
    store.wait(lambda: "told" in store.get("/obs/node/n1/hooks"), why="n1 knows what was told")
    store.delete("/obs/node/n3/hooks")
    wait(lambda: phone.refused[-1]["text"] == "n1 is back", node.daemon.log)    # no earlier call is still under way
    phone.status = 200
    wait(lambda: phone.told, node.daemon.log)
    assert phone.texts() == ["n1 is back"]


def test_removed_node_is_not_called_back(start, store, phone):
    node = start("n1", "  url: %s\n" % phone.url)
    lose(store, "n2")
    wait(lambda: phone.told, node.daemon.log)
    store.delete("/node/n2")
    wait(lambda: len(phone.told) >= 2, node.daemon.log)
    assert [call["text"] for call in phone.told if call["state"] == "over"] == ["n2 was removed"]


def test_failing_url_is_retried_and_shown_in_status(start, store, phone):
    phone.status = 503
    node = start("n1", "  url: %s\n" % phone.url)
    lose(store, "n3")

    def failing():
        return find(node.jaco("status", "-o", "json").stdout, "hooks_failing", node="n1")
    wait(failing, node.daemon.log)
    said, told = node.jaco("status").stdout, failing()
    assert "/... " in told["effect"] and told["cause"] == "it returned status 503"
    assert is_shown(told, said, "effect", "cause", "remedy") and commands(told) == ["jaco hooks test"]
    assert "secret" not in said + node.daemon.log()
    phone.status = 200
    wait(lambda: phone.told, node.daemon.log)
    wait(lambda: not failing(), node.daemon.log)
    assert [call["about"] for call in phone.told] == ["node n3"]


def test_failing_url_does_not_block_other_urls(start, store, phone):
    away = Phone()
    away.status = 503
    node = start("n1", "  url: ['%s', '%s']\n" % (away.url, phone.url))
    for state in ("unreachable", "alive"):
        lose(store, "n2", state)
        wait(lambda: len(phone.told) == 1 + (state == "alive"), node.daemon.log)
    away.status = 200
    wait(lambda: len(away.told) == 2, node.daemon.log)
    away.close()
    assert [call["state"] for call in phone.told] == [call["state"] for call in away.told] == ["begun", "over"]


def test_url_failing_on_all_nodes_does_not_block_other_urls(start, store, phone):
    """Both nodes find the dead one dead, and take over from each other, for it alone."""
    away = Phone()
    away.status = 503
    nodes = [start(name, "  url: ['%s', '%s']\n" % (away.url, phone.url)) for name in ("n1", "n2")]

    def failing(name):
        return (store.get("/obs/node/%s/hooks" % name) or {}).get("failing")

    lose(store, "n3")
    store.wait(lambda: failing("n1") and failing("n2"), 60, "both have tried")
    lose(store, "n3", "alive")
    wait(lambda: len(phone.told) == 2, nodes[0].daemon.log)
    assert [(call["node"], call["state"]) for call in phone.told] == [("n1", "begun"), ("n1", "over")]
    away.status = 200
    wait(lambda: away.told and away.told[-1]["state"] == "over", nodes[1].daemon.log)
    away.close()
    assert {call["state"] for call in away.told} == {"begun", "over"} and len(phone.told) == 2


def test_single_node_notifies_when_raftd_stops_and_returns(start, store, phone):
    for name in ("n2", "n3"):
        store.commit([("/node/" + name, None)])
    node = start("n1", "  url: %s\n" % phone.url)
    store.wait(lambda: store.get("/obs/node/n1/hooks"), why="n1 has hooks")
    node.raftd.close()
    wait(lambda: phone.told, node.daemon.log)
    node.raftd = FakeRaftd(str(node.root / "run"), "n1", store, roles=("hookd", "any"))
    wait(lambda: len(phone.told) == 2, node.daemon.log)
    assert [(call["about"], call["state"]) for call in phone.told] == [
        ("daemon raftd of n1", "begun"), ("daemon raftd of n1", "over")]
    assert "systemctl restart jaco-raftd" in phone.told[0]["remedy"]


def test_next_node_takes_over_notifications_without_repeating_them(start, store, phone):
    one, two = (start(name, "  url: %s\n" % phone.url) for name in ("n1", "n2"))
    lose(store, "n3")
    wait(lambda: phone.told, one.daemon.log)
    store.wait(lambda: "told" in (store.get("/obs/node/n2/hooks") or {}), why="n2 knows what was told")
    one.daemon.kill()
    lose(store, "n1")
    wait(lambda: len(phone.told) == 2, two.daemon.log)
    assert [(call["node"], call["about"]) for call in phone.told] == [("n1", "node n3"), ("n2", "node n1")]


def test_node_that_gets_a_hook_first_leaves_the_call_to_the_first_node(start, store, phone):
    now = int(time.time() * 1000)
    store.put("/rollout/shop/web", {"deployment": "shop", "service": "web", "state": "completed", "to_revision": 2,
                                    "done": 1, "total": 1, "started": now, "updated": now})
    store.put("/deployment/shop", {"name": "shop", "revision": 2, "updated": now, "services": [
        {"name": "web", "spec_hash": "s", "replicas": 0, "placement": "spread"}]})
    start("n2", "  url: %s\n" % phone.url, settle="6m").daemon.wait_status("n2 calls")
    one = start("n1", "  url: %s\n" % phone.url)
    wait(lambda: phone.told, one.daemon.log)
    assert [call["node"] for call in phone.told] == ["n1"]


def test_next_node_notifies_when_the_first_loses_its_hooks(start, store, phone):
    one, two = (start(name, "  url: %s\n" % phone.url) for name in ("n1", "n2"))
    store.wait(lambda: None not in [store.get("/obs/node/%s/hooks" % name) for name in ("n1", "n2")], why="hooks")
    one.daemon.kill()
    one.daemon.configure("node_name: n1\n")
    one.daemon.start()
    store.wait(lambda: store.get("/obs/node/n1/hooks") is None, why="n1 has none")
    lose(store, "n3")
    wait(lambda: phone.told, two.daemon.log)
    assert [(call["node"], call["about"]) for call in phone.told] == [("n2", "node n3")]


def test_rollouts_and_certificate_failures_are_notified(start, store, phone):
    node = start("n1", "  url: %s\n" % phone.url)
    now = int(time.time() * 1000)
    web = {"name": "web", "spec_hash": "s", "replicas": 0, "placement": "spread"}
    rollout = {"deployment": "shop", "service": "web", "state": "completed", "to_revision": 2, "done": 1, "total": 1,
               "started": now, "updated": now}
    store.put("/rollout/shop/web", rollout)
    store.put("/deployment/shop", {"name": "shop", "revision": 2, "updated": now, "services": [web]})
    wait(lambda: "shop: revision 2 is running" in phone.texts(), node.daemon.log)
    store.put("/rollout/shop/web", dict(rollout, state="rolled_back", from_revision=2, to_revision=3,
                                        code="health_gate_failed", reason="exit 1"))
    store.put("/deployment/shop", {"name": "shop", "revision": 4, "undoes": 3, "updated": now, "services": [web]})
    wait(lambda: any("revision 3 failed and was rolled back: exit 1; correct the" in t for t in phone.texts()),
         lambda: (phone.told, node.daemon.log()))
    store.put("/route/a.test/", {"deployment": "shop", "domain": "a.test", "path": "/", "service": "web", "port": 80,
                                 "tls": "auto", "revision": 1})
    store.put("/obs/node/n1/certs", {"waiting": [{"domain": "a.test", "state": "failed", "message": "no such name",
                                                  "since": now, "next": now}]})
    wait(lambda: any(call["about"] == "certificate of a.test" and "no such name" in call["text"]
                     for call in phone.told),
         lambda: (phone.told, node.daemon.log()))
    assert [call["event"] for call in phone.told] == ["rollout", "rollout", "certificate"]


@pytest.mark.parametrize("state, reason", [("rolled_back", ": exit 1"), ("completed", "")])
def test_failed_release_is_notified_once_with_its_commit(start, store, phone, state, reason):
    node = start("n1", "  url: %s\n" % phone.url)
    now = int(time.time() * 1000)
    shop = {"name": "shop", "revision": 3, "updated": now,
            "services": [{"name": "web", "spec_hash": "s", "replicas": 0, "placement": "spread"}]}
    rollout = {"deployment": "shop", "service": "web", "state": "completed", "to_revision": 3, "done": 1, "total": 1,
               "started": now, "updated": now}
    store.put("/rollout/shop/web", rollout)
    pushed = {"identity": "local:root", "login": "ann", "commit": "94beb0b", "subject": "cart"}
    store.put("/deployment/shop", dict(shop, provenance=pushed))
    wait(lambda: phone.told, node.daemon.log)
    assert '94beb0b "cart", by ann (local:root)' in phone.texts()[0]
    store.put("/rollout/shop/web", dict(rollout, state="in_progress"))
    store.put("/deployment/shop", dict(shop, revision=4, undoes=3))
    store.put("/rollout/shop/web", dict(rollout, state=state, from_revision=2, reason="exit 1"))
    said = 'revision 3 failed and was rolled back%s (revision 3 was 94beb0b "cart", by ann (local:root)); ' % reason
    wait(lambda: said in phone.texts()[-1], phone.texts)
    assert len(phone.told) == 2


def test_empty_status_of_a_confined_token_names_the_token(start, phone):
    daemon = start("n1", "  url: %s\n" % phone.url).daemon
    daemon.wait_status("n1 calls")
    assert "this token" in daemon.call("status.report", deployments=["shop"])["summary"]


def test_burst_of_events_is_batched(start, store, phone):
    phone.status = 503
    node = start("n1", "  url: %s\n" % phone.url)
    for n in range(100, 160):
        store.put("/cron/d%d/job" % n, {"deployment": "d%d" % n, "job": "job", "clock": "x", "problem": "invalid"})
        store.put("/deployment/d%d" % n, {"name": "d%d" % n, "revision": 1, "created": 1, "updated": 1, "services": [
            {"name": "job", "spec_hash": "a", "placement": "spread", "replicas": 0,
             "job": {"schedule": "x", "timezone": "UTC", "overlap": "skip"}}]})
    wait(lambda: "status 503" in node.daemon.log(), node.daemon.log)
    phone.status = 200
    wait(lambda: any("more changes" in text for text in phone.texts()), lambda: (phone.told, node.daemon.log()))
    assert len(phone.told) < 20


def test_hooks_test_reports_the_result_of_each_hook(start, phone):
    node = start("n1", "  command: /no/such/program\n  url: %s\n" % phone.url)
    done = node.daemon.call("hooks.test")["results"]
    assert [bool(row["told"]) for row in done] == [False, True] and "jaco-hookd cannot run it" in done[0]["message"]
    assert phone.told[0]["event"] == "test" and "secret" not in str(done)


def test_mention_in_a_log_line_reaches_a_chat_as_text(start, store, phone):
    node = start("n1", "  url: %s\n" % phone.url)
    now = int(time.time() * 1000)
    store.put("/rollout/shop/web", {
        "deployment": "shop", "service": "web", "state": "rolled_back", "from_revision": 2, "to_revision": 3, "done": 1,
        "total": 1, "started": now, "updated": now, "code": "health_gate_failed", "reason": "<!channel> @everyone"})
    store.put("/deployment/shop", {"name": "shop", "revision": 4, "undoes": 3, "updated": now, "services": [
        {"name": "web", "spec_hash": "s", "replicas": 0, "placement": "spread"}]})
    wait(lambda: phone.told, node.daemon.log)
    assert "&lt;!channel&gt; @\u200beveryone" in phone.texts()[0]
