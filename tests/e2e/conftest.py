# SPDX-License-Identifier: Apache-2.0
"""A host with both examples deployed, shared by the tests of one file."""
import glob
import os
import sys

import pytest

# The rigs, and the folders of all subjects: tests take helpers from each other.
sys.path[:0] = [os.path.dirname(__file__), *glob.glob(os.path.dirname(__file__) + "/[a-z]*/")]
import lab  # noqa: E402
import lab_net  # noqa: E402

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


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    h = lab.Host(images=("test", "hello", "web", "api", "worker", "store"))
    try:
        h.start()
        h.init()
        h.apply(os.path.join(lab.EXAMPLES, "hello", "jaco.yaml"))
        h.apply(os.path.join(lab.EXAMPLES, "shop", "jaco.yaml"))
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
