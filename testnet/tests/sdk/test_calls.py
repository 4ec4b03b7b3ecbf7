"""Weights that fail in their block or at their reveal: what the SDK hears, and what `calls` shows."""

import sys
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from types import SimpleNamespace

import bittensor as bt
import pytest
from conftest import PINNED

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
Taonet = import_module("taonet").Taonet

IS_11 = version("bittensor").startswith("11.")
JUDGE = import_module("bittensor.wallets" if IS_11 else "bittensor_wallet").Keypair.create_from_uri("//judge//hot")
NEURONS = {
    "validators": [{"name": "judge", "stake": 10000, "command": False, "sdk": True}],
    "miners": [{"name": "one", "command": False}],
}
# Under runtime 608, the mempool refuses outdated weights.
OLDER = {"runtime": 495} | PINNED


@pytest.fixture
def net(request):
    rules = getattr(request, "param", PINNED)
    with Taonet() as taonet:
        net = taonet.up(rules | {"network": {"authorities": 1}, "subnet": [{"name": "s", "tempo": 10, **NEURONS}]})
        net.set_param("weights_version_key", 7)
        net.epochs(1)
        yield net


def set_weights(client, net, version_key, wait):
    """Whether the SDK reports success, and what it says."""
    options = {"wait_for_inclusion": wait, "wait_for_finalization": wait}
    uid = net["one"].uid
    if IS_11:
        done = client.execute(bt.SetWeights(netuid=1, weights={uid: 1.0}, version_key=version_key), JUDGE, **options)
        return done.success, repr(done)
    wallet = SimpleNamespace(name="w", hotkey=JUDGE, coldkeypub=JUDGE, unlock_hotkey=lambda: JUDGE)
    if version("bittensor").startswith("10."):
        options["wait_for_revealed_execution"] = False
    elif not client.commit_reveal_enabled(1):
        # SDK 9's `set_weights` repeats failing weights for ever.
        once = import_module("bittensor.core.extrinsics.mechanism").set_mechanism_weights_extrinsic
        return once(client, wallet, 1, 0, [uid], [1.0], version_key, **options)
    done = client.set_weights(wallet, 1, [uid], [1.0], version_key=version_key, **options)
    return done[0], done[1]


@pytest.mark.parametrize("net", [OLDER], indirect=True)
def test_outdated_weights_are_accepted_and_fail_in_their_block(net):
    with bt.Subtensor(net.sdk_url) as client:
        assert set_weights(client, net, 3, wait=False)[0]
        assert [one.result for one in net.calls("judge")] == ["waiting"]
        net.blocks(2)
        [failed] = net.calls("judge")
        assert (failed.result, failed.error, failed.block) == ("failed", "IncorrectWeightVersionKey", net.height - 1)
        assert (failed.account, failed.arguments["version_key"], failed.counted_in) == ("judge", 3, None)
        succeeded, text = set_weights(client, net, 3, wait=True)
        assert not succeeded and "version key is lower" in text, text
        assert set_weights(client, net, 7, wait=True)[0]
    calls = net.calls("judge")
    assert (calls[-1].result, calls[-1].counted_in, calls.first_block) == ("executed", calls[-1].block, 1)
    assert net.run("wallet", "balance", "judge.hot")["nonce"] == len(calls)


def test_an_outdated_commit_succeeds_and_fails_at_its_reveal(net):
    net.set_param("commit_reveal_enabled", True)
    net.may_lose_weights("judge")
    with bt.Subtensor(net.sdk_url) as client:
        for version_key in 3, 7:
            assert set_weights(client, net, version_key, wait=True)[0]
            net.epochs(1)
        net.epochs(1)
    rows = [(one.result, one.error, one.arguments["version_key"]) for one in net.calls("judge")]
    assert rows == [("failed_at_reveal", "IncorrectWeightVersionKey", 3), ("revealed", None, 7)]


def test_an_epoch_warns_if_the_weights_for_which_it_has_waited_fail_in_their_block(capsys):
    once = "taonet weights set -u 1 --uids 1 --weights 1 --version-key 7; sleep 600"
    neurons = {**NEURONS, "validators": [{**NEURONS["validators"][0], "command": once}]}
    with Taonet() as taonet:
        net = taonet.up(OLDER | {"network": {"authorities": 1}, "subnet": [{"name": "s", "tempo": 10, **neurons}]})
        net.set_param("weights_version_key", 7)
        net.may_lose_weights("judge")
        with bt.Subtensor(net.sdk_url) as client:
            net.epochs(1, wait=False)
            for version_key in 7, 3:
                net.blocks(8, wait=False)
                assert set_weights(client, net, version_key, wait=False)[0]
                net.epochs(1)
                said = capsys.readouterr().err
                assert ("without new weights from judge" in said) == ("IncorrectWeightVersionKey" in said), said
                assert ("without new weights from judge" in said) == (version_key == 3), said
