# SPDX-License-Identifier: Apache-2.0
"""A revision is exactly what ran: its images, its routes, its trial and its place in the history.  The judge of each
history checks the image of every container that starts."""
from dataclasses import replace

import pytest

from generated_failures import cut_power
from generated_life import LOSS_S, NODES, SETTLE_S
from generated_project import LATE_CRASHES, Project, Service
from test_generated_fixed import DB, MIGRATION, WEB, apply, life, move, roll_back  # noqa: F401 - the fixture
from test_remedies import constrain, follow, list_advice

SITE = replace(WEB, port="route", replicas=2)
TRIAL_S = 300


def release_crash(life, service, *others, seconds=60):
    """Returns once the rollout has completed."""
    bad = replace(service, fault="crash after %d s" % seconds)
    life.apply(Project((bad, *others)), may_fail=True)
    assert life.find_current().find(service.name) == bad


def explain(life):
    return " ".join(life.jaco("explain", "gen")[1].split())


# --- the trial ---


@pytest.mark.parametrize("fault", LATE_CRASHES)
@pytest.mark.parametrize("service", [WEB, SITE, DB], ids=["worker", "site", "data"])
def test_release_that_keeps_crashing_is_rolled_back(life, service, fault):
    apply(life, service)
    life.apply(Project((replace(service, fault=fault),)), may_fail=True)
    life.wait(TRIAL_S)
    assert life.find_current().services == (service,)
    assert "revision 2 failed and was rolled back" in explain(life)
    apply(life, service)


class NeverReady(Service):
    start_s = 86400


def test_release_that_never_becomes_healthy_is_explained_with_its_log(life):
    web = replace(WEB, has_check=True)
    apply(life, web)
    broken = Project((NeverReady(**vars(web)),))
    life.save(broken)
    life.use(broken)
    status, out = life.jaco("apply", "--wait")
    assert status and "it logged: error: no such table" in " ".join(out.split()), out
    life.wait(SETTLE_S)
    said = explain(life)
    assert "rolled back" in said and "it logged: error: no such table" in said and "GET /" not in said, said
    apply(life, web)


def test_trial_continues_after_a_restart(life):
    apply(life, WEB)
    release_crash(life, WEB)
    life.must("restart", "gen/web", "--wait")
    life.wait(TRIAL_S)
    assert life.find_current().services == (WEB,)
    apply(life, WEB)


def test_crashes_after_a_migration_print_the_rollback_and_do_not_run_it(life):
    web = replace(WEB, depends=(("init", "completed"),))
    apply(life, web, MIGRATION)
    release_crash(life, web, replace(MIGRATION, release=2))
    life.wait(2 * TRIAL_S)
    assert life.find_current().find("web").fault
    assert "`jaco rollback gen --to 1`, which loses no data and undoes no migration" in explain(life)
    roll_back(life)


def test_later_release_ends_the_trial_and_the_alarm_names_the_earlier_one(life):
    apply(life, WEB, Service("queue"))
    release_crash(life, WEB, Service("queue"))
    release_crash(life, WEB, Service("queue", release=2))
    life.wait(TRIAL_S)
    assert life.find_current().find("queue").release == 2
    assert "if revision 2 is the cause, run `jaco rollback gen --to 1`" in explain(life)
    life.must("rollback", "gen", "--to", "1", "--wait")
    life.use(life.find_current())


def test_crashes_while_the_database_is_down_are_not_blamed_on_the_release(life):
    apply(life, WEB, DB)
    release_crash(life, WEB, DB)
    node, = life.ledger.nodes_of("db") - life.ledger.nodes_of("web")
    cut_power(life, node)
    life.wait(TRIAL_S)
    assert life.find_current().find("web").fault
    life.cluster.power(node, True)
    apply(life, WEB, DB)


@pytest.mark.parametrize("old, new", [
    (DB, replace(DB, name="cache")),
    (DB, replace(DB, writes=("v1", "v2"))),
    (Service("init", role="task"), Service("init", role="task", release=2))], ids=["writer", "mount", "task"])
def test_release_that_may_have_changed_data_stays(life, old, new):
    apply(life, WEB, old)
    release_crash(life, WEB, new)
    life.wait(TRIAL_S)
    assert life.find_current().find("web").fault and "`jaco rollback gen --to 1`" in explain(life)
    apply(life, WEB, new)


def test_failed_release_returns_to_one_that_has_served_despite_a_failed_task(life):
    side = Service("queue", restart="no")
    apply(life, side, WEB)
    release_crash(life, side, replace(WEB, release=2))
    life.wait(3600)
    life.apply(Project((side, replace(WEB, fault="crash"))), may_fail=True)
    life.wait(SETTLE_S)
    assert life.find_current().find("web").release == 2
    apply(life, side, WEB)


def test_rollback_to_a_release_that_crashes_too_prints_the_next_rollback(life):
    apply(life, WEB)
    release_crash(life, WEB)
    release_crash(life, replace(WEB, release=2))
    life.wait(2 * TRIAL_S)
    assert "if revision 2 is the cause, run `jaco rollback gen --to 1`" in explain(life)
    assert "web did not keep running" in life.jaco("history", "gen")[1]
    life.must("rollback", "gen", "--to", "1", "--wait")
    life.use(life.find_current())


# --- routes ---


@pytest.mark.parametrize("has_check", [False, True])
def test_wrong_port_of_a_route_is_rolled_back_and_fails_no_request(life, has_check):
    site = replace(SITE, has_check=has_check)
    apply(life, site)
    life.begin_step("typo")
    life.save(Project((replace(site, fault="route"),)))
    status, output = life.jaco("apply", "--wait", "--timeout", "1m")
    assert status != 0 and "rolled back" in output and "8081" in output, output
    life.wait(SETTLE_S)
    life.check_requests([site.domain])
    apply(life, site)


@pytest.mark.parametrize("change", [{"listens": 9090}, {"name": "front", "former_name": "web"}], ids=["port", "name"])
def test_route_follows_a_slow_release_and_its_rollback(life, change):
    site = replace(SITE, is_slow=True)
    apply(life, site)
    life.begin_step("release")
    apply(life, replace(site, **change))
    roll_back(life)
    life.check_requests([site.domain])


def test_rollback_skips_a_new_service_whose_route_never_answered(life):
    site = replace(SITE, has_check=True)
    apply(life, DB)
    life.apply(Project((DB, replace(site, fault="route"))), may_fail=True)
    apply(life, DB, site)
    roll_back(life)
    assert life.project.services == (DB,)


def test_renamed_service_that_fits_no_node_is_rolled_back_and_fails_no_request(life):
    apply(life, SITE)
    life.begin_step("rename")
    life.save(Project((replace(SITE, name="front", former_name="web", replicas=1),)))
    constrain(life, "node.labels.disk == none")
    life.wait(SETTLE_S)
    life.check_requests([SITE.domain])
    assert life.find_current().services == (SITE,) and life.get("get", "deployment", "gen")["revision"] == 3
    apply(life, SITE)


def test_removed_database_does_not_stop_a_renamed_site_early(life):
    site = replace(SITE, is_slow=True)
    apply(life, site, DB)
    life.begin_step("rename")
    apply(life, replace(site, name="front", former_name="web"))
    life.check_requests([site.domain])


def test_advice_for_an_added_service_that_does_not_start_keeps_the_others_running(life):
    apply(life, DB)
    life.apply(Project((DB, replace(SITE, fault="route"))), may_fail=True)
    assert not list_advice(life, "stop")
    follow(life, "rollback")
    life.use(life.find_current())
    assert life.ledger.starts["db"] == 1


# --- images ---


def move_tags(life):
    life.cluster.move_tags()
    life.newest_version += 1


def test_only_a_pull_changes_the_image_and_a_rollback_returns_to_it(life):
    db, web = replace(DB, image="tag"), replace(WEB, image="tag")
    apply(life, db, web)
    move_tags(life)
    move(life, "v1", "db")
    apply(life, db, replace(web, replicas=3, release=2))
    node = min(set(NODES) - life.ledger.nodes_of("db"))
    cut_power(life, node)
    life.settle(LOSS_S, life.check_outage_is_reported)
    life.cluster.power(node, True)
    life.settle(SETTLE_S, life.check_well)
    assert life.apply(life.project, is_pull=True)
    life.settle(SETTLE_S, life.check_well)
    life.must("rollback", "gen", "--wait")
    life.use_rollback()


def test_corrected_port_cures_a_release_that_is_paused_for_its_new_image(life):
    db = replace(DB, image="always", port="route")
    apply(life, db)
    move_tags(life)
    life.apply(Project((replace(db, fault="route"),)), may_fail=True)
    assert "is paused" in explain(life)
    apply(life, db)


def test_slow_start_hides_neither_the_crashes_nor_the_rollback(life):
    db = replace(DB, image="always", port="route", is_slow=True)
    apply(life, db)
    move_tags(life)
    release_crash(life, db, seconds=20)
    life.wait(TRIAL_S)
    for _ in range(12):
        life.wait(10)
        assert "`jaco rollback gen --to 1`" in explain(life)
    apply(life, db)


# --- the history ---


def test_moves_of_data_use_up_no_place_in_the_history(life):
    apply(life, DB)
    apply(life, replace(DB, release=2))
    for _ in range(12):
        move(life, "v1", "db")
    assert len(life.jaco("history", "gen")[1].splitlines()) == 3
    life.must("rollback", "gen", "--to", "1", "--wait")
    life.use(life.find_current())
    assert life.project.services == (DB,)
