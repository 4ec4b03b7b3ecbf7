"""Shows the shim each JSON-RPC request before the package `websockets` or `websocket-client` sends it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from taonet_patches import Patches

    #: Gets the connection, its URL and the request. It raises an error to keep the request from being sent.
    Inspector = Callable[[Any, str, str], None]


def is_open(connection: Any) -> bool:
    # A connection of `websockets` has a protocol state. One of `websocket-client` has only `connected`.
    state = getattr(getattr(connection, "protocol", None), "state", None)
    return bool(connection.connected if state is None else state.name == "OPEN")


def watch(connection_class: Any, url_of: Callable[[Any], str], inspect: Inspector) -> None:
    real = connection_class.send

    def send(connection: Any, *values: Any, **named: Any) -> Any:
        message = values[0] if values else next(iter(named.values()), None)
        text = bytes(message).decode("latin-1") if isinstance(message, (bytes, bytearray)) else message
        if isinstance(text, str) and '"jsonrpc"' in text:
            inspect(connection, url_of(connection), text)
        return real(connection, *values, **named)

    connection_class.send = send


def patch_websockets(inspect: Inspector, module: Any) -> None:
    def url_of(connection: Any) -> str:
        # The attribute's name depends on the release of `websockets`.
        uri = getattr(connection.protocol, "uri", None) or connection.protocol.wsuri
        host = f"[{uri.host}]" if ":" in uri.host else uri.host
        return f"{'wss' if uri.secure else 'ws'}://{host}:{uri.port}{uri.path}"

    watch(module.ClientConnection, url_of, inspect)


def patch_websocket_client(inspect: Inspector, module: Any) -> None:
    real = module.WebSocket.connect

    def connect(connection: Any, url: str, **options: Any) -> Any:
        # Keep the URL on the connection, where `watch` can read it.
        connection.taonet_url = url
        return real(connection, url, **options)

    module.WebSocket.connect = connect
    watch(module.WebSocket, lambda connection: getattr(connection, "taonet_url", ""), inspect)


def patches(inspect: Inspector) -> Patches:
    return {
        "websockets.sync.client": [partial(patch_websockets, inspect)],
        "websockets.asyncio.client": [partial(patch_websockets, inspect)],
        "websocket._core": [partial(patch_websocket_client, inspect)],
    }
