# SPDX-License-Identifier: Apache-2.0
"""What visitors see of a release of the reference application, with JACO, docker compose and Kamal's steps.

Each release has new code and a migration that does nothing.  JACO has start-first for web, and like Kamal a check of
the front page.  Kamal's steps are those of deploy.py, with the migration as a hook before the start and the worker
after web.  A visitor asks for the front page every 50 ms, and repeats a request that fails."""
import contextlib
import json
import pathlib
import shutil
import subprocess
import sys
import time

from measure import format_row

APPS = pathlib.Path(__file__).parents[1] / "apps"
sys.path += [str(APPS.parent / name) for name in ("apps", "e2e", "integration")]
import apps_images  # noqa: E402
import deploy  # noqa: E402
from deploy import run  # noqa: E402
from lab import Host  # noqa: E402

DOMAIN = "notes.my-company.net"
FILES = {"jaco": {"jaco.yaml": "{deployment: notes, acme: off, routes: [{domain: %s, service: web, port: 8000}],"
                               "services: [{name: web, health: {http: /}, rollout: {order: start-first}}]}" % DOMAIN},
         "compose": {"compose.override.yaml": "services: {web: {ports: ['9001:8000']}}"}, "kamal": {}}
PORTS = {"jaco": 80, "compose": 9001, "kamal": 9002}
RUN = "docker run --network kamal --env-file .env "
VISITOR = """import select, sys, time, urllib.request
port, domain, wanted = sys.argv[1:]
slowest, first = 0, None
while not (first and select.select([sys.stdin], [], [], 0)[0]):
    begin, page = time.monotonic(), None
    while page is None:
        try:
            page = urllib.request.urlopen(urllib.request.Request("http://127.0.0.1:" + port, None, {"Host": domain}))
        except OSError:
            time.sleep(0.05)
    first = first or wanted.encode() in page.read() and time.monotonic()
    slowest = max(slowest, time.monotonic() - begin)
    time.sleep(0.05)
print(first, slowest)
"""


def deploy_kamal(host: Host, folder: pathlib.Path, name: str) -> None:
    image = "127.0.0.1:5000/notes:" + name
    old = {role: run(host, folder, "docker ps -q --filter label=kamal=" + role).strip() for role in ("web", "worker")}
    run(host, folder, f"docker buildx build -q --push --provenance=false -t {image} .; docker pull -q {image};"
                      f"{RUN} --rm {image} python manage.py migrate --noinput")
    start = RUN + f"-d -v kamal-uploads:/app/media --label kamal=%s {image} %s"
    new = run(host, folder, start % ("web", "")).strip()
    address = host.api.inspect(new)["NetworkSettings"]["Networks"]["kamal"]["IPAddress"]
    run(host, folder, f"until curl -sf -m 5 -H Host:{DOMAIN} http://{address}:8000/ >/dev/null; do sleep 0.1; done")
    deploy.switch_proxy(host, address + ":8000")
    stop = {role: f"docker stop {one}; docker rm {one};" * bool(one) for role, one in old.items()}
    run(host, folder, stop["web"] + start % ("worker", "rq worker --config notes.worker;") + stop["worker"])


TOOLS = {**deploy.TOOLS, "kamal": deploy_kamal}


def release(host: Host, tool: str, number: int) -> tuple[float, float]:
    """The seconds from the commit to the first new response, and those of the slowest request."""
    folder = pathlib.Path(host.dir, tool)
    (folder / "notes/__init__.py").write_text("RELEASE = %d\n" % number)
    words = host.enter(sys.executable, "-c", VISITOR, str(PORTS[tool]), DOMAIN, "Release %d," % number)
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as visitor:
        try:
            begin = time.monotonic()
            TOOLS[tool](host, folder, "v%d" % number)
            first, slowest = map(float, visitor.communicate(timeout=120)[0].split())
        finally:
            visitor.kill()
    return first - begin, slowest


def load_image(host: Host, name: str) -> None:
    """The classic store reads an OCI layout only with a manifest.json beside it."""
    def blob(descriptor: dict[str, str]) -> str:
        return "blobs/" + descriptor["digest"].replace(":", "/")
    layout = pathlib.Path(apps_images.build(name))
    manifest = json.loads((layout / blob(json.loads((layout / "index.json").read_text())["manifests"][0])).read_text())
    pathlib.Path(host.dir, "manifest.json").write_text(json.dumps(
        [{"Config": blob(manifest["config"]), "RepoTags": [name], "Layers": list(map(blob, manifest["layers"]))}]))
    run(host, layout, f"tar ch blobs -C {host.dir} manifest.json | docker load -q")


def install(host: Host) -> None:
    for name in "example/django:4.2", "postgres:17", "redis:8":
        load_image(host, name)
    for tool, files in FILES.items():
        folder = pathlib.Path(shutil.copytree(APPS / "projects/notes", host.dir + "/" + tool))
        for name, text in files.items():
            (folder / name).write_text(text)
        run(host, folder, "sed -i 's/^RUN /RUN --network=none /' Dockerfile")  # the engine has no default bridge
    run(host, host.dir + "/kamal", f"{RUN} -d --name db postgres:17; {RUN} -d --name redis redis:8")
    for tool in TOOLS:
        release(host, tool, 1)


def rows(_: str, rounds: int) -> list[str]:
    with contextlib.closing(Host()) as host:
        host.start()
        host.init()
        with deploy.serve_kamal(host):
            install(host)
            took = [{tool: release(host, tool, 2 + number) for tool in TOOLS} for number in range(rounds)]
    return [format_row("reference application: seconds " + what, peer,
                       [(one[tool][index], one["jaco"][index]) for one in took])
            for index, what in enumerate(("from a commit to the first new response", "of the slowest request"))
            for tool, peer in (("kamal", "Kamal's steps"), ("compose", "docker compose"))]
