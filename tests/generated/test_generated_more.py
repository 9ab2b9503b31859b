# SPDX-License-Identifier: Apache-2.0
"""The histories that the short run has no time for."""
from test_generated import SEEDS, play


def test_more_histories_meet_no_fault():
    play(range(SEEDS.stop, 140))
