# SPDX-License-Identifier: Apache-2.0
"""A client that resolved a service's name once keeps reaching the service at that address.  Its connections
end when their container is lost."""
import json
import os
import subprocess
import sys

import pytest

import lab
from lab_cluster import Cluster

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and an engine")

# The default route of front is in the network that app is not in.  kit has no IPv6, so httpd answers that.
COMPOSE = """services:
  front: {image: "jaco/test:1", networks: {back: {}, a-edge: {gw_priority: 1}}}
  outsider: {image: "jaco/test:1", networks: [a-edge]}
  app:
    image: jaco/test:1
    entrypoint:
      [sh, -c, "echo name $$NAME >/tmp/index.html; httpd -p '[::]:8081' -h /tmp; kit udp & exec kit http"]
    environment: {NAME: %s}
    expose: ["8080"]
    networks: [back]
networks: {a-edge: {enable_ipv6: true}, back: {enable_ipv6: true}}
"""
OVERLAY = """deployment: shop
services:
  - {name: front, placement: hosts, hosts: [n1]}
  - {name: outsider, placement: hosts, hosts: [n1]}
  - {name: app, placement: hosts, hosts: [%s], rollout: {monitor: 0s}}
"""
# A connection for each request, as nginx makes them.  It ends with its input, and prints the failures.
LOAD = r"""
import http.client, json, select, sys
failures = []
while not select.select([sys.stdin], [], [], 0.02)[0]:
    for address in sys.argv[1:]:
        try:
            connection = http.client.HTTPConnection(address, 8080, timeout=60)
            connection.request("GET", "/slow?ms=20")
            connection.getresponse().read()
        except (OSError, http.client.HTTPException) as error:
            failures.append("%s: %r" % (address, error))
        connection.close()
print(json.dumps(failures))
"""
# One socket, and so one flow: prints who answers each line of its input.
DATAGRAMS = r"""
import socket, sys
flow = socket.socket(type=socket.SOCK_DGRAM)
flow.settimeout(1)
for line in sys.stdin:
    try:
        flow.sendto(b"x", (sys.argv[1], 9000))
        print(flow.recv(99).decode().strip(), flush=True)
    except OSError:
        print(flush=True)
"""
# Accepts connections on port 9100.  Its input is "connect ADDRESS...", "send" (a byte on each connection) or "count".
# For each line it prints the number of bytes received, of open connections, and of those that were reset.
PEER = r"""
import select, socket, sys
server = socket.create_server(("::", 9100), family=socket.AF_INET6, dualstack_ipv6=True)
links, n_bytes, n_reset = [], 0, 0
while True:
    for ready in select.select([sys.stdin, server, *links], [], [])[0]:
        if ready is server:
            links.append(server.accept()[0])
        elif ready is sys.stdin:
            verb, *addresses = sys.stdin.readline().split()
            links += [socket.create_connection((address, 9100)) for address in addresses]
            for link in links * (verb == "send"):
                link.send(b"x")
            print(n_bytes, len(links), n_reset, flush=True)
        else:
            try:
                n_bytes += len(ready.recv(99))
            except ConnectionResetError:
                links.remove(ready)
                n_reset += 1
"""


class Peer:
    def __init__(self, *enter):
        self.process = lab.begin(*enter, sys.executable, "-c", PEER, stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, text=True)
        self.do("count")

    def do(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        return dict(zip(("bytes", "open", "reset"), map(int, self.process.stdout.readline().split())))

    def await_count(self, name, n):
        lab.wait_for("%d %s" % (n, name), lambda: self.do("count")[name] == n)


class Shop:
    def __init__(self, cluster):
        self.cluster, self.host, self.known = cluster, cluster.n1, []

    def release(self, name, node):
        self.host.apply(lab.write_manifest(self.host, "shop", COMPOSE % name, OVERLAY % node))

    def container(self, service):
        replica, = lab.wait_for("one " + service, lambda: self.host.running("shop/" + service, 1))
        host = getattr(self.cluster, replica["node"])
        return lab.wait_for("one container", lambda: len(
            found := host.api.inspected(jaco__replica_id=replica["id"])) == 1 and found[0])

    def remember(self):
        """Adds both addresses of app to those that front knows."""
        network, = self.container("app")["NetworkSettings"]["Networks"].values()
        self.known += [network["IPAddress"], network["GlobalIPv6Address"]]

    def peer(self, service):
        return Peer("nsenter", "--net=/proc/%d/ns/net" % self.container(service)["State"]["Pid"])

    def begin(self, script, *argv):
        return lab.begin("nsenter", "--net=/proc/%d/ns/net" % self.container("front")["State"]["Pid"], sys.executable,
                         "-c", script, *argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def get(self, service, address):
        return subprocess.run(["nsenter", "--net=/proc/%d/ns/net" % self.container(service)["State"]["Pid"], "curl",
                               "-sm2", ("http://[%s]:8081/" if ":" in address else "http://%s:8080/") % address],
                              capture_output=True, text=True).stdout

    def await_release(self, name):
        for address in self.known:
            lab.wait_for("%s at %s" % (name, address), lambda: name in self.get("front", address))


@pytest.fixture(scope="module")
def shop():
    with Cluster() as cluster:
        for host in cluster:    # as with Podman, or Docker 28
            lab.sh(*host.enter("sysctl", "-qw", "net.bridge.bridge-nf-call-iptables=0",
                               "net.bridge.bridge-nf-call-ip6tables=0"))
        made = Shop(cluster)
        made.release("first", "n1")
        yield made


@pytest.mark.parametrize("name, node", [("updated", "n1"), ("moved-away", "n2"), ("updated-there", "n2"),
                                        ("moved-back", "n1")])
def test_no_request_to_an_earlier_address_fails_in_a_rollout(shop, name, node):
    shop.remember()
    shop.await_release("name")
    load = shop.begin(LOAD, *shop.known[::2])     # httpd does not finish its requests when it stops
    shop.release(name, node)
    shop.await_release(name)
    lab.wait_for("the removal of the old container", lambda: sum(
        len(host.containers(jaco__service="app")) for host in shop.cluster) == 1)
    assert json.loads(load.communicate("")[0]) == []


def test_an_earlier_address_is_answered_after_its_neighbour_entry_expires(shop):
    lab.sh("nsenter", "--net=/proc/%d/ns/net" % shop.container("front")["State"]["Pid"], "ip", "neigh", "flush", "all")
    shop.await_release("moved-back")


def test_an_earlier_address_is_closed_to_other_networks(shop):
    assert [address for address in shop.known[:1] + shop.known[4:6] if shop.get("outsider", address)] == []


def test_connections_outlast_an_outage_but_end_with_a_lost_container_and_datagrams_follow_the_service(shop):
    shop.release("doomed", "n3")
    shop.remember()
    shop.await_release("doomed")
    app, front, ingress = shop.peer("app"), shop.peer("front"), Peer(*shop.host.enter())
    front.do("connect", *shop.known)
    ingress.do("connect", shop.known[-2])
    app.do("connect", next(network["IPAddress"] for name, network in
                           shop.container("front")["NetworkSettings"]["Networks"].items() if "back" in name))
    n = len(shop.known) + 1
    front.await_count("open", n)
    app.await_count("open", n + 1)

    shop.cluster.wire.cut("n3")
    shop.cluster.wait_state("n3", "unreachable")
    shop.cluster.settle()
    shop.cluster.wire.mend()
    shop.cluster.wait_state("n3", "ready")
    app.do("send")
    front.await_count("bytes", n)
    ingress.await_count("bytes", 1)

    flow = shop.begin(DATAGRAMS, shop.known[-2])

    def answer():
        print(file=flow.stdin, flush=True)
        return flow.stdout.readline().strip()
    lab.wait_for("an answer", answer)
    shop.cluster.wire.cut("n3")
    shop.cluster.n3.power_cut()
    shop.cluster.wait_state("n3", "unreachable")
    lab.sh(*shop.host.enter("ip", "route", "add", "default", "via", shop.cluster.n2.address))   # as servers have
    shop.host.do("node", "remove", "n3", "--force")
    shop.release("survivor", "n2")
    shop.await_release("survivor")
    lab.wait_for("an answer of the new container", answer)
    front.await_count("reset", n)
    ingress.await_count("reset", 1)


def test_addresses_are_released_with_their_last_client(shop):
    def held():
        return [line for line in lab.sh(*shop.host.enter("ip", "-o", "address")).splitlines()
                if any(" %s/" % address in line for address in shop.known)]
    assert held()
    shop.host.do("scale", "shop/front", "0")
    lab.wait_for("bridges without them", lambda: not held())
    lab.wait_for("the removal of the record", lambda: not json.loads(
        shop.host.do("rpc", "kv.get", json.dumps({"key": "/remembered/shop/app"}))).get("entry"))
