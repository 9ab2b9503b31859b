# SPDX-License-Identifier: Apache-2.0
"""jaco-fwd-nft beside a real dockerd: the engine's own filter drops what
comes from the mesh until it is accommodated, puts itself back after a restart, and stays otherwise as
it was."""
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

from fwd_lab import CLUSTER, EVENT_S, Host, Lab, POOL, ping_passes, run, six, tcp_passes
from test_isolation import FAIL_S, wait_until
from waiting import wait_for

pytestmark = [
    pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces"),
    pytest.mark.skipif(not shutil.which("dockerd"), reason="needs dockerd"),
]

IMAGE = "jaco-fwd-test"


class Engine:
    """A dockerd inside a host's network namespace, with everything else of its own."""

    def __init__(self, lab, host):
        self.dir = os.path.join(lab.dir, "engine")
        self.host, self.proc = host, None
        self.name = host.ns.name.replace("-", "")
        os.makedirs(self.dir)
        self.sock = "unix://" + os.path.join(self.dir, "docker.sock")

    def start(self):
        d = self.dir
        pid = os.path.join(d, "pid")
        if os.path.exists(pid):
            os.unlink(pid)
        self.log = open(os.path.join(d, "log"), "ab")
        self.proc = subprocess.Popen(
            ["nsenter", "--net=" + self.host.ns.path, "dockerd", "-H", self.sock, "--data-root",
             d + "/data", "--exec-root", d + "/exec", "--pidfile", pid, "--containerd-namespace",
             self.name, "--containerd-plugins-namespace", self.name + "p", "--bridge", "none",
             "--experimental", "--ip6tables"],  # as 27 and later do by themselves
            stdout=self.log, stderr=self.log)
        for _ in range(100):
            # the API itself says when it is up: each try waits for it
            done = subprocess.run(["curl", "-s", "--retry", "20", "--retry-delay", "1",
                                   "--retry-all-errors", "--unix-socket", d + "/docker.sock",
                                   "http://d/_ping"], stdout=subprocess.PIPE)
            if done.stdout == b"OK":
                return
        raise AssertionError("dockerd does not come up: " + open(d + "/log").read()[-2000:])

    def stop(self, sig=signal.SIGTERM):
        self.proc.send_signal(sig)
        self.proc.wait(60)
        self.log.close()

    def docker(self, *args):
        return run("docker", "-H", self.sock, *args)

    def close(self):
        if self.proc and self.proc.poll() is None:
            for c in self.docker("ps", "-aq").split():
                run("docker", "-H", self.sock, "rm", "-f", c, check=False)
            self.stop()
        for line in run("mount").splitlines():
            at = line.split()[2]
            if at.startswith(self.dir):
                run("umount", "-l", at, check=False)


@pytest.fixture(scope="module")
def rig():
    lab = Lab(ipv6=True)
    try:
        yield make_rig(lab)
    finally:
        lab.close()


class Rig:
    pass


def make_rig(lab):
    rig = Rig()
    rig.lab = lab
    rig.n1, rig.n2 = Host(lab, "n1"), Host(lab, "n2")
    lab.wire(rig.n1, rig.n2)
    rig.engine = Engine(lab, rig.n1)
    lab.closers.append(rig.engine)
    rig.n1.ns.sysctl("net/ipv4/ip_forward", 0)  # the engine turns it on, and forwarding's policy to drop
    rig.engine.start()
    make_image(lab, rig.engine)
    for name, net in (("web", "10.210.0"), ("blog", "10.210.3")):
        rig.engine.docker("network", "create", "--subnet", net + ".0/24", "--gateway", net + ".1",
                          "--ipv6", "--subnet", six(net + ".0/24"), "--gateway", six(net + ".1"),
                          "-o", "com.docker.network.bridge.name=jaco-" + name,
                          "-o", "com.docker.network.bridge.enable_ip_masquerade=false",
                          "jaco_" + name)
        rig.engine.docker("run", "-d", "--stop-timeout", "0", "--name", name, "--network", "jaco_" + name, "--ip",
                          net + ".2", "--ip6", six(net + ".2"), IMAGE, "/busybox", "nc", "-ll", "-p", "7",
                          "-e", "/busybox", "cat")
    rig.n2.bridge("jaco-web", "10.210.1.1")
    rig.n2.bridge("jaco-zoo", "10.210.5.1")
    rig.web2 = rig.n2.container("jaco-web", "10.210.1.2")
    rig.zoo2 = rig.n2.container("jaco-zoo", "10.210.5.2")
    lab.route(rig.n1, 2, "10.210.1", "10.210.5")
    lab.route(rig.n2, 1, "10.210.0", "10.210.3")
    records = dict([
        ("/cluster/meta", CLUSTER),
        lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web"),
        lab.subnet("shop", "web", "n2", "10.210.1", "jaco-web"),
        lab.subnet("blog", "default", "n1", "10.210.3", "jaco-blog"),
        lab.subnet("zoo", "default", "n2", "10.210.5", "jaco-zoo"),
    ])
    for i, name in enumerate(("n1", "n2"), 1):
        records["/node/" + name] = {"host": name, "raft_id": i, "intent": "active",
                                    "mesh_addr": "10.210.255.%d" % i}
    for host in (rig.n1, rig.n2):
        host.store.change(records)
    return rig


def make_image(lab, engine):
    """A static busybox is all it takes."""
    root = os.path.join(lab.dir, "image")
    os.makedirs(root)
    shutil.copy(shutil.which("busybox"), os.path.join(root, "busybox"))
    tar = os.path.join(lab.dir, "image.tar")
    run("tar", "-C", root, "-cf", tar, ".")
    engine.docker("import", tar, IMAGE)


def tcp_and_ping(ns, to, timeout=EVENT_S):
    """In both families the same."""
    said = {(tcp_passes(ns, of(to), 7, timeout), ping_passes(ns, of(to), timeout)) for of in (str, six)}
    assert len(said) == 1, "IPv4 and IPv6 differ"
    return said.pop()


def wait_served(ns, to):
    """Until the program in a container that was just started listens."""
    wait_for("a listener at " + to, lambda: tcp_passes(ns, to), EVENT_S, pause=0.05)


def user_chain(host):
    return host.ns.do("iptables", "-S", "DOCKER-USER")


def test_the_engine_drops_what_comes_from_the_mesh_until_it_is_accommodated(rig):
    assert tcp_and_ping(rig.web2, "10.210.0.2", FAIL_S) == (False, False)
    rig.before = rig.n1.ns.do("iptables-save", "-t", "filter")
    rig.n1.start()
    rig.n2.start()
    wait_served(rig.web2, "10.210.0.2")
    assert tcp_and_ping(rig.web2, "10.210.0.2") == (True, True)
    assert tcp_passes(rig.n2.ns, "10.210.0.2")  # ingress of the other node, which uses IPv4
    assert tcp_and_ping(rig.zoo2, "10.210.0.2", FAIL_S) == (False, False)
    assert tcp_and_ping(rig.web2, "10.210.3.2", FAIL_S) == (False, False)
    for to in ("10.210.1.2", six("10.210.1.2")):
        assert "1 packets received" in rig.engine.docker("exec", "web", "/busybox", "ping", "-c1", "-W10", to)


def test_iptables_shows_our_rules_and_nothing_else_changed(rig):
    text = user_chain(rig.n1)
    assert '-d 10.210.0.0/16 -i mesh0 -m comment --comment "jaco: mesh" -j ACCEPT' in text
    assert '-s 10.210.0.0/16 -o mesh0 -m comment --comment "jaco: mesh" -j ACCEPT' in text
    text = rig.n1.ns.do("ip6tables", "-S")
    assert '-d %s -i mesh0 -m comment --comment "jaco: mesh" -j ACCEPT' % six(POOL) in text
    assert '-s %s -o mesh0 -m comment --comment "jaco: mesh" -j ACCEPT' % six(POOL) in text

    def rules(dump):
        return [line for line in dump.splitlines() if line.startswith("-A") and "jaco: mesh" not in line]
    assert rules(rig.n1.ns.do("iptables-save", "-t", "filter")) == rules(rig.before)


def test_containers_of_two_scopes_on_one_node_stay_apart(rig):
    for to in ("10.210.3.2", six("10.210.3.2")):
        out = run("docker", "-H", rig.engine.sock, "exec", "web", "/busybox", "ping", "-c1", "-W1", to, check=False)
        assert "0 packets received" in out


def test_members_of_a_shared_network_pass_the_engines_isolation_until_one_leaves(rig):
    def answers():
        return [" 0 packets received" not in run("docker", "-H", rig.engine.sock, "exec", "web", "/busybox", "ping",
                                                 "-c1", "-W1", to, check=False)
                for to in ("10.210.3.2", six("10.210.3.2"))]
    members = {"/deployment/" + name: {"name": name, "revision": 1, "updated": 1,
                                       field: [{"name": network, "shared": "both"}]}
               for name, field, network in (("shop", "networks", "web"), ("blog", "former_networks", "default"))}
    rig.n1.store.change(members)
    wait_until(lambda: answers() == [True, True], rig.n1)
    assert '-i jaco-+ -o jaco-+ -m comment --comment "jaco: bridges" -j ACCEPT' in user_chain(rig.n1)
    rig.n1.store.change(dict.fromkeys(members))
    wait_until(lambda: "jaco: bridges" not in user_chain(rig.n1), rig.n1)
    assert answers() == [False, False]


@pytest.mark.parametrize("command", [("iptables", "-F", "DOCKER-USER"), ("iptables", "-F")])
def test_our_rules_come_back(rig, command):
    rig.n1.ns.do(*command)
    wait_until(lambda: user_chain(rig.n1).count("jaco: mesh") == 2, rig.n1)


def engine_chains(host):
    """By table, with the rules that lead to them from wherever a packet comes; OWN is somebody else's."""
    return {table: sorted(re.findall(r"^(?::DOCKER\S*|-A (?!OWN |.* -[io] ).* -j DOCKER\S*)", host.ns.do(save), re.M))
            for table, save in (("ip", "iptables-save"), ("ip6", "ip6tables-save"))}


def test_new_networks_start_after_a_flush(rig):
    """The engine makes its chains only when it starts, and refuses every network without them."""
    before = engine_chains(rig.n1)
    assert len(before["ip"]) > 5
    rig.n1.ns.do("nft", "flush", "ruleset")
    wait_until(lambda: engine_chains(rig.n1) == before, rig.n1)
    assert rig.n1.text_of_log().count("the host's firewall was flushed") == 1
    rig.engine.docker("network", "create", "--subnet", "10.77.0.0/24", "late")
    assert "1 packets received" in rig.engine.docker("run", "--rm", "--network", "late", IMAGE, "/busybox", "ping",
                                                     "-c1", "-W10", "10.77.0.1")
    rig.engine.docker("network", "rm", "late")
    wait_until(lambda: user_chain(rig.n1).count("jaco: mesh") == 2, rig.n1)
    assert tcp_and_ping(rig.web2, "10.210.0.2") == (True, True)


def test_chains_come_back_that_an_earlier_life_has_seen(rig):
    before = engine_chains(rig.n1)
    rig.n1.kill()
    rig.n1.ns.do("nft", "flush", "ruleset")
    rig.n1.start(wait=False)
    wait_until(lambda: engine_chains(rig.n1) == before, rig.n1)
    wait_until(lambda: user_chain(rig.n1).count("jaco: mesh") == 2, rig.n1)


# What Docker 28 makes, with a network and a port of somebody.
NEWER = """*nat
:PREROUTING ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
:DOCKER - [0:0]
-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
-A OUTPUT ! -d %s -m addrtype --dst-type LOCAL -j DOCKER
-A DOCKER ! -i docker0 -p tcp -m tcp --dport 8080 -j DNAT --to-destination %s
COMMIT
*filter
:FORWARD DROP [0:0]
:DOCKER - [0:0]
:DOCKER-BRIDGE - [0:0]
:DOCKER-CT - [0:0]
:DOCKER-FORWARD - [0:0]
:DOCKER-INTERNAL - [0:0]
:DOCKER-USER - [0:0]
-A FORWARD -j DOCKER-USER
-A FORWARD -j DOCKER-FORWARD
-A DOCKER ! -i docker0 -o docker0 -j DROP
-A DOCKER-BRIDGE -o docker0 -j DOCKER
-A DOCKER-CT -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A DOCKER-FORWARD -j DOCKER-CT
-A DOCKER-FORWARD -j DOCKER-INTERNAL
-A DOCKER-FORWARD -j DOCKER-BRIDGE
-A DOCKER-FORWARD -i docker0 -j ACCEPT
:OWN - [0:0]
-A OWN -j DOCKER-USER
COMMIT
"""


def test_chains_of_newer_engines_come_back_empty(rig):
    """In both families and in their order, without what was about anybody's container, and without what came from
    a chain of somebody's own; a chain that is there stays as it is."""
    for command, *places in (("iptables-restore", "127.0.0.0/8", "172.17.0.2:80"),
                             ("ip6tables-restore", "::1/128", "[fd00::2]:80")):
        rig.n2.ns.do(command, input=NEWER % tuple(places), stdin=None)
    before = engine_chains(rig.n2)
    assert len(before["ip"]) == len(before["ip6"]) == 14
    remembered = pathlib.Path(rig.n2.root, "run", "fwd-nft", "chains")  # in each family a chain and the way to it
    wait_until(lambda: remembered.read_bytes().count(b"DOCKER-CT\0") == 4, rig.n2)
    rig.n2.ns.do("nft", "flush ruleset; add table ip filter; add chain ip filter DOCKER-USER; "
                 "add rule ip filter DOCKER-USER ip saddr 203.0.113.1 drop")
    wait_until(lambda: "DOCKER-CT" in str(engine_chains(rig.n2)["ip6"]), rig.n2)
    after = rig.n2.ns.do("iptables", "-S").splitlines()
    assert [r for r in after if r.startswith("-A DOCKER-FORWARD")] == [
        "-A DOCKER-FORWARD -j " + chain for chain in ("DOCKER-CT", "DOCKER-INTERNAL", "DOCKER-BRIDGE")]
    assert "-P FORWARD ACCEPT" in after and "-A DOCKER-USER -s 203.0.113.1/32 -j DROP" in after
    assert not any("docker0" in r for r in after)
    assert engine_chains(rig.n2)["ip6"] == before["ip6"]
    assert "OWN" not in rig.n2.ns.do("ip6tables", "-S")
    rig.n2.ns.do("nft", "flush", "ruleset")


def test_a_flushed_ruleset_and_a_restarted_engine(rig):
    """Everybody's rules are gone; ours are back at once, the engine's when it restarts (20.10 then
    leaves out DOCKER-USER, and its policy does not drop).  Meanwhile people are told of containers of others."""
    rig.engine.docker("network", "create", "--subnet", "10.78.0.0/24", "theirs")
    rig.engine.docker("run", "-d", "--stop-timeout", "0", "--name", "theirs", "--network", "theirs", IMAGE, "/busybox",
                      "nc", "-ll", "-p", "7")
    before, told = engine_chains(rig.n1), rig.n1.text_of_log().count("the host's firewall was flushed")
    rig.n1.ns.do("nft", "delete", "table", "ip", "filter")  # their way out is in nat
    wait_until(lambda: engine_chains(rig.n1) == before, rig.n1)
    wait_until(lambda: user_chain(rig.n1).count("jaco: mesh") == 2, rig.n1)
    assert rig.n1.text_of_log().count("the host's firewall was flushed") == told
    rig.n1.ns.do("nft", "flush", "ruleset")
    wait_until(lambda: rig.n1.table().count("same scope") == 4, rig.n1)
    wait_until(lambda: rig.n1.firewall().get("flushed"), rig.n1)
    rig.n1.kill()
    rig.n1.start()
    wait_until(lambda: rig.n1.firewall().get("flushed"), rig.n1)
    rig.engine.stop()
    rig.engine.start()
    rig.engine.docker("start", "web", "blog", "theirs")
    wait_until(lambda: not rig.n1.firewall().get("flushed"), rig.n1)
    rig.engine.docker("rm", "-f", "theirs")
    rig.engine.docker("network", "rm", "theirs")
    wait_served(rig.web2, "10.210.0.2")
    assert tcp_and_ping(rig.web2, "10.210.0.2") == (True, True)
    assert tcp_and_ping(rig.web2, "10.210.3.2", FAIL_S) == (False, False)
    assert re.search("DOCKER-(ISOLATION-STAGE-1|FORWARD)", rig.n1.ns.do("iptables", "-S", "FORWARD"))


def test_a_raw_drop_of_newer_engines_is_accommodated(rig):
    """What Docker 28 puts into raw prerouting, put there by hand."""
    tables = {"iptables": "10.210.0.2", "ip6tables": six("10.210.0.2")}

    def raw():
        """The rules; such an engine has some itself."""
        return [sorted(rig.n1.ns.do(tool, "-t", "raw", "-S").splitlines()) for tool in tables]
    before = raw()
    for tool, address in tables.items():
        rig.n1.ns.do(tool, "-t", "raw", "-A", "PREROUTING", "-d", address, "!", "-i", "jaco-web", "-j", "DROP")
        wait_until(lambda: "jaco: mesh" in rig.n1.ns.do(tool, "-t", "raw", "-S"), rig.n1)
    assert tcp_and_ping(rig.web2, "10.210.0.2") == (True, True)
    for tool, address in tables.items():
        rig.n1.ns.do(tool, "-t", "raw", "-D", "PREROUTING", "-d", address, "!", "-i", "jaco-web", "-j", "DROP")
    wait_until(lambda: raw() == before, rig.n1)


def test_a_host_that_forwards_nothing_lets_the_mesh_pass(rig):
    """As firewalld's chain, behind the engine's."""
    rig.n1.ns.do("nft", "table inet zones { chain filter_FORWARD { type filter hook forward priority 10; "
                 "ct state established,related accept; iifname jaco-web accept; "
                 "reject with icmpx type admin-prohibited; }; }")
    wait_until(lambda: tcp_passes(rig.web2, "10.210.0.2", 7), rig.n1)
    assert tcp_and_ping(rig.zoo2, "10.210.0.2", FAIL_S) == (False, False)
    rig.n1.ns.do("nft", "delete", "table", "inet", "zones")


def test_remove_takes_our_rules_out_of_the_engines_chains(rig):
    from fwd_lab import DAEMON
    rig.n1.kill("terminate")
    rig.n1.ns.do(DAEMON, "--root", rig.n1.root, "--remove")
    text = rig.n1.ns.do("nft", "list", "ruleset")
    assert "jaco: mesh" not in text and "table inet jaco" not in text
