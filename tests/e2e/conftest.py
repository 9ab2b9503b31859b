# SPDX-License-Identifier: Apache-2.0
"""The import path of the end-to-end tests, and the cleanup after each."""
import glob
import os
import sys

import pytest

# The rigs, and the folders of all subjects: tests take helpers from each other.
sys.path[:0] = [os.path.dirname(__file__), *glob.glob(os.path.dirname(__file__) + "/[a-z]*/")]
import lab  # noqa: E402

os.environ.pop("CI", None)  # these tests have terminals


def pytest_configure(config):
    config.addinivalue_line("markers", "newer_engine: needs a newer Docker or restic than Debian 12's "
                            "(tests/tools/with-engines)")


@pytest.fixture(autouse=True)
def nothing_goes_on():
    """What a test that failed in the middle would leave to the next ones."""
    yield
    while lab.at_end_of_test:
        lab.at_end_of_test.pop()()
