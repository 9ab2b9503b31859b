# SPDX-License-Identifier: Apache-2.0
"""Each folder of tests/released is a release: the state directory of a node, two backups, and what that release's own
command said of them.  The data of all of them still opens.  Only the latest has its interface too: names, exit statuses
and manifests."""
import base64
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys

import msgpack
import pytest

RELEASED = pathlib.Path(__file__).parents[2] / "released"
sys.path.insert(0, str(RELEASED))
from surface import surface  # noqa: E402
from waiting import wait_for  # noqa: E402

BUILD = os.environ.get("JACO_BUILD") or str(RELEASED.parent.parent / "build")
JACO = os.path.join(BUILD, "cli", "jaco")
RELEASES = sorted(path.parent.name for path in RELEASED.glob("*/lib.tar.xz"))
LATEST, = (path.parent for path in RELEASED.glob("*/surface.txt"))
# A network of its own with one address, as the machine had.
NETWORK = ("ip link set lo up; ip link add eth0 type veth peer name cable; ip link set cable up; "
           "ip addr add 192.168.77.1/24 dev eth0; ip link set eth0 up; exec \"$@\"")
# What was true of that moment only.
VOLATILE = {"state_hash", "revision", "age", "lag", "term", "skew_ms", "rss_bytes", "version", "updated", "state",
            "reason", "message", "applied", "mesh", "engine", "pressure", "heard", "last_heard", "cert_not_after",
            "next", "since", "moment", "waits_for", "effect"}
OF_A_MEMBER = {"audit", "get_subnets", "get_node_n1", "get_replicas"}  # a restored node is a new one
GROWING = ("audit", "job_history", "get_replicas")  # anywhere in the list: a job that is due gets a replica

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")


def jaco(*argv):
    return subprocess.run([JACO, *map(str, argv)], capture_output=True, text=True, timeout=120,
                          stdin=subprocess.DEVNULL, check=False)


def documents(text):
    """One document, or one on each line."""
    try:
        return json.loads(text)
    except ValueError:
        return [json.loads(line) for line in text.splitlines() if line]


def missing(old, new, where=""):
    """What the old answer said and the new one does not; more is welcome."""
    if isinstance(old, dict):
        if not isinstance(new, dict):
            return [where]
        return [m for key, value in old.items() if key not in VOLATILE
                for m in (missing(value, new[key], where + "." + key) if key in new else [where + "." + key])]
    if isinstance(old, list):
        if not isinstance(new, list) or len(new) < len(old):
            return [where]
        return [m for i, value in enumerate(old) for m in missing(value, new[i], "%s[%d]" % (where, i))]
    return [] if old == new else ["%s: %r is %r" % (where, old, new)]


def absent(old, new):
    """The entries of the old list that the new one has at no position."""
    return [entry for entry in old if all(missing(entry, other) for other in new)]


def lines(path):
    return path.read_text().splitlines() if path.exists() else []


def tunnels(network):
    """The wireguard-go processes in a network namespace."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if b"wireguard-go" in (path / "cmdline").read_bytes() and os.path.samestat(
                    os.stat(path / "ns/net"), network):
                found.append(int(path.name))
    return found


class Node:
    """All daemons on a state directory."""

    def __init__(self, root):
        self.root = root
        self.log = open(str(root) + ".log", "w", encoding="utf-8")
        self.process = subprocess.Popen(["unshare", "-n", "sh", "-c", NETWORK, "sh", JACO, "supervise", "--root",
                                         str(root)], stdout=self.log, stderr=self.log)

    def __enter__(self):
        wait_for("its start", lambda: jaco("--root", self.root, "cluster", "status").returncode == 0, pause=0.05)
        return self

    def __exit__(self, *_):
        network = os.stat("/proc/%d/ns/net" % self.process.pid)
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(60)
        self.log.close()
        for pid in tunnels(network):    # which meshd leaves to its next start
            os.kill(pid, signal.SIGKILL)

    def ask(self, path):
        """What the answer lacks of the one that the release gave.  A file's name is the command: _ for a blank, + for
        a slash."""
        done = jaco("--root", self.root, *path.stem.replace("+", "/").split("_", 2), "-o", "json")
        assert done.returncode == 0, (path.stem, done.stderr)
        old, new = documents(path.read_text()), documents(done.stdout)
        if path.stem.startswith(GROWING):
            return absent(old, new)
        if path.stem == "job_list":  # one that ran since has another last run
            old = [{key: job[key] for key in job if key not in ("last", "result")} for job in old]
        if path.stem == "get_node_n1":  # it counts finished runs, which go if their volume was replaced
            old.pop("replicas", None)
        return missing(old, new, path.stem)

    def keys(self, prefix):
        done = jaco("--root", self.root, "rpc", "kv.range", json.dumps({"prefix": prefix}))
        assert done.returncode == 0, done.stderr
        return [entry["key"] for entry in json.loads(done.stdout).get("entries", ())]

    def check(self, release, without=()):
        """All daemons have to have said what they see: a moment after the start."""
        for path in sorted((release / "expect").glob("*.json")):
            if path.stem == "status" or path.stem in without:
                continue
            wait_for("the answer to " + path.stem, lambda: not self.ask(path), pause=0.1, log=lambda: self.ask(path))


@pytest.fixture(name="release", params=RELEASES)
def fixture_release(request):
    return RELEASED / request.param


def test_latest_interface_is_still_complete():
    before = set((LATEST / "surface.txt").read_text().split("\n")) - {""}
    assert before - surface(JACO) == set()


def test_released_state_is_loaded_completely(release, tmp_path):
    root = tmp_path / "node"
    root.mkdir()
    subprocess.run(["tar", "-C", root, "-xJf", release / "lib.tar.xz"], check=True)
    with Node(root) as node:
        node.check(release)
        leases = jaco("--root", root, "rpc", "ipamd.list", "--daemon", "ipamd")
        # a lease whose quarantine is over may still be among them
        assert absent(json.loads((release / "leases.json").read_text())["items"],
                      json.loads(leases.stdout)["items"]) == []
        for line in lines(release / "exits"):
            status, *command = line.split()
            assert jaco("--root", root, *command).returncode == int(status), command
        assert jaco("--root", root, "node", "label", "n1", "after=upgrade").returncode == 0
        wait_for("the conversion of the records of volumes", lambda: not node.keys("/volume/"))


def test_released_password_and_maintenance_outlast_new_revisions(tmp_path):
    root = tmp_path / "node"
    root.mkdir()
    subprocess.run(["tar", "-C", root, "-xJf", RELEASED / "edfa5f5f/lib.tar.xz"], check=True)
    with Node(root):
        for value in "first", "second":     # the first one rewrites the record
            request = json.dumps({"deployment": "ninth", "set": {"KEY": value}})
            wait_for("a new revision", lambda: jaco("--root", root, "rpc", "env.set", request).returncode == 0)
            done = jaco("--root", root, "rpc", "kv.get", json.dumps({"key": "/route/ninth.app.example.com/"}))
            route = msgpack.unpackb(base64.b64decode(json.loads(done.stdout)["entry"]["value"]["base64"]))
            assert route["basic_auth"] and route["maintenance"]


def test_latest_manifests_stay_valid_and_resolve_the_same():
    for folder in sorted((LATEST / "manifests").iterdir()):
        assert jaco("validate", folder).returncode == 0
        config = jaco("config", folder, "-o", "json").stdout.replace(str(folder), "@DIR@")
        assert missing(json.loads((folder / "config.json").read_text()), json.loads(config)) == [], folder.name


@pytest.mark.parametrize("backup", ["plain.backup", "sealed.backup"])
def test_released_backup_is_restored(release, tmp_path, backup):
    how = ["--passphrase-file", release / "pass"] if backup.startswith("sealed") else []
    assert jaco("backup", "verify", release / backup, *how).returncode == 0
    root = tmp_path / "node"
    root.mkdir()
    subprocess.run(["tar", "-C", root, "-xJf", release / "lib.tar.xz", "jacod.yaml"], check=True)
    done = jaco("--root", root, "restore", "--input", release / backup, "--name", "n1", *how)
    assert done.returncode == 0, done.stderr
    with Node(root) as node:
        node.check(release, OF_A_MEMBER)
