# SPDX-License-Identifier: Apache-2.0
"""The two jaco-copy programs of a standby, with the test in the place of both runtimed."""
import os
import struct
import subprocess

PROGRAM = os.path.join(os.environ.get("JACO_BUILD", "build"), "daemons/runtimed/jaco-copy")
END, DATA, NOTE = 2, 6, 11
NOTES = "origin loaded warm quiet still disturbed overflow dropped unwatched missed unhashed".split()
# As in a container, a sender does not have the mounts of other tests: the removal of one would make every file due.
OWN_MOUNTS = ["unshare", "--mount", "--propagation", "private", "sh", "-c", """
for point in $(findmnt -rno TARGET | grep -E '^/(tmp|var|run)/' | grep -vF "$0"); do
    case "$PWD/ $*" in *"$point/"*) ;; *) umount -nl "$point" 2>/dev/null ;; esac
done
exec "$@" """]


def start(*argv, through=()):
    return subprocess.Popen([*through, PROGRAM, *map(str, argv)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE)


def tell(process, data):
    process.stdin.write(data)
    process.stdin.flush()


def finish(process):
    """Returns what it wrote to stderr."""
    return process.communicate(timeout=120)[1].decode()


def read_record(process):
    """(type, a, data, all its bytes)"""
    header = process.stdout.read(23)
    if not header:
        raise EOFError(process.stderr.read().decode())
    kind, path_bytes, n, a, _ = struct.unpack("<BHIQQ", header)
    rest = process.stdout.read(path_bytes + 1 + n)
    return kind, a, rest[path_bytes + 1:], header + rest


def count_read(process):
    with open("/proc/{0}/task/{0}/io".format(process.pid)) as file:
        return int(file.readline().split()[1])


def identify(top):
    return subprocess.check_output([PROGRAM, "identify", top], input="", text=True).strip()


class Sender:
    """Of the volumes in @source, which has read the description of those in @target.  It collects its stream.
    With @boot, the name of its node's boot, it relies on marks."""

    def __init__(self, source, target, through=(), boot=None):
        self.process = start("serve", source, *[boot] * bool(boot), through=[*OWN_MOUNTS, source, *through])
        self.stream, self.data_bytes = bytearray(), 0
        self.remarks = []   # the notes that answer no letter
        self.origin = self.read()[1]
        token = struct.unpack_from("<Q", self.stream, 15)
        describer = subprocess.Popen([PROGRAM, "describe", target, *map(str, token * bool(boot))],
                                     stdin=subprocess.DEVNULL, stdout=self.process.stdin)
        os.waitid(os.P_PID, describer.pid, os.WEXITED | os.WNOWAIT)
        self.described_bytes = count_read(describer)
        assert describer.wait() == 0
        assert self.read()[0] == "loaded"

    def read(self):
        """Up to the next note, or the commit: (name, text)."""
        while True:
            kind, a, data, raw = read_record(self.process)
            self.stream += raw
            self.data_bytes += len(data) if kind == DATA else 0
            if kind == NOTE and NOTES[a] in ("unwatched", "missed", "unhashed"):
                self.remarks.append((NOTES[a], data[:-1].decode()))
            elif kind == NOTE:
                return NOTES[a], data[:-1].decode()
            if (kind, a) == (END, 1):
                return "commit", ""

    def ask(self, letter):
        tell(self.process, letter.encode())
        return self.read()[0]

    def take(self):
        stream, self.stream = bytes(self.stream), bytearray()
        return stream

    def whole_pass(self):
        """The stream of a pass while nothing writes."""
        assert self.ask("w") == "quiet" or self.ask("f") == "still"
        assert self.ask("c") == "commit"
        return self.take()

    def bytes_read(self):
        """By its main thread: the files, and the last events."""
        return count_read(self.process)

    def close(self):
        assert finish(self.process) == ""


def follow(target, stream, origin=None, through=(), boot=None):
    """Runs a receiver to the end of @stream: (the first words of its lines, stderr)."""
    done = subprocess.run([*through, PROGRAM, "follow", target, origin or "-", *[boot] * bool(boot)], input=stream,
                          capture_output=True, timeout=600)
    words = [line.split()[0] for line in done.stdout.decode().splitlines()]
    return [word for word in words if word != "copying"], done.stderr.decode()
