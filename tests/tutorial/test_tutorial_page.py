# SPDX-License-Identifier: Apache-2.0
"""What the tutorial's test accepts as the output that a text shows."""
import pytest

from tutorial_page import compare


@pytest.mark.parametrize("shown, output", [
    (["reader-db-0@n3 running"], "pulling\nreader-db-0@n1   running"),
    (["restored in 6s: 533 kB"], "restored in 49s: 1.2 MB"),
    (["ALARM: n3 is lost; ...", "..."], "ALARM: n2 is lost; start it"),
])
def test_times_sizes_nodes_and_progress_may_differ(shown, output):
    assert not compare(shown, output)


@pytest.mark.parametrize("shown, output", [
    (["db  synchronous"], "db  copying"),
    (["OK"], ""),
    (["..."], "warning: port 80 is taken"),
    (["all is well"], "all is well\nALARM: n3 is lost"),
    ([], "pending: this node cannot confirm that it is this one"),
])
def test_a_missing_line_or_a_warning_is_reported(shown, output):
    assert len(compare(shown, output)) == 1
