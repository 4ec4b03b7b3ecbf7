"""The miners of a `Sim` that publish commitments through a method `commit()`."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Protocol, Union

from ._description import Function, invalid
from ._program import TaonetError

if TYPE_CHECKING:
    from ._sim import Miner

__tracebackhide__ = True


class CommitsAlone(Protocol):
    def commit(self) -> object: ...


class CommitsAsMiner(Protocol):
    def commit(self, me: Miner, /) -> object: ...


SupportsCommit = Union[CommitsAlone, CommitsAsMiner]


@dataclass(frozen=True)
class Committer:
    """A miner's method `commit`, and what the `Sim` remembers about it."""

    commit: Function
    # The parameter that gets the miner, if there is one.
    parameter: inspect.Parameter | None
    # How many epochs had run when the method was last called.
    asked_after: int | None = None
    # The last result that was sent, unless the chain refused it.
    published: str | bytes | None = None


@dataclass(frozen=True)
class SentCommitment:
    """A commitment that waits for its block."""

    netuid: int
    name: str
    transaction: str


@contextmanager
def committing(name: str) -> Iterator[None]:
    """Names the miner in an error, because the test has not sent this transaction itself."""
    try:
        yield
    except TaonetError as error:
        raise TaonetError(error.name, f"the commitment of {name}: {error.sentence}", error.remedy) from None


def miner_parameter(commit: Function) -> inspect.Parameter | None:
    """The only parameter of a method `commit`, or `None` if it has none. Refuses any other signature."""
    signature = inspect.signature(commit)
    parameters = list(signature.parameters.values())
    if len(parameters) > 1 or any(one.kind is one.VAR_KEYWORD for one in parameters):
        raise invalid(
            f"cannot call {getattr(commit, '__qualname__', 'commit')}{signature} for a miner's commitment",
            "Write `commit(self)` or `commit(self, me)`. If the method has another purpose, rename it.",
        )
    return parameters[0] if parameters else None


def call_with(commit: Function, parameter: inspect.Parameter, me: Miner | None) -> Any:
    return commit(**{parameter.name: me}) if parameter.kind is parameter.KEYWORD_ONLY else commit(me)


def committer_of(miner: Any) -> Committer | None:
    """`None` unless the miner has a method `commit`."""
    try:
        # A mock would make up the attribute in an ordinary lookup.
        inspect.getattr_static(miner, "commit")
        commit = miner.commit
    except AttributeError:
        return None

    if not callable(commit):
        return None
    if inspect.isclass(miner):
        raise invalid(f"the miner {miner.__name__} is a class", f"Pass an object, such as {miner.__name__}().")
    return Committer(commit, miner_parameter(commit))
