# SPDX-License-Identifier: Apache-2.0
"""What prepare/log.sh concludes from a list of snapshots that took days to grow, and what it takes from a database."""
import json
import os
import subprocess
import time

import pytest

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../daemons/runtimed/backup/log.sh")
DAY = 86400000
START = (int(time.time()) * 1000) - 10 * DAY


def base(name):
    return "base %s 1000" % name


def group(name, days, log, of, needs, series=1, timeline=1, number=None):
    """It restores the times @days with the base backup @of, and has the bytes @log."""
    return "log %s 10 %d 7 0 %d %d sum %d %d g%s %d %s %d 0 0" % (
        name, series, timeline, log[1], START + days[0] * DAY, START + days[1] * DAY, number or name, log[0], of, needs)


WEEK = [base("ba"), base("bb"), base("bc"),
        group("a1", (0, 1), (0, 100), "ba", 10), group("a2", (1, 2), (100, 200), "ba", 10),
        group("a3", (2, 3), (200, 300), "ba", 10),
        group("b0", (3, 4), (300, 350), "bb", 250, number="b1"), group("b1", (3, 5), (300, 400), "bb", 250),
        group("b2", (5, 9), (400, 500), "bb", 250)]


def run(tmp_path, rows, command, stdin=""):
    with open(SCRIPT) as f:
        script = f.read().replace("/tmp/", "%s/" % tmp_path).replace('"/log/', '"%s/' % tmp_path)
    (tmp_path / "rows").write_text("".join(row + "\n" for row in rows))
    return subprocess.run(["busybox", "sh", "-euc", script + """
        log_list() { cat %s/rows; }
        log_restic() { shift 2; echo "$@"; }
        restic() { :; }
        %s""" % (tmp_path, command)], input=stdin, capture_output=True, text=True)


def spans(tmp_path, rows):
    return [((span["since"] - START) / DAY, (span["until"] - START) / DAY)
            for span in json.loads(run(tmp_path, rows, "log_spans").stdout)]


def forgotten(tmp_path, rows, days):
    return set(run(tmp_path, rows, "log_forget %d" % (days * 86400)).stdout.split())


def plan(tmp_path, rows, day, saved=0):
    return run(tmp_path, rows, 'log_plan %d %d && echo "$timeline $base $groups"' % (
        START + day * DAY, START + saved * DAY)).stdout.strip()


def test_old_log_goes_with_its_base_backup(tmp_path):
    assert forgotten(tmp_path, WEEK, 20) == {"b0"}
    assert forgotten(tmp_path, WEEK, 7.5) == {"b0"}
    gone = forgotten(tmp_path, WEEK, 6)
    assert gone == {"ba", "a1", "a2", "b0"}     # bb needs a3, and bc may be about to count
    assert spans(tmp_path, [row for row in WEEK if row.split()[1] not in gone]) == [(3, 9)]


def test_last_restorable_log_is_kept_whatever_its_age(tmp_path):
    rows = WEEK + [group("n1", (9, 10), (0, 50), "0", 0, series=2)]
    assert forgotten(tmp_path, rows, 0.5) == {"ba", "a1", "a2", "b0"}


def test_missing_snapshot_ends_the_span(tmp_path):
    assert spans(tmp_path, WEEK) == [(0, 9)]
    rows = [row for row in WEEK if " a2 " not in row]
    assert spans(tmp_path, rows) == [(0, 1), (3, 9)]
    assert plan(tmp_path, rows, 2.5) == ""


def test_time_after_the_last_snapshot_needs_the_word_of_the_database(tmp_path):
    assert plan(tmp_path, WEEK, 9.5) == ""
    assert plan(tmp_path, WEEK, 9.5, saved=9.6) == "1 bb b2 b1 a3"


def test_new_timeline_wins_over_a_primary_that_was_cut_off(tmp_path):
    rows = WEEK + [group("p1", (8, 8.8), (420, 460), "bb", 250, timeline=2)]
    assert plan(tmp_path, rows, 7).startswith("1 bb b2")
    assert plan(tmp_path, rows, 8.5).startswith("2 bb p1")


def test_negative_system_identifier_is_read(tmp_path):
    (tmp_path / "list").write_text('[{"tags":["shop/db:log","position=1:-7:0"],"id":"a1"}]')
    script = 'part=shop/db; restic() { cat list; }; eval "$(sed s,/tmp/,,g "$0")"; log_list'
    assert subprocess.check_output(["busybox", "sh", "-euc", script, SCRIPT], cwd=tmp_path) == b"log a1 0 1 -7 0\n"


@pytest.mark.parametrize("stream", ["../escape 1\nxend\n", "settings 5\nab", "settings 1\nx", "settings -1\nend\n"])
def test_malformed_or_incomplete_piece_is_refused(tmp_path, stream):
    assert run(tmp_path, [], "log_receive", "settings 1\nxend\n").returncode == 0
    assert run(tmp_path, [], "log_receive", stream).returncode != 0
