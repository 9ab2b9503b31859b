# SPDX-License-Identifier: Apache-2.0
"""The step of a history that restores one database of a shared server, while something happens to that server."""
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


def deploy(life, has_standby):
    directory = os.path.join(os.path.dirname(life.cluster.directory), SITES)
    os.makedirs(directory, exist_ok=True)
    server = {"image": "mariadb:11", "environment": {"ROLE": "server"}, "volumes": ["sql:/data/sql"],
              "restart": "always"}
    overlay = {"deployment": SITES, "protect": "true" * has_standby,
               "backup": {"schedule": "0 0 29 2 *", "drill": "off", "databases": ["db"]}}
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
