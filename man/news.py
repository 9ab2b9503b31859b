#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the files of the package that come from jaco-news(7).

usage: news.py preinst TEMPLATE
       news.py changelog VERSION MAINTAINER SECONDS     of the package, which stands for the newest release"""
import dataclasses
import datetime
import email.utils
import pathlib
import re
import shlex
import subprocess
import sys
import textwrap

PAGE = pathlib.Path(__file__).with_name("jaco-news.7")
HEADING = re.compile(r'^\.Sh (\d\S*)\n(?:\.\\" level (\d+), ([\d-]+), (final|reversible)$)?', re.M)
PARTS = "What you gain", "What behaves differently", "Upgrade steps", "Going back"
WIDTH = 78


@dataclasses.dataclass
class Release:
    version: str
    level: int
    date: datetime.datetime
    way_back: str
    parts: dict[str, list[str]]  # the items under each title


def read_releases() -> list[Release]:
    """The newest is the first."""
    text = subprocess.run(["mandoc", "-T", "ascii", "-O", "width=1000", PAGE], stdout=subprocess.PIPE, text=True,
                          check=True).stdout
    text = re.sub(r".\x08", "", text)
    releases = []
    for version, level, date, way_back in HEADING.findall(PAGE.read_text()):
        section = re.split(r"^\S", text.partition("\n%s\n" % version)[2], 1, re.M)[0]
        cuts = re.split(r"^ {3}(\S.*)\n", section, flags=re.M)
        if not level or tuple(cuts[1::2]) != PARTS:
            sys.exit("%s: %s needs the comment with its level, and these parts: %s" % (PAGE, version, ", ".join(PARTS)))
        parts = {title: [" ".join(item.split()) for item in re.split(r"^ +- ", body, flags=re.M) if item.strip()]
                 for title, body in zip(cuts[1::2], cuts[2::2])}
        day = datetime.datetime.fromisoformat(date + "T00:00Z")
        releases.append(Release(version, int(level), day, way_back, parts))
    return releases


def format_items(items: list[str], mark: str) -> str:
    return "".join(textwrap.fill(item, WIDTH, initial_indent="  %s " % mark, subsequent_indent="    ",
                                 break_long_words=False, break_on_hyphens=False) + "\n" for item in items)


def format_notes(release: Release) -> str:
    return "JACO %s\n" % release.version + "".join(
        "\n%s:\n%s" % (title, format_items(release.parts[title], "-")) for title in PARTS[1:])


def format_preinst(releases: list[Release], template: str) -> str:
    rows = "\n".join("%d %s %s" % (one.level, one.version, one.way_back) for one in reversed(releases))
    notes = "".join("\t%d) printf '%%s\\n' %s ;;\n" % (one.level, shlex.quote(format_notes(one))) for one in releases)
    return template.replace("@RELEASES@", rows).replace("\t@NOTES@) ;;\n", notes)


def format_changelog(releases: list[Release], maintainer: str) -> str:
    return "\n".join("jaco (%s) unstable; urgency=medium\n\n%s -- %s  %s\n" % (
        one.version, "".join("  [ %s ]\n%s\n" % (title, format_items(one.parts[title], "*")) for title in PARTS),
        maintainer, email.utils.format_datetime(one.date)) for one in releases)


def main() -> None:
    releases = read_releases()
    match sys.argv[1:]:
        case "preinst", template:
            sys.stdout.write(format_preinst(releases, pathlib.Path(template).read_text()))
        case "changelog", version, maintainer, seconds:
            releases[0].version = version
            releases[0].date = datetime.datetime.fromtimestamp(int(seconds), datetime.timezone.utc)
            sys.stdout.write(format_changelog(releases, maintainer))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
