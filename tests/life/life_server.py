# SPDX-License-Identifier: Apache-2.0
"""A server of the life test: a machine with systemd whose disks outlive a power cut, and whose clock can be wrong."""
import glob
import json
import os
import struct
import subprocess

from lab import BUILD, Refused, kill, sh, wait_for
from lab_machine import Machine, plug_address

STATE, ENGINE = "var/lib/jaco", "var/lib/docker"
DISK_SIZE = "size=6g"
# systemd tracks its services in these hierarchies.  Servers that shared them would stop each other's daemons.
HIERARCHIES = [path for path in ("/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
               if os.path.exists(path + "/cgroup.procs")]
# Every daemon reads the clock through tests/tools/clock-shift.c, and raftd keeps a log of a few entries.
UNIT_SETTINGS = """[Service]
Environment=LD_PRELOAD=/usr/lib/clock-shift.so SHIFT=/etc/clock-shift JACO_FAULT=set8:keep_entries
"""
CONFIG = "reschedule_after: 20s\n"


def remove_cgroups(pattern):
    for hierarchy in HIERARCHIES:
        for top in glob.glob("%s/%s" % (hierarchy, pattern)):
            subprocess.run(["find", top, "-depth", "-type", "d", "-delete"], capture_output=True)


class Server(Machine):
    def __init__(self, wire, number, network, key):
        super().__init__(wire, "m%d" % number, network + str(number), key)
        self.wire = wire
        self.target = "root@" + self.address
        self.mac = "02:00:00:00:00:%02x" % number
        self.disk = self.dir + "/disk"
        os.mkdir(self.disk)
        sh("mount", "-t", "tmpfs", "-o", "mode=755", "disk", self.disk)
        for path in (STATE, ENGINE):
            os.makedirs("%s/%s" % (self.disk, path))
            sh("mount", "-t", "tmpfs", "-o", "mode=755," + DISK_SIZE, "disk", "%s/%s" % (self.disk, path))

    # --- power ---

    def launcher(self):
        script = "".join("mkdir -p %s/%s && echo $$ >%s/%s/cgroup.procs && " % (path, self.ns, path, self.ns)
                         for path in HIERARCHIES)
        return ["sh", "-c", script + 'exec "$@"', "sh"]

    def power_on(self):
        """With a new network namespace: no rule, route or bridge outlives a power cut."""
        subprocess.run(["ip", "-n", self.wire.ns, "link", "del", self.name], capture_output=True)
        sh("ip", "netns", "del", self.ns)
        sh("ip", "netns", "add", self.ns)
        self.wire.plug(self.ns, self.name)
        sh("ip", "-n", self.ns, "link", "set", "lo", "up")
        sh("ip", "-n", self.ns, "link", "set", "eth0", "address", self.mac, "up")
        plug_address(self.ns, self.address)
        self.boot()

    def power_cut(self):
        if not self.process:
            return
        sh("ip", "-n", self.wire.ns, "link", "set", self.name, "down")     # no peer sees a connection close
        kill(int(self.pid()))
        self.process.wait()
        self.process = None
        remove_cgroups(self.ns)

    def prepare(self):
        """What the test adds to a new server, before JACO is installed."""
        self.run("cat >/usr/lib/clock-shift.so", BUILD + "/tests/tools/libclock-shift.so")
        self.run("mkdir /etc/systemd/system/jaco-.service.d /var/log/journal; head -c 8 /dev/zero >/etc/clock-shift; "
                 "printf '%s' >/etc/systemd/system/jaco-.service.d/life.conf; journalctl --flush" % UNIT_SETTINGS)

    def configure(self):
        self.run("printf '%s' >>/etc/jaco/jacod.yaml; systemctl restart jaco-schedd jaco-runtimed" % CONFIG)

    # --- disks ---

    def save(self, to, part=""):
        """Copies the disks, or a part of them, while the power is off."""
        sh("rm", "-rf", to)
        sh("cp", "-a", "%s/%s" % (self.disk, part), to)

    def erase(self, part=""):
        subprocess.run(["find", "%s/%s" % (self.disk, part), "-mindepth", "1", "-delete"], capture_output=True)

    def load(self, saved, part=""):
        self.make_room(STATE)
        self.make_room(ENGINE)
        self.erase(part)
        sh("cp", "-a", saved + "/.", "%s/%s" % (self.disk, part))

    def fill(self, part):
        """The disk shrinks first, since the filler takes memory."""
        path = "%s/%s" % (self.disk, part)
        room = os.statvfs(path)
        sh("mount", "-o", "remount,size=%d" % ((room.f_blocks - room.f_bfree) * room.f_frsize + (100 << 20)), path)
        subprocess.run(["sh", "-c", 'cat /dev/zero >"$0"/filler', path], capture_output=True)

    def make_room(self, part):
        sh("mount", "-o", "remount," + DISK_SIZE, "%s/%s" % (self.disk, part))
        sh("rm", "-f", "%s/%s/filler" % (self.disk, part))

    def shift_clock(self, seconds):
        """As the daemons of JACO see it; the power may be off."""
        with open(self.disk + "/upper/etc/clock-shift", "r+b") as f:
            f.write(struct.pack("l", seconds))

    # --- observation ---

    def ask(self, line):
        """(exit status, document) of a command that only reads, typed on this server."""
        try:
            r = subprocess.run(self.enter("timeout", "40", "jaco", *line.split(), "-o", "json"),
                               stdin=subprocess.DEVNULL, capture_output=True, text=True)
            return r.returncode, json.loads(r.stdout)
        except (ValueError, AttributeError, IndexError, OSError) as e:   # no answer, or no power
            raise Refused("jaco %s on %s: %s" % (line, self.name, r.stderr.strip() or "no answer"
                                                 if isinstance(e, json.JSONDecodeError) else "it is off")) from e

    def get(self, line):
        status, document = self.ask(line)
        if status != 0:
            raise Refused("jaco %s on %s: exit status %d" % (line, self.name, status))
        return document

    def containers(self, *filters):
        """Names of the running ones."""
        return self.run("docker ps --format '{{.Names}}' " + " ".join("-f " + f for f in filters)).split()

    def wait_for_jaco(self):
        wait_for("JACO on " + self.name, lambda: self.get("cluster status"))

    def close(self):
        self.power_cut()
        super().close()
