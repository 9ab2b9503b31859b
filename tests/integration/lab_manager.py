# SPDX-License-Identifier: Apache-2.0
"""The part of systemd that keeps a daemon's sockets while it is restarted."""
from __future__ import annotations

import array
import fcntl
import os
import signal
import socket
import subprocess
import threading

from waiting import wait_for

LIMIT = 30


class ServiceManager:
    """The descriptor store: FDSTORE=1 with a name, given back at the next start."""

    def __init__(self, root: str) -> None:
        self.path = os.path.join(root, "notify")
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.sock.bind(self.path)
        self.kept: dict[str, int] = {}
        self.ready = threading.Event()
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        while True:
            data, control, _, _ = self.sock.recvmsg(4096, socket.CMSG_SPACE(4))
            fields = dict(x.split("=", 1) for x in data.decode().splitlines() if "=" in x)
            fds = array.array("i")
            for level, kind, payload in control:
                assert (level, kind) == (socket.SOL_SOCKET, socket.SCM_RIGHTS)
                fds.frombytes(payload)
            if fields.get("FDSTORE") == "1":
                assert ":" not in fields["FDNAME"] and fields["FDNAME"] not in self.kept
                self.kept[fields["FDNAME"]] = fds[0]
            if fields.get("FDSTOREREMOVE") == "1":
                fd = self.kept.pop(fields["FDNAME"], None)
                if fd is not None:
                    os.close(fd)
            if fields.get("READY") == "1":
                self.ready.set()

    def start(self, argv: list[str], log_path: str) -> subprocess.Popen[bytes]:
        process = self.begin(argv, log_path)
        assert self.ready.wait(LIMIT), open(log_path).read()
        return process

    def begin(self, argv: list[str], log_path: str) -> subprocess.Popen[bytes]:
        """Descriptors from 3 on; a shell sets LISTEN_PID, which only the process itself knows."""
        names = sorted(self.kept)
        self.ready.clear()

        def settle() -> None:
            high = [fcntl.fcntl(self.kept[name], fcntl.F_DUPFD_CLOEXEC, 3 + len(names)) for name in names]
            for i, fd in enumerate(high):
                os.dup2(fd, 3 + i)
            os.closerange(3 + len(names), 1024)

        with open(log_path, "ab") as log:
            return subprocess.Popen(
                ["sh", "-c", 'LISTEN_PID=$$ exec "$0" "$@"', *argv],
                stderr=log, stdout=log, preexec_fn=settle, close_fds=False, start_new_session=True,
                env=dict(os.environ, NOTIFY_SOCKET=self.path, LISTEN_FDS=str(len(names)),
                         LISTEN_FDNAMES=":".join(names), ASAN_OPTIONS="detect_leaks=0"))

    @staticmethod
    def kill(process: subprocess.Popen[bytes]) -> None:
        """With its children, as a crash of the service."""
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def release(self) -> None:
        """The service was stopped: nothing is kept for a next start."""
        while self.kept:
            os.close(self.kept.popitem()[1])

    def wait_kept(self, wanted: set[str]) -> None:
        """Until exactly these are kept, besides connections between servers."""
        wait_for(sorted(wanted), lambda: {name for name in self.kept if not name.startswith("server-")} == wanted,
                 LIMIT, pause=0.005, log=lambda: sorted(self.kept))
