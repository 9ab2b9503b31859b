# SPDX-License-Identifier: Apache-2.0
"""Three servers that were installed from the package, and the laptop of their administrator, who also is the user."""
import contextlib
import json
import os
import shlex
import subprocess

import apps_images
from lab import Refused, sh, wait_for
from lab_machine import package
from lab_world import REPOSITORY, World, each

HOME = "/home/me"       # a directory next to a compose file has the same path on its server
RESTIC = "restic/restic:0.18.1"


class Cluster:
    def __init__(self, kinds, say):
        """@kinds: classes of applications.  @say(line, output) logs each command of jaco that changes something."""
        self.say = say
        with contextlib.ExitStack() as stack:
            self.world = stack.enter_context(contextlib.closing(World()))
            self.laptop = self.world.laptop
            self.home = self.laptop.dir + HOME
            os.makedirs(self.home)
            self.applications = [kind(self) for kind in kinds]
            images = [RESTIC] + [image for kind in kinds for image in kind.images]
            self.servers = each(lambda task: task(), [
                lambda: self.world.rent(3), self.install_laptop, lambda: self.publish(images)])[0]
            self.add(self.servers)
            self.jaco("backup setup " + REPOSITORY)
            self.world.speed_up_backups()
            self.stack = stack.pop_all()

    def close(self):
        self.stack.close()

    def publish(self, images):
        for name in images:
            self.world.publish(name, apps_images.build(name))

    # --- the laptop ---

    def install_laptop(self):
        os.mkdir(self.home + "/dist")
        sh("dpkg-deb", "-R", package(self.home + "/dist", "1.0+1"), self.laptop.dir + "/package")
        os.symlink(self.laptop.dir + "/package/usr/bin/jaco", self.laptop.dir + "/bin/jaco")

    def shell(self, line, directory=".", seconds=60):
        """The output of a command on the laptop.  After @seconds, the user gives up and interrupts it."""
        script = "mount --bind %s/home /home && cd %s/%s && %s" % (self.laptop.dir, HOME, directory, line)
        done = subprocess.run(self.laptop.enter("HOME=" + HOME, "timeout", str(seconds), "sh", "-c", script),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
        if done.returncode != 0:
            raise Refused("%s: %s\n%s%s" % (line, "timed out" if done.returncode == 124 else "failed",
                                            done.stdout[-3000:], done.stderr))
        return done.stdout

    def jaco(self, line, directory="."):
        typed = "jaco %s 2>&1" % line
        try:
            output = self.shell(typed, directory, seconds=1000)
        except Refused as e:
            self.say("jaco %s failed" % line, str(e))
            raise
        self.say("jaco " + line, output)
        return output

    def get(self, line):
        return wait_for("an answer to " + line, lambda: [json.loads(self.shell("jaco -o json " + line))])[0]

    def dismiss_losses(self):
        rows = self.get("status").get("conditions", ())
        for name in {row["deployment"] for row in rows if row.get("code") == "writes_lost"}:
            self.jaco("loss dismiss " + name)

    def wait_until_well(self):
        wait_for("a status without faults", lambda: self.shell("jaco status --exit-code"), 300)

    # --- servers ---

    def add(self, servers, command="add"):
        self.jaco("server %s --package dist " % command + shlex.join(server.target for server in servers))
        wait_for("three voters", lambda: all(node.get("voter") for node in self.get("get nodes")))
        self.use(sorted({*self.servers, *servers}, key=lambda server: server.name))

    def use(self, servers):
        """Points the domains at these servers only."""
        self.servers = servers
        for application in self.applications:
            self.world.point(application.domain, servers)

    def without(self, server):
        return [other for other in self.servers if other is not server]

    def servers_of(self, service):
        nodes = {row.get("node") for row in self.get("get replicas " + service)}
        return [server for server in self.servers if server.name in nodes]
