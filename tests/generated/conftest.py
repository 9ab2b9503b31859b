# SPDX-License-Identifier: Apache-2.0
"""The real judge builds on the lab of tests/e2e, and conditions.py is in tests/integration."""
import os
import sys

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", name) for name in ("e2e", "integration")]


def pytest_configure(config):
    config.addinivalue_line("markers", "newer_engine: needs docker compose v2 (tests/tools/with-engines)")
