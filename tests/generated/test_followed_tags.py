# SPDX-License-Identifier: Apache-2.0
"""A tag moves in the registry, in the simulator.  e2e/images/test_moved_tag.py has a real one."""
from generated_deployment import server
from test_release_order import gen  # noqa: F401 - the fixture

APP = {"app": server(image="registry.test/app:latest")}


def versions(gen):
    return [event["version"] for event in gen.running()]


def test_follow_tag_does_not_release_a_pulled_image_again_after_its_rollback(gen):
    overlay = "services: [{name: app, follow_tag: 24h}]"
    gen.apply(APP, overlay)
    gen.cluster.move_tags()
    gen.run("apply", "--pull", "--wait")
    gen.settle()
    assert versions(gen) == [2]
    gen.run("rollback", "gen", "--wait")
    gen.apply(APP, overlay)     # checks the tag at once
    assert versions(gen) == [1]
