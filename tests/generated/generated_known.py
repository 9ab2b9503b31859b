# SPDX-License-Identifier: Apache-2.0
"""The faults that are known and not fixed yet.  A violation that fits none of them fails the run.

Each is a function of the life and the violation.  Delete it with the fix: test_generated.py fails for one that no
history finds any more."""
import re

KNOWN = {}
PLACING_STEPS = {"drain", "lose", "reboot", "move", "promote", "stop_and_start"}
NEED_REAL_CONTAINERS = {"build_argument_ignores_dotenv"}


def known(function):
    KNOWN[function.__name__] = function
    return function


def find(life, violation):
    return next((name for name, fits in KNOWN.items() if fits(life, violation)), None)


def is_about(violation, *pieces):
    return violation.rule in ("data", "writers") and violation.facts["piece"].split()[0] in pieces


def list_short_inits(project):
    return {name for service in project.active for name, kind in service.depends
            if kind in ("short", "started") and project.find(name).role == "task" and not project.find(name).restart}


@known
def absolute_path_is_ignored(life, violation):
    """Placement does not ask which node has the directory.  A relative one that nothing writes to is such a path."""
    return is_about(violation, "absolute") or (
        is_about(violation, "relative") and not any("relative" in s.writes for s in life.project.active))


@known
def named_volume_hides_that_of_the_image(life, violation):
    service = is_about(violation, "own") and life.project.find(violation.facts["service"])
    return service and service.own == "named" and any(
        project.find(service.name) and project.find(service.name).own == "image" for project in life.applied)


@known
def anonymous_volume_stays_behind(life, violation):
    """Its service leaves a node that is drained or lost, moves with other data, or is placed anew after a stop."""
    if not life.has_moved_data and not PLACING_STEPS & set(life.happened[-1:]):
        return False
    service = is_about(violation, "own", "anonymous") and life.project.find(violation.facts["service"])
    return service and (service.own == "image" or is_about(violation, "anonymous"))


@known
def reader_without_a_writer_leaves_its_data(life, violation):
    """No service writes to the volume any more, so nothing keeps its reader on a node that is drained or lost."""
    return is_about(violation, "v1", "v2") and {"drain", "lose"} & set(life.happened[-1:]) and not any(
        violation.facts["piece"] in s.writes for s in life.project.active)


@known
def reinstalled_server_starts_empty(life, violation):
    return violation.rule == "data" and life.reinstalled and violation.facts["home"] == life.reinstalled


@known
def init_container_is_restarted(life, violation):
    """It has no restart key, and another service names it without service_completed_successfully."""
    text = violation.facts.get("service") or violation.facts.get("output", "")
    return violation.rule in ("apply", "command", "alarm", "runs") and list_short_inits(life.project) & set(
        re.findall(r"\w+", text))


@known
def build_argument_ignores_dotenv(life, violation):
    service = life.cluster.judge and violation.rule == "state" and life.project.find(violation.facts.get("service"))
    return service and service.variable == "passed_argument"


@known
def corrected_port_is_not_checked(life, violation):
    return violation.rule == "apply" and "connection refused" in violation.facts["output"].lower() and any(
        service.fault == "route" for service in life.applied[-2].services)


@known
def dependent_waits_for_a_lost_node(life, violation):
    if violation.rule == "alarm":
        return life.happened[-1:] == ["lose"] and re.search(r"is paused: .*waits for \w+ \(", violation.facts["output"])
    service = violation.rule == "prediction" and life.project.find(violation.facts["service"])
    return service and any(not life.ledger.releases_of(name) for name, kind in service.depends if kind != "completed")
