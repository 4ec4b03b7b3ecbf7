"""Awaits the results of `async def` functions for code that is not async."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable, Coroutine
from functools import partial
from inspect import CORO_CREATED, getcoroutinestate, isawaitable, iscoroutinefunction
from typing import TYPE_CHECKING, Any

from ._description import invalid

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

__tracebackhide__ = True


def is_async(function: Any) -> bool:
    """Whether it is defined with `async def`. For an object, its `__call__` decides."""
    while isinstance(function, partial):
        function = function.func
    return iscoroutinefunction(function) or callable(function) and iscoroutinefunction(function.__call__)


def running_loop() -> object:
    """The event loop that runs in this thread, or `None`."""
    try:
        return sys.modules["asyncio"].get_running_loop()
    except (AttributeError, KeyError, RuntimeError):
        return None


class Loop:
    """One event loop for all calls, so that a function can keep its locks and sessions."""

    def __init__(self) -> None:
        self._loop: AbstractEventLoop | None = None
        self._turn = threading.RLock()

        # The answers that the function in `call` must await.
        self._handed_out: list[Coroutine[Any, Any, Any]] = []

    def call(self, function: Callable[..., Any], *arguments: object) -> Any:
        """The result of a function that may be async. Fails if it has taken a coroutine for an answer."""
        self._handed_out = []
        try:
            result = self.result(function(*arguments))
        finally:
            forgotten = [one for one in self._handed_out if getcoroutinestate(one) == CORO_CREATED]
            for coroutine in forgotten:
                coroutine.close()

        if forgotten:
            raise invalid(
                "an async function has not awaited the answer of an async miner",
                "Write `await miner.ask(...)`, and likewise for `ask_within`.",
            )
        return result

    def hand_out(self, answer: Coroutine[Any, Any, Any]) -> Coroutine[Any, Any, Any]:
        """Passes a miner's answer on to the function in `call`."""
        self._handed_out.append(answer)
        return answer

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
