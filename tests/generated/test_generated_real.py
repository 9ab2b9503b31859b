# SPDX-License-Identifier: Apache-2.0
"""Generated histories with real containers, beside docker compose."""
import os
import subprocess

import pytest

import generated_history
from generated_real import Real

pytestmark = pytest.mark.newer_engine


@pytest.mark.parametrize("seed", [111])  # a planned reboot, a corrected mount and a build argument
def test_history_meets_no_fault(seed):
    if os.geteuid() != 0 or subprocess.run(["docker", "compose", "version"], capture_output=True).returncode:
        pytest.skip("needs root and docker compose v2: tests/tools/with-engines trixie")
    life, violation = generated_history.play(generated_history.generate(seed), Real)
    assert not violation, "\n".join(life.transcript)
