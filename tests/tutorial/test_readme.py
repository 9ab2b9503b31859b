# SPDX-License-Identifier: Apache-2.0
"""The commands of the README, word for word, from a Debian machine with this checkout.  The tests build on each other.

The README shows no output, so no command may print a warning unless its comment says so."""
import contextlib
import os
import re
import subprocess

import pytest

import tutorial_page
from lab import BUILD, TOP, wait_for
from tutorial_reader import boot_desk, check_every_server, check_no_fault, follow, log_in, open_world, save

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root: machines in namespaces")

with open(TOP + "/README.md") as readme:
    README = readme.read()
APP = "/home/me/my-app"
FILES = {
    "Dockerfile": "FROM miniflux/miniflux:latest\nRUN --mount=type=cache,target=/cache true\n"
                  "COPY --chmod=755 Dockerfile send-report /\n",
    "send-report": "#!/bin/sh\necho sent\n",
    "compose.yaml": """services:
  web:
    build: .
    depends_on: {db: {condition: service_healthy}}
    environment:
      DATABASE_URL: postgres://app:secret@db/app?sslmode=disable
      RUN_MIGRATIONS: 1
      LOG_LEVEL: ${LOG_LEVEL:-info}
  db:
    image: postgres:17
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: secret}
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, pg_isready, -U, app], interval: 10s}
volumes: {db: {}}
""",
}


class Desk:
    """The reader's own machine.  Its checkout has been compiled, which saves some minutes."""

    def __init__(self, stack):
        self.stack, self.world = stack, open_world(stack, "app.example.com")
        self.servers = list(self.world.servers)
        self.machine = boot_desk(self.world)
        self.copy(TOP, "--anchored", "--exclude=./build*", "--exclude=./dist")
        self.copy(BUILD, "--exclude=package-stage*", "--exclude=*.log", "--exclude=testlog*")
        self.machine.run("cd {0}; mkdir -p build-package/bookworm {2}; ln -s {1} build-package/bookworm/build; "
                         "[ -e build-quickstart ] || ln -s {1} build-quickstart".format(TOP, BUILD, APP))
        for name, text in FILES.items():
            self.save(name, text)

    def copy(self, directory, *options):
        """With exact times, or ninja would compile everything again."""
        archive = self.machine.dir + "/copy.tar"
        made = subprocess.run(["tar", "-C", directory, "--format=posix", *options, "-cf", archive, "."])
        assert made.returncode < 2      # 1: another test has written there meanwhile
        self.machine.run("mkdir -p {0}; mount -t tmpfs checkout {0}; tar -C {0} -x".format(directory), archive)
        os.remove(archive)

    def save(self, name, text):
        save(self.machine, APP + "/" + name, text)

    def log_in(self, machine, directory="/root"):
        return log_in(self.stack, machine, directory)


@pytest.fixture(scope="module")
def desk():
    with contextlib.ExitStack() as stack:
        yield Desk(stack)


def find_inline(start):
    """The command in the README's prose that begins with @start."""
    return re.search("`(%s[^`]*)`" % re.escape(start), README)[1]


def test_the_quick_start_serves_the_example_and_an_own_application(desk):
    window = desk.log_in(desk.machine, TOP)
    follow(window, re.search(r"^    sudo (contrib/quickstart)", README, re.M)[1])
    example, own, _ = tutorial_page.read_readme(README, "Quick start")
    *commands, dashboard = example
    assert '"replica":"hello-web-' in "".join(follow(window, command) for command in commands)
    assert "http://127.0.0.1:" in window.type(dashboard, stop_at="http://")
    for command in own:
        follow(window, command, ["...warning..."] if "# warns" in command else [])
    follow(window, "jaco exec my-app/web -- miniflux -healthcheck auto")
    follow(window, "cd %s; %s" % (TOP, find_inline("contrib/quickstart --down")))


def test_the_package_is_built_and_installed(desk):
    window = desk.log_in(desk.machine, TOP)
    for command in tutorial_page.read_readme(README, "Quick start")[2]:
        follow(window, command)


def test_the_example_is_served_over_https_by_three_servers(desk):
    window = desk.log_in(desk.machine, APP)
    overlay, (*commands, request), _, _ = tutorial_page.read_readme(README, "Example")
    desk.save("jaco.yaml", "\n".join(overlay) + "\n")
    for command in commands:
        follow(window, command)
        if command.startswith("jaco backup setup"):
            desk.world.speed_up_backups()
    follow(window, request, ["...<title>Sign In - Miniflux</title>"], may_wait=True)
    check_every_server(desk.servers, desk.machine, "https://app.example.com/", "Miniflux")
    assert "sent" in follow(window, "jaco run my-app/report")
    check_no_fault(desk.servers[0])


def test_the_example_is_released_with_the_token_of_a_pipeline(desk):
    """The token is that of jaco-deploy(7), and the pipeline has no other access to the servers."""
    window = desk.log_in(desk.machine, APP)
    follow(window, "token=$(jaco token issue --name ci --deployment my-app --context)")
    desk.save("Dockerfile", FILES["Dockerfile"] + "# two\n")
    follow(window, "HOME=$(mktemp -d) JACO_TOKEN=$token jaco apply --build --wait",
           ["...; the node had the other layers"])
    assert "# two" in follow(window, "jaco exec my-app/web -- cat /Dockerfile")
    check_every_server(desk.servers, desk.machine, "https://app.example.com/", "Miniflux")


def test_the_example_gets_a_second_release_and_a_changed_variable(desk):
    window = desk.log_in(desk.machine, APP)
    release, change = tutorial_page.read_readme(README, "Example")[2]
    desk.save("Dockerfile", FILES["Dockerfile"] + "# three\n")
    follow(window, release)
    assert "# three" in follow(window, "jaco exec my-app/web -- cat /Dockerfile")
    follow(window, change)
    follow(window, "jaco exec my-app/web -- printenv LOG_LEVEL", ["debug"])
    check_every_server(desk.servers, desk.machine, "https://app.example.com/", "Miniflux")


def test_two_servers_are_installed_by_hand(desk):
    """As jaco-servers(7) describes it, with the package that the README has built."""
    *installation, create, invite = (step.subject for step in tutorial_page.read_tasks(TOP)["INSTALL BY HAND"])
    servers = desk.world.rent(2)
    package = desk.machine.disk + "/package.deb"
    with open(package, "wb") as f:
        subprocess.run(desk.machine.enter("sh", "-c", "cat %s/dist/*.deb" % TOP), stdout=f, check=True)
    first, second = windows = [desk.log_in(server) for server in servers]
    for server, window in zip(servers, windows):
        server.run("cat >/tmp/jaco.deb", package)
        for command in installation:
            follow(window, command.replace("203.0.113.10", server.address))
    follow(first, create)
    follow(second, re.search(r"jaco node join .*", follow(first, invite))[0])
    wait_for("both nodes", lambda: [row["state"] for row in servers[0].get("get nodes")] == ["ready"] * 2)
