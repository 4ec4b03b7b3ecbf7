"""The precompiles and `btcli evm`, with the ABI files and the tools of SDK 11."""

import json
import re
from collections.abc import Callable
from fnmatch import fnmatchcase
from functools import partial

import eth_abi
import pytest
import test_localnet
from bittensor.evm.precompiles import PRECOMPILES
from bittensor.evm.rpc import EvmRpc, EvmRpcError
from conftest import BOOK, Network
from eth_account import Account
from eth_utils import function_abi_to_4byte_selector, get_abi_input_types, get_abi_output_types, to_checksum_address


def plain(kind):
    """A valid argument. Every number is 0, so a netuid is that of root."""
    if kind.endswith("]"):
        return []
    return {"bool": False, "string": "", "bytes": b"", "address": bytes(20)}.get(kind, b"" if "bytes" in kind else 0)


def left_out():
    """The patterns of the table "Left out" in the book, each with its address. Every row must give a reason."""
    section = (BOOK / "precompiles.md").read_text().split("## Left out")[1].split("\n## ")[0]
    rows = re.findall(r"^\| (`0x.*?) \| (.*?) \| (.+) \|$", section, re.MULTILINE)
    quoted = re.compile(r"`(.*?)`").findall
    return {(int(address, 16), name) for row in rows for address in quoted(row[0]) for name in quoted(row[1])}


def test_every_function_of_the_sdk_is_served_or_left_out_with_a_reason(start):
    node = EvmRpc(start("--bare", "--nodes", "1", "--blocks", "manual").url.replace("ws", "http"))
    patterns, used, silent, served = left_out(), set(), [], 0
    for precompile in PRECOMPILES.values():
        for function in precompile.functions():
            inputs, outputs = get_abi_input_types(function), get_abi_output_types(function)
            values = [plain(kind) for kind in inputs]
            if precompile.index == 0x802:
                values[0] = 1
            data = function_abi_to_4byte_selector(function) + eth_abi.encode(inputs, values)
            try:
                answer = bytes.fromhex(node.eth_call({"to": precompile.address, "data": "0x" + data.hex()})[2:])
                assert eth_abi.encode(outputs, eth_abi.decode(outputs, answer)) == answer, function["name"]
            except EvmRpcError as error:
                assert "execution reverted" in str(error), f"{function['name']}: {error}"
                if "PrecompileNotModelled" in str(error):
                    name = function["name"]
                    matching = {one for one in patterns if one[0] == precompile.index and fnmatchcase(name, one[1])}
                    used |= matching
                    silent += [] if matching else [f"{precompile.index:#x} {name}"]
                    continue
            served += 1
    assert not silent, "neither served nor listed in precompiles.md"
    assert used == patterns, "listed in precompiles.md, but served or unknown to the SDK"
    assert f"{served} functions" in (BOOK / "precompiles.md").read_text()


@pytest.fixture
def btcli(localnet, tmp_path):
    def run(command):
        place = ["--network", localnet.url, "--wallet", "alice", "--wallet-path", str(tmp_path)]
        return localnet.run("btcli", *command.split(), *place)

    seed = localnet.record["accounts"][0]["seed"]
    run(f"wallet regen-coldkey --seed 0x{seed} --no-password")
    return run


def test_btcli_finds_the_evm_and_sets_it_up(btcli):
    assert json.loads(btcli("evm doctor --json"))["chain id"] == 42
    btcli("evm setup-localnet --yes")
    assert json.loads(btcli("evm doctor --json"))["chain id"] == 945


def test_btcli_claims_a_deposit_from_an_ethereum_wallet(btcli: Callable[[str], str], localnet: Network) -> None:
    ask = partial(test_localnet.ask, localnet.url.rpartition(":")[2])
    own = json.loads(btcli("evm deposit-address --json"))
    address = to_checksum_address(own["evm_deposit_address"])

    def balances() -> tuple[int, int]:
        coldkey = localnet.taonet(f"wallet balance {own['coldkey']}")
        return coldkey["balance"], int(ask("eth_getBalance", address, "latest"), 16) // 10**9

    payer = Account.create()
    localnet.taonet(f"dev fund {payer.address} 10")
    fields = {"to": address, "value": 3 * 10**18, "gas": 21_000, "nonce": 0}
    signed = payer.sign_transaction(fields | {"gasPrice": ask("eth_gasPrice"), "chainId": ask("eth_chainId")})
    ask("eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
    localnet.taonet("dev mine 1")
    before, deposit = balances()
    assert deposit == 3 * 10**9

    btcli("evm claim-deposit --amount-tao 0.5 --yes")
    assert balances()[1] == 25 * 10**8
    localnet.taonet("tx evm-withdraw --amount 0.5 -k sdk://Alice")
    with pytest.raises(AssertionError, match="FundsUnavailable"):
        btcli("evm claim-deposit --amount-tao 2.1 --yes")
    btcli("evm claim-deposit --all --yes")

    after, left = balances()
    assert left == 0
    # The four calls pay fees.
    assert deposit - 10**6 < after - before < deposit


def test_a_log_and_its_receipt_outlive_the_empty_blocks(start):
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    ask = partial(test_localnet.ask, network.url.rpartition(":")[2])

    # The constructor only emits a log.
    fields = {"data": "0x60006000a0", "gas": 100_000, "gasPrice": ask("eth_gasPrice"), "chainId": ask("eth_chainId")}
    key = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"
    signed = Account.sign_transaction(fields | {"nonce": 0}, key)
    sent = ask("eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
    network.taonet("dev mine 1")
    receipt = ask("eth_getTransactionReceipt", sent)

    network.taonet("dev mine 13000")
    assert ask("eth_getTransactionReceipt", sent) == receipt
    for blocks in {"fromBlock": "0x0"}, {"blockHash": receipt["blockHash"]}:
        assert ask("eth_getLogs", blocks) == receipt["logs"] != []
