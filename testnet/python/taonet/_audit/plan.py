"""Chooses what an audit runs, and says what it leaves out."""

from __future__ import annotations

from collections.abc import Iterable

from .._description import invalid
from .attack import Attack, Part
from .catalog import catalog
from .entries import Vocabulary
from .holes import Hole
from .survey import Survey
from .thresholds import MOST_FIELDS

GROUPS = ("checks", "miners", "validators", "search")
NEVER_TRIED = [
    "Attacks that understand your task: overfitting, leaked truth, prompts for a judging model, forged proofs.",
    "Transport: floods, passing a question on to another miner, timelocked commitments.",
    "Trades, child keys, bribes, a dishonest owner, and several attackers at once.",
    "Combinations that the search has not reached, and whatever takes longer than a run.",
]


class Plan:
    def __init__(self, vocabulary: Vocabulary, survey: Survey, checks: Iterable[str]) -> None:
        self._vocabulary, self._is_submitted = vocabulary, survey.is_submitted
        self.checks, self.entries = list(checks), catalog(vocabulary, survey)
        self._built_in = {one.name for one in self.entries}
        # The search stays away from the holes of what the author skips.
        self.searches, self.skipped_holes = True, set[Hole]()
        self.not_tried = list(NEVER_TRIED)
        if len(survey.fields(lambda _: True)) > MOST_FIELDS:
            self.not_tried.append(f"Forging other fields of an answer than the {MOST_FIELDS} most common.")

    def choose(self, only: list[str] | None, skip: list[str]) -> None:
        """A word is a group, the name of a row, or in `skip` also a part of an attack."""
        __tracebackhide__ = True
        groups = dict.fromkeys(self.checks, "checks")
        groups |= {one.name: "validators" if one.attack._validates else "miners" for one in self.entries}
        attacks = list(dict.fromkeys([*(one.name for one in self.entries), *self._vocabulary.tricks]))
        for words, known in (only or [], [*GROUPS, *groups]), (skip, [*GROUPS, *self.checks, *attacks]):
            if unknown := [word for word in words if word not in known]:
                raise invalid(f"the audit has no {unknown[0]!r}", f"It has: {'; '.join(known)}.")
        wanted = [name for name, group in groups.items() if only is None or name in only or group in only]
        wanted = [name for name in wanted if not {name, groups[name], *name.split(" + ")} & set(skip)]
        unfit = [one.name for one in self.entries if not one.applies]
        if self._is_submitted:
            unfit += ["silence is paid", "questions repeat"]
        # What is asked for by name has a row, so that a test can compare two designs.
        unfit = [name for name in unfit if name in wanted and name not in (only or [])]
        left_out = [name for name in groups if name not in wanted]
        for why, names in {"Left out by you": left_out, "No use for your questions, answers or costs": unfit}.items():
            if names:
                self.not_tried.append(f"{why}: {'; '.join(names)}.")
        self.checks = [name for name in self.checks if name not in left_out + unfit]
        self.entries = [one for one in self.entries if one.name not in left_out + unfit]
        self.searches = (only is None or "search" in only) and not {"search", "miners"} & set(skip)
        self.skipped_holes = {
            hole for name in skip if name in attacks for hole in self._vocabulary.entry(name).holes[:1]
        }

    def add(self, given: Attack | Part | str) -> None:
        """An author's attack takes the place of a built-in row with its name."""
        __tracebackhide__ = True
        entry = self._vocabulary.entry(given)
        others = [one for one in self.entries if one.name != entry.name]
        if entry.name in self.checks or (len(others) < len(self.entries) and entry.name not in self._built_in):
            raise invalid(f"two rows would be called {entry.name!r}", 'Name yours: Attack("name", [function]).')
        self._built_in.discard(entry.name)
        self.entries = [*others, entry]
