# SPDX-License-Identifier: Apache-2.0
"""jaco cluster domain on three packaged servers, behind Unbound and BIND.  The tests build on each other.

    python3 -m pytest -xs tests/e2e/public_name.py

It takes about ten minutes, so no suite collects it.  It prints how long clients failed."""
import concurrent.futures
import contextlib
import json
import re
import time

import pytest

from lab import wait_for
from lab_machine import package
from lab_provider import BIND, Provider
from lab_world import GATEWAY, World, each

PARENT = "jaco-tutorial.com"      # only the world's DNS is ever queried
ZONE, SHOP = "edge." + PARENT, "shop." + PARENT
NETWORK6 = "3ffe:1::"             # retired, like the world's IPv4 range
RESOLVERS = {"Unbound": GATEWAY, "BIND": BIND}
COMPOSE = """services:
  web: {image: "web:1", command: [/busybox, httpd, -f], stop_signal: SIGKILL, deploy: {replicas: 3}}
"""
# It tries only the first address, and prints when each attempt began and ended.
CLIENT = """while :; do began=$(date +%s.%N)
address=$(dig +short +time=5 +tries=2 @$0 $1 | grep -m1 '^[0-9]')
echo $began $(curl -so/dev/null -m2 -w'%{http_code}' --cacert bundle --resolve $1:443:$address https://$1/etc/hosts \
    || echo -) ${address:-none} $(date +%s.%N); sleep 0.3; done >client-$0"""


class Lab:
    def __init__(self, world):
        self.world, self.provider, self.servers = world, Provider(world, PARENT), world.rent(3)
        self.provider.start_bind()
        self.jaco("server", "add", "--package", package(world.dir + "/release", "1.0+1"),
                  *(server.target for server in self.servers))
        each(lambda server: server.run("tar -C /bin -c busybox | docker import - web:1"), self.servers)

    def jaco(self, *args):
        output = self.world.laptop.must(*args)
        print("$ jaco %s\n%s" % (" ".join(args), output))
        return output

    def apply(self, *domains):
        self.world.write("compose.yaml", COMPOSE)
        self.world.write("jaco.yaml", json.dumps({"deployment": "shop", "routes": [
            {"domain": domain, "service": "web", "port": 80, "tls": "auto"} for domain in domains]}))
        self.jaco("apply", self.world.dir + "/jaco.yaml", "--wait")

    def wait_for_certificate(self, domain):
        wait_for("the certificate of " + domain, lambda: any(
            (row["domain"], row["state"]) == (domain, "valid") for row in self.servers[0].get("cert list")), 120)

    def wait_for_answer(self, servers):
        for resolver in RESOLVERS.values():
            wait_for("the answer", lambda: set(self.provider.dig(resolver, ZONE)) == {s.address for s in servers})

    def wait_for_condition(self, code):
        wait_for(code, lambda: '"%s"' % code in json.dumps(self.servers[0].ask("status")[1]))
        print(self.servers[0].run("jaco status | grep ALARM"))

    def wait_for_health(self):
        wait_for("a healthy cluster", lambda: self.servers[0].ask("status --exit-code")[0] == 0, 180)

    def update_delegation(self):
        self.provider.enter(self.jaco("cluster", "domain", ZONE))
        self.jaco("cluster", "domain", ZONE)
        assert self.servers[0].get("cluster domain")["state"] == "delegated"

    def attempts(self, resolver):
        return [line.split() for line in self.world.read("client-" + resolver).splitlines()]

    @contextlib.contextmanager
    def clients(self):
        """Yields a list that gets the failed attempts."""
        began, failures = time.time(), []
        clients = [self.world.start("sh", "-c", CLIENT, resolver, SHOP) for resolver in RESOLVERS.values()]
        yield failures
        ended = time.time()
        for client, (name, resolver) in zip(clients, RESOLVERS.items()):
            wait_for("40 successes in a row", lambda: ["200"] * 40 == [
                row[1] for row in self.attempts(resolver) if float(row[0]) > ended][-40:], 120)
            client.kill()
            rows = self.attempts(resolver)
            failed = [(round(float(row[0]) - began, 1), *row[1:3]) for row in rows if row[1] != "200"]
            print("%s: %d of %d connections failed, and the slowest took %.1f s: %s" % (
                name, len(failed), len(rows), max(float(row[3]) - float(row[0]) for row in rows), failed))
            failures += failed


@pytest.fixture(scope="module")
def lab():
    with contextlib.closing(World()) as world:
        yield Lab(world)


def test_the_printed_records_delegate_the_name(lab):
    lab.servers[0].run("ufw allow 22/tcp && ufw allow 7001/tcp && ufw allow 51820/udp && ufw --force enable")
    lab.jaco("cluster", "domain", ZONE, "--open-firewall")
    assert "53/udp" in lab.servers[0].run("ufw status")
    lab.wait_for_condition("delegation_missing")
    lab.update_delegation()
    lab.wait_for_answer(lab.servers)
    assert lab.jaco("net", "exposure").count(":53/") == 6
    lab.provider.enter("%s. CNAME %s." % (SHOP, ZONE))
    lab.apply(SHOP)
    lab.wait_for_certificate(SHOP)
    lab.wait_for_health()


def test_pebble_issues_a_wildcard_and_a_name_without_port_80(lab):
    domains = "*.apps." + PARENT, "mail." + PARENT
    lab.apply(SHOP, *domains)
    wait_for("the advice", lambda: "CNAME" in str(lab.servers[0].get("cert list")[0]))
    lab.jaco("cert", "list")
    for domain in domains:
        lab.provider.enter(lab.jaco("cert", "dns", domain))
    for domain in domains:
        lab.wait_for_certificate(domain)


def test_clients_recover_from_a_power_cut(lab):
    with lab.clients():
        lab.servers[2].power_cut()
        lab.wait_for_answer(lab.servers[:2])
    with lab.clients() as failures:
        lab.servers[2].power_on()
        lab.wait_for_answer(lab.servers)
    assert not failures
    lab.wait_for_health()


def test_no_connection_fails_during_a_reboot(lab):
    with lab.clients() as failures, concurrent.futures.ThreadPoolExecutor() as pool:
        command = pool.submit(lab.jaco, "server", "reboot")
        while not concurrent.futures.wait([command], 0.5).done:
            for server in lab.servers:
                if server.process.poll() is not None:
                    server.power_cut()
                    server.power_on()
        command.result()
        lab.servers[1].reboot()
        lab.wait_for_answer(lab.servers)
    assert not failures


def test_a_firewall_of_the_provider_is_noticed(lab):
    lab.world.wire.drop('oifname "n2" tcp dport 443')
    lab.wait_for_answer(lab.servers[::2])
    lab.wait_for_condition("public_port_blocked")
    lab.world.wire.mend()
    lab.wait_for_answer(lab.servers)


def test_a_node_that_is_cut_off_sends_clients_to_the_others(lab):
    for direction in "iifname", "oifname":
        for port in "sport", "dport":
            lab.world.wire.drop('%s "n3" meta l4proto { tcp, udp } th %s { 7001, 51820 }' % (direction, port))
    for server in lab.servers:
        wait_for("the answer of " + server.name, lambda: set(lab.provider.dig(server.address, ZONE)) == {
            other.address for other in lab.servers[:2]})
    lab.world.wire.mend()
    lab.wait_for_health()


def test_new_ipv6_addresses_are_served(lab):
    lab.world.run("ip", "addr", "add", NETWORK6 + "1/64", "dev", "eth0", "nodad")
    for i, server in enumerate(lab.servers):
        server.run("ip addr add {0}1{1}/64 dev eth0 nodad && ip route add default via {0}1".format(NETWORK6, i))
    wait_for("three addresses", lambda: len(lab.provider.dig(NETWORK6 + "10", ZONE, "AAAA")) == 3)
    lab.wait_for_condition("delegation_stale")
    lab.update_delegation()


def test_zonemaster_objects_only_to_the_addresses_of_the_lab(lab):
    output = lab.world.run("zonemaster-cli", "--hints", "hints", "--raw", "--level", "INFO", ZONE)
    print("\n".join(line[:200] for line in output.splitlines() if " INFO " not in line))
    assert "ONE_SOA_SERIAL" in output
    assert all("NAMESERVER_IP_PRIVATE_NETWORK" in line for line in re.findall(r" (?:ERROR|CRITICAL) .*", output))


def test_no_connection_fails_when_a_server_is_removed(lab):
    with lab.clients() as failures:
        lab.jaco("server", "remove", "n3", "--yes")
    assert not failures
    lab.wait_for_condition("delegation_stale")
    lab.update_delegation()
    lab.wait_for_health()


def test_off_releases_the_port(lab):
    server = lab.servers[0]
    server.run("systemctl restart jaco-dnsd")
    assert lab.provider.dig(server.address, ZONE)
    lab.jaco("cluster", "domain", "--off", "--yes")
    wait_for("a free port", lambda: not server.run("ss -Hltun src %s:53" % server.address))
