# SPDX-License-Identifier: Apache-2.0
"""jaco backup setup --protect-all in the simulator."""
import contextlib
import json
import pathlib
import re

import pytest

from generated_life import LOSS_S, NODES, SETTLE_S
from generated_shapes import app, postgres
from generated_simulator import Simulated
from test_protect import Application

WEB = {"web": app("files:/data")}


class Site(Application):
    def save(self, shape, more=""):
        super().save(shape, more)
        path = pathlib.Path(self.cluster.directory, "jaco.yaml")
        path.write_text(re.sub(r"routes: .*\nbackup: off\n", "", path.read_text()))

    def deploy(self, shape, more="", name="gen"):
        self.save(shape, more)
        output = self.jaco("apply", "--wait", *(("--name", name) if name != "gen" else ()))
        self.cluster.settle(SETTLE_S, None)
        return output

    def set_up(self, *words):
        return self.jaco("backup", "setup", "rest:http://storage.test/", "--recovery", self.cluster.home + "/keys",
                         *words)

    def saved(self, name="gen"):
        rows = json.loads(self.jaco("status", name, "--protection", "-o", "json"))
        return {row["data"] for row in rows if row.get("backup") not in (None, "none")}

    @contextlib.contextmanager
    def keeps_containers(self):
        self.cluster.take_events()
        yield
        self.cluster.settle(SETTLE_S, None)
        assert not [event for event in self.cluster.take_events() if event.get("env", {}).get("SERVICE")]


@pytest.fixture
def site():
    with contextlib.closing(Simulated()) as cluster:
        yield Site(cluster)


def test_one_command_protects_all_that_do_not_opt_out(site):
    site.deploy(WEB, "protect: false", "without")
    site.deploy(WEB, "backup: off", "off")
    site.deploy(WEB, name="blog")
    site.deploy({"web": app("files:/data", "./uploads:/uploads")})
    assert "Run: jaco backup setup REPOSITORY --protect-all" in site.jaco("status", "gen", "--protection")
    advice = re.search(r"the data of blog, gen has no backup. Run: jaco (.*)", site.set_up())
    site.cluster.settle(SETTLE_S, None)
    assert not site.saved()
    with site.keeps_containers():
        said = site.jaco(*advice[1].split())
    assert re.findall(r"(\w+) is protected", said) == ["blog", "gen"]
    assert re.findall(r"(\w+) is unchanged", said) == ["off", "without"]
    assert site.saved() == {"files", "./uploads"} and site.saved("blog") == {"files"}
    assert not site.saved("off") and not site.saved("without")
    assert site.rows()["files"]["standby"] in NODES
    assert "up to date" in site.jaco("apply")
    assert "continued by revision 2" in site.jaco("history", "gen") and "every night" not in said
    site.jaco("backup", "run")


def test_path_without_a_backup_is_not_called_protected_and_is_named_last(site):
    site.deploy({"web": app("/srv/public:/public:ro")})
    said = site.set_up("--protect-all")
    assert "gen is not protected" in said
    assert said.splitlines()[-2].startswith("/srv/public has no backup")


def test_two_servers_are_one_note_for_all_standbys(site):
    site.deploy(WEB, "protect: true")
    site.deploy(WEB, "protect: true", "blog")
    site.cluster.power("n3", False)
    site.cluster.settle(LOSS_S, None)
    site.jaco("node", "remove", "n3", "--force")
    site.cluster.settle(LOSS_S, None)
    report = json.loads(site.jaco("status", "-o", "json"))
    assert [row["name"] for row in report["conditions"] if row.get("code") == "standby_fragile"] == [
        "blog/web", "gen/web"]
    notes = [note for note in report["notes"] if "either server" in note]
    assert len(notes) == 1 and "blog/web, gen/web" in notes[0]


def test_storage_inside_the_cluster_is_refused(site):
    words = "backup", "setup", "rest:http://n2:8000/", "--recovery", site.cluster.home + "/keys"
    status, _, errors = site.cluster.jaco(*words)
    assert status != 0 and "part of the cluster (n2)" in errors and "jaco-backup" not in site.jaco("get", "deployments")
    site.jaco(*words, "--yes")


def test_later_deployment_is_protected_also_after_a_plain_setup(site):
    site.set_up("--protect-all")
    site.jaco("backup", "setup", "rest:http://other.test/", "--recovery", site.cluster.home + "/other")
    assert "The cluster protects gen by default" in site.deploy(WEB)
    assert site.saved() == {"files"} and "up to date" in site.jaco("apply")
    site.deploy(WEB, "protect: false")
    assert not site.saved()


def test_backup_key_does_not_end_the_default_by_accident(site):
    site.set_up("--protect-all")
    site.deploy(WEB)
    site.save(WEB, "backup: {volumes: [files]}")
    status, _, errors = site.cluster.jaco("apply")
    assert status != 0 and "add protect: true" in errors and site.rows()["files"]["standby"]
    site.save(WEB, "backup: {volumes: [files]}\nprotect: false")
    site.jaco("apply", "--dry-run")
    site.save(WEB, "backup: {volumes: [files]}\nprotect: true")
    assert "add protect: true" not in site.cluster.jaco("apply", "--wait")[2] and site.rows()["files"]["standby"]


def test_preview_is_not_protected(site):
    site.set_up("--protect-all")
    site.deploy(WEB, "preview: {domain: preview.localhost}")
    site.jaco("apply", "--preview", "one")
    site.cluster.settle(SETTLE_S, None)
    assert re.findall(r"(\S+) is protected", site.jaco("backup", "setup", "--protect-all")) == ["gen"]


@pytest.mark.parametrize("shape, data", [
    ({"web": app("/srv/files:/data")}, {"/srv/files"}),
    ({"web": app("files:/data"), "db": postgres()}, {"files", "pg"}),
    ({"web": app("files:/data", image="example/volume")}, None)])
def test_rollback_and_apply_keep_it(site, shape, data):
    site.deploy(shape)
    site.deploy({**shape, "more": app()})
    with site.keeps_containers():
        site.set_up("--protect-all")
    saved = site.saved()
    assert saved == data if data else len(saved) == 2
    with site.keeps_containers():
        assert "up to date" in site.jaco("apply")
    site.jaco("rollback", "gen")
    site.cluster.settle(SETTLE_S, None)
    assert "gen/more" not in site.jaco("status", "gen") and site.saved() == saved


def test_secrets_variables_and_own_networks_survive(site):
    site.save({"web": {**app("files:/data"), "networks": ["own"], "secrets": ["key"], "labels": {"a": "${A:-x}"}}})
    path = pathlib.Path(site.cluster.directory, "compose.yaml")
    path.with_name("key").write_text("secret")
    path.write_text(json.dumps({**json.loads(path.read_text()), "networks": {"own": {}},
                                "secrets": {"key": {"file": "./key"}}}))
    site.jaco("apply", "--wait")
    site.jaco("env", "set", "gen", "A=y")
    site.cluster.settle(SETTLE_S, None)
    with site.keeps_containers():
        site.set_up("--protect-all")
        site.jaco("backup", "run", "gen")
        assert "up to date" in site.jaco("apply")


@pytest.mark.parametrize("more, note", [
    ({"db": postgres(), "drill-db": app()}, "needs the name drill-db"),
    ({"other": app("v" * 60 + ":/data")}, "its name is too long")])
def test_name_that_leaves_no_room_for_a_job_costs_only_that_backup(site, more, note):
    site.save({**WEB, **more})
    site.jaco("apply")
    site.jaco("stop", "gen")        # the simulator ends every container with the name of such a job
    site.cluster.settle(SETTLE_S, None)
    said = site.set_up("--protect-all")
    assert note in said and "gen is only partly protected" in said and site.saved() == {"files"}
    site.jaco("diff")
    site.save({**WEB, **more}, "protect: true")
    assert site.cluster.jaco("diff")[0] != 0


def test_restored_copy_is_not_protected(site):
    site.deploy(WEB)
    site.set_up("--protect-all")
    site.jaco("backup", "run", "gen")
    site.jaco("backup", "restore", "gen/files", "--as", "copy")
    site.cluster.settle(SETTLE_S, None)
    assert site.saved() == {"files"} and not site.saved("copy")


def test_git_push_keeps_it(site):
    hooks = pathlib.Path(site.cluster.home, "hooks")
    hooks.mkdir()
    (hooks / "mounts").symlink_to("/bin/true")      # no committed file is mounted
    site.deploy(WEB)
    site.set_up("--protect-all")
    site.cluster.ask("env", "JACO_REPOSITORY", site.cluster.home)
    assert "up to date" in site.jaco("apply") and site.saved() == {"files"}


def test_it_ends_with_the_next_apply_after_it_is_turned_off(site):
    site.deploy({"web": {**app("files:/data"), "labels": {"a": "${A:-x}"}}})
    site.set_up("--protect-all")
    assert "until its next apply" in site.jaco("backup", "setup", "--no-protect-all")
    site.jaco("env", "set", "gen", "A=y")
    site.cluster.settle(SETTLE_S, None)
    assert site.saved() == {"files"}
    assert "backup" in site.jaco("apply", "--wait")
    site.cluster.settle(SETTLE_S, None)
    assert not site.saved()


def test_stopped_deployment_stays_stopped(site):
    site.deploy(WEB)
    site.jaco("stop", "gen")
    site.cluster.settle(SETTLE_S, None)
    with site.keeps_containers():
        assert "gen is protected" in site.set_up("--protect-all")


def test_deployment_on_a_lost_server_is_named_and_protected_later(site):
    site.set_up()
    site.deploy(WEB, "services: [{name: web, placement: hosts, hosts: [n3]}]")
    site.deploy({"web": app("files:/data")}, "services: [{name: web, placement: hosts, hosts: [n1]}]", "blog")
    site.cluster.power("n3", False)
    site.cluster.settle(LOSS_S, None)
    status, output, errors = site.cluster.jaco("backup", "setup", "--protect-all")
    assert "blog is protected" in output
    assert status != 0 and "not protected yet: gen" in errors
    site.cluster.power("n3", True)
    site.cluster.settle(LOSS_S, None)
    assert site.saved() == {"files"}


def test_third_server_adds_standbys(site):
    site.cluster.power("n3", False)
    site.cluster.settle(SETTLE_S, None)
    site.jaco("node", "remove", "n3", "--force")
    site.deploy(WEB)
    site.set_up("--protect-all")
    assert site.rows()["files"].get("standby") not in NODES
    with site.keeps_containers():
        site.cluster.install("n3")
        site.cluster.power("n3", True)
    assert site.rows()["files"]["standby"] in NODES and "up to date" in site.jaco("apply")


@pytest.mark.parametrize("words, error", [
    ((), "the storage is missing"), (("--protect-all",), "jaco backup setup REPOSITORY --protect-all"),
    (("--protect-all", "--no-protect-all"), "together"), (("--protect-all", "--append-only"), "needs a REPOSITORY")])
def test_mistakes_are_refused(site, words, error):
    status, _, errors = site.cluster.jaco("backup", "setup", *words)
    assert status != 0 and error in errors
