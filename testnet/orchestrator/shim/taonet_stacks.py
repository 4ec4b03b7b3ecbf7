"""Reads Python's call stacks, to find two kinds of waiting that no library announces.

A test's network makes blocks only on request, so it must know when the test waits for one. The shim has a hook in every
call of the SDK that says so: a transaction, a subscription, `wait_for_block`. No hook can see these two:

1. A test waits for a thread, a coroutine or a program that needs a block. It is then inside `join`, `asyncio.run` or
   the like. A test that sleeps or computes must get no block, or a listener in the background would move its height.
2. A loop reads the height until it changes. Reads in different lines must get no block, however far apart they are.

Both are guesses, so each counts only after some seconds.

`SdkBlocks` in the package `taonet` calls `waiting_call` from its own thread, to inspect the thread of the test.
`taonet_pacing.note_height` calls `Polls.is_waiting` in whichever thread has read the height.
"""

from __future__ import annotations

import os
import sys
import threading
import time
from types import FrameType

#: The packages in which a test waits for the chain, a thread or a program.
WAITING_PACKAGES = {"async_substrate_interface", "bittensor", "websockets"}
WAITING_PACKAGES |= {"asyncio", "concurrent", "multiprocessing", "queue", "selectors", "subprocess", "threading"}

#: The functions of the SDK that only pass on a read of the height.
GETTERS = ("block", "get_latest_round", "<lambda>")

#: A line of code waits for a block if it has read the same height this often, and for this many seconds.
POLLS, POLLING_TIME = 3, 3

# As the start of a line's wait, this marks a line that is known to poll.
LONG_AGO = float("-inf")


def package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).split(".")[0]


def is_shim(frame: FrameType) -> bool:
    return frame.f_code.co_filename.startswith(os.path.join(os.path.dirname(__file__), "taonet_"))


def waiting_call(thread: int) -> FrameType | None:
    """The call with which a thread has entered `WAITING_PACKAGES`, if it is inside them (case 1)."""
    frame, call = sys._current_frames().get(thread), None
    while frame and (package_of(frame) in WAITING_PACKAGES or is_shim(frame)):
        frame, call = frame.f_back, frame
    return call


def reader_of_height() -> FrameType:
    """The code that wants the height which is being read. This skips the shim's wrappers and the SDK's getters."""
    frame = sys._getframe(1)
    while frame.f_back and (is_shim(frame) or frame.f_code.co_name in GETTERS):
        frame = frame.f_back
    return frame


class Polls(threading.local):
    """Finds the loops of a thread that read the height until it changes (case 2)."""

    def __init__(self) -> None:
        # The call that has read the height last. For each of its lines: that height, how often, and since when.
        self.caller: FrameType | None = None
        self.lines: dict[int, tuple[int, int, float]] = {}

    def is_waiting(self, height: int) -> bool:
        """Notes that the caller of the SDK has read this height, and says whether it waits for the next."""
        frame = reader_of_height()

        # The event loop of a blocking client runs the reads of all its callers. They are noted in the caller's thread.
        if package_of(frame) == "asyncio":
            return False

        if frame is not self.caller:
            self.caller, self.lines = frame, {}

        now = time.monotonic()
        last, count, since = self.lines.get(frame.f_lineno, (height, 0, now))
        if height != last:
            # A loop that has waited before needs only one more read.
            count, since = (0, now) if since > LONG_AGO else (POLLS - 2, since)

        is_waiting = count + 1 >= POLLS and now >= since + POLLING_TIME
        self.lines[frame.f_lineno] = height, count + 1, LONG_AGO if is_waiting else since
        return is_waiting
