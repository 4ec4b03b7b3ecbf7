"""Subnets in today's shape, with SDK 10 or 11, whichever is installed."""

import json
import shlex
from importlib.metadata import version
from pathlib import Path

SUBNET = Path(__file__).parent / f"neurons/guess-{version('bittensor').split('.')[0]}"


def test_the_miner_with_the_better_commitment_earns_more(start, tmp_path):
    network = start("--setup", str(SUBNET / "subnet.toml"), "--blocks", "manual", "--sdk-port", "0", HOME=str(tmp_path))
    assert network.taonet("hparams get commit_reveal_weights_enabled -u 120")["parameters"][0]["value"] == "true"
    # Committed weights are opened after an epoch, and count from the next one.
    network.taonet("dev warp --epochs 2 --with-neurons")
    assert network.taonet("query commits 120")["timelocked"]
    neurons = network.taonet("query metagraph 120")["neurons"]
    owner, judge, close, rough = (neurons[uid] for uid in [0, 1, 7, 111])
    assert [one["name"] for one in (owner, judge, close, rough)] == ["owner", "judge", "close", "rough"]
    assert close["incentive"] > 2 * rough["incentive"] > 0 and judge["dividends"] == 65535
    assert not close["axon"] and not rough["axon"]
    states = [one["state"] for one in network.taonet("status")["neurons"]]
    assert states == ["running", "no program", "finished", "finished"]
    stakes = network.taonet(f"query account {owner['coldkey']}")["stakes"]
    assert any(one["hotkey"] == judge["hotkey"] and one["netuid"] == 120 for one in stakes)
    assert not (tmp_path / ".bittensor").exists()


def test_a_program_needs_no_visible_import_and_finds_its_seed(start, tmp_path):
    program = tmp_path / "installed-command"
    program.write_text(
        "import json, os, bittensor\n"
        "wallet = bittensor.Wallet(os.environ['BT_WALLET_NAME'])\n"
        "key = json.load(open(os.path.expanduser('~/.bittensor/wallets/m1/hotkeys/default')))\n"
        "print(json.dumps([wallet.hotkey.ss58_address, wallet.hotkey.crypto_type, 'secretSeed' in key]))\n"
    )
    run = f"m1=python {shlex.quote(str(program))} && taonet --quiet axon commit --data model -u 1 >/dev/null"
    network = start("--nodes", "1", "--sdk-port", "0", "--run", run)
    [miner] = (one for one in network.record["neurons"] if one["name"] == "m1")
    line = next(line for line in Path(miner["log"]).read_text().splitlines() if line.startswith('["'))
    assert json.loads(line) == [network.taonet("query metagraph 1")["neurons"][3]["hotkey"], 1, True]
