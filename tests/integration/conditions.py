# SPDX-License-Identifier: Apache-2.0
"""The conditions of a status report, by their codes and fields.  Only golden tests know their sentences."""
import json


def find(report, code, **fields):
    """The first condition with @code and @fields, or None.  @report is the result of status.report, or the output of
    `jaco status -o json`."""
    report = json.loads(report) if isinstance(report, str) else report
    rows = report.get("conditions", ())
    assert rows or not (report.get("alarms") or report.get("notes")), "a report without its conditions: %s" % report
    return next((row for row in rows if {"code": code, **fields}.items() <= row.items()), None)


def commands(row):
    """Those of its remedy."""
    return [" ".join(command["words"]) for command in row.get("commands", ())]


def advised(row, start):
    """The words of the first command of its remedy that begins with @start."""
    found = find_advised(row, start)
    assert found, "no `%s` in %s" % (start, row)
    return found


def find_advised(row, start):
    """Like advised(), but None while there is no such condition or command."""
    return next((command["words"] for command in (row or {}).get("commands", ())
                 if " ".join(command["words"]).startswith(start)), None)


def is_shown(row, text, *parts):
    """Does @text for people have these @parts of the condition, by default its effect?  Lines may be wrapped."""
    return all(" ".join(row[part].split()) in " ".join(text.split()) for part in parts or ["effect"])
