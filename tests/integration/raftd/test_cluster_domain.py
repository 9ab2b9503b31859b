# SPDX-License-Identifier: Apache-2.0
"""The public zone is state of the cluster: who may set it, and what it excludes."""
import pytest

from lab_raftds import audit, cluster, fails, jaco  # noqa: F401
from lab_remote import Remote, issue

ZONE = "edge.example.com"


@pytest.fixture
def node(cluster):  # noqa: F811
    return cluster.grow(1).nodes[0]


def apply(caller, ports="", domain="shop.example.com"):
    return caller.call("deploy.apply", compose=b"services: {web: {image: 'x:1', ports: [%s]}}" % ports.encode(),
                       jaco=b"deployment: shop\nroutes: [{domain: '%s', service: web, port: 80}]" % domain.encode())


def test_a_name_is_replaced_only_after_off(node):
    call = node.rpc().call
    for name in "example.com", "*.example.com", "", "x" * 40 + ".example.com":
        fails("validation_failed", "", call, "cluster.domain", name=name)
    for name in ZONE.upper(), ZONE:
        call("cluster.domain", name=name)
    fails("conflict", ZONE, call, "cluster.domain", name="other.example.com")
    for _ in range(2):
        call("cluster.domain", off=True)
    assert [event["payload"] for event in audit(node, "cluster_domain")] == [
        {"domain": ZONE, "state": state} for state in ("on", "off")]


def test_a_name_with_another_use_is_refused(node):
    rpc = node.rpc()
    for name in "example.com", "example.co.uk", "co.uk", "acme.duckdns.org":
        fails("validation_failed", "is a registered domain", rpc.call, "cluster.domain", name=name)
    apply(rpc, domain="shop.example.co.uk")
    fails("validation_failed", "has a route", rpc.call, "cluster.domain", name="shop.example.co.uk")
    for domain in "app.edge.example.co.uk", "edge.example.co.uk":   # the second time, it only checks the records
        apply(rpc, domain=domain)
        rpc.call("cluster.domain", name="edge.example.co.uk")


def test_commands_say_why_a_reserved_name_has_no_certificate(node):
    apply(node.rpc())
    row, = node.rpc().call("cert.list")["items"]
    assert (row["domain"], row["state"]) == ("shop.example.com", "none") and "reserved names" in row["message"]
    assert row["message"] in jaco(node, "cert", "list")
    assert row["message"] in jaco(node, "explain", "cert", "shop.example.com")
    apply(node.rpc(), domain="shop.myexample.com")
    assert node.rpc().call("cert.list") == {}


def test_port_53_has_one_owner(node):
    rpc = node.rpc()
    apply(rpc, "'50-60:50-60/udp'")
    fails("port_conflict", "shop/web", rpc.call, "cluster.domain", name=ZONE)
    apply(rpc, "'127.0.0.1:53:53/udp'")
    rpc.call("cluster.domain", name=ZONE)
    fails("reserved_port", ZONE, apply, rpc, "'53:53'")


def test_the_token_of_a_deployment_gains_no_name(node):
    node.rpc().call("cluster.domain", name=ZONE)
    far = Remote(node, issue(node, "ci", deployments=["shop"]))
    fails("permission_denied", "ci", far.call, "cluster.domain", off=True)
    for domain in ZONE, "a." + ZONE, "*." + ZONE:
        fails("permission_denied", "public name", apply, far, "", domain)
    apply(far)
