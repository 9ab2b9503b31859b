# SPDX-License-Identifier: Apache-2.0
"""Finds the command that an administrator would run after reading a status or an explanation.  No I/O."""
import collections
import re

ONLY_READS = re.compile(r"journalctl|ss |df |nft list|timedatectl|docker (network ls|ps)|"
                        r"jaco (logs|top|mesh|daemons|get |(cluster )?status|job history|backup list|volume list|"
                        r"node disk)")
ON_A_SERVER = re.compile(r"(?!jaco |git )|jaco (doctor|node join|cluster recover|hooks)")
GIVES_UP = re.compile(r"`jaco (cluster recover|node resume \S+|node remove \S+ --force)`")     # unless it joins again

Advice = collections.namedtuple("Advice", "command server")


def first_command(text):
    """The first suggested command that does more than show a log, and the server to run it on (None: the laptop).
    Advice for a server that is off or gone for good is not followed: the faults that status sees have ended."""
    for line in text.splitlines():
        if line.lower().startswith("note"):
            continue
        for clause in line.split(";"):
            if GIVES_UP.search(clause) and "issue-join-token" not in line:
                continue
            for command in re.findall(r"`([^`]+)`", clause):
                if ONLY_READS.match(command):
                    continue
                server = re.search(r"\bon (m\d+)\b", clause) or re.search(r"\b(m\d+)\b", line)
                return Advice(command, server[1] if server and ON_A_SERVER.match(command) else None)
    return None
