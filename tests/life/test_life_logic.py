# SPDX-License-Identifier: Apache-2.0
"""The parts of the life test that decide: a judge that is wrong would let every fault pass."""
import math
import random

import pytest

import life  # noqa: F401
import life_expected
from life_advice import Advice, first_command
from life_history import Coverage, choose, parse, show, shrink
from life_judge import names
from life_ledger import Ledger, Write
from life_losses_judge import Ack, find_fault
from life_step import STEPS


def ledger_with(*times):
    """A base of one row, and an acknowledged write at each time, named after it."""
    ledger = Ledger({"old"})
    for at in times:
        ledger.record(Write("w%d" % at, at, at + 0.5, True))
    return ledger


def test_an_acknowledged_write_that_is_missing_is_a_fault():
    assert "w2" in ledger_with(1, 2).check({"old", "w1"}, 5)
    assert "old" in ledger_with(1).check({"w1"}, 5)


def test_a_takeover_may_lose_only_the_writes_of_its_span():
    ledger = Ledger()
    for name, end in ("early", 1), ("late", 5):
        ledger.record(Write(name, end - 0.1, end, True))
    assert not ledger.check({"early", "late"}, 6)
    ledger.allow_loss(4, 7)
    assert "early" in ledger.check(set(), 8)
    assert not ledger.check({"early"}, 8)


def test_a_write_without_acknowledgement_may_be_missing():
    ledger = ledger_with()
    ledger.record(Write("maybe", 1, math.inf, False))
    assert ledger.check({"old"}, 5) is None
    assert ledger.check({"old", "maybe"}, 6) is None
    assert "maybe" in ledger.check({"old"}, 7)


def test_a_write_during_a_check_is_required_by_the_next_one():
    ledger = ledger_with(5)
    assert ledger.check({"old"}, 5.2) is None
    assert "w5" in ledger.check({"old"}, 9)


@pytest.mark.parametrize("found, fault", [
    ({"saved", "w9"}, None), ({"saved", "w4", "w9"}, None), ({"w9"}, "backup are missing"), ({"saved"}, "w9"),
    ({"saved", "w1", "w9"}, "not in the backup"), ({"old", "w1", "w4", "w9"}, "backup are missing")])
def test_restored_data_must_equal_the_backup_plus_later_writes(found, fault):
    ledger = ledger_with(1, 4, 9)
    ledger.confirm_restore(ledger.begin_restore({"saved"}, 3), 6)
    result = ledger.check(found, 20)
    assert fault in result if fault else result is None


@pytest.mark.parametrize("found, is_right", [({"old", "w1"}, True), ({"a", "b"}, True), ({"a"}, False), (set(), False)])
def test_an_interrupted_restore_leaves_all_old_or_all_new_data(found, is_right):
    ledger = ledger_with(1)
    ledger.begin_restore({"a", "b"}, 3)
    assert (ledger.check(found, 20) is None) == is_right


def test_a_history_survives_printing_and_parsing():
    assert show(parse("move_db cut:2& restore_db!0")) == "move_db cut:2& restore_db!0"
    with pytest.raises(ValueError, match="is not a step"):
        parse("cut:x")


def test_shrinking_keeps_only_the_steps_that_cause_the_failure():
    def fails(history):
        steps = [entry.name for entry in history]
        return "move" in steps and steps[-1] == "restore"
    assert show(shrink(parse("a b& c move:3!1 d e f restore!2"), fails)) == "move:3 restore"


def test_shrinking_keeps_a_kill_that_causes_the_failure():
    assert show(shrink(parse("a b restore!2"), lambda history: history[-1].kill_after == 2)) == "restore!2"


def draw(seed, count, is_avoided=lambda history: False):
    dice, coverage, history = random.Random(seed), Coverage(STEPS), []
    for _ in range(count):
        entry = choose(dice, STEPS.values(), history, coverage, is_avoided)
        coverage.add(history, entry.name)
        history.append(entry)
    return history, coverage


def test_a_seed_determines_the_history():
    assert draw(1, 30)[0] == draw(1, 30)[0] != draw(2, 30)[0]


def test_a_long_history_covers_every_ordered_pair():
    assert draw(1, 20)[1].missing()
    assert not draw(1, 8 * len(STEPS))[1].missing()


def test_random_histories_avoid_expected_failures():
    history, _ = draw(1, 100, life_expected.find)
    assert not any(life_expected.find(history[:n + 1]) for n in range(len(history)))


def test_each_expected_failure_matches_its_own_history():
    for expected in life_expected.EXPECTED:
        assert {entry.name for entry in parse(expected.history)} <= set(STEPS)
        assert life_expected.find(parse(expected.history)), expected.history


def test_advice_for_a_lost_server_is_not_followed():
    alarm = "ALARM: m2 is unreachable; start it; if it is gone for good, run `jaco node remove m2 --force`"
    assert first_command(alarm) is None


def test_advice_runs_on_the_server_that_it_names():
    alarm = "ALARM: m1 is deaf; see `journalctl -u jaco-dnsd`; restart it on m3: `systemctl restart jaco-dnsd`"
    assert first_command(alarm) == Advice("systemctl restart jaco-dnsd", "m3")


def test_a_row_without_a_reason_does_not_name_its_deployment():
    report = {"deployments": [{"name": "shop"}, {"name": "blog", "reason": "down"}], "alarms": ["m1 is unreachable"]}
    assert names(report, "blog") and not names(report, "shop")


def test_a_failed_job_does_not_name_its_deployment():
    report = {"deployments": [{"name": "shop", "reason": "it failed (exit 1)"}],
              "conditions": [{"key": "job shop/tidy", "effect": "it failed"}]}
    assert not names(report, "shop")


def acks(*writers):
    """One write a second, called w0, w1, ..."""
    return [Ack("w%d" % n, n, n + 0.5, writer) for n, writer in enumerate(writers)]


def test_a_takeover_may_lose_only_the_last_writes_of_the_old_server():
    assert find_fault(acks(*"aaab"), {"w0", "w3"}, 2) is None
    assert "2 writes" in find_fault(acks(*"aaab"), {"w0", "w3"}, 1)
    assert "1 writes" in find_fault(acks(*"aaab"), {"w0", "w1", "w3"}, 0)
    assert "not of one moment" in find_fault(acks(*"aaab"), {"w0", "w2", "w3"}, 2)
    assert "damaged" in find_fault(acks("a"), {"w0", "damaged"}, 2)


def test_a_write_to_the_old_server_after_one_to_the_new_is_a_fault():
    assert "both acknowledged" in find_fault(acks(*"aba"), {"w0", "w1"}, 2)
