"""Leads a neuron's program to its own port at the node, even if its code or its command names the network's common one.

The node counts the neuron's requests there, and applies its faults. The shim's own questions go the other way, to the
common port, so that they are not counted and meet no fault.

On mainnet, SDK 11 repeats a read of a discarded state at an archive node. Here it gets the path `/archive`.

The port is swapped in `socket.connect`, so no client library needs a patch of its own for that.
"""

from __future__ import annotations

from typing import Any

from taonet_chains import is_asking
from taonet_patches import apply_patches, imported

THIS_COMPUTER = ("127.0.0.1", "localhost", "0.0.0.0")


def install(ports: str) -> None:
    """`ports` has the common port and the neuron's own, as in `9944:40123`."""
    common, own = both = ports.split(":")

    def led(address: Any) -> Any:
        wrong, right = (own, common) if is_asking() else (common, own)
        is_here = isinstance(address, tuple) and len(address) == 2 and address[0] in THIS_COMPUTER
        return (address[0], int(right)) if is_here and str(address[1]) == wrong else address

    def patch(module: Any) -> None:
        real = module.socket.connect

        def connect(connection: Any, address: Any) -> Any:
            return real(connection, led(address))

        module.socket.connect = connect

    def with_archive(real: Any) -> Any:
        def archives(network: str) -> Any:
            here = ["local", *(f"ws://{host}:{port}" for host in THIS_COMPUTER for port in both)]
            return [f"ws://127.0.0.1:{own}/archive"] if network in here else real(network)

        return archives

    apply_patches({"socket": [patch], "bittensor.client": [imported("default_archive_endpoints", with_archive)]})
