"""Refuses a connection to any chain that is neither on this computer nor on one of the network's own hosts.

Rules:
1. Each known client is checked by its URL, before it connects. That also covers fallbacks, archives and HTTP proxies.
   Downloads and other WebSockets never pass there.
2. Any other client cannot resolve the well-known hosts of Bittensor, and cannot send a request for a Substrate node
   through the WebSocket packages that the shim watches.
3. The error is no `OSError`, which some clients retry forever.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from taonet_chains import announced
from taonet_patches import imported, methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

#: How the names of Bittensor's public nodes end.
PUBLIC_HOSTS = ("finney.opentensor.ai", "chain.opentensor.ai", "sub.latent.to", "subvortex.info")

#: A request that only a Substrate node understands.
CHAIN_REQUEST = r'"method"\s*:\s*"(author|chain|chainHead|state)_'

# The hosts of the networks. It is empty while no code is under test, and every chain is then allowed.
_own_hosts: list[str] = []


def install(own_hosts: str) -> None:
    """`own_hosts` is a list with commas. It replaces the last one."""
    _own_hosts[:] = filter(None, own_hosts.lower().split(","))


def is_on() -> bool:
    return bool(_own_hosts) and os.environ.get("TAONET_OTHER_CHAINS") != "1"


def is_this_computer(host: str) -> bool:
    from ipaddress import ip_address

    try:
        address = ip_address(host)
    except ValueError:
        return host == "localhost"
    return address.is_loopback or address.is_unspecified


def check_host(host: str) -> None:
    if host not in _own_hosts and not is_this_computer(host):
        raise announced(
            f"taonet refused a connection to the chain at {host}, because code under test may reach only its own "
            'network. Name that network, as in bt.Subtensor("local"). '
            "To use another chain on purpose, set TAONET_OTHER_CHAINS=1."
        )


def check_url(url: object) -> None:
    if is_on() and isinstance(url, str):
        from urllib.parse import urlsplit

        # A client rejects a URL without a host by itself.
        if host := urlsplit(url).hostname:
            check_host(host)


def check_request(url: str, request: str) -> None:
    import re

    if is_on() and re.search(CHAIN_REQUEST, request):
        check_url(url)


def checking(url_of: Callable[..., object]) -> Callable[[Function], Function]:
    """Wraps a function, so that it first checks the URL that `url_of` finds in its arguments."""

    def wrap(real: Function) -> Function:
        def function(*values: Any, **named: Any) -> Any:
            check_url(url_of(*values, **named))
            return real(*values, **named)

        return function

    return wrap


def without_public_hosts(real: Function) -> Function:
    def getaddrinfo(host: Any, *values: Any, **named: Any) -> Any:
        name = host.decode("latin-1") if isinstance(host, bytes) else str(host)
        name = name.lower().rstrip(".")
        if is_on() and name.endswith(PUBLIC_HOSTS):
            check_host(name)
        return real(host, *values, **named)

    return getaddrinfo


# Where a function has its URL: in its first argument, in the first one after `self`, or in an attribute of `self`.
OF_FUNCTION = checking(lambda uri=None, *_, **__: uri)
OF_CONSTRUCTOR = checking(lambda client, url=None, *_, uri=None, **__: url or uri)
OF_CLIENT = checking(lambda client, *_, **__: getattr(client, "url", None) or getattr(client, "ws_url", None))

PATCHES: Patches = {
    # SDK 9 and 10, and btcli 9. The async client enters its `Websocket` for each request.
    "async_substrate_interface.sync_substrate": [imported("connect", OF_FUNCTION)],
    "async_substrate_interface.async_substrate": [methods("Websocket", "connect __aenter__", OF_CLIENT)],
    # SDK 11. A session takes an error of `ws_connect` for an outage, which suits only its fallbacks.
    "bittensor._transport.rpc": [
        methods("RpcSession", "connect request request_batch", OF_CLIENT),
        imported("ws_connect", OF_FUNCTION),
    ],
    "bittensor.evm.rpc": [methods("EvmRpc", "call", OF_CLIENT)],
    "turbobt.substrate.transports.websocket": [methods("WebSocketTransport", "__init__", OF_CONSTRUCTOR)],
    "turbobt.substrate.transports.http": [methods("HTTPTransport", "__init__", OF_CONSTRUCTOR)],
    "substrateinterface.base": [methods("SubstrateInterface", "__init__", OF_CONSTRUCTOR)],
    "socket": [imported("getaddrinfo", without_public_hosts)],
}
