# SPDX-License-Identifier: Apache-2.0
"""The team dashboard: people sign in with a token, and can do what it allows."""
import base64
import json
import signal
import subprocess

import pytest

from conditions import find
from fwd_lab import Netns, sweep
from lab_proxy import make_cert
from lab_raftds import JACO, wait

NAME = "jaco.example.com"
COMPOSE = "services: {web: {image: x}}\n"


class Site:
    """A node without an engine, in a namespace of its own."""

    def __init__(self, root):
        sweep()
        self.root = str(root)
        self.ns = Netns("d")
        self.ns.ip("link", "add", "eth0", "type", "bridge")
        self.ns.ip("link", "set", "eth0", "up")
        self.ns.ip("addr", "add", "10.9.0.1/24", "dev", "eth0")
        self.configure({"domain": NAME, **make_cert(root, NAME)})
        self.log = open(self.root + "/supervise.log", "w")
        self.process = subprocess.Popen(["nsenter", "--net=" + self.ns.path, JACO, "supervise", "--root", self.root],
                                        stdout=self.log, stderr=self.log)

    def configure(self, dashboard):
        with open(self.root + "/jacod.yaml", "w") as file:
            file.write("node_name: n1\nwg_backend: userspace\nwg_interface: %s\ndashboard: %s\n"
                       % (self.ns.name, json.dumps(dashboard)))

    def jaco(self, *argv, check=True):
        done = subprocess.run(["nsenter", "--net=" + self.ns.path, JACO, "--root", self.root, *argv], check=False,
                              capture_output=True, text=True)
        assert done.returncode == 0 or not check, done.stderr
        return done.stdout if check else done.stderr

    def ask(self, path, body=None, cookie=None, scheme="https", name=NAME, seconds=20, **fields):
        """Status, header and text of the answer."""
        argv = ["curl", "-sik", "-m", str(seconds), "--resolve", name + ":443:10.9.0.1",
                "--resolve", name + ":80:10.9.0.1"]
        argv += ["--data-binary", body] if body is not None else []
        argv += ["-H", "Cookie: other=1; " + cookie] if cookie else []
        for field, value in fields.items():
            argv += ["-H", field.replace("_", "-") + (": " + value if value else ";")]
        text = self.ns.do(*argv, "%s://%s%s" % (scheme, name, path), check=False)
        head, _, text = text.partition("\n\n")
        return int(head.split()[1]) if head else 0, head, text

    def sign_in(self, token):
        status, head, text = self.ask("/sign-in", token.strip(), Jaco_Token="")
        assert status == 200, text
        cookie, = [line for line in head.split("\n") if line.lower().startswith("set-cookie: ")]
        assert all(rule in cookie for rule in ("__Host-jaco=", "Secure", "HttpOnly", "SameSite=Lax", "Path=/;"))
        return cookie.split(" ", 1)[1].split(";")[0]

    def run(self, cookie, *words, **more):
        status, _, text = self.ask("/run", json.dumps({"words": words, **more}), cookie, Jaco_Token="")
        assert status == 200
        said, _, end = text.partition("\n")[2].partition("\0")
        return {"text": said, **json.loads(end)}

    def close(self):
        self.process.terminate()
        self.process.wait(30)
        self.log.close()
        self.ns.do("ip", "link", "del", self.ns.name, check=False)      # ends wireguard-go
        self.ns.close()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    one = Site(tmp_path_factory.mktemp("d"))
    try:
        wait(lambda: not one.jaco("cluster", "init", "--no-systemd-enable", check=False))
        wait(lambda: "Sign in" in one.ask("/")[2])
        yield one
    finally:
        one.close()


def test_session_has_the_permissions_of_its_token(site):
    admin = site.sign_in(site.jaco("token", "issue", "--name", "ann"))
    reader = site.sign_in(site.jaco("token", "issue", "--name", "bob", "--read-only"))
    assert '"sign-out"' in site.ask("/", cookie=admin)[2]
    assert site.run(reader, "node", "cordon", "n1")["status"] == 77
    assert site.run(admin, "node", "cordon", "n1")["status"] == 0
    assert site.run(reader, "node", "uncordon", "n1")["status"] == 77
    assert site.run(admin, "node", "uncordon", "n1")["status"] == 0
    events = [json.loads(line)["event"] for line in site.jaco("audit", "-o", "json").splitlines()]
    assert {e["identity"] for e in events if e["type"].startswith("node_")} == {"ann"}


def test_a_session_issues_tokens_that_last_as_long_as_its_users_token(site):
    lasting = site.sign_in(site.jaco("token", "issue", "--name", "gil"))
    temporary = site.sign_in(site.jaco("token", "issue", "--name", "hal", "--ttl", "7d"))
    for cookie, name, ttl, status in ((lasting, "a", [], 0), (lasting, "b", ["--ttl", "30d"], 0),
                                      (temporary, "c", ["--ttl", "6d"], 0), (temporary, "d", ["--ttl", "8d"], 77),
                                      (temporary, "e", [], 77)):
        assert site.run(cookie, "token", "issue", "--name", name, *ttl)["status"] == status, name


def test_signing_out_ends_a_copied_session_for_good(site):
    token = site.jaco("token", "issue", "--name", "cleo", "--read-only").strip()
    first, second = site.sign_in(token), site.sign_in(token)
    assert token not in first, "the cookie is no token that outlasts the session"
    assert site.ask("/sign-in", first.split("=")[1], Jaco_Token="")[0] == 403, "or it could be made longer"
    assert '"sign-out"' in site.ask("/", cookie=first)[2]
    status, head, _ = site.ask("/sign-out", "", first, Jaco_Token="")
    assert status == 200 and "__Host-jaco=;" in head and "Max-Age=0" in head
    assert "Sign in" in site.ask("/", cookie=first)[2], "a copy of the cookie"
    assert "signed-out" in site.ask("/news", cookie=first)[2]
    assert '"sign-out"' in site.ask("/", cookie=second)[2], "another browser"
    assert site.ask("/sign-out", "", first, Jaco_Token="")[0] == 200


def test_a_session_ends_with_its_token(site):
    token = site.jaco("token", "issue", "--name", "dora").strip()
    cookie = site.sign_in(token)
    assert '"sign-out"' in site.ask("/", cookie=cookie)[2]
    site.jaco("token", "revoke", "dora")
    wait(lambda: "Sign in" in site.ask("/", cookie=cookie)[2])
    assert "signed-out" in site.ask("/news", cookie=cookie)[2]
    status, _, text = site.ask("/sign-in", token, Jaco_Token="")
    assert status == 403 and "not valid" in text
    assert site.ask("/sign-in", "1234", Jaco_Token="")[0] == 400


def test_cross_site_requests_are_rejected(site):
    cookie = site.sign_in(site.jaco("token", "issue", "--name", "dan"))
    command = json.dumps({"words": ["node", "cordon", "n1"]})
    for fields in ({}, {"Jaco_Token": "", "Origin": "https://evil.example.com"}, {"Jaco_Token": "", "Origin": "null"},
                   {"Jaco_Token": "", "Sec_Fetch_Site": "same-site"}, {"Jaco_Token": "", "Origin": "http://" + NAME}):
        assert site.ask("/run", command, cookie, **fields)[0] == 403, fields
    assert site.ask("/run", command, Jaco_Token="")[0] == 403
    assert site.ask("/news", None, cookie, Sec_Fetch_Site="cross-site", Sec_Fetch_Mode="navigate")[0] == 403
    status, head, _ = site.ask("/", None, cookie, Sec_Fetch_Site="cross-site", Sec_Fetch_Mode="navigate")
    assert status == 200 and "frame-ancestors 'none'" in head and "no-store" in head, "a link leads there"
    assert site.ask("/", scheme="http")[0] == 308


def test_dashboard_users_cannot_read_files_of_the_node(site):
    cookie = site.sign_in(site.jaco("token", "issue", "--name", "eve", "--allow-privileged"))
    words = ["diff", "--jaco", "/dev/fd/3", "-f", "-", "-o", "json"]
    assert site.run(cookie, *words, file="deployment: x\n", input=COMPOSE)["status"] == 0
    with_config = "services: {web: {image: x, configs: [c]}}\nconfigs: {c: {file: /proc/self/environ}}\n"
    for compose in ("include: [/etc/hostname]\n" + COMPOSE, with_config):
        got = site.run(cookie, *words, file="deployment: x\n", input=compose)
        assert got["status"] != 0 and "cannot be read from the dashboard" in got["error"], got


def test_error_of_an_action_reaches_the_page_as_fields(site):
    cookie = site.sign_in(site.jaco("token", "issue", "--name", "joe"))
    got = site.run(cookie, "restart", "nothing", merge=True)
    assert got["status"] != 0 and not got["text"] and json.loads(got["error"])["code"] == "deployment_not_found", got


def test_pasted_file_gets_its_variables_but_not_the_token_of_the_session(site):
    cookie = site.sign_in(site.jaco("token", "issue", "--name", "fay"))
    got = site.run(cookie, "config", "--jaco", "/dev/fd/3", "-f", "-", "--env-file", "/dev/fd/4", "-o", "json",
                   file="deployment: x\n", variables="TAG=2\n",
                   input="services: {web: {image: 'x:${TAG}', command: ['-${JACO_TOKEN}']}}\n")
    assert json.loads(got["text"])["services"]["web"] == {"image": "x:2", "command": ["-"]}


PRIVATE_COMPOSE = """services:
  web:
    image: x
    command: [serve, hunter2]
    environment: {PASSWORD: hunter2}
    labels: {key: hunter2}
    healthcheck: {test: check hunter2}
    volumes: ["data:/data"]
    configs: [settings]
    x-note: hunter2
configs: {settings: {content: hunter2}}
volumes: {data: }
"""
PRIVATE = """deployment: private
backup: {schedule: "0 0 29 2 *", databases: [{service: web, dump: dump hunter2, load: load hunter2, check: hunter2}]}
jobs: [{name: tidy, service: web, schedule: "0 0 29 2 *", command: [tidy, hunter2]}]
services: [{name: web, health: {http: "/ready?hunter2", port: 80}}]
routes:
  - {domain: private.test, service: web, port: 80, forward_auth: "http://web:80/login?hunter2",
     health: {path: "/ready?hunter2"}, headers: {request: {set: {Authorization: hunter2}}}}
"""
READING = ["get deployment private", "get deployments", "get route private.test", "get routes", "get replicas",
           "get rollouts", "history private", "audit", "events --since 1h", "status", "status private",
           "explain private", "explain private.test", "job list", "registry list", "diff"]


def test_a_reader_gets_no_password_in_any_way(site, tmp_path):
    (tmp_path / "compose.yaml").write_text(PRIVATE_COMPOSE)
    (tmp_path / "jaco.yaml").write_text(PRIVATE)
    site.jaco("apply", "--no-wait", str(tmp_path))
    site.jaco("registry", "login", "registry.test", "-u", "me", "--command", "echo hunter2")
    (tmp_path / "compose.yaml").write_text(COMPOSE)
    (tmp_path / "jaco.yaml").write_text("deployment: private\n")
    token = site.jaco("token", "issue", "--name", "ivy", "--read-only").strip()
    (tmp_path / "token").touch(0o600)
    (tmp_path / "token").write_text(token)

    def read(*words):
        done = subprocess.run(["nsenter", "--net=" + site.ns.path, JACO, "--server", "10.9.0.1:7000", "--token-file",
                               "token", "--ca-cert", site.root + "/lib/raftd/ca.crt", *words], cwd=tmp_path,
                              capture_output=True, text=True, check=False)
        assert "Error: " not in done.stderr, done
        return done.stdout + done.stderr
    assert "hunter2" in site.jaco("get", "deployment", "private", "-o", "json")
    seen = {line + form: read(*(line + form).split()) for line in READING for form in ("", " -o json")}
    for prefix in "deployment", "revision/private", "replica", "rollout", "cron", "route", "expected", "audit", "obs":
        answer = json.loads(read("rpc", "kv.range", json.dumps({"prefix": "/%s/" % prefix})))
        seen[prefix] = str([base64.b64decode(entry["value"]["base64"]) for entry in answer.get("entries", [])])
    cookie = site.sign_in(token)
    seen["the page's files"] = site.ask("/revision?private/1", cookie=cookie)[2]
    seen["the page's state"] = site.ask("/news", cookie=cookie, seconds=2)[2]
    assert "private" in seen["the page's state"]
    for name in "the page's files", "route", "audit", "revision/private":
        assert "(redacted)" in seen[name], seen[name]
    assert [name for name, text in seen.items() if "hunter2" in text] == []


def test_deployment_cannot_route_the_dashboard_domain(site, tmp_path):
    (tmp_path / "compose.yaml").write_text(COMPOSE)
    (tmp_path / "jaco.yaml").write_text(
        "deployment: thief\nroutes: [{domain: %s, path: /x, service: web, port: 80}]\n" % NAME)
    assert "is already routed" in site.jaco("apply", "--no-wait", str(tmp_path), check=False)


def test_status_says_why_a_domain_is_not_served(site):
    site.configure({"domain": "jaco.internal"})
    site.process.send_signal(signal.SIGHUP)
    wait(lambda: "`jaco cert import jaco.internal " in site.jaco("status"))
    told = find(site.jaco("status", "-o", "json"), "cert_waiting", name="jaco.internal")
    assert "no certificates for reserved names" in told["cause"]


def test_publish_overrides_jacod_yaml_and_unpublish_ends_it(site, tmp_path):
    def is_served(name):
        return "Sign in" in site.ask("/", name=name)[2]
    first, second = "team.example.com", "ops.example.com"
    for name in (first, second):
        files = make_cert(tmp_path, name)
        site.jaco("cert", "import", name, "--cert", files["cert"], "--key", files["key"])
    site.jaco("dashboard", "publish", first.upper())
    wait(lambda: is_served(first))
    assert "jaco.internal" not in site.jaco("get", "routes")
    assert "Error: conflict: " in site.jaco("dashboard", "unpublish", check=False), "jacod.yaml would bring it back"
    site.configure({})
    site.process.send_signal(signal.SIGHUP)
    site.jaco("dashboard", "publish", second)
    wait(lambda: is_served(second) and not is_served(first))
    wait(lambda: "Error" not in site.jaco("dashboard", "unpublish", check=False))
    wait(lambda: not is_served(second))
