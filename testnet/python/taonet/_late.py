"""The time that an answer takes on a `Sim`. It is only counted: nothing waits."""

from __future__ import annotations

import math
from collections.abc import Awaitable, Callable, Generator
from dataclasses import dataclass
from functools import partial
from types import CoroutineType
from typing import TYPE_CHECKING, Any

from ._coroutines import Loop
from ._description import Function, invalid
from ._units import is_number

__tracebackhide__ = True

# No real answer arrives in no time, and scorings divide by the time.
LEAST_SECONDS = 0.001


@dataclass(frozen=True)
class Late:
    """An answer that takes simulated time. In a miner's function, write `return Late(42, seconds=3)`."""

    answer: Any
    seconds: float

    def __post_init__(self) -> None:
        if not is_number(self.seconds) or not 0 <= self.seconds < math.inf:
            raise invalid(f"invalid response time: {self.seconds!r:.80}", "Use a finite number of seconds, 0 or more.")


@dataclass(frozen=True)
class Reply:
    """The result of `Miner.ask_within`. After a timeout, `answer` is `None` and `seconds` is the limit.

    An answer that is not `Late` takes a millisecond, and so does the `None` of a miner that is down.
    """

    answer: Any
    seconds: float
    timed_out: bool

    if TYPE_CHECKING:
        # An async scoring function awaits what `ask_within` returns for an async miner.
        def __await__(self) -> Generator[Any, None, Reply]: ...


def unwrapped(given: Any) -> tuple[Any, float]:
    """The answer and its seconds."""
    return (given.answer, given.seconds) if type(given) is Late else (given, 0.0)


async def then(call: Callable[[], Awaitable[Any]], change: Callable[[Any], Any]) -> Any:
    return change(await call())


def patient(function: Function) -> Function:
    """The `ask` of a plain function. It gives the miner's answer, however late it is."""

    def ask(*arguments: object, **keywords: object) -> Any:
        given = function(*arguments, **keywords)
        return given.answer if type(given) is Late else given

    # `within` needs the function that still returns `Late`, and finds it in this attribute.
    vars(ask)["with_time"] = function
    return ask


def patient_async(function: Function, loop: Loop) -> Function:
    """Like `patient`, for an async function. `loop` makes sure that each answer is awaited."""

    def ask(*arguments: object, **keywords: object) -> Any:
        return loop.hand_out(then(partial(function, *arguments, **keywords), lambda given: unwrapped(given)[0]))

    vars(ask).update(with_time=function, loop=loop)
    return ask


def within(limit: float, ask: Function, arguments: tuple[Any, ...], keywords: dict[str, Any]) -> Any:
    """Implements `Miner.ask_within`. If `ask` must be awaited, so must the `Reply`."""
    if not is_number(limit) or not limit > 0:
        raise invalid(f"cannot wait {limit!r:.80} seconds for an answer", "Pass the timeout first, then the question.")

    def reply(given: Any) -> Reply:
        answer, seconds = unwrapped(given)
        return Reply(None, limit, True) if seconds > limit else Reply(answer, max(seconds, LEAST_SECONDS), False)

    call = partial(getattr(ask, "with_time", ask), *arguments, **keywords)
    if loop := getattr(ask, "loop", None):
        return loop.hand_out(then(call, reply))

    # A test may have built a `Miner` with an `ask` of its own.
    given = call()
    return then(lambda: given, reply) if type(given) is CoroutineType else reply(given)
