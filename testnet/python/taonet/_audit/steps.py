"""The steps of an audit, in their order."""

from __future__ import annotations

import sys

from .._description import invalid
from .attack import Attack, Part
from .baseline import surveyed
from .catalog import Entry
from .checks import BAD_SCORES, Checks
from .contest import Contest
from .design import Design
from .plan import Plan
from .player import EPOCHS_OF_WEIGHTS
from .result import Audit
from .rows import AuditRow, tao
from .run import random_state_kept
from .stage import Stage, Stages
from .survey import Survey


def audit(design: Design, attacks: list[Attack | Part | str], only: list[str] | None, skip: list[str]) -> Audit:
    __tracebackhide__ = True
    with random_state_kept(), Stages(design) as stages:
        survey = surveyed(stages.get())
        contest = Contest(stages, survey)
        checks = Checks(stages, survey, contest.bad_scores)
        pay, plan = checks.pay(), Plan(design, survey, checks.all)
        plan.choose(only, skip)
        for attack in attacks:
            plan.add(attack)
        rows = carried_out(plan, checks, contest)
        by_name = {design.label(level): one for level, one in enumerate(pay)}
        return Audit(rows, plan.not_tried, notes(stages.get(), survey, pay), by_name)


def carried_out(plan: Plan, checks: Checks, contest: Contest) -> list[AuditRow]:
    __tracebackhide__ = True
    steps: list[str | Entry] = [*plan.checks, *plan.entries]
    steps.sort(key=lambda step: step == BAD_SCORES)
    if not steps:
        raise invalid("the audit has nothing to run", "Leave out `only` and `skip`, or pass `attacks`.")
    rows: list[AuditRow] = []
    # On a terminal, each step replaces the line of the last one.
    clear, end = ("\r\x1b[K", "") if sys.stderr.isatty() else ("", "\n")
    try:
        for number, step in enumerate(steps, 1):
            name = step if isinstance(step, str) else step.attack.name
            print(f"{clear}audit {number}/{len(steps)}: {name!r}", end=end, file=sys.stderr, flush=True)
            rows += [checks.row(step)] if isinstance(step, str) else contest.rows(step)
    finally:
        print(clear, end="", file=sys.stderr, flush=True)
    return sorted(rows, key=lambda row: row.group)


def notes(stage: Stage, survey: Survey, pay: list[float]) -> list[str]:
    design, subnet = stage.design, stage.subnet(stage.netuid)
    spent = float(design.costs[-1]) * survey.answers_per_epoch
    all_ = [
        f"Subnet {subnet.name}: {stage.size} neurons, tempo {subnet.tempo}, seed {design.seed}. Amounts are for "
        f"{design.epochs} epochs of a miner, or {EPOCHS_OF_WEIGHTS} of a validator. The gain is an attacker's profit "
        "less that of an honest twin with the same means.",
        f"Honest mining loses money: the best miner earns {tao(pay[-1])} per epoch, and its answers cost {tao(spent)}. "
        "That hides attacks which need work. Check the cost and the tempo." * (spent > pay[-1]),
        subnet.note,
    ]
    return list(filter(None, all_))
