# SPDX-License-Identifier: Apache-2.0
"""Containers that mount the certificate of a domain.  test_certs.py has those from an authority."""
import pytest

import lab
from lab import sh, wait_for, write_manifest

DOMAIN = "mail.example.com"
COMPOSE = """services:
  imap: {image: 'jaco/test:1', user: '65534'}
  smtp:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c, "trap 'cat /run/tls/*.pem >/heard' HUP; trap exit TERM; while :; do sleep 0.1; done"]
"""
OVERLAY = """deployment: mail
preview: {domain: preview.test}
services:
  - name: imap
    rollout: {monitor: 100ms}
    certificates: [{domain: Mail.Example.com, target: /etc/imap/, uid: 65534, mode: 0400}]
  - {name: smtp, reload_signal: SIGHUP, certificates: [{domain: %s, target: /run/tls}]}
""" % DOMAIN


@pytest.fixture(scope="module")
def host():
    with lab.one_node("test") as h:
        yield h


def import_certificate(host):
    """Returns the chain and the key, one after the other."""
    chain, key = host.dir + "/chain.pem", host.dir + "/key.pem"
    sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "300",
       "-subj", "/CN=" + DOMAIN, "-addext", "subjectAltName=DNS:" + DOMAIN, "-keyout", key, "-out", chain)
    host.do("cert", "import", DOMAIN, "--cert", chain, "--key", key)
    return sh("cat", chain, key)


def read(host, ref, pattern):
    return host.jaco("exec", ref, "--", "sh", "-c", "cat " + pattern).stdout


def test_service_waits_for_its_certificate_and_gets_every_new_one(host):
    host.do("apply", write_manifest(host, "mail", COMPOSE, OVERLAY), "--no-wait")
    wait_for("the reason", lambda: [r.get("code") for r in host.replicas("mail")] == ["certificate_missing"] * 2)
    wait_for("the remedy", lambda: "jaco cert import %s" % DOMAIN in " ".join(host.do("explain", "mail").split()))
    first = import_certificate(host)
    wait_for("both services", lambda: host.running("mail", 2))
    assert read(host, "mail/imap", "/etc/imap/*.pem") == read(host, "mail/smtp", "/run/tls/*.pem") == first
    assert host.do("exec", "mail/imap", "--", "stat", "-c", "%a %u", "/etc/imap/privkey.pem") == "400 65534\n"

    smtp = host.containers(jaco__service="smtp")[0]["Id"]
    second = import_certificate(host)
    wait_for("the signal", lambda: host.exec(smtp, "cat", "/heard") == (0, second))
    wait_for("the restart", lambda: read(host, "mail/imap", "/etc/imap/*.pem") == second)


def test_preview_gets_a_key_of_its_own(host):
    host.do("apply", host.dir + "/app-mail", "--preview", "pr-1", "--wait")
    live, own = (read(host, name + "/smtp", "/run/tls/privkey.pem") for name in ("mail", "mail-pr-1"))
    assert "PRIVATE KEY" in live and "PRIVATE KEY" in own and own != live
