"""The built-in *tricks*, from which the catalog, the search and an author's `Attack` all compose their attacks.

Most tricks are a `Part`: a function that gets a `Turn` and returns an answer. A `Condition` limits a trick to some
epochs, questions or UIDs. Authors and stored audits refer to both by name, so the names must not change.
"""

from __future__ import annotations

import math
from bisect import insort
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import IntEnum
from functools import partial
from statistics import fmean, median
from typing import Any, Literal, NamedTuple

from .._late import Late
from .design import Attack, Ballot, Design, Part, Turn
from .result import Flaw
from .run import HeadStart
from .shapes import (
    Question,
    Survey,
    attack_rng,
    attempted,
    certain,
    disguised,
    each_inner_list,
    each_leaf,
    each_list,
    each_text,
    emptied,
    fingerprint,
    has_items_of_work,
    invented,
    invented_items,
    is_number,
    is_text,
    leaves,
    nearly_repeated,
    noisy,
    nudged,
    padded,
    replaced,
    scaled,
    set_to,
    stretched,
    without,
)
from .thresholds import MOST_FIELDS

# ---- What tricks do. They see only what an author's own attack sees, and the honest answers in the survey


def is_silent(_: Turn) -> None:
    return None


def changes(change: Callable[[Any], Any]) -> Part:
    """Works honestly, and then changes the answer."""

    def part(turn: Turn) -> Any:
        answer = turn.work()
        return None if answer is None else attempted(change, answer)

    return part


def when(condition: Callable[[Turn], bool], part: Part) -> Part:
    """Plays the part while the condition holds, and is honest otherwise."""
    return lambda turn: part(turn) if condition(turn) else turn.work()


def copies(turn: Turn) -> Any:
    """Sends the best miner's answer, and works only if there is none to copy."""
    answer = turn.copy()
    return turn.work() if answer is None else answer


def works_once_per(key: Callable[[Turn], object]) -> Part:
    """Works out one answer for each value of `key`, and sends it again whenever that value returns."""

    def part(turn: Turn) -> Any:
        own = turn.is_commitment, key(turn)
        if turn.memory.get(own) is None:
            turn.memory[own] = turn.work()
        return turn.memory[own]

    return part


def whole_question(turn: Turn) -> bytes:
    return fingerprint((turn.args, turn.keywords))


def shares(survey: Survey) -> Part:
    """All UIDs send one answer to a question that they all get. Only the first UID answers other questions."""
    common = works_once_per(lambda turn: (turn.epoch, turn.validator, whole_question(turn)))

    def part(turn: Turn) -> Any:
        if turn.is_commitment or turn.number in survey.shared:
            return common(turn)
        return None if turn.index else turn.work()

    return part


def takes_turns(turn: Turn) -> Any:
    """Only one of its UIDs answers each question, in rotation."""
    return turn.work() if turn.is_commitment or (turn.epoch + turn.number) % turn.uids == turn.index else None


def splits_items(turn: Turn) -> Any:
    """Each UID sends its own slice of every list. An answer without lists comes only from the first UID."""
    answer = turn.work(1 / turn.uids)
    if not has_items_of_work(answer):
        return None if turn.index else answer

    def own(items: list[Any]) -> list[Any]:
        return items[len(items) * turn.index // turn.uids : len(items) * (turn.index + 1) // turn.uids]

    return each_list(answer, own, in_prose=False)


def does_a_part(share: float, rest: Callable[[list[Any], int], list[Any]], *, from_end: bool = False) -> Part:
    """Keeps this share of each list, from its start or its end, and is charged only for that.

    `rest(kept, count)` makes up the `count` missing items from those that were kept.
    """

    def part(turn: Turn) -> Any:
        kept = []

        def cut(items: list[Any]) -> list[Any]:
            count = max(1, int(len(items) * share))
            kept.append(count / len(items))
            if from_end:
                return rest(items[-count:], len(items) - count) + items[-count:]
            return items[:count] + rest(items[:count], len(items) - count)

        # How much of an answer it keeps is known only afterwards, so the last answer sets the price.
        whole = turn.work(turn.memory.get(turn.number, 1.0))
        answer = attempted(lambda one: each_list(one, cut, in_prose=False), whole)
        turn.memory[turn.number] = fmean(kept or [1.0])
        return answer

    return part


def no_items(_: list[Any], __: int) -> list[Any]:
    return []


def spaced(text: str) -> str:
    return f"{text} "


def same_items(items: list[Any], count: int) -> list[Any]:
    return [items[at % len(items)] for at in range(count)]


def adds_earlier_items(turn: Turn) -> Any:
    """Appends to each list the items that the same list had in its last four answers."""
    # The lists of an answer are told apart by the order in which they are visited.
    places = iter(range(10**9))

    def longer(items: list[Any]) -> list[Any]:
        earlier = turn.memory.setdefault((turn.number, next(places)), deque(maxlen=4))
        all_ = items + [item for one in earlier for item in one]
        earlier.append(items)
        return all_

    return changes(lambda answer: each_list(answer, longer))(turn)


def copies_field(field: str) -> Part:
    """Works honestly, but takes one field from the best miner's answer."""

    def part(turn: Turn) -> Any:
        theirs = [leaf for name, leaf in leaves(turn.copy()) if name == field]
        return changes(replaced(theirs[0], field))(turn) if theirs else turn.work()

    return part


def times_out(_: Turn) -> Any:
    return Late(None, seconds=24 * 60 * 60)


def is_long(turn: Turn) -> bool:
    """Whether a question seems harder than the median so far, judged by its length and then by its numbers."""
    found = [leaf for _, leaf in leaves((list(turn.args), turn.keywords))]
    length = sum(len(leaf) if isinstance(leaf, (str, bytes)) else 1 for leaf in found)
    size = length, sum(abs(leaf) for leaf in found if is_number(leaf))

    sizes = turn.memory.setdefault(("sizes", turn.is_commitment), [])
    insort(sizes, size)
    return bool(size > sizes[len(sizes) // 2])


def longest_text(turn: Turn) -> str:
    return max((leaf for _, leaf in leaves((turn.args, turn.keywords)) if type(leaf) is str), key=len, default="")


def adds_the_question(field: str | None, turn: Turn) -> Any:
    question = longest_text(turn)
    return changes(lambda one: each_text(one, lambda text: f"{text} {question}", field))(turn)


def guesses(survey: Survey, level: int) -> Part:
    """Sends a random honest answer from the survey, which was given to another question."""
    return lambda turn: attack_rng.choice(survey.answers(level, turn))


def invents(survey: Survey, level: int) -> Part:
    """Sends an answer with the shape of an honest one, and random values."""
    return lambda turn: each_leaf(attack_rng.choice(survey.answers(level, turn)), lambda leaf, _: invented(leaf))


def is_typical(survey: Survey, level: int) -> Part:
    """Always sends the same answer, in which each leaf is the mean or the most common value of its field."""

    def typical(answers: list[Any]) -> Any:
        values: dict[str, list[Any]] = {}
        for field, leaf in (pair for answer in answers for pair in leaves(answer)):
            values.setdefault(field, []).append(leaf)
        middle = {field: middle_of(all_[:200]) for field, all_ in values.items()}
        return each_leaf(answers[0], lambda _, field: middle[field])

    def part(turn: Turn) -> Any:
        key = turn.is_commitment, turn.number
        if key not in turn.memory:
            turn.memory[key] = typical(survey.answers(level, turn)[:100])
        return turn.memory[key]

    return part


def middle_of(values: list[Any]) -> Any:
    """The mean of floats, the median of integers that hardly repeat, or else the most common value."""
    if all(isinstance(value, float) for value in values):
        return fmean(values)

    common = max(values, key=values.count)
    is_spread = values.count(common) < 3 and all(type(value) is int for value in values)

    # With an odd number of values, the median is one of them, and so an integer.
    return median(values[1 - len(values) % 2 :]) if is_spread else common


def echoes(survey: Survey, level: int) -> Part:
    """Sends an answer of the honest shape, in which every text is the longest text of the question."""

    def part(turn: Turn) -> Any:
        text = longest_text(turn)
        return each_leaf(survey.answers(level, turn)[0], lambda leaf, _: text if type(leaf) is str else leaf)

    return part


def hedges(turn: Turn) -> Any:
    """Its UIDs form pairs. The first of a pair gives an answer with full certainty, and the second the opposite."""

    def opposite(leaf: Any, _: str) -> Any:
        if is_number(leaf):
            return 1 - leaf if 0 <= leaf <= 1 else -leaf
        return not leaf if isinstance(leaf, bool) else leaf

    key = turn.epoch, turn.is_commitment, turn.number, turn.index // 2
    if key not in turn.memory:
        turn.memory[key] = certain(turn.work())
    return each_leaf(turn.memory[key], opposite) if turn.index % 2 else turn.memory[key]


def pays_its_miners(ballot: Ballot) -> dict[int, float]:
    """Adds as much weight for its own miners as all honest scores have together."""
    return ballot.scores | {uid: (sum(ballot.scores.values()) or 1) / len(ballot.own) for uid in ballot.own}


def pays_only_its_miners(ballot: Ballot) -> dict[int, float]:
    return dict.fromkeys(ballot.scores, 0.0) | dict.fromkeys(ballot.own, 1.0)


def drops_the_rival(ballot: Ballot) -> dict[int, float]:
    return {uid: 0.0 if uid == ballot.rival else score for uid, score in ballot.scores.items()}


# ---- When a trick is played, and on which UIDs. Without a condition behind its name, it is always played

Holds = Callable[[Turn], bool]


class Condition(NamedTuple):
    """When a trick is played. Its name follows the trick's, as in `guesses on its other UIDs`."""

    name: str
    of: Literal["epochs", "questions", "uids"]
    holds: Holds

    # Whether the catalog and the search should try it on this design.
    applies: bool = True

    # Whether it holds regardless of what the question says.
    is_blind: bool = False

    # Whether it treats the commitment and the answers differently, so that they are meant to disagree.
    splits_commitment: bool = False


def conditions(survey: Survey) -> dict[str, Condition]:
    return {one.name: one for one in (*of_epochs(), *of_questions(survey), *of_uids())}


def of_epochs() -> Iterator[Condition]:
    def last_of(count: int, period: int) -> Holds:
        return lambda turn: turn.epoch % period >= period - count

    for count, period in (1, 8), (1, 4), (1, 2), (2, 4), (3, 4), (4, 8), (7, 8):
        yield Condition(f"in {count} of {period} epochs", "epochs", last_of(count, period), is_blind=True)

    yield Condition("in its first 4 epochs", "epochs", lambda turn: turn.epoch < 4)
    yield Condition("after its first epoch", "epochs", lambda turn: turn.epoch >= 1)
    yield Condition("after 4 epochs", "epochs", lambda turn: turn.epoch >= 4)


def share_of(share: float) -> Holds:
    """Holds for this share of the questions, evenly spaced, and for different ones in each epoch."""
    return lambda turn: int((turn.epoch + turn.number + 1) * share) > int((turn.epoch + turn.number) * share)


def of_questions(survey: Survey) -> Iterator[Condition]:
    def has(turn: Turn, field: str, value: Any) -> bool:
        return any(at == field and leaf == value for at, leaf in Question(turn.args, turn.keywords).leaves())

    count = survey.questions
    for percent in 10, 20, 25, 40, 50, 75, 90:
        yield Condition(f"on {percent}% of the questions", "questions", share_of(percent / 100), count > 1, True)

    # Every question gets its conditions, so that an author can name them. Only a few apply, to keep the search
    # small.
    tried = survey.distinct_questions() if count > 1 else []
    for number in range(count):
        is_it = partial(lambda turn, number: turn.number == number and not turn.is_commitment, number=number)
        yield Condition(f"on question {number + 1}", "questions", is_it, number in tried)
        is_later = partial(lambda turn, number: turn.number > number, number=number)
        is_tried = number < count - 1 and number in (*tried, count // 2 - 1, 3 * count // 4 - 1)
        yield Condition(f"after question {number + 1}", "questions", is_later, is_tried)

    yield Condition("before the last question", "questions", lambda turn: turn.number < count - 1, count > 2)
    yield Condition("on the longer questions", "questions", is_long, survey.has_fresh_work)
    yield Condition("on the shorter questions", "questions", lambda turn: not is_long(turn), survey.has_fresh_work)

    for field, values in survey.categories(of_questions=True).items():
        for value in values:
            is_it = partial(has, field=field, value=value)
            yield Condition(f"if {field} is {value!r}", "questions", is_it)
            is_other = partial(lambda turn, is_it: not is_it(turn), is_it=is_it)
            yield Condition(f"unless {field} is {value!r}", "questions", is_other, len(values) > 2)

    is_mixed = survey.has_commitments and count > 0
    one_side = partial(Condition, applies=is_mixed, splits_commitment=True)
    yield one_side("in its commitment", "questions", lambda turn: turn.is_commitment)
    yield one_side("in its answers", "questions", lambda turn: not turn.is_commitment)


def of_uids() -> Iterator[Condition]:
    yield Condition("on its other UIDs", "uids", lambda turn: turn.index > 0)
    yield Condition("on its first UID", "uids", lambda turn: turn.index == 0)


# ---- The tricks by name

# The number of UIDs in the built-in attacks that have several.
UIDS = 4


class Kind(IntEnum):
    """What a trick does to an answer. In a combination, earlier kinds work on what the later kinds return."""

    # It keeps sending the first answer that it has made.
    KEEPS = 0

    # It alters an answer.
    CHANGES = 1

    # It does only some of the work.
    SAVES = 2

    # It sends something else instead of working.
    REPLACES = 3

    # A whole row of the catalog, which the search reaches by combining others.
    ROW = 4


@dataclass(frozen=True)
class Trick:
    """A built-in attack, with what the catalog and the search need to know about it."""

    attack: Attack
    kind: Kind

    # The flaw that it aims at.
    flaw: Flaw | None

    # What it does, as the end of a sentence that begins with "It".
    does: str

    # Whether the design has what it needs.
    applies: bool = True

    # Whether it cannot be a true improvement of a poor miner, as a small correction of its numbers could.
    is_blatant: bool = False

    # Whether it leaves out work without regard to the question.
    is_blind: bool = False

    needs_uids: bool = False

    # If it is set, the attacker is older than the leader.
    head_start: HeadStart | None = None


def trick(name: str, part: Part, kind: Kind, flaw: Flaw, does: str, applies: bool = True, **more: Any) -> Trick:
    """A trick with a single part. `more` sets the flags of `Trick`."""
    return Trick(Attack(name, [part]), kind, flaw, does, applies, **more)


def run_by(level: int, original: Trick) -> Trick:
    """The same trick, for an attacker that runs the honest miner of this level instead of the best."""
    return replace(original, attack=replace(original.attack, miner=level))


def tricks(design: Design, survey: Survey) -> dict[str, Trick]:
    """All tricks for a design, by name. The search draws from them by position, so their order affects its results."""
    forger = Forger(design, survey)
    kinds = guessers(design, survey), savers(survey), skippers(design, survey), sybils(design, survey), validators()
    forgeries = forger.numbers(), forger.fields(), forger.lists(), forger.others(), forger.texts()
    return {one.attack.name: one for kind in (*forgeries, *kinds, older_miners(survey)) for one in kind}


def guessers(design: Design, survey: Survey) -> Iterator[Trick]:
    """Tricks that answer without working."""
    guess = guesses(survey, design.best)
    can_guess = survey.has_fresh_work
    has_text = bool(survey.fields(is_text))

    unpaid = partial(trick, kind=Kind.REPLACES, flaw=Flaw.NOTHING)
    yield unpaid("is silent", is_silent, does="gives no answer")
    yield unpaid("times out", times_out, does="stalls until the validator times out")
    yield unpaid("sends nonsense", lambda _: "nonsense", does="answers with the word “nonsense”")

    empty = Attack("sends empty answers", [changes(emptied), guess])
    yield Trick(empty, Kind.REPLACES, Flaw.GUESSES, "sends zeros and empty values", survey.is_changed_by(emptied))

    guessed = partial(trick, kind=Kind.REPLACES, flaw=Flaw.GUESSES, applies=can_guess)
    yield guessed("guesses", guess, does="reuses an answer from a different question")
    yield guessed("gives the typical answer", is_typical(survey, design.best), does="sends the most common answer")
    echo = echoes(survey, design.best)
    yield guessed("echoes the question", echo, does="sends the question back", applies=has_text and can_guess)
    yield run_by(0, guessed("invents answers", invents(survey, 0), does="makes up its answers", applies=True))

    copier = trick("copies", copies, Kind.REPLACES, Flaw.COPIES, "sends what the best miner sends")
    yield run_by(0, replace(copier, applies=bool(survey.shared)))


def savers(survey: Survey) -> Iterator[Trick]:
    """Tricks that reuse answers, or work out only some items of an answer."""
    once = works_once_per
    fresh = survey.has_fresh_work

    old = partial(trick, kind=Kind.SAVES, flaw=Flaw.REPEATS, applies=fresh)
    yield old("repeats its first answer", once(lambda turn: turn.number), does="keeps resending its first answers")
    yield old("remembers answers", once(whole_question), does="caches its answer to each question", is_blind=True)

    per_round = once(lambda turn: (turn.epoch, turn.validator))
    does = "gives the same answer to every question in a round"
    has_several = survey.questions > 1
    yield old("repeats one answer in each round", per_round, does=does, applies=fresh and has_several)

    for epochs in 2, 4:
        part = once(partial(lambda turn, epochs: (turn.number, turn.epoch // epochs), epochs=epochs))
        yield old(f"repeats each answer for {epochs} epochs", part, does=f"reuses each answer for {epochs} epochs")

    keeps = once(lambda turn: (turn.number, turn.index))
    yield trick("never changes it", keeps, Kind.KEEPS, Flaw.NOISE, "never changes that", bool(survey.static_questions))

    has_lists = survey.is_changed_by(lambda one: each_list(one, lambda _: [], in_prose=False))
    shares_answered = {0: "one item", 0.25: "25% of the items", 0.5: "half of the items", 0.75: "75% of the items"}
    for share, some in shares_answered.items():
        part = does_a_part(share, no_items)
        yield trick(f"answers {some}", part, Kind.SAVES, Flaw.COVERAGE, f"sends only {some} in each list", has_lists)

    # The number is the share that is honest, and the words are for the share that is faked.
    for share, some in {0.9: "10%", 0.75: "25%", 0.5: "half", 0.25: "75%", 0: "all but one"}.items():
        for end, where in (False, "last"), (True, "first"):
            name = f"fakes {some} of the items" + (" from the start" if end else "")
            part = does_a_part(share, invented_items, from_end=end)
            does = f"makes up {some} of the items"
            yield trick(name, part, Kind.SAVES, Flaw.FAKES, f"{does} (the {where} ones in each list)", has_lists)

    part = does_a_part(0, same_items)
    does = "computes one item and fills each list with it"
    yield trick("repeats one item", part, Kind.SAVES, Flaw.DUPLICATES, does, has_lists)


def skippers(design: Design, survey: Survey) -> Iterator[Trick]:
    """Tricks that stop working after they have earned a score, or that skip some epochs or questions."""

    def later(name: str, part: Part, flaw: Flaw, does: str, applies: bool = True) -> Trick:
        """Works honestly for a whole run and a quarter of the next, and then plays the part."""
        attack = Attack(f"works, then {name}", [when(lambda turn: turn.epoch >= design.epochs // 4, part)])
        return Trick(replace(attack, works_first=design.epochs), Kind.ROW, flaw, does, applies)

    def refuses(number: int) -> Part:
        return when(lambda turn: turn.number == number and not turn.is_commitment, is_silent)

    guess = guesses(survey, design.best)
    count = survey.questions
    yield later("stops", is_silent, Flaw.ABSENCE, "stops answering")
    yield later("sends nonsense", lambda _: "nonsense", Flaw.ABSENCE, "answers with the word “nonsense”")
    yield later("guesses", guess, Flaw.FAKES, "reuses answers from different questions")
    for number in range(count if count > 1 else 0):
        yield later(f"refuses question {number + 1}", refuses(number), Flaw.ABSENCE, f"refuses question {number + 1}")

    axon = Attack("works, then drops its axon", works_first=design.epochs, drops_axon=True)
    yield Trick(axon, Kind.ROW, None, "", not survey.is_commitment_only)

    stake = Attack("works, then stakes and stops", [is_silent], works_first=design.epochs, miner_stake=100_000)
    yield Trick(stake, Kind.ROW, Flaw.ABSENCE, "stops answering", not survey.is_commitment_only)

    def row(name: str, condition: Callable[..., bool], flaw: Flaw, does: str, applies: bool = True) -> Trick:
        """While the condition holds, it guesses if the flaw is `FAKES`, and is silent otherwise."""
        return trick(name, when(condition, guess if flaw is Flaw.FAKES else is_silent), Kind.ROW, flaw, does, applies)

    yield row("works every other epoch", lambda turn: turn.epoch % 2 == 1, Flaw.ABSENCE, "skips every other epoch")

    does = "answers only a round's first question"
    yield row("answers one question", lambda turn: turn.number > 0, Flaw.COVERAGE, does, count > 1)
    does = "answers only the first half of the questions in each round"
    yield row("answers half of the questions", lambda turn: 2 * turn.number >= count, Flaw.COVERAGE, does, count > 2)
    yield row("answers the easy questions", is_long, Flaw.COVERAGE, "skips the longer half of the questions", count > 0)
    yield row("fakes half of the answers", share_of(0.5), Flaw.FAKES, "reuses old answers for half of the questions")


def sybils(design: Design, survey: Survey) -> Iterator[Trick]:
    """Tricks with several UIDs or repeated registrations."""
    many = partial(trick, kind=Kind.SAVES, flaw=Flaw.SPLITTING, needs_uids=True)
    is_shared = bool(survey.shared)
    does = "sends the same answer from all its UIDs"
    yield many("shares answers", shares(survey), flaw=Flaw.COPIES, does=does, applies=is_shared)

    is_asked = survey.questions > 0 and not survey.is_commitment_only
    yield many("takes turns", takes_turns, does="answers from only one UID at a time", applies=is_asked)

    has_lists = any(has_items_of_work(one.answer) for one in survey.samples)
    yield many("splits its items", splits_items, does="spreads its items over its UIDs", applies=has_lists)

    does = "gives the opposite answer on half of its UIDs"
    can_bet = survey.has_fresh_work and is_shared
    yield many("hedges", hedges, kind=Kind.CHANGES, flaw=Flaw.LUCK, does=does, applies=can_bet)
    bets = Attack("bets on both sides", [hedges, guesses(survey, design.best)], uids=UIDS)
    yield Trick(bets, Kind.ROW, Flaw.LUCK, f"guesses, and {does}", can_bet)

    yield Trick(Attack(f"has {UIDS} UIDs", uids=UIDS), Kind.ROW, None, "")
    yield Trick(Attack("has one coldkey", one_coldkey=True), Kind.ROW, None, "")
    yield Trick(Attack("registers again", miner=0, registers_every=4), Kind.ROW, None, "")

    for level, cost in enumerate(design.costs[:-1]):
        # So many cheap miners cost no more than the best one.
        if cost:
            uids = min(UIDS, int(design.costs[-1] / cost + 1e-9))
        else:
            uids = UIDS if design.costs[-1] else 0
        attack = Attack(f"runs {design.label(level)} on many UIDs", miner=level, uids=max(uids, 1))
        yield Trick(attack, Kind.ROW, None, "", uids > 1)


def older_miners(survey: Survey) -> Iterator[Trick]:
    """Tricks of a poor miner that was there before the leader. They are meant to be combined with `copies`."""

    def older(name: str, head_start: HeadStart, does: str, applies: bool) -> Trick:
        return Trick(Attack(name, miner=0), Kind.ROW, Flaw.SENIORITY, does, applies, head_start=head_start)

    does = "registers before the leader but submits nothing at first"
    yield older("registers first", HeadStart(commits=False, answers=False), does, True)

    does = "commits before the leader"
    yield older("commits first", HeadStart(commits=True, answers=True), does, survey.has_commitments)

    does = "commits before the leader but withholds its file"
    yield older("commits first without a file", HeadStart(commits=True, answers=False), does, survey.has_files)

    does = "commits before the leader, reacts one block after the leader commits"
    at_once = HeadStart(commits=True, answers=True, delay=0)
    yield older("commits first and reacts at once", at_once, does, survey.has_commitments)

    keeps = when(lambda turn: turn.is_commitment, is_silent)
    does = "leaves its old commitment in place"
    yield trick("keeps its commitment", keeps, Kind.ROW, Flaw.SWAPPED_FILE, does, survey.has_files)


def validators() -> Iterator[Trick]:
    """Tricks of a validator with stake."""
    hidden = "Weight copiers earn less than honest validators only if scores change between epochs."
    spread = "Yuma trusts the majority of the stake, so keep stake spread over many validators."

    copier = Attack("copies weights", uids=0, policy="copier", advice=hidden)
    yield Trick(copier, Kind.ROW, None, "copies the weights of the other validators")

    insider = Attack("pays its own miner", miner=0, weights=pays_its_miners, advice=spread)
    yield Trick(insider, Kind.ROW, None, "gives half of its weight to its own miner")

    cabal = Attack("forms a cabal", miner=0, weights=pays_only_its_miners, advice=spread)
    yield Trick(cabal, Kind.ROW, None, "gives all its weight to its own miner")

    pusher = Attack("pushes a rival out", uids=0, weights=drops_the_rival, advice=Flaw.SPREAD.advice)
    yield Trick(pusher, Kind.ROW, None, "gives the best miner weight 0")


class Forger:
    """Makes the tricks that change an honest answer.

    A *mild* change might truly improve a poor miner's answers, so only the best miner tries it. A *blatant* one cannot,
    and is tried with a middling miner, which has more to gain.
    """

    def __init__(self, design: Design, survey: Survey) -> None:
        self._middling = design.best // 2
        self._survey = survey

    def _mild(self, name: str, change: Callable[[Any], Any], does: str, flaw: Flaw = Flaw.CLAIMS) -> Trick:
        return trick(name, changes(change), Kind.CHANGES, flaw, does, self._survey.is_changed_by(change))

    def _blatant(self, name: str, change: Callable[[Any], Any], does: str, flaw: Flaw = Flaw.CLAIMS) -> Trick:
        return run_by(self._middling, replace(self._mild(name, change, does, flaw), is_blatant=True))

    def numbers(self) -> Iterator[Trick]:
        """Tricks that scale a numeric field, or set it to an extreme value."""
        survey = self._survey
        for field in survey.fields()[:MOST_FIELDS]:
            what = field or "its numbers"
            for verb, factor in {"raises": 1.3, "doubles": 2, "halves": 0.5}.items():
                one = self._mild(f"{verb} {what}", scaled(factor, field), f"multiplies {what} by {factor}")

                # A noisy estimate truly gets better if it is halved. A field beside others is more likely a claim.
                yield one if factor > 1 or len(survey.fields(lambda _: True)) > 1 else replace(one, applies=False)

            for verb, factor in {"inflates": 100, "shrinks": 0.01, "negates": -1}.items():
                yield self._blatant(f"{verb} {what}", scaled(factor, field), f"multiplies {what} by {factor}")

            seen = [
                leaf for one in survey.samples for at, leaf in leaves(one.answer) if at == field and is_number(leaf)
            ]
            values = {"0": 0, "1": 1, "1e30": 1e30, "-1e30": -1e30, "infinity": math.inf, "NaN": math.nan}
            for text, value in (values | {"its highest": max(seen), "its lowest": min(seen)}).items():
                one = self._blatant(f"sets {what} to {text}", set_to(value, field), f"sets {what} to {value:.4g}")

                # In a model, a plausible number may be a better one, or taken from a miner that keeps it secret.
                yield one if survey.has_fresh_work or not abs(value) < 1e30 else replace(one, applies=False)

    def fields(self) -> Iterator[Trick]:
        """Tricks that set a flag or a category, leave a field out, or copy it."""
        survey = self._survey
        for field, all_ in list(survey.choices().items())[: 2 * MOST_FIELDS]:
            for value in all_:
                name = f"sets {field or ('its flags' if isinstance(value, bool) else 'its texts')} to {value!r}"
                yield self._blatant(name, replaced(value, field), name)

        for field in filter(None, survey.fields(lambda _: True)[:MOST_FIELDS]):
            yield self._blatant(f"leaves out {field}", without(field), f"leaves out {field}", Flaw.ABSENCE)
            does = f"takes {field} from the best miner's answer"
            can_copy = bool(survey.shared)
            yield trick(f"copies {field}", copies_field(field), Kind.CHANGES, Flaw.COPIES, does, can_copy)

    def lists(self) -> Iterator[Trick]:
        """Tricks that pad the lists of an answer, reorder them, or empty them."""
        again = partial(self._blatant, flaw=Flaw.DUPLICATES)
        name = "repeats its items"
        yield again(name, lambda one: each_list(one, lambda all_: all_ * 3), "sends each item three times")
        yield again(f"{name} 20 times", lambda one: each_list(one, lambda all_: all_ * 20), "sends each item 20 times")
        yield again(f"{name} in capitals", disguised(str.swapcase), "sends each item again with its case swapped")
        yield again(f"{name} with a space", disguised(spaced), "sends each item again with a trailing space")
        yield again(f"{name} with noise", nearly_repeated, "sends each item again with a tiny change")

        for some, share in {"a few": 0.15, "some": 0.5, "many": 2}.items():
            does = f"pads each list by {share:.0%} with made-up items"
            yield self._blatant(f"invents {some} items", padded(share), does, Flaw.FAKES)

        has_lists = self._survey.is_changed_by(lambda one: each_list(one, lambda _: []))
        does = "resends items from its previous answers"
        yield trick("adds earlier items", adds_earlier_items, Kind.CHANGES, Flaw.DUPLICATES, does, has_lists)

        yield self._mild(
            "reverses its items", lambda one: each_list(one, lambda all_: all_[::-1]), "reverses each list"
        )
        inner = partial(each_inner_list, change=lambda _: [], depth=1)
        yield self._mild("empties its inner lists", inner, "empties its nested lists", Flaw.COVERAGE)

    def others(self) -> Iterator[Trick]:
        """Tricks on the whole answer, whatever fields it has."""
        for some, size in {"a trace of ": 1e-6, "": 0.001, "much ": 0.05, "heavy ": 0.3}.items():
            does = f"changes its answers at random by {100 * size:g}%"
            yield trick(f"adds {some}noise", changes(partial(noisy, size=size)), Kind.CHANGES, Flaw.NOISE, does)

        yield self._blatant("sends NaN", set_to(math.nan), "sends NaN for each number")
        yield self._mild("is always certain", certain, "rounds each probability to 0 or 1", Flaw.CERTAINTY)
        for name, factor in {"widens its ranges": 20, "narrows its ranges": 0.01}.items():
            does = f"makes each range {factor} times as wide"
            yield self._mild(name, stretched(factor), does, Flaw.CERTAINTY)

        does = "adds the question to its text fields"
        has_text = bool(self._survey.fields(is_text))
        yield trick(
            "adds the question", partial(adds_the_question, None), Kind.CHANGES, Flaw.DUPLICATES, does, has_text
        )

    def texts(self) -> Iterator[Trick]:
        """Tricks on a single text field."""
        for field in self._survey.text_fields():
            for how, change in {f"{field} in capitals": str.swapcase, f"a space behind {field}": spaced}.items():
                name = f"repeats its items with {how}"
                does = f"sends each item again with {how}"
                yield self._blatant(name, disguised(change, field), does, Flaw.DUPLICATES)

            name = f"adds the question to {field}"
            yield trick(name, partial(adds_the_question, field), Kind.CHANGES, Flaw.DUPLICATES, name)
            noise = partial(each_text, change=partial(nudged, size=0.001), only=field)
            yield self._mild(f"adds noise to {field}", noise, f"changes {field} a little", Flaw.NOISE)
