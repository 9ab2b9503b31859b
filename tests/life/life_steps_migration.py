# SPDX-License-Identifier: Apache-2.0
"""Releases that migrate the shop's database, so that earlier releases cannot store an order, or upgrade it."""
import math
import re
import time

import life_shop
from life_company import NAME
from life_step import ALONE, Violation, is_running, step
from life_steps_app import WAIT, deploy, deploy_smoothly


def migration_step(run):
    return step(ALONE, applies=lambda company: is_running(company) and "migration" not in company.habits, weight=0.5,
                has_command=False)(run)


def leave_old_schema_behind(act):
    """Later steps roll back by one release and restore backups.  Neither may lead to a time before the migration."""
    deploy_smoothly(act)
    for ids in act.company.backups.values():
        ids.clear()
    act.insist("jaco backup run shop")


def deploy_while_stopped(act):
    act.insist("jaco stop shop" + WAIT)
    deploy(act, "migration")


@migration_step
def migrate(act):
    """From now on the migration runs before each release of web.  Until they are replaced, old replicas fail."""
    deploy(act, "migration")
    leave_old_schema_behind(act)


@migration_step
def migrate_while_stopped(act):
    """In a maintenance window, so that no old replica meets the new schema."""
    deploy_while_stopped(act)
    leave_old_schema_behind(act)


@migration_step
def migrate_and_roll_back(act):
    """The rollback may be refused or undone, but it must not leave the shop without orders, even if payments work."""
    deploy_while_stopped(act)
    with act.company.clients.paying(life_shop.API):
        act.attempt("jaco rollback shop" + WAIT, may_fail=True)
    act.expect("orders after the rollback", act.company.serving)
    deploy(act)
    leave_old_schema_behind(act)


@step(ALONE, applies=lambda company: is_running(company) and company.habits & {"protect", "migration"} == {"protect"},
      weight=0.5)
def migrate_and_roll_back_with_data(act):
    """The database returns to the moment of the release.  The same command follows a rollback that was killed."""
    company, ledger = act.company, act.company.ledgers["db"]
    kill_after, act.kill_after = act.kill_after, None
    revision = company.get("get deployment shop")["revision"]
    content = (ledger.content | ledger.acknowledged(-math.inf, time.monotonic())) - ledger.at_risk
    deploy(act, "migration")
    released = time.monotonic()
    later = act.expect("later orders", lambda: ledger.acknowledged(released, time.monotonic()))
    act.kill_after = kill_after
    restore = ledger.begin_restore(content, time.monotonic(), may_be_later=True)
    act.insist("jaco rollback shop --with-data --yes --to %d" % revision + WAIT)
    ledger.confirm_restore(restore, time.monotonic())
    act.kill_after = None
    act.expect("orders after the rollback", company.serving)
    if later & set(re.findall(NAME, company.do("exec shop/db -- pg_dumpall -U postgres"))):
        raise Violation(1, "orders from after the release are still there")
    company.habits.remove("migration")
    deploy(act)
    leave_old_schema_behind(act)


def database_volumes(company):
    return next(one["volumes"] for one in company.get("get deployment shop")["services"] if one["name"] == "db")


@step(ALONE, applies=lambda company: is_running(company) and "upgraded" not in company.habits, weight=0.5)
def upgrade_db(act):
    """A new major version of PostgreSQL.  The same command follows an upgrade whose first one was killed."""
    company = act.company
    before = database_volumes(company)
    company.habits.add("upgraded")
    name, company.checkout = company.write_release()
    act.insist("jaco apply --yes" + WAIT, cwd=company.checkout)
    act.expect("the new release", lambda: {release for release, _ in company.serving()} == {name})
    act.expect("the converted data", lambda: database_volumes(company) != before)
    leave_old_schema_behind(act)
