# SPDX-License-Identifier: Apache-2.0
"""Upgrades of packaged servers, good and bad, while clients send requests.  The tests build on each other."""
import contextlib
import glob
import json
import os
import subprocess

import pytest

from conditions import advised, find
from lab import JACO, TOP, begin, wait_for
from lab_machine import build_package, make_key, repackage, sign
from levels import LEVEL, PREVIOUS
from test_server import Fleet

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

COMPOSE = "services:\n  web:\n    image: jaco/test:1\n    expose: ['8080']\n"
OVERLAY = ("deployment: hello\nroutes:\n  - {domain: hello.localhost, service: web, port: 8080, tls: off}\n"
           "services:\n  - {name: web, replicas: 2}\n")
WORK = "/var/cache/jaco-packages/upgrade"
# Prints the status of each request.  Each has its own connection, so curl repeats none.
ASK = ("curl", "-s", "--rate", "10/s", "-m", "10", "-o", "/dev/null", "-w", "%{stderr}%{http_code}\n",
       "-H", "Host: hello.localhost", "-H", "Connection: close")


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    with contextlib.closing(Fleet(str(tmp_path_factory.mktemp("dist")), "10.97.0.")) as made:
        made.key = made.where + "/release"
        make_key(made.key)
        yield made


@pytest.fixture(scope="module")
def servers(fleet):
    """The first two machines, as a cluster that trusts the key and serves a page.  Their package has the version of the
    previous release."""
    for machine in fleet.machines[:2]:
        machine.boot()
    fleet.laptop.must("server", "add", "--package", repackage(fleet.deb, fleet.where + "/previous", PREVIOUS),
                      *fleet.targets[:2])
    assert fleet.laptop.must("server", "trust", fleet.key + ".pub").count("trusts key") == 2
    assert fleet.laptop.must("audit", "--type", "key_rotated").count("key_rotated") == 2
    with fleet.local_engine():
        fleet.laptop.must("server", "push", "jaco/test:1")
    fleet.laptop.must("apply", fleet.write("hello", COMPOSE, OVERLAY), "--wait")
    return fleet.machines[:2]


def versions(fleet):
    return [row["package"].split("~")[0] for row in json.loads(fleet.laptop.must("server", "list", "-o", "json"))]


def release(fleet, version, broken=None, source=None):
    """The path of a signed package."""
    path = repackage(source or fleet.deb, "%s/%s" % (fleet.where, version), version, broken)
    sign(os.path.dirname(path), fleet.key)
    return path


@contextlib.contextmanager
def under_load(fleet, servers):
    """Request the page from every server, and check afterwards that no request has failed."""
    askers = [begin(*fleet.laptop.enter(*ASK, "http://%s/?[1-10000]" % server.address), stderr=subprocess.PIPE,
                    text=True) for server in servers]
    yield
    for asker in askers:
        assert asker.poll() is None
        asker.kill()
        assert set(asker.communicate()[1].split("\n")[:-1]) == {"200"}


def test_a_version_that_does_not_start_is_undone_and_fails_no_request(fleet, servers):
    """The server has no file of its previous package, and the upgrade stops before the other server."""
    servers[0].run("rm -r /var/cache/jaco-packages")
    with under_load(fleet, servers):
        status, said = fleet.laptop.jaco("server", "upgrade", release(fleet, "1.0+3", broken="proxyd"))
    print(said)
    assert status == 1 and "upgrade_failed: the upgrade stopped at %s" % fleet.targets[0] in said, said
    assert "jaco-proxyd does not start. The upgrade was undone" in said and said.count("installing") == 1, said
    assert versions(fleet) == [PREVIOUS] * 2
    assert fleet.laptop.must("audit", "--type", "upgrade_failed").count("1.0+3") == 1


def test_a_failed_upgrade_is_undone_after_the_command_and_its_connection_are_gone(fleet, servers):
    """Here postinst restarts the daemons.  The machines of the other tests forbid that."""
    first = servers[0]
    first.run("rm -f /usr/sbin/policy-rc.d")
    with under_load(fleet, servers):
        argv = fleet.laptop.enter(JACO, "server", "upgrade", release(fleet, "1.0+4", broken="raftd"))
        with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as command:
            wait_for("the upgrade", lambda: first.run("grep -sx '1.0+4.*' %s/plan && journalctl -u upgrade-jaco | "
                                                      "grep 'to 1.0+4'" % WORK), 120)
            command.kill()
        fleet.laptop.disconnect()
        result = wait_for("its result", lambda: first.run("cat %s/result" % WORK), 300)
    assert "jaco-raftd does not start. The upgrade was undone" in result
    assert versions(fleet) == [PREVIOUS] * 2


def test_an_upgrade_fails_no_request(fleet, servers, monkeypatch, tmp_path):
    """Until its next start, one raftd claims to be of the previous release, so that status advises the upgrade."""
    def find_old():
        return find(fleet.laptop.must("status", "-o", "json"), "old_version")
    servers[1].run("systemctl set-environment JACO_FAULT=set%d:level && systemctl restart jaco-raftd && "
                   "systemctl unset-environment JACO_FAULT" % (LEVEL - 1))
    upgrade = advised(wait_for("the note", find_old), "jaco server upgrade")
    wait_for("the servers", lambda: set(fleet.nodes().values()) == {"ready"})
    (tmp_path / "dist").symlink_to(os.path.dirname(release(fleet, "1.0+5")))
    monkeypatch.chdir(tmp_path)
    pids = "systemctl show --value -p MainPID jaco-raftd jaco-proxyd jaco-runtimed"
    before = [set(m.run(pids).split()) for m in servers]
    with under_load(fleet, servers):
        said = fleet.laptop.must(*upgrade[1:])
    print(said)
    assert said.count("is healthy") == said.count("is signed with the trusted key") == 2
    assert said.count("Upgrade steps:") == said.partition("installing")[0].count("Upgrade steps:") == 1
    assert versions(fleet) == ["1.0+5"] * 2
    wait_for("the end of the note", lambda: not find_old())
    for machine, old in zip(servers, before):
        assert not old & set(machine.run(pids).split())
        assert "TRIAL" not in machine.run("systemctl show -p Environment jaco-raftd")


def test_member_that_is_too_old_returns_with_the_advised_upgrade(fleet, servers):
    """Until its next start, one raftd claims to be two releases behind."""
    def find_old():
        return find(servers[0].run("jaco status -o json || true"), "node_too_old")
    servers[1].run("systemctl set-environment JACO_FAULT=set%d:level && systemctl restart jaco-raftd && "
                   "systemctl unset-environment JACO_FAULT" % (LEVEL - 2))
    upgrade = advised(wait_for("the alarm", find_old), "jaco self-upgrade")
    path = release(fleet, "1.0+7")
    for name in os.listdir(os.path.dirname(path)):
        servers[1].run("mkdir -p /tmp/new && cat >/tmp/new/" + name, os.path.dirname(path) + "/" + name)
    servers[1].run(" ".join(upgrade).replace("FILE", "/tmp/new/" + os.path.basename(path)))
    wait_for("the servers", lambda: not find_old() and set(fleet.nodes().values()) == {"ready"})


def test_self_upgrade_from_a_url_undoes_an_archive_that_does_not_start(fleet):
    """Like the archives of 0.1.0, the installed one has no installer, and its file is gone."""
    machine = fleet.machines[2]
    machine.boot()
    build_package(fleet.where + "/archive", "1.0+5", with_archive=True)
    archive, = glob.glob(fleet.where + "/archive/*.tar.gz")
    machine.run("tar -xz -C /tmp && /tmp/jaco_*/install && rm /usr/lib/jaco/install && systemctl start jaco.target",
                archive)
    wait_for("the daemons", lambda: machine.run("jaco daemons"))
    machine.run("cat >/etc/jaco/release.pub", fleet.key + ".pub")
    broken = release(fleet, "1.0+6", broken="dnsd", source=archive)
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


def test_an_update_of_the_system_reaches_the_openssl_of_the_archive(fleet):
    def update():
        machine.run("cat >/tmp/update.sh", TOP + "/cli/fleet/update.sh")
        return machine.run("sh /tmp/update.sh restart")

    def mapped():
        text = machine.run("grep -oE '/.*lib(ssl|crypto|nghttp2).*' /proc/$(systemctl show -P MainPID jaco-proxyd)/maps"
                           " | sort -u")
        print(text)
        return text

    machine = fleet.machines[2]
    assert "/jaco/" not in mapped()
    update()    # the upgrade that was undone has replaced the bundled libraries
    assert not update().strip()
    machine.run("for f in /usr/lib/*-gnu/libssl.so.3; do cp $f $f.new; mv $f.new $f; done")
    assert "deleted" in mapped() and "jaco-proxyd" in update() and "deleted" not in mapped()
    machine.run("rm -r /usr/lib/jaco/system; systemctl restart jaco-proxyd")    # as if the system had lacked them
    assert "/usr/lib/jaco/libssl" in mapped() and "jaco-proxyd" in update() and "/jaco/" not in mapped()
