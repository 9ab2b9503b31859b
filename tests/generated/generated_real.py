# SPDX-License-Identifier: Apache-2.0
"""Three real nodes, as a history uses them, and docker compose on a fourth engine as the reference."""
import contextlib
import os
import shutil
import subprocess
import time

import generated_way_back
import lab
import lab_cluster
from generated_project import ABSOLUTE, BOUND, REAL_SETTINGS, write_files
from generated_rules import Violation
from generated_watch import Watch

NODES = "n1", "n2", "n3"
DISKS = {"srv": "64m"}      # which gives a host its own mounts; a standby keeps 8 MB free
COMPARE_S = 30


def give_own_srv(host):
    """An engine of tests/tools/with-engines takes its mounts when it starts."""
    lab.sh(*host.enter("mount", "--bind", host.dir + "/srv", os.path.dirname(ABSOLUTE)))
    host.stop_engine()
    host.start_engine()


def run(host, directory, *argv):
    env = dict(os.environ, DOCKER_HOST="unix://" + host.socket)
    done = subprocess.run(host.enter("env", "-C", directory, *argv), env=env, capture_output=True, text=True)
    return done.returncode, done.stdout, done.stderr


def poll(seconds, is_done):
    end = time.monotonic() + seconds
    while not is_done() and time.monotonic() < end:
        time.sleep(1)


class Reference:
    def __init__(self, stack):
        self.watch = stack.enter_context(contextlib.closing(Watch()))
        self.host = stack.enter_context(contextlib.closing(lab.Host("compose", images=("judged",), disks=DISKS)))
        give_own_srv(self.host)
        self.directory, self.project = self.host.dir + "/gen", None

    def bring_up(self, project):
        if project == self.project:
            return
        self.project = project
        for name, text in write_files(project, self.watch.path).items():
            os.makedirs(os.path.dirname(os.path.join(self.directory, name)), exist_ok=True)
            with open(os.path.join(self.directory, name), "w") as f:
                f.write(text)
        status, _, errors = run(self.host, self.directory, *"docker compose up -d --build --remove-orphans".split())
        assert status == 0, errors


class Real:
    # These steps are left out.
    lacks = ("move_tags", "fill_standby", "stall_standby", "boot_without_disk", "rename_host", "restore", "share",
             "import_archive", "restore_database", "follow_advice",
             *(step.__name__ for step in generated_way_back.WEIGHTS))

    def __init__(self):
        with contextlib.ExitStack() as stack:
            self.watch = stack.enter_context(contextlib.closing(Watch()))
            self.nodes = stack.enter_context(lab_cluster.Cluster(
                images=("judged",), config="", disks=dict.fromkeys(NODES, DISKS)))
            self.nodes.each(give_own_srv)
            self.reference = Reference(stack)
            self.close = stack.pop_all().close
        self.judge, self.directory = self.watch.path, self.nodes.n1.dir + "/gen"
        self.take_events, self.write, self.settle = self.watch.take_events, self.watch.write, poll
        self.cut = None
        os.mkdir(self.directory)

    @property
    def now(self):
        return time.monotonic()

    def jaco(self, *words, node=None):
        """Repeats a command that an election interrupts, as the command advises."""
        host = getattr(self.nodes, node) if node else next(one for one in self.nodes.alive() if one.name != self.cut)
        for _ in range(10):
            answer = run(host, self.directory, lab.JACO, "--root", host.root, *words)
            if answer[0] != os.EX_TEMPFAIL or "timeout" in answer[2]:
                break
        return answer

    def power(self, node, is_on):
        host = getattr(self.nodes, node)
        if not is_on:
            host.power_cut()
            self.nodes.wait_state(node, "unreachable")
            return
        host.power_on()
        if node not in self.nodes.members(next(other for other in self.nodes.alive() if other != host)):
            self.nodes.join(host, by=next(other for other in self.nodes.alive() if other != host))
        lab.wait_for(node + " to be back",
                     lambda: self.nodes.state(node) in ("ready", "cordoned", "draining", "drain_timeout"))

    def network(self, node, is_up):
        self.cut = None if is_up else node
        if is_up:
            self.nodes.wire.mend()
        else:
            self.nodes.wire.cut(node)

    def install(self, node):
        host = getattr(self.nodes, node)
        shutil.rmtree(host.root + "/lib")
        lab.sh(*host.enter("rm", "-rf", ABSOLUTE, BOUND, REAL_SETTINGS, host.dir + "/data"))
        host.start_engine()
        host.images("judged")
        host.stop_engine()

    def put_files(self, node, path):
        for host in getattr(self.nodes, node), self.reference.host:
            lab.sh(*host.enter("install", "-D", "/dev/null", path + "/mark-0"))

    def compare(self, project, skipped):
        """Except for the @skipped services.  Names follow a container after a moment."""
        def find_difference():
            try:
                theirs, ours = self.reference.watch.look(project), self.watch.look(project)
            except (FileNotFoundError, ProcessLookupError):
                return "a container", "running", "ending"
            return next(((key, theirs.get(key), ours.get(key)) for key in sorted({*theirs, *ours})
                         if theirs.get(key) != ours.get(key) and key.split()[0] not in skipped), None)
        self.reference.bring_up(project)
        poll(COMPARE_S, lambda: not find_difference())
        if difference := find_difference():
            raise Violation("difference", "%s is %r under docker compose, and %r under JACO" % difference)
