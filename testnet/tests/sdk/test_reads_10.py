"""Every read of SDK 10. They are found by their arguments, so the reads of a new release are tried too."""

import inspect

import bittensor as bt
import pytest

NO_READS = {"close", "config", "setup_config", "serve_axon", "wait_for_block", "compose_call"}
NO_READS |= {"validate_extrinsic_params"}
READS = [
    name
    for name, method in inspect.getmembers(bt.Subtensor, inspect.isfunction)
    if not name.startswith("_") and name not in NO_READS and "wallet" not in inspect.signature(method).parameters
]
# The pallet of this read is gone from the public network too.
READS.remove("get_vote_data")


@pytest.fixture(scope="module")
def sdk(lively):
    with bt.Subtensor(lively.url) as sdk:
        yield sdk


@pytest.fixture(scope="module")
def read(sdk, lively):
    """Makes a read about the first validator of subnet 1."""
    hotkey, coldkey = lively.neurons[0]["hotkey"], lively.neurons[0]["coldkey"]
    values = dict(
        netuid=1, origin_netuid=1, destination_netuid=0, uid=0, block=None, crowdloan_id=0, amount=bt.tao(1),
        hotkey_ss58=hotkey, coldkey_ss58s=[coldkey], param_name="Tempo", all_netuids=[0, 1], filter_for_netuids=[1],
        all_hotkeys=[], module="SubtensorModule", name="Tempo", module_name="Proxy", constant_name="MaxProxies",
        call=sdk.compose_call("System", "remark", {"remark": "0x00"}), keypair=bt.Keypair.create_from_uri("//Bob"),
        **dict.fromkeys(["coldkey_ss58", "address", "real_account_ss58", "delegate_account_ss58"], coldkey),
    )
    special = {
        "get_balances": lambda: sdk.get_balances(coldkey),
        "query_module": lambda: sdk.query_module("SubtensorModule", "Tempo", [1]),
        "query_subtensor": lambda: sdk.query_subtensor("Tempo", [1]),
        "query_runtime_api": lambda: sdk.query_runtime_api("SwapRuntimeApi", "current_alpha_price", [1]),
        "state_call": lambda: sdk.state_call("SwapRuntimeApi_current_alpha_price", "0x0100"),
        "sim_swap": lambda: sdk.sim_swap(0, 1, bt.tao(1)),
    }

    def read(name):
        if name in special:
            return special[name]()
        parameters = inspect.signature(getattr(sdk, name)).parameters.values()
        return getattr(sdk, name)(**{one.name: values[one.name] for one in parameters if one.default is one.empty})

    return read


@pytest.mark.parametrize("name", READS)
def test_the_read_answers(read, name, only_this_computer):
    answer = read(name)
    if name.endswith("_constants"):
        assert None not in vars(answer).values(), answer


def test_reads_show_the_state_of_the_chain(read, lively):
    assert len(READS) > 150
    validator = lively.neurons[0]
    assert read("get_balance").rao == lively.taonet(f"wallet balance {validator['coldkey']}")["balance"] > 0
    assert read("get_hotkey_stake").rao == read("get_stake").rao > 0
    assert read("metagraph").hotkeys == [neuron["hotkey"] for neuron in lively.neurons]
    assert [neuron.emission > 0 for neuron in read("neurons_lite")] == [one["emission"] > 0 for one in lively.neurons]
    assert dict(read("weights"))[0] == [(3, 21845), (4, 65535)]
    assert (read("get_commitment"), read("get_hotkey_owner"), read("tempo")) == ("hello", validator["coldkey"], 20)


def test_features_that_are_not_modelled_look_unused(read):
    for name in ["get_proxies", "get_proxy_announcements", "get_crowdloans", "get_crowdloan_contributions"]:
        assert len(read(name)) == 0, name
    assert (read("get_crowdloan_by_id"), read("get_crowdloan_next_id")) == (None, 0)
    assert read("get_proxies_for_real_account") == ([], bt.tao(0))
    assert read("get_proxy_constants").ProxyDepositBase == 60_000_000
    assert read("get_crowdloan_constants").MinimumDeposit == 10 * 10**9
    assert read("get_proxy_types")[8].name == "Staking"
