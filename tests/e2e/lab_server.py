# SPDX-License-Identifier: Apache-2.0
"""A machine with a power switch: a reboot keeps all its files, and a power cut only what was flushed."""
import json
import subprocess
import tempfile

from lab import WAIT_S, Refused, sh, wait_for
from lab_disk import remount
from lab_machine import Machine, plug_address

REPORT = """for command in status explain 'cluster status' 'get replicas' 'volume list'; do
    timeout 5 jaco $command
done
docker ps -a
for name in $(docker ps -a --format '{{.Names}}'); do echo == $name; docker logs -tn 60 $name; done"""


class Server(Machine):
    def __init__(self, wire, name, address, key, gateway=None):
        super().__init__(wire, name, address, key)
        self.wire, self.gateway = wire, gateway
        self.target = "root@" + self.address
        self.mac = "02:00:00:00:00:%02x" % int(address.rpartition(".")[2])

    # --- power ---

    def power_on(self):
        """With a new network namespace: no rule, route or bridge outlives a power cut."""
        subprocess.run(["ip", "-n", self.wire.ns, "link", "del", self.name], capture_output=True)
        sh("ip", "netns", "del", self.ns)
        sh("ip", "netns", "add", self.ns)
        self.wire.plug(self.ns, self.name)
        sh("ip", "-n", self.ns, "link", "set", "lo", "up")
        sh("ip", "-n", self.ns, "link", "set", "eth0", "address", self.mac, "up")
        plug_address(self.ns, self.address)
        if self.gateway:
            sh("ip", "-n", self.ns, "route", "add", "default", "via", self.gateway)
        self.boot()

    def power_cut(self):
        if not self.process:
            return
        self.wire.switch_port(self.name, "down")     # no peer sees a connection close
        self.halt()
        remount(self.disks)

    def reboot(self):
        """As `systemctl reboot` does it: systemd stops every unit first."""
        subprocess.run(self.enter("systemctl", "reboot"), capture_output=True)     # the shutdown may kill it
        self.process.wait(2 * WAIT_S)
        self.power_cut()
        self.power_on()

    # --- observation ---

    def ask(self, line):
        """(exit status, document) of a command that only reads, typed on this server."""
        try:
            r = subprocess.run(self.enter("timeout", "40", "jaco", *line.split(), "-o", "json"),
                               stdin=subprocess.DEVNULL, capture_output=True, text=True)
            return r.returncode, json.loads(r.stdout)
        except (ValueError, AttributeError, IndexError, OSError) as e:   # no answer, or no power
            raise Refused("jaco %s on %s: %s" % (line, self.name, r.stderr.strip() or "no answer"
                                                 if isinstance(e, json.JSONDecodeError) else "it is off")) from e

    def get(self, line):
        status, document = self.ask(line)
        if status != 0:
            raise Refused("jaco %s on %s: exit status %d" % (line, self.name, status))
        return document

    def containers(self, *filters):
        """Names of the running ones."""
        return self.run("docker ps --format '{{.Names}}' " + " ".join("-f " + f for f in filters)).split()

    def wait_for_jaco(self):
        wait_for("JACO on " + self.name, lambda: self.get("cluster status"))


def save_logs(servers):
    """Their journals, their status and the logs of their containers, in a directory that stays."""
    directory = tempfile.mkdtemp(prefix="jaco-server-logs-")
    for server in servers:
        with open("%s/%s" % (directory, server.name), "w") as f:
            journal = ["journalctl", "-o", "short-precise"]
            subprocess.run(server.enter(*journal) if server.process else
                           journal + ["-D", server.disk + "/var/log/journal"], stdout=f, stderr=f)
            if server.process:
                subprocess.run(server.enter("timeout", "60", "sh", "-c", REPORT), stdout=f, stderr=f)
    return directory
