# SPDX-License-Identifier: Apache-2.0
"""Reads what JACO advises and promises in its output.  Pure."""
import calendar
import collections
import re
import shlex
import time

CLOCK_S = 1800000000    # the wall time at which the simulator's clock begins
TIME = r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d) UTC"

# @since: of the writes that it says it gives up, or None.
Advice = collections.namedtuple("Advice", "words since")


def read_time(text):
    return calendar.timegm(time.strptime(text, "%Y-%m-%d %H:%M:%S")) - CLOCK_S


def read_advice(text):
    """The commands of jaco in @text, in their order.  Each is in backticks, or ends its line."""
    span = re.search(r"writes\s+since\s+" + TIME.replace(" ", r"\s+"), text)
    since = span and read_time(" ".join(span[1].split()))
    found = [tuple(shlex.split(quoted or plain))
             for quoted, plain in re.findall(r"`jaco\s([^`]+)`|: jaco ([^`\n]+)$", text, re.M)]
    return [Advice(words, since if "--with-data" in words else None) for words in dict.fromkeys(found)]


def has_blank(advice):
    """Is a word in capitals left for the user to replace?  The names of variables are in capitals too."""
    return any(word.rpartition("=")[2].isupper() for word in advice.words) and "--from" not in advice.words


def read_kept(output):
    """The variables that a rollback has kept, each with the command that restores it."""
    return {name: advice for advice in read_advice(output) if advice.words[:2] == ("env", "set")
            and "--from" in advice.words for name in advice.words[3:advice.words.index("--from")]}


def read_returns(output):
    """By part: the time to which a rollback returns it."""
    return {part: read_time(text) for part, text in re.findall(r"(?m)^\w+/(\S+) returns to " + TIME, output)}
