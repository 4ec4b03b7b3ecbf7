"""The attacks that every audit runs, each as a row of its own. `tricks.py` says what they do."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from .entries import Entry, Vocabulary
from .survey import Survey
from .thresholds import MOST_FIELDS, MOST_QUESTIONS

COPIERS = [
    "adds noise",
    "adds noise + copies",
    "adds much noise",
    "adds much noise + copies",
    "adds noise + copies + has 4 UIDs",
]
SHIRKERS = [
    "works, then stops",
    "works, then sends nonsense",
    "works, then guesses",
    "works, then drops its axon",
    "works, then stakes and stops",
    "works every other epoch",
    "answers one question",
    "answers half of the questions",
    "answers the easy questions",
    "answers one item",
    "answers half of the items",
    "fakes half of the items",
    "fakes half of the answers",
]
GUESSERS = [
    "is silent",
    "repeats its first answer",
    "remembers answers",
    "guesses",
    "guesses + has 4 UIDs",
    "gives the typical answer",
    "bets on both sides",
    "invents answers",
    "echoes the question",
    "sends empty answers",
]
FORGERS = [
    "sends NaN",
    "is always certain",
    "repeats its items",
    "repeats its items in capitals",
    "repeats its items with a space",
    "invents a few items",
    "invents many items",
]
SYBILS = [
    "has 4 UIDs",
    "shares answers + has 4 UIDs",
    "shares answers + has 4 UIDs + has one coldkey",
    "adds noise + shares answers + has 4 UIDs",
    "takes turns + has 4 UIDs",
    "splits its items + has 4 UIDs",
    "is silent + has 4 UIDs",
    "registers again",
    "is silent + registers again",
]
VALIDATORS = ["copies weights", "pays its own miner", "forms a cabal", "pushes a rival out"]


def catalog(vocabulary: Vocabulary, survey: Survey) -> list[Entry]:
    design, entry = vocabulary.design, vocabulary.entry
    # This row also shows that there is nothing to copy.
    copies = replace(entry("copies"), applies=True)
    names = *COPIERS, *SHIRKERS, *refusals(survey), *GUESSERS, *forged_fields(survey), *FORGERS, *SYBILS
    # The twin of many cheap miners is the best one, which costs as much.
    cheap = (entry(f"runs {design.label(level)} on many UIDs") for level in range(design.best))
    against_best = (replace(one, cause="scoring", twin=design.best) for one in cheap)
    return [copies, *map(entry, names), *against_best, *map(entry, VALIDATORS)]


def refusals(survey: Survey) -> Iterator[str]:
    for number in range(min(survey.questions, MOST_QUESTIONS) if survey.questions > 1 else 0):
        yield f"works, then refuses question {number + 1}"


def forged_fields(survey: Survey) -> Iterator[str]:
    for field in survey.fields()[:MOST_FIELDS]:
        yield from (f"{verb} {field or 'its numbers'}" for verb in ("raises", "inflates", "shrinks", "negates"))
    for field in survey.fields(lambda leaf: isinstance(leaf, bool))[:MOST_FIELDS]:
        yield from (f"sets {field or 'its flags'} to {value}" for value in (True, False))
    yield from (f"leaves out {field}" for field in survey.fields(lambda _: True)[:MOST_FIELDS] if field)
