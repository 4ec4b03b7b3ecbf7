"""Makes SDK 11's timelocks of a given duration last an exact number of blocks in a test.

`bt.timelock.encrypt(data, reveal_in)` takes its round from the computer's clock. A chain that makes blocks on request
is ahead of that clock or behind it, so a commitment with that round could open in any block, even in the next one.

The result's `reveal_round`, which goes to the chain, therefore becomes a block height. The round inside the ciphertext
stays as it is, so decryption without the chain still follows the computer's clock.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any

from taonet_chains import CHAINS
from taonet_patches import methods

if TYPE_CHECKING:
    from taonet_patches import Patches

#: The block time in milliseconds of each network that makes blocks on request, by its endpoint.
_SLOTS_MS: dict[str | None, int] = {}


def current_slot_ms() -> int | None:
    """The block time of the network that was used last, or else of the newest one."""
    return _SLOTS_MS.get(CHAINS.current_network()) if CHAINS.is_active() else None


def patch_encrypt(timelock: Any) -> None:
    real = timelock.encrypt

    def encrypt(data: Any, reveal_in: Any = None, **options: Any) -> Any:
        sealed = real(data, reveal_in, **options)
        slot_ms = current_slot_ms()
        if reveal_in is None or slot_ms is None:
            return sealed

        duration_ms = round(1000 * timelock.parse_duration(reveal_in))
        block = CHAINS.height() + math.ceil(duration_ms / slot_ms)
        return timelock.Timelocked(sealed.ciphertext, block)

    timelock.encrypt = encrypt


def with_round_of_ciphertext(real: Any) -> Any:
    """Wraps a property of `Timelocked` that would take a block height for a round of drand."""
    return lambda sealed: real(sealed.parse(sealed.ciphertext) if current_slot_ms() else sealed)


def install(url: str | None, slot_ms: str | None) -> None:
    """Notes a network's block time. Without `slot_ms`, the network's timelocks follow the clock."""
    if slot_ms:
        _SLOTS_MS[url] = int(slot_ms)
    else:
        _SLOTS_MS.pop(url, None)


PATCHES: Patches = {
    "bittensor.timelock": [patch_encrypt, methods("Timelocked", "reveal_at revealed", with_round_of_ciphertext)],
}
