# SPDX-License-Identifier: Apache-2.0
"""A host with both examples deployed, shared by the tests of one file."""
import os
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import lab  # noqa: E402
import lab_net  # noqa: E402

os.environ.pop("CI", None)  # these tests have terminals

EXAMPLES = os.path.join(lab.TOP, "contrib", "examples")
# They take the longest, and begin: a worker that got one at the end would keep the others waiting.
FIRST = ["test_three_nodes", "test_three_nodes_net", "test_three_nodes_wire", "test_server", "test_moves",
         "test_images", "test_hard_days", "test_one_node", "test_jobs", "test_full_disks", "test_idle", "test_uplinks",
         "test_data", "test_data_move", "test_stack", "test_recipes", "test_restores", "test_compose_life",
         "test_standby_copy", "test_standby_postgres", "test_watchdog"]


def pytest_configure(config):
    config.addinivalue_line("markers", "newer_engine: needs a newer Docker or restic than Debian 12's "
                            "(tests/tools/with-engines)")


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: FIRST.index(item.module.__name__) if item.module.__name__ in FIRST else len(FIRST))


@pytest.fixture(autouse=True)
def nothing_goes_on():
    """What a test that failed in the middle would leave to the next ones."""
    yield
    while lab.at_end_of_test:
        lab.at_end_of_test.pop()()


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    h = lab.Host(images=("test", "hello", "web", "api", "worker", "store"))
    try:
        h.start()
        h.init()
        h.apply(os.path.join(EXAMPLES, "hello", "jaco.yaml"))
        h.apply(os.path.join(EXAMPLES, "shop", "jaco.yaml"))
        yield h
    finally:
        h.close()


@pytest.fixture(scope="module")
def cluster():
    """Three hosts for test_three_nodes_net.py, and three for test_three_nodes_wire.py."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    c = lab_net.make()
    yield c
    c.close()
