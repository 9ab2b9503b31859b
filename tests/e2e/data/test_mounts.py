# SPDX-License-Identifier: Apache-2.0
"""What becomes of mounts that are applied from a laptop, what the plan says of them, and data that a changed name would
leave behind."""
import json
import os
import pathlib
import re
import shutil
import stat
import subprocess

import pytest

import lab_cluster
from conditions import advised
from lab import COMMAND_S, JACO, TOP, sh, wait_for
from lab_terminal import Terminal

pytestmark = pytest.mark.newer_engine

# The hosts share one file system, so the command sees its files at a path where the nodes see none.
ELSEWHERE = 'mount --bind "$0/files" "$0/project" && cd "$0/project" && exec "$@"'


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with lab_cluster.Cluster(count=2) as c:
        yield c


class Project:
    def __init__(self, cluster, name):
        self.host, self.name = cluster.n1, name
        self.home = pathlib.Path(self.host.dir, "laptop-" + name)
        self.files, self.on_node = self.home / "files", self.home / "project"
        self.files.mkdir(parents=True)
        self.on_node.mkdir()
        self.token = self.host.get("token", "issue", "--name", name, "--context", "--allow-privileged")["context"]

    def describe(self, mounts, service="app", more=None, rollout=None, **keys):
        self.service = "%s/%s" % (self.name, service)
        volumes = {mount.split(":")[0]: {} for mount in mounts if mount[0].isalpha()}
        (self.files / "compose.yaml").write_text(json.dumps({"volumes": volumes, **(more or {}), "services": {
            service: {"image": "jaco/test:1", "stop_signal": "KILL", "volumes": mounts, **keys}}}))
        (self.files / "jaco.yaml").write_text(json.dumps({"deployment": self.name, "acme": "off", "services": [
            {"name": service, "rollout": {"monitor": "0s", **(rollout or {})}}]}))

    def jaco(self, *argv, status=0):
        env = {"PATH": os.environ["PATH"], "HOME": str(self.home), "JACO_TOKEN": self.token}
        for _ in range(10):     # 75: an election came in between
            r = subprocess.run(self.host.enter("unshare", "-m", "sh", "-c", ELSEWHERE, str(self.home), JACO, *argv),
                               stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_S, env=env)
            if r.returncode != 75:
                break
        assert r.returncode == status, r.stdout + r.stderr
        return r

    def apply(self, *options):
        """The effects in the plan, by object."""
        self.answer = json.loads(self.jaco("apply", "--wait", "-o", "json", *options).stdout)
        return {change["object"]: change.get("effect") for change in self.answer.get("changes", ())}

    def run(self, script):
        return self.host.do("exec", self.service, "--", "sh", "-ec", script)

    def node(self):
        return self.host.replicas(self.service)[0]["node"]


def attributes(path):
    found = path.lstat()
    return stat.filemode(found.st_mode), found.st_uid, found.st_gid


def test_node_creates_sources_as_the_laptop_has_them_and_changed_files_get_a_later_time(cluster):
    project = Project(cluster, "site")
    files = project.files
    (files / "data").mkdir(mode=0o750)
    (files / "app.db").touch(mode=0o600)
    for name in "data", "app.db":
        os.chown(files / name, 1000, 1001)
    (files / "public").mkdir()
    links = {"storage": "../storage/app/public", "far": "../../../../../etc", "absolute": "/etc/passwd"}
    for name, target in links.items():
        (files / "public" / name).symlink_to(target)

    def release(number):
        for name in "config.js", "public/app.js", "setting":
            (files / name).write_text("version %d" % number)
            os.utime(files / name, (1e9, 1e9))      # as a reproducible build does
        plan = project.apply()
        return plan, [int(time) for time in project.run("stat -c %Y /config.js /app/public/app.js /setting").split()]

    project.describe(["./data:/data", "./app.db:/app.db", "./public:/app/public:ro", "./config.js:/config.js:ro"],
                     more={"configs": {"setting": {"file": "setting"}}}, configs=["setting"], user="1000:1001")
    plan, before = release(1)
    assert not project.answer.get("findings")
    assert plan["directory ./data"] == "data, starts empty in %s/data on the node of app" % project.on_node
    assert plan["file ./app.db"].startswith("data, starts empty")
    assert plan["mount ./public"].startswith("copy") and plan["mount ./config.js"].startswith("copy")
    for name in "data", "app.db":
        assert attributes(project.on_node / name) == attributes(files / name)
    targets = project.run("cd /app/public; for x in %s; do readlink $x; done" % " ".join(links))
    assert targets.split() == [*links.values()]
    project.run("echo row | tee /data/rows /app.db; sleep 1")

    os.chown(files / "data", 0, 0)
    plan, after = release(2)
    assert all(late > early for early, late in zip(before, after)), (before, after)
    assert sorted(plan) == ["mount ./config.js", "mount ./public", "service app"]
    assert project.answer["kept_data"] == {"directory ./data": project.node(), "file ./app.db": project.node()}
    assert project.run("cat /data/rows /app.db") == "row\nrow\n" and attributes(project.on_node / "data")[1] == 1000
    cluster.n1.delete("site")


def test_file_with_content_is_never_replaced_by_an_empty_one(cluster):
    project = Project(cluster, "geo")
    (project.files / "geo.db").write_bytes(b"\0rows")
    project.describe(["./geo.db:/geo.db"], rollout={"timeout": "5s"})
    failed = project.jaco("apply", "--wait", status=1)
    assert "which must have it" in failed.stdout and "the file is missing on this node" in failed.stderr
    wait_for("the reason", lambda: "the file is missing on this node" in json.dumps(cluster.n1.replicas("geo")))
    assert not (project.on_node / "geo.db").exists()
    shutil.copy(project.files / "geo.db", project.on_node)
    wait_for("the replica", lambda: cluster.n1.running("geo", 1))
    cluster.n1.delete("geo")


def test_changes_to_a_text_file_outlive_its_container_and_its_node(cluster):
    def read():
        return project.run("cat /config/users.yml")

    project = Project(cluster, "login")
    users = project.files / "users.yml"
    users.write_text("ann\n")
    project.describe(["./users.yml:/config/users.yml"])
    project.apply()
    project.run("echo bob >>/config/users.yml")
    project.jaco("restart", "login", "--wait")
    assert read() == "ann\nbob\n"
    old = project.node()
    cluster.n1.do("node", "drain", old)
    cluster.n1.do("node", "uncordon", old)
    wait_for("the file on the other node", lambda: project.node() != old and read() == "ann\nbob\n")
    project.describe(["./users.yml:/config/users.yml"], environment={"RELEASE": "2"})
    project.apply()
    assert read() == "ann\nbob\n"

    users.write_text("ann\ncy\n")
    assert "jaco cp login/app:/config/users.yml users.yml.changed" in project.jaco("apply", status=65).stderr
    project.apply("--no-adopt")
    assert read() == "ann\ncy\n"
    project.jaco("rollback", "login", "--wait")
    assert read() == "ann\nbob\n"

    project.run("busybox head -c 300000 /dev/zero >>/config/users.yml")
    alarm = wait_for("the alarm", lambda: cluster.n1.condition("file_unsaved", "login"))
    project.jaco(*advised(alarm, "jaco cp")[1:])
    (project.files / "config").mkdir()
    users.rename(project.on_node / "users.yml")
    shutil.copytree(project.on_node, project.on_node / "config")
    project.describe(["./config:/config"])
    project.apply("--no-adopt")
    assert len(read()) == 300008 and not cluster.n1.condition("file_unsaved", "login")
    cluster.n1.delete("login")


def test_services_share_the_changes_to_one_text_file(cluster):
    def apply(writer, *options, status=0):
        project.describe(["./users.yml:/config/users.yml"], writer, user="1000:1000")
        compose = json.loads((project.files / "compose.yaml").read_text())
        compose["services"]["auth"] = {"image": "jaco/test:1", "stop_signal": "KILL",
                                       "volumes": ["./users.yml:/etc/users.yml:ro"]}
        (project.files / "compose.yaml").write_text(json.dumps(compose))
        return project.jaco("apply", "--wait", *options, status=status).stderr

    def read():
        return cluster.n1.do("exec", "team/auth", "--", "sh", "-c", "cat /etc/users.yml; ! echo x >>/etc/users.yml")

    project = Project(cluster, "team")
    users = project.files / "users.yml"
    users.write_text("ann\nbob\n")
    apply("admin")
    project.run("echo ann >/config/users.yml")
    wait_for("the change in the other service", lambda: read() == "ann\n")
    apply("console")
    wait_for("the change in the renamed service", lambda: project.run("cat /config/users.yml") == "ann\n")
    users.write_text("cy\n")
    assert "jaco cp team/console:/config/users.yml" in apply("console", status=65)
    apply("console", "--no-adopt")
    assert read() == "cy\n"
    users.write_text("ann\nbob\n")
    assert "change the file in any way" in apply("console", status=65)
    users.write_text("ann\nbob\n\n")
    apply("console")
    assert read() == "ann\nbob\n\n"
    cluster.n1.delete("team")


def test_files_that_another_checkout_lacks_do_not_become_directories(cluster):
    project = Project(cluster, "proxy")
    files = {"state": "", "Caddyfile": "text", "site.conf": "text"}
    for name, text in files.items():
        (project.files / name).write_text(text)
    project.describe(["./state:/state", "./Caddyfile:/Caddyfile", "./site.conf:/site.conf:ro"])
    project.apply()
    (project.files / "state").unlink()
    assert project.apply() == {}
    for name in "Caddyfile", "site.conf":
        (project.files / name).unlink()
    said = project.jaco("apply", status=65).stderr
    assert said.count("is missing here, so the service would lose it") == 2, said
    assert cluster.n1.running("proxy", 1)
    assert [path.name for path in project.on_node.iterdir()] == ["state"]
    cluster.n1.delete("proxy")


def test_mount_inside_a_volume_is_refused_only_if_it_hides_files(cluster):
    project = Project(cluster, "wiki")
    project.describe(["data:/data"])
    project.apply()
    project.run("mkdir -p /data/bare/tree /data/pages; echo row >/data/pages/rows")
    harmless = ["data:/data", "bare:/data/bare", "new:/data/new"]
    project.describe(harmless)
    assert "will stop" not in project.jaco("diff").stderr
    project.run("ln -s bare /data/link")        # the node follows no link, so it cannot tell
    project.describe(harmless + ["linked:/data/link/tree"])
    assert "will stop" in project.jaco("diff").stderr
    project.describe(harmless + ["pages:/data/pages"])
    project.run("chown -R 33 /data/pages")
    refusal = project.jaco("apply", "--adopt", status=65).stderr
    assert "its files in /data/pages" in refusal
    save, load = (cluster.n1.enter("sh", "-c", "cd %s && %s --root %s %s" % (project.home, JACO, cluster.n1.root, line))
                  for line in re.findall("`jaco (.*?)`", refusal))
    sh(*save)
    project.apply("--no-adopt")
    assert not project.answer.get("kept_data")
    sh(*load)
    assert project.run("stat -c %u /data/pages /data/pages/rows").split() == ["33", "33"]
    assert project.run("cat /data/pages/rows") == "row\n"
    cluster.n1.delete("wiki")


def test_advice_copies_between_a_directory_and_a_volume_before_the_service_starts(cluster):
    project = Project(cluster, "forge")
    keys = {"command": ["sh", "-c", "echo start >>/data/starts; exec sleep 999"], "entrypoint": []}
    project.describe(["./data:/data"], **keys)
    project.apply()
    project.run("touch /data/starts; chown 7 /data/starts")
    for starts, mount, options in (2, "files:/data", []), (3, "./new/data:/data", ["--no-adopt"]):
        project.describe([mount], **keys)
        stop, node, copy = re.search(r"`jaco (.*)`, then on (\w+) `(.*)`",
                                     project.jaco("apply", status=65).stderr).groups()
        project.jaco(*stop.split())
        sh("env", "DOCKER_HOST=unix://" + getattr(cluster, node).socket, "sh", "-c", copy)
        project.apply(*options)
        wait_for("all starts", lambda: project.run("cat /data/starts") == "start\n" * starts)
        assert project.run("stat -c %u /data/starts") == "7\n"
    cluster.n1.delete("forge")


def test_terminal_offers_to_take_the_data_along(cluster):
    """On the node itself, which also sees whether a directory has anything to lose."""
    project = Project(cluster, "blog")
    here = {"deploy": {"placement": {"constraints": ["node.hostname == n1"]}}}
    old, new = str(project.on_node / "old"), str(project.on_node / "new")
    project.describe(["posts:/posts", "./cache:/cache", old + ":/files"], **here)
    cluster.n1.apply(str(project.files))
    project.run("echo row | tee /posts/rows /files/rows")

    project.describe(["posts:/posts", "./cache:/cache", new + ":/files"], **here)
    assert "leave its data in %s on n1" % old in cluster.n1.try_apply(str(project.files)).stderr
    shutil.copytree(old, new)
    project.describe(["articles:/posts", "./tmp:/cache", new + ":/files"], **here)
    terminal = Terminal(cluster.n1, "apply", str(project.files), "--wait")
    terminal.expect("jaco_blog_posts on n1(?s:.*)Take the data along")
    terminal.type("y\n")
    assert terminal.exit_status() == 0, terminal.text
    assert project.run("cat /posts/rows /files/rows") == "row\nrow\n"

    sh("docker", "-H", "unix://" + cluster.n1.socket, "volume", "create", "prepared")
    project.describe(["articles:/posts"], more={"volumes": {"articles": {"name": "prepared"}}}, **here)
    assert "will stop" not in cluster.n1.jaco("diff", str(project.files)).stderr

    blockers = cluster.n1.get("node", "drain", "n1", "--dry-run")["blockers"]
    assert ("blog", "app") in [(row["deployment"], row["service"]) for row in blockers]
    assert "  blog/app: " in cluster.n2.do("node", "drain", "n1", "--dry-run")
    cluster.n1.delete("blog")


@pytest.mark.parametrize("name, data", [("git", {"directory ./data": "server"}), ("notes", {"volume pgdata": "db"}),
                                        ("wiki", {"volume db": "database", "volume images": "mediawiki"})])
def test_plan_of_an_application_names_its_data_and_fits_on_one_screen(cluster, name, data):
    """The images are stand-ins: only the placement matters."""
    def show():
        terminal = Terminal(cluster.n1, "diff", path, rows=24, columns=80)
        assert terminal.exit_status() == 0, terminal.text
        terminal.expect(r"\A(?=(?s:.*)changes; plan)")      # consumes nothing
        lines = re.sub(r"\x1b\[[0-9;]*m", "", terminal.text).splitlines()
        print(*lines, sep="\n")
        assert sum(1 + max(len(line) - 1, 0) // 80 for line in lines) < 24, lines
        return " ".join(" ".join(lines).split())

    path = shutil.copytree(TOP + "/tests/apps/projects/" + name, "%s/%s" % (cluster.n1.dir, name))
    compose = pathlib.Path(path, "compose.yaml")
    compose.write_text(compose.read_text().replace("build: .", "image: built"))
    for host in cluster:
        for image in re.findall(r"image: (\S+)", compose.read_text()):
            sh("docker", "-H", "unix://" + host.socket, "tag", "jaco/test:1", image)
    plan = show()
    for one, service in data.items():
        alone = r"%s data, starts empty (in \S+ )?on the node of %s " % (one, service)
        assert re.search(r"%s|data, start empty: (\S+, )*%s\b" % (alone, one.split()[1]), plan), plan

    cluster.n1.do("apply", path, "--no-wait")
    nodes = {one: wait_for("a node for " + service, lambda: cluster.n1.replicas(name + "/" + service)[0]["node"])
             for one, service in data.items()}
    compose.write_text(compose.read_text().replace("First title", "Second title"))
    plan = show()
    assert all("%s on %s" % pair in plan.partition("unchanged data:")[2] for pair in nodes.items()), plan
    cluster.n1.do("delete", name, "--yes")
