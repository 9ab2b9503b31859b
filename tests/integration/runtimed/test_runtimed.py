# SPDX-License-Identifier: Apache-2.0
"""jaco-runtimed against a real Docker engine of its own: from replica records to containers and
back.  raftd is the fake one, ipamd is real, firewall and DNS are records that the test writes."""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import time

import pytest

from fake_raftd import RpcError
from jacorpc import Rpc
from lab_runtimed import CLUSTER, WAIT_S, WEB, Answering, engine, lab, sh  # noqa: F401 - two are fixtures

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")


def test_a_record_becomes_a_container_that_starts_once_firewall_and_dns_have_its_subnet(lab):
    lab.applied(0)
    lab.apply(WEB)
    rid = lab.want("web", 1)
    lab.wait(lambda: lab.seen(rid).get("code") == "isolation_pending", "the gate is shut")
    revision = lab.store.data["/subnet/shop/_default/n1"][1]
    lab.applied(revision, dns=revision - 1)
    lab.wait(lambda: lab.seen(rid).get("waits_for") == "dns", "dns is what it waits for")
    c = lab.api.inspect(rid)
    assert c["State"]["Status"] == "created" and c["State"]["StartedAt"].startswith("0001")
    lab.applied(revision)
    seen = lab.wait_healthy(rid)
    c = lab.api.inspect("shop-web-1")
    assert c["Id"] == seen["container_id"]
    assert c["Config"]["Labels"]["jaco.cluster_id"] == CLUSTER
    assert c["Config"]["Labels"]["jaco.replica_index"] == "1"
    assert c["Config"]["Labels"]["jaco.generation"] == "1"
    assert c["Config"]["Labels"]["jaco.spec_hash"] == "hash-1"
    assert c["HostConfig"]["RestartPolicy"]["Name"] == "no"
    assert not c["HostConfig"]["PortBindings"]
    assert c["HostConfig"]["Dns"] == ["10.203.0.1"]
    assert c["HostConfig"]["LogConfig"] == {"Type": "json-file",
                                            "Config": {"max-file": "3", "max-size": "10m"}}
    net = lab.api.networks()["jaco_shop__default"]
    assert net["Options"]["com.docker.network.bridge.enable_ip_masquerade"] == "false"
    assert net["Options"]["com.docker.network.bridge.name"].startswith("jaco-")
    assert net["IPAM"]["Config"][0] == {"Subnet": "10.203.0.0/24", "Gateway": "10.203.0.1"}
    address = c["NetworkSettings"]["Networks"]["jaco_shop__default"]["IPAddress"]
    assert seen["addresses"] == [{"network": "_default", "address": address}]
    assert '"replica":"shop-web-1"' in lab.get("shop-web-1", "/")


def test_a_killed_container_is_back_with_its_address(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    before = lab.wait_healthy(rid)
    told = len(lab.history(rid))
    os.kill(lab.api.inspect(rid)["State"]["Pid"], signal.SIGKILL)
    lab.wait_told(rid, lambda g: not g.get("healthy"), "is out of service", since=told)
    degraded = lab.wait_told(rid, lambda g: g["state"] == "degraded", "is degraded", since=told)
    assert degraded["code"] == "container_exited" and "signal 9" in degraded["message"]
    after = lab.wait_healthy(rid)
    assert after["addresses"] == before["addresses"]
    assert after["container_id"] == before["container_id"]
    assert after["restarts"] == 1


def test_worker_that_limits_its_own_life_restarts_at_once_and_is_no_crash(lab):
    lab.apply("services: {worker: {image: jaco/test:1, restart: always, entrypoint: [/bin/sh, -c, 'sleep 12']}}\n")
    rid = lab.want("worker")
    for restarts in (1, 2, 3):
        lab.wait_told(rid, lambda g: g.get("restarts", 0) >= restarts, "restarts")
    records = [r["generations"][-1] for r in lab.history(rid)]
    assert not [g for g in records if g.get("crashes") or g.get("failures", 0) > 1]


def test_exit_quotes_the_error_above_a_long_stack_trace(lab):
    script = "echo Error: no such table; for i in $(busybox seq 99); do echo '    at run (app.js:'$i; done; exit 1"
    lab.apply('services: {web: {image: jaco/test:1, restart: "no", entrypoint: [/bin/sh, -c, "%s"]}}' % script)
    lab.wait_told(lab.want("web"), lambda g: g.get("fault", {}).get("output") == "Error: no such table", "says why")


def test_what_a_deleted_one_failed_at_is_not_held_against_its_namesake(lab):
    lab.apply("services: {web: {image: jaco/test:1, command: [exit, '3'], restart: 'on-failure:1'}}\n")
    lab.wait_state(lab.want("web"), "failed", 60)
    lab.wait(lambda: any('"exhausted":true' in f.read_text().replace(" ", "") for f in pathlib.Path(
        lab.root).rglob("replicas.json")), "it is written down")
    lab.runtimed.kill()
    lab.runtimed.start()
    lab.unwant("web")
    lab.wait(lambda: not lab.seen("shop-web-0"), "it is gone", 60)
    lab.apply(WEB)
    lab.wait_healthy(lab.want("web"))


def test_an_unhealthy_container_leaves_service_and_is_restarted(lab):
    lab.apply(WEB, jaco="services:\n  - name: web\n    health: {http: /health, port: 8080, "
                        "interval: 200ms, timeout: 1s}\n")
    rid = lab.want("web")
    lab.wait_healthy(rid)
    told = len(lab.history(rid))
    lab.get(rid, "/unhealthy")
    degraded = lab.wait_told(rid, lambda g: g["state"] == "degraded", "is degraded", since=told)
    assert "HTTP 503" in degraded["message"] and degraded["code"] == "health_gate_failed"
    assert not degraded.get("healthy")
    after = lab.wait_healthy(rid)
    assert after["restarts"] == 1


def test_an_unhealthy_container_may_be_left_running(lab):
    lab.apply(WEB + "    healthcheck:\n      test: [CMD, /bin/kit, probe, http, localhost, '8080',"
                    " /health]\n      interval: 300ms\n      retries: 1\n",
              jaco="services: [{name: web, health: {restart: false}}]\n")
    rid = lab.want("web")
    before = lab.wait_healthy(rid)
    told = len(lab.history(rid))
    lab.get(rid, "/unhealthy")
    degraded = lab.wait_told(rid, lambda g: g["state"] != "running", "is out of service", since=told)
    assert degraded["state"] == "degraded" and "unhealthy, left running" in degraded["message"], degraded
    assert not degraded.get("healthy") and not degraded.get("waits_for") and not degraded.get("failures")
    lab.get(rid, "/healthy")
    after = lab.wait_healthy(rid)
    assert after["started"] == before["started"] and not after.get("restarts")


def test_the_engines_health_check_is_believed(lab):
    lab.apply(WEB + "    healthcheck:\n      test: [CMD, /bin/kit, probe, http, localhost, '8080',"
                    " /health]\n      interval: 2s\n      retries: 2\n")
    rid = lab.want("web")
    lab.wait_healthy(rid)
    told = len(lab.history(rid))
    lab.get(rid, "/unhealthy")
    degraded = lab.wait_told(rid, lambda g: g["state"] == "degraded", "is degraded", since=told)
    assert "503" in degraded["message"]
    lab.wait_healthy(rid)


def test_a_container_has_ipv6_if_its_network_does(lab):
    lab.apply(WEB)
    lab.store.put("/deployment/shop", dict(lab.store.get("/deployment/shop"),
                                           networks=[{"name": "_default", "ipv6": True}]))
    rid = lab.want("web")
    first = lab.wait_healthy(rid)
    config = lab.api.networks()["jaco_shop__default"]["IPAM"]["Config"]
    assert config[1]["Subnet"] == lab.store.get("/subnet/shop/_default/n1")["cidr6"]
    inside, = lab.api.inspect(rid)["NetworkSettings"]["Networks"].values()
    assert inside["GlobalIPv6Address"] == first["addresses"][0]["address6"]
    lab.runtimed.kill()
    lab.store.delete("/obs/replica/%s@n1" % rid)
    lab.runtimed.start()
    again = lab.wait_healthy(rid)
    assert (again["container_id"], again["addresses"]) == (first["container_id"], first["addresses"])


def test_a_restarted_runtimed_adopts_and_never_takes_out_of_service(lab):
    lab.apply(WEB)
    rids = [lab.want("web", i) for i in range(2)]
    before = {rid: lab.wait_healthy(rid) for rid in rids}
    pids = {rid: lab.api.inspect(rid)["State"]["Pid"] for rid in rids}
    lab.wait(lambda: os.path.exists(lab.root + "/cache/runtimed/replicas.json") and
             open(lab.root + "/cache/runtimed/replicas.json").read().count('"good":true') == 2,
             "verdicts are remembered")
    told = {rid: len(lab.history(rid)) for rid in rids}
    for signo in (signal.SIGKILL, signal.SIGTERM):
        lab.runtimed.process.send_signal(signo)
        lab.runtimed.process.wait(WAIT_S)
        lab.runtimed.start()
        lab.runtimed.wait_status("'ready'")
        lab.runtimed.wait_status("'replicas': '2'")
    lab.wait_healthy(lab.want("web", 2))
    for rid in rids:
        assert lab.seen(rid)["container_id"] == before[rid]["container_id"]
        assert lab.api.inspect(rid)["State"]["Pid"] == pids[rid]
        for record in lab.history(rid)[told[rid]:]:
            assert record["generations"][0].get("healthy"), record


def test_an_adopted_container_keeps_its_internal_address_and_one_that_is_gone_is_withdrawn(lab):
    lab.apply("""
services:
  web:
    image: jaco/test:1
    expose: ["8080"]
    networks: [front, back]
networks: {front: {}, back: {internal: true}}
""")
    rid = lab.want("web")
    before = lab.wait_healthy(rid)["addresses"]
    assert {a["network"] for a in before} == {"front", "back"}
    told = len(lab.history(rid))
    lab.runtimed.kill()
    lab.runtimed.start()
    lab.runtimed.wait_status("'replicas': '1'")
    lab.wait(lambda: len(lab.history(rid)) > told, "said again")
    for record in lab.history(rid)[told:]:
        said = record["generations"][0]["addresses"]
        assert sorted(said, key=str) == sorted(before, key=str), record
    cid = lab.wait_healthy(rid)["container_id"]
    lab.runtimed.kill()
    lab.unwant("web")
    lab.api.call("DELETE", "/containers/%s?force=1" % cid)
    lab.runtimed.start()
    lab.wait(lambda: not lab.seen(rid), "the record is withdrawn")


def test_strangers_are_left_alone_and_removed_replicas_go(lab):
    def make(name, labels):
        cid = lab.api.call("POST", "/containers/create?name=" + name, {
            "Image": "jaco/test:1", "Cmd": ["pause"], "Labels": labels,
            "HostConfig": {"NetworkMode": "none"}})["Id"]
        lab.api.call("POST", "/containers/%s/start" % cid)
        return cid
    strangers = [make("plain", {}), make("other", {
        "jaco.cluster_id": "another", "jaco.replica_id": "shop-web-0", "jaco.generation": "1"})]
    leftover = make("leftover", {"jaco.cluster_id": CLUSTER, "jaco.replica_id": "gone-web-0",
                                 "jaco.generation": "1", "jaco.deployment": "gone",
                                 "jaco.service": "web", "jaco.spec_hash": "x"})
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.runtimed.kill()
    lab.runtimed.start()
    lab.wait(lambda: not lab.api.containers(jaco__replica_id="gone-web-0"), "the leftover is removed")
    lab.unwant("web")
    lab.wait(lambda: not lab.api.containers(jaco__replica_id=rid, jaco__cluster_id=CLUSTER),
             "the container is removed")
    lab.wait(lambda: not lab.seen(rid), "the record is withdrawn")
    held = [x for x in lab.ipamd.call("ipamd.list")["items"] if not x.get("quarantined_until")]
    assert not held, "the lease is given back"
    for cid in strangers:
        assert lab.api.inspect(cid)["State"]["Running"]
    assert leftover not in [c["Id"] for c in lab.api.call("GET", "/containers/json?all=1")]


def test_nothing_is_removed_on_a_saved_view(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.runtimed.wait_saved("/replica/shop/web/0", "/subnet/shop/_default/n1")
    lab.runtimed.stop()
    lab.raftd.close()
    cid = lab.api.call("POST", "/containers/create?name=newer", {
        "Image": "jaco/test:1", "Cmd": ["pause"], "HostConfig": {"NetworkMode": "none"},
        "Labels": {"jaco.cluster_id": CLUSTER, "jaco.replica_id": "shop-web-7",
                   "jaco.generation": "1", "jaco.deployment": "shop", "jaco.service": "web"}})["Id"]
    lab.api.call("POST", "/containers/%s/start" % cid)
    lab.runtimed.start()
    lab.runtimed.wait_status("'replicas': '2'")
    pid = lab.api.inspect(rid)["State"]["Pid"]
    subnet = lab.store.data["/subnet/shop/_default/n1"][1]
    lab.others = [Answering(lab.root, n, subnet) for n in ("fwd-nft", "dnsd")]
    os.kill(pid, signal.SIGKILL)  # and what crashes is started again without any leader
    lab.wait(lambda: lab.api.inspect(rid)["State"]["Pid"] not in (0, pid), "restarted without raftd")
    assert lab.api.inspect(cid)["State"]["Running"]


def test_without_raftd_the_gate_asks_the_daemons_themselves(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.runtimed.wait_saved("/replica/shop/web/0", "/subnet/shop/_default/n1")
    lab.runtimed.stop()
    lab.raftd.close()
    lab.api.call("POST", "/containers/%s/kill" % rid)
    lab.runtimed.start()
    lab.runtimed.wait(lambda: "not applied its subnet" in lab.runtimed.log(), 15, "the gate is shut")
    assert not lab.api.inspect(rid)["State"]["Running"]
    subnet = lab.store.data["/subnet/shop/_default/n1"][1]
    lab.others = [Answering(lab.root, n, subnet) for n in ("fwd-nft", "dnsd")]
    lab.wait(lambda: lab.api.inspect(rid)["State"]["Running"], "started once both answer")


def test_what_was_made_and_never_started_starts_without_raftd(lab):
    """By a runtimed that has made neither its network nor it."""
    lab.applied(0)
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait(lambda: lab.seen(rid).get("code") == "isolation_pending", "the gate is shut")
    cid = lab.api.inspect(rid)["Id"]
    lab.runtimed.wait_saved("/replica/shop/web/0", "/subnet/shop/_default/n1")
    lab.runtimed.kill()
    lab.raftd.close()
    subnet = lab.store.data["/subnet/shop/_default/n1"][1]
    lab.others = [Answering(lab.root, n, subnet) for n in ("fwd-nft", "dnsd")]
    lab.runtimed.start()
    lab.wait(lambda: lab.api.inspect(cid)["State"]["Running"], "started without raftd")


def test_two_generations_live_side_by_side_and_the_old_one_drains(lab):
    patient = "services:\n  - name: web\n    rollout: {drain: 10m}\n"
    lab.apply(WEB, jaco=patient)
    lab.apply(WEB.replace("jaco/test:1", "jaco/test:2"), revision=2, jaco=patient)
    rid = lab.want("web")
    old = lab.wait_healthy(rid)
    lab.store.put("/obs/node/n1/ingress", {"generation": 1, "serving": [
        {"replica": rid, "generation": 1, "in_flight": 2}]})
    lab.want("web", generations=((1, "run", 1), (2, "run", 2)))
    new = lab.wait_healthy(rid, generation=2)
    assert lab.seen(rid, 1)["healthy"]
    assert new["addresses"] != old["addresses"]
    assert {c["Names"][0] for c in lab.api.containers(jaco__replica_id=rid)} == {
        "/" + rid, "/%s.2" % rid}
    lab.want("web", generations=((1, "drain", 1), (2, "run", 2)))
    lab.wait_state(rid, "draining", generation=1)
    lab.store.put("/obs/node/n1/ingress", {"generation": 2, "draining": [
        {"replica": rid, "generation": 1, "in_flight": 1}]})
    lab.want("web", 1)  # something else happens meanwhile
    lab.wait_healthy("shop-web-1")
    assert lab.api.inspect(rid)["State"]["Running"], "in-flight work is waited for"
    lab.store.put("/obs/node/n1/ingress", {"generation": 2, "draining": [
        {"replica": rid, "generation": 1, "in_flight": 0}]})
    lab.wait_state(rid, "stopped", generation=1)
    lab.want("web", generations=((2, "run", 2),))
    lab.wait(lambda: not lab.seen(rid, 1), "the old generation is gone")
    assert lab.seen(rid, 2)["healthy"]


def test_a_drain_without_acknowledgement_ends_at_its_deadline(lab):
    drain = 12      # longer than the default
    lab.apply(WEB, jaco="services:\n  - name: web\n    rollout: {drain: %ds}\n" % drain)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.store.put("/obs/node/n1/ingress", {"generation": 1, "serving": [
        {"replica": rid, "generation": 1, "in_flight": 1}]})
    begun = time.time()
    lab.unwant("web")
    lab.wait_told(rid, lambda g: g["state"] == "draining", "drains")
    lab.wait(lambda: not lab.seen(rid), "removed at the deadline", drain + 25)
    events = subprocess.check_output(
        ["docker", "-H", "unix://" + lab.engine.socket, "events", "--since", "%f" % begun, "--until",
         "%f" % time.time(), "--filter", "event=kill", "--format", "{{.TimeNano}}"], text=True)
    assert drain - 0.1 <= int(events.split()[0]) / 1e9 - begun < drain + 8, "the first signal"


def test_drain_that_began_while_the_clock_was_ahead_ends_after_the_drain_time(lab):
    lab.apply(WEB, jaco="services:\n  - name: web\n    rollout: {drain: 1s}\n")
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.store.put("/obs/node/n1/ingress", {"generation": 1, "serving": [
        {"replica": rid, "generation": 1, "in_flight": 1}]})
    record, tomorrow = lab.store.get("/replica/shop/web/0"), int(time.time() + 86400) * 1000
    record["generations"][0].update(intent="drain", drain_until=tomorrow + 1000)
    lab.store.put("/replica/shop/web/0", dict(record, since=tomorrow))
    lab.wait_state(rid, "stopped")


def test_an_absent_image_is_explained_and_tried_again(lab):
    lab.apply(WEB.replace("jaco/test:1", "jaco/later:1"))
    rid = lab.want("web", image="jaco/later:1")
    failed = lab.wait_told(rid, lambda g: g.get("code") == "image_pull_failed", "cannot be pulled", 60)
    assert failed["state"] == "pending" and failed["retry_at"] > 0
    assert "credential: none" in failed["message"]
    lab.api.call("POST", "/images/jaco%2Ftest:1/tag?repo=jaco/later&tag=1")
    lab.want("web", image="jaco/later:1", generations=((2, "run"),))  # a new revision cuts it short
    lab.wait_healthy(rid, WAIT_S)
    lab.api.call("DELETE", "/images/jaco%2Flater:1", ok=(200, 404, 409))


def test_an_engine_restart_is_survived(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.engine.stop(signal.SIGKILL)
    lab.wait(lambda: lab.store.get("/obs/node/n1/engine")["state"] == "engine_unavailable",
             "engine_unavailable is published")
    assert lab.store.get("/obs/node/n1/engine")["message"]
    assert lab.seen(rid)["state"] == "running", "what runs is left as it was"
    lab.engine.start()
    lab.wait(lambda: lab.seen(rid).get("fault", {}).get("code") == "engine_restarted", "the reason", 60)
    lab.wait(lambda: lab.store.get("/obs/node/n1/engine")["state"] == "ready", "back", 60)
    lab.wait_healthy(rid)


def test_what_ended_with_its_engine_is_started_again(lab):
    """With status 0, as a job does that is done."""
    lab.apply("services:\n  said: {image: jaco/test:1, environment: {SIGTERM: now}, restart: on-failure}\n"
              "  unsaid: {image: jaco/test:1, environment: {SIGTERM: now}}\n")
    for service in ("said", "unsaid"):
        lab.wait_healthy(lab.want(service))
    lab.engine.stop(signal.SIGTERM)
    lab.wait(lambda: lab.store.get("/obs/node/n1/engine")["state"] == "engine_unavailable",
             "engine_unavailable is published")
    lab.engine.start()
    for service in ("said", "unsaid"):
        lab.wait(lambda: lab.seen("shop-%s-0" % service)["state"] == "running" and
                 lab.seen("shop-%s-0" % service)["restarts"] > 0, service + " runs again", 60)


def test_logs_are_streamed(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    for word in ("one", "two", "three"):
        lab.get(rid, "/log?line=" + word)

    def stream(rpc, **params):
        mid = rpc.send("logs.stream", **params)
        while True:
            message = rpc.receive()
            if message[0] == 2:
                assert message[2][0]["id"] == mid
                yield message[2][0]["event"]
            else:
                assert message[2] is None, message
                return

    lines = []

    def is_whole():  # the engine writes a line after its container did
        lines[:] = stream(lab.runtimed.rpc(), replica=rid, timestamps=True)
        return lines[-1:] and lines[-1]["text"] == "three"
    lab.wait(is_whole, "three lines are written")
    assert [x["text"] for x in lines] == ["listening on port 8080", "one", "two", "three"]
    assert lines[0]["replica"] == rid and lines[0]["host"] == "n1" and lines[0]["time"].endswith("Z")
    assert [x["text"] for x in stream(lab.runtimed.rpc(), deployment="shop", tail=1)] == ["three"]
    assert list(stream(lab.runtimed.rpc(), replica="nobody")) == []
    follow = stream(lab.runtimed.rpc(), deployment="shop", service="web", follow=True, tail=1)
    assert next(follow)["text"] == "three"
    lab.get(rid, "/log?line=four")
    assert next(follow)["text"] == "four"
    follow.close()


def test_files_volumes_and_two_networks(lab):
    lab.apply("""
services:
  web:
    image: jaco/test:1
    expose: ["8080"]
    networks: [front, back]
    volumes: ["data:/data"]
    configs: [{source: motd, target: /etc/motd, mode: 0440, uid: "7"}]
    environment: {NAME: "it's"}
    hostname: myself
    ulimits: {nofile: 1234, nproc: 4096}
networks: {front: {}, back: {}}
volumes: {data: {}}
configs: {motd: {content: "hello file\\n"}}
""")
    rid = lab.want("web")
    lab.wait_healthy(rid)
    c = lab.api.inspect(rid)
    assert set(c["NetworkSettings"]["Networks"]) == {"jaco_shop_front", "jaco_shop_back"}
    assert [m["Name"] for m in c["Mounts"] if m["Type"] == "volume"] == ["jaco_shop_data"]
    assert len(c["HostConfig"]["Dns"]) == 2
    assert c["Config"]["Hostname"] == "myself"
    assert '"name":"it\'s"' in lab.get(rid, "/")
    out = subprocess.run(["docker", "-H", "unix://" + lab.engine.socket, "exec", rid, "/bin/sh", "-c",
                          "cat /etc/motd; stat -c '%a %u' /etc/motd"], capture_output=True, text=True)
    assert out.stdout == "hello file\n440 7\n", out
    theirs = {"name": "books", "revision": 1, "updated": 1, "services": [
        {"name": "db", "spec_hash": "a", "replicas": 0, "placement": "spread", "volumes": ["jaco_shop_data"]}]}
    lab.store.put("/deployment/books", theirs)
    lab.unwant("web")
    lab.wait(lambda: not lab.seen(rid), "removed")  # so books is known, which came before
    assert lab.api.call("GET", "/volumes/jaco_shop_data")["Labels"]["jaco.deployment"] == "shop"
    with pytest.raises(RpcError, match="it also contains the data of books/db"):
        lab.runtimed.call("volumes.remove", deployment="shop")
    only = {"node": "n1", "deployment": "shop", "volume": "jaco_shop_data"}
    with pytest.raises(RpcError, match="was not removed: it contains the data of books/db"):
        lab.runtimed.call("volume.remove", **only)
    with pytest.raises(RpcError, match="node n1 has no volume jaco_shop_data of books"):
        lab.runtimed.call("volume.remove", **dict(only, deployment="books"))
    lab.store.put("/deployment/books", dict(theirs, deleting=True))

    def is_removed():
        with contextlib.suppress(RpcError):
            return lab.runtimed.call("volumes.remove", deployment="shop") is not None
    lab.wait(is_removed, "books is known to be deleted")
    lab.api.call("GET", "/volumes/jaco_shop_data", ok=(404,))


def test_adopted_volume_can_be_removed_once_an_operation_has_replaced_it(lab):
    def remove(deployment):
        with contextlib.suppress(RpcError):
            return lab.runtimed.call("volume.remove", node="n1", deployment=deployment, volume="shop_db") is not None

    lab.api.call("POST", "/volumes/create", {"Name": "shop_db"})
    assert not remove("shop")
    for number, deployment, volume in (1, "shop", "shop_db"), (2, "books", "books_db"):
        lab.store.put("/operation/%s/%d" % (deployment, number), {
            "deployment": deployment, "id": number, "kind": "restore", "source": "files", "phase": "done", "part": "db",
            "volumes": [{"name": "db", "from": volume, "to": "new"}], "from_node": "n1", "switched": 1,
            "created": 1, "started": 1, "since": 1})
    lab.wait(lambda: remove("shop"), "the removal")
    lab.api.call("GET", "/volumes/shop_db", ok=(404,))
    assert not remove("books")


def test_first_metrics_have_a_container_and_its_image_is_not_spare(lab):
    def is_spare():
        with contextlib.closing(Rpc(lab.root + "/run/imaged/imaged.sock")) as rpc:
            return any(row.get("spare") for row in rpc.stream("image.list") if "jaco/test:1" in row.get("names", ()))

    lab.wait(is_spare, "an unused image")
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    assert 'jaco_runtimed_replica_memory_bytes{replica="%s"' % rid in lab.runtimed.call("metrics")["text"]
    assert not is_spare()


def test_sealed_secrets_come_once_and_stay_in_memory(lab):
    """And again when a reboot has emptied the directory, before the container starts."""
    lab.store.secrets["shop", 1, "web"] = {"key": b"hunter2", "other": b"\0\xff"}
    lab.apply(WEB + """
    secrets: [key, other, {source: key, target: own, uid: "7", gid: "8", mode: 0400}]
  plain: {image: jaco/test:1}
secrets:
  key: {x-jaco-encoding: sealed, content: c2VhbGVk}
  other: {x-jaco-encoding: sealed, content: c2VhbGVk}
""")
    rid, files = lab.want("web"), os.path.join(lab.root, "run/runtimed/files")
    lab.want("plain")
    lab.wait_healthy(rid)
    lab.wait_healthy("shop-plain-0")

    def read():
        return sh(lab, rid, "cd /run/secrets && stat -c '%a %u %g' key own && cat key own && wc -c <other")

    expected = "444 0 0\n400 7 8\nhunter2hunter22\n"
    assert read() == expected
    assert lab.store.secrets_asked == [("shop", 1, "web")]
    mounts = [m for m in lab.api.inspect(rid)["Mounts"] if m["Destination"].startswith("/run/secrets/")]
    assert len(mounts) == 3 and not any(m["RW"] for m in mounts)
    assert all(m["Source"].startswith(files) for m in mounts)

    def die():
        before = lab.api.inspect(rid)["State"]["StartedAt"]
        lab.api.call("POST", "/containers/%s/kill" % rid)
        lab.wait(lambda: lab.api.inspect(rid)["State"]["StartedAt"] != before and
                 lab.api.inspect(rid)["State"]["Running"], "runs again")
        lab.wait_healthy(rid, 60)   # Podman gives it a new MAC address, and the host may still know the old one

    die()
    assert read() == expected and len(lab.store.secrets_asked) == 1
    shutil.rmtree(files)
    die()
    assert read() == expected and len(lab.store.secrets_asked) == 2
    lab.unwant("web")
    lab.wait(lambda: not lab.seen(rid), "removed")
    assert not [name for name in os.listdir(files) if name.startswith(rid)]


def test_new_secrets_reach_a_running_container_with_a_signal(lab):
    def apply(revision, value, sealed):
        lab.store.secrets["shop", revision, "web"] = {"key": value}
        lab.apply("""
services:
  web:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c, "trap 'cat /run/secrets/key >>/tmp/heard' HUP; while :; do sleep 0.1; done"]
    user: "7"
    tmpfs: [/tmp]
    secrets: [{source: key, uid: "7", mode: 0400}]
secrets:
  key: {x-jaco-encoding: sealed, content: %s}
""" % sealed, revision, jaco="services: [{name: web, reload_signal: HUP}]\n")
        return lab.want("web", revision=revision)

    rid = apply(1, b"hunter2-long\n", "b25l")
    first = lab.wait_healthy(rid)["container_id"]
    apply(2, b"new\n", "dHdv")
    lab.wait(lambda: sh(lab, rid, "cat /tmp/heard 2>&1 || :") == "new\n", "it reads the new one")
    assert sh(lab, rid, "stat -c '%a %u' /run/secrets/key; cat /run/secrets/key") == "400 7\nnew\n"
    assert lab.seen(rid)["container_id"] == first and lab.seen(rid)["state"] == "running"
    # neither the same secrets in another revision nor a restart of the daemon are a reason for a signal
    asked = len(lab.store.secrets_asked)
    apply(3, b"new\n", "dHdv")
    lab.runtimed.stop()
    lab.runtimed.start()
    apply(4, b"last\n", "dGhyZWU=")
    lab.wait(lambda: sh(lab, rid, "cat /tmp/heard") == "new\nlast\n", "it reads the last one")
    assert lab.store.secrets_asked[asked:] == [("shop", 4, "web")]


def test_what_unnamed_volumes_hold_passes_to_the_next_container(lab):
    lab.apply(WEB.replace("jaco/test:1\n", "jaco/keeps:1\n    volumes: [/said]\n"
                                           "    environment: {SIGTERM: ignore}\n"))
    made = lab.api.call("POST", "/containers/create", {"Image": "jaco/test:1"})["Id"]
    lab.api.call("POST", "/commit?container=%s&repo=jaco/keeps&tag=1&changes=VOLUME%%20/declared" % made, {})
    lab.api.call("DELETE", "/containers/" + made)
    rid = lab.want("web", image="jaco/keeps:1")
    lab.wait_healthy(rid)
    assert lab.seen(rid)["keeps_data"]
    sh(lab, rid, "echo 1 >/said/x; echo 2 >/declared/x")
    lab.want("web", image="jaco/keeps:1", generations=((2, "run"),))
    lab.wait(lambda: "the previous container" in lab.seen(rid, 2).get("message", ""), "waits for it")
    lab.wait_healthy(rid, generation=2)
    new = lab.api.inspected(**{"jaco.replica_id": rid, "jaco.generation": "2"})[0]
    assert sh(lab, new["Id"], "cat /said/x /declared/x") == "1\n2\n"
    lab.unwant("web")
    lab.wait(lambda: not lab.seen(rid), "removed")
    lab.runtimed.call("volumes.remove", deployment="shop")
    left = [v["Name"] for v in lab.api.call("GET", "/volumes")["Volumes"] or []]
    assert not [name for name in left if name.startswith("jaco.shop")]


def test_an_external_volume_is_never_made(lab):
    lab.apply(WEB + "    volumes: [theirs:/x]\nvolumes: {theirs: {external: true}}\n")
    rid = lab.want("web")
    lab.wait(lambda: "an external volume is missing" in lab.seen(rid).get("message", ""), "missed")
    lab.api.call("GET", "/volumes/theirs", ok=(404,))
    lab.api.call("POST", "/volumes/create", {"Name": "theirs"})
    lab.wait_healthy(rid)
    lab.unwant("web")
    lab.wait(lambda: not lab.seen(rid), "removed")
    lab.api.call("DELETE", "/volumes/theirs")


def test_the_dead_at_once_and_the_slow_are_stopped_alike(lab):
    lab.apply(WEB.replace("jaco/test:1\n", "jaco/test:1\n    environment: {SIGTERM: ignore}\n")
              .replace("stop_grace_period: 2s", "stop_grace_period: 1s"))
    rid = lab.want("web")
    lab.wait_healthy(rid)
    began = time.monotonic()
    lab.unwant("web")
    lab.wait(lambda: not lab.seen(rid), "killed after its grace period")
    assert time.monotonic() - began >= 1
