"""Baskets, moves of stake and dissolutions, with SDK 11 and its btcli."""

import json
from types import SimpleNamespace

import bittensor as bt
import pytest
from bittensor.wallets import Keypair

KEY = Keypair.create_from_uri("//Staker")
STAKER = SimpleNamespace(coldkey=KEY, coldkeypub=KEY, hotkey=Keypair.create_from_uri("//Staker_hk"))
ADDRESS = KEY.ss58_address
# A claim changes the root stake, and the rounding of its watermark can leave a few RAO owed.
ROUNDING = 10


@pytest.fixture(scope="module")
def network(start):
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    network.taonet(f"dev fund {ADDRESS} 50000")
    network.val, network.other = (network.taonet(f"wallet balance //val-{name}")["account"] for name in "bc")
    return network


@pytest.fixture(scope="module")
def client(network):
    with bt.Subtensor(network.url) as client:
        client.execute(bt.AddStake(netuid=0, hotkey_ss58=network.val, amount_tao=10_000), STAKER).raise_for_failure()
        network.taonet("weights set -k //val-b -u 1 --uids 3,4 --weights 1,3")
        yield client


@pytest.fixture
def owed(client, network):
    """The RAO that the staker's shares are worth, after two more epochs and the blocks that settle them."""
    network.taonet("dev warp --epochs 2 -u 1")
    network.taonet("dev mine 4")
    [shares] = network.taonet(f"root claims {ADDRESS}")["baskets"]
    assert shares["value"] > 10**8
    return shares["value"]


def stake(client, hotkey, netuid, coldkey=ADDRESS):
    return client.staking.stake(coldkey_ss58=coldkey, hotkey_ss58=hotkey, netuid=netuid).rao


def test_the_reads_agree_with_taonet(client, network, owed):
    [basket] = [one for one in network.taonet("root baskets")["baskets"] if one["hotkey"] == network.val]
    assert client.read("root_basket_owed", coldkey_ss58=ADDRESS).rao == owed
    [position] = client.read("root_basket_portfolio", coldkey_ss58=ADDRESS)
    assert (position["hotkey"], position["value_tao"].rao) == (network.val, owed)
    assert position["fund_fraction"] == pytest.approx(0.25, abs=0.001)
    [summary] = [one for one in client.read("root_baskets") if one["hotkey"] == network.val]
    assert (summary["nav_tao"].rao, summary["beta_total_raw"]) == (basket["value"], basket["shares"])
    assert [(one["netuid"], one["alpha"].rao) for one in summary["holdings"]] == [(1, basket["holdings"][0]["alpha"])]
    assert client.query(("SubtensorModule", "BasketShares"), [network.val]) == basket["shares"]
    assert client.query(("SubtensorModule", "SubnetState"), [1]) == "Started"
    assert network.taonet(f"explain stake {ADDRESS}")["baskets"][0]["value"] == owed


def test_btcli_shows_the_basket(network, owed):
    shown = json.loads(network.run("btcli", "wallet", "balance", ADDRESS, "--network", network.url, "--json"))
    assert shown["beta_value_tao"] == pytest.approx(owed / 1e9)
    assert network.val in network.run("btcli", "root", "list", "--network", network.url, "--json")


@pytest.mark.parametrize("by_hotkey", [True, False])
def test_a_claim_becomes_root_stake(client, network, owed, by_hotkey):
    before = stake(client, network.val, 0)
    claim = bt.ClaimRootWithHotkey(hotkey_ss58=network.val) if by_hotkey else bt.ClaimRoot()
    result = client.execute(claim, STAKER).raise_for_failure()
    [paid] = [event["attributes"]["tao"] for event in result.events if event["event_id"] == "BasketClaimed"]
    assert stake(client, network.val, 0) - before == paid == pytest.approx(owed, rel=0.01)
    assert client.read("root_basket_owed", coldkey_ss58=ADDRESS).rao < ROUNDING


def test_shares_can_be_bought(client, network, owed):
    client.execute(bt.StakeIntoBasket(hotkey_ss58=network.val, amount_tao=5), STAKER).raise_for_failure()
    assert client.read("root_basket_owed", coldkey_ss58=ADDRESS).rao - owed == pytest.approx(5e9, rel=0.02)


def test_root_stake_leaves_with_its_claim_in_one_batch(client, network, owed):
    leave = bt.RemoveStake(netuid=0, hotkey_ss58=network.val, amount_alpha=100, claim=True)
    client.execute(leave, STAKER).raise_for_failure()
    assert client.read("root_basket_owed", coldkey_ss58=ADDRESS).rao < ROUNDING


def test_stake_moves_between_subnets(client, network):
    move = {"origin_netuid": 0, "origin_hotkey_ss58": network.val, "dest_netuid": 1, "dest_hotkey_ss58": network.other}
    client.execute(bt.MoveStake(**move, amount_alpha=10), STAKER).raise_for_failure()
    moved = stake(client, network.other, 1)
    assert moved > 7e9
    # This amount would move the price by more than the SDK's default of 5 %.
    assert client.execute(bt.MoveStake(**move, amount_alpha=1_000), STAKER).error.name == "SlippageTooHigh"
    heir = Keypair.create_from_uri("//Heir").ss58_address
    give = bt.calls.SubtensorModule.transfer_stake_and_hotkey(heir, network.other, network.val, 1, 1, 2**64 - 1)
    client.submit_call(give, STAKER).raise_for_failure()
    assert stake(client, network.val, 1, heir) == pytest.approx(moved, rel=0.01)


@pytest.mark.parametrize(("runtime", "phases"), [("425", []), ("608", ["Finalization"])])
def test_the_end_of_a_dissolution_has_its_event(start, runtime, phases):
    network = start("--bare", "--nodes", "1", "--blocks", "instant", "--runtime", runtime)
    network.taonet("tx dissolve-network -u 1")
    with bt.Subtensor(network.url) as client:
        events = client.query(("System", "Events"))
    assert "NetworkRemoved" in [event["event_id"] for event in events]
    assert [event["phase"] for event in events if event["event_id"] == "NetworkDissolveCleanupCompleted"] == phases
