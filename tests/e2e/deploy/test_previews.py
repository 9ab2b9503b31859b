# SPDX-License-Identifier: Apache-2.0
"""Previews of a deployment: beside it, without its data and ports, and gone when their time is over."""
import json
import os
import subprocess
import time

import pytest
import yaml

import lab

JACO_YAML = """deployment: %s
acme: off
preview: {domain: preview.example.com, keep: %s}
routes: [{domain: %s.example.com, service: web, port: 8080}]
"""
COMPOSE = """services:
  web: {%s, ports: ["9090:8080"], volumes: ["data:/data"]}
volumes: {data: {%s}}
"""


@pytest.fixture(scope="module")
def host():
    with lab.one_node("hello", "test") as h:
        yield h


def write(folder, keep="7d", deployment="shop", image='image: "jaco/hello:1"', volume="name: production"):
    (folder / "compose.yaml").write_text(COMPOSE % (image, volume))
    (folder / "jaco.yaml").write_text(JACO_YAML % (deployment, keep, deployment))
    return str(folder)


def volumes(host):
    return sorted(v["Name"] for v in host.api.call("GET", "/volumes")["Volumes"] or [])


def page(host, domain):
    return json.loads(lab.sh(*host.enter("curl", "-s", "-m", "60", "-H", "Host: " + domain, "http://127.0.0.1/")))


def expiry(host, name):
    return {row["name"]: row.get("expires") for row in host.get("get", "deployments")}[name]


def check_maintenance_and_password(host, name, domain):
    def expect(status, *options):
        lab.wait_for("status " + status, lambda: lab.sh(*host.enter(
            "curl", "-so/dev/null", "-m", "60", "-w", "%{http_code}", "-H", "Host: " + domain, *options,
            "http://127.0.0.1/")) == status)

    host.do("maintenance", name, "on")
    expect("503")
    host.do("maintenance", name, "off")
    subprocess.run(host.enter(lab.JACO, "--root", host.root, "password", name, "ops"), input="pa$s wörd\n".encode(),
                   check=True, timeout=60)
    expect("401")
    expect("401", "-u", "ops:wrong")
    expect("200", "-u", "ops:pa$s wörd")
    assert page(host, "shop.example.com")["path"] == "/"
    host.do("password", name, "--off")
    expect("200")


def test_a_preview_runs_beside_its_deployment_until_it_expires(host, tmp_path):
    folder = write(tmp_path)
    host.do("apply", folder, "--wait")
    host.do("apply", folder, "--preview", "pr-1", "--wait")
    assert page(host, "shop-pr-1.preview.example.com")["path"] == "/"
    check_maintenance_and_password(host, "shop-pr-1", "shop-pr-1.preview.example.com")
    assert volumes(host) == ["jaco_shop-pr-1_.data", "production"]
    made = int(time.time())
    first, [replica] = expiry(host, "shop-pr-1"), host.replicas("shop-pr-1")
    lab.wait_for("the next second", lambda: int(time.time()) > made)
    host.do("apply", folder, "--preview", "pr-1", "--wait")  # the next push: it stays longer, with its data
    assert expiry(host, "shop-pr-1") > first and host.replicas("shop-pr-1")[0]["id"] == replica["id"]
    assert expiry(host, "shop") is None
    # nobody deletes it, as when the event of a closed pull request is lost
    host.do("apply", write(tmp_path, "1s"), "--preview", "pr-1", "--no-wait")
    lab.wait_for("the preview to go", lambda: "shop-pr-1" not in host.do("get", "deployments"))
    lab.wait_for("its data to go", lambda: volumes(host) == ["production"])
    assert page(host, "shop.example.com")["path"] == "/"
    host.delete("shop")


def test_a_database_file_is_a_file_in_a_preview_and_is_not_left_behind_on_the_only_node(host, tmp_path):
    def mount(name):
        (tmp_path / name).touch()
        (tmp_path / "compose.yaml").write_text(json.dumps({"services": {"web": {
            "image": "jaco/test:1", "stop_signal": "KILL", "volumes": ["./%s:/app.db" % name]}}}))

    folder = write(tmp_path, deployment="rows")
    mount("app.db")
    host.do("apply", folder, "--wait")
    host.do("apply", folder, "--preview", "pr-1", "--wait")
    for name in "rows-pr-1", "rows":
        assert host.do("exec", name + "/web", "--", "sh", "-c", "echo row >> /app.db; cat /app.db") == "row\n"
    mount("new.db")
    assert "leave its data in %s/app.db" % tmp_path in host.try_apply(folder).stderr
    host.do("apply", folder, "--adopt", "--wait")
    assert host.do("exec", "rows/web", "--", "cat", "/app.db") == "row\n"
    assert "is up to date" in host.do("apply", folder)
    for name in "rows-pr-1", "rows":
        host.delete(name)


def read_workflow():
    """The workflow in "DEPLOY FROM CI (GITHUB ACTIONS, FORGEJO)" of jaco-deploy(7): its steps by name."""
    with open(os.path.join(lab.TOP, "man/jaco-deploy.7"), encoding="utf-8") as page:
        text = page.read().split("file: .github/workflows/deploy.yaml\n.Bd -literal -offset indent\n")[1]
    steps = yaml.safe_load(text.split(".Ed")[0])["jobs"]["deploy"]["steps"]
    return {step["name"]: step["run"] for step in steps if "name" in step}


def test_ci_workflow_from_the_manual_deploys_and_removes_a_preview(host, tmp_path, tmp_path_factory):
    """Push, pull request, its end; the token for previews is good for nothing else."""
    (tmp_path / "Dockerfile").write_text("FROM jaco/hello:1\nENV NAME=built\n")
    write(tmp_path, image="build: .", volume="")
    steps = read_workflow()
    token, for_previews = (host.do("token", "issue", "--name", name, "--deployment", deployment, "--context")
                           for name, deployment in (("ci", "shop"), ("ci-previews", "shop-pr-*")))

    def run(step, secret=""):
        script = steps[step].replace("${{ vars.JACO_CLIENT }}", "file://%s/client.tar.gz" % runner)
        path = "".join(line.strip() + ":" for line in open(runner / "path", encoding="utf-8")) + os.environ["PATH"]
        # runners on hosts have a pseudo-terminal
        return subprocess.run(host.enter("script", "-qec", "set -e\n" + script, "/dev/null"), cwd=tmp_path,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                              timeout=300, env={"PATH": path, "CI": "true", "RUNNER_TEMP": str(runner),
                                                "GITHUB_PATH": str(runner / "path"), "HOME": str(tmp_path),
                                                "DOCKER_HOST": "unix://" + host.socket,
                                                "JACO_TOKEN": secret, "PREVIEW": "pr-2"})

    runner = tmp_path_factory.mktemp("runner")
    (runner / "path").write_text("")
    lab.sh("tar", "-czf", str(runner / "client.tar.gz"), "-C", os.path.dirname(lab.JACO), "jaco")
    r = run("install jaco")
    assert r.returncode == 0 and (runner / "jaco").exists(), r

    def is_refused(*args):
        r = run(*args)
        return r.returncode and "permission_denied" in r.stdout
    assert is_refused("deploy", for_previews) and is_refused("deploy the preview", token)
    assert is_refused("delete the preview", token) and run("delete the preview", for_previews).returncode == 0
    for step, secret, domain in (("deploy", token, "shop.example.com"),
                                 ("deploy the preview", for_previews, "shop-pr-2.preview.example.com")):
        r = run(step, secret)
        assert r.returncode == 0 and "\033[1A" not in r.stdout, r
        assert page(host, domain)["name"] == "built"
    r = run("delete the preview", for_previews)
    assert r.returncode == 0, r
    lab.wait_for("its data to go", lambda: "jaco_shop-pr-2_.data" not in volumes(host))
    assert "jaco_shop_data" in volumes(host)
    write(tmp_path, deployment="blog", image="build: .", volume="")
    assert is_refused("deploy the preview", for_previews) and is_refused("deploy", token)
    host.delete("shop")
