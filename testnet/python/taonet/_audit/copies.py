"""Gives each UID a miner with its own state, around one loaded model."""

from __future__ import annotations

import copy
import sys
from collections.abc import Iterator
from functools import partial
from types import MethodType
from typing import Any

from .thresholds import LARGEST_STATE


class Copier:
    """What a miner holds is copied, unless that is impossible, as for a session of ONNX, or it is large."""

    def __init__(self, miner: Any) -> None:
        self._miner, self._shared = miner, dict[int, Any]()
        if not self._is_state(miner):
            self._share_within(miner, set())
            if not self._is_state(miner):
                self._shared[id(miner)] = miner

    def copy(self) -> Any:
        return copy.deepcopy(self._miner, dict(self._shared))

    def _is_state(self, value: Any) -> bool:
        copies = dict(self._shared)
        try:
            copy.deepcopy(value, copies)
        except Exception:
            # Libraries refuse a copy with errors of all kinds.
            return False
        return sum(sys.getsizeof(one) for key, one in copies.items() if key not in self._shared) <= LARGEST_STATE

    def _share_within(self, holder: Any, seen: set[int]) -> None:
        """Shares whole objects only: half a copy of a model could close the files of the other half."""
        seen.add(id(holder))
        for value in held_by(holder):
            if id(value) not in seen and not self._is_state(value):
                if isinstance(value, (dict, list, tuple)) or value is owner_of(holder):
                    self._share_within(value, seen)
                if not self._is_state(value):
                    self._shared[id(value)] = value


def owner_of(function: Any) -> Any:
    return function.__self__ if isinstance(function, MethodType) else None


def held_by(holder: Any) -> Iterator[Any]:
    if isinstance(holder, partial):
        yield from (holder.func, *holder.args, *holder.keywords.values())
    elif isinstance(holder, MethodType):
        yield holder.__self__
    elif isinstance(holder, (dict, list, tuple)):
        yield from holder.values() if isinstance(holder, dict) else holder
    else:
        yield from getattr(holder, "__dict__", {}).values()
