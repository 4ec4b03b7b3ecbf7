"""Executes only once what runs have in common.

A `Sim` gives the same results for the same steps. So the results are kept in a tree, and a run reads them there until
it takes a step that none took before. Only then does the `Sim` go to that place. Runs with one seed share their first
epochs, and attacks that get the same scores share all.
"""

from __future__ import annotations

import hashlib
import marshal
import time
from collections.abc import Callable
from typing import Any

from .._sim import Sim

# These bound the memory: a checkpoint takes about two megabytes, and a step of 64 neurons some kilobytes.
MOST_CHECKPOINTS = 32
MOST_STEPS = 10_000


class Place:
    def __init__(self, result: Any = None) -> None:
        self.result, self.next = result, dict[bytes, Place]()


class SharedSteps:
    def __init__(self, sim: Sim) -> None:
        # The time that the `Sim` has taken.
        self.seconds = 0.0
        self._sim = sim
        sim.checkpoint("start")
        self._forget()

    def _forget(self) -> None:
        self._root, self._steps = Place(), 0
        # The names of the checkpoints, from the least recently used.
        self._saved: dict[Place, str] = {}
        self._sim_is_at: Place | None = None
        # The steps of this run, each with the place where it leads.
        self._path: list[tuple[Place, Callable[..., Any], tuple[Any, ...]]] = []

    def restart(self) -> None:
        if self._steps > MOST_STEPS:
            self._forget()
        self._path = []

    def take(self, step: Callable[..., Any], *arguments: Any) -> Any:
        """The result of a step, which must depend only on the `Sim` and on its arguments, all of plain types."""
        __tracebackhide__ = True
        here = self._path[-1][0] if self._path else self._root
        key = hashlib.blake2b(marshal.dumps((step.__name__, arguments), 2), digest_size=16).digest()
        if key not in here.next:
            started = time.perf_counter()
            if self._sim_is_at is not here:
                self._go_to(here)
            self._sim_is_at = None
            self._sim_is_at = here.next[key] = Place(step(*arguments))
            self._steps += 1
            self.seconds += time.perf_counter() - started
        self._path.append((here.next[key], step, arguments))
        return here.next[key].result

    def _go_to(self, here: Place) -> None:
        """From the last checkpoint on the way. Other runs are likely to part here too, so it saves another."""
        __tracebackhide__ = True
        self._sim_is_at = None
        done = max((at for at, (place, *_) in enumerate(self._path, 1) if place in self._saved), default=0)
        if done:
            place = self._path[done - 1][0]
            self._saved[place] = self._saved.pop(place)
        self._sim.revert(self._saved[place] if done else "start")
        for _, step, arguments in self._path[done:]:
            step(*arguments)
        if done < len(self._path):
            is_full = len(self._saved) == MOST_CHECKPOINTS
            self._saved[here] = self._saved.pop(next(iter(self._saved))) if is_full else str(len(self._saved))
            self._sim.checkpoint(self._saved[here])
