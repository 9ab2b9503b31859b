# SPDX-License-Identifier: Apache-2.0
"""A bad release goes back unless the nodes find that it has migrated data, in the simulator."""
import base64
import pathlib

import msgpack
import pytest

from generated_deployment import after, server, task
from test_release_order import gen  # noqa: F401 - the fixture

ROUTE = "routes: [{domain: web.localhost, service: web, port: 80}]\n"
START_FIRST = "services: [{name: web, rollout: {order: start-first}}]\n"
TRIAL_S = 300


def given(service, **environment):
    return {**service, "environment": {**service["environment"], **environment}}


def with_database(release, web="server", image="postgres:17", **migration):
    return {"db": server(image=image, volumes=["db:/var/lib/postgresql/data"]),
            "migrate": given(task(release), **migration), "web": server(release, web, depends_on=after("migrate"))}


def with_uploads(release, role="server", **environment):
    return {"web": given(server(release, role, image="example/app:%d" % release, volumes=["files:/data"]),
                         **environment)}


def get_revision(gen):
    return gen.get("get", "deployment", "gen")["revision"]


@pytest.mark.parametrize("role", ["task", "crash"])
def test_migration_that_changes_nothing_allows_the_rollback(gen, role):
    gen.apply(with_database(1), ROUTE)
    said = gen.apply(with_database(2, "crash", ROLE=role), ROUTE, status=1)
    assert "revision 2 was rolled back" in said and "migrat" not in said.rpartition("Hint")[2]
    assert gen.releases("web") == [1]


def test_new_table_pauses_the_release_and_is_named(gen):
    gen.apply(with_database(1), ROUTE)
    said = gen.apply(with_database(2, "crash", NEW_TABLE=1), ROUTE, status=1)
    assert "the schema (table t1) of db has changed" in said and gen.rollouts()["web"] == "paused"
    assert "is down" not in said
    assert "the schema (table t1) has changed" in gen.run("rollback", "gen", "--wait")


def with_built_image(release, web="server", **migration):
    services = with_database(release, web, **migration)
    return {name: keys if name == "db" else {**keys, "image": "jaco.local/gen/web:%d" % release}
            for name, keys in services.items()}


def test_new_table_of_a_built_image_stays_after_the_rollback(gen):
    gen.apply(with_built_image(1), ROUTE)
    said = gen.apply(with_built_image(2, "crash", NEW_TABLE=1), ROUTE, status=1)
    assert "rolled back: the migration stays, since it only adds to the schema (table t1) of db" in said, said
    assert gen.releases("web") == [1] and len(gen.events("start", "migrate")) == 2


def test_new_constraint_of_a_built_image_pauses_the_release(gen):
    gen.apply(with_built_image(1), ROUTE)
    said = gen.apply(with_built_image(2, "crash", NEW_TABLE=1, NEW_CONSTRAINT=1), ROUTE, status=1)
    assert "the schema (table t0, table t1) of db has changed" in said and gen.rollouts()["web"] == "paused"


def test_crashes_on_trial_go_back_over_a_new_table_of_a_built_image(gen):
    gen.apply(with_built_image(1), ROUTE)
    services = with_built_image(2, NEW_TABLE=1)
    gen.save({**services, "web": given(services["web"], EXIT_AFTER_MS=20000)}, ROUTE)
    gen.run("apply", "--wait")
    gen.cluster.ask("wait", 90)
    assert get_revision(gen) == 3 and "the migration stays" in gen.cluster.jaco("status")[1]


def test_hash_of_an_older_version_is_no_change_of_the_schema(gen):
    for release in 1, 2:
        gen.apply(with_database(release), ROUTE)
    gen.cluster.ask("store", "/counter/gen/db", {"next": 1, "schema": 7, "schema_since": 1})
    gen.settle()
    assert "warning" not in gen.run("rollback", "gen", "--wait")


def test_hash_that_an_older_leader_has_stored_can_be_compared(gen):
    """That leader drops the format.  The program migrates when it starts, so no job raises a suspicion."""
    def release(number, role, **environment):
        return {"db": with_database(1)["db"], "web": given(server(number, role), **environment)}
    gen.apply(release(1, "server"), ROUTE)
    gen.apply(release(2, "server"), ROUTE)
    entry = gen.get("rpc", "kv.get", '{"key": "/counter/gen/db"}')["entry"]
    counter = msgpack.unpackb(base64.b64decode(entry["value"]["base64"]))
    del counter["format"]
    gen.cluster.ask("store", "/counter/gen/db", counter)
    gen.settle()
    said = gen.apply(release(3, "crash", NEW_CONSTRAINT=1), ROUTE, status=1)
    assert "the schema (table t0) of db has changed" in said and gen.rollouts()["web"] == "paused", said


def test_failed_look_does_not_mix_the_migrations_of_two_releases(gen):
    gen.apply(with_built_image(1), ROUTE)
    gen.apply(with_built_image(2, NEW_CONSTRAINT=1), ROUTE)
    gen.cluster.ask("lock")
    said = gen.apply(with_built_image(3, "crash", NEW_TABLE=1), ROUTE, status=1)
    assert "since it only adds to the schema (table t1) of db" in said, said


def test_paused_release_says_first_that_the_site_is_down(gen):
    gen.apply(with_database(1), ROUTE + "services: [{name: web, rollout: {order: stop-first}}]\n")
    said = gen.apply(with_database(2, "crash", NEW_TABLE=1),
                     ROUTE + "services: [{name: web, rollout: {order: stop-first}}]\n", status=1)
    error, *choices = said.partition("Error: ")[2].splitlines()
    assert error.split(": ")[1] == "web.localhost is down" and "jaco rollback" not in error, said
    assert any("`jaco rollback gen --to 1`" in line for line in choices), said


@pytest.mark.parametrize("keys", [{"image": "mongo:7"}, {"DATABASE_URL": "postgres://me@db.example.com/shop"}])
def test_database_that_cannot_be_inspected_counts_as_migrated(gen, keys):
    gen.apply(with_database(1, **keys), ROUTE)
    assert "it may have migrated data" in gen.apply(with_database(2, "crash", **keys), ROUTE, status=1)


def test_rollback_over_an_idle_migration_does_not_warn(gen):
    for release in 1, 2:
        gen.apply(with_database(release), ROUTE)
    assert "warning" not in gen.run("rollback", "gen", "--wait")


@pytest.mark.parametrize("migration, revision", [({}, 3), ({"NEW_TABLE": 1}, 2)])
def test_crashes_on_trial_go_back_only_to_the_same_schema(gen, migration, revision):
    gen.apply(with_database(1), ROUTE)
    services = with_database(2, **migration)
    gen.apply({**services, "web": given(services["web"], EXIT_AFTER_MS=20000)}, ROUTE)
    gen.cluster.settle(TRIAL_S, None)
    assert get_revision(gen) == revision


def test_release_that_exits_at_once_is_taken_back_within_15_seconds(gen):
    gen.apply(with_uploads(1), ROUTE)
    gen.apply(with_uploads(2, "crash", ONLY_LOGS=1), ROUTE, status=1)
    assert gen.releases("web") == [1] and gen.running("web")[0]["time"] - gen.events("exit")[0]["time"] < 15


@pytest.mark.parametrize("overlay", ["", START_FIRST])
def test_release_on_another_port_is_taken_back_within_a_minute(gen, overlay):
    gen.apply(with_uploads(1), ROUTE + overlay)
    began = gen.cluster.now
    assert "revision 2 was rolled back" in gen.apply(with_uploads(2, PORT=81, ONLY_LOGS=1), ROUTE + overlay, status=1)
    assert gen.releases("web") == [1] and gen.events("exit")[-1]["time"] - began < 60


def test_restart_on_trial_does_not_hide_what_the_release_did_to_its_files(gen):
    gen.apply(with_uploads(1), ROUTE)
    gen.save(with_uploads(2, EXIT_AFTER_MS=40000, ONLY_LOGS=1), ROUTE)
    gen.run("apply", "--wait")
    gen.run("restart", "gen/web", "--wait")
    gen.cluster.settle(TRIAL_S, None)
    assert get_revision(gen) == 2


def test_release_that_still_exits_after_its_database_was_replaced_is_taken_back(gen):
    def release(number, web):
        return {"db": given(server(number, volumes=["db:/data"], expose=[80]), START_DELAY_MS=8000),
                "web": server(number, web, restart="always")}
    gen.apply(release(1, "server"), ROUTE)
    began = gen.cluster.now
    assert "revision 2 was rolled back" in gen.apply(release(2, "crash"), ROUTE, status=1)
    assert gen.events("exit", "web")[-1]["time"] - began < 90


def test_old_release_does_not_start_on_files_that_the_new_one_has_changed(gen):
    gen.apply(with_uploads(1), ROUTE)
    assert "the directory /data of web has changed" in gen.apply(with_uploads(2, "crash"), ROUTE, status=1)
    assert gen.rollouts()["web"] == "paused" and 1 not in gen.releases("web")


@pytest.mark.parametrize("others", [{}, {"worker": given(server(volumes=["files:/data"]), ONLY_LOGS=1)}])
def test_uploads_do_not_keep_a_release_that_fails_requests(gen, others):
    gen.apply({**with_uploads(1), **others}, ROUTE)
    gen.cluster.ask("visitors", True)
    gen.cluster.ask("wait", 20)
    began = gen.cluster.now
    said = gen.apply({**with_uploads(2, MODE="errors", ONLY_LOGS=1), **others}, ROUTE, status=1)
    assert "revision 2 was rolled back" in said and "requests failed" in said and gen.releases("web") == [1]
    assert gen.running("web")[0]["time"] - began < 60
    assert any(event["env"]["RELEASE"] == "2" for event in gen.events("upload"))


def test_uploads_do_not_hide_what_a_release_did_before_its_first_request(gen):
    gen.apply(with_uploads(1), ROUTE)
    gen.cluster.ask("visitors", True)
    gen.apply(with_uploads(2, EXIT_AFTER_MS=20000, START_DELAY_MS=1000), ROUTE)
    gen.cluster.settle(TRIAL_S, None)
    assert get_revision(gen) == 2 and "the directory /data has changed" in gen.run("rollback", "gen")


def test_first_request_is_remembered_through_a_quiet_trial(gen):
    gen.apply(with_uploads(1), ROUTE)
    gen.save(with_uploads(2, ONLY_LOGS=1, EXIT_AFTER_MS=55000), ROUTE)
    gen.run("apply", "--wait")
    for is_on, seconds in (False, 20), (True, 5), (False, TRIAL_S):
        gen.cluster.ask("visitors", is_on)
        gen.cluster.ask("wait", seconds)
    assert gen.events("upload") and get_revision(gen) == 3


def test_uploads_to_the_old_release_are_not_the_work_of_a_migration(gen):
    def release(number, role):
        return {"migrate": given(task(number, role, volumes=["files:/data"]), ONLY_LOGS=1),
                "web": given(server(number, volumes=["files:/data"], depends_on=after("migrate")), ONLY_LOGS=1)}
    gen.apply(release(1, "task"), ROUTE)
    gen.cluster.ask("visitors", True)
    assert "revision 2 was rolled back" in gen.apply(release(2, "crash"), ROUTE, status=1)


def test_writes_of_a_worker_do_not_keep_the_site_down(gen):
    worker = {"worker": server(volumes=["files:/data"])}
    gen.apply({**with_uploads(1), **worker}, ROUTE)
    assert "revision 2 was rolled back" in gen.apply({**with_uploads(2, "crash"), **worker}, ROUTE, status=1)
    assert gen.releases("web") == [1]


def test_new_image_that_was_healthy_may_have_migrated_a_database_elsewhere(gen):
    elsewhere = {"DATABASE_URL": "postgres://me@db.example.com/shop", "ONLY_LOGS": 1}
    gen.apply(with_uploads(1, **elsewhere), ROUTE)
    gen.apply(with_uploads(2, EXIT_AFTER_MS=20000, **elsewhere), ROUTE)
    gen.cluster.settle(TRIAL_S, None)
    assert get_revision(gen) == 2


def test_replicas_of_a_worker_do_not_hide_a_migration_of_its_files(gen):
    def release(number, web):
        return {"migrate": task(number, volumes=["files:/data"]),
                "web": server(number, web, depends_on=after("migrate")),
                "worker": server(volumes=["files:/data"], deploy={"replicas": 2})}
    gen.apply(release(1, "server"), ROUTE)
    assert "the directory /data has changed" in gen.apply(release(2, "crash"), ROUTE, status=1)


def test_scale_of_a_service_with_a_standby_outlasts_a_release(gen):
    overlay = ROUTE + "protect: true\nbackup: off\n"
    gen.apply(with_uploads(1), overlay)
    gen.run("scale", "gen/web", "3", "--wait")
    gen.apply(with_uploads(2), overlay)
    assert gen.releases("web") == [2] * 3 and gen.get("status")["standbys"][0]["state"] == "current"


def test_files_that_both_releases_share_are_never_migrated(gen):
    overlay = ROUTE + START_FIRST + "protect: true\nbackup: off\n"
    gen.apply(with_uploads(1), overlay)
    before = gen.running("web")
    assert "revision 2 was rolled back" in gen.apply(with_uploads(2, "crash"), overlay, status=1)
    assert gen.running("web") == before and gen.get("status")["standbys"][0]["state"] == "current"


def test_second_rollback_does_not_return_to_the_rejected_release(gen):
    for release in 1, 2, 3:
        gen.apply({"web": server(release)}, ROUTE)
    for release in 2, 1, 1:
        gen.run("rollback", "gen", "--wait")
        gen.settle()
        assert gen.releases("web") == [release]


def test_failed_push_advises_another_push(gen):
    gen.apply({"web": server(1)}, ROUTE)
    hooks = pathlib.Path(gen.cluster.home, "hooks")
    hooks.mkdir()
    (hooks / "mounts").symlink_to("/bin/true")
    gen.cluster.ask("env", "JACO_REPOSITORY", gen.cluster.home)
    said = gen.apply({"web": server(2, "crash")}, ROUTE, status=1)
    assert "and push again" in said and "jaco apply" not in said, said
