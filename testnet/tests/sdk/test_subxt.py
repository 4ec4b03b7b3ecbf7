"""Code that subxt has generated: the client in `subxt` from taonet's metadata, and agcli from mainnet's.

agcli's code is from June 2026, before mainnet wrapped its balances. `test_interface.py` compares today's types.
"""

import os
import re
import shutil
import subprocess
from pathlib import Path

from agcli import SyncClient
from conftest import BOOK

ALICE = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"


def test_generated_code_reads_a_balance(start):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "manual", "--runtime", "425")
    expected = network.taonet(f"wallet balance {ALICE}")["balance"]
    assert SyncClient.connect(network.url).get_balance(ALICE).rao == expected > 0


def test_the_manual_tests_a_subnet_with_generated_code(start, tmp_path):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")
    before = network.taonet("wallet balance sdk://Charlie")["balance"]
    crate = shutil.copytree(Path(__file__).with_name("subxt"), tmp_path / "subxt", copy_function=shutil.copy)
    environment = network.environment | {"CARGO_TARGET_DIR": os.environ["SUBXT_TARGET_DIR"]}

    _, section = (BOOK / "localnet.md").read_text().split("## Test a subnet that uses subxt")
    section = section.replace("127.0.0.1:9944", network.url.removeprefix("ws://"))
    prepare, skip_ahead = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)[:2]
    for script in prepare, f"cargo run --quiet --locked --example validator -- {network.url}", skip_ahead:
        subprocess.run(["sh", "-ec", script], cwd=crate, env=environment, check=True)

    neurons = network.taonet("query metagraph 2")["neurons"]
    assert [neuron["incentive"] for neuron in neurons] == [0, 65_535]
    assert network.taonet("wallet balance sdk://Charlie")["balance"] == before + 10**9
