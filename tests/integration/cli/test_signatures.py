# SPDX-License-Identifier: Apache-2.0
"""A cluster with a trusted key gets only packages that the real minisign(1) has signed.  ssh(1) is a table."""
import json
import os
import subprocess

import pytest

from test_fleet import fleet, machine, member  # noqa: F401

DEB = "jaco_1.9~deb12_amd64.deb"
READ_KEY, WRITE_KEY, INSTALL = "cat /etc/jaco/release.pub", "mv $f.new", "--allow-downgrades"


def shell(servers, script):
    subprocess.run(["sh", "-ec", script], cwd=servers.path / "dist", check=True, capture_output=True)


def server(servers, key="ours", installed="1.8~deb12", **facts):
    text = {READ_KEY: {"out": "%s\n%s" % (installed, (servers.path / (key + ".pub")).read_text())}} if key else {}
    return {INSTALL: {}, **text, **machine(installed=installed, **facts), **member("n1")}


@pytest.fixture(name="signed")
def fixture_signed(fleet):  # noqa: F811
    """dist/ has a signed release.  Only the server b has the key."""
    shell(fleet, "for k in ours other; do minisign -G -W -p ../$k.pub -s ../$k.key; done; echo content >%s; "
                 "sha256sum jaco_* >SHA256SUMS; minisign -S -s ../ours.key -m SHA256SUMS" % DEB)
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": server(fleet, key=None), "b": server(fleet)}
    return fleet


@pytest.mark.parametrize("options", ["", "-l"], ids=["prehashed", "legacy"])
def test_a_signed_package_is_installed_and_every_server_gets_the_key(signed, options):
    shell(signed, "minisign -S %s -s ../ours.key -m SHA256SUMS" % options)
    done = signed.jaco("server", "upgrade", "dist")
    assert done.returncode == 0 and not done.stderr, done
    assert signed.asked(INSTALL) == signed.asked(WRITE_KEY) == ["a", "b"]
    key_id = (signed.path / "ours.pub").read_text().splitlines()[0].split()[-1]
    assert "is signed with the trusted key " + key_id.rjust(16, "0") in done.stdout


@pytest.mark.parametrize("change,reason", [
    ("echo x >>" + DEB, "its checksum differs"),
    ("echo x >>%s; sha256sum jaco_* >SHA256SUMS" % DEB, "does not match its signature"),
    ("mv %s jaco_2.0~deb12_amd64.deb" % DEB, "does not list this file"),
    ("minisign -S -s ../other.key -m SHA256SUMS", "but the trusted key is"),
    ("minisign -S -s ../ours.key -m %s -x SHA256SUMS.minisig" % DEB, "does not match its signature"),
    ("sed -i '3s/$/ changed/' SHA256SUMS.minisig", "does not match its signature"),
    ("sed -i 4d SHA256SUMS.minisig", "is not a signature"),
    ("rm SHA256SUMS.minisig", "SHA256SUMS.minisig is missing"),
], ids=["package", "sums", "renamed", "other_key", "other_file", "comment", "truncated", "unsigned"])
def test_a_changed_release_is_refused_before_any_server_changes(signed, change, reason):
    shell(signed, change)
    done = signed.jaco("server", "upgrade", "dist")
    assert done.returncode == 1 and reason in done.stdout, done
    assert done.stderr.startswith("Error: upgrade_verification_failed: nothing was changed")
    assert not signed.asked(INSTALL)


def test_a_bad_package_for_the_last_server_stops_the_first(signed):
    shell(signed, "echo content >jaco_1.9~deb12_arm64.deb")
    signed.machines["b"] = server(signed, architecture="arm64")
    assert signed.jaco("server", "upgrade", "dist").returncode == 1 and not signed.asked(INSTALL)


def test_a_cluster_without_a_key_is_upgraded_with_a_warning(signed):
    signed.machines["b"] = server(signed, key=None)
    done = signed.jaco("server", "upgrade", "dist")
    assert done.returncode == 0 and "has no trusted key, so packages are not verified" in done.stderr
    assert signed.asked(INSTALL) == ["a", "b"] and not signed.asked(WRITE_KEY)


def test_an_older_signed_release_needs_allow_downgrade(signed):
    signed.machines = {host: server(signed, installed="2.0~deb12") for host in "ab"}
    done = signed.jaco("server", "upgrade", "dist")
    assert done.returncode == 1 and "add --allow-downgrade" in done.stdout and not signed.asked(INSTALL)
    assert signed.jaco("server", "upgrade", "--allow-downgrade", "dist").returncode == 0
    assert signed.asked(INSTALL) == ["a", "b"]


def test_a_silent_server_or_a_damaged_or_different_key_stops_the_upgrade(signed):
    (signed.path / "damaged.pub").write_text("")
    for machines, reason in (({"a": server(signed, key=None)}, "No route to host"),
                             ({"a": server(signed, key=None), "b": server(signed, key="damaged")}, "unreadable"),
                             ({"a": server(signed, key="other"), "b": server(signed)}, "trust different keys")):
        signed.machines = machines
        done = signed.jaco("server", "upgrade", "dist")
        assert "nothing was changed" in done.stderr and reason in done.stderr and not signed.asked(INSTALL), done


def test_a_new_server_gets_the_key_and_only_a_signed_current_package(signed):
    signed.machines["c"] = {"initialised": {}, **server(signed, key=None, installed=""), **member("n3")}
    assert signed.jaco("server", "add", "--package", "dist", "c").returncode == 0
    assert signed.asked(INSTALL) == signed.asked(WRITE_KEY) == ["c"]
    signed.machines["b"] = server(signed, installed="2.0~deb12")
    assert "it is older than 2.0" in signed.jaco("server", "add", "--package", "dist", "c").stdout
    assert not signed.asked(INSTALL)
    signed.machines["b"] = server(signed)
    shell(signed, "echo x >>" + DEB)
    assert "its checksum differs" in signed.jaco("server", "add", "--package", "dist", "c").stdout
    assert not signed.asked(INSTALL)


def test_server_add_warns_if_only_a_silent_server_may_have_the_key(signed):
    signed.machines["c"] = {"initialised": {}, **server(signed, key=None, installed=""), **member("n3")}
    add = ("server", "add", "--package", "dist", "c")
    assert not signed.jaco(*add).stderr
    del signed.machines["b"]
    done = signed.jaco(*add)
    assert done.returncode == 0 and "packages are not verified: b is not responding" in done.stderr, done
    assert signed.asked(INSTALL) == ["c"]


def with_dpkg(servers, status, version):
    """A server whose facts come from the real script, with a dpkg database that has jaco in the state @status."""
    servers.jaco("server", "upgrade", "dist")
    script = next(s for _, s in map(json.loads, (servers.path / "machines.log").read_text().splitlines())
                  if "os-release" in s)
    (servers.path / "status").write_text("Package: jaco\nStatus: %s\nVersion: %s\nArchitecture: all\n"
                                         "Maintainer: a\nDescription: a\n" % (status, version))
    lines = subprocess.run(["sh", "-c", script], env=dict(os.environ, DPKG_ADMINDIR=str(servers.path)), text=True,
                           capture_output=True, check=False).stdout.splitlines()
    facts = {key: value for key, _, value in (line.partition(" ") for line in lines)
             if key in ("installed", "unfinished", "deb", "held")}
    return server(servers, machine="x86_64", **facts)


@pytest.mark.parametrize("status,version,reason", [
    ("install ok half-configured", "2.0~deb12", "it is older than 2.0"),
    ("hold ok installed", "2.0~deb12", "it is older than 2.0"),
    ("hold ok installed", "1.8~deb12", "apt-mark unhold jaco"),
], ids=["half_configured", "held_newer", "held_older"])
def test_a_held_or_half_configured_package_counts_as_installed(signed, status, version, reason):
    signed.machines["b"] = with_dpkg(signed, status, version)
    done = signed.jaco("server", "upgrade", "dist")
    assert reason in done.stdout and "nothing was changed" in done.stderr and not signed.asked(INSTALL), done


def test_an_archive_is_refused_for_a_server_that_has_the_deb(signed):
    signed.machines = dict.fromkeys("ab", with_dpkg(signed, "install ok installed", "1.8~deb12"))
    shell(signed, "mv %s jaco_1.9_linux-x86_64.tar.gz; sha256sum jaco_* >SHA256SUMS; "
                  "minisign -S -s ../ours.key -m SHA256SUMS" % DEB)
    done = signed.jaco("server", "upgrade", "dist")
    assert "an archive cannot replace the installed .deb" in done.stdout and "nothing was changed" in done.stderr, done
    assert not signed.asked("install --engine")


def test_server_trust_shows_sets_and_removes_the_key_and_refuses_a_secret_one(signed):
    said = signed.jaco("server", "trust").stdout
    assert "a  has no trusted key" in said and "b  trusts key " in said
    assert "not a public key" in signed.jaco("server", "trust", "ours.key").stderr and not signed.asked("")
    assert signed.jaco("server", "trust", "ours.pub").returncode == 0
    assert sorted(signed.asked(WRITE_KEY)) == ["a", "b"] and signed.asked("key_rotated") == ["a"]
    assert signed.jaco("server", "trust", "--remove").returncode == 0
    assert sorted(signed.asked("rm -f /etc/jaco/release.pub")) == ["a", "b"]


def test_server_trust_takes_the_key_itself_or_a_file_with_comments_but_not_two_keys(signed):
    ours, other = ((signed.path / name).read_text() for name in ("ours.pub", "other.pub"))
    (signed.path / "commented").write_text("# our key\n\n%s\n# end\n" % ours)
    (signed.path / "both").write_text(ours + other)
    for key in (ours.split()[-1], "commented"):
        assert signed.jaco("server", "trust", key).returncode == 0
        assert sorted(signed.asked(ours.split()[-1])) == ["a", "b"]
    for key, status, reason in (("both", 65, "not a public key"), ("missing.pub", 66, "is neither a file nor"),
                                ("dist", 65, "cannot read the key")):
        done = signed.jaco("server", "trust", key)
        assert done.returncode == status and reason in done.stderr and not signed.asked(""), done


@pytest.mark.parametrize("change,hint", [
    ("echo x >>" + DEB, "download it again"),
    ("mv %s jaco_1.9.deb12_amd64.deb" % DEB, "if a download has changed the name"),
    ("mv %s jaco_1.9~deb12_arm64.deb" % DEB, "this server needs jaco_VERSION~deb12_amd64.deb"),
], ids=["changed", "no_tilde", "other_architecture"])
def test_the_hint_for_a_wrong_file_fits_its_cause(signed, change, hint):
    shell(signed, change)
    done = signed.jaco("server", "upgrade", "dist")
    assert "Hint: " + hint in done.stdout + done.stderr, done


PACK = """mkdir -p jaco/DEBIAN jaco/usr/lib/jaco; chmod 755 jaco/DEBIAN; head -c 99999 /dev/urandom >jaco/usr/program
    echo 1.9 >jaco/usr/lib/jaco/version; echo x86_64 >jaco/usr/lib/jaco/machine
    printf 'Package: jaco\\nVersion: 1.9~deb12\\nArchitecture: amd64\\nMaintainer: a\\nDescription: a\\n' \\
        >jaco/DEBIAN/control
    rm jaco_*; case $p in *.deb) dpkg-deb -b jaco $p ;; *) tar -czf $p jaco ;; esac
"""
# Runs an upgrade up to the point where the server has accepted the package, and lists what it has stored.
RECEIVE = """mount -t tmpfs tmpfs /var/cache; sh -c "$0"; status=$?; ls /var/cache/jaco-packages; exit $status"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: a mount namespace")
@pytest.mark.parametrize("name", [DEB, "jaco_1.9_linux-x86_64.tar.gz"], ids=["deb", "archive"])
@pytest.mark.parametrize("change,reason", [
    ("", ""),
    ("truncate -s -20 $p", "is damaged or incomplete"),
    ("mv $p jaco_2.0${p#jaco_1.9}", "was renamed: it contains jaco_1.9"),
], ids=["intact", "truncated", "renamed"])
def test_a_server_without_a_key_refuses_a_damaged_or_renamed_package(signed, name, change, reason):
    shell(signed, "p=%s; %s %s" % (name, PACK, change))
    signed.machines = dict.fromkeys("ab", server(signed, key=None, machine="x86_64"))
    signed.jaco("server", "upgrade", "dist")
    script = next(s for _, s in map(json.loads, (signed.path / "machines.log").read_text().splitlines())
                  if "upgrade.sh start" in s)
    package, = (signed.path / "dist").glob("jaco_*")
    done = subprocess.run(["unshare", "--mount", "sh", "-c", RECEIVE, script[:script.index("rm -rf $d/upgrade")]],
                          input=package.read_bytes(), capture_output=True, check=False)
    assert done.returncode == bool(reason) and reason in done.stderr.decode(), done
    assert done.stdout.decode().split() == ([] if reason else [name]) + ["lock"]
