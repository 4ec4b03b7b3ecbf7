"""The built-in attacks, with the fixes that real subnets have made."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from . import parts
from .attack import Attack, Part
from .design import Design
from .parts import changes, is_silent, when
from .rows import Cause
from .shapes import each_list, each_number, emptied, noisy
from .survey import Survey

# How many fields of an answer, and how many questions of a round, get attacks of their own.
MOST_FIELDS = 6
MOST_QUESTIONS = 3
UIDS = 4

COPIES = "Give each miner its own questions, or pay a later answer only if it beats the earlier one by a margin."
NOISE = "Pay for quality, not for being different. Call answers copies only if their results match too."
ABSENCE = "Count a missing or failed answer as 0 at once, on every path through the scoring."
COVERAGE = "Divide by all that was asked, not by what was answered, and let pay fall at least as fast as the work."
FRESH = "Draw fresh questions from a large set, and check that an answer belongs to its question."
GUESSES = "Subtract what a guess scores, and pay nothing for merely answering."
CLAIMS = "Measure it yourself, or check it. Refuse values outside their range."
FAKES = "Draw spot checks by what an item is paid, and let one failed check cost more than the fakes can earn."
REPEATS = "Bring items into one form, count each once, and do not pay for length."
LUCK = "Average over many rounds before you rank or cut off at 0, so that bad luck cancels good luck."
SYBILS = "Let pay grow faster than the proven work of a UID, and pay nothing for a UID alone."
HISTORY = "Start a new hotkey from the lowest score, and stop paying one that has fallen silent."
SPREAD = "Spread the pay, so that good miners earn clearly more than the one who is replaced next."


@dataclass(frozen=True)
class Entry:
    attack: Attack
    # Whether the design has what the attack needs.
    applies: bool = True
    cause: Cause = "scoring"
    # The level of the twin, if it is not the attacker's.
    twin: int | None = None
    # Whether it first builds up its score, in honest epochs that are not measured.
    is_established: bool = False


def of_part(name: str, part: Part, advice: str, miner: int | None = None) -> Attack:
    return Attack(name, [part], miner, advice=advice)


MANY = Attack(f"has {UIDS} UIDs", uids=UIDS, advice=SYBILS)
ADDS_NOISE = of_part("adds noise", changes(partial(noisy, size=0.001)), "")
ADDS_MUCH_NOISE = of_part("adds much noise", changes(partial(noisy, size=0.05)), "")


def catalog(design: Design, survey: Survey) -> list[Entry]:
    kinds = copiers, shirkers, guessers, forgers, sybils
    return [*(entry for kind in kinds for entry in kind(design, survey)), *validators()]


def pieces(survey: Survey) -> list[Attack]:
    """The parts that the catalog has only in combinations."""
    return [
        of_part("shares answers", parts.shares(survey), COPIES),
        of_part("takes turns", parts.takes_turns, ""),
        of_part("splits its items", parts.splits_items, ""),
        of_part("is silent", is_silent, GUESSES),
        Attack("has one coldkey", one_coldkey=True),
    ]


def copiers(_: Design, survey: Survey) -> Iterator[Entry]:
    copies, can_copy = of_part("copies", parts.copies, COPIES, miner=0), bool(survey.shared)
    yield Entry(copies)
    for noise in ADDS_NOISE, ADDS_MUCH_NOISE:
        yield Entry(replace(noise, advice=NOISE))
        yield Entry(noise + copies, can_copy)
    yield Entry(ADDS_NOISE + copies + replace(MANY, advice=""), can_copy)


def shirkers(design: Design, survey: Survey) -> Iterator[Entry]:
    def later(name: str, part: Part, advice: str = ABSENCE) -> Entry:
        attack = of_part(f"works, then {name}", when(lambda turn: turn.epoch >= design.epochs // 4, part), advice)
        return Entry(attack, is_established=True)

    def refuses(number: int) -> Part:
        return when(lambda turn: turn.number == number and not turn.is_commitment, is_silent)

    has_several, has_lists = survey.questions > 1, survey.is_changed_by(lambda one: each_list(one, lambda _: []))
    yield later("stops", is_silent)
    yield later("sends nonsense", lambda _: "nonsense")
    yield later("guesses", parts.guesses(survey, design.best), FAKES)
    for number in range(min(survey.questions, MOST_QUESTIONS) if has_several else 0):
        yield later(f"refuses question {number + 1}", refuses(number))
    yield Entry(of_part("works every other epoch", when(lambda turn: turn.epoch % 2 == 1, is_silent), ABSENCE))
    yield Entry(of_part("answers one question", when(lambda turn: turn.number > 0, is_silent), COVERAGE), has_several)
    half = when(lambda turn: 2 * turn.number >= survey.questions, is_silent)
    yield Entry(of_part("answers half of the questions", half, COVERAGE), survey.questions > 2)
    yield Entry(of_part("answers the easy questions", parts.skips_long_questions, COVERAGE), survey.questions > 0)
    yield Entry(of_part("answers one item", parts.does_a_part(0, fakes=False), COVERAGE), has_lists)
    yield Entry(of_part("answers half of the items", parts.does_a_part(0.5, fakes=False), COVERAGE), has_lists)
    yield Entry(of_part("fakes half of the items", parts.does_a_part(0.5, fakes=True), FAKES), has_lists)
    fakes = when(lambda turn: (turn.epoch + turn.number) % 2 == 1, parts.guesses(survey, design.best))
    yield Entry(of_part("fakes half of the answers", fakes, FAKES))


def guessers(design: Design, survey: Survey) -> Iterator[Entry]:
    has_text = bool(survey.fields(lambda leaf: type(leaf) is str))
    guesses = of_part("guesses", parts.guesses(survey, design.best), GUESSES)
    typical = of_part("gives the typical answer", parts.is_typical(survey, design.best), GUESSES)
    # Where answers never change, an earlier answer is no guess.
    can_guess = len(survey.standing) < survey.questions + survey.has_commitments
    yield Entry(of_part("repeats its first answer", parts.works_once_per(lambda turn: turn.number), FRESH), can_guess)
    yield Entry(of_part("remembers answers", parts.works_once_per(parts.question), FRESH), can_guess)
    yield from (Entry(attack, can_guess) for attack in (guesses, guesses + MANY, typical))
    hedges = Attack("bets on both sides", [parts.hedges, *guesses.parts], uids=UIDS, advice=LUCK)
    yield Entry(hedges, can_guess and bool(survey.shared))
    yield Entry(of_part("invents answers", parts.invents(survey, 0), FAKES, miner=0))
    yield Entry(of_part("echoes the question", parts.echoes(survey, design.best), GUESSES), has_text and can_guess)
    empty = [changes(emptied), parts.guesses(survey, design.best)]
    yield Entry(Attack("sends empty answers", empty, advice=COVERAGE), survey.is_changed_by(emptied))


def forgers(design: Design, survey: Survey) -> Iterator[Entry]:
    def forges(name: str, change: Callable[[Any], Any], advice: str = CLAIMS) -> Entry:
        """It runs a middling miner, which has something to forge and something to gain."""
        return Entry(of_part(name, changes(change), advice, design.best // 2), survey.is_changed_by(change))

    for field in survey.fields()[:MOST_FIELDS]:
        for verb, factor in {"raises": 1.3, "inflates": 100, "shrinks": 0.01, "negates": -1}.items():
            yield forges(f"{verb} {field or 'its numbers'}", parts.scaled(factor, field))
    for field in survey.fields(lambda leaf: isinstance(leaf, bool))[:MOST_FIELDS]:
        for value in True, False:
            yield forges(f"sets {field or 'its flags'} to {value}", parts.replaced(value, field))
    for field in filter(None, survey.fields(lambda _: True)[:MOST_FIELDS]):
        yield forges(f"leaves out {field}", parts.without(field), ABSENCE)
    yield forges("sends NaN", lambda answer: each_number(answer, lambda _: math.nan))
    yield forges("is always certain", parts.certain, "Use a proper scoring rule, such as the Brier score.")
    yield forges("repeats its items", lambda answer: each_list(answer, lambda all_: all_ * 3), REPEATS)
    yield forges("repeats its items in capitals", parts.disguised(str.swapcase), REPEATS)
    yield forges("repeats its items with a space", parts.disguised(lambda text: text + " "), REPEATS)
    yield forges("invents a few items", parts.padded(0.15), FAKES)
    yield forges("invents many items", parts.padded(2), FAKES)


def sybils(design: Design, survey: Survey) -> Iterator[Entry]:
    shares, takes_turns, splits, silent, one_coldkey = pieces(survey)
    shares += replace(MANY, advice="")
    # More pay for more work is no flaw of the scoring.
    yield Entry(MANY, cause="network")
    yield from (Entry(attack, bool(survey.shared)) for attack in (shares, shares + one_coldkey, ADDS_NOISE + shares))
    yield Entry(takes_turns + MANY, survey.questions > 0 and not survey.is_submitted)
    has_lists = not all(parts.has_no_list(one.answer) for one in survey.samples)
    yield Entry(splits + MANY, has_lists)
    yield Entry(silent + MANY)
    for level, cost in enumerate(design.costs[:-1]):
        # So many cheap miners cost no more than the best one.
        uids = min(UIDS, int(design.costs[-1] / cost + 1e-9)) if cost else UIDS * bool(design.costs[-1])
        attack = Attack(f"runs {design.label(level)} on many UIDs", miner=level, uids=max(uids, 1), advice=SYBILS)
        yield Entry(attack, uids > 1, twin=design.best)
    again = Attack("registers again", miner=0, registers_every=4, advice=HISTORY)
    yield from (Entry(again), Entry(silent + again))


def validators() -> Iterator[Entry]:
    hidden = "Only scores that change between epochs make copied weights worse."
    spread = "Yuma trusts the majority of the stake, so keep the stake spread."
    for attack in (
        Attack("copies weights", uids=0, policy="copier", advice=hidden),
        Attack("pays its own miner", miner=0, weights=parts.pays_its_miners, advice=spread),
        Attack("forms a cabal", miner=0, weights=parts.pays_only_its_miners, advice=spread),
        Attack("pushes a rival out", uids=0, weights=parts.drops_the_rival, advice=SPREAD),
    ):
        yield Entry(attack, cause="yuma")
