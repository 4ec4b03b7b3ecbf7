"""Makes the forked subnet the default of a network's methods.

Their signatures have `netuid=1`. In a fork, subnet 1 exists too, so a call that names it must still get it.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import Any

__tracebackhide__ = True


def default_to(network: object, netuid: int) -> None:
    """Lets each public method of `network` that has a `netuid` take this one, if its caller names none."""
    for name, function in inspect.getmembers(type(network), inspect.isfunction):
        if not name.startswith("_") and "netuid" in inspect.signature(function).parameters:
            setattr(network, name, with_default(getattr(network, name), netuid))


def with_default(method: Callable[..., Any], netuid: int) -> Callable[..., Any]:
    signature = inspect.signature(method)

    @functools.wraps(method)
    def call(*arguments: Any, **named: Any) -> Any:
        if "netuid" not in signature.bind_partial(*arguments, **named).arguments:
            named["netuid"] = netuid
        return method(*arguments, **named)

    return call
