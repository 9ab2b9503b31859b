# SPDX-License-Identifier: Apache-2.0
"""A service runs and moves only where it finds its devices, paths and volumes."""
import json
import pathlib

import pytest

from generated_life import LOSS_S, NODES, SETTLE_S
from generated_shapes import app, postgres
from test_protect import application  # noqa: F401 - the fixture

STICK, SETTINGS = "/dev/ttyUSB0", "/etc/ntfy"
NEEDY = {STICK: {"web": app("files:/data", devices=[STICK])},
         SETTINGS: {"web": app("files:/data", SETTINGS + ":/config:ro")}}
STANDBY = "services: [{name: web, standby: true, failover: reschedule}]"


@pytest.fixture
def site(application):  # noqa: F811
    return application


def refusal(site, *words):
    status, output, errors = site.cluster.jaco(*words)
    assert status != 0, output
    return errors


def declare_files(site, **keys):
    path = pathlib.Path(site.cluster.directory, "compose.yaml")
    path.write_text(path.read_text().replace('"files": {}', '"files": ' + json.dumps(keys)))


def alarms(site):
    rows = json.loads(site.jaco("status", "-o", "json")).get("conditions", ())
    return {row["code"] for row in rows if row["is_fault"]}


@pytest.mark.parametrize("path", NEEDY)
@pytest.mark.parametrize("home, spare", [("n1", "n3"), ("n3", "n2")])
def test_service_and_its_standby_go_to_the_nodes_that_have_the_path(site, path, home, spare):
    site.cluster.put_files(home, path)
    assert "not covered" in site.apply(NEEDY[path])
    row = site.rows()["files"]
    assert site.node_of("web") == home and "standby" not in row and path in row["note"]
    assert alarms(site) == {"standby_missing"}
    assert path in refusal(site, "volume", "move", "gen/files", spare)
    site.cluster.put_files(spare, path)
    site.wait(SETTLE_S)
    assert not alarms(site) and not site.lose(home) and site.node_of("web") == spare


def test_standby_false_ends_the_alarm_about_a_device_of_one_node(site):
    site.cluster.put_files("n2", STICK)
    site.apply(NEEDY[STICK])
    assert "standby: false" in site.jaco("status")
    site.apply(NEEDY[STICK], "protect: true\nservices: [{name: web, standby: false}]")
    assert not alarms(site)


@pytest.mark.parametrize("nodes", [(), NODES])
def test_path_that_all_nodes_or_none_have_ties_nothing(site, nodes):
    for node in nodes:
        site.cluster.put_files(node, SETTINGS)
    site.apply(NEEDY[SETTINGS])
    assert not site.lose(site.node_of("web"))


@pytest.mark.parametrize("mount, nodes", [("/etc/timezone:/etc/timezone:ro", ["n1"]), ("/var/log/app:/app/logs", []),
                                          ("/srv/conf:/etc/app", NODES)])
def test_time_zone_logs_and_settings_of_every_node_delay_no_takeover(site, mount, nodes):
    for node in nodes:
        site.cluster.put_files(node, mount.split(":")[0])
    site.disposable.add("/srv/conf")
    site.apply({"web": app("files:/data", mount)}, STANDBY)
    assert not site.lose(site.node_of("web"))


def test_service_that_shares_new_data_goes_to_the_node_of_the_device(site):
    site.cluster.put_files("n2", STICK)
    site.apply({"api": app("files:/data"), **NEEDY[STICK]}, "")
    assert site.node_of("api") == site.node_of("web") == "n2"


@pytest.mark.parametrize("node", NODES)
def test_printed_moves_gather_two_volumes_at_a_new_device(site, node):
    site.apply({"api": app("files:/data"), "web": app("more:/data")}, "")
    site.cluster.put_files(node, STICK)
    site.save({**site.shape, "mail": app("files:/data", "more:/more", devices=[STICK])}, "")
    for _ in range(2):
        errors = site.cluster.jaco("apply", "--dry-run")[2]
        if "first run: jaco " in errors:
            site.jaco(*errors.partition("first run: jaco ")[2].splitlines()[0].split())
    site.apply(site.shape, "")
    assert site.node_of("mail") == node


def test_device_that_no_node_has_fails_the_apply_at_once_until_it_is_plugged_in(site):
    site.save(NEEDY[STICK], "")
    site.wait(1)
    began = site.cluster.now
    assert "no node has device " + STICK in refusal(site, "apply", "--wait")
    assert site.cluster.now - began < 7
    site.cluster.put_files("n3", STICK)
    site.apply(NEEDY[STICK], "")
    assert site.node_of("web") == "n3"


def test_external_volume_that_no_node_has_fails_the_apply(site):
    site.save({"web": app("files:/data")}, "")
    declare_files(site, external=True)
    assert "no node has external volume files" in refusal(site, "apply", "--wait")


def test_release_with_a_missing_device_leaves_the_old_container_running(site):
    site.apply({"web": app("files:/data")}, "")
    containers, began = dict(site.running), site.cluster.now
    site.save(NEEDY[STICK], "")
    assert "lacks device " + STICK in refusal(site, "apply", "--wait")
    assert site.cluster.now - began < 10
    site.wait(SETTLE_S)
    assert site.running == containers


@pytest.mark.parametrize("node", NODES)
def test_service_without_data_follows_a_new_device_and_blocks_the_drain(site, node):
    site.apply({"web": app()}, "")
    site.cluster.put_files(node, STICK)
    site.apply({"web": app(devices=[STICK])}, "")
    assert site.node_of("web") == node
    assert "no other node has device " + STICK in refusal(site, "node", "drain", node)


@pytest.mark.parametrize("path", NEEDY)
def test_new_path_of_another_node_prints_the_move_of_the_data(site, path):
    site.apply({"web": app("files:/data")}, "")
    node = min(set(NODES) - {site.node_of("web")})
    site.cluster.put_files(node, path)
    site.save(NEEDY[path], "")
    site.jaco(*refusal(site, "apply").split("first run: jaco ")[1].split())
    site.apply(NEEDY[path], "")
    assert site.node_of("web") == node


def test_bound_volume_waits_for_the_disk_of_its_directory(site):
    site.cluster.put_files("n2", "/srv/bound")
    site.save({"web": app("files:/data")}, "")
    declare_files(site, driver_opts={"type": "none", "o": "bind", "device": "/srv/bound"})
    site.jaco("apply", "--wait")
    site.wait(SETTLE_S)
    site.cluster.power("n2", False)
    site.cluster.unmount("n2", "directories")
    site.cluster.power("n2", True)
    site.wait(SETTLE_S)
    assert not site.running and "data_missing" in alarms(site)
    site.cluster.power("n2", False)
    site.cluster.mount("n2")
    site.cluster.power("n2", True)
    site.wait(SETTLE_S)
    site.jaco("volume", "move", "gen/files", "n3")
    site.wait(SETTLE_S)
    assert site.node_of("web") == "n3" and not alarms(site)


def test_plan_warns_that_an_existing_volume_ignores_a_new_device(site):
    site.apply({"web": app("files:/data")}, "")
    declare_files(site, driver_opts={"type": "none", "o": "bind", "device": "/srv/bound"})
    assert "ignores the change of driver_opts.device" in site.cluster.jaco("apply", "--dry-run")[2]


def test_copy_may_not_write_to_the_bound_directory_of_its_original(site):
    site.cluster.put_files("n2", "/srv/bound")
    site.save({"web": app("files:/data")}, "")
    declare_files(site, driver_opts={"type": "none", "o": "bind", "device": "/srv/bound"})
    site.jaco("apply", "--wait")
    pathlib.Path(site.cluster.directory, "jaco.yaml").write_text("deployment: gen")     # without its domain
    assert "would write to /srv/bound, as gen does" in refusal(site, "apply", "--name", "staging")


def test_replica_that_never_ran_follows_its_constraint(site):
    def shape(node):
        return {"web": app("files:/data", needs=["db"], deploy={"placement": {"constraints": [
            "node.hostname == " + node]}}), "db": app(devices=[STICK])}
    for node in "n1", "n2":
        site.save(shape(node), "")
        site.jaco("apply", "--no-wait")
        site.wait(20)
    site.cluster.put_files("n3", STICK)
    site.wait(SETTLE_S)
    assert site.node_of("web") == "n2"


def test_standby_that_lacks_a_written_path_waits_until_that_is_protected(site):
    shape = {"web": app("files:/data", "/srv/films:/media")}
    site.apply(shape, STANDBY)
    home = site.node_of("web")
    assert alarms(site) == {"standby_unfit"} and "protect: true" in site.jaco("status")
    for words in ("promote", "gen/web", "--yes"), ("node", "drain", home):
        assert "/srv/films" in refusal(site, *words)
    assert "its standby waits" in site.cluster.jaco("status", "--without", home)[1]
    assert site.lose(home) == {"web"}
    assert "/srv/films" in refusal(site, "promote", "gen/web")
    site.cluster.power(home, True)
    site.wait(SETTLE_S)
    site.apply(shape, "protect: true\n" + STANDBY)
    assert not alarms(site) and not site.lose(home)


def test_administrator_may_give_up_the_path_of_a_lost_node(site):
    site.apply({"web": app("files:/data", "/srv/films:/media")}, STANDBY)
    home = site.node_of("web")
    site.lose(home)
    site.disposable.add("/srv/films")
    site.jaco("promote", "gen/web", "--yes")
    site.wait(SETTLE_S)
    assert site.node_of("web") != home


@pytest.mark.parametrize("service, left", [
    (app("files:/data", "/srv/films:/media"), "/srv/films"), (app("files:/data", "/tmp/films:/media"), "/tmp/films"),
    (app("files:/data", image="example/volume"), "an anonymous volume"),
    (app("files:/data", "/var/run/docker.sock:/var/run/docker.sock"), None)])
def test_move_asks_only_about_data_that_stays(site, service, left):
    site.apply({"web": service}, "")
    words = "volume", "move", "gen/files", min(set(NODES) - {site.node_of("web")})
    if left:
        assert "web has data in " + left in refusal(site, *words)
    else:
        site.jaco(*words)


def test_apply_waits_for_all_moves_of_a_new_placement(application):  # noqa: F811
    def pin(node):
        return {"web": app(deploy={"replicas": 3, "placement": {"constraints": ["node.hostname == " + node]}})}
    settings = "services: [{name: web, rollout: {monitor: 0s}}]"
    application.apply(pin("n1"), settings)
    application.save(pin("n2"), settings)
    assert "leave the nodes" in application.jaco("apply", "--wait")
    assert [row["node"] for row in json.loads(application.jaco("get", "replicas", "-o", "json"))] == ["n2"] * 3


@pytest.mark.parametrize("vpn, web", [(app(), ["files:/data"]), (app("keys:/keys"), ["files:/data"]),
                                      (app("keys:/keys"), []), (postgres("keys"), ["files:/data"])])
def test_services_that_share_a_network_move_together(site, vpn, web):
    def check_both_left(node):
        site.wait(LOSS_S)
        assert site.node_of("vpn") == site.node_of("web") != node
        return site.node_of("web")
    site.apply({"vpn": vpn, "web": app(*web, network_mode="service:vpn")})
    node = site.node_of("web")
    site.jaco("promote", "gen/web" if web else "gen/vpn", "--yes")
    node = check_both_left(node)
    site.jaco("volume", "move", "gen/files" if web else "gen/keys", min(set(NODES) - {node}), "--yes")
    node = check_both_left(node)
    site.jaco("node", "drain", node)
    site.jaco("node", "uncordon", node)
    node = check_both_left(node)
    assert "no other node" not in site.jaco("status", "--without", node)
    assert not site.lose(node)


def test_data_does_not_leave_the_pinned_owner_of_its_network(site):
    site.apply({"vpn": app(), "web": app("files:/data", network_mode="service:vpn")},
               "protect: true\nservices: [{name: vpn, placement: hosts, hosts: [n1]}]")
    assert site.rows()["files"].get("standby") not in NODES
    assert "vpn is pinned" in site.cluster.jaco("volume", "move", "gen/files", "n2", "--yes")[2]


def test_explain_names_the_alarm_of_a_standby(site):
    site.apply({"web": app("files:/data")})
    site.cluster.fill_disk(site.rows()["files"]["standby"], True)
    site.wait(40)
    assert json.loads(site.cluster.jaco("explain", "gen", "-o", "json")[1])["code"] == "standby_behind"


@pytest.mark.parametrize("barred", NODES)
def test_standby_avoids_a_node_that_the_owner_of_its_network_may_not_use(site, barred):
    site.apply({"vpn": app(deploy={"placement": {"constraints": ["node.hostname != " + barred]}}),
                "web": app("files:/data", network_mode="service:vpn")})
    assert not site.lose(site.node_of("web"))


def test_separate_standbys_in_one_network_refuse_to_part(site):
    site.apply({"vpn": app("keys:/keys"), "web": app("files:/data", network_mode="service:vpn")},
               "services: [{name: vpn, standby: true}, {name: web, standby: true}]")
    assert "keys" in site.cluster.jaco("promote", "gen/web", "--yes")[2]
    assert site.cluster.jaco("status", "--exit-code")[0] != 0


@pytest.mark.parametrize("mount, overlay", [
    ("files:/media", "protect: true"), ("files:/media:ro", "protect: true"), ("files:/media", STANDBY),
    ("files:/media", "protect: {exclude: [files]}")])
def test_volume_of_a_file_server_is_left_out_of_the_standby(site, mount, overlay):
    for node in NODES:
        site.cluster.ask("share", node, ":/export")
    site.save({"web": app("own:/data", mount)}, overlay)
    declare_files(site, driver_opts={"type": "nfs", "o": "addr=192.0.2.9", "device": ":/export"})
    site.jaco("apply", "--wait")
    site.wait(SETTLE_S)
    assert not alarms(site) and not site.lose(site.node_of("web"))
    site.cluster.write()
    assert site.cluster.take_events()[-1]["mounts"]["/media"]["source"] == "jaco_gen_files"


@pytest.mark.parametrize("overlay", ["protect: true", "protect: {exclude: [/mnt/nas]}", STANDBY])
def test_standby_goes_to_a_node_that_mounts_the_same_file_server(site, overlay):
    for node in "n1", "n3":
        site.cluster.ask("share", node, "/mnt/nas")
    site.cluster.put_files("n1", "/mnt/nas")
    site.apply({"web": app("own:/data", "/mnt/nas:/media")}, overlay)
    assert not alarms(site) and not site.lose(site.node_of("web"))


ADDRESS = "/proc/address/192.0.2.1"


@pytest.mark.parametrize("home, spare", [("n2", "n3"), ("n3", "n1")])
def test_service_runs_and_takes_over_only_where_its_address_is(site, home, spare):
    site.cluster.put_files(home, ADDRESS)
    plan = site.apply({"web": app("files:/data", ports=["192.0.2.1:53:80"])})
    assert "not covered: web needs address 192.0.2.1" in plan and site.node_of("web") == home
    assert site.lose(home) == {"web"}
    site.cluster.power(home, True)
    site.cluster.put_files(spare, ADDRESS)
    site.wait(SETTLE_S)
    assert not site.lose(home) and site.node_of("web") == spare


def test_address_that_is_missing_at_the_data_stops_no_release(site):
    site.apply({"web": app("files:/data", ports=["192.0.2.1:53:80"])}, "")
    home = site.node_of("web")
    site.cluster.put_files(min(set(NODES) - {home}), ADDRESS)
    site.wait(SETTLE_S)
    site.apply({"web": app("files:/data", ports=["192.0.2.1:53:80"], hostname="new")}, "")
    assert site.node_of("web") == home


SOCKET = "/var/run/docker.sock:/var/run/docker.sock:ro"


@pytest.mark.parametrize("service", [app("files:/data", SOCKET),
                                     {**postgres("files"), "volumes": [*postgres("files")["volumes"], SOCKET]}])
def test_service_that_is_not_covered_takes_over_only_on_request(site, service):
    assert "not covered" in site.apply({"web": service})
    home = site.node_of("web")
    assert not alarms(site) and "gen-web-0" in refusal(site, "node", "drain", home)
    assert site.lose(home) == {"web"} and "jaco promote gen/web" in site.jaco("status")
    site.jaco("promote", "gen/web", "--yes")
    site.cluster.power(home, True)
    assert "not covered" not in site.apply({"web": service}, "protect: true\n" + STANDBY)
    assert not site.lose(site.node_of("web"))


def test_standby_without_its_image_is_an_alarm_until_another_is_released(site):
    def list_alarms():
        report = json.loads(site.cluster.jaco("status", "-o", "json")[1])
        return [row for row in report.get("conditions", ()) if row["code"] == "standby_unfit"]
    site.apply({"web": app("files:/data", image="registry.test/dropped:1")}, STANDBY)
    site.wait(120)
    alarm, = list_alarms()
    assert "manifest unknown" in alarm["cause"]
    site.cluster.move_tags()
    site.jaco(*alarm["commands"][0]["words"][1:], "--wait")
    site.wait(120)
    assert not list_alarms()
