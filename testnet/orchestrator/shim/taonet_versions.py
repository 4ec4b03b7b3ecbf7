"""Stops an SDK that is too old for mainnet when it connects to a network with mainnet's storage, and says what to do.

Otherwise it would fail later, at a balance or a stake, with an error that does not name the cause.
"""

from __future__ import annotations

import sys
from contextlib import suppress
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from taonet_chains import ShimError
from taonet_patches import methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

#: The oldest release of each package that can encode a netuid for mainnet's runtime.
OLDEST = {"bittensor": (10, 3), "async-substrate-interface": (2, 0)}


@lru_cache(maxsize=1)
def outdated_package() -> str | None:
    """The name and version of the first installed package that is too old."""
    import re
    from importlib import metadata

    for package, oldest in OLDEST.items():
        with suppress(metadata.PackageNotFoundError):
            version = metadata.version(package)
            numbers = re.match(r"(\d+)\.(\d+)", version or "")
            if numbers and (int(numbers[1]), int(numbers[2])) < oldest:
                return f"{package} {version}"
    return None


def check(runtime: Any) -> None:
    """`runtime` has the metadata that the client has just loaded."""
    # A program that uses the client without the SDK may well cope with mainnet's types.
    if "bittensor" not in sys.modules or not (package := outdated_package()) or runtime is None:
        return

    pallet = runtime.metadata.get_metadata_pallet
    if pallet("Taonet") and not pallet("SubtensorModule").get_storage_function("Alpha"):
        raise ShimError(
            f"{package} is too old for mainnet, and for this network, which has mainnet's runtime. Upgrade to "
            "bittensor 10.3.0 or later, with async-substrate-interface 2. Or start a new network with "
            "`runtime = 425` in its file, or with `--runtime 425`."
        )


def checked(real: Function) -> Function:
    def init_runtime(*values: Any, **named: Any) -> Any:
        check(runtime := real(*values, **named))
        return runtime

    return init_runtime


def checked_async(real: Function) -> Function:
    async def init_runtime(*values: Any, **named: Any) -> Any:
        check(runtime := await real(*values, **named))
        return runtime

    return init_runtime


# SDK 11 loads neither module.
PATCHES: Patches = {
    "async_substrate_interface.sync_substrate": [methods("SubstrateInterface", "init_runtime", checked)],
    "async_substrate_interface.async_substrate": [methods("AsyncSubstrateInterface", "init_runtime", checked_async)],
}
