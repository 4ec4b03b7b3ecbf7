"""What public set-up scripts and subnets do on a localnet, with SDK 10."""

import asyncio
import hashlib
import os
import subprocess

import bittensor as bt
import pytest
import test_localnet
from bittensor_wallet import Keypair

port, run = test_localnet.port, test_localnet.run
ALICE, BOB, ZED = (Keypair.create_from_uri(f"//{name}") for name in ("Alice", "Bob", "Zed"))
WEIGHT = {"ref_time": 10**9, "proof_size": 5}


@pytest.fixture(scope="module")
def chain(localnet):
    with bt.Subtensor(localnet.url) as client:
        yield client.substrate


def submit(chain, call, signer=ALICE):
    return chain.submit_extrinsic(chain.create_signed_extrinsic(call, signer), wait_for_inclusion=True)


def sudo(chain, call, how="sudo", **more):
    receipt = submit(chain, chain.compose_call("Sudo", how, {"call": call, **more}))
    [result] = [event["attributes"] for event in receipt.triggered_events if event["event_id"] == "Sudid"]
    assert "Ok" in str(result)


def free(chain, key):
    return chain.query("System", "Account", [key.ss58_address]).value["data"]["free"]


@pytest.mark.parametrize(
    "call",
    [
        ("EVM", "set_whitelist", {"new": ["0x" + "11" * 20]}),
        ("BaseFee", "set_elasticity", {"elasticity": 0}),
        ("AdminUtils", "sudo_toggle_evm_precompile", {"precompile_id": "Staking", "enabled": True}),
        ("AdminUtils", "sudo_set_commit_reveal_version", {"version": 4}),
    ],
)
def test_root_may_ask_for_what_holds_anyway(chain, call):
    sudo(chain, chain.compose_call("Utility", "batch_all", {"calls": [chain.compose_call(*call)]}))
    assert submit(chain, chain.compose_call(*call), BOB).error_message["name"] == "BadOrigin"


def test_only_root_acts_for_others(chain):
    payment = {"dest": ZED.ss58_address, "value": 10**9}
    forced = chain.compose_call("Balances", "force_transfer", {"source": BOB.ss58_address, **payment})
    plain = chain.compose_call("Balances", "transfer_keep_alive", payment)
    before = free(chain, BOB)

    sudo(chain, forced)
    sudo(chain, forced, "sudo_unchecked_weight", weight=WEIGHT)
    sudo(chain, plain, "sudo_as", who=BOB.ss58_address)
    assert (free(chain, ZED), before - free(chain, BOB)) == (3 * 10**9, 3 * 10**9)

    assert not submit(chain, forced, BOB).is_success
    with pytest.raises(Exception, match="Invalid Transaction"):
        submit(chain, chain.compose_call("Sudo", "sudo_as", {"who": ALICE.ss58_address, "call": plain}), BOB)
    with pytest.raises(Exception, match="set_code cannot be called"):
        sudo(chain, chain.compose_call("System", "set_code", {"code": "0x00"}), "sudo_unchecked_weight", weight=WEIGHT)


def test_root_resets_the_price_of_a_subnet(chain):
    key = chain.create_storage_key("SubtensorModule", "NetworkLastLockCost").to_hex()
    value = "0x" + (1234 * 10**9).to_bytes(8, "little").hex()
    sudo(chain, chain.compose_call("System", "set_storage", {"items": [[key, value]]}))
    assert chain.query("SubtensorModule", "NetworkLastLockCost").value == 1234 * 10**9


def test_a_topic_needs_no_prefix(chain):
    assert chain.rpc_request("eth_getLogs", [{"topics": ["ab" * 32]}])["result"] == []


def test_each_round_has_its_own_randomness(chain, localnet):
    localnet.taonet("dev mine 3")
    pulses = [chain.query("Drand", "Pulses", [number]).value for number in (1, 2, 3)]

    assert len({pulse["randomness"] for pulse in pulses}) == 3
    for pulse in pulses:
        assert pulse["randomness"][2:] == hashlib.sha256(bytes.fromhex(pulse["signature"][2:])).hexdigest()


def test_a_thousand_transactions_of_one_account_all_arrive(start):
    network = start("--preset", "localnet", "--nodes", "2", "--blocks", "manual")

    async def send(count, **nonce):
        async with bt.AsyncSubtensor(network.url) as client:
            chain = client.substrate
            call = await chain.compose_call("Balances", "transfer_keep_alive", {"dest": ZED.ss58_address, "value": 999})
            signed = [await chain.create_signed_extrinsic(call, BOB, **nonce) for _ in range(count)]
            await asyncio.gather(*map(chain.submit_extrinsic, signed))

    asyncio.run(send(1_000))
    assert "is waiting for the next block" in network.taonet("calls sdk://Bob")["waiting"][0]
    network.taonet("dev mine 3")
    with bt.Subtensor(network.url) as client:
        assert free(client.substrate, ZED) == 999_000

    asyncio.run(send(1, nonce=1_005))
    assert "with nonce 1000" in network.taonet("calls sdk://Bob")["waiting"][0]


def test_stakes_that_are_sent_together_all_arrive(start, tmp_path):
    network = start("--bare", "--nodes", "1", "--blocks", "manual")
    network.taonet(f"dev fund {ZED.ss58_address} 1000")
    hotkey = network.taonet("query metagraph 1")["neurons"][0]["hotkey"]
    wallet = bt.Wallet(path=str(tmp_path))
    wallet.set_coldkey(ZED, encrypt=False)
    wallet.set_coldkeypub(ZED)

    async def stake():
        async with bt.AsyncSubtensor(network.url) as client:
            no_wait = {"wait_for_inclusion": False, "wait_for_finalization": False}
            calls = (client.add_stake(wallet, 0, hotkey, bt.Balance.from_tao(1), **no_wait) for _ in range(101))
            return await asyncio.gather(*calls)

    # The SDK writes each nonce back into its cache, so concurrent calls may get the same one. Any node refuses that.
    errors = [answer.message for answer in asyncio.run(stake()) if not answer.success]
    assert set(errors) <= {"Subtensor returned: Priority is too low"}

    network.taonet("dev mine 3")
    calls = network.taonet(f"calls {ZED.ss58_address} --last 200")["calls"]
    assert sum(call["result"] == "executed" for call in calls) == 101 - len(errors)


def test_two_localnets_run_side_by_side(run, port, tmp_path):
    with run():
        other = test_localnet.free_ports()
        command = ["taonet", "localnet", "--port", str(other)]
        environment = os.environ | {"TAONET_HOME": str(tmp_path)}

        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as second:
            try:
                assert second.stdout.readline().startswith("Imported #1 ")
                assert len({test_localnet.ask(one, "chain_getBlockHash", 1) for one in (port, other)}) == 2
            finally:
                second.terminate()
