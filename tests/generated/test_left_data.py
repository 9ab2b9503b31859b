# SPDX-License-Identifier: Apache-2.0
"""An apply takes data along, or stops and prints the choices."""
import json
import pathlib
import re

import pytest

from generated_deployment import server
from generated_life import SETTLE_S
from generated_shapes import app
from test_needs import refusal, site  # noqa: F401 - the fixture
from test_protect import OWN, application  # noqa: F401 - the fixture
from test_release_order import gen  # noqa: F401 - the fixture


@pytest.fixture(params=["", "protect: true"])
def shop(request, site):  # noqa: F811
    site.more = request.param
    conf = pathlib.Path(site.cluster.directory, "conf")
    conf.mkdir()
    (conf / "app.ini").write_text("[app]\n")
    return site


def deploy(shop, shape, *options):
    """What the last new container finds."""
    shop.save(shape, shop.more)
    shop.jaco("apply", "--wait", *options)
    shop.cluster.settle(SETTLE_S, None)
    return [event for event in shop.cluster.take_events() if event["event"] == "start"][-1]


def stop(shop, shape):
    shop.save(shape, shop.more)
    status, _, warnings = shop.cluster.jaco("diff")
    assert status == 0 and "jaco apply will stop" in warnings
    return refusal(shop, "apply")


@pytest.mark.parametrize("is_stopped", [False, True])
@pytest.mark.parametrize("volumes", [(), (OWN,), ("files:/data",)])
def test_service_with_a_new_name_and_image_keeps_its_anonymous_volume_as_advised(shop, is_stopped, volumes):
    mark = deploy(shop, {"web": app(image="example/volume")})["mark"]
    if is_stopped:
        shop.jaco("stop", "gen", "--wait")
    assert "first apply web with a new named volume" in stop(shop, {"site": app(*volumes, image="other/volume:2")})
    shop.save({"web": app("files:" + OWN, image="example/volume")}, shop.more)
    shop.jaco("apply", "--wait")
    shop.jaco("start", "gen")
    assert mark in deploy(shop, {"site": app("files:" + OWN, image="other/volume:2")})["found"][OWN]


@pytest.mark.parametrize("shop", ["protect: true"], indirect=True)
def test_renamed_service_adopts_its_covered_volume(shop):
    mark = deploy(shop, {"web": app(image="example/volume")})["mark"]
    shape = {"site": app("files:" + OWN, image="example/volume")}
    assert "add --adopt" in stop(shop, shape)
    assert mark in deploy(shop, shape, "--adopt")["found"][OWN]


@pytest.mark.parametrize("name", ["web", "site"])
@pytest.mark.parametrize("before, after", [
    ("/db/data", "/db"), ("/db", "/db/data"), ("files:/db/data", "/db"), ("files:/db", "files:/db/data"),
    ("./db:/db/data", "./db:/db"), ("files:/db", "other:/db:ro"), ("files:/db", "./conf:/db:ro"),
    ("/db", "/srv/db:/db:ro"), ("files:/db", "files:/db other:/db/data:ro")])
def test_mount_shifts_or_hides_data_only_with_no_adopt(shop, before, after, name):
    deploy(shop, {"web": app(before)})
    shape = {name: app(*after.split())}
    assert "--no-adopt" in stop(shop, shape)
    shop.jaco("apply", "--no-adopt", "--no-wait")
    shop.jaco("apply", "--no-wait")


@pytest.mark.parametrize("first, second", [("one", "two"), ("./one", "./two")])
def test_unused_data_returns_only_with_no_adopt(shop, first, second):
    mark = deploy(shop, {"web": app(first + ":/db")})["mark"]
    deploy(shop, {"web": app(second + ":/db")}, "--no-adopt")
    assert first + " hides them" in stop(shop, {"web": app(first + ":/db")})
    assert mark in deploy(shop, {"web": app(first + ":/db")}, "--no-adopt")["found"]["/db"]


@pytest.mark.parametrize("before, after", [
    ({"web": app("files:/db")}, {"web": app("files:/db:ro")}),
    ({"web": app("files:/db")}, {"web": app("files:/db", "./conf/app.ini:/db/app.ini:ro")}),
    ({"web": app(image="example/volume")}, {"web": app(OWN, "files:/data", image="example/volume")}),
    ({"web": app(), "db": app(image="example/volume")}, {"web": app()}),
    ({"a": app("one:/db"), "b": app("one:/db", "two:/db/more")},
     {"c": app("one:/db"), "d": app("one:/db", "two:/db/more")})])
def test_change_that_hides_nothing_needs_no_option(shop, before, after):
    deploy(shop, before)
    shop.save(after, shop.more)
    shop.jaco("apply", "--no-wait")


@pytest.mark.parametrize("shop", [""], indirect=True)
def test_volume_that_another_deployment_has_taken_is_listed_as_in_use(shop):
    deploy(shop, {"web": app("files:/data")})
    shop.jaco("stop", "gen", "--wait")
    for name, old, new in (("jaco.yaml", "gen", "heir"),
                           ("compose.yaml", '"files": {}', '"files": {"external": true, "name": "jaco_gen_files"}')):
        path = pathlib.Path(shop.cluster.directory, name)
        path.write_text(path.read_text().replace(old, new))
    shop.jaco("apply", "--wait")
    said = refusal(shop, "delete", "gen", "--volumes", "--yes")
    assert "data of heir/web" in said and "again" not in said
    row, = json.loads(shop.jaco("volume", "list", "heir", "-o", "json"))
    assert (row["volume"], row["used_by"]) == ("jaco_gen_files", "heir-web-0")


def test_rollback_gets_its_directory_back_after_the_advised_move(site):  # noqa: F811
    site.more = "protect: true"
    mark = deploy(site, {"web": app("files:/files", "/srv/gen-absolute:/old")})["mark"]
    deploy(site, {"web": app("files:/files")}, "--no-adopt")
    site.jaco("promote", "gen/web", "--yes")
    site.cluster.settle(SETTLE_S, None)
    site.jaco(*refusal(site, "rollback", "gen").split("first run: jaco ")[1].split(), "--yes")
    site.cluster.settle(SETTLE_S, None)
    site.jaco("rollback", "gen", "--wait")
    found = [event for event in site.cluster.take_events() if event["event"] == "start"][-1]["found"]
    assert mark in found["/old"] and mark in found["/files"]


@pytest.mark.parametrize("source", ["./data", "/srv/data"])
def test_preview_reads_no_part_of_a_live_directory(gen, source):  # noqa: F811
    services = {"app": server(volumes=[source + ":/data"]), "web": server(volumes=[source + "/public:/data:ro"])}
    gen.save(services, "preview: {domain: preview.test}")
    assert "also mount it at /data/public" in gen.refuse("apply", "--preview", "pr")
    services["app"]["volumes"].append(source + "/public:/data/public")
    gen.save(services, "preview: {domain: preview.test}")
    gen.run("apply", "--preview", "pr", "--wait")
    (writer,), (reader,) = gen.running("app"), gen.running("web")
    place = reader["mounts"]["/data"]["source"]
    assert place == writer["mounts"]["/data/public"]["source"] and place.startswith("jaco_gen-pr_")


def test_reader_keeps_the_files_of_its_last_writer_as_advised(gen):  # noqa: F811
    reader = server(volumes=["./site:/data:ro"])
    gen.apply({"builder": server(volumes=["./site:/data"]), "web": reader})
    writer, = gen.running("builder")
    checkout = pathlib.Path(gen.cluster.directory, "site")
    checkout.mkdir()
    (checkout / "index.html").write_text("older")
    gen.save({"web": reader})
    assert "will stop" not in gen.cluster.jaco("diff", node=writer["node"])[2], "these are the node's own files"
    mount = re.search(r"To keep them, mount (\S+:ro)", gen.refuse("apply"))[1]
    gen.apply({"web": server(2, volumes=[mount])})
    assert writer["mark"] in gen.running("web")[0]["found"]["/data"]
