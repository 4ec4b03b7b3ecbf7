"""Runs in which everybody is honest, and newcomers keep coming."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import Any

from .._description import Function, invalid
from .._program import TaonetError
from .luck import MOST_SEEDS
from .player import private
from .run import Crash, Run
from .stage import Stage
from .survey import COMMITMENT, Exchange, Question, Survey

EPOCHS_OF_SURVEY = 6


@dataclass(frozen=True)
class Baseline:
    # By level, and in the order of their UIDs: the TAO per epoch of the first miners, while they had a UID.
    pay: list[list[float]]
    bad_score: str
    flat_epochs: set[int]


def flat_epochs(run: Run) -> set[int]:
    """The epochs in which the scores tell no honest miners apart."""
    honest = [name for name in run.stage.incumbents if name in run.uids]
    return {epoch for epoch, scores in run.scores.items() if len({scores.get(name, 0) for name in honest}) < 2}


def honestly(run: Run, epochs: int) -> None:
    __tracebackhide__ = True
    try:
        run.epochs(epochs)
    except Crash as crash:
        when = "after a newcomer has joined" if len(run.answers) > len(run.stage.incumbents) else "with honest miners"
        sentence = f"in epoch {run.epoch + 1}, {when}, the scoring raises {crash}"
        raise TaonetError("FunctionFailed", sentence, "Correct it; its traceback is above.") from crash.__cause__


def baseline(stage: Stage, seed: int) -> Baseline:
    __tracebackhide__ = True
    run, design = Run(stage, seed), stage.design
    for number in range(design.epochs // 4):
        honestly(run, 4 + (number == 0))
        run.add_newcomer(number % len(design.miners))
    honestly(run, 3)
    epochs, price = run.pay(run.epoch - 4), run.price(0)
    pay: list[list[float]] = [[] for _ in design.miners]
    for name in stage.incumbents:
        own = [paid[name] for paid in epochs if name in paid]
        pay[run.levels[name]].append(price * sum(own) / max(len(own), 1))
    if not any(map(any, pay)) and not run.bad_score:
        remedy = "Return scores above 0 for good miners. If the truth comes late, raise `epochs`."
        raise invalid(f"no honest miner was paid in {run.epoch} epochs", remedy)
    return Baseline(pay, run.bad_score, flat_epochs(run))


def surveyed(stage: Stage) -> Survey:
    """It has a seed of its own, so that no attacker knows a later question."""
    __tracebackhide__ = True
    run, exchanges, asked = Run(stage, MOST_SEEDS), list[Exchange](), Counter[tuple[int, str]]()

    def noted(name: str, function: Function, is_commitment: bool) -> Function:
        def call(*args: Any, **keywords: Any) -> Any:
            answer = function(*args, **keywords)
            number = COMMITMENT if is_commitment else asked[run.rounds, name]
            asked[run.rounds, name] += not is_commitment
            seen = answer or run.commitment(name) if is_commitment else private(answer)
            exchanges.append(Exchange(run.rounds, name, run.levels[name], number, Question(args, keywords), seen))
            return answer

        return call

    run.answers = {name: noted(name, function, False) for name, function in run.answers.items()}
    run.commits = {name: noted(name, function, True) for name, function in run.commits.items()}
    honestly(run, EPOCHS_OF_SURVEY)
    if not any(one.answer is not None for one in exchanges):
        remedy = "Call `miner.ask(...)` in the scoring and return an answer, or give the miners a method `commit`."
        raise invalid(f"no miner has answered or committed anything in {run.epoch} epochs", remedy)
    return Survey(exchanges, len(exchanges) / run.epoch / len(stage.incumbents))
