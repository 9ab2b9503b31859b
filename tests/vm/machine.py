# SPDX-License-Identifier: Apache-2.0
"""A virtual machine without KVM and without a network to the outside: build-image's Debian with this
build beside it on a second disk, and a serial line on which agent.py runs commands."""
import glob
import json
import os
import select
import shutil
import socket
import subprocess
import time

HERE = os.path.dirname(os.path.abspath(__file__))
SOURCE = os.path.join(HERE, "..", "..")
BUILD = os.path.abspath(os.environ.get("JACO_BUILD") or os.path.join(SOURCE, "build"))
RELEASE = os.environ.get("JACO_VM_RELEASE", "bookworm")
BOOT_S = 300    # 15 s on two free cores


def stage(where):
    """What the machine sees below /jaco: the tests, the package for its release, the package's programs."""
    for name in ("integration", "images", "bench", "vm"):
        shutil.copytree(os.path.join(SOURCE, "tests", name), os.path.join(where, "tests", name),
                        ignore=shutil.ignore_patterns("__pycache__"))
    subprocess.run([os.path.join(SOURCE, "contrib", "package"), "--deb-only", "--output", where + "/packages"] +
                   (["--build", BUILD] if RELEASE == "bookworm" else ["--release", RELEASE]), check=True)
    package, = glob.glob(where + "/packages/*.deb")
    os.rename(package, where + "/jaco.deb")
    subprocess.run(["dpkg-deb", "-x", where + "/jaco.deb", where + "/install"], check=True)
    subprocess.run([os.path.join(SOURCE, "tests", "images", "build"), "-o", where + "/images", "test"], check=True)
    for program in glob.glob(where + "/install/usr/libexec/jaco/jaco-*"):
        name = os.path.basename(program)
        is_helper = name in ("jaco-copy", "jaco-files", "jaco-watchdog")
        folder = os.path.join(where, "build", "daemons", "runtimed" if is_helper else name[5:])
        os.makedirs(folder, exist_ok=True)
        os.rename(program, os.path.join(folder, name))
    shutil.rmtree(where + "/install")


UPGRADE = """set -e
rm -rf /srv/next
mkdir -p /srv/packages
dpkg-deb -R /jaco/jaco.deb /srv/next
cd /srv/next
sed -i 's/^Version: .*/&.%d/' DEBIAN/control
%s
cd /srv/packages
dpkg-deb -Znone -b /srv/next jaco.deb
{ dpkg-deb -f jaco.deb
  echo Filename: ./jaco.deb
  echo Size: $(stat -c %%s jaco.deb)
  echo SHA256: $(sha256sum <jaco.deb | cut -d' ' -f1)
} >Packages
echo 'deb [trusted=yes] file:/srv/packages ./' >/etc/apt/sources.list
apt-get -q update
apt-get -qy upgrade"""
SERIAL = ["-serial", "file:%s/console"]
KINDS = {       # the machine, its console, and the line to agent.py, which is in self.work
    "amd64": (["qemu-system-x86_64", "-cpu", "max", "-smp", "2", "-m", "1536"], "ttyS0",
              ["-serial", "unix:%s/line,server=on,wait=off"]),
    "arm64": (["qemu-system-aarch64", "-M", "virt", "-cpu", "cortex-a72", "-m", "2048"], "ttyAMA0",
              ["-chardev", "socket,id=line,path=%s/line,server=on,wait=off", "-device", "virtio-serial-pci",
               "-device", "virtconsole,chardev=line"]),
}


class Machine:
    """@arch: that of the image.  @files: a directory that it has as /jaco, instead of stage().  @tap: a
    network interface for its eth0, in the namespace that @enter enters."""

    def __init__(self, image, work, arch="amd64", files=None, tap=None, enter=()):
        self.work, self.process, self.n, self.version = str(work), None, 0, 0
        self.arch, self.enter = arch, list(enter)
        self.network = (["-netdev", "tap,id=net,ifname=%s,script=no,downscript=no" % tap,
                         "-device", "virtio-net-pci,netdev=net,romfile="] if tap else ["-nic", "none"])
        self.kernel, self.initrd = image + "/vmlinuz", image + "/initrd"
        self.root, self.tree = self.work + "/root.img", self.work + "/tree.img"
        subprocess.run(["cp", "--sparse=always", image + "/root.img", self.root], check=True)
        if not files:
            stage(self.work + "/tree")
        subprocess.run(["truncate", "-s", "256M", self.tree], check=True)
        subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-d", files or self.work + "/tree", self.tree], check=True)
        shutil.rmtree(self.work + "/tree", ignore_errors=True)

    def start(self):
        """Power on; returns when commands are run."""
        line = self.work + "/line"
        if os.path.exists(line):
            os.unlink(line)
        program, console, serial = KINDS[self.arch]
        self.process = subprocess.Popen(
            self.enter + program +
            ["-accel", "tcg,thread=multi", "-display", "none", "-nodefaults", "-no-user-config",
             "-kernel", self.kernel, "-initrd", self.initrd,
             "-append", "root=/dev/vda rw console=%s quiet panic=-1 mitigations=off apparmor=0 "
                        "net.ifnames=0 systemd.getty_auto=0" % console,
             "-drive", "file=%s,format=raw,if=virtio,cache=writeback" % self.root,
             "-drive", "file=%s,format=raw,if=virtio,readonly=on" % self.tree,
             "-device", "virtio-rng-pci,romfile="] + self.network +
            [word % self.work if "%s" in word else word for word in SERIAL + serial],
            stdin=subprocess.DEVNULL, stderr=open(self.work + "/qemu.log", "a"))
        end = time.monotonic() + 30
        while not os.path.exists(line):
            assert self.process.poll() is None and time.monotonic() < end, open(self.work + "/qemu.log").read()
            time.sleep(0.02)
        self.line = socket.socket(socket.AF_UNIX)
        self.line.connect(line)
        self.rest = b""
        self.await_up()

    def await_up(self):
        while not self.receive(BOOT_S).get("up"):
            pass

    def receive(self, seconds):
        end = time.monotonic() + seconds
        while b"\n" not in self.rest:
            assert self.process.poll() is None, "the machine ended: " + self.console()
            left = end - time.monotonic()
            assert left > 0, "no answer in %d s: %s" % (seconds, self.console())
            if select.select([self.line], [], [], min(left, 1))[0]:
                self.rest += self.line.recv(65536)
        text, self.rest = self.rest.split(b"\n", 1)
        try:
            return json.loads(text)
        except ValueError:
            return {}

    def run(self, command, seconds=120, check=True):
        """Output of a shell command, both streams; with check=False its status and output."""
        self.n += 1
        self.line.sendall(json.dumps({"id": self.n, "command": command, "timeout": seconds}).encode() + b"\n")
        while True:
            answer = self.receive(seconds + 60)
            if answer.get("id") == self.n:
                break
        if not check:
            return answer["rc"], answer["out"]
        assert answer["rc"] == 0, "%s: %d\n%s" % (command, answer["rc"], answer["out"])
        return answer["out"]

    def wait(self, command, seconds=120):
        """Until @command succeeds."""
        end = time.monotonic() + seconds
        while True:
            rc, out = self.run(command, check=False)
            if rc == 0:
                return out
            assert time.monotonic() < end, "not in %d s: %s\n%s" % (seconds, command, out)
            time.sleep(0.5)

    def upgrade(self, change="", check=True):
        """apt upgrade to a package with a higher version, whose files the shell command @change changes."""
        self.version += 1
        return self.run(UPGRADE % (self.version, change), 600, check)

    def reboot(self):
        """An orderly one."""
        self.line.sendall(json.dumps({"id": 0, "command": "systemctl reboot", "timeout": 60}).encode() + b"\n")
        self.await_up()

    def cut(self):
        """The power, without a word to anybody; start() brings it back."""
        self.process.kill()
        self.process.wait()
        self.line.close()

    def console(self):
        with open(self.work + "/console", errors="replace") as f:
            return f.read()[-3000:]

    def close(self):
        if self.process and self.process.poll() is None:
            self.cut()
        for name in (self.root, self.tree):
            os.unlink(name)
