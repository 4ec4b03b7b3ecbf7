"""The events that a client receives, in the order and with the fields of the public network."""

import bittensor as bt
import pytest

ALICE, BOB = (bt.Keypair.create_from_uri(name) for name in ("//Alice", "//Bob"))
FEE = ["Balances.Deposit", "Balances.Deposit", "TransactionPayment.TransactionFeePaid"]


def new(name):
    return bt.Keypair.create_from_uri(f"//events//{name}")


def named(records):
    return [(f"{one['event']['module_id']}.{one['event']['event_id']}", one["event"]["attributes"]) for one in records]


class Chain:
    def __init__(self, sdk):
        self.sdk, self.call = sdk, sdk.substrate.compose_call

    def send(self, key, call):
        """The events of a call, without those of its fee and its success."""
        signed = self.sdk.substrate.create_signed_extrinsic(call, key)
        self.receipt = self.sdk.substrate.submit_extrinsic(signed, wait_for_inclusion=True)
        self.events = named(self.receipt.triggered_events)
        names = [name for name, _ in self.events]
        assert names[-1] == "System.ExtrinsicSuccess", self.events
        if self.events[-2][1]["actual_fee"] == 0:
            return self.events[:-2]
        assert names[0] == "Balances.Withdraw" and names[-4:-1] == FEE, self.events
        return self.events[1:-4]

    def transfer(self, to, value, call="transfer_keep_alive"):
        return self.call("Balances", call, {"dest": to.ss58_address, "value": value})

    def sudo(self, pallet, name, **arguments):
        return self.send(ALICE, self.call("Sudo", "sudo", {"call": self.call(pallet, name, arguments)}))


@pytest.fixture(scope="module")
def chain(localnet):
    # The author of the blocks has an account already, so no fee creates it.
    localnet.taonet(f"dev fund {localnet.taonet('authorities list')['accounts'][0]['account']} 1")
    with bt.Subtensor(localnet.url) as sdk:
        yield Chain(sdk)


def test_an_account_begins_and_ends(chain):
    key, before = new("short"), chain.sdk.get_balance(ALICE.ss58_address).rao
    alice, account = ALICE.ss58_address, key.ss58_address
    assert chain.send(ALICE, chain.transfer(key, 10**9)) == [
        ("System.NewAccount", {"account": account}),
        ("Balances.Endowed", {"account": account, "free_balance": 10**9}),
        ("Balances.Transfer", {"from": alice, "to": account, "amount": 10**9}),
    ]
    fee = before - chain.sdk.get_balance(alice).rao - 10**9
    assert chain.events[0][1] == {"who": alice, "amount": fee} and chain.receipt.total_fee_amount == fee > 0
    assert [name for name, _ in chain.send(ALICE, chain.transfer(key, 10**9))] == ["Balances.Transfer"]
    amount = 2 * 10**9 - fee - 7
    assert chain.send(key, chain.transfer(ALICE, amount, "transfer_allow_death")) == [
        ("System.KilledAccount", {"account": account}),
        ("Balances.DustLost", {"account": account, "amount": 7}),
        ("Balances.Transfer", {"from": account, "to": alice, "amount": amount}),
    ]


@pytest.mark.parametrize("kind, values, expected", [
    ("batch_all", [1, 2], "Transfer ItemCompleted Transfer ItemCompleted BatchCompleted"),
    ("batch", [1, 10**18, 2], "Transfer ItemCompleted BatchInterrupted"),
    ("force_batch", [10**18, 2], "ItemFailed Transfer ItemCompleted BatchCompletedWithErrors"),
])
def test_a_batch_reports_each_call(chain, kind, values, expected):
    calls = [chain.transfer(BOB, value) for value in values]
    events = chain.send(ALICE, chain.call("Utility", kind, {"calls": calls}))
    assert " ".join(name.split(".")[1] for name, _ in events) == expected


def test_the_events_of_a_subnet_explain_the_balance_of_its_owner(chain, localnet):
    bob, hotkey, other = BOB.ss58_address, new("hot").ss58_address, new("other").ss58_address

    def send(name, **arguments):
        before = chain.sdk.get_balance(bob).rao
        events = chain.send(BOB, chain.call("SubtensorModule", name, arguments))
        change = 0
        for name, fields in chain.events:
            if name == "Balances.Transfer":
                change += fields["amount"] * ((fields["to"] == bob) - (fields["from"] == bob))
            elif name == "Balances.Withdraw":
                change -= fields["amount"]
        assert chain.sdk.get_balance(bob).rao - before == change, chain.events
        return dict(events)

    netuid, _ = send("register_network", hotkey=hotkey)["SubtensorModule.NetworkAdded"]
    localnet.taonet("dev mine 4")
    send("start_call", netuid=netuid)
    assert send("burned_register", netuid=netuid, hotkey=other)["Balances.Transfer"]["from"] == bob
    send("add_stake", hotkey=hotkey, netuid=netuid, amount_staked=5 * 10**9)
    send("remove_stake", hotkey=hotkey, netuid=netuid, amount_unstaked=10**8)
    author = localnet.taonet("authorities list")["accounts"][0]["account"]
    assert [fields["to"] for name, fields in chain.events if name == "Balances.Transfer"] == [bob, author]
    place = {"origin_netuid": netuid, "destination_netuid": netuid, "alpha_amount": 10**8}
    assert "Balances.Transfer" not in send("move_stake", origin_hotkey=hotkey, destination_hotkey=other, **place)
    locked = send("lock_stake", hotkey=hotkey, netuid=netuid, amount=10**8)["SubtensorModule.StakeLocked"]
    assert locked == {"coldkey": bob, "hotkey": hotkey, "netuid": netuid, "amount": 10**8}
    assert "Balances.Withdraw" in send("announce_coldkey_swap", new_coldkey_hash="0x" + "11" * 32)


def test_a_dissolved_subnet_reports_what_it_pays_back(chain, localnet):
    staker = new("refunded")
    chain.send(ALICE, chain.transfer(staker, 10**10))
    hotkey = new("dissolved").ss58_address
    netuid, _ = dict(chain.send(ALICE, chain.call("SubtensorModule", "register_network", {"hotkey": hotkey})))[
        "SubtensorModule.NetworkAdded"
    ]
    localnet.taonet("dev mine 4")
    chain.send(ALICE, chain.call("SubtensorModule", "start_call", {"netuid": netuid}))
    stake = {"hotkey": hotkey, "netuid": netuid, "amount_staked": 5 * 10**9}
    chain.send(staker, chain.call("SubtensorModule", "add_stake", stake))
    before = chain.sdk.get_balance(staker.ss58_address).rao
    events = chain.sudo("SubtensorModule", "root_dissolve_network", netuid=netuid)
    paid = [one["amount"] for name, one in events if name == "Balances.Transfer" and one["to"] == staker.ss58_address]
    assert paid == [chain.sdk.get_balance(staker.ss58_address).rao - before] and paid[0] > 0


def test_a_new_value_of_a_parameter_has_its_own_event(chain):
    done = ("Sudo.Sudid", {"sudo_result": {"Ok": ()}})
    assert chain.sudo("AdminUtils", "sudo_set_admin_freeze_window", window=0) == [
        ("SubtensorModule.AdminFreezeWindowSet", 0), done
    ]
    for pallet, call, arguments, event in [
        ("AdminUtils", "sudo_set_kappa", {"kappa": 40000}, ("SubtensorModule.KappaSet", (1, 40000))),
        ("AdminUtils", "sudo_set_yuma3_enabled", {"enabled": True}, ("AdminUtils.Yuma3EnableToggled", None)),
        ("AdminUtils", "sudo_set_activity_cutoff_factor", {"factor_milli": 2000},
         ("SubtensorModule.ActivityCutoffFactorMilliSet", None)),
        ("Swap", "set_fee_rate", {"rate": 50}, ("Swap.FeeRateSet", None)),
    ]:
        expected = (event[0], event[1] or {"netuid": 1} | arguments)
        assert chain.sudo(pallet, call, netuid=1, **arguments) == [expected, done]
    assert chain.sudo("AdminUtils", "sudo_set_recycle_or_burn", netuid=1, recycle_or_burn="Recycle") == [done]
    assert chain.sdk.substrate.query("SubtensorModule", "RecycleOrBurn", [1]) == "Recycle"


def test_a_commitment_keeps_the_kind_of_each_hash(chain):
    key = new("committer")
    chain.send(ALICE, chain.call("SubtensorModule", "burned_register", {"netuid": 1, "hotkey": key.ss58_address}))
    chain.send(ALICE, chain.transfer(key, 10**9))
    fields = [{kind: "0x" + "ab" * 32} for kind in ("Sha256", "Keccak256", "ShaThree256")]
    events = chain.send(key, chain.call("Commitments", "set_commitment", {"netuid": 1, "info": {"fields": [fields]}}))
    assert events == [("Commitments.Commitment", {"netuid": 1, "who": key.ss58_address})]
    assert chain.sdk.get_commitment_metadata(1, key.ss58_address)["info"]["fields"] == fields


def test_the_block_step_reports_its_emission_and_its_epoch(lively):
    miner, validator = lively.neurons[3], lively.neurons[0]
    lively.taonet(f"stake set-auto -k //Two -u 1 -H {validator['hotkey']}")
    lively.taonet("dev warp --epochs 1 -u 1")
    with bt.Subtensor(lively.url) as sdk:
        block = sdk.get_last_epoch_block(1)
        records = sdk.substrate.get_events(sdk.get_block_hash(block))
        issued = [sdk.query_module("Balances", "TotalIssuance", block=at).value for at in (block - 1, block)]
    step = named(one for one in records if one["phase"] == "Initialization")
    assert step[0] == ("Balances.Issued", {"amount": 10**9})
    assert sum(fields["amount"] for name, fields in step if name == "Balances.Deposit") == issued[1] - issued[0]
    paid = dict(step)["SubtensorModule.IncentiveAlphaEmittedToMiners"]
    assert paid["netuid"] == 1 and round(paid["emissions"][4] / paid["emissions"][3]) == 3
    staked = {"netuid": 1, "destination": validator["hotkey"], "hotkey": miner["hotkey"], "owner": miner["coldkey"]}
    assert ("SubtensorModule.AutoStakeAdded", staked | {"incentive": paid["emissions"][3]}) in step


@pytest.mark.parametrize("runtime", ["425", "495"])
def test_each_mechanism_reports_the_pay_of_its_miners(start, runtime):
    network = start("--bare", "--nodes", "1", "--blocks", "instant", "--runtime", runtime)
    for command in [
        "dev set-param 1 max_allowed_uids 128",
        "dev set-param 1 mechanism_count 2",
        *(f"weights set -k //val-{name} -u 1 --uids {3 + number} --weights 1 --mechanism {number}"
          for name in "abc" for number in (0, 1)),
        "dev warp --epochs 2 -u 1",
    ]:
        network.taonet(command)
    with bt.Subtensor(network.url) as sdk:
        block = sdk.get_last_epoch_block(1)
        events = named(sdk.substrate.get_events(sdk.get_block_hash(block)))
    paid = {one["netuid"]: one["emissions"] for name, one in events if name.endswith("IncentiveAlphaEmittedToMiners")}
    own = network.taonet(f"query block {block}")["events"]
    [sums] = [one["fields"]["amounts"] for one in own if one["name"] == "IncentiveAlphaEmittedToMiners"]
    assert list(paid) == [1, 4097] and [first + second for first, second in zip(*paid.values())] == sums
    assert (paid[1][3], paid[4097][4]) == (sums[3], sums[4]) and min(sums[3:5]) > 0
