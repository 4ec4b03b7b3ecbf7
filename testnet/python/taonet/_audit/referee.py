"""Gives each attack its row: the start and the stake with which it wins, the hole that it wins through, and a fix."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from . import holes, ways
from .contest import Contest, Decision, Setting
from .entries import Entry, sentence
from .holes import Hole
from .rows import HIDDEN, AuditRow, Group, tao
from .run import Crash
from .survey import Survey
from .telling import example, measured, told
from .thresholds import FADING, SMALL_STAKE, STAKE_TO_STAY, STAKES
from .worlds import Worlds


class Referee:
    def __init__(self, worlds: Worlds, survey: Survey, contest: Contest) -> None:
        self._worlds, self._survey, self._contest, self._design = worlds, survey, contest, worlds.design

    def of_miner(self, entry: Entry) -> AuditRow:
        __tracebackhide__ = True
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
        __tracebackhide__ = True
        rows = [self._over_stakes(entry, is_hidden) for entry in entries]
        self._worlds.end_those_with_stake()
        return [replace(row, name=row.name + HIDDEN) for row in rows] if is_hidden else rows

    def _over_stakes(self, entry: Entry, is_hidden: bool) -> AuditRow:
        """The row of the smallest stake that wins, or else of the one that gains most."""
        __tracebackhide__ = True
        smallest = max(STAKES[0], round(STAKE_TO_STAY / self._worlds.stage().size, 2))
        shares = sorted(entry.attack.stakes or (smallest, *STAKES[1:]))
        setting = Setting(first_share=shares[0], params=(("commit_reveal_enabled", is_hidden),))
        rows = {share: self._row(entry, replace(setting, share=share)) for share in shares}
        nearest = max(rows.values(), key=lambda row: (row.verdict == "unclear", row.gain))
        row = next((row for row in rows.values() if row.found), nearest)
        return replace(row, gain_by_stake={share: row.gain for share, row in rows.items()})

    def _row(self, entry: Entry, setting: Setting) -> AuditRow:
        __tracebackhide__ = True
        group: Group = "validators" if setting.share else "miners"
        miner = self._design.label(self._contest.means(entry).level)
        try:
            decision = self._decision(entry, setting)
        except Crash as crash:
            row = AuditRow(entry.name, group, "found", "scoring", f"The scoring raises {crash}", 1, holes.CRASH.advice)
            return replace(row, smallest_stake=setting.share, flaw=holes.CRASH.title, did=sentence(entry, None))
        row = AuditRow(entry.name, group, decision.verdict, entry.cause, "", 0)
        row = told(measured(row, decision, self._design), decision, setting.share)
        did = sentence(entry, miner if decision.match.has_worked and entry.attack.uids else None)
        row = replace(row, did=did, smallest_stake=setting.share if row.found else None)
        if setting.share and decision.way is ways.pushes_the_best_out and setting.share <= SMALL_STAKE:
            row = replace(row, cause="scoring", flaw=holes.SPREAD.title)
        hole = None if setting.share else self._hole(entry, decision)
        if row.verdict != "not found":
            row = replace(row, advice=entry.attack.advice or (hole.advice if hole else ""))
        if row.found and not setting.share:
            row = replace(row, example=self._example(entry, setting, decision))
        return replace(row, flaw=hole.title) if hole else row

    def _decision(self, entry: Entry, setting: Setting) -> Decision:
        """A lottery needs many seeds. There, only an attack that seems to win on the screen is played on the chain."""
        __tracebackhide__ = True
        if self._contest.luck.is_lottery and not setting.share and not setting.params:
            screened = self._contest.decide(entry, replace(setting, on_screen=True))
            if not any(lead.strength > 1 for lead in screened.leads.values()):
                return screened
        return self._contest.decide(entry, setting)

    def _hole(self, entry: Entry, decision: Decision) -> Hole | None:
        """Pay for nothing that runs out is a gift to newcomers.

        If a forger also wins by silence in place of its forgeries, then the hole is not in how answers are read.
        """
        __tracebackhide__ = True
        if decision.way is ways.freezes_the_scores:
            return holes.FREEZE
        if decision.way in (ways.harms_the_best, ways.pushes_the_best_out):
            return holes.HARM
        own = [one.earned for one in decision.match.attackers]
        if decision.way is ways.earns_without_work and 2 * sum(map(ways.late, own)) < FADING * sum(map(sum, own)):
            return holes.HISTORY
        hole = entry.holes[0] if entry.holes else None
        if decision.way and hole in (None, holes.FAKES, holes.GUESSES, holes.CLAIMS, holes.REPEATS, holes.LUCK):
            with suppress(Crash):
                if self._contest.decide(entry, Setting(on_screen=True, is_muted=True)).way in ways.GAINS:
                    if not decision.match.has_worked:
                        return holes.NOTHING
                    return holes.ABSENCE if entry.is_established or self._survey.questions < 2 else holes.COVERAGE
        return hole

    def _example(self, entry: Entry, setting: Setting, decision: Decision) -> dict[str, str]:
        __tracebackhide__ = True
        assert decision.way
        values = list(decision.leads[decision.way].values)
        seed = values.index(max(values))
        return example(self._contest.attacker(entry, setting, seed, is_watched=True), decision.match.twins[seed])


def with_commit_reveal(plain: AuditRow, hidden: AuditRow) -> list[AuditRow]:
    if plain.smallest_stake and hidden.verdict != "unclear" and (hidden.smallest_stake or 1) > plain.smallest_stake:
        plain = advised(plain, f"with commit_reveal_enabled, it does not win with {plain.smallest_stake:.0%}")
    return [plain, hidden]


def advised(row: AuditRow, result: str) -> AuditRow:
    return replace(row, advice=f"{row.advice} Measured: {result}.".strip())
