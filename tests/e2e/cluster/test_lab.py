# SPDX-License-Identifier: Apache-2.0
"""The rig itself: what a test ends is its own."""
import contextlib
import os
import subprocess

import pytest

from lab import begin, processes_of, running, sh, wait_for
from lab_cluster import Wire
from lab_server import Server

ENTER = """mount --bind "$1" "$1" && cd "$1" && mkdir usr proc old tmp && mount --bind /usr usr && ln -s usr/lib lib &&
mount --rbind "$2" tmp && ln -s usr/lib64 lib64 && pivot_root . old && cd / && exec /usr/bin/sh -c '
/usr/bin/mount -n --move /old/proc /proc; /usr/bin/umount -l /old && exec /usr/bin/sleep 600'"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: mount namespaces")
def test_host_cleanup_kills_only_its_own_containers(tmp_path):
    """Another test's daemons have mounts of their own, with a copy of all that there were at their start, and its
    containers may have the directory in which all hosts are."""
    path, other = str(tmp_path / "host"), str(tmp_path / "other")
    for name in (path + "/root", path + "/data", other + "/root"):
        os.makedirs(name)
    sh("mount", "--bind", path + "/root", path + "/data")
    stranger, contained, neighbour = processes = [subprocess.Popen(["unshare", "-m"] + argv) for argv in (
        ["sleep", "600"], ["sh", "-c", ENTER, "sh", path + "/root", "/usr/share"],
        ["sh", "-c", ENTER, "sh", other + "/root", str(tmp_path)])]
    try:
        wait_for("the containers", lambda: all(asleep(p.pid) for p in processes))
        assert running(stranger.pid) and running(neighbour.pid) and processes_of(path) == [contained.pid]
    finally:
        for process in processes:
            process.kill()
            process.wait()
        sh("umount", path + "/data")


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: a machine in namespaces")
def test_a_power_cut_loses_what_was_not_flushed_and_a_reboot_does_not():
    with contextlib.closing(Wire()) as wire, contextlib.closing(Server(wire, "n1", "10.96.0.1", "")) as server:
        server.power_on()
        server.run("test -d /run/up && echo rebooted >/root/a")
        server.reboot()
        begin("unshare", "-m", "sleep", "600")      # like another test, it gets a copy of the disk's mount
        server.run("echo flushed >/root/b; sync -f /root; echo lost >/root/c")
        server.power_cut()
        server.power_on()
        assert server.run("cat /root/[abc]").split() == ["rebooted", "flushed"]


def asleep(pid):
    with open("/proc/%d/cmdline" % pid) as f:
        return f.read().split("\0")[0].endswith("sleep")
