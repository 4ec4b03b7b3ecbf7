"""Every name that the shim patches or clears exists in the newest SDK. The shim itself skips a missing one silently."""

import asyncio
import subprocess
import sys
from functools import partial
from importlib import import_module
from importlib.metadata import version
from operator import attrgetter
from pathlib import Path

from conftest import SHIM

IS_11 = int(version("bittensor").split(".")[0]) >= 11

# The beginnings of the names of modules that only one of the two SDKs has, and of those of other clients.
OF_SDK_10 = ("async_substrate_interface", "bittensor.core", "bittensor.utils", "bittensor_drand", "bittensor_wallet")
OF_SDK_11 = ("bittensor.", "bittensor_core")
OF_OTHERS = ("bittensor_cli", "substrateinterface", "taonet", "turbobt", "uvloop", "websocket.")

# The names that the shim has for older releases, or for another class that it patches in the same way.
ABSENT_FROM_10 = {
    "AsyncSubstrateInterface._get_block_hash.cache_clear",
    "SubstrateInterface._cached_get_block_hash._cache.cache.clear",
    "SubstrateInterface._nonces.clear",
    "bittensor.core.subtensor.Subtensor.wait_for_epoch",
    "bittensor.core.subtensor.Subtensor.wait_for_timestamp",
    "bittensor_drand._get_encrypted_commit",
}
ABSENT_FROM_11 = {"bittensor_core.get_encrypted_commit"}


def is_expected(module):
    if module.startswith(OF_SDK_10):
        return not IS_11
    return not module.startswith(OF_OTHERS) and (IS_11 or not module.startswith(OF_SDK_11))


def has(owner, name):
    try:
        attrgetter(name)(owner)
    except AttributeError:
        return False
    return True


def patched_names(folder):
    """Loads the shim with patches that only list their names, each with its module. Loads no other module."""
    patches, names = import_module("taonet_patches"), []

    def apply(table):
        names.extend((module, name) for module, own in table.items() for one in own for name in names_of(module, one))

    def names_of(module, patch):
        if isinstance(patch, list):
            return patch
        if isinstance(patch, partial):
            prefix = "_" if module == "bittensor_drand" else ""
            return [prefix + name for name in import_module("taonet_timelocks").NAMES]
        return {"bittensor.timelock": ["encrypt", "parse_duration", "Timelocked.parse"]}.get(module, [])

    patches.methods = lambda owner, methods, _: [f"{owner}.{name}" for name in methods.split()]
    patches.imported = lambda name, _: [name]
    patches.apply_patches = apply

    import_module("taonet_shim").patch_clients()
    import_module("taonet_failures").install(f"{folder}/failure.json")
    import_module("taonet_address").install("1:2")
    return [*names, ("bittensor._transport.extrinsics", "NonceCache.clear")]


async def missing_caches(url):
    """The shim clears these on connected clients."""
    bt, reverts = import_module("bittensor"), import_module("taonet_reverts")

    def missing(client, wrapper):
        return {f"{type(client).__name__}.{name}" for name in wrapper.args[0].split() if not has(client, name)}

    if IS_11:
        connection = import_module("bittensor._transport.interface").SubstrateConnection(url)
        return missing(connection, reverts.OF_CONNECTION)

    found = set()
    with bt.Subtensor(url) as blocking:
        async with bt.AsyncSubtensor(url) as concurrent:
            for client in blocking, concurrent:
                found |= missing(client, reverts.OF_SUBTENSOR) | missing(client.substrate, reverts.OF_INTERFACE)
    return found


def missing_names(url, folder):
    sys.path.insert(0, str(SHIM))
    names = [(module, name) for module, name in patched_names(folder) if is_expected(module)]
    assert len(names) > 40, names

    missing = {f"{module}.{name}" for module, name in names if not has(import_module(module), name)}
    return missing | asyncio.run(missing_caches(url))


def test_the_newest_sdk_has_every_name_that_the_shim_patches(start, tmp_path):
    network = start("--bare", "--nodes", "1", "--blocks", "instant", "--sdk-port", "0")
    # The shim's modules must be loaded anew, so this needs a process of its own.
    listed = subprocess.check_output([sys.executable, Path(__file__), network.url, tmp_path], text=True)
    assert set(listed.split()) == (ABSENT_FROM_11 if IS_11 else ABSENT_FROM_10)


if __name__ == "__main__":
    print(*sorted(missing_names(*sys.argv[1:])), sep="\n")
