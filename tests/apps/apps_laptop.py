# SPDX-License-Identifier: Apache-2.0
"""A member of the team at a laptop, which has a home directory, the packaged jaco and a Docker for builds."""
import os
import subprocess

from lab import WAIT_S, Refused, wait_for

HOME = "/home/me"       # a directory next to a compose file has the same path on its server
ENGINE = """mount -t tmpfs engine $0 && exec dockerd -H $DOCKER_HOST --data-root $0/data --exec-root $0/exec \
    --pidfile $0/pid --containerd-namespace $1 --containerd-plugins-namespace $1p --bridge none --iptables=false"""


class Developer:
    def __init__(self, laptop, program, say):
        self.laptop, self.home, self.say, self.engine = laptop, laptop.dir + HOME, say, None
        os.makedirs(self.home)
        os.symlink(program, laptop.dir + "/bin/jaco")

    def close(self):
        if self.engine:
            self.engine.terminate()
            self.engine.wait(WAIT_S)

    def start_engine(self):
        """It pulls from the world's registry."""
        if self.engine:
            return
        directory = self.laptop.dir + "/engine"
        os.mkdir(directory)
        self.laptop.engine = directory + ".sock"
        with open(directory + ".log", "w") as log:
            self.engine = subprocess.Popen(self.laptop.enter("sh", "-c", ENGINE, directory, self.laptop.ns),
                                           stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for("Docker on " + self.laptop.name, lambda: self.shell("docker version"))

    def shell(self, line, directory=".", seconds=60):
        """The output of a command.  After @seconds, the user gives up and interrupts it."""
        script = "mount --bind %s/home /home && cd %s/%s && %s" % (self.laptop.dir, HOME, directory, line)
        done = subprocess.run(self.laptop.enter("HOME=" + HOME, "timeout", str(seconds), "sh", "-c", script),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
        if done.returncode != 0:
            raise Refused("%s: %s\n%s%s" % (line, "timed out" if done.returncode == 124 else "failed",
                                            done.stdout[-3000:], done.stderr))
        return done.stdout

    def jaco(self, line, directory="."):
        typed = "%s: jaco %s" % (self.laptop.name, line)
        try:
            output = self.shell("jaco %s 2>&1" % line, directory, seconds=1000)
        except Refused as e:
            self.say(typed + " failed", str(e))
            raise
        self.say(typed, output)
        return output
