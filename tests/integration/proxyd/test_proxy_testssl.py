# SPDX-License-Identifier: Apache-2.0
"""What testssl.sh has to say about the ingress: nothing above low.  It sees a network namespace with nothing but
jaco-proxyd in it, and takes minutes: JACO_TESTSSL=1 runs it."""
import json
import os
import subprocess

from fwd_lab import Netns, sweep
from lab_proxy import Proxy, Replica, ok

__test__ = bool(os.environ.get("JACO_TESTSSL"))  # of this module

# What a replica says to browsers is its own affair; here it says what the tool would like to hear.
HEADERS = "Strict-Transport-Security: max-age=31536000\r\nX-Frame-Options: DENY\r\n" \
    "X-Content-Type-Options: nosniff\r\n" \
    "Content-Security-Policy: default-src 'self'\r\n"
LEAF = """subjectAltName=DNS:a.test
basicConstraints=CA:FALSE
keyUsage=digitalSignature
extendedKeyUsage=serverAuth
crlDistributionPoints=URI:http://ca.test/crl
"""


def make_chain(tmp_path):
    """A certificate like those of public authorities."""
    def openssl(*args):
        subprocess.run(["openssl", *args], check=True, capture_output=True, cwd=tmp_path)
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    openssl("req", "-x509", *key, "-days", "900", "-subj", "/CN=lab", "-keyout", "ca.key", "-out", "ca.crt")
    openssl("req", *key, "-subj", "/CN=a.test", "-keyout", "a.key", "-out", "a.csr")
    (tmp_path / "leaf").write_text(LEAF)
    openssl("x509", "-req", "-in", "a.csr", "-CA", "ca.crt", "-CAkey", "ca.key", "-days", "90", "-extfile", "leaf",
            "-set_serial", "0x123456789abcdef0123456789abcdef0", "-out", "a.crt")
    return {"cert": str(tmp_path / "a.crt"), "key": str(tmp_path / "a.key")}


def serve(peer, _):
    while True:
        peer.head()
        peer.send(ok(fields=HEADERS))


def test_testssl_finds_nothing_above_low_severity(tmp_path):
    sweep()
    chain, report, net = make_chain(tmp_path), tmp_path / "report.json", Netns("ssl")
    try:
        with net:
            replica = Replica(serve)
            service = {"replicas": [{"id": "r0", "address": "127.0.0.1", "port": replica.port}]}
            proxy = Proxy(tmp_path, {
                "services": {"a/web": service}, "certificates": [chain],
                "more_listeners": [{"kind": "https", "address": "127.0.0.1:443"}],
                "routes": [{"domain": "a.test", "service": "a/web", "port": 80}]})
            done = subprocess.run(
                ["testssl", "--quiet", "--color", "0", "--warnings", "off", "--nodns", "none", "--ip", "127.0.0.1",
                 "--add-ca", str(tmp_path / "ca.crt"), "--jsonfile", str(report), "--protocols", "--std", "--fs",
                 "--server-preference", "--server-defaults", "--headers", "--vulnerable", "a.test:443"],
                capture_output=True, text=True, stdin=subprocess.DEVNULL)
        proxy.stop()
    finally:
        net.close()
    rows = json.loads(report.read_text())
    assert {"TLS1_3", "cert_trust", "heartbleed", "LUCKY13"} <= {row["id"] for row in rows}, done.stdout[-2000:]
    assert [row for row in rows if row["severity"] in ("MEDIUM", "HIGH", "CRITICAL", "FATAL")] == []
