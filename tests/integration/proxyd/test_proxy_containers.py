# SPDX-License-Identifier: Apache-2.0
"""Which containers of its own node jaco-proxyd counts as listed in exempt, allow and ingress.trusted_proxies."""
import hashlib
import ipaddress
import socket

import pytest
from fake_raftd import Store
from fwd_lab import Netns
from lab_proxy import LIMIT, Peer, lab  # noqa: F401
from test_proxy_daemon import Node, ingress, put_replica, route
from test_proxy_forward_auth import decide, request

OFFICE, OWN, OTHER, CUSTOM, PROXY = "10.1.2.3", "10.244.1.5", "10.244.2.5", "10.9.0.5", "10.0.0.9"
PREFIX = ipaddress.IPv6Address(b"\xfd" + hashlib.sha256(b"x").digest()[:5] + bytes(10))
OFFICE6, OWN6, OTHER6 = "fd00::7", *(str(PREFIX + int(ipaddress.IPv4Address(one))) for one in (OWN, OTHER))


def put_subnet(store, deployment, cidr, **more):
    store.put("/subnet/%s/default/n1" % deployment, {
        "deployment": deployment, "network": "default", "host": "n1", "cidr": cidr, "gateway": cidr[:-4] + "1",
        "bridge": "jaco-" + deployment, "scope": 1, **more})


@pytest.fixture
def node(tmp_path):
    """A node in a network namespace that has all addresses of 10.0.0.0/8, and trusts them as proxies."""
    ns, store = Netns("own"), Store()
    ns.ip("route", "add", "local", "10.0.0.0/8", "dev", "lo")
    store.put("/cluster/meta", {"id": "x", "name": "c", "ca_cert": "x", "created": 1, "cluster_epoch": 1})
    put_subnet(store, "shop", "10.244.1.0/24", cidr6="%s/120" % (ipaddress.IPv6Address(OWN6) - 5))
    put_subnet(store, "blog", "10.244.2.0/24")
    put_subnet(store, "wiki", "10.9.0.0/24")
    for service in ("web", "login"):
        put_replica(store, 0, "127.0.0.1", service=service)
    with ns:
        made = Node(tmp_path, store, trusted="10.0.0.0/8")
        yield made
        made.close()
    ns.close()


@pytest.fixture(params=["exempt", "allow"])
def listing(request, node, lab):  # noqa: F811
    """listing(networks...) sets the list of the route, which belongs to shop."""
    app, login = lab.replica(), lab.replica(decide)

    def put(*networks):
        auth = {"deployment": "shop", "service": "login", "port": login.port, "path": "/", "exempt": list(networks)}
        route(node.store, "a.test", app,
              **({"forward_auth": auth} if request.param == "exempt" else {"allow": list(networks)}))
        revision = node.store.desired
        node.store.wait(lambda: ingress(node.store).get("generation", 0) >= revision, why="the route")
    return put


def passes(node, source, reported=None):
    """Does a request from @source pass?  It reports the client @reported in a PROXY header."""
    peer = Peer(socket.create_connection(("127.0.0.1", node.port), LIMIT, (source, 0)))
    if reported:
        peer.send("PROXY TCP%d %s %s 1 80\r\n" % (6 if ":" in reported else 4, reported, reported))
    peer.send(request(fields=""))
    status = peer.response()[0]
    peer.close()
    assert status in (200, 302, 403)
    return status == 200


def test_surrounding_network_does_not_include_containers_of_other_deployments(node, listing):
    listing("10.0.0.0/8", "fd00::/8")
    assert [one for one in (OFFICE, OWN, OTHER, CUSTOM) if passes(node, one)] == [OFFICE, OWN]
    assert [one for one in (OFFICE6, OWN6, OTHER6) if passes(node, PROXY, one)] == [OFFICE6, OWN6]


def test_containers_can_be_listed(node, listing):
    for network in ("10.244.0.0/16", OTHER, "0.0.0.0/0"):
        listing(network)
        assert passes(node, OTHER), network
    listing("::/0")
    assert passes(node, PROXY, OTHER6) and not passes(node, OTHER)


def test_container_of_another_deployment_cannot_report_a_listed_address(node, listing):
    listing("192.0.2.7")
    assert [one for one in (PROXY, OWN, OTHER) if passes(node, one, "192.0.2.7")] == [PROXY, OWN]


def test_subnet_that_goes_to_another_deployment_is_no_longer_listed(node, listing):
    listing("10.0.0.0/8")
    assert passes(node, OWN)
    subnet = node.store.get("/subnet/shop/default/n1")
    node.store.change({"/subnet/shop/default/n1": None, "/subnet/team/default/n1": dict(subnet, deployment="team")})
    node.daemon.wait(lambda: not passes(node, OWN), LIMIT, "the new owner")
