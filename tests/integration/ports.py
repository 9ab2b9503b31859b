# SPDX-License-Identifier: Apache-2.0
"""Ports of loopback for servers that are started later."""
import random
import socket

with open("/proc/sys/net/ipv4/ip_local_port_range") as f:
    EPHEMERAL = int(f.read().split()[0])
RANGES = range(10000, 14000, 400)  # free_port() stays above them
GIVEN = []      # sockets whose names reserve ports among all tests until this process ends


def reserve(first, n):
    """True if @n ports from @first are free for TCP and UDP, and no other test has reserved @first."""
    mark = socket.socket(socket.AF_UNIX)
    try:
        mark.bind("\0jaco-test-port-%d" % first)
        for port in range(first, first + n):
            with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as u, socket.socket() as t:
                u.bind(("0.0.0.0", port))
                t.bind(("0.0.0.0", port))
    except OSError:
        mark.close()
        return False
    GIVEN.append(mark)
    return True


def free_port():
    """A port that no other test gets.  It is below the kernel's range for outgoing connections."""
    while True:
        port = random.randrange(RANGES.stop, max(EPHEMERAL, RANGES.stop + 100))
        if reserve(port, 1):
            return port


def free_range(n):
    """The first of @n ports like free_port()."""
    assert n <= RANGES.step
    return next(first for first in RANGES if reserve(first, n))
