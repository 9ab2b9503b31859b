# SPDX-License-Identifier: Apache-2.0
"""The time that a deploy takes with JACO, docker compose and Kamal's steps, on one engine.

A commit changes a layer of 5 MB and a variable.  Kamal's steps, not the program: build, push to a registry, pull, run,
check every 100 ms, reload the proxy (haproxy), stop the old container.  docker compose builds and runs `up -d`.  An
idle service gets no request, and one in use up to 100 a second."""
import contextlib
import functools
import itertools
import json
import os
import subprocess
import threading
import time

from lab import JACO, Host, sh, wait_for
from lab_cluster import Wire
from measure import format_row, row, server, timed
from timeline import Timeline

LAYER = 5000000
DOCKERFILE = "FROM jaco/test:1\nCOPY libraries /libraries\nCOPY program /program\nENV NAME=%s\n"
COMPOSE = "services: {web: {build: ., ports: ['9001:8080'], environment: [V]}}\n"
JACO_YAML = "{deployment: shop, acme: off, routes: [{domain: shop.test, service: web, port: 8080}]}"
FILES = {"jaco": {"compose.yaml": COMPOSE.replace("ports: ['9001:", "expose: ['"), "jaco.yaml": JACO_YAML},
         "compose": {"compose.yaml": COMPOSE}, "kamal": {}}
URLS = {"jaco": ["-H", "Host: shop.test", "http://127.0.0.1/"], "compose": ["http://127.0.0.1:9001/"],
        "kamal": ["http://127.0.0.1:9002/"]}
PROXY = """defaults
 mode http
 timeout connect 5s
 timeout client 50s
 timeout server 50s
listen web
 bind 127.0.0.1:9002
 server web %s
"""
names = ("v%d" % number for number in itertools.count())


def commit(host, tool, name):
    """Change the program and the name, but not the libraries."""
    folder = os.path.join(host.dir, tool)
    if not os.path.exists(folder):
        os.mkdir(folder)
        for path, text in dict(FILES[tool], libraries=None).items():
            with open(os.path.join(folder, path), "wb") as f:
                f.write(text.encode() if text else os.urandom(10 * LAYER))
    with open(folder + "/program", "wb") as f:
        f.write(os.urandom(LAYER))
    with open(folder + "/Dockerfile", "w", encoding="utf-8") as f:
        f.write(DOCKERFILE % name)
    return folder


def run(host, folder, script, **env):
    r = subprocess.run(host.enter("sh", "-ec", script), cwd=folder, capture_output=True, text=True,
                       env=dict(os.environ, DOCKER_HOST="unix://" + host.socket, **env))
    assert r.returncode == 0, r.stdout + r.stderr
    return r.stdout


def deploy_jaco(host, folder, _):
    run(host, folder, "%s --root %s apply --build --wait" % (JACO, host.root))


def deploy_compose(host, folder, _):
    run(host, folder, "docker compose build && docker compose up -d")


def switch_proxy(host, target):
    with open(host.dir + "/proxy", "w", encoding="utf-8") as f:
        f.write(PROXY % target)
    run(host, host.dir, "haproxy -D -f proxy -p proxy.pid $([ ! -e proxy.pid ] || echo -sf $(cat proxy.pid))")


@contextlib.contextmanager
def serve_kamal(host):
    """Its registry and its network."""
    with open(host.dir + "/registry", "w", encoding="utf-8") as f:
        f.write("{version: 0.1, storage: {filesystem: {rootdirectory: %s/images}}, http: {addr: '127.0.0.1:5000'}}"
                % host.dir)
    with server(*host.enter("docker-registry", "serve", host.dir + "/registry")):
        run(host, "/", "docker network create kamal")
        yield


def deploy_kamal(host, folder, name):
    image = "127.0.0.1:5000/web:" + name
    old = run(host, folder, "docker ps -q --filter label=kamal")
    new = run(host, folder, "docker buildx build -q --push --provenance=false -t {0} . >/dev/null; docker pull -q {0} "
              ">/dev/null; docker run -d --label kamal --network kamal {0}".format(image)).strip()
    address = host.api.inspect(new)["NetworkSettings"]["Networks"]["kamal"]["IPAddress"]
    run(host, folder, "until curl -sf -m 1 http://%s:8080/ >/dev/null; do sleep 0.1; done" % address)
    switch_proxy(host, address + ":8080")
    if old.strip():
        run(host, folder, "docker stop %s; docker rm %s" % (old.strip(), old.strip()))


TOOLS = {"jaco": deploy_jaco, "compose": deploy_compose, "kamal": deploy_kamal}


def serve(host, tool, name):
    """Returns the seconds until the command ends, and until the new version responds."""
    folder, served = commit(host, tool, name), []

    def watch():
        wait_for("the new version", lambda: '"%s"' % name in sh(*host.enter("curl", "-s", "-m", "1", *URLS[tool])),
                 30, True)
        served.append(time.monotonic())
    watcher = threading.Thread(target=watch)
    begin = time.monotonic()
    watcher.start()
    TOOLS[tool](host, folder, name)
    end = time.monotonic()
    watcher.join()
    return end - begin, served[0] - begin


def deploy_unseen(host, tool, name):
    folder = commit(host, tool, name)
    return [timed(lambda: TOOLS[tool](host, folder, name))]


def received(host):
    return json.loads(run(host, "/", "ip -s -j link show eth0"))[0]["stats64"]["rx"]["bytes"]


def measure_sent(node, runner):
    """The bytes that reach a node when one layer has changed."""
    token = node.do("token", "issue", "--name", "ci", "--context").strip()
    for name in ("first", "second"):
        folder, before = commit(runner, "jaco", name), received(node)
        run(runner, folder, JACO + " apply --build --wait", JACO_TOKEN=token)
        count = received(node) - before
    node.delete("shop")
    return count


def change_variable(host, tool):
    folder = os.path.join(host.dir, tool)
    command = "docker compose up -d --wait" if tool == "compose" else "%s --root %s apply --wait" % (JACO, host.root)
    return timed(lambda: run(host, folder, command, V=next(names)))


@contextlib.contextmanager
def visitors(host):
    """For all three tools, so that each has the same load."""
    with contextlib.ExitStack() as stack:
        for *options, url in URLS.values():
            stack.enter_context(server(*host.enter("curl", "-s", "--rate", "100/s", *options, url + "?[1-1000000]")))
        yield


def draw_apply(host, title):
    with Timeline(host) as timeline:
        timeline.begin()
        end = change_variable(host, "jaco")
        timeline.note(title, {"new container placed": timeline.find("/replica/shop/"),
                              "it is healthy": timeline.find("/obs/replica/shop-", lambda seen: sum(
                                  bool(one.get("healthy")) for one in seen["generations"]) == 2),
                              "watch ends": timeline.find("/rollout/shop/", lambda one: one["state"] == "completed"),
                              "command ends": end})


def compare(host, state, rounds):
    yield row("seconds of `apply --wait` for one variable, " + state, "docker compose", rounds,
              *[functools.partial(change_variable, host, tool) for tool in ("compose", "jaco")])
    draw_apply(host, "apply, " + state)
    play = serve if state == "in use" else deploy_unseen
    took = [{tool: play(host, tool, next(names)) for tool in TOOLS} for _ in range(rounds)]
    for index, until in enumerate(("the end of the command", "the first new response")[:len(took[0]["jaco"])]):
        for tool, peer in (("kamal", "Kamal's steps"), ("compose", "docker compose")):
            yield format_row("seconds from a commit to %s, %s" % (until, state), peer,
                             [(one[tool][index], one["jaco"][index]) for one in took])


def rows(rounds):
    with contextlib.ExitStack() as stack:
        wire = stack.enter_context(contextlib.closing(Wire()))
        host, runner = [stack.enter_context(contextlib.closing(Host("n%d" % i, "10.99.0.%d" % i, (), wire=wire)))
                        for i in (1, 2)]
        for each in host, runner:
            each.start_engine()
            each.images("test")
        host.start()
        host.init()
        yield format_row("bytes sent for a changed layer", "the layer", [(LAYER, measure_sent(host, runner))])
        stack.enter_context(serve_kamal(host))
        for tool in TOOLS:
            deploy_unseen(host, tool, next(names))
        yield from compare(host, "idle", rounds)
        with visitors(host):
            yield from compare(host, "in use", rounds)
