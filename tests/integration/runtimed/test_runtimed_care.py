# SPDX-License-Identifier: Apache-2.0
"""What people expect of jaco-runtimed beyond starting a container: patience with a first start and a busy node,
whole log lines, checks that a real application passes, a word about a full disk."""
import io
import os
import shutil
import subprocess
import tarfile

import pytest

from engine_relay import Relay
from lab_daemon import Daemon
from lab_runtimed import CLUSTER, CONFIG, WEB, Lab, engine, sh  # noqa: F401 - the fixture

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")


@pytest.fixture
def lab(engine, tmp_path):  # noqa: F811
    made = Lab(engine, tmp_path)
    try:
        yield made
    finally:
        made.close()


def restart(lab, fault):
    """With a fault injected."""
    lab.runtimed.stop()
    lab.runtimed = Daemon("runtimed", lab.root, CONFIG % lab.engine.socket, netns=lab.engine.name,
                          env={"JACO_FAULT": fault}).start()


def wait_engine(lab):
    lab.runtimed.wait(lambda: "engine ready" in lab.runtimed.log().rsplit("starting", 1)[-1], why="the engine is known")


CHECKED = WEB + """    healthcheck:
      test: [CMD-SHELL, "%s"]
      interval: 500ms
      timeout: 500ms
      retries: 1
"""


def test_slow_first_start_is_not_restarted_when_health_restart_is_off(lab):
    lab.apply(CHECKED % "test -e /tmp/done",
              jaco="services: [{name: web, health: {restart: false}, rollout: {timeout: 1s}}]\n")
    rid = lab.want("web")
    lab.wait_told(rid, lambda g: g["state"] == "degraded" and "left running" in g["message"], "is out of patience")
    joining = lab.seen(rid)["started"]
    sh(lab, rid, "touch /tmp/done")
    assert lab.wait_healthy(rid)["started"] == joining


def test_unhealthy_first_start_is_not_restarted_before_the_rollout_timeout(lab):
    lab.apply(CHECKED.replace("500ms", "2s") % "test -e /tmp/done",
              jaco="services: [{name: web, rollout: {timeout: 20s}}]\n")
    rid = lab.want("web")
    lab.wait(lambda: lab.seen(rid).get("container_id"), "made")
    lab.wait(lambda: lab.api.inspect(rid)["State"].get("Health", {}).get("Status") == "unhealthy",
             "the engine has lost its patience")
    lab.want("web", 1)      # something else happens meanwhile
    lab.wait(lambda: lab.seen("shop-web-1").get("started"), "it is seen")
    assert lab.seen(rid)["state"] == "starting" and not lab.seen(rid).get("restarts")
    sh(lab, rid, "touch /tmp/done")
    lab.wait_healthy(rid)
    assert not lab.seen(rid).get("restarts")
    lab.wait_told("shop-web-1", lambda g: g["state"] == "degraded", "is given up when the time is over", 60)


def test_new_container_becomes_healthy_before_the_first_engine_check(lab):
    lab.apply(CHECKED.replace("500ms", "1h") % "test -e /tmp/ready || { echo not there; false; }")
    rid = lab.want("web")
    lab.wait_told(rid, lambda g: g.get("message") == "not healthy yet: not there", "is asked")
    sh(lab, rid, "touch /tmp/ready")
    lab.wait_healthy(rid)
    assert lab.api.inspect(rid)["State"]["Health"]["Status"] == "starting"


def test_exec_forwards_streams_and_copies_files(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    check_input_output_and_exit_status(lab, rid)
    check_copies_in_both_directions(lab, rid)


def check_input_output_and_exit_status(lab, rid):
    rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()
    who = {"node": "n1", "replica": rid, "session": "streams"}
    rpc.send("exec.open", command=["sh", "-c", "cat; echo no >&2; exit 3"], **who)
    assert rpc.receive()[2][0]["event"] == {}       # it runs
    teller.call("exec.send", number=0, data=b"one\n", **who)
    teller.call("exec.send", number=1, end=True, **who)
    said = []
    while (message := rpc.receive())[0] == 2:
        said.append(message[2][0]["event"])
    assert said.pop() == {"status": 3}      # the two streams are in no order
    assert sorted(said, key=len) == [{"data": b"one\n"}, {"data": b"no\n", "is_stderr": True}]


def check_copies_in_both_directions(lab, rid):
    rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()

    def ends(**what):
        """What comes from there, and how it ends."""
        rpc.send("exec.open", node="n1", replica=rid, session="s", **what)
        first, data = None, b""
        while (message := rpc.receive())[0] == 2:
            event = message[2][0]["event"]
            if first is None and what.get("into"):
                for number in range(20):
                    teller.call("exec.send", node="n1", replica=rid, session="s", number=number,
                                data=archive[number * 30000:(number + 1) * 30000], end=number == 19)
            first = event if first is None else first
            data += event.get("data", b"")
        return first, data, message[2]
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w") as tar:
        head = tarfile.TarInfo("new")
        head.size = 500000
        tar.addfile(head, io.BytesIO(b"x" * head.size))
    archive = made.getvalue()
    assert ends(path="/tmp", into=True) == ({"is_dir": True}, b"", None)
    first, data, error = ends(path="/tmp/new")
    assert not first.get("is_dir") and error is None
    with tarfile.open(fileobj=io.BytesIO(data)) as tar:
        assert tar.extractfile("new").read() == b"x" * 500000
    assert ends(path="/no/such")[2]["code"] == "path_not_found"
    assert ends(path="/no/such/there", into=True)[2]["code"] == "path_not_found"


def test_volume_is_exported_and_imported_into_another(lab):
    lab.apply("services: {app: {image: jaco/test:1, volumes: [\"data:/data\"]}}\nvolumes: {data: {}}\n")
    rid = lab.want("app")
    lab.wait_healthy(rid)
    sh(lab, rid, "echo one > /data/f")
    rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()

    def talk(archive=None, **what):
        """What comes, and how it ends."""
        rpc.send("volume.open", node="n1", session="s", deployment="shop", **what)
        data = b""
        while (message := rpc.receive())[0] == 2:
            data += message[2][0]["event"].get("data", b"")
            if archive:
                teller.call("exec.send", node="n1", replica="-", session="s", number=0, data=archive, end=True)
                archive = None
        return data, message[2]
    data, error = talk(volume="jaco_shop_data")
    assert error is None
    with tarfile.open(fileobj=io.BytesIO(data)) as tar:
        names = tar.getnames()
    assert names in (["data", "data/f"], ["", "/f"])    # the second is Podman's
    whole = {"into": True, "inside": names[0] == ""}
    lab.wait_healthy(rid)       # it was stopped meanwhile
    assert talk(data, volume="jaco_shop_data.2", **whole) == (b"", None)
    there = talk(data[:700], volume="jaco_shop_data.2", **whole)[1]
    assert there["code"] == "conflict" and "already exists" in there["message"]
    assert talk(volume="jaco_shop_data.2", live=True)[0].replace(b"\0", b"").endswith(b"one\n")
    assert talk(data[:700], volume="jaco_shop_data.3", **whole)[1]["code"] == "docker_error"
    names = {v["Name"] for v in lab.api.call("GET", "/volumes")["Volumes"]}
    assert {"jaco_shop_data", "jaco_shop_data.2"} <= names and "jaco_shop_data.3" not in names
    assert talk(volume="jaco_shop_nothing")[1] is not None


def test_nfs_volume_cannot_be_moved(lab):
    lab.api.call("POST", "/volumes/create", {"Name": "served", "Driver": "local", "DriverOpts": {
        "type": "nfs", "o": "addr=127.0.0.1", "device": ":/nothing"}})
    wait_engine(lab)
    rpc = lab.runtimed.rpc()
    rpc.send("volume.open", node="n1", session="s", deployment="shop", volume="served", hold=True)
    refused = rpc.receive()[2]
    assert refused["code"] == "conflict" and "on a server (nfs)" in refused["message"]
    rpc.send("volume.users", node="n1", volume="served")
    assert rpc.receive()[2][0]["event"]["server"] == "nfs"
    made = lab.api.call("POST", "/containers/create?name=backup", {
        "Image": "jaco/test:1", "Entrypoint": ["sleep", "100000"], "HostConfig": {"Binds": ["ledger:/l"]}})["Id"]
    lab.api.call("POST", "/containers/%s/start" % made)
    rpc = lab.runtimed.rpc()
    rpc.send("volume.users", node="n1", volume="ledger")
    assert rpc.receive()[2][0]["event"]["names"] == ["backup"]
    lab.api.call("DELETE", "/containers/%s?force=1" % made)
    lab.api.call("DELETE", "/volumes/ledger")
    lab.api.call("DELETE", "/volumes/served")


def test_node_reports_the_path_that_a_volume_is_bound_to(lab):
    options = {"bound": {"type": "none", "o": "bind", "device": "/opt"},
               "disguised": {"type": "tmpfs", "o": "ro,rbind", "device": "/etc"},
               "memory": {"type": "tmpfs", "device": "tmpfs"}, "plain": {}}
    for name in options:
        lab.api.call("POST", "/volumes/create", {"Name": name, "Driver": "local", "DriverOpts": options[name]})
    wait_engine(lab)
    rpc = lab.runtimed.rpc()
    rpc.send("volume.list")
    seen = rpc.receive()[2][0]["event"]["seen"]
    for name in options:
        lab.api.call("DELETE", "/volumes/" + name)
    assert seen["bound"] == {"bound": "/opt", "disguised": "/etc"}


def test_volume_copy_is_refused_while_a_one_off_command_runs(lab):
    lab.apply("services: {app: {image: jaco/test:1, entrypoint: [sh, -c], command: [\"exec sleep 1000\"], "
              "volumes: [\"data:/data\"]}}\nvolumes: {data: {}}\n")
    rid = lab.want("app")
    lab.wait_healthy(rid)
    rpc, teller, copier = lab.runtimed.rpc(), lab.runtimed.rpc(), lab.runtimed.rpc()
    who = {"node": "n1", "replica": rid, "session": "s"}
    rpc.send("exec.open", once=True, command=["cat; exit 3"], **who)
    assert rpc.receive()[0] == 2
    teller.call("exec.send", number=0, data=b"on\n", **who)
    assert rpc.receive()[2][0]["event"]["data"] == b"on\n"
    copier.send("volume.open", node="n1", session="v", deployment="shop", volume="jaco_shop_data")
    refused = copier.receive()[2]
    assert refused["code"] == "conflict" and "jaco run" in refused["message"]
    teller.call("exec.send", number=1, end=True, **who)
    assert rpc.receive()[2][0]["event"] == {"status": 3}


def put_between(lab, tmp_path, **more):
    """Restarts runtimed behind a relay, and waits until it has found its containers again."""
    relay = Relay(tmp_path / "e.sock", lab.engine.socket)
    lab.runtimed.stop()
    records = {key: lab.store.get(key) for key in lab.store.keys("/obs/replica/")}
    for key in records:
        lab.store.delete(key)
    lab.runtimed = Daemon("runtimed", lab.root, CONFIG % relay.path, netns=lab.engine.name, **more).start()
    wait_engine(lab)
    for record in records.values():
        lab.wait_healthy(record["id"])
    return relay


def test_terminal_input_waits_for_the_initial_resize(lab, tmp_path):
    """A busy engine sets it late, and a program that was started meanwhile would begin without."""
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    relay = put_between(lab, tmp_path)
    relay.hold("/resize")
    rpc, teller, other = lab.runtimed.rpc(), lab.runtimed.rpc(), lab.runtimed.rpc()
    who = {"node": "n1", "replica": rid, "session": "s"}
    rpc.send("exec.open", command=["sh", "-c", "read x; stty size"], terminal=True, rows=40, columns=100, **who)
    assert rpc.receive()[0] == 2
    teller.send("exec.send", number=0, data=b"\r", **who)
    relay.wait_asked("/resize")
    other.send("exec.open", command=["true"], **dict(who, session="other"))
    while other.receive()[0] == 2:      # to its end, so that the first one had time
        pass
    relay.release()
    said = b""
    while (message := rpc.receive())[0] == 2:
        said += message[2][0]["event"].get("data", b"")
    assert said.split(b"\r\n")[-2:] == [b"40 100", b""], said


@pytest.mark.parametrize("script, typed, program", [
    # the shell would end by Ctrl+D, and leave what it runs in the background
    ("exec sh", b"sleep 4002 &\r", "sleep 4002"), ("rm /bin/sh; exec busybox cat", b"", "busybox cat")])
def test_terminal_hangup_ends_its_processes(lab, tmp_path, script, typed, program):
    lab.apply(WEB)
    rid = lab.want("web")
    container = lab.wait_healthy(rid)["container_id"]
    relay = put_between(lab, tmp_path)
    rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()
    who = {"node": "n1", "replica": rid, "session": "s"}
    rpc.send("exec.open", command=["sh", "-c", script], terminal=True, **who)
    assert rpc.receive()[0] == 2

    def programs():
        return [line[-1] for line in lab.api.call("GET", "/containers/%s/top" % container)["Processes"]]
    teller.call("exec.send", number=0, data=typed, **who)
    lab.wait(lambda: program in programs(), program)
    relay.hold("/containers/%s/exec" % container)
    rpc.close()
    relay.wait_asked("/containers/%s/exec" % container, 2)
    relay.release()
    lab.wait(lambda: len(programs()) == 1, "only the service is left")


def test_data_sent_after_a_rejected_archive_has_no_effect(lab, tmp_path):
    relay = put_between(lab, tmp_path)
    relay.hold("containers/jaco-fills.jaco_shop_new?force")
    rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()
    rpc.send("volume.open", node="n1", session="s", deployment="shop", volume="jaco_shop_new", into=True, inside=True)
    assert rpc.receive()[0] == 2
    who = {"node": "n1", "replica": "-", "session": "s"}
    teller.call("exec.send", number=0, data=b"no archive" * 1000, end=True, **who)
    relay.wait_asked("containers/jaco-fills.jaco_shop_new?force")
    teller.send("exec.send", number=1, data=b"more", **who)
    assert lab.runtimed.call("status")["state"]
    relay.release()
    assert rpc.receive()[2]["code"] == "docker_error" and teller.receive()[2]["code"] == "container_exited"
    lab.api.call("GET", "/volumes/jaco_shop_new", ok=(404,))


def test_disconnect_during_volume_creation_leaves_nothing_behind(lab, tmp_path):
    """The engine completes a request that was cancelled, so the cleanup has to wait for it."""
    relay = put_between(lab, tmp_path)
    relay.hold("/containers/create")
    rpc = lab.runtimed.rpc()
    rpc.send("volume.open", node="n1", session="s", deployment="shop", volume="jaco_shop_new", into=True, inside=True)
    relay.wait_asked("/containers/create")
    rpc.close()
    for _ in range(20):     # time for a cleanup that does not wait
        lab.runtimed.call("status")
        lab.api.call("GET", "/volumes")
    assert not [line for line in relay.asked if line.startswith("DELETE")]
    relay.release()
    relay.wait_asked("/volumes/jaco_shop_new", 2)
    lab.wait(lambda: "Name" not in lab.api.call("GET", "/volumes/jaco_shop_new", ok=(200, 404)), "the volume goes")
    assert not lab.api.containers(jaco__cluster_id=CLUSTER)


def test_imported_volume_survives_failed_removal_of_its_helper_container(lab, tmp_path):
    """Which does not remove the container that it came through, and lists it later."""
    relay = put_between(lab, tmp_path)
    relay.fail("containers/jaco-fills.jaco_shop_new?force")
    rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w") as tar:
        tar.addfile(tarfile.TarInfo("kept"))
    volume = {"node": "n1", "session": "s", "deployment": "shop", "volume": "jaco_shop_new"}
    rpc.send("volume.open", into=True, inside=True, hold=True, **volume)     # of a new one there is nobody to hold
    assert rpc.receive()[0] == 2
    rpc.send("volume.open", live=True, **dict(volume, session="t"))
    assert rpc.receive()[2]["code"] == "conflict"       # one after the other
    teller.call("exec.send", node="n1", replica="-", session="s", number=0, data=made.getvalue(), end=True)
    assert rpc.receive()[2] is None
    relay.release()
    lab.wait(lambda: not lab.api.containers(jaco__cluster_id=CLUSTER), "the container goes", 60)
    rpc.send("volume.open", live=True, **volume)
    data = b""
    while (message := rpc.receive())[0] == 2:
        data += message[2][0]["event"].get("data", b"")
    assert message[2] is None and b"kept" in data
    lab.api.call("DELETE", "/volumes/jaco_shop_new")


def test_runtimed_restart_keeps_complete_imports_and_removes_partial_ones(lab, tmp_path):
    """A revision uses it, and no container does yet."""
    relay = put_between(lab, tmp_path)
    for volume in ("jaco_shop_new", "jaco_shop_half"):
        relay.fail("containers/jaco-fills.%s?force" % volume)
        rpc, teller = lab.runtimed.rpc(), lab.runtimed.rpc()
        rpc.send("volume.open", node="n1", session=volume, deployment="shop", volume=volume, into=True, inside=True)
        assert rpc.receive()[0] == 2
        teller.call("exec.send", node="n1", replica="-", session=volume, number=0, data=bytes(10240), end=True)
        assert rpc.receive()[2] is None
    lab.store.put("/deployment/shop", {"name": "shop", "revision": 1, "updated": 1, "services": [
        {"name": "db", "spec_hash": "a", "replicas": 0, "placement": "spread", "volumes": ["jaco_shop_new"]}]})
    lab.runtimed.kill()
    relay.release()
    lab.runtimed.start()
    lab.wait(lambda: not lab.api.containers(jaco__cluster_id=CLUSTER), "the containers go", 60)
    lab.api.call("GET", "/volumes/jaco_shop_half", ok=(404,))
    lab.api.call("DELETE", "/volumes/jaco_shop_new")


def test_applies_are_answered_after_a_restart_and_after_a_clock_that_was_ahead(lab):
    def ask(when):
        lab.store.put("/deployment/shop", dict(lab.store.get("/deployment/shop"), asked=when))

    now = 1800000000000
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    lab.runtimed.stop()
    ask(now + 86400000)
    lab.runtimed.start()
    lab.wait_told(rid, lambda g: g.get("asked") == now + 86400000, "answers")
    ask(now)
    lab.wait_told(rid, lambda g: g.get("asked") == now, "answers")


def test_existing_volume_is_reported_at_startup(lab):
    wait_engine(lab)
    lab.runtimed.stop()
    labels = {"jaco.cluster_id": CLUSTER, "jaco.deployment": "shop", "jaco.volume": "old"}
    lab.api.call("POST", "/volumes/create", {"Name": "jaco_shop_old", "Labels": labels})
    lab.runtimed.start()
    lab.wait(lambda: "jaco_shop_old" in str(lab.store.get("/obs/node/n1/volumes")), "the volume is told of")
    lab.api.call("DELETE", "/volumes/jaco_shop_old")


def test_exec_into_a_stopping_replica_is_refused(lab):
    lab.apply("services: {app: {image: jaco/test:1, network_mode: none, stop_grace_period: 30s, entrypoint: [sh, -c], "
              "command: [\"trap : TERM; while :; do sleep 1; done\"]}}\n")
    rid = lab.want("app")
    lab.wait_healthy(rid)
    lab.unwant("app")
    lab.wait(lambda: lab.seen(rid).get("state") != "running", "it is to end")
    rpc = lab.runtimed.rpc()
    rpc.send("exec.open", node="n1", replica=rid, session="s", command=["id"])
    assert rpc.receive()[2]["code"] == "replica_not_found"


def test_health_check_timeouts_are_ignored_on_an_overloaded_node(lab):
    restart(lab, "set95:pressure_percent")
    lab.apply(CHECKED % "test -e /tmp/slow && sleep 5; true")
    rid = lab.want("web")
    lab.wait_healthy(rid)
    told = len(lab.history(rid))
    sh(lab, rid, "touch /tmp/slow")
    lab.wait(lambda: lab.api.inspect(rid)["State"]["Health"]["Status"] == "unhealthy", "the engine says so")
    lab.want("web", 1)
    lab.wait_healthy("shop-web-1")
    assert all(r["generations"][0].get("healthy") for r in lab.history(rid)[told:])
    restart(lab, "set0:pressure_percent")
    lab.wait_told(rid, lambda g: not g.get("healthy"), "counts on a node that has time", since=told)


def await_checks(lab, rid, count):
    """Until the engine has run as many more."""
    for _ in range(count):
        last = lab.api.inspect(rid)["State"]["Health"]["Log"][-1]
        lab.wait(lambda: lab.api.inspect(rid)["State"]["Health"]["Log"][-1] != last, "another check")


def test_timeouts_restart_a_site_only_on_a_calm_node_and_a_database_never(lab):
    restart(lab, "set50:pressure_percent")
    checked = (CHECKED % "test -e /tmp/slow && sleep 5; true").replace("timeout: 500ms", "timeout: 2s")
    lab.apply(checked + checked.partition("services:")[2].replace("web:", "db:") + "    volumes: [/data]\n",
              jaco="services: [{name: web, rollout: {timeout: 1s}}]\n")
    started = {rid: lab.wait_healthy(rid)["started"] for rid in (lab.want("web"), lab.want("web", 1), lab.want("db"))}
    for rid in "shop-web-0", "shop-db-0":
        sh(lab, rid, "touch /tmp/slow")
    for rid in "shop-web-0", "shop-db-0":
        lab.wait(lambda: lab.seen(rid).get("fault", {}).get("code") == "check_slow", "the alarm")
    await_checks(lab, "shop-web-0", 3)
    assert all(lab.seen(rid)["started"] == time for rid, time in started.items())
    assert not lab.seen("shop-web-0").get("failures")
    restart(lab, "set0:pressure_percent")
    lab.wait(lambda: lab.seen("shop-web-0").get("restarts"), "the restart on a calm node")
    db = lab.seen("shop-db-0")
    assert db["started"] == started["shop-db-0"] and not db.get("failures") and not db.get("waits_for")


def test_docker_stop_lasts_for_data_with_unless_stopped(lab):
    lab.apply("""services:
  db: &db {image: jaco/test:1, network_mode: none, restart: unless-stopped, volumes: [/data]}
  always: {<<: *db, restart: always}
  plain: {<<: *db, volumes: []}
""")
    db, *others = [lab.want(name) for name in ("db", "always", "plain")]

    def disturb(rid, verb):
        before = lab.wait_healthy(rid)
        lab.api.call("POST", "/containers/%s/%s" % (rid, verb))
        return before

    def await_return(rid, before):
        lab.wait(lambda: lab.seen(rid).get("healthy") and lab.seen(rid)["started"] != before["started"], "it returns")

    def stop_db(witness):
        """The witness is stopped later, so its return shows that db is left alone."""
        before = disturb(db, "stop?t=1")
        await_return(witness, disturb(witness, "stop?t=1"))
        lab.wait(lambda: lab.seen(db).get("code") == "left_stopped", "it is left stopped")
        assert not lab.api.inspect(db)["State"]["Running"]
        return before
    before = stop_db(others[0])
    lab.runtimed.kill()
    lab.runtimed.start()
    await_return(others[1], disturb(others[1], "kill"))
    await_return(others[1], disturb(others[1], "stop?t=1"))
    assert lab.seen(db)["code"] == "left_stopped" and not lab.api.inspect(db)["State"]["Running"]
    lab.api.call("POST", "/containers/%s/start" % db)
    await_return(db, before)
    assert lab.seen(db)["container_id"] == before["container_id"] and not lab.seen(db).get("failures")
    await_return(db, disturb(db, "kill"))

    for rid in others:
        lab.unwant(rid.split("-")[1])
    before = lab.wait_healthy(db)
    lab.engine.stop()       # it reports a stop of each container
    lab.engine.start()
    await_return(db, before)
    before = disturb(db, "stop?t=1")
    lab.wait(lambda: lab.seen(db).get("code") == "left_stopped", "it is left stopped")
    lab.runtimed.stop()
    lab.engine.stop()
    lab.engine.start()
    lab.runtimed.start()
    await_return(db, before)


def test_long_log_line_arrives_intact(lab):
    lab.apply("services: {app: {image: jaco/test:1, network_mode: none, entrypoint: [sh, -c], command: "
              "[\"head -c 40000 /dev/zero | tr '\\\\0' x; echo; echo end; exec sleep 1000\"]}}\n")
    rid = lab.want("app")
    lab.wait(lambda: lab.seen(rid).get("started"), "it runs")

    def lines():
        rpc, found = lab.runtimed.rpc(), []
        rpc.send("logs.stream", replica=rid)
        while (message := rpc.receive())[0] == 2:
            found.append(message[2][0]["event"]["text"])
        rpc.close()
        return found
    lab.wait(lambda: lines()[-1:] == ["end"], "all is written")
    assert lines() == ["x" * 40000, "end"]


ANSWER = """
services:
  site:
    image: jaco/test:1
    entrypoint: [sh, -c]
    command: ["while :; do nc -l -p 8000 -e /answer; done"]
    configs: [{source: answer, target: /answer, mode: 0755}]
    extra_hosts: ["host.docker.internal:host-gateway"]
configs:
  answer:
    content: |
      #!/bin/sh
      while read -r line && [ ${#line} -gt 1 ]; do
        case $line in [Hh]ost:*site.test*) status="200 OK" ;; esac
      done
      printf 'HTTP/1.0 %s\\r\\n\\r\\n' "${status:-400 Bad Request}"
"""


def test_http_health_check_sends_the_routed_domain(lab):
    lab.apply(ANSWER, jaco="acme: off\nroutes: [{domain: site.test, service: site, port: 8000}]\n"
                           "services: [{name: site, health: {http: /up}}]\n")
    rid = lab.want("site")
    lab.wait_healthy(rid)
    assert "10.203.0.1\thost.docker.internal" in sh(lab, rid, "cat /etc/hosts")     # no bridge of the engine's


def test_full_disk_is_reported_and_nothing_is_pulled(lab):
    restart(lab, "set1000:engine_free_bytes")
    lab.wait(lambda: (lab.store.get("/obs/node/n1/engine") or {}).get("state") == "disk_full", "the record says so")
    assert "disk is full" in lab.store.get("/obs/node/n1/engine")["message"]
    lab.apply(WEB + "  more: {image: jaco/absent:1}\n")
    lab.wait_healthy(lab.want("web"))       # what is here already runs
    rid = lab.want("more", image="jaco/absent:1")
    lab.wait(lambda: "disk is full" in lab.seen(rid).get("message", ""), "the pull waits")


# The host's HAProxy, which answers only who names a client first and logs who does not.
STRICT = """
services:
  mail:
    image: jaco/test:1
    entrypoint: [/usr/sbin/haproxy, -f, /cfg/haproxy.cfg]
    ports: ["9025:8080"]
    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "/lib64:/lib64:ro", "%s:/cfg:ro"]
"""
HAPROXY = """
defaults
  mode http
  log stdout format raw daemon
  timeout client 20s
frontend strict
  bind :8080 accept-proxy
  log-format "heard %r"
  http-request return status 200
"""


@pytest.mark.skipif(not shutil.which("haproxy", path="/usr/sbin"), reason="needs haproxy")
@pytest.mark.parametrize("check, heard", [("tcp: 8080", "heard <BADREQ>"),
                                          ("http: /up, port: 8080", "heard GET /up HTTP/1.1")])
def test_health_check_sends_a_proxy_header_when_the_port_expects_one(lab, tmp_path, check, heard):  # noqa: F811
    (tmp_path / "haproxy.cfg").write_text(HAPROXY)
    lab.apply(STRICT % tmp_path, jaco="services:\n  - name: mail\n    proxy_protocol: true\n"
                                      "    health: {%s, interval: 200ms}\n" % check)
    rid = lab.want("mail")
    name = lab.wait_healthy(rid)["container_id"]

    def log():
        return subprocess.run(["docker", "-H", "unix://" + lab.engine.socket, "logs", name], capture_output=True,
                              text=True).stdout
    lab.wait(lambda: log().count("\n") > 3, "is checked some times")
    assert "PROXY" not in log(), log()
    assert heard in log(), log()
