# SPDX-License-Identifier: Apache-2.0
"""Two deployments that mount one volume find the same data after each kind of switch."""
import contextlib
import random

import pytest

from generated_data import add_guest, import_piece, release_and_roll_back, restore_piece
from generated_failures import lose
from generated_life import NODES, Life
from generated_project import Project, Service
from generated_simulator import Simulated

SWITCHES = {
    "restore": lambda life: restore_piece(life, "v1"),
    "import": lambda life: import_piece(life, "v1"),
    "move": lambda life: life.must("volume", "move", "gen/v1", min(set(NODES) - life.ledger.nodes_of("db")), "--yes"),
    "promotion": lambda life: life.must("promote", "gen/db", "--yes"),
    "takeover": lambda life: lose(life, random.Random(0))}


@pytest.mark.parametrize("is_writer, version", [(False, "new"), (True, "new"), (True, "old")])
@pytest.mark.parametrize("switch", SWITCHES)
def test_both_follow_a_switch(switch, is_writer, version):
    with contextlib.closing(Simulated()) as cluster:
        life = Life(cluster)
        cluster.ask("version", "n3", "new" if switch == "import" else version)
        life.apply(Project((Service("db", writes=("v1",), standby="failover"),)))
        volume = add_guest(life, "v1", is_writer)
        life.recover()
        SWITCHES[switch](life)
        life.recover()
        release_and_roll_back(life, volume)
        life.recover()
        assert life.ledger.find_source("v1") != volume
