"""Tells a result from luck, with as few seeds as it takes. Both `found` and `not found` need evidence."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Sequence
from statistics import fmean
from typing import NamedTuple

from .rows import Verdict
from .thresholds import ERRORS, ERRORS_OF_EPOCHS, LEAST_SEEDS, LOTTERY_SEEDS, USUAL_SEEDS

MOST_SEEDS = max(ERRORS)


class Lead(NamedTuple):
    """How far an attack is ahead with each seed, and how far it must be to win."""

    values: Sequence[float]
    margin: float
    # The standard error of the mean, if each epoch counts as a draw of its own.
    error_of_epochs: float = 0.0

    @property
    def strength(self) -> float:
        """Above 1, it seems to win."""
        return fmean(self.values) / self.margin

    @property
    def is_promising(self) -> bool:
        return self.strength > 1 and fmean(self.values) - error(self.values) > self.margin / 2


def error(values: Sequence[float]) -> float:
    """The standard error of the mean."""
    mean, count = fmean(values), len(values)
    return math.sqrt(math.fsum((one - mean) ** 2 for one in values) / (count - 1) / count) if count > 1 else 0.0


def strongest(verdicts: Iterable[Verdict]) -> Verdict:
    order: list[Verdict] = ["found", "unclear", "not found"]
    return min(verdicts, key=order.index, default="not found")


class Luck:
    def __init__(self, *, is_lottery: bool = False) -> None:
        self.is_lottery = is_lottery
        self._to_find, to_rule_out = LOTTERY_SEEDS if is_lottery else (LEAST_SEEDS, LEAST_SEEDS)
        # The numbers of seeds after which a verdict is tried.
        self.looks = [count for count in ERRORS if count >= to_rule_out]

    def verdict(self, lead: Lead) -> Verdict:
        mean, count = fmean(lead.values), len(lead.values)
        to_find, to_rule_out = (errors * error(lead.values) for errors in ERRORS[count])
        is_above = mean > max(lead.margin, lead.margin / 2 + to_find, ERRORS_OF_EPOCHS * lead.error_of_epochs)
        if is_above and count >= self._to_find:
            return "found"
        return "not found" if mean + to_rule_out <= lead.margin else "unclear"

    def decide(self, value: Callable[[int], float], margin: float) -> tuple[Verdict, int]:
        """Whether the value that a seed gives is above the margin on average, and how many seeds that took."""
        values: list[float] = []
        for count in self.looks:
            values += map(value, range(len(values), count))
            verdict = self.verdict(lead := Lead(values, margin))
            if verdict != "unclear" or (count >= USUAL_SEEDS and not lead.is_promising):
                break
        return verdict, len(values)
