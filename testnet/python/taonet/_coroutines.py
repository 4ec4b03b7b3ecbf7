"""Awaits the results of `async def` functions for code that is not async."""

from __future__ import annotations

from inspect import isawaitable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

__tracebackhide__ = True


class Loop:
    """One event loop for all calls, so that a function can keep its locks and sessions."""

    def __init__(self) -> None:
        self._loop: AbstractEventLoop | None = None

    def result(self, value: Any) -> Any:
        """The value itself, unless it must be awaited."""
        if not isawaitable(value):
            return value

        # At the top, these imports would slow down the start of every miner.
        import asyncio
        from concurrent.futures import ThreadPoolExecutor

        self._loop = self._loop or asyncio.new_event_loop()

        try:
            asyncio.get_running_loop()
        except RuntimeError:
            pass
        else:
            # In a notebook or an async test, this thread runs a loop already.
            with ThreadPoolExecutor(1) as thread:
                return thread.submit(self._loop.run_until_complete, value).result()

        return self._loop.run_until_complete(value)

    def is_running(self) -> bool:
        return self._loop is not None and self._loop.is_running()

    def close(self) -> None:
        if self._loop:
            self._loop.close()
