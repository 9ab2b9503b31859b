# SPDX-License-Identifier: Apache-2.0
"""Judges the cluster after each step, only from outside: by requests, by commands, and by what the engines run.

    1  Every acknowledged write is there, except the last ten seconds of uploads after their takeover.
       After a restore, the data equals the backup.
    2  Requests succeed, or `status --exit-code` fails within a minute and names the deployment.
    3  The first command that `status` suggests, run as printed, helps and harms nothing else.
    4  All connected members reach the same index and state hash.
    5  Every command ends, and exits 0 only if its effect holds (life_step.py).
    6  The untouched deployment fails no request unless its own node was hit.  Nothing is left over.
    7  On a healthy cluster, a release, restart or scale of the web service fails no request (life_steps_app.py).
    8  An upgrade or restart of JACO fails no request and cuts no connection (life_unnoticed.py)."""
import itertools
import math
import re
import time

from lab import NOT_YET, conditions, wait_for
from life_advice import first_command
from life_clients import DEPLOYMENT, is_good, summarize
from life_company import each
from life_history import Entry
from life_step import Act, Violation

NEEDS_ACTION = 10
REPORT_S = 60       # rule 2
PATIENCE_S = 15     # until the administrator reacts to an alarm
RECOVERY_S = 150    # after a fault has ended, or after a remedy
NETWORK_S = 120
MOST_REMEDIES = 4
UPLOADS_LOSS_S = 10     # as jaco-data(7) and the plan promise
NOTICE_S = 3            # from the start of a step until its fault takes effect
OF_PROTECTION = r"^jaco-copy\.|-standby-run-|-backup-db-run-"    # copiers, the standby and the WAL archiver
CRASH = r"jaco-[a-z-]+\.service: Main process exited, code=(dumped|killed), status=\d+/(SEGV|ABRT|SYS|BUS|ILL|FPE)"


def names(report, deployment):
    """Every status has a row for each deployment.  That alone does not count, nor does a job that failed."""
    of_jobs = tuple(row["effect"] for row in report.get("conditions", ()) if row["key"].startswith("job "))
    return (any(row["name"] == deployment and "reason" in row and not row["reason"].startswith(of_jobs)
                for row in report.get("deployments", ())) or
            any(re.search(r"\b%s\b" % deployment, alarm) for alarm in report.get("alarms", ())))


class Look:
    """Requests, and what status says at the same time."""

    def __init__(self, company, turn):
        servers = company.connected()
        try:
            self.code, self.report = servers[turn % len(servers)].ask("status --exit-code")
            company.stopped = bool(conditions.find(self.report, "stopped", name="shop"))
        except NOT_YET as e:
            self.code, self.report = None, {"summary": str(e)}
        self.failed = [answer for answer in company.clients.sample(["blog"] if company.stopped else DEPLOYMENT)
                       if not is_good(answer)]
        self.is_alarmed = self.code == NEEDS_ACTION
        self.is_truthful = all(self.is_alarmed and names(self.report, DEPLOYMENT[a.kind]) for a in self.failed)
        self.is_serving = not self.failed and all(
            row["status"] == "active" for row in self.report.get("deployments", ()))

    def __str__(self):
        return "%s; status (exit %s): %s" % (
            "requests fail (%s)" % summarize(self.failed) if self.failed else "requests succeed", self.code,
            " | ".join([self.report.get("summary", "")] + self.report.get("alarms", []) +
                       [row["reason"] for row in self.report.get("deployments", ()) if row.get("reason")]))


def looks(company):
    """Yields a Look again and again, and enforces rule 2."""
    truthful_at = time.monotonic()
    for turn in itertools.count():
        start = time.monotonic()
        look = Look(company, turn)
        if look.is_truthful:
            truthful_at = time.monotonic()
        elif start > truthful_at + REPORT_S:
            raise Violation(2, str(look))
        yield look
        time.sleep(min(1 + turn / 4, 3))      # each look starts a dozen processes


def watch(company, seconds):
    """While a fault lasts: for at least that time, and until status tells the truth.  The last Look."""
    end = time.monotonic() + seconds
    return next(look for look in looks(company) if look.is_truthful and time.monotonic() > end)


def suggestion(company):
    """What status suggests, or the explanation that it refers to."""
    server = company.connected()[0]
    text = server.run("timeout 40 jaco status 2>&1; true")
    advice = first_command(text)
    if advice and advice.command.startswith("jaco explain"):
        text = server.run("timeout 40 %s 2>&1; true" % advice.command)
        advice = first_command(text)
    return advice


def follow(company, advice, look):
    """Runs it as printed, in the directory of the files that the administrator last fixed."""
    others = [name for name in ("blog", "site") if names(look.report, name)]
    directory = "%s/%s" % (company.home, others[0]) if others else company.checkout
    is_about_shop = names(look.report, "shop") or company.stopped or look.failed or "shop/" in advice.command
    before = None if is_about_shop else wait_for("answers of the shop", company.serving)
    act = Act(company, Entry("advice"), is_alone=True)
    server = next((server for server in company.servers if server.name == advice.server), None)
    if server:
        act.hit(server)
    act.execute("yes | " + advice.command if server else advice.command, cwd=directory, on=server)
    if before:
        watch(company, 15 if "apply" in advice.command else 0)
        after = wait_for("answers of the shop", company.serving)
        if not after <= before:
            raise Violation(3, "`%s` changed production from %s to %s" % (advice.command, before, after))
    return "`%s` (exit %d: %s)" % (advice.command, act.status, act.output[-200:])


def dismiss_losses(server, report):
    """The ledgers judge what was lost.  False: @report has no such alarm."""
    rows = [row for row in report.get("conditions", ()) if row.get("code") == "writes_lost"]
    for row in rows:
        server.run("timeout 40 %s; true" % " ".join(conditions.advised(row, "jaco loss dismiss")))
    return bool(rows)


def recover(company):
    """Rules 2 and 3: until requests succeed and status reports no fault."""
    followed, last, end = [], None, time.monotonic() + RECOVERY_S
    alarmed_since = time.monotonic()
    for look in looks(company):
        now = time.monotonic()
        if look.is_serving and look.code == 0:
            return
        if now > end or len(followed) > MOST_REMEDIES:
            raise Violation(3 if look.is_alarmed else 5, "%s: %s" % (
                "not fixed by " + ", ".join(followed) if followed else "no recovery and no usable advice", look))
        if dismiss_losses(company.connected()[0], look.report) or not look.is_alarmed:
            alarmed_since = now
        elif now > alarmed_since + PATIENCE_S or look.is_serving and not look.report.get("alarms") and not followed:
            advice = suggestion(company)
            if advice and (advice != last or now > alarmed_since + REPORT_S):
                company.say("  " + str(look))
                followed.append(follow(company, advice, look))
                last, alarmed_since, end = advice, time.monotonic(), time.monotonic() + RECOVERY_S


def must_hold(rule, what, probe, seconds=90):
    try:
        return wait_for(what, probe, seconds)
    except AssertionError as e:
        raise Violation(rule, str(e)) from e


def check_data(company):
    for part, ledger in company.ledgers.items():
        read_at, found = must_hold(1, "reading " + part, lambda: (time.monotonic(), company.read(part)), REPORT_S)
        fault = ledger.check(found, read_at)
        if fault:
            raise Violation(1, "%s: %s" % (part, fault))


def members_agree(company):
    servers = company.connected()
    states = {server.name: (info.get("revision"), info.get("state_hash"))
              for server, info in zip(servers, each(lambda server: server.get("cluster status"), servers))}
    if len(set(states.values())) > 1 or None in states[servers[0].name]:
        raise ValueError(states)
    return True


def nothing_is_left(company, first_seen):
    """An unused network is removed after a minute; a later verdict checks that, so that this one need not wait."""
    replicas = {(row["node"], row["id"]) for row in company.get("get replicas")}
    volumes = {(row["node"], row["volume"]) for row in company.get("volume list")}
    deployments = {row["name"] for row in company.get("get deployments")}
    standbys = {row.get(end) for row in company.get("status").get("standbys", ()) for end in ("primary", "node")}

    def left_on(server):
        containers, found, networks = server.run(
            "docker ps --format '{{or (.Label \"jaco.replica_id\") .Names}}'; echo -; "
            # The container of a backup job has an anonymous volume.
            "docker volume ls -q | grep -vxE '[0-9a-f]{64}'; docker volume ls -qf dangling=true; echo -; "
            "docker network ls -f type=custom --format '{{.Name}}'").split("-\n")
        containers = [name for name in containers.split()
                      if server.name not in standbys or not re.search(OF_PROTECTION, name)]
        return ([(server.name, "container", name) for name in containers
                 if (server.name, name) not in replicas or containers.count(name) > 1] +
                [(server.name, "volume", name) for name in found.split() if (server.name, name) not in volumes and
                 not any(name.startswith("jaco-files.%s." % deployment) for deployment in deployments)] +
                [(server.name, "network", name) for name in networks.split()
                 if not any(name.startswith("jaco_%s_" % deployment) for deployment in deployments)])
    left, now = sum(each(left_on, company.connected()), []), time.monotonic()
    networks = {one: first_seen.get(one, now) for one in left if one[1] == "network"}
    first_seen.clear()
    first_seen.update(networks)
    left = [one for one in left if one not in networks or networks[one] < now - NETWORK_S]
    if left:
        raise ValueError(left)
    return True


def check_daemons(company):
    """systemd restarts a daemon that crashed so quickly that no other rule would notice."""
    for server in company.connected():
        # If journalctl cannot find the entry of its cursor, it fails without a word.  Then all lines count.
        lines = server.run("read_new() { journalctl -q -o cat -t systemd --cursor-file=/var/log/life-cursor; }; "
                           "read_new || { rm /var/log/life-cursor; read_new; }")
        for crash in re.finditer(CRASH, lines):
            if crash[0].split(":")[0] + ": Watchdog timeout" not in lines:
                raise Violation(6, "on %s, %s" % (server.name, crash[0]))


class Judge:
    def __init__(self, company):
        self.company, self.unused_networks = company, {}
        self.blog_server, self.blog_answers, self.hanging = None, 0, []
        self.uploads_server = None

    def allow_loss_of_uploads(self):
        """Only if their server was lost, and they run on another one now."""
        company = self.company
        before, self.uploads_server = self.uploads_server, company.server_of("shop/files").name
        for hit in company.hits:
            if hit.is_loss and hit.end == math.inf and hit.server == before != self.uploads_server:
                company.ledgers["uploads"].allow_loss(hit.start - UPLOADS_LOSS_S, hit.start + NOTICE_S)

    def check_blog(self):
        company = self.company
        homes = {self.blog_server, company.server_of("blog/web").name}
        answers = company.clients.answers[self.blog_answers:]
        hanging = [a for a in company.clients.hanging() if a not in self.hanging]
        failed = [a for a in answers + hanging if a.kind == "blog" and not is_good(a) and not any(
            hit.server in homes | {a.server} and hit.start <= a.end and a.start <= hit.end for hit in company.hits)]
        if failed:
            raise Violation(6, "the blog on %s failed requests: %s" % (" and ".join(filter(None, homes)),
                                                                       summarize(failed)))
        self.blog_server, self.blog_answers = company.server_of("blog/web").name, self.blog_answers + len(answers)
        self.hanging += hanging

    def verdict(self):
        """Raises Violation."""
        company = self.company
        recover(company)
        must_hold(4, "the same state on all members", lambda: members_agree(company))
        if not company.stopped:
            self.allow_loss_of_uploads()
            check_data(company)
        must_hold(6, "the removal of leftovers", lambda: nothing_is_left(company, self.unused_networks))
        check_daemons(company)
        self.check_blog()
        for hit in company.hits:
            hit.end = min(hit.end, time.monotonic())
