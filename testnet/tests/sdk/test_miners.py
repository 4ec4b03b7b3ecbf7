"""What owners and miners do with SDK 11: Null consensus, collateral and proof of work."""

import bittensor as bt
import pytest
from test_sdk_11 import ALICE, BOB, CHARLIE, make_wallet, sudo

ADMIN, SUBTENSOR = bt.calls.AdminUtils, bt.calls.SubtensorModule


@pytest.fixture(scope="module")
def network(start):
    return start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")


@pytest.fixture(scope="module")
def client(network):
    with bt.Subtensor(network.url) as client:
        sudo(client, ADMIN.sudo_set_admin_freeze_window(window=0))
        yield client


@pytest.fixture
def netuid(client, network):
    """A new subnet of Alice, with open weights."""
    netuid = client.execute(bt.RegisterSubnet(), ALICE).raise_for_failure().data["netuid"]
    network.taonet("dev mine 12")
    client.execute(bt.StartCall(netuid=netuid), ALICE).raise_for_failure()
    sudo(client, ADMIN.sudo_set_commit_reveal_weights_enabled(netuid=netuid, enabled=False))
    sudo(client, ADMIN.sudo_set_weights_set_rate_limit(netuid=netuid, weights_set_rate_limit=0))
    return netuid


def choose(client, netuid, name, value):
    client.execute(bt.SetHyperparameter(netuid=netuid, name=name, value=value), ALICE).raise_for_failure()


def register(client, netuid, wallet):
    client.execute(bt.BurnedRegister(netuid=netuid), wallet).raise_for_failure()


def test_the_owner_chooses_null_and_the_leader_decides(client, network, netuid):
    for wallet in (BOB, CHARLIE):
        register(client, netuid, wallet)
    stake = SUBTENSOR.add_stake(hotkey=ALICE.hotkey.ss58_address, netuid=netuid, amount_staked=10**10)
    client.submit_call(stake, ALICE).raise_for_failure()
    choose(client, netuid, "epoch_consensus", "Null")
    client.submit_call(ADMIN.sudo_set_max_allowed_uids(netuid=netuid, max_allowed_uids=2500), ALICE).raise_for_failure()
    assert client.query(("SubtensorModule", "SubnetEpochConsensus"), [netuid]) == "Null"
    assert client.query(("SubtensorModule", "MaxAllowedUids"), [netuid]) == 2500

    client.execute(bt.SetWeights(netuid=netuid, weights={1: 0.25, 2: 0.75}), ALICE).raise_for_failure()
    other = SUBTENSOR.set_weights(netuid=netuid, dests=[2], weights=[1], version_key=0)
    # The pool refuses a hotkey without the permit, with the custom error 255.
    with pytest.raises(Exception, match="bad request"):
        client.submit_call(other, BOB, signer="hotkey").raise_for_failure()
    network.taonet(f"dev warp --epochs 1 -u {netuid}")
    neurons = client.subnets.metagraph(netuid).neurons
    assert [neuron.validator_permit for neuron in neurons] == [True, False, False]
    assert [round(neuron.incentive, 2) for neuron in neurons] == [0, 0.25, 0.75]


def test_a_registration_locks_collateral(client, netuid):
    stake = SUBTENSOR.add_stake(hotkey=ALICE.hotkey.ss58_address, netuid=netuid, amount_staked=100 * 10**9)
    client.submit_call(stake, ALICE).raise_for_failure()
    choose(client, netuid, "collateral_lock_share", 32768)
    register(client, netuid, BOB)
    locked = client.subnets.metagraph(netuid).neurons[1].collateral_locked.rao
    assert locked > 0

    hotkey = BOB.hotkey.ss58_address
    client.submit_call(SUBTENSOR.add_stake(hotkey=hotkey, netuid=netuid, amount_staked=10**10), BOB).raise_for_failure()
    add = SUBTENSOR.add_collateral(netuid=netuid, hotkey=hotkey, alpha=10**8, limit_price=2**64 - 1)
    client.submit_call(add, BOB).raise_for_failure()
    client.execute(bt.SetMinCollateral(netuid=netuid, min_alpha=2), BOB).raise_for_failure()
    owner, miner = client.subnets.metagraph(netuid).neurons
    assert (miner.collateral_locked.rao, miner.collateral_min.rao) == (locked + 10**8, 2 * 10**9)
    assert owner.collateral_locked.rao == 0

    stake = client.staking.stake(coldkey_ss58=BOB.coldkey.ss58_address, hotkey_ss58=hotkey, netuid=netuid)
    with pytest.raises(Exception, match="(?i)unavailable|locked"):
        everything = SUBTENSOR.remove_stake(hotkey=hotkey, netuid=netuid, amount_unstaked=stake.rao)
        client.submit_call(everything, BOB).raise_for_failure()
    free = SUBTENSOR.remove_stake(hotkey=hotkey, netuid=netuid, amount_unstaked=stake.rao - locked - 10**8)
    client.submit_call(free, BOB).raise_for_failure()


def test_a_coldkey_without_tao_registers_by_work(client, netuid):
    poor = make_wallet("Poor")
    keys = poor.hotkey.ss58_address, poor.coldkey.ss58_address
    sudo(client, ADMIN.sudo_set_min_difficulty(netuid=netuid, min_difficulty=1000))
    sudo(client, ADMIN.sudo_set_difficulty(netuid=netuid, difficulty=1000))
    choose(client, netuid, "network_pow_registration_allowed", True)
    proof = client.mine_pow_registration(netuid, *keys, workers=1, backend="cpu")
    client.execute(proof, poor).raise_for_failure()
    assert client.subnets.metagraph(netuid).neurons[1].hotkey == keys[0]
    assert client.balances.get(keys[1]) == bt.tao(0)
    assert client.query(("SubtensorModule", "Difficulty"), [netuid]) > 1000
    assert client.query(("SubtensorModule", "LastPowRegistrationBlock"), [keys[0]]) == proof.work_block
