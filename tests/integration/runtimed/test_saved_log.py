# SPDX-License-Identifier: Apache-2.0
"""What backup/log.sh takes from a database."""
import os
import subprocess

import pytest

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../daemons/runtimed/backup/log.sh")


def receive(tmp_path, stream):
    with open(SCRIPT) as f:
        script = f.read().replace('"/log/', '"%s/' % tmp_path)
    return subprocess.run(["busybox", "sh", "-euc", script + "log_receive"], input=stream, capture_output=True,
                          text=True).returncode


@pytest.mark.parametrize("stream", ["../escape 1\nxend\n", "settings 5\nab", "settings 1\nx", "settings -1\nend\n"])
def test_malformed_or_incomplete_piece_is_refused(tmp_path, stream):
    assert receive(tmp_path, "settings 1\nxend\n") == 0
    assert receive(tmp_path, stream) != 0
