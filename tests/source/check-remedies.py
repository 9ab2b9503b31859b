#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every command of a remedy only reads, or has a row in tests/remedies with the test that follows it."""
import re
from collections.abc import Iterator

import source

TABLE = "tests/remedies"
READS = re.compile(r"(df|du|journalctl|ss|timedatectl|ebtables -L|iptables-legacy -S|nft( -a)? list"
                   r"|docker (diff|ps|network ls|system df)"
                   r"|jaco (daemons|doctor$|exec|explain|get|logs|mesh|node disk|status|top"
                   r"|\w+ (list|status|history)))( |$)")
# A comment, a character, or adjacent strings, which may have the name of a daemon between them.
TOKEN = re.compile(r"""/\*.*?\*/|'(?:\\.|[^'\\])'|((?:"(?:\\.|[^"\\\n])*"(?:[\s\\]|name\b)*)+)""", re.S)
UNMARKED = re.compile(r"\b[Rr]un:? (jaco|docker|systemctl|sysctl) [^`]")

Row = dict[str, list[str]]


def list_strings(name: str) -> Iterator[str]:
    for token in TOKEN.finditer(source.text(name)):
        joined = re.sub(r'"\s+name[\s\\]+"', "{name}", token[1] or "")
        yield "".join(re.findall(r'"((?:\\.|[^"\\])*)"', joined))


def find_commands(verdict: source.Verdict) -> dict[str, str]:
    """The changing commands, each with a file that has it.  A string that is a command fills a `%s` elsewhere."""
    found = {}
    for name in (source.tracked(".c", ".def", under="libjaco/status/")
                 + source.tracked(".def", ".h", under="libjaco/model/faults")):
        for text in list_strings(name):
            if UNMARKED.search(text):
                verdict.wrong(name, 'put the command into backticks: "%s"' % text)
            is_command = re.fullmatch(r"jaco [^`]*[%{][^`]*", text)
            for command in [text] if is_command else re.findall(r"`([^`]+)`", text):
                if command != "%s" and not READS.match(command):
                    found[command] = name
    return found


def read_table() -> dict[str, Row]:
    rows: dict[str, Row] = {}
    row: Row = {}
    for line in source.text(TABLE).splitlines():
        if line.startswith(" "):
            field, _, value = line.strip().partition(" ")
            row.setdefault(field, []).append(value.strip())
        elif line and not line.startswith("#"):
            row = rows.setdefault(line, {})
    return rows


def matches(pattern: str, command: str) -> bool:
    """Capitals match a value, but no option."""
    return bool(re.fullmatch(re.sub("[A-Z]+", "[^ -][^ ]*", re.escape(pattern)), command))


def is_test(test: str) -> bool:
    """@test is FILE::FUNCTION, or FILE::FUNCTION[CASE]."""
    parts = re.fullmatch(r"(\S+\.py)::(test_\w+)(?:\[(\w+)\])?", test)
    if not parts or not (source.ROOT / "tests" / parts[1]).is_file():
        return False
    text = source.text("tests/" + parts[1])
    return "\ndef %s(" % parts[2] in text and (not parts[3] or '"%s"' % parts[3] in text)


def main() -> None:
    verdict = source.Verdict()
    commands, rows = find_commands(verdict), read_table()
    codes = {"..."}.union(*map(list_strings, source.tracked(".c", ".def", under="libjaco/status/")))
    for command, name in sorted(commands.items()):
        verdict.checked += 1
        if not any(matches(pattern, command) for pattern in rows):
            verdict.wrong(name, "a remedy prints `%s`. Test that it cures, and add a row to %s" % (command, TABLE))
    for pattern, row in rows.items():
        if not any(matches(pattern, command) for command in commands):
            verdict.wrong(TABLE, "no remedy prints `%s`. Delete its row" % pattern)
        if set(row) not in ({"for", "test"}, {"for", "none"}):
            verdict.wrong(TABLE, "`%s` needs a line 'for', and either 'test' or 'none'" % pattern)
        for code in sorted(set(" ".join(row.get("for", [])).split()) - codes):
            verdict.wrong(TABLE, "`%s`: no condition has the code %s" % (pattern, code))
        for test in row.get("test", []):
            if not is_test(test):
                verdict.wrong(TABLE, "`%s`: there is no test %s" % (pattern, test))
    verdict.end(least=60)


main()
