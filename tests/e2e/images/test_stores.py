# SPDX-License-Identifier: Apache-2.0
"""Only new layers travel between Docker's classic and containerd stores, and the received images are complete."""
import contextlib
import gzip
import io
import json
import os
import pathlib
import re
import subprocess
import tarfile

import pytest

import image_archives
import lab
import lab_cluster
from image_archives import digest
from lab import Rpc, RpcError
from lab_stores import CLASSIC, CONTAINERD, has_containerd_store, run_on_laptop

pytestmark = pytest.mark.newer_engine
STORES = {"n1": "containerd", "n2": "containerd", "n3": "classic", "n4": "classic"}
SETTINGS = {"classic": CLASSIC, "containerd": CONTAINERD}
LIBRARIES_BYTES = 3 << 20
CHANGE_BYTES = 100 << 10


class HostWithStore(lab.Host):
    def start_engine(self):
        self.engine_settings = SETTINGS[STORES[self.name]]
        super().start_engine()


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(lab_cluster, "Host", HostWithStore)
        with lab_cluster.Cluster(len(STORES), config="") as made:
            assert [has_containerd_store(host) for host in made] == [store == "containerd" for store in STORES.values()]
            yield made


@pytest.fixture(scope="module", params=SETTINGS)
def laptop(request, cluster):
    """An engine outside the cluster."""
    host = lab.Host("pc", "10.98.0.1", engine=SETTINGS[request.param])
    host.store = request.param
    yield host
    host.close()


def docker(host, *argv):
    return lab.sh("docker", "-H", "unix://" + host.socket, *argv).strip()


def received_bytes(host, event, image):
    return int(re.findall(r"%s.* image=%s .*bytes=(\d+)" % (event, re.escape(image)), host.log("imaged"))[-1])


def assert_complete(host, image):
    """Every layer in the engine's archive has the content that the configuration names."""
    saved = subprocess.check_output(["docker", "-H", "unix://" + host.socket, "save", image])
    with tarfile.open(fileobj=io.BytesIO(saved)) as archive:
        manifest, = json.load(archive.extractfile("manifest.json"))
        layers = [archive.extractfile(name).read() for name in manifest["Layers"]]
        config = json.load(archive.extractfile(manifest["Config"]))
    assert [digest(gzip.decompress(data) if data[:2] == b"\x1f\x8b" else data) for data in layers] == \
        config["rootfs"]["diff_ids"]


def describe(host, name, service, node, **rollout):
    compose = {"services": {"web": dict(service, stop_signal="KILL")}}
    overlay = {"deployment": name, "acme": "off", "services": [
        {"name": "web", "placement": "hosts", "hosts": [node], "rollout": {"monitor": "0s", **rollout}}]}
    return lab.write_manifest(host, name, json.dumps(compose), json.dumps(overlay))


@pytest.fixture(params=[0, 1], ids=["to containerd", "to classic"])
def route(request, cluster, laptop):
    """The node that receives an upload, and the one that copies it from there.  The four routes cover all pairs."""
    names = {"classic": [("n1", "n2"), ("n3", "n1")], "containerd": [("n1", "n3"), ("n3", "n4")]}
    return [getattr(cluster, name) for name in names[laptop.store][request.param]]


def test_small_change_sends_only_its_layer(laptop, route):
    """With a token that is confined to the deployment."""
    server, peer = route
    name = "%s-%s" % (laptop.store, server.name)
    folder = pathlib.Path(describe(server, name, {"build": "."}, peer.name)).parent
    (folder / "Dockerfile").write_text("FROM jaco/test:1\nCOPY libraries /data/\nCOPY page /data/\n")
    (folder / "libraries").write_bytes(os.urandom(LIBRARIES_BYTES))
    token = server.get("token", "issue", "--name", name, "--deployment", name, "--context")["context"]

    def release(page):
        (folder / "page").write_text(page)
        said = run_on_laptop(laptop, *server.enter(lab.JACO, "--server", server.address + ":7000", "--token", token,
                                                   "apply", str(folder), "--build", "--wait"))
        assert "web: sent to node " + server.name in said
        image = server.replicas(name)[-1]["image"]
        return image, (received_bytes(server, "received from a user", image),
                       received_bytes(peer, "copied from another member", image))

    first, sizes = release("one")
    assert sizes[0] - LIBRARIES_BYTES > CHANGE_BYTES, "no registry has jaco/test:1, so the token must send it once"
    assert 0 < sizes[1] - LIBRARIES_BYTES < CHANGE_BYTES, "each store has jaco/test:1, in some form"
    # BuildKit fails at times if it unpacks an image while containerd collects the last one (moby/buildkit#6521).
    docker(laptop, "tag", name + "-web", name + "-web:first")
    second, sizes = release("two")
    print("\nlaptop %s to node %s: %d bytes" % (laptop.store, STORES[server.name], sizes[0]))
    print("node %s to node %s: %d bytes" % (STORES[server.name], STORES[peer.name], sizes[1]))
    assert max(sizes) < CHANGE_BYTES
    assert server.do("exec", name + "/web", "--", "cat", "/data/page") == "two"
    if laptop.store == STORES[server.name] == "classic":
        assert docker(server, "image", "inspect", "-f", "{{.Id}}", second).startswith("sha256:" + second.split(":")[1])
    server.delete(name)
    for host in route:
        docker(host, "image", "rm", "--force", first)
        assert_complete(host, second)


def test_image_of_docker_compose_is_pushed(cluster, laptop, tmp_path):
    """Unlike that of jaco apply --build, it may be an index with an attestation.  `docker compose build` runs bake too,
    but refuses conda-forge's buildx, which reports no version."""
    image = "composed/" + laptop.store + ":1"
    (tmp_path / "compose.yaml").write_text("services: {web: {build: ., image: '%s'}}\n" % image)
    (tmp_path / "Dockerfile").write_text("FROM jaco/test:1\nCOPY page /data/\n")
    (tmp_path / "page").write_text(image)
    resolved = str(tmp_path / "resolved.yaml")
    run_on_laptop(laptop, "docker", "compose", "-f", str(tmp_path / "compose.yaml"), "config", "-o", resolved)
    run_on_laptop(laptop, "docker", "buildx", "bake", "--allow", "fs.read=" + str(tmp_path), "--load", "-f", resolved)
    run_on_laptop(laptop, lab.JACO, "--root", cluster.n2.root, "image", "push", image)
    assert received_bytes(cluster.n2, "received from a user", image) < CHANGE_BYTES
    assert_complete(cluster.n2, image)
    if laptop.store == "containerd":
        assert len({docker(host, "image", "inspect", "-f", "{{.Id}}", image) for host in (laptop, cluster.n2)}) == 1


def commit_file(host, base, image, path):
    path.write_text(image)
    made = docker(host, "create", base)
    docker(host, "cp", str(path), made + ":/data/")
    docker(host, "commit", made, image)
    docker(host, "rm", made)


def save_without(classic_host, image, layers, path):
    saved = subprocess.check_output(["docker", "-H", "unix://" + classic_host.socket, "save", image])
    omitted = ["blobs/" + layer.replace(":", "/") for layer in layers]
    with tarfile.open(fileobj=io.BytesIO(saved)) as whole, tarfile.open(path, "w", format=tarfile.USTAR_FORMAT) as rest:
        for member in whole.getmembers():
            if member.name not in omitted:
                rest.addfile(member, whole.extractfile(member) if member.isfile() else None)


def test_image_that_lacks_a_layer_is_reported_and_not_reused(cluster, tmp_path):
    """The load leaves the same state as a pull of a layer that was unpacked from a differently compressed file."""
    image, child, host = "shop/holed:1", "shop/child:1", cluster.n1
    commit_file(cluster.n3, "jaco/test:1", image, tmp_path / "first")
    commit_file(cluster.n3, image, child, tmp_path / "second")
    base = cluster.n3.api.call("GET", "/images/%s/json" % image)["RootFS"]["Layers"][:1]
    save_without(cluster.n3, image, base, tmp_path / "image.tar")
    docker(host, "load", "-i", str(tmp_path / "image.tar"))
    docker(cluster.n3, "image", "rm", image)
    service = {"image": image, "pull_policy": "never"}
    host.apply(describe(host, "holed", service, "n1", timeout="20s"))

    moved = host.try_apply(describe(host, "holed", service, "n4", timeout="20s"))
    assert moved.returncode != 0 and "holed-web-0 cannot move from n1 to n4" in moved.stderr, moved
    assert "n1: the engine lacks a layer of the image, and cannot export it" in moved.stderr
    assert cluster.where("holed") == {"holed-web-0": "n1"}
    host.delete("holed")
    with pytest.raises(AssertionError, match="lacks a layer of the image"):
        run_on_laptop(host, lab.JACO, "--root", cluster.n2.root, "image", "push", image)

    run_on_laptop(cluster.n3, lab.JACO, "--root", host.root, "image", "push", child)
    assert_complete(host, child)


def test_image_that_cannot_be_unpacked_is_not_kept(cluster):
    """The next upload would find it, and send nothing."""
    host, image = cluster.n2, image_archives.Image([b"no tar archive" * 100])
    before = docker(host, "images", "-qf", "dangling=true")
    with contextlib.closing(Rpc(host.socket_of("raftd"))) as rpc, pytest.raises(RpcError, match="unpack") as refusal:
        image_archives.upload(rpc, "shop/broken:1", image.id, image.archive())
    if "Error unpacking image" in str(refusal.value):  # Docker 26 does not say which image it has kept
        assert docker(host, "images", "-qf", "dangling=true") == before


def test_all_layers_are_requested_after_the_local_ones_were_removed(cluster, tmp_path):
    host, image = cluster.n2, "shop/late:2"
    commit_file(cluster.n3, "jaco/test:1", "shop/late:1", tmp_path / "first")
    commit_file(cluster.n3, "shop/late:1", image, tmp_path / "second")
    run_on_laptop(cluster.n3, lab.JACO, "--root", host.root, "image", "push", "shop/late:1")
    found = cluster.n3.api.call("GET", "/images/%s/json" % image)
    layers, path = found["RootFS"]["Layers"], tmp_path / "image.tar"
    save_without(cluster.n3, image, layers[:2], path)
    with contextlib.closing(Rpc(host.socket_of("raftd"))) as rpc:
        put = rpc.request("image.put", session="s", image=image, id=found["Id"], layers=layers)
        assert rpc.recv()[2][0]["event"]["layers"] == layers[:2]
        docker(host, "image", "rm", "--force", docker(host, "image", "inspect", "-f", "{{.Id}}", "shop/late:1"))
        rpc.request("image.send", session="s", data=path.read_bytes(), end=True)
        with pytest.raises(RpcError, match="cannot reuse the layers"):
            rpc.reply(put)
    run_on_laptop(cluster.n3, lab.JACO, "--root", host.root, "image", "push", image)
    assert received_bytes(host, "received from a user", image) > CHANGE_BYTES
    assert_complete(host, image)
