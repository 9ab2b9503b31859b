# SPDX-License-Identifier: Apache-2.0
"""Registries: a new image under the same tag, as from a pipeline, and images that are built here."""
import hashlib
import json
import os
import shutil
import signal
import subprocess
import sys

import pytest

import lab
from lab_stores import PREFERRED
from test_images import build

CONFIG = """version: 0.1
storage: {filesystem: {rootdirectory: %s/registry}}
http: {addr: "127.0.0.1:5000"}
"""
IMAGE = "127.0.0.1:5000/team/app:latest"
APP = "services: {app: {image: '%s'%s}}\n"
INDEX_TYPES = {     # by the type of the manifests: the classic store pushes Docker's, and containerd's pushes OCI's
    "application/vnd.docker.distribution.manifest.v2+json": "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.oci.image.manifest.v1+json": "application/vnd.oci.image.index.v1+json"}


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    h = lab.Host(images=("hello",), engine=PREFERRED)
    registry = None
    try:
        h.start("env", "JACO_FAULT=set500:follow_ms")     # instead of minutes
        h.init()
        with open(h.dir + "/registry.yml", "w", encoding="ascii") as file:
            file.write(CONFIG % h.dir)
        with open(h.dir + "/registry.log", "w", encoding="ascii") as log:
            registry = subprocess.Popen(h.enter(shutil.which("docker-registry"), "serve", h.dir + "/registry.yml"),
                                        stdout=log, stderr=log)
        h.registry = registry
        lab.wait_for("the registry", lambda: "5000" in lab.sh(*h.enter("ss", "-ltn")))
        yield h
    finally:
        if registry:
            registry.kill()
            registry.wait()
        h.close()


def docker(host, *argv):
    return lab.sh(*host.enter("docker", "-H", "unix://" + host.socket, *argv))


def push(host, version, image=IMAGE):
    """By another name of the same registry: on this node the tag stays what it was."""
    name = image.replace("127.0.0.1", "localhost")
    docker(host, "tag", "jaco/hello:%d" % version, name)
    docker(host, "push", name)
    docker(host, "image", "rm", name)


def content(host, name):
    """The versions of jaco/hello that the replica runs.  Not by id: in the containerd store, an index has its own."""
    def describe(image):
        found = host.api.call("GET", "/images/%s/json" % image)
        return found["Created"], found["Config"]
    [row] = host.replicas(name)
    image = describe(host.api.inspect(row["container"])["Image"])
    return [v for v in (1, 2) if describe("jaco%%2Fhello:%d" % v) == image]


def write(folder, name, more=""):
    (folder / "compose.yaml").write_text(APP % (IMAGE, more))
    (folder / "jaco.yaml").write_text("deployment: %s\n" % name)
    return str(folder)


@pytest.mark.newer_engine
def test_an_apply_with_pull_policy_always_takes_the_new_image(host, tmp_path):
    push(host, 1)
    folder = write(tmp_path, "always")
    host.do("apply", folder, "--wait")
    assert content(host, "always") == [1]
    push(host, 2)
    write(tmp_path, "always", ", pull_policy: always")
    host.do("apply", folder, "--wait")
    assert content(host, "always") == [2]
    push(host, 1)
    host.do("apply", folder, "--wait")
    assert content(host, "always") == [1]
    host.delete("always")


def test_a_failed_pull_does_not_remove_the_service_of_a_forgotten_profile(host, tmp_path):
    push(host, 1)
    docker(host, "tag", "jaco/hello:1", "127.0.0.1:5000/team/unpublished:1")
    folder = write(tmp_path, "forgot", "}, debug: {image: '127.0.0.1:5000/team/unpublished:1', profiles: [debug]")
    host.do("apply", folder, "--profile", "debug", "--wait")
    done = host.jaco("apply", folder, "--pull")
    assert done.returncode != 0 and "cannot pull 127.0.0.1:5000/team/unpublished:1" in done.stderr, done
    assert {row["service"] for row in host.replicas("forgot")} == {"app", "debug"}
    host.delete("forgot")


def test_an_apply_reports_a_tag_that_moved(host, tmp_path):
    push(host, 1)
    folder = write(tmp_path, "missing")
    host.do("apply", folder, "--wait")
    assert "has changed in the registry" not in host.do("apply", folder, "--wait")
    push(host, 2)
    assert "app: %s has changed in the registry" % IMAGE in host.do("apply", folder, "--wait")
    assert content(host, "missing") == [1]
    push(host, 1)
    assert "has changed in the registry" not in host.do("apply", folder, "--wait")
    host.delete("missing")


def checks(host):
    """Returns how often the registry was queried for the tag."""
    with open(host.dir + "/registry.log", encoding="utf-8") as log:
        return sum('"HEAD /v2/team/app/manifests/latest' in line for line in log)


def await_checks(host):
    """Wait for two more checks: the second starts after the first has taken effect."""
    before = checks(host)
    lab.wait_for("two checks", lambda: checks(host) >= before + 2)


def revisions(host):
    return [r["revision"] for r in host.get("history", "follow")]


def test_follow_tag_rolls_out_each_new_image_once(host, tmp_path):
    push(host, 1)
    folder = write(tmp_path, "follow")
    (tmp_path / "jaco.yaml").write_text("deployment: follow\nservices: [{name: app, follow_tag: 1m}]\n")
    host.do("apply", folder, "--wait")
    await_checks(host)
    assert revisions(host) == [1]

    push(host, 2)
    lab.wait_for("the new image", lambda: host.running("follow", 1) and content(host, "follow") == [2])
    await_checks(host)
    assert revisions(host) == [2, 1]
    for command in ("history", "follow"), ("events", "follow", "--since", "1h"):
        assert "app: %s moved from sha256:" % IMAGE in host.do(*command)
    host.do("apply", folder, "--wait")
    assert revisions(host) == [2, 1] and content(host, "follow") == [2]
    host.do("rollback", "follow", "--wait")     # the old image stays
    await_checks(host)
    assert revisions(host) == [3, 2, 1] and content(host, "follow") == [1]

    (tmp_path / "Dockerfile").write_text('FROM jaco/hello:1\nCMD ["nonsense"]\n')
    docker(host, "build", "-t", "jaco/hello:3", folder)
    push(host, 3)
    lab.wait_for("the failed image to be taken back", lambda: revisions(host) == [5, 4, 3, 2, 1], 90)
    lab.wait_for("the old one", lambda: host.running("follow", 1) and content(host, "follow") == [1])
    await_checks(host)
    assert revisions(host) == [5, 4, 3, 2, 1]
    push(host, 2)
    lab.wait_for("the next image", lambda: host.running("follow", 1) and content(host, "follow") == [2])

    host.registry.send_signal(signal.SIGSTOP)
    lab.wait_for("the note", lambda: host.condition("image_pull_failed", is_note=True), 90)
    host.registry.send_signal(signal.SIGCONT)
    lab.wait_for("its end", lambda: not host.condition("image_pull_failed", is_note=True))
    host.delete("follow")


def publish_index(host, own, foreign):
    """Make the tag an index with these versions for the platform of this machine and for another one."""
    url = "http://127.0.0.1:5000/v2/team/app/manifests/"
    entries = []
    for version, arch in (own, host.api.call("GET", "/version")["Arch"]), (foreign, "s390x"):
        body = subprocess.check_output(host.enter("curl", "-sf", "-H", "Accept: " + ", ".join(INDEX_TYPES),
                                                  url + str(version)))
        kind = json.loads(body)["mediaType"]
        entries.append({"mediaType": kind, "size": len(body),
                        "digest": "sha256:" + hashlib.sha256(body).hexdigest(),
                        "platform": {"os": "linux", "architecture": arch}})
    lab.sh(*host.enter("curl", "-sf", "-X", "PUT", "-H", "Content-Type: " + INDEX_TYPES[kind], url + "latest", "-d",
                       json.dumps({"schemaVersion": 2, "mediaType": INDEX_TYPES[kind], "manifests": entries})))


@pytest.mark.newer_engine
def test_an_apply_ignores_a_platform_that_is_not_in_use(host, tmp_path):
    for version in 1, 2:
        push(host, version, IMAGE.replace("latest", str(version)))
    publish_index(host, 1, 1)
    folder = write(tmp_path, "other")
    host.do("apply", folder, "--pull", "--wait")
    for own, foreign in (1, 2), (2, 2):
        publish_index(host, own, foreign)
        assert ("has changed in the registry" in host.do("apply", folder, "--wait")) == (own == 2)
    host.delete("other")


@pytest.mark.newer_engine
def test_follow_tag_ignores_a_platform_that_is_not_in_use(host, tmp_path):
    for version in 1, 2:
        push(host, version, IMAGE.replace("latest", str(version)))
    publish_index(host, 1, 1)
    folder = write(tmp_path, "follow", ", pull_policy: always")
    (tmp_path / "jaco.yaml").write_text("deployment: follow\nservices: [{name: app, follow_tag: 1m}]\n")
    host.do("apply", folder, "--wait")
    publish_index(host, 1, 2)
    await_checks(host)
    assert revisions(host) == [1]
    publish_index(host, 2, 2)
    lab.wait_for("the new image", lambda: host.running("follow", 1) and content(host, "follow") == [2])
    publish_index(host, 2, 1)
    await_checks(host)
    assert revisions(host) == [2, 1]
    host.delete("follow")


def test_follow_tag_uses_the_stored_login(host, tmp_path):
    image = "127.0.0.1:5001/private/app:1"
    with subprocess.Popen(host.enter(sys.executable, os.path.join(os.path.dirname(__file__), "../lab_registry.py"),
                                     "5001"), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as registry:
        registry.stdout.readline()
        push(host, 1, image)
        subprocess.run(host.enter(lab.JACO, "--root", host.root, "registry", "login", "127.0.0.1:5001", "-u", "me",
                                  "--password-stdin"), input=b"secret", check=True)
        folder = write(tmp_path, "login")
        (tmp_path / "compose.yaml").write_text(APP % (image, ""))
        (tmp_path / "jaco.yaml").write_text("deployment: login\nservices: [{name: app, follow_tag: 1m}]\n")
        host.do("apply", folder, "--wait")
        push(host, 2, image)
        lab.wait_for("the new image", lambda: host.running("login", 1) and content(host, "login") == [2])
        host.do("registry", "logout", "127.0.0.1:5001")
        lab.wait_for("the note", lambda: "the registry returned HTTP status 401" in host.do("status"))
        host.delete("login")
        registry.stdin.close()


@pytest.mark.newer_engine
def test_follow_tag_replaces_an_image_that_never_worked(host, tmp_path):
    (tmp_path / "Dockerfile").write_text('FROM jaco/hello:1\nCMD ["nonsense"]\n')
    folder = write(tmp_path, "broken")
    docker(host, "build", "-t", "jaco/hello:4", folder)
    push(host, 4)
    (tmp_path / "jaco.yaml").write_text("deployment: broken\nservices: [{name: app, follow_tag: 1m}]\n")
    host.do("apply", folder, "--no-wait")
    lab.wait_for("its failure", lambda: host.replicas("broken")[0].get("restarts"), 60)
    push(host, 1)
    lab.wait_for("the fixed image", lambda: host.running("broken", 1), 120)
    host.delete("broken")


@pytest.mark.newer_engine
def test_push_sends_the_built_image_to_the_registry(host, tmp_path):
    compose = "services: {web: {build: ., image: '%s'}}\n"
    (tmp_path / "compose.yaml").write_text(compose % "shop-web")
    (tmp_path / "jaco.yaml").write_text("deployment: shop\n")
    (tmp_path / "Dockerfile").write_text("FROM jaco/hello:1\nENV BUILT=yes\n")
    r = host.jaco("apply", str(tmp_path), "--push")
    assert r.returncode != 0 and "--push needs --build" in r.stderr, r
    with pytest.raises(AssertionError, match="needs the registry in image:, as in registry.example.com/shop-web"):
        build(host, str(tmp_path), host, "--push")
    (tmp_path / "compose.yaml").write_text(compose % "127.0.0.1:5000/shop/web:7")
    build(host, str(tmp_path), host, "--push")
    assert host.replicas("shop/web")[0]["image"].startswith("jaco.local/shop/web:")
    docker(host, "image", "rm", "127.0.0.1:5000/shop/web:7")
    docker(host, "pull", "127.0.0.1:5000/shop/web:7")
    assert "BUILT=yes" in docker(host, "image", "inspect", "127.0.0.1:5000/shop/web:7")
    host.delete("shop")
