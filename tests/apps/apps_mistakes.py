# SPDX-License-Identifier: Apache-2.0
"""Twenty ordinary mistakes with the reference application, in the default order and under notes with pictures.

Each must end with a serving site, by itself or after the first command that JACO prints, and lose no note."""
import contextlib
import pathlib
import re
import shutil
import tempfile
import time

from apps_applications import MIGRATION, Notes, require
from apps_steps import FAULTS, author, for_each, visitor, wait_for_standbys
from lab import Refused, wait_for

PATIENCE_S = 100    # after which the user stops waiting, and reads the status
COLUMN = "notes/migrations/0100_extra.py"
MISTAKES = {        # a command, or changes of files: the name, the good text and the bad one; None: a new file
    "missing library": [FAULTS["missing library"]],
    "front page with errors": [FAULTS["errors"]],
    "wrong port": [FAULTS["wrong port"]],
    "listens on 127.0.0.1": [("Dockerfile", "0.0.0.0:8000", "127.0.0.1:8000")],
    "late crash": [FAULTS["late crash"]],
    "syntax error in the settings": [("notes/settings.py", "MEDIA_ROOT =", "MEDIA_ROOT")],
    "invalid migration": [(COLUMN, None, MIGRATION % ("0001_initial", 100, " nul"))],
    "forgotten migration": [("notes/models.py", "    words =", "    tag = models.TextField(blank=True)\n    words =")],
    "misspelled template": [("notes/urls.py", '"page.html", {"notes"', '"pages.html", {"notes"')],
    "misspelled program": [("Dockerfile", '["gunicorn"', '["gunicron"')],
    "misspelled command of the worker": [("compose.yaml", "rq worker", "rq wroker")],
    "tag that does not exist": [("compose.yaml", "redis:8", "redis:88")],
    "wrong port in the route": [("jaco.yaml", "port: 8000", "port: 80")],
    "renamed volume": [("compose.yaml", "uploads:", "media:")],
    "new password before the database has it": "env set notes POSTGRES_PASSWORD=another",
    "wrong address of Redis": "env set notes REDIS_URL=redis://reddis:6379/0",
    "wrong address of the database": "env set notes POSTGRES_HOST=bd",
    "wrong domain": "env set notes DOMAIN=notes.my-compnay.net",
    "optional column, and errors": [(COLUMN, None, MIGRATION % ("0001_initial", 100, "")), FAULTS["errors"]],
    "unique column, and a missing library": [
        ("notes/migrations/0101_extra.py", None, MIGRATION % ("0001_initial", 101, " unique")),
        FAULTS["missing library"]],
}


@contextlib.contextmanager
def changed(application, changes):
    """The user takes the changes out of the files afterwards."""
    with tempfile.TemporaryDirectory() as saved:
        shutil.copytree(application.directory, saved, dirs_exist_ok=True)
        for name, good, bad in changes:
            if good:
                application.edit(good, bad, name)
            else:
                pathlib.Path(application.directory, name).write_text(bad)
        yield
        shutil.rmtree(application.directory)
        shutil.copytree(saved, application.directory)


def make(application, mistake):
    """What the command says."""
    is_command = isinstance(mistake, str)
    with changed(application, [] if is_command else mistake):
        try:
            words = mistake if is_command else "apply --build"
            return application.jaco("%s --wait --timeout %ds" % (words, PATIENCE_S))
        except Refused as refusal:
            return str(refusal)


def is_over(application, revision):
    """Was the mistake refused, or taken back?"""
    record = application.cluster.get("get deployment notes")
    states = {row["state"] for row in application.cluster.get("get rollouts notes")}
    return (record["revision"] == revision or "undoes" in record) and "in_progress" not in states


def find_command(application, said):
    """The first printed command that changes something and needs no other files."""
    text = said.rpartition("Error: ")[2] + application.cluster.shell("jaco status notes; jaco explain notes; true")
    found = re.search(r"`jaco ((?!logs|explain|status|history|apply|exec)[^`]*)`", " ".join(text.split()))
    return found and found[1]


def survive(application, name):
    cluster, begin = application.cluster, time.monotonic()
    revision, command = cluster.get("get deployment notes")["revision"], None
    cluster.say("a mistake: " + name)
    with visitor(application) as errors, author(application, has_pictures=True):
        said = make(application, MISTAKES[name])
        with contextlib.suppress(Refused, AssertionError):
            wait_for("the automatic rollback", lambda: is_over(application, revision),
                     PATIENCE_S if "Error: " not in said else 20)
        if not is_over(application, revision):
            command = wait_for("a command after: " + name, lambda: find_command(application, said), 120)
            application.jaco(command + " --wait")
    application.use()
    require(not command or "--with-data" not in command, "the first advice gives up writes: %s" % command)
    cluster.say("%s: serves %s, after %d s and %d failed visits" % (
        name, "after jaco " + command if command else "by itself", time.monotonic() - begin, len(errors)))


def make_mistakes(cluster, applications, names):
    def make_all(application):
        wait_for_standbys(application)
        for name in names:
            survive(application, name)
        cluster.say("%d notes, none lost" % len(application.entries))
    for_each([one for one in applications if isinstance(one, Notes)], make_all)
