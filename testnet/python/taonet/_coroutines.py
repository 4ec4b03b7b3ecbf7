"""Awaits the results of `async def` functions for code that is not async."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from inspect import isawaitable, iscoroutinefunction, isfunction
from types import FrameType
from typing import TYPE_CHECKING, Any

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


def uses_asyncio(frame: FrameType) -> bool:
    """Whether a function's code names asyncio, a function that was imported from it, or an event loop's method."""
    names = frame.f_code.co_names
    functions = [value for value in map(frame.f_globals.get, names) if isfunction(value)]
    is_imported = any(str(function.__module__).startswith("asyncio.") for function in functions)
    return is_imported or "asyncio" in names or "run_until_complete" in names


def caller_starts_loop() -> bool:
    """Whether the code that `Loop.call` has called runs coroutines itself, as in `asyncio.run(miner.ask())`.

    No loop runs yet when that argument is evaluated, so only the names in the code tell it from a plain `miner.ask()`.
    """
    frame: FrameType | None = sys._getframe()
    while frame and frame.f_code is not Loop.call.__code__:
        is_ours = frame.f_globals.get("__name__", "").startswith("taonet.")
        if not is_ours and uses_asyncio(frame):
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

    def call(self, function: Callable[..., Any], *arguments: object) -> Any:
        """The result of a function that may be async."""
        self._outer = running_loop()
        try:
            return self.result(function(*arguments))
        finally:
            self._outer = None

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
