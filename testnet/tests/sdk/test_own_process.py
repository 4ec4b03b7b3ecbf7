"""What the SDK needs in a test's own process: wallets, a way around a proxy, and predictable timelocks."""

from __future__ import annotations

import os
import socket
import sys
from collections.abc import Iterator
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from typing import Any
from urllib.request import proxy_bypass

import bittensor as bt
import pytest
from conftest import PINNED

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
package = import_module("taonet")

IS_11 = version("bittensor").startswith("11.")
NETWORK = PINNED | {
    "network": {"authorities": 1, "slot_ms": 12_000},
    "subnet": [{"name": "contest", "miners": [{"name": "ann", "command": False}]}],
}


@pytest.fixture
def net() -> Iterator[Any]:
    with package.Taonet() as taonet:
        yield taonet.up(NETWORK)


def publish(net: Any, name: str, field: dict[str, object]) -> None:
    """Sends a commitment with SDK 11."""
    call = bt.calls.Commitments.set_commitment(1, {"fields": [[field]]})
    with bt.Subtensor(net.sdk_url) as client:
        client.submit_call(call, net.wallet(name), signer="hotkey").raise_for_failure()


def test_a_wallet_signs_for_its_neuron(net: Any) -> None:
    net.add_miner("late", command="", sdk=True)
    for name in "ann", "late":
        wallet = net.wallet(name)
        assert (wallet.hotkey.ss58_address, wallet.coldkey.ss58_address) == (net[name].hotkey, net[name].coldkey)

        if IS_11:
            publish(net, name, {"Raw2": "0x" + b"hi".hex()})
        else:
            with bt.Subtensor(net.sdk_url) as client:
                client.set_commitment(wallet, 1, "hi")
        assert net[name].commitment.text == "hi"

    net.register("keyless")
    for name, error in ("keyless", "has no wallet"), ("nobody", "no neuron nobody"):
        with pytest.raises(package.TaonetError, match=error):
            net.wallet(name)


def test_the_sdk_bypasses_a_proxy_while_a_network_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.socket() as broken_proxy, package.Taonet() as taonet:
        broken_proxy.bind(("127.0.0.1", 0))
        monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{broken_proxy.getsockname()[1]}")
        monkeypatch.setenv("no_proxy", "inner.example")
        monkeypatch.delenv("NO_PROXY", raising=False)

        net = taonet.up(NETWORK)
        # The package `websockets` asks in this form.
        assert all(proxy_bypass(f"{host}:9944") for host in ("127.0.0.1", "::1", "0.0.0.0", "inner.example"))
        assert not proxy_bypass("outer.example")
        with bt.Subtensor(net.sdk_url) as client:
            assert client.block == net.height

    assert (os.environ["no_proxy"], os.environ.get("NO_PROXY")) == ("inner.example", None)


if IS_11:

    def commit_and_open(net: Any, sealed: Any) -> int:
        """Checks that a timelock opens in the block that its commitment shows, and returns that block."""
        publish(net, "ann", {"TimelockEncrypted": {"encrypted": sealed.encrypted, "reveal_round": sealed.reveal_round}})
        block: int = net["ann"].commitment.sealed_until
        assert block < net.height + 1000

        net.blocks(block - net.height, wait=False)
        assert net["ann"].commitment.revealed[-1] == (block, b"secret")
        return block

    def test_a_duration_is_an_exact_number_of_blocks_however_far_the_chain_is_ahead(net: Any) -> None:
        for duration, blocks in (240, 20), ("4m", 20), (25, 3):
            start = net.height
            assert commit_and_open(net, bt.timelock.encrypt("secret", duration)) == start + blocks

        with pytest.raises(bt.timelock.TimelockNotReady):
            bt.timelock.encrypt("secret", "1h").decrypt()

    def test_a_duration_counts_blocks_if_the_shim_was_loaded_before_the_network(net: Any) -> None:
        # `PYTHONPATH=$(taonet shim) pytest` installs the shim without an endpoint.
        shim = import_module("taonet_shim")
        with shim.installed(None), shim.installed(net.sdk_url):
            assert bt.timelock.encrypt("secret", 240).reveal_round == net.height + 20

    def test_a_duration_counts_blocks_in_a_program_too(net: Any, tmp_path: Path) -> None:
        result = tmp_path / "round"
        script = "import bittensor as bt; print(bt.timelock.encrypt('secret', 240).reveal_round)"
        net.blocks(100, wait=False)
        start = net.height
        net.add_miner("late", sdk=True, command=f'python3 -c "{script}" > {result}; taonet axon commit -u 1 --hex 0x01')
        assert start + 20 <= int(result.read_text()) <= net.height + 20

    def test_a_commitment_for_a_point_in_time_shows_its_block(net: Any) -> None:
        commit_and_open(net, bt.timelock.encrypt("secret", reveal_round=bt.timelock.current_round() + 400))
