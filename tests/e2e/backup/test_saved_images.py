# SPDX-License-Identifier: Apache-2.0
"""Which pulled images a backup saves.  With containerd's store, Debian 13's Docker does not say what it has pulled."""
import contextlib
import hashlib
import io
import json
import pathlib
import shutil
import subprocess
import tarfile

import pytest

import lab
import lab_backup
from lab_stores import PREFERRED
from test_images import change, docker
from test_moved_tag import CONFIG

pytestmark = pytest.mark.newer_engine

REGISTRY = "127.0.0.2:5000"     # one at 127.0.0.1 would count as a part of the cluster


@pytest.fixture(scope="module")
def host():
    with lab_backup.running_host(PREFERRED) as made:
        pathlib.Path(made.dir, "registry.yml").write_text((CONFIG % made.dir).replace("127.0.0.1", "0.0.0.0"))
        lab_backup.set_up_storage(made, saves_state=False)
        yield made


@contextlib.contextmanager
def serving(host):
    """Yields a function that counts the requests of JACO."""
    path = pathlib.Path(host.dir, "registry.log")
    with open(path, "w") as log, subprocess.Popen(
            host.enter(shutil.which("docker-registry"), "serve", host.dir + "/registry.yml"), stdout=log,
            stderr=subprocess.DEVNULL) as registry:
        try:
            lab.wait_for("the registry", lambda: ":5000 " in lab.sh(*host.enter("ss", "-ltn")))
            yield lambda: path.read_text().count('"jaco/')
        finally:
            registry.kill()


def publish(host, name, version):
    image = "localhost:5000/" + name
    change(host, image, "ENV VERSION=%d" % version)
    docker(host, "push", image)
    docker(host, "image", "rm", image)


def write(host, name, image):
    compose = {"services": {"web": {"image": image, "stop_signal": "KILL", "volumes": ["data:/data"]}},
               "volumes": {"data": {}}}
    return lab.write_manifest(host, name, json.dumps(compose), (
        "deployment: %s\nacme: off\nservices: [{name: web, rollout: {monitor: 0s}}]\n"
        "backup: {schedule: '0 0 29 2 *', retries: 0, drill: off, volumes: [data]}" % name))


def count_saved(host, name, is_later=False):
    """After a backup.  With @is_later, the node has forgotten what the registry said."""
    if is_later:
        host.kill("runtimed")
        lab.wait_for("its engine", lambda: "docker" in host.get("rpc", "status", "--daemon",
                                                                "runtimed")["facts"]["engine"])
    host.do("backup", "run", name)
    return len(lab_backup.read_snapshots(host, name + ":images"))


def test_pulled_image_is_saved_once_its_registry_has_dropped_it(host):
    with serving(host) as count_requests:
        publish(host, "shop", 1)
        host.apply(write(host, "shop", REGISTRY + "/shop"))
        publish(host, "shop", 2)
        assert count_saved(host, "shop") == 0
        before = count_requests()
        assert before and count_saved(host, "shop") == 0 and count_requests() == before
    assert count_saved(host, "shop", is_later=True) == 0
    shutil.rmtree(host.dir + "/registry/docker/registry/v2/repositories/shop")
    with serving(host):
        publish(host, "shop", 2)
        assert count_saved(host, "shop", is_later=True) == 1
        host.do("stop", "shop", "--wait")
        lab.wait_for("the container to go", lambda: not host.containers(deployment="shop"))
        docker(host, "image", "rm", "-f", *set(docker(host, "images", "-q", REGISTRY + "/shop").split()))
        host.do("start", "shop", "--no-wait")
        lab.wait_for("the alarm", lambda: host.condition("image_not_found"))
        assert "image " + REGISTRY in host.do("backup", "restore", "--missing", "shop", "--yes")
        assert lab.wait_for("the service", lambda: host.do("exec", "shop/web", "--", "sh", "-c",
                                                           "echo $VERSION")) == "1\n"
        assert "nothing is missing" in host.do("backup", "restore", "--missing", "shop")
    host.delete("shop")


def test_image_with_a_login_is_saved_once_its_tag_has_moved(host):
    with serving(host):
        publish(host, "blog", 1)
        host.apply(write(host, "blog", REGISTRY + "/blog"))
        host.do("registry", "login", REGISTRY, "-u", "me", "--command", "echo secret")
        publish(host, "blog", 2)
        assert count_saved(host, "blog") == 1
    host.do("registry", "logout", REGISTRY)
    host.delete("blog")


def test_digest_and_own_build_return_although_another_image_has_the_tag(host):
    def version(name):
        return lab.wait_for("the service", lambda: host.do("exec", name + "/web", "--", "sh", "-c", "echo $VERSION"))

    with serving(host):
        publish(host, "fixed", 3)
        digest = next(pathlib.Path(host.dir, "registry").glob("**/fixed/_manifests/tags/latest/current/link"))
        names = {"fixed": REGISTRY + "/fixed@" + digest.read_text(), "own": "own:1"}
        change(host, "own:1", "ENV VERSION=4")
        host.do("registry", "login", REGISTRY, "-u", "me", "--command", "echo secret")
        for name, image in names.items():
            host.apply(write(host, name, image))
            assert count_saved(host, name) == 1
    host.do("registry", "logout", REGISTRY)
    for name, image in names.items():
        host.do("stop", name, "--wait")
        lab.wait_for("the container to go", lambda: not host.containers(deployment=name))
        docker(host, "image", "rm", "-f", docker(host, "image", "inspect", "-f", "{{.Id}}", image).strip())
    change(host, "own:1", "ENV VERSION=5")
    for name in names:
        host.do("start", name, "--no-wait")
        host.do("backup", "restore", "--missing", name, "--yes")
    assert [version(name) for name in names] == ["3\n", "4\n"]
    assert "VERSION=5" in docker(host, "image", "inspect", "own:1")
    host.kill("runtimed")
    host.do("restart", "fixed", "--wait")
    assert "nothing is missing" in host.do("backup", "restore", "--missing", "fixed")
    for name in names:
        host.delete(name)


def load_without_layers(host, image, path):
    """As after a pull of layers that the engine has unpacked from differently compressed files."""
    def add(data, kind):
        files["blobs/sha256/" + hashlib.sha256(data).hexdigest()] = data
        return {"mediaType": kind, "digest": "sha256:" + hashlib.sha256(data).hexdigest(), "size": len(data)}
    has, files = host.api.call("GET", "/images/jaco/test:1/json"), {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}
    kind, layers = "application/vnd.oci.image.", has["RootFS"]["Layers"]
    config = {"os": "linux", "architecture": has["Architecture"], "config": has["Config"],
              "rootfs": {"type": "layers", "diff_ids": layers}}
    manifest = {"schemaVersion": 2, "mediaType": kind + "manifest.v1+json",
                "config": add(json.dumps(config).encode(), kind + "config.v1+json"),
                "layers": [{"mediaType": kind + "layer.v1.tar+gzip", "digest": "sha256:%064x" % i, "size": 1}
                           for i, _ in enumerate(layers)]}
    entry = dict(add(json.dumps(manifest).encode(), manifest["mediaType"]),
                 annotations={"io.containerd.image.name": image})
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [entry]}).encode()
    with tarfile.open(path, "w") as archive:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    docker(host, "load", "-i", str(path))


def test_image_that_cannot_be_exported_is_an_alarm_of_its_own(host, tmp_path):
    """Its successor is saved, since the registry is on the node."""
    image = "127.0.0.1:5000/wiki:latest"
    path = write(host, "wiki", image)
    load_without_layers(host, image, tmp_path / "image.tar")
    host.apply(path)
    assert count_saved(host, "wiki") == 0 and lab_backup.list_stored(host, "wiki/data")
    alarm = lab.wait_for("the alarm", lambda: host.condition("image_not_saved"))
    assert "lacks a layer" in alarm["cause"] and not host.condition("backup_missing")
    with serving(host):
        publish(host, "wiki", 2)
        host.do(*alarm["commands"][-1]["words"][1:], path, "--wait")
    assert count_saved(host, "wiki") == 1 and not host.condition("image_not_saved")
