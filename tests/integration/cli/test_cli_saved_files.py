# SPDX-License-Identifier: Apache-2.0
"""jaco reads files as people save them, and shows the error that matters."""
import os
import subprocess

from lab_daemon import BUILD


def jaco(directory, files, *argv):
    for name, text in files.items():
        (directory / name).write_text(text, encoding="utf-8")
    done = subprocess.run([os.path.join(BUILD, "cli", "jaco"), "--root", str(directory), *argv], cwd=directory,
                          capture_output=True, text=True, timeout=120)
    return done.stdout + done.stderr


def test_jaco_yml_is_read_unless_jaco_yaml_exists(tmp_path):
    files = {"compose.yaml": "services: {web: {image: a}}", "jaco.yml": "deployment: short"}
    assert "valid: short" in jaco(tmp_path, files, "validate")
    assert "valid: long" in jaco(tmp_path, {"jaco.yaml": "deployment: long"}, "validate", ".")


def test_no_break_space_around_an_unquoted_value_is_dropped(tmp_path):
    said = jaco(tmp_path, {"jaco.yaml": "deployment: x", ".env": "A=\u00a0s3cret\u00a0\nB='\u00a0'\n",
                           "compose.yaml": "services: {db: {image: a, environment: {A: '<$A>', B: '<$B>'}}}"},
                "config", "-o", "json")
    assert "<s3cret>" in said and "<>" not in said, said


def test_error_is_shown_after_600_warnings(tmp_path):
    variables = " ".join("$V%d" % i for i in range(600))
    said = jaco(tmp_path, {"jaco.yaml": "deployment: x", "compose.yaml":
                           "services:\n  web:\n    image: a\n    command: %s\n    restart: often\n" % variables},
                "validate")
    assert "compose.yaml:5:14: services.web.restart" in said, said


def test_oversized_secret_gives_one_error(tmp_path):
    said = jaco(tmp_path, {"jaco.yaml": "deployment: x", "big": "y" * 600000, "compose.yaml":
                           "services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {file: big}}"}, "validate")
    assert "600000 bytes" in said and "1 error" in said, said


def test_jacod_yaml_takes_the_booleans_and_durations_of_jaco_yaml(tmp_path):
    def complaints(text):
        said = jaco(tmp_path, {"jacod.yaml": text}, "doctor", "--config", "jacod.yaml")
        return [line for line in said.splitlines() if "is not true or false" in line or "is not a duration" in line]
    assert not complaints("acme_enabled: False\notlp_logs: no\nunreachable_after: 20\nreschedule_after: 1.5m\n")
    assert complaints("acme_enabled: maybe\n")
