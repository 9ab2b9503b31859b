# SPDX-License-Identifier: Apache-2.0
"""The faults that generated histories have found, each as its smallest history.  Seeds change their meaning with the
generator, and these do not."""
import contextlib
from dataclasses import replace

import pytest

from generated_history import LOSS_S, NODES, SETTLE_S, Life, cut_power
from generated_project import Project, Service
from generated_simulator import Simulated

DB, WEB = Service("db", writes=("v1",)), Service("web")
MIGRATION = Service("init", role="task", writes=("v1",))


@pytest.fixture
def life():
    with contextlib.closing(Simulated()) as cluster:
        made = Life(cluster)
        yield made
        made.settle(SETTLE_S, made.check_well)
        assert not made.known


def apply(life, *services, generation=0):
    assert life.apply(Project(services, generation))
    life.settle(SETTLE_S, life.check_well)


def move(life, volume, service):
    life.must("volume", "move", "gen/" + volume, min(set(NODES) - life.ledger.nodes_of(service)), "--yes")
    life.settle(SETTLE_S, life.check_well)


def roll_back(life):
    life.must("rollback", "gen", "--wait")
    life.use(life.find_current())


def apply_apart(life, one, other):
    apply(life, one, other)
    assert life.ledger.nodes_of(one.name) != life.ledger.nodes_of(other.name)


@pytest.mark.parametrize("piece", ["v1", "relative"])
@pytest.mark.parametrize("replicas", [1, 3])
def test_service_that_gets_a_mount_moves_to_the_data(life, piece, replicas):
    db = replace(DB, writes=(piece,))
    apply_apart(life, db, replace(WEB, replicas=replicas))
    apply(life, db, replace(WEB, replicas=replicas, reads=(piece,)))
    assert not life.has_moved_data


@pytest.mark.parametrize("own", [{"writes": ("v2",)}, {"own": "image"}, {"reads": ("absolute",)}],
                         ids=["volume", "image", "read_only_path"])
def test_service_with_its_own_data_is_refused_until_the_printed_move(life, own):
    web = replace(WEB, **own)
    apply_apart(life, DB, web)
    apply(life, DB, replace(web, reads=web.reads + ("v1",)))
    assert life.has_moved_data


def test_first_writer_of_a_directory_joins_its_reader(life):
    reader = replace(WEB, reads=("relative",))
    apply_apart(life, reader, Service("db"))
    apply(life, reader, Service("db", writes=("relative",)))


def test_volume_moves_with_several_readers(life):
    apply(life, DB, replace(WEB, reads=("v1",), replicas=3))
    move(life, "v1", "db")


def test_new_service_finds_data_that_moved_while_the_deployment_was_stopped(life):
    apply(life, DB)
    target = min(set(NODES) - life.ledger.nodes_of("db"))
    life.must("stop", "gen", "--wait")
    life.must("volume", "move", "gen/v1", target, "--yes")
    apply(life, DB, replace(WEB, writes=("v1",)))


@pytest.mark.parametrize("is_rolled_back", [False, True])
def test_migration_runs_where_its_data_has_moved(life, is_rolled_back):
    db = replace(DB, depends=(("init", "completed"),))
    apply(life, MIGRATION, db)
    if is_rolled_back:
        apply(life, replace(MIGRATION, release=2), db)
        roll_back(life)
    move(life, "v1", "db")
    apply(life, replace(MIGRATION, release=3), db)


def test_reader_of_what_a_one_shot_wrote_waits_for_its_node(life):
    apply(life, MIGRATION, replace(WEB, reads=("v1",)))
    node, = life.ledger.nodes_of("web")
    cut_power(life, node)
    life.settle(LOSS_S, life.check_outage_is_reported)
    life.cluster.power(node, True)


def test_rollback_to_the_old_name_of_a_volume_keeps_its_current_data(life):
    apply(life, DB)
    apply(life, DB, generation=1)
    move(life, "v1_", "db")
    roll_back(life)


def test_rollback_skips_a_release_that_was_paused_after_a_migration(life):
    task, web = Service("init", role="task"), replace(WEB, depends=(("init", "completed"),))
    apply(life, task, web)
    life.apply(Project((task, replace(web, fault="crash"))), may_fail=True)
    life.settle(SETTLE_S, life.check_outage_is_reported)
    apply(life, task, replace(web, release=2))
    roll_back(life)
    assert life.project == Project((task, web))
