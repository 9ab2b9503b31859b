# SPDX-License-Identifier: Apache-2.0
"""Subnets and addresses that a compose file asks for, before and after another server joins."""
import os
import subprocess

import pytest

from lab import sh, wait_for, write_manifest
from lab_cluster import Cluster

SUBNET, WEB = "172.28.0.0/16", "172.28.0.42"
APP = """services:
  web:
    image: jaco/test:1
    networks: {inner: {ipv4_address: %s}}
  peer:
    image: jaco/test:1
    networks: [inner]
networks:
  inner: {ipam: {config: [{subnet: %s}]}}
""" % (WEB, SUBNET)
ROUTED = "deployment: fix\nacme: off\nroutes: [{domain: fix.test, service: web, port: 8080}]\n"


@pytest.fixture(scope="module")
def pair():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=2, join=False) as c:
        yield c


def visit(host, *url):
    return subprocess.run(host.enter("curl", "-sm10", *url), capture_output=True, text=True).stdout


def test_joining_server_keeps_its_containers_in_an_overlapping_subnet(pair):
    """docker compose gives everybody 172.18.0.0/16 first, so that the two meet."""
    n1, n2 = pair
    docker = ["docker", "-H", "unix://" + n2.socket]
    sh(*docker, "network", "create", "--subnet", SUBNET, "theirs")
    sh(*docker, "run", "-d", "--name", "old", "-e", "NAME=old", "--network", "theirs", "--ip", WEB, "jaco/test:1")
    sh(*docker, "run", "-d", "--name", "neighbour", "--network", "theirs", "jaco/test:1")

    def is_old_there():
        inside = sh(*docker, "exec", "neighbour", "/bin/kit", "probe", "http", WEB, "8080", "/")
        return '"name":"old"' in inside and '"name":"old"' in visit(n2, "http://%s:8080/" % WEB)

    assert is_old_there()
    n1.init()
    n1.apply(write_manifest(n1, "fix", APP, ROUTED))
    assert n1.get("get", "replicas", "fix/web")[0]["address"] == WEB
    assert n1.exec("fix-peer-0", "/bin/kit", "probe", "http", WEB, "8080", "/")[0] == 0
    assert n1.exec("fix-web-0", "/bin/kit", "probe", "ping", n2.address)[0] == 0, "they reach the world"
    pair.join(n2)
    pair.wait_state("n2", "ready")
    wait_for("the alarm", lambda: "network fix/inner on n1 is unreachable on this node" in n1.do("status"))
    assert is_old_there()
    wait_for("the ingress of n1", lambda: "fix-web-0" in visit(n1, "-H", "Host: fix.test", "http://127.0.0.1/"))
    assert '"name":"old"' not in visit(n2, "-H", "Host: fix.test", "http://127.0.0.1/")
