#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""How long `jaco backup restore` takes for a volume, beside `restic restore` alone.  Records, asserts nothing.

One node and a repository in a local directory.  Both write to the same disk and begin without restic's cache.
JACO also flushes the files and restarts the service; restic alone does neither.  So the last line has their times too.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/restore.py [ROUNDS [FILES]], of 1 MB each"""
import os
import shutil
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from lab import write_manifest  # noqa: E402
from lab_backup import RESTIC, running_host  # noqa: E402
from peaks import Peaks  # noqa: E402

ROUNDS = int(sys.argv[1]) if len(sys.argv) > 1 else 5
FILES = int(sys.argv[2]) if len(sys.argv) > 2 else 1000

COMPOSE = "services: {web: {image: 'jaco/test:1', volumes: ['files:/srv']}}\nvolumes: {files: {}}\n"
JACO = """deployment: shop
backup: {schedule: '@yearly', volumes: [files]}
services: [{name: web, rollout: {monitor: 0s}}]
"""
ALONE = """set -a; . "$1/recovery"
RESTIC_REPOSITORY=$1/storage RESTIC_CACHE_DIR=$1/cache
exec "$2" restore latest --quiet --tag shop/files --target "$1/alone"
"""


def seconds(run, *argv):
    subprocess.run(["sync"], check=True)
    begin = time.perf_counter()
    run(*argv)
    return time.perf_counter() - begin


def alone(host):
    subprocess.run(["sh", "-c", ALONE, "sh", host.dir, RESTIC], check=True, stdout=subprocess.DEVNULL)


with running_host() as n1:
    os.makedirs(n1.dir + "/storage")
    n1.do("backup", "setup", n1.dir + "/storage", "--recovery", n1.dir + "/recovery")
    n1.apply(write_manifest(n1, "shop", COMPOSE, JACO))
    n1.do("exec", "shop/web", "--", "sh", "-c",
          "for i in $(seq %d); do head -c 1000000 /dev/urandom > /srv/$i; done" % FILES)
    n1.do("backup", "run", "shop/files")
    ours, theirs, flush, restart = [], [], [], []
    with Peaks(n1) as peaks:
        for i in range(ROUNDS):
            theirs.append(seconds(alone, n1))
            begin = time.perf_counter()
            os.sync()
            flush.append(time.perf_counter() - begin)
            restart.append(seconds(n1.do, "restart", "shop/web", "--wait"))
            shutil.rmtree(n1.dir + "/alone")
            shutil.rmtree(n1.dir + "/cache")
            ours.append(seconds(n1.do, "backup", "restore", "shop/files"))
            print("R round=%d jaco=%.1f restic=%.1f" % (i, ours[-1], theirs[-1]), flush=True)
    print("RESULT bench=restore mb=%d jaco=%.1f restic=%.1f flush=%.1f restart=%.1f load=%.1f" % (
        FILES, *map(statistics.median, (ours, theirs, flush, restart)), os.getloadavg()[0]))
    print(peaks)
