# SPDX-License-Identifier: Apache-2.0
"""The .deb of contrib/package lists its libraries with their licences, and the archive runs on an older glibc."""
import os
import re
import shutil
import subprocess

import pytest

from lab_daemon import BUILD

PACKAGE = os.path.join(os.path.dirname(__file__), "../../../contrib/package")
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
    assert {name for name in listed if name not in control} == static == {"libc6-dev", "libsqlite3-dev"}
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
