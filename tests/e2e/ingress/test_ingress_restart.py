# SPDX-License-Identifier: Apache-2.0
"""Restarts of the ingress close no connection and fail no request, under systemd and `jaco supervise`."""
import os
import signal
import subprocess

import pytest

from conditions import find
from lab import IMAGES, JACO, Host, begin, wait_for
from lab_cluster import Wire
from lab_load import Load
from lab_machine import Machine, package
from lab_transfers import COMPOSE, JACO_YAML, Transfers

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

# the listening sockets of HTTP and HTTPS, by inode
SOCKETS = "ss -ltnHe '( sport = :80 or sport = :443 )' | grep -o 'ino:[0-9]*' | sort -u"
IMPORT = ("docker import --change 'ENTRYPOINT [\"/bin/kit\"]' --change 'CMD [\"http\"]' --change 'ENV PATH=/bin' "
          "/root/image.tar jaco/test:1")


def write_deployment(where):
    for name, text in (("docker-compose.yaml", COMPOSE), ("jaco.yaml", JACO_YAML)):
        with open("%s/%s" % (where, name), "w") as f:
            f.write(text)


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    made, where = Host(), str(tmp_path_factory.mktemp("long"))
    try:
        made.start()
        made.init()
        write_deployment(where)
        made.apply(where + "/jaco.yaml")
        yield made
    finally:
        made.close()


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    where, wire = str(tmp_path_factory.mktemp("dist")), Wire()
    made = Machine(wire, "m1", "10.97.0.1", "")
    try:
        made.boot()
        subprocess.run([IMAGES, "-o", where, "test"], check=True)
        write_deployment(where)
        made.run("cat >/root/jaco.deb", package(where, "1.0+1"))
        made.run("cat >/root/image.tar", where + "/test-1.tar")
        for name in ("docker-compose.yaml", "jaco.yaml"):
            made.run("cat >/root/" + name, where + "/" + name)
        made.run("dpkg -i /root/jaco.deb && systemctl start jaco.target && " + IMPORT)
        made.run("jaco cluster init --name m && jaco apply /root/jaco.yaml --wait")
        yield made
    finally:
        made.close()
        wire.close()


class Network:
    """Clients on a machine that are no processes of it: signals reach them."""

    def __init__(self, machine):
        self.enter = lambda *argv: ["nsenter", "--net=/run/netns/" + machine.ns, *argv]


def check_restarts(place, *restarts):
    """@place has the deployment of lab_transfers.  Returns the transfers, some of them still open."""
    transfers, load = Transfers(place), Load(place, "long.localhost")
    for restart in restarts:
        restart()
    good, bad = load.finish()
    assert good > 0 and not bad, bad[:5]
    assert transfers.finish() == {"download": True, "upload": True, "websocket": True, "tcp": True}
    return transfers


def test_supervise_restarts_ingress_and_leaves_no_process(host):
    def servers():
        return subprocess.run(host.enter("pgrep", "-f", "jaco-proxyd --root " + host.root), capture_output=True,
                              text=True).stdout.split()

    def restart():
        host.kill("proxyd", signal.SIGTERM)

    check_restarts(host, restart, restart)
    assert len(servers()) > 2
    host.stop()
    assert not servers()


def children(pid):
    """{pid: (name, state)}, as /proc/PID/stat has them."""
    with open("/proc/%d/task/%d/children" % (pid, pid)) as f:
        pids = f.read().split()
    found = {}
    for child in pids:
        with open("/proc/%s/stat" % child) as f:
            name, rest = f.read().split("(", 1)[1].rsplit(") ", 1)
        found[int(child)] = name, rest[0]
    return found


def test_supervise_as_pid_1_leaves_no_zombie(host):
    host.stop()
    process = begin(*host.enter("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", JACO, "supervise",
                                "--root", host.root))
    first = wait_for("supervise", lambda: list(children(process.pid))[0])
    wait_for("the page", lambda: host.http("long.localhost")[0] == 200)
    finished = host.log("proxyd").count("previous server has finished")
    os.kill(next(pid for pid, (name, _) in children(first).items() if name == "jaco-proxyd"), signal.SIGTERM)
    wait_for("the end of the previous server",
             lambda: host.log("proxyd").count("previous server has finished") > finished)
    wait_for("no zombie", lambda: "Z" not in {state for _, state in children(first).values()}, 10)
    os.kill(first, signal.SIGTERM)
    assert process.wait(30) == 0


def fail_to_start(machine):
    """A new version that exits at once, and then one that works."""
    drop_in = "/run/systemd/system/jaco-proxyd.service.d"
    machine.run("mkdir %s && printf '[Service]\\nExecStart=\\nExecStart=/bin/false\\n' >%s/fail.conf && "
                "systemctl daemon-reload && ! systemctl restart jaco-proxyd" % (drop_in, drop_in))
    wait_for("three attempts", lambda: int(machine.run("systemctl show -P NRestarts jaco-proxyd")) >= 3)
    machine.run("rm -r %s && systemctl daemon-reload && systemctl restart jaco-proxyd" % drop_in)


def test_systemd_restarts_ingress_and_leaves_no_process(machine):
    before = machine.run(SOCKETS).split()
    assert len(before) == 4
    check_restarts(Network(machine), lambda: machine.run("systemctl restart jaco.target jaco-proxyd.service"),
                   lambda: machine.run("rm -f /usr/sbin/policy-rc.d; dpkg -i /root/jaco.deb"),
                   lambda: fail_to_start(machine))
    assert machine.run(SOCKETS).split() == before
    assert find(machine.run("jaco status -o json"), "ingress_finishing", node="m1")
    machine.run("systemctl stop jaco.target")
    wait_for("the end of all servers", lambda: not machine.run("pgrep jaco-proxyd; " + SOCKETS))
    machine.run("systemctl start jaco.target")
    wait_for("open ports", lambda: len(machine.run(SOCKETS).split()) == 4)
