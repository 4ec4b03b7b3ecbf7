"""Nothing of the public network's interface is missing without a reason, and what is left out says so."""

import hashlib
import json
import subprocess
import sys

import bittensor as bt
import pytest
from runtime_metadata import recorded_metadata
from test_sdk_11 import ALICE, BOB
from websockets.sync.client import connect

import compare


@pytest.fixture(scope="module")
def newest(start):
    return start("--preset", "localnet", "--nodes", "1", "--blocks", "instant", "--runtime", compare.RUNTIME)


@pytest.fixture(scope="module")
def ours(newest):
    return compare.metadata_of(newest.url)


@pytest.fixture(scope="module")
def rows(ours):
    return compare.compare(ours)


def test_every_item_is_served_or_left_out_for_a_reason(rows):
    assert [row for row in rows if row.status == "unexplained"] == []
    assert {row.kind for row in rows if row.status == "served"} == set(compare.KINDS)
    assert {row.group for row in rows} == {None, *compare.GROUPS.sections()}


def test_the_page_is_up_to_date(rows):
    assert compare.PAGE.read_text() == compare.page_with(rows), "run make test SUITE=compare-sdk ARGS=--page"


def test_an_account_has_mainnets_types_and_removed_storage_is_gone_except_under_425(start):
    networks = [start("--bare", "--nodes", "1", "--runtime", runtime) for runtime in ("425", "495")]
    old, new = (compare.metadata_of(network.url, unwraps=False).items for network in networks)
    account = ("storage", "System.Account")
    assert new[account] == recorded_metadata(unwraps=False).items[account] != old[account]

    removed = old.keys() - new.keys()
    assert ("storage", "SubtensorModule.Alpha") in removed and len(removed) == 5
    assert not removed & compare.items_of_sdk()


def other_paths(own, theirs):
    """The paths in a type that mainnet does not have in the same place. Mainnet has more wrappers, such as `NetUid`."""
    found = set(own.paths) - set(theirs.paths)
    parts = dict(theirs.parts)
    return found.union(*(other_paths(part, parts[label]) for label, part in own.parts if label in parts))


def test_types_have_mainnets_paths_and_parameters(start):
    ours = compare.metadata_of(start("--bare", "--nodes", "1", "--runtime", "495").url)
    public = recorded_metadata()
    for key in ours.items.keys() & public.items.keys():
        assert not other_paths(ours.items[key].shape, public.items[key].shape), key

    # These are older or newer than that metadata, or belong to the pallet `Taonet`.
    assert set(ours.paths) - set(public.paths) == {
        "pallet_subtensor::pallet::EpochConsensus<>",
        "pallet_subtensor::pallet::RootClaimTypeEnum<>",
        "pallet_subtensor::pallet::SubnetLifecycleState<>",
        "pallet_subtensor::rpc_info::basket_info::BasketClaimPreview<AccountId>",
        "pallet_subtensor::rpc_info::subnet_info::SubnetEmissionWeightsInfo<>",
        "pallet_subtensor::subnets::emission_weights::EmissionSlot<>",
        "taonet::pallet::Call<>",
        *(f"taonet_runtime::storage::types::{name}Info<>" for name in "Governance Guard GuardTerms Proposal".split()),
    }


def test_a_missing_item_is_noticed(newest):
    ours = compare.metadata_of(newest.url)
    del ours.items["storage", "SubtensorModule.Tempo"]
    assert [row.name for row in compare.compare(ours) if row.status == "unexplained"] == ["SubtensorModule.Tempo"]


def test_a_remark_has_its_event_only_since_608(newest, start):
    remark = bt.calls.System.remark_with_event(remark="0x616263")
    with bt.Subtensor(newest.url) as client:
        result = client.submit_call(remark, ALICE)
        result.raise_for_failure()
        assert hashlib.blake2b(b"abc", digest_size=32).hexdigest() in str(result.events)

    older = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant", "--runtime", "495")
    with bt.Subtensor(older.url) as client, pytest.raises(Exception, match="not modelled.*--runtime 608"):
        client.submit_call(remark, ALICE).raise_for_failure()


def test_the_command_prints_json(newest, rows):
    command = [sys.executable, compare.__file__, "--network", newest.url, "--json"]
    printed = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
    assert len(printed["items"]) == len(rows) and "Multisig" in printed["groups"]


def test_every_call_that_is_not_modelled_is_refused_by_name(ours, newest):
    calls = {name: item for (kind, name), item in ours.items.items() if kind == "call" and not item.is_modelled}
    assert len(calls) > 100
    with connect(newest.url) as socket:
        for name, call in calls.items():
            body = bytes([0x84, 0, *ALICE.coldkey.public_key, 1, *bytes(64), 0, 0, 0, 0]) + call.encoded
            extrinsic = "0x" + ((len(body) << 2 | 1).to_bytes(2, "little") + body).hex()
            request = {"jsonrpc": "2.0", "id": 1, "method": "author_submitExtrinsic", "params": [extrinsic]}
            socket.send(json.dumps(request))
            answer = socket.recv()
            assert f"{name} " in answer and "not modelled by taonet" in answer, answer


def test_a_client_composes_such_a_call_and_reads_why_it_is_refused(localnet):
    bob, calls = BOB.coldkey.ss58_address, bt.calls
    with bt.Subtensor(localnet.url) as client:
        refund = client.compose(calls.Crowdloan.refund(crowdloan_id=0))
        remark = client.compose(calls.System.remark(remark="0x00"))
        freeing = client.compose(calls.Balances.force_unreserve(who=bob, amount=10**9))
        for call, name in [
            (calls.Utility.batch_all(calls=[remark, refund, remark]), "Crowdloan.refund"),
            (calls.Sudo.sudo(call=freeing), "Balances.force_unreserve"),
            (calls.Proxy.proxy(real=bob, force_proxy_type=None, call=refund), "Crowdloan.refund"),
            (calls.Balances.transfer_keep_alive(dest={"Address20": "0x" + "11" * 20}, value=1), "MultiAddress"),
        ]:
            with pytest.raises(Exception, match=f"{name}.* not modelled"):
                client.submit_call(call, ALICE).raise_for_failure()
        client.submit_call(calls.System.remark(remark="0x00"), ALICE).raise_for_failure()
