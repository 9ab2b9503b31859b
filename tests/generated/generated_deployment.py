# SPDX-License-Identifier: Apache-2.0
"""The deployment "gen" in the simulator, for tests that write its files themselves and judge single commands."""
import json
import pathlib
import re
import shlex

import conditions
from generated_life import SETTLE_S


def server(release=1, role="server", **keys):
    """A service of the compose file.  The role "task" completes, and "crash" exits with status 1."""
    return {"image": "example/app", "environment": {"ROLE": role, "PORT": 80, "RELEASE": release}, **keys}


def task(release=1, role="task", **keys):
    return server(release, role, restart="no", **keys)


def after(name):
    return {name: {"condition": "service_completed_successfully"}}


class Deployment:
    def __init__(self, cluster):
        self.cluster = cluster

    def save(self, services, overlay=""):
        volumes = {mount.split(":")[0]: {} for keys in services.values() for mount in keys.get("volumes", ())
                   if mount[0] not in "./"}
        named = {name: {**keys, "environment": {"SERVICE": name, **keys["environment"]}}
                 for name, keys in services.items()}
        directory = pathlib.Path(self.cluster.directory)
        (directory / "compose.yaml").write_text(json.dumps({"services": named, "volumes": volumes}))
        (directory / "jaco.yaml").write_text("deployment: gen\nacme: off\n" + overlay)

    def run(self, *words, status=0):
        """What the command prints on both streams."""
        found, output, errors = self.cluster.jaco(*words)
        assert found == status, output + errors
        return output + errors

    def refuse(self, *words):
        """The errors of a command that must fail."""
        status, output, errors = self.cluster.jaco(*words)
        assert status != 0, output + errors
        return errors

    def get(self, *words):
        return json.loads(self.cluster.jaco(*words, "-o", "json")[1])

    def settle(self):
        self.cluster.settle(SETTLE_S, None)

    def apply(self, services, overlay="", status=0):
        self.save(services, overlay)
        said = self.run("apply", "--wait", status=status)
        self.settle()
        return said

    def condition(self, code, **fields):
        return conditions.find(self.get("status"), code, **fields)

    def advice(self, about, cause=""):
        """The commands that `jaco explain` suggests.  It must name @cause."""
        text = self.cluster.jaco("explain", about)[1]
        assert cause in text and "\nTo do: " in text, text
        return re.findall("`([^`]+)`", text.partition("\nTo do: ")[2])

    def follow(self, commands, about):
        """Runs @commands as printed.  Then @about must be well."""
        assert commands
        for program, *words in map(shlex.split, commands):
            assert program == "jaco", commands
            self.run(*words)
        self.settle()
        assert self.get("explain", about)["well"], commands

    def replicas(self, ref="gen"):
        return self.get("get", "replicas", ref)

    def rollouts(self):
        return {row["service"]: row["state"] for row in self.get("get", "rollouts", "gen")}

    def events(self, kind, service=None):
        """Those of the engines so far, oldest first."""
        return [event for event in self.cluster.events
                if event["event"] == kind and (not service or event["env"].get("SERVICE") == service)]

    def running(self, service=None):
        """The start of each container that has not exited since."""
        last = {event["id"]: event for event in self.cluster.events if event["event"] in ("start", "exit")}
        return [event for event in self.events("start", service) if last[event["id"]] is event]

    def releases(self, service):
        return [int(event["env"]["RELEASE"]) for event in self.running(service)]

    def nodes(self, service=None):
        return sorted(event["node"] for event in self.running(service))
