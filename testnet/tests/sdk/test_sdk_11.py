"""What subnets use of the SDK, release 11: one client, and a class for each transaction."""

from hashlib import blake2b
from struct import pack
from types import SimpleNamespace

import bittensor as bt
import pytest
from bittensor.wallets import Keypair


def make_wallet(name):
    coldkey = Keypair.create_from_uri(f"//{name}")
    return SimpleNamespace(coldkey=coldkey, coldkeypub=coldkey, hotkey=Keypair.create_from_uri(f"//{name}_hk"))


ALICE, BOB, CHARLIE = map(make_wallet, ["Alice", "Bob", "Charlie"])


@pytest.fixture(scope="module")
def client(localnet):
    with bt.Subtensor(localnet.url) as client:
        yield client


@pytest.fixture(scope="module")
def netuid(client, localnet):
    """A subnet of Alice, on which Bob and Charlie are registered too, and weights are open."""
    netuid = client.execute(bt.RegisterSubnet(), ALICE).raise_for_failure().data["netuid"]
    localnet.taonet("dev mine 4")
    client.execute(bt.StartCall(netuid=netuid), ALICE).raise_for_failure()
    sudo(client, bt.calls.AdminUtils.sudo_set_admin_freeze_window(window=0))
    sudo(client, bt.calls.AdminUtils.sudo_set_commit_reveal_weights_enabled(netuid=netuid, enabled=False))
    sudo(client, bt.calls.AdminUtils.sudo_set_weights_set_rate_limit(netuid=netuid, weights_set_rate_limit=0))
    for wallet in (BOB, CHARLIE):
        client.execute(bt.BurnedRegister(netuid=netuid), wallet).raise_for_failure()
    return netuid


def sudo(client, call):
    client.submit_call(bt.calls.Sudo.sudo(call=client.compose(call)), ALICE).raise_for_failure()


def test_the_program_of_the_page(localnet):
    localnet.run_page("localnet.md", "With SDK 11")


def test_balances_now_and_earlier(client):
    dave = Keypair.create_from_uri("//Dave//new").ss58_address
    client.execute(bt.Transfer(dest_ss58=dave, amount_tao=3), BOB).raise_for_failure()
    assert client.balances.get(dave) == bt.tao(3)
    assert client.balances.get(dave, block=1) == bt.tao(0)


def test_governance_proposals_and_guards_can_be_read(governed):
    with bt.Subtensor(governed.url) as client:
        governed.check_governance(lambda item, keys: client.query(("Taonet", item), keys))
        assert len(client.query_map(("Taonet", "Guards"))) == 1


def test_the_metagraph_knows_everybody(client, netuid):
    neurons = client.subnets.metagraph(netuid).neurons
    assert [neuron.hotkey for neuron in neurons] == [one.hotkey.ss58_address for one in (ALICE, BOB, CHARLIE)]


def test_stake_moves(client, netuid):
    bob, charlie = BOB.hotkey.ss58_address, CHARLIE.hotkey.ss58_address
    moves = [
        bt.AddStake(netuid=netuid, hotkey_ss58=bob, amount_tao=10),
        bt.RemoveStake(netuid=netuid, hotkey_ss58=bob, amount_alpha=1),
        bt.MoveStake(origin_netuid=netuid, origin_hotkey_ss58=bob, dest_netuid=netuid, dest_hotkey_ss58=charlie,
                     amount_alpha=1),
        bt.TransferStake(origin_netuid=netuid, dest_netuid=netuid, hotkey_ss58=charlie,
                         dest_coldkey_ss58=CHARLIE.coldkey.ss58_address, amount_alpha=0.5),
    ]
    for move in moves:
        client.execute(move, BOB).raise_for_failure()
    stake = client.staking.stake(coldkey_ss58=CHARLIE.coldkey.ss58_address, hotkey_ss58=charlie, netuid=netuid)
    assert stake.amount > 0.4


def test_weights_openly_and_by_hash(client, netuid, localnet):
    client.execute(bt.SetWeights(netuid=netuid, weights={1: 0.25, 2: 0.75}), ALICE).raise_for_failure()
    assert client.weights.weights(netuid) == {0: {1: 0.25, 2: 0.75}}
    sudo(client, bt.calls.AdminUtils.sudo_set_commit_reveal_weights_enabled(netuid=netuid, enabled=True))
    # bt.CommitWeights needs the public beacon, so the test hashes hotkey, subnet, UIDs, weights, salt and version.
    lists = b"".join(pack("<B2H", 2 << 2, *pair) for pair in [(1, 2), (65535, 21845), (7, 8)])
    digest = blake2b(bytes(ALICE.hotkey.public_key) + pack("<H", netuid) + lists + bytes(8), digest_size=32)
    commit = bt.calls.SubtensorModule.commit_weights(netuid=netuid, commit_hash="0x" + digest.hexdigest())
    localnet.taonet(f"dev warp --epochs 1 -u {netuid}")
    client.submit_call(commit, ALICE, signer="hotkey").raise_for_failure()
    localnet.taonet(f"dev warp --epochs 1 -u {netuid}")
    client.execute(bt.RevealWeights(netuid, uids=[1, 2], weights=[0.75, 0.25], salt=[7, 8]), ALICE).raise_for_failure()
    assert client.weights.weights(netuid) == {0: {1: 0.75, 2: 0.25}}


def test_identity_axon_and_children(client, netuid):
    bob, charlie = BOB.hotkey.ss58_address, CHARLIE.hotkey.ss58_address
    client.execute(bt.SetSubnetIdentity(netuid=netuid, subnet_name="mine"), ALICE).raise_for_failure()
    client.execute(bt.ServeAxon(netuid=netuid, ip="127.0.0.1", port=8091), BOB).raise_for_failure()
    metagraph = client.subnets.metagraph(netuid)
    assert (metagraph.name, metagraph.neurons[1].axon) == ("mine", "127.0.0.1:8091")
    client.execute(bt.SetChildren(netuid=netuid, children=[(0.5, charlie)]), BOB).raise_for_failure()
    assert client.delegation.pending_children(bob, netuid)["children"] == [(1 << 63, charlie)]


def test_failures_have_names(client, netuid):
    bob = BOB.coldkey.ss58_address
    wrong = [
        (bt.calls.Balances.transfer_keep_alive(dest=bob, value=10**16), "FundsUnavailable"),
        (bt.calls.AdminUtils.sudo_set_tempo(netuid=netuid, tempo=20), "BadOrigin"),
        (bt.calls.SubtensorModule.add_stake(hotkey=bob, netuid=999, amount_staked=10**9), "SubnetNotExists"),
    ]
    for call, name in wrong:
        assert client.submit_call(call, CHARLIE).error.name == name


def test_neurons_among_built_in_ones(start):
    # A miner accepts one type of key: m1 that of the built-in validators, and m2 that of val-a.
    miner = "python neurons/miner_11.py"
    programs = [f"m1={miner}", f"m2={miner} sr25519", "val-a=python neurons/validator_11.py"]
    with bt.Subtensor(start(*(f"--run={program}" for program in programs)).url) as client:
        block = client.block
        assert client.wait_for_block(block + 2).number >= block + 2
        # Both earn, and the built-in miners answer the validator too. A late answer only delays that.
        seen = set()
        while not seen >= {"dividends", "incentive", 4, 5, 6, 7}:
            assert client.block < block + 2_000, seen
            assert client.wait_for_epoch(1).netuid == 1
            neurons = client.subnets.metagraph(1).neurons
            seen |= {name for uid, name in [(0, "dividends"), (3, "incentive")] if getattr(neurons[uid], name) > 0}
            seen |= set(client.weights.weights(1)[0])
