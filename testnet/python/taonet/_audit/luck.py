"""Tells a result from luck, with as few seeds as it takes."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from statistics import fmean, stdev

from .rows import Verdict

# By the number of seeds: the value of Student's t that luck exceeds about twice in a thousand tries.
CRITICAL = {3: 15.0, 4: 8.0, 5: 6.0, 6: 5.0, 7: 4.5, 8: 4.2, 9: 4.0} | dict.fromkeys(range(10, 17), 3.8)
MOST_SEEDS = max(CRITICAL)


def error(values: Sequence[float]) -> float:
    """The standard error of the mean."""
    return stdev(values) / math.sqrt(len(values)) if len(values) > 1 else 0.0


def decide(advantage: Callable[[int], Sequence[float]], margin: float) -> tuple[Verdict, int]:
    """Whether an advantage is above the margin, and how many seeds that took. A seed gives one value per epoch."""
    means: list[float] = []
    epochs: list[float] = []
    for count in range(1, MOST_SEEDS + 1):
        values = advantage(count - 1)
        means.append(fmean(values))
        epochs += values
        mean = fmean(means)
        if count > 1 and mean + error(means) <= margin:
            return "not found", count
        # Where few epochs pay, seeds can agree by chance. So the epochs must agree too.
        if count in CRITICAL and mean > max(margin, CRITICAL[count] * error(means), 3 * error(epochs)):
            return "found", count
        if count > 3 and mean <= margin:
            return "not found", count
    return "unclear", MOST_SEEDS
