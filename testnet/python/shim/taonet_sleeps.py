"""Shortens the long sleeps of a neuron's program, if the user has asked for that (see `programs/sleeps.rs`).

Rules:
1. Only the program's own code sleeps less. A library may use a sleep as a timeout, or between two pings.
2. `time.sleep` and `asyncio.sleep` end after the limit.
3. A wait for an `Event` may be a sleep, or the timeout for an answer, and its length does not tell which. It is a sleep
   if nobody could set the event, or if earlier waits for the event have all run out. To find that out, the first wait
   is given up to `FIRST_WAIT` seconds.
4. No clock changes, because signed requests carry the time, and timeouts follow it.
"""

from __future__ import annotations

import math
import os
import sys
import time
from functools import wraps
from types import FrameType
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary, ref

from taonet_failures import current
from taonet_shim import PATCHES, imported, methods

if TYPE_CHECKING:
    from taonet_shim import Function

#: See rule 3.
FIRST_WAIT = 60

STANDARD_LIBRARY = os.path.join(os.path.dirname(os.__file__), "")


def is_own(frame: FrameType) -> bool:
    """Whether a frame runs code of the program. An installed program is the package that Python was started for."""
    file = frame.f_code.co_filename
    if not {"site-packages", "dist-packages"} & set(file.split(os.sep)):
        return not file.startswith((STANDARD_LIBRARY, "<frozen"))
    main = sys.modules["__main__"]
    # The script that pip writes for a package imports one function, and calls it.
    is_script = os.path.dirname(getattr(main, "__file__", "")) == os.path.dirname(sys.executable)
    functions = [one for one in list(vars(main).values()) if is_script and callable(one)]
    started = [main.__package__ or "__main__", *(getattr(one, "__module__", "") or "" for one in functions)]
    name = frame.f_globals.get("__package__") or frame.f_globals.get("__name__", "")
    return name.split(".")[0] in {one.split(".")[0] for one in started}


class Sleeps:
    def __init__(self, limit: float, file: str | None) -> None:
        self.limit, self.file = limit, file
        #: For each event that was waited for, whether it has ever ended a wait.
        self.answered: WeakKeyDictionary[Any, bool] = WeakKeyDictionary()

    def shortened(self, seconds: Any, caller: FrameType, least: float = 0) -> Any:
        limit = max(self.limit, least)
        try:
            # An endless sleep is meant to park a thread or a task.
            is_long = limit < seconds < math.inf
        except TypeError:
            return seconds
        is_lifted = is_long and self.file and not os.path.exists(self.file)
        return limit if is_long and not is_lifted and is_own(caller) else seconds

    def of_event(self, event: Any, seconds: Any, caller: FrameType, is_alone: bool) -> Any:
        """Rule 3."""
        least = {None: FIRST_WAIT, False: 0, True: math.inf}[self.answered.get(event)]
        return self.shortened(seconds, caller, 0 if is_alone else least)

    def note(self, event: Any, is_set: bool) -> None:
        self.answered[event] = is_set or self.answered.get(event, False)

    def blocking_sleep(self, real: Function) -> Function:
        sleeps = self

        # Like the built-in function, and unlike one of Python, this does not become a method in a class.
        class Sleep:
            def __call__(self, seconds: Any, /) -> None:
                seconds, worker = sleeps.shortened(seconds, sys._getframe(1)), current()
                worker.wakes_at = time.time() + seconds if isinstance(seconds, (int, float)) else None
                try:
                    real(seconds)
                finally:
                    worker.wakes_at = None

            def __reduce__(self) -> str:
                """Lets `pickle` pass it to another process by its name."""
                return "sleep"

        return wraps(real)(Sleep())

    def async_sleep(self, real: Function) -> Function:
        @wraps(real)
        async def sleep(delay: Any, *values: Any, **named: Any) -> Any:
            return await real(self.shortened(delay, sys._getframe(1)), *values, **named)

        return sleep

    def blocking_wait(self, real: Function) -> Function:
        def wait(event: Any, timeout: Any = None) -> Any:
            is_alone = sys.modules["threading"].active_count() == 1
            is_set = real(event, self.of_event(event, timeout, sys._getframe(1), is_alone))
            self.note(event, is_set)
            return is_set

        return wait

    def async_wait(self, real: Function) -> Function:
        """For `asyncio.wait_for(event.wait(), seconds)`."""

        @wraps(real)
        async def wait_for(fut: Any, timeout: Any, **named: Any) -> Any:
            asyncio = sys.modules["asyncio"]
            if getattr(fut, "cr_code", None) is not asyncio.Event.wait.__code__:
                return await real(fut, timeout, **named)
            # An event that only this wait refers to is freed with it.
            shared = ref(fut.cr_frame.f_locals["self"])
            fut.close()
            del fut
            is_alone, event = shared() is None, shared() or asyncio.Event()
            try:
                return await real(event.wait(), self.of_event(event, timeout, sys._getframe(1), is_alone), **named)
            finally:
                self.note(event, event.is_set())

        return wait_for


def install(milliseconds: str | None, file: str | None) -> None:
    """Must be called before `taonet_shim.install`. Without a limit, it only notes when each sleep ends.

    A limit that is stored in a `file` applies only while that exists.
    """
    sleeps = Sleeps(int(milliseconds) / 1000 if milliseconds else math.inf, file)
    patches = {"time": [imported("sleep", sleeps.blocking_sleep)]}
    if milliseconds:
        patches["threading"] = [methods("Event", "wait", sleeps.blocking_wait)]
        patches["asyncio"] = [imported("sleep", sleeps.async_sleep), imported("wait_for", sleeps.async_wait)]
    for module, own in patches.items():
        PATCHES.setdefault(module, []).extend(own)
