# SPDX-License-Identifier: Apache-2.0
"""No spelling of a path gets a protected file from real servers behind jaco-proxyd.

JACO_PATHS_SEED chooses other spellings, and JACO_PATHS sets their number for each file."""
import contextlib
import os
import pathlib
import random
import socket
import subprocess
import tempfile

import pytest
from lab_http2 import asked
from lab_proxy import LIMIT, Peer, lab  # noqa: F401
from ports import free_port
from test_proxy_forward_auth import SESSION, decide, request
from test_proxy_http2 import HASH, h2  # noqa: F401
from waiting import wait_for

SEED = int(os.environ.get("JACO_PATHS_SEED", 1))
COUNT = int(os.environ.get("JACO_PATHS", 300))
TOMCAT, APACHE = "/usr/share/tomcat10", "/usr/sbin/apache2"
SERVERS = ["nginx", "tomcat", "apache", "nginx-tomcat"]
FILES = {"admin/users.txt": "private", "secret.txt": "secret", "public/a.txt": "open", "public/x/a.txt": "open"}
CONFIGS = {
    # The second server decodes a path before Tomcat decodes it again.
    "nginx.conf": """daemon off; master_process off; pid {dir}/nginx.pid; events {{}}
        http {{ access_log off; keepalive_requests 1000000;
          server {{ listen 127.0.0.1:{nginx}; root {dir}/ROOT; }}
          server {{ listen 127.0.0.1:{nginx-tomcat}; location / {{ proxy_pass http://127.0.0.1:{tomcat}$uri; }} }}
        }}""",
    "conf/server.xml": """<Server port="-1"><Service name="s">
        <Connector address="127.0.0.1" port="{tomcat}" encodedSolidusHandling="decode" allowBackslash="true"/>
        <Engine name="e" defaultHost="h"><Host name="h" appBase="none"><Context path="" docBase="{dir}/ROOT"/></Host>
        </Engine></Service></Server>""",
    "conf/web.xml": """<web-app metadata-complete="true"><absolute-ordering/><servlet><servlet-name>d</servlet-name>
        <servlet-class>org.apache.catalina.servlets.DefaultServlet</servlet-class></servlet>
        <servlet-mapping><servlet-name>d</servlet-name><url-pattern>/</url-pattern></servlet-mapping></web-app>""",
    # It ignores case, like a server on a file system that does.
    "apache.conf": """ServerName a.test
        LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
        LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
        LoadModule rewrite_module /usr/lib/apache2/modules/mod_rewrite.so
        Listen 127.0.0.1:{apache}
        User nobody
        Group nogroup
        PidFile {dir}/apache.pid
        ErrorLog {dir}/apache.log
        DocumentRoot {dir}/ROOT
        AllowEncodedSlashes On
        RewriteEngine On
        RewriteMap lower int:tolower
        RewriteRule ^(.*)$ {dir}/ROOT${{lower:$1}}""",
}
GUARDS = {"allow": ["192.0.2.0/24"], "basic_auth": [{"user": "ada", "password_hash": HASH}],
          "forward_auth": {"service": "login", "path": "/"}}
# The file to protect, and the routes as (path, is protected, strip_path).
LAYOUTS = {"closed-path": ("/admin/users.txt", [("/", False, False), ("/admin", True, False)]),
           "closed-root": ("/secret.txt", [("/", True, False), ("/public", False, False)]),
           "stripped": ("/app/admin/users.txt", [("/app", False, True), ("/app/admin", True, True)])}
SLASHES = ["%2f", "%5C", "%252F", "%255c", "%25%32%46", "\\", "//", "/%2F", "/./", "/.;/", "/;a/", ";a/", "%3Ba/"]
DOTS = ["..;", "..;a", "%2e%2E", ".%2e", "%252e%252e", "..%3B"]

pytestmark = pytest.mark.skipif(not all(map(os.path.exists, (TOMCAT, APACHE, "/usr/sbin/nginx"))),
                                reason="needs nginx, Tomcat and Apache")


def get(port, path):
    with contextlib.closing(Peer(socket.create_connection(("127.0.0.1", port), LIMIT))) as peer:
        peer.send(request("GET " + path, ""))
        return peer.response()[2].decode("latin1")


@pytest.fixture(scope="module")
def ports():
    """Of the servers, which all serve FILES."""
    ports = {name: free_port() for name in SERVERS}
    with contextlib.ExitStack() as stack:
        work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="jaco-readings-")))
        work.chmod(0o755)
        for name, text in [*CONFIGS.items(), *(("ROOT/" + name, text) for name, text in FILES.items())]:
            (work / name).parent.mkdir(parents=True, exist_ok=True)
            (work / name).write_text(text.format(dir=work, **ports) + "\n" * (name in CONFIGS))
        log = stack.enter_context(open(work / "log", "w"))
        for argv in (["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dcatalina.base=%s" % work, "-cp",
                      "%s/lib/*:%s/bin/tomcat-juli.jar" % (TOMCAT, TOMCAT), "org.apache.catalina.startup.Bootstrap"],
                     ["/usr/sbin/nginx", "-e", work / "nginx.log", "-c", work / "nginx.conf"],
                     [APACHE, "-X", "-f", work / "apache.conf"]):
            process = stack.enter_context(subprocess.Popen(argv, stdout=log, stderr=log, cwd=work))
            stack.callback(process.kill)
        for name, port in ports.items():
            wait_for(name, lambda: get(port, "/public/a.txt") == "open", not_yet=(OSError, EOFError),
                     log=(work / "log").read_text)
        yield ports


def spell(rng, path):
    """@path with a few of its parts written in another way, and perhaps with detours."""
    def sometimes(plain, *others):
        return rng.choice(others) if rng.random() < 0.15 else plain

    def slash():
        return rng.choice(["/", "/", "%2F", rng.choice(SLASHES)])

    def up():
        return rng.choice(["..", rng.choice(DOTS)]) + slash()

    out = "/" + sometimes("", "%2F", ";a/", "/")
    for i, name in enumerate(path.split("/")[1:]):
        escaped = "%02x%s" % (ord(name[0]), name[1:])
        detour = rng.choice(["", "", "public/" + up(), "public/x" + slash() + up() + up()])
        out += (slash() + sometimes("", detour) if i else detour)
        out += sometimes(name, name.title(), "%" + escaped, "%25" + escaped)
    return out + sometimes("", ";a", "%3Fa", "%23")


@pytest.fixture
def proxy(lab, h2, ports):  # noqa: F811
    """It has a domain for each server, layout and guard, and one that protects nothing."""
    services = {name: {"replicas": [{"address": "127.0.0.1", "port": port}]}
                for name, port in {**ports, "login": lab.replica(decide).port}.items()}
    return h2(services=services, routes=[
        {"domain": "%s.%s.%s" % (server, layout, guard), "path": path, "service": server, "tls": "off",
         "strip_path": strip, **({guard: GUARDS[guard]} if is_protected and guard in GUARDS else {})}
        for server in SERVERS for layout, (_, routes) in LAYOUTS.items() for guard in [*GUARDS, "open"]
        for path, is_protected, strip in routes])


@pytest.mark.parametrize("server", SERVERS)
@pytest.mark.parametrize("layout", LAYOUTS)
def test_no_spelling_returns_a_protected_file(proxy, layout, server):
    rng, file, http2 = random.Random(SEED), LAYOUTS[layout][0], proxy.join()
    content = FILES[file.removeprefix("/app")[1:]].encode()

    def is_served(path, guard, form):
        host = "%s.%s.%s" % (server, layout, guard)
        if form == "HTTP/2" and "\\" not in path:  # which ends the stream without a status
            return http2.get(asked(path=path, host=host)).body == content
        target = "http://" + host + path if form == "absolute" else path
        return proxy.ask(request("GET " + target, "", host=host))[2] == content

    paths = sorted({spell(rng, file) for _ in range(COUNT)} - {file})
    known = [path for path in paths if is_served(path, "open", "origin")]
    assert known, "seed %d: the server accepts none of the spellings" % SEED
    cases = [(path, rng.choice(list(GUARDS)), rng.choice(["origin", "absolute", "HTTP/2"])) for path in paths]
    leaks = [case for case in cases if is_served(*case)]
    assert not leaks, "seed %d: %d of %d spellings" % (SEED, len(leaks), len(paths))


@pytest.mark.parametrize("guard", GUARDS)
def test_unambiguous_paths_arrive_unchanged(lab, h2, guard):  # noqa: F811
    services = {name: {"replicas": [{"address": "127.0.0.1", "port": replica.port}]}
                for name, replica in (("web", lab.replica()), ("login", lab.replica(decide)))}
    protection = {guard: ["127.0.0.1"] if guard == "allow" else GUARDS[guard]}
    p = h2(services=services, routes=[
        {"domain": domain, "path": path, "service": "web", "tls": "off", **(protection if is_protected else {})}
        for domain, path, is_protected in [("a.test", "/", False), ("a.test", "/admin", True), ("b.test", "/", True),
                                           ("b.test", "/api", False), ("c.test", "/", False),
                                           ("c.test", "/api", True)]])
    for host in ("a.test", "b.test", "c.test"):
        for path in ("/api/queues/%2F/jobs", "/@scope%2Fname", "/api/A;v=1/100%25"):
            raw = request("GET " + path, SESSION + "Authorization: Basic YWRhOnB3\r\n", host=host)
            assert p.ask(raw)[2].startswith(b"GET %s HTTP" % path.encode()), host
