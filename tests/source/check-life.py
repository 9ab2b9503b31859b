#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every command of jaco is typed by a step of tests/life, only reads, or is listed here with the reason why not."""
import ast
import re

import source

READS = {
    "diff", "validate", "config", "status", "explain", "top", "logs", "history", "audit", "events", "daemons", "mesh",
    "net", "net can", "net exposure", "version", "describe", "complete", "completion", "job list", "job history",
    "cert list", "cluster status", "context list", "image list", "node list", "registry list", "server list",
    "net proxies", "token list", "volume list", "backup list", "backup verify", "port-forward", "hooks test",
    "hooks list", "node disk", "backup files", "env list", "env get", "env export", "ps",
    "server key list",
}
NO_STEP = {
    "cluster init": "`server add` runs it when the company is set up",
    "cert dns": "needs a certificate authority; tests/integration has one",
    "cert renew": "needs a certificate authority; tests/integration has one",
    "import": "needs a project of docker compose, and then applies it; see tests/e2e/compose/test_stack.py",
    "node take-ports": "needs an old proxy; see tests/e2e/compose/test_compose_data.py",
    "routes": "--write changes only a file of the laptop",
    "context add": "changes only a file of the laptop",
    "context remove": "changes only a file of the laptop",
    "doctor": "--fix changes the firewall of the host, which these servers do not have",
    "dashboard": "its buttons call the methods of commands that are steps",
    "rpc": "calls the methods of commands that are steps",
    "dial-stdio": "carries every command of the laptop",
    "server exec": "runs what the user types, and changes nothing itself",
    "supervise": "replaces systemd, which these servers have",
}


def commands():
    table = source.text("cli/main.c").split("struct cli_command commands[]")[1].split("\n};")[0]
    return set(re.findall(r'^\t\{"([a-z -]+)",', table, re.M))


def typed(known):
    """The commands in the strings of the steps; documentation does not count."""
    found = set()
    for name in source.tracked(".py", under="tests/life/life_steps_"):
        tree = ast.parse(source.text(name))
        prose = {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
        for node in ast.walk(tree):
            if isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in prose:
                for words in re.findall(r"\bjaco ([a-z][a-z -]*)", node.value):
                    found.add(max((command for command in known if (words + " ").startswith(command + " ")),
                                  key=len, default=None))
    return found


def main():
    verdict = source.Verdict()
    known = commands()
    steps = typed(known)
    for command in sorted(known):
        verdict.checked += 1
        if command in steps and command in NO_STEP:
            verdict.wrong("tests/source/check-life.py", "`jaco %s` is a step: remove it from NO_STEP" % command)
        if not command.startswith("get ") and command not in steps | READS | set(NO_STEP):
            verdict.wrong("cli/main.c", "`jaco %s` is no step of tests/life. Add one, or list the command in "
                          "tests/source/check-life.py" % command)
    for command in sorted((READS | set(NO_STEP)) - known):
        verdict.wrong("tests/source/check-life.py", "there is no command `jaco %s`" % command)
    verdict.end(least=90)


main()
