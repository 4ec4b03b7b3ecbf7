"""The runs without an attacker: those in which everybody is honest, and the checks."""

from __future__ import annotations

import math
import random
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache, partial
from itertools import combinations
from statistics import fmean, pstdev
from typing import Any, NamedTuple

from .._description import Function, invalid
from .._late import Late, unwrapped
from .._program import TaonetError
from . import thresholds
from .catalog import Entry
from .contest import MOST_SEEDS, TOO_SHORT, Contest, Luck, Setting, strongest
from .design import Attack, Part, Turn
from .result import KEPT_PAY, AuditRow, Cause, Hole, Verdict, tao
from .run import Crash, Run, random_state_kept
from .shapes import (
    COMMITMENT,
    Exchange,
    Question,
    Survey,
    attempted,
    changed_fields,
    each_inner_list,
    each_leaf,
    emptied,
    fingerprint,
    is_same,
    like,
    private,
    replaced,
    set_to,
    shown,
)
from .tricks import whole_question, works_once_per
from .world import World, Worlds

__tracebackhide__ = True

# ---- Honest runs


@dataclass(frozen=True)
class Baseline:
    # By level, and in the order of their UIDs: the TAO per epoch of the first miners, while they had a UID.
    pay: list[list[float]]
    bad_score: str
    epochs: int

    @property
    def is_lottery(self) -> bool:
        return pstdev(self.pay[-1]) > thresholds.LOTTERY * fmean(self.pay[-1])


def honestly(run: Run, epochs: int) -> None:
    try:
        run.epochs(epochs)
    except Crash as crash:
        when = "after a newcomer has joined" if len(run.answers) > len(run.world.incumbents) else "with honest miners"
        sentence = f"in epoch {run.epoch + 1}, {when}, the scoring raises {crash}"
        raise TaonetError("FunctionFailed", sentence, "Correct it; its traceback is above.") from crash.__cause__


def baseline(world: World, seed: int, *, is_mirrored: bool) -> Baseline:
    """Newcomers keep coming. In the mirrored run, the best and the worst miners have changed their hotkeys."""
    design = world.design
    run = Run(world, seed, range(design.best, -1, -1) if is_mirrored else None)
    honestly(run, 1)
    for number in range(design.epochs // 4):
        honestly(run, 4)
        run.add_newcomer(number % len(design.miners))
    honestly(run, 3)
    price, pay = world.price(0), [list[float]() for _ in design.miners]
    for name in world.incumbents:
        own = [paid[name] for paid in run.paid[thresholds.WARM_UP :] if name in paid]
        pay[run.levels[name]].append(price * fmean(own or [0]))
    if not any(map(any, pay)) and not run.bad_score:
        remedy = "Return scores above 0 for good miners. If the truth comes late, raise `epochs`."
        raise invalid(f"no honest miner was paid in {run.epoch} epochs", remedy)
    return Baseline(pay, run.bad_score, run.epoch)


def listen(run: Run, names: Iterable[str]) -> list[Exchange]:
    """The list to which the questions and the answers of these miners are added from now on."""
    exchanges, asked = list[Exchange](), Counter[tuple[int, str]]()

    def noted(name: str, function: Function, is_commitment: bool) -> Function:
        def call(*args: Any, **keywords: Any) -> Any:
            question = Question(args, keywords)
            answer = function(*args, **keywords)
            number = COMMITMENT if is_commitment else asked[run.rounds, name]
            asked[run.rounds, name] += not is_commitment
            seen = answer or run.commitment(name) if is_commitment else private(unwrapped(answer)[0])
            exchanges.append(Exchange(run.rounds, name, run.levels[name], number, question, seen))
            return answer

        return call

    for name in names:
        run.answers[name] = noted(name, run.answers[name], False)
        if name in run.commits:
            run.commits[name] = noted(name, run.commits[name], True)
    return exchanges


def surveyed(world: World) -> Survey:
    """It has a seed of its own, so that no attacker knows a later question."""
    run = Run(world, MOST_SEEDS)
    exchanges = listen(run, list(run.answers))
    honestly(run, thresholds.EPOCHS_OF_SURVEY)
    if not any(one.answer is not None for one in exchanges):
        remedy = "Call `miner.ask(...)` in the scoring and return an answer, or give the miners a method `commit`."
        raise invalid(f"no miner has answered or committed anything in {run.epoch} epochs", remedy)
    survey = Survey(exchanges, run.epoch * len(world.incumbents))
    survey.miners_draw = draw(run, survey.samples)
    return survey


def draw(run: Run, samples: list[Exchange]) -> bool:
    """Whether the honest miners use random numbers."""
    before = next_numbers()
    for level in range(len(run.design.miners)):
        answer, commit = run.calls.new_miner(level, may_fail=True)
        for one in samples:
            (commit if commit and one.number == COMMITMENT else answer)(*one.question.args, **one.question.keywords)
    return next_numbers() != before


def next_numbers() -> tuple[float, float]:
    numpy = sys.modules.get("numpy")
    with random_state_kept():
        return random.random(), numpy.random.random() if numpy else 0.0


# ---- The checks. Each is named for the flaw that it looks for

BAD_SCORES = "scores are negative or NaN"
# These two share their runs.
OF_NONSENSE = "nonsense breaks the scoring", "one miner freezes the scores"


class Checked(NamedTuple):
    verdict: Verdict
    seeds: int
    detail: str
    hole: Hole
    cause: Cause = "scoring"
    # In place of the hole's.
    advice: str = ""


class Baselines:
    """Each seed has two honest runs, one of them mirrored. Luck that clings to a hotkey cancels in their mean.

    The first seeds run on the chain. Those that only luck makes necessary run on the screen.
    """

    def __init__(self, worlds: Worlds) -> None:
        self._worlds = worlds
        self.one = cache(self._one)

    def _one(self, seed: int, is_mirrored: bool) -> Baseline:
        world = self._worlds.stage() if seed < thresholds.LEAST_SEEDS else self._worlds.screen()
        return baseline(world, seed, is_mirrored=is_mirrored)

    def both(self, seed: int) -> list[Baseline]:
        return [self.one(seed, False), self.one(seed, True)]

    def pay(self, *seeds: int) -> list[float]:
        """By level: the TAO that an honest miner earns in an epoch."""
        return [fmean(map(fmean, level)) for level in zip(*(one.pay for seed in seeds for one in self.both(seed)))]


class Checks:
    def __init__(self, worlds: Worlds, survey: Survey, baselines: Baselines, contest: Contest) -> None:
        self._worlds, self._design, self._baselines = worlds, worlds.design, baselines
        self._contest, self._luck, self._bad_scores = contest, contest.luck, contest.bad_scores
        self._silence, self._bad_score_of_silence = cache(self._try_silence), ""
        nonsense = cache(Nonsense(worlds, survey, contest.luck, contest.bad_scores).try_all)
        self.all: dict[str, Callable[[], Checked]] = {
            "pay ignores quality": self._quality,
            "pay depends on the UID": self._uid,
            "a new hotkey inherits": self._inheritance,
            "a better newcomer is not paid": self._unpaid_newcomer,
            "a better newcomer is replaced": self._replaced_newcomer,
            KEPT_PAY: self._kept_pay,
            "silence breaks the scoring": self._silence_row,
            OF_NONSENSE[0]: lambda: nonsense()[0],
            OF_NONSENSE[1]: lambda: nonsense()[1],
            "questions repeat": lambda: Checked(*repeated_questions(worlds.screen(), survey, contest), Hole.REPEATS),
            BAD_SCORES: self._scores,
        }

    def row(self, name: str) -> AuditRow:
        try:
            one = self.all[name]()
        except Crash as crash:
            one = Checked("found", 1, f"The scoring raises {crash}", Hole.CRASH)
        advice = "" if one.verdict == "not found" else one.advice or one.hole.advice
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
        return Checked(verdict, seeds, f"Pay per epoch, from worse to better: {listed}.", Hole.QUALITY)

    def _uid(self) -> Checked:
        def lead(seed: int) -> float:
            pay = [level for one in self._baselines.both(seed) for level in one.pay]
            low, high = (sum(sum(level[::step][: len(level) // 2]) for level in pay) for step in (1, -1))
            return (low - high) / (low + high or 1)

        verdict, seeds = self._either_way(lead, thresholds.UID_LEAD)
        detail = f"Of equal miners, the half with the lower UIDs gets {(1 + fmean(map(lead, range(seeds)))) / 2:.0%}."
        return Checked(verdict, seeds, detail, Hole.UID)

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
        return Checked(verdict, seeds, f"{detail} between a good and a bad miner's UID.", Hole.INHERITANCE)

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
            verdict, seeds, f"{detail} after {after} epochs, among miners {before} epochs older.", Hole.CLOSED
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

        stage, advice = self._worlds.stage(), Hole.IMMUNITY.advice
        verdict, seeds = Luck().decide(partial(is_replaced, stage), thresholds.MOSTLY)
        blocks = self._design.epochs * 3 // 4 * int(stage.settings["tempo"])
        if verdict == "found" and int(stage.settings["immunity_period"]) < blocks < 2**16:
            longer = partial(is_replaced, self._worlds.stage(immunity_period=blocks))
            if Luck().decide(longer, thresholds.MOSTLY)[0] == "not found":
                advice += f" Measured: with an immunity_period of {blocks}, it stays."
        what = {
            "found": "loses its UID to the next",
            "unclear": "sometimes loses its UID",
            "not found": "keeps its UID",
        }
        detail = f"A newcomer that is better than all {what[verdict]}."
        return Checked(verdict, seeds, detail, Hole.IMMUNITY, "network", advice)

    def _kept_pay(self) -> Checked:
        settled = self._contest.epochs_to_settle
        epochs = settled or self._design.epochs

        @cache
        def kept(seed: int) -> float:
            run = Run(self._worlds.screen(), seed)
            run.epochs(epochs)
            run.silence(name := run.leader())
            run.epochs(epochs)
            before, *after = (paid.get(name, 0) for paid in run.paid[-epochs - 1 :])
            return fmean(after[-2:]) / before if before else 0.0

        verdict, seeds = self._luck.decide(kept, thresholds.PAY_AFTER_SILENCE)
        share = fmean(map(kept, range(seeds)))
        detail = f"After {epochs} silent epochs, the best miner still gets {share:.0%} of its pay."
        if not settled and verdict != "found":
            verdict, detail = "unclear", f"{detail} {TOO_SHORT}"
        return Checked(verdict, seeds, detail, Hole.ABSENCE)

    def _try_silence(self) -> Checked:
        run = Run(self._worlds.screen(), 0)
        advice = "Give None the score 0, and handle a round in which all scores are 0."
        try:
            with run.unheard(list(run.answers)):
                run.epochs(2)
            run.register(run.newcomer())
            run.epochs(2)
        except Crash as crash:
            who = "all miners are" if run.epoch < 2 else "a newcomer is"
            return Checked("found", 1, f"When {who} silent, the scoring raises {crash}", Hole.CRASH, advice=advice)
        self._bad_score_of_silence = run.bad_score
        return Checked("not found", 1, "The scoring ran while all miners were silent, and then a newcomer.", Hole.CRASH)

    def _silence_row(self) -> Checked:
        checked = self._silence()
        if checked.verdict == "not found" and self._bad_score_of_silence:
            self._bad_scores.append(f"When miners are silent, {self._bad_score_of_silence}.")
        return checked

    def _scores(self) -> Checked:
        """It comes last, because it tells of all runs."""
        honest = [f"With honest miners, {one.bad_score}." for one in self._baselines.both(0) if one.bad_score]
        if not honest and not self._bad_scores:
            return Checked("not found", 1, "In all runs, each score was a finite number of 0 or more.", Hole.BAD_SCORES)
        detail = f"{[*honest, *self._bad_scores][0]} No validator can set that weight; the audit has counted it as 0."
        return Checked("found", 1, detail, Hole.BAD_SCORES)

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


# ---- Checks what one miner's nonsense does to the scores of the others
#
# One run sends each kind in turn, beside a control run without it. A kind after which the scores of the two part is a
# suspect, and gets runs of its own. In both, some miners get worse meanwhile, so that frozen scores stand out.

NONSENSE: list[Any] = ["", "nonsense", b"\xff", 0, -1, 1e30, math.nan, math.inf, True, [], [None], [[]], {}, {"": None}]
NUMBERS = -1e30, 0, 1e30, math.inf, math.nan
DEPTHS = 4
# The kinds after which the scores part most, and of those and the kinds before them, the ones that get more seeds.
JUMPS, SUSPECTS = 4, 2

Change = Callable[[Any], Any]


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
    fields = survey.fields(lambda _: True)[: thresholds.MOST_FIELDS]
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
        self._run, self._asked = run, Counter[int]()
        # The last nonsense: the honest answer, what it has sent in its place, and to which question.
        self._last: tuple[Any, Any, str] | None = None
        self.others = [name for name in run.world.incumbents if name != self.name and name in run.present]
        self._answer, run.answers[self.name] = run.answers[self.name], self._ask
        if commit := run.commits.get(self.name):
            run.commits[self.name] = partial(self._commit, commit)

    def _changed(self, honest: Any, number: int) -> Any:
        if not self.kind or self.kind.target not in (None, number):
            return honest
        answer = private(attempted(self.kind.change, honest))
        place = f" to question {number + 1}" if self.kind.target not in (None, COMMITMENT) else ""
        self._last = honest, answer, place
        return answer

    @property
    def sent(self) -> str:
        if not self._last:
            return ""
        honest, answer, place = self._last
        changes = changed_fields(honest, answer)
        return f"an answer{place} with {changes}" if changes else f"{shown(answer, 80)}{place}"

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
        self._epochs = 1 if survey.is_submitted else min(thresholds.LONGEST_DELAY, math.ceil(0.99 / survey.share_asked))
        self._hinders = True
        self._effect, self._aftermath = cache(self._try_alone), cache(self._after)

    def try_all(self) -> tuple[Checked, Checked]:
        """The results of the two checks: whether nonsense breaks the scoring, and whether it freezes it."""
        survey = self._survey
        targets: list[int | None] = [None]
        if survey.questions + survey.has_commitments > 1:
            targets += [*survey.distinct_questions(), *([COMMITMENT] if survey.has_commitments else [])]
        ways = [(None, True), *((target, False) for target in targets)]
        lists = [[Kind(one, *way) for one in changes(survey, of_fields=way[0] is None)] for way in ways]
        try:
            suspects = self._suspects(lists)
            frozen = self._confirmed(suspects, lambda effect: effect.frozen, thresholds.MOSTLY)
            skewed = self._confirmed(suspects, lambda effect: effect.skewed, thresholds.HARM)
        except Crash as crash:
            unknown = "The scoring raises an exception on nonsense. Mend that, and run this check again."
            breaks = Checked("found", 1, f"The scoring raises {crash}", Hole.CRASH)
            return breaks, Checked("unclear", 1, unknown, Hole.FREEZE)
        none = f"{sum(map(len, lists))} kinds of nonsense"
        followed = f"The others' scores followed their work under {none}."
        freezes = Checked(*frozen[:2], frozen[2] or followed, Hole.FREEZE)
        if frozen[0] == strongest([frozen[0], skewed[0]]) != "not found":
            return freezes, freezes
        return Checked(*skewed[:2], skewed[2] or f"The scoring ran on {none}.", Hole.HARM), freezes

    def _suspects(self, lists: list[list[Kind]]) -> list[Kind]:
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
                first, last = max(epoch - thresholds.LONGEST_DELAY, 0) // self._epochs, epoch // self._epochs
                jumps.append((after - before, kinds[first : last + 1][::-1]))
        largest = sorted(jumps, key=lambda one: -one[0])[:JUMPS]
        return list(dict.fromkeys(kind for jump, kinds in largest if jump > thresholds.SUSPICIOUS for kind in kinds))

    def _in_turn(self, kinds: Sequence[Kind | None], from_newcomer: bool) -> list[list[float]]:
        """The shares of the others in each epoch. In every other epoch, half of them are hindered."""
        run = Run(self._worlds.screen(), 0)
        sender, shares = Sender(run, from_newcomer), []
        for sender.kind in [*(kind for kind in kinds for _ in range(self._epochs)), *[None] * thresholds.LONGEST_DELAY]:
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
        run = Run(self._worlds.screen(), seed)
        sender = Sender(run, from_newcomer)
        before, scores = sender.shares(), run.last_scores()
        best = [name for name in sender.others if run.levels[name] == run.design.best]
        hindered = sorted(best, key=lambda name: -scores.get(name, 0))[: len(best) // 2 if self._hinders else 0]
        sender.kind = kind
        with run.hindered(hindered):
            after = [sender.epoch() for _ in range(2 * thresholds.LONGEST_DELAY)][thresholds.LONGEST_DELAY :]

        def groups(shares: Sequence[float]) -> list[float]:
            sums = [0.0] * (len(run.design.miners) + 1)
            for name, share in zip(sender.others, shares):
                sums[-1 if name in hindered else run.levels[name]] += share
            return sums

        return groups(before), groups([fmean(one) for one in zip(*after)]), len(set(after[-1])) == 1, sender.sent

    def _try_alone(self, kind: Kind, seed: int) -> Effect:
        before, control, was_flat, _ = self._aftermath(None, kind.from_newcomer, seed)
        _, after, is_flat, sent = self._aftermath(kind, kind.from_newcomer, seed)
        cause = f"When a miner sends {sent}"
        if is_flat and not was_flat:
            return Effect(0, 1, f"{cause}, all other miners get the same score.")
        frozen, skewed = (
            shortfall(distance(before, after), distance(before, control)),
            shortfall(after[-2], control[-2]),
        )
        if frozen > thresholds.MOSTLY:
            return Effect(frozen, 0, f"{cause}, the scores of other miners stop following their work.")
        return Effect(frozen, skewed, f"{cause}, the best miners lose {skewed:.0%} of their share of the scores.")

    def _confirmed(
        self, suspects: list[Kind], size: Callable[[Effect], float], margin: float
    ) -> tuple[Verdict, int, str]:
        """The first seed only chooses among the suspects, and others decide."""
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
    return (control - value) / max(control, value, 4 * thresholds.SUSPICIOUS)


# ---- Checks whether a miner can learn the questions by heart
#
# An honest run shows how often a question, one of its arguments or one of its items comes again. If a miner would soon
# have seen most, an attacker that remembers them gets as many epochs as that takes.

WHOLE, ITEMS = "questions", "items"


class Seen(NamedTuple):
    round: int
    key: bytes
    answer: Any


def arguments(question: Question) -> dict[str, Any]:
    named = {f"argument {at}": one for at, one in enumerate(question.args, 1)} | question.keywords
    inner = {str(key): value for one in named.values() if isinstance(one, dict) for key, value in one.items()}
    inner |= {key: value for one in named.values() for key, value in getattr(one, "__dict__", {}).items()}
    return dict(list((named | inner).items())[: thresholds.MOST_FIELDS])


def items_of(question: Question) -> list[Any]:
    return next((list(one) for one in arguments(question).values() if isinstance(one, (list, tuple))), [])


def has_an_item_for_each(answer: Any, items: list[Any]) -> bool:
    return isinstance(answer, (list, tuple)) and len(answer) == len(items) > 1


def keys_of(one: Exchange) -> Iterator[tuple[str, Seen]]:
    """What may decide an answer: the whole question, one of its arguments, or each of its items."""
    yield WHOLE, Seen(one.round, fingerprint(tuple(one.question)), one.answer)
    if len(named := arguments(one.question)) > 1:
        yield from ((name, Seen(one.round, fingerprint(value), one.answer)) for name, value in named.items())
    if has_an_item_for_each(one.answer, items := items_of(one.question)):
        yield from ((ITEMS, Seen(one.round, fingerprint(item), own)) for item, own in zip(items, one.answer))


def size_of_set(seen: list[Seen]) -> float:
    """The number of keys from which these seem to be drawn: the pairs from different rounds, over the equal ones."""

    def pairs(counts: Counter[Any]) -> int:
        return sum(count * (count - 1) for count in counts.values())

    equal = pairs(Counter(one.key for one in seen)) - pairs(Counter(one[:2] for one in seen))
    return (len(seen) * (len(seen) - 1) - pairs(Counter(one.round for one in seen))) / equal if equal else math.inf


def decides_the_answer(seen: list[Seen]) -> bool:
    first: dict[bytes, Seen] = {}
    again = [
        is_same(old.answer, one.answer) for one in seen if (old := first.setdefault(one.key, one)).round < one.round
    ]
    return sum(again) >= thresholds.AGREEMENT * len(again)


def remembers_items(turn: Turn) -> Any:
    items = items_of(Question(turn.args, turn.keywords))
    keys = list(map(fingerprint, items))
    answer = turn.work(sum(key not in turn.memory for key in keys) / len(keys) if len(keys) > 1 else 1)
    if not has_an_item_for_each(answer, items):
        return answer
    return like(answer, [turn.memory.setdefault(key, own) for key, own in zip(keys, answer)])


def remembers(what: str) -> Part:
    def argument(turn: Turn, name: str) -> bytes:
        return fingerprint(arguments(Question(turn.args, turn.keywords)).get(name, (turn.args, turn.keywords)))

    if what == ITEMS:
        return remembers_items
    return works_once_per(whole_question if what == WHOLE else partial(argument, name=what))


def repeated_questions(screen: World, survey: Survey, contest: Contest) -> tuple[Verdict, int, str]:
    run = Run(screen, MOST_SEEDS)
    best = [name for name, level in run.levels.items() if level == run.design.best][: thresholds.MINERS_OF_COUNT]
    exchanges, by_kind = listen(run, best), dict[str, list[Seen]]()
    run.epochs(thresholds.EPOCHS_OF_COUNT)
    for one in exchanges:
        for what, seen in keys_of(one) if one.number not in (COMMITMENT, *survey.standing) else []:
            by_kind.setdefault(what, []).append(seen)
    results: list[tuple[Verdict, int, str]] = []
    for what, all_ in by_kind.items():
        size = size_of_set(all_)
        epochs = size * len(best) * thresholds.EPOCHS_OF_COUNT / len(all_)
        if epochs <= thresholds.EPOCHS_TO_LEARN and (what == WHOLE or decides_the_answer(all_)):
            epochs = max(math.ceil(epochs), run.design.epochs)
            entry = Entry(Attack("remembers", [remembers(what)]), (Hole.REPEATS,), (), is_blind=True, epochs=epochs)
            verdict, _, match, _ = contest.decide(entry, Setting(on_screen=True))
            own, twin = (sum(one.answers[-1] for one in side) for side in (match.attackers, match.twins))
            pay, twin_pay = (
                sum(sum(one.earned[epochs // 2 :]) for one in side) for side in (match.attackers, match.twins)
            )
            things = what if what in (WHOLE, ITEMS) else f"values of {what}"
            detail = (
                f"The scoring seems to have about {size:,.0f} {things}. After {epochs} epochs, a miner that remembers"
            )
            detail += f" its answers earns {pay / (twin_pay or 1):.0%} of the honest pay"
            detail += f" for {own / (twin or 1):.0%} of the work."
            results.append((verdict, len(match.attackers), detail))
    verdict = strongest(one[0] for one in results)
    counted, to_learn = thresholds.EPOCHS_OF_COUNT, thresholds.EPOCHS_TO_LEARN
    none = f"In {counted} epochs, too few questions came again to learn them in {to_learn}."
    return next((one for one in results if one[0] == verdict), ("not found", 1, none))
