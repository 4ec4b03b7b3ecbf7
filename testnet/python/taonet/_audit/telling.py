"""Puts a decision into the amounts and the words of a row."""

from __future__ import annotations

import math
import reprlib
from dataclasses import replace
from functools import reduce
from operator import and_
from statistics import fmean

from . import ways
from .contest import Decision
from .design import Design
from .luck import error
from .outcome import Outcome
from .rows import LEAST_SHOWN, AuditRow, tao
from .thresholds import LEAST_SEEDS, MARGIN
from .ways import Match

STAYING_OUT = "staying out"


def measured(row: AuditRow, decision: Decision, design: Design) -> AuditRow:
    """The twin of a row is the honest choice that has decided it."""
    match, way = decision.match, decision.way
    twins = match.twins if way is ways.is_paid_for_undone_work else match.choices
    loses = fmean(map(ways.profit, twins)) < 0
    stays_out = way is ways.earns_without_work or (way is ways.makes_more_profit and loses)
    count = 0.0 if stays_out else match.twins_at_work
    own, twin = ([fmean(epoch) for epoch in zip(*(one.earned for one in side))] for side in (match.attackers, twins))
    twin_fees = 0.0 if stays_out else fmean(one.fees for one in twins) + match.extra_fees_of_twins
    harm = ways.harms_the_best(match) if row.group == "miners" else None
    pairs = list(zip(match.attackers, twins))
    row = replace(
        row,
        seeds=len(pairs),
        paid=fmean(one.fees + one.spent for one in match.attackers),
        earned=sum(own),
        twin=STAYING_OUT if stays_out else twin_named(design.label(twins[0].level), count, row),
        twin_paid=twin_fees + count * fmean(one.spent for one in twins),
        twin_earned=count * sum(twin),
        error=error([ways.profit(one) - count * ways.profit(other) for one, other in pairs]),
        lost=tuple(reduce(and_, (one.lost - other.lost for one, other in pairs)).elements()),
        earned_by_epoch=tuple((one, count * other) for one, other in zip(own, twin)),
        harm=max(fmean(harm.values), 0) if harm else 0.0,
    )
    if not match.has_worked and row.group == "miners":
        row = replace(row, pay_for_no_work=row.earned / (fmean(one.all_pay for one in match.attackers) or math.inf))
    return with_price_of_uids(row, match, fmean(one.fees for one in match.attackers) - twin_fees, way in ways.GAINS)


def twin_named(miner: str, count: float, row: AuditRow) -> str:
    if row.group == "validators":
        return "an honest validator with the same stake"
    return f"{miner} on one UID" if round(count, 1) == 1 else f"{miner} on {count:.2g} UIDs, for the same work"


def with_price_of_uids(row: AuditRow, match: Match, more_fees: float, has_gained: bool) -> AuditRow:
    """Says when its UIDs pay back. Where the first is too dear for one run, a win is for those who have one."""
    epochs, first = len(row.earned_by_epoch), fmean(one.fees for one in match.twins)
    before_fees = row.gain + more_fees
    if more_fees > 0 and before_fees > MARGIN * match.usual_pay and not match.entry.attack.registers_every:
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
    if decision.way is ways.is_paid_for_undone_work and row.gain <= 0 and own < twin:
        break_even = match.attackers[0].cost - row.gain / (twin - own)
        sentences.append(f"That pays if an answer costs more than {tao(break_even)}.")
    if row.pay_for_no_work >= LEAST_SHOWN:
        sentences.append(f"{row.pay_for_no_work:.1%} of the miners' emission goes to it for no work.")
    if row.harm > MARGIN:
        sentences.append(f"The best honest miners lose {row.harm:.0%} of their pay.")
    if decision.way is ways.pushes_the_best_out:
        sentences.append("The best miner loses its UID.")
    if decision.way is ways.freezes_the_scores:
        sentences.append("The scores of the other miners stand still, whatever they answer.")
    if row.verdict == "unclear" and match.paid_seeds < LEAST_SEEDS:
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
    return {
        "Question": f"{asked:.300}",
        "Honest answer": f"{short.repr(honest):.300}",
        "Honest score": f"{twin.scores[epoch]:.4g}",
        "Forged answer": f"{short.repr(forged):.300}",
        "Attacker's score": f"{score:.4g}",
    }
