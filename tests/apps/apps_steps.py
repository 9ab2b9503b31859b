# SPDX-License-Identifier: Apache-2.0
"""The steps in the life of an application.  Each is taken for all applications at once, and judged by using them."""
import collections
import concurrent.futures
import contextlib
import pathlib
import re
import shlex
import threading
import time
import traceback

from apps_applications import Blog, Git, Notes, Wiki, require
from lab import Refused, wait_for
from lab_firmware import firmware
from lab_world import each
from conditions import advised, find

STEPS = {}      # name: function of the cluster and the applications, in the order of a full run
ONLY = {}       # name: the classes of the applications that take this step
SET_UP = ["begin_on_one_server", "grow_to_three_servers", "install"]       # every run begins with these
RARE_DRILL = 'drill: "0 0 29 2 *"'
START_FIRST = "services: [{name: web, rollout: {order: start-first}}]"
FAULTS = {      # of the reference application: the file, its good text and the bad one
    "missing library": ("notes/wsgi.py", "application = get", "import markdown_it\napplication = get"),
    "errors": ("notes/urls.py", "Note.objects.values_list()", "Note.objects.value_list()"),
    "wrong port": ("Dockerfile", "0.0.0.0:8000", "0.0.0.0:8080"),
    "late crash": ("notes/wsgi.py", "application = get", "import os, threading\n"
                   "threading.Timer(15, os._exit, (3,)).start()\napplication = get"),     # which ends gunicorn
}
LOSS_MARGIN = 2     # the promised loss is an estimate
PASSED, FAILED, NOT_RUN = "passed", "FAILED", "not run"
Result = collections.namedtuple("Result", "verdict reason", defaults=[""])


def for_each(applications, function):
    """A failure ends the life of that application only."""
    def attempt(application):
        try:
            function(application)
        except Exception as e:
            application.failure = str(e) if isinstance(e, (Refused, AssertionError)) else traceback.format_exc()
            application.cluster.say(application.name + " FAILED", application.failure)
    each(attempt, [application for application in applications if not application.failure])


def step_of_cluster(function):
    STEPS[function.__name__] = function
    return function


def step(function):
    STEPS[function.__name__] = lambda cluster, applications: for_each(applications, function)
    return function


def only(*kinds):
    def restrict(function):
        ONLY[function.__name__] = kinds
        return function
    return restrict


def takes_step(kind, name):
    return issubclass(kind, ONLY.get(name, object))


@contextlib.contextmanager
def visitor(application):
    """Reads the front page over and over.  Yields the list of its errors."""
    errors, done = [], threading.Event()

    def visit():
        while not done.wait(0.5):
            try:
                application.front_page()
            except Refused as e:
                errors.append(str(e))
    thread = threading.Thread(target=visit)
    thread.start()
    try:
        yield errors
    finally:
        done.set()
        thread.join()


@contextlib.contextmanager
def no_failed_request(application, occasion):
    with visitor(application) as errors:
        yield
    require(not errors, "%d requests failed during %s: %s" % (len(errors), occasion, errors[:1]))


@contextlib.contextmanager
def no_failed_upload(application):
    with author(application, has_pictures=True) as (errors, _):
        yield
    require(not errors, "%d uploads failed: %s" % (len(errors), errors[:1]))


def without_downtime(application, command):
    """Only the visitors of the reference application expect that."""
    is_judged = isinstance(application, Notes)
    with no_failed_request(application, "jaco " + command) if is_judged else contextlib.nullcontext():
        application.jaco(command)


def apply_upgrade(application):
    application.prepare_upgrade()
    application.deploy()
    application.shows(application.versions[-1])
    application.use()


def deploy_first_release(application):
    application.deploy()
    wait_for("the front page over HTTPS", application.front_page)
    application.set_up()
    application.shows(application.versions[0])
    application.use()


def wait_for_standbys(application):
    """Returns the promise for each piece of its data."""
    def find():
        rows = application.cluster.get("status " + application.name).get("standbys", ())
        states = {row["service"]: row["state"] for row in rows}
        require(len(states) >= len(application.data) and set(states.values()) == {"current", "synchronous"}, str(rows))
        return application.cluster.get("status --protection " + application.name)
    return wait_for("the standbys of " + application.name, find, 180)


@step
@only(Notes)
def begin_on_one_server(application):
    deploy_first_release(application)


@step
@only(Notes)
def grow_to_three_servers(application):
    """The data gets its standbys without another apply."""
    with no_failed_request(application, "the growth"):
        application.cluster.grow()
        wait_for_standbys(application)
    application.use()


@step_of_cluster
@only(Blog, Wiki, Git)
def install(cluster, applications):
    cluster.grow()
    for_each(applications, deploy_first_release)


@step
def roll_back(application):
    """A release that changes a setting, and the way back."""
    application.edit("First title", "Second title")
    without_downtime(application, "apply --wait")
    application.shows("Second title")
    application.add_entry()
    without_downtime(application, "rollback --wait " + application.name)
    application.edit("Second title", "First title")
    application.shows("First title")
    application.use()


@step
def scale(application):
    service = "%s/%s" % (application.name, application.web)
    try:
        without_downtime(application, "scale --wait %s 3" % service)
    except Refused as refusal:      # a second Gitea exits, because the first one has locked its queue
        require(isinstance(application, Git) and "Error: container_exited" in str(refusal), str(refusal))
    for _ in range(10):
        application.check()
    application.use()
    without_downtime(application, "scale --wait --reset " + service)
    application.use()


@step
def back_up_and_restore(application):
    application.jaco("backup run " + application.name)
    saved = list(application.entries)
    application.add_entry()
    application.jaco("backup restore --wait --yes " + application.name)
    application.jaco("loss dismiss " + application.name)
    application.entries = saved
    application.use()


def list_starts(application):
    """The running replicas of the application and the times of their starts, according to the engines."""
    command = ("docker ps -q | xargs -r docker inspect -f "
               """'{{index .Config.Labels "jaco.replica_id"}} {{.State.StartedAt}}' || true""")     # a job may end
    return {row for server in application.cluster.servers for row in server.run(command).splitlines()
            if re.match(application.name + r"-[a-z]+-\d+ ", row)}


@step
def night_of_backups(application):
    """Every backup and every drill, while users read and write."""
    application.edit("drill: off", RARE_DRILL, "jaco.yaml")
    starts = list_starts(application)
    with visitor(application) as errors, diarist(application, errors.append) as written:
        application.jaco("apply --wait")
        application.jaco("backup run " + application.name)
        drilled = application.jaco("backup drill " + application.name)
    application.cluster.say("%s: %d entries written, %d requests failed" % (
        application.name, len(written), len(errors)))
    require(written and not errors, "%d requests failed: %s" % (len(errors), errors[:1]))
    restarted = starts - list_starts(application)
    require(starts and not restarted, "these containers were stopped: %s" % restarted)
    require(isinstance(application, Git) or "check passed" in drilled, "no drill started the database")
    application.edit(RARE_DRILL, "drill: off", "jaco.yaml")
    application.jaco("apply --wait")
    application.use()


@step
@only(Blog, Wiki, Git)
def undo_upgrade(application):
    """Nobody starts a backup.  The new version converts the data, and one command brings back the old one with it."""
    application.use()
    saved = list(application.entries)
    apply_upgrade(application)
    application.jaco("rollback --with-data --yes --wait " + application.name)
    application.jaco("loss dismiss " + application.name)
    application.edit(application.images[1], application.images[0])
    application.entries = saved
    application.shows(application.versions[0])
    application.use()


@step
def upgrade(application):
    apply_upgrade(application)


@step
def roll_back_upgrade(application):
    """JACO may return to the newer release, if a visitor shows that the old one fails.  The application must work."""
    with visitor(application), contextlib.suppress(Refused):
        application.jaco("rollback --wait " + application.name)
    wait_for("the entries", application.check, 120)
    application.add_entry()
    apply_upgrade(application)


@step
@only(Wiki)
def slow_upgrade(application):
    """The migration of the wiki takes three minutes.  Directly after install, it starts from the old release."""
    application.edit("DB_NAME:", "MW_MIGRATION_SECONDS: 180\n      DB_NAME:")
    apply_upgrade(application)
    application.edit("MW_MIGRATION_SECONDS: 180", "MW_MIGRATION_SECONDS: 0")
    apply_upgrade(application)


@step
@only(Notes)
def release_from_second_laptop(application):
    """After upgrade, the migration only adds a column, so the old release can serve meanwhile."""
    application.cluster.invite(application.cluster.teammate, "teammate")
    application.prepare_upgrade()
    with no_failed_request(application, "the release"):
        application.deploy(application.cluster.teammate)
    application.shows(application.versions[-1])
    application.use()


@step
@only(Notes)
def cut_power(application):
    """Of the servers with the database and the uploads, one at a time.  Each returns after the takeover."""
    cluster, servers = application.cluster, application.cluster.servers
    for server in {server for service in application.data for server in cluster.servers_of("notes/" + service)}:
        promises = wait_for_standbys(application)
        time.sleep(max(row.get("loss_ms", 0) for row in promises if "standby" in row) / 1000 * LOSS_MARGIN)
        cluster.use(cluster.without(server))
        application.add_entry()
        application.pictures.remove(application.entries[-1])    # only this upload is recent enough to be lost
        server.power_cut()
        cluster.say("power cut of " + server.name)
        wait_for("the entries after the takeover", application.check, 180)
        cluster.say("the notes are back")
        application.use()
        server.power_on()
        cluster.dismiss_losses()
        cluster.wait_until_well()
        wait_for_standbys(application)
        cluster.use([server])
        application.use()
        cluster.use(servers)


@step
@only(Notes)
def fill_disk(application):
    """A log that nobody rotates grows until the alarm.  The printed commands find it and free its space."""
    def grow_log(percent):
        size, free = map(int, server.run("df -B1 --output=size,avail /var/lib/docker").split()[-2:])
        cluster.shell("jaco exec notes/web -- sh -c 'touch /tmp/debug.log; fallocate -o $(stat -c %%s /tmp/debug.log) "
                      "-l %d /tmp/debug.log'" % max(free - size * (100 - percent) // 100, 1))

    cluster = application.cluster
    server, = cluster.servers_of("notes/web")
    cluster.wait_until_well()
    with no_failed_request(application, "the growth of the log and its removal"):
        for percent in range(86, 100):
            grow_log(percent)
            time.sleep(20)
            alarm = find(cluster.get("status"), "disk_full")
            if alarm:
                break
        require(alarm and 90 <= percent <= 95, "%s at %d %%" % ("an alarm" if alarm else "no alarm", percent))
        cluster.jaco("status")
        view = shlex.join(advised(alarm, "jaco node disk")[1:])
        cluster.jaco(view)
        largest = max(cluster.get(view)["parts"], key=lambda row: row["size_bytes"])
        cluster.jaco(shlex.join(advised(largest, "jaco")[1:]))
        cluster.wait_until_well()
    application.use()


def start_first(application):
    """The line that the plan suggests.  The second release renames a column, so it comes before."""
    if len(application.versions) == 1:
        apply_upgrade(application)
    if START_FIRST not in pathlib.Path(application.directory, "jaco.yaml").read_text():
        application.edit("First title", "Other title")
        require(START_FIRST in application.jaco("apply --dry-run"), "the plan does not suggest start-first")
        application.edit("Other title", "First title")
        application.edit("protect:", START_FIRST + "\nprotect:", "jaco.yaml")
        application.jaco("apply --wait")


def release_under_uploads(application, is_migration=True):
    application.prepare_upgrade(is_migration)
    with no_failed_request(application, "a good release"), no_failed_upload(application):
        application.deploy()
    application.shows(application.versions[-1])


def release_fault(application, name):
    """What the apply says.  Its files are correct again afterwards."""
    path, good, bad = FAULTS[name]
    application.edit(good, bad, path)
    try:
        return application.deploy()
    except Refused as refusal:
        return str(refusal)
    finally:
        application.edit(bad, good, path)


def take_back_fault(application, name):
    """Its migration has nothing to do, so nobody has to act."""
    def is_taken_back():
        return (application.cluster.get("get deployment notes")["revision"] == revision + 2
                and all(row["state"] != "in_progress" for row in application.cluster.get("get rollouts notes")))
    revision = application.cluster.get("get deployment notes")["revision"]
    with contextlib.ExitStack() as stack:
        if name in ("missing library", "wrong port"):       # such a container never gets a request
            clients = no_failed_request(application, "the release with a " + name), no_failed_upload(application)
        else:
            clients = visitor(application), author(application, has_pictures=True)
        for client in clients:
            stack.enter_context(client)
        application.cluster.say("a release with a fault: " + name, release_fault(application, name))
        wait_for("the automatic rollback", is_taken_back, 180)
    application.use()


def pause_migrated_release(application):
    """The old release keeps serving.  Returns the commands that the apply suggests."""
    application.prepare_upgrade(constraint=" unique")       # a plain column would not block the rollback
    with no_failed_request(application, "the migrated release"):
        said = release_fault(application, "missing library")
    require("table notes_note" in said, "the change is not named: " + said)
    return re.findall("`jaco (rollback [^`]*)`", said.rpartition("Error: ")[2])


@step
@only(Notes)
def take_back_bad_releases(application):
    """With start-first and standbys.  In the end, the printed command undoes a migration."""
    start_first(application)
    release_under_uploads(application)
    take_back_fault(application, "missing library")
    wait_for_standbys(application)
    plain, roll_back = pause_migrated_release(application)
    require(roll_back == plain + " --with-data", "the plain rollback does not come first")
    require("notes/db returns to" in application.jaco(roll_back + " --wait --yes"), "the database did not return")
    application.cluster.dismiss_losses()
    application.shows(application.versions[-2])
    application.use()
    application.deploy()
    application.shows(application.versions[-1])


def cut_power_between_releases(application):
    """While both run on the server of the uploads."""
    cluster, servers = application.cluster, application.cluster.servers
    promises = wait_for_standbys(application)
    time.sleep(max(row.get("loss_ms", 0) for row in promises if "standby" in row) / 1000 * LOSS_MARGIN)
    server, = cluster.servers_of("notes/web")
    cluster.use(cluster.without(server))
    application.prepare_upgrade()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(application.deploy)     # which may lose its server
        wait_for("both releases", lambda: server.run("docker ps --format {{.Names}}").count("notes-web") == 2, 120)
        server.power_cut()
        cluster.say("power cut of " + server.name)
        wait_for("the entries after the takeover", application.check, 180)
        cluster.say("the notes are back")
    wait_for("the new release", lambda: application.versions[-1] in application.front_page(), 180)
    server.power_on()
    cluster.dismiss_losses()
    cluster.wait_until_well()
    cluster.use(servers)


@step
@only(Notes)
def release_twenty_times(application):
    """Five are bad in different ways, and one meets a power cut.  Only the migrated one needs a person."""
    start_first(application)
    events = {2: "missing library", 5: "errors", 8: "wrong port", 11: "late crash"}
    for number in range(20):
        if number in events:
            take_back_fault(application, events[number])
        elif number == 14:
            cut_power_between_releases(application)
        elif number == 17:
            pause_migrated_release(application)
        else:
            release_under_uploads(application, is_migration=number % 2 == 0)
        application.check()
    wait_for_standbys(application)
    application.use()


def use_after_loss(application, had_queue):
    """Redis or the worker may still be starting on another server."""
    if isinstance(application, Notes) and had_queue:
        wait_for("the notes", application.check)
    application.use()


@step_of_cluster
def reboot_each_server(cluster, applications):
    """Only the visitors of the notes expect no outage."""
    notes = [application for application in applications if isinstance(application, Notes)]
    servers, errors = cluster.servers, []
    for server in servers:
        cluster.say("reboot of " + server.name)
        cluster.use(cluster.without(server))
        with contextlib.ExitStack() as stack:
            errors += [stack.enter_context(visitor(application)) for application in notes]
            server.reboot()
            cluster.wait_until_well()
        cluster.use(servers)
        for_each(applications, lambda application: application.use())
    for_each(notes, lambda _: require(not any(errors), "%d requests failed" % sum(map(len, errors))))


@contextlib.contextmanager
def author(application, has_pictures=False):
    """Writes notes over and over.  Yields the list of its errors, and that of the times of its successes."""
    errors, times, done, browser = [], [], threading.Event(), application.log_in()

    def post(entry):
        if has_pictures:
            application.pictures.add(entry)
        application.post(browser, entry, has_pictures and {"picture": application.draw(entry)})

    def write():
        while not done.wait(1 if has_pictures else 0.2):
            try:
                application.add_entry(post)
                times.append(time.monotonic())
            except Refused as e:
                errors.append(str(e))
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield errors, times
    finally:
        done.set()
        thread.join()


def unused_volumes(cluster):
    return {(row["node"], row["volume"]) for row in cluster.get("volume list")
            if not {"used_by", "data_of", "standby_of"} & set(row)}


def take_servers_down(cluster, applications, command):
    @contextlib.contextmanager
    def outage(server):
        cluster.use(cluster.without(server))
        begin = time.monotonic()
        yield
        middles[server] = (begin + time.monotonic()) / 2
        cluster.use(servers)

    def describe(begin, end):
        """Redis has no second copy, and the command has said so."""
        is_queue = any(begin <= middles[server] <= end for server in cluster.servers_of("notes/redis"))
        return "%.1f s%s" % (end - begin, " (the server of Redis)" if is_queue else "")

    middles = {}
    servers, notes = cluster.servers, [application for application in applications if isinstance(application, Notes)]
    unused = unused_volumes(cluster)
    with contextlib.ExitStack() as stack:
        clients = [(stack.enter_context(visitor(one)), *stack.enter_context(author(one))) for one in notes]
        with firmware(servers, outage) as rebooted:
            cluster.jaco(command)
    require(len(rebooted) == len(servers), "%d servers rebooted" % len(rebooted))
    for application, (reads, writes, times) in zip(notes, clients):
        cluster.say("%d notes; %d failed; pauses: %s" % (len(times), len(writes), ", ".join(
            describe(a, b) for a, b in zip(times, times[1:]) if b - a > 1.5)), "".join(writes[:3]))
        for_each([application], lambda _: require(not reads, "%d reads failed: %s" % (len(reads), reads[:1])))
    cluster.wait_until_well()
    for_each(applications, lambda application: application.use())
    require(unused_volumes(cluster) <= unused, "a volume is left over")


@step_of_cluster
def reboot_with_one_command(cluster, applications):
    take_servers_down(cluster, applications, "server reboot")


@step_of_cluster
def update_servers(cluster, applications):
    each(lambda server: server.offer_updates("engine", "kernel"), cluster.servers)
    take_servers_down(cluster, applications, "server update")


@contextlib.contextmanager
def diarist(application, on_error=lambda text: None):
    """Adds entries over and over.  Yields the times at which each was acknowledged."""
    times, done = {}, threading.Event()

    def write():
        while not done.wait(0.5):
            try:
                application.add_entry()
                times[application.entries[-1]] = time.monotonic()
            except (Refused, KeyError, ValueError) as e:
                on_error(str(e))
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield times
    finally:
        done.set()
        thread.join()


def judge_loss(application, times, lost_at, rows):
    """What was promised is in @rows.  The oldest entry that is missing tells how many seconds were lost."""
    found = set.intersection(*wait_for("the entries", application.read).values())
    missing = [entry for entry in application.entries if entry not in found]
    loss = lost_at - min((times.get(entry, 0) for entry in missing), default=lost_at)
    moments = sorted(times.values())
    application.cluster.say("%s lost %d entries, of %.1f s; no write for %.0f s; promised: %s" % (
        application.name, len(missing), loss, max(b - a for a, b in zip(moments, moments[1:])),
        ", ".join("%(data)s %(loss)s, %(outage)s" % row for row in rows) or "it has no data there"))
    require(loss <= max((row.get("loss_ms", 0) for row in rows), default=0) / 1000 * LOSS_MARGIN, "too much was lost")
    application.unacknowledged |= set(missing)
    application.entries = [entry for entry in application.entries if entry in found]


def lose_server(cluster, applications, server):
    """For good, and under writes.  The standbys take over without a command."""
    def writes_again(application):
        wait_for("a new entry", lambda: max(times[application].values()) > lost_at + 20, 300)

    cluster.wait_until_well()
    had_queue = any(server in cluster.servers_of("notes/" + service) for service in ("redis", "worker")
                    if any(isinstance(application, Notes) for application in applications))
    cluster.use(cluster.without(server))
    with contextlib.ExitStack() as stack:
        times = {application: stack.enter_context(diarist(application)) for application in applications}
        time.sleep(30)
        rows = {application: [row for row in cluster.get("status --protection " + application.name)
                              if row.get("node") == server.name and "standby" in row] for application in applications}
        cluster.say("power cut of " + server.name)
        server.power_cut()
        lost_at = time.monotonic()
        for_each(applications, writes_again)
    for_each(applications, lambda one: judge_loss(one, times[one], lost_at, rows[one]))
    with contextlib.ExitStack() as stack:
        clients = [(stack.enter_context(visitor(one)), stack.enter_context(diarist(one))) for one in applications]
        cluster.add(cluster.world.rent(1), "replace --yes " + server.name)
    for application, (errors, written) in zip(applications, clients):
        moments = sorted(written.values())
        cluster.say("%s during the replacement: %d failed reads; no write for %.1f s" % (
            application.name, len(errors), max((b - a for a, b in zip(moments, moments[1:])), default=0)))
    for_each(applications, lambda application: use_after_loss(application, had_queue))
    cluster.dismiss_losses()
    cluster.wait_until_well()


@step_of_cluster
def lose_data_server(cluster, applications):
    """One server after the other, until each database was lost once."""
    databases = [application.name + "/" + application.data[0] for application in applications]
    while databases and not all(application.failure for application in applications):
        server, = cluster.servers_of(databases[0])
        databases = [database for database in databases if server not in cluster.servers_of(database)]
        lose_server(cluster, applications, server)


@step
@only(Notes)
def lose_all_servers(application):
    """Two minutes after a release with a migration, under writes, and without a backup by hand."""
    def read_variables():
        return cluster.shell("jaco env export notes; jaco exec notes/web -- printenv | grep _KEY= | sort")
    cluster = application.cluster
    variables = read_variables()
    with author(application) as (_, times):
        before = len(application.entries) - len(times)
        application.prepare_upgrade()
        application.deploy()
        time.sleep(120)
        each(lambda server: server.power_cut(), cluster.servers)
        lost_at = time.monotonic()
    servers = cluster.world.rent(3)
    said = cluster.jaco("restore --recovery ~/.config/jaco/*.recovery --package dist "
                        + " ".join(server.target for server in servers))
    cluster.jaco("context use " + re.search(r"jaco --context (\S+) status", said)[1])
    cluster.use(servers)
    application.shows(application.versions[-1])
    require(read_variables() == variables, "the variables have changed: " + cluster.jaco("env list notes"))
    application.pictures.clear()        # files are saved once an hour
    cluster.dismiss_losses()
    found = application.read()["notes"]
    missing = [moment for entry, moment in zip(application.entries[before:], times) if entry not in found]
    age = lost_at - min(missing, default=lost_at)
    cluster.say("%d of %d notes are missing, of the last %.0f s" % (len(missing), len(times), age))
    require(age <= 65, "the notes of %.0f s are missing" % age)     # a minute, and the time to save it
    application.entries = [entry for entry in application.entries if entry in found]
    application.use()


def play(cluster, name):
    """The Result of this step for each application, by its name."""
    results = {application.name: Result(NOT_RUN if application.failure else "-")
               for application in cluster.applications}
    players = [application for application in cluster.applications
               if not application.failure and takes_step(type(application), name)]
    try:
        if players:
            STEPS[name](cluster, players)
    except (Refused, AssertionError) as e:
        for application in players:
            application.failure = application.failure or str(e)
    for application in players:
        results[application.name] = Result(FAILED, application.failure) if application.failure else Result(PASSED)
    return results
