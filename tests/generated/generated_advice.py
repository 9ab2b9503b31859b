# SPDX-License-Identifier: Apache-2.0
"""Runs the commands that JACO advises, as they are printed.  They must work, and harm no data that they do not name."""
import generated_output
from generated_life import SETTLE_S, WAIT
from generated_project import NAME, part_name
from generated_rules import Violation

READS = "explain", "status", "history", "logs"
UNMODELLED = ("loss", "open"), ("loss", "export")   # they copy real files
CHORES = ("volume", "remove"), ("loss", "dismiss"), ("rebalance",)
RECOVERIES = ("promote",), ("backup", "restore", "--missing"), ("start",)    # those that keep more data come first


def list_advice(life, output):
    """Each text that offers to give up writes names their span, and the plain rollback first, unless that is
    in force."""
    found = []
    for text in output, life.cluster.jaco("status")[1], life.cluster.jaco("explain", NAME)[1]:
        advice = generated_output.read_advice(text)
        rollbacks = [one for one in advice if one.words[0] == "rollback"]
        if any("--with-data" in one.words and one.since is None for one in rollbacks):
            raise Violation("span", "this advice does not say which writes it gives up: " + text)
        if rollbacks and "--with-data" in rollbacks[0].words and text is not output \
                and not life.get("get", "deployment", NAME).get("restores"):
            raise Violation("advice", "it begins with the rollback that gives up writes: " + text)
        found += advice
    return [advice for advice in dict.fromkeys(found) if advice.words[0] not in READS
            and advice.words[:2] not in UNMODELLED]


def run_with_data(life, words, since):
    """Only the writes in the printed spans may go.  @since: what the advice has said of them."""
    def expect(output):
        pieces = {part_name(life.project, piece): piece for piece in life.project.parts}
        for part, time in generated_output.read_returns(output).items() if "have returned" in output else ():
            life.ledger.expect_time(pieces[part], time)
    status, output = life.jaco(*words, "--yes", *WAIT, on_output=expect)
    for piece in list(life.ledger.expected):
        life.ledger.rewind(piece)
    for part, time in generated_output.read_returns(output).items():
        if since is not None and time < since:
            raise Violation("span", "%s returns to %d s before the time in the advice" % (part, since - time))
    return status, output


def take_back_release(life, dice, good):
    """Follows one of the rollbacks that are advised for a bad release, if there is any."""
    choices = [advice for advice in list_advice(life, "") if advice.words[0] == "rollback"]
    if not choices:
        return
    words, since = dice.choice(choices)
    status, output = run_with_data(life, words, since) if "--with-data" in words else life.jaco(*words, *WAIT)
    if status != 0 or life.find_current() != good:
        raise Violation("advice", "the advised rollback does not help: %s" % output.strip().splitlines()[-2:])
    life.use(good)
    life.recover()


def list_remedies(life, kinds):
    """The commands in `jaco status` that begin like one of @kinds, in that order."""
    found = [tuple(command["words"][1:]) for condition in life.get("status").get("conditions", ())
             for command in condition.get("commands", ())]
    return [words for kind in kinds for words in dict.fromkeys(found) if words[:len(kind)] == kind]


def undo_replacement(life, words):
    piece, = [piece for piece in life.project.parts if words[2] == "%s/%s" % (NAME, part_name(life.project, piece))]
    life.ledger.expect_former(piece)
    life.must(*words, "--yes", *WAIT)
    life.ledger.rewind(piece)


def follow_advice(life, dice):
    """That of the last command about data, and that of `jaco status`."""
    printed = [advice.words for advice in generated_output.read_advice(life.output)]
    undo = [words for words in printed if "--undo" in words]
    if undo and dice.random() < 0.5:
        undo_replacement(life, undo[0])
        return
    for words in printed:
        if words[:2] in CHORES:
            life.must(*words)
    life.wait(15)
    followed = set()
    while (words := next(iter(list_remedies(life, CHORES)), None)) and words not in followed:
        followed.add(words)
        life.must(*words)
        life.wait(15)
    if words:
        raise Violation("advice", "jaco %s has no effect" % " ".join(words))


def recover_lost_data(life, node, since):
    """@node has lost its disk.  Only the data that it had before @since may return older, or empty."""
    lost = [piece for piece, writers in life.ledger.writers.items()
            if writers and writers[-1]["node"] == node and writers[-1]["time"] < since]
    followed = set()
    while (words := next(iter(list_remedies(life, RECOVERIES)), None)) and words not in followed:
        followed.add(words)
        for piece in lost if words[0] != "promote" else ():
            life.ledger.forget(piece)
            life.ledger.undone[piece].clear()
        life.must(*words, *["--yes"] * (words[0] != "start"))
        life.wait(SETTLE_S)
    life.settle(SETTLE_S, lambda: life.ledger.check_state(life.project))
