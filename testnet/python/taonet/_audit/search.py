"""Searches for attacks that the catalog lacks.

1. The opening of the `Space`, and then changes of the strongest candidates, are each played once on the screen.
2. For each hole, the simplest and the strongest get more seeds, because the best of many is mostly lucky.
3. Those that still win lose every part that they do not need.
4. They are played on the `Sim`, with seeds that have had no part in choosing them. Only that gives a verdict.

All choices follow from the seed and the budget, and none from the clock or the number of processes.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from .._program import TaonetError
from . import holes, ways
from .contest import Contest, Setting
from .entries import Vocabulary
from .holes import Hole
from .luck import MOST_SEEDS
from .referee import Referee
from .rows import AuditRow
from .run import Crash
from .space import Candidate, Space
from .thresholds import LEAST_SEEDS, LOTTERY_SEEDS

# The share of the budget that the opening may take, and the rounds of changes that share the rest.
OPENING, GENERATIONS = 0.7, 4
# The strongest candidates, whose changes are two thirds of a generation. The others are drawn anew.
PARENTS = 16
# A candidate goes on if one run gives it this share of a margin. So many of each hole do, and so many are shrunk.
HOPEFUL, FINALISTS, WINNERS = 0.7, 6, 2
# The strength of one that makes the scoring raise an exception.
CRASHED = 100.0
FIRST_SEED = MOST_SEEDS + 1

# Calls a method of the `Scout` for each tuple of arguments, and gives the results in their order.
Map = Callable[[str, Sequence[tuple[Any, ...]]], list[Any]]


class Trial(NamedTuple):
    candidate: Candidate
    # Above 1, it seems to win.
    strength: float
    hole: Hole | None
    # Why it could not be played.
    failure: str = ""


@dataclass(frozen=True)
class Scout:
    """The steps that play. They run in any process."""

    space: Space
    vocabulary: Vocabulary
    contest: Contest
    referee: Referee

    def screened(self, one: Candidate, is_finalist: bool) -> Trial:
        entry = self.vocabulary.entry(self.space.attack(one))
        first, more = (LEAST_SEEDS, LOTTERY_SEEDS[0]) if self.contest.luck.is_lottery else (1, LEAST_SEEDS + 1)
        setting = Setting(on_screen=True, first_seed=FIRST_SEED + (first if is_finalist else 0))
        try:
            attackers = [self.contest.attacker(entry, setting, seed) for seed in range(more if is_finalist else first)]
            leads = ways.leads(self.contest.match(entry, setting, attackers))
        except Crash:
            return Trial(one, CRASHED, holes.CRASH)
        except TaonetError as error:
            return Trial(one, 0, None, error.sentence)
        way = next((way for way in leads if leads[way].strength > 1), max(leads, key=lambda way: leads[way].strength))
        hole = entry.holes[0] if way in ways.GAINS else holes.FREEZE if way is ways.freezes_the_scores else holes.HARM
        # The last digits of a sum differ between versions of Python.
        return Trial(one, round(max(lead.strength for lead in leads.values()), 6), hole)

    def shrunk(self, trial: Trial) -> Trial:
        """A simpler form must win clearly, unless it is as strong."""
        for one in self.space.simpler(trial.candidate):
            simpler = self.screened(one, True)
            if simpler.strength >= min(trial.strength, 1 / HOPEFUL):
                return self.shrunk(simpler)
        return trial

    def confirmed(self, forms: Sequence[Candidate]) -> AuditRow | None:
        """The row of the first form that wins, or else of the first. The chain may refuse what the screen allows."""
        rows = []
        for attack in map(self.space.attack, forms):
            with suppress(TaonetError):
                rows.append(replace(self.referee.of_miner(self.vocabulary.entry(attack)), attack=attack))
            if rows and rows[-1].found:
                return rows[-1]
        return rows[0] if rows else None


class Search:
    def __init__(self, space: Space, budget: int, seed: int, each: Map) -> None:
        self._space, self._budget, self._each, self._dice = space, budget, each, random.Random(f"search {seed}")
        self.trials: dict[Candidate, Trial] = {}
        self.finalists, self.confirmations, self.refused = 0, 0, list[str]()

    def rows(self) -> list[AuditRow]:
        __tracebackhide__ = True
        opening = [one for tier in self._space.opening() for one in self._dice.sample(tier, len(tier))]
        self._screen(opening, int(OPENING * self._budget))
        for left in range(GENERATIONS, 0, -1):
            self._screen(self._offspring(), (self._budget - len(self.trials)) // left)
        hopeful = [one for one in self.trials.values() if one.strength > HOPEFUL]
        finalists = self._each("screened", [(one.candidate, True) for one in of_each_hole(hopeful, FINALISTS)])
        winners = of_each_hole([one for one in finalists if one.strength > 1], WINNERS)
        forms: dict[Candidate, Candidate] = {}
        for winner, shrunk in zip(winners, self._each("shrunk", [(one,) for one in winners])):
            forms.setdefault(shrunk.candidate, winner.candidate)
        rows = self._each("confirmed", [(list(dict.fromkeys(pair)),) for pair in forms.items()])
        self.finalists, self.confirmations = len(finalists), len(forms)
        self.refused = [self._space.attack(one).name for one, row in zip(forms, rows) if not row]
        return list(filter(None, rows))

    def _screen(self, candidates: Iterable[Candidate | None], count: int) -> None:
        __tracebackhide__ = True
        new: dict[Candidate, None] = {}
        for one in candidates:
            if len(new) == count:
                break
            if one and one not in self.trials:
                new[one] = None
        self.trials.update(zip(new, self._each("screened", [(one, False) for one in new])))

    def _offspring(self) -> Iterable[Candidate | None]:
        """Candidates of equal strength mostly do the same, so only the simplest is a parent. Winners need no help."""
        short = (one for one in self.trials.values() if 0 < one.strength < 2)
        by_strength = {one.strength: one for one in sorted(short, key=lambda one: -one.candidate.size)}
        parents = [one.candidate for one in of_each_hole(by_strength.values(), PARENTS // 2)]
        parents = sorted(parents, key=lambda one: -self.trials[one].strength)[:PARENTS]
        # A small space may have no more new candidates.
        for _ in range(20 * self._budget):
            if parents and self._dice.random() < 2 / 3:
                yield self._space.valid(self._space.changed(self._dice.choice(parents), self._dice))
            else:
                yield self._space.valid(self._space.at_random(self._dice))

    def note(self) -> str:
        return (
            f"The search has screened {len(self.trials):,} attacks on the scoring alone, given more seeds to "
            f"{self.finalists}, and played {self.confirmations} on the chain."
        )

    def not_tried(self) -> list[str]:
        failures = [one.failure for one in self.trials.values() if one.failure]
        lines = [f"{len(failures)} attacks of the search could not be played; first, {failures[0]}"] if failures else []
        return lines + [
            f"“{name}” has won on the scoring alone, but the chain has refused it." for name in self.refused
        ]


def of_each_hole(trials: Iterable[Trial], count: int) -> list[Trial]:
    """So many for each hole: half of them the simplest, and the others the strongest."""
    by_hole: dict[Hole | None, list[Trial]] = {}
    for one in sorted(trials, key=lambda one: (-one.strength, one.candidate.size)):
        by_hole.setdefault(one.hole, []).append(one)
    chosen: list[Trial] = []
    for strongest in by_hole.values():
        simplest = sorted(strongest, key=lambda one: one.candidate.size)[: count // 2]
        chosen += list(dict.fromkeys([*simplest, *strongest]))[:count]
    return chosen
