"""Shortens the long sleeps of a neuron's program, if the user has asked for that (see `programs/sleeps.rs`).

Rules:
1. Only the program's own code sleeps less. A library may use a sleep as a timeout, or between two pings.
2. `time.sleep` and `asyncio.sleep` end after the limit.
3. A wait for an `Event` may be a sleep, or the timeout for an answer, and its length does not tell which. It is a sleep
   if nobody could set the event, or if earlier waits for the event have all run out. To find that out, the first wait
   is given up to `FIRST_WAIT` seconds. Meanwhile its line of code is noted, for taonet's progress line.
4. No clock changes, because signed requests carry the time, and timeouts follow it.
5. The longest sleep that was shortened is noted in the neuron's folder, for the report of the drill.

`sitecustomize.py` calls `install`, only in the program of a neuron. The last four methods of `Sleeps` wrap
`time.sleep`, `asyncio.sleep`, `threading.Event.wait` and `asyncio.wait_for`, and all leave the decision to `shortened`.
They run in the thread that sleeps, and share no lock.

Each wrapper finds its caller with `sys._getframe(1)`, so no helper or second wrapper may come between the two. In a
coroutine, that frame is the one that awaits it. A sleep that runs as a task of its own thus belongs to asyncio, and
keeps its length.
"""

from __future__ import annotations

import math
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from functools import wraps
from types import FrameType
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary, ref

from taonet_patches import apply_patches, imported, methods

if TYPE_CHECKING:
    from taonet_patches import Function

#: The first wait for an event that somebody could set is never cut below this many seconds (rule 3).
FIRST_WAIT = 60

#: A sleep counts as growing once its line has run this often, and has asked for more time in each run.
RUNS_TO_GROW = 4

STANDARD_LIBRARY = os.path.join(os.path.dirname(os.__file__), "")


def is_own(frame: FrameType) -> bool:
    """Whether a frame runs code of the program. An installed program is the package that Python was started for."""
    file = frame.f_code.co_filename
    if not {"site-packages", "dist-packages"} & set(file.split(os.sep)):
        return not file.startswith((STANDARD_LIBRARY, "<frozen"))

    # The code is in an installed package. Find the packages that Python was started for, by `-m` or by a script.
    main = sys.modules["__main__"]
    # The script that pip writes for a package imports one function, and calls it.
    is_script = os.path.dirname(getattr(main, "__file__", "")) == os.path.dirname(sys.executable)
    functions = [one for one in list(vars(main).values()) if is_script and callable(one)]
    started = [main.__package__ or "__main__", *(getattr(one, "__module__", "") or "" for one in functions)]

    name = frame.f_globals.get("__package__") or frame.f_globals.get("__name__", "")
    return name.split(".")[0] in {one.split(".")[0] for one in started}


def place_of(frame: FrameType) -> str:
    return f"{os.path.basename(frame.f_code.co_filename)}:{frame.f_lineno}"


class FirstWaits:
    """Keeps the place of the oldest first wait that is under way in a file (rule 3), which `failure.rs` reads."""

    def __init__(self, folder: str) -> None:
        self.file = os.path.join(folder, "first-wait")
        self.places: list[str] = []

    @contextmanager
    def at(self, place: str) -> Iterator[None]:
        self.places.append(place)
        self.save()
        try:
            yield
        finally:
            self.places.remove(place)
            self.save()

    def save(self) -> None:
        # The neuron's folder may have been removed.
        with suppress(OSError):
            if oldest := self.places[:1]:
                with open(f"{self.file}.{os.getpid()}.{threading.get_ident()}", "w", encoding="utf-8") as file:
                    file.write(oldest[0])
                os.replace(file.name, self.file)
            else:
                os.remove(self.file)


class SleepHistory:
    """The lengths that one line of the program has asked for."""

    def __init__(self, seconds: float) -> None:
        self.first = self.longest = seconds
        self.runs = 1
        self.has_always_grown = True

    def add(self, seconds: float) -> None:
        self.has_always_grown &= seconds > self.longest
        self.longest = max(self.longest, seconds)
        self.runs += 1


class LongestSleep:
    """Keeps the longest shortened sleep in a file (rule 5). The keys must match `drill/long_sleep.rs`."""

    def __init__(self, folder: str) -> None:
        self.file = os.path.join(folder, "longest-sleep.json")
        self.lines: dict[str, SleepHistory] = {}
        self.note: dict[str, Any] = {"seconds": 0}

    def add(self, seconds: float, caller: FrameType) -> None:
        place = place_of(caller)
        if history := self.lines.get(place):
            history.add(seconds)
        else:
            history = self.lines[place] = SleepHistory(seconds)

        grows = history.has_always_grown and history.runs >= RUNS_TO_GROW
        note = {"seconds": history.longest, "place": place, "grew_from": history.first if grows else None}
        if history.longest >= self.note["seconds"] and note != self.note:
            self.note = note
            self.save()

    def save(self) -> None:
        import json

        # Another process, or an earlier run of the program, may have noted a longer sleep.
        with suppress(OSError, ValueError), open(self.file, encoding="utf-8") as file:
            if json.load(file)["seconds"] > self.note["seconds"]:
                return

        # The neuron's folder may have been removed.
        with suppress(OSError):
            with open(f"{self.file}.{os.getpid()}.{threading.get_ident()}", "w", encoding="utf-8") as file:
                json.dump(self.note, file)
            os.replace(file.name, self.file)


class Sleeps:
    def __init__(self, limit: float, file: str | None, folder: str) -> None:
        self.longest = LongestSleep(folder)
        self.first_waits = FirstWaits(folder)

        #: The longest sleep in seconds.
        self.limit = limit

        #: If there is a file, the limit applies only while it exists. taonet removes it to lift the limit.
        self.file = file

        #: For each event that was waited for, whether it has ever ended a wait.
        self.answered: WeakKeyDictionary[Any, bool] = WeakKeyDictionary()

    def exceeds(self, limit: float, seconds: Any, caller: FrameType) -> bool:
        """Whether this limit applies to a sleep, and would shorten it."""
        try:
            # An endless sleep is meant to park a thread or a task.
            is_long = limit < seconds < math.inf
        except TypeError:
            # It is `None` for no timeout, or a wrong argument that the real function will report.
            return False

        is_lifted = is_long and self.file and not os.path.exists(self.file)
        return bool(is_long) and not is_lifted and is_own(caller)

    def shortened(self, seconds: Any, caller: FrameType, least: float = 0) -> Any:
        """How long to sleep in place of `seconds`. `least` raises the limit for this call."""
        limit = max(self.limit, least)
        if not self.exceeds(limit, seconds, caller):
            return seconds

        self.longest.add(float(seconds), caller)
        return limit

    def of_event(self, event: Any, seconds: Any, caller: FrameType, is_alone: bool) -> Any:
        """The timeout for a wait for an event (rule 3). `is_alone` means that nobody else could set the event."""
        # An unknown event gets time to be set. One whose waits have all run out is a sleep. One that has ever been set
        # is a real signal, and keeps its timeout.
        least = {None: FIRST_WAIT, False: 0, True: math.inf}[self.answered.get(event)]
        return self.shortened(seconds, caller, 0 if is_alone else least)

    def noting_first(self, event: Any, seconds: Any, caller: FrameType, is_alone: bool) -> AbstractContextManager[None]:
        """Notes a wait for as long as it lasts, if it exceeds the limit only because it is the event's first."""
        is_first = not is_alone and event not in self.answered
        is_spared = is_first and self.limit < FIRST_WAIT and self.exceeds(self.limit, seconds, caller)
        return self.first_waits.at(place_of(caller)) if is_spared else nullcontext()

    def note(self, event: Any, is_set: bool) -> None:
        self.answered[event] = is_set or self.answered.get(event, False)

    def blocking_sleep(self, real: Function) -> Function:
        sleeps = self

        # A program may store `time.sleep` as a class attribute. A Python function would then be bound and get `self`,
        # which the built-in one does not. A callable object behaves like the built-in.
        class Sleep:
            def __call__(self, seconds: Any, /) -> None:
                real(sleeps.shortened(seconds, sys._getframe(1)))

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
            with self.noting_first(event, timeout, sys._getframe(1), is_alone):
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

            # Find out whether anybody else holds the event: drop the coroutine, and see whether the event is freed
            # with it. No strong reference may be left here. A new `event.wait()` then replaces the closed one.
            shared = ref(fut.cr_frame.f_locals["self"])
            fut.close()
            del fut
            is_alone, event = shared() is None, shared() or asyncio.Event()

            try:
                with self.noting_first(event, timeout, sys._getframe(1), is_alone):
                    return await real(event.wait(), self.of_event(event, timeout, sys._getframe(1), is_alone), **named)
            finally:
                self.note(event, event.is_set())

        return wait_for


def install(folder: str, milliseconds: str, file: str | None) -> None:
    """`folder` is the neuron's. A limit that is stored in a `file` applies only while that exists."""
    sleeps = Sleeps(int(milliseconds) / 1000, file, folder)
    patches = {
        "time": [imported("sleep", sleeps.blocking_sleep)],
        "threading": [methods("Event", "wait", sleeps.blocking_wait)],
        "asyncio": [imported("sleep", sleeps.async_sleep), imported("wait_for", sleeps.async_wait)],
    }
    apply_patches(patches)
