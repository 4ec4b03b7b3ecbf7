"""The incentive mechanism, with no chain code. The validator, the Sim and the audit all run this code.

Replace `challenge` and `score`. Here, miners predict the next number of some series.
"""

import random
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Any, Protocol

# The part of a miner's average that one round replaces.
ALPHA = 0.3


class Reply(Protocol):
    """An answer and its time. After a failure, `answer` is `None`, and may have come at once."""

    answer: object
    seconds: float
    timed_out: bool


class Miner(Protocol):
    """A neuron that has published an address."""

    uid: int
    hotkey: str
    coldkey: str
    registered_at: int
    # The UID of the subnet's owner, if it has one. Weight for this UID is burned.
    owner_uid: int | None

    def ask(self, question: Any) -> object:
        """The miner's answer, which can be any JSON value, or `None` if the request fails."""

    def ask_within(self, seconds: float, question: Any) -> Reply:
        """Like `ask`, but with a time limit of its own. Use it to reward fast answers."""


def challenge(random_bits: Callable[[int], int]) -> tuple[list[list[int]], list[int]]:
    """Series of the degrees 1 to 4 in any order, and the next number of each. A guess is practically never right."""
    question, truths = [], []
    for degree in sorted(range(1, 5), key=lambda _: random_bits(32)):
        series: Iterable[int] = [1 + random_bits(40)] * (6 - degree)
        for _ in range(degree):
            series = accumulate(series, initial=random_bits(40))
        *known, truth = series
        question.append(known)
        truths.append(truth)
    return question, truths


def score(answer: object, truths: list[int]) -> float:
    """The share of right predictions. It must not raise, whatever the answer is."""
    if not isinstance(answer, list):
        return 0
    return [said == truth for said, truth in zip(answer, truths)].count(True) / len(truths)


@dataclass
class Scoring:
    """What one validator knows about the miners."""

    # By hotkey, because a UID passes to a newcomer. Each starts at 0, so registering again gains nothing.
    averages: dict[str, float] = field(default_factory=dict)
    # The program passes randomness that miners cannot predict, and a `map` that asks them at the same time.
    random_bits: Callable[[int], int] = random.getrandbits
    each: Callable[..., Iterable[float]] = map

    def __call__(self, miners: Sequence[Miner]) -> dict[int, float]:
        """Runs one round per epoch. A missing answer scores 0, so an idle miner's average decays."""
        self.averages = {
            miner.hotkey: (1 - ALPHA) * self.averages.get(miner.hotkey, 0) + ALPHA * result
            for miner, result in zip(miners, self.each(self.examine, miners))
        }
        return self.weights(miners)

    def examine(self, miner: Miner) -> float:
        """Each miner gets its own question, so copying another miner's answer gains nothing."""
        question, truths = challenge(self.random_bits)
        return score(miner.ask(question), truths)

    def weights(self, miners: Sequence[Miner]) -> dict[int, float]:
        """The weights by UID. Squaring makes one good miner earn more than two that are half as good."""
        weights = {miner.uid: round(self.averages.get(miner.hotkey, 0) ** 2, 6) for miner in miners}
        # The SDK does not send weights that are all zero, so older ones would go on paying. Burn the emission instead.
        if miners and not any(weights.values()) and (owner := miners[0].owner_uid) is not None:
            return {owner: 1}
        return weights
