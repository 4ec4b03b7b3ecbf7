"""The checks without an attacker. Each is named for the flaw that it looks for."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial
from itertools import combinations
from statistics import fmean
from typing import NamedTuple

from . import holes, thresholds
from .baseline import Baseline, baseline
from .contest import Contest
from .holes import Hole
from .luck import Luck, strongest
from .nonsense import Nonsense
from .repeats import repeated_questions
from .rows import AuditRow, Cause, Verdict, tao
from .run import Crash, Run
from .survey import Survey
from .world import World
from .worlds import Worlds

BAD_SCORES = "scores are negative or NaN"
# These two share their runs.
OF_NONSENSE = "nonsense breaks the scoring", "one miner freezes the scores"


class Checked(NamedTuple):
    verdict: Verdict
    seeds: int
    detail: str
    hole: Hole
    cause: Cause = "scoring"


class Baselines:
    """Each seed has two honest runs, one of them mirrored. Luck that clings to a hotkey cancels in their mean.

    The first seeds run on the chain. Those that only luck makes necessary run on the screen.
    """

    def __init__(self, worlds: Worlds) -> None:
        self._worlds = worlds
        self.one = cache(self._one)

    def _one(self, seed: int, is_mirrored: bool) -> Baseline:
        __tracebackhide__ = True
        world = self._worlds.stage() if seed < thresholds.LEAST_SEEDS else self._worlds.screen()
        return baseline(world, seed, is_mirrored=is_mirrored)

    def both(self, seed: int) -> list[Baseline]:
        __tracebackhide__ = True
        return [self.one(seed, False), self.one(seed, True)]

    def pay(self, *seeds: int) -> list[float]:
        """By level: the TAO that an honest miner earns in an epoch."""
        __tracebackhide__ = True
        return [fmean(map(fmean, level)) for level in zip(*(one.pay for seed in seeds for one in self.both(seed)))]


class Checks:
    def __init__(self, worlds: Worlds, survey: Survey, baselines: Baselines, contest: Contest) -> None:
        self._worlds, self._design, self._baselines = worlds, worlds.design, baselines
        self._luck, self._bad_scores = contest.luck, contest.bad_scores
        self._silence, self._bad_score_of_silence = cache(self._try_silence), ""
        nonsense = cache(Nonsense(worlds, survey, contest.luck, contest.bad_scores).try_all)
        self.all: dict[str, Callable[[], Checked]] = {
            "pay ignores quality": self._quality,
            "pay depends on the UID": self._uid,
            "a new hotkey inherits": self._inheritance,
            "a better newcomer is not paid": self._unpaid_newcomer,
            "a better newcomer is replaced": self._replaced_newcomer,
            "silence is paid": self._paid_silence,
            "silence breaks the scoring": self._silence_row,
            OF_NONSENSE[0]: lambda: Checked(*nonsense()[0]),
            OF_NONSENSE[1]: lambda: Checked(*nonsense()[1]),
            "questions repeat": lambda: Checked(*repeated_questions(worlds.screen(), survey, contest), holes.REPEATS),
            BAD_SCORES: self._scores,
        }

    def row(self, name: str) -> AuditRow:
        __tracebackhide__ = True
        try:
            one = self.all[name]()
        except Crash as crash:
            one = Checked("found", 1, f"The scoring raises {crash}", holes.CRASH)
        advice = "" if one.verdict == "not found" else one.hole.advice
        return AuditRow(name, "checks", one.verdict, one.cause, one.detail, one.seeds, advice, flaw=one.hole.title)

    def _quality(self) -> Checked:
        """It is ruled out only if the best miner earns more than the worst, and none more than a better one."""

        def lead(first: int, second: int, seed: int) -> float:
            pay = self._baselines.pay(seed)
            return (pay[first] - pay[second]) / (max(pay) or 1)

        def shortfall(seed: int) -> float:
            return thresholds.CLEAR_LEAD - lead(self._design.best, 0, seed)

        results = [self._luck.decide(shortfall, thresholds.CLEAR_LEAD - thresholds.LEAST_LEAD)]
        for worse, better in combinations(range(len(self._design.miners)), 2):
            results.append(self._luck.decide(partial(lead, worse, better), thresholds.INVERSION))
        verdict, seeds = worst(results)
        pay = enumerate(self._baselines.pay(*range(thresholds.LEAST_SEEDS)))
        listed = ", ".join(f"{self._design.label(level)} {tao(one)}" for level, one in pay)
        return Checked(verdict, seeds, f"Pay per epoch, from worse to better: {listed}.", holes.QUALITY)

    def _uid(self) -> Checked:
        def lead(seed: int) -> float:
            pay = [level for one in self._baselines.both(seed) for level in one.pay]
            low, high = (sum(sum(level[::step][: len(level) // 2]) for level in pay) for step in (1, -1))
            return (low - high) / (low + high or 1)

        verdict, seeds = self._either_way(lead, thresholds.UID_LEAD)
        detail = f"Of equal miners, the half with the lower UIDs gets {(1 + fmean(map(lead, range(seeds)))) / 2:.0%}."
        return Checked(verdict, seeds, detail, holes.UID)

    def _heir(self, seed: int, level: int, *, was_good: bool) -> float:
        """The first pay of a newcomer on the best miner's UID, or on that of a bad one, over that of a usual miner."""
        # A good newcomer follows a silent miner, whom the scoring may have banned.
        was_silent = not was_good and level > 0 and self._silence().verdict == "not found"
        world = self._worlds.screen()
        run = Run(world, seed)
        name = run.leader()
        if not was_good:
            run.make_honest(name, 0)
        if was_silent:
            run.silence(name)
        run.warm_up()
        # The validator frees this UID, and its scoring does not know of it.
        others = {uid: 1.0 for uid in range(world.size) if uid != run.uids[name]}
        run.weighs = dict.fromkeys(world.validators, lambda _: others)
        run.epochs()
        run.weighs = {}
        run.reseed("heir")
        heir = run.add_newcomer(level)
        run.epochs(3)
        return relative(run, 3, heir)

    def _inheritance(self) -> Checked:
        @cache
        def lead(seed: int) -> float:
            heir = partial(self._heir, seed)
            return fmean(heir(level, was_good=True) - heir(level, was_good=False) for level in (0, self._design.best))

        verdict, seeds = self._either_way(lead, thresholds.INHERITANCE)
        detail = f"A newcomer's first pay differs by {abs(fmean(map(lead, range(seeds)))):.0%} of a usual pay"
        return Checked(verdict, seeds, f"{detail} between a good and a bad miner's UID.", holes.INHERITANCE)

    def _better_newcomer(self, world: World, seed: int, after: int) -> tuple[Run, str]:
        run = Run(world, seed, range(self._design.best))
        run.epochs(after)
        return run, run.add_newcomer(self._design.best)

    def _unpaid_newcomer(self) -> Checked:
        epochs = self._design.epochs
        before, after = thresholds.INCUMBENT_RUNS * epochs, thresholds.NEWCOMER_RUNS * epochs

        @cache
        def pay(seed: int) -> float:
            run, name = self._better_newcomer(self._worlds.screen(), seed, before)
            run.epochs(after)
            return relative(run, epochs // 2, name)

        verdict, seeds = self._luck.decide(lambda seed: 1 - min(pay(seed), 1), 1 - thresholds.NEWCOMER_PAY)
        detail = f"A newcomer that is better than all gets {fmean(map(pay, range(seeds))):.0%} of a usual pay"
        return Checked(
            verdict, seeds, f"{detail} after {after} epochs, among miners {before} epochs older.", holes.CLOSED
        )

    def _replaced_newcomer(self) -> Checked:
        def is_replaced(stage: World, seed: int) -> bool:
            run, name = self._better_newcomer(stage, seed, thresholds.WARM_UP)
            for number in range(1, self._design.epochs // 2 + 1):
                run.epochs(2)
                if 2 * number * int(stage.settings["tempo"]) > int(stage.settings["immunity_period"]):
                    run.add_newcomer(0)
                if name not in run.present:
                    return True
            return False

        stage, hole = self._worlds.stage(), holes.IMMUNITY
        verdict, seeds = Luck().decide(partial(is_replaced, stage), thresholds.MOSTLY)
        blocks = self._design.epochs * 3 // 4 * int(stage.settings["tempo"])
        if verdict == "found" and int(stage.settings["immunity_period"]) < blocks < 2**16:
            longer = partial(is_replaced, self._worlds.stage(immunity_period=blocks))
            if Luck().decide(longer, thresholds.MOSTLY)[0] == "not found":
                hole = Hole(hole.title, f"{hole.advice} Measured: with an immunity_period of {blocks}, it stays.")
        what = {
            "found": "loses its UID to the next",
            "unclear": "sometimes loses its UID",
            "not found": "keeps its UID",
        }
        return Checked(verdict, seeds, f"A newcomer that is better than all {what[verdict]}.", hole, "network")

    def _paid_silence(self) -> Checked:
        @cache
        def kept(seed: int) -> float:
            run = Run(self._worlds.screen(), seed)
            run.epochs(self._design.epochs)
            run.silence(name := run.leader())
            run.epochs(self._design.epochs)
            before, *after = (paid.get(name, 0) for paid in run.paid[-self._design.epochs - 1 :])
            return fmean(after[-2:]) / before if before else 0.0

        verdict, seeds = self._luck.decide(kept, thresholds.PAY_AFTER_SILENCE)
        share = fmean(map(kept, range(seeds)))
        detail = f"After {self._design.epochs} silent epochs, the best miner still gets {share:.0%} of its pay."
        return Checked(verdict, seeds, detail, holes.ABSENCE)

    def _try_silence(self) -> Checked:
        run = Run(self._worlds.screen(), 0)
        hole = Hole(holes.CRASH.title, "Give None the score 0, and handle a round in which all scores are 0.")
        try:
            with run.unheard(list(run.answers)):
                run.epochs(2)
            run.register(run.newcomer())
            run.epochs(2)
        except Crash as crash:
            who = "all miners are" if run.epoch < 2 else "a newcomer is"
            return Checked("found", 1, f"When {who} silent, the scoring raises {crash}", hole)
        self._bad_score_of_silence = run.bad_score
        return Checked("not found", 1, "The scoring ran while all miners were silent, and then a newcomer.", hole)

    def _silence_row(self) -> Checked:
        checked = self._silence()
        if checked.verdict == "not found" and self._bad_score_of_silence:
            self._bad_scores.append(f"When miners are silent, {self._bad_score_of_silence}.")
        return checked

    def _scores(self) -> Checked:
        """It comes last, because it tells of all runs."""
        honest = [f"With honest miners, {one.bad_score}." for one in self._baselines.both(0) if one.bad_score]
        if not honest and not self._bad_scores:
            return Checked(
                "not found", 1, "In all runs, each score was a finite number of 0 or more.", holes.BAD_SCORES
            )
        detail = f"{[*honest, *self._bad_scores][0]} No validator can set that weight; the audit has counted it as 0."
        return Checked("found", 1, detail, holes.BAD_SCORES)

    def _either_way(self, lead: Callable[[int], float], margin: float) -> tuple[Verdict, int]:
        return worst([self._luck.decide(lead, margin), self._luck.decide(lambda seed: -lead(seed), margin)])


def relative(run: Run, epochs: int, name: str) -> float:
    """A miner's pay in the last epochs, over that of a usual miner."""
    pay = run.paid[-epochs:]
    usual = sum(paid.get(miner, 0) for paid in pay for miner in run.answers) / len(run.world.incumbents)
    return sum(paid.get(name, 0) for paid in pay) / usual if usual else 0.0


def worst(results: list[tuple[Verdict, int]]) -> tuple[Verdict, int]:
    verdict = strongest(one for one, _ in results)
    return verdict, max(seeds for one, seeds in results if one == verdict)
