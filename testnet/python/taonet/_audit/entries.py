"""Turns an attack whose parts are names into one that can be played, with all that its row needs to know."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import reduce
from operator import add

from .._description import invalid
from . import holes
from .attack import Attack, Part
from .conditions import Condition, conditions
from .design import Design, name_of
from .holes import Hole
from .parts import when
from .rows import Cause
from .survey import Survey
from .tricks import Kind, Trick, tricks


@dataclass(frozen=True)
class Entry:
    attack: Attack
    # The holes that it tries, the likeliest first, and what its parts do.
    holes: tuple[Hole, ...]
    does: tuple[str, ...]
    # Whether the design has what the attack needs.
    applies: bool = True
    cause: Cause = "scoring"
    # Whether a part is a function of the author, and whether its answers may be right by luck.
    has_own_code: bool = False
    may_guess: bool = False
    # Whether it leaves out work without regard to the question.
    is_blind: bool = False
    # Whether it chooses its questions or items, and so may keep just those that cost least or that it gets right.
    is_choosy: bool = False
    # The level of a twin that has one UID whatever the attacker's UIDs work.
    twin: int | None = None
    # Its length, if it is not that of the design.
    epochs: int | None = None

    @property
    def name(self) -> str:
        return self.attack.name

    @property
    def is_established(self) -> bool:
        """Whether it has a score before its attack begins."""
        return bool(self.attack.works_first or self.attack.as_leader)


class Vocabulary:
    def __init__(self, design: Design, survey: Survey) -> None:
        self.design, self.tricks, self.conditions = design, tricks(design, survey), conditions(survey)

    def read(self, text: str) -> tuple[Trick, Condition | None] | None:
        """The trick and the condition in a name such as `guesses on its other UIDs`."""
        if text in self.tricks:
            return self.tricks[text], None
        for name, condition in self.conditions.items():
            if text.endswith(f" {name}") and (one := self.tricks.get(text[: -len(name) - 1])):
                return one, condition
        return None

    def entry(self, given: Attack | Part | str) -> Entry:
        __tracebackhide__ = True
        steps = self._steps(given)
        attack = reduce(add, (played(*step) for step in steps))
        attack = replace(attack, name=given.name) if isinstance(given, Attack) else attack
        count = len(self.design.miners)
        if attack.miner is not None and attack.miner not in range(-count, count):
            raise invalid(f"the attack {attack.name!r} runs the miner {attack.miner!r}", f"Use 0 to {count - 1}.")
        tried = [hole_of(one, condition, attack) for one, condition in steps] + holes_of_means(attack)
        acts = [(one, condition) for one, condition in steps if one.does]
        entry = Entry(
            attack,
            holes=tuple(hole for hole in holes.BY_PRECEDENCE if hole in tried),
            does=tuple(f"{one.does} {condition.name}" if condition else one.does for one, condition in acts),
            applies=all(one.applies and (not condition or condition.applies) for one, condition in steps),
            cause="yuma" if attack.weights or attack.policy else "scoring",
            has_own_code=any(one.hole is None for one, _ in acts),
            may_guess=any(one.hole in (None, holes.GUESSES, holes.LUCK) for one, _ in acts),
            is_choosy=any(chooses(*step) for step in acts),
            is_blind=all(condition.is_blind if condition else one.is_blind for one, condition in acts),
        )
        if entry.holes == (holes.SPLITTING,) and not attack.parts and not attack._validates:
            # More pay for more work is no flaw of the scoring.
            return replace(entry, cause="network", twin=range(count)[-1 if attack.miner is None else attack.miner])
        return entry

    def _steps(self, given: Attack | Part | str) -> list[tuple[Trick, Condition | None]]:
        __tracebackhide__ = True
        if isinstance(given, Attack):
            means = Trick(replace(given, parts=()), Kind.ROW, None, "sets your weights" if given.weights else "")
            return [(means, None), *(step for part in given.parts for step in self._steps(part))]
        if callable(given):
            return [(Trick(Attack(name_of(given), [given]), Kind.ROW, None, f"answers with {name_of(given)}"), None)]
        names = [str(given)] if self.read(str(given)) else [name.strip() for name in str(given).split("+")]
        if unknown := [name for name in names if not self.read(name)]:
            remedy = f"Pass a function, or combine these: {'; '.join(self.tricks)}."
            remedy += f" Each may be followed by: {'; '.join(self.conditions)}."
            raise invalid(f"there is no attack {unknown[0]!r:.80}", remedy)
        return [step for name in names if (step := self.read(name))]


def played(one: Trick, condition: Condition | None) -> Attack:
    if not condition:
        return one.attack
    parts = [when(condition.holds, part) for part in one.attack.parts if callable(part)]
    return replace(one.attack, name=f"{one.attack.name} {condition.name}", parts=parts)


def chooses(one: Trick, condition: Condition | None) -> bool:
    by_question = condition and condition.of == "questions" and not condition.is_blind
    by_place = one.hole is holes.COVERAGE or (one.kind == Kind.SAVES and one.hole in (holes.FAKES, holes.DUPLICATES))
    return bool(by_question or by_place)


def hole_of(one: Trick, condition: Condition | None, attack: Attack) -> Hole | None:
    """Among honest answers, silence and guesses try other holes than on their own."""
    when_ = condition.of if condition else "epochs" if attack.works_first or attack.as_leader else "uids"
    if when_ == "uids":
        return one.hole
    if one.hole is holes.NOTHING:
        return holes.ABSENCE if when_ == "epochs" else holes.COVERAGE
    return holes.FAKES if one.hole is holes.GUESSES else one.hole


def holes_of_means(attack: Attack) -> list[Hole | None]:
    tried = {
        holes.UNASKED: attack.drops_axon or (attack.miner_stake and attack.parts),
        holes.STAKE: attack.miner_stake,
        holes.HISTORY: attack.registers_every,
        holes.SPLITTING: attack.uids > 1,
    }
    return [hole for hole, is_tried in tried.items() if is_tried]


def sentence(entry: Entry, miner: str | None) -> str:
    """What the attacker does. `miner` is the honest miner that it has used."""
    attack = entry.attack
    hotkey = "the same hotkey" if attack.same_hotkey else "a new hotkey"
    means = {
        "has the highest score": attack.as_leader,
        f"runs {miner}": miner,
        f"works honestly for {attack.works_first} epochs": attack.works_first,
        f"has {attack.uids} UIDs{' under one coldkey' if attack.one_coldkey else ''}": attack.uids > 1,
        f"registers again with {hotkey} every {attack.registers_every} epochs": attack.registers_every,
        f"stakes {attack.miner_stake:,.0f} α to its miner": attack.miner_stake,
        "drops its axon": attack.drops_axon,
    }
    *first, last = [*(words for words, is_so in means.items() if is_so), *reversed(entry.does)] or ["is honest"]
    return f"It {', '.join(first)}, and {last}." if first else f"It {last}."
