# SPDX-License-Identifier: Apache-2.0
"""A wall clock that a test can step, for the daemons that start with its environment (tests/tools/clock-shift.c)."""
import os
import struct

from jacorpc import BUILD


class Clock:
    def __init__(self, directory, seconds=0):
        self.path = directory / "clock-shift"
        self.path.write_bytes(struct.pack("l", seconds))
        self.env = {"LD_PRELOAD": os.path.join(BUILD, "tests/tools/libclock-shift.so"), "SHIFT": str(self.path)}

    def shift(self, seconds):
        """Set the offset from the real time."""
        with self.path.open("r+b") as file:  # it is mapped, so it must not be truncated
            file.write(struct.pack("l", seconds))
