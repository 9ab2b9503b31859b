# SPDX-License-Identifier: Apache-2.0
"""jaco-tutorial(7), word for word, from a laptop without JACO.  Each test is a section; they build on each other."""
import contextlib
import os
import re
import subprocess

import pytest

import forms
import tutorial_page
from lab import TOP, sh
from lab_machine import make_key, package, repackage, sign
from lab_provider import Provider
from lab_server import save_logs
from tutorial_reader import check_every_server, check_no_fault, follow, open_world, personalize, wait_for_alert
from tutorial_window import Window

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

with open(TOP + "/man/jaco-tutorial.7") as page:
    SECTIONS = tutorial_page.read_tutorial(page.read())


class Reader:
    def __init__(self, stack):
        self.world = open_world(stack)
        self.provider = Provider(self.world, personalize(".example.com")[1:])
        self.home, self.outputs, self.is_lost = self.world.laptop.dir + "/home", {}, False
        self.stack, self.victim, self.alerts_seen = stack, None, 0
        self.furnish_laptop()
        self.windows = [self.open_window(), self.open_window()]

    def furnish_laptop(self):
        """The downloads, an SSH key, and a name for git."""
        laptop = self.world.laptop
        os.makedirs(self.home + "/.ssh", 0o700)
        sh("cp", laptop.dir + "/key", self.home + "/.ssh/id_ed25519")
        sh("git", "config", "-f", self.home + "/.gitconfig", "user.name", "Reader")
        sh("git", "config", "-f", self.home + "/.gitconfig", "user.email", "reader@example.com")
        make_key(laptop.dir + "/minisign")
        os.rename(laptop.dir + "/minisign.pub", self.home + "/minisign.pub")
        repackage(package(self.home + "/release", "0.3.0+3400.g1234567"), self.home + "/next", "0.3.0+3412.g7654321")
        for release in "release", "next":
            sign("%s/%s" % (self.home, release), laptop.dir + "/minisign")

    def open_window(self):
        """ssh finds its home in the password file."""
        script = ("sed 's|:/root:|:%s:|' /etc/passwd >$HOME/.passwd; mount --bind $HOME/.passwd /etc/passwd; cd; "
                  "PS1='laptop$ ' exec ssh-agent bash --norc" % self.home)
        argv = self.world.laptop.enter("HOME=" + self.home, "PATH=/usr/bin:/bin", "TERM=xterm", "sh", "-ec", script)
        return self.stack.enter_context(contextlib.closing(Window(argv)))

    def window(self, step):
        """The first window logs in to n1, and to n2 while n1 is off.  The laptop's commands then go to the second."""
        if step.prompt == "$":
            return next(window for window in self.windows if not window.host)
        server = next(server for server in self.world.servers if server.process)
        if self.windows[0].host != server.name:
            self.windows[0] = self.open_window()
            follow(self.windows[0], "ssh-add && ssh -A " + server.target)
        return self.windows[0]

    def find_database(self):
        node = self.world.servers[0].get("get replicas reader/db")[0]["node"]
        return next(server for server in self.world.servers if server.name == node)

    def take(self, step):
        if step.kind == "command":
            command = re.sub(r"\bn3\b", lambda _: self.find_database().name, step.subject)
            self.outputs[command] = follow(self.window(step), command, step.lines, step.may_wait)
            if command.startswith("jaco backup setup"):
                self.world.speed_up_backups()
        elif step.kind == "file":
            with open(os.path.join(self.home, step.subject), "w") as f:
                f.write("\n".join(step.lines) + "\n")
        elif step.kind == "dns":
            self.provider.enter(personalize("\n".join(step.lines)))
        elif step.kind == "alert":
            wait_for_alert(self.world, step.lines)
        else:
            self.victim = self.victim or self.find_database()
            getattr(self.victim, step.subject)()


@pytest.fixture(scope="module")
def reader(request):
    with contextlib.ExitStack() as stack:
        made = Reader(stack)
        yield made
        if request.session.testsfailed:
            print("logs:", save_logs(made.world.servers))


@pytest.mark.parametrize("section", SECTIONS)
def test_a_section_works_as_it_is_written(reader, section):
    assert not reader.is_lost, "an earlier section failed"
    reader.is_lost = True
    for step in SECTIONS[section]:
        reader.take(step)
    check_no_fault(reader.world.servers[0])
    alerts = reader.world.alerts()
    if not any(step.kind == "outside" for step in SECTIONS[section]):
        assert not [alert for alert in alerts[reader.alerts_seen:] if alert["state"] == "begun"]
    reader.alerts_seen, reader.is_lost = len(alerts), False


def test_a_later_login_without_a_key_manages_the_cluster(reader):
    laptop, server = reader.world.laptop, reader.world.servers[0]
    server.run("pkill -x ssh || true")      # the connections that jaco keeps open
    status, hint = (subprocess.run(laptop.enter("ssh", server.target, command), capture_output=True, text=True)
                    for command in ("jaco status --exit-code", "jaco server git reader"))
    assert status.returncode == 0, status
    assert hint.returncode != 0 and "ssh -A" in hint.stderr, hint


def test_every_server_serves_the_page_over_https(reader):
    check_every_server(reader.world.servers, reader.world.laptop, "https://reader.example.com/", "Miniflux")


def test_every_form_of_the_team_dashboard_works(reader):
    assert not reader.is_lost, "an earlier section failed"
    reader.world.servers[0].run("jaco delete reader-staging --volumes --yes --wait")        # no form acts on it
    forms.submit_every_form(reader.world, personalize("jaco.example.com"),
                            reader.outputs["jaco token issue --name ann"], "reader")
