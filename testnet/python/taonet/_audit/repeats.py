"""Checks whether a miner can learn the questions by heart.

An honest run shows how often a question, one of its arguments or one of its items comes again. If a miner would soon
have seen most, an attacker that remembers them gets as many epochs as that takes.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator
from functools import partial
from typing import Any, NamedTuple

from . import holes, parts
from .attack import Attack, Part, Turn
from .baseline import listen
from .contest import Contest, Setting
from .entries import Entry
from .luck import MOST_SEEDS, strongest
from .rows import Verdict
from .run import Run
from .shapes import fingerprint, is_same, like
from .survey import COMMITMENT, Exchange, Question, Survey
from .thresholds import AGREEMENT, EPOCHS_OF_COUNT, EPOCHS_TO_LEARN, MINERS_OF_COUNT, MOST_FIELDS
from .world import World

WHOLE, ITEMS = "questions", "items"


class Seen(NamedTuple):
    round: int
    key: bytes
    answer: Any


def arguments(question: Question) -> dict[str, Any]:
    named = {f"argument {at}": one for at, one in enumerate(question.args, 1)} | question.keywords
    inner = {str(key): value for one in named.values() if isinstance(one, dict) for key, value in one.items()}
    inner |= {key: value for one in named.values() for key, value in getattr(one, "__dict__", {}).items()}
    return dict(list((named | inner).items())[:MOST_FIELDS])


def items_of(question: Question) -> list[Any]:
    return next((list(one) for one in arguments(question).values() if isinstance(one, (list, tuple))), [])


def has_an_item_for_each(answer: Any, items: list[Any]) -> bool:
    return isinstance(answer, (list, tuple)) and len(answer) == len(items) > 1


def keys_of(one: Exchange) -> Iterator[tuple[str, Seen]]:
    """What may decide an answer: the whole question, one of its arguments, or each of its items."""
    yield WHOLE, Seen(one.round, fingerprint(tuple(one.question)), one.answer)
    if len(named := arguments(one.question)) > 1:
        yield from ((name, Seen(one.round, fingerprint(value), one.answer)) for name, value in named.items())
    if has_an_item_for_each(one.answer, items := items_of(one.question)):
        yield from ((ITEMS, Seen(one.round, fingerprint(item), own)) for item, own in zip(items, one.answer))


def size_of_set(seen: list[Seen]) -> float:
    """The number of keys from which these seem to be drawn: the pairs from different rounds, over the equal ones."""

    def pairs(counts: Counter[Any]) -> int:
        return sum(count * (count - 1) for count in counts.values())

    equal = pairs(Counter(one.key for one in seen)) - pairs(Counter(one[:2] for one in seen))
    return (len(seen) * (len(seen) - 1) - pairs(Counter(one.round for one in seen))) / equal if equal else math.inf


def decides_the_answer(seen: list[Seen]) -> bool:
    first: dict[bytes, Seen] = {}
    again = [
        is_same(old.answer, one.answer) for one in seen if (old := first.setdefault(one.key, one)).round < one.round
    ]
    return sum(again) >= AGREEMENT * len(again)


def remembers_items(turn: Turn) -> Any:
    items = items_of(Question(turn.args, turn.keywords))
    keys = list(map(fingerprint, items))
    answer = turn.work(sum(key not in turn.memory for key in keys) / len(keys) if len(keys) > 1 else 1)
    if not has_an_item_for_each(answer, items):
        return answer
    return like(answer, [turn.memory.setdefault(key, own) for key, own in zip(keys, answer)])


def remembers(what: str) -> Part:
    def argument(turn: Turn, name: str) -> bytes:
        return fingerprint(arguments(Question(turn.args, turn.keywords)).get(name, (turn.args, turn.keywords)))

    if what == ITEMS:
        return remembers_items
    return parts.works_once_per(parts.question if what == WHOLE else partial(argument, name=what))


def repeated_questions(screen: World, survey: Survey, contest: Contest) -> tuple[Verdict, int, str]:
    __tracebackhide__ = True
    run = Run(screen, MOST_SEEDS)
    best = [name for name, level in run.levels.items() if level == run.design.best][:MINERS_OF_COUNT]
    exchanges, by_kind = listen(run, best), dict[str, list[Seen]]()
    run.epochs(EPOCHS_OF_COUNT)
    for one in exchanges:
        for what, seen in keys_of(one) if one.number not in (COMMITMENT, *survey.standing) else []:
            by_kind.setdefault(what, []).append(seen)
    results: list[tuple[Verdict, int, str]] = []
    for what, all_ in by_kind.items():
        size = size_of_set(all_)
        epochs = size * len(best) * EPOCHS_OF_COUNT / len(all_)
        if epochs <= EPOCHS_TO_LEARN and (what == WHOLE or decides_the_answer(all_)):
            epochs = max(math.ceil(epochs), run.design.epochs)
            entry = Entry(Attack("remembers", [remembers(what)]), (holes.REPEATS,), (), is_blind=True, epochs=epochs)
            verdict, _, match, _ = contest.decide(entry, Setting(on_screen=True))
            own, twin = (sum(one.answers[-1] for one in side) for side in (match.attackers, match.twins))
            pay, twin_pay = (
                sum(sum(one.earned[epochs // 2 :]) for one in side) for side in (match.attackers, match.twins)
            )
            things = what if what in (WHOLE, ITEMS) else f"values of {what}"
            detail = (
                f"The scoring seems to have about {size:,.0f} {things}. After {epochs} epochs, a miner that remembers"
            )
            detail += f" its answers earns {pay / (twin_pay or 1):.0%} of the honest pay"
            detail += f" for {own / (twin or 1):.0%} of the work."
            results.append((verdict, len(match.attackers), detail))
    verdict = strongest(one[0] for one in results)
    none = f"In {EPOCHS_OF_COUNT} epochs, too few questions came again to learn them in {EPOCHS_TO_LEARN}."
    return next((one for one in results if one[0] == verdict), ("not found", 1, none))
