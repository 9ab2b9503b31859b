# SPDX-License-Identifier: Apache-2.0
"""The internet around rented servers, in namespaces that have no route to the real one.

It has DNS, Let's Encrypt, Docker Hub, backup storage and a chat that receives alerts, each under its usual name.  So
JACO runs with its defaults.  A machine gets only what a provider's image has: a resolver, trusted authorities, and
the user's SSH key.

    with contextlib.closing(World()) as world:
        world.publish("postgres:17", directory)         an image in OCI layout
        servers = world.rent(3)                         booted, without JACO
        world.point("shop.example.com", servers)
        world.laptop.must("server", "add", ...)
"""
import concurrent.futures
import contextlib
import gzip
import hashlib
import io
import json
import os
import signal
import subprocess
import tarfile
import tempfile

from lab import sh, wait_for
from lab_backup import lower_key_cost
from lab_cluster import Wire
from lab_machine import Laptop, Place
from lab_server import Server

# JACO knows that no authority can reach an address from the documentation.  This retired range belongs to nobody.
NETWORK = "192.88.99."
GATEWAY, FIRST_SERVER, LAPTOP = NETWORK + "1", 10, NETWORK + "100"
ACME, ACME_STAGING = "acme-v02.api.letsencrypt.org", "acme-staging-v02.api.letsencrypt.org"
REGISTRY, STORAGE, CHAT = "registry-1.docker.io", "backups.example.net", "chat.example.net"
STORAGE_USER, STORAGE_PASSWORD = "me", "secret"
REPOSITORY = "rest:https://%s:%s@%s/" % (STORAGE_USER, STORAGE_PASSWORD, STORAGE)
PORTS = {ACME: 14000, ACME_STAGING: 14001, REGISTRY: 5000, STORAGE: 8000, CHAT: 8001}     # behind nginx
MANAGEMENT = 1000       # added to the port of an authority
BUNDLE = "etc/ssl/certs/ca-certificates.crt"

UNBOUND = """server:
  interface: %s
  access-control: 0.0.0.0/0 allow
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  module-config: iterator
  local-zone: "." static
  local-data: ". 1 SOA ns. admin. 1 1 1 1 1"
"""
NGINX = """daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
  access_log off; client_max_body_size 0; client_body_temp_path body; proxy_temp_path proxy;
  ssl_certificate site.crt; ssl_certificate_key site.key;
  proxy_buffering off; proxy_http_version 1.1; proxy_set_header Host $host; proxy_set_header X-Forwarded-Proto https;
  log_format alert escape=none $request_body;
  server { listen 127.0.0.1:%d; return 204; }
%s}
"""
SITE = """  server {
    listen 443 ssl; server_name %(name)s; access_log %(log)s;
    location = /directory { proxy_pass %(upstream)s/dir; }
    location / { proxy_pass %(upstream)s; }
  }
"""


def each(function, items):
    with concurrent.futures.ThreadPoolExecutor(max(1, len(items))) as pool:
        return list(pool.map(function, items))


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class OnlineLaptop(Laptop):
    """Its programs use the world's DNS and trust its authorities."""

    def __init__(self, world, name, address):
        super().__init__(world.wire, address, name)
        sh("ip", "-n", self.ns, "route", "add", "default", "via", GATEWAY)
        self.world = world

    def enter(self, *argv):
        script = 'mount --bind $0/resolv.conf /etc/resolv.conf && mount --bind $0/bundle /%s && exec "$@"' % BUNDLE
        return ["unshare", "--mount", "sh", "-c", script, self.world.dir] + super().enter(*argv)


class World:
    def __init__(self):
        self.servers, self.records = [], {name: [GATEWAY] for name in PORTS}
        self.dns_settings = ""      # more lines of unbound.conf
        with contextlib.ExitStack() as self.stack:
            self.wire = self.stack.enter_context(contextlib.closing(Wire()))
            self.place = self.stack.enter_context(contextlib.closing(Place(self.wire, "world", GATEWAY)))
            self.dir = self.place.dir
            self.run("sysctl", "-qw", "net.ipv4.ip_forward=1")      # so that other addresses fail at once
            self.start_services()
            self.laptop = self.add_laptop("laptop", LAPTOP)
            self.stack.callback(lambda: each(Server.close, self.servers))
            self.stack = self.stack.pop_all()

    def close(self):
        self.stack.close()

    def add_laptop(self, name, address=NETWORK + "102"):
        """The servers accept only the SSH key of the first one."""
        return self.stack.enter_context(contextlib.closing(OnlineLaptop(self, name, address)))

    def write(self, name, text):
        with open(os.path.join(self.dir, name), "w") as f:
            f.write(text)

    def read(self, name):
        with open(os.path.join(self.dir, name)) as f:
            return f.read()

    def run(self, *argv, data=b""):
        return subprocess.run(["nsenter", "--net=/run/netns/" + self.place.ns, *argv], cwd=self.dir, input=data,
                              capture_output=True, check=True).stdout.decode()

    def start(self, *argv, **env):
        with open(self.dir + "/log", "a") as log:
            process = subprocess.Popen(["nsenter", "--net=/run/netns/" + self.place.ns, *argv], cwd=self.dir,
                                       env=dict(PATH=os.environ["PATH"] + ":/usr/sbin", HOME=self.dir, **env),
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    # --- services ---

    def start_services(self):
        self.make_certificates()
        self.write("resolv.conf", "nameserver %s\n" % GATEWAY)
        self.write_zone()
        self.dns = self.start("unbound", "-d", "-c", self.dir + "/unbound.conf")
        for name in ACME, ACME_STAGING:
            self.start_authority(name)
        self.write("registry.yaml", json.dumps({
            "version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}},
            "storage": {"filesystem": {"rootdirectory": self.dir + "/registry"}},
            "http": {"addr": "127.0.0.1:%d" % PORTS[REGISTRY]}}))
        self.start("docker-registry", "serve", self.dir + "/registry.yaml")
        os.mkdir(self.dir + "/storage")
        self.start("rclone", "serve", "restic", "--addr", "127.0.0.1:%d" % PORTS[STORAGE], "--cache-objects=false",
                   "--user", STORAGE_USER, "--pass", STORAGE_PASSWORD, self.dir + "/storage")
        self.write("nginx.conf", NGINX % (PORTS[CHAT], "".join(
            SITE % {"name": name, "log": "alerts alert" if name == CHAT else "off",
                    "upstream": "%s://127.0.0.1:%d" % ("https" if name in (ACME, ACME_STAGING) else "http", port)}
            for name, port in PORTS.items())))
        self.start("nginx", "-e", "stderr", "-p", self.dir, "-c", "nginx.conf")
        for name in PORTS:
            wait_for(name, lambda: self.run("curl", "-so/dev/null", "-w%{http_code}", "--cacert", "root.crt",
                                            "--resolve", "%s:443:%s" % (name, GATEWAY), "https://" + name) != "502")
        # Nobody trusts the staging authority.
        self.write("bundle", self.read("root.crt") + wait_for("the authority's root", lambda: self.run(
            "curl", "-skf", "https://127.0.0.1:%d/roots/0" % (PORTS[ACME] + MANAGEMENT))))

    def make_certificates(self):
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        self.run(*new, "-subj", "/CN=root of the test", "-keyout", "root.key", "-out", "root.crt")
        self.run(*new, "-subj", "/CN=site", "-keyout", "site.key", "-out", "site.crt", "-CA", "root.crt",
                 "-CAkey", "root.key", "-addext", "basicConstraints=CA:FALSE",
                 "-addext", "subjectAltName=" + ",".join("DNS:" + name for name in PORTS))

    def start_authority(self, name):
        """It validates each domain over DNS and port 80."""
        self.write(name, json.dumps({"pebble": {
            "listenAddress": "127.0.0.1:%d" % PORTS[name], "certificate": "site.crt", "privateKey": "site.key",
            "managementListenAddress": "127.0.0.1:%d" % (PORTS[name] + MANAGEMENT), "httpPort": 80, "tlsPort": 443}}))
        self.start("pebble", "-config", os.path.join(self.dir, name), "-dnsserver", GATEWAY + ":53",
                   PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="0")

    def alerts(self):
        """The documents that were posted to the chat."""
        return [json.loads(line) for line in self.read("alerts").splitlines() if line]

    def speed_up_backups(self):
        """Call this right after `jaco backup setup`."""
        self.write("recovery", self.servers[0].run("jaco backup key /run/keys >&2 && cat /run/keys && rm /run/keys"))
        lower_key_cost(self.dir + "/storage", self.dir + "/recovery")

    # --- DNS ---

    def write_zone(self):
        self.write("unbound.conf", UNBOUND % GATEWAY + self.dns_settings + "".join(
            '  local-data: "%s. 1 A %s"\n' % (name, address)
            for name, addresses in self.records.items() for address in addresses))

    def point(self, domain, servers):
        """Sets the A records of @domain."""
        self.records[domain] = [server.address for server in servers]
        self.write_zone()
        self.dns.send_signal(signal.SIGHUP)
        wait_for("the records of " + domain,
                 lambda: set(self.run("dig", "+short", "@" + GATEWAY, domain).split()) == set(self.records[domain]))

    # --- the registry ---

    def upload(self, repository, data):
        url = self.run("curl", "-sSf", "-XPOST", "-w%header{location}",
                       "http://127.0.0.1:%d/v2/%s/blobs/uploads/" % (PORTS[REGISTRY], repository))
        self.run("curl", "-sSf", "-T-", "%s&digest=%s" % (url, digest_of(data)), data=data)
        return {"digest": digest_of(data), "size": len(data)}

    def link_blob(self, repository, digest, path):
        """Adds the file @path to the registry's storage.  An upload would copy and hash it."""
        top, name = self.dir + "/registry/docker/registry/v2", digest.removeprefix("sha256:")
        blob = "%s/blobs/sha256/%s/%s" % (top, name[:2], name)
        layer = "%s/repositories/%s/_layers/sha256/%s" % (top, repository, name)
        for directory in blob, layer:
            os.makedirs(directory, exist_ok=True)
        with contextlib.suppress(FileExistsError):
            os.symlink(path, blob + "/data")
        with tempfile.NamedTemporaryFile("w", dir=layer, delete=False) as link:     # other threads may read it
            link.write(digest)
        os.rename(link.name, layer + "/link")

    def make_trust_layer(self):
        archive, bundle = io.BytesIO(), self.read("bundle").encode()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            member = tarfile.TarInfo(BUNDLE)
            member.size = len(bundle)
            tar.addfile(member, io.BytesIO(bundle))
        return archive.getvalue()

    def publish(self, name, directory):
        """Pushes the image in the OCI layout @directory.  Like real images, it then trusts the world's authorities."""
        def find_blob(descriptor):
            return "%s/blobs/%s" % (os.path.abspath(directory), descriptor["digest"].replace(":", "/"))

        def read_blob(descriptor):
            with open(find_blob(descriptor), "rb") as f:
                return f.read()
        repository, tag = (name if "/" in name else "library/" + name).split(":")
        with open(directory + "/index.json") as f:
            manifest = json.loads(read_blob(json.load(f)["manifests"][0]))
        for layer in manifest["layers"]:
            self.link_blob(repository, layer["digest"], find_blob(layer))
        config, trust = json.loads(read_blob(manifest["config"])), self.make_trust_layer()
        config["rootfs"]["diff_ids"].append(digest_of(trust))
        config.pop("history", None)
        manifest["layers"].append(dict(self.upload(repository, gzip.compress(trust, mtime=0)),
                                       mediaType="application/vnd.oci.image.layer.v1.tar+gzip"))
        manifest["config"].update(self.upload(repository, json.dumps(config).encode()))
        self.run("curl", "-sSf", "-T-", "-HContent-Type: application/vnd.oci.image.manifest.v1+json",
                 "http://127.0.0.1:%d/v2/%s/manifests/%s" % (PORTS[REGISTRY], repository, tag),
                 data=json.dumps(manifest).encode())

    # --- servers ---

    def boot(self, name, address):
        server = Server(self.wire, name, address, self.laptop.key, GATEWAY)
        self.servers.append(server)
        for source, path in ("resolv.conf", "etc/resolv.conf"), ("bundle", BUNDLE):
            sh("install", "-D", "-m644", os.path.join(self.dir, source), "%s/upper/%s" % (server.disk, path))
        server.power_on()
        return server

    def rent(self, count):
        """Boots new servers: n1 at NETWORK.10, n2 at NETWORK.11, and so on."""
        known = len(self.servers)
        new = each(lambda n: self.boot("n%d" % (n + 1), NETWORK + str(FIRST_SERVER + n)), range(known, known + count))
        self.servers[known:] = new      # in the order of their names
        return new
