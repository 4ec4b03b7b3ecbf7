"""Checks what one miner's malformed answers, or *nonsense*, do to the scores of the other miners.

1. Screening. One run sends each kind of nonsense in turn, beside a control run without any. The kinds after which the
   scores of the two runs diverge most are the suspects.
2. Confirmation. The strongest suspects get paired runs of their own, which the sequential test of `contest.py` judges.

In all these runs, some of the other miners are made worse. Their scores should then fall, so frozen scores stand out.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import cache, partial
from statistics import fmean
from typing import Any, NamedTuple

from .._late import Late, unwrapped
from . import thresholds
from .contest import SequentialTest, most_severe
from .result import CheckResult, Flaw, Verdict
from .run import Crash, Run
from .shapes import (
    COMMITMENT,
    Survey,
    attempted,
    changed_fields,
    copy_of,
    each_inner_list,
    each_leaf,
    emptied,
    replaced,
    set_to,
    shown,
)
from .world import Worlds

__tracebackhide__ = True

# What is sent in place of a whole answer, and in place of its numbers.
NONSENSE: list[Any] = ["", "nonsense", b"\xff", 0, -1, 1e30, math.nan, math.inf, True, [], [None], [[]], {}, {"": None}]
NUMBERS = -1e30, 0, 1e30, math.inf, math.nan
# The levels of nested lists that are changed.
DEPTHS = 4
# Suspects come from the epochs with the largest jumps in divergence, and the strongest suspects are tested.
LARGEST_JUMPS = 4
TESTED_SUSPECTS = 2

Change = Callable[[Any], Any]


class Nonsense(NamedTuple):
    """One kind of malformed answer, and who sends it to which question."""

    change: Change
    # The number of the question within a round, or `None` for all questions.
    target: int | None
    from_newcomer: bool


class Damage(NamedTuple):
    """What one kind of nonsense has done with one seed, relative to the control run. Both numbers are -1 to 1."""

    # How much less the scores have moved.
    frozen: float
    # How much less of the scores the best miners have.
    skewed: float
    detail: str


class ScoreShares(NamedTuple):
    """How the other miners' scores are split between groups: one for each level, and last the degraded miners."""

    before: list[float]
    after: list[float]
    # Whether all other miners have the same score at the end.
    is_flat: bool
    # The nonsense, in words.
    sent: str


class Confirmation(NamedTuple):
    verdict: Verdict
    seeds: int
    # Empty if nothing was found.
    detail: str


def changes(survey: Survey, *, of_fields: bool) -> Iterator[Change]:
    """Ways to spoil an answer: first those that keep its shape, and then those that replace all of it."""

    def constant(value: Any) -> Callable[..., Any]:
        return lambda *_: value

    within_shape: list[Change] = [*map(set_to, NUMBERS), emptied]
    within_shape += [partial(each_leaf, change=constant(value)) for value in (None, "nonsense")]

    # Lists that are empty, one item short, and one item long.
    for depth in range(DEPTHS):
        for change in constant([]), lambda items: items[:-1], lambda items: items + items[:1]:
            within_shape.append(partial(each_inner_list, change=change, depth=depth))

    fields = survey.fields(lambda _: True)[: thresholds.MOST_FIELDS]
    if of_fields and len(fields) > 1:
        for field in fields:
            within_shape += [set_to(value, field) for value in (*NUMBERS, -1)]
            within_shape += [replaced(value, field) for value in (None, "nonsense")]

    yield from filter(survey.is_changed_by, within_shape)
    yield from map(constant, [*NONSENSE, None])


class Sender:
    """The miner that sends nonsense. It is honest while `nonsense` is `None`.

    It is either a newcomer, which has no score yet, or the one of the best miners with the lowest UID. That one is
    trusted already, and if it causes an exception in a loop over the miners, most others are affected.
    """

    def __init__(self, run: Run, survey: Survey, is_newcomer: bool) -> None:
        run.warm_up()
        best = (name for name in run.world.incumbents if run.levels[name] == run.design.best)
        self.name = run.add_newcomer(run.design.best) if is_newcomer else next(best)
        self.others = [name for name in run.world.incumbents if name != self.name and name in run.present]
        self.nonsense: Nonsense | None = None

        self._run = run
        self._download = survey.download
        self._honest_commitment = run.commitment(self.name)
        # How many questions it has had in each round.
        self._asked = Counter[int]()
        # The last nonsense: the honest answer, what it has sent in its place, and to which question.
        self._last: tuple[Any, Any, str] | None = None

        # From now on, the miner's answers and commitments pass through this object.
        self._honest_answer = run.answers[self.name]
        run.answers[self.name] = self._ask
        if commit := run.commits.get(self.name):
            run.commits[self.name] = partial(self._commit, commit)

    def _spoiled(self, honest: Any, number: int) -> Any:
        if not self.nonsense or self.nonsense.target not in (None, number):
            return honest

        answer = copy_of(attempted(self.nonsense.change, honest))
        place = f" to question {number + 1}" if self.nonsense.target not in (None, COMMITMENT) else ""
        self._last = honest, answer, place
        return answer

    @property
    def sent(self) -> str:
        """The last nonsense in words, or nothing if it has sent none."""
        if not self._last:
            return ""

        honest, answer, place = self._last
        changes = changed_fields(honest, answer)
        return f"an answer{place} with {changes}" if changes else f"{shown(answer, 80)}{place}"

    def _ask(self, *args: Any, **keywords: Any) -> Any:
        self._asked[self._run.rounds] += 1
        honest, seconds = unwrapped(self._honest_answer(*args, **keywords))
        return Late(self._spoiled(honest, self._asked[self._run.rounds] - 1), seconds)

    def _commit(self, commit: Callable[[], Any]) -> Any:
        self._honest_commitment = commit() or self._honest_commitment
        data = self._spoiled(self._honest_commitment, COMMITMENT)

        # A spoiled file only reaches the validator's parser if its hash is right. Other batches test a mismatch.
        download = self._download
        if download and self.nonsense and self.nonsense.target is None:
            file, _ = unwrapped(self._honest_answer(*download.question.args, **download.question.keywords))
            data = download.hash_format.matching(data, self._spoiled(file, download.number))

        return data if data is None or isinstance(data, (str, bytes)) else str(data)

    def epoch(self) -> list[float]:
        """Runs an epoch, and returns the `shares` after it."""
        try:
            self._run.epochs()
        except Crash as crash:
            raise Crash(f"{crash}. A miner sent {self.sent}." if self.sent else str(crash)) from crash
        return self.shares()

    def shares(self) -> list[float]:
        """The scores of the other miners, scaled to a sum of 1."""
        scores = self._run.last_scores()

        # Dividing by the highest score first keeps the sum from overflowing.
        highest = max(scores.get(name, 0) for name in self.others) or 1
        scaled = [scores.get(name, 0) / highest for name in self.others]
        total = math.fsum(scaled) or 1
        return [score / total for score in scaled]


def distance(first: Sequence[float], second: Sequence[float]) -> float:
    """The total variation distance between two lists of shares, which is the share that has moved."""
    return round(math.fsum(abs(one - other) for one, other in zip(first, second)) / 2, 9)


def shortfall(value: float, control: float) -> float:
    """How far a value lies below its control, from -1 to 1.

    It is symmetric, so that noise cancels in a mean. The floor on the divisor keeps two tiny values close together.
    """
    return (control - value) / max(control, value, 4 * thresholds.SUSPICIOUS)


class NonsenseChecks:
    def __init__(self, worlds: Worlds, survey: Survey, test: SequentialTest, bad_scores: list[str]) -> None:
        self._worlds = worlds
        self._survey = survey
        self._test = test
        self._bad_scores = bad_scores

        # Where a round asks only some miners, each kind is sent for several epochs, so that the sender gets asked.
        self._epochs_per_kind = 1
        if not survey.is_commitment_only:
            self._epochs_per_kind = min(thresholds.LONGEST_DELAY, math.ceil(0.99 / survey.share_asked))

        self._degrades_miners = True
        self._damage = cache(self._measure_damage)
        self._score_shares = cache(self._measure_shares)

    def run(self) -> tuple[CheckResult, CheckResult]:
        """The results of two checks: whether nonsense breaks the scoring, and whether it freezes the scores."""
        batches = self._batches()
        try:
            suspects = self._suspects(batches)
            frozen = self._confirm(suspects, lambda damage: damage.frozen, thresholds.SHARE_OF_SEEDS)
            skewed = self._confirm(suspects, lambda damage: damage.skewed, thresholds.HARM)
        except Crash as crash:
            breaks = CheckResult("found", 1, f"The scoring function raises {crash}", Flaw.CRASH)
            unknown = "The scoring function crashes on a malformed answer. Fix that, and run this check again."
            return breaks, CheckResult("unclear", 1, unknown, Flaw.FREEZE)

        tried = f"{sum(map(len, batches))} kinds of malformed answers"
        followed = f"The other miners' scores kept updating despite {tried}."
        freezes = CheckResult(frozen.verdict, frozen.seeds, frozen.detail or followed, Flaw.FREEZE)

        # Frozen scores are broken scores too, so the first check reports them unless it has something worse.
        if frozen.verdict != "not found" and frozen.verdict == most_severe([frozen.verdict, skewed.verdict]):
            return freezes, freezes

        handled = f"The scoring function handled {tried}."
        breaks = CheckResult(skewed.verdict, skewed.seeds, skewed.detail or handled, Flaw.HARM)
        return breaks, freezes

    def _batches(self) -> list[list[Nonsense]]:
        """The kinds for each screening run. The first batch is a newcomer's, and no other is longer."""
        survey = self._survey

        def batch(target: int | None, from_newcomer: bool) -> list[Nonsense]:
            return [Nonsense(change, target, from_newcomer) for change in changes(survey, of_fields=target is None)]

        # With several questions, each is also spoiled alone, while the other answers stay honest.
        targets: list[int | None] = [None]
        if survey.questions + survey.has_commitments > 1:
            targets += survey.distinct_questions()
            if survey.has_commitments:
                targets.append(COMMITMENT)

        return [batch(None, from_newcomer=True), *(batch(target, from_newcomer=False) for target in targets)]

    def _suspects(self, batches: list[list[Nonsense]]) -> list[Nonsense]:
        def run_controls() -> dict[bool, list[list[float]]]:
            no_nonsense = [None] * len(batches[0])
            return {from_newcomer: self._send_in_turn(no_nonsense, from_newcomer) for from_newcomer in (False, True)}

        try:
            controls = run_controls()
        except Crash:
            # The scoring function cannot handle the silence of degraded miners, which another check reports.
            self._degrades_miners = False
            controls = run_controls()

        # For each epoch: how much further the run has moved from its control, and the kinds that may be the cause.
        jumps: list[tuple[float, list[Nonsense]]] = []
        for kinds in batches:
            from_newcomer = kinds[0].from_newcomer
            distances = [0.0, *map(distance, self._send_in_turn(kinds, from_newcomer), controls[from_newcomer])]
            for epoch, (before, after) in enumerate(zip(distances, distances[1:])):
                # Scores may react late, so the kinds of the last few epochs count too, the latest first.
                first = max(epoch - thresholds.LONGEST_DELAY, 0) // self._epochs_per_kind
                last = epoch // self._epochs_per_kind
                jumps.append((after - before, kinds[first : last + 1][::-1]))

        largest = sorted(jumps, key=lambda jump: -jump[0])[:LARGEST_JUMPS]
        return list(dict.fromkeys(kind for size, kinds in largest if size > thresholds.SUSPICIOUS for kind in kinds))

    def _send_in_turn(self, kinds: Sequence[Nonsense | None], from_newcomer: bool) -> list[list[float]]:
        """One screening run. Returns the other miners' shares after each epoch."""
        run = Run(self._worlds.off_chain(), 0)
        sender = Sender(run, self._survey, from_newcomer)

        # Honest epochs at the end give the last kinds time to show their effect.
        schedule = [kind for kind in kinds for _ in range(self._epochs_per_kind)]
        schedule += [None] * thresholds.LONGEST_DELAY

        shares = []
        for kind in schedule:
            sender.nonsense = kind
            bad_score = run.bad_score
            # Half of the other miners are degraded in every other epoch, so that their scores keep moving.
            with run.degraded(sender.others[::2] if run.epoch % 2 and self._degrades_miners else []):
                shares.append(sender.epoch())

            if run.bad_score != bad_score:
                cause = f"When a miner sends {sender.sent}" if sender.sent else "When miners are silent"
                self._bad_scores.append(f"{cause}, {run.bad_score}.")

        return shares

    def _measure_shares(self, kind: Nonsense | None, from_newcomer: bool, seed: int) -> ScoreShares:
        """One run in which this kind is sent throughout, while the leading half of the best miners is degraded."""
        run = Run(self._worlds.off_chain(), seed)
        sender = Sender(run, self._survey, from_newcomer)
        before = sender.shares()

        scores = run.last_scores()
        best = [name for name in sender.others if run.levels[name] == run.design.best]
        count = len(best) // 2 if self._degrades_miners else 0
        degraded = sorted(best, key=lambda name: -scores.get(name, 0))[:count]

        # The first epochs are left out, because scores may react late.
        sender.nonsense = kind
        with run.degraded(degraded):
            after = [sender.epoch() for _ in range(2 * thresholds.LONGEST_DELAY)][thresholds.LONGEST_DELAY :]

        def by_group(shares: Sequence[float]) -> list[float]:
            sums = [0.0] * (len(run.design.miners) + 1)
            for name, share in zip(sender.others, shares):
                sums[-1 if name in degraded else run.levels[name]] += share
            return sums

        mean_after = [fmean(of_miner) for of_miner in zip(*after)]
        return ScoreShares(by_group(before), by_group(mean_after), is_flat=len(set(after[-1])) == 1, sent=sender.sent)

    def _measure_damage(self, kind: Nonsense, seed: int) -> Damage:
        control = self._score_shares(None, kind.from_newcomer, seed)
        attacked = self._score_shares(kind, kind.from_newcomer, seed)
        cause = f"When a miner sends {attacked.sent}"
        if attacked.is_flat and not control.is_flat:
            return Damage(0, 1, f"{cause}, all other miners get the same score.")

        frozen = shortfall(distance(control.before, attacked.after), distance(control.before, control.after))
        if frozen > thresholds.SHARE_OF_SEEDS:
            return Damage(frozen, 0, f"{cause}, the scores of other miners stop updating.")

        # The last group but one has the best miners that were not degraded.
        skewed = shortfall(attacked.after[-2], control.after[-2])
        return Damage(frozen, skewed, f"{cause}, the best miners lose {skewed:.0%} of their share of the scores.")

    def _confirm(self, suspects: list[Nonsense], size: Callable[[Damage], float], margin: float) -> Confirmation:
        """Tests the strongest suspects. Seed 0 chooses them, so the test begins at seed 1 to avoid selection bias."""

        def sample(kind: Nonsense, number: int) -> float:
            return size(self._damage(kind, number + 1))

        results = [Confirmation("not found", 1, "")]
        for kind in sorted(suspects, key=lambda kind: -size(self._damage(kind, 0)))[:TESTED_SUSPECTS]:
            if size(self._damage(kind, 0)) > margin / 2:
                verdict, seeds = self._test.decide(partial(sample, kind), margin)
                largest = max((self._damage(kind, number + 1) for number in range(seeds)), key=size)
                results.append(Confirmation(verdict, seeds, "" if verdict == "not found" else largest.detail))

        worst = most_severe(result.verdict for result in results)
        return next(result for result in results if result.verdict == worst)
