# SPDX-License-Identifier: Apache-2.0
"""Joins that are refused, get lost or are cut off, on real raftd."""
import base64
import concurrent.futures
import contextlib
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import threading
import time

import pytest

from jacorpc import RpcError
from lab_raftds import WAIT_S, JACO, Peer, cluster, fails, hold_the_same, jaco, refused, wait  # noqa: F401


def parts(token):
    """(CA fingerprint, secret, [address ...]) of a join token."""
    raw = token.split(".")[1]
    ca, secret, *addresses = base64.urlsafe_b64decode(
        raw + "=" * (-len(raw) % 4)).decode().split(",")
    return ca, secret, addresses


def forge(ca, secret, *addresses):
    text = ",".join((ca, secret) + addresses).encode()
    return "jaco1." + base64.urlsafe_b64encode(text).decode().rstrip("=")


def outside(node):
    """Nothing of a join is left on that node."""
    left = set(os.listdir(node.root + "/lib/raftd")) - {"lock"}
    return not left and node.status()["initialised"] is False


class Relay:
    """A machine in the middle: TLS with a certificate of its own towards the joining node."""

    def __init__(self, directory, chain):
        def openssl(*argv):
            subprocess.run(["openssl", *argv], cwd=directory, check=True, capture_output=True)

        openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "relay.key", "-out",
                "relay.crt", "-days", "1", "-subj", "/O=relay/CN=n1")
        with open(os.path.join(directory, "chain.crt"), "w") as file:
            for name in (os.path.join(directory, "relay.crt"), *chain):
                file.write(open(name).read())
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(os.path.join(directory, "chain.crt"),
                                     os.path.join(directory, "relay.key"))
        self.sock = socket.create_server(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.sock.getsockname()[1]
        self.heard = b""
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def serve(self):
        plain, _ = self.sock.accept()
        plain.settimeout(60)
        try:
            with self.context.wrap_socket(plain, server_side=True) as tls:
                while data := tls.recv(65536):
                    self.heard += data
        except (ssl.SSLError, ConnectionError):
            pass


def test_join_sends_nothing_to_a_man_in_the_middle(cluster, tmp_path):
    cluster.grow(1)
    one = cluster.nodes[0]
    stranger = cluster.add("stranger")
    token = one.token()
    ca, secret, _ = parts(token)
    # its own certificate alone, and with the real CA's, which is no secret, as if it had made it
    for n, chain in enumerate(((), (one.root + "/lib/raftd/ca.crt",))):
        directory = tmp_path / ("relay%d" % n)
        directory.mkdir()
        relay = Relay(str(directory), chain)
        fails("permission_denied", "has no certificate from the cluster that issued the token; "
              "nothing was sent", stranger.join, forge(ca, secret, relay.address))
        relay.thread.join()
        assert relay.heard == b"" and outside(stranger)
    assert stranger.join(token)["host"] == "stranger"  # nobody used it


@pytest.mark.parametrize("members", [1, 3])
def test_lost_join_response_is_sent_again(cluster, members):
    cluster.grow(members)
    asked = cluster.nodes[-1]
    token = asked.token()
    asked.kill()
    asked.start(env={"JACO_FAULT": "exit:join_answer"})  # the new member is written, and nobody tells it
    cluster.leader()
    wait(lambda: asked.status().get("quorum") and hold_the_same(cluster.nodes))  # who is behind refuses, and lives
    late = cluster.add("late")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        joined = pool.submit(late.join, token)
        asked.process.wait(WAIT_S)
        asked.start()
        assert joined.result()["host"] == "late"
    wait(lambda: hold_the_same(cluster.nodes))
    fails("token_revoked", "was used by late", cluster.add("other").join, token)
    namesake = Peer(asked)  # the same name and token, but not the key
    namesake.hello()
    assert namesake.recv()[1] == "raft.hello"
    request = subprocess.run(["openssl", "req", "-new", "-newkey", "ed25519", "-nodes", "-keyout", "/dev/null",
                              "-subj", "/CN=late"], check=True, capture_output=True, text=True).stdout
    namesake.send([0, 1, "raft.join", [{
        "host": "late", "secret": parts(token)[1], "request": request, "version": "0.1.0",
        "clock": int(time.time() * 1000), "peer_addr": "127.0.0.9:7001"}]])
    assert namesake.recv()[2]["code"] == "token_revoked"


def test_lagging_member_does_not_reject_a_valid_token(cluster):
    """As right after a reboot: the token is in no log that it holds."""
    cluster.grow(3)
    *others, behind = cluster.nodes
    behind.kill()
    ca, secret, _ = parts(others[0].token())
    for node in others:
        node.process.send_signal(signal.SIGSTOP)
    behind.start()
    late = cluster.add("late")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        joined = pool.submit(late.join, forge(ca, secret, behind.address))
        try:
            wait(lambda: "join refused" in open(behind.root + "/raftd.log").read())
        finally:
            for node in others:
                node.process.send_signal(signal.SIGCONT)
        assert joined.result()["host"] == "late"


def test_member_without_state_refuses_cluster_init(cluster):
    """The power failed right after it had joined, and it is the first to be back."""
    cluster.grow(1)
    first, told = cluster.nodes[0], "is a member but has not received the cluster state yet"
    second = cluster.add(env={"JACO_FAULT": "exit:commit*3"})  # when it would save what it has for the first time
    with contextlib.suppress(RpcError, OSError, EOFError):
        second.join(first.token())  # the answer may come before
    second.process.wait(WAIT_S)
    first.kill()
    second.start()
    fails("cluster_already_initialized", told, second.rpc().call, "cluster.init")
    fails("no_leader", told, second.rpc("schedd").call, "kv.get", key="/cluster/meta")
    assert told in jaco(second, "cluster", "status")
    first.start()
    wait(lambda: hold_the_same(cluster.nodes))


def test_join_moves_on_from_an_unresponsive_member(cluster):
    """Its kernel took the question and no connection ends: as after a power cut."""
    cluster.grow(3)
    asked = cluster.nodes[-1]
    token = asked.token()
    asked.kill()
    asked.start(env={"JACO_FAULT": "sleep600000:join_answer"})
    wait(lambda: "n1" in asked.members())
    late = cluster.add("late")
    assert late.join(token)["host"] == "late"  # another member answers
    asked.kill()


def test_repeated_join_enables_the_node_at_boot(cluster, tmp_path):
    """Its first join may have ended after the command that asked for it."""
    cluster.grow(1)
    one, told = cluster.nodes[0], tmp_path / "told"
    systemctl = tmp_path / "systemctl"
    systemctl.write_text('#!/bin/sh\necho "$*" >%s\n' % told)
    systemctl.chmod(0o755)
    joined = subprocess.run(["unshare", "--mount", "sh", "-ec",
                             'mount -t tmpfs none /run; mkdir -p /run/systemd/system; exec "$@"', "sh",
                             JACO, "--socket", one.path(), "node", "join", one.token()],
                            env={**os.environ, "PATH": "%s:%s" % (tmp_path, os.environ["PATH"])},
                            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    assert "belongs to cluster" in joined.stderr and joined.returncode, joined
    wait(lambda: told.exists() and told.read_text() == "--quiet --no-ask-password enable jaco.target\n")


@pytest.mark.parametrize("hook,part", [
    ("set7200000:wall_behind", r"the clock of n1 is 7(199|200) s ahead of this node's"),
    ("set7200000:wall_ahead", r"the clock of n1 is 7(199|200) s behind this node's"),
])
def test_a_clock_two_hours_off_is_measured_and_refused(cluster, hook, part):
    cluster.grow(1)
    one = cluster.nodes[0]
    token = one.token()
    late = cluster.add("late")
    late.kill()
    late.start(env={"JACO_FAULT": hook})
    with pytest.raises(RpcError) as caught:
        late.join(token)
    assert caught.value.code == "validation_failed" and re.search(part, caught.value.message)
    assert "set the clocks" in caught.value.message and outside(late)
    assert list(one.members()) == ["n1"]
    late.kill()
    late.start()
    assert late.join(token)["host"] == "late"


def test_clock_some_seconds_off_is_accepted_and_reported(cluster):
    cluster.grow(1)
    one = cluster.nodes[0]
    late = cluster.add("late")
    late.kill()
    late.start(env={"JACO_FAULT": "set20000:wall_behind"})
    late.join(one.token())
    wait(lambda: "its clock is" in one.members()["late"].get("message", ""))
    wait(lambda: -21000 < one.members()["late"]["skew_ms"] < -19000)
    wait(lambda: 19000 < late.members()["n1"]["skew_ms"] < 21000)


def test_unreachable_join_address_is_reported_and_the_next_one_tried(cluster):
    cluster.grow(1)
    token, two = cluster.nodes[0].token(), cluster.add()
    ca, secret, addresses = parts(token)
    with socket.create_server(("127.0.0.1", 0)) as sock:
        closed = "127.0.0.1:%d" % sock.getsockname()[1]
    fails("unavailable", "cannot reach the cluster at %s: Connection refused. Start jaco-raftd there" % closed,
          two.join, forge(ca, secret, closed))
    two.join(forge(ca, secret, closed, *addresses))


def test_join_accepts_separate_peer_token_and_ca_options(cluster):
    cluster.grow(1)
    one = cluster.nodes[0]
    issued = json.loads(jaco(one, "node", "issue-join-token", "-o", "json"))
    assert (issued["secret"], issued["peers"]) == tuple(parts(issued["token"])[1:])
    ca = one.root + "/lib/raftd/ca.crt"
    two = cluster.add()
    for wrong in (["--peer", one.address], ["--peer", one.address, "--token", issued["secret"]],
                  [issued["token"], "--peer", one.address], []):
        assert "either the token" in jaco(two, "node", "join", *wrong, code=65)
    assert "not 64 hexadecimal" in jaco(two, "node", "join", "--peer", one.address, "--token", "12",
                                        "--ca-cert", ca, code=77)
    other = two.root + "/other.crt"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "/dev/null",
                    "-out", other, "-subj", "/CN=other"], check=True, capture_output=True)
    assert "nothing was sent" in jaco(two, "node", "join", "--peer", one.address, "--token",
                                      issued["secret"], "--ca-cert", other, code=77)
    assert outside(two)
    said = jaco(two, "node", "join", "--peer", one.address, "--token", issued["secret"], "--ca-cert",
                ca, "--no-systemd-enable")
    assert "n2 is a member of cluster test" in said
