# SPDX-License-Identifier: Apache-2.0
"""Previews and other deployments of the same files, in the simulator."""
import re

import pytest

from generated_deployment import server
from test_release_order import gen  # noqa: F401 - the fixture

PREVIEW = "preview: {domain: preview.test}\n"


@pytest.mark.parametrize("first, second", [("gen", "staging"), ("staging", "gen")])
def test_advice_for_a_taken_port_leaves_the_other_user_of_the_files_as_it_is(gen, first, second):
    web = {"web": server(ports=["9190:80"])}
    gen.save(web)
    gen.run("apply", "--name", first, "--wait")
    gen.save(web, re.search("merge into jaco.yaml: (.*)", gen.refuse("apply", "--name", second))[1])
    gen.run("apply", "--name", second, "--wait")
    gen.run("diff", "--name", first, "--exit-code")
    assert [(row["deployment"], row["port"], row["ready"]) for row in gen.get("get", "ports")] == [
        (first, 9190, 1), (second, 9191, 1)]


def test_preview_and_a_deleted_deployment_of_its_name_keep_their_data_apart(gen):
    def deploy(*options):
        """What its container finds in both volumes."""
        gen.run("apply", *options, "--wait")
        gen.settle()
        start, = gen.running()
        return start["found"]

    def delete():
        gen.run("delete", "gen-pr", "--yes", "--wait")
        gen.settle()

    for node in "n2", "n3":
        gen.run("node", "cordon", node)
    gen.save({"web": server(volumes=["data:/data", "/data/own"])}, PREVIEW)
    empty = {"/data": [], "/data/own": []}
    assert deploy("--name", "gen-pr") == empty
    mark = gen.running()[0]["mark"]
    delete()
    assert deploy("--preview", "pr") == empty
    gen.cluster.offer_archive([99])
    gen.run("volume", "import", "gen-pr/data", "--wait")
    assert deploy("--preview", "pr")["/data"] == [99]
    delete()
    assert deploy("--preview", "pr") == empty
    delete()
    assert deploy("--name", "gen-pr") == {"/data": [mark], "/data/own": [mark]}
