# SPDX-License-Identifier: Apache-2.0
"""Every command that JACO suggests works: a fault, the advice of `jaco status` and `explain` as printed, and after
running its command the fault is gone.  `pytest -s` prints the table.  tests/remedies names the tests of the
other commands."""
import contextlib
import os
import pty
import re
import signal
import subprocess
import sys
import typing

import pytest
from lab import JACO, TOP, Host, Refused, begin, sh, wait_for, write_manifest

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: network namespaces")

REGISTRY = "127.0.0.1:5000/"
IMAGE = REGISTRY + "test:1"
WEB = "services:\n  web:\n    image: %s\n" % IMAGE
PORT = "    expose: ['8080']\n"
ROUTE = "routes: [{domain: %s.localhost, service: web, port: 8080%s}]\n"
HUNGRY = "x=$$(busybox head -c 30000000 /dev/zero | busybox tr \"\\\\0\" x); sleep 1000"


def docker(host, *argv):
    return sh("docker", "-H", "unix://" + host.socket, *argv).strip()


# --- what the advice leaves to a person ---

def nothing(_host, _folder):
    pass


def edit(old, new, name="compose.yaml"):
    def change(_host, folder):
        path = os.path.join(folder, name)
        with open(path) as f:
            text = f.read()
        assert old in text
        with open(path, "w") as f:
            f.write(text.replace(old, new))
    return change


def push(image):
    def do(host, _folder):
        docker(host, "tag", IMAGE, image)
        docker(host, "push", image)
        docker(host, "rmi", image)
    return do


def write_dockerfile(_host, folder):
    with open(os.path.join(folder, "Dockerfile"), "w") as f:
        f.write("FROM %s\nENV A=b\n" % IMAGE)


def make_directory(_host, folder):
    os.mkdir(os.path.join(folder, "here"))


class Fault(typing.NamedTuple):
    what: str
    compose: str
    cause: str = ""                             # in what explain prints
    person: typing.Callable = nothing
    overlay: str = ""
    commands: slice = slice(None)               # those of the advice, where it offers a choice


FAULTS = {
    "missing": Fault("the registry does not have the image", WEB.replace("test:1", "missing:1"), "manifest unknown",
                     push(REGISTRY + "missing:1")),
    "private": Fault("the registry wants a login", WEB.replace("test:1", "private/test:1"), "unauthorized"),
    "busy": Fault("the pull limit is reached", WEB.replace(IMAGE, "localhost:5000/busy/test:1"), "toomanyrequests"),
    "unbuilt": Fault("an image with build: was never built",
                     WEB.replace("test:1", "unbuilt:1") + "    build: .\n", "manifest unknown", write_dockerfile),
    "typo": Fault("entrypoint: not in the PATH of the image", WEB + "    entrypoint: [sreve]\n",
                  "executable file not found", edit("sreve", "/bin/kit, http")),
    "path": Fault("entrypoint: a path that the image lacks", WEB + "    entrypoint: [/bin/sreve]\n", "no such file",
                  edit("/bin/sreve", "/bin/kit, http")),
    "exits": Fault("the container exits again and again",
                   WEB + "    command: [exit, '3', '100']\n    restart: on-failure:1\n", "has failed: exited with",
                   edit("exit, '3', '100'", "http"), commands=slice(2)),
    "hungry": Fault("the memory limit is too low",
                    WEB + "    mem_limit: 8m\n    restart: on-failure:1\n    entrypoint: [sh, -c, '%s']\n" % HUNGRY,
                    "ran out of memory", edit("8m", "200m")),
    "deaf": Fault("nothing listens on the port of the route", WEB + PORT + "    entrypoint: [sleep, '1000']\n",
                  "port 8080: Connection refused", edit("sleep, '1000'", "/bin/kit, http"),
                  ROUTE % ("deaf", "") + "services: [{name: web, rollout: {timeout: 10s}}]\n"),
    "bound": Fault("a bind mount whose source does not exist",
                   WEB + "    volumes: [{type: bind, source: ./here, target: /x, bind: {create_host_path: false}}]\n",
                   "bind source path does not exist", make_directory),
    "taken": Fault("other containers have the names", WEB, "another container named"),
    "strange": Fault("somebody made an engine network of that name", WEB, "network jaco_strange__default"),
}

ANSWERS = {"user name: ": "me", "password: ": "secret", "[y/N] ": "y"}


def run(host, folder, command, engine=None, is_shown=False):
    """As typed on the host, in the folder of the application; docker there means that of @engine.  @is_shown: also the
    output is a terminal, so that jaco waits and asks."""
    env = dict(os.environ, PATH=os.path.dirname(JACO) + ":" + os.environ["PATH"], JACO_ROOT=host.root,
               DOCKER_HOST="unix://" + (engine or host).socket, HOME=host.dir)
    keyboard, terminal = pty.openpty()
    screen, output = (os.dup(keyboard), os.dup(terminal)) if is_shown else os.pipe()
    process = begin(*host.enter("sh", "-c", command), cwd=folder, env=env, stdin=terminal, stdout=output, stderr=output)
    os.close(terminal)
    os.close(output)
    said = ""
    with contextlib.suppress(OSError):          # EIO: nobody has the terminal any more
        while text := os.read(screen, 4096).decode(errors="replace"):
            said += text
            for question, answer in ANSWERS.items():
                if said.endswith(question):
                    os.write(keyboard, answer.encode() + b"\n")
    os.close(screen)
    os.close(keyboard)
    if process.wait() != 0:
        raise Refused("%s: %d\n%s" % (command, process.returncode, said))
    return said


class Advice:
    """What `jaco explain` prints of @about, once @cause is in it, and @code is its root cause."""

    def __init__(self, host, about, cause="", what="", code=None):
        def look():
            if code and host.get("explain", about).get("code") != code:
                return None
            text = host.jaco("explain", about).stdout
            return cause in text and "\nTo do: " in text and text
        self.host, self.about, self.what = host, about, what
        self.said, _, self.remedy = wait_for("advice for " + about, look).partition("\nTo do: ")
        self.commands = []

    def follow(self, which=slice(None), person=nothing, words=(), more="", **how):
        """Run the commands that it names, in their order."""
        self.commands = [re.sub("[A-Z]+", lambda word: dict(words).get(word[0], word[0]), command)
                         for command in re.findall("`([^`]+)`", self.remedy)[which]]
        assert self.commands, self.remedy
        folder = os.path.join(self.host.dir, "app-" + self.about.partition(".")[0])
        person(self.host, folder)
        for command in self.commands:
            run(self.host, folder if os.path.isdir(folder) else self.host.dir, command + more, **how)
        return self

    def has_helped(self):
        wait_for("%s to be well after %s" % (self.about, self.commands),
                 lambda: self.host.get("explain", self.about)["well"])
        tell(self.what, self.said, self.commands, self.host.do("explain", self.about))


def tell(*row):
    """A row of the table: the fault, what JACO says, the commands it names, what it says then."""
    print("\nrow", *(" ".join((text if isinstance(text, str) else "; ".join(text)).split()) for text in row), sep="\t")


@contextlib.contextmanager
def registry(host):
    with subprocess.Popen(host.enter(sys.executable, os.path.join(TOP, "tests", "e2e", "lab_registry.py"), "5000"),
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "up\n"
        yield                                   # it ends with its standard input


def manifest(host, name, compose, overlay=""):
    return write_manifest(host, name, compose, "deployment: %s\nacme: off\n%s" % (name, overlay))


@pytest.fixture(scope="module")
def host():
    h = Host(config="hooks: {url: ['http://127.0.0.1:5003/'], settle: 1s}\n")
    try:
        docker(h, "tag", "jaco/test:1", IMAGE)
        with registry(h):
            for name in ("private/test:1", "busy/test:1"):
                push(REGISTRY + name)(h, None)
            h.start()
            h.init()
            for name in ("taken-web-0", "taken-web-0.1"):
                docker(h, "create", "--name", name, IMAGE)
            docker(h, "network", "create", "jaco_strange__default")
            for name, fault in FAULTS.items():
                h.do("apply", manifest(h, name, fault.compose, fault.overlay), "--no-wait")
            yield h
    finally:
        h.close()


followed = {}


@pytest.mark.parametrize("name", FAULTS)
def test_suggested_commands_can_be_run(host, name):
    fault = FAULTS[name]
    followed[name] = Advice(host, name, fault.cause, fault.what)
    followed[name].follow(fault.commands, fault.person)


@pytest.mark.parametrize("name", FAULTS)
def test_suggested_commands_fix_the_fault(host, name):
    """Only now: the node may try again after half a minute."""
    followed[name].has_helped()


def alarms(host):
    """Those of the cluster and of its nodes."""
    return host.get("status").get("alarms", [])


def pause(host, name):
    """With the process that serves for it; wireguard-go goes on."""
    pid = host.pause(name)
    with open("/proc/%d/task/%d/children" % (pid, pid)) as f:
        for child in f.read().split():
            if os.path.samefile("/proc/%s/exe" % child, "/proc/%d/exe" % pid):
                os.kill(int(child), signal.SIGSTOP)


def test_advice_fixes_hung_daemons(host):
    """`jaco supervise` is the systemd of this host."""
    daemons = set(host.pids()) - {"raftd"}
    for name in daemons:
        pause(host, name)

    def silent():
        found = [(re.search("`systemctl restart jaco-([^`]+)`", text), text) for text in alarms(host)]
        return {command[1]: text for command, text in found if command}
    units = wait_for("all of them to be told", lambda: set(silent()) == daemons and silent())
    for name in units:
        host.end(name)
    wait_for("their answers", lambda: not silent())
    rows = host.do("daemons").split("\n")
    for name, text in units.items():
        well = next(row for row in rows if row.startswith(name))
        tell("jaco-%s hangs" % name, text, "systemctl restart jaco-" + name, well)


SINK = """import http.server
class Sink(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()
server = http.server.HTTPServer(("127.0.0.1", 5003), Sink)
print("up", flush=True)
server.serve_forever()"""


def test_advice_fixes_an_unreachable_hook(host):
    told = wait_for("the alarm", lambda: next((t for t in alarms(host) if "jaco hooks" in t), None))
    command = re.search("`([^`]+)`", told)[1]
    assert begin(*host.enter(sys.executable, "-c", SINK), stdout=subprocess.PIPE, text=True).stdout.readline() == "up\n"
    run(host, host.dir, command)
    wait_for("the end of the alarm", lambda: not alarms(host))
    tell("nobody answers at hooks.url", told, command, host.do("status").split("\n")[0])


def test_advice_fixes_a_paused_container(host):
    row, = wait_for("the container", lambda: host.running("missing/web", 1))
    docker(host, "pause", row["container"])
    Advice(host, "missing", "paused", "docker pause").follow().has_helped()


def test_advice_starts_a_container_that_a_tool_has_left_stopped(host):
    path = manifest(host, "cold", WEB + "    restart: unless-stopped\n    volumes: [/data]\n")
    host.apply(path)
    row, = host.running("cold/web", 1)
    docker(host, "stop", row["container"])
    advice = Advice(host, "cold", what="docker stop", code="left_stopped")
    wait_for("its line", lambda: "docker start " + row["container"][:12] in host.jaco("status", "cold").stdout)
    advice.follow().has_helped()
    docker(host, "stop", row["container"])
    Advice(host, "cold", code="left_stopped")
    host.apply(path)
    assert wait_for("the start", lambda: host.running("cold/web", 1))[0]["container"] == row["container"]
    docker(host, "stop", row["container"])
    Advice(host, "cold", code="left_stopped")
    host.do(*host.jaco("start", "cold/web").stderr.split("`")[1].split()[1:], "--wait")
    assert host.running("cold/web", 1)
    host.delete("cold")


def test_advice_restarts_a_service_whose_cause_was_outside_its_files(host):
    folder = host.dir + "/share"
    os.mkdir(folder)
    compose = WEB + ("    entrypoint: [sh, -c, 'test -e /x/here && exec /bin/kit http']\n    restart: on-failure:1\n"
                     "    volumes: ['%s:/x']\n" % folder)
    host.do("apply", manifest(host, "early", compose), "--no-wait")
    advice = Advice(host, "early", what="a file is missing at the start", code="restart_exhausted")
    make_directory(host, folder)
    advice.follow(slice(2, 3)).has_helped()
    assert advice.commands == ["jaco restart early/web"]


def test_advice_fixes_a_failed_job(host):
    jobs = "jobs: [{name: tidy, schedule: '0 0 29 2 *', service: web, command: [exit, '%s', '100']}]\n"
    host.apply(manifest(host, "night", WEB, jobs % 3))
    host.jaco("run", "night/tidy")
    advice = Advice(host, "night", "exiting with 3", "a job fails")
    host.apply(manifest(host, "night", WEB, jobs % 0))
    advice.follow().has_helped()
