#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""How long one deleted file of a large volume takes to come back, and what that reads.  Records, asserts nothing.

One node, and a REST server (rclone) on the same machine.  The bytes are those that the server has written.  The files
have 1 KB each, in directories of 1,000.  The deleted one has 1 MB.

usage: JACO_BUILD=build tests/tools/with-engines trixie tests/bench/one_file.py [FILES]"""
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from lab import JACO, wait_for, write_manifest  # noqa: E402
from lab_backup import create_repository, running_host, stop_saving_state  # noqa: E402

FILES = int(sys.argv[1]) if len(sys.argv) > 1 else 300000

COMPOSE = "services: {web: {image: 'jaco/test:1', volumes: ['files:/srv']}}\nvolumes: {files: {}}\n"
OVERLAY = """deployment: shop
backup: {schedule: '0 0 29 2 *', drill: off, volumes: [files]}
services: [{name: web, rollout: {monitor: 0s}}]
"""


def start_storage(host, stack):
    address, settings = host.address + ":8081", pathlib.Path(host.dir, "env")
    create_repository(host.dir + "/storage", "bench")
    settings.write_text("RESTIC_PASSWORD=bench\n")
    server = subprocess.Popen(host.enter("rclone", "serve", "restic", "-q", "--addr", address, host.dir + "/storage"))
    stack.callback(server.kill)
    wait_for("the storage", lambda: host.jaco("backup", "setup", "rest:http://%s/" % address, "--env-file",
                                              str(settings), "--recovery", host.dir + "/recovery",
                                              "--yes").returncode == 0)
    stop_saving_state(host)
    return server


def count_bytes(server):
    return int(re.search(r"wchar: (\d+)", pathlib.Path("/proc/%d/io" % server.pid).read_text())[1])


def measure(host, server, *argv):
    before, begin = count_bytes(server), time.perf_counter()
    host.do("backup", *argv)
    print("RESULT bench=one_file files=%d command=%s seconds=%.1f read_mb=%.1f load=%.1f" % (
        FILES, argv[0], time.perf_counter() - begin, (count_bytes(server) - before) / 1e6, os.getloadavg()[0]))


with running_host() as n1, contextlib.ExitStack() as cleanup:
    storage = start_storage(n1, cleanup)
    n1.apply(write_manifest(n1, "shop", COMPOSE, OVERLAY))
    volume = pathlib.Path(n1.api.call("GET", "/volumes/jaco_shop_files")["Mountpoint"])
    for number in range(FILES):
        if number % 1000 == 0:
            (volume / str(number // 1000)).mkdir()
        (volume / str(number // 1000) / str(number)).write_bytes(os.urandom(1000))
    lost, content = volume / "0/0", os.urandom(1000000)
    lost.write_bytes(content)
    subprocess.run(n1.enter(JACO, "--root", n1.root, "backup", "run", "shop/files"), check=True)
    lost.unlink()
    measure(n1, storage, "restore", "shop/files", "--path", "0/0")
    print("restored: %s" % (lost.read_bytes() == content))
    measure(n1, storage, "files", "shop/files", "0")
    measure(n1, storage, "list", "shop/files", "--path", "0/0")
