#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints a manual page whose lists come from tables in the sources.  The build runs it.

usage: generate.py TEMPLATE SOURCE...

A comment line "list: NAME" of the template becomes that list.  The sources are read as text, so a cross build runs
no program for it."""
import pathlib
import re
import sys

Sources = dict[pathlib.Path, str]

STRING = r'(?:"(?:\\.|[^"\\])*"\s*)+'   # adjacent literals are one string
NAME = r'"(?P<name>\w+)"'
TYPE = r'"(?P<type>counter|gauge|histogram)"'
HELP = rf"(?P<help>{STRING})"
# The ways in which the daemons define a metric.
METRICS = (
    rf"{NAME},\s*{TYPE},\s*{HELP}",
    rf"name\[\] = {NAME};[^}}]*?\bname,\s*{TYPE},\s*{HELP}",
    rf"jaco_(?P<type>histogram)_render\(out, {NAME},\s*{HELP}",
    rf"(?:put_counter\(|metrics_render_peers\(&mesh, )out, {NAME},\s*{HELP}",
    r'"# HELP (?P<name>\w+) (?P<help>[^\\]+)\\n"\s*"# TYPE \w+ (?P<type>\w+)')


def string_value(literals: str) -> str:
    return "".join(re.findall(r'"((?:\\.|[^"\\])*)"', literals)).replace('\\"', '"')


def source_text(sources: Sources, name: str) -> str:
    (text,) = (text for path, text in sources.items() if path.name == name)
    return text.replace("\\\n", " ")


def roff_sentence(text: str) -> str:
    text = text.replace("\\", "\\e").replace("{node}", "NODE").replace("{name}", "NAME")
    text = re.sub(r"`([^`]+)`", r"\\fB\1\\fR", re.sub(r"\{\w+\}", "...", text))
    if not text.startswith("jaco"):
        text = text[0].upper() + text[1:]
    return "\\&" + text + ("" if text.endswith(".") else ".")


def list_errors(sources: Sources) -> list[str]:
    rows = re.findall(rf'\bX\(\w+,\s*"(\w+)",\s*(\d+),\s*({STRING})', source_text(sources, "err.h"))
    return [f".It Cm {code} Pq {status}\n{roff_sentence(string_value(text))}" for code, status, text in sorted(rows)]


def list_problems(sources: Sources) -> list[str]:
    """A row that gets its effect from a daemon says nothing by itself; the template describes those."""
    row = rf'^CONDITION\(\w+,\s*(\w+),\s*"(\w+)",\s*{STRING},\s*({STRING}),\s*({STRING}|\w+),\s*(?:({STRING})\))?'
    problems: dict[str, list[str]] = {}
    for stops, code, effect, cause, remedy in re.findall(row, source_text(sources, "conditions.def"), re.M):
        text, cause = string_value(effect), string_value(cause)
        if "{effect}" in text:
            continue
        if re.sub(r"\{\w+\}", "", cause):
            text += ": " + cause
        lines = [roff_sentence(text + (" (a note)" if stops == "NOTHING" else ""))]
        if remedy:
            lines.append(roff_sentence(string_value(remedy)))
        problems.setdefault(code, []).append("\n".join(lines))
    return [f".It Cm {code}\n" + "\n.Pp\n".join(texts) for code, texts in sorted(problems.items())]


def list_metrics(sources: Sources) -> list[str]:
    entries = {}
    for path, text in sources.items():
        # A name without a prefix gets that of its daemon; libjaco's belong to every daemon.
        daemon = re.search(r"daemons/([\w-]+)/(?!.*daemons/)", path.as_posix())
        prefix = f"jaco_{daemon[1] if daemon else 'DAEMON'}_"
        for found in (match.groupdict() for form in METRICS for match in re.finditer(form, text)):
            name = found["name"] if found["name"].startswith("jaco_") else prefix + found["name"]
            kind = found.get("type") or ("counter" if name.endswith("_total") else "gauge")
            entries[name] = f".It Cm {name} Pq {kind}\n{roff_sentence(string_value(found['help']) or found['help'])}"
    return [entries[name] for name in sorted(entries)]


def main() -> None:
    lists = {"errors": list_errors, "problems": list_problems, "metrics": list_metrics}
    template, *paths = map(pathlib.Path, sys.argv[1:])
    sources = {path: path.read_text(encoding="utf-8") for path in paths}
    for line in template.read_text(encoding="utf-8").splitlines():
        marker = re.fullmatch(r'\.\\" list: (\w+)', line)
        print("\n".join([".Bl -tag -width Ds", *lists[marker[1]](sources), ".El"]) if marker else line)


main()
