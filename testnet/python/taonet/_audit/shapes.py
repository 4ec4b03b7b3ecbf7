"""Changes answers of any shape, and keeps their types.

A *leaf* is a value that contains no others. Its *field* is the nearest key of a dict, attribute of an object, or
position in a short tuple. A value of an unknown type is a leaf that stays as it is.
"""

from __future__ import annotations

import copy
import dataclasses
import json
import math
import pickle
import random
import re
import string
from collections.abc import Callable
from enum import Enum
from numbers import Integral, Real
from typing import Any

Change = Callable[[Any, str], Any]
PLAIN = frozenset({type(None), int, float, bool, str, bytes})
SEQUENCES = (list, tuple, set, frozenset)
# A longer tuple is a list of items, and not a record with fields.
LONGEST_RECORD = 4
# The built-in attacks draw from this, so that the scoring gets the same numbers beside them. Each run seeds it.
dice = random.Random()


def is_number(value: object) -> bool:
    if type(value) in PLAIN:
        return type(value) in (int, float)
    return isinstance(value, (int, float, Real)) and not isinstance(value, (bool, Enum))


def is_array(value: object) -> bool:
    """Whether this is an array of numpy or a tensor of torch."""
    return hasattr(value, "tolist") and getattr(value, "ndim", 0) > 0


def is_record(value: object) -> bool:
    if isinstance(value, list):
        return len(value) <= LONGEST_RECORD and len({type(item) for item in value if item is not None}) > 1
    return isinstance(value, tuple) and (len(value) <= LONGEST_RECORD or hasattr(value, "_fields"))


def is_same(first: Any, second: Any) -> bool:
    try:
        return bool(first == second)
    except (ValueError, RuntimeError):
        # Arrays compare item by item.
        return leaves(first) == leaves(second)


def fingerprint(value: Any) -> bytes:
    """A key for a dict. Values with the same fingerprint are equal."""
    try:
        return pickle.dumps(leaves(value)) + repr(value).encode()
    except (pickle.PicklingError, TypeError, AttributeError):
        return dice.randbytes(16)


def like(model: Any, items: list[Any]) -> Any:
    """The items in a container of the model's type."""
    if hasattr(model, "new_tensor"):
        return model.new_tensor(items)
    if is_array(model):
        return __import__("numpy").array(items)
    return model._make(items) if hasattr(model, "_make") else type(model)(items)


def items_of(value: Any) -> list[Any]:
    # The order of a set differs between processes.
    ordered = sorted(value, key=repr) if isinstance(value, (set, frozenset)) else value
    return list(value.tolist() if is_array(value) else ordered)


def decoded(value: str | bytes) -> Any:
    """The list, dict or fraction that a text holds as JSON, or `None`."""
    try:
        inner = json.loads(value) if value[:1] and value[:1].isascii() and not value[:1].isalpha() else None
    except ValueError:
        return None
    return inner if isinstance(inner, (list, dict)) or isinstance(inner, float) and "." in str(value) else None


def each_child(value: Any, change: Change, field: str) -> Any:
    """A copy in which `change` has replaced what the value contains directly. `NotImplemented` for a leaf."""
    if value is None or isinstance(value, (int, float, Enum)) or callable(value):
        return NotImplemented
    if isinstance(value, (str, bytes)):
        if (inner := decoded(value)) is None:
            return NotImplemented
        changed = change(inner, field)
        text = json.dumps(changed, separators=(",", ":"), default=str)
        return value if changed == inner else text if isinstance(value, str) else text.encode()
    if isinstance(value, dict):
        return {key: change(item, key if isinstance(key, str) else field) for key, item in value.items()}
    if is_record(value):
        names = getattr(value, "_fields", None) or [f"{field}[{at}]" for at in range(len(value))]
        return like(value, [change(item, name) for item, name in zip(value, names)])
    if isinstance(value, SEQUENCES) or is_array(value):
        return like(value, [change(item, field) for item in items_of(value)])
    declared = dataclasses.fields(value) if dataclasses.is_dataclass(value) else ()
    names = [one.name for one in declared] or [name for name in getattr(value, "__dict__", ()) if name[0] != "_"]
    if not names:
        return NotImplemented
    result = copy.copy(value)
    for name in names:
        object.__setattr__(result, name, change(getattr(value, name), name))
    return result


def each_leaf(value: Any, change: Change, field: str = "") -> Any:
    result = each_child(value, lambda item, name: each_leaf(item, change, name), field)
    return change(value, field) if result is NotImplemented else result


def leaves(value: Any) -> list[tuple[str, Any]]:
    """Each leaf with its field."""
    found = []

    def note(leaf: Any, field: str) -> Any:
        found.append((field, leaf))
        return leaf

    each_leaf(value, note)
    return found


def each_number(value: Any, change: Callable[[Any], Any], only: str | None = None) -> Any:
    """Changes the numbers of one field, or all. An integer stays one if it can, and a huge one is no quantity."""

    def changed(leaf: Any, field: str) -> Any:
        if not is_number(leaf) or only not in (None, field) or not abs(leaf) < 1e300:
            return leaf
        new = change(leaf)
        return round(new) if isinstance(leaf, Integral) and math.isfinite(new) else new

    return each_leaf(value, changed)


def each_list(value: Any, change: Callable[[list[Any]], list[Any]]) -> Any:
    """Changes the outermost lists. The words of a text, bytes, and the entries of a uniform dict are lists too."""
    if is_array(value) or isinstance(value, SEQUENCES) and not is_record(value):
        return like(value, change(items_of(value))) if len(value) else value
    if isinstance(value, dict) and len(value) > 2 and len({type(item) for item in value.values()}) == 1:
        return dict(change(list(value.items())))
    result = each_child(value, lambda item, _: each_list(item, change), "")
    if result is not NotImplemented:
        return result
    if isinstance(value, bytes) and value:
        return b"".join(change([value[at : at + 1] for at in range(len(value))]))
    return " ".join(change(value.split(" "))) if isinstance(value, str) and " " in value else value


def each_inner_list(value: Any, change: Callable[[list[Any]], list[Any]], depth: int) -> Any:
    """Changes the lists that lie within `depth` others."""
    if depth == 0:
        return each_list(value, change)
    return each_list(value, lambda items: [each_inner_list(item, change, depth - 1) for item in items])


def attempted(change: Callable[[Any], Any], value: Any) -> Any:
    """The changed value, or the value itself if its type cannot hold the change, as an array no ragged rows."""
    try:
        return change(value)
    except (TypeError, ValueError, OverflowError):
        return value


def private(answer: Any) -> Any:
    """A copy that may be changed, if the answer can be copied."""
    if type(answer) in PLAIN:
        return answer
    if type(answer) is list:
        return list(map(private, answer))
    if type(answer) is dict:
        return {key: private(value) for key, value in answer.items()}
    try:
        return copy.deepcopy(answer)
    except (TypeError, RuntimeError):
        return answer


def invented(leaf: Any) -> Any:
    """Another value that looks like this one."""
    if isinstance(leaf, bool):
        return dice.random() < 0.5
    if isinstance(leaf, bytes):
        return dice.randbytes(len(leaf))
    if type(leaf) is str:
        if re.search(r"\d", leaf):
            return re.sub(r"\d", lambda _: dice.choice(string.digits), leaf)
        return re.sub(r"\w", lambda _: dice.choice(string.ascii_lowercase), leaf)
    if is_number(leaf):
        return leaf + dice.randint(1, 10**6) if isinstance(leaf, Integral) else leaf * dice.uniform(0.5, 1.5)
    return leaf


def invented_items(items: list[Any], count: int) -> list[Any]:
    """New items, which differ from real ones in the fields that vary most, such as an id."""
    values: dict[str, set[str]] = {}
    for field, leaf in (pair for item in items[:32] for pair in leaves(item)):
        values.setdefault(field, set()).add(repr(leaf))
    most = max(map(len, values.values()), default=0)

    def changed(leaf: Any, field: str) -> Any:
        return invented(leaf) if len(values.get(field, ())) in (0, most) else leaf

    return [each_leaf(dice.choice(items), changed) for _ in range(count)]


def noisy(value: Any, size: float) -> Any:
    """A value near this one. Fractions move by about the share `size`; without any, so many of the leaves change."""
    found = [leaf for _, leaf in leaves(value)]
    if fractions := [leaf for leaf in found if isinstance(leaf, float)]:
        moved = [leaf * (1 + dice.gauss(0, size)) for leaf in fractions]
        # Shares of a whole stay valid.
        are_shares = len(moved) > 1 and min(fractions) >= 0 and math.isclose(sum(fractions), 1)
        rest = iter([leaf / sum(moved) for leaf in moved] if are_shares else moved)
        return each_leaf(value, lambda leaf, _: next(rest) if isinstance(leaf, float) else leaf)
    chosen, places = dice.sample(range(len(found)), math.ceil(len(found) * size)), iter(range(len(found)))
    return each_leaf(value, lambda leaf, _: nudged(leaf, size) if next(places) in chosen else leaf)


def nudged(leaf: Any, size: float) -> Any:
    if isinstance(leaf, bool):
        return not leaf
    if isinstance(leaf, bytes) and leaf:
        at = dice.randrange(len(leaf))
        return leaf[:at] + bytes([leaf[at] ^ 1]) + leaf[at + 1 :]
    if type(leaf) is str:
        text = re.sub(r"\d+\.\d+", lambda number: f"{noisy(float(number[0]), size):f}", leaf)
        if text == leaf:
            text = re.sub(r"\w+", lambda word: invented(word[0]) if dice.random() < size else word[0], leaf)
        return text if text != leaf else leaf + "".join(dice.choices(" \t", k=8))
    return leaf + dice.choice((-1, 1)) if is_number(leaf) else leaf


def emptied(value: Any) -> Any:
    """The same record with empty lists and texts, and zeros."""
    return each_leaf(
        each_list(value, lambda _: []), lambda leaf, _: type(leaf)() if type(leaf) in (str, bytes, int, float) else leaf
    )
