# SPDX-License-Identifier: Apache-2.0
"""forward_auth: jaco-proxyd asks a login service before it passes a request on."""
import threading

import pytest
from lab_http2 import END_STREAM, RST, asked, frame
from lab_proxy import GET, LIMIT, echo, lab, ok  # noqa: F401
from ports import free_port
from test_proxy_daemon import answering, ingress, node, put_replica, route  # noqa: F401
from test_proxy_h2c import mirror, serving
from test_proxy_http2 import h2  # noqa: F401

GRANT = ok(b"welcome", "Remote-User: ada\r\nX-Private: 1\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\n")
REDIRECT = b"HTTP/1.1 302 Found\r\nLocation: /in\r\nSet-Cookie: csrf=1\r\nContent-Length: 5\r\n\r\nlogin"
SESSION = "Cookie: session=good\r\n"


def decide(peer, n):
    while True:
        peer.send(GRANT if "session=good" in peer.head() else REDIRECT)


def always(response):
    def serve(peer, n):
        while peer.head():
            peer.send(response)
    return serve


def request(line="GET /", fields=SESSION, body="", host="a.test"):
    return "%s HTTP/1.1\r\nHost: %s\r\n%s\r\n%s" % (line, host, fields, body)


def values(head, name):
    return [line.split(": ", 1)[1] for line in head.split("\r\n") if line.lower().startswith(name + ":")]


@pytest.fixture
def guarded(lab, h2):  # noqa: F811
    """guarded(login handler, application handler, ...) is a proxy with the attributes login and app."""
    def make(login=decide, app=echo, headers=("Remote-User", "Remote-Groups"), route=None, options=None,  # noqa: F811
             **doc):
        login, app = (lab.replica(one) if callable(one) else one for one in (login, app))
        auth = {"service": "sso/login", "port": getattr(login, "port", login), "path": "/check?x=1", "headers": headers,
                **(options or {})}
        here = {"replicas": [{"address": "127.0.0.1"}]}
        p = h2(services={"a/web": here, "sso/login": here}, **doc, route={
            "port": getattr(app, "port", app), "tls": "off", "forward_auth": auth, **(route or {})})
        p.login, p.app = login, app
        return p
    return make


def test_login_service_gets_a_description_of_the_request_without_its_body(guarded):
    p = guarded(route={"headers": {"request": {"set": {"X-Forwarded-Host": "b.test", "X-Own": "1"}}}})
    assert p.ask(request("POST /x?y=1", SESSION + "Content-Length: 4\r\n", "body", "A.test.:81"))[2].endswith(b"body")
    head, = p.login.heads
    assert head.startswith("GET /check?x=1 HTTP/1.1\r\n") and values(head, "host") == ["localhost"] and SESSION in head
    described = [values(head, "x-forwarded-" + name) for name in ("method", "proto", "host", "uri", "for")]
    assert described == [["POST"], ["http"], ["a.test:81"], ["/x?y=1"], ["127.0.0.1"]]
    assert "Content-Length" not in head and "X-Own" not in head


def test_not_even_a_trusted_proxy_chooses_the_rule_of_the_login_service(guarded):
    p = guarded(trusted_proxies=["127.0.0.0/8"])
    names = ("X-Forwarded-Host", "X-Forwarded-Uri", "X_Forwarded_Uri", "X-Forwarded-Method", "X-Original-URL")
    p.ask(request(fields="X-Forwarded-Proto: https\r\n" + "".join(name + ": public\r\n" for name in names)))
    assert "public" not in p.login.heads[0] and "X-Forwarded-Proto: https" in p.login.heads[0]


def test_login_service_and_application_see_the_same_path(guarded):
    p = guarded(route={"path": "/x"})
    assert p.ask(request("GET /x/public/%2e%2e//admin?a=/../"))[2].startswith(b"GET /x/admin?a=/../ ")
    assert values(p.login.heads[0], "x-forwarded-uri") == ["/x/admin?a=/../"]


def test_granted_request_gets_the_named_headers_and_its_response_the_cookies(guarded):
    p = guarded()
    forged = "Remote-User: root\r\nremote_user: root\r\nREMOTE-GROUPS: root\r\nConnection: Remote-User\r\n"
    status, head, body = p.ask(request(fields=SESSION + forged))
    assert status == 200 and values(head, "set-cookie") == ["a=1", "b=2"] and "Remote-User" not in head
    assert values(body.decode(), "remote-user") == ["ada"] and b"X-Private" not in body
    assert "root" not in p.app.heads[0] + p.login.heads[0]


def test_only_browsers_are_sent_from_a_bare_401_to_the_sign_in_page(guarded):
    def refuse(peer, n):
        while head := peer.head():
            challenge = b"WWW-Authenticate: Basic\r\n" if "/basic" in head else b""
            peer.send(b"HTTP/1.1 401 No\r\n%sContent-Length: 2\r\n\r\nno" % challenge)
    p, browser = guarded(refuse, options={"sign_in": "/in?rd={url}&a=1"}), "Accept: text/html,*/*\r\n"
    status, head, _ = p.ask(request("GET /A%20b?c=d&e", browser))
    assert (status, values(head, "location")) == (302, ["/in?rd=http%3A%2F%2Fa.test%2FA%2520b%3Fc%3Dd%26e&a=1"])
    assert values(p.ask(request("GET /" + "x" * 4000, browser))[1], "location") == ["/in?rd=http%3A%2F%2Fa.test&a=1"]
    assert p.ask(request("GET /?" + "/" * 2000, browser))[0] == 302
    for line, fields in (("GET /", "Accept: */*\r\n"), ("DELETE /", browser), ("GET /basic", browser),
                         ("GET /in?rd=x", browser)):
        assert p.ask(request(line, fields))[0] == 401, line
    assert not p.app.heads


def test_exempt_client_needs_no_login_and_cannot_claim_an_identity(guarded):
    p = guarded(options={"exempt": ["127.0.0.0/8", "192.0.2.7"]}, trusted_proxies=["127.0.0.0/8"])
    for fields in ("", "X-Forwarded-For: 192.0.2.7\r\n"):
        status, _, body = p.ask(request(fields=fields + "Remote-User: root\r\n"))
        assert status == 200 and b"root" not in body
    assert not p.login.heads
    assert p.ask(request(fields="X-Forwarded-For: 192.0.2.7, 192.0.2.8\r\n"))[0] == 302


def test_client_cannot_name_an_exempt_address(guarded):
    assert guarded(options={"exempt": ["192.0.2.7"]}).ask(request(fields="X-Forwarded-For: 192.0.2.7\r\n"))[0] == 302


def test_trailers_cannot_forge_the_headers(guarded):
    p = guarded(app=lambda peer, n: peer.head() and peer.send(ok(repr(peer.chunked()).encode())))
    sent = request("POST /", SESSION + "Transfer-Encoding: chunked\r\n", "2\r\nhi\r\n0\r\nRemote-User: root\r\n\r\n")
    assert p.ask(sent)[2] == b"(b'hi', '')"


def test_credentials_reach_the_login_service_and_are_replaced(guarded):
    p = guarded(always(ok(b"", "Authorization: Bearer new\r\n")), headers=["Authorization"])
    assert values(p.ask(request(fields="Authorization: Basic old\r\n"))[2].decode(), "authorization") == ["Bearer new"]
    assert values(p.login.heads[0], "authorization") == ["Basic old"]


def test_refusal_goes_to_the_client_and_the_connection_stays_usable(guarded):
    p = guarded()
    c = p.connect()
    c.send(request(fields="") + request("HEAD /", "") + request())
    status, head, body = c.response()
    assert (status, values(head, "location"), values(head, "set-cookie"), body) == (302, ["/in"], ["csrf=1"], b"login")
    assert c.response("HEAD")[0] == 302 and c.response()[0] == 200 and len(p.app.heads) == 1


@pytest.mark.parametrize("login,status", [(decide, 302), (lambda peer, n: peer.head(), 502)])
def test_body_of_a_refused_request_is_never_read_as_a_request(guarded, login, status):
    p, inner = guarded(login), request()
    c = p.connect()
    c.send(request("POST /", "Content-Length: %d\r\n" % len(inner), inner))
    assert c.response()[0] == status and c.rest() == b"" and not p.app.heads


@pytest.mark.parametrize("login,status", [
    (None, 503),
    (lambda peer, n: peer.head() and peer.rest(), 504),
    (always(b"nonsense\r\n\r\n"), 502),
    (always(b"HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"), 502),
    (lambda peer, n: peer.head() and peer.send(GRANT[:-1]), 502),
    (always(b"HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n"), 500)])
def test_request_is_refused_if_the_login_service_fails(guarded, login, status):
    p = guarded(login or free_port(), route={"timeouts": {"response": "300ms"}} if status == 504 else {})
    assert p.ask(request(fields="Connection: upgrade\r\nUpgrade: websocket\r\n"))[0] == status and not p.app.heads


@pytest.mark.parametrize("grant,n_connections", [
    (GRANT, 1),
    (b"HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n", 1),
    (b"HTTP/1.1 202 Accepted\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\nA: b\r\n\r\n", 1),
    (b"HTTP/1.0 200 OK\r\n\r\n", 3),
    (ok(b"x" * 500000), 3)], ids=["length", "interim", "chunked", "until-close", "large"])
def test_connection_to_the_login_service_is_reused_after_a_small_body(guarded, grant, n_connections):
    p = guarded(always(grant))
    assert [p.ask(GET)[0] for _ in range(3)] == [200] * 3 and p.login.count == n_connections


def test_large_tokens_and_cookies_pass(guarded):
    names = ("Remote-User", "Remote-Groups", "Set-Cookie", "Set-Cookie")
    p = guarded(always(ok(b"", "".join("%s: %s\r\n" % (name, "t" * 12000) for name in names))))
    _, head, body = p.ask(request(fields="Cookie: %s\r\n" % ("c" * 12000)))
    assert head.count("t" * 12000) == body.count(b"t" * 12000) == 2


def test_cookies_are_passed_on_if_the_application_is_down(guarded):
    status, head, _ = guarded(app=free_port()).ask(request())
    assert status == 503 and values(head, "set-cookie") == ["a=1", "b=2"]


def test_upload_is_invited_only_after_the_login(guarded):
    def serve(peer, n):
        head = peer.head()
        peer.send(b"HTTP/1.1 100 Continue\r\n\r\n")
        peer.send(ok(b"%d" % len(peer.body(head))))

    p, upload = guarded(app=serve), "Expect: 100-continue\r\nContent-Length: 3000000\r\n"
    assert p.ask(request("PUT /", upload))[0] == 302
    c = p.connect()
    c.send(request("PUT /", SESSION + upload))
    assert c.response()[0] == 100
    c.send(b"x" * 3000000)
    assert c.response()[2] == b"3000000" and "Expect" not in "".join(p.login.heads)


def test_websocket_opens_only_after_the_login(guarded):
    def serve(peer, n):
        peer.head()
        peer.send(b"HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
        peer.send(peer.take(4)[::-1])

    p, upgrade = guarded(app=serve), "Connection: upgrade\r\nUpgrade: websocket\r\n"
    assert p.ask(request(fields=upgrade))[0] == 302
    c = p.connect()
    c.send(request(fields=SESSION + upgrade, body="ping"))
    assert c.response()[0] == 101 and c.take(4) == b"gnip" and values(p.app.heads[0], "remote-user") == ["ada"]


def test_application_may_speak_h2c(guarded):
    p = guarded(app=serving(mirror), route={"h2c": True})
    body = p.ask(request("POST /", SESSION + "Transfer-Encoding: chunked\r\n", "2\r\nhi\r\n0\r\n\r\n"))[2]
    assert b"remote-user: ada" in body and body.endswith(b"hi") and p.ask(GET)[0] == 302


def test_http2_bodies_wait_for_a_slow_login_service(guarded):
    is_asked, may_answer = threading.Semaphore(0), threading.Event()

    def slow(peer, n):
        while True:
            head = peer.head()
            is_asked.release()
            may_answer.wait(LIMIT)
            peer.send(GRANT if "session=good" in head else REDIRECT)

    p, session = guarded(slow), [("cookie", "session=good"), ("remote-user", "root")]
    c = p.join()
    granted, refused, given_up = (c.ask(asked("POST", more=more), more=True) for more in (session, (), session))
    for stream in (granted, refused, given_up):
        assert is_asked.acquire(timeout=LIMIT)
        c.data(stream, b"x" * 20000)
    c.send(frame(RST, 0, given_up, b"\0" * 4))
    assert c.get(asked(host="b.test")).status == 404  # so the reset has been read
    may_answer.set()
    c.data(granted, b"y" * 300000, END_STREAM)
    assert c.answer(granted).body.endswith(b"x" * 20000 + b"y" * 300000)
    assert c.streams[granted].field("set-cookie") and values(p.app.heads[0], "remote-user") == ["ada"]
    assert (c.answer(refused).status, c.streams[refused].body) == (302, b"login")
    assert c.get(asked("HEAD")).body == b"" and len(p.app.heads) == 1


# --- in a cluster ---

def guard(store, app, login, **more):
    auth = {"deployment": "shop", "service": "login", "port": login.port, "path": "/", "headers": ["remote-user"]}
    put_replica(store, 0, "127.0.0.1")
    route(store, "a.test", app, forward_auth=auth, identity_headers=["remote-user"], **more)


def is_asleep(store, service):
    return store.get("/sleep/shop/" + service).get("since")


def test_sleeping_login_service_is_woken_and_the_request_waits(node, lab):  # noqa: F811
    node.store.put("/sleep/shop/login", {"since": 1})
    guard(node.store, lab.replica(), lab.replica(decide))
    node.store.wait(lambda: ingress(node.store).get("generation", 0) >= node.store.desired, why="the route")
    answers = []
    client = threading.Thread(target=lambda: answers.append(node.ask(request())))
    client.start()
    node.store.wait(lambda: not is_asleep(node.store, "login"), why="the wake-up")
    put_replica(node.store, 0, "127.0.0.1", service="login")
    client.join()
    assert b"Remote-User: ada" in answers[0][2]


def test_only_failures_of_the_login_service_count_for_the_route(node, lab):  # noqa: F811
    def counts():
        routes = (node.store.get("/obs/node/n1/requests") or {}).get("routes")
        return routes[0]["counts"] if routes else {}

    def fail_for_sessions(peer, n):
        while True:
            peer.send(REDIRECT.replace(b"302", b"500") if "session" in peer.head() else REDIRECT)

    put_replica(node.store, 0, "127.0.0.1", service="login")
    guard(node.store, lab.replica(), lab.replica(fail_for_sessions))
    node.wait_status(302)
    assert node.ask(request())[0] == 500
    node.store.wait(lambda: counts().get("failed"), why="the report")
    assert [counts().get(key) for key in ("ok", "failed", "status", "by_login")] == [None, 1, 500, True]


def test_open_route_to_the_same_service_removes_the_headers_too(node, lab):  # noqa: F811
    put_replica(node.store, 0, "127.0.0.1")
    route(node.store, "a.test", lab.replica(), identity_headers=["remote-user"])
    node.wait_status(200)
    assert b"root" not in node.ask(request(fields="Remote_User: root\r\n"))[2]


def test_route_that_may_not_wake_answers_for_sleeping_services(node, lab):  # noqa: F811
    """Requests for shop/other are woken later, so they prove that the earlier ones woke nothing."""
    store, app = node.store, lab.replica(answering(b"awake"))
    for service in ("web", "login", "other"):
        store.put("/sleep/shop/" + service, {"since": 1})
    route(store, "other.test", app, service="other", hold_ms=0)
    guard(store, app, lab.replica(decide), passive=True)
    node.wait_status(200)
    assert node.ask()[2] == b"asleep\n" and node.ask(request(host="other.test"))[0] == 503
    store.wait(lambda: not is_asleep(store, "other"), why="the wake-up")
    assert is_asleep(store, "web") and is_asleep(store, "login")
    put_replica(store, 0, "127.0.0.1", service="login")
    for service in ("web", "login"):
        store.put("/sleep/shop/" + service, {})
    node.wait_status(302)
    assert node.ask(request())[2] == b"awake"
