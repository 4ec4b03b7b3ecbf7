"""Makes the timelocks of the official SDK and turbobt open on taonet.

These clients encrypt for a future round of the drand beacon. The shim makes them encrypt for round 1, whose key is
public, and name a block height as the round. Their own library still encrypts, and still predicts the block.

Anybody can read such bytes. So the shim encrypts only if every connected chain says that it is taonet, and shows each
ciphertext to the `LeakGuard`.
"""

from __future__ import annotations

import time
from functools import partial
from types import ModuleType
from typing import TYPE_CHECKING, Any

from taonet_chains import CHAINS, ShimError, while_active
from taonet_leak_guard import LeakGuard
from taonet_pacing import note_height

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

#: drand's signature of round 1, and when it appeared. A round follows every three seconds.
SIGNATURE = "b55e7cb2d5c613ee0b2e28d6750aabbb78c39dcc96bd9d38c2c2e12198df95571de8e8e402a0cc48871c7089a2b3af4b"
START, PERIOD = 1_692_803_367, 3

#: A round of at least `RECENT_ROUND` that is more than `LONGEST_WAIT` above the height is a real round of drand, and
#: stands for a time. Any other is a block height. This must agree with `chain/src/extensions/drand/mod.rs`.
RECENT_ROUND, LONGEST_WAIT = 30_000_000, 1_000_000

#: The leading parameters of the functions that encrypt weights, in order. `block_time` and `hotkey` follow them.
#: bittensor-drand 1 (SDK 9) has the first function, and bittensor-drand 2 (SDK 10) has the second.
OF_WEIGHTS = {
    "get_encrypted_commit": "uids weights version_key tempo current_block netuid subnet_reveal_period_epochs",
    "get_encrypted_commit_v2": "uids weights version_key last_epoch_block pending_epoch_at subnet_epoch_index tempo "
    "blocks_since_last_step current_block subnet_reveal_period_epochs",
}


def compact(number: int) -> bytes:
    """A length in SCALE's compact encoding: the two lowest bits say whether it takes 1, 2 or 4 bytes."""
    size, mode = (1, 0) if number < 1 << 6 else (2, 1) if number < 1 << 14 else (4, 2)
    return (number << 2 | mode).to_bytes(size, "little")


class Timelocks:
    """Replacements for the functions of `bittensor_drand` and `bittensor_core`.

    `patch_timelocks` finds a method by the name of the function that it replaces. Callers may pass keywords, so the
    parameters must keep their names too, even the unused ones. `real` has the originals that this release offers.
    """

    def __init__(self, real: dict[str, Function], guard: LeakGuard) -> None:
        self.real = real
        self.guard = guard

    def weights(self, name: str, /, *values: Any, **named: Any) -> Any:
        """Returns the encrypted weights, and the block of their reveal in place of a drand round.

        The library takes no round, but computes it from the current time plus the blocks until the reveal times
        `block_time`. So it is called twice with artificial block times: to learn the blocks, and to encrypt.
        """
        names = [*OF_WEIGHTS[name].split(), "block_time", "hotkey"]
        arguments = {**dict(zip(names, values)), **named}
        # Arguments that do not match go to the library unchanged.
        if set(arguments) != set(names):
            return self.real[name](*values, **named)

        # This raises unless every connected chain is taonet.
        CHAINS.height()

        def call(block_time: float) -> Any:
            return self.real[name](*(block_time if one == "block_time" else arguments[one] for one in names))

        # Each block now lasts 2**32 rounds. Today's round is less than that, so the upper bits count the blocks.
        blocks = call(PERIOD * 2.0**32)[1] >> 32

        # A time before the beacon's start gives round 1.
        sealed, used = call(-1e12)
        if used != 1:
            raise ShimError(f"taonet's shim does not support this release of {name}. Update taonet.")

        return self.guard.remember(sealed), arguments["current_block"] + blocks

    def get_encrypted_commit(self, *values: Any, **named: Any) -> Any:
        return self.weights("get_encrypted_commit", *values, **named)

    def get_encrypted_commit_v2(self, *values: Any, **named: Any) -> Any:
        return self.weights("get_encrypted_commit_v2", *values, **named)

    def envelope(self, data: bytes, reveal_round: int) -> tuple[bytes, int]:
        """Encrypts for round 1, and writes another round into the envelope.

        An envelope is the ciphertext's length in compact encoding, the ciphertext, and the round in 8 bytes.
        """
        if "encrypt_at_round" in self.real:
            sealed, used = self.real["encrypt_at_round"](data, 1)
        else:
            # Older releases only encrypt for a number of blocks from now. One block of this negative length ends in
            # the middle of round 1. The library reads the clock again, so a delay can miss that round: try again.
            tries = (self.real["encrypt"](data, 1, START + 1.5 * PERIOD - time.time()) for _ in range(5))
            sealed, used = next((one for one in tries if one[1] == 1), (b"", 0))

        if used != 1:
            raise ShimError("taonet's shim cannot use this release of bittensor-drand. Install 1.3 or later.")

        return self.guard.remember(sealed[:-8] + reveal_round.to_bytes(8, "little")), reveal_round

    def get_encrypted_commitment(
        self, data: str, blocks_until_reveal: int, block_time: float = 12.0
    ) -> tuple[bytes, int]:
        text = data.encode()
        sealed, reveal_round = self.encrypt(compact(len(text)) + text, blocks_until_reveal)

        # This function returns the bare ciphertext, so cut off the envelope's length (see `compact`) and its round.
        return sealed[(1, 2, 4)[sealed[0] & 3] : -8], reveal_round

    def encrypt(self, data: bytes, n_blocks: int, block_time: float = 12.0) -> tuple[bytes, int]:
        return self.envelope(data, CHAINS.height() + n_blocks)

    def encrypt_at_round(self, data: bytes, reveal_round: int) -> tuple[bytes, int]:
        CHAINS.height()
        return self.envelope(data, reveal_round)

    def get_latest_round(self) -> int:
        return note_height(CHAINS.height())

    def get_signature_for_round(self, reveal_round: int) -> str:
        # A round is due once the chain has that height or, for a real round of drand, once its time has come.
        height = CHAINS.height()
        is_time = reveal_round >= RECENT_ROUND and reveal_round - height > LONGEST_WAIT
        if time.time() < START + (reveal_round - 1) * PERIOD if is_time else height < reveal_round:
            raise ValueError(f"round {reveal_round} has not been reached; the current block is {height}")

        return SIGNATURE

    def decrypt(self, encrypted_data: bytes, no_errors: bool = True) -> bytes | None:
        if "decrypt_with_signature" not in self.real:
            raise ShimError("taonet's shim cannot decrypt with this release of bittensor-drand. Install 1.3 or later.")

        try:
            # The last 8 bytes of the envelope are its round.
            signature = self.get_signature_for_round(int.from_bytes(encrypted_data[-8:], "little"))
            return bytes(self.real["decrypt_with_signature"](encrypted_data, signature))
        except ValueError:
            if no_errors:
                return None
            raise

    def decrypt_with_signature(self, encrypted_data: bytes, signature_hex: str) -> Any:
        """Also takes the signature in `Drand.Pulses`, which on taonet is only a hash of the round."""
        from hashlib import sha384

        served = sha384(b"taonet round %d" % int.from_bytes(encrypted_data[-8:], "little")).hexdigest()
        return self.real["decrypt_with_signature"](
            encrypted_data, SIGNATURE if signature_hex == served else signature_hex
        )

    def encrypt_mlkem768(self, pk_bytes: bytes, plaintext: bytes, *values: Any, **named: Any) -> Any:
        """Encrypts for the MEV shield as usual, and remembers the result if one of our ciphertexts is inside.

        The shield hides an extrinsic only until the next block, so such a result must not reach another chain either.
        """
        shielded = self.real["encrypt_mlkem768"](pk_bytes, plaintext, *values, **named)
        return self.guard.remember(shielded) if self.guard.finds_ciphertext(bytes(plaintext)) else shielded


def patch_timelocks(guard: LeakGuard, module: ModuleType, prefix: str = "") -> None:
    names = [*OF_WEIGHTS, "get_encrypted_commitment", "encrypt", "encrypt_at_round", "encrypt_mlkem768"]
    names += ["get_latest_round", "get_signature_for_round", "decrypt", "decrypt_with_signature"]
    real = {name: getattr(module, prefix + name) for name in names if hasattr(module, prefix + name)}

    timelocks = Timelocks(real, guard)
    for name, function in real.items():
        setattr(module, prefix + name, while_active(getattr(timelocks, name, function), function))


def patch_drand(guard: LeakGuard, module: ModuleType) -> None:
    # Clients may already have imported this module's public functions by name, so replacing those would miss them.
    # They call the native functions, which the module keeps under names with an underscore, so replace these.
    patch_timelocks(guard, module, "_")


def patches(guard: LeakGuard) -> Patches:
    return {
        # SDK 9, SDK 10 and turbobt.
        "bittensor_drand": [partial(patch_drand, guard)],
        # SDK 11.
        "bittensor_core": [partial(patch_timelocks, guard)],
    }
