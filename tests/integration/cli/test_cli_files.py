# SPDX-License-Identifier: Apache-2.0
"""Files beside a manifest: which ones jaco sends along as copies, and which stay on their node."""
import json
import os
import subprocess

from lab_manifest import jaco, run, work    # noqa: F401


def test_only_small_readable_files_are_inlined(work):
    def kept(volumes, more=""):
        (work / "compose.yaml").write_text("services: {web: {image: x, volumes: [%s]%s}}\n" % (volumes, more))
        r = jaco(work, "config")
        return "content:" in r.stdout, r.stderr
    (work / "small").write_text("a")
    (work / "large").write_text("a" * 200000)
    (work / "many").mkdir()
    for n in range(101):
        (work / "many" / str(n)).write_text("")
    assert kept("./small:/a:ro") == (True, "")
    assert kept("{type: bind, source: ./small, target: /a, read_only: true}") == (True, "")
    assert kept("./large:/a:ro") == kept("./many:/a:ro") == (False, "")    # they are sent as images
    (work / "many" / "0").unlink()
    assert kept("./many:/a:ro") == (True, "")
    # another mount inside hides what is there
    r = kept("./many:/a:ro, ./small:/a/1:ro") and jaco(work, "config").stdout
    assert r.count("target: /a/1\n") == 1, r
    (work / "small").chmod(0o600)  # its owner would not come along
    assert kept("./small:/a:ro")[0] is False
    (work / "many" / "0").symlink_to("/etc/passwd")
    assert kept("./many:/a:ro")[0] is False


def validate(work, volumes, overlay="deployment: shop\n"):
    (work / "jaco.yaml").write_text(overlay)
    (work / "compose.yaml").write_text("services: {web: {image: x, volumes: [%s]}}\n" % volumes)
    return jaco(work, "validate", "-v")


def test_source_that_cannot_be_sent_is_explained(work):
    for name in "empty", "pipes":
        (work / name).mkdir()
    os.mkfifo(work / "pipes" / "log")
    for name, why in ("nowhere.conf", "it is missing here"), ("empty", "it has no files"), ("pipes", "log is a socket"):
        r = validate(work, "./%s:/a:ro" % name)
        assert r.returncode == 0 and "it is not sent, because" in r.stderr and why in r.stderr, r


def test_directory_over_the_limit_is_an_error_unless_the_service_is_pinned(work):
    (work / "media").mkdir()
    with open(work / "media" / "film", "wb") as f:
        f.truncate(1 << 30)
        assert validate(work, "./media:/a:ro").stderr == ""
        f.truncate((1 << 30) + 1)
    r = validate(work, "./media:/a:ro")
    assert r.returncode and "media is larger than the limit of 1 GB" in r.stderr, r
    r = validate(work, "./media:/a:ro", "deployment: a\nservices: [{name: web, placement: hosts, hosts: [n1]}]\n")
    assert r.returncode == 0 and "on the node where the replica runs" in r.stderr, r


def test_writable_directory_causes_a_warning_only_if_git_tracks_none_of_its_files(work):
    (work / "data").mkdir()
    (work / "data" / ".gitkeep").write_text("")
    assert validate(work, "./data:/a, ./missing:/b").stderr == ""
    (work / "data" / "index.html").write_text("a")
    assert "the files in ./data are not sent" in validate(work, "./data:/a").stderr
    subprocess.run("git init -q && git add data/.gitkeep", shell=True, cwd=work, check=True)
    assert "the files in ./data are not sent" in validate(work, "./data:/a").stderr
    subprocess.run("git add data", shell=True, cwd=work, check=True)
    assert validate(work, "./data:/a").stderr == ""
    (work / "data" / "index.html").unlink()
    os.mkfifo(work / "data" / "index.html")
    said = validate(work, "./data:/a").stderr
    assert "the files in ./data are not sent" in said and "index.html is a socket, a pipe" in said, said


def test_text_files_are_inlined_even_for_writable_mounts(work):
    def config(volumes, more=""):
        (work / "compose.yaml").write_text("services: {web: {image: x, volumes: [%s]%s}}\n" % (volumes, more))
        r = jaco(work, "config")
        return r.stdout.count("content:"), r.stderr
    (work / "nginx.conf").write_text("events {}\n")
    (work / "app.db").write_bytes(b"SQLite format 3\0")
    (work / "log").write_text("")
    (work / "conf.d").mkdir()
    (work / "conf.d" / "a.conf").write_text("a")
    for volumes in ("./nginx.conf:/etc/nginx.conf", "{type: bind, source: ./nginx.conf, target: /etc/nginx.conf}",
                    "./nginx.conf:/a, ./nginx.conf:/b"):
        assert config(volumes, ", tmpfs: [/run], read_only: false") == (volumes.count("./"), "")
        assert jaco(work, "config").stdout.count("x-jaco-kept") == volumes.count("./")
    # databases run what lies there
    for source in "nginx.conf:/docker-entrypoint-initdb.d/1.sql", "conf.d:/docker-entrypoint-initdb.d/":
        assert config("./" + source) == (1, ""), source
    assert config("./log:/log") == (0, "")      # it is empty, so the node creates it
    # data, and what no container could write if it were sent
    for volumes, more, warning in (
            ("./app.db:/app.db", "", "where the replica runs; if the container only reads the file, add :ro"),
            ("'data:/data', './nginx.conf:/data/redis.conf'", "", "mounts it read-only"),
            ("./nginx.conf:/run/a", ", tmpfs: '/run:size=1m'", "mounts it read-only"),
            ("./nginx.conf:/a", ", read_only: true", "mounts it read-only")):
        n, said = config(volumes, more)
        assert n == 0 and warning in said, (volumes, said)
    # who names the nodes has the files there
    overlay = (work / "jaco.yaml").read_text()
    (work / "jaco.yaml").write_text("deployment: a\nservices: [{name: web, placement: hosts, hosts: [n1]}]\n")
    n, said = config("./nginx.conf:/a")
    assert n == 0 and "on the node where the replica runs" in said, said
    (work / "jaco.yaml").write_text(overlay)
    # it takes no room from what is only read
    (work / "long").write_text("a" * 128 * 1024)
    n, said = config(", ".join("./long:/%d%s" % (i, ":ro" if i > 2 else "") for i in range(6)))
    assert n == 3 and "mounts it read-only" in said, said
    # nor from the rest of the document, which has a bound
    (work / "big").write_text("a" * 400000)
    big = ", configs: [big]}}\nconfigs: {big: {file: ./big"
    n, said = config("./long:/a", big)
    assert n == 1 and "mounts it read-only" in said, said
    assert config("./long:/docker-entrypoint-initdb.d/a.sql", big) == (1, "")    # it is sent as an image


def test_path_written_by_another_service_is_not_inlined(work):
    """Certificates, for one: a copy would be of the day of the apply."""
    (work / "certs").mkdir()
    (work / "certs" / "key.pem").write_text("old\n")
    (work / "compose.yaml").write_text(
        "services:\n  web: {image: x, volumes: ['./certs:/etc/certs:ro', './certs/key.pem:/key:ro']}\n"
        "  renew: {image: x, volumes: ['./certs:/certs']}\n")
    assert "content:" not in jaco(work, "config").stdout
    (work / "compose.yaml").write_text("services: {web: {image: x, volumes: ['./certs:/etc/certs:ro']}}\n")
    assert "content:" in jaco(work, "config").stdout


def test_outermost_writable_directories_get_unique_names(work):
    (work / "compose.yaml").write_text(
        "services:\n  web: {image: x, volumes: ['./Media/new:/new', './data:/a', '../up:/b', './db/data:/c']}\n"
        "  worker: {image: x, volumes: ['./Media:/media', 'data:/data']}\nvolumes: {data: }\n")
    listed = json.loads(jaco(work, "config", "-o", "json").stdout)["x-jaco-directories"]
    assert {name: one["source"] for name, one in listed.items()} == {
        "media": "./Media", "data-2": "./data", "up": "../up", "db-data": "./db/data"}
    assert listed["up"]["path"] == str(work.parent / "up")


def test_files_are_inlined_with_volumes_from(work):
    (work / "nginx.conf").write_text("events {}\n")
    (work / "conf.d").mkdir()
    (work / "conf.d" / "a.conf").write_text("a")
    (work / "compose.yaml").write_text("""services:
  app: {image: a, volumes: ["site:/site", "./nginx.conf:/etc/nginx.conf:ro", "./conf.d:/etc/conf.d:ro"]}
  web: {image: b, volumes_from: [app]}
  other: {image: c, volumes: ["./nginx.conf:/c"]}
volumes: {site: }
""")
    r = jaco(work, "config")
    assert r.stdout.count("content:") == 3 and "on the node where" not in r.stderr, r
    (work / "resolved.yaml").write_text(r.stdout)
    before = json.loads(jaco(work, "validate", "-f", "resolved.yaml", "-o", "json").stdout)
    assert before["valid"], before


def test_file_stays_inlined_or_mounted_as_in_the_previous_revision(run):
    def apply(volume):
        (run.where / "compose.yaml").write_text("services: {web: {image: 'x:1', volumes: [%s]}}\n" % volume)
        r = run("apply", "--no-wait")
        assert r.returncode == 0, r.stderr
        return r.stderr
    (run.where / "a.conf").write_text("first\n")
    # the only node is here: its file, as with docker compose; but scripts of databases go where their data goes
    assert "volumes" not in apply("./a.conf:/a, ./data:/data, ./a.conf:/docker-entrypoint-initdb.d/a.sql")
    assert run("config").stdout.count("content:") == 1
    assert "b.conf on the node where the replica runs; copy the file" in apply("./b.conf:/b, ./a.conf:/a")
    assert run("diff", "--exit-code").returncode == 0
    # what came as a copy goes on as one
    apply("{type: bind, source: ./a.conf, target: /b, content: own}")
    apply("./a.conf:/b")
    assert "content:" in run("config").stdout
    assert "volumes" not in apply("./a.conf:/c") and "content:" not in run("config").stdout


def test_renamed_deployment_gets_its_domain_from_a_variable(work):
    (work / "jaco.yaml").write_text('deployment: shop\nroutes: [{domain: "${DOMAIN:?}", service: web, port: 80}]\n')
    (work / "compose.yaml").write_text(
        "services: {web: {image: x, command: '$COMPOSE_PROJECT_NAME at $JACO_DOMAIN'}}\n")
    assert "DOMAIN is missing" in jaco(work, "config").stderr
    (work / ".env").write_text("DOMAIN=shop.example.com\n")
    assert "shop at shop.example.com" in jaco(work, "config").stdout
    r = jaco(work, "config", "--name", "staging", "--set", "DOMAIN=test.example.com")
    assert "staging at test.example.com" in r.stdout, r
    assert jaco(work, "validate", "--name", "No Name").returncode


def test_git_commit_is_available_as_a_variable(work):
    (work / "compose.yaml").write_text("services: {web: {image: 'x:${JACO_COMMIT:-none}'}}\n")
    assert "x:none" in jaco(work, "config").stdout
    commit = subprocess.check_output("git init -q; git -c user.name=a -c user.email=a@example.com commit -q "
                                     "--allow-empty -m one; git rev-parse HEAD", shell=True, cwd=work, text=True)
    assert "x:" + commit.strip() in jaco(work, "config").stdout


def test_recovery_file_in_a_project_is_reported_and_not_mounted(work):
    with open(os.path.join(os.path.dirname(__file__), "../../released/1a21a179/jaco.recovery")) as f:
        (work / "jaco.recovery").write_text(f.read())
    (work / "recovery-plan").write_text("How to recover\n")
    r = validate(work, ".:/a:ro")
    assert r.returncode == 0 and "jaco.recovery has the keys to all backups" in r.stderr, r
    sent = jaco(work, "config").stdout
    assert "/a/recovery-plan" in sent and "jaco.recovery" not in sent
    (work / "large").write_text("a" * 200000)    # now it is sent as an image, which is named after its files
    sent = jaco(work, "config").stdout
    (work / "jaco.recovery").rename(work.parent / "moved")
    assert jaco(work, "config").stdout == sent and "keys" not in jaco(work, "validate").stderr
