# SPDX-License-Identifier: Apache-2.0
"""The bridges that the real jaco-fwd-nft prepares for remembered addresses."""
import contextlib
import os

import pytest

from fwd_lab import CLUSTER, Host, Lab
from waiting import wait_for

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")


def test_a_bridge_that_is_created_later_gets_the_remembered_address():
    """No record changes when the engine creates a bridge, and the full pass may be 30 seconds away."""
    old = {"network": "web", "address": "10.210.0.7", "replica": "shop-web-0", "until": 1, "gone": True,
           "to": "10.210.0.2"}
    with contextlib.closing(Lab()) as lab:
        host = Host(lab, "n1")
        host.store.change(dict([("/cluster/meta", CLUSTER), ("/remembered/shop/web", {"addresses": [old]}),
                                lab.subnet("shop", "web", "n1", "10.210.0", "jaco-web")]))
        host.start()
        for _ in range(2):      # a pass at the daemon's start can find only the first
            host.ns.ip("link", "add", "jaco-web", "type", "bridge")
            host.ns.ip("addr", "add", "10.210.0.1/24", "dev", "jaco-web")
            wait_for("the address", lambda: "10.210.0.7/32" in host.ns.ip("addr", "show", "dev", "jaco-web"), 10)
            host.ns.ip("link", "del", "jaco-web")
