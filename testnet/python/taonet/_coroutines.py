"""Awaits the results of `async def` functions for code that is not async."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable, Mapping
from inspect import CORO_CREATED, getcoroutinestate, isawaitable, iscoroutine, iscoroutinefunction, isfunction, ismodule
from types import CodeType, FrameType
from typing import TYPE_CHECKING, Any

from ._description import invalid

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

__tracebackhide__ = True


def is_async(miner: Any) -> bool:
    return iscoroutinefunction(miner) or callable(miner) and iscoroutinefunction(miner.__call__)


def running_loop() -> object:
    """The event loop that runs in this thread, or `None`."""
    try:
        return sys.modules["asyncio"].get_running_loop()
    except (AttributeError, KeyError, RuntimeError):
        return None


def uses_asyncio(code: CodeType, scope: Mapping[str, object], depth: int = 1) -> bool:
    """Whether code names asyncio, a part of it, or a global function that does so. `scope` has its global names."""
    if "asyncio" in code.co_names or "run_until_complete" in code.co_names:
        return True

    for value in map(scope.get, code.co_names):
        if ismodule(value) and value.__name__ == "asyncio":
            return True

        if isfunction(value) and not iscoroutinefunction(value):
            is_of_asyncio = str(value.__module__).startswith("asyncio.")
            if is_of_asyncio or depth > 0 and uses_asyncio(value.__code__, value.__globals__, depth - 1):
                return True
    return False


def caller_starts_loop() -> bool:
    """Whether the code that `Loop.call` has called runs coroutines itself, as in `asyncio.run(miner.ask())`.

    No loop runs yet when that argument is evaluated, so only the names in the code tell it from a plain `miner.ask()`.
    If they mislead, `Loop.call` fails.
    """
    frame: FrameType | None = sys._getframe()
    while frame and frame.f_code is not Loop.call.__code__:
        is_ours = frame.f_globals.get("__name__", "").startswith("taonet.")
        if not is_ours and uses_asyncio(frame.f_code, frame.f_globals):
            return True
        frame = frame.f_back
    return False


class Loop:
    """One event loop for all calls, so that a function can keep its locks and sessions."""

    def __init__(self) -> None:
        self._loop: AbstractEventLoop | None = None
        self._turn = threading.RLock()

        # During `call`: the loop of a notebook or an async test, in which a plain function cannot await anything.
        self._outer: object = None
        # During `call`: the coroutines that a plain function was given, because it seemed to run them itself.
        self._handed_out: list[Any] = []

    def call(self, function: Callable[..., Any], *arguments: object) -> Any:
        """The result of a function that may be async."""
        self._outer = running_loop()
        try:
            result = self.result(function(*arguments))
            self._check_awaited()
            return result
        finally:
            self._outer = None
            self._handed_out = []

    def hand_out(self, answer: Any) -> Any:
        """Passes a miner's answer on to the function in `call`, which must await it if it is a coroutine."""
        if iscoroutine(answer) and running_loop() is self._outer:
            self._handed_out.append(answer)
        return answer

    def _check_awaited(self) -> None:
        """Fails if the function has taken coroutines for answers, and so has scored every async miner as wrong."""
        if not self._handed_out or any(getcoroutinestate(one) != CORO_CREATED for one in self._handed_out):
            return

        for coroutine in self._handed_out:
            coroutine.close()
        raise invalid(
            "the scoring function uses asyncio, but has not awaited the answer of an async miner",
            "Make the scoring function `async def`, and write `await miner.ask(...)`.",
        )

    def can_await(self) -> bool:
        """Whether the function in `call` can await a coroutine here: it is async, or has a loop of its own."""
        return running_loop() not in (None, self._outer) or caller_starts_loop()

    def result_in_turn(self, value: Any) -> Any:
        """Like `result`, for callers that may be in several threads."""
        with self._turn:
            return self.result(value)

    def result(self, value: Any) -> Any:
        """The value itself, unless it must be awaited."""
        if not isawaitable(value):
            return value

        # At the top, these imports would slow down the start of every miner.
        import asyncio
        from concurrent.futures import ThreadPoolExecutor

        self._loop = self._loop or asyncio.new_event_loop()

        if running_loop():
            # In a notebook or an async test, this thread runs a loop already.
            with ThreadPoolExecutor(1) as thread:
                return thread.submit(self._loop.run_until_complete, value).result()

        return self._loop.run_until_complete(value)

    def close(self) -> None:
        if self._loop:
            self._loop.close()
