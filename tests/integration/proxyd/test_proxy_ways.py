# SPDX-License-Identifier: Apache-2.0
"""What is closed on one route is closed on every way to the same port of a service."""
import base64
import contextlib
import socket

import pytest

from lab_proxy import LIMIT, Peer, lab  # noqa: F401 - the fixture
from ports import free_port
from test_proxy_auth import hashed
from test_proxy_daemon import node, publish, put_replica  # noqa: F401 - one is a fixture
from test_proxy_requests import settle

OFFICE, STRANGER = "127.0.0.2", "127.0.0.3"
PROXY = "127.0.9.9"     # trusted


class Site:
    def __init__(self, node, replica):  # noqa: F811
        self.node, self.replica = node, replica
        put_replica(node.store, 0, "127.0.0.1")

    def route(self, domain, path="/", **keys):
        self.node.store.put("/route/%s%s" % (domain, path), {
            "deployment": "shop", "domain": domain, "path": path, "service": "web", "port": self.replica.port,
            "tls": "off", "revision": 1, **keys})
        settle(self.node.store)

    def ask(self, url, client=STRANGER, login=None, fields="", first=""):
        host, slash, path = url.partition("/")
        if login:
            fields += "Authorization: Basic %s\r\n" % base64.b64encode(login.encode()).decode()
        with socket.create_connection(("127.0.0.1", self.node.port), LIMIT, (client, 0)) as sock:
            peer = Peer(sock)
            peer.send("%sGET /%s HTTP/1.1\r\nHost: %s\r\n%s\r\n" % (first, path, host, fields))
            return peer.response()

    def statuses(self, *urls, **how):
        return [self.ask(url, **how)[0] for url in urls]


@pytest.fixture
def site(node, lab):  # noqa: F811
    return Site(node, lab.replica())


@pytest.fixture(scope="module")
def users():
    return [{"user": "ops", "password_hash": hashed("right", 1000)}]


def test_rule_of_a_path_holds_on_other_domains_and_the_bare_address_with_its_open_subpaths(site):
    for domain in "a.test", "b.test", "*":
        site.route(domain)
    site.route("a.test", "/admin", allow=[OFFICE + "/32"])
    site.route("a.test", "/admin/ajax")
    for host in "a.test", "b.test", "other.test", "127.0.0.1":
        urls = [host + path for path in ("/", "/admin", "/admin/users", "/administer", "/admin/ajax")]
        assert site.statuses(*urls) == [200, 403, 403, 200, 200], host
        assert set(site.statuses(*urls, client=OFFICE)) == {200}, host
    assert 200 not in site.statuses("b.test//admin", "b.test/%61dmin", "b.test/x/../admin", "b.test/admin/ajax/../x")


def test_each_kind_spreads_by_itself_and_a_domain_keeps_its_own_rule(site, users):
    site.route("a.test")
    site.route("a.test", "/admin", allow=[OFFICE + "/32"], basic_auth=users)
    site.route("b.test")
    site.route("b.test", "/admin", allow=[STRANGER + "/32"])
    assert site.statuses("a.test/admin", "b.test/admin") == [403, 401]
    assert site.statuses("a.test/admin", "b.test/admin", client=OFFICE, login="ops:right") == [200, 403]
    assert site.statuses("b.test/admin", login="ops:right") == [200]


def test_rule_of_a_whole_domain_and_of_another_port_stays(site, lab):  # noqa: F811
    site.route("private.test", allow=[OFFICE + "/32"])
    site.route("public.test")
    site.route("other.test", "/admin", allow=[OFFICE + "/32"], port=lab.replica().port)
    assert site.statuses("private.test/", "public.test/", "public.test/admin") == [403, 200, 200]


def test_path_keeps_spreading_when_its_domain_gets_the_same_rule(site):
    site.route("public.test")
    for path in "/", "/admin":
        site.route("private.test", path, allow=[OFFICE + "/32"])
    site.route("private.test", "/upload", allow=[OFFICE + "/32"], max_body=1000000)
    assert site.statuses("public.test/", "public.test/admin", "public.test/upload") == [200, 403, 200]


def test_rule_holds_below_a_prefix_that_is_stripped(site):
    site.route("a.test")
    site.route("a.test", "/admin", allow=[OFFICE + "/32"])
    site.route("b.test", "/app", strip_path=True)
    assert site.statuses("b.test/app/", "b.test/app/admin") == [200, 403]
    assert site.ask("b.test/app/admin/x", OFFICE)[2].startswith(b"GET /admin/x ")


def test_another_domain_gives_no_more_attempts(site):
    for domain in "a.test", "b.test":
        site.route(domain)
    site.route("a.test", "/login", rate="2/h")
    assert site.statuses("a.test/login", "b.test/login", "b.test/login", "a.test/login", "b.test/") == [
        200, 200, 429, 429, 200]


def test_password_leaves_paths_open_and_never_reaches_the_application(site, users):
    site.route("a.test", basic_auth=users, password=True, open=["/api"])
    assert site.statuses("a.test/", "a.test/apiary", "a.test/api", "a.test/api/x") == [401, 401, 200, 200]
    for url in "a.test/", "a.test/api":
        status, _, seen = site.ask(url, login="ops:right")
        assert status == 200 and b"authorization" not in seen.lower(), seen
    assert b"Bearer abc" in site.ask("a.test/api", fields="Authorization: Bearer abc\r\n")[2]
    for login in "client:key", "ops:key-of-the-application":
        assert b"Authorization: Basic" in site.ask("a.test/api", login=login)[2]


def test_login_without_a_certificate_asks_no_public_client_for_a_password(site, users):
    public = {"client": PROXY, "first": "PROXY TCP4 192.0.2.7 192.0.2.1 1 80\r\n"}
    site.route("a.test", basic_auth=users, tls="auto")
    site.route("plain.test", basic_auth=users)
    site.route("open.test", tls="auto")
    assert site.statuses("a.test/", "plain.test/", "open.test/", **public) == [503, 401, 200]
    assert site.statuses("a.test/") == [401]


def is_open(port):
    with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", port), LIMIT) as sock:
        sock.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        return sock.recv(12) == b"HTTP/1.1 200"
    return False


@pytest.mark.parametrize("keys", [{"password": True}, {"maintenance": True}], ids=["password", "maintenance"])
def test_published_port_of_the_routed_port_is_closed_meanwhile(site, users, keys):
    port = free_port()
    publish(site.node.store, port, site.replica)
    site.route("a.test")
    assert is_open(port)
    site.route("a.test", **keys, **({"basic_auth": users} if "password" in keys else {}))
    assert not is_open(port)
    site.route("a.test")
    assert is_open(port)
