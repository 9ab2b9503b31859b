# SPDX-License-Identifier: Apache-2.0
"""Planned reboots, which must cost the customers next to nothing."""
import time

from lab_firmware import firmware
from life_clients import is_good, summarize
from life_company import each
from life_judge import must_hold
from life_step import ALONE, Violation, is_running, step
from life_steps_standby import ready_standbys


def stateless_places(company):
    return {row["id"]: row["node"] for row in company.get("get replicas") if row["service"] in ("web", "front")}


def unused_volumes(company):
    return {(row["node"], row["volume"]) for row in company.get("volume list")
            if not {"used_by", "data_of", "standby_of"} & set(row)}


def report_cost(company, outcomes):
    ends = sorted(a.end for a in outcomes if a.kind == "db" and is_good(a))
    pauses = ["%.1f s" % (b - a) for a, b in zip(ends, ends[1:]) if b - a > 1.5]
    company.say("  %d requests; failed: %s; orders paused for: %s" % (
        len(outcomes), summarize([a for a in outcomes if not is_good(a)]) or "none", ", ".join(pauses) or "never"))


@step(ALONE, applies=is_running, weight=0.5)
def reboot_servers(act):
    """Each server reboots once, also if the command is killed and run again.  The blog has no data, so it stays up."""
    company, start = act.company, time.monotonic()
    places, unused, standbys = stateless_places(company), unused_volumes(company), ready_standbys(company)
    has_room = len(company.uncordoned()) == len(company.connected()) > 2
    with firmware(act.company.connected(), act.planned_outage) as rebooted:
        act.insist("jaco server reboot --run 'touch /run/reboot-required' --if-needed")
    outcomes = company.clients.outcomes(start)
    report_cost(company, outcomes)
    if sorted(server.name for server in rebooted) != sorted(server.name for server in company.connected()):
        raise Violation(5, "these servers rebooted: %s" % [server.name for server in rebooted])
    failed = [a for a in outcomes if a.kind == "blog" and not is_good(a)]
    if has_room and failed:
        raise Violation(7, "the reboot failed requests: " + summarize(failed))
    if has_room:
        act.expect("the replicas in their places", lambda: stateless_places(company) == places)
    act.expect("the standbys on the same two nodes", lambda: all(
        {row["primary"], row["node"]} == {ready_standbys(company)[name][end] for end in ("primary", "node")}
        for name, row in standbys.items()), 120)
    act.expect("no new unused volume", lambda: unused_volumes(company) <= unused)


def engine_of(server):
    return server.run("systemctl show -P InvocationID docker")


@step(ALONE, applies=is_running, weight=0.5, has_choice=True)
def update_servers(act):
    """The server of the database gets a new engine, and one server a new kernel.  All have edited a configuration file
    that the update changes too."""
    company, servers = act.company, act.company.connected()
    with_engine, with_kernel = company.server_of("shop/db"), act.server()
    each(lambda server: server.offer_updates(*["engine"] * (server is with_engine),
                                             *["kernel"] * (server is with_kernel)), servers)
    engines, start = {server: engine_of(server) for server in servers}, time.monotonic()
    has_room = len(company.uncordoned()) == len(servers) > 2
    act.hit(with_engine)
    with firmware(servers, act.planned_outage) as rebooted:
        act.insist("jaco server update")
    outcomes = company.clients.outcomes(start)
    report_cost(company, outcomes)
    restarted = {server for server in servers if engine_of(server) != engines[server]}
    if rebooted != [with_kernel] or restarted != {with_engine, with_kernel}:
        raise Violation(5, "rebooted: %s; new engines: %s" % ([s.name for s in rebooted], [s.name for s in restarted]))
    for server in servers:
        left = server.run("dpkg --audit; apt-get -s dist-upgrade | grep ^Inst; grep -vx mine /etc/settings.conf; true")
        if left:
            raise Violation(5, "after the update, %s has: %s" % (server.name, left))
    failed = [a for a in outcomes if a.kind == "blog" and not is_good(a)]
    if has_room and failed:
        raise Violation(7, "the update failed requests: " + summarize(failed))


@step(ALONE, applies=lambda company: is_running(company) and len(company.uncordoned()) > 2, weight=0.5)
def stop_jaco_on_primary(act):
    """A restart moves nothing.  A stop hands over, and the node is no fault while it is down."""
    company, server = act.company, act.company.server_of("shop/db")
    has_standby, places = company.get("status shop").get("standbys"), stateless_places(company)
    act.hit(server)
    server.run("systemctl restart jaco.target")
    server.wait_for_jaco()
    act.expect("the same places",
               lambda: stateless_places(company) == places and company.server_of("shop/db") is server)
    standby = has_standby and must_hold(2, "a synchronous standby", lambda: ready_standbys(company)["shop/db"], 120)
    act.insist("jaco node handover --dry-run", on=server)
    if not standby and "shop/db will be down" not in act.output:
        raise Violation(5, "the database is not named: " + act.output)
    start = time.monotonic()
    with act.planned_outage(server):
        server.run("systemctl stop jaco.target")
        must_hold(2, "a planned absence", lambda: any(
            row["key"] == "absence of " + server.name for row in company.connected()[0].ask("status")[1]["conditions"]))
        if standby:
            act.expect("the handover", lambda: company.server_of("shop/db").name == standby["node"])
        report_cost(company, company.clients.outcomes(start))
        server.run("systemctl start jaco.target")
    act.expect("the replicas in their places", lambda: stateless_places(company) == places, 120)


@step(ALONE, weight=0.5, has_command=False)
def reboot_all_at_once(act):
    """As unattended upgrades do it.  The servers take turns, so the blog stays up."""
    company, servers, start = act.company, act.company.connected(), time.monotonic()
    has_room = len(company.uncordoned()) == len(servers) > 2
    with firmware(servers, act.planned_outage) as rebooted:
        for server in servers:
            server.run("systemd-run --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot")
        must_hold(5, "the reboot of all servers", lambda: len(rebooted) == len(servers), 500)
    outcomes = company.clients.outcomes(start)
    report_cost(company, outcomes)
    failed = [a for a in outcomes if a.kind == "blog" and not is_good(a)]
    if has_room and failed:
        raise Violation(7, "the reboots failed requests: " + summarize(failed))
