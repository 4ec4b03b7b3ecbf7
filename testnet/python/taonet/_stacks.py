"""Makes it safe to read the stacks of other threads."""

import gc
import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager

# The collector has one switch for all threads, and each network has a thread that reads stacks.
_SWITCH = threading.Lock()

# A child must not inherit a held lock and a disabled collector.
os.register_at_fork(before=_SWITCH.acquire, after_in_parent=_SWITCH.release, after_in_child=_SWITCH.release)


@contextmanager
def reading_stacks() -> Iterator[None]:
    """Before Python 3.12, a garbage collection inside `sys._current_frames` can deadlock (CPython issue 106883)."""
    with _SWITCH:
        was_enabled = gc.isenabled()
        gc.disable()
        try:
            yield
        finally:
            if was_enabled:
                gc.enable()
