"""Every named read of SDK 11. They come from its own catalog, so the reads of a new release are tried too."""

import json

import bittensor as bt
import pytest
from bittensor.reads.base import REGISTRY
from eth_account import Account
from websockets.sync.client import connect

GAMMA_QUOTES = ["quote_mint_gamma", "quote_mint_gamma_with_stake"]


@pytest.fixture(scope="module")
def client(lively):
    with bt.Subtensor(lively.url) as client:
        yield client


@pytest.fixture(scope="module")
def read(client, lively):
    """Makes a read about the first validator of subnet 1."""
    hotkey, coldkey = lively.neurons[0]["hotkey"], lively.neurons[0]["coldkey"]
    values = dict(
        netuid=1, netuids=[0, 1], mechid=0, uid=0, block=1, lite=True, amount_tao=1, amount_alpha=1, lease_id=0,
        crowdloan_id=0, call_hash="0x" + "11" * 32, account_ss58=coldkey, coldkey_ss58=coldkey, coldkey_ss58s=[coldkey],
        hotkey_ss58=hotkey, hotkey_ss58s=[hotkey], delegate_ss58=coldkey, service_hotkey_ss58=hotkey, channel=0,
    )
    return lambda name: client.read(name, **{parameter: values[parameter] for parameter in REGISTRY[name].params})


@pytest.mark.parametrize("name", [name for name in REGISTRY if name not in GAMMA_QUOTES])
def test_the_read_answers(read, name, only_this_computer):
    read(name)


def test_reads_show_the_state_of_the_chain(read, lively):
    assert len(REGISTRY) > 100
    validator = lively.neurons[0]
    assert read("balance").rao == lively.taonet(f"wallet balance {validator['coldkey']}")["balance"] > 0
    assert read("stake").rao > 0 and read("hotkey_owner") == validator["coldkey"]
    assert read("metagraph")["hotkeys"] == [neuron["hotkey"] for neuron in lively.neurons]
    assert read("weights")[0] == {3: 0.25, 4: 0.75}
    assert read("subnet_hyperparameters")["tempo"] == 20 and "hello" in str(read("commitment"))


def test_a_root_staker_has_a_part_of_a_basket(read):
    assert len(read("root_baskets")) == 2 and len(read("root_basket_portfolio")) == 1
    assert read("root_basket_owed").rao > 0 and read("basket_position")


def test_features_that_are_not_modelled_look_unused(read):
    for name in ["leases", "crowdloans", "subnet_collateral"]:
        assert read(name) == [], name
    for name in ["lease", "crowdloan", "multisig", "associated_evm_key", "miner_collateral"]:
        assert read(name) is None, name
    assert read("proxies")["proxies"] == []
    policy = read("collateral_policy")
    assert (policy["lock_share"], policy["drain_ratio"]) == (0, 1)


@pytest.mark.parametrize("name", GAMMA_QUOTES)
def test_gamma_cannot_be_minted(read, name):
    with pytest.raises(bt.ChainError, match="Unavailable"):
        read(name)


def test_gamma_looks_unused(client, lively):
    hotkey, coldkey = lively.neurons[0]["hotkey"], lively.neurons[0]["coldkey"]
    assert client.query(("SubtensorModule", "GammaSpent"), [1, hotkey, hotkey]) == 0
    assert client.query(("SubtensorModule", "TaoUsdPrice")) is None
    assert client.runtime(("GammaRuntimeApi", "get_gamma_deposits_for_coldkey"), [coldkey]) == []
    assert client.runtime(("SubnetRegistrationRuntimeApi", "get_mech_weight_delegate"), [1, 0, hotkey]) is None


def test_storage_that_no_named_read_uses_shows_the_state(client, lively):
    def query(pallet, name, *keys):
        return client.query((pallet, name), list(keys))

    hotkey, coldkey = lively.neurons[0]["hotkey"], lively.neurons[0]["coldkey"]
    assert query("SubtensorModule", "LastHotkeyEmissionOnNetuid", hotkey, 1) == lively.neurons[0]["emission"] > 0
    assert query("SubtensorModule", "AlphaV2", hotkey, coldkey, 1)["mantissa"] > 0
    assert query("Commitments", "UsedSpaceOf", 1, hotkey) == {"last_epoch": 0, "used_space": 100}
    assert query("Commitments", "LastCommitment", 1, hotkey)
    assert query("System", "ParentHash") == query("System", "BlockHash", client.block - 1) != "0x" + "00" * 32
    assert query("EVMChainId", "ChainId") == 1337 and len(query("Aura", "Authorities")) == 1
    burned = query("AlphaAssets", "AlphaBurned", 1)
    lively.taonet(f"stake burn -k //Alice -H {hotkey} -u 1 --amount 2")
    assert query("AlphaAssets", "AlphaBurned", 1) - burned == pytest.approx(2 * 10**9, abs=100)
    lively.taonet("subnets create -k //Bob -H //Bob//hot")
    assert query("SubtensorModule", "LastRateLimitedBlock", "NetworkLastRegistered") == client.block


def test_an_ethereum_transaction_has_its_events(client, lively):
    key, to = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80", "0x" + "11" * 20
    fields = {"to": to, "value": 10**18, "gas": 10**6, "gasPrice": 10**11, "nonce": 0, "chainId": 1337}
    signed, before = Account.sign_transaction(fields, key), client.block
    request = {"jsonrpc": "2.0", "id": 1, "method": "eth_sendRawTransaction"}
    with connect(lively.url) as socket:
        socket.send(json.dumps(request | {"params": [signed.raw_transaction.to_0x_hex()]}))
        assert "result" in json.loads(socket.recv())
    lively.taonet(f"wait block {before + 1}")
    records = client.query(("System", "Events"))
    events = {one["event"]["event_id"]: one["event"]["attributes"] for one in records if one["extrinsic_idx"] == 1}
    assert events["Transfer"]["amount"] == events["Endowed"]["free_balance"] == 10**9
    executed = events["Executed"]
    assert (executed["to"], executed["transaction_hash"]) == (to, signed.hash.to_0x_hex())
    assert "Succeed" in executed["exit_reason"] and "ExtrinsicSuccess" in events
