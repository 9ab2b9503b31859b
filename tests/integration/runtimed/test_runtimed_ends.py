# SPDX-License-Identifier: Apache-2.0
"""What jaco-runtimed is in the middle of may end at any moment: its cluster, a reader, a service, itself."""
import os
import signal
import time

import msgpack
import pytest

from test_adoption import Adopting
from lab_runtimed import ALL_APPLIED, WEB, engine, sh  # noqa: F401 - the fixture

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")


@pytest.fixture
def lab(engine, tmp_path):  # noqa: F811
    made = Adopting(engine, tmp_path)
    try:
        yield made
    finally:
        made.close()


def join_another(lab, cluster):
    """All that was the first cluster's goes from the store at once."""
    old = [(key, None) for prefix in ("/replica/", "/revision/", "/deployment/", "/subnet/")
           for key in lab.store.keys(prefix)]
    meta = dict(lab.store.get("/cluster/meta"), id=cluster)
    lab.store.commit(old + [("/cluster/meta", msgpack.packb(meta))])


@pytest.mark.parametrize("is_running", [True, False])
def test_node_that_joins_another_cluster_resets_its_state(lab, is_running):
    """Also when it starts from what it saved of the first."""
    lab.apply(WEB)
    before = lab.wait_healthy(lab.want("web"))
    lab.runtimed.wait_saved("/cluster/meta", "/replica/shop/web/0")
    if not is_running:
        lab.runtimed.stop()
    join_another(lab, "0e400000-0000-4000-8000-%012d" % os.getpid())
    if not is_running:
        lab.runtimed.start()
    lab.apply("services: {app: {image: jaco/test:1, network_mode: none}}\n", deployment="blog")
    lab.wait_healthy(lab.want("app", deployment="blog"), 40)
    assert lab.api.inspect(before["container_id"])["State"]["Running"], "the first cluster's are left alone"


def test_reload_while_joining_another_cluster_stops_no_container(lab):
    """The view announces changes after a delay.  A reload starts a pass at once, like an event of the engine."""
    lab.apply(WEB)
    before = lab.wait_healthy(lab.want("web"))
    for _ in range(20):
        lab.applied(ALL_APPLIED)
        lab.runtimed.process.send_signal(signal.SIGHUP)
    join_another(lab, "0e400000-0000-4000-8000-%012d" % os.getpid())
    for _ in range(100):
        lab.runtimed.process.send_signal(signal.SIGHUP)
        time.sleep(0.0005)
    lab.apply("services: {app: {image: jaco/test:1, network_mode: none}}\n", deployment="blog")
    lab.wait_healthy(lab.want("app", deployment="blog"), 40)
    assert lab.api.inspect(before["container_id"])["State"]["Running"]


def test_a_removal_of_volumes_fails_when_the_node_joins_another_cluster(lab):
    lab.apply(WEB)
    lab.wait_healthy(lab.want("web"))
    lab.api.call("POST", "/volumes/create", {"Name": "jaco_old_data", "Labels": {
        "jaco.cluster_id": lab.store.get("/cluster/meta")["id"], "jaco.deployment": "old"}})
    rpc = lab.runtimed.rpc()
    rpc.send("volume.list")
    assert [v["name"] for v in rpc.receive()[2][0]["event"]["seen"]["volumes"]] == ["jaco_old_data"]
    assert rpc.receive()[2] is None
    lab.relay.hold("DELETE")
    rpc.send("volume.remove", node="n1", deployment="old", volume="jaco_old_data")
    lab.relay.wait_asked("/volumes/jaco_old_data")
    join_another(lab, "0e400000-0000-4000-8000-%012d" % os.getpid())
    assert "joined another cluster" in rpc.receive()[2]["message"]
    lab.relay.release()
    lab.api.call("DELETE", "/volumes/jaco_old_data", ok=(204, 404))


def read_stream(rpc, mid):
    """Events until the reply; the last text."""
    text = None
    while True:
        message = rpc.receive()
        if message[0] == 1:
            assert message[1] == mid and message[2] is None, message
            return text
        text = message[2][0]["event"]["text"]


def test_a_last_line_without_newline_reaches_a_slow_reader(lab):
    lab.apply("""
services:
  app:
    image: jaco/test:1
    network_mode: none
    restart: "no"
    entrypoint: [sh, -c]
    command:
      - line=$(head -c 999 /dev/zero | tr '\\0' x); i=0;
        while [ $i -lt 1600 ]; do echo $line; i=$((i+1)); done; head -c 12000 /dev/zero | tr '\\0' y
""")
    rid = lab.want("app")
    lab.wait_state(rid, "completed", 60)
    for tail in range(800, 1600, 50):   # what is queued when the last line comes is below the mark, or above
        rpc = lab.runtimed.rpc()
        mid = rpc.send("logs.stream", replica=rid, tail=tail)
        time.sleep(0.2)                 # a reader that is busy with something else
        assert read_stream(rpc, mid) == "y" * 12000
        rpc.close()


def test_runtimed_stops_cleanly_while_a_log_is_followed(lab):
    lab.apply(WEB)
    rid = lab.want("web")
    lab.wait_healthy(rid)
    rpc = lab.runtimed.rpc()
    rpc.send("logs.stream", replica=rid, follow=True)
    assert rpc.receive()[0] == 2
    assert lab.runtimed.stop() == 0
    lab.runtimed.start()


def test_service_may_be_removed_while_its_container_is_created(lab):
    """The engine says that the name is taken, and by then nobody knows what was to be made."""
    theirs = lab.api.call("POST", "/containers/create?name=shop-web-0", {
        "Image": "jaco/test:1", "Cmd": ["pause"], "HostConfig": {"NetworkMode": "none"}})["Id"]
    lab.apply(WEB)
    lab.relay.hold("/containers/create")
    lab.want("web")
    lab.relay.wait_asked("/containers/create")
    revision = lab.store.get("/revision/shop/1")
    lab.store.delete("/revision/shop/1")
    lab.wait(lambda: lab.seen("shop-web-0"), "the view has changed")
    lab.runtimed.wait_status("'ready'")
    lab.relay.release()
    lab.store.put("/revision/shop/1", revision)
    lab.wait_healthy("shop-web-0")
    assert lab.api.inspect(theirs)["Name"] == "/shop-web-0"


def test_job_that_failed_while_runtimed_was_down_is_not_rerun(lab):
    """There is to be no second run."""
    lab.apply('services: {job: {image: jaco/test:1, restart: "no", network_mode: none, entrypoint: [sh, -c], '
              'command: ["until test -e /tmp/end; do sleep 0.1; done; exit 3"]}}\n')
    rid = lab.want("job")
    lab.wait_state(rid, "running")
    started = lab.api.inspect(rid)["State"]["StartedAt"]
    assert lab.runtimed.stop() == 0
    sh(lab, rid, "touch /tmp/end")
    lab.api.call("POST", "/containers/%s/wait" % rid)
    lab.runtimed.start()
    assert lab.wait_state(rid, "failed")["exit_code"] == 3
    assert lab.api.inspect(rid)["State"]["StartedAt"] == started


def test_job_stays_completed_when_its_container_is_pruned(lab):
    """The cluster knows it, whatever the engine and runtimed forget."""
    lab.apply('services: {job: {image: jaco/test:1, restart: "no", network_mode: none, entrypoint: ["true"]}}\n')
    rid = lab.want("job")
    container = lab.wait_state(rid, "completed")["container_id"]
    record = lab.store.get("/replica/shop/job/0")
    lab.store.put("/replica/shop/job/0", dict(record, done=True))  # as schedd does
    lab.api.call("DELETE", "/containers/" + container)
    lab.wait(lambda: "container_id" not in lab.seen(rid), "its container is gone")
    assert lab.runtimed.stop() == 0
    lab.told = {rid: len(lab.history(rid))}
    lab.runtimed.start()
    lab.wait_told(rid)
    assert {r["generations"][0]["state"] for r in lab.history(rid)[lab.told[rid]:]} == {"completed"}
    assert not lab.api.containers(jaco__replica_id=rid)
    lab.want("job", generations=((2, "run"),))
    assert lab.wait_state(rid, "completed", generation=2)["container_id"]


def test_a_job_that_was_stopped_for_a_copy_runs_again(lab):
    """Though it ended with status 0."""
    lab.apply('services: {job: {image: jaco/test:1, restart: "no", environment: {SIGTERM: now}, '
              'volumes: ["data:/data"]}}\nvolumes: {data: {}}\n')
    rid = lab.want("job")
    lab.wait_state(rid, "running")
    started = lab.api.inspect(rid)["State"]["StartedAt"]
    rpc = lab.runtimed.rpc()
    rpc.send("volume.open", node="n1", session="s", deployment="shop", volume="jaco_shop_data")
    while (message := rpc.receive())[0] == 2:
        pass
    assert message[2] is None
    lab.wait(lambda: lab.api.inspect(rid)["State"]["StartedAt"] != started, "it runs again")
    lab.wait_state(rid, "running")
    assert not any(g["state"] == "completed" for r in lab.history(rid) for g in r["generations"])


SHARED = """
services:
  %s:
    image: jaco/test:1
    network_mode: none
    environment: {SIGTERM: ignore}
    stop_grace_period: 3s
    volumes: ["data:/data"]
%svolumes: {data: {name: ledger}}
"""


@pytest.mark.parametrize("service,index,deployment", [("store", 0, "shop"), ("db", 1, "shop"), ("db", 0, "books")])
def test_renamed_service_waits_for_the_old_writer_to_stop(lab, service, index, deployment):
    """A service that was renamed or is placed in another way, and a deployment with another name."""
    lab.apply(SHARED % ("db", ""))
    old = lab.want("db")
    lab.wait_state(old, "running")
    lab.apply(SHARED % (service, ""), 2, deployment)
    new = lab.want(service, index, deployment=deployment, revision=2)
    # also while the old one runs on for others that are to end before it
    lab.wait(lambda: any(r["generations"][0].get("code") == "data_in_use" for r in lab.history(new)), "it waits")
    lab.want("db", generations=((1, "drain", 1),))
    lab.wait_state(new, "running")
    assert lab.api.inspect(old)["State"]["FinishedAt"] < lab.api.inspect(new)["State"]["StartedAt"]


def test_services_that_share_data_do_not_wait_for_each_other(lab):
    lab.apply(SHARED % ("db", "  tidy: {image: jaco/test:1, network_mode: none, volumes: [\"data:/data\"]}\n"))
    lab.wait_state(lab.want("db"), "running")
    lab.want("db", generations=((1, "drain"),))
    new = lab.want("tidy")
    lab.wait_state(new, "running")
    assert not any(g.get("code") == "data_in_use" for r in lab.history(new) for g in r["generations"])


def test_writer_stays_stopped_after_its_volume_moved(lab):
    """Its copy is in use elsewhere, and who moved it has ended before the scheduler said so."""
    lab.apply('services: {db: {image: jaco/test:1, network_mode: none, volumes: ["data:/data"]}}\n'
              'volumes: {data: {}}\n')
    rid = lab.want("db")
    lab.wait_state(rid, "running")
    rpc = lab.runtimed.rpc()
    rpc.send("volume.open", node="n1", session="s", deployment="shop", volume="jaco_shop_data", hold=True)
    while "status" not in rpc.receive()[2][0]["event"]:
        pass
    moved = {"deployment": "shop", "volume": "data", "engine_name": "jaco_shop_data.1", "node": "n2", "revision": 2}
    lab.store.put("/volume/shop/data", moved)
    lab.store.put("/deployment/shop", {"name": "shop", "revision": 2, "updated": 1, "services": [
        {"name": "db", "spec_hash": "b", "replicas": 1, "placement": "spread", "volumes": ["jaco_shop_data.1"]}]})
    rpc.close()
    lab.wait(lambda: not lab.api.containers(jaco__cluster_id=lab.store.get("/cluster/meta")["id"])[1:], "given back")
    time.sleep(2)
    assert not lab.api.inspect(rid)["State"]["Running"]
    lab.store.put("/volume/shop/data", dict(moved, node="n1"))      # a copy of this node, from an earlier move
    time.sleep(1)
    assert not lab.api.inspect(rid)["State"]["Running"]
    lab.store.put("/volume/shop/data", dict(moved, node="n1", engine_name="jaco_shop_data"))    # taken back
    lab.wait_state(rid, "running")
