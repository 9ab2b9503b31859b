# SPDX-License-Identifier: Apache-2.0
"""A takeover keeps its limit, and a short disturbance costs no restart."""
import math
import pathlib
from dataclasses import replace

import pytest

from generated_commands import list_standbys
from generated_failures import cut_power, isolate, list_promised, restart_node, restore_power
from generated_life import NODES
from generated_project import Project, Service
from test_generated_fixed import DB, apply, life  # noqa: F401 - the fixture

SITE = Service("web", port="route", is_slow=True)
FILES = replace(DB, standby="failover", port="route", is_slow=True)


def list_codes(life):
    return {row.get("code") for row in life.list_alarms()}


def disturb(life, service, seconds):
    """Returns the seconds without an answer."""
    node, = life.ledger.nodes_of(service.name)
    life.begin_step("blip")
    isolate(life, node, seconds)
    life.recover()
    return life.availability.count_down_s(service, life.began, life.cluster.now, life.failures)


def age_copy(life, seconds):
    """Then the primary's server fails, and the standby's disk has room again."""
    row, = list_standbys(life)
    life.cluster.fill_disk(row["node"], True)
    life.wait(seconds)
    state = life.get("status")["standbys"][0]["state"]
    assert ("standby_behind" in list_codes(life)) == (state == "behind")
    cut_power(life, row["primary"])
    life.cluster.fill_disk(row["node"], False)
    return row, state


@pytest.mark.parametrize("seconds", [10, 20, 45])
def test_only_replica_serves_again_when_its_network_returns(life, seconds):
    apply(life, SITE)
    assert disturb(life, SITE, seconds) < seconds + 2


@pytest.mark.parametrize("standby, seconds", [("failover", 10), ("failover", 33), ("manual", 200)])
def test_writer_continues_without_a_restart_if_no_takeover_has_followed(life, standby, seconds):
    apply(life, replace(FILES, standby=standby))
    assert disturb(life, FILES, seconds) < seconds + 4
    assert not life.ledger.starts


def test_writer_that_is_cut_off_pauses_within_ten_seconds_and_never_runs_after_a_takeover(life):
    apply(life, FILES)
    disturb(life, FILES, 70)
    (old, _, paused), (new, _, _) = life.availability.runs["db"]
    assert old != new and paused - life.began < 10


def test_copy_beyond_the_limit_waits_for_its_server(life):
    apply(life, FILES)
    row, state = age_copy(life, 40)
    life.wait(300)
    assert state == "behind" and not life.ledger.nodes_of("db") and "standby_needed" in list_codes(life)
    restore_power(life, row["primary"])
    life.recover()
    assert life.ledger.nodes_of("db") == {row["primary"]} and not life.ledger.losses


def test_max_loss_accepts_an_older_copy_without_a_restart(life):
    apply(life, FILES)
    path = pathlib.Path(life.cluster.directory, "jaco.yaml")
    path.write_text(path.read_text().replace('"standby"', '"max_loss": "2m", "standby"'))
    life.must("apply", "--wait")
    assert "(limit 2m)" in life.jaco("status", "gen", "--protection")[1]
    row, state = age_copy(life, 60)
    assert state == "current" and life.ledger.starts["db"] == 1
    life.ledger.allow_takeover({"v1"}, 120)
    life.wait(60)
    assert life.ledger.nodes_of("db") == {row["node"]}
    restore_power(life, row["primary"])


def test_current_copy_on_a_full_disk_waits_for_room(life):
    apply(life, FILES)
    row, = list_standbys(life)
    life.cluster.fill_disk(row["node"], True)
    cut_power(life, row["primary"])
    life.wait(200)
    assert not life.ledger.nodes_of("db")
    life.cluster.fill_disk(row["node"], False)
    life.wait(60)
    assert life.ledger.nodes_of("db") == {row["node"]}
    restore_power(life, row["primary"])


@pytest.mark.parametrize("standby, n_commands", [("failover", 0), ("manual", 1)])
def test_alarm_advises_a_promotion_only_if_none_follows_by_itself(life, standby, n_commands):
    apply(life, replace(FILES, standby=standby))
    row, = list_standbys(life)
    cut_power(life, row["primary"])
    life.wait(20)
    assert {len(one.get("commands", ())) for one in life.list_alarms()
            if one["code"] == "standby_needed"} == {n_commands}
    restore_power(life, row["primary"])


def test_plan_of_protect_prints_the_written_limit(life):
    assert life.apply(Project((DB,), is_protected=True))
    with open(life.cluster.directory + "/jaco.yaml", "a") as f:
        f.write("services: [{name: db, max_loss: 2m}]\n")
    status, output, errors = life.cluster.jaco("apply", "--wait")
    assert status == 0 and "(limit 2m)" in output and "max_loss:" not in errors


@pytest.mark.parametrize("seconds", [0, 10])
def test_copy_on_a_drained_node_takes_over_if_its_successor_is_incomplete(life, seconds):
    apply(life, FILES)
    row, = list_standbys(life)
    life.must("node", "drain", row["node"], "--no-wait")
    life.wait(seconds)
    cut_power(life, row["primary"])
    life.wait(50)
    assert life.ledger.nodes_of("db") == {row["node"]}
    restore_power(life, row["primary"])


def test_image_of_a_service_without_data_is_on_a_second_node(life):
    apply(life, FILES, replace(SITE, image="tag"))
    assert sum(bool(life.cluster.ask("images", node)["status"]) for node in NODES) >= 2


def test_copy_that_stood_still_waits_although_its_disk_has_room(life):
    apply(life, FILES)
    row, = list_standbys(life)
    life.cluster.stall_copies(row["node"], True)
    life.wait(100)
    assert not list_promised(life, row["primary"])
    restart_node(life, row["primary"], 200)
    assert not life.ledger.nodes_of("db")
    life.cluster.stall_copies(row["node"], False)


def test_first_copy_is_not_promoted_before_it_is_complete(life):
    life.apply(Project((replace(FILES, is_slow=False),)))
    life.wait(5)
    assert "no complete copy yet" in life.jaco("promote", "gen/db", "--yes")[1]


@pytest.mark.parametrize("is_full", [False, True])
def test_drain_does_not_count_on_a_standby_whose_node_is_full_or_cordoned(life, is_full):
    apply(life, FILES)
    row, = list_standbys(life)
    life.cluster.fill_disk(row["node"], is_full)
    life.must("node", "uncordon" if is_full else "cordon", row["node"])
    life.wait(2)
    assert "cannot move" in life.jaco("node", "drain", row["primary"], "--no-wait")[1]
    life.cluster.fill_disk(row["node"], False)


def test_writer_whose_standby_has_no_copy_is_not_paused(life):
    for node in NODES:
        life.cluster.stall_copies(node, True)
    life.apply(Project((FILES,)))
    life.wait(60)
    node, = life.ledger.nodes_of("db")
    isolate(life, node, 200)
    assert [(host, paused) for host, _, paused in life.availability.runs["db"]] == [(node, math.inf)]
    for node in NODES:
        life.cluster.stall_copies(node, False)
    life.recover()
