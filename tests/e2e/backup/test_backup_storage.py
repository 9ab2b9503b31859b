# SPDX-License-Identifier: Apache-2.0
"""Storage for backups: over SFTP, append-only, and read with restic alone."""
import base64
import contextlib
import datetime
import json
import os
import pty
import shutil
import signal
import subprocess
import tarfile
import time

import msgpack
import pytest

import lab
import lab_backup
from conditions import advised, commands
from jacorpc import Rpc
from lab_backup import backups, list_stored

pytestmark = pytest.mark.newer_engine

APP = """services:
  web:
    image: jaco/test:1
    volumes: ["uploads:/srv"]
volumes: {uploads: {}}
"""
OVERLAY = """deployment: shop
acme: off
backup: {schedule: "0 0 29 2 *", retries: 0, volumes: [uploads], drill: off, keep: {last: 1}}
services: [{name: web, rollout: {monitor: 0s}}]
"""
SSHD = """Port 2222
HostKey %(dir)s/host-key
AuthorizedKeysFile %(dir)s/authorized_keys
StrictModes no
PidFile none
Subsystem sftp internal-sftp
"""


@pytest.fixture(scope="module")
def host():
    with lab_backup.running_host() as h:
        h.apply(lab.write_manifest(h, "shop", APP, OVERLAY))
        yield h


def inside(host, script):
    return host.do("exec", "shop/web", "--", "sh", "-c", script)


def read_tty(master, until):
    """What the command says, up to @until or its end."""
    said = ""
    while until not in said:
        try:
            said += os.read(master, 4096).decode()
        except OSError:     # the other end is closed
            break
    return said


def restic(host, recovery, *argv):
    """With the commands in the recovery file, as on a machine without JACO."""
    with open(recovery) as f:
        commands = [line[4:].replace("FILE", recovery) for line in f if line.startswith("#   ")]
    commands[-1] = commands[-1].replace("restic", lab_backup.RESTIC, 1).replace("snapshots", '"$@"')
    return subprocess.run(host.enter("sh", "-c", "cd %s; %s" % (host.dir, "".join(commands)), "sh", *argv),
                          capture_output=True, text=True, timeout=60)


@pytest.fixture(scope="module")
def sshd(host):
    """Its directory and the address of its storage."""
    place = host.dir + "/sshd"
    os.makedirs(place + "/storage")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", place + "/host-key"], check=True)
    with open(place + "/config", "w") as f:
        f.write(SSHD % {"dir": place})
    server = subprocess.Popen(host.enter("unshare", "-m", "sh", "-c", "mount -t tmpfs jaco /run && mkdir /run/sshd && "
                                         "exec /usr/sbin/sshd -D -e -f %s/config 2>%s/log" % (place, place)))
    lab.wait_for("the SSH server", lambda: subprocess.run(host.enter("ssh-keyscan", "-p", "2222", host.address),
                                                          capture_output=True).stdout)
    yield place, "sftp://root@%s:2222/%s/storage" % (host.address, place)
    server.kill()
    server.wait()


def test_setup_reports_why_storage_is_unreachable(host):
    with open(host.dir + "/keys", "w", encoding="ascii") as f:
        f.write("AWS_ACCESS_KEY_ID=x\nAWS_SECRET_ACCESS_KEY=x\n")
    for storage in ("rest:http://10.99.0.1:1/", "s3:http://10.99.0.1:1/acme"):
        r = host.jaco("backup", "setup", storage, "--env-file", host.dir + "/keys", "--recovery", host.dir + "/none",
                      "--yes")
        assert r.returncode != 0 and r.stderr.endswith("n1: dial tcp 10.99.0.1:1: connect: connection refused\n"), r


def test_interrupted_first_setup_leaves_no_deployment(host):
    def list_own():
        return host.call("kv.range", prefix="/deployment/jaco-").get("entries")
    lab.wait_for("the end of earlier attempts", lambda: not list_own())
    runtimed = host.pause("runtimed")   # so the test of the storage cannot end
    try:
        setup = lab.begin(*host.enter("env", "--default-signal=INT", lab.JACO, "--root", host.root, "backup", "setup",
                                      host.dir + "/never", "--recovery", host.dir + "/never.recovery"))
        lab.wait_for("its deployment", list_own)
        setup.send_signal(signal.SIGINT)
        assert setup.wait(30) == -signal.SIGINT
    finally:
        os.kill(runtimed, signal.SIGCONT)
    lab.wait_for("its removal", lambda: not list_own())
    assert "has no storage" in host.jaco("backup", "key", host.dir + "/none").stderr


@pytest.mark.parametrize("address, env, reason", [
    ("rclone:remote:acme", "", "restic's image has no rclone"),
    ("/none", "RESTIC_PASSWORD_COMMAND=pass", "RESTIC_PASSWORD_COMMAND names a file or program"),
    ("/none", "RESTIC_PASSWORD_FILE=/no/such/file", "RESTIC_PASSWORD_FILE: ")])
def test_setup_refuses_settings_unavailable_in_the_restic_container(host, address, env, reason):
    with open(host.dir + "/keys", "w", encoding="ascii") as f:
        f.write(env)
    r = host.jaco("backup", "setup", address, "--env-file", host.dir + "/keys", "--recovery", host.dir + "/none")
    assert r.returncode != 0 and reason in r.stderr, r


def test_sftp_setup_shows_keys_and_asks_for_confirmation(host, sshd):
    """The administrator adds the key to authorized_keys before the answer."""
    place, address = sshd
    master, slave = pty.openpty()
    setup = subprocess.Popen(host.enter(lab.JACO, "--root", host.root, "backup", "setup", address, "--recovery",
                                        host.dir + "/sftp.recovery"), stdin=slave, stdout=slave, stderr=slave)
    os.close(slave)
    said = read_tty(master, "[y/N]")
    key = [line for line in said.splitlines() if line.startswith("ssh-ed25519 ")]
    prints = subprocess.run(["ssh-keygen", "-lf", place + "/host-key.pub"], capture_output=True, text=True)
    assert prints.stdout.split()[1] in said
    with open(place + "/authorized_keys", "w") as f:
        f.write(key[0] + "\n")
    os.write(master, b"y\n")
    assert "part of the cluster" in read_tty(master, "[y/N]")
    os.write(master, b"y\n")
    said += read_tty(master, "no such text")
    assert setup.wait(60) == 0, said
    lab_backup.lower_key_cost(place + "/storage", host.dir + "/sftp.recovery")
    inside(host, "echo one > /srv/a")
    host.do("backup", "run", "shop/uploads")
    inside(host, "echo two > /srv/a")
    assert "These are: shop/uploads" in host.jaco("backup", "restore", "shop/upload").stderr
    done, = host.get("backup", "restore", "shop/uploads", "--wait")
    assert (done["part"], done["snapshot"]) == ("uploads", backups(host, "shop/uploads")[0]["id"])
    assert inside(host, "cat /srv/a") == "one\n"


def test_plain_restic_reads_the_storage_with_the_recovery_file(host, sshd):
    r = restic(host, host.dir + "/sftp.recovery", "dump", "--tag", "shop/uploads", "latest", "/data/a")
    assert r.stdout == "one\n", r


def test_lost_cluster_is_restored_over_sftp(host, sshd):
    """Its state, for a node below another root.  The recovery file has a relative path."""
    os.makedirs(host.dir + "/other")
    shutil.copy(host.root + "/jacod.yaml", host.dir + "/other")
    r = subprocess.run(host.enter(lab.JACO, "--root", host.dir + "/other", "restore", "--recovery",
                                  "./sftp.recovery", "--name", "n1"), capture_output=True, text=True, cwd=host.dir,
                       env=dict(os.environ, DOCKER_HOST="unix://" + host.socket), timeout=60)
    assert r.returncode == 0, r


def test_noninteractive_sftp_setup_needs_an_authorized_key(host, sshd):
    """With a key that the server accepts."""
    address = sshd[1].replace("/storage", "/storage/second")
    r = host.jaco("backup", "setup", address, "--yes", "--recovery", host.dir + "/second")
    assert r.returncode != 0 and "--yes needs a key" in r.stderr
    subprocess.run(["ssh-keygen", "-q", "-t", "rsa", "-N", "", "-f", host.dir + "/rsa"], check=True)
    with open(host.dir + "/rsa") as key, open(host.dir + "/env", "w") as f:
        f.write("SSH_KEY='%s'\nRESTIC_PASSWORD=second\n" % key.read())
    lab_backup.create_repository(sshd[0] + "/storage/second", "second")
    words = ["backup", "setup", address, "--yes", "--env-file", host.dir + "/env", "--recovery", host.dir + "/second"]
    r = host.jaco(*words)
    assert r.returncode != 0 and "Permission denied" in r.stderr, r
    assert backups(host, "shop/uploads")        # in the storage of before
    with open(host.dir + "/rsa.pub") as key, open(sshd[0] + "/authorized_keys", "a") as f:
        f.write(key.read())
    host.do(*words)
    assert not backups(host, "shop/uploads")


def test_append_only_storage_keeps_all_backups(host):
    """Until somebody removes old ones with keys that may do so."""
    place, tls, address = host.dir + "/append", host.dir + "/tls", "%s:8081" % host.address
    os.mkdir(place)
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=storage", "-addext",
                    "subjectAltName=IP:" + host.address, "-keyout", tls + ".key", "-out", tls + ".crt"], check=True,
                   capture_output=True)
    with open(host.dir + "/env", "w") as f:
        f.write("RESTIC_CACERT=%s.crt\n" % tls)
    lab.begin(*host.enter("rclone", "serve", "restic", "--append-only", "--addr", address, "--cert", tls + ".crt",
                          "--key", tls + ".key", "--cache-objects=false", place),
              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    lab.wait_for("the server", lambda: host.jaco(
        "backup", "setup", "rest:https://%s/" % address, "--append-only", "--env-file", host.dir + "/env",
        "--recovery", host.dir + "/append.recovery", "--yes").returncode == 0)
    keys = host.dir + "/append.recovery"
    lab_backup.lower_key_cost(place, keys)
    for _ in range(4):
        host.do("backup", "run", "shop/uploads")
    assert "unable to remove" in restic(host, keys, "forget", "latest").stderr
    assert len(backups(host, "shop/uploads")) == 4
    metrics = lab.sh(*host.enter("curl", "-s", "-m", "20", "http://127.0.0.1:7002/metrics"))
    assert 'jaco_schedd_backup_age_seconds{backup="shop/uploads"} ' in metrics
    r = restic(host, keys, "-r", place, "forget", "--group-by", "tags", "--keep-last", "1", "--prune")
    assert r.returncode == 0, r
    assert len(backups(host, "shop/uploads")) == 1


@pytest.fixture(scope="module")
def recovery(host):
    """Storage in a directory."""
    return lab_backup.set_up_storage(host)


def test_existing_storage_needs_its_recovery_file(host, recovery):
    r = host.jaco("backup", "setup", host.dir + "/storage", "--recovery", host.dir + "/none")
    assert r.returncode != 0 and "already exists and has another password" in r.stderr, r
    host.do("backup", "setup", host.dir + "/storage", "--env-file", recovery, "--recovery", host.dir + "/copy")


def test_killed_setup_changes_nothing_and_can_run_again(host, recovery):
    """By then, the new repository has a password that the command has made up."""
    def read_repository():
        return host.call("backup.storage")["env"]["RESTIC_REPOSITORY"]
    place = host.dir + "/killed"
    os.mkdir(place)
    words = "backup", "setup", place, "--recovery", place + ".recovery"
    setup = lab.begin(*host.enter(lab.JACO, "--root", host.root, *words))
    lab.wait_for("the container", lambda: os.listdir(place))
    setup.send_signal(signal.SIGSTOP)
    lab.wait_for("the repository", lambda: os.path.exists(place + "/config"))
    setup.kill()
    assert read_repository() == host.dir + "/storage" and not os.path.exists(place + ".recovery")
    lab_backup.lower_key_cost(place, place + ".recovery.pending")
    host.do(*words)
    assert read_repository() == place and not os.path.exists(place + ".recovery.pending")
    host.do("backup", "setup", host.dir + "/storage", "--env-file", recovery, "--recovery", recovery)


def test_the_keys_stay_out_of_the_project_and_its_image(host, recovery, tmp_path):
    project = tmp_path / "project"
    project.mkdir()
    (project / "jaco.yaml").write_text("deployment: site\n")
    (project / "compose.yaml").write_text("services: {web: {build: ., deploy: {replicas: 0}}}\n")
    (project / "Dockerfile").write_text("FROM scratch\nCOPY . /www\n")
    env = dict(os.environ, XDG_CONFIG_HOME=str(tmp_path), DOCKER_HOST="unix://" + host.socket)

    def jaco(*words):
        return subprocess.run(host.enter(lab.JACO, "--root", host.root, *words), cwd=project, env=env, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL)

    for n in 1, 2:
        r = jaco("backup", "setup", host.dir + "/storage", "--env-file", recovery)
        assert r.returncode == 0 and "Warning" not in r.stderr, r
        assert len(list(tmp_path.glob("jaco/*.recovery"))) == n and len(list(project.iterdir())) == 3
    assert "Warning" in jaco("backup", "key", "jaco.recovery").stderr
    for ignored in "*.log\n", "*.recovery\n!jaco.*\n":
        (project / ".dockerignore").write_text(ignored)
        r = jaco("apply", "--build")
        assert r.returncode != 0 and "cannot build: " in r.stderr, r
    (project / ".dockerignore").write_text("**/*.recovery\n")
    r = jaco("apply", "--build")
    assert r.returncode == 0 and "jaco.recovery has the keys" in r.stderr, r
    host.do("delete", "site", "--yes", "--wait")


def test_pruning_keeps_three_backups_and_pauses_after_the_data_shrinks(host, recovery):
    inside(host, "head -c 100000 /dev/urandom > /srv/big")
    for _ in range(4):
        host.do("backup", "run", "shop/uploads")
    assert len(list_stored(host, "shop/uploads")) == 3
    inside(host, "rm /srv/big")
    for n in (4, 5):
        r = host.jaco("backup", "run", "shop/uploads")
        assert r.returncode != 0 and "run: jaco backup prune shop/uploads" in r.stderr, r
        assert len(list_stored(host, "shop/uploads")) == n
        kept = host.condition("backup_shrank", "shop", name="shop/uploads")
        assert "the data shrank by " in kept["cause"] and "jaco backup prune shop/uploads" in commands(kept)
    said = host.jaco("backup", "restore", "shop/uploads", "--output", host.dir + "/shrunk.tar").stderr
    assert "jaco backup restore shop/uploads --id " + list_stored(host, "shop/uploads")[2] in said
    host.do(*advised(kept, "jaco backup prune")[1:])
    assert len(list_stored(host, "shop/uploads")) == 3
    assert not host.condition("backup_shrank", "shop")
    inside(host, "head -c 100000 /dev/urandom > /srv/big")
    host.do("backup", "run", "shop/uploads")
    inside(host, "rm /srv/big")
    host.do("backup", "prune", "shop/uploads")      # before any backup has reported it
    assert len(list_stored(host, "shop/uploads")) == 3


def test_backups_follow_a_database_to_its_new_name(host, recovery):
    def apply(name):
        overlay = OVERLAY.replace(": shop", ": wiki").replace(
            "volumes: [uploads]", "databases: [{service: web, dump: cat /srv/a, load: cat >/srv/a}]")
        host.do("apply", lab.write_manifest(host, "wiki", APP.replace("web", name), overlay.replace("web", name)),
                "--adopt", "--wait")

    lab_backup.stop_saving_state(host)
    apply("web")
    host.do("exec", "wiki/web", "--", "sh", "-c", "echo one >/srv/a")
    host.do("run", "wiki/backup-web")
    apply("web2")
    (first,) = backups(host, "wiki/web2")
    host.do("exec", "wiki/web2", "--", "sh", "-c", "echo two >/srv/a")
    host.do("backup", "restore", "wiki/web2", "--yes", "--wait")
    assert host.do("exec", "wiki/web2", "--", "cat", "/srv/a") == "one\n"
    for _ in range(3):
        host.do("run", "wiki/backup-web2")
    apply("web")
    kept = [row["id"] for row in backups(host, "wiki/web")]
    assert len(kept) == 3 and first["id"] not in kept
    host.delete("wiki")


def leave_lock(host, recovery, seconds, exclusive=True, holder="gone"):
    """As a restic that was killed so long ago while it pruned.  Its hostname is not that of the next container.
    Returns the lock's file: the state's job may have another one at any time."""
    keys = json.loads(restic(host, recovery, "cat", "masterkey", "--no-lock").stdout)
    then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=seconds)
    text = json.dumps({"time": then.isoformat(), "exclusive": exclusive, "hostname": holder, "username": "root",
                       "pid": 1})
    key = b"".join(map(base64.b64decode, (keys["encrypt"], keys["mac"]["k"], keys["mac"]["r"])))
    return lab_backup.add_file(host.dir + "/storage/locks", lab_backup.seal(key, text.encode()))


def test_an_earlier_dump_is_not_restored_as_an_empty_volume(host, recovery):
    """As when a part of one name changes from a database to a volume."""
    assert restic(host, recovery, "backup", "--host", "jaco", "--tag", "shop/uploads", "--stdin-filename", "dump",
                  "--stdin-from-command", "--", "echo", "rows").returncode == 0
    dump = list_stored(host, "shop/uploads")[0]
    r = host.jaco("backup", "restore", "shop/uploads", "--yes")
    assert r.returncode != 0 and "is a dump, not files" in r.stderr, r
    assert inside(host, "ls /srv") == "a\n"
    assert restic(host, recovery, "forget", dump).returncode == 0


def test_stale_lock_does_not_prevent_reading_backups(host, recovery):
    lock = leave_lock(host, recovery, 0)
    try:
        assert backups(host, "shop/uploads")
        host.do("backup", "restore", "shop/uploads", "--output", host.dir + "/locked.tar")
        with tarfile.open(host.dir + "/locked.tar") as archive:
            assert any(name.endswith("/a") for name in archive.getnames())
    finally:
        os.unlink(lock)


def test_the_lock_of_a_lost_server_does_not_delay_a_backup(host, recovery):
    """A server that fails while it saves its WAL leaves a shared lock.  That only blocks the removal of backups."""
    before = list_stored(host, "shop/uploads")[0]
    host.apply(lab.write_manifest(host, "twin", APP, OVERLAY.replace(": shop", ": twin")))
    lock = leave_lock(host, recovery, 0, exclusive=False)
    try:
        runs = [lab.begin(*host.enter(lab.JACO, "--root", host.root, "backup", "run", part))
                for part in ("shop/uploads", "twin/uploads")]
        assert [run.wait(2 * lab.WAIT_S) for run in runs] == [0, 0], "the jobs wait for each other"
    finally:
        os.unlink(lock)
    assert list_stored(host, "shop/uploads")[0] != before and len(list_stored(host, "shop/uploads")) > 3
    host.do("backup", "run", "twin")    # any later job removes what had to stay
    host.delete("twin")
    assert len(list_stored(host, "shop/uploads")) == 3


def test_exclusive_lock_of_a_dead_server_is_removed_once_its_right_has_lapsed(host, recovery):
    """As it leaves the cluster and the storage.  Until then, its restic could still be running."""
    meta = msgpack.unpackb(host.call("kv.get", key="/cluster/meta")["entry"]["value"])
    before = list_stored(host, "shop/uploads")[0]
    with contextlib.closing(Rpc(host.root + "/run/raftd/runtimed.sock")) as node:
        node.call("kv.txn", puts=[{"key": "/grant/storage", "value": msgpack.packb({"holder": "dead"})}])
    lock = leave_lock(host, recovery, 0, holder="jaco-%.8s-%d-0a1b2c3d" % (meta["id"], meta["cluster_epoch"]))
    began = time.monotonic()
    run = lab.begin(*host.enter(lab.JACO, "--root", host.root, "backup", "run", "shop/uploads"))
    lab.wait_for("the removal of the lock", lambda: not os.path.exists(lock), 3 * lab.WAIT_S)
    assert time.monotonic() - began > 55, "its restic had no time to end"
    assert run.wait(lab.WAIT_S) == 0 and list_stored(host, "shop/uploads")[0] != before


def test_a_restore_waits_for_a_prune_that_replaces_the_index(host, recovery):
    def is_waiting():
        return any("--retry-lock=30s" in str(host.api.call("GET", "/containers/%s/top" % one["Id"], ok=(200, 404, 409)))
                   for one in host.containers())
    storage = host.dir + "/storage"
    lock = leave_lock(host, recovery, 0)
    os.rename(storage + "/index", storage + "/replaced")
    os.mkdir(storage + "/index")
    try:
        restore = lab.begin(*host.enter(lab.JACO, "--root", host.root, "backup", "restore", "shop/uploads",
                                        "--output", host.dir + "/pruned.tar"))
        lab.wait_for("the wait for the lock", lambda: restore.poll() is not None or is_waiting())
    finally:
        for name in os.listdir(storage + "/replaced"):
            os.rename(storage + "/replaced/" + name, storage + "/index/" + name)
        os.unlink(lock)
    assert restore.wait(lab.WAIT_S) == 0
    with tarfile.open(host.dir + "/pruned.tar") as archive:
        assert any(name.endswith("/a") for name in archive.getnames())


def test_lock_of_a_foreign_restic_blocks_backups_for_half_an_hour_at_most(host, recovery):
    leave_lock(host, recovery, 30 * 60 - 15)
    assert restic(host, recovery, "snapshots").returncode == 11     # locked
    host.do("backup", "run", "shop/uploads")
