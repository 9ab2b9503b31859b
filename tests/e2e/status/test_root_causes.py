# SPDX-License-Identifier: Apache-2.0
"""Status names the cause of a fault that looks like another one."""
import os
import signal

import pytest
from conditions import commands
from lab import wait_for
from lab_cluster import Cluster

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as c:
        wait_for("three voters", lambda: all(row.get("voter") for row in c.members().values()))
        yield c


def test_engines_that_hang_are_one_alarm_until_they_answer(cluster):
    for host in cluster.n2, cluster.n3:
        host.engine.send_signal(signal.SIGSTOP)
    try:
        for name in "n2", "n3":
            fault = wait_for("the alarm", lambda: cluster.n1.condition("engine_mute", node=name), seconds=100)
            assert commands(fault) == ["systemctl restart docker"]
        alarm, = cluster.n1.get("status")["alarms"]
        assert "n2" in alarm and "n3" in alarm
    finally:
        for host in cluster.n2, cluster.n3:
            host.engine.send_signal(signal.SIGCONT)
    wait_for("its end", lambda: not cluster.n1.condition("engine_mute"))


def test_blocked_cluster_port_is_named_and_needs_no_recovery(cluster):
    cluster.wire.drop("tcp dport 7001")
    for code in "node_unreachable", "quorum_lost":
        wait_for(code, lambda: "7001" in (cluster.n1.condition(code) or {}).get("remedy", ""))
    assert "recover" not in cluster.n1.jaco("status").stdout
    cluster.wire.mend()
    wait_for("its end", lambda: cluster.n1.jaco("status", "--exit-code").returncode == 0)
