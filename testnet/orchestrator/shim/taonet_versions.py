"""Notes that a neuron's program has loaded an SDK that cannot work on mainnet (see `waits/outdated_sdk.rs`)."""

from __future__ import annotations

import os
from contextlib import suppress
from types import ModuleType

from taonet_patches import apply_patches

#: The oldest release of each package that can encode a netuid for mainnet's runtime.
OLDEST = {"bittensor": (10, 3), "async-substrate-interface": (2, 0)}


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


def install(folder: str) -> None:
    """`folder` is the neuron's."""

    def check(_: ModuleType) -> None:
        if package := outdated_package():
            # The neuron's folder may have been removed.
            with suppress(OSError), open(os.path.join(folder, "outdated-sdk"), "w", encoding="utf-8") as file:
                file.write(package)

    # SDK 11 loads neither module.
    apply_patches({"bittensor.core.subtensor": [check], "async_substrate_interface.sync_substrate": [check]})
