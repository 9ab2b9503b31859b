# SPDX-License-Identifier: Apache-2.0
"""What needs no cluster: the comparison of output, the manual's YAML, and whether each task has a tested example."""
import re
import subprocess

import pytest

from lab import JACO, TOP
from test_tasks import EXAMPLES, TESTED
from tutorial_page import TASK_PAGES, compare, edit, read_tutorial

NO_TASKS = {"NAME", "DESCRIPTION", "SEE ALSO", "WHAT IS AN ALARM", "USERS CANNOT REACH THE APPLICATION",
            "A DEPLOYMENT DOES NOT WORK", "DATA IS MISSING", "THE CLUSTER DOES NOT WORK"}
READ_BY = {"INSTALL BY HAND": "tutorial/test_readme.py",
           "UNDO AN UPDATE THAT HAS CONVERTED DATA": "generated/test_rollback_data.py",
           "DEPLOY FROM CI (GITHUB ACTIONS, FORGEJO)": "e2e/deploy/test_previews.py"}
AS_IN_TUTORIAL = {"DEPLOY WITH GIT PUSH", "UPGRADE JACO"}
ONLY_VALIDATED = {"UPGRADE POSTGRESQL TO A NEW MAJOR VERSION"}      # this world has one version of PostgreSQL


def read(path):
    with open("%s/%s" % (TOP, path)) as f:
        return f.read()


def list_snippets():
    """The displays with keys for the shop's files, also those of subsections."""
    pattern = r'^\.\\" (?:add|file): (?:compose|jaco)\.yaml.*?^\.Ed$'
    return [pytest.param(read_tutorial(".Sh all\n" + display)["all"][0], id=page)
            for page in TASK_PAGES for display in re.findall(pattern, read("man/jaco-%s.7" % page), re.M | re.S)]


@pytest.mark.parametrize("shown, output", [
    (["reader-db-0@n3 running"], "pulling\nreader-db-0@n1   running"),
    (["restored in 6s: 533 kB"], "restored in 49s: 1.2 MB"),
    (["ALARM: n3 is lost; ...", "..."], "ALARM: n2 is lost; start it"),
])
def test_times_sizes_nodes_and_progress_may_differ(shown, output):
    assert not compare(shown, output)


@pytest.mark.parametrize("shown, output", [
    (["db  synchronous"], "db  copying"),
    (["OK"], ""),
    (["..."], "warning: port 80 is taken"),
    (["all is well"], "all is well\nALARM: n3 is lost"),
    ([], "pending: this node cannot confirm that it is this one"),
])
def test_a_missing_line_or_a_warning_is_reported(shown, output):
    assert len(compare(shown, output)) == 1


def test_every_task_has_a_tested_example():
    tasks = set(EXAMPLES) - NO_TASKS
    assert tasks == TESTED | set(READ_BY) | AS_IN_TUTORIAL | ONLY_VALIDATED
    assert [title for title in tasks if not EXAMPLES[title]] == []
    for title, path in READ_BY.items():
        assert title in read("tests/" + path)


@pytest.mark.parametrize("title", sorted(AS_IN_TUTORIAL))
def test_the_tutorial_runs_the_same_commands(title):
    typed = {step.subject for steps in read_tutorial(read("man/jaco-tutorial.7")).values() for step in steps}
    assert {step.subject.replace("shop", "reader") for step in EXAMPLES[title]} <= typed


@pytest.mark.parametrize("snippet", list_snippets())
def test_a_snippet_is_valid_in_the_shop(snippet, tmp_path):
    files = {".env": "DB_PASSWORD=secret\n", "api_key.txt": "key", "shop.conf": "currency EUR\n"}
    shop = EXAMPLES["DEPLOY AN APPLICATION"][:2] + EXAMPLES["MOUNT VOLUMES AND CONFIGURATION FILES"][:1]
    for step in shop + [snippet] * (snippet not in shop):
        name = step.subject.split()[0]
        files[name] = edit(files.get(name), step)
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    done = subprocess.run([JACO, "validate"], cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
