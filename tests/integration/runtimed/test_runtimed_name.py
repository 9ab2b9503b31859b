# SPDX-License-Identifier: Apache-2.0
"""runtimed takes the name of its node from raftd, and removes nothing while its membership is unclear."""
import pathlib

from lab_runtimed import CONFIG, engine, lab  # noqa: F401


def start_as_web(lab):
    lab.runtimed.kill()
    lab.runtimed.configure((CONFIG % lab.engine.socket).replace("node_name: n1", "node_name: web"))
    return lab.runtimed.start().call("hello")["host"]


def test_container_outlasts_a_wrong_name_but_not_a_removal(lab):
    lab.apply("services: {web: {image: 'jaco/test:1'}}")
    rid = lab.want("web")
    container = lab.wait_healthy(rid)["container_id"]
    assert start_as_web(lab) == "web"
    lab.runtimed.wait_status("1 replica")

    lab.raftd.close()
    announced = pathlib.Path(lab.root, "run/raftd/node_name")
    announced.write_text("n1")
    lab.serve()
    assert lab.runtimed.process.wait(30) != 0
    announced.unlink()      # as after a boot
    assert start_as_web(lab) == "n1"
    assert lab.api.inspect(container)["State"]["Running"] and not lab.store.get("/obs/replica/%s@web" % rid)

    lab.store.delete("/node/n1")
    lab.store.put("/obs/node/n1/membership", {"message": "removed", "since": 1})
    lab.runtimed.wait(lambda: not lab.api.containers(jaco__deployment="shop"))
