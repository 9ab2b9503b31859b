# SPDX-License-Identifier: Apache-2.0
"""A server of the life test: its disks can be saved, erased and filled, and its clock can be wrong."""
import os
import struct
import subprocess

import lab_server
from lab import BUILD, sh
from lab_server import DISK_SIZE, ENGINE, STATE

# Every daemon reads the clock through tests/tools/clock-shift.c, and raftd keeps a log of a few entries.
UNIT_SETTINGS = """[Service]
Environment=LD_PRELOAD=/usr/lib/clock-shift.so SHIFT=/etc/clock-shift JACO_FAULT=set8:keep_entries
"""


class Server(lab_server.Server):
    def __init__(self, wire, number, network, key):
        super().__init__(wire, "m%d" % number, network + str(number), key)

    def prepare(self):
        """What the test adds to a new server, before JACO is installed."""
        self.run("cat >/usr/lib/clock-shift.so", BUILD + "/tests/tools/libclock-shift.so")
        self.run("mkdir /etc/systemd/system/jaco-.service.d /var/log/journal; head -c 8 /dev/zero >/etc/clock-shift; "
                 "printf '%s' >/etc/systemd/system/jaco-.service.d/life.conf; journalctl --flush" % UNIT_SETTINGS)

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
