# SPDX-License-Identifier: Apache-2.0
"""A new copy repeats none of production's jobs until somebody enables them, in the simulator."""
import re

import pytest

from generated_deployment import server
from test_release_order import gen  # noqa: F401 - the fixture

JOBS = """jobs:
  - {name: bill, schedule: "* * * * *", service: web, command: [task]}
  - {name: clean, schedule: "* * * * *", service: web, command: [task]}
backup: {volumes: [files]}
"""


def save(gen, release=1):  # noqa: F811
    gen.save({"web": server(release, volumes=["files:/data"])}, JOBS)


def list_started(gen, name):  # noqa: F811
    """The jobs that start in the next minutes."""
    def list_last():
        return {row["job"].split("/")[1]: row.get("last") for row in gen.get("job", "list", name)}
    before = list_last()
    gen.cluster.ask("wait", 150)
    return [job for job, last in list_last().items() if last != before[job] and "-" not in job]


def test_copy_runs_its_jobs_only_on_request_until_the_advice_is_followed(gen):  # noqa: F811
    save(gen)
    gen.run("apply", "--wait")
    assert "jaco job enable second" in gen.run("apply", "--name", "second", "--wait")
    assert list_started(gen, "second") == [] and list_started(gen, "gen") == ["bill", "clean"]
    assert [row["job"] for row in gen.get("job", "list", "second") if row.get("next")] == [
        "second/backup-files", "second/drill-files"]
    gen.run("run", "second/bill")
    save(gen, 2)
    gen.run("apply", "--name", "second", "--wait")
    gen.run("rollback", "second", "--wait")
    assert list_started(gen, "second") == []
    [note] = [note for note in gen.get("status", "second")["notes"] if "schedule" in note]
    gen.run(*re.search("`jaco ([^`]+)`", note)[1].split())
    gen.run("apply", "--name", "second", "--wait")
    assert list_started(gen, "second") == ["bill", "clean"] and "schedule" not in gen.run("status")


@pytest.mark.parametrize("name, started", [("customer", ["bill", "clean"]), ("gen-staging2", [])])
def test_only_the_name_shows_a_copy_where_the_original_is_not_deployed(gen, name, started):  # noqa: F811
    save(gen)
    gen.run("apply", "--name", name, "--wait")
    gen.run("apply", "--wait")
    gen.run("apply", "--name", name, "--wait")
    assert list_started(gen, name) == started


def test_single_jobs_are_switched_but_never_a_backup(gen):  # noqa: F811
    save(gen)
    gen.run("apply", "--wait")
    gen.run("job", "disable", "gen/bill")
    assert list_started(gen, "gen") == ["clean"]
    gen.run("job", "disable", "gen")
    gen.run("job", "enable", "gen/bill")
    assert list_started(gen, "gen") == ["bill"]
    for ref in "gen/backup-files", "gen/web", "gen/nothing", "nothing":
        gen.refuse("job", "disable", ref)
    assert gen.run("audit").count("schedule=") == 3
