# SPDX-License-Identifier: Apache-2.0
"""cli/fleet/mounts.sh alone: which directories the containers of each push get.  test_installed.py pushes."""
import os
import pathlib
import shutil
import subprocess

import pytest

SCRIPT = pathlib.Path(__file__).parents[3] / "cli" / "fleet" / "mounts.sh"


class Repository:
    def __init__(self, path):
        self.path, self.n, self.places = path.resolve(), 0, {}
        self.env = dict(os.environ, PATH="%s/bin:%s" % (self.path, os.environ["PATH"]))
        self.shell("git init -q --bare; mkdir files")
        shutil.copy(SCRIPT, path / "hooks" / "mounts")

    def shell(self, script, *args):
        return subprocess.run(["sh", "-ec", script, "sh", *args], cwd=self.path, capture_output=True, text=True,
                              env=self.env)

    def prepare(self, files, *mounts):
        """What the hook and jaco apply do before the rollout."""
        self.n += 1
        shutil.rmtree(self.path / "checkout", ignore_errors=True)
        for name, text in files.items():
            write(self.path / "checkout" / name, text)
        done = self.shell("v=$1; shift; mkdir files/$v; ln -sfn $v files/new; echo . >files/$v/project; "
                          "GIT_INDEX_FILE=$PWD/files/$v/index git --work-tree=checkout add -A; "
                          'bash hooks/mounts place "$@"', "v%d" % self.n,
                          *[m if m[0] == "@" else "+" + m for m in mounts],
                          *["=%s" % source for source in self.places.values()])
        if done.returncode == 0:
            self.places = {k: pathlib.Path(v) for k, v in (line.split("\t") for line in done.stdout.splitlines())}
        return done

    def finish(self):
        done = self.shell("bash hooks/mounts finish")
        assert done.returncode == 0 and not done.stderr, done

    def push(self, files, *mounts):
        done = self.prepare(files, *mounts)
        assert done.returncode == 0, done
        self.finish()
        return done.stderr

    def __getitem__(self, name):
        """The file that containers see at that path of the commit."""
        place = max((p for p in self.places if ("./%s/" % name).startswith(p + "/")), key=len)
        return self.places[place] / os.path.relpath(name, place)


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


def test_data_in_a_mounted_checkout_survives_later_pushes(repository):
    saved = ["db.sqlite", "media/new photos/a*", "lib/odd:name/\n", "static/upload", "settings"]
    files = {"static/logo": "", "settings": "default"}
    repository.push(dict(files, **{"lib/main": "0"}), ".")
    for name in saved:
        write(repository[name], "saved")
    for release in "1234":
        repository.push(dict(files, **{"lib/main": release}), ".")
        assert [repository[name].read_text() for name in saved + ["lib/main"]] == ["saved"] * 5 + [release]
    assert not (repository.path / "files" / "v2").exists()


def test_files_written_during_the_rollout_are_kept(repository):
    repository.push({"app/main": "1"}, "./app")
    old = repository["app"]
    write(old / "state", "before")
    assert repository.prepare({"app/main": "2"}, "./app").returncode == 0
    for name in "state", "fresh":
        write(old / "new", "during")
        os.utime(old / "new", (2 ** 32, 2 ** 32))   # later than the push, however coarse the clock is
        (old / "new").rename(old / name)
    repository.finish()
    assert repository["app/state"].read_text() == repository["app/fresh"].read_text() == "during"


def test_conflicting_file_uses_the_pushed_version_and_keeps_the_old_one(repository):
    repository.push({"app.conf": "1"}, "./app.conf")
    old = repository["app.conf"]
    old.write_text("saved")
    assert str(old) in repository.push({"app.conf": "2"}, "./app.conf")
    for release in "34":
        repository.push({"app.conf": release}, "./app.conf")
    assert (repository["app.conf"].read_text(), old.read_text()) == ("4", "saved")


def test_a_path_that_is_no_longer_committed_keeps_its_data(repository):
    repository.push({"config/settings": "default"}, "./config")
    repository["config/settings"].write_text("saved")
    for _ in range(3):
        repository.push({"README": ""}, "./config")
    assert repository["config/settings"].read_text() == "saved"


def test_open_database_among_changed_files_is_refused_with_a_working_remedy(repository):
    repository.push({"main": "1"}, ".")
    for name in "db", "db-wal":
        write(repository[name], "rows")
    done = repository.prepare({"main": "2"}, ".")
    assert done.returncode and "The database ./db is open" in done.stderr, done
    subprocess.run(["bash", "-c", done.stderr.split("on this server, run: ")[1].splitlines()[0]], check=True)
    for release in "234":
        repository.push({"main": release}, ".")
        assert [repository[name].read_text() for name in ("sqlite-data/db", "sqlite-data/db-wal", "main")] == [
            "rows", "rows", release]


def test_symlinks_in_container_writable_paths_are_not_followed(repository):
    (repository.path / "tree").mkdir()
    (repository.path / "tree" / "data").symlink_to(repository.path / "objects")
    repository.push({"src/main": "1"}, "./data", "./src")
    repository["src/logs"].symlink_to("/etc")
    done = repository.prepare({"src/main": "1"}, "./data", "./src", "./src/logs")
    assert done.returncode and "src/logs is behind a symbolic link" in done.stderr, done


SWAP = """#!/bin/sh
PATH=${{PATH#*:}}
case "$*" in *sub* | */proc/*) [ -L {0} ] || {{ mv {0} {0}.away; ln -s {1} {0}; }} ;; esac
exec {2} "$@"
"""


@pytest.mark.parametrize("program, side", [("ln", "old"), ("ln", "new"), ("mkdir", "new"), ("chmod", "new"),
                                           ("cp", "tree")])
def test_a_link_that_is_swapped_in_after_the_check_leads_root_nowhere(repository, program, side):
    """A container replaces a directory just before root runs @program."""
    private = repository.path / "private"
    write(private / "state", "secret")
    if program == "chmod":
        (private / "deep").mkdir(0o700)
    repository.push({"app/main": "1", "app/sub/code": "1"}, "./app", "./data")
    old = repository["app"]
    assert repository.prepare({"app/main": "2", "app/sub/code": "2"}, "./app", "./data").returncode == 0
    name = "sub/state" if program == "ln" else "sub/deep/state"
    write(old / name, "data")
    os.utime(old / name, (2 ** 32, 2 ** 32))
    swapped = {"old": old, "new": repository["app"], "tree": repository["data"]}[side] / "sub"
    swapped.mkdir(parents=True, exist_ok=True)
    before = [(path, path.stat().st_mode, path.stat().st_nlink) for path in sorted(private.rglob("*"))]
    write(repository.path / "bin" / program, SWAP.format(swapped, private, program))
    (repository.path / "bin" / program).chmod(0o755)
    if side == "tree":
        repository.prepare({"data/sub/new": ""}, "@./data")
    else:
        repository.shell("bash hooks/mounts finish")
    assert swapped.is_symlink() and (private / "state").read_text() == "secret"
    assert [(path, path.stat().st_mode, path.stat().st_nlink) for path in sorted(private.rglob("*"))] == before
