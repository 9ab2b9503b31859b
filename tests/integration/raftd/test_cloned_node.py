# SPDX-License-Identifier: Apache-2.0
"""A second machine with a member's name and key is refused; a member that has moved is not."""
import os
import shutil
import signal

from lab_raftds import Cluster, Node, cluster, condition, get, jaco, put, three_voters, wait  # noqa: F401


def status(node: Node) -> str:
    return " ".join(jaco(node, "status").split())


def clone_follower(cluster: Cluster) -> tuple[Node, Node, Node]:
    """Returns some member, a running follower, and its stopped copy with another address."""
    nodes = three_voters(cluster)
    original = next(n for n in nodes if n is not cluster.leader())
    clone = Node(cluster.root + "/clone", original.name, 4)
    cluster.nodes = nodes + [clone]
    original.stop()
    shutil.copytree(original.root + "/lib", clone.root + "/lib")
    original.start()
    other = next(n for n in nodes if n is not original)
    put(other, "before", 1)
    wait(lambda: get(original, "before") == 1)
    return other, original, clone


def test_clone_of_a_running_member_is_refused_and_reported_on_both(cluster: Cluster) -> None:
    other, original, clone = clone_follower(cluster)
    clone.start()
    wait(lambda: clone.status().get("removed"))
    assert "two machines claim to be %s, and the cluster uses the one at %s" % (
        original.name, original.address) in status(clone)
    for node in original, other:
        alarm = wait(lambda: condition(node, "node_duplicate", node=original.name, is_fault=True))
        assert alarm["name"].startswith("127.0.0.5")

    original.stop()
    clone.stop()
    clone.start()
    wait(lambda: other.members()[original.name]["state"] == "unreachable")
    put(other, "after", 2)
    original.start()
    wait(lambda: get(original, "after") == 2)
    assert get(clone, "after") is None
    assert other.members()[original.name]["peer_addr"] == original.address

    original.stop()  # the manual's way to keep the clone instead
    clone.stop()
    os.unlink(clone.root + "/lib/raftd/removed")
    clone.start()
    wait(lambda: get(clone, "after") == 2)
    wait(lambda: not condition(other, "node_duplicate"))


def test_member_that_moves_without_closing_its_connections_is_followed(cluster: Cluster) -> None:
    other, original, moved = clone_follower(cluster)
    original.process.send_signal(signal.SIGSTOP)  # as after a power loss, nothing is closed
    moved.start()
    put(other, "after", 2)
    wait(lambda: get(moved, "after") == 2)
    wait(lambda: other.members()[original.name]["peer_addr"] == moved.address)
    assert not moved.status().get("removed")
