#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The requests, bytes and peak memory of a day of backups on S3, beside plain restic with a cache.

    sudo tests/tools/with-engines trixie env JACO_BUILD=$PWD/build python3 tests/bench/backup_bill.py

MinIO, from conda-forge, answers each request after 100 ms.  Three of five volumes change every hour.  The repository
also has the records of 30 days with a busy PostgreSQL; they are generated, and name the trees of real backups.
One hour and one night are measured, and a day is 23 hours and a night.
point_in_time.py counts the requests of the log.
"""
import collections
import contextlib
import datetime
import glob
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
import lab  # noqa: E402
import lab_backup  # noqa: E402
from lab_clock import Clock  # noqa: E402

MINIO, PORT, RELAY_PORT, DELAY_S = "/var/tmp/jaco-minio", 9000, 9001, 0.1
VOLUMES, CHANGING, INDEXES = "abcde", "abc", 1500
KEEP = ["--keep-daily", "7", "--keep-weekly", "4", "--keep-monthly", "6", "--keep-last", "3"]
KEYS = {"AWS_ACCESS_KEY_ID": "benchmark", "AWS_SECRET_ACCESS_KEY": "benchmark", "RESTIC_PASSWORD": "benchmark"}
REQUEST = re.compile(rb"(GET|HEAD|PUT|POST|DELETE) /\w+/?(\?|[a-z]*)\S* HTTP/1\.1\r\n")


def relay(address, log):
    """Writes a line for each piece of data: its size, and the kind of the request that it begins."""
    def copy(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                request = REQUEST.match(data)
                os.write(out, b"%d %s\n" % (len(data), b"/".join(request.groups()) if request else b""))
                time.sleep(DELAY_S if request else 0)
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)
    out = os.open(log, os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    listener = socket.create_server((address, RELAY_PORT))
    while True:
        ends = listener.accept()[0], socket.create_connection(("127.0.0.1", PORT))
        for source, target in ends, ends[::-1]:
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=copy, args=(source, target), daemon=True).start()


class Bench:
    def __init__(self, host):
        self.host, self.log, self.hours = host, pathlib.Path(host.dir, "requests"), 0
        self.clock = Clock(pathlib.Path(host.dir))
        self.costs = collections.defaultdict(dict)

    def address(self, bucket, is_near=False):
        server = ("127.0.0.1", PORT) if is_near else (self.host.address, RELAY_PORT)
        return "s3:http://%s:%d/%s" % (*server, bucket)

    def restic(self, bucket, *argv, is_near=False):
        return lab.sh(*self.host.enter(
            "env", *map("=".join, KEYS.items()), "GOGC=400", "GOMAXPROCS=1", lab_backup.RESTIC,
            "-r", self.address(bucket, is_near), "--cache-dir", self.host.dir + "/cache", *argv))

    def copy(self, source, target):
        options = "provider=Minio,env_auth,endpoint='http://127.0.0.1:%d'" % PORT
        lab.sh(*self.host.enter(
            "env", "-u", "AWS_CA_BUNDLE", *map("=".join, KEYS.items()), "rclone", "copy", "--transfers=16",
            *(path if path[0] == "/" else ":s3,%s:%s" % (options, path) for path in (source, target))))

    def memory(self):
        total = 0
        for path in glob.glob("/proc/[0-9]*/comm"):
            with contextlib.suppress(OSError, IndexError):
                process = pathlib.Path(path).parent
                if (process / "comm").read_text() == "restic\n" and b"=benchmark" in (process / "environ").read_bytes():
                    total += int((process / "statm").read_text().split()[1]) * 4096
        return total

    @contextlib.contextmanager
    def measure(self, who, what):
        def watch():
            while not done.wait(0.2):
                peaks.append(self.memory())
        start, peaks, done, began = self.log.stat().st_size, [0], threading.Event(), time.monotonic()
        threading.Thread(target=watch, daemon=True).start()
        yield
        done.set()
        rows = [line.split() for line in self.log.read_text()[start:].splitlines()]
        kinds = collections.Counter(row[1].replace("GET/?", "LIST") for row in rows if row[1:])
        cost = self.costs[who][what] = (kinds.total(), sum(int(row[0]) for row in rows), max(peaks))
        print("%s, %s: %d requests, %.1f MB, peak %d MB, %d s\n  %s" % (
            who, what, cost[0], cost[1] / 1e6, cost[2] / 1e6, time.monotonic() - began,
            ", ".join("%s %d" % pair for pair in kinds.most_common())), flush=True)

    def add_history(self, key):
        """As late in the day, before the prune."""
        def add(kind, record):
            lab_backup.add_file(directory / kind, lab_backup.seal(key, json.dumps(record).encode()))

        def add_snapshot(tag, hours, host="jaco"):
            model = models.get(tag, models["jaco-backup/state"])
            add("snapshots", {"time": (now - datetime.timedelta(hours=hours)).isoformat(), "hostname": host,
                              "tags": [tag], **{name: model[name] for name in ("tree", "paths", "summary")}})
        directory, now = pathlib.Path(self.host.dir, "history"), datetime.datetime.now(datetime.timezone.utc)
        models = {one["tags"][0]: one for one in json.loads(self.restic("jaco", "snapshots", "--json", is_near=True))}
        for kind in "index", "snapshots":
            (directory / kind).mkdir(parents=True)
        for _ in range(INDEXES):
            add("index", {"packs": []})
        for name in VOLUMES:
            for days in (*range(1, 8), 14, 21, 30):
                add_snapshot("shop/" + name, 24 * days)
            for hours in range(1, 69) if name in CHANGING else ():
                add_snapshot("shop/" + name, hours, "jaco-hourly")
        for hours in (*range(1, 24), *range(24, 30 * 24, 24)):
            add_snapshot("jaco-backup/state", hours)
        for hours in range(7 * 24 + 60):
            add_snapshot("shop/db:log", hours)
        add_snapshot("jaco.pruned", 12)
        self.copy(str(directory), "jaco")

    def change(self):
        script = "for v in %s; do head -c 1000000 /dev/urandom >$0/$v/new%d; done" % (" ".join(CHANGING), self.hours)
        self.host.do("exec", "shop/web", "--", "sh", "-c", script, "/srv")
        lab.sh("sh", "-c", script, self.host.dir + "/plain")

    def list_runs(self):
        jobs = ["shop/backup-" + name for name in VOLUMES] + ["jaco-backup/backup-state"]
        return [self.host.get("job", "history", job) for job in jobs]

    def play_hour(self, what):
        def has_ended():
            time.sleep(2)
            now = self.list_runs()
            return all(new != old and all(run["state"] != "running" for run in new)
                       for new, old in zip(now, before)) and now
        self.hours += 1
        self.change()
        before = self.list_runs()
        with self.measure("JACO", what):
            self.clock.shift(self.hours * 3700)
            self.host.do("node", "label", "n1", "hour=%d" % self.hours)     # so that schedd plans at once
            runs = lab.wait_for("the hourly runs", has_ended, 1200)
        assert all(run["state"] != "failed" for job in runs for run in job), runs
        with self.measure("restic", what):
            self.back_up_plainly(CHANGING, "jaco-hourly")

    def back_up_plainly(self, volumes, host):
        for name in volumes:
            self.restic("plain", "backup", "--host", host, "--tag", "shop/" + name,
                        "%s/plain/%s" % (self.host.dir, name))
        self.restic("plain", "backup", "--host", "jaco", "--tag", "jaco-backup/state", "--stdin-from-command", "--",
                    lab.JACO, "--root", self.host.root, "get", "deployments", "-o", "json")

    def play_night(self):
        self.change()
        # so that a prune is due
        self.restic("jaco", "forget", "--tag", "jaco.pruned", "--unsafe-allow-remove-all", is_near=True)
        with self.measure("JACO", "night"):
            subprocess.run(self.host.enter(lab.JACO, "--root", self.host.root, "backup", "run"), check=True,
                           stdout=subprocess.DEVNULL)
        with self.measure("restic", "night"):
            self.back_up_plainly(VOLUMES, "jaco")
            for name in VOLUMES:
                self.restic("plain", "forget", "--host", "jaco", "--tag", "shop/" + name, "--group-by", "tags", *KEEP)
            self.restic("plain", "forget", "--host", "jaco-hourly", "--group-by", "tags", "--keep-within", "2d",
                        "--prune")

    def deploy(self):
        host, storage = self.host, self.host.dir + "/empty"
        key = lab_backup.create_repository(storage, KEYS["RESTIC_PASSWORD"])
        self.copy(storage, "jaco")
        pathlib.Path(host.dir, "keys").write_text("".join("%s=%s\n" % pair for pair in KEYS.items()))
        host.stop()
        host.start("env", *map("=".join, self.clock.env.items()))
        host.do("backup", "setup", self.address("jaco"), "--env-file", host.dir + "/keys",
                "--recovery", host.dir + "/r", "--yes")
        compose = {"services": {"web": {"image": "jaco/test:1", "volumes": ["%s:/srv/%s" % (v, v) for v in VOLUMES]}},
                   "volumes": dict.fromkeys(VOLUMES)}
        host.apply(lab.write_manifest(host, "shop", json.dumps(compose), (
            "deployment: shop\nacme: off\nprotect: true\nbackup: {drill: off, timezone: Etc/GMT%+d}"
            % (time.gmtime().tm_hour - 12))))
        script = "for v in %s; do mkdir -p $0/$v; head -c 1000000 /dev/urandom >$0/$v/old; done" % " ".join(VOLUMES)
        host.do("exec", "shop/web", "--", "sh", "-c", script, "/srv")
        lab.sh("sh", "-c", script, host.dir + "/plain")
        subprocess.run(host.enter(lab.JACO, "--root", host.root, "backup", "run"), check=True,
                       stdout=subprocess.DEVNULL)
        time.sleep(20)  # the state is saved once more
        self.add_history(key)
        self.copy("jaco", "plain")

    def report(self):
        days = {who: [23 * cost["hour"][i] + cost["night"][i] for i in (0, 1)]
                + [max(cost["hour"][2], cost["night"][2])] for who, cost in self.costs.items()}
        for who, (requests, size, peak) in days.items():
            print("%s, day: %d requests, %.0f MB, peak %d MB" % (who, requests, size / 1e6, peak / 1e6))
        print("ratio: requests %.2f (goal 1.2), bytes %.2f, peak memory %.2f" % tuple(
            ours / theirs for ours, theirs in zip(days["JACO"], days["restic"])))


def main():
    if not os.path.exists(MINIO + "/bin/minio"):
        lab.sh("micromamba", "create", "-y", "-q", "-p", MINIO, "-c", "conda-forge", "minio-server")
    with lab_backup.running_host() as host, contextlib.ExitStack() as stack:
        bench = Bench(host)
        bench.log.touch()
        for argv in (["env", "MINIO_ROOT_USER=benchmark", "MINIO_ROOT_PASSWORD=benchmark", "MINIO_BROWSER=off",
                      "MINIO_UPDATE=off", MINIO + "/bin/minio", "server", "--quiet", "--address", "127.0.0.1:%d" % PORT,
                      host.dir + "/s3"], [sys.executable, __file__, host.address, str(bench.log)]):
            stack.callback(subprocess.Popen(host.enter(*argv), stdout=subprocess.DEVNULL).kill)
        bench.deploy()
        bench.play_hour("hour with an empty cache")
        bench.play_hour("hour")
        bench.play_night()
        bench.report()


if __name__ == "__main__":
    relay(*sys.argv[1:]) if sys.argv[1:] else main()
