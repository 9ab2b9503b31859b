# SPDX-License-Identifier: Apache-2.0
"""A server's disk: ext4 on a loop device, which loses what was not flushed when the power is cut.

Its blocks are in memory, so that a flush does not wait for the writes of other tests."""
import fcntl
import os
import struct

from lab import sh, wait_for

SIZE = 12 << 30
LOOP_MAJOR, EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 7, 0x8004587d, 2


class Disk:
    def __init__(self, path):
        """A new file system, mounted at @path."""
        self.path = path
        self.blocks = open(os.memfd_create("disk"), "rb")
        self.image = "/proc/%d/fd/%d" % (os.getpid(), self.blocks.fileno())
        os.truncate(self.image, SIZE)
        sh("mke2fs", "-q", "-t", "ext4", "-m0", "-J", "size=32", "-E", "assume_storage_prezeroed=1", self.image)
        self.mount()
        os.rmdir(path + "/lost+found")

    def mount(self):
        os.makedirs(self.path, exist_ok=True)
        sh("mount", "--no-canonicalize", "-t", "ext4", "-o", "loop,discard", self.image, self.path)

    def flush(self):
        sh("sync", "-f", self.path)

    def cut(self):
        """Nothing reaches the disk until it is mounted again."""
        fd = os.open(self.path, os.O_DIRECTORY)
        try:
            assert os.path.ismount(self.path) and os.major(os.fstat(fd).st_dev) == LOOP_MAJOR, "this is no test's disk"
            fcntl.ioctl(fd, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(fd)

    def unmount(self):
        """Other tests' mount namespaces have copies of the mount.  Removing its directory ends them."""
        sh("umount", "--lazy", self.path)
        os.rmdir(self.path)

    def close(self):
        self.blocks.close()


def remount(disks):
    """Replays the journals.  The first disk has the mount points of the others."""
    disks[0].unmount()
    for disk in disks:
        wait_for("the release of " + disk.path, lambda: not sh("losetup", "-j", disk.image))
        disk.mount()
