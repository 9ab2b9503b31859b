# SPDX-License-Identifier: Apache-2.0
"""A deployment's own error pages, in place of what the ingress itself says."""
import lab_http2
from lab_http2 import asked
from lab_proxy import LIMIT, lab, make_cert, tls_connect  # noqa: F401 - the fixture
from test_proxy_daemon import node, put_replica, route  # noqa: F401 - the fixture

BROWSER, PROGRAM = "text/html,application/xhtml+xml,*/*;q=0.8", "application/json"
PAGES = {"404.html": "\n<h1>No such page</h1>", "503.html": "<h1>Nobody is here</h1>",
         "5xx.html": "<h1>" + "x" * 60000, "maintenance.html": "<h1>Back at eight</h1>"}
PLACES = {  # status and page
    "/unknown": (404, "404.html"), "/broken": (502, "5xx.html"), "/nobody": (503, "503.html"),
    "/closed": (503, "maintenance.html"), "/web": (503, None)}


def serve(peer, n):
    if peer.head().split()[1] == "/web":
        peer.send("HTTP/1.1 503 Busy\r\nContent-Length: 3\r\n\r\nown")


def test_custom_pages_replace_only_errors_generated_by_the_ingress(node, lab, tmp_path):  # noqa: F811
    replica, cert = lab.replica(serve), make_cert(tmp_path, "a.test")

    def place(path, **more):
        node.store.put("/route/a.test" + path, {
            "deployment": "shop", "domain": "a.test", "path": path, "service": "web", "port": replica.port,
            "tls": "cert", **cert, "revision": 1, **more})
    place("/broken", error_pages=[{"name": name, "text": text} for name, text in PAGES.items()])
    place("/nobody", service="none")
    place("/closed", maintenance=True)
    place("/own", maintenance=True, maintenance_text="<h1>Back at nine</h1>")
    place("/web")
    route(node.store, "b.test", replica, deployment="other")  # without pages
    put_replica(node.store, 0, "127.0.0.1")
    node.daemon.wait(lambda: node.ask(b"GET /web HTTP/1.1\r\nHost: a.test\r\n\r\n")[0] == 308, LIMIT, "HTTPS is served")

    def h1(path, accept, method="GET"):
        peer = tls_connect(node.tls_port, "a.test")
        peer.send("%s %s HTTP/1.1\r\nHost: a.test\r\nAccept: %s\r\n\r\n" % (method, path, accept))
        status, head, body = peer.response(method)
        peer.close()
        return status, body.decode(), dict(line.lower().split(": ", 1) for line in head.split("\r\n")[1:-2])

    def h2(path, accept, method="GET"):
        answer = c.get(asked(method, path, more=[("accept", accept)]))
        return answer.status, answer.body.decode(), dict(answer.fields)
    c = lab_http2.connect(node.tls_port)
    assert h1("/own", BROWSER)[:2] == (503, "<h1>Back at nine</h1>")
    for path, (status, page) in PLACES.items():
        text = PAGES[page].lstrip() if page else "own"
        for ask in (h1, h2):
            got = ask(path, BROWSER)
            assert got[:2] == (status, text), (ask, path, got)
            assert not page or got[2]["content-type"].startswith("text/html")
            assert ("retry-after" in got[2]) == (page in ("503.html", "maintenance.html")), got[2]
            head = ask(path, BROWSER, "HEAD")
            assert head[:2] == (status, "") and head[2]["content-length"] == str(len(text)), (ask, path, head)
            assert page is None or ask(path, PROGRAM)[1] not in map(str.lstrip, PAGES.values())
    c.close()
    c = lab_http2.connect(node.tls_port, window=1000)  # who lets pages wait here gets none
    assert c.get(asked(path="/broken")).body == b"502 Bad Gateway\n"
    c.close()
    assert node.ask(b"GET / HTTP/1.1\r\nHost: b.test\r\n\r\n")[::2] == (503, b"503 Service Unavailable\n")
