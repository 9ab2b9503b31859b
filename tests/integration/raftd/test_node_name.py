# SPDX-License-Identifier: Apache-2.0
"""A member keeps the name with which it joined."""
import pathlib

from lab_raftds import Cluster, Node, cluster, get, jaco, put, three_voters, wait  # noqa: F401


def restart_as(node: Node, name: str) -> None:
    node.stop()
    node.name = name
    node.configure()
    node.start()


def test_node_gets_a_new_name_only_after_its_removal(cluster: Cluster) -> None:
    first, _, node = three_voters(cluster)
    announced = pathlib.Path(node.root, "run/raftd/node_name")
    restart_as(node, "web")
    put(first, "after", 1)
    wait(lambda: get(node, "after") == 1)
    assert node.status()["host"] == announced.read_text() == "n3"

    jaco(first, "node", "remove", "n3", "--force")
    wait(lambda: node.status().get("removed"))
    restart_as(node, "web")
    node.join(first.token())
    assert announced.read_text() == "web" and "web" in first.members()
