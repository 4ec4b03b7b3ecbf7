"""Writes the HTML pages of `report`."""

from __future__ import annotations

import os
from pathlib import Path

from ._description import invalid

__tracebackhide__ = True

# The heading of every page that taonet has written, and how many bytes of a file are searched for it.
HEADING = "τ</b> taonet <span".encode()
HEAD_BYTES = 1 << 20


def write_page(file: str | os.PathLike[str], html: str) -> Path:
    """Writes a page. An existing file is replaced only if it is empty, or a page of taonet."""
    path = Path(file)
    # The standard output may have been sent to a file.
    if path.is_file() and str(path.parent) not in ("/dev", "/dev/fd"):
        with path.open("rb") as old:
            head = old.read(HEAD_BYTES)
        if head and HEADING not in head:
            raise invalid(f"{path} already exists, and is not a report of taonet", "Move it, or choose another name.")

    path.write_text(html, encoding="utf-8")
    return path
