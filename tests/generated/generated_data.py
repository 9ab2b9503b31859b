# SPDX-License-Identifier: Apache-2.0
"""The steps of a history that replace data, or share it with a second deployment.  Each takes a Life and dice."""
import os
from dataclasses import replace

import generated_commands
import generated_failures
from generated_life import NODES, WAIT
from generated_project import GUEST, NAME, Project, Service, part_name, write_service, write_yaml
from generated_rules import Violation

STORAGE = '{"env": {"RESTIC_REPOSITORY": "s3:none", "RESTIC_PASSWORD": "x"}}'
FIRST_IMPORTED = 1000000    # above the marks of all containers


def format_part(life, piece):
    return "%s/%s" % (NAME, part_name(life.project, piece))


def back_up(life, piece):
    """Returns the marks of the backup.  More follow, so that it differs from the data."""
    if not life.project.has_backups:
        life.must("rpc", "backup.setup", STORAGE)
        life.apply(replace(life.project, has_backups=True))
    written = life.ledger.list_marks(piece)
    life.must("backup", "run", format_part(life, piece))
    saved = life.saved[format_part(life, piece)]
    if written - saved:
        raise Violation("data", "the backup of %s lacks writes" % piece, piece=piece)
    life.settle(5, lambda: None)
    return saved


def replace_data(life, piece, marks, *words):
    """A reader may have left a volume of that name on another node.  The user must then name that of the writer."""
    life.ledger.expect(piece, marks)
    try:
        life.must(*words)
    except Violation as refusal:
        rows = [row for row in life.get("volume", "list") if row["volume"] == life.ledger.find_source(piece)]
        if "Choose one with --node" not in refusal.output or len(rows) < 2:
            raise
        life.must(*words, "--node", max(rows, key=lambda row: "data_of" in row)["node"])
    life.ledger.rewind(piece)


def restore_piece(life, piece):
    replace_data(life, piece, back_up(life, piece), "backup", "restore", format_part(life, piece), "--yes", *WAIT)


def restore(life, dice):
    if life.project.parts:
        restore_piece(life, dice.choice(life.project.parts))


def import_piece(life, piece):
    marks = {FIRST_IMPORTED + len(life.transcript)}
    life.cluster.offer_archive(marks)
    replace_data(life, piece, marks, "volume", "import", format_part(life, piece))


def import_archive(life, dice):
    if pieces := sorted(set(life.project.parts) - {"relative"}):
        import_piece(life, dice.choice(pieces))


def apply_guest(life, guest, volume):
    """@volume: its name in the engine when the guest was first applied."""
    directory = os.path.join(os.path.dirname(life.cluster.directory), GUEST)
    os.makedirs(directory, exist_ok=True)
    compose = {"services": {GUEST: write_service(Project(()), guest, {}, None)},
               "volumes": {guest.pieces[0]: {"external": True, "name": volume}}}
    for name, document in ("compose.yaml", compose), ("jaco.yaml", {"deployment": GUEST}):
        with open(os.path.join(directory, name), "w") as f:
            f.write(write_yaml(document))
        life.say("cat >../%s/%s <<'END'\n%sEND" % (GUEST, name, write_yaml(document)))
    life.guest = guest
    life.must("apply", "../" + GUEST, *WAIT)


def add_guest(life, piece, is_writer):
    """Returns the name of the volume in its files."""
    volume = life.ledger.find_source(piece)
    apply_guest(life, Service(GUEST, **{"writes" if is_writer else "reads": (piece,)}), volume)
    return volume


def release_and_roll_back(life, volume):
    """Both revisions name a copy that may have been replaced."""
    guest = life.guest
    apply_guest(life, replace(guest, release=guest.release + 1), volume)
    life.must("rollback", GUEST, *WAIT)
    life.guest = guest


def share(life, dice):
    """For a while, a second deployment mounts a volume.  It must find the same data as the first."""
    pieces = sorted({piece for s in life.project.active if s.role == "server" for piece in s.writes} & {"v1", "v2"})
    if not pieces:
        return
    piece = dice.choice(pieces)
    volume = add_guest(life, piece, is_writer=dice.random() < 0.5)
    switches = [lambda: restore_piece(life, piece), lambda: import_piece(life, piece),
                lambda: life.jaco("volume", "move", format_part(life, piece), dice.choice(NODES))]
    if generated_commands.list_standbys(life):
        switches += [lambda: generated_commands.promote(life, dice), lambda: generated_failures.lose(life, dice)]
    for act in dice.choices(switches, k=dice.randint(1, 2)) + [
            lambda: release_and_roll_back(life, volume)] * (dice.random() < 0.4):
        act()
        life.end_step()
        life.begin_part()
    life.must("delete", GUEST, "--yes", "--wait")
    life.guest = None
