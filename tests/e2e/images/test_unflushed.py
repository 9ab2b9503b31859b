# SPDX-License-Identifier: Apache-2.0
"""What JACO relies on survives a power cut, and an image that does not is fetched again."""
import contextlib
import json
import pathlib
import re
import shutil
import subprocess

import pytest

import lab
import lab_cluster
import lab_machine
import lab_server
from image_archives import Image, pack, upload
from lab import wait_for
from lab_disk import Disk
from lab_stores import CLASSIC, CONTAINERD, PodmanHost

BUSYBOX = pathlib.Path("/bin/busybox").read_bytes()
LEDGER = "/var/lib/jaco/imaged/images-flushed"
SLOW_FLUSH = """cd /run/systemd/system && mkdir jaco-imaged.service.d &&
printf '[Service]\nEnvironment=JACO_FAULT=sleep600000:engine_flush\n' >jaco-imaged.service.d/slow.conf &&
systemctl daemon-reload && systemctl restart jaco-imaged"""
SLEEPER = {"command": ["/busybox", "sleep", "3600"], "stop_signal": "SIGKILL", "restart": "always"}

# --- packaged servers ---


def separate_disks(server):
    """The engine flushes the disk of its containers whenever it unmounts one, which would hide a missing flush."""
    server.disks += [Disk(server.disk + path) for path in ("/var/lib/docker", "/root")]
    for path in ("upper/etc", "root/volumes"):
        pathlib.Path(server.disk, path).mkdir(parents=True)
    pathlib.Path(server.disk, "upper/etc/fstab").write_text("/root/volumes /var/lib/docker/volumes none bind\n")


@pytest.fixture(scope="module")
def servers():
    with contextlib.ExitStack() as stack:
        def own(thing):
            return stack.enter_context(contextlib.closing(thing))

        wire = own(lab_cluster.Wire())
        laptop = own(lab_machine.Laptop(wire, "10.96.0.100"))
        both = [own(lab_server.Server(wire, "n%d" % i, "10.96.0.%d" % i, laptop.key)) for i in (1, 2)]
        separate_disks(both[1])
        for server in both:
            server.power_on()
        package = lab_machine.package(laptop.dir + "/dist", "1.0+1")
        laptop.must("server", "add", "--package", package, *(server.target for server in both))
        yield both
        print(both[1].run("journalctl -u jaco-imaged"))


def cut_power(server):
    """The flush of any file commits the journal, so the other new files exist afterwards, but are empty."""
    server.run("sync $(mktemp -p /var/lib/docker)")
    server.power_cut()
    server.power_on()
    server.wait_for_jaco()


def apply(server, name, files, *options):
    project = pathlib.Path(server.disk, "root", name)
    project.mkdir(exist_ok=True)
    shutil.copy("/bin/busybox", project)
    for path, content in {"Dockerfile": "FROM scratch\nCOPY busybox /\nCOPY page /\n", **files}.items():
        (project / path).write_text(content if isinstance(content, str) else json.dumps(content))
    server.run("cd /root/%s && jaco apply --build %s" % (name, " ".join(options)))


def release(server, page):
    """Builds an image that no node runs, and returns its ID."""
    listing = "docker images -q --no-trunc jaco.local/blog/web"
    before = server.run(listing)
    apply(server, "blog", {"page": page, "jaco.yaml": {"deployment": "blog"},
                           "compose.yaml": {"services": {"web": {"build": ".", "deploy": {"replicas": 0}, **SLEEPER}}}})
    return next(image for image in server.run(listing).split() if image not in before)


def read_page(server, image):
    return server.run("docker run --rm --network none %s /busybox cat /page" % image)


def test_a_new_server_keeps_its_installation(servers):
    n2 = servers[1]
    listing = "md5sum /etc/jaco/* /var/cache/jaco-packages/jaco_* /etc/systemd/system/multi-user.target.wants/jaco*"
    before = n2.run(listing)
    cut_power(n2)
    assert n2.run(listing) == before


def test_a_flushed_spare_image_is_intact_and_an_unflushed_one_is_fetched_again(servers):
    n1, n2 = servers
    flushed = release(n1, "first")
    wait_for("the first copy", lambda: flushed in n2.run("cat " + LEDGER))
    n2.run(SLOW_FLUSH)
    unflushed = release(n1, "second")
    wait_for("the second copy", lambda: n2.run("docker image inspect " + unflushed))
    cut_power(n2)
    wait_for("its replacement", lambda: unflushed in n2.run("cat " + LEDGER))
    assert [read_page(n2, image) for image in (flushed, unflushed)] == ["first", "second"]
    damaged = n2.run("journalctl -u jaco-imaged | grep 'image is damaged'")
    assert unflushed in damaged and flushed not in damaged


def test_a_container_keeps_its_config_its_mounted_file_and_its_imported_volume(servers, tmp_path):
    n1, n2 = servers
    n2.run("mountpoint /var/lib/docker/volumes")
    n1.run("jaco node cordon n1")
    service = {"build": ".", "configs": ["config"], "volumes": ["./mounted:/mounted:ro", "data:/data"], **SLEEPER}
    apply(n1, "shop", {"page": "page ", "config": "config ", "mounted": "mounted ", "jaco.yaml": {"deployment": "shop"},
                       "compose.yaml": {"services": {"web": service}, "volumes": {"data": {}},
                                        "configs": {"config": {"file": "./config"}}}}, "--wait")
    (tmp_path / "data.tar").write_bytes(pack({"file": b"imported"}))
    n1.run("jaco volume import shop/data --no-wait", tmp_path / "data.tar")
    cut_power(n2)
    read = "docker exec $(docker ps -qf label=jaco.service=web) /busybox cat /page /config /mounted /data/file"
    assert wait_for("the container", lambda: n2.run(read)) == "page config mounted imported"


def test_a_failed_disk_of_volumes_blocks_no_image(servers):
    n1, n2 = servers
    n2.disks[-1].cut()      # on a newer kernel, its flush then fails
    image = release(n1, "third")
    wait_for("the copy", lambda: image in n2.run("cat " + LEDGER))


# --- the other image stores ---


@pytest.fixture(params=["containerd", "classic", "podman"])
def host(request):
    kind = PodmanHost if request.param == "podman" else lab.Host
    with contextlib.closing(kind("n3", engine=CONTAINERD if request.param == "containerd" else CLASSIC)) as made:
        made.start()
        made.init()
        wait_for("imaged in the cluster", lambda: list(pathlib.Path(made.root).rglob("images-flushed")))
        yield made
        print(made.log("imaged"))


def docker(host, *words, data=None):
    return subprocess.run(["docker", "-H", "unix://" + host.socket, *words], input=data, stdout=subprocess.PIPE,
                          check=True).stdout


def send(host, image):
    with contextlib.closing(lab.Rpc(host.socket_of("raftd"))) as rpc:
        upload(rpc, image.name("blog"), image.id, image.archive())


def is_offered(host, image):
    return "sha256:" in host.do("rpc", "image.list", json.dumps({"image": image.name("blog")}))


@pytest.mark.newer_engine
def test_only_damaged_images_are_removed_and_their_layers_are_not_reused(host):
    base, shared = pack({"base": b"base", "empty": b"", "etc/hosts": b"replaced"}), pack({"lost.shared": b"shared"})
    intact, damaged, sibling, held = images = [Image([base, *layers], is_compressed=True) for layers in (
        [pack({"base": b""})], [shared], [shared, pack({"more": b"more"})], [pack({"lost.held": b"held"})])]
    for image in images:
        send(host, image)
    docker(host, "tag", sibling.name("blog"), "another:name")
    docker(host, "create", "--name", "foreign", "--network", "none", held.name("blog"))

    host.stop()     # and leave what a power cut before the flush would
    store = pathlib.Path(host.dir, "data")
    for path in store.rglob("lost.*"):
        path.write_text("")
    next(pathlib.Path(host.root).rglob("images-flushed")).write_text("")
    shutil.rmtree(host.root + "/run")
    host.start()

    wait_for("the check", lambda: is_offered(host, intact))
    assert not any(is_offered(host, image) for image in (damaged, sibling, held))
    with pytest.raises(lab.RpcError, match="damaged") as refusal:
        send(host, held)
    advice = re.search(r" (ps -af ancestor=\w+)", str(refusal.value))[1]
    docker(host, "rm", *docker(host, *advice.split(), "-q").decode().split())
    wait_for("the removal", lambda: not list(store.rglob("lost.*")))
    for image in (damaged, held):
        send(host, image)
    assert sorted(path.read_text() for path in store.rglob("lost.*")) == ["held", "shared"]
