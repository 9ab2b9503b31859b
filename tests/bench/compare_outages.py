# SPDX-License-Identifier: Apache-2.0
"""Runs outages.py without the other parts of compare_waiting.py."""
import pathlib
import sys

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("e2e", "integration")]
import outages  # noqa: E402
import timeline  # noqa: E402


def rows(work, rounds):
    yield from outages.rows(min(rounds, 3))
    yield from timeline.draw()
