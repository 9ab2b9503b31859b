# SPDX-License-Identifier: Apache-2.0
"""A company whose PostgreSQL, MariaDB, SQLite and uploads have standbys, and the loss of a node with their data."""
import collections
import contextlib
import datetime
import functools
import glob
import itertools
import subprocess
import time

import life_shop
from life_clients import Browsers
from life_company import FIRST_SERVERS, Company, each
from life_judge import check_daemons, dismiss_losses, must_hold
from life_losses_judge import Ack, find_fault, lost_seconds
from life_step import Violation

# The service that has the data, and the seconds of writes that it may lose: the default of max_loss.
STORES = {"postgres": 0, "mariadb": 30, "sqlite": 30, "uploads": 30}
COMPOSE = """x-app: &app {image: "%(image)s", init: true, command: [serve], expose: ["8080"]}
services:
  postgres:
    image: "%(image)s"
    entrypoint: [start-database]
    command: [postgres, -c, shared_buffers=8MB]
    environment: {PGDATA: /var/lib/postgresql/data, PGUSER: postgres}
    stop_signal: SIGINT
    expose: ["5432"]
    volumes: ["postgres:/var/lib/postgresql/data"]
  web: {<<: *app, environment: {STORE: postgres, PGHOST: postgres, PGUSER: postgres}}
  mariadb: {<<: *app, environment: {STORE: mariadb}, volumes: ["mariadb:/data"]}
  sqlite: {<<: *app, environment: {STORE: sqlite}, volumes: ["./sqlite:/data"]}
  uploads: {<<: *app, environment: {STORE: uploads}, volumes: ["uploads:/data", "index:/index"]}
volumes: {postgres: {}, mariadb: {}, uploads: {}, index: {}}
"""
OVERLAY = """deployment: shop
acme: off
backup: off
routes:
  - {domain: postgres.test, service: web, port: 8080}
  - {domain: mariadb.test, service: mariadb, port: 8080}
  - {domain: sqlite.test, service: sqlite, port: 8080}
  - {domain: uploads.test, service: uploads, port: 8080}
services:
  - {name: web, placement: global}
  - {name: postgres, standby: true}
  - {name: mariadb, standby: true, failover: reschedule}
  - {name: sqlite, standby: true, failover: reschedule}
  - {name: uploads, standby: true, failover: reschedule}
"""
PATH = "/cgi-bin/store"
RECOVERY_S = 300
Loss = collections.namedtuple("Loss", "how when store delay")


class Writers(Browsers):
    """Every second, they write to each store through each server, also through one that is cut off from the others."""

    def __init__(self, ns, servers):
        super().__init__(ns)
        self.acks, self.numbers = {store: [] for store in STORES}, itertools.count()
        self.begin(self.repeat, list(itertools.product(servers, STORES)))

    def repeat(self, pairs):
        for server, store in itertools.cycle(pairs):
            if self.over.wait(1 / len(pairs)):
                return
            self.begin(self.write, store, server)

    def write(self, store, server):
        """A write starts when it is sent.  Before that, the kernel may have tried a dead server for a minute."""
        name, start = "w%d" % next(self.numbers), []
        status, writer = self.exchange(server, store + ".test", PATH + "?" + name,
                                       on_connect=lambda: start.append(time.monotonic()))
        if status == 200:
            self.acks[store].append(Ack(name, start[0], time.monotonic(), writer))

    def read(self, store, server):
        status, body = self.ask(server, store + ".test", PATH)
        if status != 200:
            raise ValueError("%s: %s %s" % (store, status, body[:100]))
        return set(body.split())


class Stores(Company):
    image_script = life_shop.HERE + "/store/image"

    def __init__(self, settings, faults, say):
        """@settings are lines of jacod.yaml, and @faults is JACO_FAULT of runtimed."""
        self.settings, self.faults = settings, faults
        super().__init__(say=say)

    def found(self):
        self.founders = self.rent(FIRST_SERVERS)
        self.do("server add --package %s %s" % (self.dist, " ".join(server.target for server in self.founders)))
        each(lambda server: server.run(
            "printf '%s' >>/etc/jaco/jacod.yaml; sed -i 's/keep_entries/&%s/' /etc/systemd/system/jaco-*/life.conf; "
            "systemctl daemon-reload; systemctl restart jaco-schedd jaco-runtimed" % (self.settings, self.faults)),
            self.founders)
        self.away.clear()
        self.do("apply --wait", life_shop.write_files(self.home + "/shop", {
            "compose.yaml": COMPOSE % {"image": life_shop.IMAGE}, "jaco.yaml": OVERLAY}))
        self.clients = Writers(self.laptop.ns, self.founders)

    def standbys(self, since=0):
        """{store: its row of status}, once all can take over, with a copy from after @since."""
        code, report = self.connected()[0].ask("status --exit-code")
        dismiss_losses(self.connected()[0], report)
        rows = {row["service"]: row for row in report.get("standbys", ())}
        # A node that was hit five times in a row keeps its alarm for some minutes.
        only_flaps = ({row.get("code") for row in report.get("conditions", ()) if row["is_fault"]} == {"node_flaps"} and
                      all(row["status"] == "active" for row in report["deployments"]))
        if (code and not only_flaps) or rows["postgres"]["state"] != "synchronous" or not all(
                row["state"] == "current" and datetime.datetime.fromisoformat(row["copied"]).timestamp() > since
                for store, row in rows.items() if STORES[store]):
            raise ValueError(report.get("alarms"), report.get("notes"), rows)
        return rows

    def await_freeze(self, server, store):
        """Returns whether @store was seen frozen, which is done with ptrace.  Only changing data needs that."""
        container = server.run("docker ps -q --no-trunc -f label=jaco.service=" + store).strip()
        with open(next(glob.iglob("/sys/fs/cgroup/**/*%s*/cgroup.procs" % container, recursive=True))) as f:
            status = "/proc/%s/status" % min(f.read().split(), key=int)
        server.run("docker exec -d %s timeout 70 sh -c 'while :; do echo $RANDOM >/data/busy; usleep 20000; done'"
                   % container)
        end = time.monotonic() + 70
        while time.monotonic() < end:
            with contextlib.suppress(OSError), open(status) as f:
                if "TracerPid:\t0" not in f.read():
                    return True
            time.sleep(0.002)
        return False

    def choose_moment(self, loss, server):
        """Returns what is going on when the fault begins, and the command that runs."""
        if loss.when == "pass" and loss.store != "postgres":
            return "during a pass" if self.await_freeze(server, loss.store) else "at any time", None
        if loss.when != "promotion":
            time.sleep(loss.delay * 5)
            return "at any time", None
        other = next(one for one in self.founders if one is not server)
        command = subprocess.Popen(other.enter("timeout", "20", "jaco", "promote", "shop/" + loss.store),
                                   stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(loss.delay)
        return "during a promotion", command

    def await_writes(self, store, since, old_writers):
        """Seconds until a new server acknowledges a write."""
        return must_hold(2, "the takeover of " + store, lambda: [
            ack.end - since for ack in self.clients.acks[store] if ack.end > since and ack.writer not in old_writers],
            RECOVERY_S)[0]

    def judge(self, store):
        """Returns the seconds of writes that are lost."""
        acks = self.clients.acks[store]
        before = list(acks)
        found = must_hold(1, "reading " + store, lambda: self.clients.read(store, self.founders[0]))
        fault = find_fault(before, found, STORES[store])
        if fault:
            raise Violation(1, "%s: %s" % (store, fault))
        acks[:len(before)] = [ack for ack in before if ack.name in found]
        return lost_seconds(before, found)

    def remove_old_uploads(self):
        """The servers' disks are a tmpfs, where every file is read in each freeze.  Their number must not grow."""
        self.do("exec shop/uploads -- sh -c 'find /index -name w\\* -mmin +4 -exec rm {} + && "
                "find /data -name w\\* -mmin +5 -exec rm {} +'")
        acks, oldest = self.clients.acks["uploads"], time.monotonic() - 180
        del acks[:max((i + 1 for i, ack in enumerate(acks) if ack.start < oldest), default=0)]

    def remove_old_volumes(self):
        """Only a takeover that loses changes leaves one."""
        for row in self.get("volume list shop"):
            if not row.get("used_by") and not row.get("standby_of") and not row["volume"].startswith("/"):
                self.connected()[0].run("jaco volume remove %s --node %s; true" % (row["volume"], row["node"]))

    def lose(self, loss):
        """Returns the moment, and {store: (seconds without writes, seconds of lost writes)}.  Raises Violation."""
        rows = must_hold(2, "all standbys", self.standbys, RECOVERY_S)
        server, = (one for one in self.founders if one.name == rows[loss.store]["primary"])
        hit = [store for store in STORES if rows[store]["primary"] == server.name]
        for store in STORES:
            self.await_writes(store, time.monotonic(), ())
        old_writers = {ack.writer for store in hit for ack in self.clients.acks[store]}
        moment, command = self.choose_moment(loss, server)
        self.away.add(server)
        if loss.how == "power cut":
            server.power_cut()
        else:
            self.wire.split([server.name], [one.name for one in self.connected()])
        start = time.monotonic()
        pauses = {store: self.await_writes(store, start, old_writers) for store in hit}
        if command:
            command.wait()
        self.wire.mend()
        if loss.how == "power cut":
            server.power_on()
        self.away.clear()
        must_hold(2, "new standbys", functools.partial(self.standbys, time.time()), RECOVERY_S)
        lost = {store: self.judge(store) for store in STORES}
        for store in set(STORES) - set(hit):
            if lost[store]:
                raise Violation(1, "%s lost writes, although its node was not hit" % store)
        check_daemons(self)
        self.remove_old_uploads()
        self.remove_old_volumes()
        return moment, {store: (pauses[store], lost[store]) for store in hit}
