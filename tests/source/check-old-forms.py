#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two old idioms may only become rarer: keys of the store as string literals, and errors passed up by hand.
The names in gone-names may not occur at all."""
import re

import source

SLACK = 10  # a limit this far above its count would let the idiom spread again

PREFIXES = re.findall(r'^KEYSPACE\(\w+, +"([^"]+)"', source.text("libjaco/wire/def/state.def"), re.M)
FORMS = (  # pattern, limit, the form to use
    ('"(?:%s)(?!(?<=/)")' % "|".join(PREFIXES), 250, "libjaco/daemon/keys.h"),  # a bare prefix is no key
    (r"-\(int\)[\w>-]*\berr->code", 810, "jaco_err_pass()"),
)


def check_gone(verdict, files):
    gone = {line for line in source.text("tests/source/gone-names").splitlines() if line and not line.startswith("#")}
    for name, text in files.items():
        for word in sorted(gone & {name, *re.findall(r"\w+", text)}):
            verdict.wrong(name, f"{word} is listed in tests/source/gone-names")
        if re.search(r'\bwire_kept_volume|"/volume/%', text) and not name.endswith("legacy.c"):
            verdict.wrong(name, "only the two legacy files may know the records in /volume/")


def main():
    verdict = source.Verdict()
    files = {name: source.text(name) for name in source.tracked(".c", ".h") if not name.startswith("tests/")}
    texts = files.values()
    check_gone(verdict, files)
    for pattern, limit, better in FORMS:
        count = sum(len(re.findall(pattern, text)) for text in texts)
        verdict.checked += count
        if count > limit:
            verdict.wrong("this change", f"{count} places do without {better}, and the limit is {limit}")
        elif count < limit - SLACK:
            verdict.wrong("tests/source/check-old-forms.py", f"lower the limit {limit} to {count}")
    verdict.end()


main()
