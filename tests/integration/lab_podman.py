# SPDX-License-Identifier: Apache-2.0
"""A private Podman in a network namespace of its own: its service speaks Docker's API and its own on one
socket, containers live on beside it under conmon."""
import fcntl
import glob
import os
import signal
import subprocess
import tempfile

from lab_engine import IMAGES, Api, clean, empty, running, wait_version
from waiting import wait_for


class Podman:
    def __init__(self):
        self.lock = open("/run/jaco-test-podman.lock", "w")  # all of a machine keep their addresses in one file
        fcntl.flock(self.lock, fcntl.LOCK_EX)
        sweep()
        self.name = "jpm%d" % os.getpid()
        self.dir = tempfile.mkdtemp(prefix="jaco-podman-%d-" % os.getpid())
        self.socket = self.dir + "/podman.sock"
        self.api = Api(self.socket)
        self.process = None
        with open(self.dir + "/containers.conf", "w") as f:     # it asks for a million where one may not
            f.write('[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n')
        subprocess.run(["ip", "netns", "add", self.name], check=True)
        subprocess.run(["ip", "-n", self.name, "link", "set", "lo", "up"], check=True)
        self.start()
        subprocess.run([IMAGES, "-H", "unix://" + self.socket, "test"], check=True, stdout=subprocess.DEVNULL)

    def argv(self):
        """The program with everything of its own.  No systemd here to keep its cgroups, and the kernel's
        are of both kinds, which crun refuses."""
        d = self.dir
        return ["env", "CONTAINERS_CONF=" + d + "/containers.conf", "TMPDIR=" + d,  # it forgets files there
                "nsenter", "--net=/run/netns/" + self.name, "podman", "--root", d + "/data", "--runroot",
                d + "/run", "--tmpdir", d + "/tmp", "--network-config-dir", d + "/networks",
                "--cgroup-manager", "cgroupfs", "--runtime", "runc", "--events-backend", "file"]

    def start(self):
        log = open(self.dir + "/log", "a")
        self.process = subprocess.Popen(self.argv() + ["system", "service", "--time=0", "unix://" + self.socket],
                                        stdout=log, stderr=log)
        wait_version(self)

    def stop(self, signo=signal.SIGTERM):
        self.process.send_signal(signo)
        self.process.wait(60)

    def tidy(self):
        """Every container and network of tests away; images stay."""
        empty(self.api, ("bridge", "podman"))

    def close(self):
        try:
            self.tidy()
        finally:
            self.stop()
            end_rest(self.dir, self.name)
            clean(self.name, self.dir)
            self.lock.close()


def end_rest(path, name):
    """What holds a container of this engine, and the engine; known by the directory in their arguments.  Also the
    wireguard-go of the interface @name, which meshd leaves to its next start."""
    for cmdline in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            with open(cmdline, "rb") as f:
                words = f.read().split(b"\0")
        except OSError:
            continue
        if (words[0].endswith((b"conmon", b"podman")) and any(w.startswith(path.encode() + b"/") for w in words) or
                words[:3] == [b"wireguard-go", b"-f", name.encode()]):
            pid = int(cmdline.split("/")[2])
            os.kill(pid, signal.SIGKILL)
            wait_for("the end of %d" % pid, lambda: not running(pid))


def sweep():
    """What a test that died left behind."""
    for path in glob.glob(os.path.join(tempfile.gettempdir(), "jaco-podman-*")):
        pid = os.path.basename(path).split("-")[2]
        if pid.isdigit() and not os.path.exists("/proc/" + pid):
            end_rest(path, "jpm" + pid)
            clean("jpm" + pid, path)
