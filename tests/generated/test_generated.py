# SPDX-License-Identifier: Apache-2.0
"""Generated histories in the simulator."""
import pytest

import generated_history
from generated_simulator import Simulated

SEEDS = range(55)
# They have found faults that these miss.  Further steps would change what they find.
RARE_SEEDS = [149, 152, 527, 1479, 1484, 20336, 50071, 310655, 400638, 401645, 411014, 500153, 503751, 505977, 508665,
              509857, 509961, 510984, 514504, 515201, 516842, 603504, 606616, 618970, 3001150, 7000345, 8301177]


def play(seeds, data_steps=generated_history.DATA_STEPS):
    for seed in seeds:
        life, violation = generated_history.play(generated_history.generate(seed, data_steps), Simulated)
        if violation:
            pytest.fail(generated_history.explain(seed, life, violation, data_steps), pytrace=False)


def test_histories_meet_no_fault():
    play(SEEDS)
    play(RARE_SEEDS, {})
