# SPDX-License-Identifier: Apache-2.0
"""What the old release does while a new one fails, in the simulator."""
import pytest

import conditions
from generated_deployment import after, server, task
from test_release_order import gen  # noqa: F401 - the fixture

OVERLAY = """routes: [{domain: web.test, service: web, port: 80}]
services: [{name: web, rollout: {%s}}]
"""


def list_outages(gen):
    return [event for event in gen.events("routes") if event["routes"] != {"web.test": "answered"}]


def test_broken_release_is_rolled_back_and_does_not_block_a_restart(gen):
    gen.apply({"web": server(expose=[80])}, OVERLAY % "")
    old, = gen.replicas()
    gen.cluster.take_events()
    assert "exited with status 1" in gen.apply({"web": server(2, "crash", expose=[80])}, OVERLAY % "", status=1)
    assert gen.get("get", "deployment", "gen")["revision"] == 3 and gen.rollouts() == {"web": "rolled_back"}
    assert not gen.running() and [row["container"] for row in gen.replicas()] == [old["container"]]
    said = gen.run("status", "gen")
    assert "needs attention" in said and "revision 2 failed and was rolled back" in said, said
    gen.run("restart", "gen", "--wait")
    gen.settle()
    assert gen.releases("web") == [1] and gen.replicas()[0]["generation"] > old["generation"]
    assert not list_outages(gen)


def test_paused_release_continues_with_the_same_apply_and_ends_with_a_good_one(gen):
    overlay = OVERLAY % "on_failure: pause, timeout: 8s"
    gen.apply({"web": server(expose=[80])}, overlay)
    gen.cluster.take_events()
    unhealthy = server(2, expose=[80])
    unhealthy["environment"]["START_DELAY_MS"] = 10 ** 8
    said = gen.apply({"web": unhealthy}, overlay, status=1)
    assert "paused" in said and "connection refused" in said, said
    assert gen.rollouts() == {"web": "paused"} and "is paused" in gen.run("status", "gen")
    assert "its stopped rollout continues" in gen.run("apply", "--no-wait")
    gen.apply({"web": server(3, expose=[80])}, overlay)
    assert gen.releases("web") == [3] and len(gen.replicas()) == 1 and not list_outages(gen)


def test_check_that_keeps_the_old_port_is_rolled_back_with_data_too(gen):
    def save(port):
        web = server(volumes=["data:/data"], healthcheck={"test": "wget http://127.0.0.1:80/", "interval": "2s"})
        web["environment"].update(PORT=port, FAILS_CHECK=int(port != 80))
        gen.save({"web": web}, "routes: [{domain: web.test, service: web, port: %d}]" % port)

    save(80)
    gen.run("apply", "--wait")
    save(9090)
    gen.run("apply", "--no-wait")
    gen.cluster.settle(90, None)
    assert gen.get("get", "deployment", "gen")["revision"] == 3
    assert gen.events("routes")[-1]["routes"] == {"web.test": "answered"}


# --- work in progress ---

ROUTE = "routes: [{domain: web.test, service: web, port: 80}]\n"
CHECKED = ROUTE + "services: [{name: web, health: {http: /}}]\n"
FOR_EVER = 10 ** 8


def given(service, **environment):
    return {**service, "environment": {**service["environment"], **environment}}


def shop(release, volumes=(), **environment):
    web = server(release, image="example/app:%d" % release, volumes=list(volumes))
    return {"db": server(image="postgres:17", volumes=["db:/var/lib/postgresql/data"]),
            "web": given(web, ONLY_LOGS=1, **environment)}


def release(gen, overlay, status, volumes=(), visitors=False, **environment):
    """What the apply of a second release prints, and how many seconds it takes."""
    gen.apply(shop(1, volumes), overlay)
    gen.cluster.ask("visitors", visitors)
    gen.settle()
    gen.save(shop(2, volumes, **environment), overlay)
    began = gen.cluster.now
    return gen.run("apply", "--wait", "--timeout", "20m", status=status), gen.cluster.now - began


def find_rollout(gen):
    return next(row for row in gen.get("get", "rollouts", "gen") if row["service"] == "web")


@pytest.mark.parametrize("fault", [{"MODE": "loopback"}, {"ERRS_MS": FOR_EVER}])
def test_idle_release_that_does_not_serve_is_rolled_back_within_a_minute(gen, fault):
    said, seconds = release(gen, CHECKED, 1, ["files:/data"], **fault)
    assert "(deadline: 45s)" in said and "revision 2 was rolled back" in said and seconds < 60, said
    assert gen.releases("web") == [1]


@pytest.mark.parametrize("work", ["CPU_MS", "WRITES_MS", "TRANSACTION_MS"])
@pytest.mark.parametrize("overlay", [CHECKED, ROUTE], ids=["check", "requests"])
def test_release_at_work_may_finish(gen, work, overlay):
    """With requests, a write may be theirs: the rollout pauses, and the container finishes all the same."""
    is_doubted = work == "WRITES_MS" and overlay == ROUTE
    said, _ = release(gen, overlay, int(is_doubted), ["files:/data"], overlay == ROUTE,
                      **{"ERRS_MS": 150000, work: 150000})
    assert ("may be changing data" if is_doubted else "may be at work (deadline: 10m)") in said, said
    gen.cluster.settle(300, None)
    assert gen.releases("web") == [2] and len(gen.events("start", "web")) == 2
    assert gen.rollouts()["web"] == ("paused" if is_doubted else "completed")


@pytest.mark.parametrize("overlay", [CHECKED, ROUTE], ids=["check", "requests"])
def test_release_is_rolled_back_30_seconds_after_its_work(gen, overlay):
    said, seconds = release(gen, overlay, 1, visitors=overlay == ROUTE, ERRS_MS=FOR_EVER, TRANSACTION_MS=100000)
    assert "revision 2 was rolled back" in said and 120 < seconds < 150, said


def test_work_that_outlasts_the_timeout_pauses_the_rollout(gen):
    said, seconds = release(gen, CHECKED, 1, ERRS_MS=700000, TRANSACTION_MS=700000)
    assert "may be changing data" in said and seconds > 600 and find_rollout(gen)["overdue"], said
    gen.cluster.settle(200, None)
    assert gen.releases("web") == [2] and gen.rollouts()["web"] == "completed"


@pytest.mark.parametrize("overlay", [CHECKED, ROUTE], ids=["check", "requests"])
def test_doubt_about_an_outside_database_pauses_and_stops_nothing(gen, overlay):
    said, seconds = release(gen, overlay, 1, visitors=True, ERRS_MS=FOR_EVER, OUTSIDE_DB=1)
    assert "may be changing data" in said and seconds < 60, said
    gen.cluster.settle(900, None)
    assert sorted(gen.releases("web")) == [1, 2] and not gen.condition("requests_failing")
    gen.run("rollback", "gen", "--wait")
    gen.settle()
    assert gen.releases("web") == [1]


@pytest.mark.parametrize("words", [["apply"], ["env", "set", "gen/db", "TZ=UTC"]], ids=" ".join)
@pytest.mark.parametrize("has_recovered", [False, True])
def test_release_that_paused_in_doubt_is_judged_again_when_it_continues(gen, words, has_recovered):
    release(gen, ROUTE, 1, visitors=True, ERRS_MS=100000 if has_recovered else FOR_EVER, OUTSIDE_DB=1)
    gen.cluster.ask("wait", 120)
    gen.run(*words, "--wait", status=int(not has_recovered))
    gen.cluster.ask("wait", 120)
    assert sorted(gen.releases("web")) == ([2] if has_recovered else [1, 2]) and len(gen.events("start", "web")) == 2
    assert not gen.condition("requests_failing")


@pytest.mark.parametrize("environment, status, remains", [({}, 0, 3), ({"MODE": "errors"}, 1, 1)])
def test_release_after_a_pause_in_doubt_is_judged(gen, environment, status, remains):
    release(gen, ROUTE, 1, visitors=True, ERRS_MS=FOR_EVER, OUTSIDE_DB=1)
    gen.apply(shop(3, **environment), ROUTE, status=status)
    assert gen.releases("web") == [remains]


def test_restart_keeps_the_old_release_if_the_new_one_paused_in_doubt(gen):
    release(gen, ROUTE, 1, visitors=True, ERRS_MS=FOR_EVER, OUTSIDE_DB=1)
    gen.run("restart", "gen/web", "--wait")
    gen.cluster.ask("wait", 120)
    assert gen.releases("web") == [1] and len(gen.events("start", "web")) == 3


def test_one_exit_of_the_old_release_does_not_end_a_pause_in_doubt(gen):
    gen.apply(shop(1, EXIT_AFTER_MS=900000), ROUTE)
    gen.cluster.ask("visitors", True)
    gen.cluster.ask("wait", 20)
    gen.apply(shop(2, ERRS_MS=FOR_EVER, OUTSIDE_DB=1), ROUTE, status=1)
    assert not gen.events("exit", "web")
    gen.cluster.ask("wait", 900)
    assert gen.events("exit", "web") and sorted(gen.releases("web")) == [1, 2]


def test_release_that_has_served_is_judged_whatever_it_does(gen):
    said, seconds = release(gen, ROUTE, 1, visitors=True, MODE="errors", TRANSACTION_MS=FOR_EVER)
    assert "revision 2 was rolled back" in said and seconds < 30, said


def test_release_that_crashes_is_no_work_in_progress(gen):
    said, seconds = release(gen, CHECKED, 1, ERRS_MS=FOR_EVER, TRANSACTION_MS=FOR_EVER, EXIT_AFTER_MS=12000)
    assert "revision 2 was rolled back" in said and seconds < 45, said


def test_failure_of_another_service_does_not_stop_a_transaction(gen):
    gen.apply({**shop(1), "worker": server()}, CHECKED)
    worker = given(server(2, healthcheck={"test": "true"}), FAILS_CHECK=1, EXIT_AFTER_MS=12000)
    gen.apply({**shop(2, ERRS_MS=100000, TRANSACTION_MS=100000), "worker": worker}, CHECKED, status=1)
    gen.cluster.settle(200, None)
    assert gen.releases("web") == [2] and gen.releases("worker") == [1]


# --- replicas that fail while others serve ---

def test_paused_release_sends_no_requests_to_its_failing_replica(gen):
    """The first replica is replaced while nobody visits, and the second crashes on its node."""
    def save(number, **environment):
        gen.save({"web": given(server(number, deploy={"replicas": 2}), **environment)}, OVERLAY % "on_failure: pause")

    save(1)
    gen.run("apply", "--wait")
    save(2, MODE="errors", BAD_NODE=gen.replicas()[1]["node"])
    gen.run("apply", "--wait", status=1)
    gen.cluster.ask("visitors", True)
    gen.cluster.settle(120, None)
    assert sorted(gen.releases("web")) == [1, 2] and gen.condition("replica_withheld")
    assert not gen.condition("requests_failing")
    save(3)
    gen.run("apply", "--wait")
    gen.settle()
    assert gen.releases("web") == [3, 3] and not gen.condition("replica_withheld")


def test_failing_canary_loses_its_clients_until_it_is_fixed(gen):
    overlay = ROUTE.replace("]", ", {domain: web.test, service: next, port: 80, weight: 25}]")
    gen.cluster.ask("visitors", True)
    gen.apply({"web": server()}, ROUTE)
    gen.apply({"web": server(), "next": given(server(2), MODE="errors")}, overlay)
    gen.cluster.settle(120, None)
    assert not gen.condition("requests_failing") and "jaco restart" not in gen.run("status")
    gen.save({"web": server(), "next": server(3)}, overlay)
    gen.run(*conditions.advised(gen.condition("canary_failing"), "jaco apply")[1:])
    gen.settle()
    assert not gen.condition("canary_failing") and gen.releases("next") == [3]


# --- a server that dies during a release ---

def cut_power_during(gen, before, release, overlay=ROUTE):
    """The seconds until the rollout of web ends."""
    gen.apply(before, overlay)
    gen.cluster.settle(120, None)
    gen.save(release, overlay)
    gen.run("apply", "--no-wait")
    while len(gen.events("start", "web")) < 2:
        gen.cluster.settle(1, None)
    gen.cluster.power(gen.events("start", "web")[-1]["node"], False)
    began = gen.cluster.now
    while gen.rollouts()["web"] == "in_progress" and gen.cluster.now - began < 300:
        gen.cluster.settle(2, None)
    seconds = gen.cluster.now - began
    gen.settle()
    return seconds


def test_bad_release_whose_server_dies_is_rolled_back_on_another(gen):
    assert cut_power_during(gen, {"web": server()}, {"web": server(2, "crash", restart="always")}) < 30
    assert gen.events("routes")[-1]["routes"] == {"web.test": "answered"} and gen.releases("web") == [1]


@pytest.mark.parametrize("role", ["crash", "server"])
@pytest.mark.parametrize("volumes", [[], ["files:/data"]])
def test_release_after_a_migration_is_judged_although_its_server_dies(gen, volumes, role):
    def files(number, role):
        db = server(image="postgres:17", volumes=["db:/var/lib/postgresql/data"],
                    deploy={"placement": {"constraints": ["node.hostname == n1"]}})
        web = server(number, role, restart="always", volumes=volumes, depends_on=after("migrate"))
        return {"db": db, "migrate": given(task(number), NEW_TABLE=number - 1), "web": web}

    overlay = ROUTE + ("protect: true\nbackup: off\n" if volumes else "")
    assert cut_power_during(gen, files(1, "server"), files(2, role), overlay) < 70
    assert gen.rollouts()["web"] == ("paused" if role == "crash" else "completed")
    if role == "crash" and gen.releases("web") != [1]:
        assert "jaco rollback gen --to 1" in gen.advice("gen")
