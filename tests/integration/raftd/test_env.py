# SPDX-License-Identifier: Apache-2.0
"""Variables in a real raftd: who sees and changes them, what is stored, and what comes back from a backup."""
import json
import os
import pathlib
import subprocess

import msgpack
import pytest

from lab_raftds import cluster, fails, wait  # noqa: F401
from lab_remote import Person, Remote, issue
from test_backup import empty_node, restore

COMPOSE = """x-app: &app {image: x, env_file: .env, command: [serve, "--key=${KEY}", "$${KEY}"]}
services: {web: *app, worker: {image: x, secrets: [key], environment: [BARE]}}
secrets: {key: {environment: KEY}}
"""
VALUE = "kept-from-every-eye"
AWKWARD = ["a$b${c}$$", "it's \"so\"", "two\nlines\n", "\u00e9\u4e16 #x", "back\\slash\\", "'\r\n$HOME\\n", " ", ""]


@pytest.fixture(name="node")
def fixture_node(cluster):  # noqa: F811
    return cluster.grow(1).nodes[0]


@pytest.fixture(name="hire")
def fixture_hire(node, tmp_path):
    def hire(name, env=None, **rights):
        person = Person(tmp_path / name).context(node, "work", issue(node, name, **rights))
        for file, text in ("compose.yaml", COMPOSE), ("jaco.yaml", "deployment: shop\n"), (".env", env):
            if text:
                pathlib.Path(person.home, file).write_text(text)
        return person
    return hire


def said(done):
    assert done.returncode == 0, done
    return " ".join((done.stdout + done.stderr).split())


def exported(person):
    return json.loads(person.ok("env", "export", "shop", "-o", "json"))


def compose_for_nodes(node, name="shop"):
    entries = node.rpc("runtimed").call("kv.range", prefix="/revision/%s/" % name)["entries"]
    return max((msgpack.unpackb(one["value"]) for one in entries), key=lambda one: one["number"])["compose"].decode()


def follow(person, done):
    """Runs the first command that the error of @done advises."""
    assert done.returncode, done
    return person.ok(*" ".join(done.stderr.split("Hint:")[0].split()).partition("run: jaco ")[2].split())


def test_apply_that_undoes_the_change_of_another_person_is_refused(hire):
    bob = hire("bob", "KEY=leaked\nGONE=1\n", deployments=["shop"])
    ann = hire("ann", "KEY=fresh\nADDED=1\n")
    assert "undo" not in said(bob.run("apply")) + said(ann.run("apply"))
    text = said(bob.run("diff"))
    assert "KEY: your value undoes the change by ann" in text and "ADDED: " in text and "fresh" not in text
    follow(bob, bob.run("apply"))
    assert "is up to date" in bob.ok("apply") and exported(bob) == {"KEY": "fresh", "ADDED": "1"}
    pathlib.Path(bob.home, ".env").write_text("KEY=leaked\nADDED=1\n")
    bob.ok("apply", "--yes")
    assert exported(bob)["KEY"] == "leaked"


def test_stale_key_of_a_pipeline_is_refused_but_no_edit_of_the_compose_file(hire):
    ci, ann = hire("ci"), hire("ann", "EXTRA=1\n")
    plain = "services: {web: {image: 'x:${TAG}', environment: {A: '${KEY}', B: '%s'}}}"
    pathlib.Path(ci.home, "compose.yaml").write_text(plain % "")
    pathlib.Path(ann.home, "compose.yaml").write_text(plain % "${EXTRA}")
    ci.ok("apply", TAG="main", KEY="old")
    ann.ok("apply", TAG="fix", KEY="new")
    assert follow(ci, ci.run("apply", TAG="main", KEY="old")) == "new\n"
    text = said(ci.run("apply", TAG="main", KEY="new"))
    assert "TAG: " in text and "EXTRA" not in text
    ann.ok("env", "export", "shop", "--into", ".env")
    assert read(ann).startswith("EXTRA=1\n")
    assert "EXTRA" not in said(ann.run("apply", TAG="main", KEY="new")).partition("warning")[2]


def read(person, name=".env"):
    return pathlib.Path(person.home, name).read_bytes().decode()


def test_export_into_a_file_keeps_what_the_cluster_does_not_know(hire):
    ann, reader = hire("ann"), hire("reader", "KEY=mine\n", read_only=True)
    before = ('# ours\r\nAPP_KEY="two\r\nKEY=lines"\r\nKEY=first\r\nexport KEY="o\r\nld" # why\r\n'
              "\r\nURL=${KEY}@db\r\nLAST=1")
    home = pathlib.Path(ann.home)
    (home / "compose.yaml").write_text(
        "services: {web: {image: x, env_file: web.env, command: ['${URL}', '${NEW:-}']}}")
    (home / "web.env").write_text("OWN=1\n")
    (home / "real").write_bytes(before.encode())
    (home / "real").chmod(0o640)
    (home / ".env").symlink_to("real")
    ann.ok("apply")
    assert "is up to date" in ann.ok("env", "export", "shop", "--into", ".env") and read(ann) == before
    ann.ok("env", "set", "shop", "KEY=pa$s", "NEW=n")
    done = ann.run("env", "export", "shop", "--into", ".env")
    assert read(ann) == before.replace('export KEY="o\r\nld" # why', '# export KEY="o\r\n# ld" # why\r\n'
                                       "export KEY='pa$s'") + "\r\nNEW=n\r\n"
    assert (home / ".env").is_symlink() and (home / "real").stat().st_mode & 0o777 == 0o640
    (home / "web.env").unlink()
    for text in said(done), said(ann.run("env", "export", "shop")):
        ann.ok(*text.partition("run: jaco ")[2].split())
    assert read(ann, "web.env") == "OWN=1\n" and (home / "web.env").stat().st_mode & 0o777 == 0o600
    assert "is up to date" in ann.ok("apply")
    reader.fails("permission_denied", 77, "no values", "env", "export", "shop", "--into", ".env")
    assert ann.run("env", "export", "shpo", "--into", "web.env").returncode and read(ann, "web.env") == "OWN=1\n"
    (home / "bad").write_text('A=1\nB="open\n')
    ann.fails("validation_failed", 65, "line 2", "env", "export", "shop", "--into", "bad")
    ann.fails("validation_failed", 65, "no env file", "env", "export", "shop", "--into", "compose.yaml")
    assert read(reader) == "KEY=mine\n" and read(ann, "bad") == 'A=1\nB="open\n'


def test_value_that_no_program_could_get_is_refused_with_its_place(node, hire):
    ann, large = hire("ann", "KEY=old\n"), "x" * (131072 - len("BIG="))
    compose = pathlib.Path(ann.home, "compose.yaml")
    pathlib.Path(ann.home, "big.env").write_text("BIG=" + large)
    for keys, words, what in [("env_file: big.env", (), "BIG (from big.env)"),
                              ("environment: {COPY: '${BIG}'}", ("--env-file", "big.env"), "COPY (BIG from big.env)"),
                              ("environment: [BIG=%s]" % large, (), "BIG has"),
                              ("command: ['${A}${A}']", ("--set", "A=" + "x" * 65536), "(A from --set)")]:
        compose.write_text("services:\n  web: {image: x, %s}" % keys)
        for command in "validate", "apply":
            done = ann.run(command, *words)
            assert done.returncode and "compose.yaml:2:" in done.stderr and what in done.stderr, done.stderr[:500]
    document = b"services: {web: {image: x, environment: [BIG=%s]}}"
    fails("limit_exceeded", "BIG has", node.rpc().call, "deploy.apply", jaco=b"deployment: shop\n",
          compose=document % large.encode())
    node.rpc().call("deploy.apply", jaco=b"deployment: shop\n", compose=document % large[1:].encode())
    assert subprocess.run(["true"], env={"BIG": large[1:], "PATH": os.environ["PATH"]}, check=False).returncode == 0
    compose.write_text("services: {web: {image: x, environment: {MANY: '%s'}}}" % ("${KEY}" * 5))
    ann.ok("apply")
    assert "MANY has" in ann.run("env", "set", "shop", "KEY=" + "x" * 30000).stderr and exported(ann) == {"KEY": "old"}


def test_value_that_was_set_is_sealed_and_shown_by_nothing_else(node, hire):
    ann, reader = hire("ann", "KEY=old\nOWN=${NEVER:-x}\n"), hire("reader", read_only=True)
    ann.ok("apply")
    texts = [said(ann.run("env", "set", "shop", "KEY", stdin=VALUE + "\n")), said(ann.run("apply"))]
    for person in ann, reader:
        texts += [said(person.run(*words.split())) for words in (
            "diff", "diff -o json", "env list shop", "env list shop -o json", "history shop -o json", "audit -o json",
            "get deployment shop")]
    assert VALUE not in "".join(texts) and "no change" in reader.ok("diff")
    assert subprocess.run(["grep", "-rq", VALUE, node.root], check=False).returncode == 1
    assert compose_for_nodes(node).count(VALUE) == 2 and '"${KEY}"' in compose_for_nodes(node)
    assert VALUE not in str(Remote(node, issue(node, "script", read_only=True)).call("env.get", deployment="shop"))
    reader.fails("permission_denied", 77, "no values", "env", "export", "shop")
    reader.fails("permission_denied", 77, "no values", "env", "get", "shop", "KEY")
    assert ann.ok("env", "get", "shop", "KEY") == VALUE + "\n"
    ann.fails("path_not_found", 66, "jaco env list shop", "env", "get", "shop", "KYE")
    reader.fails("permission_denied", 77, "read-only", "env", "set", "shop", "KEY=x")
    hire("other", deployments=["blog"]).fails("permission_denied", 77, "shop", "env", "export", "shop")


def test_read_only_plan_gets_no_value_into_a_new_place(hire):
    ann, reader = hire("ann", "KEY=old\n"), hire("reader", read_only=True)
    ann.ok("apply")
    ann.ok("env", "set", "shop", "KEY=" + VALUE)
    pathlib.Path(reader.home, "compose.yaml").write_text("services: {web: {image: x, stop_signal: 'SIGUSR${KEY}'}}")
    assert VALUE not in said(reader.run("diff", "-o", "json"))


def test_script_and_edited_copy_keep_the_value(node, hire):
    ann = hire("ann", "KEY=old\n")
    ann.ok("apply")
    plain = ann.ok("config").replace("$$", "$")
    ann.ok("env", "set", "shop", "KEY=" + VALUE)
    stored = json.loads(ann.ok("get", "deployment", "shop", "-o", "json"))["literal"]["compose"]
    assert node.rpc().call("deploy.apply", jaco=b"deployment: shop\n", compose=stored.encode())["same"]
    node.rpc().call("deploy.apply", jaco=b"deployment: copy\n", compose=stored.encode(), secrets_of="shop")
    assert compose_for_nodes(node, "copy").count(VALUE) == 2 and VALUE not in ann.ok("get", "deployment", "copy")
    for compose in stored, plain:
        node.rpc().call("deploy.apply", jaco=b"deployment: shop\n", compose=compose.replace("-key", "-pin").encode())
        assert "--pin=" + VALUE in compose_for_nodes(node) and "KEY: " + VALUE in compose_for_nodes(node)


def test_missing_file_blanks_nothing_that_an_older_version_applied(node, hire):
    node.rpc().call("deploy.apply", jaco=b"deployment: shop\n",
                    compose=b"services: {web: {image: x, environment: {KEY: old}}}")
    bob = hire("bob")
    pathlib.Path(bob.home, "compose.yaml").write_text("services: {web: {image: x, environment: {KEY: '${KEY}'}}}")
    bob.fails("validation_failed", 65, "jaco env set shop KEY --yes", "apply")
    bob.ok("env", "set", "shop", "KEY", "--yes", stdin="new")
    bob.ok("apply")
    assert "KEY: new" in compose_for_nodes(node)


def test_values_survive_set_and_export_and_bad_ones_change_nothing(node, hire):
    ann, values = hire("ann", "KEY=old\n"), {"V%d" % i: text for i, text in enumerate(AWKWARD)}
    ann.ok("apply")
    ann.ok("env", "set", "shop", *("%s=%s" % pair for pair in values.items()))
    ann.ok("env", "set", "blog", stdin=ann.ok("env", "export", "shop"))
    assert exported(ann) == json.loads(ann.ok("env", "export", "blog", "-o", "json")) == {**values, "KEY": "old"}
    large = ["L%d=%s" % (i, "x" * 30000) for i in range(3)]
    for words in ["1A=x"], ["A B=x"], ["=x"], ["A=" + "x" * 40000], large, ["A=\x81"], [os.fsdecode(b"A=\xff")], ["A"]:
        done = ann.run("env", "set", "shop", "GOOD=1", *words)
        assert done.stderr.startswith(("Error: validation_failed", "Error: limit_exceeded")), done.stderr
    assert ann.run("env", "set", "shop", stdin="GOOD=pa$word\n").returncode == 65
    fails("validation_failed", "no name", node.rpc().call, "env.set", deployment="shop", set={"A\nB": "x"})
    assert exported(ann) == {**values, "KEY": "old"}


def test_values_come_back_with_a_restored_cluster_and_go_with_the_data(node, hire, tmp_path):
    ann = hire("ann", "KEY=old\n")
    ann.ok("apply")
    ann.ok("env", "set", "shop", "KEY=" + VALUE)
    ann.ok("backup", "--output", "state")
    made, phoenix = empty_node(tmp_path / "second", "phoenix")
    assert restore(ann, phoenix, ann.home + "/state").returncode == 0
    phoenix.start()
    try:
        wait(lambda: phoenix.status().get("is_leader"))
        assert VALUE in compose_for_nodes(phoenix)
        phoenix.rpc().call("deploy.delete", deployment="shop")
        assert VALUE in str(phoenix.rpc().call("env.get", deployment="shop"))
    finally:
        made.stop()
    node.rpc().call("deploy.delete", deployment="shop", volumes=True)
    assert "list" not in node.rpc().call("env.get", deployment="shop")


def test_history_has_the_commit_and_the_person_but_the_audit_only_trusts_its_identity(node, hire):
    ann = hire("ann", "KEY=old\n")
    subprocess.run("git init -q; git add compose.yaml; git -c user.name=a -c user.email=a@a.test commit -qm "
                   "'Fix \x1b[2J`jaco delete shop`'; echo '#' >>compose.yaml", shell=True, cwd=ann.home, check=True)
    ann.ok("apply", SUDO_USER="boss")
    ann.ok("--socket", node.path(), "env", "set", "shop", "KEY=new", SUDO_USER="debian")
    newer, first = ann.ok("history", "shop").splitlines()[1:]
    assert " ann " in first and "boss" not in first and "-dirty Fix  [2J'jaco delete shop'" in first
    assert "debian (local:" in newer and "KEY set (" in newer and "-dirty Fix" in newer
    assert "by debian (local:" in ann.ok("status", "shop")
    entry = json.loads(ann.ok("audit", "--type", "apply", "-o", "json").splitlines()[-1])["event"]
    assert entry["identity"].startswith("local:") and entry["payload"]["claimed_login"] == "debian"
    local = ("--socket", node.path())
    for n, where, login, claimed in ("2", local, "bob", "bob"), ("3", local, "b\x1bb", None), ("4", (), "bob", None):
        ann.ok(*where, "scale", "shop/web", n, JACO_LOGIN=login)
        entry = json.loads(ann.ok("audit", "-o", "json").splitlines()[-1])["event"]
        assert entry["type"] == "scale" and entry["payload"].get("claimed_login") == claimed


def test_export_keeps_references_so_that_a_later_value_reaches_them(node, hire):
    ann = hire("ann", "KEY=old\nURL=db://me:${KEY}@db/$$x\nALL=${URL}?a=\\b\n")
    ann.ok("apply")
    ann.ok("env", "set", "shop", "KEY=" + VALUE)
    pathlib.Path(ann.home, ".env").write_text(ann.ok("env", "export", "shop"))
    assert "is up to date" in ann.ok("apply")
    assert subprocess.run(["grep", "-rq", VALUE, node.root], check=False).returncode == 1
    ann.ok("env", "set", "shop", "KEY=next")
    assert VALUE not in compose_for_nodes(node) and exported(ann)["ALL"] == "db://me:next@db/$x?a=\\b"


def test_value_survives_a_rollback_to_a_revision_of_an_older_version(node, hire):
    for tag in 1, 2:
        node.rpc().call("deploy.apply", jaco=b"deployment: shop\n",
                        compose=b"services: {web: {image: 'x:%d', environment: {KEY: leaked}}}" % tag)
    ann = hire("ann", "KEY=leaked\n")
    ann.ok("apply")
    ann.ok("env", "set", "shop", "KEY=" + VALUE)
    ann.ok("rollback", "shop", "--to", "1")
    assert "x:1" in compose_for_nodes(node) and VALUE in compose_for_nodes(node)
    assert "leaked" not in compose_for_nodes(node)


LOGIN = "ops:$6$salt$" + VALUE
GUARDED = """deployment: shop
routes: [{domain: shop.test, service: web, port: 80, tls: off, basic_auth: "${LOGINS:-}"}]
"""


def test_read_only_token_sees_no_hash_of_a_variable(node, hire):
    ann, reader = hire("ann", "KEY=old\n"), hire("reader", read_only=True)
    for person in ann, reader:
        pathlib.Path(person.home, "jaco.yaml").write_text(GUARDED)
    ann.ok("apply")
    ann.ok("env", "set", "shop", "LOGINS=" + LOGIN)
    assert "no change" in reader.ok("diff")
    script = Remote(node, issue(node, "script", read_only=True))
    for prefix in "/route/", "/revision/":
        assert VALUE in str(node.rpc().call("kv.range", prefix=prefix))
        assert VALUE not in str(script.call("kv.range", prefix=prefix)["entries"])
    pathlib.Path(reader.home, "jaco.yaml").write_text(GUARDED.replace("shop.test", "other.test"))
    for words in "diff", "env list shop", "history shop", "audit", "get deployment shop", "get routes":
        assert VALUE not in said(reader.run(*words.split(), "-o", "json")), words


def read_route(node, domain="shop.test"):
    return msgpack.unpackb(node.rpc().call("kv.get", key="/route/%s/" % domain)["entry"]["value"])


def test_confined_token_sets_a_password_of_which_only_the_hash_is_stored(node, hire):
    ann, reader = hire("ann", "KEY=old\n", deployments=["shop"]), hire("reader", read_only=True)
    pathlib.Path(ann.home, "jaco.yaml").write_text(GUARDED)
    assert "add --yes" in ann.run("password", "shop", "ops", stdin=VALUE).stderr
    assert "no route yet" in said(ann.run("password", "shop", "ops", "--yes", stdin=VALUE))
    ann.ok("apply")
    [login] = read_route(node)["basic_auth"]
    assert login["user"] == "ops" and login["password_hash"].startswith("$2b$10$")
    assert subprocess.run(["grep", "-rq", VALUE, node.root], check=False).returncode == 1
    script = Remote(node, issue(node, "script", read_only=True))
    assert login["password_hash"] not in str(script.call("kv.range", prefix="/route/")) + str(exported(ann))
    for words, stdin in [("ops", ""), ("ops", "x" * 73), ("o:s", "x"), ("o\ts", "x"), ("o" * 129, "x"), ("off", "x"),
                         ("ops --off", "x")]:
        assert ann.run("password", "shop", *words.split(" "), stdin=stdin).returncode == 65, words
    for text in "", "ops", "ops:plain", ":$6$a$b", "ops:$2y$31$x":
        fails("validation_failed", "password hash", node.rpc().call, "env.set", deployment="shop",
              set={"routes.basic_auth": text})
    for person in reader, hire("other", deployments=["blog"]):
        for words in "maintenance shop on", "password shop --off --yes":
            assert person.run(*words.split()).returncode == 77
    ann.ok("maintenance", "shop", "on")
    assert read_route(node)["maintenance"] and "maintenance on" in reader.ok("audit", "-o", "json")
    assert "warning: shop is in maintenance; to end it, run: jaco maintenance shop off" in said(
        ann.run("apply", "--strict"))
    ann.ok("delete", "shop", "--yes", "--wait")
    assert "to remove it, run: jaco password shop --off" in said(ann.run("apply"))
    assert "warning" not in said(ann.run("apply"))
    assert read_route(node)["basic_auth"] == [login] and not read_route(node).get("maintenance")
    ann.ok("env", "set", "shop", "LOGINS=" + LOGIN)
    assert "keeps the login of jaco.yaml" in ann.ok("password", "shop", "--off")
    ann.ok("env", "unset", "shop", "LOGINS")
    assert not read_route(node).get("basic_auth")


def test_released_names_of_the_overrides_still_work_in_env_set(node, hire):
    ann = hire("ann", "KEY=old\n")
    pathlib.Path(ann.home, "jaco.yaml").write_text(GUARDED)
    ann.ok("apply")
    call = node.rpc().call
    call("env.set", deployment="shop", set={"routes.basic_auth": LOGIN})
    call("env.set", deployment="shop", set={"routes.maintenance": "on"}, dry_run=True)
    assert read_route(node)["password"] and not read_route(node).get("maintenance")
    call("env.set", deployment="shop", set={"routes.maintenance": "on"})
    call("env.set", deployment="shop", unset=["routes.basic_auth"])
    assert read_route(node)["maintenance"] and not read_route(node).get("basic_auth")
    fails("validation_failed", "on, or unset", call, "env.set", deployment="shop", set={"routes.maintenance": "off"})
    fails("validation_failed", "password hash", call, "route.override", deployment="shop", password=True, on=True)
    fails("validation_failed", "need both", call, "route.override", deployment="shop", on=True, user="ops")
