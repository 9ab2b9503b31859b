# SPDX-License-Identifier: Apache-2.0
"""Boots the servers that a command under test shuts down."""
import contextlib
import os
import threading

from lab import NOT_YET, wait_for

STOPPING = """systemctl is-system-running | grep -q stopping || exit 0
run=$(systemctl show -P InvocationID jaco.handover)
[ "$(systemctl show -P SubState jaco.handover)" != stop ] ||
    journalctl -o cat _SYSTEMD_INVOCATION_ID=$run | grep -q 'hands over' || exit 0
echo yes"""


def is_stopping(server):
    """A server that waits for its turn still serves."""
    try:
        return not os.path.exists("/proc/%s/root/run/up" % server.pid()) and server.run(STOPPING) == "yes\n"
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
