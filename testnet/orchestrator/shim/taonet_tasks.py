"""Notes the asyncio tasks that have failed unnoticed, so that a wait for the program can show their exceptions.

asyncio logs the exception of a task only when the task is freed. A program that keeps a reference to the task, as
Python's manual advises, therefore prints nothing.

Rules:
1. A task counts while it exists and nobody has retrieved its exception. The program may still do so later.
2. So the shim writes to a file (see `logs/failed_tasks.rs`), and not to the log, from which nothing can be taken
   back.

`sitecustomize.py` calls `install`, only in the program of a neuron. The first task that fails starts one background
thread, `FailedTasks.follow`.
"""

from __future__ import annotations

import _thread
import os
import time
import weakref
from collections import deque
from contextlib import suppress
from contextvars import ContextVar
from functools import wraps
from typing import TYPE_CHECKING, Any

from taonet_patches import apply_patches, imported, methods

if TYPE_CHECKING:
    from taonet_patches import Function

#: The seconds between two looks at the failed tasks.
POLL_INTERVAL = 0.5

#: How many failed tasks are remembered. The first ones are kept, because they may have caused the others.
MAX_TASKS = 64

#: Set in the background thread, whose tracebacks the program has not printed.
IS_BACKGROUND: ContextVar[bool] = ContextVar("taonet_is_background", default=False)

# The original, taken before `taonet_sleeps` patches it.
pause = time.sleep


def is_unnoticed(task: Any) -> bool:
    """Whether a task has an exception that nobody has retrieved. Calling `task.exception()` would retrieve it."""
    return getattr(task, "_log_traceback", False) and isinstance(getattr(task, "_exception", None), Exception)


def describe(task: Any) -> dict[str, Any]:
    """The keys must match `FailedTask` in `logs/failed_tasks.rs`."""
    import traceback

    error = task._exception
    lines = "".join(traceback.format_exception(type(error), error, error.__traceback__)).splitlines()
    # The future of `gather` is no task, and has taken over the exception of one.
    name = "gather"
    if hasattr(task, "get_coro"):
        name = getattr(task.get_coro(), "__qualname__", None) or task.get_name()
    return {"name": name, "exception": type(error).__name__, "traceback": lines}


class FailedTasks:
    """Refers to tasks only weakly, so that asyncio still logs the exception of one that the program drops."""

    def __init__(self) -> None:
        self.file = ""

        #: The tasks that the event loops hand over to the background thread.
        self.new: deque[weakref.ref[Any]] = deque()

        #: The tasks that the background thread follows, oldest first, each with its description.
        self.known: list[tuple[weakref.ref[Any], dict[str, Any]]] = []

        #: The id of the process in which `follow` runs. A forked child inherits no thread, so it must start its own.
        self.followed_in = 0

    def add(self, task: Any) -> None:
        self.new.append(weakref.ref(task))
        if self.followed_in != os.getpid():
            self.followed_in = os.getpid()
            # Starting a thread fails while Python shuts down.
            with suppress(RuntimeError):
                _thread.start_new_thread(self.follow, ())

    def current(self) -> list[dict[str, Any]]:
        """The descriptions of the tasks that count now (rule 1)."""
        self.known = [(reference, text) for reference, text in self.known if is_unnoticed(reference())]
        while self.new:
            task = self.new.popleft()()
            if is_unnoticed(task) and len(self.known) < MAX_TASKS:
                self.known.append((weakref.ref(task), describe(task)))
        return [text for _, text in self.known]

    def follow(self) -> None:
        """Keeps the file up to date."""
        import json

        IS_BACKGROUND.set(True)
        written: list[dict[str, Any]] = []
        while True:
            pause(POLL_INTERVAL)
            if (tasks := self.current()) == written:
                continue
            written = tasks

            # The neuron's folder may have been removed. With the pid, a reader can ignore the file of an earlier run.
            with suppress(OSError):
                with open(f"{self.file}.{os.getpid()}", "w", encoding="utf-8") as file:
                    json.dump({"pid": os.getpid(), "tasks": tasks}, file)
                os.replace(file.name, self.file)


FAILED = FailedTasks()


def on_done(task: Any) -> None:
    if is_unnoticed(task):
        FAILED.add(task)


def is_awaited(task: Any) -> bool:
    """Whoever awaits a task gives it a callback. The shim's own callback does not count."""
    return any(callback is not on_done for callback, _ in task._callbacks or ())


def with_callback(real: Function) -> Function:
    @wraps(real)
    def create_task(*values: Any, **named: Any) -> Any:
        task = real(*values, **named)
        task.add_done_callback(on_done)
        return task

    return create_task


def install(folder: str) -> None:
    """`folder` is that of the neuron."""
    FAILED.file = os.path.join(folder, "failed-tasks.json")
    patches = {
        "asyncio.base_events": [methods("BaseEventLoop", "create_task", with_callback)],
        "asyncio.tasks": [imported("gather", with_callback)],
        "uvloop": [methods("Loop", "create_task", with_callback)],
    }
    apply_patches(patches)
