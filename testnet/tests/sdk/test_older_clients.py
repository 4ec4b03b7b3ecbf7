"""substrate-interface, and SDK 9.7 with async-substrate-interface 1.2, which keeps only the newest notice."""

import asyncio

import bittensor as bt
import pytest
from substrateinterface import Keypair, SubstrateInterface

PAYEE = Keypair.create_from_uri("//Alice//older").ss58_address
TRANSFER = ("Balances", "transfer_keep_alive", {"dest": PAYEE, "value": 10**9})


@pytest.mark.parametrize("scheme", ["ws", "http"])
def test_substrate_interface_estimates_the_fee_that_it_pays(localnet, scheme):
    # The library takes a balance for 128 bits. On the public network too, it must be told that it has 64.
    types = {"types": {"Balance": "u64"}}
    substrate = SubstrateInterface(localnet.url.replace("ws", scheme), type_registry=types)
    alice, call = Keypair.create_from_uri("//Alice"), substrate.compose_call(*TRANSFER)

    def free():
        return substrate.query("System", "Account", [alice.ss58_address]).value["data"]["free"]

    fee, before = substrate.get_payment_info(call, alice)["partialFee"], free()
    extrinsic = substrate.create_signed_extrinsic(call, alice, era={"period": 64})
    receipt = substrate.submit_extrinsic(extrinsic, wait_for_inclusion=scheme == "ws")
    localnet.taonet("dev mine 1")
    assert scheme == "http" or receipt.is_success
    assert fee > 0 and free() == before - 10**9 - fee


def test_sdk_9_7_sees_the_inclusion(localnet):
    async def test():
        async with bt.AsyncSubtensor(localnet.url) as subtensor:
            substrate, bob = subtensor.substrate, bt.Keypair.create_from_uri("//Bob")
            call = await substrate.compose_call(*TRANSFER)
            for nonce in range(3):
                signed = await substrate.create_signed_extrinsic(call, bob, nonce=nonce)
                receipt = await substrate.submit_extrinsic(signed, wait_for_inclusion=True)
                assert await receipt.is_success

    asyncio.run(test())
