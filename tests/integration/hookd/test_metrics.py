# SPDX-License-Identifier: Apache-2.0
"""The numbers of all daemons of a node at metrics_addr."""
import http.client
import re
import socket
import urllib.error
import urllib.request

import pytest

from jacorpc import Rpc
from lab_daemon import Daemon
from ports import free_port

OPEN = urllib.request.build_opener(urllib.request.ProxyHandler({}))


@pytest.fixture
def node(tmp_path):
    """raftd and ipamd below one root."""
    port = free_port()
    config = "node_name: m1\nmetrics_addr: 127.0.0.1:%d\nlisten_addr: 127.0.0.1:%d\ncluster_addr: 127.0.0.1:%d\n" % (
        port, free_port(), free_port())
    daemons = [Daemon("raftd", tmp_path, config), Daemon("ipamd", tmp_path, None)]
    yield port, daemons
    for daemon in daemons:
        daemon.kill()


def fetch(port, path="/metrics"):
    with OPEN.open("http://127.0.0.1:%d%s" % (port, path), timeout=20) as answer:
        return answer.headers, answer.read().decode()


def is_up(text, daemon):
    return int(re.search(r'^jaco_raftd_daemon_up\{daemon="%s"\} (\d)$' % daemon, text, re.M).group(1))


def test_endpoint_serves_metrics_of_all_responding_daemons(node):
    port, (raftd, ipamd) = node
    raftd.start()
    ipamd.start()
    headers, text = fetch(port)
    assert headers["Content-Type"].startswith("text/plain; version=0.0.4")
    assert "\njaco_raftd_open_fds " in text and "\njaco_ipamd_leases 0" in text
    assert is_up(text, "raftd") and is_up(text, "ipamd") and not is_up(text, "dnsd")
    families = re.findall(r"^# TYPE (\w+)", text, re.M)
    assert len(families) == len(set(families)) > 20
    ipamd.kill()
    _, text = fetch(port)
    assert not is_up(text, "ipamd") and "jaco_ipamd_leases" not in text
    with pytest.raises(urllib.error.HTTPError, match="404"):
        fetch(port, "/")


def test_bad_requests_are_closed_without_affecting_other_clients(node):
    port, (raftd, _) = node
    raftd.start().call("hello")  # who answers listens there too
    waiting = [socket.create_connection(("127.0.0.1", port), 20) for _ in range(5)]
    for said, answer in ((b"nonsense\r\n\r\n", b"HTTP/1.1 400"), (b"POST /metrics HTTP/1.1\r\n\r\n", b"HTTP/1.1 405"),
                         (b"GET /metrics HTTP/1.1\0\r\n\r\n", b""), (b"GET /" + b"x" * 20000, b"")):
        with socket.create_connection(("127.0.0.1", port), 20) as s:
            s.sendall(said)
            try:
                assert s.recv(12) == answer, said[:40]
            except ConnectionResetError:
                assert not answer, said[:40]
    assert "jaco_raftd_" in fetch(port)[1]
    for s in waiting:
        s.close()


def test_dns_rebinding_is_rejected(node):
    port, (raftd, _) = node
    raftd.start().call("hello")
    for host, status in (("127.0.0.1:%d" % port, 200), ("localhost:%d" % port, 200), ("localhost", 200),
                         ("127.0.0.1", 200), ("127.0.0.1.rebound.example", 403),
                         ("rebound.example:%d" % port, 403), ("localhost.rebound.example", 403)):
        link = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
        link.request("GET", "/metrics", headers={"Host": host})
        assert link.getresponse().status == status, host
        link.close()


def test_metrics_address_in_use_does_not_prevent_startup(node):
    port, (raftd, _) = node
    with socket.create_server(("127.0.0.1", port)):
        raftd.start()
        raftd.wait(lambda: "cannot serve metrics" in raftd.log())
        assert raftd.call("hello")["name"] == "raftd"


def test_metrics_stream_ends_with_an_empty_response(node):
    _, (raftd, _) = node
    raftd.start().call("hello")
    rpc = Rpc(raftd.root + "/run/jaco.sock")
    rpc.call("cluster.init", name="test")
    number = rpc.request("metrics.stream")
    events = []
    while not events or events[-1][0] != 1:
        events.append(rpc.recv())
    assert events.pop() == [1, number, None, None]
    assert "jaco_raftd_" in "".join(e[2][0]["event"]["text"] for e in events)
    rpc.close()
