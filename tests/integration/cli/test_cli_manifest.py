# SPDX-License-Identifier: Apache-2.0
"""jaco validate, config, diff and apply on manifests: every flag that says what is read, findings as data,
plans.  The checks against the cluster are in test_deployments.py, their exact texts in tests/golden/manifest."""
import json
import os
import subprocess

import msgpack
import pytest

from conditions import find
from jacorpc import BUILD, Raftd, RpcError
from lab_manifest import jaco, run, work    # noqa: F401


def config(where, *argv, **kw):
    r = jaco(where, "config", "-q", *argv, **kw)
    assert r.returncode == 0, r.stderr
    return r.stdout


def test_directories_of_a_pasted_file_become_volumes(work):
    def paste(*mounts):
        compose = {"services": {"web": {"image": "x", "volumes": mounts}}, "volumes": {"data": {}}}
        return subprocess.run(["bash", "-c", '"$0" --root . config --jaco /dev/fd/3 -f - 3<<<"deployment: x"',
                               os.path.join(BUILD, "cli/jaco")], input=json.dumps(compose), cwd=work, text=True,
                              capture_output=True, timeout=120, env=dict(os.environ, JACO_NO_FILES="1"))

    r = paste("./data:/a", "data:/b", "./data/:/c:ro")
    assert "data-2:/a" in r.stdout and "data-2:/c:ro" in r.stdout, r
    assert "./data becomes the volume data-2; if you run jaco apply later, use that name in your file too" in r.stderr
    assert "the mount of ./a/b is inside another mounted directory" in paste("./a:/a", "./a/b:/b").stderr
    for mount in "./html:/html:ro", "./app.conf:/app.conf", ".:/code", "./Caddyfile:/Caddyfile", "./.env:/.env":
        r = paste(mount)
        assert r.returncode == 65 and "needs files that were not pasted" in r.stderr and "/pasted" not in r.stderr
        assert "use a named volume or a config with content:, or run jaco apply beside the file" in r.stderr


def test_findings_are_lines_or_data(work):
    r = jaco(work, "validate")
    assert r.returncode == 0 and r.stderr == (
        "warning: compose.yaml:2:78: services.web.dns: 127.0.0.1 is the container itself: JACO's resolver does "
        "not query it\n")
    assert jaco(work, "validate", "-q").stderr == ""
    strict = jaco(work, "validate", "--strict", "-o", "json")
    found = json.loads(strict.stdout)
    assert strict.returncode == 65 and found["valid"] is False
    finding, = found["findings"]
    assert finding["severity"] == "error" and finding["file"] == "compose.yaml"
    assert (finding["line"], finding["column"]) == (2, 78)
    assert finding["field"] == "services.web.dns"
    (work / "compose.yaml").write_text("services:\n  web:\n    image: x\n    prots: []\n    net: host\n")
    found = json.loads(jaco(work, "validate", "-o", "json").stdout)["findings"]
    assert [(f["code"], f["line"], f.get("remedy"), f.get("details")) for f in found] == [
        ("validation_failed", 4, 'did you mean "ports"?', None),
        ("legacy_compose_field", 5, 'use "network_mode"', {"modern_equivalent": "network_mode"})], found


def test_a_compose_file_alone_is_told_its_one_line(work):
    app = work / "My_App 2"
    app.mkdir()
    (app / "docker-compose.yml").write_text("services: {web: {image: x}}\n")
    r = jaco(app, "validate")
    line = 'echo "deployment: my-app-2" > jaco.yaml'
    assert r.returncode == 65 and r.stderr.splitlines()[0].endswith(
        "jaco.yaml: no such file; to run docker-compose.yml, one line is enough: " + line), r
    subprocess.run(line, shell=True, cwd=app, check=True)
    assert jaco(app, "validate").returncode == 0


def test_what_follows_from_an_unread_jaco_yaml_is_not_told(work):
    r = jaco(work, "validate", "nope.yaml")
    assert r.returncode == 65 and r.stderr == (
        "error: validation_failed: no such file: nope.yaml\nError: validation_failed: not valid, 1 error\n"), r
    r = jaco(work, "validate", "-q", "--strict", "--profile", "mroe")
    assert r.returncode == 65 and "compose.yaml:2:3: services: --profile mroe: no service has that profile" in r.stderr


def test_findings_cannot_drive_the_terminal(work):
    (work / "compose.yaml").write_text('services:\n  "a\\e[2Jb":\n    image: x\n    "\\u009bk": 1\n')
    for argv in (["validate"], ["config"]):
        r = jaco(work, *argv)
        assert r.returncode == 65 and "compose.yaml:4:5" in r.stderr, r.stderr
        assert not set(r.stderr) & {"\x1b", "\x9b"}, r.stderr


def test_relative_sources_are_those_of_compose_wherever_one_stands(work):
    (work / "compose.yaml").write_text(
        "services: {web: {image: x, volumes: ['./d:/d', '../up:/u', '~/h:/h',\n"
        "  {type: bind, source: ./l, target: /l}]}}\n")
    (work / "jaco.yaml").write_text("deployment: shop\n")
    beside = work.parent
    wanted = ["%s/d:/d" % work, "%s/up:/u" % beside, "/home/x/h:/h", "source: %s/l" % work]
    for where, argv in ((work, ["jaco.yaml"]), (work, []), (beside, [work.name + "/jaco.yaml"]),
                        (beside, [str(work / "jaco.yaml")])):
        out = config(where, *argv, HOME="/home/x")
        assert all(path in out for path in wanted), (argv, out)
    assert "%s/e:/e" % work in config(work, "-f", "-", stdin="services: {web: {image: x, volumes: ['./e:/e']}}")
    r = jaco(work, "validate")
    assert r.returncode == 0 and "compose.yaml:1:60: services.web.volumes: the source is" in r.stderr


def test_the_resolved_document_as_json(work):
    (work / "compose.yaml").write_text(
        "services: {web: {image: x, tty: true, cpus: 0.5, environment: {A: 1.10, B: 0644, C: 7, D: 'true'}}}\n")
    assert json.loads(config(work, "-o", "json")) == {"services": {"web": {
        "image": "x", "tty": True, "cpus": "0.5",
        "environment": {"A": "1.10", "B": "0644", "C": 7, "D": "true"}}}}


def test_a_document_that_grows_beyond_what_can_be_read_is_refused_as_json(work):
    (work / "compose.yaml").write_text("services: {web: {image: x, environment: {%s}}}\n" % ", ".join(
        "A%d: '%s'" % (i, '"' * 4000) for i in range(150)))
    assert len(config(work)) > 1 << 20
    r = jaco(work, "config", "-o", "json")
    assert r.returncode == 65 and "at most 1048576 are read" in r.stderr, (r.returncode, r.stderr)


def test_every_source_of_variables_and_their_order(work):
    assert "image: x:1\n" in config(work) and "A: default" in config(work)
    assert "image: x:2\n" in config(work, "--env-file", "other.env")
    assert "image: x:3\n" in config(work, "--env-file", "other.env", "--set", "TAG=3", "--host-env", TAG="4")
    assert "image: x:1\n" in config(work, TAG="4"), "a file that is named wins over the shell"
    assert "CALLER: null" in config(work)
    text = config(work, A="from the caller", CALLER="1")
    assert 'A: "from the caller"' in text and 'CALLER: "1"' in text
    told = jaco(work, "validate", A="secret", CALLER="1").stdout
    assert told.startswith("A and CALLER are set by this shell\nvalid: shop") and "secret" not in told


def test_the_env_file_beside_the_compose_file_is_read_as_docker_compose_does(work):
    (work / "jaco.yaml").write_text("deployment: shop\n")
    (work / ".env").write_text("TAG=1\nNOT_USED=secret\n")
    assert jaco(work, "validate").stdout.startswith("TAG is set by .env\nvalid: shop")
    assert "image: x:1\n" in config(work) and "secret" not in config(work)
    assert "image: x:2\n" in config(work, "--env-file", "other.env")
    assert "image: x:3\n" in config(work, "--set", "TAG=3")
    assert "image: x:4\n" in config(work, TAG="4")
    assert jaco(work, "validate", TAG="4").stdout.startswith("TAG is set by this shell, over .env\n")
    (work / ".env").write_text("TAG=1\nno line\n")
    r = jaco(work, "validate")
    assert r.returncode == 65 and ".env" in r.stderr and "line 2" in r.stderr, r
    (work / "jaco.yaml").write_text("deployment: shop\nenvironment: ''\n")
    (work / "compose.yaml").write_text("services: {web: {image: x, environment: {T: $TAG}}}\n")
    r = jaco(work, "validate")
    assert r.returncode == 0 and "services.web.environment.T: variable TAG is not set and becomes empty" in r.stderr, r


def test_the_shell_wins_over_the_env_file_wherever_a_variable_is_used(work):
    (work / "jaco.yaml").write_text("deployment: shop\n")
    (work / ".env").write_text("TAG=1\nIMAGE=app:${TAG}-${COMMIT}\n")
    (work / "compose.yaml").write_text("include: [db.yaml]\nservices: {web: {image: 'x:$TAG'}, app: {image: $IMAGE}}\n")
    (work / "db.yaml").write_text("services: {db: {image: 'db:$TAG'}}\n")
    text = config(work, TAG="2", COMMIT="abc")
    assert "image: x:2\n" in text and "image: db:2\n" in text and "image: app:2-abc\n" in text, text


def test_lines_of_the_projects_env_files_see_the_shell(work):
    (work / "own.env").write_text("TAG=$COMMIT-${TEAM:-none}\nCOMMIT=own\n")
    (work / "compose.yaml").write_text("include: [{path: db.yaml, env_file: db.env}]\n"
                                       "services: {web: {image: 'x:$TAG', environment: {T: '${TEAM:-nobody}'}}}\n")
    (work / "db.yaml").write_text("services: {db: {image: 'db:$DB'}}\n")
    (work / "db.env").write_text("DB=$COMMIT\n")
    for named in "deployment: shop\nenvironment: own.env\n", "deployment: shop\n":
        (work / "jaco.yaml").write_text(named)
        text = config(work, *([] if "own" in named else ["--env-file", "own.env"]), COMMIT="abc", TEAM="ops")
        assert "image: x:abc-ops\n" in text and "T: ops" in text, text
    (work / "own.env").write_text("COMMIT=own\nTAG=$COMMIT\n")
    assert "image: x:own" in config(work, "--env-file", "own.env", COMMIT="abc"), "an earlier line comes first"
    (work / "own.env").write_text("TAG=1\n")
    assert "image: db:abc\n" in config(work, "--env-file", "own.env", COMMIT="abc")
    assert "image: db:cba\n" in config(work, "--env-file", "own.env", "--set", "COMMIT=cba", COMMIT="abc")


def test_an_env_file_that_cannot_be_read_is_no_silent_default(work):
    (work / "jaco.yaml").write_text("deployment: shop\n")
    (work / "compose.yaml").write_text("services: {web: {image: x}}\n")
    (work / ".env").unlink()
    (work / ".env").symlink_to(".env")
    assert jaco(work, "validate").returncode == 0
    (work / "compose.yaml").write_text("services: {web: {image: 'x:${TAG:-1}'}}\n")
    r = jaco(work, "validate")
    assert r.returncode == 65 and "open .env: " in r.stderr and "environment: ''" in r.stderr, r
    (work / ".env").unlink()
    (work / ".env").mkdir()  # as Python's virtual environments are called
    assert "image: x:1\n" in config(work)


def test_several_files_standard_input_and_profiles(work):
    both = config(work, "-f", "compose.yaml", "-f", "over.yaml")
    assert "B: two" in both and "8080:80" in both and "extra" not in both
    assert "extra:" in config(work, "--profile", "more")
    assert "image: z" in config(work, "-f", "-", stdin="services: {web: {image: z}}\n")
    r = jaco(work, "config", "-f", "-", stdin="services: {web: {image: z, env_file: a}}\n")
    assert r.returncode == 65 and (
        "env_file_unresolved: -:1:38: services.web.env_file: env_file has no directory when compose comes "
        "from stdin; apply from a file") in r.stderr, r.stderr


def test_what_cannot_be_read_is_named(work):
    for argv, part in ((["nowhere.yaml"], "nowhere.yaml"), (["-f", "missing.yaml"], "missing.yaml"),
                       (["--env-file", "none.env"], "none.env"), (["--set", "bad"], "NAME=value")):
        r = jaco(work, "validate", *argv)
        assert r.returncode == 65 and part in r.stderr, (argv, r.stderr)


def test_a_plan_is_shown_demanded_and_refused_when_it_changed(work, tmp_path):
    (tmp_path / "node").mkdir()
    raftd = Raftd(tmp_path / "node").start()
    try:
        raftd.rpc().call("cluster.init", name="test")

        def run(*argv):
            return jaco(work, *argv, root=raftd.root)
        r = run("apply", "--dry-run", "--exit-code", "-o", "json")
        assert r.returncode == 10, r.stderr
        plan = json.loads(r.stdout)
        assert {c["object"] for c in plan["changes"]} >= {"service web"}
        assert run("diff", "--exit-code").returncode == 10
        assert run("diff").stdout.endswith("; plan %s\n" % plan["plan"][:12])
        r = run("apply", "--dry-run", "--plan", "0" * 12)
        assert r.returncode == 1 and "conflict" in r.stderr, r.stderr
        for odd in (plan["plan"][:11], "", plan["plan"][:12].upper() + "G"):
            r = run("apply", "--dry-run", "--plan", odd)
            assert r.returncode == 65 and "is not a plan: use the 12 or more digits" in r.stderr, (odd, r.stderr)
        assert run("apply", "--dry-run", "--timeout", "soon").returncode == 65
        assert run("apply", "--dry-run", "--plan", plan["plan"][:12]).returncode == 0
        (work / ".env").write_text("TAG=5\n")
        r = run("apply", "--plan", plan["plan"], "--no-wait")
        assert r.returncode == 1 and "conflict" in r.stderr, r.stderr
        plan = json.loads(run("diff", "-o", "json").stdout)
        r = run("apply", "--plan", plan["plan"], "--no-wait", "-m", "why")
        assert r.returncode == 0, r.stderr
        assert run("diff", "--exit-code").returncode == 0
        (work / ".env").write_text("TAG=6\n")
        changed = json.loads(run("diff", "-o", "json").stdout)["changes"]
        assert [(c["object"], c["kind"]) for c in changed] == [("service web", "changed")], changed
        assert "image" in json.dumps(changed[0]["fields"])
    finally:
        raftd.stop()


def test_diff_and_apply_agree_on_a_new_revision_of_edited_files(run):
    run("apply", "--no-wait")
    assert "shop: no change; plan" in run("diff").stdout
    assert "revision 1 is up to date" in run("apply", "--no-wait").stdout
    with open(run.where / "jaco.yaml", "a") as file:
        file.write("# a comment\n")
    said = run("diff", "--exit-code")
    assert said.returncode == 0 and "apply saves the edited files as a new revision" in said.stdout, said
    assert "revision 2 saves the edited files" in run("apply", "--no-wait").stdout


def test_an_error_is_printed_once_and_then_counted(work):
    (work / "jaco.yaml").write_text("deployment: shop\nfoo: 1\nenvironment: .env\n")
    for command, what in (("apply", "not applied"), ("diff", "not valid"), ("validate", "not valid")):
        r = jaco(work, command, "-q")
        assert r.returncode == 65 and r.stderr.count("unknown key") == 1, r.stderr
        assert r.stderr.endswith("Error: validation_failed: %s, 1 error\n" % what), r.stderr
    found = json.loads(jaco(work, "apply", "-o", "json").stdout)
    assert "unknown key" in found["message"] and found["findings"][0]["line"] == 2 and not found["valid"]


def test_validate_counts_jobs_apart_from_services(work):
    (work / "compose.yaml").write_text("services: {web: {image: a}, report: {image: a}}\n")
    (work / "jaco.yaml").write_text("deployment: shop\njobs: [{name: report, schedule: '@daily'}]\n")
    assert jaco(work, "validate").stdout.startswith("valid: shop, 1 service, 1 job, 0 routes, ")


def test_a_directory_is_its_jaco_yaml_and_a_compose_file_is_none(work):
    assert jaco(work.parent, "validate", work.name).stdout.startswith("valid: shop, 1 service, 0 routes, ")
    r = jaco(work, "apply", "compose.yaml")
    assert r.returncode == 65 and r.stderr.count("error: ") == 1, r.stderr
    assert "compose.yaml:2:3: this looks like a compose file; pass its jaco.yaml instead" in r.stderr


def test_a_number_set_by_hand_is_told_until_the_manifest_changes_it(work, run):
    compose = (work / "compose.yaml").read_text()
    (work / "compose.yaml").write_text(compose.replace("web: {", "web: {scale: 3, "))
    assert run("apply", "--no-wait").returncode == 0
    assert "jaco scale" not in run("diff").stdout
    r = run("scale", "shop/web", "0", "--wait")
    assert r.returncode == 0 and "all replicas are running" not in r.stdout, r
    told = ("shop/web keeps the 0 replicas set with jaco scale, not the 3 of the manifest; "
            "to change that, run `jaco scale shop/web --reset`\n")
    assert told in run("diff").stdout
    (work / ".env").write_text("TAG=7\n")
    for command in ("diff", "apply"):
        r = run(command, *["--no-wait"] * (command == "apply"))
        assert r.returncode == 0 and told in r.stdout, r
    assert "0" in find(run("status", "-o", "json").stdout, "scaled", name="shop/web")["effect"]
    (work / "compose.yaml").write_text(compose.replace("web: {", "web: {scale: 2, "))
    for command in ("diff", "apply"):
        r = run(command, *["--no-wait"] * (command == "apply"))
        assert r.returncode == 0 and "jaco scale" not in r.stdout, r


def test_services_are_scaled_together_and_the_number_of_the_files_is_no_override(work, run):
    (work / "compose.yaml").write_text("services: {web: {image: x, scale: 2}, shop: {image: x}}\n")
    assert run("apply", "--no-wait").returncode == 0
    for words in "web=5 shop=x", "web=5 3", "web=5 --reset":
        r = run("scale", "shop", *words.split())
        assert (r.returncode, r.stdout) == (65, ""), r
    assert run("scale", "shop", "web=1", "shop=3").stdout == "shop/web scaled to 1\nshop/shop scaled to 3\n"
    assert find(run("status", "-o", "json").stdout, "scaled", name="shop/web")["effect"].endswith(" 1 replica")
    assert run("scale", "shop", "web=2", "shop=1").returncode == 0
    assert "jaco scale" not in run("status", "-o", "json").stdout


def test_maintenance_takes_a_sentence_but_nothing_that_may_mean_off(work, run):
    def apply(value):
        (work / "jaco.yaml").write_text("deployment: shop\nenvironment: .env\n"
                                        "routes: [{domain: a.test, service: web, port: 80, maintenance: %r}]" % value)
        return run("apply", "--no-wait")

    for value in "flase", "off for now", "No, thanks":
        assert "neither on nor off" in apply(value).stderr
    assert apply("Back at <10>").returncode == 0
    assert "<h1>Back at &#60;10&#62;</h1>" in run("get", "deployment", "shop", "-o", "json").stdout


def test_refused_build_does_not_advise_a_build(work, run):
    (work / "compose.yaml").write_text("services: {web: {build: ., prots: []}}\n")
    assert "apply --build" in run("apply").stderr
    r = run("apply", "--build")
    assert r.returncode == 65 and "prots" in r.stderr and "apply --build" not in r.stderr, r


def test_an_apply_keeps_what_was_built_before(run):
    """Also when the files come through pipes, which are empty the second time."""
    def write(web):
        (run.where / "compose.yaml").write_text("services: {web: {%s, environment: {TAG: '${TAG:?}'}}}\n" % web)

    def diff(*argv, stdin="TAG=1\n"):
        return run("diff", "--exit-code", *argv, stdin=stdin)

    piped = ["--env-file", "/dev/stdin"]
    (run.where / "jaco.yaml").write_text("deployment: shop\n")
    write("image: 'jaco.local/shop-web:0123456789abcdef01234567', pull_policy: never")
    r = run("apply", "--no-wait", *piped, stdin="TAG=1\n")
    assert r.returncode == 0, r
    write("build: .")
    compose = (run.where / "compose.yaml").read_text()
    for r in (diff(*piped), diff(*piped, "--strict"), diff("--set", "TAG=1", "-f", "-", stdin=compose)):
        assert r.returncode == 0 and "web: uses the image of the last --build" in r.stdout, r
    (run.where / "compose.yaml").write_text(
        "services: {web: {build: ., image: app}, worker: {build: ., image: app}}\n")
    assert "web, worker: use the image" in diff().stdout
    write("build: ., image: 'me/web:2'")  # which is pushed from elsewhere
    r = diff(*piped)
    assert r.returncode == 10 and "keeps" not in r.stdout and "image" in r.stdout, r


BUILDER = """#!/bin/sh
[ "$1" = build ] || { echo 1; exit; }
printf '%s\\n' "$@" "$JACO_SECRET_1" >asked
exit 1
"""


def test_build_gets_its_arguments_and_secrets_but_the_cluster_does_not(run):
    def build(*argv, **env):
        r = run("apply", "--build", *argv, PATH=str(run.where), DOCKER_CONFIG=str(run.where), **env)
        assert "build failed" in r.stderr, r
        return (run.where / "asked").read_text().splitlines()

    (run.where / "cli-plugins").mkdir()
    for path in run.where / "docker", run.where / "cli-plugins/docker-buildx":
        path.write_text(BUILDER)
        path.chmod(0o755)
    (run.where / ".env").write_text("URL=from-file\nMODE=from-file\nTOKEN=hidden\n")
    compose = """
services:
  web: {build: {context: ., args: [URL, MODE, UNSET], secrets: [npmrc, {source: token, target: api}]}}
secrets: {npmrc: {file: ./npmrc}, token: {environment: TOKEN}}
"""
    (run.where / "compose.yaml").write_text(compose)
    *words, value = build("--set", "MODE=set")
    assert {"URL=from-file", "MODE=set", "UNSET", "id=npmrc,src=npmrc", "id=api,env=JACO_SECRET_1"} <= set(words)
    assert value == "hidden" and "hidden" not in "".join(words)

    repository = run.where / "pushed"       # a git push has its .env beside the checkout
    (repository / "checkout").mkdir(parents=True)
    (repository / "tree").mkdir()
    (repository / "tree/npmrc").touch()
    (repository / "env").write_text("URL=stored\n")
    (repository / "checkout/jaco.yaml").write_text("deployment: shop\n")
    (repository / "checkout/compose.yaml").write_text(compose)
    assert {"URL=stored", "id=npmrc,src=%s/tree/npmrc" % repository} <= set(
        build(str(repository / "checkout"), JACO_REPOSITORY=str(repository)))

    sent = config(run.where)
    assert "from-file" not in sent and "hidden" not in sent
    (run.where / "compose.yaml").write_text("services: {web: {build: {context: ., secrets: [lost]}}}")
    assert "build secret lost has no value" in run("apply", "--build", PATH=str(run.where)).stderr


# Version 26 needs a plugin for BuildKit.  Its disk is the directory of the test.
DOCKER_WITHOUT_PLUGIN = """#!/bin/sh
case "$*" in
"build --help") [ "$VERSION" != 26 ] || [ "$DOCKER_BUILDKIT" != 1 ] ;;
"network inspect bridge") [ -z "$NO_BRIDGE" ] ;;
"build "*) echo "build BUILDKIT=$DOCKER_BUILDKIT $2" >>asked; exit 1 ;;
"builder prune"*) echo "$*" >>asked ;;
info*) echo "$PWD" ;;
*) echo $VERSION ;;
esac
"""


def test_build_uses_buildkit_without_its_plugin_and_bounds_the_cache_of_a_push(run):
    def build(*argv, **env):
        (run.where / "asked").write_text("")
        r = run("apply", "--build", *argv, PATH=str(run.where), DOCKER_CONFIG=str(run.where), **env)
        assert "build failed" in r.stderr, r
        return (run.where / "asked").read_text().splitlines(), "docker-buildx" in r.stderr

    (run.where / "docker").write_text(DOCKER_WITHOUT_PLUGIN)
    (run.where / "docker").chmod(0o755)
    (run.where / "compose.yaml").write_text("services: {web: {build: .}}")
    assert build(VERSION="20") == (["build BUILDKIT=1 --iidfile"], False)
    assert build(VERSION="20", NO_BRIDGE="1") == (["build BUILDKIT=1 --network=none"], False)
    assert build(VERSION="20", DOCKER_BUILDKIT="0") == (["build BUILDKIT=0 --iidfile"], False)
    assert build(VERSION="26") == (["build BUILDKIT= --iidfile"], True)
    assert build(VERSION="podman version 4.3.1", NO_BRIDGE="1") == (["build BUILDKIT= --iidfile"], False)

    checkout = run.where / "pushed/checkout"
    checkout.mkdir(parents=True)
    for name in "compose.yaml", "jaco.yaml":
        (checkout / name).write_text((run.where / name).read_text())
    (checkout.parent / "env").touch()
    disk = os.statvfs(run.where)
    assert build(str(checkout), VERSION="20", JACO_REPOSITORY=str(checkout.parent))[0][1:] == [
        "builder prune -f --keep-storage %d" % min(disk.f_blocks * disk.f_frsize // 10, 10 ** 10)]


def test_a_wait_that_runs_out_says_for_what(run):
    r = run("apply", "--timeout", "100ms")
    assert r.returncode == 124, r
    assert "Error: timeout: shop is not ready yet: web: 0 of 1 replicas ready" in r.stderr, r


def test_a_cluster_that_is_not_known_is_not_replaced_by_this_one(run):
    r = jaco(run.where, "apply", "--context", "nowhere", "--no-wait", JACO_ROOT=run.root)
    assert r.returncode != 0 and "nowhere" in r.stderr, r
    assert json.loads(run("get", "deployments", "-o", "json").stdout) == []


def test_programs_get_one_document_with_all_findings(run):
    for command in (["diff"], ["apply", "--no-wait"], ["apply", "--no-wait"]):  # told again to who asks again
        found = json.loads(run(*command, "-o", "json").stdout)["findings"]
        assert [f["field"] for f in found] == ["services.web.dns"], found
    for command in (["apply"], ["scale", "shop/web", "2"], ["restart", "shop"]):
        r = run(*command, "-o", "json", "--timeout", "100ms")
        assert (r.returncode, json.loads(r.stdout)["code"]) == (124, "timeout"), r


def test_options_that_contradict_are_refused_before_anything_happens(run):
    for options in ("--no-wait --wait", "--no-wait --timeout 1s", "--exit-code"):
        r = run("apply", *options.split())
        assert r.returncode == 65 and options.split()[0] in r.stderr, r
    assert run("status", "shop").returncode == 66


def test_a_restart_is_waited_for_like_an_apply(run):
    assert run("apply", "--no-wait").returncode == 0
    r = run("restart", "shop")  # no terminal
    assert r.returncode == 0 and r.stdout.startswith("shop restarting\n") and r.stdout.endswith(" --wait\n"), r
    assert run("restart", "shop", "--no-wait").stdout == "shop restarting\n"
    assert "--wait" not in run("apply").stdout, "nothing changes"
    (run.where / ".env").write_text("TAG=2\n")
    for words in "apply", "rollback shop --to 1", "env set shop A=new":
        assert "still rolling out" in run(*words.split()).stdout.splitlines()[-1]
    r = run("restart", "shop/web", "--timeout", "100ms")  # nobody is there who would do it
    assert r.returncode == 124 and r.stderr == "Error: timeout: shop has not restarted yet: 1 replica left\n", r
    assert run("restart", "shop", "--timeout", "soon").returncode == 65


def test_what_a_deployment_has_is_listed_by_its_name(run):
    (run.where / "jaco.yaml").write_text(
        "deployment: shop\nenvironment: .env\nroutes: [{domain: a.test, service: web, port: 80}]\n")
    assert run("apply", "--no-wait").returncode == 0
    assert "a.test" in run("get", "routes", "shop").stdout
    for kind in ("ports", "subnets", "rollouts"):
        r = run("get", kind, "shop")
        assert (r.returncode, r.stdout) == (0, "none\n"), r


def test_warnings_of_what_is_applied_already_are_counted(run):
    told = "warning: compose.yaml:2:78: services.web.dns: "
    assert run("apply", "--no-wait").stderr.startswith(told)
    for command in (["apply", "--no-wait"], ["diff"]):
        r = run(*command)
        assert r.stderr == "1 warning unchanged since the last apply; to see it, run: jaco diff -v\n", r
        assert run(*command, "-q").stderr == ""
    (run.where / ".env").write_text("TAG=2\n")
    assert run("diff", "-v").stderr.startswith(told) and run("validate").stderr.startswith(told)
    assert run("apply", "--no-wait").stderr.startswith("1 warning unchanged")
    with open(run.where / "compose.yaml", "a") as file:
        file.write("  new: {image: z, dns: 127.0.0.1}\n")
    new, old = run("apply", "--no-wait").stderr.splitlines()
    assert "services.new.dns: " in new and old.startswith("1 warning unchanged")


def test_advice_on_backups_is_not_repeated_by_a_release(run):
    (run.where / "jaco.yaml").write_text("deployment: shop\nbackup: {volumes: [/tmp/shop]}\n")
    for tag in "12":
        (run.where / "compose.yaml").write_text("services: {web: {image: 'x:%s', volumes: ['/tmp/shop:/d']}}\n" % tag)
        r = run("apply", "--no-wait")
        told = ["no storage for backups" in r.stdout, "/tmp/shop is in a temporary directory" in r.stdout]
        assert r.returncode == 0 and told == [tag == "1"] * 2, r


@pytest.mark.parametrize("status, code, argv", [
    (66, "deployment_not_found", "logs nope"), (66, "unknown_service", "logs shop/wbe"),
    (66, "deployment_not_found", "logs nope/web"), (66, "replica_not_found", "logs shop-web-77"),
    (66, "deployment_not_found", "get rollouts nope"), (66, "deployment_not_found", "get subnets nope"),
    (66, "deployment_not_found", "get routes nope"), (66, "deployment_not_found", "get ports nope"),
    (66, "deployment_not_found", "get replicas nope"), (66, "unknown_service", "get replicas shop/wbe"),
    (66, "unknown_service", "status shop/nope"), (66, "deployment_not_found", "status nope"),
    (66, "replica_not_found", "get replica shop-web-77"), (66, "unknown_service", "restart shop/wbe"),
    (66, "unknown_service", "job history shop/nope"), (66, "node_not_found", "get node n9"),
    (66, "node_not_found", "node cordon n9"), (66, "node_not_found", "node drain n9"),
    (66, "path_not_found", "volume move shop/dat n1"),
    (66, "route_not_found", "get route no.test"), (66, "route_not_found", "cert renew no.test"),
    (66, "route_not_found", "explain cert no.test"), (66, "node_not_found", "explain node n9"),
    (66, "deployment_not_found", "explain n9"), (66, "replica_not_found", "net can n9 n9")])
def test_what_is_not_there_is_an_error(run, status, code, argv):
    assert run("apply", "--no-wait").returncode == 0
    r = run(*argv.split())
    assert r.returncode == status and r.stderr.startswith("Error: %s: " % code), r


TAKEN = {"jaco.yaml": "deployment: first\ndefault_backend: on\n"
                      "routes: [{domain: a.test, service: web, port: 80, tls: off}]\n",
         "compose.yaml": "services: {web: {image: x, ports: ['6000:1', '6001:1/udp', '80:80']}}\n"}
REFUSED = [
    ("reserved_port", "deployment: d\n", "services: {a: {image: x, ports: ['7000:1']}}"),
    ("reserved_port", "deployment: d\n", "services: {a: {image: x, ports: ['7001:1']}}"),
    ("reserved_port", "deployment: d\n", "services: {a: {image: x, ports: ['51820:1/udp']}}"),
    ("reserved_port", "deployment: d\n", "services: {a: {image: x, ports: ['80:1']}}"),
    ("port_conflict", "deployment: d\ndefault_backend: on\n", "services: {a: {image: x, ports: ['80:1']}}"),
    ("port_conflict", "deployment: d\n", "services: {a: {image: x, ports: ['6000:1']}}"),
    ("port_conflict", "deployment: d\n", "services: {a: {image: x, ports: ['6001:1/udp']}}"),
    ("route_conflict", "deployment: d\nroutes: [{domain: a.test, service: a, port: 1, tls: off}]\n",
     "services: {a: {image: x}}"),
    ("route_tls_mixed", "deployment: d\nroutes: [{domain: a.test, path: /b, service: a, port: 1}]\n",
     "services: {a: {image: x}}"),
    ("unknown_host", "deployment: d\nservices: [{name: a, placement: hosts, hosts: [n9]}]\n",
     "services: {a: {image: x}}"),
    ("replicas_exceed_pinned_hosts", "deployment: d\nservices: [{name: a, placement: hosts, hosts: [n1], "
     "replicas: 2}]\n", "services: {a: {image: x}}"),
    ("limit_exceeded", "deployment: d\n",
     "services: {" + ",".join("s%d: {image: x}" % i for i in range(501)) + "}"),
    ("limit_exceeded", "deployment: d\nservices: [{name: a, replicas: 10000}]\n",
     "services: {a: {image: x}, b: {image: x}}"),
    ("limit_exceeded", "deployment: d\nroutes: [{domain: b.test, service: a, port: 1, path: /%s}]\n" % ("p" * 600),
     "services: {a: {image: x}}"),
    ("limit_exceeded", "deployment: d\n#%s\n" % ("x" * 500000), "services: {a: {image: x}}\n#%s\n" % ("x" * 500000)),
    ("permission_denied", "deployment: d\n", "services: {a: {image: x, privileged: true}}"),
]
ADMITTED = [  # the same number on the other protocol; the fence opened by its label; one's own again
    ("deployment: d\n", "services: {a: {image: x, ports: ['6000:1/udp', '6001:1']}}"),
    ("deployment: d\n", "services: {a: {image: x, privileged: true, "
     "labels: {jaco.io/allow-privileged: 'true'}}}"),
    ("deployment: d\nroutes: [{domain: a.test, path: /b, service: a, port: 1, tls: off}]\n",
     "services: {a: {image: x}}"),
    ("deployment: d\nroutes: [{domain: b.test, service: a, port: 1}]\n",
     "services: {a: {image: x, ports: ['80:1', '443:2', '443:2/udp']}}"),
    (TAKEN["jaco.yaml"], TAKEN["compose.yaml"]),
]


@pytest.fixture(scope="module")
def fenced(tmp_path_factory):
    root = tmp_path_factory.mktemp("fenced")
    raftd = Raftd(root)
    with open(root / "jacod.yaml", "a") as f:
        f.write("require_privileged_label: true\n")
    raftd.start()
    raftd.rpc().call("cluster.init", name="test")
    raftd.rpc().call("deploy.apply", jaco=TAKEN["jaco.yaml"].encode(),
                     compose=TAKEN["compose.yaml"].encode())
    yield raftd
    raftd.stop()


@pytest.mark.parametrize("code,overlay,compose", REFUSED,
                         ids=["%s-%d" % (row[0], i) for i, row in enumerate(REFUSED)])
def test_the_cluster_refuses_and_changes_nothing(fenced, code, overlay, compose):
    before = fenced.rpc().call("cluster.status")["state_hash"]
    with pytest.raises(RpcError) as caught:
        fenced.rpc().call("deploy.apply", jaco=overlay.encode(), compose=compose.encode())
    assert caught.value.code == code, str(caught.value)
    assert caught.value.details.get("line"), caught.value.details
    assert fenced.rpc().call("cluster.status")["state_hash"] == before


def test_what_the_cluster_refuses_is_shown_where_it_was_written(fenced, work):
    (work / "jaco.yaml").write_text("deployment: d\n")
    (work / "compose.yaml").write_text(
        "x-any:  # nothing of this is sent as it stands\n  - 1\ninclude: [more.yaml]\nservices:\n"
        "  a:\n    image: x\n    # the port is taken\n    ports: ['6000:1']\n")
    (work / "more.yaml").write_text("services:\n  # reserved\n  b: {image: y, ports: ['7000:1']}\n")
    r = jaco(work, "apply", "--no-wait", "-o", "json", root=fenced.root)
    assert r.returncode == 65 and "compose.yaml:8:13: services.a.ports: port 6000/tcp" in r.stderr, r.stderr
    details = json.loads(r.stdout)["details"]
    assert (details["file"], details["line"], details["column"]) == ("compose.yaml", "8", "13")
    assert details["owner"] == "first" and "more.yaml:3:25: services.b.ports" in details["finding_2"], details


TOO_LARGE = [  # each limit by itself: tests/unit/wire/test_fits.c
    ("deployment: d\n", "services: {a: {image: x}}\nconfigs: {c: {content: %s}}\n" % ("x" * 600000)),
    ("deployment: d\n#%s\n" % ("x" * 500000),
     "services: {a: {image: x}}\nconfigs: {c: {content: %s}}\n" % ("x" * 500000)),
    ("deployment: d\nroutes: [{domain: a.example, service: a, port: 1, path: /%s}]\n" % ("p" * 600),
     "services: {a: {image: x}}\n"),
    ("deployment: d\n", "services: {%s}\n" % ", ".join(
        "s%d: {image: x, ports: [%s]}" % (i, ", ".join("'%d:1'" % (10000 + 200 * i + k) for k in range(200)))
        for i in range(10))),
]


@pytest.mark.parametrize("overlay,compose", TOO_LARGE, ids=["document", "both", "path", "ports"])
def test_what_has_no_room_in_the_store_is_told_before_anything_is_sent(fenced, work, overlay, compose):
    (work / "jaco.yaml").write_text(overlay)
    (work / "compose.yaml").write_text(compose)
    said = {jaco(work, *argv, root=fenced.root).stderr.split("\nError:")[0]
            for argv in (["validate"], ["diff"], ["apply", "--dry-run"], ["apply", "--no-wait"])}
    assert len(said) == 1 and said.pop().startswith("error: limit_exceeded: "), said


def test_a_plan_larger_than_a_message_is_answered_all_the_same(fenced):
    def wide(word):
        env = ", ".join("%s_A_NAME_OF_SOME_LENGTH_%02d: x" % (word, i) for i in range(32))
        return ("services:\n" + "".join("  s%d: {image: x, network_mode: none, environment: {%s}}\n" % (i, env)
                                        for i in range(300))).encode()
    rpc, jaco_yaml = fenced.rpc(), b"deployment: wide\n"
    rpc.call("deploy.apply", jaco=jaco_yaml, compose=wide("OLD"))
    got = rpc.call("deploy.apply", jaco=jaco_yaml, compose=wide("NEW"))
    assert got["revision"] == 2 and len(got["changes"]) + got["omitted"] == 300, got["omitted"]
    rpc.call("deploy.delete", deployment="wide")


def test_what_an_engine_is_too_old_for_is_told_by_who_knows_it(fenced, work):
    (work / "jaco.yaml").write_text("deployment: aged\n")
    (work / "compose.yaml").write_text("# first\nservices:\n  web:\n    image: x\n    annotations: {a: b}\n")
    host = fenced.rpc().call("cluster.status")["host"]
    key = "/obs/node/%s/engine" % host
    fenced.rpc("runtimed").call("obs.put", key=key, value=msgpack.packb(
        {"state": "ready", "kind": "docker", "version": "20.10", "api_version": "1.41"}))
    told = ("warning: compose.yaml:3:3: services.web.annotations: ignored on %s: its engine has API 1.41, and "
            "this key needs 1.43; upgrade the engine, or leave the key out\n" % host)
    assert jaco(work, "validate").stderr == ""
    assert jaco(work, "diff", root=fenced.root).stderr == told
    assert jaco(work, "diff", "-q", root=fenced.root).stderr == ""
    finding, = json.loads(jaco(work, "diff", "-o", "json", root=fenced.root).stdout)["findings"]
    assert (finding["severity"], finding["file"], finding["line"]) == ("warning", "compose.yaml", 3), finding
    r = jaco(work, "apply", "--no-wait", "--strict", root=fenced.root)
    assert r.returncode == 65 and r.stderr.startswith(told), r
    assert jaco(work, "get", "deployment", "aged", root=fenced.root).returncode == 66
    r = jaco(work, "apply", "--no-wait", root=fenced.root)
    assert r.returncode == 0 and r.stderr == told, r
    fenced.rpc("runtimed").call("obs.put", key=key)
    assert jaco(work, "diff", root=fenced.root).stderr == ""
    fenced.rpc().call("deploy.delete", deployment="aged")


@pytest.mark.parametrize("overlay,compose", ADMITTED)
def test_the_cluster_admits(fenced, overlay, compose):
    fenced.rpc().call("deploy.apply", jaco=overlay.encode(), compose=compose.encode(), dry_run=True)


def test_an_override_that_is_not_read_is_said_first(work):
    (work / "compose.override.yaml").write_text("secrets: {key: {file: jaco.yaml}}\n")
    for base, last in (("services: {web: {image: x, secrets: [key]}}\n", "Error: "),
                       ("services: {web: {image: x, dns: 127.0.0.1}}\n", "warning: ")):
        (work / "compose.yaml").write_text(base)
        said = jaco(work, "validate").stderr.splitlines()
        assert said[0].endswith("add -f compose.yaml -f compose.override.yaml"), said
        assert last != "Error: " or said[1].endswith("add -f compose.yaml -f compose.override.yaml"), said
        assert len(said) > 1 and said[-1].startswith(last), said


def test_the_advice_closes_a_published_database(work):
    (work / "jaco.yaml").write_text("deployment: shop\n")
    (work / "compose.yaml").write_text(
        "services: {cache: {image: 'redis:7', command: --requirepass long-enough, ports: ['6379:6379']}}\n")
    warned = jaco(work, "validate", "--strict")  # which such files passed before
    assert warned.returncode == 0, warned
    (work / "jaco.yaml").write_text("deployment: shop\n" + warned.stderr.split("merge into jaco.yaml: ")[1])
    assert jaco(work, "validate").stderr == ""


def test_one_warning_of_each_kind_stands_for_all(work):
    (work / "compose.yaml").write_text("services: {web: {image: x, command: [$A, $B, $C], dns: 127.0.0.1}}\n")
    unset, dns = jaco(work, "validate").stderr.splitlines()
    assert "variable A is not set" in unset and unset.endswith(" (and 2 more like this: jaco validate -v)"), unset
    assert "127.0.0.1" in dns and "more" not in dns
    for option in "-v", "--verbose":
        said = jaco(work, "validate", option).stderr
        assert [name for name in "ABC" if "variable %s is not set" % name in said] == list("ABC"), said
    assert len(json.loads(jaco(work, "validate", "-o", "json").stdout)["findings"]) == 4


def test_labels_of_another_proxy_become_routes(work):
    (work / "jaco.yaml").write_text("deployment: shop\nservices: [{name: web, replicas: 2}]  # mine\n")
    (work / "compose.yaml").write_text("""services:
  web:
    image: x
    labels: ["traefik.http.routers.web.rule=Host(`a.example.com`)"]
    environment: {VIRTUAL_HOST: b.example.com, VIRTUAL_PORT: 8080}
    expose: [9000]
  proxy:
    image: nginx
""")
    warned = jaco(work, "validate", "--strict")  # which such files passed before
    assert warned.returncode == 0 and "run: jaco routes --write" in warned.stderr and "a.example.com" in warned.stderr
    both = ["{domain: a.example.com, service: web, port: 9000}", "{domain: b.example.com, service: web, port: 8080}"]
    r = jaco(work, "routes")
    assert r.returncode == 0 and r.stdout == "routes:\n" + "".join("  - %s\n" % route for route in both)
    os.chmod(work / "jaco.yaml", 0o600)
    r = jaco(work, "routes", "--write")
    assert r.returncode == 0 and "jaco.yaml: added a.example.com to web, port 9000" in r.stdout
    text = (work / "jaco.yaml").read_text()
    assert all(route in text for route in both) and "# mine" in text
    assert (work / "jaco.yaml").stat().st_mode & 0o777 == 0o600
    assert "jaco routes" not in jaco(work, "validate").stderr
    jaco(work, "routes", "--write")
    assert (work / "jaco.yaml").read_text() == text


def test_no_route_is_open_that_another_proxy_guarded(work):
    """Passwords and networks that a route cannot have, and names that it cannot."""
    router = ("  %s: {image: x, expose: [80], labels: {'traefik.http.routers.%s.rule': 'Host(`%s`)',"
              " 'traefik.http.routers.%s.middlewares': %s}}\n")
    (work / "jaco.yaml").write_text("deployment: shop\n")
    (work / "compose.yaml").write_text("services:\n" + "".join(router % (name, name, host, name, by) for name, host, by in (
        ("old", "old.example.com", "crypt"), ("asked", "asked.example.com", "sso@docker"),
        ("other", "other.example.com", "made@file"), ("lan", "lan.example.com", "near"), ("here", "localhost", "''"))) + """
  rules:
    image: x
    labels:
      traefik.http.middlewares.crypt.basicauth.users: bob:$$apr1$$abcdefgh$$1234567890123456789012
      traefik.http.middlewares.sso.forwardauth.address: http://sso
      traefik.http.middlewares.near.ipallowlist.sourcerange: ::1/128, 10.0.0.0/8
  caddy: {image: x, labels: {caddy: caddy.example.com, caddy.reverse_proxy: "{{upstreams 80}}", caddy.basicauth.bob: x}}
  inner: {image: x, labels: {traefik.http.routers.i.rule: Host(`inner.example.com`), traefik.http.routers.i.entrypoints: lan}}
  nginx: {image: x, environment: {VIRTUAL_HOST: nginx.example.com, NETWORK_ACCESS: internal}}
  open: {image: x, expose: [80], environment: {VIRTUAL_HOST: "a.example.com, , b.example.com"}}
""")
    r = jaco(work, "routes", "--write")
    assert r.returncode == 1 and '"localhost" is not a fully qualified domain name' in r.stderr, r
    for name in "old", "asked", "other", "caddy", "nginx":
        assert "left out: %s: the route for %s.example.com, which would be open to everyone" % (name, name) in r.stderr
    assert "left out: inner: traefik.http.routers.i.rule: its entry points may be internal" in r.stderr
    assert (work / "jaco.yaml").read_text() == ("deployment: shop\nroutes:\n"
        "  - {domain: lan.example.com, service: lan, port: 80, allow: [\"::1/128\", \"10.0.0.0/8\"]}\n"
        "  - {domain: a.example.com, service: open, port: 80}\n  - {domain: b.example.com, service: open, port: 80}\n")
    assert jaco(work, "validate").returncode == 0


def test_a_compose_file_alone_gets_its_jaco_yaml_with_routes(work):
    app = work / "my shop"
    app.mkdir()
    (app / "compose.yaml").write_text("services:\n  proxy: {image: 'traefik:3', ports: ['80:80']}\n"
                                      "  web: {image: x, labels: {caddy: a.example.com, caddy.tls_x: y,"
                                      " caddy.reverse_proxy: '{{upstreams 8080}}'}}\n")
    assert "JACO does not read" not in jaco(app, "validate").stderr  # the proxy does
    r = jaco(app, "routes", "--write")
    assert r.returncode == 1 and "left out: web: caddy.tls_x" in r.stderr and "proxy is no longer needed" in r.stdout
    assert (app / "jaco.yaml").read_text() == ("deployment: my-shop\nroutes:\n"
                                               "  - {domain: a.example.com, service: web, port: 8080}\n")
    r = jaco(app, "validate")
    assert r.returncode == 65 and "replaces this proxy" in r.stderr


def test_routes_are_not_written_if_apply_would_refuse_the_result(work):
    """Without routes, web gets port 80 as the default backend."""
    (work / "jaco.yaml").write_text("deployment: shop\n")
    (work / "compose.yaml").write_text("services:\n  web: {image: x, ports: ['80:80']}\n"
                                       "  api: {image: x, expose: [81], environment: [VIRTUAL_HOST=a.example.com]}\n")
    r = jaco(work, "routes", "--write")
    assert r.returncode == 65 and "port 80 belongs to" in r.stderr and "jaco.yaml is unchanged" in r.stderr, r
    assert (work / "jaco.yaml").read_text() == "deployment: shop\n"


def test_error_pages_have_a_bound(work):
    (work / "jaco.yaml").write_text("deployment: shop\nerror_pages: pages\n"
                                    "routes: [{domain: a.example.com, service: web, port: 80}]\n")
    (work / "pages").mkdir()
    (work / "pages/404.html").write_text("<h1>" + "x" * 65533)
    r = jaco(work, "validate")
    assert r.returncode == 65 and "jaco.yaml:2:14: error_pages: pages/404.html has 65537 bytes, at most" in r.stderr, r
    for name in ("404", "502", "503"):
        (work / f"pages/{name}.html").write_text("x" * 50000)
    r = jaco(work, "validate")
    assert r.returncode == 65 and "the error pages have 150000 bytes, at most 131072 fit" in r.stderr, r
    (work / "pages/503.html").unlink()
    assert jaco(work, "validate").returncode == 0


def test_a_deployment_has_20_previews_at_most(work, run):
    (work / "jaco.yaml").write_text("deployment: shop\npreview: {domain: preview.example.com}\n")
    for i in range(20):
        r = run("apply", "--preview", "pr-%d" % i, "--no-wait")
        assert r.returncode == 0 and "the preview has no domain; add routes with domains" in r.stderr, r
    r = run("apply", "--preview", "pr-20", "--no-wait")
    assert r.returncode and "shop already has 20 previews" in r.stderr and "run: jaco delete shop-pr-0" in r.stderr, r
    assert run("apply", "--preview", "pr-0", "--no-wait").returncode == 0


def test_a_preview_can_be_named_after_any_branch(work, run):
    def deployments():
        return set(run("get", "deployments", "-o", "name").stdout.split())

    (work / "jaco.yaml").write_text("deployment: shop\npreview: {domain: preview.example.com}\n")
    long = "dependabot/npm_and_yarn/frontend/webpack-5."
    branches = ["Feature/log_in", "a--b", long + "1", long + "2", "gr\u00fcn", "gr\u00f6n"]
    for branch in branches * 2:
        r = run("apply", "--preview", branch, "--no-wait")
        assert r.returncode == 0, r
    names = deployments()
    assert len(names) == len(branches) and {"shop-feature-log-in", "shop-a--b"} < names, names
    for nothing in "", "/":
        r = run("apply", "--preview", nothing, "--no-wait")
        assert r.returncode and r.stderr.count("error:") == 1 and "cannot derive a name" in r.stderr, r
    assert run("delete", "shop/feature-log-in", "--yes").returncode and deployments() == names
    assert {run("delete", "shop-" + branch, "--yes").stdout.split()[0] for branch in branches} == names


def test_a_preview_does_not_replace_another_deployment(work, run):
    (work / "jaco.yaml").write_text("deployment: shop-api\n")
    assert run("apply", "--no-wait").returncode == 0
    (work / "jaco.yaml").write_text("deployment: shop\npreview: {domain: preview.example.com}\n")
    r = run("apply", "--preview", "api", "--no-wait")
    assert r.returncode and "shop-api is not a preview of shop. Choose another name" in r.stderr, r
    (work / "jaco.yaml").write_text("deployment: shop\npreview: {domain: preview.example.com}\n")
    assert run("apply", "--preview", "pr-1", "--no-wait").returncode == 0
    (work / "jaco.yaml").write_text("deployment: shop-pr-1\n")
    r = run("apply", "--no-wait")
    assert r.returncode and "shop-pr-1 is a preview of shop" in r.stderr, r


@pytest.mark.parametrize("named", ["", "environment: .env\n"])
def test_a_preview_needs_no_env_file_and_inherits_no_value(work, run, named):
    def variables(name):
        return run("env", "get", name, "KEY").stdout

    (work / "jaco.yaml").write_text("deployment: shop\npreview: {domain: preview.example.com}\n" + named)
    (work / "compose.yaml").write_text("services: {web: {image: x, env_file: .env}, job: {image: x, env_file: ./.env}}")
    (work / ".env").write_text("KEY=live\n")
    assert run("apply", "--no-wait").returncode == 0
    (work / ".env").unlink()
    r = run("apply", "--preview", "pr-1", "--no-wait")
    assert r.returncode == 0 and r.stderr.count(".env is missing") == 1, r
    assert (variables("shop"), variables("shop-pr-1")) == ("live\n", "")
    advice = r.stderr.partition("to give it variables, run: jaco ")[2].splitlines()[0]
    assert advice == "env set shop-pr-1 NAME=VALUE"
    for name, more in ("pr-1", []), ("pr-2", ["--yes"]):  # after the first apply, and before it
        r = run(*advice.replace("NAME=VALUE", "KEY=own").replace("pr-1", name).split(), "--no-wait", *more)
        assert r.returncode == 0, r
        r = run("apply", "--preview", name, "--no-wait")
        assert r.returncode == 0 and ".env is missing" not in r.stderr, r
        assert run("get", "deployment", "shop-" + name, "-o", "yaml").stdout.count("KEY:") == 2
        assert variables("shop-" + name) == "own\n"
    assert "file .env: no such file" in run("apply", "--name", "other", "--no-wait").stderr
    (work / "compose.yaml").write_text("services: {web: {image: x, env_file: web/.env}}")
    assert "file web/.env: no such file" in run("apply", "--preview", "pr-3", "--no-wait").stderr


def test_a_preview_gets_the_files_of_the_checkout(work, run):
    """Also on a single node, which has them: a preview does not write to them."""
    (work / "jaco.yaml").write_text("deployment: shop\npreview: {domain: preview.example.com}\n")
    (work / "app.conf").write_text("a=1\n")
    (work / "data").mkdir()
    (work / "compose.yaml").write_text(
        "services: {web: {image: x, volumes: ['./app.conf:/app.conf', './data:/data']}}\n")
    r = run("apply", "--preview", "pr-1", "--no-wait")
    assert r.returncode == 0 and "a=1" in run("get", "deployment", "shop-pr-1", "-o", "json").stdout, r
    assert "source is" not in r.stderr, r  # data is replaced by an empty volume


def test_help_shows_the_daily_commands_on_one_screen_and_all_on_request(work):
    def commands(text):
        return {line[2:].split("  ")[0] for line in text.splitlines() if line.startswith("  ")}
    short, full = jaco(work, "--help").stdout, jaco(work, "help").stdout
    assert len(short.splitlines()) < 24 and max(map(len, short.splitlines())) <= 80, short
    assert len(commands(short)) == 20 and "jaco help" in short, short
    assert "  node drain " in full and "--context NAME" in full.partition("Global options:")[2], full
    assert jaco(work).stdout == short


def test_help_of_a_command_has_only_its_own_options(work):
    shown = jaco(work, "scale", "--help").stdout
    assert "--reset" in shown and "--socket" not in shown and "jaco help" in shown, shown
    assert {"--reset", "--socket"} <= set(jaco(work, "complete", "--current", "-", "--", "scale").stdout.split())


def test_options_of_docker_compose_work_or_are_answered(run):
    assert "revision 1 applied" in run("apply", "-d", "--remove-orphans", "--pull", "missing").stdout
    for words in ["--pull", "always"], ["--pull=always"], ["--pull", "."]:
        done = run("diff", *words)
        assert "pulling images" in done.stdout or "to use --pull" in done.stderr, done
    for line, answer in (("apply --pull never", "pull_policy:"), ("apply --force-recreate", "jaco restart"),
                         ("ps -a", "jaco get replicas"), ("delete shop --rmi all", "jaco image prune"),
                         ("exec -it --no-TTY", "usage: jaco exec"), ("run --rm -itu root", "usage: jaco run"),
                         ("logs -ft --tail all none", "no deployment"), ("apply --rm", "unknown option")):
        said = run(*line.split()).stderr
        assert answer in said and said.count("\n") == 1, (line, said)
