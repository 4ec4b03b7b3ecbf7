"""Runs in which everybody is honest."""

from __future__ import annotations

import random
import sys
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from statistics import fmean, pstdev
from typing import Any

from .._description import Function, invalid
from .._late import unwrapped
from .._program import TaonetError
from .luck import MOST_SEEDS
from .run import Crash, Run, random_state_kept
from .shapes import private
from .survey import COMMITMENT, Exchange, Question, Survey
from .thresholds import EPOCHS_OF_SURVEY, LOTTERY, WARM_UP
from .world import World


@dataclass(frozen=True)
class Baseline:
    # By level, and in the order of their UIDs: the TAO per epoch of the first miners, while they had a UID.
    pay: list[list[float]]
    bad_score: str
    epochs: int

    @property
    def is_lottery(self) -> bool:
        return pstdev(self.pay[-1]) > LOTTERY * fmean(self.pay[-1])


def honestly(run: Run, epochs: int) -> None:
    __tracebackhide__ = True
    try:
        run.epochs(epochs)
    except Crash as crash:
        when = "after a newcomer has joined" if len(run.answers) > len(run.world.incumbents) else "with honest miners"
        sentence = f"in epoch {run.epoch + 1}, {when}, the scoring raises {crash}"
        raise TaonetError("FunctionFailed", sentence, "Correct it; its traceback is above.") from crash.__cause__


def baseline(world: World, seed: int, *, is_mirrored: bool) -> Baseline:
    """Newcomers keep coming. In the mirrored run, the best and the worst miners have changed their hotkeys."""
    __tracebackhide__ = True
    design = world.design
    run = Run(world, seed, range(design.best, -1, -1) if is_mirrored else None)
    honestly(run, 1)
    for number in range(design.epochs // 4):
        honestly(run, 4)
        run.add_newcomer(number % len(design.miners))
    honestly(run, 3)
    price, pay = world.price(0), [list[float]() for _ in design.miners]
    for name in world.incumbents:
        own = [paid[name] for paid in run.paid[WARM_UP:] if name in paid]
        pay[run.levels[name]].append(price * fmean(own or [0]))
    if not any(map(any, pay)) and not run.bad_score:
        remedy = "Return scores above 0 for good miners. If the truth comes late, raise `epochs`."
        raise invalid(f"no honest miner was paid in {run.epoch} epochs", remedy)
    return Baseline(pay, run.bad_score, run.epoch)


def listen(run: Run, names: Iterable[str]) -> list[Exchange]:
    """The list to which the questions and the answers of these miners are added from now on."""
    exchanges, asked = list[Exchange](), Counter[tuple[int, str]]()

    def noted(name: str, function: Function, is_commitment: bool) -> Function:
        def call(*args: Any, **keywords: Any) -> Any:
            question = Question(args, keywords)
            answer = function(*args, **keywords)
            number = COMMITMENT if is_commitment else asked[run.rounds, name]
            asked[run.rounds, name] += not is_commitment
            seen = answer or run.commitment(name) if is_commitment else private(unwrapped(answer)[0])
            exchanges.append(Exchange(run.rounds, name, run.levels[name], number, question, seen))
            return answer

        return call

    for name in names:
        run.answers[name] = noted(name, run.answers[name], False)
        if name in run.commits:
            run.commits[name] = noted(name, run.commits[name], True)
    return exchanges


def surveyed(world: World) -> Survey:
    """It has a seed of its own, so that no attacker knows a later question."""
    __tracebackhide__ = True
    run = Run(world, MOST_SEEDS)
    exchanges = listen(run, list(run.answers))
    honestly(run, EPOCHS_OF_SURVEY)
    if not any(one.answer is not None for one in exchanges):
        remedy = "Call `miner.ask(...)` in the scoring and return an answer, or give the miners a method `commit`."
        raise invalid(f"no miner has answered or committed anything in {run.epoch} epochs", remedy)
    survey = Survey(exchanges, run.epoch * len(world.incumbents))
    survey.miners_draw = draw(run, survey.samples)
    return survey


def draw(run: Run, samples: list[Exchange]) -> bool:
    """Whether the honest miners use random numbers."""
    __tracebackhide__ = True
    before = next_numbers()
    for level in range(len(run.design.miners)):
        answer, commit = run.calls.new_miner(level, may_fail=True)
        for one in samples:
            (commit if commit and one.number == COMMITMENT else answer)(*one.question.args, **one.question.keywords)
    return next_numbers() != before


def next_numbers() -> tuple[float, float]:
    numpy = sys.modules.get("numpy")
    with random_state_kept():
        return random.random(), numpy.random.random() if numpy else 0.0
