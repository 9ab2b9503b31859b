# SPDX-License-Identifier: Apache-2.0
"""The example of each task in the manual, read from its page, on one cluster of three servers.

Each test starts from the project's files as the last keep_files() left them, so most survive the failure of others.
test_tutorial_page.py checks that no task is missing here."""
import contextlib
import datetime
import os
import re
import subprocess

import pytest

import tutorial_page
from lab import JACO, TOP, wait_for
from lab_server import save_logs
from lab_world import NETWORK, each
from tasks_admin import DOMAIN, Admin
from tutorial_reader import PATIENCE_S, check_every_server, personalize, save

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

EXAMPLES, TESTED = tutorial_page.read_tasks(TOP), set()
WELCOME = "Welcome to the shop"
OTHER_PROJECT = 'services: {web: {image: "acme/shop:1", volumes: ["data:/data"]}}\nvolumes: {data: {}}\n'


def task(title):
    """Passes the steps of that section to the test, as `example`."""
    TESTED.add(title)
    return pytest.mark.parametrize("example", [EXAMPLES[title]], ids=[""])


@pytest.fixture(scope="module")
def office(request):
    with contextlib.ExitStack() as stack:
        made = Admin(stack)
        yield made
        if request.session.testsfailed:
            print("logs:", save_logs(made.world.servers))


@pytest.fixture
def admin(office):
    assert not office.is_lost, "a task that this one builds on has failed"
    office.reset_files()
    office.warnings = []
    yield office
    assert not office.warnings      # only now, so that a warning does not block the tasks that build on this one


@contextlib.contextmanager
def foundation(admin):
    """All later tests need what this block does."""
    admin.is_lost = True
    yield
    admin.keep_files()
    admin.is_lost = False


def list_states(admin, line):
    return [row["state"] for row in admin.get(line)]


@task("CREATE A CLUSTER OR ADD A SERVER")
def test_a_cluster_is_created(admin, example):
    with foundation(admin):
        admin.follow(example)


@task("REMOVE A SERVER")
def test_a_server_is_removed_and_added_again(admin, example):
    with foundation(admin):
        admin.follow(example)
        assert len(admin.get("get nodes")) == 2
        admin.do("jaco server add " + admin.servers["n3"].target)
        assert list_states(admin, "get nodes") == ["ready"] * 3


@task("DEPLOY AN APPLICATION")
def test_the_shop_is_deployed(admin, example):
    with foundation(admin):
        admin.follow(example)
        admin.wait_for_page("/", WELCOME)


@task("ROUTE A DOMAIN, WITH HTTPS")
def test_every_server_serves_https(admin, example):
    admin.follow(example)
    check_every_server(admin.servers.values(), admin.desk, "https://shop.example.com/", WELCOME)


@task("RUN BEHIND CLOUDFLARE OR ANOTHER CDN")
def test_a_cdn_passes_client_addresses_and_renewals(admin, example):
    def read_certificate():
        return admin.desk.run("curl -sSo/dev/null -w '%%{certs}' --connect-to ::%s: https://%s/"
                              % (admin.servers["n1"].address, DOMAIN))
    try:
        assert admin.follow(example)[-1].splitlines() == example[-1].lines
        old = read_certificate()
        admin.do("jaco cert renew " + DOMAIN)
        wait_for("a new certificate", lambda: read_certificate() != old)
        assert "GET /.well-known/acme-challenge/" in admin.world.read("cdn.log")
        assert admin.desk.run("curl -sSf https://%s/" % DOMAIN).strip() == WELCOME
    finally:
        admin.point(DOMAIN)


@task("SEE THE CLIENT'S IP ADDRESS")
def test_a_client_cannot_forge_its_address(admin, example):
    assert admin.follow(example) == example[0].lines
    assert admin.do("curl -H 'X-Forwarded-For: 192.0.2.1' https://shop.example.com/whoami") \
        == "X-Forwarded-For: 203.0.113.101"


@task("REDIRECT WWW OR AN OLD DOMAIN")
def test_a_domain_is_redirected(admin, example):
    admin.point("www.example.com")
    assert "308 https" in admin.follow(example)[-1]


@task("REQUIRE A PASSWORD OR SINGLE SIGN-ON")
def test_a_route_needs_a_password(admin, example):
    try:
        admin.follow(example)
    finally:
        admin.do("jaco password shop --off")
    admin.wait_for_page("/", WELCOME)


@task("KEEP DEAD SERVERS OUT OF DNS")
def test_a_name_is_delegated(admin, example):
    admin.follow(example)
    assert set(admin.do("dig +short edge.example.com").split()) == {"203.0.113.%d" % host for host in (10, 11, 12)}


@task("GET A WILDCARD CERTIFICATE")
def test_a_wildcard_gets_a_certificate(admin, example):
    try:
        admin.follow(example)
        check_every_server(admin.servers.values(), admin.desk, "https://any.shop.example.com/", WELCOME)
    finally:
        admin.do("jaco cluster domain --off --yes")     # later tasks would leave its records stale


@task("BUILD IMAGES OR USE A PRIVATE REGISTRY")
def test_an_image_is_built(admin, example):
    admin.write("Dockerfile", "FROM acme/shop:1\nENV VERSION=0\n")
    admin.follow(example)
    admin.wait_for_page("/version", "0")


@task("SET VARIABLES AND SECRETS")
def test_a_secret_is_changed(admin, example):
    admin.follow(example)
    assert admin.do("jaco exec shop/web -- sh -c 'cat /run/secrets/api_key; echo'") == "second-key"
    assert "env set" in admin.do("jaco env list shop")
    admin.do("jaco env unset shop PLAN")


@task("RELEASE A NEW VERSION WITHOUT DOWNTIME")
def test_a_version_is_released(admin, example):
    admin.follow(example)
    admin.wait_for_page("/version", "2")


@task("ROLL BACK A RELEASE")
def test_a_release_is_rolled_back(admin, example):
    admin.follow(example)
    admin.wait_for_page("/version", "1")


@task("RUN A SCHEDULED JOB (CRON)")
def test_a_job_runs(admin, example):
    admin.follow(example)


@task("OPEN A SHELL OR RUN A ONE-OFF COMMAND")
def test_commands_run_in_containers(admin, example):
    admin.follow(example)


@task("SCALE, STOP OR DELETE AN APPLICATION")
def test_the_shop_is_scaled_stopped_and_started(admin, example):
    admin.follow(example)
    assert list_states(admin, "get replicas shop/web") == ["running"]


@task("CREATE A STAGING COPY")
def test_a_staging_copy_runs(admin, example):
    admin.follow(example)
    assert list_states(admin, "get replicas shop-staging") == ["running"] * 2
    admin.do("jaco delete shop-staging --volumes --yes")


@task("PREVIEW A PULL REQUEST")
def test_a_preview_is_deployed_and_deleted(admin, example):
    assert "shop-pr-42.preview.example.com" in admin.follow(example)[0]


@task("IMPORT A RUNNING DOCKER COMPOSE PROJECT")
def test_a_compose_project_is_imported_with_its_data(admin, example):
    server = admin.servers["n1"]
    server.run("mkdir -p /srv/blog")
    save(server, "/srv/blog/docker-compose.yml", OTHER_PROJECT)
    server.run("cd /srv/blog; docker-compose up -d && docker-compose exec -T web sh -c 'echo first >/data/post'")
    admin.follow(example)
    assert admin.do("jaco exec blog/web -- cat /data/post") == "first"
    admin.do("jaco delete blog --yes")


@task("CONNECT TWO DEPLOYMENTS")
def test_two_deployments_reach_each_other(admin, example):
    admin.write("../wiki/compose.yaml", 'services: {web: {image: "acme/shop:1", expose: [8080]}}\n')
    admin.write("../wiki/jaco.yaml", "deployment: wiki\n")
    admin.follow(example)
    assert admin.do("jaco exec wiki/web -- wget -qO- http://web.shop:8080/") == WELCOME
    admin.do("jaco delete wiki --yes")


@task("RUN DATABASE MIGRATIONS")
def test_a_migration_runs_before_the_release(admin, example):
    """Version 3 exits if the table is missing."""
    with foundation(admin):
        admin.follow(example)
        admin.wait_for_page("/version", "3")
        admin.query("insert into orders values ('book')")
    assert "does not exist" not in admin.do("jaco logs shop/web --since 10m")


@task("MOUNT VOLUMES AND CONFIGURATION FILES")
def test_a_volume_and_a_file_are_mounted(admin, example):
    with foundation(admin):
        admin.write("shop.conf", "currency EUR\n")
        admin.follow(example)
        admin.do("jaco exec shop/web -- cp /etc/shop.conf /srv/uploads/photo")


def check_upload(admin):
    assert admin.do("jaco exec shop/web -- cat /srv/uploads/photo") == "currency EUR"


@task("MOVE DATA TO ANOTHER SERVER")
def test_a_volume_moves(admin, example):
    target = min(set(admin.servers) - {admin.find_node("shop/web"), admin.find_node("shop/db")})
    admin.follow(example, {"n3": target})
    assert admin.find_node("shop/web") == target
    check_upload(admin)


@task("PROTECT ALL DATA")
def test_all_data_is_protected(admin, example):
    with foundation(admin):
        assert "dump and log" in admin.follow(example)[-1]
        admin.do("jaco backup setup --no-protect-all")      # shop now has protect: true


@task("BACK UP A DATABASE OR A VOLUME")
def test_backups_are_made_and_drilled(admin, example):
    admin.follow(example)


@task("RESTORE A DATABASE TO ANY MINUTE")
def test_deleted_rows_are_restored(admin, example):
    """No dump has the second row.  A stop saves the log at once, which spares the wait of a minute."""
    wait_for("a span of the log", lambda: "to any time from" in admin.desk.run("jaco backup list shop/db 2>&1"))
    admin.query("insert into orders values ('lamp')")
    before = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%d %H:%M:%S.%f")[:-3] + " UTC"
    admin.query("delete from orders")
    admin.do("jaco restart shop/db")
    rows = admin.follow(example, {"2026-12-20 14:02": before})[-1]
    assert "book" in rows and "lamp" in rows
    admin.do("jaco delete shop-before --volumes --yes")


@task("RESTORE A BACKUP")
def test_the_last_dump_is_restored(admin, example):
    """Later writes can be restored only after its base backup has ended."""
    admin.follow(example)
    assert admin.query("select * from orders") == "book"
    wait_for("a second recovery window",
             lambda: admin.desk.run("jaco backup list shop/db 2>&1").count("to any time from") > 1, PATIENCE_S)


@task("RESTORE ONE FILE")
def test_a_deleted_upload_is_restored(admin, example):
    admin.do("jaco exec shop/web -- cp /etc/shop.conf /srv/uploads/logo.png")
    admin.do("jaco backup run shop/uploads")
    admin.do("jaco exec shop/web -- rm /srv/uploads/logo.png")
    admin.follow(example)
    assert admin.do("jaco exec shop/web -- cat /srv/uploads/logo.png") == "currency EUR"


@task("GIVE A LAPTOP OR A TEAMMATE ACCESS")
def test_a_teammate_uses_a_token(admin, example):
    line = re.search(r"jaco (context import .*)", admin.follow(example)[0])[1]
    laptop = admin.world.laptop
    laptop.must(*line.split())
    wait_for("the token", lambda: subprocess.run(laptop.enter(JACO, "get", "deployment", "shop"), check=True,
                                                 capture_output=True))


@task("GET ALERTS IN A CHAT")
def test_a_chat_gets_alerts(admin, example):
    admin.follow(example)


@task("USE THE DASHBOARD")
def test_the_dashboard_is_published(admin, example):
    admin.point("jaco.example.com")
    admin.follow(example)
    wait_for("its page", lambda: admin.desk.run(personalize("curl -sSf https://jaco.example.com/")))
    admin.do("jaco dashboard unpublish")


@task("READ LOGS")
def test_logs_are_shown(admin, example):
    admin.follow(example)


@task("EXPORT METRICS AND LOGS")
def test_metrics_are_served(admin, example):
    admin.follow(example)


@task("FAIL OVER TO A STANDBY")
def test_a_standby_is_promoted(admin, example):
    old = admin.find_node("shop/db")
    admin.follow(example)
    assert admin.find_node("shop/db") != old and admin.query("select * from orders") == "book"


@task("REBOOT SERVERS AND INSTALL SYSTEM UPDATES")
def test_a_reboot_names_the_services_that_pause(admin, example):
    admin.follow(example)


@task("FIND OUT WHAT IS WRONG")
def test_nothing_is_wrong(admin, example):
    admin.follow(example)


def check_shop(admin):
    admin.point(DOMAIN)
    admin.wait_for_page("/version", "3")
    assert admin.query("select * from orders") == "book"
    check_upload(admin)


@task("MOVE TO A BIGGER DISK")
def test_a_server_with_the_database_or_its_standby_is_exchanged(admin, example):
    """Later tasks need n1."""
    def wait_for_standby():
        admin.follow(EXAMPLES["FAIL OVER TO A STANDBY"][:1])
        admin.wait_until_well()
    wait_for_standby()
    old = admin.find_node("shop/db")
    if old == "n1":
        old = next(row["node"] for row in admin.get("volume list shop") if row.get("standby_of") == "db")
    with foundation(admin):
        admin.rent("n5", 25)
        assert "jaco_shop_" in admin.follow(example, {"n2": old})[0]
        admin.destroy(old)
        assert list_states(admin, "get nodes") == ["ready"] * 3
        admin.point(DOMAIN)
        wait_for_standby()
    check_shop(admin)


@task("REPLACE A DEAD SERVER")
def test_the_server_of_the_database_is_replaced(admin, example):
    admin.follow(EXAMPLES["FAIL OVER TO A STANDBY"][:1])        # waits until the standby is synchronous
    victim = admin.find_node("shop/db")
    admin.destroy(victim)
    admin.rent(victim, 20)
    wait_for("the lost node", lambda: "unreachable" in list_states(admin, "get nodes"))
    assert "shop.example.com" in admin.follow(example, {"n2": victim})[0]      # among the records to change
    assert list_states(admin, "get nodes") == ["ready"] * 3
    admin.do("jaco loss dismiss shop")      # the uploads may have been on that server too
    admin.wait_until_well()
    check_shop(admin)


@task("CHANGE THE ADDRESSES OF SERVERS")
def test_all_servers_return_with_new_addresses(admin, example):
    def return_with_new_address(server):
        old, server.address = server.address, NETWORK + "4" + server.name[1]
        server.power_on()
        server.run("sed -i 's/%s:/%s:/' /etc/jaco/jacod.yaml; systemctl restart jaco-raftd" % (old, server.address))
    hosts, = example
    for server in admin.servers.values():
        server.power_cut()
    each(return_with_new_address, list(admin.servers.values()))
    lines = [line if line.split()[1] in admin.servers else "203.0.113.45 n5" for line in hosts.lines]
    admin.servers["n1"].run("echo '%s' >>%s" % (personalize("\n".join(lines)), hosts.subject))
    for server in admin.servers.values():
        wait_for("three ready nodes", lambda: [row["state"] for row in server.get("get nodes")] == ["ready"] * 3,
                 PATIENCE_S)


@task("RECOVER FROM A LOST MAJORITY")
def test_one_server_continues_alone(admin, example):
    for name in set(admin.servers) - {"n1"}:
        admin.destroy(name)
    # Without a terminal, the command changes nothing.  It asks for --yes once the node has noticed the loss.
    wait_for("the lost majority", lambda: "--yes" in admin.servers["n1"].run("jaco cluster recover 2>&1 || true"))
    admin.follow(example)
    wait_for("a change", lambda: admin.servers["n1"].run("jaco node label n1 alone=yes"))


@task("RESTORE A WHOLE CLUSTER")
def test_a_lost_cluster_is_restored(admin, example):
    for name in list(admin.servers):
        admin.destroy(name)
    admin.rent("n4", 30)
    admin.follow(example)
    check_shop(admin)
