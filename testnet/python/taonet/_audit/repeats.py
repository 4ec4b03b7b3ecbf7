"""Checks whether a miner can learn the questions by heart.

An honest run shows how often a question, one of its arguments or one of its items comes again. That gives an estimate
of how many there are. If a miner would soon have seen most of them, an attacker that remembers its answers is tested
for as many epochs as that takes.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator
from functools import partial
from typing import Any, NamedTuple

from . import thresholds
from .catalog import Entry
from .contest import MAX_SEEDS, Contest, Setting, most_severe
from .design import Attack, Part, Turn
from .honest import record_exchanges
from .result import CheckResult, Flaw
from .run import Run
from .shapes import COMMITMENT, Exchange, Question, Survey, fingerprint, is_same, like
from .tricks import whole_question, works_once_per
from .world import World

__tracebackhide__ = True

# The aspects of a question by which an answer can be remembered. The name of an argument is one too.
WHOLE = "questions"
ITEMS = "items"


class Observation(NamedTuple):
    """One value of an aspect, and the answer that it got."""

    round: int
    key: bytes
    answer: Any


def check_repeated_questions(world: World, survey: Survey, contest: Contest) -> CheckResult:
    run = Run(world, MAX_SEEDS)
    miners = [name for name, level in run.levels.items() if level == run.design.best][: thresholds.MINERS_OF_COUNT]
    exchanges = record_exchanges(run, miners)
    run.epochs(thresholds.EPOCHS_OF_COUNT)

    by_aspect: dict[str, list[Observation]] = {}
    for exchange in exchanges:
        # A commitment or a model is meant to stay the same.
        if exchange.number not in (COMMITMENT, *survey.static_questions):
            for aspect, observation in observations_of(exchange):
                by_aspect.setdefault(aspect, []).append(observation)

    results = []
    for aspect, observations in by_aspect.items():
        # The epochs until one miner has been asked as many values as there are.
        size = estimated_pool_size(observations)
        epochs = size * len(miners) * thresholds.EPOCHS_OF_COUNT / len(observations)
        if epochs <= thresholds.EPOCHS_TO_LEARN and (aspect == WHOLE or decides_the_answer(observations)):
            results.append(try_remembering(contest, aspect, size, max(math.ceil(epochs), run.design.epochs)))

    if not results:
        detail = f"In {thresholds.EPOCHS_OF_COUNT} epochs, too few questions were repeated"
        detail += f" for a miner to memorize them within {thresholds.EPOCHS_TO_LEARN} epochs."
        return CheckResult("not found", 1, detail, Flaw.REPEATS)

    worst = most_severe(result.verdict for result in results)
    return next(result for result in results if result.verdict == worst)


def try_remembering(contest: Contest, aspect: str, pool_size: float, epochs: int) -> CheckResult:
    """Tests an attacker that remembers its answers by this aspect."""
    attack = Attack("remembers", [remembers(aspect)])
    entry = Entry(attack, flaws=(Flaw.REPEATS,), does=(), is_blind=True, epochs=epochs)
    decision = contest.decide(entry, Setting(off_chain=True))

    # Work is compared in the last epoch, and rewards in the second half of the run.
    runs = decision.runs
    work = sum(run.answers[-1] for run in runs.attackers)
    honest_work = sum(run.answers[-1] for run in runs.controls)
    reward = sum(sum(run.earned[epochs // 2 :]) for run in runs.attackers)
    honest_reward = sum(sum(run.earned[epochs // 2 :]) for run in runs.controls)

    things = aspect if aspect in (WHOLE, ITEMS) else f"values of {aspect}"
    detail = (
        f"The validator seems to use about {pool_size:,.0f} {things}. After {epochs} epochs, a miner that remembers "
        f"its answers earns {reward / (honest_reward or 1):.0%} of an honest miner's rewards "
        f"for {work / (honest_work or 1):.0%} of the work."
    )
    return CheckResult(decision.verdict, len(runs.attackers), detail, Flaw.REPEATS)


# ---- How often questions come again


def all_arguments(question: Question) -> dict[str, Any]:
    """The arguments of a question by name. The entries of dicts and objects among them count too."""
    named = {f"argument {number}": value for number, value in enumerate(question.args, 1)} | question.keywords
    inner = {str(key): item for value in named.values() if isinstance(value, dict) for key, item in value.items()}
    inner |= {key: item for value in named.values() for key, item in getattr(value, "__dict__", {}).items()}
    return {name: part[name] for part in (named, inner) for name in sorted(part)}


def arguments(question: Question) -> dict[str, Any]:
    """Those arguments whose repeats are counted."""
    return dict(list(all_arguments(question).items())[: thresholds.MOST_PROBED_FIELDS])


def items_of(question: Question) -> list[Any]:
    """The first argument that is a list, such as a batch of tasks."""
    return next((list(value) for value in arguments(question).values() if isinstance(value, (list, tuple))), [])


def answers_each_item(answer: Any, items: list[Any]) -> bool:
    return isinstance(answer, (list, tuple)) and len(answer) == len(items) > 1


def observations_of(exchange: Exchange) -> Iterator[tuple[str, Observation]]:
    """Each aspect that may decide the answer: the whole question, one of its arguments, or each of its items."""
    yield WHOLE, Observation(exchange.round, fingerprint(tuple(exchange.question)), exchange.answer)

    named = arguments(exchange.question)
    if len(named) > 1:
        for name, value in named.items():
            yield name, Observation(exchange.round, fingerprint(value), exchange.answer)

    items = items_of(exchange.question)
    if answers_each_item(exchange.answer, items):
        for item, answer in zip(items, exchange.answer):
            yield ITEMS, Observation(exchange.round, fingerprint(item), answer)


def estimated_pool_size(observations: list[Observation]) -> float:
    """Estimates the number of different keys from collisions: two uniform draws from N keys are equal once in N.

    Pairs within a round are left out, because a validator may give all miners the same question.
    """

    def pairs(counts: Counter[Any]) -> int:
        return sum(count * (count - 1) for count in counts.values())

    same_key = pairs(Counter(seen.key for seen in observations))
    same_round = pairs(Counter(seen.round for seen in observations))
    same_key_and_round = pairs(Counter((seen.round, seen.key) for seen in observations))
    all_pairs = len(observations) * (len(observations) - 1)

    collisions = same_key - same_key_and_round
    return (all_pairs - same_round) / collisions if collisions else math.inf


def decides_the_answer(observations: list[Observation]) -> bool:
    """Whether a key that comes again in a later round mostly gets the same answer as at first."""
    first_by_key: dict[bytes, Observation] = {}
    agreements = []
    for observation in observations:
        first = first_by_key.setdefault(observation.key, observation)
        if first.round < observation.round:
            agreements.append(is_same(first.answer, observation.answer))

    return sum(agreements) >= thresholds.AGREEMENT * len(agreements)


# ---- The attacker


def remembers(aspect: str) -> Part:
    """An attack that works only on what it has not seen before."""

    def argument(turn: Turn, name: str) -> bytes:
        return fingerprint(arguments(Question(turn.args, turn.keywords)).get(name, (turn.args, turn.keywords)))

    if aspect == ITEMS:
        return remembers_items
    return works_once_per(whole_question if aspect == WHOLE else partial(argument, name=aspect))


def remembers_items(turn: Turn) -> Any:
    items = items_of(Question(turn.args, turn.keywords))
    keys = list(map(fingerprint, items))

    # The honest miner answers all items, but only the new ones are charged as work.
    new_share = sum(key not in turn.memory for key in keys) / len(keys) if len(keys) > 1 else 1
    answer = turn.work(new_share)
    if not answers_each_item(answer, items):
        return answer

    return like(answer, [turn.memory.setdefault(key, item) for key, item in zip(keys, answer)])
