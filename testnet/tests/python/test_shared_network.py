"""Each test of a module finds the neurons of `taonet_module` as the first test found them."""

import pytest
from taonet import Network, Taonet

# It remembers the highest block, in its memory and in a file, and reports that as a score.
REMEMBERS = """
import os, pathlib, taonet
chain, file = taonet.Chain(), pathlib.Path("highest")
highest = int(file.read_text()) if file.exists() else -1
for metagraph in chain.blocks():
    if metagraph.height > highest:
        highest = metagraph.height
        if highest > 40:
            chain.report_scores({1: highest})
        pathlib.Path("new").write_text(str(highest))
        os.replace("new", file)
    if not metagraph["judge"].last_update:
        chain.set_weights({1: 1})
"""


@pytest.fixture(scope="module")
def net(taonet_module: Taonet) -> Network:
    (taonet_module.folder / "judge.py").write_text(REMEMBERS)
    validators = [{"name": "judge", "stake": 10_000, "command": "python3 judge.py"}]
    miners = [{"name": name, "command": "sleep 600", "wait": False} for name in ("runs", "paused", "killed")]
    subnet = {"name": "s", "tempo": 100, "validators": validators, "miners": miners}
    net = taonet_module.up({"network": {"authorities": 1}, "subnet": [subnet]})
    net.pause("paused")
    net.kill("killed")
    return net


@pytest.mark.parametrize("run", [1, 2])
def test_a_program_without_the_sdk_forgets_the_last_test(net: Network, run: int) -> None:
    file = net.folder("judge") / "workdir/highest"
    assert int(file.read_text()) <= net.height < 40 and net.scores() == []

    net.blocks(50, wait=False)
    net.until(lambda: int(file.read_text()) > 50, timeout=60)
    assert net.scores()


@pytest.mark.parametrize("run", [1, 2])
def test_a_program_that_the_module_has_stopped_stays_so(net: Network, run: int) -> None:
    states = {one["name"]: one["state"] for one in net.run("status")["neurons"]}
    assert states == {"judge": "running", "runs": "running", "paused": "paused", "killed": "killed"}
    net.resume("paused")
    net.restart("killed")
