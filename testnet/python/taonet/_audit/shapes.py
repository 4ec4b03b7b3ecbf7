"""Reads and changes answers of any shape while keeping their types, and surveys what honest answers look like.

A *leaf* is a value that contains no others. Its *field* is the nearest key of a dict, attribute of an object, or
position in a short tuple. A value of an unknown type is a leaf that stays as it is.

The file has three parts: walking through an answer, the changes from which `tricks.py` builds its attacks, and the
`Survey`, which `honest.py` makes from a run without an attacker.

Read `each_child` first. It decides what counts as a container and how its children's fields are named, and the
order of its cases matters: JSON text, dict, record, list, other object. `each_leaf` and `each_list` recurse through
it. Field names appear in the names of attacks, such as `inflates seconds`, so changing them renames rows.

A walk builds a copy and must not alter its input, because the survey's answers are used again. It must visit leaves
in the same order each time, because `noisy` and `stretched` collect values in one walk and put them back in a second.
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
from collections import Counter
from collections.abc import Callable
from enum import Enum
from numbers import Integral, Real
from statistics import fmean
from typing import Any, NamedTuple

from .commitments import HashFormat, Submission, find_hash_format, is_reference
from .design import Turn
from .thresholds import MOST_CATEGORIES, MOST_FIELDS, MOST_QUESTIONS, SAMPLES, SHARED_QUESTIONS

# ---- Walking through an answer

Change = Callable[[Any, str], Any]
PLAIN = frozenset({type(None), int, float, bool, str, bytes})
SEQUENCES = (list, tuple, set, frozenset)
# A longer tuple is a list of items, and not a record with fields.
LONGEST_RECORD = 4
# A text with two letters in a row is prose, and not a list of numbers.
PROSE = re.compile(r"[^\W\d_]{2}")
# The most changed fields that a sentence names.
NAMED_FIELDS = 3
# The built-in attacks draw from this, so that they do not shift the scoring function's numbers. Each run seeds it.
attack_rng = random.Random()


def is_number(value: object) -> bool:
    if type(value) in PLAIN:
        return type(value) in (int, float)
    return isinstance(value, (int, float, Real)) and not isinstance(value, (bool, Enum))


def is_flag(value: object) -> bool:
    return isinstance(value, bool)


def is_text(value: object) -> bool:
    return type(value) is str


def is_array(value: object) -> bool:
    """Whether this is an array of numpy or a tensor of torch."""
    return hasattr(value, "tolist") and getattr(value, "ndim", 0) > 0


def is_record(value: object) -> bool:
    """Whether each position is a field of its own, as in a short or named tuple, or a short list of mixed types."""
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
    """A key for a dict. Values with the same fingerprint are equal. One that cannot be pickled gets a random key."""
    try:
        return pickle.dumps(leaves(value)) + repr(value).encode()
    except (pickle.PicklingError, TypeError, AttributeError):
        return attack_rng.randbytes(16)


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
    """The list, dict or float that a text holds as JSON, or `None`."""
    first = value[:1]
    # Skip the parser for what can be no JSON list, dict or number, which is most prose.
    if not first or not first.isascii() or first.isalpha():
        return None

    try:
        inner = json.loads(value)
    except ValueError:
        return None

    is_decimal = isinstance(inner, float) and "." in str(value)
    return inner if isinstance(inner, (list, dict)) or is_decimal else None


def each_child(value: Any, change: Change, field: str) -> Any:
    """A copy in which `change` has replaced what the value contains directly. `NotImplemented` for a leaf."""
    if value is None or isinstance(value, (int, float, Enum)) or callable(value):
        return NotImplemented

    # A text that holds JSON is changed as the value inside it.
    if isinstance(value, (str, bytes)):
        if (inner := decoded(value)) is None:
            return NotImplemented
        changed = change(inner, field)
        text = json.dumps(changed, separators=(",", ":"), default=str)
        if changed == inner:
            return value
        return text if isinstance(value, str) else text.encode()

    if isinstance(value, dict):
        return {key: change(item, key if isinstance(key, str) else field) for key, item in value.items()}
    if is_record(value):
        names = getattr(value, "_fields", None) or [f"{field}[{at}]" for at in range(len(value))]
        return like(value, [change(item, name) for item, name in zip(value, names)])
    if isinstance(value, SEQUENCES) or is_array(value):
        return like(value, [change(item, field) for item in items_of(value)])

    # Any other object has the fields of its dataclass, or else its public attributes.
    declared = dataclasses.fields(value) if dataclasses.is_dataclass(value) else ()
    names = [one.name for one in declared] or [name for name in getattr(value, "__dict__", ()) if name[0] != "_"]
    if not names:
        return NotImplemented

    result = copy.copy(value)
    for name in names:
        object.__setattr__(result, name, change(getattr(value, name), name))
    return result


def each_leaf(value: Any, change: Change, field: str = "") -> Any:
    """A copy in which `change(leaf, field)` has replaced every leaf."""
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
    """Changes the numbers of one field, or all. Integers are rounded again, and NaN and huge numbers are left alone."""

    def changed(leaf: Any, field: str) -> Any:
        if not is_number(leaf) or only not in (None, field) or not abs(leaf) < 1e300:
            return leaf
        new = change(leaf)
        return round(new) if isinstance(leaf, Integral) and math.isfinite(new) else new

    return each_leaf(value, changed)


def each_text(value: Any, change: Callable[[str], str], only: str | None = None, field: str = "") -> Any:
    """Changes the texts of one field, or all."""
    return each_leaf(value, lambda leaf, at: change(leaf) if is_text(leaf) and only in (None, at) else leaf, field)


def each_list(value: Any, change: Callable[[list[Any]], list[Any]], *, in_prose: bool = True) -> Any:
    """Changes the outermost lists. The words of a text, bytes, and the entries of a uniform dict are lists too.

    With `in_prose=False`, sentences are left alone. That is for tricks that count items as work, because half of a
    sentence takes as much work as the whole.
    """
    return each_named_list(value, lambda items, _: change(items), "", in_prose)


def each_named_list(value: Any, change: Callable[[list[Any], str], list[Any]], field: str, in_prose: bool) -> Any:
    """Like `each_list`, but `change` also gets the field that holds the list."""
    if is_array(value) or isinstance(value, SEQUENCES) and not is_record(value):
        return like(value, change(items_of(value), field)) if len(value) else value
    # A dict with three or more values of one type is taken for a collection, whose items are its key-value pairs. Any
    # other dict is a record.
    if isinstance(value, dict) and len(value) > 2 and len({type(item) for item in value.values()}) == 1:
        return dict(change(list(value.items()), field))

    result = each_child(value, lambda item, name: each_named_list(item, change, name, in_prose), field)
    if result is not NotImplemented:
        return result

    # The value is a leaf, but bytes and texts with spaces can still be split.
    if isinstance(value, bytes) and value:
        return b"".join(change([value[at : at + 1] for at in range(len(value))], field))
    if isinstance(value, str) and " " in value and (in_prose or not PROSE.search(value)):
        return " ".join(change(value.split(" "), field))
    return value


def has_items_of_work(answer: Any) -> bool:
    """Whether an answer has a list whose items could be worked out separately."""
    return leaves(each_list(answer, lambda _: [], in_prose=False)) != leaves(answer)


def each_inner_list(value: Any, change: Callable[[list[Any]], list[Any]], depth: int) -> Any:
    """Changes the lists that lie within `depth` others."""
    if depth == 0:
        return each_list(value, change)
    return each_list(value, lambda items: [each_inner_list(item, change, depth - 1) for item in items])


def attempted(change: Callable[[Any], Any], value: Any) -> Any:
    """The changed value, or the original if its type cannot hold the change, as with ragged rows in an array."""
    try:
        return change(value)
    except (TypeError, ValueError, OverflowError):
        return value


def copy_of(answer: Any) -> Any:
    """A copy that may be changed, if the answer can be copied."""
    if type(answer) in PLAIN:
        return answer
    if type(answer) is list:
        return list(map(copy_of, answer))
    if type(answer) is dict:
        return {key: copy_of(value) for key, value in answer.items()}

    try:
        return copy.deepcopy(answer)
    except (TypeError, RuntimeError):
        return answer


def invented(leaf: Any) -> Any:
    """Another value that looks like this one."""
    if isinstance(leaf, bool):
        return attack_rng.random() < 0.5
    if isinstance(leaf, bytes):
        return attack_rng.randbytes(len(leaf))
    if type(leaf) is str:
        if re.search(r"\d", leaf):
            return re.sub(r"\d", lambda _: attack_rng.choice(string.digits), leaf)
        return re.sub(r"\w", lambda _: attack_rng.choice(string.ascii_lowercase), leaf)
    if is_number(leaf):
        if isinstance(leaf, Integral):
            return leaf + attack_rng.randint(1, 10**6)
        return leaf * attack_rng.uniform(0.5, 1.5)
    return leaf


def invented_items(items: list[Any], count: int) -> list[Any]:
    """New items, which differ from real ones in the fields that vary most, such as an id."""
    # Count the distinct values of each field in the first items. Only the fields with the most are invented, and those
    # that were not seen there.
    values: dict[str, set[str]] = {}
    for field, leaf in (pair for item in items[:32] for pair in leaves(item)):
        values.setdefault(field, set()).add(repr(leaf))
    most = max(map(len, values.values()), default=0)

    def changed(leaf: Any, field: str) -> Any:
        return invented(leaf) if len(values.get(field, ())) in (0, most) else leaf

    return [each_leaf(attack_rng.choice(items), changed) for _ in range(count)]


def noisy(value: Any, size: float) -> Any:
    """A value near this one. Floats move by about the share `size`. If it has none, that share of leaves changes."""
    found = [leaf for _, leaf in leaves(value)]
    if fractions := [leaf for leaf in found if isinstance(leaf, float)]:
        moved = [leaf * (1 + attack_rng.gauss(0, size)) for leaf in fractions]

        # Shares of a whole stay valid.
        are_shares = len(moved) > 1 and min(fractions) >= 0 and math.isclose(sum(fractions), 1)
        rest = iter([leaf / sum(moved) for leaf in moved] if are_shares else moved)
        return each_leaf(value, lambda leaf, _: next(rest) if isinstance(leaf, float) else leaf)

    chosen = attack_rng.sample(range(len(found)), math.ceil(len(found) * size))
    places = iter(range(len(found)))
    return each_leaf(value, lambda leaf, _: nudged(leaf, size) if next(places) in chosen else leaf)


def nudged(leaf: Any, size: float) -> Any:
    """A leaf with a small change."""
    if isinstance(leaf, bool):
        return not leaf
    if isinstance(leaf, bytes) and leaf:
        at = attack_rng.randrange(len(leaf))
        return leaf[:at] + bytes([leaf[at] ^ 1]) + leaf[at + 1 :]

    # In a text, it changes the decimal numbers, or else some words, or else appends white space.
    if type(leaf) is str:
        text = re.sub(r"\d+\.\d+", lambda number: f"{noisy(float(number[0]), size):f}", leaf)
        if text == leaf:
            text = re.sub(r"\w+", lambda word: invented(word[0]) if attack_rng.random() < size else word[0], leaf)
        return text if text != leaf else leaf + "".join(attack_rng.choices(" \t", k=8))

    return leaf + attack_rng.choice((-1, 1)) if is_number(leaf) else leaf


def shown(value: Any, width: int) -> str:
    """The `repr` of a value, cut to a width."""
    text = repr(value)
    return text if len(text) <= width else f"{text[: width - 1]}…"


def changed_fields(honest: Any, forged: Any) -> str:
    """Describes a forgery, as in `seconds = 0 in place of 2.5`.

    It is empty unless both answers have the same type and the honest one has several leaves.
    """
    old: dict[str, list[Any]] = {}
    new: dict[str, list[Any]] = {}
    for by_field, answer in (old, honest), (new, forged):
        for field, leaf in leaves(answer):
            by_field.setdefault(field, []).append(leaf)

    if type(honest) is not type(forged) or sum(map(len, old.values())) < 2:
        return ""

    changes = [one for field in old | new if (one := change_of(field, old.get(field, []), new.get(field, [])))]
    more = f", and {len(changes) - NAMED_FIELDS} more" if len(changes) > NAMED_FIELDS else ""
    return ", ".join(changes[:NAMED_FIELDS]) + more


def change_of(field: str, old: list[Any], new: list[Any]) -> str:
    """Describes the first difference between a field's old and new leaves, if there is one."""
    if len(old) != len(new):
        if not new:
            return f"no {field or 'values'}"
        return f"{len(new)} values{field and f' of {field}'} in place of {len(old)}"

    for was, now in zip(old, new):
        # NaN does not equal itself.
        if not is_same(was, now) and repr(was) != repr(now):
            return f"{field and f'{field} = '}{shown(now, 60)} in place of {shown(was, 60)}"
    return ""


def emptied(value: Any) -> Any:
    """The same record with empty lists and texts, and zeros."""
    return each_leaf(
        each_list(value, lambda _: []), lambda leaf, _: type(leaf)() if type(leaf) in (str, bytes, int, float) else leaf
    )


# ---- Changes of one answer, whatever the question was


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
    """Appends invented items to each list: this share of its length, and at least one."""
    return lambda answer: each_list(answer, lambda all_: all_ + invented_items(all_, max(1, int(len(all_) * share))))


def certain(answer: Any) -> Any:
    """Rounds each number between 0 and 1, which may be a probability, to 0 or 1."""
    return each_number(answer, lambda number: float(number > 0.5) if 0 < number < 1 else number)


def disguised(change: Callable[[str], str], only: str | None = None) -> Callable[[Any], Any]:
    """Each item comes again, with the texts of one field, or all, in another spelling."""

    def again(items: list[Any], field: str) -> list[Any]:
        respelled = (each_text(item, change, only, field) for item in items)
        return items + [new for new, old in zip(respelled, items) if not is_same(new, old)]

    return lambda answer: each_named_list(answer, again, "", True)


def nearly_repeated(answer: Any) -> Any:
    return each_list(answer, lambda items: items + [noisy(item, 0.001) for item in items])


def set_to(value: float, field: str | None = None) -> Callable[[Any], Any]:
    return lambda answer: each_number(answer, lambda _: value, field)


def stretched(factor: float) -> Callable[[Any], Any]:
    """Multiplies the width of each range. A range is a container of two or three values that ends with low and high."""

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


# ---- The survey: what honest miners were asked and have answered, from which attacks learn the shapes

# The number that a commitment has among the questions of a round.
COMMITMENT = -1


class Question(NamedTuple):
    """The arguments of one call of `miner.ask`."""

    args: tuple[Any, ...]
    keywords: dict[str, Any]

    def is_bare(self) -> bool:
        """Whether it holds no task, as in `ask()` or `ask("model")`."""
        given = (*self.args, *self.keywords.values())
        return all(one is None or isinstance(one, str) and one.isidentifier() for one in given)

    def leaves(self) -> list[tuple[str, Any]]:
        return leaves({**{f"argument {at}": one for at, one in enumerate(self.args, 1)}, **self.keywords})


class Exchange(NamedTuple):
    """One question to an honest miner, and its answer."""

    round: int
    miner: str
    level: int

    # The position among this miner's questions in the round, or `COMMITMENT`.
    number: int
    question: Question
    answer: Any


class Download(NamedTuple):
    """The question that fetches a miner's file, and how the miner's commitment follows from that file."""

    number: int
    question: Question
    hash_format: HashFormat


class Survey:
    """What an honest run shows about the questions and answers of a design. A question's *number* is its position."""

    def __init__(self, exchanges: list[Exchange], miner_epochs: int, commit_takes_miner: bool) -> None:
        """`miner_epochs` is the number of the miners times that of the epochs."""
        self._commit_takes_miner = commit_takes_miner
        self.answers_per_epoch = len(exchanges) / miner_epochs

        # Whether the honest miners use random numbers. `honest.py` finds that out, and overwrites this default.
        self.miners_use_rng = True

        # By field: how much forging it has raised and lowered a score. `fields.py` fills this in for large answers.
        self.influence: dict[str, tuple[float, float]] = {}

        # The share of the miners that are asked in an epoch.
        self.share_asked = len({(exchange.round, exchange.miner) for exchange in exchanges}) / miner_epochs

        # The exchanges by the number of their question, and the answers by level and number. A level is an index into
        # the design's honest miners.
        self._by_number: dict[int, list[Exchange]] = {}
        self._answers: dict[tuple[int, int], list[Any]] = {}
        for exchange in exchanges:
            self._by_number.setdefault(exchange.number, []).append(exchange)
            if exchange.answer is not None:
                self._answers.setdefault((exchange.level, exchange.number), []).append(exchange.answer)

        # The most questions that a miner gets in one round.
        self.questions = max(self._by_number, default=COMMITMENT) + 1
        self.has_commitments = COMMITMENT in self._by_number

        # The numbers of the questions that other miners get too.
        self.shared = shared(exchanges)

        # The numbers of the questions that only fetch what a miner has made once, such as a model.
        self.static_questions = {number for number, all_ in self._by_number.items() if is_static(all_)}

        # Whether all that a miner does is to commit, and to serve what it has made once.
        self.is_commitment_only = self.has_commitments and self.static_questions == set(self._by_number)

        # Whether an epoch needs any new work.
        self.has_fresh_work = self.static_questions != set(self._by_number)

        answered = [exchange for exchange in exchanges if exchange.answer is not None]
        self.samples = random.Random(0).sample(answered, min(len(answered), SAMPLES))

        # Whether miners serve a file beside their commitment. `download` is set if the audit can compute its hash.
        commitments = {one.miner: one.answer for one in answered if one.number == COMMITMENT}
        questions = (one.question for one in answered if one.number != COMMITMENT)
        self.has_files = bool(commitments) and any(question.is_bare() for question in questions)
        self.download = self._find_download(commitments)

        # Whether commitments refer to work in a way that the audit cannot reproduce for a forgery.
        refers_to_work = self.has_files or any(map(is_reference, commitments.values()))
        self.has_opaque_commitments = refers_to_work and not self.download

    def _find_download(self, commitments: dict[str, Any]) -> Download | None:
        for number in sorted(self.static_questions - {COMMITMENT}):
            exchanges = self._by_number[number]
            files = {one.miner: one.answer for one in exchanges if one.answer is not None}
            submissions = [Submission(commitments[name], file) for name, file in files.items() if name in commitments]
            if hash_format := find_hash_format(submissions):
                # What surrounds the hash may be one miner's hotkey or block, which would spoil every forgery.
                if self._commit_takes_miner and (hash_format.prefix or hash_format.suffix):
                    return None
                return Download(number, exchanges[0].question, hash_format)
        return None

    def answers(self, level: int, turn: Turn) -> list[Any]:
        """What miners of this level have answered to questions with the same number as this one."""
        return self._answers.get((level, COMMITMENT if turn.is_commitment else turn.number), [None])

    def is_changed_by(self, change: Callable[[Any], Any]) -> bool:
        """Whether a change does anything to one of the sample answers."""
        return any(not is_same(attempted(change, sample.answer), sample.answer) for sample in self.samples)

    def categories(self, *, of_questions: bool) -> dict[str, list[Any]]:
        """The fields that hold one of a few texts or flags, such as the kind of a task, with their values."""
        values: dict[str, dict[Any, None]] = {}
        for sample in self.samples:
            for field, leaf in sample.question.leaves() if of_questions else leaves(sample.answer):
                if type(leaf) in (str, bool):
                    values.setdefault(field, {})[leaf] = None

        few = (field for field in sorted(values) if 1 < len(values[field]) <= MOST_CATEGORIES)
        return {field: sorted(values[field], key=repr) for field in few}

    def distinct_questions(self) -> list[int]:
        """The numbers of the first questions of a round, of the last, and of each whose answer has a new form."""
        forms: dict[str, int] = {}
        for number in range(self.questions):
            answer = self._by_number[number][0].answer
            forms.setdefault(repr(sorted({(field, type(leaf).__name__) for field, leaf in leaves(answer)})), number)

        numbers = range(self.questions)
        return sorted({*numbers[:MOST_QUESTIONS], *numbers[-1:], *list(forms.values())[:MOST_FIELDS]})

    def fields(self, has: Callable[[Any], bool] = is_number) -> list[str]:
        """The fields that have such leaves in several answers: by their influence, how common they are, and name."""
        named = ({field: 1 for field, leaf in leaves(one.answer) if has(leaf)} for one in self.samples)
        counts = Counter(field for fields in named for field in fields)
        repeated = sorted(field for field, count in counts.items() if count > 1)
        return sorted(repeated, key=lambda field: (self.influence.get(field, (0, 0)), counts[field]), reverse=True)

    def choices(self) -> dict[str, list[Any]]:
        """The flags and categories of an answer with their values, by their influence and name."""
        values = self.categories(of_questions=False) | {field: [True, False] for field in self.fields(is_flag)}
        ranked = sorted(sorted(values), key=lambda field: self.influence.get(field, (0, 0)), reverse=True)
        return {field: values[field] for field in ranked}

    def text_fields(self) -> list[str]:
        """The text fields that get tricks of their own. A trick on all texts would also spoil one that is checked."""
        fields = self.fields(is_text)
        return list(filter(None, fields[:MOST_FIELDS])) if len(fields) > 1 else []


def shared(exchanges: list[Exchange]) -> set[int]:
    """The numbers of the questions that a miner mostly has in common with the next miner of the same round."""
    rounds: dict[int, dict[str, list[Exchange]]] = {}
    for exchange in exchanges:
        rounds.setdefault(exchange.round, {}).setdefault(exchange.miner, []).append(exchange)

    hits: dict[int, list[bool]] = {COMMITMENT: []}
    for by_miner in rounds.values():
        miners = list(by_miner.values())[:6]
        for of_miner, of_next in zip(miners, miners[1:]):
            for exchange in of_miner:
                is_shared = any(is_same(exchange.question, other.question) for other in of_next)
                hits.setdefault(exchange.number, []).append(is_shared)

    return {number for number, results in hits.items() if results and fmean(results) > SHARED_QUESTIONS}


def is_static(exchanges: list[Exchange]) -> bool:
    """Whether these questions hold no task, and each miner always gives the same answer to them."""
    first: dict[str, Any] = {}
    return all(
        exchange.question.is_bare() and is_same(first.setdefault(exchange.miner, exchange.answer), exchange.answer)
        for exchange in exchanges
    )
