# SPDX-License-Identifier: Apache-2.0
"""Lets a test run ninja without changing the build, whose programs other tests are running."""
import contextlib
import os
import subprocess
import tempfile

from lab_daemon import BUILD

MOUNT = """mkdir "$0/upper" "$0/work" &&
mount -t overlay overlay -o "lowerdir=$1,upperdir=$0/upper,workdir=$0/work" "$1" && echo up && exec cat"""


@contextlib.contextmanager
def private_build():
    """Yields the prefix for commands whose writes to the build are discarded.  They share a mount namespace."""
    with tempfile.TemporaryDirectory() as changes, subprocess.Popen(
            ["unshare", "--mount", "--propagation", "slave", "sh", "-c", MOUNT, changes, os.path.abspath(BUILD)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
        assert holder.stdout.readline() == "up\n"
        yield ["nsenter", "--mount=/proc/%d/ns/mnt" % holder.pid, "--wd=/proc/%d/cwd" % holder.pid]
