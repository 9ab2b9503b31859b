# SPDX-License-Identifier: Apache-2.0
"""MariaDB and MySQL with a standby, beside the same image with its defaults and with its own semi-synchronous replica.

All primaries are on n1, the standby and the replica on n2, and all share one disk.  The clients run in the server's
container.  The replica flushes each event before it acknowledges it, as JACO's receiver does."""
import json
import pathlib
import subprocess
import sys
import time

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("e2e", "integration")]
import lab_mysql  # noqa: E402
from lab import sh, wait_for, write_manifest  # noqa: E402
from measure import format_row, memory_mb, row, timed  # noqa: E402

TITLES = {"mariadb": "MariaDB", "mysql": "MySQL"}
DEFAULTS = ["--innodb-flush-method=O_DIRECT", "--innodb-doublewrite=on", "--innodb-buffer-pool-size=128M",
            "--loose-innodb-log-file-size=96M"]     # which the tests' images change
COMMITS = 1000
INSERT = "insert into orders(token) values (uuid());"
SEMISYNC = {
    "mariadb": (["--log-bin", "--sync-binlog=1", "--binlog-format=row", "--rpl-semi-sync-master-enabled=1",
                 "--rpl-semi-sync-master-wait-point=AFTER_SYNC"], ["--rpl-semi-sync-slave-enabled=1"],
                "change master to master_host = 'source', master_user = 'root', master_password = 'tiger', "
                "master_use_gtid = no, master_log_file = '%s', master_log_pos = %s"),
    "mysql": (["--plugin-load-add=semisync_source.so", "--loose-rpl-semi-sync-source-enabled=1"],
              ["--plugin-load-add=semisync_replica.so", "--loose-rpl-semi-sync-replica-enabled=1"],
              "change replication source to source_host = 'source', source_user = 'root', source_password = 'tiger', "
              "get_source_public_key = 1, source_log_file = '%s', source_log_pos = %s")}


class Servers:
    def __init__(self, shop):
        self.shop, (self.name,), self.cluster = shop, shop.names, shop.cluster
        source, replica, change = SEMISYNC[self.name]
        options = {"plain": [], "source": source, "replica": [*replica, "--server-id=2", "--sync-relay-log=1"]}
        services = {name: {"image": self.name + ":test", "volumes": [name + ":/var/lib/mysql"],
                           "command": [lab_mysql.SERVERS[self.name], *DEFAULTS, *words],
                           "environment": {"MYSQL_ROOT_PASSWORD": "tiger", "MYSQL_DATABASE": "shop"}}
                    for name, words in options.items()}
        shop.by.apply(write_manifest(shop.by, "peers", json.dumps(
            {"services": services, "volumes": {name: {} for name in services}}), json.dumps({
                "deployment": "peers", "acme": "off", "services": [
                    {"name": name, "placement": "hosts", "hosts": ["n2" if name == "replica" else "n1"]}
                    for name in services]})))
        position = self.sql("source", "show master status" if self.name == "mariadb" else "show binary log status")
        self.sql("replica", change % tuple(position.split()[:2]) + "; start replica")
        wait_for("the replica", lambda: "_clients\t1" in self.sql("source", "show status like 'Rpl_semi_sync%'"))
        for name in "plain", "source":
            self.sql(name, lab_mysql.CREATE)

    def command(self, service):
        host = self.cluster.n2 if service == "replica" else self.cluster.n1
        return ["docker", "-H", "unix://" + host.socket, "exec", "-i", self.shop.container(host, service),
                *self.shop.client(self.name)[:-1]]

    def sql(self, service, text):
        wait_for(service, lambda: [sh(*self.command(service), "-e", "do 0")])
        return sh(*self.command(service), "-e", text)

    def commit_ms(self, service, writers):
        def write():
            clients = [subprocess.Popen([*self.command(service), "-e", INSERT * COMMITS]) for _ in range(writers)]
            if any(client.wait() for client in clients):
                raise RuntimeError("a client of %s has failed" % service)
        seconds = timed(write)
        time.sleep(2)   # the replica catches up
        return seconds / COMMITS * 1000

    def memory_mb(self, service, is_standby):
        host = self.cluster.n2
        top = host.api.call("GET", "/containers/%s/top" % self.shop.container(host, service, is_standby))
        return sum(memory_mb(int(process[1])) for process in top["Processes"])


def find_outage(shop, primary):
    name, = shop.names
    shop.wait_commits()
    began = time.monotonic()
    primary.power_cut()
    time.sleep(1)
    before = len(shop.acknowledged(name))
    wait_for("a commit", lambda: len(shop.acknowledged(name)) > before, is_brief=True)
    seconds = time.monotonic() - began
    primary.power_on()
    return seconds


def compare_commits(shop, rounds):
    name, = shop.names
    rest = pathlib.Path(shop.acks, "rest")
    rest.touch()
    servers = Servers(shop)
    shop.wait_synchronous()
    for writers in 1, 8:
        for peer, title in ("plain", "its defaults"), ("source", "its own replica"):
            yield row("ms for a commit of %s, %d at a time" % (TITLES[name], writers), title, rounds,
                      lambda: servers.commit_ms(peer, writers), lambda: servers.commit_ms(name, writers))
    yield format_row("MB on the standby's node of " + TITLES[name], "a second server",
                     [(servers.memory_mb("replica", False), servers.memory_mb(name, True))])
    shop.by.do("delete", "peers", "--volumes", "--yes", "--wait")
    rest.unlink()


def compare_outages(shop, rounds):
    name, = shop.names
    ours = [find_outage(shop, shop.wait_synchronous()[0]) for _ in range(rounds)]
    shop.wait_synchronous()
    shop.standby = "copy"
    shop.apply()
    shop.wait_records("a copy", lambda record: record.get("complete") and not record.get("tail"))
    theirs = find_outage(shop, getattr(shop.cluster, shop.record(name)["from_node"]))
    yield format_row("seconds that a lost node stops " + TITLES[name], "`standby: copy`",
                     [(theirs, one) for one in ours])


def rows(work, rounds):
    for name in TITLES:
        with lab_mysql.running_shop([name], DEFAULTS) as shop:
            yield from compare_commits(shop, rounds)
            yield from compare_outages(shop, min(rounds, 3))
