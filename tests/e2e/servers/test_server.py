# SPDX-License-Identifier: Apache-2.0
"""jaco server: from machines with nothing but sshd to a cluster, by the commands that a new user types."""
import contextlib
import glob
import json
import os
import subprocess

import pytest

from lab import JACO, wait_for
from lab_cluster import Wire
from lab_engine import Engine
from lab_machine import Laptop, Machine, make_key, package, repackage, sign

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

NET = "10.97.0."
COMPOSE = "services:\n  web:\n    image: jaco/test:1\n    expose: ['8080']\n"
OVERLAY = ("deployment: hello\nroutes:\n  - {domain: hello.localhost, service: web, port: 8080, tls: off}\n"
           "services:\n  - {name: web, replicas: 3}\n")
WORK = "/var/cache/jaco-packages/upgrade"
# One line for each request until the file goes away: its status.
ASK = ("while [ -e %s ]; do "
       "curl -s -o /dev/null -m 10 -w '%%{http_code}\\n' -H 'Host: hello.localhost' http://%s/; sleep 0.1; done")


class Fleet:
    def __init__(self, where, net=NET):
        self.wire = Wire()
        self.laptop = Laptop(self.wire, net + "100")
        self.where = where
        self.deb = package(where, "1.0+1")
        self.key = where + "/release"
        self.machines = [Machine(self.wire, "m%d" % i, net + str(i), self.laptop.key) for i in (1, 2, 3)]
        self.targets = ["root@" + m.address for m in self.machines]

    def nodes(self):
        return {n["host"]: n["state"] for n in json.loads(self.laptop.must("get", "nodes", "-o", "json"))}

    def push(self, image):
        """An image that only the laptop's engine has."""
        engine = Engine()
        self.laptop.engine = engine.socket
        try:
            return self.laptop.must("server", "push", image)
        finally:
            engine.close()

    def write(self, name, compose, overlay):
        """Returns the path of its jaco.yaml."""
        folder = "%s/%s" % (self.where, name)
        os.mkdir(folder)
        for file, text in (("compose.yaml", compose), ("jaco.yaml", overlay)):
            with open(folder + "/" + file, "w") as f:
                f.write(text)
        return folder + "/jaco.yaml"

    def versions(self):
        return [row["package"].split("~")[0] for row in json.loads(self.laptop.must("server", "list", "-o", "json"))]

    def release(self, version, broken=None, source=None):
        """The path of a signed package."""
        path = repackage(source or self.deb, "%s/%s" % (self.where, version), version, broken)
        sign(os.path.dirname(path), self.key)
        return path

    @contextlib.contextmanager
    def under_load(self):
        """Request the page from every server, and check afterwards that no request has failed."""
        going = self.laptop.dir + "/going"
        open(going, "w").close()
        askers = [subprocess.Popen(self.laptop.enter("sh", "-c", ASK % (going, m.address)),
                                   stdout=subprocess.PIPE, text=True) for m in self.machines]
        try:
            yield
        finally:
            os.unlink(going)
            answers = [a.communicate()[0].split() for a in askers]
        print("requests:", [len(a) for a in answers])
        assert all(answers) and {code for a in answers for code in a} == {"200"}

    def close(self):
        for thing in self.machines + [self.laptop, self.wire]:
            thing.close()


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    made = Fleet(str(tmp_path_factory.mktemp("dist")))
    try:
        for machine in made.machines[:2]:
            machine.boot()
        yield made
    finally:
        made.close()


def votes(said):
    """The column VOTER of the table of nodes."""
    return [line.split()[2] for line in said.splitlines() if line.split()[1:2] == ["READY"]]


def test_server_add_can_be_repeated_after_one_server_was_down(fleet):
    add = ("server", "add", "--package", fleet.where) + tuple(fleet.targets)
    status, said = fleet.laptop.jaco(*add)
    assert status != 0 and "1 of 3 servers failed" in said
    assert [line.split()[0] for line in said.splitlines() if "FAILED" in line] == [fleet.targets[2]]
    assert fleet.nodes() == {"m1": "ready", "m2": "ready"}
    assert votes(said) == ["yes", "no"] and "Not every server votes" in said, said
    fleet.machines[2].boot()
    said = fleet.laptop.must(*add)
    assert votes(said) == ["yes"] * 3 and "Not every server votes" not in said, said
    assert [line.split()[0] for line in said.splitlines() if "installing" in line] == [fleet.targets[2]]
    assert fleet.nodes() == {"m1": "ready", "m2": "ready", "m3": "ready"}
    assert "installing" not in fleet.laptop.must(*add)


def test_adding_reports_servers_that_cannot_reach_each_other(fleet):
    """As where a provider's firewall blocks WireGuard."""
    last = fleet.machines[2]
    last.run("nft 'table ip provider { chain in { type filter hook input priority -300; udp dport 51820 drop; }; }'")
    wait_for("the mesh to break", lambda: '"lost"' in fleet.laptop.must("mesh", "-o", "json"))
    status, said = fleet.laptop.jaco("server", "add", "--package", fleet.where, *fleet.targets)
    last.run("nft delete table ip provider")
    assert status != 0 and "problems: " in said and "port 51820" in said and "`jaco mesh`" in said, said
    wait_for("the mesh to return", lambda: '"lost"' not in fleet.laptop.must("mesh", "-o", "json"))


def test_adding_succeeds_while_another_member_is_unreachable(fleet):
    fleet.wire.cut("m3")
    wait_for("m3 to be missed", lambda: fleet.nodes()["m3"] == "unreachable")
    fleet.laptop.must("server", "add", "--package", fleet.where, *fleet.targets[:2])
    fleet.wire.mend()
    wait_for("m3 in the cluster", lambda: fleet.nodes()["m3"] == "ready")


def test_commands_work_from_the_laptop(fleet):
    rows = json.loads(fleet.laptop.must("server", "list", "-o", "json"))
    assert [(r["server"], r["node"], r["daemons"]) for r in rows] == [
        ("root@%s%d" % (NET, i), "m%d" % i, "active") for i in (1, 2, 3)]
    said = fleet.laptop.must("server", "exec", "--", "hostname")
    assert sorted(said.split()[1::2]) == ["m1", "m2", "m3"]
    said = fleet.laptop.must("server", "exec", "--on", fleet.targets[1], "--", "hostname")
    assert said.split() == [fleet.targets[1], "m2"]
    assert fleet.laptop.must("server", "exec", "--on", "m2", "--on", fleet.targets[1], "--", "hostname") == said
    fleet.machines[1].run("systemctl stop jaco-raftd")
    try:
        assert fleet.laptop.must("server", "exec", "--on", "m2", "--", "hostname") == said
        status, said = fleet.laptop.jaco("server", "remove", "m4", "--yes")
        assert status != 0 and "there is no server m4" in said, said
    finally:
        fleet.machines[1].run("systemctl start jaco-raftd")


def test_commands_wait_for_a_raftd_that_restarts_but_not_for_a_stopped_one(fleet):
    """An upgrade restarts raftd twice."""
    machine = fleet.machines[0]
    slow = "/run/systemd/system/jaco-raftd.service.d"
    machine.run("mkdir %s; printf '[Service]\\nExecStartPre=/bin/sleep 2\\n' >%s/slow.conf; systemctl daemon-reload"
                % (slow, slow))
    try:
        for command in ("jaco cluster status", "jaco dial-stdio </dev/null"):
            machine.run("systemctl restart --no-block jaco-raftd; "
                        "until systemctl show -p SubState jaco-raftd | grep -q start-pre; do sleep 0.05; done; " +
                        command)
        warnings = "journalctl -u 'jaco-*' -o cat | grep -c 'raftd is not responding;' || true"
        assert machine.run(warnings).strip() == "0"
        assert "raftd is not responding" in machine.run("systemctl stop jaco-raftd; timeout 7 jaco status 2>&1; "
                                                        "[ $? = 69 ]")
        wait_for("the daemons' warning", lambda: machine.run(warnings).strip() != "0")
    finally:
        machine.run("rm -r %s; systemctl daemon-reload; systemctl start jaco-raftd" % slow)
    wait_for("m1 in the cluster", lambda: set(fleet.nodes().values()) == {"ready"})


def test_server_push_sends_a_local_image_to_servers_that_lack_it(fleet):
    """Who has it already is left alone."""
    engine = Engine()
    fleet.laptop.engine = engine.socket
    try:
        said = fleet.laptop.must("server", "push", "jaco/test:1")
        assert said.count("got jaco/test:1") == 3
        assert fleet.laptop.must("server", "push", "jaco/test:1").count("has jaco/test:1") == 3
        status, said = fleet.laptop.jaco("server", "push", "jaco/no-such:1")
        assert status != 0 and "no container engine on this machine has image jaco/no-such:1" in said
    finally:
        engine.close()
    with open(fleet.where + "/compose.yaml", "w") as f:
        f.write(COMPOSE)
    with open(fleet.where + "/jaco.yaml", "w") as f:
        f.write(OVERLAY)
    fleet.laptop.must("apply", fleet.where + "/jaco.yaml", "--wait")


def test_git_push_deploys_or_is_rejected(fleet):
    """The .env file is not in the repository, and a hanging build does not block later pushes after Ctrl-C."""
    folder = fleet.laptop.dir + "/shop"

    def shell(script):
        r = subprocess.run(fleet.laptop.enter("sh", "-ec", "cd shop; " + script), cwd=fleet.laptop.dir, text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
        return r.returncode, r.stdout

    def push(dockerfile, command="git push jaco main"):
        with open(folder + "/Dockerfile", "w") as f:
            f.write("FROM jaco/test:1\n" + dockerfile)
        return shell("git add -A; git -c user.name=a -c user.email=a@b.c commit -qm change; " + command)

    os.mkdir(folder)
    for name, text in (("compose.yaml", "services: {web: {build: ., env_file: .env, expose: ['8080']}}\n"),
                       ("jaco.yaml", "deployment: shop\n"), (".gitignore", ".env\n"), (".env", "COLOUR=blue\n")):
        with open(folder + "/" + name, "w") as f:
            f.write(text)
    shell("git init -qb main; " + fleet.laptop.must("server", "git", "shop", "--env-file", folder + "/.env", "-q"))
    status, said = push("ENV A=1\n")
    assert status == 0 and "shop: all replicas are running" in said, said
    assert "COLOUR=blue" in fleet.laptop.must("server", "exec", "--", "docker inspect $(docker ps -q)")
    with open(folder + "/.env", "w") as f:
        f.write("COLOUR=green\n")
    for is_new in True, False:
        said = fleet.laptop.must("server", "git", "shop", "--env-file", folder + "/.env")
        assert ("all replicas are running" in said) == is_new, said
    assert "COLOUR=green" in fleet.laptop.must("server", "exec", "--", "docker inspect $(docker ps -q)")
    status, said = push("ENV A=1\n\n", "git -c user.name=a -c user.email=a@b.c commit -qm more --allow-empty; "
                        "git clone -q --depth 1 file://$PWD ../ci; "
                        "git -C ../ci push --force $(git remote get-url jaco) main")
    assert status == 0, said
    status, said = push("CMD exit 1\n")
    assert status and "exited with status 1" in said and "rejected" in said, said
    status, said = push("ENV A=2\n", "git push jaco main:feature")
    assert status and "git push jaco BRANCH:main" in said, said
    fleet.machines[0].run("usermod -s /bin/sh root")    # dash stays between sshd and git
    status, said = push('RUN ["/bin/kit", "pause"]\n',
                        "timeout 100 git push jaco main >../pushed 2>&1 & "
                        "until grep -qs 'Step 2' ../pushed; do kill -0 $!; sleep 0.1; done; "
                        "kill $!; cat ../pushed; wait $!")
    assert status and "Step 2" in said, said
    fleet.machines[0].run("touch /var/lib/jaco/git/shop/index.lock")
    status, said = push("ENV A=3\n")
    assert status == 0, said
    fleet.laptop.must("delete", "shop", "--yes", "--wait")


def test_a_push_that_mounts_code_beside_data_on_another_node_is_refused(fleet):
    folder = os.path.dirname(fleet.write(
        "notes", "services: {web: {image: 'jaco/test:1', volumes: ['data:/data']}}\nvolumes: {data: {}}\n",
        "deployment: notes\nservices: [{name: web, placement: hosts, hosts: [m2]}]\n"))
    fleet.laptop.must("apply", folder + "/jaco.yaml", "--wait")
    r = subprocess.run(fleet.laptop.enter("sh", "-ec", """
        echo 'deployment: notes' >jaco.yaml; mkdir src; echo code >src/a
        sed -i "s|'data:/data'|&, './src:/src'|" compose.yaml
        git init -qb main; %s
        git add -A; git -c user.name=a -c user.email=a@b.c commit -qm change; git push jaco main
        """ % fleet.laptop.must("server", "git", "notes", "-q")),
        cwd=folder, text=True, capture_output=True, timeout=120)
    assert r.returncode and "its data is on m2" in r.stderr and "jaco volume move notes/data m1" in r.stderr, r
    fleet.laptop.must("delete", "notes", "--volumes", "--yes", "--wait")


def test_a_changed_package_is_refused_on_all_servers(fleet):
    make_key(fleet.key)
    assert fleet.laptop.must("server", "trust", fleet.key + ".pub").count("trusts key") == 3
    assert fleet.laptop.must("audit", "--type", "key_rotated").count("key_rotated") == 3
    with fleet.under_load():
        changed = fleet.release("1.0+2")
        os.replace(repackage(fleet.deb, fleet.where + "/other", "1.0+2", "dnsd"), changed)
        status, said = fleet.laptop.jaco("server", "upgrade", changed)
    print(said)
    assert status == 1 and "upgrade_verification_failed: nothing was changed" in said, said
    assert fleet.versions() == ["1.0+1"] * 3


def test_a_version_that_does_not_start_is_undone_and_fails_no_request(fleet):
    """The server has no file of its previous package, and the upgrade stops before the other servers."""
    fleet.machines[0].run("rm -r /var/cache/jaco-packages")
    with fleet.under_load():
        status, said = fleet.laptop.jaco("server", "upgrade", fleet.release("1.0+3", broken="proxyd"))
    print(said)
    assert status == 1 and "upgrade_failed: the upgrade stopped at %s" % fleet.targets[0] in said, said
    assert "jaco-proxyd does not start. The upgrade was undone" in said and said.count("installing") == 1, said
    assert fleet.versions() == ["1.0+1"] * 3
    assert fleet.laptop.must("audit", "--type", "upgrade_failed").count("1.0+3") == 1


def test_a_failed_upgrade_is_undone_after_the_command_and_its_connection_are_gone(fleet):
    """Here postinst restarts the daemons.  The machines of the other tests forbid that."""
    first = fleet.machines[0]
    first.run("rm -f /usr/sbin/policy-rc.d")
    with fleet.under_load():
        argv = fleet.laptop.enter(JACO, "server", "upgrade", fleet.release("1.0+4", broken="raftd"))
        with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as command:
            wait_for("the upgrade", lambda: first.run("grep -sx '1.0+4.*' %s/plan && journalctl -u upgrade-jaco | "
                                                      "grep 'to 1.0+4'" % WORK), 120)
            command.kill()
        fleet.laptop.disconnect()
        result = wait_for("its result", lambda: first.run("cat %s/result" % WORK), 300)
    assert "jaco-raftd does not start. The upgrade was undone" in result
    assert fleet.versions() == ["1.0+1"] * 3


def test_an_upgrade_fails_no_request(fleet):
    pids = "systemctl show --value -p MainPID jaco-raftd jaco-proxyd jaco-runtimed"
    before = [set(m.run(pids).split()) for m in fleet.machines]
    with fleet.under_load():
        said = fleet.laptop.must("server", "upgrade", fleet.release("1.0+5"))
    print(said)
    assert said.count("is healthy") == said.count("is signed with the trusted key") == 3
    assert fleet.versions() == ["1.0+5"] * 3
    for machine, old in zip(fleet.machines, before):
        assert not old & set(machine.run(pids).split())
        assert "TRIAL" not in machine.run("systemctl show -p Environment jaco-raftd")


def test_daemons_run_again_after_remove_and_install(fleet):
    machine = fleet.machines[1]
    machine.run("apt-get remove -y jaco")
    assert machine.run("systemctl is-active jaco-raftd || true").strip() == "inactive"
    machine.run("dpkg -i $(ls -t /var/cache/jaco-packages/*.deb | head -n 1)")
    assert machine.run("systemctl is-enabled jaco.target; systemctl is-active jaco.target jaco-raftd").split() == [
        "enabled", "active", "active"]
    wait_for("m2 in the cluster", lambda: fleet.nodes()["m2"] == "ready")


def test_removed_server_is_purged_and_its_replicas_are_rescheduled(fleet):
    fleet.laptop.must("server", "remove", "--purge", "--yes", "m3")
    assert fleet.nodes() == {"m1": "ready", "m2": "ready"}
    replicas = json.loads(fleet.laptop.must("get", "replicas", "-o", "json"))
    assert sorted(r["node"] for r in replicas) in (["m1", "m1", "m2"], ["m1", "m2", "m2"])
    assert fleet.machines[2].run("dpkg-query -W -f '${db:Status-Abbrev}' jaco 2>/dev/null; ls -d /var/lib/jaco/raftd "
                                 "2>/dev/null; true").strip() in ("", "un")
    left = fleet.machines[2].run("nft list ruleset; ip -o link; ip rule; docker ps -a; docker network ls; "
                                 "getent passwd; getent group; ls /var/cache /etc/systemd/system/*.wants 2>/dev/null "
                                 "|| true")
    assert "jaco" not in left and "fwmark" not in left
    wait_for("the page", lambda: subprocess.run(fleet.laptop.enter(
        "curl", "-sf", "-H", "Host: hello.localhost", "http://%s1/" % NET), capture_output=True).returncode == 0)


def test_self_upgrade_from_a_url_undoes_an_archive_that_does_not_start(fleet):
    """Like the archives of 0.1.0, the installed one has no installer, and its file is gone."""
    machine = fleet.machines[2]
    package(fleet.where + "/archive", "1.0+5", with_archive=True)
    archive, = glob.glob(fleet.where + "/archive/*.tar.gz")
    machine.run("tar -xz -C /tmp && /tmp/jaco_*/install && rm /usr/lib/jaco/install && systemctl start jaco.target",
                archive)
    wait_for("the daemons", lambda: machine.run("jaco daemons"))
    machine.run("cat >/etc/jaco/release.pub", fleet.key + ".pub")
    broken = fleet.release("1.0+6", broken="dnsd", source=archive)
    url = "http://%s:8000/%s" % (fleet.laptop.address, os.path.basename(broken).replace("+", "%2B"))
    with subprocess.Popen(fleet.laptop.enter("busybox", "httpd", "-f", "-p", "8000", "-h",
                                             os.path.dirname(broken))) as server:
        try:
            wait_for("the web server", lambda: machine.run("curl -sfI " + url))
            machine.run("mount --bind /tmp /tmp && mount -o remount,bind,noexec /tmp")  # as on a hardened server
            said = machine.run("! jaco self-upgrade %s 2>&1" % url)
            machine.run("umount /tmp")
        finally:
            server.kill()
    print(said)
    assert "is signed with the trusted key" in said and "jaco-dnsd does not start. The upgrade was undone" in said
    assert machine.run("cat /usr/lib/jaco/version; jaco daemons >/dev/null") == "1.0+5\n"
