# SPDX-License-Identifier: Apache-2.0
"""The company's customers: they order, upload and read the blog all the time, through each server in turn."""
import collections
import concurrent.futures
import ctypes
import http.client
import itertools
import threading
import time

from life_ledger import Write
from life_shop import BLOG, SHOP

PAUSE_S = 0.5
# Longer than the ingress holds a request for a replica that starts.
TIMEOUT_S = 35
DEPLOYMENT = {"db": "shop", "uploads": "shop", "blog": "blog"}

Answer = collections.namedtuple("Answer", "kind server start end status body")


def enter_namespace(ns):
    with open("/run/netns/" + ns) as f:
        assert ctypes.CDLL(None).setns(f.fileno(), 0) == 0


def is_good(answer):
    return 200 <= answer.status < 300


def summarize(answers):
    counts = collections.Counter("%s through %s: %s" % (a.kind, a.server, a.status or "no response") for a in answers)
    return ", ".join("%s x%d" % row for row in sorted(counts.items()))


class Clients:
    def __init__(self, ns, entries, ledgers):
        """@entries() returns the servers that public DNS would name."""
        self.entries, self.ledgers = entries, ledgers
        self.pool = concurrent.futures.ThreadPoolExecutor(256, initializer=enter_namespace, initargs=(ns,))
        self.numbers = itertools.count(100000)
        self.answers = []
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    @staticmethod
    def exchange(server, domain, path, method="GET", body=None, timeout=TIMEOUT_S, session="staff"):
        link = http.client.HTTPConnection(server.address, 80, timeout=timeout)
        try:
            link.request(method, path, body, {"Host": domain, "Cookie": "session=" + session})
            response = link.getresponse()
            return response.status, response.read().decode(errors="replace").strip()
        except (OSError, http.client.HTTPException) as e:
            return 0, repr(e)
        finally:
            link.close()

    def fetch(self, domain, path="/", **more):
        """The body of a successful response.  Raises ValueError otherwise."""
        status, body = self.pool.submit(self.exchange, self.entries()[0], domain, path, **more).result()
        if not 200 <= status < 300:
            raise ValueError("%s%s: %s %s" % (domain, path, status or "no response", body[:100]))
        return body

    def is_refused_without_login(self, domain):
        return self.pool.submit(self.exchange, self.entries()[0], domain, "/", session="none").result()[0] == 401

    def new_name(self):
        return "w%dw" % next(self.numbers)

    def visit(self, kind, server):
        name, start = self.new_name(), time.monotonic()
        request = {"db": (SHOP, "/cgi-bin/order?" + name), "uploads": (SHOP, "/uploads/" + name, "PUT", name),
                   "blog": (BLOG, "/")}[kind]
        status, body = self.exchange(server, *request)
        answer = Answer(kind, server.name, start, time.monotonic(), status, body)
        if kind in self.ledgers:
            # A write that was not acknowledged may still arrive at any time.
            end = answer.end if is_good(answer) else float("inf")
            self.ledgers[kind].record(Write(name, start, end, is_good(answer)))
        self.answers.append(answer)
        return answer

    def run(self):
        for turn in itertools.count():
            if self.over.wait(PAUSE_S):
                return
            servers = self.entries()
            for kind in DEPLOYMENT if servers else ():
                self.pool.submit(self.visit, kind, servers[turn % len(servers)])

    def sample(self, kinds, seconds=5):
        """Two requests of each kind through each server, now.  One that takes longer counts as failed."""
        start = time.monotonic()
        visits = {self.pool.submit(self.visit, kind, server): (kind, server.name)
                  for kind in kinds for server in self.entries() * 2}
        concurrent.futures.wait(visits, seconds)
        return [visit.result() if visit.done() else Answer(*what, start, start + seconds, 0, "")
                for visit, what in visits.items()]

    def since(self, moment, kind):
        return [a for a in list(self.answers) if a.start >= moment and a.kind == kind]

    def stop(self):
        self.over.set()
        self.thread.join()
        self.pool.shutdown(wait=False, cancel_futures=True)
