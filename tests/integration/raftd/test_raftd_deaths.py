# SPDX-License-Identifier: Apache-2.0
"""What survives kill -9, a full disk and damage of a real jaco-raftd."""
import os
import subprocess
import threading
import time

import msgpack
import pytest

from jacorpc import Raftd, RpcError
from test_raftd import blank, counter, node, put    # noqa: F401 - two are fixtures
from waiting import wait_for


def write_until_dead(raftd, acknowledged, worker):
    rpc = raftd.rpc("schedd")
    n = 0
    try:
        while True:
            n += 1
            rpc.call("kv.txn", puts=[put("/counter/w%d/%06d" % (worker, n), counter(n))])
            acknowledged.append("/counter/w%d/%06d" % (worker, n))
    except (EOFError, OSError, RpcError):
        pass


def present(raftd):
    rpc, keys, after = raftd.rpc("schedd"), set(), None
    while True:
        page = rpc.call("kv.range", prefix="/counter/", **({"after": after} if after else {}))
        entries = page.get("entries", [])
        keys |= {e["key"] for e in entries}
        if not page.get("more"):
            return keys
        after = entries[-1]["key"]


def run_and_kill(raftd, seconds):
    acknowledged = []
    threads = [threading.Thread(target=write_until_dead, args=(raftd, acknowledged, i))
               for i in range(4)]
    for thread in threads:
        thread.start()
    if seconds:
        deadline = time.monotonic() + seconds
        while (time.monotonic() < deadline or len(acknowledged) < 15) and raftd.process.poll() is None:
            time.sleep(0.005)
        raftd.kill()
    raftd.process.wait(60)
    for thread in threads:
        thread.join()
    return acknowledged


def test_kill_9_under_load_loses_nothing_acknowledged(node):
    everything = set()
    for round_ in range(8):
        everything |= set(run_and_kill(node, 0.05 + 0.15 * round_))
        node.start().wait_leader()
        assert everything <= present(node)
    assert len(everything) > 100


@pytest.mark.parametrize("fault", ["log_append*40", "log_append*41", "log_flush*50", "log_flush*51",
                                   "apply*200", "commit*3", "commit*4"])
def test_crash_at_a_fault_point_loses_nothing_acknowledged(node, fault):
    node.stop()
    node.start(env={"JACO_FAULT": "exit:" + fault}).wait_leader()
    acknowledged = run_and_kill(node, 0)
    assert node.process.returncode == 99
    node.start().wait_leader()
    assert set(acknowledged) <= present(node)


@pytest.mark.skipif(os.geteuid() != 0, reason="mounts a small tmpfs: needs root")
def test_a_full_disk_refuses_writes_keeps_reading_and_recovers(tmp_path):
    lib = tmp_path / "lib"
    lib.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "none", str(lib)], check=True)
    try:
        raftd = Raftd(tmp_path).start()
        raftd.rpc().call("cluster.init")
        rpc = raftd.rpc("schedd")
        filler = open(str(lib) + "/filler", "wb")
        filler.write(b"x" * (9 << 20))
        filler.close()
        record = msgpack.packb({"count": 1, "since": 1, "reason": "r" * 1000})
        acknowledged, error = [], None
        for i in range(40000):
            key = "/restart/k%05d" % i
            try:
                rpc.call("kv.txn", puts=[put(key, record)])
                acknowledged.append(key)
            except RpcError as refused:
                error = refused
                break
        assert error and error.code == "unavailable", error
        assert raftd.process.poll() is None
        assert "entry" in rpc.call("kv.get", key=acknowledged[0])
        raftd.kill()
        raftd.start().wait_leader()
        rpc = raftd.rpc("schedd")
        for key in acknowledged[::97] + acknowledged[-3:]:
            assert "entry" in rpc.call("kv.get", key=key), key
        os.unlink(str(lib) + "/filler")
        deadline = time.monotonic() + 60
        while True:  # the next try of the state's commit comes by itself
            try:
                rpc.call("kv.txn", puts=[put("/restart/after", record)])
                break
            except RpcError as refused:
                assert refused.code == "unavailable" and time.monotonic() < deadline
                time.sleep(0.1)
        raftd.kill()
        raftd.start().wait_leader()
        assert "entry" in raftd.rpc("schedd").call("kv.get", key="/restart/after")
        raftd.stop()
    finally:
        subprocess.run(["umount", "-l", str(lib)], check=False)


def test_a_small_disk_has_room_for_the_state_beside_the_log(tmp_path):
    """2 MB of state on 16 MB, also after somebody else had all the rest for a while."""
    lib = tmp_path / "lib"
    lib.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "none", str(lib)], check=True)
    record = msgpack.packb({"count": 1, "since": 1, "reason": "r" * 1000})

    def write(rpc, batch):
        rpc.call("kv.txn", puts=[put("/restart/k%d-%d" % (batch, i), record) for i in range(60)])

    def is_written(rpc, batch):
        try:
            write(rpc, batch)
            return True
        except RpcError as refused:
            assert refused.code == "unavailable", refused
            return False

    try:
        raftd = Raftd(tmp_path).start()
        raftd.rpc().call("cluster.init")
        rpc = raftd.rpc("schedd")
        for batch in range(33):
            write(rpc, batch)
        with open(str(lib) + "/filler", "wb", buffering=0) as filler:
            for piece in (1 << 20, 4096):
                try:
                    while True:
                        filler.write(b"x" * piece)
                except OSError:
                    pass
        for n in range(1000):  # the same keys: the log fills, the state does not grow
            if not is_written(rpc, n % 33):
                break
        else:
            raise AssertionError("the disk was never full")
        os.unlink(str(lib) + "/filler")
        wait_for("a write", lambda: is_written(rpc, 0), pause=0.1)
        for n in range(200):
            write(rpc, n % 33)
        raftd.stop()
    finally:
        subprocess.run(["umount", "-l", str(lib)], check=False)


def test_damaged_log_is_refused_with_file_and_offset(node):
    schedd = node.rpc("schedd")
    for i in range(200):
        schedd.call("kv.txn", puts=[put("/counter/d/%d" % i, counter(i))])
    node.kill()
    path = node.root + "/lib/raftd/wal/00000000000000000001.log"
    with open(path, "r+b") as log:
        log.seek(3000)
        log.write(b"\xff" * 16)
    with pytest.raises(RuntimeError) as caught:
        node.start()
    assert "damaged at byte" in str(caught.value) and "00000000000000000001.log" in str(caught.value)


def test_a_failed_flush_stops_the_daemon_before_it_acknowledges(node):
    node.stop()
    # the first flush is the new leader's own entry: the process must not go on
    try:
        node.start(env={"JACO_FAULT": "fail:log_flush*1"})
    except RuntimeError as died:
        assert "flushing the log" in str(died)
    assert node.process.wait(60) != 0
    node.start().wait_leader()
    assert node.rpc().call("cluster.status")["initialised"]
