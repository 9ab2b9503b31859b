# SPDX-License-Identifier: Apache-2.0
"""A backup under write load restores to exactly the state of its revision, on another host; what is
damaged, cut short or foreign is refused."""
import gzip
import hashlib
import io
import json
import os
import random
import socket
import subprocess
import tarfile
import threading
import time
import zlib

import msgpack
import pytest

from jacorpc import RpcError
from lab_raftds import Cluster, cluster, commit, fails, get, led, put, refused, three, voters, wait  # noqa: F401
from lab_remote import JACO, Person, Remote, api, deploy, fixture_person, issue  # noqa: F401

STRIDE = int(os.environ.get("JACO_BACKUP_STRIDE", "400"))


class Load:
    """Writers through every node while something else happens; what was acknowledged, in order."""

    def __init__(self, nodes):
        self.stop = threading.Event()
        self.acknowledged = {n.name: 0 for n in nodes}
        self.threads = [threading.Thread(target=self.write, args=(n,)) for n in nodes]

    def write(self, node):
        number = 0
        while not self.stop.is_set():
            number += 1
            try:
                put(node, "load-" + node.name, number)
                self.acknowledged[node.name] += 1
            except RpcError:
                pass  # a busy machine elects anew

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.wait_more(20)
        return self

    def wait_more(self, count):
        """Until each node has acknowledged so many more."""
        want = {name: had + count for name, had in self.acknowledged.items()}
        wait(lambda: all(self.acknowledged[name] >= n for name, n in want.items()))

    def __exit__(self, *_):
        self.stop.set()
        for thread in self.threads:
            thread.join()


def empty_node(tmp_path, name):
    """A configured node that was never started."""
    made = Cluster(tmp_path)
    node = made.add(name)
    node.stop()
    for entry in os.listdir(node.root + "/lib/raftd"):
        os.remove(os.path.join(node.root, "lib/raftd", entry))
    return made, node


def restore(person, node, path, *more):
    return person.run("--root", node.root, "restore", "--input", path, "--name", node.name, "-o", "json",
                      *more)


@pytest.mark.parametrize("sealed", [False, True])
def test_under_write_load_it_restores_to_its_revision_elsewhere(three, person, tmp_path, sealed):
    deploy(three.nodes[0], "shop")
    led(lambda: three.nodes[0].rpc().call(
        "deploy.apply", jaco=b"deployment: safe\n",
        compose=b"{services: {s: {image: 'x:1', secrets: [key]}}, secrets: {key: {content: hunter2}}}"))
    for node in three.nodes:
        led(lambda: node.rpc().call("node.label", host=node.name, set={"disk": "ssd"}))
    led(lambda: three.nodes[0].rpc().call("hooks.change", url="https://chat.test/ops"))
    token = issue(three.nodes[0], "survivor%d" % sealed)
    path, how = str(tmp_path / "b.bak"), []
    if sealed:
        with open(person.home + "/p", "w", encoding="ascii") as file:
            file.write("correct horse\n")
        how = ["--passphrase-file", person.home + "/p"]
    person.context(three.nodes[1], "far", issue(three.nodes[1], "keeper%d" % sealed))
    with Load(three.nodes) as load:
        got = person.run("backup", "--output", path, "-o", "json", *how)
        assert got.returncode == 0, got.stderr
        load.wait_more(1)  # it never stopped
        after = [get(n, "load-" + n.name) for n in three.nodes]
    assert ("not encrypted" in got.stderr) == (not sealed)
    assert os.stat(path).st_mode & 0o777 == 0o600
    meta = json.loads(got.stdout)["meta"]
    assert json.loads(person.ok("backup", "verify", path, "-o", "json", *how))["meta"] == meta
    made, node = empty_node(tmp_path / "second", "phoenix")
    done = restore(person, node, path, *how)
    assert done.returncode == 0, (done.stdout, done.stderr)
    assert json.loads(done.stdout)["cluster_epoch"] == meta["cluster_epoch"] + 1
    node.start()
    wait(lambda: node.status().get("is_leader"))
    status = node.status()
    assert status["cluster_id"] == meta["cluster_id"] and status["cluster_epoch"] > 1
    assert list(node.members()) == ["phoenix"] and node.members()["phoenix"]["voter"]
    record, = node.rpc("schedd").call("kv.range", prefix="/node/")["entries"]
    assert msgpack.unpackb(record["value"])["labels"] == {"disk": "ssd"}, "services may want them"
    rpc = node.rpc()
    events = [e["event"] for page in rpc.stream("audit.list") for e in page["events"]]
    assert "restore_completed" in [e["type"] for e in events]
    assert "backup_taken" in [e["type"] for e in events]
    # exactly that revision: every acknowledged number up to it and nothing behind it
    for other, newest in zip(three.nodes, after):
        assert 0 < get(node, "load-" + other.name) <= newest
    assert put(node, "life", 1)["succeeded"] and get(node, "life", linearizable=True) == 1
    # its secrets can be decrypted
    assert node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/safe/s/0", "value": msgpack.packb(
        {"id": "safe-s-0", "deployment": "safe", "service": "s", "generations": [
            {"generation": 1, "host": "phoenix", "revision": 1, "spec_hash": "x", "intent": "run"}]})}])["succeeded"]
    assert node.rpc("runtimed").call("deploy.secrets", deployment="safe", revision=1, service="s") == {
        "items": [{"name": "key", "content": b"hunter2"}]}
    assert node.rpc("hookd").call("hooks.list")["items"][0]["url"] == "https://chat.test/ops"
    assert Remote(node, token).welcome["identity"] == "survivor%d" % sealed
    node.kill()
    node.start()
    wait(lambda: node.status().get("is_leader"))
    assert get(node, "life") == 1
    # what exists is not overwritten
    again = restore(person, node, path, *how)
    assert again.returncode == 1 and "Stop it first" in again.stderr
    node.stop()
    again = restore(person, node, path, *how)
    assert again.returncode == 1 and "is not overwritten" in again.stderr
    node.start()
    assert get(node, "life") == 1
    # others join again
    joined = made.add("late")
    joined.join(node.token())
    wait(lambda: "late" in node.members())
    made.stop()


@pytest.fixture(name="backup", scope="module")
def fixture_backup(tmp_path_factory):
    root = tmp_path_factory.mktemp("small")
    made = Cluster(root / "c").grow(1)
    person = Person(root / "home")
    with open(person.home + "/p", "w", encoding="ascii") as file:
        file.write("correct horse\n")
    plain, sealed = str(root / "plain.bak"), str(root / "sealed.bak")
    person.ok("--socket", made.nodes[0].path(), "backup", "--output", plain)
    person.ok("--socket", made.nodes[0].path(), "backup", "--output", sealed, "--passphrase-file",
              person.home + "/p")
    made.stop()
    yield plain, sealed, person


def verify(person, path, data, *how):
    with open(path, "wb") as file:
        file.write(data)
    return person.run("backup", "verify", path, *how)


def test_a_recovery_ends_the_backup_it_overtakes_and_not_the_node(cluster):
    """The state is closed and opened anew while somebody reads it slowly."""
    one, *others = cluster.grow(3).nodes
    wait(lambda: voters(one) == ["n1", "n2", "n3"])
    writer = one.rpc("schedd")
    record = msgpack.packb({"count": 1, "since": 1, "reason": "x" * 1000})
    for batch in range(12):
        commit(writer, puts=[{"key": "/restart/r%d-%d" % (batch, k), "value": record} for k in range(800)])
    reader = one.rpc()
    reader.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    chunks = reader.stream("backup.take")
    next(chunks)
    for node in others:
        node.kill()
    wait(lambda: refused(one))
    assert one.rpc().call("cluster.recover", confirm=True)["done"]
    with pytest.raises(RpcError, match="was replaced while it was being read"):
        for _ in chunks:
            pass
    assert put(one, "after", 1)["succeeded"] and one.process.poll() is None


def test_what_is_in_it_is_what_operations_says(backup):
    with tarfile.open(backup[0], "r:gz") as tar:
        assert tar.getnames() == ["meta.json", "seal.key", "snapshot"]
        meta = json.load(tar.extractfile("meta.json"))
        snapshot = tar.extractfile("snapshot").read()
    assert hashlib.sha256(snapshot).hexdigest() == meta["sha256"]
    assert set(meta) >= {"cluster_id", "revision", "term", "version", "time", "leader", "state_hash"}
    with open(backup[1], "rb") as file:
        assert b"BEGIN" not in file.read()


def inflated(data):
    if data[:10] != b"\x1f\x8b\x08" + bytes(6) + b"\x03":
        return None
    try:
        return zlib.decompressobj(31).decompress(bytes(data))
    except zlib.error:
        return None


def test_every_region_of_a_damaged_file_is_noticed(backup, tmp_path):
    plain, sealed, person = backup
    rng = random.Random(7)
    for path, how in ((plain, []), (sealed, ["--passphrase-file", person.home + "/p"])):
        with open(path, "rb") as file:
            whole = file.read()
        regions = set(range(0, 32)) | set(range(len(whole) - 24, len(whole)))
        regions |= set(range(32, len(whole), STRIDE if not how else STRIDE * 8))
        if how:  # half a second of scrypt each
            regions = set(sorted(regions)[::6])
        for at in sorted(regions):
            broken = bytearray(whole)
            broken[at] ^= 1 << rng.randrange(8)
            got = verify(person, str(tmp_path / "broken"), broken, *how)
            # some flips say the same in other words (a run of zeros copied from nearer): no damage
            harmless = not how and inflated(broken) == inflated(whole)
            assert got.returncode == (0 if harmless else 65), (path, at, got.stdout, got.stderr)
        for n in [0, 1, 9, 10, 27, 28, len(whole) // 2, len(whole) - 1]:
            got = verify(person, str(tmp_path / "short"), whole[:n], *how)
            assert got.returncode == 65, (path, n, got.stdout, got.stderr)
        for more in (b"\0", b"x" * 1000, whole):
            got = verify(person, str(tmp_path / "long"), whole + more, *how)
            assert got.returncode == 65, (path, got.stdout, got.stderr)


def repack(parts):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as tar:
        for name, data in parts:
            info = tarfile.TarInfo(name)
            info.size, info.mode, info.mtime = len(data), 0o600, 0
            tar.addfile(info, io.BytesIO(data))
    return gzip.compress(out.getvalue(), mtime=0)


def test_foreign_files_and_changed_contents_are_refused(backup, tmp_path):
    plain, sealed, person = backup
    path = str(tmp_path / "foreign")
    with tarfile.open(plain, "r:gz") as tar:
        parts = [(n, tar.extractfile(n).read()) for n in tar.getnames()]
    meta = json.loads(parts[0][1])
    for data in (b"", b"hello", os.urandom(5000), gzip.compress(b"x" * 10000), repack([]),
                 repack(parts[1:]), repack(parts[:2]), repack(parts + [("more", b"x")]),
                 repack([("../meta.json", parts[0][1])] + parts[1:]),
                 repack([("meta.json", json.dumps(dict(meta, version="7.0.0")).encode())] + parts[1:]),
                 repack([("meta.json", json.dumps(dict(meta, revision=99)).encode())] + parts[1:]),
                 repack([("meta.json", b"[]")] + parts[1:])):
        got = verify(person, path, data)
        assert got.returncode == 65, (data[:40], got.stdout, got.stderr)
    got = person.run("backup", "verify", sealed)
    assert got.returncode == 65 and "passphrase" in got.stderr
    with open(person.home + "/wrong", "w", encoding="ascii") as file:
        file.write("incorrect horse")
    got = person.run("backup", "verify", sealed, "--passphrase-file", person.home + "/wrong")
    assert got.returncode == 65 and "passphrase" in got.stderr
    got = subprocess.run(["bash", "-c", '"$0" backup verify "$1" --passphrase-file <(cat "$2")', JACO, sealed,
                          person.home + "/p"], capture_output=True, text=True, timeout=60, check=False)
    assert got.returncode == 0, got.stderr


def test_shared_networks_and_their_members_are_restored(cluster, person, tmp_path):
    old, path = cluster.grow(1).nodes[0], str(tmp_path / "b.bak")
    for name in "used", "spare":
        old.rpc().call("network.create", name=name)
    old.rpc().call("deploy.apply", jaco=b"deployment: shop\n",
                   compose=b"{services: {s: {image: 'x:1'}}, networks: {default: {name: used, external: true}}}")
    person.ok("--socket", old.path(), "backup", "--output", path)
    made, node = empty_node(tmp_path / "second", "phoenix")
    assert restore(person, node, path).returncode == 0
    node.start()
    try:
        wait(lambda: node.status().get("is_leader"))
        rows = json.loads(person.ok("--socket", node.path(), "net", "-o", "json"))
        assert {row["shared"]: row.get("members", []) for row in rows} == {"used": ["shop"], "spare": []}
    finally:
        made.stop()


def test_default_for_protect_is_restored(cluster, person, tmp_path):
    old, path = cluster.grow(1).nodes[0], str(tmp_path / "b.bak")
    old.rpc().call("backup.setup", env={"RESTIC_REPOSITORY": "/storage", "RESTIC_PASSWORD": "x"})
    old.rpc().call("backup.protect", all=True)
    person.ok("--socket", old.path(), "backup", "--output", path)
    made, node = empty_node(tmp_path / "second", "phoenix")
    assert restore(person, node, path).returncode == 0
    node.start()
    try:
        wait(lambda: node.status().get("is_leader"))
        assert node.rpc().call("deploy.apply", jaco=b"deployment: shop\n", compose=b"services: {s: {image: 'x:1'}}",
                               dry_run=True)["protect_all"]
    finally:
        made.stop()


def test_rollback_keeps_the_default_backup_of_a_read_only_directory(cluster):
    admin = cluster.grow(1).nodes[0].rpc()
    compose = b"services: {web: {image: 'x:%d', volumes: ['/srv/shop/media:/media:ro']}}\n"
    admin.call("deploy.apply", jaco=b"deployment: shop\n", compose=compose % 1)
    admin.call("backup.setup", env={"RESTIC_REPOSITORY": "/storage", "RESTIC_PASSWORD": "x"})
    admin.call("backup.protect", all=True)
    assert b"/srv/shop/media" in admin.call(
        "deploy.apply", jaco=b"deployment: shop\n",
        compose=compose % 2 + b"x-jaco-read: {./media: {path: /srv/shop/media}}\n")["derived"]
    changes = admin.call("deploy.rollback", deployment="shop")["changes"]
    assert [change["object"] for change in changes] == ["service web"]


def test_default_protection_over_http_ignores_an_expired_token_and_tells_a_later_one_why(cluster):
    node = cluster.grow(1).nodes[0]
    admin = node.rpc()
    issue(node, "expired", deployments=["site"], ttl_ms=1)
    time.sleep(0.05)    # the next two calls can take less than its millisecond
    admin.call("backup.setup", env={"RESTIC_REPOSITORY": "rest:http://me:secret@nas.test/", "RESTIC_PASSWORD": "x"})
    admin.call("backup.protect", all=True)
    far = Remote(node, issue(node, "later", deployments=["site"]))
    compose = b"{services: {web: {image: x, volumes: ['d:/d']}}, volumes: {d: {}}}"
    error = fails("permission_denied", "over HTTP", far.call, "deploy.apply", jaco=b"deployment: site\n",
                  compose=compose)
    assert "add protect: false" in error.details["hint"]
    far.call("deploy.apply", jaco=b"deployment: site\nprotect: false\n", compose=compose)


def test_a_refused_restore_leaves_nothing(backup, tmp_path):
    plain, _, person = backup
    made, node = empty_node(tmp_path, "phoenix")
    with open(plain, "rb") as file:
        whole = bytearray(file.read())
    whole[len(whole) // 2] ^= 4
    broken = str(tmp_path / "broken")
    with open(broken, "wb") as file:
        file.write(whole)
    assert restore(person, node, broken).returncode == 65
    got = person.run("--root", node.root, "restore", "--input", plain, "--name", "other")
    assert got.returncode == 65 and "phoenix" in got.stderr
    assert set(os.listdir(node.root + "/lib/raftd")) <= {"lock"}
    node.start()
    assert node.status()["initialised"] is False
    made.stop()


def test_an_output_that_cannot_be_written_leaves_no_file(three, person, tmp_path):
    got = person.run("--socket", three.nodes[0].path(), "backup", "--output", "/proc/nowhere/x")
    assert got.returncode != 0
    got = person.run("--socket", three.nodes[0].path(), "backup", "--output", str(tmp_path))
    assert got.returncode != 0
    assert not os.listdir(tmp_path) or os.listdir(tmp_path) == ["home"]
    assert api(three.nodes[0])
