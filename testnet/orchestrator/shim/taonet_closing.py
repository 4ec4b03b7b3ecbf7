"""Keeps a client of SDK 11 from hanging when it is closed while a message arrives.

`close` cancels the task that reads the connection, and waits for it. Before Python 3.12, `asyncio.wait_for` ignores a
cancellation if its result has just come, so that task reads on forever. btcli often meets this: if a command fails
early, its request for the subnets' names is still under way.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from taonet_patches import methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches


def unless_closing(real: Function) -> Function:
    """Wraps the method to which the reading task passes each message."""

    def dispatch(session: Any, *values: Any, **named: Any) -> Any:
        if getattr(session, "_closing", False):
            from asyncio import CancelledError

            raise CancelledError
        return real(session, *values, **named)

    return dispatch


PATCHES: Patches = {"bittensor._transport.rpc": [methods("RpcSession", "_dispatch", unless_closing)]}
