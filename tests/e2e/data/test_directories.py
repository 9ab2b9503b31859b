# SPDX-License-Identifier: Apache-2.0
"""Directories next to the compose file, applied from a laptop: read-only ones are sent, and writable ones are data.

The hosts share one file system.  So a test removes its project before a node may look for a directory there."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess

import pytest

import lab_backup
import lab_cluster
from lab import COMMAND_S, JACO, sh, wait_for
from lab_dashboard import chromium, click, finish, go, open_dashboard, show
from lab_stores import PREFERRED

pytestmark = pytest.mark.newer_engine
FLEET = str(pathlib.Path(__file__).parents[3] / "cli" / "fleet")
IMAGE = {"image": "jaco/test:1", "stop_signal": "KILL"}
PAGES = {"site/%d.html" % n: "page %d" % n for n in range(101)}


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with lab_cluster.Cluster(2, engine=PREFERRED) as c:
        yield c


class Laptop:
    def __init__(self, host, name, *rights):
        self.host, self.name = host, name
        self.home = "%s/laptop-%s" % (host.dir, name)
        self.project, self.repository = self.home + "/project", "%s/git/%s" % (host.dir, name)
        self.token = host.get("token", "issue", "--name", name, "--context", *rights)["context"]

    def write(self, files):
        for name, text in files.items():
            os.makedirs(os.path.dirname("%s/%s" % (self.project, name)), exist_ok=True)
            with open("%s/%s" % (self.project, name), "w") as f:
                f.write(text)

    def describe(self, services, more=None, **overlay):
        self.write({"compose.yaml": json.dumps({"services": {name: dict(IMAGE, volumes=volumes)
                                                             for name, volumes in services.items()}, **(more or {})}),
                    "jaco.yaml": json.dumps({"deployment": self.name, "acme": "off", "services": [
                        {"name": name, "rollout": {"monitor": "0s"}} for name in services], **overlay})})

    def jaco(self, *argv):
        env = {"PATH": os.environ["PATH"], "HOME": self.home, "JACO_TOKEN": self.token}
        for _ in range(10):     # 75: an election came in between
            r = subprocess.run(self.host.enter(JACO, *argv), capture_output=True, text=True, timeout=COMMAND_S, env=env)
            if r.returncode != 75:
                break
        return r

    def apply(self, *options):
        r = self.jaco("apply", self.project, "--wait", *options)
        assert r.returncode == 0, r.stdout + r.stderr
        return r.stdout + r.stderr

    def push(self, status=0):
        """To a repository with the hooks of jaco server git."""
        script = """git init -q --bare "$1"; install "$2/deploy.sh" "$1/hooks/pre-receive"
            install "$2/mounts.sh" "$1/hooks/mounts"; git init -qb main; git add -A
            git -c user.name=a -c user.email=a@a.test commit -qm change --allow-empty; git push "$1" main"""
        env = {"PATH": os.path.dirname(JACO) + ":" + os.environ["PATH"], "HOME": self.home, "JACO_TOKEN": self.token}
        # The hook watches the parent of its session, and signals its process group.
        r = subprocess.run(self.host.enter("sh", "-ec", script, "sh", self.repository, FLEET), cwd=self.project,
                           env=env, start_new_session=True, capture_output=True, text=True, timeout=COMMAND_S)
        assert r.returncode == status, r.stdout + r.stderr
        return r.stderr


@contextlib.contextmanager
def cordoned(host, *names):
    try:
        for name in names:
            host.do("node", "cordon", name)
        yield
    finally:
        for name in names:
            host.do("node", "uncordon", name)


def read_tree(path):
    found = {}
    for parent, _, names in os.walk(path):
        for name in set(names) - {".jaco-sent"}:
            full = os.path.join(parent, name)
            with open(full) as f:
                found[os.path.relpath(full, path)] = "-> " + os.readlink(full) if os.path.islink(full) else f.read()
    return found


def mounted(cluster, replica, target):
    """Once the containers of earlier revisions have stopped."""
    wait_for("one container of " + replica, lambda: replica in cluster.where() and [
        c["State"] for host in cluster for c in host.containers(jaco__replica_id=replica)].count("running") == 1)
    return cluster.mounted(replica, target)


def sent_images(host, deployment):
    return {tag for image in host.api.call("GET", "/images/json") for tag in image["RepoTags"] or ()
            if tag.startswith("jaco.local/%s/" % deployment)}


def unpacked(host):
    return [v["Name"] for v in host.api.call("GET", "/volumes")["Volumes"] or () if v["Name"].startswith("jaco-files.")]


def test_pushed_directory_and_sent_files_are_backed_up_and_restored():
    """It comes first: its host has the name of one of the cluster."""
    with lab_backup.running_host(PREFERRED) as host:
        lab_backup.set_up_storage(host, saves_state=False)
        backup = {"schedule": "0 0 29 2 *", "drill": "off", "volumes": [{"name": "./data", "stop": True}]}
        laptop = Laptop(host, "site", "--allow-privileged")
        laptop.write(PAGES)
        laptop.describe({"app": ["./data:/data", "./site:/site:ro"]}, backup=backup)
        laptop.apply()
        laptop.write({"data/post": "hello"})
        host.do("backup", "run", "site")
        host.do("backup", "restore", "site/data", "--output", laptop.home + "/data.tar")
        assert sh("tar", "-xOf", laptop.home + "/data.tar", "data/post") == "hello"
        image, = sent_images(host, "site")
        host.api.call("DELETE", "/images/" + image)
        host.do("backup", "restore", "site", "--missing", "--yes")
        assert sent_images(host, "site") == {image}

        laptop = Laptop(host, "blog", "--allow-privileged")
        services = {"app": ["./data:/data", "./src:/src"]}
        laptop.write({"src/main": "code"})
        laptop.describe(services)
        assert "protect: true" in laptop.push()
        data = laptop.repository + "/tree/data"
        pathlib.Path(data, "post").write_text("hello")
        container, = host.containers(jaco__replica_id="blog-app-0")
        with open_dashboard("--root", host.root) as address, chromium() as page:
            go(page, address, "blog/volumes", "not backed up")
            click(page, "Set up backups for blog/" + data)
            show(page, "blog is deployed from Git")
            finish(page, "Apply this plan")
            go(page, address, "blog/manifest", "blog is deployed from Git")

        laptop.describe(services, backup={"volumes": ["./src"]})
        assert "./src has committed files" in laptop.push(status=1)
        laptop.describe(services, backup=backup)
        laptop.push()
        assert [c["Id"] for c in host.containers(jaco__replica_id="blog-app-0")] == [container["Id"]]
        host.do("backup", "run", "blog")
        pathlib.Path(data, "post").write_text("damaged")
        host.do("backup", "restore", "blog/data", "--yes", "--wait")
        before, = pathlib.Path(data).parent.glob("data.*")
        assert (read_tree(data), read_tree(before)) == ({"post": "hello"}, {"post": "damaged"})


def test_read_only_directory_belongs_to_the_revision_and_only_changes_are_sent(cluster):
    laptop = Laptop(cluster.n1, "site", "--deployment", "site")
    site = laptop.project + "/site"
    laptop.write({**PAGES, "site/old/a": "a", "site/kind/a": "a", "site/large": "x" * 3000000, "geo.db": "g" * 200000})
    os.symlink("1.html", site + "/index.html")
    laptop.describe({"web": ["./site:/site:ro", "./geo.db:/geo.db:ro", "/site/cache"]})
    plan = json.loads(laptop.jaco("diff", laptop.project, "-o", "json").stdout)["plan"]
    assert not sent_images(cluster.n1, "site")
    said = laptop.apply("--plan", plan)
    assert "site: sent 105 files, 3.1 MB" in said and "warning" not in said, said
    first = read_tree(site)
    _, path = mounted(cluster, "site-web-0", "/site")
    assert read_tree(path) == first and not path.startswith(laptop.home)
    assert os.path.getsize(mounted(cluster, "site-web-0", "/geo.db")[1]) == 200000
    for node in cluster:
        wait_for("spare copies on " + node.name, lambda: len(sent_images(node, "site")) == 2)
    oldest = {name for name in sent_images(cluster.n1, "site") if "/files/" in name}

    shutil.rmtree(site + "/old")
    shutil.rmtree(site + "/kind")
    laptop.write({"site/2.html": "changed", "site/kind": "a file", "site/new/b": "b"})
    said = laptop.apply()
    assert "site: sent 3 changed files, 0.0 MB" in said and "geo.db" not in said, said
    assert read_tree(mounted(cluster, "site-web-0", "/site")[1]) == read_tree(site)

    shutil.rmtree(laptop.home + "/.cache")      # as on another machine
    os.utime(site + "/1.html", (1, 1))
    said = laptop.apply()
    assert "is up to date" in said and ": sent" not in said, said

    shutil.rmtree(site)
    cluster.n1.do("rollback", "site", "--wait")
    assert read_tree(mounted(cluster, "site-web-0", "/site")[1]) == first

    # the dashboard's editor applies the stored documents
    literal = cluster.n1.get("get", "deployment", "site")["literal"]
    laptop.write({"compose.yaml": literal["compose"], "jaco.yaml": literal["jaco"]})
    assert "is up to date" in laptop.apply()
    thief = Laptop(cluster.n1, "thief", "--deployment", "thief")
    thief.write({"compose.yaml": literal["compose"], "jaco.yaml": "deployment: thief\n"})
    r = thief.jaco("apply", thief.project)
    assert r.returncode and 'an image of deployment "site"' in r.stderr, r

    cluster.n1.delete("site")
    wait_for("the unpacked files to be removed", lambda: not any(unpacked(node) for node in cluster))
    wait_for("the first copy to be pruned",     # an apply protects those that it has found, for an hour
             lambda: cluster.n1.jaco("image", "prune") and not oldest & sent_images(cluster.n2, "site"))


def sizes(host):
    rows = map(json.loads, host.do("rpc", "volume.sizes", "-o", "json").splitlines())
    return {(row.get("volume"), row["node"]): row.get("bytes") for row in rows}


def test_writable_directory_starts_with_tracked_files_and_moves_with_its_services(cluster):
    laptop = Laptop(cluster.n1, "wiki", "--allow-privileged")
    data = laptop.project + "/data"
    laptop.write({"data/conf/settings": "tracked", "data/scratch": "untracked"})
    os.chown(data + "/conf/settings", 1000, 1000)
    sh("git", "init", "-q", laptop.project)
    sh("git", "-C", laptop.project, "add", "data/conf")
    laptop.describe({"app": ["./data:/data", "index:/index"], "web": ["./data/conf:/conf:ro"]},
                    {"volumes": {"index": {}}})
    with cordoned(cluster.n1, "n1", "n2"):
        r = laptop.jaco("apply", laptop.project, "--no-wait")
        assert r.returncode == 0 and "/data" not in r.stderr, r.stderr
        laptop.project = shutil.move(laptop.project, laptop.home + "/elsewhere")
    home, path = mounted(cluster, "wiki-app-0", "/data")
    assert path == data and read_tree(data) == {"conf/settings": "tracked"}
    assert os.stat(data + "/conf/settings").st_uid == 1000
    assert mounted(cluster, "wiki-web-0", "/conf")[0] is home
    wait_for("the directory to be listed", lambda: any(
        (row["volume"], row["node"]) == (data, home.name) for row in cluster.n1.get("get", "volumes", "wiki")))

    with open(data + "/conf/settings", "w") as f:
        f.write("saved by the application")
    wait_for("its size", lambda: sizes(cluster.n1).get((data, home.name)) == len("saved by the application") +
             os.path.getsize(data + "/.jaco-sent"))
    os.rename(data, data + ".away")
    assert (data, home.name) not in sizes(cluster.n1) and not os.path.exists(data), "measuring creates no directory"
    os.rename(data + ".away", data)
    laptop.write({"data/conf/settings": "changed in Git"})
    plan = laptop.jaco("diff", laptop.project, "--exit-code")
    assert plan.returncode == 10 and "directory ./data" in plan.stdout, plan
    laptop.write({"data/conf/added": "new in Git"})
    sh("git", "-C", laptop.project, "add", "data/conf")
    assert "/data/conf/settings has changed on the node too" in laptop.apply()
    assert mounted(cluster, "wiki-app-0", "/data") == (home, data)
    assert read_tree(data) == {"conf/settings": "saved by the application", "conf/added": "new in Git"}
    copy, restart = (command["words"][1:] for command in wait_for(
        "the note", lambda: cluster.n1.condition("file_kept", "wiki"))["commands"])
    cluster.n1.do(*[laptop.project + "/data/conf/settings" if word == "FILE" else word for word in copy])
    cluster.n1.do(*restart)
    wait_for("the end of the note", lambda: not cluster.n1.condition("file_kept", "wiki"))
    assert read_tree(data) == {"conf/settings": "changed in Git", "conf/added": "new in Git"}
    cluster.n1.do("rollback", "wiki", "--wait")
    assert read_tree(data) == {"conf/settings": "tracked"}, "the file follows Git again"
    pathlib.Path(data, "conf/settings").write_text("saved by the application")

    target = next(host for host in cluster if host is not home)
    inode = os.stat(data).st_ino
    wait_for("the volume to be listed", lambda: len(cluster.n1.get("get", "volumes", "wiki")) == 2)
    cluster.n1.do("volume", "move", "wiki/./data", target.name)
    wait_for("both services on " + target.name, lambda: list(cluster.where("wiki").values()) == [target.name] * 2)
    assert read_tree(data) == {"conf/settings": "saved by the application"} and os.stat(data).st_ino != inode
    assert [name.split("-")[0] for name in sorted(os.listdir(os.path.dirname(data)))] == ["data", "data.before"]
    cluster.n1.do("stop", "wiki", "--wait")
    assert (data, target.name) in [(row["volume"], row["node"]) for row in cluster.n1.get("get", "volumes", "wiki")]
    cluster.n1.delete("wiki")
