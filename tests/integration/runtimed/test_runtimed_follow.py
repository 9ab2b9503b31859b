# SPDX-License-Identifier: Apache-2.0
"""What jaco-runtimed does when the engine or a person changes something under a container: its words stay, late
work is adopted, lost networks come back, guests follow their owner."""
import contextlib
import os
import signal
import subprocess
import sys
import types

import pytest

from lab_daemon import Daemon
from test_adoption import Adopting
from lab_runtimed import CONFIG, WEB, Lab, engine, sh as run_sh  # noqa: F401 - the fixture

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")


@pytest.fixture
def lab(engine, tmp_path):  # noqa: F811
    made = Adopting(engine, tmp_path)
    try:
        yield made
    finally:
        made.close()


def sh(lab, name, command):
    """Past the relay, which cannot carry what is said both ways at once."""
    return run_sh(types.SimpleNamespace(engine=types.SimpleNamespace(socket=lab.relay.engine)), name, command)


def test_refused_start_is_reported_and_retried_with_backoff(lab):
    lab.apply("services: {app: {image: jaco/test:1, entrypoint: [/opt/app/start.sh]}}\n")
    rid = lab.want("app")
    lab.relay.wait_asked("/start", 3)
    told = lab.history(rid)
    first = next(i for i, r in enumerate(told) if "start.sh" in r["generations"][0].get("message", ""))
    assert all("start.sh" in r["generations"][0].get("message", "") for r in told[first:]), told[first:]
    waits = [r["generations"][0]["retry_at"] for r in told if r["generations"][0].get("retry_at")]
    assert len(set(waits)) >= 2
    lab.apply(WEB.replace("web:", "app:"))      # the next revision is not held to it
    lab.want("app", generations=((2, "run"),))
    assert "message" not in lab.wait_healthy(rid)


@pytest.mark.parametrize("late", ["/containers/create", "/start"])
def test_container_created_after_a_timeout_is_adopted(lab, late):
    lab.runtimed.stop()
    lab.runtimed = Daemon("runtimed", lab.root, CONFIG % lab.relay.path, netns=lab.engine.name,
                          env={"JACO_FAULT": "set3000:engine_make_ms"}).start()
    lab.relay.mute(late)
    lab.apply(WEB)
    rid = lab.want("web")
    lab.relay.wait_asked(late)
    lab.wait(lambda: lab.api.containers(jaco__replica_id=rid), "the engine made it")
    made = lab.api.containers(jaco__replica_id=rid)[0]["Id"]
    lab.wait(lambda: "code=timeout" in lab.runtimed.log(), "we waited no longer")
    lab.relay.release()
    assert lab.wait_healthy(rid, 40)["container_id"] == made


REGISTRY = """
import hashlib, http.server, sys
LIST = b'{"schemaVersion": 2, "mediaType": "%s", "manifests": []}'
class Registry(http.server.BaseHTTPRequestHandler):
    def answer(self):
        self.send_response(200)
        self.send_header("Content-Type", "%s")
        self.send_header("Content-Length", str(len(LIST)))
        self.send_header("Docker-Content-Digest", "sha256:" + hashlib.sha256(LIST).hexdigest())
        self.end_headers()
        self.wfile.write(LIST if self.command == "GET" else b"")
    def challenge(self):
        self.send_response(401)
        self.send_header("WWW-Authenticate", "Negotiate")
        self.end_headers()
for method in sys.argv[1:]:
    method, _, how = method.partition("=")
    setattr(Registry, "do_" + method, getattr(Registry, how or "answer"))
http.server.ThreadingHTTPServer(("127.0.0.1", 5001), Registry).serve_forever()
""" % (("application/vnd.docker.distribution.manifest.list.v2+json",) * 2)


@contextlib.contextmanager
def following(lab, socket, methods):
    """Yields a replica that follows a tag in a registry with these methods.  The proxy must not be used."""
    image = "127.0.0.1:5001/app:1"
    registry = subprocess.Popen(["nsenter", "--net=/run/netns/" + lab.engine.name, sys.executable, "-c", REGISTRY,
                                 *methods.split()], stderr=subprocess.DEVNULL)
    try:
        lab.api.call("POST", "/images/jaco%2Ftest:1/tag?repo=127.0.0.1:5001/app&tag=1")
        lab.runtimed.stop()
        lab.restart_imaged(socket, env={"http_proxy": "http://127.0.0.1:9"})
        lab.runtimed = Daemon("runtimed", lab.root, CONFIG % socket, netns=lab.engine.name,
                              env={"JACO_FAULT": "set200:follow_ms"}).start()
        lab.apply("services: {app: {image: '%s'}}\n" % image, jaco="services: [{name: app, follow_tag: 1m}]\n",
                  jobs=["app"])
        yield lab.want("app", image=image)
    finally:
        registry.kill()
        registry.wait()


@pytest.mark.parametrize("methods", ["GET", "HEAD", "GET HEAD=challenge"])
def test_follow_tag_reports_why_a_new_image_is_refused(lab, methods):
    """raftd refuses the new revision.  The engine queries a registry without HEAD, or with an unknown challenge."""
    with following(lab, lab.relay.path, methods) as rid:
        lab.wait(lambda: "deploy.follow" in lab.seen(rid).get("not_followed", ""), "the reason is published")


def test_container_starts_only_after_its_network_exists(lab):
    """Also when the engine refuses the network at first: somebody else has its addresses."""
    lab.relay.hold("/networks/create")
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait(lambda: lab.api.containers(jaco__replica_id=rid), "the container is there")
    made = lab.api.containers(jaco__replica_id=rid)[0]["Id"]
    make_network(lab, "theirs", lab.store.get("/subnet/shop/_default/n1")["cidr"])
    lab.relay.release()
    lab.wait(lambda: "overlaps" in lab.seen(rid).get("message", ""), "the refusal is told")
    assert not any("/start" in line for line in lab.relay.asked)
    lab.api.call("DELETE", "/networks/theirs")
    assert lab.wait_healthy(rid, 40)["container_id"] == made


def test_disconnected_network_is_reconnected(lab):
    lab.apply(WEB.replace('expose: ["8080"]', 'expose: ["8080"]\n    networks: [front, back]') +
              "networks: {front: {}, back: {}}\n")
    rid = lab.want("web")
    before = lab.wait_healthy(rid)
    lab.api.call("POST", "/networks/jaco_shop_back/disconnect", {"Container": rid, "Force": True})
    lost = Lab.wait_told(lab, rid, lambda g: g["state"] == "degraded", "is told", 45)
    assert "its network back" in lost["message"]
    after = lab.wait_healthy(rid)
    assert after["container_id"] == before["container_id"] and after.get("restarts") == before.get("restarts")
    networks = lab.api.inspect(rid)["NetworkSettings"]["Networks"]
    assert {n["IPAddress"] for n in networks.values()} == {a["address"] for a in before["addresses"]}


def make_network(lab, name, subnet, **labels):
    lab.api.call("POST", "/networks/create", {
        "Name": name, "Driver": "bridge", "Labels": {k.replace("__", "."): v for k, v in labels.items()},
        "IPAM": {"Config": [{"Subnet": subnet}]}})


def test_a_stopped_container_releases_a_network_whose_subnet_was_freed(lab):
    """A finished job keeps its container for the logs.  Another deployment may get the subnet."""
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.want("web", generations=((1, "drain"),))
    lab.wait_state(rid, "stopped")
    lab.store.delete("/subnet/shop/_default/n1")
    lab.wait(lambda: "jaco_shop__default" not in [n["Name"] for n in lab.api.call("GET", "/networks")],
             "the network is removed", 60)
    assert lab.api.containers(jaco__replica_id=rid)


def test_stale_network_is_replaced_only_if_jaco_created_it(lab):
    """Ours with somebody on it, and an empty one of another cluster's; but nobody's own."""
    cluster = lab.store.get("/cluster/meta")["id"]
    lab.runtimed.process.send_signal(signal.SIGSTOP)    # or it may remove the network before that has its container
    make_network(lab, "jaco_shop_front", "10.203.77.0/24", jaco__cluster_id=cluster, jaco__deployment="shop",
                 jaco__network="front")
    make_network(lab, "jaco_shop_back", "10.203.78.0/24", jaco__cluster_id="another")
    theirs = lab.api.call("POST", "/containers/create?name=theirs", {
        "Image": "jaco/test:1", "Cmd": ["pause"], "HostConfig": {"NetworkMode": "jaco_shop_front"}})["Id"]
    lab.api.call("POST", "/containers/%s/start" % theirs)
    lab.runtimed.process.send_signal(signal.SIGCONT)
    lab.apply(WEB.replace('expose: ["8080"]', 'expose: ["8080"]\n    networks: [front, back]') +
              "networks: {front: {}, back: {}}\n")
    lab.wait_healthy(lab.want("web"), 40)
    assert lab.api.inspect(theirs)["State"]["Running"]
    make_network(lab, "jaco_blog__default", "10.99.78.0/24")
    lab.apply(WEB, deployment="blog")
    rid = lab.want("web", deployment="blog")
    told = Lab.wait_told(lab, rid, lambda g: "jaco_blog__default" in g.get("message", ""), "is told")
    assert "was not created by JACO" in told["message"] and "in use" not in told["message"]


GUEST = """
services:
  web: {image: jaco/test:1, expose: ["8080"], restart: always, stop_grace_period: 1s}
  side: {image: jaco/test:1, network_mode: "service:web", command: [http, "9090"], stop_grace_period: 1s}
"""


def test_sidecar_follows_the_owner_of_its_network_namespace(lab):
    lab.apply(GUEST)
    lab.apply(GUEST, revision=2)
    side = lab.want("side")
    lab.wait(lambda: lab.seen(side).get("waits_for") == "web", "waits for its owner")
    web = lab.want("web")
    lab.wait_healthy(web)
    lab.wait_healthy(side)

    def is_home():
        """At the address of web."""
        address = lab.seen(web)["addresses"][0]["address"]
        return lab.seen(side).get("healthy") and address in sh(lab, lab.seen(side)["container_id"], local)
    local = "cat /proc/net/fib_trie"
    assert is_home(), sh(lab, lab.seen(side)["container_id"], local)
    assert "nameserver 10.203.0.1\n" in sh(lab, lab.seen(side)["container_id"], "cat /etc/resolv.conf")
    before = lab.seen(web)
    lab.api.call("POST", "/containers/%s/kill" % before["container_id"])
    lab.wait(lambda: lab.seen(web).get("healthy") and lab.seen(web)["started"] != before["started"], "back")
    lab.wait(lambda: lab.seen(side)["state"] != "running" or is_home(), "noticed")
    lab.wait(lambda: lab.seen(side)["state"] == "running" and is_home(), "follows a restart", 40)
    lab.want("web", generations=((1, "drain", 1), (2, "run", 2)))
    lab.wait_healthy(web, generation=2)
    lab.wait(lambda: lab.seen(side)["state"] == "running" and is_home(), "follows a replacement", 40)
