# SPDX-License-Identifier: Apache-2.0
"""Faults.  Each lasts until status has told the truth about it; then it ends, and the cluster must recover."""
import contextlib
import time

from lab import DAEMONS, NOT_YET, conditions, wait_for
from life_company import each
from life_judge import follow, must_hold, suggestion, watch
from life_server import ENGINE, STATE, Server
from life_step import ALONE, SERVERS, Violation, is_running, step
from life_steps_app import deploy, reports

DAY = 86400


def fault(kind=SERVERS, **more):
    return step(kind, has_choice=True, has_command=False, **more)


def last_a_while(act):
    """Too short to be noticed, long enough for an alarm, or long enough for replicas to move."""
    return watch(act.company, (3, 15, 40)[act.choice // 3 % 3])


def write_to_the_log(act):
    """More entries than the log keeps, so that a member that is away needs a snapshot."""
    server = act.company.connected()[0]
    for n in range(12):
        wait_for("a write", lambda: [server.run("timeout 40 jaco node label %s turn=%d" % (server.name, n))])


def follower(act):
    leader = act.company.leader()
    return act.pick([server for server in act.company.connected() if server is not leader])


def web_container(act):
    """(server, container) of a web replica, or None while another step replaces them."""
    with contextlib.suppress(*NOT_YET, ZeroDivisionError):
        return act.pick([(server, name) for server in act.company.connected() for name in
                         server.containers("label=jaco.deployment=shop", "label=jaco.service=web")])
    return None, None


@fault(weight=2)
def kill_daemon(act):
    server = act.server()
    act.hit(server)
    server.run("systemctl kill -s KILL --kill-whom=main jaco-%s; true" % act.pick(DAEMONS + ["raftd"]))


@fault()
def kill_leader(act):
    server = act.company.leader()
    act.hit(server)
    server.run("systemctl kill -s KILL jaco-raftd")


@fault()
def stop_daemon(act):
    """Status must say how to start it."""
    server, daemon = act.server(), act.pick([name for name in DAEMONS if name not in ("raftd", "proxyd")])
    act.hit(server)
    server.run("systemctl stop jaco-" + daemon)
    must_hold(2, "an alarm about " + daemon, lambda: act.company.connected()[0].ask("status --exit-code")[0], 60)


@fault(ALONE)
def stop_jaco(act):
    """The containers of that server keep running without its daemons."""
    server = act.server()
    with act.outage(server):
        server.run("systemctl stop 'jaco-*'")   # the target would hand over first
        last_a_while(act)
        server.run("systemctl restart jaco.target")


@fault()
def restart_engine(act):
    server = act.server()
    act.hit(server)
    server.run("systemctl restart docker")


@fault(applies=is_running)
def kill_container(act):
    service = act.pick(["db", "files", "web", "front", "worker"])
    for server in act.company.connected():
        server.run("docker ps -q -f label=jaco.deployment=shop -f label=jaco.service=%s | xargs -r docker kill; true"
                   % service)


@fault(applies=is_running)
def hang_replica(act):
    """Its port accepts connections, and nothing answers."""
    server, name = web_container(act)
    if name:
        signal = "docker top %s -o pid,comm | awk '/httpd/ {print $1}' | xargs -r kill -%%s; true" % name
        server.run(signal % "STOP")
        watch(act.company, 5)
        server.run(signal % "CONT")


@fault(applies=is_running)
def remove_network(act):
    """Somebody cleans up by hand."""
    server, name = web_container(act)
    if name:
        server.run("n=jaco_shop__default; for try in 1 2 3 4 5; do "
                   "docker ps -q -f network=$n | xargs -rn1 -P8 docker network disconnect -f $n; "
                   "docker network rm $n && break; done; true")


@fault(weight=2)
def cut(act):
    server = act.server()
    with act.outage(server):
        act.company.wire.cut(server.name)
        last_a_while(act)
        write_to_the_log(act)
        act.company.wire.mend()


@fault(ALONE, applies=is_running)
def block_link_of_leader(act):
    """A firewall drops TCP between two members.  A release must arrive anyway, unless status reports the link."""
    company, leader, server = act.company, act.company.leader(), follower(act)
    with act.outage(server):
        for pair in ((leader.name, server.name), (server.name, leader.name)):
            company.wire.drop('iifname "%s" oifname "%s" ip protocol tcp' % pair)
        watch(company, 30)
        code, report = leader.ask("status --exit-code")
        if not code or server.name not in " ".join(report.get("alarms", ())):
            deploy(act)
        company.wire.mend()


@fault(weight=2)
def power_loss(act):
    server = act.server()
    with act.outage(server):
        server.power_cut()
        last_a_while(act)
        write_to_the_log(act)
        server.power_on()


@fault(ALONE)
def power_loss_everywhere(act):
    servers = act.company.connected()
    with act.outage(*servers):
        each(Server.power_cut, servers)
        each(Server.power_on, servers)


@fault(ALONE)
def old_disk(act):
    """The provider restores JACO's state on a server from a snapshot."""
    company, server = act.company, act.server()
    saved = company.home + "/snapshot"
    with act.outage(server):
        server.power_cut()
        server.save(saved, STATE)
        server.power_on()
        write_to_the_log(act)
        must_hold(4, "the return of " + server.name, lambda: server.get("cluster status")["revision"] ==
                  company.get("cluster status")["revision"])
        server.power_cut()
        server.load(saved, STATE)
        server.power_on()


def full_disk(act, server, part):
    """The advice is followed although it cannot make enough room: it must do no harm."""
    company = act.company
    act.hit(server)
    server.fill(part)
    look = watch(company, 40)
    advice = look.is_alarmed and suggestion(company)
    if advice and advice.server == server.name:
        follow(company, advice, look)
    server.make_room(part)


def servers_without_data(company):
    nodes = {row["node"] for row in company.get("volume list shop")}
    return [server for server in company.connected() if server.name not in nodes]


@fault(applies=servers_without_data)
def full_engine_disk(act):
    full_disk(act, act.pick(servers_without_data(act.company) or act.company.connected()), ENGINE)


@step(SERVERS, applies=is_running, has_command=False)
def full_disk_of_uploads(act):
    full_disk(act, act.company.server_of("shop/files"), ENGINE)


@fault()
def full_state_disk(act):
    full_disk(act, act.server(), STATE)


@fault(ALONE, applies=is_running)
def clock_jump(act):
    """For a little more than a minute, the leader's clock is a day ahead or behind."""
    company, server = act.company, act.company.leader()
    act.hit(server)
    server.shift_clock(act.pick([DAY, -DAY]))
    watch(company, 65)
    server.shift_clock(0)
    time.sleep(10)      # a run that began before the correction does not count
    before = must_hold(2, "the reports", lambda: [reports(company)])[0]
    must_hold(2, "a run of the job, or an alarm", lambda: reports(company) > before or
              company.connected()[0].ask("status --exit-code")[0], 135)


@fault()
def boot_with_wrong_clock(act):
    """Its battery is empty, and NTP corrects the clock later."""
    server = act.server()
    with act.outage(server):
        server.power_cut()
        server.shift_clock(-730 * DAY)
        server.power_on()
        watch(act.company, 20)
        server.shift_clock(0)


@fault(weight=0.5)
def mistype_configuration(act):
    """The daemons keep their settings, but none would start again."""
    server = act.server()
    act.hit(server)
    server.run("echo 'reschedule_afer: 30s' >>/etc/jaco/jacod.yaml; systemctl reload 'jaco-*.service'; true")
    try:
        wait_for("an alarm", lambda: conditions.find(act.company.connected()[0].get("status"), "config_invalid",
                                                     node=server.name), 60)
    except AssertionError as e:
        raise Violation(2, "status does not name the invalid jacod.yaml of " + server.name) from e
    server.run("sed -i /reschedule_afer/d /etc/jaco/jacod.yaml; systemctl reload 'jaco-*.service'; true")
