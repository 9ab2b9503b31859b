# SPDX-License-Identifier: Apache-2.0
"""The faults that are known and not fixed yet.  A violation that fits none of them fails the run.

Each is a function of the life, the service that the violation names, and the violation's facts.  Delete it with the
fix: test_generated.py fails for one that no history finds any more."""
import re
import types

KNOWN = {}      # name: (the rules that it breaks, function)
NEED_REAL_CONTAINERS = set()


def known(*rules):
    def register(function):
        KNOWN[function.__name__] = rules, function
        return function
    return register


def find(life, violation):
    facts = types.SimpleNamespace(**violation.facts)
    service = life.project and life.project.find(violation.facts.get("service"))
    return next((name for name, (rules, fits) in KNOWN.items()
                 if violation.rule in rules and fits(life, service, facts)), None)


@known("outage")
def successor_without_a_check_counts_as_ready(life, service, facts):
    """So the old container ends if its node returns just after the replica was rescheduled."""
    is_probed = service.port and service.restart != "no"
    return (service.is_slow and not service.has_check and not is_probed and not service.pieces
            and facts.extra_s <= service.start_s and any(f.kind == "network" for f in life.failures))


@known("data")
def reinstalled_node_starts_a_reader_without_its_settings(life, service, facts):
    """No node has the files any more, so the path counts as the system's."""
    return facts.piece == "settings" and life.happened[-1:] == ["reinstall"]


@known("trial")
def wrong_port_without_a_probe_counts_as_healthy(life, service, facts):
    """A service with restart: no is not probed, so a rollback may return to its first, wrong route."""
    return service.fault == "route" and service.restart == "no" and life.happened[-1:] == ["roll_back"]


@known("requests")
def renamed_volume_counts_as_replaced(life, service, facts):
    """So its service stops before a slow dependency has been replaced, as under docker compose."""
    return (service.pieces and life.before.generation != life.project.generation
            and any(kind == "healthy" and life.project.find(name).is_slow for name, kind in service.depends))


@known("alarm")
def downtime_of_a_node_counts_against_a_gate(life, service, facts):
    """If the replica waits for its anonymous volume.  It runs again, but the rollout is paused."""
    return life.happened[-1:] == ["fail_meanwhile"] and any(
        s.own and re.search(r"gen-%s-\d+ on \S+ not healthy in time" % s.name, facts.output)
        for s in life.project.active)


@known("requests")
def wrong_port_stays_after_a_migration(life, service, facts):
    """If the image changes too, and no request has shown that the old release still works."""
    return service.fault == "route" and service.image and any(
        kind == "completed" for s in life.project.active for _, kind in s.depends)


@known("overlap")
def migration_without_data_delays_a_takeover(life, service, facts):
    """If it runs on the primary's node when that fails, it moves only after reschedule_after."""
    return any(kind == "completed" and life.project.find(name).reads and not life.project.find(name).writes
               for name, kind in service.depends)
