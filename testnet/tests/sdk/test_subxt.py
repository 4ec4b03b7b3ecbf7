"""agcli, a client with code that subxt has generated from the public network's metadata.

That code is from June 2026, before the public network wrapped its balances. `test_interface.py` compares today's types.
"""

import pytest
from agcli import SyncClient

ALICE = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"


@pytest.mark.parametrize("runtime", ["425", "495"])
def test_generated_code_reads_a_balance(start, runtime):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "manual", "--runtime", runtime)
    expected = network.taonet(f"wallet balance {ALICE}")["balance"]
    assert SyncClient.connect(network.url).get_balance(ALICE).rao == expected > 0
