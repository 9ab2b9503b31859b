# SPDX-License-Identifier: Apache-2.0
"""What follows when a replica keeps exiting, in the simulator."""
import base64
import json

import msgpack

from generated_deployment import server
from test_release_order import gen  # noqa: F401 - the fixture


def test_crash_loop_ends_in_failed_and_restart_tries_again(gen):
    def find_generation():
        row, = gen.replicas()
        assert (row["state"], row["code"]) == ("failed", "restart_exhausted")
        return row["generation"]
    assert "exited with status 1" in gen.apply({"boom": server(role="crash", restart="on-failure:1")}, status=1)
    for _ in range(2):
        before = find_generation()
        assert "exited with status 1" in gen.run("restart", "gen", "--wait", status=1)
        gen.settle()
        assert find_generation() > before and gen.rollouts() == {"boom": "paused"}


def test_container_that_exits_shortly_after_start_fails_the_first_apply(gen):
    app = server()
    app["environment"]["EXIT_AFTER_MS"] = 2000
    said = gen.apply({"app": app}, status=1)
    assert "exited with status 1" in said and "all replicas are running" not in said


def test_advice_fixes_a_revision_that_does_not_start(gen):
    """Its rollout stops, and the revision before keeps running."""
    gen.apply({"web": server(expose=[80])})
    gen.apply({"web": server(role="crash", expose=[80])},
              "services: [{name: web, rollout: {timeout: 5s, on_failure: pause}}]", status=1)
    gen.follow(gen.advice("gen", "paused")[:1], "gen")


def test_rollout_and_run_store_their_fault_as_values(gen):
    def read(key):
        entry = json.loads(gen.run("rpc", "kv.get", json.dumps({"key": key})))["entry"]
        return msgpack.unpackb(base64.b64decode(entry["value"]["base64"]))
    gen.apply({"web": server(expose=[80])})
    gen.apply({"web": server(role="crash", expose=[80])},
              "services: [{name: web, rollout: {on_failure: pause}}]\n"
              "jobs: [{name: bill, schedule: '0 0 29 2 *', service: web}]", status=1)
    gen.run("rpc", "job.run", json.dumps({"deployment": "gen", "service": "bill"}))
    gen.cluster.ask("wait", 30)
    assert read("/rollout/gen/web")["fault"]["code"] == "exited"
    assert read("/cron/gen/bill")["runs"][-1]["fault"]["code"] == "exited"
