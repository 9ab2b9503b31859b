# SPDX-License-Identifier: Apache-2.0
"""jaco-imaged beside runtimed: uploads, pruning and logins, what works without it, and the older records."""
import contextlib
import json
import os
import pathlib
import subprocess

import pytest

from engine_relay import Relay
from fake_raftd import FakeRaftd
from jacorpc import Rpc, RpcError
from lab_daemon import BUILD
from lab_runtimed import WEB, Lab, engine, lab  # noqa: F401 - the fixtures

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root for namespaces and an engine")
NOBODY = 65534


def test_existing_container_restarts_without_imaged_and_a_new_one_waits(lab):  # noqa: F811
    lab.apply(WEB)
    old = lab.want("web")
    before = lab.wait_healthy(old)
    for daemon in lab.imaged, lab.runtimed:     # the next runtimed has never seen the image
        daemon.kill()
    lab.api.call("POST", "/containers/%s/kill" % before["container_id"])
    lab.runtimed.start()
    lab.wait(lambda: lab.seen(old).get("healthy") and lab.seen(old)["started"] > before["started"], "the restart")
    new = lab.want("web", 1)
    waiting = lab.wait_told(new, lambda gen: gen.get("waits_for") == "jaco-imaged", "waits")
    assert waiting["state"] == "pending" and not waiting.get("code")
    rpc = lab.runtimed.rpc()
    rpc.send("exec.open", node="n1", replica=old, session="s", once=True, command=["true"])
    assert "systemctl restart jaco-imaged" in rpc.receive()[2]["message"]
    lab.imaged.start()
    lab.wait_healthy(new)
    lab.wait(lambda: lab.seen(old).get("content") == before["content"], "the image of the old one")


def connect(lab):  # noqa: F811
    return contextlib.closing(Rpc(lab.root + "/run/imaged/imaged.sock"))


def prune(lab):  # noqa: F811
    """The removed images; None while it cannot prune."""
    with connect(lab) as rpc, contextlib.suppress(RpcError):
        return [name for row in rpc.stream("image.prune") for name in row["names"]]
    return None


def test_open_need_protects_an_image_that_runtimed_had_pulled(lab):  # noqa: F811
    image = "127.0.0.1:1/held:1"    # nobody listens there, so the pull fails and its stream stays open
    lab.api.call("POST", "/images/jaco%2Ftest:1/tag?repo=127.0.0.1:1/held&tag=1")
    lab.imaged.stop()
    pathlib.Path(lab.root, "cache/runtimed/images.json").write_text(json.dumps([{"image": image}]))
    lab.imaged.start()
    with connect(lab) as rpc:
        news = next(rpc.stream("image.need", image=image, obtain=True, always=True))
        assert "cannot pull" in news["failure"]["message"] and not news["failure"].get("missing")
        lab.imaged.wait(lambda: prune(lab) is not None)
        assert prune(lab) == []
    lab.imaged.wait(lambda: prune(lab) == [image])


def test_image_data_after_the_end_is_rejected(lab):  # noqa: F811
    rpc, teller = lab.imaged.rpc(), lab.imaged.rpc()
    lab.imaged.wait_status("ready")
    rpc.send("image.put", session="s", image="shop/none:1", id="sha256:" + 64 * "0")
    assert rpc.receive()[2][0]["event"] == {"node": "n1"}       # send it
    teller.send("image.send", session="s", end=True)
    teller.send("image.send", session="s", data=b"more")
    assert [teller.receive()[2] is None for _ in range(2)] == [True, False]
    assert lab.imaged.call("status")["state"]


def test_rejected_partial_image_does_not_disable_layer_reuse_for_others(lab):  # noqa: F811
    """As when it was built anew while it was on its way."""
    rpc = lab.imaged.rpc()
    lab.imaged.wait_status("ready")
    here = lab.api.call("GET", "/images/jaco/test:1/json")["RootFS"]["Layers"]

    def offer(*layers):
        """Those that need not be sent; then comes something that is no image."""
        rpc.send("image.put", session="s", image="shop/none:1", id="sha256:" + 64 * "0", layers=layers)
        row = rpc.receive()[2][0]["event"]
        sender = lab.imaged.rpc()
        sender.send("image.send", session="s", data=b"no archive", end=True)
        assert rpc.receive()[2]["message"]
        return row.get("layers", [])
    assert offer(*here) == here
    assert offer(*here) == []
    assert offer(*here, "sha256:" + 64 * "1") == here


def test_prune_removes_only_unused_images_that_jaco_added(lab):  # noqa: F811
    rpc = lab.imaged.rpc()
    lab.imaged.wait_status("ready")
    own = lab.api.call("GET", "/images/jaco/test:1/json")["Id"]

    def ask(method, **params):
        rpc.send(method, **params)
        rows = []
        while (message := rpc.receive())[0] == 2:
            rows.append(message[2][0]["event"])
        assert message[2] is None, message
        return rows

    def pruned():
        return [name for row in ask("image.prune") for name in row["names"]]
    for name in ("jaco.local/a:1", "jaco.local/b:1"):
        assert ask("image.put", session="s", image=name, id=own) == [{"node": "n1", "id": own}]
    assert pruned() == []       # who sent them is about to apply what names them
    lab.apply("services: {a: {image: \"jaco.local/a:1\"}, b: {image: \"jaco.local/b:1\"}}\n")
    rid = lab.want("a", image="jaco.local/a:1")
    lab.wait_healthy(rid)
    assert pruned() == []
    # somebody builds another under one of the names
    made = lab.api.call("POST", "/containers/create", {"Image": "jaco/test:1"})["Id"]
    lab.api.call("POST", "/commit?container=%s&repo=jaco.local/b&tag=1&changes=ENV%%20A=1" % made, {})
    lab.api.call("DELETE", "/containers/" + made)
    lab.unwant("a")
    lab.wait(lambda: not lab.seen(rid), "removed")
    assert pruned() == []       # the revision names both
    lab.store.delete("/revision/shop/1")
    gone = []
    lab.imaged.wait(lambda: gone.extend(pruned()) or gone, why="one goes")
    assert gone == ["jaco.local/a:1"] and pruned() == []
    lab.api.call("DELETE", "/images/jaco.local/b:1")


def test_full_disk_on_another_node_prunes_no_local_image(lab):  # noqa: F811
    """Its engine needs room to give an image away.  This one has room, and old revisions keep their images."""
    rpc = lab.imaged.rpc()
    lab.imaged.wait_status("ready")
    own = lab.api.call("GET", "/images/jaco/test:1/json")["Id"]
    answer = lab.raftd.answer

    def answer_as_n2(send, mid, method, req):
        if method == "image.list":
            send([2, method, [{"id": mid, "event": {"node": "n2", "id": "sha256:" + 64 * "2", "created": 1}}]])
            send([1, mid, None, None])
        elif method == "image.get":
            send([1, mid, {"code": "docker_error", "message": "write /tmp/x: no space left on device"}, None])
        else:
            answer(send, mid, method, req)
    lab.raftd.answer = answer_as_n2
    lab.apply("services: {old: {image: 'jaco.local/old:1'}}\n")
    rpc.send("image.put", session="s", image="jaco.local/old:1", id=own)
    while rpc.receive()[0] == 2:
        pass
    assert rpc.call("image.prune") is None      # the revision names it
    lab.store.put("/node/n2", {"host": "n2", "raft_id": 2, "intent": "active"})
    lab.apply("services: {web: {image: 'shop/web:1', pull_policy: never}}\n", 2)
    rid = lab.want("web", image="shop/web:1", revision=2)
    told = lab.wait_told(rid, lambda g: "no space left" in g.get("message", ""), "does not start")
    assert "n2" in told["message"] and "no room for image" not in told["message"], told
    assert lab.api.call("DELETE", "/images/jaco.local/old:1")


def test_source_of_an_image_reports_that_its_engine_is_still_at_work(lab, tmp_path):  # noqa: F811
    relay = Relay(tmp_path / "e.sock", lab.engine.socket)
    lab.restart_imaged(relay.path, env={"JACO_FAULT": "set100:keepalive_ms"})
    relay.hold("/images/get")
    rpc = lab.imaged.rpc()
    rpc.send("image.get", node="n1", image="jaco/test:1")
    assert [rpc.receive()[2][0]["event"].get("data", b"") for _ in range(3)] == [b""] * 3
    relay.release()
    lab.wait(lambda: rpc.receive()[2][0]["event"].get("data"), "the archive")
    rpc.close()
    relay.close()


class LoggedIn(FakeRaftd):
    secrets = []

    def answer(self, send, mid, method, req):
        if method == "registry.secrets":
            send([1, mid, None, {"items": self.secrets}])
        else:
            super().answer(send, mid, method, req)


class Registry(Lab):
    def serve(self):
        self.raftd = LoggedIn(self.root + "/run", "n1", self.store, roles=("ipamd", "imaged", "runtimed"))


def test_new_login_ends_the_backoff_after_a_failed_pull(engine, tmp_path):  # noqa: F811
    lab = Registry(engine, tmp_path)
    image = "127.0.0.1:1/private:1"     # nobody listens there
    try:
        lab.apply(WEB.replace("jaco/test:1", image))
        rid = lab.want("web", image=image)

        def failures():
            return lab.imaged.log().count("pull failed")
        lab.wait(lambda: failures() >= 4, "the wait has become long", 60)
        lab.raftd.secrets = [{"registry": "127.0.0.1:1", "user": "me", "password": "secret"}]
        lab.wait(lambda: "credential: 127.0.0.1:1)" in lab.seen(rid).get("message", ""), "tried with it")
        assert "credential changed, pulling again" in lab.imaged.log()
    finally:
        lab.close()


def test_records_are_copied_once_and_stay_for_an_undone_upgrade(tmp_path):
    def migrate():
        """As in its unit: another user, who may read everything."""
        process = subprocess.Popen(
            ["setpriv", "--reuid=%d" % NOBODY, "--regid=%d" % NOBODY, "--clear-groups", "--inh-caps=+dac_read_search",
             "--ambient-caps=+dac_read_search", BUILD + "/daemons/imaged/jaco-imaged", "--root", tmp_path],
            stderr=subprocess.PIPE, text=True, env=dict(os.environ, ASAN_OPTIONS="detect_leaks=0"))
        with process:
            assert any(line.split()[-1] == "ready" for line in process.stderr)
            process.kill()

    def read(daemon):
        return {name: path.read_text() for name in records if (path := tmp_path / (name % daemon)).exists()}

    ledger, listing, writing = "lib/%s/images-flushed", "cache/%s/images.json", "lib/%s/images-writing"
    records = {ledger: "sha256:1\n", listing: "[]", writing: "", "run/%s/images-checked": ""}
    for name, text in records.items():
        for daemon in "imaged", "runtimed":
            (tmp_path / (name % daemon)).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / (name % "runtimed")).write_text(text)
    (tmp_path / "jacod.yaml").write_text("engine_socket: %s/none.sock\n" % tmp_path)
    for top in "lib", "cache", "run":
        os.chown(tmp_path / top / "imaged", NOBODY, NOBODY)
        (tmp_path / top / "runtimed").chmod(0o700)
    migrate()
    assert read("imaged") == read("runtimed") == records
    assert {(tmp_path / (name % "imaged")).stat().st_uid for name in records} == {NOBODY}

    (tmp_path / (ledger % "imaged")).write_text("sha256:2\n")
    migrate()
    assert read("imaged")[ledger] == "sha256:2\n" and read("runtimed") == records

    (tmp_path / (ledger % "runtimed")).write_text("sha256:3\n")     # the older version has run again
    (tmp_path / (writing % "runtimed")).unlink()
    migrate()
    assert read("imaged") == read("runtimed")
