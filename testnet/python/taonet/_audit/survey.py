"""What honest miners were asked in one run, and what they answered. Attacks learn the shapes from it."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Callable
from statistics import fmean
from typing import Any, NamedTuple

from .attack import Turn
from .shapes import is_number, is_same, leaves

# The number that a commitment has among the questions of a round.
COMMITMENT = -1


class Question(NamedTuple):
    args: tuple[Any, ...]
    keywords: dict[str, Any]

    def is_bare(self) -> bool:
        """Whether it holds no task, as in `ask()` or `ask("model")`."""
        given = (*self.args, *self.keywords.values())
        return all(one is None or isinstance(one, str) and one.isidentifier() for one in given)


class Exchange(NamedTuple):
    round: int
    miner: str
    level: int
    number: int
    question: Question
    answer: Any


class Survey:
    def __init__(self, exchanges: list[Exchange], answers_per_epoch: float) -> None:
        self.answers_per_epoch = answers_per_epoch
        self._by_number: dict[int, list[Exchange]] = {}
        self._answers: dict[tuple[int, int], list[Any]] = {}
        for one in exchanges:
            self._by_number.setdefault(one.number, []).append(one)
            if one.answer is not None:
                self._answers.setdefault((one.level, one.number), []).append(one.answer)
        # The most questions that a miner gets in one round.
        self.questions = max(self._by_number, default=COMMITMENT) + 1
        self.has_commitments = COMMITMENT in self._by_number
        # The numbers of the questions that other miners get too.
        self.shared = shared(exchanges)
        # The numbers of the questions that only fetch what a miner has made once, such as a model.
        self.standing = {number for number, all_ in self._by_number.items() if is_standing(all_)}
        # Whether a miner has nothing more to do after its commitment.
        self.is_submitted = self.has_commitments and self.standing == set(self._by_number)
        answered = [one for one in exchanges if one.answer is not None]
        self.samples = random.Random(0).sample(answered, min(len(answered), 40))

    def answers(self, level: int, turn: Turn) -> list[Any]:
        """What miners of this level have answered in the place of this question."""
        return self._answers.get((level, COMMITMENT if turn.is_commitment else turn.number), [None])

    def is_changed_by(self, change: Callable[[Any], Any]) -> bool:
        return any(not is_same(change(one.answer), one.answer) for one in self.samples)

    def fields(self, has: Callable[[Any], bool] = is_number) -> list[str]:
        """The fields that have such leaves in several answers, the most common first."""
        named = ({field: 1 for field, leaf in leaves(one.answer) if has(leaf)} for one in self.samples)
        counts = Counter(field for fields in named for field in fields)
        return [field for field, count in counts.most_common() if count > 1]


def shared(exchanges: list[Exchange]) -> set[int]:
    rounds: dict[int, dict[str, list[Exchange]]] = {}
    for one in exchanges:
        rounds.setdefault(one.round, {}).setdefault(one.miner, []).append(one)
    hits: dict[int, list[bool]] = {COMMITMENT: []}
    for by_miner in rounds.values():
        miners = list(by_miner.values())[:6]
        for own, other in zip(miners, miners[1:]):
            for one in own:
                hits.setdefault(one.number, []).append(any(is_same(one.question, two.question) for two in other))
    return {number for number, all_ in hits.items() if all_ and fmean(all_) > 0.7}


def is_standing(exchanges: list[Exchange]) -> bool:
    first: dict[str, Any] = {}
    return all(
        one.question.is_bare() and is_same(first.setdefault(one.miner, one.answer), one.answer) for one in exchanges
    )
