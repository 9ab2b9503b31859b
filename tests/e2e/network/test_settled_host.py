# SPDX-License-Identifier: Apache-2.0
"""A host that others have set up before: its engine's daemon.json, its networks, servers and sysctls."""
import os
import sys
import tarfile

import pytest
from conditions import advised
from lab import JACO, Host, begin, sh, wait_for, write_manifest

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")


@pytest.fixture(scope="module")
def host():
    h = Host(engine={"default-address-pools": [{"base": "10.244.0.0/16", "size": 24}], "live-restore": True,
                     "icc": False, "userland-proxy": False, "log-driver": "none", "no-new-privileges": True,
                     "default-ulimits": {"nofile": {"Name": "nofile", "Hard": 1024, "Soft": 1024}}})
    try:
        h.start()
        h.init()
        yield h
    finally:
        h.close()


def apply(host, name, networks):
    service = "  a: {image: 'jaco/test:1', networks: [%s]}\n" % ", ".join(networks)
    return write_manifest(host, name, "services:\n%snetworks: {%s}\n" % (
        service, ", ".join(n + ": {}" for n in networks)), "deployment: %s\n" % name)


def is_told(host, *words):
    said = host.do("status")
    return all(word in said for word in words) and "all is well" not in said


def is_well(host):
    return "all is well" in host.do("status")


def test_name_server_bound_to_all_addresses_is_reported(host):
    """dnsmasq, or a container that publishes port 53."""
    server = begin(*host.enter(sys.executable, "-c", "import socket; s = socket.socket(2, 2); "
                               "s.bind(('', 53)); print('bound', flush=True); input()"),
                   stdout=-1, stdin=-1, text=True)
    assert server.stdout.readline() == "bound\n"
    host.do("apply", apply(host, "second", ["three"]))
    wait_for("the address to be told", lambda: is_told(host, "another program uses 10.244.0.1:53; make it listen on"))
    assert "To do: make it listen on its own addresses only" in host.jaco("explain", "second").stdout
    server.kill()
    wait_for("all to be well", lambda: host.running("second", 1) and is_well(host))


def test_subnets_used_by_the_engine_are_skipped_and_conflicts_reported(host):
    """They are left out; one that takes what a deployment has already is named."""
    for name in ("old1", "old2"):
        host.api.call("POST", "/networks/create", {"Name": name})
    host.apply(apply(host, "first", ["one", "two"]))
    addresses = {a["address"].rsplit(".", 1)[0] for a in host.replicas("first")[0]["addresses"]}
    assert addresses == {"10.244.3", "10.244.4"}
    assert is_well(host) and "listening" in host.do("logs", "first")
    sh("ip", "-n", host.ns, "link", "add", "vpn0", "type", "bridge")
    sh("ip", "-n", host.ns, "addr", "add", "10.244.3.129/25", "dev", "vpn0")
    sh("ip", "-n", host.ns, "link", "set", "vpn0", "up")
    wait_for("the clash to be told", lambda: is_told(host, "first/", "10.244.3.128/25 on vpn0"))
    sh("ip", "-n", host.ns, "link", "del", "vpn0")
    wait_for("all to be well", lambda: is_well(host))


def test_containers_survive_an_engine_restart(host):
    before = [c["Id"] for c in host.containers(jaco__deployment="first")]
    host.stop_engine()
    host.start_engine()
    wait_for("all to be well", lambda: is_well(host))
    assert [c["Id"] for c in host.containers(jaco__deployment="first")] == before


def test_disabled_ip_forwarding_is_reported(host):
    sh(*host.enter("sysctl", "-w", "net.ipv4.ip_forward=0"))
    alarm = wait_for("the alarm", lambda: host.condition("host_setting", is_fault=True))
    assert "forwarding" in host.jaco("doctor").stdout
    sh(*host.enter(*advised(alarm, "sysctl")))
    wait_for("all to be well", lambda: is_well(host))


REMAPPED = """services:
  a:
    image: "jaco/test:1"
    volumes: [data:/data]
    secrets: [{source: key, uid: "1000", gid: "1000", mode: 0400}]
  closed:
    image: "jaco/test:1"
    user: "1000:1000"
    read_only: true
    secrets: [{source: key, uid: "1000", gid: "1000", mode: 0400}]
volumes: {data: {}}
secrets: {key: {file: ./key}}
"""


def test_userns_remap_preserves_file_ownership():
    """Files are theirs whom compose names, and an exported volume can be imported again."""
    host = Host("n2", engine={"userns-remap": "nobody:nogroup"})
    try:
        host.start()
        host.init()
        row = next(line for line in host.jaco("doctor").stdout.splitlines() if line.startswith("containers"))
        assert "the engine ran a test container" in row, " ".join(row.split())
        assert "doctor" not in str([host.api.call("GET", path) for path in ("/images/json", "/containers/json?all=1")])
        manifest = write_manifest(host, "mapped", REMAPPED, "deployment: mapped\n")
        with open(os.path.dirname(manifest) + "/key", "w") as f:
            f.write("open sesame")
        host.apply(manifest)
        for replica in ("mapped-a-0", "mapped-closed-0"):
            code, out = host.exec(replica, "sh", "-c", "stat -c %u:%g /run/secrets/key; cat /run/secrets/key")
            assert (code, out) == (0, "1000:1000\nopen sesame")
        assert host.exec("mapped-a-0", "sh", "-c", "echo x >/data/f; busybox chown 33:44 /data/f; "
                         "echo '# mine' >>/etc/resolv.conf") == (0, "")
        archive = host.dir + "/data.tar"
        sh(*host.enter("sh", "-c", '"$0" --root "$1" volume export mapped/data >"$2"', JACO, host.root, archive))
        with tarfile.open(archive) as tar:
            assert {(m.name.split("/")[-1], m.uid, m.gid) for m in tar} == {("data", 0, 0), ("f", 33, 44)}
        sh(*host.enter("sh", "-c", '"$0" --root "$1" volume import mapped/data <"$2"', JACO, host.root, archive))
        wait_for("the service", lambda: host.running("mapped/a", 1))
        wait_for("its data", lambda: host.exec(host.containers(jaco__replica_id="mapped-a-0")[0]["Id"],
                                               "stat", "-c", "%u:%g", "/data/f") == (0, "33:44\n"))
    finally:
        host.close()
