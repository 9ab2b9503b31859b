# SPDX-License-Identifier: Apache-2.0
"""The history of the load and the dashboard's actions on data, with two nodes.  The tests build on each other."""
import json
import os
import re
import subprocess

import pytest

from lab import JACO, wait_for, write_manifest
from lab_backup import make_image, set_up_storage
from lab_cluster import Cluster
from lab_dashboard import chromium, click, dialog, finish, go, open_dashboard, ssh_environment, text_of, token_options

pytestmark = pytest.mark.newer_engine

COMPOSE = "services: {web: {image: 'jaco/test:1', volumes: ['files:/data']}}\nvolumes: {files: {}}\n"
SHOP = """deployment: shop
acme: off
routes: [{domain: shop.localhost, service: web, port: 8080, tls: off}]
backup: {schedule: "0 0 29 2 *", drill: off, volumes: [files]}
"""


@pytest.fixture(scope="module")
def cluster():
    """The shop runs on n2, and the blog on n1."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=2, config="") as two:
        two.each(make_image)
        n1 = two.n1
        set_up_storage(n1)
        for name, overlay, other in (("shop", SHOP, "n1"), ("blog", "deployment: blog\n", "n2")):
            n1.do("node", "cordon", other)
            n1.do("apply", "--no-wait", write_manifest(n1, name, COMPOSE, overlay))
            wait_for(name, lambda: n1.running(name + "/web", 1))
            n1.do("node", "uncordon", other)
        yield two


@pytest.fixture(scope="module")
def address(cluster):
    with open_dashboard("--root", cluster.n1.root) as url:
        yield url


@pytest.fixture(scope="module")
def page():
    with chromium() as b:
        yield b


@pytest.fixture(autouse=True)
def shown(page):
    yield
    print(page.text())
    assert page.script_errors() == []


def history(host, **query):
    return [json.loads(line) for line in host.do("rpc", "load.history", json.dumps(query), "-o", "json").splitlines()]


def recorded(host, node, field):
    """The values that @node has of shop/web."""
    return [point.get(field, 0) for series in history(host, deployment="shop") for point in series.get("points", [])
            if (series["node"], series["service"]) == (node, "web")]


def test_requests_and_containers_are_recorded_where_they_happen_and_survive_a_restart(cluster):
    n1 = cluster.n1
    wait_for("the route", lambda: n1.http("shop.localhost")[0] == 200)

    def is_recorded():
        for path in ("/status?code=500", "/slow?ms=300"):
            n1.http("shop.localhost", path)
        return any(recorded(n1, "n1", "errors")) and max(recorded(n1, "n1", "slow_us")) > 100000

    wait_for("errors, and slow requests", is_recorded)
    wait_for("the container", lambda: any(recorded(n1, "n2", "memory_bytes")) and any(recorded(n1, "n2", "cpu_us")))
    assert not any(recorded(n1, "n1", "memory_bytes")) and not any(recorded(n1, "n2", "requests"))
    errors = sum(recorded(n1, "n1", "errors"))
    n1.kill("hookd")
    assert sum(recorded(n1, "n1", "errors")) >= errors
    wait_for("the nodes", lambda: sorted((series["node"], "points" in series) for series in history(n1, nodes=True))
             == [("n1", True), ("n2", True)])


def test_confined_token_reads_only_the_history_and_sizes_of_its_deployments(cluster):
    n1 = cluster.n1
    wait_for("the blog's history", lambda: history(n1, deployment="blog"))
    token = n1.get("token", "issue", "--name", "ann", "--deployment", "shop")["token"]
    with token_options(n1, token) as options:
        def call(method, field, **query):
            done = subprocess.run([JACO, *options, "rpc", method, json.dumps(query), "-o", "json"], capture_output=True,
                                  text=True, timeout=300, check=False)
            return done.returncode or {json.loads(line).get(field) for line in done.stdout.splitlines()}

        wait_for("only the shop", lambda: call("load.history", "deployment") == {"shop"})
        wait_for("only the shop", lambda: call("load.history", "deployment", deployments=["blog"]) == {"shop"})
        assert call("load.history", "deployment", deployment="blog") == call("load.history", "node", nodes=True) == 77
        wait_for("only its volume", lambda: call("volume.sizes", "volume", deployments=["blog"]) == {"jaco_shop_files"})
        assert call("load.containers", "samples") == call("load.requests", "samples") == 77


def test_slow_and_failing_paths_of_all_nodes_are_named(cluster, page, address):
    n1 = cluster.n1
    for node in n1, cluster.n2:
        wait_for("the route", lambda: node.http("shop.localhost")[0] == 200)
        node.http("shop.localhost", "/slow?ms=900&key=hidden")
        node.http("shop.localhost", "/odd/%1b%3Cb%3E")
    n1.http("shop.localhost", "/status?code=500")
    token = n1.get("token", "issue", "--name", "bob", "--deployment", "shop", "--read-only")["token"]
    with token_options(n1, token) as options:
        own, other = (subprocess.run([JACO, *options, "top", name, "-o", "json"], capture_output=True, text=True,
                                     timeout=300, check=False) for name in ("shop", "blog"))
    slowest = {row["path"]: row for row in json.loads(own.stdout)["slowest"]}
    assert slowest["GET /slow"]["longest_us"] >= 900000
    assert slowest.get("GET /odd/*", {}).get("requests") == 2, slowest
    assert other.returncode == 77 and "hidden" not in own.stdout
    assert re.search(r"^FAILING .*\n(.*\n)*GET /status +shop.localhost ", n1.do("top", "shop"), re.M)
    assert n1.do("top", "blog").startswith("No requests") and n1.jaco("top", "none").returncode == 66
    go(page, address, "shop", "GET /slow")
    assert "GET /status" in page.run("""return document.querySelector('[aria-label="Failing paths"]').textContent""")


def test_volume_is_listed_with_its_size_backed_up_and_restored(cluster, page, address):
    def run(script):
        return cluster.n1.do("exec", "shop/web", "--", "sh", "-c", script)

    run("head -c 3145728 /dev/zero >/data/zeros; echo saved >/data/note")
    wait_for("the volumes", lambda: len(cluster.n1.get("volume", "list")) == 2)
    go(page, address, "-/data", "not backed up")
    wait_for("its row", lambda: re.search(r"shop/files\s+files\s+n2\s+3 MB", page.text()))
    click(page, "Back up shop/files")
    assert "shop/files: backup complete" in finish(page, "Back up")
    wait_for("its age", lambda: re.search(r"n2\s+3 MB\s+\d+ \w+ ago", page.text()))
    run("echo changed >/data/note")
    for label in "Browse shop/files", "Restore note", "Restore", "Continue":
        click(page, label)
    assert "restored 1 file on n2" in finish(page) and run("cat /data/note") == "saved\n"
    run("echo damaged >/data/note")
    click(page, "Restore shop/files")
    assert "restored on n2" in finish(page, "Restore")
    wait_for("the old file", lambda: run("cat /data/note") == "saved\n")
    click(page, "Delete shop/files on n2")
    click(page, "I no longer need this data")
    finish(page, "Delete")
    wait_for("only the restored volume", lambda: len(cluster.n1.get("get", "volumes", "shop")) == 1)
    assert run("cat /data/note") == "saved\n"
    go(page, address, "shop/events", "files restored from a backup on n2")
    go(page, address, "", "not backed up")
    click(page, "Dismiss: " + cluster.n1.condition("writes_lost")["effect"])
    finish(page, "Dismiss")
    wait_for("both rows", lambda: re.fullmatch(
        r"(?s)blog.*not backed up.*shop.*backed up \d+ \w+ ago\s+no standby\s*", text_of(page, "tbody")))
    assert "jaco-backup" not in text_of(page, "tbody")


def test_standby_is_added_and_promoted_and_backups_are_set_up(cluster, page, address):
    n1 = cluster.n1
    go(page, address, "blog/volumes", "no standby")
    click(page, "Add a standby for blog/files")
    finish(page, "Apply this plan")
    wait_for("the standby", lambda: re.search(r"current\s+on n2", page.text()))
    wait_for("no row for the copy", lambda: page.run("return document.querySelectorAll('tbody tr').length") == 1)
    click(page, "Promote blog/web")
    wait_for("the plan", lambda: "would move from n1 to n2, and would lose nothing" in dialog(page))
    assert "blog/web is now on n2" in finish(page, "Promote")
    click(page, "Set up backups for blog/files")
    finish(page, "Apply this plan")
    n1.do("backup", "run", "blog/files")
    go(page, address, "blog/events", "the standby on n2 took over from n1")
    n1.delete("blog")


def test_drain_moves_the_data_first_and_the_history_stays(cluster, page, address):
    n1 = cluster.n1
    wait_for("the plan", lambda: "jaco volume move shop/files n1" in n1.do("node", "drain", "n2", "--dry-run"))
    go(page, address, "-/nodes", "n2")
    assert re.match(r"\d+ %.*B free", text_of(page, ".disk"), re.S)
    click(page, "Drain n2")
    wait_for("the choice", lambda: "Data of shop/files" in dialog(page))
    click(page, "If replicas cannot move")      # a backup of the cluster's state may be running there
    click(page, "Leave them on n2, and move the others")
    assert re.search(r"jaco volume move shop/files n1\s+jaco node drain n2 --force", dialog(page))
    finish(page, "Drain")
    wait_for("the move", lambda: cluster.where("shop/web") == {"shop-web-0": "n1"})
    wait_for("its file", lambda: n1.do("exec", "shop/web", "--", "cat", "/data/note") == "saved\n")
    wait_for("both nodes in its history", lambda: any(recorded(n1, "n1", "memory_bytes"))
             and any(recorded(n1, "n2", "memory_bytes")))


@pytest.fixture(scope="module")
def wiki(cluster):
    """It runs on n2, without a backup, and has a standby on n1."""
    n1 = cluster.n1
    n1.do("node", "uncordon", "n2")
    n1.do("node", "cordon", "n1")
    overlay = "deployment: wiki\nservices: [{name: web, standby: true}]\n"
    n1.do("apply", "--no-wait", write_manifest(n1, "wiki", COMPOSE, overlay))
    wait_for("the wiki", lambda: n1.running("wiki/web", 1))
    wait_for("its file", lambda: n1.do("exec", "wiki/web", "--", "sh", "-c", "echo kept | tee /data/note"))
    n1.do("node", "uncordon", "n1")
    wait_for("its standby", lambda: [(row["state"], row["node"]) for row in n1.get("status", "wiki")["standbys"]]
             == [("current", "n1")])


def test_page_over_ssh_drops_its_verdict_while_no_server_responds_and_continues_on_another(cluster, wiki, page,
                                                                                           tmp_path):
    env = ssh_environment(tmp_path, cluster.n2, cluster.n1)
    with open_dashboard(env=env) as url:
        go(page, url, "", "shop.localhost")
        (tmp_path / "servers" / "n1").unlink()
        cluster.n2.stop()
        for _ in ("the open page", "a page that is opened now"):
            wait_for("the warning", lambda: text_of(page, "#summary") == "no connection: state unknown" and re.match(
                r"The cluster is not responding. This page shows the state from \d+ \w+ ago", text_of(page, "#age")))
            go(page, url, "", "shop.localhost")
        (tmp_path / "servers" / "n1").symlink_to(cluster.n1.root)
        wait_for("the state of n1", lambda: not text_of(page, "#age") and re.search(r"n2\s+unreachable", page.text()))
        go(page, url, "shop/revisions", "(current)")       # commands follow, too
    wait_for("the end of the command", lambda: "jaco dashboard is not responding" in text_of(page, "#age")
             and page.run("return document.title") == "shop – JACO: no connection: state unknown")


def test_graphs_show_the_other_nodes_and_name_the_one_that_is_down(cluster, page, address):
    cluster.n2.stop()
    wait_for("its absence", lambda: any(series.get("problem") for series in history(cluster.n1)))
    go(page, address, "shop", "The graphs lack what n2 recorded")
    wait_for("the rest", lambda: re.search(r"web [\d.]+ [KM]B", text_of(page, "[aria-label=Memory]")))
    assert "errors (5xx)" in page.text()
    wait_for("its marks", lambda: text_of(page, ".marks"))


def test_data_of_a_removed_node_is_a_fault_and_its_standby_can_be_promoted(cluster, wiki, page, address):
    n1 = cluster.n1
    recorded_faults = ".events"
    cluster.n2.stop()
    cluster.wait_state("n2", "unreachable")
    n1.do("node", "remove", "n2", "--force")
    go(page, address, "wiki/events", "Faults")
    click(page, "Faults")
    outage = wait_for("the outage", lambda: n1.condition("standby_needed", key="takeover of wiki/web", node="n2"))
    wait_for("the outage, as current and as recorded", lambda: all(
        outage["effect"] in text_of(page, part) for part in (".problems", recorded_faults)))
    assert "replica wiki-web-0@" not in text_of(page, recorded_faults)
    go(page, address, "-/data", "only its standby has this data")
    click(page, "Promote wiki/web")
    click(page, "Promote")
    assert "wiki/web is now on n1" in finish(page, "Continue")
    wait_for("its file", lambda: n1.do("exec", "wiki/web", "--", "cat", "/data/note") == "kept\n")
    wait_for("the row of its volume", lambda: "wiki/files" in page.text() and "only its standby" not in page.text())
    wait_for("the end of the fault", lambda: re.search(
        "deployment wiki fault +ended: " + re.escape(outage["effect"][:30]), n1.do("events", "wiki", "--since", "1h")))
