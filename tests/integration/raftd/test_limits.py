# SPDX-License-Identifier: Apache-2.0
"""Every way to grow meets the same limits, and what does not grow is never refused."""
import json
import resource
import subprocess

import msgpack
import yaml

from lab_daemon import BUILD
from lab_raftds import cluster  # noqa: F401 - a fixture
from test_raftd import blank, fails, node  # noqa: F401 - two are fixtures

CLI = BUILD + "/cli/jaco"


def apply(rpc, name, replicas=1, more=b"", image=b"x:1"):
    return rpc.call("deploy.apply", jaco=b"deployment: %s\n" % name,
                    compose=b"services: {s: {image: '%s', scale: %d, %s}}" % (image, replicas, more))


def test_scale_and_rollback_meet_the_limit_of_replicas(node):  # noqa: F811
    rpc, alone = node.rpc(), b"network_mode: none"
    for i in range(4):
        apply(rpc, b"full%d" % i, 10000, alone)
    fails("limit_exceeded", "at most 10000 fit into a deployment", rpc.call, "deploy.scale", deployment="full0",
          service="s", replicas=10001)
    apply(rpc, b"a", 6000, alone)
    apply(rpc, b"a", 10, alone)
    apply(rpc, b"b", 1, alone)
    fails("limit_exceeded", "50001 replicas", rpc.call, "deploy.scale", deployment="b", service="s", replicas=9991)
    rpc.call("deploy.scale", deployment="b", service="s", replicas=9990)
    fails("limit_exceeded", "55990 replicas", rpc.call, "deploy.rollback", deployment="a", to=1)
    fails("limit_exceeded", "50001 replicas", apply, rpc, b"c", 1, alone)

    record = msgpack.unpackb(rpc.call("kv.get", key="/deployment/b")["entry"]["value"])
    record["services"][0]["replicas"] = 10000   # as an older version allowed
    node.rpc("schedd").call("kv.txn", puts=[{"key": "/deployment/b", "value": msgpack.packb(record)}])
    apply(rpc, b"a", 10, alone, b"x:2")
    apply(rpc, b"b", 1, alone, b"x:2")
    rpc.call("deploy.scale", deployment="b", service="s", replicas=9999)


def test_scale_and_start_meet_the_limits_of_the_pool(node):  # noqa: F811
    rpc = node.rpc()
    apply(rpc, b"a")
    apply(rpc, b"b")
    fails("address_pool_exhausted", "254 replicas", rpc.call, "deploy.scale", deployment="a", service="s", replicas=254)
    rpc.call("deploy.stop", deployment="b")
    node.rpc("ipamd").call("kv.txn", puts=[{"key": "/subnet/c/default/n9", "value": msgpack.packb(
        {"deployment": "c", "network": "default", "host": "n9", "cidr": "10.244.0.0/16", "gateway": "10.244.0.1",
         "bridge": "jaco-0", "scope": 1})}])
    fails("subnet_pool_exhausted", "has 0 free", rpc.call, "deploy.start", deployment="b")
    fails("subnet_pool_exhausted", "has 0 free", rpc.call, "deploy.scale", deployment="a", service="s", replicas=2)
    apply(rpc, b"a", image=b"x:2")


def test_ports_beyond_the_descriptor_limit_are_refused(node):  # noqa: F811
    rpc = node.rpc()
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (1024, 1024))
    apply(rpc, b"a", more=b"ports: ['40000-40399:40000-40399/udp']")
    fails("limit_exceeded", "800 ports, at most 512", apply, rpc, b"b", more=b"ports: ['41000-41399:41000-41399/udp']")
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (512, 512))
    apply(rpc, b"a", more=b"ports: ['40000-40399:40000-40399/udp']", image=b"x:2")


def test_a_large_env_file_that_many_services_share_is_stored_once(node, tmp_path):  # noqa: F811
    shared = {"SETTING_%03d" % i: "value %03d " % i + "x" * 20 for i in range(400)}
    (tmp_path / "app.env").write_text("".join("%s=%s\n" % pair for pair in shared.items()))
    (tmp_path / "jaco.yaml").write_text("deployment: big\n")
    (tmp_path / "compose.yaml").write_text(json.dumps({"secrets": {"key": {"content": "hunter2"}}, "services": {
        "s%d" % i: {"image": "x:1", "env_file": "app.env", "secrets": ["key"],
                    "environment": {"OWN": "s%d" % i, "SETTING_%03d" % i: "mine"}} for i in range(80)}}))

    def run(*args):
        done = subprocess.run([CLI, "--root", str(node.root), *args], cwd=tmp_path,
                              capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr
        return done.stdout

    run("apply", "--no-wait")
    run("apply", "--no-wait")
    revision, = (msgpack.unpackb(e["value"]) for e in node.rpc().call("kv.range", prefix="/revision/big/")["entries"])
    assert len(revision["compose"]) < 256 * 1024 and b"hunter2" not in revision["compose"]
    services = yaml.safe_load(revision["compose"])["services"]
    for i in range(80):
        assert services["s%d" % i]["environment"] == {**shared, "OWN": "s%d" % i, "SETTING_%03d" % i: "mine"}


def test_a_command_about_one_deployment_reads_only_that_deployment(node):  # noqa: F811
    def bytes_read(*args):
        """A process's counters include those of the children that it has waited for."""
        out = subprocess.run(["sh", "-c", '"$@" >/dev/null && cat /proc/$$/io', "sh", CLI, "--root", str(node.root),
                              *args], capture_output=True, text=True, timeout=120, check=True).stdout
        return int(out.split()[1])

    apply(node.rpc(), b"mine", 0)
    record = msgpack.unpackb(node.rpc().call("kv.get", key="/deployment/mine")["entry"]["value"])
    commands = [("get", "replicas", "mine"), ("status", "mine"), ("scale", "mine/s", "0")]
    alone, everything = [bytes_read(*command) for command in commands], bytes_read("get", "replicas")
    node.rpc("schedd").call("kv.txn", puts=[
        {"key": "/deployment/app%d" % i, "value": msgpack.packb({**record, "name": "app%d" % i})} for i in range(1000)])
    assert bytes_read("get", "replicas") > everything + 100000
    for command, before in zip(commands, alone):
        assert bytes_read(*command) < before + 10000, command
