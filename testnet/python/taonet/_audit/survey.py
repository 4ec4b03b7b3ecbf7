"""What honest miners were asked in one run, and what they answered. Attacks learn the shapes from it."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Callable
from statistics import fmean
from typing import Any, NamedTuple

from .attack import Turn
from .shapes import attempted, is_number, is_same, leaves
from .thresholds import MOST_CATEGORIES, MOST_FIELDS, MOST_QUESTIONS, SAMPLES, SHARED_QUESTIONS

# The number that a commitment has among the questions of a round.
COMMITMENT = -1


class Question(NamedTuple):
    args: tuple[Any, ...]
    keywords: dict[str, Any]

    def is_bare(self) -> bool:
        """Whether it holds no task, as in `ask()` or `ask("model")`."""
        given = (*self.args, *self.keywords.values())
        return all(one is None or isinstance(one, str) and one.isidentifier() for one in given)

    def leaves(self) -> list[tuple[str, Any]]:
        return leaves({**{f"argument {at}": one for at, one in enumerate(self.args, 1)}, **self.keywords})


class Exchange(NamedTuple):
    round: int
    miner: str
    level: int
    number: int
    question: Question
    answer: Any


class Survey:
    def __init__(self, exchanges: list[Exchange], miner_epochs: int) -> None:
        """`miner_epochs` is the number of the miners times that of the epochs."""
        self.answers_per_epoch = len(exchanges) / miner_epochs
        # Whether the honest miners use random numbers.
        self.miners_draw = True
        # The share of the miners that are asked in an epoch.
        self.share_asked = len({(one.round, one.miner) for one in exchanges}) / miner_epochs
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
        # Whether an epoch needs any new work.
        self.has_fresh_work = self.standing != set(self._by_number)
        answered = [one for one in exchanges if one.answer is not None]
        self.samples = random.Random(0).sample(answered, min(len(answered), SAMPLES))

    def answers(self, level: int, turn: Turn) -> list[Any]:
        """What miners of this level have answered in the place of this question."""
        return self._answers.get((level, COMMITMENT if turn.is_commitment else turn.number), [None])

    def is_changed_by(self, change: Callable[[Any], Any]) -> bool:
        return any(not is_same(attempted(change, one.answer), one.answer) for one in self.samples)

    def categories(self, *, of_questions: bool) -> dict[str, list[Any]]:
        """The fields that hold one of a few texts or flags, such as the kind of a task, with their values."""
        values: dict[str, dict[Any, None]] = {}
        for one in self.samples:
            for field, leaf in one.question.leaves() if of_questions else leaves(one.answer):
                if type(leaf) in (str, bool):
                    values.setdefault(field, {})[leaf] = None
        return {field: sorted(all_, key=repr) for field, all_ in values.items() if 1 < len(all_) <= MOST_CATEGORIES}

    def distinct_questions(self) -> list[int]:
        """The numbers of the first questions of a round, of the last, and of each whose answer has a new form."""
        forms: dict[str, int] = {}
        for number in range(self.questions):
            answer = self._by_number[number][0].answer
            forms.setdefault(repr(sorted({(field, type(leaf).__name__) for field, leaf in leaves(answer)})), number)
        numbers = range(self.questions)
        return sorted({*numbers[:MOST_QUESTIONS], *numbers[-1:], *list(forms.values())[:MOST_FIELDS]})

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
    return {number for number, all_ in hits.items() if all_ and fmean(all_) > SHARED_QUESTIONS}


def is_standing(exchanges: list[Exchange]) -> bool:
    first: dict[str, Any] = {}
    return all(
        one.question.is_bare() and is_same(first.setdefault(one.miner, one.answer), one.answer) for one in exchanges
    )
