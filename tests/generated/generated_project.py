# SPDX-License-Identifier: Apache-2.0
"""Small compose projects out of what published files use: how they are made, edited and written.

Every container runs tests/images/kit/judged.c, which takes its role from ROLE.  Data is mounted at /data/PIECE,
so the judge knows which piece a container should see without asking JACO."""
import dataclasses
import json
from dataclasses import replace

NAME = "gen"
NAMES = "db", "init", "web", "api", "front", "cron", "cache", "admin"
SERVICES_MAX = 5
PORT = 8080
# Shared pieces: two named volumes, a relative and an absolute path.  Each service may also have an anonymous volume,
# and /data/own, which its image declares.
SHARED = "v1", "v2", "relative", "absolute"
ABSOLUTE = "/srv/gen-absolute"
CONDITIONS = {"short": None, "started": "service_started", "healthy": "service_healthy",
              "completed": "service_completed_successfully"}


@dataclasses.dataclass(frozen=True)
class Service:
    name: str
    role: str = "server"
    release: int = 1
    writes: tuple = ()
    reads: tuple = ()
    own: str = ""           # "image": its image declares a volume; "named": a named volume is mounted there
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
    fault: str = ""         # "crash", or "route": its route names another port

    @property
    def pieces(self):
        return self.writes + self.reads + ("own",) * bool(self.own)


# The values that a field may get.  The default comes first, and repeats make a value more likely.
CHOICES = {
    "role": ("server", "server", "task"),
    "writes": ((), (), (), ("v1",), ("v1",), ("v1",), ("v2",), ("v1", "v2"), ("relative",), ("v1", "relative")) * 3
    + (("absolute",), ("anonymous",)),
    "reads": (((),) * 8 + (("v1",), ("v2",), ("relative",))) * 5 + (("absolute",),),
    "own": ("",) * 14 + ("image", "named"),
    "restart": ("", "", "no", "always", "unless-stopped", "on-failure"),
    "has_check": (False, False, True),
    "is_inactive": (False,) * 9 + (True,),
    "variable": ("plain", "plain", "dotenv", "passed", "env_file", "default", "argument", "passed_argument"),
    "file": ("", "", "", "config", "secret"),
    "network": ("", "", "", "both", "back"),
    "port": ("", "", "expose", "publish", "route"),
    "standby": ("", "", "manual", "failover", "failover"),
    "replicas": (1, 1, 2, 3),
}


@dataclasses.dataclass(frozen=True)
class Project:
    services: tuple
    generation: int = 0     # of the names of v1 and v2, which change when they are renamed

    @property
    def active(self):
        return [service for service in self.services if not service.is_inactive]

    def find(self, name):
        return next((service for service in self.services if service.name == name), None)

    def joined_pieces(self, service):
        """Its data, and all that must be on the same node because a service uses both."""
        def pieces_of(one):
            return {piece if piece in SHARED else "%s of %s" % (piece, one.name) for piece in one.pieces}
        joined = pieces_of(service)
        for other in self.active * len(self.active):
            joined |= pieces_of(other) if joined & pieces_of(other) else set()
        return joined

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
                        standby="", replicas=1)
        written = {piece for other in project.active for piece in other.writes if other.role == "server"}
        is_reader = set(s.pieces) <= set(s.reads) & written and not any(other.standby for other in project.active)
        if (s.pieces and not is_reader) or s.port == "publish":
            s = replace(s, replicas=1)
        joined = project.joined_pieces(s)
        uncopied = {"absolute", "anonymous"} | set(SHARED) - written
        lacks_some = any(other.own == "image" or uncopied & set(other.pieces)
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


def add_service(dice, project):
    name = dice.choice([name for name in NAMES if not project.find(name)])
    service = Service(name, depends=choose_depends(dice, project.services),
                      **{field: dice.choice(values) for field, values in CHOICES.items()})
    return tidy(replace(project, services=project.services + (service,)))


def generate(dice):
    project = Project(())
    for _ in range(dice.choice((1, 2, 2, 3, 3, 4, SERVICES_MAX))):
        project = add_service(dice, project)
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
    elif field == "own" and service.own == "image":
        value = "named"
    else:
        value = dice.choice([value for value in CHOICES[field] if value != getattr(service, field)])
    return project.change(service.name, **{field: value})


def add(dice, project):
    return add_service(dice, project) if len(project.services) < SERVICES_MAX else project


def remove(dice, project):
    return without(project, dice.choice(project.services).name) if len(project.services) > 1 else project


def rename(dice, project):
    old, new = dice.choice(project.services).name, dice.choice([name for name in NAMES if not project.find(name)])
    return replace(project, services=tuple(
        replace(s, name=new if s.name == old else s.name,
                depends=tuple((new if name == old else name, kind) for name, kind in s.depends))
        for s in project.services))


def rename_volumes(dice, project):
    return replace(project, generation=project.generation + 1)


EDITS = {edit.__name__: edit for edit in (release, change, add, remove, rename, rename_volumes)}


def simpler(project):
    """Projects with one thing less."""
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


def write_mounts(project, s):
    sources = {"relative": "./relative:", "absolute": ABSOLUTE + ":", "anonymous": ""}
    return ["%s/data/%s%s" % (sources.get(piece, volume_name(project, piece) + ":"), piece, ":ro" * (piece in s.reads))
            for piece in s.writes + s.reads] + ["%s_own:/data/own" % s.name] * (s.own == "named")


def write_service(project, s, files, judge):
    body = {"image": "jaco/judged:" + ("volume" if s.own else "1"), "stop_grace_period": "1s"}
    env = body["environment"] = {"SERVICE": s.name, "ROLE": "crash" if s.fault == "crash" else s.role, "PORT": PORT}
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
        volumes=write_mounts(project, s) + ["%s:/run/judge:ro" % judge] * bool(judge),
        restart=s.restart, profiles=["tools"] * s.is_inactive,
        depends_on=[name for name, _ in s.depends] if is_short else {
            name: {"condition": CONDITIONS[kind] or "service_started"} for name, kind in s.depends},
        healthcheck=s.has_check and {"test": ["CMD", "/bin/test", "-e", "/tmp/up"], "interval": "3s", "retries": 40},
        networks={"both": ["default", "back"], "back": ["back"]}.get(s.network),
        expose=[str(PORT)] * (s.port == "expose"), deploy=s.replicas > 1 and {"replicas": s.replicas},
        ports=["%d:%d" % (9000 + NAMES.index(s.name), PORT)] * (s.port == "publish"))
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


def write_files(project, judge):
    """@judge: the socket for real containers, or None for the simulator, which builds no images."""
    files = {".env": ""}
    compose = {"services": {s.name: write_service(project, s, files, judge) for s in project.services}}
    compose["volumes"] = {mount.split(":")[0]: {} for s in project.services for mount in write_mounts(project, s)
                          if mount[0] not in "./"}
    compose["networks"] = any(s.network for s in project.services) and {"back": {}}
    for kind in "config", "secret":
        compose[kind + "s"] = {s.name: {"file": "%s.txt" % s.name} for s in project.services if s.file == kind}
    overlay = {"deployment": NAME, "acme": "off", "routes": [
        {"domain": s.name + ".localhost", "service": s.name, "port": PORT + (s.fault == "route")}
        for s in project.active if s.port == "route"], "services": [
        {"name": s.name, "standby": True, **({"failover": "reschedule"} if s.standby == "failover" else {})}
        for s in project.active if s.standby]}
    return {**files, "compose.yaml": write_yaml(compose), "jaco.yaml": write_yaml(overlay)}
