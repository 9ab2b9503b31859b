# SPDX-License-Identifier: Apache-2.0
"""jaco-runtimed against a real Podman: the claims of test_runtimed.py in which engines could differ, and
a node of real daemons whose containers stand behind netavark's rules beside ours."""
import hashlib
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
import threading
from ipaddress import ip_address

import pytest

from fake_raftd import FakeRaftd
from lab_daemon import BUILD, Daemon
from lab_podman import Podman
from lab_runtimed import CLUSTER, WEB, Lab, lab  # noqa: F401 - the fixture
from test_runtimed_care import (  # noqa: F401 - tests
    test_exec_forwards_streams_and_copies_files,
    test_volume_is_exported_and_imported_into_another,
)
from test_runtimed_follow import following
from test_runtimed import (  # noqa: F401 - tests
    test_a_container_has_ipv6_if_its_network_does,
    test_a_killed_container_is_back_with_its_address,
    test_files_volumes_and_two_networks,
    test_logs_are_streamed,
    test_new_secrets_reach_a_running_container_with_a_signal,
    test_sealed_secrets_come_once_and_stay_in_memory,
    test_strangers_are_left_alone_and_removed_replicas_go,
    test_the_dead_at_once_and_the_slow_are_stopped_alike,
)
from waiting import wait_for

pytestmark = [pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine"),
              pytest.mark.skipif(not shutil.which("podman"), reason="needs podman")]

REMOTE = "10.203.9.2"       # a container of shop on another node
POOL6 = str(ip_address((0xfd << 120) + (int(hashlib.sha256(CLUSTER.encode()).hexdigest()[:10], 16) << 80)))
REMOTE6 = POOL6 + "acb:902"


@pytest.fixture(scope="module")
def engine():
    made = Podman()
    try:
        yield made
    finally:
        made.close()


def run(*argv, check=True):
    return subprocess.run(argv, check=check, capture_output=True, text=True)


def test_a_record_becomes_a_container_as_specified_by_podman(lab):
    """It becomes healthy only if the empty entrypoint clears that of the image."""
    lab.apply(WEB + "    entrypoint: []\n    command: [/bin/kit, http]\n")
    seen = lab.wait_healthy(lab.want("web", 1))
    c = lab.api.inspect("shop-web-1")
    assert c["Id"] == seen["container_id"] and c["Config"]["Labels"]["jaco.spec_hash"] == "hash-1"
    assert c["HostConfig"]["Dns"] == ["10.203.0.1"]
    assert not any((c["HostConfig"]["PortBindings"] or {}).values())
    net = lab.api.networks()["jaco_shop__default"]
    assert net["Labels"]["jaco.bridge"] in run("ip", "-n", lab.engine.name, "link").stdout
    assert net["IPAM"]["Config"][0] == {"Subnet": "10.203.0.0/24", "Gateway": "10.203.0.1"}
    address = c["NetworkSettings"]["Networks"]["jaco_shop__default"]["IPAddress"]
    assert seen["addresses"] == [{"network": "_default", "address": address}]
    # the network is taken as it is when another container joins it, and by the next runtimed
    lab.runtimed.kill()
    lab.runtimed.start()
    lab.wait_healthy(lab.want("web", 2))
    assert lab.runtimed.log().count("network created") == 1 and "network recreated" not in lab.runtimed.log()


@pytest.mark.parametrize("repository, policy, code", [
    ("127.0.0.1:1/other", "missing", "image_pull_failed"),
    ("crm/web", "never", "image_not_found"),    # Podman 5 matches only the end of a name
    ("jaco.local/crm/web", "never", None), ("jaco/test", "never", None)])
def test_digest_finds_no_image_of_another_repository(lab, repository, policy, code):
    lab.api.call("POST", "/images/jaco/test:1/tag?repo=jaco.local/crm/web&tag=1")
    try:
        image = repository + "@" + lab.api.call("GET", "/images/jaco/test:1/json")["RepoDigests"][0].partition("@")[2]
        lab.apply(WEB.replace("jaco/test:1", image) + "    pull_policy: %s\n" % policy)
        seen = lab.wait_told(lab.want("web", image=image),
                             lambda gen: gen.get("healthy") or gen.get("code", "").startswith("image_"), "ends")
        assert (seen.get("code") or None) == code, seen
    finally:
        lab.api.call("POST", "/v4.0.0/libpod/images/jaco/test:1/untag?repo=jaco.local/crm/web&tag=1")


def test_pinned_image_without_a_repository_is_found(lab):
    """As after a copy from another node."""
    docker = ["docker", "-H", "unix://" + lab.engine.socket]
    made = run(*docker, "create", "jaco/test:1").stdout.strip()
    image = lab.api.call("POST", "/v4.0.0/libpod/commit?format=docker&container=" + made)["Id"]
    run(*docker, "rm", made)
    found = lab.api.call("GET", "/v4.0.0/libpod/images/%s/json" % image)
    pin = "127.0.0.1:1/web@" + found["Digest"]
    assert not found["RepoDigests"]
    if "Id" not in lab.api.call("GET", "/images/%s/json" % pin, ok=(200, 404)):
        return      # Podman 5 does not find it either
    lab.apply(WEB)
    seen = lab.wait_healthy(lab.want("web", content=pin))
    assert lab.api.inspect(seen["container_id"])["Image"].endswith(found["Id"])


def test_missing_bind_source_is_not_created_if_the_file_forbids_it(lab):
    with tempfile.TemporaryDirectory(dir="/run") as parent:     # runtimed does not judge /tmp
        source = parent + "/disk"
        lab.apply(WEB + "    volumes: [{type: bind, source: %s, target: /x, bind: {create_host_path: false}}]\n" % source)
        rid = lab.want("web")
        lab.wait(lambda: os.path.exists(source) or source in (lab.seen(rid) or {}).get("message", ""), "the error")
        assert not os.path.exists(source)
        os.mkdir(source)
        lab.wait_healthy(rid)


def test_a_check_that_podman_calls_unhealthy_is_no_success(lab):
    """Run by hand, as there is no systemd here whose timers would."""
    lab.apply(WEB + "    healthcheck:\n      test: [CMD, /bin/kit, probe, http, localhost, '8080', /health]\n"
                    "      interval: 1h\n      retries: 1\n")
    rid = lab.want("web")
    lab.wait_healthy(rid)   # asked by runtimed itself

    def check():
        run(*lab.engine.argv(), "healthcheck", "run", lab.seen(rid)["container_id"], check=False)
    told = len(lab.history(rid))
    lab.get(rid, "/unhealthy")
    check()
    sick = lab.wait_told(rid, lambda g: not g.get("healthy"), "is out of service", since=told)
    assert sick["state"] == "degraded" and sick["code"] == "health_gate_failed"


def test_follow_tag_reports_the_error_of_the_registry_and_not_of_podman(lab):
    """The registry has no HEAD, and Podman cannot query it instead."""
    with following(lab, lab.engine.socket, "GET") as rid:
        lab.wait(lambda: "HTTP status 501" in lab.seen(rid).get("not_followed", ""), "the reason is published")


class Node(Lab):
    """ipamd, fwd-nft, dnsd and runtimed, all real; raftd and meshd are the test: another node of shop is
    a namespace behind a veth pair that is called as the mesh is."""

    def serve(self):
        self.raftd = FakeRaftd(self.root + "/run", "n1", self.store, roles=("ipamd", "imaged", "runtimed", "fwd",
                                                                              "fwd-nft", "dnsd"))

    def applied(self, firewall, dns=None):
        """Told by the daemons themselves."""
        self.other = self.engine.name + "o"
        run("ip", "netns", "add", self.other)
        run("ip", "-n", self.engine.name, "link", "add", "wg-jaco", "type", "veth", "peer", "name", "eth0",
            "netns", self.other)
        run("ip", "-n", self.engine.name, "addr", "add", "10.203.255.1/32", "dev", "wg-jaco")
        run("ip", "-n", self.engine.name, "link", "set", "wg-jaco", "up")
        run("ip", "-n", self.engine.name, "route", "add", "10.203.9.0/24", "dev", "wg-jaco")
        run("ip", "-n", self.engine.name, "route", "add", POOL6 + "acb:900/120", "dev", "wg-jaco")
        run("ip", "-n", self.other, "addr", "add", REMOTE6 + "/128", "dev", "eth0", "nodad")
        run("ip", "-n", self.other, "addr", "add", REMOTE + "/32", "dev", "eth0")
        run("ip", "-n", self.other, "link", "set", "eth0", "up")
        run("ip", "-n", self.other, "route", "add", "10.203.0.0/16", "dev", "eth0")
        self.store.put("/node/n2", {"host": "n2", "raft_id": 2, "intent": "active", "mesh_addr": "10.203.255.2"})
        self.store.put("/subnet/shop/_default/n2", {
            "deployment": "shop", "network": "_default", "host": "n2", "cidr": "10.203.9.0/24",
            "gateway": "10.203.9.1", "bridge": "jaco-0000-0000", "scope": 1, "cidr6": POOL6 + "acb:900/120"})
        for name in ("fwd-nft", "dnsd"):
            config = "node_name: n1\nipam_pool: 10.203.0.0/16\nengine_socket: %s\n" % self.engine.socket
            self.others.append(Daemon(name, self.root, config, netns=self.engine.name).start())

    def names(self, deployment, *services):
        """What raftd writes beside an apply, for dnsd."""
        key = "/deployment/" + deployment
        self.store.put(key, dict(self.store.get(key), services=[
            {"name": name, "spec_hash": "x", "replicas": 1, "placement": "spread",
             "networks": [{"name": "_default", "aliases": []}]} for name in services]))

    def probe(self, rid, *words):
        return run("docker", "-H", "unix://" + self.engine.socket, "exec", rid, "/bin/kit", "probe", *words,
                   check=False).stdout.strip()

    def close(self):
        for other in self.others:
            other.kill()
        self.others = []
        super().close()
        run("ip", "-n", self.engine.name, "link", "del", "wg-jaco")     # it would outlive the namespace for a moment
        run("ip", "netns", "del", self.other)


def listen(netns, found):
    """One datagram that arrives there on port 9999: from whom."""
    code = ("import socket\ns=socket.socket(socket.AF_INET6,socket.SOCK_DGRAM)\ns.bind(('::',9999))\n"
            "print('up',flush=True)\ns.settimeout(60)\nprint(s.recvfrom(64)[1][0],flush=True)\n")
    child = subprocess.Popen(["nsenter", "--net=/run/netns/" + netns, "/usr/bin/python3", "-c", code],
                             stdout=subprocess.PIPE, text=True)
    assert child.stdout.readline() == "up\n"
    thread = threading.Thread(target=lambda: found.append(child.communicate()[0].strip().replace("::ffff:", "")),
                              daemon=True)
    thread.start()
    return thread


def test_names_and_isolation_beside_netavark(engine, tmp_path):
    node = Node(engine, tmp_path)
    try:
        node.apply(WEB + "  api:\n    image: jaco/test:1\n    expose: ['8080']\n")
        node.apply(WEB, deployment="blog")
        shop = node.store.get("/deployment/shop")
        node.store.put("/deployment/shop", dict(shop, networks=[{"name": "_default", "ipv6": True}]))
        node.names("shop", "web", "api")
        node.names("blog", "web")
        for args in (("web",), ("api",)):
            node.wait_healthy(node.want(*args), 60)
        node.wait_healthy(node.want("web", deployment="blog"), 60)
        address = {rid: node.seen(rid)["addresses"][0]["address"]
                   for rid in ("shop-web-0", "shop-api-0", "blog-web-0")}
        # by name in the own scope
        node.runtimed.wait(lambda: '"replica":"shop-api-0"' in node.probe("shop-web-0", "http", "api", "8080", "/"),
                           60, "the neighbour answers by name")
        # by address and by name in another
        for rid, other in (("blog-web-0", "shop-api-0"), ("shop-web-0", "blog-web-0")):
            assert node.probe(rid, "tcp", address[other], "8080").startswith("failed")
        assert node.probe("blog-web-0", "dns", "api") == "rcode 3"
        # a container of another node sees who asks it, not the node: netavark would masquerade
        rules = run("nsenter", "--net=/run/netns/" + engine.name, "nft", "list", "ruleset").stdout
        # in the chain of iptables, or since netavark 1.10 in its own
        assert re.search('chain POSTROUTING {[^}]*"wg-jaco"[^}]*jaco: mesh', rules), rules
        found, own = [], node.seen("shop-web-0")["addresses"][0]
        for to in (REMOTE, REMOTE6):
            thread = listen(node.other, found)
            run("nsenter", "-t", str(node.api.inspect("shop-web-0")["State"]["Pid"]), "-n", "/usr/bin/python3", "-c",
                "import socket,sys\nsocket.socket(%d,socket.SOCK_DGRAM).sendto(b'x',('%s',9999))" % (
                    socket.AF_INET6 if ":" in to else socket.AF_INET, to))
            thread.join(70)
        assert found == [own["address"], own["address6"]]
        # and netavark takes its own rules away without ours
        for service in ("web", "api"):
            node.unwant(service)
        node.unwant("web", deployment="blog")
        node.wait(lambda: not node.store.keys("/obs/replica/"), "all is removed", 60)
    finally:
        node.close()


PROJECT = """version: "3"
services:
  db:
    image: jaco/test:1
    restart: always
    environment: {MODE: a}
    volumes: ["data:/data"]
volumes: {data: {}}
"""


def test_a_project_of_podman_is_imported(engine, tmp_path):
    """With the command podman alone, whose version 4 knows neither labels in a list nor another restart policy."""
    (tmp_path / "bin").mkdir()
    podman = tmp_path / "bin" / "podman"
    podman.write_text("#!/bin/sh\nPATH=%s exec %s \"$@\"\n" % (shlex.quote(os.environ["PATH"]), shlex.join(engine.argv())))
    podman.chmod(0o755)
    (tmp_path / "j").mkdir()
    (tmp_path / "j" / "jacod.yaml").write_text(     # the sockets of wireguard-go are shared by all namespaces
        "node_name: n1\nengine_socket: %s\nwg_interface: %s\n" % (engine.socket, engine.name))
    (tmp_path / "compose.yaml").write_text(PROJECT)
    env = dict(os.environ, PATH=str(tmp_path / "bin") + ":/usr/sbin:/usr/bin:/sbin:/bin", DOCKER_HOST="unix:///none")
    inside = ("nsenter", "--net=/run/netns/" + engine.name)
    jaco = (*inside, os.path.join(BUILD, "cli", "jaco"), "--root", str(tmp_path / "j"))

    def say(*argv):
        return subprocess.run(argv, env=env, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=120, check=False)

    with open(tmp_path / "log", "w") as log:
        node = subprocess.Popen([*jaco, "supervise"], stdout=log, stderr=log)
    try:
        wait_for("the start", lambda: say(*jaco, "cluster", "status").returncode == 0, 120, pause=0.1, process=node,
                 log=(tmp_path / "log").read_text)
        made = say(*jaco, "cluster", "init", "--no-systemd-enable")
        assert made.returncode == 0, made.stderr
        up = ("docker-compose", "-H", "unix://" + engine.socket, "-p", "old", "-f", str(tmp_path / "compose.yaml"),
              "up", "-d")
        run(*up)
        run("docker", "-H", "unix://" + engine.socket, "exec", "old_db_1", "sh", "-c", "echo kept > /data/note")
        assert "jaco import old" in say(*jaco, "import").stdout
        # Debian enables podman-restart.service, and its Podman cannot change the policy of a container.
        assert "with restart: on-failure" in say(*jaco, "import", "old", "--yes", "--wait").stderr
        (tmp_path / "compose.yaml").write_text(PROJECT.replace("always", "on-failure"))
        run(*up)
        done = say(*jaco, "import", "old", "--yes", "--wait")
        assert done.returncode == 0, done.stdout + done.stderr
        assert "run: podman rm old_db_1" in done.stdout
        assert say(*jaco, "exec", "old/db", "--", "cat", "/data/note").stdout == "kept\n"
        assert say(*jaco, "delete", "old", "--yes", "--wait").returncode == 0
    finally:
        node.terminate()
        node.wait()
