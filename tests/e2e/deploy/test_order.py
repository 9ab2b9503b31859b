# SPDX-License-Identifier: Apache-2.0
"""What is replaced, when and in which order, seen from the containers."""

import pytest

import lab
from conditions import commands, is_shown

SAVES = """services:
  db:
    image: jaco/hello:1
    healthcheck: {test: ["CMD", "kit", "probe", "tcp", "127.0.0.1", "8080"], interval: 30s}
  app:
    image: jaco/hello:1
    depends_on:
      db: {condition: service_healthy}
    stop_grace_period: 20s
    volumes: ["%s:/out"]
    entrypoint: ["sh", "-c"]
    command:
      - |
        bye() { kit probe tcp db 8080 >/out/bye; exit 0; }
        trap bye TERM
        while :; do sleep 0.2; done
"""
MIGRATES = """services:
  migrate:
    image: jaco/hello:1
    entrypoint: []
    command: ["/bin/sh", "-c", "exit %d"]
    restart: "no"
  web:
    image: jaco/hello:1
    expose: ["8080"]
    environment: {V: "%d"}
    depends_on: {migrate: {condition: service_completed_successfully}}
"""
# Where nothing depends on how long a new container lasts.
AT_ONCE = "deploy: {update_config: {monitor: 0s}}"


@pytest.fixture(scope="module")
def alone():
    with lab.one_node("hello") as h:
        yield h


def write(folder, name, compose):
    (folder / "compose.yaml").write_text(compose)
    (folder / "jaco.yaml").write_text("deployment: %s\n" % name)
    return str(folder)


def started(host, service):
    """Of its one container: which, and since when."""
    [row] = host.replicas(service)
    return row["container"], host.api.inspect(row["container"])["State"]["StartedAt"]


def test_apply_right_after_delete_stops_and_starts_containers_in_order(alone, tmp_path):
    (tmp_path / "out").mkdir()
    folder = write(tmp_path, "again", SAVES % (tmp_path / "out"))
    alone.do("apply", folder, "--wait")
    old = {started(alone, "again/db")[0], started(alone, "again/app")[0]}
    alone.do("delete", "again", "--yes")
    alone.do("apply", folder, "--wait")
    db, app = started(alone, "again/db"), started(alone, "again/app")
    assert not old & {db[0], app[0]}
    assert db[1] < app[1], "the database first"
    assert (tmp_path / "out" / "bye").read_text().startswith("connected"), "the database stops last"
    alone.delete("again")
    assert "again" not in alone.do("get", "deployments")


def test_old_replica_keeps_running_when_the_migration_fails(alone, tmp_path):
    folder = write(tmp_path, "migrates", MIGRATES % (0, 1))
    alone.do("apply", folder, "--wait")
    before = started(alone, "migrates/web")
    write(tmp_path, "migrates", MIGRATES % (1, 2))
    failed = alone.jaco("apply", folder, "--wait")
    assert failed.returncode != 0 and "exited with status 1" in failed.stderr
    assert "data that its migration changed" in failed.stderr or "changed part of the data" in failed.stderr
    lab.wait_for("the revision to be taken back",
                 lambda: alone.get("get", "deployments")[0]["revision"] == 3)
    assert started(alone, "migrates/web") == before
    alone.delete("migrates")


SCHEMA = """services:
  migrate:
    image: jaco/hello:1
    entrypoint: [sh, -c, '[ $$(cat /db/version || echo 0) -le %(v)d ] && echo %(v)d >/db/version']
    volumes: ["db:/db"]
    restart: "no"
    %(at_once)s
  web:
    image: jaco/hello:1
    entrypoint: [sh, -c, "%(starts)s && exec kit http"]
    environment: {V: "%(v)d"}
    expose: ["8080"]
    restart: on-failure:1
    depends_on: {migrate: {condition: service_completed_successfully}}
    %(at_once)s
volumes: {db: {}}
"""


def test_a_migrated_release_pauses_and_a_rollback_runs_no_migration(alone, tmp_path):
    """The migration fails on a schema that is newer than it knows."""
    def release(v, starts="true"):
        return write(tmp_path, "schema", SCHEMA % dict(v=v, starts=starts, at_once=AT_ONCE))

    def rollouts():
        return {r["service"]: r["state"] for r in alone.get("get", "rollouts", "schema")}
    alone.apply(release(1))
    alone.apply(release(2))
    before = started(alone, "schema/web")
    failed = alone.try_apply(release(3, "false"))
    assert failed.returncode == 1 and "jaco rollback schema" in failed.stderr, failed
    lab.wait_for("the pause", lambda: rollouts()["web"] == "paused" and len(alone.replicas("schema/web")) == 1)
    assert "jaco rollback schema" in alone.jaco("explain", "schema").stdout
    assert started(alone, "schema/web") == before and len(alone.get("history", "schema")) == 3
    alone.do("restart", "schema/web", "--wait")
    assert started(alone, "schema/web") != before and rollouts()["web"] == "paused"
    assert "V=2" in alone.do("exec", "schema/web", "--", "busybox", "env")

    back = alone.jaco("rollback", "schema", "--to", "1", "--wait")
    assert back.returncode == 0 and "schema/migrate may have migrated the data since revision 1" in back.stderr, back
    alone.do("stop", "schema", "--wait")
    alone.do("start", "schema", "--wait")
    assert "V=1" in alone.do("exec", "schema/web", "--", "busybox", "env")
    alone.delete("schema")


def test_taking_back_a_rollback_runs_the_newer_migration_again(alone, tmp_path):
    """Its data may have been replaced by a backup from before the migration."""
    for v in 1, 2:
        alone.apply(write(tmp_path, "forth", SCHEMA % dict(v=v, starts="true", at_once=AT_ONCE)))
    alone.do("rollback", "forth", "--wait")
    forward = alone.jaco("rollback", "forth", "--to", "2", "--wait")
    assert forward.returncode == 0 and "may have migrated" not in forward.stderr, forward
    assert alone.api.inspect(started(alone, "forth/migrate")[0])["State"]["Status"] == "exited"
    alone.delete("forth")


def test_container_that_exits_shortly_after_start_fails_the_first_apply(alone, tmp_path):
    folder = write(tmp_path, "brief", "services: {app: {image: jaco/hello:1, command: [exit, '3', '2000']}}\n")
    failed = alone.jaco("apply", folder, "--wait")
    assert failed.returncode != 0 and "exited with status 3" in failed.stderr, failed
    assert "all replicas are running" not in failed.stdout + failed.stderr
    alone.delete("brief")


def test_rebuilt_image_is_used_by_apply_but_not_by_scale(alone, tmp_path):
    def tag(version):
        alone.api.call("POST", "/images/jaco%%2Fhello:%d/tag?repo=built-here&tag=latest" % version)
        return alone.api.call("GET", "/images/built-here:latest/json")["Id"]

    def run():
        return {alone.api.inspect(r["container"])["Image"] for r in alone.replicas("built/app")}

    folder = write(tmp_path, "built", "services: {app: {image: built-here}}\n")
    old = tag(1)
    alone.do("apply", folder, "--wait")
    new = tag(2)
    alone.do("scale", "built/app", "2", "--wait")
    assert run() == {old}, "one revision, one content"
    alone.do("apply", folder, "--wait")
    assert run() == {new}
    alone.delete("built")


def test_apply_waits_for_a_repaired_image_of_a_replica_that_gave_up(alone, tmp_path):
    folder = write(tmp_path, "repaired", """services:
  app:
    image: repaired-here
    restart: on-failure:1
    deploy: {replicas: 2, update_config: {monitor: 0s}}
""")
    made = alone.api.call("POST", "/containers/create", {"Image": "jaco/hello:1", "Cmd": ["exit", "3", "0"]})["Id"]
    alone.api.call("POST", "/commit?repo=repaired-here&tag=latest&container=" + made)
    alone.api.call("DELETE", "/containers/" + made)
    alone.do("apply", folder, "--no-wait")
    lab.wait_for("both replicas to give up",
                 lambda: [r.get("code") for r in alone.replicas("repaired")] == ["restart_exhausted"] * 2)
    assert "restart_exhausted" in alone.jaco("apply", folder, "--wait").stderr, "nothing is repaired yet"
    alone.api.call("POST", "/images/jaco%2Fhello:1/tag?repo=repaired-here&tag=latest")
    assert "all replicas are running" in alone.do("apply", folder, "--wait")
    alone.delete("repaired")


def test_stopped_deployment_starts_again_with_its_replicas_and_data(alone, tmp_path):
    folder = write(tmp_path, "rests", """services:
  web: {image: jaco/hello:1, deploy: {replicas: 2}, volumes: [/mine], depends_on: [db]}
  db: {image: jaco/hello:1, volumes: ["data:/data"]}
  agent: {image: jaco/hello:1, deploy: {mode: global}}
volumes: {data: {}}
""")
    (tmp_path / "jaco.yaml").write_text("deployment: rests\njobs: [{name: mail, schedule: '0 0 29 2 *', service: db,"
                                        " command: 'exit 0 1'}]\n")
    alone.do("apply", folder, "--wait")
    before = sorted(r["id"] for r in alone.replicas("rests"))
    for place in "rests/web/rests-web-0 -- touch /mine/kept", "rests/db -- touch /data/kept":
        alone.do("exec", *place.split())
    said = alone.do("stop", "rests", "--wait")
    assert "jaco start rests" in said and not alone.containers(jaco__deployment="rests")
    said = alone.do("status")
    assert "all is well" in said
    note = alone.condition("stopped", name="rests", is_note=True)
    assert is_shown(note, said, "effect", "cause", "remedy") and commands(note) == ["jaco start rests"]
    for refused in ("restart", "rests"), ("scale", "rests/web", "3"), ("run", "rests/mail"):
        assert "rests is stopped. Run: jaco start rests" in alone.jaco(*refused).stderr
    alone.do("start", "rests", "--wait")
    assert sorted(r["id"] for r in alone.replicas("rests")) == before
    assert "kept" in alone.do("exec", "rests/web/rests-web-0", "--", "ls", "/mine")
    assert "kept" in alone.do("exec", "rests/db", "--", "ls", "/data")
    alone.do("stop", "rests", "--wait")
    alone.do("apply", folder, "--wait")  # as docker compose up does
    assert sorted(r["id"] for r in alone.replicas("rests")) == before
    alone.delete("rests")


def test_sidecar_rejoins_the_shared_network_namespace_after_a_restart(alone, tmp_path):
    compose = ("services:\n"
               "  web: {image: jaco/hello:1, expose: ['8080'], environment: {V: '%%d'}, %s}\n"
               "  side: {image: jaco/hello:1, network_mode: 'service:web', command: [http, '9090'], %s}\n"
               % (AT_ONCE, AT_ONCE))

    def is_joined():
        [web], [side] = alone.replicas("vpn/web"), alone.replicas("vpn/side")
        joined = alone.api.inspect(side["container"])["HostConfig"]["NetworkMode"]
        answer = lab.sh(*alone.enter("curl", "-s", "-m", "2", "-o", "/dev/null", "-w", "%{http_code}",
                                     "http://%s:9090/" % web["address"]))
        return joined == "container:" + web["container"] and "200" in answer

    folder = write(tmp_path, "vpn", compose % 1)
    alone.do("apply", folder, "--wait")
    lab.wait_for("the guest to answer at the address of web", is_joined)
    write(tmp_path, "vpn", compose % 2)
    alone.do("apply", folder, "--wait")
    lab.wait_for("the guest to follow its new container", is_joined)
    [web] = alone.replicas("vpn/web")
    alone.api.call("POST", "/containers/%s/restart?t=1" % web["container"])
    lab.wait_for("the guest to follow its new run", is_joined)
    alone.delete("vpn")


SECOND_UP = """services:
  db:
    image: jaco/hello:1
    expose: ["8080"]
    environment: {V: "%(db)d"}
    %(at_once)s
  migrate:
    image: jaco/hello:1
    entrypoint: [sh, -c, 'ls /sql >>/out/applied']
    volumes: ["%(dir)s/sql:/sql", "%(dir)s/out:/out"]
    %(at_once)s
  app:
    image: jaco/hello:1
    entrypoint: [sh, -c, 'cp /out/applied /tmp/seen; exec kit http']
    expose: ["8080"]
    environment: {V: "%(app)d"}
    volumes: ["%(dir)s/out:/out:ro"]
    depends_on: {migrate: {condition: service_completed_successfully}}
    %(at_once)s
  pool:
    image: jaco/hello:1
    expose: ["8080"]
    depends_on: {db: {condition: service_healthy, restart: true}}
    %(at_once)s
"""


def test_a_release_runs_its_migration_again_and_restarts_dependents_that_ask_for_it(alone, tmp_path):
    def release(**versions):
        return alone.apply(write(tmp_path, "again", SECOND_UP % dict(dir=tmp_path, at_once=AT_ONCE, **versions)))

    def containers():
        return {name: started(alone, "again/" + name) for name in ("db", "migrate", "app", "pool")}

    def replaced(before):
        return {name for name, now in containers().items() if now != before[name]}
    for name in ("sql", "out"):
        (tmp_path / name).mkdir()
    (tmp_path / "sql/1").touch()
    release(db=1, app=1)
    before = containers()
    (tmp_path / "sql/2").touch()
    release(db=1, app=2)
    assert replaced(before) == {"migrate", "app"}
    assert alone.do("exec", "again/app", "--", "cat", "/tmp/seen").split() == ["1", "1", "2"]
    lab.wait_for("compose's name", lambda: alone.do("exec", "again/app", "--", "kit", "probe", "tcp", "again-db-1",
                                                    "8080"))

    before = containers()
    release(db=1, app=2)
    release(db=2, app=2)
    assert replaced(before) == {"db", "pool"}
    assert containers()["pool"][1] > containers()["db"][1]

    before = containers()
    alone.do("restart", "again/db", "--wait")
    lab.wait_for("pool to follow", lambda: replaced(before) == {"db", "pool"} and alone.running("again/pool", 1))
    assert containers()["pool"][1] > containers()["db"][1]
    alone.delete("again")


def test_logs_since_show_removed_containers_but_not_those_of_a_deleted_deployment(alone, tmp_path):
    def release(word):
        alone.apply(write(tmp_path, "diary", "services:\n  web:\n    image: jaco/hello:1\n    expose: [8080]\n"
                          "    entrypoint: [sh, -c, 'echo said %s; exec kit http']\n    %s\n" % (word, AT_ONCE)))

    def said(*options):
        return [line.split()[-1] for line in alone.do("logs", *options).splitlines() if "said" in line]
    release("one")
    release("two")
    lab.wait_for("the first container to go", lambda: said("diary/web") == ["two"])
    assert said("diary/web", "--since", "1h") == said("diary-web-0", "--since", "1h") == ["one", "two"]
    alone.do("stop", "diary", "--wait")
    lab.wait_for("all containers to go", lambda: not alone.containers(jaco__deployment="diary"))
    assert said("diary", "--since", "1h") == ["one", "two"]
    alone.delete("diary")
    release("three")
    assert said("diary", "--since", "1h") == ["three"]
    alone.delete("diary")
