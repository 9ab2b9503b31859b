# SPDX-License-Identifier: Apache-2.0
"""Which values, passwords and databases a rollback returns, and what a new variable restarts; in the simulator."""
import itertools
import json
import pathlib
import re
import shlex

import pytest

from generated_deployment import Deployment, after, server, task
from test_hourly import site  # noqa: F401 - the fixture
from test_release_order import gen  # noqa: F401 - the fixture
from test_variables import ENV, ROUTE, change, given, project, shop, value, write_env  # noqa: F401 - shop is a fixture

POSTGRES = {"image": "postgres:17", "volumes": ["db:/var/lib/postgresql/data"]}


def follow(gen, said):
    """Runs the command of @said that returns kept values."""
    return change(gen, *shlex.split(re.search(r"jaco (env set .* --from \d+)", said)[1]))


def get_revision(gen):
    return gen.get("get", "deployment", "gen")["revision"]


# --- values ---


def test_each_rollback_undoes_one_env_set(shop):
    for words in ("set", "gen", "KEY=good"), ("set", "gen", "KEY=typo", "NEW=1"), ("unset", "gen", "KEY"):
        change(shop, "env", *words)
    for key, new in ("typo", "1"), ("good", None), ("old", None):
        assert "KEY" in change(shop, "rollback", "gen")[0]
        assert (value(shop, "web", "KEY"), value(shop, "web", "NEW")) == (key, new)
        assert change(shop, "apply")[1] == set()


def test_value_outlasts_a_rollback_of_code_until_the_printed_command(shop):
    change(shop, "env", "set", "gen", "KEY=leaked")
    shop.apply(project(2), ROUTE)
    change(shop, "env", "set", "gen", "KEY=new")
    change(shop, "env", "set", "gen/cache", "MODE=own")
    for _ in range(2):
        said = change(shop, "rollback", "gen", "--to", "2")[0]
        assert (value(shop, "web", "RELEASE"), value(shop, "web", "KEY"), get_revision(shop)) == ("1", "new", 6)
    follow(shop, said)
    assert (value(shop, "web", "KEY"), value(shop, "cache", "MODE")) == ("leaked", None)


def test_from_takes_names_of_a_kept_revision(shop):
    change(shop, "env", "set", "gen", "KEY=new")
    assert "revision 9 of gen is no longer stored" in shop.refuse("env", "set", "gen", "KEY", "--from", "9")
    assert "--from x is not a revision" in shop.refuse("env", "set", "gen", "KEY", "--from", "x")
    assert "variables without their values" in shop.refuse("env", "set", "gen", "KEY=1", "--from", "1")
    assert "KYE has no value in revision 1 of gen" in shop.refuse("env", "set", "gen", "KYE", "--from", "1")
    request = '{"deployment": "gen", "restore": ["KEY"], "unset": ["KEY"], "from": 1}'
    assert "restore cannot be combined with set" in shop.refuse("rpc", "env.set", request)
    assert get_revision(shop) == 2
    change(shop, "env", "set", "gen", "KEY", "--from", "1")
    assert value(shop, "web", "KEY") == "old"


def test_from_lets_files_decide_again_that_still_have_the_value(gen):
    for name in "web", "worker":
        write_env(gen, "KEY=of-%s\n" % name, name + ".env")
    gen.apply({name: server(env_file=name + ".env") for name in ("web", "worker")}, ROUTE)
    change(gen, "env", "set", "gen", "KEY=new")
    change(gen, "env", "set", "gen", "KEY", "--from", "1")
    assert [value(gen, name, "KEY") for name in ("web", "worker")] == ["of-web", "of-worker"]


def test_from_sets_a_value_that_the_files_have_lost(shop):
    write_env(shop, ENV.replace("old", "edited"))
    change(shop, "apply")
    change(shop, "env", "set", "gen", "KEY", "--from", "1")
    assert value(shop, "web", "KEY") == "old"


def test_variable_that_chooses_an_image_returns_with_the_code(gen):
    write_env(gen, "TAG=1\n")
    gen.apply({"web": server(image="example/app:${TAG}")}, ROUTE)
    change(gen, "env", "set", "gen", "TAG=2")
    gen.apply({"web": server(2, image="example/app:${TAG}")}, ROUTE)
    change(gen, "rollback", "gen", "--to", "1")
    assert [one["image"] for one in gen.replicas()] == ["example/app:1"]


def test_rollback_returns_to_the_set_option_of_its_target(shop):
    change(shop, "env", "set", "gen", "KEY=cluster")
    change(shop, "apply", "--set", "KEY=first")
    change(shop, "apply", "--set", "KEY=second")
    change(shop, "rollback", "gen")
    assert value(shop, "web", "KEY") == "first"


@pytest.mark.parametrize("is_first_bad, is_second_bad", itertools.product([False, True], repeat=2))
def test_of_two_overlapping_values_only_a_bad_one_is_taken_back(gen, is_first_bad, is_second_bad):
    gen.apply({name: server(role="${%s:-server}" % name.upper(), env_file=[{"path": ".env", "required": False}],
                            expose=[80]) for name in ("web", "worker")}, ROUTE)
    first, second = "WEB=crash" if is_first_bad else "A=good", "WORKER=crash" if is_second_bad else "B=good"
    gen.run("env", "set", "gen", first, "--no-wait")
    change(gen, "env", "set", "gen", second, status=int(is_second_bad))
    gen.settle()
    for name in "web", "worker":
        assert [value(gen, name, key) for key in ("ROLE", "A", "B")] == [
            "server", None if is_first_bad else "good", None if is_second_bad else "good"]
    status = gen.cluster.jaco("status")[1]
    assert ("WEB" in status, "WORKER" in status) == (is_first_bad, is_second_bad), status


@pytest.mark.parametrize("bad", ["code", "value"])
def test_value_that_overlaps_a_release_gets_its_own_try(gen, bad):
    def release(number, role):
        return {"web": server(number, role, env_file=".env")}
    write_env(gen, ENV)
    gen.apply(release(1, "${ROLE:-server}"), ROUTE)
    gen.save(release(2, "crash" if bad == "code" else "${ROLE:-server}"), ROUTE)
    gen.run("apply", "--no-wait")
    change(gen, "env", "set", "gen", "KEY=new" if bad == "code" else "ROLE=crash", status=int(bad == "value"))
    assert [value(gen, "web", key) for key in ("RELEASE", "ROLE", "KEY")] == [
        "1", "server", "new" if bad == "code" else "old"]


def test_value_that_would_reach_no_container_is_refused_after_an_apply_of_a_script(gen):
    request = {"jaco": "deployment: gen\nacme: off\n", "compose": "services: {web: {image: example/app}}"}
    gen.run("rpc", "deploy.apply", str(request).replace("'", '"'))
    assert "no container would get KEY" in gen.refuse("env", "set", "gen", "KEY=new", "--wait")
    assert not gen.get("env", "list", "gen")
    gen.run("env", "set", "gen", "KEY=new", "--yes")
    assert [row["name"] for row in gen.get("env", "list", "gen")] == ["KEY"]


# --- passwords ---


def with_password(password, release=1):
    return {"db": given(server(**POSTGRES), POSTGRES_PASSWORD=password),
            "web": given(server(release), URL="postgres://me:%s@db/shop" % password)}


def get_passwords(gen):
    return value(gen, "db", "POSTGRES_PASSWORD"), re.search(r":(\w+)@", value(gen, "web", "URL"))[1]


def alter_password(gen, password):
    gen.cluster.ask("password", "gen/db", "POSTGRES_PASSWORD", password)


@pytest.mark.parametrize("way", ["env set", "env file", "literal"])
def test_password_changes_only_after_its_database_and_then_never_returns(gen, way):
    def prepare(password):
        if way == "env set":
            return "env", "set", "gen", "PASSWORD=" + password
        write_env(gen, "PASSWORD=%s\n" % password)
        gen.save(with_password(password if way == "literal" else "${PASSWORD}"), ROUTE)
        return "apply",
    write_env(gen, "PASSWORD=first\n")
    gen.apply(with_password("first" if way == "literal" else "${PASSWORD}", release=7), ROUTE)
    said = gen.refuse(*prepare("second"))
    assert "rejects the new login. First run `jaco exec gen/db -- psql" in said and "second" not in said
    assert get_passwords(gen) == ("first", "first") and get_revision(gen) == 1
    alter_password(gen, "second")
    assert "jaco exec" not in change(gen, *prepare("second"))[0]
    said = change(gen, "rollback", "gen")[0]
    assert "the database no longer accepts the earlier password" in said
    assert get_passwords(gen) == ("second", "second") and gen.releases("web") == [7]
    change(gen, "env", "set", "gen/web", "OTHER=1")
    assert get_passwords(gen) == ("second", "second")


def test_password_and_version_stay_on_restored_data(site):
    def release(version, password):
        db = given(server(image="mysql:" + version, volumes=["db:/var/lib/mysql"]), MYSQL_ROOT_PASSWORD=password)
        gen.apply({"db": db}, "backup: {drill: off, volumes: [db], databases: []}\n")
    gen = Deployment(site.cluster)
    release("8.0", "first")
    gen.cluster.write()
    gen.run("backup", "run", "gen")
    release("8.0.1", "first")
    gen.run("backup", "restore", "gen/db", "--yes")
    gen.cluster.ask("password", "gen/db", "MYSQL_ROOT_PASSWORD", "second")
    release("8.0.1", "second")
    assert "the rollback keeps MYSQL_ROOT_PASSWORD" in gen.run("rollback", "gen", "--to", "1", "--wait")
    release("8.4", "second")
    assert "keeps mysql:8.4" in gen.run("rollback", "gen", "--to", "1", "--wait")


def with_url(gen, password, encoded):
    write_env(gen, "PASSWORD=%s\nURL=postgres://me:%s@db/shop\n" % (password, encoded))
    gen.apply({"db": given(server(**POSTGRES), POSTGRES_PASSWORD="${PASSWORD}"),
               "web": given(server(), URL="${URL}")}, ROUTE)


def test_password_stays_where_it_is_percent_encoded(gen):
    with_url(gen, "fi+r/st", "fi%2Br%2fst")
    alter_password(gen, "se@cond%")
    change(gen, "env", "set", "gen", "PASSWORD=se@cond%", "URL=postgres://me:se%40cond%25@db/shop")
    assert "keeps PASSWORD, URL" in change(gen, "rollback", "gen")[0]
    assert value(gen, "web", "URL") == "postgres://me:se%40cond%25@db/shop"


@pytest.mark.parametrize("accepted, remains", [("second", "second"), ("first", "first"), ("third", "first")])
def test_password_that_changed_only_in_a_url_stays_if_only_that_works(gen, accepted, remains):
    with_url(gen, "first", "first")
    alter_password(gen, accepted)
    change(gen, "env", "set", "gen", "URL=postgres://me:second@db:5432/shop")
    assert ("keeps URL" in change(gen, "rollback", "gen")[0]) == (remains == "second")
    assert get_passwords(gen) == ("first", remains)


def test_refusal_prints_all_statements(gen):
    def release(name):
        return {"db": given(server(image="mysql:8.4", volumes=["db:/var/lib/mysql"]), MYSQL_ROOT_PASSWORD=name,
                            MYSQL_USER=name, MYSQL_PASSWORD=name + "!", MYSQL_DATABASE=name + "_production")}
    gen.apply(release("webshop"))
    gen.save(release("storefront"))
    said = gen.refuse("apply")
    assert "GRANT ALL ON" in said and "SET PASSWORD FOR 'storefront'@'%' = 'NEW_PASSWORD';\n" in said, said
    assert "add --yes" in said


def test_password_in_a_secret_changes_only_after_its_database_and_then_never_returns(gen):
    db = given(server(**POSTGRES, secrets=["password"]), POSTGRES_PASSWORD_FILE="/run/secrets/password")
    for word in "first", "second":
        write_env(gen, word + "\n", word)
    gen.save({"db": db, "web": server(secrets=["password"])}, ROUTE)
    path = pathlib.Path(gen.cluster.directory, "compose.yaml")
    path.write_text(json.dumps({**json.loads(path.read_text()), "secrets": {"password": {"file": "./first"}}}))
    change(gen, "apply")
    assert "rejects the new login" in gen.refuse("secret", "set", "gen/password", "second")
    alter_password(gen, "second")
    change(gen, "secret", "set", "gen/password", "second")
    said, started = change(gen, "rollback", "gen")
    assert "the rollback keeps password" in said and not started


def test_password_returns_once_the_database_has_it_again(gen):
    write_env(gen, "PASSWORD=first\n")
    gen.apply(with_password("${PASSWORD}"), ROUTE)
    assert "rejects the new login" in gen.refuse("env", "set", "gen", "PASSWORD=")
    alter_password(gen, "second")
    change(gen, "env", "set", "gen", "PASSWORD=second")
    assert "--to 0 is not a revision" in gen.refuse("rollback", "gen", "--to", "0")
    said = change(gen, "rollback", "gen")[0]
    assert "to go further back, run jaco history gen" in said
    alter_password(gen, "first")
    change(gen, *re.search("change it in the database, and run: jaco (.*)", said)[1].split())
    assert get_passwords(gen) == ("first", "first")


def test_password_that_was_forced_returns(gen):
    write_env(gen, "PASSWORD=first\n")
    gen.apply(with_password("${PASSWORD}"), ROUTE)
    assert "jaco exec gen/db -- psql" in change(gen, "env", "set", "gen", "PASSWORD=typo", "--yes")[0]
    change(gen, "rollback", "gen")
    assert get_passwords(gen) == ("first", "first")


def test_password_of_a_database_that_is_down_is_refused_unless_it_has_no_data(gen):
    write_env(gen, "PASSWORD=first\n")
    gen.apply(with_password("${PASSWORD}"), ROUTE)
    gen.run("stop", "gen")
    gen.settle()
    gen.run("env", "set", "gen", "PASSWORD=empty")
    gen.run("env", "unset", "gen", "PASSWORD")
    gen.run("start", "gen", "--wait")
    gen.cluster.power(gen.nodes("db")[0], False)
    assert "could not be asked about the new login" in gen.refuse("env", "set", "gen", "PASSWORD=second")
    write_env(gen, "PASSWORD=second\n")
    assert "needs --yes until then" in gen.run("diff")


def test_failed_release_keeps_a_password_that_its_database_has_taken(gen):
    def release(role):
        services = with_password("${PASSWORD}")
        services["web"]["environment"]["ROLE"] = role
        return services
    write_env(gen, "PASSWORD=first\n")
    gen.apply(release("server"), ROUTE)
    alter_password(gen, "second")
    write_env(gen, "PASSWORD=second\n")
    assert "rolled back" in gen.apply(release("crash"), ROUTE, status=1)
    assert get_passwords(gen) == ("second", "second") and value(gen, "web", "ROLE") == "server"


def test_failure_that_only_a_new_password_explains_pauses(gen):
    services = with_password("${PASSWORD}")
    services["web"]["environment"]["ROLE"] = "${PASSWORD}"
    write_env(gen, "PASSWORD=server\n")
    gen.apply(services, ROUTE)
    alter_password(gen, "crash")
    change(gen, "env", "set", "gen", "PASSWORD=crash", status=1)
    assert "the database no longer accepts the earlier password" in gen.cluster.jaco("status")[1]
    assert value(gen, "db", "POSTGRES_PASSWORD") == "crash"


# --- databases that convert their files ---


def with_database(image, role="server", web=(1, "server")):
    path = "/data" if image.startswith("redis") else "/var/lib/mysql"
    return {"db": server(image[-3:].replace(".", ""), role, image=image, volumes=["db:" + path], restart="always",
                         expose=[80]),
            "web": server(*web)}


def list_starts(gen):
    return [key for key, _ in itertools.groupby(event["env"]["RELEASE"] for event in gen.events("start", "db"))]


@pytest.mark.parametrize("old, new", [("mysql:8.0", "mysql:8.4"), ("redis:7.2", "redis:8.0")])
@pytest.mark.parametrize("fails", ["db", "web", "nothing"])
def test_converted_database_stays_and_the_others_go_back(gen, old, new, fails):
    gen.apply(with_database(old), ROUTE)
    services = with_database(new, "crash" if fails == "db" else "server", (2, "crash" if fails == "web" else "server"))
    said = gen.apply(services, ROUTE, status=int(fails != "nothing"))
    if fails == "nothing":
        said = change(gen, "rollback", "gen")[0]
        assert "nothing to roll back" in change(gen, "rollback", "gen", "--to", "1")[0]
    assert "has converted its files" in said + gen.cluster.jaco("status")[1], said
    assert list_starts(gen) == [old[-3:].replace(".", ""), new[-3:].replace(".", "")] and gen.releases("web") == [1]


def test_failed_database_alone_pauses_and_advises_no_rollback(gen):
    gen.apply(with_database("mysql:8.0"), ROUTE)
    overlay = ROUTE + "services: [{name: db, rollout: {on_failure: rollback}}]\n"
    gen.apply(with_database("mysql:8.0"), overlay)
    said = gen.apply(with_database("mysql:8.4", "crash"), overlay, status=1)
    assert "the new version of db has converted its files" in said and "was rolled back" not in said
    assert not [one for one in gen.advice("gen") if "rollback" in one]
    gen.apply(with_database("mysql:8.4"), overlay)
    assert list_starts(gen) == ["80", "84"]


def test_database_whose_new_version_never_started_goes_back(gen):
    gen.apply(with_database("mysql:8.0"), ROUTE)
    services = {**with_database("mysql:8.4"), "check": task(role="crash")}
    services["db"]["depends_on"] = after("check")
    gen.save(services, ROUTE)
    gen.refuse("apply", "--wait")
    assert "keeps" not in change(gen, "rollback", "gen", "--to", "1")[0]
    assert list_starts(gen) == ["80"] and {one["image"] for one in gen.replicas("gen/db")} == {"mysql:8.0"}


def test_version_that_never_started_does_not_hide_an_earlier_conversion(gen):
    for version in "5.7", "8.0":
        gen.apply(with_database("mysql:" + version), ROUTE)
    services = {**with_database("mysql:8.4"), "check": task(role="crash")}
    services["db"]["depends_on"] = after("check")
    gen.save(services, ROUTE)
    gen.refuse("apply", "--wait")
    assert "First run: jaco rollback gen --to 2" in gen.refuse("rollback", "gen", "--to", "1")
    change(gen, "rollback", "gen", "--to", "2")
    assert "keeps mysql:8.0" in change(gen, "rollback", "gen", "--to", "1")[0]
    assert list_starts(gen) == ["57", "80"]


@pytest.mark.parametrize("depends_on", [after("check"), ["check"]])
def test_converted_database_does_not_wait_for_a_service_that_the_rollback_removes(gen, depends_on):
    gen.apply(with_database("mysql:8.0"), ROUTE)
    services = {**with_database("mysql:8.4", web=(2, "server")), "check": task()}
    services["db"]["depends_on"] = depends_on
    gen.apply(services, ROUTE)
    change(gen, "rollback", "gen")
    assert (gen.releases("db"), gen.releases("web")) == ([84], [1])


def test_version_that_came_with_another_volume_goes_back(gen):
    gen.apply(with_database("mysql:8.0"), ROUTE)
    services = with_database("mysql:8.4")
    services["db"]["volumes"] = ["new:/var/lib/mysql"]
    gen.save(services, ROUTE)
    change(gen, "apply", "--no-adopt")
    assert "keeps" not in change(gen, "rollback", "gen", "--no-adopt")[0]
    assert list_starts(gen) == ["80", "84", "80"]


def test_version_that_a_database_shares_with_another_service_cannot_return(gen):
    services = with_database("mysql:${VERSION}")
    services["db"]["environment"]["RELEASE"] = 1
    write_env(gen, "VERSION=8.0\n")
    gen.apply(services, ROUTE)
    change(gen, "env", "set", "gen", "VERSION=8.4")
    assert "db keeps mysql:8.4" in change(gen, "rollback", "gen")[0]
    assert change(gen, "apply")[1] == set()
    services["web"]["image"] = "example/app:${VERSION}"
    gen.apply(services, ROUTE)
    change(gen, "env", "set", "gen", "VERSION=9.1")
    assert "web cannot return to example/app:8.4: a variable chooses its image" in gen.refuse("rollback", "gen")


# --- what a variable restarts ---


@pytest.mark.parametrize("keys, restarts", [
    ({}, False),
    ({"image": "mariadb:11.4", "volumes": ["db:/var/lib/mysql"]}, False),
    ({"image": "redis:7", "volumes": ["db:/data"], "command": "redis-server --save 60 1"}, False),
    ({"image": "redis:7", "volumes": ["db:/data"], "command": ["sh", "-c", "redis-server --requirepass $$KEY"]}, True),
    ({"healthcheck": {"test": "check $$KEY"}}, True),
    ({"volumes": POSTGRES["volumes"] + ["./plain.sql:/docker-entrypoint-initdb.d/a.sql:ro"]}, False),
    ({"volumes": POSTGRES["volumes"] + ["./reader.sh:/docker-entrypoint-initdb.d/a.sh:ro"]}, True),
    ({"volumes": POSTGRES["volumes"] + ["scripts:/scripts"]}, True),
    ({"command": "postgres -c archive_command=upload"}, True),
    ({"entrypoint": "/start"}, True),
    ({"image": "example/postgres:17"}, True)])
def test_database_restarts_only_if_it_may_read_the_variable(gen, keys, restarts):
    write_env(gen, ENV)
    write_env(gen, "select 1;\n", "plain.sql")
    write_env(gen, "echo $KEY\n", "reader.sh")
    gen.apply({"web": server(env_file=".env"), "db": server(**{**POSTGRES, **keys}, env_file=".env")}, ROUTE)
    assert change(gen, "env", "set", "gen", "KEY=new")[1] == ({"web", "db"} if restarts else {"web"})


def test_database_restarts_for_a_variable_of_its_own_dump_command(gen):
    write_env(gen, ENV)
    gen.apply({"web": server(env_file=".env"), "db": server(**POSTGRES, env_file=".env")},
              ROUTE + "backup: {databases: [{service: db, dump: 'PGPASSWORD=$$KEY pg_dump shop'}]}\n")
    assert change(gen, "env", "set", "gen", "OTHER=1")[1] == {"web"}
    assert change(gen, "env", "set", "gen", "KEY=new")[1] == {"web", "db"}


def test_spared_database_gets_the_value_with_its_next_container(gen):
    write_env(gen, ENV)
    gen.apply({"web": server(env_file=".env"), "db": server(**POSTGRES, env_file=".env")},
              ROUTE + "protect: true\nbackup: off\n")
    for words in ("env", "set", "gen", "KEY=typo"), ("rollback", "gen"), ("env", "set", "gen", "NEW=1"):
        assert change(gen, *words)[1] == {"web"}, words
    write_env(gen, ENV.replace("old", "edited"))
    assert change(gen, "apply")[1] == {"web"} and change(gen, "apply")[1] == set()
    assert change(gen, "rollback", "gen", "--to", "1")[1] == {"web"}
    assert "db" in change(gen, "env", "set", "gen", "TZ=UTC")[1] and value(gen, "db", "NEW") == "1"
    assert change(gen, "env", "set", "gen/db", "OWN=1")[1] == {"db"}
