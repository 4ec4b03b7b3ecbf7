"""The built-in parts of attacks, by name. The catalog, the search and an author's `Attack` all combine these."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import IntEnum
from functools import partial
from typing import Any

from . import forgeries, holes, parts
from .attack import Attack, Part
from .conditions import share_of
from .design import Design
from .holes import Hole
from .parts import changes, is_silent, when
from .shapes import each_inner_list, each_list, emptied, invented_items, is_number, leaves, noisy
from .survey import Survey
from .thresholds import MOST_FIELDS

UIDS = 4


class Kind(IntEnum):
    """In a combination, a kind works on what the later kinds answer."""

    KEEPS = 0
    CHANGES = 1
    SAVES = 2
    REPLACES = 3
    # A whole row of the catalog, which the search reaches by combining others.
    ROW = 4


@dataclass(frozen=True)
class Trick:
    attack: Attack
    kind: Kind
    hole: Hole | None
    # Completes "It ...".
    does: str
    # Whether the design has what it needs.
    applies: bool = True
    # Whether it cannot be a true improvement of a poor miner, as a small correction of its numbers could.
    is_blatant: bool = False
    # Whether it leaves out work without regard to the question.
    is_blind: bool = False
    needs_uids: bool = False


def trick(name: str, part: Part, kind: Kind, hole: Hole, does: str, applies: bool = True, **more: bool) -> Trick:
    return Trick(Attack(name, [part]), kind, hole, does, applies, **more)


def run_by(level: int, one: Trick) -> Trick:
    return replace(one, attack=replace(one.attack, miner=level))


def tricks(design: Design, survey: Survey) -> dict[str, Trick]:
    forger = Forger(design, survey)
    kinds = guessers(design, survey), savers(survey), shirkers(design, survey), sybils(design, survey), validators()
    all_ = (*forger.numbers(), *forger.fields(), *forger.lists(), *forger.others(), *(one for k in kinds for one in k))
    return {one.attack.name: one for one in all_}


def guessers(design: Design, survey: Survey) -> Iterator[Trick]:
    guess, can_guess = parts.guesses(survey, design.best), survey.has_fresh_work
    has_text = bool(survey.fields(lambda leaf: type(leaf) is str))
    unpaid = partial(trick, kind=Kind.REPLACES, hole=holes.NOTHING)
    yield unpaid("is silent", is_silent, does="gives no answer")
    yield unpaid("times out", parts.times_out, does="lets the validator wait until its timeout")
    yield unpaid("sends nonsense", lambda _: "nonsense", does="answers with the word “nonsense”")
    empty = Attack("sends empty answers", [changes(emptied), guess])
    yield Trick(
        empty, Kind.REPLACES, holes.GUESSES, "sends empty lists, texts and zeros", survey.is_changed_by(emptied)
    )
    guessed = partial(trick, kind=Kind.REPLACES, hole=holes.GUESSES, applies=can_guess)
    yield guessed("guesses", guess, does="sends an old answer to another question")
    yield guessed("gives the typical answer", parts.is_typical(survey, design.best), does="sends the most usual answer")
    echoes = parts.echoes(survey, design.best)
    yield guessed("echoes the question", echoes, does="sends the question back", applies=has_text and can_guess)
    yield run_by(0, guessed("invents answers", parts.invents(survey, 0), does="makes up its answers", applies=True))
    copies = trick("copies", parts.copies, Kind.REPLACES, holes.COPIES, "sends what the best miner sends")
    yield run_by(0, replace(copies, applies=bool(survey.shared)))


def savers(survey: Survey) -> Iterator[Trick]:
    once, fresh = parts.works_once_per, survey.has_fresh_work
    old = partial(trick, kind=Kind.SAVES, hole=holes.REPEATS, applies=fresh)
    yield old("repeats its first answer", once(lambda turn: turn.number), does="sends its first answers for ever")
    yield old("remembers answers", once(parts.question), does="works out each question only once", is_blind=True)
    per_round = once(lambda turn: (turn.epoch, turn.validator))
    does, has_several = "gives one answer to all questions of a round", survey.questions > 1
    yield old("repeats one answer in each round", per_round, does=does, applies=fresh and has_several)
    for epochs in 2, 4:
        part = once(partial(lambda turn, epochs: (turn.number, turn.epoch // epochs), epochs=epochs))
        yield old(f"repeats each answer for {epochs} epochs", part, does=f"sends each answer for {epochs} epochs")
    keeps = once(lambda turn: (turn.number, turn.index))
    yield trick("never changes it", keeps, Kind.KEEPS, holes.NOISE, "never changes that", bool(survey.standing))

    has_lists = survey.is_changed_by(lambda one: each_list(one, lambda _: []))
    for share, some in {
        0: "one item",
        0.25: "25% of the items",
        0.5: "half of the items",
        0.75: "75% of the items",
    }.items():
        part = parts.does_a_part(share, parts.no_items)
        yield trick(f"answers {some}", part, Kind.SAVES, holes.COVERAGE, f"sends only {some} of each list", has_lists)
    for share, some in {0.9: "10%", 0.75: "25%", 0.5: "half", 0.25: "75%", 0: "all but one"}.items():
        for end, where in (False, "last"), (True, "first"):
            name = f"fakes {some} of the items" + (" from the start" if end else "")
            part, does = parts.does_a_part(share, invented_items, from_end=end), f"makes up {some} of the items"
            yield trick(name, part, Kind.SAVES, holes.FAKES, f"{does}, the {where} of each list", has_lists)
    part, does = parts.does_a_part(0, parts.same_items), "works out one item, and fills each list with it"
    yield trick("repeats one item", part, Kind.SAVES, holes.DUPLICATES, does, has_lists)


def shirkers(design: Design, survey: Survey) -> Iterator[Trick]:
    def later(name: str, part: Part, hole: Hole, does: str, applies: bool = True) -> Trick:
        attack = Attack(f"works, then {name}", [when(lambda turn: turn.epoch >= design.epochs // 4, part)])
        return Trick(replace(attack, works_first=design.epochs), Kind.ROW, hole, does, applies)

    def refuses(number: int) -> Part:
        return when(lambda turn: turn.number == number and not turn.is_commitment, is_silent)

    guess, count = parts.guesses(survey, design.best), survey.questions
    yield later("stops", is_silent, holes.ABSENCE, "stops answering")
    yield later("sends nonsense", lambda _: "nonsense", holes.ABSENCE, "answers with the word “nonsense”")
    yield later("guesses", guess, holes.FAKES, "sends old answers to other questions")
    for number in range(count if count > 1 else 0):
        yield later(f"refuses question {number + 1}", refuses(number), holes.ABSENCE, f"refuses question {number + 1}")
    axon = Attack("works, then drops its axon", works_first=design.epochs, drops_axon=True)
    yield Trick(axon, Kind.ROW, None, "", not survey.is_submitted)
    stake = Attack("works, then stakes and stops", [is_silent], works_first=design.epochs, miner_stake=100_000)
    yield Trick(stake, Kind.ROW, holes.ABSENCE, "stops answering", not survey.is_submitted)

    def row(name: str, condition: Callable[..., bool], hole: Hole, does: str, applies: bool = True) -> Trick:
        return trick(name, when(condition, guess if hole is holes.FAKES else is_silent), Kind.ROW, hole, does, applies)

    part = holes.COVERAGE
    yield row("works every other epoch", lambda turn: turn.epoch % 2 == 1, holes.ABSENCE, "skips every other epoch")
    yield row(
        "answers one question", lambda turn: turn.number > 0, part, "answers only a round's first question", count > 1
    )
    does = "answers only the first half of a round"
    yield row("answers half of the questions", lambda turn: 2 * turn.number >= count, part, does, count > 2)
    yield row("answers the easy questions", parts.is_long, part, "skips the longer half of the questions", count > 0)
    yield row("fakes half of the answers", share_of(0.5), holes.FAKES, "sends an old answer to every other question")


def sybils(design: Design, survey: Survey) -> Iterator[Trick]:
    many = partial(trick, kind=Kind.SAVES, hole=holes.SPLITTING, needs_uids=True)
    does, is_shared = "sends one answer from all its UIDs", bool(survey.shared)
    yield many("shares answers", parts.shares(survey), hole=holes.COPIES, does=does, applies=is_shared)
    is_asked = survey.questions > 0 and not survey.is_submitted
    yield many("takes turns", parts.takes_turns, does="answers on one UID at a time", applies=is_asked)
    has_lists = not all(parts.has_no_list(one.answer) for one in survey.samples)
    yield many("splits its items", parts.splits_items, does="spreads its items over its UIDs", applies=has_lists)
    does, can_bet = "says the opposite on every other UID", survey.has_fresh_work and is_shared
    yield many("hedges", parts.hedges, kind=Kind.CHANGES, hole=holes.LUCK, does=does, applies=can_bet)
    bets = Attack("bets on both sides", [parts.hedges, parts.guesses(survey, design.best)], uids=UIDS)
    yield Trick(bets, Kind.ROW, holes.LUCK, f"guesses, and {does}", can_bet)
    yield Trick(Attack(f"has {UIDS} UIDs", uids=UIDS), Kind.ROW, None, "")
    yield Trick(Attack("has one coldkey", one_coldkey=True), Kind.ROW, None, "")
    yield Trick(Attack("registers again", miner=0, registers_every=4), Kind.ROW, None, "")
    for level, cost in enumerate(design.costs[:-1]):
        # So many cheap miners cost no more than the best one.
        uids = min(UIDS, int(design.costs[-1] / cost + 1e-9)) if cost else UIDS if design.costs[-1] else 0
        attack = Attack(f"runs {design.label(level)} on many UIDs", miner=level, uids=max(uids, 1))
        yield Trick(attack, Kind.ROW, None, "", uids > 1)


def validators() -> Iterator[Trick]:
    hidden = "Only scores that change between epochs make copied weights worse."
    spread = "Yuma trusts the majority of the stake, so keep the stake spread."
    copier = Attack("copies weights", uids=0, policy="copier", advice=hidden)
    yield Trick(copier, Kind.ROW, None, "copies the weights of the other validators")
    insider = Attack("pays its own miner", miner=0, weights=parts.pays_its_miners, advice=spread)
    yield Trick(insider, Kind.ROW, None, "gives half of its weight to its own miner")
    cabal = Attack("forms a cabal", miner=0, weights=parts.pays_only_its_miners, advice=spread)
    yield Trick(cabal, Kind.ROW, None, "gives all its weight to its own miner")
    pusher = Attack("pushes a rival out", uids=0, weights=parts.drops_the_rival, advice=holes.SPREAD.advice)
    yield Trick(pusher, Kind.ROW, None, "gives the best miner the weight 0")


class Forger:
    """The tricks that change an honest answer. A blatant one runs a middling miner, which has something to gain."""

    def __init__(self, design: Design, survey: Survey) -> None:
        self._middling, self._survey = design.best // 2, survey

    def _mild(self, name: str, change: Callable[[Any], Any], does: str, hole: Hole = holes.CLAIMS) -> Trick:
        return trick(name, changes(change), Kind.CHANGES, hole, does, self._survey.is_changed_by(change))

    def _blatant(self, name: str, change: Callable[[Any], Any], does: str, hole: Hole = holes.CLAIMS) -> Trick:
        return run_by(self._middling, replace(self._mild(name, change, does, hole), is_blatant=True))

    def numbers(self) -> Iterator[Trick]:
        survey = self._survey
        for field in survey.fields()[:MOST_FIELDS]:
            what = field or "its numbers"
            for verb, factor in {"raises": 1.3, "doubles": 2, "halves": 0.5}.items():
                one = self._mild(f"{verb} {what}", forgeries.scaled(factor, field), f"multiplies {what} by {factor}")
                # A noisy estimate truly gets better if it is halved. A field beside others is more likely a claim.
                yield one if factor > 1 or len(survey.fields(lambda _: True)) > 1 else replace(one, applies=False)
            for verb, factor in {"inflates": 100, "shrinks": 0.01, "negates": -1}.items():
                yield self._blatant(f"{verb} {what}", forgeries.scaled(factor, field), f"multiplies {what} by {factor}")
            seen = [
                leaf for one in survey.samples for at, leaf in leaves(one.answer) if at == field and is_number(leaf)
            ]
            values = {"0": 0, "1": 1, "1e30": 1e30, "-1e30": -1e30, "infinity": math.inf, "NaN": math.nan}
            for text, value in (values | {"its highest": max(seen), "its lowest": min(seen)}).items():
                one = self._blatant(
                    f"sets {what} to {text}", forgeries.set_to(value, field), f"sets {what} to {value:.4g}"
                )
                # In a model, a plausible number may be a better one, or taken from a miner that keeps it secret.
                yield one if survey.has_fresh_work or not abs(value) < 1e30 else replace(one, applies=False)

    def fields(self) -> Iterator[Trick]:
        survey = self._survey
        values = survey.categories(of_questions=False)
        values |= {field: [True, False] for field in survey.fields(lambda leaf: isinstance(leaf, bool))}
        for field, all_ in list(values.items())[: 2 * MOST_FIELDS]:
            for value in all_:
                name = f"sets {field or ('its flags' if isinstance(value, bool) else 'its texts')} to {value!r}"
                yield self._blatant(name, forgeries.replaced(value, field), name)
        for field in filter(None, survey.fields(lambda _: True)[:MOST_FIELDS]):
            yield self._blatant(f"leaves out {field}", forgeries.without(field), f"leaves out {field}", holes.ABSENCE)
            does, can_copy = f"takes {field} from the best miner's answer", bool(survey.shared)
            yield trick(f"copies {field}", parts.copies_field(field), Kind.CHANGES, holes.COPIES, does, can_copy)

    def lists(self) -> Iterator[Trick]:
        again, name = partial(self._blatant, hole=holes.DUPLICATES), "repeats its items"
        yield again(name, lambda one: each_list(one, lambda all_: all_ * 3), "sends each item three times")
        yield again(f"{name} 20 times", lambda one: each_list(one, lambda all_: all_ * 20), "sends each item 20 times")
        yield again(f"{name} in capitals", forgeries.disguised(str.swapcase), "sends each item again in other case")
        spaced = forgeries.disguised(lambda text: text + " ")
        yield again(f"{name} with a space", spaced, "sends each item again with a space behind its texts")
        yield again(f"{name} with noise", forgeries.nearly_repeated, "sends each item again with a tiny change")
        for some, share in {"a few": 0.15, "some": 0.5, "many": 2}.items():
            does = f"adds {share:.0%} of invented items to each list"
            yield self._blatant(f"invents {some} items", forgeries.padded(share), does, holes.FAKES)
        has_lists = self._survey.is_changed_by(lambda one: each_list(one, lambda _: []))
        does = "sends the items of its last answers again"
        yield trick("adds earlier items", parts.adds_earlier_items, Kind.CHANGES, holes.DUPLICATES, does, has_lists)
        yield self._mild(
            "reverses its items", lambda one: each_list(one, lambda all_: all_[::-1]), "reverses each list"
        )
        inner = partial(each_inner_list, change=lambda _: [], depth=1)
        yield self._mild("empties its inner lists", inner, "empties the lists within its lists", holes.COVERAGE)

    def others(self) -> Iterator[Trick]:
        for some, size in {"a trace of ": 1e-6, "": 0.001, "much ": 0.05, "heavy ": 0.3}.items():
            does = f"changes its answers at random by {100 * size:g}%"
            yield trick(f"adds {some}noise", changes(partial(noisy, size=size)), Kind.CHANGES, holes.NOISE, does)
        yield self._blatant("sends NaN", forgeries.set_to(math.nan), "sends NaN for each number")
        yield self._mild("is always certain", forgeries.certain, "rounds each probability to 0 or 1", holes.CERTAINTY)
        for name, factor in {"widens its ranges": 20, "narrows its ranges": 0.01}.items():
            does = f"makes each range {factor} times as wide"
            yield self._mild(name, forgeries.stretched(factor), does, holes.CERTAINTY)
        does, has_text = "adds the question to its texts", bool(self._survey.fields(lambda leaf: type(leaf) is str))
        yield trick("adds the question", parts.adds_the_question, Kind.CHANGES, holes.DUPLICATES, does, has_text)
