# SPDX-License-Identifier: Apache-2.0
"""Samples the anonymous memory of the daemons of some e2e hosts, ten times a second, and keeps each daemon's peak."""
import threading


class Peaks:
    def __init__(self, *hosts):
        self.pids = [pair for host in hosts for pair in host.pids().items()]
        self.before = self.sample({})
        self.peak = dict(self.before)
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.watch)

    def sample(self, kilobytes):
        for name, pid in self.pids:
            with open("/proc/%d/status" % pid) as file:
                now = int(file.read().split("RssAnon:")[1].split()[0])
            kilobytes[name] = max(now, kilobytes.get(name, 0))
        return kilobytes

    def watch(self):
        while not self.over.wait(0.1):
            self.sample(self.peak)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *exc):
        self.over.set()
        self.thread.join()

    def __str__(self):
        return "MEMORY MB before/peak " + " ".join(
            "%s=%.1f/%.1f" % (name, self.before[name] / 1000, self.peak[name] / 1000) for name in sorted(self.peak))
