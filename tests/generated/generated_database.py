# SPDX-License-Identifier: Apache-2.0
"""The steps of a history that restore one database of a shared server, or write to it, while its nodes fail."""
import os
import re

from generated_data import STORAGE
from generated_failures import cut_power, restore_power
from generated_life import NODES, WAIT
from generated_project import write_yaml
from generated_rules import Violation

SITES = "sites"     # its server has no SERVICE, so the ledger ignores it
SERVER = SITES + "/db"
COPY_S = 30         # until a standby has a change


def deploy(life, has_standby, path="/data/sql"):
    """Only data at the path of the official image can have a tail."""
    directory = os.path.join(os.path.dirname(life.cluster.directory), SITES)
    os.makedirs(directory, exist_ok=True)
    server = {"image": "mariadb:11", "environment": {"ROLE": "server", "ALL_IS_DATA": "1"},
              "volumes": ["sql:" + path], "restart": "always"}
    overlay = {"deployment": SITES, "protect": "true" * has_standby,
               "backup": {"schedule": "0 0 29 2 *", "drill": "off", "databases": ["db"], "point_in_time": "false"}}
    compose = {"services": {"db": server}, "volumes": {"sql": {}}}
    for name, document in ("compose.yaml", compose), ("jaco.yaml", overlay):
        with open(os.path.join(directory, name), "w") as f:
            f.write(write_yaml(document))
        life.say("cat >../%s/%s <<'END'\n%sEND" % (SITES, name, write_yaml(document)))
    life.must("rpc", "backup.setup", STORAGE)
    life.must("apply", "../" + SITES, *WAIT)


def write(life, **databases):
    life.say("# the databases get %s" % databases)
    life.cluster.query(SITES, **databases)
    life.wait(COPY_S)


def expect(life, blog):
    """Beside the two databases, the server has one copy."""
    found = life.cluster.query(SITES) or {}
    served = {name: content for name, content in found.items() if not name.startswith("before-")}
    if served != {"blog": blog, "shop": "newer"} or len(found) != len(served) + 1:
        raise Violation("database", "the blog should be %s, but the server has %s" % (blog, found))


def find_node(life):
    return life.get("get", "replicas", SERVER)[0]["node"]


def disturb(life, dice, has_standby):
    node = find_node(life)
    way = dice.choice(["nothing", "reboot", "move"] + ["loss", "loss", "promote"] * has_standby)
    if way in ("reboot", "loss"):
        cut_power(life, node)
        life.wait(150 if way == "loss" else dice.choice((5, 30, 60)))
        restore_power(life, node)
    elif way != "nothing":      # either may be refused
        words = ("promote", SERVER) if way == "promote" else ("volume", "move", SITES + "/sql", dice.choice(NODES))
        life.jaco(*words)


def restore_database(life, dice):
    """Whenever the server fails, the blog ends with its backup, and the shop keeps its newer content."""
    has_standby = dice.random() < 0.6
    deploy(life, has_standby)
    write(life, blog="saved", shop="saved")
    life.must("backup", "run", SERVER)
    write(life, blog="damaged", shop="newer")
    detach = ["--detach"] * (dice.random() < 0.8)
    life.must("backup", "restore", SERVER, "--database", "blog", "--yes", *detach)
    if detach and "is in progress" not in life.cluster.jaco("backup", "restore", SERVER, "--undo", "--yes")[2]:
        raise Violation("unreported", "an undo does not wait for the restore of a database")
    life.wait(dice.choice((0, 1, 4, 8, 9, 10, 12, 16)))
    disturb(life, dice, has_standby)
    life.wait(120)
    expect(life, "saved")
    alarm = [row for row in life.list_alarms() if "database blog" in row.get("cause", "")]
    if not alarm:
        raise Violation("unreported", "the restore of a database has dropped writes, and no alarm says so")
    life.must(*re.findall("`jaco (.*?)`", alarm[0]["remedy"])[-1].split(), "--yes")
    expect(life, "damaged")
    life.must("delete", SITES, "--volumes", "--yes", "--wait")


def find_standby(life):
    row, = (row for row in life.get("status", SITES)["standbys"])
    return row


def lose_database(life, dice):
    """A takeover keeps each acknowledged write, or else raises an alarm.  A synchronous standby needs none."""
    deploy(life, True, "/var/lib/mysql")
    life.wait(60)
    acknowledged, number = [], 0

    def write_for(seconds):
        nonlocal number
        for _ in range(seconds):
            number += 1
            if life.cluster.query(SITES, **{"w%d" % number: "row"}):
                acknowledged.append("w%d" % number)
            life.wait(1)

    for _ in range(dice.randint(1, 3)):
        row = find_standby(life)
        if row["state"] != "synchronous":
            raise Violation("database", "the standby of a healthy database is %s" % row["state"])
        way = dice.choice(["nothing", "nothing", "cut the standby", "promote", "break the replay"])
        life.say("# before the primary fails: " + way)
        write_for(2)
        if "w%d" % number not in acknowledged:
            raise Violation("database", "a healthy database acknowledges no write")
        if way == "cut the standby":
            life.cluster.network(row["node"], False)
            write_for(dice.choice((2, 7, 12)))
            life.cluster.network(row["node"], True)
        elif way == "promote":
            life.jaco("promote", SERVER, "--detach")
        write_for(dice.choice((0, 1, 3)))
        life.cluster.stall_copies(row["node"], way == "break the replay")
        cut_power(life, row["primary"])
        write_for(20)
        if way == "nothing" and acknowledged[-1] != "w%d" % number:
            raise Violation("database", "a synchronous standby has not taken over in 20 s")
        life.wait(60)
        if way == "break the replay" and not life.cluster.query(SITES):
            raise Violation("database", "no takeover follows a failed replay: " + life.cluster.jaco("status")[1])
        life.cluster.stall_copies(row["node"], False)
        restore_power(life, row["primary"])
        life.wait(150)
        found = life.cluster.query(SITES) or {}
        alarms = [one for one in life.list_alarms() if one.get("code") == "writes_lost" and SITES in one["name"]]
        if not alarms and (set(acknowledged) - set(found) or way == "break the replay"):
            raise Violation("unreported", "a takeover may have lost rows, and no alarm says so")
        if alarms and (way in ("nothing", "promote") or "keys of lost rows" not in alarms[0]["cause"]):
            raise Violation("database", "a wrong alarm: " + alarms[0]["cause"])
        if alarms:
            life.must("loss", "dismiss", SITES)
            acknowledged[:] = found
    life.must("delete", SITES, "--volumes", "--yes", "--wait")
