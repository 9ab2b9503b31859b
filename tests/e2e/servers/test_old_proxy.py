# SPDX-License-Identifier: Apache-2.0
"""The ingress's socket unit under systemd, beside a container that had port 80 first."""
import contextlib
import os

import pytest

from lab import TOP
from lab_cluster import Wire
from lab_server import Server

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

SET_UP = """set -e
cd /etc/systemd/system
cat >jaco-proxyd.socket
printf '[Service]\\nExecStart=sleep infinity\\n' >jaco-proxyd.service
systemctl add-wants machine.target jaco-proxyd.socket
mkdir -p /var/lib/jaco/proxyd
touch /var/lib/jaco/proxyd/port-taken
tar c -T /dev/null | docker import - empty
docker run -d --name proxy --restart always --stop-signal KILL -p 80:80 \\
    $(for d in /usr /lib /lib64; do [ ! -e $d ] || echo -v $d:$d:ro; done) empty /usr/bin/sleep infinity
"""


def test_a_container_keeps_port_80_after_a_reboot_and_the_ingress_gets_it_later():
    with contextlib.closing(Wire()) as wire, contextlib.closing(Server(wire, "m1", "10.99.0.1", "")) as server:
        server.boot()
        server.run(SET_UP, TOP + "/systemd/jaco-proxyd.socket")
        server.reboot()
        assert server.run("docker ps --format '{{.Names}}'").split() == ["proxy"]
        server.run("docker rm -f proxy; rm /var/lib/jaco/proxyd/port-taken")
        server.reboot()
        assert server.run("systemctl is-active jaco-proxyd.socket docker").split() == ["active", "active"]
        times = server.run("for u in jaco-proxyd.socket docker; do "
                           "systemctl show --value -p ActiveEnterTimestampMonotonic $u; done").split()
        assert int(times[0]) < int(times[1]), "without an old proxy, the ingress does not wait for Docker"
