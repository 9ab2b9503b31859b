# SPDX-License-Identifier: Apache-2.0
r"""Reads the steps of jaco-tutorial(7) and of the README, and compares their text with real output.

In the tutorial, each literal display has commands after a prompt, and under each command its output.  `...` stands
for any text, and lines that are not shown may be anything except a warning.  A comment before a display changes this:

    .\" file: PATH          the display is a file that the reader saves
    .\" wait                the text tells the reader to wait, so the commands are repeated until their output matches
    .\" alert               the display is a message in the chat
    .\" dns                 the reader creates the DNS records of the display, after running its commands
    .\" outside: METHOD     the text tells the reader to switch the database's server off or on
"""
import dataclasses
import re

PROMPT = re.compile(r"(\$|n\d#) (.*)")
TROUBLE = re.compile(r"\b(warning|alarm|error|cannot|failed|not responding|no voter|unreachable)\b", re.I)
# These differ between runs: hashes, numbers with their units, and the choice of a node.
VARIABLE = re.compile(r"\b(?:[0-9a-f]{7,}|n\d|\d[\w.:+~-]*(?: ?[kKMG]i?B| B)?)\b")


@dataclasses.dataclass
class Step:
    kind: str           # command, file, alert, dns or outside
    subject: str        # the command, the path or the action
    lines: list = dataclasses.field(default_factory=list)
    prompt: str = "$"
    may_wait: bool = False


def read_display(lines, may_wait):
    steps = []
    for line in lines:
        if steps and steps[-1].subject.endswith("\\"):
            steps[-1].subject = steps[-1].subject[:-1] + line.lstrip()
        elif found := PROMPT.fullmatch(line):
            steps.append(Step("command", found[2], prompt=found[1], may_wait=may_wait))
        else:
            steps[-1].lines.append(line)
    return steps


def read_tutorial(text):
    """{section: steps}"""
    sections, note = {}, ""
    for part in re.finditer(r'^\.Sh ([^\n]*)|^\.\\" ((?:file: |outside: |wait$|alert$|dns$)[^\n]*)|'
                            r"^\.Bd -literal[^\n]*\n(.*?)\n\.Ed$", text, re.M | re.S):
        if part[1]:
            steps = sections.setdefault(part[1].lower().replace(" ", "_"), [])
        elif part[2] and part[2].startswith("outside: "):
            steps.append(Step("outside", part[2].partition(": ")[2]))
        elif part[2]:
            note = part[2]
        else:
            lines = part[3].replace("\\&", "").replace("\\e", "\\").split("\n")
            kind, _, subject = note.partition(": ")
            if kind in ("", "wait") or (kind == "dns" and PROMPT.fullmatch(lines[0])):
                steps += read_display(lines, kind == "wait")
            if kind in ("file", "alert", "dns"):
                steps.append(Step(kind, subject, lines))
            note = ""
    return {name: steps for name, steps in sections.items() if steps}


def read_readme(text, title):
    """The indented blocks of a section, as lists of lines."""
    section = re.search(r"^## %s\n(.*?)(?=^## )" % re.escape(title), text, re.M | re.S)[1]
    return [[line[4:] for line in block.splitlines()] for block in re.findall(r"(?<=\n\n)(?:    .*\n)+", section)]


def generalize(line):
    return " ".join(VARIABLE.sub("0", line).split())


def is_shown(shown, line):
    return re.fullmatch(".*".join(map(re.escape, generalize(shown).split("..."))), generalize(line))


def compare(shown, output):
    """What is wrong with @output, given the lines that the text shows; empty if nothing is."""
    lines = output.splitlines()
    shown = [line for line in shown if line.strip(" .")]
    missing = [line for line in shown if not any(is_shown(line, real) for real in lines)]
    trouble = [real for real in lines if TROUBLE.search(real) and not any(is_shown(line, real) for line in shown)]
    return ["the output lacks: " + line for line in missing] + ["the text does not show: " + line for line in trouble]
