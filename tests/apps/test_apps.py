# SPDX-License-Identifier: Apache-2.0
"""One short pass: the reference application and two published ones on one cluster.  For all steps, see ./run."""
import contextlib
import os
import shutil
import time

import pytest

from apps_applications import Blog, Git, Notes
from apps_cluster import Cluster
from apps_steps import FAILED, PASSED, SET_UP, play, takes_step
from lab_server import save_logs

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

SHORT_PASS = [*SET_UP, "back_up_and_restore", "upgrade", "release_from_second_laptop", "take_back_bad_releases"]
APPLICATIONS = [Blog, Notes, Git]
AVAILABLE = APPLICATIONS if shutil.which("micromamba") else [Notes]


def say(line, output=""):
    print(time.strftime("%T ") + line, output, sep="\n")


@pytest.fixture(scope="module")
def results_of():
    """A function that plays the steps up to the given one, each once, and returns the results of that step."""
    played = {}

    def play_until(step):
        for name in SHORT_PASS[len(played):SHORT_PASS.index(step) + 1]:
            played[name] = play(cluster, name)
            if any(result.verdict == FAILED for result in played[name].values()):
                print("logs:", save_logs(cluster.world.servers))
        return played[step]
    with contextlib.closing(Cluster(AVAILABLE, say)) as cluster:
        yield play_until


@pytest.mark.parametrize("step, kind", [pytest.param(step, kind, id=step + "-" + kind.name)
                                        for step in SHORT_PASS for kind in APPLICATIONS if takes_step(kind, step)])
def test_the_application_works_after_the_step(results_of, step, kind):
    if kind not in AVAILABLE:
        pytest.skip("micromamba is missing. Install it: tests take MySQL and Gitea from conda-forge")
    verdict, reason = results_of(step)[kind.name]
    assert verdict == PASSED, reason
