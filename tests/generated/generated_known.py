# SPDX-License-Identifier: Apache-2.0
"""The faults that are known and not fixed yet.  A violation that fits none of them fails the run.

Each is a function of the life, the service that the violation names, and the violation's facts.  Delete it with the
fix: test_generated.py fails for one that no history finds any more."""
import re
import types

from generated_outage import HOLD_S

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


def has_standby(life, service):
    return bool(life.project.joined_pieces(service) & (life.project.standby_pieces(True)
                                                       | life.project.standby_pieces(False)))


def was(life, service):
    """The service before this step."""
    return life.before and next((s for s in life.before.active if s.name == service.name
                                 or (s.domain and s.domain == service.domain)), None)


# --- releases ---


@known("requests")
def slow_start_with_data_outlasts_hold(life, service, facts):
    stops_first = bool(service.pieces) or service.has_device
    return facts.how == "timed out" and stops_first and facts.seconds < service.start_s - HOLD_S + 5


# --- failures ---


@known("unreported")
def loss_raises_no_alarm(life, service, facts):
    return True


@known("alarm")
def task_stays_paused_after_its_dependency_returns(life, service, facts):
    tasks = [s for s in life.project.active if s.role == "task" and s.depends and has_standby(life, s)]
    return bool(life.failures and tasks and re.search(r"is paused: \S+ on n\d: waits for", facts.output))
