"""@polkadot/api, polkadot-api, Subsquid and ethers. The scripts in `javascript` do the work, with `NODE_PACKAGES`."""

import os
import subprocess
from pathlib import Path

import pytest

SCRIPTS = ["polkadot-js.mjs", "polkadot-api.mjs", "polkadot-api-1.mjs", "subsquid.mjs", "ethers.mjs"]
RUNS = [*((script, "latest") for script in SCRIPTS), ("polkadot-js.mjs", "495")]


@pytest.mark.parametrize(("script", "runtime"), RUNS)
def test_a_client_reads_estimates_and_sends(start, script, runtime):
    # Version 1 of polkadot-api starts only after it has seen a new block.
    blocks = "1s" if script == "polkadot-api-1.mjs" else "instant"
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", blocks, "--runtime", runtime)
    # A module from stdin finds its imports in the working directory.
    done = subprocess.run(
        ["node", "--input-type=module"],
        input=(Path(__file__).parent / "javascript" / script).read_text(),
        cwd=os.environ["NODE_PACKAGES"],
        env=network.environment | {"NODE_URL": network.url},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stdout + done.stderr
