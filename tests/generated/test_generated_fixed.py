# SPDX-License-Identifier: Apache-2.0
"""The faults that generated histories have found, each as its smallest history.  Seeds change their meaning with the
generator, and these do not."""
import contextlib
import random
import re
from dataclasses import replace

import pytest

from generated_commands import check_bad_release
from generated_database import lose_database
from generated_failures import boot_twice, cut_power, isolate, reinstall, restart_node, restore_power
from generated_life import LOSS_S, NODES, SETTLE_S, Life
from generated_project import SETTINGS, Project, Service
from generated_simulator import Simulated

DB, WEB = Service("db", writes=("v1",)), Service("web")
MIGRATION = Service("init", role="task", writes=("v1",))


@pytest.fixture
def life():
    with contextlib.closing(Simulated()) as cluster:
        made = Life(cluster)
        yield made
        made.settle(SETTLE_S, made.check_well)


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
    life.put_files()
    web = replace(WEB, **own)
    apply_apart(life, DB, web)
    apply(life, DB, replace(web, reads=web.reads + ("v1",)))
    assert life.has_moved_data


@pytest.mark.parametrize("before, after", [("above", "named"), ("below", "named"), ("named", "above"),
                                           ("named", "below")])
def test_mount_that_is_corrected_by_one_level_is_refused(life, before, after):
    apply(life, Service("db", own=before))
    assert not life.apply(Project((Service("db", own=after),)))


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


def test_named_volume_takes_over_that_of_the_image_for_good(life):
    db = Service("db", own="image")
    apply(life, db)
    apply(life, replace(db, own="named"))
    move(life, "db_own", "db")
    life.must("rollback", "gen", "--wait")
    life.project = life.find_current()


@pytest.mark.parametrize("data", [{"own": "image"}, {"writes": ("absolute",)}, {"reads": ("absolute",)}],
                         ids=["image", "path", "read_only_path"])
def test_service_waits_for_the_node_of_data_without_a_name(life, data):
    life.put_files()
    apply(life, Service("db", **data))
    node, = life.ledger.nodes_of("db")
    assert life.jaco("node", "drain", node)[0] != 0
    cut_power(life, node)
    life.settle(LOSS_S, life.check_outage_is_reported)
    life.cluster.power(node, True)


@pytest.mark.parametrize("data", [{"own": "image"}, {"writes": ("v1",)}, {"writes": ("relative",)}],
                         ids=["image", "volume", "directory"])
def test_reinstalled_server_starts_empty_only_on_request(life, data):
    apply(life, Service("db", **data))
    reinstall(life, random.Random(0))
    assert not life.ledger.running
    life.ledger.marks.clear()
    life.must(*re.search(r"`jaco (start .* --empty)`", life.cluster.jaco("status")[1])[1].split(), "--wait")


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


def test_corrected_port_reaches_the_check_of_the_running_container(life):
    web = replace(WEB, port="route")
    life.apply(Project((replace(web, fault="route"),)), may_fail=True)
    apply(life, web)
    assert life.ledger.starts["web"] == 1


@pytest.mark.parametrize("is_edited", [False, True])
def test_apply_tries_a_failed_replica_again(life, is_edited):
    web = replace(WEB, restart="no", fault="crash")
    life.apply(Project((web,)), may_fail=True)
    life.settle(SETTLE_S, life.check_outage_is_reported)
    life.apply(Project((web, *[Service("cache")] * is_edited)), may_fail=True)
    life.settle(SETTLE_S, life.check_outage_is_reported)
    assert life.ledger.starts["web"] == 2
    apply(life, WEB)


@pytest.mark.parametrize("is_first", [False, True])
def test_failed_migration_runs_once_for_each_apply(life, is_first):
    task, web = Service("init", role="task", restart="no"), replace(WEB, depends=(("init", "completed"),))
    if not is_first:
        apply(life, task, web)
    for project in *[Project((replace(task, fault="crash"), web))] * 2, Project((replace(task, release=2), web)):
        life.ledger.starts.clear()
        life.apply(project, may_fail=True)
        life.settle(SETTLE_S, life.check_outage_is_reported)
        assert life.ledger.starts["init"] == 1


def test_failed_task_runs_again_after_its_dependency_is_replaced_but_not_for_a_rollback(life):
    db, task = replace(DB, has_check=True), Service("init", role="task", restart="no", fault="crash")
    task = replace(task, depends=(("db", "healthy"),))
    apply(life, db)
    for release in 1, 2:
        life.apply(Project((replace(db, release=release), task)), may_fail=True)
        life.settle(SETTLE_S, life.check_outage_is_reported)
    assert life.ledger.starts["init"] == 2
    life.jaco("rollback", "gen", "--to", "2", "--wait")
    life.settle(SETTLE_S, life.check_outage_is_reported)
    assert life.ledger.starts["init"] == 2
    apply(life, db)


def test_completed_task_without_a_container_does_not_run_beside_its_next_release(life):
    """The rollback leaves the task without a container.  Then nothing waits for it any more."""
    task, web = Service("init", role="task"), replace(WEB, depends=(("init", "completed"),))
    apply(life, task, web)
    life.apply(Project((replace(task, fault="crash"), web)), may_fail=True)
    life.settle(SETTLE_S, life.check_outage_is_reported)
    apply(life, task)
    life.ledger.starts.clear()
    apply(life, replace(task, release=2))
    assert life.ledger.starts["init"] == 1


def test_apply_of_a_wrong_port_does_not_succeed(life):
    web = replace(WEB, port="route")
    apply(life, web)
    life.save(Project((replace(web, fault="route"),)))
    status, output = life.jaco("apply", "--wait", "--timeout", "1m")
    assert status != 0 and "cannot connect to port 8081" in output, output
    apply(life, web)
    assert life.ledger.starts["web"] == 1


@pytest.mark.parametrize("piece", ["v1", "relative"])
def test_running_reader_moves_to_the_data_of_a_new_writer(life, piece):
    readers = Service("db", reads=(piece,)), Service("cache")
    apply_apart(life, *readers)
    readers = readers[0], replace(readers[1], reads=(piece,))
    apply(life, *readers)
    apply(life, *readers, Service("admin", writes=(piece,)))


def test_volume_that_nothing_writes_does_not_part_the_writers_of_another(life):
    life.put_files()
    apply(life, Service("cache", reads=("v2",)), Service("front", writes=("absolute",), reads=("v2",)),
          Service("cron", writes=("v1",)), Service("web", writes=("v1",), reads=("v2",)))


def test_data_on_two_nodes_gets_no_standby_that_lacks_half_of_it(life):
    cron = Service("cron", writes=("relative",), standby="failover")
    admin = Service("admin", writes=("v2",), reads=("v1",))
    apply_apart(life, cron, admin)
    assert life.apply(Project((replace(cron, reads=("v1",)), admin)))
    life.cluster.settle(LOSS_S, None)
    assert "have data on different nodes" in life.jaco("status")[1]
    apply(life, cron, admin)


def test_init_container_in_a_short_depends_on_runs_once(life):
    task, web = Service("init", role="task"), replace(WEB, depends=(("init", "short"),))
    apply(life, task, web)
    assert life.ledger.starts["init"] == 1
    apply(life, replace(task, release=2), replace(web, release=2))
    assert life.ledger.starts["init"] == 2
    for node in NODES:
        life.must("node", "drain", node)
        life.must("node", "uncordon", node)
    assert life.ledger.starts["init"] == 2


@pytest.mark.parametrize("condition", ["short", "healthy"])
def test_lost_dependency_does_not_block_a_replacement(life, condition):
    db = replace(DB, has_check=True)
    apply(life, db, replace(WEB, depends=(("db", condition),)))
    home, = life.ledger.nodes_of("db")
    cut_power(life, home)
    life.settle(LOSS_S, life.check_outage_is_reported)
    before = life.ledger.starts["web"]
    life.must("restart", "gen/web", "--wait")
    assert life.ledger.starts["web"] == before + 1 and life.ledger.releases_of("web")
    life.cluster.power(home, True)


def test_first_apply_fails_for_a_service_that_keeps_exiting(life):
    web = replace(WEB, port="expose", restart="unless-stopped")
    life.use(Project((replace(web, fault="crash"),)))
    life.save(life.project)
    began = life.cluster.now
    status, output = life.jaco("apply", "--wait")
    assert status not in (0, 124) and "exited with status 1" in output
    assert life.cluster.now - began < 60
    starts = life.ledger.starts["web"]
    life.settle(SETTLE_S, life.check_outage_is_reported)
    assert life.ledger.starts["web"] > starts
    apply(life, web)


def test_takeover_does_not_wait_for_a_lost_dependency(life):
    life.put_files()
    front = Service("front", reads=("absolute",))
    db = replace(DB, standby="failover", depends=(("front", "short"),))
    life.must("node", "cordon", "n1")
    life.must("node", "cordon", "n3")
    life.apply(Project((front, db)))
    life.must("node", "uncordon", "n3")
    life.settle(LOSS_S, life.check_well)
    life.must("node", "uncordon", "n1")
    cut_power(life, "n2")
    life.settle(LOSS_S, life.check_outage_is_reported)
    assert life.ledger.nodes_of("db") == {"n3"}
    life.cluster.power("n2", True)


def test_standby_without_failover_waits_for_its_primary(life):
    apply(life, replace(DB, standby="manual"))
    restart_node(life, *life.ledger.nodes_of("db"), LOSS_S)


def test_standby_does_not_take_over_during_its_first_copy(life):
    assert life.apply(Project((replace(DB, standby="failover"),)))
    life.wait(5)
    assert [row["state"] for row in life.get("status")["standbys"]] == ["copying"]
    restart_node(life, *life.ledger.nodes_of("db"), LOSS_S)


@pytest.mark.parametrize("piece, disk", [("v1", "engine"), ("relative", "directories")])
def test_service_waits_for_a_disk_that_is_not_mounted(life, piece, disk):
    apply(life, replace(DB, writes=(piece,)))
    boot_twice(life, *life.ledger.nodes_of("db"), disk)


def test_rollback_brings_a_removed_service_back_with_its_anonymous_volume(life):
    apply(life, WEB, Service("db", own="image"))
    apply(life, WEB)
    life.must("rollback", "gen", "--no-wait")
    life.use_rollback()
    assert life.ledger.marks["own of db"]


def test_readers_of_a_new_volume_start_together_and_get_their_standby(life):
    life.put_files()
    life.apply(Project((replace(DB, reads=("v2",)), Service("init", writes=("absolute",), reads=("v2",))),
                       is_protected=True))
    life.settle(LOSS_S, life.check_well)
    assert life.ledger.nodes_of("db") == life.ledger.nodes_of("init")


SITE = Service("web", port="route")
SLOW = Service("db", is_slow=True, has_check=True)


def release_under_requests(life, *services, generation=0, may_fail=False):
    life.reset_step()
    life.apply(Project(services, generation), may_fail=may_fail)
    life.wait(SETTLE_S)
    life.check_requests([SITE.domain])


def test_old_container_outlasts_a_successor_that_no_check_has_seen_ready(life):
    apply(life, replace(WEB, is_slow=True))
    life.reset_step()
    isolate(life, *life.ledger.nodes_of("web"), 70)
    life.end_step()


def test_wrong_port_is_found_although_the_service_never_restarts(life):
    life.apply(Project((replace(SITE, restart="no", fault="route"),)), may_fail=True)
    apply(life, replace(SITE, restart="no"))
    life.jaco("rollback", "gen", "--no-wait")
    assert not life.find_current().services[0].fault


def test_service_with_a_renamed_volume_serves_until_its_dependency_is_replaced(life):
    site = replace(SITE, writes=("v2",), depends=(("db", "healthy"),))
    apply(life, replace(SLOW, own="named"), site)
    release_under_requests(life, replace(SLOW, own="named", release=2), site, generation=1)


def test_time_without_its_node_does_not_count_against_a_new_container(life):
    apply(life, replace(SITE, own="image", is_slow=True))
    node, = life.ledger.nodes_of("web")
    life.must("restart", "gen", "--no-wait")
    life.wait(1)
    restart_node(life, node, 2 * LOSS_S + 30)
    life.recover()


def test_old_container_serves_when_a_new_image_has_the_wrong_port_after_a_migration(life):
    site, migration = replace(SITE, image="always", has_check=True), Service("init", role="task")
    mail = Service("mail", depends=(("init", "completed"),))
    apply(life, migration, mail, site)
    life.cluster.move_tags()
    life.newest_version += 1
    release_under_requests(life, replace(migration, release=2), mail, replace(site, fault="route"), may_fail=True)
    apply(life, migration, mail, site)


def test_migration_without_data_follows_a_takeover_at_once(life):
    migration = Service("init", role="task", reads=("relative",))
    life.apply(Project((migration, replace(DB, reads=("relative",), depends=(("init", "completed"),))),
                       is_protected=True))
    life.settle(SETTLE_S, life.check_well)
    life.must("restart", "gen", "--no-wait")
    cut_power(life, *life.ledger.nodes_of("db"))
    life.wait(60)
    assert life.ledger.releases_of("db")
    restore_power(life, life.failed_nodes[-1])
    life.wait(SETTLE_S)
    life.jaco("loss", "dismiss", "gen")


@pytest.mark.parametrize("replicas", [1, 2])
def test_standby_takes_over_from_a_server_that_runs_both_releases(life, replicas):
    site = replace(SITE, writes=("v1",), is_shared=True, is_slow=True, replicas=replicas)
    life.apply(Project((site,), is_protected=True))
    life.recover()
    node, = life.ledger.nodes_of("web")
    life.use(life.project.change("web", release=2))
    life.save(life.project)
    life.must("apply", "--no-wait")
    life.wait(10)
    assert set(life.ledger.releases_of("web")) == {"1", "2"}
    isolate(life, node, 150)
    assert life.ledger.releases_of("web") and node not in life.ledger.nodes_of("web")
    life.wait(SETTLE_S)


def test_service_with_a_secret_follows_its_data_back_after_a_rollback(life):
    db = replace(DB, file="secret", standby="manual")
    apply(life, db)
    apply(life, replace(db, release=2))
    home = life.ledger.nodes_of("db")
    life.must("promote", "gen/db", "--yes")
    life.settle(SETTLE_S, life.check_well)
    roll_back(life)
    life.settle(SETTLE_S, life.check_well)
    life.must("promote", "gen/db", "--yes")
    life.settle(SETTLE_S, life.check_well)
    assert life.ledger.nodes_of("db") == home


@pytest.mark.parametrize("replicas", [1, 2])
@pytest.mark.parametrize("node", ["n2", "n3", None])
def test_reader_waits_for_the_settings_of_a_reinstalled_node(life, node, replicas):
    life.put_files()
    apply(life, replace(WEB, reads=("settings",), replicas=replicas))
    reinstall(life, random.Random(0))
    advice = life.jaco("status")[1]
    assert SETTINGS in advice
    if node:
        life.cluster.put_files(node, SETTINGS)
    else:
        life.ledger.forget("settings")
        life.must(*re.search("`jaco (start [^`]*--empty[^`]*)`", advice)[1].split())


def test_anonymous_volume_of_a_reader_on_a_third_node_blocks_no_takeover(life):
    db, web = replace(DB, reads=("v2",)), replace(WEB, own="image")
    apply_apart(life, db, web)
    life.must("node", "cordon", *life.ledger.nodes_of("web"))       # for the standby
    life.apply(Project((replace(db, standby="failover"), replace(web, reads=("v2",)))))
    life.wait(LOSS_S)
    (node,), homes = life.ledger.nodes_of("db"), life.ledger.nodes_of("web")
    cut_power(life, node)
    life.wait(LOSS_S)
    assert life.ledger.nodes_of("db") and life.ledger.nodes_of("web") == homes, life.jaco("status")[1]
    restore_power(life, node)


def test_release_after_three_power_cuts_is_on_trial(life):
    apply(life, DB)
    good = life.project
    for _ in range(3):
        restart_node(life, *life.ledger.nodes_of("db"), 1)
        life.recover()
    life.apply(good.change("db", fault="crash after 20 s"), may_fail=True)
    life.wait(LOSS_S)
    check_bad_release(life, DB)
    life.apply(good)


def test_only_crash_soon_after_the_start_of_another_service_leads_to_the_rollback(life):
    apply(life, Service("search", is_slow=True, restart="no"),
          Service("cron", own="image", image="always", port="route", is_slow=True))
    good = life.project
    life.cluster.move_tags()
    life.newest_version += 1
    life.apply(good.change("search", fault="crash after 20 s"), may_fail=True)
    life.wait(600)
    assert "jaco rollback" in life.cluster.jaco("explain", "gen")[1]
    roll_back(life)
    assert life.project == good


def test_anonymous_volume_stays_expected_while_a_new_container_starts(life):
    web = replace(WEB, own="image")
    apply(life, web)
    expected = life.get("rpc", "kv.get", '{"key": "/expected/gen/-"}')["entry"]
    apply(life, replace(web, release=2))
    assert life.get("rpc", "kv.get", '{"key": "/expected/gen/-"}')["entry"] == expected


def test_volume_that_is_only_read_moves_from_the_reader_with_data(life):
    reader, keeper = Service("cache", reads=("v2",)), replace(DB, reads=("v2",))
    apply_apart(life, reader, keeper)
    third, = set(NODES) - life.ledger.nodes_of("cache") - life.ledger.nodes_of("db")
    life.must("volume", "move", "gen/v2", third)
    assert life.ledger.nodes_of("db") == {third}


def test_service_that_returns_with_other_volumes_goes_to_the_files_that_it_reads(life):
    life.put_files()
    life.must("node", "cordon", "n2")
    apply(life, WEB, DB)
    apply(life, WEB)
    life.must("node", "uncordon", "n2")
    apply(life, WEB, replace(DB, writes=("v2",), reads=("settings",)))
    assert life.ledger.nodes_of("db") == {"n2"}


def apply_protected(life, *services):
    assert life.apply(Project(services, is_protected=True))
    life.recover()


def test_reader_of_a_directory_without_a_writer_never_gets_an_older_copy(life):
    writer, reader = replace(WEB, writes=("relative",)), replace(DB, reads=("relative",))
    apply_protected(life, writer, reader)
    move(life, "v1", "db")
    apply_protected(life, reader)
    assert "which is not copied" in life.jaco("promote", "gen/db", "--yes")[1]
    assert "without :ro" in life.jaco("explain", "gen")[1]
    apply_protected(life, replace(DB, writes=("v1", "relative")))
    life.must("promote", "gen/db", "--yes")


def test_rollback_skips_a_wrong_port_of_a_new_service(life):
    """The anonymous volume gets a name in between, which makes a revision."""
    cache = Service("cache", writes=("v1",), own="above", has_check=True, port="route")
    apply_protected(life, WEB)
    good = life.project
    life.apply(replace(good, services=(WEB, replace(cache, fault="route"))), may_fail=True)
    life.wait(30)
    apply_protected(life, WEB, cache)
    roll_back(life)
    assert life.project == good


def test_advised_moves_of_data_on_three_nodes_come_to_an_end(life):
    init, queue = Service("init", writes=("relative",), reads=("v2",)), Service("queue", reads=("v2",), own="below")
    apply_protected(life, DB, init, queue)
    free, = set(NODES) - life.ledger.nodes_of("init") - life.ledger.nodes_of("queue")
    for node in *life.ledger.nodes_of("init"), free:    # a service follows the data that has moved last
        life.jaco("volume", "move", "gen/v1", node)
    assert not life.apply(life.project.change("queue", writes=("v1", "relative")))
    assert not life.has_moved_data


@pytest.mark.parametrize("third", [{"reads": ("absolute",)}, {"writes": ("bound",)}, {"own": "named"}],
                         ids=["path", "bound", "volume"])
def test_advised_moves_gather_the_data_of_several_services_on_one_node(life, third):
    life.put_files()
    readers = [Service(name, writes=(piece,), reads=("relative",)) for name, piece in (("cron", "v2"), ("admin", "v1"))]
    mail = Service("mail", **third)
    apply(life, readers[0], mail, readers[1])
    assert len({node for name in ("cron", "mail", "admin") for node in life.ledger.nodes_of(name)}) == 3
    apply(life, readers[0], replace(mail, writes=(*mail.writes, "relative")), readers[1])


def test_rollback_that_drops_the_anonymous_volume_of_a_one_shot_ends_its_alarm(life):
    task, db = Service("init", role="task", reads=("v1",)), replace(DB, depends=(("init", "completed"),))
    apply_protected(life, task, db)
    apply_protected(life, replace(task, writes=("anonymous",)), db)
    roll_back(life)


@pytest.mark.parametrize("data", [{"writes": ("anonymous",)}, {"own": "image"}], ids=["anonymous", "image"])
def test_release_that_drops_an_anonymous_volume_starts_first(life, data):
    web = replace(WEB, port="route", is_slow=True)
    apply(life, replace(web, **data))
    began = life.cluster.now
    apply(life, web)
    assert not life.availability.find_failed_requests(web.domain, began, life.cluster.now, 0)


@pytest.mark.parametrize("seed", [0, 1, 2, 5])
def test_takeover_of_mariadb_keeps_acknowledged_rows_or_reports_their_loss(life, seed):
    apply(life, WEB)
    lose_database(life, random.Random(seed))
