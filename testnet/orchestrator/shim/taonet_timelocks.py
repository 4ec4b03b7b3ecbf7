"""Makes the timelocks of the official SDK and turbobt open on taonet.

These clients encrypt for a future round of the drand beacon. The shim makes them encrypt for round 1, whose key is
public, and name a block height as the round. Their own library still encrypts, and still predicts the block.

Anybody can read such bytes. So the shim encrypts only if every connected chain says that it is taonet, and shows each
ciphertext to the `LeakGuard`.

Before it encrypts, it gives the library the program's own call, and drops the result. So bad arguments fail as they do
without the shim, and any later error of the library is the shim's own fault.
"""

from __future__ import annotations

import time
from functools import partial
from importlib import import_module
from types import ModuleType
from typing import TYPE_CHECKING, Any, ClassVar

from taonet_chains import CHAINS, ShimError, while_active
from taonet_faults import own_fault
from taonet_leak_guard import LeakGuard
from taonet_pacing import note_height

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

#: The library of SDK 11.
CORE = "bittensor_core"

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


def with_length(items: bytes, count: int) -> bytes:
    """A list in SCALE. The two lowest bits of its length say whether that takes 1, 2 or 4 bytes."""
    size, mode = (1, 0) if count < 1 << 6 else (2, 1) if count < 1 << 14 else (4, 2)
    return (count << 2 | mode).to_bytes(size, "little") + items


def weights_payload(arguments: dict[str, Any]) -> bytes:
    """What the library encrypts for weights: subtensor's `WeightsTlockPayload`, in SCALE."""

    def numbers(name: str, size: int) -> bytes:
        return with_length(b"".join(int(one).to_bytes(size, "little") for one in arguments[name]), len(arguments[name]))

    version_key = int(arguments["version_key"]).to_bytes(8, "little")
    return numbers("hotkey", 1) + numbers("uids", 2) + numbers("weights", 2) + version_key


def without_envelope(sealed: bytes) -> bytes:
    """An envelope is the ciphertext as a list (see `with_length`), and then the round in 8 bytes."""
    return sealed[(1, 2, 4)[sealed[0] & 3] : -8]


def own_call(package: str, function: Function, *values: Any) -> Any:
    """Calls a library with arguments that the shim has chosen."""
    try:
        return function(*values)
    except (KeyboardInterrupt, SystemExit):
        raise
    # A panic of Rust is no `Exception`.
    except BaseException as error:
        raise own_fault(package, f"{function.__name__} raised {type(error).__name__}: {error}") from error


class Timelocks:
    """Replacements for the functions of `bittensor_drand` and `bittensor_core`.

    `patch_timelocks` finds a method by the name of the function that it replaces. Callers may pass keywords, so the
    parameters must keep their names too, even the unused ones. `real` has the originals that this release offers.
    """

    #: By the name of the package.
    loaded: ClassVar[dict[str, Timelocks]] = {}

    def __init__(self, package: str, real: dict[str, Function], guard: LeakGuard) -> None:
        self.package = package
        self.real = real
        self.guard = guard

    def weights(self, name: str, /, *values: Any, **named: Any) -> Any:
        """Returns the encrypted weights, and the block of their reveal in place of a drand round."""
        self.real[name](*values, **named)

        # This raises unless every connected chain is taonet.
        CHAINS.height()

        names = [*OF_WEIGHTS[name].split(), "block_time", "hotkey"]
        arguments = {**dict(zip(names, values)), **named}
        if len(values) + len(named) != len(names) or set(arguments) != set(names):
            raise own_fault(self.package, f"{name} has other parameters than the shim expects")

        # The library computes the round from the current time, plus `block_time` for each block until the reveal. Let
        # a block last 2**32 rounds. Today's round is less than that, so the upper bits count the blocks.
        arguments["block_time"] = PERIOD * 2.0**32
        _, far_round = own_call(self.package, self.real[name], *(arguments[one] for one in names))
        block = int(arguments["current_block"]) + (far_round >> 32)

        return without_envelope(self.envelope(weights_payload(arguments), block)), block

    def get_encrypted_commit(self, *values: Any, **named: Any) -> Any:
        return self.weights("get_encrypted_commit", *values, **named)

    def get_encrypted_commit_v2(self, *values: Any, **named: Any) -> Any:
        return self.weights("get_encrypted_commit_v2", *values, **named)

    def with_rounds(self) -> Timelocks:
        """A library that can encrypt for a given round. turbobt demands a release of `bittensor_drand` that cannot."""
        if "encrypt_at_round" in self.real:
            return self

        try:
            import_module(CORE)
        except ImportError as error:
            remedy = "Install bittensor-core beside it, or upgrade it to 1.2.0 or later."
            raise own_fault(self.package, "it has no encrypt_at_round", remedy) from error
        return self.loaded[CORE]

    def envelope(self, data: bytes, reveal_round: int) -> bytes:
        """Encrypts for round 1, and writes another round into the envelope."""
        library = self.with_rounds()
        sealed, used = own_call(library.package, library.real["encrypt_at_round"], data, 1)
        if used != 1:
            raise own_fault(library.package, f"encrypt_at_round used round {used} instead of round 1")

        return self.guard.remember(sealed[:-8] + reveal_round.to_bytes(8, "little"))

    def get_encrypted_commitment(
        self, data: str, blocks_until_reveal: int, block_time: float = 12.0
    ) -> tuple[bytes, int]:
        self.real["get_encrypted_commitment"](data, blocks_until_reveal, block_time)

        text = data.encode()
        block = CHAINS.height() + int(blocks_until_reveal)
        return without_envelope(self.envelope(with_length(text, len(text)), block)), block

    def encrypt(self, data: bytes, n_blocks: int, block_time: float = 12.0) -> tuple[bytes, int]:
        self.real["encrypt"](data, n_blocks, block_time)

        block = CHAINS.height() + int(n_blocks)
        return self.envelope(data, block), block

    def encrypt_at_round(self, data: bytes, reveal_round: int) -> tuple[bytes, int]:
        self.real["encrypt_at_round"](data, reveal_round)

        CHAINS.height()
        return self.envelope(data, int(reveal_round)), int(reveal_round)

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
            raise ShimError("taonet's shim cannot decrypt with this release of bittensor-drand. Install 1.2 or later.")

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


#: The functions that are replaced, as far as a library has them.
NAMES = [*OF_WEIGHTS, "get_encrypted_commitment", "encrypt", "encrypt_at_round", "encrypt_mlkem768"]
NAMES += ["get_latest_round", "get_signature_for_round", "decrypt", "decrypt_with_signature"]


def patch_timelocks(guard: LeakGuard, module: ModuleType, prefix: str = "") -> None:
    real = {name: getattr(module, prefix + name) for name in NAMES if hasattr(module, prefix + name)}

    timelocks = Timelocks.loaded[module.__name__] = Timelocks(module.__name__, real, guard)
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
        CORE: [partial(patch_timelocks, guard)],
    }
