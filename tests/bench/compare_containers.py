# SPDX-License-Identifier: Apache-2.0
"""JACO beside Docker Swarm on one node and one engine, with containers that only sleep."""
import functools
import itertools
import pathlib
import sys
import time

from measure import memory_mb, row, run, timed, wait

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("e2e", "integration")]
from lab import Host, write_manifest  # noqa: E402

IMAGE = "jaco/test:1"
COMPOSE = "services: {a: {image: %s, command: [pause], environment: {V: '%d'}, scale: %d}}\n"
versions = itertools.count()


def docker(host, *argv):
    return run(*host.enter("docker", "-H", "unix://" + host.socket, *argv))


def running(host):
    return {container["Id"] for container in host.api.call("GET", "/containers/json")}


def until_new(host, count, command):
    """Seconds until @count new containers run, and no others."""
    old = running(host)

    def work():
        command()
        wait("containers do not start", lambda: len(now := running(host)) == count and not now & old, 300, 0.2)
    return timed(work)


class Swarm:
    def __init__(self, host, *options):
        self.host, self.options = host, options

    def start(self, count):
        docker(self.host, "service", "create", "--name=a", "--replicas=%d" % count, "--detach", "--no-resolve-image",
               *self.options, IMAGE, "pause")

    def update(self, count):
        docker(self.host, "service", "update", "--detach", "--no-resolve-image", "--env-add=V=%d" % next(versions), "a")

    def remove(self):
        docker(self.host, "service", "rm", "a")


class Jaco:
    def __init__(self, host):
        self.host = host

    def start(self, count):
        self.host.do("apply", "--no-wait", write_manifest(
            self.host, "bench", COMPOSE % (IMAGE, next(versions), count), "deployment: bench\n"))

    update = start

    def remove(self):
        self.host.delete("bench")


def measure(system, count, is_update):
    seconds = until_new(system.host, count, functools.partial(system.start, count))
    if is_update:
        time.sleep(6)  # JACO watches the first release
        seconds = until_new(system.host, count, functools.partial(system.update, count))
    system.remove()
    wait("containers remain", lambda: not system.host.api.call("GET", "/containers/json?all=1"), 300, 0.2)
    return seconds


def rows(work, rounds):
    host = Host(engine={"bridge": ""})
    try:
        host.start()
        host.init()
        daemons = sum(memory_mb(pid) for pid in host.pids().values())
        engine = memory_mb(host.engine.pid)
        docker(host, "swarm", "init", "--advertise-addr", host.address)
        docker(host, "network", "create", "--scope=swarm", "--driver=bridge", "names")
        time.sleep(5)
        swarm = memory_mb(host.engine.pid) - engine
        yield row("MB that an empty node needs besides the engine", "Swarm", 1, lambda: swarm, lambda: daemons)
        named = Swarm(host, "--network=names")
        for title, peer, theirs, count, is_update in (
                ("seconds to start 50 containers", "Swarm without names", Swarm(host), 50, False),
                ("seconds to start 50 containers", "Swarm with names", named, 50, False),
                ("seconds to replace 10 containers", "Swarm with names", named, 10, True)):
            yield row(title, peer, min(rounds, 3), *[functools.partial(measure, system, count, is_update)
                                                     for system in (theirs, Jaco(host))])
    finally:
        host.close()
