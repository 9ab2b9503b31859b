# SPDX-License-Identifier: Apache-2.0
"""Faults of JACO that the life test finds and that are not fixed yet.

Random lives avoid them.  `tests/life/run --expected` checks that each one still fails.  When you fix one, move its
history to FIXED in test_life.py."""
import collections
import re

from life_history import show

# @pattern matches the end of every history that meets the fault; by default, its own steps in order.
Expected = collections.namedtuple("Expected", "history rule fault pattern", defaults=(None,))

EXPECTED = [
    Expected("restart_behind_nginx", 7,
             "The drain waits only for requests from the ingress.  A request from another container is cut off, unless "
             "the server finishes it after SIGTERM."),
]


def pattern_of(expected):
    return expected.pattern or " .*".join(re.match(r"\w+", word)[0] + r"\b\S*" for word in expected.history.split())


def find(history):
    """The expected failure that the last step of @history would meet, or None."""
    return next((one for one in EXPECTED if re.search(r"(?:^| )(?:%s)$" % pattern_of(one), show(history))), None)
