# SPDX-License-Identifier: Apache-2.0
"""Names of services with and without IPv6 addresses, resolved by glibc, musl, BusyBox and dig: they query jaco-dnsd
on port 53 of a network namespace."""
import json
import os
import signal
import subprocess

import pytest

from dnslib import DNSD, LIMIT
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for a network namespace")

POOL6 = "fd5c:1b2a:90e7::"
WEB, WEB6, OLD = "10.128.0.2", POOL6 + "a80:2", "10.128.0.3"
TABLE = {
    "listeners": [{"address": "127.0.0.1:53", "scope": "shop"}],
    "pool": ["10.128.0.0/9", POOL6 + "a80:0/105"],
    "scopes": [{"deployment": "shop", "services": [
        {"name": "web", "replicas": [{"index": 0, "address": WEB, "address6": WEB6}]},
        {"name": "old", "replicas": [{"index": 0, "address": OLD}]}]}],
    "forwarders": ["127.0.0.1:5300"], "cache_bytes": 0,
}
# What the upstream has, another jaco-dnsd.
OUTSIDE = {"dual.example.com": ("1.2.3.4", "2001:db8::4"), "lan.example.com": ("192.168.3.4", "2001:db8::5")}
UPSTREAM = {
    "listeners": [{"address": "127.0.0.1:5300", "scope": "outside"}],
    "scopes": [{"deployment": "outside", "services": [
        {"name": name, "replicas": [{"index": 0, "address": a, "address6": aaaa}]}
        for name, (a, aaaa) in OUTSIDE.items()]}],
}
MUSL = """
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *at = NULL;
    char text[INET6_ADDRSTRLEN];

    for (getaddrinfo(argv[1], NULL, &hints, &at); at; at = at->ai_next)
        if (!getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST))
            puts(text);
    return 0;
}
"""


class Server:
    """A jaco-dnsd that serves @table; @enter leads into its namespace."""

    def __init__(self, path, table, enter):
        path.with_suffix(".json").write_text(json.dumps(table))
        self.log = path.with_suffix(".log")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([*enter, DNSD, "--standalone", path.with_suffix(".json")],
                                            stdout=log, stderr=log)
        self.wait("serving")

    def wait(self, event, times=1):
        wait_for(event, lambda: self.log.read_text().count(event) >= times, LIMIT, process=self.process,
                 log=self.log.read_text)

    def close(self):
        self.process.terminate()
        assert self.process.wait(LIMIT) == 0, self.log.read_text()


class Namespace:
    def __init__(self, path):
        (path / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.dnsd = Server(path / "dnsd", TABLE, [
            "unshare", "--net", "--mount", "sh", "-c", "ip link set lo up && mount --bind %s/resolv.conf "
            "/etc/resolv.conf && exec \"$@\"" % path, "sh"])
        self.enter = ["nsenter", "--net", "--mount", "--target", str(self.dnsd.process.pid)]
        self.upstream = Server(path / "upstream", UPSTREAM, self.enter)

    def run(self, *command):
        return subprocess.run([*self.enter, *map(str, command)], check=False, text=True, timeout=LIMIT,
                              stdout=subprocess.PIPE).stdout

    def words(self, *command):
        return set(self.run(*command).split())

    def close(self):
        self.upstream.close()
        self.dnsd.close()


@pytest.fixture(scope="module")
def inside(tmp_path_factory):
    space = Namespace(tmp_path_factory.mktemp("ipv6"))
    yield space
    space.close()


def test_glibc_resolves_services_with_and_without_ipv6(inside):
    assert {WEB, WEB6} <= inside.words("getent", "ahosts", "web")
    assert OLD in inside.words("getent", "ahosts", "old")
    assert inside.words("getent", "hosts", WEB6) == {WEB6, "shop-web-0.shop.jaco.internal"}


def test_musl_resolves_services_with_and_without_ipv6(inside, tmp_path):
    """It takes NXDOMAIN of either question for "no such host"."""
    (tmp_path / "musl.c").write_text(MUSL)
    subprocess.run(["musl-gcc", "-static", "-o", tmp_path / "musl", tmp_path / "musl.c"], check=True)
    assert inside.words(tmp_path / "musl", "web") == {WEB, WEB6}
    assert inside.words(tmp_path / "musl", "old") == {OLD}


def test_busybox_resolves_services_with_and_without_ipv6(inside):
    assert {WEB, WEB6} <= inside.words("busybox", "nslookup", "web.shop", "127.0.0.1")
    answer = inside.run("busybox", "nslookup", "old.shop", "127.0.0.1")
    assert OLD in answer and "NXDOMAIN" not in answer


def test_dig_gets_aaaa_and_ptr_records(inside):
    assert inside.words("dig", "+short", "web", "AAAA") == {WEB6}
    assert "status: NOERROR" in inside.run("dig", "old", "AAAA")
    assert inside.words("dig", "+short", "-x", WEB6) == {"shop-web-0.shop.jaco.internal."}
    assert "status: NXDOMAIN" in inside.run("dig", "-x", POOL6 + "a80:9")


def test_ipv6_only_node_omits_public_ipv4_addresses(inside):
    """BusyBox tries one address only, so public IPv4 addresses are left out there."""
    def addresses(name, *more):
        return inside.words("dig", "+short", name, "A", *more), inside.words("dig", "+short", name, "AAAA")

    def reload(times, routes):
        inside.run("sh", "-c", routes)
        inside.dnsd.process.send_signal(signal.SIGHUP)
        inside.dnsd.wait("reloaded", times)

    as_it_is = {name: ({a}, {aaaa}) for name, (a, aaaa) in OUTSIDE.items()}
    assert {name: addresses(name) for name in OUTSIDE} == as_it_is
    reload(1, "ip link add up0 type veth peer name up1 && ip link set up0 up && ip link set up1 up && "
              "ip -6 route add default dev up0")
    assert addresses("dual.example.com") == (set(), {"2001:db8::4"})
    assert "status: NOERROR" in inside.run("dig", "dual.example.com", "A")
    assert addresses("dual.example.com", "+dnssec") == as_it_is["dual.example.com"]
    assert addresses("lan.example.com") == as_it_is["lan.example.com"]
    assert addresses("web") == ({WEB}, {WEB6})
    reload(2, "ip route add default dev up0")
    assert {name: addresses(name) for name in OUTSIDE} == as_it_is
