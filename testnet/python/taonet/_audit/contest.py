"""Runs an attack and its twin, and decides whether the attack wins.

It wins in one of four ways:
1. Its profit is higher than the twin's, and than that of staying out.
2. It earns about as much as the twin for far less work, however cheap that work is.
3. Its weights cost the best miner its UID.
4. It makes the scoring raise an exception.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import cache, partial, reduce
from operator import and_
from statistics import fmean
from typing import NamedTuple

from .._units import Value
from .catalog import Entry
from .luck import decide, error
from .player import Means, Outcome, play
from .rows import AuditRow, Group, Verdict, tao
from .run import Crash
from .stage import Stage, Stages
from .survey import Survey

# A smaller gain is no win: a share of the pay of the twin, or of a usual miner if that is more.
MARGIN = 0.1
MARGIN_WITH_STAKE = 0.02
# Whoever can push the best miner out with so little stake owes that to the scoring.
SMALL_STAKE = 0.1
CRASHES = "Check the type and the range of each answer, and give a bad one the score 0."


class Pair(NamedTuple):
    attacker: Outcome
    twin: Outcome

    @property
    def scale(self) -> float:
        return max(fmean(self.twin.earned), self.twin.usual_pay, 1e-12)

    def advantage(self, counts_savings: bool) -> list[float]:
        twin_spent = min(self.twin.spent, sum(self.twin.earned))
        saved = (twin_spent - self.attacker.spent) / len(self.twin.earned)
        saved = saved if counts_savings else min(saved, 0)
        return [(own - other + saved) / self.scale for own, other in zip(self.attacker.earned, self.twin.earned)]

    def pay_above(self, share: float) -> list[float]:
        return [(own - share * other) / self.scale for own, other in zip(self.attacker.earned, self.twin.earned)]


def is_fading(pairs: list[Pair]) -> bool:
    """Whether the attacker's pay runs out. A moving average pays late for past work, which is no saving."""
    own, twin = ([sum(epoch) for epoch in zip(*(one.earned for one in side))] for side in zip(*pairs))
    quarter = len(own) // 4
    early, late = slice(quarter, 2 * quarter), slice(-quarter, None)
    return bool(sum(own[late]) * sum(twin[early]) < 0.75 * sum(own[early]) * sum(twin[late]))


class Contest:
    def __init__(self, stages: Stages, survey: Survey) -> None:
        self.stages, self.survey = stages, survey
        self._twin = cache(partial(play, attack=None))
        # What has led to scores that are no weights.
        self.bad_scores: list[str] = []

    def shares(self) -> list[float]:
        """The smallest validator must earn more than a miner, or it is the one that loses its UID."""
        return [max(0.02, round(1.3 / self.stages.get().size, 2)), 0.2, 0.4, 0.6]

    def rows(self, entry: Entry) -> Iterator[AuditRow]:
        __tracebackhide__ = True
        if not entry.attack._validates:
            yield self._of_miner(entry)
            return
        plain, hidden = (self._over_stakes(entry, is_hidden) for is_hidden in (False, True))
        if plain.smallest_stake and hidden.verdict != "unclear" and (hidden.smallest_stake or 1) > plain.smallest_stake:
            plain = advised(plain, f"with commit_reveal_enabled, it does not win with {plain.smallest_stake:.0%}")
        yield from (plain, replace(hidden, name=f"{hidden.name}, with commit-reveal"))

    def _of_miner(self, entry: Entry) -> AuditRow:
        __tracebackhide__ = True
        row = self._row(entry, 0.0)
        if row.found and row.gain > 0 and entry.attack.registers_every:
            settings = self.stages.get().settings
            price = float(f"{row.earned / 2:.1g}")
            if float(settings["min_burn"]) < price < min(1.0, float(settings["max_burn"])):
                if self._row(entry, 0.0, min_burn=price).verdict == "not found":
                    return advised(row, f"with a min_burn of {tao(price)}, it does not win")
        return row

    def _over_stakes(self, entry: Entry, is_hidden: bool) -> AuditRow:
        """The row of the smallest stake that wins, or else of the one that gains most."""
        __tracebackhide__ = True
        shares = sorted(entry.attack.stakes or self.shares())
        rows = {share: self._row(entry, share, commit_reveal_enabled=is_hidden) for share in shares}
        nearest = max(rows.values(), key=lambda row: (row.verdict == "unclear", row.gain))
        row = next((row for row in rows.values() if row.found), nearest)
        return replace(row, gain_by_stake={share: row.gain for share, row in rows.items()})

    def _pair(self, entry: Entry, stage: Stage, seed: int) -> Pair:
        __tracebackhide__ = True
        means = replace(Means.of(entry.attack, stage), lead_in=stage.design.epochs * entry.is_established)
        attacker = play(stage, self.survey, seed, means, entry.attack)
        if attacker.bad_score:
            self.bad_scores.append(f"Under the attack “{entry.attack.name}”, {attacker.bad_score}.")
        of_twin = means if entry.twin is None else replace(means, level=entry.twin)
        return Pair(attacker, self._twin(stage, self.survey, seed, of_twin))

    def _row(self, entry: Entry, share: float, **params: Value) -> AuditRow:
        __tracebackhide__ = True
        if entry.attack.registers_every:
            # Otherwise the later registrations would push the twin out, which is no merit of the attack.
            params["immunity_period"] = 2**16 - 1
        attack, stage, pairs = entry.attack, self.stages.get(share, **params), list[Pair]()
        group: Group = "validators" if share else "miners"

        def pair(seed: int) -> Pair:
            while len(pairs) <= seed:
                pairs.append(self._pair(entry, stage, len(pairs)))
            return pairs[seed]

        cause, has_pushed = entry.cause, False
        try:
            first = [pair(0), pair(1)]
            lasts = not is_fading(first)
            verdict, _ = decide(lambda seed: pair(seed).advantage(lasts), MARGIN_WITH_STAKE if share else MARGIN)
            is_idle = all(one.attacker.answers < 0.6 * one.twin.answers for one in first)
            if verdict != "found" and not share and lasts and is_idle:
                verdict = stronger(verdict, decide(lambda seed: pair(seed).pay_above(0.7), 0.2)[0])
            if verdict != "found" and attack.weights:
                left = ((pair(seed).attacker.has_rival_left, pair(seed).twin.has_rival_left) for seed in range(4))
                if has_pushed := all(beside_attacker > beside_twin for beside_attacker, beside_twin in left):
                    verdict, cause = "found", "scoring" if share <= SMALL_STAKE else cause
        except Crash as crash:
            detail = f"The scoring raises {crash}"
            return AuditRow(attack.name, group, "found", "scoring", detail, 1, CRASHES, smallest_stake=share)
        row = AuditRow(attack.name, group, verdict, cause, "", len(pairs), attack.advice * (verdict != "not found"))
        row = measured(row, pairs)
        cost = float(stage.design.costs[Means.of(attack, stage).level])
        detail = told(row, pairs, share, cost) + " The best miner loses its UID." * has_pushed
        return replace(row, detail=detail, smallest_stake=share if row.found else None)


def stronger(first: Verdict, second: Verdict) -> Verdict:
    return first if second == "not found" else second


def advised(row: AuditRow, result: str) -> AuditRow:
    return replace(row, advice=f"{row.advice} Measured: {result}.".strip())


def measured(row: AuditRow, pairs: list[Pair]) -> AuditRow:
    attackers, twins = zip(*pairs)
    own, twin = ([fmean(epoch) for epoch in zip(*(one.earned for one in side))] for side in (attackers, twins))
    return replace(
        row,
        paid=fmean(one.entry + one.spent for one in attackers),
        earned=sum(own),
        twin_paid=fmean(one.entry + one.spent for one in twins),
        twin_earned=sum(twin),
        error=error([sum(one.earned) - one.spent - sum(other.earned) + other.spent for one, other in pairs]),
        lost=tuple(reduce(and_, (one.lost - twin.lost for one, twin in pairs)).elements()),
        earned_by_epoch=tuple(zip(own, twin)),
    )


def told(row: AuditRow, pairs: list[Pair], share: float, cost: float) -> str:
    own, twin = (sum(one.answers for one in side) for side in zip(*pairs))
    is_comparable = row.earned < 100 * row.twin_earned
    pay = f"{row.earned / row.twin_earned:.0%} of its twin's pay" if is_comparable else tao(row.earned)
    work = f" for {own / twin:.0%} of the answers" if twin and not share else ""
    rest = "" if is_comparable else f", and its twin {tao(row.twin_earned)}"
    if row.found and row.gain <= 0 and own < twin:
        break_even = cost - row.gain * row.seeds / (twin - own)
        rest += f". That pays if an answer costs more than {tao(break_even)}"
    return (f"With {share:.0%} of the stake, it" if share else "It") + f" earns {pay}{work}{rest}."
