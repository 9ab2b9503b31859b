# SPDX-License-Identifier: Apache-2.0
"""What users wait for, with default settings: outages.py, compare_switches.py, deploy.py and compare_release.py."""
import pathlib
import sys

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("e2e", "integration")]
import compare_release  # noqa: E402
import compare_switches  # noqa: E402
import deploy  # noqa: E402
import outages  # noqa: E402
import timeline  # noqa: E402


def rows(work, rounds):
    yield from outages.rows(min(rounds, 3))
    yield from compare_switches.measure(work, min(rounds, 3))
    yield from deploy.rows(rounds)
    yield from compare_release.rows(work, rounds)
    yield from timeline.draw()
