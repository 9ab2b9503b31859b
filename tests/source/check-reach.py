#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every key of both manifests has a row in reach.def, and the rules and paths that it names exist."""
import re

import source

DIRECTORY = "libjaco/model/manifest/"
TABLE = DIRECTORY + "admit/reach.def"
NAMES = {"address", "deployment", "device", "domain", "driver", "image", "namespace", "network", "node", "option",
         "path", "port", "right", "volume"}


def read_keys():
    """(file, table, key) of everything that the manifest readers accept or refuse by name."""
    macros = dict(re.findall(r'#define (JACO_\w+_KEY) +"([^"]+)"', source.text(DIRECTORY + "manifest.h")))
    for name in source.tracked(".c", under=DIRECTORY):
        for table, body in re.findall(r"jaco_key_row (\w+)\[\w*\] = \{(.*?)\{NULL\}", source.text(name), re.S):
            for text, macro in re.findall(r'\{\s*(?:\.key = )?(?:"([^"]+)"|(\w+))', body):
                yield name.rpartition("/")[2][:-2], table, text or macros.get(macro, macro)


def main():
    verdict = source.Verdict()
    keys, rows, section = set(read_keys()), set(), ()
    paths, sections, reached = [], {}, {"compose", "jaco"}
    code = "".join(source.text(name) for under in (DIRECTORY, "daemons/deployd/", "libjaco/api/")
                   for name in source.tracked(".c", under=under))
    functions = set(re.findall(r"^\w[\w *]*?\b(\w+)\(", code, re.M))
    for number, line in enumerate(source.text(TABLE).split("\n"), 1):
        where = "%s:%d" % (TABLE, number)
        if begins := re.match(r'SECTION\("(.*)", (\w+), (\w+)\)$', line):
            paths, section = begins[1].split(), begins.groups()[1:]
            sections.update(dict.fromkeys(paths, where))
        row = re.match(r'\t(?:(?:INSIDE|UNUSED)\("([^"]+)", \w+|'
                       r'(?:GATE|CHECK) *\("([^"]+)", \w+, (\w+), (\w+), ".+")\)$', line)
        if not row:
            continue
        verdict.checked += 1
        key = (*section, row[1] or row[2])
        if key not in keys or key in rows:
            verdict.wrong(where, "%s is not a key of this section, or has two rows" % key[-1])
        if row[2] and row[3] not in NAMES:
            verdict.wrong(where, "%s is none of: %s" % (row[3], ", ".join(sorted(NAMES))))
        if row[2] and row[4] not in functions:
            verdict.wrong(where, "there is no function %s()" % row[4])
        rows.add(key)
        reached.update("%s.%s%s" % (path, key[-1], name) for path in paths for name in ("", ".*"))
    for path in sorted(set(sections) - reached):
        verdict.wrong(sections[path], "no row leads to the path " + path)
    for file, table, key in sorted(keys - rows):
        verdict.wrong(TABLE, "no row says what tokens may read and write in %s (%s of %s.c)" % (key, table, file))
    verdict.end(least=300)


main()
