# SPDX-License-Identifier: Apache-2.0
"""Machines with systemd as PID 1 and sshd, as a provider hands them out (./machine), and the laptop of the person who
has the key."""
import fcntl
import glob
import os
import re
import shutil
import subprocess
import tempfile

from lab import BUILD, JACO, TOP, Refused, clean, kill, sh, sweep, wait_for
from lab_disk import Disk

HERE = os.path.dirname(os.path.abspath(__file__))
with open("/proc/self/cgroup") as own:  # only cgroup v1 has a hierarchy for each controller
    OWN_GROUPS = ["/sys/fs/cgroup/%s%s" % pair
                  for pair in re.findall(r"[:,](cpu|cpuacct|blkio|devices|memory|pids)(?:,\w+)*:(.*)", own.read())]
OWN_CPU_GROUP = [path for path in OWN_GROUPS if path.startswith("/sys/fs/cgroup/cpu/")]
# Each machine has a group below each of these.  If machines shared those in which systemd tracks its services, they
# would stop each other's daemons.  If they shared a CPU group, a busy one would starve the others.  In the others,
# systemd removes each empty group that it sees, such as that of a container which another test is starting.
HIERARCHIES = [path for path in ("/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup", *OWN_GROUPS)
               if os.path.exists(path + "/cgroup.procs")]


def remove_cgroups(pattern):
    for hierarchy in HIERARCHIES:
        for top in glob.glob("%s/%s" % (hierarchy, pattern)):
            subprocess.run(["find", top, "-depth", "-type", "d", "-delete"], capture_output=True)


def sweep_cgroups():
    """Removes those of tests that died."""
    for path in glob.glob("/sys/fs/cgroup/*/je[0-9]*") + glob.glob("/sys/fs/cgroup/je[0-9]*"):
        if not os.path.exists("/proc/" + re.search(r"/je(\d+)", path)[1]):
            remove_cgroups(os.path.basename(path))


def plug_address(ns, address):
    """Add an IPv4 address, or an IPv6 one with a default route as at a provider; the gateway does not exist."""
    if ":" not in address:
        sh("ip", "-n", ns, "addr", "add", address + "/24", "dev", "eth0")
        return
    sh("ip", "-n", ns, "addr", "add", address + "/64", "dev", "eth0", "nodad")
    sh("ip", "-n", ns, "route", "add", "default", "via", "fe80::1", "dev", "eth0")


class Place:
    """A network namespace on the wire with a directory; swept like a lab.Host."""

    def __init__(self, wire, name, address):
        sweep()
        self.name, self.address = name, address
        self.ns = "je%d%s" % (os.getpid(), name)
        self.dir = tempfile.mkdtemp(prefix="jaco-e2e-%d-%s-" % (os.getpid(), name), dir="/tmp")
        sh("ip", "netns", "add", self.ns)
        sh("ip", "-n", self.ns, "link", "set", "lo", "up")
        wire.plug(self.ns, name)
        sh("ip", "-n", self.ns, "link", "set", "eth0", "up")
        plug_address(self.ns, address)

    def close(self):
        clean(self.ns, self.dir)


class Machine(Place):
    def __init__(self, wire, name, address, key):
        sweep_cgroups()
        super().__init__(wire, name, address)
        self.key = key
        self.process = None
        self.disk = self.dir + "/disk"
        self.disks = [Disk(self.disk)]

    def launcher(self):
        """The command that ./machine runs under."""
        script = "".join("mkdir -p %s/%s && echo $$ >%s/%s/cgroup.procs && " % (path, self.ns, path, self.ns)
                         for path in HIERARCHIES)
        return ["sh", "-c", script + 'exec "$@"', "sh"]

    def boot(self):
        with open(self.dir + "/console", "w") as console:
            self.process = subprocess.Popen(self.launcher() + [HERE + "/machine", self.ns, self.name, self.dir],
                                            stdin=subprocess.DEVNULL, stdout=console, stderr=console)
        wait_for("systemd on " + self.name,
                 lambda: "running" in self.run("timeout 20 systemctl is-system-running --wait"))
        if not os.path.exists(self.disk + "/root/.ssh/authorized_keys"):
            self.run("mkdir -p -m 700 /root/.ssh && echo '%s' >/root/.ssh/authorized_keys" % self.key)
            self.flush()

    def flush(self):
        """For what a test writes in the provider's place.  JACO and the applications must flush their own files."""
        for disk in self.disks:
            disk.flush()

    def pid(self):
        with open("/proc/%d/task/%d/children" % (self.process.pid, self.process.pid)) as f:
            return f.read().split()[0]

    def enter(self, *argv):
        return ["nsenter", "-t", self.pid(), "-a", "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
                "HOME=/root"] + list(argv)

    def run(self, command, path="/dev/null"):
        """As root; @path is its standard input."""
        with open(path) as f:
            r = subprocess.run(self.enter("sh", "-c", command), stdin=f, capture_output=True, text=True)
        if r.returncode != 0:
            raise Refused("%s on %s: %s%s" % (command, self.name, r.stdout, r.stderr))
        return r.stdout

    def offer_updates(self, *parts):
        """@parts: engine, kernel."""
        self.run("sh -s " + " ".join(parts), HERE + "/offer-updates")

    def halt(self):
        """A machine that has shut down keeps all its writes, and any other only those that it has flushed."""
        if not self.process:
            return
        if self.process.poll() is None:
            init = int(self.pid())
            for disk in self.disks:
                disk.cut()
            kill(init)
        self.process.wait()
        self.process = None
        remove_cgroups(self.ns)

    def close(self):
        self.halt()
        super().close()
        for disk in self.disks:
            disk.close()


class Laptop(Place):
    """`jaco` and `ssh` of a person: one key, own contexts, nothing else."""

    def __init__(self, wire, address, name="laptop"):
        super().__init__(wire, name, address)
        self.engine = "/nowhere"
        os.mkdir(self.dir + "/bin")
        sh("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.dir + "/key")
        with open(self.dir + "/key.pub") as f:
            self.key = f.read().strip()
        with open(self.dir + "/config", "w") as f:
            f.write("Host *\n IdentityFile %s/key\n UserKnownHostsFile %s/known\n StrictHostKeyChecking accept-new\n"
                    % (self.dir, self.dir))
        # ssh(1) finds its home in the password file, not in HOME
        with open(self.dir + "/bin/ssh", "w") as f:
            f.write('#!/bin/sh\nexec /usr/bin/ssh -F %s/config "$@"\n' % self.dir)
        os.chmod(self.dir + "/bin/ssh", 0o755)

    def enter(self, *argv):
        env = {"HOME": self.dir, "XDG_RUNTIME_DIR": self.dir, "DOCKER_HOST": "unix://" + self.engine,
               "PATH": self.dir + "/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
        return (["nsenter", "--net=/run/netns/" + self.ns, "env", "-i"] + ["%s=%s" % pair for pair in env.items()]
                + list(argv))

    def jaco(self, *args):
        """Status and both streams."""
        r = subprocess.run(self.enter(JACO, *args), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                           stderr=subprocess.STDOUT, text=True, timeout=300)
        return r.returncode, r.stdout

    def must(self, *args):
        status, said = self.jaco(*args)
        if status != 0:
            raise Refused("jaco %s: %s" % (" ".join(args), said))
        return said

    def disconnect(self):
        """Ends the SSH connections that jaco keeps open."""
        for path in os.listdir(self.dir + "/jaco-ssh") if os.path.isdir(self.dir + "/jaco-ssh") else []:
            subprocess.run(["ssh", "-o", "ControlPath=%s/jaco-ssh/%s" % (self.dir, path), "-O", "exit", "x"],
                           capture_output=True)

    def close(self):
        self.disconnect()
        super().close()


def build_package(where, version, with_archive=False):
    r = subprocess.run([os.path.join(TOP, "contrib", "package"), "--build", BUILD, "--output", where]
                       + ["--deb-only"] * (not with_archive),
                       env=dict(os.environ, JACO_VERSION=version), capture_output=True, text=True)
    assert r.returncode == 0, r.stdout + r.stderr
    return r.stdout.split()[-1]


def package(where, version):
    """This build as a .deb of that version.  The jobs of one run of contrib/check build each version once."""
    if "JACO_RUN_CACHE" not in os.environ:
        return build_package(where, version)
    kept = os.path.join(os.environ["JACO_RUN_CACHE"], version)
    with open(kept + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(kept + "/SHA256SUMS"):
            build_package(kept, version)
    os.makedirs(where, exist_ok=True)
    shutil.copy(kept + "/SHA256SUMS", where)
    return shutil.copy(glob.glob(kept + "/*.deb")[0], where)


def repackage(path, where, version, broken=None):
    """Copy a .deb or an archive to the new directory @where, as @version.  The daemon @broken exits at once."""
    os.mkdir(where)
    copy = "%s/%s" % (where, re.sub(r"_[^_~]+", "_" + version, os.path.basename(path), 1))
    with tempfile.TemporaryDirectory() as top:
        tree = top + "/jaco"
        os.mkdir(tree)
        if path.endswith(".deb"):
            sh("dpkg-deb", "-R", path, tree)
            sh("sed", "-i", "s/^Version: [^~]*/Version: %s/" % version, tree + "/DEBIAN/control")
            pack = ("dpkg-deb", "-Znone", "--root-owner-group", "-b", tree, copy)
        else:
            sh("tar", "-xzf", path, "-C", tree, "--strip-components=1")
            sh("sed", "-i", "s/.*/%s/" % version, tree + "/usr/lib/jaco/version")
            pack = ("tar", "-C", top, "-I", "gzip -1", "-cf", copy, "jaco")
        if broken:
            sh("cp", "/bin/false", "%s/usr/libexec/jaco/jaco-%s" % (tree, broken))
        sh(*pack)
    return copy


def make_key(prefix):
    """Write the minisign key pair PREFIX.pub and PREFIX.key."""
    sh("minisign", "-G", "-W", "-p", prefix + ".pub", "-s", prefix + ".key")


def sign(where, prefix):
    """Sign the packages in the directory @where, as contrib/release does."""
    sh("sh", "-ec", 'cd "$0"; sha256sum jaco_* >SHA256SUMS; minisign -S -s "$1.key" -m SHA256SUMS', where, prefix)
