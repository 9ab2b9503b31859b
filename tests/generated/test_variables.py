# SPDX-License-Identifier: Apache-2.0
"""What containers get from `jaco env set`, through applies, rollbacks and takeovers, in the simulator."""
import base64
import json
import pathlib
import re

import msgpack
import pytest

from generated_deployment import after, server, task
from test_release_order import gen  # noqa: F401 - the fixture

ROUTE = "routes: [{domain: web.localhost, service: web, port: 80}]\n"
ENV = "KEY=old\nPASSWORD=first\nURL=postgres://me:${PASSWORD}@db/shop\n"


def given(service, **environment):
    return {**service, "environment": {**service["environment"], **environment}}


def project(release=1):
    return {"web": server(release, env_file=".env"), "worker": given(server(), LINK="<${URL}>"),
            "cache": given(server(), SIZE="${SIZE:-1}")}


def write_env(gen, text, name=".env"):
    path = pathlib.Path(gen.cluster.directory, name)
    path.unlink() if text is None else path.write_text(text)


def value(gen, service, name):
    (container,) = gen.running(service)
    return container["env"].get(name)


def change(gen, *words, status=0):
    """What the command says, and the services whose containers it has started."""
    known = len(gen.events("start"))
    said = gen.run(*words, "--wait", status=status)
    gen.settle()
    return said, {event["env"]["SERVICE"] for event in gen.events("start")[known:]}


@pytest.fixture
def shop(gen):
    write_env(gen, ENV)
    gen.apply(project(), ROUTE)
    return gen


def test_only_the_containers_that_use_a_value_are_replaced(shop):
    assert change(shop, "env", "set", "gen", "KEY=new")[1] == {"web"}
    assert change(shop, "env", "set", "gen", "PASSWORD=pa$s'\"\n\u00e9")[1] == {"web", "worker"}
    assert value(shop, "worker", "LINK") == "<postgres://me:pa$s'\"\n\u00e9@db/shop>"
    assert change(shop, "env", "set", "gen", "SIZE=1")[1] == {"web"}, "env_file gets it, and the default was 1"
    assert change(shop, "env", "set", "gen", "KEY=new")[1] == set()
    assert change(shop, "env", "unset", "gen", "SIZE", "KEY")[1] == {"web"}
    assert (value(shop, "web", "KEY"), value(shop, "web", "SIZE")) == ("old", None)


def test_value_for_one_service_reaches_only_that_one_and_lasts_until_it_is_unset(shop):
    shop.apply({**project(), "cache": given(server(), SIZE="${SIZE:-1}", MODE="$$low")}, ROUTE)
    assert "no service cahce" in shop.refuse("env", "set", "gen/cahce", "A=1")
    assert change(shop, "env", "set", "gen/cache", "NEW=pa$s", "SIZE=5", "MODE=high")[1] == {"cache"}
    assert change(shop, "apply")[1] == set()
    assert change(shop, "env", "set", "gen", "NEW=all")[1] == {"web"}
    change(shop, "rollback", "gen", "--to", "1")
    assert [value(shop, "cache", name) for name in ("NEW", "SIZE", "MODE")] == ["pa$s", "5", "high"]
    change(shop, "apply")
    assert "pa$s" not in shop.run("get", "deployment", "gen") + shop.run("env", "export", "gen")
    assert change(shop, "env", "unset", "cache", "NEW", "SIZE", "MODE")[1] == {"cache"}
    assert [value(shop, "cache", name) for name in ("NEW", "SIZE", "MODE")] == [None, "1", "$low"]
    assert change(shop, "apply")[1] == set()
    assert change(shop, "env", "set", "gen/worker", "KEY=own")[1] == {"worker"}, "web has it from its env_file"


def test_value_wins_over_files_and_rollbacks_but_not_over_set(shop):
    change(shop, "env", "set", "gen", "KEY=new", "PASSWORD=second")
    assert "KEY (set by" in shop.apply(project(2), ROUTE)
    assert change(shop, "apply")[1] == set()
    assert change(shop, "rollback", "gen", "--to", "1")[1] == {"web"}
    assert (value(shop, "web", "RELEASE"), value(shop, "web", "KEY")) == ("1", "new")
    change(shop, "apply", "--set", "KEY=once")
    assert value(shop, "web", "KEY") == "once"
    change(shop, "apply")
    assert value(shop, "web", "KEY") == "new"


def test_bad_release_goes_back_with_the_value_and_bad_value_goes_back_itself(gen):
    def release(role):
        return {"migrate": task(env_file=".env"),
                "web": server(role=role, env_file=".env", depends_on=after("migrate"))}
    write_env(gen, ENV)
    gen.apply(release("server"), ROUTE)
    change(gen, "env", "set", "gen", "KEY=new")
    assert "rolled back" in gen.apply(release("crash"), ROUTE, status=1)
    assert value(gen, "web", "KEY") == "new"
    gen.apply({"web": server(role="${ROLE:-server}", env_file=".env")}, ROUTE)
    assert "keep their earlier values" in change(gen, "env", "set", "gen", "ROLE=crash", status=1)[0]
    assert [row["name"] for row in gen.get("env", "list", "gen") if row["origin"] == "set"] == ["KEY"]
    assert "keep their earlier values" in change(gen, "env", "set", "gen/web", "ROLE=crash", status=1)[0]
    assert value(gen, "web", "KEY") == "new" and value(gen, "web", "ROLE") == "server"


def test_fresh_clone_applies_with_the_values_in_force(shop):
    write_env(shop, None)
    said, started = change(shop, "apply")
    assert "no .env here" in said and "up to date" in said and not started
    shop.apply(project(2), ROUTE)
    assert change(shop, "env", "set", "gen", "PASSWORD=second")[1] == {"web", "worker"}
    assert change(shop, "apply")[1] == set()
    assert (value(shop, "web", "KEY"), value(shop, "web", "URL")) == ("old", "postgres://me:second@db/shop")


@pytest.mark.parametrize("file", ["web.env", {"path": "web.env", "required": False}])
def test_other_env_files_are_kept_too(gen, file):
    write_env(gen, "KEY=old\n", "web.env")
    gen.apply({"web": server(env_file=[file])}, ROUTE)
    write_env(gen, None, "web.env")
    assert change(gen, "apply")[1] == set()
    said = change(gen, "env", "set", "gen", "KEY=new", "OTHER=1")[0]
    assert "nothing uses OTHER" in said and "jaco env set gen/web OTHER=VALUE" in said
    assert (value(gen, "web", "KEY"), value(gen, "web", "OTHER")) == ("new", None)


COPY = "apply", "--name", "gen-staging", "--env-file", "staging.env"


def keys(gen):
    return sorted(event["env"]["KEY"] for event in gen.running("web"))


def test_copy_gets_no_key_of_its_original_by_any_advice(shop):
    shop.save(project(), "")
    change(shop, "env", "set", "gen", "SIZE=7")
    write_env(shop, "KEY=test\nPASSWORD=test\nURL=none\n", "staging.env")
    assert "jaco env set gen-staging --env-file FILE" in " ".join(shop.refuse(*COPY).split())
    change(shop, "env", "set", "gen-staging", "--env-file", "staging.env")
    said = change(shop, *COPY)[0]
    assert "warning" not in said and "wins" not in said and keys(shop) == ["old", "test"]
    assert sorted(event["env"]["SIZE"] for event in shop.running("cache")) == ["1", "7"]
    assert "would get the KEY of gen" in shop.refuse("env", "unset", "gen-staging", "KEY")
    write_env(shop, "KEY=test\nPASSWORD=test\nURL=other\n", "staging.env")
    change(shop, *re.search("run: jaco (.*)", change(shop, *COPY)[0])[1].split())
    assert keys(shop) == ["old", "test"] and "<other>" in [one["env"]["LINK"] for one in shop.running("worker")]
    shop.run("env", "export", "gen-staging", "--into", ".env")
    assert pathlib.Path(shop.cluster.directory, ".env").read_text() == ENV


def test_copy_keeps_its_own_env_file(gen):
    write_env(gen, "KEY=live\nDSN=same\nDIR=a\n")
    write_env(gen, "KEY=test\nDSN=same\nDIR=a\n", "staging.env")
    gen.apply({"web": given(server(volumes=["/srv/${DIR}:/data:ro"]), KEY="${KEY}", DSN="${DSN}")})
    change(gen, *COPY)
    assert "add --env-file staging.env" in " ".join(gen.refuse(*COPY[:3]).split())
    assert "run: jaco " + " ".join(COPY) in change(gen, "env", "set", "gen-staging", "DIR=b")[0]
    assert keys(gen) == ["live", "test"]


def test_customer_shares_keys_after_one_confirmation_until_it_has_its_own(shop):
    shop.save(project(), "")
    change(shop, "apply", "--name", "acme", "--yes")
    write_env(shop, ENV.replace("old", "new") + "MAIL_KEY=added\n")
    change(shop, "apply")
    change(shop, "apply", "--name", "acme")
    assert keys(shop) == ["new", "new"]
    change(shop, "env", "set", "acme", "KEY=own")
    shop.refuse("env", "set", "acme", "KEY", "--from", "2")
    shop.refuse("rollback", "acme")
    change(shop, "rollback", "acme", "--yes")
    assert keys(shop) == ["new", "new"]


def test_value_moves_with_its_service_and_waits_for_a_stopped_one(gen):
    write_env(gen, ENV)
    gen.apply({"web": server(env_file=".env", volumes=["files:/data"])}, ROUTE + "protect: true\nbackup: off\n")
    change(gen, "env", "set", "gen", "KEY=new")
    gen.run("promote", "gen/web", "--yes")
    gen.settle()
    assert value(gen, "web", "KEY") == "new" and change(gen, "apply")[1] == set()
    change(gen, "stop", "gen")
    assert change(gen, "env", "set", "gen", "KEY=newer")[1] == set()
    change(gen, "start", "gen")
    assert value(gen, "web", "KEY") == "newer"


def test_value_that_needs_the_files_is_named(gen):
    write_env(gen, "DIR=a\n")
    gen.apply({"web": server(volumes=["/srv/${DIR}:/data:ro"])}, ROUTE)
    said, started = change(gen, "env", "set", "gen", "DIR=b")
    assert "run: jaco apply" in said and not started
    assert change(gen, "apply")[1] == {"web"}


def test_rollback_that_would_blank_a_value_is_refused_with_its_cure(gen):
    for name in "FIRST", "SECOND":
        gen.run("env", "set", "gen", name + "=secret")
        gen.apply({"web": given(server(), PASSWORD="${%s}" % name, NAME=name)}, ROUTE)
    change(gen, "env", "unset", "gen", "FIRST")
    assert "revision 1 needs FIRST, which is no longer set" in gen.refuse("rollback", "gen")
    assert "`jaco env set gen FIRST --from 1`" in gen.refuse("rollback", "gen")
    change(gen, "env", "set", "gen", "FIRST", "--from", "1")
    change(gen, "rollback", "gen", "--to", "1")
    assert (value(gen, "web", "NAME"), value(gen, "web", "PASSWORD")) == ("FIRST", "secret")


@pytest.mark.parametrize("mode", [":ro", ""])
def test_clone_without_a_file_that_is_mounted_is_refused(gen, mode):
    write_env(gen, ENV)
    gen.apply({"web": server(volumes=["./.env:/app/.env" + mode])}, ROUTE)
    write_env(gen, None)
    said = gen.refuse("apply")
    assert ".env is missing here, so the service would lose it" in said
    assert "get the file from whoever applied last, or remove the mount" in said


def test_env_file_that_lacks_a_password_is_refused(gen):
    write_env(gen, "DB_PASSWORD=first\nGREETING=hi\n")
    gen.apply({"web": given(server(), A="${DB_PASSWORD}", B="${GREETING}")}, ROUTE)
    write_env(gen, "NEW=1\n")
    assert "DB_PASSWORD is not set, so web would lose its value" in gen.refuse("apply")
    change(gen, "apply", "--set", "DB_PASSWORD=")
    assert (value(gen, "web", "A"), value(gen, "web", "B")) == ("", "")


def test_env_file_keeps_the_password_of_a_database_and_warns_about_other_secrets(gen):
    write_env(gen, "POSTGRES_PASSWORD=first\nAPI_SECRET=old\nGREETING=hi\n")
    gen.apply({"db": server(image="postgres:17", env_file=".env"), "web": server(env_file=".env")}, ROUTE)
    write_env(gen, "API_SECRET=old\n")
    assert "db no longer gets POSTGRES_PASSWORD from .env" in gen.refuse("apply")
    write_env(gen, "POSTGRES_PASSWORD=\n")
    said = change(gen, "apply", "--yes")[0]
    assert said.count("no longer gets") == 1 and "API_SECRET from .env" in said
    write_env(gen, "GREETING=hi\n")
    assert "no longer gets" not in change(gen, "apply")[0] and value(gen, "db", "POSTGRES_PASSWORD") is None


def test_new_name_or_password_of_a_database_needs_a_confirmation(gen):
    write_env(gen, "POSTGRES_PASSWORD=first\nPOSTGRES_DB=shop\n")
    gen.apply({"db": server(image="postgres:17", env_file=".env", volumes=["db:/var/lib/postgresql/data"])})
    for line in "POSTGRES_PASSWORD=second", "POSTGRES_DB=other":
        assert "--yes" in gen.refuse("env", "set", "gen", line, "-q")
        write_env(gen, "POSTGRES_PASSWORD=first\nPOSTGRES_DB=shop\n%s\n" % line)
        assert "--yes" in gen.refuse("apply")
    assert len(gen.get("history", "gen")) == 1
    change(gen, "apply", "--yes")


def test_mistyped_deployment_gets_no_variables(shop):
    assert "did you mean gen?" in shop.refuse("env", "set", "gen2", "KEY=new")
    assert "its first apply gets" in shop.run("env", "set", "gen2", "KEY=new", "--yes")


@pytest.mark.parametrize("service, name, own", [("web", "KEY", "old"), ("worker", "PORT", "80")])
def test_apply_names_the_value_of_one_service_that_wins_over_the_files(shop, service, name, own):
    change(shop, "env", "set", "gen/" + service, "%s=%s" % (name, own), "NEW=1")
    assert "wins" not in shop.run("apply")
    shop.save({**project(), service: given(project()[service], **{name: "81"})}, ROUTE)
    said = " ".join(shop.run("diff").split())
    assert "%s/%s (set by" % (service, name) in said and "NEW" not in said
    shop.run(*re.search(r"run: jaco (env unset gen/\w+ \w+)", said)[1].split())
    assert "wins" not in shop.run("diff")


HASH = "$2y$05$zZKUoej9gTPGE2pDX8B0M.IqgBoEmWoma.CLViSUTGwAdjYbWhujy"
SWITCHES = """routes:
  - domain: ${DOMAIN:-web.localhost}
    service: web
    port: 80
    basic_auth: ${LOGINS:-}
    maintenance: ${MAINTENANCE:-off}
"""


def route(gen, domain="web.localhost"):
    entry = gen.get("rpc", "kv.get", json.dumps({"key": "/route/%s/" % domain}))["entry"]
    return msgpack.unpackb(base64.b64decode(entry["value"]["base64"]))


def logins(gen, domain="web.localhost"):
    return [row["user"] for row in route(gen, domain).get("basic_auth", ())]


def advice(said):
    return [words.split() for words in re.findall(r"jaco (env set \S+ [\w=]+)", " ".join(said.split()))]


def test_copy_alone_gets_a_password_and_keeps_its_containers(shop):
    shop.apply(project(), SWITCHES)
    copy = ("apply", "--name", "staging", "--set", "DOMAIN=staging.localhost", "--yes")
    change(shop, *copy)
    said, started = change(shop, "env", "set", "staging", "LOGINS=ops:%s, ann:%s" % (HASH, HASH))
    assert not started and HASH not in said and "nothing uses" not in said and "jaco apply" not in said
    assert (logins(shop), logins(shop, "staging.localhost")) == ([], ["ops", "ann"])
    assert "up to date" in shop.run(*copy)
    assert "password" in change(shop, "rollback", "staging")[0] and not logins(shop, "staging.localhost")
    change(shop, "env", "set", "staging", "LOGINS", "--from", "2")
    assert logins(shop, "staging.localhost") == ["ops", "ann"]
    assert not change(shop, "env", "unset", "staging", "LOGINS")[1] and not logins(shop, "staging.localhost")


def test_preview_alone_gets_a_password(shop):
    shop.apply(project(), SWITCHES + "preview: {domain: pr.localhost}\n")
    change(shop, "apply", "--preview", "a", "--set", "LOGINS=ops:" + HASH)
    assert (logins(shop), logins(shop, "gen-a.pr.localhost")) == ([], ["ops"])
    assert not change(shop, "env", "set", "gen-a", "LOGINS=ann:" + HASH)[1]
    assert logins(shop, "gen-a.pr.localhost") == ["ann"]


def test_preview_of_a_site_with_a_password_does_not_start_without_one(shop):
    shop.apply(project(), SWITCHES + "preview: {domain: pr.localhost}\n")
    change(shop, "apply", "--preview", "public")
    change(shop, "env", "set", "gen", "LOGINS=ops:" + HASH)
    change(shop, "apply", "--preview", "public")
    change(shop, "apply", "--preview", "open", "--set", "LOGINS=")
    add, _ = advice(shop.refuse("apply", "--preview", "a"))
    shop.run(*add[:-1], add[-1] + "=ann:" + HASH, "--yes")
    change(shop, "apply", "--preview", "a")
    assert logins(shop, "gen-a.pr.localhost") == ["ann"]


def test_removal_of_a_password_is_announced(shop):
    warning = "its password is removed"
    shop.apply(project(), SWITCHES)
    for protect, remove in [("apply --set", "rollback gen"), ("env set gen", "env unset gen LOGINS")]:
        assert warning not in change(shop, *protect.split(), "LOGINS=ops:" + HASH)[0]
        assert warning in change(shop, *remove.split())[0] and not logins(shop)


def test_maintenance_follows_its_variable_and_keeps_the_containers(shop):
    shop.apply(project(), SWITCHES)
    assert not change(shop, "env", "set", "gen", "MAINTENANCE=on")[1] and route(shop)["maintenance"]
    assert "up to date" in shop.run("apply")
    assert "neither on nor off" in shop.refuse("env", "set", "gen", "MAINTENANCE=of")
    assert not change(shop, "env", "set", "gen", "MAINTENANCE=off")[1] and not route(shop).get("maintenance")


def test_malformed_logins_change_nothing_and_are_not_shown(shop):
    shop.apply(project(), SWITCHES)
    change(shop, "env", "set", "gen", "LOGINS=ops:" + HASH)
    for text in "hunter2", "ann:hunter2", ",", ":" + HASH, "ann:$apr1$hunter2", "ann:%s,hunter2" % HASH:
        for said in shop.refuse("env", "set", "gen", "LOGINS=" + text), shop.refuse("apply", "--set", "LOGINS=" + text):
            assert re.search(r"jaco.yaml:\d+:\d+", said) and "basic_auth" in said and "hunter2" not in said
    assert logins(shop) == ["ops"] and shop.run("env", "get", "gen", "LOGINS").strip() == "ops:" + HASH


@pytest.mark.parametrize("before", ["${LOGINS:-}", "[{user: ops, password_hash: '%s'}]" % HASH], ids=["set", "list"])
def test_apply_does_not_remove_a_password_because_its_variable_is_missing(shop, before):
    shop.save(project(), SWITCHES.replace("${LOGINS:-}", before))
    change(shop, "apply", "--set", "LOGINS=ops:" + HASH)
    shop.save(project(), SWITCHES)
    if before[0] == "$":
        assert "would have no password" in shop.refuse("apply", "--set", "DOMAIN=new.localhost")
    _, remove = advice(shop.refuse("apply"))
    assert logins(shop) == ["ops"]
    change(shop, *remove)
    change(shop, "apply")
    assert not logins(shop)


def test_logins_without_a_default_are_required(gen):
    gen.save({"web": server()}, SWITCHES.replace("LOGINS:-", "LOGINS"))
    add, _ = advice(gen.refuse("apply"))
    gen.run(*add[:-1], add[-1] + "=ops:" + HASH)
    change(gen, "apply")
    assert "would have no password" in gen.refuse("env", "unset", "gen", "LOGINS") and logins(gen) == ["ops"]


SITES = """routes:
  - {domain: web.localhost, service: %s, port: 80}
  - {domain: www.localhost, redirect: {to: "http://web.localhost"}}
  - {domain: old.localhost, service: web, port: 80, maintenance: %s}
"""
PAUSE = SITES % ("web", "off") + "services: [{name: web, rollout: {on_failure: pause}}]\n"


def closed(gen):
    return [name for name in ("web", "www", "old") if route(gen, name + ".localhost").get("maintenance")]


def test_maintenance_outlasts_releases_and_ends_with_the_advice(gen):
    write_env(gen, "KEY=old\n")
    gen.apply({"web": server(1, env_file=".env")}, PAUSE)
    gen.apply({"web": server(2, "crash", env_file=".env")}, PAUSE, status=1)
    before = gen.get("history", "gen"), gen.running()
    gen.run("maintenance", "gen", "on")
    gen.settle()
    assert closed(gen) == ["web", "old"] and gen.rollouts() == {"web": "paused"}
    assert (gen.get("history", "gen"), gen.running()) == before
    assert "gen is in maintenance" in gen.run("rollback", "gen", "--wait")
    assert closed(gen) == ["web", "old"] and gen.releases("web") == [1]
    gen.apply({"web": server(3, env_file=".env")}, SITES % ("web", "off"))
    gen.apply({"web": server(4, "crash", env_file=".env")}, SITES % ("web", "off"), status=1)
    assert closed(gen) == ["web", "old"] and gen.releases("web") == [3]
    assert "gen is in maintenance" in gen.run("status") and "routes" not in gen.run("env", "list", "gen")
    known = len(gen.events("start"))
    [note] = [note for note in gen.get("status", "gen")["notes"] if "maintenance" in note]
    gen.run(*re.search("`jaco ([^`]+)`", note)[1].split())
    gen.settle()
    assert not closed(gen) and len(gen.events("start")) == known and "maintenance" not in gen.run("status")


def test_end_of_maintenance_keeps_the_files_own_and_the_service_that_still_answers(gen):
    gen.apply({"web": server()}, SITES % ("web", "on"))
    for words in ("gen", "of"), ("gne", "on"):
        gen.refuse("maintenance", *words)
    gen.run("maintenance", "gen", "on")
    assert route(gen).get("probed") and not route(gen, "old.localhost").get("probed")
    gen.save({"web": server(), "new": server(role="crash")}, SITES % ("new", "on"))
    gen.run("apply", "--no-wait")
    assert "old.localhost stays in maintenance" in gen.run("maintenance", "gen", "off")
    assert closed(gen) == ["old"] and [target["service"] for target in route(gen)["former"]] == ["web"]


def set_password(gen, name, **more):
    """The simulator has no standard input for jaco password."""
    request = {"deployment": name, "password": True, "on": True, "user": "ops", "password_hash": HASH, **more}
    gen.run("rpc", "route.override", json.dumps(request))


def test_preview_takes_a_password_during_its_deletion(gen):
    gen.apply({"web": server()}, SITES % ("web", "off") + "preview: {domain: pr.localhost}\n")
    assert "password" not in gen.run("apply", "--preview", "a", "--wait")
    gen.run("rpc", "deploy.delete", json.dumps({"deployment": "gen-a"}))
    set_password(gen, "gen-a")
    gen.settle()
    gen.run("apply", "--preview", "a", "--wait")
    assert logins(gen, "gen-a.pr.localhost") == ["ops"]


def test_password_of_a_preview_replaces_the_variable_that_its_original_has(shop):
    shop.apply(project(), SWITCHES + "preview: {domain: pr.localhost}\n")
    change(shop, "env", "set", "gen", "LOGINS=ann:" + HASH)
    shop.refuse("apply", "--preview", "a")
    set_password(shop, "gen-a")
    change(shop, "apply", "--preview", "a")
    assert logins(shop, "gen-a.pr.localhost") == ["ops"]


def test_kept_value_is_restored_from_the_oldest_revision(shop):
    change(shop, "env", "set", "gen", "KEY=new")
    for number in range(2, 10):
        shop.apply(project(number), ROUTE)
    said = change(shop, "rollback", "gen", "--to", "1")[0]
    change(shop, *re.search(r"jaco (env set gen KEY --from 1)", said)[1].split())
    assert value(shop, "web", "KEY") == "old"
