"""What the tests of subnets do with SDK 10 on `taonet localnet`, where nothing gives them the shim."""

import json
import os
import subprocess
import sys
from types import SimpleNamespace

import bittensor as bt
import pytest
import test_localnet
from bittensor_wallet import Keypair

port, run = test_localnet.port, test_localnet.run
ALICE = Keypair.create_from_uri("//Alice")
WALLET = SimpleNamespace(hotkey=ALICE, coldkey=ALICE, coldkeypub=ALICE, unlock_hotkey=lambda: ALICE)


@pytest.fixture
def client(run, port, tmp_path):
    """A client of a chain on which Alice owns subnet 2."""
    with (tmp_path / "log").open("w") as log, run(log=log), bt.Subtensor(f"ws://127.0.0.1:{port}") as client:
        send(client, "SubtensorModule", "register_network", hotkey=ALICE.ss58_address)
        yield client


def send(client, pallet, name, **arguments):
    call = client.substrate.compose_call(pallet, name, arguments)
    signed = client.substrate.create_signed_extrinsic(call, ALICE)
    assert client.substrate.submit_extrinsic(signed, wait_for_inclusion=True).is_success


def write(client, *items):
    """Writes items with the keys that the SDK derives from the metadata."""
    pairs = [[client.substrate.create_storage_key(*key).to_hex(), value] for *key, value in items]
    send(client, "Sudo", "sudo", call=client.substrate.compose_call("System", "set_storage", {"items": pairs}))


def test_set_storage_writes_parameters_with_every_hasher_and_width(client):
    items = [
        ("SubtensorModule", "AdminFreezeWindow", [], "0x0000"),
        ("SubtensorModule", "CommitRevealWeightsEnabled", [2], "0x00"),
        ("SubtensorModule", "ServingRateLimit", [2], "0x0100000000000001"),
        ("SubtensorModule", "RevealPeriodEpochs", [2], "0x0300000000000000"),
        ("SubtensorModule", "Yuma3On", [2], "0x00"),
        ("SubtensorModule", "AlphaSigmoidSteepness", [2], "0xfeff"),
        ("SubtensorModule", "AlphaValues", [2], "0x00100020"),
        ("SubtensorModule", "ColdkeySwapAnnouncementDelay", [], "0x07000000"),
        ("SubtensorModule", "SubnetMovingAlpha", [], "0x07" + "00" * 15),
        ("SubtensorModule", "RootClaimableThreshold", [2], "0x0000000007" + "00" * 11),
        ("Swap", "FeeRate", [2], "0x0700"),
        ("EVMChainId", "ChainId", [], "0xb103000000000000"),
    ]
    write(client, *items, ("Drand", "NextUnsignedAt", [], "0x50000000"))
    for *name, value in items:
        key = client.substrate.create_storage_key(*name).to_hex()
        assert client.substrate.rpc_request("state_getStorage", [key])["result"] == value, name
    # turbobt reads a missing value as None.
    key = client.substrate.create_storage_key("Drand", "NextUnsignedAt").to_hex()
    assert client.substrate.rpc_request("state_getStorage", [key])["result"]
    with pytest.raises(Exception, match="It can only write parameters"):
        write(client, ("SubtensorModule", "TotalIssuance", [], "0x" + "00" * 8))


def test_weights_without_the_shim_succeed_and_the_log_says_that_they_never_count(client, tmp_path):
    write(client, ("SubtensorModule", "WeightsSetRateLimit", [2], "0x" + "00" * 8))
    before = client.block
    outcome = client.set_weights(WALLET, 2, [0], [1.0], period=256)
    assert outcome.success, outcome
    assert client.get_hyperparameter("LastUpdate", 2)[0] > before
    while "taonet shim" not in (log := (tmp_path / "log").read_text()):
        client.wait_for_block()
    assert log.count(f"the weights of {ALICE.ss58_address} on subnet 2 will never take effect") == 1


def test_the_shim_can_be_had_before_the_chain_starts(run, port, tmp_path):
    printed = subprocess.check_output(["taonet", "shim", "--json"], env=os.environ | {"TAONET_HOME": str(tmp_path)})
    code = f"""
import bittensor as bt, bittensor_drand
from bittensor.utils.networking import get_external_ip
with bt.Subtensor("ws://127.0.0.1:{port}") as client:
    assert client.block <= bittensor_drand.encrypt(b"", 5)[1] - 5 <= client.block
assert get_external_ip() == "127.0.0.2"
"""
    with run():
        environment = os.environ | {"PYTHONPATH": json.loads(printed)["folder"]}
        subprocess.run([sys.executable, "-c", code], env=environment, check=True)
