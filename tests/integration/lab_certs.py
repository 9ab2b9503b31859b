# SPDX-License-Identifier: Apache-2.0
"""Nodes that get certificates from pebble: raftd, proxyd and certd of each on a loopback address of its own, in a
network namespace without a way out.  Every name leads to one address, which gives connections to the nodes in turn."""
import http.client
import http.server
import json
import os
import signal
import socket
import ssl
import subprocess
import threading

import msgpack

from fwd_lab import Netns, sweep
from jacorpc import Raftd, Rpc
from lab_daemon import BUILD
from lab_raftds import led, wait

FRONT = "127.0.0.100"
COMPOSE = b"services: {web: {image: 'busybox:1'}}"


def rest(sock):
    data = b""
    while True:
        try:
            more = sock.recv(65536)
        except ConnectionResetError:
            more = b""
        if not more:
            return data
        data += more


class Front(threading.Thread):
    """The next node for each connection to port 80 and 443, whole exchanges of one request and one answer."""

    def __init__(self, lab, port):
        super().__init__(daemon=True)
        self.lab, self.port, self.turn = lab, port, 0
        with lab.entering, lab.net:
            self.sock = socket.create_server((FRONT, port))
        self.start()

    def run(self):
        while True:
            try:
                conn, _ = self.sock.accept()
            except OSError:
                return
            nodes = [n for n in self.lab.nodes if n.is_in_turn]
            self.turn += 1
            threading.Thread(target=self.pass_on, args=(conn, nodes[self.turn % len(nodes)]), daemon=True).start()

    def close(self):
        """Ends the thread first.  A signal would restart its accept() on whichever socket gets the descriptor next."""
        self.sock.shutdown(socket.SHUT_RDWR)
        self.join()
        self.sock.close()

    def pass_on(self, conn, node):
        try:
            back = self.lab.connect(node.ip, self.port)
        except OSError:
            conn.close()
            return
        threading.Thread(target=self.copy, args=(back, conn), daemon=True).start()
        self.copy(conn, back)

    @staticmethod
    def copy(a, b):
        try:
            while True:
                data = a.recv(65536)
                if not data:
                    break
                b.sendall(data)
            b.shutdown(socket.SHUT_WR)
        except OSError:
            pass


class Between(http.server.BaseHTTPRequestHandler):
    """Passes on to pebble; the server's `change` has the last word on what comes back, and may add headers."""

    def relay(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        context = ssl.create_default_context(cafile=self.server.lab.path("ca.crt"))
        back = http.client.HTTPSConnection("127.0.0.1", 14000, context=context)
        back.sock = context.wrap_socket(self.server.lab.connect("127.0.0.1", 14000), server_hostname="127.0.0.1")
        back.request(self.command, self.path, body, dict(self.headers))
        reply = back.getresponse()
        status, data, *more = self.server.change(self.path, reply.status, reply.read())
        back.close()
        self.send_response_only(status)
        for name, value in reply.getheaders() + [pair for headers in more for pair in headers.items()]:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(data)

    do_GET = do_HEAD = do_POST = relay

    def log_message(self, *args):
        pass


class Node:
    def __init__(self, lab, number):
        self.lab, self.name, self.ip = lab, "n%d" % number, "127.0.0.%d" % (number + 10)
        self.root = "%s/%s" % (lab.root, self.name)
        self.is_in_turn = True
        os.makedirs(self.root)
        self.configure()
        self.raftd = Raftd(self.root, enter=["nsenter", "--net=" + lab.net.path])
        self.raftd.start()
        self.daemons = {}

    def configure(self, **more):
        config = {"node_name": self.name, "cluster_addr": self.ip + ":7001", "listen_addr": self.ip + ":7000",
                  "unreachable_after": "2s", "acme_ca": self.lab.ca_url, "acme_ca_bundle": self.lab.path("ca.crt"),
                  "ingress": {"http_addr": self.ip + ":80", "https_addr": self.ip + ":443"}, **more}
        with open(self.root + "/jacod.yaml", "w") as f:
            json.dump({k: v for k, v in config.items() if v is not None}, f)

    def start(self, name):
        """proxyd or certd; names are resolved by the lab's server."""
        script = 'mount --bind "$1" /etc/resolv.conf && shift && exec "$@"'
        with open(self.root + "/%s.log" % name, "a") as log:
            self.daemons[name] = subprocess.Popen(
                ["nsenter", "--net=" + self.lab.net.path, "unshare", "-m", "sh", "-c", script, "sh",
                 self.lab.path("resolv.conf"), os.path.join(BUILD, "daemons", name, "jaco-" + name),
                 "--root", self.root, "--log-level", "debug"], stdout=log, stderr=log,
                env=self.lab.env)
        wait(lambda: self.is_up(name))

    def is_up(self, name):
        try:
            Rpc("%s/run/%s/%s.sock" % (self.root, name, name)).close()
        except OSError:
            return False
        return True

    def restart_certd(self, **more):
        self.kill("certd", signal.SIGTERM)
        self.configure(**more)
        self.start("certd")

    def kill(self, name, signo=signal.SIGKILL):
        self.daemons[name].send_signal(signo)
        return self.daemons.pop(name).wait(90)  # a look for leaks takes long on a busy machine

    def read(self, name):
        with open(os.path.join(self.root, name), "rb") as f:
            return f.read()

    def log(self, name):
        return self.read(name + ".log").decode()

    def call(self, method, role=None, **params):
        def ask():
            rpc = self.raftd.rpc(role)
            try:
                return rpc.call(method, **params)
            finally:
                rpc.close()
        return led(ask)

    def get(self, key, role="certd"):
        entry = self.call("kv.get", role=role, key=key).get("entry")
        return msgpack.unpackb(entry["value"]) if entry else None


class Lab:
    def __init__(self, root, n=3, pebble=None, env=None):
        sweep()
        self.env = env or dict(os.environ, ASAN_OPTIONS="detect_leaks=0")  # of proxyd and certd
        self.root, self.nodes, self.processes, self.servers = str(root), [], [], []
        self.ca_url = "https://127.0.0.1:14000/dir"
        self.net, self.entering = Netns("cert"), threading.Lock()  # a Netns keeps one way back
        with open(self.path("resolv.conf"), "w") as f:
            f.write("nameserver 127.0.0.1\n")
        self.make_cert("ca", "IP:127.0.0.1")
        self.run("pebble-challtestsrv", "-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv4", FRONT,
                 "-defaultIPv6", "", "-dns01", "127.0.0.1:53", "-management", "127.0.0.1:8055")
        self.start_pebble(**(pebble or {}))
        for number in range(1, n + 1):
            self.nodes.append(Node(self, number))
            if number == 1:
                self.nodes[0].call("cluster.init", name="test")
            else:
                token = self.nodes[0].call("node.issue_join_token")["token"]
                self.nodes[-1].call("node.join", token=token)
        # an odd number votes
        wait(lambda: sum(m["voter"] for m in self.nodes[0].call("cluster.status")["members"]) == (n - 1) | 1)
        for node in self.nodes:
            node.start("proxyd")
            node.start("certd")
        self.fronts = [Front(self, 80), Front(self, 443)]

    def path(self, name):
        return os.path.join(self.root, name)

    def make_cert(self, name, san):
        """Signed by itself: that of pebble's own HTTPS, which acme_ca_bundle makes trusted, and people's own."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", "2", "-subj", "/CN=lab", "-addext", "subjectAltName=" + san, "-keyout",
                        self.path(name + ".key"), "-out", self.path(name + ".crt")], check=True, capture_output=True)

    def count(self, text):
        """Lines of pebble's log."""
        with open(self.path("pebble.log")) as f:
            return sum(text in line for line in f)

    def run(self, *argv, **env):
        with open(self.path(argv[0] + ".log"), "a") as log:
            process = subprocess.Popen(["nsenter", "--net=" + self.net.path] + list(argv), stdout=log, stderr=log,
                                       env=dict(os.environ, **env))
        self.processes.append(process)
        return process

    def start_pebble(self, resolver="127.0.0.1:53", bound=None, **env):
        with open(self.path("pebble.json"), "w") as f:
            json.dump({"pebble": {
                "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
                "certificate": self.path("ca.crt"), "privateKey": self.path("ca.key"), "httpPort": 80,
                "tlsPort": 443, "externalAccountBindingRequired": bool(bound), "externalAccountMACKeys": bound or {},
                "certificateValidityPeriod": int(env.pop("seconds", 86400 * 90))}}, f)
        self.pebble = self.run("pebble", "-config", self.path("pebble.json"), "-dnsserver", resolver,
                               **{"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0",
                                  **env})
        wait(lambda: self.is_open(14000))

    def stand_between(self, change):
        """Nodes that are configured from now on reach pebble through @change(path, status, body)."""
        with self.entering, self.net:
            server = http.server.ThreadingHTTPServer(("127.0.0.1", 14002), Between)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.path("ca.crt"), self.path("ca.key"))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.lab, server.change, server.daemon_threads = self, change, True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.servers.append(server)
        self.ca_url = "https://127.0.0.1:14002/dir"

    def is_open(self, port):
        try:
            self.connect("127.0.0.1", port).close()
        except OSError:
            return False
        return True

    def connect(self, ip, port, source=""):
        with self.entering, self.net:
            sock = socket.socket()
        sock.settimeout(30)
        sock.bind((source, 0))
        sock.connect((ip, port))
        return sock

    def tls(self, ip, name, source=""):
        """A connection that names a host, and the certificate it got."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        return context.wrap_socket(self.connect(ip, 443, source), server_hostname=name)

    def serial(self, ip, name):
        """The served certificate's DER; None while there is none."""
        try:
            sock = self.tls(ip, name)
        except OSError:
            return None
        der = sock.getpeercert(True)
        sock.close()
        return der

    def ask(self, ip, name, path="/"):
        sock = self.connect(ip, 80)
        sock.sendall(b"GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n" % (path.encode(), name.encode()))
        return rest(sock).decode()

    def manage(self, path, **body):
        """Of pebble-challtestsrv."""
        sock = self.connect("127.0.0.1", 8055)
        data = json.dumps(body).encode()
        sock.sendall(b"POST /%s HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" %
                     (path.encode(), len(data), data))
        assert b" 200 " in rest(sock)

    def deploy(self, *domains, **more):
        jaco = {"deployment": "shop", "services": [{"name": "web"}],
                "routes": [{"domain": d, "service": "web", "port": 80, **more} for d in domains]}
        return self.nodes[0].call("deploy.apply", jaco=json.dumps(jaco).encode(), compose=COMPOSE)

    def wait_served(self, name, timeout=60, other_than=None):
        """Until every node serves a certificate for @name, and the same."""
        def served():
            got = {self.serial(n.ip, name) for n in self.nodes if "proxyd" in n.daemons}
            return len(got) == 1 and None not in got and got != {other_than} and got.pop()
        try:
            return wait(served, timeout)
        except AssertionError:
            raise AssertionError("no certificate for %s:\n%s" % (name, "\n".join(
                n.log("certd")[-3000:] for n in self.nodes if "certd" in n.daemons)))

    def certs(self):
        return {row["domain"]: row for row in self.nodes[0].call("cert.list").get("items", [])}

    def close(self):
        for front in getattr(self, "fronts", ()):
            front.close()
        for server in self.servers:
            server.shutdown()
            server.server_close()
        ends = []
        for node in self.nodes:
            ends += [(node.kill(name, signal.SIGTERM), node.log(name)) for name in list(node.daemons)]
            if node.raftd.process and node.raftd.process.poll() is None:
                node.raftd.kill()
        for process in self.processes:
            process.kill()
            process.wait()
        self.net.close()
        wrong = [end for end in ends if end[0]]
        assert not wrong, wrong
