# SPDX-License-Identifier: Apache-2.0
"""While a server is off, a command does what it can, names the server, and says what happens when it returns."""
import json

import pytest

from generated_life import LOSS_S
from generated_shapes import app
from test_protect import application  # noqa: F401 - the fixture


def shape(release):
    return {"web": app("files:/data", needs=["api"], image="example/app:" + release, deploy={"mode": "global"}),
            "api": app(deploy={"placement": {"constraints": ["node.hostname == n1"]}})}


@pytest.fixture(params=[10, 600])
def site(request, application):  # noqa: F811
    application.disposable.add("files")
    application.apply(shape("1"), "")
    application.cluster.power("n2", False)
    application.wait(request.param)
    return application


def run_without_n2(site, *words):
    status, output, errors = site.cluster.jaco(*words)
    assert status != 0 and output.count("gen: n2 is unreachable. ") == 1, output + errors
    site.wait(1)


def bring_n2_back(site):
    site.cluster.power("n2", True)
    site.wait(LOSS_S)


@pytest.mark.parametrize("words", [("apply",), ("restart", "gen/web")])
def test_global_service_with_data_is_replaced_on_the_other_servers(site, words):
    def list_new():
        return sorted(node for container, (_, node) in site.running.items() if container not in before)
    before = set(site.running)
    site.save(shape("2"), "")
    run_without_n2(site, *words, "--timeout", "3m")
    assert list_new() == ["n1", "n3"]
    bring_n2_back(site)
    assert list_new() == ["n1", "n2", "n3"]
    site.jaco("status", "--exit-code")


@pytest.mark.parametrize("words", [("stop", "gen"), ("delete", "gen", "--yes")])
def test_replicas_stop_on_the_other_servers(site, words):
    run_without_n2(site, *words, "--wait")
    assert not site.running
    bring_n2_back(site)
    assert not site.running


def test_volumes_are_removed_from_the_other_servers(site):
    def list_nodes():
        return [row["node"] for row in json.loads(site.jaco("get", "volumes", "-o", "json"))]
    run_without_n2(site, "delete", "gen", "--yes", "--volumes")
    bring_n2_back(site)
    assert list_nodes() == ["n2"]
    site.jaco("delete", "gen", "--yes", "--volumes")
    site.wait(10)
    assert not list_nodes()


def test_apply_after_a_delete_names_the_server_that_it_waits_for(application):  # noqa: F811
    application.disposable.add("files")
    application.apply({"web": app("files:/data")})
    application.jaco("promote", "gen/web", "--yes")     # the standby now has the name of a new volume
    application.wait(60)
    application.cluster.power(application.node_of("web"), False)
    application.cluster.jaco("delete", "gen", "--volumes", "--yes")
    application.wait(10)
    application.jaco(*application.cluster.jaco("apply")[2].partition("run: jaco ")[2].split())
    application.wait(10)
    application.jaco("apply", "--wait")
