# SPDX-License-Identifier: Apache-2.0
"""Docker's two image stores, Podman, and the commands of a current laptop."""
import contextlib
import os
import subprocess

import lab
from lab_databases import find_conda_server

CLASSIC = {"features": {"containerd-snapshotter": False}}
CONTAINERD = {"features": {"containerd-snapshotter": True}}
# For tests that work on both stores.  Debian 12's Docker ignores the feature, so those that are marked newer_engine
# run on the containerd store, and the others on the classic one.  JACO_STORE=classic chooses that for any engine.
PREFERRED = CLASSIC if os.environ.get("JACO_STORE") == "classic" else CONTAINERD


class PodmanHost(lab.Host):
    def start_engine(self):
        """With the options of lab_podman.py."""
        d = self.dir
        with open(d + "/containers.conf", "w") as file:
            file.write('[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n')
        with open(d + "/registries.conf", "w") as file:     # lab_registry.py has no TLS
            file.write('[[registry]]\nlocation = "127.0.0.1:5000"\ninsecure = true\n')
        with open(d + "/podman.log", "a") as log:
            self.engine = subprocess.Popen(
                self.enter("podman", "--root", d + "/data", "--runroot", d + "/run", "--tmpdir", d + "/tmp",
                           "--network-config-dir", d + "/networks", "--cgroup-manager", "cgroupfs", "--runtime", "runc",
                           "--events-backend", "file", "system", "service", "--time=0", "unix://" + self.socket),
                env=dict(os.environ, CONTAINERS_CONF=d + "/containers.conf", TMPDIR=d,
                         CONTAINERS_REGISTRIES_CONF=d + "/registries.conf"), stdout=log, stderr=log)
        lab.wait_for("Podman's answer", lambda: self.api.call("GET", "/version"))


def has_containerd_store(host):
    return "io.containerd." in str(host.api.call("GET", "/info")["DriverStatus"])


def laptop_environment(engine):
    """For a user with the docker, buildx and compose of conda-forge, and the engine of the host @engine."""
    programs = find_conda_server("docker", "docker") + "/bin"
    plugins = engine.dir + "/docker-config/cli-plugins"
    os.makedirs(plugins, exist_ok=True)
    for name in "/docker-buildx", "/docker-compose":
        with contextlib.suppress(FileExistsError):
            os.symlink(programs + name, plugins + name)
    return dict(os.environ, DOCKER_HOST="unix://" + engine.socket, DOCKER_CONFIG=os.path.dirname(plugins),
                PATH=programs + ":" + os.environ["PATH"])


def run_on_laptop(engine, *argv):
    """Run a command that must succeed, and return its output."""
    done = subprocess.run(argv, env=laptop_environment(engine), capture_output=True, text=True, timeout=lab.COMMAND_S)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout
