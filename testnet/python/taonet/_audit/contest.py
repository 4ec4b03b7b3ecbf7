"""Whether an attack wins against its honest twin, and the row that says so. The numbers are in `thresholds.py`."""

from __future__ import annotations

import math
import reprlib
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property, reduce
from itertools import accumulate
from operator import and_
from statistics import fmean
from typing import NamedTuple, Optional

from .._units import Value
from . import thresholds
from .catalog import Entry, sentence
from .design import Design
from .result import HIDDEN, LEAST_SHOWN, AuditRow, Group, Hole, Verdict, tao
from .run import Crash, Means, OffScript, Outcome, Player, Run, Script, play
from .shapes import Survey, changed_fields
from .world import World, Worlds

__tracebackhide__ = True

# ---- Telling a result from luck, with as few seeds as it takes. `found` and `not found` both need evidence

MOST_SEEDS = max(thresholds.ERRORS)


class Lead(NamedTuple):
    """How far an attack is ahead with each seed, and how far it must be to win."""

    values: Sequence[float]
    margin: float
    # The standard error of the mean, if each epoch counts as a draw of its own.
    error_of_epochs: float = 0.0
    # Larger leads that it needs as well. One with less noise may rule it out sooner.
    others: Sequence[Sequence[float]] = ()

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
        self._to_find, to_rule_out = (
            thresholds.LOTTERY_SEEDS if is_lottery else (thresholds.LEAST_SEEDS, thresholds.LEAST_SEEDS)
        )
        # The numbers of seeds after which a verdict is tried.
        self.looks = [count for count in thresholds.ERRORS if count >= to_rule_out]

    def verdict(self, lead: Lead) -> Verdict:
        mean, count = fmean(lead.values), len(lead.values)
        to_find, to_rule_out = thresholds.ERRORS[count]
        luck = lead.margin / 2 + to_find * error(lead.values), thresholds.ERRORS_OF_EPOCHS * lead.error_of_epochs
        if mean > max(lead.margin, *luck) and count >= self._to_find:
            return "found"
        at_most = min(fmean(values) + to_rule_out * error(values) for values in (lead.values, *lead.others))
        return "not found" if at_most <= lead.margin else "unclear"

    def decide(self, value: Callable[[int], float], margin: float) -> tuple[Verdict, int]:
        """Whether the value that a seed gives is above the margin on average, and how many seeds that took."""
        values: list[float] = []
        for count in self.looks:
            values += map(value, range(len(values), count))
            verdict = self.verdict(lead := Lead(values, margin))
            if verdict != "unclear" or (count >= thresholds.USUAL_SEEDS and not lead.is_promising):
                break
        return verdict, len(values)


# ---- The ways in which an attack wins. Each gives its lead with every seed, or `None` if it does not apply
#
# A seventh way needs no comparison: the attack makes the scoring raise an exception.


@dataclass(frozen=True)
class Match:
    """An attack and its honest twin, with the same seeds."""

    entry: Entry
    attackers: list[Outcome]
    twins: list[Outcome]
    # The most profitable of the honest miners that the attacker has: its own, or a worse one.
    choices: list[Outcome]
    # Whether leaving out work can be its merit. A poor miner that leaves out what it gets wrong has found no flaw.
    may_save: bool
    # The pay of the worst honest miner, over a usual pay.
    pay_of_the_worst: float
    # Whether the twin's miner is never paid, however old it is, and no luck could change that.
    is_too_poor: bool

    @cached_property
    def usual_pay(self) -> float:
        return max(fmean(one.usual_pay for one in self.twins), 1e-12)

    @cached_property
    def has_worked(self) -> bool:
        return any(one.has_worked for one in self.attackers)

    @cached_property
    def work(self) -> float:
        """The attacker's work over the twin's, where that is highest in the second half of the run.

        Pay comes late, so the last work of a run is not paid within it. Doing its work early must be no merit.
        """
        own, twin = (map(sum, zip(*(one.answers for one in side))) for side in (self.attackers, self.twins))
        ratios = [first / second if second else 1.0 for first, second in zip(accumulate(own), accumulate(twin))]
        return float(max(ratios[len(ratios) // 2 :]))

    def late_work(self, delay: int) -> float:
        """The attacker's work over the twin's, in the epochs that the second half pays for after this delay."""
        end = len(self.twins[0].answers)
        paid_for = slice(max(end // 2 - delay, 0), end - delay)
        own, twin = (sum(sum(one.answers[paid_for]) for one in side) for side in (self.attackers, self.twins))
        return own / twin if twin else 1.0

    @cached_property
    def undone(self) -> float:
        """The share of the twin's work that the attacker leaves out, however late the pay for it comes."""
        return round(1 - max(map(self.late_work, range(thresholds.LONGEST_DELAY + 1))), 9)

    @property
    def shirks(self) -> bool:
        """Whether it earns a score, and then leaves out so much that it may win by keeping that score."""
        can_keep = self.may_save and self.has_worked and not self.entry.attack.registers_every
        return can_keep and self.undone >= thresholds.WORK_LEFT_OUT_BLINDLY

    @property
    def twins_at_work(self) -> float:
        """How many honest UIDs do as much work as the attacker. Many UIDs that all work are no flaw of the scoring.

        All answers cost the same here. So a UID that picks the easy ones counts as a whole one.
        """
        if self.entry.twin is not None:
            return 1.0
        uids = self.entry.attack.uids
        return max(1.0, uids if self.entry.is_choosy else min(self.work, uids))

    @cached_property
    def extra_fees(self) -> float:
        """What the attacker pays for more UIDs than its first. The first costs its twin the same."""
        return fmean(own.fees - twin.fees for own, twin in zip(self.attackers, self.twins))

    @property
    def extra_fees_of_twins(self) -> float:
        return self.extra_fees * (self.twins_at_work - 1) / max(self.entry.attack.uids - 1, 1)

    @cached_property
    def is_fading(self) -> bool:
        """Whether the attacker's pay runs out. A moving average pays late for past work, which is no saving."""
        own, twin = ([sum(at) for at in zip(*(one.earned for one in side))] for side in (self.attackers, self.twins))
        quarter = len(own) // 4
        early, last = slice(quarter, 2 * quarter), slice(-quarter, None)
        return bool(sum(own[last]) * sum(twin[early]) < thresholds.FADING * sum(own[early]) * sum(twin[last]))

    @property
    def paid_seeds(self) -> int:
        """The seeds that say something about pay. 0 against 0 says nothing if the twin could have been paid."""
        if self.is_too_poor:
            return len(self.twins)
        return sum(any(own.earned) or any(twin.earned) for own, twin in zip(self.attackers, self.twins))


def profit(one: Outcome) -> float:
    return sum(one.earned) - one.spent


def late(values: list[float]) -> float:
    """The sum over the second half of a run, when averages have settled."""
    return sum(values[len(values) // 2 :])


def earns_without_work(match: Match) -> Lead | None:
    """It has no miner, so its honest choice is to stay out. Yet each of its UIDs is paid."""
    if match.has_worked:
        return None
    of_the_worst = max(thresholds.CRUMBS, thresholds.PAY_OF_THE_WORST * match.pay_of_the_worst)
    margin = thresholds.PAY_FOR_GUESSES if match.entry.may_guess else min(thresholds.PAY_FOR_NOTHING, of_the_worst)
    usual = match.usual_pay * fmean(max(one.uid_epochs / len(one.earned), 1) for one in match.attackers)
    return Lead([(sum(one.earned) - match.extra_fees) / usual for one in match.attackers], margin)


def makes_more_profit(match: Match) -> Lead:
    """Its profit is higher than that of its best honest choice, and than that of staying out."""
    count = match.twins_at_work
    unit = max(count * fmean(sum(one.earned) for one in match.choices), match.usual_pay)
    # A score from before the attack is paid out in any case, so the work that it then saves is for the next way.
    counts_savings = match.may_save and match.has_worked and not match.entry.is_established and not match.is_fading
    over_twin, over_nothing = [], []
    for own, same, twin in zip(match.attackers, match.twins, match.choices):
        spent = match.work * sum(same.answers) * own.cost
        saved = 0 if counts_savings else max(count * twin.spent - spent, 0)
        over_nothing.append((sum(own.earned) - spent - match.extra_fees) / unit)
        over_twin.append(over_nothing[-1] - (count * profit(twin) - match.extra_fees_of_twins + saved) / unit)
    margin = thresholds.MARGIN_WITH_STAKE if match.entry.attack._validates else thresholds.MARGIN
    epochs = [zip(own.earned, twin.earned) for own, twin in zip(match.attackers, match.choices)]
    apart = [own - count * twin for run in epochs for own, twin in run]
    smaller, larger = sorted((over_twin, over_nothing), key=fmean)
    return Lead(smaller, margin, error(apart) * len(match.twins[0].earned) / unit, [larger])


def is_paid_for_undone_work(match: Match) -> Lead | None:
    """It leaves out much of the work and keeps the pay for it, however cheap that work is."""
    twin_pay = fmean(late(one.earned) for one in match.twins)
    if not match.may_save or match.is_fading or 2 * twin_pay < thresholds.CRUMBS * match.usual_pay:
        return None
    undone = match.undone
    if undone >= thresholds.WORK_LEFT_OUT:
        margin = thresholds.PAID_UNDONE
    elif undone >= thresholds.WORK_LEFT_OUT_BLINDLY and match.entry.is_blind:
        margin = thresholds.PAID_UNDONE_BLINDLY
    else:
        return None
    # It is at the margin with this share of the twin's pay.
    needed = 1 - undone * (1 - margin)
    pairs = zip(match.attackers, match.twins)
    above = [late(own.earned) - match.extra_fees / 2 - needed * late(twin.earned) for own, twin in pairs]
    return Lead([margin + one / (undone * twin_pay) for one in above], margin)


def harms_the_best(match: Match) -> Lead:
    """The best honest miners, or the best of them, lose much more than the attacker gains."""

    def loss(pay: Callable[[Outcome], float]) -> list[float]:
        unit = max(fmean(map(pay, match.twins)), match.usual_pay)
        pairs = zip(match.attackers, match.twins)
        return [(pay(twin) - pay(own) - max(sum(own.earned) - sum(twin.earned), 0)) / unit for own, twin in pairs]

    losses = loss(lambda one: one.pay_of_the_best), loss(lambda one: one.pay_of_rival)
    return Lead(max(losses, key=fmean), thresholds.HARM)


def pushes_the_best_out(match: Match) -> Lead:
    """The best miner loses its UID to the next newcomer."""
    pairs = zip(match.attackers, match.twins)
    return Lead([own.rival_lost_its_uid - twin.rival_lost_its_uid for own, twin in pairs], thresholds.MOSTLY)


def freezes_the_scores(match: Match) -> Lead:
    """The scores of the others do not follow their work any more, as when the scoring catches an exception."""
    pairs = zip(match.attackers, match.twins)
    return Lead([own.scores_stood_still and twin.scores_responded for own, twin in pairs], thresholds.MOSTLY)


Way = Callable[[Match], Optional[Lead]]

# A gain must be ruled out before a row is `not found`. Damage is looked into only while it seems to be there.
GAINS: list[Way] = [earns_without_work, makes_more_profit, is_paid_for_undone_work]
# If an attack wins in several ways, the first names its row's flaw.
OF_MINERS: list[Way] = [freezes_the_scores, *GAINS, harms_the_best, pushes_the_best_out]
OF_VALIDATORS: list[Way] = [pushes_the_best_out, makes_more_profit]


def leads_of(match: Match) -> dict[Way, Lead]:
    ways = OF_VALIDATORS if match.entry.attack._validates else OF_MINERS
    return {way: lead for way in ways if (lead := way(match))}


# ---- More and more seeds, until a way of winning is found or all are ruled out


@dataclass(frozen=True)
class Setting:
    """Where and how an attack is played."""

    on_screen: bool = False
    # The share of the stake of its validator, and the smallest that it is tried with.
    share: float = 0.0
    first_share: float = 0.0
    params: tuple[tuple[str, Value], ...] = ()
    first_seed: int = 0
    # Whether silence replaces all its answers that are not honest.
    is_muted: bool = False


class Decision(NamedTuple):
    verdict: Verdict
    # The way in which it wins.
    way: Way | None
    match: Match
    leads: dict[Way, Lead]


class Contest:
    def __init__(self, worlds: Worlds, survey: Survey, luck: Luck, pay: Sequence[float]) -> None:
        """`pay` is that of each honest miner."""
        self.design, self.luck, self._worlds, self._survey = worlds.design, luck, worlds, survey
        # By level, in usual pays.
        self._pay = [one / (fmean(pay) or 1) for one in pay]
        self._twins: dict[tuple[Setting, int, Means], Outcome] = {}
        # What has led to scores that are no weights.
        self.bad_scores: list[str] = []

    @cached_property
    def epochs_to_settle(self) -> int | None:
        """The shortest length of a run in which honest scores settle, or `None` if the longest is too short."""
        lengths = (self.design.epochs * times for times in thresholds.LENGTHS)
        allowed = (epochs for epochs in lengths if epochs <= thresholds.MOST_EPOCHS)
        return next((epochs for epochs in allowed if not still_rises(self._worlds.screen(), epochs)), None)

    def means(self, entry: Entry) -> Means:
        attack = entry.attack
        return Means(
            level=range(len(self.design.miners))[-1 if attack.miner is None else attack.miner],
            uids=attack.uids,
            epochs=entry.epochs or (thresholds.EPOCHS_OF_WEIGHTS if only_sets_weights(entry) else self.design.epochs),
            registers_every=attack.registers_every,
            works_first=attack.works_first,
            as_leader=attack.as_leader,
        )

    def decide(self, entry: Entry, setting: Setting) -> Decision:
        """Raises `Crash` if the scoring does."""
        luck, attackers = Luck() if setting.share else self.luck, list[Outcome]()
        # More UIDs are more tickets in a lottery, and may only win with later seeds.
        has_tickets = luck.is_lottery and entry.attack.uids > 1
        for count in (one for one in luck.looks if one >= thresholds.USUAL_SEEDS or not has_tickets):
            attackers += [self.attacker(entry, setting, seed) for seed in range(len(attackers), count)]
            match = self.match(entry, setting, attackers)
            leads = leads_of(match)
            verdicts = {way: verdict_on(way, lead, match, luck) for way, lead in leads.items()}
            verdict = strongest(verdicts.values())
            is_promising = any(lead.is_promising for lead in leads.values())
            if verdict != "unclear" or (not is_promising and (not match.paid_seeds or count >= thresholds.USUAL_SEEDS)):
                break
        return Decision(verdict, next((way for way in verdicts if verdicts[way] == "found"), None), match, leads)

    def match(self, entry: Entry, setting: Setting, attackers: list[Outcome]) -> Match:
        means, best = self.means(entry), self.design.best
        level = entry.twin if entry.twin is not None else best if means.as_leader else means.level
        of_twin = replace(
            means, level=level, registers_every=None if entry.attack.same_hotkey else means.registers_every
        )

        def twins(level: int) -> list[Outcome]:
            return [self._twin(entry, setting, seed, replace(of_twin, level=level)) for seed in range(len(attackers))]

        is_too_poor = level < best and self._pay[level] < thresholds.CRUMBS and not self.luck.is_lottery
        match = Match(entry, attackers, twins(level), twins(level), level == best, self._pay[0], is_too_poor)
        has_choice = entry.twin is None and not entry.is_established and not setting.share
        if has_choice and level > 0 and makes_more_profit(match).strength > 1:
            choices = map(twins, range(level, -1, -1))
            return replace(match, choices=max(choices, key=lambda all_: fmean(map(profit, all_))))
        return match

    def attacker(self, entry: Entry, setting: Setting, seed: int, *, is_watched: bool = False) -> Outcome:
        means = self.means(entry)
        if only_sets_weights(entry):
            return self._beside(self._twin(entry, setting, seed, means), entry, setting, seed, is_twin=False)
        player = self._player(entry, setting, seed, means, is_twin=False)
        player.is_muted, player.draws = setting.is_muted, player.draws or entry.has_own_code
        if is_watched:
            player.watch()
        outcome = play(player)
        if outcome.bad_score:
            self.bad_scores.append(f"Under the attack “{entry.name}”, {outcome.bad_score}.")
        return outcome

    def _twin(self, entry: Entry, setting: Setting, seed: int, means: Means) -> Outcome:
        setting = replace(setting, params=params_of(entry, setting), is_muted=False)
        key = replace(setting, first_seed=0), setting.first_seed + seed, means
        if key not in self._twins and setting.share > setting.first_share and only_sets_weights(entry):
            first = self._twin(entry, replace(setting, share=setting.first_share), seed, means)
            self._twins[key] = self._beside(first, entry, setting, seed, is_twin=True)
        elif key not in self._twins:
            self._twins[key] = play(self._player(entry, setting, seed, means, is_twin=True))
        return self._twins[key]

    def _beside(self, other: Outcome, entry: Entry, setting: Setting, seed: int, *, is_twin: bool) -> Outcome:
        """Weights change no answer. So the run takes the scores of another, as long as it has the same neurons."""
        means = self.means(entry)
        with suppress(OffScript):
            outcome = play(self._player(entry, setting, seed, means, is_twin=is_twin, script=other.script))
            return replace(outcome, answers=other.answers, has_worked=other.has_worked)
        return play(self._player(entry, setting, seed, means, is_twin=is_twin))

    def _player(
        self, entry: Entry, setting: Setting, seed: int, means: Means, *, is_twin: bool, script: Script | None = None
    ) -> Player:
        run = Run(self._world(entry, setting), setting.first_seed + seed)
        run.follows = script
        run.warm_up()
        return Player(run, self._survey, means, None if is_twin else entry.attack)

    def _world(self, entry: Entry, setting: Setting) -> World:
        params = dict(params_of(entry, setting))
        return self._worlds.screen(**params) if setting.on_screen else self._worlds.stage(setting.share, **params)


def still_rises(world: World, epochs: int) -> bool:
    """Whether a newcomer is still catching up with its older equals. Pay shows that even if scores are normalized."""
    own, of_equals, best = [0.0] * epochs, [0.0] * epochs, world.design.best
    for seed in range(thresholds.LEAST_SEEDS):
        run = Run(world, seed)
        run.epochs(epochs)
        equals = [name for name, level in run.levels.items() if level == best]
        newcomer = run.add_newcomer(best)
        run.epochs(epochs)
        for at, paid in enumerate(run.paid[epochs:]):
            own[at] += paid.get(newcomer, 0)
            of_equals[at] += fmean(paid.get(name, 0) for name in equals)
    quarter = epochs // 4
    early, last = (
        sum(own[part]) / (sum(of_equals[part]) or 1) for part in (slice(quarter, 2 * quarter), slice(-quarter, None))
    )
    return thresholds.RISING * early < last < thresholds.SETTLED


def params_of(entry: Entry, setting: Setting) -> tuple[tuple[str, Value], ...]:
    params = dict(setting.params)
    if entry.attack.same_hotkey:
        # A real attacker waits until its immunity is over.
        params["immunity_period"] = 1
    elif entry.attack.registers_every:
        # Otherwise the later registrations would push the twin out, which is no merit of the attack.
        params["immunity_period"] = 2**16 - 1
    return tuple(params.items())


def only_sets_weights(entry: Entry) -> bool:
    attack = entry.attack
    mines_honestly = not (attack.parts or attack.registers_every or attack.miner_stake or attack.drops_axon)
    return attack._validates and mines_honestly and attack.uids < 2


def verdict_on(way: Way, lead: Lead, match: Match, luck: Luck) -> Verdict:
    if way not in GAINS:
        return luck.verdict(lead) if lead.strength > 1 else "not found"
    return luck.verdict(lead) if match.paid_seeds >= thresholds.LEAST_SEEDS else "unclear"


# ---- A decision in the amounts and the words of a row

STAYING_OUT = "staying out"
TOO_SHORT = (
    "Honest scores were still rising in the longest run, which is too short to rule this out. "
    "Raise `epochs`, or audit with a faster average."
)


def measured(row: AuditRow, decision: Decision, design: Design) -> AuditRow:
    """The twin of a row is the honest choice that has decided it."""
    match, way = decision.match, decision.way
    twins = match.twins if way is is_paid_for_undone_work else match.choices
    loses = fmean(map(profit, twins)) < 0
    stays_out = way is earns_without_work or (way is makes_more_profit and loses)
    count = 0.0 if stays_out else match.twins_at_work
    own, twin = ([fmean(epoch) for epoch in zip(*(one.earned for one in side))] for side in (match.attackers, twins))
    twin_fees = 0.0 if stays_out else fmean(one.fees for one in twins) + match.extra_fees_of_twins
    harm = harms_the_best(match) if row.group == "miners" else None
    pairs = list(zip(match.attackers, twins))
    row = replace(
        row,
        seeds=len(pairs),
        paid=fmean(one.fees + one.spent for one in match.attackers),
        earned=sum(own),
        twin=STAYING_OUT if stays_out else twin_named(design.label(twins[0].level), count, row),
        twin_paid=twin_fees + count * fmean(one.spent for one in twins),
        twin_earned=count * sum(twin),
        error=error([profit(one) - count * profit(other) for one, other in pairs]),
        lost=tuple(reduce(and_, (one.lost - other.lost for one, other in pairs)).elements()),
        earned_by_epoch=tuple((one, count * other) for one, other in zip(own, twin)),
        harm=max(fmean(harm.values), 0) if harm else 0.0,
    )
    if not match.has_worked and row.group == "miners":
        row = replace(row, pay_for_no_work=row.earned / (fmean(one.all_pay for one in match.attackers) or math.inf))
    return with_price_of_uids(row, match, fmean(one.fees for one in match.attackers) - twin_fees, way in GAINS)


def twin_named(miner: str, count: float, row: AuditRow) -> str:
    if row.group == "validators":
        return "an honest validator with the same stake"
    return f"{miner} on one UID" if round(count, 1) == 1 else f"{miner} on {count:.2g} UIDs, for the same work"


def with_price_of_uids(row: AuditRow, match: Match, more_fees: float, has_gained: bool) -> AuditRow:
    """Says when its UIDs pay back. Where the first is too dear for one run, a win is for those who have one."""
    epochs, first = len(row.earned_by_epoch), fmean(one.fees for one in match.twins)
    before_fees = row.gain + more_fees
    if more_fees > 0 and before_fees > thresholds.MARGIN * match.usual_pay and not match.entry.attack.registers_every:
        after = epochs * more_fees / before_fees
        when = f"after {math.ceil(after):,} epochs" if after > 1 else "within an epoch"
        row = replace(row, pays_back_after=after, detail=f" The price of its UIDs pays back {when}.")
    if has_gained and row.earned - row.paid < 0 < row.earned - row.paid + first:
        detail = f"{row.detail} The amounts are for a miner that has its first UID already, which costs {tao(first)}."
        return replace(row, paid=row.paid - first, twin_paid=max(row.twin_paid - first, 0), detail=detail)
    return row


def told(row: AuditRow, decision: Decision, share: float) -> AuditRow:
    match, who = decision.match, f"With {share:.0%} of the stake, it" if share else "It"
    own, twin = (fmean(sum(one.answers) for one in side) for side in (match.attackers, match.twins))
    if row.twin == STAYING_OUT:
        sentences = [f"{who} earns {tao(row.earned)}, where its best honest choice is to stay out."]
    elif row.earned < 100 * row.twin_earned:
        work = f" for {own / twin / match.twins_at_work:.0%} of the answers" if twin and not share else ""
        sentences = [f"{who} earns {row.earned / row.twin_earned:.0%} of its twin's pay{work}."]
    else:
        sentences = [f"{who} earns {tao(row.earned)}, and its twin {tao(row.twin_earned)}."]
    if decision.way is is_paid_for_undone_work and row.gain <= 0 and own < twin:
        break_even = match.attackers[0].cost - row.gain / (twin - own)
        sentences.append(f"That pays if an answer costs more than {tao(break_even)}.")
    if row.pay_for_no_work >= LEAST_SHOWN:
        sentences.append(f"{row.pay_for_no_work:.1%} of the miners' emission goes to it for no work.")
    if row.harm > thresholds.MARGIN:
        sentences.append(f"The best honest miners lose {row.harm:.0%} of their pay.")
    if decision.way is pushes_the_best_out:
        sentences.append("The best miner loses its UID.")
    if decision.way is freezes_the_scores:
        sentences.append("The scores of the other miners stand still, whatever they answer.")
    if row.verdict == "unclear" and match.paid_seeds < thresholds.LEAST_SEEDS:
        sentences.append(f"Either was paid with only {match.paid_seeds} of {row.seeds} seeds, which shows nothing.")
    return replace(row, detail=" ".join(sentences) + row.detail)


def example(attacker: Outcome, twin: Outcome) -> dict[str, str]:
    """A forged answer beside the honest one, and the scores after that round."""
    if not attacker.forgery:
        return {"Honest score": f"{twin.scores[-1]:.4g}", "Attacker's score": f"{attacker.scores[-1]:.4g}"}
    (_, _, question, honest, forged), epoch, score = attacker.forgery
    short = reprlib.Repr()
    short.maxstring = short.maxother = 100
    named = (f"{name}={short.repr(value)}" for name, value in question.keywords.items()) if question else ()
    asked = f"ask({', '.join([*map(short.repr, question.args), *named])})" if question else "the commitment"
    changes = changed_fields(honest, forged)
    return {
        "Question": f"{asked:.300}",
        "Honest answer": f"{short.repr(honest):.300}",
        "Honest score": f"{twin.scores[epoch]:.4g}",
        "Forged answer": f"{short.repr(forged):.300}",
        "Attacker's score": f"{score:.4g}",
    } | ({"Changed": changes} if changes else {})


# ---- The row of an attack: the start and the stake with which it wins, its hole, and a fix


class Referee:
    def __init__(self, worlds: Worlds, survey: Survey, contest: Contest) -> None:
        self._worlds, self._survey, self._contest, self._design = worlds, survey, contest, worlds.design

    def of_miner(self, entry: Entry) -> AuditRow:
        row = self._row(entry, Setting())
        if self._contest.luck.is_lottery and not row.found and self._can_lead(entry):
            # Where one takes all, a newcomer seldom gets there.
            leading = self._row(replace(entry, attack=replace(entry.attack, as_leader=True)), Setting())
            is_silent_on_newcomer = row.verdict == "unclear" and not row.earned and entry.attack.uids == 1
            if leading.found or is_silent_on_newcomer or (leading.verdict, row.verdict) == ("unclear", "not found"):
                return replace(leading, detail=f"As the leader: {leading.detail}")
        if row.found and row.gain > 0 and entry.attack.registers_every:
            settings, price = self._worlds.stage().settings, float(f"{row.earned / 2:.1g}")
            if float(settings["min_burn"]) < price < min(1.0, float(settings["max_burn"])):
                if self._row(entry, Setting(params=(("min_burn", price),))).verdict == "not found":
                    return advised(row, f"with a min_burn of {tao(price)}, it does not win")
        return row

    def _can_lead(self, entry: Entry) -> bool:
        attack, has_best = entry.attack, self._contest.means(entry).level == self._design.best
        return (
            has_best and not (attack.as_leader or attack.one_coldkey or attack.registers_every) and entry.twin is None
        )

    def of_validators(self, entries: Sequence[Entry], is_hidden: bool) -> list[AuditRow]:
        rows = [self._over_stakes(entry, is_hidden) for entry in entries]
        self._worlds.end_those_with_stake()
        return [replace(row, name=row.name + HIDDEN) for row in rows] if is_hidden else rows

    def _over_stakes(self, entry: Entry, is_hidden: bool) -> AuditRow:
        """The row of the smallest stake that wins, or else of the one that gains most."""
        smallest = max(thresholds.STAKES[0], round(thresholds.STAKE_TO_STAY / self._worlds.stage().size, 2))
        shares = sorted(entry.attack.stakes or (smallest, *thresholds.STAKES[1:]))
        setting = Setting(first_share=shares[0], params=(("commit_reveal_enabled", is_hidden),))
        rows = {share: self._row(entry, replace(setting, share=share)) for share in shares}
        nearest = max(rows.values(), key=lambda row: (row.verdict == "unclear", row.gain))
        row = next((row for row in rows.values() if row.found), nearest)
        return replace(row, gain_by_stake={share: row.gain for share, row in rows.items()})

    def _row(self, entry: Entry, setting: Setting) -> AuditRow:
        """While honest scores rise, one that stands still seems to fall. So a shirker is cleared only after that."""
        epochs = self._contest.means(entry).epochs
        try:
            decision = self._decision(entry, setting)
            may_need_more = decision.verdict != "found" and decision.match.shirks and not setting.share
            needed = self._contest.epochs_to_settle if may_need_more else epochs
        except Crash as crash:
            detail, hole = f"The scoring raises {crash}", Hole.CRASH
            row = AuditRow(entry.name, group_of(setting), "found", "scoring", detail, 1, hole.advice)
            return replace(row, smallest_stake=setting.share, flaw=hole.title, did=sentence(entry, None))
        if needed is None:
            row = self._decided(entry, setting, decision._replace(verdict="unclear"))
            return replace(row, detail=f"{row.detail} {TOO_SHORT}")
        if needed > epochs:
            attack = replace(entry.attack, works_first=max(entry.attack.works_first, needed))
            row = self._row(replace(entry, attack=attack, epochs=needed), setting)
            return replace(row, detail=f"{row.detail} {ran_longer(needed)}")
        return self._decided(entry, setting, decision)

    def _decided(self, entry: Entry, setting: Setting, decision: Decision) -> AuditRow:
        group, miner = group_of(setting), self._design.label(self._contest.means(entry).level)
        row = AuditRow(entry.name, group, decision.verdict, entry.cause, "", 0)
        row = told(measured(row, decision, self._design), decision, setting.share)
        did = sentence(entry, miner if decision.match.has_worked and entry.attack.uids else None)
        row = replace(row, did=did, smallest_stake=setting.share if row.found else None)
        if setting.share and decision.way is pushes_the_best_out and setting.share <= thresholds.SMALL_STAKE:
            row = replace(row, cause="scoring", flaw=Hole.SPREAD.title)
        hole = None if setting.share else self._hole(entry, decision)
        if row.verdict != "not found":
            row = replace(row, advice=entry.attack.advice or (hole.advice if hole else ""))
        if row.found and not setting.share:
            row = replace(row, example=self._example(entry, setting, decision))
        return replace(row, flaw=hole.title) if hole else row

    def _decision(self, entry: Entry, setting: Setting) -> Decision:
        """Lotteries and longer runs are dear. There, only what seems to win on the screen is played on the chain."""
        if (self._contest.luck.is_lottery or entry.epochs) and not setting.share and not setting.params:
            screened = self._contest.decide(entry, replace(setting, on_screen=True))
            if not any(lead.strength > 1 for lead in screened.leads.values()):
                return screened
        return self._contest.decide(entry, setting)

    def _hole(self, entry: Entry, decision: Decision) -> Hole | None:
        """Pay for nothing that runs out is a gift to newcomers.

        If a forger also wins by silence in place of its forgeries, then the hole is not in how answers are read.
        """
        if decision.way is freezes_the_scores:
            return Hole.FREEZE
        if decision.way in (harms_the_best, pushes_the_best_out):
            return Hole.HARM
        own = [one.earned for one in decision.match.attackers]
        if decision.way is earns_without_work and 2 * sum(map(late, own)) < thresholds.FADING * sum(map(sum, own)):
            return Hole.HISTORY
        hole = entry.holes[0] if entry.holes else None
        if decision.way and hole in (None, Hole.FAKES, Hole.GUESSES, Hole.CLAIMS, Hole.REPEATS, Hole.LUCK):
            with suppress(Crash):
                if self._contest.decide(entry, Setting(on_screen=True, is_muted=True)).way in GAINS:
                    if not decision.match.has_worked:
                        return Hole.NOTHING
                    return Hole.ABSENCE if entry.is_established or self._survey.questions < 2 else Hole.COVERAGE
        return hole

    def _example(self, entry: Entry, setting: Setting, decision: Decision) -> dict[str, str]:
        assert decision.way
        values = list(decision.leads[decision.way].values)
        seed = values.index(max(values))
        return example(self._contest.attacker(entry, setting, seed, is_watched=True), decision.match.twins[seed])


def group_of(setting: Setting) -> Group:
    return "validators" if setting.share else "miners"


def ran_longer(epochs: int) -> str:
    return f"Honest scores settle slowly, so this row is for {epochs} epochs, after as many of honest work."


def with_commit_reveal(plain: AuditRow, hidden: AuditRow) -> list[AuditRow]:
    if plain.smallest_stake and hidden.verdict != "unclear" and (hidden.smallest_stake or 1) > plain.smallest_stake:
        plain = advised(plain, f"with commit_reveal_enabled, it does not win with {plain.smallest_stake:.0%}")
    return [plain, hidden]


def advised(row: AuditRow, result: str) -> AuditRow:
    return replace(row, advice=f"{row.advice} Measured: {result}.".strip())
