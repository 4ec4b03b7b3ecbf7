"""A client that stays connected keeps working after a revert, with SDK 9, 10 and 11."""

import asyncio
import subprocess
import sys
import time
from importlib import import_module
from importlib.metadata import version
from pathlib import Path

import bittensor as bt
import pytest
from conftest import PATH, PINNED

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
package = import_module("taonet")

IS_11 = int(version("bittensor").split(".")[0]) >= 11
MINERS = [{"name": name, "command": False} for name in ("ann", "ben")]


@pytest.fixture
def net():
    with package.Taonet() as taonet:
        yield taonet.up(PINNED | {"network": {"authorities": 1}, "subnet": [{"name": "any", "miners": MINERS}]})


def transfer(client, net, tao):
    wallet, to = net.wallet("ann"), net["ben"].coldkey
    if IS_11:
        return client.execute(bt.Transfer(dest_ss58=to, amount_tao=tao), wallet)
    return client.transfer(wallet, to, bt.Balance.from_tao(tao))


def test_an_async_client(net):
    async def main():
        async with (bt.Subtensor if IS_11 else bt.AsyncSubtensor)(net.sdk_url) as client:
            for tao in 1, 2:
                for _ in range(3):
                    await asyncio.wait_for(transfer(client, net, tao), 60)
                assert net.balance("ben") == before + 3 * tao
                net.revert("start")

    before = net.balance("ben")
    net.checkpoint("start")
    asyncio.run(main())


def test_a_blocking_client(net):
    before = net.balance("ben")
    net.checkpoint("start")

    with bt.Subtensor(net.sdk_url) as client:
        for tao in 1, 2, 3:
            for _ in range(3):
                transfer(client, net, tao)
            assert net.balance("ben") == before + 3 * tao
            if not IS_11:
                assert client.get_balance(net["ben"].coldkey, block=net.height).tao == before + 3 * tao
            net.run("dev", "revert", "start")


def test_a_revert_between_the_nonce_and_the_submission_stalls_no_validator(tmp_path):
    hold, held = tmp_path / "hold", tmp_path / "held"
    program = Path(__file__).with_name("neurons") / "held_validator.py"
    judge = {"name": "judge", "stake": "1000", "command": f"{sys.executable} {program} {tmp_path}", "sdk": True}
    params = {"commit_reveal_enabled": False, "weights_set_rate_limit": 0}
    subnet = {"name": "any", "params": params, "miners": MINERS, "validators": [judge]}

    with package.Taonet() as taonet:
        net = taonet.up(PINNED | {"network": {"authorities": 1}, "subnet": [subnet]})
        net.checkpoint("start")
        net.epochs(2)
        epoch = net.height
        net.until(lambda: net["judge"].last_update >= epoch)

        # After the next epoch, the validator reads its nonce and then waits.
        hold.touch()
        net.epochs(1)
        deadline = time.monotonic() + 120
        while not held.exists():
            assert time.monotonic() < deadline, "the validator has not read its nonce"
            time.sleep(0.05)

        net.revert("start")
        hold.unlink()
        net.epochs(2)
        assert net["ben"].incentive > net["ann"].incentive > 0


if IS_11:

    def test_concurrent_transfers_get_different_nonces_after_a_revert(net):
        wallet, to = net.wallet("ann"), net["ben"].coldkey

        async def main():
            # A new client notes the nonces before its first one as a gap.
            async with bt.Subtensor(net.sdk_url) as client:
                for _ in range(2):
                    before = net.balance("ben")
                    calls = [bt.Transfer(dest_ss58=to, amount_tao=tao) for tao in (1, 2, 3)]
                    await asyncio.gather(*(client.execute(call, wallet, wait_for_finalization=False) for call in calls))
                    assert net.balance("ben") == before + 6
                    net.revert("start")

        net.checkpoint("start")
        with bt.Subtensor(net.sdk_url) as client:
            for _ in range(5):
                transfer(client, net, 1)
        asyncio.run(asyncio.wait_for(main(), 120))

    def test_the_generated_validator(tmp_path):
        subprocess.run(["taonet", "init", "--python", "--sdk", tmp_path / "mine"], check=True)

        with package.Taonet(tmp_path / "mine") as taonet:
            net = taonet.up("subnet.toml", env={"PATH": PATH})
            net.checkpoint("start")
            net.epochs(2)
            net.revert("start")
            net.epochs(3)
            assert net["smart"].incentive > net["lazy"].incentive
