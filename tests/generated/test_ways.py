# SPDX-License-Identifier: Apache-2.0
"""Which ways past a login, an allow or a password JACO closes or refuses, and what the plan says, in the simulator."""
import json
import pathlib
import re

import pytest

from generated_deployment import server
from test_release_order import gen  # noqa: F401 - the fixture
from test_variables import HASH, logins, route, set_password

ROUTES = """routes:
  - {domain: "${DOMAIN:-web.localhost}", service: web, port: 80}
"""
ADMIN = ROUTES + """  - {domain: web.localhost, path: /admin, service: web, port: 80, %s}
  - {domain: other.localhost, service: web, port: 80}
"""
ALLOW, LOGIN = "allow: [192.0.2.0/24]", 'basic_auth: [{user: ops, password_hash: "%s"}]' % HASH


def effects(gen, *words):  # noqa: F811
    return {row["object"]: row.get("effect") for row in gen.get("diff", *words).get("changes", ())}


def refuse_password(gen, name="gen"):  # noqa: F811
    return gen.refuse("rpc", "env.set", json.dumps({"deployment": name, "set": {"routes.basic_auth": "ops:" + HASH}}))


def merge_advice(said):
    return re.search(r"merge into jaco\.yaml: (services: \[.*?\]+)", " ".join(said.split()))[1] + "\n"


def copy(gen, name):  # noqa: F811
    return gen.run("apply", "--name", name, "--set", "DOMAIN=%s.localhost" % name, "--wait")


def test_plan_says_where_a_rule_has_spread_and_when_that_ends(gen):  # noqa: F811
    gen.save({"web": server()}, ADMIN % (ALLOW + ", rate: 5/m"))
    rows = effects(gen)
    assert rows["allow of web.localhost/admin"] == rows["rate of web.localhost/admin"] == \
        "also holds at other.localhost/admin"
    gen.run("apply", "--wait")
    assert not effects(gen) and "other.localhost/admin" in gen.run("net", "exposure")
    gen.save({"web": server()}, ADMIN % ALLOW)
    assert effects(gen)["rate of web.localhost/admin"] == "no longer holds on other routes"


@pytest.mark.parametrize("rule", [ALLOW, LOGIN], ids=["allow", "login"])
def test_public_port_past_a_rule_is_refused_until_the_advice_closes_it(gen, rule):  # noqa: F811
    services = {"web": server(ports=["8080:80", "127.0.0.1:8081:80", "2222:22"])}
    gen.save(services, ADMIN % rule)
    said = gen.refuse("apply")
    assert "8080" in said and "8080" in gen.refuse("validate") and not gen.running()
    gen.apply(services, ADMIN % rule + merge_advice(said))
    assert sorted(row["port"] for row in gen.get("get", "ports")) == [2222, 8081]


def test_password_is_refused_while_a_public_port_leads_past_it(gen):  # noqa: F811
    services = {"web": server(ports=["8080:80"])}
    gen.apply(services, ROUTES)
    said = refuse_password(gen)
    assert not logins(gen)
    gen.apply(services, ROUTES + merge_advice(said))
    set_password(gen, "gen")
    assert logins(gen) == ["ops"]


def test_new_password_keeps_the_open_paths(gen):  # noqa: F811
    gen.apply({"web": server()}, ROUTES)
    for paths, expected in (["/api"], ["/api"]), ([], ["/api"]), (["none"], []):
        set_password(gen, "gen", open=paths)
        assert route(gen, "web.localhost").get("open", []) == expected


def test_port_that_is_published_after_the_password_stays_closed(gen):  # noqa: F811
    gen.apply({"web": server()}, ROUTES)
    set_password(gen, "gen")
    gen.save({"web": server(ports=["8080:80"])}, ROUTES)
    assert "closed" in effects(gen)["port 8080/tcp"]


def test_copies_and_previews_follow_the_password_until_they_get_their_own(gen):  # noqa: F811
    def list_locked():
        return [name for name in ("web", "early", "late", "gen-a.pr") if logins(gen, name + ".localhost")]

    gen.apply({"web": server()}, ROUTES + "preview: {domain: pr.localhost}\n")
    assert "password" not in copy(gen, "early")
    assert "jaco password early --off" in refuse_password(gen) and not logins(gen, "early.localhost")
    set_password(gen, "gen", confirmed=True)
    advice = re.search("run: jaco (password late --off)", copy(gen, "late"))[1]
    gen.run("apply", "--preview", "a", "--wait")
    assert list_locked() == ["web", "early", "late", "gen-a.pr"]
    gen.run(*advice.split())
    set_password(gen, "early")
    set_password(gen, "gen")
    copy(gen, "late")
    assert list_locked() == ["web", "early", "gen-a.pr"]
    gen.run("password", "gen", "--off")
    assert list_locked() == ["early"]


@pytest.mark.parametrize("image, keys, cure", [
    ("redis:8", {}, {"command": ["redis-server", "--requirepass", "long-enough"]}),
    ("postgres:17", {"environment": {"POSTGRES_HOST_AUTH_METHOD": "trust"}},
     {"environment": {"POSTGRES_PASSWORD": "x"}}),
    ("mariadb:11", {"environment": {"MYSQL_ALLOW_EMPTY_PASSWORD": "yes"}}, {"ports": ["10.0.0.1:5000:5000"]}),
    ("mongo:8", {}, {"environment": {"MONGO_INITDB_ROOT_USERNAME": "root", "MONGO_INITDB_ROOT_PASSWORD": "x"}})])
def test_database_without_a_password_gets_no_public_port(gen, image, keys, cure):  # noqa: F811
    database = {"image": image, "environment": {}, "ports": ["5000:5000"], **keys}
    gen.save({"db": database})
    said = gen.refuse("validate")
    assert "opens a database without a password" in said
    for services, overlay in ({"db": database}, merge_advice(said)), ({"db": {**database, **cure}}, ""):
        gen.save(services, overlay)
        gen.run("validate")


@pytest.mark.parametrize("route, reason", [
    ("domain: a.test, path: /admin*, " + ALLOW, "so its rules would protect nothing"),
    ("domain: '*.a.test', " + LOGIN, "would travel as plain text")])
def test_rule_that_would_protect_nothing_is_refused(gen, route, reason):  # noqa: F811
    gen.save({"web": server()})
    pathlib.Path(gen.cluster.directory, "jaco.yaml").write_text(
        "deployment: gen\nroutes: [{service: web, port: 80, %s}]\n" % route)
    assert reason in gen.refuse("apply")


def test_port_that_only_a_network_option_would_close_is_refused(gen):  # noqa: F811
    def save(port):
        pathlib.Path(gen.cluster.directory, "compose.yaml").write_text(json.dumps({
            "services": {"web": server(ports=[port])},
            "networks": {"default": {"driver_opts": {"com.docker.network.bridge.host_binding_ipv4": "127.0.0.1"}}}}))
    gen.save({})
    save("8080:80")
    save(re.search('write "([^"]+)"', gen.refuse("apply"))[1])
    gen.run("validate")


def test_misspelled_login_service_does_not_stop_a_running_site(gen):  # noqa: F811
    gen.apply({"web": server()}, ROUTES)
    gen.save({"web": server()}, ROUTES.replace("80}", "80, forward_auth: 'http://login.sos:9091/'}"))
    assert "would refuse all requests" in gen.refuse("apply") and not logins(gen)
