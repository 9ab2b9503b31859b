#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Include lines obey the layers, each of which includes only those before it in LAYERS, and the rooms."""
import re

import source

LAYERS = ["base", "model", "io", "crypto", "wire", "engine", "daemon", "rules", "status", "api"]
TABLES = "tests/source/layers"
CLIENT_ONLY = ("libjaco/model/manifest/client/", "libjaco/model/manifest/labels/")


def layer_of(path):
    """Rank of the layer a file lives in; daemons, cli and tests stand above all."""
    match = re.match(r"libjaco/(\w+)/", path)
    return LAYERS.index(match.group(1)) if match else len(LAYERS)


def pure_modules():
    """The lines `pure: DIR file file ...` of TABLES."""
    for directory, names in re.findall(r"^pure: (\S+) (.+)$", source.text(TABLES), re.M):
        for name in names.split():
            yield directory, name


def check_file(verdict, name):
    mine = layer_of(name)
    owner = re.match(r"daemons/([^/]+)/", name)
    for line, path in source.includes(name):
        where = f"{name}:{line}"
        verdict.checked += 1
        if not (source.ROOT / path).exists():
            if not name.startswith("tests/"):
                verdict.wrong(where, f"{path} is not a path from the root")
            continue
        if layer_of(path) > mine:
            verdict.wrong(where, f"a lower layer includes {path}")
        other = re.match(r"daemons/([^/]+)/", path)
        if other and owner and other.group(1) != owner.group(1) and (owner[1], other[1]) != ("runtimed", "helpers"):
            verdict.wrong(where, f"{owner.group(1)} includes another daemon's header {path}")
        if path.startswith(CLIENT_ONLY) and not name.startswith(("cli/", "libjaco/model/manifest/")):
            verdict.wrong(where, f"only the command line may include {path}")
        if other and name.startswith("cli/"):
            verdict.wrong(where, f"the command line includes a daemon's header {path}")


def rooms():
    """{folder: the folders and headers it may include}, by the lines `knows: FOLDER name name ...` of TABLES."""
    return {folder: [folder] + [f"{folder.rpartition('/')[0]}/{name}" for name in names.split()]
            for folder, names in re.findall(r"^knows: (\S+) (.+)$", source.text(TABLES), re.M)}


def check_rooms(verdict):
    """A room includes itself and those it knows; where one room is named, all beside it are.  The folders of a room
    belong to it, unless they are rooms too."""
    known = rooms()
    for name in source.tracked(".c", ".h", under=""):
        folder = name.rpartition("/")[0]
        if folder not in known:
            if folder.rpartition("/")[0] in {room.rpartition("/")[0] for room in known}:
                verdict.wrong(name, f"{TABLES} does not say what {folder} knows")
                continue
            folder = folder.rpartition("/")[0]
            if folder not in known:
                continue
        for line, path in source.includes(name):
            verdict.checked += 1
            if path.startswith(folder.rpartition("/")[0] + "/") and not any(
                    f"{path}/".startswith(f"{room}/") for room in known[folder]):
                verdict.wrong(f"{name}:{line}", f"{folder} does not know {path}")


def check_pure(verdict, directory, name):
    """A pure module reaches only base, model, the pure rules and its own directory's headers."""
    files = [f"{directory}/{name}{suffix}" for suffix in (".c", ".h")]
    pure = tuple(f"{folder}/{module}.h" for folder, module in pure_modules())
    present = [f for f in files if (source.ROOT / f).exists()]
    if not present:
        verdict.wrong(TABLES, f"pure module {directory}/{name} does not exist")
    for file in present:
        for line, path in source.includes(file):
            verdict.checked += 1
            if not path.startswith(("libjaco/base/", "libjaco/model/", "daemons/") + pure):
                verdict.wrong(f"{file}:{line}", f"a pure module includes {path}")


def main():
    verdict = source.Verdict()
    for name in source.tracked(".c", ".h", under=""):
        if name.startswith(("libjaco/", "daemons/", "cli/")):
            check_file(verdict, name)
    for directory, name in pure_modules():
        check_pure(verdict, directory, name)
    check_rooms(verdict)
    verdict.end(least=500)


main()
