# SPDX-License-Identifier: Apache-2.0
"""A directory with every kind of file and attribute, and a description of a directory to compare copies with."""
import hashlib
import os
import stat

# user 33 may write, the group nothing
ACL = bytes.fromhex("0200000001000600ffffffff020006002100000004000000ffffffff10000600ffffffff20000000ffffffff")
CAP_NET_RAW = bytes.fromhex("0100000200200000000000000000000000000000")


def write(path, data, offset=0):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT)
    os.pwrite(fd, data, offset)
    os.close(fd)


def plant(top):
    def at(name):
        return os.path.join(top, name)

    os.makedirs(at("dir/below"))
    for name in ("shared", "tagged", "setuid", "ping", "dir/first", "line\nbreak \udcff"):
        write(at(name), os.fsencode(name))
    write(at("empty"), b"")
    write(at("sparse"), b"middle", 9 << 20)
    os.truncate(at("sparse"), 1 << 40)
    write(at("zeros"), bytes(200_000))
    os.link(at("dir/first"), at("second"))
    os.symlink("/etc/passwd", at("symlink"))
    os.mkfifo(at("fifo"))
    os.mknod(at("device"), stat.S_IFCHR | 0o640, os.makedev(1, 3))
    os.mknod(at("socket"), stat.S_IFSOCK | 0o777)
    for name in (".", "setuid", "ping", "symlink", "fifo"):
        os.chown(at(name), 999, 70000, follow_symlinks=False)
    os.chmod(at("setuid"), 0o6750)
    os.chmod(at("dir/below"), 0o1500)
    os.setxattr(at("ping"), "security.capability", CAP_NET_RAW)
    os.setxattr(at("shared"), "system.posix_acl_access", ACL)
    os.setxattr(at("dir"), "system.posix_acl_default", ACL)
    os.setxattr(at("tagged"), "user.checksum", b"12\x0034")
    os.setxattr(at("symlink"), "trusted.note", b"", follow_symlinks=False)
    os.utime(at("tagged"), ns=(0, -1_234_567_891))


def extents(path):
    """[(offset, length, hash)] of the parts of a file that are not holes"""
    found, end = [], 0
    with open(path, "rb", buffering=0) as file:
        while True:
            try:
                start = file.seek(end, os.SEEK_DATA)
            except OSError:
                return found
            end = file.seek(start, os.SEEK_HOLE)
            found.append((start, end - start, hashlib.sha256(os.pread(file.fileno(), end - start, start)).hexdigest()))


def describe(top, read=extents):
    """{path: all that a copy must keep}"""
    found, first_names = {}, {}
    paths = [top] + [os.path.join(parent, name) for parent, dirs, files in os.walk(top) for name in dirs + files]
    for path in sorted(paths):
        st, name = os.lstat(path), os.path.relpath(path, top)
        found[name] = {
            "mode": oct(st.st_mode), "owner": (st.st_uid, st.st_gid), "time": st.st_mtime_ns, "device": st.st_rdev,
            "same as": first_names.setdefault(st.st_ino, name),
            "attributes": {key: os.getxattr(path, key, follow_symlinks=False)
                           for key in os.listxattr(path, follow_symlinks=False) if key != "trusted.jaco"},
            "content": (st.st_size, read(path)) if stat.S_ISREG(st.st_mode) else
            os.readlink(path) if stat.S_ISLNK(st.st_mode) else None}
    return found
