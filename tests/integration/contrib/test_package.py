# SPDX-License-Identifier: Apache-2.0
"""The .deb of contrib/package lists the libraries that its programs load, with their licences."""
import os
import re
import subprocess

from lab_daemon import BUILD

PACKAGE = os.path.join(os.path.dirname(__file__), "../../../contrib/package")


def test_the_libraries_are_listed_with_their_licences(tmp_path):
    subprocess.run([PACKAGE, "--build", BUILD, "--deb-only", "--output", tmp_path], check=True, timeout=600)
    subprocess.run("dpkg-deb -x jaco_*.deb root", shell=True, cwd=tmp_path, check=True)
    text = (tmp_path / "root/usr/share/doc/jaco/LIBRARIES").read_text(encoding="utf-8")
    listed = dict(re.findall(r"^(lib\S+|zlib1g) \d\S*: (.+)$", text, re.M))
    assert listed["libssl3"] == "Apache-2.0" and listed["libseccomp2"] == "LGPL-2.1", text
    control = subprocess.run("dpkg-deb -f jaco_*.deb Depends", shell=True, cwd=tmp_path, check=True,
                             capture_output=True, text=True).stdout
    assert {name for name in listed if name not in control} == set()
    assert len(listed) == text.count("\n") - 3, text
