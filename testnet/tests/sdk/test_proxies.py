"""Proxies, and the calls for several subnets and for root, as SDK 9 and 10 see them. //Alice is the sudo key."""

import bittensor as bt
import pytest
from async_substrate_interface.errors import SubstrateRequestException
from bittensor_wallet import Keypair
from conftest import PINNED

ALICE, REAL, DELEGATE, POOR = (Keypair.create_from_uri(f"//{name}") for name in ["Alice", "Eve", "Dave", "poor"])
TAO = 10**9


class Chain:
    def __init__(self, network):
        self.network, self.subtensor = network, bt.Subtensor(network.url)
        self.substrate = self.subtensor.substrate

    def call(self, name, **parameters):
        return self.substrate.compose_call(*name.split("."), parameters)

    def proxy(self, real, name, **parameters):
        return self.call(
            "Proxy.proxy", real=real.ss58_address, force_proxy_type=None, call=self.call(name, **parameters)
        )

    def send(self, key, call):
        """Returns the events of the extrinsic by name, each with its last fields."""
        receipt = self.substrate.submit_extrinsic(self.substrate.create_signed_extrinsic(call, key), True)
        assert receipt.is_success, receipt.error_message
        events = [record["event"] for record in receipt.triggered_events]
        return {f"{event['module_id']}.{event['event_id']}": event["attributes"] for event in events}

    def add(self, real, delegate, kind):
        return self.send(real, self.call("Proxy.add_proxy", delegate=delegate.ss58_address, proxy_type=kind, delay=0))

    def read(self, name, *keys):
        found = self.substrate.query(*name.split("."), list(keys))
        return getattr(found, "value", found)

    def balances(self, key):
        data = self.read("System.Account", key.ss58_address)["data"]
        return data["free"], data["reserved"]

    def error(self, result):
        """The name of the error in the result of an inner call."""
        module = result["Err"]["Module"]
        number = module["error"] if isinstance(module["error"], str) else "0x" + bytes(module["error"]).hex()
        return self.substrate.metadata.get_module_error(module["index"], int(number[2:4], 16)).name


@pytest.fixture(scope="module")
def chain(start):
    chain = Chain(start("--bare", "--nodes", "1", "--blocks", "instant"))
    chain.hotkey = chain.network.taonet("query metagraph 1")["neurons"][0]["hotkey"]
    chain.network.taonet(f"governance hand-over {ALICE.ss58_address}")
    for key in (ALICE, REAL, DELEGATE):
        chain.network.taonet(f"dev fund {key.ss58_address} 100")
    chain.network.taonet(f"dev impersonate {ALICE.ss58_address} -- accept-governance")
    return chain


def test_a_proxy_stakes_for_the_real_account_and_cannot_transfer(chain):
    events = chain.add(REAL, DELEGATE, "Staking")
    assert events["Balances.Reserved"]["amount"] == 93_000_000 and "Proxy.ProxyAdded" in events
    free, reserved = chain.balances(REAL)
    assert reserved == chain.read("Proxy.Proxies", REAL.ss58_address)[1] == 93_000_000

    stake = chain.proxy(REAL, "SubtensorModule.add_stake", hotkey=chain.hotkey, netuid=1, amount_staked=TAO)
    assert "Ok" in chain.send(DELEGATE, stake)["Proxy.ProxyExecuted"]["result"]
    assert chain.subtensor.get_stake(REAL.ss58_address, chain.hotkey, 1).rao > 0
    steal = chain.proxy(REAL, "Balances.transfer_keep_alive", dest=DELEGATE.ss58_address, value=TAO)
    assert chain.error(chain.send(DELEGATE, steal)["Proxy.ProxyExecuted"]["result"]) == "CallFiltered"
    assert chain.balances(REAL) == (free - TAO, reserved)

    assert chain.send(REAL, chain.call("Proxy.remove_proxies"))["Balances.Unreserved"]["amount"] == reserved
    assert chain.balances(REAL)[1] == 0


def test_the_real_account_pays_for_a_delegate_with_only_the_existential_deposit(chain):
    small = Keypair.create_from_uri("//small")
    chain.add(DELEGATE, small, "Any")
    chain.send(DELEGATE, chain.call("Proxy.set_real_pays_fee", delegate=small.ss58_address, pays_fee=True))
    key = chain.substrate.create_storage_key(
        "Proxy", "RealPaysFeeConsentV1", [DELEGATE.ss58_address, small.ss58_address]
    )
    assert chain.substrate.rpc_request("state_getStorage", [key.to_hex()])["result"] == "0x"
    # Before runtime 608, the delegate needs an account.
    if PINNED:
        with pytest.raises(SubstrateRequestException, match="Inability to pay"):
            chain.send(small, chain.proxy(DELEGATE, "System.remark", remark="0x01"))
        chain.send(ALICE, chain.call("Balances.transfer_keep_alive", dest=small.ss58_address, value=500))
    before, _ = chain.balances(DELEGATE)
    paid = chain.send(small, chain.proxy(DELEGATE, "System.remark", remark="0x00"))[
        "TransactionPayment.TransactionFeePaid"
    ]
    assert before - chain.balances(DELEGATE)[0] == paid["actual_fee"] > 0


def test_root_sets_a_balance_a_rule_and_voting_power(chain):
    def sudo(name, **parameters):
        return chain.send(ALICE, chain.call("Sudo.sudo", call=chain.call(name, **parameters)))

    new = Keypair.create_from_uri("//new")
    assert (
        sudo("Balances.force_set_balance", who=new.ss58_address, new_free=7 * TAO)["Balances.BalanceSet"]["free"]
        == 7 * TAO
    )
    assert chain.balances(new) == (7 * TAO, 0)
    sudo("AdminUtils.sudo_set_admin_freeze_window", window=0)
    sudo("AdminUtils.sudo_set_recycle_or_burn", netuid=1, recycle_or_burn="Recycle")
    assert "Recycle" in str(chain.read("SubtensorModule.RecycleOrBurn", 1))

    assert "SubtensorModule.VotingPowerTrackingEnabled" in sudo(
        "SubtensorModule.enable_voting_power_tracking", netuid=1
    )
    chain.network.taonet("dev warp --epochs 1 -u 1")
    assert (
        0
        < chain.read("SubtensorModule.VotingPower", 1, chain.hotkey)
        < chain.read("SubtensorModule.TotalVotingPower", 1)
    )
    ending = sudo("SubtensorModule.disable_voting_power_tracking", netuid=1)
    block = ending["SubtensorModule.VotingPowerTrackingDisableScheduled"]["disable_at_block"]
    assert block == chain.read("SubtensorModule.VotingPowerDisableAtBlock", 1) > 100_800


def test_weights_for_several_subnets_through_a_proxy_of_the_hotkey(chain):
    validator = Keypair.create_from_uri("//validator")
    chain.send(REAL, chain.call("SubtensorModule.burned_register", netuid=1, hotkey=validator.ss58_address))
    chain.network.taonet(f"dev fund {validator.ss58_address} 1")
    chain.network.taonet("dev set-param 1 weights_set_rate_limit 0")
    chain.add(validator, POOR, "Weights")
    uid = chain.read("SubtensorModule.Uids", 1, validator.ss58_address)
    rows = {"netuids": [1, 9], "weights": [[(uid, 1)], [(0, 1)]], "version_keys": [0, 0]}
    errors = ["BatchCompletedWithErrors", "BatchWeightItemFailed"]
    # Runtime 608 refuses a batch in which one item would fail.
    if not PINNED:
        with pytest.raises(SubstrateRequestException, match="HotKeyNotRegisteredInSubNet"):
            chain.send(POOR, chain.proxy(validator, "SubtensorModule.batch_set_weights", **rows))
        rows, errors = {name: values[:1] for name, values in rows.items()}, []
    events = chain.send(POOR, chain.proxy(validator, "SubtensorModule.batch_set_weights", **rows))
    assert [name.split(".")[1] for name in events if name.startswith(("Subtensor", "Proxy"))] == [
        "WeightsSet", *errors, "BatchWeightsCompleted", "ProxyExecuted"
    ]  # fmt: skip
    assert [tuple(pair) for pair in chain.read("SubtensorModule.Weights", 1, uid)] == [(uid, 65535)]
