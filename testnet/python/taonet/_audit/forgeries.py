"""Changes of one answer, whatever the question was."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .shapes import each_child, each_leaf, each_list, each_number, invented_items, is_number, is_same, noisy


def scaled(factor: float, field: str | None = None) -> Callable[[Any], Any]:
    return lambda answer: each_number(answer, lambda number: number * factor, field)


def replaced(value: Any, only: str) -> Callable[[Any], Any]:
    return lambda answer: each_leaf(answer, lambda leaf, field: value if field == only else leaf)


def without(field: str) -> Callable[[Any], Any]:
    def change(answer: Any) -> Any:
        if isinstance(answer, dict) and field in answer:
            return {key: value for key, value in answer.items() if key != field}
        return replaced(None, field)(answer)

    return change


def padded(share: float) -> Callable[[Any], Any]:
    return lambda answer: each_list(answer, lambda all_: all_ + invented_items(all_, max(1, int(len(all_) * share))))


def certain(answer: Any) -> Any:
    return each_number(answer, lambda number: float(number > 0.5) if 0 < number < 1 else number)


def disguised(change: Callable[[str], str]) -> Callable[[Any], Any]:
    """Each item comes again, with its texts in another spelling."""

    def again(items: list[Any]) -> list[Any]:
        respelled = (each_leaf(item, lambda leaf, _: change(leaf) if type(leaf) is str else leaf) for item in items)
        return items + [new for new, old in zip(respelled, items) if not is_same(new, old)]

    return lambda answer: each_list(answer, again)


def nearly_repeated(answer: Any) -> Any:
    return each_list(answer, lambda items: items + [noisy(item, 0.001) for item in items])


def set_to(value: float, field: str | None = None) -> Callable[[Any], Any]:
    return lambda answer: each_number(answer, lambda _: value, field)


def stretched(factor: float) -> Callable[[Any], Any]:
    """A range is a list, a tuple or a record that ends with two numbers, the lower first."""

    def change(value: Any, field: str = "") -> Any:
        children: list[Any] = []

        def note(child: Any, _: str) -> Any:
            children.append(child)
            return child

        if each_child(value, note, field) is NotImplemented:
            return value
        if len(children) not in (2, 3) or not all(map(is_number, children[-2:])) or children[-2] > children[-1]:
            return each_child(value, change, field)
        low, high = children[-2:]
        more = (factor - 1) * (high - low) / 2
        new = iter([*children[:-2], type(low)(low - more), type(high)(high + more)])
        return each_child(value, lambda *_: next(new), field)

    return change
