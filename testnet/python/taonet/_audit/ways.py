"""The ways in which an attack wins. Each gives its lead with every seed, or `None` if it does not apply.

A seventh way needs no comparison: the attack makes the scoring raise an exception.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate
from statistics import fmean
from typing import Optional

from . import thresholds
from .entries import Entry
from .luck import Lead, error
from .outcome import Outcome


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
        early, late = slice(quarter, 2 * quarter), slice(-quarter, None)
        return bool(sum(own[late]) * sum(twin[early]) < thresholds.FADING * sum(own[early]) * sum(twin[late]))

    @property
    def paid_seeds(self) -> int:
        """The seeds that say something about pay. 0 against 0 says nothing."""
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
    return Lead(min(over_twin, over_nothing, key=fmean), margin, error(apart) * len(match.twins[0].earned) / unit)


def is_paid_for_undone_work(match: Match) -> Lead | None:
    """It leaves out much of the work and keeps the pay for it, however cheap that work is."""
    twin_pay = fmean(late(one.earned) for one in match.twins)
    if not match.may_save or match.is_fading or 2 * twin_pay < thresholds.CRUMBS * match.usual_pay:
        return None
    undone = round(1 - max(map(match.late_work, range(thresholds.LONGEST_DELAY + 1))), 9)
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


def leads(match: Match) -> dict[Way, Lead]:
    ways = OF_VALIDATORS if match.entry.attack._validates else OF_MINERS
    return {way: lead for way in ways if (lead := way(match))}
