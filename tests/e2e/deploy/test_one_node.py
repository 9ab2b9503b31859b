# SPDX-License-Identifier: Apache-2.0
"""One node, a real engine, both examples: what issue "One node runs a real application" promises."""
import ipaddress
import json
import os
import re
import shutil
import signal
import subprocess

import pytest

from lab import DAEMONS, EXAMPLES, WAIT_S, one_node, talk, wait_for, write_manifest
from lab_load import THREADS, Load


def edit(path, old, new):
    with open(path) as f:
        text = f.read()
    assert old in text
    with open(path, "w") as f:
        f.write(text.replace(old, new))


@pytest.fixture(scope="module")
def host():
    """Both examples, with rarer health checks: each one is a process that the engine starts."""
    with one_node("test", "hello", "web", "api", "worker", "store") as h:
        for name in "hello", "shop":
            path = shutil.copytree(os.path.join(EXAMPLES, name), os.path.join(h.dir, name))
            edit(path + "/compose.yaml", "interval: 2s\n      timeout: 2s", "interval: 60s\n      timeout: 20s")
            h.apply(path + "/jaco.yaml")
        yield h


def names_behind(host, domain, n=60):
    """Replicas that answered n requests."""
    seen = set()
    for _ in range(n):
        status, body = host.http(domain)
        assert status == 200, (status, body)
        seen.add(json.loads(body)["replica"])
    return seen


def container(host, replica):
    found = host.containers(jaco__replica_id=replica)
    assert len(found) == 1, found
    return found[0]


def ids(host, **labels):
    return {c["Labels"]["jaco.replica_id"]: c["Id"] for c in host.containers(**labels)}


def addresses(host, ref=None):
    return {r["id"]: r["addresses"] for r in host.replicas(ref)}


# --- serving ---

def test_the_page_comes_from_every_replica(host):
    # A new replica's share grows over its slow start.
    wait_for("all three", lambda: names_behind(host, "hello.localhost") == {
        "hello-web-0", "hello-web-1", "hello-web-2"})


def test_the_shop_answers_on_its_page_its_api_and_its_port(host):
    def page():
        status, body = host.http("shop.localhost")
        return status == 200 and "<h1>The little shop</h1>" in body and "api says 200" in body
    wait_for("the page", page)
    status, body = host.http("shop.localhost", "/api/items")
    assert status == 200 and json.loads(body)["api"].startswith("shop-api-")
    wait_for("the store", lambda: talk(host, 16379, "PING").startswith("+"))


def test_an_unknown_host_is_404_and_jaco_says_so(host):
    status, _ = host.http("nobody.localhost")
    assert status == 404


# --- names ---

def assert_unknown(host, replica, name):
    def said():
        out = host.exec(replica, "/bin/kit", "probe", "dns", name)[1]
        return out if "rcode" in out else None      # "silence": it came too late
    assert "rcode 3" in wait_for("an answer", said), name


def test_names_of_the_own_scope_resolve_and_others_do_not(host):
    mine = addresses(host, "shop/store")["shop-store-0"][0]["address"]
    assert mine in host.probe("shop-api-0", "dns", "store")
    host.probe("shop-api-0", "dns", "web.shop.jaco.internal")
    for stranger in ("web.hello.jaco.internal", "nobody"):
        assert_unknown(host, "shop-store-0", stranger)
    # web is only on front, store only on back: neither knows the other
    assert_unknown(host, "shop-store-0", "web")


# --- isolation ---

def test_net_can_says_what_packets_meet(host):
    yes = host.get("net", "can", "shop/api", "shop/store:6379")
    assert yes and all(row["allowed"] and row["here"] for row in yes), yes
    assert any("accept" in row["rule"] for row in yes), yes
    r = host.jaco("net", "can", "shop-store-0", "hello/web", "-o", "json")
    no = json.loads(r.stdout)
    assert r.returncode == 1 and len(no) == 3 and not any(row["allowed"] for row in no), no
    assert all(row["rule"].startswith("forward: ") and "drop" in row["rule"] for row in no), no
    assert host.jaco("net", "can", "nobody", "1.2.3.4").returncode == 66
    scopes = {(s["deployment"], s["network"]): s for s in host.get("net")}
    assert ("shop", "front") in scopes and scopes[("shop", "front")]["subnets"].keys() == {"n1"}
    open_ = host.get("net", "exposure")
    assert {"route", "port", "bridge"} <= {row["kind"] for row in open_}
    assert any(row["what"].startswith("0.0.0.0:16379/tcp") for row in open_), open_
    assert "one node: no paths" in host.do("mesh")


# --- staying as wanted ---

def test_a_killed_container_is_back_and_gets_no_request_meanwhile(host):
    before = host.api.inspect(container(host, "hello-web-1")["Id"])["State"]
    load = Load(host, "hello.localhost")
    os.kill(before["Pid"], signal.SIGKILL)
    wait_for("the next life", lambda: [c for c in host.api.inspected(jaco__replica_id="hello-web-1") if c[
        "State"]["Running"] and c["State"]["StartedAt"] != before["StartedAt"]])
    wait_for("the replica to run again", lambda: host.running("hello/web", 3))
    good, bad = load.finish()
    assert good > 0
    # a request that was inside the killed process is lost with it; none is sent there afterwards
    assert len(bad) <= THREADS, bad


def test_a_rejected_apply_changes_nothing(host):
    path = write_manifest(host, "thief", "services:\n  a:\n    image: jaco/test:1\n"
                          "    ports: ['16379:6379']\n", "deployment: thief\nacme: off\n")
    r = host.jaco("apply", path)
    assert r.returncode == 65 and "port_conflict" in r.stderr and "shop" in r.stderr, r.stderr
    assert "thief" not in host.do("get", "deployments")


def test_the_refusal_offers_a_port_that_works_and_requests_come_from_a_listed_proxy(host):
    path = write_manifest(host, "second", "services: {web: {image: jaco/hello:1, ports: ['16379:8080']}}\n",
                          "deployment: second\nacme: off\n"
                          "routes: [{domain: second.localhost, service: web, port: 8080}]\n")
    advice = re.search(r"services: \[.*16379: (\d+)}}]", " ".join(host.jaco("apply", path).stderr.split()))
    with open(path, "a") as file:
        file.write(advice[0] + "\n")
    host.apply(path)
    wait_for("the new port", lambda: talk(host, int(advice[1]), "GET / HTTP/1.0\r\n\r").startswith("HTTP/"))
    wait_for("the old port", lambda: talk(host, 16379, "PING").startswith("+"))
    wait_for("the route", lambda: host.http("second.localhost", "/echo")[0] == 200)
    peer = json.loads(host.http("second.localhost", "/echo")[1])["peer"].split(":")[0]
    assert ipaddress.ip_address(peer) in ipaddress.ip_network(host.do("net", "proxies").strip())
    host.delete("second")


# --- daemons come and go ---


@pytest.mark.parametrize("daemon", DAEMONS)
def test_a_killed_daemon_recovers_and_disturbs_nothing(host, daemon):
    before, where = ids(host), addresses(host)
    load = Load(host, "hello.localhost") if daemon != "proxyd" else None
    host.kill(daemon)
    if load:
        good, bad = load.finish()
        assert good > 0 and not bad, bad
    wait_for("the page", lambda: host.http("hello.localhost")[0] == 200)
    host.probe("shop-api-0", "dns", "store")
    wait_for("everything healthy", lambda: "all is well" in host.do("status"))
    assert ids(host) == before
    assert addresses(host) == where


def test_stopped_and_started_daemons_adopt_everything(host):
    before, where = ids(host), addresses(host)
    host.stop()
    assert ids(host) == before, "containers run on without us"
    host.start()
    wait_for("everything healthy", lambda: "all is well" in host.do("status"))
    wait_for("the page", lambda: host.http("hello.localhost")[0] == 200)
    assert ids(host) == before
    assert addresses(host) == where


def test_without_raftd_the_page_and_names_are_served_also_after_restarts(host):
    pid = host.pause("raftd")
    try:
        for daemon in ("proxyd", "dnsd"):
            host.end(daemon)
        wait_for("the page", lambda: host.http("hello.localhost")[0] == 200)
        host.probe("shop-api-0", "dns", "store")
        assert len(names_behind(host, "hello.localhost", 30)) >= 2
    finally:
        os.kill(pid, signal.SIGCONT)
    wait_for("everything healthy", lambda: "all is well" in host.do("status"))


def test_a_new_raftd_that_has_not_heard_of_replicas_takes_none_out_of_service(host):
    """runtimed stands still while everybody else is connected again."""
    pid = host.pause("runtimed")
    try:
        load = Load(host, "hello.localhost")
        host.kill("raftd")
        for topic in ("ingress", "dns"):
            wait_for("what is told by the one of " + topic, lambda: host.get("rpc", "kv.get", json.dumps(
                {"key": "/obs/node/n1/" + topic})).get("entry"))
        names_behind(host, "hello.localhost", 30)
        host.probe("shop-api-0", "dns", "store")
        good, bad = load.finish()
        assert good > 0 and not bad, bad[:5]
    finally:
        os.kill(pid, signal.SIGCONT)
    wait_for("everything healthy", lambda: "all is well" in host.do("status"))


def test_after_a_power_cut_everything_returns_by_itself(host, tmp_path):
    """Secrets as well, which are on no disk of the node: its run directory is memory elsewhere."""
    (tmp_path / "key").write_text("hunter2-hunter2")
    host.apply(write_manifest(host, "safe", """services: {web: {image: "jaco/test:1", secrets: [key], configs: [note]}}
configs: {note: {content: not-hidden}}
secrets: {key: {file: %s/key}}
""" % tmp_path, "deployment: safe\n"))
    assert host.exec("safe-web-0", "/bin/cat", "/run/secrets/key")[1] == "hunter2-hunter2"

    def find(text):
        return subprocess.run(["grep", "-rlaF", "--devices=skip", text, host.dir + "/data"] +
                              [os.path.join(host.root, name) for name in ("lib", "cache", "log")],
                              stdout=subprocess.PIPE, text=True).stdout.splitlines()
    assert any(path.endswith("/note") for path in find("not-hidden")) and not find("hunter2-hunter2")
    where = addresses(host)
    host.power_cut()
    host.start_engine()
    host.start()
    wait_for("everything healthy", lambda: "all is well" in host.do("status"), 2 * WAIT_S)
    wait_for("the page", lambda: host.http("hello.localhost")[0] == 200)
    assert addresses(host) == where
    assert host.exec("safe-web-0", "/bin/cat", "/run/secrets/key")[1] == "hunter2-hunter2"
    host.delete("safe")


def test_written_addresses_are_kept_from_one_container_to_the_next(host):
    compose = """services:
  dns: {image: "jaco/test:1", environment: {N: "%d"}, networks: {default: {ipv4_address: 172.29.7.254}}}
  web: {image: "jaco/test:1"}
networks: {default: {ipam: {config: [{subnet: 172.29.7.0/24}]}}}
"""
    for n in range(2):
        host.apply(write_manifest(host, "fixed", compose % n, "deployment: fixed\n"))
        assert {name: a[0]["address"] for name, a in addresses(host, "fixed").items()} == {
            "fixed-dns-0": "172.29.7.254", "fixed-web-0": "172.29.7.2"}
        host.probe("fixed-web-0", "tcp", "172.29.7.254", "8080")
    host.delete("fixed")


# --- the end ---

def test_delete_removes_all_but_the_data(host):
    host.delete("shop")
    host.delete("hello")
    wait_for("no container", lambda: not [c for c in host.containers()
                                          if "jaco.deployment" in c["Labels"]])
    assert host.http("hello.localhost")[0] == 404
    volumes = host.api.call("GET", "/volumes")["Volumes"] or []
    assert "jaco_shop_data" in [v["Name"] for v in volumes], "data goes only when asked"
    types = [json.loads(line)["event"]["type"] for line in
             host.do("audit", "-o", "json").splitlines()]
    assert types[0] == "cluster_init" and types[-2:] == ["delete", "delete"]


def test_delete_with_volumes_removes_the_data(host, tmp_path):
    def volumes():
        return {v["Name"] for v in host.api.call("GET", "/volumes")["Volumes"] or []}

    (tmp_path / "compose.yaml").write_text("services: {db: {image: jaco/hello:1, volumes: [data:/data]}}\n"
                                           "volumes: {data: }\n")
    (tmp_path / "jaco.yaml").write_text("deployment: ledger\n")
    host.do("apply", str(tmp_path / "jaco.yaml"), "--wait")
    assert {"jaco_ledger_data", "jaco_shop_data"} <= volumes()
    host.do("delete", "ledger", "--volumes", "--yes")
    assert "jaco_ledger_data" not in volumes()
    assert "jaco_shop_data" in volumes(), "another deployment's"
    host.do("delete", "shop", "--volumes", "--yes")
    assert "jaco_shop_data" not in volumes(), "of what was deleted before"
    event = json.loads(host.do("audit", "-o", "json").splitlines()[-1])["event"]
    assert event["type"] == "delete" and "shop" in json.dumps(event)


# --- secrets ---

def test_a_secret_changes_without_files(host):
    """One service gets new containers, the other one a signal; the old files bring no old value back."""
    path = write_manifest(host, "vault", """services:
  web: {image: 'jaco/test:1', secrets: [key]}
  api:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c, "trap 'cat /run/secrets/key >>/heard' HUP; while :; do sleep 0.1; done"]
    secrets: [key]
secrets: {key: {file: key.txt}}
""", "deployment: vault\nacme: off\nservices: [{name: api, reload_signal: SIGHUP}]\n")
    for name in ("key", "new"):
        with open(os.path.join(os.path.dirname(path), name + ".txt"), "w", encoding="ascii") as file:
            file.write("hunter2-%s\n" % name)
    host.apply(path)
    before = ids(host, jaco__deployment="vault")

    said = host.do("secret", "set", "vault/key", os.path.join(os.path.dirname(path), "new.txt"), "--wait")
    assert "running containers get the new secrets and SIGHUP" in said, said
    after = ids(host, jaco__deployment="vault")
    assert before["vault-api-0"] == after["vault-api-0"] and before["vault-web-0"] != after["vault-web-0"]
    wait_for("the signal", lambda: host.exec(after["vault-api-0"], "/bin/cat", "/heard") == (0, "hunter2-new\n"))
    assert host.exec(after["vault-web-0"], "/bin/cat", "/run/secrets/key") == (0, "hunter2-new\n")

    said = host.do("apply", path)
    assert "secret key keeps the value from jaco secret set" in said and "up to date" in said, said
    assert ids(host, jaco__deployment="vault") == after
    history = host.do("history", "vault")
    assert "secret key changed" in history and "hunter2" not in history, history
    host.delete("vault")
