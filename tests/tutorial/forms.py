# SPDX-License-Identifier: Apache-2.0
"""Submits every form and dialog of the team dashboard once, in Chromium on the laptop.

The command line and HTTPS requests judge each outcome.  Chromium records which code of the page has run, and a form,
field or command that was not reached fails the test."""
import concurrent.futures
import contextlib
import ctypes
import glob
import json
import os
import re
import shlex
import time

import browser
from lab import TOP, Refused, sh, wait_for
from lab_dashboard import (CLONE_NEWNET, ONE_RENDERER, click, devtools, dialog, fill, finish, labels, show, text_of,
                           unfold)

PAGES = os.path.join(TOP, "cli", "dashboard")
# The calls that open a dialog, draw a form or a field, or send something to the cluster.
FORM_CALL = re.compile(r'(?<![\w.])(?<!function )'
                       r'(?:(?:amend|confirm|open|field|run|post)\(|h\("(?:form|input|select|textarea)")')
HTML_FORMS = {"sign_in.html": 1}

NAME, GUEST = "notes", "forms-guest"
COMPOSE = """services:
  web:
    image: miniflux/miniflux:latest
    restart: unless-stopped
    expose: ["8080"]
    depends_on: [db]
    environment:
      DATABASE_URL: postgres://postgres:${PASSWORD}@db/postgres?sslmode=disable
      RUN_MIGRATIONS: "1"
      BATCH_SIZE: "11"
  db:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD: ${PASSWORD}
    secrets: [key]
    volumes: ["./db:/var/lib/postgresql/data"]
secrets:
  key: {environment: KEY}
"""
SETTINGS = """jobs: [{name: greet, service: db, schedule: "0 0 29 2 *", command: [echo, greetings]}]
services:
  - {name: web, rollout: {monitor: 1s}}
  - {name: db, rollout: {monitor: 1s}}
"""
# The page offers a filter in a directory of more than 200 files.
PHOTOS = {"jaco.yaml": "deployment: photos\nbackup: {drill: off, volumes: [files]}\n", "compose.yaml": """services:
  web:
    image: restic/restic:0.18.1
    entrypoint: [sh, -c, "mkdir -p /srv/may; for n in $$(seq 201); do echo $$n >/srv/may/$$n.jpg; done; sleep 9999"]
    stop_signal: SIGKILL
    volumes: ["files:/srv"]
volumes: {files: {}}
"""}
# Chromium does not read the system's list of authorities, so a policy adds them.  The mount is private.
TRUST = ('mount -t tmpfs none /etc/chromium && mkdir -p /etc/chromium/policies/managed && '
         'printf %s "$0" >/etc/chromium/policies/managed/trust.json && exec "$@"')


class Visit:
    """A signed-in user, and the command line of a server."""

    def __init__(self, world, page, domain, deployment):
        self.world, self.page, self.domain, self.deployment = world, page, domain, deployment
        self.address = NAME + "." + domain.partition(".")[2]

    def jaco(self, *words):
        return self.world.servers[0].run(shlex.join(["jaco", *words]))

    def get(self, *words):
        return json.loads(self.jaco(*words, "-q", "-o", "json"))

    def replicas(self, ref):
        deployment, service = ref.split("/")
        return [row for row in self.get("status", deployment).get("replicas", []) if row["service"] == service]

    def running(self, ref, count=1):
        def look():
            rows = self.replicas(ref)
            return len(rows) == count and all(row["state"] == "running" and row.get("healthy") for row in rows) and rows
        return wait_for("%d replicas of %s" % (count, ref), look)

    def sql(self, text):
        return self.jaco("exec", NAME + "/db", "--", "psql", "-U", "postgres", "-Atc", text).strip()

    def curl(self, url, *options):
        return sh(*self.world.laptop.enter("curl", "-sSf", "-m", "20", *options, url))

    def await_application(self):
        wait_for(self.address, lambda: self.curl("https://%s/healthcheck" % self.address) == "OK")

    def devtools(self, command, **params):
        return devtools(self.page, command, **params)

    def go(self, place):
        """Without a reload, which would lose the record of the code that ran."""
        self.page.run("location.hash = arguments[0]", "#/" + place)

    def submit(self, button):
        """Confirms the dialog and the questions of its commands.  Returns its output."""
        def has_ended():
            if "Continue" in labels(self.page, "dialog button"):
                click(self.page, "Continue")
            return re.search(r"Done\.|This failed\.", dialog(self.page))
        click(self.page, button)
        wait_for("the end of " + button, has_ended)
        return finish(self.page)

    def act(self, place, opener, button, **fields):
        self.go(place)
        click(self.page, opener)
        for label, value in fields.items():
            fill(self.page, label, value)
        return self.submit(button)

    def unfold(self):
        unfold(self.page)

    def apply_plan(self):
        click(self.page, "Show plan")
        wait_for("the plan", lambda: text_of(self.page, "#plan"))
        assert "Apply this plan" in labels(self.page), self.page.text()
        click(self.page, "Apply this plan")
        wait_for("the end of the apply", lambda: self.page.run("return location.hash") == "#/" + NAME
                 or text_of(self.page, "#plan") == "Nothing was applied")
        assert not text_of(self.page, "#plan"), self.page.text()


def sign_in(visit, token):
    wait_for("the form", lambda: visit.page.run("return Boolean(document.querySelector('#token'))"))
    visit.page.run("document.querySelector('#token').focus()")
    visit.page.press(*token, browser.ENTER)
    wait_for("the user's name", lambda: text_of(visit.page, "#user"))


def create(visit):
    visit.world.point(visit.address, visit.world.servers)
    visit.go("-/new")
    for label, value in (("Compose file", COMPOSE), ("Variables", "PASSWORD=hunter2\nKEY=first\n"), ("Name", NAME),
                         ("Domain", visit.address), ("More settings", SETTINGS)):
        fill(visit.page, label, value)
    visit.apply_plan()
    visit.running(NAME + "/web")
    visit.await_application()


def use_shell(visit):
    visit.go(NAME)
    click(visit.page, "Shell in " + visit.running(NAME + "/db")[0]["id"])
    wait_for("the prompt", lambda: re.search(r"[#$]", text_of(visit.page, ".screen")))
    visit.page.press(*"psql -U postgres -c 'create table marks as select 1 as n'", browser.ENTER)
    wait_for("the table", lambda: visit.sql("select n from marks") == "1")
    click(visit.page, "Close")


def back_up_and_restore(visit):
    ref, place = NAME + "/db", NAME + "/volumes"
    visit.act(place, "Set up backups for " + ref, "Apply this plan")
    visit.act(place, "Back up " + ref, "Back up")
    visit.sql("insert into marks values (2)")
    visit.act(place, "Drill " + ref, "Run the drill")
    wait_for("the passed drill", lambda: "passed" in text_of(visit.page, "table[aria-label=Data]"))
    click(visit.page, "Restore " + ref)
    fill(visit.page, "Restore it", "copy")
    fill(visit.page, "Name of the new deployment", "copy")
    assert "--as copy" in dialog(visit.page)
    fill(visit.page, "Restore it", "here")
    # the oldest, since the nightly one may have run meanwhile
    fill(visit.page, "Backup", visit.get("backup", "list", ref)[-1]["id"])
    visit.submit("Restore")
    wait_for("the restored table", lambda: visit.sql("select sum(n) from marks") == "1")


def delete_old_volume(visit):
    old, = [row for row in visit.get("get", "volumes", NAME) if row["volume"] == "jaco_%s_db" % NAME]
    click(visit.page, "Delete %s/db on %s" % (NAME, old["node"]))
    click(visit.page, "I no longer need this data")
    visit.submit("Delete")
    wait_for("its end", lambda: old["volume"] not in [row["volume"] for row in visit.get("get", "volumes", NAME)])


def add_domain_and_variable(visit):
    address = "www." + visit.address
    visit.world.point(address, visit.world.servers)
    visit.go(NAME)
    for opener, fields in ("Add domain", {"Domain": address}), ("Set variable of web", {"Name": "A", "Value": "b"}):
        click(visit.page, opener)
        for label, value in fields.items():
            fill(visit.page, label, value)
        click(visit.page, "Show plan")
        visit.submit("Apply this plan")
    wait_for("the variable", lambda: "A=b" in visit.jaco("exec", NAME + "/web", "--", "env").split())
    wait_for(address, lambda: visit.curl("https://%s/healthcheck" % address) == "OK")
    visit.running(NAME + "/web")


def add_standby(visit):
    visit.act(NAME + "/volumes", "Add a standby for %s/db" % NAME, "Apply this plan")
    wait_for("the standby", lambda: visit.get("status", NAME)["standbys"][0]["state"] in ("current", "synchronous"))


def run_job(visit):
    visit.act(NAME + "/jobs", "Run now: %s/greet" % NAME, "Run")
    assert [run["state"] for run in visit.get("job", "history", NAME + "/greet")] == ["succeeded"]
    click(visit.page, "Last runs of %s/greet" % NAME)
    wait_for("the run", lambda: "succeeded" in dialog(visit.page))
    click(visit.page, "Close")


def set_secret(visit):
    visit.act(NAME + "/secrets", "Set key", "Set", **{"New value": "second"})
    wait_for("the secret", lambda: visit.jaco("exec", NAME + "/db", "--", "cat", "/run/secrets/key") == "second")
    visit.running(NAME + "/db")


def set_and_unset_variable(visit):
    def list_set():
        return [row["name"] for row in visit.get("env", "list", NAME) if row["origin"] == "set"]
    visit.act(NAME + "/variables", "Add variable", "Set", **{"Name": "MAIL_KEY", "New value": "n$w"})
    assert list_set() == ["MAIL_KEY"] and "MAIL_KEY='n$w'" in visit.jaco("env", "export", NAME)
    visit.act(NAME + "/variables", "Unset MAIL_KEY", "Unset")
    assert not list_set()


def edit_and_roll_back(visit):
    def has_size(size):
        return "BATCH_SIZE=" + size in visit.jaco("exec", NAME + "/web", "--", "env").split()
    page, before = visit.page, visit.get("get", "deployment", NAME)["revision"]
    visit.go(NAME + "/manifest")
    click(page, "Edit")
    text = wait_for("the editor", lambda: page.run("return document.querySelector('#compose')?.value"))
    fill(page, "compose.yaml", re.sub(r'(BATCH_SIZE\W+)11', r"\g<1>22", text))
    visit.apply_plan()
    wait_for("the new value", lambda: has_size("22"))
    visit.running(NAME + "/web")
    visit.go(NAME + "/revisions")
    click(page, "Changes in revision %d" % (before + 1))
    wait_for("the change", lambda: "22" in text_of(page, "dialog ins"))
    click(page, "Close")
    visit.act(NAME + "/revisions", "Roll back to revision %d" % before, "Roll back")
    wait_for("the old value", lambda: has_size("11"))


def scale_and_restart(visit):
    old = visit.running(NAME + "/web")[0]
    visit.act(NAME, "Restart web", "Restart")
    wait_for("a new container", lambda: visit.running(NAME + "/web")[0]["generation"] > old["generation"])
    visit.act(NAME, "Scale web", "Scale", Replicas="2")
    visit.running(NAME + "/web", 2)
    click(visit.page, "Scale db")
    fill(visit.page, "Replicas", "2")
    assert "Scale" in labels(visit.page, "dialog button:disabled"), "a second database needs a confirmation"
    click(visit.page, "Cancel")


def search(visit):
    page = visit.page
    visit.go("")
    fill(page, "Filter", NAME)
    wait_for("the filter", lambda: labels(page, "table[aria-label=Deployments] th > div > a") == {NAME})
    fill(page, "Filter", "")
    visit.go(NAME + "/logs")
    fill(page, "Search", "ready to accept")
    wait_for("the matching lines", lambda: all(
        "ready to accept" in line for line in text_of(page, ".log").split("\n")))
    visit.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=page.dir)
    click(page, "Download")
    wait_for("the download", lambda: "ready to accept" in sh("cat", "%s/%s.log" % (page.dir, NAME)))
    visit.go("-/events")
    fill(page, "Search", "rollback")
    wait_for("the rollback", lambda: NAME in text_of(page, ".events"))
    click(page, "Other …")
    fill(page, "To", page.run("""
        const time = new Date(Date.now() - 7200000);
        return new Date(time - time.getTimezoneOffset() * 60000).toISOString().slice(0, 16)"""))
    click(page, "Show")
    show(page, "No events in this time.")


def drain(visit):
    def state():
        return visit.get("get", "node", node)["state"]
    node = visit.running(NAME + "/db")[0]["node"]
    visit.act("-/nodes", "Cordon " + node, "Cordon")
    assert state() == "cordoned"
    visit.act("-/nodes", "Drain " + node, "Drain")
    wait_for("an empty " + node, lambda: node not in [
        row.get("node") for row in visit.get("get", "replicas") if row["state"] == "running"])
    wait_for("the moved table", lambda: visit.sql("select sum(n) from marks") == "1")
    visit.act("-/nodes", "Uncordon " + node, "Uncordon")
    assert state() == "ready"


def promote(visit):
    def await_standby():
        return wait_for("a standby", lambda: [row for row in visit.get("status", visit.deployment).get("standbys", [])
                                              if row["state"] in ("current", "synchronous")])[0]
    ref, standby = visit.deployment + "/db", await_standby()
    visit.act(visit.deployment + "/volumes", "Promote " + ref, "Promote")
    assert visit.running(ref)[0]["node"] == standby["node"]


def stop_and_start(visit):
    """Once with the button of the page, and once with the command that a note suggests."""
    def stop():
        visit.act(NAME, "Stop", "Stop")
        wait_for("the stop", lambda: all(row["state"] != "running" for row in visit.replicas(NAME + "/db")))

    def find_suggestion():
        visit.unfold()
        return [label for label in labels(visit.page) if label.startswith("Start: " + NAME)]
    stop()
    visit.act(NAME, "Start", "Start")
    visit.running(NAME + "/db")
    stop()
    visit.go("")
    visit.act("", wait_for("the suggestion", find_suggestion)[0], "Start")
    visit.await_application()


def renew(visit):
    def served():
        return visit.curl("https://%s/healthcheck" % visit.address, "-w", "%{certs}")
    old = served()
    visit.go("")
    wait_for("the certificate", lambda: visit.unfold() or "Renew " + visit.address in labels(visit.page))
    visit.unfold()
    visit.act("", "Renew " + visit.address, "Renew")
    wait_for("a new certificate", lambda: served() != old)


def delete(visit):
    visit.go(NAME)
    click(visit.page, "Delete")
    fill(visit.page, "To confirm, type " + NAME, NAME)
    click(visit.page, "Also delete the data in its volumes")
    visit.submit("Delete")
    wait_for("the end of " + NAME, lambda: NAME not in [row["name"] for row in visit.get("get", "deployments")])
    wait_for("the end of its data", lambda: NAME not in [row.get("deployment") for row in visit.get("get", "volumes")])


def restore_one_file(visit):
    def inside(*words):
        return visit.jaco("exec", "photos/web", "--", *words).strip()
    visit.world.servers[0].run("mkdir /tmp/photos && cd /tmp/photos && " + " && ".join(
        "printf %%s %s >%s" % (shlex.quote(text), name) for name, text in PHOTOS.items()) + " && jaco apply --no-wait")
    wait_for("the files", lambda: inside("cat", "/srv/may/201.jpg") == "201")
    visit.jaco("backup", "run", "photos")
    inside("rm", "/srv/may/199.jpg")
    visit.go("photos/volumes")
    for label in "Browse photos/files", "may/":
        click(visit.page, label)
    fill(visit.page, "Name contains", "199")
    click(visit.page, "Restore 199.jpg")
    visit.submit("Restore")
    assert inside("cat", "/srv/may/199.jpg") == "199"


def issue_and_revoke(visit):
    def status_of_sign_in():
        return sh(*visit.world.laptop.enter("curl", "-so/dev/null", "-w%{http_code}", "-HJaco-Token;", "--data-binary",
                                            token, "https://%s/sign-in" % visit.domain))
    page = visit.page
    visit.go("-/tokens")
    click(page, "Issue a token")
    for label, value in ("Name", GUEST), ("Rights", "--read-only"), ("Only these deployments", NAME), ("Expires", "1d"):
        fill(page, label, value)
    click(page, "Issue")
    wait_for("the token", lambda: re.search(r"Done\.|This failed\.", dialog(page)))
    assert "Done." in dialog(page), dialog(page)
    click(page, "Show the hidden value")
    token = text_of(page, "dialog [aria-label=Token]")
    finish(page)
    issued, = [row for row in visit.get("token", "list") if row["identity"] == GUEST]
    assert issued["read_only"] and issued["deployments"] == [NAME] and issued["expires"]
    assert status_of_sign_in() == "200"
    visit.act("-/tokens", "Revoke " + GUEST, "Revoke")
    wait_for("the revocation", lambda: status_of_sign_in() == "403")


def sign_out_offline(visit):
    def set_offline(is_offline):
        visit.devtools("Network.emulateNetworkConditions", offline=is_offline, latency=0, downloadThroughput=-1,
                       uploadThroughput=-1)
    visit.devtools("Network.enable")
    set_offline(True)
    click(visit.page, "Sign out")
    show(visit.page, "You are still signed in")
    set_offline(False)
    click(visit.page, "Close")


STEPS = [issue_and_revoke, create, use_shell, back_up_and_restore, delete_old_volume, run_job, set_secret,
         set_and_unset_variable, add_domain_and_variable, edit_and_roll_back, scale_and_restart, search, renew, promote,
         drain, stop_and_start, add_standby, delete, restore_one_file, sign_out_offline]


def find_unreached(coverage):
    """"FILE:LINE" of the forms in the page's sources that did not run.  @coverage: that of Chromium's profiler."""
    ranges = {os.path.basename(script["url"]): [one for function in script["functions"] for one in function["ranges"]]
              for script in coverage}
    unreached = []
    for path in sorted(glob.glob(PAGES + "/*.js") + glob.glob(PAGES + "/*.html")):
        name = os.path.basename(path)
        with open(path, encoding="utf-8") as f:
            text = f.read()
        if name.endswith(".html") and len(re.findall("<form|<dialog", text)) != HTML_FORMS.get(name, 0):
            unreached.append(name)
        for call in FORM_CALL.finditer(text):
            line = text[:call.start()].split("\n")
            at = len(text[:call.start()].encode("utf-16-le")) // 2
            around = [one for one in ranges.get(name, []) if one["startOffset"] <= at < one["endOffset"]]
            innermost = min(around, key=lambda one: one["endOffset"] - one["startOffset"], default={"count": 0})
            if not innermost["count"] and not line[-1].lstrip().startswith("//"):
                unreached.append("%s:%d" % (name, len(line)))
    return unreached


def open_chromium(world):
    authorities = re.findall(r"-----BEGIN CERTIFICATE-----(.*?)-----END", world.read("bundle").replace("\n", ""))
    return browser.Browser(*ONE_RENDERER, launcher=world.laptop.enter(
        "unshare", "--mount", "sh", "-c", TRUST, json.dumps({"CACertificates": authorities})))


def visit_dashboard(world, domain, token, deployment):
    with open("/run/netns/" + world.laptop.ns) as ns:       # chromedriver listens there
        assert ctypes.CDLL(None).setns(ns.fileno(), CLONE_NEWNET) == 0
    with contextlib.closing(open_chromium(world)) as page:
        visit = Visit(world, page, domain, deployment)
        page.open("https://" + domain)
        sign_in(visit, token)
        visit.devtools("Profiler.enable")
        visit.devtools("Profiler.startPreciseCoverage", callCount=True, detailed=True)
        page.do("POST", "/refresh")
        for step in STEPS:
            start = time.monotonic()
            try:
                step(visit)
            except (AssertionError, Refused) as e:
                raise AssertionError("%s: %s\nThe page shows:\n%s" % (step.__name__, e, page.text())) from e
            print("%s: %.0f s" % (step.__name__, time.monotonic() - start))
        unreached = find_unreached(visit.devtools("Profiler.takePreciseCoverage")["result"])
        assert not unreached, "no step submits the forms at " + ", ".join(unreached)
        assert page.script_errors() == []
        click(page, "Sign out")
        show(page, "Sign in")


def submit_every_form(world, domain, token, deployment):
    """Signs in at https://@domain with @token, which may change the whole cluster.  The service db of @deployment
    has a standby, which gets promoted.  One node is drained and uncordoned.  All other forms act on a new deployment,
    which needs the storage for backups and the images of COMPOSE."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:      # only this thread enters the laptop's namespace
        pool.submit(visit_dashboard, world, domain, token, deployment).result()
