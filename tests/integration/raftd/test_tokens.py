# SPDX-License-Identifier: Apache-2.0
"""What a token lets its bearer do, see and give away, until when, and how the audit names him."""
import os
import socket
import ssl
import threading

import msgpack
import pytest

from jacorpc import RpcError
from lab_raftds import audit, fails, three, wait  # noqa: F401
from lab_remote import COMPOSE, Remote, deploy, fixture_person, is_over, issue  # noqa: F401


# --- until when -------------------------------------------------------------------------------


def test_a_stream_ends_with_its_token_everywhere(three):
    token = issue(three.nodes[0], "walker")
    streams = [Remote(node, token) for node in three.nodes]
    asked = [s.request("kv.watch", prefixes=["/node/"]) for s in streams]
    for stream in streams:
        assert stream.recv()[0] == 2
    three.nodes[2].rpc().call("token.revoke", identity="walker")
    for stream, want in zip(streams, asked):
        with pytest.raises(RpcError) as caught:
            stream.reply(want)
        assert caught.value.code == "token_revoked"
        assert is_over(stream.sock)
    for node in three.nodes:
        fails("token_revoked", "walker", Remote, node, token)


def test_a_revoked_token_writes_nothing_more_through_any_node(three):
    """The revocation is acknowledged: from then on the next call fails, wherever it is made."""
    for i, node in enumerate(three.nodes * 3):
        name = "writer%d" % i
        far = Remote(node, issue(node, name))
        assert far.call("node.label", host="n1", set={"w": name})["revision"]
        three.nodes[(i + 1) % 3].rpc().call("token.revoke", identity=name)
        with pytest.raises((RpcError, EOFError, ConnectionError, ssl.SSLError)) as caught:
            far.call("node.label", host="n1", set={"w": "after"})
        if isinstance(caught.value, RpcError):
            assert caught.value.code == "token_revoked"
        assert three.nodes[i % 3].members()["n1"]["labels"]["w"] == name


def test_a_session_that_is_ended_on_one_node_is_over_on_all(three):
    token = issue(three.nodes[0], "guest-1", read_only=True)
    begin = lambda node: Remote(node, token).call("session.begin")["token"]     # noqa: E731
    first, other = begin(three.nodes[0]), begin(three.nodes[1])
    with open(three.nodes[1].root + "/raftd.log", encoding="utf-8") as log:
        assert "signed in to the dashboard identity=guest-1" in log.read()
    streams = [Remote(node, first) for node in three.nodes]
    asked = [s.request("kv.watch", prefixes=["/node/"]) for s in streams]
    for stream in streams:
        assert stream.recv()[0] == 2
    fails("permission_denied", "cannot start another", Remote(three.nodes[0], first).call, "session.begin")
    fails("validation_failed", "jaco token revoke guest-1", Remote(three.nodes[0], token).call, "session.end")
    fails("token_invalid", "sign in", three.nodes[0].rpc().call, "session.begin")
    try:
        Remote(three.nodes[2], first).call("session.end")
    except RpcError as error:   # the connection that asked ends as well
        assert error.code == "token_revoked"
    for stream, want in zip(streams, asked):
        with pytest.raises(RpcError) as caught:
            stream.reply(want)
        assert caught.value.code == "token_revoked"
    for node in three.nodes:
        fails("token_invalid", "unknown", Remote, node, first)
        assert Remote(node, other).call("cluster.status")
    listed, = [t for t in three.nodes[0].rpc().call("token.list")["tokens"] if t["identity"] == "guest-1"]
    assert not listed.get("sessions")
    audits = audit(three.nodes[0], "token_issue")
    for _ in range(32):
        newest = begin(three.nodes[0])
    assert audit(three.nodes[0], "token_issue") == audits, "a token that may only read filled the log"
    fails("token_invalid", "unknown", Remote, three.nodes[0], other)
    assert Remote(three.nodes[0], newest).call("cluster.status")
    three.nodes[0].rpc().call("token.revoke", identity="guest-1")
    fails("token_revoked", "guest-1", Remote, three.nodes[0], newest)


def test_a_session_that_begins_disturbs_no_write_of_its_token(three):
    token = issue(three.nodes[0], "busy")
    writers, done = [Remote(node, token) for node in three.nodes], threading.Event()

    def sign_in():
        while not done.is_set():
            Remote(three.nodes[1], token).call("session.begin")
    thread = threading.Thread(target=sign_in)
    thread.start()
    try:
        for i in range(300):
            writers[i % 3].call("token.issue", identity="guest-%d" % i)
    finally:
        done.set()
        thread.join()


def test_tokens_expire_and_are_not_given_twice(three):
    node = three.nodes[0]
    token = issue(node, "short", ttl_ms=4000)
    far = Remote(node, token)
    want = far.request("kv.watch", prefixes=["/node/"])
    with pytest.raises(RpcError) as caught:
        far.reply(want)
    assert caught.value.code == "token_expired"
    fails("token_expired", "short", Remote, node, token)
    issue(node, "once")
    fails("conflict", "once", issue, node, "once")
    fails("token_invalid", "unknown", Remote, node, "0" * 64)


def test_nothing_that_an_expiring_token_gives_away_outlasts_it(three):
    node = three.nodes[0]
    far = Remote(node, issue(node, "guest", ttl_ms=60000))
    own, = [t for t in node.rpc().call("token.list")["tokens"] if t["identity"] == "guest"]
    for more in ({}, {"ttl_ms": 0}, {"ttl_ms": 3600000}, {"ttl_ms": 2 ** 63},
                 {"ttl_ms": 2 ** 64 - int(own["created"])}):
        with pytest.raises(RpcError) as caught:
            far.call("token.issue", identity="heir", **more)
        assert caught.value.code in ("permission_denied", "validation_failed"), caught.value
    fails("permission_denied", "the token of guest expires at 20", far.call, "token.issue",
          identity="heir")
    fails("permission_denied", "issues cannot last longer", far.call, "node.issue_join_token",
          ttl_ms=120000)
    assert far.call("node.issue_join_token")["expires"] <= own["expires"]
    heir = far.call("token.issue", identity="heir", ttl_ms=20000)["token"]
    fails("permission_denied", "the token of heir expires", Remote(node, heir).call, "token.issue",
          identity="heir2", ttl_ms=30000)
    fails("permission_denied", "cannot grant rights that it does not have", far.call,
          "token.issue", identity="heir2", ttl_ms=1000, allow_privileged=True)
    fails("validation_failed", "at most 100 years", node.rpc().call, "token.issue",
          identity="heir2", ttl_ms=2 ** 63)
    full = Remote(node, issue(node, "host"))
    assert full.call("token.issue", identity="heir2")["token"]


# --- who it was -------------------------------------------------------------------------------


def test_what_a_token_may_do_and_until_when_is_shown_and_audited(three, person):
    node = three.nodes[0]
    issue(node, "narrow", read_only=True, deployments=["shop", "blog"], ttl_ms=3600000)
    out = person.ok("--socket", node.path(), "token", "list")
    head = out.splitlines()[0]
    row = next(line for line in out.splitlines() if line.startswith("narrow "))
    assert row[head.index("EXPIRES"):].startswith(("in 59m", "in 60m")), out
    events = [e["event"]["payload"] for page in node.rpc().stream("audit.list", types=["token_issue"])
              for e in page["events"]]
    event = next(e for e in events if e.get("identity") == "narrow")
    assert event["read_only"] == "true" and event["deployments"] == "shop,blog"
    assert event["expires"].startswith("20") and "allow_privileged" not in event
    # all that it may touch, however many they are
    many = ["d%02d-%s" % (i, "x" * 36) for i in range(64)]
    issue(node, "wide", deployments=many)
    event, = [e["event"]["payload"] for page in node.rpc().stream("audit.list", types=["token_issue"])
              for e in page["events"] if e["event"]["payload"].get("identity") == "wide"]
    assert event["deployments"].split(",") == many and "incomplete" not in event


def test_labels_are_words_and_audited(three, person):
    node = three.nodes[0]
    person.ok("--socket", node.path(), "node", "label", "n1", "example.com/zone=a b", "gone=1")
    person.ok("--socket", node.path(), "node", "label", "n1", "gone-")
    for bad in ("up per=x", "a\x1b[2J=x", "\u00e4=x"):
        person.fails("validation_failed", 65, "letters, digits and", "--socket", node.path(), "node",
                     "label", "n1", bad)
    person.fails("validation_failed", 65, "control characters", "--socket", node.path(), "node",
                 "label", "n1", "a=x\x1b[2J")
    labels = node.members()["n1"]["labels"]
    assert labels["example.com/zone"] == "a b" and "gone" not in labels
    events = [e["event"] for page in node.rpc().stream("audit.list", types=["node_label"])
              for e in page["events"]]
    assert [e["payload"]["labels"] for e in events][-2:] == ["example.com/zone=a b,gone=1", "gone-"]
    assert events[-1]["identity"] == "local:root" and events[-1]["payload"]["host"] == "n1"
    node.rpc().call("node.label", host="n1", set={"a": "1", "long": "x" * 5000})
    payload = [e["event"]["payload"] for page in node.rpc().stream("audit.list", types=["node_label"])
               for e in page["events"]][-1]
    assert payload == {"host": "n1", "labels": "a=1", "incomplete": "true"}


def test_a_request_id_is_its_callers_own(three):
    """Two who choose the same id get their own answer; one who asks again gets the first."""
    node, other = three.nodes[:2]
    tokens = [issue(node, name) for name in ("ann", "ben")]
    answers = []
    for i, token in enumerate(tokens):
        apply = {"jaco": b"deployment: once%d\n" % i, "compose": COMPOSE.encode(),
                 "request_id": "same"}
        first = Remote(node, token).call("deploy.apply", **apply)
        assert first["changed"] and first["deployment"] == "once%d" % i
        node.rpc().call("deploy.delete", deployment="once%d" % i)
        wait(lambda: "entry" not in other.rpc().call("kv.get", key="/deployment/once%d" % i))
        again = Remote(other, token).call("deploy.apply", **apply)
        assert again["store_revision"] == first["store_revision"], "not applied a second time"
        assert "entry" not in node.rpc().call("kv.get", key="/deployment/once%d" % i)
        answers.append(first["store_revision"])
    assert answers[0] < answers[1]
    writes = [n.rpc("schedd").call("kv.txn", request_id="same", puts=[
        {"key": "/counter/d/same%d" % i, "value": msgpack.packb({"next": i})}])
        for i, n in enumerate((node, other))]
    assert all(w["succeeded"] for w in writes) and writes[0]["revision"] < writes[1]["revision"]
    assert "entry" in node.rpc("schedd").call("kv.get", key="/counter/d/same1", linearizable=True)


def test_the_audit_names_the_token_and_so_do_relayed_calls(three):
    node = three.nodes[1]
    token = issue(node, "alice")
    far = Remote(node, token)
    assert far.welcome["identity"] == "alice" and far.welcome["host"] == "n2"
    deployed = far.call("deploy.apply", jaco=b"deployment: audited\n",
                        compose=COMPOSE.encode())
    assert deployed["changed"]
    events = [e["event"] for page in node.rpc().stream("audit.list") for e in page["events"]]
    assert [e["identity"] for e in events if e["type"] == "apply"][-1] == "alice"
    # what raftd passes on to another daemon of its node
    path = node.root + "/run/schedd/schedd.sock"
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen()
        for caller, who in ((far, "alice"), (node.rpc(), "local:root")):
            want = caller.request("schedd.plan")
            sock = listener.accept()[0]
            sock.settimeout(60)
            unpacker = msgpack.Unpacker(raw=False)
            while True:
                unpacker.feed(sock.recv(4096))
                message = next(unpacker, None)
                if message:
                    break
            assert message[2:] == ["schedd.plan", [{}, who]]
            sock.sendall(msgpack.packb([1, message[1], None, {"text": "said"}]))
            assert caller.reply(want)["text"] == "said"
            sock.close()
    os.remove(path)
    fails("permission_denied", "on behalf of others", relayed, far, "bob")
    with open(node.root + "/raftd.log", encoding="utf-8") as log:
        assert token not in log.read()


def relayed(rpc, who):
    rpc.next_id += 1
    rpc.send(msgpack.packb([0, rpc.next_id, "hello", [{}, who]]))
    return rpc.reply(rpc.next_id)


# --- scopes -----------------------------------------------------------------------------------


def test_a_read_only_token_reads_and_sees_no_values(three):
    node = three.nodes[0]
    deploy(node, "shop")
    far = Remote(node, issue(node, "reader", read_only=True))
    apply = {"jaco": b"deployment: shop\n", "compose": COMPOSE.encode()}
    for method, params in (("deploy.delete", {"deployment": "shop"}), ("deploy.apply", apply),
                           ("token.issue", {"identity": "x"}), ("node.cordon", {"host": "n1"}),
                           ("node.issue_join_token", {}), ("token.revoke", {"identity": "reader"}),
                           ("daemon.call", {"daemon": "meshd", "method": "mesh.rotate_key",
                                            "params": msgpack.packb({})}),
                           ("volumes.remove", {"deployment": "shop"}), ("mesh.rotate_key", {})):
        fails("permission_denied", "read-only", far.call, method, **params)
    assert far.call("deploy.apply", dry_run=True, **apply)["dry_run"]
    assert far.call("cluster.status")["initialised"]
    number = far.call("kv.get", key="/deployment/shop")["entry"]
    number = msgpack.unpackb(number["value"])["revision"]
    got = far.call("kv.get", key="/revision/shop/%020d" % number)
    ranged = far.call("kv.range", prefix="/revision/shop/")["entries"]
    for entry in ([got["entry"]] if "entry" in got else []) + ranged:
        compose = msgpack.unpackb(entry["value"])["compose"].decode()
        assert "hunter2" not in compose and "PASSWORD" in compose and "busybox" in compose
        assert "(redacted)" in compose
    assert ranged
    fails("permission_denied", "watch revisions", next, far.stream("kv.watch",
                                                                   prefixes=["/revision/shop/"]))
    full = node.rpc().call("kv.range", prefix="/revision/shop/")["entries"]
    assert b"hunter2" in msgpack.unpackb(full[0]["value"])["compose"]


ROUTE = """deployment: %s
routes:
  - domain: %s.example.com
    service: web
    port: 80
    headers: {request: {set: {Authorization: hunter3}}}
    basic_auth: [{user: bob, password_hash: "$2y$05$hunter3hunter3hunter3uZLkm9cUNsnhlWXuJ7PbL5T7N3F1xLiab"}]
"""


LOGIN = """deployment: %s
routes: [{domain: %s.example.com, service: web, port: 80, forward_auth: {url: "http://%s", headers: [%s]}}]
"""


def test_confined_token_uses_only_the_foreign_login_that_an_administrator_chose(three):
    def apply(rpc, url, headers="Remote-User", name="wiki", more=""):
        return rpc.call("deploy.apply", jaco=(LOGIN % (name, name, url, headers) + more).encode(),
                        compose=COMPOSE.encode())

    node, chosen, refusal = three.nodes[0], "web.sso:80/check?key=hunter4", ("permission_denied", "forward_auth")
    ci = Remote(node, issue(node, "wiki-ci", deployments=["wiki", "wiki-pr-*", "notes", "lan"]))
    assert "notes/web does not exist" in str(apply(ci, "web.notes:80/in-scope"))
    apply(ci, "web:80/own")
    fails(*refusal, apply, ci, chosen)
    node.rpc().call("deploy.apply", jaco=b"deployment: lan\n", compose=(COMPOSE + "    network_mode: host\n").encode())
    fails(*refusal, apply, ci, "web.lan:2375/")
    node.rpc().call("deploy.apply", jaco=b"deployment: sso\n", compose=COMPOSE.encode())
    apply(node.rpc(), chosen, "Remote-User, Remote-Name")
    apply(ci, chosen)
    apply(ci, chosen, name="wiki-pr-1", more="preview: {of: wiki}\n")
    fails(*refusal, apply, ci, chosen, name="notes")
    fails(*refusal, apply, ci, chosen, "Authorization")
    for other in ("web.sso:80/private", "web.sso:81/check?key=hunter4", "db.sso:80/check?key=hunter4"):
        fails(*refusal, apply, ci, other)
    reader = Remote(node, issue(node, "wiki-reader", read_only=True))
    stored = msgpack.unpackb(reader.call("kv.get", key="/route/wiki.example.com/")["entry"]["value"])
    assert stored["forward_auth"]["path"] == "/check?(redacted)"
    assert stored["basic_auth"], "a proxyd that ignores forward_auth must refuse all requests"


def test_what_is_secret_in_a_route_is_its_owners(three):
    node = three.nodes[0]
    for name in ("ours", "yours"):
        node.rpc().call("deploy.apply", jaco=(ROUTE % (name, name)).encode(),
                        compose=COMPOSE.encode())
    keys = {name: "/route/%s.example.com/" % name for name in ("ours", "yours")}
    seen = [(Remote(node, issue(node, "looker", read_only=True)), ()),
            (Remote(node, issue(node, "owner", deployments=["ours"])), ("ours",)),
            (Remote(node, issue(node, "all")), ("ours", "yours"))]
    for far, whole in seen:
        got = {e["key"]: e["value"] for e in far.call("kv.range", prefix="/route/")["entries"]}
        told = {}
        for event in far.stream("kv.watch", prefixes=["/route/"]):
            told.update((e["key"], e["value"]) for e in event.get("entries", []))
            if keys.keys() and set(keys.values()) <= set(told):
                break
        for name, key in keys.items():
            for value in (got[key], told[key], far.call("kv.get", key=key)["entry"]["value"]):
                assert (b"hunter3" in value) == (name in whole), (name, whole, value)
                assert b"Authorization" in value and b"bob" in value


WORDS = b"hunter4"  # what a container said last


def say_last_words(node, name):
    """All records that runtimed and schedd make of a container that failed.  Returns their keys."""
    host, replica = node.name, name + "-web-0"
    said = "exited with status 1: " + WORDS.decode()
    gen = {"generation": 1, "state": "failed", "since": 1, "code": "restart_exhausted", "message": said,
           "content": "x@sha256:" + WORDS.decode(), "diagnosis": {"errors": said}}
    seen = "/obs/replica/%s@%s" % (replica, host)
    node.rpc("runtimed").call("obs.put", key=seen, value=msgpack.packb(
        {"id": replica, "deployment": name, "service": "web", "host": host,
         "generations": [gen, dict(gen, generation=2)]}))
    rollout = {"deployment": name, "service": "web", "state": "paused", "to_revision": 1, "done": 0,
               "total": 1, "started": 1, "updated": 1, "code": "health_gate_failed", "reason": said}
    records = {"/rollout/%s/web" % name: rollout,
               "/restart/" + replica: {"count": 3, "since": 1, "exhausted": True, "reason": said}}
    node.rpc("schedd").call("kv.txn", puts=[{"key": key, "value": msgpack.packb(value)}
                                            for key, value in records.items()])
    return [seen, *records]


def test_what_hooks_were_told_is_for_no_tenant(three):
    node = three.nodes[0]
    key = "/obs/node/%s/hooks" % node.name
    told = {"about": "deployment shop", "event": "alarm", "text": WORDS.decode(), "time": 1}
    node.rpc("hookd").call("obs.put", key=key, value=msgpack.packb({"told": [told], "message": "no way"}))
    for identity, rights, is_told in (("hook-tenant", {"deployments": ["other"]}, False),
                                      ("hook-reader", {"read_only": True}, True)):
        value = Remote(node, issue(node, identity, **rights)).call("kv.get", key=key)["entry"]["value"]
        assert b"no way" in value and (WORDS in value) == is_told, identity


def test_scoped_token_sees_only_its_own_requests_and_unknown_names(three):
    node = three.nodes[0]
    owners = [{"deployment": name} for name in ("mine", "theirs")]
    used = {"service": "web", "port": 80, "counts": {"ok": 1}}
    far = Remote(node, issue(node, "requests-tenant", deployments=["mine"]))
    for daemon, topic, record in (
            ("proxyd", "requests", {"routes": [dict(one, **used) for one in owners],
                                    "replicas": [dict(one, **used, replica="r", generation=1) for one in owners]}),
            ("dnsd", "dns", {"generation": 1,
                             "unknown": [dict(one, address="10.0.0.2", name="db") for one in owners]})):
        key = "/obs/node/%s/%s" % (node.name, topic)
        node.rpc(daemon).call("obs.put", key=key, value=msgpack.packb(record))
        value = far.call("kv.get", key=key)["entry"]["value"]
        assert b"mine" in value and b"theirs" not in value


def read_all_ways(far, keys):
    """Key -> its values by get, range and watch."""
    prefixes = ["/obs/replica/", "/rollout/", "/restart/"]
    found = {key: [far.call("kv.get", key=key)["entry"]["value"]] for key in keys}
    told = [far.call("kv.range", prefix=prefix)["entries"] for prefix in prefixes]
    for event in far.stream("kv.watch", prefixes=prefixes):
        if event["kind"] == "synced":
            break
        told.append(event.get("entries", []))
    for entry in sum(told, []):
        if entry["key"] in found:
            found[entry["key"]].append(entry["value"])
    assert all(len(values) == 3 for values in found.values()), found
    return found


def test_last_words_of_a_container_are_for_its_deployments_tokens(three):
    node = three.nodes[0]
    keys = {name: say_last_words(node, name) for name in ("loud", "loud-er")}
    for identity, rights, heard in (
            ("ear-tenant-reader", {"deployments": ["loud"], "read_only": True}, ["loud"]),
            ("ear-tenant", {"deployments": ["loud"]}, ["loud"]),
            ("ear-reader", {"read_only": True}, list(keys)), ("ear-all", {}, list(keys))):
        far = Remote(node, issue(node, identity, **rights))
        for name, own in keys.items():
            for key, values in read_all_ways(far, own).items():
                # a budget's record does not say whose it is, and repeats the replica's
                is_told = name in heard and not (key.startswith("/restart/") and "deployments" in rights)
                for value in values:
                    assert (WORDS in value) == is_told, (identity, key, value)
                    assert b"failed" in value or b"exhausted" in value, "states are everybody's"
        if "deployments" in rights:
            fails("permission_denied", "its deployments", far.call, "schedd.plan")
            fails("permission_denied", "its deployments", far.call, "daemon.call", daemon="schedd",
                  method="schedd.plan", params=msgpack.packb({}))
            fails("permission_denied", "its deployments", far.call, "schedd.without", host=node.name)
            fails("permission_denied", "its deployments", far.call, "metrics.stream")
            fails("permission_denied", "its deployments", far.call, "token.list")
            fails("permission_denied", "its deployments", far.call, "registry.list")
            fails("permission_denied", "all deployments", far.call, "daemon.call", daemon="hookd",
                  method="events.list", params=msgpack.packb({}))
            fails("permission_denied", "its deployments", far.call, "daemon.call", daemon="proxyd",
                  method="metrics", params=msgpack.packb({}))


def test_a_scoped_token_takes_no_secret_of_another_deployment(three):
    node = three.nodes[0]
    compose = b"{services: {web: {image: busybox, secrets: [key]}}, secrets: {key: {content: hunter2}}}"
    node.rpc().call("deploy.apply", jaco=b"deployment: theirs\n", compose=compose)
    entry = node.rpc().call("kv.get", key="/revision/theirs/1")["entry"]
    copy = {"jaco": b"deployment: own\n", "compose": msgpack.unpackb(entry["value"])["compose"], "dry_run": True}
    far = Remote(node, issue(node, "copier", deployments=["own"]))
    fails("validation_failed", "encrypted by another cluster", far.call, "deploy.apply", **copy)
    fails("permission_denied", "does not cover deployment theirs", far.call, "deploy.apply", secrets_of="theirs",
          **copy)
    assert node.rpc().call("deploy.apply", secrets_of="theirs", **copy)["dry_run"]


def test_a_scoped_token_mounts_no_volume_of_another_deployment(three):
    node = three.nodes[0]
    far = Remote(node, issue(node, "mounter", deployments=["safe"]))
    for how in ("name: jaco_theirs_data", "{external: true, name: jaco_theirs_data}"):
        compose = ("services: {web: {image: busybox, volumes: ['d:/d']}}\nvolumes: {d: %s}\n"
                   % (how if how[0] == "{" else "{%s}" % how)).encode()
        fails("permission_denied", "jaco_theirs_data", far.call, "deploy.apply",
              jaco=b"deployment: safe\n", compose=compose, dry_run=True)
        assert node.rpc().call("deploy.apply", jaco=b"deployment: safe\n", compose=compose,
                               dry_run=True)["dry_run"]


def read_record(rpc, key):
    return msgpack.unpackb(rpc.call("kv.get", key=key)["entry"]["value"])


def test_a_scoped_token_reads_no_message_of_another_deployment(three):
    node = three.nodes[0]
    for name in ("diary", "diary-2"):
        node.rpc().call("deploy.apply", jaco=b"deployment: %s\n" % name.encode(), compose=COMPOSE.encode(),
                        message="note on %s." % name)
    far = Remote(node, issue(node, "diarist", deployments=["diary"]))
    events = [e["event"] for page in far.stream("audit.list") for e in page["events"]]
    assert [e["payload"]["message"] for e in events] == ["note on diary."]
    assert read_record(far, "/deployment/diary")["message"] == "note on diary."
    assert read_record(far, "/deployment/diary-2")["message"] == "(redacted)"
    for prefix in ("/audit/", "/au", "/audit/0"):
        fails("permission_denied", "audit log", far.call, "kv.range", prefix=prefix)


def test_a_scoped_token_takes_no_domain_from_a_deployment_that_serves_all(three):
    node = three.nodes[0]
    far = Remote(node, issue(node, "previews", deployments=["kiosk-*"]))

    def apply(rpc, name, domain, more=""):
        jaco = "deployment: %s\nroutes: [{domain: '%s', service: web, port: 80%s}]\n" % (name, domain, more)
        return rpc.call("deploy.apply", jaco=jaco.encode(), compose=COMPOSE.encode())

    def check_refusals():
        fails("permission_denied", '"saas" serves new.example.org', apply, far, "kiosk-1", "new.example.org")
        assert apply(far, "kiosk-1", "old.example.org")["revision"] == 1
        assert apply(far, "kiosk-2", "api-kiosk-2.example.org")["revision"] == 1
    apply(far, "kiosk-1", "old.example.org")
    apply(node.rpc(), "saas", "*", ", ask: 'http://web:80/ask'")
    node.rpc("proxyd").call("kv.txn", puts=[{"key": "/domain/kiosk-3.example.org/", "value": msgpack.packb(
        {"domain": "kiosk-3.example.org", "deployment": "saas", "added": 1, "confirmed": 1})}])
    check_refusals()
    fails("permission_denied", "--allow-privileged", apply, far, "kiosk-3", "kiosk-3.example.org")
    node.rpc().call("deploy.apply", jaco=b"deployment: saas\ndefault_backend: on\n",
                    compose=b"services: {web: {image: x, ports: ['80:80']}}")
    check_refusals()
    node.rpc().call("deploy.delete", deployment="saas")
    assert apply(far, "kiosk-1", "new.example.org")["revision"] == 2


def test_a_scoped_token_keeps_its_route_on_a_domain_that_an_administrator_shared(three):
    node = three.nodes[0]
    far = Remote(node, issue(node, "portal", deployments=["portal"]))

    def apply(rpc, name, path, image="x"):
        jaco = "deployment: %s\nroutes: [{domain: portal.test, path: %s, service: web, port: 80}]\n" % (name, path)
        return rpc.call("deploy.apply", jaco=jaco.encode(), compose=b"services: {web: {image: %s}}" % image.encode())
    apply(far, "portal", "/")
    apply(node.rpc(), "signin", "/oauth2")
    assert apply(far, "portal", "/", "y")["revision"] == 2
    fails("permission_denied", 'belongs to deployment "signin"', apply, far, "portal", "/oauth2/callback")


def test_a_subnet_that_a_token_may_not_choose_stays_unused_after_a_rollback(three):
    node = three.nodes[0]
    far = Remote(node, issue(node, "router", deployments=["routed"]))
    files = {"jaco": b"deployment: routed\n", "compose": b"services: {web: {image: x}}\n"
             b"networks: {default: {ipam: {config: [{subnet: 192.0.2.0/24}]}}}\n"}

    def has_subnet():
        return "192.0.2.0" in str(read_record(node.rpc(), "/deployment/routed")["networks"])
    far.call("deploy.apply", **files)
    far.call("deploy.apply", jaco=files["jaco"], compose=COMPOSE.encode())
    node.rpc("schedd").call("deploy.rollback", deployment="routed", to=1, undoes=2)
    assert not has_subnet()
    assert node.rpc().call("deploy.apply", **files)["revision"] == 4 and has_subnet()


def test_exec_needs_the_right_in_a_job_or_a_sidecar_of_a_privileged_service(three):
    node = three.nodes[0]
    node.rpc().call("deploy.apply", compose=b"""services:
  root: {image: x, privileged: true}
  sidecar: {image: x, pid: "service:root"}
  logged: {image: x, logging: {driver: syslog}}
""", jaco=b"deployment: mixed\njobs: [{name: nightly, service: root, command: id, schedule: '@daily'}]\n")
    far = Remote(node, issue(node, "visitor", deployments=["mixed"]))
    for service, code, words in (("nightly", "permission_denied", "--allow-privileged"),
                                 ("sidecar", "permission_denied", "--allow-privileged"),
                                 ("logged", "unavailable", "runtimed")):
        replica = "mixed-%s-0" % service
        node.rpc("schedd").call("kv.txn", puts=[{"key": "/replica/mixed/%s/0" % service, "value": msgpack.packb(
            {"id": replica, "deployment": "mixed", "service": service, "generations": [
                {"generation": 1, "host": node.name, "revision": 1, "spec_hash": "0", "intent": "run"}]})}])
        fails(code, words, far.call, "exec.open", node=node.name, replica=replica, session="s", command=["id"])


def test_scoped_token_gets_no_backup_job_that_sends_a_password_over_http(three):
    """Its service with the storage's name would receive the password."""
    node = three.nodes[0]
    far = Remote(node, issue(node, "saver", deployments=["safe"]))
    compose = b"{services: {web: {image: x, hostname: nas.test, volumes: ['d:/d']}}, volumes: {d: {}}}"

    def apply(repository, backup=b"{volumes: [d]}", **env):
        node.rpc().call("backup.setup", env={"RESTIC_REPOSITORY": repository, "RESTIC_PASSWORD": "x", **env})
        return far.call("deploy.apply", jaco=b"deployment: safe\nbackup: %s\n" % backup, compose=compose, dry_run=True)
    fails("permission_denied", "over HTTP", apply, "rest:http://me:secret@nas.test/")
    fails("permission_denied", "over HTTP", apply, "rest:http://nas.test/", RESTIC_REST_PASSWORD="secret")
    assert apply("rest:http://me:secret@nas.test/", backup=b"off")["dry_run"]
    for repository in ("rest:https://me:secret@nas.test/", "rest:http://nas.test/", "s3:http://nas.test/acme"):
        assert apply(repository)["dry_run"]
    node.rpc().call("backup.setup")


def test_scoped_token_gets_the_default_protection_and_cannot_change_it(three):
    node = three.nodes[0]
    admin, far = node.rpc(), Remote(node, issue(node, "pipeline", deployments=["site"]))
    compose = b"{services: {web: {image: x, volumes: ['d:/d']}}, volumes: {d: {}}}"
    admin.call("backup.setup", env={"RESTIC_REPOSITORY": "rest:http://me:secret@nas.test/", "RESTIC_PASSWORD": "x"})
    fails("validation_failed", "over HTTP", admin.call, "backup.protect", all=True)
    admin.call("backup.setup", env={"RESTIC_REPOSITORY": "rest:https://me:secret@nas.test/", "RESTIC_PASSWORD": "x"})
    admin.call("backup.protect", all=True)
    fails("permission_denied", "", far.call, "backup.protect")
    first, second = (far.call("deploy.apply", jaco=b"deployment: site\n", compose=compose) for _ in range(2))
    assert first["protect_all"] and b"name: d" in first["derived"] and second["same"]
    assert far.call("kv.get", key="/cluster/protect")["entry"]      # the command reads it
    admin.call("backup.protect")
    admin.call("deploy.delete", deployment="site")
    admin.call("backup.setup")


def test_port_of_another_nodes_sshd_is_refused_and_nothing_is_stored(three):
    node, other = three.nodes[:2]
    key = "/obs/node/%s/ingress" % other.name
    other.rpc("proxyd").call("obs.put", key=key, value=msgpack.packb(
        {"generation": 1, "sshd": ["0.0.0.0:2201", "192.0.2.1:2202"]}))
    wait(lambda: "entry" in node.rpc().call("kv.get", key=key))

    def apply(port, **more):
        return node.rpc().call("deploy.apply", jaco=b"deployment: forge\n",
                               compose=b"services: {git: {image: x, ports: ['%s:22']}}" % port, **more)
    for port in (b"2201", b"192.0.2.7:2201", b"192.0.2.1:2202"):
        fails("reserved_port", "belongs to the SSH server of " + other.name, apply, port)
    for prefix in ("/deployment/forge", "/revision/forge/", "/tcproute/220"):
        assert not node.rpc().call("kv.range", prefix=prefix).get("entries")
    assert apply(b"192.0.2.7:2202", dry_run=True)["dry_run"]


def test_a_deployment_that_already_publishes_a_port_of_sshd_is_still_applied(three):
    node, other = three.nodes[:2]
    key = "/obs/node/%s/ingress" % other.name

    def apply(port, image=b"x"):
        return node.rpc().call("deploy.apply", jaco=b"deployment: gitea\n",
                               compose=b"services: {git: {image: %s, ports: [%s]}}" % (image, port))
    apply(b"'2211:22', '192.0.2.7:2212:22', '2213:22/udp'")
    other.rpc("proxyd").call("obs.put", key=key, value=msgpack.packb(
        {"generation": 2, "sshd": ["0.0.0.0:2211", "192.0.2.1:2212", "0.0.0.0:2213"]}))
    wait(lambda: b"2211" in node.rpc().call("kv.get", key=key).get("entry", {}).get("value", b""))
    for port in (b"'192.0.2.1:2212:22'", b"'2213:22'"):
        fails("reserved_port", "belongs to the SSH server of " + other.name, apply, port)
    assert apply(b"'2211:22'", image=b"y")["revision"] == 2


def test_a_scoped_token_fills_a_volume_that_has_a_name(three, person):
    """Others may use it, of whom this token may not ask; it gets a new one all the same."""
    node = three.nodes[0]
    compose = b"services: {web: {image: busybox, volumes: ['d:/d']}}\nvolumes: {d: {name: ledger}}\n"
    node.rpc().call("deploy.apply", jaco=b"deployment: books\n", compose=compose)
    node.rpc("runtimed").call("obs.put", key="/obs/node/n1/volumes", value=msgpack.packb(
        {"volumes": [{"name": "ledger", "deployment": "books"}]}))
    person.context(node, "filler", issue(node, "filler", deployments=["books"], allow_privileged=True))
    person.fails("parse_failed", 65, "archive", "volume", "import", "books/d", stdin="\0")
    person.ok("rpc", "operation.submit", '{"deployment": "books", "kind": "import", "part": "d"}')


def test_a_scoped_token_acts_on_its_deployments_only(three):
    node = three.nodes[2]
    for name in ("mine", "theirs"):
        deploy(node, name)
    far = Remote(node, issue(node, "tenant", deployments=["mine"]))
    assert far.welcome["deployments"] == ["mine"]
    other = {"jaco": b"deployment: theirs\n", "compose": COMPOSE.encode()}
    mine = {"jaco": b"deployment: mine\n",
            "compose": COMPOSE.replace("plain", "other").encode()}
    assert far.call("deploy.apply", **mine)["changed"]
    assert far.call("deploy.restart", deployment="mine")["revision"]
    assert far.call("kv.range", prefix="/revision/mine/")["entries"]
    assert far.call("kv.get", key="/deployment/theirs")["entry"]
    for method, params in (("deploy.apply", other), ("deploy.apply", dict(other, dry_run=True)),
                           ("deploy.restart", {"deployment": "theirs"}),
                           ("deploy.history", {"deployment": "theirs"}),
                           ("deploy.delete", {"deployment": "theirs"}),
                           ("deploy.scale", {"deployment": "theirs", "service": "web", "replicas": 2}),
                           ("deploy.rollback", {"deployment": "theirs"}),
                           ("volumes.remove", {"deployment": "theirs"}),
                           ("volume.open", {"node": "n3", "session": "s", "deployment": "theirs",
                                            "volume": "jaco_theirs_data"}),
                           ("volume.open", {"node": "n3", "session": "s", "deployment": "mine",
                                            "volume": "jaco_theirs_data"}),
                           ("volume.users", {"node": "n3", "volume": "jaco_mine_data"}),
                           ("volume.send", {"node": "n3", "deployment": "mine", "id": 1, "attempt": 1}),
                           ("standby.source", {"node": "n3", "deployment": "mine", "id": 1, "started": 1}),
                           ("image.put", {"session": "s", "image": "x", "id": "sha256:0"}),
                           ("image.get", {"node": "n3", "image": "x"}), ("image.list", {}), ("image.prune", {}),
                           ("image.prune_all", {}),
                           ("logs.stream", {"deployment": "theirs"}),
                           ("logs.stream", {"replica": "theirs-web-0"}), ("logs.stream", {}),
                           ("kv.range", {"prefix": "/revision/theirs/"}),
                           ("kv.range", {"prefix": "/revision/"}), ("kv.range", {"prefix": "/rev"}),
                           ("kv.range", {"prefix": "/revision/mine"}),
                           ("kv.watch", {"prefixes": ["/node/", "/revision/"]}),
                           ("node.cordon", {"host": "n1"}), ("token.issue", {"identity": "y"}),
                           ("registry.login", {"registry": "r", "user": "u", "password": "p"}),
                           ("mesh.rotate_key", {}), ("node.issue_join_token", {})):
        fails("permission_denied", "tenant", far.call, method, **params)
    # its own volume may be filled: no replica has a part in that
    fails("unavailable", "runtimed", far.call, "exec.send", node="n3", replica="-", session="s", number=0)
    weak = Remote(node, issue(node, "weak"))
    fails("permission_denied", "right", weak.call, "token.issue", identity="z", allow_privileged=True)
    fails("permission_denied", "runs on nodes", weak.call, "registry.login", registry="r", user="u", command="id")


# --- certificates for containers --------------------------------------------------------------


def mounting(deployment, domain=None, route=None):
    mounts = "[{domain: '%s', target: /run/tls}]" % domain if domain else "[]"
    routes = "[{domain: '%s', service: web, port: 80}]" % route if route else "[]"
    jaco = "deployment: %s\nroutes: %s\nservices: [{name: web, certificates: %s}]\n" % (deployment, routes, mounts)
    return {"jaco": jaco.encode(), "compose": b"services: {web: {image: 'busybox:1'}}"}


def test_key_of_a_domain_goes_to_one_deployment(three):
    node = three.nodes[0]
    apply = node.rpc().call
    apply("deploy.apply", **mounting("site", route="www.key.example"))
    apply("deploy.apply", **mounting("mail", "mail.key.example"))
    fails("route_conflict", 'deployment "site"', apply, "deploy.apply", **mounting("third", "www.key.example"))
    fails("route_conflict", 'deployment "mail"', apply, "deploy.apply", **mounting("third", "mail.key.example"))
    fails("route_conflict", 'deployment "mail"', apply, "deploy.apply", **mounting("third", route="mail.key.example"))
    apply("deploy.delete", deployment="mail")
    apply("deploy.apply", **mounting("third", "mail.key.example"))


def test_confined_token_keeps_a_certificate_and_cannot_add_one(three):
    node, own = three.nodes[0], "mx.own.example"
    apply = Remote(node, issue(node, "postmaster", deployments=["mx", "mx2"])).call
    apply("deploy.apply", **mounting("mx", route=own))
    fails("permission_denied", "cannot add the certificate", apply, "deploy.apply", **mounting("mx", own, own))
    node.rpc().call("deploy.apply", **mounting("mx", own))
    apply("deploy.apply", **mounting("mx", own, own))
    apply("deploy.apply", **mounting("mx", own))
    fails("route_conflict", 'deployment "mx"', apply, "deploy.apply", **mounting("mx2", route="*.own.example"))


def test_fault_of_a_run_or_rollout_is_hidden_with_its_message(three):
    node = three.nodes[0]
    fault = {"code": "exited", "output": WORDS.decode()}
    run = {"state": "failed", "started": 1, "message": "failed", "fault": fault}
    records = {
        "/cron/faulty/bill": {"deployment": "faulty", "job": "bill", "clock": "-", "runs": [run],
                              "hourly": {"run": run}},
        "/rollout/faulty/web": {"deployment": "faulty", "service": "web", "state": "paused", "to_revision": 1,
                                "done": 0, "total": 1, "started": 1, "updated": 1, "fault": fault}}
    node.rpc("schedd").call("kv.txn", puts=[{"key": key, "value": msgpack.packb(value)}
                                            for key, value in records.items()])
    for name in "faulty", "other":
        far = Remote(node, issue(node, "fault-of-" + name, deployments=[name]))
        for key in records:
            assert (WORDS in far.call("kv.get", key=key)["entry"]["value"]) == (name == "faulty"), key
