"""A shared miner without an axon may find its commitment on the chain after a reset, and send nothing."""

import pytest
from taonet import Network, Taonet

COMMITS_ONCE = """
import time, taonet
chain = taonet.Chain()
if not chain.metagraph()["quiet"].commitment:
    chain.commit("model")
time.sleep(600)
"""


@pytest.fixture(scope="module")
def net(taonet_module: Taonet, tmp_path_factory: pytest.TempPathFactory) -> Network:
    program = tmp_path_factory.mktemp("miner") / "quiet.py"
    program.write_text(COMMITS_ONCE)
    miners = [{"name": "quiet", "command": f"python3 {program}"}]
    net = taonet_module.up({"network": {"authorities": 1}, "subnet": [{"name": "s", "miners": miners}]})
    net.timeout = 10
    return net


@pytest.mark.parametrize("run", [1, 2])
def test_a_reset_does_not_time_out(net: Network, run: int) -> None:
    assert net["quiet"].commitment and net.crashed() == []
