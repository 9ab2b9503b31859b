# SPDX-License-Identifier: Apache-2.0
"""The access log: a line of JSON for each request, whoever answered it, in the file that has the name now."""
import json
import os

from fake_raftd import FakeRaftd, Store
from lab_daemon import Daemon
from lab_http2 import asked
from lab_proxy import GET, lab  # noqa: F401
from lab_raftds import wait
from ports import free_port
from test_proxy_http2 import h2  # noqa: F401


def lines(path):
    try:
        with open(path) as f:
            return [json.loads(line) for line in f.read().splitlines()]
    except FileNotFoundError:
        return []


def test_each_request_is_logged_as_one_line(lab, h2, tmp_path):  # noqa: F811
    path = str(tmp_path / "access.log")
    p = h2(lab.replica(), route={"tls": "off"}, access_log=path, workers=2)
    hostile = GET.replace(b"GET / ", b"GET /a%20b?q=%22x ").replace(
        b"\r\n\r\n", b"\r\nUser-Agent: \"\\\xff\x80 curl\r\nReferer: https://x.test/\r\n\r\n")

    peer = p.connect()
    peer.send(hostile)
    assert peer.response()[0] == 200
    c = p.join()
    assert [c.get().status, c.get(asked(host="b.test")).status] == [200, 404]
    wait(lambda: len(lines(path)) == 3)
    first, second, third = lines(path)
    assert [first[key] for key in ("client", "method", "path", "query")] == ["127.0.0.1", "GET", "/a%20b", "?q=%22x"]
    assert (first["status"], first["http"], first["tls"], first["host"]) == (200, "1.1", False, "a.test")
    assert first["agent"] == "\"\\?? curl" and first["referer"] == "https://x.test/"
    assert first["out"] > 0 and first["ms"] > 0 and len(first["id"]) == 32 and ":" in first["replica"]
    assert (second["http"], second["tls"], second["status"]) == ("2", True, 200)
    assert third["status"] == 404 and "replica" not in third

    os.rename(path, path + ".old")  # as logrotate does
    for _ in range(500):
        peer.send(GET)
        assert peer.response()[0] == 200
    wait(lambda: len(lines(path)) + len(lines(path + ".old")) == 503)
    assert lines(path)


def test_sampling_logs_one_in_n_requests(lab, tmp_path):  # noqa: F811
    path = str(tmp_path / "access.log")
    p = lab.proxy(lab.replica(), workers=1, access_log=path, access_log_one_in=10)
    peer = p.connect()

    for _ in range(100):
        peer.send(GET)
        assert peer.response()[0] == 200
    wait(lambda: len(lines(path)) == 10)


def test_forwarded_client_address_is_logged_behind_a_trusted_proxy(lab, tmp_path):  # noqa: F811
    path = str(tmp_path / "access.log")
    p = lab.proxy(lab.replica(), access_log=path, trusted_proxies=["127.0.0.1/32"])
    peer = p.connect()

    peer.send(GET.replace(b"\r\n\r\n", b"\r\nX-Forwarded-For: 192.0.2.1, 2001:db8::7\r\n\r\n"))
    assert peer.response()[0] == 200
    wait(lambda: len(lines(path)) == 1)
    assert lines(path)[0]["client"] == "2001:db8::7"


def test_log_file_that_cannot_be_opened_is_reported(tmp_path):
    store = Store()
    raftd = FakeRaftd(str(tmp_path / "run"), "n1", store, roles=("proxyd",))
    daemon = Daemon("proxyd", tmp_path, "node_name: n1\ningress:\n  http_addr: 127.0.0.1:%d\n  https_addr: off\n"
                    "  access_log: %s/nowhere/access.log\n" % (free_port(), tmp_path))
    store.put("/node/n1", {"host": "n1", "raft_id": 1, "intent": "active"})
    daemon.start()
    store.wait(lambda: store.get("/obs/node/n1/ingress"), why="the ingress tells of itself")
    told = store.get("/obs/node/n1/ingress")["message"]
    daemon.kill()
    raftd.close()
    assert "not logged: access log %s/nowhere/access.log: No such file" % tmp_path in told
    assert "; set ingress.access_log " in told
