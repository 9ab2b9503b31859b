# SPDX-License-Identifier: Apache-2.0
"""A registry whose passwords are replaced all the time: a command of the cluster gets the new ones."""
import os
import shutil
import sys

import pytest

import lab
from conditions import commands, is_shown

REGISTRY = "127.0.0.1:5000"
CONFIG = """version: 0.1
storage: {filesystem: {rootdirectory: %(dir)s/registry}}
http: {addr: "127.0.0.1:5000"}
auth: {htpasswd: {realm: test, path: %(dir)s/htpasswd}}
"""
# the registry accepts only the password that this printed last
NEW_PASSWORD = """import crypt, os, secrets, sys
os.chdir(sys.argv[1])
if os.path.exists("broken"):
    sys.exit("looking up the account\\nno account; ask the administrator")
password = secrets.token_hex(16)
with open("new", "w") as file:
    file.write("me:%s\\n" % crypt.crypt(password, "$2b$05$" + "a" * 22))
os.replace("new", "htpasswd")
with open("runs", "a") as file:
    file.write("run\\n")
print(password)
"""


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    h = lab.Host()
    try:
        h.start()
        h.init()
        with open(h.dir + "/registry.yml", "w", encoding="ascii") as file:
            file.write(CONFIG % {"dir": h.dir})
        with open(h.dir + "/password.py", "w", encoding="ascii") as file:
            file.write(NEW_PASSWORD)
        password = lab.sh(sys.executable, h.dir + "/password.py", h.dir).strip()
        lab.begin(*h.enter(shutil.which("docker-registry"), "serve", h.dir + "/registry.yml"))
        lab.wait_for("the registry", lambda: "5000" in lab.sh(*h.enter("ss", "-ltn")))
        for words in (["login", "-u", "me", "-p", password, REGISTRY], ["tag", "jaco/test:1", REGISTRY + "/app:1"],
                      ["push", REGISTRY + "/app:1"], ["image", "rm", REGISTRY + "/app:1"]):
            lab.sh(*h.enter("docker", "--config", h.dir + "/docker", "-H", "unix://" + h.socket, *words))
        yield h
    finally:
        h.close()


def runs(host):
    with open(host.dir + "/runs", encoding="ascii") as file:
        return len(file.readlines())


def test_login_is_renewed_and_a_failed_renewal_is_reported(host):
    command = "%s %s/password.py %s" % (sys.executable, host.dir, host.dir)
    login = ["registry", "login", REGISTRY, "-u", "me", "--command", command, "--every", "5s"]
    said = host.do(*login)
    assert "logged in to 127.0.0.1:5000; the cluster runs the command again every 5s" in said, said
    before = runs(host)
    lab.wait_for("two more passwords", lambda: runs(host) >= before + 2)
    path = lab.write_manifest(host, "shop", "services: {web: {image: '%s/app:1'}}\n" % REGISTRY,
                              "deployment: shop\nacme: off\n")
    host.do("apply", path, "--wait")
    assert host.running("shop/web", 1)

    open(host.dir + "/broken", "w", encoding="ascii").close()
    told = lab.wait_for("the condition", lambda: host.condition("registry_login", name="127.0.0.1:5000"))
    assert "%s on n1: it exited with status 1" % command in told["cause"] and "ask the administrator" in told["cause"]
    assert commands(told) == ["jaco registry login 127.0.0.1:5000"]
    assert is_shown(told, host.jaco("status").stdout, "effect", "remedy")
    with pytest.raises(lab.Refused, match="no account; ask the administrator. The command runs"):
        host.do(*login)
    os.unlink(host.dir + "/broken")
    # what the same command said for another registry is no news
    host.do("registry", "login", "z.example.com", *login[3:])
    host.do("registry", "logout", "z.example.com")
    host.do(*login)
    assert not host.condition("registry_login")
    host.do("registry", "logout", REGISTRY)
    assert host.do("registry", "list").count("\n") <= 1


def test_invalid_login_commands_change_nothing(host):
    for words, why in ((["--command", " ", "-u", "me"], "the command is empty"),
                       (["--command", "true"], "add --username"),
                       (["--command", "true", "-u", "me", "--every", "1s"], "every 5s to 30d"),
                       (["--every", "1h", "-u", "me"], "--every needs --command")):
        with pytest.raises(lab.Refused, match=why):
            host.do("registry", "login", "x.example.com", *words)
    assert "x.example.com" not in host.do("registry", "list")
    with pytest.raises(lab.Refused, match="it must print the password, as one line"):
        host.do("registry", "login", "x.example.com", "-u", "me", "--command", "true")
    with open(host.dir + "/count", "w", encoding="ascii") as file:
        file.write("echo $# words >&2; exit 1")
    with pytest.raises(lab.Refused, match="status 1: 300 words"):
        host.do("registry", "login", "x.example.com", "-u", "me", "--command", "sh %s/count%s" % (host.dir, " w" * 300))
    host.do("registry", "logout", "x.example.com")
