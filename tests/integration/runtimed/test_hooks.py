# SPDX-License-Identifier: Apache-2.0
"""post_start and pre_stop against a real engine: they run in the container, in their order, and who fails is
told."""
import os

import pytest

from lab_runtimed import WEB, engine, lab  # noqa: F401  fixtures

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")

HOOKS = WEB + """
    volumes: ["%s:/log"]
    environment: {NAME: web}
    post_start:
      - {command: [sh, -c, 'sleep 0.3; echo "one $$NAME $$X $$(pwd)" >> /log/a'],
         environment: {X: "7"}, working_dir: /log}
      - {command: [sh, -c, 'echo "two $$(id -u)" >> /log/a'], user: "33"}
    pre_stop:
      - command: [sh, -c, 'echo "three" >> /log/a']
      - command: [sh, -c, 'echo gone wrong; exit 4']
""".replace("$$", "$")


@pytest.fixture
def notes(tmp_path):
    """A directory that containers write to."""
    path = tmp_path / "notes"
    path.mkdir()
    path.chmod(0o777)
    (path / "a").touch()
    (path / "a").chmod(0o666)
    return path


def test_hooks_run_in_their_order(lab, notes):  # noqa: F811
    lab.apply(HOOKS % notes)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    assert (notes / "a").read_text() == "one web 7 /log\ntwo 33\n"
    lab.unwant("web")
    lab.wait(lambda: not lab.seen(rid), "it is gone")
    assert (notes / "a").read_text() == "one web 7 /log\ntwo 33\nthree\n"
    assert "pre_stop 2 (sh): exited with status 4: gone wrong" in lab.runtimed.log()


def test_failed_post_start_keeps_the_replica_out_of_service(lab):  # noqa: F811
    lab.apply(WEB + "    post_start:\n      - command: [sh, -c, 'echo no such table; exit 3']\n"
                    "      - command: [sh, -c, 'exit 9']\n")
    rid = lab.want("web")
    told = lab.wait_told(rid, lambda g: g["state"] == "degraded", "is degraded")
    assert "post_start 1 (sh): exited with status 3: no such table" in told["message"]
    assert not any(g["generations"][-1].get("healthy") for g in lab.history(rid))


def test_hook_that_cannot_run_is_reported_with_the_engine_error(lab):  # noqa: F811
    lab.apply(WEB + "    post_start:\n      - command: /no/such/program\n")
    told = lab.wait_told(lab.want("web"), lambda g: g["state"] == "degraded", "is degraded")
    assert "post_start 1 (/no/such/program)" in told["message"]
