# SPDX-License-Identifier: Apache-2.0
"""The connections that two real raftd keep to each other, each in a namespace of its own, while packets are lost."""
import re

from lab_raft import Cluster, wait


def unanswered(member, other):
    """The port from which @member calls @other and gets no answer."""
    lines = member.ns.do("ss", "-Htn", "state", "syn-sent", "dst", other.address)
    found = re.search(r":(\d+) +%s:7001" % re.escape(other.address), lines)
    return found and int(found.group(1))


def test_incoming_connection_triggers_an_immediate_reconnect(tmp_path):
    """n1 calls while n2 is off, and nothing will ever answer that call.  n2 comes and calls n1, which calls anew."""
    with Cluster(tmp_path, size=2, env={"JACO_FAULT": "set3600000:link_patience_ms"}) as cluster:
        one, two = cluster.members
        two.kill()
        one.cut_from(two)
        port = wait("n1 calls", lambda: unanswered(one, two))
        one.drop(["ip saddr %s tcp dport %d drop" % (two.address, port)])
        one.call("node.issue_join_token")
        two.start()
        wait("n2 learns what n1 wrote", lambda: two.status().get("revision") == one.status()["revision"])


def test_a_connection_whose_other_end_vanished_is_closed(tmp_path):
    with Cluster(tmp_path, size=2, env={"JACO_FAULT": "set2000:link_patience_ms"}) as cluster:
        one, two = cluster.members

        def inbound():
            return one.ns.do("ss", "-Htn", "state", "established", "sport = :7001 and dst " + two.address)

        wait("n2 has called", inbound)
        one.cut_from(two)
        two.cut_from(one)
        wait("its connection is closed", lambda: not inbound())
