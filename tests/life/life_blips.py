# SPDX-License-Identifier: Apache-2.0
"""The same services on a cluster and on one server with docker compose, and a disturbance of both."""
import collections
import http.client
import itertools
import json
import os
import time

import life_shop
from life_clients import Browsers
from life_company import FIRST_SERVERS, Company
from life_judge import must_hold
from life_losses import PATH, RECOVERY_S, Stores
from life_losses_judge import Ack, find_fault, lost_seconds
from life_step import Violation

PORTS = {"site": 8001, "mariadb": 8002, "postgres": 8003}   # with docker compose
SERVICES = {"site": "site", "mariadb": "mariadb", "postgres": "web"}
START_S, LIMIT_S, PAUSE_S = 45, 30, 0.5
OVERLAY = {"deployment": "shop", "acme": "off", "backup": "off",
           "routes": [{"domain": store + ".test", "service": name, "port": 8080} for store, name in SERVICES.items()],
           "services": [{"name": "web", "placement": "global"}, {"name": "postgres", "standby": True},
                        {"name": "mariadb", "standby": True, "failover": "reschedule"}]}


def make_compose(has_ports):
    app = {"image": life_shop.IMAGE, "init": True, "command": ["serve"], "expose": ["8080"]}
    data = "/var/lib/postgresql/data"
    services = {
        "postgres": {"image": life_shop.IMAGE, "entrypoint": ["start-database"], "command": ["postgres"],
                     "environment": {"PGDATA": data, "PGUSER": "postgres"}, "stop_signal": "SIGINT",
                     "expose": ["5432"], "volumes": ["postgres:" + data]},
        "web": {**app, "environment": {"STORE": "postgres", "PGHOST": "postgres", "PGUSER": "postgres"}},
        "mariadb": {**app, "environment": {"STORE": "mariadb"}, "volumes": ["mariadb:/data"]},
        "site": {**app, "environment": {"STORE": "uploads"},
                 "command": ["sh", "-c", "mkdir -p /data /index; sleep %d; exec serve" % START_S]}}
    for store, name in SERVICES.items() if has_ports else ():
        services[name]["ports"] = ["%d:8080" % PORTS[store]]
    return json.dumps({"services": services, "volumes": {"postgres": {}, "mariadb": {}}})


def fetch(address, port, store, query=""):
    link = http.client.HTTPConnection(address, port, timeout=RECOVERY_S)
    try:
        link.request("GET", PATH + query, headers={"Host": store + ".test"})
        response = link.getresponse()
        return response.read().decode() if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        link.close()


class Visitors(Browsers):
    """@targets: by side and store, its address and port."""

    def __init__(self, ns, targets):
        super().__init__(ns)
        self.targets, self.acks, self.numbers = targets, collections.defaultdict(list), itertools.count()
        self.begin(self.repeat)

    def repeat(self):
        while not self.over.wait(PAUSE_S):
            for key in self.targets:
                self.begin(self.write, key)

    def write(self, key):
        name, start = "w%d" % next(self.numbers), time.monotonic()
        if writer := fetch(*self.targets[key], key[1], "?" + name):
            self.acks[key].append(Ack(name, start, time.monotonic(), writer))

    def await_answers(self):
        now = time.monotonic()
        must_hold(2, "answers", lambda: all(any(ack.start > now for ack in self.acks[key]) for key in self.targets),
                  RECOVERY_S)

    def judge(self, key, since):
        """(the longest gap, the lost span).  The site has no data."""
        acks = [ack for ack in self.acks[key] if ack.end > since]
        gap = max(b - a for a, b in itertools.pairwise(sorted(ack.end for ack in acks)))
        if key[1] == "site":
            return gap, 0
        found = set(self.begin(fetch, *self.targets[key], key[1]).result().split())
        if fault := find_fault(acks, found, LIMIT_S * (key == ("jaco", "mariadb"))):
            raise Violation(1, "%s: %s" % (key, fault))
        return gap, lost_seconds(acks, found)


class Rivals(Company):
    image_script = Stores.image_script

    def found(self):
        self.founders = self.rent(FIRST_SERVERS + 1)
        *self.members, self.plain = self.founders
        self.do("server add --package %s %s" % (self.dist, " ".join(server.target for server in self.members)))
        self.away = {self.plain}
        path = life_shop.write_files(self.home + "/plain", {"compose.yaml": make_compose(True)})
        self.plain.run("install /dev/stdin /root/compose", os.environ["DOCKER_CONFIG"] + "/cli-plugins/docker-compose")
        self.plain.run("/root/compose -p shop -f - up -d", path + "/compose.yaml")
        self.do("apply --wait", life_shop.write_files(self.home + "/shop", {
            "compose.yaml": make_compose(False), "jaco.yaml": json.dumps(OVERLAY)}))
        self.clients = Visitors(self.laptop.ns, {})

    def await_standbys(self):
        def look():
            rows = self.get("status shop")["standbys"]
            return all(row["state"] in ("current", "synchronous") for row in rows) and rows
        return must_hold(2, "all standbys", look, RECOVERY_S)

    def gather(self):
        """Brings the data to the server of the site, and returns that."""
        home = self.server_of("shop/site")
        for row in self.await_standbys():
            if row["node"] == home.name:
                self.do("promote --yes shop/" + row["service"])
            elif row["primary"] != home.name:
                self.do("volume move --yes shop/%s %s" % (row["service"], home.name))
        must_hold(2, "the moves", lambda: {row["primary"] for row in self.await_standbys()} == {home.name}, RECOVERY_S)
        return home

    def disturb(self, seconds):
        """By side and store: the result of Visitors.judge().  The visitors of the cluster use another server."""
        home = self.gather()
        entry = next(server for server in self.members if server is not home)
        self.clients.targets = {**{("jaco", store): (entry.address, 80) for store in PORTS},
                                **{("compose", store): (self.plain.address, port) for store, port in PORTS.items()}}
        self.clients.await_answers()
        since = time.monotonic()
        time.sleep(15)      # writes that a copy may lack
        for server in home, self.plain:
            self.wire.cut(server.name)
        time.sleep(seconds)
        self.wire.mend()
        time.sleep(max(15, START_S + 20 - seconds))     # until a successor has replaced the site
        self.clients.await_answers()
        return {key: self.clients.judge(key, since) for key in self.clients.targets}
