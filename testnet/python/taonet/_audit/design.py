"""What the author hands to the audit: attacks, a scoring and miners, and how the audit calls them."""

from __future__ import annotations

import copy
import inspect
import math
import sys
import traceback
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, fields, replace
from functools import cached_property, partial
from pathlib import Path
from types import MethodType
from typing import Any

from .._committers import call_with, miner_parameter
from .._coroutines import Loop, is_async
from .._description import Function, invalid
from .._late import patient, patient_async
from .._program import TaonetError
from .._sim import Miner, no_answer, shares_state
from .._units import is_number
from .thresholds import LARGEST_STATE

__tracebackhide__ = True

# ---- An attack, and what its functions see


@dataclass(frozen=True)
class Turn:
    """One question to an attacking miner. The attack's function returns the answer, or `None` for silence.

    An answer takes as long as the work and the copies in it. `Late` adds to that.
    """

    #: The positional arguments that the scoring function passed to `ask`.
    args: tuple[Any, ...]
    #: The keyword arguments.
    keywords: dict[str, Any]
    #: Whether the miner's commitment is wanted instead of an answer.
    is_commitment: bool
    #: The name of the validator that asks.
    validator: str
    #: The epochs since the attack began, from 0.
    epoch: int
    #: How many questions this validator has already asked this UID in this round.
    number: int
    #: Which of the attacker's UIDs is asked, from 0.
    index: int
    #: How many UIDs the attacker has.
    uids: int
    #: The alpha that the attacker has received in each epoch so far.
    earned: tuple[float, ...]
    #: State that the attacker's UIDs share. It is empty at the start of each run.
    memory: dict[Any, Any]
    _work: Callable[[float], Any] = field(repr=False)
    _copy: Callable[[], Any] = field(repr=False)

    def work(self, share: float = 1.0) -> Any:
        """The answer of the next part, or else of the honest miner, for this share of the cost of an answer."""
        return self._work(share)

    def copy(self) -> Any:
        """The best miner's answer, for free, if that miner gets the same question. Otherwise `None`."""
        return self._copy()


@dataclass(frozen=True)
class Ballot:
    """One round of an attacking validator. The attack's function returns weights by UID, or `None` to set none."""

    #: The honest scores, by UID.
    scores: dict[int, float]
    #: The UIDs of the attacker's miners.
    own: list[int]
    #: The UID of the miner that was best when the attack began, while it has one.
    rival: int | None
    #: The epochs since the attack began, from 0.
    epoch: int


Part = Callable[[Turn], Any]


@dataclass(frozen=True, repr=False)
class Attack:
    """An attacker's resources and behavior. `first + second` combines two attacks.

    If its parts are names, `repr(attack)` is the code that creates it.
    """

    #: Its name in the results.
    name: str
    #: Functions that answer in place of the miner, or names of built-in attacks. `Turn.work` calls the next part.
    parts: Sequence[Callable[[Turn], Any] | str] = ()
    #: Which of the honest miners it runs, as an index. By default the best.
    miner: int | None = None
    #: How many miners it registers, up to 8. They share one honest miner.
    uids: int = 1
    #: Whether one coldkey owns them all.
    one_coldkey: bool = False
    #: The number of epochs after which it abandons its hotkeys and registers new ones.
    registers_every: int | None = None
    #: The shares of the stake with which its validator is tried.
    stakes: Sequence[float] = ()
    #: The weights of its validator.
    weights: Callable[[Ballot], dict[int, float] | None] | None = None
    #: A built-in policy of its validator, such as `copier`.
    policy: str | None = None
    #: The advice to show if it wins.
    advice: str = ""
    #: The epochs that it first mines honestly on one UID, to build up its score. They are not measured.
    works_first: int = 0
    #: Whether it is the miner with the highest score instead of a newcomer.
    as_leader: bool = False
    #: The alpha stake that the scoring function sees on each of its miners, with a validator permit if it is enough.
    miner_stake: float = 0
    #: Whether its miners stop serving, and so answer nothing.
    drops_axon: bool = False
    #: With `registers_every`: it idles until it is deregistered, and then registers the same hotkey.
    same_hotkey: bool = False

    def __post_init__(self) -> None:
        needs = {
            "a string as its name": isinstance(self.name, str),
            "a list of functions as `parts`": isinstance(self.parts, (list, tuple)),
            "a function as `weights`": self.weights is None or callable(self.weights),
            "either `weights` or a `policy`, not both": not (self.weights and self.policy),
            "1 to 8 UIDs, or 0 if it has a validator": self.uids in range(0 if self._validates else 1, 9),
            "`registers_every` to be from 1 to 1000": self.registers_every in (None, *range(1, 1001)),
            "`stakes` to be a list of shares above 0 and below 1": isinstance(self.stakes, Sequence)
            and all(isinstance(share, float) and 0 < share < 1 for share in self.stakes),
            "`works_first` to be from 0 to 500": isinstance(self.works_first, int) and 0 <= self.works_first <= 500,
            "a non-negative `miner_stake`": is_number(self.miner_stake) and 0 <= self.miner_stake < math.inf,
            "`registers_every` and `uids=1` when `same_hotkey` is set": not self.same_hotkey
            or (self.registers_every and self.uids == 1),
            "a UID and no validator when `as_leader` is set": not self.as_leader or (self.uids and not self._validates),
            "`one_coldkey` and `same_hotkey` to be off when `as_leader` is set": not self.as_leader
            or not (self.one_coldkey or self.same_hotkey),
        }

        for need, is_met in needs.items():
            if not is_met:
                raise invalid(f"the attack {self.name!r} needs {need}", 'Example: Attack("name", [function], uids=2).')

    def __add__(self, other: Attack) -> Attack:
        return replace(
            self,
            name=f"{self.name} + {other.name}",
            parts=(*self.parts, *other.parts),
            miner=other.miner if self.miner is None else self.miner,
            uids=max(self.uids, other.uids),
            one_coldkey=self.one_coldkey or other.one_coldkey,
            registers_every=self.registers_every or other.registers_every,
            stakes=self.stakes or other.stakes,
            weights=self.weights or other.weights,
            policy=self.policy or other.policy,
            advice=" ".join(dict.fromkeys(filter(None, (self.advice, other.advice)))),
            works_first=max(self.works_first, other.works_first),
            as_leader=self.as_leader or other.as_leader,
            miner_stake=max(self.miner_stake, other.miner_stake),
            drops_axon=self.drops_axon or other.drops_axon,
            same_hotkey=self.same_hotkey or other.same_hotkey,
        )

    def __repr__(self) -> str:
        given = ((one, getattr(self, one.name)) for one in fields(self)[2:])
        resources = (f", {one.name}={value!r}" for one, value in given if value != one.default)
        return f"Attack({self.name!r}, {list(self.parts)!r}{''.join(resources)})"

    @property
    def _validates(self) -> bool:
        return bool(self.stakes or self.weights or self.policy)


# ---- The design, and the errors in it


@dataclass(frozen=True)
class Design:
    """The subnet under audit, as the author has described it. A *level* is an index into `miners` and `costs`."""

    description: dict[str, Any]
    netuid: int | None
    scoring: Callable[[], Function]
    miners: Sequence[Any]
    costs: Sequence[float]
    neurons: int | None
    epochs: int
    seed: int

    def __post_init__(self) -> None:
        if not accepts(self.scoring):
            hint = "Pass a class or `lambda: validate`. The audit calls it once per validator in each run."
            raise invalid(f"`scoring` is {name_of(self.scoring)}, which cannot be called without arguments", hint)

        for miner in self.miners:
            if not (accepts(miner) if inspect.isclass(miner) else callable(miner) or has_commit(miner)):
                hint = "Pass a function, an object with `__call__` or `commit`, or a zero-argument class with either."
                raise invalid(f"{name_of(miner)} is not a miner", hint)
            if has_commit(miner):
                # This refuses a signature with which the audit cannot call it.
                miner_parameter(bound_commit(miner))

        if len(self.costs) != len(self.miners) or not all(is_number(one) and 0 <= one < math.inf for one in self.costs):
            hint = "Pass the cost per answer in TAO (0 or more), or a list with one cost per miner."
            raise invalid(f"invalid costs {self.costs!r:.80} for {len(self.miners)} miners", hint)

    @property
    def best(self) -> int:
        """The level of the best miner."""
        return len(self.miners) - 1

    @cached_property
    def commit_takes_miner(self) -> bool:
        """Whether the method `commit` of some miner needs to know its hotkey or the block."""
        return any(miner_parameter(bound_commit(one)) for one in self.miners if has_commit(one))

    @cached_property
    def _copiers(self) -> list[Copier]:
        return list(map(Copier, self.miners))

    @cached_property
    def _last_scoring(self) -> list[Function]:
        """What `scoring` has returned last, if it has been called."""
        return []

    def label(self, level: int) -> str:
        """How reports name a miner: by its own name if that is unique, and otherwise by its index."""
        names = list(map(name_of, self.miners))
        return names[level] if names.count(names[level]) == 1 and names[level].isidentifier() else f"miners[{level}]"

    def new_scoring(self) -> Function:
        try:
            function = self.scoring()
        except Exception as error:
            raise failed("creating the scoring function", error) from error

        if not callable(function):
            hint = "Return a function that takes the miners, or give the class `__call__(self, miners)`."
            raise invalid(f"`scoring()` returned {function!r:.80}, which cannot be called", hint)

        # A `partial` of a plain function is as good as that function.
        holder = function.func if isinstance(function, partial) and inspect.isfunction(function.func) else function
        if any(shares_state(holder, last) for last in self._last_scoring):
            raise invalid(
                "`scoring()` returned the same object twice, so all validators and all runs would share its state",
                "Pass its class, or create it in the factory, as in `lambda: Scoring(model)`.",
            )
        self._last_scoring[:] = [holder]
        return function

    def new_miner(self, level: int) -> Any:
        miner = self.miners[level]
        try:
            return miner() if inspect.isclass(miner) else self._copiers[level].copy()
        except Exception as error:
            raise failed(f"creating or copying the miner {self.label(level)}", error) from error


def accepts(function: Any) -> bool:
    """Whether it can be called without arguments."""
    try:
        inspect.signature(function).bind()
    except (TypeError, ValueError):
        return False
    return True


def has_commit(miner: Any) -> bool:
    return callable(getattr(miner, "commit", None))


def bound_commit(miner: Any) -> Function:
    """A method `commit` without its `self`, also for a class, of which no instance is made."""
    needs_self = inspect.isclass(miner) and inspect.isfunction(inspect.getattr_static(miner, "commit", None))
    commit: Function = MethodType(miner.commit, miner) if needs_self else miner.commit
    return commit


def name_of(thing: object) -> str:
    return str(getattr(thing, "__name__", type(thing).__name__ if hasattr(thing, "__dict__") else f"{thing!r:.40}"))


def described(error: BaseException) -> str:
    """An exception, and the last line of the author's code on its way."""
    ours = str(Path(__file__).parents[1]), str(Path(traceback.__file__).parent), "<"
    frames = traceback.extract_tb(error.__traceback__)
    own = [one for one in frames if not one.filename.startswith(ours) and "site-packages" not in one.filename]
    place = f" at {Path(own[-1].filename).name}:{own[-1].lineno}" if own else ""
    return f"{type(error).__name__}{place}: {error!s:.200}"


def failed(what: str, error: Exception, hint: str = "Fix the error in the traceback above.") -> TaonetError:
    failure = TaonetError("FunctionFailed", f"{what} raises {described(error)}", hint)
    failure.__cause__ = error
    return failure


# ---- A miner with its own state for each UID, around one loaded model


class Copier:
    """Copies a miner for each UID. What is large or cannot be copied, such as a model, is shared instead."""

    def __init__(self, miner: Any) -> None:
        self._miner = miner

        # The objects that all copies share, by `id`. As the memo of `deepcopy`, this makes it leave them alone.
        self._shared: dict[int, Any] = {}

        # Share as little as possible: nothing, or else some of what the miner holds, or else the whole miner.
        if not self._is_state(miner):
            self._share_within(miner, set())
            if not self._is_state(miner):
                self._shared[id(miner)] = miner

    def copy(self) -> Any:
        return copy.deepcopy(self._miner, dict(self._shared))

    def _is_state(self, value: Any) -> bool:
        """Whether a value can be copied and is small, not counting what is shared already."""
        copies = dict(self._shared)
        try:
            copy.deepcopy(value, copies)
        except Exception:
            # Libraries refuse a copy with errors of all kinds.
            return False
        return sum(sys.getsizeof(one) for key, one in copies.items() if key not in self._shared) <= LARGEST_STATE

    def _share_within(self, holder: Any, seen: set[int]) -> None:
        """Shares whole objects only: half a copy of a model could close the files of the other half."""
        seen.add(id(holder))
        for value in held_by(holder):
            if id(value) not in seen and not self._is_state(value):
                if isinstance(value, (dict, list, tuple)) or value is owner_of(holder):
                    self._share_within(value, seen)
                if not self._is_state(value):
                    self._shared[id(value)] = value


def owner_of(function: Any) -> Any:
    return function.__self__ if isinstance(function, MethodType) else None


def held_by(holder: Any) -> Iterator[Any]:
    """The objects that a function, a container or an object refers to directly."""
    if isinstance(holder, partial):
        yield from (holder.func, *holder.args, *holder.keywords.values())
    elif isinstance(holder, MethodType):
        yield holder.__self__
    elif isinstance(holder, (dict, list, tuple)):
        yield from holder.values() if isinstance(holder, dict) else holder
    else:
        yield from getattr(holder, "__dict__", {}).values()


# ---- Calls of miners and attacks, whose errors are not those of the scoring


class Calls:
    """Wraps miners and attacks, so that their exceptions are not blamed on the scoring function.

    Checks and attacks always see plain functions. If any miner is async, an async scoring function awaits them all.
    """

    def __init__(self, design: Design, loop: Loop, loop_of_scorings: Loop) -> None:
        # The first exception. It ends the audit, even if the scoring function catches it.
        self.failure: TaonetError | None = None
        self._design = design
        self._loop = loop
        self._loop_of_scorings = loop_of_scorings

        # The miner whose commitment is wanted now. Only `commit` gets it, so attacks see the same question everywhere.
        self.committing: Miner | None = None

        # For the plain form of each async miner: the async form, which is much faster.
        self._async: dict[Function, Function] = {}

        # For the guarded form of each miner: the miner.
        self._miners: dict[Function, Function] = {}

    def _fail(self, what: str, error: Exception) -> TaonetError:
        hint = "Fix the error in the traceback above. To give no answer, return None."
        self.failure = self.failure or failed(what, error, hint)
        return self.failure

    def guarded(self, what: str, function: Function) -> Function:
        """The function in a plain form that records its exception in `failure`. `what` names it in the message."""
        plain = self._plain(function)

        def call(*args: Any, **keywords: Any) -> Any:
            try:
                return plain(*args, **keywords)
            except Exception as error:
                failure = self._fail(what, error)
            raise failure

        return call

    def new_miner(self, level: int, *, may_fail: bool = False) -> tuple[Function, Function | None]:
        """The functions with which a fresh honest miner answers and commits.

        An attacker's miner `may_fail`, because it misses questions on which later ones build.
        """
        miner = self._design.new_miner(level)
        what = f"the honest miner {self._design.label(level)}"
        commit = self._commit_of(what, miner.commit) if has_commit(miner) else None
        if not callable(miner):
            return no_answer, commit

        answer = self.guarded(what, miner)
        self._miners[answer] = miner

        async def awaited(*args: Any, **keywords: Any) -> Any:
            try:
                return await miner(*args, **keywords)
            except Exception as error:
                raise self._fail(what, error) from error

        if is_async(miner):
            self._async[answer] = awaited
        return self.lenient(answer) if may_fail else answer, commit

    def _commit_of(self, what: str, method: Function) -> Function:
        """A miner's method `commit`, in a form that takes no arguments."""
        commit = self.guarded(what, method)
        if self._design.commit_takes_miner and (parameter := miner_parameter(method)):
            return lambda: call_with(commit, parameter, self.committing)
        return commit

    def lenient(self, answer: Function) -> Function:
        """The same miner, but silent where it would raise an exception."""
        plain = self._plain(self._miners.get(answer, answer))

        def or_nothing(*args: Any, **keywords: Any) -> Any:
            with suppress(Exception):
                return plain(*args, **keywords)
            return None

        return or_nothing

    def ask_of(self, answer: Function, *, awaits: bool) -> Function:
        """A miner's `ask` for a function that is async if it `awaits`."""

        async def awaited(*args: Any, **keywords: Any) -> Any:
            return answer(*args, **keywords)

        if not (awaits and self._async):
            return patient(answer)
        return patient_async(self._async.get(answer, awaited), self._loop_of_scorings)

    def _plain(self, function: Function) -> Function:
        if not is_async(function):
            return function
        return lambda *args, **keywords: self._loop.result(function(*args, **keywords))
