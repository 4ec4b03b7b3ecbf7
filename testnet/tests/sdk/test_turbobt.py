"""turbobt, in its releases 0.3 and 1: it sends parameters by name, and has its own code for signing and waiting."""

import asyncio
import sys
from importlib import import_module
from importlib.metadata import version
from types import SimpleNamespace

import pytest
import turbobt
from turbobt.substrate.exceptions import UnknownBlock

IS_OLD = version("turbobt") < "1"
Keypair = import_module("bittensor_wallet" if IS_OLD else "bittensor.keyfiles").Keypair
ALICE, BOB = (Keypair.create_from_uri(name) for name in ("//Alice", "//Bob"))


def wallet(key):
    return SimpleNamespace(coldkey=key, hotkey=key)


def run(network, test):
    async def connected():
        async with turbobt.Bittensor(network.url, wallet=wallet(ALICE)) as client:
            await test(client)

    asyncio.run(connected())


def test_a_subnet_from_its_registration_to_its_weights(localnet):
    async def test(client):
        await client.subnets.register()
        empty = await client.head.get()
        subnet = await client.subnet(2).get()
        assert subnet.owner_coldkey == ALICE.ss58_address
        await subnet.neurons.register(BOB, wallet=wallet(BOB))
        await subnet.neurons.serve("192.0.2.7", 8091, certificate=b"\x01" + b"\xf7" * 32, wallet=wallet(BOB))
        _, miner = await subnet.list_neurons()
        assert (miner.hotkey, str(miner.axon_info.ip), miner.axon_info.port) == (BOB.ss58_address, "192.0.2.7", 8091)
        certificates = await subnet.neurons.get_certificates()
        assert certificates[BOB.ss58_address]["public_key"] == "f7" * 32
        async with client.block(empty.number):
            assert len(await subnet.list_neurons()) == 1

        sent = await subnet.commitments.set(b"my model", wallet=wallet(BOB))
        # Release 0.3 does not wait for this extrinsic.
        if IS_OLD:
            await sent.wait_for_finalization()
        stored = (await subnet.commitments.fetch())[BOB.ss58_address]
        assert (stored if IS_OLD else stored["data"]) == b"my model"

        localnet.taonet("dev set-param 2 commit_reveal_enabled 0")
        localnet.taonet("dev set-param 2 weights_set_rate_limit 0")
        await subnet.weights.set({1: 1.0})
        assert await subnet.weights.fetch() == {0: {1: 1.0}}

    run(localnet, test)


def test_the_shim_says_that_turbobt_reads_every_notice(localnet):
    localnet.run("taonet", "run", "--", "python", __file__, localnet.url)


def test_an_old_block_has_its_own_hash_and_then_loses_its_state(start):
    network = start("--bare", "--nodes", "1", "--blocks", "manual")

    async def test(client):
        network.taonet("dev mine 3")
        first = await client.block(1).get()
        assert first.hash != (await client.head.get()).hash
        assert (await client.subtensor.chain.getHeader(first.hash))["number"] == 1
        assert await client.subnet(1).list_neurons(first.hash)
        network.taonet("dev mine 1500")
        network.wait_until_pruned(1)
        with pytest.raises(UnknownBlock, match=f"State already discarded for {first.hash}"):
            await client.subnet(1).get_state(first.hash)

    run(network, test)


async def check_header(client):
    await client.head.get()
    [connection] = import_module("taonet_chains").CHAINS.open_connections()
    assert connection.request.headers["Taonet-Shim"] == "reads-every-notice"


if __name__ == "__main__":
    run(SimpleNamespace(url=sys.argv[1]), check_header)
