"""The parts of the built-in attacks. They see only what an author's own attack sees, and earlier answers."""

from __future__ import annotations

from bisect import insort
from collections import deque
from collections.abc import Callable
from statistics import fmean, median
from typing import Any

from .._late import Late
from .attack import Ballot, Part, Turn
from .forgeries import certain, replaced
from .shapes import attempted, dice, each_leaf, each_list, fingerprint, invented, is_number, leaves
from .survey import Survey


def is_silent(_: Turn) -> None:
    return None


def changes(change: Callable[[Any], Any]) -> Part:
    def part(turn: Turn) -> Any:
        answer = turn.work()
        return None if answer is None else attempted(change, answer)

    return part


def when(condition: Callable[[Turn], bool], part: Part) -> Part:
    """Is honest unless the condition holds."""
    return lambda turn: part(turn) if condition(turn) else turn.work()


def copies(turn: Turn) -> Any:
    answer = turn.copy()
    return turn.work() if answer is None else answer


def works_once_per(key: Callable[[Turn], object]) -> Part:
    def part(turn: Turn) -> Any:
        own = turn.is_commitment, key(turn)
        if turn.memory.get(own) is None:
            turn.memory[own] = turn.work()
        return turn.memory[own]

    return part


def question(turn: Turn) -> bytes:
    return fingerprint((turn.args, turn.keywords))


def shares(survey: Survey) -> Part:
    """All UIDs send one answer to a question that they all get. Only the first UID answers other questions."""
    common = works_once_per(lambda turn: (turn.epoch, turn.validator, question(turn)))

    def part(turn: Turn) -> Any:
        if turn.is_commitment or turn.number in survey.shared:
            return common(turn)
        return None if turn.index else turn.work()

    return part


def takes_turns(turn: Turn) -> Any:
    return turn.work() if turn.is_commitment or (turn.epoch + turn.number) % turn.uids == turn.index else None


def splits_items(turn: Turn) -> Any:
    answer = turn.work(1 / turn.uids)
    if has_no_list(answer):
        return None if turn.index else answer

    def own(items: list[Any]) -> list[Any]:
        return items[len(items) * turn.index // turn.uids : len(items) * (turn.index + 1) // turn.uids]

    return each_list(answer, own)


def has_no_list(answer: Any) -> bool:
    return leaves(each_list(answer, lambda _: [])) == leaves(answer)


def does_a_part(share: float, rest: Callable[[list[Any], int], list[Any]], *, from_end: bool = False) -> Part:
    """Works out the first items of each list, and pays for those. `rest` makes up so many others from them."""

    def part(turn: Turn) -> Any:
        kept = []

        def cut(items: list[Any]) -> list[Any]:
            count = max(1, int(len(items) * share))
            kept.append(count / len(items))
            if from_end:
                return rest(items[-count:], len(items) - count) + items[-count:]
            return items[:count] + rest(items[:count], len(items) - count)

        # How much of an answer it keeps is known only afterwards, so the last answer sets the price.
        answer = attempted(lambda one: each_list(one, cut), turn.work(turn.memory.get(turn.number, 1.0)))
        turn.memory[turn.number] = fmean(kept or [1.0])
        return answer

    return part


def no_items(_: list[Any], __: int) -> list[Any]:
    return []


def same_items(items: list[Any], count: int) -> list[Any]:
    return [items[at % len(items)] for at in range(count)]


def adds_earlier_items(turn: Turn) -> Any:
    """Each list also has the items of its last answers."""
    places = iter(range(10**9))

    def longer(items: list[Any]) -> list[Any]:
        earlier = turn.memory.setdefault((turn.number, next(places)), deque(maxlen=4))
        all_ = items + [item for one in earlier for item in one]
        earlier.append(items)
        return all_

    return changes(lambda answer: each_list(answer, longer))(turn)


def copies_field(field: str) -> Part:
    def part(turn: Turn) -> Any:
        theirs = [leaf for name, leaf in leaves(turn.copy()) if name == field]
        return changes(replaced(theirs[0], field))(turn) if theirs else turn.work()

    return part


def times_out(_: Turn) -> Any:
    return Late(None, seconds=24 * 60 * 60)


def is_long(turn: Turn) -> bool:
    """The length of a question, and then the size of its numbers, stand for its difficulty."""
    found = [leaf for _, leaf in leaves((list(turn.args), turn.keywords))]
    length = sum(len(leaf) if isinstance(leaf, (str, bytes)) else 1 for leaf in found)
    size = length, sum(abs(leaf) for leaf in found if is_number(leaf))
    sizes = turn.memory.setdefault(("sizes", turn.is_commitment), [])
    insort(sizes, size)
    return bool(size > sizes[len(sizes) // 2])


def longest_text(turn: Turn) -> str:
    return max((leaf for _, leaf in leaves((turn.args, turn.keywords)) if type(leaf) is str), key=len, default="")


def adds_the_question(turn: Turn) -> Any:
    text = longest_text(turn)
    return changes(lambda one: each_leaf(one, lambda leaf, _: f"{leaf} {text}" if type(leaf) is str else leaf))(turn)


def guesses(survey: Survey, level: int) -> Part:
    return lambda turn: dice.choice(survey.answers(level, turn))


def invents(survey: Survey, level: int) -> Part:
    return lambda turn: each_leaf(dice.choice(survey.answers(level, turn)), lambda leaf, _: invented(leaf))


def is_typical(survey: Survey, level: int) -> Part:
    """Each leaf is the mean or the most common value of its field."""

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
    if all(isinstance(value, float) for value in values):
        return fmean(values)
    common = max(values, key=values.count)
    is_spread = values.count(common) < 3 and all(type(value) is int for value in values)
    return median(values[1 - len(values) % 2 :]) if is_spread else common


def echoes(survey: Survey, level: int) -> Part:
    def part(turn: Turn) -> Any:
        text = longest_text(turn)
        return each_leaf(survey.answers(level, turn)[0], lambda leaf, _: text if type(leaf) is str else leaf)

    return part


def hedges(turn: Turn) -> Any:
    """Every other UID says the opposite of the one before."""

    def opposite(leaf: Any, _: str) -> Any:
        if is_number(leaf):
            return 1 - leaf if 0 <= leaf <= 1 else -leaf
        return not leaf if isinstance(leaf, bool) else leaf

    key = turn.epoch, turn.is_commitment, turn.number, turn.index // 2
    if key not in turn.memory:
        turn.memory[key] = certain(turn.work())
    return each_leaf(turn.memory[key], opposite) if turn.index % 2 else turn.memory[key]


def pays_its_miners(ballot: Ballot) -> dict[int, float]:
    """Half of the weight is honest."""
    return ballot.scores | {uid: (sum(ballot.scores.values()) or 1) / len(ballot.own) for uid in ballot.own}


def pays_only_its_miners(ballot: Ballot) -> dict[int, float]:
    return dict.fromkeys(ballot.scores, 0.0) | dict.fromkeys(ballot.own, 1.0)


def drops_the_rival(ballot: Ballot) -> dict[int, float]:
    return {uid: 0.0 if uid == ballot.rival else score for uid, score in ballot.scores.items()}
