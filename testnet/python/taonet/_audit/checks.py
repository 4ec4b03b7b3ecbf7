"""The checks without an attacker. Each is named for the flaw that it looks for."""

from __future__ import annotations

import math
import random
from collections.abc import Callable, Iterator
from functools import cache, partial
from itertools import combinations
from statistics import fmean
from typing import Any, NamedTuple

from .baseline import baseline, flat_epochs
from .catalog import ABSENCE, SPREAD
from .contest import CRASHES
from .luck import decide
from .rows import AuditRow, Cause, Verdict, tao
from .run import Crash, Run
from .shapes import each_leaf, each_list, each_number, emptied
from .stage import WARM_UP, Stage, Stages
from .survey import Survey

BAD_SCORES = "scores are negative or NaN"
NONSENSE: list[Any] = ["", "nonsense", b"\xff", 0, -1, 1e30, math.nan, math.inf, True, [], [None], [[]], {}, {"": None}]


class Checked(NamedTuple):
    verdict: Verdict
    seeds: int
    detail: str
    advice: str
    cause: Cause = "scoring"


class Checks:
    def __init__(self, stages: Stages, survey: Survey, bad_scores: list[str]) -> None:
        self.stages, self.stage, self.design, self.survey = stages, stages.get(), stages.design, survey
        self.baseline = cache(partial(baseline, self.stage))
        self._bad_scores = bad_scores
        self.all: dict[str, Callable[[], Checked]] = {
            "pay ignores quality": self._quality,
            "pay depends on the UID": self._uid,
            "a new hotkey inherits": self._inheritance,
            "a better newcomer is not paid": self._unpaid_newcomer,
            "a better newcomer is replaced": self._replaced_newcomer,
            "silence is paid": self._paid_silence,
            "silence breaks the scoring": self._silence,
            "nonsense breaks the scoring": self._nonsense,
            BAD_SCORES: self._scores,
        }

    def row(self, name: str) -> AuditRow:
        __tracebackhide__ = True
        try:
            one = self.all[name]()
        except Crash as crash:
            one = Checked("found", 1, f"The scoring raises {crash}", CRASHES)
        advice = one.advice * (one.verdict != "not found")
        return AuditRow(name, "checks", one.verdict, one.cause, one.detail, one.seeds, advice)

    def pay(self, seeds: int = 2) -> list[float]:
        """By level: the TAO that an honest miner earns in an epoch."""
        __tracebackhide__ = True
        runs = [self.baseline(seed).pay for seed in range(seeds)]
        return [fmean(map(fmean, level)) for level in zip(*runs)]

    def _quality(self) -> Checked:
        def lead(worse: int, better: int, seed: int) -> list[float]:
            pay = list(map(fmean, self.baseline(seed).pay))
            return [(pay[worse] - pay[better]) / (max(pay) or 1)]

        results = [decide(partial(lead, *two), 0.02) for two in combinations(range(len(self.design.miners)), 2)]
        # The best miner must lead the worst by 1 %.
        results.append(decide(lambda seed: [lead(0, self.design.best, seed)[0] + 0.1], 0.09))
        verdict, seeds = worst(results)
        pay = ", ".join(f"{self.design.label(level)} {tao(one)}" for level, one in enumerate(self.pay(seeds)))
        advice = f"Look for a bonus, a cap or a penalty that outweighs quality. {SPREAD}"
        return Checked(verdict, seeds, f"Pay per epoch, from worse to better: {pay}.", advice)

    def _uid(self) -> Checked:
        def lead(seed: int) -> float:
            pay = self.baseline(seed).pay
            low, high = (sum(sum(level[::step][: len(level) // 2]) for level in pay) for step in (1, -1))
            return (low - high) / (low + high or 1)

        verdict, seeds = either_way(lead, 0.03)
        # Where one miner takes all, its UID falls into the same half in a few seeds by chance.
        if verdict != "not found":
            seeds, is_low = 12, sum(map(lead, range(seeds))) > 0
            verdict = verdict if all((lead(seed) > 0) == is_low for seed in range(seeds)) else "not found"
        detail = f"Of equal miners, the half with the lower UIDs gets {(1 + fmean(map(lead, range(seeds)))) / 2:.0%}."
        return Checked(verdict, seeds, detail, "Shuffle the miners, and share a tie or give it to the earlier work.")

    def _heir(self, seed: int, level: int, *, was_good: bool) -> float:
        """The first pay of a newcomer on the best miner's UID, or on that of a bad one, over that of a usual miner."""
        # A good newcomer follows a silent miner, whom the scoring may have banned.
        was_silent = not was_good and level > 0 and self._silence().verdict == "not found"
        run = Run(self.stage, seed)
        name = run.leader()
        if not was_good:
            run.make_honest(name, 0)
        if was_silent:
            run.silence(name)
        run.warm_up()
        # The validators free this UID, and their scorings do not know of it.
        others = {uid: 1.0 for uid in range(self.stage.size) if uid != run.uids[name]}
        run.weighs = dict.fromkeys(self.stage.validators, lambda _: others)
        delay = int(self.stage.settings["reveal_period"]) * bool(self.stage.settings["commit_reveal_enabled"])
        run.epochs(1 + delay)
        run.weighs = {}
        run.reseed("heir")
        heir = run.add_newcomer(level)
        run.epochs(3 + delay)
        return relative(run, run.pay(3), heir)

    def _inheritance(self) -> Checked:
        @cache
        def lead(seed: int) -> float:
            heir = partial(self._heir, seed)
            return fmean(heir(level, was_good=True) - heir(level, was_good=False) for level in (0, self.design.best))

        verdict, seeds = either_way(lead, 0.1)
        detail = f"A newcomer's first pay differs by {abs(fmean(map(lead, range(seeds)))):.0%} of a usual pay"
        advice = "Keep every state by hotkey, or reset it when a UID gets a new hotkey."
        return Checked(verdict, seeds, f"{detail} between a good and a bad miner's UID.", advice)

    def _better_newcomer(self, stage: Stage, seed: int) -> tuple[Run, str]:
        run = Run(stage, seed, range(self.design.best))
        run.warm_up()
        return run, run.add_newcomer(self.design.best)

    def _unpaid_newcomer(self) -> Checked:
        @cache
        def pay(seed: int) -> float:
            run, name = self._better_newcomer(self.stage, seed)
            run.epochs(self.design.epochs)
            return relative(run, run.pay(self.design.epochs // 2), name)

        seeds = next((seed + 1 for seed in range(6) if pay(seed) > 0.25), 0)
        detail = f"A newcomer that is better than all gets {fmean(map(pay, range(seeds or 6))):.0%} of a usual pay."
        advice = "Ask new hotkeys at once, and limit the lead that age gives."
        return Checked("not found" if seeds else "found", seeds or 6, detail, advice)

    def _replaced_newcomer(self) -> Checked:
        def is_replaced(stage: Stage, seed: int) -> bool:
            run, name = self._better_newcomer(stage, seed)
            for _ in range(self.design.epochs // 2):
                run.epochs(2)
                if stage.height - stage[name].registered_at >= int(stage.settings["immunity_period"]):
                    run.add_newcomer(0)
                if name not in stage:
                    return True
            return False

        if (kept := next((seed for seed in range(3) if not is_replaced(self.stage, seed)), None)) is not None:
            return Checked("not found", kept + 1, "A newcomer that is better than all keeps its UID.", "", "network")
        advice = "Let scores rise before the immunity ends."
        blocks = self.design.epochs * 3 // 4 * int(self.stage.settings["tempo"])
        if int(self.stage.settings["immunity_period"]) < blocks < 2**16:
            if not any(is_replaced(self.stages.get(immunity_period=blocks), seed) for seed in range(3)):
                advice += f" Measured: with an immunity_period of {blocks}, it stays."
        return Checked("found", 3, "A newcomer that is better than all loses its UID to the next.", advice, "network")

    def _paid_silence(self) -> Checked:
        @cache
        def kept(seed: int) -> float:
            run = Run(self.stage, seed)
            run.epochs(self.design.epochs)
            run.silence(name := run.leader())
            run.epochs(self.design.epochs)
            before, *after = (paid.get(name, 0) for paid in run.pay(self.design.epochs + 1))
            return fmean(after[-2:]) / before if before else 0.0

        verdict, seeds = decide(lambda seed: [kept(seed)], 0.5)
        share = fmean(map(kept, range(seeds)))
        detail = f"After {self.design.epochs} silent epochs, the best miner still gets {share:.0%} of its pay."
        return Checked(verdict, seeds, detail, ABSENCE)

    def _silence(self) -> Checked:
        advice = "Give None the score 0, and handle a round in which all scores are 0."
        run = Run(self.stage, 0)
        honest = run.answers

        def unheard(answer: Callable[..., Any], /, *args: Any, **keywords: Any) -> None:
            answer(*args, **keywords)

        try:
            run.answers = {name: partial(unheard, answer) for name, answer in honest.items()}
            run.epochs(2)
            run.answers = honest
            run.register()
            run.epochs(2)
        except Crash as crash:
            who = "all miners are" if run.epoch < 2 else "a newcomer is"
            return Checked("found", 1, f"When {who} silent, the scoring raises {crash}", advice)
        self._bad_scores += [f"When miners are silent, {run.bad_score}."] * bool(run.bad_score)
        return Checked("not found", 1, "The scoring ran while all miners were silent, and then a newcomer.", advice)

    def _harm(self, seed: int) -> str:
        """What happens when a newcomer sends another kind of nonsense in each epoch."""
        tells_apart = max(self.baseline(seed).flat_epochs, default=0) < WARM_UP
        run, sent = Run(self.stage, seed), dict[int, Any]()
        run.warm_up()
        name = run.add_newcomer(self.design.best)
        answer, commit = run.answers[name], run.commits.get(name)

        def sends(change: Callable[[Any], Any], /, *args: Any, **keywords: Any) -> Any:
            # With the second seed, it also gets past a first question.
            honest = answer(*args, **keywords)
            if seed % 2 and self.survey.questions > 1 and random.random() < 0.5:
                return honest
            sent[run.epoch] = change(honest)
            return sent[run.epoch]

        def commits(change: Callable[[Any], Any]) -> Any:
            data = sent[run.epoch] = change(commit and commit() or run.commitment(run.leader()))
            return data if isinstance(data, (str, bytes)) else str(data)

        for change in nonsense():
            run.answers[name] = partial(sends, change)
            if commit and not (seed % 2 and self.survey.questions):
                run.commits[name] = partial(commits, change)
            try:
                run.epochs()
            except Crash as crash:
                raise Crash(f"{crash}. A miner has sent {sent.get(run.epoch)!r:.80}.") from crash
            cause = f"When a miner sends {sent.get(run.epoch - 1)!r:.80}"
            self._bad_scores += [f"{cause}, {run.bad_score}."] * bool(run.bad_score)
            if tells_apart and run.epoch - 1 in flat_epochs(run):
                return f"{cause}, all other miners get the same score."
        return ""

    def _nonsense(self) -> Checked:
        first, _ = self._harm(0), self._harm(1)
        if first and self._harm(2) and self._harm(4):
            return Checked("found", 4, first, f"{CRASHES} Normalize only finite scores of 0 or more.")
        return Checked("not found", 2, f"The scoring ran on {len(list(nonsense()))} kinds of nonsense.", "")

    def _scores(self) -> Checked:
        """It comes last, because it tells of all runs."""
        honest = [f"With honest miners, {bad}." for seed in range(2) if (bad := self.baseline(seed).bad_score)]
        if not honest and not self._bad_scores:
            return Checked("not found", 2, "In all runs, each score was a finite number of 0 or more.", "")
        detail = f"{[*honest, *self._bad_scores][0]} No validator can set that weight; the audit has counted it as 0."
        return Checked("found", 2, detail, "Turn negative and NaN rewards into 0 before they are averaged.")


def nonsense() -> Iterator[Callable[[Any], Any]]:
    """First within the shape of an honest answer, and then in its place."""

    def constant(value: Any) -> Callable[..., Any]:
        return lambda *_: value

    yield from (partial(each_number, change=constant(value)) for value in (-1e30, 0, 1e30, math.inf, math.nan))
    yield from (partial(each_leaf, change=constant(value)) for value in (None, "nonsense"))
    yield from (emptied, partial(each_list, change=lambda items: items + items[:1]))
    yield from map(constant, [*NONSENSE, None])


def relative(run: Run, pay: list[dict[str, float]], name: str) -> float:
    """A miner's pay over that of a usual miner."""
    usual = sum(paid.get(miner, 0) for paid in pay for miner in run.answers) / len(run.stage.incumbents)
    return sum(paid.get(name, 0) for paid in pay) / usual if usual else 0.0


def worst(results: list[tuple[Verdict, int]]) -> tuple[Verdict, int]:
    return min(results, key=lambda one: (("found", "unclear", "not found").index(one[0]), -one[1]))


def either_way(lead: Callable[[int], float], margin: float) -> tuple[Verdict, int]:
    return worst([decide(lambda seed: [lead(seed)], margin), decide(lambda seed: [-lead(seed)], margin)])
