# SPDX-License-Identifier: Apache-2.0
"""The programs of contrib/examples, run as processes without an engine or a registry."""
import json
import os
import subprocess
import urllib.request

import pytest
import yaml

from ports import free_port
from waiting import wait_for

EXAMPLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../contrib/examples")


@pytest.fixture
def start():
    running = []
    yield lambda argv, **env: running.append(subprocess.Popen(argv, env=dict(os.environ, **env)))
    for process in running:
        process.terminate()
        assert process.wait(10) in (0, -15)


def fetch(port, path, body=None, until=""):
    """Repeat the request until the response contains @until."""
    def look():
        with urllib.request.urlopen("http://127.0.0.1:%d%s" % (port, path), body, timeout=5) as answer:
            text = answer.read().decode()
        return [text] if until in text else None
    return wait_for("a response with %r" % until, look, 20, pause=0.05, not_yet=OSError)[0]


@pytest.mark.parametrize("name", ["hello", "shop"])
def test_every_image_of_an_example_is_built(name):
    """An image without build: would be pulled from a registry, where anybody may own its name."""
    with open(os.path.join(EXAMPLES, name, "compose.yaml")) as f:
        services = yaml.safe_load(f)["services"]
    assert {(s.get("build"), s.get("image")) for s in services.values()} == {(".", None)}


def test_shop_example_processes_an_item(start, tmp_path):
    web, api, store = free_port(), free_port(), free_port()
    env = {"STORE": "127.0.0.1:%d" % store, "API": "127.0.0.1:%d" % api, "DATA_DIR": str(tmp_path)}
    for service, port in (("store", store), ("api", api), ("web", web), ("worker", 0)):
        start(["/usr/bin/python3", os.path.join(EXAMPLES, "shop", "shop.py"), service], PORT=str(port), **env)
    fetch(api, "/health", until="waiting")
    fetch(api, "/items", b"a book")
    assert json.loads(fetch(api, "/items", until='"done": 1'))["waiting"] == 0
    assert "<h1>shop</h1>" in fetch(web, "/", until="api says 200")


def test_hello_names_its_replica(start):
    port = free_port()
    start(["busybox", "httpd", "-f", "-p", "127.0.0.1:%d" % port, "-h", os.path.join(EXAMPLES, "hello", "www")])
    assert fetch(port, "/health") == "ok\n"
    assert fetch(port, "/") == "hello from %s\n" % os.uname().nodename
