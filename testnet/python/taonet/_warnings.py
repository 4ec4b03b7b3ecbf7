"""Python warnings, which pytest shows even for a test that passes. It hides stderr."""

from __future__ import annotations

import re
import sys
import warnings
from collections.abc import Iterable


def warn_user(message: str) -> None:
    """Warns at the line that has called into this package, however deep the calls within it go."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__name__", "").startswith("taonet."):
        frame, level = frame.f_back, level + 1
    warnings.warn(message, stacklevel=level)


def advise(message: str) -> None:
    """Like `warn_user`, but does not fail a test that turns warnings into errors."""
    try:
        warn_user(message)
    except UserWarning as warning:
        warnings.showwarning(warning, UserWarning, __file__, 0)


def notes_in(stderr: str) -> list[str]:
    """The notes in a command's output, each on one line."""
    return [" ".join(note.split()) for note in re.findall(r"^note: (.*(?:\n +.*)*)", stderr, re.MULTILINE)]


def pass_on(notes: Iterable[str]) -> None:
    """Turns the program's notes on how it has read the input into warnings."""
    for note in notes:
        # Every pasted dump of hyperparameters gets these notes, and there is nothing to correct.
        if not re.search("in a dump, integers|of this dump is ignored|this dump keeps", note):
            advise(note)
