# SPDX-License-Identifier: Apache-2.0
"""jaco-certd and every node's ingress, with pebble as the authority."""
import http.server
import json
import os
import signal
import socket
import ssl
import subprocess
import threading
import time

import msgpack
import pytest

from conditions import advised, commands, find
from lab_certs import COMPOSE, FRONT, Lab, Node
from lab_daemon import BUILD
from lab_raftds import wait
from lab_updates import PORT, RECORDS, ZONE, Bind

SHOP = "shop.example.com"


@pytest.fixture
def lab(tmp_path, request):
    made = Lab(tmp_path, **getattr(request, "param", {}))
    yield made
    made.close()


def lab_of(**more):
    return pytest.mark.parametrize("lab", [more], indirect=True, ids=["lab"])


def jaco(node, *args):
    env = dict(os.environ, JACO_ROOT=node.root, JACO_SOCKET=node.root + "/run/jaco.sock")
    return subprocess.run([BUILD + "/cli/jaco", *args], env=env, capture_output=True, text=True)


def condition(node, code, /, **fields):
    return find(jaco(node, "status", "-o", "json").stdout, code, **fields)


def status_line(answer):
    return answer.split("\r\n")[0]


def audits(lab):
    return [e["event"]["type"] for page in lab.nodes[0].raftd.rpc().stream("audit.list") for e in page["events"]
            if e["event"]["type"].startswith("certificate")]


def test_a_route_gets_https_on_every_node(lab):
    lab.deploy(SHOP, "off.example.com")
    lab.wait_served(SHOP)
    for node in lab.nodes:
        assert "308" in status_line(lab.ask(node.ip, SHOP))
    assert lab.certs()[SHOP]["state"] == "valid"
    assert "renews " in jaco(node, "cert", "list").stdout and "message" not in lab.certs()[SHOP]
    assert node.get("/acme/domain/" + SHOP) is None  # no lease is left, and no challenge but the cluster's own
    entries = node.call("kv.range", role="certd", prefix="/acme/challenge/")["entries"]
    domains = [msgpack.unpackb(e["value"]).get("domain") for e in entries]
    assert [d for d in domains if d != "off.example.com"] == [None]
    key = node.get("/cert/" + SHOP)["key"]
    assert b"PRIVATE" not in key
    assert "PRIVATE" not in str(lab.nodes[0].call("cert.list"))


@lab_of(n=1)
def test_open_connection_survives_certificate_replacement(lab):
    """proxyd is the same before and after, and serves from its saved view without raftd."""
    lab.deploy(SHOP)
    old = lab.wait_served(SHOP)
    node = lab.nodes[0]
    sock = lab.tls(node.ip, SHOP)
    node.call("kv.txn", role="certd", deletes=["/cert/" + SHOP])
    lab.wait_served(SHOP, other_than=old)
    sock.sendall(b"GET / HTTP/1.1\r\nHost: %s\r\n\r\n" % SHOP.encode())
    assert b"503" in sock.recv(4096)  # there is no replica, but an answer on the old connection
    new = lab.serial(node.ip, SHOP)
    chain = node.get("/cert/" + SHOP)["chain"].encode()
    wait(lambda: chain in node.read("cache/proxyd/view"))  # it is saved a little later
    node.kill("proxyd")
    node.raftd.kill()
    node.start("proxyd")
    assert wait(lambda: lab.serial(node.ip, SHOP)) == new


@lab_of(n=1, pebble={"PEBBLE_WFE_NONCEREJECT": "40"})
def test_rejected_nonces_do_not_fail_an_order(lab):
    lab.deploy(SHOP)
    lab.wait_served(SHOP)
    assert audits(lab) == ["certificate_issued"]


@lab_of(n=1)
def test_name_that_does_not_resolve_to_the_cluster_is_not_ordered(lab):
    """And its owner reads what to do."""
    node = lab.nodes[0]
    lab.manage("set-default-ipv4", ip="")
    lab.deploy(SHOP)
    wait(lambda: lab.certs().get(SHOP, {}).get("message"))
    row = lab.certs()[SHOP]
    assert row["state"] == "waiting" and "has no address; create an A record" in row["message"], row
    status = jaco(node, "status").stdout
    assert "has no address; create an A record" in status, status
    assert "has no address" in jaco(node, "cert", "list").stdout
    assert "200" not in status_line(lab.ask(node.ip, SHOP)) and "308" not in status_line(lab.ask(node.ip, SHOP))
    assert node.get("/acme/domain/" + SHOP) is None
    lab.manage("set-default-ipv4", ip=FRONT)
    lab.wait_served(SHOP)
    assert "has no address" not in jaco(node, "status").stdout


@lab_of(n=1)
def test_program_on_port_80_is_named_and_taking_the_port_starts_the_order(lab):
    node = lab.nodes[0]
    node.kill("proxyd")
    with lab.entering, lab.net:
        other = http.server.ThreadingHTTPServer((node.ip, 80), http.server.SimpleHTTPRequestHandler)
    threading.Thread(target=other.serve_forever, daemon=True).start()
    lab.servers.append(other)
    node.start("proxyd")
    lab.deploy(SHOP)
    wait(lambda: "another program uses port 80 of n1" in lab.certs().get(SHOP, {}).get("message", ""))
    assert "A record" not in jaco(node, "status").stdout
    other.shutdown()
    other.server_close()
    assert jaco(node, "node", "take-ports", "n1").returncode == 0
    lab.wait_served(SHOP, timeout=10)   # the self-check repeats after 15 seconds


class Loop(http.server.BaseHTTPRequestHandler):
    """Redirects once, over a new connection."""

    def do_GET(self):
        self.send_response(404 if self.path == "/" else 301)
        self.send_header("Location", "/")
        self.end_headers()


@lab_of(n=1)
def test_address_of_a_server_that_redirects_is_named_once(lab):
    with lab.entering, lab.net:
        lab.servers.append(http.server.ThreadingHTTPServer(("127.0.0.101", 80), Loop))
    threading.Thread(target=lab.servers[-1].serve_forever, daemon=True).start()
    lab.manage("set-default-ipv4", ip="127.0.0.101")
    lab.deploy(SHOP)
    assert "resolves to 127.0.0.101, where" in wait(lambda: lab.certs().get(SHOP, {}).get("message"))


class Stranger(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6


@lab_of(n=1, pebble={"resolver": "127.0.0.1:%d" % PORT})
def test_name_with_a_wrong_aaaa_record_is_not_ordered(lab):
    """Also when the A record is right: authorities prefer IPv6.  BIND answers certd and pebble."""
    lab.net.ip("addr", "add", "fd00::99/128", "dev", "lo", "nodad")
    with lab.entering, lab.net:
        server = Stranger(("fd00::99", 80), http.server.SimpleHTTPRequestHandler)
    lab.servers.append(server)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    bind = Bind(lab, options="listen-on-v6 port 53 { ::1; };")

    def serve(*records):
        bind.stop()
        bind.write(ZONE, RECORDS + "".join("shop %s\n" % r for r in records))
        bind.start()

    serve("A " + FRONT, "AAAA fd00::99")
    with open(lab.path("resolv.conf"), "w") as f:
        f.write("nameserver ::1\n")
    lab.deploy(SHOP)
    wait(lambda: lab.certs().get(SHOP, {}).get("message"))
    row = lab.certs()[SHOP]
    assert row["state"] == "waiting" and row["message"] == (
        SHOP + " has an AAAA record with fd00::99, where another server responds; correct or remove it"), row
    assert lab.nodes[0].get("/acme/domain/" + SHOP) is None
    serve("A " + FRONT)
    lab.wait_served(SHOP)


class Cdn(http.server.BaseHTTPRequestHandler):
    """Sends everybody to HTTPS, ends TLS there with a certificate of its own, and asks the node by plain HTTP."""

    def do_GET(self):
        if self.server.server_port == 80:
            self.send_response(301)
            self.send_header("Location", "https://%s%s" % (self.headers["Host"].split(":")[0], self.path))
            self.send_header("Content-Length", "0")
            self.end_headers()
        else:
            self.wfile.write(self.server.lab.ask(self.server.lab.nodes[0].ip, self.headers["Host"], self.path).encode())

    def log_message(self, *args):
        pass


@lab_of(n=1)
def test_a_name_behind_a_redirect_to_https_gets_a_certificate(lab):
    cdn = "127.0.0.101"
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(lab.path("ca.crt"), lab.path("ca.key"))
    for port in (80, 443):
        with lab.entering, lab.net:
            server = http.server.ThreadingHTTPServer((cdn, port), Cdn)
        if port == 443:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.lab, server.daemon_threads = lab, True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        lab.servers.append(server)
    lab.manage("set-default-ipv4", ip=cdn)
    lab.deploy(SHOP)
    lab.wait_served(SHOP)


@lab_of(n=1)
def test_a_site_whose_port_443_is_closed_stays_on_plain_http(lab):
    """With a certificate it would send its clients to nobody."""
    node = lab.nodes[0]
    lab.net.do("nft", "-f", "-", input="table inet wall { chain in { type filter hook input priority 0; "
               "ip daddr %s tcp dport 443 drop; }; }\n" % FRONT)
    lab.deploy(SHOP)
    wait(lambda: "port 443 is not responding" in jaco(node, "status").stdout)
    assert "308" not in status_line(lab.ask(node.ip, SHOP))
    lab.net.do("nft", "delete", "table", "inet", "wall")
    lab.wait_served(SHOP)


@lab_of(n=1)
def test_a_load_balancer_that_accepts_on_port_443_and_waits_does_not_block_the_certificate(lab):
    with lab.entering, lab.net:
        silent = socket.create_server(("127.0.0.1", 4443))
    lab.net.do("nft", "-f", "-", input="table ip front { chain out { type nat hook output priority -100; "
               "ip daddr %s tcp dport 443 redirect to :4443; }; }\n" % FRONT)
    with silent:
        lab.deploy(SHOP)
        lab.wait_served(SHOP)


@lab_of(n=1)
def test_failed_validation_is_reported_and_backs_off(lab):
    """The authority looks names up elsewhere than the node, and finds nobody there."""
    node = lab.nodes[0]
    lab.pebble.kill()
    lab.pebble.wait()
    lab.run("pebble-challtestsrv", "-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv4", "127.0.0.99",
            "-defaultIPv6", "", "-dns01", "127.0.0.1:54", "-management", "127.0.0.1:8056")
    lab.start_pebble(resolver="127.0.0.1:54")
    lab.deploy(SHOP)
    record = wait(lambda: (node.get("/acme/domain/" + SHOP) or {}).get("message") and
                  node.get("/acme/domain/" + SHOP))
    assert record["failures"] == 1 and "the authority says" in record["message"] and "holder" not in record
    wait(lambda: lab.certs()[SHOP]["state"] == "failed")
    assert audits(lab) == ["certificate_failed"]
    assert node.get("/acme/challenge/jaco") and \
        len(node.call("kv.range", role="certd", prefix="/acme/challenge/")["entries"]) == 1


def holder_of_order(lab):
    """The node whose certd is in the middle of one."""
    def holder():
        record = lab.nodes[-1].get("/acme/domain/" + SHOP) or {}
        return record.get("order") and record["holder"]
    name = wait(holder)
    return next(n for n in lab.nodes if n.name == name)


@lab_of(pebble={"PEBBLE_VA_NOSLEEP": "0", "PEBBLE_VA_SLEEPTIME": "3"})
def test_restarted_certd_resumes_its_order(lab):
    """With the order that was there, not with another one."""
    lab.deploy(SHOP)
    node = holder_of_order(lab)
    order = node.get("/acme/domain/" + SHOP)["order"]
    node.kill("certd")
    node.start("certd")
    lab.wait_served(SHOP)
    assert lab.count("POST /order-plz") == 1 and order


def test_certd_resumes_the_leases_of_its_node(lab):
    """Whoever the domains would go to without its leases: of six, hardly all to one node."""
    domains = ["%s.example.com" % letter for letter in "abcdef"]
    until = int(time.time() * 1000) + 300000
    lab.nodes[0].call("kv.txn", role="certd", puts=[
        {"key": "/acme/domain/" + domain, "value": msgpack.packb({"domain": domain, "holder": "n1", "until": until})}
        for domain in domains])
    lab.deploy(*domains)
    for domain in domains:
        lab.wait_served(domain)


@lab_of(pebble={"PEBBLE_VA_NOSLEEP": "0", "PEBBLE_VA_SLEEPTIME": "3"})
def test_another_node_resumes_the_order_of_a_dead_node(lab):
    """Whether it led or not."""
    lab.deploy(SHOP)
    dead = holder_of_order(lab)
    dead.is_in_turn = False
    for name in list(dead.daemons):
        dead.kill(name)
    dead.raftd.kill()
    lab.nodes.remove(dead)
    lab.wait_served(SHOP)
    assert lab.count("POST /order-plz") == 1


@lab_of(n=2)
def test_node_that_joins_another_cluster_encrypts_with_the_new_cluster_key(lab):
    """The others can open what it gets there, though none of its daemons was started anew."""
    former, moved = lab.nodes
    former.call("node.remove", host=moved.name)
    wait(lambda: moved.call("cluster.status").get("removed"))
    for name in list(former.daemons):
        former.kill(name, signal.SIGTERM)
    former.is_in_turn = False
    other = Node(lab, 3)
    lab.nodes[:] = [other, moved, former]
    other.call("cluster.init", name="other")
    moved.call("node.join", token=other.call("node.issue_join_token")["token"])
    other.start("proxyd")
    lab.deploy(SHOP)
    lab.wait_served(SHOP)


@lab_of(n=1, pebble={"seconds": 30})
def test_short_lived_certificates_are_renewed(lab):
    """By share of life, not by days."""
    lab.deploy(SHOP)
    old = lab.wait_served(SHOP)
    lab.wait_served(SHOP, other_than=old)
    assert audits(lab) == ["certificate_issued", "certificate_renewed"]


@lab_of(n=1, pebble={"seconds": 30})
def test_forced_certificate_is_renewed_automatically(lab):
    """The node does not reach its own public address; the authority does."""
    node = lab.nodes[0]
    lab.pebble.kill()
    lab.pebble.wait()
    lab.run("pebble-challtestsrv", "-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv4", FRONT,
            "-defaultIPv6", "", "-dns01", "127.0.0.1:54", "-management", "127.0.0.1:8056")
    lab.start_pebble(resolver="127.0.0.1:54", seconds=30)
    lab.manage("set-default-ipv4", ip="127.0.0.77")  # nothing answers there
    lab.deploy(SHOP)
    renew = advised(wait(lambda: condition(node, "cert_waiting", name=SHOP)), "jaco cert renew")
    assert renew[-1] == "--force" and jaco(node, *renew[1:]).returncode == 0
    forced = lab.wait_served(SHOP)
    lab.wait_served(SHOP, other_than=forced)


def expire_soon(node):
    """As if the certificate had been imported long ago."""
    record = dict(node.get("/cert/" + SHOP), issued=1)
    node.call("kv.txn", role="certd", puts=[{"key": "/cert/" + SHOP, "value": msgpack.packb(record)}])


@lab_of(n=1)
def test_cert_renew_and_import_replace_the_certificate(lab):
    node = lab.nodes[0]
    assert "there is no route" in jaco(node, "cert", "renew", SHOP).stderr
    args = ["cert", "import", SHOP, "--cert", lab.path("own.crt"), "--key", lab.path("own.key")]
    lab.make_cert("own", "DNS:other.example.com")
    assert "the certificate is not for " + SHOP in jaco(node, *args).stderr
    lab.make_cert("own", "DNS:" + SHOP)
    done = jaco(node, *args)
    assert done.returncode == 0, done.stderr
    lab.deploy(SHOP)  # has HTTPS from the first moment
    own = lab.wait_served(SHOP)
    assert lab.certs()[SHOP]["environment"] == "own" and not lab.certs()[SHOP].get("message"), "a program may renew it"
    expire_soon(node)
    wait(lambda: "only on their last day" in lab.certs()[SHOP].get("message", ""))
    soon = wait(lambda: (row := condition(node, "cert_waiting", name=SHOP)) and " on 20" in row["effect"] and row)
    assert jaco(node, "status").stdout.startswith("ALARM: " + soon["effect"])
    done = jaco(node, *advised(soon, "jaco cert renew")[1:])
    assert done.returncode == 0, done.stderr
    new = lab.wait_served(SHOP, other_than=own)
    wait(lambda: not condition(node, "cert_waiting"))
    lab.manage("set-default-ipv4", ip="127.0.0.77")  # nothing answers there
    jaco(node, "cert", "renew", SHOP)
    wait(lambda: "port 80 is not responding" in lab.certs()[SHOP].get("message", ""))
    assert lab.serial(node.ip, SHOP) == new
    jaco(node, "cert", "renew", SHOP, "--force")
    wait(lambda: "certificate_failed" in audits(lab))


@lab_of(n=1)
def test_the_authority_replaces_a_removed_certificate(lab):
    node, unused = lab.nodes[0], "unused.example.com"
    lab.make_cert("own", "DNS:%s,DNS:%s" % (SHOP, unused))
    for domain in (SHOP, unused):
        jaco(node, "cert", "import", domain, "--cert", lab.path("own.crt"), "--key", lab.path("own.key"))
    lab.deploy(SHOP)
    own = lab.wait_served(SHOP)
    removed = {domain: json.loads(jaco(node, "cert", "remove", domain, "-o", "json").stdout)
               for domain in (SHOP, unused)}
    assert removed[SHOP]["routed"] == [SHOP] and removed[SHOP]["requested"]
    assert not removed[unused].get("routed") and not removed[unused].get("requested")
    issued = lab.wait_served(SHOP, other_than=own)
    assert list(lab.certs()) == [SHOP] and lab.certs()[SHOP]["environment"] != "own"
    assert audits(lab).count("certificate_removed") == 2
    assert jaco(node, "cert", "remove", unused).returncode == 66
    assert jaco(node, "cert", "remove", SHOP).returncode == 65, "it was not imported"
    assert lab.serial(node.ip, SHOP) == issued


@lab_of(n=1)
def test_imported_certificate_clears_the_pending_state(lab):
    """A site moves here: it has HTTPS before its name leads here, and keeps what it has after."""
    lab.manage("set-default-ipv4", ip="127.0.0.77")  # where it was
    lab.deploy(SHOP)
    wait(lambda: "port 80 is not responding" in lab.certs().get(SHOP, {}).get("message", ""))
    lab.make_cert("own", "DNS:" + SHOP)
    done = jaco(lab.nodes[0], "cert", "import", SHOP, "--cert", lab.path("own.crt"), "--key", lab.path("own.key"))
    assert done.returncode == 0, done.stderr
    wait(lambda: not lab.certs()[SHOP].get("message"))


def problem(kind, detail):
    return json.dumps({"type": "urn:ietf:params:acme:error:" + kind, "detail": detail}).encode()


@lab_of(n=1)
def test_a_certificate_that_cannot_be_fetched_is_not_ordered_again(lab):
    """It exists, and an authority gives out few a week for one name.  Let's Encrypt says that it is busy with status
    503 and the type of its limits."""
    node = lab.nodes[0]
    refusals = [("/certZ/", 503, b"", {}),
                ("/certZ/", 503, problem("rateLimited", "Service busy; retry later."), {"Retry-After": "300"}),
                ("/my-order/", 429, problem("rateLimited", "too many requests"), {})]

    def change(path, status, body):
        if refusals and path.startswith(refusals[0][0]) and lab.count("Issued certificate"):
            return refusals.pop(0)[1:]
        return status, body
    lab.stand_between(change)
    node.restart_certd(acme_ca=[lab.ca_url, "https://127.0.0.1:14001/dir"])  # the second one is away
    lab.deploy(SHOP)
    for n, said in enumerate(("503", "busy", "too many requests"), 1):
        wait(lambda: audits(lab) == ["certificate_failed"] * n)
        record = node.get("/acme/domain/" + SHOP)
        assert said in record["message"] and record["order"] and b"PRIVATE" not in record["key"]
        if said == "busy":
            assert record["next_try"] > time.time() * 1000 + 200000
            entries = node.call("kv.range", role="certd", prefix="/acme/ledger/")["entries"]
            assert not any("rest" in msgpack.unpackb(e["value"]) for e in entries)
        assert jaco(node, "cert", "renew", SHOP).returncode == 0  # rather than to wait for the time to come
    lab.wait_served(SHOP)
    assert lab.count("POST /order-plz") == 1


@lab_of(n=1)
def test_lagging_order_is_polled_with_backoff(lab):
    """It is pending for three seconds after its proof is valid."""
    asked = []

    def change(path, status, body):
        if path.startswith("/my-order/") and b'"ready"' in body:
            asked.append(time.monotonic())
            if asked[-1] - asked[0] < 3:
                body = body.replace(b'"ready"', b'"pending"')
        return status, body
    lab.stand_between(change)
    lab.nodes[0].restart_certd()
    lab.deploy(SHOP)
    lab.wait_served(SHOP)
    assert 1 < len(asked) < 10


def test_rate_limit_is_hit_only_once_per_domain(lab):
    """Not by every name of the domain, on every node, after every start."""
    asked = []

    def change(path, status, body):
        if path != "/order-plz":
            return status, body
        asked.append(path)
        return 429, problem("rateLimited", 'too many certificates (50) already issued for "example.com" in the last '
                            '168h0m0s'), {"Retry-After": "7200"}
    names = ["%s.example.com" % name for name in "abcdef"]
    lab.stand_between(change)
    for node in lab.nodes:
        node.restart_certd()
    lab.deploy(names[0])
    wait(lambda: "too many certificates" in lab.certs().get(names[0], {}).get("message", ""))
    for node in lab.nodes:
        node.restart_certd()
    lab.deploy(*names)
    wait(lambda: all("%s has reached a rate limit" % name in lab.certs().get(name, {}).get("message", "")
                     for name in names[1:]))
    assert len(asked) == 1
    record = node.get("/acme/domain/" + names[1])
    assert record["next_try"] > time.time() * 1000 + 3600000


@lab_of(n=1)
def test_certificate_is_fetched_after_a_busy_response_to_finalize(lab):
    """It was issued: another order would count as another certificate."""
    busy = []

    def change(path, status, body):
        if busy or not path.startswith("/finalize-order"):
            return status, body
        busy.append(path)
        return 503, problem("rateLimited", "Service busy; retry later."), {"Retry-After": "60"}
    lab.stand_between(change)
    node = lab.nodes[0]
    node.restart_certd()
    lab.deploy(SHOP)
    wait(lambda: "busy" in lab.certs().get(SHOP, {}).get("message", ""))
    assert jaco(node, "cert", "renew", SHOP).returncode == 0  # rather than to wait for a minute
    lab.wait_served(SHOP)
    assert lab.count("POST /order-plz") == lab.count("POST /finalize-order") == 1


@lab_of(n=1)
def test_paused_name_is_reported_with_its_unpause_link(lab):
    link, paused = "https://unpause.ca.example/sfe/v1/unpause?jwt=" + 300 * "j", [True]

    def change(path, status, body):
        if path != "/order-plz" or not paused:
            return status, body
        return 429, problem("rateLimited", "Your account is temporarily prevented from requesting certificates for %s "
                            "and possibly others. Please visit: %s" % (SHOP, link))
    lab.stand_between(change)
    node = lab.nodes[0]
    node.restart_certd()
    lab.deploy(SHOP)
    wait(lambda: link in jaco(node, "status").stdout)
    assert link in jaco(node, "cert", "list").stdout and link in jaco(node, "explain", "cert", SHOP).stdout
    paused.clear()
    assert jaco(node, "cert", "renew", SHOP).returncode == 0
    lab.wait_served(SHOP)


@lab_of(n=1)
def test_concurrently_issued_certificates_are_recorded_in_the_ledger(lab):
    """Of many domains at once, which all write to the same record."""
    names = ["%s.example.com" % name for name in "abcdefgh"]
    node = lab.nodes[0]
    lab.deploy(*names)
    for name in names:
        lab.wait_served(name)
    entries = node.call("kv.range", role="certd", prefix="/acme/ledger/")["entries"]
    rows = {e["key"].split("/", 4)[4]: msgpack.unpackb(e["value"]) for e in entries}
    assert set(rows) - {"domain/example.com"} - {"name/" + name for name in names} == \
        {key for key in rows if key.startswith("account/")} and len(rows) == 10
    assert rows["domain/example.com"]["certs"] > time.time() * 1000 + 7.5 * 7 / 45 * 86400000


@lab_of(n=1)
def test_nothing_is_ordered_when_acme_is_disabled(lab):
    node = lab.nodes[0]
    node.kill("certd", signal.SIGTERM)
    node.configure(acme_enabled=False)
    node.start("certd")
    lab.deploy(SHOP)
    answer = wait(lambda: (lambda got: "off" in got and got)(jaco(node, "daemons").stdout))
    assert "acme_enabled is off" in answer
    node.raftd.process.send_signal(signal.SIGHUP)
    wait(lambda: "acme_enabled is off. To use your own certificate" in jaco(node, "cert", "renew", SHOP).stderr)
    assert [(row["state"], row["message"]) for row in lab.certs().values()] == [("none", "acme_enabled is off")]


@lab_of(n=1)
def test_certificate_expiry_is_reported_when_acme_is_disabled(lab):
    node = lab.nodes[0]
    node.restart_certd(acme_enabled=False)
    lab.make_cert("own", "DNS:" + SHOP)  # for two days
    done = jaco(node, "cert", "import", SHOP, "--cert", lab.path("own.crt"), "--key", lab.path("own.key"))
    assert done.returncode == 0, done.stderr
    lab.deploy(SHOP)
    expire_soon(node)
    soon = wait(lambda: (row := condition(node, "cert_waiting", name=SHOP) or {}) and
                commands(row) == ["jaco cert import %s --cert FILE --key FILE" % SHOP] and row)
    lab.make_cert("new", "DNS:" + SHOP)
    files = [lab.path("new.crt"), lab.path("new.key")]
    done = jaco(node, *[files.pop(0) if word == "FILE" else word for word in advised(soon, "jaco cert import")[1:]])
    assert done.returncode == 0, done.stderr
    wait(lambda: not condition(node, "cert_waiting"))


@lab_of(n=1)
def test_unusable_certificate_is_reported(lab):
    node = lab.nodes[0]
    bad = {"domain": SHOP, "chain": "x", "key": b"x" * 64, "not_after": 1 << 42}
    node.call("kv.txn", role="certd", puts=[{"key": "/cert/" + SHOP, "value": msgpack.packb(bad)}])
    lab.deploy(SHOP)
    refused = wait(lambda: condition(node, "cert_refused", node="n1", name=SHOP))
    assert jaco(node, *advised(refused, "jaco cert renew")[1:]).returncode == 0
    lab.wait_served(SHOP)
    wait(lambda: not condition(node, "cert_refused"))


@lab_of(n=1)
def test_second_ca_is_used_when_the_first_is_unreachable(lab):
    node = lab.nodes[0]
    node.kill("certd", signal.SIGTERM)
    node.configure(acme_ca=["https://127.0.0.1:14001/dir", lab.ca_url])
    node.start("certd")
    lab.deploy(SHOP)
    lab.wait_served(SHOP, timeout=30)
    assert audits(lab) == ["certificate_failed", "certificate_issued"]
    assert "check that the nodes can connect" in str(list(node.raftd.rpc().stream("audit.list")))
    assert "message" not in lab.certs()[SHOP]


EAB = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wE"  # any 32 bytes


@lab_of(n=1, pebble={"bound": {"kid-1": EAB}})
def test_external_account_binding_is_required_and_used(lab):
    node = lab.nodes[0]
    lab.deploy(SHOP)
    wait(lambda: "set acme_eab to that file" in lab.certs().get(SHOP, {}).get("message", ""))
    with open(lab.path("eab"), "w") as f:
        f.write("# of the lab\nkid-0 AAAA https://other.example.com/dir\nkid-1 %s\n" % EAB)
    node.configure(acme_eab=lab.path("eab"))
    node.daemons["certd"].send_signal(signal.SIGHUP)
    wait(lambda: jaco(node, "cert", "renew", SHOP).returncode == 0)
    lab.wait_served(SHOP)


@lab_of(n=1, pebble={"bound": {"kid-1": EAB}})
def test_external_account_binding_creates_one_account_for_all_contacts(lab):
    """As with step-ca, ZeroSSL and Google, which refuse a binding that was used."""
    node, accounts, contacts = lab.nodes[0], [], []

    def change(path, status, body):
        if path == "/sign-me-up" and status == 201:
            accounts.append(path)
            if len(accounts) > 1:
                return 401, problem("unauthorized", "external account binding key with id 'kid-1' was already bound")
        if path.startswith("/my-account/"):
            contacts.append(json.loads(body).get("contact"))
        return status, body
    lab.stand_between(change)
    with open(lab.path("eab"), "w") as f:
        f.write("kid-1 %s=\n" % EAB)  # as some authorities show it
    node.restart_certd(acme_eab=lab.path("eab"), acme_email="a@example.org")
    lab.deploy(SHOP)
    old = lab.wait_served(SHOP)
    node.restart_certd(acme_eab=lab.path("eab"), acme_email="b@example.org")
    assert jaco(node, "cert", "renew", SHOP).returncode == 0
    lab.wait_served(SHOP, other_than=old)
    blog = {"deployment": "blog", "acme_email": "c@example.org", "services": [{"name": "web"}],
            "routes": [{"domain": "blog.example.com", "service": "web", "port": 80}]}
    node.call("deploy.apply", jaco=json.dumps(blog).encode(), compose=COMPOSE)
    lab.wait_served("blog.example.com")
    assert contacts == [["mailto:b@example.org"], ["mailto:b@example.org", "mailto:c@example.org"]]
    assert len(accounts) == 1


@lab_of(n=1)
def test_stale_acme_records_are_removed(lab):
    """Of domains that are gone, and of a certd that died."""
    node = lab.nodes[0]
    old = {"answer": "x", "created": 1}
    live = {"domain": "b.example.com", "chain": "x", "key": b"x", "not_after": 1 << 42}
    puts = {"/acme/challenge/old": old, "/acme/domain/gone.example.com": {"domain": "gone.example.com"},
            "/cert/a.example.com": dict(live, domain="a.example.com", not_after=1), "/cert/b.example.com": live,
            "/acme/domain/limited.example.com": {"domain": "limited.example.com", "next_try": 1 << 42}}
    node.call("kv.txn", role="certd", puts=[{"key": k, "value": msgpack.packb(v)} for k, v in puts.items()])
    wait(lambda: [node.get(key) for key in list(puts)[:3]] == [None] * 3)
    assert node.get("/cert/b.example.com") and node.get("/acme/challenge/jaco")
    assert "no route" in lab.certs()["b.example.com"]["message"]
    assert node.get("/acme/domain/limited.example.com"), "an authority's limit outlives the route"


# --- certificates for containers ---

def mail_files(deployment, domain=None, routes=(), **more):
    mounts = [{"domain": domain, "target": "/run/tls"}] if domain else []
    jaco = {"deployment": deployment, "services": [{"name": "web", "certificates": mounts}],
            "routes": [{"domain": name, "service": "web", "port": 80} for name in routes], **more}
    return {"jaco": json.dumps(jaco).encode(), "compose": COMPOSE}


@lab_of(n=1)
def test_mounted_domain_without_a_route_is_certified_and_renewal_restarts_the_service(lab):
    node, mail = lab.nodes[0], "mail.example.com"

    def record():
        return node.get("/deployment/mail")

    lab.deploy("a.example.com", SHOP)
    node.call("deploy.apply", **mail_files("mail", mail))
    first = wait(lambda: record()["certificates"][0].get("digest"), 60)
    assert lab.certs()[mail]["state"] == "valid" and not record()["services"][0].get("restart_nonce")
    for name in ("a.example.com", SHOP):
        lab.wait_served(name)
    assert lab.serial(node.ip, mail) is None, "the ingress has no route for it"
    wait(lambda: node.get("/acme/domain/" + mail) is None)
    node.call("cert.renew", domain=mail)
    wait(lambda: record()["certificates"][0]["digest"] != first, 60)
    assert record()["services"][0]["restart_nonce"] == 1
