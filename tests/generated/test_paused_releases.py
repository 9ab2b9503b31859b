# SPDX-License-Identifier: Apache-2.0
"""What the old release does while a new one fails, in the simulator."""
from generated_deployment import server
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
