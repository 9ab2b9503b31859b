# SPDX-License-Identifier: Apache-2.0
"""The advice of `jaco explain`, run as printed, ends faults of placement and routes, in the simulator.
e2e/status/test_remedy_replicas.py has the faults that need an engine."""
import re

import pytest

from generated_deployment import server
from generated_life import NODES
from test_release_order import gen  # noqa: F401 - the fixture

ROUTE = "routes: [{domain: gen.test, service: web, port: 80%s}]"


def submit(gen, overlay="", **keys):
    gen.save({"web": server(**keys)}, overlay)
    gen.run("apply", "--no-wait")
    gen.settle()


def reserve(memory):
    return {"deploy": {"resources": {"reservations": {"memory": memory}}}}


@pytest.mark.parametrize("wrong, cause, right", [
    ({"platform": "linux/s390x"}, "excluded by a constraint", {"platform": "linux/amd64"}),
    (reserve("9000g"), "without enough unreserved", reserve("9m"))], ids=["platform", "reservation"])
def test_advice_applies_the_corrected_file(gen, wrong, cause, right):
    submit(gen, **wrong)
    commands = gen.advice("gen", cause)
    gen.save({"web": server(**right)})
    gen.follow(commands, "gen")


def test_advice_adds_a_label_that_no_node_has(gen):
    submit(gen, deploy={"placement": {"constraints": ["node.labels.disk == ssd"]}})
    gen.follow(gen.advice("gen", "does not meet node.labels.disk == ssd"), "gen")


def test_advice_scales_down_to_max_replicas_per_node(gen):
    submit(gen, deploy={"replicas": len(NODES) + 1, "placement": {"max_replicas_per_node": 1}})
    gen.follow([re.sub(r"\bN\b", str(len(NODES)), gen.advice("gen", "at max_replicas_per_node")[1])], "gen")


def test_advice_scales_up_the_service_of_a_route(gen):
    submit(gen, ROUTE % "", expose=[80], scale=0)
    gen.follow(gen.advice("gen.test"), "gen.test")


def test_advice_ends_the_maintenance_of_a_route(gen):
    submit(gen, ROUTE % ", maintenance: true", expose=[80])
    commands = gen.advice("gen.test")
    gen.save({"web": server(expose=[80])}, ROUTE % "")
    gen.follow(commands, "gen.test")


def test_advice_uncordons_a_node_if_all_are_cordoned(gen):
    for node in NODES:
        gen.run("node", "cordon", node)
    submit(gen)
    gen.follow(gen.advice("gen", "cordoned"), "gen")


def test_advice_clears_the_note_about_manual_scaling(gen):
    gen.apply({"web": server()})
    gen.run("scale", "gen/web", "2")
    note, = gen.get("status", "gen")["notes"]
    gen.follow(re.findall("`([^`]+)`", note)[:1], "gen")
    assert not gen.get("status", "gen").get("notes")
