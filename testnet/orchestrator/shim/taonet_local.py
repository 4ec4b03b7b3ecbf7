"""Makes the SDK's `local` mean the network of a test, whose port is not the one that the SDK expects."""

from __future__ import annotations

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


PATCHES: Patches = {
    # SDK 9 and 10.
    "bittensor.core.types": [imported("determine_chain_endpoint_and_network", with_name_and_endpoint)],
    # SDK 11.
    "bittensor.client": [imported("resolve_endpoint", with_name_and_endpoint)],
    "bittensor._subtensor": [imported("resolve_endpoint", with_name_and_endpoint)],
    "bittensor.evm": [imported("evm_network", with_evm_endpoint)],
    "bittensor.evm.networks": [imported("evm_network", with_evm_endpoint)],
}
