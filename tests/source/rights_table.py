# SPDX-License-Identifier: Apache-2.0
"""Reads rights.def and the methods that it is about, for check-rights.py and for the test of its rows."""
import collections
import re

import source

TABLE = "daemons/raftd/access/rights.def"

Row = collections.namedtuple("Row", "line macro message field kind rule")
Method = collections.namedtuple("Method", "symbol message is_read")


def read_rows():
    """The rows of fields.  The rule of a HANDLER is its function."""
    for number, line in enumerate(source.text(TABLE).split("\n"), 1):
        if row := re.match(r"(PLAIN|NAMES|HANDLER) *\((\w+), (\w+)(?:, (\w+), (\w+))?", line):
            yield Row(number, *row.groups())


def read_calls():
    """Who may call a method, by its symbol."""
    return dict(re.findall(r"^CALL\((\w+), (\w+)\)", source.text(TABLE), re.M))


def read_methods():
    """The methods of the control socket by name.  It also relays those that raftd may call, except to deployd."""
    text = "".join(map(source.text, source.tracked(".def", under="libjaco/wire/def/")))
    rows = re.findall(r'^METHOD\s*\(\s*(\w+),\s*(\w+),\s*"([^"]+)",\s*(\w+),\s*\w+,([^,]+),([^)]+)\)', text, re.M)
    assert len(rows) == len(re.findall(r"^\s*METHOD\b", text, re.M)), "a METHOD row has an unknown form"
    return {name: Method(daemon + "_" + symbol, message, "METHOD_READ" in flags)
            for daemon, symbol, name, message, roles, flags in rows
            if re.search("ROLE_(ADMIN|ALL|RAFTD)", roles) and daemon != "deployd"}
