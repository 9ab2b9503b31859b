# SPDX-License-Identifier: Apache-2.0
"""The faults that are known and not fixed yet.  A violation that fits none of them fails the run.

Each is a function of the life and the violation.  Delete it with the fix: test_generated.py fails for one that no
history finds any more."""

KNOWN = {}
NEED_REAL_CONTAINERS = set()


def known(function):
    KNOWN[function.__name__] = function
    return function


def find(life, violation):
    return next((name for name, fits in KNOWN.items() if fits(life, violation)), None)
