#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""How long `jaco volume move` stops a service, beside a plain copy of the same volume.  Records, asserts nothing.

Two nodes on one machine.  The service overwrites a block of its first file and logs the time, 20 times a second.  The
longest gap in that log is the time for which it was stopped.  The plain copy is tar over TCP between the two nodes,
and a flush.  The last line has the peak memory of the daemons.

usage: JACO_BUILD=build tests/bench/move.py [ROUNDS [FILES [MB [MBIT]]]]
       MB are spread over FILES.  MBIT limits the link between the nodes, and needs the kernel's tbf."""
import os
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from lab import sh, wait_for, write_manifest  # noqa: E402
from lab_cluster import Cluster  # noqa: E402
from peaks import Peaks  # noqa: E402

ROUNDS, FILES, MB, MBIT = [int(word) for word in sys.argv[1:]] + [3, 1000, 1000, 0][len(sys.argv) - 1:]

COMPOSE = """services:
  db:
    image: jaco/test:1
    entrypoint:
      - sh
      - -c
      - |
        trap exit TERM
        while sleep 0.05; do
          cat /proc/uptime >> /data/log
          dd if=/dev/urandom of=/data/1 bs=8k count=1 seek=$$((RANDOM % 100)) conv=notrunc 2> /dev/null
        done
    volumes: ["data:/data"]
volumes: {data: {}}
"""
RECEIVE = """import socket, subprocess, sys
server = socket.create_server(("", 5000))
print(flush=True)
subprocess.run(["tar", "-x", "-C", sys.argv[1]], stdin=server.accept()[0], check=True)
subprocess.run(["sync", "-f", sys.argv[1]], check=True)
"""


def locate(cluster):
    """(the node with the service, the other one, the directory of the volume)"""
    host, path = cluster.mounted("shop-db-0", "/data")
    return host, next(other for other in cluster if other is not host), path


def plain_copy(source, target, directory):
    with tempfile.TemporaryDirectory(dir=target.dir) as copy:
        with subprocess.Popen(target.enter(sys.executable, "-c", RECEIVE, copy), stdout=subprocess.PIPE) as receiver:
            receiver.stdout.readline()
            begin = time.perf_counter()
            subprocess.run(source.enter("bash", "-c", "tar -c -C $0 . > /dev/tcp/$1/5000", directory, target.address),
                           stderr=subprocess.DEVNULL)   # it reports the files that change
        return time.perf_counter() - begin


def log(directory):
    with open(directory + "/log") as file:
        return [float(line.split()[0]) for line in file]


with Cluster(2, config="") as c:
    for host in c if MBIT else ():
        sh(*host.enter("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "%dmbit" % MBIT, "burst", "1m",
                       "latency", "20ms"))
    c.n1.apply(write_manifest(c.n1, "shop", COMPOSE,
                              "deployment: shop\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n"))
    directory = locate(c)[2]
    for i in range(FILES):
        with open("%s/%d" % (directory, i + 1), "wb") as out:
            for _ in range(MB // FILES):
                out.write(os.urandom(1_000_000))
    plain, stopped, whole = [], [], []
    with Peaks(*c) as peaks:
        for i in range(ROUNDS):
            source, target, directory = locate(c)
            os.sync()
            plain.append(plain_copy(source, target, directory))
            begin, skipped = time.perf_counter(), len(log(directory))
            said = c.n1.do("volume", "move", "shop/data", target.name)
            whole.append(time.perf_counter() - begin)
            wait_for("a write", lambda: len(log(locate(c)[2])) > len(log(directory)))
            times = log(locate(c)[2])[skipped:]
            stopped.append(max(b - a for a, b in zip(times, times[1:])))
            print("R round=%d stopped=%.2f plain=%.1f move=%.1f" % (i, stopped[-1], plain[-1], whole[-1]), flush=True)
            c.n1.do(*said.rsplit("run: jaco ", 1)[1].split())
    print("RESULT bench=move mb=%d files=%d mbit=%d stopped=%.2f plain=%.1f ratio=%.2f move=%.1f load=%.1f" % (
        MB, FILES, MBIT, statistics.median(stopped), statistics.median(plain),
        statistics.median(stopped) / statistics.median(plain), statistics.median(whole), os.getloadavg()[0]))
    print(peaks)
