# SPDX-License-Identifier: Apache-2.0
"""Steps that switch `protect` off and on, promote the standbys, and lose the primary.  ./losses has more."""
import datetime
import time

import life_shop
from lab import conditions
from life_judge import UPLOADS_LOSS_S, must_hold
from life_step import ALONE, is_running, step
from life_steps_app import deploy, replicas
from life_steps_data import SERVICE, await_operations, can_move, remove_uploads

READY = {"db": "synchronous", "files": "current"}


def ready_standbys(company):
    return {"shop/" + row["service"]: row for row in company.get("status shop").get("standbys", ())
            if row["state"] == READY[row["service"]]}


@step(applies=lambda company: can_move(company) and "protect" not in company.habits, weight=4)
def release_protect(act):
    deploy(act, "protect")
    if act.status == 0:
        act.expect("both standbys", lambda: len(ready_standbys(act.company)) == 2, 120)


@step(applies=lambda company: is_running(company) and "protect" in company.habits, weight=0.5)
def release_without_protect(act):
    act.company.habits.remove("protect")
    deploy(act)
    deploy(act)     # also for a rollback


def promote(act, part):
    company, service = act.company, SERVICE[part]
    target = ready_standbys(company).get(service, {}).get("node")
    if act.attempt("jaco promote %s --timeout 120s" % service):
        act.expect("the promotion", lambda: company.server_of(service).name == target)
    else:
        await_operations(act)


def has_standby(part):
    return lambda company: "protect" in company.habits and SERVICE[part] in ready_standbys(company)


@step(applies=has_standby("db"), weight=3)
def promote_db(act):
    promote(act, "db")


@step(applies=has_standby("uploads"), weight=3)
def promote_uploads(act):
    promote(act, "uploads")


def beats(company):
    return company.clients.fetch(life_shop.SHOP, "/cgi-bin/list?beats").count("worker|")


@step(ALONE, applies=can_move, has_command=False)
def power_loss_of_primary(act):
    """The shop takes orders again before the server returns, and nobody has to act."""
    company, service = act.company, SERVICE["db"]
    if not company.get("status shop").get("standbys"):
        release_protect(act)
    row = must_hold(2, "a synchronous standby", lambda: ready_standbys(company)[service], 120)
    server = company.server_of(service)
    with act.outage(server):
        server.power_cut()
        must_hold(2, "the takeover", lambda: [r["node"] for r in replicas(company, service)] == [row["node"]], 120)
        must_hold(2, "orders after the takeover", company.serving, 120)
        if "persistent_worker" in company.habits:
            before = must_hold(2, "the worker's rows", lambda: [beats(company)])[0]
            must_hold(2, "a write of the worker after the takeover", lambda: beats(company) > before, 30)
        server.power_on()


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


@step(ALONE, applies=lambda company: is_running(company) and has_standby("uploads")(company), weight=0.5,
      has_command=False)
def recover_lost_uploads(act):
    """A forced takeover drops the last uploads, and always keeps the old copy."""
    company, service, start = act.company, SERVICE["uploads"], time.monotonic()
    is_promoted = act.attempt("jaco promote %s --force --yes --timeout 120s" % service)
    company.ledgers["uploads"].allow_loss(start - UPLOADS_LOSS_S, time.monotonic())
    if not is_promoted:
        await_operations(act)
        return
    act.attempt("jaco loss export %s --output - >/dev/null" % service)
    act.attempt("jaco loss open %s --as lost" % service)
    act.attempt("jaco delete lost --volumes --yes --wait")
    if act.attempt("jaco loss dismiss " + service):
        act.expect("the end of the alarm", lambda: not conditions.find(company.get("status shop"), "writes_lost"))
