"""Fits the audit's text to the terminal. In a pipe or a file, its lines stay whole."""

from __future__ import annotations

import os
import textwrap
from collections.abc import Collection
from typing import TextIO


def terminal_width(stream: TextIO) -> int | None:
    """`None` if the stream is not a terminal, or if the terminal does not know its size."""
    try:
        return os.get_terminal_size(stream.fileno()).columns or None
    except (AttributeError, OSError, ValueError):
        # Notebooks and test runners replace the streams with objects that have no file behind them.
        return None


def print_fitted(text: str, stream: TextIO, code: Collection[str] = ()) -> None:
    """Wraps the lines that are too wide. If a line ends with an item of `code`, that stays whole for copying."""
    width = terminal_width(stream)
    if width:
        text = "\n".join(_fit_line(line, width, code) for line in text.split("\n"))
    print(text, file=stream, flush=True)


def _fit_line(line: str, width: int, code: Collection[str]) -> str:
    if len(line) <= width:
        return line

    # An indented line is an item of a list, so its other lines are indented further.
    indent = "    " if line.startswith(" ") else ""
    for snippet in code:
        if line.endswith(snippet):
            return f"{line.removesuffix(snippet).rstrip()}\n{indent}{snippet}"

    # `textwrap` does not break at a no-break space, which keeps an amount with its unit.
    line = line.replace(" τ", "\N{NO-BREAK SPACE}τ")
    wrapped = textwrap.fill(line, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)
    return wrapped.replace("\N{NO-BREAK SPACE}τ", " τ")
