# SPDX-License-Identifier: Apache-2.0
"""IPv6 between containers of two hosts of test_mesh.py, each container a namespace behind its host."""
import hashlib
import ipaddress
import os
import subprocess

from test_mesh import PID, forward_through, lab, run  # noqa: F401, the fixture

ID = "0a8a9c5e-0000-4000-8000-000000000001"
PREFIX = b"\xfd" + hashlib.sha256(ID.encode()).digest()[:5] + bytes(6)
POOL6 = "%s/112" % ipaddress.IPv6Address(PREFIX + bytes([10, 203, 0, 0]))
NODES = str(ipaddress.IPv6Address(PREFIX[:7] + b"\1" + bytes(8)))  # followed by the raft id
SIZE = 10 * 1000 * 1000


def found_cluster(lab):
    lab.store.put("/cluster/meta", {"id": ID, "name": "test", "ca_cert": "x", "created": 1, "cluster_epoch": 1})


class Container:
    """Has the addresses 2 of the host's subnet; the host's are 1."""

    def __init__(self, host):
        self.host, self.netns = host, host.netns + "-c"
        self.v4 = "10.203.%d." % host.number
        self.v6 = str(ipaddress.IPv6Address(PREFIX + bytes([10, 203, host.number, 0])))[:-1]
        run("ip", "netns", "add", self.netns)
        run("ip", "-n", host.netns, "link", "add", "c0", "type", "veth", "peer", "name", "eth0", "netns", self.netns)
        for ns, link, last in ((host.netns, "c0", "1"), (self.netns, "eth0", "2")):
            run("ip", "-n", ns, "addr", "add", self.v4 + last + "/24", "dev", link)
            run("ip", "-n", ns, "addr", "add", self.v6 + last + "/120", "dev", link, "nodad")
            run("ip", "-n", ns, "link", "set", link, "up")
        for family, gateway in (("-4", self.v4), ("-6", self.v6)):
            run("ip", "-n", self.netns, family, "route", "add", "default", "via", gateway + "1")
        run("nsenter", "--net=/run/netns/" + host.netns, "sysctl", "-q", "-w", "net.ipv4.ip_forward=1",
            "net.ipv6.conf.all.forwarding=1")
        self.address = self.v6 + "2"

    def claim(self, **more):
        self.host.lab.store.put("/subnet/shop/front/" + self.host.name, dict({
            "deployment": "shop", "network": "front", "host": self.host.name, "cidr": self.v4 + "0/24",
            "gateway": self.v4 + "1", "bridge": "c0", "scope": 1}, **more))

    def claim6(self):
        self.claim(cidr6=self.v6 + "0/120")

    def pings(self, address, *more):
        return run("nsenter", "--net=/run/netns/" + self.netns, "ping", "-c", "1", "-W", "1", *more, address,
                   check=False).returncode == 0

    def python(self, code, *argv):
        return subprocess.Popen(["nsenter", "--net=/run/netns/" + self.netns, "/usr/bin/python3", "-c",
                                 "import socket,sys\n" + code, *argv], stdout=subprocess.PIPE, text=True)

    def close(self):
        run("ip", "netns", "del", self.netns)


def routes6(host):
    """The routes to containers."""
    found = [line.split()[0] for line in host.ip("-6", "route").splitlines() if "proto 74" in line]
    return [net for net in found if not net.startswith(NODES)]


def test_nodes_reach_each_other_at_their_management_addresses(lab):
    found_cluster(lab)
    a, b = lab.pair()

    def pings():
        return run("nsenter", "--net=/run/netns/" + a.netns, "ping", "-c1", "-W1", NODES + "2",
                   check=False).returncode == 0

    a.daemon.wait(pings, 60, "a response")
    assert b.daemon.call("mesh.status")["address6"] == NODES + "2"
    b.ip("addr", "del", NODES + "2/128", "dev", b.iface)
    b.ip("addr", "add", "fd00::7/64", "dev", b.iface)
    a.ip("-6", "route", "del", NODES + "2", "dev", a.iface)
    a.daemon.wait(lambda: pings() and "fd00::7" not in b.ip("addr", "show", b.iface), 60, "the repair")
    b.daemon.wait(lambda: "src %s2" % NODES in b.ip("-6", "route", "show", NODES + "1"), why="the route's source")
    # other traffic never uses it, even if the uplink's address is deprecated
    a.ip("addr", "add", "2001:db8::5/64", "dev", "eth0", "nodad", "preferred_lft", "0")
    a.ip("-6", "route", "add", "default", "via", "2001:db8::1")
    assert "src 2001:db8::5 " in a.ip("-6", "route", "get", "2001:db8:9::1")


def test_packets_cross_the_mesh_once_a_network_has_ipv6(lab):
    found_cluster(lab)
    a, b = lab.pair()
    c, d = Container(a), Container(b)
    try:
        c.claim()
        d.claim()
        a.daemon.wait(lambda: c.pings(d.v4 + "2"), 60, "IPv4")
        assert routes6(a) == []
        c.claim6()
        d.claim6()
        a.daemon.wait(lambda: c.pings(d.address) and d.pings(c.address), 60, "IPv6")
        assert routes6(a) == routes6(b) == [POOL6]
        assert d.v6 + "0/120" in a.wg("show", a.iface, "allowed-ips")
        # by hand, and with a restart
        a.ip("-6", "route", "del", POOL6, "dev", a.iface)
        a.wg("set", a.iface, "peer", lab.store.get("/node/n2")["wg_public_key"], "allowed-ips", d.v4 + "0/24")
        a.daemon.wait(lambda: c.pings(d.address), 60, "IPv6 again")
        repairs = a.daemon.call("metrics")["text"]
        device = a.device()
        a.daemon.kill()
        a.daemon.start()
        a.daemon.wait_status("1 peers")
        assert a.device() == device and "jaco_meshd_repairs_total" in repairs
        assert "jaco_meshd_repairs_total 0" in a.daemon.call("metrics")["text"]
        c.claim()
        d.claim()
        a.daemon.wait(lambda: routes6(a) == [], 60, "no route without IPv6 networks")
        a.daemon.wait(lambda: "/120" not in a.wg("show", a.iface, "allowed-ips"), 60, "nor peers")
    finally:
        c.close()
        d.close()


def test_host_networks_take_precedence_over_static_subnets(lab):
    """Both are outside of the pool: one has the addresses of n1's own network, the other nobody's there."""
    found_cluster(lab)
    a, b = lab.pair()
    run("ip", "-n", a.netns, "addr", "add", "2001:db8:5::1/64", "dev", "eth0", "nodad")
    for network, cidr, cidr6 in (("front", "10.203.2.0/24", "2001:db8::/32"), ("back", "10.203.3.0/24", "fd12::/64")):
        lab.store.put("/subnet/shop/%s/n2" % network, {
            "deployment": "shop", "network": network, "host": b.name, "cidr": cidr, "cidr6": cidr6,
            "gateway": cidr.replace("0/24", "1"), "bridge": "c0", "scope": 1})
    a.daemon.wait(lambda: sorted(routes6(a)) == sorted(["fd12::/64", POOL6]), 60, "a route to the other one")


def test_a_host_without_ipv6_keeps_its_ipv4_mesh(lab):
    found_cluster(lab)
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    if os.path.exists("/proc/sys/net/ipv6"):    # not with ipv6.disable=1
        run("nsenter", "--net=/run/netns/" + a.netns, "sysctl", "-q", "-w", "net.ipv6.conf.default.disable_ipv6=1")
    for h in (a, b):
        h.join().daemon.start()
    gw_b = b.subnet("10.203.2.0/24")
    key = "/subnet/shop/front/n2"
    lab.store.put(key, dict(lab.store.get(key), cidr6=POOL6.replace("0/112", "200/120")))
    a.reaches(gw_b)
    a.daemon.wait(lambda: a.daemon.log().count("mesh carries IPv4 only") == 1, why="said")
    a.daemon.wait_status("1 peers")
    assert routes6(a) == [] and "address6" not in a.daemon.call("mesh.status")


def outside_ipv6(host, *addresses):
    """Nothing else on the wire; the first one is advertised."""
    run("ip", "-n", host.netns, "addr", "flush", "dev", "eth0")
    for address in addresses:
        run("ip", "-n", host.netns, "addr", "add", address + "/64", "dev", "eth0", "nodad")
    host.underlay = "[%s]" % addresses[0]


def test_mesh_works_between_ipv6_only_nodes(lab):
    """n1's provider, or a firewall, takes nothing from it but what comes from the advertised address."""
    found_cluster(lab)
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    outside_ipv6(b, "2001:db8::2")
    outside_ipv6(a, "2001:db8::1", "2001:db8::101")
    chosen = a.ip("-6", "route", "get", "2001:db8::2").split(" src ")[1].split()[0]
    assert chosen == "2001:db8::101"
    b.nft("add table inet deaf; add chain inet deaf in { type filter hook prerouting priority -350; }; "
          "add rule inet deaf in udp dport 51820 ip6 saddr %s drop" % chosen)
    for h in (a, b):
        h.join().daemon.start()
    c, d = Container(a), Container(b)
    try:
        c.claim6()
        d.claim6()
        a.daemon.wait(lambda: c.pings(d.address) and c.pings(d.v4 + "2"), 60, "both families")
        assert b.wg("show", b.iface, "endpoints").split()[1] == a.underlay + ":51820"
        assert "src " + a.underlay.strip("[]") in a.ip("-6", "route", "show", "table", str(0x4a41434f))
        rules = a.ip("-6", "rule")
        assert "ipproto udp sport 51820" in rules and "51820" not in a.ip("rule")
        a.ip("-6", "rule", "del", "priority", "7400")
        a.daemon.wait(lambda: a.ip("-6", "rule") == rules, why="the rule is back")
        a.daemon.wait(lambda: a.peer("n2").get("mtu") == 1420, 60, "1500 less 80")
        run("ip", "-n", a.netns, "addr", "del", a.underlay.strip("[]") + "/64", "dev", "eth0")
        a.daemon.wait(lambda: "51820" not in a.ip("-6", "rule"), why="no rule without the address")
    finally:
        c.close()
        d.close()


def transfer(source, target):
    """Bytes that arrive."""
    sink = target.python("s=socket.create_server(('::',9999),family=socket.AF_INET6);print('up',flush=True)\n"
                         "c=s.accept()[0];c.settimeout(60);n=0\n"
                         "while (data := c.recv(65536)): n+=len(data)\n"
                         "print(n)")
    assert sink.stdout.readline() == "up\n"
    sender = source.python("s=socket.create_connection((sys.argv[1],9999),60);s.sendall(bytes(%d))" % SIZE,
                           target.address)
    try:
        return int(sink.communicate(timeout=90)[0] or 0)
    finally:
        for process in (sink, sender):
            process.kill()
            process.wait()


def test_tcp_works_when_the_tunnel_mtu_is_below_the_ipv6_minimum(lab):
    """1320 bytes outside leave less than the 1280 of IPv6 in the tunnel, and no ICMPv6 says so: segments are cut to
    the MTU of the route, by the rule that fwd-nft has."""
    found_cluster(lab)
    a, b = lab.host("n1", 1), lab.host("n2", 2)
    forward_through(lab, a, b, 1320)
    run("ip", "-n", lab.bridge, "link", "set", "v%d%s" % (PID % 100000, a.name), "mtu", "1320")
    c, d = Container(a), Container(b)
    try:
        for h, container in ((a, c), (b, d)):
            h.nft("add table ip parts; add chain ip parts in { type filter hook prerouting priority -450; }; "
                  "add rule ip parts in ip frag-off & 0x3fff != 0 drop; "
                  "add table inet six; add chain inet six out { type filter hook output priority 0; }; "
                  "add rule inet six out icmpv6 type { packet-too-big, destination-unreachable } drop; "
                  "add chain inet six forward { type filter hook forward priority 0; }; add rule inet six forward "
                  "oifname %s tcp flags syn / syn,rst tcp option maxseg size set rt mtu" % h.iface)
            h.join().daemon.start()
            container.claim6()
        a.daemon.wait(lambda: c.pings(d.address), 60, "IPv6")
        for h, other in ((a, "n2"), (b, "n1")):
            h.daemon.wait(lambda: 1200 <= h.peer(other).get("mtu", 0) <= 1260, 90, "1320 less 60, or the next below")
            found = h.peer(other)["mtu"]
            h.daemon.wait(lambda: "mtu lock %d" % found in h.ip("-6", "route", "show", POOL6), 60, "the route's")
            assert "mtu 1280" in h.ip("link", "show", h.iface)
        assert transfer(c, d) == SIZE
        assert transfer(d, c) == SIZE
        # a restart does not begin with the interface's
        a.daemon.kill()
        a.daemon.start()
        a.daemon.wait_status("1 peers")
        assert "mtu lock %d" % found in a.ip("-6", "route", "show", POOL6)
    finally:
        c.close()
        d.close()
