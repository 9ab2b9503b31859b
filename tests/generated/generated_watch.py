# SPDX-License-Identifier: Apache-2.0
"""Looks into real containers, and makes the same events as the simulator.

Each program connects to a socket when it starts, and the connection ends with it.  One thread reads and writes the data
of all of them, through /proc, so the events are in their true order."""
import contextlib
import itertools
import os
import pathlib
import re
import selectors
import socket
import struct
import subprocess
import tempfile
import threading
import time

THAW_S = 1      # the engine also thaws a container that it has killed


class Container:
    def __init__(self, connection):
        self.pid = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
        proc = pathlib.Path("/proc/%d" % self.pid)
        self.root, mounts = proc / "root", (proc / "mountinfo").read_text()
        node, name = re.search(r"jaco-e2e-\d+-(\w+?)-\w+/data/containers/(\w+)/hostname", mounts).groups()
        groups = dict(line.split(":", 2)[1:] for line in (proc / "cgroup").read_text().splitlines())
        self.freezer = pathlib.Path("/sys/fs/cgroup/freezer%s/freezer.state" % groups["freezer"] if "freezer" in groups
                                    else "/sys/fs/cgroup%s/cgroup.freeze" % groups[""])
        self.last_frozen = None     # while it counts as paused
        self.facts = {
            "id": name, "node": node,
            "env": dict(word.split("=", 1) for word in (proc / "environ").read_text().split("\0")[:-1]),
            "mounts": self.list_directories(mounts)}

    def list_directories(self, mounts):
        """JACO sends a small read-only directory as one mount for each file."""
        return {os.path.dirname(target) if (self.root / target[1:]).is_file() else target: {"is_writable": mode == "rw"}
                for target, mode in sorted(re.findall(r"(?m)^(?:\S+ ){4}(/data(?:/\S+)?) (r.)", mounts))}

    def add_mark(self, mark):
        """Returns the marks that it found."""
        found = {}
        for target, mount in self.facts["mounts"].items():
            directory = self.root / target[1:]
            found[target] = [int(mark) for mark in re.findall(r"(?m)^mark-(\d+)", "\n".join(os.listdir(directory)))]
            if mount["is_writable"]:
                (directory / ("mark-%d%s" % (mark, ".log" * ("ONLY_LOGS" in self.facts["env"])))).touch()
        return found

    def look(self):
        """What must be the same under docker compose."""
        def owner(path):
            return "%d:%d" % (path.stat().st_uid, path.stat().st_gid)
        view = {"env " + key: value for key, value in self.facts["env"].items() if key != "HOSTNAME"}
        view.update(("mount " + target, (mount["is_writable"], owner(self.root / target[1:])))
                    for target, mount in self.facts["mounts"].items())
        view.update(("file " + path.name, path.read_text()) for path in self.root.glob("files/*"))
        return view

    def resolve(self, names):
        """The number of addresses of each name.  All at once, since an unknown name takes seconds."""
        look_up = "nsenter", "-t", str(self.pid), "-m", "-n", "-r", "/bin/nslookup", "-type=a"
        asked = {name: subprocess.Popen([*look_up, name + "."], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        text=True) for name in names}
        return {"name " + name: process.communicate()[0].count("\nName:") for name, process in asked.items()}


class Watch:
    def __init__(self):
        self.directory = tempfile.TemporaryDirectory(prefix="jaco-judge-", dir="/run")
        self.path = self.directory.name + "/socket"
        self.listener = socket.create_server(self.path, family=socket.AF_UNIX)
        self.selector = selectors.DefaultSelector()
        self.selector.register(self.listener, selectors.EVENT_READ)
        self.running, self.views, self.events, self.marks = {}, {}, [], itertools.count(1)
        self.lock, self.is_open = threading.Lock(), True
        self.thread = threading.Thread(target=self.attend)
        self.thread.start()

    def close(self):
        self.is_open = False
        self.thread.join()
        for one in self.listener, *self.running:
            one.close()
        self.directory.cleanup()

    def record(self, event, container, **details):
        self.events.append({"event": event, "time": time.monotonic(), **container.facts, **details})

    def record_write(self, event, container):
        mark = next(self.marks)
        self.record(event, container, mark=mark, found=container.add_mark(mark))

    def greet(self, connection):
        try:
            container = Container(connection)
            self.views[container.facts["env"]["SERVICE"]] = container.look()
            self.record_write("start", container)
            self.running[connection] = container
            self.selector.register(connection, selectors.EVENT_READ)
            connection.send(b"!")
        except (FileNotFoundError, ProcessLookupError, BrokenPipeError):    # it was killed meanwhile
            if connection not in self.running:
                connection.close()

    def part(self, connection):
        self.selector.unregister(connection)
        try:
            is_done = connection.recv(4) == b"done"
        except ConnectionResetError:
            is_done = False
        self.record("exit", self.running.pop(connection), status=0 if is_done else 1)
        connection.close()

    def handle(self, seconds):
        """An end comes before the start that follows it."""
        ready = [key.fileobj for key, _ in self.selector.select(seconds)]
        for connection in set(ready) & set(self.running):
            self.part(connection)
        return self.listener in ready

    def check_pause(self, container):
        if container.freezer.read_text().strip() in ("FROZEN", "1"):
            if not container.last_frozen:
                self.record("pause", container)
            container.last_frozen = time.monotonic()
        elif container.last_frozen and time.monotonic() > container.last_frozen + THAW_S:
            self.record_write("resume", container)
            container.last_frozen = None

    def attend(self):
        while self.is_open:
            self.selector.select(0.2)
            with self.lock:
                for container in self.running.values():
                    with contextlib.suppress(OSError):      # it has ended
                        self.check_pause(container)
                if self.handle(0):
                    self.greet(self.listener.accept()[0])

    def take_events(self):
        with self.lock:
            self.handle(0)
            events, self.events = self.events, []
        return events

    def write(self):
        with self.lock:
            self.handle(0)
            for container in self.running.values():
                if not container.last_frozen:
                    self.record_write("write", container)

    def look(self, project):
        """By "service fact".  A task reports what it saw in its last run."""
        with self.lock:
            servers = {one.facts["env"]["SERVICE"]: one for one in self.running.values()}
        names = [s.name for s in project.services]
        views = {s.name: {**servers[s.name].look(), **servers[s.name].resolve(names)} if s.name in servers else
                 self.views.get(s.name, {}) for s in project.active}
        return {"%s %s" % (name, key): value for name, view in views.items() for key, value in view.items()}
