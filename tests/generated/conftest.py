# SPDX-License-Identifier: Apache-2.0
"""The real judge builds on the lab of tests/e2e."""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))


def pytest_configure(config):
    config.addinivalue_line("markers", "newer_engine: needs docker compose v2 (tests/tools/with-engines)")
