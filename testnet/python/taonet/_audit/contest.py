"""Plays an attack and its twin with more and more seeds, until a way of winning is found or all are ruled out."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from statistics import fmean
from typing import NamedTuple

from .._units import Value
from . import ways
from .entries import Entry
from .luck import Lead, Luck, strongest
from .outcome import Outcome, play
from .player import Means, Player
from .rows import Verdict
from .run import OffScript, Run, Script
from .survey import Survey
from .thresholds import EPOCHS_OF_WEIGHTS, LEAST_SEEDS, USUAL_SEEDS
from .ways import Match, Way
from .world import World
from .worlds import Worlds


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
        self._pay_of_the_worst = pay[0] / (fmean(pay) or 1)
        self._twins: dict[tuple[Setting, int, Means], Outcome] = {}
        # What has led to scores that are no weights.
        self.bad_scores: list[str] = []

    def means(self, entry: Entry) -> Means:
        attack = entry.attack
        return Means(
            level=range(len(self.design.miners))[-1 if attack.miner is None else attack.miner],
            uids=attack.uids,
            epochs=entry.epochs or (EPOCHS_OF_WEIGHTS if only_sets_weights(entry) else self.design.epochs),
            registers_every=attack.registers_every,
            works_first=attack.works_first,
            as_leader=attack.as_leader,
        )

    def decide(self, entry: Entry, setting: Setting) -> Decision:
        """Raises `Crash` if the scoring does."""
        __tracebackhide__ = True
        luck, attackers = Luck() if setting.share else self.luck, list[Outcome]()
        # More UIDs are more tickets in a lottery, and may only win with later seeds.
        has_tickets = luck.is_lottery and entry.attack.uids > 1
        for count in (one for one in luck.looks if one >= USUAL_SEEDS or not has_tickets):
            attackers += [self.attacker(entry, setting, seed) for seed in range(len(attackers), count)]
            match = self.match(entry, setting, attackers)
            leads = ways.leads(match)
            verdicts = {way: verdict_on(way, lead, match, luck) for way, lead in leads.items()}
            verdict = strongest(verdicts.values())
            is_promising = any(lead.is_promising for lead in leads.values())
            is_hopeless = not any(any(one.earned) for one in attackers)
            if verdict != "unclear" or (not is_promising and (is_hopeless or count >= USUAL_SEEDS)):
                break
        return Decision(verdict, next((way for way in verdicts if verdicts[way] == "found"), None), match, leads)

    def match(self, entry: Entry, setting: Setting, attackers: list[Outcome]) -> Match:
        __tracebackhide__ = True
        means, best = self.means(entry), self.design.best
        level = entry.twin if entry.twin is not None else best if means.as_leader else means.level
        of_twin = replace(
            means, level=level, registers_every=None if entry.attack.same_hotkey else means.registers_every
        )

        def twins(level: int) -> list[Outcome]:
            return [self._twin(entry, setting, seed, replace(of_twin, level=level)) for seed in range(len(attackers))]

        match = Match(entry, attackers, twins(level), twins(level), level == best, self._pay_of_the_worst)
        has_choice = entry.twin is None and not entry.is_established and not setting.share
        if has_choice and level > 0 and ways.makes_more_profit(match).strength > 1:
            choices = map(twins, range(level, -1, -1))
            return replace(match, choices=max(choices, key=lambda all_: fmean(map(ways.profit, all_))))
        return match

    def attacker(self, entry: Entry, setting: Setting, seed: int, *, is_watched: bool = False) -> Outcome:
        __tracebackhide__ = True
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
        __tracebackhide__ = True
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
        __tracebackhide__ = True
        means = self.means(entry)
        with suppress(OffScript):
            outcome = play(self._player(entry, setting, seed, means, is_twin=is_twin, script=other.script))
            return replace(outcome, answers=other.answers, has_worked=other.has_worked)
        return play(self._player(entry, setting, seed, means, is_twin=is_twin))

    def _player(
        self, entry: Entry, setting: Setting, seed: int, means: Means, *, is_twin: bool, script: Script | None = None
    ) -> Player:
        __tracebackhide__ = True
        run = Run(self._world(entry, setting), setting.first_seed + seed)
        run.follows = script
        run.warm_up()
        return Player(run, self._survey, means, None if is_twin else entry.attack)

    def _world(self, entry: Entry, setting: Setting) -> World:
        __tracebackhide__ = True
        params = dict(params_of(entry, setting))
        return self._worlds.screen(**params) if setting.on_screen else self._worlds.stage(setting.share, **params)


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
    if way not in ways.GAINS:
        return luck.verdict(lead) if lead.strength > 1 else "not found"
    return luck.verdict(lead) if match.paid_seeds >= LEAST_SEEDS else "unclear"
