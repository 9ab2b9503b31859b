# SPDX-License-Identifier: Apache-2.0
"""The short form of the life test: histories that failed once, and one seed.  For a long run, see ./run."""
import os
import random

import pytest

import life_expected
from lab_server import save_logs
from life import Life
from life_company import Company
from life_history import Coverage, parse, show
from life_step import STEPS, Violation

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

FIXED = {
    "server_with_an_old_disk_catches_up": "old_disk:1",
    "server_that_boots_with_a_wrong_clock_rejoins": "boot_with_wrong_clock:8",
    "former_members_rejoin_and_restart_their_containers": "lose_majority:1",
    "moved_volume_is_restored_and_survives_a_rollback": "move_uploads!0 restore_uploads rollback",
    "removed_network_and_mistyped_configuration_do_no_harm": "remove_network mistype_configuration",
    "restart_and_scale_fail_no_request": "restart:4 scale:2 scale:4 set_variable",
    "nginx_that_resolves_once_survives_a_migration_and_a_release": "release_plain_nginx migrate_while_stopped",
    "upgrade_goes_unnoticed_and_standbys_are_promoted_after_a_stop":
        "upgrade stop start promote_db promote_uploads",
    "standby_takes_over_after_a_power_cut": "release_persistent_worker power_loss_of_primary",
    "rolling_reboot_continues_after_a_kill": "reboot_servers!12",
    "update_of_the_servers_continues_after_a_kill": "update_servers:1!14",
}
# They change the shop for good or take minutes, so the seed leaves them out.
LAST_STEPS = ["migrate_while_stopped", "release_without_protect", "power_loss_of_primary", "reboot_servers",
              "update_servers", "stop_jaco_on_primary", "reboot_all_at_once", "upgrade_db", "restore_db_to_a_time",
              "restart_all_daemons", "migrate_and_roll_back_with_data"]
SEED, SEED_STEPS = 55, 3


@pytest.fixture(scope="module")
def company():
    made = Company()
    yield made
    made.close()


@pytest.fixture(scope="module")
def lives():
    """The life that the tests continue, since a new one takes half a minute.  A failure ends it."""
    return []


def continue_life(company, lives, play):
    is_new = not lives
    life = Life(company) if is_new else lives.pop()
    try:
        if is_new:
            life.begin()
        play(life)
    except Violation as violation:
        pytest.fail("%s\nlogs: %s\nto repeat and shrink it: tests/life/run '%s'"
                    % (violation, save_logs(company.servers), show(life.history)), pytrace=False)
    lives.append(life)


def test_the_history_of_a_fixed_seed_breaks_no_rule(company, lives):
    def play(life):
        dice, coverage = random.Random(SEED), Coverage(STEPS)
        while len(life.history) < SEED_STEPS:
            life.play_random(dice, coverage, life_expected.find, without=LAST_STEPS)
    continue_life(company, lives, play)


@pytest.mark.parametrize("history", FIXED.values(), ids=FIXED)
def test_a_history_that_failed_once_breaks_no_rule(company, lives, history):
    continue_life(company, lives, lambda life: life.replay(parse(history)))
