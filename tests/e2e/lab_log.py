# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL with point_in_time.  It records the time of each commit, so every restore can be judged exactly."""
import datetime
import os
import time

import msgpack

import lab_backup
import lab_databases
from lab import Refused, wait_for, write_manifest

# Root may read the data, but not change it.  The data is in a subdirectory.
COMPOSE = """services:
  db:
    image: %s
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_READ_SEARCH, FOWNER, SETGID, SETUID]
    command: [postgres, -c, port=5433, -c, track_commit_timestamp=on]
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: tiger
      POSTGRES_INITDB_ARGS: --auth=scram-sha-256 %s
      DATA: /var/lib/postgresql/data/pg
      PGDATA: /var/lib/postgresql/data/pg
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -p, "5433"], interval: 1h}
volumes: {data: {}}
"""
OVERLAY = """deployment: shop
backup: {schedule: "0 0 29 2 *", databases: [%s], %s}
services: [{name: db, standby: %s, rollout: {monitor: 0s}}]
"""
LOGIN = ("env", "PGPASSWORD=tiger", "PGPORT=5433", "PGUSER=shop")
PATIENCE_S = 200    # three rounds


def format_time(ms):
    return datetime.datetime.fromtimestamp(ms / 1000, datetime.timezone.utc).isoformat(timespec="milliseconds")


def parse_time(text):
    return round(datetime.datetime.fromisoformat(text).timestamp() * 1000)


def now():
    """Later than all commits so far, and earlier than the following ones."""
    time.sleep(0.002)
    ms = int(time.time() * 1000)
    time.sleep(0.002)
    return ms


def spans(host):
    """Those of shop/db, newest first."""
    return [row for row in lab_backup.backups(host, "shop/db") if "until" in row]


def list_restorable(host):
    """The positions of the saved log that have a base backup.  log.sh describes their fields."""
    return [tag for row in lab_backup.read_snapshots(host, "shop/db:log") for tag in row["tags"]
            if tag.startswith("position=") and tag.split(":")[10] != "0"]


def wait_spans(host, holds):
    """Each list starts containers, so the next one waits until more can be restored, or for 15 seconds."""
    seen = []

    def look():
        state = [list_restorable(host), time.monotonic() // 15]
        if state == seen:
            return False
        seen[:] = state
        return holds(spans(host))
    wait_for("the spans", look, PATIENCE_S)


class Shop:
    def __init__(self, cluster, image="postgres:test", initdb="", address=None):
        self.cluster, self.by, self.compose = cluster, cluster.n1, COMPOSE % (image, initdb)
        self.storage, self.recovery = self.by.dir + "/storage", self.by.dir + "/recovery"
        self.database = "db"
        cluster.each(lab_backup.make_image)
        if image == "postgres:test":
            lab_databases.make_image(self.by.socket, "postgres")
        if address:
            os.makedirs(self.storage, exist_ok=True)
            self.by.do("backup", "setup", address, "--recovery", self.recovery, "--yes")
        else:
            lab_backup.set_up_storage(self.by, saves_state=False)

    def apply(self, backup="point_in_time: 7d", standby="false"):
        overlay = OVERLAY % (self.database, backup, standby)
        return self.by.apply(write_manifest(self.by, "shop", self.compose, overlay))

    def host(self, deployment="shop"):
        if len(self.cluster.hosts) == 1:
            return self.by
        return getattr(self.cluster, self.by.replicas(deployment + "/db")[0]["node"])

    def run(self, *argv, deployment="shop"):
        host = self.host(deployment)
        container, = (c["Id"] for c in host.containers(jaco__replica_id=deployment + "-db-0")
                      if c["State"] == "running")
        code, out = host.exec(container, *LOGIN, *argv)
        if code != 0:
            raise Refused(out)
        return out.strip()

    def sql(self, *statements, deployment="shop"):
        words = [word for statement in statements for word in ("-c", statement)]
        return wait_for(statements[0], lambda: [self.run("psql", "-qAt", "-v", "ON_ERROR_STOP=1", *words,
                                                         deployment=deployment)])[0]

    def write(self, count=20):
        """Rows of 3 kB, in transactions of their own."""
        self.sql("create table if not exists rows(token uuid default gen_random_uuid(), filler text)",
                 *["insert into rows(filler) select string_agg(md5(random()::text), '') from generate_series(1, 100)"]
                 * count)

    def commits(self):
        """Token -> millisecond of its commit."""
        return {token: int(ms) for token, ms in (line.split("|") for line in self.sql(
            "select token, floor(extract(epoch from pg_xact_commit_timestamp(xmin)) * 1000) from rows").split())}

    def tokens(self, deployment="shop"):
        return set(self.sql("select token from rows", deployment=deployment).split())

    def spans(self):
        return spans(self.by)

    def report(self):
        host = self.host()
        entry = host.call("kv.get", key="/obs/node/%s/archives" % host.name)["entry"]
        return msgpack.unpackb(entry["value"])["archives"][0]

    def wait_saved(self, ms):
        wait_for("the log to be saved", lambda: self.report().get("saved", 0) >= ms, PATIENCE_S)

    def save_now(self):
        """A new runtimed starts with a round."""
        ms = now()
        self.host().kill("runtimed")
        self.wait_saved(ms)

    def tokens_at(self, ms):
        said = self.by.do("backup", "restore", "shop/db", "--at", format_time(ms), "--as", "before", "--wait")
        assert "does not cover" not in said, said
        found = self.tokens("before")
        self.by.do("delete", "before", "--volumes", "--yes", "--wait")
        return found
