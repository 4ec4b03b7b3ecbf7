"""Shows the shim each request for a Substrate node before the package `websockets` or `websocket-client` sends it."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from taonet_patches import methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

    #: Gets the connection, its URL and the request. It raises an error to keep the request from being sent.
    Inspector = Callable[[Any, str, "Request"], None]

#: The methods that only a Substrate node has. A program's own API may have similar ones, such as `state_update`.
SUBSTRATE_METHOD = r"""(?x)
    author_(submit|submitAndWatch|unwatch|remove|pending)Extrinsics?
  | (chain|state)_(get|subscribe|unsubscribe)RuntimeVersion
  | chain_get(Block|BlockHash|Head|Header|Finali[sz]edHead)
  | chain_(un)?subscribe(All|New|Finali[sz]ed)Heads?
  | state_(call|queryStorage|getKeys(Paged)?|getStorage(Hash|Size)?)(At)?
  | state_(getMetadata|getPairs|getReadProof|(un)?subscribeStorage)
  | payment_query(Info|FeeDetails) | system_dryRun(At)?
  | (archive|chainHead|transaction|transactionWatch)_(v1|unstable)_\w+
"""


class Request(NamedTuple):
    """A request for a Substrate node. `params` is its parameters as text in lower case, with bytes in hex."""

    method: str
    params: str


def substrate_requests(message: object) -> list[Request]:
    """The requests for a Substrate node in a message, which may be a batch."""
    text = bytes(message).decode("latin-1") if isinstance(message, (bytes, bytearray, memoryview)) else message
    if not isinstance(text, str) or '"jsonrpc"' not in text:
        return []

    import json
    import re

    try:
        parsed = json.loads(text)
    except (ValueError, RecursionError):
        return []

    calls = (one for one in (parsed if isinstance(parsed, list) else [parsed]) if isinstance(one, dict))
    return [
        Request(call["method"], str(call.get("params")).lower())
        for call in calls
        if re.fullmatch(SUBSTRATE_METHOD, str(call.get("method")))
    ]


def is_open(connection: Any) -> bool:
    # A connection of `websockets` has a protocol state. One of `websocket-client` has only `connected`.
    state = getattr(getattr(connection, "protocol", None), "state", None)
    return bool(connection.connected if state is None else state.name == "OPEN")


def watching(inspect: Inspector, url_of: Callable[[Any], str], real: Function) -> Function:
    def send(connection: Any, *values: Any, **named: Any) -> Any:
        message = values[0] if values else named.get("message", named.get("payload"))
        for request in substrate_requests(message):
            inspect(connection, url_of(connection), request)
        return real(connection, *values, **named)

    return send


def url_in_protocol(connection: Any) -> str:
    # The attribute's name depends on the release of `websockets`.
    uri = getattr(connection.protocol, "uri", None) or connection.protocol.wsuri
    host = f"[{uri.host}]" if ":" in uri.host else uri.host
    return f"{'wss' if uri.secure else 'ws'}://{host}:{uri.port}{uri.path}"


def keeping_url(real: Function) -> Function:
    def connect(connection: Any, url: str, **options: Any) -> Any:
        connection.taonet_url = url
        return real(connection, url, **options)

    return connect


def kept_url(connection: Any) -> str:
    return getattr(connection, "taonet_url", "")


def patches(inspect: Inspector) -> Patches:
    of_websockets = [methods("ClientConnection", "send", partial(watching, inspect, url_in_protocol))]
    return {
        "websockets.sync.client": of_websockets,
        "websockets.asyncio.client": of_websockets,
        "websocket._core": [
            methods("WebSocket", "connect", keeping_url),
            methods("WebSocket", "send", partial(watching, inspect, kept_url)),
        ],
    }
