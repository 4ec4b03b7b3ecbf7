"""When a trick is played, and on which UIDs. Its name is followed by one of these; otherwise it is always played."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, Literal, NamedTuple

from .attack import Turn
from .parts import is_long
from .survey import Question, Survey

Holds = Callable[[Turn], bool]


class Condition(NamedTuple):
    name: str
    of: Literal["epochs", "questions", "uids"]
    holds: Holds
    applies: bool = True
    # Whether it pays no regard to the question.
    is_blind: bool = False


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
    """Evenly so many of a round's questions, and others in each epoch."""
    return lambda turn: int((turn.epoch + turn.number + 1) * share) > int((turn.epoch + turn.number) * share)


def of_questions(survey: Survey) -> Iterator[Condition]:
    def has(turn: Turn, field: str, value: Any) -> bool:
        return any(at == field and leaf == value for at, leaf in Question(turn.args, turn.keywords).leaves())

    count = survey.questions
    for percent in 10, 20, 25, 40, 50, 75, 90:
        yield Condition(f"on {percent}% of the questions", "questions", share_of(percent / 100), count > 1, True)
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
    yield Condition("in its commitment", "questions", lambda turn: turn.is_commitment, is_mixed)
    yield Condition("in its answers", "questions", lambda turn: not turn.is_commitment, is_mixed)


def of_uids() -> Iterator[Condition]:
    yield Condition("on its other UIDs", "uids", lambda turn: turn.index > 0)
    yield Condition("on its first UID", "uids", lambda turn: turn.index == 0)
