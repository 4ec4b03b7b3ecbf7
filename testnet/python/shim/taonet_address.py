"""Leads a neuron's program to its own port at the node, even if its code or its command names the network's common one.

The node counts the neuron's requests there, and applies its faults. The shim's own questions go the other way, to the
common port, so that they are not counted and meet no fault.

On mainnet, SDK 11 repeats a read of a discarded state at an archive node. Here it gets the path `/archive`.

The port is swapped in `socket.connect`, so no client library needs a patch of its own for that.
"""

from __future__ import annotations

import threading
from typing import Any

import taonet_shim

THIS_COMPUTER = ("127.0.0.1", "localhost", "0.0.0.0")


def install(ports: str) -> None:
    """`ports` has the common port and the neuron's own, as in `9944:40123`. Call it before `taonet_shim.install`."""
    common, own = both = ports.split(":")
    thread, ask = threading.local(), taonet_shim.height_of

    def height_of(url: str) -> int | None:
        # Tell `led` that the connections which this thread opens now are the shim's own.
        thread.is_shim = True
        try:
            return ask(url)
        finally:
            thread.is_shim = False

    def led(address: Any) -> Any:
        wrong, right = (own, common) if getattr(thread, "is_shim", False) else (common, own)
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

    taonet_shim.height_of = height_of
    taonet_shim.PATCHES["bittensor.client"].append(taonet_shim.imported("default_archive_endpoints", with_archive))
    taonet_shim.PATCHES["socket"] = [patch]
