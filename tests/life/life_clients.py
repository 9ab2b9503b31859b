# SPDX-License-Identifier: Apache-2.0
"""The company's customers: they order, upload and read the blog all the time, through each server in turn.

No request has a timeout.  The test may stop waiting for one and count it as failed, but its connection stays open."""
import collections
import concurrent.futures
import contextlib
import ctypes
import http.client
import itertools
import socket
import threading
import time

from life_ledger import Write
from life_shop import BLOG, SHOP

PAUSE_S, PAYMENT_PAUSE_S = 0.5, 0.25
# Longer than the ingress holds a request for a replica that starts.
PATIENCE_S = 35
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


class Browsers:
    """Each request has its own thread in the namespace @ns, so that one that hangs delays no other."""

    def __init__(self, ns):
        self.ns, self.sockets = ns, set()
        self.over = threading.Event()

    def begin(self, function, *args, **more):
        future = concurrent.futures.Future()

        def run():
            try:
                enter_namespace(self.ns)
                future.set_result(function(*args, **more))
            except Exception as e:
                future.set_exception(e)
        threading.Thread(target=run, daemon=True).start()
        return future

    def exchange(self, server, domain, path, method="GET", body=None, session="staff", on_connect=lambda: None):
        link = http.client.HTTPConnection(server.address)
        link.sock = sock = socket.socket()
        self.sockets.add(sock)
        try:
            sock.connect((server.address, 80))
            on_connect()
            link.request(method, path, body, {"Host": domain, "Cookie": "session=" + session})
            response = link.getresponse()
            return response.status, response.read().decode(errors="replace").strip()
        except (OSError, http.client.HTTPException) as e:
            return 0, repr(e)
        finally:
            self.sockets.discard(sock)
            link.close()

    def ask(self, *request, **more):
        """(status, body); the status is 0 if no response has arrived in time."""
        future = self.begin(self.exchange, *request, **more)
        return future.result() if concurrent.futures.wait([future], PATIENCE_S).done else (0, "it hangs")

    def stop(self):
        self.over.set()
        for sock in self.sockets.copy():
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)


class Clients(Browsers):
    def __init__(self, ns, entries, ledgers):
        """@entries() returns the servers that public DNS would name."""
        super().__init__(ns)
        self.entries, self.ledgers = entries, ledgers
        self.numbers = itertools.count(100000)
        self.answers = []
        self.waiting = {}   # name of a request -> its Answer if it never ends
        self.thread = threading.Thread(target=self.repeat, args=(DEPLOYMENT, PAUSE_S, self.over), daemon=True)
        self.thread.start()

    def fetch(self, domain, path="/", **more):
        """The body of a successful response.  Raises ValueError otherwise."""
        status, body = self.ask(self.entries()[0], domain, path, **more)
        if not 200 <= status < 300:
            raise ValueError("%s%s: %s %s" % (domain, path, status or "no response", body[:100]))
        return body

    def is_refused_without_login(self, domain):
        return self.ask(self.entries()[0], domain, "/", session="none")[0] == 401

    def new_name(self):
        return "w%dw" % next(self.numbers)

    def begin_visit(self, kind, server):
        """@kind is a key of DEPLOYMENT, or the domain to which a payment goes."""
        name, start = self.new_name(), time.monotonic()
        request = {"db": (SHOP, "/cgi-bin/order?" + name), "uploads": (SHOP, "/uploads/" + name, "PUT", name),
                   "blog": (BLOG, "/")}.get(kind, (kind, "/cgi-bin/pay", "POST", name))
        self.waiting[name] = Answer(kind, server.name, start, start + PATIENCE_S, 0, "it hangs")

        def visit():
            status, body = self.exchange(server, *request)
            answer = Answer(kind, server.name, start, time.monotonic(), status, body)
            if kind in self.ledgers:
                # A write that was not acknowledged may still arrive at any time.
                end = answer.end if is_good(answer) else float("inf")
                self.ledgers[kind].record(Write(name, start, end, is_good(answer)))
            self.answers.append(answer)
            del self.waiting[name]
            return answer
        return self.begin(visit)

    def repeat(self, kinds, pause, over):
        for turn in itertools.count():
            if over.wait(pause):
                return
            servers = self.entries()
            for kind in kinds if servers else ():
                self.begin_visit(kind, servers[turn % len(servers)])

    @contextlib.contextmanager
    def paying(self, domain):
        """A payment takes two seconds and cannot be repeated.  Meanwhile every replica has one in progress."""
        over = threading.Event()
        thread = threading.Thread(target=self.repeat, args=([domain], PAYMENT_PAUSE_S, over))
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()

    def sample(self, kinds, seconds=5):
        """Two requests of each kind through each server, now.  One that takes longer counts as failed."""
        start = time.monotonic()
        visits = {self.begin_visit(kind, server): (kind, server.name)
                  for kind in kinds for server in self.entries() * 2}
        concurrent.futures.wait(visits, seconds)
        return [visit.result() if visit.done() else Answer(*what, start, start + seconds, 0, "")
                for visit, what in visits.items()]

    def since(self, moment, kind):
        return [a for a in list(self.answers) if a.start >= moment and a.kind == kind]

    def hanging(self):
        return [a for a in self.waiting.copy().values() if a.end < time.monotonic()]

    def outcomes(self, moment):
        """Of all requests from @moment until now, once each has ended or hangs."""
        now = time.monotonic()
        while any(moment <= a.start <= now and a.end > time.monotonic() for a in self.waiting.copy().values()):
            time.sleep(0.05)
        return [a for a in self.hanging() + self.answers if moment <= a.start <= now]

    def stop(self):
        self.over.set()
        self.thread.join()
        super().stop()
