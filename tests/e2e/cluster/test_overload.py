# SPDX-License-Identifier: Apache-2.0
"""New replicas avoid an overloaded node, and running ones stay.  All hosts of a test share the load of one kernel, so
here each gets its own files in /proc."""
import os

import msgpack
import pytest

from conditions import is_shown
from jacorpc import Rpc
from lab import wait_for, write_manifest
from lab_cluster import Cluster

COMPOSE = """services:
  web:
    image: jaco/test:1
    entrypoint: []
    command: [/bin/kit, http]
"""
OVERLAY = "deployment: shop\nacme: off\nservices: [{name: web, replicas: %d, rollout: {monitor: 0s}}]\n"
OWN = ["unshare", "-m", "sh", "-c", """
for file in $(cd "$0" && find . -type f); do mount --bind "$0/$file" "/proc/$file" || exit 1; done
exec "$@" """]
WHY = "it is overloaded (processes waited for memory 35 % of the time)"


def wait_for_memory(host, percent):
    """avg10 is high, so that health checks get as much time as on a busy machine."""
    for name in "memory", "io", "cpu":
        with open("%s/proc/pressure/%s" % (host.dir, name), "w") as f:
            f.write("some avg10=99.00 avg60={0}.00 avg300={0}.00 total=0\n".format(percent if name == "memory" else 0))


def boot(host, kernel):
    """Restart the daemons of @host on a machine whose memory is in use."""
    proc = host.dir + "/proc"
    os.makedirs(proc + "/pressure", exist_ok=True)
    os.makedirs(proc + "/sys/kernel/random", exist_ok=True)
    with open(proc + "/sys/kernel/random/boot_id", "w") as f:
        f.write(kernel)
    with open(proc + "/meminfo", "w") as f:
        f.write("MemTotal: 1000 kB\nMemAvailable: 50 kB\n")
    wait_for_memory(host, 35 if host.name == "n2" else 0)
    host.stop()
    host.start(*OWN, proc)


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and engines")
    with Cluster(2) as c:
        yield c


def test_new_replicas_avoid_an_overloaded_node(cluster):
    n1, n2 = cluster.hosts

    def report(host):
        rpc = Rpc(n1.root + "/run/jaco.sock")
        value = rpc.call("kv.get", key="/obs/node/%s/pressure" % host.name)["entry"]["value"]
        rpc.close()
        return {key: one for key, one in msgpack.unpackb(value).items() if key != "disks"}

    def says(*command):
        return " ".join(n1.do(*command).split())

    def scale(count):
        n1.apply(write_manifest(n1, "shop", COMPOSE, OVERLAY % count))
        return sorted(cluster.where("shop").values())

    boot(n1, "one")
    boot(n2, "one")
    wait_for("both reports", lambda: report(n1) == {"kernel": "one"} and report(n2).get("short_of") == "memory")
    wait_for("n2", lambda: "n2 is ready" in says("explain", "node", "n2"))
    # Reports from before the restart also say "ready".  A running container proves that all daemons are back.
    n1.apply(write_manifest(n1, "probe", COMPOSE, "deployment: probe\nacme: off\n"
                            "services: [{name: web, placement: global, rollout: {monitor: 0s}}]\n"))
    wait_for("a replica on each node", lambda: n1.running("probe", 2))
    assert scale(2) == ["n1", "n2"], "nodes on one kernel are equal"
    boot(n2, "two")
    wait_for("the reason", lambda: WHY in says("explain", "node", "n2"))
    note = n1.condition("overloaded", node="n2", cause=WHY)
    assert is_shown(note, says("status"), "effect", "cause") and is_shown(note, says("explain", "node", "n2"))
    cluster.wait_state("n2", "ready")
    assert scale(4) == ["n1", "n1", "n1", "n2"]
    assert is_shown(note, says("explain", "shop/web"), "effect", "cause")
    wait_for_memory(n2, 0)
    wait_for("the end of the shortage", lambda: report(n2) == {"kernel": "two"})
    assert sorted(cluster.where("shop").values()) == ["n1", "n1", "n1", "n2"], "what runs stays"
    assert scale(6) == ["n1", "n1", "n1", "n2", "n2", "n2"]
