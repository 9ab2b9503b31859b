# SPDX-License-Identifier: Apache-2.0
"""The shop as docker compose runs it, with data, becomes a deployment on two nodes: with its data, where that
lies, and back."""
import json
import os
import re
import shutil
import subprocess

import pytest

from lab import JACO, TOP, talk, wait_for, write_manifest
from lab_cluster import Cluster

SHOP = os.path.join(TOP, "contrib", "examples", "shop")
IMAGES = ("test", "web", "api", "worker", "store")


def compose(host, shop, *argv):
    """Debian's docker-compose on the engine of @host."""
    r = subprocess.run(host.enter("/usr/bin/docker-compose", "-H", "unix://" + host.socket, "-p", "shop",
                                  "--env-file", shop + "/.env", "-f", shop + "/compose.yaml", *argv),
                       capture_output=True, text=True, timeout=300)
    assert r.returncode == 0, r.stderr
    return r.stdout


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with Cluster(count=2, images=IMAGES) as c:
        for name in IMAGES[1:]:     # as Debian's docker-compose calls what it builds
            c.n2.api.call("POST", "/images/jaco/%s:1/tag?repo=shop_%s" % (name, name), ok=(201,))
        yield c


def apply(host, *options, path):
    return subprocess.run(host.enter(JACO, "--root", host.root, "apply", path, *options), stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=300)


@pytest.fixture
def shop(tmp_path):
    """The example, with rarer health checks: each one is a process that the engine starts."""
    path = shutil.copytree(SHOP, tmp_path / "shop") / "compose.yaml"
    path.write_text(path.read_text().replace("interval: 2s\n      timeout: 2s", "interval: 60s\n      timeout: 20s"))
    return str(path.parent)


def test_compose_volume_is_adopted_and_can_be_returned_to_compose(cluster, shop):
    n1, n2 = cluster.n1, cluster.n2
    compose(n2, shop, "up", "-d", "store", "worker")
    wait_for("compose's store", lambda: talk(n2, 16379, "SET note kept").startswith("+"))
    plan = n1.do("apply", shop, "--dry-run")
    assert "volume data: existing data from docker compose (shop_data on n2); to use it" in plan
    asked = apply(n1, path=shop)
    assert asked.returncode == 65 and "add --adopt or --no-adopt" in asked.stderr, asked
    busy = apply(n1, "--adopt", path=shop)
    assert busy.returncode and "shop_store_1" in busy.stderr and "--stop-compose" in busy.stderr, busy
    assert talk(n2, 16379, "GET note") == "+kept"                   # nothing has happened yet
    done = apply(n1, "--adopt", "--stop-compose", "--wait", path=shop)
    assert done.returncode == 0, done.stderr
    assert [r["node"] for r in n1.replicas("shop/store")] == ["n2"]
    wait_for("the data", lambda: talk(n1, 16379, "GET note") == "+kept")
    assert talk(n1, 16379, "SET note grown").startswith("+")
    again = apply(n1, "--wait", path=shop)                          # nobody is asked twice
    assert again.returncode == 0, again.stderr
    n1.do("delete", "shop", "--volumes", "--yes", "--wait")         # what was adopted is not JACO's to remove
    compose(n2, shop, "start", "store")
    wait_for("the same data, as compose has it", lambda: talk(n2, 16379, "GET note") == "+grown")


TWO = """services:
  box:
    image: jaco/test:1
    volumes: ["a:/a", "b:/b"]
volumes: {a: {}, b: {}}
"""


def test_refused_adoption_stops_no_compose_container(cluster):
    """The data of one volume could be taken over, and that of the other is on two nodes."""
    n1, n2 = cluster.n1, cluster.n2
    label = "com.docker.compose."
    for host, names in ((n1, "ab"), (n2, "b")):
        for name in names:
            host.api.call("POST", "/volumes/create", {
                "Name": "two_" + name, "Labels": {label + "project": "two", label + "volume": name}})
    made = n1.api.call("POST", "/containers/create", {
        "Image": "jaco/test:1", "Labels": {label + "project": "two"}, "HostConfig": {"Binds": ["two_a:/data"]}})["Id"]
    n1.api.call("POST", "/containers/%s/start" % made)
    path = write_manifest(n1, "two", TWO, "deployment: two\nacme: off\n")
    assert n1.do("apply", path, "--dry-run").count("to use it, run jaco apply --adopt") == 2
    refused = apply(n1, "--adopt", "--stop-compose", path=path)
    assert refused.returncode and "there is also data on n2" in refused.stderr, refused
    assert n1.api.inspect(made)["State"]["Running"]
    n1.api.call("DELETE", "/containers/%s?force=1" % made)


ONE = """services:
  db:
    image: jaco/test:1
    volumes: ["data:/data"]
volumes: {data: %s}
"""

PROJECT = """version: "3"
services:
  db:
    image: jaco/test:1
    restart: always
    environment: {MODE: "${MODE:-none}"}
    volumes: ["data:/data", "cache:/cache", "/listed", "/empty"]
  tool: {image: "jaco/store:1", profiles: [tools]}
  trial: {image: "jaco/test:1", profiles: [trials]}
volumes: {data: {name: "${DATA:-dev}"}, cache: {}}
"""


def test_a_running_project_is_imported(cluster, tmp_path):
    """As it runs: with its env file, which names the volume, its profile, and its anonymous volumes."""
    n1 = cluster.n1
    (tmp_path / "docker-compose.yml").write_text(PROJECT)
    (tmp_path / "prod.env").write_text("DATA=prod\nMODE=a\n")

    def inside(*argv):
        return subprocess.run(n1.enter(*argv), env=dict(os.environ, DOCKER_HOST="unix://" + n1.socket), cwd=tmp_path,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)

    up = inside("/usr/bin/docker-compose", "-p", "my_old", "--env-file", "prod.env", "--profile", "tools", "up", "-d")
    assert up.returncode == 0, up.stderr
    for name, paths in (("db", "/data/note /cache/note /listed/note"), ("tool", "/data/note")):
        assert inside("docker", "exec", "my_old_%s_1" % name, "sh", "-c", "echo kept | tee " + paths).returncode == 0
    jaco = (JACO, "--root", n1.root, "import")
    assert "my_old in %s: jaco import my_old" % tmp_path in inside(*jaco).stdout

    (tmp_path / "prod.env").write_text("MODE=b\n")
    refused = inside(*jaco, "my_old", "--yes")
    assert refused.returncode and "the container has prod, but the files specify dev" in refused.stderr, refused
    assert "these variables have different values in the container: MODE" in refused.stderr, refused
    (tmp_path / "prod.env").write_text("DATA=prod\nMODE=a\n")

    asked = inside(*jaco, "my_old")
    assert asked.returncode == 65 and "my_old_db_1" in asked.stderr and "of docker compose" in asked.stderr, asked
    assert "my_old_db_1" in inside("docker", "ps").stdout
    done = inside(*jaco, "my_old", "--yes", "--wait")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "--env-file %s/prod.env --profile tools" % tmp_path in done.stdout
    assert n1.do("exec", "my-old/db", "--", "cat", "/data/note", "/cache/note") == "kept\nkept\n"
    assert {r["service"] for r in n1.replicas("my-old")} == {"db", "tool"}
    assert "my_old_db_1" not in inside("docker", "ps").stdout

    def read_anonymous():
        return [n1.do("exec", "my-old/" + service, "--", "cat", path)
                for service, path in (("db", "/listed/note"), ("tool", "/data/note"))]

    assert read_anonymous() == ["kept\n"] * 2
    assert "is up to date" in n1.do("apply", str(tmp_path), "--env-file", str(tmp_path / "prod.env"),
                                    "--profile", "tools")
    names = dict(re.findall(r"anonymous volume at (\S+) of \w+ becomes the volume (\S+)", done.stdout))
    assert sorted(names) == ["/data", "/listed"], done.stdout
    (tmp_path / "docker-compose.yml").write_text(PROJECT.replace("profiles: [tools]", "profiles: [tools], user: '0'"))
    n1.do("apply", str(tmp_path), "--env-file", str(tmp_path / "prod.env"), "--profile", "tools", "--wait")
    assert read_anonymous() == ["kept\n"] * 2
    for service in "db", "tool":
        hostname = n1.api.inspect("my_old_%s_1" % service)["Config"]["Hostname"]
        assert n1.do("exec", "my-old/" + service, "--", "cat", "/etc/hostname").strip() == hostname
    n1.do("volume", "move", "my-old/" + names["/data"], "n2", "--yes")
    assert [r["node"] for r in n1.replicas("my-old/tool")] == ["n2"] and read_anonymous() == ["kept\n"] * 2
    n1.delete("my-old")


def test_data_left_behind_is_reported_with_a_way_to_reuse_it(cluster):
    """With the command that takes it along before its node goes, and the line that does for another deployment."""
    n1, compose_file = cluster.n1, ONE % "{}"
    n1.apply(write_manifest(n1, "ledger", compose_file, "deployment: ledger\nacme: off\n"))
    home = n1.replicas("ledger/db")[0]["node"]
    other = "n1" if home == "n2" else "n2"
    n1.do("exec", "ledger/db", "--", "sh", "-c", "echo kept > /data/note")
    refused = n1.jaco("node", "drain", home)
    assert refused.returncode and "jaco volume move ledger/data %s\n" % other in refused.stderr, refused
    n1.delete("ledger")
    n1.api.call("POST", "/volumes/create", {"Name": "old_data", "Labels": {
        "com.docker.compose.project": "old", "com.docker.compose.volume": "data"}})
    told = n1.do("apply", write_manifest(n1, "books", compose_file, "deployment: books\nacme: off\n"), "--dry-run")
    assert "data is new and empty, but %s has unused data with that name from deployment ledger" % home in told, told
    assert "n1 has unused data with that name from docker compose project old" in told, told
    assert "{name: old_data}" in told, told
    unrelated = write_manifest(n1, "marks", compose_file.replace("jaco/test", "jaco/marks"), "deployment: marks\n")
    told_other = n1.do("apply", unrelated, "--dry-run")
    assert "old_data" not in told_other, told_other
    token = n1.get("token", "issue", "--name", "books", "--deployment", "books", "--context")["context"]
    books = write_manifest(n1, "books", compose_file, "deployment: books\nacme: off\n")
    confined = subprocess.run(n1.enter(JACO, "diff", books), env=dict(os.environ, JACO_TOKEN=token),
                              capture_output=True, text=True, timeout=300)
    assert confined.returncode == 0 and "unused data" not in confined.stdout, confined
    diary = "deployment: diary\nacme: off\n"
    n1.apply(write_manifest(n1, "diary", compose_file.replace("data:", "first:"), diary))
    plan = n1.do("apply", write_manifest(n1, "diary", compose_file, diary), "--adopt", "--dry-run")
    assert "its data is now volume data" in plan and "unused data" not in plan, plan
    n1.delete("diary")
    line = re.search(r"volumes: {data: ({name: jaco_ledger_data})}", told)
    n1.apply(write_manifest(n1, "books", ONE % line[1], "deployment: books\nacme: off\n"))
    assert n1.do("exec", "books/db", "--", "cat", "/data/note") == "kept\n"
    n1.delete("books")


def test_imported_projects_keep_their_networks_and_the_files_that_the_server_renews(cluster, tmp_path):
    """The application comes first, though it joins the default network of the database's project."""
    n1 = cluster.n1
    # a name that only n1 has, or a rollout may move it to the other node's newer image
    n1.api.call("POST", "/images/jaco/test:1/tag?repo=imported&tag=1", ok=(201,))
    service = {"image": "imported:1", "stop_signal": "SIGKILL"}
    projects = {"base": {"services": {"db": service}},
                "mail": {"services": {"smtp": dict(service, networks=["base_default"],
                                                   volumes=["./certs:/certs:ro", "./main.cf:/main.cf:ro"])},
                         "networks": {"base_default": {"external": True}}}}

    def inside(name, *argv):
        r = subprocess.run(n1.enter(*argv), env=dict(os.environ, DOCKER_HOST="unix://" + n1.socket),
                           cwd=tmp_path / name, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                           stderr=subprocess.STDOUT, text=True, timeout=300)
        assert r.returncode == 0, r.stdout
        return r.stdout

    (tmp_path / "base").mkdir()
    (tmp_path / "mail/certs").mkdir(parents=True)
    for name in "certs/README", "certs/cert.pem", "main.cf":
        (tmp_path / "mail" / name).write_text("old\n")
    inside("mail", "sh", "-c", "git init -q && git add main.cf certs/README")
    for name, project in projects.items():
        (tmp_path / name / "docker-compose.yml").write_text(json.dumps({"version": "3", **project}))
        inside(name, "/usr/bin/docker-compose", "up", "-d")

    jaco = (JACO, "--root", n1.root)
    assert "run: jaco import mail base" in inside("mail", "sh", "-c", '! "$@"', "sh", *jaco, "import", "mail", "--yes")
    said = inside("mail", *jaco, "import", "mail", "base", "--dry-run")
    assert re.search(r"mount ./certs +the path %s/mail/certs on n1" % tmp_path, said), said
    assert re.search(r"mount ./main.cf +copy", said), said
    assert "base_default" not in n1.do("net")
    inside("mail", *jaco, "import", "mail", "base", "--yes", "--wait")
    wait_for("the database", lambda: n1.do("exec", "mail/smtp", "--", "/bin/kit", "probe", "tcp", "db", "8080") or True)

    (tmp_path / "mail/certs/cert.pem").write_text("new\n")
    assert n1.do("exec", "mail/smtp", "--", "cat", "/certs/cert.pem") == "new\n"
    for name in projects:
        assert "is up to date" in inside(name, *jaco, "apply")
    shutil.copytree(tmp_path / "mail", tmp_path / "checkout", ignore=shutil.ignore_patterns("cert.pem"))
    assert "where it was imported" in inside("checkout", *jaco, "diff", "--exit-code")
    for name in projects:
        n1.delete(name)


def test_more_replicas_spread_an_imported_directory(cluster, tmp_path):
    n1, site = cluster.n1, tmp_path / "site"
    (site / "public").mkdir(parents=True)
    (site / "public/index.html").write_text("hello\n")
    (site / "docker-compose.yml").write_text(json.dumps({"version": "3", "services": {"web": {
        "image": "jaco/test:1", "stop_signal": "SIGKILL", "volumes": ["./public:/public:ro"]}}}))

    def inside(*argv):
        r = subprocess.run(n1.enter(*argv), env=dict(os.environ, DOCKER_HOST="unix://" + n1.socket), cwd=site,
                           stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                           timeout=300)
        assert r.returncode == 0, r.stdout
        return r.stdout

    def apply(keys):
        (site / "jaco.yaml").write_text("deployment: site\nservices: [{name: web, %s}]\n" % keys)
        return inside(JACO, "--root", n1.root, "apply", "--wait")

    inside("/usr/bin/docker-compose", "up", "-d")
    inside(JACO, "--root", n1.root, "import", "site", "--yes", "--wait")
    assert "all run on n1, which has ./public. To spread them" in n1.do("scale", "site/web", "2", "--wait")
    n1.do("scale", "site/web", "--reset", "--wait")
    (site / "jaco.yaml").write_text("deployment: site\nservices: [{name: web, replicas: 2}]\n")
    said = inside(JACO, "--root", cluster.n2.root, "apply", "--dry-run")    # the same path, on another node
    assert "all run on n1" in said and "copy, sent" not in said, said
    said = apply("replicas: 2")
    assert "copy, sent to every node" in said and "now get a copy of" in said, said
    assert "is up to date" in apply("replicas: 2")
    assert sorted(replica["node"] for replica in n1.replicas("site")) == ["n1", "n2"]
    for replica in n1.replicas("site"):
        assert n1.do("exec", replica["id"], "--", "cat", "/public/index.html") == "hello\n"
    n1.delete("site")


CADDYFILE = """http://blog.test {
    reverse_proxy {$BLOG}
}
http://www.blog.test {
    redir http://blog.test{uri}
}
http://wiki.test {
    reverse_proxy wiki-web:8080
}
"""


def test_the_old_proxy_serves_an_imported_site_until_it_stops(cluster, tmp_path):
    """The machine's Caddy in a container."""
    n1 = cluster.n1
    jaco = (JACO, "--root", n1.root)

    def inside(name, *argv):
        r = subprocess.run(n1.enter(*argv), env=dict(os.environ, DOCKER_HOST="unix://" + n1.socket),
                           cwd=tmp_path / name, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                           stderr=subprocess.STDOUT, text=True, timeout=300)
        assert r.returncode == 0, r.stdout
        return r.stdout

    def write(name, **services):
        (tmp_path / name).mkdir(exist_ok=True)
        (tmp_path / name / "docker-compose.yml").write_text(json.dumps(
            {"version": "3", "services": services, "networks": {"proxy": {"external": True}}}))

    def answer(*sites):
        for site in sites:
            wait_for("the answer of " + site, lambda: n1.http(site + ".test", timeout=3)[0] == 200, 30)

    def members():
        return sorted(c["Name"] for c in n1.api.call("GET", "/networks/proxy")["Containers"].values())

    n1.api.call("POST", "/images/jaco/test:1/tag?repo=behind&tag=1", ok=(201,))     # only n1 has it
    n1.api.call("POST", "/images/jaco/test:1/tag?repo=caddy&tag=2", ok=(201,))
    plain = {"image": "behind:1", "stop_signal": "SIGKILL", "restart": "always"}
    web = {name: dict(plain, networks={"default": {}, "proxy": {"aliases": [name + "-web"]}})
           for name in ("blog", "wiki")}
    write("blog", web=web["blog"], db=plain)
    write("wiki", web=web["wiki"])
    (tmp_path / "edge").mkdir()
    libraries = re.findall(r"/\S+", inside("edge", "ldd", "/usr/bin/caddy"))        # the loader is the last one
    for path in "/usr/bin/caddy", *libraries:
        shutil.copy(path, tmp_path / "edge")
    write("edge", caddy=dict(plain, image="caddy:2", networks=["proxy"], ports=["80:80"], user="0",
                             volumes=[".:/edge:ro"],
                             environment={"XDG_CONFIG_HOME": "/config", "BLOG": "blog-web:8080"},
                             entrypoint=["/edge/" + os.path.basename(libraries[-1]), "--library-path", "/edge",
                                         "/edge/caddy", "run", "--config", "/edge/Caddyfile"]))
    (tmp_path / "edge/Caddyfile").write_text(CADDYFILE)
    n1.stop()       # the proxy has had port 80 since before JACO
    inside("edge", "docker", "network", "create", "proxy")
    for name in "blog", "wiki", "edge":
        inside(name, "/usr/bin/docker-compose", "up", "-d")
    n1.start()
    cluster.settle()
    answer("blog", "wiki")

    said = inside("blog", *jaco, "import", "blog", "--yes", "--wait")
    assert "blog/web stays in the Docker network proxy" in said and "warning" not in said, said
    assert "  wiki.test: no route: it needs jaco import wiki\n" in said, said
    answer("blog", "wiki")
    assert len(members()) == 3 and "blog_web_1" not in members(), members()     # without the database
    n1.do("restart", "blog/web", "--wait")
    answer("blog")
    write("blog", web=dict(web["blog"], environment={"RELEASE": "2"}), db=plain)
    inside("blog", *jaco, "apply", "--wait")
    answer("blog")
    n1.power_cut()
    n1.power_on()
    answer("blog", "wiki")
    cluster.settle()

    # The proxy still runs, but its network is gone.  Without another one, it would give up port 80.
    inside("edge", "sh", "-c", "docker network create spare && docker network connect spare edge_caddy_1 && "
                               "docker network disconnect proxy edge_caddy_1")
    n1.do("scale", "blog/web", "0", "--wait")
    wait_for("the end of the container", lambda: members() == ["wiki_web_1"], 30)
    inside("edge", "sh", "-c", "docker network disconnect proxy wiki_web_1 && docker network rm proxy")
    n1.do("scale", "blog/web", "--reset", "--wait")
    inside("edge", "sh", "-c", "docker network create proxy && docker network connect proxy edge_caddy_1 && "
                               "docker network connect proxy wiki_web_1")
    answer("blog")
    (tmp_path / "wiki/jaco.yaml").write_text("deployment: wiki\nservices:\n")
    refused = inside("wiki", "sh", "-c", '! "$@"', "sh", *jaco, "import", "wiki", "--yes")
    with open(tmp_path / "wiki/jaco.yaml", "a") as file:
        file.write(re.search(r"  - .*placement: hosts.*\n", refused)[0])
    inside("wiki", *jaco, "import", "wiki", "--dry-run")

    inside("edge", "sh", "-c", said.rpartition("run: ")[2].replace("jaco ", " ".join(jaco) + " "))
    answer("blog")
    assert n1.http("www.blog.test")[0] == 302
    wait_for("the end of the membership", lambda: members() == ["wiki_web_1"], 30)
    path = n1.root + "/lib/runtimed/old-proxy.blog"
    shutil.copy(path, tmp_path / "record")
    n1.delete("blog")
    wait_for("the end of the record", lambda: not os.path.exists(path), 30)
    inside("blog", *jaco, "apply", "--wait")
    shutil.copy(tmp_path / "record", path)      # as if the node had missed the deletion
    n1.do("restart", "blog/web", "--wait")
    wait_for("the end of the earlier deployment's record", lambda: not os.path.exists(path), 30)
    n1.delete("blog")
    for name in "wiki", "edge":
        inside(name, "/usr/bin/docker-compose", "down")
