# SPDX-License-Identifier: Apache-2.0
"""What docker stack deploy runs becomes a deployment, with its data, and goes back."""
import os
import subprocess

import pytest

from lab import JACO, wait_for
from lab_cluster import Cluster

STACK = """version: "3.8"
services:
  db:
    image: jaco/test:1
    environment: {PRICE: "5$$", A: b}
    volumes: ["data:/data"]
    configs: [{source: greeting, target: /etc/greeting}]
    secrets: [password]
    ports: ["18090:8080"]
    deploy:
      replicas: 1
      placement: {constraints: ["node.labels.place != far"]}
      update_config: {parallelism: 2, delay: 1s, order: start-first}
      resources: {limits: {memory: 64M}}
volumes: {data: {}}
configs: {greeting: {file: ./greeting}}
secrets: {password: {file: ./password}}
"""


# It takes its time to stop, and notes when two of it run at once.  What the file "once" is for: it does not start
# again.
SLOW = """version: "3.8"
services:
  db:
    image: jaco/test:1
    entrypoint:
      - sh
      - -c
      - |
        [ ! -e /data/once ] || exit 1
        mkdir /data/lock || touch /data/two
        trap 'sleep 6; rmdir /data/lock; exit 0' TERM
        while :; do sleep 0.2; done
    volumes: ["notes:/data"]
    stop_grace_period: 30s
    deploy: {placement: {constraints: ["node.labels.place %s far"]}}
volumes: {notes: {external: true}}
"""


@pytest.fixture(scope="module")
def cluster():
    """n1 is all of JACO's cluster, and manages a swarm in which n2 works."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=2, join=False) as c:
        c.n1.init()
        run(c.n1, "/", "docker", "swarm", "init", "--advertise-addr", c.n1.address)
        token = run(c.n1, "/", "docker", "swarm", "join-token", "-q", "worker")
        run(c.n2, "/", "docker", "swarm", "join", "--token", token, c.n1.address + ":2377")
        worker = run(c.n2, "/", "docker", "info", "-f", "{{.Swarm.NodeID}}")
        run(c.n1, "/", "docker", "node", "update", "--label-add", "place=far", worker)
        yield c


@pytest.fixture
def n1(cluster):
    return cluster.n1


def enter(host, cwd, *argv):
    return subprocess.run(host.enter(*argv), env=dict(os.environ, DOCKER_HOST="unix://" + host.socket), cwd=cwd,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)


def run(host, cwd, *argv):
    r = enter(host, cwd, *argv)
    assert r.returncode == 0, r.stderr
    return r.stdout.strip()


def task(host, stack):
    """The id of the container that runs db, or None."""
    return next((c["Id"] for c in host.containers(com__docker__swarm__service__name=stack + "_db")
                 if c["State"] == "running"), None)


def deploy_slow(cluster, host, tmp_path, name):
    """Stack @name runs on @host, with an external volume."""
    (tmp_path / "stack.yaml").write_text(SLOW % ("!=" if host is cluster.n1 else "=="))
    run(host, "/", "docker", "volume", "create", "notes")
    run(cluster.n1, tmp_path, "docker", "stack", "deploy", "--resolve-image", "never", "-c", "stack.yaml", name)
    wait_for("the task", lambda: task(host, name))


def scaled(n1, name):
    return run(n1, "/", "docker", "service", "ls", "--filter", "name=%s_db" % name, "--format", "{{.Replicas}}")


def test_stack_is_imported_with_its_data_and_can_be_returned_to_swarm(n1, tmp_path):
    def inside(*argv):
        return enter(n1, tmp_path, *argv)

    def docker(*argv):
        return run(n1, tmp_path, "docker", *argv)

    (tmp_path / "greeting").write_text("hello $you\n")
    (tmp_path / "password").write_text("secret")
    (tmp_path / "stack.yaml").write_text(STACK)
    docker("stack", "deploy", "--resolve-image", "never", "-c", "stack.yaml", "shop")
    wait_for("the task", lambda: task(n1, "shop"))
    docker("exec", task(n1, "shop"), "sh", "-c", "echo kept > /data/note")

    jaco = (JACO, "--root", n1.root, "import")
    assert "shop of docker stack deploy: jaco import shop" in inside(*jaco).stdout
    asked = inside(*jaco, "shop", "--yes", "--wait")
    assert asked.returncode == 66 and "shop/secrets/password" in asked.stderr, asked
    assert task(n1, "shop")
    (tmp_path / "shop" / "secrets" / "password").write_text("secret")
    asked = inside(*jaco, "shop")
    assert asked.returncode == 65 and "stop shop_db of Docker Swarm" in asked.stderr, asked
    assert task(n1, "shop")
    done = inside(*jaco, "shop", "--yes", "--wait")
    assert done.returncode == 0, done.stdout + done.stderr
    assert not task(n1, "shop")
    script = "cat /data/note /etc/greeting /run/secrets/password; echo $PRICE"
    assert n1.do("exec", "shop/db", "--", "sh", "-c", script) == "kept\nhello $you\nsecret5$\n"

    n1.delete("shop")
    back = [line for line in done.stdout.splitlines() if "to return to the stack" in line][0]
    docker(*back.split(" && docker ")[1].split())
    wait_for("the task, again", lambda: task(n1, "shop"))
    assert docker("exec", task(n1, "shop"), "cat", "/data/note") == "kept"
    docker("stack", "rm", "shop")


def test_import_is_refused_when_data_is_on_a_machine_outside_the_cluster(cluster, tmp_path):
    n1, n2 = cluster.n1, cluster.n2
    deploy_slow(cluster, n2, tmp_path, "far")
    run(n1, "/", "docker", "volume", "create", "notes")     # an empty one of the same name
    refused = enter(n1, tmp_path, JACO, "--root", n1.root, "import", "far", "--yes", "--wait")
    assert refused.returncode != 0 and n2.address in refused.stderr and "issue-join-token" in refused.stderr, refused
    assert scaled(n1, "far") == "1/1"
    run(n1, "/", "docker", "stack", "rm", "far")


@pytest.fixture(scope="module")
def slow_stack(cluster, tmp_path_factory):
    deploy_slow(cluster, cluster.n1, tmp_path_factory.mktemp("stack"), "my_shop")


def test_a_network_that_disappears_does_not_fail_the_import(n1, slow_stack, tmp_path):
    run(n1, "/", "docker", "network", "create", "brief")
    wrapper = tmp_path / "docker"       # removes the network between ls and inspect
    wrapper.write_text('#!/bin/sh\nPATH=${PATH#*:}\n[ "$1 $2" != "network inspect" ] || docker network rm brief >&2\n'
                       'exec docker "$@"\n')
    wrapper.chmod(0o755)
    shown = run(n1, tmp_path, "env", "PATH=%s:%s" % (tmp_path, os.environ["PATH"]),
                JACO, "--root", n1.root, "import", "my_shop", "--dry-run")
    assert "/compose.yaml written" in shown
    assert "brief" not in run(n1, "/", "docker", "network", "ls")


def test_task_and_replica_never_use_the_same_data_at_once(n1, slow_stack, tmp_path):
    jaco = (JACO, "--root", n1.root, "import", "my_shop", "--yes", "--wait")
    done = enter(n1, tmp_path, *jaco)
    assert done.returncode == 0, done.stdout + done.stderr
    assert n1.do("exec", "my-shop/db", "--", "ls", "/data") == "lock\n"

    # Back, and once more with a service that does not start: the old one stays down, said or not.
    n1.delete("my-shop")
    run(n1, "/", "docker", "service", "scale", "my_shop_db=1")
    run(n1, "/", "docker", "exec", task(n1, "my_shop"), "touch", "/data/once")
    failed = enter(n1, tmp_path, *jaco, "--quiet", "--timeout", "30s")
    assert failed.returncode != 0 and "jaco delete my-shop" in failed.stderr, failed
    assert scaled(n1, "my_shop") == "0/0"
    n1.delete("my-shop")
    run(n1, "/", "docker", "stack", "rm", "my_shop")
