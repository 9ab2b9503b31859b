# SPDX-License-Identifier: Apache-2.0
"""Steps of a developer: releases, good and bad, and everyday changes to the shop."""
import contextlib
import os
import shutil
import time

import life_shop
from lab import conditions, sh
from life_clients import is_good, summarize
from life_judge import watch
from life_step import ALONE, Violation, is_running, step

WAIT = " --wait --timeout 120s"


def replicas(company, service, state="running"):
    return [row for row in company.get("get replicas " + service) if row["state"] == state]


def containers(company, service):
    return {row.get("container") for row in replicas(company, service)}


def is_asleep(company):
    return bool(conditions.find(company.get("status shop"), "asleep", name="shop/docs"))


def expect_own_site(act):
    company = act.company
    act.expect("the mounted directory of the running release", lambda: {
        company.clients.fetch(life_shop.SHOP, "/site/release")} == {release for release, _ in company.serving()})


@contextlib.contextmanager
def failing_no_request(act, payments=life_shop.API):
    """Rule 7.  The drain does not wait for requests from nginx (life_expected.py).  nginx repeats an order that was cut
    off, but only if it knows a second replica."""
    company, start = act.company, time.monotonic()
    if not act.is_alone or company.stopped:
        yield
        return
    excused = "db" if len(replicas(company, "shop/web")) == 1 else None
    with company.clients.paying(payments):
        yield
    answers = company.clients.outcomes(start)
    failed = [a for a in answers if not is_good(a) and a.kind != excused]
    if failed:
        raise Violation(7, "%d of %d requests failed: %s" % (len(failed), len(answers), summarize(failed)))


def deploy(act, habit=None):
    company, start = act.company, time.monotonic()
    company.habits |= {habit} - {None}
    name, company.checkout = company.write_release()
    if act.attempt("jaco apply" + WAIT, cwd=company.checkout):
        act.expect("an answer of release " + name, lambda: any(
            is_good(a) and a.body.split()[0] == name for a in company.clients.since(start, "db")), always=True)
        act.expect("the end of other releases", lambda: {release for release, _ in company.serving()} == {name})
        expect_own_site(act)


def deploy_smoothly(act, habit=None):
    """After a rollback, even a release without a new habit may change the database's service."""
    company = act.company
    serving = act.expect("answers of the shop", company.serving) if is_running(company) else None
    changes_data = any((company.traits[name] ^ company.habits) & life_shop.DATA_TRAITS for name, _ in serving or ())
    with contextlib.nullcontext() if changes_data else failing_no_request(act):
        deploy(act, habit)


def deploy_broken(act, fault):
    """It may be refused or rolled back.  If it is not, rules 2 and 3 apply, and the files are fixed meanwhile."""
    company = act.company
    _, directory = company.write_release(fault)
    _, company.checkout = company.write_release()
    is_applied = act.attempt("jaco apply" + WAIT, cwd=directory, may_fail=True)
    watch(company, 0)
    return is_applied


@step(weight=2)
def release(act):
    deploy_smoothly(act)


@step()
def release_plain_nginx(act):
    """From now on nginx resolves the name of web only when it starts."""
    deploy_smoothly(act, "plain_nginx")


@step()
def release_self_migrating(act):
    """From now on the worker creates the tables if they are missing."""
    deploy_smoothly(act, "self_migrating")


@step(weight=0.5)
def release_persistent_worker(act):
    """From now on each server has a worker that keeps its connection to the database, as a pool does."""
    deploy_smoothly(act, "persistent_worker")


@step()
def release_init_script(act):
    """From now on a new database gets its tables from an init script."""
    deploy(act, "init_script")


@step(applies=is_running)
def release_crashing(act):
    if deploy_broken(act, "crashing"):
        raise Violation(5, "apply --wait exited 0 for a release that cannot start")


@step(applies=is_running)
def release_failing(act):
    """A typo in the name of the database: every request gets 503."""
    deploy_broken(act, "failing")


@step(applies=is_running)
def release_localhost(act):
    """It listens on 127.0.0.1 only, where its health check succeeds."""
    deploy_broken(act, "localhost")


@step(applies=is_running)
def release_crashing_docs(act):
    if deploy_broken(act, "crashing_docs"):
        act.expect("an answer of the docs", lambda: act.company.clients.fetch(life_shop.DOCS))


@step(applies=is_running)
def rollback(act):
    company = act.company
    before = act.expect("answers of the shop", company.serving)
    is_done = act.attempt("jaco rollback shop" + WAIT, may_fail=company.was_rolled_back_in_trouble)
    while is_done and "LEVEL has the value" in act.output:  # each change of set_variable is undone first
        is_done = act.attempt("jaco rollback shop" + WAIT, may_fail=company.was_rolled_back_in_trouble)
    assert is_done or act.is_disturbed or "no_previous_revision" in act.output, act.output
    company.was_rolled_back_in_trouble |= act.is_disturbed  # no rollback returns to a release that had an alarm
    if is_done and "nothing to roll back" not in act.output:
        act.expect("a change from %s" % before, lambda: not company.serving() & before)
        expect_own_site(act)
    elif is_done:  # the history may end at a revision with a value
        for target in "shop", "shop/front":
            act.attempt("jaco env unset %s LEVEL%s" % (target, WAIT))


@step(applies=is_running)
def set_secret(act):
    value = "key%d" % next(act.company.release_numbers)
    life_shop.write_files(act.company.home, {value: value})
    if act.attempt("jaco secret set shop/key " + value + WAIT):
        act.expect("the new secret", lambda: {secret for _, secret in act.company.serving()} == {value})


@step(applies=is_running, has_choice=True)
def set_variable(act):
    def expect_level(level):
        act.expect("LEVEL=" + level, lambda: act.company.do("exec shop/front -- sh -c 'echo $LEVEL'").strip() == level)

    def unset():
        is_done = act.attempt("jaco env unset %s LEVEL%s" % (target, WAIT))
        if is_done:
            expect_level("none")
        return is_done
    value = "level%d" % next(act.company.release_numbers)
    target = "shop/front" if act.is_other_form() else "shop"
    if act.attempt("jaco env set %s LEVEL=%s%s" % (target, value, WAIT)):
        expect_level(value)
        record = act.expect("the revision", lambda: act.company.get("get deployment shop"))
        if unset() and record and act.attempt("jaco env set %s LEVEL --from %d%s" % (target, record["revision"], WAIT)):
            expect_level(value)
            unset()


@step(applies=is_running, has_choice=True)
def scale(act):
    argument, count = act.pick([("--reset", 3), ("1", 1), ("2", 2), ("5", 5)])
    words = "shop web=" if act.is_other_form() and argument != "--reset" else "shop/web "
    with failing_no_request(act):
        if act.attempt("jaco scale " + words + argument + WAIT):
            act.expect("%d replicas" % count, lambda: count == len(replicas(act.company, "shop/web")) ==
                       len(act.company.get("get replicas shop/web")))


def restart_service(act, service):
    before = act.expect("a replica", lambda: containers(act.company, service))
    if act.attempt("jaco restart " + service + WAIT):
        act.expect("new containers", lambda: containers(act.company, service) - before and
                   not containers(act.company, service) & before)


@step(applies=is_running, has_choice=True)
def restart(act):
    service = act.pick(["shop/web", "shop/db", "shop/files", "shop/front"])
    with failing_no_request(act) if service in ("shop/web", "shop/front") else contextlib.nullcontext():
        restart_service(act, service)


@step(applies=is_running)
def restart_behind_nginx(act):
    """The payments reach the web service through nginx, and not directly from the ingress."""
    with failing_no_request(act, life_shop.SHOP):
        restart_service(act, "shop/web")


@step(applies=is_running, weight=0.5)
def stop(act):
    if act.attempt("jaco stop shop" + WAIT):
        act.expect("the end of all containers except standbys and the WAL archiver", lambda: all(
            "-standby-run-" in name or "-backup-db-run-" in name
            for server in act.company.connected() for name in server.containers("label=jaco.deployment=shop")))


@step(applies=lambda company: company.stopped, weight=10)
def start(act):
    if act.attempt("jaco start shop" + WAIT):
        act.expect("answers of the shop", act.company.serving)


@step(applies=is_running, has_command=False)
def sleep(act):
    act.expect("the sleep of the docs", lambda: is_asleep(act.company), 150)


@step(applies=is_running, has_command=False)
def wake(act):
    act.expect("the login of the docs", lambda: act.company.clients.is_refused_without_login(life_shop.DOCS))
    act.expect("an answer of the docs", lambda: act.company.clients.fetch(life_shop.DOCS) in
               {release for release, _ in act.company.serving()})


def reports(company):
    return company.clients.fetch(life_shop.SHOP, "/cgi-bin/list?beats").count("report|")


@step(applies=is_running)
def run_job(act):
    before = act.expect("the reports", lambda: [reports(act.company)])
    if act.attempt("jaco run shop/report"):
        act.expect("a new report", lambda: reports(act.company) > before[0])


@step(applies=is_running, weight=0.5)
def pause_schedules(act):
    def is_scheduled():
        return any(row["job"] == "shop/report" and row.get("next") for row in act.company.get("job list shop"))
    if act.attempt("jaco job disable shop"):
        act.expect("the end of the schedule", lambda: not is_scheduled())
    act.insist("jaco job enable shop")
    act.expect("the schedule", is_scheduled)


@step(applies=is_running, has_choice=True)
def run_command(act):
    name = act.company.clients.new_name()
    insert = " shop/worker -- psql -qc \"insert into orders values ('%s')\"" % name
    if act.attempt(act.pick(["jaco run", "jaco exec"]) + insert):
        act.expect("the row", lambda: name in act.company.read("db"))


def preview(act, *faults):
    """The branch of a pull request is now checked out, and it has been fixed if it was broken."""
    company = act.company
    name, directory = company.write_release(*faults)
    _, company.checkout = company.write_release()
    return name, act.attempt("jaco apply --preview pr-1" + WAIT, cwd=directory, may_fail=bool(faults))


def has_preview(company):
    return any(row["name"] == "shop-pr-1" for row in company.get("get deployments"))


@step(weight=0.5)
def open_preview(act):
    name, is_applied = preview(act)
    if is_applied:
        act.expect("an answer of the preview", lambda: act.company.clients.fetch("docs-" + life_shop.PREVIEW) == name)


@step(weight=0.5)
def open_crashing_preview(act):
    preview(act, "crashing")


@step(applies=has_preview)
def lock_preview(act):
    """No client visits the preview, so none fails."""
    def ask():
        return act.company.clients.ask(act.company.clients.entries()[0], life_shop.PREVIEW, "/")[0]
    if act.attempt("jaco maintenance shop-pr-1 on"):
        act.expect("the maintenance page", lambda: ask() == 503)
    if act.attempt("jaco password shop-pr-1 ops </etc/debian_version"):
        act.expect("the request for a password", lambda: ask() == 401)
    act.insist("jaco password shop-pr-1 --off", act.finds_nothing)
    act.insist("jaco maintenance shop-pr-1 off", act.finds_nothing)


@step(applies=has_preview, weight=4)
def close_preview(act):
    act.insist("jaco delete shop-pr-1 --volumes --yes --wait", act.finds_nothing)
    act.expect("the end of the preview", lambda: not has_preview(act.company) and not any(
        row["deployment"] == "shop-pr-1" for row in act.company.get("volume list")))


@step(ALONE)
def delete_and_apply(act):
    """Without --volumes the data stays."""
    act.insist("jaco delete shop --yes --wait", act.finds_nothing)
    act.insist("jaco apply" + WAIT, cwd=act.company.checkout)
    deploy(act)     # a rollback needs two


@step(ALONE, weight=0.5)
def git_push(act):
    """A third deployment, which a server builds."""
    company = act.company
    name = "g%d" % next(company.release_numbers)
    directory = life_shop.write_site(company.home + "/site", "site", name, "build: .")
    life_shop.write_files(directory, {"Dockerfile": "FROM %s\nLABEL release=%s\n" % (life_shop.IMAGE, name)})
    git = ["git", "-C", directory, "-c", "user.name=dev", "-c", "user.email=dev@example.com"]
    if not os.path.exists(directory + "/.git"):
        sh(*git, "init", "-qb", "main")
    sh(*git, "add", "-A")
    sh(*git, "commit", "-qm", name)
    act.insist("jaco server git site")
    act.insist("git push %s main" % act.output.split("git remote add jaco ")[1].split()[0], cwd=directory)
    act.expect("the pushed page", lambda: company.clients.fetch("site.test") == name)


@step(ALONE, applies=is_running, weight=0.5)
def share_database(act):
    """From now on the shop declares its database's network.  Another deployment writes through it, and is deleted."""
    company = act.company
    deploy(act, "shared_database")
    name = company.clients.new_name()
    act.insist("jaco net create metrics")
    act.insist("jaco apply" + WAIT, cwd=life_shop.write_accounting(company.home + "/accounting", name))
    act.expect("the row of the other deployment", lambda: name in company.read("db"))
    act.insist("jaco delete accounting --yes --wait", act.finds_nothing)
    act.insist("jaco net remove metrics", lambda: "there is no shared network" in act.output)


@step(ALONE, weight=0.3)
def run_wiki(act):
    """Another deployment saves a page, sleeps with its store while a monitor watches, wakes, and is deleted."""
    company, fetch = act.company, act.company.clients.fetch
    page = company.clients.new_name()
    act.insist("jaco apply" + WAIT, cwd=life_shop.write_wiki(company.home + "/wiki"))
    act.expect("the agent's own domain", lambda: fetch("agent.test") == "agent.test")
    act.insist("jaco exec wiki/store -- sh -c 'echo %s | tee /www/data/up /www/data/page'" % page)
    act.insist("jaco run wiki/sign")
    act.expect("the job's user", lambda: "postgres" in act.output)
    act.expect("the sleep of the wiki and its store",
               lambda: fetch("wiki.test", "/up") == "asleep" and not replicas(company, "wiki/store"), 240)
    act.expect("the saved page", lambda: fetch("wiki.test", "/page") == page)
    act.insist("jaco delete wiki --yes --wait", act.finds_nothing)


@step(weight=0.3)
def add_hook(act):
    """These servers have no chat, so the hook is removed before its failures are a fault."""
    company = act.company
    act.insist("jaco hooks add http://127.0.0.1:9/secret")
    act.expect("the hook", lambda: company.get("hooks list"))
    act.insist("jaco hooks remove 1", act.finds_nothing)
    act.expect("the removal of the hook", lambda: not company.get("hooks list"))


@step(applies=is_running)
def copy_file(act):
    name = act.company.clients.new_name()
    directory = life_shop.write_files("%s/%s" % (act.company.home, name), {name: name})
    if act.attempt("jaco cp %s shop/files:/srv/uploads/" % name, cwd=directory):
        act.expect("the file", lambda: name in act.company.read("uploads"))
    shutil.rmtree(directory)
