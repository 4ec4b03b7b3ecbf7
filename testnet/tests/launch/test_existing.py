"""The files of `taonet init --existing` work as soon as their commands are filled in."""

import subprocess
import sys

API = """
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

class Scores(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"large": 3, "small": 1}')

HTTPServer(("127.0.0.1", int(sys.argv[2])), Scores).serve_forever()
"""

START = """
import json, os, sys, time, urllib.request
import bittensor as bt
client, wallet = bt.Subtensor("local"), bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
"""

MINER = """
if "--small" not in sys.argv:
    assert os.environ["TRUSTED"] in [one.hotkey for one in client.subnets.metagraph(1).neurons]
field = {"Raw5": b"small" if "--small" in sys.argv else b"large"}
commit = bt.calls.Commitments.set_commitment(1, {"fields": [[field]]})
client.submit_call(commit, wallet, signer="hotkey").raise_for_failure()
while int(client.block):
    time.sleep(12)
"""

# It polls, and fails unless its first look is past the rate limit. It needs some rounds, during which blocks pass.
VALIDATOR = """
assert int(client.block) > 100
last = rounds = 0
while True:
    rounds += 1
    if (height := int(client.block)) - last > 100 and rounds > 2:
        scores = json.load(urllib.request.urlopen(os.environ["API_URL"]))
        weights = {one.uid: scores[one.value] for one in client.subnets.commitments(1).values()}
        client.execute(bt.SetWeights(netuid=1, weights=weights), wallet).raise_for_failure()
        last = height
    time.sleep(12)
"""


def test_the_generated_test_passes_without_a_warning(tmp_path):
    subprocess.run(["taonet", "init", "--existing"], cwd=tmp_path, check=True)

    network = (tmp_path / "subnet.toml").read_text()
    for name, source in {"api": API, "miner": START + MINER, "validator": START + VALIDATOR}.items():
        (tmp_path / f"{name}.py").write_text(source)
        network = network.replace(f'command = "my-{name}', f'command = "python3 {name}.py')
    (tmp_path / "subnet.toml").write_text(network)

    line = [sys.executable, "-m", "pytest", "-s", "-p", "no:cacheprovider", "test_subnet.py"]
    done = subprocess.run(line, cwd=tmp_path, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout
    assert "warning" not in done.stdout.lower(), done.stdout


def at_mainnets_pace(folder, validator):
    (folder / "judge.py").write_text(START + validator)
    (folder / "subnet.toml").write_text("""
        network = { preset = "mainnet", authorities = 1 }
        [[subnet]]
        name = "s"
        validators = [{ name = "judge", stake = "10000", sdk = true, command = "python3 judge.py" }]
        miners = [{ name = "one", uid = 2, command = false }]""")
    return ["taonet", "up", "--setup", folder / "subnet.toml", "--sdk-port", "0", "--until-epoch", "1"]


def test_a_validator_that_never_sets_weights_fails_the_start_without_three_real_epochs(tmp_path, monkeypatch):
    monkeypatch.setenv("TAONET_NEURON_TIMEOUT", "3s")
    done = subprocess.run(at_mainnets_pace(tmp_path, "time.sleep(9999)"), capture_output=True, text=True)
    assert done.returncode == 1 and "judge: it has set no weights after" in done.stderr, done.stderr


def test_a_validator_that_sets_weights_only_once_does_not_hold_up_the_epoch(tmp_path):
    once = "client.execute(bt.SetWeights(netuid=1, weights={2: 1}), wallet).raise_for_failure(); time.sleep(9999)"
    done = subprocess.run(at_mainnets_pace(tmp_path, once), capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
