#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What people can write, and what daemons tell each other, is read by somebody: every key of jacod.yaml, every
field of a message and with it every key of jaco.yaml."""
import re

import source

IDLE = {"node_status_interval"}     # released, without effect: doctor and the log of raftd say so
# Fields that people or programs look at, in what jaco prints.
SHOWN = {
    "daemon_status": {"stale", "rss_bytes", "cpu_ms"}, "applied": {"store_revision"},
    "backup_result": {"sealed"}, "context_row": {"in_use", "has_token"}, "mesh_row": {"handshake"},
    "deployment": {"has_pieces"},
    "token": {"created_by"}, "revision": {"author"}, "restart": {"exhausted"},
    "service": {"max_restarts", "limit_cpu_milli", "limit_memory"}, "obs_engine": {"containers"},
    "obs_pressure": {"memory_used", "memory_total", "disk_permille"}, "obs_gen": {"retry_at"},
    "top_node": {"memory_used_bytes"}, "top_route": {"failures_per_1000s", "median_us", "slow_us", "sent_bytes",
                                                     "waiting"},
    "condition_row": {"is_fault"}, "raft_beat": {"caught_up"}, "server_row": {"package", "daemons"},
    "image_place": {"size_bytes"}, "run_row": {"took", "exit"}, "port_row": {"only_on"},
    "saved_row": {"modified"}, "saved_file": {"modified"},
    "volume_row": {"data_of"}, "protection_row": {"loss"}}
# Only for the previous release, during a rolling upgrade.  They go with the next release.
PREVIOUS = {"raft_hello": {"any_record"}, "apply": {"asks"}, "rollback": {"asks"}}
# These only carry values from one table to the next.
CARRIERS = ("libjaco/model/manifest/", "libjaco/wire/records.c", "libjaco/daemon/config.c")


def reads_of(texts: list[str]) -> set[str]:
    """Names of members that are used other than by being assigned to."""
    whole = "\n".join(texts)
    found = set(re.findall(r"(?:->|\.)(\w+)\b(?!\s*(?:=[^=]|\+\+|--))", whole))
    return found | set(re.findall(r"JACO_HAS\([^,]+,\s*\w+,\s*(\w+)\)", whole))


def check_config(verdict: source.Verdict, reads: set[str]) -> None:
    """Each row of jacod.yaml, its reader, and what its manual page says."""
    page = source.text("man/jacod.yaml.5")
    rows = re.findall(r'\{"([\w.]+)", JACO_CONFIG_KIND_\w+, AT\((\w+)\)', source.text("libjaco/daemon/config.c"))
    for key, member in rows:
        verdict.checked += 1
        entry = re.search(rf"^\.It Cm {re.escape(key)} .*?(?=^\.It|^\.El)", page, re.M | re.S)
        says = bool(entry and "does nothing yet" in entry.group(0))
        if (member in reads) == (key in IDLE):
            verdict.wrong("libjaco/daemon/config.c", f"{key}: nothing reads it, or IDLE names it and it is read")
        if says != (key in IDLE):
            verdict.wrong("man/jacod.yaml.5", f"{key}: 'does nothing yet' is {'no longer so' if says else 'missing'}")


def check_messages(verdict: source.Verdict, reads: set[str]) -> None:
    """Each field of each message."""
    for name in source.tracked(".def", under="libjaco/wire/def/"):
        text = source.text(name)
        for message, field in re.findall(r"^\s*\w+\s*\(\s*(\w+)\s*,\s*(\w+)\s*,\s*(?:REQ|OPT)", text, re.M):
            verdict.checked += 1
            if field not in reads and field not in SHOWN.get(message, set()) | PREVIOUS.get(message, set()):
                verdict.wrong(name, f"nothing reads {message}.{field}")


def main() -> None:
    """Read the tree once, then judge each table."""
    verdict = source.Verdict()
    names = [n for n in source.tracked(".c", ".h") if n.startswith(("daemons/", "cli/", "libjaco/"))]
    reads = reads_of([source.code(n) for n in names if not n.startswith(CARRIERS)])
    check_config(verdict, reads)
    check_messages(verdict, reads)
    verdict.end(least=400)


main()
