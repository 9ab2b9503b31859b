# SPDX-License-Identifier: Apache-2.0
"""When a node starts a container, and starts it again, in the simulator."""
from generated_deployment import after, server, task
from test_release_order import gen  # noqa: F401 - the fixture


def watch(gen, service, seconds):
    """Its replica, once a second."""
    rows = []
    for _ in range(seconds):
        gen.cluster.settle(1, None)
        rows += gen.replicas("gen/" + service)
    return rows


def test_crash_loop_ends_when_its_budget_is_used_up(gen):
    gen.save({"web": server(role="crash", restart="on-failure:2")})
    gen.run("apply", "--no-wait")
    rows = watch(gen, "web", 30)
    assert "degraded" in {row["state"] for row in rows}
    assert (rows[-1]["state"], rows[-1]["code"], rows[-1]["restarts"]) == ("failed", "restart_exhausted", 2)
    assert "status 1" in rows[-1]["message"] and len(gen.events("start")) == 3
    gen.run("restart", "gen", "--wait", status=1)
    gen.settle()
    row, = gen.replicas()
    assert row["generation"] > rows[-1]["generation"] and len(gen.events("start")) > 3


def test_worker_that_keeps_exiting_is_not_healthy_in_between(gen):
    """It has no port and no check, and each run is longer than the second after which that counts as healthy."""
    worker = server()
    worker["environment"]["EXIT_AFTER_MS"] = 3000
    gen.save({"worker": worker})
    gen.run("apply", "--no-wait")
    rows = watch(gen, "worker", 40)
    assert rows[-1]["state"] == "failed" and any(row.get("healthy") for row in rows)
    assert {bool(row.get("healthy")) for row in rows if row.get("restarts") == 3} == {False}


def test_dependent_waits_for_a_task_that_waits_for_a_database(gen):
    db = server(expose=[80])
    db["environment"]["START_DELAY_MS"] = 10000
    gen.save({"db": db, "init": task(depends_on={"db": {"condition": "service_healthy"}}),
              "web": server(expose=[80], depends_on=after("init"))})
    gen.run("apply", "--no-wait")
    row = watch(gen, "web", 5)[-1]
    assert (row["state"], row["code"]) == ("pending", "depends_on_unmet") and not row.get("container")
    assert row["waits_for"] == "init (service_completed_successfully)"
    gen.settle()
    (database, init, web), (end,) = gen.events("start"), gen.events("exit")
    assert database["time"] + 10 <= init["time"] and end["id"] == init["id"] and end["time"] <= web["time"]
    assert [row["state"] for row in gen.replicas()] == ["running", "completed", "running"]


def test_replacement_that_exits_without_its_dependency_waits_for_it(gen):
    web = server(restart="on-failure:1", depends_on=["db"])
    web["environment"]["BAD_NODE"] = "n2"
    for node in "n2", "n3":
        gen.run("node", "cordon", node)
    gen.apply({"db": server(expose=[80], volumes=["data:/data"]), "web": web})
    gen.run("node", "uncordon", "n2")
    gen.cluster.power("n1", False)
    gen.cluster.settle(300, None)
    row, = [row for row in gen.replicas("gen/web") if row["node"] == "n2"]
    assert (row["code"], row["restarts"]) == ("depends_on_unmet", 1)
    gen.cluster.power("n1", True)
    gen.settle()
    row, = gen.replicas("gen/web")
    assert (row["state"], row["restarts"]) == ("failed", 3)


def test_sidecar_follows_each_new_container_and_run_of_its_owner(gen):
    def list_starts():
        starts = [event["env"]["SERVICE"] for event in gen.events("start")]
        gen.cluster.take_events()
        return starts

    side = server(network_mode="service:web")
    for release in 1, 2:
        web = server(release, expose=[80], restart="always")
        web["environment"]["EXIT_AFTER_MS"] = 1000 * 1000
        gen.apply({"web": web, "side": side})
        assert list_starts() == ["web", "side"]
    gen.cluster.settle(1000, None)
    assert list_starts() == ["web", "side"]


def test_pull_begins_again_when_imaged_is_killed_during_it(gen):
    gen.save({"web": server(image="registry.test/web:1")})
    gen.run("apply", "--no-wait")
    for is_running in False, True, False:       # the second kill comes during the pull, which takes a second or two
        for node in "n1", "n2", "n3":
            gen.cluster.imaged(node, is_running)
        gen.cluster.settle(1 if is_running else 5, None)
    row, = gen.replicas()
    assert (row["state"], row["waits_for"]) == ("pulling", "jaco-imaged") and not gen.events("start")
    gen.cluster.imaged(row["node"], True)
    assert watch(gen, "web", 10)[-1]["state"] == "running"
