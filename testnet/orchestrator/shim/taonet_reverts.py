"""Makes the SDK forget its nonces and block hashes after a revert, which no real chain does to a final block.

Every revert and recovery writes a new number into the network's file `last-branch`. Each method that answers from a
cache first compares that file with what its object has seen. A request would count against injected limits.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from taonet_patches import methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

#: The folders of the shim for the networks of this process.
SHIMS = [os.path.dirname(os.path.abspath(__file__))]


def networks() -> Iterator[str]:
    """A shim is in the folder of its network. That of `taonet shim` is beside all networks."""
    for folder in map(os.path.dirname, SHIMS):
        if os.path.exists(os.path.join(folder, "network.json")):
            yield folder
        else:
            with suppress(OSError):
                yield from (os.path.join(folder, name) for name in os.listdir(folder))


def branches() -> set[tuple[str, bytes]]:
    found = set()
    for folder in networks():
        # A network without a revert has no such file.
        with suppress(OSError), open(os.path.join(folder, "last-branch"), "rb") as file:
            found.add((folder, file.read(20)))
    return found


def clearing(*caches: str) -> Callable[[Function], Function]:
    """Wraps a method, so that it first calls these dotted attributes of its object if a network was reverted."""

    def refresh(client: Any) -> None:
        from operator import attrgetter

        now = branches()
        if not now <= vars(client).get("_taonet_branches", set()):
            client._taonet_branches = now
            for name in caches:
                # Older releases have fewer caches.
                with suppress(AttributeError):
                    attrgetter(name)(client)()

    def wrap(real: Function) -> Function:
        def method(client: Any, *values: Any, **named: Any) -> Any:
            refresh(client)
            return real(client, *values, **named)

        return method

    return wrap


OF_SUBTENSOR = clearing("_get_block_hash.cache_clear")
OF_INTERFACE = clearing(
    "_nonces.clear",
    "_get_block_hash.cache_clear",
    "_cached_get_block_hash._cache.cache.clear",
    "runtime_cache.blocks.cache.clear",
    "runtime_cache.blocks_reverse.cache.clear",
)

PATCHES: Patches = {
    # SDK 9 and 10.
    "async_substrate_interface.sync_substrate": [methods("SubstrateInterface", "get_block_hash", OF_INTERFACE)],
    "async_substrate_interface.async_substrate": [
        methods("AsyncSubstrateInterface", "get_block_hash get_account_next_index", OF_INTERFACE),
    ],
    "bittensor.core.subtensor": [methods("Subtensor", "get_block_hash", OF_SUBTENSOR)],
    "bittensor.core.async_subtensor": [methods("AsyncSubtensor", "get_block_hash", OF_SUBTENSOR)],
    # SDK 11.
    "bittensor._transport.extrinsics": [methods("NonceCache", "next_for reserve pin", clearing("_nonces.clear"))],
    "bittensor._transport.interface": [
        methods("SubstrateConnection", "get_block_hash", clearing("_block_hash_by_number._data.clear")),
    ],
}
