# SPDX-License-Identifier: Apache-2.0
"""Small compose projects out of what published files use: how they are made, edited and written.

Every container runs tests/images/kit/judged.c, which takes its role from ROLE.  Data is mounted at /data/PIECE,
so the judge knows which piece a container should see without asking JACO."""
import dataclasses
import json
from dataclasses import replace

NAME = "gen"
GUEST = "guest"     # a second deployment, and its only service
NAMES = "db", "init", "web", "api", "front", "cron", "cache", "admin", "queue", "search", "mail"
SERVICES_MAX = 5
PORT, OTHER_PORT = 8080, 3000
SLOW_S = 45
# Shared pieces: two named volumes, a relative and an absolute path, a volume that binds a directory, and settings that
# are only read.  Each service may also have an anonymous volume, and /data/own, which its image declares.
SHARED = "v1", "v2", "relative", "absolute", "bound", "settings"
# Only one node has these.
ABSOLUTE, BOUND, DEVICE = "/srv/gen-absolute", "/srv/gen-bound", "/dev/ttyUSB0"
SETTINGS, REAL_SETTINGS = "/etc/opt/gen", "/srv/gen-settings"     # the hosts of the lab share /etc
# Where a named volume is mounted, relative to the volume of the image.
OWN_TARGETS = {"named": "/data/own", "above": "/data", "below": "/data/own/inner"}
LATE_CRASHES = {"crash after %d s" % seconds: seconds for seconds in (3, 20, 60)}
MODES = "errors", "loopback"    # see simulator/program.c
CONDITIONS = {"short": None, "started": "service_started", "healthy": "service_healthy",
              "completed": "service_completed_successfully"}


@dataclasses.dataclass(frozen=True)
class Service:
    name: str
    role: str = "server"
    release: int = 1
    writes: tuple = ()
    reads: tuple = ()
    own: str = ""           # "image": its image declares a volume; a key of OWN_TARGETS: it also has a named volume
    depends: tuple = ()     # (service, key of CONDITIONS)
    restart: str = ""
    has_check: bool = False
    is_inactive: bool = False   # its profile is not chosen
    variable: str = "plain"     # where RELEASE comes from
    file: str = ""
    network: str = ""
    port: str = ""
    standby: str = ""
    replicas: int = 1
    fault: str = ""         # "crash", a key of LATE_CRASHES, one of MODES, or "route": its route names another port
    image: str = ""         # "tag": its tag moves in the registry; "always": and each apply pulls it
    has_device: bool = False
    is_slow: bool = False
    listens: int = PORT
    former_name: str = ""   # its domain survives a new name
    is_shared: bool = False     # start-first: both releases, and all replicas, write to its volumes at once
    is_quiet: bool = False      # it writes only logs, like a migration that has nothing to do
    has_keys: bool = False      # it reads the variables KEY and NOTE
    version: int = 0            # of its image, unless the variable TAG is set; with one, it also reads MODE
    is_built: bool = False      # with a version: its image has the name of one that JACO has built
    converts: str = ""          # a piece that older versions cannot read afterwards

    @property
    def pieces(self):
        beside = {"above": ("data",), "below": ("inner",)}.get(self.own, ())
        return self.writes + self.reads + ("own",) * bool(self.own) + beside

    @property
    def domain(self):
        return self.port == "route" and (self.former_name or self.name) + ".localhost"

    @property
    def start_s(self):
        return SLOW_S * self.is_slow


# The values that a field may get.  The default comes first, and repeats make a value more likely.
CHOICES = {
    "role": ("server", "server", "task"),
    "writes": ((), (), (), ("v1",), ("v1",), ("v1",), ("v2",), ("v1", "v2"), ("relative",), ("v1", "relative")) * 6
    + (("absolute",), ("anonymous",)) * 2 + (("bound",),),
    "reads": (((),) * 8 + (("v1",), ("v2",), ("relative",))) * 5 + (("absolute",), ("settings",)),
    "own": ("",) * 22 + ("image", "image", "named", "above", "above", "below"),
    "restart": ("", "", "no", "always", "unless-stopped", "on-failure"),
    "has_check": (False, False, True),
    "is_inactive": (False,) * 9 + (True,),
    "variable": ("plain", "plain", "dotenv", "passed", "env_file", "default", "argument", "passed_argument"),
    "file": ("", "", "", "config", "secret"),
    "network": ("", "", "", "both", "back"),
    "port": ("", "", "expose", "publish", "route", "route", "route"),
    "standby": ("", "", "manual", "failover", "failover"),
    "replicas": (1, 1, 2, 3),
    "image": ("",) * 4 + ("tag", "always"),
    "has_device": (False,) * 99 + (True,),
    "is_slow": (False,) * 3 + (True,),
}


@dataclasses.dataclass(frozen=True)
class Project:
    services: tuple
    generation: int = 0     # of the names of v1 and v2, which change when they are renamed
    is_protected: bool = False
    has_backups: bool = False
    is_visited: bool = False    # visitors write to it in every step

    @property
    def site(self):
        """The service of generated_way_back.py, or None."""
        return next((s for s in self.services if s.version), None)

    @property
    def parts(self):
        """The data that can be moved, saved and restored by its name."""
        return sorted({piece for s in self.active for piece in s.writes} & {"v1", "v2", "relative"})

    @property
    def active(self):
        return [service for service in self.services if not service.is_inactive]

    @property
    def has_local_needs(self):
        """Does a service need something that only one node may have, and that no standby copies?"""
        written = {piece for s in self.active for piece in s.writes}
        read = {piece for s in self.active for piece in s.reads} - written
        return (any(s.has_device for s in self.active) or "bound" in written
                or bool(read & {"absolute", "relative", "settings"}))

    @property
    def may_be_scattered(self):
        """A volume that nobody writes gives its readers one standby, but does not put them on one node."""
        written = {piece for s in self.active for piece in s.writes}
        return any(sum(piece in s.reads for s in self.active) > 1 for piece in {"v1", "v2"} - written)

    def find(self, name):
        return next((service for service in self.services if service.name == name), None)

    def count_wait_s(self, service):
        """For the services that must be healthy first: it is of no use before those."""
        return max((self.count_wait_s(self.find(name)) + self.find(name).start_s * (kind == "healthy")
                    for name, kind in service.depends), default=0)

    def joined_pieces(self, service):
        """Its data, and all that must be on the same node because a service uses both."""
        def pieces_of(one):
            return {piece if piece in SHARED else "%s of %s" % (piece, one.name) for piece in one.pieces}
        joined = pieces_of(service)
        for other in self.active * len(self.active):
            joined |= pieces_of(other) if joined & pieces_of(other) else set()
        return joined

    def standby_pieces(self, is_automatic):
        """The data whose standby may take over by itself, or only when it is promoted."""
        def pieces_of(kind):
            return {piece for s in self.active if s.standby == kind for piece in self.joined_pieces(s)}
        protected = {piece for s in self.active if self.is_protected for piece in self.joined_pieces(s)}
        protected |= {"own of " + s.name for s in self.active if self.is_protected}     # a rollback keeps its volume
        return pieces_of("failover") | protected - pieces_of("manual") if is_automatic else pieces_of("manual")

    def change(self, name, **fields):
        return tidy(replace(self, services=tuple(replace(s, **fields) if s.name == name else s for s in self.services)))


def fits(condition, other):
    return other and not other.is_inactive and {
        "healthy": other.role == "server" and other.has_check, "completed": other.role == "task"}.get(condition, True)


def tidy(project):
    """Takes out what docker compose or the manual rules out."""
    done = {}
    for s in project.services:
        s = replace(s, reads=tuple(piece for piece in s.reads if piece not in s.writes),
                    depends=tuple((name, kind) for name, kind in s.depends if fits(kind, done.get(name))),
                    is_inactive=s.is_inactive and bool(done))
        if s.role == "task":
            s = replace(s, restart=s.restart if s.restart in ("no", "on-failure") else "", has_check=False, port="",
                        standby="", replicas=1, is_slow=False)
        written = {piece for other in project.active for piece in other.writes if other.role == "server"}
        is_reader = set(s.pieces) <= set(s.reads) & written and not any(other.standby for other in project.active)
        may_share = s.role == "server" and s.writes and set(s.pieces) <= {"v1", "v2", "relative"}
        s = replace(s, is_shared=bool(s.is_shared and may_share and s.port != "publish" and not s.has_device))
        if (s.pieces and not is_reader and not s.is_shared) or s.port == "publish":
            s = replace(s, replicas=1)
        joined = project.joined_pieces(s)
        uncopied = {"absolute", "anonymous", "bound"} | set(SHARED) - written
        lacks_some = any(other.own not in ("", "named") or uncopied & set(other.pieces)
                         for other in (s, *project.services) if other is s or joined & set(other.pieces))
        if s.is_inactive or not s.writes or lacks_some or any(
                other.standby and set(other.pieces) & set(s.pieces) for other in done.values()):
            s = replace(s, standby="")
        done[s.name] = replace(s, fault="") if s.fault == "route" and s.port != "route" else s
    return replace(project, services=tuple(done.values()))


def choose_depends(dice, earlier):
    return tuple((other.name, dice.choice([kind for kind in (*CONDITIONS, "completed", "completed", "healthy")
                                           if fits(kind, other)] or ["short"]))
                 for other in earlier if dice.random() < 0.4)


def choose_name(dice, project):
    return dice.choice([name for name in NAMES if all(name not in (s.name, s.former_name) for s in project.services)])


def add_service(dice, project):
    service = Service(choose_name(dice, project), depends=choose_depends(dice, project.services),
                      **{field: dice.choice(values) for field, values in CHOICES.items()})
    if dice.random() < 0.15:    # independent choices rarely give a plain site
        service = replace(service, role="server", port="route", writes=(), reads=(), own="", replicas=1)
    return tidy(replace(project, services=project.services + (service,)))


def generate(dice):
    project = Project((), is_protected=dice.random() < 0.5)
    for _ in range(dice.choice((1, 2, 2, 3, 3, 4, SERVICES_MAX))):
        project = add_service(dice, project)
    return project


def add_habits(dice, project):
    """Shared uploads, and programs that migrate nothing."""
    for s in project.services:
        project = project.change(s.name, is_quiet=dice.random() < 0.3)
        if dice.random() < 0.3 and project.change(s.name, is_shared=True).find(s.name).is_shared:
            project = project.change(s.name, is_shared=True, replicas=dice.choice((1, 1, 2)))
    return project


def without(project, name):
    return tidy(replace(project, services=tuple(s for s in project.services if s.name != name)))


# --- edits: (dice, project) -> project ---


def release(dice, project):
    """Of one service, or of all."""
    one = dice.choice([None, *project.services])
    return replace(project, services=tuple(
        replace(s, release=s.release + (one in (None, s))) for s in project.services))


def change(dice, project):
    service, field = dice.choice(project.services), dice.choice([*CHOICES, "own", "writes", "depends"])
    if field == "depends":
        value = choose_depends(dice, project.services[:project.services.index(service)])
    elif field == "own" and service.own in ("image", "above"):
        value = "named"
    else:
        value = dice.choice([value for value in CHOICES[field] if value != getattr(service, field)])
    return project.change(service.name, **{field: value})


def add(dice, project):
    return add_service(dice, project) if len(project.services) < SERVICES_MAX else project


def remove(dice, project):
    return without(project, dice.choice(project.services).name) if len(project.services) > 1 else project


def rename(dice, project):
    old, new = dice.choice(project.services).name, choose_name(dice, project)
    return replace(project, services=tuple(
        replace(s, name=new if s.name == old else s.name, former_name=s.former_name or old * (s.name == old),
                depends=tuple((new if name == old else name, kind) for name, kind in s.depends))
        for s in project.services))


def rename_volumes(dice, project):
    return replace(project, generation=project.generation + 1)


def change_port(dice, project):
    """Of the program and of its route."""
    service = dice.choice([s for s in project.services if s.domain] or project.services)
    return project.change(service.name, listens=PORT + OTHER_PORT - service.listens)


def mount_own(dice, project):
    """A named volume is added to that of an image, or its path is corrected."""
    service = dice.choice([s for s in project.services if s.own] or project.services)
    return project.change(service.name, own=dice.choice([own for own in (*OWN_TARGETS, "named") if own != service.own]))


def toggle_protect(dice, project):
    return replace(project, is_protected=not project.is_protected)


def simpler(project):
    """Projects with one thing less."""
    yield replace(project, is_protected=False)
    yield replace(project, is_visited=False)
    for service in project.services[::-1] if len(project.services) > 1 else ():
        yield without(project, service.name)
    for service in project.services:
        for field in dataclasses.fields(Service)[1:]:
            value = getattr(service, field.name)
            parts = [value[:i] + value[i + 1:] for i in range(len(value))] if isinstance(value, tuple) else ()
            for less in parts or [field.default] * (value != field.default):
                yield project.change(service.name, **{field.name: less})


# --- files ---


def volume_name(project, piece):
    return piece + "_" * project.generation


def part_name(project, piece):
    return piece if piece == "relative" else volume_name(project, piece)


def write_mounts(project, s, judge):
    sources = {"relative": "./relative:", "absolute": ABSOLUTE + ":", "anonymous": "", "bound": "bound:",
               "settings": (REAL_SETTINGS if judge else SETTINGS) + ":"}
    own = ["%s_own:%s" % (s.name, OWN_TARGETS[s.own])] if s.own in OWN_TARGETS else []
    return ["%s/data/%s%s" % (sources.get(piece, volume_name(project, piece) + ":"), piece, ":ro" * (piece in s.reads))
            for piece in s.writes + s.reads] + own


def image_name(s, judge=None):
    if s.version:
        return "%s/%s:${TAG:-%d}" % ("jaco.local/" + NAME if s.is_built else "example", "volume" if s.own else "plain",
                                     s.version)
    if s.image and not judge:
        return "registry.test/%s:stable" % ("volume" if s.own else "plain")
    return "jaco/judged:" + ("volume" if s.own else "1")


def write_service(project, s, files, judge):
    body = {"image": image_name(s, judge), "stop_grace_period": "1s"}
    env = body["environment"] = {"SERVICE": s.name, "ROLE": "crash" if s.fault == "crash" else s.role,
                                 "PORT": s.listens}
    timers = {"START_DELAY_MS": s.start_s, "EXIT_AFTER_MS": LATE_CRASHES.get(s.fault)}
    env.update((key, 1000 * seconds) for key, seconds in timers.items() if seconds)
    env.update({key: 1 for key, is_set in (("SHARES", s.is_shared), ("ONLY_LOGS", s.is_quiet)) if is_set})
    env.update({name: "${%s:-}" % name for name in ("KEY", "NOTE") if s.has_keys})
    env.update({"MODE": "${MODE:-%s}" % (s.fault if s.fault in MODES else "")} if s.version else {})
    env.update({"CONVERTS": "/data/" + s.converts} if s.converts else {})
    deploy = {"replicas": s.replicas > 1 and s.replicas, "update_config": s.is_shared and {"order": "start-first"}}
    variable, source = "RELEASE_" + s.name.upper(), s.variable if judge or "argument" not in s.variable else "plain"
    if source in ("dotenv", "passed", "passed_argument"):
        files[".env"] += "%s=%d\n" % (variable, s.release)
    if source == "env_file":
        files[s.name + ".env"], body["env_file"] = "RELEASE=%d\n" % s.release, [s.name + ".env"]
    elif "argument" in source:
        files[s.name + "/Dockerfile"] = "FROM %s\nARG %s\nENV RELEASE=$%s\n" % (body.pop("image"), variable, variable)
        body["build"] = {"context": s.name, "args": [variable + "=%d" % s.release * (source == "argument")]}
    else:
        env.update({"plain": {"RELEASE": s.release}, "dotenv": {"RELEASE": "${%s}" % variable},
                    "default": {"RELEASE": "${UNSET:-%d}" % s.release},
                    "passed": {"RELEASE": "${%s:?}" % variable, variable: None}}[source])
    is_short = all(kind == "short" for _, kind in s.depends)
    body.update(
        volumes=write_mounts(project, s, judge) + ["%s:/run/judge:ro" % judge] * bool(judge),
        pull_policy=s.image == "always" and not judge and "always", devices=[DEVICE] * (s.has_device and not judge),
        restart=s.restart, profiles=["tools"] * s.is_inactive,
        depends_on=[name for name, _ in s.depends] if is_short else {
            name: {"condition": CONDITIONS[kind] or "service_started"} for name, kind in s.depends},
        healthcheck=s.has_check and {"test": ["CMD", "/bin/test", "-e", "/tmp/up"], "interval": "3s", "retries": 40},
        networks={"both": ["default", "back"], "back": ["back"]}.get(s.network),
        expose=[str(s.listens)] * (s.port == "expose"), deploy={key: value for key, value in deploy.items() if value},
        ports=s.port == "publish" and ["%d:%d" % (9000 + NAMES.index(s.name), s.listens)])
    if s.file:
        files["%s.txt" % s.name] = "%s of %s\n" % (s.file, s.name)
        body[s.file + "s"] = [{"source": s.name, "target": "/files/" + s.file}]
    return {key: value for key, value in body.items() if value}


def write_yaml(document):
    """JSON is YAML.  One line for each service is easy to read and to paste."""
    def write(value):
        if isinstance(value, dict):
            return "".join("\n  %s: %s" % (key, json.dumps(one)) for key, one in value.items())
        return "".join("\n  - " + json.dumps(one) for one in value) if isinstance(value, list) else " " + value
    return "".join("%s:%s\n" % (key, write(value)) for key, value in document.items() if value)


def write_overlay(project):
    failover = {"failover": {"failover": "reschedule"}, "manual": {"failover": "stay"} if project.is_protected else {}}
    parts = [part_name(project, piece) for piece in project.parts if project.has_backups]
    backup = {"volumes": parts, "drill": "off", "schedule": "0 0 29 2 *"} if parts else project.is_protected and "off"
    return {"deployment": NAME, "acme": "off", "protect": project.is_protected and "true", "backup": backup,
            "routes": [{"domain": s.domain, "service": s.name, "port": s.listens + (s.fault == "route")}
                       for s in project.active if s.domain],
            "services": [{"name": s.name, "standby": True, **failover[s.standby]} for s in project.active if s.standby]}


def write_files(project, judge):
    """@judge: the socket for real containers, or None for the simulator.  Only the simulator has a registry and
    devices, and it builds no images."""
    files = {".env": ""}
    compose = {"services": {s.name: write_service(project, s, files, judge) for s in project.services}}
    compose["volumes"] = {mount.split(":")[0]: {} for s in project.services for mount in write_mounts(project, s, judge)
                          if mount[0] not in "./"}
    if "bound" in compose["volumes"]:
        compose["volumes"]["bound"] = {"driver_opts": {"type": "none", "o": "bind", "device": BOUND}}
    compose["networks"] = any(s.network for s in project.services) and {"back": {}}
    for kind in "config", "secret":
        compose[kind + "s"] = {s.name: {"file": "%s.txt" % s.name} for s in project.services if s.file == kind}
    return {**files, "compose.yaml": write_yaml(compose), "jaco.yaml": write_yaml(write_overlay(project))}
