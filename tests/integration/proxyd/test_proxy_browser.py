# SPDX-License-Identifier: Apache-2.0
"""A page of many parts, by jaco-proxyd to a real browser."""
import os
import shutil
import sys

import pytest

from lab_proxy import lab, ok  # noqa: F401
from ports import free_port
from test_proxy_http2 import HASH, h2  # noqa: F401 - one is a fixture

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "e2e"))
from browser import Browser  # noqa: E402

N = 200
PAGE = "<!doctype html><title>page</title><script>n = 0</script>" + "".join(
    "<script async src='/%d.js'></script>" % i for i in range(N))


CALL = """
const [url, more] = arguments
return fetch(url, more).then(async r => [r.status, r.headers.get("x-total"), await r.text()], e => [0, null, "" + e])
"""


@pytest.mark.skipif(not shutil.which("chromedriver"), reason="needs chromium-driver")
def test_cors_request_with_basic_auth_works_in_a_browser(lab):  # noqa: F811
    def serve(peer, n):
        while True:
            peer.body(peer.head())
            peer.send(ok(b"items", "X-Total: 7\r\nAccess-Control-Expose-Headers: X-Total\r\n"
                         "Access-Control-Allow-Origin: http://nobody.test\r\n"))

    port, replica = free_port(), lab.replica(serve)
    at = "http://%s.test:" + str(port)
    cors = {"port": replica.port, "cors": [at % "page"]}
    lab.proxy(more_listeners=[{"kind": "http", "address": "127.0.0.1:%d" % port}],
              services={"a/web": {"replicas": [{"address": "127.0.0.1"}]}, "a/none": {"replicas": []}},
              routes=[{"domain": "api.test", "service": "a/web", "basic_auth": [{"user": "u", "password_hash": HASH}],
                       **cors},
                      {"domain": "down.test", "service": "a/none", **cors},
                      {"domain": "*.test", "service": "a/web", "port": replica.port}])
    login = {"method": "PUT", "body": "x", "headers": {"Authorization": "Basic dTpwdw==", "X-Own": "1"}}
    browser = Browser("--host-resolver-rules=MAP *.test 127.0.0.1")
    try:
        browser.open(at % "page")
        assert browser.run(CALL, at % "api", login) == [200, "7", "items"]
        assert browser.run(CALL, at % "api", {})[0] == 401
        assert browser.run(CALL, at % "down", login)[0] == 503
        browser.open(at % "other")
        assert browser.run(CALL, at % "api", login)[0] == 0
    finally:
        browser.close()


@pytest.mark.skipif(not shutil.which("chromedriver"), reason="needs chromium-driver")
def test_page_with_200_assets_loads_over_http2(lab, h2):  # noqa: F811
    def serve(peer, n):
        while True:
            path = peer.head().split()[1]
            if path == "/":
                peer.send(ok(PAGE.encode(), "Content-Type: text/html\r\n"))
            else:
                peer.send(ok(b"n++ // " + b"x" * 5000, "Content-Type: text/javascript\r\n"))

    p = h2(lab.replica(serve), route={"compress": True})
    browser = Browser("--ignore-certificate-errors", "--host-resolver-rules=MAP a.test 127.0.0.1")
    try:
        browser.open("https://a.test:%d/" % p.https)  # returns when all is loaded
        assert browser.run("return n") == N
        assert browser.run("return fetch('/1.js').then(r => r.headers.get('content-encoding'))") == "zstd"
        seen = browser.run("return performance.getEntriesByType('resource').map("
                           "r => [r.nextHopProtocol, r.responseStatus])")
        assert len(seen) >= N and {tuple(x) for x in seen if x[1] != 404} == {("h2", 200)}
    finally:
        browser.close()
