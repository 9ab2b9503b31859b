# SPDX-License-Identifier: Apache-2.0
"""A host whose own filter drops what comes in: containers keep their names, and nothing else opens."""
import json
import os
import shutil
import signal
import socket
import subprocess

import pytest

from fwd_lab import BUILD, DAEMON, Host, Lab, run, tcp_passes, udp_passes
from test_isolation import wait_until
from test_raftd import blank, node  # noqa: F401 - fixtures

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

FAIL_S = 0.15
GATEWAY = "10.210.0.1"

# As an administrator writes it by hand.
BY_HAND = """
table ip filterlike {
    chain input {
        type filter hook input priority 0; policy drop;
        iifname "lo" accept
        ct state established,related accept
        ip protocol icmp accept
        tcp dport { 22, 80, 443 } accept
    }
}
"""
# The shape of firewalld's table: jumps, and a reject at the end of a chain that accepts by policy.
ZONES = """
table inet firewalld {
    chain filter_INPUT {
        type filter hook input priority filter + 10; policy accept;
        ct state { established, related } accept
        iifname "lo" accept
        jump filter_INPUT_ZONES
        reject with icmpx admin-prohibited
    }
    chain filter_INPUT_ZONES {
        iifname "docker0" goto filter_IN_docker
        iifname "eth0" goto filter_IN_public
        goto filter_IN_public
    }
    chain filter_IN_docker {
        accept
    }
    chain filter_IN_public {
        tcp dport 22 accept
        reject with icmpx admin-prohibited
    }
}
"""


class Walled:
    def __init__(self):
        self.lab = Lab()
        self.host = Host(self.lab, "n1")
        self.host.bridge("jaco-web", GATEWAY)
        self.container = self.host.container("jaco-web", "10.210.0.2")
        self.lab.echo.listen(self.host.ns, GATEWAY, 53)
        self.host.ns.ip("link", "add", "eth0", "type", "veth", "peer", "name", "cable")
        self.host.ns.ip("addr", "add", "198.51.100.5/24", "dev", "eth0")
        for end in ("eth0", "cable"):
            self.host.ns.ip("link", "set", end, "up")
        self.host.store.change(dict([
            self.lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web"),
            ("/tcproute/8080/tcp", {"port": 8080, "protocol": "tcp", "deployment": "shop", "service": "web",
                                    "target_port": 80})]))
        self.host.start()

    def load(self, text):
        path = os.path.join(self.lab.dir, "host.nft")
        with open(path, "w", encoding="ascii") as file:
            file.write(text)
        self.host.ns.do("nft", "-f", path)

    def closed(self):
        return {p["port"]: p["message"] for p in self.host.firewall().get("closed", [])}

    def names(self, timeout=20):
        """Until the gateway's port 53 answers by both transports."""
        return (udp_answers(self.container, timeout), tcp_passes(self.container, GATEWAY, 53, timeout))


def udp_answers(container, timeout):
    tries = max(int(timeout / 0.2), 1)
    return any(udp_passes(container, GATEWAY, 53, 0.2) for _ in range(tries))


@pytest.fixture(name="walled")
def fixture_walled():
    made = Walled()
    yield made
    made.lab.close()


@pytest.mark.parametrize("rules", [BY_HAND, ZONES], ids=["by hand", "zones"])
def test_only_dns_passes_a_dropping_host_firewall(walled, rules):
    assert walled.names() == (True, True) and udp_passes(walled.container, GATEWAY)
    walled.load(rules)
    assert walled.names() == (True, True)
    assert not udp_passes(walled.container, GATEWAY, timeout=FAIL_S), "port 7 is the host's business"
    assert not tcp_passes(walled.container, GATEWAY, timeout=FAIL_S)
    # what a reload does: everything anew, in one transaction
    walled.load("flush ruleset\n" + rules)
    assert walled.names() == (True, True)
    # and it is gone with JACO
    walled.host.kill("terminate")
    walled.host.ns.do(DAEMON, "--root", walled.host.root, "--remove")
    assert "jaco" not in walled.host.ns.do("nft", "list", "ruleset")


# So many that they do not come in one answer.
LARGE = "table ip large {\n%s\nchain input { type filter hook input priority 0; policy drop;\n%s\n}\n}\n" % (
    "\n".join("chain c%d { tcp dport 22 drop; }" % i for i in range(1500)), "\n".join(["tcp dport 22 counter"] * 3000))


def test_closed_port_stays_reported_while_rules_keep_changing(walled):
    walled.load(LARGE)
    walled.host.wait(walled.closed, "the closed port")
    checks = walled.host.text_of_log().count("port check ")
    restless = subprocess.Popen(["nsenter", "--net=" + walled.host.ns.path, "sh", "-c",
                                 "while nft 'add table ip x; delete table ip x'; do :; done"])
    try:
        # "failed", unless it happens to read the rules between two changes
        wait_until(lambda: walled.host.text_of_log().count("port check ") > checks, walled.host)
        walled.host.wait_applied(walled.host.store.change(dict([
            walled.lab.subnet("blog", "web", "n2", "10.210.9", "jaco-blog")])))
        assert list(walled.closed()) == [8080]
        assert "refusal" not in walled.host.firewall(), "ours are there, they could only not be read"
    finally:
        restless.kill()
        restless.wait()


def test_closed_port_is_reported_when_the_address_is_assigned_late(walled):
    """A machine starts, and its network is slow."""
    walled.host.kill("terminate")
    walled.host.forget_said()
    walled.host.ns.ip("addr", "flush", "dev", "eth0")
    walled.load(BY_HAND)
    walled.host.start()
    wait_until(lambda: "no address to test" in walled.host.text_of_log(), walled.host)
    walled.host.ns.ip("addr", "add", "198.51.100.5/24", "dev", "eth0")
    walled.host.wait(walled.closed, "the closed port")


def test_dns_passes_ufw(walled):
    """The real one, with files of its own in place of this machine's."""
    files = os.path.join(walled.lab.dir, "ufw")
    shutil.copytree("/etc/ufw", files)

    def ufw(*args):
        return walled.host.ns.do("unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/ufw && exec ufw "$@"',
                                 files, *args)

    # what an engine with a bridge of its own has in the same table is about no neighbour
    walled.host.ns.do("iptables", "-N", "ENGINE")
    walled.host.ns.do("iptables", "-A", "ENGINE", "-s", "172.17.0.0/16", "-j", "ACCEPT")
    walled.host.ns.do("iptables", "-A", "FORWARD", "-i", "docker0", "-j", "ENGINE")
    assert "Firewall is active" in ufw("--force", "enable")
    assert walled.names() == (True, True)
    assert not tcp_passes(walled.container, GATEWAY, timeout=FAIL_S)
    walled.host.wait(walled.closed, "the closed port")
    assert walled.closed()[8080].endswith("drops it; run `ufw allow 8080/tcp`")
    assert "active" in ufw("status"), "it still reads its own chains"
    ufw("allow", "7/tcp")
    ufw("allow", "8080/tcp")
    ufw("reload")
    assert walled.names() == (True, True)
    assert tcp_passes(walled.container, GATEWAY)
    walled.host.wait(lambda: not walled.closed(), "the open port")
    listed = walled.host.ns.do("iptables", "-S", "INPUT")
    assert "-i jaco-+" in listed and "jaco: names" in listed


# Its bus, its files and its place in /run are this test's.
FIREWALLD = """
mount --make-rprivate / && mount -t tmpfs tmpfs /run && mkdir /run/dbus && mount --bind "$0" /etc/firewalld || exit
dbus-daemon --system --nofork --nopidfile &
echo $! >"$0/bus"
while [ ! -e /run/dbus/system_bus_socket ]; do sleep 0.05; done
exec firewalld --nofork --nopid
"""


@pytest.fixture(name="zones")
def fixture_zones(walled):
    """The real firewalld; what comes back runs commands beside it."""
    files = os.path.join(walled.lab.dir, "firewalld")
    shutil.copytree("/etc/firewalld", files)
    daemon = subprocess.Popen(["nsenter", "--net=" + walled.host.ns.path, "unshare", "--mount",
                               "sh", "-c", FIREWALLD, files], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def do(command):
        return run("nsenter", "--mount", "--net", "-t", daemon.pid, "sh", "-c", command, check=False)

    try:
        run("timeout", "60", "sh", "-c", 'until [ -s "$0/bus" ]; do sleep 0.1; done', files)
        do("timeout 60 sh -c 'until firewall-cmd --state; do sleep 0.1; done'")
        yield do
    finally:
        with open(os.path.join(files, "bus"), encoding="ascii") as file:
            os.kill(int(file.read()), signal.SIGTERM)
        daemon.terminate()
        daemon.wait()


def test_dns_passes_firewalld(walled, zones):
    assert walled.names() == (True, True)
    assert not tcp_passes(walled.container, GATEWAY, timeout=FAIL_S)
    walled.host.wait(walled.closed, "the closed port")
    reason, remedy = walled.closed()[8080].rstrip("`").split("; run `", 1)
    assert reason == "chain filter_INPUT of the host's table firewalld drops it"
    assert zones(remedy).splitlines()[-1] == "success"
    walled.host.wait(lambda: not walled.closed(), "the open port")
    assert zones("firewall-cmd --list-ports").splitlines()[-1] == "8080/tcp"
    assert zones("firewall-cmd --complete-reload").splitlines()[-1] == "success"
    assert walled.names() == (True, True)
    assert not tcp_passes(walled.container, GATEWAY, timeout=FAIL_S)


def test_blocked_published_port_is_reported_until_it_is_opened(walled):
    assert walled.closed() == {}
    walled.load(BY_HAND)
    walled.host.wait(walled.closed, "the closed port")
    assert walled.closed() == {8080: "chain input of the host's table filterlike drops it; run "
                                     "`nft insert rule ip filterlike input tcp dport 8080 accept`"}
    walled.host.ns.do("sh", "-c", walled.closed()[8080].split("`")[1])
    walled.host.wait(lambda: not walled.closed(), "the open port")


def test_port_check_uses_the_firewalld_zone_of_the_external_interface(walled):
    walled.load(ZONES)
    told = walled.host.ns.do(DAEMON, "--knock", "tcp/8080,tcp/22").splitlines()
    assert told == ["tcp/8080 closed inet firewalld filter_INPUT: firewall-cmd --permanent --add-port=8080/tcp "
                    "&& firewall-cmd --reload", "tcp/22 open"]
    walled.load("flush ruleset\n" + ZONES.replace('"eth0" goto filter_IN_public', '"eth0" goto filter_IN_docker'))
    assert walled.host.ns.do(DAEMON, "--knock", "tcp/8080").startswith("tcp/8080 partly")


def test_a_machine_without_ipv4_is_tested_over_ipv6(walled):
    walled.host.ns.ip("addr", "flush", "dev", "eth0")
    walled.host.ns.ip("link", "del", "jaco-web")
    walled.host.ns.ip("addr", "add", "2001:db8:5::5/64", "dev", "eth0", "nodad")
    walled.host.ns.ip("tuntap", "add", "wg0", "mode", "tun")  # as the mesh, which has IPv4
    walled.host.ns.ip("addr", "add", "10.244.255.1/32", "dev", "wg0")
    walled.host.ns.ip("link", "set", "wg0", "up")
    walled.load(BY_HAND.replace("table ip", "table ip6").replace("ip protocol icmp", "meta l4proto ipv6-icmp"))
    assert walled.host.ns.do(DAEMON, "--knock", "tcp/80,tcp/8080,udp/53").splitlines() == [
        "tcp/80 open",
        "tcp/8080 closed ip6 filterlike input: nft insert rule ip6 filterlike input tcp dport 8080 accept",
        "udp/53 closed ip6 filterlike input: nft insert rule ip6 filterlike input udp dport 53 accept"]
    walled.load("insert rule ip6 filterlike input ip6 saddr 2001:db8:6::/64 tcp dport 8080 accept")
    assert walled.host.ns.do(DAEMON, "--knock", "tcp/8080").startswith("tcp/8080 partly ip6")


def test_port_open_to_some_sources_is_not_reported(walled):
    walled.load(BY_HAND.replace("ip protocol icmp accept",
                                "ip saddr 10.0.0.0/8 tcp dport 8080 accept"))
    walled.load("add rule ip filterlike input tcp dport 9 accept")
    assert walled.names() == (True, True)
    told = walled.host.ns.do(DAEMON, "--knock", "tcp/8080,tcp/9,tcp/10,udp/10000-20000")
    assert told.splitlines() == [
        "tcp/8080 partly ip filterlike input: nft insert rule ip filterlike input tcp dport 8080 accept",
        "tcp/9 open",
        "tcp/10 closed ip filterlike input: nft insert rule ip filterlike input tcp dport 10 accept",
        "udp/10000-20000 closed ip filterlike input: "
        "nft insert rule ip filterlike input udp dport 10000-20000 accept"]
    assert walled.closed() == {}


def doctor(walled, *options, check="firewall"):
    rows = json.loads(walled.host.ns.do(os.path.join(BUILD, "cli/jaco"), "-o", "json", "doctor", *options,
                                        check=False))
    return next(r for r in rows if r["check"] == check)


@pytest.mark.parametrize("rule", ['iifname "eth*"', "iif eth0", "ip saddr 10.0.0.0/8 tcp dport 8080"])
def test_port_open_only_to_a_vpn_is_limited_until_a_rule_admits_its_clients(walled, rule):
    def limited():
        return [port["port"] for port in walled.host.firewall().get("limited", [])]
    walled.load(BY_HAND.replace("ip protocol icmp", 'iifname "tailscale0"'))
    walled.host.wait(lambda: limited() == [8080], "the limited port")
    assert walled.closed() == {} and "tcp/7001, udp/51820 only from" in doctor(walled)["message"]
    walled.load("add rule ip filterlike input %s accept" % rule)
    walled.host.wait(lambda: not limited(), "the end of the note")


@pytest.mark.parametrize("damage", ["link set jaco-web down", "addr flush dev jaco-web"])
def test_bridge_with_containers_is_repaired(walled, damage):
    walled.host.ns.ip("link", "add", "jaco-new", "type", "bridge")
    walled.host.wait_applied(walled.host.store.change(dict([
        walled.lab.subnet("blog", "web", "n1", "10.210.9", "jaco-new")])))
    for _ in range(2):      # the check at the daemon's start can repair it only once
        walled.host.ns.ip(*damage.split())
        assert walled.names() == (True, True)
    assert not walled.host.ns.ip("-4", "addr", "show", "dev", "jaco-new"), "the engine is still creating it"


def test_doctor_names_the_chain_and_fixes_it_when_asked(walled):
    assert doctor(walled)["result"] == "ok"
    walled.load(BY_HAND)
    row = doctor(walled)
    assert row["result"] == "warning" and "chain ip filterlike input drops tcp/7001, udp/51820" in \
        row["message"]
    assert doctor(walled, "--fix")["result"] == "ok"
    assert doctor(walled)["result"] == "ok"


def test_doctor_distinguishes_own_listeners_from_other_programs(walled, node):  # noqa: F811
    with walled.host.ns:
        other = socket.create_server(("0.0.0.0", 80))
    with other:
        assert "another program uses 0.0.0.0:80" in doctor(walled, check="ports")["message"]
        assert doctor(walled, "--root", str(node.root), check="ports")["result"] == "ok"


def test_doctor_fix_does_not_open_published_ports(walled, node):  # noqa: F811
    def ask(*options, check="published"):
        return doctor(walled, "--root", str(node.root), *options, check=check)
    node.rpc().call("deploy.apply", jaco=b"deployment: shop\n",
                    compose=b"services: {db: {image: 'x:1', ports: ['5432:5432']}}")
    walled.load(BY_HAND)
    before = ask()
    assert before["result"] == "warning"
    assert before["message"].endswith("blocks outside access to tcp/5432")
    assert "tcp dport 5432 accept" in before["remedy"] and "--fix" not in before["remedy"]
    assert ask("--fix", check="firewall")["result"] == "ok"
    assert ask() == before
    walled.host.ns.do("sh", "-c", before["remedy"])
    assert ask()["result"] == "ok"
