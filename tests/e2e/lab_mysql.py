# SPDX-License-Identifier: Apache-2.0
"""A real MariaDB and a real MySQL with standbys on n1 and n2, and clients on n3 that note each acknowledged row."""
import contextlib
import json
import os

import msgpack

import lab_databases
from lab import Refused, wait_for, write_manifest
from lab_cluster import Cluster

SERVERS = {"mariadb": "mariadbd", "mysql": "mysqld"}
# $0 is the server.  Every twentieth row comes with a migration, which is noted with the id 0.
WRITER = r"""mkdir -p /acks/$0
while sleep 0.1; do
    while [ -e /acks/rest ]; do sleep 0.2; done
    read -r run </proc/sys/kernel/random/uuid
    run=r${run##*-}
    {
        for i in $(seq 20); do
            echo "insert into orders(token) values ('$run-$i'); select last_insert_id(), '$run-$i'; do sleep($1);"
        done
        echo "create table $run(id int primary key); alter table $run add late int; create user $run;"
        echo "grant select on $run to $run; select 0, '$run';"
    } | timeout 8 $0 -uroot -h$0 -NB --unbuffered shop >>/acks/$0/$(hostname)
done 2>/dev/null"""
CREATE = "create table orders(id int auto_increment primary key, token text)"
LIST = """select id, token from orders; select 0, table_name from mysql.tables_priv
    where convert(table_name using ascii) in (select convert(table_name using ascii) from information_schema.columns
        where column_name = 'late')"""


def make_files(options, hosts, acks, standby=True, writers=1, pause_s=0.05):
    """compose.yaml and jaco.yaml.  @options are those of each server by its name.  The last host has the clients."""
    services, entries = {}, []
    for name, words in options.items():
        services[name] = {"image": name + ":test", "volumes": [name + ":/var/lib/mysql"],
                          "command": [SERVERS[name], *words],
                          "environment": {"MYSQL_ROOT_PASSWORD": "tiger", "MYSQL_DATABASE": "shop"}}
        services[name + "-client"] = {
            "image": name + ":test", "entrypoint": ["sh", "-c", WRITER.replace("$", "$$"), name, str(pause_s)],
            "stop_signal": "SIGKILL", "environment": {"MYSQL_PWD": "tiger"},
            "tmpfs": ["/var/lib/mysql"], "volumes": [acks + ":/acks"]}
        entries += [{"name": name, "standby": standby, "failover": "reschedule", "hosts": hosts[:-1]},
                    {"name": name + "-client", "hosts": hosts[-1:], "per_host": writers}]
    return json.dumps({"services": services, "volumes": {name: {} for name in options}}), json.dumps({
        "deployment": "shop", "acme": "off",
        "services": [{"placement": "hosts", "rollout": {"monitor": "0s"}, **entry} for entry in entries]})


class Shop:
    def __init__(self, cluster, names, options):
        self.cluster, self.names, self.acks = cluster, names, cluster.n3.dir + "/acks"
        self.by, self.options, self.standby = cluster.n3, dict.fromkeys(names, options), True
        os.mkdir(self.acks)

    def apply(self):
        files = make_files(self.options, ["n1", "n2", "n3"], self.acks, self.standby)
        done = self.by.jaco("apply", write_manifest(self.by, "shop", *files), "--wait")
        assert done.returncode == 0, done
        return done.stderr

    def record(self, name):
        entries = self.by.call("kv.range", prefix="/standby/shop/").get("entries", [])
        record, = (record for record in (msgpack.unpackb(entry["value"]) for entry in entries)
                   if record["service"] == name and not record.get("retired"))
        return record

    def wait_records(self, what, holds):
        try:
            wait_for(what, lambda: all(holds(self.record(name)) for name in self.names))
        except AssertionError as error:
            raise AssertionError(self.by.jaco("status").stdout) from error

    def wait_synchronous(self, primary=None):
        """(the node of the primaries, that of the standbys)"""
        self.wait_records("synchronous standbys", lambda r: r.get("synchronous") and not r.get("operation")
                          and (not primary or r["from_node"] == primary.name))
        record = self.record(self.names[0])
        return getattr(self.cluster, record["from_node"]), getattr(self.cluster, record["node"])

    def container(self, host, name, is_standby=False):
        container, = (c["Id"] for c in host.containers(jaco__service=name)
                      if c["State"] == "running" and ("-standby-" in c["Labels"]["jaco.replica_id"]) == is_standby)
        return container

    def client(self, name):
        return "env", "MYSQL_PWD=tiger", name, "-uroot", "-h127.0.0.1", "-NB", "shop", "-e"

    def sql(self, host, name, text):
        def run(statements):
            code, out = host.exec(self.container(host, name), *self.client(name), statements)
            if code != 0:
                raise Refused(out)
            return [out.strip()]
        wait_for("the server", lambda: run("do 0"))
        return run(text)[0]

    def acknowledged(self, name):
        """The lines "ID<tab>TOKEN" of all rows that a client was told of."""
        rows = set()
        for entry in os.scandir(self.acks + "/" + name):
            with open(entry) as f:
                rows.update(line[:-1] for line in f if line.endswith("\n"))
        return rows

    def wait_commits(self):
        earlier = {name: len(self.acknowledged(name)) for name in self.names}
        wait_for("commits", lambda: all(len(self.acknowledged(name)) > earlier[name] + 1 for name in self.names))

    def lost(self, host, name):
        acknowledged = self.acknowledged(name)
        return acknowledged - set(self.sql(host, name, LIST).splitlines())

    def assert_nothing_lost(self, host):
        for name in self.names:
            self.sql(host, name, "do 0")
        self.wait_commits()
        assert not any(self.lost(host, name) for name in self.names)

    def protection(self):
        return {row["data"]: row for row in self.by.get("status", "shop", "--protection")}


@contextlib.contextmanager
def running_shop(names=tuple(SERVERS), options=()):
    with Cluster(3, config="") as cluster:
        for name in names:
            lab_databases.make_image(cluster.n3.socket, name)
        shop = Shop(cluster, names, options)
        shop.by.do("node", "cordon", "n2")
        shop.apply()
        shop.by.do("node", "uncordon", "n2")
        for name in names:
            shop.sql(cluster.n1, name, CREATE)
        yield shop
