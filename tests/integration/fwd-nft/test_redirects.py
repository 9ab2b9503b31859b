# SPDX-License-Identifier: Apache-2.0
"""The bridges that the real jaco-fwd-nft prepares for remembered addresses."""
import contextlib
import json
import os

import pytest

from fwd_lab import CLUSTER, Host, Lab
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")


@pytest.fixture
def host():
    old = {"network": "web", "address": "10.210.0.7", "replica": "shop-web-0", "until": 1, "gone": True,
           "to": "10.210.0.2"}
    with contextlib.closing(Lab()) as lab:
        host = Host(lab, "n1")
        host.store.change(dict([("/cluster/meta", CLUSTER), ("/remembered/shop/web", {"addresses": [old]}),
                                lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web")]))
        host.start()
        yield host


def bridge_of(host):
    return json.loads(host.ns.ip("-j", "-d", "addr", "show", "dev", "jaco-web"))[0]


def wait_for_addresses(host):
    wait_for("the gateway, and then the remembered address",
             lambda: [one["local"] for one in bridge_of(host)["addr_info"]] == ["10.210.0.1", "10.210.0.7"], 10)


def test_a_bridge_that_is_created_later_gets_the_remembered_address(host):
    """No record changes when the engine creates a bridge, and the full pass may be 30 seconds away."""
    for _ in range(2):      # a pass at the daemon's start can find only the first
        host.ns.ip("link", "add", "jaco-web", "type", "bridge")
        host.ns.ip("addr", "add", "10.210.0.1/24", "dev", "jaco-web")
        wait_for_addresses(host)
        host.ns.ip("link", "del", "jaco-web")


def test_the_gateway_is_the_first_address_even_if_it_comes_late(host):
    """Otherwise Docker loses the network at its next start."""
    host.ns.ip("link", "add", "jaco-web", "type", "bridge")
    wait_for("a pass", lambda: bridge_of(host)["linkinfo"]["info_data"]["nf_call_iptables"], 10)
    assert bridge_of(host)["addr_info"] == []
    host.ns.ip("addr", "add", "10.210.0.1/24", "dev", "jaco-web")
    wait_for_addresses(host)
    for action in "del", "add":
        host.ns.ip("addr", action, "10.210.0.1/24", "dev", "jaco-web")
    wait_for_addresses(host)
