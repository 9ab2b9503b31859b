#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every field with text or bytes in a request on the control socket has a row in rights.def."""
import re

import source
from rights_table import TABLE, read_methods, read_rows

KINDS = {"call", "deployment", "files", "image", "key", "load", "network", "path", "replica", "volume"}
TEXT = {"BIN", "DICT", "STR", "STRS"}
# A field with such a limit or name is never PLAIN.
SUSPECT = re.compile(r"JACO_(DEPLOYMENT|REPLICA_ID|IMAGE|PATH|PLACE|KEY)_MAX|"
                     r"^(deployment|replica|volume|image|network|path)s?$")


def read_fields():
    """{message: [(field, kind, the arguments between REQ or OPT and the description)]}"""
    fields = {}
    for name in source.tracked(".def", under="libjaco/wire/def/"):
        for kind, message, field, rest in re.findall(r'^\s*([A-Z0-9]+)\s*\(\s*(\w+),\s*(\w+),\s*(?:REQ|OPT),([^"]*)"',
                                                     source.text(name), re.M):
            fields.setdefault(message, []).append((field, kind, re.findall(r"\w+", rest)))
    return fields


def walk(fields, message):
    """(message, field, kind, arguments) of a message and of those in it."""
    for field, kind, arguments in fields.get(message, []):
        if kind in ("LIST", "SUB"):
            yield from walk(fields, arguments[-1])
        else:
            yield message, field, kind, arguments


def main():
    verdict = source.Verdict()
    fields = read_fields()
    reached = {(message, field): (kind, arguments) for request in read_methods().values()
               for message, field, kind, arguments in walk(fields, request.message)}
    code = "".join(source.text(name) for under in ("daemons/", "libjaco/model/manifest/")
                   for name in source.tracked(".c", under=under))
    functions = set(re.findall(r"^\w[\w *]*?\b(\w+)\(", code, re.M))
    seen = set()
    for row in read_rows():
        verdict.checked += 1
        where, key = "%s:%d" % (TABLE, row.line), (row.message, row.field)
        if key not in reached or key in seen:
            verdict.wrong(where, "%s.%s is in no request on the control socket, or has two rows" % key)
        elif row.macro == "PLAIN" and any(map(SUSPECT.search, [row.field, *reached[key][1]])):
            verdict.wrong(where, "%s.%s names something: give it a row of NAMES or HANDLER" % key)
        elif row.rule in ("filter", "scope") and reached[key][0] != "STRS":
            verdict.wrong(where, "the rule %s needs a list of strings" % row.rule)
        if row.macro != "PLAIN" and row.kind not in KINDS:
            verdict.wrong(where, "%s is none of: %s" % (row.kind, ", ".join(sorted(KINDS))))
        if row.macro == "HANDLER" and row.rule not in functions:
            verdict.wrong(where, "there is no function %s()" % row.rule)
        seen.add(key)
    for key, (kind, _) in sorted(reached.items()):
        if kind in TEXT and key not in seen:
            verdict.wrong(TABLE, "no row says what a token may name in %s.%s" % key)
    verdict.end(least=100)


main()
