# SPDX-License-Identifier: Apache-2.0
"""A standby of the kind copy, for a busy SQLite file and its uploads.  The tests continue from each other."""
import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import time

import msgpack
import pytest

import lab_databases
from lab import COMMAND_S, JACO, at_end_of_test, begin, wait_for, write_manifest
from lab_cluster import Cluster
from unreported import silent_writer

# A freeze of 100 ms more is long enough for a test to see it.
FAULTS = "set1000:standby_interval_ms,sleep100:standby_frozen"
SQL = "sqlite3 -cmd '.timeout 60000' /srv/db"
# An upload is written before its row, and numbered by the rows.
ORDERS = f"""trap exit TERM
{SQL} "create table if not exists uploads(n integer primary key);
       create table if not exists accounts as with recursive i(n) as (select 0 union select n + 1 from i limit 2000)
       select n, 0 as balance, randomblob(2000) as pad from i"
while n=$({SQL} 'select count(*) from uploads'); do
    echo $n $RANDOM$RANDOM | tee /uploads/$n && {SQL} "insert into uploads values ($n)"
    sleep 0.3
done"""
# Another service rewrites many pages in each transaction, and keeps the sum of the balances at 0.
TRANSFERS = f"""trap exit TERM
while sleep 0.3; do
    {SQL} "update accounts set balance = balance + n / 100 % 2 * 2 - 1 where n % 100 = $((RANDOM % 100))"
done"""


def service(script, *volumes):
    return {"image": "sqlite:test", "entrypoint": ["sh", "-c", script.replace("$", "$$")], "volumes": volumes,
            "healthcheck": {"test": ["CMD", "true"], "interval": "5s", "timeout": "2m", "retries": 1}}


@pytest.fixture(scope="module")
def cluster():
    if os.geteuid() != 0:
        pytest.skip("needs root: network namespaces and an engine")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JACO_FAULT", FAULTS)
        with Cluster(config="unreachable_after: 3s\n") as c:    # a shorter fence would stop the services
            c.each(lambda host: lab_databases.make_image(host.socket, "sqlite"))
            compose = {"services": {"db": service(ORDERS, "data:/srv", "./uploads:/uploads"),
                                    "bank": service(TRANSFERS, "data:/srv", "more:/more")},
                       "volumes": {"data": {}, "more": {}}}
            overlay = {"deployment": "shop", "acme": "off", "services": [
                {"name": "db", "standby": True, "rollout": {"monitor": "0s"}},
                {"name": "bank", "rollout": {"monitor": "0s"}}]}
            c.n1.apply(write_manifest(c.n1, "shop", json.dumps(compose), json.dumps(overlay)))
            yield c


def standby(cluster):
    return json.loads(cluster.alive()[0].jaco("status", "shop", "-o", "json").stdout)["standbys"][0]


def await_pass(cluster):
    """Until a pass that began after this call is on the standby's disk: (the primary's host, the standby's)."""
    seen = set()

    def look():
        row = standby(cluster)
        seen.update([row["copied"]] if row["state"] == "current" else [])
        return len(seen) > 2 and row
    row = wait_for("a pass", look)
    return getattr(cluster, row["primary"]), getattr(cluster, row["node"])


def volumes(host, prefix="jaco_shop_"):
    found = host.api.call("GET", "/volumes")["Volumes"] or []
    return {volume["Name"]: volume["Mountpoint"] for volume in found if volume["Name"].startswith(prefix)}


def name_of_copy(host, volume):
    return wait_for("the copy", lambda: [
        row["volume"] for row in host.get("get", "volumes", "shop")
        if row.get("standby_of") and row["node"] == host.name and row["volume"].startswith("jaco_shop_" + volume)])[-1]


def copy_of_data(host):
    return volumes(host)[name_of_copy(host, "data")]


def judge(data, tmp_path):
    """Checks a database that nothing writes to, and returns its number of rows.  Each pass has a journal."""
    scratch = shutil.copytree(data, tmp_path / "judged", ignore=shutil.ignore_patterns(".jaco-journal"))
    with contextlib.closing(sqlite3.connect(scratch / "db")) as db:
        assert db.execute("pragma integrity_check").fetchall() == [("ok",)]
        assert db.execute("select sum(balance), max(balance) > 0 from accounts").fetchall() == [(0, 1)]
        rows = db.execute("select count(*) from uploads").fetchone()[0]
    shutil.rmtree(scratch)
    return rows


def uploads(cluster):
    """All hosts share one file system."""
    return cluster.n1.dir + "/app-shop/uploads"


def upload_time(directory, n):
    """The service writes the upload again if its row was lost."""
    return os.stat("%s/%d" % (directory, n)).st_mtime_ns


def query(cluster, sql):
    """That node may hear of a promotion later than the one that ran the command."""
    host = cluster.alive()[0]
    wait_for("the replica", lambda: host.do("exec", "shop/db", "--", "echo"))
    return host.do("exec", "shop/db", "--", "sh", "-c", '%s "%s"' % (SQL, sql)).split()


def await_upload(cluster):
    n = len(os.listdir(uploads(cluster)))
    wait_for("an upload", lambda: len(os.listdir(uploads(cluster))) > n)


def containers(host):
    return {c["Id"]: c["State"] for c in host.api.inspected() if "jaco.replica_id" in c["Config"]["Labels"]}


def stop_during(what, pid, is_due):
    """Stops the process @pid at a moment when @is_due() holds."""
    def attempt():
        if not is_due():
            return False
        os.kill(pid, signal.SIGSTOP)
        return is_due() or os.kill(pid, signal.SIGCONT)

    def resume():
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)
    at_end_of_test.append(resume)
    wait_for(what, attempt, is_brief=True)


def stop_runtimed_in_freeze(host):
    """Both services are frozen at once."""
    def is_traced(pid):
        with open("/proc/%d/status" % pid) as file:
            return "TracerPid:\t0\n" not in file.read()
    pids, runtimed = [state["Pid"] for state in containers(host).values()], host.pid("runtimed")
    assert len(pids) == 2
    stop_during("a freeze", runtimed, lambda: all(is_traced(pid) for pid in pids))
    return runtimed


def test_freeze_ends_although_runtimed_is_stopped_or_killed(cluster):
    primary, other = await_pass(cluster)
    before = {name: state["StartedAt"] for name, state in containers(primary).items()}

    def outlast_a_freeze():
        """The pass succeeds if runtimed had already asked for the thaw."""
        runtimed = stop_runtimed_in_freeze(primary)
        await_upload(cluster)
        os.kill(runtimed, signal.SIGCONT)
        await_pass(cluster)
        return "within a freeze of one second" in other.log("runtimed")
    wait_for("a pass that fails", outlast_a_freeze)
    assert {name: state["StartedAt"] for name, state in containers(primary).items()} == before
    assert "paused" not in primary.log("runtimed") and "degraded" not in primary.log("runtimed")
    stop_runtimed_in_freeze(primary)
    primary.kill("runtimed")
    await_upload(cluster)
    await_pass(cluster)


def test_sender_uses_fanotify_in_its_container_and_a_missed_change_is_a_fault(cluster):
    primary, other = await_pass(cluster)
    path = volumes(primary)["jaco_shop_data"] + "/scanned"
    with open(path, "w") as file:
        file.write("old")
    os.chown(path, 999, 999)
    with silent_writer(path) as overwrite:
        wait_for("a timestamp that is trusted", lambda: time.time() > os.stat(path).st_ctime + 2.1)
        await_pass(cluster)
        overwrite(b"new")
    wait_for("the fault", lambda: "data/scanned" in json.dumps(primary.condition("daemon_fault")))
    await_pass(cluster)
    with open(copy_of_data(other) + "/scanned") as file:
        assert file.read() == "new"


def test_volume_of_a_standby_cannot_be_removed(cluster):
    other = getattr(cluster, standby(cluster)["node"])
    name = copy_of_data(other).split("/")[-2]
    refused = other.jaco("rpc", "volume.remove", json.dumps({"node": other.name, "deployment": "shop", "volume": name}))
    assert refused.returncode != 0 and "is the standby of shop/db" in refused.stderr, refused.stderr


def test_replaced_directory_is_not_copied_until_the_original_is_back(cluster, tmp_path):
    cluster.n1.do("stop", "shop", "--wait")
    primary, other = await_pass(cluster)
    rows = judge(copy_of_data(other), tmp_path)
    assert len(os.listdir(uploads(cluster))) in (rows, rows + 1)
    os.rename(uploads(cluster), uploads(cluster) + ".away")
    cluster.n1.do("start", "shop", "--wait")
    wait_for("the standby to detach", lambda: standby(cluster)["state"] == "detached")
    assert judge(copy_of_data(other), tmp_path) == rows
    cluster.n1.do("stop", "shop", "--wait")
    shutil.copytree(uploads(cluster), uploads(cluster) + ".away", dirs_exist_ok=True)
    shutil.rmtree(uploads(cluster))
    os.rename(uploads(cluster) + ".away", uploads(cluster))
    cluster.n1.do("start", "shop", "--wait")


def test_power_cut_of_the_standby_in_a_pass_then_promotion_loses_nothing(cluster, tmp_path):
    primary, other = await_pass(cluster)
    journal = copy_of_data(other) + "/.jaco-journal"
    stop_during("a pass", other.pid("runtimed"), lambda: os.path.exists(journal))
    other.power_cut()
    other.power_on()
    await_pass(cluster)
    old = cluster.mounted("shop-db-0", "/srv")[1]
    old_uploads = os.stat(uploads(cluster))
    with open(tmp_path / "log", "w") as out:
        log = subprocess.Popen(["docker", "-H", "unix://" + primary.socket, "logs", "-f", "--tail", "2",
                                primary.containers(jaco__replica_id="shop-db-0")[0]["Id"]], stdout=out)
    wait_for("the log", lambda: (tmp_path / "log").read_text().count("\n") > 1)
    other.do("promote", "shop/db", "--yes")
    assert cluster.container("shop-db-0")[0] is other
    log.wait(COMMAND_S)
    for line in (tmp_path / "log").read_text().splitlines()[:-1]:   # the last upload may have no row
        with open("%s/%s" % (uploads(cluster), line.split()[0])) as upload:
            assert upload.read().strip() == line
    assert query(cluster, "pragma integrity_check") == ["ok"]
    assert await_pass(cluster) == (other, primary) and copy_of_data(primary) == old
    assert [os.path.samestat(entry.stat(), old_uploads) for entry in os.scandir(os.path.dirname(uploads(cluster)))
            if ".before-" in entry.name or ".standby-" in entry.name] == [True]


def test_power_cut_of_the_primary_in_a_pass_leaves_the_previous_copy(cluster):
    acknowledged = int(query(cluster, "select count(*) from uploads")[0])
    primary, other = await_pass(cluster)
    journal = copy_of_data(other) + "/.jaco-journal"
    stop_during("a pass", primary.pid("runtimed"), lambda: os.path.exists(journal))
    primary.power_cut()
    cluster.wait_state(primary.name, "unreachable", by=other)
    wait_for("a leader", lambda: any(row.get("leader") and name != primary.name
                                     for name, row in cluster.members(other).items()))
    cut_ns = time.time_ns()
    promotion = begin(*other.enter(JACO, "--root", other.root, "promote", "shop/db", "--yes"))
    wait_for("the switch", lambda: standby(cluster).get("primary") != primary.name)
    primary.power_on()      # the service need not wait for the fence then
    assert promotion.wait(COMMAND_S) == 0
    assert cluster.container("shop-db-0")[0] is other and not os.path.exists(journal)
    rows, *checks = query(cluster, "select count(*) from uploads; select sum(balance) from accounts; "
                                   "pragma integrity_check")
    assert int(rows) >= acknowledged and checks == ["0", "ok"]
    assert all(upload_time(uploads(cluster), n) < cut_ns for n in range(acknowledged))
    assert set(os.listdir(uploads(cluster))) >= {str(n) for n in range(int(rows))}
    other.do("loss", "dismiss", "shop/db")
    wait_for("the note", lambda: "jaco volume remove jaco_shop_data" in other.jaco("status", "shop").stdout)


def test_old_primary_can_be_promoted_before_it_has_caught_up(cluster):
    old, new = await_pass(cluster)
    acknowledged = int(query(cluster, "select count(*) from uploads")[0])
    assert os.getxattr(copy_of_data(new), "trusted.jaco"), "the receiver writes marks"
    promotion = begin(*new.enter(JACO, "--root", new.root, "promote", "shop/db", "--yes"))
    wait_for("the switch", lambda: standby(cluster).get("primary") == new.name, is_brief=True)
    old.power_cut()         # as for the reboot after a handover
    assert promotion.wait(COMMAND_S) == 0
    new.power_cut()
    old.power_on()
    wait_for("the offer", lambda: "run `jaco promote shop/db`" in old.jaco("status", "shop").stdout)
    promotion = begin(*old.enter(JACO, "--root", old.root, "promote", "shop/db", "--yes"))
    wait_for("the switch back", lambda: standby(cluster).get("primary") != new.name)
    new.power_on()
    assert promotion.wait(COMMAND_S) == 0 and cluster.container("shop-db-0")[0] is old
    rows, check = query(cluster, "select count(*) from uploads; pragma integrity_check")
    assert int(rows) >= acknowledged and check == "ok"
    old.do("loss", "dismiss", "shop/db")


def test_interval_follows_the_freeze(cluster, monkeypatch):
    """Load only lengthens a freeze and the interval, so this has no upper bound."""
    _, other = await_pass(cluster)

    def lag_ms():
        entry = other.call("kv.get", key="/obs/node/%s/standbys" % other.name).get("entry")
        reports = msgpack.unpackb(entry["value"])["standbys"] if entry else []
        return max([report.get("lag_ms", 0) for report in reports], default=0)
    monkeypatch.delenv("JACO_FAULT")
    other.stop()
    other.start()
    # Each freeze lasts 100 ms or more.  Passes that fail under load are minutes apart.
    wait_for("an interval of 100 freezes", lambda: lag_ms() >= 10000, seconds=600)
    monkeypatch.undo()
    other.stop()
    other.start()


def test_copy_that_has_lost_a_volume_is_not_complete(cluster):
    _, other = await_pass(cluster)
    rest, lost = copy_of_data(other), name_of_copy(other, "more")

    def remove():
        for container in other.api.call("GET", "/containers/json?all=1"):
            other.api.call("DELETE", "/containers/%s?force=1" % container["Id"], ok=(204, 404, 409))
        other.api.call("DELETE", "/volumes/" + lost, ok=(204, 404, 409))
        return lost not in volumes(other)
    other.pause("runtimed")
    wait_for("the volume to be removed", remove)
    other.kill("runtimed")
    wait_for("the report", lambda: standby(cluster)["state"] == "copying" or not os.path.exists(rest))
    assert lost not in volumes(other)


def test_deletion_removes_the_original_and_the_copy(cluster):
    for host in cluster:
        cluster.wait_state(host.name, "ready")
        wait_for("its engine", lambda: "docker" in host.get("rpc", "status", "--daemon", "runtimed")["facts"]["engine"])
    cluster.n1.do("delete", "shop", "--volumes", "--yes")
    for host in cluster:
        wait_for("the cleanup", lambda: not volumes(host) and not host.api.call("GET", "/containers/json?all=1"))
    wait_for("no copy", lambda: not any(".standby-" in name for name in os.listdir(os.path.dirname(uploads(cluster)))))


def test_redis_saves_before_each_pass(cluster):
    """It comes last, so that the busy services no longer run."""
    cluster.each(lambda host: lab_databases.make_image(host.socket, "redis"))
    compose = {"volumes": {"data": {}}, "services": {"db": {
        "image": "redis:test", "command": ["redis-server", "--requirepass", "tiger"], "volumes": ["data:/data"]}}}
    overlay = {"deployment": "cache", "acme": "off",
               "services": [{"name": "db", "standby": True, "rollout": {"monitor": "0s"}}]}
    cluster.n1.apply(write_manifest(cluster.n1, "cache", json.dumps(compose), json.dumps(overlay)))

    def copy_has(key):
        for host in cluster:
            for path in volumes(host, "jaco_cache_data.0.").values():
                with contextlib.suppress(FileNotFoundError), open(path + "/dump.rdb", "rb") as dump:
                    return key.encode() in dump.read()
    for key in "first", "second":
        wait_for("the write", lambda: "OK" in cluster.n1.do("exec", "cache/db", "--", "redis-cli", "-a", "tiger",
                                                            "set", key, "x"))
        wait_for("the key in the copy", lambda: copy_has(key))

    def read_row():
        return json.loads(cluster.n1.jaco("status", "cache", "-o", "json").stdout)["standbys"][0]

    def run(script):
        cluster.n1.do("exec", "cache/db", "--", "sh", "-c", "export REDISCLI_AUTH=tiger; " + script)
    run("mkdir /data/new; rm /data/dump.rdb; mv /data/new /data/dump.rdb; redis-cli set third x")
    wait_for("the failed save", lambda: "BGSAVE failed" in read_row().get("problem", ""))
    copied = read_row()["copied"]
    for name in "one", "two":   # the passes continue, but the copy gets no newer
        run("touch /data/" + name)
        wait_for("a pass", lambda: any(os.path.exists(path + "/" + name) for host in cluster
                                       for path in volumes(host, "jaco_cache_data.0.").values()))
    assert read_row()["copied"] == copied
    run("rmdir /data/dump.rdb")
    wait_for("a good save", lambda: read_row()["copied"] != copied)
    cluster.n1.do("delete", "cache", "--volumes", "--yes")
    for host in cluster:
        wait_for("the cleanup", lambda: not host.api.call("GET", "/containers/json?all=1"))
