# SPDX-License-Identifier: Apache-2.0
"""The barrier after a change: every daemon of every node has received it.  Acting on it may take longer.

A daemon's hello.revision only advances with the keys that it watches, so it may never reach the revision of a change.
But raftd has sent a change to its daemons by the time it answers the next call, and a daemon then reads it before a
call of ours."""
import contextlib
import os

from jacorpc import Rpc, RpcError
from waiting import wait_for

NO_ANSWER = (OSError, EOFError, RpcError)


def is_stopped(pid):
    try:
        with open("/proc/%d/stat" % pid) as f:
            return f.read().rsplit(")", 1)[1].split()[0] in "Tt"
    except OSError:
        return True


def daemons_of(host):
    """Those that run, and that the test has not paused."""
    return [name for name, pid in host.pids().items() if not is_stopped(pid)] if host.is_up() else []


def greet(host, daemons, seconds):
    """All at once.  One that is just being restarted reads the whole state anyway."""
    with contextlib.ExitStack() as stack:
        asked = []
        for name in daemons:
            with contextlib.suppress(ConnectionError, FileNotFoundError):
                rpc = stack.enter_context(contextlib.closing(Rpc(host.socket_of(name), seconds)))
                asked.append((rpc, rpc.request("hello")))
        for rpc, request in asked:
            with contextlib.suppress(ConnectionError, EOFError):
                rpc.reply(request)
    return True


def settle(hosts, seconds):
    """Until each of @hosts has the newest change that one of them has in its cluster.  Leaves out those that are off,
    paused, or no member."""
    daemons = {host: daemons_of(host) for host in hosts}
    members = {}
    for host in hosts:
        if "raftd" in daemons[host] and os.path.exists(host.socket_of("raftd")):
            info = wait_for("an answer of " + host.name, lambda: host.call("cluster.status", seconds), seconds,
                            not_yet=NO_ANSWER)
            if info["initialised"] and not info.get("removed"):
                members[host] = (info.get("cluster_id"), info.get("cluster_epoch")), info.get("revision", 0)
    for host, (cluster, own) in members.items():
        newest = max(revision for other, revision in members.values() if other == cluster)
        if own < newest:
            wait_for("revision %d on %s" % (newest, host.name),
                     lambda: host.call("cluster.status", seconds).get("revision", 0) >= newest, seconds,
                     not_yet=NO_ANSWER)
        for names in ["raftd"], [name for name in daemons[host] if name != "raftd"]:
            wait_for("answers of the daemons of " + host.name, lambda: greet(host, names, seconds), seconds,
                     not_yet=NO_ANSWER)
