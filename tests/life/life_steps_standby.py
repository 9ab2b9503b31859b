# SPDX-License-Identifier: Apache-2.0
"""Steps that give the shop's database and uploads standbys, and promote them.  ./losses kills their nodes."""
import datetime
import time

from life_step import ALONE, is_running, step
from life_steps_app import deploy
from life_steps_data import SERVICE, await_operations, can_move, remove_uploads

READY = {"db": "synchronous", "files": "current"}


def ready_standbys(company):
    return {"shop/" + row["service"]: row for row in company.get("status shop").get("standbys", ())
            if row["state"] == READY[row["service"]]}


@step(applies=can_move, weight=2)
def release_standbys(act):
    """From now on the database and the uploads have standbys.  Only the former takes over automatically."""
    deploy(act, "standbys")
    if act.status == 0:
        act.expect("both standbys", lambda: len(ready_standbys(act.company)) == 2, 120)


def promote(act, part):
    company, service = act.company, SERVICE[part]
    target = ready_standbys(company).get(service, {}).get("node")
    if act.attempt("jaco promote %s --timeout 120s" % service):
        act.expect("the promotion", lambda: company.server_of(service).name == target)
    else:
        await_operations(act)


def has_standby(part):
    return lambda company: "standbys" in company.habits and SERVICE[part] in ready_standbys(company)


@step(applies=has_standby("db"), weight=3)
def promote_db(act):
    promote(act, "db")


@step(applies=has_standby("uploads"), weight=3)
def promote_uploads(act):
    promote(act, "uploads")


@step(ALONE, applies=lambda company: is_running(company) and has_standby("uploads")(company), weight=0.5)
def lose_uploads_with_standby(act):
    """The standby has copied everything before the original goes, so its promotion must bring every file back."""
    service = SERVICE["uploads"]

    def await_copy():
        stopped = time.time()
        act.expect("a newer copy", lambda: datetime.datetime.fromisoformat(
            ready_standbys(act.company)[service]["copied"]).timestamp() > stopped, 120, always=True)
    remove_uploads(act, "jaco promote " + service, await_copy)
    act.attempt("jaco promote %s --yes --timeout 120s" % service)
