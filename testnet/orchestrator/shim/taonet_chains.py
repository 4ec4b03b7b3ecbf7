"""Knows the networks for which the shim is active and the chains to which this process talks, and asks their height."""

from __future__ import annotations

import sys
import threading
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

from taonet_websockets import is_open

if TYPE_CHECKING:
    from taonet_patches import Function

#: How many seconds a node may take to say what it is, and how many bytes of its answer are read.
ANSWER_TIME, MAX_ANSWER = 20, 65_536

_IS_ASKING = ContextVar("taonet_is_asking", default=False)


class ShimError(RuntimeError):
    """The shim refuses to do something."""


def announced(message: str) -> ShimError:
    """An error that is also printed, because programs and clients often swallow exceptions."""
    print(message, file=sys.stderr)
    return ShimError(message)


class Chains:
    def __init__(self) -> None:
        # One entry for each `install` that is in effect: its endpoint, or `None` if that is unknown.
        self._networks: list[str | None] = []

        # The URL that got the latest request for a chain, and the URL of each WebSocket that has sent one.
        self._last: str | None = None
        self._connections: WeakKeyDictionary[Any, str] = WeakKeyDictionary()

        # Any thread may send or encrypt. The lock keeps `_connections` from changing while another thread iterates
        # over it. It is not held during a request to a node.
        self._lock = threading.RLock()

    def add_network(self, url: str | None) -> None:
        # The chain that was used last may belong to an earlier test.
        self._last = None
        self._networks.append(url)

    def remove_network(self, url: str | None) -> None:
        self._networks.remove(url)

    def is_active(self) -> bool:
        return bool(self._networks)

    def knows_an_endpoint(self) -> bool:
        """Whether taonet has started this program, or this test has started a network."""
        return any(self._networks)

    def newest_network(self) -> str | None:
        return self._networks[-1] if self._networks else None

    def current_network(self) -> str | None:
        """The endpoint of the network that was used last, or else of the newest one."""
        return self._last if self._last and self._last in self._networks else self.newest_network()

    def note_request(self, connection: Any, url: str, request: str) -> None:
        # Only the methods of a Substrate node mark the other end as a chain.
        if any(f'"{group}' in request for group in ("chain_", "state_", "author_", "chainHead_", "transaction")):
            with self._lock:
                self._last = self._connections[connection] = url

    def open_connections(self) -> dict[Any, str]:
        """The URL of each open WebSocket to a chain."""
        with self._lock:
            return {connection: url for connection, url in self._connections.items() if is_open(connection)}

    def height(self) -> int:
        """The height of the network. Raises `ShimError` if none runs, or if a connected chain is not taonet.

        Callers that drop the result want only this check. It blocks on HTTP requests, even inside an event loop.
        """
        connected = list(self.open_connections().values())

        # The chain that was used last comes first, unless its connection has closed and others are open. Every chain is
        # asked, because `height_of` raises for one that is not taonet.
        urls = [self._last] if self._last in connected or not connected else []
        heights = [height_of(url) for url in dict.fromkeys([*urls, *connected]) if url]
        running = [height for height in heights if height is not None]

        given = self.newest_network()
        height = running[0] if running else height_of(given) if given else None

        if height is None:
            raise ShimError(
                "taonet's shim found no running network for this timelock. "
                "Connect to one first, or start the program with `taonet run -- COMMAND`."
            )
        return height

    def port(self) -> str:
        """The port of the chain that was asked last."""
        url = self._last or self.newest_network() or ""
        return url.rpartition(":")[2].partition("/")[0] or "none"


CHAINS = Chains()


def while_active(replacement: Function, real: Function) -> Function:
    """A function that calls `replacement` while the shim is active, and `real` at other times."""

    def function(*values: Any, **named: Any) -> Any:
        return (replacement if CHAINS.is_active() else real)(*values, **named)

    return function


def refusal(url: str, reason: str) -> ShimError:
    # The rest of a URL may contain a key.
    host = url.split("://")[-1].split("/")[0].split("?")[0].split("@")[-1]
    return ShimError(
        f"taonet's shim refused this timelock: the program talks to the chain at {host}, which is not taonet "
        f"({reason}). The shim's key is not secret, so anybody could read the data there immediately. "
        "Use the local network and close the other connection, or run the program without the shim."
    )


def height_of(url: str) -> int | None:
    """The height of a taonet node, or `None` if nothing listens there. Raises `ShimError` for any other server."""
    import http.client
    import json
    from urllib.parse import urlsplit

    parts = urlsplit(url)
    connect = http.client.HTTPSConnection if parts.scheme in ("wss", "https") else http.client.HTTPConnection

    def ask(method: str) -> Any:
        connection = connect(parts.hostname or "", parts.port, timeout=ANSWER_TIME)
        try:
            request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": []})
            connection.request("POST", parts.path or "/", request, {"Content-Type": "application/json"})
            return json.loads(connection.getresponse().read(MAX_ANSWER))["result"]
        finally:
            connection.close()

    token = _IS_ASKING.set(True)
    try:
        if (name := ask("system_name")) != "taonet":
            raise refusal(url, f"its name is {name!r:.60}")
        return int(ask("chain_getHeader")["number"], 16)
    except ConnectionRefusedError:
        return None
    except (OSError, http.client.HTTPException, ValueError, LookupError, TypeError) as error:
        raise refusal(url, f"an HTTP request to identify it failed with {type(error).__name__}") from error
    finally:
        _IS_ASKING.reset(token)


def is_asking() -> bool:
    """Whether a connection that is opened now belongs to `height_of`, and not to the program."""
    return _IS_ASKING.get()
