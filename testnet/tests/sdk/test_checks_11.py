"""Calls are refused with subtensor's errors and pallets, as release 11 of the SDK sees them."""

import re

import bittensor as bt
import pytest
from test_sdk_11 import ALICE, BOB, CHARLIE, sudo

SUBTENSOR_MODULE, ADMIN_UTILS = 7, 19


@pytest.fixture(scope="module")
def client(start):
    """Bob owns subnet 2, and his hotkey has no TAO."""
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")
    with bt.Subtensor(network.url) as client:
        sudo(client, bt.calls.AdminUtils.sudo_set_admin_freeze_window(window=0))
        client.execute(bt.RegisterSubnet(), BOB).raise_for_failure()
        network.taonet("dev set-param 2 serving_rate_limit 0")
        yield client


@pytest.mark.parametrize(
    ("setter", "argument", "pallet", "name"),
    [
        ("max_allowed_uids", {"max_allowed_uids": 10}, ADMIN_UTILS, "MaxAllowedUidsLessThanMinAllowedUids"),
        ("bonds_moving_average", {"bonds_moving_average": 980_000}, ADMIN_UTILS, "BondsMovingAverageMaxReached"),
        ("burn_half_life", {"burn_half_life": 0}, ADMIN_UTILS, "InvalidValue"),
        ("owner_cut_enabled", {"enabled": False}, ADMIN_UTILS, "Deprecated"),
        ("owner_immune_neuron_limit", {"immune_neurons": 11}, SUBTENSOR_MODULE, "InvalidValue"),
        ("activity_cutoff", {"activity_cutoff": 30}, SUBTENSOR_MODULE, "ActivityCutoffTooLow"),
        ("tempo", {"tempo": 20}, SUBTENSOR_MODULE, "TempoOutOfBounds"),
    ],
)
def test_a_bound_has_its_own_error(client, setter, argument, pallet, name):
    result = client.submit_call(bt.calls.Call("AdminUtils", f"sudo_set_{setter}", {"netuid": 2} | argument), BOB)
    assert result.error.name == name
    assert re.search(rf"'Module': \{{'index': {pallet},", str(client.query(("System", "Events"), [])))


def test_a_certificate_that_is_too_long_is_refused(client):
    keys = [2, BOB.hotkey.ss58_address]
    axon = {"netuid": 2, "version": 1, "ip": 9, "ip_type": 4, "protocol": 4, "placeholder1": 0, "placeholder2": 0}
    for length in [65, 66, 301]:
        call = bt.calls.SubtensorModule.serve_axon_tls(**axon, port=length, certificate=bytes([length % 256]) * length)
        assert client.submit_call(call, BOB, signer="hotkey").success == (length == 65)
        assert client.query(("SubtensorModule", "Axons"), keys)["port"] == 65
        assert client.query(("SubtensorModule", "NeuronCertificates"), keys)["algorithm"] == 65


def test_register_ignores_its_work_and_its_coldkey(client):
    hotkey, other = CHARLIE.hotkey.ss58_address, BOB.coldkey.ss58_address
    call = bt.calls.SubtensorModule.register(netuid=2, block_number=0, nonce=0, work=b"", hotkey=hotkey, coldkey=other)
    # The SDK's own methods refuse a registration without a limit for its price.
    client._call(client._client._substrate.submit(client.compose(call), CHARLIE.coldkey)).raise_for_failure()
    assert client.query(("SubtensorModule", "Owner"), [hotkey]) == CHARLIE.coldkey.ss58_address


def test_a_shielded_extrinsic_is_short_and_expires_soon(client):
    pay = bt.Transfer(dest_ss58=CHARLIE.coldkey.ss58_address, amount_tao=1)
    assert client.submit_shielded(pay, BOB, period=16).error.name == "Stale"
    for length, words in [(8192, "not encrypted with this node's key"), (8193, "longer than 8192 bytes")]:
        shield = bt.calls.MevShield.submit_encrypted(ciphertext=bytes(length))
        assert words in client.submit_call(shield, BOB, period=8).message


def test_balances_and_safe_mode_have_the_errors_of_substrate(client):
    def as_root(call):
        return client.submit_call(bt.calls.Sudo.sudo(call=client.compose(call)), ALICE)

    assert as_root(bt.calls.SafeMode.force_exit()).error.name == "Exited"
    bob, charlie = BOB.coldkey.ss58_address, CHARLIE.coldkey.ss58_address
    client.submit_call(bt.calls.Proxy.add_proxy(delegate=bob, proxy_type="Any", delay=0), CHARLIE).raise_for_failure()
    assert "ConsumerRemaining" in as_root(bt.calls.Balances.force_set_balance(who=charlie, new_free=0)).message
