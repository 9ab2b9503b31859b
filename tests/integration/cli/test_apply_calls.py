# SPDX-License-Identifier: Apache-2.0
"""What one jaco apply requests from the cluster, and how often it resolves its files.

A relay in front of a real raftd records the calls, and answers those for images in place of a node."""
import collections
import json
import os
import socket
import socketserver
import threading

import msgpack
import pytest

from lab_manifest import jaco, run, work    # noqa: F401

DOCKER = """#!/bin/sh
while [ $# -gt 0 ] && [ "$1" != --iidfile ]; do shift; done
printf sha256:%064d 1 >"${2:-/dev/stdout}"
"""
# Each resolve asks Git for the value of JACO_COMMIT.
GIT = """#!/bin/sh
[ "$3" != rev-parse ] || echo >>resolves
exit 1
"""
WEB = "services: {web: {%s, dns: 127.0.0.1, volumes: ['./large:/large:ro']}}\n"


def read_messages(sock):
    unpacker = msgpack.Unpacker(raw=False, strict_map_key=False)
    while data := sock.recv(65536):
        unpacker.feed(data)
        yield from unpacker


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        self.lock, self.upload = threading.Lock(), None
        with socket.socket(socket.AF_UNIX) as raftd:
            raftd.connect(self.server.root + "/run/jaco.sock")
            answers = threading.Thread(target=lambda: [self.send(*one) for one in read_messages(raftd)])
            answers.start()
            for message in read_messages(self.request):
                if message[0] == 0:
                    self.server.calls[message[2]] += 1
                if message[0] == 0 and message[2].startswith("image."):
                    self.answer(message[1], message[2], message[3][0])
                elif message[0] == 0 and self.server.node and message[2] == "kv.range":
                    self.send(1, message[1], None, {"revision": 1, "entries": [
                        {"key": "/node/n1", "revision": 1, "value": msgpack.packb(self.server.node)}]})
                else:
                    raftd.sendall(msgpack.packb(message))
            raftd.shutdown(socket.SHUT_RDWR)
            answers.join()

    def send(self, *message):
        with self.lock:
            self.request.sendall(msgpack.packb(message))

    def answer(self, call, method, params):
        node = self.server
        if method == "image.put" and node.refusal:
            self.send(1, call, {"code": "unavailable", "message": node.refusal}, None)
        elif method == "image.put":
            self.upload = call, params
            row = {"node": "n1", "layers": [layer for layer in params.get("layers", ()) if layer in node.layers]}
            self.send(2, "event", [{"id": call, "event": row}])
        else:
            if method == "image.list" and ("/web:" in params["image"] or params["image"] in node.images):
                self.send(2, "event", [{"id": call, "event": {"node": "n1", "id": "sha256:1"}}])
            self.send(1, call, None, {})
            if params.get("end"):
                node.images.append(self.upload[1]["image"])
                node.layers.update(self.upload[1].get("layers", ()))
                self.send(1, self.upload[0], None, {})


class Relay(socketserver.ThreadingUnixStreamServer):
    def __init__(self, run):  # noqa: F811
        super().__init__(run.root + "/relay.sock", Connection)
        self.run, self.root, self.where = run, run.root, run.where
        self.calls, self.images, self.layers, self.refusal = collections.Counter(), [], set(), None
        self.node = None    # replaces the records of the nodes

    def apply(self, *options):
        """Returns the result and the number of resolves."""
        where = str(self.where)
        self.calls.clear()
        (self.where / "resolves").write_text("")
        r = jaco(self.where, "--socket", self.server_address, "apply", "--no-wait", *options,
                 PATH=where, DOCKER_CONFIG=where, XDG_CACHE_HOME=where + "/cache")
        return r, len((self.where / "resolves").read_text())

    def mounts(self, image):
        return image in json.loads(self.run("get", "deployment", "shop", "-o", "json").stdout)["literal"]["compose"]


@pytest.fixture
def relay(run):  # noqa: F811
    os.mkdir(run.where / "cli-plugins")
    for name, text in ("docker", DOCKER), ("cli-plugins/docker-buildx", DOCKER), ("git", GIT):
        (run.where / name).write_text(text)
        (run.where / name).chmod(0o755)
    (run.where / "large").write_text("a" * 200000)
    (run.where / "compose.yaml").write_text(WEB % "image: x")
    with Relay(run) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        yield server
        server.shutdown()


def test_build_requests_the_status_once_and_resolves_twice(relay):
    (relay.where / "compose.yaml").write_text(WEB % "build: .")
    r, resolves = relay.apply("--build")
    assert r.returncode == 0 and "large: sent 1 file" in r.stdout, r
    assert (relay.calls["cluster.status"], resolves) == (1, 2)


# With containerd's store.  It can export the image only with the arguments in $WORKS.
PULLED = """#!/bin/sh
case "$*" in
info*) echo io.containerd.snapshotter.v1 ;;
*.Id*) echo sha256:1 ;;
save*) echo "$*" >>saves; [ "$*" = "$WORKS" ] && exec /bin/tar -cf - compose.yaml ;;
esac
"""


def test_image_push_names_the_platform_of_the_nodes_if_the_export_needs_it(relay):
    def push(works):
        (relay.where / "saves").write_text("")
        r = jaco(relay.where, "--socket", relay.server_address, "image", "push", "restic", PATH=str(relay.where),
                 WORKS=works)
        return r, (relay.where / "saves").read_text().splitlines()

    (relay.where / "docker").write_text(PULLED)
    relay.node = {"host": "n1", "raft_id": 1, "intent": "active", "arch": "s390x"}
    plain, named = "save sha256:1", "save sha256:1 --platform linux/s390x"
    for works, expected in (plain, [plain, plain]), (named, [plain, named, named]):
        r, saves = push(works)
        assert (r.returncode, saves) == (0, expected), r
    r, saves = push("")
    assert r.returncode and "Docker 28" in r.stderr and saves == [plain, named], r


def test_apply_that_sends_a_bundle_resolves_once(relay):
    for letter, sent in ("a", "sent 1 file"), ("b", "sent 1 changed file"):
        (relay.where / "large").write_text(letter * 200000)
        r, resolves = relay.apply()
        assert r.returncode == 0 and sent in r.stdout and relay.mounts(relay.images[-1]), r
        assert (relay.calls["cluster.status"], resolves) == (1, 1)


def test_refused_files_send_no_bundle(relay):
    assert relay.apply("--strict")[0].returncode == 65 and not relay.calls["image.put"]
    (relay.where / "compose.yaml").write_text(WEB % "image: x, depends_on: [missing]")
    assert relay.apply()[0].returncode == 65 and not relay.calls["image.put"]


def test_revision_names_the_complete_bundle_if_the_node_lacks_earlier_layers(relay):
    assert relay.apply()[0].returncode == 0
    relay.layers.clear()
    (relay.where / "large").write_text("b" * 200000)
    r, _ = relay.apply()
    assert r.returncode == 0 and "sent 1 file" in r.stdout and relay.calls["image.put"] == 2, r
    assert len(relay.images) == 2 and relay.mounts(relay.images[1])


def test_failed_upload_is_reported_at_its_mount(relay):
    relay.refusal = "the disk is full"
    r, _ = relay.apply()
    assert r.returncode and not relay.calls["deploy.apply"], r
    assert "compose.yaml:1:" in r.stderr and "cannot send the mounted files" in r.stderr and relay.refusal in r.stderr
