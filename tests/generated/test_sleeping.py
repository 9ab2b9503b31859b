# SPDX-License-Identifier: Apache-2.0
"""Releases and jobs of services that sleep, in the simulator.  e2e/ingress/test_idle.py wakes them with requests."""
from generated_deployment import after, server, task
from test_release_order import gen  # noqa: F401 - the fixture

DOZE = """services: [{name: web, idle: 1m, replicas: 2}, {name: once, idle: 1m, single: true}]
routes: [{domain: doze.test, service: web, port: 80}, {domain: once.test, service: once, port: 80}]
"""
WIKI = """services: [{name: wiki, idle: 1m}, {name: db, idle: 1m}]
routes: [{domain: wiki.test, service: wiki, port: 80}]
jobs: [{name: report, schedule: "0 0 29 2 *", service: wiki, command: [task]}]
"""
DB_START_S = 10


def fall_asleep(gen):
    gen.cluster.ask("quiet")
    gen.cluster.settle(180, None)
    assert not gen.running()


def test_broken_release_of_a_sleeping_service_is_rolled_back(gen):
    gen.apply(dict.fromkeys(("web", "once"), server(expose=[80])), DOZE)
    fall_asleep(gen)
    assert not gen.replicas()
    gen.save(dict.fromkeys(("web", "once"), server(role="crash", expose=[80])), DOZE)
    assert "revision 3 (rollback to revision 1) is serving" in gen.run("apply", "--wait", status=1)
    assert gen.events("routes")[-1]["routes"] == {"doze.test": "answered", "once.test": "answered"}


def test_job_wakes_only_its_database_and_waits_for_it(gen):
    db = server(expose=[80])
    db["environment"]["START_DELAY_MS"] = 1000 * DB_START_S
    gen.apply({"wiki": server(expose=[80], depends_on={**after("migrate"), "db": {"condition": "service_healthy"}}),
               "migrate": task(depends_on=["db"]), "db": db}, WIKI)
    fall_asleep(gen)
    gen.cluster.take_events()
    gen.run("run", "gen/report")
    database, job = gen.events("start")
    assert database["env"]["SERVICE"] == "db" and job["env"]["ROLE"] == "task" and job["env"]["SERVICE"] == "wiki"
    assert job["time"] >= database["time"] + DB_START_S and gen.running() == [database]
