# SPDX-License-Identifier: Apache-2.0
"""An administrator who follows the pages of tasks, from a Debian machine that has JACO's package."""
import contextlib
import re
import subprocess

import apps_images
import tutorial_page
from apps_layers import Layer, build_image
from lab import sh, wait_for
from lab_machine import Place, package
from lab_provider import Provider
from lab_world import NETWORK, World, each
from tutorial_reader import PATIENCE_S, boot_desk, follow, log_in, personalize, save, wait_for_alert

PROJECT, DOMAIN = "/root/shop", personalize("shop.example.com")
BUSYBOX = Layer("trixie", script="""cp "$(command -v busybox)" usr/bin/
    for tool in sh cat sleep wget; do ln -s busybox usr/bin/$tool; done""")
# Like Cloudflare in its mode "Full (strict)", it has a certificate of its own and verifies that of the nodes.
CDN = """daemon off; master_process off; pid cdn.pid; error_log stderr;
events {}
http {
  access_log cdn.log; client_body_temp_path body; proxy_temp_path proxy;
  proxy_set_header Host $host; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
  proxy_set_header X-Forwarded-Proto $scheme;
  server {
    listen 80;
    location /.well-known/acme-challenge/ { proxy_pass http://%(node)s; }
    location / { return 301 https://$host$request_uri; }
  }
  server {
    listen 443 ssl; ssl_certificate cdn.crt; ssl_certificate_key cdn.key;
    proxy_ssl_server_name on; proxy_ssl_name $host; proxy_ssl_verify on; proxy_ssl_verify_depth 3;
    proxy_ssl_trusted_certificate bundle;
    location / { proxy_pass https://%(node)s; }
  }
}
"""


def build_shop(version):
    """Only version 3 uses the database, so only it has PostgreSQL's programs."""
    below = BUSYBOX if version < 3 else Layer(apps_images.POSTGRES, script='cp "$(command -v busybox)" usr/bin/')
    top = Layer(below, files={"/app": "../tutorial/shop"})
    return str(build_image(*apps_images.image(top, ["./serve"], env={"VERSION": version}, WorkingDir="/app")))


class Admin:
    """`servers` has the running ones by name.  `files` has the project's files, and `kept` those of later tasks."""

    def __init__(self, stack):
        self.stack, self.world = stack, stack.enter_context(contextlib.closing(World()))
        self.provider = Provider(self.world, personalize(".example.com")[1:])
        self.files, self.kept, self.warnings, self.is_lost = {}, {}, [], False
        images = {"acme/shop:%d" % version: build_shop(version) for version in (1, 2, 3)}
        images |= {name: apps_images.build(name) for name in ("postgres:17", "restic/restic:0.18.1")}
        each(lambda name: self.world.publish(name, images[name]), images)
        self.servers = {server.name: server for server in self.world.rent(3)}
        self.desk = boot_desk(self.world)
        self.desk.run("mkdir %s /root/wiki; cat >/tmp/jaco.deb; apt-get install -y /tmp/jaco.deb" % PROJECT,
                      package(self.world.dir + "/release", "1.0+1"))
        self.window = log_in(stack, self.desk, PROJECT)
        self.point(DOMAIN)

    def point(self, domain):
        self.world.point(personalize(domain), list(self.servers.values()))

    def write(self, name, text):
        self.files[name] = text
        save(self.desk, PROJECT + "/" + name, text)

    def keep_files(self):
        self.kept = dict(self.files)

    def reset_files(self):
        for name, text in self.kept.items():
            self.write(name, text)

    def do(self, command):
        """A command that is not in the page."""
        return follow(self.window, command, may_warn=True)

    def get(self, line):
        return next(iter(self.servers.values())).get(line)

    def find_node(self, service):
        return self.get("get replicas " + service)[0]["node"]

    def query(self, sql, deployment="shop"):
        return self.do("jaco exec -T %s/db -- psql -U shop -Atc \"%s\"" % (deployment, sql))

    def wait_for_page(self, path, text):
        wait_for(text, lambda: self.desk.run("curl -sSfLm5 http://%s%s" % (DOMAIN, path)).strip() == text, PATIENCE_S)

    def wait_until_well(self):
        wait_for("a cluster without faults", lambda: self.get("status --exit-code"), PATIENCE_S)

    def follow(self, steps, replacements=None):
        """Returns the output of each command.  @replacements has the names and times of this run."""
        outputs = []
        for step in steps:
            if step.kind == "command":
                outputs.append(self.type(step, replacements or {}))
            elif step.kind in ("file", "add"):
                for name in step.subject.split():
                    self.write(name, tutorial_page.edit(self.files.get(name), step))
            elif step.kind == "dns":
                is_printed = tutorial_page.PROMPT.fullmatch(step.lines[0])
                self.provider.enter(personalize((outputs[-1] if is_printed else "\n".join(step.lines)) + "\n"))
            elif step.kind == "alert":
                wait_for_alert(self.world, step.lines)
            else:
                getattr(self, step.subject)()
        return outputs

    def type(self, step, replacements):
        command = step.subject
        for shown, real in replacements.items():
            command = re.sub(r"\b%s\b" % re.escape(shown), real, command)
        with contextlib.ExitStack() as stack:
            window = self.window if step.prompt == "$" else log_in(stack, self.servers[step.prompt[:-1]])
            output = follow(window, command, step.lines, step.may_wait, may_warn=not step.may_wait)
        if command.startswith("jaco backup setup"):
            self.world.speed_up_backups()
        self.warnings += tutorial_page.compare(step.lines, output, step.may_warn)
        return output

    def start_cdn(self):
        world, cdn = self.world, Place(self.world.wire, "cdn", NETWORK + "200")
        self.stack.callback(cdn.close)
        world.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                  "-subj", "/CN=CDN", "-keyout", "cdn.key", "-out", "cdn.crt", "-CA", "root.crt", "-CAkey", "root.key",
                  "-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=DNS:" + DOMAIN)
        world.write("cdn.conf", CDN % {"node": self.servers["n2"].address})
        nginx = subprocess.Popen(["nsenter", "--net=/run/netns/" + cdn.ns, "/usr/sbin/nginx", "-e", "stderr",
                                  "-p", world.dir, "-c", "cdn.conf"], stdin=subprocess.DEVNULL)
        self.stack.callback(nginx.wait)
        self.stack.callback(nginx.kill)
        world.point(DOMAIN, [cdn])

    def destroy(self, name):
        """The server is lost with its disks."""
        server = self.servers.pop(name)
        server.power_cut()
        sh("ip", "-n", self.world.wire.ns, "link", "del", name)
        self.world.servers.remove(server)
        server.close()

    def rent(self, name, host):
        self.servers[name] = self.world.boot(name, NETWORK + str(host))
