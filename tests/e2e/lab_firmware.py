# SPDX-License-Identifier: Apache-2.0
"""Boots the servers that a command under test shuts down."""
import contextlib
import threading

from lab import NOT_YET, wait_for


def is_stopping(server):
    try:
        return "stopping" in server.run("systemctl is-system-running; true")
    except (*NOT_YET, OSError, IndexError):
        return server.process.poll() is not None


@contextlib.contextmanager
def firmware(servers, outage):
    """Yields the servers in the order of their reboots.  @outage(server): a context in which clients leave it out."""
    over, rebooted = threading.Event(), []

    def attend(server):
        while not over.wait(0.3):
            if is_stopping(server):
                with outage(server):
                    rebooted.append(server)
                    server.process.wait()
                    server.power_cut()
                    server.power_on()
                    wait_for("the return of " + server.name, lambda: any(
                        row["host"] == server.name and row["state"] in ("ready", "cordoned")
                        for row in server.get("get nodes")), 120)
    threads = [threading.Thread(target=attend, args=(server,), daemon=True) for server in servers]
    for thread in threads:
        thread.start()
    try:
        yield rebooted
    finally:
        over.set()
        for thread in threads:
            thread.join(180)
