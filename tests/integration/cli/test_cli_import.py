# SPDX-License-Identifier: Apache-2.0
"""jaco import beside a reverse proxy.  The engine is a script, and the cluster runs no container.
Caddy is the real one, and its container is this machine."""
import json
import os
import subprocess

import pytest
import yaml

from jacorpc import BUILD
from lab_manifest import jaco, run, work    # noqa: F401
from waiting import wait_for

DOCKER = """#!/bin/sh
case "$*" in
"container ls"*=site) echo own ;;
"container ls"*=wiki) echo wiki ;;
"container ls"*) echo all ;;
"container inspect"*) exec /bin/cat "$HERE/$3.json" ;;
"network ls"*) echo networks ;;
"network inspect"*) echo '[{"Name": "proxy"}]' ;;
version*) echo "${DOCKER_VERSION:-5.4}" ;;
cp*) file=${2#*:}; exec /bin/tar -c -C "${file%/*}" "${file##*/}" ;;
exec*) shift 2; exec "$@" ;;
stop*) echo "$2"; echo "$2" >>"$HERE/stopped" ;;
esac
"""
HASH = "$2a$04$" + "a" * 53
STOP = "docker stop caddy-caddy-1"
PLAIN = "site.example.com {\n\treverse_proxy web:8080\n}\n"


def container(where, project, service, image, **more):
    labels = {"project": project, "service": service, "project.working_dir": str(where / project),
              "project.config_files": "compose.yaml"}
    return {"Id": project, "Name": "/%s-%s-1" % (project, service), "State": {"Status": "running"},
            "Config": {"Image": image, "Labels": {"com.docker.compose." + k: v for k, v in labels.items()}},
            "NetworkSettings": {"Networks": {"proxy": {}}}, **more}


@pytest.fixture
def imports(run):
    where = run.where
    site = container(where, "site", "web", "x:1")
    caddy = container(where, "caddy", "caddy", "caddy:2", Path="/usr/bin/caddy",
                      Args=["run", "--config", str(where / "Caddyfile")],
                      HostConfig={"PortBindings": {port + "/tcp": [{"HostPort": port}] for port in ("80", "443")}})
    caddy["Config"]["Env"] = ["XDG_CONFIG_HOME=%s" % where]
    caddy["State"]["StartedAt"] = "2020-01-01T00:00:00.5Z"
    site["HostConfig"] = {"PortBindings": {"8080/tcp": [{"HostIp": "127.0.0.1", "HostPort": "3000"}]}}
    (where / "own.json").write_text(json.dumps([site]))
    (where / "all.json").write_text(json.dumps([caddy, site]))
    (where / "docker").write_text(DOCKER)
    (where / "docker").chmod(0o755)
    (where / "site").mkdir()
    (where / "site/compose.yaml").write_text("services: {web: {image: 'x:1'}}\n")

    def imports(*words, **env):
        done = run("import", *words, PATH=str(where), HERE=str(where), **env)
        assert done.returncode == 0, done
        return done.stdout + done.stderr
    return imports


def routes(run):
    rows = json.loads(run("get", "routes", "-o", "json").stdout)
    return [(row["domain"], row.get("service"), row.get("port")) for row in rows]


def written(run):
    """{domain and path: the other keys} of the routes in jaco.yaml."""
    found = yaml.safe_load((run.where / "site/jaco.yaml").read_text()).get("routes", [])
    return {route.pop("domain") + route.pop("path", ""): route for route in found}


def named(said):
    """{site: text} of the list that precedes the advice to stop the proxy."""
    lines = said.partition("serve alike:\n")[2].partition("When JACO takes")[0].splitlines()
    return dict(line.strip().split(": ", 1) for line in reversed(lines) if ": " in line)


def edit_listing(run, old, new):
    listing = run.where / "all.json"
    assert old in listing.read_text()
    listing.write_text(listing.read_text().replace(old, new))


def test_existing_jaco_yaml_is_applied_and_the_next_steps_are_named(run, imports):
    assert "import caddy" not in imports() and "jaco import site" in imports()
    assert "- {domain: DOMAIN, service: web, port: PORT}" in imports("site", "--dry-run")
    with open(run.where / "site/jaco.yaml", "a") as file:
        file.write("routes: [{domain: site.example.com, service: web, port: 80}]\n")
    (run.where / "Caddyfile").write_text(PLAIN)
    said = imports("site", "--yes")
    assert routes(run) == [("site.example.com", "web", 80)]
    assert said.count("service web") == 1 and "site-web-1" not in said.splitlines()
    assert "import caddy" not in said and "no domain leads" not in said
    assert "docker rm site-web-1\n" in said and STOP in said and not named(said)


def test_sites_at_a_private_address_become_no_routes(run, imports):
    (run.where / "Caddyfile").write_text("{\n\tdefault_bind 100.64.0.5\n}\n" + PLAIN)
    assert "only at 100.64.0.5" in imports("site", "--dry-run") and not written(run)
    (run.where / "Caddyfile").write_text(PLAIN)
    edit_listing(run, '{"HostPort": "443"', '{"HostIp": "100.64.0.5", "HostPort": "443"')
    assert "only at 100.64.0.5" in imports("site", "--dry-run") and not written(run)


def caddyfile(sites):
    """In the body of a site, "|" ends a line."""
    return "".join("%s {\n%s\n}\n" % (name, body.replace("|", "\n")) for name, body in sites.items())


WEB = {"service": "web", "port": 8080}
LOGIN = "basicauth %s {|ann " + HASH + "|}|"
USERS = [{"user": "ann", "password_hash": HASH}]
TO_WEB = "reverse_proxy web:8080"
TRANSLATED = {
    "{$DOMAIN}": "import common|tls me@example.com|log {|output stdout|}|encode gzip|" + TO_WEB +
                 " {|header_up Host {host}|header_up X-Real-IP {remote_host}|header_up X-A `a b`|header_down -X-B|}",
    "www.a.test": "redir https://a.test{uri} permanent",
    "old.test": "redir https://www.{$DOMAIN}",
    "http://plain.test": "reverse_proxy h2c://site-web-1:81",
    "paths.test": LOGIN % "/admin/*" + "redir /dav /remote.php/dav 301|respond /metrics/* 403|"
                  "handle_path /api/* {|request_body {|max_size 1000|}|reverse_proxy web:82|}|" + TO_WEB,
    "office.test": "@others not remote_ip 192.0.2.0/24|abort @others|" + TO_WEB,
    "sso.test": "route {|reverse_proxy /login/* web:9091|forward_auth web:9091 {|uri /check|"
                "copy_headers Remote-User|}|" + TO_WEB + " {|transport http {|response_header_timeout 5m|}|}|}",
    "*.many.test": "@one host one.many.test|handle @one {|" + LOGIN % "" + TO_WEB + "|}|handle {|abort|}",
    "docs.test": "redir /docs /docs/|" + TO_WEB,
}
ROUTES = {
    "a.test": dict(WEB, compress=True, headers={"request": {"set": {"X-A": "a b"}},
                                                "response": {"set": {"X-C": "c"}, "remove": ["X-B"]}}),
    "www.a.test": {"redirect": {"to": "https://a.test", "code": 301}},
    "old.test": {"redirect": {"to": "https://www.a.test/", "code": 302}},
    "plain.test": dict(WEB, port=81, h2c=True, tls="off"),
    "paths.test": WEB,
    "paths.test/admin": dict(WEB, basic_auth=USERS),
    "paths.test/api": dict(WEB, port=82, strip_path=True, max_body=1000),
    "paths.test/dav": {"redirect": {"to": "/remote.php/dav", "code": 301}},
    "paths.test/metrics": dict(WEB, allow=["0.0.0.0/32"]),
    "office.test": dict(WEB, allow=["192.0.2.0/24"]),
    "sso.test": dict(WEB, forward_auth={"url": "http://web:9091/check", "headers": ["Remote-User"]},
                     timeouts={"response": "5m"}),
    "sso.test/login": dict(WEB, port=9091),
    "one.many.test": dict(WEB, basic_auth=USERS),
    "docs.test": WEB,
}
# A route would admit what Caddy refuses, or would not serve it.
LEFT_OUT = {
    "prefix.test": LOGIN % "/admin*" + TO_WEB,
    "suffix.test": "@php path *.php|respond @php 403|" + TO_WEB,
    "except.test": "@private not path /health|" + LOGIN % "@private" + TO_WEB,
    "index.test": LOGIN % "/files" + "reverse_proxy /files/* web:82|" + TO_WEB,
    "hook.test": "reverse_proxy /hook web:8080",
    "method.test": "@write method POST|respond @write 405|" + TO_WEB,
    "banned.test": "@banned remote_ip 192.0.2.1|abort @banned|" + TO_WEB,
    "stripped.test": "handle_path /app/* {|" + LOGIN % "/admin/*" + TO_WEB + "|}",
    "signup.test": "redir / /closed|" + TO_WEB,
    "mutual.test": "tls {|client_auth {|mode require|}|}|" + TO_WEB,
    "identity.test": LOGIN % "" + TO_WEB + " {|header_up X-User {http.auth.user.id}|}",
    "secret.test": TO_WEB + " {|header_up Authorization hunter2|}",
    "costly.test": (LOGIN % "").replace("$04$", "$15$") + TO_WEB,
    "files.test": "handle /api/* {|" + TO_WEB + "|}|file_server",
    "alias.test": "handle /admin/* {|" + LOGIN % "" + "reverse_proxy 192.0.2.7:8080|}|" + TO_WEB,
    "guarded.wild.test": "@write method POST|abort @write|" + TO_WEB,
    "*.wild.test": TO_WEB,
    "port.test:8443": TO_WEB,
    ":80": TO_WEB,
}
OTHERS = {"other.test": "reverse_proxy other:80", "away.test": "redir https://example.org{uri}"}


def test_each_site_of_caddy_gets_its_routes_or_is_named(run, imports):
    (run.where / "more.caddy").write_text(caddyfile(LEFT_OUT) + caddyfile(OTHERS))
    start = "\ufeff(common) {\n\theader X-C c\n}\nimport *.caddy\n"
    (run.where / "Caddyfile").write_text(start + caddyfile(TRANSLATED))
    said = imports("site", "--yes", DOMAIN="a.test")
    assert written(run) == ROUTES and len(routes(run)) == len(ROUTES)
    lacking = {name.partition("/")[0] for name, text in named(said).items() if text.startswith("no route")}
    assert lacking == {*LEFT_OUT, *OTHERS} and STOP in said.partition("First settle")[2]
    assert {line.split()[2][:-1] for line in said.splitlines() if line.startswith("left out: ")} == set(LEFT_OUT)
    assert "/dav/" in named(said)["paths.test"] and "/docs is" in named(said)["docs.test"]
    assert "hunter2" not in said and named(imports(DOMAIN="a.test")) == named(said)


def test_route_of_the_user_that_lacks_a_rule_is_named(run, imports):
    (run.where / "site/jaco.yaml").write_text("deployment: site\nroutes: [{domain: a.test, service: web, port: 80}]\n")
    (run.where / "Caddyfile").write_text(caddyfile({"a.test": LOGIN % "" + TO_WEB}))
    assert "lacks the login" in named(imports("site", "--yes"))["a.test"]


def test_labels_do_not_replace_a_site_that_is_left_out(run, imports):
    (run.where / "site/compose.yaml").write_text(
        "services: {web: {image: 'x:1', labels: {caddy: a.test, caddy.reverse_proxy: '{{upstreams 8080}}'}}}\n")
    (run.where / "Caddyfile").write_text(caddyfile({"a.test": LEFT_OUT["method.test"]}))
    assert "left out: a.test" in imports("site", "--dry-run") and not written(run)


def test_sites_beyond_a_limit_are_named(run, imports):
    (run.where / "Caddyfile").write_text(caddyfile({"s%d.test" % i: TO_WEB for i in range(1000)}))
    said = imports("site", "--yes")
    assert len(routes(run)) == 200 and len(named(said)) == said.count("at most 200 routes") == 800
    (run.where / "Caddyfile").write_text(caddyfile({", ".join("s%d.test" % i for i in range(2001)): TO_WEB}))
    assert "more than 2000 sites" in imports() and STOP not in imports()


@pytest.mark.parametrize("old, new", [('"run"', '"run", "--resume"'), ("Caddyfile", "missing"), ("caddy", "nginx")])
def test_proxy_with_unknown_sites_is_not_to_be_stopped(run, imports, old, new):
    (run.where / "Caddyfile").write_text(PLAIN)
    (run.where / "caddy").mkdir()
    (run.where / "caddy/autosave.json").write_text("{}")
    os.utime(run.where / "caddy/autosave.json", (0, 0))     # from before its start
    edit_listing(run, old, new)
    said = imports() + imports("site", "--yes")
    assert said.count("are unknown") == 2 and " stop " not in said and routes(run) == []


def test_caddy_on_the_host_is_read_as_it_runs(run, imports):
    """Its file has changed since, and it reaches the project at a published port."""
    where = run.where
    (where / "all.json").write_text((where / "own.json").read_text())
    (where / "Caddyfile").write_text("http://{$DOMAIN}\nreverse_proxy localhost:3000\n")
    caddy = subprocess.Popen(["unshare", "-n", "sh", "-c", "ip link set lo up; exec caddy run --config Caddyfile"],
                             cwd=where, env={"PATH": os.environ["PATH"], "HOME": str(where), "DOMAIN": "a.test"})
    try:
        wait_for("Caddy's start", (where / ".config/caddy/autosave.json").exists)
        (where / "Caddyfile").write_text(PLAIN)
        said = subprocess.check_output(
            ["nsenter", "-t", str(caddy.pid), "-n", BUILD + "/cli/jaco", "--root", run.root, "import", "site", "--yes"],
            env={"PATH": "%s:%s" % (where, os.environ["PATH"]), "HERE": str(where)}, text=True, timeout=60)
        assert written(run) == {"a.test": dict(WEB, tls="off")}
        assert "run: kill %d" % caddy.pid in said
    finally:
        caddy.kill()
        caddy.wait()
    # A container has the same file, also after it has stopped.
    stopped = container(where, "caddy", "caddy", "caddy:2",
                        HostConfig={"PortBindings": {"80/tcp": [{"HostPort": "80"}]}},
                        State={"Status": "exited", "StartedAt": "2020-01-01T00:00:00Z"})
    stopped["Config"]["Env"] = ["HOME=%s" % where]
    (where / "all.json").write_text(json.dumps([stopped]))
    assert "caddy-caddy-1 has 1 site" in imports()


@pytest.fixture
def wiki(run, imports):
    """A second project behind the proxy."""
    where, wiki = run.where, container(run.where, "wiki", "app", "x:1")
    (where / "wiki.json").write_text(json.dumps([wiki]))
    (where / "all.json").write_text(json.dumps(json.loads((where / "all.json").read_text()) + [wiki]))
    (where / "wiki").mkdir()
    (where / "wiki/compose.yaml").write_text("services: {app: {image: 'x:1'}}\n")
    (where / "Caddyfile").write_text(PLAIN + "wiki.example.com {\n\treverse_proxy app:80\n}\n")


def test_sites_are_not_cut_off_from_a_proxy_that_must_keep_running(run, imports, wiki):
    refused = run("import", "site", "--yes", PATH=str(run.where), HERE=str(run.where))
    assert refused.returncode and "site.example.com" in refused.stderr and not (run.where / "stopped").exists()
    words = refused.stderr.partition("run: jaco import ")[2].splitlines()[0].split()
    assert words == ["site", "wiki"]
    asked = run("import", *words, PATH=str(run.where), HERE=str(run.where))
    assert "stop site-web-1 wiki-app-1 of docker compose and run site, wiki with jaco?" in asked.stderr
    said = imports(*words, "--yes")
    assert "loses site.example.com, wiki.example.com" in said and "each other" not in said
    assert said.count(STOP) == 1 and "run: jaco import" not in said
    assert routes(run) == [("site.example.com", "web", 8080), ("wiki.example.com", "app", 80)]
    assert (run.where / "stopped").read_text().split() == ["site-web-1", "wiki-app-1"]


@pytest.mark.parametrize("network, version, is_kept", [("proxy", "20.10.24", True), ("edge", "27.5.1", False),
                                                       ("edge", "28.0.0", True)])
def test_site_stays_behind_the_proxy_unless_that_takes_its_default_route(run, imports, network, version, is_kept):
    os.makedirs(run.root + "/lib/runtimed", exist_ok=True)
    for name in "own.json", "all.json", "docker":
        (run.where / name).write_text((run.where / name).read_text().replace('"proxy"', '"%s"' % network))
    done = jaco(run.where, "import", "site", "--dry-run", PATH=str(run.where), HERE=str(run.where),
                DOCKER_VERSION=version, JACO_ROOT=run.root)
    assert ("site/web stays in the Docker network " + network in done.stdout) == is_kept, done
    assert ("will be down" in done.stderr and "needs Docker 28" in done.stderr) != is_kept, done


def refusal(run, *words, **env):
    done = run("import", *words, "--yes", PATH=str(run.where), HERE=str(run.where), **env)
    assert done.returncode and not (run.where / "stopped").exists(), done
    return " ".join(done.stderr.split())


def edit_site(run, **keys):
    [site] = json.loads((run.where / "own.json").read_text())
    for key, more in keys.items():
        site[key].update(more)
    (run.where / "own.json").write_text(json.dumps([site]))


def test_project_is_not_cut_off_from_a_container_that_it_uses(run, imports, wiki):
    os.makedirs(run.root + "/lib/runtimed", exist_ok=True)

    def give(*entries):
        edit_site(run, Config={"Env": entries})
        (run.where / "site/compose.yaml").write_text(
            json.dumps({"services": {"web": {"image": "x:1", "environment": entries}}}))
    for entry in "DB_HOST=app", "URL=redis://me:x@wiki-app-1/0", "PEERS=a:1,app:80":
        give(entry)
        assert "run: jaco import site wiki" in refusal(run, "site", DOCKER_VERSION="28.0.0")
    give("USER=app", "HOST=app.example.com", "URL=db://app:pw@web/app")
    imports("site", "--dry-run", DOCKER_VERSION="28.0.0")
    edit_listing(run, '"HostPort": "80"', '"HostPort": "81"')      # without a proxy, the network has no other purpose
    edit_listing(run, '"HostPort": "443"', '"HostPort": "444"')
    assert "docker network disconnect proxy caddy-caddy-1" in refusal(run, "site")


def test_traefik_must_be_told_the_network(run, imports):
    os.makedirs(run.root + "/lib/runtimed", exist_ok=True)
    edit_listing(run, "caddy", "traefik")
    compose = "services: {web: {image: 'x:1', labels: ['traefik.http.routers.a.rule=Host(`a.test`)'%s]}}"
    (run.where / "site/compose.yaml").write_text(compose % "")
    label = refusal(run, "site", DOCKER_VERSION="28.0.0").split()[-1]
    (run.where / "site/compose.yaml").write_text(compose % (", " + label))
    assert label == "traefik.docker.network=proxy"
    assert "are unknown" in imports("site", "--yes", DOCKER_VERSION="28.0.0")


def test_container_that_the_next_boot_would_start_is_refused(run, imports):
    """This engine cannot change a restart policy, like Podman 4."""
    edit_site(run, HostConfig={"RestartPolicy": {"Name": "always"}})
    imports("site", "--dry-run")
    (run.where / "systemctl").write_text("#!/bin/sh\necho enabled\n")
    (run.where / "systemctl").chmod(0o755)
    assert "the next boot would start site-web-1" in refusal(run, "site")


@pytest.mark.parametrize("second", ["wiki", "site"])
def test_nothing_changes_if_one_project_fails_its_check(run, wiki, second):
    (run.where / "site/jaco.yaml").write_text("deployment: site\n")
    (run.where / "wiki/compose.yaml").write_text("services: {app: {image: 'x:2'}}\n")
    assert run("import", "site", second, "--yes", PATH=str(run.where), HERE=str(run.where)).returncode
    assert routes(run) == [] and not (run.where / "stopped").exists()
    assert (run.where / "site/jaco.yaml").read_text() == "deployment: site\n"
    assert not (run.where / "wiki/jaco.yaml").exists()


def test_project_gets_no_stored_variable_of_the_one_before(run, imports, wiki):
    for name, service in ("site", "web"), ("wiki", "app"):
        (run.where / name / "compose.yaml").write_text(
            "services: {%s: {image: 'x:1', labels: {key: '${KEY:-none}'}}}\n" % service)
    (run.where / "site/.env").write_text("KEY=secret-of-site\n")
    (run.where / "site/jaco.yaml").write_text("deployment: site\n")
    assert run("apply", "site").returncode == 0
    imports("site", "wiki", "--yes")
    assert "secret-of-site" in run("env", "export", "site").stdout
    assert "secret-of-site" not in run("env", "export", "wiki").stdout
