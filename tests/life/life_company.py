# SPDX-License-Identifier: Apache-2.0
"""A small company: servers installed from the package, a laptop, backup storage, and what its administrator knows.

Setting it up takes a minute or two, so the disks are then saved, and each life boots from that copy."""
import concurrent.futures
import contextlib
import dataclasses
import glob
import itertools
import json
import math
import os
import re
import shlex
import subprocess
import time

import life_shop
from lab import Refused, sh, wait_for
from lab_backup import lower_key_cost
from lab_cluster import Wire
from lab_machine import Laptop, make_key, package, repackage, sign
from life_clients import Clients, is_good, summarize
from life_ledger import Ledger
from life_server import Server

NETWORK = "10.96.0."
STORAGE = NETWORK + "100:8000"
FIRST_SERVERS, MOST_SERVERS = 3, 5
SEED_ROWS = 3000
FIRST_HABITS = frozenset({"protect"})
NAME = r"w\d{6}w"


@dataclasses.dataclass
class Hit:
    """A fault on a server.  It counts until the cluster has recovered."""
    server: str
    start: float
    end: float = math.inf
    is_loss: bool = False   # the server is gone without a handover


def each(function, items):
    with concurrent.futures.ThreadPoolExecutor(max(1, len(items))) as pool:
        return list(pool.map(function, items))


class Company:
    image_script = life_shop.HERE + "/app/image"

    def __init__(self, deb=None, say=lambda line, output="": print(line, output)):
        """@deb: the package to install; by default one of the build JACO_BUILD."""
        self.say = say
        self.servers, self.founders, self.clients = [], [], None
        self.away, self.server_numbers = set(), itertools.count(1)
        with contextlib.ExitStack() as stack:
            self.wire = stack.enter_context(contextlib.closing(Wire()))
            self.laptop = stack.enter_context(contextlib.closing(Laptop(self.wire, NETWORK + "100")))
            self.home, self.saved = self.laptop.dir + "/home", self.laptop.dir + "/saved"
            stack.callback(lambda: each(Server.close, self.founders))
            stack.callback(self.end_life)
            self.install_laptop(deb)
            self.start_storage(stack)
            self.found()
            self.stack = stack.pop_all()

    def close(self):
        self.stack.close()

    # --- the laptop ---

    def install_laptop(self, deb):
        self.dist = self.laptop.dir + "/dist"
        os.mkdir(self.dist)
        if deb:
            sh("cp", deb, self.dist)
        else:
            package(self.dist, "1.0+1")
        self.deb, = glob.glob(self.dist + "/*.deb")
        sh("dpkg-deb", "-R", self.deb, self.laptop.dir + "/package")
        os.symlink(self.laptop.dir + "/package/usr/bin/jaco", self.laptop.dir + "/bin/jaco")
        os.makedirs(self.home + "/storage")
        os.mkdir(self.saved)

    def start_storage(self, stack):
        storage = subprocess.Popen(self.laptop.enter("rclone", "serve", "restic", "--addr", STORAGE,
                                                     "--cache-objects=false", self.home + "/storage"),
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        stack.callback(storage.wait)
        stack.callback(storage.kill)

    def typed(self, line):
        """The arguments that run a shell command on the laptop."""
        return self.laptop.enter("HOME=" + self.home, "sh", "-c", "exec " + line)

    def do(self, line, cwd=None):
        """For setting up: a command of jaco that must succeed."""
        r = subprocess.run(self.typed("jaco " + line), cwd=cwd or self.home, stdin=subprocess.DEVNULL,
                           capture_output=True, text=True, timeout=400)
        if r.returncode != 0:
            raise Refused("jaco %s: %d\n%s%s" % (line, r.returncode, r.stdout, r.stderr))
        return r.stdout

    def next_package(self):
        """The same programs under a higher version, signed with ~/release.key.  New servers get it too."""
        if not os.path.exists(self.home + "/release.key"):
            make_key(self.home + "/release")
        self.upgrades += 1
        self.packages, version = "%s/dist%d" % (self.home, self.upgrades), "1.0+%d" % (1 + self.upgrades)
        deb = repackage(self.deb, self.packages, version)
        sign(self.packages, self.home + "/release")
        return deb, version

    # --- servers ---

    def rent(self, count=1):
        """New servers that have the image, and no JACO yet."""
        new = [Server(self.wire, next(self.server_numbers), NETWORK, self.laptop.key) for _ in range(count)]
        self.away.update(new)
        self.servers += new
        each(lambda server: (server.power_on(), server.prepare()), new)
        archive = self.laptop.dir + "/image.tar"
        if not os.path.exists(archive):
            life_shop.make_image(new[0], archive, self.image_script)
        each(lambda server: server.run("docker image inspect %s || docker load" % life_shop.IMAGE, archive), new)
        each(Server.flush, new)
        return new

    def discard(self, server):
        self.servers.remove(server)
        self.away.discard(server)
        if server in self.founders:     # the next life boots it again
            server.power_cut()
        else:
            server.close()

    def connected(self):
        """The servers that are members and have no fault at the moment."""
        return [server for server in list(self.servers) if server not in self.away]

    def get(self, line):
        return self.connected()[0].get(line)

    def server_of(self, service):
        node = wait_for("a replica of " + service, lambda: self.get("get replicas " + service)[0]["node"], 60)
        return next(server for server in self.servers if server.name == node)

    def nodes(self):
        return {row["host"]: row for row in wait_for("the nodes", lambda: self.get("get nodes"), 60)}

    def uncordoned(self):
        nodes = self.nodes()
        return [server for server in self.connected()
                if nodes.get(server.name, {}).get("state") not in ("cordoned", "draining", "drain_timeout")]

    def leader(self):
        name = wait_for("a leader", lambda: self.get("cluster status")["leader"], 60)
        return next(server for server in self.servers if server.name == name)

    # --- the shop ---

    def write_release(self, *faults):
        """(name, directory) of a new release with the application's habits and these faults."""
        name = "r%d" % next(self.release_numbers)
        self.traits[name] = self.habits | set(faults)
        return name, life_shop.write_shop("%s/%s" % (self.home, name), name, self.traits[name])

    def read(self, part):
        """The names of all orders (db) or files (uploads), as customers see them."""
        if part == "db":
            return set(self.clients.fetch(life_shop.SHOP, "/cgi-bin/list?orders").split())
        files = [row for row in json.loads(self.clients.fetch(life_shop.SHOP, "/uploads/"))
                 if re.fullmatch(NAME, row["name"]) and row["size"] == len(row["name"])]
        sample = [row["name"] for row in files[:1] + files[len(files) // 2:][:1] + files[-1:]]
        damaged = {name for name in sample if self.clients.fetch(life_shop.SHOP, "/uploads/" + name) != name}
        return {row["name"] for row in files} - damaged

    def serving(self):
        """The (release, secret) of the web replicas that answer now."""
        answers = self.clients.sample(["db"], 20)
        if not all(map(is_good, answers)):
            raise ValueError(summarize(answers))
        return {tuple(answer.body.split()[:2]) for answer in answers}

    # --- lives ---

    def found(self):
        self.founders = self.rent(FIRST_SERVERS)
        self.do("server add --package %s %s" % (self.dist, " ".join(server.target for server in self.founders)))
        self.away.clear()
        self.say("servers are installed")
        self.do("backup setup rest:http://%s/ --recovery recovery" % STORAGE)
        lower_key_cost(self.home + "/storage", self.home + "/recovery")
        self.do("apply --no-wait", life_shop.write_site(self.home + "/blog", "blog", "blog"))
        self.do("cert import " + life_shop.write_certificate(self.home, life_shop.MAIL))
        self.do("apply --wait", life_shop.write_shop(self.home + "/r0", "r0", FIRST_HABITS))
        rows = "insert into orders select 'w' || lpad(n::text, 6, '0') || 'w' from generate_series(1, %d) n" % SEED_ROWS
        self.do("exec shop/db -- psql -qc " + shlex.quote(life_shop.SCHEMA + "; " + rows))
        self.do("exec shop/files -- sh -c 'printf w000001w >/srv/uploads/w000001w'")
        self.do("backup run shop")
        self.do("backup drill shop")  # or it would follow by itself, during a random step
        self.do("apply --wait", life_shop.write_shop(self.home + "/r1", "r1", FIRST_HABITS))
        self.say("the shop is deployed")
        each(Server.power_cut, self.founders)
        each(lambda server: server.save("%s/%s" % (self.saved, server.name)), self.founders)
        sh("cp", "-a", self.home, self.saved)

    def end_life(self):
        if self.clients:
            self.clients.stop()
        self.clients = None
        self.wire.mend()
        each(Server.close, [server for server in self.servers if server not in self.founders])
        each(Server.power_cut, self.founders)
        self.servers = []
        self.laptop.disconnect()

    def begin_life(self):
        """Boots the servers from the saved disks."""
        self.end_life()
        sh("find", self.home, "-mindepth", "1", "-delete")
        sh("cp", "-a", self.saved + "/home/.", self.home)
        each(lambda server: (server.load("%s/%s" % (self.saved, server.name)), server.power_on()), self.founders)
        self.servers, self.server_numbers = list(self.founders), itertools.count(FIRST_SERVERS + 1)
        self.away = set()           # servers that are cut off, off, or not members
        self.hits = [Hit(server.name, time.monotonic()) for server in self.servers]
        self.packages, self.upgrades = self.dist, 0
        self.habits, self.release_numbers = set(FIRST_HABITS), itertools.count(2)
        self.was_rolled_back_in_trouble = False
        self.traits = {"r0": FIRST_HABITS, "r1": FIRST_HABITS}    # of each release
        self.checkout = self.home + "/r1"       # the last good files of the shop
        self.stopped = False
        self.backups = {"db": [], "uploads": []}    # ids of this life, oldest first
        self.backup_contents = {}
        self.ledgers = {"db": Ledger("w%06dw" % n for n in range(1, SEED_ROWS + 1)), "uploads": Ledger(["w000001w"])}
        self.clients = Clients(self.laptop.ns, self.connected, self.ledgers)
