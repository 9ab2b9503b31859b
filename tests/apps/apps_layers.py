# SPDX-License-Identifier: Apache-2.0
"""Builds images in OCI layout from Debian and conda-forge packages, without an engine, and caches them."""
import dataclasses
import fcntl
import functools
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading

HERE = pathlib.Path(__file__).resolve().parent
CACHE = pathlib.Path("/var/tmp/jaco-images")
MEDIA = "application/vnd.oci.image."
UNUSED = ["./usr/share/" + name for name in "doc man info locale lintian bash-completion zsh".split()]
APT_LOCK = threading.Lock()  # the threads of a process share apt's status file and cache


@dataclasses.dataclass
class Layer:
    """Packages are only unpacked.  @script does what is needed of their maintainer scripts."""
    below: "Layer | str"     # or the name of a Debian release
    packages: str = ""
    without: str = ""        # dependencies to leave out, here and in the layers above
    conda: str = ""          # a package of conda-forge, unpacked into $CONDA for the script
    files: dict = dataclasses.field(default_factory=dict)  # path in the image: file or directory in tests/apps
    script: str = ""         # runs on this machine, in the layer's directory; $TESTS is tests/
    inside: str = ""         # then runs in the image, like RUN of a Dockerfile

    def stack(self):
        return ([] if isinstance(self.below, str) else self.below.stack()) + [self]

    def key(self):
        below = self.below if isinstance(self.below, str) else self.below.key()
        sources = [path for name in [__file__, *self.files.values()]
                   for path in [HERE / name, *sorted((HERE / name).rglob("*"))]
                   if path.is_file() and "__pycache__" not in path.parts]
        return digest([below, self.packages, self.without, self.conda, self.files, self.script, self.inside,
                       [[path.name, path.read_text()] for path in sources]])


def digest(recipe):
    return hashlib.sha256(json.dumps(recipe).encode()).hexdigest()[:20]


def run(*argv, **options):
    done = subprocess.run([str(word) for word in argv], capture_output=True, text=True, umask=0o022, **options)
    if done.returncode != 0:
        raise RuntimeError("%s failed:\n%s%s" % (argv, done.stdout[-2000:], done.stderr[-2000:]))
    return done.stdout


def cached(name, fill):
    """The directory @name of the cache.  If it is missing, one process fills it while the others wait."""
    CACHE.mkdir(exist_ok=True)
    with open(CACHE / (name + ".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (CACHE / name).exists():
            partial = CACHE / (name + ".partial")
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir()
            fill(partial)
            partial.rename(CACHE / name)
    return CACHE / name


@functools.cache
def apt_directory(release):
    """A private apt with current package lists.  The directory is removed when this process exits."""
    directory = tempfile.TemporaryDirectory(prefix="apt-", dir=CACHE)
    top = pathlib.Path(directory.name)
    for path in ("etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/lib/apt/lists/partial", "var/cache/apt"):
        (top / path).mkdir(parents=True)
    (top / "status").touch()
    (top / "apt.conf").write_text('Dir "%s"; Dir::State::status "%s/status"; APT::Install-Recommends "false";\n'
                                  'APT::Sandbox::User "root"; Acquire::Languages "none"; Acquire::Retries "5";\n'
                                  % (top, top))
    (top / "etc/apt/sources.list").write_text("deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] "
                                              "http://deb.debian.org/debian %s main\n" % release)
    run("apt-get", "update", "--error-on=any", env=dict(os.environ, APT_CONFIG=str(top / "apt.conf")))
    return directory


def unpack_packages(layer, root, downloads):
    """Unpacks the layer's packages, and those of their dependencies that the layers below lack."""
    stack = layer.stack()
    top = pathlib.Path(apt_directory(stack[0].below).name)
    env = dict(os.environ, APT_CONFIG=str(top / "apt.conf"))
    omitted = ", ".join(name + " (= 99:0)" for each in stack for name in each.without.split())
    (top / "status").write_text("Package: omitted\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n"
                                "Multi-Arch: foreign\nProvides: %s\n" % omitted)

    def resolve(layers):
        """--simulate would also order the packages, which takes three times as long."""
        names = " ".join(each.packages for each in layers).split()
        plan = run("apt-get", "-qq", "--print-uris", "install", *names, env=env) if names else ""
        return {line.split()[1].partition("_")[0] for line in plan.splitlines()}

    run("apt-get", "download", *(resolve(stack) - resolve(stack[:-1])), env=env, cwd=downloads)
    for package in sorted(downloads.glob("*.deb")):
        run("bash", "-o", "pipefail", "-c", 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink "$@"',
            package, "-C", root, *("--exclude=" + path for path in UNUSED))


def run_inside(layer, work):
    for name in ("below", "scratch", "merged"):
        (work / name).mkdir()
    for lower in layer.stack()[:-1]:
        run("tar", "-C", work / "below", "-xf", build_layer(lower) / "layer.gz")
    run("unshare", "--mount", "--net", "sh", "-ec", """
        mount -t overlay -o lowerdir=below,upperdir=root,workdir=scratch overlay merged
        exec chroot merged env -i PATH=/usr/local/bin:/usr/bin sh -ec "$0"
        """, layer.inside, cwd=work)


def fill_layer(layer, out):
    with tempfile.TemporaryDirectory(dir=out) as name:
        work = pathlib.Path(name)
        root = work / "root"
        for merged in ("bin", "sbin", "lib", "lib64"):
            run("mkdir", "-p", root / "usr" / merged)
            (root / merged).symlink_to("usr/" + merged)
        if layer.packages:
            with APT_LOCK:
                unpack_packages(layer, root, work)
        if layer.conda:
            run("micromamba", "create", "--yes", "--quiet", "--no-deps", "--override-channels", "--channel=conda-forge",
                "--root-prefix", work / "mamba", "--prefix", work / "conda", layer.conda)
        for path, source in layer.files.items():
            run("mkdir", "-p", (root / path[1:]).parent)
            run("cp", "-rT", HERE / source, root / path[1:])
            run("chmod", "-R", "a+rX", root / path[1:])
        run("sh", "-euc", layer.script, cwd=root,
            env=dict(os.environ, CONDA=str(work / "conda"), TESTS=str(HERE.parent)))
        if layer.inside:
            run_inside(layer, work)
        run("tar", "-C", root, "--sort=name", "--numeric-owner", "-cf", out / "layer", ".")
    plain = hash_file(out / "layer")
    run("igzip", "-2", "--no-name", "--rm", out / "layer")  # as small as with gzip -1, in a seventh of the time
    (out / "digests").write_text(plain + " " + hash_file(out / "layer.gz"))


def build_layer(layer):
    return cached("layer-" + layer.key(), functools.partial(fill_layer, layer))


def hash_file(path):
    with open(path, "rb") as f:
        return hashlib.file_digest(f, "sha256").hexdigest()


def fill_image(top, config, out):
    blobs = out / "blobs/sha256"
    blobs.mkdir(parents=True)

    def describe(kind, name):
        return {"mediaType": MEDIA + kind, "digest": "sha256:" + name, "size": (blobs / name).stat().st_size}

    def add(kind, document):
        data = json.dumps(document).encode()
        name = hashlib.sha256(data).hexdigest()
        (blobs / name).write_bytes(data)
        return describe(kind, name)

    layers, diff_ids = [], []
    for layer in top.stack():
        directory = build_layer(layer)
        plain, packed = (directory / "digests").read_text().split()
        os.link(directory / "layer.gz", blobs / packed)
        layers.append(describe("layer.v1.tar+gzip", packed))
        diff_ids.append("sha256:" + plain)
    platform = {"architecture": run("dpkg", "--print-architecture").strip(), "os": "linux"}
    settings = add("config.v1+json", dict(platform, config=config, rootfs={"type": "layers", "diff_ids": diff_ids}))
    manifest = add("manifest.v1+json", {"schemaVersion": 2, "mediaType": MEDIA + "manifest.v1+json",
                                        "config": settings, "layers": layers})
    (out / "index.json").write_text(json.dumps({"schemaVersion": 2, "mediaType": MEDIA + "index.v1+json",
                                                "manifests": [dict(manifest, platform=platform)]}))
    (out / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')


def build_image(top, config):
    """The directory of the image that ends with the layer @top.  @config is "config" of OCI's image configuration."""
    return cached("image-" + digest([top.key(), config]), functools.partial(fill_image, top, config))
