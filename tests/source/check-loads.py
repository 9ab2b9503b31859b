#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A daemon names only the big libraries that it needs: each takes memory of its own in every process that loads it."""
import pathlib
import subprocess
import sys

import source

USERS = {
    "libssl": "proxyd raftd",
    "libcrypto": "certd deployd imaged proxyd raftd runtimed",
    "libcurl": "certd hookd imaged runtimed",
    "libzstd": "imaged proxyd",
    "libldns": "certd",
    "libsystemd": "",
}


def main():
    verdict = source.Verdict()
    for path in sys.argv[1:]:
        name = pathlib.Path(path).name.removeprefix("jaco-")
        listing = subprocess.run(["readelf", "-d", path], capture_output=True, text=True, check=True).stdout
        verdict.checked += 1
        for library, users in USERS.items():
            if (f"[{library}.so" in listing) != (name in users.split()):
                verdict.wrong(f"daemons/{name}", f"{library} is loaded by: {users or 'nobody'}; now this differs")
    verdict.end(least=len(source.DAEMONS))


main()
