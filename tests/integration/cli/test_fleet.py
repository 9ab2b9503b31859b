# SPDX-License-Identifier: Apache-2.0
"""jaco server when machines are silent, strange or half done: ssh(1) is a table of what they say, and nothing runs."""
import glob
import json
import os
import pty
import re
import resource
import select
import shutil
import subprocess
import time

import pytest

from fake_raftd import FakeRaftd, Store
from lab_daemon import BUILD

SSH = """#!/usr/bin/python3
import json, os, shlex, sys
with open(os.environ["MACHINES"]) as f:
    machines = json.load(f)
if sys.argv[1] == "-G":
    print(machines.get("~/.ssh/config", {}).get(sys.argv[-1], ""))
    sys.exit(0)
host, script = sys.argv[-2], shlex.split(sys.argv[-1])[-1]
with open(os.environ["MACHINES"] + ".log", "a") as f:
    f.write(json.dumps([host, script]) + "\\n")
if host not in machines:
    sys.stderr.write("ssh: connect to host %s: No route to host\\n" % host)
    sys.exit(255)
for part, said in machines[host].items():
    if part in script:
        print(said.get("out", ""), end="")
        sys.stderr.write(said.get("err", ""))
        if "run" in said:
            os.execv(said["run"][0], said["run"])
        if "shell" in said:
            own = "mount -t tmpfs tmpfs /var/cache; exec sh -c \\"$0\\""
            os.execve("/usr/bin/unshare", ["unshare", "--mount", "/bin/sh", "-c", own, sys.argv[-1]], said["shell"])
        sys.exit(said.get("status", 0))
"""
DIAL = '[ $1 = dial-stdio ] && exec %s/cli/jaco --root %s "$@"'
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: mounts of its own")


def member(host, members=1, **more):
    """What `jaco cluster status -o json` says there."""
    info = {"initialised": True, "host": host, "cluster_id": "0c-1", "name": "prod", "members": [{}] * members}
    return {"cluster status": {"out": json.dumps(dict(info, **more))}}


def cluster(host, *nodes, **more):
    """The same with the members n1, n2 ...; @nodes: more fields of each."""
    info = json.loads(member(host, quorum=True)["cluster status"]["out"])
    info["members"] = [dict({"host": "n%d" % i, "state": "ready"}, **node) for i, node in enumerate(nodes, 1)]
    return {"cluster status": {"out": json.dumps(dict(info, **more))}}


def machine(**more):
    """A server as it comes; @more: installed."""
    facts = {"system": "debian", "release": "12", "architecture": "amd64", "systemd": "yes", "time": int(time.time()),
             "free": 99999999, "installed": "", "engine": "docker", "private": "yes"}
    return {"os-release": {"out": "".join("%s %s\n" % pair for pair in dict(facts, **more).items())},
            "doctor": {"out": "[]"}}


class Fleet:
    def __init__(self, path):
        self.path, self.machines = path, {}
        (path / "ssh").write_text(SSH)
        (path / "ssh").chmod(0o755)
        (path / "dist").mkdir()
        (path / "dist" / "jaco_1.9~deb12_amd64.deb").write_text("")
        self.env = {"HOME": str(path), "XDG_RUNTIME_DIR": str(path), "MACHINES": str(path / "machines"),
                    "PATH": str(path)}      # no other ssh is found

    def jaco(self, *words):
        (self.path / "machines").write_text(json.dumps(self.machines))
        (self.path / "machines.log").write_text("")
        return subprocess.run([os.path.join(BUILD, "cli", "jaco"), *words], cwd=self.path, env=self.env, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=60, check=False)

    def type(self, words, answers):
        """On a terminal, with one of @answers for each prompt of sudo.  Returns the status and the screen."""
        (self.path / "machines").write_text(json.dumps(self.machines))
        master, slave = pty.openpty()
        screen, answers = "", list(answers)
        with subprocess.Popen([os.path.join(BUILD, "cli", "jaco"), *words], cwd=self.path, env=self.env, stdin=slave,
                              stdout=slave, stderr=slave) as child:
            try:
                end = time.monotonic() + 60
                while (is_ready := select.select([master], [], [], 0.05)[0]) or child.poll() is None:
                    assert time.monotonic() < end, screen
                    screen += os.read(master, 65536).decode() if is_ready else ""
                    if is_ready and re.search(r"sudo password for \S+: $", screen):
                        os.write(master, answers.pop(0).encode() + b"\n")
            finally:
                child.kill()
                os.close(master)
                os.close(slave)
        assert not answers, screen
        return child.returncode, screen.replace("\r", "")

    def programs(self, folder, **texts):
        """Writes shell scripts.  Returns the answer of a machine that runs all commands with them."""
        (self.path / folder).mkdir(exist_ok=True)
        for name, text in texts.items():
            program = self.path / folder / name.replace("_", "-")
            program.write_text("#!/bin/sh\n%s\n" % text)
            program.chmod(0o755)
        return {"shell": {"PATH": "%s/%s:/usr/bin:/bin" % (self.path, folder)}}

    def use(self, name, *hosts):
        assert self.jaco("context", "add", name, *["--server=ssh://" + h for h in hosts]).returncode == 0

    def contexts(self):
        return {c["name"]: c["servers"] for c in json.loads(self.jaco("context", "list", "-o", "json").stdout)}

    def asked(self, part):
        """Hosts that got such a script, in their order."""
        with open(self.path / "machines.log") as log:
            return [host for host, script in map(json.loads, log) if part in script]


@pytest.fixture
def fleet(tmp_path):
    return Fleet(tmp_path)


class Raftd(FakeRaftd):
    """Hangs up when its caller has."""

    def serve(self, conn):
        super().serve(conn)
        conn.close()


@pytest.fixture
def dial(fleet):
    """The answer of a machine with a raftd."""
    raftd = Raftd(str(fleet.path / "run"), "n2", Store(), roles=("any",))
    os.link(str(fleet.path / "run" / "raftd" / "any.sock"), str(fleet.path / "run" / "jaco.sock"))
    yield {"dial-stdio": {"run": [os.path.join(BUILD, "cli", "jaco"), "--root", str(fleet.path), "dial-stdio"]}}
    raftd.close()


def test_only_responding_server_can_still_be_removed(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": member("n1", 2)}
    done = fleet.jaco("server", "remove", "--purge", "--yes", "a")
    assert done.returncode == 0, done.stderr
    assert fleet.asked("node remove") == ["a"] and fleet.asked("apt-get purge") == ["a"]
    assert fleet.contexts() == {"prod": ["ssh://b"]}


@pytest.mark.parametrize("servers, standbys, warnings", [("abc", 2, 1), ("abc", 0, 0), ("abcd", 2, 0)])
def test_removal_that_leaves_standbys_on_two_servers_warns_first(fleet, servers, standbys, warnings):
    fleet.use("prod", *servers)
    status = {"jaco status": {"out": json.dumps({"standbys": [{}] * standbys})}}
    fleet.machines = {host: {**cluster("n%d" % i, *({"ssh": one} for one in servers)), **status}
                      for i, host in enumerate(servers, 1)}
    said = fleet.jaco("server", "remove", "c").stderr
    assert said.count("the loss of either") == warnings and "--yes" in said and not fleet.asked("node remove")


def test_a_member_that_cannot_leave_is_not_purged(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": member("n1", 2), "b": {"node remove": {"status": 1, "err": "no_leader"}}}
    assert "no_leader" in fleet.jaco("server", "remove", "--purge", "--yes", "a").stderr
    assert not fleet.asked("purge")


def test_failure_shows_the_remote_reason_and_hint(fleet):
    fleet.use("prod", "a")
    said = "Error: unavailable: raftd is not responding\nHint: run: systemctl status jaco-raftd\n"
    fleet.machines = {"a": {"cluster status": {"status": 1, "err": said + "no private address: set cluster_addr\n"}}}
    done = fleet.jaco("server", "remove", "--yes", "a")
    assert done.stderr == ("Error: internal: the daemons are not responding: unavailable: raftd is not responding; "
                           "no private address: set cluster_addr\nHint: run: systemctl status jaco-raftd\n")


def test_remote_refusal_keeps_its_code_and_its_commands(fleet):
    fleet.use("prod", "a", "b")
    moves = "".join("  jaco volume move shop/data%d n2\n" % i for i in range(30))
    said = "Error: unavailable: the first try\n" + moves + "Error: conflict: n1 has data\n"
    fleet.machines = {"a": member("n1", 2), "b": {"node remove": {"status": 1, "err": said}}}
    done = fleet.jaco("server", "remove", "--yes", "a")
    assert (done.returncode, done.stderr) == (1, said)


def test_failed_doctor_shows_its_error(fleet):
    fleet.machines = {"a": {"initialised": {}, **machine(installed="1.9~deb12"), **member("n1"),
                            "doctor": {"out": '{"code": "parse_failed", "message": "jacod.yaml:3: no such key"}'}}}
    said = fleet.jaco("server", "add", "--package", "dist", "a").stdout
    assert "a  FAILED: jaco doctor failed: jacod.yaml:3: no such key\n" in said


def test_interrupted_removal_resumes(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": member("n1", 2, removed="n1 was removed"), "b": {}}
    assert fleet.jaco("server", "remove", "--purge", "--yes", "a").returncode == 0
    assert not fleet.asked("node remove") and fleet.asked("apt-get purge") == ["a"]


def test_remote_host_name_cannot_inject_a_command(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": member("n1; reboot", 2), "b": {}}
    assert "is not a host name" in fleet.jaco("server", "remove", "--yes", "a").stderr
    assert not fleet.asked("reboot")


def test_unresponsive_cluster_does_not_cause_a_second_init(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"c": dict(machine(), **member("n3", initialised=False))}
    done = fleet.jaco("server", "add", "--package", "dist", "c")
    assert done.returncode != 0 and "no server of cluster prod is responding" in done.stderr
    assert not fleet.asked("apt-get") and fleet.contexts() == {"prod": ["ssh://a", "ssh://b"]}


def test_machines_of_two_clusters_are_not_mixed(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": member("n1"), "c": dict(machine(), **member("n3", cluster_id="0c-2"))}
    assert "belong to different clusters" in fleet.jaco("server", "add", "--package", "dist", "c").stderr
    assert fleet.contexts() == {"prod": ["ssh://a"]}


def test_new_cluster_does_not_overwrite_an_existing_context(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"c": dict(machine(), **member("n3"))}
    done = fleet.jaco("--context", "local", "server", "add", "--package", "dist", "c")
    assert done.returncode == 0, done.stderr
    assert "jaco context use prod-2" in done.stdout
    assert "Firewalls must allow TCP 80, TCP 443 and published ports from everyone" in done.stdout
    assert fleet.contexts() == {"prod": ["ssh://a"], "prod-2": ["ssh://c"]}


@pytest.mark.parametrize("programs, user", [
    ({"docker": "echo 'db-1 0.0.0.0:8080->80/tcp'; echo 'caddy-1 0.0.0.0:80->80/tcp'"}, "container caddy-1"),
    ({"ss": "echo 'LISTEN 0 511 *:80 *:* users:((\"nginx\",pid=7,fd=6),(\"nginx\",pid=8,fd=6))'"}, "nginx"),
    ({}, "another program")])
@needs_root
def test_server_with_a_reverse_proxy_is_ready_for_an_import(fleet, programs, user):
    row = {"check": "cluster", "result": "failed", "message": "n1 serves no requests on port 80", "port": 80}
    there = fleet.programs("there", **{"docker": ":", "podman": ":", "ss": ":", **programs})
    fleet.machines = {"a": {"sport": there, **machine(), **member("n1"), "doctor": {"out": json.dumps([row])}}}
    done = fleet.jaco("server", "add", "--package", "dist", "a")
    assert done.returncode == 0 and "1 server is ready" in done.stdout, done
    assert "note: %s has port 80" % user in done.stdout and "jaco import\n" in done.stdout


def test_a_server_that_serves_no_requests_is_not_ready(fleet):
    """The doctor there knows what the cluster reports of its node."""
    row = {"check": "cluster", "result": "failed", "message": "n1 serves no requests on port 80",
           "remedy": "stop nginx"}
    fleet.machines = {"a": dict(machine(), **member("n1"), doctor={"out": json.dumps([row])})}
    done = fleet.jaco("server", "add", "--package", "dist", "a")
    assert "a  FAILED: n1 serves no requests on port 80\na  Hint: stop nginx\n" in done.stdout
    assert done.returncode != 0 and "ready" not in done.stdout


def test_recently_freed_port_is_not_a_fault(fleet):
    """proxyd takes it within seconds."""
    row = {"check": "cluster", "result": "failed", "message": "n1 serves no requests on port 80"}
    (fleet.path / "there").mkdir()
    (fleet.path / "there" / "jaco").write_text(
        "#!/bin/sh\n[ $1 = daemons ] || [ -e %s/free ] && echo [] && exit\n: >%s/free; echo '%s'; exit 1\n"
        % (fleet.path, fleet.path, json.dumps([row])))
    (fleet.path / "there" / "jaco").chmod(0o755)
    fleet.machines = {"a": {"jaco daemons": {"shell": {"PATH": "%s/there:/usr/bin:/bin" % fleet.path}},
                            **machine(), **member("n1")}}
    done = fleet.jaco("server", "add", "--package", "dist", "a")
    assert "1 server is ready" in done.stdout, done


def test_an_interrupted_installation_is_repeated(fleet):
    """JACO is installed, but Docker may not be yet."""
    fleet.machines = {"a": {"initialised": {}, **machine(installed="1.9~deb12", unfinished="yes"), **member("n1")}}
    assert fleet.jaco("server", "add", "--package", "dist", "a").returncode == 0
    assert fleet.asked("jaco-packages") == ["a"]


def test_a_machine_with_three_names_is_one_server(fleet):
    fleet.use("prod", "10.0.0.1")
    one = dict(machine(), **member("n1"))
    fleet.machines = {"10.0.0.1": one, "root@n1": one, "c": dict(machine(), **member("n3")),
                      "admin@c": dict(machine(), **member("n3"))}
    done = fleet.jaco("server", "add", "--package", "dist", "root@n1", "c", "admin@c")
    assert done.returncode == 0, done.stderr
    assert "root@n1 is the same server as 10.0.0.1\nadmin@c is the same server as c\n" in done.stdout
    assert "\n1 server is ready; the cluster now has 2" in done.stdout
    assert fleet.contexts() == {"prod": ["ssh://10.0.0.1", "ssh://c"]}


def test_concurrent_context_changes_are_preserved(fleet):
    """The second adds and removes while the first prepares a machine."""
    fleet.use("prod", "a", "b")
    jaco = os.path.join(BUILD, "cli", "jaco")
    other = "%s context add more --server ssh://x; %s context add prod --force --server ssh://a,ssh://d"
    there = dict(machine(), **member("n3"))
    fleet.machines = {"a": member("n1"), "b": member("n2"),
                      "c": {"initialised": {}, **there,
                            "jaco-packages": {"run": ["/bin/sh", "-c", other % (jaco, jaco)]}}}
    done = fleet.jaco("server", "add", "--package", "dist", "c")
    assert done.returncode == 0, done.stderr
    assert fleet.contexts() == {"more": ["ssh://x"], "prod": ["ssh://a", "ssh://d", "ssh://c"]}


def test_daemons_restart_after_cluster_addr_is_written(fleet):
    """By daemons that a first try has started already."""
    public = machine(installed="1.9~deb12", address="203.0.113.5")
    fleet.machines = {"c": {"initialised": {}, **public, **member("n3")}}
    assert fleet.jaco("server", "add", "--public", "--package", "dist", "c").returncode == 0
    assert fleet.asked('cluster_addr: "203.0.113.5:7001"') == fleet.asked("try-restart") == ["c"]


@pytest.mark.parametrize("interface, is_private", [("eth1", True), ("jaco-5042-1b78", False)])
def test_leftover_bridge_of_jaco_does_not_count_as_a_private_address(fleet, interface, is_private):
    fleet.machines = {"a": dict(machine(), **member("n1"))}
    fleet.jaco("server", "add", "--package", "dist", "a")
    log = (fleet.path / "machines.log").read_text().splitlines()
    script = next(script for _, script in map(json.loads, log) if "private yes" in script)
    ip = "ip() { echo '7: %s    inet 10.244.0.1/24 scope global'; }\n" % interface
    facts = subprocess.run(["/bin/sh", "-c", ip + script], capture_output=True, text=True, timeout=60, check=True)
    assert ("private yes" in facts.stdout) == is_private


def test_servers_of_a_new_cluster_use_one_address_family(fleet):
    """Those of older versions do not tell theirs."""
    def fresh(name, **more):
        return {"initialised": {}, **machine(installed="1.9~deb12"), "ip -6": {"out": "2001:db8::1\n"},
                **member(name, initialised=False, **more)}
    fleet.machines = {"a": fresh("n1", peer_addr="10.0.0.1:7001"), "b": fresh("n2"),
                      "c": fresh("n3", peer_addr="[2001:db8::3]:7001")}
    fleet.jaco("server", "add", "--package", "dist", "a", "b", "c")
    assert fleet.asked("cluster init") == ["a"]
    assert fleet.asked("ip -6") == fleet.asked('cluster_addr: "[2001:db8::1]:7001"') == ["a"]
    fleet.machines["c"] = fresh("n3", peer_addr="10.0.0.3:7001")
    fleet.jaco("server", "add", "--package", "dist", "a", "b", "c")
    assert fleet.asked("cluster init") == ["a"] and fleet.asked("cluster_addr: ") == []


def test_sudo_preserves_ssh_connection_and_the_name_of_the_key(fleet):
    """This sudo(8) clears the environment, as the real one does."""
    programs = {"id": "echo 1000", "sudo": 'shift; exec env -i PATH="$PATH" "$@"'}
    for name, text in programs.items():
        (fleet.path / "there").mkdir(exist_ok=True)
        (fleet.path / "there" / name).write_text("#!/bin/sh\n%s\n" % text)
        (fleet.path / "there" / name).chmod(0o755)
    fleet.use("prod", "a")
    fleet.machines = {"a": {"": {"shell": {"PATH": "%s/there:/usr/bin:/bin" % fleet.path, "JACO_LOGIN": "ann",
                                           "SSH_CONNECTION": "198.51.100.1 50000 203.0.113.5 22"}}}}
    done = fleet.jaco("server", "exec", "--", "set -- $SSH_CONNECTION; echo $3 $JACO_LOGIN")
    assert done.stdout == "a  203.0.113.5 ann\n", done.stderr


PASSWORD = "it's a \\ $ecret "
SUDO = """echo "$*" >>"$0.calls"
[ "$1" != -n ] || { echo 'sudo: a password is required' >&2; exit 1; }
shift 4; IFS= read -r typed
[ "$typed" = "$(cat "$0.password")" ] || { echo 'Sorry, try again.' >&2; exit 1; }
exec env -i PATH="$PATH" UID=0 "$@\""""


def with_password(fleet, host, password=PASSWORD, **programs):
    answer = fleet.programs(host, **{"id": "echo ${UID:-1000}", "sudo": SUDO, "jaco": "exit 1", **programs})
    (fleet.path / host / "sudo.password").write_text(password)
    return {"": answer}


@needs_root
def test_sudo_password_is_asked_once_and_reaches_only_sudo(fleet):
    fleet.use("prod", "a", "b", "c", "d")
    fleet.machines = {"a": with_password(fleet, "a"), "b": with_password(fleet, "b"),
                      "c": {"": fleet.programs("c", jaco="exit 1")}, "d": with_password(fleet, "d", "other")}
    status, screen = fleet.type(["server", "exec", "--", 'echo "$(id -u):$(cat)$(env | grep -c ecret)"'],
                                ["wrong", PASSWORD, "other"])
    assert status == 0 and re.findall(r"password for (\w)", screen) == ["a", "a", "d"], screen
    assert sorted(re.findall(r"^(\w)  0:0$", screen, re.M)) == list("abcd"), screen
    assert "ecret" not in screen
    for log in "machines.log", "a/sudo.calls", "b/sudo.calls":
        assert "$ecret" not in (fleet.path / log).read_text()


@needs_root
def test_sudo_password_precedes_the_package(fleet):
    (fleet.path / "dist" / "jaco_1.9~deb12_amd64.deb").write_bytes(os.urandom(5 << 20))
    shell = with_password(fleet, "a", dpkg_deb="echo jaco_1.9~deb12_amd64.deb", apt_get="", sync="", docker="")[""]
    fleet.machines = {"a": {"jaco-packages": shell, "echo asks": shell, "-p '' true": shell, "initialised": {},
                            **machine(), **member("n1")}}
    status, screen = fleet.type(["server", "add", "--package", "dist", "a"], [PASSWORD])
    assert status == 0 and "installing" in screen and "-k -S" in (fleet.path / "a/sudo.calls").read_text(), screen


@needs_root
def test_sudo_password_needs_a_terminal_and_is_asked_three_times_at_most(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {host: with_password(fleet, host) for host in "ab"}
    for words in ["server", "exec", "--", "true"], ["status"]:
        done = fleet.jaco(*words)
        assert done.returncode and "run this command in a terminal" in done.stdout + done.stderr, done
    status, screen = fleet.type(["server", "exec", "--", "true"], ["wrong"] * 3)
    assert status == 1 and screen.count("FAILED") == 2, screen


@needs_root
def test_server_git_refuses_a_user_whose_pushes_would_need_the_password(fleet, dial):
    fleet.use("prod", "a")
    fleet.machines = {"a": with_password(fleet, "a", jaco=DIAL % (BUILD, fleet.path))}
    status, screen = fleet.type(["server", "git", "shop"], [PASSWORD])
    assert status and "NOPASSWD" in screen and not fleet.asked("pre-receive"), screen


@needs_root
@pytest.mark.parametrize("has_buildkit, owner, package", [
    (False, "docker-cli", "docker-buildx"), (False, "docker.io", "docker-buildx"),
    (False, "docker-ce-cli", "docker-buildx-plugin"), (False, "", None), (True, "docker.io", None)])
def test_server_gets_the_buildx_that_belongs_to_its_docker(fleet, has_buildkit, owner, package):
    shell = fleet.programs("a", docker="exit %d" % (not has_buildkit), dpkg_query="echo %s: $2" % owner, sync="",
                           apt_get='echo "$*" >>"$0.calls"; exit 100')
    fleet.machines = {"a": {"docker-buildx": shell, **machine(), **member("n1")}}
    assert fleet.jaco("server", "add", "--package", "dist", "a").returncode == 0
    calls = fleet.path / "a/apt-get.calls"
    assert (calls.read_text().split()[-1] if calls.exists() else None) == package


@needs_root
def test_server_add_ends_with_what_is_protected(fleet):
    standby = {"deployment": "shop", "service": "db", "primary": "n1", "node": "n3"}
    gap = {"code": "data_unprotected", "effect": "blog has data without a standby", "cause": "uploads"}
    for name, row in ("first", {"state": "missing"}), ("next", dict(standby, state="copying")):
        (fleet.path / name).write_text(json.dumps({"standbys": [row], "conditions": [gap]}, indent=2))
    shell = fleet.programs("a", sleep="", jaco='[ $1 = status ] || exec echo shop; cat first; cp next first')
    fleet.machines = {"a": {"get deployments": shell, **machine(), **member("n1")}}
    assert fleet.jaco("server", "add", "--package", "dist", "a").stdout.endswith(
        "shop/db on n1 has a standby on n3 (copying)\nblog has data without a standby: uploads\n")


@needs_root
def test_commands_work_without_home(fleet):
    """As in a unit of systemd.  The second user has no account."""
    (fleet.path / "passwd").write_text("root:x:0:0::%s:/bin/sh\n" % fleet.path)
    fleet.use("prod", "a")
    for passwd, names in ("passwd", ["prod"]), ("/dev/null", []):
        done = subprocess.run(["/usr/bin/unshare", "--mount", "/bin/sh", "-ec", "/bin/mount --bind $1 /etc/passwd; "
                               "/bin/mount --bind /dev/null /etc/nsswitch.conf; $0 context list -o json",
                               os.path.join(BUILD, "cli", "jaco"), passwd], cwd=fleet.path, env={},
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0 and [row["name"] for row in json.loads(done.stdout)] == names, done


def test_upgrade_starts_only_when_all_servers_are_healthy(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {host: dict({"get nodes": {"status": 1, "err": "not ready"}}, **machine(installed="1.8~deb12"))
                      for host in "ab"}
    assert "nothing was changed" in fleet.jaco("server", "upgrade", "dist").stderr
    assert not fleet.asked("apt-get")


def test_upgrade_does_not_downgrade_implicitly(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": dict(machine(installed="1.10~deb12"), **member("n1"))}
    assert "keeps 1.10~deb12" in fleet.jaco("server", "upgrade").stdout
    refused = fleet.jaco("server", "upgrade", "dist")
    assert refused.returncode and "add --allow-downgrade" in refused.stdout and not fleet.asked("apt-get")
    done = fleet.jaco("server", "upgrade", "--allow-downgrade", "dist")
    assert "downgraded from 1.10~deb12 to 1.9~deb12\n" in done.stdout
    assert fleet.asked("apt-get") == ["a"]


def test_an_upgrade_without_a_package_advises_no_downgrade(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": dict(machine(installed="1.8~deb99", release="99", machine="riscv64"), **member("n1"))}
    done = fleet.jaco("server", "upgrade")
    said = done.stdout + done.stderr
    assert done.returncode and "jaco server upgrade PATH" in said and "downgrade" not in said, said


def test_server_add_does_not_downgrade_a_stopped_member(fleet):
    fleet.machines = {"a": {"initialised": {}, **machine(installed="1.10~deb12"), **member("n1")}}
    assert "keeps 1.10~deb12" in fleet.jaco("server", "add", "--package", "dist", "a").stdout
    assert not fleet.asked("jaco-packages")


def test_the_command_and_each_daemon_print_the_full_version(fleet):
    build = json.loads(fleet.jaco("version", "-o", "json").stdout)
    tree = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../..")
    made = subprocess.run([tree + "/contrib/version"], capture_output=True, text=True, check=True).stdout
    assert build["build"].split("+")[0] == made.strip().split("+")[0] == build["version"]
    assert "+" not in made or ".g" in build["build"]
    assert fleet.jaco("version").stdout == fleet.jaco("--version").stdout == build["build"] + "\n"
    daemons = [path for path in glob.glob(BUILD + "/daemons/*/jaco-*") if path.endswith("-" + path.split("/")[-2])]
    assert len(daemons) == 12
    assert {subprocess.check_output([path, "--version"], text=True) for path in daemons} == {build["build"] + "\n"}


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: a /var/cache of its own")
@pytest.mark.parametrize("has,wants", [([], "docker.io docker-cli"), (["dockerd"], "docker-cli"), (["docker"], "")])
def test_new_machine_gets_an_engine_and_its_cli(fleet, has, wants):
    """An earlier installation was interrupted, and the first update of its package lists finds them locked."""
    there = fleet.path / "there"
    there.mkdir()
    for tool in ("sh", "cat", "mv", "mkdir", "mount", "grep", "head", "ls", "tail", "xargs", "rm", "id",
                 "sha256sum", "sync"):
        os.symlink("/usr/bin/" + tool, there / tool)
    apt = """case "$*" in
update*) echo x >>{0}/tries; [ $(grep -c x {0}/tries) -gt 1 ] || {{
    echo "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)"; exit 100; }} ;;
*) [ -e {0}/configured ] || {{ echo "E: dpkg was interrupted, you must manually run 'dpkg --configure -a'"; exit 100; }}
    [ -e {0}/tries ] || {{ echo "E: Unable to locate package"; exit 100; }}; echo "$*" >>{0}/got ;;
esac""".format(fleet.path)
    for name, text in dict({"apt-get": apt, "apt-cache": "echo docker-cli", "sleep": "",
                            "dpkg": ": >%s/configured" % fleet.path, "dpkg-deb": "echo jaco_1.9~deb12_amd64.deb"},
                           **{name: "" for name in has}).items():
        (there / name).write_text("#!/bin/sh\n%s\n" % text)
        (there / name).chmod(0o755)
    fleet.machines = {"a": {"initialised": {}, "jaco-packages": {"shell": {"PATH": str(there)}},
                            **machine(engine="docker" if "docker" in has else ""), **member("n1")}}
    done = fleet.jaco("server", "add", "--package", "dist", "a")
    assert done.returncode == 0, done.stdout + done.stderr
    got = (fleet.path / "got").read_text()
    assert got.split("Timeout=120 ")[1].split("/var/cache")[0].strip() == wants


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root: a /var/cache of its own")
def test_unreachable_package_source_is_reported(fleet):
    (fleet.path / "there").mkdir()
    (fleet.path / "there" / "apt-get").write_text("""#!/bin/sh
[ "$1" != update ] || exec echo "W: Failed to fetch http://mirror.test/  Could not resolve 'mirror.test'"
echo "E: Package 'docker.io' has no installation candidate"; exit 100
""")
    (fleet.path / "there" / "dpkg-deb").write_text("#!/bin/sh\necho jaco_1.9~deb12_amd64.deb\n")
    for tool in (fleet.path / "there").iterdir():
        tool.chmod(0o755)
    shell = {"PATH": "%s/there:/usr/bin:/bin" % fleet.path}
    fleet.machines = {"a": {"initialised": {}, "jaco-packages": {"shell": shell}, **machine()}}
    said = fleet.jaco("server", "add", "--package", "dist", "a").stdout
    assert "no installation candidate; W: Failed to fetch http://mirror.test/  Could not resolve" in said


@pytest.mark.parametrize("more,part", [
    ({"system": "fedora", "release": "41", "architecture": "x86_64"}, "install --engine"),
    ({"release": "14"}, "install --engine"), ({}, "--allow-downgrades")])
def test_other_distributions_get_the_archive(fleet, more, part):
    """Debian its own package, and the archive where there is none for that release."""
    fleet.machines = {"a": {"initialised": {}, "jaco-packages": {}, **machine(machine="x86_64", **more),
                            **member("n1")}}
    if more:
        said = fleet.jaco("server", "add", "--package", "dist", "a")
        assert "found no package for" in said.stdout + said.stderr
    (fleet.path / "dist" / "jaco_1.9_linux-x86_64.tar.gz").write_text("")
    said = fleet.jaco("server", "add", "--package", "dist", "a")
    assert fleet.asked(part) == ["a"], said


def test_a_server_is_found_by_its_address_and_a_failed_login_is_not_called_an_unknown_name(fleet):
    fleet.use("prod", "root@10.0.0.1", "root@10.0.0.2")
    fleet.machines = {"root@10.0.0.1": {}, "root@10.0.0.2": {}}
    assert fleet.jaco("server", "exec", "--on", "10.0.0.2", "--", "uptime").returncode == 0
    assert fleet.asked("uptime") == ["root@10.0.0.2"]
    fleet.machines = {}
    done = fleet.jaco("server", "exec", "--on", "n1", "--", "uptime")
    assert done.returncode == 69 and "responds on no server" in done.stderr, done


def test_the_list_of_servers_follows_the_cluster(fleet):
    """Someone else has removed the server old, and added n3 under another user."""
    fleet.use("prod", "bob@old", "bob@a", "web")
    nodes = {"ssh": "root@a"}, {"ssh": "root@10.0.0.2"}, {"ssh": "root@c"}
    fleet.machines = {"bob@a": cluster("n1", *nodes), "web": cluster("n2", *nodes), "bob@c": cluster("n3", *nodes),
                      "~/.ssh/config": {"web": "user bob\nhostname 10.0.0.2\nport 22"}}
    assert fleet.jaco("server", "exec", "--", "uptime").returncode == 0
    assert sorted(fleet.asked("uptime")) == ["bob@a", "bob@c", "web"]
    assert fleet.contexts() == {"prod": ["ssh://bob@a", "ssh://web", "ssh://bob@c"]}


def test_a_cluster_of_an_older_version_learns_its_addresses(fleet):
    """The node n3 has joined by hand."""
    fleet.use("prod", "web1", "web2")
    fleet.machines = {"web%d" % i: cluster("n%d" % i, {}, {}, {}) for i in (1, 2)}
    done = fleet.jaco("server", "exec", "--", "uptime")
    assert done.returncode == 0 and "n3 is left out" in done.stderr, done
    assert fleet.asked('{"ssh": "web1"}') == ["web1"] and fleet.asked('{"ssh": "web2"}') == ["web2"]


@pytest.mark.parametrize("answer", [cluster("n1", {"ssh": "a"}, quorum=False), cluster("n1", {"ssh": "a"}, {})])
def test_a_silent_server_stays_listed_while_it_may_be_a_member(fleet, answer):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": answer}
    assert fleet.jaco("server", "list").returncode == 1
    assert fleet.contexts() == {"prod": ["ssh://a", "ssh://b"]}


@pytest.mark.parametrize("other", [{"b": cluster("n1", {"ssh": "b"})}, {}])
def test_a_server_that_has_joined_another_cluster_does_not_take_over_the_context(fleet, other):
    fleet.use("prod", "a", "b")
    nodes = {"ssh": "a"}, {"ssh": "x"}
    fleet.machines = dict(other, a=cluster("n1", *nodes, cluster_id="0c-2"), x=cluster("n2", *nodes, cluster_id="0c-2"))
    done = fleet.jaco("server", "exec", "--", "uptime")
    assert done.returncode and ("different clusters" in done.stderr) == bool(other), done
    assert "x" not in fleet.asked("uptime") and fleet.contexts() == {"prod": ["ssh://a", "ssh://b"]}


def test_a_recorded_address_that_leads_to_another_machine_is_not_used(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": cluster("n1", {"ssh": "a"}, {"ssh": "x"}), "x": cluster("n2", {}, {}, cluster_id="0c-2")}
    assert "n2 is left out" in fleet.jaco("server", "exec", "--", "uptime").stderr
    assert fleet.asked("uptime") == ["a"]


def test_the_address_of_a_tunnel_is_not_recorded(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": cluster("n1", {}), "~/.ssh/config": {"a": "user root\nhostname localhost\nport 2201"}}
    assert fleet.jaco("server", "exec", "--", "uptime").returncode == 0 and not fleet.asked("node.address")


def test_an_alias_stays_listed_while_jaco_is_stopped_there(fleet):
    fleet.use("prod", "a", "b", "web")
    nodes = {"ssh": "a"}, {"ssh": "b"}, {"ssh": "10.0.0.3"}
    fleet.machines = {"a": cluster("n1", *nodes), "b": cluster("n2", *nodes),
                      "web": {"cluster status": {"status": 69}}}
    assert fleet.jaco("server", "exec", "--on", "web", "--", "uptime").returncode == 0
    assert fleet.contexts() == {"prod": ["ssh://a", "ssh://b", "ssh://web"]}


@pytest.mark.parametrize("former, purged", [("0c-1", ["x"]), ("0c-2", [])])
def test_a_removed_node_can_be_purged_after_it_has_left_the_list(fleet, former, purged):
    fleet.use("prod", "a")
    fleet.machines = {"a": cluster("n1", {"ssh": "a"}), "x": member("n2", removed="yes", cluster_id=former)}
    fleet.jaco("server", "remove", "--purge", "--yes", "x")
    assert fleet.asked("apt-get purge") == purged


def test_a_server_that_hangs_does_not_hold_up_the_next_one(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": {"": {"run": ["/bin/sleep", "600"]}},
                      "b": cluster("n2", {"ssh": "a", "state": "unreachable"}, {"ssh": "b"})}
    rows = json.loads(fleet.jaco("server", "list", "-o", "json").stdout)
    assert [(row["node"], row.get("daemons")) for row in rows][0] == ("n1", "unreachable")


@pytest.mark.parametrize("name, version, address, why", [
    ("n2", "1.9", "192.0.2.3:7001", "name of the member n2"), ("n1", "1.8", "192.0.2.3:7001", "older JACO"),
    ("n1", "1.9", "[2001:db8::3]:7001", "no IPv4 address")])
def test_replacement_that_could_not_join_removes_nothing(fleet, name, version, address, why):
    fleet.use("prod", "a", "b")
    fleet.machines = {
        "b": cluster("n2", {"ssh": "a", "state": "unreachable", "version": "1.9"}, {"ssh": "b", "version": "1.9"},
                     peer_addr="192.0.2.2:7001"),
        "c": {**machine(), **member(name, initialised=False, version=version, peer_addr=address)}}
    done = fleet.jaco("server", "replace", "--yes", "n1", "c")
    assert done.returncode != 0 and why in done.stdout + done.stderr, done
    assert not fleet.asked("node remove") and fleet.contexts() == {"prod": ["ssh://a", "ssh://b"]}


def test_dry_run_of_a_reboot_fails_if_its_handover_would(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": {"is-system-running": {"out": "2\n"}, "--force": {}, **member("n1"),
                            "node handover": {"status": 1, "err": "n2 is unreachable\n"}}}
    done = fleet.jaco("server", "reboot", "--dry-run")
    assert done.returncode != 0 and "n2 is unreachable" in done.stderr, done
    assert fleet.jaco("server", "reboot", "--dry-run", "--if-needed").returncode == 0


def test_another_server_spreads_the_primaries_if_this_machine_reboots(fleet):
    fleet.use("prod", "127.0.1.1", "b")
    script = {"is-system-running": {"out": "2\n"}, "rebalance --help": {"out": "3"}}
    fleet.machines = {"127.0.1.1": {**script, **member("n1")}, "b": member("n2")}
    assert fleet.jaco("server", "reboot", "--on", "127.0.1.1").returncode == 0
    assert fleet.asked("--collect jaco rebalance --max-primaries 3") == ["b"]


def test_replacement_without_a_majority_changes_nothing(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"b": cluster("n2", {"ssh": "a", "state": "unreachable"}, {"ssh": "b"}, quorum=False), "c": {}}
    assert "jaco cluster recover" in fleet.jaco("server", "replace", "--yes", "n1", "c").stderr
    assert "c" not in fleet.asked("")


def test_a_repository_stays_on_its_server(fleet, dial):
    fleet.use("prod", "a", "root@[fd00::2]:22", "root@fd00::3")
    fleet.machines = {"a": dial, "root@fd00::3": {"test -e": {"out": "found\n"}}}
    done = fleet.jaco("server", "git", "shop")
    assert done.stdout.startswith("git remote add jaco ssh://root@[fd00::3]/var/lib/jaco/git/shop\n"), done
    assert fleet.asked("pre-receive") == ["root@fd00::3"]
    del fleet.machines["root@fd00::3"]
    done = fleet.jaco("server", "git", "shop")
    assert done.returncode and "whether root@fd00::3 has the repository of shop: ssh: connect" in done.stderr, done
    fleet.machines = {"a": dial, "ssh://root@[fd00::2]:22": {}, "root@fd00::3": {}}
    assert "ssh://a/var/lib/jaco/git/shop\n" in fleet.jaco("server", "git", "shop").stdout
    said = fleet.jaco("server", "git", "shop-staging").stdout
    assert said.startswith("git remote add staging ssh://") and "git push staging main" in said, said


def test_server_git_installs_missing_git(fleet, dial):
    there = fleet.path / "there"
    there.mkdir()
    for name in "sh", "id", "mount", "grep", "tail":
        (there / name).symlink_to(shutil.which(name))
    (there / "apt-get").write_text('#!/bin/sh\necho "$*" >>%s/calls; [ $1 = update ] || grep update %s/calls\n'
                                   % (there, there))
    (there / "apt-get").chmod(0o755)
    fleet.use("prod", "a")
    fleet.machines = {"a": {**dial, "echo missing": {"out": "missing\n"}, "apt-get": {"shell": {"PATH": str(there)}}}}
    done = fleet.jaco("server", "git", "shop")
    calls = (there / "calls").read_text().splitlines()
    assert done.returncode == 0 and [c.split()[0] for c in calls] == ["install", "update", "install"], (done, calls)
    assert calls[-1].endswith(" git")


def test_server_exec_preserves_argument_boundaries(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": {}}
    fleet.jaco("server", "exec", "--", "rm", "-r", "/srv/my data")
    assert fleet.asked("'/srv/my data'") == ["a"]
    fleet.jaco("server", "exec", "--", "uptime | cat")
    assert fleet.asked("uptime | cat") == ["a"]


def test_server_exec_streams_all_output_without_buffering(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": {"hostname": {"out": "no newline"},
                            "zeros": {"run": ["/bin/sh", "-c", "/usr/bin/head -c 300000000 /dev/zero | "
                                                               "/usr/bin/tr '\\0' x"]}}}
    assert fleet.jaco("server", "exec", "--", "hostname").stdout == "a  no newline\n"
    done = subprocess.run([os.path.join(BUILD, "cli", "jaco"), "server", "exec", "--", "zeros"], env=fleet.env,
                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=120, check=False,
                          preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (250000000, 250000000)))
    assert done.returncode == 0


def test_server_without_raftd_is_skipped(fleet, dial):
    fleet.use("prod", "a", "b")
    jaco = os.path.join(BUILD, "cli", "jaco")
    fleet.machines = {"a": {"dial-stdio": {"run": [jaco, "--root", str(fleet.path / "none"), "dial-stdio"]}}, "b": dial}
    done = fleet.jaco("cluster", "status", "-o", "json")
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout)["host"] == "n2"


@needs_root
def test_other_commands_take_the_password_of_sudo_too(fleet, dial):
    fleet.use("prod", "a")
    fleet.machines = {"a": with_password(fleet, "a", jaco=DIAL % (BUILD, fleet.path))}
    status, screen = fleet.type(["cluster", "status", "-o", "json"], [PASSWORD])
    assert status == 0 and '"host": "n2"' in screen, screen


def test_cluster_init_enables_the_node_at_boot(fleet):
    """What a unit's command leaves behind ends with it."""
    class Founder(FakeRaftd):
        def answer(self, send, mid, method, req):
            if method == "cluster.init":
                send([1, mid, None, {"cluster_id": "0c-1", "host": "n1", "name": "prod", "identity": "x",
                                     "token": "00"}])
            else:
                super().answer(send, mid, method, req)

    systemctl = fleet.path / "systemctl"
    systemctl.write_text('#!/bin/sh\n/bin/sleep 0.2; echo "$*" >>%s/enabled; exit $STATUS\n' % fleet.path)
    systemctl.chmod(0o755)
    raftd = Founder(str(fleet.path / "run"), "n1", Store(), roles=("any",))
    os.link(str(fleet.path / "run" / "raftd" / "any.sock"), str(fleet.path / "run" / "jaco.sock"))
    init = ["/usr/bin/unshare", "--mount", "/bin/sh", "-c", "/bin/mount -t tmpfs tmpfs /run; "
            "/bin/mkdir -p /run/systemd/system; \"$@\"; /bin/cat %s/enabled" % fleet.path,
            "sh", os.path.join(BUILD, "cli", "jaco"), "--root", str(fleet.path), "cluster", "init", "-o", "name"]
    done = subprocess.run(init, env=dict(fleet.env, STATUS="0"), capture_output=True, text=True, check=False)
    assert done.stdout == "0c-1\n--quiet --no-ask-password enable jaco.target\n" and not done.stderr, done
    done = subprocess.run(init, env=dict(fleet.env, STATUS="1"), capture_output=True, text=True, check=False)
    raftd.close()
    assert "does not start at the next boot" in done.stderr


def test_server_that_dies_during_its_removal_counts_as_unreachable(fleet):
    fleet.use("prod", "a", "b")
    fleet.machines = {"a": {"systemctl start": member("n1", 2)["cluster status"], "": {"status": 255}},
                      "b": dict(cluster("n2", {"ssh": "a"}, {"ssh": "b"}),
                                **{"until jaco get node": {}, "node remove": {"status": 69, "err": "no answer"}})}
    asked = fleet.jaco("server", "remove", "--yes", "a")
    assert asked.returncode and "if it is gone for good, add --force" in asked.stderr, asked.stderr
    done = fleet.jaco("server", "remove", "--yes", "--force", "a")
    assert done.returncode == 0 and fleet.asked("until jaco get node") == ["b"], done.stderr


def test_unreachable_server_is_removed_through_the_others(fleet):
    """The script runs at a, where jaco(1) is a table too."""
    jaco = fleet.path / "jaco"
    jaco.write_text("""#!/bin/sh
case "$*" in
"get node "*) echo '{"state": "'$(cat %s)'"}' ;;
*) echo "$*" >>%s ;;
esac
""" % (fleet.path / "state", fleet.path / "said"))
    jaco.chmod(0o755)
    (fleet.path / "sleep").write_text('#!/bin/sh\n[ -z "$LATER" ] || echo $LATER >%s/state\n' % fleet.path)
    (fleet.path / "sleep").chmod(0o755)
    (fleet.path / "state").write_text("ready")
    fleet.use("prod", "a", "b", "c")
    run = {"run": ["/bin/sh", "-c", "/usr/bin/tail -1 %s/machines.log | /usr/bin/python3 -c "
                   "'import json, sys; print(json.load(sys.stdin)[1])' | PATH=%s:/usr/bin:/bin /bin/sh"
                   % (fleet.path, fleet.path)]}
    nodes = {"ssh": "a"}, {"ssh": "b"}, {"ssh": "c"}
    fleet.machines = {"a": dict(cluster("n1", *nodes), **{"until jaco get node": run}), "b": cluster("n2", *nodes)}
    asked = fleet.jaco("server", "remove", "--yes", "c")
    assert asked.returncode and "--force" in asked.stderr and len(fleet.contexts()["prod"]) == 3, asked.stderr
    alive = fleet.jaco("server", "remove", "--yes", "--force", "c")
    assert alive.returncode and "n3 answers the other members" in alive.stderr, alive.stderr
    fleet.env["LATER"] = "unreachable"      # it has only just died
    done = fleet.jaco("server", "remove", "--yes", "--force", "c")
    assert done.returncode == 0 and "c is unreachable" in done.stdout, done.stderr
    assert "until the other members count n3 as unreachable" in done.stdout
    assert (fleet.path / "said").read_text() == "node remove n3 --force\n"
    assert fleet.contexts() == {"prod": ["ssh://a", "ssh://b"]}


@pytest.mark.parametrize("state, options, is_removed", [("unreachable", ["--force"], True), ("unreachable", [], False),
                                                        ("ready", ["--force"], False)])
def test_server_that_answers_ssh_is_removed_by_force_only_if_it_is_cut_off(fleet, state, options, is_removed):
    jaco = fleet.path / "jaco"
    jaco.write_text("""#!/bin/sh
case "$*" in
"get nodes"*) echo n1; echo n2 ;;
"get node "*) echo '{"state": "%s"}' ;;
"node remove n1") echo its data is there >&2; exit 69 ;;
esac
""" % state)
    (fleet.path / "sleep").symlink_to("/bin/true")
    jaco.chmod(0o755)
    fleet.use("prod", "a", "b")
    shell = {"shell": {"PATH": "%s:/usr/bin:/bin" % fleet.path}}
    fleet.machines = {"a": member("n1", 2), "b": dict(member("n2", 2), **{"node remove": shell})}
    done = fleet.jaco("server", "remove", "--yes", *options, "a")
    assert ("ssh://a" not in fleet.contexts()["prod"]) == is_removed, done.stderr
    assert is_removed or "its data is there" in done.stderr


def test_a_token_is_refused_over_ssh(fleet):
    fleet.use("prod", "a")
    fleet.machines = {"a": member("n1")}
    for words in (["get", "nodes"], ["server", "exec", "--", "true"], ["server", "list"], ["server", "add", "a"]):
        done = fleet.jaco("--token", "garbage", *words)
        assert done.returncode == 65 and "through SSH" in done.stderr and not fleet.asked(""), done
