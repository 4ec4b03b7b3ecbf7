"""The owner's split and the emission gate, through release 11 of the SDK.

The release that installs has no intent for a split, so the tests compose the calls by their names.
"""

import bittensor as bt
import pytest
from test_sdk_11 import ALICE, BOB, sudo

WHOLE = 2**64 - 1
SLOTS = ["Burn", "Recycle", "Owner", "Validator", "Miner"]


def parts(*percents):
    """Burn, recycle, owner and validator in percent. Miners get the rest."""
    named = [WHOLE * percent // 100 for percent in percents]
    return [*named, WHOLE - sum(named)]


def replace(netuid, split):
    return bt.calls.Call("AdminUtils", "sudo_set_subnet_emission_weights_v2", {"netuid": netuid, "split": split})


def change(netuid, uids, values):
    arguments = {"netuid": netuid, "uids": uids, "values": values}
    return bt.calls.Call("AdminUtils", "sudo_set_subnet_emission_weights", arguments)


@pytest.fixture(scope="module")
def network(start):
    return start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")


@pytest.fixture(scope="module")
def client(network):
    with bt.Subtensor(network.url) as client:
        sudo(client, bt.calls.AdminUtils.sudo_set_admin_freeze_window(window=0))
        yield client


@pytest.fixture(scope="module")
def netuid(client, network):
    """A started subnet of Bob, who is not the sudo key."""
    netuid = client.execute(bt.RegisterSubnet(), BOB).raise_for_failure().data["netuid"]
    network.taonet("dev mine 10")
    client.execute(bt.StartCall(netuid=netuid), BOB).raise_for_failure()
    return netuid


def error(client, call, wallet=BOB):
    return client.submit_call(call, wallet).error.name


def test_an_owner_sets_a_split_and_the_chain_follows_it(client, netuid, network):
    split = parts(10, 5, 10, 42)
    assert error(client, replace(netuid, list(zip(SLOTS, parts(0, 0, 34, 30))))) == "OwnerEmissionAboveMaximum"
    with_gamma = [*zip(SLOTS, split), ({"Gamma": {"netuid": 1}}, 1)]
    assert error(client, replace(netuid, with_gamma)) == "GammaEmissionTargetNotWhitelisted"
    result = client.submit_call(replace(netuid, list(zip(SLOTS, split))), BOB).raise_for_failure()
    assert "SubnetEmissionWeightsSet" in str(result.events)
    assert error(client, change(netuid, [], [])) == "TxRateLimitExceeded"

    assert client.query(("SubtensorModule", "SubnetEmissionWeights"), [netuid]) == split
    info = client.runtime(("SubnetInfoRuntimeApi", "get_subnet_emission_weights"), [netuid])
    assert info["weights"] == split == [info[slot.lower()] for slot in SLOTS]
    assert network.taonet(f"subnets split {netuid}")["weights"] == split

    network.taonet("dev mine 1")
    [divided] = [one for one in network.taonet("explain emission")["splits"] if one["netuid"] == netuid]
    assert divided["burned"] == pytest.approx(10**8, abs=1) and divided["recycled"] == pytest.approx(5 * 10**7, abs=1)

    # Governance does not wait, and the older call keeps the slots that it does not name.
    sudo(client, change(netuid, [0, 1], [split[1], split[0]]))
    assert client.query(("SubtensorModule", "SubnetEmissionWeights"), [netuid]) == [split[1], split[0], *split[2:]]


def test_the_split_has_replaced_the_owners_cut(client, netuid):
    assert error(client, bt.calls.AdminUtils.sudo_set_owner_cut_enabled(netuid=netuid, enabled=False)) == "Deprecated"


def test_governance_moves_the_bar(client, netuid, network):
    sudo(client, bt.calls.AdminUtils.sudo_set_emission_bar_rank(rank=1))
    network.taonet("dev mine 1")
    assert client.query(("SubtensorModule", "EmissionBarRank")) == 1
    gate = network.taonet("explain emission")["gate"]
    bar = client.query(("SubtensorModule", "EmissionGateBar"))["bits"] / 2**64
    assert bar == pytest.approx(gate["bar"]) == max(subnet["before"] for subnet in gate["subnets"])


def test_each_network_names_its_runtime(client, start):
    assert client.query(("Taonet", "Runtime")) == 608
    network = start("--preset", "localnet", "--runtime", "425", "--nodes", "1", "--blocks", "instant")
    with bt.Subtensor(network.url) as older:
        assert older.query(("Taonet", "Runtime")) == 425
        assert error(older, change(1, [], []), ALICE) == "NeedsNewerRuntime"


def test_a_pasted_dump_gives_its_split_and_burns_the_rest(start, tmp_path):
    whole = 2**64 - 1
    shares = {"owner_emission": whole // 10, "validator_emission": whole // 2, "miner_emission": whole // 4}
    dump = {"user_liquidity_enabled": False, "owner_cut_enabled": True, **shares, "gamma_enabled": False}
    file = tmp_path / "network.toml"
    file.write_text(f'network.authorities = 1\n[[subnet]]\nname = "s"\n[subnet.params]\n{dump}')
    network = start("--setup", str(file), "--bare", "--blocks", "manual", "--sdk-port", "0")
    assert network.taonet("subnets split 1")["weights"] == [whole - sum(shares.values()), 0, *shares.values()]
