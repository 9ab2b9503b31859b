# SPDX-License-Identifier: Apache-2.0
"""Tries every row of rights.def with a confined and a read-only token, against one raftd.

No other daemon runs, so a request that raftd admits and relays fails with `unavailable`."""
import collections
import contextlib
import os
import pathlib
import socket
import sys

import msgpack
import pytest

from jacorpc import RpcError
from lab_raftds import Cluster, audit, commit, fails
from lab_remote import Remote, issue

sys.path.append(str(pathlib.Path(__file__).parents[2] / "source"))
import rights_table  # noqa: E402

METHODS = rights_table.read_methods()
SCOPE = ["mine", "pr-*"]
DIGEST = "sha256:" + "d1" * 32
TAG = DIGEST[7:31]
SENT = 16  # digits that name the content of sent files
COMPOSE = b"""services:
  web: {image: x, volumes: ['data:/data']}
volumes: {data: {}}
"""
# What a token for some deployments could not apply.
HOST_COMPOSE = b"""services:
  web: {image: x, volumes: ['/etc/app:/data']}
"""
BOUND = {"jaco_mine_etc": "/etc", "jaco_mine_srv": "/srv/mine"}

AT = {"node": "n1", "session": "s"}
# A request of each message that the confined token may send, if it may call the method at all.
REQUESTS = {
    "apply": {"jaco": b"deployment: mine", "compose": COMPOSE, "dry_run": True},
    "backup_open": dict(AT, deployment="mine", part="data", snapshot="latest"),
    "database_query": {"node": "n1", "deployment": "mine", "service": "db"},
    "delete": {"deployment": "pr-1"},
    "deploy_report": {"deployment": "mine", "revision": 1, "traffic": {"requests": 1, "failures": 0}},
    "exec_open": dict(AT, replica="mine-web-0", command=["id"]),
    "exec_send": dict(AT, replica="mine-web-0", number=0),
    "env_set": {"deployment": "mine", "set": {"KEY": "x"}},
    "route_override": {"deployment": "mine"},
    "image_get": {"node": "n1", "image": "x"},
    "image_need": {"image": "x"},
    "image_resolve": {"image": "x"},
    "image_pull": {"node": "n1", "image": "x"},
    "image_put": {"session": "s", "image": "jaco.local/mine/web:" + TAG, "id": DIGEST},
    "lease_ref": {"replica": "mine-web-0", "generation": 1},
    "lease_request": {"deployment": "mine", "replica": "mine-web-0", "generation": 1, "networks": [{"name": "a"}]},
    "operation_ref": {"deployment": "mine", "id": 1},
    "operation_submit": {"deployment": "mine", "kind": "restore", "part": "absent"},
    "part_ref": {"deployment": "mine", "part": "data"},
    "range": {"prefix": "/node/"},
    "scale": {"deployment": "mine", "service": "web", "reset": True},
    "secret_set": {"deployment": "mine", "name": "key", "value": b"x"},
    "standby_ask": {"node": "n1", "deployment": "mine", "id": 1, "started": 1},
    "token_issue": {"identity": "heir"},
    "volume_former": {"node": "n1", "deployment": "mine", "id": 1},
    "volume_open": dict(AT, deployment="mine", volume="jaco_mine_data"),
    "volume_peek": {"node": "n1"},
    "volume_remove": {"node": "n1", "deployment": "mine", "volume": "jaco_mine_data"},
    "volume_send": {"node": "n1", "deployment": "mine", "id": 1, "attempt": 1},
    "volume_users": {"node": "n1", "volume": "jaco_mine_data"},
    "watch": {"prefixes": ["/node/"]},
}
# The request that a nested message is part of, and how.
NESTED = {
    "mount_source": ("apply", lambda one: {"sources": [{"service": "web", "target": "/a", "source": "./a", **one}]}),
    "obs_place": ("apply", lambda one: {"seen": [{"node": "n1", "places": [{"content": "filled", **one}]}]}),
    "service_network": ("lease_request", lambda one: {"networks": [one]}),
}

# Values of a field: those that the confined token may name, and those that it may not.
Values = collections.namedtuple("Values", "own foreign")


def nothing(*values):
    return Values([], list(values))


def anything(*values):
    return Values(list(values), [])


def repository(place):
    return {"RESTIC_PASSWORD": "x", "RESTIC_REPOSITORY": place}


def mounting(mount, volumes="{}"):
    return ("services: {web: {image: x, volumes: [%s]}}\nvolumes: %s" % (mount, volumes)).encode()


DEPLOYMENTS = Values(["mine", "pr-1"], ["theirs", "mine-2", "pr-", "", "pr-1/../theirs", "pr-1_x"])
REPLICAS = Values(["mine-web-0"], ["theirs-web-0", "mine-2-web-0", "mine-web-9", ""])
PATHS = ["/etc", "/srv/mine", "jaco_mine_/../../etc", "jaco_mine_a/b"]
VOLUMES = Values(["jaco_mine_data", "jaco_mine_data.1.2", "jaco_mine_x_data"],
                 ["jaco_theirs_data", "jaco_mine-2_data", "jaco_mine", "ledger", "jaco.theirs-web-0.0123456789ab",
                  "jaco_pr-1_data", "jaco_mine_a:b", "", *PATHS, *BOUND])
FOREIGN_IMAGES = ["jaco.local/theirs/web:" + TAG, "jaco.local/mine-2/web:" + TAG, "jaco.local/mine/../theirs/web:1",
                  "JACO.LOCAL/theirs/web:1", "jaco.local/mine/web@" + DIGEST, "jaco.local/mine/web:1@" + DIGEST,
                  "theirs/web:" + TAG, DIGEST, DIGEST[7:], DIGEST[7:19], DIGEST[7:11]]
IMAGES = Values(["jaco.local/mine/web:" + TAG, "jaco.local/pr-1/web:1"], ["x", "jaco.local/mine", *FOREIGN_IMAGES])
KEYS = Values(["/deployment/theirs", "/replica/theirs/"],
              ["/revision/theirs/", "/revision/mine", "/revision/mine-2/", "/revision/", "/rev", "/audit/", "/a", "/"])
FILES = Values([COMPOSE, mounting("'d:/d'", "{d: {external: true, name: jaco_mine_data}}")], [
    HOST_COMPOSE, mounting("'/srv/mine:/d'"), mounting("'d:/d'", "{d: {name: jaco_theirs_data}}"),
    mounting("'d:/d'", "{d: {driver_opts: {o: bind, device: /srv/mine}}}"),
    mounting("'etc:/d'", "{etc: {}}"), mounting("'d:/d'", "{d: {external: true, name: jaco_mine_srv}}")])

NAMES = {
    **{message + ".deployment": DEPLOYMENTS for message in (
        "backup_open deploy_report deployment_ref exec_open load_query logs_query operation_ref operation_submit "
        "env_set part_ref rollback rollback_data scale secret_set status_query volume_former volume_query "
        "route_override volume_remove").split()},
    "delete.deployment": DEPLOYMENTS._replace(own=["pr-1"]),
    "volume_open.deployment": Values(["mine"], ["pr-1", *DEPLOYMENTS.foreign]),
    "apply.secrets_of": DEPLOYMENTS,
    "backup_open.owner": DEPLOYMENTS,
    "volume_former.owner": DEPLOYMENTS,
    "operation_submit.backup_of": DEPLOYMENTS,
    "watch.routes_of": anything("mine", "theirs"),
    **dict.fromkeys(["lease_request.deployment", "metrics_filter.routes_of", "metrics_query.routes_of",
                     "database_query.deployment", "standby_ask.deployment", "volume_send.deployment"],
                    nothing("mine", "theirs")),
    "token_issue.deployments": nothing(["mine"], ["theirs"]),
    "exec_open.replica": REPLICAS,
    "exec_send.replica": REPLICAS._replace(own=["mine-web-0", "-"]),
    "logs_query.replica": REPLICAS,
    "lease_ref.replica": nothing("mine-web-0", "theirs-web-0"),
    "lease_request.replica": nothing("mine-web-0", "theirs-web-0"),
    "backup_open.volume": VOLUMES,
    "volume_open.volume": VOLUMES,
    "volume_remove.volume": Values(["jaco_mine_data", "jaco.mine-web-0.0123456789ab", "ledger", *BOUND],
                                   ["jaco_theirs_data", "jaco_mine-2_data", *PATHS]),
    "volume_peek.volume": nothing("jaco_mine_data", "jaco_theirs_data"),
    "volume_peek.path": nothing("/srv/mine", "/etc"),
    "volume_peek.inner": nothing("uploads"),
    "apply.original": anything("mine", "theirs"),
    "apply.committed": anything("/srv/git/mine/files"),
    "volume_users.volume": nothing("jaco_mine_data", "jaco_theirs_data"),
    "apply.volumes": Values([{"data": "jaco_mine_data.2"}],
                            [{"data": name} for name in ("jaco_theirs_data", "ledger", *BOUND)]),
    "image_put.image": IMAGES,
    "image_query.image": IMAGES,
    "image_get.image": nothing(*IMAGES.own, DIGEST),
    "image_pull.image": nothing(*IMAGES.own, DIGEST),
    **dict.fromkeys(["image_need.image", "image_resolve.image"], nothing(*IMAGES.own, DIGEST)),
    **dict.fromkeys(["image_need.id", "image_need.local", "image_resolve.now", "image_resolve.next"], nothing(DIGEST)),
    "image_get.have": nothing([DIGEST]),
    "network_ref.name": nothing("shared"),
    "service_network.name": nothing("default"),
    "token_issue.networks": nothing(["shared"]),
    "backup_storage.env": nothing(repository("/srv/backups"), repository("s3:https://storage.test/a")),
    "backup_open.storage": nothing(repository("/srv/backups"), repository("s3:https://storage.test/a")),
    "places_query.paths": nothing(["/srv/mine"], ["/var/lib/jaco/files/mine/data"], ["/etc"]),
    "mount_source.source": anything("./data", "/etc"),
    "mount_source.target": anything("/data"),
    "obs_place.place": anything("/etc"),
    "get.key": KEYS._replace(own=[*KEYS.own, "/revision/mine/1"]),
    "range.prefix": KEYS._replace(own=[*KEYS.own, "/revision/pr-1/"]),
    "watch.prefixes": Values([["/node/", key] for key in KEYS.own], [["/node/", key] for key in KEYS.foreign]),
    "load_query.nodes": Values([False], [True]),
    "apply.jaco": Values([b"deployment: mine", b"deployment: pr-1"], [b"deployment: theirs", b"deployment: mine-2"]),
    "apply.compose": FILES,
}
FILTERS = ["load_query.deployments", "past_query.deployments", "sizes_query.deployments", "status_query.deployments"]
TRIED = {*NAMES, *FILTERS}


def tries(*rows):
    """Marks the test of rows that need more than a list of values."""
    TRIED.update(rows)
    return lambda test: test


class Lab:
    """A raftd with the deployments mine, mine-2, theirs and pr-host, and a connection for each kind of token."""

    def __init__(self, node):
        self.node, self.admin = node, node.rpc()
        self.admin.call("backup.setup", env=repository("/storage"))
        for name in ("mine", "mine-2", "theirs", "pr-host"):
            is_on_host = name == "pr-host"
            jaco = "{deployment: %s, backup: {volumes: [%s]}}" % (name, "/etc/app" if is_on_host else "data")
            self.admin.call("deploy.apply", jaco=jaco.encode(), compose=HOST_COMPOSE if is_on_host else COMPOSE)
            self.put("/replica/%s/web/0" % name, id=name + "-web-0", deployment=name, service="web", generations=[
                {"generation": 1, "host": "n1", "revision": 1, "spec_hash": "0", "intent": "run"}])
        self.report("/obs/node/n1/volumes", bound=BOUND)
        self.confined = self.connect("confined", deployments=SCOPE)
        self.confined_reader = self.connect("confined-reader", deployments=SCOPE, read_only=True)
        self.reader = self.connect("reader", read_only=True)
        self.unprivileged = self.connect("unprivileged")
        self.privileged = self.connect("privileged", allow_privileged=True)

    def connect(self, name, **rights):
        return Remote(self.node, issue(self.node, name, **rights))

    def put(self, key, /, **record):
        commit(self.node.rpc("schedd"), puts=[{"key": key, "value": msgpack.packb(record)}])

    def report(self, key, /, **record):
        self.node.rpc("runtimed").call("obs.put", key=key, value=msgpack.packb(record))

    def relay(self, rpc, daemon, method, params):
        """The parameters that @daemon gets from raftd."""
        path = "%s/run/%s/%s.sock" % (self.node.root, daemon, daemon)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with socket.socket(socket.AF_UNIX) as listener, contextlib.ExitStack() as stack:
            listener.settimeout(30)
            listener.bind(path)
            stack.callback(os.remove, path)
            listener.listen()
            want = rpc.request(method, **params)
            sock = stack.enter_context(listener.accept()[0])
            sock.settimeout(30)
            message = next(msgpack.Unpacker(sock.makefile("rb", buffering=0)))
            sock.sendall(msgpack.packb([1, message[1], None, {}]))
            rpc.reply(want)
        return message[3][0]


@pytest.fixture(name="lab", scope="module")
def fixture_lab(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("rights"))
    try:
        yield Lab(cluster.grow(1).nodes[0])
    finally:
        cluster.stop()


def is_admitted(rpc, method, params):
    """Did the request get past all checks of rights?  A stream may stay open."""
    want = rpc.request(method, **params)
    while True:
        message = rpc.recv()
        if message[0] == 2 and message[2][0]["id"] == want:
            return True
        if message[0] == 1 and message[1] == want:
            error = message[2] or {"code": "ok"}
            assert error["code"] not in ("internal", "too_many_requests"), error
            return error["code"] not in ("permission_denied", "unknown_method")  # daemon.call carries no stream


def carrying(method, params):
    return {"daemon": "runtimed", "method": method, "params": msgpack.packb(params)}


def list_requests(row, values):
    """(method, is it for read-only tokens, parameters) for each value in each method that has the field."""
    message, field = row.split(".")
    message, nest = NESTED.get(message, (message, dict))
    methods = [name for name, method in METHODS.items() if method.message == message]
    assert methods, row
    return [(name, METHODS[name].is_read or name == "deploy.apply",
             {**REQUESTS.get(message, {}), **nest({field: value})}) for name in methods for value in values]


@pytest.mark.parametrize("row", NAMES)
def test_confined_token_names_only_what_is_its_own(lab, row):
    for method, _, params in list_requests(row, NAMES[row].own):
        assert is_admitted(lab.confined, method, params), (method, params)
    admitted = [(method, params) for method, _, params in list_requests(row, NAMES[row].foreign)
                if is_admitted(lab.confined, method, params) or
                not METHODS[method].symbol.startswith("raftd") and
                is_admitted(lab.confined, "daemon.call", carrying(method, params))]
    assert not admitted


@pytest.mark.parametrize("row", NAMES)
def test_read_only_token_reads_the_same_and_changes_nothing(lab, row):
    for method, is_read, params in list_requests(row, NAMES[row].own):
        assert is_admitted(lab.confined_reader, method, params) == is_read, (method, params)
        assert is_admitted(lab.reader, method, params) == is_read, (method, params)
    for method, is_read, params in list_requests(row, NAMES[row].foreign):
        assert not is_admitted(lab.confined_reader, method, params), (method, params)
        assert is_read or not is_admitted(lab.reader, method, params), (method, params)
        assert is_read or not is_admitted(lab.reader, "daemon.call", carrying(method, params)), (method, params)


@pytest.mark.parametrize("row, allowed, refused", [
    *((row, ["jaco_theirs_data", "ledger", "jaco_mine_srv"], [*PATHS, "jaco_mine_etc"])
      for row in ("backup_open.volume", "volume_open.volume", "volume_peek.volume")),
    ("volume_peek.path", ["/srv/a"], ["/etc", "/srv/.."]),
    ("apply.volumes", [{"data": "ledger"}, {"data": "jaco_mine_srv"}], [{"data": "jaco_mine_etc"}]),
    ("apply.compose", [mounting("'srv:/d'", "{srv: {}}")], [HOST_COMPOSE, mounting("'etc:/d'", "{etc: {}}")]),
    ("places_query.paths", [["/srv/a", "/var/lib/jaco/files/theirs/data"]],
     [["/srv/a", path] for path in ("/etc", "/srv/a/b", "/srv/..", "/srv/.", "/srv/a/../b", "/var/lib/jaco/files/a")]),
    ("backup_storage.env", [repository(place) for place in ("s3:https://storage.test/a", "/srv/backups/")],
     [repository("/etc/cron.d"), repository("/srv/backups/../../etc")]),
    ("exec_open.replica", ["theirs-web-0"], ["pr-host-web-0"]),
], ids=lambda value: value if isinstance(value, str) else "")
def test_path_of_a_node_needs_the_privilege_in_every_method(lab, row, allowed, refused):
    for method, _, params in list_requests(row, allowed):
        assert is_admitted(lab.unprivileged, method, params), (method, params)
    for method, _, params in list_requests(row, refused):
        assert not is_admitted(lab.unprivileged, method, params), (method, params)
        assert is_admitted(lab.privileged, method, params), (method, params)


def test_token_keeps_a_bound_volume_only_if_an_administrator_applied_it_without_options(lab):
    def apply(rpc, options):
        return rpc.call("deploy.apply", jaco=b"deployment: pr-bound", compose=mounting("'d:/d'", "{d: %s}" % options))
    apply(lab.admin, "{driver_opts: {type: none, o: bind, device: /opt}}")
    lab.report("/obs/node/n1/volumes", bound={**BOUND, "jaco_pr-bound_d": "/opt"})
    fails("permission_denied", "bound to /opt on n1", apply, lab.confined, "{}")
    apply(lab.admin, "{}")
    assert apply(lab.confined, "{}")["revision"] == 2


def test_backup_is_restored_into_a_volume_of_the_owner(lab):
    params = dict(REQUESTS["backup_open"], owner="pr-1")
    assert is_admitted(lab.confined, "backup.open", dict(params, volume="jaco_pr-1_data.1"))
    assert not is_admitted(lab.confined, "backup.open", dict(params, volume="jaco_mine_data.1"))


@pytest.mark.parametrize("row", FILTERS)
def test_filter_is_the_scope_of_the_token(lab, row):
    (method, _, params), = list_requests(row, [["theirs"]])
    daemon = METHODS[method].symbol.split("_")[0]
    for rpc in lab.confined, lab.confined_reader:
        assert lab.relay(rpc, daemon, method, params)["deployments"] == SCOPE
        assert lab.relay(rpc, daemon, method, {})["deployments"] == SCOPE
        assert not is_admitted(rpc, "daemon.call", carrying(method, {}))
    assert lab.relay(lab.reader, daemon, method, params)["deployments"] == ["theirs"]


@tries("image_put.deployments", "image_put.id", "image_put.layers")
def test_runtimed_learns_whose_layers_an_upload_may_use(lab):
    """tests/e2e/images shows what it does with that."""
    put = dict(REQUESTS["image_put"], layers=[DIGEST], deployments=["theirs"], verify=False)
    assert lab.relay(lab.confined, "imaged", "image.put", put) == dict(put, deployments=SCOPE, verify=True)
    for rpc in lab.unprivileged, lab.admin:
        assert not lab.relay(rpc, "imaged", "image.put", put).get("deployments")
    fails("unknown_method", "this way", lab.confined.call, "daemon.call", **carrying("image.list", {
        "image": put["image"]}))
    for rpc in lab.confined, lab.confined_reader, lab.reader:
        assert not is_admitted(rpc, "daemon.call", carrying("image.put", put))
    assert not is_admitted(lab.confined, "image.list", {})


@tries("daemon_call.method", "daemon_call.params")
def test_daemon_call_bypasses_no_audit(lab):
    assert is_admitted(lab.confined_reader, "daemon.call", carrying("status", {}))
    for method, params in (("volume.remove", REQUESTS["volume_remove"]), ("volumes.remove", {"deployment": "pr-2"})):
        for rpc in lab.confined, lab.confined_reader, lab.unprivileged, lab.admin:
            assert not is_admitted(rpc, "daemon.call", carrying(method, params)), method
        before = len(audit(lab.node, "delete"))
        assert is_admitted(lab.confined, method, params) and len(audit(lab.node, "delete")) == before + 1


@tries("exec_open.path", "exec_open.workdir")
@pytest.mark.parametrize("more", [{"path": "/data"}, {"path": "/data", "into": True},
                                  {"workdir": "/data", "command": ["id"]}])
def test_path_in_a_container_leads_to_no_path_of_a_node(lab, more):
    assert is_admitted(lab.confined, "exec.open", dict(AT, replica="mine-web-0", **more))
    assert not is_admitted(lab.confined, "exec.open", dict(AT, replica="pr-host-web-0", **more))
    assert not is_admitted(lab.reader, "exec.open", dict(AT, replica="mine-web-0", **more))


def test_command_in_a_service_without_replicas_needs_the_rights_for_that_service(lab):
    def run(rpc, deployment, service="web", revision=1):
        return rpc.call("exec.open", **AT, replica="-", once=True, command=["id"], deployment=deployment,
                        service=service, revision=revision)
    for code, rpc, *target in (("unavailable", lab.confined, "mine"),    # it is passed on, but there is no runtimed
                               ("unavailable", lab.privileged, "pr-host"),
                               ("permission_denied", lab.confined, "theirs"),
                               ("permission_denied", lab.confined, "pr-host"),
                               ("permission_denied", lab.reader, "mine"),
                               ("conflict", lab.confined, "mine", "backup-data"),
                               ("conflict", lab.confined, "mine", "web", 7),
                               ("unknown_service", lab.confined, "mine", "none")):
        with pytest.raises(RpcError) as refused:
            run(rpc, *target)
        assert refused.value.code == code, target


@tries("operation_submit.part")
def test_restore_writes_to_no_path_of_a_node(lab):
    def restore(rpc, deployment, part):
        return rpc.call("operation.submit", deployment=deployment, kind="restore", part=part, confirmed=True)["id"]
    for rpc in lab.confined, lab.unprivileged, lab.reader:
        fails("permission_denied", "", restore, rpc, "pr-host", "etc-app")
    assert restore(lab.privileged, "pr-host", "etc-app")
    lab.confined.call("deploy.apply", jaco=b"{deployment: pr-data, backup: {volumes: [data]}}", compose=COMPOSE)
    fails("path_not_found", "", restore, lab.confined, "pr-data", "../theirs/data")
    fails("permission_denied", "read-only", restore, lab.confined_reader, "pr-data", "data")
    assert restore(lab.confined, "pr-data", "data")


def test_rollback_with_data_needs_the_rights_to_its_revision_and_its_parts(lab):
    def roll_back(rpc, name):
        plan = rpc.call("deploy.rollback_data", deployment=name, to=1)
        return rpc.call("deploy.rollback_data", deployment=name, to=1, current=plan["current"],
                        parts=[dict(part, snapshot="0123abcd") for part in plan["parts"]])["parts"][0]["operation"]
    for name, first in ("pr-back", COMPOSE), ("pr-was", COMPOSE.replace(b"data:/data'", b"data:/data', '/etc:/e'")):
        for compose in first, COMPOSE.replace(b"image: x", b"image: y"):
            lab.admin.call("deploy.apply", jaco=b"{deployment: %s, backup: {volumes: [data]}}" % name.encode(),
                           compose=compose)
    fails("permission_denied", "read-only", roll_back, lab.confined_reader, "pr-back")
    fails("permission_denied", "", roll_back, lab.confined, "pr-was")
    assert roll_back(lab.confined, "pr-back") and roll_back(lab.privileged, "pr-was")


@tries("backup_open.path")
def test_one_file_needs_the_rights_for_a_restore(lab):
    params = dict(REQUESTS["backup_open"], path="a", put=True)
    for rpc in lab.confined, lab.unprivileged, lab.reader:
        assert not is_admitted(rpc, "backup.open", dict(params, deployment="pr-host", part="etc-app"))
    lab.confined.call("deploy.apply", jaco=b"{deployment: pr-file, backup: {volumes: [data]}}", compose=COMPOSE)
    params.update(deployment="pr-file")
    assert lab.relay(lab.confined, "runtimed", "backup.open", params)["put"]
    assert not is_admitted(lab.confined_reader, "backup.open", dict(params, put=False))
    lab.confined.call("operation.submit", deployment="pr-file", kind="restore", part="data", confirmed=True)
    fails("conflict", "restore of pr-file/data is in progress", lambda: lab.confined.call("backup.open", **params))


@tries("apply.anonymous")
def test_anonymous_volume_is_imported_only_from_an_own_volume(lab):
    params = dict(REQUESTS["apply"], anonymous={"old": "web:/old"})
    for rpc in lab.confined, lab.confined_reader:
        assert rpc.call("deploy.apply", volumes={"old": "jaco_mine_old"}, **params)["changed"]
        fails("validation_failed", "cannot import old", rpc.call, "deploy.apply", **params)
        for name in ("jaco_theirs_data", "ab" * 32, *BOUND):
            fails("permission_denied", name, rpc.call, "deploy.apply", volumes={"old": name}, **params)


@tries("apply.networks")
def test_confined_token_creates_no_shared_network(lab):
    params = {"jaco": b"deployment: pr-net", "networks": ["edge"],
              "compose": b"services: {web: {image: x, networks: [e]}}\nnetworks: {e: {external: true, name: edge}}"}
    lab.confined.call("deploy.apply", **params)
    fails("permission_denied", "read-only", lab.reader.call, "deploy.apply", **params)
    assert "entry" not in lab.admin.call("kv.get", key="/network/edge")
    lab.unprivileged.call("deploy.apply", **params)
    assert "entry" in lab.admin.call("kv.get", key="/network/edge")


@tries("range.after")
def test_range_stays_below_its_prefix(lab):
    for rpc in lab.confined, lab.confined_reader:
        assert rpc.call("kv.range", prefix="/revision/mine/", after="/revision/mine/0")["entries"]
        for after in ("/audit/", "/revision/mine-2/", "/revision/theirs/"):
            entries = rpc.call("kv.range", prefix="/revision/mine/", after=after).get("entries", [])
            assert all(entry["key"].startswith("/revision/mine/") for entry in entries), after


def test_every_row_is_tried():
    assert TRIED == {"%s.%s" % (row.message, row.field) for row in rights_table.read_rows() if row.macro != "PLAIN"}


def test_method_without_a_row_is_refused_to_a_confined_token(lab):
    calls = rights_table.read_calls()
    for name, method in METHODS.items():
        if method.symbol not in calls and method.message == "nothing":
            assert not is_admitted(lab.confined, name, {}), name


# --- images of other deployments ----------------------------------------------------------------

IMAGE_PLACES = {
    "image": "services: {web: {image: '%s'}}",
    "mount": "services: {web: {image: x, volumes: [{type: image, source: '%s', target: /i}]}}",
    "platform": "services: {web: {image: 'jaco.local/mine/web:1', x-jaco-platforms: {linux/arm64: '%s'}}}",
    "seed": "services: {web: {image: x}}\nx-jaco-directories: {d: {path: /srv/d, source: ./d, seed: '%s'}}",
}


@pytest.mark.parametrize("place", IMAGE_PLACES)
def test_files_of_a_confined_token_name_no_image_of_another_deployment(lab, place):
    def is_applied(image):
        try:
            return lab.confined.call("deploy.apply", **dict(REQUESTS["apply"],
                                                            compose=(IMAGE_PLACES[place] % image).encode()))
        except RpcError as error:
            assert error.code in ("permission_denied", "validation_failed"), error
            return False
    sent = "jaco.local/%s/files/" + "c" * SENT + ":" + TAG
    assert is_applied(sent % "mine")
    assert not list(filter(is_applied, [sent % "theirs", "theirs-web", *FOREIGN_IMAGES]))


def test_confined_token_reads_no_digest_of_another_deployment(lab):
    built = "jaco.local/%s/web:" + TAG
    for name in ("pr-built", "built"):
        image = built % name
        lab.admin.call("deploy.apply", jaco=b"deployment: " + name.encode(), compose=("""services:
  web: {image: '%s', x-jaco-platforms: {linux/arm64: '%s'}}
  pinned: {image: 'x@%s', volumes: [{type: image, source: 'jaco.local/%s/files/%s:%s', target: /i}]}
  named: {image: 'nginx:1'}
""" % (image, image, DIGEST, name, "c" * SENT, TAG)).encode())
        gen = {"generation": 1, "image": image, "content": DIGEST}
        wanted = dict(gen, host="n1", revision=1, spec_hash="0", intent="run")
        whose = {"id": name + "-web-0", "deployment": name, "service": "web"}
        keys = ["/replica/%s/web/0" % name, "/cron/%s/drill" % name, "/obs/replica/%s-web-0@n1" % name]
        lab.put(keys[0], generations=[wanted], previous=wanted, **whose)
        lab.put(keys[1], deployment=name, job="drill", clock="-", tested=image)
        lab.report(keys[2], host="n1", generations=[dict(gen, state="running", since=1, newer=DIGEST)], **whose)
        for key in ["/deployment/" + name, *keys]:
            for rpc, may_see in ((lab.confined, name != "built"), (lab.confined_reader, name != "built"),
                                 (lab.reader, True)):
                value = rpc.call("kv.get", key=key)["entry"]["value"]
                assert (TAG.encode() in value) == may_see and name.encode() in value, (key, value)
                assert not key.startswith("/deployment/") or b"nginx:1" in value
