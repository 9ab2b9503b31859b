# SPDX-License-Identifier: Apache-2.0
"""Who connects to a published port, as the container sees it."""
import json
import socket

import pytest
from lab import Host, sh, wait_for, write_manifest

HERE, THERE = "198.51.100.5", "198.51.100.6"
HERE6, THERE6 = "2001:db8:1::5", "2001:db8:1::6"
COMPOSE = """
services:
  seen: {image: "jaco/test:1", ports: ["18098:8080"]}
  inside: {image: "jaco/test:1", ports: ["18099:8080"], networks: [closed]}
  mail:
    image: jaco/test:1
    ports: ["0.0.0.0:18125:8080", "0.0.0.0:18126:8080", "[::]:18126:8080"]
    networks: [closed, front, rear]
    sysctls: {net.ipv4.conf.all.rp_filter: 1}
  names: {image: "jaco/test:1", command: [udp, "53"], ports: ["18053:53/udp"]}
  both:
    image: jaco/test:1
    entrypoint: [/bin/busybox, sh, -c]
    command: ["mkdir /tmp/cgi-bin && cd /tmp/cgi-bin && printf '#!/bin/sh\\\\necho; echo $$REMOTE_ADDR\\\\n' >who &&
      busybox chmod +x who && exec busybox httpd -f -p 8080 -h /tmp"]
    ports: ["18100:8080"]
networks:
  default: {enable_ipv6: true}
  closed: {internal: true}
  front: {}
  rear: {}
"""
OVERLAY = "deployment: mail\n"


@pytest.fixture(scope="module")
def host():
    """One node, and a machine outside of it."""
    h = Host()
    client = h.ns + "c"
    try:
        sh("ip", "netns", "add", client)
        sh("ip", "-n", h.ns, "link", "add", "out0", "type", "veth", "peer", "name", "eth0", "netns", client)
        for ns, name, address, address6 in ((h.ns, "out0", HERE, HERE6), (client, "eth0", THERE, THERE6)):
            sh("ip", "-n", ns, "addr", "add", address + "/30", "dev", name)
            sh("ip", "-n", ns, "addr", "add", address6 + "/64", "dev", name, "nodad")
            sh("ip", "-n", ns, "link", "set", name, "up")
        h.client = client
        h.start()
        h.init()
        h.apply(write_manifest(h, "mail", COMPOSE, OVERLAY))
        yield h
    finally:
        h.close()
        sh("ip", "netns", "del", client)


def seen_by(host, port, address=HERE):
    """The client's address that the container behind the port tells."""
    out = sh("ip", "netns", "exec", host.client, "curl", "-s", "-m", "20", "http://%s:%d/" % (address, port))
    return json.loads(out)["peer"].split(":")[0]


def test_container_sees_client_address(host):
    wait_for("the client's own address", lambda: seen_by(host, 18098) == THERE)
    assert all(seen_by(host, 18098) == THERE for _ in range(20))


def test_container_with_several_networks_sees_client_address(host):
    wait_for("the client's own address", lambda: seen_by(host, 18125) == THERE)
    assert all(seen_by(host, 18125) == THERE for _ in range(20))


def test_a_port_on_0_0_0_0_refuses_ipv6_unless_it_is_also_published_there(host):
    wait_for("both ports", lambda: seen_by(host, 18125) and seen_by(host, 18126, "[%s]" % HERE6))
    listeners = sh(*host.enter("ss", "-Hltn", "sport = 18125"))
    assert {line.split()[3] for line in listeners.splitlines()} == {"0.0.0.0:18125"}


def send_hello(host, family, address):
    ask = ("from socket import *; s = socket(%d, 2); s.settimeout(5); s.connect(('%s', 18053)); "
           "s.send(b'hello'); s.recv(9)" % (family, address))
    wait_for("an answer", lambda: not sh("ip", "netns", "exec", host.client, "/usr/bin/python3", "-c", ask))


def test_container_sees_udp_source_address(host):
    send_hello(host, socket.AF_INET, HERE)
    assert "datagram from %s hello" % THERE in host.do("logs", "mail/names")


def test_a_container_with_ipv6_sees_ipv6_clients(host):
    def ask(address):
        return sh("ip", "netns", "exec", host.client, "curl", "-s", "-m", "20", "http://%s:18100/cgi-bin/who" % address)
    wait_for("the client's own address", lambda: THERE6 in ask("[%s]" % HERE6))
    assert all(THERE6 in ask("[%s]" % HERE6) for _ in range(20))
    assert THERE in ask(HERE)


def test_ipv4_only_program_serves_ipv6_clients(host):
    """A connection comes from the client's substitute, and a datagram from the gateway of the network."""
    gateway = host.replicas("mail/seen")[0]["address"].rsplit(".", 1)[0] + ".1"
    (substitute,) = {seen_by(host, 18098, "[%s]" % HERE6) for _ in range(20)}
    assert substitute.startswith("240.1.")
    send_hello(host, socket.AF_INET6, HERE6)
    assert "datagram from %s hello" % gateway in host.do("logs", "mail/names")


def test_published_port_works_on_an_internal_network(host):
    wait_for("an answer", lambda: seen_by(host, 18099))


def test_published_port_keeps_serving_while_firewall_restarts(host):
    wait_for("the client's own address", lambda: seen_by(host, 18098) == THERE)
    host.kill("fwd-nft")
    assert all(seen_by(host, 18098) == THERE for _ in range(20))


def test_published_port_is_reachable_from_host_and_its_containers(host):
    assert host.http("x", port=18098)[0] == 200
    gateway = wait_for("addresses", lambda: host.replicas("mail/seen")[0]["addresses"])[0]["address"]
    gateway = gateway.rsplit(".", 1)[0] + ".1"
    code, out = host.exec("mail-seen-0", "wget", "-q", "-O", "-", "http://%s:18098/" % gateway)
    assert code == 0 and "peer" in out, out
