# SPDX-License-Identifier: Apache-2.0
"""The step that restores the shop's database to a point in time."""
import datetime
import re
import time

from life_company import NAME
from life_step import ALONE, Violation, is_running, step
from life_steps_app import WAIT, deploy
from life_steps_data import check_backup, replace_data, unkilled


def has_current_span(company, since):
    return any(datetime.datetime.fromisoformat(row["until"]) > since
               for row in company.get("backup list shop/db") if "until" in row)


@step(ALONE, applies=is_running, weight=0.5)
def restore_db_to_a_time(act):
    """First beside the database, then in place.  Without `protect`, other steps expect dumps, so the log is
    switched off again."""
    company, ledger = act.company, act.company.ledgers["db"]
    kill_after, act.kill_after = act.kill_after, None
    began = datetime.datetime.now(datetime.timezone.utc)
    deploy(act, "point_in_time")
    act.expect("a span", lambda: has_current_span(company, began), 180)
    before = time.monotonic()
    at = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(milliseconds=1)
    after = time.monotonic() + 0.002
    act.expect("later orders", lambda: ledger.acknowledged(after, time.monotonic()))
    line = "jaco backup restore shop/db --at %s --yes" % at.isoformat(timespec="milliseconds") + WAIT
    unkilled(act, line + " --as shop-before")
    content = set(re.findall(NAME, company.do("exec shop-before/db -- pg_dumpall -U postgres")))
    check_backup(act, "db", content, before)
    if content & ledger.acknowledged(after, time.monotonic()):
        raise Violation(1, "the state of %s has later orders" % at)
    unkilled(act, "jaco delete shop-before --volumes --yes --wait")
    act.kill_after = kill_after
    replace_data(act, {"db": content}, line)
    company.habits -= {"point_in_time"}
    deploy(act)
    deploy(act)     # also for a rollback
