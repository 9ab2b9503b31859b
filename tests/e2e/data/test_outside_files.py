# SPDX-License-Identifier: Apache-2.0
"""Files that a container writes outside its volumes: status names them, a restart keeps them, and a new volume gets
them.  The tests continue from each other."""
import fcntl
import json
import os
import re
import tarfile
import time

import pytest

import lab_cluster
from conditions import advised
from lab import JACO, Host, sh, wait_for, write_manifest
from lab_stores import PodmanHost

LONG = "n" * 150
ROOM = 200000
BIG = 8 << 20
START = ("busybox mkdir -p /srv/assets /srv/cache /srv/uploads; busybox chown 70 /srv/uploads; "
         "busybox touch /srv/assets/a /srv/assets/b /srv/assets/c; exec kit http")
SCRATCH = "cd /srv; busybox touch cache/a cache/b cache/c app.log app.pid"
UPLOAD = "cd /srv/uploads; busybox mkdir 2027; for f in a b 2027/%s; do echo upload >$f; done" % LONG
FILM = "busybox mkdir /srv/films; busybox head -c %d /dev/zero >/srv/films/a" % ROOM
WRITTEN = {**{"srv/assets/" + name: b"" for name in "abc"},
           **{"srv/uploads/" + name: b"upload\n" for name in ("a", "b", "2027/" + LONG)}}


def write(host, *mounts, has_worker=False, **rollout):
    web = {"image": "jaco/test:1", "entrypoint": ["sh", "-c", START], "expose": ["8080"], "stop_signal": "KILL",
           "volumes": list(mounts)}
    compose = {"services": {"web": web}, "volumes": {mount.split(":")[0]: {} for mount in mounts}}
    if has_worker:
        compose["services"] = {"worker": web, "web": {**web, "depends_on": ["worker"]}}
    overlay = {"deployment": "shop", "acme": "off", "protect": True,
               "services": [{"name": "web", "rollout": {"monitor": "0s", **rollout}}]}
    return write_manifest(host, "shop", json.dumps(compose), json.dumps(overlay))


@pytest.fixture(scope="module", params=[Host, PodmanHost], ids=["docker", "podman"])
def host(request):
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with open("/run/jaco-test-podman.lock", "w") as lock, pytest.MonkeyPatch.context() as patch:
        if request.param is PodmanHost:
            fcntl.flock(lock, fcntl.LOCK_EX)
        patch.setattr(lab_cluster, "Host", request.param)
        patch.setenv("JACO_FAULT", "set1000:outside_look_ms,set0:outside_look_cost,set%d:kept_files_bytes" % ROOM)
        with lab_cluster.Cluster(1, config="") as c:
            c.n1.apply(write(c.n1))
            yield c.n1


def inside(host, script):
    return host.do("exec", "shop/web", "--", "sh", "-c", script)


def write_late(host, script):
    """Archives have times in whole seconds."""
    wait_for("the container", lambda: host.running("shop/web", 1))
    second = int(time.time())
    wait_for("the next second", lambda: time.time() > second + 1.1)
    inside(host, script)


def replace(host, change):
    old, = (row["Id"] for row in host.containers(jaco__replica_id="shop-web-0"))
    change()
    wait_for("the removal", lambda: old not in [row["Id"] for row in host.api.call("GET", "/containers/json?all=1")])
    wait_for("the container", lambda: host.running("shop/web", 1))
    host.settle()


def export(host):
    note = wait_for("the note", lambda: host.condition("container_files_kept", "shop"))
    *command, name = advised(note, "jaco loss export")[1:]
    host.do(*command, host.dir + "/" + name)
    with tarfile.open(host.dir + "/" + name) as archive:
        files = {one.name.partition("/")[2]: archive.extractfile(one).read() for one in archive if one.isfile()}
    os.unlink(host.dir + "/" + name)
    return files


def test_caches_and_files_of_the_entrypoint_leave_nothing(host):
    write_late(host, SCRATCH)
    replace(host, lambda: host.do("restart", "shop/web"))
    assert not host.condition("container_files_kept", "shop")
    assert host.jaco("loss", "export", "shop/web", "--output", host.dir + "/none.tar").returncode != 0


def list_retained(host):
    return [name[1:] for row in host.api.call("GET", "/containers/json?all=1") for name in row["Names"]
            if name.startswith("/jaco-kept-")]


def restart_and_export(host, script):
    write_late(host, script)
    host.kill("runtimed")
    host.persist("restart", "shop/web")
    wait_for("the note", lambda: host.condition("container_files_kept", "shop"))
    host.kill("runtimed")
    wait_for("runtimed", lambda: host.jaco("exec", "shop/web", "--", "sh", "-c", ":").returncode == 0)
    return export(host)


def test_container_stays_if_its_files_do_not_fit(host):
    files = restart_and_export(host, "%s; %s; busybox head -c %d /dev/zero >big" % (SCRATCH, UPLOAD, BIG))
    assert files == {**WRITTEN, "srv/uploads/big": bytes(BIG)}
    name, = list_retained(host)
    assert name in host.condition("container_files_kept", "shop")["cause"]
    host.api.call("DELETE", "/containers/" + name)
    wait_for("the end of the note", lambda: not host.condition("container_files_kept", "shop"))


def test_restart_keeps_the_files(host):
    assert restart_and_export(host, "%s; %s" % (SCRATCH, UPLOAD)) == WRITTEN
    assert not list_retained(host)


def test_restart_names_the_files_and_its_command_returns_them(host):
    write_late(host, UPLOAD)
    said = host.do("restart", "shop/web", "--wait")
    assert "/srv/uploads" in said and inside(host, "busybox ls /srv/uploads") == "", said
    command, = re.findall("^  (jaco .*)", said, re.M)
    sh(*host.enter("bash", "-o", "pipefail", "-c", command.replace("jaco ", "%s --root %s " % (JACO, host.root))))
    assert inside(host, "cd /srv/uploads; cat a b 2027/*; busybox stat -c %u .").split() == ["upload"] * 3 + ["70"]


def test_advice_makes_a_volume_with_the_files(host):
    replace(host, lambda: host.do("restart", "shop/web"))
    kept = host.condition("container_files_kept", "shop")["cause"]
    write_late(host, "%s; %s" % (SCRATCH, UPLOAD))
    note = wait_for("the note", lambda: host.condition("files_outside_volumes", "shop"))
    assert [row["cause"] for row in host.get("status", "shop")["conditions"]
            if row["code"] == note["code"]] == ["/srv/uploads has 3 files"]
    line, = re.findall('"- ([^"]*)"', note["remedy"])
    assert advised(note, "jaco apply") == ["jaco", "apply"]
    assert "starts empty" not in host.do("apply", write(host, line), "--dry-run")
    replace(host, lambda: host.apply(write(host, line)))
    assert inside(host, "cd /srv/uploads; cat a b 2027/*; busybox stat -c %u .").split() == ["upload"] * 3 + ["70"]
    assert not host.condition("files_outside_volumes", "shop")
    assert host.condition("container_files_kept", "shop")["cause"] == kept


def test_volume_that_exists_is_not_overwritten(host):
    replace(host, lambda: host.apply(write(host, "web-uploads:/srv/former")))
    write_late(host, "echo newer >/srv/uploads/a")
    replace(host, lambda: host.apply(write(host, "web-uploads:/srv/uploads")))
    assert inside(host, "cat /srv/uploads/a").split() == ["upload"]
    wait_for("the newer file", lambda: export(host)["srv/uploads/a"] == b"newer\n")


def test_advice_frees_the_space_of_kept_files(host):
    part, = (row for row in host.get("node", "disk", host.name)["parts"] if "removed" in row.get("name", ""))
    sh(*host.enter(*advised(part, "rm -r " + host.root)))
    wait_for("the end of the note", lambda: not host.condition("container_files_kept", "shop"))


def test_files_with_old_times_are_kept(host):
    write_late(host, "cd /srv; busybox mkdir media; echo old >media/a; busybox touch -t 200101010000 media/a")
    replace(host, lambda: host.do("restart", "shop/web"))
    wait_for("the file", lambda: export(host).get("srv/media/a") == b"old\n")


def test_start_first_takes_the_files_into_a_volume_that_a_worker_mounts_first(host):
    write_late(host, "busybox mkdir /srv/media; echo photo >/srv/media/a")
    replace(host, lambda: host.apply(write(host, "web-uploads:/srv/uploads", "media:/srv/media", has_worker=True,
                                           order="start-first")))
    assert inside(host, "cat /srv/media/a").split() == ["photo"]


def retain(host):
    write_late(host, FILM)
    host.do("restart", "shop/web")
    wait_for("the kept container", lambda: list_retained(host))


def test_release_keeps_the_container_if_its_files_do_not_fit(host):
    write_late(host, FILM)
    host.apply(write(host, "web-uploads:/srv/uploads", "media:/srv/photos"))
    name, = wait_for("the kept container", lambda: list_retained(host))
    wait_for("the film", lambda: bytes(ROOM) in export(host).values())
    host.api.call("DELETE", "/containers/" + name)


def test_kept_container_goes_with_its_deployment(host):
    retain(host)
    host.do("delete", "shop", "--volumes", "--yes")
    wait_for("its removal", lambda: not list_retained(host) and not host.api.call("GET", "/volumes")["Volumes"])
    host.apply(write(host))
    write_late(host, UPLOAD)
    replace(host, lambda: host.do("restart", "shop/web"))


def test_kept_files_expire(host):
    directory = host.root + "/lib/runtimed/kept/"
    assert os.listdir(directory)
    retain(host)
    host.stop()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JACO_FAULT", "set1:kept_files_ms")
        host.start()
    wait_for("their removal", lambda: not os.listdir(directory) and not list_retained(host))
