# SPDX-License-Identifier: Apache-2.0
"""Advice cures, in the simulator: each case causes a fault, and runs a command of its remedy as status prints it.
Then the condition has ended, and the containers are those of the files.  e2e/status has the real ones."""
import pathlib
import random
from dataclasses import replace

import pytest

from generated_failures import allow_takeover, cut_power, reinstall
from generated_life import LOSS_S, NODES, SETTLE_S
from generated_project import Project, Service
from test_generated_fixed import DB, WEB, apply, life  # noqa: F401 - the fixture

TASK = Service("init", role="task")
AFTER_TASK = replace(WEB, depends=(("init", "completed"),), has_check=True)  # so the old replica stays


def list_advice(life, start):
    """The conditions whose remedy has a command that begins with @start, each with that command."""
    words = ["jaco", *start.split()]
    return [(row, command["words"]) for row in life.get("status").get("conditions", ())
            for command in row.get("commands", ()) if command["words"][:len(words)] == words]


def follow(life, start, times=1):
    """--yes stands for the answer on a terminal."""
    advice = list_advice(life, start)
    assert advice, life.jaco("status")[1]
    fault, command = advice[0]
    for _ in range(times):
        status, output = life.jaco(*command[1:])
        if status != 0:
            assert "add --yes" in output, output
            life.must(*command[1:], "--yes")
    life.cluster.settle(SETTLE_S, None)
    life.read_events()
    assert fault["key"] not in [row["key"] for row in life.get("status").get("conditions", ())], life.jaco("status")[1]


def lose(life, service, seconds=LOSS_S):
    node, = life.ledger.nodes_of(service)
    cut_power(life, node)
    life.settle(seconds, life.check_outage_is_reported)
    return node


def constrain(life, constraint):
    """Applies the files of the project with a constraint, which the generator does not write."""
    path = pathlib.Path(life.cluster.directory, "compose.yaml")
    deploy = '"deploy": {"placement": {"constraints": ["%s"]}}, ' % constraint
    path.write_text(path.read_text().replace('"image"', deploy + '"image"'))
    life.must("apply", "--no-wait")
    life.cluster.settle(SETTLE_S, None)


def pause_after_a_migration(life):
    apply(life, TASK, AFTER_TASK)
    life.apply(Project((replace(TASK, release=2), replace(AFTER_TASK, fault="crash"))), may_fail=True)
    life.settle(SETTLE_S, life.check_outage_is_reported)


@pytest.mark.parametrize("cause, remedy", [("stop gen", "start"), ("scale gen/web 2", "scale"),
                                           ("node cordon n2", "node uncordon")])
def test_note_says_how_to_undo_a_command(life, cause, remedy):
    apply(life, WEB)
    life.must(*cause.split())
    life.cluster.settle(SETTLE_S, None)
    follow(life, remedy)


def test_apply_cures_a_service_that_keeps_exiting(life):
    life.apply(Project((replace(WEB, fault="crash"),)), may_fail=True)
    life.save(Project((WEB,)))
    life.use(Project((WEB,)))
    follow(life, "apply")


def test_rollback_ends_a_paused_release_however_often_it_is_run(life):
    pause_after_a_migration(life)
    follow(life, "rollback", times=2)
    life.use(life.find_current())
    assert life.project == Project((TASK, AFTER_TASK)) and life.get("get", "deployment", "gen")["revision"] == 3


@pytest.mark.parametrize("target", ["gen", "gen/web"])
def test_restart_of_a_paused_release_brings_back_what_serves(life, target):
    pause_after_a_migration(life)
    life.ledger.starts.clear()
    life.must("restart", target, "--wait")
    assert life.ledger.starts["web"] == 1 and life.ledger.releases_of("web")
    apply(life, replace(TASK, release=2), replace(AFTER_TASK, release=2))


def test_promote_brings_back_the_service_of_a_lost_node(life):
    apply(life, replace(DB, standby="manual"))
    node = lose(life, "db")
    allow_takeover(life, is_automatic=False)
    follow(life, "promote")
    assert life.ledger.releases_of("db")
    life.cluster.power(node, True)


def test_remove_ends_the_alarm_for_a_node_that_is_gone(life):
    apply(life, WEB)
    lose(life, "web", 2 * LOSS_S)
    follow(life, "node remove")


def test_start_without_data_brings_back_the_service_of_a_reinstalled_node(life):
    apply(life, DB)
    reinstall(life, random.Random(0))
    life.ledger.marks.clear()
    follow(life, "start")


def test_remove_frees_the_data_from_before_a_takeover(life):
    apply(life, replace(DB, standby="failover"))
    life.cluster.power(lose(life, "db"), True)
    life.settle(SETTLE_S, life.check_well)
    assert not list_advice(life, "volume remove")
    follow(life, "loss dismiss")
    follow(life, "volume remove")


def test_cancel_dismisses_a_move_that_failed(life):
    apply(life, DB)
    target = min(set(NODES) - life.ledger.nodes_of("db"))
    life.must("volume", "move", "gen/v1", target, "--yes", "--detach")
    cut_power(life, target)
    life.cluster.settle(4 * LOSS_S, None)
    life.cluster.power(target, True)
    life.cluster.settle(SETTLE_S, None)
    follow(life, "volume move gen/v1 --cancel")


def test_move_brings_the_data_to_a_node_where_its_service_may_run(life):
    apply(life, DB)
    home, = life.ledger.nodes_of("db")
    constrain(life, "node.labels.old != yes")
    life.must("stop", "gen", "--wait")
    life.must("node", "label", home, "old=yes")
    life.must("start", "gen")
    life.cluster.settle(SETTLE_S, None)
    fault, _ = list_advice(life, "volume move")[0]
    for command in fault["commands"][:3]:       # the last one is the alternative, to start without the data
        life.must(*[min(set(NODES) - {home}) if word == "HOST" else word for word in command["words"][1:]])


def test_removing_a_label_lets_a_service_run(life):
    for node in NODES:
        life.must("node", "label", node, "old=yes")
    life.save(Project((WEB,)))
    life.use(Project((WEB,)))
    constrain(life, "node.labels.old != yes")
    follow(life, "node label")


def test_stop_ends_the_wait_for_a_first_start(life):
    routed = replace(WEB, port="route")
    life.save(Project((replace(routed, fault="route"),)))
    life.must("apply", "--no-wait")
    life.cluster.settle(SETTLE_S, None)
    follow(life, "stop")
    life.must("start", "gen")
    apply(life, routed)
