# SPDX-License-Identifier: Apache-2.0
"""Services stay with their data when names change, and stop while it moves."""
import json
import pathlib

from generated_deployment import server
from test_replaced_data import deploy, gen, marks  # noqa: F401 - the fixture


def load_n1(gen):
    """From now on, placement prefers another node."""
    gen.save({"idle": server(deploy={"replicas": 3, "placement": {"constraints": ["node.hostname == n1"]}})})
    gen.run("apply", "--name", "ballast", "--wait")


def test_directory_stays_on_the_node_that_applies_it(gen):
    load_n1(gen)
    data = pathlib.Path(gen.cluster.directory, "data")
    data.mkdir()
    (data / "rows").write_text("from docker compose")
    gen.cluster.put_files("n1", str(data))
    gen.save({"nginx": server(volumes=["./data:/data:ro"]), "php": server(volumes=["./data:/data"])})
    status, _, errors = gen.cluster.jaco("apply", "--wait", node="n1")
    assert status == 0 and "not sent" not in errors, errors
    assert gen.nodes("nginx") == gen.nodes("php") == ["n1"]


def test_directory_keeps_its_node_through_rename_and_delete(gen):
    load_n1(gen)
    before = deploy(gen, "directory")
    for is_deleted in False, True:
        if is_deleted:
            gen.run("delete", "gen", "--yes", "--wait")
        gen.apply({"new": server(volumes=["./data:/data"])})
        assert gen.nodes("new") == ["n1"] and before <= marks(gen, "new")


def test_move_also_stops_a_service_that_mounts_the_parent_of_the_directory(gen):
    deploy(gen, "directory", more={"app": server(volumes=[gen.cluster.directory + ":/app"])})
    gen.run("volume", "move", "gen/./data", "n2")
    gen.settle()
    assert len(gen.events("exit", "app")) == len(gen.running("app")) == 1


def keeper(*mounts):
    """A service that writes to all of its mounts."""
    service = server(volumes=list(mounts))
    service["environment"]["ALL_IS_DATA"] = 1
    return service


def describe(gen, *mounts):
    gen.save({"web": keeper(*mounts)})


def plan(gen, *options):
    """Applies the files.  Returns the effects in the plan, by object."""
    answer = gen.get("apply", "--wait", *options)
    return {change["object"]: change.get("effect") for change in answer.get("changes", ())}


def read(gen):
    """The marks of web, by target."""
    marks(gen, "web")
    return {target: set(found) for target, found in gen.events("write", "web")[-1]["found"].items()
            if not target.startswith("/etc/")}


def has_all(gen, before):
    now = read(gen)
    return all(before[target] <= now[target] for target in before)


def rename(gen):
    """The service, its directory and its volume get new names.  Returns their marks."""
    load_n1(gen)
    gen.save({"app": keeper("./data:/data", "db:/db")})
    for node in "n2", "n3":
        gen.run("node", "cordon", node)
    gen.run("apply", "--wait")
    for node in "n2", "n3":
        gen.run("node", "uncordon", node)
    gen.settle()
    describe(gen, "./data-shop:/data", "store:/db")
    return dict.fromkeys(("/data", "/db"), {gen.running("app")[0]["mark"]})


def test_apply_stops_before_a_changed_name_leaves_data_behind(gen):
    before, directory = rename(gen), gen.cluster.directory + "/data"
    assert "run jaco apply --adopt" in gen.run("diff")
    assert "cannot be used together" in gen.run("apply", "--adopt", "--no-adopt", status=65)
    assert [(one["place"], one["node"]) for one in gen.get("diff")["left"]] == [
        (directory, "n1"), ("jaco_gen_db", "n1")]
    said = gen.run("apply", status=65)
    assert all(word in said for word in (directory + " on n1", "jaco_gen_db", "--adopt", "--no-adopt")), said
    assert len(gen.get("history", "gen")) == 1

    effects = plan(gen, "--adopt")
    assert effects["volume store"] == "data, exists on n1" and effects["volume db"] == "its data is now volume store"
    assert has_all(gen, before) and gen.nodes("web") == ["n1"] and plan(gen) == {}
    describe(gen, "./data-shop/part:/data/part", "store:/db")
    assert "starts empty unless it exists in %s/part" % directory in gen.run("diff")
    describe(gen, "./data-shop:/data", "/db")
    assert "an empty anonymous volume at /db" in gen.run("apply", "--adopt", status=65)

    # the old name still means that volume, and another target loses nothing
    describe(gen, "./data-shop:/data", "store:/store", "db:/other")
    assert "left" not in gen.get("diff") and "the same as volume store" in json.dumps(gen.get("diff"))


def test_adopted_data_outlasts_its_replacement_and_a_deletion(gen):
    before = rename(gen)
    plan(gen, "--adopt")
    describe(gen, "./data-shop:/data", "fresh:/db/18")     # the old files would be too deep
    assert "jaco cp" in gen.run("apply", "--adopt", status=65)
    describe(gen, "./data-shop:/data", "./db:/db")
    assert "jaco stop gen" in gen.run("apply", "--adopt", status=65)
    assert plan(gen, "--no-adopt")["volume store"] == "its data is kept on n1, unused"
    assert not before["/db"] & read(gen)["/db"]
    gen.run("rollback", "gen", "--wait")
    assert has_all(gen, before)

    gen.run("delete", "gen", "--yes", "--wait")
    describe(gen, "./data-shop:/data", "store:/db", "/more")
    plan(gen)
    assert has_all(gen, before)
    before = read(gen)
    describe(gen, "./data-shop:/data", "store:/db", "./more:/more")
    assert "its data in the anonymous volume at /more" in gen.run("apply", "--adopt", status=65)
    describe(gen, "./data-shop:/data", "store:/db", "more:/more")
    assert "taken over from the anonymous volume" in plan(gen)["volume more"]
    assert before["/more"] and has_all(gen, before)
