# SPDX-License-Identifier: Apache-2.0
"""The package as the product: each feature once on two servers with the real units, whose users, umask and sandboxes
the other tests do not have.  The tests build on each other."""
import json
import os
import shlex
import subprocess

import pytest

from lab import JACO, wait_for
from lab_cluster import Wire
from lab_engine import Engine
from lab_machine import Laptop, Machine, package

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

FIRST, SECOND = "10.97.0.1", "10.97.0.2"
REPOSITORIES = "/var/lib/jaco/git/"


class Site:
    def __init__(self):
        self.wire = Wire()
        self.laptop = Laptop(self.wire, "10.97.0.100")
        self.servers = [Machine(self.wire, name, address, self.laptop.key)
                        for name, address in (("m1", FIRST), ("m2", SECOND))]
        os.symlink(JACO, self.laptop.dir + "/bin/jaco")

    def attempt(self, script):
        """Status and output of a script on the laptop."""
        r = subprocess.run(self.laptop.enter("sh", "-ec", script), cwd=self.laptop.dir, stdin=subprocess.DEVNULL,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400)
        return r.returncode, r.stdout

    def run(self, script):
        status, output = self.attempt(script)
        assert status == 0, output
        return output

    def write(self, folder, files):
        for name, text in files.items():
            path = os.path.join(self.laptop.dir, folder, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w") as f:
                f.write(text)

    def push(self, folder, repository, files):
        self.write(folder, files)
        return self.attempt("cd %s; git init -qb main; git add -A; git -c user.name=a -c user.email=a@example.com "
                            "commit -q --allow-empty -m change; git push ssh://root@%s%s%s main"
                            % (folder, FIRST, REPOSITORIES, repository))

    def deploy(self, folder, repository, files):
        status, output = self.push(folder, repository, files)
        assert status == 0, output
        return output

    def get(self, domain, path="/", address=FIRST):
        return self.attempt("curl -s -m 60 -H 'Host: %s' http://%s%s" % (domain, address, path))[1]

    def inside(self, service, script):
        return self.laptop.must("exec", service, "--", "sh", "-ec", script)

    def close(self):
        for thing in self.servers + [self.laptop, self.wire]:
            thing.close()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """The first server gets the package from the laptop.  The second gets it from the first, which has no copy."""
    made = Site()
    try:
        dist = str(tmp_path_factory.mktemp("dist"))
        package(dist, "1.0+1")
        for server in made.servers:
            server.boot()
        made.laptop.must("server", "add", "--package", dist, "root@" + FIRST)
        made.run("ssh-keygen -qt ed25519 -N '' -f ann; jaco server key add ann ann.pub")
        first = made.servers[0]
        first.run("umask 077; cat >/root/.ssh/id_ed25519; echo 'StrictHostKeyChecking no' >/root/.ssh/config; "
                  "rm -r /var/cache/jaco-packages; echo '# only here' >>/etc/jaco/jacod.yaml", made.laptop.dir + "/key")
        first.run("cd /; jaco server add root@%s root@%s" % (FIRST, SECOND))
        made.laptop.must("server", "add", "root@" + SECOND)
        engine = Engine()
        try:
            made.laptop.engine = engine.socket
            made.laptop.must("server", "push", "jaco/test:1")
        finally:
            engine.close()
        yield made
    finally:
        made.close()


def test_installed_cli_installs_its_own_version_without_its_configuration(site):
    rows = json.loads(site.laptop.must("server", "list", "-o", "json"))
    assert [(r["node"], r["package"].split("~")[0]) for r in rows] == [("m1", "1.0+1"), ("m2", "1.0+1")]
    assert "only here" not in site.servers[1].run("cat /etc/jaco/jacod.yaml")
    assert site.servers[0].run("cd /; jaco server upgrade").count("already has 1.0+1") == 2


def test_shutdown_stops_the_scopes_of_podman_after_the_handover(site):
    """systemd stops units in the reverse order of their start."""
    assert "jaco.handover.service" in site.servers[0].run(
        "systemd-run -q --scope --slice machine --unit libpod-0a systemctl show -p Before libpod-0a.scope")


def test_adding_succeeds_while_another_member_is_unreachable(site):
    def state():
        return json.loads(site.laptop.must("get", "node", "m2", "-o", "json"))["state"]
    site.wire.cut("m2")
    wait_for("m2 to be missed", lambda: state() == "unreachable")
    site.laptop.must("server", "add", "root@" + FIRST)
    site.wire.mend()
    wait_for("m2 in the cluster", lambda: state() == "ready")


# --- git push ---

SHOP = {
    "README": "",
    "apps/other/jaco.yaml": "deployment: other\n",
    "apps/shop/jaco.yaml": 'deployment: shop\nroutes: [{domain: "${DOMAIN}", service: web, port: 8080, tls: off}]\n',
    "apps/shop/compose.yaml": "services:\n  web:\n    build: .\n    init: true\n    env_file: .env\n"
                              "    environment: {COMMIT: '${JACO_COMMIT}', SELF: '${JACO_DOMAIN}'}\n",
    "apps/shop/Dockerfile": 'FROM jaco/test:1\nCOPY . /www\n'
                            'ENTRYPOINT ["/bin/busybox", "httpd", "-fp8080", "-h/www"]\n',
    "apps/shop/index.html": "released",
}
# The legacy builder refuses $BUILDPLATFORM, --mount and --chmod.
BUILDKIT = """FROM --platform=$BUILDPLATFORM jaco/test:1 AS build
RUN --mount=type=cache,target=/cache ["/bin/busybox", "touch", "/cache/kept", "/made"]
FROM jaco/test:1
COPY --from=build --chmod=604 /made /made
"""


def test_a_push_to_staging_leaves_production_alone_and_the_env_file_out_of_the_image(site):
    for name in "shop", "shop-staging":
        site.run("echo DOMAIN=%s.test >env; jaco server git %s --env-file env" % (name, name))
    site.deploy("shop", "shop", SHOP)
    site.deploy("shop", "shop-staging", {"apps/shop/index.html": "untested"})
    wait_for("both pages", lambda: (site.get("shop.test"), site.get("shop-staging.test")) == ("released", "untested"))
    assert "404" in site.get("shop.test", "/.env")
    assert site.inside("shop-staging/web", "echo $COMMIT $SELF $DOMAIN").split() == [
        site.run("git -C shop rev-parse HEAD").strip(), "shop-staging.test", "shop-staging.test"]


def test_a_copy_that_would_write_to_the_data_of_the_original_is_refused(site):
    site.write("fixed", {"jaco.yaml": "deployment: fixed\nservices: [{name: db, replicas: 0}]\n",
                         "compose.yaml": "services: {db: {image: 'jaco/test:1', volumes: ['data:/data']}}\n"
                                         "volumes: {data: {name: rows}}\n"})
    status, output = site.attempt("jaco apply fixed; jaco apply fixed --name copy")
    assert status and "copy/db would write to rows, as fixed does" in output, output


def test_a_colleague_works_under_her_name_with_only_ssh_and_git(site):
    """The second server got her key when it joined.  It has internal-sftp, and the first one has sftp-server.  The
    owner's key keeps its name, so the following tests show that such a key can do everything."""
    def as_ann(script):
        return site.attempt("export PATH=$PWD/hers/bin:$PATH HOME=$PWD/hers XDG_RUNTIME_DIR=$PWD/hers "
                            "A=root@%s B=root@%s; exec ssh-agent sh -ec 'ssh-add -q ann; eval \"$0\"' %s"
                            % (FIRST, SECOND, shlex.quote(script)))

    def ann(script):
        status, output = as_ann(script)
        assert status == 0, output
        return output

    def audited():
        events = [json.loads(line)["event"] for line in site.run("jaco audit -o json").splitlines()]
        return {(event["type"], event["payload"]["claimed_login"]) for event in events
                if "claimed_login" in event.get("payload", {})}

    site.write("hers", {"bin/ssh": '#!/bin/sh\nexec /usr/bin/ssh -F /dev/null -o UserKnownHostsFile=%s/known "$@"\n'
                                   % site.laptop.dir,
                        "compose.yaml": "services: {web: {image: 'jaco/test:1', env_file: .env, "
                                        "stop_grace_period: 0s}}\n",
                        "jaco.yaml": "deployment: hers\nservices: [{name: web, rollout: {monitor: 0s, drain: 0s}}]\n"})
    site.run("chmod +x hers/bin/ssh")
    site.servers[1].run("sed -i 's/^Subsystem.*/Subsystem sftp internal-sftp -u 022/' /etc/ssh/sshd_config; "
                        "systemctl restart ssh")
    assert as_ann("""ssh $B 'echo "$JACO_LOGIN"  "a  b" $SSH_ORIGINAL_COMMAND; exit 3'""") == (3, "ann a  b\n")
    assert "is:ann" in ann("echo 'shopt -q login_shell && tty && echo is:$JACO_LOGIN; exit' | ssh -tt $B")
    ann("for at in $A $B; do for old in '' -O; do scp -S ssh $old ann.pub $at:sent; scp -S ssh $old $at:sent back; "
        "cmp ann.pub back; ssh $at rm sent; done; done")

    site.run("ssh-keygen -qt ed25519 -N '' -f bob; ssh root@%s jaco server list" % FIRST)  # its connections stay open
    site.servers[0].run("mv /root/.ssh/id_ed25519 /root/.ssh/away")    # only her agent has a key
    try:
        assert ann("ssh -A $A jaco server exec -- printenv JACO_LOGIN").split()[1::2] == ["ann", "ann"]
        assert ann("ssh -A $A jaco server key add bob - <bob.pub").count("added a key of bob") == 2
        assert "is empty" in as_ann("ssh -A $A jaco server git hers --env-file -")[1]
        url = ann("echo COLOUR=red | ssh -A $A jaco server git hers -q --env-file -").split()[-1]
    finally:
        site.servers[0].run("mv /root/.ssh/away /root/.ssh/id_ed25519")
    ann("cd hers; git init -qb main; git add *.yaml; git -c user.name=a -c user.email=a@b.c commit -qm one; "
        "git push %s main" % url)
    assert ann("ssh $A jaco exec hers/web -- sh -c \"'echo \\$COLOUR'\"") == "red\n"
    assert "ann (local:root)" in site.run("jaco history hers")
    ann("echo SIZE=9 | ssh $B jaco env set hers --env-file - --no-wait; ssh $B jaco token issue --name robot")
    assert site.run("jaco env get hers SIZE").strip() == "9"
    try:
        ann("jaco context add hers --server ssh://$B; jaco --context hers delete hers --yes")
    finally:
        as_ann("for path in hers/jaco-ssh/*; do ssh -S $path -O exit x; done")
    assert audited() >= {(kind, "ann") for kind in ("apply", "exec", "token_issue", "delete")}

    assert site.run("jaco server key add boss - <key.pub").count("named boss") == 2
    site.run("jaco token issue --name other; jaco token issue --name ann")
    assert ("token_issue", "boss") in audited()
    said = site.run("jaco server key remove bob -q; jaco server key remove ann")
    assert "jaco token revoke robot" in said and "revoke other" not in said and "Open SSH sessions" in said, said
    assert "token of ann revoked" in said and site.attempt("jaco server key remove ann")[0] == 66
    assert as_ann("ssh -oBatchMode=yes $A true || ssh -oBatchMode=yes $B true")[0] == 255
    status, said = site.attempt("jaco server key remove boss")
    assert status and said.count("has the last key") == 2, said
    assert site.run("jaco server key list -o name") == "boss\n"


def test_git_push_deploys_or_is_rejected(site):
    """The .env file is not in the repository, and a hanging build does not block later pushes after Ctrl-C."""
    commit = "git add -A; git -c user.name=a -c user.email=a@b.c commit -qm change --allow-empty; "

    def push(dockerfile, command="git push jaco main"):
        site.write("blog", {"Dockerfile": "FROM jaco/test:1\n" + dockerfile})
        return site.attempt("cd blog; " + commit + command)

    site.write("blog", {"compose.yaml": "services: {web: {build: ., env_file: .env, expose: ['8080']}}\n",
                        "jaco.yaml": "deployment: blog\n", ".gitignore": ".env\n", ".env": "COLOUR=blue\n"})
    site.run("cd blog; git init -qb main; " + site.run("jaco server git blog --env-file blog/.env -q"))
    status, said = push(BUILDKIT)
    assert status == 0 and "blog: all replicas are running" in said and "Warning: cannot limit" not in said, said
    assert site.inside("blog/web", "/bin/busybox stat -c %a /made") == "604\n"
    site.write("blog", {".env": "COLOUR=green\n"})
    for is_new in True, False:
        said = site.run("jaco server git blog --env-file blog/.env")
        assert ("all replicas are running" in said) == is_new, said
    wait_for("the new value", lambda: site.inside("blog/web", "echo $COLOUR") == "green\n")
    status, said = push("", commit + "git clone -q --depth 1 file://$PWD ../shallow; "
                        "git -C ../shallow push --force $(git remote get-url jaco) main")
    assert status == 0, said
    status, said = push("CMD exit 1\n")
    assert status and "exited with status 1" in said and "rejected" in said, said
    status, said = push("", "git push jaco main:feature")
    assert status and "git push jaco BRANCH:main" in said, said
    site.servers[0].run("usermod -s /bin/sh root")    # dash stays between sshd and git
    status, said = push('RUN ["/bin/kit", "pause"]\n',
                        "timeout 100 git push jaco main >../pushed 2>&1 & "
                        "until grep -qs 'RUN .*pause' ../pushed; do kill -0 $!; sleep 0.1; done; "
                        "kill $!; cat ../pushed; wait $!")
    assert status and '"pause"]' in said, said
    site.servers[0].run("touch %sblog/index.lock" % REPOSITORIES)
    status, said = push("")
    assert status == 0, said


def test_a_push_that_mounts_code_beside_data_on_another_node_is_refused(site):
    compose = "services: {web: {image: 'jaco/test:1', volumes: ['data:/data'%s]}}\nvolumes: {data: {}}\n"
    site.write("notes", {"compose.yaml": compose % "",
                         "jaco.yaml": "deployment: notes\nservices: [{name: web, placement: hosts, hosts: [m2]}]\n"})
    site.run("jaco apply notes --wait; jaco server git notes")
    status, output = site.push("notes", "notes", {"compose.yaml": compose % ", './src:/src'",
                                                  "jaco.yaml": "deployment: notes\n", "src/a": "code"})
    assert status and "its data is on m2" in output and "jaco volume move notes/data m1" in output, output


def test_a_push_with_lfs_pointers_is_refused_with_advice(site):
    pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize 12345\n" % ("a" * 64)
    status, output = site.push("shop", "shop", {"logo.png": pointer})
    assert status and "Git LFS, such as logo.png" in output and "jaco apply --build --name shop" in output, output


OVERLAY = "deployment: app\nservices: [{name: app, rollout: {monitor: 0s, drain: 0s}%s}]\n"
APP = {
    "jaco.yaml": OVERLAY % "",
    "compose.yaml": "services:\n  app:\n    image: jaco/test:1\n    stop_grace_period: 1s\n"
                    "    entrypoint: [sh, -c, 'cp /app/code/release /tmp/loaded && exec kit http']\n"
                    "    volumes: ['./src:/app', './config:/config', './data:/data']\n",
    "config/settings": "light\n",
    "src/code/release": "one\n",
    "src/code/obsolete": "",
    "src/cache/.gitkeep": "",
}
SAVED = "/config/settings /data/rows /app/uploads/photo /app/cache/page /app/code/notes"


def save(site, word):
    site.inside("app/app", "mkdir -p /app/uploads; for file in %s; do echo %s >>$file; done" % (SAVED, word))


def check(site, release, *words):
    """The container has loaded and mounts that release, and has all the saved words."""
    assert site.inside("app/app", "cat /tmp/loaded /app/code/release " + SAVED).split() == [
        release, release, "light", *words * 5]


def test_a_push_replaces_mounted_code_and_keeps_data(site):
    site.run("jaco server git app")
    site.deploy("app", "app", APP)
    save(site, "a")
    assert "is up to date" in site.deploy("app", "app", {"README": "notes"})
    site.run("rm app/src/code/obsolete")
    site.deploy("app", "app", {"src/code/release": "two\n"})
    check(site, "two", "a")
    assert site.inside("app/app", "ls /app/code").split() == ["notes", "release"]


def test_a_rollback_returns_to_the_old_code_with_the_current_data(site):
    save(site, "b")
    site.inside("app/app", "touch /app/uploads/later /app/cache/later")
    site.laptop.must("rollback", "app", "--wait")
    check(site, "one", "a", "b")
    site.inside("app/app", "ls /app/uploads/later /app/cache/later /app/code/obsolete; touch /app/during-rollback")
    site.deploy("app", "app", {"src/code/release": "three\n"})
    check(site, "three", "a", "b")
    site.inside("app/app", "ls /app/uploads/later /app/during-rollback")


def test_a_rejected_push_changes_no_file_of_the_running_containers(site):
    status, output = site.push("app", "app", {"src/code/release": "four\n", "config/settings": "dark\n",
                                              "jaco.yaml": OVERLAY % ", placement: hosts, hosts: [unknown]"})
    assert status and "rejected" in output, output
    check(site, "three", "a", "b")


def test_symlink_created_by_a_container_is_not_mounted(site):
    site.servers[0].run("cd %sapp/files; d=$(echo */root/src/uploads/photo); d=${d%%/*}; mv $d $d.moved; ln -s /etc $d"
                        % REPOSITORIES)
    status, output = site.push("app", "app", {"config/settings": "light\n", "jaco.yaml": APP["jaco.yaml"]})
    assert status and "is behind a symbolic link" in output, output
    site.laptop.must("delete", "app", "--yes", "--wait")


def test_a_repository_of_an_earlier_version_keeps_its_data(site):
    """Its hook checked out to tree/ and applied there."""
    site.run("jaco server git old; rm -rf app")
    site.servers[0].run("cd %sold; rm hooks/mounts; cat >hooks/pre-receive <<'END'\n#!/bin/sh -e\n# jaco server git\n"
                        "read -r _ commit _; mkdir -p tree; git --work-tree=tree read-tree --reset -u $commit\n"
                        "cd tree; jaco apply --wait\nEND" % REPOSITORIES)
    site.deploy("app", "old", dict(APP, **{"jaco.yaml": OVERLAY % ", placement: hosts, hosts: [m1]"}))
    save(site, "a")
    site.servers[0].run("rm -r %sapp; cd /; jaco server upgrade" % REPOSITORIES)
    status, output = site.push("app", "old", {"src/code/release": "two\n"})
    assert status and "jaco server git app" in output, output
    site.run("jaco server git app")
    site.deploy("app", "app", {})
    check(site, "two", "a")
    save(site, "b")
    site.laptop.must("rollback", "app", "--wait")
    check(site, "one", "a", "b")


# --- the other features ---

CERTIFICATE = ("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 300 -subj /CN=jaco.test "
               "-addext subjectAltName=DNS:jaco.test,IP:%s -keyout own.key -out own.crt" % FIRST)
PEBBLE = {"pebble": {"listenAddress": FIRST + ":14000", "certificate": "/etc/jaco/own.crt",
                     "privateKey": "/etc/jaco/own.key"}}
CONFIG = """acme_ca: https://%s:14000/dir
acme_ca_bundle: /etc/jaco/own.crt
dashboard: {domain: jaco.test, cert: /etc/jaco/own.crt, key: /etc/jaco/own.key}
hooks: {command: /usr/local/bin/hook}
ingress: {access_log: /var/log/jaco/proxyd/access.log}
metrics_addr: 127.0.0.1:9100
""" % FIRST
FULL = {
    "compose.yaml": """services:
  web: {image: "jaco/test:1", ports: ["18080:8080"], user: "1000", secrets: [key], read_only: true,
        volumes: ["./motd:/etc/motd:ro"]}
  db: {image: "jaco/test:1", volumes: ["data:/data"], stop_grace_period: 1s, mem_limit: 64m}
volumes: {data: {}}
secrets: {key: {content: hunter2}}
""",
    "jaco.yaml": """deployment: full
routes: [{domain: full.example.com, service: web, port: 8080}]
services:
  - {name: web, replicas: 2, rollout: {monitor: 0s}}
  - {name: db, rollout: {monitor: 0s, drain: 0s}}
jobs: [{name: report, schedule: "0 0 29 2 *", service: db, command: [exit, "0"]}]
""",
    "motd": "welcome",
}


@pytest.fixture(scope="module")
def full(site):
    """The site with every optional part of jacod.yaml that involves a file or a socket, and a deployment."""
    site.run(CERTIFICATE)
    site.write("full", dict(FULL, config=CONFIG, pebble=json.dumps(PEBBLE)))
    for server in site.servers:
        for name in "own.crt", "own.key":
            server.run("cd /etc/jaco; cat >%s; chgrp jaco-proxyd own.*; chmod a+r own.crt; chmod o-r own.key || true"
                       % name, site.laptop.dir + "/" + name)
        server.run("printf '#!/bin/sh\\necho $JACO_EVENT >/var/lib/jaco/hookd/called' >/usr/local/bin/hook; "
                   "chmod 755 /usr/local/bin/hook; cat >>/etc/jaco/jacod.yaml", site.laptop.dir + "/full/config")
    site.servers[0].run("cat >/root/pebble; systemd-run -E PEBBLE_VA_ALWAYS_VALID=1 -E PEBBLE_VA_NOSLEEP=1 "
                        "-E PEBBLE_WFE_NONCEREJECT=0 pebble -config /root/pebble", site.laptop.dir + "/full/pebble")
    for server in site.servers:
        server.run("echo '%s full.example.com' >>/etc/hosts; systemctl restart jaco.target" % FIRST)
    site.run("jaco apply full --wait")
    return site


def test_a_token_signs_in_to_the_dashboard_on_every_server(full):
    token = full.run("jaco token issue --name ann -o name").strip()
    for address in FIRST, SECOND:
        wait_for("a session", lambda: full.attempt(
            "curl -sf -m 20 --cacert own.crt --resolve jaco.test:443:%s https://jaco.test/sign-in -H 'Jaco-Token;' "
            "-H 'Origin: https://jaco.test' --data-binary %s" % (address, token))[0] == 0)


def test_a_token_works_on_the_api_port(full):
    assert "full" in full.run("jaco token issue --name ci --context >ci; "
                              "HOME=/nowhere jaco --token-file ci get deployments -o name")


def test_a_domain_gets_a_certificate_and_its_requests_are_logged(full):
    wait_for("the certificate", lambda: "Pebble" in full.attempt(
        "curl -skv -m 20 --resolve full.example.com:443:%s https://full.example.com/logged" % SECOND)[1], 120)
    wait_for("the log line", lambda: full.servers[1].run("grep /logged /var/log/jaco/proxyd/access.log"))
    assert full.servers[1].run("stat -c %a /var/log/jaco/proxyd/access.log") == "640\n"


def test_containers_read_their_files_see_clients_and_reach_the_other_server(full):
    assert full.inside("full/web", "cat /run/secrets/key /etc/motd") == "hunter2welcome"
    replicas = json.loads(full.run("jaco get replicas full/web -o json"))
    beside = {"m1": FIRST, "m2": SECOND}[replicas[-1]["node"]]  # only a replica on the same node sees the client
    wait_for("the client's address", lambda: "10.97.0.100:" in full.attempt("curl -s -m 20 %s:18080" % beside)[1])
    for replica in replicas:
        wait_for("an answer", lambda: full.inside("full/db", "wget -qO- %s:8080" % replica["address"]))
    assert "peer" in full.inside("full/db", "wget -qO- web:8080")


def test_jobs_logs_copies_and_volumes_work(full):
    assert "exiting with 0" in full.run("jaco run full/report")
    assert full.run("jaco logs full/web")
    node = json.loads(full.run("jaco get replicas full/db -o json"))[0]["node"]
    full.run("jaco cp full/motd full/db:/data/; jaco volume move full/data %s --yes" % ("m1" if node == "m2" else "m2"))
    assert full.run("jaco volume export full/data -q | tar -xO") == "welcome"


def test_hooks_metrics_keys_and_state_backups_work(full):
    first = full.servers[0]
    assert first.run("jaco hooks test >/dev/null; ls /var/lib/jaco/hookd/called")
    wait_for("metrics", lambda: "jaco_" in first.run("curl -sf http://127.0.0.1:9100/metrics"))
    full.run("jaco node rotate-key m2; jaco backup --output state; jaco backup verify state; jaco audit; jaco top")


def test_no_daemon_has_crashed_or_hit_its_sandbox(full):
    for server in full.servers:
        assert not server.run("journalctl -u 'jaco-*' -o cat | grep -iE 'permission denied|not permitted|"
                              "read-only file system|code=(killed|dumped)' || true")
        assert set(server.run("systemctl show -p NRestarts --value 'jaco-*.service'").split()) == {"0"}
