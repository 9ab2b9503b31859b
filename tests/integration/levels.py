# SPDX-License-Identifier: Apache-2.0
"""The level of this release, and the version of the previous one, from libjaco/model/release.h."""
import pathlib
import re

HEADER = (pathlib.Path(__file__).resolve().parents[2] / "libjaco/model/release.h").read_text()
LEVEL = int(re.search(r"#define JACO_RELEASE_LEVEL +(\d+)", HEADER)[1])
PREVIOUS = re.search(r'#define JACO_RELEASE_PREVIOUS +"(.*)"', HEADER)[1]
