# SPDX-License-Identifier: Apache-2.0
"""A token for some deployments gets no content by naming its digest, on either store of Docker and on Podman."""
import concurrent.futures
import contextlib
import ctypes
import fcntl
import json
import os
import subprocess
import sys

import pytest

import lab
import lab_cluster
from image_archives import OCI, Image, blob_path, describe, digest, make_index, pack, upload
from lab import Rpc, RpcError
from lab_remote import Remote
from lab_stores import CLASSIC, CONTAINERD, PodmanHost, has_containerd_store

pytestmark = pytest.mark.newer_engine
CLONE_NEWNET = 0x40000000
NODES = {"containerd": "n1", "classic": "n2", "podman": "n3"}
with open("/bin/busybox", "rb") as program:
    SLEEP = program.read()
BASE = pack({"bin/sleep": SLEEP})
SECRET = pack({"source": b"private"})
OWN = pack({"page": b"own"})
PRIVATE = Image([BASE, SECRET])


def make_host(name, address, images, config, wire, _, **options):
    kind = PodmanHost if name == NODES["podman"] else lab.Host
    return kind(name, address, images, config, wire, CONTAINERD if name == NODES["containerd"] else CLASSIC, **options)


@pytest.fixture(scope="module")
def cluster():
    """Every node has the built image of the deployment crm."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with pytest.MonkeyPatch.context() as patch, open("/run/jaco-test-podman.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        patch.setattr(lab_cluster, "Host", make_host)
        with lab_cluster.Cluster(len(NODES), config="") as made:
            assert has_containerd_store(made.n1)
            made.token = made.n1.get("token", "issue", "--name", "previews", "--deployment", "shop-pr-*")["token"]
            for host in made:
                upload_as_admin(host, PRIVATE.name("crm"), PRIVATE, PRIVATE.archive())
            yield made


@pytest.fixture(params=NODES)
def host(request, cluster):
    return getattr(cluster, NODES[request.param])


def connect(host, token):
    """The host's remote API.  Only the pool's thread enters its namespace."""
    def enter_and_connect():
        with open("/run/netns/" + host.ns) as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
        return Remote(host, token, address=(host.address, 7000))
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return pool.submit(enter_and_connect).result()


@pytest.fixture
def rpc(cluster, host):
    """A connection to the host with the confined token."""
    with contextlib.closing(connect(host, cluster.token)) as connection:
        yield connection


def upload_as_admin(host, name, image, archive):
    with contextlib.closing(Rpc(host.socket_of("raftd"))) as rpc:
        return upload(rpc, name, image.id, archive, image.digests)


def list_images(host):
    return sorted((row["Id"], sorted(row["RepoTags"] or [])) for row in host.api.call("GET", "/images/json?all=1"))


def read_file(host, image, path):
    """The content of @path in @image, or None."""
    docker = ["docker", "-H", "unix://" + host.socket]
    made = lab.sh(*docker, "create", "--network", "none", image).strip()
    copied = subprocess.run([*docker, "cp", "%s:%s" % (made, path), "-"], capture_output=True)
    lab.sh(*docker, "rm", made)
    return copied.stdout[512:1024].rstrip(b"\0") if copied.returncode == 0 else None


def list_only_the_manifest():
    platform = {"os": "linux", "architecture": "amd64"}
    index = make_index(dict(describe(OCI % "manifest", PRIVATE.manifest), platform=platform))
    return digest(index), pack({"oci-layout": b'{"imageLayoutVersion":"1.0.0"}', blob_path(digest(index)): index,
                                "index.json": make_index(describe(OCI % "index", index))})


def send(image, **options):
    return image.id, image.archive(**options)


CHAIN = " ".join(PRIVATE.digests).encode()
FORGERIES = {
    "only an index": list_only_the_manifest(),
    "only the configuration": send(PRIVATE, omit=2),
    "omitted layers": send(Image([BASE, SECRET, OWN]), omit=2),
    "one omitted layer": send(Image([SECRET, OWN]), omit=1),
    "other layers in their place": send(Image([OWN, pack({})], claimed=PRIVATE.digests, author="x")),
    "other compressed layers": send(Image([BASE, OWN], claimed=PRIVATE.digests, is_compressed=True, author="x")),
    "a false base": send(Image([OWN], claimed=PRIVATE.digests[:1])),
    "a layer that hashes to the stack": send(Image([CHAIN])),
    "a second list of layers": send(Image([OWN, pack({})], RootFS={"type": "layers", "diff_ids": PRIVATE.digests})),
    "the id of another image": (PRIVATE.id, Image([OWN]).archive()),
    "a blob under a false name": (Image([OWN]).id, Image([OWN]).archive().replace(b"own\0", b"bad\0")),
}


@pytest.mark.parametrize("forgery", FORGERIES)
def test_forged_upload_is_refused_and_changes_nothing(host, rpc, forgery):
    image_id, archive = FORGERIES[forgery]
    before = list_images(host)
    with pytest.raises(RpcError) as refusal:
        upload(rpc, "jaco.local/shop-pr-1/web:" + image_id[7:31], image_id, archive, PRIVATE.digests)
    assert refusal.value.code == "validation_failed", refusal.value
    assert list_images(host) == before


def test_index_of_another_image_beside_an_honest_one_is_ignored(host, rpc):
    image = Image([OWN], author="index")
    archive = image.archive(index=make_index(describe(OCI % "manifest", PRIVATE.manifest)))
    upload(rpc, image.name("shop-pr-1"), image.id, archive)
    assert [read_file(host, image.name("shop-pr-1"), path) for path in ("/page", "/source")] == [b"own", None]


def test_only_the_layers_of_its_own_deployments_are_offered(host, rpc):
    first, second = (Image([BASE, pack({"page": page})], is_compressed=True) for page in (b"one", b"two"))
    assert upload(rpc, first.name("shop-pr-2"), first.id, first.archive(), first.digests) == []
    assert upload(rpc, second.name("shop-pr-3"), second.id, second.archive(omit=1), second.digests) == first.digests[:1]
    assert read_file(host, second.name("shop-pr-3"), "/page") == b"two"
    borrower = Image([BASE, SECRET, OWN])
    with pytest.raises(RpcError):
        upload(rpc, borrower.name("shop-pr-3"), borrower.id, borrower.archive(omit=2), borrower.digests)


def test_layers_that_the_node_has_pulled_are_offered(cluster):
    """On the classic store, which records where an image came from."""
    host, base = cluster.n2, pack({"public": os.urandom(20000)})
    pulled, built = Image([base]), Image([base, OWN])
    docker, name = ["docker", "-H", "unix://" + host.socket], "127.0.0.1:5000/public/base:1"
    registry = lab.begin(*host.enter(sys.executable, lab.TOP + "/tests/e2e/lab_registry.py", "5000"),
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert registry.stdout.readline() == b"up\n"
    upload_as_admin(host, name, pulled, pulled.archive())
    for words in ("push", name), ("image", "rm", name), ("pull", name):
        lab.sh(*docker, *words)
    with contextlib.closing(connect(host, cluster.token)) as rpc:
        assert upload(rpc, built.name("shop-pr-4"), built.id, built.archive(omit=1), built.digests) == pulled.digests


def test_false_image_on_a_node_is_neither_copied_nor_used_as_a_base(cluster):
    """An earlier version has accepted it.  The engine takes it because it has unpacked the true layer before."""
    host, base = cluster.n1, pack({"bin/sleep": SLEEP, "base": os.urandom(20000)})
    true, false = Image([base, pack({"large": os.urandom(100000)})]), Image([OWN], claimed=[digest(base)])
    upload_as_admin(host, "shop/true:1", true, true.archive())
    said = subprocess.run(["docker", "-H", "unix://" + host.socket, "load"], input=false.archive(), capture_output=True)
    lab.sh("docker", "-H", "unix://" + host.socket, "tag", said.stdout.split()[-1].decode(), "shop/false:1")

    def describe_wiki(image):
        service = {"image": image, "pull_policy": "never", "entrypoint": ["/bin/sleep", "600"], "stop_signal": "KILL"}
        return lab.write_manifest(host, "wiki", json.dumps({"services": {"web": service}}), json.dumps({
            "deployment": "wiki",
            "services": [{"name": "web", "placement": "hosts", "hosts": ["n3"], "rollout": {"monitor": "0s"}}]}))
    before = list_images(cluster.n3)
    host.do("apply", describe_wiki("shop/false:1"))
    lab.wait_for("the refusal", lambda: "is not the layer" in host.do("status", "wiki"))
    assert list_images(cluster.n3) == before

    release = Image([base, OWN])
    with pytest.raises(RpcError, match="cannot reuse the layers"):
        upload_as_admin(host, "shop/release:1", release, release.archive(omit=1))
    assert upload_as_admin(host, "shop/release:1", release, release.archive()) == []
    host.apply(describe_wiki("shop/release:1"))


# --- images by digest ---------------------------------------------------------------------------

SLEEPER = {"entrypoint": ["/bin/sleep", "600"], "stop_signal": "KILL"}


def apply_on(rpc, deployment, node, service):
    web = {"name": "web", "placement": "hosts", "hosts": [node], "rollout": {"monitor": "0s"}}
    rpc.call("deploy.apply", jaco=json.dumps({"deployment": deployment, "services": [web]}).encode(),
             compose=json.dumps({"services": {"web": {**SLEEPER, **service}}}).encode())


def find_digest(host, name):
    return host.api.call("GET", "/images/%s/json" % name)["RepoDigests"][0].partition("@")[2]


def is_outcome(replica):
    return replica["state"] in ("running", "failed") or replica.get("code", "").startswith(("image_", "docker_"))


@pytest.mark.parametrize("place", ["image", "mount"])
def test_digest_finds_no_image_of_another_repository(cluster, host, rpc, place):
    """Podman finds it by the end of its name, also when another node asks for a copy."""
    deployment, own = "shop-pr-%s-%s" % (place, host.name), Image([BASE, OWN])
    name = "crm/web@" + find_digest(cluster.n3, PRIVATE.name("crm"))
    service = {"image": name}
    if place == "mount":
        upload(rpc, own.name(deployment), own.id, own.archive())
        service = {"image": own.name(deployment), "volumes": [{"type": "image", "source": name, "target": "/crm"}]}
    apply_on(rpc, deployment, host.name, dict(service, pull_policy="never"))
    try:
        row = lab.wait_for("the outcome", lambda: next(filter(is_outcome, host.replicas(deployment)), None))
        assert row.get("code") == "image_not_found" and name + " is not on this node" in row["message"], row
        assert not host.containers(jaco__deployment=deployment)
    finally:
        host.delete(deployment)


def test_digest_in_two_repositories_is_pulled_from_each(cluster, host, rpc):
    image = Image([BASE, pack({"public": host.name.encode()})], is_compressed=True)
    deployment = "shop-pr-two-" + host.name
    registry = lab.begin(*host.enter(sys.executable, lab.TOP + "/tests/e2e/lab_registry.py", "5000"),
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert registry.stdout.readline() == b"up\n"
    for repository in "first", "second":
        files = {"blobs/uploads/%d?digest=%s" % (i, digest(data)): data
                 for i, data in enumerate([image.config, *image.blobs])}
        for path, data in {**files, "manifests/1": image.manifest}.items():
            subprocess.run(host.enter("curl", "-sf", "--noproxy", "*", "-X", "PUT", "-H", "Authorization: Bearer me",
                                      "-H", "Content-Type: " + OCI % "manifest", "--data-binary", "@-",
                                      "http://127.0.0.1:5000/v2/%s/%s" % (repository, path)), input=data, check=True)
        name = "127.0.0.1:5000/%s:1@%s" % (repository, digest(image.manifest))
        apply_on(rpc, deployment + repository, host.name, {"image": name})
        lab.wait_for("the replica", lambda: host.running(deployment + repository, 1))
        assert [row for row in list_holders(host, name) if row["node"] == host.name]
        host.delete(deployment + repository)


def list_holders(host, name):
    with contextlib.closing(Rpc(host.socket_of("raftd"))) as rpc:
        return [row for row in rpc.stream("image.list", image=name) if "id" in row]
