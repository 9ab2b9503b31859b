# SPDX-License-Identifier: Apache-2.0
"""What tests of backups share: an image with restic, and a node that has it."""
import base64
import contextlib
import glob
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile

import pytest
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305

import lab

RESTIC = shutil.which("restic")  # of tests/tools/with-engines: Debian 12's is too old
PROGRAMS = [RESTIC, shutil.which("ssh"), shutil.which("flock")]  # Debian's busybox has no flock
POLYNOMIAL = "25b468838dcb75"  # irreducible, as restic's chunker requires


def make_image(host, name="restic/restic:0.18.1"):
    """restic/restic, as far as a backup job needs it."""
    with tempfile.TemporaryDirectory() as root:
        for path in ("bin", "etc", "root"):
            os.makedirs("%s/%s" % (root, path))
        os.makedirs(root + "/tmp", mode=0o1777)
        with open(root + "/etc/passwd", "w") as f:
            f.write("root:x:0:0::/root:/bin/sh\n")     # ssh looks itself up
        subprocess.run(["install", "/bin/busybox", "%s/bin" % root], check=True)
        for applet in subprocess.run(["busybox", "--list"], capture_output=True, text=True, check=True).stdout.split():
            if applet != "busybox":
                os.symlink("busybox", "%s/bin/%s" % (root, applet))
        for program in PROGRAMS:
            subprocess.run(["sh", "-c", '"$0" "$1" | xargs -r cp -L --parents -t "$2"', lab.LIBRARIES, program, root],
                           check=True)
            subprocess.run(["install", program, "%s/bin" % root], check=True)
        subprocess.run("tar -C %s -c . | docker -H unix://%s import -c 'ENV PATH=/bin' -c 'ENV GOGC=400' "
                       "-c 'ENV GOMAXPROCS=1' - %s"
                       % (root, host.socket, name), shell=True, check=True, capture_output=True)


def seal(key, data):
    """Encrypts as restic does.  @key: 32 bytes for AES, then 16 each for the mask and the key of Poly1305."""
    nonce = os.urandom(16)
    sealed = Cipher(algorithms.AES(key[:32]), modes.CTR(nonce)).encryptor().update(data)
    mask = Cipher(algorithms.AES(key[32:48]), modes.ECB()).encryptor().update(nonce)
    return nonce + sealed + Poly1305.generate_tag(key[48:] + mask, sealed)


def add_file(directory, data):
    """restic names a file by its hash.  Returns its path."""
    path = "%s/%s" % (directory, hashlib.sha256(data).hexdigest())
    with open(path, "wb") as f:
        f.write(data)
    return path


def derive_key(password, record):
    return hashlib.scrypt(password.encode(), salt=base64.b64decode(record["salt"]), n=record["N"], r=record["r"],
                          p=record["p"], maxmem=1 << 28)


def encode(data):
    return base64.b64encode(data).decode()


def add_cheap_key(storage, password, master):
    """With its own key file, each start of restic spends half a second in scrypt.  This one has the lowest cost."""
    record = {"kdf": "scrypt", "N": 2, "r": 8, "p": 1, "salt": encode(os.urandom(64))}
    record["data"] = encode(seal(derive_key(password, record), master))
    add_file(storage + "/keys", json.dumps(record).encode())


def lower_key_cost(storage, recovery):
    """For a repository that restic has created."""
    path, = glob.glob(storage + "/keys/*")
    with open(recovery) as settings, open(path) as f:
        password, record = re.search(r"^RESTIC_PASSWORD='(.*)'$", settings.read(), re.M)[1], json.load(f)
    sealed = base64.b64decode(record["data"])
    cipher = Cipher(algorithms.AES(derive_key(password, record)[:32]), modes.CTR(sealed[:16]))
    add_cheap_key(storage, password, cipher.decryptor().update(sealed[16:-16]))
    os.unlink(path)


def create_repository(storage, password):
    """An empty one with a cheap key: `jaco backup setup` starts restic about ten times.  Returns the master key."""
    for name in "data", "index", "keys", "locks", "snapshots":
        os.makedirs("%s/%s" % (storage, name))
    key = os.urandom(64)
    master = {"encrypt": encode(key[:32]), "mac": {"k": encode(key[32:48]), "r": encode(key[48:])}}
    add_cheap_key(storage, password, json.dumps(master).encode())
    config = {"version": 2, "id": os.urandom(32).hex(), "chunker_polynomial": POLYNOMIAL}
    with open(storage + "/config", "wb") as f:
        f.write(seal(key, json.dumps(config).encode()))
    return key


def stop_saving_state(host):
    """Its job would start a container after every release and restore."""
    host.do("stop", "jaco-backup")


def set_up_storage(host, directory=None, saves_state=True, options=()):
    """The cluster's backups go to storage/ in @directory, by default the host's.  Returns the recovery file."""
    storage, recovery = ("%s/%s" % (directory or host.dir, name) for name in ("storage", "recovery"))
    password = os.urandom(24).hex()
    create_repository(storage, password)
    with tempfile.NamedTemporaryFile("w") as settings:
        print("RESTIC_PASSWORD=%s\nRESTIC_COMPRESSION=off" % password, file=settings, flush=True)
        host.do("backup", "setup", storage, "--env-file", settings.name, "--recovery", recovery, *options)
    host.recovery = recovery
    if not saves_state:
        stop_saving_state(host)
    return recovery


def backups(host, part):
    """Newest first."""
    return json.loads(host.do("backup", "list", part, "-o", "json"))


def read_snapshots(host, tag):
    """From the storage of set_up_storage(), oldest first.  Unlike backups(), this starts no container."""
    return json.loads(lab.sh("sh", "-c", 'set -a; . "$0"; exec "$@"', host.recovery, RESTIC, "snapshots", "--no-lock",
                             "--no-cache", "--json", "--tag", tag))


def list_stored(host, part):
    """The ids of its backups, newest first."""
    return [row["short_id"] for row in reversed(read_snapshots(host, part))]


@contextlib.contextmanager
def running_host(engine=None):
    """A cluster of one node that has restic's image."""
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    host = lab.Host(engine=engine)
    try:
        host.start()
        host.init()
        make_image(host)
        yield host
    finally:
        host.close()
