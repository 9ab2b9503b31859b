# SPDX-License-Identifier: Apache-2.0
"""jaco-meshd on two and three hosts - network namespaces on one wire - with real packets: peers, routes,
repair, adoption, an absent implementation.  Every test runs over each WireGuard that this machine has:
the kernel's, wireguard-go, both or - skipped - neither."""
import ipaddress
import json
import os
import re
import shutil
import signal
import stat
import subprocess
import time

import msgpack
import pytest

from fake_raftd import FakeRaftd, Store
from lab_daemon import BUILD, Daemon
from waiting import wait_for

PID = os.getpid()


def run(*argv, check=True):
    return subprocess.run(argv, check=check, capture_output=True, text=True)


def kernel_has_wireguard():
    """Asked by making an interface, in a namespace that ends with the question."""
    return os.geteuid() == 0 and run("unshare", "--net", "ip", "link", "add", "wg", "type", "wireguard",
                                     check=False).returncode == 0


BACKENDS = [name for name, is_there in (
    ("kernel", kernel_has_wireguard()),
    ("userspace", shutil.which("wireguard-go") and os.path.exists("/dev/net/tun"))) if is_there]


def on(*names):
    """Only where one of these is what a test is about."""
    return pytest.mark.parametrize("lab", [n for n in BACKENDS if n in names], indirect=True)


class Host:
    def __init__(self, lab, name, number):
        self.lab, self.name, self.number = lab, name, number
        self.netns = "jm%d-%s" % (PID, name)
        self.iface = "jm%d%s" % (PID % 100000, name)
        self.underlay = "192.0.2.%d" % number
        run("ip", "netns", "add", self.netns)
        run("ip", "-n", self.netns, "link", "set", "lo", "up")
        if lab.bridge:
            a = "v%d%s" % (PID % 100000, name)
            run("ip", "-n", lab.bridge, "link", "add", a, "type", "veth", "peer", "name", "eth0",
                "netns", self.netns)
            run("ip", "-n", lab.bridge, "link", "set", a, "master", "br0", "up")
            run("ip", "-n", self.netns, "addr", "add", self.underlay + "/24", "dev", "eth0")
            run("ip", "-n", self.netns, "link", "set", "eth0", "up")
        self.root = lab.tmp / name
        self.raftd = FakeRaftd(str(self.root / "run"), name, lab.store)
        self.daemon = Daemon("meshd", self.root, self.config(), netns=self.netns)

    def config(self, **more):
        rows = dict({"node_name": self.name, "wg_interface": self.iface,
                     "ipam_pool": "10.203.0.0/16",
                     # what `auto` chooses is left to it
                     "wg_backend": "auto" if self.lab.backend == BACKENDS[0] else self.lab.backend}, **more)
        return "".join("%s: %s\n" % row for row in rows.items())

    def join(self):
        self.lab.store.put("/node/" + self.name, {
            "host": self.name, "raft_id": self.number, "intent": "active",
            "peer_addr": self.underlay + ":7001"})
        return self

    def subnet(self, cidr):
        """A claimed subnet and something in it that answers."""
        gateway = cidr.replace(".0/24", ".1")
        run("ip", "-n", self.netns, "addr", "add", gateway + "/32", "dev", "lo")
        self.lab.store.put("/subnet/shop/front/" + self.name, {
            "deployment": "shop", "network": "front", "host": self.name, "cidr": cidr,
            "gateway": gateway, "bridge": "jaco-0000-0000", "scope": 1})
        return gateway

    def ip(self, *argv):
        return run("ip", "-n", self.netns, *argv).stdout

    def ping(self, addr, count=1, check=True):
        return run("nsenter", "--net=/run/netns/" + self.netns, "ping", "-c", str(count), "-i", "0.2",
                   "-W", "1", addr, check=check).returncode == 0

    def ping_sized(self, addr, size):
        """An IP packet of @size bytes that may not be cut."""
        return run("nsenter", "--net=/run/netns/" + self.netns, "ping", "-c", "2", "-i", "0.2", "-W", "10",
                   "-M", "do", "-s", str(size - 28), addr, check=False).returncode == 0

    def reaches(self, addr, seconds=90):
        wait_for("%s reaching %s" % (self.name, addr), lambda: self.ping(addr, check=False), seconds, pause=0,
                 log=lambda: "%s\n%s" % (self.daemon.log(), self.ip("route")))

    def wg(self, *argv):
        """A device that is being replaced at this moment shows nothing."""
        return run("nsenter", "--net=/run/netns/" + self.netns, "wg", *argv, check=argv[0] != "show").stdout

    def has_endpoint(self, endpoint):
        """Whether a peer is there."""
        return endpoint in self.wg("show", self.iface, "endpoints").split()

    def deaf_to(self, other, is_deaf=True):
        """Nothing of the other host arrives here any more; what we send still reaches it."""
        self.nft("add table inet deaf; flush table inet deaf; delete table inet deaf")
        if is_deaf:
            self.nft("add table inet deaf; add chain inet deaf in { type filter hook prerouting "
                     "priority -350; }; add rule inet deaf in ip saddr %s drop" % other.underlay)

    def nft(self, text):
        run("nsenter", "--net=/run/netns/" + self.netns, "nft", text)

    def published(self):
        """What this host says of its mesh; waits for the first word."""
        key = "/obs/node/%s/mesh" % self.name
        self.lab.store.wait(lambda: self.lab.store.get(key), why=key)
        return self.lab.store.get(key)

    def peer(self, host):
        """What this host publishes about another."""
        mesh = self.lab.store.get("/obs/node/%s/mesh" % self.name) or {}
        return ([p for p in mesh.get("peers", []) if p["host"] == host] or [{}])[0]

    def wireguard_pid(self):
        for pid in os.listdir("/proc"):
            try:
                with open("/proc/%s/cmdline" % pid, "rb") as f:
                    if f.read() == b"wireguard-go\0-f\0%s\0" % self.iface.encode():
                        return int(pid)
            except OSError:
                pass
        return None

    def device(self):
        """What stays the same as long as the device does; None when there is none."""
        if self.lab.backend == "userspace":
            return self.wireguard_pid()
        links = json.loads(run("ip", "-n", self.netns, "-j", "link").stdout)
        return next((link["ifindex"] for link in links if link["ifname"] == self.iface), None)

    def end_device(self):
        """As a crash of the implementation or a reboot of the host takes it away."""
        pid = self.wireguard_pid()
        if pid:
            os.kill(pid, signal.SIGKILL)
        elif self.device():
            self.ip("link", "del", self.iface)

    def close(self):
        self.daemon.kill()
        self.raftd.close()
        self.end_device()
        run("ip", "netns", "del", self.netns)


@pytest.fixture(params=BACKENDS)
def lab(request, tmp_path):
    class Lab:
        store, tmp, hosts = Store(), tmp_path, []
        backend = request.param
        bridge = "jm%d-wire" % PID

        def host(self, name, number):
            self.hosts.append(Host(self, name, number))
            return self.hosts[-1]

        def pair(self):
            a, b = self.host("n1", 1), self.host("n2", 2)
            for h in (a, b):
                h.join().daemon.start()
            for h in (a, b):
                h.daemon.wait_status("1 peers")
            return a, b

    lab_ = Lab()
    run("ip", "netns", "add", lab_.bridge)
    run("ip", "-n", lab_.bridge, "link", "add", "br0", "type", "bridge")
    run("ip", "-n", lab_.bridge, "link", "set", "br0", "up")
    try:
        yield lab_
    finally:
        for h in lab_.hosts:
            h.close()
        run("ip", "netns", "del", lab_.bridge)


def test_one_node_has_a_device_and_no_peer(lab):
    n1 = lab.host("n1", 1).join()
    n1.daemon.start()
    n1.daemon.wait_status(lab.backend + " WireGuard, 0 peers")
    assert n1.published()["state"] == "ready"
    lab.store.wait(lambda: lab.store.get("/node/n1").get("wg_public_key"), why="its key")
    node = lab.store.get("/node/n1")
    assert node["wg_public_key"] == n1.wg("show", n1.iface, "public-key").strip()
    assert node["wg_endpoints"] == ["192.0.2.1:51820"]
    assert node["mesh_addr"] == "10.203.255.1" and node["peer_addr"] == "192.0.2.1:7001"
    key = n1.root / "lib" / "meshd" / "private.key"
    assert stat.S_IMODE(key.stat().st_mode) == 0o600
    assert key.read_text() == n1.wg("show", n1.iface, "private-key")
    assert "10.203.255.1/32" in n1.ip("addr", "show", n1.iface)
    assert n1.daemon.stop() == 0


def test_subnets_of_two_nodes_reach_each_other(lab):
    a, b = lab.pair()
    gw_a, gw_b = a.subnet("10.203.0.0/24"), b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    b.reaches(gw_a)
    assert "10.203.1.0/24 dev %s proto 74" % a.iface in a.ip("route")
    assert "mtu 1420" in a.ip("link", "show", a.iface)
    peer = {}

    def is_measured():  # a busy machine answers a first probe too late, and meshd reads the handshake later
        peer.update(a.daemon.call("mesh.status")["peers"][0])
        return peer.get("rtt_us") and peer["loss_permille"] == 0 and peer["handshake_age_ms"] >= 0
    a.daemon.wait(is_measured, 60, "round trip")
    assert peer["host"] == "n2" and peer["endpoint"] == "192.0.2.2:51820"
    lab.store.delete("/subnet/shop/front/n2")
    a.daemon.wait(lambda: "10.203.1.0" not in a.ip("route"), why="route gone")
    assert "10.203.255.2" in a.ip("route")


def test_a_one_way_fault_is_told_apart(lab):
    a, b = lab.pair()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    a.daemon.wait(lambda: a.peer("n2").get("hears") and b.peer("n1").get("hears"), 60, "both hear")
    b.deaf_to(a)
    a.daemon.wait(lambda: not b.peer("n1").get("hears") and a.peer("n2").get("hears"), 60, "n2 notices, alone")
    assert b.peer("n1")["heard"] > 0
    a.daemon.wait(lambda: a.peer("n2").get("loss_permille", 0) > 0, 60, "loss of n1's probes")
    b.deaf_to(a, False)
    a.daemon.wait(lambda: b.peer("n1").get("hears"), 60, "n2 hears again")
    a.reaches(gw_b)


def test_damage_is_repaired(lab):
    a, b = lab.pair()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    key_b = lab.store.get("/node/n2")["wg_public_key"]

    a.wg("set", a.iface, "peer", key_b, "remove")
    a.daemon.wait(lambda: key_b in a.wg("show", a.iface, "peers"), why="peer is back")
    a.reaches(gw_b)

    a.ip("route", "del", "10.203.1.0/24", "dev", a.iface)
    a.daemon.wait(lambda: "10.203.1.0/24" in a.ip("route"), why="route is back")

    a.end_device()
    a.reaches(gw_b)

    a.ip("link", "del", a.iface)
    a.daemon.wait(lambda: a.iface in a.ip("link"), why="device is back")
    a.reaches(gw_b)
    text = a.daemon.call("metrics")["text"]
    assert "jaco_meshd_repairs_total" in text and "mesh repaired" in a.daemon.log()


def test_a_key_or_port_set_by_others_is_put_right(lab):
    a, b = lab.pair()
    a.wg("set", a.iface, "listen-port", "40000")
    a.daemon.wait(lambda: a.wg("show", a.iface, "listen-port").strip() == "51820", why="the port")
    other = a.root / "other.key"
    other.write_text(run("wg", "genkey").stdout)
    a.wg("set", a.iface, "private-key", str(other))
    public = lab.store.get("/node/n1")["wg_public_key"]
    a.daemon.wait(lambda: a.wg("show", a.iface, "public-key").strip() == public, why="the key")
    a.reaches(b.subnet("10.203.1.0/24"))


def test_a_peer_of_many_subnets(lab):
    """More than fit one message, in either direction."""
    a, b = lab.pair()
    cidrs = ["10.203.%d.%d/28" % (i // 16, i % 16 * 16) for i in range(16, 1016)]
    lab.store.commit([("/subnet/shop/net%d/n2" % i, msgpack.packb({
        "deployment": "shop", "network": "net%d" % i, "host": "n2", "cidr": cidr, "bridge": "jaco-0000-0000",
        "gateway": str(ipaddress.ip_network(cidr)[1]), "scope": 1})) for i, cidr in enumerate(cidrs)])

    def allowed():
        return a.wg("show", a.iface, "allowed-ips").split()
    a.daemon.wait(lambda: len(allowed()) == 3 + 1000, 90, "all allowed")
    a.daemon.wait(lambda: a.ip("route").count("proto 74") == 2 + 1000, 90, "all routes")
    a.wg("set", a.iface, "peer", allowed()[0], "allowed-ips", cidrs[999])
    a.daemon.wait(lambda: len(allowed()) == 3 + 1000, 90, "all again")
    lab.store.commit([("/subnet/shop/net%d/n2" % i, None) for i in range(1, 1000)])
    a.daemon.wait(lambda: len(allowed()) == 4, 90, "one is left")


@on("userspace")
def test_a_stopped_child_is_replaced(lab):
    a, b = lab.pair()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    before = a.wireguard_pid()
    os.kill(before, signal.SIGSTOP)
    a.daemon.wait(lambda: a.wireguard_pid() not in (None, before), 60, "another child")
    a.reaches(gw_b)


@on("userspace")
def test_a_child_that_stalls_for_two_seconds_is_kept(lab):
    a, b = lab.pair()
    a.reaches(b.subnet("10.203.1.0/24"))
    before = a.wireguard_pid()
    a.daemon.kill()             # a child that it has just started would get more time
    a.daemon.start().wait_status("ready")
    os.kill(before, signal.SIGSTOP)
    gw_b = b.subnet("10.203.2.0/24")
    time.sleep(2)
    os.kill(before, signal.SIGCONT)
    a.reaches(gw_b)
    assert a.wireguard_pid() == before


def test_restart_adopts_the_device_and_its_sessions(lab):
    a, b = lab.pair()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    before = a.device()
    a.daemon.wait_saved(lab.store.get("/node/n2")["wg_public_key"], "10.203.1.0/24")
    pinging = subprocess.Popen(["nsenter", "--net=/run/netns/" + a.netns, "ping", "-i", "0.05", "-c",
                                "60", "-W", "20", gw_b], stdout=subprocess.PIPE, text=True)
    a.daemon.kill()
    a.raftd.close()             # and it comes back while raftd is away
    a.daemon.start()
    a.daemon.wait_status(lab.backend + " WireGuard, 1 peers, waiting for raftd")
    out = pinging.communicate()[0]
    assert " 0% packet loss" in out, out
    assert a.device() == before


def test_only_the_node_that_changed_is_touched(lab):
    a, b = lab.pair()
    c = lab.host("n3", 3).join()
    c.daemon.start()
    gw_b = b.subnet("10.203.1.0/24")
    a.daemon.wait_status("2 peers")
    a.reaches(gw_b)
    key_b = lab.store.get("/node/n2")["wg_public_key"]

    def handshake():
        return [l.split()[1] for l in a.wg("show", a.iface, "latest-handshakes").splitlines()
                if l.startswith(key_b)][0]
    shaken = handshake()
    c.subnet("10.203.2.0/24")
    a.daemon.wait(lambda: "10.203.2.0/24" in a.wg("show", a.iface, "allowed-ips"))
    lab.store.delete("/node/n3")
    a.daemon.wait_status("1 peers")
    a.daemon.wait(lambda: "10.203.2.0/24" not in a.ip("route"))
    assert handshake() == shaken
    a.reaches(gw_b)


def stream(source, target, seconds=4):
    """Numbered datagrams through the tunnel, 50 a second: a sender, which prints when each of them went, and a
    sink, which prints those that arrive.  wireguard-go keeps the last 128 until the next handshake, so that one may
    take 2.5 seconds, but a second try after 5 is noticed."""
    gw = target.subnet("10.203.%d.0/24" % (100 + target.number))
    source.reaches(gw)
    code = ("import socket,sys,time\n"
            "s=socket.socket(socket.AF_INET,socket.SOCK_DGRAM)\n")
    sink = subprocess.Popen(["nsenter", "--net=/run/netns/" + target.netns, "/usr/bin/python3", "-c", code +
                             "s.bind(('%s',9999));print('up',flush=True)\n"
                             "while (data := s.recv(64)) != b'end': print(data.decode(),flush=True)\n" % gw],
                            stdout=subprocess.PIPE, text=True)
    assert sink.stdout.readline() == "up\n"
    sender = subprocess.Popen(["nsenter", "--net=/run/netns/" + source.netns, "/usr/bin/python3", "-c", code +
                               "to=('%s',9999)\n"
                               "for i in range(%d):\n"
                               "  print(time.monotonic()); s.sendto(b'%%d'%%i,to); time.sleep(0.02)\n"
                               "for i in range(20): time.sleep(0.05); s.sendto(b'end',to)\n" % (gw, seconds * 50)],
                              stdout=subprocess.PIPE, text=True)
    return sender, sink


def test_another_key_costs_no_more_than_a_handshake(lab):
    a, b = lab.pair()
    before = {h.name: lab.store.get("/node/" + h.name)["wg_public_key"] for h in (a, b)}
    sender, sink = stream(b, a)
    record = lab.store.get("/node/n1")
    asked = time.monotonic()
    b.daemon.process.send_signal(signal.SIGSTOP)  # handshakes that cross cancel each other, see rotate.h
    try:
        lab.store.put("/node/n1", dict(record, wg_rotate=1))    # what `jaco node rotate-key n1` writes
        lab.store.wait(lambda: lab.store.get("/node/n1")["wg_public_key"] != before["n1"], why="new key")
        new = lab.store.get("/node/n1")["wg_public_key"]
        a.daemon.wait(lambda: a.wg("show", a.iface, "public-key").strip() == new, why="n1 uses it")
        a.daemon.call("status")  # the pass has ended
    finally:
        b.daemon.process.send_signal(signal.SIGCONT)
    b.daemon.wait(lambda: re.search(re.escape(new) + r"\s.*10\.203\.", b.wg("show", b.iface, "allowed-ips")),
                  why="n2 knows it")
    known = time.monotonic()
    sent = [float(line) for line in sender.communicate(timeout=120)[0].split()]
    got = {int(line) for line in sink.communicate(timeout=60)[0].split()}
    # only what was under way with the old key
    lost = [i for i in range(len(sent)) if i not in got]
    print("lost", len(lost), "of", len(sent), "both knew after %.0f ms" % ((known - asked) * 1e3))
    assert all(asked - 0.2 <= sent[i] <= known + 0.2 for i in lost), (asked, known, [sent[i] for i in lost])
    record = lab.store.get("/node/n1")
    assert record["wg_rotated"] == 1
    key = a.root / "lib" / "meshd" / "private.key"
    assert stat.S_IMODE(key.stat().st_mode) == 0o600 and not os.path.exists(str(key) + ".next")
    assert key.read_text() == a.wg("show", a.iface, "private-key")
    b.daemon.wait(lambda: b.wg("show", b.iface, "peers").split() == [record["wg_public_key"]], why="one peer")
    assert lab.store.get("/node/n2")["wg_public_key"] == before["n2"]
    assert "mesh repaired" not in a.daemon.log() + b.daemon.log()


def test_a_rotation_survives_a_crash_before_the_record(lab):
    a, b = lab.pair()
    old = lab.store.get("/node/n1")["wg_public_key"]
    a.raftd.close()
    a.daemon.call("mesh.rotate_key")
    a.daemon.kill()
    nxt = a.root / "lib" / "meshd" / "private.key.next"
    assert nxt.exists()
    a.raftd = FakeRaftd(str(a.root / "run"), "n1", lab.store)
    a.daemon.start()
    lab.store.wait(lambda: lab.store.get("/node/n1")["wg_public_key"] != old, why="new key")
    a.daemon.wait(lambda: not nxt.exists(), why="the new key in its place")
    a.reaches(b.subnet("10.203.1.0/24"))


def forward_through(lab, a, b, mtu):
    """The wire between them becomes a router with @mtu towards n2 that says nothing about it."""
    ns = lab.bridge
    for h, net in ((a, "198.18.1"), (b, "198.18.2")):
        v = "v%d%s" % (PID % 100000, h.name)
        run("ip", "-n", ns, "link", "set", v, "nomaster")
        run("ip", "-n", ns, "addr", "add", net + ".254/24", "dev", v)
        run("ip", "-n", h.netns, "addr", "flush", "dev", "eth0")
        h.underlay = "%s.%d" % (net, h.number)
        run("ip", "-n", h.netns, "addr", "add", h.underlay + "/24", "dev", "eth0")
        run("ip", "-n", h.netns, "route", "add", "default", "via", net + ".254")
        run("ip", "-n", ns, "link", "set", v, "mtu", str(mtu if h is b else 1500))
    run("nsenter", "--net=/run/netns/" + ns, "sysctl", "-q", "-w", "net.ipv4.ip_forward=1")
    run("nsenter", "--net=/run/netns/" + ns, "nft", "add table inet hole; add chain inet hole out { type "
        "filter hook output priority 0; }; add rule inet hole out ip protocol icmp drop")


def test_a_black_hole_for_large_packets_is_measured(lab):
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    forward_through(lab, a, b, 1400)
    for h in (a, b):
        # The kernel's WireGuard lets its datagrams be cut under way; many firewalls drop the parts.
        h.nft("add table ip parts; add chain ip parts in { type filter hook prerouting priority -450; }; "
              "add rule ip parts in ip frag-off & 0x3fff != 0 drop")
        h.join().daemon.start()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    a.daemon.wait(lambda: 1300 <= a.peer("n2").get("mtu", 0) <= 1340, 90, "1400 less 60, or the next step below")
    found = a.peer("n2")["mtu"]
    a.daemon.wait(lambda: "mtu %d" % found in a.ip("link", "show", a.iface), why="the interface's")
    assert "mtu lock %d" % found in a.ip("route", "show", "10.203.1.0/24")
    assert a.ping_sized(gw_b, found)
    # n2 measures the way back itself
    b.daemon.wait(lambda: 1300 <= b.peer("n1").get("mtu", 0) <= 1340, 90, "n2's MTU")


def test_a_node_behind_nat_is_reached_where_it_is_heard_from(lab):
    """n1's packets leave the router with the router's address, and nothing gets in to n1 by itself."""
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    forward_through(lab, a, b, 1500)
    v = "v%d%s" % (PID % 100000, a.name)
    run("nsenter", "--net=/run/netns/" + lab.bridge, "nft",
        "add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; }; "
        "add rule ip nat out ip saddr 198.18.1.1 udp sport 51820 counter masquerade to :40000-40999; "
        "add chain ip nat inward { type filter hook forward priority 0; }; "
        "add rule ip nat inward oifname %s ct state new counter drop" % v)
    for h in (a, b):
        h.join().daemon.start()
    gw_a, gw_b = a.subnet("10.203.0.0/24"), b.subnet("10.203.1.0/24")
    b.reaches(gw_a)
    a.reaches(gw_b)
    b.daemon.wait(lambda: b.peer("n1").get("endpoint", "").startswith("198.18.2.254:40"), 60, "published")
    # a restart of either side finds the way again
    for h in (a, b):
        h.daemon.kill()
        h.end_device()
        h.daemon.start()
        b.reaches(gw_a)
        a.reaches(gw_b)


DELAY = r"""
import collections, fcntl, os, select, struct, sys, time
tun = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tun, 0x400454ca, struct.pack("16sH", b"late", 0x1001))      # TUNSETIFF, IFF_TUN | IFF_NO_PI
print("up", flush=True)
waiting = collections.deque()
while True:
    left = max(0, waiting[0][0] - time.monotonic()) if waiting else None
    if select.select([tun], [], [], left)[0]:
        waiting.append((time.monotonic() + float(sys.argv[1]), os.read(tun, 65535)))
    while waiting and waiting[0][0] <= time.monotonic():
        os.write(tun, waiting.popleft()[1])
"""


def test_a_path_of_200_ms_each_way_is_slow_and_not_lossy(lab):
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    forward_through(lab, a, b, 1500)
    late = subprocess.Popen(["nsenter", "--net=/run/netns/" + lab.bridge, "/usr/bin/python3", "-c", DELAY, "0.2"],
                            stdout=subprocess.PIPE, text=True)
    try:
        assert late.stdout.readline() == "up\n"
        for key in ("all", "late"):
            run("nsenter", "--net=/run/netns/" + lab.bridge, "sysctl", "-q", "-w",
                "net.ipv4.conf.%s.rp_filter=0" % key)
        run("ip", "-n", lab.bridge, "link", "set", "late", "up")
        run("ip", "-n", lab.bridge, "route", "add", "default", "dev", "late", "table", "100")
        for h in (a, b):
            run("ip", "-n", lab.bridge, "rule", "add", "iif", "v%d%s" % (PID % 100000, h.name), "lookup", "100")
            h.join().daemon.start()
        gw_b = b.subnet("10.203.1.0/24")
        a.reaches(gw_b)
        for h, other in ((a, "n2"), (b, "n1")):
            h.daemon.wait(lambda: h.peer(other).get("rtt_us", 0) >= 400000, 90, "the delay")
            h.daemon.wait(lambda: h.peer(other).get("hears") and not h.peer(other).get("loss_permille"), 90,
                          "no loss")
    finally:
        late.kill()
        late.wait()


def test_a_secondary_address_is_the_source(lab):
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    run("ip", "-n", a.netns, "addr", "add", "192.0.2.101/24", "dev", "eth0")
    a.underlay = "192.0.2.101"
    b.deaf_to(type("", (), {"underlay": "192.0.2.1"}))      # as a provider filters it
    for h in (a, b):
        h.join().daemon.start()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    assert b.wg("show", b.iface, "endpoints").split()[1] == "192.0.2.101:51820"
    assert "192.0.2.2 dev eth0 proto 74 scope link src 192.0.2.101" in a.ip(
        "route", "show", "table", str(0x4a41434f))
    assert "ipproto udp sport 51820" in a.ip("rule")
    rules = a.ip("rule")
    a.ip("rule", "del", "priority", "7400")
    a.daemon.wait(lambda: a.ip("rule") == rules, why="the rule is back")
    run("ip", "-n", a.netns, "addr", "del", "192.0.2.101/24", "dev", "eth0")
    a.daemon.wait(lambda: "51820" not in a.ip("rule"), why="no rule without the address")


def test_an_address_that_changes_and_one_that_is_stale(lab):
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    for h in (a, b):
        h.join().daemon.start()
    gw_b = b.subnet("10.203.1.0/24")
    a.reaches(gw_b)
    # n2 moves: it goes on talking from there, and is followed without a word of the record
    run("ip", "-n", b.netns, "addr", "add", "192.0.2.202/24", "dev", "eth0")
    run("ip", "-n", b.netns, "addr", "del", "192.0.2.2/24", "dev", "eth0")
    run("ip", "-n", b.netns, "addr", "add", "192.0.2.202/24", "dev", "eth0", check=False)
    a.daemon.wait(lambda: a.has_endpoint("192.0.2.202:51820"), 90, "roaming")
    a.reaches(gw_b)
    # the fresh one is not overwritten by the record's
    a.daemon.wait(lambda: a.peer("n2").get("endpoint") == "192.0.2.202:51820", 60, "published")
    record = lab.store.get("/node/n2")
    assert record["wg_endpoints"][0] == "192.0.2.2:51820"
    # now both are wrong, and n2 cannot speak first: the record's new address is tried
    b.daemon.kill()
    b.end_device()
    a.daemon.stop()
    a.daemon.configure(a.config(wg_stale="3s"))     # instead of 275 s
    a.daemon.start()
    run("ip", "-n", b.netns, "addr", "flush", "dev", "eth0")
    run("ip", "-n", b.netns, "addr", "add", "192.0.2.203/24", "dev", "eth0")
    lab.store.put("/node/n2", dict(record, peer_addr="192.0.2.203:7001",
                                   wg_endpoints=["192.0.2.203:51820"]))
    a.daemon.wait(lambda: a.has_endpoint("192.0.2.203:51820"), 90, "the other one")
    b.daemon.start()
    a.reaches(gw_b)


@on("userspace")
def test_mesh_unavailable_is_said_and_the_daemon_lives(lab):
    n1 = lab.host("n1", 1).join()
    n1.daemon.env["PATH"] = "/nonexistent"
    nsenter = shutil.which("nsenter")
    n1.daemon.netns = None
    argv = [nsenter, "--net=/run/netns/" + n1.netns,
            os.path.join(BUILD, "daemons", "meshd", "jaco-meshd"), "--root", n1.daemon.root]
    n1.daemon.process = subprocess.Popen(argv, env=n1.daemon.env, stdout=subprocess.DEVNULL,
                                         stderr=open(n1.daemon.log_path, "a"))
    n1.daemon.wait_status("mesh unavailable")
    mesh = n1.published()
    assert mesh["state"] == "unavailable" and "wireguard" in mesh["message"].lower()
    lab.store.wait(lambda: lab.store.get("/node/n1").get("wg_public_key"), why="its key")
    assert n1.daemon.log().count("mesh unavailable") == 1
    assert n1.daemon.stop() == 0


def test_down_takes_the_device_away(lab):
    n1 = lab.host("n1", 1).join()
    n1.daemon.start()
    n1.daemon.wait_status("0 peers")
    assert n1.daemon.stop() == 0
    assert n1.device()      # it outlives the daemon
    run("nsenter", "--net=/run/netns/" + n1.netns, os.path.join(BUILD, "daemons/meshd/jaco-meshd"),
        "--root", str(n1.root), "--down")
    wait_for("the end of the device", lambda: not n1.device() and n1.iface not in n1.ip("link"), 30, pause=0.05)
