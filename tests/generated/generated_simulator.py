# SPDX-License-Identifier: Apache-2.0
"""The cluster of ./simulator, as a history uses it."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

from generated_rules import Violation

BUILD = os.environ.get("JACO_BUILD") or str(pathlib.Path(__file__).resolve().parents[2] / "build")
SIMULATOR = BUILD + "/tests/generated/simulator"


class Simulated:
    judge, lacks, n_cuts = None, (), 0

    def __init__(self):
        self.top = tempfile.mkdtemp(prefix="jaco-sim-", dir="/dev/shm")     # the daemons flush their files
        self.home = tempfile.mkdtemp(prefix="jaco-sim-")    # a path below /dev would be the system's
        self.directory, self.events, self.now = self.home + "/gen", [], 0
        os.mkdir(self.directory)
        self.process = subprocess.Popen(
            [SIMULATOR, self.top], cwd=self.directory, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env={"HOME": self.top, "PATH": self.top, "JACO_LOG": os.environ.get("JACO_LOG", "error")})

    def close(self):
        self.process.kill()
        self.process.communicate()
        shutil.rmtree(self.top)
        shutil.rmtree(self.home)

    def explain_death(self):
        text = self.process.stderr.read()
        names = subprocess.run(["addr2line", "-fe", SIMULATOR, *re.findall(r"simulator\(\+(0x\w+)\)", text), "0"],
                               capture_output=True, text=True).stdout.split()[:-2:2]
        return re.sub(r"(?m)^/.*\[0x.*\n", "", text) + " < ".join(names)

    def ask(self, *words):
        print(json.dumps(words), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            raise Violation("crash", "the simulator died of %s: %s" % (words, self.explain_death()))
        answer = json.loads(line)
        self.events += answer["events"]
        self.now = answer["time"]
        if "JACO_LOG" in os.environ and words[0] != "jaco":
            print(answer["errors"], end="")
        return answer

    def jaco(self, *words, node=None):
        answer = self.ask("at", node, *words) if node else self.ask("jaco", *words)
        return answer["status"], answer["output"], answer["errors"]

    def settle(self, seconds, is_done):
        """Virtual time is cheap, and what has settled must also stay so."""
        self.ask("wait", seconds)

    def take_events(self):
        events, self.events = self.events, []
        return events

    def write(self):
        self.ask("write")

    def query(self, deployment, **changes):
        """The databases of its MariaDB after @changes; None while that does not run."""
        return json.loads(self.ask("sql", deployment, changes)["output"] or "null")

    def set_visitors(self, are_present):
        self.ask("visitors", are_present)

    def offer_archive(self, marks):
        """The next `jaco volume import` reads an archive with these marks."""
        with tarfile.open(self.home + "/import.tar", "w") as archive:
            for mark in marks:
                archive.addfile(tarfile.TarInfo(str(mark)))
        self.ask("input", self.home + "/import.tar")

    def power(self, node, is_on):
        """After every other power cut, deployd also dies during its next decision."""
        self.n_cuts += not is_on
        if not is_on and self.n_cuts % 2:
            self.ask("doom")
        self.ask("on" if is_on else "off", node)

    def imaged(self, node, is_running):
        self.ask("start-imaged" if is_running else "kill-imaged", node)

    def network(self, node, is_up):
        self.ask("connect" if is_up else "cut", node)

    def fill_disk(self, node, is_full):
        self.ask("fill" if is_full else "free", node)

    def stall_copies(self, node, is_stalled):
        self.ask("stall" if is_stalled else "flow", node)

    def unmount(self, node, disk):
        self.ask("unmount", node, disk)

    def mount(self, node):
        self.ask("mount", node)

    def rename(self, node, name):
        self.ask("hostname", node, name)

    def move_tags(self):
        self.ask("push")

    def install(self, node):
        self.ask("install", node)

    def put_files(self, node, path):
        self.ask("files", node, path)
