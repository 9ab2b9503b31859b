#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Manual pages lint clean and hold every command, option, key and error code there is.  The user's pages stay
short, and do not send the reader to a daemon's page.

usage: check-man.py BUILT-PAGE...     the pages that the build generates"""
import pathlib
import re
import shutil
import subprocess
import sys

import source

USER_PAGES = ("jaco-tutorial.7", "jaco.7", "jaco-deploy.7", "jaco-domains.7", "jaco-data.7", "jaco-servers.7",
              "jaco-troubleshooting.7", "jaco.1", "jaco.yaml.5", "jaco-compose.5", "jacod.yaml.5")
USER_WORDS_MAX = 30000


def lint(verdict, page):
    got = subprocess.run(["mandoc", "-T", "lint", "-W", "warning", page], cwd=source.ROOT,
                         capture_output=True, text=True, check=False)
    verdict.checked += 1
    for line in (got.stdout + got.stderr).strip().split("\n"):
        if line:
            verdict.wrong(page, line)


def need(verdict, page, words, found, what):
    verdict.checked += 1
    if not found:
        verdict.wrong(page, f"does not tell about {what} {words}")


def check_cli(verdict):
    page, main = "man/jaco.1", source.text("cli/main.c")
    titles = dict(re.findall(r'\[(CLI_\w+)\] = "(.*)"', source.text("cli/terminal/help.c")))
    sections = dict(part.split("\n", 1) for part in source.text(page).split("\n.Ss ")[1:])
    table = main[main.index("commands[]"):]
    for words, group in re.findall(r'^\t\{"([a-z -]+)", (\w+),', table, re.M):
        need(verdict, page, f"{words} under {titles[group]}",
             re.search(rf"^\.It Ic {words}( Ar |$)", sections.get(titles[group], ""), re.M), "command")
    options = main[:main.index("commands[]")]
    for name in set(re.findall(r'\{"([\w-]+)", (?:0|\'.\'), ', options)):
        need(verdict, page, name, re.search(rf"Fl -{name}(?![\w-])", source.text(page)), "option --")


def check_text(verdict, page):
    for number, line in enumerate(source.text(page).split("\n"), 1):
        # mdoc prints a lone mark without the space before it.  At the end of a sentence that is intended.
        if re.match(r"\.(Dl |It ).* [.;](?: Ta .*)?$", line) or \
                re.match(r"\.(Ic|Nm|Li|Ql) .*( [.;] [.,;:]$| \. [\w-]*[a-z]{3}| cp .* \.$)", line):
            verdict.wrong(f"{page}:{number}", "this mark is glued to the command; write \\&. or \\&;")
        if "tests/bench" in line:
            verdict.wrong(f"{page}:{number}", "measurements belong in tests/bench/README.md")


def check_user_pages(verdict):
    """jaco-internals(7) has the list of the daemons' pages."""
    words = 0
    for page in ("man/" + name for name in USER_PAGES):
        verdict.checked += 1
        words += len(subprocess.run(["mandoc", "-T", "ascii", page], cwd=source.ROOT, capture_output=True,
                                    check=True).stdout.split())
        for name in re.findall(r"\bXr (?:\( )?(jaco\S*) 8", source.text(page)):
            verdict.wrong(page, f"sends a user to {name}(8)")
    if words >= USER_WORDS_MAX:
        verdict.wrong("man", f"a user has to read {words} words; the manual must stay below {USER_WORDS_MAX}")


def check_references(verdict, pages):
    for page, text in pages.items():
        for name in {".".join(found) for found in re.findall(r"\bXr (?:\( )?(jaco\S*) (\d)", text)}:
            verdict.checked += 1
            if name not in pages:
                verdict.wrong("man/" + page, f"refers to {name}, which is not a page")
    for alias, target in source.page_aliases().items():
        verdict.checked += 1
        if alias in pages or target not in pages:
            verdict.wrong("man/aliases", f"{alias} is a page itself, or {target} is none")


def check_daemon(verdict, name):
    page = f"man/jaco-{name}.8"
    if not (source.ROOT / page).exists():
        verdict.wrong(page, "is missing")
        return
    text = source.text(page)
    main = source.text(f"daemons/{name}/main.c")
    table = re.search(r"struct jaco_option \w+\[\] = \{(.*?)\n\};", main, re.S)
    options = re.findall(r'\{"([\w-]+)",', table.group(1)) if table else []
    options += ["standalone"] if "has_standalone = true" in main else []
    common = re.search(r"jaco_option common_options\[\] = \{(.*?)\n\};",
                       source.text("libjaco/daemon/daemon.c"), re.S).group(1)
    for option in options + re.findall(r'\{"([\w-]+)",', common):
        need(verdict, page, option, re.search(rf"(Fl|Fl -help \|) -{option}\b", text), "option --")


def check_rows(verdict):
    page = "man/jacod.yaml.5"
    rows = re.findall(r'\{"([\w.]+)", JACO_CONFIG_KIND_(?:[^{}]*?)(true|false), (true|false),',
                      re.sub(r"\s+", " ", source.text("libjaco/daemon/config.c")))
    text = source.text(page)
    for key, _, hidden in rows:
        if hidden == "false":
            need(verdict, page, key, re.search(rf"^\.It Cm {re.escape(key)} ", text, re.M), "key")
    if len(rows) < 30:
        verdict.wrong("tests/source/check-man.py", f"sees only {len(rows)} rows of config.c")


def check_manifest_keys(verdict):
    page = "man/jaco.yaml.5"
    tables = "".join(map(source.text, source.tracked(".c", under="libjaco/model/manifest/overlay/")))
    for key in set(re.findall(r'\{"(\w+)", JACO_HONOURED', tables)):
        need(verdict, page, key, re.search(rf"\b{key}\b", source.text(page)), "key")


def check_codes(verdict, text):
    """man/generate.py has missed no row, and the template has the codes and states that no table describes."""
    page = "man/jaco-codes.7.in"
    header = source.text("libjaco/base/err.h").replace("\\\n", " ")
    for code, status in re.findall(r'X\(\w+, "(\w+)", (\d+),', header):
        need(verdict, page, f"{code} with status {status}", f".It Cm {code} Pq {status}\n" in text, "error")
    status = "".join(map(source.text, source.tracked(".c", ".def", under="libjaco/status/")))
    for code in set(re.findall(r'(?:CONDITION\(\w+, \w+|chain_remedy\(\s*chain),\s*"(\w+)"', status)):
        need(verdict, page, code, re.search(rf"^\.It Cm {code}\b", text, re.M), "problem")
    for states in ("replica_state", "node_state", "deployment_status"):
        block = re.search(rf"JACO_WORDS_{states}\(W\)(.*?)\n#define",
                          source.text("libjaco/model/enums.h"), re.S).group(1)
        section = text.split(f".Ss States of a {states.split('_')[0]}\n")[1].split("\n.El")[0]
        verdict.checked += 1
        for word in set(re.findall(r'"(\w+)"', block)) ^ set(re.findall(r"^\.It Cm (\w+)", section, re.M)):
            verdict.wrong(page, f"and enums.h disagree about the {states} {word}")


def check_metrics(verdict, text):
    for name in source.tracked(".c", under="daemons/"):
        for metric in re.findall(r'"(jaco_(?:[a-z]+d|fwd)_\w+?)(?:_bucket|_sum|_count)?["{ ]', source.text(name)):
            need(verdict, "man/jaco-metrics.7.in", f"{metric} of {name}", f".It Cm {metric} " in text, "metric")


def check_news(verdict):
    """The page, the build and the daemons agree on this release and the previous one."""
    page, header = "man/jaco-news.7", source.text("libjaco/model/release.h")
    level, previous = re.search(r'_LEVEL +(\d+)\n.*_PREVIOUS +"(.*)"', header).groups()
    version = re.search(r"^ +version: '(.*)'", source.text("meson.build"), re.M)[1]
    listed = re.findall(r'^\.Sh (\S+)\n\.\\" level (\d+),', source.text(page), re.M)
    need(verdict, page, f"{version} with level {level}, after {previous}",
         listed[:2] == [(version, level), (previous, str(int(level) - 1))], "the release")


def main():
    if not shutil.which("mandoc"):
        print("mandoc is not installed")
        sys.exit(77)  # meson: skipped
    verdict = source.Verdict()
    written = source.tracked(*(f".{n}" for n in range(1, 9)), under="man/")
    paths = [source.ROOT / page for page in written] + [pathlib.Path(page).resolve() for page in sys.argv[1:]]
    pages = {path.name: path.read_text(encoding="utf-8") for path in paths}
    for path in paths:
        lint(verdict, path)
    for page in written:
        check_text(verdict, page)
    check_user_pages(verdict)
    check_news(verdict)
    check_references(verdict, pages)
    check_cli(verdict)
    for name in source.DAEMONS:
        check_daemon(verdict, name)
    check_rows(verdict)
    check_manifest_keys(verdict)
    check_codes(verdict, pages["jaco-codes.7"])
    check_metrics(verdict, pages["jaco-metrics.7"])
    verdict.end(least=200)


main()
