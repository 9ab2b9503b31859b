# SPDX-License-Identifier: Apache-2.0
"""`databases: [db]` with the real servers.  The tests run a recipe's commands as a restore does, without a cluster."""
import contextlib
import itertools
import json
import os
import re
import shlex
import subprocess
import types

import pytest

import lab
import lab_databases
from waiting import wait_for

pytestmark = pytest.mark.newer_engine

OVERLAY = "deployment: shop\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n"
# They succeed once the final server is ready.
PROBES = {"postgres": "pg_isready -h 127.0.0.1", "mongo": "netstat -ltn | grep 0.0.0.0:27017",
          **dict.fromkeys(("mariadb", "mysql"), "netstat -ltn | grep :3306 && netstat -lx | grep mysql.sock"),
          "redis": "redis-cli ping | grep NOAUTH", "valkey": "valkey-cli ping | grep NOAUTH"}
numbers = itertools.count()


@pytest.fixture(scope="module")
def host():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with contextlib.closing(lab.Host()) as h:
        h.database_images = set()
        lab.sh("install", "-d", "-m", "1777", h.dir + "/templates")     # see databases/common
        yield h


def add_image(host, name):
    if name not in host.database_images:
        lab_databases.make_image(host.socket, name)
        host.database_images.add(name)


class Server:
    """A container of a database, without a network and with a new volume."""

    def __init__(self, host, image, env=None, command=(), files=None, options=(), mount=None, part="db"):
        add_image(host, image)
        self.host, self.name, self.probe = host, "server%d" % next(numbers), PROBES[image]
        volume = "%s:%s" % (self.name, mount or lab_databases.IMAGES[image].volumes[0])
        self.overlay = OVERLAY + "backup: {databases: [%s]}" % part
        self.compose = json.dumps({"volumes": {self.name: {}}, "services": {"db": {
            "image": image + ":test", "environment": env or {}, "command": list(command), "volumes": [volume]}}})
        self.arguments = ["--network=none", "--volume=" + volume, "--volume=%s/templates:/templates" % host.dir,
                          *options]
        self.arguments += ["--env=%s=%s" % pair for pair in (env or {}).items()]
        for path, text in (files or {}).items():
            source = "%s/%s-%s" % (host.dir, self.name, os.path.basename(path))
            with open(source, "w") as f:
                f.write(text)
            os.chmod(source, 0o644)
            self.arguments.append("--volume=%s:%s:ro" % (source, path))
        self.arguments += [image + ":test", *command]
        lab.at_end_of_test.append(self.remove)
        self.start()

    def docker(self, *argv, stdin=b""):
        return subprocess.run(["docker", "-H", "unix://" + self.host.socket, *argv], input=stdin, capture_output=True,
                              timeout=600)

    def start(self):
        done = self.docker("run", "--detach", "--name", self.name, *self.arguments)
        assert done.returncode == 0, done

    def remove(self):
        self.docker("rm", "--force", "--volumes", self.name)

    def execute(self, script, stdin):
        """The input ends by its length: under load, a reader has waited forever for the end of an empty one."""
        return self.docker("exec", "-i", self.name, "/bin/sh", "-c", 'head -c %d | /bin/sh -c "$0"' % len(stdin),
                           script, stdin=stdin)

    def attempt(self, action, stdin=b""):
        command = lab.sh(lab.BUILD + "/tests/tools/recipe-command", action, self.overlay, self.compose)
        return self.execute(command, stdin)

    def output(self, done):
        assert done.returncode == 0, (done.stderr, self.docker("logs", "--tail=10", self.name))
        return done.stdout

    def run(self, action, stdin=b""):
        return self.output(self.attempt(action, stdin))

    def refuses(self, action, stdin=b""):
        done = self.attempt(action, stdin)
        assert done.returncode != 0, done.stderr
        return done.stderr.decode()

    def sh(self, script, stdin=""):
        return self.output(self.execute(script, stdin.encode()))

    def wait(self):
        self.sh("until %s; do sleep 0.2; done" % self.probe)    # one exec costs more than many probes
        return self

    def list_changes(self, run, scripts):
        """For each script, the lines of the schema that it adds and removes, without their checksums."""
        schemas = [set(self.run("schema").decode().splitlines())]
        for script in scripts:
            run(script)
            schemas.append(set(self.run("schema").decode().splitlines()))
        return {script: {"%s%s %s" % ("+" if line in after else "-", *line.split(None, 2)[::2])
                         for line in before ^ after} for script, before, after in zip(scripts, schemas, schemas[1:])}

    def query(self, action, **variables):
        """The answer to database.check, by field."""
        command = lab.sh(lab.BUILD + "/tests/tools/recipe-command", action, self.overlay, self.compose)
        exports = shlex.join("JACO_%s=%s" % (name.upper(), value) for name, value in variables.items())
        return dict(line.partition(" ")[::2] for line in self.sh("export %s\n" % exports + command).decode().split("\n")
                    if line)

    def check_logins(self, user, password):
        for tried, answer in (password, "accepted"), ("w'r $ong", "refused"):
            assert list(self.query("login", address="127.0.0.1", user=user, password=tried)) == [answer]
        assert not self.query("login", address="192.0.2.1", user=user, password=password)     # it has no route

    def check_activity(self, client, write):
        """`client` runs its input over TCP."""
        idle = self.query("activity", clients="127.0.0.1")
        assert list(idle) == ["writes"] and self.query("activity", clients="127.0.0.1") == idle
        self.docker("exec", "--detach", self.name, "/bin/sh", "-c", """(echo "begin; %s;"
            until [ -e /tmp/commit ]; do sleep 0.1; done; echo 'commit;'
            until [ -e /tmp/leave ]; do sleep 0.1; done) | %s""" % (write, client))
        wait_for("the transaction", lambda: "open" in self.query("activity", clients="::1,127.0.0.1"))
        assert list(self.query("activity", clients="127.0.0.11")) == ["writes"]
        self.sh("touch /tmp/commit")
        wait_for("the commit", lambda: set(self.query("activity", clients="127.0.0.1")) == {"writes", "recent"})
        self.sh("touch /tmp/leave")
        assert self.query("activity", clients="")["writes"] != idle["writes"]

    def restore(self, dump):
        """Load, check, and replace the container.  Returns what check found."""
        configured = self.attempt("configure", dump[:1 << 18])
        if configured.returncode == 83:
            self.docker("restart", self.name)
        else:
            self.output(configured)
        self.run("load", dump)
        found = self.run("check").decode().splitlines()[-1]
        self.docker("stop", "--time=120", self.name)
        self.remove()
        self.start()
        self.wait()
        return found


class Single:
    """One operation on a single database, with the steps that runtimed runs."""

    def __init__(self, server, recipe, name, earlier=""):
        self.server, self.recipe, self.name, self.earlier = server, recipe, name, earlier
        self.id = str(next(numbers))
        self.copy = "before-1970-01-01-000000-%04x" % int(self.id)

    def command(self, step, is_repeated=False):
        return shlex.join(lab.sh(lab.BUILD + "/tests/tools/recipe-command", "single", self.recipe, step, self.name,
                                 self.id, self.earlier, "1" * is_repeated).split("\0")[:-1])

    def attempt(self, step, stdin=b"", **more):
        return self.server.execute(self.command(step, **more), stdin)

    def run(self, step, stdin=b"", **more):
        return self.server.output(self.attempt(step, stdin, **more)).decode()

    def refuses(self, step):
        done = self.attempt(step)
        assert done.returncode == 82, done
        return done.stderr.decode()

    def convert(self, dump):
        done = subprocess.run([lab.BUILD + "/tests/tools/recipe-command", "aside", self.recipe, self.name, self.id],
                              input=dump, capture_output=True, timeout=60)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def fill(self, dump=None):
        source = self.run("prepare").strip()
        if source == "file":
            dump = self.server.output(self.attempt("read"))
        assert source == "server" or self.run("load", self.convert(dump)) == ""
        return self

    def delete_copies(self):
        for line in self.run("copies").splitlines():
            self.server.sh(shlex.join(line.split("\t")[1:]))
        assert self.run("copies") == ""


# What each statement migrates, in any database with a table of orders.
MIGRATES = {
    "create table migration_log(version int)": {"+a table migration_log", "+m table migration_log"},
    "insert into orders(id) values (5000); create temporary table scratch(n int)": set(),
    "insert into migration_log values (1)": {"-m table migration_log", "+m table migration_log"},
    "alter table orders add extra int, add paid int not null default 0; create index by_extra on orders(extra)":
        {"+a table orders"},
    "alter table orders alter paid set default 1": {"-a table orders", "+a table orders"},
    "create unique index once on orders(extra)": {"+s table orders"},
    "create table immigrations(n int not null); create view big as select extra from orders where extra > 1":
        {"+s table immigrations", "+a table big", "+s table big"},
    "create or replace view big as select extra from orders where extra > 2": {"-s table big", "+s table big"},
}
PG_MIGRATES = {
    **MIGRATES,
    "create policy mine on orders using (extra = 1); create table logs(n int primary key) partition by list (n); "
    "create table notes(n int references logs, t varchar(9) check (t in ('a', 'b') and n between 1 and 9 and n <> 5))":
        {"+s table orders", "+s table logs", "+a table notes", "+s table notes"},
    "create table logs_1 partition of logs for values in (1)": set(),
}
MY_MIGRATES = {
    **MIGRATES,
    "alter table orders convert to character set latin1; create table wp_options(option_name text, option_value text);"
    "insert into wp_options values ('db_version', 1)":
        {"-a table orders", "+a table orders", "+a table wp_options", "+m table wp_options"},
    "update wp_options set option_value = 2": {"-m table wp_options", "+m table wp_options"},
}

# --- PostgreSQL ---

PG_INIT = {"/docker-entrypoint-initdb.d/init.sql": """
    select pg_sleep(1);
    create role reader; create table orders(id serial primary key, t text); insert into orders(t) values ('seed');
    grant select on orders to reader; create database dropped_later owner reader;
    create role gone; grant all on database postgres to gone;
    \\c template1
    create extension citext;
"""}
PG_DATA = """
    delete from orders; insert into orders(t) select 'ä' from generate_series(1, 1000);
    create table lines(t text); insert into lines values ('CREATE ROLE "Shop";'), ('-- JACO: end of roles');
    drop database dropped_later; drop owned by gone; drop role gone;
    create role app login password 'app'; grant reader to app; grant insert on orders to app;
    create database "app's db=1" owner app; alter database postgres set work_mem = '7MB';
    alter database "Shop" set default_transaction_read_only = on;
    \\c -reuse-previous=on "dbname='app\\'s db=1'"
    set role app; create table own(t citext); insert into own values ('Mine');
"""


def psql(server, script, user="Shop", password="old", database="Shop"):
    return server.sh('PGPASSWORD=%s PGDATABASE="%s" PGHOST=127.0.0.1 psql -U %s -qAt -v ON_ERROR_STOP=1'
                     % (password, database, user), script).decode().split("\n")[:-1]


def postgres(host, password="old", **more):
    """The application's variables name another server and user, and the socket needs a password."""
    env = {"POSTGRES_USER_FILE": "/run/user", "POSTGRES_PASSWORD_FILE": "/run/password", "PGHOST": "elsewhere",
           "PGUSER": "app", "POSTGRES_INITDB_ARGS": "--auth=scram-sha-256"}
    return Server(host, "postgres", env, files={"/run/user": "Shop\n", "/run/password": password, **PG_INIT}, **more)


@pytest.fixture(scope="module")
def source(host):
    server = postgres(host).wait()
    lab.at_end_of_test.remove(server.remove)
    psql(server, PG_DATA)
    yield server
    server.remove()


def test_postgres_keeps_all_databases_and_roles(host, source):
    dump = source.run("dump")
    new = postgres(host, "new", options=["--init"])
    assert new.restore(dump).startswith("2 databases, 3 tables, ")
    assert psql(new, "select count(*), min(t) from orders; table lines", password="new") \
        == ["1000|ä", 'CREATE ROLE "Shop";', "-- JACO: end of roles"]
    assert psql(new, """show work_mem; select datname from pg_database order by 1;
                        select rolname from pg_roles where oid >= 16384 order by 1;
                        select count(*) from pg_db_role_setting""", password="new", database="postgres") \
        == ["7MB", "Shop", "app's db=1", "postgres", "template0", "template1", "app", "reader", "2"]
    assert psql(new, "select t from own where t = 'mine'", "app", "app", "app's db=1") == ["Mine"]
    assert psql(new, "select count(*) from orders", "app", "app") == ["1000"]

    source.sh("rm /bin/pg_dumpall")
    assert "the roles cannot be saved" in source.refuses("dump")
    assert "is not a dump of PostgreSQL" in new.refuses("load")
    assert "is incomplete" in new.refuses("load", dump[:dump.index(b"-- JACO: end of roles\n\\.")])
    assert "invalid input syntax" in postgres(host).refuses("load", dump.replace(b"\n500\t", b"\nx\t"))


def test_postgres_loads_the_archive_of_one_database(host, source):
    psql(source, 'alter database "Shop" reset all', database="postgres")
    dump = source.sh("PGPASSWORD=old pg_dump -h 127.0.0.1 -U Shop -Fc -Z0 Shop")
    new = postgres(host, part="""{service: db, check: "test ! -e /tmp/wrong"}""")
    new.restore(dump)
    assert psql(new, "select count(*) from orders") == ["1000"]
    new.sh("touch /tmp/wrong")
    new.refuses("check")
    assert "invalid input syntax" in new.refuses("load", dump.replace(b"500\t", b"x00\t"))
    new.refuses("load", dump[:-2000])


PG_PATHS = """
    create extension unaccent; create extension earthdistance cascade; create extension hstore version '1.4';
    create schema "Util"; alter database "Shop" set search_path = public, "Util"; set search_path = public, "Util";
    create function "Util".trimmed(text) returns text immutable language sql as 'select btrim($1)';
    create function plain(text) returns text immutable language sql as $$select unaccent('unaccent', trimmed($1))$$;
    create table places(name text check (plain(name) <> ''), x float, y float,
                        short text generated always as (plain(name)) stored);
    insert into places values ('Zürich', 47, 8);
    create index by_name on places(plain(name)); create index by_place on places using gist(ll_to_earth(x, y));
    create function total() returns bigint language plpgsql as $$begin
--
-- Name: t; Type: INDEX; Schema: public; Owner: -
--
        return (select count(*) from places); end$$;
    create materialized view totals as select total();
    create function own() returns int language sql set search_path = public as 'select 1';
    \\c postgres
    create extension hstore;
"""
PG_SCHEMA = 'PGPASSWORD=old pg_dump -h 127.0.0.1 -U Shop -s Shop | grep -v "^.[un]*restrict "'
# As in Supabase, the dump has a grant on a function that belongs to an extension, whose script does not make it.
PG_OMITTED = """
    create function extra(int) returns int immutable language sql as 'select $1';
    alter extension unaccent add function extra; grant execute on function extra to reader;
    create unique index by_extra on orders(extra(id)); create view extras as select extra(id) from orders;
    comment on view extras is 'two\nlines'; create index last on orders(t);
"""


def test_postgres_restores_paths_and_versions_and_names_what_is_missing(host):
    old = postgres(host).wait()
    psql(old, PG_PATHS)
    dump = old.run("dump")
    new = postgres(host)
    new.run("load", dump)
    assert new.sh(PG_SCHEMA) == old.sh(PG_SCHEMA)
    version = "select extversion from pg_extension where extname = 'hstore';"
    assert psql(new, version + "select short from places; table totals; "
                "select proname from pg_proc where proconfig is not null") == ["1.4", "Zurich", "1", "own"]
    assert psql(new, version, database="postgres") == psql(old, version, database="postgres") != ["1.4"]

    new.run("load", old.sh("PGPASSWORD=old pg_dump -h 127.0.0.1 -U Shop -Fc Shop"))
    assert psql(new, "table totals") == ["1"]
    new.run("load", re.sub(rb"(?m)^(-- JACO: extension|.set jaco_database) .*\n", b"", dump))  # an older backup
    new.run("load", dump.replace(b" hstore 1.4\n", b" hstore 0.9\n")
            .replace(b"SET lock_timeout = 0;", b"SET transaction_timeout = 0;"))  # as version 17 writes

    psql(old, PG_OMITTED)
    partial = old.run("dump")
    done = new.attempt("load", partial)
    assert done.returncode == 81, done
    assert done.stderr.startswith(b"cannot make view public.extras, unique index by_extra, grants on public.extra (")
    assert psql(new, "select t from orders; select 'last'::regclass") == ["seed", "last"]
    assert b'CREATE UNIQUE INDEX "by_extra" ON' in new.sh("cat $PGDATA/jaco-not-restored.txt")
    assert "needs timescaledb 2.1.0" in new.refuses("load", dump.replace(b" hstore 1.4\n", b" timescaledb 2.1.0\n"))


PG_SETTINGS = """
    set password_encryption = md5; create role app login password 'app';
    create table t(system_user text); insert into t values ('kept'); grant select on t to app;
    create extension unaccent;
    alter system set max_connections = 77; alter system set timezone = 'ETC/GMT-3'; alter system set archive_mode = on;
    alter system set shared_preload_libraries = unaccent;
    copy (values ('local all all md5'), ('host all all all md5')) to program 'cat >pg_hba.conf';
"""


@pytest.fixture(scope="module")
def restored(host):
    """A server after its migrations, and a second one that has loaded its dump.  The tests run in order."""
    old = postgres(host).wait()
    changes = old.list_changes(lambda script: psql(old, script), PG_MIGRATES)
    psql(old, PG_SETTINGS)
    psql(old, 'create role rss; grant create on database "Shop" to rss; set role rss; create extension hstore')
    psql(old, "create function public.format(text, name, name) returns text language sql as $$select ''$$")
    dump, new = old.run("dump"), postgres(host)
    found = new.restore(dump)
    for server in old, new:
        lab.at_end_of_test.remove(server.remove)
    yield types.SimpleNamespace(old=old, new=new, changes=changes, dump=dump, found=found)
    old.remove()
    new.remove()


def test_postgres_lists_what_a_migration_changes_and_a_restore_does_not(restored):
    assert restored.changes == PG_MIGRATES
    assert sorted(restored.new.run("schema").splitlines()) == sorted(restored.old.run("schema").splitlines())


def test_postgres_tries_a_login_and_reports_activity(restored):
    restored.old.check_logins("Shop", "old")
    restored.old.check_activity("PGPASSWORD=old psql -h 127.0.0.1 -U Shop Shop", "insert into orders(id) values (6000)")


def test_postgres_restores_the_owner_of_an_extension_and_calls_no_operator_of_the_application(restored):
    old, new = restored.old, restored.new
    assert psql(new, "set role rss; drop extension hstore; select 'dropped'")[-1] == "dropped"

    for operator, left, right in ("||", "name", "text"), (">=", "oid", "int"):
        psql(old, """create function refuse({1}, {2}) returns bool language plpgsql as $$begin raise 'called'; end$$;
                     create operator {0} (function = refuse, leftarg = {1}, rightarg = {2})
                  """.format(operator, left, right))
    assert b" plpgsql 1.0\n" in old.run("dump")
    assert b"table" in old.run("check")


def test_postgres_keeps_its_settings_and_logins(restored):
    new, dump = restored.new, restored.dump
    assert restored.found.endswith("; not carried over: archive_mode")
    assert psql(new, "table t; show max_connections; show timezone; show archive_mode", "app", "app") \
        == ["kept", "77", "ETC/GMT-3", "off"]
    assert psql(new, "show shared_preload_libraries") == ["unaccent"]
    assert b'"system_user"' in dump     # reserved since version 16
    assert new.attempt("configure", dump).returncode == 0   # nothing is left to change

    lacking = dump.replace(b'EXISTS "unaccent"', b'EXISTS "adminpack2"')
    assert new.refuses("load", lacking).startswith("cannot make extension adminpack2")
    new.overlay = new.overlay.replace("[db]", "[{service: db, omit: [extension adminpack2]}]")
    new.run("load", lacking)


def test_postgres_that_was_replaced_starts_no_new_log(source):
    def piece(system, timeline, until):
        return source.docker("exec", source.name, "sh", "-c", script, "sh", "0",
                             "1 %s 0 %d 1 sum 1 %d" % (system, timeline, until))

    script = "action=piece own_check=\n" + lab.sh("cat", *(
        "%s/libjaco/model/recipe/%s.sh" % (lab.TOP, name)
        for name in ("common", "log_stream", "postgres", "postgres_log")))
    _, now, system = source.output(piece("0", 0, 0)).split()[:3]
    assert b"another server has taken over" in piece(system.decode(), 2, int(now)).stderr
    assert source.output(piece(system.decode(), 2, 1)).startswith(b"piece ")    # an older copy that started later


PG_CUSTOMERS = r"""
    create role ann login password 'ann'; create database "ann's" owner ann; create database bob;
    revoke connect on database "ann's" from public; alter role ann in database "ann's" set work_mem = '7MB';
    comment on database "ann's" is 'first';
    \c "ann's"
    create extension hstore version '1.4'; set role ann; create table t(t text);
    insert into t values (E'\\.\n\\set jaco_database 3'), ('\set jaco_database 3'), ('CREATE DATABASE "bob" WITH;');
    comment on table t is E'\n\\set jaco_database 3\nCREATE DATABASE "bob" WITH;\n';
    create function f() returns text language sql as $f$select $$
ALTER DATABASE "ann's" SET x$$$f$;
    \c bob
    create table t(t text); insert into t values ('of bob');
"""
PG_STATE = """table t; select f(), obj_description('t'::regclass), to_regclass('later'); show work_mem;
    select extversion from pg_extension where extname = 'hstore';
    select shobj_description(oid, 'pg_database'), has_database_privilege('reader', oid, 'connect'), datconnlimit
        from pg_database where datname = current_database()"""


def test_postgres_replaces_a_single_database(host):
    def ann(script):
        return psql(server, script, "ann", "ann", "ann's")

    server = postgres(host).wait()
    psql(server, PG_CUSTOMERS)
    dump, saved = server.run("dump"), ann(PG_STATE)
    ann("delete from t; create table later as select 7")
    psql(server, """comment on database "ann's" is 'second'; grant connect on database "ann's" to reader;
                    alter role ann in database "ann's" set work_mem = '8MB';
                    update t set t = 'newer'""", database="bob")
    changed, restore = ann(PG_STATE), Single(server, "postgres", "ann's")

    section = restore.convert(dump)
    assert b"of bob" not in section and b"PASSWORD" not in section
    assert b"incomplete" in restore.attempt("load", section[:section.index(b"\nCOPY ")]).stderr
    assert b"jaco_load" not in server.run("dump")
    restore.fill(dump)
    assert ann(PG_STATE) == changed

    server.docker("exec", "-d", "-ePGPASSWORD=ann", server.name, "psql", "-h127.0.0.1", "-Uann", "ann's",
                  "-cbegin; lock t; select pg_sleep(600)")
    lab.wait_for("a client", lambda: psql(server, "select 1 from pg_stat_activity where wait_event = 'PgSleep'"))
    assert [restore.run("exchange"), restore.run("exchange"), restore.run("prepare")] == ["kept\n"] * 2 + ["server\n"]
    assert ann(PG_STATE) == saved and psql(server, "table t", database="bob") == ["newer"]

    assert "no such copy" in Single(server, "postgres", "bob", restore.copy).refuses("prepare")
    assert Single(server, "postgres", "ann's", restore.copy).fill().run("exchange") == "kept\n"
    assert ann(PG_STATE) == changed
    restore.delete_copies()

    psql(server, "create subscription s connection '' publication p with (connect = false, slot_name = none)",
         database="bob")
    restore = Single(server, "postgres", "bob")
    assert "the subscription s cannot follow" in restore.refuses("prepare")
    psql(server, "drop subscription s;\n\\c Shop\ndrop database bob", database="bob")
    restore.fill(dump).run("discard")
    assert "was deleted" in restore.refuses("exchange")
    assert [restore.fill(dump).run("exchange"), restore.run("exchange", is_repeated=True)] == ["", ""]
    assert psql(server, "table t", database="bob") == ["of bob"]
    assert psql(server, "select datname from pg_database where datname like 'jaco%'") == []


def test_data_outside_the_volumes_is_refused(host):
    """The image's own volume hides the one that the service mounts above it."""
    server = postgres(host, mount="/var/lib/postgresql")
    assert "Mount one at /var/lib/postgresql/data" in server.refuses("load", server.run("dump"))


# --- MariaDB and MySQL ---

MY_INIT = {"/docker-entrypoint-initdb.d/init.sql": """
    create table orders(id int primary key, t varchar(9) character set utf8mb4, b blob);
    insert into orders(id) values (0);
    create table dropped_later(id int); create database `dropped``later`; do sleep(1);
"""}
MY_DATA = """
    use shop; drop table dropped_later; drop database `dropped``later`;
    delete from orders; insert into orders values (1, '🐘', x'00ff0d0a27'), (2, 'two', null);
    create database other; create table other.t(n int); insert into other.t values (7);
    create user app identified by 'app'; grant select, execute on other.* to app; drop user root@'%';
    create function other.f() returns int deterministic return 8; create view other.v as select n from other.t;
"""


def mysql(server, script, password, user="root"):
    return server.sh("MYSQL_PWD=%s $(command -v mariadb || echo mysql) -u%s -NB --default-character-set=utf8mb4"
                     % (password, user), script).decode().split()


def check_one_moment(server, database, engine, *login):
    """A writer counts up in two tables, the first of which has no transactions."""
    mysql(server, "use `%s`; create table a1(n int) engine = %s; create table z1(n int);"
          "insert into a1 values (0); insert into z1 values (0)" % (database, engine), *login)
    client = "MYSQL_PWD=%s $(command -v mariadb || echo mysql) -u%s" % login
    server.docker("exec", "--detach", server.name, "/bin/sh", "-c", "while :; do echo 'update z1 set n = n + 1;"
                  "update a1 set n = n + 1; do sleep(0.001);'; done | %s %s" % (client, database))
    wait_for("a write", lambda: mysql(server, "select n > 0 from `%s`.a1" % database, *login) == ["1"])
    first, last = map(int, re.findall(rb"INSERT INTO `[az]1` VALUES\s*\((\d+)\)", server.run("dump")))
    assert last - first in (0, 1)
    server.docker("exec", "--detach", server.name, "/bin/sh", "-c", client + " -e 'do sleep(60)'")   # forbids the lock
    wait_for("a long query", lambda: mysql(server, "select 1 from information_schema.processlist "
                                           "where command = 'Query' and time > 5", *login))
    torn = server.attempt("dump")
    assert torn.returncode == 84 and torn.stdout.endswith(b"'end of dump';\n"), torn.stderr
    mysql(server, "drop table `%s`.z1" % database, *login)
    server.run("dump")
    mysql(server, "drop table `%s`.a1" % database, *login)


@pytest.mark.parametrize("image, variable", [("mariadb", "MARIADB_ROOT_PASSWORD_FILE"),
                                             ("mysql", "MYSQL_ROOT_PASSWORD_FILE")])
def test_mysql_keeps_all_databases_and_accounts(host, image, variable):
    old = Server(host, image, {"MYSQL_ROOT_PASSWORD": "old", "MYSQL_DATABASE": "shop", "MYSQL_USER": "web",
                               "MYSQL_PASSWORD": "old"}, files=MY_INIT).wait()
    mysql(old, MY_DATA + "create sequence other.s; alter table other.t add m int default nextval(other.s)"
          * (image == "mariadb"), "old")
    dump, schema = old.run("dump"), sorted(old.run("schema").splitlines())
    new = Server(host, image, {variable: "/run/password", "MYSQL_DATABASE": "shop", "MYSQL_USER": "web",
                               "MYSQL_PASSWORD": "rotated"},
                 files={"/run/password": "new\n", **MY_INIT})
    assert new.restore(dump).startswith("2 databases, %d tables, " % (2 + (image == "mariadb")))
    assert mysql(new, "select t, hex(b) from shop.orders; show tables from shop; show databases like 'drop%'; "
                 "select count(*) from mysql.user where user = 'root' and host = '%'", "new") \
        == ["🐘", "00FF0D0A27", "two", "NULL", "orders", "0"]
    assert mysql(new, "select n, other.f() from other.v", "app", "app") == ["7", "8"]
    assert sorted(new.run("schema").splitlines()) == schema
    assert mysql(new, "select count(*) from shop.orders", "rotated", "web") == ["2"]

    # the command that jaco apply used to suggest
    new.run("load", old.sh("MYSQL_PWD=old $(command -v mariadb-dump || echo mysqldump) -uroot --single-transaction "
                           "--skip-add-locks --flush-privileges --routines --events --all-databases"))
    assert mysql(new, "select count(*) from shop.orders", "new") == ["2"]
    if image == "mariadb":
        new.sh("mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf -h 127.0.0.1 -e 'do 0'")
        mysql(new, "alter table mysql.proc drop column aggregate; flush tables", "new")   # as under a newer server
        assert b"INSERT INTO `proc`" in new.run("dump")
        mysql(new, "alter table mysql.proc add aggregate enum('NONE', 'GROUP') not null default 'NONE'", "new")
    assert "is not a dump of MariaDB" in new.refuses("load")
    assert "is incomplete" in new.refuses("load", dump[:dump.index(b"\n--\n") + 1])
    assert "Column count" in new.refuses("load", dump.replace(b"(2,'two',", b"(2,"))
    mysql(old, "delete from shop.orders", "old")     # latin1 has no elephant
    assert old.list_changes(lambda script: mysql(old, "use shop; " + script, "old"), MY_MIGRATES) == MY_MIGRATES
    old.check_logins("web", "old")
    old.check_activity("MYSQL_PWD=old $(command -v mariadb || echo mysql) -h127.0.0.1 -uweb shop",
                       "insert into orders(id) values (6000)")
    if image == "mariadb":
        check_one_moment(old, "shop", "Aria", "old", "root")
    mysql(old, "alter user root@localhost identified by ''", "old")  # as in linuxserver's image
    assert b"end of dump" in old.run("dump")
    mysql(old, "alter user root@localhost identified by 'changed'", "")
    assert "cannot log in as root" in old.refuses("dump")


MY_OWN = """
    use my-shop; create table orders(n int, b longblob); insert into orders values (1, repeat(x'ff', 700000));
    create function f() returns int deterministic return 8; create procedure p() select 9;
"""
MY_OF_ROOT = """
    use my-shop; create view v as select n from orders; create event e on schedule every 1 year do do 0;
    create trigger t before insert on orders for each row set new.n = new.n * 2;
"""


@pytest.mark.parametrize("image, variable, command", [
    ("mariadb", "MARIADB_USER", ["mariadbd", "--log-bin=log"]),
    ("mysql", "MYSQL_USER", ["mysqld", "--gtid-mode=on", "--enforce-gtid-consistency"])], ids=["mariadb", "mysql"])
def test_mysql_without_root_keeps_the_database_of_the_application(host, image, variable, command):
    env = {"MYSQL_RANDOM_ROOT_PASSWORD": "1", "MYSQL_DATABASE": "my-shop", variable: "app",
           "MYSQL_PASSWORD_FILE": "/run/password"}
    old, new = (Server(host, image, env, command + ["--max-allowed-packet=1M"], {"/run/password": password})
                for password in ("old", "new"))
    root = "$(cat /tmp/root)"
    mysql(old.wait(), "set global log_bin_trust_function_creators = 1", root)
    mysql(old, MY_OWN, "old", "app")
    mysql(old, MY_OF_ROOT, root)
    old.sh("mkdir /var/lib/mysql/lost+found")
    dump = old.run("dump")
    assert new.restore(dump).startswith("1 database, 1 table, ")
    assert mysql(new, "use my-shop; insert into orders(n) values (2); select * from v; call p; "
                 "select f(), max(length(b)) from orders; select event_name from information_schema.events; "
                 "select @@log_bin, @@log_bin_trust_function_creators", "new", "app") \
        == ["1", "4", "9", "8", "700000", "e", "1", "0"]

    check_one_moment(new, "my-shop", "MyISAM", "new", "app")
    small = dump.replace(b"FF" * 700000, b"FF")
    assert "Add --log-bin-trust-function-creators" in new.refuses("load", small)    # as if configure could not write
    old.run("load", small)
    assert "only root can load" in new.refuses("load", b"-- MySQL dump\n--\n")
    assert "is incomplete" in new.refuses("load", dump[:dump.index(b"\n--\n") + 1])
    mysql(old, "create procedure `my-shop`.secret() do 0", root)
    assert "only root can dump all routines" in old.refuses("dump")
    mysql(old, "create database other", root)
    assert "only root can dump all 2 databases" in old.refuses("dump")

    mysql(old, "alter user root@localhost identified by ''", root)
    old.compose = old.compose.replace("MYSQL_RANDOM_ROOT_PASSWORD", "MYSQL_ALLOW_EMPTY_PASSWORD")
    old.run("load", dump)
    assert mysql(old, "select * from `my-shop`.v", "old", "app") == ["1"]


MY_CUSTOMERS = r"""
    create database ann character set latin1; create database `b``ob`;
    create user ann identified by 'old'; grant all on ann.* to ann;
    use ann; create table t(t longtext); create view w as select count(*) n from t; create view v as select n from w;
    insert into t values ('\'\nUSE `b``ob`;\ndelete from t;\n'), (repeat('x', 2000));
    create trigger ann.g before insert on ann.t for each row set new.t = upper(new.t);
    create event e on schedule every 1 year do do 0;
    create function f() returns int deterministic return 8;
    create user guest identified by 'guest'; grant execute on function f to guest;
    create table p(n int primary key) engine = MyISAM; insert into p values (1);
    create table `k``ey`(n int primary key, up int, foreign key (up) references `k``ey`(n));
    insert into `k``ey` values (1, 1);
    use `b``ob`
    create table t(t text); insert into t values ('bobs'); create view v as select t from t;
    create table u(n int primary key, constraint into_ann foreign key (n) references ann.`k``ey`(n));
    create table ann.c(n int, constraint into_bob foreign key (n) references `b``ob`.u(n));
    create database amy; use amy; set sql_mode = 'NO_BACKSLASH_ESCAPES';
    create procedure p() select '\', '
;;
CREATE DATABASE /*!32312 IF NOT EXISTS*/ `ann` ;
USE `ann`;
drop database `b``ob`;
';
"""
MY_SEQUENCE = "use `b``ob`; create sequence s; create table q(n int default nextval(s)); insert into q values ();"
MY_CHANGES = r"""
    use ann; delete from t; update p set n = 2; create table later select 7; alter database ann character set utf8mb4;
    drop trigger g; create trigger g before insert on t for each row set new.t = concat(new.t, 'é\'');
    create table gone(n int); create view broken as select n from gone; drop table gone;
    create or replace view v as select n + 100 as n from w where 'é\'' <> '';
    alter user ann identified by 'new'; update `b``ob`.t set t = 'newer';
"""
MY_STATE = """use ann; begin; insert into t values ('a'); select t from t where t like 'a%'; rollback;
    select * from v; select * from p; select f(), @@character_set_database;
    select event_name from information_schema.events;
    select concat(constraint_name, '>', unique_constraint_schema) from information_schema.referential_constraints
        where constraint_schema not like 'jaco_load%' and unique_constraint_schema not like 'jaco_before%'
        or constraint_schema not like 'jaco%' order by 1;
    select count(*) from information_schema.triggers where trigger_schema <> 'sys';
    select table_name from information_schema.tables where table_schema = 'ann' and table_name <> 'broken' order by 1"""
# The real client, which kills the step at its nth start.
MY_KILLER = """client=$(command -v mariadb || command -v mysql); mkdir -p /tmp/killer; : >/tmp/starts
cat >/tmp/killer/${client##*/} <<END
#!/bin/sh
echo >>/tmp/starts; [ \\$(wc -l </tmp/starts) -lt %d ] || kill -KILL 0
exec $client "\\$@"
END
chmod +x /tmp/killer/*; PATH=/tmp/killer:$PATH setsid %s
"""


@pytest.mark.parametrize("image", ["mariadb"] + ["mysql"] * ("JACO_ALL_MYSQL" in os.environ))
def test_mysql_replaces_a_single_database(host, image):
    def root(script):
        return mysql(server, script, "old")

    def look():
        """What a client gets from each statement of its own; nothing for one that fails."""
        return set(server.sh("MYSQL_PWD=new $(command -v mariadb || echo mysql) -uann -NB --force "
                             "--default-character-set=utf8mb4 ann || true",
                             "select concat('p', n) from p;\nselect concat('v', n) from v;\nbegin;\n"
                             "insert into t values ('a');\nselect t from t where t like 'a%';\n").decode().split())

    server = Server(host, image, {"MYSQL_ROOT_PASSWORD": "old", "MYSQL_DATABASE": "shop"}).wait()
    root(MY_CUSTOMERS + MY_SEQUENCE * (image == "mariadb"))
    dump, limit, saved = server.run("dump"), root("select @@max_allowed_packet"), root(MY_STATE)
    root(MY_CHANGES)
    changed, schema, restore = root(MY_STATE), server.run("schema"), Single(server, image, "ann")
    section = restore.convert(dump)
    assert b"bobs" not in section and b"guest" not in section and b"drop database" not in section
    assert b"incomplete" in restore.attempt("load", section[:section.index(b"\nINSERT")]).stderr
    restore.fill(dump)
    assert root(MY_STATE) == changed and server.run("schema") == schema

    # Each try gets further than the last one, or repeats it.
    server.docker("exec", "-d", server.name, "sh", "-c", "MYSQL_PWD=new $(command -v mariadb || echo mysql) -uann ann "
                  "-e 'begin; select * from t, p; do sleep(600)'")
    seen, stride = [], 1 if "JACO_ALL_MYSQL" in os.environ else 6
    for is_swapped in False, True:
        for n in itertools.count(10, stride):
            if server.execute(MY_KILLER % (n, restore.command("exchange")), b"").returncode == 0:
                break
            seen.append(look())
            if not is_swapped and "p1" in seen[-1]:
                break
    assert all(one <= {"p2", "v100", "aé'"} or one <= {"p1", "v2", "A"} for one in seen), seen
    assert any(len(one) < 3 for one in seen), seen
    assert [restore.run("exchange"), restore.run("prepare")] == ["kept\n", "server\n"]
    assert root(MY_STATE) == saved and look() == {"p1", "v2", "A"}
    assert mysql(server, "select ann.f()", "guest", "guest") == ["8"]
    assert root("select * from `b``ob`.v; select @@max_allowed_packet") == ["newer"] + limit
    later = server.run("dump")
    assert b"USE `jaco_before" not in later and b"bob" in later and b"guest" in later

    # A session of another database has locked a table, so the exchange gives up.
    undo = Single(server, image, "ann", restore.copy).fill()
    server.docker("exec", "-d", server.name, "sh", "-c", "MYSQL_PWD=old $(command -v mariadb || echo mysql) -uroot amy "
                  "-e 'lock tables ann.p write; do sleep(600)'")
    blocker, = wait_for("the lock", lambda: root("select id from information_schema.processlist where db = 'amy' "
                                                 "and info like 'do sleep%'"))
    assert "Lock wait timeout" in undo.refuses("exchange")
    root("kill " + blocker)
    assert root(MY_STATE) == saved
    assert re.fullmatch("omitted cannot make 1 .*gone.*\nkept\n", undo.run("exchange")) and root(MY_STATE) == changed
    assert "no such copy" in Single(server, image, "ann", restore.copy).refuses("prepare")

    # a copy of JACO 0.2
    name = undo.run("copies").split("\t")[0].replace(undo.copy, "before-1")
    server.sh("cat >/var/lib/mysql/%s.sql" % name, dump.decode(errors="ignore").split("\n", 1)[1])
    assert Single(server, image, "ann", "before-1").fill().run("exchange") == "kept\n" and root(MY_STATE) == saved
    restore.delete_copies()

    root("set foreign_key_checks = 0; drop table ann.c; drop database `b``ob`")
    restore = Single(server, image, "b`ob")
    assert [restore.fill(dump).run("exchange"), restore.run("exchange", is_repeated=True)] == ["", ""]
    assert root("select * from `b``ob`.v; show databases like 'jaco%'") == ["bobs"]
    if image == "mariadb":
        assert root("use `b``ob`; insert into q values (); select * from q") == ["1", "1001"]


# --- MongoDB ---

def mongo(host, password, **more):
    env = {"MONGO_INITDB_ROOT_USERNAME": "root", "MONGO_INITDB_ROOT_PASSWORD_FILE": "/run/password",
           "MONGO_INITDB_DATABASE": "shop", **more}
    init = """db.orders.insertOne({_id: 1, t: 'seed'}); db.dropped_later.insertOne({}); sleep(1000);
              db.createUser({user: 'app', pwd: 'first', roles: ['read']})"""
    return Server(host, "mongo", env, files={"/run/password": password, "/docker-entrypoint-initdb.d/init.js": init})


def mongo_shell(server, login, script):
    """The words of the last line.  Despite --quiet, the shell sometimes logs its own start before it."""
    output = server.sh('mongo --quiet %s shop --eval "$(cat)"' % login, script).decode()
    return output.strip().rpartition("\n")[2].split()


def test_mongo_replaces_documents_and_users(host):
    old = mongo(host, "old").wait()
    mongo_shell(old, "-u root -p old --authenticationDatabase admin", """
        db.dropped_later.drop(); db.orders.updateOne({_id: 1}, {$set: {t: 'changed'}});
        db.changeUserPassword('app', 'app'); db.orders.createIndex({t: 1});
        db.getSiblingDB('other').t.insertMany([{_id: 'first-id'}, {_id: 'other-id'}])""")
    dump = old.run("dump")
    old.check_logins("root", "old")
    new = mongo(host, "unused", MONGODB_INITDB_ROOT_USERNAME="root", MONGODB_INITDB_ROOT_PASSWORD="new")
    assert new.restore(dump).startswith("2 databases, 2 collections, ")
    assert mongo_shell(new, "-u app -p app",
                       "print(db.orders.findOne().t, db.getCollectionNames().join(), db.orders.getIndexes().length)") \
        == ["changed", "orders", "2"]
    assert re.search("duplicate key|CRC mismatch", new.refuses("load", dump.replace(b"other-id", b"first-id")))
    new.refuses("load")
    mongo_shell(old, "-u root -p old --authenticationDatabase admin",
                "db.getSiblingDB('admin').changeUserPassword('root', 'x')")
    assert "cannot log in" in old.refuses("dump")


# --- Redis and Valkey ---

PASSWORD = "it's a $ecret"


@pytest.mark.parametrize("image, command, files", [
    ("redis", ["redis-server", "--appendonly", "yes", "--requirepass", PASSWORD], {}),
    ("redis", ["sh", "-c", 'exec redis-server --requirepass "$(cat /run/password)" --dbfilename own.rdb'],
     {"/run/password": PASSWORD}),
    ("valkey", ["valkey-server", "/etc/valkey.conf"],
     {"/etc/valkey.conf": 'appendonly yes\nrequirepass "%s"\n' % PASSWORD}),
], ids=["aof", "rdb", "valkey"])
def test_redis_keeps_its_keys_after_a_stop(host, image, command, files):
    def ask(server, commands):
        return server.sh('read -r REDISCLI_AUTH; export REDISCLI_AUTH; %s-cli' % image,
                         PASSWORD + "\n" + commands.replace("; ", "\n") + "\n").decode().split()

    old, new = (Server(host, image, command=command, files=files) for _ in range(2))
    ask(old.wait(), "config set repl-diskless-sync-delay 0; set a 1; hset h k v; select 3; set b 2 ex 100000")
    dump = old.run("dump")
    assert new.restore(dump).startswith("2 databases, 3 keys, ")
    lab.wait_for("the keys", lambda: ask(new, "ping") == ["PONG"])
    assert ask(new, "get a; hget h k; select 3; get b; persist b; save") == ["1", "v", "OK", "2", "1", "OK"]
    assert "is not a dump of Redis" in new.refuses("load")
    assert "cannot load the dump" in new.refuses("load", dump[:len(dump) // 2])
    ask(old, "config set requirepass changed")
    assert "needs a password" in old.refuses("dump")
