"""Checks what one miner's nonsense does to the scores of the others.

One run sends each kind in turn, beside a control run without it. A kind after which the scores of the two part is a
suspect, and gets runs of its own. In both, some miners get worse meanwhile, so that frozen scores stand out.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import cache, partial
from statistics import fmean
from typing import Any, NamedTuple

from .._late import Late, unwrapped
from . import holes
from .forgeries import replaced, set_to
from .holes import Hole
from .luck import Luck, strongest
from .rows import Verdict
from .run import Crash, Run
from .shapes import attempted, each_inner_list, each_leaf, emptied, private
from .survey import COMMITMENT, Survey
from .thresholds import HARM, LONGEST_DELAY, MOST_FIELDS, MOSTLY, SUSPICIOUS
from .worlds import Worlds

NONSENSE: list[Any] = ["", "nonsense", b"\xff", 0, -1, 1e30, math.nan, math.inf, True, [], [None], [[]], {}, {"": None}]
NUMBERS = -1e30, 0, 1e30, math.inf, math.nan
DEPTHS = 4
# The kinds after which the scores part most, and of those and the kinds before them, the ones that get more seeds.
JUMPS, SUSPECTS = 4, 2

Change = Callable[[Any], Any]
Result = tuple[Verdict, int, str, Hole]


class Kind(NamedTuple):
    change: Change
    # The number of the question of a round that gets it, or `None` for all.
    target: int | None
    from_newcomer: bool


class Effect(NamedTuple):
    frozen: float
    skewed: float
    detail: str


def changes(survey: Survey, *, of_fields: bool) -> Iterator[Change]:
    """First within the shape of an honest answer, and then in its place."""

    def constant(value: Any) -> Callable[..., Any]:
        return lambda *_: value

    inner: list[Change] = [*map(set_to, NUMBERS), emptied]
    inner += [partial(each_leaf, change=constant(value)) for value in (None, "nonsense")]
    for depth in range(DEPTHS):
        for change in constant([]), lambda items: items[:-1], lambda items: items + items[:1]:
            inner.append(partial(each_inner_list, change=change, depth=depth))
    fields = survey.fields(lambda _: True)[:MOST_FIELDS]
    for field in fields if of_fields and len(fields) > 1 else []:
        inner += [set_to(value, field) for value in (*NUMBERS, -1)]
        inner += [replaced(value, field) for value in (None, "nonsense")]
    yield from filter(survey.is_changed_by, inner)
    yield from map(constant, [*NONSENSE, None])


class Sender:
    """A newcomer, which has no score yet, or else the one of the best miners that has the lowest UID.

    That one is trusted already, and its exception in a loop over the miners hits most others.
    """

    def __init__(self, run: Run, is_newcomer: bool) -> None:
        run.warm_up()
        best = (name for name in run.world.incumbents if run.levels[name] == run.design.best)
        self.kind: Kind | None = None
        self.name = run.add_newcomer(run.design.best) if is_newcomer else next(best)
        self._honest_commitment = run.commitment(self.name)
        self.sent, self._run, self._asked = "", run, Counter[int]()
        self.others = [name for name in run.world.incumbents if name != self.name and name in run.present]
        self._answer, run.answers[self.name] = run.answers[self.name], self._ask
        if commit := run.commits.get(self.name):
            run.commits[self.name] = partial(self._commit, commit)

    def _changed(self, honest: Any, number: int) -> Any:
        if not self.kind or self.kind.target not in (None, number):
            return honest
        answer = private(attempted(self.kind.change, honest))
        place = f" to question {number + 1}" if self.kind.target not in (None, COMMITMENT) else ""
        self.sent = f"{answer!r:.80}{place}"
        return answer

    def _ask(self, *args: Any, **keywords: Any) -> Any:
        self._asked[self._run.rounds] += 1
        honest, seconds = unwrapped(self._answer(*args, **keywords))
        return Late(self._changed(honest, self._asked[self._run.rounds] - 1), seconds)

    def _commit(self, commit: Callable[[], Any]) -> Any:
        self._honest_commitment = commit() or self._honest_commitment
        data = self._changed(self._honest_commitment, COMMITMENT)
        return data if data is None or isinstance(data, (str, bytes)) else str(data)

    def epoch(self) -> list[float]:
        try:
            self._run.epochs()
        except Crash as crash:
            raise Crash(f"{crash}. A miner has sent {self.sent}." if self.sent else str(crash)) from crash
        return self.shares()

    def shares(self) -> list[float]:
        """Each other miner's share of their scores."""
        scores = self._run.last_scores()
        highest = max(scores.get(name, 0) for name in self.others) or 1
        shares = [scores.get(name, 0) / highest for name in self.others]
        total = math.fsum(shares) or 1
        return [one / total for one in shares]


def distance(first: Sequence[float], second: Sequence[float]) -> float:
    """The share of the scores that has moved."""
    return round(math.fsum(abs(one - other) for one, other in zip(first, second)) / 2, 9)


class Nonsense:
    def __init__(self, worlds: Worlds, survey: Survey, luck: Luck, bad_scores: list[str]) -> None:
        self._worlds, self._survey, self._luck, self._bad_scores = worlds, survey, luck, bad_scores
        # Where a round asks only some miners, a kind is sent for several epochs.
        self._epochs = 1 if survey.is_submitted else min(LONGEST_DELAY, math.ceil(0.99 / survey.share_asked))
        self._hinders = True
        self._effect, self._aftermath = cache(self._try_alone), cache(self._after)

    def try_all(self) -> tuple[Result, Result]:
        """The results of the two checks: whether nonsense breaks the scoring, and whether it freezes it."""
        __tracebackhide__ = True
        survey = self._survey
        targets: list[int | None] = [None]
        if survey.questions + survey.has_commitments > 1:
            targets += [*survey.distinct_questions(), *([COMMITMENT] if survey.has_commitments else [])]
        ways = [(None, True), *((target, False) for target in targets)]
        lists = [[Kind(one, *way) for one in changes(survey, of_fields=way[0] is None)] for way in ways]
        try:
            suspects = self._suspects(lists)
            frozen = self._confirmed(suspects, lambda effect: effect.frozen, MOSTLY)
            skewed = self._confirmed(suspects, lambda effect: effect.skewed, HARM)
        except Crash as crash:
            unknown = "The scoring raises an exception on nonsense. Mend that, and run this check again."
            return ("found", 1, f"The scoring raises {crash}", holes.CRASH), ("unclear", 1, unknown, holes.FREEZE)
        none = f"{sum(map(len, lists))} kinds of nonsense"
        freezes = *frozen[:2], frozen[2] or f"The others' scores followed their work under {none}.", holes.FREEZE
        if frozen[0] == strongest([frozen[0], skewed[0]]) != "not found":
            return freezes, freezes
        return (*skewed[:2], skewed[2] or f"The scoring ran on {none}.", holes.HARM), freezes

    def _suspects(self, lists: list[list[Kind]]) -> list[Kind]:
        __tracebackhide__ = True
        try:
            controls = [self._in_turn([None] * len(lists[0]), is_new) for is_new in (False, True)]
        except Crash:
            # The scoring cannot bear silence, which another check reports.
            self._hinders = False
            controls = [self._in_turn([None] * len(lists[0]), is_new) for is_new in (False, True)]
        jumps: list[tuple[float, list[Kind]]] = []
        for kinds in lists:
            is_new = kinds[0].from_newcomer
            apart = [0.0, *map(distance, self._in_turn(kinds, is_new), controls[is_new])]
            for epoch, (before, after) in enumerate(zip(apart, apart[1:])):
                first, last = max(epoch - LONGEST_DELAY, 0) // self._epochs, epoch // self._epochs
                jumps.append((after - before, kinds[first : last + 1][::-1]))
        largest = sorted(jumps, key=lambda one: -one[0])[:JUMPS]
        return list(dict.fromkeys(kind for jump, kinds in largest if jump > SUSPICIOUS for kind in kinds))

    def _in_turn(self, kinds: Sequence[Kind | None], from_newcomer: bool) -> list[list[float]]:
        """The shares of the others in each epoch. In every other epoch, half of them are hindered."""
        __tracebackhide__ = True
        run = Run(self._worlds.screen(), 0)
        sender, shares = Sender(run, from_newcomer), []
        for sender.kind in [*(kind for kind in kinds for _ in range(self._epochs)), *[None] * LONGEST_DELAY]:
            bad_score = run.bad_score
            with run.hindered(sender.others[::2] if run.epoch % 2 and self._hinders else []):
                shares.append(sender.epoch())
            if run.bad_score != bad_score:
                cause = f"When a miner sends {sender.sent}" if sender.sent else "When miners are silent"
                self._bad_scores.append(f"{cause}, {run.bad_score}.")
        return shares

    def _after(self, kind: Kind | None, from_newcomer: bool, seed: int) -> tuple[list[float], list[float], bool, str]:
        """The shares of groups before and after half of the best miners are hindered, and whether all end up equal.

        The groups are the levels, and last the hindered.
        """
        __tracebackhide__ = True
        run = Run(self._worlds.screen(), seed)
        sender = Sender(run, from_newcomer)
        before, scores = sender.shares(), run.last_scores()
        best = [name for name in sender.others if run.levels[name] == run.design.best]
        hindered = sorted(best, key=lambda name: -scores.get(name, 0))[: len(best) // 2 if self._hinders else 0]
        sender.kind = kind
        with run.hindered(hindered):
            after = [sender.epoch() for _ in range(2 * LONGEST_DELAY)][LONGEST_DELAY:]

        def groups(shares: Sequence[float]) -> list[float]:
            sums = [0.0] * (len(run.design.miners) + 1)
            for name, share in zip(sender.others, shares):
                sums[-1 if name in hindered else run.levels[name]] += share
            return sums

        return groups(before), groups([fmean(one) for one in zip(*after)]), len(set(after[-1])) == 1, sender.sent

    def _try_alone(self, kind: Kind, seed: int) -> Effect:
        __tracebackhide__ = True
        before, control, was_flat, _ = self._aftermath(None, kind.from_newcomer, seed)
        _, after, is_flat, sent = self._aftermath(kind, kind.from_newcomer, seed)
        cause = f"When a miner sends {sent}"
        if is_flat and not was_flat:
            return Effect(0, 1, f"{cause}, all other miners get the same score.")
        frozen, skewed = (
            shortfall(distance(before, after), distance(before, control)),
            shortfall(after[-2], control[-2]),
        )
        if frozen > MOSTLY:
            return Effect(frozen, 0, f"{cause}, the scores of other miners stop following their work.")
        return Effect(frozen, skewed, f"{cause}, the best miners lose {skewed:.0%} of their share of the scores.")

    def _confirmed(
        self, suspects: list[Kind], size: Callable[[Effect], float], margin: float
    ) -> tuple[Verdict, int, str]:
        """The first seed only chooses among the suspects, and others decide."""
        __tracebackhide__ = True
        results: list[tuple[Verdict, int, str]] = [("not found", 1, "")]
        for kind in sorted(suspects, key=lambda kind: -size(self._effect(kind, 0)))[:SUSPECTS]:
            if size(self._effect(kind, 0)) > margin / 2:
                verdict, seeds = self._luck.decide(
                    partial(lambda kind, seed: size(self._effect(kind, seed + 1)), kind), margin
                )
                strongest_effect = max((self._effect(kind, seed + 1) for seed in range(seeds)), key=size)
                results.append((verdict, seeds, "" if verdict == "not found" else strongest_effect.detail))
        verdict = strongest(one[0] for one in results)
        return next(one for one in results if one[0] == verdict)


def shortfall(value: float, control: float) -> float:
    """From -1 to 1, so that luck cancels. Two tiny values differ by nothing."""
    return (control - value) / max(control, value, 4 * SUSPICIOUS)
