"""The miners of a `Sim` that publish commitments through a method `commit()`."""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Protocol, Union

from ._description import Function
from ._program import TaonetError
from ._warnings import advise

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
    takes_miner: bool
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


def accepts(function: Any, *arguments: object) -> bool:
    """Whether it can be called with these arguments."""
    try:
        inspect.signature(function).bind(*arguments)
    except (TypeError, ValueError):
        return False
    return True


def takes_miner(commit: Function) -> bool:
    """Whether a method `commit` needs one argument, or can take the miner."""
    return accepts(commit, None) and (not accepts(commit) or means_miner(first_parameter(commit)))


def first_parameter(commit: Function) -> inspect.Parameter:
    return next(iter(inspect.signature(commit).parameters.values()))


def means_miner(parameter: inspect.Parameter) -> bool:
    return parameter.name in ("me", "miner") or bool(re.search(r"\bMiner\b", str(parameter)))


def committer_of(miner: Any) -> Committer | None:
    """`None` unless the miner has a method `commit` that takes nothing, or the miner."""
    try:
        # A mock would make up the attribute in an ordinary lookup.
        inspect.getattr_static(miner, "commit")
        commit = miner.commit
    except AttributeError:
        return None

    if not takes_miner(commit):
        return Committer(commit, takes_miner=False) if accepts(commit) else None

    # A miner that answers questions may have a method for another purpose, such as `commit(self, subtensor)`.
    parameter = first_parameter(commit)
    if callable(miner) and not means_miner(parameter):
        advise(
            f"the Sim does not call {type(miner).__name__}.commit({parameter.name}). If that method takes the miner"
            " and returns its commitment, call its parameter `me`."
        )
        return None
    return Committer(commit, takes_miner=True)
