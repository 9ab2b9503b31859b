# SPDX-License-Identifier: Apache-2.0
"""Which containers a scale or an edit starts and ends, in the simulator."""
import pathlib

from generated_deployment import server
from test_release_order import gen  # noqa: F401 - the fixture


def test_scale_down_to_zero_and_back_uses_no_index_twice(gen):
    def scale(word):
        said = gen.run("scale", "gen/web", word, "--wait")
        gen.settle()
        assert len(gen.running()) == len(gen.replicas())
        return said

    gen.apply({"web": server(expose=[80], deploy={"replicas": 3})},
              "routes: [{domain: web.test, service: web, port: 80}]")
    scale("2")
    assert {row["id"] for row in gen.replicas()} == {"gen-web-0", "gen-web-1"}
    assert "scaled to 0" in scale("0") and "0" in gen.condition("scaled", name="gen/web")["effect"]
    assert not gen.running() and gen.events("routes")[-1]["routes"] == {"web.test": "refused"}
    scale("--reset")
    assert len(gen.running()) == 3 and "gen-web-1" not in {row["id"] for row in gen.replicas()}
    assert gen.events("routes")[-1]["routes"] == {"web.test": "answered"}


def test_changed_variable_replaces_only_its_service_and_a_comment_nothing(gen):
    def shop(release):
        return {"web": server(release, expose=[80], deploy={"replicas": 2}, depends_on=["api"]),
                "api": server(expose=[80], depends_on=["db"]), "db": server(expose=[80], volumes=["data:/data"])}

    gen.apply(shop(1))
    others = gen.running("api") + gen.running("db")
    gen.apply(shop(2))
    assert gen.releases("web") == [2, 2] and gen.running("api") + gen.running("db") == others
    before, path = gen.running(), pathlib.Path(gen.cluster.directory, "compose.yaml")
    path.write_text("# nothing to see\n" + path.read_text())
    gen.run("apply", "--wait")
    gen.settle()
    assert gen.running() == before
