# SPDX-License-Identifier: Apache-2.0
"""Lets tests import the rigs, and helpers from the tests of other daemons."""
import glob
import os
import sys

sys.path[:0] = [os.path.dirname(__file__), *glob.glob(os.path.dirname(__file__) + "/[a-z]*/")]


def pytest_configure(config):
    config.addinivalue_line("markers", "newer_engine: needs the files of Debian 13 (tests/tools/with-engines)")
