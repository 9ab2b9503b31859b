# SPDX-License-Identifier: Apache-2.0
"""A person who follows a text, in a world with three fresh servers.

Only the example addresses and domains are replaced, since no authority issues certificates for them.
"""
import contextlib
import re
import shutil
import subprocess
import time

import apps_images
import tutorial_page
from lab import wait_for
from lab_world import NETWORK, World, each
from tutorial_window import Window

OWN = {"203.0.113.": NETWORK, ".example.com": ".jaco-tutorial.com"}      # only the world's DNS is ever queried
IMAGES = ["miniflux/miniflux:latest", "postgres:17", "restic/restic:0.18.1"]
PATIENCE_S = 180
# The servers share this machine's clock, which a test must not set.
UNSYNCHRONISED = re.compile(r".*the clock is not synchronised.*\n")


def personalize(text):
    for example, own in OWN.items():
        text = text.replace(example, own)
    return text


def anonymize(text):
    for example, own in OWN.items():
        text = text.replace(own, example)
    return text


def open_world(stack, *domains):
    world = World()
    stack.callback(world.close)
    each(lambda name: world.publish(name, apps_images.build(name)), IMAGES)
    servers = world.rent(3)
    for domain in domains:
        world.point(personalize(domain), servers)
    return world


def log_in(stack, machine, directory="/root"):
    argv = machine.enter("TERM=xterm", "sh", "-c", 'cd "$0"; exec bash', directory)
    return stack.enter_context(contextlib.closing(Window(argv)))


def boot_desk(world):
    """The reader's own Debian machine, with the key that logs in on the servers."""
    desk = world.boot("desk", NETWORK + "101")
    desk.run("umask 077; cat >/root/.ssh/id_ed25519", world.laptop.dir + "/key")
    desk.run("[ {0} -ef /usr/bin/cc ] || ln -sf {0} /usr/bin/cc".format(shutil.which("cc")))    # that of the build
    return desk


def save(machine, path, text):
    subprocess.run(machine.enter("tee", path), input=personalize(text).encode(), check=True, stdout=subprocess.DEVNULL)


def wait_for_alert(world, shown):
    wait_for("the alert", lambda: any(not tutorial_page.compare(shown, alert["text"]) for alert in world.alerts()),
             PATIENCE_S)


def attempt(window, command, shown, may_warn):
    """(output, what is wrong with it).  `pytest -s` shows the whole session."""
    start, prompt = time.monotonic(), window.host + "#" if window.host else "$"
    status, output = window.run(personalize(command))
    output = UNSYNCHRONISED.sub("", anonymize(output))
    print("%s %s    [%.0f s]\n%s" % (prompt, command, time.monotonic() - start, output))
    return output, tutorial_page.compare(shown, output, may_warn) + ["exit status %d" % status] * (status != 0)


def follow(window, command, shown=(), may_wait=False, may_warn=False):
    """Types @command, and returns its output."""
    end = time.monotonic() + PATIENCE_S * may_wait
    while True:
        output, faults = attempt(window, command, shown, may_warn)
        if not faults:
            return output
        assert time.monotonic() < end, "%s\n%s\n\n%s" % (command, output, "\n".join(faults))
        time.sleep(2)


def check_no_fault(server):
    status, report = server.ask("status --exit-code")
    assert status == 0, "%s\n%s" % (server.run("jaco status"), report)


def check_every_server(servers, machine, url, text):
    """@machine gets a page with @text from each server, and trusts its certificate."""
    for server in servers:
        argv = machine.enter("curl", "-sSf", "--connect-to", "::%s:" % server.address, personalize(url))
        page = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE_S)
        assert text in page.stdout, "%s: %s" % (server.name, page.stderr)
