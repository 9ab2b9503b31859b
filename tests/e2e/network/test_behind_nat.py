# SPDX-License-Identifier: Apache-2.0
"""A server that nobody can connect to joins and works as any other."""
import os

import pytest

from lab import write_manifest
from lab_cluster import Cluster

COMPOSE = "services:\n  web: {image: 'jaco/test:1', entrypoint: [], command: [/bin/kit, http], expose: ['8080']}\n"
OVERLAY = """deployment: hello
services: [{name: web, placement: global}]
routes: [{domain: hello.localhost, service: web, port: 8080, tls: off}]
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces and engines")
def test_a_server_behind_nat_joins():
    with Cluster(count=3, join=False) as c:
        c.n1.init()
        c.wire.drop('oifname "n3" tcp flags & (syn | ack) == syn')
        for host in (c.n2, c.n3):
            c.join(host)
        for name in ("n2", "n3"):
            c.wait_state(name, "ready")
        c.n2.apply(write_manifest(c.n2, "hello", COMPOSE, OVERLAY))
        assert set(c.where("hello/web").values()) == {"n1", "n2", "n3"}
        there = next(r["id"] for r in c.n1.replicas("hello/web") if r["node"] == "n3")
        assert "kit" in c.n2.do("exec", there, "--", "ls", "/bin")
        assert {host.http("hello.localhost")[0] for host in c for _ in range(6)} == {200}
        assert c.n1.do("status").startswith("all is well")
