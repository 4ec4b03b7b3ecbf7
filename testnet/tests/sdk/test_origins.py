"""Rights follow the origin: what the sudo key, //Alice, can do with and without `Sudo.sudo`. Uses SDK 10."""

from types import SimpleNamespace

import bittensor as bt
import pytest
from async_substrate_interface.errors import SubstrateRequestException
from bittensor_wallet import Keypair

ALICE, BOB, HOTKEY = (Keypair.create_from_uri(uri) for uri in ("//Alice", "//Bob", "//Alice_hk"))


@pytest.fixture(scope="module")
def here(localnet):
    """A subnet that Alice owns, without a freeze window."""
    subtensor = bt.Subtensor(localnet.url)
    here = SimpleNamespace(substrate=subtensor.substrate, netuid=subtensor.get_total_subnets())
    assert send(here, call(here, "SubtensorModule.register_network", hotkey=HOTKEY.ss58_address)).is_success
    assert send(here, sudo(here, window(here, 0))).is_success
    return here


def call(here, name, **parameters):
    return here.substrate.compose_call(*name.split("."), parameters)


def sudo(here, inner):
    return call(here, "Sudo.sudo", call=inner)


def admin(here, name, value):
    return call(here, f"AdminUtils.sudo_set_{name}", netuid=here.netuid, **{name: value})


def window(here, blocks):
    return call(here, "AdminUtils.sudo_set_admin_freeze_window", window=blocks)


def transfer(here):
    return call(here, "Balances.transfer_keep_alive", dest=HOTKEY.ss58_address, value=10**9)


def send(here, call, key=ALICE):
    return here.substrate.submit_extrinsic(here.substrate.create_signed_extrinsic(call, key), wait_for_inclusion=True)


def error(receipt):
    return None if receipt.is_success else receipt.error_message["name"]


def story(receipt):
    """The events of `Sudo` and `Utility`. `Sudid` comes with `Ok` or `Err`."""
    assert receipt.is_success, receipt.error_message
    events = [record["event"] for record in receipt.triggered_events]
    return [
        f"Sudid {next(iter(event['attributes']['sudo_result']))}" if event["module_id"] == "Sudo" else event["event_id"]
        for event in events
        if event["module_id"] in ("Sudo", "Utility")
    ]


def stored(here, item):
    return here.substrate.query("SubtensorModule", item, [here.netuid]).value


def balance(here):
    return here.substrate.query("System", "Account", [HOTKEY.ss58_address]).value["data"]["free"]


def test_calls_of_root_need_sudo(here):
    for change in (admin(here, "weights_set_rate_limit", 3), admin(here, "tempo", 300), window(here, 0)):
        assert error(send(here, change)) == "BadOrigin"
        assert story(send(here, sudo(here, change))) == ["Sudid Ok"]
    assert (stored(here, "WeightsSetRateLimit"), stored(here, "Tempo")) == (3, 300)


def test_the_sudo_key_as_owner_has_an_owners_limits(here):
    assert error(send(here, admin(here, "immunity_period", 7))) is None
    assert error(send(here, admin(here, "immunity_period", 8))) == "TxRateLimitExceeded"
    assert story(send(here, sudo(here, admin(here, "immunity_period", 9)))) == ["Sudid Ok"]
    assert stored(here, "ImmunityPeriod") == 9
    send(here, sudo(here, window(here, 65_535)))
    frozen = error(send(here, admin(here, "rho", 20)))
    send(here, sudo(here, window(here, 0)))
    assert frozen == "AdminActionProhibitedDuringWeightsWindow"


def test_another_signer_of_sudo_is_refused(here):
    with pytest.raises(SubstrateRequestException, match="Invalid signing address"):
        send(here, sudo(here, transfer(here)), BOB)
    hidden = call(here, "Utility.batch_all", calls=[sudo(here, window(here, 5))])
    assert error(send(here, hidden, BOB)) == "RequireSudo"


def test_root_is_no_account(here):
    before = balance(here)
    stake = call(here, "SubtensorModule.add_stake", hotkey=HOTKEY.ss58_address, netuid=0, amount_staked=10**9)
    for of_account in (transfer(here), stake):
        receipt = send(here, sudo(here, of_account))
        assert story(receipt) == ["Sudid Err"] and "BadOrigin" in str(receipt.triggered_events)
    assert balance(here) == before


def test_batches_pass_their_origin_on(here):
    def batch(kind, *calls):
        return call(here, f"Utility.{kind}", calls=list(calls))

    before, kappa, paid = balance(here), admin(here, "kappa", 100), transfer(here)
    around = batch("batch", paid, sudo(here, kappa), kappa, paid)
    assert story(send(here, around)) == ["ItemCompleted", "Sudid Ok", "ItemCompleted", "BatchInterrupted"]
    inside = sudo(here, batch("force_batch", paid, kappa))
    assert story(send(here, inside)) == ["ItemFailed", "ItemCompleted", "BatchCompletedWithErrors", "Sudid Ok"]
    assert story(send(here, sudo(here, batch("batch_all", admin(here, "kappa", 200), paid)))) == ["Sudid Err"]
    assert error(send(here, batch("batch", batch("batch", paid)))) == "CallFiltered"
    assert (stored(here, "Kappa"), balance(here)) == (100, before + 10**9)
