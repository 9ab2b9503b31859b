# SPDX-License-Identifier: Apache-2.0
"""The certificates by which members know each other, on real raftd."""
import hashlib
import os
import pathlib
import socket
import ssl
import subprocess
import time

import msgpack
import pytest

from jacorpc import RpcError
from lab_clock import Clock
from lab_raftds import audit, cluster, put, voters, wait  # noqa: F401


SHORT = {"JACO_FAULT": "set12:cert_seconds"}


def shown(node):
    """The certificate that the node shows now, DER."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    host, port = node.address.split(":")
    with context.wrap_socket(socket.create_connection((host, int(port)), timeout=30)) as tls:
        return tls.getpeercert(binary_form=True)


def key_of(der):
    """Fingerprint of the public key, as /node/ has it (RFC 7469)."""
    def run(*argv, data):
        return subprocess.run(["openssl", *argv], input=data, capture_output=True, check=True).stdout

    pem = run("x509", "-inform", "DER", "-pubkey", "-noout", data=der)
    return hashlib.sha256(run("pkey", "-pubin", "-outform", "DER", data=pem)).hexdigest()


def recorded(node, host):
    entry = node.rpc("schedd").call("kv.get", key="/node/" + host)["entry"]
    return msgpack.unpackb(entry["value"])


def can_write(node):
    """False while the node has not found the others yet."""
    try:
        return put(node, "written", 1)["succeeded"]
    except RpcError:
        return False


def grow_short(cluster):
    """Three members whose certificates last for seconds."""
    for number in range(3):
        node = cluster.add(env=SHORT)
        if number == 0:
            node.rpc().call("cluster.init", name="test")
        else:
            node.join(cluster.nodes[0].token())


def test_certificates_renew_themselves_and_no_connection_breaks(cluster):
    grow_short(cluster)
    one = cluster.nodes[0]
    wait(lambda: voters(one) == ["n1", "n2", "n3"])
    logs = {n.name: os.path.getsize(n.root + "/raftd.log") for n in cluster.nodes}
    records = {n.name: recorded(one, n.name) for n in cluster.nodes}
    certs = {n.name: shown(n) for n in cluster.nodes}
    for node in cluster.nodes:
        record = records[node.name]
        assert 11000 <= record["cert_not_after"] - record["joined"] <= 13000 or \
            node.name == "n1"  # which may have renewed its own already
        assert key_of(certs[node.name]) == record["key_fingerprint"]
    for turn in range(2):  # past the end of the first ones
        for node in cluster.nodes:
            wait(lambda: shown(node) != certs[node.name])
            certs[node.name] = shown(node)
            assert key_of(certs[node.name]) == records[node.name]["key_fingerprint"]
            was = records[node.name]["cert_not_after"]
            wait(lambda: recorded(one, node.name)["cert_not_after"] > was)
            records[node.name] = recorded(one, node.name)
            assert put(node, "renewed", turn)["succeeded"]
    # Not the term: a machine that is busy elects anew with every connection standing.
    for node in cluster.nodes:
        with open(node.root + "/raftd.log") as log:
            log.seek(logs[node.name])
            text = log.read()
        assert "lost the connection to a member" not in text and "refused" not in text, text
        assert "renewed the certificate of this node" in text
    assert {e["payload"]["host"] for e in audit(one, "certificate_renewed")} == {"n1", "n2", "n3"}


def test_certificate_issued_while_the_clock_was_ahead_is_reissued(cluster):
    """A machine that starts with its clock far ahead renews; once the clock is right that certificate
    is in force for nobody, for as long as the clock was wrong."""
    life = "set%d:cert_seconds" % (40 * 24 * 3600)
    one, two = (cluster.add(env={"JACO_FAULT": life}) for _ in range(2))
    one.rpc().call("cluster.init", name="test")
    two.join(one.token())
    two.kill()
    two.start(env={"JACO_FAULT": "set4000000000:wall_ahead," + life})
    crt = two.root + "/lib/raftd/node.crt"

    def starts():
        text = subprocess.run(["openssl", "x509", "-in", crt, "-noout", "-startdate"],
                              capture_output=True, text=True, check=True).stdout
        return ssl.cert_time_to_seconds(text.strip().split("=")[1])

    wait(lambda: starts() > time.time() + 45 * 24 * 3600)
    two.stop()
    two.start()
    wait(lambda: starts() < time.time())
    wait(lambda: can_write(two))
    wait(lambda: one.members()["n2"]["state"] != "unreachable")


@pytest.mark.parametrize("years", [-2, 2])
def test_node_that_started_with_a_wrong_clock_returns_when_the_clock_is_corrected(cluster, tmp_path, years):
    one, two = cluster.grow(2).nodes
    wait(lambda: can_write(two))
    two.stop()
    crt = pathlib.Path(two.root, "lib/raftd/node.crt")
    right = crt.read_text()
    clock = Clock(tmp_path, years * 365 * 86400)
    two.start(env=clock.env)
    wait(lambda: crt.read_text() != right)
    clock.shift(0)
    wait(lambda: can_write(two))
    wait(lambda: one.members()["n2"]["state"] != "unreachable")


@pytest.mark.parametrize("years", [-21, 2])
def test_cluster_created_with_a_wrong_clock_accepts_a_node_after_the_correction(cluster, tmp_path, years):
    clock = Clock(tmp_path, years * 365 * 86400)
    one = cluster.add(env=clock.env)
    one.rpc().call("cluster.init", name="test")
    wrong = wait(lambda: shown(one))
    clock.shift(0)
    wait(lambda: shown(one) != wrong)
    two = cluster.add()
    two.join(one.token())
    wait(lambda: can_write(two))


def test_node_killed_right_after_joining_recovers(cluster):
    """Its log is on disk, its state is not: the members are those the join named."""
    cluster.grow(1)
    one = cluster.nodes[0]
    two = cluster.add()
    two.join(one.token())
    two.kill()
    two.start()
    wait(lambda: two.status()["initialised"])
    assert put(two, "on", 1)["succeeded"]


def test_node_with_an_expired_certificate_reconnects(cluster):
    """... and knows the others still, which renewed theirs meanwhile."""
    grow_short(cluster)
    one, two, three_ = cluster.nodes
    three_.stop()
    end = recorded(one, "n3")["cert_not_after"] / 1000
    certs = [shown(one), shown(two)]
    for node in (one, two):
        for _ in range(2):
            cert = shown(node)
            wait(lambda: shown(node) != cert)
    assert time.time() > end, "two renewals take longer than one life"
    three_.start(env=SHORT)
    wait(lambda: can_write(three_))
    assert shown(one) not in certs and shown(two) not in certs
