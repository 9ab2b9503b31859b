# SPDX-License-Identifier: Apache-2.0
"""What is replaced, when and in which order, seen from the containers.  tests/generated has the migrations."""

import pytest

import lab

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
    alone.probe(app[0], "tcp", "again-db-1", "8080")    # its name under docker compose
    alone.delete("again")
    assert "again" not in alone.do("get", "deployments")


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
