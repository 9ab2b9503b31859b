# SPDX-License-Identifier: Apache-2.0
"""The same files under docker compose v2 and under JACO, through the life of an application.

After each step, both sides report what their containers see and which of them were replaced.  Every difference must
belong to an entry under "Differences from docker compose" in jaco-compose(5), and every entry must occur."""
import concurrent.futures
import os
import re
import subprocess

import pytest

import lab
from lab import TOP, wait_for

pytestmark = pytest.mark.newer_engine

# An entry of the manual, and the facts that it explains, as "step service fact".
EXPLAINS = {
    "anonymous": r"again (db|pair) starts\.volume",
    "crashes": r"crash pair (running|fate)",
    "files": r"\w+ pair (mode|writable)\..*|change pair fate",
    "hostname": r"\w+ (db|sidecar|pair|old) (sysctl\.kernel/hostname|env\.HOSTNAME)",
    "internal": r"\w+ (db|sidecar) default_route",
    "links": r"\w+ sidecar name\.database",
    "one-shots": r"(same|change) (journal migrate|migrate fate)",
    "orphans": r"(?!up|same)\w+ old (running|fate)",
    "resolver": r"\w+ \w+ nameserver",
    "restart": r"(restart|stop|start) (?!old)\w+ (fate|starts\.container)|image migrate fate",
}
# This takes a minute; tests/integration/runtimed/test_runtimed.py shows it.
SHOWN_ELSEWHERE = {"unhealthy"}

COMPOSE = """
x-base: &base
  image: jaco/test:1
  entrypoint: [/bin/sh, /scripts/main]
  restart: unless-stopped
services:
  app:
    <<: *base
    image: moving/app:1
    command: [app, "two words", "$$HOME"]
    container_name: my-app
    hostname: myself
    domainname: example.test
    user: "65534:65534"
    group_add: ["1234"]
    working_dir: /tmp
    environment: {PLAIN: a, EMPTY: "", NUMBER: 1, FROM_DOTENV: , UNSET: , DEFAULTED: "${NOPE:-d}", BOTH: explicit}
    env_file: [app.env]
    init: true
    tty: true
    stdin_open: true
    read_only: true
    cap_add: [NET_ADMIN]
    cap_drop: [MKNOD, NET_RAW]
    security_opt: ["no-new-privileges:true"]
    ulimits: {nproc: 4096, nofile: {soft: 100, hard: 200}}
    sysctls: {net.core.somaxconn: 1025}
    shm_size: 32m
    oom_score_adj: 500
    mem_limit: 64m
    memswap_limit: 128m
    cpus: 0.5
    cpu_shares: 73
    cpuset: "0"
    pids_limit: 100
    devices: ["/dev/null:/dev/xnull:rw"]
    extra_hosts: ["fixed.test:10.1.2.3"]
    dns_search: [example.test]
    dns_opt: ["timeout:1", "attempts:1"]
    stop_signal: SIGUSR1
    stop_grace_period: 20s
    tmpfs: ["/tmp:size=1m,mode=1777"]
    volumes:
      - ./scripts:/scripts:ro
      - journal:/journal
      - {type: volume, source: journal, target: /view, read_only: true}
      - {type: tmpfs, target: /scratch, tmpfs: {size: 1048576}}
    networks: {front: {aliases: [web]}, back: }
    links: ["db:database"]
    depends_on:
      db: {condition: service_healthy, restart: true}
      migrate: {condition: service_completed_successfully}
  db:
    <<: *base
    image: jaco/store:1
    command: [db]
    environment: {VERSION: "${VERSION}"}
    healthcheck: {test: [CMD, /bin/test, -e, /tmp/up], interval: 10m, start_period: 10m, start_interval: 1s}
    deploy:
      resources: {limits: {cpus: "0.75", memory: 48M}}
      restart_policy: {condition: any, delay: 1s, window: 1s}
    volumes: ["./scripts:/scripts:ro", "journal:/journal"]
    networks: [back]
  sidecar:
    <<: *base
    command: [sidecar]
    network_mode: service:db
    volumes: ["./scripts:/scripts:ro", "journal:/journal"]
  migrate:
    image: jaco/test:1
    entrypoint: [/bin/sh, -c, "busybox chmod 777 /journal; echo ran >>/journal/migrate"]
    volumes: ["journal:/journal"]
    networks: [back]
  pair:
    image: jaco/test:1
    entrypoint: [/bin/sh, /scripts/main]
    command: [pair]
    deploy: {replicas: 2}
    volumes: ["./scripts:/scripts:ro", "./note.txt:/files/note:ro", /data]
    secrets: [key, {source: token, target: /files/token}]
    configs: [{source: settings, target: /files/settings}, {source: inline, target: /files/inline, mode: 0440}]
    networks: [front]
  tool: {<<: *base, profiles: [tools]}
@OLD@
volumes: {journal: }
networks: {front: , back: {internal: true}}
secrets: {key: {file: key.txt}, token: {environment: FROM_DOTENV}}
configs: {settings: {file: settings.txt}, inline: {content: "level=${FROM_DOTENV}"}}
"""
OLD = """  old: {<<: *base, command: [old], volumes: ["./scripts:/scripts:ro", "./state:/data"], network_mode: none}"""
OVERLAY = "deployment: ours\nacme: off\nservices:\n" + "".join(
    "  - {name: %s, rollout: {monitor: 100ms, drain: 100ms, parallel: 2}}\n" % name
    for name in ("app", "db", "sidecar", "migrate", "pair"))

# Counts its starts in the container and in /data, and writes the signal that stops it to the journal.
MAIN = """
for signal in TERM USR1; do trap "echo $signal >/journal/$1.signal; exit 0" $signal; done
trap 'exit 3' USR2
echo start >>/starts
echo start >>/data/starts
echo $$ $(cat /proc/$$/stat) >/tmp/up
while :; do sleep 1000 & wait; done
"""
AWAIT_MAIN = """
exec 2>/dev/null
is_up() {  # not the file of an earlier start: field 22 of stat is the start time
    set -- $(cat /tmp/up) && main=/proc/$1 && started=${23} &&
        set -- $(cat $main/stat) && [ "${22}" = "${started:-no}" ]
}
until is_up; do sleep 0.1; done
"""
REPORT = AWAIT_MAIN + r"""
tr '\0' '\n' <$main/environ | sed 's/^/env./'
echo "command=$(tr '\0' '|' <$main/cmdline)"
echo "init=$(cat /proc/1/comm)"
echo "cwd=$(busybox readlink $main/cwd)"
echo "stdin=$(busybox readlink $main/fd/0 | tr -d '0-9')"
grep -E '^(Umask|Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp:|Cpus_allowed_list)' $main/status | sed 's/^/status./; s/:/=/'
sed '1d; s/^/limit./; s/   */=/; s/  */_/g' $main/limits
for name in kernel/hostname kernel/domainname net/core/somaxconn net/ipv4/ip_unprivileged_port_start; do
    echo "sysctl.$name=$(cat /proc/sys/$name)"
done
echo "oom=$(cat $main/oom_score_adj)"
cd /sys/fs/cgroup
for name in memory.max memory.swap.max cpu.max cpu.weight pids.max memory/memory.limit_in_bytes \
        memory/memory.memsw.limit_in_bytes cpu/cpu.cfs_quota_us cpu/cpu.shares pids/pids.max; do
    [ ! -e $name ] || echo "cgroup.$name=$(cat $name)"
done
while read -r _ path type options _; do
    case $path in
    /files/* | /run/secrets/* | /scripts* | /etc/* | /sys/fs/cgroup*) ;;
    /tmp | /scratch | /dev/shm) echo "mount.$path=$type $options" ;;
    *) echo "mount.$path=${options%%,*}" ;;
    esac
done </proc/mounts
for path in /files/* /run/secrets/* /scripts/main /dev/xnull; do
    [ -e $path ] || continue
    echo "content.$path=$(head -c 40 $path | tr '\n' ' ')"
    echo "mode.$path=$(stat -c '%a %u:%g' $path)"
    echo "writable.$path=$( (: >>$path) 2>/dev/null && echo yes)"
done
echo "starts.container=$(cat /starts | wc -l)"
echo "starts.volume=$(cat /data/starts | wc -l | sed 's/^[2-9]/several/')"
echo "interfaces=$(ip -o -4 address | wc -l)"
echo "default_route=$(ip route | grep -c ^default)"
echo "hosts=$(grep -E 'fixed|localhost' /etc/hosts | tr -s '\t\n' '  ')"
echo "search=$(grep ^search /etc/resolv.conf)"
echo "options=$(sed -n 's/^options //p' /etc/resolv.conf | tr ' ' '\n' | busybox sort | tr '\n' ' ')"
echo "nameserver=$(grep -c '^nameserver 127.0.0.11' /etc/resolv.conf)"
echo "own_name=$(grep -c -w "$(hostname)" /etc/hosts)"
"""
# All at once: an unknown name takes seconds, since no server outside answers.
LOOK_UP = r"""
exec 2>/dev/null
for name; do echo "$name="$(nslookup -type=a $name | sed -n '/^Name/,$s/^Address: //p') & done; wait
"""
NAMES = ("app", "web", "my-app", "myself", "db", "database", "pair", "tool", "@-db-1", "@-pair-2", "sidecar",
         "web. 127.0.0.11")  # the name server that many nginx.conf files have


class Side:
    """One of the two programs, with its own copy of the files."""

    def __init__(self, host, name):
        self.host, self.name, self.dir = host, name, os.path.join(host.dir, name)
        self.known, self.facts = {}, {}
        self.write({"compose.yaml": COMPOSE.replace("@OLD@", OLD), "jaco.yaml": OVERLAY, "scripts/main": MAIN,
                    ".env": "FROM_DOTENV=from the file\nVERSION=1\n", "app.env": "FILE='q u'\nBOTH=file\n",
                    "key.txt": "key 1", "note.txt": "note 1", "settings.txt": "settings 1"})

    def write(self, files):
        for name, text in files.items():
            os.makedirs(os.path.dirname(os.path.join(self.dir, name)), exist_ok=True)
            with open(os.path.join(self.dir, name), "w") as f:
                f.write(text)

    def containers(self):
        """By service, oldest first."""
        found = {}
        for c in sorted(self.host.api.inspected(), key=lambda c: c["Created"]):
            labels = c["Config"]["Labels"]
            if labels.get(self.project_label) == self.name:
                found.setdefault(labels[self.service_label], []).append(c)
        return found

    def running(self, service):
        return [c for c in self.containers().get(service, []) if c["State"]["Running"]]

    def read(self, container):
        out = self.host.exec(container["Id"], "sh", "-c", REPORT)[1]
        return dict(line.split("=", 1) for line in out.splitlines())

    def resolve(self, service):
        """The services whose addresses each name has."""
        owners = {network["IPAddress"]: owner for owner, members in self.containers().items() for c in members
                  for network in c["NetworkSettings"]["Networks"].values()}
        names = {name.replace("@", self.name) + ("" if " " in name else "."): name for name in NAMES}
        out = self.host.exec(self.running(service)[0]["Id"], "sh", "-c", LOOK_UP, "sh", *names)[1]
        rows = (line.split("=") for line in out.splitlines())
        return {"name." + names[name]: " ".join(sorted(owners.get(a, a) for a in found.split()))
                for name, found in rows}

    def settle(self):
        """Until the sidecar has followed the database, and all who write to the journal are ready."""
        def is_settled():
            db, sidecar = self.running("db"), self.running("sidecar")
            return not self.running("migrate") and ["container:" + c["Id"] for c in db] == [
                c["HostConfig"]["NetworkMode"] for c in sidecar]
        wait_for("the migration and the sidecar", is_settled)
        for container in self.running("app") + self.running("db") + self.running("sidecar"):
            self.host.exec(container["Id"], "sh", "-c", AWAIT_MAIN)

    def crash(self):
        """Returns when the runs of the service "pair" have ended."""
        runs = {c["Id"]: c["State"]["StartedAt"] for c in self.running("pair")}
        for container in runs:
            self.host.exec(container, "sh", "-c", AWAIT_MAIN + "kill -USR2 1")
        wait_for("the exits", lambda: all(runs.get(c["Id"]) != c["State"]["StartedAt"] for c in self.running("pair")))

    def fate(self, service, members):
        """What the step did to the containers of a service."""
        before, now = self.known.get(service, {}), {c["Id"]: c["State"]["StartedAt"] for c in members}
        self.known[service] = now
        if not now or not before:
            return "created" if now else "absent"
        return "replaced" if not now.keys() & before.keys() else "kept" if now == before else "started again"

    def journal(self):
        volume = self.host.api.call("GET", "/volumes/" + self.journal_volume)["Mountpoint"]
        facts = {}
        for name in os.listdir(volume):
            with open(os.path.join(volume, name)) as f:
                facts["journal " + name] = f.read()
            os.unlink(os.path.join(volume, name))
        return facts

    def observe(self, step, looks_inside):
        facts, containers = self.journal(), self.containers()
        for service in ("app", "db", "sidecar", "migrate", "pair", "old", "tool"):
            members = containers.get(service, [])
            running = [c for c in members if c["State"]["Running"]]
            facts[service + " running"] = len(running)
            facts[service + " fate"] = self.fate(service, members)
            if running and service in looks_inside:
                facts.update(("%s %s" % (service, key), value) for key, value in self.read(running[0]).items())
        self.facts.update(("%s %s" % (step, key), value) for key, value in facts.items())


class Compose(Side):
    project_label, service_label = "com.docker.compose.project", "com.docker.compose.service"
    journal_volume = "theirs_journal"

    def run(self, step):
        if step == "crash":
            self.crash()
            return
        argv = {"up": ["up", "-d"]}.get(step, [step])
        lab.sh(*self.host.enter("docker", "-H", "unix://" + self.host.socket, "compose",
                                "--project-directory", self.dir, *argv))


class Jaco(Side):
    project_label, service_label = "jaco.deployment", "jaco.service"
    journal_volume = "jaco_ours_journal"

    def run(self, step):
        if step == "crash":
            self.crash()
            wait_for("the restarts", lambda: len(self.running("pair")) == 2)
            return
        argv = {"up": ["apply", self.dir], "down": ["delete", "ours", "--yes"]}.get(step, [step, "ours"])
        self.host.do(*argv, "--wait")
        wait_for("the removal of old containers", lambda: sum(map(len, self.containers().values())) == sum(
            row["state"] in ("running", "completed") for row in self.host.replicas()))


@pytest.fixture(scope="module")
def sides():
    if subprocess.run(["docker", "compose", "version"], capture_output=True).returncode:
        pytest.skip("needs docker compose v2: tests/tools/with-engines trixie")
    with lab.one_node("test", "store") as host, concurrent.futures.ThreadPoolExecutor(3) as pool:
        both = Compose(host, "theirs"), Jaco(host, "ours")
        play(host, both, pool)
        yield both


def play(host, both, pool):
    def each(act):
        list(pool.map(act, both))

    def step(name, command, looks_inside=()):
        each(lambda side: (side.run(command), side.settle(), side.observe(name, looks_inside)))

    def resolve(name, service):
        """dnsd learns of an address a moment later, and a busy engine may answer too late."""
        def look():
            for side in both:
                side.facts.update(("%s %s %s" % (name, service, key), value)
                                  for key, value in side.resolve(service).items())
            found = {key: values for key, values in differences(both).items()
                     if key.startswith("%s %s name." % (name, service)) and not re.fullmatch(EXPLAINS["links"], key)}
            if found:
                raise ValueError(found)
            return True
        wait_for("the same names for " + service, look)

    def tag(image):
        host.api.call("POST", "/images/%s/tag?repo=moving/app&tag=1" % image, ok=(201,))

    tag("jaco/test:1")
    step("up", "up", ("app", "db", "sidecar", "pair", "old"))
    list(pool.map(lambda service: resolve("up", service), ("app", "pair", "sidecar")))
    step("same", "up")
    each(lambda side: side.write({
        "compose.yaml": COMPOSE.replace("@OLD@", ""), ".env": "FROM_DOTENV=from the file\nVERSION=2\n",
        "key.txt": "key 2", "note.txt": "note 2", "settings.txt": "settings 2"}))
    step("change", "up", ("db",))
    tag("jaco/test:2")
    step("image", "up", ("app",))
    step("restart", "restart", ("db", "pair"))
    step("stop", "stop")
    step("start", "start", ("db", "pair"))
    resolve("start", "app")
    step("down", "down")
    step("again", "up", ("db", "pair"))
    step("crash", "crash")


def listed_in_the_manual():
    with open(TOP + "/man/jaco-compose.5") as f:
        section = f.read().split(".Ss Differences from docker compose\n")[1].split("\n.El\n")[0]
    return set(re.findall(r"^\.It Sy (\S+)$", section, re.M))


def differences(sides):
    theirs, ours = (dict(side.facts) for side in sides)     # other threads may add some
    return {key: (theirs.get(key), ours.get(key)) for key in {**theirs, **ours} if theirs.get(key) != ours.get(key)}


def test_every_difference_is_in_the_manual(sides):
    patterns = [EXPLAINS[name] for name in listed_in_the_manual() - SHOWN_ELSEWHERE]
    unlisted = ["%s: compose %r, JACO %r" % (key, *values) for key, values in differences(sides).items()
                if not any(re.fullmatch(pattern, key) for pattern in patterns)]
    assert not unlisted, "\n".join(unlisted)


def test_every_entry_of_the_manual_is_a_difference(sides):
    found = {name for name, pattern in EXPLAINS.items()
             if any(re.fullmatch(pattern, key) for key in differences(sides))}
    assert found | SHOWN_ELSEWHERE == listed_in_the_manual()


def test_containers_report_what_the_files_say(sides):
    """Two reports that are both empty would be equal too."""
    expected = {
        "up app env.FILE": "q u", "up app cwd": "/tmp", "up app oom": "500", "up app status.NoNewPrivs": "\t1",
        "up app name.pair": "pair pair", "up pair name.db": "", "up pair content./run/secrets/key": "key 1",
        "same app fate": "kept", "change db env.VERSION": "2", "change db starts.volume": "several",
        "change app fate": "replaced", "image app env.NAME": "v2", "image journal migrate": "ran\n",
        "image db fate": "kept", "restart pair content./files/note": "note 2", "stop journal app.signal": "USR1\n"}
    assert {key: sides[1].facts.get(key) for key in expected} == expected


def test_validate_notes_the_differences_that_affect_a_file(sides):
    host = sides[1].host

    def notes(path):
        return {note["message"].split(":")[0] for note in host.get("validate", path)["notes"]}

    assert notes(sides[1].dir) == listed_in_the_manual() - {"unhealthy"}    # only its database has a check
    assert "unhealthy" in notes(lab.write_manifest(
        host, "checked", "services: {a: {image: a, healthcheck: {test: 'true'}}}\n", "deployment: checked\n"))
    plain = lab.write_manifest(host, "plain", "services: {a: {image: a, restart: always, network_mode: host}}\n",
                               "deployment: plain\n")
    assert notes(plain) == {"orphans", "restart"}
    assert "note: 2 differences from docker compose" in host.do("validate", plain)
    assert "services.a: restart: jaco restart and jaco start create" in host.do("validate", "-v", plain)
