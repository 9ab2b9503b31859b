# SPDX-License-Identifier: Apache-2.0
"""fwd-nft's loader beside nft(8), for the same table of 4,000 networks.  Whole processes, in an empty namespace."""
from measure import BUILD, row, run, timed


def load_ms(*argv):
    run("nft", "flush", "ruleset")
    return timed(lambda: run(*argv)) * 1000


def rows(work, rounds):
    ours = BUILD + "/tests/tools/fwd-ruleset", "replace", 4000
    run(*ours)
    (work / "table").write_text(run("nft", "list", "ruleset"))
    yield row("ms to load the rules of 4,000 networks", "nft -f", rounds, lambda: load_ms("nft", "-f", work / "table"),
              lambda: load_ms(*ours))
    run("nft", "flush", "ruleset")
