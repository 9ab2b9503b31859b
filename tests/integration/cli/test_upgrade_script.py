# SPDX-License-Identifier: Apache-2.0
"""cli/fleet/upgrade.sh when more than the new version fails.  It runs on empty directories, and its tools are fakes.
tests/e2e/servers/test_upgrades.py has the real ones."""
import os
import subprocess

import pytest

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: a mount namespace")

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../cli/fleet/upgrade.sh")
PREVIOUS = "/var/cache/jaco-packages/jaco_1.deb"

# The files "units" and "crashing" list daemons.  One that is crashing has restarted whenever somebody looks.
TOOLS = {
    "systemctl": """case $* in
        list-unit-files*) sed 's/$/.service enabled/' units ;;
        *--state=active*) echo jaco-raftd.service loaded ;;
        *ActiveState*) echo inactive ;;
        *MainPID*) cat pid ;;
        *NRestarts*) if grep -qx "$5" crashing; then wc -l <calls; else echo 0; fi ;;
        esac""",
    "dpkg": "[ ! -e dpkg-fails ] && echo jaco-raftd >units",
    "dpkg-query": "cat dpkg-status",
    "apt-get": """[ $(grep -c ^apt-get calls) -gt $(cat locked-for) ] ||
        echo 'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (unattended-upgr)' >&2""",
    "jaco": "", "sync": "", "sleep": "",
}


def upgrade(path, prepare, previous=PREVIOUS, words="run"):
    """Runs the upgrade from version 1 to 2 after the shell code @prepare.  Returns its output and the tools' calls."""
    for name in ("bin", "cache/jaco-packages/upgrade", "lib/jaco/raftd"):
        (path / name).mkdir(parents=True)
    for name, text in TOOLS.items():
        (path / "bin" / name).write_text('#!/bin/sh\necho "%s $*" >>calls\n%s\n' % (name, text))
        (path / "bin" / name).chmod(0o755)
    done = subprocess.run(["unshare", "--mount", "sh", "-ec", """
        mount --bind cache /var/cache; mount --bind lib /var/lib; mount -t tmpfs tmpfs /etc/systemd/system
        work=/var/cache/jaco-packages/upgrade
        printf 'jaco_2.deb\\n2\\n1\\n%s\\n' >$work/plan
        echo jaco-raftd | tee units $work/known >$work/daemons
        echo raftd >$work/state
        touch crashing $work/checks $work/install.sh
        echo $$ >pid
        %s
        sh "$0" %s""" % (previous, prepare, words), SCRIPT], cwd=path, text=True, capture_output=True, timeout=120,
        env={"PATH": "%s/bin:/usr/sbin:/usr/bin:/bin" % path}, check=True)
    return done.stdout, (path / "calls").read_text()


def test_raftd_that_fails_after_the_trial_is_a_failure_with_a_way_back(tmp_path):
    output, calls = upgrade(tmp_path, "touch $work/keep; echo jaco-raftd >crashing; "
                                      "echo 'jaco-raftd is not ready' >$work/checks")
    assert "2 is installed, but jaco-raftd keeps crashing" in output and "dpkg --force-confold -i " + PREVIOUS in output
    assert "upgrade_failed" in calls and "upgrade_succeeded" not in calls


@pytest.mark.parametrize("previous", ["", PREVIOUS], ids=["no_package", "dpkg_fails"])
@pytest.mark.parametrize("is_on_trial", [True, False], ids=["on_trial", "not_restarted_yet"])
def test_an_upgrade_that_cannot_be_undone_restarts_raftd_only_to_end_its_trial(tmp_path, previous, is_on_trial):
    with subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE,
                          env={"JACO_UPGRADE_TRIAL": "1"} if is_on_trial else {}) as raftd:
        output, calls = upgrade(tmp_path, "touch $work/undo dpkg-fails; echo %d >pid" % raftd.pid, previous)
    assert "was undone" not in output and ("try-restart jaco-raftd" in calls) == is_on_trial


def test_a_new_daemon_that_crashes_is_undone_with_its_state(tmp_path):
    """The directory git stands for something else that appears during the upgrade."""
    output, calls = upgrade(tmp_path, "echo jaco-newd >crashing; echo 'echo jaco-newd >>units; "
                                      "mkdir /var/lib/jaco/newd /var/lib/jaco/git' >$work/install.sh")
    assert "2 failed: jaco-newd keeps crashing. The upgrade was undone" in output
    assert sorted(os.listdir(tmp_path / "lib/jaco")) == ["git", "raftd"]
    assert calls.index("dpkg ") < calls.index("sync -f /usr") < calls.index("result.new")


def test_a_daemon_that_the_new_version_lacks_is_stopped_and_not_required(tmp_path):
    output, calls = upgrade(tmp_path, "echo jaco-oldd | tee -a $work/known $work/daemons >crashing; "
                                      "echo 'jaco-oldd is not running' >$work/checks")
    assert output.endswith("ok\n") and "systemctl stop jaco-oldd" in calls and "restart jaco-oldd" not in calls


@pytest.mark.parametrize("status,is_undone", [("ii 1", False), ("iF 2", True)], ids=["untouched", "half_configured"])
def test_a_failed_installation_is_undone_only_if_it_has_changed_the_package(tmp_path, status, is_undone):
    output, calls = upgrade(tmp_path, "echo false >$work/install.sh; echo %s >dpkg-status" % status)
    assert ("The upgrade was undone" if is_undone else "Nothing was changed") in output
    assert ("dpkg --force" in calls) == ("restart jaco-raftd" in calls) == is_undone


@pytest.mark.parametrize("queries,is_started", [(3, True), (999, False)], ids=["released", "held"])
def test_an_upgrade_waits_for_the_dpkg_lock_before_it_starts(tmp_path, queries, is_started):
    output, calls = upgrade(tmp_path, "touch $work/repack.sh; echo ok >$work/result; echo %d >locked-for" % queries,
                            words="start jaco_2.deb 2 1 2>&1 || echo failed")
    assert "waiting up to 120 s for process 7 (unattended-upgr)" in output
    assert ("systemctl start" in calls) == ("if you interrupt this command" in output) == is_started
    assert ("nothing was changed: after 120 s" in output) == output.endswith("failed\n") == (not is_started)
