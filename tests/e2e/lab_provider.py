# SPDX-License-Identifier: Apache-2.0
"""The user's DNS provider in the world of lab_world.py: Knot serves the root and one zone.

The world's Unbound then resolves that zone as on the internet, from root hints that name only Knot."""
import re
import signal

from lab import wait_for
from lab_world import GATEWAY, NETWORK

SERVERS, BIND = [NETWORK + "2", NETWORK + "3"], NETWORK + "4"
RECORD = re.compile(r"^ *(\S+\.) +(?:IN )?(NS|A|AAAA|CNAME) +(\S+) *$", re.M)
KNOT = """server:
  rundir: {dir}
  listen: [{listen}]
database:
  storage: {dir}
zone:
  - domain: .
    file: {dir}/root.zone
  - domain: {zone}
    file: {dir}/user.zone
"""
NAMED = """options {{ directory "{dir}"; pid-file none; session-keyfile none; dnssec-validation no;
  listen-on {{ {address}; }}; listen-on-v6 {{ none; }}; allow-query {{ any; }}; }};
controls {{ }};
zone "." {{ type hint; file "hints"; }};
"""


def name_servers(zone, parent):
    return "".join("{0}. 3600 IN NS ns{1}.{2}.\nns{1}.{2}. 3600 IN A {3}\n".format(zone, i, parent, address)
                   for i, address in enumerate(SERVERS))


class Provider:
    def __init__(self, world, zone):
        self.world, self.zone, self.records, self.serial = world, zone, set(), 0
        for address in SERVERS:
            world.run("ip", "addr", "add", address + "/32", "dev", "eth0")
        world.write("hints", name_servers("", "root"))
        world.write("root.zone", ". 1 SOA ns0.root. admin.root. 1 1 1 1 1\n" + world.read("hints")
                    + name_servers(zone, zone))
        world.write("knot.conf", KNOT.format(dir=world.dir, zone=zone, listen=", ".join(SERVERS)))
        self.write_zone()
        self.knot = world.start("knotd", "-c", world.dir + "/knot.conf")
        self.wait_for_zone(SERVERS[0])
        world.dns_settings = '  root-hints: "%s/hints"\n  local-zone: "%s." transparent\n' % (world.dir, zone)
        world.write_zone()
        world.dns.send_signal(signal.SIGHUP)
        self.wait_for_zone(GATEWAY)

    def dig(self, server, *question):
        return self.world.run("dig", "+short", "@" + server, *question).split()

    def write_zone(self):
        self.serial += 1
        self.world.write("user.zone", "@ 1 SOA ns0 admin %d 1 1 1 1\n" % self.serial
                         + name_servers(self.zone, self.zone)
                         + "".join("%s 3600 %s %s\n" % record for record in self.records))

    def wait_for_zone(self, server):
        wait_for("the zone at " + server, lambda: self.dig(server, self.zone, "SOA")[2:3] == [str(self.serial)])

    def enter(self, text):
        """Creates the records in @text, and deletes those that jaco cluster domain lists for that."""
        stale = re.search(r"^Delete .*\n(  .*\n)*", text, re.M)
        self.records |= set(RECORD.findall(text))
        self.records -= set(RECORD.findall(stale[0] if stale else ""))
        self.write_zone()
        self.knot.send_signal(signal.SIGHUP)
        self.wait_for_zone(SERVERS[0])

    def start_bind(self):
        """A second resolver, at BIND."""
        self.world.run("ip", "addr", "add", BIND + "/32", "dev", "eth0")
        self.world.write("named.conf", NAMED.format(dir=self.world.dir, address=BIND))
        self.world.start("named", "-g", "-n1", "-c", self.world.dir + "/named.conf")
        self.wait_for_zone(BIND)
