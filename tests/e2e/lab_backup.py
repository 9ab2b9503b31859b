# SPDX-License-Identifier: Apache-2.0
"""What tests of backups share: an image with restic, and a node that has it."""
import contextlib
import json
import os
import shutil
import subprocess
import tempfile

import pytest

import lab

RESTIC = shutil.which("restic")  # of tests/tools/with-engines: Debian 12's is too old
PROGRAMS = [RESTIC, shutil.which("ssh"), shutil.which("flock")]  # Debian's busybox has no flock


def make_image(host, name="restic/restic:0.18.1"):
    """restic/restic, as far as a backup job needs it."""
    with tempfile.TemporaryDirectory() as root:
        for path in ("bin", "etc", "root"):
            os.makedirs("%s/%s" % (root, path))
        os.makedirs(root + "/tmp", mode=0o1777)
        with open(root + "/etc/passwd", "w") as f:
            f.write("root:x:0:0::/root:/bin/sh\n")     # ssh looks itself up
        subprocess.run(["install", "/bin/busybox", "%s/bin" % root], check=True)
        for applet in subprocess.run(["busybox", "--list"], capture_output=True, text=True, check=True).stdout.split():
            if applet != "busybox":
                os.symlink("busybox", "%s/bin/%s" % (root, applet))
        for program in PROGRAMS:
            for word in subprocess.run(["ldd", program], capture_output=True, text=True).stdout.split():
                if word.startswith("/"):
                    os.makedirs(root + os.path.dirname(word), exist_ok=True)
                    subprocess.run(["cp", "-L", word, root + word], check=True)
            subprocess.run(["install", program, "%s/bin" % root], check=True)
        subprocess.run("tar -C %s -c . | docker -H unix://%s import --change 'ENV PATH=/bin' - %s"
                       % (root, host.socket, name), shell=True, check=True, capture_output=True)


def backups(host, part):
    """Newest first."""
    return json.loads(host.do("backup", "list", part, "-o", "json"))


@contextlib.contextmanager
def running_host(engine=None):
    """A cluster of one node that has restic's image."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    host = lab.Host(engine=engine)
    try:
        host.start()
        host.init()
        make_image(host)
        yield host
    finally:
        host.close()
