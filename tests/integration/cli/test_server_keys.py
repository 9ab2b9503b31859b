# SPDX-License-Identifier: Apache-2.0
"""What jaco server key does to authorized_keys.  tests/e2e/servers/test_installed.py logs in with the result."""
import base64
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from test_fleet import Fleet, cluster, machine, needs_root

pytestmark = needs_root


class Team(Fleet):
    """Each server has a home directory of its own, and the key of the owner."""

    def __init__(self, path):
        super().__init__(path)
        for name in ("sh", "tr", "sed", "grep", "cut", "ssh-keygen"):
            os.symlink(shutil.which(name), path / name)
        self.keys = {}
        for name in ("owner", "ann", "ann2"):
            subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-C", name, "-f", path / name], check=True)
            self.keys[name] = (path / (name + ".pub")).read_text()
        self.use("prod", "a", "b")
        for i, host in enumerate("ab", 1):
            self.machines[host] = {**self.serve(host), **cluster("n%d" % i, {"ssh": "a"}, {"ssh": "b"})}

    def serve(self, host):
        answer = self.programs(host, getent='grep "^${2:+$2:}" %s/%s/passwd' % (self.path, host),
                               sshd="echo authorizedkeysfile .ssh/authorized_keys .ssh/authorized_keys2",
                               sudo='[ "$4" = deploy ]')
        (self.path / host / "passwd").write_text("root:x:0:0::%s/%s:/bin/sh\n" % (self.path, host))
        self.file(host).parent.mkdir()
        self.file(host).write_text(self.keys["owner"])
        return {"authorized_keys": answer, "dial-stdio": {"status": 1}}

    def file(self, host):
        return self.path / host / ".ssh" / "authorized_keys"

    def add_user(self, host, name, uid, text=""):
        """Only "deploy" has sudo.  Returns the user's authorized_keys."""
        file = self.homes / host / name / ".ssh/authorized_keys"
        file.parent.mkdir(parents=True)
        file.write_text(text)
        for path in file, file.parent, file.parent.parent:
            os.chown(path, uid, uid)
        with open(self.path / host / "passwd", "a") as passwd:
            passwd.write("%s:x:%d:%d::%s:/bin/sh\n" % (name, uid, uid, file.parent.parent))
        return file

    def key(self, *words):
        done = self.jaco("server", "key", *words)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def refused(self, *words):
        done = self.jaco("server", "key", *words)
        assert done.returncode != 0, done.stdout
        return done.stdout + done.stderr

    def listed(self):
        return [(row["name"], row.get("missing_on")) for row in json.loads(self.key("list", "-o", "json"))]


@pytest.fixture
def team(tmp_path):
    team = Team(tmp_path)
    with tempfile.TemporaryDirectory() as homes:    # other users cannot enter tmp_path
        os.chmod(homes, 0o755)
        team.homes = pathlib.Path(homes)
        yield team


def test_keys_come_and_go_without_a_trace(team):
    foreign = b"# caf\xe9\n\n#" + team.keys["ann"].encode() + b"what is this\r\n" + team.keys["owner"].encode()
    real = team.path / "real"
    real.write_bytes(foreign.rstrip())
    real.chmod(0o640)
    os.chown(real, 1234, 99)
    team.file("a").unlink()
    team.file("a").symlink_to(real)
    (team.path / "both").write_text((team.keys["ann"] + "\n" + team.keys["ann2"]).replace("\n", "\r\n"))
    assert team.key("add", "ann", "both").count("added a key of ann: SHA256:") == 4
    before = real.stat()
    (team.path / "rfc").write_bytes(subprocess.check_output(["ssh-keygen", "-ef", team.path / "ann.pub"]))
    assert team.key("add", "ann", "rfc").count("already has") == 2 and real.stat().st_ino == before.st_ino
    for encoding in "utf-16", "utf-16-le", "utf-8-sig":
        (team.path / "saved").write_text(team.keys["ann"], encoding=encoding, newline="\r\n")
        assert team.key("add", "ann", "saved").count("already has") == 2
    assert team.listed() == [("ann", None)] * 2 and b"\r" not in team.file("b").read_bytes()
    with open(real, "a") as f:
        f.write(team.keys["ann"])
    assert team.key("remove", "ann").count("removed 2 keys of ann") == 2
    assert real.read_bytes() == foreign and team.file("a").is_symlink()
    assert (real.stat().st_mode & 0o777, real.stat().st_uid, real.stat().st_gid) == (0o640, 1234, 99)
    assert team.refused("remove", "ann").count("has no key of ann") == 2
    assert os.listdir(team.file("b").parent) == ["authorized_keys"]


def test_help_and_completion_know_commands_of_three_words(team):
    for said in team.key("--help"), team.jaco("help", "server", "key").stdout:
        assert "server key remove NAME" in said and "server add" not in said
    assert 'no command "server key ls"; see jaco server key --help' in team.refused("ls")
    assert team.jaco("complete", "--", "server").stdout.split().count("key") == 1


def test_bad_input_changes_nothing(team):
    key = team.keys["ann"]
    for text, why in [((team.path / "ann").read_text(), "private key"), ("no-pty " + key, "options in front"),
                      (key[:40] + "\n" + key[40:], "damaged"), (key + "hello\n", "expected a public key"),
                      ("", "has no key"), ("x" * 70000, "cannot add")]:
        (team.path / "bad").write_text(text)
        assert why in team.refused("add", "ann", "bad") and not team.asked("")
    for name in ("", "a b", "a'b", ".a", "a" * 65):
        assert "not a valid name" in team.refused("add", name, "ann.pub") + team.refused("remove", name)
    team.programs("a", sshd="echo authorizedkeysfile /etc/ssh/keys/%u")
    assert "sshd does not read" in team.refused("add", "ann", "ann.pub")
    assert team.file("a").read_text() == team.keys["owner"]


def test_a_key_keeps_its_restrictions_and_the_last_one_stays(team):
    limited = 'from="10.0.0.0/8,::1",environment="A=\\" b",no-pty ' + team.keys["owner"]
    forced = 'command="rrsync /srv" ' + team.keys["ann"]
    team.file("a").write_text(limited + forced)
    assert team.key("add", "bos", "owner.pub").count("named bos") == 2
    assert team.key("add", "boss", "owner.pub").count("renamed a key of bos to boss") == 2
    text = team.file("a").read_text()
    assert text.endswith("'\"," + limited + forced) and text.count("JACO_LOGIN=") == 1
    assert team.refused("remove", "boss").count("has the last key") == 2
    assert "line 2 of" in team.refused("add", "ann", "ann.pub")
    assert team.file("a").read_text() == text


def test_nobody_removes_the_key_of_the_own_session(team):
    team.key("add", "boss", "owner.pub")
    team.key("add", "ann", "ann.pub")
    for host in "ab":
        team.machines[host]["authorized_keys"]["shell"]["JACO_LOGIN"] = "boss"
    assert team.refused("remove", "boss").count("lock yourself out") == 2
    team.key("remove", "ann")
    assert team.listed() == [("boss", None)]


def test_a_key_is_removed_wherever_sshd_reads_it(team):
    """It has its name only under another user of one server."""
    ann, other = team.keys["ann"], team.keys["ann2"]
    own = team.add_user("a", "deploy", 61001, other)
    team.machines["a"]["authorized_keys"]["shell"]["SUDO_USER"] = "deploy"
    team.key("add", "ann", "ann.pub")
    del team.machines["a"]["authorized_keys"]["shell"]["SUDO_USER"]
    team.file("b").write_text(team.keys["owner"] + ann)
    files = [team.file("a").with_name("authorized_keys2"), team.add_user("b", "ann", 61002), team.homes / "ann.61002"]
    team.programs("b", sshd='[ "$3" != user=ann ] || echo authorizedkeysfile %s/%%u.%%U' % team.homes)
    for file in files:
        file.write_text("# " + ann + "no-pty " + ann + other)
    assert team.listed() == [("ann", "b")]
    assert "deleted from %s: no-pty %s" % (files[1], ann) in team.key("remove", "ann")
    assert {file.read_text() for file in files} == {"# " + ann + other}
    assert own.read_text() == other and team.file("b").read_text() == team.keys["owner"]
    assert [file.stat().st_uid for file in (own, *files)] == [61001, 0, 61002, 0]


def test_a_user_without_sudo_gains_nothing_from_a_name_or_a_link(team):
    team.key("add", "ann", "ann.pub")
    named = team.file("a").read_text().splitlines()[1].removesuffix(team.keys["ann"].strip())
    for host in "ab":
        team.add_user(host, "eve", 61003,
                      named + team.keys["owner"] + named.replace("=ann", "=eve") + team.keys["ann2"])
    private = team.homes / "private"
    private.write_text(team.keys["ann"])
    private.chmod(0o600)
    link = team.add_user("a", "mal", 61004)
    link.unlink()
    link.symlink_to(private)
    os.mkfifo(link.with_name("authorized_keys2"))
    team.key("remove", "ann")
    assert team.file("a").read_text() == team.keys["owner"] and private.read_text() == team.keys["ann"]
    team.key("add", "ann", "ann.pub")
    private.chmod(0o644)
    assert "cannot change %s" % link in team.refused("remove", "ann") and private.read_text() == team.keys["ann"]
    assert team.file("a").read_text() == team.keys["owner"]
    team.machines["c"] = {**team.serve("c"), **machine(),
                          "cluster status": {"out": json.dumps({"initialised": False, "host": "n3"})}}
    team.jaco("server", "add", "--package", "dist", "c")
    assert team.file("c").read_text() == team.keys["owner"] and team.asked("set -- list")[-1] == "c"


def test_the_list_is_complete(team):
    team.key("add", "ann", "ann.pub")
    named = team.file("a").read_text().splitlines()[1].removesuffix(team.keys["ann"].strip())
    start = base64.b64decode(team.keys["ann"].split()[1])[:-32]
    team.file("a").write_text("".join("%sssh-ed25519 %s\n" % (named, base64.b64encode(start + os.urandom(32)).decode())
                                      for _ in range(1311)))
    assert len(team.listed()) == 1311 + 1


def test_a_full_disk_leaves_the_file_as_it_was(team):
    """The disk has room for a copy of the file, but not for one more key."""
    text = "#" * (os.sysconf("SC_PAGESIZE") - 200) + "\n" + team.keys["owner"]
    folder = team.file("a").parent
    subprocess.run(["mount", "-t", "tmpfs", "-o", "nr_blocks=2", "tmpfs", folder], check=True)
    try:
        team.file("a").write_text(text)
        assert "was not added on a." in team.refused("add", "ann", "ann.pub")
        assert team.file("a").read_text() == text and os.listdir(folder) == ["authorized_keys"]
    finally:
        subprocess.run(["umount", folder], check=True)


def test_a_server_that_returns_with_a_removed_key_loses_it(team):
    team.key("add", "ann", "ann.pub")
    team.key("add", "bob", "ann2.pub")
    team.machines["c"] = {**team.serve("c"), **machine(),
                          "cluster status": {"out": json.dumps({"initialised": False, "host": "n3"})}}
    shutil.copy(team.file("a"), team.file("c"))
    team.key("remove", "ann")
    assert "removed 1 key of ann" in team.jaco("server", "add", "--package", "dist", "c").stdout
    assert team.file("c").read_text() == team.file("a").read_text()


def test_an_unreachable_server_is_named_and_its_old_key_does_not_spread(team):
    b = team.machines.pop("b")
    assert "was not added on b." in team.refused("add", "ann", "ann.pub")
    team.machines["b"] = b
    assert team.listed() == [("ann", "b")]
    team.key("add", "ann", "ann.pub")
    team.key("add", "bob", "ann2.pub")
    del team.machines["b"]
    assert "ann may still log in to b." in team.refused("remove", "ann")
    team.machines["b"] = b
    team.machines["c"] = {**team.serve("c"), **machine(),
                          "cluster status": {"out": json.dumps({"initialised": False, "host": "n3"})}}
    said = team.jaco("server", "add", "--package", "dist", "c")
    assert "key of ann is not copied" in said.stderr, said
    assert team.file("c").read_text() == team.file("a").read_text()
