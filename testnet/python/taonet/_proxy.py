"""Lets the test's own process reach its networks even if the user has set an HTTP proxy."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

# Libraries differ in which spelling they read first.
VARIABLES = ("no_proxy", "NO_PROXY")

# How many networks need the exceptions. They may end in any order, and the last one restores the user's values.
_networks = 0
_original: dict[str, str | None] = {}


@contextmanager
def bypassing_proxy(environment: Mapping[str, str]) -> Iterator[None]:
    """Applies the proxy exceptions among the variables of `taonet run`. There are none unless a proxy is set."""
    global _networks

    for name in VARIABLES:
        if name in environment:
            _original.setdefault(name, os.environ.get(name))
            os.environ[name] = environment[name]

    _networks += 1
    try:
        yield
    finally:
        _networks -= 1
        if _networks == 0:
            restore()


def restore() -> None:
    for name, value in _original.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    _original.clear()
