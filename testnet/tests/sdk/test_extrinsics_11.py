"""Extrinsics, blocks and errors beside the metadata of runtime 461, with SDK 11."""

import os
import subprocess
from pathlib import Path

import bittensor as bt
import bittensor_core as core
import pytest
from bittensor.evm.rpc import EvmRpc
from eth_account import Account
from runtime_metadata import recorded_metadata
from test_sdk_11 import ALICE, BOB

import compare

KEY_WORDS = """filter, rate limit, not enough, insufficient, too low, too high, too early, too many, not registered,
    not exist, not found, not match, already, disabled, expired, slippage, liquidity, duplicate"""


class HardwareWallet:
    """Signs as the SDK's driver for a Ledger does: with the digest of the metadata, and a proof of the call's types."""

    crypto_type, ss58_format = 1, 42
    public_key, ss58_address = ALICE.coldkey.public_key, ALICE.coldkey.ss58_address

    def __init__(self, symbol):
        self.symbol = symbol

    def metadata_digest(self, context):
        self.chain = context.metadata_bytes, context.spec_version, context.spec_name, 42, 9, self.symbol
        self.digest = bytes(core.metadata_digest(*self.chain))
        return self.digest

    def sign_unsigned_extrinsic(self, unsigned):
        parts = unsigned.call_data, unsigned.included_in_extrinsic, unsigned.included_in_signed_data
        assert core.generate_extrinsic_proof(*parts, *self.chain)
        return b"\x01" + bytes(ALICE.coldkey.sign(unsigned.payload))

    def sign(self, _):
        raise AssertionError("such a wallet signs nothing that it cannot show")


@pytest.fixture(scope="module")
def client(localnet):
    with bt.Subtensor(localnet.url) as client:
        yield client


def read(call):
    return f"{call['call_module']}.{call['call_function']}", {one["name"]: one["value"] for one in call["call_args"]}


def test_the_signed_extensions_are_those_of_the_public_network(localnet):
    assert compare.metadata_of(localnet.url).extensions == recorded_metadata().extensions


@pytest.fixture(params=["425", "495", "608"])
def client_of_each_runtime(request, start):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant", "--runtime", request.param)
    with bt.Subtensor(network.url) as client:
        yield client


def test_the_hash_of_the_metadata_is_checked(client_of_each_runtime):
    client = client_of_each_runtime
    wallet, transfer = HardwareWallet("TAO"), bt.calls.Balances.transfer_keep_alive(BOB.coldkey.ss58_address, 7)
    result = client.submit_call(transfer, wallet)
    row = f'({wallet.chain[1]}, "{wallet.digest.hex()}")'
    remedy = f"METADATA_HASHES in chain/src/extensions/substrate/extrinsic.rs needs {row}"
    assert result.success, f"{result.message}: {remedy}"
    assert "Enabled" in str(client.block_info().extrinsics[1]["mode"])
    assert client.submit_call(transfer, HardwareWallet("DOT")).error.name == "BadProof"


def test_errors_have_the_key_words_of_the_public_network(localnet):
    ours, public = compare.metadata_of(localnet.url).errors, recorded_metadata().errors
    # A name has one text here, which is that of the first pallet that can return it.
    others = ("Swap.Insufficient", "Contracts.")
    names = [name for name in public if ours.get(name) and not name.startswith(others)]
    words = [word.strip() for word in KEY_WORDS.split(",")]
    expected = [(name, word) for name in names for word in words if word in public[name].lower()]
    assert ("System.CallFiltered", "filter") in expected
    assert [(name, word) for name, word in expected if word not in ours[name].lower()] == []


def test_a_command_is_its_call_in_the_block(client, localnet):
    alice, bob = ALICE.coldkey.ss58_address, BOB.coldkey.ss58_address
    for command, name, arguments in [
        (f"tx transfer --to {bob} --amount 2", "Balances.transfer_allow_death", {"dest": bob, "value": 2 * 10**9}),
        ("tx set-param tx_rate_limit 5", "AdminUtils.sudo_set_tx_rate_limit", {"tx_rate_limit": 5}),
        (f"tx set-guardian {bob}", "Taonet.set_guardian", {"guardian": bob}),
    ]:
        localnet.taonet(f"{command} --key sdk://Alice")
        _, extrinsic = client.block_info().extrinsics
        assert (extrinsic["address"], *read(extrinsic["call"])) == (alice, name, arguments)


@pytest.mark.parametrize("kind", ["Legacy", "EIP2930", "EIP1559"])
def test_an_ethereum_transaction_is_in_its_block(client, localnet, kind):
    key, to, slot = Account.create(), "0x" + "12" * 20, "0x" + "34" * 32
    localnet.taonet(f"dev fund {key.address} 100")
    access = {"accessList": [{"address": to, "storageKeys": [slot]}]}
    fields = {
        "Legacy": {"gasPrice": 10**11},
        "EIP2930": {"gasPrice": 10**11} | access,
        "EIP1559": {"maxFeePerGas": 10**11, "maxPriorityFeePerGas": 3} | access,
    }[kind] | {"chainId": 42, "nonce": 0, "gas": 90_000, "to": to, "value": 2**65 + 1, "data": "0xff00"}
    signed, before = key.sign_transaction(fields), client.block_info().number
    EvmRpc(localnet.url.replace("ws", "http")).call("eth_sendRawTransaction", [signed.raw_transaction.to_0x_hex()])
    client.wait_for_block(before + 1)
    _, extrinsic = client.block_info(before + 1).extrinsics
    name, arguments = read(extrinsic["call"])
    shown = arguments["transaction"][kind]
    assert (name, extrinsic.get("address")) == ("Ethereum.transact", None)
    assert (shown["action"], shown["input"], shown["value"]) == ({"Call": to}, "0xff00", 2**65 + 1)
    assert (shown["gas_limit"], shown.get("gas_price", shown.get("max_fee_per_gas"))) == (90_000, 10**11)
    v, r, s = shown["signature"].values()
    assert (v, int(r, 16), int(s, 16)) == (signed.v, signed.r, signed.s)
    assert kind == "Legacy" or shown["access_list"] == [{"address": to, "storage_keys": [slot]}]


def test_the_blocks_of_a_stored_network_can_be_read_and_continued(start, tmp_path):
    stored, saved = Path(__file__).parents[1] / "releases/0.2.0/stored.tar.xz", tmp_path / "saved.taonet"
    subprocess.run(["tar", "--no-same-owner", "-xf", stored], cwd=tmp_path, check=True)
    subprocess.run(["taonet", "save", saved], env=os.environ | {"TAONET_HOME": str(tmp_path / "home")}, check=True)
    network = start("--state", str(saved), "--blocks", "instant")
    with bt.Subtensor(network.url) as client:
        blocks = [client.block_info(number) for number in range(1, client.block_info().number + 1)]
        names = {read(extrinsic["call"])[0] for block in blocks for extrinsic in block.extrinsics}
        assert {"Utility.force_batch", "Ethereum.transact", "SubtensorModule.set_weights", "Taonet.propose"} < names
        network.taonet(f"dev fund {BOB.coldkey.ss58_address} 1")
        client.submit_call(bt.calls.System.remark(remark="0x00"), BOB).raise_for_failure()
