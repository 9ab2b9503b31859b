# SPDX-License-Identifier: Apache-2.0
"""An update is backed up first, and `jaco rollback --with-data` returns code and data to that moment."""
import datetime
import json
import pathlib
import re
import shlex

import pytest

from generated_deployment import Deployment, server
from test_hourly import site  # noqa: F401 - the fixture

PROTECT = ("protect: true\nbackup: {drill: off, schedule: '0 0 29 2 *'}\n"
           "routes: [{domain: web.localhost, service: web, port: 80}]\n")
PATHS = "/data", "/pages"
PAGE = (pathlib.Path(__file__).parents[2] / "man/jaco-deploy.7").read_text()
EXAMPLE = re.search(r"UNDO AN UPDATE THAT HAS CONVERTED DATA\n.*\n. jaco (.*)", PAGE)[1]
BACK = *EXAMPLE.replace("shop", "gen").split(), "--yes", "--wait"


@pytest.fixture
def gen(site):
    """The cluster has a storage."""
    return Deployment(site.cluster)


def release(number, role="server", image="example/app:%d", **environment):
    web = server(number, role, image=image % number, volumes=["files:/data", "./pages:/pages"])
    web["environment"].update(environment)
    return {"web": web, "other": server(volumes=["notes:/data"])}


def read(gen, service="web"):
    """The marks in the data of @service, which then adds one."""
    gen.settle()
    gen.cluster.write()
    found = gen.events("write", service)[-1]["found"]
    return {(path, mark) for path in PATHS for mark in found.get(path, ())}


def install(gen, **keys):
    """Release 1, with a backup.  Returns its data."""
    gen.apply(release(1, **keys), PROTECT)
    before = read(gen)
    for part in "files", "pages", "notes":
        gen.run("rpc", "job.run", json.dumps({"deployment": "gen", "service": "backup-" + part}))
    gen.settle()
    return before


def update(gen):
    """Returns the data of release 1, of which only the update makes a complete backup, and what release 2 adds."""
    install(gen)
    read(gen)
    before = read(gen)
    gen.apply(release(2), PROTECT)
    saved = read(gen)
    return before, read(gen) - saved


def follow(gen, said):
    command = re.findall(r"jaco (rollback [^`\n]*--with-data)", said)[-1]
    return gen.run(*shlex.split(command), "--yes", "--wait")


def get_revision(gen):
    return gen.get("get", "deployment", "gen")["revision"]


def submit(gen):
    """As a command that is killed after its request."""
    plan = json.loads(gen.run("rpc", "deploy.rollback_data", '{"deployment": "gen"}'))
    for part in plan["parts"]:
        part["snapshot"] = gen.get("backup", "list", "gen/" + part["name"])[0]["id"]
    request = {"deployment": "gen", "parts": plan["parts"], "current": plan["current"]}
    return json.loads(gen.run("rpc", "deploy.rollback_data", json.dumps(request)))


def test_code_and_data_return_together_and_come_back(gen):
    before, later = update(gen)
    notes = read(gen, "other")
    gen.cluster.take_events()
    said = gen.run(*BACK)
    assert "gen/files returns to" in said and "gen/pages returns to" in said and "gen/notes stays" in said
    found = read(gen)
    assert [start["env"]["RELEASE"] for start in gen.events("start", "web")] == ["1"]
    assert before <= found and not later & found and notes <= read(gen, "other")
    assert "nothing to roll back" in gen.run(*BACK) and get_revision(gen) == 3

    old = read(gen) - found
    said = follow(gen, said)
    found = read(gen)
    assert "the kept data" in said and gen.releases("web") == [2] and later <= found and not old & found
    follow(gen, said)
    assert old <= read(gen) and gen.releases("web") == [1]


def test_data_follows_a_plain_rollback(gen):
    before, later = update(gen)
    follow(gen, gen.run("rollback", "gen", "--wait"))
    found = read(gen)
    assert before <= found and not later & found and gen.releases("web") == [1]
    gen.run("rollback", "gen", "--to", "2", "--with-data", "--yes", "--wait")
    assert later <= read(gen) and gen.releases("web") == [2]


def test_data_follows_an_automatic_rollback(gen):
    install(gen)
    overlay = PROTECT + "services: [{name: web, rollout: {on_failure: rollback}}]\n"
    assert "revision 2 was rolled back" in gen.apply(release(2, "crash"), overlay, status=1)
    later = read(gen)
    later = read(gen) - later
    assert "returned to revision 1" in gen.run(*BACK)
    assert later and not later & read(gen)


def test_paused_release_is_taken_back_with_its_data_as_advised(gen):
    before = install(gen)
    assert "--to 1 --with-data" in gen.apply(release(2, "crash"), PROTECT, status=1)
    assert gen.rollouts()["web"] == "paused"
    follow(gen, gen.cluster.jaco("explain", "gen")[1])
    assert before <= read(gen) and gen.releases("web") == [1]
    for part in "files", "pages":
        gen.run("loss", "dismiss", "gen/" + part)
    assert gen.get("explain", "gen")["well"]


def test_advice_names_the_loss_that_the_question_names(gen):
    """A built image is not backed up first, so the loss begins long before its release."""
    def find_time(pattern, said):
        return datetime.datetime.fromisoformat(re.search(pattern + r" (\S+ \S+) UTC", said)[1])
    gen.cluster.ask("env", "TZ", "UTC")
    install(gen, image="jaco.local/gen/web:%d")
    gen.cluster.settle(1200, None)
    gen.apply(release(2, "crash", image="jaco.local/gen/web:%d"), PROTECT, status=1)
    said = " ".join(gen.cluster.jaco("explain", "gen")[1].split())
    assert gen.advice("gen")[0] == "jaco rollback gen --to 1" and re.search(r"UTC, 2\dm before the release", said)
    early = find_time("returns to", follow(gen, said)) - find_time("gives up the writes since", said)
    assert 0 <= early.total_seconds() < 10


def test_version_in_a_variable_returns_with_the_data(gen):
    services = release(1)
    services["web"]["image"] = "example/app:${TAG:-1}"
    gen.apply(services, PROTECT)
    gen.run("env", "set", "gen", "TAG=2", "--wait")
    assert "TAG has the value of revision 1 again" in gen.run(*BACK)
    assert [one["image"] for one in gen.replicas("gen/web")] == ["example/app:1"]


def test_restore_since_the_backup_is_not_undone(gen):
    install(gen)
    backup = gen.get("backup", "list", "gen/files")[0]["id"]
    gen.run("backup", "restore", "gen/files", "--id", backup, "--yes", "--wait")
    gen.cluster.ask("backups", 1, 2)
    gen.apply(release(2), PROTECT)
    data = read(gen)
    assert "that would undo the restore of gen/files" in gen.refuse(*BACK)
    assert data <= read(gen) and gen.releases("web") == [2]


def test_data_stays_if_the_old_image_is_gone(gen):
    gen.apply(release(1, image="registry.test/dropped:%d"), PROTECT)
    gen.cluster.move_tags()
    gen.apply(release(2), PROTECT)
    for node in gen.get("node", "list"):
        gen.cluster.ask("prune", node["host"])
    assert "no node has the image registry.test/dropped:1 of revision 1" in gen.refuse(*BACK)
    assert gen.releases("web") == [2]


def test_nothing_changes_without_an_answer_or_a_backup(gen):
    gen.cluster.ask("backups", 1, 2)
    update(gen)
    assert "has no backup from before the release" in gen.refuse(*BACK)
    gen.cluster.ask("backups", 0, 2)
    gen.apply(release(1), PROTECT)
    gen.apply(release(2), PROTECT)
    running = gen.running("web")
    assert "add --yes" in gen.refuse("rollback", "gen", "--with-data")
    gen.settle()
    assert gen.running("web") == running


def test_cluster_completes_the_rollback_alone(gen):
    before, later = update(gen)
    submit(gen)
    assert "returns to" not in gen.run(*BACK), "the command follows the same operations"
    assert not later & read(gen) and gen.releases("web") == [1] and get_revision(gen) == 3


@pytest.mark.parametrize("fault", ["cancel", "apply"])
def test_one_failure_leaves_everything_as_it_is(gen, fault):
    before, later = update(gen)
    gen.cluster.ask("backups", 0, 20)
    part = submit(gen)["parts"][-1]
    if fault == "cancel":
        gen.run("backup", "restore", "gen/" + part["name"], "--cancel")
    else:
        gen.save(release(2, NOTE="x"), PROTECT)
        gen.run("apply")
    assert later <= read(gen) and gen.releases("web") == [2] and get_revision(gen) == 2 + (fault == "apply")
    gen.run(*BACK, "--to", "1")
    assert not later & read(gen)


def test_old_release_that_fails_does_not_bring_the_new_one_back(gen):
    """It starts on empty volumes, but not on those that it has written to."""
    overlay = PROTECT + "services: [{name: web, rollout: {on_failure: rollback}}]\n"
    for services in release(1, BAD_MARK=1), release(2):
        gen.apply({"web": services["web"]}, overlay)
    gen.cluster.take_events()
    assert "exited with status 1" in gen.refuse(*BACK)
    gen.cluster.settle(600, None)
    assert {start["env"]["RELEASE"] for start in gen.events("start", "web")} == {"1"} and get_revision(gen) == 3


@pytest.mark.parametrize("image, parts", [("example/app:%d", ["db", "files", "pages"]),
                                          ("jaco.local/gen/web:%d", ["db"])])
def test_uploads_return_with_a_pulled_image_and_stay_with_a_built_one(gen, image, parts):
    database = {"db": server(image="postgres:17", volumes=["db:/var/lib/postgresql/data"])}
    for number in 1, 2:
        gen.save({**release(number, image=image, ONLY_LOGS=1), **database}, PROTECT)
        said = gen.run("apply")     # no time passes: the simulator has no model of the log
    assert ("backed up first: db, files, pages\n" in said) == ("files" in parts)
    plan = json.loads(gen.run("rpc", "deploy.rollback_data", '{"deployment": "gen", "to": 1}'))
    assert sorted(part["name"] for part in plan["parts"]) == parts


def test_release_without_a_new_image_has_no_data_to_return(gen):
    install(gen)
    gen.apply(release(1, NOTE="x"), PROTECT)
    assert "without --with-data" in gen.refuse(*BACK)


def test_lost_server_fails_the_rollback_of_all_parts(gen):
    before, later = update(gen)
    gen.cluster.ask("backups", 0, 20)
    node, = gen.nodes("web")
    submit(gen)
    gen.cluster.power(node, False)
    gen.cluster.settle(400, None)
    assert later <= read(gen) and gen.releases("web")[-1] == 2 and get_revision(gen) == 2


def test_tag_that_has_moved_is_backed_up_and_taken_back(gen):
    services = release(1, image="registry.test/app:%d")
    install(gen, image="registry.test/app:%d")
    version = gen.running("web")[0]["version"]
    gen.cluster.move_tags()
    gen.save({**services, "other": {**services["other"], "pull_policy": "never"}}, PROTECT)
    assert "backed up first: files, pages\n" in gen.run("apply", "--pull", "--wait")
    assert gen.running("web")[0]["version"] != version
    gen.run(*BACK)
    assert gen.running("web")[0]["version"] == version


def test_only_a_new_pulled_image_is_backed_up_first(gen):
    install(gen)
    gen.save(release(1, NOTE="x"), PROTECT)
    assert "backed up first" not in gen.run("apply", "--wait")
    gen.save(release(2), PROTECT)
    assert "backed up first: files, pages" in gen.run("apply", "--dry-run")
    said = gen.run("apply", "--wait")
    assert "backing up files, pages" in said and "warning" not in said
    times = {one["name"]: one["job"].get("update") for one in gen.get("get", "deployment", "gen")["services"]
             if "job" in one}
    assert times["backup-files"] and times["backup-files"] == times["backup-pages"] and not times["backup-notes"]
    assert "backed up first" not in gen.run("rollback", "gen", "--wait")


@pytest.mark.parametrize("status, takes, why", [(1, 2, ""), (0, 200, "it took longer than a minute")])
def test_release_continues_without_its_backup(gen, status, takes, why):
    install(gen)
    gen.cluster.ask("backups", status, takes)
    said = gen.apply(release(2), PROTECT)
    assert "without a new backup of gen/files: " + why in said and "Its latest backup is" in said
    assert gen.releases("web") == [2]


def test_backup_that_would_overlap_an_update_is_ended_and_repeated(gen):
    install(gen)
    gen.cluster.ask("backups", 0, 3600)
    gen.run("rpc", "job.run", '{"deployment": "gen", "service": "backup-files"}')
    gen.cluster.settle(30, None)
    gen.cluster.ask("backups", 0, 2)
    gen.apply(release(2), PROTECT)
    runs = gen.get("job", "history", "gen/backup-files")
    assert [run["state"] for run in runs] == ["succeeded", "succeeded", "stopped", "succeeded"]


def test_first_update_after_a_rollback_with_data_is_backed_up(gen):
    update(gen)
    gen.run(*BACK)
    gen.settle()
    assert "warning" not in gen.apply(release(3), PROTECT)


@pytest.mark.parametrize("role", ["crash", "server"])
def test_rollback_that_fails_on_converted_data_is_not_followed_by_an_older_one(gen, role):
    gen.apply(release(1, NOTE="older"), PROTECT)
    before = install(gen, CONVERTS="/data")
    gen.apply(release(2, role, CONVERTS="/data", MODE="loopback"), PROTECT, status=1)
    gen.refuse("rollback", "gen", "--to", "2", "--wait")
    gen.settle()
    advice = [command for command in gen.advice("gen") if "rollback" in command]
    assert advice == ["jaco rollback gen --to 2 --with-data"]
    follow(gen, advice[0])
    assert before <= read(gen) and gen.releases("web") == [1]


@pytest.mark.parametrize("has_backups", [True, False])
def test_automatic_rollback_onto_converted_data_is_not_followed_by_an_older_one(gen, has_backups):
    """Beside another writer, the conversion does not count as a migration."""
    def shared(number, role="server", **keys):
        web = release(number, role, CONVERTS="/data", **keys)["web"]
        return {"web": {**web, "volumes": ["files:/data"]}, "other": server(volumes=["files:/data"])}
    overlay = PROTECT if has_backups else PROTECT[PROTECT.index("routes"):]
    gen.apply(shared(1, NOTE="older"), overlay)
    gen.apply(shared(1), overlay)
    before = read(gen)
    gen.apply(shared(2, "crash"), overlay, status=1)
    advice = [one for one in gen.advice("gen", "if revision 3 has converted the data") if "rollback" in one]
    assert advice == ["jaco rollback gen --to 2 --with-data"] * has_backups
    if has_backups:
        assert "gives up the writes since" in gen.run("explain", "gen")
        follow(gen, advice[0])
    else:
        gen.apply(shared(2), overlay)
    assert before <= read(gen) and gen.releases("web") == [1 if has_backups else 2]


@pytest.mark.parametrize("served_s, is_suspect", [(0, True), (900, False)])
def test_restored_release_that_has_served_for_long_is_not_blamed(gen, served_s, is_suspect):
    """It crashes on a node that it has not run on before."""
    def web(number, role="server"):
        service = server(number, role)
        service["environment"]["BAD_NODE"] = "n3"
        return {"web": service}
    gen.run("node", "cordon", "n3")
    gen.apply(web(1))
    gen.apply(web(2))
    gen.cluster.settle(served_s, None)
    gen.apply(web(3, "crash"), status=1)
    gen.run("node", "uncordon", "n3")
    for node in "n1", "n2":
        gen.run("node", "cordon", node)
    gen.cluster.power(gen.nodes("web")[0], False)
    gen.settle()
    assert ("jaco rollback gen --to 1" in gen.advice("gen/web", "exited with status 1")) == is_suspect


def test_rollback_that_has_failed_is_advised_only_with_its_data(gen):
    before = install(gen, CONVERTS="/data")
    gen.apply(release(2, CONVERTS="/data", MODE="errors"), PROTECT)
    gen.cluster.set_visitors(True)
    gen.settle()
    gen.refuse("rollback", "gen", "--to", "1", "--wait")
    gen.settle()
    advice = gen.advice("gen", "if revision 2 is the cause")
    assert advice[-2:] == ["jaco apply", "jaco rollback gen --to 1 --with-data"]
    follow(gen, advice[-1])
    assert before <= read(gen) and gen.releases("web") == [1]
