"""Asks a node to announce finality without a delay.

A node delays `finalized`, because some clients would miss `inBlock`. For the clients that read every notice, the shim
says so in a header of the handshake.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from taonet_chains import while_active
from taonet_patches import imported, methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches


def with_header(real: Function) -> Function:
    """Wraps a function that takes the options of `connect` in the package `websockets`."""

    def connect(*values: Any, **named: Any) -> Any:
        from websockets.datastructures import Headers

        headers = Headers(named.pop("additional_headers", None) or {})
        headers["Taonet-Shim"] = "reads-every-notice"
        return real(*values, additional_headers=headers, **named)

    return while_active(connect, real)


PATCHES: Patches = {
    # The blocking client of SDK 9 and 10.
    "async_substrate_interface.sync_substrate": [imported("connect", with_header)],
    # SDK 11.
    "bittensor._transport.rpc": [imported("ws_connect", with_header)],
    "turbobt.substrate.transports.websocket": [methods("WebSocketTransport", "__init__", with_header)],
}
