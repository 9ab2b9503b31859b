# SPDX-License-Identifier: Apache-2.0
"""What a join asks of those who are there already.  Every node hears what every other says, so whatever each of them
says about each join grows with the square of the nodes.  Counted on a few, never timed; 50 by hand: crowd.py."""
import os
import threading

import msgpack
import pytest

from jacorpc import Rpc
from lab import Host, wait_for
from lab_cluster import NET, Wire

CHANGES_MAX = 16        # of the store, whatever the number of nodes
PATH_RECORDS_MAX = 8    # of each node, while the path to the new one is tried, found and measured
# Told by the clock, whoever joins.
BY_THE_CLOCK = {"state"}


class Heard(threading.Thread):
    """All that a daemon of @host could hear."""

    def __init__(self, host):
        super().__init__(daemon=True)
        self.rpc = Rpc(host.root + "/run/jaco.sock", 300)
        self.events = []
        self.is_synced = threading.Event()
        self.start()

    def run(self):
        try:
            for event in self.rpc.stream("kv.watch", prefixes=["/node/", "/obs/node/"]):
                self.events += [(e["key"], e.get("value")) for e in event.get("entries", [])
                                if event["kind"] == "change"]
                if event["kind"] == "synced":
                    self.is_synced.set()
        except (OSError, EOFError):
            pass


@pytest.fixture
def hosts():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces")
    wire, made = Wire(), []
    try:
        for i in range(1, 5):
            made.append(Host("n%d" % i, NET + str(i), (), "", wire))
            made[-1].start()
        yield made
    finally:
        for host in made:
            host.close()
        wire.close()


def hear_each_other(store, names):
    for name in names:
        mesh = msgpack.unpackb(store.call("kv.get", key="/obs/node/%s/mesh" % name)["entry"]["value"])
        if {p["host"] for p in mesh.get("peers", []) if p.get("hears") and p.get("mtu")} != set(names) - {name}:
            return False
    return True


def test_join_causes_little_gossip_from_existing_members(hosts):
    first, *others, last = hosts
    old = [h.name for h in hosts[:-1]]
    first.init()

    def join(host):
        host.do("node", "join", first.do("node", "issue-join-token", "-o", "name").strip())
    for host in others:
        join(host)
    store = Rpc(first.root + "/run/jaco.sock", 60)
    wait_for("paths between the first", lambda: hear_each_other(store, old))
    heard = Heard(first)
    assert heard.is_synced.wait(60)
    before = store.call("cluster.status")["revision"]
    join(last)
    wait_for("paths between all", lambda: hear_each_other(store, old + [last.name]))
    assert store.call("cluster.status")["revision"] - before <= CHANGES_MAX
    heard.rpc.close()
    changed = {key for key, _ in heard.events if key.startswith("/node/")}
    assert changed == {"/node/" + last.name}, "nobody else's record changes"
    said = [key.split("/")[3:] for key, _ in heard.events if key.startswith("/obs/node/")]
    of_old = [topic for name, topic in said if name in old and topic not in BY_THE_CLOCK | {"liveness"}]
    assert set(of_old) <= {"mesh"}, "only paths are news: %s" % sorted(of_old)
    assert len(of_old) <= PATH_RECORDS_MAX * len(old)
