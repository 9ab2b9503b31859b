# SPDX-License-Identifier: Apache-2.0
"""What the firewall's tests share: network namespaces with bridges and "containers" in them, sockets
inside any namespace, and a real jaco-fwd-nft on top of fake_raftd.py.

Everything carries the pid of the test in its name; close() removes it all, and sweep() removes what
tests that died have left."""
import ctypes
import glob
import hashlib
import ipaddress
import os
import re
import selectors
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import time

import msgpack

from fake_raftd import FakeRaftd, Store
from waiting import wait_for

BUILD = os.environ.get("JACO_BUILD") or os.path.join(os.path.dirname(__file__), "..", "..", "build")
DAEMON = os.path.join(BUILD, "daemons", "fwd-nft", "jaco-fwd-nft")
TOOL = os.path.join(BUILD, "tests", "tools", "fwd-ruleset")

POOL = "10.210.0.0/16"
CLUSTER = {"id": "5d9a0b53-5a52-4c0f-a3c6-2d1c5b3c1f4e", "name": "lab", "ca_cert": "-", "created": 1,
           "cluster_epoch": 1}
EVENT_S = 25  # less than the 30 s after which a daemon looks at everything again

_libc = ctypes.CDLL(None, use_errno=True)
_CLONE_NEWNET = 0x40000000


def run(*args, **kw):
    kw.setdefault("check", True)
    kw.setdefault("text", True)
    kw.setdefault("stdout", subprocess.PIPE)
    kw.setdefault("stderr", subprocess.STDOUT)
    done = subprocess.run([str(a) for a in args], **{**kw, "check": False})
    if kw["check"] and done.returncode != 0:
        raise RuntimeError("%s: %d\n%s" % (" ".join(map(str, args)), done.returncode, done.stdout))
    return done.stdout


def management(raft_id):
    """The IPv6 management address of a node, as in libjaco/model/ip6.h."""
    return str(ipaddress.IPv6Address(six("10.210.0.0")) - 0x0ad20000 + (1 << 64) + int(raft_id))


def six(address):
    """The IPv6 address of who has @address in IPv4, also with a prefix length: as libjaco/model/ip6.h says for
    containers, and of 2001:db8:: for the rest of the world."""
    ip, slash, bits = address.partition("/")
    number = int(ipaddress.IPv4Address(ip))
    if ip.startswith("10.210."):
        prefix = b"\xfd" + hashlib.sha256(CLUSTER["id"].encode()).digest()[:5]
        number += int.from_bytes(prefix, "big") << 80
    else:
        number += 0x20010db8 << 96
    return str(ipaddress.IPv6Address(number)) + (slash and "/%d" % (int(bits) + 96))


def family(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def sweep():
    """Remove namespaces of tests whose process is gone."""
    for path in glob.glob("/run/netns/jf*"):
        m = re.match(r"jf(\d+)-", os.path.basename(path))
        if m and not os.path.exists("/proc/" + m.group(1)):
            run("ip", "netns", "del", os.path.basename(path), check=False)


class Netns:
    """A network namespace; `with ns:` makes sockets of this thread belong to it."""

    count = 0

    def __init__(self, name):
        Netns.count += 1
        self.name = "jf%d-%d%s" % (os.getpid(), Netns.count, name)
        run("ip", "netns", "add", self.name)
        self.path = "/run/netns/" + self.name
        run("ip", "-n", self.name, "link", "set", "lo", "up")
        self.sysctl("net/ipv6/conf/default/accept_dad", 0)  # an address serves at once

    def __enter__(self):
        self._back = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self._set(os.open(self.path, os.O_RDONLY))

    def __exit__(self, *_):
        self._set(self._back)

    @staticmethod
    def _set(fd):
        rc = _libc.setns(fd, _CLONE_NEWNET)
        os.close(fd)
        if rc != 0:
            raise OSError(ctypes.get_errno(), "setns")

    def ip(self, *args):
        return run("ip", "-n", self.name, *args)

    def do(self, *args, **kw):
        """Run a program inside the network namespace only."""
        return run("nsenter", "--net=" + self.path, *args, **kw)

    def sysctl(self, key, value):
        with self:
            with open("/proc/sys/" + key, "w") as f:
                f.write(str(value))

    def close(self):
        run("ip", "netns", "del", self.name, check=False)


class Echo(threading.Thread):
    """Answers TCP and UDP port 7 in every namespace it is told of, by sending back what came; keeps
    what UDP brought, in order."""

    def __init__(self):
        super().__init__(daemon=True)
        self.sel = selectors.DefaultSelector()
        self.got = {}
        self.cond = threading.Condition()
        self.wake_r, self.wake_w = os.pipe()
        self.sel.register(self.wake_r, selectors.EVENT_READ, ("wake", None))
        self.ending = False
        self.start()

    def listen(self, ns, address, port=7):
        with ns:
            tcp = socket.socket(family(address), socket.SOCK_STREAM)
            udp = socket.socket(family(address), socket.SOCK_DGRAM)
        for s in (tcp, udp):
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind((address, port))
            s.setblocking(False)
        tcp.listen(64)
        self.sel.register(tcp, selectors.EVENT_READ, ("accept", None))
        self.sel.register(udp, selectors.EVENT_READ, ("udp", (address, port)))
        os.write(self.wake_w, b"x")

    def run(self):
        while not self.ending:
            for key, _ in self.sel.select():
                kind, what = key.data
                if kind == "wake":
                    os.read(self.wake_r, 64)
                elif kind == "accept":
                    conn, _ = key.fileobj.accept()
                    conn.setblocking(False)
                    self.sel.register(conn, selectors.EVENT_READ, ("tcp", None))
                elif kind == "tcp":
                    try:
                        data = key.fileobj.recv(65536)
                        if data:
                            key.fileobj.send(data)
                            continue
                    except OSError:
                        pass
                    self.sel.unregister(key.fileobj)
                    key.fileobj.close()
                else:
                    data, peer = key.fileobj.recvfrom(65536)
                    with self.cond:
                        self.got.setdefault(what, []).append((peer[0], data))
                        self.cond.notify_all()
                    try:
                        key.fileobj.sendto(data, peer)
                    except OSError:
                        pass

    def wait(self, what, data):
        """Until @data has come to address and port @what; everything that came before it."""
        with self.cond:
            assert self.cond.wait_for(lambda: any(d == data for _, d in self.got.get(what, [])),
                                      EVENT_S), "%r did not come to %s" % (data, what)
            return [x for x in self.got[what]]

    def close(self):
        self.ending = True
        os.write(self.wake_w, b"x")
        self.join()


def tcp_passes(ns, to, port=7, timeout=EVENT_S):
    with ns:
        s = socket.socket(family(to), socket.SOCK_STREAM)
    s.settimeout(timeout)
    try:
        s.connect((to, port))
        s.sendall(b"tcp")
        return s.recv(16) == b"tcp"
    except OSError:
        return False
    finally:
        s.close()


def udp_passes(ns, to, port=7, timeout=EVENT_S):
    with ns:
        s = socket.socket(family(to), socket.SOCK_DGRAM)
    s.settimeout(timeout)
    try:
        s.sendto(b"udp", (to, port))
        return s.recv(16) == b"udp"
    except OSError:
        return False
    finally:
        s.close()


def checksum(data):
    data += b"\0" * (len(data) % 2)
    total = sum(struct.unpack("!%dH" % (len(data) // 2), data))
    total = (total >> 16) + (total & 0xffff)
    return ~(total + (total >> 16)) & 0xffff


def ping_passes(ns, to, timeout=EVENT_S):
    is_v6 = family(to) == socket.AF_INET6
    ask, answer, at = (128, 129, 0) if is_v6 else (8, 0, 20)
    head = struct.pack("!BBHHH", ask, 0, 0, os.getpid() & 0xffff, 1)
    packet = struct.pack("!BBHHH", ask, 0, checksum(head), os.getpid() & 0xffff, 1)
    with ns:
        s = socket.socket(family(to), socket.SOCK_RAW, socket.IPPROTO_ICMPV6 if is_v6 else socket.IPPROTO_ICMP)
    end = time.monotonic() + timeout
    try:
        s.sendto(packet, (to, 0))
        while time.monotonic() < end:
            s.settimeout(max(end - time.monotonic(), 0.001))
            data, peer = s.recvfrom(2048)
            if peer[0] == to and data[at] == answer:
                return True
    except OSError:
        pass
    finally:
        s.close()
    return False


def send_spoofed(ns, source, to, data, port=7):
    """One UDP datagram with any source address."""
    udp = struct.pack("!HHHH", 4444, port, 8 + len(data), 0) + data
    ends = socket.inet_pton(family(source), source) + socket.inet_pton(family(to), to)
    if family(to) == socket.AF_INET6:
        total = checksum(ends + struct.pack("!II", len(udp), 17) + udp)
        udp = udp[:6] + struct.pack("!H", total) + udp[8:]
        head = struct.pack("!IHBB", 6 << 28, len(udp), 17, 64) + ends
    else:
        head = struct.pack("!BBHHHBBH", 0x45, 0, 20 + len(udp), 0, 0, 64, 17, 0) + ends
    with ns:
        s = socket.socket(family(to), socket.SOCK_RAW, socket.IPPROTO_RAW)
    s.sendto(head + udp, (to, 0))
    s.close()


class Host:
    """A "host": a namespace with bridges, containers behind them, a raftd stand-in and a firewall."""

    def __init__(self, lab, name):
        self.lab, self.name = lab, name
        self.ns = Netns(name)
        lab.closers.append(self.ns)
        self.ns.sysctl("net/ipv4/ip_forward", 1)
        if lab.ipv6:
            self.ns.sysctl("net/ipv6/conf/all/forwarding", 1)
        for key in ("all", "default"):
            self.ns.sysctl("net/ipv4/conf/%s/rp_filter" % key, 0)
        self.root = os.path.join(lab.dir, name)
        os.makedirs(self.root)
        self.store = Store()
        self.raftd = FakeRaftd(os.path.join(self.root, "run"), name, self.store, roles=("fwd-nft",))
        lab.closers.append(self.raftd)
        self.daemon = None
        self.bridges = {}
        with open(os.path.join(self.root, "jacod.yaml"), "w") as f:
            f.write("node_name: %s\nipam_pool: %s\nwg_interface: mesh0\n" % (name, POOL))

    # --- the daemon ---

    def start(self, wait=True, options=()):
        self.log = open(os.path.join(self.root, "log"), "ab")
        env = dict(os.environ, NO_COLOR="1")
        self.daemon = subprocess.Popen(
            ["nsenter", "--net=" + self.ns.path, DAEMON, "--root", self.root, "--log-level", "debug",
             *options],
            stdout=self.log, stderr=self.log, env=env)
        self.lab.daemons.append(self.daemon)
        if wait:
            self.wait_applied(self.store.desired)

    def kill(self, how="kill"):
        getattr(self.daemon, how)()
        self.daemon.wait(EVENT_S)
        self.log.close()

    def forget_said(self):
        """Of a daemon that was killed: what it had sent is read, and forgotten."""
        self.raftd.wait_disconnected()
        self.store.delete("/obs/node/%s/firewall" % self.name)

    def text_of_log(self):
        with open(os.path.join(self.root, "log")) as f:
            return f.read()

    def firewall(self):
        return self.store.get("/obs/node/%s/firewall" % self.name) or {}

    def wait(self, predicate, what):
        self.store.wait(predicate, EVENT_S, what, log=self.firewall)

    def wait_applied(self, revision):
        self.wait(lambda: self.firewall().get("ready") and self.firewall().get("generation", 0) >= revision,
                  "generation %d on %s" % (revision, self.name))

    def call(self, method, params=None):
        """One call of the daemon's own socket; (error, result)."""
        s = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        s.settimeout(EVENT_S)
        s.connect(os.path.join(self.root, "run", "fwd-nft", "fwd-nft.sock"))
        s.sendall(msgpack.packb([0, 1, method, [params or {}]]))
        unpacker = msgpack.Unpacker(raw=False)
        while True:
            unpacker.feed(s.recv(65536))
            for msg in unpacker:
                s.close()
                return msg[2], msg[3]

    # --- the network ---

    def bridge(self, name, gateway):
        self.ns.ip("link", "add", name, "type", "bridge")
        self.lab.address(self.ns, name, gateway)
        self.bridges[name] = gateway

    def attach(self, ns, device, bridge, address):
        far = "v%s%d" % (device, len(self.lab.containers))
        self.ns.ip("link", "add", far, "type", "veth", "peer", "name", device, "netns", ns.name)
        self.ns.ip("link", "set", far, "master", bridge, "up")
        self.lab.address(ns, device, address)

    def container(self, bridge, address):
        n = len(self.lab.containers)
        ns = Netns("c%d" % n)
        self.lab.closers.append(ns)
        self.attach(ns, "eth0", bridge, address)
        for gateway in self.lab.families(self.bridges[bridge]):
            ns.ip("route", "add", "default", "via", gateway)
        ns.address = address
        self.lab.containers.append(ns)
        return ns

    def table(self):
        return self.ns.do("nft", "--stateless", "list", "table", "inet", "jaco", check=False)


class Lab:
    def __init__(self, ipv6=False):
        """@ipv6: its networks have both families."""
        sweep()
        self.ipv6 = ipv6
        self.closers, self.daemons, self.containers = [], [], []
        self.dir = tempfile.mkdtemp(prefix="jf%d-" % os.getpid())
        self.echo = Echo()

    def families(self, address):
        return [address, six(address)] if self.ipv6 else [address]

    def address(self, ns, device, address):
        """@device is up with it, and somebody answers there."""
        for own in self.families(address + "/24"):
            ns.ip("addr", "add", own, "dev", device)
        ns.ip("link", "set", device, "up")
        wait_for("the address", lambda: not ns.ip("-6", "addr", "show", "dev", device, "tentative"), pause=0.001)
        for own in self.families(address):
            self.echo.listen(ns, own)

    def subnet(self, deployment, network, host, net, bridge, **more):
        """A record of the store: key and value."""
        if self.ipv6:
            more["cidr6"] = six(net + ".0/24")
        return "/subnet/%s/%s/%s" % (deployment, network, host), dict(
            deployment=deployment, network=network, host=host, cidr=net + ".0/24",
            gateway=net + ".1", bridge=bridge, scope=1, **more)

    def wire(self, a, b):
        """A cable between two hosts that plays the mesh: mesh0 on both ends, addresses as meshd gives
        them, inside the pool."""
        a.ns.ip("link", "add", "mesh0", "type", "veth", "peer", "name", "mesh0", "netns", b.ns.name)
        for host, address in ((a, "10.210.255.1/24"), (b, "10.210.255.2/24")):
            host.ns.ip("addr", "add", address, "dev", "mesh0")
            host.ns.ip("addr", "add", "fe80::" + address[-4] + "/64", "dev", "mesh0")
            host.ns.ip("addr", "add", management(address[-4]) + "/64", "dev", "mesh0", "nodad")
            # no neighbour discovery, as on WireGuard: frames go to the sender's own MAC address
            host.ns.ip("link", "set", "mesh0", "arp", "off", "address", "02:00:00:00:00:01", "up")
            wait_for("the address", lambda: not host.ns.ip("-6", "addr", "show", "dev", "mesh0", "to",
                                                           management(address[-4]), "tentative"), pause=0.001)
            self.echo.listen(host.ns, management(address[-4]))

    def route(self, host, number, *nets):
        """By the mesh to the host whose address ends in @number."""
        for net in nets:
            host.ns.ip("route", "add", net + ".0/24", "via", "10.210.255.%d" % number)
            if self.ipv6:
                host.ns.ip("route", "add", six(net + ".0/24"), "via", "fe80::%d" % number, "dev", "mesh0")

    def close(self):
        for daemon in self.daemons:
            if daemon.poll() is None:
                daemon.kill()
                daemon.wait()
        self.echo.close()
        for closer in reversed(self.closers):
            closer.close()
        shutil.rmtree(self.dir, ignore_errors=True)
