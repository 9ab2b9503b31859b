# SPDX-License-Identifier: Apache-2.0
"""A release changes what a database image reads only for an empty volume: the printed command helps."""
import json
import re
import shlex

import pytest

import lab
import lab_databases
from lab_terminal import Terminal

pytestmark = pytest.mark.newer_engine

OVERLAY = "deployment: shop\nacme: off\nservices: [{name: db, rollout: {monitor: 0s}}]\n"


@pytest.fixture(scope="module")
def host():
    with lab.one_node("test") as made:
        yield made


def write(host, image, variables):
    service = {"image": image + ":test", "environment": variables,
               "expose": ["5432" if image == "postgres" else "3306"],
               "volumes": ["%s:%s" % (image, lab_databases.IMAGES[image].volumes[0])]}
    return lab.write_manifest(host, "shop", json.dumps({"services": {"db": service}, "volumes": {image: {}}}), OVERLAY)


def inside(host, script):
    done = host.jaco("exec", "shop/db", "--", "sh", "-c", script)
    return done.returncode == 0 and done.stdout.strip()


def open_session(host, said):
    """Runs the printed command.  Returns its terminal, and what to enter."""
    assert not re.search("first|second|third", said)
    command, statements = re.search(r"shop/db:? .* run `jaco ([^`]*)` and enter `([^`]*)`", said).groups()
    return Terminal(host, *shlex.split(command)), statements


def test_postgres(host):
    def query(user, password, database):
        return inside(host, "PGPASSWORD=%s psql -h 127.0.0.1 -U %s -Atc 'table t' %s" % (password, user, database))

    def follow(said, password):
        session, statements = open_session(host, said)
        session.expect("template1=#")
        session.type(statements + "\n")
        for prompt in "Enter new password", "Enter it again":
            session.expect(prompt)
            session.type(password + "\n")
        session.expect("template1=#")
        session.type("\\q\n")
        assert session.exit_status() == 0

    lab_databases.make_image(host.socket, "postgres")
    host.apply(write(host, "postgres", {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "first", "PAGER": "cat"}))
    lab.wait_for("a table", lambda: inside(host, "psql -h 127.0.0.1 -U shop -c 'create table t as select 7' "
                                                 "'dbname=shop password=first'"))

    path = write(host, "postgres", {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "second", "PAGER": "cat"})
    refused = host.jaco("apply", path)
    assert refused.returncode != 0 and "rejects the new login" in refused.stderr, refused
    assert len(host.get("history", "shop")) == 1
    follow(refused.stderr, "second")
    assert query("shop", "second", "shop") == "7" and not query("shop", "first", "shop")

    host.apply(path)
    assert "no longer accepts the earlier password" in host.jaco("rollback", "shop", "--wait").stderr
    assert inside(host, "echo $POSTGRES_PASSWORD") == "second"

    done = host.jaco("apply", "--wait", "--yes", write(host, "postgres", {"POSTGRES_USER": "My-Store", "PAGER": "cat",
                                                                          "POSTGRES_PASSWORD": "third"}))
    assert done.returncode == 0 and done.stderr.count("warning: shop/db") == 1, done
    follow(done.stderr, "third")
    assert query("My-Store", "third", "My-Store") == "7"


def test_mariadb(host):
    def query(user, password, sql="select 7", options="-h 127.0.0.1"):
        return inside(host, "mariadb -u%s -p%s %s -Ne %s" % (user, password, options, shlex.quote(sql)))

    def follow(changes, login):
        session, statements = open_session(host, host.jaco("diff", write(host, "mariadb", variables | changes)).stderr)
        session.expect("Enter password")
        session.type(login + "\n")
        session.expect(r"\]> ")
        session.type(statements.replace("NEW_ROOT_PASSWORD", "third").replace("NEW_PASSWORD", "second") + "\nexit\n")
        assert session.exit_status() == 0 and "ERROR" not in session.text, session.text

    lab_databases.make_image(host.socket, "mariadb")
    variables = {"MARIADB_ROOT_PASSWORD": "first", "MYSQL_DATABASE": "shop"}
    host.apply(write(host, "mariadb", variables))
    lab.wait_for("the server", lambda: query("root", "first"))
    follow({"MARIADB_USER": "app", "MARIADB_PASSWORD": "second"}, "first")
    assert query("app", "second", "create table shop.t select 7; select * from shop.t") == "7"

    variables |= {"MARIADB_USER": "app", "MARIADB_PASSWORD": "first"}
    host.do("apply", write(host, "mariadb", variables), "--wait", "--yes")
    lab.wait_for("the old password", lambda: query("root", "first", "alter user app identified by 'first'; select 7"))
    follow({"MARIADB_PASSWORD": "second"}, "first")
    assert query("app", "second") == "7" and not query("app", "first")

    follow({"MARIADB_ROOT_PASSWORD": "third", "MARIADB_USER": "store", "MYSQL_DATABASE": "my-store"}, "first")
    assert query("store", "second", "create table `my-store`.t select * from shop.t; select * from `my-store`.t") == "7"
    assert query("root", "third", options="") == query("root", "third", options="-h $(hostname -i)") == "7"
