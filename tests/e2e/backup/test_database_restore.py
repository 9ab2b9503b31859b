# SPDX-License-Identifier: Apache-2.0
"""A cluster backs up, drills and restores real databases.  test_recipes.py has the recipes' details."""
import contextlib
import json
import os
import re
import shlex
import signal
import subprocess

import pytest

import lab
import lab_backup
import lab_databases

pytestmark = pytest.mark.newer_engine

OVERLAY = """deployment: shop
acme: off
services: [{name: db, rollout: {monitor: 0s}}, {name: notes, rollout: {monitor: 0s}}]
"""
SHOP = """services:
  db:
    image: postgres:test
    environment: {POSTGRES_PASSWORD: secret, POSTGRES_DB: shop}
    volumes: ["data:/var/lib/postgresql/data", "./init.sql:/docker-entrypoint-initdb.d/init.sql:ro"]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 1h}
  notes:
    image: sqlite:test
    entrypoint: [sh, -c]
    command:
      - (echo 'pragma journal_mode = wal; create table if not exists t(n);';
         while sleep 0.05; do echo 'insert into t values (randomblob(2000));'; done) | sqlite3 /srv/notes.db
    stop_grace_period: 0s
    environment: {DATABASE_URL: "sqlite:////srv/notes.db"}
    volumes: ["notes:/srv"]
volumes: {data: {}, notes: {}}
"""


@pytest.fixture(scope="module")
def host():
    with lab_backup.running_host() as made:
        for name in "postgres", "sqlite", "mariadb", "redis", "mongo":
            lab_databases.make_image(made.socket, name)
        lab_backup.set_up_storage(made, saves_state=False)
        yield made


def restore_despite_a_kill(host, part):
    """Returns the output of the second command, which only follows the restore."""
    argv = host.enter(lab.JACO, "--root", host.root, "backup", "restore", part)
    schedd = host.pause("schedd")       # or the restore might end before that command starts
    try:
        killed = lab.begin(*argv, "--yes")
        lab.wait_for("the operation", lambda: host.call("kv.range", prefix="/operation/").get("entries"))
        killed.kill()
        second = lab.begin(*argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert any("already in progress" in line for line in second.stdout)
    finally:
        os.kill(schedd, signal.SIGCONT)
    said = second.stdout.read()
    assert second.wait() == 0, said
    return said


def test_database_recipes_support_backup_drill_and_restore(host, tmp_path):
    def sql(script):
        return host.do("exec", "shop/db", "--", "psql", "-U", "postgres", "-d", "shop", "-Atc", script).strip()

    path = lab.write_manifest(host, "shop", SHOP, OVERLAY)
    with open(os.path.dirname(path) + "/init.sql", "w") as f:
        f.write("create table orders(id serial primary key);\n")
    done = host.jaco("apply", path, "--wait")
    assert done.returncode == 0 and "\nprotect: true\n" in done.stdout + done.stderr, done
    parts = "backup: {schedule: '0 0 29 2 *', retries: 0, databases: [db, {service: notes, sqlite: /srv/notes.db}]}"
    host.apply(lab.write_manifest(host, "shop", SHOP, OVERLAY + parts))
    sql("insert into orders select generate_series(1, 1000)")
    # The dump lacks this function, so the drill fails and the restore warns.
    sql("create extension citext; create function extra(int) returns int immutable language sql as 'select $1';"
        "alter extension citext add function extra; create index by_extra on orders(extra(id))")
    sql("alter system set max_locks_per_transaction = 77")    # the copy is restarted for it
    host.do("backup", "run", "shop/db")
    sql("delete from orders")
    done = host.jaco("backup", "drill", "shop/db")
    assert done.returncode != 0 and "cannot make index by_extra" in done.stdout + done.stderr, done
    assert sql("select count(*) from orders") == "0"
    assert "cannot make index by_extra" in restore_despite_a_kill(host, "shop/db")
    assert lab.wait_for("the database", lambda: sql("select count(*) from orders")) == "1000"
    assert sql("show max_locks_per_transaction") == "77"

    # The application is killed in the middle of its writes, and the latest ones are only in the WAL.
    written = int(lab.wait_for("the notes", lambda: host.do("exec", "shop/notes", "--", "sqlite3", "/srv/notes.db",
                                                            "select max(rowid) from t").strip()))
    host.do("backup", "run", "shop/notes")
    host.do("backup", "restore", "shop/notes", "--output", str(tmp_path / "notes.tar"))
    lab.sh("tar", "-C", str(tmp_path), "-xf", str(tmp_path / "notes.tar"))
    verdict, count = lab.sh("sqlite3", str(tmp_path / "data/notes.db"),
                            "pragma integrity_check; select count(*) from t").split()
    assert verdict == "ok" and int(count) >= written > 0


SHARED = {"postgres": ({"POSTGRES_PASSWORD": "secret", "POSTGRES_DB": "bob"}, "/var/lib/postgresql/data"),
          "mariadb": ({"MARIADB_ROOT_PASSWORD": "secret", "MYSQL_DATABASE": "bob", "MYSQL_USER": "wp",
                       "MYSQL_PASSWORD": "wp"}, "/var/lib/mysql")}
ODD = "-a'n/n x"
# PostgreSQL takes two seconds for each load of this row.
SLOW = {"postgres": "create function slow() returns bool language sql as 'select pg_sleep(2) is not null';"
                    "create table s(n int check (public.slow())); insert into s values (1)",
        "mariadb": "create table s select 1 n"}


@pytest.mark.parametrize("image", SHARED)
def test_own_token_restores_a_single_database_and_takes_that_back(host, tmp_path, image):
    def sql(database, *statements, login=("-uroot", "-psecret")):
        client = ["mariadb", "-h127.0.0.1", *login, "--database=" + database, "-Nse", ";".join(statements)]
        if image == "postgres":
            client = ["env", "PGPASSWORD=secret", "PGDATABASE=" + database, "psql", "-h127.0.0.1", "-Upostgres",
                      "-qAt", *("-c" + one for one in statements)]
        return host.do("exec", image + "/db", "--", *client).split()

    def issue(name):
        return host.get("token", "issue", "--name", name, "--deployment", name, "--context")["context"]

    def start(command, token=None, **env):
        return subprocess.Popen(host.enter(lab.JACO, *shlex.split(command)), text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
                                env={"PATH": os.environ["PATH"], "HOME": host.dir, "JACO_TOKEN": token or own, **env})

    def finish(process, fails=False):
        said = process.communicate(timeout=lab.COMMAND_S)[0]
        assert bool(process.returncode) == fails, said
        return said

    def run(command, token=None, fails=False, **env):
        return finish(start(command, token, **env), fails)

    def advice(purpose, said):
        return re.findall("%s.*, run: jaco (.*)" % purpose, said)

    env, path = SHARED[image]
    compose = {"volumes": {"data": {}}, "services": {"db": {
        "image": image + ":test", "environment": env, "volumes": ["data:" + path]}}}
    host.apply(lab.write_manifest(host, image, json.dumps(compose), "deployment: %s\nacme: off\n"
                                  "services: [{name: db, rollout: {monitor: 0s}}]\n"
                                  "backup: {schedule: '0 0 29 2 *', drill: off, retries: 0, databases: [db]}" % image))
    lab.wait_for("the database", lambda: sql("bob", "select 1"))
    quote, rows = ('"', "generate_series(1, 300000)") if image == "postgres" else ("`", "seq_1_to_300000")
    sql("bob", "create table t as select 'bobs!' t", "create database " + ODD.join(2 * quote))
    sql(ODD, "create table t as select * from " + rows, SLOW[image])
    host.do("backup", "run", image + "/db")
    sql(ODD, "truncate t")
    sql("bob", "insert into t values ('newer')")
    own, restore = issue(image), "backup restore %s/db --database " % image
    odd = restore + shlex.quote(ODD) + " --yes"

    refusals = {"template1" if image == "postgres" else "mysql": "system database",
                "amy --yes": "these databases: %s, bob" % ODD, "bob --id before-1 --yes": "no such copy"}
    if image == "postgres":     # these do not depend on the kind of server
        refusals |= {"bob --undo --yes": "no record of one", "bob --id 1 --at now": "cannot be used together",
                     "''": "needs a name", "'a\tb'": "needs a name", "bob --as old": "cannot be used together",
                     "bob --at 2020-01-01": "no backup that old", "bob --id 0123abcd": "no such backup",
                     "bob --at now": "the last dump before that time.*--yes"}
        assert "one database server" in run("backup restore %s --database bob" % image, fails=True)
        assert "TMPDIR" in run(restore + "bob --output -", fails=True, TMPDIR=str(tmp_path / "none"))
        run(restore + "bob --yes", issue("not-" + image), fails=True)
    for words, reason in refusals.items():
        assert re.search(reason, run(restore + words, fails=True), re.S)
    run(restore + "bob --cancel")
    run(restore + "bob --output %s/bob.sql" % tmp_path)
    assert "bobs" in (tmp_path / "bob.sql").read_text() and "n/n" not in (tmp_path / "bob.sql").read_text()

    # The command and runtimed die during the load.  Both databases keep their clients.
    killed = start(odd)
    listing = "select datname from pg_database" if image == "postgres" else "show databases"
    lab.wait_for("the load", lambda: "jaco_load" in str(sql("bob", listing)))
    os.killpg(killed.pid, signal.SIGKILL)
    os.kill(host.pause("runtimed"), signal.SIGKILL)
    finish(killed, fails=True)
    counts, n_written = set(), 0
    while not host.condition("writes_lost", image):
        with contextlib.suppress(AssertionError):   # while runtimed starts, and when the exchange ends the session
            counts.update(sql(ODD, "select count(*) from t"))
            sql("bob", "insert into t values ('later')")
            n_written += 1
        assert not host.condition("operation_failed", image)
    assert counts <= {"0", "300000"} and sql(ODD, "select count(*) from t", "select n from s") == ["300000", "1"]
    assert sql("bob", "select count(*) from t where t = 'later'") == [str(n_written)]

    sql(ODD, "insert into s values (2)")
    _, undo = re.findall("`jaco (.*?)`", host.condition("writes_lost", image)["remedy"])
    said = run(undo + " --yes")
    assert sql(ODD, "select count(*) from t", "select n from s") == ["0", "1"]
    assert not host.condition("writes_lost", image)
    assert len(lab_backup.backups(host, image + "/db")) == 1
    sql("bob", "delete from t where t = 'later'")
    host.jaco("backup", "run", image + "/db")      # it may report that the data has shrunk
    back, = advice("undo", said)
    assert "no such copy" in run(restore + "bob --yes --id " + back.split()[-1], fails=True)
    delete, = advice("delete", run(back + " --yes"))
    assert sql(ODD, "select n from s") == ["1", "2"]
    run(delete)
    assert "jaco" not in str(sql("bob", listing))

    sql("bob", "drop table t")
    assert json.loads(run(restore + "bob --yes -q -o json").rpartition("To delete")[2].partition("\n")[2])["previous"]
    assert sql("bob", "select * from t", login=("-uwp", "-pwp")) == ["bobs!", "newer"]
    host.delete(image)


BLOG = """services:
  db:
    image: mariadb:test
    environment: {MYSQL_RANDOM_ROOT_PASSWORD: "1", MYSQL_DATABASE: blog, MYSQL_USER: app, MYSQL_PASSWORD: app}
    volumes: ["%s:/var/lib/mysql"]
volumes: {data: {}}
"""


@pytest.mark.parametrize("name, source", [("volume", "data"), ("directory", "./db")])
def test_backups_of_files_are_restored_after_the_change_to_dumps(host, tmp_path, name, source):
    def apply(parts=""):
        overlay = ("deployment: %s\nacme: off\nprotect: true\nservices: [{name: db, rollout: {monitor: 0s}}]\n"
                   "backup: {schedule: '0 0 29 2 *', drill: off, retries: 0, point_in_time: false, %s}" % (name, parts))
        host.do("apply", lab.write_manifest(host, name, BLOG % source, overlay), "--no-wait")

    def sql(script):
        return lab.wait_for("the database", lambda: host.do("exec", name + "/db", "--", "mariadb", "-uapp", "-papp",
                                                            "-h127.0.0.1", "-Nse", script, "blog").split())

    files = "volumes: [{name: %s, stop: true}]" % source
    apply(files)
    sql("create table t select 1 n; select 1")
    host.do("backup", "run", name)
    sql("update t set n = 2; select 1")
    if name == "volume":
        assert "damage the database" in host.jaco("backup", "restore", "volume/data", "--path", "blog", "--yes").stderr
    apply()
    saved = lab_backup.backups(host, name + "/db")[0]["id"]
    if name == "directory":
        host.do("backup", "restore", name + "/db", "--id", saved, "--yes")
        assert sql("select n from t") == ["1"]
        return host.delete(name)
    host.do("backup", "restore", name + "/db", "--output", str(tmp_path / "db.tar"))
    assert "data/blog/t.frm" in lab.sh("tar", "-tf", str(tmp_path / "db.tar"))
    host.do("stop", name)
    lab.wait_for("the removal",
                 lambda: lab.sh("docker", "-H", "unix://" + host.socket, "volume", "rm", "jaco_volume_data"))
    host.do("start", name)
    lab.wait_for("the alarm", lambda: host.condition("data_missing"))
    done = host.jaco("backup", "restore", "--missing", name, "--yes")
    assert done.returncode == 0 and ": restored (backup " + saved in done.stdout + done.stderr, done
    assert sql("select n from t") == ["1"]
    host.do("backup", "run", name)      # far smaller, but no loss of data

    host.do("exec", name + "/db", "--", "mkdir", "/var/lib/mysql/other")
    done = host.jaco("backup", "run", name)
    assert done.returncode != 0 and "stop: auto} to backup.volumes in jaco.yaml" in done.stdout + done.stderr, done
    apply(files)
    host.do("backup", "run", name)
    host.delete(name)


@pytest.mark.parametrize("name", ["config", "shell"])
def test_redis_is_restored_without_config_or_a_shell(host, name):
    def ask(*words):
        return lab.wait_for("the server", lambda: host.do("exec", name + "/db", "--", "redis-cli", *words).strip())

    def docker(*words):
        return lab.sh("docker", "-H", "unix://" + host.socket, *words).strip()

    image, command = "redis:test", ["--dir", "/data", "--dbfilename", "own.rdb", "--rename-command", "CONFIG", ""]
    if name == "shell":
        image = "hardened/redis:test"
        docker("run", "--name=stripped", "--network=none", "--entrypoint=rm", "redis:test", "/bin/sh")
        docker("commit", "stripped", image)
        docker("rm", "--volumes", "stripped")
    compose = {"volumes": {"data": {}}, "services": {"db": {
        "image": image, "entrypoint": ["redis-server"], "volumes": ["data:/data"],
        "command": command + ["--repl-diskless-sync-delay", "0"]}}}
    host.apply(lab.write_manifest(host, name, json.dumps(compose), (
        "deployment: %s\nacme: off\nprotect: true\nservices: [{name: db, rollout: {monitor: 0s}}]\n"
        "backup: {schedule: '0 0 29 2 *', retries: 0, drill: '0 0 29 2 *'}" % name)))
    assert [ask("set", "a", "1"), ask("save")] == ["OK", "OK"]
    done = host.jaco("backup", "run", name)
    assert done.returncode == 0 and ("was saved as files" in done.stdout + done.stderr) == (name == "shell"), done
    host.do("backup", "drill", name)
    ask("set", "a", "2")
    host.do("backup", "restore", name + "/db", "--yes", "--wait")
    assert ask("get", "a") == "1"
    host.delete(name)


def test_mongo_that_is_written_during_its_dump_is_saved_at_one_moment(host):
    def shell(script):
        return lab.wait_for("the server", lambda: host.do(
            "exec", "busy/db", "--", "mongo", "--quiet", "--host", "127.0.0.1", "--eval", script)).split()[-1]

    compose = {"volumes": {"data": {}, "config": {}}, "services": {"db": {
        "image": "mongo:test", "volumes": ["config:/data/configdb", "data:/data/db"]}}}
    host.apply(lab.write_manifest(host, "busy", json.dumps(compose), (
        "deployment: busy\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n"
        "backup: {schedule: '0 0 29 2 *', retries: 0, drill: off, databases: [db]}")))
    done = host.jaco("backup", "run", "busy")
    assert done.returncode == 0 and "as files" not in done.stdout + done.stderr, done
    writer = lab.begin(*host.enter(lab.JACO, "--root", host.root, "exec", "busy/db", "--", "mongo", "--eval",
                                   "for (;;) {db.a.insertOne({}); db.z.insertOne({}); sleep(1)}"),
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    lab.wait_for("a write", lambda: int(shell("print(db.z.count())")) > 100)
    done = host.jaco("backup", "run", "busy")
    assert done.returncode == 0 and "as files, since it changed" in done.stdout + done.stderr, done
    assert len(lab_backup.list_stored(host, "busy/db")) == 2
    host.do("backup", "restore", "busy/db", "--yes", "--wait")
    writer.kill()
    assert shell("var n = db.z.find().itcount(); print(n > 0 ? db.a.find().itcount() - n : 'empty')") in ("0", "1")
    host.delete("busy")
