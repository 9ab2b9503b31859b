# SPDX-License-Identifier: Apache-2.0
"""As test_remedy_replicas.py, on packaged servers, for advice that needs systemd or ssh.  Tests build on each other."""
import contextlib
import itertools
import json
import os
import re
import shlex
import struct
import subprocess
import sys

import pytest

from conditions import advised, find
from lab import BUILD, IMAGES, JACO, begin, sh, wait_for
from lab_machine import Machine
from test_remedy_replicas import SINK
from test_ingress_restart import IMPORT, Network
from test_server import Fleet

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

CONFIG = "/etc/jaco/jacod.yaml"
TWO = "services: {web: {image: 'jaco/test:1', deploy: {replicas: 2, placement: {max_replicas_per_node: 1}}}}\n"
ROUTE = "deployment: two\nroutes: [{domain: two.localhost, service: web, port: 8080, tls: off}]\n"
DATA = "services: {db: {image: 'jaco/test:1', volumes: ['data:/data']}}\nvolumes: {data: {}}\n"
HOLD = """import socket, sys
held = [socket.create_connection(("127.0.0.1", 80), timeout=30) for _ in range(300)]
print("held", flush=True)
sys.stdin.read()"""


def boot(fleet, machine):
    machine.boot()
    machine.run("cat >/root/image.tar; " + IMPORT, fleet.where + "/test-1.tar")


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    with contextlib.closing(Fleet(str(tmp_path_factory.mktemp("dist")), "10.97.0.")) as made:
        subprocess.run([IMAGES, "-o", made.where, "test"], check=True)
        boot(made, made.machines[0])
        made.laptop.must("server", "add", "--package", made.where, made.targets[0])
        yield made


def look(fleet, code, **fields):
    return find(fleet.machines[0].run("jaco status -o json"), code, **fields)


def expect(fleet, code, **fields):
    return wait_for(code, lambda: look(fleet, code, **fields))


def expect_end(fleet, row):
    wait_for("the end of " + row["key"], lambda: not look(fleet, row["code"], key=row["key"]))


def follow(fleet, row, start, machine):
    machine.run(shlex.join(advised(row, start)))
    expect_end(fleet, row)


def configure(machine, line):
    machine.run("sed -i '/^%s:/d' %s; echo %s >>%s" % (line.partition(":")[0], CONFIG, shlex.quote(line), CONFIG))


def test_added_server_runs_the_replica_that_had_no_node(fleet, monkeypatch, tmp_path):
    fleet.laptop.must("apply", fleet.write("two", TWO, ROUTE), "--no-wait")
    boot(fleet, fleet.machines[1])
    row = expect(fleet, "max_per_node")
    (tmp_path / "dist").symlink_to(fleet.where)     # where it looks for the package
    monkeypatch.chdir(tmp_path)
    fleet.laptop.must(*[word.replace("HOST", fleet.targets[1]) for word in advised(row, "jaco server add")[1:]])
    expect_end(fleet, row)


def test_restart_ends_a_daemon_that_hangs(fleet):
    second = fleet.machines[1]
    pid = second.run("systemctl show -P MainPID jaco-hookd").strip()
    second.run("kill -STOP " + pid)
    follow(fleet, expect(fleet, "daemon_silent", key="daemon hookd of m2"), "systemctl restart", second)


def test_reload_sends_telemetry_to_the_corrected_endpoint(fleet):
    first = fleet.machines[0]
    configure(first, "otlp_metrics: 5s")
    configure(first, "otlp_endpoint: http://127.0.0.1:5004")
    first.run("systemctl reload jaco-hookd")
    row = expect(fleet, "daemon_fault", name="hookd")
    sink = begin(*Network(first).enter(sys.executable, "-c", SINK), stdout=subprocess.PIPE, text=True)
    assert sink.stdout.readline() == "up\n"
    configure(first, "otlp_endpoint: http://127.0.0.1:5003")
    follow(fleet, row, "systemctl reload", first)
    configure(first, "otlp_metrics: off")
    first.run("systemctl reload jaco-hookd")


def test_higher_limit_lets_the_ingress_accept_its_clients(fleet):
    """systemctl edit needs a terminal, which script(1) provides."""
    first, folder = fleet.machines[0], "/etc/systemd/system/jaco-proxyd.service.d"
    first.run("mkdir {0} && printf '[Service]\\nLimitNOFILE=200\\n' >{0}/override.conf && systemctl daemon-reload && "
              "systemctl restart jaco-proxyd".format(folder))
    clients = begin(*Network(first).enter(sys.executable, "-c", HOLD), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                    text=True)
    assert clients.stdout.readline() == "held\n"
    row = expect(fleet, "ingress_out_of_files")
    first.run("SYSTEMD_EDITOR='sed -i s/=200$/=4000/' script -qec '%s' /dev/null"
              % shlex.join(advised(row, "systemctl edit")))
    limit = "awk '/open files/ {print $4}' /proc/$(systemctl show -P MainPID jaco-proxyd)/limits"
    assert int(first.run(limit)) == 200, "the edit alone changes nothing"
    follow(fleet, row, "systemctl restart", first)
    assert int(first.run(limit)) == 4000


def test_restart_of_docker_restores_its_rules_after_a_flush(fleet):
    second = fleet.machines[1]
    second.run("docker run -d --name theirs --restart always --stop-timeout 0 jaco/test:1 && nft flush ruleset")
    follow(fleet, expect(fleet, "host_flushed", node="m2"), "systemctl restart docker", second)
    assert "MASQUERADE" in second.run("iptables -t nat -S POSTROUTING | grep docker0; docker rm -f theirs")


def test_started_docker_manages_containers_again(fleet):
    second = fleet.machines[1]
    second.run("systemctl stop docker.socket docker")
    follow(fleet, expect(fleet, "engine_unavailable", node="m2"), "systemctl start docker", second)


def test_start_ends_the_absence_of_a_node(fleet):
    second = fleet.machines[1]
    second.run("systemctl stop jaco.target")
    follow(fleet, expect(fleet, "node_absent", node="m2"), "systemctl start jaco.target", second)
    wait_for("m2", lambda: fleet.nodes()["m2"] == "ready")


def test_disabled_clone_is_no_longer_reported(fleet):
    _, second, clone = fleet.machines
    clone.boot()
    clone.run("cat >/root/jaco.deb; dpkg -i /root/jaco.deb", fleet.deb)
    with open(fleet.where + "/state.tar", "wb") as file:
        subprocess.run(second.enter("sh", "-c", "systemctl stop jaco-raftd; tar -C / -c var/lib/jaco/raftd; "
                                    "systemctl start jaco-raftd"), stdout=file, check=True)
    wait_for("m2", lambda: second.run("jaco node label m2 original=yes"))
    configure(clone, "node_name: m2")
    clone.run("tar -C / -x && systemctl enable --now jaco.target", fleet.where + "/state.tar")
    follow(fleet, expect(fleet, "node_duplicate", node="m2"), "systemctl disable", clone)
    assert fleet.nodes()["m2"] == "ready"


def listed(rows):
    return {row["node"]: (row["server"], row["daemons"]) for row in json.loads(rows)}


def test_another_administrator_finds_all_servers(fleet, tmp_path):
    other = fleet.laptop.enter("HOME=%s" % tmp_path, JACO)
    sh(*other, "context", "add", "prod", "--server", "ssh://" + fleet.targets[1])
    assert listed(sh(*other, "server", "list", "-o", "json")) == {
        "m1": (fleet.targets[0], "active"), "m2": (fleet.targets[1], "active")}
    assert len(json.loads(sh(*other, "context", "list", "-o", "json"))[0]["servers"]) == 2


def test_member_without_a_context_finds_all_servers(fleet):
    second = fleet.machines[1]
    second.run("cat >/root/.ssh/id_ed25519; chmod 600 /root/.ssh/id_ed25519; "
               "echo StrictHostKeyChecking accept-new >/root/.ssh/config", fleet.laptop.dir + "/key")
    assert sorted(second.run("jaco server exec -- hostname").split()[1::2]) == ["m1", "m2"]


def test_second_reboot_is_refused_until_the_first_one_is_killed(fleet):
    first = begin(*fleet.laptop.enter(JACO, "server", "reboot", "--on", "m2", "--run", "echo busy; sleep 600"),
                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    assert any(line.endswith("busy\n") for line in first.stdout)
    assert look(fleet, "cordoned", key="handover of m2")
    for command in (["reboot", "--on", "m1", "--if-needed"], ["update"], ["reboot", "--dry-run"]):
        status, said = fleet.laptop.jaco("server", *command)
        assert status != 0 and "jaco server reboot is running, from 10.97.0.100" in said, said
    first.kill()
    first.wait()
    wait_for("the release", lambda: "needs no reboot" in fleet.laptop.must("server", "reboot", "--if-needed"))
    wait_for("m2", lambda: fleet.nodes()["m2"] == "ready")


def test_update_restarts_the_daemons_that_use_a_replaced_library(fleet):
    second = fleet.machines[1]
    renew = "for f in /usr/lib/*/libssl.so.3; do cp $f $f.new; mv $f.new $f; done"
    second.run("rm -rf /etc/apt/sources.list.d/*; : >/etc/apt/sources.list; " + renew)
    assert "jaco-proxyd" in fleet.laptop.must("server", "update", "--on", "m2", "--dry-run")
    assert "restarted for new libraries" in fleet.laptop.must("server", "update", "--on", "m2")
    assert "deleted" not in second.run("grep libssl /proc/$(systemctl show -P MainPID jaco-proxyd)/maps")
    assert "new libraries" not in fleet.laptop.must("server", "update", "--on", "m2")


def test_primaries_are_spread_again_after_each_server_has_handed_over(fleet):
    def primaries():
        rows = json.loads(fleet.laptop.must("status", "-o", "json"))["standbys"]
        return sorted(row["primary"] for row in rows if row["state"] == "current")
    compose = json.dumps({"services": {name: {"image": "jaco/test:1", "volumes": [name + ":/data"]} for name in "ab"},
                          "volumes": {"a": {}, "b": {}}})
    overlay = "deployment: pair\nservices: [{name: a, standby: true}, {name: b, standby: true}]\n"
    fleet.laptop.must("apply", fleet.write("pair", compose, overlay), "--wait")
    wait_for("the standbys", lambda: primaries() == ["m1", "m2"])
    said = fleet.laptop.must("server", "reboot", "--run", "true", "--if-needed")
    assert said.count("will pause") == 2 and said.count("is now on") == 1, said
    wait_for("the same spread", lambda: primaries() == ["m1", "m2"])
    fleet.laptop.must("delete", "pair", "--volumes", "--yes", "--wait")


def test_shutdown_stops_a_vpn_after_the_handover(fleet):
    first = fleet.machines[0]
    first.run("cd /run/systemd/system; printf '[Service]\\nExecStart=true\\n' | "
              "tee wg-quick@.service tailscaled.service; systemctl daemon-reload")
    for unit in ("wg-quick@wg0", "tailscaled"):
        assert "jaco.handover.service" in first.run("systemctl show -p Before " + unit)


def advice_for_lost_node(fleet, start):
    """It comes after five minutes.  Without hookd, the command makes the report, by its own clock.  That also skips
    the seconds in which the mesh still hears the node."""
    def find_silent():
        row = find(sh(*fleet.laptop.enter("LD_PRELOAD=%s/tests/tools/libclock-shift.so" % BUILD, "SHIFT=" + shift, JACO,
                                          "status", "-o", "json")), "node_unreachable")
        return "cluster port" not in row.get("cause", "") and row
    first, shift = fleet.machines[0], fleet.where + "/shift"
    expect(fleet, "node_unreachable")
    with open(shift, "wb") as file:
        file.write(struct.pack("l", 360))
    first.run("systemctl stop jaco-hookd")
    row = wait_for("its silence in the mesh", find_silent)
    first.run("systemctl start jaco-hookd")
    return advised(row, start)[1:]


def test_lost_server_is_replaced(fleet):
    """By a machine with its name and address, but another host key."""
    old = fleet.machines[1]
    overlay = "deployment: books\nservices: [{name: db, placement: hosts, hosts: [m2], rollout: {monitor: 0s}}]\n"
    fleet.laptop.must("apply", fleet.write("books", DATA, overlay), "--wait")
    configure(old, "revision_history: 7")
    configure(old, "otlp_endpoint: http://user:secret@127.0.0.1:5003")
    old.run("systemctl restart jaco-raftd")
    wait_for("its settings", lambda: "revision_history" in fleet.laptop.must("cluster", "status", "-o", "json"))
    status, said = fleet.laptop.jaco("server", "replace", "--yes", "m2", fleet.targets[1])
    assert status != 0 and "m2 still runs" in said, said
    sh("ip", "-n", fleet.wire.ns, "link", "del", old.name)
    old.close()
    advice = advice_for_lost_node(fleet, "jaco server replace")
    new = fleet.machines[1] = Machine(fleet.wire, old.name, old.address, fleet.laptop.key)
    boot(fleet, new)
    new.run("rm /etc/ssh/ssh_host_*; ssh-keygen -A; systemctl restart ssh")
    command = [word.replace("root@HOST", fleet.targets[1]) for word in advice] + ["--yes", "--package", fleet.where]
    status, said = fleet.laptop.jaco("server", "replace", "--yes", "m2", fleet.targets[0])
    assert status != 0 and "already a member" in said, said
    hint = wait_for("the hint", lambda: re.findall("run: (ssh-keygen .*)", fleet.laptop.jaco(*command)[1]))
    sh("sh", "-c", hint[0])
    new.run("ip rule add ipproto tcp dport 7001 prohibit")
    status, said = fleet.laptop.jaco(*command)
    assert status != 0 and "cannot reach the cluster" in said and "m2" in fleet.nodes(), said
    new.run("ip rule del ipproto tcp dport 7001 prohibit")
    killed = begin(*fleet.laptop.enter(JACO, *command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    said = "".join(itertools.takewhile(lambda line: "has joined" not in line, killed.stdout))
    killed.kill()
    killed.wait()
    rest = advised(expect(fleet, "replace_unfinished"), "jaco server replace")[1:]
    said += fleet.laptop.must(*rest, "--package", fleet.where)
    assert "\notlp_endpoint:\n" in said and "secret@" not in said and "DNS records" not in said, said
    assert "jaco start books/" in said, said
    assert new.run("grep '^revision_history\\|^otlp' " + CONFIG) == 'revision_history: "7"\n'
    nodes = json.loads(fleet.laptop.must("get", "nodes", "-o", "json"))
    assert [(row["state"], row.get("labels")) for row in nodes] == [("ready", None), ("ready", {"original": "yes"})]
    assert listed(fleet.laptop.must("server", "list", "-o", "json"))["m2"] == (fleet.targets[1], "active")


def test_removed_node_leaves_the_list_of_servers(fleet):
    sh("ip", "-n", fleet.machines[1].ns, "link", "set", "eth0", "down")
    fleet.laptop.must(*advice_for_lost_node(fleet, "jaco node remove"))
    assert list(fleet.nodes()) == ["m1"]
    assert list(listed(fleet.laptop.must("server", "list", "-o", "json"))) == ["m1"]


def test_reload_gives_the_public_zone_an_address(fleet):
    first = fleet.machines[0]
    fleet.laptop.jaco("cluster", "domain", "edge.example.com")
    row = expect(fleet, "domain_no_address")
    configure(first, "dns: {public_addresses: [%s]}" % first.address)
    follow(fleet, row, "systemctl reload", first)


def test_started_podman_manages_containers_again(fleet):
    first = fleet.machines[0]
    first.run("mkdir -p /var/lib/containers && mount -t tmpfs none /var/lib/containers")    # the root is an overlay
    first.run("""printf '[storage]\\ndriver = "vfs"\\nrunroot = "/run/containers/storage"\\n'"""
              """'graphroot = "/var/lib/containers/storage"\\n' >/etc/containers/storage.conf""")
    configure(first, "engine: podman")
    first.run("systemctl stop podman.socket; systemctl restart jaco-runtimed")
    follow(fleet, expect(fleet, "engine_unavailable", node="m1"), "systemctl start podman", first)
    wait_for("m1", lambda: fleet.nodes()["m1"] == "ready")
