# SPDX-License-Identifier: Apache-2.0
"""What a container's own resolver makes of the names of its deployment: through the file that runtimed gives it,
from the real dnsd, by the libc of the host and by musl's, which asks all servers at once."""
import itertools
import os
import shutil
import subprocess

import pytest

from lab_engine import Engine
from lab_podman import Podman
from lab_runtimed import sh
from test_podman import Node

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")


@pytest.fixture(scope="module", params=["docker", "podman"])
def engine(request):
    if not shutil.which(request.param):
        pytest.skip("needs " + request.param)
    made = Podman() if request.param == "podman" else Engine()
    yield made
    made.close()


# Docker answers the host name of a container by itself, with the containers of this node; the host's programs
# are there to have a libc that loads its resolver.
APP = """
services:
  web: {image: jaco/test:1, hostname: web, expose: ["8080"]}
  plain: &asker
    image: jaco/test:1
    expose: ["8080"]
    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "/lib64:/lib64:ro", "%s:/tools:ro"]
  dots: {<<: *asker, dns_opt: ['ndots:5']}
  search: {<<: *asker, dns_search: [shop.jaco.internal]}
"""
ELSEWHERE = "10.203.9.2"
GETENT = "/usr/bin/getent ahostsv4"
MUSL = """
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *at = NULL;

    for (getaddrinfo(argv[1], NULL, &hints, &at); at; at = at->ai_next)
        puts(inet_ntoa(((struct sockaddr_in *)at->ai_addr)->sin_addr));
    return 0;
}
"""


def resolvers(path):
    """The commands that look a name up, by libc."""
    if not shutil.which("musl-gcc"):
        return [GETENT]
    (path / "musl.c").write_text(MUSL)
    subprocess.run(["musl-gcc", "-static", "-o", str(path / "musl"), str(path / "musl.c")], check=True)
    return [GETENT, "/tools/musl"]


def addresses(node, rid, program, name):
    out = sh(node, node.seen(rid)["container_id"], "%s %s || true" % (program, name))
    return {line.split()[0] for line in out.splitlines()}


def test_service_name_resolves_to_all_replicas_regardless_of_hostname(engine, tmp_path):
    """runtimed writes the same file for both engines, so Podman gets only one form of it."""
    services = ["plain"] if isinstance(engine, Podman) else ["plain", "dots", "search"]
    programs = resolvers(tmp_path)
    node = Node(engine, tmp_path)
    try:
        node.apply(APP % tmp_path)
        node.names("shop", "web", *services)
        node.store.put("/replica/shop/web/1", {
            "id": "shop-web-1", "deployment": "shop", "service": "web", "index": 1, "generations": [
                {"generation": 1, "host": "n2", "intent": "run", "revision": 1, "spec_hash": "x"}]})
        node.store.put("/obs/replica/shop-web-1@n2", {
            "id": "shop-web-1", "deployment": "shop", "service": "web", "index": 1, "host": "n2", "generations": [
                {"generation": 1, "state": "running", "healthy": True, "since": 1,
                 "addresses": [{"network": "_default", "address": ELSEWHERE}]}]})
        askers = [node.want(service) for service in services]
        for rid in node.want("web"), *askers:
            node.wait_healthy(rid, 60)
        here = node.seen("shop-web-0")["addresses"][0]["address"]
        for asker, program in itertools.product(askers, programs):
            node.runtimed.wait(lambda: addresses(node, asker, program, "web") == {here, ELSEWHERE}, 20, program)
            for name in ("web.shop", "web.shop.jaco.internal"):
                assert addresses(node, asker, program, name) == {here, ELSEWHERE}, (asker, program, name)
            assert addresses(node, asker, program, "shop-web-1") == {ELSEWHERE}
    finally:
        node.close()
