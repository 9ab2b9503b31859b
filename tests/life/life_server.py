# SPDX-License-Identifier: Apache-2.0
"""A server of the life test: its disks can be saved, erased and filled, and its clock can be wrong."""
import os
import struct
import subprocess

import lab_server
from lab import BUILD, sh
from lab_disk import Disk

STATE, ENGINE = "var/lib/jaco", "var/lib/docker"    # each has its own disk, so that it can be full alone
# Every daemon reads the clock through tests/tools/clock-shift.c, and raftd keeps a log of a few entries.
UNIT_SETTINGS = """[Service]
Environment=LD_PRELOAD=/usr/lib/clock-shift.so SHIFT=/etc/clock-shift JACO_FAULT=set8:keep_entries
"""


class Server(lab_server.Server):
    def __init__(self, wire, number, network, key):
        super().__init__(wire, "m%d" % number, network + str(number), key)
        self.disks += [Disk("%s/%s" % (self.disk, part)) for part in (STATE, ENGINE)]

    def prepare(self):
        """What the test adds to a new server, before JACO is installed."""
        self.run("cat >/usr/lib/clock-shift.so", BUILD + "/tests/tools/libclock-shift.so")
        self.run("mkdir /etc/systemd/system/jaco-.service.d /var/log/journal; head -c 8 /dev/zero >/etc/clock-shift; "
                 "printf '%s' >/etc/systemd/system/jaco-.service.d/life.conf; journalctl --flush" % UNIT_SETTINGS)
        self.flush()

    # --- disks ---

    def save(self, to, part=""):
        """Copies the disks, or a part of them, while the power is off."""
        sh("rm", "-rf", to)
        sh("cp", "-a", "%s/%s" % (self.disk, part), to)

    def erase(self, part=""):
        subprocess.run(["find", "%s/%s" % (self.disk, part), "-mindepth", "1", "-delete"], capture_output=True)

    def load(self, saved, part=""):
        self.erase(part)
        sh("cp", "-a", saved + "/.", "%s/%s" % (self.disk, part))
        self.flush()

    def fill(self, part):
        """Most of the filler is only allocated, and so takes no memory."""
        path = "%s/%s" % (self.disk, part)
        room = os.statvfs(path)
        subprocess.run(["sh", "-c", 'fallocate -l "$1" "$0"/filler; cat /dev/zero >>"$0"/filler', path,
                        str(room.f_bavail * room.f_frsize - (10 << 20))], capture_output=True)

    def make_room(self, part):
        sh("rm", "-f", "%s/%s/filler" % (self.disk, part))

    def shift_clock(self, seconds):
        """As the daemons of JACO see it; the power may be off."""
        with open(self.disk + "/upper/etc/clock-shift", "r+b", buffering=0) as f:
            f.write(struct.pack("l", seconds))
            os.fsync(f.fileno())
