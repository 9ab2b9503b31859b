# SPDX-License-Identifier: Apache-2.0
"""A team shares the variables of the reference application.  Only the administrator ever has its .env."""
import concurrent.futures
import contextlib
import ctypes
import os
import re
import sys

from apps_applications import Notes, require
from apps_laptop import Developer
from apps_steps import no_failed_request, only, step
from lab import TOP, wait_for
from lab_dashboard import CLONE_NEWNET
from lab_world import CHAT, NETWORK

sys.path.append(TOP + "/tests/tutorial")
import forms  # noqa: E402

DASHBOARD = "jaco.my-company.net"
COMMIT = "git add -A && git -c user.name=Dev -c user.email=dev@example.com commit -qm '%s'"


def require_key(application, value):
    for service in "web", "worker":
        found = application.cluster.shell("jaco exec notes/%s -- printenv MAIL_KEY" % service).strip()
        require(found == value, "%s has MAIL_KEY=%s instead of %s" % (service, found, value))


def set_in_browser(world, token, name, value):
    with open("/run/netns/" + world.laptop.ns) as ns:       # chromedriver listens there
        assert ctypes.CDLL(None).setns(ns.fileno(), CLONE_NEWNET) == 0
    with contextlib.closing(forms.open_chromium(world)) as page:
        visit = forms.Visit(world, page, DASHBOARD, "notes")
        page.open("https://" + DASHBOARD)
        forms.sign_in(visit, token)
        return visit.act("notes/variables", "Add variable", "Set", **{"Name": name, "New value": value})


def read_chat(world):
    return "\n".join(alert.get("text", "") for alert in world.alerts())


def release(application, developer, subject):
    application.prepare_upgrade(is_migration=False)
    application.cluster.shell(COMMIT % subject, application.name)
    application.deploy(developer)
    application.shows(application.versions[-1])


@step
@only(Notes)
def share_variables(application):
    """Two laptops and a pipeline release.  A key is replaced twice, and survives an old .env and a rollback."""
    cluster, world = application.cluster, application.cluster.world
    world.point(DASHBOARD, cluster.servers)
    cluster.jaco("dashboard publish " + DASHBOARD)
    cluster.jaco("hooks add https://%s/ops" % CHAT)
    cluster.shell("echo MAIL_KEY=leaked >>.env; echo .env >.gitignore; git init -q", application.name)
    release(application, cluster.admin, "Send mail")
    cluster.invite(cluster.teammate, "ann")
    release(application, cluster.teammate, "Shorten the title")
    cluster.teammate.jaco("env set notes MAIL_KEY=of-the-command --wait")
    require_key(application, "of-the-command")
    program = os.readlink(cluster.laptop.dir + "/bin/jaco")
    with contextlib.closing(Developer(world.add_laptop("ci", NETWORK + "98"), program, cluster.say)) as pipeline:
        cluster.invite(pipeline, "ci --deployment notes")
        release(application, pipeline, "Count the words")
    token = cluster.shell("jaco token issue --name bob").strip()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:      # only this thread enters the laptop's namespace
        said = pool.submit(set_in_browser, world, token, "MAIL_KEY", "of the $page").result()
    cluster.say("browser: set MAIL_KEY", said)
    wait_for("its release in the chat", lambda: "by bob" in read_chat(world))
    release(application, cluster.admin, "Fix a typo")           # with the leaked key in .env
    require_key(application, "of the $page")
    with no_failed_request(application, "the rollback"):
        cluster.teammate.jaco("rollback notes --wait")
    application.shows(application.versions[-2])
    require_key(application, "of the $page")
    for line in "env list notes", "history notes", "status notes":
        said = cluster.teammate.jaco(line)
        require(re.search(r"\bann\b|\bbob\b", said) and "$page" not in said, "jaco %s names nobody" % line)
    chat = read_chat(world)
    require('"Count the words", by ci' in chat and not re.search(r"of-the-command|\$page", chat), chat)
    cluster.jaco("backup run notes")        # a restore of the cluster may follow before the first hourly backup
