"""Runs in which everybody is honest. They show what miners normally earn, and what questions and answers look like."""

from __future__ import annotations

import math
import random
import sys
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from statistics import fmean, pstdev
from typing import Any

from .._description import Function, invalid
from .._late import unwrapped
from .._program import TaonetError
from . import thresholds
from .contest import MAX_SEEDS
from .run import Crash, Run, random_state_kept
from .shapes import COMMITMENT, Exchange, Question, Survey, copy_of
from .world import World, Worlds

__tracebackhide__ = True


def run_honestly(run: Run, epochs: int) -> None:
    """Runs epochs without an attacker. An exception of the scoring function is then an error, and not a finding."""
    try:
        run.epochs(epochs)
    except Crash as crash:
        when = "after a newcomer has joined" if len(run.answers) > len(run.world.incumbents) else "with honest miners"
        sentence = f"in epoch {run.epoch + 1}, {when}, the scoring function raises {crash}"
        raise TaonetError("FunctionFailed", sentence, "Fix the exception; its traceback is above.") from crash.__cause__


# ---- What honest miners earn


@dataclass(frozen=True)
class Baseline:
    """The result of one honest run."""

    # For each level, in the order of their UIDs: the TAO per epoch of the initial miners, while they were registered.
    rewards: list[list[float]]
    # The first score that was no valid weight, in words.
    bad_score: str
    epochs: int

    @property
    def is_high_variance(self) -> bool:
        """Whether the best miners, which are equally good, earn very unequally."""
        return pstdev(self.rewards[-1]) > thresholds.HIGH_VARIANCE * fmean(self.rewards[-1])


def run_baseline(world: World, seed: int, *, is_mirrored: bool) -> Baseline:
    """An honest run with a newcomer every four epochs. If mirrored, hotkeys get their levels in the opposite order."""
    if math.isclose(world.miner_share, 0, abs_tol=1e-6):
        remedy = "Lower `split_burn` or `split_recycle` for the audit, as in params={'split_burn': 0}."
        raise invalid("the subnet's split gives miners nothing, so no attack can earn anything", remedy)

    design = world.design
    run = Run(world, seed, range(design.best, -1, -1) if is_mirrored else None)
    run_honestly(run, 1)
    for number in range(design.epochs // 4):
        run_honestly(run, 4)
        run.add_newcomer(number % len(design.miners))
    run_honestly(run, 3)

    price = world.price(0)
    rewards: list[list[float]] = [[] for _ in design.miners]
    for name in world.incumbents:
        by_epoch = [paid[name] for paid in run.paid[thresholds.WARM_UP :] if name in paid]
        rewards[run.levels[name]].append(price * fmean(by_epoch or [0]))

    if not any(map(any, rewards)) and not run.bad_score:
        hint = "Return scores above 0 for good miners. If the ground truth arrives late, raise `epochs`."
        if (minimum := int(world.settings["min_allowed_weights"])) > 1:
            hint += f" SDK 11 sends no weights unless min_allowed_weights = {minimum} of them are above 0."
        raise invalid(f"no honest miner was paid in {run.epoch} epochs", hint)
    return Baseline(rewards, run.bad_score, run.epoch)


class Baselines:
    """The honest runs of an audit, each played once.

    Each seed has an antithetic pair: a normal and a mirrored run. If a hotkey happens to be favored, that cancels in
    the mean of the two.
    """

    def __init__(self, worlds: Worlds) -> None:
        self._worlds = worlds
        self._cached_run = cache(self._run)

    def _run(self, seed: int, is_mirrored: bool) -> Baseline:
        # Later seeds are only needed to reduce noise, so they use the faster world.
        world = self._worlds.on_chain() if seed < thresholds.MIN_SEEDS else self._worlds.off_chain()
        return run_baseline(world, seed, is_mirrored=is_mirrored)

    def pair(self, seed: int) -> list[Baseline]:
        return [self._cached_run(seed, False), self._cached_run(seed, True)]

    def rewards(self, *seeds: int) -> list[float]:
        """For each level, the TAO that an honest miner earns in an epoch, as the mean over these seeds."""
        by_run = [baseline.rewards for seed in seeds for baseline in self.pair(seed)]
        return [fmean(map(fmean, level)) for level in zip(*by_run)]


# ---- What honest miners are asked, and what they answer


def record_exchanges(run: Run, names: Iterable[str]) -> list[Exchange]:
    """Returns a list to which the questions and the answers of these miners are appended from now on."""
    exchanges: list[Exchange] = []
    # How many questions a miner has had in a round.
    asked = Counter[tuple[int, str]]()

    def recording(name: str, function: Function, is_commitment: bool) -> Function:
        def call(*args: Any, **keywords: Any) -> Any:
            question = Question(args, keywords)
            answer = function(*args, **keywords)

            if is_commitment:
                number = COMMITMENT
                # A miner that commits nothing new still has its last commitment on the chain.
                recorded = answer or run.commitment(name)
            else:
                number = asked[run.rounds, name]
                asked[run.rounds, name] += 1
                recorded = copy_of(unwrapped(answer)[0])

            exchanges.append(Exchange(run.rounds, name, run.levels[name], number, question, recorded))
            return answer

        return call

    for name in names:
        run.answers[name] = recording(name, run.answers[name], is_commitment=False)
        if name in run.commits:
            run.commits[name] = recording(name, run.commits[name], is_commitment=True)
    return exchanges


def take_survey(world: World) -> Survey:
    """Records a few honest epochs. No attack runs with this seed, so attackers do not learn their future questions."""
    run = Run(world, MAX_SEEDS)
    exchanges = record_exchanges(run, list(run.answers))
    run_honestly(run, thresholds.EPOCHS_OF_SURVEY)
    if not any(exchange.answer is not None for exchange in exchanges):
        hint = "Call `miner.ask(...)` in the scoring function and make sure miners answer, or give them `commit()`."
        raise invalid(f"no miner has answered or committed anything in {run.epoch} epochs", hint)

    survey = Survey(exchanges, run.epoch * len(world.incumbents), world.design.commit_takes_miner)
    survey.miners_use_rng = miners_use_rng(run, survey.samples)
    return survey


def miners_use_rng(run: Run, samples: list[Exchange]) -> bool:
    """Whether answering the sample questions advances one of the global random generators."""
    before = peek_random_numbers()
    for level in range(len(run.design.miners)):
        answer, commit = run.calls.new_miner(level, may_fail=True)
        for sample in samples:
            function = commit if commit and sample.number == COMMITMENT else answer
            function(*sample.question.args, **sample.question.keywords)
    return peek_random_numbers() != before


def peek_random_numbers() -> tuple[float, float]:
    """The next numbers of Python's and of numpy's generator, without using them up."""
    numpy = sys.modules.get("numpy")
    with random_state_kept():
        return random.random(), numpy.random.random() if numpy else 0.0
