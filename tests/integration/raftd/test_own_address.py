# SPDX-License-Identifier: Apache-2.0
"""Which address of its machine a raftd gives to other nodes when none is written, and when it moves."""
import socket
import subprocess

import pytest

from conditions import find
from fwd_lab import Netns, sweep
from jacorpc import Raftd
from lab_raftds import JACO, wait


class Machine(Raftd):
    """A raftd in a network namespace with these interfaces, in this order."""

    def __init__(self, root, faces):
        sweep()
        self.ns = Netns("m")
        super().__init__(root, enter=("nsenter", "--net=" + self.ns.path))
        for name, address in faces.items():
            self.ns.ip("link", "add", name, "type", "bridge")
            self.ns.ip("link", "set", name, "up")
            self.ns.ip("addr", "add", address + "/24", "dev", name)
        with open(self.root + "/jacod.yaml", "w") as file:
            file.write("node_name: m\n")

    def jaco(self, *argv):
        return subprocess.run([JACO, "--socket", self.path(), *argv], check=True, capture_output=True, text=True).stdout

    def address(self):
        member, = self.rpc().call("cluster.status")["members"]
        return member.get("peer_addr", "").split(":")[0]

    def moves(self):
        """It ends to begin at its other address, as systemd and `jaco supervise` have it."""
        assert self.process.wait(30) != 0
        assert "the address of this node changed to " in open(self.root + "/raftd.log").read()
        return self.start().wait_leader()


@pytest.fixture
def machine(tmp_path):
    made = []

    def make(**faces):
        made.append(Machine(tmp_path, faces))
        return made[0].start()
    yield make
    made[0].stop()
    made[0].ns.close()


def test_address_of_the_default_route_is_chosen_and_kept(machine):
    one = machine(virbr0="192.168.122.1", eth0="10.5.0.1", eth1="10.9.0.1")
    one.ns.ip("route", "add", "default", "via", "10.9.0.254")
    one.process.wait(30)  # nobody knows the other address yet
    one.start()
    assert "other nodes reach it at 10.9.0.1:7001; " in one.jaco("cluster", "init")
    assert one.address() == "10.9.0.1" and "10.9.0.1:7001" in one.jaco("cluster", "status")
    one.ns.ip("route", "replace", "default", "via", "10.5.0.254")
    one.stop()
    one.start().wait_leader()
    assert one.address() == "10.9.0.1", "remote command lines know it"


def test_hypervisor_bridge_address_is_not_chosen(machine):
    one = machine(eth0="203.0.113.7", virbr0="192.168.122.1")
    assert "other nodes reach" not in one.jaco("cluster", "init")
    assert one.address() == ""


def test_address_is_restored_after_a_late_dhcp_lease(machine):
    one = machine(eth0="10.5.0.1", eth1="10.9.0.1")
    one.jaco("cluster", "init")
    one.stop()
    one.ns.ip("addr", "flush", "dev", "eth0")
    one.start().wait_leader()
    wait(lambda: "10.9.0.1:7001" in one.ns.do("ss", "-Hltn"))
    one.ns.ip("addr", "add", "10.5.0.1/24", "dev", "eth0")
    one.moves()
    assert one.address() == "10.5.0.1" and "10.5.0.1:7001" in one.ns.do("ss", "-Hltn")


@pytest.mark.parametrize("port, who", [(7001, "other nodes"), (7000, "remote command lines")])
def test_port_in_use_is_reported_and_bound_once_free(machine, port, who):
    one = machine(eth0="10.5.0.1")
    one.jaco("cluster", "init")
    one.stop()
    with one.ns:
        other = socket.create_server(("0.0.0.0", port))
    one.start().wait_leader()
    program = open("/proc/self/comm").read().strip()
    wait(lambda: "%s cannot reach it: %s uses TCP port %d; stop that program" % (who, program, port) in
         one.jaco("status"))
    other.close()
    wait(lambda: "10.5.0.1:%d" % port in one.ns.do("ss", "-Hltn"))
    wait(lambda: "cannot reach it" not in one.jaco("status"))


def test_second_raftd_on_one_machine_advertises_no_address_and_raises_no_alarm(machine, tmp_path):
    one = machine(eth0="10.5.0.1")
    (tmp_path / "two").mkdir()
    two = Raftd(tmp_path / "two", enter=one.enter).start()
    try:
        two.rpc().call("cluster.init", name="two")
        assert "peer_addr" not in two.rpc().call("cluster.status")["members"][0]
        assert not find(one.jaco("--socket", two.path(), "status", "-o", "json"), "node_unfit")
    finally:
        two.stop()
