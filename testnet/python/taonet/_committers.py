"""The miners of a `Sim` that publish commitments through a method `commit()`."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Protocol

from ._description import Function
from ._program import TaonetError

__tracebackhide__ = True


class SupportsCommit(Protocol):
    def commit(self) -> object: ...


@dataclass(frozen=True)
class Committer:
    """A miner's method `commit`, and what the `Sim` remembers about it."""

    commit: Function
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


def commit_method(miner: Any) -> Function | None:
    """A miner's method `commit`, if it has one that needs no arguments."""
    try:
        # A mock would make up the attribute in an ordinary lookup.
        inspect.getattr_static(miner, "commit")
        inspect.signature(miner.commit).bind()
    except (AttributeError, TypeError, ValueError):
        return None

    method: Function = miner.commit
    return method
