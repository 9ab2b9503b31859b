# SPDX-License-Identifier: Apache-2.0
"""Each way to a new revision meets each guard of data (deployd/admission/guard.c), in the simulator."""
import collections
import contextlib
import json
import pathlib

import pytest

from generated_deployment import Deployment, server
from generated_life import NODES
from generated_simulator import Simulated

TABLE = """
             command  push     dashboard  socket   rollback  socket_rollback  automatic  env_set  follow_tag
left         asks     asks     asks       asks     warns     warns            warns      -        -
overwritten  asks     asks     asks       asks     asks      asks             refuses    refuses  -
unseen       asks     asks     asks       asks     asks      asks             refuses    refuses  -
foreign      asks     asks     asks       asks     asks      asks             refuses    refuses  -
original     refuses  refuses  refuses    refuses  refuses   refuses          refuses    -        -
split        refuses  refuses  refuses    refuses  refuses   refuses          refuses    -        -
held         refuses  refuses  refuses    refuses  refuses   refuses          refuses    -        refuses
"""     # -: it cannot make that change, so it passes, and the service keeps its mounts
ENTRANCES, *ROWS = (line.split() for line in TABLE.strip().splitlines())


class Site(Deployment):
    """gen is a copy of the deployment main.  Its service db has the data."""

    def write(self, value, start_ms=0):
        db = json.loads(json.dumps(self.guard.db).replace("VALUE", value))
        db["environment"]["ONLY_LOGS"] = 1      # a release that has changed files is not rolled back
        web = server(image="registry.test/web:1", healthcheck={"test": "true", "start_period": "60s"})
        web["environment"]["START_DELAY_MS"] = start_ms
        self.save({"db": db, "web": web})
        compose = json.loads(self.file("compose.yaml").read_text())
        if "named" in compose["volumes"]:
            compose["volumes"]["named"] = {"name": value}
        self.file("compose.yaml").write_text(json.dumps(compose))
        self.file("jaco.yaml").write_text("deployment: main\nservices: [{name: web, follow_tag: 24h}]")

    def file(self, name):
        return pathlib.Path(self.cluster.directory, name)

    def deploy(self, value, *options):
        self.write(value)
        self.run("apply", "--name", "gen", "--no-adopt", "--wait", *options)
        self.settle()

    def deploy_main(self, overlay=""):
        self.save({"app": server(volumes=["files:/data"])})
        self.file("jaco.yaml").write_text("deployment: main\n" + overlay)
        self.run("apply", "--no-wait")
        self.cluster.settle(5, None)

    def home(self):
        return self.events("start", "db")[-1]["node"]

    def put(self, name):
        for place in "jaco_gen_data", "jaco_gen_data/" + name:
            self.cluster.put_files(self.home(), place)

    def other(self):
        return next(node for node in NODES if node != self.home())

    def revision(self):
        return self.get("get", "deployment", "gen")["revision"]

    def rpc(self, method, *options, **params):
        return self.cluster.ask("jaco", "rpc", method, json.dumps(params), *options)


@pytest.fixture
def site(monkeypatch):
    monkeypatch.setenv("JACO_LOG", "warning")
    with contextlib.closing(Simulated()) as cluster:
        yield Site(cluster)


# The service with a VALUE that is safe, and one that is harmful once @arm has run.
Guard = collections.namedtuple("Guard", "db safe harmful arm text")
REDIS = server(image="redis:7", command="redis-server --appendonly VALUE", volumes=["data:/data"])
GUARDS = {
    "left": Guard(server(volumes=["named:/data"]), "one", "two", lambda site: None, "gen/db w"),
    "overwritten": Guard(REDIS, "no", "yes", lambda site: None, "would start empty"),
    "unseen": Guard(REDIS, "no", "yes", lambda site: site.put("closed"), "cannot tell whether it has an AOF"),
    "foreign": Guard(server(image="VALUE:8", volumes=["data:/var/lib/mysql"]), "mysql", "mariadb",
                     lambda site: site.put("mysql.ibd"), "MariaDB cannot open the files"),
    "original": Guard(server(volumes=["named:/data"]), "own", "jaco_main_files", Site.deploy_main, "as main does"),
    "split": Guard(server(volumes=["data:/data", "/srv/VALUE:/VALUE:ro"]), "none", "fonts",
                   lambda site: site.cluster.put_files(site.other(), "/srv/fonts"), "needs its data on one node"),
    "held": Guard(server(volumes=["named:/data"]), "own", "jaco_main_files.0.0",
                  lambda site: site.deploy_main("services: [{name: app, standby: true}]"), "is the standby of"),
}


# --- Each entrance prepares the harm, and returns a function that requests it, with or without an answer. ---

def edit(site):
    site.deploy(site.guard.safe)
    site.guard.arm(site)
    site.write(site.guard.harmful)


def command(site):
    edit(site)
    return lambda *answer: site.cluster.ask("jaco", "apply", "--name", "gen", "--no-wait", *answer)


def push(site):
    request = command(site)
    hooks = pathlib.Path(site.cluster.home, "hooks")
    hooks.mkdir()
    (hooks / "mounts").symlink_to("/bin/true")      # no committed file is mounted
    site.cluster.ask("env", "JACO_REPOSITORY", site.cluster.home)
    return request


def dashboard(site):
    edit(site)
    site.file("jaco.yaml").write_text("deployment: gen")
    site.cluster.ask("env", "JACO_NO_FILES", "1")
    return lambda *answer: site.cluster.ask("pasted", "apply", "--jaco", "/dev/fd/3", "-f", "-", "--no-wait", *answer)


def socket(site):
    edit(site)
    return lambda *answer: site.rpc("deploy.apply", jaco="deployment: gen", no_adopt=bool(answer),
                                    compose=site.file("compose.yaml").read_text())


def rollback(site):
    site.deploy(site.guard.harmful)
    edit(site)
    return lambda *answer: site.cluster.ask("jaco", "rollback", "gen", "--no-wait", *answer)


def socket_rollback(site):
    def request(*answer):
        said = site.rpc("deploy.rollback", "-o", "json", deployment="gen")
        if not answer:
            return said
        question = json.loads(said["output"])["details"]["question"]
        return site.rpc("deploy.rollback", deployment="gen", answers=[question])

    rollback(site)
    return request


def automatic(site):
    site.deploy(site.guard.harmful)
    site.write(site.guard.safe, start_ms=10 ** 9)
    site.run("apply", "--name", "gen", "--no-adopt", "--no-wait")
    site.cluster.settle(20, None)
    site.guard.arm(site)
    return lambda: site.cluster.ask("wait", 700)


def env_set(site):
    site.deploy("${CHOICE}", "--set", "CHOICE=" + site.guard.safe)
    site.guard.arm(site)
    return lambda: site.cluster.ask("jaco", "env", "set", "gen", "CHOICE=" + site.guard.harmful, "--yes", "--no-wait")


def follow_tag(site):
    site.deploy(site.guard.harmful)
    site.guard.arm(site)
    return lambda: site.rpc("deploy.follow", "--socket", site.cluster.top + "/run/link-n1/runtimed.sock",
                            deployment="gen", service="web", image="registry.test/web:1", digest="%064d" % 2)


def foresee_standby(entrance):
    """Its name has the time, which is the same in each run of the simulator."""
    with contextlib.closing(Simulated()) as cluster:
        site = Site(cluster)
        site.guard = GUARDS["held"]
        entrance(site)
        entry, = json.loads(site.rpc("kv.range", prefix="/standby/main/")["output"])["entries"]
        return "jaco_main_files.0.%d" % int(entry["key"].split("/")[-1])


@pytest.mark.parametrize("guard, entrance, verdict",
                         [(row[0], *cell) for row in ROWS for cell in zip(ENTRANCES, row[1:])])
def test_entrance_meets_guard(site, guard, entrance, verdict):
    site.guard = GUARDS[guard]
    if guard == "held":
        site.guard = site.guard._replace(harmful=foresee_standby(globals()[entrance]))
    request = globals()[entrance](site)
    revision, starts = site.revision(), site.events("start", "db")
    answer = request()
    said = answer["output"] + answer["errors"]
    assert (site.guard.text in said) == (verdict != "-"), said
    assert (answer["status"] == 0) == (verdict in ("warns", "-") or entrance == "automatic"), said
    if verdict == "-":
        site.settle()
        assert site.events("start", "db") == starts
        return
    assert site.revision() == revision + (verdict == "warns"), said
    if verdict == "asks":
        assert request("--no-adopt")["status"] == 0 and site.revision() == revision + 1


def test_answer_holds_only_for_its_question(site):
    site.guard = GUARDS["left"]
    edit(site)

    def apply(**params):
        return site.rpc("deploy.apply", jaco="deployment: gen", compose=site.file("compose.yaml").read_text(),
                        **params)
    answers = [one["id"] for one in json.loads(apply(dry_run=True)["output"])["questions"]]
    site.write("three")
    assert apply(answers=answers)["status"] != 0
    site.write("two")
    assert apply(answers=answers)["status"] == 0


@pytest.mark.parametrize("name", ["*.aof", "*/*.manifest"])
def test_redis_with_its_log_needs_no_answer(site, name):
    site.guard = GUARDS["overwritten"]
    request = rollback(site)
    site.put(name)
    assert request()["status"] == 0
