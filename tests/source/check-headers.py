#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every header compiles alone.

One that a C file includes before everything else is compiled so with that file.  Each of the others gets a file of
its own, so that a forgotten include cannot hide.

usage: check-headers.py COMPILER [ARGUMENT...]"""
import os
import re
import subprocess
import sys
import tempfile

import source

# included in the middle of passes, not headers by themselves
PARTS = "libjaco/wire/pass_"


def first_includes():
    first = re.compile(r'^\s*#\s*include\s+(?:"(.+)")?', re.M)
    return {match[1] for match in map(first.search, map(source.text, source.tracked(".c"))) if match}


def main():
    verdict = source.Verdict()
    names = [n for n in source.tracked(".h")
             if n.startswith(("libjaco/", "daemons/", "cli/")) and not n.startswith(PARTS)]
    compiled = first_includes()
    with tempfile.TemporaryDirectory() as directory:
        files = []
        for name in names:
            verdict.checked += 1
            if not re.search(r"^#pragma once$", source.text(name), re.M):
                verdict.wrong(name, "has no #pragma once")
            if name in compiled:
                continue
            files.append(os.path.join(directory, name.replace("/", "_") + ".c"))
            with open(files[-1], "w", encoding="utf-8") as file:
                file.write(f'#include "{name}"\n')
        got = subprocess.run(sys.argv[1:] + ["-std=gnu23", "-D_GNU_SOURCE", "-w", "-fsyntax-only", f"-I{source.ROOT}",
                                             *files], capture_output=True, text=True, check=False)
        if got.returncode:
            verdict.wrong("headers", got.stderr)
    verdict.end(least=100)


main()
