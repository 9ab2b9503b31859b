# SPDX-License-Identifier: Apache-2.0
"""A port that systemd holds for jaco-proxyd is always answered, also if no listener serves it."""
import contextlib
import socket

import pytest

from lab_manager import ServiceManager
from lab_proxy import LIMIT, PROXYD, lab  # noqa: F401
from ports import free_port
from test_proxy_daemon import node, publish, put_replica  # noqa: F401


@contextlib.contextmanager
def socket_unit(node, port):
    """Restarts the node's proxyd with a socket that listens on @port."""
    node.daemon.kill()
    manager = ServiceManager(node.daemon.root)
    manager.kept["proxyd"] = socket.create_server(("0.0.0.0" if port != node.tls_port else "127.0.0.1", port)).detach()
    node.daemon.process = manager.start([PROXYD, "--root", node.daemon.root], node.daemon.log_path)
    try:
        yield
    finally:
        node.daemon.kill()
        manager.release()


def receive(port):
    try:
        with socket.create_connection(("127.0.0.1", port), LIMIT) as client:
            return client.recv(100)
    except ConnectionResetError as e:
        return e


def test_the_https_port_resets_clients_before_the_first_certificate(node):
    with socket_unit(node, node.tls_port):
        assert isinstance(receive(node.tls_port), ConnectionResetError)


@pytest.mark.parametrize("has_raftd", [True, False], ids=["member", "no_cluster"])
def test_a_port_that_is_not_configured_resets_clients(node, has_raftd):
    port = free_port()
    if not has_raftd:
        node.raftd.close()
        node.raftd = None
        node.daemon.kill()
        for view in node.root.glob("**/view"):
            view.unlink()
    with socket_unit(node, port):
        assert isinstance(receive(port), ConnectionResetError)


def test_a_held_port_is_served_once_a_deployment_publishes_it(node, lab):
    port = free_port()
    with socket_unit(node, port):
        assert isinstance(receive(port), ConnectionResetError)
        put_replica(node.store, 0, "127.0.0.1")
        publish(node.store, port, lab.replica(lambda peer, n: peer.send(b"hello")))
        node.daemon.wait(lambda: receive(port) == b"hello", LIMIT, "the port is served")
        assert [receive(port) for _ in range(50)] == [b"hello"] * 50
