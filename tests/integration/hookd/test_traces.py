# SPDX-License-Identifier: Apache-2.0
"""otlp_endpoint of jacod.yaml: a change of a deployment becomes one trace, sent by the leader's node."""
import base64
import time

import pytest

from fake_raftd import FakeRaftd, Store
from lab_daemon import Daemon
from otlp import Collector
from waiting import wait_for


class Node:
    """A hookd with an endpoint, and a raftd that says who leads."""

    def __init__(self, root, name, store, url):
        class Raftd(FakeRaftd):
            leads = False   # None: nobody does
            asked = 0

            def answer(self, send, mid, method, req):
                if method == "cluster.status":
                    self.asked += 1
                    leader = {} if self.leads is None else {"leader": self.host if self.leads else "n9"}
                    send([1, mid, None, dict(leader, initialised=True, host=self.host, version="0", quorum=True,
                                             is_leader=bool(self.leads))])
                else:
                    super().answer(send, mid, method, req)
        self.raftd = Raftd(str(root / name / "run"), name, store, roles=("hookd",))
        self.daemon = Daemon("hookd", root / name, "node_name: %s\notlp_endpoint: %s\n" % (name, url)).start()

    def close(self):
        self.daemon.kill()
        self.raftd.close()


@pytest.fixture
def collector():
    made = Collector()
    yield made
    made.close()


@pytest.fixture
def store():
    made = Store()
    made.put("/cluster/meta", {"id": "x", "name": "prod", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    for n in (1, 2):
        made.put("/node/n%d" % n, {"host": "n%d" % n, "raft_id": n, "intent": "active"})
    return made


@pytest.fixture
def start(tmp_path, store, collector):
    nodes = []

    def begin(name, url=collector.url):
        nodes.append(Node(tmp_path, name, store, url))
        nodes[-1].daemon.wait_status("hooks")
        return nodes[-1]
    yield begin
    for node in nodes:
        node.close()


def ms():
    return int(time.time() * 1000)


def apply(store, revision):
    service = {"name": "web", "spec_hash": "s%d" % revision, "replicas": 1, "placement": "spread"}
    store.put("/deployment/shop", {"name": "shop", "revision": revision, "created": 5, "updated": ms(),
                                   "services": [service]})


def place(store, revision):
    gen = {"generation": revision, "host": "n2", "revision": revision, "spec_hash": "s%d" % revision,
           "intent": "run", "placed": ms(), "image": "web:%d" % revision}
    store.put("/replica/shop/web/1", {"id": "shop-web-1", "deployment": "shop", "service": "web", "index": 1,
                                      "generations": [gen]})


def run(store, revision):
    now = ms()
    gen = {"generation": revision, "state": "running", "healthy": True, "since": now, "spec_hash": "s%d" % revision,
           "fetched": now, "created": now, "started": now, "revision": revision}
    store.put("/obs/replica/shop-web-1@n2", {"id": "shop-web-1", "deployment": "shop", "service": "web", "index": 1,
                                             "host": "n2", "generations": [gen]})


def wait(what, why):
    wait_for("the condition", what, pause=0.05, log=why)


def test_trace_is_complete_despite_a_leader_change(start, store, collector):
    one, two = start("n1"), start("n2")
    one.raftd.leads = True
    apply(store, 1)
    place(store, 1)
    time.sleep(0.3)     # n1, the leader, has seen that much when it goes
    one.raftd.leads, two.raftd.leads = False, True
    run(store, 1)
    wait(lambda: collector.traces, two.daemon.log)
    spans, = collector.traces
    assert not collector.refused
    assert {s["name"]: s["node"] for s in spans} == dict(
        {"deployment shop": "n2", "accept": "n2", "place": "n2"},
        **{name: "n2" for name in ("replica", "image", "create", "start", "health")})
    root, = [s for s in spans if "parentSpanId" not in s]
    assert root["name"] == "deployment shop" and root["status"] == {}


def test_dead_endpoint_is_reported_once_and_cleared_on_recovery(start, store, collector, monkeypatch):
    monkeypatch.setenv("JACO_FAULT", "set50:again_ms")
    node = start("n1")
    node.raftd.leads = True
    collector.status = 503
    for revision in (1, 2):
        apply(store, revision)
        place(store, revision)
        run(store, revision)
        wait(lambda r=revision: metric(node, "dropped_spans_total") >= 8 * r, node.daemon.log)
    assert node.daemon.log().count("traces are dropped") == 1
    node.daemon.wait_status("traces are dropped: %s/...: it returned status 503" % collector.url)
    collector.status = 200
    apply(store, 3)
    place(store, 3)
    run(store, 3)
    wait(lambda: collector.traces, node.daemon.log)
    node.daemon.wait_status("no hooks")


@pytest.mark.parametrize("status", [429, 503])
def test_trace_is_sent_again_after_a_temporary_error(start, store, collector, status):
    take, statuses = collector.take, [status]
    collector.take = lambda request, body: (statuses.pop(), {}) if statuses else take(request, body)
    node = start("n1")
    node.raftd.leads = True
    apply(store, 1)
    place(store, 1)
    run(store, 1)
    wait(lambda: metric(node, "spans_total"), node.daemon.log)
    assert not statuses and len(collector.traces) == 1 and metric(node, "dropped_spans_total") == 0


def test_trace_is_held_while_there_is_no_leader(start, store, collector):
    node = start("n1")
    node.raftd.leads = None
    apply(store, 1)
    place(store, 1)
    run(store, 1)
    wait(lambda: node.raftd.asked > 1, node.daemon.log)
    node.raftd.leads = True
    wait(lambda: collector.traces, node.daemon.log)
    assert metric(node, "dropped_spans_total") == 0


def test_trace_dropped_without_a_leader_is_reported(start, store, monkeypatch):
    monkeypatch.setenv("JACO_FAULT", "set50:again_ms")
    node = start("n1")
    node.raftd.leads = None
    apply(store, 1)
    place(store, 1)
    run(store, 1)
    wait(lambda: metric(node, "dropped_spans_total") >= 8, node.daemon.log)
    assert "traces are dropped" in node.daemon.log()
    node.daemon.wait_status("the leader is not known")
    node.raftd.leads = False    # another sends the next
    apply(store, 2)
    place(store, 2)
    run(store, 2)
    node.daemon.wait_status("no hooks")


def metric(node, name):
    lines = node.daemon.call("metrics")["text"].splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith("jaco_hookd_%s " % name))


def test_url_credentials_reach_the_receiver_and_are_not_logged(start, store, collector):
    node = start("n1", collector.url.replace("//", "//me:s3cret@"))
    node.raftd.leads = True
    apply(store, 1)
    place(store, 1)
    run(store, 1)
    wait(lambda: collector.traces, node.daemon.log)
    assert base64.b64decode(collector.authorization.split()[1]) == b"me:s3cret"
    collector.status = 401
    apply(store, 2)
    place(store, 2)
    run(store, 2)
    node.daemon.wait_status("traces are dropped: %s/..." % collector.url)
    assert "s3cret" not in node.daemon.log()


def test_rollback_trace_links_to_the_failed_revision(start, store, collector):
    node = start("n1")
    node.raftd.leads = True
    apply(store, 3)
    place(store, 3)
    rollout = {"deployment": "shop", "service": "web", "state": "rolled_back", "from_revision": 2, "to_revision": 3,
               "done": 0, "total": 1, "started": ms(), "updated": ms(), "reason": "exit 1"}
    store.put("/rollout/shop/web", rollout)
    time.sleep(0.3)     # seen before the next revision
    service = {"name": "web", "spec_hash": "s4", "replicas": 0, "placement": "spread"}
    store.put("/rollout/shop/web", dict(rollout, state="completed", to_revision=4))
    store.put("/deployment/shop", {"name": "shop", "revision": 4, "undoes": 3, "created": 5, "updated": ms(),
                                   "services": [service]})
    store.commit([("/replica/shop/web/1", None)])
    wait(lambda: len(collector.traces) == 2, node.daemon.log)
    failed, back = [next(s for s in t if "parentSpanId" not in s) for t in collector.traces]
    assert failed["status"] == {"code": 2, "message": "exit 1"}
    assert back["links"] == [{"traceId": failed["traceId"], "spanId": failed["spanId"]}]
