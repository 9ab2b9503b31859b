# SPDX-License-Identifier: Apache-2.0
"""The .deb of contrib/package lists its libraries with their licences, and the archive runs on other systems."""
import json
import os
import re
import shutil
import subprocess

import pytest

from lab_daemon import BUILD

pytestmark = pytest.mark.newer_engine      # for its files of Debian 13

PACKAGE = os.path.join(os.path.dirname(__file__), "../../../contrib/package")
TRIXIE = "/var/tmp/jaco-engines-trixie"     # of tests/tools/with-engines
TOOLS = os.path.join(os.path.dirname(__file__), "../../tools")


@pytest.fixture(scope="module", name="packages")
def fixture_packages(tmp_path_factory):
    where = tmp_path_factory.mktemp("packages")
    subprocess.run([PACKAGE, "--build", BUILD, "--output", where], check=True, timeout=600)
    return where


def test_the_libraries_are_listed_with_their_licences(packages):
    subprocess.run("dpkg-deb -x jaco_*.deb root", shell=True, cwd=packages, check=True)
    text = (packages / "root/usr/share/doc/jaco/LIBRARIES").read_text(encoding="utf-8")
    listed = dict(re.findall(r"^(lib\S+|zlib1g) \d\S*: (.+)$", text, re.M))
    assert listed["libssl3"] == "Apache-2.0" and listed["libseccomp2"] == "LGPL-2.1", text
    control = subprocess.run("dpkg-deb -f jaco_*.deb Depends", shell=True, cwd=packages, check=True,
                             capture_output=True, text=True).stdout
    static = {name for name, licence in listed.items() if licence.endswith("linked statically into jaco-files")}
    assert {name for name in listed if name not in control} == static == {"libc6-dev", "libmd-dev", "libsqlite3-dev"}
    assert len(listed) == text.count("\n") - 3, text


@pytest.fixture(scope="module", name="archive")
def fixture_archive(packages):
    subprocess.run("mkdir archive && tar -xzf jaco_*.tar.gz -C archive --strip-components=1", shell=True, cwd=packages,
                   check=True)
    return packages / "archive/usr"


def test_the_archive_needs_no_glibc_after_2_34(archive):
    assert (archive / "lib/jaco/glibc").read_text(encoding="ascii") == "2.34\n"
    files = [archive / "bin/jaco", *archive.glob("libexec/jaco/*"), *archive.glob("lib/jaco/*.so*")]
    found = subprocess.run(["readelf", "-dV", *files], check=True, capture_output=True, text=True).stdout
    assert max(map(int, re.findall(r"GLIBC_2\.(\d+)", found))) == 34 and "RELR" not in found


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root for chroot")
def test_the_programs_of_the_archive_start_on_glibc_2_34(archive):
    """It is the glibc of AlmaLinux 9.  Each symbol is resolved at the start."""
    done = subprocess.run([TOOLS + "/conda-servers", "glibc"], capture_output=True, text=True)
    if "micromamba is missing" in done.stderr:
        pytest.skip(done.stderr)
    assert done.returncode == 0, done.stderr
    root = archive.parent
    shutil.copytree(done.stdout.strip() + "/glibc/x86_64-conda-linux-gnu/sysroot/lib64", root / "lib64")
    for program in [archive / "bin/jaco", *archive.glob("libexec/jaco/*")]:
        is_helper = program.name in ("jaco-copy", "jaco-files", "jaco-watchdog")
        loader = [] if program.name == "jaco-files" else ["/lib64/ld-linux-x86-64.so.2"]
        done = subprocess.run(["/usr/sbin/chroot", root, *loader,
                               "/%s" % program.relative_to(root), *([] if is_helper else ["--version"])],
                              env={"LD_BIND_NOW": "1"}, capture_output=True, text=True)
        if is_helper:
            assert "usage" in done.stderr, done
        else:
            assert (done.returncode, done.stderr) == (0, ""), done


def find_loaded(listing):
    """{name: is it the system's?} from the output of ldd."""
    return {name: not re.search("/lib/jaco/[^/]*$", path)
            for name, path in re.findall(r"(\w+)\.so\S* => (\S+)", listing)}


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces")
def test_the_archive_uses_the_libraries_of_the_system_until_they_are_gone(archive, tmp_path):
    def run(*argv):
        return subprocess.run(argv, check=True, capture_output=True, text=True).stdout

    def doctor():
        done = subprocess.run(["unshare", "--net", "--mount", "sh", "-c", 'mount -t tmpfs none /run; exec "$@"', "sh",
                               usr / "bin/jaco", "doctor", "-o", "json"], capture_output=True, text=True)
        return next(row for row in json.loads(done.stdout) if row["check"] == "libraries")

    usr = shutil.copytree(archive, tmp_path / "usr")
    assert doctor()["result"] == "warning" and " libssl" in doctor()["message"]
    run(usr / "lib/jaco/libraries", "link")
    loaded = find_loaded(run("ldd", *usr.glob("libexec/jaco/*d")))
    assert all(loaded[name] for name in ("libssl", "libcrypto", "libnghttp2", "libcurl"))
    row = doctor()
    assert row["result"] == "ok" and "libssl" not in row["message"] and " libyaml" in row["message"], row
    for link in (usr / "lib/jaco/system").iterdir():
        link.unlink()
        link.symlink_to("/removed")
    run(usr / "libexec/jaco/jaco-proxyd", "--version")


@pytest.mark.skipif(os.geteuid() != 0 or not os.path.exists(TRIXIE), reason="needs root and with-engines trixie")
def test_on_debian_13_the_archive_uses_only_the_libraries_that_fit(archive, tmp_path):
    """Its nghttp2 lacks all functions, and its curl is too old."""
    script = """mkdir upper work root
        mount -t overlay overlay -o lowerdir=%s,upperdir=upper,workdir=work root
        mount -t proc proc root/proc; mount --rbind /dev root/dev
        cp -a %s root/opt/usr; cd root/usr/lib/*-linux-gnu
        cp libz.so.1 libnghttp2.so.14
        sed 's|libcurl/7[.]..|libcurl/7.81|' $OLDPWD/root/opt/usr/lib/jaco/libcurl.so.4 >libcurl.so.4
        chroot ../../.. sh -ec 'cd /opt/usr; lib/jaco/libraries link; for d in libexec/jaco/*d; do $d --version; done
            ldd libexec/jaco/*d'""" % (TRIXIE, archive)
    done = subprocess.run(["unshare", "--mount", "sh", "-ec", 'mount -t tmpfs none "$0"; cd "$0"; ' + script, tmp_path],
                          capture_output=True, text=True)
    assert done.returncode == 0, done
    loaded = find_loaded(done.stdout)
    assert [loaded[name] for name in ("libssl", "libcrypto", "libnghttp2", "libcurl")] == [True, True, False, False]
