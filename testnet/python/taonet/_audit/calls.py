"""Calls the author's miners and attacks, and tells their errors from those of the scoring."""

from __future__ import annotations

from contextlib import suppress
from inspect import iscoroutinefunction
from typing import Any

from .._coroutines import Loop
from .._description import Function
from .._program import TaonetError
from .._sim import no_answer
from .design import Design, failed


def is_async(miner: Any) -> bool:
    return iscoroutinefunction(miner) or callable(miner) and iscoroutinefunction(miner.__call__)


class Calls:
    """Checks and attacks see plain functions. If the miners are async, the scoring sees only async ones."""

    def __init__(self, design: Design, loop: Loop) -> None:
        # The first exception. It ends the audit, even if the scoring catches it.
        self.failure: TaonetError | None = None
        self._design, self._loop = design, loop
        # For the plain form of each async miner: the async form, which is much faster.
        self._async: dict[Function, Function] = {}
        # For the guarded form of each miner: the miner.
        self._miners: dict[Function, Function] = {}

    def _fail(self, what: str, error: Exception) -> TaonetError:
        remedy = "Correct that code; its traceback is above. To give no answer, return None."
        self.failure = self.failure or failed(what, error, remedy)
        return self.failure

    def guarded(self, what: str, function: Function) -> Function:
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
        miner, what = self._design.new_miner(level), f"the honest miner {self._design.label(level)}"
        commit = self.guarded(what, miner.commit) if hasattr(miner, "commit") else None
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

    def lenient(self, answer: Function) -> Function:
        """The same miner, but silent where it would raise an exception."""
        plain = self._plain(self._miners.get(answer, answer))

        def or_nothing(*args: Any, **keywords: Any) -> Any:
            with suppress(Exception):
                return plain(*args, **keywords)
            return None

        return or_nothing

    def for_scoring(self, answer: Function) -> Function:
        async def awaited(*args: Any, **keywords: Any) -> Any:
            return answer(*args, **keywords)

        return self._async.get(answer, awaited) if self._async else answer

    def _plain(self, function: Function) -> Function:
        if not is_async(function):
            return function
        return lambda *args, **keywords: self._loop.result(function(*args, **keywords))
