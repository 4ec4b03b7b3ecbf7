"""Makes the SDK's `local` mean the network of a test, whose port is not the one that the SDK expects."""

from __future__ import annotations

import os
from types import ModuleType
from typing import TYPE_CHECKING, Any

from taonet_chains import announced
from taonet_patches import imported

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

# The endpoints of the test's running networks.
_endpoints: list[str] = []


def install(endpoints: list[str]) -> None:
    """They replace the last ones."""
    _endpoints[:] = endpoints


def endpoint_of(network: object) -> str | None:
    """The endpoint of the test's network if `network` means it, and `None` if the SDK should decide."""
    endpoints = list(_endpoints)
    if network != "local" or not endpoints:
        return None

    if len(endpoints) > 1:
        raise announced(
            f'"local" is ambiguous, because this test runs {len(endpoints)} networks. '
            "Name one of them, as in bt.Subtensor(net.sdk_url)."
        )
    return endpoints[0]


def with_name_and_endpoint(real: Function) -> Function:
    def resolve(network: Any) -> Any:
        endpoint = endpoint_of(network)
        return (network, endpoint) if endpoint else real(network)

    return resolve


def with_evm_endpoint(real: Function) -> Function:
    return lambda network: real(endpoint_of(network) or network)


def patch_btcli(module: ModuleType) -> None:
    """btcli 9 looks a network up in a table. Unlike the SDK, it reads no variable for `local`."""

    class Endpoints(dict):  # type: ignore[type-arg]
        def __getitem__(self, network: str) -> Any:
            of_program = os.environ.get("TAONET_SDK_URL") if network == "local" else None
            return endpoint_of(network) or of_program or super().__getitem__(network)

    if table := getattr(getattr(module, "Constants", None), "network_map", None):
        module.Constants.network_map = Endpoints(table)


OF_SDK_10 = [imported("determine_chain_endpoint_and_network", with_name_and_endpoint)]
OF_SDK_11 = [imported("resolve_endpoint", with_name_and_endpoint)]

PATCHES: Patches = {
    # SDK 9 and 10.
    "bittensor.core.types": OF_SDK_10,
    "bittensor.core.metagraph": OF_SDK_10,
    "bittensor_cli.src": [patch_btcli],
    # SDK 11.
    "bittensor.client": OF_SDK_11,
    "bittensor._subtensor": OF_SDK_11,
    "bittensor.cli.commands.misc": OF_SDK_11,
    "bittensor.cli.commands.wallet": OF_SDK_11,
    "bittensor.cli.wallet_addresses": OF_SDK_11,
    "bittensor.evm": [imported("evm_network", with_evm_endpoint)],
    "bittensor.evm.networks": [imported("evm_network", with_evm_endpoint)],
}
