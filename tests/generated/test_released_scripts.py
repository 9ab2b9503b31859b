# SPDX-License-Identifier: Apache-2.0
"""A script that worked with a release keeps working, unless it would lose data, expose it or stop a site."""
import json
import pathlib

import pytest

from generated_life import SETTLE_S
from generated_shapes import app
from test_protect import application  # noqa: F401 - the fixture

KEPT = "warning: debug stays as it is deployed"


@pytest.fixture
def site(application):  # noqa: F811
    return application


def warnings(site, *words):
    status, output, errors = site.cluster.jaco(*words)
    assert status == 0, output + errors
    return errors


def events_of(site, service):
    site.cluster.settle(SETTLE_S, None)
    return [event["event"] for event in site.cluster.take_events() if event.get("env", {}).get("SERVICE") == service]


def deploy_with_profile(site):
    site.jaco("apply", "--wait", "--profile", "debug")
    assert "start" in events_of(site, "debug")


@pytest.mark.parametrize("overlay", ["", "protect: true"])
def test_service_of_a_forgotten_profile_stays_untouched_until_yes(site, overlay):
    """The pipeline lacks the files that only this service needs."""
    def save(user):
        site.save({"web": app(user=user), "debug": app(
            "files:/data", "./dumps:/dumps", profiles=["debug"], user=user, env_file="key", secrets=["key"])}, overlay)
        compose.write_text(json.dumps({**json.loads(compose.read_text()), "secrets": {"key": {"file": "key"}}}))

    compose, key = (pathlib.Path(site.cluster.directory, name) for name in ("compose.yaml", "key"))
    key.write_text("KEY='a$b'\n")
    save("1")
    deploy_with_profile(site)
    data = set(site.rows())
    key.unlink()
    assert KEPT in warnings(site, "diff", "--exit-code")
    save("2")
    assert warnings(site, "apply", "--wait").count(KEPT) == 1
    assert "revision 2 is up to date" in site.jaco("apply")
    site.jaco("rollback", "gen", "--wait")
    assert not events_of(site, "debug") and set(site.rows()) == data
    assert "REMOVED" in site.jaco("apply", "--yes", "--wait")
    assert events_of(site, "debug") == ["exit"]
    assert KEPT not in warnings(site, "apply")


@pytest.mark.parametrize("planned, applied", [([], []), ([], ["--yes"]), (["--yes"], [])])
def test_plan_decides_about_a_forgotten_profile(site, planned, applied):
    site.save({"web": app(), "debug": app(profiles=["debug"])}, "")
    deploy_with_profile(site)
    plan = json.loads(site.jaco("apply", "--dry-run", "-o", "json", *planned))["plan"]
    site.jaco("apply", "--strict", "--plan", plan[:12], *applied)
    assert events_of(site, "debug") == ["exit"] * len(planned)


def test_service_of_a_forgotten_profile_blocks_no_release(site):
    others = {"admin": app(profiles=["debug"], depends_on=["queue"]), "queue": app(profiles=["debug"])}
    site.save({"web": app(), "debug": app(profiles=["debug"], ports=["8080:80"]), **others}, "")
    deploy_with_profile(site)
    site.save({"web": app(ports=["8080:80"]), "debug": app(profiles=["debug"]), **others}, "")
    assert "the plan removes debug" in warnings(site, "apply", "--wait")
    assert events_of(site, "debug") == ["exit"]
    assert {row["service"] for row in json.loads(site.jaco("get", "replicas", "gen", "-o", "json"))} == {"web", *others}


def test_strict_accepts_what_a_release_has_accepted(site):
    site.save({"web": app("files:/data", image="redis:7", deploy={"update_config": {"order": "start-first"}})},
              "services: [{name: web, standby: true}]")
    assert "start-first has no effect" in warnings(site, "apply", "--strict")


def test_strict_accepts_an_unused_volume_with_a_template_of_swarm(site):
    site.save({"web": app()}, "")
    compose = pathlib.Path(site.cluster.directory, "compose.yaml")
    volumes = {"old": {"name": "old-{{.Task.Slot}}"}}
    compose.write_text(json.dumps({**json.loads(compose.read_text()), "volumes": volumes}))
    assert "does not expand the template" in warnings(site, "apply", "--strict")
