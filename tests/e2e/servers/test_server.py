# SPDX-License-Identifier: Apache-2.0
"""jaco server: from machines with nothing but sshd to a cluster and back.  Only the first machine has IPv4.  The tests
build on each other."""
import contextlib
import json
import os
import pty
import re
import subprocess

import pytest

from lab import JACO, sh, wait_for
from lab_cluster import Wire
from lab_engine import Engine
from lab_machine import Laptop, Machine, package

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

NET = "2001:db8:a::"
NO_BRACKETS = str.maketrans("", "", "[]")
COMPOSE = "services:\n  web:\n    image: jaco/test:1\n    expose: ['8080']\n    ports: ['9000:8080']\n"
OVERLAY = """deployment: hello
services: [{name: web, replicas: 3}]
routes:
  - {domain: hello.localhost, service: web, port: 8080, tls: off, allow: ["%s/64"]}
  - {domain: closed.localhost, service: web, port: 8080, tls: off, allow: ["fd00::/8", 0.0.0.0/0]}
  - {domain: open.localhost, service: web, port: 8080, tls: off}  # or the published port would bypass allow
""" % NET

FAR = """services:
  web: {image: "jaco/far:1"}
  db: {image: "jaco/test:1", volumes: ["data:/data"]}
volumes: {data: {}}
"""
FAR_OVERLAY = """deployment: far
services: [{name: web, placement: global}, {name: db}]
"""


class Fleet:
    def __init__(self, where, net):
        self.wire = Wire()
        self.laptop = Laptop(self.wire, net + "100")
        self.where = where
        self.deb = package(where, "1.0+1")
        self.machines = [Machine(self.wire, "m%d" % i, net + str(i), self.laptop.key) for i in (1, 2, 3)]
        self.targets = ["root@" + m.address for m in self.machines]

    def nodes(self):
        return {n["host"]: n["state"] for n in json.loads(self.laptop.must("get", "nodes", "-o", "json"))}

    @contextlib.contextmanager
    def local_engine(self):
        """The laptop gets an engine with the image jaco/test:1."""
        with contextlib.closing(Engine()) as engine:
            self.laptop.engine = engine.socket
            yield

    def write(self, name, compose, overlay):
        """Returns the path of its jaco.yaml."""
        folder = "%s/%s" % (self.where, name)
        os.mkdir(folder)
        for file, text in (("compose.yaml", compose), ("jaco.yaml", overlay)):
            with open(folder + "/" + file, "w") as f:
                f.write(text)
        return folder + "/jaco.yaml"

    def close(self):
        for thing in self.machines + [self.laptop, self.wire]:
            thing.close()


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    made = Fleet(str(tmp_path_factory.mktemp("dist")), NET)
    try:
        # it would prefer IPv4, but the other servers have none
        sh("ip", "-n", made.machines[0].ns, "addr", "add", "10.98.0.1/24", "dev", "eth0")
        for machine in made.machines:
            sh("ip", "-n", machine.ns, "-6", "route", "del", "default")
        made.wire.advertise()
        for machine in made.machines[:2]:
            machine.boot()
        made.targets[1] = "root@[%s]" % made.machines[1].address
        yield made
    finally:
        made.close()


def get(fleet, machine, domain="hello.localhost", port=80):
    """Returns the HTTP status."""
    r = subprocess.run(fleet.laptop.enter("curl", "-s", "-m", "10", "-w", "%{http_code}", "-H", "Host: " + domain,
                                          "http://[%s]:%d/" % (machine.address, port)), capture_output=True, text=True)
    return r.stdout[-3:]


def verdicts(fleet):
    return {row["verdict"] for row in json.loads(fleet.laptop.must("mesh", "-o", "json"))}


def votes(said):
    """The column VOTER of the table of nodes."""
    return [line.split()[2] for line in said.splitlines() if line.split()[1:2] == ["READY"]]


def test_server_add_can_be_repeated_after_one_server_was_down(fleet):
    add = ("server", "add", "--package", fleet.where) + tuple(fleet.targets)
    status, said = fleet.laptop.jaco(*add)
    assert status != 0 and "1 of 3 servers failed" in said
    assert [line.split()[0] for line in said.splitlines() if "FAILED" in line] == [fleet.targets[2]]
    assert fleet.nodes() == {"m1": "ready", "m2": "ready"}
    assert votes(said) == ["yes", "no"] and "Not every server votes" in said, said
    fleet.machines[2].boot()
    said = fleet.laptop.must(*add)
    assert votes(said) == ["yes"] * 3 and "Not every server votes" not in said, said
    assert [line.split()[0] for line in said.splitlines() if "installing" in line] == [fleet.targets[2]]
    assert fleet.nodes() == {"m1": "ready", "m2": "ready", "m3": "ready"}
    members = json.loads(fleet.laptop.must("cluster", "status", "-o", "json"))["members"]
    assert [m["peer_addr"] for m in members] == ["[%s%d]:7001" % (NET, i) for i in (1, 2, 3)]
    assert fleet.machines[0].run("cat /etc/sysctl.d/60-jaco-eth0.conf") == "net/ipv6/conf/eth0/accept_ra = 2\n"


def test_adding_reports_servers_that_cannot_reach_each_other(fleet):
    """As where a provider's firewall blocks WireGuard.  The server is known, with brackets around its address."""
    last = fleet.machines[2]
    last.run("nft 'table inet provider { chain in { type filter hook input priority -300; udp dport 51820 drop; }; }'")
    wait_for("the mesh to break", lambda: "lost" in verdicts(fleet))
    status, said = fleet.laptop.jaco("server", "add", "--package", fleet.where, "root@%s2" % NET)
    last.run("nft delete table inet provider")
    assert status != 0 and "problems: " in said and "port 51820" in said and "`jaco mesh`" in said, said
    assert "installing" not in said and "the same server" not in said, said
    wait_for("the mesh to return", lambda: verdicts(fleet) <= {"ok", "lossy"})


def test_commands_work_from_the_laptop(fleet):
    rows = json.loads(fleet.laptop.must("server", "list", "-o", "json"))
    assert [(r["server"].translate(NO_BRACKETS), r["node"], r["daemons"]) for r in rows] == [
        ("root@%s%d" % (NET, i), "m%d" % i, "active") for i in (1, 2, 3)]
    said = fleet.laptop.must("server", "exec", "--", "hostname")
    assert sorted(said.split()[1::2]) == ["m1", "m2", "m3"]
    said = fleet.laptop.must("server", "exec", "--on", "root@[%s1]" % NET, "--on", "root@%s2" % NET, "--", "hostname")
    assert sorted(said.split()[1::2]) == ["m1", "m2"]
    said = fleet.laptop.must("server", "exec", "--on", fleet.targets[1], "--", "hostname")
    assert said.translate(NO_BRACKETS).split() == ["root@%s2" % NET, "m2"]
    assert fleet.laptop.must("server", "exec", "--on", "m2", "--on", fleet.targets[1], "--", "hostname") == said
    fleet.machines[1].run("systemctl stop jaco-raftd")
    try:
        assert fleet.laptop.must("server", "exec", "--on", "m2", "--", "hostname") == said
        status, said = fleet.laptop.jaco("server", "remove", "m4", "--yes")
        assert status != 0 and "there is no server m4" in said, said
    finally:
        fleet.machines[1].run("systemctl start jaco-raftd")


def test_a_user_whose_sudo_needs_a_password_types_it_once(fleet):
    def type_password(*words):
        master, slave = pty.openpty()
        with subprocess.Popen(fleet.laptop.enter(JACO, "--context", "ann", *words), stdin=slave, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as child:
            prompt = "sudo password for %s: " % hosts[0]
            assert child.stdout.read(len(prompt)) == prompt
            os.write(master, b"open sesame\n")
            try:
                said = child.communicate(timeout=120)[0]
            finally:
                child.kill()    # it may wait at a second prompt
        os.close(master)
        os.close(slave)
        assert child.returncode == 0 and "password" not in said, said
        return said

    hosts = ["ann@" + machine.address for machine in fleet.machines]
    for machine in fleet.machines:
        machine.run("useradd -m -G sudo ann && cp -r /root/.ssh ~ann && chown -R ann ~ann && "
                    "echo 'ann:open sesame' | chpasswd")
    current = fleet.laptop.dir + "/.config/jaco/contexts.yaml"
    sh("cp", "-p", current, current + ".kept")
    try:
        fleet.laptop.must("context", "add", "ann", *["--server=ssh://" + host for host in hosts])
        assert "in a terminal" in fleet.laptop.jaco("--context", "ann", "server", "exec", "--", "true")[1]
        assert type_password("server", "exec", "--", "echo $SUDO_USER:$(id -u):$(cat)").count("ann:0:\n") == 3
        assert type_password("server", "reboot", "--if-needed").count("needs no reboot") == 3
        assert "m3" in type_password("get", "nodes")
        assert type_password("server", "key", "add", "anna", fleet.laptop.dir + "/key.pub").count("named anna") == 3
        assert type_password("server", "exec", "--", "echo is:$JACO_LOGIN").count("is:anna") == 3
        assert fleet.machines[0].run("stat -c %U $(grep -l anna /root/.ssh/auth* ~ann/.ssh/auth*)") == "ann\n"
    finally:
        os.rename(current + ".kept", current)
    assert "sesame" not in fleet.machines[0].run("journalctl -o cat")


def test_commands_wait_for_a_raftd_that_restarts_but_not_for_a_stopped_one(fleet):
    """An upgrade restarts raftd twice."""
    machine = fleet.machines[0]
    slow = "/run/systemd/system/jaco-raftd.service.d"
    machine.run("mkdir %s; printf '[Service]\\nExecStartPre=/bin/sleep 2\\n' >%s/slow.conf; systemctl daemon-reload"
                % (slow, slow))
    try:
        for command in ("jaco cluster status", "jaco dial-stdio </dev/null"):
            machine.run("systemctl restart --no-block jaco-raftd; "
                        "until systemctl show -p SubState jaco-raftd | grep -q start-pre; do sleep 0.05; done; " +
                        command)
        warnings = "journalctl -u 'jaco-*' -o cat | grep -c 'raftd is not responding;' || true"
        assert machine.run(warnings).strip() == "0"
        assert "raftd is not responding" in machine.run("systemctl stop jaco-raftd; timeout 7 jaco status 2>&1; "
                                                        "[ $? = 69 ]")
        wait_for("the daemons' warning", lambda: machine.run(warnings).strip() != "0")
    finally:
        machine.run("rm -r %s; systemctl daemon-reload; systemctl start jaco-raftd" % slow)
    wait_for("m1 in the cluster", lambda: set(fleet.nodes().values()) == {"ready"})


def test_server_push_sends_a_local_image_to_servers_that_lack_it(fleet):
    """Who has it already is left alone."""
    with fleet.local_engine():
        assert fleet.laptop.must("server", "push", "jaco/test:1").count("got jaco/test:1") == 3
        assert fleet.laptop.must("server", "push", "jaco/test:1").count("has jaco/test:1") == 3
        status, said = fleet.laptop.jaco("server", "push", "jaco/no-such:1")
    assert status != 0 and "no container engine on this machine has image jaco/no-such:1" in said


def test_application_is_served_by_every_node(fleet):
    """Nodes without a replica serve it too, and only to the networks in `allow`."""
    fleet.laptop.must("apply", fleet.write("hello", COMPOSE, OVERLAY), "--wait")
    for machine in fleet.machines:
        for _ in range(3):
            wait_for("the page", lambda: get(fleet, machine) == "200")
        assert get(fleet, machine, "closed.localhost") == "403"
        assert get(fleet, machine, port=9000) == "200"
        assert "GlobalIPv6Address\": \"fd" in machine.run("docker inspect $(docker ps -q)")
        assert "proto ra" in machine.run("ip -6 route show default"), "forwarding does not take the route away"


def test_ssh_and_metrics_are_served_at_management_addresses(fleet):
    first, second = fleet.machines[:2]
    addresses = {row["to"]: row["address6"] for row in json.loads(fleet.laptop.must("mesh", "-o", "json"))}
    assert len(set(addresses.values())) == 3 and addresses["m2"] in fleet.laptop.must("mesh")
    assert first.run("ssh-keyscan -T 60 -t ed25519 " + addresses["m2"]).split()[1] == "ssh-ed25519"
    second.run("echo 'metrics_addr: \"[%s]:7002\"' >>/etc/jaco/jacod.yaml && systemctl restart jaco-raftd"
               % addresses["m2"])
    url = "http://[%s]:7002/metrics" % addresses["m2"]
    wait_for("the metrics", lambda: "jaco_" in first.run("curl -sf -m 10 " + url))
    for machine in (first, second):
        pid = machine.run("docker inspect -f '{{.State.Pid}}' $(docker ps -q)").split()[0]
        assert machine.run("nsenter -t %s -n curl -s -m 1 %s; echo $?" % (pid, url)) == "28\n", "a timeout"


def test_images_and_volumes_are_transferred_between_servers(fleet):
    """An image that one engine has, and the volume of a service that moves."""
    first = fleet.machines[0]
    first.run("docker tag jaco/test:1 jaco/far:1")
    fleet.laptop.must("apply", fleet.write("far", FAR, FAR_OVERLAY), "--wait")
    replicas = json.loads(fleet.laptop.must("get", "replicas", "far/web", "-o", "json"))
    assert {r["node"] for r in replicas} == {"m1", "m2", "m3"}
    (home,) = [r["node"] for r in json.loads(fleet.laptop.must("get", "replicas", "far/db", "-o", "json"))]
    here = [m for m in fleet.machines if m.name == home][0]
    there = [m for m in fleet.machines if m.name != home][0]
    container = "$(docker ps -q --filter label=jaco.replica_id=far-db-0)"
    here.run("docker exec %s sh -c 'echo kept >/data/f'" % container)
    fleet.laptop.must("volume", "move", "far/data", there.name)
    assert there.run("docker exec %s cat /data/f" % container) == "kept\n"
    fleet.laptop.must("delete", "far", "--volumes", "--yes", "--wait")


def leader(nodes):
    return [n["host"] for n in json.loads(nodes) if n.get("leader")][0]


def test_a_lost_leader_is_replaced(fleet):
    lost = leader(fleet.laptop.must("get", "nodes", "-o", "json"))
    left = [m for m in fleet.machines if m.name != lost][0]
    fleet.wire.cut(lost)
    wait_for("another leader", lambda: leader(left.run("jaco get nodes -o json")) != lost)
    left.run("jaco node label %s seen=yes" % left.name)
    wait_for("the page", lambda: get(fleet, left) == "200")
    fleet.wire.mend()
    wait_for(lost, lambda: fleet.nodes()[lost] == "ready")


def test_daemons_run_again_after_remove_and_install(fleet):
    machine = fleet.machines[1]
    machine.run("apt-get remove -y jaco")
    assert machine.run("systemctl is-active jaco-raftd || true").strip() == "inactive"
    machine.run("dpkg -i $(ls -t /var/cache/jaco-packages/*.deb | head -n 1)")
    assert machine.run("systemctl is-enabled jaco.target; systemctl is-active jaco.target jaco-raftd").split() == [
        "enabled", "active", "active"]
    wait_for("m2 in the cluster", lambda: fleet.nodes()["m2"] == "ready")


def test_removed_server_is_purged_and_its_replicas_are_rescheduled(fleet):
    fleet.machines[2].run("git init -q --bare /var/lib/jaco/git/site")
    said = fleet.laptop.must("server", "remove", "--purge", "--yes", "m3")
    fleet.machines[2].run("git -C %s/site rev-parse" % re.search(r"pushes to site .* kept in (\S+)", said)[1])
    assert fleet.nodes() == {"m1": "ready", "m2": "ready"}
    replicas = json.loads(fleet.laptop.must("get", "replicas", "-o", "json"))
    assert sorted(r["node"] for r in replicas) in (["m1", "m1", "m2"], ["m1", "m2", "m2"])
    assert fleet.machines[2].run("dpkg-query -W -f '${db:Status-Abbrev}' jaco 2>/dev/null; ls -d /var/lib/jaco/raftd "
                                 "2>/dev/null; true").strip() in ("", "un")
    left = fleet.machines[2].run("nft list ruleset; ip -o link; ip rule; docker ps -a; docker network ls; "
                                 "getent passwd; getent group; ls /var/cache /etc/systemd/system/*.wants 2>/dev/null "
                                 "|| true")
    assert "jaco" not in left and "fwmark" not in left
    wait_for("the page", lambda: get(fleet, fleet.machines[0]) == "200")


def test_token_context_connects_to_ipv6_addresses(fleet):
    line = fleet.machines[1].run("jaco token issue --name ci --context").split()[-1]
    fleet.laptop.must("context", "import", line, "--name", "ci")
    assert "[%s2]:7000" % NET in fleet.laptop.must("context", "list")
    nodes = wait_for("the token on every node",
                     lambda: fleet.laptop.must("--context", "ci", "get", "nodes", "-o", "json"))
    assert len(json.loads(nodes)) == 2
