# SPDX-License-Identifier: Apache-2.0
"""Customers' own domains: the application says which names get certificates (ask in jaco.yaml)."""
import concurrent.futures
import http.server
import itertools
import json
import ssl
import threading
import time
from urllib.parse import parse_qs, urlparse

import msgpack
import pytest

from lab_certs import COMPOSE, Lab, rest
from lab_raftds import wait

CUSTOMER, STRANGER = "www.customer-one.com", "stranger.com"
ROUTE = {"domain": "*", "ask": "http://web:8080/allowed", "service": "web", "port": 8080}
WHO = {"id": "shop-web-0", "deployment": "shop", "service": "web", "index": 0}


class Application(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urlparse(self.path)
        text = "hello " + self.headers["Host"]
        status = 200
        if url.path == "/allowed":
            (text,) = parse_qs(url.query)["domain"]
            self.server.asked.append(text)
            status = 200 if text in self.server.allowed or text.endswith(".customers.net") else 404
            status = self.server.failure or status
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *args):
        pass


@pytest.fixture
def lab(tmp_path):
    made = Lab(tmp_path, n=1)
    try:
        node = made.nodes[0]
        with made.entering, made.net:
            app = http.server.ThreadingHTTPServer(("127.0.0.50", 8080), Application)
        app.asked, app.allowed, app.failure, app.daemon_threads = [], {CUSTOMER}, None, True
        threading.Thread(target=app.serve_forever, daemon=True).start()
        made.servers.append(app)
        made.app = app
        made.node = node
        apply(made, [ROUTE])
        gen = {"generation": 1, "host": "n1", "revision": 1, "image": "x", "intent": "run", "spec_hash": "x"}
        node.call("kv.txn", role="schedd", puts=[{"key": "/replica/shop/web/0", "value": msgpack.packb(
            {**WHO, "generations": [gen]})}])
        observe(made, "running")
        wait(lambda: "hello" in made.ask(node.ip, "web.shop.example.com"))
        yield made
    finally:
        made.close()


def observe(lab, state):
    seen = {"generation": 1, "state": state, "healthy": state == "running", "container_id": "c", "since": 1,
            "addresses": [{"network": "_default", "address": "127.0.0.50"}]}
    lab.node.call("obs.put", role="runtimed", key="/obs/replica/shop-web-0@n1", value=msgpack.packb(
        {**WHO, "host": "n1", "generations": [seen]}))


def apply(lab, routes):
    jaco = {"deployment": "shop", "services": [{"name": "web"}], "routes": routes}
    return lab.node.call("deploy.apply", jaco=json.dumps(jaco).encode(), compose=COMPOSE)


def browse(lab, name):
    sock = lab.tls(lab.node.ip, name)
    sock.sendall(b"GET / HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n" % name.encode())
    return rest(sock).decode()


def test_first_handshake_waits_for_the_certificate(lab):
    """One handshake, no error page; a name that the application refuses is refused, and asked about once."""
    assert "hello " + CUSTOMER in browse(lab, CUSTOMER)
    assert lab.node.get("/domain/%s/" % CUSTOMER, role="proxyd")["deployment"] == "shop"
    for _ in range(3):
        with pytest.raises(ssl.SSLError, match="UNRECOGNIZED_NAME"):
            lab.tls(lab.node.ip, STRANGER)
    assert lab.app.asked.count(STRANGER) == 1
    assert lab.node.get("/domain/%s/" % STRANGER, role="proxyd") is None
    assert "308" in lab.ask(lab.node.ip, CUSTOMER).split("\r\n")[0]


def test_ask_request_wakes_an_idle_application(lab):
    """It stopped for want of requests (idle in jaco.yaml)."""
    observe(lab, "stopped")
    lab.node.call("kv.txn", role="schedd", puts=[{"key": "/sleep/shop/web", "value": msgpack.packb(
        {"since": 1, "of": 1})}])
    wait(lambda: not lab.node.get("/obs/node/n1/ingress").get("serving"))
    with concurrent.futures.ThreadPoolExecutor() as visitors:
        page = visitors.submit(browse, lab, CUSTOMER)
        wait(lambda: not lab.node.get("/sleep/shop/web", role="schedd").get("since"))
        observe(lab, "running")
        assert "hello " + CUSTOMER in page.result()


def test_failing_ask_url_is_a_fault_until_it_answers(lab):
    def fault():
        return lab.node.get("/obs/node/n1/ingress").get("fault", {}).get("code")

    lab.app.failure = 500
    assert "hello " + CUSTOMER in lab.ask(lab.node.ip, CUSTOMER)
    wait(lambda: fault() == "ask_fails")
    lab.app.failure = None
    wait(lambda: not fault())
    lab.wait_served(CUSTOMER)


def test_fault_of_an_ask_url_ends_after_its_route_was_removed_and_added(lab):
    def fault():
        return lab.node.get("/obs/node/n1/ingress").get("fault", {}).get("code")

    lab.app.failure = 500
    lab.ask(lab.node.ip, CUSTOMER)
    wait(lambda: fault() == "ask_fails")
    apply(lab, [])
    wait(lambda: not fault())
    time.sleep(6)   # a repetition finds no route
    lab.app.failure = None
    apply(lab, [ROUTE])
    wait(lambda: lab.node.get("/domain/%s/" % CUSTOMER, role="proxyd") and not fault())


def test_http_request_is_served_and_triggers_issuance(lab):
    assert "hello " + CUSTOMER in lab.ask(lab.node.ip, CUSTOMER)
    lab.wait_served(CUSTOMER)


def test_routed_names_cause_no_ask_request(lab):
    """Each name is another one, because an answer is kept for a minute."""
    apply(lab, [ROUTE, {"domain": "*.example.com", "service": "web", "port": 8080, "tls": "off"}])
    names = ("n%d.example.com" % n for n in itertools.count())

    def is_silent():
        name = next(names)
        assert lab.serial(lab.node.ip, name) is None
        return name not in lab.app.asked
    wait(is_silent)
    assert "hello" in lab.ask(lab.node.ip, next(names))
    assert is_silent()


def test_deleting_a_route_removes_its_customer_domains(lab):
    """When it is back, those with certificates do not count as new."""
    lab.ask(lab.node.ip, CUSTOMER)
    lab.wait_served(CUSTOMER)
    apply(lab, [])
    wait(lambda: lab.node.get("/domain/%s/" % CUSTOMER, role="proxyd") is None)
    apply(lab, [ROUTE])
    now = int(time.time() * 1000)
    names = ["n%d.customers.net" % i for i in range(100)]
    lab.node.call("kv.txn", role="proxyd", puts=[{"key": "/domain/%s/" % name, "value": msgpack.packb(
        {"domain": name, "deployment": "shop", "added": now, "confirmed": now})} for name in names])
    wait(lambda: lab.serial(lab.node.ip, CUSTOMER))  # proxyd closes its ports while it has no routes
    assert "hello " + CUSTOMER in browse(lab, CUSTOMER)


def test_unknown_names_are_rate_limited_per_client(lab):
    """Others are still served."""
    with concurrent.futures.ThreadPoolExecutor(50) as visitors:
        got = visitors.map(lambda i: lab.serial(lab.node.ip, "n%d.strangers.net" % i), range(200))
    assert set(got) == {None}
    assert 50 <= len(lab.app.asked) < 200     # a burst of 60, of which the fixture may have used some
    lab.tls(lab.node.ip, CUSTOMER, source="127.0.0.77").close()


def test_deleting_a_route_closes_waiting_handshakes(lab):
    lab.node.kill("certd")
    waiting = lab.connect(lab.node.ip, 443)
    hello = ssl.MemoryBIO()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    with pytest.raises(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname=CUSTOMER).do_handshake()
    waiting.sendall(hello.read())
    wait(lambda: lab.node.get("/domain/%s/" % CUSTOMER, role="proxyd"))
    apply(lab, [])
    assert rest(waiting) == b""
    assert lab.node.daemons["proxyd"].poll() is None
