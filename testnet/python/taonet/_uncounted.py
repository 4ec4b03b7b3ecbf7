"""Fails a test whose weights are lost, and warns of others that do not count.

`pipe/uncounted.rs` has the rules, and returns findings. A finding has a `key` for its cause, a `text`, and a
`severity`.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

from ._program import TaonetError
from ._warnings import warn_user

__tracebackhide__ = True

# What the test has just done: made blocks in which validators could act, made blocks without them, or ended.
Occasion = Literal["blocks", "warp", "end"]

# A file in a validator's folder. It exists while the last scores are empty, which leaves no trace on the chain.
EMPTY_SCORES = "empty-scores"


def note_empty_scores(*, is_empty: bool) -> None:
    """Tells the test about the scores of this program. One that was started by hand has no folder."""
    if scores_file := os.environ.get("TAONET_SCORES_FILE"):
        note = Path(scores_file).with_name(EMPTY_SCORES)
        if is_empty:
            note.touch()
        else:
            note.unlink(missing_ok=True)


def lost(key: str, text: str, name: str, hotkey: str) -> dict[str, Any]:
    """The finding that a validator's weights do not count."""
    return {"key": key, "text": text, "severity": {"kind": "lost", "name": name, "hotkey": hotkey}}


@dataclass
class WeightCheck:
    """What a network remembers between its checks."""

    # The hotkeys of the validators that may lose weights.
    allowed: set[str] = field(default_factory=set)
    # The keys of the findings that the test has been told.
    told: set[str] = field(default_factory=set)
    # What the last check has left for the next one.
    memory: Any = None
    # By key, the findings about validators whose last scores are empty. Only a later round takes one back.
    empty: dict[str, Any] = field(default_factory=dict)

    # `allowed` and `empty` as the first test of a module has found them.
    _shared: tuple[set[str], dict[str, Any]] | None = None

    def reset(self) -> None:
        """Runs before each test that shares this network."""
        if self._shared is None:
            self._shared = set(self.allowed), dict(self.empty)
        allowed, empty = self._shared
        self.allowed, self.empty, self.told, self.memory = set(allowed), dict(empty), set(), None

    def warn_once(self, key: str, text: str) -> None:
        if key not in self.told:
            self.told.add(key)
            warn_user(text)

    def report(self, findings: Iterable[Any], occasion: Occasion) -> None:
        """Shows the warnings, and raises the losses. The end of a test does not repeat a loss that it has caught."""
        losses = {}
        for finding in findings:
            key, severity = finding["key"], finding["severity"]
            if severity["kind"] != "lost":
                self.warn_once(key, finding["text"])
            elif severity["hotkey"] not in self.allowed and not (occasion == "end" and key in self.told):
                losses[key] = finding
        if not losses:
            return

        self.told.update(losses)
        names = ", ".join(dict.fromkeys(f'"{one["severity"]["name"]}"' for one in losses.values()))
        remedy = f"Fix the weights. If the test expects this, call may_lose_weights({names}) first."
        raise TaonetError("WeightsLost", "\n".join(one["text"] for one in losses.values()), remedy)
