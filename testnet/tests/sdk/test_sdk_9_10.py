"""What subnets use of the SDK, releases 9 and 10: the same calls, with a few names that differ."""

from types import SimpleNamespace

import bittensor as bt
import pytest
from async_substrate_interface.errors import SubstrateRequestException
from bittensor.core.chain_data import SubnetIdentity
from bittensor_wallet import Keypair, Wallet
from conftest import PIN

IS_9 = bt.__version__.startswith("9.")
TAO = bt.Balance.from_tao


def make_wallet(folder, name):
    wallet = Wallet(name, path=str(folder))
    coldkey = Keypair.create_from_uri(f"//{name}")
    wallet.set_coldkey(coldkey, encrypt=False)
    wallet.set_coldkeypub(coldkey)
    wallet.set_hotkey(Keypair.create_from_uri(f"//{name}_hk"), encrypt=False)
    return wallet


def succeeds(outcome):
    """Checks a transaction. Release 9 returns a truth value, or a pair of it and a message."""
    assert outcome if isinstance(outcome, bool) else outcome[0], outcome


@pytest.fixture(scope="module")
def here(localnet, tmp_path_factory):
    """A subnet of Alice, on which Bob and Charlie are registered too, and weights are open."""
    folder = tmp_path_factory.mktemp("wallets")
    alice, bob, charlie = (make_wallet(folder, name) for name in ("Alice", "Bob", "Charlie"))
    subtensor = bt.Subtensor(localnet.url)
    netuid = subtensor.get_total_subnets()
    here = SimpleNamespace(subtensor=subtensor, netuid=netuid, alice=alice, bob=bob, charlie=charlie)
    succeeds(subtensor.register_subnet(alice))
    localnet.taonet("dev mine 4")
    succeeds(subtensor.start_call(alice, netuid=netuid))
    set_parameter(here, "admin_freeze_window", window=0)
    set_parameter(here, "commit_reveal_weights_enabled", netuid=netuid, enabled=False)
    set_parameter(here, "tempo", netuid=netuid, tempo=20)
    set_parameter(here, "weights_set_rate_limit", netuid=netuid, weights_set_rate_limit=0)
    for wallet in (bob, charlie):
        succeeds(subtensor.burned_register(wallet, netuid=netuid))
    return here


def call(here, module, function, **parameters):
    return here.subtensor.substrate.compose_call(module, function, parameters)


def set_parameter(here, name, **value):
    change = call(here, "AdminUtils", f"sudo_set_{name}", **value)
    succeeds(here.subtensor.sign_and_send_extrinsic(call(here, "Sudo", "sudo", call=change), here.alice))


PROGRAM_9 = """
import bittensor as bt

alice, key = bt.wallet("alice"), bt.Keypair.create_from_uri("//Alice")
alice.set_coldkey(key, encrypt=False, overwrite=True)
alice.set_coldkeypub(key, overwrite=True)
alice.set_hotkey(key, encrypt=False, overwrite=True)

subtensor = bt.subtensor("local")
netuid = subtensor.get_total_subnets()
assert subtensor.register_subnet(alice)
assert subtensor.metagraph(netuid).hotkeys == [key.ss58_address]
"""

PROGRAM_10 = """
import asyncio

import bittensor as bt

alice, key = bt.Wallet("alice"), bt.Keypair.create_from_uri("//Alice")
alice.set_coldkey(key, encrypt=False, overwrite=True)
alice.set_coldkeypub(key, overwrite=True)
alice.set_hotkey(key, encrypt=False, overwrite=True)


async def main():
    async with bt.AsyncSubtensor("local") as subtensor:
        netuid = await subtensor.get_total_subnets()
        assert (await subtensor.register_subnet(alice)).success
        assert (await subtensor.metagraph(netuid)).hotkeys == [key.ss58_address]


asyncio.run(main())
"""


def test_a_program_creates_a_subnet_on_the_network_called_local(localnet):
    localnet.run_code("python", PROGRAM_9 if IS_9 else PROGRAM_10)


def test_balances_and_blocks(here):
    subtensor, dave = here.subtensor, Keypair.create_from_uri("//Dave//new").ss58_address
    block = subtensor.block
    succeeds(subtensor.transfer(here.bob, dave, TAO(3)))
    assert subtensor.get_balance(dave) == TAO(3)
    assert subtensor.get_balance(dave, block=block) == TAO(0)
    assert subtensor.get_block_hash(block) != subtensor.get_block_hash(block + 1)


def test_the_signer_pays_the_tip(here):
    substrate, eve = here.subtensor.substrate, Keypair.create_from_uri("//Eve")
    remark, costs = call(here, "System", "remark", remark="0x00"), []
    for tip in (0, 10**6):
        before = here.subtensor.get_balance(eve.ss58_address)
        receipt = substrate.submit_extrinsic(substrate.create_signed_extrinsic(remark, eve, tip=tip), True)
        costs.append((before - here.subtensor.get_balance(eve.ss58_address)).rao)
        events = {one["event"]["event_id"]: one["event"]["attributes"] for one in receipt.triggered_events}
        assert (events["TransactionFeePaid"]["actual_fee"], events["TransactionFeePaid"]["tip"]) == (costs[-1], tip)
    assert costs[1] - costs[0] == 10**6


def test_the_metagraph_knows_everybody(here):
    metagraph = here.subtensor.metagraph(here.netuid)
    metagraph.sync(subtensor=here.subtensor)
    wallets = here.alice, here.bob, here.charlie
    assert metagraph.hotkeys == [wallet.hotkey.ss58_address for wallet in wallets]
    assert metagraph.coldkeys == [wallet.coldkey.ss58_address for wallet in wallets]
    assert here.netuid in [subnet.netuid for subnet in here.subtensor.all_subnets()]


def test_stake_moves(here):
    subtensor, netuid = here.subtensor, here.netuid
    bob, charlie = here.bob, here.charlie

    def stake(wallet, of=bob):
        return subtensor.get_stake(of.coldkey.ss58_address, wallet.hotkey.ss58_address, netuid)

    def alpha(amount):
        return TAO(amount).set_unit(netuid)

    succeeds(subtensor.add_stake(bob, netuid=netuid, hotkey_ss58=bob.hotkey.ss58_address, amount=TAO(10)))
    assert stake(bob) > alpha(2)
    before = subtensor.get_balance(bob.coldkey.ss58_address)
    succeeds(subtensor.unstake(bob, netuid=netuid, hotkey_ss58=bob.hotkey.ss58_address, amount=alpha(1)))
    assert subtensor.get_balance(bob.coldkey.ss58_address) > before
    end = "" if IS_9 else "_ss58"
    hotkeys = {f"origin_hotkey{end}": bob.hotkey.ss58_address, f"destination_hotkey{end}": charlie.hotkey.ss58_address}
    succeeds(subtensor.move_stake(bob, origin_netuid=netuid, destination_netuid=netuid, amount=alpha(1), **hotkeys))
    assert stake(charlie) > alpha(0.9)
    succeeds(subtensor.transfer_stake(
        bob, destination_coldkey_ss58=charlie.coldkey.ss58_address, hotkey_ss58=charlie.hotkey.ss58_address,
        origin_netuid=netuid, destination_netuid=netuid, amount=alpha(0.5)))
    assert stake(charlie, of=charlie) > alpha(0.4)


def test_weights_openly_and_by_hash(here, localnet):
    subtensor, alice, netuid = here.subtensor, here.alice, here.netuid
    wait = {"wait_for_inclusion": True, "wait_for_finalization": True}
    succeeds(subtensor.set_weights(alice, netuid=netuid, uids=[1, 2], weights=[0.25, 0.75], **wait))
    assert dict(subtensor.weights(netuid))[0] == [(1, 21845), (2, 65535)]
    set_parameter(here, "commit_reveal_weights_enabled", netuid=netuid, enabled=True)
    sealed = {"netuid": netuid, "uids": [1, 2], "weights": [65535, 3], "salt": [1, 2, 3], **wait}
    localnet.taonet(f"dev mine {subtensor.get_next_epoch_start_block(netuid) + 1 - subtensor.block}")
    succeeds(subtensor.commit_weights(alice, **sealed))
    localnet.taonet(f"dev mine {subtensor.get_next_epoch_start_block(netuid) + 1 - subtensor.block}")
    succeeds(subtensor.reveal_weights(alice, **sealed))
    assert dict(subtensor.weights(netuid))[0] == [(1, 65535), (2, 3)]
    set_parameter(here, "commit_reveal_weights_enabled", netuid=netuid, enabled=False)


def test_timelocked_weights_without_the_shim_are_refused_with_the_remedy(here):
    netuid = here.subtensor.get_total_subnets()
    # A new subnet has commit-reveal on.
    succeeds(here.subtensor.register_subnet(here.alice))
    set_parameter(here, "weights_set_rate_limit", netuid=netuid, weights_set_rate_limit=0)
    outcome = here.subtensor.set_weights(here.alice, netuid=netuid, uids=[0], weights=[1.0])
    assert not outcome[0] and "taonet run" in outcome[1], outcome


def test_identity_axon_and_children(here):
    subtensor, netuid, bob = here.subtensor, here.netuid, here.bob
    texts = dict.fromkeys(["github_repo", "subnet_contact", "subnet_url", "discord", "description", "additional"], "x")
    identity = SubnetIdentity(subnet_name="mine", logo_url="", **texts)
    block, old = subtensor.block, subtensor.subnet(netuid).subnet_name
    succeeds(subtensor.set_subnet_identity(here.alice, netuid=netuid, subnet_identity=identity))
    # `subnet` calls a runtime API, which answers for past blocks too.
    assert subtensor.subnet(netuid).subnet_name == "mine" != old == subtensor.subnet(netuid, block=block).subnet_name
    axon = bt.Axon(bob, port=8091, ip="127.0.0.1", external_ip="127.0.0.1", external_port=8091)
    succeeds(subtensor.serve_axon(netuid, axon))
    assert subtensor.metagraph(netuid).axons[1].ip_str() == "/ipv4/127.0.0.1:8091"
    child = here.charlie.hotkey.ss58_address
    hotkey = {"hotkey" if IS_9 else "hotkey_ss58": bob.hotkey.ss58_address}
    succeeds(subtensor.set_children(bob, netuid=netuid, children=[(0.5, child)], **hotkey))
    pending, _ = subtensor.get_children_pending(bob.hotkey.ss58_address, netuid)
    assert pending == [(0.5, child)]


def test_failures_have_names(here):
    too_much = call(here, "Balances", "transfer_keep_alive", dest=here.bob.coldkey.ss58_address, value=10**18)
    refused = call(here, "AdminUtils", "sudo_set_tempo", netuid=here.netuid, tempo=20)
    unknown = call(here, "SubtensorModule", "burned_register", netuid=999, hotkey=here.bob.hotkey.ss58_address)
    for wrong, name in [(too_much, "FundsUnavailable"), (refused, "BadOrigin"), (unknown, "SubnetNotExists")]:
        outcome = here.subtensor.sign_and_send_extrinsic(wrong, here.charlie)
        assert not outcome[0] and name in outcome[1], outcome


def test_safe_mode_a_guard_and_a_handover(here, localnet):
    substrate, send = here.subtensor.substrate, here.subtensor.sign_and_send_extrinsic
    alice, charlie = (wallet.coldkeypub.ss58_address for wallet in (here.alice, here.charlie))
    pay = call(here, "Balances", "transfer_keep_alive", dest=alice, value=TAO(100_001).rao)

    def hand_over(old, new):
        localnet.taonet(f"dev impersonate {old} -- hand-over {new}")
        localnet.taonet(f"dev impersonate {new} -- accept-governance")
        assert substrate.query("Sudo", "Key") == new

    succeeds(send(call(here, "Sudo", "sudo", call=call(here, "SafeMode", "force_enter")), here.alice))
    entered = substrate.get_chain_head()
    assert substrate.query("SafeMode", "EnteredUntil") == localnet.taonet("safe-mode show")["safe_mode_until"] - 1
    with pytest.raises(SubstrateRequestException, match="SafeMode"):
        substrate.submit_extrinsic(substrate.create_signed_extrinsic(pay, Keypair.create_from_uri("//Ferdie")), True)
    hand_over(alice, charlie)
    assert "Sudid" in str(substrate.get_events(entered))
    succeeds(send(call(here, "Sudo", "sudo", call=call(here, "SafeMode", "force_exit")), here.charlie))
    hand_over(charlie, alice)
    localnet.taonet(f"dev impersonate {charlie} -- set-guard --daily 100000")
    assert "GuardLimitExceeded" in send(pay, here.charlie)[1]


def test_governance_proposals_and_guards_can_be_read(governed):
    subtensor = bt.Subtensor(governed.url)

    def query(item, keys):
        found = subtensor.query_module("Taonet", item, params=keys)
        return getattr(found, "value", found)

    governed.check_governance(query)
    assert [number for number, _ in subtensor.query_map("Taonet", "Proposals")] == [1]


def test_sudo_reports_the_outcome_of_its_call_in_an_event(here):
    substrate = here.subtensor.substrate
    wrong = call(here, "Sudo", "sudo", call=call(here, "AdminUtils", "sudo_set_tempo", netuid=999, tempo=20))
    receipt = substrate.submit_extrinsic(substrate.create_signed_extrinsic(wrong, here.alice.coldkey), True)
    assert receipt.is_success and "'sudo_result': {'Err'" in str(receipt.triggered_events)
    with pytest.raises(SubstrateRequestException, match="RequireSudo"):
        substrate.submit_extrinsic(substrate.create_signed_extrinsic(wrong, here.bob.coldkey), True)


def test_with_slow_blocks_a_new_subnet_can_be_started_at_once(start):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "12s")
    assert bt.Subtensor(network.url).query_subtensor("StartCallDelay").value == 0


def test_blocks_by_hand_and_a_revert(start, localnet, tmp_path):
    network = start("--bare", "--nodes", "1", "--blocks", "manual")
    subtensor, wallet = bt.Subtensor(network.url), make_wallet(tmp_path, "Alice")
    assert subtensor.get_block_hash(0) != bt.Subtensor(localnet.url).get_block_hash(0)
    bob = Keypair.create_from_uri("//Bob//new").ss58_address
    block = subtensor.block
    network.taonet("dev checkpoint before")
    subtensor.transfer(wallet, bob, TAO(2), wait_for_inclusion=False, wait_for_finalization=False)
    assert (subtensor.block, subtensor.get_balance(bob)) == (block, TAO(0))
    network.taonet("dev mine 1")
    assert (subtensor.block, subtensor.get_balance(bob)) == (block + 1, TAO(2))
    gone = subtensor.get_block_hash(block + 1)
    network.taonet("dev revert before")
    assert (subtensor.block, subtensor.get_balance(bob)) == (block, TAO(0))
    # The client remembers the hash of the reverted block. That must not read as a balance of 0.
    with pytest.raises(ValueError, match="non-hexadecimal"):
        subtensor.get_balance(wallet.coldkey.ss58_address, block=block + 1)
    with pytest.raises(SubstrateRequestException, match="UnknownBlock: Header was not found"):
        subtensor.substrate.rpc_request("state_getStorage", ["0x00", gone])
    network.taonet("net restart n0")
    subtensor.transfer(wallet, bob, TAO(3), wait_for_inclusion=False, wait_for_finalization=False)
    network.taonet("dev mine 1")
    assert (subtensor.block, subtensor.get_balance(bob)) == (block + 1, TAO(3))


def test_a_subnet_of_unchanged_programs_earns(start):
    network = start("--setup", "neurons/subnet.toml", *PIN)
    subtensor = bt.Subtensor(network.url)
    # The validator has set weights. The first epoch makes its bonds, and the second surely pays for them.
    block = subtensor.get_next_epoch_start_block(1) + subtensor.tempo(1) + 1
    assert subtensor.wait_for_block(block) and subtensor.block >= block
    judge, good, lazy = subtensor.neurons(1)
    assert (good.incentive, lazy.incentive, judge.dividends) == (1, 0, 1)


def test_taonet_signs_with_the_file_of_a_wallet(here, localnet):
    receiver = localnet.taonet("wallet balance //receiver")["account"]
    localnet.taonet(f"wallet transfer -k {here.charlie.coldkey_file.path} --to {receiver} --amount 1")
    assert here.subtensor.get_balance(receiver).rao == 10**9


def test_a_scenario_runs_them_and_signs_for_their_owners(localnet, tmp_path):
    scenario = ["scenario", "run", "neurons/answers-pay.toml", *PIN]
    localnet.run("env", f"TAONET_HOME={tmp_path}", "taonet", *scenario)


def test_up_says_what_to_do_without_internet(start):
    fail = "import bittensor.utils.networking as net; raise net.ExternalIPNotFound"
    with pytest.raises(AssertionError, match="ran without taonet"):
        start("--nodes", "1", "--run", f"m1=python -c '{fail}'")


def test_a_balance_is_read_under_495_unless_the_sdk_is_too_old(start):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "manual", "--runtime", "495")
    alice = Keypair.create_from_uri("//Alice").ss58_address
    expected = network.taonet(f"wallet balance {alice}")["balance"]
    script = f"""
import asyncio, bittensor as bt
async def read():
    async with bt.AsyncSubtensor("{network.url}") as subtensor:
        return await subtensor.get_balance("{alice}")
for way in lambda: bt.Subtensor("{network.url}").get_balances("{alice}")["{alice}"], lambda: asyncio.run(read()):
    try:
        print(way().rao)
    except Exception as error:
        print(type(error).__name__, error)
"""
    lines = network.run("taonet", "run", "--", "python", "-c", script).splitlines()

    if not IS_9:
        assert lines == [str(expected)] * 2 and expected > 0
        return
    assert len(lines) == 2 and all(line.startswith("ShimError bittensor 9.") for line in lines), lines
    assert "`runtime = 425`" in lines[0] and "`--runtime 425`" in lines[0]
    # Without the shim, the SDK fails as it does on mainnet.
    assert "Balance must be an int" in network.run("python", "-c", script)
