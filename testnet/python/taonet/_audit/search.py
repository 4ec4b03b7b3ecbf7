"""Searches for attacks that the catalog lacks, by a small evolutionary search over combinations of tricks.

1. Screening. A fixed opening list, and then mutations of the strongest candidates, are played off-chain. Each gets one
   seed, or three in a high-variance design.
2. For each flaw, the simplest and the strongest get new seeds, because the best of many owes much to chance.
3. Those that still win are shrunk: they lose every part that they do not need.
4. They go through the sequential test, with seeds that had no part in choosing them. Only that gives a verdict.

All choices follow from the seed and the budget, and none from the clock or the number of processes.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, fields, replace
from itertools import product
from typing import Any, NamedTuple, Protocol, TypeVar

from .._error_names import ErrorName
from .._program import TaonetError
from .batching import Refused
from .catalog import Vocabulary
from .contest import GAINS, MAX_SEEDS, Contest, Setting, effects_of, freezes_the_scores
from .design import Attack
from .referee import Referee
from .result import AuditRow, Flaw
from .run import Crash
from .thresholds import HIGH_VARIANCE_SEEDS_TO_FIND, MIN_SEEDS
from .tricks import UIDS, Kind

__tracebackhide__ = True

# ---- The space: up to three tricks, each with a condition, and the attacker's resources

MOST_STEPS = 3
# Around the limits that validators set to tell miners from their own kind: 1,024 and 4,096 are usual.
MINER_STAKES = 10, 5_000, 100_000

# The names of a trick and of its condition, which may be empty.
Step = tuple[str, str]


@dataclass(frozen=True)
class Candidate:
    """An attack as a hashable value. The fields after `steps` are those of `Attack`; `miner` is `None` for the best."""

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

    def resources(self) -> dict[str, Any]:
        """The fields after `steps` that differ from their defaults."""
        return {one.name: value for one in fields(self)[1:] if (value := getattr(self, one.name)) != one.default}

    @property
    def size(self) -> float:
        """How complex it is. The search prefers smaller candidates."""
        conditions = sum(bool(condition) for _, condition in self.steps)
        return len(self.steps) + conditions + len(self.resources()) + self.uids / 10


class Space:
    """The candidates that make sense for a design, and the ways to get from one to another."""

    def __init__(self, vocabulary: Vocabulary, miners: int, skipped: Collection[Flaw]) -> None:
        """`miners` is their number on the subnet. No candidate aims at one of the `skipped` flaws."""
        self._vocabulary = vocabulary
        self._design = vocabulary.design
        self._skipped = skipped
        self._tricks = {name: one for name, one in vocabulary.tricks.items() if one.applies and one.kind != Kind.ROW}
        self._conditions = {name: one for name, one in vocabulary.conditions.items() if one.applies}

        # An attacker that pushes most miners out would be alone with the validator.
        self._uids = [count for count in (2, UIDS, 8) if count <= max(miners // 4, 2)]
        periods = [every for every in (2, 4, 8) if self._design.epochs // every <= miners // 2]

        # Each item is one change of a candidate's fields. `opening` relies on `works_first` being the first.
        self._resources: list[dict[str, Any]] = [{"works_first": self._design.epochs}, {"as_leader": True}]
        self._resources += [{"uids": count} for count in self._uids]
        self._resources += [{"uids": self._uids[-1], "one_coldkey": True}, {"drops_axon": True}]
        self._resources += [{"registers_every": every} for every in periods]
        self._resources += [{"registers_every": every, "same_hotkey": True} for every in periods[-2:]]
        self._resources += [{"miner_stake": stake} for stake in MINER_STAKES]
        self._resources += [{"miner": level} for level in sorted({0, self._design.best // 2})]

    def attack(self, candidate: Candidate) -> Attack:
        """The attack of a candidate. Its parts are names, so that its `repr` is valid code."""
        parts = tuple(" ".join(filter(None, step)) for step in candidate.steps)
        words = {
            "leads": candidate.as_leader,
            "works first": candidate.works_first,
            **dict.fromkeys(parts, True),
            f"runs {self._design.label(candidate.miner or 0)}": candidate.miner is not None,
            f"has {candidate.uids} UIDs": candidate.uids > 1,
            "has one coldkey": candidate.one_coldkey,
            f"registers every {candidate.registers_every} epochs": candidate.registers_every,
            "keeps its hotkey": candidate.same_hotkey,
            f"stakes {candidate.miner_stake:,} α": candidate.miner_stake,
            "drops its axon": candidate.drops_axon,
        }

        resources = candidate.resources()

        # Some tricks bring a worse miner with them, which must not replace the candidate's choice.
        if candidate.miner is None and any(self._tricks[name].attack.miner is not None for name, _ in candidate.steps):
            resources["miner"] = -1

        return Attack(" + ".join(word for word, is_so in words.items() if is_so), parts, **resources)

    def valid(self, candidate: Candidate) -> Candidate | None:
        """The candidate with its tricks in order and the UIDs that they need, or `None` if it makes no sense."""
        steps = tuple(
            sorted(dict(candidate.steps).items(), key=lambda step: (self._tricks[step[0]].kind, not step[1], step))
        )
        tricks = [self._tricks[name] for name, _ in steps]
        has_roles = any(condition and self._conditions[condition].of == "uids" for _, condition in steps)
        if candidate.uids == 1 and (has_roles or any(trick.needs_uids for trick in tricks)):
            candidate = replace(candidate, uids=min(UIDS, self._uids[-1]))
        candidate = replace(candidate, steps=steps, one_coldkey=candidate.one_coldkey and candidate.uids > 1)
        candidate = replace(candidate, same_hotkey=candidate.same_hotkey and bool(candidate.registers_every))

        never_works = [name for name, condition in steps if self._tricks[name].kind == Kind.REPLACES and not condition]
        is_senseless = (
            len(steps) > MOST_STEPS,
            len(never_works) > 1,
            # Honest work is no attack, on however many UIDs.
            not (steps or candidate.registers_every or candidate.miner_stake or candidate.drops_axon),
            bool(steps) and candidate.drops_axon,
            # Any other change may truly improve a poor miner.
            candidate.miner is not None and (candidate.as_leader or not all(trick.is_blatant for trick in tricks)),
            bool(candidate.registers_every) and candidate.uids > 1,
            candidate.as_leader and (candidate.one_coldkey or candidate.same_hotkey),
        )
        if any(is_senseless):
            return None

        if self._skipped and set(self._skipped) & set(self._vocabulary.entry(self.attack(candidate)).flaws):
            return None
        return candidate

    def opening(self) -> list[list[Candidate]]:
        """What is tried before anything is known, in tiers from the likeliest: single tricks, and the usual pairs."""

        def of(kind: Kind) -> list[Step]:
            return [(name, "") for name, trick in self._tricks.items() if trick.kind == kind]

        def each(*choices: Sequence[Step], using: Sequence[dict[str, Any]] = ({},)) -> list[Candidate]:
            """Every combination of one step from each list, with each of these resources."""
            return [Candidate(steps, **resources) for steps in product(*choices) for resources in using]

        def timed(steps: list[Step]) -> list[Step]:
            """Each of these tricks under each condition."""
            return [(name, condition) for name, _ in steps for condition in self._conditions]

        changes = of(Kind.CHANGES)
        saves = of(Kind.SAVES)
        replaces = of(Kind.REPLACES)
        silent, *idle = [step for step in replaces if step[0] in ("is silent", "sends nonsense", "guesses")]
        free = [step for step in replaces + saves if step[0] in ("guesses", "copies", "shares answers")]
        noises = [step for step in changes if self._tricks[step[0]].flaw is Flaw.NOISE]

        all_resources = self._resources
        established = all_resources[:1]
        many = [{"uids": self._uids[-1]}]

        tiers = [
            # Each trick alone, each resource alone, and not working under each condition.
            each(changes + saves + replaces) + each(using=all_resources) + each(timed([silent, *idle[-1:]])),
            # Little or no work, with one resource.
            each([silent, *idle], using=all_resources) + each(replaces + saves, using=established + many),
            # Each resource together with a score from before, or with the worst miner.
            [replace(one, **more) for one in each(using=all_resources) for more in (*established, {"miner": 0})],
            # Silence after working first, with each resource, and forgeries of the worst miner's answers.
            each([silent], using=[established[0] | more for more in all_resources])
            + each(changes, using=[{"miner": 0}]),
            # Answers that cost nothing, in disguise.
            each(changes, free) + each(noises, free, using=many) + each(of(Kind.KEEPS), noises, free, using=many),
            # One honest UID beside one that forges.
            each([(name, "on its other UIDs") for name, _ in changes], using=[{"uids": 2}]),
            # Further tricks under each condition, or after working first.
            each(timed([silent]), using=established) + each(timed(idle[:1])) + each(changes, using=established),
        ]
        return [[candidate for candidate in map(self.valid, tier) if candidate] for tier in tiers]

    def at_random(self, rng: random.Random) -> Candidate:
        candidate = Candidate((self._step(rng),))
        for _ in range(rng.randint(1, 2)):
            candidate = self.mutated(candidate, rng)
        return candidate

    def mutated(self, candidate: Candidate, rng: random.Random) -> Candidate:
        """Adds a trick (35 %), changes a resource (30 %), a condition (20 %), or a trick for a similar one (15 %)."""
        draw = rng.random()
        if draw < 0.35 or not candidate.steps:
            return replace(candidate, steps=(*candidate.steps, self._step(rng)))
        if draw < 0.65:
            return replace(candidate, **rng.choice(self._resources))

        at = rng.randrange(len(candidate.steps))
        name, condition = candidate.steps[at]
        if draw < 0.85:
            condition = rng.choice(["", *self._conditions])
        else:
            name = rng.choice([other for other, trick in self._tricks.items() if trick.flaw is self._tricks[name].flaw])
        return replace(candidate, steps=(*candidate.steps[:at], (name, condition), *candidate.steps[at + 1 :]))

    def _step(self, rng: random.Random) -> Step:
        """A random step. It draws the kind first, so that answers with many fields do not crowd out other tricks."""
        kind = rng.choice([Kind.CHANGES, Kind.CHANGES, Kind.SAVES, Kind.REPLACES])
        name = rng.choice([name for name, trick in self._tricks.items() if trick.kind == kind] or list(self._tricks))
        return name, rng.choice(list(self._conditions)) if rng.random() < 0.3 else ""

    def simpler(self, candidate: Candidate) -> Iterator[Candidate]:
        """The valid candidates that are one step simpler: without a trick, a resource or a condition, or fewer UIDs."""
        others = [
            replace(candidate, steps=candidate.steps[:at] + candidate.steps[at + 1 :])
            for at in range(len(candidate.steps))
        ]
        others += [replace(candidate, **{name: getattr(Candidate, name)}) for name in candidate.resources()]
        for at, (name, _) in enumerate(candidate.steps):
            others.append(replace(candidate, steps=(*candidate.steps[:at], (name, ""), *candidate.steps[at + 1 :])))
        others += [replace(candidate, uids=count) for count in self._uids]
        return (other for other in dict.fromkeys(map(self.valid, others)) if other and other.size < candidate.size)


# ---- The search

# The share of the budget that the opening may take, and the generations of mutations that share the rest.
OPENING = 0.7
GENERATIONS = 4
# The strongest candidates, whose mutations are two thirds of a generation. The others are drawn at random.
PARENTS = 16
# A candidate goes on if screening gives it this strength.
HOPEFUL = 0.7
# For each flaw, so many candidates get new seeds, and so many of those are shrunk and tested.
FINALISTS = 6
WINNERS = 2
# The strength of a candidate that makes the scoring function raise an exception.
CRASHED = 100.0
# The search's seeds come after those of the test and of the survey.
FIRST_SEED = MAX_SEEDS + 1

Given = TypeVar("Given")
Gives = TypeVar("Gives")


class Each(Protocol):
    def __call__(self, label: str, step: Callable[[Evaluator, Given], Gives], given: Iterable[Given]) -> list[Gives]:
        """Takes a step of the `Evaluator` for each of these, and gives the results in their order."""


class Trial(NamedTuple):
    """The result of screening a candidate."""

    candidate: Candidate

    # Its largest mean effect, as a multiple of that effect's margin. Above 1, it seems to win.
    strength: float
    flaw: Flaw | None

    # Why it could not be played.
    failure: str = ""


@dataclass(frozen=True)
class Evaluator:
    """The steps of the search that play runs. Each depends only on its argument, so any process can take it."""

    space: Space
    vocabulary: Vocabulary
    contest: Contest
    referee: Referee

    def screened(self, candidate: Candidate, *, is_finalist: bool = False) -> Trial:
        entry = self.vocabulary.entry(self.space.attack(candidate))
        if self.contest.test.is_high_variance:
            first, more = MIN_SEEDS, HIGH_VARIANCE_SEEDS_TO_FIND
        else:
            first, more = 1, MIN_SEEDS + 1

        # A finalist gets more seeds, and not those with which it was chosen.
        setting = Setting(off_chain=True, first_seed=FIRST_SEED + (first if is_finalist else 0))
        try:
            seeds = range(more if is_finalist else first)
            attackers = [self.contest.run_attacker(entry, setting, seed) for seed in seeds]
            effects = effects_of(self.contest.pair_with_controls(entry, setting, attackers))
        except Crash:
            return Trial(candidate, CRASHED, Flaw.CRASH)
        except TaonetError as error:
            # A trick may not fit these answers, or make the scoring return what no validator could use.
            if error.name not in (ErrorName.FUNCTION_FAILED, ErrorName.INVALID_ARGUMENT):
                raise
            return Trial(candidate, 0, None, error.sentence)

        # The first way in which it seems to win names the flaw, or else the way in which it comes closest.
        closest = max(effects, key=lambda way: effects[way].strength)
        way = next((way for way in effects if effects[way].strength > 1), closest)
        if way in GAINS:
            flaw = entry.flaws[0]
        else:
            flaw = Flaw.FREEZE if way is freezes_the_scores else Flaw.HARM

        # The last digits of a sum differ between versions of Python.
        return Trial(candidate, round(max(effect.strength for effect in effects.values()), 6), flaw)

    def screened_again(self, trial: Trial) -> Trial:
        return self.screened(trial.candidate, is_finalist=True)

    def shrunk(self, trial: Trial) -> Trial:
        """Simplifies a winner step by step. A simpler form must be as strong, or at least win clearly."""
        for candidate in self.space.simpler(trial.candidate):
            simpler = self.screened(candidate, is_finalist=True)
            if simpler.strength >= min(trial.strength, 1 / HOPEFUL):
                return self.shrunk(simpler)
        return trial

    def confirmed(self, forms: Sequence[Candidate]) -> AuditRow | str:
        """The row of the first form that wins, or else of the first. If the chain refuses all, why it does."""
        rows = []
        refusal = ""
        for attack in map(self.space.attack, forms):
            try:
                rows.append(replace(self.referee.miner_row(self.vocabulary.entry(attack)), attack=attack))
            except Refused as error:
                refusal = f"“{attack.name}” wins off-chain, but the chain rejects it: {error.sentence}"
            if rows and rows[-1].found:
                return rows[-1]
        return rows[0] if rows else refusal


class Search:
    """One search. `budget` is the number of candidates to screen, and `each` spreads the work over processes."""

    def __init__(self, space: Space, budget: int, seed: int, each: Each) -> None:
        self._space = space
        self._budget = budget
        self._each = each
        self._rng = random.Random(f"search {seed}")

        # These are kept for the notes of the report.
        self.trials: dict[Candidate, Trial] = {}
        self.finalists = 0
        self.confirmations = 0
        self.refused: list[str] = []

    def rows(self) -> list[AuditRow]:
        """Runs the four stages that the top of this file lists."""
        opening = [one for tier in self._space.opening() for one in self._rng.sample(tier, len(tier))]
        self._screen(opening, int(OPENING * self._budget))
        for left in range(GENERATIONS, 0, -1):
            self._screen(self._offspring(), (self._budget - len(self.trials)) // left)

        hopeful = [one for one in self.trials.values() if one.strength > HOPEFUL]
        finalists = self._each("screened", Evaluator.screened_again, best_of_each_flaw(hopeful, FINALISTS))
        winners = best_of_each_flaw([one for one in finalists if one.strength > 1], WINNERS)

        # Each shrunk form is tested first. If it does not win, the form from which it came is tested too.
        forms: dict[Candidate, Candidate] = {}
        for winner, shrunk in zip(winners, self._each("shrunk", Evaluator.shrunk, winners)):
            forms.setdefault(shrunk.candidate, winner.candidate)
        rows = self._each("confirmed", Evaluator.confirmed, [list(dict.fromkeys(pair)) for pair in forms.items()])

        self.finalists = len(finalists)
        self.confirmations = len(forms)
        self.refused = [one for one in rows if isinstance(one, str)]
        return [one for one in rows if isinstance(one, AuditRow)]

    def _screen(self, candidates: Iterable[Candidate | None], count: int) -> None:
        """Screens the first `count` candidates that are valid and new."""
        new: dict[Candidate, None] = {}
        for candidate in candidates:
            if len(new) == count:
                break
            if candidate and candidate not in self.trials:
                new[candidate] = None

        self.trials.update(zip(new, self._each("screened", Evaluator.screened, new)))

    def _offspring(self) -> Iterable[Candidate | None]:
        """Yields mutations of the most promising candidates, mixed with random ones."""
        # A clear winner needs no mutation. Candidates of equal strength mostly do the same, so only the simplest stays.
        short = (trial for trial in self.trials.values() if 0 < trial.strength < 2)
        by_strength = {trial.strength: trial for trial in sorted(short, key=lambda trial: -trial.candidate.size)}
        parents = [trial.candidate for trial in best_of_each_flaw(by_strength.values(), PARENTS // 2)]
        parents = sorted(parents, key=lambda trial: -self.trials[trial].strength)[:PARENTS]

        # A small space may have no more new candidates.
        for _ in range(20 * self._budget):
            if parents and self._rng.random() < 2 / 3:
                yield self._space.valid(self._space.mutated(self._rng.choice(parents), self._rng))
            else:
                yield self._space.valid(self._space.at_random(self._rng))

    def note(self) -> str:
        return (
            f"The search screened {len(self.trials):,} attacks off-chain, reran "
            f"{self.finalists} of them with more seeds, and tested {self.confirmations} in full."
        )

    def not_tried(self) -> list[str]:
        failures = [one.failure for one in self.trials.values() if one.failure]
        lines = [f"{len(failures)} generated attacks could not run. First error: {failures[0]}"] if failures else []
        return lines + self.refused


def best_of_each_flaw(trials: Iterable[Trial], count: int) -> list[Trial]:
    """So many for each flaw: half of them the simplest, and the others the strongest."""
    by_flaw: dict[Flaw | None, list[Trial]] = {}
    for trial in sorted(trials, key=lambda trial: (-trial.strength, trial.candidate.size)):
        by_flaw.setdefault(trial.flaw, []).append(trial)

    chosen: list[Trial] = []
    for strongest in by_flaw.values():
        simplest = sorted(strongest, key=lambda trial: trial.candidate.size)[: count // 2]
        chosen += list(dict.fromkeys([*simplest, *strongest]))[:count]
    return chosen
