# SPDX-License-Identifier: Apache-2.0
"""Rule 8: a restart of JACO's daemons fails no request and cuts no connection."""
import contextlib
import subprocess
import time

import life_shop
from lab import WAIT_S
from life_clients import is_good, summarize
from life_judge import must_hold
from life_step import Violation, is_running
from life_steps_standby import ready_standbys

WRITE = "insert into beats values ('session', now()) returning who;\n"
STREAMS = "select pid, backend_start from pg_stat_replication;\n"


@contextlib.contextmanager
def database_session(company):
    """From a web replica, on another server than the database if possible.  Yields a function that runs a statement,
    and returns its rows, or None if the connection is lost."""
    database = company.server_of("shop/db")
    server, container = next((server, name) for server in sorted(company.connected(), key=lambda one: one is database)
                             for name in server.containers("label=jaco.deployment=shop", "label=jaco.service=web"))
    with subprocess.Popen(server.enter("docker", "exec", "-i", container, "psql", "-qAt", "-v", "ON_ERROR_STOP=1"),
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as psql:
        def converse(statement):
            psql.stdin.write(statement.encode() + b"\\echo end\n")
            rows = []
            while (line := psql.stdout.readline()) not in (b"end\n", b""):
                rows.append(line.decode().strip())
            return rows if line else None
        try:
            yield lambda statement: company.clients.begin(converse, statement).result(WAIT_S)
        finally:
            psql.kill()


@contextlib.contextmanager
def unnoticed(act):
    """Commits wait while a synchronous standby is disconnected, so its connection counts too."""
    company = act.company
    if not act.is_alone or not is_running(company):
        yield
        return
    if any(row["service"] == "db" for row in company.get("status shop").get("standbys", ())):
        must_hold(2, "a synchronous standby", lambda: ready_standbys(company)["shop/db"], 120)
    with database_session(company) as query:
        start, before = time.monotonic(), query(WRITE + STREAMS)
        with company.clients.paying(life_shop.API):
            yield
        outcomes = company.clients.outcomes(start)
        failed = [answer for answer in outcomes if not is_good(answer)]
        company.say("  %d requests, %d failed" % (len(outcomes), len(failed)))
        after = query(WRITE + STREAMS)
    if failed:
        raise Violation(8, "requests failed: " + summarize(failed))
    if not after:
        raise Violation(8, "the connection to the database was cut")
    if after != before:
        raise Violation(8, "the standby's connection was cut: %s, then %s" % (before, after))
