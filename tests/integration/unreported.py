# SPDX-License-Identifier: Apache-2.0
"""Writes that fanotify does not report."""
import contextlib
import ctypes
import os
import platform
import struct

LIBC = ctypes.CDLL(None)
FAN_MARK_ADD, FAN_ACCESS, AT_FDCWD = 1, 1, -100
IO_SETUP, IO_DESTROY, IO_SUBMIT = (206, 207, 209) if platform.machine() == "x86_64" else (0, 1, 2)


def write_by_aio(fd, data, offset):
    """As InnoDB does.  io_destroy(2) waits for it."""
    context, buffer = ctypes.c_ulong(), ctypes.create_string_buffer(data)
    request = ctypes.create_string_buffer(
        struct.pack("16xHhIQQq16x", 1, 0, fd, ctypes.addressof(buffer), len(data), offset))
    assert LIBC.syscall(IO_SETUP, 1, ctypes.byref(context)) == 0
    assert LIBC.syscall(IO_SUBMIT, context, ctypes.c_long(1), ctypes.byref(ctypes.pointer(request))) == 1
    assert LIBC.syscall(IO_DESTROY, context) == 0


@contextlib.contextmanager
def silent_writer(path):
    """Yields a function that overwrites the start of @path once, like a virus scanner that repairs a file.  The kernel
    opens the file when a listener of fanotify reads its event, and that descriptor causes no events."""
    def overwrite(data):
        fd = struct.unpack("16xi4x", os.read(group, 24))[0]
        os.pwrite(fd, data, 0)
        os.close(fd)

    group = LIBC.fanotify_init(0, os.O_RDWR)
    assert LIBC.fanotify_mark(group, FAN_MARK_ADD, ctypes.c_uint64(FAN_ACCESS), AT_FDCWD, os.fsencode(path)) == 0
    with open(path, "rb") as file:
        file.read(1)
    try:
        yield overwrite
    finally:
        os.close(group)
