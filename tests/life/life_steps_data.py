# SPDX-License-Identifier: Apache-2.0
"""Steps that move, back up and restore the shop's database and uploads."""
import json
import re
import tarfile
import time

from lab import conditions
from life_company import NAME, STORAGE
from life_step import ALONE, Violation, is_running, step
from life_steps_app import WAIT, containers, deploy

SERVICE = {"db": "shop/db", "uploads": "shop/files"}
VOLUME = {"db": "shop/data", "uploads": "shop/uploads"}


def names_in(path, part):
    if part == "uploads":
        with tarfile.open(path) as archive:
            return {found[0] for member in archive for found in [re.search(NAME + "$", member.name)] if found}
    with open(path, "rb") as f:
        dump = f.read()
    return set(re.findall(NAME, dump.decode(errors="replace")))


def unkilled(act, line):
    """What prepares or checks a step is not killed."""
    kill_after, act.kill_after = act.kill_after, None
    act.insist(line)
    act.kill_after = kill_after
    return act.output


def latest_backup(act, part):
    return json.loads(unkilled(act, "jaco backup list shop/%s -o json" % part))[0]["id"]


def backup_content(act, part, backup_id):
    known = act.company.backup_contents
    if backup_id not in known:
        path = "%s/backup-%d" % (act.company.home, next(act.company.release_numbers))
        unkilled(act, "jaco backup restore shop/%s --id %s --output %s" % (part, backup_id, path))
        known[backup_id] = names_in(path, part)
    return known[backup_id]


def check_backup(act, part, content, start):
    fault = act.company.ledgers[part].fault_of_backup(content, start)
    if fault:
        raise Violation(1, "the copy of %s: %s" % (part, fault))


def await_operations(act):
    """The cluster continues a restore or move whose command was killed."""
    act.expect("the end of the operation", lambda: not conditions.find(act.company.get("status shop"), "operation"),
               180, always=True)


def replace_data(act, contents, line, until_done=False):
    """@contents: what each part has after the command."""
    ledgers, start = act.company.ledgers, time.monotonic()
    is_data_gone = until_done or " --recovery " in line
    replays_wal = is_data_gone and "protect" in act.company.habits
    restores = {part: ledgers[part].begin_restore(content, start, may_be_later=replays_wal and part == "db")
                for part, content in contents.items()}
    if (act.insist if until_done else act.attempt)(line):
        for part, index in restores.items():
            ledgers[part].confirm_restore(index, time.monotonic())
    else:
        await_operations(act)


def restore(act, part, backup_id=None):
    """If another step runs, the latest backup may change at any moment."""
    option = " --id " + backup_id if backup_id else ""
    backup_id = backup_id or latest_backup(act, part)
    option = option if act.is_alone else " --id " + backup_id
    replace_data(act, {part: backup_content(act, part, backup_id)},
                 "jaco backup restore shop/" + part + option + " --yes" + WAIT)


def latest_contents(act):
    return {part: backup_content(act, part, latest_backup(act, part)) for part in SERVICE}


def move(act, part):
    company = act.company
    source = {row["node"] for row in company.get("get replicas " + SERVICE[part])}
    target = act.pick([server for server in company.uncordoned() if server.name not in source])
    what, parts = ("shop", SERVICE) if act.is_other_form() else (VOLUME[part], [part])
    if act.attempt("jaco volume move %s %s --yes --timeout 120s" % (what, target.name)):
        act.expect("the move", lambda: all(company.server_of(SERVICE[one]) is target for one in parts))
    else:
        await_operations(act)


def can_move(company):
    return is_running(company) and len(company.uncordoned()) > 1


@step(applies=can_move, has_choice=True)
def move_db(act):
    move(act, "db")


@step(applies=can_move, has_choice=True)
def move_uploads(act):
    move(act, "uploads")


@step(applies=is_running, weight=2)
def back_up(act):
    start = time.monotonic()
    if act.attempt("jaco backup run shop"):
        for part, ids in act.company.backups.items():
            ids.append(latest_backup(act, part))
            check_backup(act, part, backup_content(act, part, ids[-1]), start)


@step(applies=is_running, weight=2)
def restore_db(act):
    restore(act, "db")


@step(applies=is_running, weight=2)
def restore_uploads(act):
    restore(act, "uploads")


@step(applies=lambda company: is_running(company) and len(company.backups["db"]) > 1, weight=4)
def restore_previous(act):
    """The latest backup was made after the damage."""
    restore(act, "db", act.company.backups["db"][-2])


@step(ALONE, applies=is_running)
def restore_one_file(act):
    """Customers do not see its directory, so the ledger stays right."""
    text, inside = "logo-%d" % next(act.company.release_numbers), "jaco exec shop/files -- sh -c 'cd /srv/uploads; %s'"
    unkilled(act, inside % ("mkdir -p .own; echo %s >.own/logo" % text))
    unkilled(act, "jaco backup run shop/uploads")
    unkilled(act, inside % "rm -r .own")
    before = containers(act.company, "shop/files")
    act.insist("jaco backup restore shop/uploads --path /srv/uploads/.own/logo")
    act.expect("the file", lambda: text in unkilled(act, inside % "cat .own/logo"))
    if not act.is_disturbed and containers(act.company, "shop/files") != before:
        raise Violation(5, "the restore of one file replaced the running service")


def restore_own_database(act, meanwhile=None):
    """Customers do not use that database, so the ledger stays right: their orders must all survive."""
    def psql(statement):
        return unkilled(act, "jaco exec shop/db -- psql -d own -qAtc '%s'" % statement)
    unkilled(act, "jaco exec shop/db -- psql -qc 'drop database if exists own' -c 'create database own'")
    psql("create table t as select generate_series(1, 200000)")
    unkilled(act, "jaco backup run shop/db")
    psql("truncate t")
    act.insist("jaco backup restore shop/db --database own --yes" + " --detach" * bool(meanwhile))
    if meanwhile:
        meanwhile()
    await_operations(act)
    act.expect("the rows", lambda: psql("select count(*) from t") == "200000")
    said = unkilled(act, "jaco backup restore shop/db --database own --undo --yes")
    for command in re.findall("To delete .*, run: (.*)", said):     # a copy would prevent a major upgrade
        unkilled(act, command)
    unkilled(act, "jaco exec shop/db -- dropdb own")
    if "jaco" in unkilled(act, "jaco exec shop/db -- psql -qAtc 'select datname from pg_database'"):
        raise Violation(6, "the restore of a database has left something on its server: " + act.output)
    unkilled(act, "jaco backup prune shop/db")     # the data has shrunk


@step(ALONE, applies=is_running)
def restore_one_database(act):
    restore_own_database(act)


@step(ALONE, applies=is_running, weight=0.5)
def lose_power_in_database_restore(act):
    """With a standby, the restore continues there."""
    def cut_power():
        server = act.company.server_of("shop/db")
        act.expect("the load", lambda: "jaco_load" in unkilled(act, "jaco exec shop/db -- psql -lqAt") or
                   not conditions.find(act.company.get("status shop"), "operation"))
        with act.outage(server):
            server.power_cut()
            time.sleep(20)
            server.power_on()
    restore_own_database(act, cut_power)


@step(applies=is_running)
def restore_mistyped(act):
    before = act.expect("a database", lambda: containers(act.company, "shop/db"))
    if act.attempt("jaco backup restore shop/db --id 0123abcd --yes", may_fail=True):
        raise Violation(5, "the restore of a backup that does not exist exited 0")
    if act.is_alone and containers(act.company, "shop/db") != before:
        raise Violation(5, "the restore of a backup that does not exist replaced the running database")


@step(applies=is_running)
def restore_aside(act):
    backup_id = latest_backup(act, "uploads")
    content = backup_content(act, "uploads", backup_id)
    if act.attempt("jaco backup restore shop/uploads --id %s --as shop-old --yes" % backup_id + WAIT):
        act.expect("the files of the backup", lambda: content == set(
            re.findall(NAME, act.company.do("exec shop-old/files -- ls /srv/uploads"))))
    act.is_disturbed = True
    act.insist("jaco delete shop-old --volumes --yes --wait", act.finds_nothing)


@step(applies=is_running)
def export_and_import(act):
    path, start = "%s/export-%d" % (act.company.home, next(act.company.release_numbers)), time.monotonic()
    unkilled(act, "jaco volume export shop/uploads >" + path)
    content = names_in(path, "uploads")
    check_backup(act, "uploads", content, start)
    replace_data(act, {"uploads": content}, "jaco volume import shop/uploads" + WAIT + " <" + path)


def old_volumes(company):
    return [row for row in company.get("volume list shop") if not row.get("used_by") and not row.get("standby_of")]


@step(ALONE, applies=lambda company: is_running(company) and old_volumes(company), weight=2, has_choice=True)
def remove_old_volume(act):
    row = act.pick(old_volumes(act.company))
    if act.attempt("jaco volume remove %s --node %s" % (row["volume"], row["node"])):
        act.expect("the removal", lambda: row not in act.company.get("volume list shop"))


@step(applies=is_running)
def drill(act):
    act.attempt("jaco backup drill shop")


@step(applies=is_running, weight=0.5)
def prune_backups(act):
    start = time.monotonic()
    if act.attempt("jaco backup prune shop/uploads"):
        check_backup(act, "uploads", backup_content(act, "uploads", latest_backup(act, "uploads")), start)


@step(weight=0.5)
def set_up_storage_again(act):
    """With a new copy of the recovery file."""
    path = "recovery-%d" % next(act.company.release_numbers)
    unkilled(act, "jaco backup key " + path)
    if act.attempt("jaco backup setup rest:http://%s/ --env-file %s --recovery %s.2 --yes" % (STORAGE, path, path)):
        act.expect("the earlier backups", lambda: latest_backup(act, "db"))


@step(weight=0.5)
def save_state(act):
    path = "state-%d" % next(act.company.release_numbers)
    if act.attempt("jaco backup --output " + path):
        act.expect("a valid file", lambda: act.server().run(
            "cat >/tmp/state; jaco backup verify /tmp/state", "%s/%s" % (act.company.home, path)))


@step(ALONE, applies=is_running, weight=0.5)
def delete_by_mistake(act):
    """With --volumes.  The administrator applies the files again and asks for what is missing."""
    contents = latest_contents(act)
    act.insist("jaco delete shop --volumes --yes --wait", act.finds_nothing)
    act.attempt("jaco apply" + WAIT, cwd=act.company.checkout, may_fail=True)
    replace_data(act, contents, "jaco backup restore --missing --yes" + WAIT, until_done=True)
    if "jaco backup restore shop" in act.output:
        replace_data(act, contents, "jaco backup restore shop --yes" + WAIT, until_done=True)
    for part, content in contents.items():
        act.expect("the return of " + part, lambda: content <= act.company.read(part), 30)
    deploy(act)     # a rollback needs two


def remove_uploads(act, advice, while_stopped=lambda: None):
    """Somebody removes the volume by hand.  Waits until status gives @advice."""
    company, server = act.company, act.company.server_of(SERVICE["uploads"])
    volume, = (row["volume"] for row in company.get("volume list shop") if "files" in str(row.get("used_by")))
    act.hit(server)
    unkilled(act, "jaco stop shop" + WAIT)
    while_stopped()
    act.expect("the removal", lambda: server.run(
        "docker ps -aq -f volume={0} | xargs -r docker rm -f; docker volume rm {0}".format(volume)), always=True)
    unkilled(act, "jaco start shop")
    act.expect("the alarm", lambda: advice in server.run("jaco status; true"), always=True)
    act.kill_after = None


@step(ALONE, applies=lambda company: is_running(company) and "protect" not in company.habits, weight=0.5)
def lose_uploads(act):
    """The administrator starts without the files, then restores them."""
    contents = {"uploads": latest_contents(act)["uploads"]}
    remove_uploads(act, "restore --missing")
    replace_data(act, {"uploads": set()}, "jaco start shop/uploads --empty" + WAIT, until_done=True)
    replace_data(act, contents, "jaco backup restore shop/uploads --yes" + WAIT, until_done=True)
