# SPDX-License-Identifier: Apache-2.0
"""BIND and Knot as Debian ships them, in the namespace of a lab with certificates (lab_certs.py) and in a directory
of their own: primaries of example.com that take changes (RFC 2136), and a secondary that follows when it is told."""
import os
import re
import subprocess

import dnslib
from lab_raftds import wait

ZONE = "example.com"
PORT = 5300
NAME = "_acme-challenge." + ZONE
RECORDS = """$TTL 60
@ SOA ns root 1 3600 600 86400 60
@ NS ns
@ A 127.0.0.100
* A 127.0.0.100
"""
BIND = """
options {{
    directory "{dir}"; listen-on port {port} {{ 127.0.0.1; }}; recursion yes; notify no;
    listen-on-v6 port {port} {{ ::1; }}; {options}
    allow-transfer {{ any; }}; dnssec-validation no; pid-file none; lock-file none; session-keyfile "{dir}/session";
}};
controls {{ }};
zone "." {{ type primary; file "{dir}/root"; }};
{zones}
"""
MANUAL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../man/jaco-internals.7")
POLICY = "grant jaco name %s. TXT;" % NAME
KNOT = """
server:
    rundir: {dir}
    user: root:root
    listen: 127.0.0.1@{port}
log:
  - target: stderr
    any: info
database:
    storage: {dir}
template:
  - id: default
    storage: {dir}
{more}
"""
UPDATES = """
key:
  - id: jaco
    algorithm: hmac-sha256
    secret: {secret}
acl:
  - id: jaco
    key: jaco
    action: update
    update-type: TXT
zone:
  - domain: example.com
    file: {dir}/example.com
    acl: jaco
"""
SECONDARY = """
remote:
  - id: primary
    address: 127.0.0.1@5300
zone:
  - domain: example.com
    master: primary
"""
PATH = os.environ["PATH"] + ":/usr/sbin:/sbin"


class Server:
    def __init__(self, lab, name, port=PORT):
        self.lab, self.port, self.process = lab, port, None
        self.dir = lab.path("%s-%d" % (name, port))
        os.mkdir(self.dir)
        self.write(ZONE, RECORDS)

    def path(self, name):
        return os.path.join(self.dir, name)

    def write(self, name, text):
        with open(self.path(name), "w") as f:
            f.write(text)

    def make_key(self, file="key"):
        done = subprocess.run(["tsig-keygen", "jaco"], env=dict(os.environ, PATH=PATH), check=True,
                              capture_output=True, text=True)
        self.write(file, done.stdout)
        return re.search('secret "(.*)"', done.stdout)[1]

    def run(self, *argv):
        self.process = self.lab.run(*argv, PATH=PATH)
        wait(lambda: self.lab.is_open(self.port))

    def stop(self):
        self.process.terminate()
        self.process.wait(30)

    def texts(self, name=NAME):
        """What stands there now."""
        with self.lab.connect("127.0.0.1", self.port) as sock:
            dnslib.send_framed(sock, dnslib.query(name, dnslib.TXT))
            answers = dnslib.read_framed(sock).answers
        return [r.data[1:].decode() for r in answers if r.type == dnslib.TXT]

    @property
    def config(self):
        return {"acme_dns_server": "127.0.0.1:%d" % self.port, "acme_dns_key": self.path("key")}


class Bind(Server):
    """With the lines of the manual page, but for @policy.  It has a root of its own, so that it asks nobody.
    @leads_to: a second zone with the names that certd may change, to which the record of the first leads."""

    def __init__(self, lab, policy=POLICY, leads_to=None, options=""):
        super().__init__(lab, "bind")
        self.make_key()
        self.write("root", RECORDS)
        more = ""
        if leads_to:
            self.write(ZONE, RECORDS + "_acme-challenge CNAME shop.%s.\n" % leads_to)
            self.write("other", RECORDS)
            more = ('zone "%s" { type primary; file "%s"; update-policy { grant jaco zonesub TXT; }; };' %
                    (leads_to, self.path("other")))
        self.configure(policy, more, options)
        self.start()

    def configure(self, policy=POLICY, more="", options=""):
        with open(MANUAL) as f:
            (lines,) = re.findall(r'^include "/etc/bind/jaco.key";\n.*?^};\n', f.read(), re.M | re.S)
        for old, new in (("/etc/bind/jaco.key", self.path("key")), ("/var/lib/bind", self.dir), (POLICY, policy)):
            assert old in lines
            lines = lines.replace(old, new)
        self.write("conf", BIND.format(dir=self.dir, port=self.port, zones=lines + more, options=options))

    def start(self):
        self.run("named", "-g", "-n", "1", "-c", self.path("conf"))


class Knot(Server):
    def __init__(self, lab):
        super().__init__(lab, "knot")
        updates = UPDATES.format(dir=self.dir, secret=self.make_key())
        self.write("conf", KNOT.format(dir=self.dir, port=self.port, more=updates))
        self.run("knotd", "-c", self.path("conf"))


class Secondary(Server):
    """What ns.example.com leads to.  It has the zone as the primary had it, until it is told to look."""

    def __init__(self, lab):
        super().__init__(lab, "secondary", PORT + 1)
        self.write("conf", KNOT.format(dir=self.dir, port=self.port, more=SECONDARY))
        lab.net.do("nft", "-f", "-", input="table ip names { chain out { type nat hook output priority -100; "
                   "ip daddr 127.0.0.53 meta l4proto { tcp, udp } th dport 53 dnat to 127.0.0.1:%d; }; }\n" % self.port)
        lab.manage("add-a", host="ns.%s." % ZONE, addresses=["127.0.0.53"])
        self.run("knotd", "-c", self.path("conf"))
        wait(self.has_zone)

    def has_zone(self):
        with self.lab.connect("127.0.0.1", self.port) as sock:
            dnslib.send_framed(sock, dnslib.query(ZONE, dnslib.SOA))
            return bool(dnslib.read_framed(sock).answers)

    def follow(self):
        subprocess.run(["knotc", "-s", self.path("knot.sock"), "zone-refresh", ZONE], check=True, capture_output=True,
                       env=dict(os.environ, PATH=PATH))
