# SPDX-License-Identifier: Apache-2.0
"""When each service was down, and which requests failed.  Pure: it reads what containers and the ingress report."""
import collections
import dataclasses
import math

HOLD_S = 30     # a request waits this long for a replica


@dataclasses.dataclass
class Failure:
    """A node is away.  @kind: "power" or "network"."""
    kind: str
    node: str
    began: float
    ended: float = math.inf


def subtract(spans, holes):
    """The parts of @spans that are outside all @holes.  Both are pairs of times."""
    for start, end in holes:
        spans = [(a, b) for first, last in spans for a, b in ((first, min(last, start)), (max(first, end), last))
                 if a < b] if start < end else spans
    return spans


class Availability:
    def __init__(self):
        self.runs = collections.defaultdict(list)   # by service: [node, when it is ready, when it ends]
        self.open = {}                              # the same by running container
        self.routes = [(-math.inf, {})]             # from each time on: what a request to each domain gets

    def take(self, event):
        if event["event"] == "routes":
            self.routes.append((event["time"], event["routes"]))
        elif event["event"] in ("start", "resume"):
            delay_ms = int(event["env"].get("START_DELAY_MS", 0)) if event["event"] == "start" else 0
            run = [event["node"], event["time"] + delay_ms / 1000, math.inf]
            self.open[event["id"]] = run
            self.runs[event["env"]["SERVICE"]].append(run)
        elif event["event"] in ("exit", "pause") and event["id"] in self.open:
            self.open.pop(event["id"])[2] = event["time"]

    def list_spans(self, domain, results):
        ends = [time for time, _ in self.routes[1:]] + [math.inf]
        return [(time, end) for (time, routes), end in zip(self.routes, ends) if routes.get(domain) in results]

    def count_down_s(self, service, began, ended, failures):
        """A service with a route must answer through the ingress.  Any other must run on a node with a network."""
        up = self.list_spans(service.domain, ["answered"]) if service.domain else [
            span for node, ready, end in self.runs[service.name]
            for span in subtract([(ready, end)], [(f.began, f.ended) for f in failures if f.node == node])]
        return sum(end - start for start, end in subtract([(began, ended)], up))

    def find_failed_requests(self, domain, began, ended, wait_s):
        """How requests failed, "refused" or "timed out", and for how many seconds; or None."""
        refused = subtract([(began, ended)], self.list_spans(domain, ["answered", "held"]))
        late = [end - start - wait_s for start, end in subtract([(began, ended)], self.list_spans(domain, ["answered"]))
                if end - start > wait_s]
        if late:
            return "timed out", sum(late)
        return ("refused", sum(end - start for start, end in refused)) if refused else None
