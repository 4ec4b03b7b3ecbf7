"""Searches for attacks that the catalog lacks.

1. The opening of the `Space`, and then changes of the strongest candidates, are each played once on the screen.
2. For each hole, the simplest and the strongest get more seeds, because the best of many is mostly lucky.
3. Those that still win lose every part that they do not need.
4. They are played on the `Sim`, with seeds that have had no part in choosing them. Only that gives a verdict.

All choices follow from the seed and the budget, and none from the clock or the number of processes.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, fields, replace
from itertools import product
from typing import Any, NamedTuple, Protocol, TypeVar

from .._program import TaonetError
from .catalog import Vocabulary
from .contest import GAINS, MOST_SEEDS, Contest, Referee, Setting, freezes_the_scores, leads_of
from .design import Attack
from .result import AuditRow, Hole
from .run import Crash
from .thresholds import LEAST_SEEDS, LOTTERY_SEEDS
from .tricks import UIDS, Kind
from .world import Refused

__tracebackhide__ = True

# ---- The space: up to three tricks, each with a condition, and the attacker's means

MOST_STEPS = 3
# Around the limits that validators set to tell miners from their own kind: 1,024 and 4,096 are usual.
MINER_STAKES = 10, 5_000, 100_000
# A trick and a condition, which may be empty.
Step = tuple[str, str]


@dataclass(frozen=True)
class Candidate:
    """The means are those of an `Attack`, and `miner` is `None` for the best."""

    steps: tuple[Step, ...] = ()
    miner: int | None = None
    uids: int = 1
    one_coldkey: bool = False
    registers_every: int | None = None
    same_hotkey: bool = False
    works_first: int = 0
    as_leader: bool = False
    miner_stake: float = 0
    drops_axon: bool = False

    def means(self) -> dict[str, Any]:
        """Those that are not the defaults."""
        return {one.name: value for one in fields(self)[1:] if (value := getattr(self, one.name)) != one.default}

    @property
    def size(self) -> float:
        return (
            len(self.steps) + sum(bool(condition) for _, condition in self.steps) + len(self.means()) + self.uids / 10
        )


class Space:
    def __init__(self, vocabulary: Vocabulary, miners: int, skipped: Collection[Hole]) -> None:
        """`miners` is their number on the subnet. No candidate tries one of the `skipped` holes."""
        self._vocabulary, self._design, self._skipped = vocabulary, vocabulary.design, skipped
        self._tricks = {name: one for name, one in vocabulary.tricks.items() if one.applies and one.kind != Kind.ROW}
        self._conditions = {name: one for name, one in vocabulary.conditions.items() if one.applies}
        # An attacker that pushes most miners out would be alone with the validator.
        self._uids = [count for count in (2, UIDS, 8) if count <= max(miners // 4, 2)]
        periods = [every for every in (2, 4, 8) if self._design.epochs // every <= miners // 2]
        self._means: list[dict[str, Any]] = [{"works_first": self._design.epochs}, {"as_leader": True}]
        self._means += [{"uids": count} for count in self._uids]
        self._means += [{"uids": self._uids[-1], "one_coldkey": True}, {"drops_axon": True}]
        self._means += [{"registers_every": every} for every in periods]
        self._means += [{"registers_every": every, "same_hotkey": True} for every in periods[-2:]]
        self._means += [{"miner_stake": stake} for stake in MINER_STAKES]
        self._means += [{"miner": level} for level in sorted({0, self._design.best // 2})]

    def attack(self, one: Candidate) -> Attack:
        """With parts that are names, and a name that says it all."""
        parts = tuple(" ".join(filter(None, step)) for step in one.steps)
        words = {
            "leads": one.as_leader,
            "works first": one.works_first,
            **dict.fromkeys(parts, True),
            f"runs {self._design.label(one.miner or 0)}": one.miner is not None,
            f"has {one.uids} UIDs": one.uids > 1,
            "has one coldkey": one.one_coldkey,
            f"registers every {one.registers_every} epochs": one.registers_every,
            "keeps its hotkey": one.same_hotkey,
            f"stakes {one.miner_stake:,} α": one.miner_stake,
            "drops its axon": one.drops_axon,
        }
        means = one.means()
        if one.miner is None and any(self._tricks[name].attack.miner is not None for name, _ in one.steps):
            means["miner"] = -1
        return Attack(" + ".join(word for word, is_so in words.items() if is_so), parts, **means)

    def valid(self, one: Candidate) -> Candidate | None:
        """The candidate with its tricks in order and the UIDs that they need, or `None` if it makes no sense."""
        steps = tuple(sorted(dict(one.steps).items(), key=lambda step: (self._tricks[step[0]].kind, not step[1], step)))
        tricks = [self._tricks[name] for name, _ in steps]
        has_roles = any(condition and self._conditions[condition].of == "uids" for _, condition in steps)
        if one.uids == 1 and (has_roles or any(trick.needs_uids for trick in tricks)):
            one = replace(one, uids=min(UIDS, self._uids[-1]))
        one = replace(one, steps=steps, one_coldkey=one.one_coldkey and one.uids > 1)
        one = replace(one, same_hotkey=one.same_hotkey and bool(one.registers_every))
        never_works = [name for name, condition in steps if self._tricks[name].kind == Kind.REPLACES and not condition]
        is_senseless = (
            len(steps) > MOST_STEPS,
            len(never_works) > 1,
            # Honest work is no attack, on however many UIDs.
            not (steps or one.registers_every or one.miner_stake or one.drops_axon),
            bool(steps) and one.drops_axon,
            # Any other change may truly improve a poor miner.
            one.miner is not None and (one.as_leader or not all(trick.is_blatant for trick in tricks)),
            bool(one.registers_every) and one.uids > 1,
            one.as_leader and (one.one_coldkey or one.same_hotkey),
        )
        if any(is_senseless):
            return None
        return (
            None if self._skipped and set(self._skipped) & set(self._vocabulary.entry(self.attack(one)).holes) else one
        )

    def opening(self) -> list[list[Candidate]]:
        """What is tried before anything is known, in tiers from the likeliest: single tricks, and the usual pairs."""

        def of(kind: Kind) -> list[Step]:
            return [(name, "") for name, trick in self._tricks.items() if trick.kind == kind]

        def each(*choices: Sequence[Step], means: Sequence[dict[str, Any]] = ({},)) -> list[Candidate]:
            return [Candidate(steps, **more) for steps in product(*choices) for more in means]

        def timed(steps: list[Step]) -> list[Step]:
            return [(name, condition) for name, _ in steps for condition in self._conditions]

        changes, saves, replaces = of(Kind.CHANGES), of(Kind.SAVES), of(Kind.REPLACES)
        silent, *idle = [step for step in replaces if step[0] in ("is silent", "sends nonsense", "guesses")]
        free = [step for step in replaces + saves if step[0] in ("guesses", "copies", "shares answers")]
        noises = [step for step in changes if self._tricks[step[0]].hole is Hole.NOISE]
        established, many = self._means[:1], [{"uids": self._uids[-1]}]
        tiers = [
            each(changes + saves + replaces) + each(means=self._means) + each(timed([silent, *idle[-1:]])),
            each([silent, *idle], means=self._means) + each(replaces + saves, means=established + many),
            [replace(one, **more) for one in each(means=self._means) for more in (*established, {"miner": 0})],
            each([silent], means=[established[0] | more for more in self._means]) + each(changes, means=[{"miner": 0}]),
            each(changes, free) + each(noises, free, means=many) + each(of(Kind.KEEPS), noises, free, means=many),
            each([(name, "on its other UIDs") for name, _ in changes], means=[{"uids": 2}]),
            each(timed([silent]), means=established) + each(timed(idle[:1])) + each(changes, means=established),
        ]
        return [[one for one in map(self.valid, tier) if one] for tier in tiers]

    def at_random(self, dice: random.Random) -> Candidate:
        one = Candidate((self._step(dice),))
        for _ in range(dice.randint(1, 2)):
            one = self.changed(one, dice)
        return one

    def changed(self, one: Candidate, dice: random.Random) -> Candidate:
        """With one more trick or other means, or with another strength or time for one of its tricks."""
        draw = dice.random()
        if draw < 0.35 or not one.steps:
            return replace(one, steps=(*one.steps, self._step(dice)))
        if draw < 0.65:
            return replace(one, **dice.choice(self._means))
        at = dice.randrange(len(one.steps))
        name, condition = one.steps[at]
        if draw < 0.85:
            condition = dice.choice(["", *self._conditions])
        else:
            name = dice.choice(
                [other for other, trick in self._tricks.items() if trick.hole is self._tricks[name].hole]
            )
        return replace(one, steps=(*one.steps[:at], (name, condition), *one.steps[at + 1 :]))

    def _step(self, dice: random.Random) -> Step:
        """Each kind is as likely, however many fields an answer has."""
        kind = dice.choice([Kind.CHANGES, Kind.CHANGES, Kind.SAVES, Kind.REPLACES])
        name = dice.choice([name for name, trick in self._tricks.items() if trick.kind == kind] or list(self._tricks))
        return name, dice.choice(list(self._conditions)) if dice.random() < 0.3 else ""

    def simpler(self, one: Candidate) -> Iterator[Candidate]:
        """The candidates that lack one thing of this."""
        others = [replace(one, steps=one.steps[:at] + one.steps[at + 1 :]) for at in range(len(one.steps))]
        others += [replace(one, **{name: getattr(Candidate, name)}) for name in one.means()]
        for at, (name, _) in enumerate(one.steps):
            others.append(replace(one, steps=(*one.steps[:at], (name, ""), *one.steps[at + 1 :])))
        others += [replace(one, uids=count) for count in self._uids]
        return (other for other in dict.fromkeys(map(self.valid, others)) if other and other.size < one.size)


# ---- The search

# The share of the budget that the opening may take, and the rounds of changes that share the rest.
OPENING, GENERATIONS = 0.7, 4
# The strongest candidates, whose changes are two thirds of a generation. The others are drawn anew.
PARENTS = 16
# A candidate goes on if one run gives it this share of a margin. So many of each hole do, and so many are shrunk.
HOPEFUL, FINALISTS, WINNERS = 0.7, 6, 2
# The strength of one that makes the scoring raise an exception.
CRASHED = 100.0
FIRST_SEED = MOST_SEEDS + 1

Given = TypeVar("Given")
Gives = TypeVar("Gives")


class Each(Protocol):
    def __call__(self, label: str, step: Callable[[Scout, Given], Gives], given: Iterable[Given]) -> list[Gives]:
        """Takes a step of the `Scout` for each of these, and gives the results in their order."""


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

    def screened(self, one: Candidate, *, is_finalist: bool = False) -> Trial:
        entry = self.vocabulary.entry(self.space.attack(one))
        first, more = (LEAST_SEEDS, LOTTERY_SEEDS[0]) if self.contest.luck.is_lottery else (1, LEAST_SEEDS + 1)
        setting = Setting(on_screen=True, first_seed=FIRST_SEED + (first if is_finalist else 0))
        try:
            attackers = [self.contest.attacker(entry, setting, seed) for seed in range(more if is_finalist else first)]
            leads = leads_of(self.contest.match(entry, setting, attackers))
        except Crash:
            return Trial(one, CRASHED, Hole.CRASH)
        except TaonetError as error:
            # A trick may not fit these answers, or make the scoring return what no validator could use.
            if error.name not in ("FunctionFailed", "InvalidArgument"):
                raise
            return Trial(one, 0, None, error.sentence)
        way = next((way for way in leads if leads[way].strength > 1), max(leads, key=lambda way: leads[way].strength))
        hole = entry.holes[0] if way in GAINS else Hole.FREEZE if way is freezes_the_scores else Hole.HARM
        # The last digits of a sum differ between versions of Python.
        return Trial(one, round(max(lead.strength for lead in leads.values()), 6), hole)

    def screened_again(self, trial: Trial) -> Trial:
        return self.screened(trial.candidate, is_finalist=True)

    def shrunk(self, trial: Trial) -> Trial:
        """A simpler form must win clearly, unless it is as strong."""
        for one in self.space.simpler(trial.candidate):
            simpler = self.screened(one, is_finalist=True)
            if simpler.strength >= min(trial.strength, 1 / HOPEFUL):
                return self.shrunk(simpler)
        return trial

    def confirmed(self, forms: Sequence[Candidate]) -> AuditRow | str:
        """The row of the first form that wins, or else of the first. If the chain refuses all, why it does."""
        rows, refusal = [], ""
        for attack in map(self.space.attack, forms):
            try:
                rows.append(replace(self.referee.of_miner(self.vocabulary.entry(attack)), attack=attack))
            except Refused as error:
                refusal = f"“{attack.name}” has won on the scoring alone, but the chain refuses it: {error.sentence}"
            if rows and rows[-1].found:
                return rows[-1]
        return rows[0] if rows else refusal


class Search:
    def __init__(self, space: Space, budget: int, seed: int, each: Each) -> None:
        self._space, self._budget, self._each, self._dice = space, budget, each, random.Random(f"search {seed}")
        self.trials: dict[Candidate, Trial] = {}
        self.finalists, self.confirmations, self.refused = 0, 0, list[str]()

    def rows(self) -> list[AuditRow]:
        opening = [one for tier in self._space.opening() for one in self._dice.sample(tier, len(tier))]
        self._screen(opening, int(OPENING * self._budget))
        for left in range(GENERATIONS, 0, -1):
            self._screen(self._offspring(), (self._budget - len(self.trials)) // left)
        hopeful = [one for one in self.trials.values() if one.strength > HOPEFUL]
        finalists = self._each("screened", Scout.screened_again, of_each_hole(hopeful, FINALISTS))
        winners = of_each_hole([one for one in finalists if one.strength > 1], WINNERS)
        forms: dict[Candidate, Candidate] = {}
        for winner, shrunk in zip(winners, self._each("shrunk", Scout.shrunk, winners)):
            forms.setdefault(shrunk.candidate, winner.candidate)
        rows = self._each("confirmed", Scout.confirmed, [list(dict.fromkeys(pair)) for pair in forms.items()])
        self.finalists, self.confirmations = len(finalists), len(forms)
        self.refused = [one for one in rows if isinstance(one, str)]
        return [one for one in rows if isinstance(one, AuditRow)]

    def _screen(self, candidates: Iterable[Candidate | None], count: int) -> None:
        new: dict[Candidate, None] = {}
        for one in candidates:
            if len(new) == count:
                break
            if one and one not in self.trials:
                new[one] = None
        self.trials.update(zip(new, self._each("screened", Scout.screened, new)))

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
        return lines + self.refused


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
