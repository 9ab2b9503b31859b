# SPDX-License-Identifier: Apache-2.0
"""Restarts and upgrades under systemd interrupt no connection: a download, an upload of 25 s, a WebSocket, a gRPC
stream, a PostgreSQL transaction, and visits with a new connection each."""
import json
import time

import pytest

# The containers use /usr of the machine, with its Python and PostgreSQL.
FILES = {
    "docker-compose.yaml": """
x-host: &host {image: 'jaco/host:1', volumes: ['/usr:/usr:ro', '/jaco:/jaco:ro']}
services:
  web: {<<: *host, command: [python3, /jaco/tests/vm/traffic.py, serve], expose: [8080, 8081, 8082]}
  db:
    <<: *host
    user: nobody
    command: [sh, -c, "exec /usr/lib/postgresql/*/bin/postgres -D /db -h '*' -k /db"]
    ports: ['5432:5432']
""",
    "jaco.yaml": """
deployment: traffic
acme: off
routes:
  - {domain: web.localhost, service: web, port: 8080, tls: off}
  - {domain: ws.localhost, service: web, port: 8081, tls: off}
  - domain: grpc.localhost
    service: web
    port: 8082
    h2c: true
    tls: {cert: /etc/jaco/test.crt, key: /etc/jaco/test.key}
"""}
PREPARE = """set -e
mkdir -p root/etc root/proc root/sys root/dev root/tmp root/usr root/jaco
for d in bin lib lib64 sbin; do ln -s usr/$d root/$d; done
grep -E '^(root|nobody):' /etc/passwd >root/etc/passwd
(cd /; runuser -u nobody -- /usr/lib/postgresql/*/bin/initdb --no-sync --no-locale -A trust /tmp/db)
echo 'host all all all trust' >>/tmp/db/pg_hba.conf
mv /tmp/db root/
tar -C root -c . | docker import --change 'ENV PATH=/usr/bin' - jaco/host:1
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj /CN=grpc.localhost \
    -addext subjectAltName=DNS:grpc.localhost -keyout /etc/jaco/test.key -out /etc/jaco/test.crt
chgrp jaco-daemons /etc/jaco/test.key
chmod 640 /etc/jaco/test.key
jaco apply --wait --timeout 10m
"""
BROKEN = "printf '#!/bin/sh\\nexit 1\\n' >usr/libexec/jaco/jaco-proxyd"
PATIENCE_S = 600    # an upload takes 25 s of a fast machine
DOWNLOAD_S = 600    # the connections of the upgrade stay open at least this long
CLIENTS = ("download", "upload", "visits", "websocket", "grpc", "database")     # of traffic.py


@pytest.fixture(scope="module")
def served(node):
    node.run("mkdir -p /root/traffic")
    for name, text in FILES.items():
        node.run("cat >/root/traffic/%s <<'EOF'%sEOF" % (name, text))
    node.run("cd /root/traffic\n" + PREPARE, 900)
    node.wait("/usr/lib/postgresql/*/bin/pg_isready -h 127.0.0.1")
    return node


class Traffic:
    """Starts the clients of traffic.py."""

    def __init__(self, node):
        self.node, self.begun = node, time.monotonic()
        node.run("rm -rf /run/traffic; mkdir /run/traffic; "
                 "setsid python3 /jaco/tests/vm/traffic.py use /run/traffic >/run/traffic/log 2>&1 &")
        self.go_on()

    def state(self):
        return json.loads(self.node.wait("cat /run/traffic/state"))

    def go_on(self):
        """Wait until each client has exchanged data again."""
        before, end = None, time.monotonic() + PATIENCE_S
        while True:
            state = self.state()
            assert time.monotonic() < end, (before, state)
            assert not state["errors"], state
            before = before or state["exchanges"]
            if all(state["exchanges"].get(name, 0) > before.get(name, 0) for name in CLIENTS):
                return

    def end(self):
        self.node.run("touch /run/traffic/stop")
        self.node.wait("grep -q '\"ended\": true' /run/traffic/state")
        assert not self.state()["errors"], self.state()


def upgrade(node):
    node.upgrade()


def restart_target(node):
    node.run("systemctl restart jaco.target")


def upgrade_to_a_broken_version(node):
    rc, out = node.upgrade(BROKEN, check=False)
    assert rc != 0 and "jaco-proxyd.service does not start in this version" in out, out
    node.run("curl -sf -m 20 -o /dev/null -H 'Host: web.localhost' -d x http://127.0.0.1/")
    node.upgrade()


def restart_twice(node):
    for _ in range(2):
        node.run("systemctl restart jaco-proxyd")


@pytest.mark.parametrize("change", [upgrade, restart_target, upgrade_to_a_broken_version, restart_twice])
def test_restart_or_upgrade_interrupts_no_connection(served, change):
    traffic = Traffic(served)
    change(served)
    served.wait("jaco status -o json | grep ingress_finishing")
    traffic.go_on()
    while change is upgrade and time.monotonic() < traffic.begun + DOWNLOAD_S:
        traffic.go_on()
    traffic.end()


def test_a_stop_leaves_no_process(served):
    Traffic(served)
    served.run("systemctl restart jaco-proxyd")
    served.run("systemctl stop jaco.target")
    served.wait("! pgrep -l jaco-", 30)
    served.run("systemctl start jaco.target")
