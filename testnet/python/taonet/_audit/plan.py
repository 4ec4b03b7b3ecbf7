"""Chooses what an audit runs, and says what it leaves out."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import reduce
from operator import add

from .._description import invalid
from .attack import Attack, Part
from .catalog import MOST_FIELDS, Entry, catalog, pieces
from .design import Design, name_of
from .survey import Survey

GROUPS = ("checks", "miners", "validators")
NEVER_TRIED = [
    "Attacks that understand your task: overfitting, leaked truth, prompts for a judging model, forged proofs.",
    "Time and transport: slow answers, floods, passing a question on to another miner, timelocked commitments.",
    "Trades, child keys, bribes, a dishonest owner, and several attackers at once.",
    "Other strengths and combinations of the attacks, and whatever takes longer than a run.",
]


class Plan:
    def __init__(self, design: Design, survey: Survey, checks: Iterable[str]) -> None:
        self._design, self.checks, self.entries = design, list(checks), catalog(design, survey)
        self._pieces = {one.name: one for one in (*(entry.attack for entry in self.entries), *pieces(survey))}
        self._is_submitted = survey.is_submitted
        self.not_tried = list(NEVER_TRIED)
        if len(survey.fields(lambda _: True)) > MOST_FIELDS:
            self.not_tried.append(f"Forging other fields of an answer than the {MOST_FIELDS} most common.")

    def choose(self, only: list[str] | None, skip: list[str]) -> None:
        """A word is a group, the name of a row, or in `skip` also a part of an attack."""
        __tracebackhide__ = True
        groups = dict.fromkeys(self.checks, "checks")
        groups |= {one.attack.name: "validators" if one.attack._validates else "miners" for one in self.entries}
        for words, known in (only or [], [*GROUPS, *groups]), (skip, [*GROUPS, *self.checks, *self._pieces]):
            if unknown := [word for word in words if word not in known]:
                raise invalid(f"the audit has no {unknown[0]!r}", f"It has: {'; '.join(known)}.")
        wanted = [name for name, group in groups.items() if only is None or name in only or group in only]
        wanted = [name for name in wanted if not {name, groups[name], *name.split(" + ")} & set(skip)]
        unfit = [one.attack.name for one in self.entries if not one.applies] + ["silence is paid"] * self._is_submitted
        # What is asked for by name has a row, so that a test can compare two designs.
        unfit = [name for name in unfit if name in wanted and name not in (only or [])]
        left_out = [name for name in groups if name not in wanted]
        for why, names in {"Left out by you": left_out, "No use for your questions, answers or costs": unfit}.items():
            self.not_tried += [f"{why}: {'; '.join(names)}."] * bool(names)
        self.checks = [name for name in self.checks if name not in left_out + unfit]
        self.entries = [one for one in self.entries if one.attack.name not in left_out + unfit]

    def add(self, given: Attack | Part | str) -> None:
        __tracebackhide__ = True
        attack = self._attack(given)
        count = len(self._design.miners)
        if attack.miner is not None and attack.miner not in range(-count, count):
            raise invalid(f"the attack {attack.name!r} runs the miner {attack.miner!r}", f"Use 0 to {count - 1}.")
        if attack.name in (*self.checks, *(one.attack.name for one in self.entries)):
            raise invalid(f"two rows would be called {attack.name!r}", 'Name yours: Attack("name", [function]).')
        self.entries.append(Entry(attack, cause="yuma" if attack.weights or attack.policy else "scoring"))

    def _attack(self, given: Attack | Part | str) -> Attack:
        __tracebackhide__ = True
        if isinstance(given, Attack):
            whole = reduce(add, map(self._attack, given.parts), replace(given, parts=()))
            return replace(whole, name=given.name)
        if callable(given):
            return Attack(name_of(given), [given])
        names = [name.strip() for name in str(given).split("+")]
        if unknown := [name for name in names if name not in self._pieces]:
            known = "; ".join(name for name in self._pieces if "+" not in name)
            raise invalid(f"there is no attack {unknown[0]!r:.80}", f"Pass a function, or combine these: {known}.")
        return reduce(add, (self._pieces[name] for name in names))
