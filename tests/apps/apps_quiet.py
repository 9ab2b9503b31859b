# SPDX-License-Identifier: Apache-2.0
"""Quiet hours: ordinary traffic and routine work, which must raise no alarm and call no hook."""
import collections
import contextlib
import itertools
import random
import subprocess
import threading
import time

from apps_applications import Application, Notes, require
from lab import sh, wait_for
from lab_firmware import firmware
from lab_world import CHAT, NETWORK

VISITORS, BOTS = [NETWORK + str(n) for n in range(101, 141)], [NETWORK + "200", NETWORK + "201"]
SCANNED = ["/wp-login.php", "/.env", "/.git/config", "/xmlrpc.php", "/admin/", "/cgi-bin/status", "/robots.txt"]
PAUSE = 120     # seconds between two pieces of work, at most


class Reports(Application):
    name, images = "reports", Notes.images[:1]


class Hours:
    def __init__(self, cluster, applications):
        self.cluster, self.applications, self.reports = cluster, applications, Reports(cluster)
        self.over, self.errors = threading.Event(), []
        self.answers = []       # (kind of client, HTTP status)
        self.alarms = {}        # key of the condition: its first text
        self.releases, self.work = collections.Counter(), "nothing"

    def prepare(self):
        cluster = self.cluster
        for address in VISITORS + BOTS:
            sh("ip", "-n", cluster.laptop.ns, "addr", "replace", address + "/24", "dev", "eth0")
        cluster.publish(Reports.images)
        cluster.world.point(self.reports.domain, cluster.servers)
        self.reports.jaco("apply --wait")
        self.reports.shows("First title")
        cluster.wait_until_well()
        cluster.jaco("hooks add https://%s/ops" % CHAT)
        wait_for("a test of the hooks", lambda: cluster.servers[0].run("jaco hooks test") and cluster.world.alerts())

    # --- clients ---

    def request(self, kind, site, paths, sources, patience):
        done = subprocess.run([
            "nsenter", "--net=/run/netns/" + self.cluster.laptop.ns, "curl", "-so/dev/null", "-w%{http_code}",
            "--noproxy", "*", "--cacert", self.cluster.world.dir + "/bundle", "-m", str(patience),
            "--resolve", "%s:443:%s" % (site.domain, random.choice(self.cluster.servers).address),
            "--interface", random.choice(sources), "https://" + site.domain + random.choice(paths)],
            capture_output=True, text=True)
        self.answers.append((kind, done.stdout))

    def look(self):
        for row in self.cluster.get("status").get("conditions", []):
            if row.get("is_fault") and row["key"] not in self.alarms:
                self.alarms[row["key"]] = "%s (%s), after %s" % (row["effect"], row.get("cause", ""), self.work)
                self.cluster.say("ALARM " + self.alarms[row["key"]])

    def repeat(self, seconds, function, *arguments):
        while not self.over.wait(random.uniform(0, 2 * seconds)):
            try:
                function(*arguments)
            except Exception as e:
                self.errors.append(repr(e))

    @contextlib.contextmanager
    def traffic(self):
        jobs = [(4, self.look),
                (30, self.request, "slow reports", self.reports, ["/report"], VISITORS, 60),
                (60, self.request, "abandoned reports", self.reports, ["/report"], VISITORS, 10),
                *2 * [(1, self.request, "long polls", self.reports, ["/poll"], VISITORS, 60),
                      (1, self.request, "abandoned polls", self.reports, ["/poll"], VISITORS, 25)]]
        for site, bot in zip([*self.applications, self.reports], itertools.cycle(BOTS)):
            jobs += [(2, self.request, "visitors of " + site.name, site, [site.front], VISITORS, 60),
                     (3, self.request, "bots", site, SCANNED, [bot], 5)]
        threads = [threading.Thread(target=self.repeat, args=job) for job in jobs]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            self.over.set()
            for thread in threads:
                thread.join()

    # --- the administrator ---

    def release(self, site):
        titles = ["First title", "Second title"]
        site.edit(*(reversed(titles) if self.releases[site.name] % 2 else titles))
        self.releases[site.name] += 1
        site.jaco("apply --wait")

    def backup(self, application):
        application.use()
        application.jaco("backup run " + application.name)

    def reboot(self, server):
        @contextlib.contextmanager
        def outage(_):
            self.cluster.use(self.cluster.without(server))
            yield
            self.cluster.use(servers)

        servers = self.cluster.servers
        with firmware([server], outage) as rebooted:
            self.cluster.jaco("server reboot --on " + server.target)
        require(rebooted, server.name + " did not reboot")

    def choose_server(self):
        """The one with most of the data that has no second copy, so that services go down with it."""
        homes = [server for one in self.applications if not isinstance(one, Notes) for service in one.data
                 for server in self.cluster.servers_of(one.name + "/" + service)]
        return max(self.cluster.servers, key=homes.count)

    def do(self, function, subject, pause):
        self.work = "the %s of %s" % (function.__name__, subject.name)
        function(subject)
        time.sleep(pause)

    def spend(self, seconds):
        """The reboot comes at half time."""
        routine = itertools.cycle([*((work, one) for one in self.applications for work in (self.release, self.backup)),
                                   (self.release, self.reports)])
        start, pause = time.monotonic(), min(PAUSE, seconds / 20)
        time.sleep(pause)
        while time.monotonic() < start + seconds / 2:
            self.do(*next(routine), pause)
        self.do(self.reboot, self.choose_server(), pause)
        while time.monotonic() < start + seconds:
            self.do(*next(routine), pause)


def quiet_hours(cluster, applications, minutes):
    hours = Hours(cluster, applications)
    hours.prepare()
    known = len(cluster.world.alerts())
    with hours.traffic():
        hours.spend(minutes * 60)
    for (kind, status), count in sorted(collections.Counter(hours.answers).items()):
        cluster.say("%-20s %s %6d" % (kind, status, count))
    # A hook also announces each completed release and planned switch.
    calls = [alert["text"] for alert in cluster.world.alerts()[known:]
             if not alert["text"].endswith((" is running", "nothing was lost"))]
    cluster.say("%d releases, %d alarms, %d hook calls" % (hours.releases.total(), len(hours.alarms), len(calls)))
    complaints = [*hours.alarms.values(), *("hook: " + text for text in calls), *hours.errors[:3]]
    require(not complaints, "\n".join(complaints))
    for kind in ["long polls", *("visitors of " + one.name for one in applications)]:
        require((kind, "200") in hours.answers, "the %s were never served" % kind)
