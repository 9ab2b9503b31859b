# SPDX-License-Identifier: Apache-2.0
"""A history: a project, and steps that edit it or disturb its cluster.  Generates it, plays it, and shrinks it."""
import collections
import contextlib
import random
from dataclasses import replace

import generated_advice
import generated_commands
import generated_data
import generated_database
import generated_failures
import generated_project
import generated_way_back
from generated_life import Impossible, Life
from generated_overlaps import fail_meanwhile
from generated_rules import Violation

# A step makes its own choices from its seed, so it keeps its meaning when others are left out.
Step = collections.namedtuple("Step", "name seed")
History = collections.namedtuple("History", "project steps")
WEIGHTS = {**generated_commands.WEIGHTS, **generated_failures.WEIGHTS}
# The chances of the steps that need data.  They are put between the others.
DATA_STEPS = {generated_data.restore: 0.2, generated_data.share: 0.25, generated_failures.stall_standby: 0.1,
              generated_data.import_archive: 0.15}
# The steps that end some histories.  The others change no files.
LAST_WEIGHTS = {**generated_way_back.WEIGHTS, generated_commands.move: 0.5, generated_commands.promote: 0.5,
                generated_failures.reboot: 0.5, generated_data.restore: 0.7, generated_data.import_archive: 0.7}
ADVISING = "move", "promote", "restore", "import_archive", "lose", "partition"
STEPS = {step.__name__: step for step in (*WEIGHTS, *DATA_STEPS, *LAST_WEIGHTS, generated_commands.move_tags,
                                          generated_failures.join, generated_commands.restart_after_pause,
                                          fail_meanwhile, generated_advice.follow_advice,
                                          generated_database.restore_database, generated_database.lose_database)}


def generate(seed, data_steps=DATA_STEPS):
    dice = random.Random(seed)
    names = ["join"] * (dice.random() < 0.05)
    for step in dice.choices(list(WEIGHTS), WEIGHTS.values(), k=dice.randint(2, 6)):
        names += ["move_tags"] * (dice.random() < 0.4) + [step.__name__]
    project, steps = generated_project.generate(dice), [Step(name, dice.randrange(1000)) for name in names]
    steps += [Step("fail_meanwhile", dice.randrange(1000))] * (dice.random() < 0.3)
    steps += [Step("restart_after_pause", dice.randrange(1000))] * (dice.random() < 0.1)
    project = generated_project.add_habits(dice, project)
    for step, chance in data_steps.items():
        if dice.random() < chance and project.parts:
            steps.insert(dice.randint(names[0] == "join", len(steps)), Step(step.__name__, dice.randrange(1000)))
    if data_steps and dice.random() < 0.4:
        steps += [Step(step.__name__, dice.randrange(1000))
                  for step in dice.choices(list(LAST_WEIGHTS), LAST_WEIGHTS.values(), k=dice.randint(2, 6))]
    for i in reversed(range(len(steps))):
        if data_steps and steps[i].name in ADVISING and dice.random() < 0.4:
            steps.insert(i + 1, Step("follow_advice", dice.randrange(1000)))
    project = replace(project, is_visited=bool(data_steps) and dice.random() < 0.2)
    if data_steps and dice.random() < 0.12:
        steps.insert(dice.randint(names[0] == "join", len(names)), Step("restore_database", dice.randrange(1000)))
    elif data_steps and dice.random() < 0.06:
        steps.insert(dice.randint(names[0] == "join", len(names)), Step("lose_database", dice.randrange(1000)))
    return History(project, steps)


def play_steps(life, history):
    life.put_files()
    if history.project.is_visited:
        life.set_visitors(True)
    if history.steps and history.steps[0].name == "join":
        generated_failures.leave_two(life)
    life.is_over = not life.apply(history.project)
    life.end_step()
    for step in history.steps:
        if life.is_over:
            return
        life.begin_step(step.name)
        if step.name not in life.cluster.lacks:
            STEPS[step.name](life, random.Random(step.seed))
        if step.name != "move_tags":
            life.end_step()


def play(history, make_cluster):
    """The life, and its violation or None."""
    with contextlib.closing(make_cluster()) as cluster:
        life = Life(cluster)
        try:
            play_steps(life, history)
        except Impossible as why:
            life.say("# %s" % why)
        except Violation as violation:
            return life, violation
    return life, None


def shrink(history, fails):
    """The smallest history for which @fails(history) still holds."""
    while True:
        less = [history._replace(steps=history.steps[:i] + history.steps[i + 1:])
                for i in reversed(range(len(history.steps)))]
        less += [history._replace(project=project) for project in generated_project.simpler(history.project)]
        smaller = next((one for one in less if one != history and fails(one)), None)
        if not smaller:
            return history
        history = smaller


def explain(seed, life, violation, data_steps=DATA_STEPS):
    """The smallest files and commands that break the same rule as the history of @seed did in @life."""
    def fails(history):
        nonlocal life, violation
        other_life, other = play(history, type(life.cluster))
        if other and (other.rule, other.piece) == (violation.rule, violation.piece):
            life, violation = other_life, other
        return violation is other
    history = generate(seed, data_steps)
    shrink(history._replace(steps=history.steps[:len(life.happened)]), fails)
    return "\n".join(["# seed %d, shrunk" % seed, *life.transcript, "# %s" % violation])
