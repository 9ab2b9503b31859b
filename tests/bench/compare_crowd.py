# SPDX-License-Identifier: Apache-2.0
"""JACO beside Docker Swarm with 300 sleeping containers on one node, in ten services.  One round each, in turns, with
an engine of its own.

CPU and memory are those of the orchestrator, dockerd and containerd together, since Swarm is a part of dockerd.  The
containers and their shims are the same for both.  The update replaces a service with one replica.  Swarm runs twice:
only in a user-defined network do its containers resolve each other's names, as JACO's always do.  The engine alone
is the same engine with the same containers, after JACO's daemons have stopped."""
import contextlib
import functools
import pathlib
import subprocess
import time

from compare_containers import COMPOSE, IMAGE, Host, docker, running, write_manifest
from measure import memory_mb, row, run, timed, wait

SERVICES, REPLICAS = 10, 30
IDLE_S = 120  # the period of Go's garbage collector in an idle engine


def swarm_apply(options, host, name, count, version):
    if version:
        docker(host, "service", "update", "--detach", "--no-resolve-image", "--env-add=V=%d" % version, name)
    else:
        docker(host, "service", "create", "--name=" + name, "--replicas=%d" % count, "--detach", "--no-resolve-image",
               *options, IMAGE, "pause")


def jaco_apply(host, name, count, version):
    host.do("apply", "--no-wait", write_manifest(host, name, COMPOSE % (IMAGE, version, count),
                                                 "deployment: %s\n" % name))


def list_children(parent, name):
    children = [int(pid) for path in pathlib.Path("/proc/%d/task" % parent).glob("*/children")
                for pid in path.read_text().split()]
    return [pid for pid in children if pathlib.Path("/proc/%d/comm" % pid).read_text().strip() == name]


def list_engine(host):
    return [host.engine.pid] + list_children(host.engine.pid, "containerd")


def cpu_ms(pids):
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids) * 1000


def measure_idle(pids):
    before = cpu_ms(pids)
    time.sleep(IDLE_S)
    return (cpu_ms(pids) - before) * 60 / IDLE_S


def measure(host, apply, pids):
    for i in range(SERVICES):
        apply(host, "crowd%d" % i, REPLICAS, 0)
    apply(host, "one", 1, 0)
    wait("containers do not start", lambda: len(running(host)) == SERVICES * REPLICAS + 1, 1200, 3)
    time.sleep(15)
    idle, memory, old = measure_idle(pids), sum(map(memory_mb, pids)), running(host)

    def update():
        apply(host, "one", 1, 1)
        wait("the container is not replaced", lambda: len(now := running(host)) == len(old) and now != old, 300, 0.25)
    return idle, memory, timed(update)


def measure_swarm(*options):
    host = Host(engine={"bridge": ""})
    try:
        docker(host, "swarm", "init", "--advertise-addr", host.address)
        try:
            docker(host, "network", "create", "--scope=swarm", "--driver=bridge", "names")
            return measure(host, functools.partial(swarm_apply, options), list_engine(host))
        finally:
            # Otherwise it replaces the containers that close() removes.  With so many, the command may time out.
            with contextlib.suppress(subprocess.CalledProcessError):
                docker(host, "swarm", "leave", "--force")
    finally:
        host.close()


def measure_jaco():
    host = Host()
    try:
        run(*host.enter("ip", "route", "add", "default", "dev", "eth0"))  # as on a server; it leads nowhere
        host.start()
        host.init()
        daemons = list(host.pids().values()) + list_children(host.pid("proxyd"), "jaco-proxyd")
        figures = measure(host, jaco_apply, list_engine(host) + daemons)
        host.stop()
        return figures, measure_idle(list_engine(host))
    finally:
        host.close()


def rows(work, rounds):
    titles = ("ms of CPU in an idle minute", "MB of memory", "seconds to replace one container")
    figures, engine = measure_jaco()
    yield row(titles[0] + ", among 300 containers", "the engine alone", 1, lambda: engine, lambda: figures[0])
    for peer, options in (("Swarm with names", ["--network=names"]), ("Swarm without names", [])):
        for title, theirs, ours in zip(titles, measure_swarm(*options), figures):
            yield row(title + ", among 300 containers", peer, 1, lambda: theirs, lambda: ours)
